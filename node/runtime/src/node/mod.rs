//! Assembles a node, runs it, and shuts it down in order.
//!
//! ```text
//!                    ┌────────── driver (thread): participant, store ───────────┐
//!                    │ mailbox 8,192                      │ jobs 4,608           │ view
//!   p2p service ─► bridge ─► driver                  jobs task ─► worker      HTTP server
//!        ▲  events 1,024                                  └─ child process ─┘      │
//!        └───────────────── commands 512 ◄──── driver, jobs, HTTP ◄────────────────┘
//! ```
//! The `anchors` task also runs; it gets the newest epoch from the view and never blocks the others. If
//! one of the tasks ends, the node stops and reports which. Shutdown order: HTTP, driver (after its
//! current step), worker, network.

mod background;
mod driver_thread;
mod empty_start;
mod error;
mod joining;
mod listeners;
mod parts;
mod relaunched;
mod resuming;
mod serving;

use std::io;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

pub use error::NodeError;
use ganglion_api::ApiToken;
use ganglion_config::keys::KeyPair;
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::State;
use ganglion_gateway::Gateway;
use ganglion_http as http;
use ganglion_http::WorkerHealth;
use ganglion_p2p as p2p;
use ganglion_persist::KnownFork;
use ganglion_persist::RestartError;
use ganglion_persist::restart::{self, Who};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_services::metrics;
use ganglion_services::shared_reader::SharedReader;
use ganglion_services::view::View;
use ganglion_storage::{OpenError, Recovered, Store, StoreError, quarantine};
use ganglion_subnet::runner::Stopped;
use ganglion_subnet::{Behaviour, Halt, Input, Job, Participant};
use ganglion_types::{Hotkey, Item, Manifest, SubnetId};
#[cfg(test)]
pub(crate) use joining::context as idle_context;
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use self::background::BackgroundTasks;
use self::driver_thread::DriverThread;
use self::joining::{Joining, StartingPoint};
use self::listeners::{Listeners, Services};
use crate::bridge::{self, Server};
use crate::calls::Calls;
use crate::driver::Driver;
use crate::host::NodeHost;
use crate::jobs;
use crate::upkeep::Retention;
use crate::workers::Workers;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node";

/// Capacity of the queue of peer records to be stored.
const RECORDS: usize = 256;
/// Number of a hotkey's task-seed chains that a node tries, in order. The first is almost always
/// the right one.
const SEED_CHAINS: u32 = 8;
/// Time to wait for the driver's exit reason after another task has ended, since the driver may be
/// the cause.
const DRIVER_EXIT_WAIT: Duration = Duration::from_secs(1);

/// The inputs for starting a node.
#[derive(Debug)]
pub struct Start {
    /// The node's settings.
    pub config: Config,
    /// The manifest of the node's subnet.
    pub manifest: Manifest,
    /// The node's hotkey pair.
    pub hotkey: KeyPair,
    /// The participant's behaviour, which is always honest outside a testnet.
    pub behaviour: Behaviour,
}

/// An open store and its contents at startup.
#[derive(Debug)]
struct OpenedStore {
    store: Store,
    recovered: Recovered,
    /// The error that caused the database to be rebuilt from the certificate log, if any.
    rebuilt: Option<OpenError>,
}

/// Opens the store. A damaged database is quarantined and rebuilt from the certificate log.
fn open_store(dir: &Path, subnet: &SubnetId, me: &Hotkey) -> Result<OpenedStore, NodeError> {
    let open = || Store::open_for(dir, *subnet.as_bytes(), me.as_bytes());
    match open() {
        Err(error) if error.is_rebuildable() => {
            let quarantined = quarantine(dir).map_err(|source| NodeError::System {
                what: "cannot quarantine the database",
                source,
            })?;
            tracing::warn!(target: LOG, %error, aside = %quarantined.display(), "rebuilding from the certificate log");
            let (store, recovered) = open()?;
            Ok(OpenedStore { store, recovered, rebuilt: Some(error) })
        }
        other => {
            let (store, recovered) = other?;
            Ok(OpenedStore { store, recovered, rebuilt: None })
        }
    }
}

