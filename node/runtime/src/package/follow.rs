//! Follows the ledger and the operator's consent: runs a task for each package, selects the
//! worker's program, updates the notices, and deletes packages that are no longer needed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use backon::{ExponentialBuilder, Retryable as _};
use ganglion_api::states::NodeRole;
use ganglion_base::files::{self, Access};
use ganglion_base::text;
use ganglion_base::units::now_ms;
use ganglion_config::package::{Consents, Project};
use ganglion_package::{
    NODE_LINKS, Progress, Site, prepare, read_test_data, readme, remove_dir, sample, shared_cache,
    unpack, with_links,
};
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Epoch, Role};
use serde::{Deserialize, Serialize};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, timeout};

use super::policy::{Data, Worker};
use super::{LOG, Packages};
use crate::competition::sandbox::check_sandbox;
use crate::competition::submissions::{blocking, lock};
use crate::rounds::workers::conditions;
use crate::status::notices::Level;
use crate::status::view::Snapshot;

/// Maximum interval between reads of the consent file.
const POLL_EVERY: Duration = Duration::from_secs(1);
/// The same in a subnet without a package, to which only a new epoch can bring one.
const UNUSED_POLL_EVERY: Duration = Duration::from_secs(30);
/// The pauses before a failed step is tried again.
const RETRIES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_secs(30))
    .with_max_delay(Duration::from_secs(30 * 60))
    .without_max_times();
/// Maximum number of epochs by which a syncing node may lag and still act on its state.
const LAG_EPOCHS: u64 = 5;
/// Number of uploaded packages that are kept although no revision refers to them. Each is kept for
/// `UPLOAD_KEPT_MS`.
const UPLOADS_KEPT: usize = 4;
const UPLOAD_KEPT_MS: u64 = 24 * 60 * 60 * 1_000;
const LOG_EVERY: Duration = Duration::from_secs(15);
const PERSISTED_BYTES_MAX: u64 = 1 << 20;

/// Package state that persists across restarts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Persisted {
    last_run: Option<String>,
    /// Hex digests of the current and the former package, if they had consent while in force.
    pub(super) consented: Vec<String>,
    /// Hex digests of uploaded packages, oldest first.
    uploads: Vec<String>,
    /// It is missing from a file of a release that gave packages all variables.
    kept: Option<KeptVariables>,
}

/// The variables that packages have already seen. Withholding them would protect nothing, and could
/// stop the scorer of every validator that upgrades.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct KeptVariables {
    /// Hex digests.
    packages: Vec<String>,
    names: Vec<String>,
}

impl Persisted {
    /// Returns the digest of the package whose miner program ran last.
    pub(super) fn last_run(&self) -> Option<Digest> {
        Digest::from_hex(self.last_run.as_ref()?)
    }

    /// Returns the hex digests of the packages that ran under 0.7.0 or earlier.
    pub(super) fn kept_packages(&self) -> &[String] {
        self.kept.as_ref().map_or(&[], |kept| &kept.packages)
    }

    /// Returns the variables that a package gets beyond those of the settings.
    pub(super) fn kept_variables(&self, digest: &Digest) -> Vec<String> {
        let kept = self.kept.iter().filter(|kept| kept.packages.contains(&digest.to_hex()));
        kept.flat_map(|kept| kept.names.clone()).collect()
    }

    pub(super) fn add_upload(&mut self, digest: &Digest) {
        self.uploads.retain(|upload| *upload != digest.to_hex());
        self.uploads.push(digest.to_hex());
        self.uploads.drain(..self.uploads.len().saturating_sub(UPLOADS_KEPT));
    }
}

/// A step in making a package ready to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    /// Fetches and unpacks the package.
    Acquire,
    /// Installs the package's requirements.
    Prepare,
    /// Runs a test round with the params of this revision.
    Try(u64),
}

/// Logs an installer's progress, with the time of the last entry.
struct Logged(Instant);

