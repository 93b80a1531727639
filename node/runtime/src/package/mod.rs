//! Builds, fetches, serves and runs the subnet's package (`docs/spec/packages.md`).
//!
//! This module bypasses the driver and follows the certified state. `schedule` reads the packages
//! from the ledger, and `follow` runs a task for each: `transfer` fetches its archive, and
//! `ganglion-project` unpacks it and, with consent, installs its requirements. `policy` decides which
//! program the worker runs and which notices the operator sees. On a validator, `trial` runs a
//! round of each approved upgrade, and `fingerprint` compares the tasks of the package in force.

mod api;
mod fingerprint;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
mod follow;
mod policy;
mod schedule;
#[cfg(all(test, unix))]
mod tests;
pub(crate) mod transfer;
mod trial;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

use ganglion_config::package::Consents;
use ganglion_config::settings::Config;
use ganglion_consensus::ledger::State;
use ganglion_p2p::Handle as Network;
use ganglion_package::{Host, NODE_LINKS, remove_dir};
use ganglion_sandbox::Sandbox;
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Role};
use ganglion_worker::{Enforcement, Launch, TrackSetup, WorkerHandle, WorkerSpec};
use tokio::sync::Notify;

use self::follow::Persisted;
use self::policy::{Data, PolicyInputs, Progress, Trial, Worker};
use self::schedule::Schedule;
use crate::competition::submissions::{Store, lock};
use crate::network::faults::TESTNET_MARKER;
use crate::status::view::View;

pub use transfer::stored_package;

pub(crate) use self::follow::may_be_behind;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::package";
/// The directory of package archives, relative to the data directory.
const ARCHIVES: &str = "packages/archives";

/// Returns the package that is in force in the epoch after `state`, if any.
#[must_use]
pub fn of(state: &State) -> Option<PackageId> {
    state.task_params().and_then(PackageId::of)
}

/// A node's packages. Clones share the same state.
///
/// ```text
/// packages/
/// ├── archives/DIGEST/{index,archive.tar}
/// ├── installed/DIGEST/{files,venv,build}/
/// ├── home/, tmp/, sdk/, test-data/, scorer/{home,tmp}/
/// └── memory.json
/// ```
#[derive(Clone, Debug)]
pub struct Packages(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// An absolute path, because a package's programs have their own working directory.
    data_dir: PathBuf,
    home: PathBuf,
    node_flag: String,
    view: View,
    network: Network,
    store: Store,
    /// The setting `package_worker`.
    package_worker: Option<Role>,
    /// The role that the hotkey is meant to have, used until it is registered.
    intended_role: Option<Role>,
    /// Whether the node hosts a competition's leader and has no runner of its own.
    hosts_leader: bool,
    host: Host,
    /// The directory of the worker's state.
    worker_dir: PathBuf,
    is_testnet: bool,
    can_confine: bool,
    /// The node's worker, with the command from the settings. The command matters only if the
    /// worker is the operator's own.
    worker: OnceLock<(WorkerHandle, Vec<String>)>,
    local: Mutex<LocalState>,
    /// Serialises updates to `LocalState::persisted` and writes of its file.
    writing: Mutex<()>,
    /// Wakes the `follow` loop for another pass.
    wake: Notify,
}

#[derive(Debug, Default)]
struct LocalState {
    consents: Consents,
    /// Why the consent file cannot be read. No package is allowed while this is set.
    consent_problem: Option<String>,
    progress: BTreeMap<Digest, Progress>,
    /// The outcomes of test rounds, by revision.
    trials: BTreeMap<u64, Trial>,
    persisted: Persisted,
    data: Data,
}

impl Packages {
    /// Opens the package store, or returns `None` if this node can never have a package. Nothing is
    /// fetched until [`Self::follow_ledger`] runs.
    pub(crate) fn open(config: &Config, view: &View, network: &Network) -> Option<Self> {
        let host = Host::of(config);
        let needs_none = config.package_worker().is_none() && host.test_data().is_none();
        if view.state().task_params().is_none() && needs_none {
            return None;
        }

        let data_dir = &config.data_dir;
        let data_dir = std::path::absolute(data_dir).unwrap_or_else(|_| data_dir.clone());
        // A failure is ignored, because leftover temporary files only waste space.
        for dir in ["packages/tmp", "packages/scorer/tmp", NODE_LINKS] {
            let _ = remove_dir(&data_dir.join(dir));
        }
        let data = if host.test_data().is_some() { Data::Loading } else { Data::None };

        let competition = config.competition();
        let packages = Self(Arc::new(Shared {
            store: Store::open(data_dir.join(ARCHIVES)),
            worker_dir: data_dir.join("worker"),
            is_testnet: data_dir.join(TESTNET_MARKER).exists(),
            can_confine: !matches!(host.allowed.enforcement(true), Enforcement::None(_)),
            data_dir,
            home: config.home().into(),
            node_flag: config.node_flag(),
            view: view.clone(),
            network: network.clone(),
            package_worker: config.package_worker(),
            intended_role: ganglion_config::intended_role::read(&config.data_dir),
            hosts_leader: config.values.host_leader && competition.runner_command.is_empty(),
            host,
            worker: OnceLock::new(),
            local: Mutex::new(LocalState { data, ..LocalState::default() }),
            writing: Mutex::default(),
            wake: Notify::new(),
        }));
        packages.load_persisted();
        Some(packages)
    }

