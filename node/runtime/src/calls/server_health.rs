//! Checks that the server behind `worker_url` is up and can generate.
//!
//! Callers control their requests, so a failed call does not prove that the server is broken. It
//! only triggers a check with a minimal request of the node's own. A failed check counts only if
//! the node had no other call at the server, or if the server is unreachable, is still loading or
//! rejects the API key.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;

use ganglion_openai::{EMBEDDINGS, Output, Request, Route, Server, ServerError, ServerErrorKind};
use ganglion_types::TrackId;
use tokio::time::{Instant, sleep, timeout};

use super::model_server::ModelServer;
use super::outbound::Outbound;
use crate::rounds::workers::Workers;

/// Minimum interval between checks.
const TICK: Duration = Duration::from_secs(1);
/// Interval between reachability checks, and the minimum interval between generation checks that
/// failed calls trigger.
const REACH_EVERY: Duration = Duration::from_secs(5);
/// Intervals between routine generation checks. A validator's reference model is checked more
/// often, because its failed calls are not visible here.
const MINER_EVERY: Duration = Duration::from_secs(60);
const REFERENCE_EVERY: Duration = Duration::from_secs(15);
const ANSWER_TIME: Duration = Duration::from_secs(30);
/// Failed checks in a row after which the server counts as unusable.
const STRIKES: u32 = 3;
/// Time for which an otherwise idle server must stay busy or unresponsive to count as unusable. It
/// may have users other than this node.
const OVERLOAD_TIME: Duration = Duration::from_secs(30);
const OUTPUT_BYTES: usize = 1 << 20;

/// Tracks the users' calls in progress at the server, and whether any call has failed since the
/// last generation check.
#[derive(Debug, Default)]
pub(super) struct Traffic {
    calls: AtomicUsize,
    has_failed: AtomicBool,
}

/// Guard that counts a user's call as in progress at the server until it is dropped.
pub(super) struct Running<'a>(&'a Traffic);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.calls.fetch_sub(1, Relaxed);
    }
}

impl Traffic {
    pub(super) fn begin(&self) -> Running<'_> {
        self.calls.fetch_add(1, Relaxed);
        Running(self)
    }

    /// Requests a generation check because a call has failed.
    pub(super) fn failed(&self) {
        self.has_failed.store(true, Relaxed);
    }
}

/// The number of consecutive failed checks and the time of the first.
#[derive(Debug, Default)]
struct Strikes(Option<(u32, Instant)>);

impl Strikes {
    /// Counts a check that failed with `kind`. Returns whether the server is unusable.
    fn add(&mut self, kind: ServerErrorKind, is_quiet: bool, now: Instant) -> bool {
        use ServerErrorKind::{Busy, Loading, Unauthorized, Unreachable};
        if !is_quiet && !matches!(kind, Unreachable | Loading | Unauthorized) {
            // An overload counts only if it is uninterrupted, so the node's own traffic resets the
            // count.
            if kind == Busy {
                self.0 = None;
            }
            return false;
        }
        let (count, since) = self.0.get_or_insert((0, now));
        *count = count.saturating_add(1);
        *count >= STRIKES && (kind != Busy || now - *since >= OVERLOAD_TIME)
    }
}

/// Asks the server for one token or one embedding. A rejection of the request as invalid counts as
/// success, since it shows that the server is working.
async fn generate(server: &Server, task: &str, model: &str) -> Result<(), ServerError> {
    let input = match task {
        EMBEDDINGS => r#"{"input":["Hello"]}"#,
        _ => r#"{"messages":[{"role":"user","content":"Hello"}],"max_tokens":1,"temperature":0}"#,
    };
    let Ok(request) = Request::parse_input(task, input.as_bytes()) else { return Ok(()) };
    let mut output = Output::new(&request, OUTPUT_BYTES);
    let generation = async { server.ask(&request, model).await?.finish(&mut output).await };
    let Ok(result) = timeout(ANSWER_TIME, generation).await else {
        return Err(ServerError::new(ServerErrorKind::Busy, "it does not answer"));
    };
    match result {
        Err(error) if error.kind == ServerErrorKind::Invalid => Ok(()),
        result => result.map_err(|error| {
            let message = format!("a request for one token or vector failed: {error}");
            ServerError::new(error.kind, message)
        }),
    }
}

