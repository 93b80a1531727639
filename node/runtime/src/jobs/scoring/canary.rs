//! The canary: one answer that has earned, with which triage tests whether the scorer still works.
//!
//! It is a copy in memory, so that its batch can leave the spool.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use ganglion_project::replies_of;
use ganglion_subnet::scoring::Reply;
use ganglion_subnet::triage::{Fault, Outcome};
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
                task: MadeTask {
                    input: batch.inputs.read(task).await.ok()?,
                    secret: batch.secrets.read(task).await.ok()?,
                },
                hotkey: batch.responses[miner].hotkey.to_string(),
                answer: batch.answer(task, miner).await.ok()?,
            }))
        };
        let copy = copy.boxed().shared();
        tokio::spawn(copy.clone());
        Self(copy)
    }

    /// Makes the same `score` call as in its round, without the other miners' answers.
    pub(super) async fn score(self, worker: &WorkerHandle, limit: Duration) -> Outcome {
        // Triage draws no conclusion from an error, which suits a canary that could not be read.
        let Some(kept) = self.0.await else { return Outcome::Refused };
        let answers = vec![(kept.hotkey.clone(), kept.answer.clone())];

        let mut state = worker.state();
        state.mark_unchanged();
        let worker = worker.in_epoch(kept.epoch);
        match worker.assess(kept.task.clone(), answers, Instant::now() + limit).await {
            Ok(assessed) => Outcome::Scored(judged_replies(&assessed)),
            Err(WorkerError::WentDown { .. }) => {
                // The call fails just before the worker stops reading as ready.
                let _ = state.changed().await;
                Outcome::Down(Fault::Crash)
            }
            // It was the only call, so a timeout is its own.
            Err(WorkerError::Timeout { .. }) => Outcome::Down(Fault::Stall),
            Err(WorkerError::NotReady { .. }) => Outcome::Unsent,
            Err(_) => Outcome::Refused,
        }
    }
}

/// Returns a call's replies, without the zeros of a scorer that declares the round void, as when
/// its reference model is down. Those are no sign of damage, and a restart would not help.
pub(super) fn judged_replies(assessed: &Assessed) -> Vec<Reply> {
    let (scored, ..) = assessed;
    let mut replies = replies_of(assessed);
    if scored.findings.void.is_some() {
        for reply in replies.iter_mut().filter(|reply| **reply == Reply::Score(0)) {
            *reply = Reply::NoScore;
        }
    }
    replies
}
