//! Preparation before any node starts: measures models, creates keys and writes directories.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::files::{self, Access};
use ganglion_base::units;
use ganglion_config::manifest;
use ganglion_types::{Manifest, Rao};
use tokio::task::JoinSet;

use super::anchors::Anchors;
use super::authorisation::GatewayAuthorisation;
use super::capacity::Size;
use super::contest::Contest;
use super::error::project_error;
use super::external::{self, FirstWeights};
use super::load_state::LoadState;
use super::neurons::{Launch, Neurons};
use super::outcome::WarmUp;
use super::preflight::{self, Preflight};
use super::progress::ProgressReporter;
use super::{Options, Run, UpError};
use crate::chain::Chain;
use crate::events::{Action, joins_late};
use crate::fleet::Fleet;
use crate::layout::Layout;
use crate::observe::{NodeView, Observation};
use crate::ports::Ports;
use crate::project::Programs;
use crate::prometheus;
use crate::screen::Screen;
use crate::services::Services;
use crate::serving::Audit;
use crate::setup::{self, Made, NodeRecord, explorer_url};
use crate::spec::tracks::{Choice, TrackPlan};
use crate::spec::{DEFAULT_TEMPO, Model, NodeSpec, Role, Spec};
use crate::trial::Launcher;

/// Maximum number of genesis nodes that a late node gets as bootnodes.
const FOUNDERS_MAX: usize = 8;

impl Run {
    /// Starts the services, checks the workers and writes all files, but starts no node.
    pub(super) async fn prepare(
        options: Options,
        launch: Option<Launch>,
        ganglion: PathBuf,
        mut base: Manifest,
        screen: &mut Screen,
    ) -> Result<Self, UpError> {
        let Options { layout, mut spec, genesis_in, epochs, .. } = options;
        preflight::check_submissions(&spec, &base, screen)?;
        if let Some(source) = &spec.package {
            source.publish(&spec, &layout, &mut base)?;
        }

        // The services and the chain start first, because they add ports and settings to `spec`.
        let services = Services::start(&mut spec, &layout, screen).await?;
        let chain = start_chain(&mut spec, &layout, &ganglion, screen).await?;
        let programs = Box::pin(Programs::prepare(&mut spec, &base, &layout, screen)).await;
        let programs = Arc::new(programs.map_err(|failure| project_error(&failure))?);

        let launcher =
            Launcher { programs, ..Launcher::before_genesis(ganglion, base.task.clone(), &spec) };
        let is_external = spec.has_external_weights();
        let has_pack = launcher.pack().is_some() && !spec.is_competition() && !is_external;
        Box::pin(preflight::check_competition(&launcher.programs.sandbox, &base)).await?;
        let (tried, tracks) = with_later_workers(&spec);
        let preflight =
            Preflight::run(&launcher, &tried, &tracks, genesis_in.is_some(), screen).await?;

        announce(&spec, &layout, epochs.is_some(), screen);
        let mut ports = Ports::default();
        let made = make_nodes(&layout, &spec, &mut ports, &mut base)?;
        let prepare = |it| Neurons::prepare(it, &spec, &base.participants, (&layout, &mut ports));
        let neurons = launch.map(prepare).transpose()?;

        // Genesis is set last, so that the steps above use none of the nodes' time to start.
        let wait = plan_genesis(genesis_in, &preflight, &spec, &base, screen);
        base.genesis_time = units::now_ms() + u64::try_from(wait.as_millis()).unwrap_or(0);
        let text = manifest::render(&base);
        write_files(&layout, &made, &text, &spec, &launcher.programs)?;

        screen.note(&describe_schedule(&base, wait.as_secs()));
        if neurons.is_some() {
            describe_chain(&spec, &base, screen);
        }
        show_urls(&base, &made, screen);
        configure_prometheus(&layout, screen);

        // Release the ports only now, so that no other process could take them during setup.
        drop(ports);

        let seen = observation(&base, made, &preflight);
        if is_external && let Some(note) = external::how_to_post(&seen, &layout) {
            screen.note(&note);
        }
        let fleet = Fleet::new(layout, launcher.ganglion, text, has_pack, seen);
        let fleet = configure(fleet, &spec, launcher.programs, chain.clone());

        let rules = base.hyperparameters.extensions;
        Ok(Self {
            scenario: super::Scenario::prepare(&fleet, &spec, &base)?,
            prize: spec.prize.clone().and_then(|own| super::prize::Prize::start(own, &fleet)),
            fleet,
            epochs,
            batch_size: base.task.batch_size,
            replies: JoinSet::new(),
            budgets: BTreeMap::new(),
            polls: super::Polls::default(),
            commands: JoinSet::new(),
            progress: ProgressReporter::new(is_external),
            warm_up: (!has_pack && genesis_in.is_none()).then(WarmUp::default),
            first_weights: is_external.then(|| first_weights(&spec, &base)),
            neurons,
            reserved: reserved(&base, &spec),
            first_done: None,
            began: (tokio::time::Instant::now(), units::now_ms()),
            load_state: LoadState::new(spec.load_of(epochs)),
            authorisation: (rules.least_stake > 0).then(GatewayAuthorisation::default),
            contest: rules.leader_rule().map(|_| Contest::new(spec.entries)),
            assertions: spec.assertions,
            has_offline_nodes: spec.nodes.iter().any(|node| node.behaviour.stops_after(u64::MAX)),
            offline_task: None,
            services,
            anchors: chain.map(|chain| Anchors::new(chain, &base)).transpose()?,
        })
    }
}

