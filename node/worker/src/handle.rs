//! The node's handle to a worker: cheap to clone, with one async method per protocol call.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::{Instant, timeout, timeout_at};

use crate::error::WorkerError;
use crate::internal::Assessed;
use crate::isolation::NextRound;
use crate::launch::{Launch, Program, Standby};
use crate::lines::printable;
use crate::process::{self, Assignment, Link};
use crate::protocol::{
    CONCURRENCY_MAX, Caller, DrawnTask, FIELD_ROWS_MAX, Feedback, Findings, Forward, ForwardReply,
    Health, MakeTask, MakeTaskReply, PROBES, Request, Role, SAMPLING, Score, ScoreReply,
    TASK_RANGES, TASKS_PER_CALL_MAX, WorkerInfo,
};
use crate::queue::{Call, CallQueue, CallResult, Chunks, Class};
use crate::spec::{Limits, PayloadLimits, WorkerSpec};
use crate::values::{
    ERROR_CHARS_MAX, bytes, line_bytes, millionths, payload, read, response, unknown_method,
};
use crate::{measures, reasons};

/// Fixed point of one: scores are whole millionths.
pub const SCORE_ONE: i64 = 1_000_000;

/// Where a worker is in its life.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkerState {
    /// The process runs and has not answered `hello` yet.
    Starting,
    /// It takes calls.
    Ready(Arc<WorkerInfo>),
    /// It went down and is restarted after a pause.
    BackOff {
        /// Failures in a row, from 1.
        attempt: u32,
        /// The last one.
        reason: String,
    },
    /// Stopped for good.
    Stopped,
}

/// A task as a validator's worker drew it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MadeTask {
    /// JSON for the miners.
    pub input: Vec<u8>,
    /// JSON for the scorer.
    pub secret: Vec<u8>,
}

/// What one miner answered to a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// Who answered.
    pub uid: u16,
    /// JSON as it arrived, unchecked; `None` if nothing did.
    pub output: Option<Vec<u8>>,
    /// Time from asking to the answer.
    pub latency_ms: u64,
    /// Why nothing did.
    pub error: Option<String>,
}

/// The outcome of scoring one task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scored {
    /// As [`WorkerHandle::score`] returns them.
    pub scores: Vec<Option<i64>>,
    /// What the scorer found; its texts are printable.
    pub findings: Findings,
}

/// Has the session look for abandoned calls once a caller has gone.
struct WakeOnDrop<'a>(&'a CallQueue);

impl Drop for WakeOnDrop<'_> {
    fn drop(&mut self) {
        self.0.wake();
    }
}

/// A worker. Clones are cheap and speak to the same child process.
///
/// The child is killed when the last handle is dropped; [`Self::stop`] lets it finish first.
/// Every method is cancel safe: a call whose future is dropped before it was sent is never sent,
/// and one already sent is cancelled if the worker supports that.
#[derive(Clone, Debug)]
pub struct WorkerHandle {
    shared: Arc<Shared>,
    epoch: Option<u64>,
}

#[derive(Debug)]
struct Shared {
    link: Arc<Link>,
    /// Calls of a round that are queued or with the worker; further ones wait here.
    round_calls: Semaphore,
    assignment: watch::Sender<Assignment>,
    launch: watch::Sender<Launch>,
    state: watch::Receiver<WorkerState>,
    stop: watch::Sender<bool>,
}

impl WorkerHandle {
    /// Starts the child process and the task that owns it. Call from within a tokio runtime.
    ///
    /// Never fails: a command that cannot be started shows as [`WorkerState::BackOff`].
    pub fn spawn(spec: WorkerSpec) -> Self {
        let program = Arc::new(Program::new(spec.command.clone()));
        Self::spawn_as(spec, Launch::Run(program))
    }

    /// As [`Self::spawn`], with `launch` in place of the command, which only names the worker in logs.
    pub fn spawn_as(spec: WorkerSpec, launch: Launch) -> Self {
        let (launch, launched) = watch::channel(launch);
        let round_calls = Semaphore::new(spec.queue_max + CONCURRENCY_MAX as usize);
        let (assignment, assigned) =
            watch::channel(Assignment { role: spec.role, params: spec.params.clone() });
        let link = Arc::new(Link::new(spec));
        let (state_in, state) = watch::channel(WorkerState::Starting);
        let (stop, stop_out) = watch::channel(false);
        let orders = (assigned, launched);
        tokio::spawn(process::supervise(Arc::clone(&link), orders, state_in, stop_out));
        let shared = Arc::new(Shared { link, round_calls, assignment, launch, state, stop });
        Self { shared, epoch: None }
    }