/// Checks that the server is reachable. Any response, even an error, counts as success.
async fn reach(server: &Server) -> Result<(), ServerError> {
    match timeout(ANSWER_TIME, server.check()).await {
        Ok(Err(error)) if error.kind == ServerErrorKind::Unreachable => Err(error),
        _ => Ok(()),
    }
}

/// Checks the model server periodically and reports its health to the worker handle. Never returns
/// unless the node has no worker.
pub(super) async fn watch(
    model: Arc<ModelServer>,
    workers: Workers,
    outbound: Arc<Outbound>,
    needs_reference: bool,
) {
    let Some(worker) = workers.running() else { return };
    let traffic = &model.traffic;
    let mut strikes = Strikes::default();
    let mut reached = Instant::now();
    let mut generated = Instant::now();
    let is_quiet = || worker.is_idle() && traffic.calls.load(Relaxed) == 0;
    // Set while generation checks are failing. Only a successful generation resets their failure
    // count.
    let mut is_generation_failing = false;

    loop {
        sleep(TICK).await;
        let call_state = outbound.call_state();
        model.follow(&call_state.subnet.model);
        // This server is the reference of the first track, which may be retired.
        let is_used = call_state.tracks.iter().any(|track| track.id == TrackId::FIRST);
        if call_state.is_validator && !(needs_reference && is_used) {
            worker.set_server_fault(None);
            continue;
        }

        let task = call_state.subnet.task.as_str();
        let every = if call_state.is_validator { REFERENCE_EVERY } else { MINER_EVERY };
        let is_due = generated.elapsed() >= every
            || (traffic.has_failed.load(Relaxed) && generated.elapsed() >= REACH_EVERY);
        let was_quiet = is_quiet();
        let is_openai = Route::ALL.iter().any(|route| route.task() == task);
        let generates = is_openai && (is_generation_failing || (is_due && was_quiet));

        let result = if generates && let Some(described) = model.described() {
            traffic.has_failed.store(false, Relaxed);
            let result = generate(&model.server, task, &described.model).await;
            is_generation_failing = result.is_err();
            generated = Instant::now();
            result
        } else if strikes.0.is_some() || reached.elapsed() >= REACH_EVERY {
            reached = Instant::now();
            reach(&model.server).await
        } else {
            continue;
        };

        match result {
            Ok(()) => {
                strikes = Strikes::default();
                worker.set_server_fault(None);
            }
            Err(error) if strikes.add(error.kind, was_quiet && is_quiet(), Instant::now()) => {
                let url = ganglion_base::text::redact_urls(model.server.url());
                worker.set_server_fault(Some(format!(
                    "its model server at {url} is unusable: {error}"
                )));
            }
            Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of failed checks, one per second, after which the server counts as
    /// unusable.
    fn checks(kind: ServerErrorKind, is_quiet: impl Fn(u32) -> bool) -> Option<u32> {
        let mut strikes = Strikes::default();
        let start = Instant::now();
        (1..1_000).find(|at| strikes.add(kind, is_quiet(*at), start + TICK * *at))
    }

    #[test]
    fn failures_under_load_never_count() {
        assert_eq!(checks(ServerErrorKind::Failed, |_| true), Some(3));
        assert_eq!(checks(ServerErrorKind::Failed, |_| false), None);
        assert_eq!(checks(ServerErrorKind::Unreachable, |_| false), Some(3));
        assert_eq!(checks(ServerErrorKind::Busy, |_| true), Some(31));
        assert_eq!(checks(ServerErrorKind::Busy, |at| at % 20 != 0), None);
    }
}