/// Gives a fleet what it needs for the nodes that it starts later.
fn configure(
    mut fleet: Fleet,
    spec: &Spec,
    programs: Arc<Programs>,
    chain: Option<Arc<Chain>>,
) -> Arc<Fleet> {
    fleet.worker_startup_ms = spec.worker_startup_ms;
    fleet.settings = spec.node_settings();
    fleet.programs = programs;
    fleet.chain = chain;
    fleet.save();
    Arc::new(fleet)
}

/// Starts the file's chain, if any, and adds its settings to `spec`.
async fn start_chain(
    spec: &mut Spec,
    layout: &Layout,
    ganglion: &Path,
    screen: &mut Screen,
) -> Result<Option<Arc<Chain>>, UpError> {
    let Some(own) = spec.chain else { return Ok(None) };
    let chain = Box::pin(Chain::create(own, spec, layout, ganglion)).await?;

    screen.note(&format!(
        "the chain is ready at {}, with the contract {} and a funded key for each validator",
        chain.url(),
        chain.contract()
    ));
    spec.settings.extend(chain.settings());
    Ok(Some(Arc::new(chain)))
}

/// Returns the time until genesis, and warns if that or the epoch is too short for so many nodes.
fn plan_genesis(
    chosen: Option<Duration>,
    preflight: &Preflight,
    spec: &Spec,
    base: &Manifest,
    screen: &mut Screen,
) -> Duration {
    let size = Size::of(spec);
    if let Some(warning) = size.warning(base) {
        screen.warn(&warning);
    }

    let advised = preflight.time_to_genesis(spec.nodes.len()) + size.time_to_connect();
    if chosen.is_some_and(|chosen| chosen < size.time_to_connect()) {
        screen.warn(&format!(
            "the nodes may not all connect before genesis; use --genesis-in {}s, or omit it",
            advised.as_secs()
        ));
    }
    chosen.unwrap_or(advised)
}

/// Adds a node for each worker that an event starts, so that those are tried too.
fn with_later_workers(spec: &Spec) -> (Spec, TrackPlan) {
    let mut tracks = spec.tracks.clone();
    let mut latest_track = tracks.nodes.clone();
    let mut all = spec.clone();
    for event in &spec.events {
        if let Action::Track(track) = &event.action {
            let choice = Choice { track: track.clone(), line: event.line };
            for node in &event.nodes {
                latest_track.insert(node.clone(), choice.clone());
            }
        }

        let Action::Command(words) = &event.action else { continue };
        for node in spec.nodes.iter().filter(|node| event.nodes.contains(&node.name)) {
            let name = format!("{} in the event on line {}", node.name, event.line);
            let model = Some(Model::Command(words.clone()));
            if let Some(choice) = latest_track.get(&node.name) {
                tracks.nodes.insert(name.clone(), choice.clone());
            }
            all.nodes.push(NodeSpec { name, model, ..node.clone() });
        }
    }

    tracks.add_scorers(&mut all.nodes);
    (all, tracks)
}

