//! Decides which program the worker runs and which notices the operator sees. Nothing in this
//! module has side effects.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::units::show_ms;
use ganglion_config::package::{Consents, Project};
use ganglion_package::{DataError, Installed, check_data, check_marking};
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Hyperparameters, Role};
use ganglion_worker::{Enforcement, Launch, Program, TestData};

use super::schedule::Schedule;
use crate::status::notices::Level;

/// Number of epochs before an upgrade at which the new program is started, so that it loads in
/// time.
const PRELOAD_EPOCHS: u64 = 3;
const BEING_FETCHED: &str = "the subnet's package is being fetched";

/// The node's progress in fetching and installing one package.
#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// The parsed `ganglion.toml`, set once the package is unpacked.
    pub(super) project: Option<Arc<Project>>,
    /// The README as the API sends it.
    pub(super) readme: Option<bytes::Bytes>,
    pub(super) sample: Option<Vec<u8>>,
    /// The package's programs, set once they can run.
    pub(super) installed: Option<Arc<Installed>>,
    pub(super) is_preparing: bool,
    /// Why the archive cannot be fetched.
    pub(super) transfer_problem: Option<String>,
    /// Why the last attempt to unpack or install the package failed.
    pub(super) failure: Option<String>,
}

/// The outcome of an upgrade's test round. A text says what happened, after "Revision N".
#[derive(Clone, Debug)]
pub(super) enum Trial {
    Passed,
    Skipped(String),
    Failed(String),
}

/// The state of the setting `test_data`.
#[derive(Debug, Default)]
pub(super) enum Data {
    #[default]
    None,
    Loading,
    Ready(TestData),
    Failed(DataError),
}

/// Where the node's worker comes from.
#[derive(Clone, Copy, Debug)]
pub(super) enum Worker<'a> {
    None,
    Package(Role),
    Own { command: &'a Vec<String>, is_validator: bool },
}

/// The inputs to all package policy decisions.
#[derive(Debug)]
pub(super) struct PolicyInputs<'a> {
    pub(super) schedule: Schedule,
    pub(super) worker: Worker<'a>,
    pub(super) hosts_leader: bool,
    pub(super) consents: &'a Consents,
    pub(super) progress: &'a BTreeMap<Digest, Progress>,
    /// The package whose miner program ran last.
    pub(super) last_run: Option<Digest>,
    /// Hex digests of the current and the former package, if they had consent while in force.
    pub(super) consented: &'a [String],
    /// Hex digests of the packages that have seen a test set's hidden files, and may depend on them.
    pub(super) kept: &'a [String],
    /// The outcomes of test rounds, by revision.
    pub(super) trials: &'a BTreeMap<u64, Trial>,
    /// Whether a package that declares `confined` runs confined on this machine.
    pub(super) can_confine: bool,
    /// The setting `confine_packages`.
    pub(super) confines_all: bool,
    pub(super) data: &'a Data,
    pub(super) rules: Hyperparameters,
    /// A testnet may run on the stand-in, which no pin admits.
    pub(super) is_testnet: bool,
    pub(super) worker_dir: &'a Path,
    /// The command-line flag that selects this node, appended to the commands that notices suggest.
    pub(super) node_flag: &'a str,
}

type Notice = Option<(Level, String)>;

