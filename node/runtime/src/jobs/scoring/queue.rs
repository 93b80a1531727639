//! The task that makes all `score` calls for the answers of one track's miners, as [`Triage`] directs.
//!
//! Triage decides and does no IO. This task is its host: it performs each [`Action`], and tells triage
//! how each call ended. There is one task for each track. It outlives the rounds, because triage
//! replays old answers between them to find out why the scorer failed.
//!
//! ```text
//! scoring job ── OpenBatch ──► TriageHost ── Action::Call ──► scorer
//!             ◄─ ScoredBatch ─            ◄───── Outcome ────
//! ```

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use ganglion_consensus::ledger::TrackState;
use ganglion_project::replies_of;
use ganglion_services::rounds::Cause;
use ganglion_services::view::View;
use ganglion_subnet::triage::{
    Action, Bar, Batch, BatchResult, Call, Clock, Damage, DrawOutcome, Entrant, Fault, Outcome,
    Triage,
};
use ganglion_subnet::{Input, Schedule};
use ganglion_types::TrackId;
use ganglion_types::marking::AUTHORS;
use ganglion_worker::{Assessed, WorkerError, WorkerHandle};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::task::{AbortHandle, JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep_until};

use super::batch::{OpenBatch, ScoreError, ScoredBatch};
use super::canary::{Canary, judged_replies};
use super::{records_file, slots};
use crate::jobs::reasons::{bar_text, damage_text};
use crate::jobs::{CALL_BYTES, JobContext};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::jobs::scoring";
/// The bytes of a `score` call that are neither its task nor its answers.
const CALL_OVERHEAD_BYTES: usize = 4_096;

/// A batch to score, and where to send the result.
type Request = (OpenBatch, oneshot::Sender<ScoredBatch>);

/// How making the validator's own tasks ended on one track.
#[derive(Clone, Debug)]
struct DrawEnd {
    began: Instant,
    error: Option<WorkerError>,
}

/// What the task needs to start.
struct Setup {
    track: TrackId,
    records_file: Option<PathBuf>,
    view: View,
}

/// A handle to the task.
#[derive(Clone, Debug)]
pub(in crate::jobs) struct ScoringQueue {
    requests: mpsc::Sender<Request>,
    /// The last attempt to make tasks.
    draws: watch::Sender<Option<DrawEnd>>,
    /// Whether a call has taken the scorer down since it last began to make tasks.
    went_down: Arc<AtomicBool>,
    /// Until when a lost round may be a miner's fault, so that it does not age the scores.
    excused_until: watch::Receiver<Option<Instant>>,
    /// The track's own budget, so that its stalled calls hold up no other track.
    call_bytes: Arc<Semaphore>,
    task: AbortHandle,
}

impl JobContext {
    /// Starts a queue for each new track, and ends those of retired ones.
    pub(in crate::jobs) fn update_queues(&mut self, tasks: &mut JoinSet<()>) {
        for track in TrackState::all(&self.state) {
            if track.is_active() {
                self.scoring.entry(track.id).or_insert_with(|| {
                    let setup = Setup {
                        track: track.id,
                        records_file: self.workers.records_file(track.id),
                        view: self.view.clone(),
                    };
                    ScoringQueue::spawn(setup, tasks)
                });
            } else if let Some(queue) = self.scoring.remove(&track.id) {
                queue.task.abort();
            }
        }
    }

    /// Returns the excuse for the round that begins now, if a miner may be to blame for its loss.
    pub(in crate::jobs) fn excuse(&self) -> Option<Input> {
        let excused = self.scoring.iter().filter(|(_, queue)| queue.is_excused());
        let tracks: Vec<_> = excused.map(|(track, _)| *track).collect();
        if tracks.len() == self.scoring.len() {
            return Some(Input::RoundExcused);
        }
        (!tracks.is_empty()).then_some(Input::TracksExcused(tracks))
    }
}

impl ScoringQueue {
    /// Adds the task to `tasks`.
    fn spawn(setup: Setup, tasks: &mut JoinSet<()>) -> Self {
        let (requests, receiver) = mpsc::channel(1 + AUTHORS);
        let (draws, last_draw) = watch::channel(None);
        let went_down = Arc::default();
        let (excuses, excused_until) = watch::channel(None);
        let task = tasks.spawn(serve(setup, receiver, last_draw, Arc::clone(&went_down), excuses));
        let call_bytes = Arc::new(Semaphore::new(CALL_BYTES as usize));
        Self { requests, draws, went_down, excused_until, call_bytes, task }
    }

