//! Scores the answers of one submission. The competition's scheduler judges its failures.

use std::sync::atomic::{AtomicBool, Ordering};

use futures::{StreamExt as _, stream};
use ganglion_subnet::queue::BatchResult;
use tokio::time::timeout_at;

use super::batch::{OpenBatch, ScoreError, ScoredBatch};
use super::slots;
use crate::rounds::report::Cause;

impl OpenBatch {
    pub(super) async fn score_submission(&self, concurrency: usize) -> ScoredBatch {
        let unfinished = self.tasks.iter().copied().collect();
        self.scored().counted = BatchResult { unfinished, ..BatchResult::for_all(1) };
        let has_crashed = &AtomicBool::new(false);
        let tasks = stream::iter(self.tasks.clone());
        let calls =
            tasks.for_each_concurrent(slots(&self.worker, concurrency), |task| async move {
                match self.score_with_retries(task, has_crashed).await {
                    Ok(()) => {}
                    Err(error) if error.is_late() => return,
                    Err(error) => self.record_error(task, 0, &error),
                }
                self.scored().counted.unfinished.remove(&task);
            });
        // A timeout needs no handling, because `counted` already lists the unfinished tasks.
        let _ = timeout_at(self.deadline, calls).await;
        std::mem::take(&mut *self.scored())
    }

    /// Repeats a failed call. Once a lone call has crashed the scorer, the other tasks are skipped.
    async fn score_with_retries(
        &self,
        task: usize,
        has_crashed: &AtomicBool,
    ) -> Result<(), ScoreError> {
        let shared = self.context.scorer_lock.read().await;
        let mut result = self.score_once(task, has_crashed).await;
        let is_refused = result.as_ref().is_err_and(|error| !error.is_late() && !error.is_crash());
        if is_refused && self.scored().tally.errors() == 0 {
            result = self.score_once(task, has_crashed).await;
        }
        drop(shared);

        match result {
            Err(error) if error.is_crash() => {
                let message = format!("the scorer failed: {error}. See the node's log");
                self.context.problem(Cause::ScorerFailed, message);
            }
            result => return result,
        }

        // A crash fails every call in flight, so only a lone call identifies its cause.
        let _exclusive = self.context.scorer_lock.write().await;
        let result = self.score_once(task, has_crashed).await;
        has_crashed.fetch_or(result.as_ref().is_err_and(ScoreError::is_crash), Ordering::Relaxed);
        result
    }

    async fn score_once(&self, task: usize, has_crashed: &AtomicBool) -> Result<(), ScoreError> {
        if !has_crashed.load(Ordering::Relaxed) {
            self.record(task, &[0], self.assess(task, &[0], || self.deadline).await?);
        }
        Ok(())
    }
}
