//! Runs the participant's jobs as worker calls and returns their results.
//!
//! One task takes jobs from a bounded queue and runs each separately, so a slow model blocks nothing
//! else. Every job ends by its scheduled deadline and records failures in the round report.

mod blob_answers;
mod drawing;
mod evaluating;
mod feedback;
mod lateness;
pub(crate) mod loaded;
mod marking;
mod mining;
mod offering;
mod reasons;
mod scoring;
mod shares;
mod validating;
mod weighing;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_p2p::Handle as Network;
use ganglion_package::feature_conflict;
use ganglion_subnet::scoring::RoundResult;
use ganglion_subnet::{Backoff, Input, Job, JobId, Schedule};
use ganglion_types::{Epoch, Payload, TaskSpec, TrackId, Uid};
use ganglion_worker::{Launch, WorkerError, WorkerHandle};
use tokio::sync::{RwLock, Semaphore, SemaphorePermit, mpsc};
use tokio::time::Instant;

use self::drawing::Draw;
use self::validating::RoundTasks;
use super::blobs::Blobs;
use super::bundles::{Bundle, Fetcher};
use super::report::{Cause, Round};
use super::workers::Workers;
use crate::driver::Driver;
use crate::status::view::View;

pub use loaded::decide_loading;

/// Capacity of the job queue. A round has one job of each kind, plus one answer job per validator
/// and one fetch job per miner.
pub const JOBS_MAX: usize = 512 + ganglion_types::limits::UIDS;
/// Maximum total size of one item's inline payloads in round format 1. It leaves enough space for
/// their framing within the item size limit.
const SHARED_BYTES: usize = ganglion_types::limits::ITEM_BYTES / 2;
/// Budget for the payload bytes of all worker calls in flight. A larger call runs alone. Each
/// payload exists in about three copies while it is sent.
const CALL_BYTES: u32 = 32 << 20;

/// The handles and shared state that jobs use. Each job gets a clone.
#[derive(Clone, Debug)]
struct JobContext {
    workers: Workers,
    driver: Driver,
    network: Network,
    blobs: Blobs,
    fetcher: Fetcher,
    /// This validator's tasks for the current round, and other validators' tasks that it has
    /// regenerated for cross-marking.
    made: Arc<Mutex<Vec<Arc<RoundTasks>>>>,
    /// Write-locked while the worker is being unblocked, or scores one answer of a submission in
    /// isolation. Other calls of miners and competitions take the read lock.
    scorer_lock: Arc<RwLock<()>>,
    scoring: BTreeMap<TrackId, scoring::ScoringQueue>,
    /// In a competition, how soon each submission's errors may restart the scorer again.
    restarts: Arc<Mutex<BTreeMap<Uid, Backoff>>>,
    /// In a competition, the tracks whose scorer has met a submission since it last made tasks.
    touched: Arc<Mutex<BTreeSet<TrackId>>>,
    call_bytes: Arc<Semaphore>,
    /// Read-locked by each batch that a miner is answering, unless that batch has crashed the
    /// worker.
    batches: Arc<RwLock<()>>,
    shares: Arc<shares::Shares>,
    /// A validator's state from earlier rounds of a competition, read from disk on first use.
    history: Arc<tokio::sync::Mutex<Option<evaluating::History>>>,
    loaded: Arc<tokio::sync::Mutex<loaded::Loaded>>,
    view: View,
    /// The certified state at the time when the job started.
    state: Arc<State>,
}

/// Runs jobs until the queue closes.
pub async fn run(
    mut jobs: mpsc::Receiver<Job>,
    workers: Workers,
    driver: Driver,
    network: Network,
    blobs: Blobs,
    view: View,
) {
    let fetcher = Fetcher::new(network.clone(), blobs.bundles.spool.clone());
    let mut context = JobContext {
        workers,
        driver,
        network,
        blobs,
        fetcher,
        made: Arc::default(),
        scorer_lock: Arc::default(),
        restarts: Arc::default(),
        touched: Arc::default(),
        scoring: BTreeMap::new(),
        call_bytes: Arc::new(Semaphore::new(CALL_BYTES as usize)),
        batches: Arc::default(),
        shares: Arc::default(),
        history: Arc::default(),
        loaded: Arc::default(),
        state: view.state(),
        view,
    };

    // These tasks are aborted when this function ends, so that they do not keep the worker alive.
    let mut background = tokio::task::JoinSet::new();
    background.spawn(context.clone().check_features());
    background.spawn(context.clone().offer_kept_answers());
    background.spawn(context.clone().unload_unused());
    background.spawn(context.clone().watch_gpu());
    let reports = context.workers.reports().cloned();
    background.spawn(super::scores::follow(context.view.clone(), context.network.clone(), reports));

    while let Some(job) = jobs.recv().await {
        context.state = context.view.state();
        context.update_queues(&mut background);
        if let Some(packages) = context.workers.packages() {
            packages.update_worker_program();
        }
        context.blobs.bundles.expire(context.state.epoch());
        tokio::spawn(context.clone().run(job));
    }
}

