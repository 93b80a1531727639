//! Selects the node's worker and decides when to start it.

mod notice;

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use ganglion_api::worker_params;
use ganglion_config::settings::{Serving, Worker};
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_gateway::admission::Admission;
use ganglion_package::{STARTUP_TIMEOUT, limits_of, subnet_of, worker_spec};
use ganglion_packs::{self as models, ServerOptions, UnknownBuiltin};
use ganglion_sandbox::{Limits, Sandbox, Subnet};
use ganglion_types::{Digest, Hotkey, Manifest, Role, TaskParams, TrackId, Tracks};
use ganglion_worker::{self as worker, TrackSetup, WorkerHandle, WorkerSpec, WorkerState};

use super::report::track_setups;
use crate::WorkerHealth;
use crate::calls::model_server::ModelServer;
use crate::calls::service::Service;
use crate::competition::submissions::Submissions;
use crate::leaderboard::Reports;
use crate::package::Packages;

pub(crate) use ganglion_package::pack_of;

/// How often an idle worker is asked for its health.
const HEALTH_EVERY: Duration = Duration::from_secs(5);

/// Returns the resource limits and the task description with which a submission runs in the next
/// epoch, or `None` outside a competition.
pub(crate) fn conditions(state: &State, track: TrackId) -> Option<(Limits, Subnet)> {
    let rules = state.hyperparameters().extensions.competition?;
    let id = state.subnet().to_hex();
    let task = &state.manifest().task;
    let mut subnet = subnet_of(&id, task, &rules);
    let track = TrackState::of(state, track);
    subnet.track = track.name().map(String::from);
    subnet.params = track.params().as_ref().map(worker_params);
    Some((limits_of(&rules), subnet))
}

/// Returns the model server's options, or `None` if `worker_url` is not set.
#[must_use]
pub fn server_options(settings: &Serving) -> Option<ServerOptions> {
    Some(ServerOptions {
        url: settings.worker_url.clone()?,
        key_file: settings.worker_api_key_file.clone(),
        model: settings.worker_model.clone(),
        concurrency: settings.worker_concurrency,
    })
}

/// The inputs for starting a worker that do not come from the manifest.
#[derive(Clone, Copy, Debug)]
pub struct Setup<'a> {
    /// The role of the node's uid, or the one that it is joining with.
    pub role: Option<Role>,
    /// The node's hotkey.
    pub hotkey: Option<Hotkey>,
    /// The task's parameters in force.
    pub params: Option<&'a TaskParams>,
    /// The tracks in force.
    pub tracks: &'a Tracks,
    /// The track of the node's uid, or the one that it is joining.
    pub track: Option<TrackId>,
    /// How long the worker may take to answer `hello`.
    pub startup_timeout: Duration,
    pub(crate) packages: Option<&'a Packages>,
}

impl<'a> Setup<'a> {
    /// Returns the setup of a node without a package in a subnet that has just begun.
    #[must_use]
    pub fn at_genesis(manifest: &'a Manifest, role: Option<Role>) -> Self {
        Self {
            role,
            hotkey: None,
            params: manifest.task.params.as_ref(),
            tracks: &manifest.extensions.tracks.tracks,
            track: None,
            startup_timeout: STARTUP_TIMEOUT,
            packages: None,
        }
    }
}

/// A worker that has not been started.
#[derive(Clone, Debug)]
struct Planned {
    spec: WorkerSpec,
    tracks: Vec<TrackSetup>,
}

/// Chooses the program that loads a competition's submissions.
#[derive(Clone, Debug)]
pub(crate) struct Runners {
    /// The sandbox with the runner from the node's settings.
    own: Sandbox,
    packages: Option<Packages>,
}

impl Runners {
    /// Returns the sandbox for the next epoch, with the package's digest if its runner is used.
    ///
    /// # Errors
    /// Returns the reason why the package's code cannot run on this node.
    pub(crate) fn sandbox(&self, state: &State) -> Result<(Sandbox, Option<Digest>), String> {
        let packages = self.packages.as_ref().filter(|packages| packages.provides_runner());
        Ok(match packages.map(|packages| packages.sandbox(state)).transpose()?.flatten() {
            Some((sandbox, digest)) => (sandbox, Some(digest)),
            None => (self.own.clone(), None),
        })
    }
}

/// The node's worker. If none is configured, a validator runs the manifest's scorer. A node that
/// becomes a validator while running starts that scorer when it first has to generate tasks.
#[derive(Clone, Debug, Default)]
pub struct Workers {
    running: Arc<OnceLock<WorkerHandle>>,
    /// The manifest's scorer, which runs if the node is a validator and no worker is configured.
    scorer: Option<Arc<Planned>>,
    /// The model server behind the worker, if `worker_url` is set.
    model_server: Option<Arc<ModelServer>>,
    admission: Admission,
    service: Arc<Service>,
    submissions: Option<Submissions>,
    reports: Option<Reports>,
    sandbox: Option<Sandbox>,
    packages: Option<Packages>,
    /// The file with the records of scorer failures. Without one they are kept in memory.
    records_file: Option<PathBuf>,
}