    /// Returns whether the node's worker is a program from the package.
    pub(crate) fn provides_worker(&self) -> bool {
        self.0.package_worker.is_some()
    }

    /// Returns whether submissions are loaded by the package's runner.
    pub(crate) fn provides_runner(&self) -> bool {
        self.provides_worker() || self.0.hosts_leader
    }

    /// Starts the node's worker. Its program then follows the current package and the operator's
    /// consent.
    pub(crate) fn spawn_worker(&self, spec: WorkerSpec, tracks: &[TrackSetup]) -> WorkerHandle {
        let state = self.0.view.state();
        let command = spec.command.clone();
        let launch = self.policy(&state, &lock(&self.0.local), Some(&command)).launch();
        let worker = WorkerHandle::spawn_tracks(spec, Some(launch), tracks);
        self.0.worker.get_or_init(|| (worker.clone(), command));
        worker
    }

    /// Switches the worker to the program that the certified state requires. This is called before
    /// each job, so that no round runs with another epoch's program.
    pub(crate) fn update_worker_program(&self) {
        let Some((worker, command)) = self.0.worker.get() else { return };
        // Read the state under the lock, so that a slower caller cannot apply an older state.
        let local = lock(&self.0.local);
        let state = self.0.view.state();
        worker.set_launch(self.policy(&state, &local, Some(command)).launch());
    }

    /// Returns the sandbox with the current package's runner, and that package's digest. Returns
    /// `None` if there is no package or it has no runner.
    ///
    /// # Errors
    /// Returns the reason why the package's code cannot run on this node.
    pub(crate) fn sandbox(&self, state: &State) -> Result<Option<(Sandbox, Digest)>, String> {
        let Some(id) = of(state) else { return Ok(None) };
        let local = lock(&self.0.local);
        match self.policy(state, &local, None).runnable(id) {
            Ok(installed) => Ok(installed.sandbox.clone().map(|sandbox| (sandbox, id.digest))),
            Err(Launch::Wait(why) | Launch::Refuse(why)) => Err(why),
            Err(_) => Ok(None),
        }
    }

    /// Returns the sample input of the package in force, if it has one.
    pub(crate) fn sample(&self, state: &State) -> Option<Vec<u8>> {
        lock(&self.0.local).progress.get(&of(state)?.digest)?.sample.clone()
    }

    /// Returns the public id of this node's private test data, which is empty if it has none.
    /// Returns `None` while that is not known.
    pub(crate) fn test_data_id(&self) -> Option<String> {
        match &lock(&self.0.local).data {
            Data::Ready(data) => Some(data.id().unwrap_or_default()),
            Data::None => Some(String::new()),
            Data::Loading | Data::Failed(_) => None,
        }
    }

    /// Collects the inputs for policy decisions. `command` is the command of the node's worker, if
    /// any.
    fn policy<'a>(
        &'a self,
        state: &State,
        local: &'a LocalState,
        command: Option<&'a Vec<String>>,
    ) -> PolicyInputs<'a> {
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

        PolicyInputs {
            schedule: Schedule::of(state),
            worker,
            hosts_leader: self.0.hosts_leader,
            consents: &local.consents,
            progress: &local.progress,
            last_run: local.persisted.last_run(),
            consented: &local.persisted.consented,
            kept: local.persisted.kept_packages(),
            trials: &local.trials,
            can_confine: self.0.can_confine,
            confines_all: self.0.host.allowed.confines_all(),
            data: &local.data,
            rules: *state.hyperparameters(),
            is_testnet: self.0.is_testnet,
            worker_dir: &self.0.worker_dir,
            node_flag: &self.0.node_flag,
        }
    }

    /// Updates a package's progress, unless it is no longer tracked, and wakes the `follow` loop.
    fn note(&self, digest: &Digest, change: impl FnOnce(&mut Progress)) {
        lock(&self.0.local).progress.get_mut(digest).map(change);
        self.0.wake.notify_one();
    }

    fn installed_dir(&self) -> PathBuf {
        self.0.data_dir.join("packages/installed")
    }
}
