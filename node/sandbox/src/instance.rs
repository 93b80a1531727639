//! A worker protocol client for an untrusted runner: one call at a time, and no restarts.

use std::time::Duration;

use ganglion_worker::protocol::{
    ANY_TASK, Forward, Hello, INVALID_PARAMS, PROTOCOL, RpcError, forward_output, read_reply,
};
use ganglion_worker::{Role, WorkerInfo};
use serde::Serialize;
use serde_json::value::RawValue;
use tokio::time::{Instant, timeout_at};

use crate::error::{Failure, Reason, quote};
use crate::gpu::GpuLease;
use crate::process::Process;
use crate::spec::{Limits, Subnet, Usage};

/// Longest wait for a resumed runner's first reply.
const RESUME_TIMEOUT: Duration = Duration::from_secs(2);

/// The result of one task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The JSON output, within the subnet's size limit, or a short printable error message.
    pub output: Result<Vec<u8>, String>,
    /// Time from the call to the reply.
    pub latency: Duration,
    /// See [`Self::error_code`].
    error_code: Option<i64>,
}

impl Answer {
    /// Returns the worker protocol's error code, if the runner replied with an error or the input
    /// could not be sent to it.
    #[must_use]
    pub const fn error_code(&self) -> Option<i64> {
        self.error_code
    }
}

/// A runner that has loaded its submission. Dropping it kills all its processes, and blocks until
/// they are gone.
#[derive(Debug)]
pub struct Instance {
    process: Process,
    /// A hosted leader's card. Declared after `process`, so that it is given back only once it is free.
    pub(crate) gpu: GpuLease,
    subnet: Subnet,
    limits: Limits,
    /// Id of the latest call; `hello` is the first.
    id: u64,
    /// The time at which the call in flight exceeds the time limit.
    due: Option<Instant>,
    /// The deadline of the latest [`Self::forward`].
    served_until: Instant,
}

#[derive(Serialize)]
struct Request<T> {
    jsonrpc: &'static str,
    id: u64,
    method: &'static str,
    params: T,
}

#[derive(Serialize)]
struct ForwardParams {
    #[serde(flatten)]
    forward: Forward,
    #[serde(skip_serializing_if = "Option::is_none")]
    step: Option<u32>,
}

type Reply = Result<String, ErrorReply>;

struct ErrorReply {
    /// The runner's error code; `None` if its reply was too long to read.
    code: Option<i64>,
    /// A short, printable message.
    message: String,
}

impl Instance {
    pub(crate) fn new(process: Process, limits: &Limits, subnet: &Subnet) -> Self {
        Self {
            process,
            gpu: GpuLease::default(),
            subnet: subnet.clone(),
            limits: *limits,
            id: 0,
            due: None,
            served_until: Instant::now(),
        }
    }

    /// Waits until the runner has loaded.
    pub(crate) async fn hello(&mut self) -> Result<(), Failure> {
        let Subnet { id, task, params, payloads, track, .. } = self.subnet.clone();
        let hello = Hello {
            protocol: PROTOCOL,
            role: Role::Miner,
            subnet: id,
            task: if task.is_empty() { ANY_TASK.to_owned() } else { task.clone() },
            dir: None,
            hotkey: None,
            params,
            max_input_bytes: Some(payloads.input),
            max_output_bytes: Some(payloads.output),
            max_line_bytes: Some(payloads.line()),
            track,
            is_first: false,
            data: None,
            is_strict: false,
            is_timed: false,
        };

        let limit = self.subnet.load_time.unwrap_or(self.limits.time);
        self.send("hello", hello, Instant::now() + limit);
        let info = self.receive().await?.map_err(|error| error.message).and_then(|info| {
            serde_json::from_str::<WorkerInfo>(&info).map_err(|error| quote(error.to_string()))
        });

        let why = match info {
            Ok(info) if task.is_empty() || info.tasks.contains(&task) => {
                if task.is_empty()
                    && let Some(named) = info.tasks.into_iter().next()
                {
                    self.subnet.task = named;
                }
                self.measure().await?;
                if let Some(watcher) = &self.process.watcher {
                    watcher.begin_round();
                }
                return Ok(());
            }
            Ok(_) => format!("the runner does not serve the task {}", quote(task)),
            Err(why) => why,
        };

        let reason = Reason::LoadFailed.refined_by(&why);
        Err(self.fail(Failure::new(reason, format!("it failed to load: {why}"))).await)
    }

