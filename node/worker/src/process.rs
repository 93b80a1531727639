//! The task that supervises a worker: starts its process, and restarts it after a failure.
//!
//! ```text
//!            spawn           hello answered
//! Starting ---------> (hello) ------------> Ready
//!    ^                   |                    | exit, broken protocol, hung, unhealthy
//!    |   pause over      v                    v
//!    +---------------- BackOff <--------------+          any state --stop--> Stopped
//! ```

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::handle::WorkerState;
use crate::handle::tracks::TrackSetup;
use crate::health::HealthRecord;
use crate::isolation::Isolation;
use crate::launch::{Launch, Program, Standby};
use crate::protocol::{Features, Role};
use crate::queue::CallQueue;
use crate::session::{Blame, Down, Session};
use crate::spec::{Limits, WorkerSpec};

/// State shared by the handles and the supervisor task.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) spec: WorkerSpec,
    pub(crate) queue: CallQueue,
    status: Mutex<ProcessStatus>,
    health: Mutex<HealthRecord>,
    isolation: Mutex<Isolation>,
    standby: Mutex<Option<Standby>>,
}

/// The values in `hello` that can change while the node runs.
#[derive(Clone, Debug)]
pub(crate) struct Assignment {
    pub(crate) role: Role,
    pub(crate) track: TrackSetup,
}

/// The status of the latest worker process.
#[derive(Debug, Default)]
pub(crate) struct ProcessStatus {
    pub(crate) program: Option<Arc<Program>>,
    pub(crate) last_line: Option<String>,
    pub(crate) features: Features,
    pub(crate) withholds_texts: bool,
    /// Also covers earlier processes, and one that has not answered `hello`.
    pub(crate) had_private_data: bool,
    /// Number of calls in flight.
    pub(crate) in_flight: usize,
    /// The earliest deadline of a round's calls among those.
    pub(crate) round_due: Option<tokio::time::Instant>,
    /// A description of the mismatch, if the last `hello` reply lacked the subnet's task type.
    pub(crate) task_mismatch: Option<String>,
    /// Why the last start failed; `None` after a successful start.
    pub(crate) start_failure: Option<String>,
}

impl Link {
    pub(crate) fn new(spec: WorkerSpec) -> Self {
        let queue = CallQueue::new(spec.queue_max);
        let (status, health, isolation, standby) = Default::default();
        Self { spec, queue, status, health, isolation, standby }
    }

    pub(crate) fn standby(&self) -> MutexGuard<'_, Option<Standby>> {
        lock(&self.standby)
    }

    pub(crate) fn status(&self) -> MutexGuard<'_, ProcessStatus> {
        lock(&self.status)
    }

    pub(crate) fn health(&self) -> MutexGuard<'_, HealthRecord> {
        lock(&self.health)
    }

    pub(crate) fn isolation(&self) -> MutexGuard<'_, Isolation> {
        lock(&self.isolation)
    }
}

/// Runs and restarts the worker until a handle stops it or all handles are dropped.
pub(crate) async fn supervise(
    link: Arc<Link>,
    (assignment, mut launch): (watch::Receiver<Assignment>, watch::Receiver<Launch>),
    state: watch::Sender<WorkerState>,
    mut stop: watch::Receiver<bool>,
) {
    let _close = CloseOnDrop(Arc::clone(&link));
    let spec = &link.spec;
    let mut attempt = 0u32;
    loop {
        link.status().last_line = None;
        let wanted = launch.borrow_and_update().clone();
        state.send_replace(match &wanted {
            Launch::Refuse(reason) => WorkerState::BackOff { attempt: 0, reason: reason.clone() },
            Launch::Run(_) | Launch::Wait(_) => WorkerState::Starting,
        });
        let Launch::Run(program) = wanted else {
            link.health().reset();
            tokio::select! {
                Ok(()) = launch.changed() => continue,
                _ = stopped(&mut stop) => break,
            }
        };
        if link.status().program.replace(Arc::clone(&program)).as_ref() != Some(&program) {
            attempt = 0;
            link.status().start_failure = None;
            link.health().reset();
        }
        link.status().had_private_data |= program.data.iter().any(|data| data.withholds_texts);
        let down = match Session::start(&link, &program, assignment.clone()) {
            Ok(session) => session.run(&state, &mut stop, &mut launch).await,
            Err(source) => {
                let reason = format!(
                    "could not start `{}`: {source}",
                    ganglion_base::text::redact_command(&program.command).join(" ")
                );
                Some(Down { reason, blame: Blame::Worker { served: false } })
            }
        };
        let Some(Down { reason, blame }) = down else { break };
        let worker = spec.label();
        let track = assignment.borrow().track.name.clone();
        if blame == Blame::Nobody {
            tracing::info!(target: "ganglion::worker::process", worker, track, %reason, "restarting the worker");
            continue;
        }
        metrics::counter!("ganglion_worker_restarts_total").increment(1);
        let Blame::Worker { served } = blame else {
            // Restart without backoff: the caller is throttled, so this cannot become a crash loop.
            tracing::warn!(
                target: "ganglion::worker::process", worker, %reason,
                "an external call crashed or blocked the worker; its caller is throttled"
            );
            continue;
        };
        attempt = if served { 1 } else { attempt.saturating_add(1) };
        let pause = back_off(&spec.limits, attempt);
        link.status().start_failure = (!served).then(|| reason.clone());
        tracing::warn!(target: "ganglion::worker::process", worker, track, attempt, ?pause, %reason, "worker is down");
        state.send_replace(WorkerState::BackOff { attempt, reason });
        tokio::select! {
            () = sleep(pause) => {}
            Ok(()) = launch.changed() => attempt = 0,
            _ = stopped(&mut stop) => break,
        }
    }
    state.send_replace(WorkerState::Stopped);
}

/// Closes the queue when the supervisor ends, even by panic or abort, so that no caller keeps
/// waiting.
struct CloseOnDrop(Arc<Link>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.queue.close();
        *self.0.standby() = None;
    }
}

/// Returns the delay before a restart: `back_off_min`, doubled for each further attempt, up to
/// `back_off_max`.
pub(crate) fn back_off(limits: &Limits, attempt: u32) -> Duration {
    let doublings = attempt.saturating_sub(1).min(20);
    limits.back_off_min.saturating_mul(1 << doublings).min(limits.back_off_max)
}

/// Waits for a stop request (`true`: stop gracefully) or for the last handle to be dropped
/// (`false`).
pub(crate) async fn stopped(stop: &mut watch::Receiver<bool>) -> bool {
    stop.wait_for(|asked| *asked).await.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_cap() {
        let limits = Limits::default();
        let pauses: Vec<u128> =
            [1, 2, 3, 6, 7, 8, u32::MAX].map(|n| back_off(&limits, n).as_millis()).into();
        assert_eq!(pauses, [500, 1_000, 2_000, 16_000, 30_000, 30_000, 30_000]);
    }
}