impl Workers {
    /// Starts the configured worker or, for a validator without one, the manifest's scorer.
    /// `program` is this binary, which runs built-in workers. `dir` is the worker's state directory.
    ///
    /// # Errors
    /// Fails if the settings name an unknown built-in worker, or if the manifest does and this node
    /// is a validator without a configured worker.
    pub fn start(
        worker: &Worker,
        manifest: &Manifest,
        setup: Setup<'_>,
        program: &Path,
        dir: &Path,
    ) -> Result<Self, UnknownBuiltin> {
        let spec = |command, role| {
            let mut spec =
                worker_spec(command, role, &manifest.subnet_id().to_hex(), &manifest.task);
            spec.dir = Some(dir.to_owned());
            spec.hotkey = setup.hotkey.map(|hotkey| hotkey.to_string());
            spec.limits.hello = setup.startup_timeout;
            Planned { spec, tracks: track_setups(setup.tracks, setup.params, role, setup.track) }
        };
        let idle = Self { packages: setup.packages.cloned(), ..Self::default() };

        let command = match worker {
            // This placeholder command only names the worker in logs.
            _ if setup.packages.is_some_and(Packages::provides_worker) => vec!["package".into()],
            Worker::Builtin(name) => models::builtin_command(program, name)?,
            Worker::Command(command) => command.clone(),
            Worker::Auto if manifest.hyperparameters.extensions.external_weights => {
                return Ok(idle);
            }
            Worker::Auto => {
                let needed = setup.role == Some(Role::Validator);
                let command = match models::builtin_command(program, &manifest.task.scorer) {
                    Err(unknown) if needed => return Err(unknown),
                    command => command.ok(),
                };
                let scorer =
                    command.map(|command| Arc::new(spec(command, worker::Role::Validator)));
                let workers = Self { scorer, ..idle };
                return Ok(if needed { workers.with_scorer() } else { workers });
            }
        };

        // On a node without a uid, a worker command starts as a miner. It is restarted if the node
        // registers as a validator.
        let role = match (setup.role, worker) {
            (Some(Role::Validator), _) => worker::Role::Validator,
            (None, Worker::Builtin(name)) => models::builtin(name)?.role,
            _ => worker::Role::Miner,
        };
        let running = OnceLock::from(idle.spawn(spec(command, role)));
        Ok(Self { running: Arc::new(running), ..idle })
    }

    fn spawn(&self, Planned { spec, tracks }: Planned) -> WorkerHandle {
        let worker = match &self.packages {
            Some(packages) => packages.spawn_worker(spec, &tracks),
            None => WorkerHandle::spawn_tracks(spec, None, &tracks),
        };
        worker.watch_health(HEALTH_EVERY);
        worker
    }

    /// Returns the node's packages, or `None` if the subnet cannot have a package.
    pub(crate) const fn packages(&self) -> Option<&Packages> {
        self.packages.as_ref()
    }

    pub(crate) fn with_model_server(self, model_server: Option<Arc<ModelServer>>) -> Self {
        Self { model_server, ..self }
    }

    pub(crate) const fn model_server(&self) -> Option<&Arc<ModelServer>> {
        self.model_server.as_ref()
    }

    pub(crate) fn with_reports(self, reports: Reports) -> Self {
        Self { reports: Some(reports), ..self }
    }

    pub(crate) const fn reports(&self) -> Option<&Reports> {
        self.reports.as_ref()
    }

    pub(crate) fn with_submissions(self, submissions: Option<Submissions>) -> Self {
        Self { submissions, ..self }
    }

    pub(crate) fn with_records_in(self, data_dir: &Path) -> Self {
        Self { records_file: Some(data_dir.join("scorer-records.json")), ..self }
    }

    pub(crate) fn records_file(&self, track: TrackId) -> Option<PathBuf> {
        let first = self.records_file.clone()?;
        Some(match track {
            TrackId::FIRST => first,
            TrackId(id) => first.with_file_name(format!("scorer-records/{id}.json")),
        })
    }

    pub(crate) fn with_sandbox(self, sandbox: Option<Sandbox>) -> Self {
        Self { sandbox, ..self }
    }

    /// Returns the selector of the runner for submissions, or `None` outside a competition.
    pub(crate) fn runners(&self) -> Option<Runners> {
        Some(Runners { own: self.sandbox.clone()?, packages: self.packages.clone() })
    }

    /// Returns the node's submissions, or `None` outside a competition.
    pub(crate) const fn submissions(&self) -> Option<&Submissions> {
        self.submissions.as_ref()
    }

    /// Returns the admission control for the users' calls that a miner serves.
    pub(crate) const fn admission(&self) -> &Admission {
        &self.admission
    }

    /// Returns the service factors that a validator keeps for the miners.
    pub(crate) fn service(&self) -> &Service {
        &self.service
    }

    fn with_scorer(self) -> Self {
        let _started = self.scorer();
        self
    }

    /// Returns the worker if it has been started.
    #[must_use]
    pub fn running(&self) -> Option<&WorkerHandle> {
        self.running.get()
    }

    /// Returns the worker that generates and scores a validator's tasks. Starts the manifest's
    /// scorer if that is needed and not running yet.
    #[must_use]
    pub fn scorer(&self) -> Option<&WorkerHandle> {
        match &self.scorer {
            Some(spec) => Some(self.running.get_or_init(|| self.spawn(Planned::clone(spec)))),
            None => self.running(),
        }
    }

    /// Returns the worker's health, as `/readyz` reports it.
    #[must_use]
    pub fn health(&self) -> WorkerHealth {
        let Some(worker) = self.running() else { return WorkerHealth::None };
        let fault = worker.fault();
        match &*worker.state().borrow() {
            WorkerState::Starting => WorkerHealth::Starting,
            WorkerState::Ready(_) => {
                fault.map_or(WorkerHealth::Ready, |reason| WorkerHealth::Failing { reason })
            }
            WorkerState::BackOff { reason, .. } => WorkerHealth::Failing { reason: reason.clone() },
            WorkerState::Stopped => WorkerHealth::Failing { reason: "stopped".into() },
        }
    }
}
