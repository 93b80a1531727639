//! Makes, fetches, serves and runs the subnet's package (`docs/spec/packages.md`).
//!
//! All of it bypasses the driver and follows the certified state. `schedule` reads the packages from
//! the ledger, and `follow` keeps a task on each: `transfer` gets its archive, and `install` unpacks it
//! and, with consent, installs its requirements. `policy` decides what the worker runs and what the
//! operator is told.

mod api;
mod follow;
mod install;
mod pack;
mod policy;
mod schedule;
#[cfg(all(test, unix))]
mod tests;
mod transfer;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

use ganglion_config::package::Consents;
pub use ganglion_config::package::{Consent, allow};
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::State;
use ganglion_p2p::Handle as Network;
use ganglion_sandbox::{Sandbox, Settings};
use ganglion_services::view::View;
pub use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Role};
use ganglion_worker::{Launch, WorkerHandle, WorkerSpec};
pub use pack::Packed;
use tokio::sync::Notify;

use self::follow::Memory;
use self::policy::{Progress, Situation, Worker};
use self::schedule::Schedule;
use crate::sandbox::settings_of;
use crate::submissions::{Store, lock};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::package";

/// The package of the next epoch.
#[must_use]
pub fn of(state: &State) -> Option<PackageId> {
    state.task_params().and_then(PackageId::of)
}

/// A node's packages. Clones share everything.
///
/// ```text
/// packages/
/// ├── archives/DIGEST/{index,archive.tar}
/// ├── installed/DIGEST/{files,venv}/
/// └── memory.json
/// ```
#[derive(Clone, Debug)]
pub(crate) struct Packages(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// Absolute, since a package's programs have their own working directory.
    data_dir: PathBuf,
    home: PathBuf,
    view: View,
    network: Network,
    store: Store,
    /// The setting `package_worker`.
    package_worker: Option<Role>,
    /// The role of a hotkey that is not registered yet.
    intended_role: Option<Role>,
    /// Whether the node hosts a competition's leader and has no runner of its own.
    hosts_leader: bool,
    sandbox: Settings,
    /// With the command of the settings, if the worker is the operator's own.
    worker: OnceLock<(WorkerHandle, Vec<String>)>,
    known: Mutex<Known>,
    /// Held while the memory is changed and written.
    writing: Mutex<()>,
    /// Asks `follow` to look again.
    wake: Notify,
}

#[derive(Debug, Default)]
struct Known {
    consents: Consents,
    /// Why their record cannot be read. Nothing is allowed then.
    consent_problem: Option<String>,
    progress: BTreeMap<Digest, Progress>,
    memory: Memory,
}

impl Packages {
    /// Opens the store, unless the node can never meet a package. Nothing is fetched until
    /// [`Self::follow_ledger`] runs.
    pub(crate) fn open(config: &Config, view: &View, network: &Network) -> Option<Self> {
        if view.state().task_params().is_none() && config.package_worker().is_none() {
            return None;
        }
        let data_dir = &config.data_dir;
        let data_dir = std::path::absolute(data_dir).unwrap_or_else(|_| data_dir.clone());
        let competition = config.competition();
        let packages = Self(Arc::new(Shared {
            store: Store::open(data_dir.join("packages/archives")),
            data_dir,
            home: config.home().into(),
            view: view.clone(),
            network: network.clone(),
            package_worker: config.package_worker(),
            intended_role: ganglion_config::intended_role::read(&config.data_dir),
            hosts_leader: competition.host_leader && competition.runner_command.is_empty(),
            sandbox: settings_of(config),
            worker: OnceLock::new(),
            known: Mutex::default(),
            writing: Mutex::default(),
            wake: Notify::new(),
        }));
        packages.recall();
        Some(packages)
    }

    /// Whether the worker is a program of the package.
    pub(crate) fn provides_worker(&self) -> bool {
        self.0.package_worker.is_some()
    }

    /// Whether submissions are loaded by the package's runner.
    pub(crate) fn provides_runner(&self) -> bool {
        self.provides_worker() || self.0.hosts_leader
    }

    /// Starts the node's worker, which from then on follows the package and the consent to it.
    pub(crate) fn spawn_worker(&self, spec: WorkerSpec) -> WorkerHandle {
        let (state, command) = (self.0.view.state(), spec.command.clone());
        let launch = self.situation(&state, &lock(&self.0.known), Some(&command)).launch();
        let worker = WorkerHandle::spawn_as(spec, launch);
        self.0.worker.get_or_init(|| (worker.clone(), command));
        worker
    }

    /// Makes the worker run what the certified state asks for. Jobs call this before they begin, so no
    /// round meets the program of another epoch.
    pub(crate) fn steer_worker(&self) {
        let Some((worker, command)) = self.0.worker.get() else { return };
        // The state is read under the lock, so that a slower caller cannot bring back an older one.
        let known = lock(&self.0.known);
        let state = self.0.view.state();
        worker.set_launch(self.situation(&state, &known, Some(command)).launch());
    }

    /// The sandbox with the runner of the package in force, and that package's digest. `None` if the
    /// package has no runner.
    ///
    /// # Errors
    /// Why the package's code cannot run on this node.
    pub(crate) fn sandbox(&self, state: &State) -> Result<Option<(Sandbox, Digest)>, String> {
        let Some(id) = of(state) else { return Ok(None) };
        let known = lock(&self.0.known);
        match self.situation(state, &known, None).runnable(id) {
            Ok(installed) => Ok(installed.sandbox.clone().map(|sandbox| (sandbox, id.digest))),
            Err(Launch::Wait(why) | Launch::Refuse(why)) => Err(why),
            Err(_) => Ok(None),
        }
    }

    /// `command` is that of the node's worker, if it has one.
    fn situation<'a>(
        &self,
        state: &State,
        known: &'a Known,
        command: Option<&'a Vec<String>>,
    ) -> Situation<'a> {
        let me = state.uid_of(&self.0.network.local_hotkey());
        let role = me.and_then(|uid| state.participant(uid)).map(|me| me.role);
        let worker = match (self.0.package_worker, command) {
            (Some(preferred), _) => Worker::Package(role.unwrap_or(preferred)),
            (None, Some(command)) => {
                let role = role.or(self.0.intended_role);
                Worker::Own { command, is_validator: role == Some(Role::Validator) }
            }
            (None, None) => Worker::None,
        };
        Situation {
            schedule: Schedule::of(state),
            worker,
            hosts_leader: self.0.hosts_leader,
            consents: &known.consents,
            progress: &known.progress,
            last_run: known.memory.last_run(),
        }
    }

    /// Changes what is known of a package, unless it is no longer wanted.
    fn note(&self, digest: &Digest, change: impl FnOnce(&mut Progress)) {
        lock(&self.0.known).progress.get_mut(digest).map(change);
        self.0.wake.notify_one();
    }

    fn installed_dir(&self) -> PathBuf {
        self.0.data_dir.join("packages/installed")
    }
}