/// Like `open_store`, but fails if the slashing-protection data was exported, because the key may
/// then be signing elsewhere.
fn open_to_sign(dir: &Path, subnet: &SubnetId, me: &Hotkey) -> Result<OpenedStore, NodeError> {
    let opened = open_store(dir, subnet, me)?;
    if opened.recovered.standing.is_retired() { Err(NodeError::Retired) } else { Ok(opened) }
}

/// The state that a node recovers from disk at startup, before it sends or receives any message.
#[derive(Debug)]
pub struct Resumed {
    /// The open store.
    pub store: Store,
    /// The store's contents at startup.
    pub found: Recovered,
    /// The error that caused the database to be quarantined and rebuilt from the certificate log,
    /// if any.
    pub rebuilt: Option<OpenError>,
    /// The last certified epoch.
    pub epoch: u64,
    /// The number of epochs known to have two certified cuts.
    pub forks: usize,
    /// The restored participant.
    pub participant: Participant,
}

/// Opens and recovers a node's data directory as at startup, without starting the network or the
/// API. Intended for testing whether a node can recover from given files.
///
/// # Errors
/// Returns the error that would prevent the node from starting.
pub fn resume(
    dir: &Path,
    manifest: &Arc<Manifest>,
    hotkey: &KeyPair,
) -> Result<Resumed, NodeError> {
    let OpenedStore { mut store, recovered, rebuilt } =
        open_to_sign(dir, &manifest.subnet_id(), &hotkey.hotkey())?;
    let state = restart::recover(&mut store, &recovered, manifest)?;
    let epoch = state.epoch().get();
    let identity = parts::identity(hotkey, Behaviour::Honest);
    let Restored { participant, forks } =
        restore_participant(&store, recovered.clone(), state, manifest, identity)?;
    Ok(Resumed { store, found: recovered, rebuilt, epoch, forks: forks.len(), participant })
}

/// A participant restored from the store, and the forks recorded there.
struct Restored {
    participant: Participant,
    forks: Vec<KnownFork>,
}

/// Restores the participant to its state when the previous process ended.
fn restore_participant(
    store: &Store,
    recovered: Recovered,
    state: State,
    manifest: &Arc<Manifest>,
    identity: Who,
) -> Result<Restored, NodeError> {
    let past = restart::participant_past(store, recovered)?;
    let forks = restart::known_forks(store)?;
    let reader = store.reader();
    let participant = restart::participant(manifest, reader, (state, past), &forks, identity)?;
    Ok(Restored { participant, forks })
}

/// Runs a node until `shutdown` completes.
///
/// # Errors
/// Returns the error that prevented the node from starting or forced it to stop. A node whose
/// history contradicts its checkpoint stops with [`NodeError::Ended`], and drops that history at its
/// next start.
///
/// # Examples
/// ```
/// use ganglion_runtime::node::{self, NodeError, Start};
///
/// /// Runs a node until Ctrl-C or SIGTERM.
/// async fn serve(start: Start) -> Result<(), NodeError> {
///     node::run(start, node::asked_to_stop(false)).await
/// }
/// ```
pub async fn run(start: Start, shutdown: impl Future<Output = ()> + Send) -> Result<(), NodeError> {
    run_with(start, |_| http::Router::new(), shutdown).await
}

/// Like [`run`], and also serves the HTTP routes that `routes` builds once the node is assembled. This
/// lets a program add a gateway or web pages without the runtime depending on them.
///
/// # Errors
/// Returns the error that prevented the node from starting or forced it to stop.
pub async fn run_with(
    start: Start,
    routes: impl FnOnce(&http::Context) -> http::Router + Send,
    shutdown: impl Future<Output = ()> + Send,
) -> Result<(), NodeError> {
    let exporter = metrics::install()
        .map_err(|error| NodeError::Ended { task: "metrics", reason: error.to_string() })?;
    let disk = tokio::spawn(metrics::watch_disk(start.config.data_dir.clone()));

    let mut shutdown = std::pin::pin!(shutdown);
    let Some(node) = Box::pin(assemble(start, exporter.clone(), shutdown.as_mut())).await? else {
        return Ok(());
    };

    let routes = routes(&node.context);
    let announcing = tokio::spawn(relaunched::announce(node.context.view.clone()));
    let mut running = node.start(routes)?;
    let upkeep = tokio::spawn(metrics::upkeep(exporter));
    let outcome = running.wait(shutdown).await;

    tracing::info!(target: LOG, "stopping");
    upkeep.abort();
    announcing.abort();
    disk.abort();
    running.shut_down().await;
    outcome
}