    /// A handle to the same worker that adds the parameter `epoch` to its calls.
    #[must_use]
    pub fn in_epoch(&self, epoch: u64) -> Self {
        Self { shared: Arc::clone(&self.shared), epoch: Some(epoch) }
    }

    pub(crate) fn link(&self) -> &Link {
        &self.shared.link
    }

    fn spec(&self) -> &WorkerSpec {
        &self.shared.link.spec
    }

    /// The time limits it was spawned with.
    pub fn limits(&self) -> &Limits {
        &self.spec().limits
    }

    /// The size limits it was spawned with.
    pub fn payloads(&self) -> PayloadLimits {
        self.spec().payloads
    }

    /// The last line that the running process logged, such as a download's progress.
    pub fn last_line(&self) -> Option<String> {
        self.shared.link.facts().last_line.clone()
    }

    /// How the task types in the worker's last `hello` differ from the subnet's, if they do.
    pub fn task_mismatch(&self) -> Option<String> {
        self.shared.link.facts().task_mismatch.clone()
    }

    /// Why the worker went down, while it is being restarted without having done any work.
    pub fn start_failure(&self) -> Option<String> {
        self.shared.link.facts().start_failure.clone()
    }

    /// When an outside call last crashed or blocked the worker.
    pub fn last_outside_offence(&self) -> Option<Instant> {
        self.shared.link.isolation().last_offence
    }

    /// Whether the worker can make a round's tasks in several calls.
    pub fn makes_task_ranges(&self) -> bool {
        self.has_feature(TASK_RANGES)
    }

    /// Whether the worker named this feature in its last `hello`.
    pub fn has_feature(&self, feature: &str) -> bool {
        self.shared.link.facts().features.has(feature)
    }

    /// Replaces the task's parameters before any later call. A worker that cannot be told is
    /// restarted. Does nothing if they are the same.
    pub fn configure(&self, params: Option<Value>) {
        self.shared.assignment.send_if_modified(|held| {
            let changed = held.params != params;
            held.params = params;
            changed
        });
    }

    /// Restarts the worker in another role. Does nothing if it has this one.
    pub fn set_role(&self, role: Role) {
        self.shared
            .assignment
            .send_if_modified(|held| std::mem::replace(&mut held.role, role) != role);
    }

    /// Ends the running process at once and runs `launch` instead. Does nothing if it is the same.
    pub fn set_launch(&self, launch: Launch) {
        self.shared.launch.send_if_modified(|held| {
            let changed = *held != launch;
            *held = launch;
            changed
        });
    }

    /// Makes the worker usable after calls that were to blame for stopping it. Restarts it if they
    /// take longer than a start does, and skips the pause after a crash.
    #[doc(hidden)]
    pub async fn unblock(self) {
        let due = Instant::now() + self.link().isolation().startup.max(Duration::from_millis(500));
        let mut poll = tokio::time::interval(Duration::from_millis(10));
        let is_busy = || self.link().facts().flights > 0;
        poll.reset();
        while poll.tick().await < due && is_busy() {}
        let is_down = matches!(*self.shared.state.borrow(), WorkerState::BackOff { .. });
        if is_down || is_busy() {
            self.restart().await;
        }
    }

    pub(crate) async fn restart(&self) {
        let mut state = self.state();
        state.mark_unchanged();
        self.shared.launch.send_modify(|_| {});
        let _ = state.changed().await;
    }

    /// What the worker runs, or why it runs nothing.
    pub fn launch(&self) -> Launch {
        self.shared.launch.borrow().clone()
    }