impl Progress for Logged {
    fn show(&mut self, text: &str) {
        if self.0.elapsed() >= LOG_EVERY {
            self.note(text);
        }
    }

    fn note(&mut self, text: &str) {
        self.0 = Instant::now();
        tracing::info!(target: LOG, "{text}");
    }
}

impl Packages {
    /// Keeps the packages in line with the ledger and the operator's consent. Never returns.
    pub(crate) async fn follow_ledger(self) {
        let mut certified = self.0.view.certified();
        let mut tasks = JoinSet::new();
        tasks.spawn(self.clone().load_test_data());
        tasks.spawn(self.clone().follow_fingerprint());
        let mut running: BTreeMap<(Step, PackageId), AbortHandle> = BTreeMap::new();
        loop {
            let this = self.clone();
            let consent_changed = blocking(move || this.read_consent()).await;
            let was_syncing = self.is_syncing();
            let due = if was_syncing { BTreeSet::new() } else { self.plan() };

            running.retain(|key, task| {
                // Renewing the consent retries a failed step immediately.
                let is_retried = consent_changed && self.has_failed(&key.1.digest);
                let stays = due.contains(key) && !is_retried && !task.is_finished();
                if !stays {
                    task.abort();
                }
                stays
            });
            while tasks.try_join_next().is_some() {}

            for (step, id) in due {
                running
                    .entry((step, id))
                    .or_insert_with(|| tasks.spawn(Box::pin(self.clone().work(step, id))));
            }

            self.update_worker_program();
            self.announce();
            let this = self.clone();
            blocking(move || this.remove_unreferenced()).await;

            let woken = async {
                tokio::select! {
                    // Ignore new epochs while syncing, when many are certified per second.
                    _ = certified.changed(), if !self.is_syncing() => {}
                    () = self.0.wake.notified() => {}
                }
            };
            let is_unused = !was_syncing && lock(&self.0.local).progress.is_empty();
            let pause =
                if is_unused && !self.is_syncing() { UNUSED_POLL_EVERY } else { POLL_EVERY };
            let _ = timeout(pause, woken).await;
        }
    }

    /// A large set takes minutes to hash, during which the node already votes.
    async fn load_test_data(self) {
        let host = self.0.host.clone();
        let links = self.0.data_dir.join(NODE_LINKS);
        let read = move || read_test_data(&host)?.map(|data| with_links(data, &links)).transpose();
        let data = match blocking(read).await {
            Ok(Some(data)) => {
                tracing::info!(target: LOG, id = data.id(), "read the private test data");
                Data::Ready(data)
            }
            Ok(None) => return,
            Err(error) => Data::Failed(error),
        };
        lock(&self.0.local).data = data;
        self.0.wake.notify_one();
    }

    pub(super) fn is_syncing(&self) -> bool {
        self.0.view.read(|now| is_outdated(now, now_ms()))
    }

    fn has_failed(&self, digest: &Digest) -> bool {
        lock(&self.0.local).progress.get(digest).is_some_and(|progress| progress.failure.is_some())
    }

    /// Starts tracking the packages that this node should store, and returns the steps that are
    /// due.
    fn plan(&self) -> BTreeSet<(Step, PackageId)> {
        let state = self.0.view.state();
        let mut local = lock(&self.0.local);
        let policy = self.policy(&state, &local, None);

        let old = policy.fallback().and_then(|digest| self.entry(&digest));
        let old = old.map(|entry| PackageId::of_index(&entry.index));
        let wanted: BTreeMap<PackageId, bool> =
            policy.schedule.all().chain(old).map(|id| (id, policy.prepares(&id.digest))).collect();
        let trial = if self.0.host.allowed.skips_trials() { None } else { policy.due_trial() };
        let trial = trial.map(|(revision, id)| (Step::Try(revision), id));
        local.progress.retain(|digest, _| wanted.keys().any(|id| id.digest == *digest));
        local.trials.retain(|revision, _| state.revisions().contains_key(revision));

        let mut due = BTreeSet::from_iter(trial);
        for (id, prepares) in wanted {
            let is_held = self.entry(&id.digest).is_some_and(|entry| entry.is_complete());
            let progress = local.progress.entry(id.digest).or_default();
            let is_unpacked = progress.project.is_some();
            progress.is_preparing = prepares && is_unpacked && progress.installed.is_none();
            if is_unpacked && !prepares {
                progress.failure = None;
            }

            if !is_held || !is_unpacked {
                due.insert((Step::Acquire, id));
            }
            if progress.is_preparing {
                due.insert((Step::Prepare, id));
            }
        }
        due
    }

