//! A validator's jobs in cross-marking: regenerates another validator's tasks, and scores a sample.

use ganglion_services::rounds::Cause;
use ganglion_subnet::{JobId, Response};
use ganglion_types::Payload;
use ganglion_worker::protocol::SAMPLING;
use tokio::time::Instant;

use super::JobContext;
use super::scoring::Scores;
use super::validating::{Draw, RoundTasks};

impl JobContext {
    /// Regenerates another validator's tasks from its seed. Returns one bundle reference if
    /// `as_bundle` is set, and otherwise one digest per task. Returns `None` if the tasks cannot be
    /// marked.
    pub(super) async fn redraw(
        &self,
        job: JobId,
        draw: Draw,
        as_bundle: bool,
        deadline: Instant,
    ) -> Option<Vec<Payload>> {
        let worker = self.workers.scorer()?;
        if worker.has_feature(SAMPLING) {
            let message = "the scorer verifies a random sample, so its scores cannot be compared and this node gives no marks";
            self.problem(Cause::NotMarked, message.into());
            return None;
        }
        let (inputs, secrets) = match self.draw(worker, draw, deadline).await {
            Ok(drawn) => drawn,
            Err(error) => {
                let message =
                    format!("another validator's tasks could not be drawn again: {error}");
                self.problem(Cause::NotMarked, message);
                return None;
            }
        };
        let payloads = if as_bundle {
            vec![inputs.index.payload()]
        } else {
            self.digests(&inputs).await.ok()?
        };
        self.store_tasks(RoundTasks::new(job, self.epoch(), false, inputs, secrets));
        Some(payloads)
    }

    /// Scores the answers to the selected `tasks`. The result is indexed by miner and task, with
    /// `None` for all other tasks.
    pub(super) async fn mark(
        &self,
        made: JobId,
        tasks: Vec<usize>,
        responses: &[Response],
        deadline: Instant,
    ) -> Scores {
        let Some(made) = self.tasks_of(made) else { return Vec::new() };
        let Some(tally) = self.tally(&made, tasks, responses, deadline).await else {
            return Vec::new();
        };
        tally.into_scores(responses)
    }
}
