//! The nodes of a running testnet, and the operations that start, stop and add them.

mod stopping;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_api::ApiToken;
use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::files::shell_word;
use ganglion_config::manifest;
use ganglion_types::Rao;
use ganglion_worker as worker;
use serde_json::json;
use tokio::time::{Instant, sleep, timeout};

use super::behaviour::Behaviour;
use super::chain::{self, Chain};
use super::control::{ControlError, Line, Order, Orderer};
use super::history::History;
use super::layout::Layout;
use super::observe::{Life, NodeView, Observation};
use super::ports::Ports;
use super::process::{self, Process};
use super::setup::{self, NodeRecord, State};
use super::spec::{self, Model, NodeSpec, Role, did_you_mean};
use super::trial::{self, Launcher};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::testnet::fleet";

/// Polling interval while waiting for a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Timeout for a registration. Its proof of work takes seconds at the default difficulty, and
/// minutes at a high one.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(600);
/// Interval between progress messages while a worker loads.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// Timeout for a starting node's API to respond.
const API_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of running nodes that an added node gets as bootnodes.
const BOOTNODES_MAX: usize = 8;

/// The node processes of a testnet and their observed state. Blocking mutexes are never held across
/// an await.
#[derive(Debug)]
pub struct Fleet {
    /// The testnet's directory.
    pub layout: Layout,
    /// The executable that runs the nodes, the built-in workers and `register`.
    pub ganglion: PathBuf,
    /// The manifest's text, the same in every node's directory.
    pub manifest: String,
    /// Whether the miners' accuracy can be measured.
    pub digits: bool,
    /// `worker_startup_timeout` in milliseconds, if the file sets it.
    pub worker_startup_ms: Option<u64>,
    /// Start time, in Unix milliseconds.
    pub started_ms: u64,
    /// The testnet file's node settings, which added miners also get.
    pub(crate) settings: spec::Settings,
    /// The network faults, in a testnet that may have any.
    pub(crate) network: Mutex<Option<crate::network::Ordered>>,
    pub(crate) programs: Arc<crate::project::Programs>,
    pub(crate) chain: Option<Arc<Chain>>,
    seen: Mutex<Observation>,
    /// Locked after `seen`.
    pub(crate) history: Mutex<History>,
    processes: Mutex<BTreeMap<String, Process>>,
    /// Serialises the operations that start, stop and add nodes.
    changes: tokio::sync::Mutex<()>,
    /// Notified when [`Order::Down`] arrives.
    down: tokio::sync::Notify,
}

/// A miner that registered while the testnet ran.
pub(crate) struct AddedMiner {
    pub(crate) record: NodeRecord,
    pub(crate) uid: u16,
    accuracy: Option<f64>,
}

impl AddedMiner {
    pub(crate) fn to_json(&self) -> serde_json::Value {
        json!({
            "name": self.record.name,
            "uid": self.uid,
            "hotkey": self.record.hotkey,
            "api": self.record.api(),
            "accuracy": self.accuracy,
        })
    }
}

pub(crate) fn refused(sentence: impl Into<String>, hint: impl Into<String>) -> ControlError {
    ControlError::Refused { sentence: sentence.into(), cure: Some(hint.into()), input: true }
}

pub(crate) fn failed(sentence: impl Into<String>, hint: Option<String>) -> ControlError {
    ControlError::Refused { sentence: sentence.into(), cure: hint, input: false }
}

/// Sends the result of a control command.
pub(crate) async fn respond(mut client: Orderer, done: Result<serde_json::Value, ControlError>) {
    let line = match done {
        Ok(value) => Line::Done(value),
        Err(ControlError::Refused { sentence, cure: hint, input }) => {
            Line::Failed { sentence, cure: hint, input }
        }
        Err(other) => {
            Line::Failed { sentence: other.to_string(), cure: Some(other.hint()), input: false }
        }
    };
    client.send_line(&line).await;
}

impl Fleet {
    /// Creates a fleet without starting any node.
    #[must_use]
    pub fn new(
        layout: Layout,
        ganglion: PathBuf,
        manifest: String,
        digits: bool,
        seen: Observation,
    ) -> Self {
        Self {
            layout,
            ganglion,
            manifest,
            digits,
            worker_startup_ms: None,
            started_ms: ganglion_base::units::now_ms(),
            settings: Vec::new(),
            network: Mutex::default(),
            programs: Arc::default(),
            chain: None,
            seen: Mutex::new(seen),
            history: Mutex::default(),
            processes: Mutex::default(),
            changes: tokio::sync::Mutex::default(),
            down: tokio::sync::Notify::new(),
        }
    }

