//! Decides which submissions this node fetches, unpacks and deletes, and runs a task for each.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ganglion_api::room::{FORMER_LEADERS_KEPT, least_room, most_room};
use ganglion_api::{Privacy, former_winners, has_private_entries};
use ganglion_base::units::{now_ms, show_bytes};
use ganglion_consensus::ledger::{Reign, State, Submission, SubmissionStatus, TrackState};
use ganglion_package::RESERVE_BYTES;
use ganglion_types::{Competition, Digest, Hotkey, Role, Uid};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, timeout};

use super::entry::Entry;
use super::{LOG, MachineProblem, Submissions, blocking, lock};
use crate::leaderboard::entries;
use crate::package::may_be_behind;

/// Maximum interval between two passes of the planning loop.
const REPLAN: Duration = Duration::from_secs(5);
/// Lower bound of the quota when `submission_quota` is `auto`.
const AUTO_QUOTA: u64 = 64 << 30;
/// Number of this node's uploads that are kept without a ledger record, each for `UPLOAD_KEPT_MS`.
/// Their age is measured in ledger time, so a syncing node sees an upload's record before the
/// upload expires.
const UPLOADS_KEPT: usize = 2;
const UPLOAD_KEPT_MS: u64 = 24 * 60 * 60 * 1_000;
/// How long a submission is kept after a download last asked for it.
const DEMAND_KEPT: Duration = Duration::from_secs(10 * 60);
const NO_SPACE: &str = "the node has no room for it";