    /// Starts the program of a later [`Self::set_launch`] now, so that it has loaded by then. It gets
    /// no message before its turn. `None` ends such a process.
    pub fn preload(&self, program: Option<Arc<Program>>) {
        let (link, launch) = (&self.shared.link, self.launch());
        let mut standby = link.standby();
        // The supervisor may be about to take it.
        let is_needed =
            |one: &Standby| launch.is(&one.program) || Some(&one.program) == program.as_ref();
        if !standby.as_ref().is_some_and(is_needed) && !*self.shared.stop.borrow() {
            let program = program.filter(|program| !launch.is(program));
            *standby = program.map(|program| Standby::start(link, program));
        }
    }

    /// Says when the worker is needed for a round next, so that outside calls keep out of its way.
    pub fn reserve(&self, round: NextRound) {
        self.shared.link.isolation().reserve(round);
        self.shared.link.queue.wake();
    }

    /// The current state, and its changes.
    pub fn state(&self) -> watch::Receiver<WorkerState> {
        self.shared.state.clone()
    }

    /// Waits until the worker has answered `hello`.
    ///
    /// # Errors
    /// [`WorkerError::NotReady`] when `limit` passes first, with the reason of the last failure;
    /// [`WorkerError::Stopped`].
    pub async fn ready(&self, limit: Duration) -> Result<Arc<WorkerInfo>, WorkerError> {
        let mut state = self.state();
        let settled = state.wait_for(|state| match state {
            WorkerState::Ready(_) => !self.is_being_replaced(),
            WorkerState::Stopped => true,
            WorkerState::Starting | WorkerState::BackOff { .. } => self.refusal().is_some(),
        });
        match timeout(limit, settled).await {
            Ok(Ok(settled)) => match &*settled {
                WorkerState::Ready(info) => Ok(Arc::clone(info)),
                _ => Err(self.refusal().unwrap_or(WorkerError::Stopped)),
            },
            Ok(Err(_)) => Err(WorkerError::Stopped),
            Err(_) => Err(self.not_ready().unwrap_or(WorkerError::Stopped)),
        }
    }

