//! One run of a worker process: sends it calls and routes each reply to its caller.
//!
//! A call that times out returns to its caller at once, but keeps its slot until the worker answers it
//! or counts as hung, so a worker never has more calls in flight than it asked for.

mod blocking;
mod health_check;
mod streams;

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep_until, timeout};

use crate::child::{Child, PipeEvent};
use crate::error::WorkerError;
use crate::handle::WorkerState;
use crate::health::HealthChecks;
use crate::launch::{Launch, Program, Standby};
use crate::lines::{LineError, Overflow, printable};
use crate::process::{Assignment, Link, stopped};
use crate::protocol::{
    CONCURRENCY_MAX, CONFIGURE, Hello, Line, Log, MakeTask, PROTOCOL, Request, RequestLine,
    RequestParams, Role, RpcError, STREAM, WorkerInfo, checked,
};
use crate::queue::{Call, CallResult, Class};
use crate::{NO_ANSWER, TestData};

/// Maximum number of characters of worker output quoted in an error or the log.
const QUOTE_CHARS_MAX: usize = 300;
const TRACK_CHANGED: &str = "its track changed";

/// The reason why a worker process ended, and the responsible party.
pub(crate) struct Down {
    pub(crate) reason: String,
    pub(crate) blame: Blame,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Blame {
    /// The worker failed. `served` is set if it had worked before, which resets the backoff.
    Worker { served: bool },
    /// An external call crashed or blocked the worker.
    External,
    /// The worker must restart with other parameters, in another role, or as another program.
    Nobody,
}

/// A call that was sent to the worker and awaits its reply.
struct InFlight {
    call: Call,
    sent: Instant,
    /// For an external call, the time from which it would delay a round.
    cutoff: Option<Instant>,
    /// The epoch of a round that the call may go on blocking, because a restart would take too long.
    tolerated_in: Option<u64>,
    /// Whether a round task was answered in time despite the call. The call then only slows the worker.
    is_overtaken: bool,
    /// When `cancel` was sent for the call.
    cancelled: Option<Instant>,
}

pub(crate) struct Session {
    link: Arc<Link>,
    child: Child,
    assignment: watch::Receiver<Assignment>,
    role: Role,
    track: Option<String>,
    task: String,
    data: Option<TestData>,
    in_flight: BTreeMap<u64, InFlight>,
    next_id: u64,
    concurrency: usize,
    ready_at: Option<Instant>,
    /// When the worker last answered a round call.
    served_at: Option<Instant>,
    reconfiguring: bool,
    checks: HealthChecks,
    pending_check: Option<health_check::PendingCheck>,
}

impl Session {
    pub(crate) fn start(
        link: &Arc<Link>,
        program: &Program,
        assignment: watch::Receiver<Assignment>,
    ) -> std::io::Result<Self> {
        let standby = link.standby().take_if(|standby| *standby.program == *program);
        let child = standby.and_then(Standby::into_child);
        Ok(Self {
            link: Arc::clone(link),
            child: child.map_or_else(|| Child::spawn(link, program), Ok)?,
            assignment,
            role: link.spec.role,
            track: None,
            task: link.spec.task.clone(),
            data: program.data.clone(),
            in_flight: BTreeMap::new(),
            next_id: 1,
            concurrency: 1,
            ready_at: None,
            served_at: None,
            reconfiguring: false,
            checks: HealthChecks::new(Instant::now()),
            pending_check: None,
        })
    }

