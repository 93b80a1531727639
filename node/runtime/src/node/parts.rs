//! Builds the components of a node.

use std::sync::Arc;

use ganglion_config::keys::KeyPair;
use ganglion_config::settings::{Config, Worker};
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_p2p as p2p;
use ganglion_persist::restart::Who;
use ganglion_storage::Store;
use ganglion_subnet::{Behaviour, Job};
use ganglion_types::{Canonical as _, Hotkey, Item, Manifest, Role, SubnetId, limits};
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::sync::mpsc;

use super::serving::Tasks;
use super::{NodeError, SEED_CHAINS, worker_health};
use crate::Context;
use crate::calls::model_server::ModelServer;
use crate::calls::task_client::TaskClient;
use crate::calls::{Calls, unusable};
use crate::competition::hosting::HostedLeader;
use crate::competition::sandbox::{check_sandbox, sandbox_of};
use crate::competition::submissions::{self, Submissions};
use crate::driver::Driver;
use crate::driver::bridge::Server;
use crate::driver::clock::Clock;
use crate::driver::host::{self, NodeHost};
use crate::history::shared_reader::SharedReader;
use crate::leaderboard::Reports;
use crate::metrics::DriverMetrics;
use crate::network::faults;
use crate::package::Packages;
use crate::rounds::blobs::Blobs;
use crate::rounds::workers::{Setup, Workers, conditions, server_options};
use crate::status::outcomes::file::load_outcomes;
use crate::status::view::View;

pub(super) fn view(config: &Config, me: Hotkey, state: State) -> View {
    let view = View::new(me, state);
    load_outcomes(&view, config);
    view
}

pub(super) fn host(
    config: &Config,
    store: Store,
    network: &p2p::Handle,
    view: &View,
    records: mpsc::Receiver<Item>,
    jobs: mpsc::Sender<Job>,
) -> NodeHost {
    NodeHost::new(host::Parts {
        store,
        rest: host::Rest {
            records,
            network: network.clone(),
            jobs,
            view: view.clone(),
            metrics: DriverMetrics::new(config.values.metrics_uids),
            clock: Clock::start(),
            runtime: tokio::runtime::Handle::current(),
            snapshot_every: config.values.snapshot_every,
            archive: config.archive,
        },
    })
}

pub(super) fn server(
    config: &Config,
    hotkey: &KeyPair,
    manifest: &Manifest,
    workers: Workers,
    view: View,
) -> Server {
    Server {
        key: hotkey.signing_key().clone(),
        subnet: manifest.subnet_id(),
        task: manifest.task.task_type.clone(),
        workers,
        view,
        blobs: Blobs::spooled_in(&config.data_dir),
        anchors: None,
    }
}

pub(super) fn network_config(
    config: &Config,
    store: &Store,
    hotkey: &KeyPair,
    subnet: SubnetId,
) -> Result<p2p::Config, NodeError> {
    let rows = store.reader().peers()?;
    let known =
        rows.iter().filter_map(|row| Item::from_bytes(&row.record, limits::ITEM_BYTES).ok());

    Ok(p2p::Config {
        listen: address_texts(&config.listen),
        external: address_texts(&config.external),
        bootnodes: address_texts(&config.bootnodes),
        known: known.collect(),
        max_peers: usize::try_from(config.values.max_connections).unwrap_or(64),
        archive: config.archive,
        nat: config.nat,
        relay: config.relay,
        dials_private: config.values.dial_private,
        ..p2p::Config::new(hotkey.signing_key().clone(), subnet)
    })
}

fn address_texts(list: &[ganglion_config::settings::Address]) -> Vec<String> {
    list.iter().map(|address| address.as_str().to_owned()).collect()
}

pub(super) async fn start_network(
    config: &Config,
    network: p2p::Config,
) -> Result<(p2p::Handle, tokio::sync::mpsc::Receiver<p2p::Event>), NodeError> {
    if faults::are_ordered(&config.data_dir) {
        faults::start(&config.data_dir, network).await
    } else {
        Ok(p2p::start(network).await?)
    }
}

