//! What answers the requests and calls of peers beside the driver, and the permits that bound them.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use ganglion_base::lock;
use ganglion_gateway::wire::Failure;
use ganglion_openai::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Hotkey, SubnetId, proto};
use ganglion_worker::protocol::{Caller as WorkerCaller, DECLINED, INVALID_PARAMS};
use ganglion_worker::{INPUT_LABEL, WorkerError};

use crate::anchors::Anchors;
use crate::calls::task_client::{INPUT_BYTES, refused};
use crate::driver::bridge::refusal;
use crate::rounds::blobs::Blobs;
use crate::rounds::workers::{Workers, pack_of};
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::task_server";

/// Maximum number of expensive requests in progress, such as for samples. Further ones are refused
/// as busy.
const REQUESTS: usize = 32;
/// Maximum number of such requests in progress for one caller.
const REQUESTS_EACH: usize = 8;
/// Maximum number of such requests in progress for all callers without a uid together, since
/// anyone can create hotkeys for free.
const REQUESTS_UNREGISTERED: usize = 4;

/// The state needed to answer external tasks and the other peer requests that bypass the driver.
#[derive(Clone)]
pub struct Server {
    /// The hotkey's signing key, used for receipts.
    pub key: SigningKey,
    /// The subnet's id.
    pub subnet: SubnetId,
    /// The task type that this node serves.
    pub task: String,
    /// The worker that answers tasks.
    pub workers: Workers,
    /// The node's shared status, used to look up callers' uids and stakes.
    pub view: View,
    /// The blobs and bundles that this node serves.
    pub blobs: Blobs,
    /// The log of anchors, if there is one.
    pub anchors: Option<Anchors>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").field("task", &self.task).finish_non_exhaustive()
    }
}

/// Tracks the requests in progress by caller, to enforce the concurrency limits.
#[derive(Clone, Debug, Default)]
pub(crate) struct Permits {
    taken: Arc<Mutex<Vec<Slot>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Slot {
    caller: Hotkey,
    registered: bool,
}

/// A slot for one request, released on drop.
#[derive(Debug)]
pub(crate) struct Permit {
    permits: Permits,
    slot: Slot,
}

impl Permits {
    fn taken(&self) -> MutexGuard<'_, Vec<Slot>> {
        lock(&self.taken)
    }

    /// Returns a permit for an expensive request, or `None` if a concurrency limit is reached.
    pub(crate) fn take(&self, caller: Hotkey, registered: bool) -> Option<Permit> {
        let mut taken = self.taken();
        let own = taken.iter().filter(|slot| slot.caller == caller).count();
        let unregistered = taken.iter().filter(|slot| !slot.registered).count();
        let over_unregistered_limit = !registered && unregistered >= REQUESTS_UNREGISTERED;
        if taken.len() >= REQUESTS || own >= REQUESTS_EACH || over_unregistered_limit {
            return None;
        }
        let slot = Slot { caller, registered };
        taken.push(slot);
        Some(Permit { permits: self.clone(), slot })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut taken = self.permits.taken();
        if let Some(at) = taken.iter().position(|slot| *slot == self.slot) {
            taken.swap_remove(at);
        }
    }
}

impl Server {
    /// Returns the caller's details in the form that the worker receives.
    pub(crate) fn caller(&self, from: Hotkey) -> WorkerCaller {
        let state = self.view.state();
        let uid = state.uid_of(&from);
        let member = uid.and_then(|uid| state.participant(uid));
        WorkerCaller {
            hotkey: from.to_string(),
            uid: uid.map(ganglion_types::Uid::get),
            stake: member.map_or(0, |member| member.stake.get()),
            permit: member.is_some_and(|member| member.permit),
        }
    }

