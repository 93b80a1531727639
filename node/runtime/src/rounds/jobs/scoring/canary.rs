//! The canary: one answer that has earned, with which the queue tests whether the scorer still works.
//!
//! It is a copy in memory, so that its batch can leave the spool.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use ganglion_worker::{Answer, Assessed, MadeTask, WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::batch::OpenBatch;

/// An answer with its task, as the scorer got them.
#[derive(Debug)]
struct Kept {
    epoch: u64,
    task: MadeTask,
    hotkey: String,
    answer: Answer,
}

/// A canary, which may still be being read from the spool. It is empty if that fails.
#[derive(Clone)]
pub(super) struct Canary(Shared<BoxFuture<'static, Option<Arc<Kept>>>>);

impl Canary {
    /// Copies an answer in the background, so that no score waits for that.
    pub(super) fn copy(batch: Arc<OpenBatch>, task: usize, miner: usize) -> Self {
        let copy = async move {
            Some(Arc::new(Kept {
                epoch: batch.context.epoch().get(),
                task: batch.task(task).await.ok()?,
                hotkey: batch.responses[miner].hotkey.to_string(),
                answer: batch.answer(task, miner).await.ok()?,
            }))
        };
        let copy = copy.boxed().shared();
        tokio::spawn(copy.clone());
        Self(copy)
    }

    /// Makes the same `score` call as in its round, without the other miners' answers. Returns `None`
    /// if the answer could not be copied.
    pub(super) async fn score(
        self,
        worker: &WorkerHandle,
        limit: Duration,
    ) -> Result<Option<Assessed>, WorkerError> {
        let Some(kept) = self.0.await else { return Ok(None) };
        let answers = vec![(kept.hotkey.clone(), kept.answer.clone())];
        let worker = worker.in_epoch(kept.epoch);
        worker.assess(kept.task.clone(), answers, Instant::now() + limit).await.map(Some)
    }
}
