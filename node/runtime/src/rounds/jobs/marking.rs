//! A validator's jobs in cross-marking: regenerates another validator's tasks, and scores a sample.

use ganglion_subnet::scoring::RoundResult;
use ganglion_subnet::{JobId, Response};
use ganglion_types::Payload;
use ganglion_worker::protocol::SAMPLING;
use tokio::time::Instant;

use super::JobContext;
use super::drawing::Draw;
use crate::rounds::report::Cause;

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
        let mut scorers = self.scoring.keys().filter_map(|track| self.scorer_of(*track));
        if scorers.any(|worker| worker.has_feature(SAMPLING)) {
            let message = "the scorer verifies a random sample, so its scores cannot be compared and this node gives no marks";
            self.problem(Cause::NotMarked, message.into());
            return None;
        }

        // The author may have skipped the same tracks, so the others are still compared.
        let drawn = self.draw(draw, deadline).await;
        for (track, error) in &drawn.skipped {
            let message = format!("another validator's tasks could not be drawn again: {error}");
            self.track_problem(*track, Cause::NotMarked, message);
        }

        let inputs = self.join(&drawn).await.ok()??;
        let payloads = if as_bundle {
            vec![inputs.index.payload()]
        } else {
            self.digests(&inputs).await.ok()?
        };
        self.store_tasks(job, draw, drawn, &inputs);
        Some(payloads)
    }

    /// Scores the answers to the selected `tasks`. The others get no score.
    pub(super) async fn mark(
        &self,
        made: JobId,
        tasks: Vec<usize>,
        responses: &[Response],
        deadline: Instant,
    ) -> RoundResult {
        let mut result = RoundResult::default();
        for track in self.score_tracks(made, Some(&tasks), responses, deadline).await {
            result.add_track(track.batch.result());
        }
        result
    }
}
