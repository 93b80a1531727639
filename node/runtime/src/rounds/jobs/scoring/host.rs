//! The task that performs what the [`Queue`] of one track decides.
//!
//! It outlives the rounds, because a shared scorer's calls can, and because the queue remembers the
//! miners.
//!
//! ```text
//! scoring job ── OpenBatch ──► Host ── Action::Call ──► scorer
//!             ◄─ ScoredBatch ─      ◄────── Event ─────
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::FutureExt as _;
use ganglion_consensus::ledger::TrackState;
use ganglion_play::replies_of;
use ganglion_subnet::Schedule;
use ganglion_subnet::queue::{
    Action, Bar, BatchResult, Call, Clock, Damage, DrawFailure, Fault, Outcome, Queue, Work,
};
use ganglion_subnet::scoring::Reply;
use ganglion_worker::{Assessed, ForkScore, WorkerError, WorkerHandle};
use tokio::sync::{Mutex, mpsc, oneshot, watch};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{Instant, sleep_until};

use super::batch::{OpenBatch, ScoreError, ScoredBatch};
use super::calls::{Caller, Event, KeptTasks};
use super::canary::Canary;
use super::queue::{FailedDraw, Request, Setup};
use super::{accounts_file, slots};
use crate::rounds::jobs::reasons::{bar_text, damage_text};
use crate::rounds::report::Cause;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::jobs::scoring";
/// The events that may wait for the host. A call with a further one waits too.
const EVENTS_MAX: usize = 1_024;

/// A call that has not ended.
struct Sent {
    work: Work,
    /// Dropping it cancels a fork.
    cancel: Option<oneshot::Sender<()>>,
}

struct Host {
    setup: Setup,
    queue: Queue,
    worker: WorkerHandle,
    /// The zero of the queue's clock.
    started: Instant,
    batches: BTreeMap<u64, Arc<OpenBatch>>,
    /// The jobs that wait for the results of those batches.
    replies: BTreeMap<u64, oneshot::Sender<ScoredBatch>>,
    canary: Option<Canary>,
    kept: Arc<Mutex<KeptTasks>>,
    sent: BTreeMap<u64, Sent>,
    calls: JoinSet<()>,
    events: mpsc::Sender<(u64, Event)>,
    /// The restart that is under way, if any. No call is sent until it has ended.
    restarts: JoinSet<()>,
    /// The accounts as they are stored.
    stored: watch::Sender<Vec<u8>>,
}

/// Runs the task until its track is retired or the node stops.
pub(super) async fn serve(
    setup: Setup,
    mut requests: mpsc::Receiver<Request>,
    mut draws: watch::Receiver<Option<FailedDraw>>,
) {
    let path = setup.accounts_file.clone();
    let loaded = spawn_blocking(move || accounts_file::load(&path?)).await;
    let queue = Queue::new(loaded.ok().flatten().unwrap_or_default());

    let Some(first) = requests.recv().await else { return };
    // No answer can have caused the failures before the first batch.
    draws.mark_unchanged();
    let (stored, changes) = watch::channel(accounts_file::encode(queue.accounts()));
    if let Some(file) = setup.accounts_file.clone() {
        tokio::spawn(accounts_file::store(file, changes));
    }

    let (events, mut news) = mpsc::channel(EVENTS_MAX);
    let mut host = Host {
        setup,
        queue,
        worker: first.0.worker.clone(),
        started: Instant::now(),
        batches: BTreeMap::new(),
        replies: BTreeMap::new(),
        canary: None,
        kept: Arc::default(),
        sent: BTreeMap::new(),
        calls: JoinSet::new(),
        events,
        restarts: JoinSet::new(),
        stored,
    };
    let mut state = host.worker.state();
    host.open(first);

    loop {
        // A turn whose scores have arrived must not be stopped for being late.
        while let Ok((call, event)) = news.try_recv() {
            host.handle(call, event);
        }
        host.advance();
        // An answer can make the scorer load again, which is as hard on the processor as a call.
        let is_busy = host.slots() == 0 || !host.sent.is_empty();
        let _busy = is_busy.then(|| host.setup.view.lag().scorer_call());

        // Whichever of these happens, the queue is polled again.
        let wake_at = host.queue.wake_at().map(|ms| host.instant(ms));
        tokio::select! {
            Some(request) = requests.recv() => {
                // A track moves to another handle when it becomes the default.
                host.worker = request.0.worker.clone();
                state = host.worker.state();
                host.open(request);
            }
            Some((call, event)) = news.recv() => host.handle(call, event),
            Ok(()) = draws.changed() => host.fail_draw(draws.borrow_and_update().clone()),
            Some(_) = host.restarts.join_next() => {}
            Ok(()) = state.changed() => {}
            () = sleep_until(wake_at.unwrap_or(host.started)), if wake_at.is_some() => {}
        }
    }
}