/// A node that is ready to run.
struct Assembly {
    participant: Participant,
    host: NodeHost,
    driver_thread: DriverThread,
    driver: Driver,
    network: p2p::Handle,
    events: mpsc::Receiver<p2p::Event>,
    record_sender: mpsc::Sender<Item>,
    job_receiver: mpsc::Receiver<Job>,
    server: Server,
    listeners: Listeners,
    calls: Calls,
    context: http::Context,
    background: BackgroundTasks,
}

/// Builds a node's components. Returns `None` if `shutdown` completes while the node is joining
/// from a snapshot. No other step waits long, so none checks `shutdown`, and a store error is
/// reported even if a shutdown was requested meanwhile.
async fn assemble(
    Start { config, manifest, hotkey, behaviour }: Start,
    exporter: PrometheusHandle,
    shutdown: Pin<&mut (impl Future<Output = ()> + Send)>,
) -> Result<Option<Assembly>, NodeError> {
    let manifest = Arc::new(manifest);
    let subnet = manifest.subnet_id();
    let me = hotkey.hotkey();
    crate::returning::dropping::complete(&config, subnet)?;
    let OpenedStore { mut store, recovered, .. } = open_to_sign(&config.data_dir, &subnet, &me)?;
    let retention = Retention::new(&config, &mut store, &recovered).map_err(RestartError::from)?;
    empty_start::guard(&config, &manifest, &mut store, &recovered)?;
    driver_thread::take_ballast(&config.data_dir);

    let network_config = parts::network_config(&config, &store, &hotkey, subnet)?;
    let (network, mut events) = parts::start_network(&config, network_config).await?;
    let (record_sender, record_receiver) = mpsc::channel(RECORDS);
    let listeners = Listeners::open(&config)?;
    let token = ApiToken::of(&config.data_dir)?;

    let starting_point = if let Some(checkpoint) = checkpoint_for(&config, &recovered) {
        let store = &mut store;
        let metrics = exporter.clone();
        let joining =
            Joining { store, network: &network, manifest: &manifest, me, checkpoint, metrics };
        joining.run(&recovered, &listeners, &mut events, &record_sender, shutdown).await?
    } else {
        Some(StartingPoint::unconnected(restart::recover(&mut store, &recovered, &manifest)?))
    };
    let Some(StartingPoint { state, connected }) = starting_point else { return Ok(None) };

    let view = parts::view(&config, me, state.clone());
    let workers = parts::workers(&config, &manifest, &view, &network)?;
    let (driver, mailbox) = Driver::channel();
    let (job_sender, job_receiver) = mpsc::channel(jobs::JOBS_MAX);
    let reader = SharedReader::new(store.reader().clone());
    let identity = parts::configured_identity(&config, &hotkey, behaviour);
    let restored = restore_participant(&store, recovered, state, &manifest, identity.clone())?;
    show_forks(&view, restored.forks);
    let host = parts::host(&config, store, &network, &view, record_receiver, job_sender);
    let driver_thread = DriverThread {
        dir: config.data_dir.clone(),
        manifest: Arc::clone(&manifest),
        me,
        identity,
        reader: reader.clone(),
        mailbox,
        checked: Arc::clone(&driver.checked),
        pending_jump: driver.pending_jump.clone(),
        awaits_guidance: Arc::clone(&driver.awaits_guidance),
        checkpoint: config.checkpoint,
        history_epochs: retention.history_epochs,
    };

    let mut server = parts::server(&config, &hotkey, &manifest, workers, view);
    let calls = Calls::new(&config, &server, &network)?;
    let mut api = parts::context(&config, &server, &calls, reader, &driver, &network, exporter);
    api.token = Some(token);
    let background =
        BackgroundTasks::new(&config, retention, &hotkey, &network, &driver, &mut server, &mut api);
    connected.into_iter().for_each(|peer| driver.input(Input::Connected(peer)));
    tracing::info!(target: LOG, api = %listeners.api_address, hotkey = %me, %subnet, "running");
    Ok(Some(Assembly {
        participant: restored.participant,
        host,
        driver_thread,
        driver,
        network,
        events,
        record_sender,
        job_receiver,
        server,
        listeners,
        calls,
        context: api,
        background,
    }))
}

