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
mod parts;
mod relaunched;
mod resuming;
mod serving;

use std::io;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::ApiToken;
use ganglion_config::keys::KeyPair;
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::State;
use ganglion_gateway::Gateway;
use ganglion_p2p as p2p;
use ganglion_persist::restart::{self, Who};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::{KnownFork, RestartError};
use ganglion_storage::{OpenError, Recovered, Store, StoreError, quarantine};
use ganglion_subnet::runner::Stopped;
use ganglion_subnet::{Behaviour, Halt, Input, Job, Participant};
use ganglion_types::{Hotkey, Item, Manifest, SubnetId};
use metrics_exporter_prometheus::PrometheusHandle;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use self::background::BackgroundTasks;
use self::driver_thread::DriverThread;
use self::joining::Joining;
use crate::calls::Calls;
use crate::driver::Driver;
use crate::driver::bridge::{self, Server};
use crate::driver::host::NodeHost;
use crate::history::shared_reader::SharedReader;
use crate::history::upkeep::Retention;
use crate::rounds::jobs;
use crate::rounds::workers::Workers;
use crate::status::view::View;
use crate::{Context, WorkerHealth};

pub use error::NodeError;
#[cfg(feature = "fixture")]
pub use joining::context as idle_context;

pub use self::joining::StartingPoint;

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

/// A node whose store is open and whose network runs, but which has no ledger state yet.
///
/// Running a node takes [`Opened::new`], [`Opened::load`], [`Opened::assemble`] and [`Assembly::start`]. The caller
/// serves HTTP between those steps, because the server is in a crate above this one.
#[allow(missing_debug_implementations, reason = "it only lives during the start")]
pub struct Opened {
    config: Config,
    manifest: Arc<Manifest>,
    hotkey: KeyPair,
    behaviour: Behaviour,
    exporter: PrometheusHandle,
    store: Store,
    recovered: Recovered,
    retention: Retention,
    network: p2p::Handle,
    events: mpsc::Receiver<p2p::Event>,
    records: (mpsc::Sender<Item>, mpsc::Receiver<Item>),
}

/// A node that is ready to run.
#[allow(missing_debug_implementations, reason = "it only lives during the start")]
pub struct Assembly {
    participant: Participant,
    host: NodeHost,
    driver_thread: DriverThread,
    driver: Driver,
    network: p2p::Handle,
    events: mpsc::Receiver<p2p::Event>,
    record_sender: mpsc::Sender<Item>,
    job_receiver: mpsc::Receiver<Job>,
    server: Server,
    calls: Calls,
    /// What the HTTP server needs.
    pub context: Context,
    background: BackgroundTasks,
}

impl Opened {
    /// Opens the store and starts the network.
    pub async fn new(start: Start, exporter: PrometheusHandle) -> Result<Self, NodeError> {
        let Start { config, manifest, hotkey, behaviour } = start;
        let manifest = Arc::new(manifest);
        let subnet = manifest.subnet_id();
        crate::history::returning::dropping::complete(&config, subnet)?;
        let OpenedStore { mut store, recovered, .. } =
            open_to_sign(&config.data_dir, &subnet, &hotkey.hotkey())?;
        let retention =
            Retention::new(&config, &mut store, &recovered).map_err(RestartError::from)?;
        empty_start::guard(&config, &manifest, &mut store, &recovered)?;
        driver_thread::take_ballast(&config.data_dir);

        let network_config = parts::network_config(&config, &store, &hotkey, subnet)?;
        let (network, events) = parts::start_network(&config, network_config).await?;
        let records = mpsc::channel(RECORDS);
        Ok(Self {
            config,
            manifest,
            hotkey,
            behaviour,
            exporter,
            store,
            recovered,
            retention,
            network,
            events,
            records,
        })
    }

    /// Returns the node's settings.
    pub const fn config(&self) -> &Config {
        &self.config
    }