    /// Serves calls until the process ends. Returns the reason, or `None` if a stop was requested.
    pub(crate) async fn run(
        mut self,
        state: &watch::Sender<WorkerState>,
        stop: &mut watch::Receiver<bool>,
        launch: &mut watch::Receiver<Launch>,
    ) -> Option<Down> {
        let program = self.link.status().program.clone();
        let mut is_blocked = false;
        let reason = tokio::select! {
            biased;
            gracefully = stopped(stop) => {
                // Dropping the calls makes their callers see `WorkerError::Stopped`.
                self.in_flight.clear();
                self.child.end(gracefully).await;
                return None;
            }
            Ok(()) = launch.changed() => {
                self.reconfiguring = true;
                let has_switched = self.track != self.assignment.borrow().track.name;
                is_blocked = !has_switched && program.is_some_and(|program| launch.borrow().is(&program));
                if is_blocked {
                    "a call blocked it, or left it unusable".to_owned()
                } else if has_switched {
                    TRACK_CHANGED.to_owned()
                } else {
                    "its program is replaced or withdrawn".to_owned()
                }
            }
            reason = self.drive(state) => reason,
        };

        let blame = self.blame();
        let in_flight = std::mem::take(&mut self.in_flight);
        self.link.status().in_flight = 0;
        self.link.status().round_due = None;
        self.child.end(blame == Blame::Nobody && !is_blocked).await;
        fail_or_requeue(&self.link, in_flight, &reason, blame);
        Some(Down { reason, blame })
    }

    fn external(&self) -> impl Iterator<Item = &InFlight> {
        self.in_flight.values().filter(|flight| flight.call.class == Class::External)
    }

    /// The calls that count against the worker's concurrency. A fork does not, so that a miner's turn
    /// cannot hold up the drawing of tasks.
    fn used_slots(&self) -> usize {
        let requests = self.in_flight.values().map(|flight| &flight.call.request);
        requests.filter(|request| !matches!(request, Request::ScoreMiner(_))).count()
    }

    fn blame(&self) -> Blame {
        if self.reconfiguring || self.crashed_on_check() {
            return Blame::Nobody;
        }
        if self.external().next().is_some() {
            self.throttle_external();
            return Blame::External;
        }
        let was_stable =
            self.ready_at.is_some_and(|at| at.elapsed() > self.link.spec.limits.back_off_max);
        Blame::Worker { served: was_stable || self.served_at.is_some() }
    }

    /// Serves calls until the process must be restarted, and returns the reason.
    async fn drive(&mut self, state: &watch::Sender<WorkerState>) -> String {
        match self.handshake().await {
            Ok(info) => state.send_replace(WorkerState::Ready(Arc::new(info))),
            Err(reason) => return reason,
        };
        loop {
            if let Err(reason) = self.step().await {
                return reason;
            }
        }
    }

    async fn step(&mut self) -> Result<(), String> {
        self.cancel_abandoned();
        // New parameters wait for the calls in flight, unless one is external, and block new calls.
        let reassigned = self.assignment.has_changed().unwrap_or(false);
        if reassigned && (self.in_flight.is_empty() || self.external().next().is_some()) {
            return self.configure().await;
        }
        let check_at = if reassigned { None } else { self.check_health()? };
        let closed_until = if reassigned { None } else { self.send_queued() };
        self.link.status().in_flight = self.in_flight.len();
        let round = self.in_flight.values().filter(|flight| flight.call.class == Class::Round);
        self.link.status().round_due = round.map(|flight| flight.call.deadline).min();
        let blocked_at = self.blocked_at();
        let hung_at = self.hung_at();
        tokio::select! {
            pipes = self.child.pump() => self.on_pipes(pipes).await?,
            () = self.link.queue.added() => {}
            () = until(closed_until) => {}
            () = until(check_at) => {}
            Ok(()) = self.assignment.changed(), if !reassigned => self.assignment.mark_changed(),
            () = until(blocked_at) => self.on_blocked()?,
            () = until(hung_at) => return Err(self.hung()),
        }
        Ok(())
    }