/// Returns the checkpoint to join from, if the store is empty. A node with stored epochs resumes
/// from those, and [follows the history](crate::returning) that has the checkpoint.
fn checkpoint_for(config: &Config, recovered: &Recovered) -> Option<Checkpoint> {
    if restart::is_fresh(recovered) { config.checkpoint } else { None }
}

fn show_forks(view: &View, forks: Vec<KnownFork>) {
    view.update(|view| {
        view.forks = forks.into_iter().map(|(epoch, fork)| (epoch, fork.map(Arc::new))).collect();
    });
}

/// The tasks of a running node.
struct Running {
    driver: Driver,
    driver_ended: oneshot::Receiver<Result<(), NodeError>>,
    driver_done: bool,
    must_restart: oneshot::Receiver<String>,
    serving: JoinHandle<io::Result<()>>,
    stop_serving: Option<oneshot::Sender<()>>,
    bridge: JoinHandle<String>,
    jobs: JoinHandle<()>,
    background: Vec<JoinHandle<()>>,
    gateway: Gateway,
    workers: Workers,
    network: p2p::Handle,
}

impl Assembly {
    fn start(self, routes: http::Router) -> Result<Running, NodeError> {
        let Self { participant, host, driver_thread, driver, network, server, .. } = self;
        let workers = server.workers.clone();
        let view = self.context.view.clone();
        let blobs = server.blobs.clone();

        let (ended, driver_ended) = oneshot::channel();
        std::thread::Builder::new()
            .name("driver".into())
            .spawn(move || {
                // The receiver lives as long as the node, so a send error can be ignored.
                let _ = ended.send(driver_thread.run(participant, host));
            })
            .map_err(|source| NodeError::System {
                what: "cannot start the driver thread",
                source,
            })?;

        let gateway = self.calls.gateway.clone();
        let (restart, must_restart) = oneshot::channel();
        let background =
            self.background.start(restart).into_iter().chain(self.calls.start()).collect();

        let (stop_serving, stopped) = oneshot::channel::<()>();
        let services = Services { routes, gateway: Some(gateway.clone()), workers: Some(&workers) };
        let serving = self.listeners.serve(self.context, services, async {
            let _ = stopped.await;
        })?;

        let bridge =
            bridge::run(self.events, network.clone(), driver.clone(), self.record_sender, server);
        let jobs = jobs::run(
            self.job_receiver,
            workers.clone(),
            driver.clone(),
            network.clone(),
            blobs,
            view,
        );

        Ok(Running {
            driver,
            driver_ended,
            driver_done: false,
            must_restart,
            serving,
            stop_serving: Some(stop_serving),
            bridge: tokio::spawn(bridge),
            jobs: tokio::spawn(jobs),
            background,
            gateway,
            workers,
            network,
        })
    }
}

impl Running {
    /// Waits until `shutdown` completes or a task ends unexpectedly.
    async fn wait(&mut self, shutdown: impl Future<Output = ()>) -> Result<(), NodeError> {
        let bridge = &mut self.bridge;
        let serving = &mut self.serving;
        let jobs = &mut self.jobs;
        let must_restart = &mut self.must_restart;
        let other = async {
            tokio::select! {
                result = bridge => ("network", result.unwrap_or_else(|error| error.to_string())),
                result = serving => ("HTTP server", format!("{result:?}")),
                Ok(reason) = must_restart => ("sync", reason),
                result = jobs => ("worker's task", format!("{result:?}")),
            }
        };

        let cause = tokio::select! {
            () = shutdown => return Ok(()),
            cause = cause(&mut self.driver_ended, other, DRIVER_EXIT_WAIT) => cause,
        };

        match cause {
            Cause::Driver(result) => {
                self.driver_done = true;
                result.unwrap_or_else(|| {
                    Err(NodeError::Ended { task: "driver", reason: "it panicked".into() })
                })
            }
            Cause::Other(task, reason) => Err(NodeError::Ended { task, reason }),
        }
    }