    /// Sends one task to the runner. If `deadline` passes, the answer is an error but the instance
    /// stays usable: the next call first waits for the abandoned one. Cancelling the future has the
    /// same effect.
    ///
    /// # Errors
    /// Fails if the runner has exited or exceeded a limit. Every later call then fails too.
    pub async fn forward(&mut self, input: Vec<u8>, deadline: Instant) -> Result<Answer, Failure> {
        let began = Instant::now();
        // Do not count the time between calls against an abandoned call, because the runner may
        // have been blocked on its pipes.
        let unserved = began.saturating_duration_since(self.served_until);
        self.due = self.due.map(|due| due + unserved);
        self.served_until = deadline.max(began);
        let call = async {
            if self.due.is_some() {
                let _abandoned = self.receive().await?;
            }
            self.process.pipes.log.reset();
            self.ask(input, None, deadline, Instant::now() + self.limits.time).await
        };
        let late = || Answer {
            output: Err("no answer in time".into()),
            latency: began.elapsed(),
            error_code: None,
        };
        timeout_at(deadline, call).await.unwrap_or_else(|_| Ok(late()))
    }

    /// Sends a `forward` call. `deadline` is only passed to the runner; at `due`, the submission
    /// fails with a timeout.
    pub(crate) async fn ask(
        &mut self,
        input: Vec<u8>,
        step: Option<u32>,
        deadline: Instant,
        due: Instant,
    ) -> Result<Answer, Failure> {
        if let Some(failure) = self.failure() {
            return Err(failure);
        }
        let began = Instant::now();
        let input = match one_line(input, self.subnet.payloads.input) {
            Ok(input) => input,
            Err(why) => {
                let error_code = Some(INVALID_PARAMS);
                return Ok(Answer { output: Err(why), latency: Duration::ZERO, error_code });
            }
        };
        let left = deadline.min(due).saturating_duration_since(began).as_millis();
        let deadline_ms = u64::try_from(left).unwrap_or(u64::MAX);
        let task = self.subnet.task.clone();
        let forward = Forward { task, input, caller: None, deadline_ms };
        self.send("forward", ForwardParams { forward, step }, due);
        let reply = self.receive().await?;
        let latency = began.elapsed();
        let error_code = reply.as_ref().err().and_then(|error| error.code);
        let reply = reply.map_err(|error| error.message);
        let output = reply.and_then(|reply| output(reply, self.subnet.payloads.output));
        if output.is_err() {
            // Check whether an exceeded limit caused the error.
            self.measure().await?;
        }
        Ok(Answer { output, latency, error_code })
    }

    /// Returns the failure that has made the instance unusable, if one has been detected.
    pub fn failure(&self) -> Option<Failure> {
        self.process.pipes.log.first_failure.get().map(|failure| self.with_last_line(failure))
    }

    /// Returns the peak resource usage so far, or `None` with a custom `sandbox_command`.
    pub fn usage(&self) -> Option<Usage> {
        self.process.watcher.as_ref().map(|watcher| watcher.peak())
    }

    /// Kills all of the instance's processes, and waits until they are gone.
    pub async fn stop(self) {
        self.process.stop().await;
    }