impl JobContext {
    async fn run(self, job: Job) {
        let since = self.view.read(|view| view.suspensions);
        let done = match job {
            Job::MakeTasks { job, seed, round, count } => {
                self.begin_round(job, Draw { seed, round, count, is_own: true }, since).await
            }
            Job::Forward { job, caller, inputs, deadline_ms } => {
                let outputs = self.answer_batch(&caller, &inputs, after(deadline_ms)).await;
                Input::Forwarded { job, outputs }
            }
            Job::Fetch { job, made, miner, digest, size, deadline_ms } => {
                let outputs =
                    self.fetch_answers(made, miner, digest, size, after(deadline_ms)).await;
                Input::Fetched { job, outputs }
            }
            Job::Score { job, made, responses, deadline_ms } if self.is_competition() => {
                let deadline = self.scoring_deadline(after(deadline_ms));
                let scores = self.evaluate(made, responses, deadline).await;
                RoundResult::from_scores(&scores).into_input(job)
            }
            Job::Score { job, made, responses, deadline_ms } => {
                let least = if self.is_marking() { 0 } else { 1_000 };
                let deadline = self.scoring_deadline(after(deadline_ms.max(least)));
                self.score(made, &responses, deadline).await.into_input(job)
            }
            Job::Redraw { job, seed, round, count, as_bundle, deadline_ms } => {
                let draw = Draw { seed, round, count, is_own: false };
                let drawn = self.redraw(job, draw, as_bundle, after(deadline_ms));
                Input::Redrawn { job, inputs: drawn.await.unwrap_or_default() }
            }
            Job::Mark { job, made, tasks, responses, deadline_ms } => {
                let deadline = self.scoring_deadline(after(deadline_ms));
                self.mark(made, tasks, &responses, deadline).await.into_input(job)
            }
            Job::Feedback(feedback) => return self.feedback(&feedback).await,
        };

        send_result(&self.driver, &self.view, since, done);
    }

    /// Makes a validator's tasks, and tells the participant which tracks are excused or skipped.
    async fn begin_round(&self, job: JobId, draw: Draw, since: u32) -> Input {
        if let Some(excuse) = self.excuse() {
            self.driver.input(excuse);
        }

        let deadline = Instant::now() + Duration::from_millis(self.schedule().commit);
        let inputs = self.make_tasks(job, draw, deadline).await;
        if let Some(skipped) = self.skipped_tracks(job) {
            send_result(&self.driver, &self.view, since, skipped);
        }

        let launch = self.workers.scorer().map(WorkerHandle::launch);
        if inputs.is_empty() && launch.is_some_and(|launch| !matches!(launch, Launch::Run(_))) {
            return Input::Abstain;
        }
        Input::TasksMade { job, inputs }
    }

    fn task(&self) -> &TaskSpec {
        &self.state.manifest().task
    }

    fn has_tracks(&self) -> bool {
        !self.state.tracks().is_empty()
    }

    /// Returns the number of active tracks, which is 1 without tracks.
    fn track_count(&self) -> usize {
        TrackState::active(&self.state).count()
    }

    /// Returns the process that makes and scores a track's tasks.
    fn scorer_of(&self, track: TrackId) -> Option<WorkerHandle> {
        self.workers.running()?.in_track(TrackState::of(&self.state, track).name())
    }

    fn is_marking(&self) -> bool {
        self.state.hyperparameters().active_marking().is_some()
    }

    fn is_competition(&self) -> bool {
        self.state.hyperparameters().extensions.competition.is_some()
    }