    async fn handshake(&mut self) -> Result<WorkerInfo, String> {
        let link = Arc::clone(&self.link);
        let started = Instant::now();
        let spec = &link.spec;
        let Assignment { role, track } = self.assignment.borrow_and_update().clone();
        self.role = role;
        self.track.clone_from(&track.name);

        let mut dir = spec.dir_for_hello();
        if track.has_own_dir
            && let Some((dir, name)) = dir.as_mut().zip(track.name.as_ref())
        {
            dir.push(format!("track-{name}"));
            std::fs::create_dir_all(dir)
                .map_err(|error| format!("its directory cannot be created: {error}"))?;
        }

        let is_first = role == Role::Validator && track.name.is_some() && !track.has_own_dir;
        if role != Role::Validator {
            self.data = None;
        }
        let data = self.data.as_ref().map(|data| data.links.as_ref().unwrap_or(&data.path).clone());
        let hello = Hello {
            protocol: PROTOCOL,
            role,
            subnet: spec.subnet.clone(),
            task: if spec.task.is_empty() {
                crate::protocol::ANY_TASK.into()
            } else {
                spec.task.clone()
            },
            dir,
            hotkey: spec.hotkey.clone(),
            params: track.params,
            max_input_bytes: Some(spec.payloads.input),
            max_output_bytes: Some(spec.payloads.output),
            max_line_bytes: Some(spec.payloads.line()),
            track: track.name,
            is_first,
            data,
            is_strict: spec.is_strict,
            is_timed: role == Role::Validator,
        };
        let result = self.exchange(Request::Hello(hello)).await?;
        let info = self.on_hello(&result)?;
        link.isolation().startup = started.elapsed();
        self.ready_at = Some(Instant::now());
        self.concurrency = info.max_concurrency as usize;
        tracing::info!(
            target: "ganglion::worker::process",
            worker = spec.label(), track = self.track, model = %info.name, version = %info.version,
            "worker is ready"
        );
        Ok(info)
    }

    fn on_hello(&mut self, result: &str) -> Result<WorkerInfo, String> {
        let mut info: WorkerInfo = serde_json::from_str(result)
            .map_err(|source| format!("its reply to hello is malformed: {source}"))?;
        if self.task.is_empty() {
            self.task = info.tasks.first().cloned().unwrap_or_default();
        }

        let mut status = self.link.status();
        status.features = serde_json::from_str(result).unwrap_or_default();
        status.withholds_texts = self.data.as_ref().is_some_and(|data| data.withholds_texts);
        status.task_mismatch = (!info.tasks.contains(&self.task)).then(|| {
            let named = printable(info.tasks.join(", ").as_bytes(), QUOTE_CHARS_MAX);
            format!("it serves [{named}], this subnet's task is {}", self.task)
        });
        if let Some(mismatch) = &status.task_mismatch {
            return Err(mismatch.clone());
        }

        status.start_failure = None;
        info.name = printable(info.name.as_bytes(), 64);
        info.version = printable(info.version.as_bytes(), 32);
        info.tasks.iter_mut().for_each(|task| *task = printable(task.as_bytes(), QUOTE_CHARS_MAX));
        info.max_concurrency = info.max_concurrency.clamp(1, CONCURRENCY_MAX);
        Ok(info)
    }

    /// Sends the worker its new parameters. On an error, the worker is restarted with them instead.
    async fn configure(&mut self) -> Result<(), String> {
        let Assignment { role, track } = self.assignment.borrow_and_update().clone();
        self.reconfiguring = true;
        if role != self.role {
            return Err("the node's role changed".into());
        }
        if track.name != self.track {
            return Err(TRACK_CHANGED.into());
        }
        if !self.link.status().features.has(CONFIGURE) {
            return Err("the task's parameters changed, and it does not offer configure".into());
        }
        if !self.in_flight.is_empty() {
            return Err("the task's parameters changed while an external call was running".into());
        }
        // The worker may load another model, so discard any pending health check.
        self.pending_check = None;
        self.checks = HealthChecks::new(Instant::now());
        self.exchange(Request::Configure { params: track.params }).await?;
        self.reconfiguring = false;
        Ok(())
    }

