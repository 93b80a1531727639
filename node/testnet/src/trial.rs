//! Test-runs a worker without a node. This finds broken commands early, fills download caches, and
//! measures the startup time and, for a task with a pack, a miner's accuracy.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ganglion_api::TrackRule;
use ganglion_config::keys::KeyPair;
use ganglion_package::{feature_conflict, worker_spec};
use ganglion_packs::{self as models, Pack, ServerOptions};
use ganglion_play::started;
use ganglion_types::{Hyperparameters, TaskSpec};
use ganglion_worker::{
    Launch, Program, Role, TrackSetup, WorkerError, WorkerHandle, WorkerSpec, WorkerState,
};
use tempfile::TempDir;

use super::accuracy::{self, Measured};
use super::project::Programs;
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
    pub(crate) programs: Arc<Programs>,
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
            programs: Arc::default(),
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
                .command(&self.ganglion, &self.task.scorer, &[]),
        };
        // A worker that has state in `dev` and on its node must not lack it here.
        let scratch = self.programs.is_installed().then(tempfile::tempdir).transpose();
        let scratch =
            scratch.map_err(|error| WorkerError::NotReady { reason: error.to_string() })?;
        let dir = state.or(scratch.as_ref().map(TempDir::path));
        let program = match (model, dir) {
            (Model::Command(_), Some(dir)) => {
                self.programs.program(&command, role == Role::Validator, dir)
            }
            _ => Program::new(command.clone()),
        };

        let mut spec: WorkerSpec = worker_spec(command, role, &self.subnet, &self.task);
        spec.hotkey = Some(KeyPair::from_seed(&[1; 32]).hotkey().to_string());
        if let Some(ms) = self.startup_ms {
            spec.limits.hello = Duration::from_millis(ms);
        }
        if state.is_some()
            && let Some(learner) = self.pack().and_then(Pack::learner)
        {
            spec.env.push((learner.frozen_env.into(), "1".into()));
        }
        spec.dir = dir.map(Path::to_owned);

        for (key, value) in self.track.iter().filter_map(|own| own.params.as_object()).flatten() {
            spec.params.get_or_insert_default()[key] = value.clone();
        }
        let name = self.track.as_ref().map(|track| track.name.clone());
        let track = TrackSetup { name, params: spec.params.clone(), has_own_dir: false };
        let handle = WorkerHandle::spawn_tracks(spec, Some(Launch::Run(program.into())), &[track]);
        Ok(Trial { handle, _scratch: scratch, started: Instant::now() })
    }
}

/// A worker in a test run. Dropping this kills the worker.
#[derive(Debug)]
pub(crate) struct Trial {
    handle: WorkerHandle,
    _scratch: Option<TempDir>,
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
        started(&self.handle).await.map_err(|reason| WorkerError::NotReady { reason })?;
        Ok(self.started.elapsed())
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