    /// Locks and returns the current observation.
    pub fn seen(&self) -> MutexGuard<'_, Observation> {
        self.seen.lock().expect("the lock is not poisoned")
    }

    /// Returns the testnet's chain, if `name` stands for it.
    pub(crate) fn chain_named(&self, name: &str) -> Option<&Chain> {
        if name == chain::NAME { self.chain.as_deref() } else { None }
    }

    fn processes(&self) -> MutexGuard<'_, BTreeMap<String, Process>> {
        self.processes.lock().expect("the lock is not poisoned")
    }

    /// Waits for an [`Order::Down`] command.
    pub async fn down(&self) {
        self.down.notified().await;
    }

    /// Starts a node's process.
    ///
    /// # Errors
    /// If the process cannot be spawned.
    pub fn launch(&self, name: &str) -> std::io::Result<()> {
        self.prepare_faults(name)?;
        let behaviour = self.seen().node(name).map(|node| node.record.behaviour);
        let behaviour = behaviour.and_then(Behaviour::of_process);
        let is_large = self.seen().nodes.len() >= process::LARGE_FROM;
        let is_miner = self.seen().node(name).is_some_and(|node| node.record.role == Role::Miner);
        // A validator serves every miner, and falls behind with the same share of the cores.
        let start =
            if is_large && is_miner { Process::start_in_background } else { Process::start };
        let process = start(&self.ganglion, &self.layout, name, behaviour)?;
        if let Some(node) = self.seen().node_mut(name) {
            node.begin_life(process.pid());
        }
        self.processes().insert(name.to_owned(), process);
        Ok(())
    }

    /// Returns the name and exit status of each node that exited on its own since the last call.
    pub fn reap(&self) -> Vec<(String, String)> {
        let mut stopped = Vec::new();
        self.processes().retain(|name, process| {
            let ended = process.ended();
            stopped.extend(ended.map(|status| (name.clone(), status)));
            ended.is_none()
        });
        let mut seen = self.seen();
        for (name, status) in &stopped {
            if let Some(node) = seen.node_mut(name) {
                node.end_life(Life::Ended { how: process::how(*status), code: status.code() });
            }
        }
        stopped.into_iter().map(|(name, status)| (name, process::how(status))).collect()
    }

    /// Returns whether any node process is running.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        !self.processes().is_empty()
    }

    /// Stops all nodes concurrently. Returns the names of those that had to be killed.
    pub async fn stop_all(&self) -> Vec<String> {
        // Wait for commands in progress, which could otherwise start a node during shutdown.
        let _change = self.changes.lock().await;
        let processes = std::mem::take(&mut *self.processes());
        let stops = processes
            .into_iter()
            .map(|(name, process)| async move { (!process.stop().await).then_some(name) });
        let killed = futures::future::join_all(stops).await.into_iter().flatten().collect();
        for node in self.seen().nodes.iter_mut().filter(|node| node.life == Life::Running) {
            node.end_life(Life::Stopped);
        }
        self.save();
        killed
    }

    /// Writes the state file for users and scripts, and Prometheus's targets. Only the directory
    /// lock reliably shows whether the testnet is running.
    pub fn save(&self) {
        if let Err(error) = self.state().write(&self.layout) {
            tracing::warn!(target: LOG, %error, "cannot update the testnet state file");
        }

        let targets = crate::prometheus::targets(&self.seen());
        if let Err(error) = crate::prometheus::write_targets(&self.layout, &targets) {
            tracing::warn!(target: LOG, %error, "cannot update Prometheus's targets");
        }
    }

    /// Returns the current state, as written to the state file.
    pub fn state(&self) -> State {
        let seen = self.seen();
        State {
            schema: setup::STATE_SCHEMA.into(),
            subnet: seen.subnet.clone(),
            pid: std::process::id(),
            started_ms: self.started_ms,
            genesis_ms: seen.genesis_ms,
            epoch_ms: seen.epoch_ms,
            nodes: seen.nodes.iter().map(|node| node.record.clone()).collect(),
        }
    }

    /// Executes a control command and sends its response.
    pub async fn serve(&self, mut client: Orderer, order: Order) {
        let done = match order {
            Order::Status => self.status(),
            Order::Stop { name, kill } => self.stop(&name, kill).await,
            Order::Start { name } => self.start(&name).await,
            Order::AddMiner { command, name, track } => {
                self.add_miner(&mut client, command, name, track.as_deref()).await
            }
            Order::Down => {
                self.down.notify_one();
                Ok(json!({"pid": std::process::id()}))
            }
        };
        respond(client, done).await;
    }

    fn status(&self) -> Result<serde_json::Value, ControlError> {
        let seen = self.seen().clone();
        serde_json::to_value(seen).map_err(|error| failed(error.to_string(), None))
    }

    /// Returns the state of a node's process.
    ///
    /// # Errors
    /// If no node has that name. The hint suggests a similar name.
    fn life(&self, name: &str) -> Result<Life, ControlError> {
        let seen = self.seen();
        seen.node(name).map(|node| node.life.clone()).ok_or_else(|| {
            let names = seen.nodes.iter().map(|node| node.record.name.as_str());
            refused(format!("there is no node {name:?}"), did_you_mean(name, names))
        })
    }

    /// Stops the `offline` nodes that must be absent from the next epoch.
    pub async fn take_offline(&self) {
        let stopped: Vec<String> = {
            let seen = self.seen();
            let newest = seen.newest();
            let is_due = |node: &&NodeView| {
                node.life == Life::Running && node.record.behaviour.stops_after(newest)
            };
            seen.nodes.iter().filter(is_due).map(|node| node.record.name.clone()).collect()
        };
        for name in stopped {
            // A control command may have stopped the node already.
            let _ = self.stop(&name, false).await;
        }
    }

    pub(crate) async fn start(&self, name: &str) -> Result<serde_json::Value, ControlError> {
        let change = self.changes.lock().await;
        if let Some(chain) = self.chain_named(name) {
            return chain.start().await;
        }
        if self.life(name)? == Life::Running {
            let hint = format!("Stop it with `ganglion testnet stop {name}`.");
            return Err(refused(format!("{name} is already running"), hint));
        }
        self.launch_and_wait(name, change).await
    }

    /// Starts a node and waits until its API responds. The wait does not delay other changes.
    async fn launch_and_wait(
        &self,
        name: &str,
        change: tokio::sync::MutexGuard<'_, ()>,
    ) -> Result<serde_json::Value, ControlError> {
        let launched = self.launch(name);
        launched.map_err(|error| failed(format!("cannot start {name}: {error}"), None))?;
        self.save();
        drop(change);
        self.wait_until(API_TIMEOUT, name, |seen| seen.node(name)?.status.as_ref().map(|_| ()))
            .await?;
        let pid = self.seen().node(name).and_then(|node| node.record.pid);
        Ok(json!({"name": name, "pid": pid}))
    }

    /// Polls `condition` until it returns a value. Fails if the node exits or `limit` elapses.
    async fn wait_until<T>(
        &self,
        limit: Duration,
        name: &str,
        condition: impl Fn(&Observation) -> Option<T>,
    ) -> Result<T, ControlError> {
        let logs = || Some(format!("Read its log with `ganglion testnet logs {name}`."));
        let deadline = Instant::now() + limit;
        loop {
            if let Some(found) = condition(&self.seen()) {
                return Ok(found);
            }
            if let Life::Ended { how, .. } = self.life(name)? {
                return Err(failed(format!("{name} exited: {how}"), logs()));
            }
            if Instant::now() >= deadline {
                let seconds = limit.as_secs();
                return Err(failed(format!("{name} is not ready after {seconds} s"), logs()));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn has_external_weights(&self) -> bool {
        let rules = manifest::parse("the testnet's manifest", &self.manifest);
        rules.is_ok_and(|rules| rules.hyperparameters.extensions.external_weights)
    }

    async fn add_miner(
        &self,
        client: &mut Orderer,
        command: Vec<String>,
        name: Option<String>,
        track: Option<&str>,
    ) -> Result<serde_json::Value, ControlError> {
        if command.is_empty() {
            return Err(refused(
                "the command is empty",
                "Pass a command, for example --command 'python3 miner.py'.",
            ));
        }
        if self.has_external_weights() {
            return Err(refused(
                "a subnet with external weights has no workers",
                "Add a [[node]] with a neuron to the testnet file, and start the testnet again.",
            ));
        }
        self.free_name(name.clone())?;
        let model = Model::Command(command);
        // Loading the model may take minutes, so the lock is taken afterwards.
        let accuracy = self.check_miner(client, &model, track).await?;
        Ok(self.join(client, name, model, accuracy, track).await?.to_json())
    }

    /// Creates and starts a miner's node, and waits until it has a uid.
    pub(crate) async fn join(
        &self,
        client: &mut Orderer,
        name: Option<String>,
        model: Model,
        accuracy: Option<f64>,
        track: Option<&str>,
    ) -> Result<AddedMiner, ControlError> {
        let change = self.changes.lock().await;
        let name = self.free_name(name)?;
        let record = self.add_node(&name, model)?;
        ganglion_config::intend_track(&self.layout.node(&name), track)
            .map_err(|error| failed(error.to_string(), None))?;
        if let Some(node) = self.seen().node_mut(&name) {
            node.accuracy = accuracy;
        }
        self.launch_and_wait(&name, change).await?;

        let note = format!("{name} is running; computing the proof of work for its registration");
        client.send_line(&Line::Note(note)).await;
        self.register(&record).await?;
        let note = "registration sent; it takes effect with the next cut";
        client.send_line(&Line::Note(note.into())).await;

        let epoch = Duration::from_millis(self.seen().epoch_ms);
        let live = |seen: &Observation| {
            let rows = &seen.metagraph.as_ref()?.rows;
            rows.iter().find(|row| row.hotkey == record.hotkey).map(|row| row.uid)
        };
        let uid = self.wait_until(epoch * 10 + API_TIMEOUT, &name, live).await?;
        if let Some(track) = track {
            self.set_track(&name, track).await?;
        }
        Ok(AddedMiner { record, uid, accuracy })
    }

    /// Starts a miner's worker once, and measures its accuracy if the task has a pack.
    async fn check_miner(
        &self,
        client: &mut Orderer,
        model: &Model,
        track: Option<&str>,
    ) -> Result<Option<f64>, ControlError> {
        let mut launcher = self.launcher().map_err(|error| failed(error.to_string(), None))?;
        launcher.track = self.find_track(track).await?;
        let broken = |error| {
            let reason = trial::reason(error);
            let hint = match launcher.pack() {
                Some(_) => format!("Try `ganglion worker check -- {model}`."),
                None => ganglion_play::start_hint(&reason).into(),
            };
            refused(format!("the miner's worker failed: {reason}"), hint)
        };

        let verb = if launcher.pack().is_some() { "measuring" } else { "checking" };
        client.send_line(&Line::Note(format!("{verb} {model}"))).await;
        let trial = launcher.start(worker::Role::Miner, model, None).map_err(broken)?;
        let ready = loop {
            if let Ok(ready) = timeout(PROGRESS_INTERVAL, trial.ready()).await {
                break ready;
            }
            if let Some(progress) = trial.progress() {
                client.send_line(&Line::Note(progress)).await;
            }
        };
        ready.map_err(broken)?;

        let mut accuracy = None;
        if let Some(pack) = launcher.pack() {
            let measured = trial.measure(pack).await.map_err(broken)?.accuracy;
            let note = format!("the miner correctly answers {measured} {}", pack.inputs());
            client.send_line(&Line::Note(note)).await;
            accuracy = Some(measured.ratio());
        }
        trial.stop().await;
        Ok(accuracy)
    }

    /// Returns the token with which a node shows its scorer's errors. With a private test set, those
    /// must stay out of the report.
    pub(crate) fn token_of(&self, name: &str) -> Option<ApiToken> {
        if self.programs.has_private_data() {
            return None;
        }
        ApiToken::read(&ApiToken::path(&self.layout.node(name))).ok()
    }

    /// Returns a launcher for test runs of this testnet's workers.
    pub(super) fn launcher(&self) -> Result<Launcher, ganglion_base::document::Problems> {
        Ok(Launcher {
            ganglion: self.ganglion.clone(),
            subnet: self.seen().subnet.clone(),
            task: manifest::parse("the testnet's manifest", &self.manifest)?.task,
            track: None,
            programs: Arc::clone(&self.programs),
            startup_ms: self.worker_startup_ms,
            server: ganglion_packs::ServerOptions::default(),
        })
    }

    fn free_name(&self, wanted: Option<String>) -> Result<String, ControlError> {
        let seen = self.seen();
        let is_free = |name: &str| seen.node(name).is_none() && self.chain_named(name).is_none();
        if let Some(name) = wanted {
            if let Err(error) = self.layout.home().node(&name) {
                return Err(refused(error.to_string(), "Choose another name with --name."));
            }
            if !is_free(&name) {
                let sentence = format!("a node named {name} already exists");
                return Err(refused(sentence, "Choose another name with --name."));
            }
            return Ok(name);
        }
        let mut names = (1..).map(|number: u32| format!("added-{number}"));
        Ok(names.find(|name| is_free(name)).expect("some numbered name is unused"))
    }

    fn add_node(&self, name: &str, model: Model) -> Result<NodeRecord, ControlError> {
        let spec = NodeSpec {
            name: name.into(),
            role: Role::Miner,
            stake: Rao::ZERO,
            model: Some(model),
            behaviour: Behaviour::Honest,
        };
        let mut seen = self.seen();
        let known = seen.nodes.iter().flat_map(|node| [node.record.p2p_port, node.record.api_port]);
        let mut ports = Ports::except(known);
        let setup_error = |error: setup::SetupError| failed(error.to_string(), Some(error.hint()));
        let made = setup::make_node(&self.layout, &spec, &mut ports).map_err(setup_error)?;
        drop(ports);
        let record = NodeRecord { from_genesis: false, ..made.record };
        // Use running nodes as bootnodes, because the original bootnode may be stopped.
        let running = seen.nodes.iter().filter(|node| node.life == Life::Running);
        let bootnodes: Vec<&NodeRecord> =
            running.map(|node| &node.record).take(BOOTNODES_MAX).collect();
        let mut settings = self.settings.clone();
        let startup = spec::startup_setting(self.worker_startup_ms);
        settings.extend(startup.filter(|setting| !self.settings.contains(setting)));
        // A neuron runs beside its node, and is not its worker.
        let model = if self.has_external_weights() { None } else { spec.model };
        let model = model.map(|it| self.programs.on_node(it, Role::Miner, &self.layout.node(name)));
        let written = NodeRecord { model, ..record.clone() };
        setup::write_node(&self.layout, &written, &bootnodes, &self.manifest, &settings)
            .map_err(setup_error)?;
        seen.nodes.push(NodeView::new(record.clone()));
        Ok(record)
    }

    /// Registers a node's hotkey by running `ganglion register`.
    async fn register(&self, record: &NodeRecord) -> Result<(), ControlError> {
        let mut command = process::command(&self.ganglion, &self.layout);
        command
            .args(["register", "--api", &record.api(), "--hotkey", &record.name])
            .args(["--coldkey", &record.coldkey, "--role", "miner"])
            .stdin(std::process::Stdio::null())
            .kill_on_drop(true);

        let retry_hint = Some(format!(
            "Try it by hand: ganglion --home {} register --api {} --hotkey {} --coldkey {} --role \
             miner",
            shell_word(&self.layout.dir().display().to_string()),
            record.api(),
            record.name,
            record.coldkey,
        ));

        let Ok(output) = timeout(REGISTER_TIMEOUT, command.output()).await else {
            let minutes = REGISTER_TIMEOUT.as_secs() / 60;
            let message = format!("the registration did not complete within {minutes} minutes");
            return Err(failed(message, retry_hint));
        };
        let output = output.map_err(|error| failed(error.to_string(), retry_hint.clone()))?;

        if output.status.success() {
            return Ok(());
        }
        let stderr = String::from_utf8_lossy(&output.stderr).trim().replace('\n', " ");
        Err(failed(format!("the registration failed: {stderr}"), retry_hint))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn added_miner_gets_the_settings_of_the_testnet_file() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let spec = spec::Spec::parse("t.toml", "", &spec::Flags::default()).unwrap();
        let manifest =
            ganglion_config::manifest::render(&crate::genesis::base_manifest(&spec).unwrap());
        let mut fleet = Fleet::new(layout, PathBuf::new(), manifest, false, Observation::default());
        fleet.settings = vec![("api_hosts", "{name}.example".into())];
        fleet.add_node("late", Model::Command(vec!["model".into()])).unwrap();
        let text = std::fs::read_to_string(fleet.layout.node("late").join("node.toml")).unwrap();
        assert!(text.contains("late.example"), "{text}");
    }
}