impl Host {
    fn millis(&self, at: Instant) -> u64 {
        u64::try_from(at.saturating_duration_since(self.started).as_millis()).unwrap_or(u64::MAX)
    }

    fn instant(&self, ms: u64) -> Instant {
        self.started + Duration::from_millis(ms)
    }

    fn clock(&self) -> Clock {
        let state = self.setup.view.state();
        let timing = state.timing();
        let schedule = Schedule::new(timing.epoch_ms, &timing.phases);
        Clock {
            now: self.millis(Instant::now()),
            epoch: state.next_epoch().get(),
            epoch_ms: schedule.epoch,
            phase_ms: schedule.weights.saturating_sub(schedule.batches),
            load_ms: u64::try_from(self.worker.startup_time().as_millis()).unwrap_or(u64::MAX),
            slots: self.slots(),
        }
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
        let id = self.queue.open(self.clock(), batch.described(self.millis(batch.deadline)));
        self.batches.insert(id, Arc::new(batch));
        self.replies.insert(id, reply);
    }

    /// Performs all actions that are due.
    fn advance(&mut self) {
        while self.calls.try_join_next().is_some() {}
        while let Some(action) = self.queue.poll(self.clock()) {
            match action {
                Action::Call(call) => self.call(call),
                Action::Cancel(call) => {
                    self.sent.entry(call).and_modify(|sent| sent.cancel = None);
                }
                Action::KeepCanary(answer) => {
                    let batch = Arc::clone(&self.batches[&answer.batch]);
                    self.canary = Some(Canary::copy(batch, answer.task, answer.miner));
                }
                Action::Restart(damage) => self.restart(damage),
                Action::Close(batch, result) => self.close(batch, result),
                Action::Barred(uid, bar) => self.report_bar(uid, bar),
            }
        }
        let excused_until = self.queue.excused_until().map(|until| self.instant(until));
        self.setup.excused_until.send_replace(excused_until);
    }

    fn call(&mut self, Call { id, work, limit_ms }: Call) {
        let worker = self.worker.clone();
        let events = self.events.clone();
        let caller = Caller { id, worker, limit: Duration::from_millis(limit_ms), events };
        let (cancel, cancelled) = oneshot::channel();
        match (work.clone(), self.canary.clone()) {
            (Work::Task(answers), _) => {
                let batch = Arc::clone(&self.batches[&answers[0].batch]);
                let miners = answers.iter().map(|answer| answer.miner).collect();
                self.calls.spawn(caller.score(batch, answers[0].task, miners));
            }
            (Work::Fork { answers, concurrency }, _) => {
                let batches = self.batches.clone();
                let kept = Arc::clone(&self.kept);
                let turn = (answers, concurrency);
                self.calls.spawn(caller.score_in_fork(batches, turn, kept, cancelled));
            }
            (Work::Canary, Some(canary)) => drop(self.calls.spawn(caller.score_canary(canary))),
            (Work::Canary, None) => return self.queue.finish(self.clock(), id, Outcome::Unsent),
        }
        self.sent.insert(id, Sent { work, cancel: Some(cancel) });
    }

    fn handle(&mut self, call: u64, event: Event) {
        match event {
            Event::Started => self.queue.started(self.clock(), call),
            Event::Assessed(assessed) => self.record(call, assessed),
            Event::Forked(scores) => scores.into_iter().for_each(|it| self.record_forked(call, it)),
            Event::Ended(outcome, error) => self.finish(call, outcome, error),
        }
    }

    fn record(&mut self, call: u64, assessed: Assessed) {
        let Some(Sent { work, .. }) = self.sent.get(&call) else { return };
        let clock = self.clock();
        // The zeros of a scorer that declares the round void, as when its reference model is down, are
        // no sign of damage, and a restart would not help.
        let is_void = assessed.0.findings.void.is_some();
        for (position, reply) in replies_of(&assessed).into_iter().enumerate() {
            let reply = if is_void && reply == Reply::Score(0) { Reply::NoScore } else { reply };
            self.queue.reply(clock, call, position, reply);
        }

        let answers = work.answers();
        if let Some((first, batch)) =
            answers.first().and_then(|first| Some((first, self.batches.get(&first.batch)?)))
        {
            let miners: Vec<_> = answers.iter().map(|answer| answer.miner).collect();
            batch.record(first.task, &miners, assessed);
        }
    }