/// Creates all keys, and enters the nodes in the manifest. A node that joins late gets no uid
/// there, only an account with the balance that it will stake.
fn make_nodes(
    layout: &Layout,
    spec: &Spec,
    ports: &mut Ports,
    base: &mut Manifest,
) -> Result<Vec<Made>, UpError> {
    let made = spec.nodes.iter().map(|node| setup::make_node(layout, node, ports));
    let mut made: Vec<Made> = made.collect::<Result<_, _>>()?;

    for node in made.iter_mut().filter(|node| joins_late(&spec.events, &node.record.name)) {
        node.record.from_genesis = false;
        if let Some(entry) = node.participant.take().filter(|entry| !entry.stake.is_zero()) {
            // One more unit covers fees and the minimum balance.
            let balance = entry.stake.get().saturating_add(Rao::PER_UNIT);
            base.accounts.push((entry.coldkey, Rao::new(balance)));
        }
    }
    base.accounts.sort();

    for node in &made {
        if let Some(keys) = &node.participant {
            spec.tracks.place(base, &node.record.name, keys.hotkey);
        }
    }

    let of_nodes = made.iter().filter_map(|node| node.participant.clone());
    base.participants = crate::genesis::arrange_by_uid(spec, of_nodes)?;
    Ok(made)
}

fn announce(spec: &Spec, layout: &Layout, has_end: bool, screen: &mut Screen) {
    let count = spec.nodes.len();
    let dir = layout.dir().display();
    screen.note(&format!("creating keys and directories for {count} nodes in {dir}"));
    if !has_end && !spec.assertions.is_empty() {
        screen.note(
            "assertions are checked only with --epochs N; this testnet runs until it is stopped",
        );
    }
}

/// Describes the chain that neurons see.
fn describe_chain(spec: &Spec, base: &Manifest, screen: &mut Screen) {
    let tempo = spec.neurons.tempo.unwrap_or(DEFAULT_TEMPO);
    let block = units::show_ms((spec.epoch_ms / u64::from(tempo)).max(1));
    let burn = spec.external_burn_uid().map_or_else(
        || "no uid burns".into(),
        |uid| format!("uid {uid} is the owner's, and burns"),
    );
    screen.note(&format!("an epoch has {tempo} blocks of {block}; {burn}"));

    let emission = base.hyperparameters.emission.get() / u64::from(tempo);
    let alpha = emission as f64 / Rao::PER_UNIT as f64;
    screen.note(&format!(
        "the emission is {alpha:.3} alpha per block; subtensor's is 1 before a halving"
    ));

    screen.note(if spec.neurons.is_strict {
        "strict: the SDK is only redirected; unlike on subtensor, the weights' rate limit is 0 and \
         commit-reveal is off"
    } else {
        "the launcher adapts the SDK; set strict = true in [testnet] to fail where subtensor would"
    });
}

/// Returns the tracker of the first external weights, from which `--epochs` counts.
fn first_weights(spec: &Spec, base: &Manifest) -> FirstWeights {
    let burn_uid = base.hyperparameters.extensions.burn_uid().map(|uid| uid.get());
    let ignored_uid = burn_uid.filter(|uid| !spec.uids.burn_starts_count(*uid));
    FirstWeights::new(spec.worker_startup_ms, base.epoch_ms).ignoring(ignored_uid)
}

/// Returns a node view for each reserved uid, so that assertions can measure it.
fn reserved(base: &Manifest, spec: &Spec) -> Vec<NodeView> {
    let views = spec.uids.reserved.iter().filter_map(|entry| {
        let keys = base.participants.get(entry.uid?)?;
        Some(NodeView::new(NodeRecord::new(&entry.as_node(), keys.hotkey, keys.coldkey)))
    });
    views.collect()
}

fn observation(base: &Manifest, made: Vec<Made>, preflight: &Preflight) -> Observation {
    let nodes = made.into_iter().map(|node| {
        let accuracy = match &node.record.model {
            Some(model) if node.record.role == Role::Miner => {
                preflight.accuracy.get(model).copied()
            }
            _ => None,
        };
        NodeView { accuracy, ..NodeView::new(node.record) }
    });
    Observation {
        subnet: base.subnet_id().to_hex(),
        genesis_ms: base.genesis_time,
        epoch_ms: base.epoch_ms,
        budget_rao: base.hyperparameters.emission.get(),
        nodes: nodes.collect(),
        ..Observation::default()
    }
}