    /// Returns the deadline for scoring. With cross-marking or in a competition it is slightly
    /// before the job's `deadline`, because scores that reach the participant after the weights are
    /// due are discarded. So it is with tracks, where the slowest would make all scores late.
    fn scoring_deadline(&self, deadline: Instant) -> Instant {
        if !self.is_marking() && !self.is_competition() && !self.has_tracks() {
            return deadline;
        }
        let spare = Duration::from_millis((self.schedule().epoch / 100).max(20));
        deadline.checked_sub(spare).unwrap_or(deadline)
    }

    fn epoch(&self) -> Epoch {
        self.state.next_epoch()
    }

    fn schedule(&self) -> Schedule {
        let timing = self.state.timing();
        Schedule::new(timing.epoch_ms, &timing.phases)
    }

    /// Applies `change` to the report of this job's round.
    fn report(&self, change: impl FnOnce(&mut Round)) {
        self.view.rounds().update(self.epoch(), change);
    }

    fn problem(&self, cause: Cause, message: String) {
        self.report(|round| round.problem(cause, message));
    }

    /// Records a problem that concerns one track.
    fn track_problem(&self, track: TrackId, cause: Cause, message: String) {
        match TrackState::of(&self.state, track).name() {
            Some(name) => self.problem(cause, format!("track {name}: {message}")),
            None => self.problem(cause, message),
        }
    }

    /// Records in the round report why the worker is not accepting calls.
    fn worker_problem(&self) {
        let (cause, message) = unready(self.workers.running());
        self.problem(cause, message);
    }

    /// Like [`Self::worker_problem`], for the scorer of one track.
    fn scorer_problem(&self, track: TrackId) {
        let (cause, message) = unready(self.scorer_of(track).as_ref());
        self.track_problem(track, cause, message);
    }

    /// Converts a bundle to round format 1 payloads. Each gets an equal share of `inline` bytes,
    /// and one that exceeds its share becomes a blob.
    async fn as_blobs(&self, bundle: &Bundle, inline: usize) -> std::io::Result<Vec<Payload>> {
        let count = bundle.index.count();
        let mut payloads = Vec::with_capacity(count);
        for task in 0..count {
            // Wrapping cannot fail, because the worker's payload limit is far below the blob size
            // limit.
            let payload = self.blobs.wrap(bundle.read(task).await?, inline / count);
            payloads.push(payload.unwrap_or(Payload::EMPTY));
        }
        Ok(payloads)
    }

    /// Waits until `bytes` of the budget for payloads in flight are available, and reserves them.
    async fn reserve(&self, bytes: usize) -> Option<SemaphorePermit<'_>> {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(CALL_BYTES);
        self.call_bytes.acquire_many(bytes).await.ok()
    }
}

/// Returns the instant `ms` milliseconds from now.
fn after(ms: u64) -> Instant {
    Instant::now() + Duration::from_millis(ms)
}

fn unready(worker: Option<&WorkerHandle>) -> (Cause, String) {
    super::report::worker_problem(worker)
        .unwrap_or_else(|| (Cause::Loading, "the worker was not ready in time".into()))
}

/// Waits until the worker is ready, and returns the number of calls that a job should keep in
/// flight: the worker's concurrency plus one, which waits in the worker's queue.
async fn call_concurrency(worker: &WorkerHandle, deadline: Instant) -> Result<usize, WorkerError> {
    let info = worker.ready(deadline.saturating_duration_since(Instant::now())).await?;
    Ok(info.max_concurrency as usize + 1)
}

/// Sends a job's result to the participant, unless the node was suspended after the job started;
/// `since` is the suspension count at that start. A resumed participant reuses job ids, and would
/// mistake the result for that of another job.
fn send_result(driver: &Driver, view: &View, since: u32, done: Input) {
    if view.read(|view| view.suspensions) == since {
        driver.input(done);
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{genesis, hotkey};

    use super::*;

    #[test]
    fn the_result_of_a_job_started_before_a_suspension_is_dropped() {
        let (driver, mailbox) = Driver::channel();
        let view = View::new(hotkey(1), genesis(true));
        let done = |inputs| Input::TasksMade { job: JobId(1), inputs };
        send_result(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mailbox.try_iter().count(), 1);
        view.update(|view| view.suspensions += 1);
        send_result(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mailbox.try_iter().count(), 0);
    }
}