/// The work that this node has to do for one submission.
#[derive(Clone, Debug)]
pub(super) struct Job {
    row: Submission,
    steps: Steps,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Steps {
    /// The miner's current hotkey, if the submission is to be fetched.
    fetch_from: Option<Hotkey>,
    is_urgent: bool,
    unpack: bool,
}

impl Steps {
    /// Only verifies the stored archive.
    const KEEP: Self = Self { fetch_from: None, is_urgent: false, unpack: false };
}

/// Returns the first `count` uids of each track's queue, interleaved by position, so that a long
/// queue takes no space from the head of another.
fn queued(tracks: &[TrackState<'_>], count: usize) -> impl Iterator<Item = Uid> {
    let heads = tracks.iter().flat_map(|track| track.queue().into_iter().take(count).enumerate());
    let mut all: Vec<_> = heads.collect();
    all.sort_by_key(|(place, _)| *place);
    all.into_iter().map(|(_, uid)| uid)
}

/// Returns the former leaders of all tracks, each with its age and in that order. The last one
/// that a track replaced has age 0.
fn former_reigns(state: &State) -> impl Iterator<Item = (usize, &Reign)> {
    let reigns = TrackState::all(state).flat_map(|track| track.former_leaders().iter().enumerate());
    let mut all: Vec<_> = reigns.collect();
    all.sort_by_key(|(age, _)| *age);
    all.into_iter()
}

fn is_in_play(row: &Submission) -> bool {
    row.status.is_pending() || row.status == SubmissionStatus::Leading
}

fn has_job(jobs: &[Job], row: &Submission) -> bool {
    let mut similar = jobs.iter().filter(|job| job.row.commitment == row.commitment);
    similar.any(|job| entries::key(&job.row) == entries::key(row))
}

impl Submissions {
    /// Keeps the stored submissions in line with the ledger, for as long as the node runs.
    pub(crate) async fn follow_ledger(self) {
        self.warn_of_small_quota();
        let mut certified = self.0.view.certified();
        let mut tasks = JoinSet::new();
        let mut running: BTreeMap<String, (Steps, AbortHandle)> = BTreeMap::new();

        loop {
            let this = self.clone();
            let jobs = blocking(move || this.plan()).await;

            while tasks.try_join_next().is_some() {}
            // A task keeps the steps that it began with, so it must restart when they change.
            running.retain(|key, (steps, task)| {
                let is_current = jobs.get(key).is_some_and(|job| job.steps == *steps);
                if !is_current {
                    task.abort();
                }
                is_current && !task.is_finished()
            });

            let mut due: Vec<_> =
                jobs.into_iter().filter(|(key, _)| !running.contains_key(key)).collect();
            due.sort_by_key(|(_, job)| job.row.submitted_at);
            for (key, job) in due.into_iter().filter(|(_, job)| !self.is_done(job)) {
                running.insert(key, (job.steps, tasks.spawn(self.clone().work(job))));
            }

            let woken = async {
                tokio::select! {
                    _ = certified.changed() => {}
                    () = self.0.wake.notified() => {}
                }
            };
            if self.0.view.state().hyperparameters().extensions.competition.is_some() {
                let _ = timeout(REPLAN, woken).await;
            } else {
                woken.await;
            }
        }
    }

    fn warn_of_small_quota(&self) {
        let state = self.0.view.state();
        let tracks = TrackState::active(&state).count();
        let needed = least_room(state.hyperparameters(), tracks);
        if self.0.quota.is_some_and(|quota| quota < needed) {
            let needed = show_bytes(needed);
            tracing::warn!(target: LOG, "submission_quota is too small: the leader and the trials can need {needed}");
        }
    }

    fn is_done(&self, job: &Job) -> bool {
        let Some(entry) = self.0.store.of(&job.row) else { return false };
        entry.is_complete() && (!job.steps.unpack || entry.is_unpacked())
    }

    async fn work(self, Job { row, steps }: Job) {
        if let Some(entry) = self.0.store.of(&row) {
            let _permit =
                if steps.is_urgent { None } else { self.0.verifying.acquire().await.ok() };
            blocking(move || entry.verify()).await;
        }

        if let Some(miner) = steps.fetch_from
            && self.0.store.held(&row) < row.size
        {
            self.fetch(&row, miner, steps.is_urgent).await;
            tracing::info!(target: LOG, %miner, commitment = %row.commitment, bytes = row.size, "fetched a submission");
            self.0.wake.notify_one();
        }

        if steps.unpack {
            // A failure is recorded in the report, and is returned again when the files are needed.
            let _ = self.unpacked(&row).await;
        }
    }

    /// Deletes submissions that are no longer needed, and returns the jobs keyed by `entries::key`.
    /// Blocks on disk I/O.
    pub(super) fn plan(&self) -> BTreeMap<String, Job> {
        let (state, is_behind) =
            self.0.view.read(|now| (now.state.clone(), may_be_behind(now, now_ms())));
        self.0.reports.update(&state, &self.0.me);
        let Some(rules) = state.hyperparameters().extensions.competition else {
            return BTreeMap::new();
        };

        let mut jobs = self.wanted(&state, &rules);
        let entries = self.0.store.all();
        let archives: u64 = entries.iter().map(|entry| entry.bytes_on_disk()).sum();
        let unpacked = entries.iter().filter(|entry| entry.is_unpacked());
        let used = archives + unpacked.map(|entry| entry.index.size()).sum::<u64>();
        let mut kept = self.admit(&mut jobs, &state, used);

        // This may be the last copy, whatever this node's role or free space is at the moment.
        let in_play = state.submissions().values().filter(|row| is_in_play(row));
        let in_play: Vec<_> = in_play.filter(|row| self.0.store.of(row).is_some()).collect();
        kept.extend(in_play.iter().map(|row| row.commitment));

        // Each of them and each former leader needs a job, which verifies its archive after a restart.
        let winners = former_winners(&state).map(|(_, row)| row);
        let current_rows =
            former_reigns(&state).filter_map(|(_, reign)| state.submissions().get(&reign.uid?));
        for row in winners.chain(current_rows.chain(in_play).cloned()) {
            if kept.contains(&row.commitment) && !has_job(&jobs, &row) {
                jobs.push(Job { row, steps: Steps::KEEP });
            }
        }

        // Evaluated while the store is locked, since an upload may begin at any time.
        let is_upload = |entry: &Entry| {
            entry.is_by(&self.0.me) && self.recent_uploads(&state).contains(&entry.commitment)
        };
        // An old state does not list the newer entries.
        if !is_behind {
            self.0.store.retain(|entry| kept.contains(&entry.commitment) || is_upload(entry));
        }
        let recent = lock(&self.0.recent_turns).clone();
        for entry in &entries {
            let has_turn = recent.contains(&entry.commitment)
                && jobs.iter().any(|job| job.row.status.is_evaluated() && entry.matches(&job.row));
            if !has_turn && !jobs.iter().any(|job| job.steps.unpack && entry.matches(&job.row)) {
                entry.release_unpacked();
            }
        }

        let missing = jobs.iter().filter(|job| self.0.store.held(&job.row) < job.row.size);
        metrics::gauge!("ganglion_submissions_missing").set(missing.count() as f64);
        metrics::gauge!("ganglion_submission_disk_bytes").set(used as f64);

        let jobs: BTreeMap<_, _> =
            jobs.into_iter().map(|job| (entries::key(&job.row), job)).collect();
        lock(&self.0.machine_problems).retain(|key, _| jobs.contains_key(key));
        self.0.fetch_permits.retain(|key| jobs.contains_key(key));
        jobs
    }

    /// Returns a job for each submission that this node should store, most important first.
    fn wanted(&self, state: &State, rules: &Competition) -> Vec<Job> {
        let own = state.uid_of(&self.0.me);
        let role = own.and_then(|uid| state.participant(uid)).map(|me| me.role);
        let trials = usize::from(rules.trials);

        // A validator unpacks the submissions that the ledger has scheduled. A node that hosts the
        // leader unpacks only those on trial.
        let (tracks, unpack_count, fetch_count) = if role == Some(Role::Validator) {
            (TrackState::active(state).collect(), 2 * trials, usize::MAX)
        } else if self.0.host_leader {
            (Vec::from_iter(self.track_to_host(state)), trials, trials)
        } else {
            (Vec::new(), 0, 0)
        };
        let leaders = tracks.iter().filter_map(|track| track.leader_uid());
        let hosted = if self.0.host_leader { self.hosted(state).ok() } else { None };
        let to_run = leaders.chain(queued(&tracks, unpack_count)).chain(hosted.map(|(uid, _)| uid));

        // Submissions above a lowered `max_bytes` never run, so they must not take others' space.
        let fits =
            |uid: &Uid| state.submissions().get(uid).is_some_and(|row| row.size <= rules.max_bytes);
        let (to_unpack, oversized): (Vec<Uid>, Vec<Uid>) = to_run.partition(fits);
        let offered = self.offered(state);

        let mut demands = lock(&self.0.demands);
        demands.retain(|_, asked| asked.elapsed() < DEMAND_KEPT);
        let demanded =
            state.submissions().iter().filter(|(_, row)| demands.contains_key(&entries::key(row)));

        // The order matters, because `admit` reserves space in it.
        let mut uids = Vec::from_iter(own);
        uids.extend(&to_unpack);
        uids.extend(offered.iter().copied().filter(fits));
        uids.extend(queued(&tracks, fetch_count).filter(fits));
        uids.extend(oversized);
        uids.extend(&offered);
        uids.extend(demanded.map(|(uid, _)| *uid));
        let mut seen = BTreeSet::new();
        uids.retain(|uid| seen.insert(*uid));

        let mut jobs = Vec::new();
        let mut ahead_of_winners = 0;
        for uid in uids {
            let Some(row) = state.submissions().get(&uid) else { continue };
            let Some(miner) = state.participant(uid) else { continue };
            if Privacy::of(state, row).admits(&self.0.me) {
                let is_own = Some(uid) == own;
                let unpack = to_unpack.contains(&uid);
                let is_offered = offered.contains(&uid);
                let is_needed = unpack || is_offered || demands.contains_key(&entries::key(row));
                // A miner refetches its own lost archive only to unpack it or to serve a download.
                let fetch_from = (!is_own || is_needed).then_some(miner.hotkey);
                let steps = Steps { fetch_from, is_urgent: is_own || is_needed, unpack };
                jobs.push(Job { row: row.clone(), steps });
                if unpack || (is_offered && fits(&uid)) {
                    ahead_of_winners = jobs.len();
                }
            } else if self.0.store.of(row).is_some() {
                // This node may not fetch the submission, but keeps its stored copy: it may rejoin
                // the committee after the author has gone offline.
                jobs.push(Job { row: row.clone(), steps: Steps::KEEP });
            }
        }

        // Recent winners get their space before the rest of the queue, which their miners could
        // otherwise fill to prevent a release.
        self.add_winners(&mut jobs, ahead_of_winners, state, &demands);
        jobs
    }

    /// Inserts jobs at `place` for the former winners that a download asks for, or that are recent
    /// and stored.
    fn add_winners(
        &self,
        jobs: &mut Vec<Job>,
        mut place: usize,
        state: &State,
        demands: &BTreeMap<String, Instant>,
    ) {
        for (age, reign) in former_reigns(state) {
            let Some((_, row)) = reign.winning_submission() else { continue };
            let is_urgent = demands.contains_key(&entries::key(&row));
            let is_kept = age < FORMER_LEADERS_KEPT && self.0.store.of(&row).is_some();
            if (is_urgent || is_kept) && !has_job(jobs, &row) {
                let steps = Steps { fetch_from: Some(row.author), is_urgent, unpack: false };
                jobs.insert(place, Job { row, steps });
                place += 1;
            }
        }
    }

    /// Disables fetching for the jobs that do not fit on disk, and returns the commitments that may
    /// be kept.
    ///
    /// Space is reserved in order, at twice the recorded size to allow for the unpacked copy. An
    /// admitted submission therefore stays admitted, whatever the miners ahead of it do. In a heat
    /// only bytes that have arrived take room, so that a record alone keeps nobody out.
    fn admit(&self, jobs: &mut [Job], state: &State, used: u64) -> BTreeSet<Digest> {
        let most = most_room(state.hyperparameters(), TrackState::active(state).count());
        let quota = self.0.quota.unwrap_or_else(|| AUTO_QUOTA.max(most));
        // If the free space is unknown, assume that it is unlimited. Every write checks it again.
        let free = ganglion_base::available_space(self.0.store.dir()).unwrap_or(u64::MAX);
        let capacity = quota.min(free.saturating_add(used).saturating_sub(RESERVE_BYTES));
        let full = if capacity == quota {
            format!("{NO_SPACE}: its submission_quota of {} is used up", show_bytes(quota))
        } else {
            format!("{NO_SPACE}: its disk is nearly full")
        };

        // `reserved` is the worst case, and decides what is fetched. `needed` counts an unpacked
        // copy only where one is planned, and decides what else stays on disk.
        let mut reserved = 0;
        let mut needed = 0;
        let mut kept = BTreeSet::new();
        for job in jobs {
            let entry = self.0.store.of(&job.row);
            let size = job.row.size;
            let is_exempt = job.steps.fetch_from.is_none_or(|miner| miner == self.0.me);
            let stored = entry.as_ref().map_or(0, |entry| entry.bytes_on_disk());
            let is_admitted = is_exempt || reserved + 2 * size <= capacity;
            reserved += match (is_exempt, state.has_heats(), job.steps.unpack) {
                (true, ..) => 0,
                (_, false, _) => 2 * size,
                (_, true, true) => 2 * stored,
                (_, true, false) => stored,
            };
            if !is_admitted {
                job.steps.fetch_from = None;
            }

            // A submission that is no longer admitted keeps its stored bytes while they fit.
            let archive = if is_admitted && !state.has_heats() { size } else { stored };
            let bytes = if job.steps.unpack { 2 * archive } else { archive };
            let stays = is_admitted || needed + bytes <= capacity;
            if stays && !is_exempt {
                needed += bytes;
            }
            if stays && let Some(entry) = entry {
                kept.insert(entry.commitment);
            }

            let has_space = is_admitted || (stays && stored == size);
            if !has_space {
                self.set_machine_problem(&job.row, Some(&MachineProblem::NoCapacity(full.clone())));
            } else if let Some(MachineProblem::NoCapacity(_)) = self.machine_problem(&job.row) {
                self.set_machine_problem(&job.row, None);
            }
        }

        // Only validators had a private winner, so they keep it for as long as it is listed.
        let count = if has_private_entries(state) { usize::MAX } else { FORMER_LEADERS_KEPT };
        let former = former_reigns(state).filter(|(age, _)| *age < count);
        for entry in former.filter_map(|(_, reign)| self.0.store.get(&reign.submission?)) {
            if !kept.contains(&entry.commitment) {
                needed += entry.index.size();
            }
            if needed <= capacity {
                kept.insert(entry.commitment);
            }
        }
        kept
    }

    /// Returns this node's recent uploads whose records may still be included in the ledger.
    fn recent_uploads(&self, state: &State) -> Vec<Digest> {
        let recorded = state.uid_of(&self.0.me).and_then(|uid| state.submissions().get(&uid));
        // A wrong clock in the committee can leave the ledger's time far ahead.
        let now = state.chain().time.min(now_ms());

        let mut own = self.0.store.all();
        own.retain(|entry| {
            entry.is_by(&self.0.me)
                && !recorded.is_some_and(|row| entry.matches(row))
                && now < entry.stored_at_ms().saturating_add(UPLOAD_KEPT_MS)
        });
        own.sort_by_key(|entry| std::cmp::Reverse(entry.stored_at_ms()));
        own.iter().take(UPLOADS_KEPT).map(|entry| entry.commitment).collect()
    }
}