    /// Pauses all processes. Returns their memory use in bytes, or the reason why they cannot stay
    /// loaded.
    pub(crate) async fn pause(&self) -> Result<u64, &'static str> {
        self.process.watcher.as_ref().ok_or("sandbox_command cannot pause it")?.pause().await
    }

    /// Resumes a paused instance, and resets its limit on log output.
    pub(crate) async fn resume(&mut self) -> Result<(), &'static str> {
        match &self.process.watcher {
            Some(watcher) if watcher.resume().await => {}
            _ => return Err("one of its processes ended or ran while it was paused"),
        }
        // Pending signals are delivered now. Send `health` to detect a fatal one before the first
        // task.
        self.process.pipes.log.reset();
        let due = Instant::now() + RESUME_TIMEOUT.min(self.limits.time);
        self.send("health", serde_json::Map::new(), due);
        let _any = self.receive().await.or(Err("it did not reply to `health` after its pause"))?;
        self.process.pipes.log.forget();
        Ok(())
    }

    /// Returns the last lines of the runner's standard error.
    pub(crate) async fn log(&self) -> Vec<String> {
        // Let the stderr task read what was written before the last reply.
        tokio::task::yield_now().await;
        self.process.pipes.log.last_lines()
    }

    /// Checks the current resource usage against the limits.
    pub(crate) async fn measure(&self) -> Result<(), Failure> {
        if let Some(watcher) = &self.process.watcher {
            watcher.measure().await;
        }
        self.failure().map_or(Ok(()), Err)
    }

    fn send(&mut self, method: &'static str, params: impl Serialize, due: Instant) {
        self.id += 1;
        self.due = Some(due);
        let request = Request { jsonrpc: "2.0", id: self.id, method, params };
        self.process.pipes.send(serde_json::to_vec(&request).unwrap_or_default());
    }

    /// Waits for the reply to the latest call. Cancel safe.
    async fn receive(&mut self) -> Result<Reply, Failure> {
        let first_failure = self.process.pipes.log.first_failure.clone();
        let due = self.due.unwrap_or_else(Instant::now);
        let when = if self.id == 1 { "while loading" } else { "while answering" };
        let outcome = tokio::select! {
            biased;
            failure = first_failure.wait() => Err(failure),
            // Check the deadline explicitly, because a reply within the 1 ms timer resolution never
            // times out.
            reply = self.next_reply(), if Instant::now() < due => Ok(reply),
            () = tokio::time::sleep_until(due) => {
                let message = match self.subnet.load_time {
                    Some(limit) if self.id == 1 => {
                        format!("it exceeded the load_time of {limit:?} {when}")
                    }
                    _ => format!("it exceeded the time limit of {:?} {when}", self.limits.time),
                };
                Err(Failure::new(Reason::Timeout, message))
            }
        };
        let failure = match outcome {
            Ok(Some(reply)) => {
                self.due = None;
                return Ok(reply);
            }
            Ok(None) => match first_failure.get() {
                Some(failure) => failure,
                None => {
                    let how = self.process.exit().await;
                    let reason = if self.id == 1 { Reason::LoadFailed } else { Reason::Crashed };
                    // Use the last unindented line, because Java prints indented stack frames after
                    // the error.
                    let lines = self.process.pipes.log.last_lines();
                    let error = lines.into_iter().rfind(|line| !line.starts_with(' '));
                    let reason = reason.refined_by(&error.unwrap_or_default());
                    let exit_code = self.process.exit_code();
                    Failure { exit_code, ..Failure::new(reason, format!("{how} {when}")) }
                }
            },
            Err(failure) => failure,
        };
        Err(self.fail(failure).await)
    }

    async fn next_reply(&mut self) -> Option<Reply> {
        let pipes = &mut self.process.pipes;
        loop {
            let line = pipes.next_line(self.subnet.payloads.line()).await?;
            // Accept a reply only after the input is written. Otherwise a runner that never reads
            // could make inputs pile up in memory.
            if pipes.is_flushed() {
                if line.bytes > line.kept.len() && line.kept.starts_with(b"{") {
                    let message = too_long("answer", line.bytes, self.subnet.payloads.output);
                    return Some(Err(ErrorReply { code: None, message }));
                }
                if let Some((_, reply)) = read_reply(&line.kept).filter(|(id, _)| *id == self.id) {
                    return Some(reply.map_err(|RpcError { code, message }| ErrorReply {
                        code: Some(code),
                        message: quote(message),
                    }));
                }
            }
            // Charge at least 64 bytes per line, because every line has a fixed processing cost.
            if !pipes.log.add(line.bytes.max(64)) {
                return None;
            }
        }
    }

    /// Records a failure. An exceeded resource limit takes precedence, as the likely cause.
    async fn fail(&self, failure: Failure) -> Failure {
        let _ = self.measure().await;
        self.with_last_line(self.process.pipes.log.first_failure.report(failure))
    }

    fn with_last_line(&self, mut failure: Failure) -> Failure {
        let last_line = self.process.pipes.log.last_line();
        if let Some(line) = last_line.filter(|line| !failure.message.contains(line)) {
            failure.message = format!("{}; its last line: {line}", failure.message);
        }
        failure
    }
}

fn too_long(what: &str, bytes: usize, bytes_max: usize) -> String {
    format!("the {what} has {bytes} bytes, the limit is {bytes_max}")
}

fn one_line(input: Vec<u8>, bytes_max: usize) -> Result<Box<RawValue>, String> {
    if input.len() > bytes_max {
        return Err(too_long("input", input.len(), bytes_max));
    }
    let not_json = |_| "the input is not JSON".to_owned();
    if !input.contains(&b'\n') && !input.contains(&b'\r') {
        return serde_json::from_slice(&input).map_err(not_json);
    }
    let input: &RawValue = serde_json::from_slice(&input).map_err(not_json)?;
    // Valid JSON has line breaks only between tokens.
    RawValue::from_string(input.get().replace(['\n', '\r'], " ")).map_err(not_json)
}

fn output(reply: String, bytes_max: usize) -> Result<Vec<u8>, String> {
    match forward_output(reply).ok_or("the reply is malformed: missing field `output`")? {
        output if output.len() > bytes_max => Err(too_long("answer", output.len(), bytes_max)),
        output => Ok(output),
    }
}
