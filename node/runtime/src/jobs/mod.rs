//! Runs the participant's jobs as worker calls and returns their results.
//!
//! One task takes jobs from a bounded queue and runs each separately, so a slow model blocks nothing
//! else. Every job ends by its scheduled deadline and records failures in the round report.

mod blob_answers;
mod evaluating;
mod feedback;
mod marking;
mod mining;
mod reasons;
mod scoring;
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

use self::validating::Made;
pub use self::weighing::feature_conflict;
use crate::blobs::Blobs;
use crate::bundles::{Bundle, Fetcher};
use crate::driver::Driver;
use crate::workers::Workers;

/// Jobs that wait. A round has one of each kind, one answer job per validator and one fetch per miner.
pub const JOBS_MAX: usize = 512 + ganglion_types::limits::UIDS;
/// Bytes that all payloads of one item may take in line in round format 1: with their frames below the
/// item's limit.
const SHARED_BYTES: usize = ganglion_types::limits::ITEM_BYTES / 2;
/// Bytes of payloads in the calls under way; a larger call runs alone. Each exists about three times
/// while it is sent.
const CALL_BYTES: u32 = 32 << 20;

/// Everything a job may need.
#[derive(Clone, Debug)]
struct JobContext {
    workers: Workers,
    driver: Driver,
    network: Network,
    blobs: Blobs,
    fetcher: Fetcher,
    /// A validator's tasks of the running round, and those that it has drawn again to mark them.
    made: Arc<Mutex<Vec<Arc<Made>>>>,
    /// Held exclusively while a scorer is given one answer alone, so that a crash has one suspect.
    alone: Arc<RwLock<()>>,
    call_bytes: Arc<Semaphore>,
    /// Held for reading by each batch that a miner is answering and that has not crashed the worker.
    batches: Arc<RwLock<()>>,
    /// In a competition, what a validator remembers of earlier rounds.
    history: Arc<Mutex<evaluating::History>>,
    view: View,
    /// The state in which the job began.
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
    let (made, batches, state) = (Arc::default(), Arc::default(), view.state());
    let mut context = JobContext {
        workers,
        driver,
        network,
        blobs,
        fetcher,
        made,
        alone: Arc::default(),
        call_bytes,
        batches,
        history: Arc::default(),
        view,
        state,
    };
    // Aborted when this function ends, so that they keep no worker alive.
    let mut beside = tokio::task::JoinSet::new();
    beside.spawn(context.clone().check_features());
    beside.spawn(crate::scores::follow(context.view.clone(), context.network.clone()));
    while let Some(job) = jobs.recv().await {
        context.state = context.view.state();
        context.workers.packages().inspect(|packages| packages.steer_worker());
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
                let deadline = after(self.schedule().commit);
                let inputs = self.make_tasks(job, (seed, round), count, deadline).await;
                let launch = self.workers.scorer().map(WorkerHandle::launch);
                if inputs.is_empty() && launch.is_some_and(|one| !matches!(one, Launch::Run(_))) {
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
                    self.fetch_answers(made, miner, (digest, size), after(deadline_ms)).await;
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
                let (scores, factors) = self.score(made, &responses, ends).await;
                if let Some(worker) = weigher {
                    let weighed = self.weigh(worker, job, (&responses, &scores), deadline).await;
                    hand_over(&self.driver, &self.view, since, Input::Extension(weighed));
                }
                if !factors.is_empty() {
                    hand_over(
                        &self.driver,
                        &self.view,
                        since,
                        Input::ServiceFactors { job, factors },
                    );
                }
                Input::Scored { job, scores }
            }
            Job::Redraw { job, seed, round, count, as_bundle, deadline_ms } => {
                let drawn = self.redraw(job, (seed, round), (count, as_bundle), after(deadline_ms));
                Input::Redrawn { job, inputs: drawn.await.unwrap_or_default() }
            }
            Job::Mark { job, made, tasks, responses, deadline_ms } => {
                let deadline = self.scoring_deadline(after(deadline_ms));
                let scores = self.mark(made, tasks, &responses, deadline).await;
                Input::Scored { job, scores }
            }
            Job::Feedback(feedback) => return self.feedback(&feedback).await,
        };
        hand_over(&self.driver, &self.view, since, done);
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

    /// The job's deadline, or with cross-marking and in a competition a little earlier: a score that
    /// reaches the participant after the weights are due is lost there.
    fn scoring_deadline(&self, deadline: Instant) -> Instant {
        let spare = Duration::from_millis((self.schedule().epoch / 100).max(20));
        deadline
            .checked_sub(spare)
            .filter(|_| self.is_marking() || self.is_competition())
            .unwrap_or(deadline)
    }

    fn epoch(&self) -> Epoch {
        self.state.next_epoch()
    }

    fn schedule(&self) -> Schedule {
        let timing = self.state.timing();
        Schedule::new(timing.epoch_ms, &timing.phases)
    }

    /// Changes the report of this job's round.
    fn report(&self, change: impl FnOnce(&mut Round)) {
        self.view.rounds().update(self.epoch(), change);
    }

    fn problem(&self, cause: Cause, message: String) {
        self.report(|round| round.problem(cause, message));
    }

    /// Reports why the worker takes no calls.
    fn worker_problem(&self) {
        let (cause, message) = ganglion_services::rounds::worker_problem(self.workers.running())
            .unwrap_or_else(|| (Cause::Loading, "the worker was not ready in time".into()));
        self.problem(cause, message);
    }

    /// Round format 1: payloads that share `inline` bytes of an item; larger ones become blobs.
    async fn as_blobs(&self, bundle: &Bundle, inline: usize) -> std::io::Result<Vec<Payload>> {
        let count = bundle.index.count();
        let mut payloads = Vec::with_capacity(count);
        for task in 0..count {
            // The worker's limit is far below that of a blob.
            let payload = self.blobs.wrap(bundle.read(task).await?, inline / count);
            payloads.push(payload.unwrap_or(Payload::EMPTY));
        }
        Ok(payloads)
    }

    /// Waits until a call with so many bytes of payloads may be under way.
    async fn reserve(&self, bytes: usize) -> Option<SemaphorePermit<'_>> {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(CALL_BYTES);
        self.call_bytes.acquire_many(bytes).await.ok()
    }
}

/// Waits for the worker, and says how many calls a job keeps under way: one more than it takes at once.
/// The worker's queue is first in, first out, so jobs that run side by side take turns.
async fn calls_at_once(worker: &WorkerHandle, deadline: Instant) -> Result<usize, WorkerError> {
    let info = worker.ready(deadline.saturating_duration_since(Instant::now())).await?;
    Ok(info.max_concurrency as usize + 1)
}

/// Tells the participant what it asked for, if it is still the one that asked: one that was taken up again counts its jobs from
/// the start, and would take this for the answer to another.
fn hand_over(driver: &Driver, view: &View, since: u32, done: Input) {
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
    fn what_was_asked_before_the_disk_was_full_is_no_answer_after_it() {
        let (driver, mail) = Driver::channel();
        let view = View::new(hotkey(1), genesis(true));
        let done = |inputs| Input::TasksMade { job: JobId(1), inputs };
        hand_over(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mail.try_iter().count(), 1);
        view.update(|view| view.suspensions += 1);
        hand_over(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mail.try_iter().count(), 0);
    }
}