impl PolicyInputs<'_> {
    fn progress(&self, id: PackageId) -> Option<&Progress> {
        self.progress.get(&id.digest)
    }

    const fn runs_package(&self) -> bool {
        self.hosts_leader || matches!(self.worker, Worker::Package(_))
    }

    /// Returns whether the package declares `confined`, or `None` if it is not unpacked yet.
    pub(super) fn declares_confined(&self, digest: &Digest) -> Option<bool> {
        Some(self.progress.get(digest)?.project.as_ref()?.confined)
    }

    /// Returns whether a package would run unconfined, and this node has not run it before.
    fn is_new_and_unconfined(&self, digest: &Digest) -> bool {
        let is_confined = |is_declared| self.confines_all || (is_declared && self.can_confine);
        self.declares_confined(digest).is_some_and(|is_declared| !is_confined(is_declared))
            && self.last_run != Some(*digest)
            && !self.consented.contains(&digest.to_hex())
    }

    /// Returns whether the operator has consented to a package. Consent to all does not cover a new
    /// one that is unconfined, because its author would then decide who can read the keys.
    pub(super) fn allows(&self, digest: &Digest) -> bool {
        self.consents.names(digest)
            || (self.consents.allows(digest) && !self.is_new_and_unconfined(digest))
    }

    /// Returns the previous package's digest. A miner keeps running that package until the current
    /// one can run.
    pub(super) fn fallback(&self) -> Option<Digest> {
        let is_miner = matches!(self.worker, Worker::Package(Role::Miner));
        self.last_run.filter(|digest| is_miner && self.consents.allows(digest))
    }

    /// Returns whether a package's requirements should be installed. Installing them runs the
    /// package's code.
    pub(super) fn prepares(&self, digest: &Digest) -> bool {
        // The former package stays installed, so that a rollback needs no download.
        let mut due = self.schedule.decided().chain(self.schedule.former());
        let is_due = due.any(|id| id.digest == *digest);
        let is_needed = is_due || self.fallback() == Some(*digest);
        self.runs_package() && is_needed && self.allows(digest)
    }

    /// Returns the package's programs if it has consent and is installed. Otherwise the error
    /// specifies whether the worker waits or refuses calls.
    pub(super) fn runnable(&self, id: PackageId) -> Result<&Installed, Launch> {
        let digest = id.digest.to_hex();
        if !self.allows(&id.digest) {
            return Err(Launch::Refuse(format!(
                "this node has no consent to run the subnet's package. Read it with `ganglion \
                 package download {digest:.12}{flag}`, then run `ganglion package allow {digest}{flag}`",
                flag = self.node_flag
            )));
        }
        match self.progress(id) {
            Some(Progress { installed: Some(installed), .. }) => Ok(installed),
            Some(Progress { failure: Some(_), .. }) => Err(Launch::Refuse(
                "the subnet's package could not be prepared. `ganglion package show` says why"
                    .into(),
            )),
            Some(Progress { project: Some(_), .. }) => {
                Err(Launch::Wait("the subnet's package is being prepared".into()))
            }
            _ => Err(Launch::Wait(BEING_FETCHED.into())),
        }
    }

    /// Returns why this validator's test set does not fit a package.
    fn data_problem(&self, id: Option<PackageId>) -> Option<String> {
        let project = id.and_then(|id| self.progress(id)?.project.as_ref());
        let is_pinned = project.is_some_and(|project| project.test_data_id.is_some());
        let checked = match self.data {
            Data::Loading => Ok(()),
            Data::Failed(error) => Err(error.clone()),
            Data::None => check_data(project?, None),
            Data::Ready(_) if self.is_testnet => Ok(()),
            // An own scorer's seeds would be keyed too, so that no other validator could mark it.
            Data::Ready(_) if !is_pinned && self.rules.active_marking().is_some() => {
                Err(DataError::Unpinned)
            }
            Data::Ready(data) => check_data(project?, Some(data)),
        };
        let error = checked.err().or_else(|| check_marking(project?, &self.rules).err())?;
        Some(format!("{error}. {}", error.hint().trim_end_matches('.')))
    }

    /// Returns the test set for the scorer of the package `id`, which must be in force.
    fn test_data(&self, id: Option<PackageId>) -> Result<Option<TestData>, Launch> {
        match (self.data_problem(id), self.data) {
            (Some(why), _) => Err(Launch::Refuse(why)),
            (_, Data::Loading) => Err(Launch::Wait("the test data is being read".into())),
            (_, Data::Ready(data)) => {
                let is_kept = id.is_some_and(|id| self.kept.contains(&id.digest.to_hex()));
                Ok(Some(TestData {
                    links: if is_kept { None } else { data.links.clone() },
                    ..data.clone()
                }))
            }
            (_, Data::None | Data::Failed(_)) => Ok(None),
        }
    }

    /// The operator's own scorer must draw tasks as the package's does, if that has one.
    fn own_test_data(&self, current: Option<PackageId>) -> Result<Option<TestData>, Launch> {
        let Some(id) = current else { return self.test_data(None) };
        match self.progress(id).and_then(|progress| progress.project.as_ref()) {
            None if self.has_data() => Err(Launch::Wait(BEING_FETCHED.into())),
            Some(project) if project.validator.is_empty() || self.asks_for_data(id) => {
                self.test_data(current)
            }
            _ => Ok(None),
        }
    }

    const fn has_data(&self) -> bool {
        !matches!(self.data, Data::None)
    }

    const fn is_validator(&self) -> bool {
        matches!(
            self.worker,
            Worker::Package(Role::Validator) | Worker::Own { is_validator: true, .. }
        )
    }

    /// Returns whether a package asks for test data. Other scorers draw their tasks as they do on
    /// validators without any.
    fn asks_for_data(&self, id: PackageId) -> bool {
        let project = self.progress(id).and_then(|progress| progress.project.as_ref());
        project.is_some_and(|project| project.public_data.is_some())
    }

    fn program(&self, id: PackageId, role: Role) -> Result<Arc<Program>, Launch> {
        let installed = self.runnable(id)?;
        let needs_data = role == Role::Validator && self.asks_for_data(id);
        let data = if needs_data { self.test_data(Some(id))? } else { None };

        installed.program(role, self.worker_dir, data.as_ref()).map(Arc::new).ok_or_else(|| {
            Launch::Refuse(format!(
                "the subnet's package has no program for a {}. Set `worker_command` instead of \
                 `package_worker`",
                role.name()
            ))
        })
    }

    /// Returns whether a validator with its own worker must confirm that the worker fits this
    /// package. Consent to all upgrades does not count, because such a worker is not upgraded
    /// automatically.
    fn needs_confirmation(&self, id: PackageId) -> bool {
        let is_validator = matches!(self.worker, Worker::Own { is_validator: true, .. });
        let is_known = Some(id) == self.schedule.genesis || self.consents.names(&id.digest);
        let project = self.progress(id).and_then(|progress| progress.project.as_ref());
        is_validator && !is_known && project.is_none_or(|project| !project.validator.is_empty())
    }

    /// Returns whether a package is still being fetched without problems, so that its contents are
    /// not known yet.
    fn is_arriving(&self, id: PackageId) -> bool {
        self.progress(id).is_none_or(|progress| {
            progress.project.is_none()
                && progress.failure.is_none()
                && progress.transfer_problem.is_none()
        })
    }

    pub(super) fn launch(&self) -> Launch {
        match (self.worker, self.schedule.current) {
            (Worker::Package(role), Some(id)) => {
                let old = || {
                    let installed = self.progress.get(&self.fallback()?)?.installed.as_ref()?;
                    installed.program(role, self.worker_dir, None).map(Arc::new)
                };
                let program = self.program(id, role).or_else(|instead| old().ok_or(instead));
                program.map_or_else(|instead| instead, Launch::Run)
            }
            (Worker::Package(_) | Worker::None, _) => Launch::Refuse(
                "the subnet has no package. Set `worker_command` instead of `package_worker`"
                    .into(),
            ),
            (Worker::Own { .. }, Some(id)) if self.needs_confirmation(id) => {
                if self.is_arriving(id) {
                    return Launch::Wait(BEING_FETCHED.into());
                }
                Launch::Refuse(format!(
                    "the subnet was upgraded, and this validator runs its own worker. Update the \
                     worker, then confirm with `ganglion package allow {}{}`",
                    id.digest.to_hex(),
                    self.node_flag
                ))
            }
            (Worker::Own { command, is_validator }, current) => {
                let mut program = Program::new(command.clone());
                // An upgrade changes the version and so restarts a validator's worker. The operator
                // can therefore replace its files in advance.
                program.version = match current {
                    Some(id) if is_validator => id.digest.to_hex(),
                    _ => String::new(),
                };
                match if is_validator { self.own_test_data(current) } else { Ok(None) } {
                    Ok(data) => program.data = data,
                    Err(instead) => return instead,
                }
                Launch::Run(Arc::new(program))
            }
        }
    }

    /// Returns the program of an upgrade that is about to take effect, so that it can be preloaded.
    pub(super) fn preload(&self) -> Option<Arc<Program>> {
        let Worker::Package(role) = self.worker else { return None };
        let upgrade = self.schedule.upcoming()?;
        let is_near = upgrade.from_epoch <= self.schedule.epoch.saturating_add(PRELOAD_EPOCHS);
        // It could read the test set or the scorer's state, although it may still be cancelled.
        if !is_near || (self.has_data() && role == Role::Validator) {
            return None;
        }
        self.program(upgrade.package, role).ok()
    }

    /// Returns the next approved revision that this validator can run a test round of.
    pub(super) fn due_trial(&self) -> Option<(u64, PackageId)> {
        let Worker::Package(Role::Validator) = self.worker else { return None };
        let mut approved = self.schedule.approved.iter().copied();
        let is_safe = |installed: &Installed| {
            !self.has_data() || !matches!(installed.enforcement(), Enforcement::None(_))
        };
        approved.find(|(number, id)| {
            !self.trials.contains_key(number) && self.runnable(*id).is_ok_and(is_safe)
        })
    }

    pub(super) fn upgrade_pending(&self) -> Notice {
        let upgrade = self.schedule.upcoming()?;
        let schedule = &self.schedule;
        let epochs = upgrade.from_epoch.saturating_sub(schedule.epoch);
        let (level, advice) = match self.worker {
            Worker::Own { .. } => (
                Level::Warning,
                "Tasks and answers may change, and this node runs its own worker: check it against",
            ),
            _ => (Level::Info, "Read the new code with"),
        };

        let number = upgrade.revision;
        let change = if schedule.former == Some((number, upgrade.package)) {
            format!("The subnet rolls back to the package before revision {number}")
        } else {
            format!("Revision {number} upgrades the subnet's package")
        };
        let text = format!(
            "{change} in epoch {}, in about {}. {advice} `ganglion package download {:.12}{}`.",
            upgrade.from_epoch,
            approximate_duration(epochs.saturating_mul(schedule.epoch_ms)),
            upgrade.package.digest.to_hex(),
            self.node_flag,
        );
        Some((level, text))
    }

    /// Returns the first package, in force or approved, that this node needs and may not run.
    fn unconsented(&self) -> Option<PackageId> {
        self.schedule.decided().find(|id| {
            (self.needs_confirmation(*id) && !self.is_arriving(*id))
                || (self.runs_package() && !self.allows(&id.digest))
        })
    }

    /// Returns the epoch from which that package applies, or the open epoch if it already does.
    pub(super) fn unconsented_from(&self) -> Option<u64> {
        let id = self.unconsented()?;
        if self.schedule.current == Some(id) {
            return Some(self.schedule.epoch);
        }
        let upgrade = self.schedule.upgrades.iter().find(|upgrade| upgrade.package == id)?;
        Some(upgrade.from_epoch)
    }

    pub(super) fn upgrade_needs_consent(&self) -> Notice {
        let id = self.unconsented()?;

        let (level, effect) = self.effect(id);
        let then = if self.needs_confirmation(id) {
            "update this node's own worker to match and, since `--all` does not cover it, confirm with"
        } else {
            "then run"
        };
        let digest = id.digest.to_hex();
        let why =
            if self.is_new_and_unconfined(&id.digest) { ", which runs unconfined" } else { "" };
        let text = format!(
            "{effect} until you consent to package {digest:.12}{why}. Read it with `ganglion package download \
             {digest:.12}{flag}`, {then} `ganglion package allow {digest}{flag}`.",
            flag = self.node_flag
        );
        Some((level, text))
    }

    /// A warning pages a validator's or a miner's operator (`GanglionCannotUpgrade`).
    pub(super) fn package_failed(&self) -> Notice {
        self.unusable_package().or_else(|| self.unfit_data()).or_else(|| self.failed_trial())
    }

    fn unfit_data(&self) -> Notice {
        let mut asking = self.schedule.decided().filter(|id| self.asks_for_data(*id));
        let (id, why) = asking.find_map(|id| Some((id, self.data_problem(Some(id))?)))?;
        let (level, effect) = self.effect(id);
        let current = self.schedule.current.and_then(|id| self.progress(id)?.project.as_ref());
        let must_wait = self.schedule.current != Some(id)
            && current.is_some_and(|it| it.test_data_id.is_some());
        let when = if must_wait { ", but not before that epoch" } else { "" };
        self.is_validator().then(|| (level, format!("{effect}: {why}{when}.")))
    }

    /// The node switches even after a failed trial, because the others will.
    fn failed_trial(&self) -> Notice {
        let mut approved = self.schedule.approved.iter();
        let (number, level, why) =
            approved.find_map(|(number, _)| match self.trials.get(number)? {
                Trial::Failed(why) => Some((number, Level::Warning, why)),
                Trial::Skipped(why) => Some((number, Level::Info, why)),
                Trial::Passed => None,
            })?;
        let text = format!(
            "Revision {number} {why}. It still takes effect. `ganglion review{}` tries it and, from \
             rules 4 on, votes to cancel it.",
            self.node_flag
        );
        Some((level, text))
    }

    fn unusable_package(&self) -> Notice {
        let (id, why) = self.schedule.decided().find_map(|id| {
            let progress = self.progress(id)?;
            Some((id, progress.failure.as_ref().or(progress.transfer_problem.as_ref())?))
        })?;

        // The first line of a failure names the step, and the last line usually gives the cause.
        let mut lines = why.lines().map(str::trim);
        let why = lines.next().into_iter().chain(lines.next_back()).collect::<Vec<_>>().join(" ");
        let digest = id.digest.to_hex();
        let (level, effect) = if self.runs_package() {
            self.effect(id)
        } else {
            (Level::Info, "This node cannot serve or show the package".into())
        };
        let text = format!(
            "{effect} while package {digest:.12} is unusable: {why}. The node keeps trying; \
             `ganglion package show` has the details."
        );
        Some((level, text))
    }

    /// Returns the notice level and a description of the consequence if this node cannot use a
    /// package.
    fn effect(&self, id: PackageId) -> (Level, String) {
        let is_miner = matches!(self.worker, Worker::Package(Role::Miner));
        let is_validator = self.is_validator();

        let upgrade = self.schedule.upgrades.iter().find(|upgrade| upgrade.package == id);
        if self.schedule.current != Some(id)
            && let Some(upgrade) = upgrade
        {
            let effect = match (is_miner, is_validator) {
                (true, _) => "this miner will run outdated code",
                (_, true) => "this validator will not score",
                _ => "this node will not host the leader",
            };
            return (Level::Warning, format!("From epoch {}, {effect}", upgrade.from_epoch));
        }

        let (level, effect) = match self.launch() {
            Launch::Run(_) if is_miner => (Level::Warning, "This miner runs outdated code"),
            _ if is_miner => (Level::Problem, "This miner answers no tasks"),
            _ if is_validator => (Level::Problem, "This validator does not score"),
            _ => (Level::Problem, "This node does not host the leader"),
        };
        (level, effect.into())
    }
}

/// Formats a duration in milliseconds as a whole number of hours, minutes or seconds.
fn approximate_duration(ms: u64) -> String {
    let unit = [3_600_000, 60_000].into_iter().find(|unit| ms >= 2 * unit).unwrap_or(1_000);
    show_ms((ms / unit).max(1) * unit)
}

#[cfg(test)]
pub(super) mod tests;
