//! The failure of an external task, which miners and a hosted leader share.

use crate::types::TaskFailure;

/// Why a task got no answer. It decides the HTTP status and the hint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoAnswerCause {
    /// The model called the input invalid.
    InvalidInput,
    /// The task waited for a model that had room for it.
    Busy,
    /// No model could be reached, or none is ready yet.
    Unavailable,
    /// The miners or the model declined to serve the task.
    Refused,
    /// The model raised an error, or its answer cannot be used.
    ModelFailed,
    /// The model had the task, and did not answer in time.
    Timeout,
    /// Every miner other than this node has too little incentive to be asked.
    NoGoodMiner,
    /// No submission leads, or the leader is still private.
    NoPublicLeader,
    /// This node's settings or its machine keep it from running the leader.
    CannotHost,
}

/// An external task that got no answer.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct NoAnswer {
    /// The kind of failure.
    pub cause: NoAnswerCause,
    /// The whole explanation for the client.
    pub message: String,
    /// Each miner's failure; empty for a hosted leader.
    pub failures: Vec<TaskFailure>,
}

impl NoAnswer {
    /// Creates a failure that names no miner.
    pub fn new(cause: NoAnswerCause, message: impl Into<String>) -> Self {
        Self { cause, message: message.into(), failures: Vec::new() }
    }

    /// Creates a failure whose message is `summary`, followed by each miner's reason.
    #[must_use]
    pub fn of_miners(cause: NoAnswerCause, summary: &str, failures: Vec<TaskFailure>) -> Self {
        let reasons =
            failures.iter().map(|failed| format!("uid {}: {}", failed.uid, failed.reason));
        let reasons = reasons.collect::<Vec<_>>().join("; ");
        let message =
            if reasons.is_empty() { summary.into() } else { format!("{summary}: {reasons}") };
        Self { cause, message, failures }
    }
}