    /// Makes a call that may load a model, and sends no other until it is answered.
    async fn exchange(&mut self, request: Request) -> Result<String, String> {
        let method = request.method();
        let limit = self.link.spec.limits.hello;
        let (reply, mut result) = oneshot::channel();
        self.send(Call::new(request, Instant::now() + limit, Class::Internal, reply), None);
        let answered = async {
            loop {
                match result.try_recv() {
                    Ok(result) => return Ok::<_, String>(result),
                    Err(_) => {
                        let pipes = self.child.pump().await;
                        self.on_pipes(pipes).await?;
                    }
                }
            }
        };
        let late = |_| format!("it {NO_ANSWER} {method} within {limit:?}");
        timeout(limit, answered).await.map_err(late)??.map_err(|error| match error {
            WorkerError::Refused { error, .. } => format!("it refused {method}: {error}"),
            other => other.to_string(),
        })
    }

    /// Sends queued calls while the pipe is free and the worker has capacity. Returns when to retry
    /// external calls that are deferred for a round.
    fn send_queued(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let (closed_until, cutoff) = match self.concurrency {
            1 => {
                let isolation = self.link.isolation();
                for flight in self.in_flight.values_mut() {
                    if flight.call.class == Class::External && flight.cutoff.is_none() {
                        flight.cutoff = isolation.cutoff_for_running_call(now);
                    }
                }
                (isolation.closed_until(now), isolation.cutoff(now))
            }
            _ => (None, None),
        };
        let is_checked = self.is_being_checked(now);
        while !self.child.is_writing()
            && self.used_slots() + usize::from(is_checked) < self.concurrency
            && !self.in_flight.values().any(|flight| flight.call.suspect)
        {
            let external = self.external().count();
            let open = closed_until.is_none()
                && external < (self.concurrency / 2).max(1)
                && !(is_checked && self.checks.is_confirming());
            let Some(call) = self.link.queue.pop(self.in_flight.len() == external, open) else {
                break;
            };
            let cutoff = if call.class == Class::External { cutoff } else { None };
            self.send(call, cutoff);
        }
        closed_until
    }

    /// Serializes a call, queues it for the worker's stdin, and marks it as in flight.
    fn send(&mut self, mut call: Call, cutoff: Option<Instant>) {
        let sent = Instant::now();
        // The call keeps its public seed, because it may be sent again.
        let mut reseeded = None;
        match &mut call.request {
            Request::MakeTask { call, start } => {
                let seed = self.data.as_ref().and_then(|data| data.secret_seed(&call.seed));
                let call = seed.map(|seed| MakeTask { seed, ..*call });
                reseeded = call.map(|call| Request::MakeTask { call, start: *start });
            }
            Request::Forward(forward) => {
                let deadline = cutoff.map_or(call.deadline, |cutoff| cutoff.min(call.deadline));
                let left = deadline.saturating_duration_since(sent).as_millis();
                forward.deadline_ms = u64::try_from(left).unwrap_or(u64::MAX);
                forward.task.clone_from(&self.task);
            }
            Request::ScoreMiner(turn) => {
                let left = call.deadline.saturating_duration_since(sent).as_millis();
                turn.deadline_ms = u64::try_from(left).unwrap_or(u64::MAX);
            }
            Request::Score(score) => score.task.clone_from(&self.task),
            Request::StartEpisode { task, .. } => task.clone_from(&self.task),
            _ => {}
        }
        let stream = call.chunks.is_some() && self.link.status().features.has(STREAM);
        let request = reseeded.as_ref().unwrap_or(&call.request);
        let params = RequestParams { request, stream, epoch: call.epoch };
        let method = call.request.method();
        let line = RequestLine { jsonrpc: "2.0", id: self.next_id, method, params };
        let bytes_max = self.link.spec.payloads.line();
        let error = match serde_json::to_vec(&line) {
            Ok(line) if line.len() <= bytes_max => {
                self.child.write(line);
                // Free the answers, which are most of a round's memory, and are never resent.
                match &mut call.request {
                    Request::Score(score) => score.responses = Vec::new(),
                    Request::ScoreMiner(turn) => {
                        turn.answers.drain(..).for_each(|answer| self.child.write(answer.into()));
                    }
                    _ => {}
                }
                let flight = InFlight {
                    call,
                    sent,
                    cutoff,
                    tolerated_in: None,
                    is_overtaken: false,
                    cancelled: None,
                };
                self.in_flight.insert(self.next_id, flight);
                self.next_id += 1;
                self.note_overlap();
                return self.fit_line_limit();
            }
            Ok(line) => WorkerError::TooLarge { what: "the call", bytes: line.len(), bytes_max },
            Err(_) => WorkerError::NotJson { what: "the call" },
        };
        let _ = call.reply.send(Err(error));
    }

