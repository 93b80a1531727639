//! A trial start of a worker, outside any node: it finds broken commands before nodes run, fills
//! download caches, and measures the start-up time and, for a task with a pack, a miner's accuracy.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ganglion_config::keys::KeyPair;
use ganglion_packs as models;
use ganglion_packs::{Pack, ServerOptions};
use ganglion_runtime::jobs::feature_conflict;
use ganglion_types::{Hyperparameters, TaskSpec};
use ganglion_worker::{Role, WorkerError, WorkerHandle, WorkerSpec, WorkerState};

use super::accuracy::{self, Measured};
use super::spec::{Model, Spec};

/// How the workers of one testnet are started.
#[derive(Clone, Debug)]
pub(crate) struct Launcher {
    /// The binary of the built-in workers.
    pub(crate) ganglion: PathBuf,
    /// The subnet id in hex; zeros before there is one.
    pub(crate) subnet: String,
    pub(crate) task: TaskSpec,
    /// `worker_startup_timeout`, if it is not the default.
    pub(crate) startup_ms: Option<u64>,
    /// How model servers are called, but for their URL.
    pub(crate) server: ServerOptions,
}

impl Launcher {
    pub(crate) fn before_genesis(ganglion: PathBuf, task: TaskSpec, spec: &Spec) -> Self {
        let settings = spec.node_settings();
        let setting = |wanted| {
            settings.iter().find(|(key, _)| *key == wanted).map(|(_, value)| value.clone())
        };
        let (key_file, model) =
            (setting("worker_api_key_file").map(Into::into), setting("worker_model"));
        let server = ServerOptions { key_file, model, ..ServerOptions::default() };
        Self { ganglion, subnet: "0".repeat(64), task, startup_ms: spec.worker_startup_ms, server }
    }

    pub(crate) fn pack(&self) -> Option<&'static dyn Pack> {
        models::pack(&self.task.task_type)
    }

    /// Starts a worker. With `state`, a learner answers as far as it has learned there, and learns
    /// nothing more.
    pub(crate) fn start(
        &self,
        role: Role,
        model: &Model,
        state: Option<&Path>,
    ) -> Result<Trial, WorkerError> {
        let command = match model {
            Model::Builtin(name) => models::builtin_command(&self.ganglion, name)
                .map_err(|error| WorkerError::NotReady { reason: error.to_string() })?,
            Model::Command(words) => words.clone(),
            Model::Url { url, .. } => ServerOptions { url: url.clone(), ..self.server.clone() }
                .command(&self.ganglion, &self.task.scorer),
        };
        let mut spec: WorkerSpec =
            ganglion_runtime::workers::worker_spec(command, role, &self.subnet, &self.task);
        spec.hotkey = Some(KeyPair::from_seed(&[1; 32]).hotkey().to_string());
        if let Some(ms) = self.startup_ms {
            spec.limits.hello = Duration::from_millis(ms);
        }
        if let Some(learner) = self.pack().and_then(Pack::learner).filter(|_| state.is_some()) {
            spec.env.push((learner.frozen_env.into(), "1".into()));
        }
        spec.dir = state.map(Path::to_owned);
        Ok(Trial { handle: WorkerHandle::spawn(spec), started: Instant::now() })
    }
}

/// A worker on trial. It is killed when this is dropped.
#[derive(Debug)]
pub(crate) struct Trial {
    handle: WorkerHandle,
    started: Instant,
}

impl Trial {
    /// While the worker loads: for how long, and its last log line.
    pub(crate) fn progress(&self) -> Option<String> {
        let loading = *self.handle.state().borrow() == WorkerState::Starting;
        loading.then(|| {
            let line = self.handle.last_line().map(|line| format!(": {line}"));
            format!(
                "loading for {} s{}",
                self.started.elapsed().as_secs(),
                line.unwrap_or_default()
            )
        })
    }

    /// Waits for the reply to `hello` and returns the start-up time. A failed start is not retried.
    pub(crate) async fn ready(&self) -> Result<Duration, WorkerError> {
        let mut state = self.handle.state();
        // The handle itself gives up at the start-up timeout.
        let settled = state.wait_for(|state| *state != WorkerState::Starting).await;
        match settled.as_deref() {
            Ok(WorkerState::Ready(_)) => Ok(self.started.elapsed()),
            Ok(WorkerState::BackOff { reason, .. }) => {
                Err(WorkerError::NotReady { reason: reason.clone() })
            }
            Ok(WorkerState::Starting | WorkerState::Stopped) | Err(_) => Err(WorkerError::Stopped),
        }
    }

    /// Why a validator with this worker, which is ready, would make no tasks under `rules`.
    pub(crate) fn conflict(&self, rules: &Hyperparameters) -> Option<&'static str> {
        feature_conflict(&self.handle, rules)
    }

    /// Waits for a miner, then measures it with the pack's probe.
    pub(crate) async fn measure(&self, pack: &dyn Pack) -> Result<Measured, WorkerError> {
        let ready = self.ready().await?;
        let accuracy = pack.probe(&self.handle, pack.probe_draws(), accuracy::SEED).await?;
        Ok(Measured { accuracy, ready })
    }

    pub(crate) async fn stop(&self) {
        self.handle.stop().await;
    }
}

/// The reason of a failed start, without the words that every such error begins with.
pub(crate) fn reason(error: WorkerError) -> String {
    match error {
        WorkerError::NotReady { reason } => reason,
        other => other.to_string(),
    }
}

/// What to do about a worker that failed to start for this reason.
pub fn start_hint(reason: &str) -> &'static str {
    if reason.contains("No module named 'ganglion_sdk'") {
        "Install the package ganglion-sdk for the Python that the command runs, or activate the \
         virtual environment that has it."
    } else if reason.contains("No module named") {
        "Install the missing package for the Python that the command runs, or activate the virtual \
         environment that has it."
    } else if reason.contains("the server") || reason.contains("reference") {
        "Check the node's url: start that server first, or let the testnet run it as a [[service]]."
    } else if reason.contains("No such file") {
        "Install the program or correct the path. Paths in a testnet file are relative to that file, \
         or else to the working directory."
    } else if reason.contains("did not answer hello") {
        "Raise worker_startup_timeout if the model needs longer, and flush standard output after \
         each reply."
    } else {
        "Run the command in a terminal to see all of its output; docs/spec/worker.md has the protocol."
    }
}
