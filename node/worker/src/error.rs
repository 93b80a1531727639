//! Errors of calls from the node to a worker.

use std::time::Duration;

use super::protocol::RpcError;

/// A failed call to a worker.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WorkerError {
    /// The call queue is full.
    #[error("the worker's queue of {queue_max} calls is full")]
    Busy {
        /// Capacity of the queue.
        queue_max: usize,
    },
    /// The worker did not reply in time. A late reply is dropped.
    #[error("the worker did not answer {method} within {limit:?}")]
    Timeout {
        /// The call's method.
        method: &'static str,
        /// The timeout, which includes time in the queue.
        limit: Duration,
    },
    /// The time ran out while the worker was starting or waiting to be restarted.
    #[error("the worker is not ready: {reason}")]
    NotReady {
        /// The worker's state, or why it last failed.
        reason: String,
    },
    /// The worker exited, or was killed for violating the protocol, before it replied.
    #[error("the worker went down during the call: {reason}")]
    WentDown {
        /// How the process ended.
        reason: String,
    },
    /// The worker replied with an error.
    #[error("the worker refused {method}")]
    Refused {
        /// The call's method.
        method: &'static str,
        /// The worker's error.
        #[source]
        error: RpcError,
    },
    /// The result does not match the protocol's schema.
    #[error("the worker's result for {method} is malformed: {what}")]
    Malformed {
        /// The call's method.
        method: &'static str,
        /// A description of the first mismatch.
        what: String,
    },
    /// A payload is longer than the protocol allows.
    #[error("{what} has {bytes} bytes, the limit is {bytes_max}")]
    TooLarge {
        /// Name of the payload, such as `the input`.
        what: &'static str,
        /// The payload's size.
        bytes: usize,
        /// The size limit.
        bytes_max: usize,
    },
    /// A payload given by the caller is not JSON.
    #[error("{what} is not JSON")]
    NotJson {
        /// Name of the payload, such as `the input`.
        what: &'static str,
    },
    /// An earlier external call from this caller crashed or blocked the worker.
    #[error("this caller is throttled for another {} s", wait.as_secs() + 1)]
    Throttled {
        /// Time until the caller is served again.
        wait: Duration,
    },
    /// The worker was stopped permanently.
    #[error("the worker is stopped")]
    Stopped,
}

impl WorkerError {
    /// Returns whether retrying the same call may succeed.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Busy { .. }
            | Self::Timeout { .. }
            | Self::NotReady { .. }
            | Self::Throttled { .. }
            | Self::WentDown { .. } => true,
            Self::Refused { .. }
            | Self::Malformed { .. }
            | Self::TooLarge { .. }
            | Self::NotJson { .. }
            | Self::Stopped => false,
        }
    }

    /// Returns the worker's own error message if there is one, otherwise this error's. Show it only
    /// to the worker's operator.
    pub fn detail(&self) -> String {
        match self {
            Self::Refused { error, .. } => error.message.clone(),
            other => other.to_string(),
        }
    }

    /// Returns the `result` label for `ganglion_worker_calls_total`.
    pub(crate) fn label(&self) -> &'static str {
        match self {
            Self::Busy { .. } => "busy",
            Self::Timeout { .. } => "timeout",
            Self::NotReady { .. } => "not_ready",
            Self::WentDown { .. } => "went_down",
            Self::Refused { .. } => "refused",
            Self::Malformed { .. } => "malformed",
            Self::TooLarge { .. } => "too_large",
            Self::NotJson { .. } => "not_json",
            Self::Throttled { .. } => "throttled",
            Self::Stopped => "stopped",
        }
    }
}

/// The field `what` of a [`WorkerError`] about a task's input.
pub const INPUT_LABEL: &str = "the input";

/// Precedes the method's name in the reason for a start that timed out.
pub const NO_ANSWER: &str = "did not answer";