    /// Asks the miner's model for an answer within `limit`, waiting in the queue included.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn forward(
        &self,
        input: Vec<u8>,
        caller: Option<Caller>,
        limit: Duration,
    ) -> Result<Vec<u8>, WorkerError> {
        self.forward_as((Class::Plain, None), input, caller, limit).await
    }

    /// As [`Self::forward`], for a task of a round: a full queue makes it wait instead of fail, and
    /// it is sent again if another call crashes the worker.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`.
    pub async fn forward_until(
        &self,
        input: Vec<u8>,
        caller: Option<Caller>,
        deadline: Instant,
    ) -> Result<Vec<u8>, WorkerError> {
        let (prepare, hotkey) = (self.spec().prepare, self.spec().hotkey.as_deref());
        let own = prepare.zip(hotkey).and_then(|(prepare, hotkey)| prepare(&input, hotkey));
        self.forward_as((Class::Round, None), own.unwrap_or(input), caller, left(deadline)).await
    }

    /// As [`Self::forward`], for a task that belongs to no round. Such calls go last, hold at most
    /// half of the worker's slots, and yield to a round given to [`Self::reserve`].
    ///
    /// # Errors
    /// Any [`WorkerError`]; `Throttled` if an earlier call of this caller took the worker down.
    pub async fn forward_outside(
        &self,
        input: Vec<u8>,
        caller: Option<Caller>,
        limit: Duration,
    ) -> Result<Vec<u8>, WorkerError> {
        self.forward_streamed(input, caller, limit, None).await
    }

    /// As [`Self::forward_outside`]. A worker that can stream also sends its output to `chunks` as it
    /// goes; the call fails if that channel is full.
    ///
    /// # Errors
    /// As [`Self::forward_outside`].
    pub async fn forward_streamed(
        &self,
        input: Vec<u8>,
        caller: Option<Caller>,
        limit: Duration,
        chunks: Option<mpsc::Sender<Box<RawValue>>>,
    ) -> Result<Vec<u8>, WorkerError> {
        if let Some(wait) = self.shared.link.isolation().throttled(caller.as_ref(), Instant::now())
        {
            return Err(WorkerError::Throttled { wait });
        }
        let chunks = chunks.map(|sender| Chunks { sender, bytes: 0 });
        self.forward_as((Class::Outside, chunks), input, caller, limit).await
    }

    async fn forward_as(
        &self,
        (class, chunks): (Class, Option<Chunks>),
        input: Vec<u8>,
        caller: Option<Caller>,
        limit: Duration,
    ) -> Result<Vec<u8>, WorkerError> {
        let input = payload("the input", input, self.payloads().input)?;
        let call = Forward { task: String::new(), input, caller, deadline_ms: 0 };
        let reply = self.call(Request::Forward(call), limit, class, chunks).await?;
        let reply: ForwardReply = read("forward", &reply)?;
        bytes("the output", reply.output, self.payloads().output)
    }

    /// Draws the `n` tasks of a round from `seed`.
    ///
    /// # Errors
    /// Any [`WorkerError`]; [`WorkerError::Malformed`] unless there are exactly `n`.
    pub async fn make_tasks(
        &self,
        seed: [u8; 32],
        round: u64,
        n: u32,
    ) -> Result<Vec<MadeTask>, WorkerError> {
        self.make_tasks_as(Class::Plain, (seed, round), 0..n, self.limits().make_task).await
    }

    /// Draws some tasks of a round by `deadline`. The range must begin at 0 unless
    /// [`Self::makes_task_ranges`].
    ///
    /// # Errors
    /// As [`Self::make_tasks`], but never `Busy`.
    pub async fn make_tasks_until(
        &self,
        seed: [u8; 32],
        round: u64,
        tasks: Range<u32>,
        deadline: Instant,
    ) -> Result<Vec<MadeTask>, WorkerError> {
        self.make_tasks_as(Class::Round, (seed, round), tasks, left(deadline)).await
    }

    async fn make_tasks_as(
        &self,
        class: Class,
        (seed, round): ([u8; 32], u64),
        tasks: Range<u32>,
        limit: Duration,
    ) -> Result<Vec<MadeTask>, WorkerError> {
        let n = tasks.end.saturating_sub(tasks.start).min(TASKS_PER_CALL_MAX);
        let call = MakeTask { seed: hex::encode(seed), round, n };
        let request = Request::MakeTask { call, start: (tasks.start > 0).then_some(tasks.start) };
        let reply: MakeTaskReply = self.ask(request, limit, class).await?;
        if u32::try_from(reply.tasks.len()) != Ok(n) {
            let what = format!("{} tasks instead of {n}", reply.tasks.len());
            return Err(WorkerError::Malformed { method: "make_task", what });
        }
        let limits = self.payloads();
        let drawn = |task: DrawnTask| {
            let input = bytes("a task's input", task.input, limits.input)?;
            Ok(MadeTask { input, secret: bytes("a task's secret", task.secret, limits.secret())? })
        };
        reply.tasks.into_iter().map(drawn).collect()
    }

    /// Judges the answers to one task: millionths from 0 to [`SCORE_ONE`] in the order of
    /// `answers`, `None` where the scorer says nothing or no number from 0 to 1.
    ///
    /// An output that is not JSON or too long reaches the scorer as no output, so no miner can
    /// spoil the call for the others. Answers that do not fit one line go in several calls.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn score(
        &self,
        input: Vec<u8>,
        secret: Vec<u8>,
        answers: Vec<Answer>,
    ) -> Result<Vec<Option<i64>>, WorkerError> {
        let answers = answers.into_iter().map(|answer| (None, answer)).collect();
        Ok(self.score_as(None, MadeTask { input, secret }, answers).await?.0.scores)
    }

    /// As [`Self::score`] by `deadline`, with the hotkey of each answer's miner.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`.
    pub async fn score_until(
        &self,
        task: MadeTask,
        answers: Vec<(String, Answer)>,
        deadline: Instant,
    ) -> Result<Scored, WorkerError> {
        Ok(self.score_with_reasons(task, answers, deadline).await?.0)
    }

    /// As [`Self::score_until`], with the reason that each answer's miner may be told: why its answer
    /// did not reach the scorer, or else the scorer's.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`.
    pub async fn score_with_reasons(
        &self,
        task: MadeTask,
        answers: Vec<(String, Answer)>,
        deadline: Instant,
    ) -> Result<(Scored, Vec<Option<String>>), WorkerError> {
        let (scored, reasons, _) = self.assess(task, answers, deadline).await?;
        Ok((scored, reasons))
    }

    /// As [`Self::score_with_reasons`], with each answer's metrics.
    #[doc(hidden)]
    pub async fn assess(
        &self,
        task: MadeTask,
        answers: Vec<(String, Answer)>,
        deadline: Instant,
    ) -> Result<Assessed, WorkerError> {
        let answers = answers.into_iter().map(|(hotkey, answer)| (Some(hotkey), answer)).collect();
        self.score_as(Some(deadline), task, answers).await
    }

    async fn score_as(
        &self,
        deadline: Option<Instant>,
        task: MadeTask,
        answers: Vec<(Option<String>, Answer)>,
    ) -> Result<Assessed, WorkerError> {
        let limits = self.payloads();
        let input = payload("the input", task.input, limits.input)?;
        let secret = payload("the secret", task.secret, limits.secret())?;
        // 4 KiB for the frame of the call; the rest always holds one answer.
        let room = limits.line() - 4_096 - input.get().len() - secret.get().len();
        let (mut all, mut all_reasons, mut all_metrics) = Assessed::default();
        let answers = answers.into_iter();
        let mut answers = answers.map(|(key, one)| response(key, one, limits.output)).peekable();
        while answers.peek().is_some() {
            let mut responses = Vec::new();
            let mut used = 0;
            while let Some(next) = answers.next_if(|next| used + line_bytes(next) <= room) {
                used += line_bytes(&next);
                responses.push(next);
            }
            let (input, secret) = (input.clone(), secret.clone());
            let errors: Vec<_> = responses.iter().map(|one| one.error.clone()).collect();
            let call = Score { task: String::new(), input, secret, responses };
            let (Scored { scores, findings }, reasons, metrics) =
                self.score_once(call, deadline).await?;
            all_metrics.extend(metrics);
            all_reasons.extend(errors.into_iter().zip(reasons).map(|(error, why)| error.or(why)));
            all.scores.extend(scores);
            all.findings.rejected.extend(findings.rejected);
            all.findings.void = all.findings.void.or(findings.void);
        }
        Ok((all, all_reasons, all_metrics))
    }

    async fn score_once(
        &self,
        call: Score,
        deadline: Option<Instant>,
    ) -> Result<Assessed, WorkerError> {
        let asked = call.responses.len();
        let (limit, class) = deadline
            .map_or((self.limits().score, Class::Plain), |deadline| (left(deadline), Class::Round));
        let result = self.call(Request::Score(call), limit, class, None).await?;
        let reply: ScoreReply = read("score", &result)?;
        if reply.scores.len() != asked {
            let what = format!("{} scores for {asked} responses", reply.scores.len());
            return Err(WorkerError::Malformed { method: "score", what });
        }
        if let Some(notes) = reply.notes {
            let notes = printable(notes.as_bytes(), ERROR_CHARS_MAX);
            let worker = self.spec().label();
            tracing::debug!(target: "ganglion::worker::handle", worker, notes, "scored");
        }
        // Older scorers may use these names for something else.
        let mut findings: Findings = match self.has_feature(SAMPLING) || self.has_feature(PROBES) {
            true => read("score", &result)?,
            false => Findings::default(),
        };
        let reasons = findings.rejected.iter_mut().map(|one| &mut one.reason);
        reasons
            .chain(&mut findings.void)
            .for_each(|text| *text = printable(text.as_bytes(), ERROR_CHARS_MAX));
        let scores = reply.scores.iter().map(|score| millionths(score.get())).collect();
        let metrics = measures::of_reply(&result, asked);
        Ok((Scored { scores, findings }, reasons::of_reply(&result, asked), metrics))
    }

    /// Tells the worker how its epoch went. A worker without `feedback` is content not to know.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn feedback(&self, feedback: Feedback) -> Result<(), WorkerError> {
        self.feedback_with_scores(feedback, None).await
    }

    /// As [`Self::feedback`], with the parameter `latest_scores`.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn feedback_with_scores(
        &self,
        mut feedback: Feedback,
        latest_scores: Option<Value>,
    ) -> Result<(), WorkerError> {
        if feedback.field.len() > FIELD_ROWS_MAX {
            feedback.field.sort_by_key(|row| (row.rank, row.uid));
            feedback.field.truncate(FIELD_ROWS_MAX);
        }
        let limit = self.limits().feedback;
        match self
            .call(Request::Feedback { feedback, latest_scores }, limit, Class::Plain, None)
            .await
        {
            Ok(_) => Ok(()),
            Err(error) if unknown_method(&error) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Asks the worker whether it can serve. One without `health` that answers at all is well.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn health(&self) -> Result<Health, WorkerError> {
        match self.ask(Request::Health {}, self.limits().health, Class::Plain).await {
            Err(error) if unknown_method(&error) => Ok(Health { ok: true, message: None }),
            other => other,
        }
    }

    /// Ends the worker for good: closes its stdin, waits `limits.stop`, then kills it.
    /// Returns when the process is gone.
    pub async fn stop(&self) {
        self.shared.stop.send_replace(true);
        // An error means the owning task is gone, and with it the process.
        let _ = self.state().wait_for(|state| *state == WorkerState::Stopped).await;
    }

    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        request: Request,
        limit: Duration,
        class: Class,
    ) -> Result<T, WorkerError> {
        let method = request.method();
        read(method, &self.call(request, limit, class, None).await?)
    }

    pub(crate) async fn call(
        &self,
        request: Request,
        limit: Duration,
        class: Class,
        chunks: Option<Chunks>,
    ) -> CallResult {
        let method = request.method();
        let started = Instant::now();
        let result = self.call_unmeasured(request, started + limit, limit, (class, chunks)).await;
        let label = result.as_ref().map_or_else(WorkerError::label, |_| "ok");
        metrics::counter!("ganglion_worker_calls_total", "method" => method, "result" => label)
            .increment(1);
        metrics::histogram!("ganglion_worker_call_seconds", "method" => method)
            .record(started.elapsed().as_secs_f64());
        result
    }

    async fn call_unmeasured(
        &self,
        request: Request,
        deadline: Instant,
        limit: Duration,
        (class, chunks): (Class, Option<Chunks>),
    ) -> CallResult {
        let method = request.method();
        self.refusal().map_or(Ok(()), Err)?;
        let answered = async {
            let _permit = match class {
                Class::Round => self.shared.round_calls.acquire().await.ok(),
                Class::Plain | Class::Outside => None,
            };
            // Declared first, so that it is dropped after the receiver.
            let _wake = WakeOnDrop(&self.shared.link.queue);
            let (reply, result) = oneshot::channel();
            let call = Call::new(request, deadline, class, reply);
            self.shared.link.queue.push(Call { chunks, epoch: self.epoch, ..call })?;
            // An error means that the owning task is gone.
            result.await.unwrap_or(Err(WorkerError::Stopped))
        };
        match timeout_at(deadline, answered).await {
            Ok(result) => result,
            Err(_) => Err(self.not_ready().unwrap_or(WorkerError::Timeout { method, limit })),
        }
    }

    fn is_being_replaced(&self) -> bool {
        let running = self.shared.link.facts().program.clone();
        !running.is_some_and(|program| self.launch().is(&program))
    }

    fn refusal(&self) -> Option<WorkerError> {
        let Launch::Refuse(reason) = self.launch() else { return None };
        Some(WorkerError::NotReady { reason })
    }

    /// Why the worker takes no calls just now, if it takes none.
    fn not_ready(&self) -> Option<WorkerError> {
        let reason = match &*self.shared.state.borrow() {
            WorkerState::Ready(_) => return None,
            WorkerState::Stopped => return Some(WorkerError::Stopped),
            WorkerState::Starting => "it has not answered hello yet".to_owned(),
            WorkerState::BackOff { attempt, reason } => format!("failure {attempt}: {reason}"),
        };
        Some(WorkerError::NotReady { reason })
    }
}

fn left(deadline: Instant) -> Duration {
    deadline.saturating_duration_since(Instant::now())
}

/// Shows as 0 what has not happened yet. Call once, after the recorder is installed.
pub fn begin_metrics() {
    // The first time is an increase only if there was a 0 before it.
    metrics::counter!("ganglion_worker_restarts_total").increment(0);
    for result in ["ok", "timeout"] {
        for method in ["forward", "make_task", "score"] {
            metrics::counter!("ganglion_worker_calls_total", "method" => method, "result" => result)
                .increment(0);
        }
    }
}
