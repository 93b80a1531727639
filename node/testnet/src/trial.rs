//! Test-runs a worker without a node. This finds broken commands early, fills download caches, and
//! measures the startup time and, for a task with a pack, a miner's accuracy.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ganglion_api::internal::TrackRule;
use ganglion_config::keys::KeyPair;
use ganglion_packs as models;
use ganglion_packs::{Pack, ServerOptions};
use ganglion_runtime::jobs::feature_conflict;
use ganglion_types::{Hyperparameters, TaskSpec};
use ganglion_worker::internal::NO_ANSWER;
use ganglion_worker::{Role, WorkerError, WorkerHandle, WorkerSpec, WorkerState};

use super::accuracy::{self, Measured};
use super::spec::tracks::TrackPlan;
use super::spec::{Model, Spec};

/// Starts a testnet's workers for test runs.
#[derive(Clone, Debug)]
pub(crate) struct Launcher {
    /// The executable that provides the built-in workers.
    pub(crate) ganglion: PathBuf,
    /// The subnet id in hex, or zeros before the manifest is final.
    pub(crate) subnet: String,
    pub(crate) task: TaskSpec,
    pub(crate) track: Option<TrackRule>,
    /// `worker_startup_timeout`, if it is not the default.
    pub(crate) startup_ms: Option<u64>,
    /// Options for calling model servers. The URL is set per worker.
    pub(crate) server: ServerOptions,
}

impl Launcher {
    pub(crate) fn before_genesis(ganglion: PathBuf, task: TaskSpec, spec: &Spec) -> Self {
        let settings = spec.node_settings();
        let setting = |wanted| {
            settings.iter().find(|(key, _)| *key == wanted).map(|(_, value)| value.clone())
        };
        let server = ServerOptions {
            key_file: setting("worker_api_key_file").map(Into::into),
            model: setting("worker_model"),
            ..ServerOptions::default()
        };
        Self {
            ganglion,
            subnet: "0".repeat(64),
            task,
            track: None,
            startup_ms: spec.worker_startup_ms,
            server,
        }
    }

    pub(crate) fn for_node(&self, tracks: &TrackPlan, node: &str) -> Self {
        Self { track: tracks.of(node).map(TrackRule::from), ..self.clone() }
    }

    pub(crate) fn pack(&self) -> Option<&'static dyn Pack> {
        models::pack(&self.task.task_type)
    }

    /// Starts a worker. If `state` is given, a learning model loads its state from there and does
    /// not train further.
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
        if state.is_some()
            && let Some(learner) = self.pack().and_then(Pack::learner)
        {
            spec.env.push((learner.frozen_env.into(), "1".into()));
        }
        spec.dir = state.map(Path::to_owned);

        for (key, value) in self.track.iter().filter_map(|own| own.params.as_object()).flatten() {
            spec.params.get_or_insert_default()[key] = value.clone();
        }
        let track = self.track.as_ref().map(|track| track.name.clone());
        Ok(Trial { handle: WorkerHandle::spawn_in_track(spec, track), started: Instant::now() })
    }
}

/// A worker in a test run. Dropping this kills the worker.
#[derive(Debug)]
pub(crate) struct Trial {
    handle: WorkerHandle,
    started: Instant,
}

impl Trial {
    /// Returns the elapsed time and last log line of a worker that is still loading.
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
        // The worker handle enforces the startup timeout.
        let settled = state.wait_for(|state| *state != WorkerState::Starting).await;
        match settled.as_deref() {
            Ok(WorkerState::Ready(_)) => Ok(self.started.elapsed()),
            Ok(WorkerState::BackOff { reason, .. }) => {
                Err(WorkerError::NotReady { reason: reason.clone() })
            }
            Ok(WorkerState::Starting | WorkerState::Stopped) | Err(_) => Err(WorkerError::Stopped),
        }
    }

    /// Returns the reason, if any, why this scorer cannot generate tasks under `rules`. The worker
    /// must be ready.
    pub(crate) fn conflict(&self, rules: &Hyperparameters) -> Option<&'static str> {
        feature_conflict(&self.handle, rules)
    }

    /// Waits until the miner's worker is ready, then measures its accuracy on the pack's test
    /// tasks.
    pub(crate) async fn measure(&self, pack: &dyn Pack) -> Result<Measured, WorkerError> {
        let ready = self.ready().await?;
        let accuracy = pack.probe(&self.handle, pack.probe_draws(), accuracy::SEED).await?;
        Ok(Measured { accuracy, ready })
    }

    pub(crate) async fn stop(&self) {
        self.handle.stop().await;
    }
}

/// Returns the cause of a failed start, without the common prefix of `NotReady` errors.
pub(crate) fn reason(error: WorkerError) -> String {
    match error {
        WorkerError::NotReady { reason } => reason,
        other => other.to_string(),
    }
}

/// The likely cause of a worker's failure to start.
enum StartFailure {
    MissingSdk,
    MissingModule,
    ModelServer,
    MissingFile,
    Timeout,
    Unknown,
}

impl StartFailure {
    /// Classifies a message. The released [`WorkerState::BackOff`] carries only text, and most
    /// causes are known only from the output of the worker's process.
    fn of(reason: &str) -> Self {
        let mut words = reason.split(|c: char| !c.is_alphanumeric());
        if reason.contains("No module named 'ganglion_sdk'") {
            Self::MissingSdk
        } else if reason.contains("No module named") {
            Self::MissingModule
        } else if reason.contains("the server") || words.any(|word| word == "reference") {
            Self::ModelServer
        } else if reason.contains("No such file") {
            Self::MissingFile
        } else if reason.contains(&format!("{NO_ANSWER} hello")) {
            Self::Timeout
        } else {
            Self::Unknown
        }
    }
}

/// Returns a hint for a worker that failed to start with the message `reason`.
pub fn start_hint(reason: &str) -> &'static str {
    match StartFailure::of(reason) {
        StartFailure::MissingSdk => {
            "Install the package ganglion-sdk for the Python that the command runs, or activate \
             the virtual environment that has it."
        }
        StartFailure::MissingModule => {
            "Install the missing package for the Python that the command runs, or activate the \
             virtual environment that has it."
        }
        StartFailure::ModelServer => {
            "Check the node's url: start that server first, or let the testnet run it as a \
             [[service]]."
        }
        StartFailure::MissingFile => {
            "Install the program or correct the path. Paths in a testnet file are relative to that \
             file, or else to the working directory."
        }
        StartFailure::Timeout => {
            "Raise worker_startup_timeout if the model needs longer, and flush standard output \
             after each reply."
        }
        StartFailure::Unknown => {
            "Run the command in a terminal to see all of its output; docs/spec/worker.md has the \
             protocol."
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_python_error_is_not_blamed_on_the_reference_server() {
        assert!(start_hint("URL cannot be a reference: no logprobs").contains("node's url"));
        assert!(start_hint("variable 'x' referenced before assignment").contains("in a terminal"));
    }
}