pub(super) fn workers(
    config: &Config,
    manifest: &Manifest,
    view: &View,
    network: &p2p::Handle,
) -> Result<Workers, NodeError> {
    let now = view.now();
    let role = now.uid().and_then(|uid| now.state.participant(uid)).map(|member| member.role);
    let role = role.or_else(|| ganglion_config::intended_role::read(&config.data_dir));
    let program = std::env::current_exe().map_err(|source| NodeError::System {
        what: "cannot determine the path of this executable",
        source,
    })?;

    // A package's program runs in another working directory, so it needs an absolute path.
    let mut dir = config.data_dir.join("worker");
    if config.package_worker().is_some()
        && let Ok(absolute) = std::path::absolute(&dir)
    {
        dir = absolute;
    }

    let params = now.state.task_params();
    let startup_timeout = config.worker_startup_timeout;
    let packages = Packages::open(config, view, network);
    let hotkey = Some(now.hotkey);
    let role = role.or(config.package_worker());
    let tracks = now.state.tracks();
    let track = now.uid().map(|uid| TrackState::of_miner(&now.state, uid).id);
    let track = track.or_else(|| tracks.id_of(&ganglion_config::intended_track(&config.data_dir)?));
    let setup =
        Setup { role, hotkey, params, tracks, track, startup_timeout, packages: packages.as_ref() };

    let model = server_options(&config.serving)
        .map(ModelServer::new)
        .transpose()
        .map_err(unusable("worker_url"))?;
    let command = model
        .as_ref()
        .map(|model| {
            model.options.command(&program, &manifest.task.scorer, config.worker_references())
        })
        .map(Worker::Command);
    let worker = command.as_ref().unwrap_or(&config.worker);
    let workers = Workers::start(worker, manifest, setup, &program, &dir)?.with_model_server(model);
    if let Some(worker) = workers.running() {
        view.set_worker(worker);
    }

    let sandbox = manifest.hyperparameters.extensions.competition.map(|_| sandbox_of(config));
    if let Some(sandbox) = sandbox.clone()
        && let Some((limits, subnet)) = conditions(&now.state, tracks.default_id())
        && (role == Some(Role::Validator) || config.values.host_leader)
        && !(crate::package::of(&now.state).is_some()
            && packages.is_some_and(|packages| packages.provides_runner()))
    {
        tokio::spawn(check_sandbox(sandbox, limits, subnet));
    }

    let submissions = submissions(config, view, network);
    let reports =
        Reports::open(&config.data_dir, view.clone(), network.clone(), submissions.clone());
    let workers = workers.with_records_in(&config.data_dir).with_reports(reports);
    Ok(workers.with_sandbox(sandbox).with_submissions(submissions))
}

/// Starts hosting the competition's leading submission if `host_leader` is set.
fn hosted_leader(config: &Config, server: &Server) -> Option<HostedLeader> {
    let workers = &server.workers;
    let (runners, submissions) = workers.runners().zip(workers.submissions().cloned())?;
    let view = server.view.clone();
    let key = server.key.clone();
    config.values.host_leader.then(|| HostedLeader::spawn(runners, submissions, view, key))
}

/// Opens the submission store. Returns `None` if the subnet is not a competition.
fn submissions(config: &Config, view: &View, network: &p2p::Handle) -> Option<Submissions> {
    view.state().hyperparameters().extensions.competition?;
    let settings = &config.values;
    let options = submissions::Options {
        quota: settings.submission_quota,
        host_leader: settings.host_leader,
        host_track: settings.host_track.clone(),
        offer_leader: settings.offer_leader,
    };
    Some(Submissions::open(&config.data_dir, options, view.clone(), network.clone()))
}

/// Returns the keys and the behaviour with which the participant acts.
pub(super) fn identity(hotkey: &KeyPair, behaviour: Behaviour) -> Who {
    Who {
        key: Some(hotkey.signing_key().clone()),
        seed_chains: (0..SEED_CHAINS).map(|index| hotkey.seed_chain_start(index)).collect(),
        behaviour,
        waits_after_restart: true,
    }
}

/// Like [`identity`], without the wait after a restart if the node is a testnet's.
pub(super) fn configured_identity(config: &Config, hotkey: &KeyPair, behaviour: Behaviour) -> Who {
    let waits_after_restart = config.waits_after_restart();
    Who { waits_after_restart, ..identity(hotkey, behaviour) }
}

/// Builds the HTTP context, as yet without the API token and the state of background tasks.
pub(super) fn context(
    config: &Config,
    server: &Server,
    calls: &Calls,
    reader: SharedReader,
    driver: &Driver,
    network: &p2p::Handle,
    metrics: PrometheusHandle,
) -> Context {
    let tasks = TaskClient {
        network: network.clone(),
        view: server.view.clone(),
        subnet: server.subnet,
        task: server.task.clone(),
        me: network.local_hotkey(),
    };

    Context {
        view: server.view.clone(),
        library: reader,
        submit: Arc::new(driver.clone()),
        tasks: Arc::new(Tasks {
            client: tasks,
            dispatcher: calls.dispatcher.clone(),
            own: server.blobs.bundles.clone(),
            leader: hosted_leader(config, server),
        }),
        network: Arc::new(network.clone()),
        worker: worker_health(server.workers.clone()),
        metrics,
        anchors: None,
        registry: None,
        token: None,
        hosts: config.serving.api_hosts.clone(),
        submissions: server.workers.submissions().cloned(),
        packages: server.workers.packages().cloned(),
        reports: server.workers.reports().cloned(),
    }
}