    /// Adjusts the line limit to the `make_task` calls in flight, whose replies contain many tasks.
    fn fit_line_limit(&mut self) {
        let tasks = self.in_flight.values().filter_map(|flight| match &flight.call.request {
            Request::MakeTask { call, .. } => Some(call.n),
            _ => None,
        });
        self.child.stdout.bytes_max = self.link.spec.payloads.tasks_line(tasks.max().unwrap_or(0));
    }

    /// Handles a pipe event. An error is the reason to restart the process.
    async fn on_pipes(&mut self, pipes: PipeEvent) -> Result<(), String> {
        match pipes {
            PipeEvent::Wrote => Ok(()),
            PipeEvent::Read(Ok(Some(line))) => self.on_line(&line),
            PipeEvent::Read(Ok(None)) => Err(self.child.exit_reason("it closed its stdout").await),
            PipeEvent::Read(Err(LineError::TooLong(overflow))) => self.on_overflow(&overflow),
            PipeEvent::Read(Err(LineError::Io(source))) => {
                Err(format!("reading its stdout failed: {source}"))
            }
            PipeEvent::StdinClosed => Err(self.child.exit_reason("it closed its stdin").await),
        }
    }

    /// Fails the call whose reply was too long. If its id cannot be found, the worker is restarted.
    fn on_overflow(&mut self, overflow: &Overflow) -> Result<(), String> {
        let line_max = self.child.stdout.bytes_max;
        let found = overflow.id().and_then(|id| Some((id, self.in_flight.get(&id)?)));
        let Some((id, flight)) = found else {
            return Err(format!("it wrote a line of more than {line_max} bytes"));
        };
        let (what, bytes_max) = match flight.call.request {
            Request::Forward(_) => ("the output", self.link.spec.payloads.output),
            _ => ("the reply", line_max),
        };
        self.reply(id, |_| Err(WorkerError::TooLarge { what, bytes: overflow.bytes, bytes_max }));
        Ok(())
    }

    fn on_line(&mut self, line: &[u8]) -> Result<(), String> {
        if line.iter().all(u8::is_ascii_whitespace) {
            return Ok(());
        }
        let Some(parsed) = Line::read(line) else {
            let quote = printable(line, QUOTE_CHARS_MAX);
            return Err(format!(
                "it wrote a line to stdout that is not JSON-RPC (print to stderr instead): {quote}"
            ));
        };
        if let Some(method) = parsed.method {
            self.on_notification(&method, parsed.params.unwrap_or_default());
            return Ok(());
        }

        let id = parsed.id.map_or("none", |id| id.get());
        let error = parsed.error.map(|error| {
            RpcError::new(error.code, printable(error.message.as_bytes(), QUOTE_CHARS_MAX))
        });
        let Some(number) = id.parse::<u64>().ok().filter(|number| *number < self.next_id) else {
            let quote = printable(id.as_bytes(), 40);
            let why = error.map_or_default(|error| format!(": {}", error.message));
            return Err(format!("it answered a call that was never made, id {quote}{why}"));
        };

        if let Some(pending_check) =
            self.pending_check.take_if(|pending_check| pending_check.id == number)
        {
            return self.on_health(&pending_check, parsed.result);
        }

        let result = match (parsed.result, error) {
            (_, Some(error)) => Err(error),
            (Some(result), None) => Ok(result),
            (None, None) => {
                return Err(format!(
                    "its answer to call {number} has neither a result nor an error"
                ));
            }
        };
        self.reply(number, |method| {
            let result = result.map_err(|error| WorkerError::Refused { method, error })?;
            checked(result)
                .map_err(|error| WorkerError::Malformed { method, what: format!("it {error}") })
        });
        Ok(())
    }