    /// Repeats a step until it succeeds.
    async fn work(self, step: Step, id: PackageId) {
        let attempt = || async {
            match step {
                Step::Acquire => self.acquire(id).await,
                Step::Prepare => self.prepare(id).await,
                Step::Try(revision) => {
                    Box::pin(self.try_revision(revision, id)).await;
                    Ok(())
                }
            }
        };
        let report = |failure: &String, _| {
            tracing::warn!(target: LOG, digest = %id.digest, problem = %text::line(failure), "cannot use a package");
            self.note(&id.digest, |progress| progress.failure = Some(failure.clone()));
        };
        // The retries have no limit, so this cannot fail.
        let _ = attempt.retry(RETRIES).notify(report).await;
    }

    pub(super) fn project(&self, id: PackageId) -> Option<Arc<Project>> {
        lock(&self.0.local).progress.get(&id.digest)?.project.clone()
    }

    fn dir_of(&self, id: PackageId) -> PathBuf {
        self.installed_dir().join(id.digest.to_hex())
    }

    async fn acquire(&self, id: PackageId) -> Result<(), String> {
        let entry = self.fetch(id).await;
        let dir = self.dir_of(id);
        // Unpack only once. An archive damaged on disk is refetched without touching the files of
        // running programs.
        if self.project(id).is_none() {
            let project =
                Arc::new(blocking(move || unpack(entry.reader(), entry.index.size(), &dir)).await?);
            tracing::info!(target: LOG, digest = %id.digest, bytes = id.size, "holding a package");
            let dir = self.dir_of(id);
            let (readme, sample) =
                blocking(move || (serde_json::to_vec(&readme(&dir)).ok(), sample(&dir))).await;
            self.note(&id.digest, |progress| {
                progress.project = Some(project);
                progress.readme = readme.map(|json| json.into_boxed_slice().into());
                progress.sample = sample;
                progress.failure = None;
            });
        }
        Ok(())
    }

    async fn prepare(&self, id: PackageId) -> Result<(), String> {
        let Some(project) = self.project(id) else { return Ok(()) };
        let dir = self.dir_of(id);
        let site = Site { cache: shared_cache(&self.0.home, &id.digest), ..Site::at(&dir) };
        let mut kept = lock(&self.0.local).persisted.kept_variables(&id.digest);
        let mut host = self.0.host.clone();
        let notable = host.allowed.variables().notable();
        host.allowed.pass_variables(&kept);
        kept.retain(|name| notable.contains(name));

        let installed = prepare(&project, &host, &site, &mut Logged(Instant::now())).await?;
        let installed = Arc::new(installed);
        tracing::info!(target: LOG, digest = %id.digest, "a package is ready to run");
        if installed.is_confined() && !kept.is_empty() {
            tracing::warn!(
                target: LOG,
                "this package keeps the variables that it has already seen: {}. The next package \
                 gets only those that `package_env` names",
                kept.join(", ")
            );
        }
        installed.variables_advice().inspect(|advice| tracing::info!(target: LOG, "{advice}"));

        let state = self.0.view.state();
        let is_validator = self.0.view.read(|now| now.role()) == NodeRole::Validator;
        let runs_submissions = self.0.hosts_leader || is_validator;
        // Check only the current package: an upgrade's runner may depend on params that are not in
        // force yet.
        if let Some(sandbox) = installed.sandbox.clone()
            && let Some((limits, subnet)) = conditions(&state, state.tracks().default_id())
            && runs_submissions
            && super::of(&state) == Some(id)
        {
            tokio::spawn(check_sandbox(sandbox, limits, subnet));
        }

        self.note(&id.digest, |progress| {
            progress.installed = Some(installed);
            progress.failure = None;
        });
        Ok(())
    }