    /// Stops the node in order: the HTTP server, the driver after its current step, the worker, the
    /// network.
    async fn shut_down(mut self) {
        if let Some(stop) = self.stop_serving.take() {
            // The server may have ended by itself.
            let _ = stop.send(());
        }
        if !self.driver_done {
            self.driver.stop();
            let _ = tokio::time::timeout(Duration::from_secs(2), &mut self.driver_ended).await;
        }

        self.jobs.abort();
        self.background.iter().for_each(JoinHandle::abort);
        self.gateway.save_usage();
        if let Some(worker) = self.workers.running() {
            let _ = tokio::time::timeout(Duration::from_secs(1), worker.stop()).await;
        }
        self.network.shutdown();

        // Wait for the aborted tasks, which would panic if they used a timer during runtime
        // shutdown.
        let aborted = futures::future::join_all(self.background);
        let _ = tokio::time::timeout(Duration::from_millis(500), aborted).await;
        if !self.bridge.is_finished() {
            let _ = tokio::time::timeout(Duration::from_millis(500), self.bridge).await;
        }
    }
}

/// The cause of an unrequested node stop.
#[derive(Debug, PartialEq, Eq)]
enum Cause<T> {
    /// The driver ended with this result; `None` if it panicked.
    Driver(Option<T>),
    /// Another task ended. Contains its name and the reason.
    Other(&'static str, String),
}

/// Waits for the driver or another task to end. Tasks that depend on the driver end with it and may
/// be observed first, so the driver counts as the cause if it ends within `grace` of them.
async fn cause<T>(
    driver: &mut oneshot::Receiver<T>,
    other: impl Future<Output = (&'static str, String)>,
    grace: Duration,
) -> Cause<T> {
    let (task, reason) = tokio::select! {
        result = &mut *driver => return Cause::Driver(result.ok()),
        ended = other => ended,
    };
    match tokio::time::timeout(grace, driver).await {
        Ok(result) => Cause::Driver(result.ok()),
        Err(_) => Cause::Other(task, reason),
    }
}

fn stopped(result: Result<(), Stopped<StoreError>>, view: &View) -> Result<(), NodeError> {
    let Err(stopped) = result else { return Ok(()) };
    let reason = match &stopped {
        Stopped::Store(error) => format!("{stopped}: {error}"),
        Stopped::Halted(_) => stopped.to_string(),
    };
    tracing::error!(target: LOG, "{reason}");
    view.update(|view| view.halted = Some(reason.clone()));
    Err(match stopped {
        Stopped::Halted(Halt::Diverged { .. }) => NodeError::CannotReproduce(reason),
        Stopped::Halted(_) => NodeError::Stopped(reason),
        Stopped::Store(error) => NodeError::Store(error),
    })
}

fn worker_health(workers: Workers) -> Arc<dyn Fn() -> WorkerHealth + Send + Sync> {
    Arc::new(move || workers.health())
}

/// Resolves when standard input ends.
pub async fn stdin_ended() {
    let (ended, wait) = oneshot::channel();
    std::thread::spawn(move || {
        // Only the end of the input matters.
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        let _ = ended.send(());
    });
    let _ = wait.await;
}

/// Resolves on Ctrl-C or SIGTERM and, if `with_stdin`, at the end of standard input. For programs that
/// embed a node; they keep control of all other signals.
pub async fn asked_to_stop(with_stdin: bool) {
    use tokio::signal::unix::{SignalKind, signal};
    let terminated = async {
        match signal(SignalKind::terminate()) {
            Ok(mut signal) => {
                signal.recv().await;
            }
            Err(_) => std::future::pending().await,
        }
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        () = terminated => {}
        () = stdin_ended(), if with_stdin => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_driver_is_the_cause_even_if_a_dependent_task_ends_first() {
        let other = || std::future::ready(("worker's task", "Ok(())".to_owned()));
        let (ended, mut driver) = oneshot::channel();
        let late = async {
            tokio::task::yield_now().await;
            ended.send("halted").unwrap();
        };
        let (found, ()) = tokio::join!(cause(&mut driver, other(), Duration::MAX), late);
        assert_eq!(found, Cause::Driver(Some("halted")));
        // A driver that keeps running is not the cause.
        let (still_running, mut driver) = oneshot::channel::<&str>();
        let found = cause(&mut driver, other(), Duration::ZERO).await;
        assert_eq!(found, Cause::Other("worker's task", "Ok(())".into()));
        drop(still_running);
        let (panicked, mut driver) = oneshot::channel::<&str>();
        drop(panicked);
        let found = cause(&mut driver, std::future::pending(), Duration::ZERO).await;
        assert_eq!(found, Cause::Driver(None));
    }
}