    fn is_excused(&self) -> bool {
        self.excused_until.borrow().is_some_and(|until| Instant::now() < until)
    }

    /// Reports how making the validator's own tasks ended, with the scorer's error if it had one.
    pub(in crate::jobs) fn report_draw(&self, began: Instant, error: Option<WorkerError>) {
        self.draws.send_replace(Some(DrawEnd { began, error }));
    }

    /// Scores a batch by its deadline. Returns `None` if the node is stopping.
    pub(super) async fn score(&self, mut batch: OpenBatch) -> Option<ScoredBatch> {
        if batch.context.has_tracks() {
            batch.context.call_bytes = Arc::clone(&self.call_bytes);
        }
        let (reply, scored) = oneshot::channel();
        self.requests.send((batch, reply)).await.ok()?;
        scored.await.ok()
    }

    /// Gives a scorer that went down half of the time until `deadline` to return. Otherwise a fast
    /// miner could delay the tasks until only it can answer them.
    pub(in crate::jobs) async fn await_recovery(
        &self,
        worker: &WorkerHandle,
        deadline: Instant,
    ) -> Result<(), WorkerError> {
        if self.went_down.load(Ordering::Relaxed) {
            worker.ready(deadline.saturating_duration_since(Instant::now()) / 2).await?;
            self.went_down.store(false, Ordering::Relaxed);
        }
        Ok(())
    }
}

struct FinishedCall {
    call: Call,
    outcome: Outcome,
    result: Result<Assessed, ScoreError>,
}

/// The state of the task.
struct TriageHost {
    triage: Triage,
    track: TrackId,
    worker: WorkerHandle,
    view: View,
    /// The zero of triage's clock.
    started: Instant,
    /// The batches that triage has not released, by its ids.
    batches: BTreeMap<u64, Arc<OpenBatch>>,
    /// The jobs that wait for the result of a batch that triage has not closed.
    replies: BTreeMap<u64, oneshot::Sender<ScoredBatch>>,
    canary: Option<Canary>,
    calls: JoinSet<FinishedCall>,
    /// The call with the canary that is under way, if any. It ends with its id and its outcome.
    canary_calls: JoinSet<(u64, Outcome)>,
    /// The restart that is under way, if any. No call is sent until it has ended.
    restarts: JoinSet<()>,
    /// Shared with [`ScoringQueue::went_down`].
    went_down: Arc<AtomicBool>,
    /// The error of the last failure, if that was a crash.
    crash: Option<ScoreError>,
}

/// Runs the task until its track is retired or the node stops.
async fn serve(
    setup: Setup,
    mut requests: mpsc::Receiver<Request>,
    mut draws: watch::Receiver<Option<DrawEnd>>,
    went_down: Arc<AtomicBool>,
    excuses: watch::Sender<Option<Instant>>,
) {
    let path = setup.records_file.clone();
    let loaded = spawn_blocking(move || records_file::load(&path?)).await;
    let records = loaded.ok().flatten().unwrap_or_default();

    let Some(first) = requests.recv().await else { return };
    // No answer can have caused the failures before the first batch.
    draws.mark_unchanged();
    let (stored, changes) = watch::channel(records.clone());
    if let Some(file) = setup.records_file {
        tokio::spawn(records_file::store(file, changes));
    }

    let mut host = TriageHost {
        triage: Triage::new(records),
        track: setup.track,
        worker: first.0.worker.clone(),
        view: setup.view,
        started: Instant::now(),
        batches: BTreeMap::new(),
        replies: BTreeMap::new(),
        canary: None,
        calls: JoinSet::new(),
        canary_calls: JoinSet::new(),
        restarts: JoinSet::new(),
        went_down,
        crash: None,
    };
    let mut state = host.worker.state();
    host.open(first);

    loop {
        while let Some(action) = host.triage.poll(host.clock(), host.slots()) {
            host.perform(action);
        }

        if *stored.borrow() != *host.triage.records() {
            stored.send_replace(host.triage.records().clone());
        }
        excuses.send_replace(host.excused_until());
        // An answer can make the scorer load again, which is as hard on the processor as a call.
        let _busy = (host.slots() == 0).then(|| host.view.lag().scorer_call());

        // Whichever of these happens, triage is polled again.
        let wake_at = host.triage.wake_at().map(|ms| host.started + Duration::from_millis(ms));
        tokio::select! {
            Some(request) = requests.recv() => {
                // A track moves to another handle when it becomes the default.
                host.worker = request.0.worker.clone();
                state = host.worker.state();
                host.open(request);
            }
            Some(Ok(finished)) = host.calls.join_next() => host.finish(finished),
            Some(Ok((id, outcome))) = host.canary_calls.join_next() => host.finish_canary(id, outcome),
            Ok(()) = draws.changed() => host.finish_draw(draws.borrow_and_update().clone()),
            Some(_) = host.restarts.join_next() => {}
            Ok(()) = state.changed() => {}
            () = sleep_until(wake_at.unwrap_or(host.started)), if wake_at.is_some() => {}
            else => return,
        }
    }
}

