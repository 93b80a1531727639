//! The interface through which an API server sends external tasks to miners.

use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use ganglion_types::proto;

use crate::no_answer::{NoAnswer, NoAnswerCause};
use crate::types::{TaskAnswer, TaskAnswers};

/// The answer of a competition's leader, which the answering node ran itself.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct LeaderAnswer {
    /// The answer, with the leader's uid and with the node's own hotkey and receipt.
    #[serde(flatten)]
    pub answer: TaskAnswer,
    /// The submission's commitment in hex. The receipt's request has the task type `TYPE@COMMITMENT`.
    pub submission: String,
    /// In a subnet with episodes, a note on how to interpret the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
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
    /// Sends the JSON `input` to the best `miners` (1 to 16) and waits at most `timeout`. Miners
    /// that do not answer are listed as failures.
    ///
    /// # Errors
    /// A human-readable message if no miner answered.
    fn ask(
        &self,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, String>>;

    /// Runs a competition's leading submission on `input`, within `timeout`. Returns `None` if this
    /// node does not host the leader.
    fn ask_leader(
        &self,
        _input: Vec<u8>,
        _timeout: Duration,
    ) -> Option<BoxFuture<'_, Result<LeaderAnswer, String>>> {
        None
    }

    /// Like [`Self::ask_leader`], but gives the cause of a failure, and may leave `output` null.
    #[doc(hidden)]
    fn ask_leader_for_text(
        &self,
        input: Vec<u8>,
        timeout: Duration,
    ) -> Option<BoxFuture<'_, Result<LeaderAnswer, NoAnswer>>> {
        let began = Instant::now();
        let asked = self.ask_leader(input, timeout)?;
        Some(Box::pin(async move {
            // A program's own implementation gives only a text, so the time tells the cause.
            asked.await.map_err(|message| {
                let is_late = began.elapsed() >= timeout;
                let cause = if is_late { NoAnswerCause::Timeout } else { NoAnswerCause::Busy };
                NoAnswer::new(cause, message)
            })
        }))
    }

    /// Like [`Self::ask`], for the miners of `track` if one is named. It gives the cause of a
    /// failure, and may leave `output` null.
    #[doc(hidden)]
    fn ask_in_track(
        &self,
        track: Option<String>,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, NoAnswer>> {
        Box::pin(async move {
            if track.is_some() {
                let message = "this node cannot ask a track";
                return Err(NoAnswer::new(NoAnswerCause::Unavailable, message));
            }
            let asked = self.ask(input, miners, timeout).await;
            asked.map_err(|message| NoAnswer::new(NoAnswerCause::Timeout, message))
        })
    }

    /// Fetches one of a validator's latest tasks. The number is taken modulo the task count.
    ///
    /// # Errors
    /// A human-readable message if no validator returns a task.
    fn sample(&self, _number: u32) -> BoxFuture<'_, Result<proto::Sample, String>> {
        Box::pin(std::future::ready(Err("this node cannot query validators".into())))
    }
}