fn describe_schedule(manifest: &Manifest, genesis_in_seconds: u64) -> String {
    let times =
        manifest::round::RoundTimes::of(manifest.epoch_ms, &manifest.phases, &manifest.task);
    let [epoch, answer, scoring] =
        [manifest.epoch_ms, times.answer_ms, times.scoring_ms].map(units::show_seconds);

    if manifest.hyperparameters.extensions.external_weights {
        return format!(
            "genesis in {genesis_in_seconds} s; in each epoch of {epoch}, validators publish the weights that were last posted to them"
        );
    }
    if let Some(rules) = manifest.hyperparameters.extensions.competition {
        let [load, answer] = [rules.load_time_ms, rules.time_limit_ms].map(units::show_seconds);
        let limits = match rules.load_time_ms {
            0 => format!("{answer} to load and answer"),
            _ => format!("{load} to load and {answer} to answer"),
        };
        return format!(
            "genesis in {genesis_in_seconds} s; in each epoch of {epoch}, a submission has {limits}"
        );
    }
    format!(
        "genesis in {genesis_in_seconds} s; in each epoch of {epoch}, miners have {answer} to answer \
         and validators {scoring} to score"
    )
}

fn show_urls(manifest: &Manifest, made: &[Made], screen: &mut Screen) {
    let explorer = explorer_url(made.iter().map(|node| &node.record));
    for note in [explorer, base_url(manifest, made)].into_iter().flatten() {
        screen.note(&note);
    }
}

/// Writes the Prometheus configuration and shows its path. The testnet works without it, so a
/// failure is only a warning.
fn configure_prometheus(layout: &Layout, screen: &mut Screen) {
    match prometheus::write_configuration(layout) {
        Ok(path) => screen.note(&format!("Prometheus configuration: {}", path.display())),
        Err(error) => screen.warn(&format!("there is no Prometheus configuration: {error}")),
    }
}

/// Returns an output line with the OpenAI base URL, if the subnet's task has an OpenAI route.
fn base_url(manifest: &Manifest, made: &[Made]) -> Option<String> {
    let task = manifest.task.task_type.as_str();
    if !ganglion_openai::Route::ALL.iter().any(|route| route.task() == task) {
        return None;
    }

    let observer = made.iter().find(|node| node.record.role == Role::Observer)?;
    let params = manifest.task.params.as_ref().map_or_default(ganglion_api::params_json);
    let track = manifest.extensions.tracks.tracks.active().next();
    Some(format!(
        "OpenAI base URL: {}/v1, model {:?}",
        observer.record.api(),
        track.map_or(ganglion_packs::model_name(task, &params), |(_, track)| &track.name)
    ))
}

/// Writes the manifest `text`, and each node's data directory.
fn write_files(
    layout: &Layout,
    made: &[Made],
    text: &str,
    spec: &Spec,
    programs: &Programs,
) -> Result<(), UpError> {
    files::write_atomic(&layout.manifest(), text.as_bytes(), Access::Shared, true)?;

    let records = made.iter().map(|node| &node.record);
    let bootnodes: Vec<_> = records.clone().filter(|node| node.role == Role::Bootnode).collect();
    // The bootnodes may be stopped by the time that a late node joins.
    let founders: Vec<_> =
        records.clone().filter(|node| node.from_genesis).take(FOUNDERS_MAX).collect();
    let has_probes = spec.pack().is_some_and(ganglion_packs::Pack::has_probes);
    let audit = if has_probes { Some(Audit::new(records)?) } else { None };

    for node in made {
        // With external weights the model is a neuron, which is not the node's worker.
        let model = match &node.record.model {
            Some(model) if !spec.has_external_weights() => {
                let dir = layout.node(&node.record.name);
                Some(programs.on_node(spec.resolve(model), node.record.role, &dir))
            }
            _ => None,
        };
        let record = NodeRecord { model, ..node.record.clone() };

        let mut settings = spec.node_settings();
        if spec.hosts.contains(&record.name) {
            settings.push(("host_leader", "true".into()));
        }
        if spec.offering.contains(&record.name) {
            settings.push(("offer_leader", "true".into()));
        }
        if let Some(audit) = &audit {
            settings.extend(audit.join(&layout.node(&record.name), record.role)?);
        }

        let bootnodes = if record.from_genesis { &bootnodes } else { &founders };
        setup::write_node(layout, &record, bootnodes, text, &settings)?;
        let track = if record.from_genesis { None } else { spec.tracks.name_of(&record.name) };
        ganglion_config::intend_track(&layout.node(&record.name), track)?;
    }
    Ok(())
}