impl TriageHost {
    fn millis(&self, at: Instant) -> u64 {
        u64::try_from(at.saturating_duration_since(self.started).as_millis()).unwrap_or(u64::MAX)
    }

    fn clock(&self) -> Clock {
        let state = self.view.state();
        let timing = state.timing();
        let schedule = Schedule::new(timing.epoch_ms, &timing.phases);
        Clock {
            now: self.millis(Instant::now()),
            epoch: state.next_epoch().get(),
            epoch_ms: schedule.epoch,
            scoring_ms: schedule.weights.saturating_sub(schedule.batches),
            load_ms: u64::try_from(self.worker.startup_time().as_millis()).unwrap_or(u64::MAX),
        }
    }

    fn excused_until(&self) -> Option<Instant> {
        let until = self.triage.excused_until(self.clock())?;
        Some(self.started + Duration::from_millis(until))
    }

    /// The number of calls that the scorer takes at once, or 0 while it is not ready.
    fn slots(&self) -> usize {
        // Tokio's scheduling budget must not make a ready worker look busy.
        match tokio::task::unconstrained(self.worker.ready(Duration::ZERO)).now_or_never() {
            Some(Ok(info)) if self.restarts.is_empty() => {
                slots(&self.worker, info.max_concurrency as usize)
            }
            _ => 0,
        }
    }

    fn open(&mut self, (batch, reply): Request) {
        let miners = batch.responses.iter().enumerate().map(|(miner, response)| {
            let member = batch.context.state.participant(response.uid);
            let tasks = 0..batch.inputs.index.count();
            Entrant {
                uid: response.uid.get(),
                registered_at: member.map_or(0, |member| member.registered_at.get()),
                sizes: tasks.map(|task| batch.answer_bytes(task, miner)).collect(),
            }
        });

        let line = self.worker.payloads().line();
        let tasks = batch.tasks.iter().map(|&task| {
            let capacity = line.saturating_sub(CALL_OVERHEAD_BYTES + batch.task_bytes(task));
            (task, capacity)
        });

        let described = Batch {
            is_own: batch.is_own,
            judges_later: batch.context.weigher().is_some(),
            deadline: self.millis(batch.deadline),
            tasks: tasks.collect(),
            miners: miners.collect(),
        };

        let id = self.triage.open(self.clock(), described);
        self.batches.insert(id, Arc::new(batch));
        self.replies.insert(id, reply);
    }

    fn perform(&mut self, action: Action) {
        match action {
            Action::Call(call) => {
                self.calls.spawn(run(Arc::clone(&self.batches[&call.batch]), call));
            }
            Action::ScoreCanary { id, limit_ms } => self.score_canary(id, limit_ms),
            Action::KeepCanary { batch, task, miner } => {
                self.canary = Some(Canary::copy(Arc::clone(&self.batches[&batch]), task, miner));
            }
            Action::Restart { is_patient } => {
                let worker = self.worker.clone();
                self.went_down.store(true, Ordering::Relaxed);
                self.restarts.spawn(async move {
                    if is_patient { worker.unblock().await } else { worker.restart().await }
                });
            }
            Action::Close(batch, result) => self.close(batch, result),
            Action::Release(batch) => drop(self.batches.remove(&batch)),
            Action::Barred(uid, bar) => self.report_bar(uid, bar),
            Action::Report(damage) => self.report_damage(damage),
        }
    }

    fn finish(&mut self, FinishedCall { call, outcome, result }: FinishedCall) {
        let is_down = matches!(outcome, Outcome::Down(_));
        // The result of a replay counts only if its answer has none yet, and its batch is open.
        let counts = self.triage.finish(self.clock(), call.id, outcome);
        if counts {
            let batch = &self.batches[&call.batch];
            match result {
                Ok(assessed) => batch.record(call.task, &call.miners, assessed),
                Err(error) => batch.record_error(call.task, call.miners[0], &error),
            }
        } else if is_down {
            tracing::info!(
                target: LOG,
                "replaying answers to find why the scorer went down, which may restart it again"
            );
            // Abort the other calls, or one that is still queued would reach the next process.
            self.calls = JoinSet::new();
            self.crash = result.err().filter(ScoreError::is_crash);
            self.went_down.store(true, Ordering::Relaxed);
        }
    }

