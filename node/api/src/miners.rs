//! The interface through which an API server sends external tasks to miners.

use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_types::proto;

use crate::no_answer::NoAnswer;
use crate::types::{TaskAnswer, TaskAnswers};

/// The answer of a competition's leader, which the answering node ran itself.
#[derive(Clone, Debug)]
pub struct LeaderAnswer {
    /// The answer, with the leader's uid and with the node's own hotkey and receipt.
    pub answer: TaskAnswer,
    /// The submission's commitment in hex. The receipt's request has the task type `TYPE@COMMITMENT`.
    pub submission: String,
    /// In a subnet with episodes, a note on how to interpret the answer.
    pub note: Option<String>,
}

impl LeaderAnswer {
    /// Creates an answer without a note; `submission` is the commitment in hex.
    #[must_use]
    pub const fn new(answer: TaskAnswer, submission: String) -> Self {
        Self { answer, submission, note: None }
    }
}

/// Sends external tasks to miners on behalf of the API server.
pub trait AskMiners: Send + Sync {
    /// Sends the JSON `input` to the best `miners` (1 to 16), of `track` if one is named, and waits
    /// at most `timeout`. Miners that do not answer are listed as failures. The answers have their
    /// `output_json`, and leave `output` null.
    ///
    /// # Errors
    /// The cause, if no miner answered.
    fn ask(
        &self,
        track: Option<String>,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>>;

    /// Runs a competition's leading submission on `input`, within `timeout`. Returns `None` if this
    /// node does not host the leader.
    fn ask_leader(
        &self,
        _input: Vec<u8>,
        _timeout: Duration,
    ) -> Option<BoxFuture<'_, Result<LeaderAnswer, NoAnswer>>> {
        None
    }

    /// Fetches one of a validator's latest tasks. The number is taken modulo the task count.
    ///
    /// # Errors
    /// A human-readable message if no validator returns a task.
    fn sample(&self, _number: u32) -> BoxFuture<'_, Result<proto::Sample, String>> {
        Box::pin(std::future::ready(Err("this node cannot query validators".into())))
    }
}