    fn record_forked(&mut self, call: u64, ForkScore { position, assessed, error }: ForkScore) {
        let answer = self.sent.get(&call).and_then(|sent| sent.work.answers().get(position));
        let Some(&answer) = answer else { return };
        let reply = if error.is_some() { Reply::Failed } else { replies_of(&assessed)[0] };
        self.queue.reply(self.clock(), call, position, reply);

        let Some(batch) = self.batches.get(&answer.batch) else { return };
        batch.record(answer.task, &[answer.miner], assessed);
        if let Some(error) = error {
            batch.record_raised(answer.task, answer.miner, &error);
        }
    }

    fn finish(&mut self, call: u64, outcome: Outcome, error: Option<ScoreError>) {
        let Some(Sent { work, .. }) = self.sent.remove(&call) else { return };
        self.queue.finish(self.clock(), call, outcome);
        let Some(error) = error else { return };
        let first = work.answers().first();
        let first = first.and_then(|first| Some((first, self.batches.get(&first.batch)?)));

        match (outcome, &work, first) {
            (Outcome::Down(fault), ..) => {
                self.give_up_calls();
                if fault == Fault::Crash {
                    self.report_failure(&format!("the scorer failed: {error}. See the node's log"));
                }
            }
            (Outcome::Refused, Work::Task(answers), Some((first, batch))) if answers.len() == 1 => {
                batch.record_error(first.task, first.miner, &error);
            }
            (Outcome::ForkCrashed, _, Some((first, batch))) => {
                batch.record_crash(first.miner, &error)
            }
            (Outcome::Refused, Work::Fork { .. }, _) => {
                self.report_failure(&format!("the scorer could not fork: {error}"));
            }
            _ => {}
        }
    }

    /// Aborts all calls, or one that is still queued would reach the next process.
    fn give_up_calls(&mut self) {
        self.calls = JoinSet::new();
        self.sent.clear();
        self.setup.went_down.store(true, Ordering::Relaxed);
    }

    fn restart(&mut self, damage: Damage) {
        self.give_up_calls();
        if let Some(text) = damage_text(damage) {
            self.report_failure(&text);
        }
        // A call may be merely slow, and waiting for it can be quicker than loading again.
        let clock = self.clock();
        let is_patient = damage == Damage::Stalled && clock.load_ms > clock.epoch_ms;
        let worker = self.worker.clone();
        self.restarts.spawn(async move {
            if is_patient { worker.unblock().await } else { worker.restart().await }
        });
    }

    fn fail_draw(&mut self, draw: Option<FailedDraw>) {
        let Some(FailedDraw { began, error }) = draw else { return };
        let failure = match error {
            WorkerError::Refused { .. }
            | WorkerError::Malformed { .. }
            | WorkerError::TooLarge { .. } => DrawFailure::Error,
            WorkerError::Timeout { .. } => DrawFailure::Stall { began_at: self.millis(began) },
            _ => return,
        };
        self.queue.fail_draw(self.clock(), failure);
    }

    /// Hands the result of a batch to its job.
    fn close(&mut self, id: u64, counted: BatchResult) {
        self.store_accounts();
        if let Some((batch, reply)) = self.batches.remove(&id).zip(self.replies.remove(&id)) {
            let mut scored = std::mem::take(&mut *batch.scored());
            scored.counted = counted;
            let _ = reply.send(scored);
        }
    }

    fn store_accounts(&self) {
        let bytes = accounts_file::encode(self.queue.accounts());
        if *self.stored.borrow() != bytes {
            self.stored.send_replace(bytes);
        }
    }

    fn report_failure(&self, message: &str) {
        for batch in self.batches.values() {
            batch.scored().is_failure_reported = true;
        }
        self.report(Cause::ScorerFailed, message);
    }

    fn report_bar(&self, uid: u16, bar: Bar) {
        let (cause, hint) = match bar.fault {
            Fault::Crash => (Cause::ScorerFailed, "Check answers before native code reads them"),
            Fault::Stall => (Cause::ScorerSlow, "Limit the scorer's time for each answer"),
        };
        self.report(cause, &format!("uid {uid} is {}. {hint}", bar_text(bar)));
    }

    /// Adds a problem to the round report, in place of an earlier one, which knew less.
    fn report(&self, cause: Cause, message: &str) {
        self.store_accounts();
        let state = self.setup.view.state();
        let track = TrackState::of(&state, self.setup.track);
        let message = track.name().map_or_default(|name| format!("track {name}: ")) + message;
        tracing::warn!(target: LOG, "{message}");
        self.setup.view.rounds().update(state.next_epoch(), |round| {
            if !round.reword(cause, &message) {
                round.problem(cause, message);
            }
        });
    }
}