    /// Updates the package notices, and preloads the program of an imminent upgrade.
    fn announce(&self) {
        let state = self.0.view.state();
        let local = lock(&self.0.local);
        let worker = self.0.worker.get();
        let policy = self.policy(&state, &local, worker.map(|(_, command)| command));

        let unreadable = local.consent_problem.as_ref().map(|problem| {
            let hint = "Remove the file, then run `ganglion package allow` again.";
            (Level::Problem, format!("No package is allowed: {problem}. {hint}"))
        });
        // Missing consent is only informational without a uid or an epoch: the node loses nothing
        // yet, and `ganglion join` or `founder` is about to obtain consent.
        let has_begun =
            state.epoch().get() > 0 && state.uid_of(&self.0.network.local_hotkey()).is_some();
        let is_newcomer = self.provides_worker() && !has_begun;
        let needs_consent = policy.upgrade_needs_consent();
        let needs_consent = needs_consent
            .map(|(level, text)| (if is_newcomer { Level::Info } else { level }, text));
        let all = [
            ("upgrade_pending", policy.upgrade_pending()),
            ("upgrade_needs_consent", unreadable.or(needs_consent)),
            ("package_failed", policy.package_failed()),
        ];

        let next = policy.preload();
        let unconsented_from = policy.unconsented_from().map(Epoch::new);
        let is_current = !self.is_syncing();
        drop(local);
        self.0.view.set_unconsented_from(if is_current { unconsented_from } else { None });
        for (code, notice) in all {
            self.0.view.notices().update(code, if is_current { notice } else { None });
        }
        if let Some((worker, _)) = worker {
            worker.preload(if is_current { next } else { None });
        }
    }

    /// Rereads the consent file, and returns whether the consents changed. Blocks on disk I/O.
    fn read_consent(&self) -> bool {
        let read = Consents::read(&self.0.data_dir);
        let mut local = lock(&self.0.local);
        local.consent_problem = read.as_ref().err().map(ToString::to_string);
        let consents = read.unwrap_or_default();
        let changed = local.consents != consents;
        local.consents = consents;
        changed
    }

    fn persisted_file(&self) -> PathBuf {
        self.0.data_dir.join("packages/memory.json")
    }

    /// Loads the persisted package state and the consent file. Blocks on disk I/O.
    pub(super) fn load_persisted(&self) {
        let text =
            files::read_text(&self.persisted_file(), PERSISTED_BYTES_MAX).unwrap_or_default();
        let stored: Persisted = serde_json::from_str(&text).unwrap_or_default();
        let has_run = stored.consented.iter().chain(&stored.last_run);
        let packages: Vec<String> = has_run.cloned().collect();
        let is_migrated = stored.kept.is_none() && !packages.is_empty();
        lock(&self.0.local).persisted = stored;

        if is_migrated {
            let names = self.0.host.allowed.variables().withheld();
            self.update_persisted(|it| it.kept = Some(KeptVariables { packages, names }));
        }
        lock(&self.0.local).persisted.kept.get_or_insert_default();
        self.read_consent();
    }

    /// Applies `change` to the persisted package state. Blocks on a disk write if the state
    /// changes.
    pub(super) fn update_persisted(&self, change: impl FnOnce(&mut Persisted)) {
        let _writing = lock(&self.0.writing);
        let persisted = {
            let persisted = &mut lock(&self.0.local).persisted;
            let before = persisted.clone();
            change(persisted);
            (*persisted != before).then(|| serde_json::json!(persisted).to_string())
        };
        let Some(text) = persisted else { return };
        let written =
            files::write_atomic(&self.persisted_file(), text.as_bytes(), Access::Shared, true);
        if let Err(error) = written {
            tracing::warn!(target: LOG, %error, "cannot record which packages to keep");
        }
    }