    /// Completes a call. A duplicate reply is ignored.
    fn reply(&mut self, id: u64, result: impl FnOnce(&'static str) -> CallResult) {
        let Some(InFlight { call, sent, .. }) = self.in_flight.remove(&id) else { return };
        let method = call.request.method();
        if call.class == Class::Round {
            self.served_at = Some(Instant::now());
            if self.external().all(|flight| flight.sent > sent) {
                self.link.isolation().answered(sent.elapsed());
            }
        }
        if matches!(call.request, Request::MakeTask { .. }) {
            self.fit_line_limit();
        }
        let result = result(method);
        if result.is_ok() && Instant::now() < call.deadline {
            self.note_answered(id, &call);
        }
        if call.class == Class::External && result.is_err() && self.checks.culprit.is_none() {
            self.checks.culprit = call.caller().cloned();
        }
        self.note_overlap();
        if call.reply.send(result).is_err() {
            metrics::counter!("ganglion_worker_calls_total", "method" => method, "result" => "late")
                .increment(1);
        }
    }

    fn on_notification(&mut self, method: &str, params: &[u8]) {
        if method == "chunk" {
            return self.on_chunk(params);
        }
        // Ignore unknown notifications, which later protocol versions may define.
        if method == "log"
            && let Ok(log) = serde_json::from_slice::<Log>(params)
        {
            let message = printable(log.message.as_bytes(), QUOTE_CHARS_MAX);
            self.child.log_limiter.log(&log.level, &message);
            self.link.status().last_line = Some(message);
        }
    }

    /// Returns when the worker counts as hung. External callers choose their own deadline, so their
    /// calls get at least the usual task time, and are ignored while a round call is in flight.
    fn hung_at(&self) -> Option<Instant> {
        let in_round = self.in_flight.values().any(|flight| flight.call.class == Class::Round);
        let min_external_timeout = self.link.isolation().min_external_timeout();
        let due = self.in_flight.values().filter_map(|flight| match flight.call.class {
            Class::External => {
                (!in_round).then(|| flight.call.deadline.max(flight.sent + min_external_timeout))
            }
            Class::Internal | Class::Round => Some(flight.call.deadline),
        });
        Some(due.min()? + self.link.spec.limits.hung)
    }

    /// Describes a hang. One hung call justifies a restart, since it keeps its slot and usually the
    /// CPU or GPU.
    fn hung(&self) -> String {
        let oldest = self.in_flight.values().min_by_key(|flight| flight.call.deadline);
        format!(
            "it hung: no answer to {} even {:?} after its deadline",
            oldest.map_or("a call", |flight| flight.call.request.method()),
            self.link.spec.limits.hung
        )
    }
}

/// Sleeps until `moment`, or forever if it is `None`.
async fn until(moment: Option<Instant>) {
    match moment {
        Some(moment) => sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

/// Fails or requeues the calls that were in flight when a process ended. A round task is resent
/// unless it is known to be the cause. A possible cause is resent alone, so that a second crash
/// fails no other call.
fn fail_or_requeue(link: &Link, in_flight: BTreeMap<u64, InFlight>, reason: &str, blame: Blame) {
    let suspect = matches!(blame, Blame::Worker { .. });
    let is_sole_suspect = suspect && in_flight.len() == 1;
    for InFlight { call, .. } in in_flight.into_values().rev() {
        let repeatable = call.class == Class::Round
            && !matches!(
                call.request,
                Request::Score(_)
                    | Request::KeepTask { .. }
                    | Request::ScoreMiner(_)
                    | Request::Step { .. }
            );
        if repeatable && !is_sole_suspect {
            link.queue.push_front(Call { suspect, ..call });
        } else {
            // Sending fails only if the caller has stopped waiting.
            let _ = call.reply.send(Err(WorkerError::WentDown { reason: reason.to_owned() }));
        }
    }
}
