//! Stores, fetches and serves the submissions of a competition (`docs/spec/submissions.md`).
//!
//! This module bypasses the driver and follows the certified state. [`plan`] decides which
//! submissions the node needs, [`fetch`] downloads them into the [`store`], and [`peers`] and
//! [`api`] serve them. Validators keep [reports](crate::leaderboard) on them.

mod api;
mod entry;
mod fetch;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
mod parts;
pub(crate) mod peers;
mod plan;
mod private;
mod store;
#[cfg(test)]
pub(crate) mod tests;
mod upload;

pub use self::upload::UploadError;

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::{Arc, Mutex};

use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::Submission;
use ganglion_p2p::Handle as Network;
use ganglion_types::{Digest, Hotkey};
use tokio::sync::{Notify, Semaphore};
use tokio::time::Instant;

use crate::leaderboard::entries::{self, EntryReports};
use crate::status::view::View;

pub(crate) use entry::{AppendError, Entry, Unpacked};
pub(crate) use ganglion_base::lock;
pub(crate) use ganglion_package::blocking;

pub(crate) use self::parts::TransferLimits;
pub(crate) use self::store::Store;
pub(crate) use crate::leaderboard::entries::Round;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";

/// The submissions that stay unpacked only because of a recent turn.
const RECENT_TURNS: usize = 2;

/// Why the files of a submission are not available.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unavailable {
    /// The archive has not arrived completely.
    #[error("{0}")]
    Missing(String),
    /// The archive is invalid, which is its author's fault.
    #[error("{0}")]
    Invalid(String),
    /// This machine cannot store or unpack the archive.
    #[error("{0}")]
    Machine(String),
}

/// The reason why this machine cannot store or unpack an archive, with a message for the report.
#[derive(Clone, Debug, PartialEq, Eq)]
enum MachineProblem {
    /// The planning loop found that the archive exceeds the quota or the free disk space.
    NoCapacity(String),
    /// Writing or unpacking the archive failed.
    Disk(String),
}

impl MachineProblem {
    fn message(&self) -> &str {
        let (Self::NoCapacity(message) | Self::Disk(message)) = self;
        message
    }
}

/// The node's settings for submissions.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The setting `submission_quota` in bytes; `None` means `auto`.
    pub quota: Option<u64>,
    /// The setting of that name.
    pub host_leader: bool,
    /// The setting of that name.
    pub host_track: Option<String>,
    /// The setting of that name.
    pub offer_leader: bool,
}

/// A node's submissions. Clones share the same state.
#[derive(Clone, Debug)]
pub struct Submissions(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    me: Hotkey,
    view: View,
    network: Network,
    quota: Option<u64>,
    host_leader: bool,
    host_track: Option<String>,
    offer_leader: bool,
    store: Store,
    reports: EntryReports,
    /// The time of the last API download request for each submission, keyed by [`entries::key`].
    demands: Mutex<BTreeMap<String, Instant>>,
    /// Why this machine cannot store a row's archive, keyed by `entries::key`.
    machine_problems: Mutex<BTreeMap<String, MachineProblem>>,
    /// The last submissions that were unpacked for a turn, oldest first. They stay unpacked, so that
    /// one whose turn is put off does not begin again in every epoch.
    recent_turns: Mutex<VecDeque<Digest>>,
    /// Wakes the `plan` loop for another pass.
    wake: Notify,
    fetch_permits: fetch::FetchPermits,
    /// Ensures that after a restart, submissions whose trial is not imminent are verified one at a
    /// time.
    verifying: Semaphore,
    /// Limits the number of requests in flight for validators' reports.
    report_permits: Semaphore,
}

impl Submissions {
    /// Opens the store in `data_dir`. Nothing is fetched until [`Self::follow_ledger`] runs.
    pub(crate) fn open(data_dir: &Path, options: Options, view: View, network: Network) -> Self {
        let store = Store::open(data_dir.join("submissions"));
        Self(Arc::new(Shared {
            me: network.local_hotkey(),
            view,
            network,
            quota: options.quota,
            host_leader: options.host_leader,
            host_track: options.host_track,
            offer_leader: options.offer_leader,
            reports: EntryReports::open(store.dir().join("reports.json")),
            store,
            demands: Mutex::default(),
            machine_problems: Mutex::default(),
            recent_turns: Mutex::default(),
            wake: Notify::new(),
            fetch_permits: fetch::FetchPermits::new(),
            verifying: Semaphore::new(1),
            report_permits: Semaphore::new(peers::REPORT_REQUESTS),
        }))
    }

