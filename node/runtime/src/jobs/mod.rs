//! Runs the participant's jobs as worker calls and returns their results.
//!
//! One task takes jobs from a bounded queue and runs each separately, so a slow model blocks nothing
//! else. Every job ends by its scheduled deadline and records failures in the round report.

mod blob_answers;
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

use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_p2p::Handle as Network;
use ganglion_services::rounds::{Cause, Round};
use ganglion_services::view::View;
use ganglion_subnet::{Input, InputExtension, Job, Schedule};
use ganglion_types::{Epoch, Payload, TaskSpec};
use ganglion_worker::{Launch, WorkerError, WorkerHandle};
use tokio::sync::{RwLock, Semaphore, SemaphorePermit, mpsc};
use tokio::time::Instant;

use self::validating::{Draw, RoundTasks};
pub use self::weighing::feature_conflict;
use crate::blobs::Blobs;
use crate::bundles::{Bundle, Fetcher};
use crate::driver::Driver;
use crate::workers::Workers;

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
    scoring: scoring::ScoringQueue,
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
    let call_bytes = Arc::new(Semaphore::new(CALL_BYTES as usize));
    let made = Arc::default();
    let batches = Arc::default();
    let state = view.state();
    let (scoring, scoring_task) = scoring::ScoringQueue::new(workers.records_file(), view.clone());
    let mut context = JobContext {
        workers,
        driver,
        network,
        blobs,
        fetcher,
        made,
        scorer_lock: Arc::default(),
        scoring,
        call_bytes,
        batches,
        shares: Arc::default(),
        history: Arc::default(),
        loaded: Arc::default(),
        view,
        state,
    };
    // These tasks are aborted when this function ends, so that they do not keep the worker alive.
    let mut background = tokio::task::JoinSet::new();
    background.spawn(scoring_task);
    background.spawn(context.clone().check_features());
    background.spawn(context.clone().offer_kept_answers());
    background.spawn(context.clone().unload_unused());
    background.spawn(crate::scores::follow(context.view.clone(), context.network.clone()));
    while let Some(job) = jobs.recv().await {
        context.state = context.view.state();
        context.workers.packages().inspect(|packages| packages.update_worker_program());
        context.blobs.bundles.expire(context.state.epoch());
        tokio::spawn(context.clone().run(job));
    }
}

impl JobContext {
    async fn run(self, job: Job) {
        let since = self.view.read(|view| view.suspensions);
        let after = |ms| Instant::now() + Duration::from_millis(ms);
        let done = match job {
            Job::MakeTasks { job, seed, round, count } => {
                if self.scoring.is_excused() {
                    self.driver.input(Input::Extension(InputExtension::RoundExcused));
                }
                let deadline = after(self.schedule().commit);
                let inputs = self.make_tasks(job, Draw { seed, round, count }, deadline).await;
                let launch = self.workers.scorer().map(WorkerHandle::launch);
                if inputs.is_empty()
                    && launch.is_some_and(|launch| !matches!(launch, Launch::Run(_)))
                {
                    Input::Extension(InputExtension::Abstain)
                } else {
                    Input::TasksMade { job, inputs }
                }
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
                Input::Scored { job, scores: self.evaluate(made, responses, deadline).await }
            }
            Job::Score { job, made, responses, deadline_ms } => {
                let least = if self.is_marking() { 0 } else { 1_000 };
                let deadline = self.scoring_deadline(after(deadline_ms.max(least)));
                let weigher = self.weigher();
                let ends = weigher.map_or(deadline, |_| weighing::scoring_ends(deadline));
                let scoring::ScoredRound { scores, factors, has_failed } =
                    self.score(made, &responses, ends).await;
                if let Some(worker) = weigher {
                    let weighed = self.weigh(worker, job, &responses, &scores, deadline).await;
                    // A worker that cannot score must not renew its weights from old results.
                    let weighed =
                        if has_failed { InputExtension::WeighFailed { job } } else { weighed };
                    send_result(&self.driver, &self.view, since, Input::Extension(weighed));
                }
                if !factors.is_empty() {
                    send_result(
                        &self.driver,
                        &self.view,
                        since,
                        Input::ServiceFactors { job, factors },
                    );
                }
                Input::Scored { job, scores }
            }
            Job::Redraw { job, seed, round, count, as_bundle, deadline_ms } => {
                let drawn =
                    self.redraw(job, Draw { seed, round, count }, as_bundle, after(deadline_ms));
                Input::Redrawn { job, inputs: drawn.await.unwrap_or_default() }
            }
            Job::Mark { job, made, tasks, responses, deadline_ms } => {
                let deadline = self.scoring_deadline(after(deadline_ms));
                let scores = self.mark(made, tasks, &responses, deadline).await;
                Input::Scored { job, scores }
            }
            Job::Feedback(feedback) => return self.feedback(&feedback).await,
        };
        send_result(&self.driver, &self.view, since, done);
    }

    fn task(&self) -> &TaskSpec {
        &self.state.manifest().task
    }

    fn is_marking(&self) -> bool {
        self.state.hyperparameters().active_marking().is_some()
    }

    fn is_competition(&self) -> bool {
        self.state.hyperparameters().extensions.competition.is_some()
    }

    /// Returns the deadline for scoring. With cross-marking or in a competition it is slightly
    /// before the job's `deadline`, because scores that reach the participant after the weights are
    /// due are discarded.
    fn scoring_deadline(&self, deadline: Instant) -> Instant {
        if !self.is_marking() && !self.is_competition() {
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

    /// Records in the round report why the worker is not accepting calls.
    fn worker_problem(&self) {
        let (cause, message) = ganglion_services::rounds::worker_problem(self.workers.running())
            .unwrap_or_else(|| (Cause::Loading, "the worker was not ready in time".into()));
        self.problem(cause, message);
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
    use ganglion_services::fixture::{genesis, hotkey};
    use ganglion_subnet::JobId;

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