    /// Has the worker answer an external task.
    pub(crate) async fn forward(
        &self,
        from: Hotkey,
        input: Vec<u8>,
        limit: Duration,
    ) -> Result<Vec<u8>, Failure> {
        let worker = self.workers.running().ok_or(Failure::NoWorker)?;
        let pack =
            pack_of(&self.view.state().manifest().task).filter(|pack| pack.prepare().is_some());
        if let Some(pack) = pack
            && let Ok(mut request) = Request::parse_input(&self.task, &input)
            && !pack.admit(&mut request, &serde_json::Value::Null)
        {
            return Err(Failure::Declined);
        }
        worker
            .forward_streamed(input, Some(self.caller(from)), limit, None)
            .await
            .map_err(|error| failure(from, &error, &error.detail()))
    }

    /// Answers with one of this validator's latest tasks, which are public once their round has
    /// begun.
    pub(crate) async fn sample(self, asked: proto::SampleRequest, _permit: Permit) -> Response {
        match self.blobs.bundles.sample(asked.number, INPUT_BYTES).await {
            Ok(sample) => Response::Sample(sample),
            Err(reason) => refusal(refused::FAILED, reason),
        }
    }
}

/// Returns the meaning of the error code with which a worker or a runner replied to a task.
pub(crate) const fn failure_of_code(code: i64) -> Failure {
    match code {
        INVALID_PARAMS => Failure::Invalid,
        DECLINED => Failure::Declined,
        _ => Failure::Failed,
    }
}

/// Logs a worker error and returns the failure to send to the caller. The failure never includes
/// the worker's message, which may reveal paths or secrets. That message may also quote a prompt,
/// so the text to log is passed separately as `logged`.
pub(crate) fn failure(caller: Hotkey, error: &WorkerError, logged: &str) -> Failure {
    let failure = match error {
        WorkerError::Refused { error, .. } => failure_of_code(error.code),
        WorkerError::Malformed { .. } | WorkerError::WentDown { .. } => Failure::Failed,
        WorkerError::NotReady { .. } | WorkerError::Stopped => Failure::NotReady,
        WorkerError::Busy { .. } => return Failure::Busy,
        WorkerError::Timeout { .. } => Failure::Timeout,
        WorkerError::Throttled { .. } => Failure::Throttled,
        WorkerError::TooLarge { what: INPUT_LABEL, .. } | WorkerError::NotJson { .. } => {
            Failure::Invalid
        }
        WorkerError::TooLarge { .. } => Failure::TooLarge,
    };
    tracing::info!(target: LOG, %caller, error = logged, "an outside task failed");
    failure
}

#[cfg(test)]
mod tests {
    use ganglion_worker::protocol::RpcError;

    use super::*;

    #[test]
    fn a_caller_never_receives_the_workers_error_text() {
        let secret = || "token=hunter2".to_owned();
        for error in [
            WorkerError::WentDown { reason: secret() },
            WorkerError::NotReady { reason: secret() },
            WorkerError::Malformed { method: "forward", what: secret() },
            WorkerError::Refused { method: "forward", error: RpcError::new(-32_603, secret()) },
            WorkerError::Refused {
                method: "forward",
                error: RpcError::new(INVALID_PARAMS, secret()),
            },
        ] {
            assert!(error.detail().contains("hunter2"));
            assert!(
                !failure(Hotkey::new([0; 32]), &error, &error.detail())
                    .to_string()
                    .contains("hunter2"),
                "{error:?}"
            );
        }
    }

    #[test]
    fn no_caller_takes_every_permit_and_unregistered_callers_share_few() {
        let permits = Permits::default();
        let take = |caller: u8, registered| permits.take(Hotkey::new([caller; 32]), registered);
        let unregistered: Vec<_> = (0..32).filter_map(|caller| take(caller, false)).collect();
        assert_eq!(unregistered.len(), REQUESTS_UNREGISTERED);
        let same_caller: Vec<_> = (0..32).filter_map(|_| take(100, true)).collect();
        assert_eq!(same_caller.len(), REQUESTS_EACH);
        let others: Vec<_> = (101..200).filter_map(|caller| take(caller, true)).collect();
        assert_eq!(others.len(), REQUESTS - REQUESTS_UNREGISTERED - REQUESTS_EACH);
        drop(unregistered);
        assert!(take(100, true).is_none() && take(0, false).is_some());
    }
}