    fn score_canary(&mut self, id: u64, limit_ms: u64) {
        let worker = self.worker.clone();
        let canary = self.canary.clone();
        let view = self.view.clone();
        self.canary_calls.spawn(async move {
            let _busy = view.lag().scorer_call();
            let Some(canary) = canary else { return (id, Outcome::Refused) };
            (id, canary.score(&worker, Duration::from_millis(limit_ms)).await)
        });
    }

    fn finish_canary(&mut self, id: u64, outcome: Outcome) {
        if matches!(outcome, Outcome::Down(_)) {
            self.went_down.store(true, Ordering::Relaxed);
        }
        self.triage.finish(self.clock(), id, outcome);
    }

    fn finish_draw(&mut self, end: Option<DrawEnd>) {
        let Some(DrawEnd { began, error }) = end else { return };
        let outcome = match error {
            Some(
                WorkerError::Refused { .. }
                | WorkerError::Malformed { .. }
                | WorkerError::TooLarge { .. },
            ) => DrawOutcome::Error,
            Some(WorkerError::WentDown { .. }) => DrawOutcome::Crash,
            Some(WorkerError::Timeout { .. }) => {
                DrawOutcome::Stall { began_at: self.millis(began) }
            }
            _ => DrawOutcome::NoFailure,
        };
        self.triage.finish_draw(self.clock(), outcome);
    }

    /// Hands the result of a batch to its job.
    fn close(&mut self, id: u64, counted: BatchResult) {
        let batch = &self.batches[&id];
        let mut scored = std::mem::take(&mut *batch.scored());
        if let Some(error) = &self.crash
            && counted.has_failed
        {
            let message = format!("the scorer failed: {error}. See the node's log");
            batch.context.track_problem(batch.track, Cause::ScorerFailed, message);
            scored.is_failure_reported = true;
        }
        if counted.is_damaged {
            let message = "the scorer no longer scores an answer that earned before, so its scores count for nobody";
            batch.context.track_problem(batch.track, Cause::ScorerFailed, message.into());
            scored.is_failure_reported = true;
        }

        scored.counted = counted;
        if let Some(reply) = self.replies.remove(&id) {
            let _ = reply.send(scored);
        }
    }

    fn report_damage(&self, damage: Damage) {
        let state = self.view.state();
        let mut message = damage_text(damage);
        if let Some(name) = TrackState::of(&state, self.track).name() {
            message = format!("track {name}: {message}");
        }
        tracing::warn!(target: LOG, "{message}");
        self.view
            .rounds()
            .update(state.next_epoch(), |round| round.problem(Cause::ScorerFailed, message));
    }

    fn report_bar(&self, uid: u16, bar: Bar) {
        let (cause, hint) = match bar.fault {
            Fault::Crash => (Cause::ScorerFailed, "Check answers before native code reads them"),
            Fault::Stall => (Cause::ScorerSlow, "Limit the scorer's time for each answer"),
        };
        let message = format!("uid {uid} is {}. {hint}", bar_text(bar));
        tracing::warn!(target: LOG, "{message}");
        let epoch = self.view.state().next_epoch();
        self.view.rounds().update(epoch, |round| round.problem(cause, message));
    }
}

/// Makes one call, and classifies its end for triage.
async fn run(batch: Arc<OpenBatch>, call: Call) -> FinishedCall {
    let _busy = batch.context.view.lag().scorer_call();
    let mut state = batch.worker.state();
    state.mark_unchanged();
    let deadline = || Instant::now() + Duration::from_millis(call.limit_ms);
    let result = batch.assess(call.task, &call.miners, deadline).await;
    let outcome = match &result {
        // With `weigh`, an answer without a score is one that the scorer has accepted.
        Ok(assessed) if batch.context.weigher().is_some() => Outcome::Scored(replies_of(assessed)),
        Ok(assessed) => Outcome::Scored(judged_replies(assessed)),
        Err(error) if error.is_crash() => {
            // The call fails just before the worker stops reading as ready.
            let _ = state.changed().await;
            Outcome::Down(Fault::Crash)
        }
        Err(error) if error.is_late() && batch.worker.has_overdue_call() => {
            Outcome::Down(Fault::Stall)
        }
        // The time ran out before the scorer got the call, so its answers are not to blame.
        Err(error) if error.is_late() => Outcome::Unsent,
        Err(_) => Outcome::Refused,
    };
    FinishedCall { call, outcome, result }
}