    /// Deletes the packages that are no longer referenced. Blocks on disk I/O.
    fn remove_unreferenced(&self) {
        if self.is_syncing() {
            return;
        }

        let state = self.0.view.state();
        let local = lock(&self.0.local);
        let policy = self.policy(&state, &local, None);
        let current = policy.schedule.current;
        let mined = current.filter(|id| {
            matches!(policy.worker, Worker::Package(Role::Miner))
                && policy.runnable(*id).is_ok_and(|ready| !ready.miner.is_empty())
        });
        // Until a package is unpacked, nothing shows whether consent to all covers it.
        let is_unpacked = |id: &PackageId| policy.declares_confined(&id.digest).is_some();
        let known = current.filter(|id| is_unpacked(id) && policy.allows(&id.digest));
        let former = policy.schedule.former().map(|id| id.digest.to_hex());
        let named = policy.schedule.all().map(|id| id.digest).chain(policy.fallback());
        let wanted: BTreeSet<String> =
            named.chain(local.progress.keys().copied()).map(|digest| digest.to_hex()).collect();
        drop(local);

        self.update_persisted(|persisted| {
            persisted.last_run = mined.map(|id| id.digest.to_hex()).or(persisted.last_run.take());
            if let Some(current) = known.map(|id| id.digest.to_hex()) {
                persisted.consented.retain(|old| Some(old) == former.as_ref() && *old != current);
                persisted.consented.push(current);
            }
            persisted
                .uploads
                .retain(|upload| current.is_none_or(|id| id.digest.to_hex() != *upload));
        });

        self.0.store.retain(|entry| {
            let digest = entry.commitment.to_hex();
            let is_recent = now_ms() < entry.stored_at_ms().saturating_add(UPLOAD_KEPT_MS);
            wanted.contains(&digest)
                || (is_recent && lock(&self.0.local).persisted.uploads.contains(&digest))
        });

        for found in fs::read_dir(self.installed_dir()).into_iter().flatten().flatten() {
            if !wanted.contains(&*found.file_name().to_string_lossy()) {
                // A failed deletion is retried on the next pass.
                let _ = remove_dir(&found.path());
            }
        }
    }
}

/// Returns whether the state is too old to act on. A peer's claim to be ahead is not enough: the
/// ledger's time must also differ from the local clock, and this node must not have taken part in
/// deciding its last epoch.
fn is_outdated(now: &Snapshot, wall: u64) -> bool {
    (now.behind.is_some() || now.stranded.is_some()) && may_be_behind(now, wall)
}

/// Like [`is_outdated`], but also before any peer has claimed to be ahead.
pub(crate) fn may_be_behind(now: &Snapshot, wall: u64) -> bool {
    let lag = wall.abs_diff(now.state.chain().time);
    let has_decided = now.latencies.contains_key(&now.state.epoch());
    !has_decided && lag > LAG_EPOCHS * now.state.timing().epoch_ms
}

#[cfg(test)]
mod tests {
    use crate::fixture::{genesis, hotkey};
    use crate::status::view::View;
    use ganglion_subnet::Stranded;
    use ganglion_types::Epoch;

    use super::*;

    #[test]
    fn a_node_that_waits_for_a_snapshot_does_not_act_on_its_old_state() {
        let mut now = View::new(hotkey(1), genesis(true)).now();
        assert!(!is_outdated(&now, u64::MAX));
        now.stranded = Some(Stranded { next: Epoch::new(1), oldest: Epoch::new(40) });
        assert!(is_outdated(&now, u64::MAX) && !is_outdated(&now, now.state.chain().time));
    }
}