    /// Loads the ledger, or joins from a snapshot. While joining, it passes a context to `serve`,
    /// and later awaits the future that this returned, which must stop that server.
    ///
    /// Returns `None` if `shutdown` completes while the node is joining. No other step waits long,
    /// so none checks it, and a store error is reported even if a shutdown was requested meanwhile.
    pub async fn load<Stop: Future<Output = ()>>(
        &mut self,
        serve: impl FnOnce(Context) -> Result<Stop, NodeError>,
        shutdown: Pin<&mut (impl Future<Output = ()> + Send)>,
    ) -> Result<Option<StartingPoint>, NodeError> {
        let Self { store, recovered, network, manifest, events, .. } = self;
        let Some(checkpoint) = checkpoint_for(&self.config, recovered) else {
            return Ok(Some(StartingPoint::unconnected(restart::recover(
                store, recovered, manifest,
            )?)));
        };
        let me = self.hotkey.hotkey();
        let metrics = self.exporter.clone();
        let joining = Joining { store, network, manifest, me, checkpoint, metrics };
        joining.run(recovered, serve, events, &self.records.0, shutdown).await
    }

    /// Builds the node's components.
    pub fn assemble(self, start: StartingPoint, token: ApiToken) -> Result<Assembly, NodeError> {
        let Self {
            config,
            manifest,
            hotkey,
            behaviour,
            exporter,
            store,
            recovered,
            retention,
            network,
            events,
            records,
        } = self;
        let StartingPoint { state, connected } = start;
        let (record_sender, record_receiver) = records;
        let me = hotkey.hotkey();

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
        let background = BackgroundTasks::new(
            &config,
            retention,
            &hotkey,
            &network,
            &driver,
            &mut server,
            &mut api,
        );
        connected.into_iter().for_each(|peer| driver.input(Input::Connected(peer)));
        Ok(Assembly {
            participant: restored.participant,
            host,
            driver_thread,
            driver,
            network,
            events,
            record_sender,
            job_receiver,
            server,
            calls,
            context: api,
            background,
        })
    }
}

/// Returns the checkpoint to join from, if the store is empty. A node with stored epochs resumes
/// from those, and [follows the history](crate::history::returning) that has the checkpoint.
fn checkpoint_for(config: &Config, recovered: &Recovered) -> Option<Checkpoint> {
    if restart::is_fresh(recovered) { config.checkpoint } else { None }
}

fn show_forks(view: &View, forks: Vec<KnownFork>) {
    view.update(|view| {
        view.forks = forks.into_iter().map(|(epoch, fork)| (epoch, fork.map(Arc::new))).collect();
    });
}

/// The tasks of a running node.
#[allow(missing_debug_implementations, reason = "it has only handles")]
pub struct Running {
    driver: Driver,
    driver_ended: oneshot::Receiver<Result<(), NodeError>>,
    driver_done: bool,
    must_restart: oneshot::Receiver<String>,
    bridge: JoinHandle<String>,
    jobs: JoinHandle<()>,
    background: Vec<JoinHandle<()>>,
    gateway: Gateway,
    workers: Workers,
    network: p2p::Handle,
}

impl Assembly {
    /// Returns the gateway, whose routes the HTTP server mounts.
    pub fn gateway(&self) -> Gateway {
        self.calls.gateway.clone()
    }

    /// Starts the driver and the node's tasks.
    pub fn start(self) -> Result<Running, NodeError> {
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
        let announcing = tokio::spawn(relaunched::announce(view.clone()));
        let background = self
            .background
            .start(restart)
            .into_iter()
            .chain(self.calls.start())
            .chain([announcing])
            .collect();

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
    /// Waits until `shutdown` completes or a task ends unexpectedly, such as `serving`, the HTTP server.
    pub async fn wait(
        &mut self,
        serving: &mut JoinHandle<io::Result<()>>,
        shutdown: impl Future<Output = ()>,
    ) -> Result<(), NodeError> {
        let bridge = &mut self.bridge;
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

    /// Stops the node in order: the driver after its current step, the worker, the network.
    pub async fn shut_down(mut self) {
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
