//! Released functions that only forward to a more general one.

use std::time::Duration;

use tokio::time::Instant;

use crate::{Answer, Caller, Feedback, MadeTask, Scored, WorkerError, WorkerHandle};

impl WorkerHandle {
    /// Like [`Self::forward_streamed`], without streaming.
    ///
    /// # Errors
    /// As [`Self::forward_streamed`].
    pub async fn forward_outside(
        &self,
        input: Vec<u8>,
        caller: Option<Caller>,
        limit: Duration,
    ) -> Result<Vec<u8>, WorkerError> {
        self.forward_streamed(input, caller, limit, None).await
    }

    /// Like [`Self::score`], with a deadline and the hotkey of each answer's miner.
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

    /// Like [`Self::score_until`], but also returns a reason for each miner: why its answer did not
    /// reach the scorer, or else the scorer's own reason.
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

    /// Like [`Self::feedback_with_scores`], without scores.
    ///
    /// # Errors
    /// Any [`WorkerError`].
    pub async fn feedback(&self, feedback: Feedback) -> Result<(), WorkerError> {
        self.feedback_with_scores(feedback, None).await
    }
}