    /// Like [`Self::unpacked`], for a turn that is about to begin. Only the first entries of a heat
    /// are unpacked in advance, so that it needs little more room than its archives.
    pub(crate) async fn unpacked_for_turn(
        &self,
        submission: &Submission,
    ) -> Result<Arc<Unpacked>, Unavailable> {
        if self.0.view.state().has_heats() {
            let mut recent = lock(&self.0.recent_turns);
            recent.retain(|other| *other != submission.commitment);
            recent.push_back(submission.commitment);
            if recent.len() > RECENT_TURNS {
                recent.pop_front();
                self.0.wake.notify_one();
            }
        }
        self.unpacked(submission).await
    }

    /// Returns a submission's unpacked files, unpacking them if necessary. Cancel safe.
    pub(crate) async fn unpacked(
        &self,
        submission: &Submission,
    ) -> Result<Arc<Unpacked>, Unavailable> {
        let this = self.clone();
        let row = submission.clone();
        blocking(move || {
            let entry = this.0.store.of(&row).inspect(|entry| entry.verify());
            let Some(entry) = entry.filter(|entry| entry.is_complete()) else {
                return Err(this.why_missing(&row));
            };

            let unpacked = this.0.store.unpack(&entry);
            let problem = unpacked.as_ref().err().map(ToString::to_string);
            // A part damaged on disk counts as this machine's fault, not the author's, until it is
            // refetched.
            let disk_problem = match &unpacked {
                Err(Unavailable::Machine(_)) => problem.clone().map(MachineProblem::Disk),
                _ => None,
            };
            this.set_machine_problem(&row, disk_problem.as_ref());
            this.0.reports.set_transfer_problem(&row, problem.as_deref());
            unpacked
        })
        .await
    }

    /// Whether this machine has no room for the archive of `row`, or for its unpacked files.
    pub(crate) fn lacks_room(&self, row: &Submission) -> bool {
        let is_stored = self.0.store.held(row) == row.size;
        let is_refused = !is_stored && self.machine_problem(row).is_some();
        is_refused || ganglion_package::require_space(self.dir(), row.size).is_err()
    }

    /// Returns the directory of the archives, in which a validator also keeps its rounds.
    pub(crate) fn dir(&self) -> &Path {
        self.0.store.dir()
    }

    fn why_missing(&self, row: &Submission) -> Unavailable {
        if let Some(problem) = self.machine_problem(row) {
            return Unavailable::Machine(problem.message().into());
        }
        let held = show_bytes(self.0.store.held(row));
        let size = show_bytes(row.size);
        let problem = self.0.reports.transfer_problem(row);
        let reason = problem.map_or_default(|problem| format!(": {problem}"));
        Unavailable::Missing(format!("the submission has not arrived ({held} of {size}){reason}"))
    }

    /// Adds evaluation results to the reports, which publish them once the round's weights are
    /// revealed. If `only_codes` is set, error messages are replaced by their codes, since they may
    /// quote a submission.
    pub(crate) fn note_rounds(&self, rounds: Vec<(&Submission, Round)>, only_codes: bool) {
        self.0.reports.add_rounds(rounds, only_codes);
        self.0.wake.notify_one();
    }

    fn machine_problem(&self, row: &Submission) -> Option<MachineProblem> {
        lock(&self.0.machine_problems).get(&entries::key(row)).cloned()
    }

    /// Sets or clears the reason why this machine cannot store the archive of `row`.
    fn set_machine_problem(&self, row: &Submission, problem: Option<&MachineProblem>) {
        let mut problems = lock(&self.0.machine_problems);
        let key = entries::key(row);
        let before = match problem {
            Some(problem) => problems.insert(key, problem.clone()),
            None => problems.remove(&key),
        };
        if before.as_ref() != problem {
            let problem = problem.map(MachineProblem::message);
            self.0.reports.set_transfer_problem(row, problem);
            if let Some(problem) = problem {
                tracing::warn!(target: LOG, commitment = %row.commitment, problem, "cannot hold a submission");
            }
        }
    }
}
