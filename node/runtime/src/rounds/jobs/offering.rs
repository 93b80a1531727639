//! Makes a miner's answers available to validators, also after a restart.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::units::now_ms;
use ganglion_types::{Payload, limits};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use super::{JobContext, SHARED_BYTES};
use crate::rounds::bundles::{Audience, Bundle};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion_runtime::jobs::offering";

impl JobContext {
    /// Converts a batch's answers to inline payloads, blobs or a bundle reference. One item carries
    /// the answers to all validators, so each batch gets an equal share of the inline space.
    pub(super) async fn publishable(
        &self,
        answers: Bundle,
        due: Instant,
    ) -> io::Result<Vec<Payload>> {
        let answers = Arc::new(answers);
        let inline = limits::BUNDLES_INLINE_BYTES / self.validators();
        let outputs = if !self.task().uses_bundles() {
            self.as_blobs(&answers, SHARED_BYTES / self.validators()).await?
        } else if let Some(outputs) = answers.inline(inline).await? {
            outputs
        } else {
            self.report(|round| round.bundled());
            vec![self.offer(Arc::clone(&answers), due)]
        };
        // The participant stores inline answers with its commit.
        if outputs.iter().any(|output| !matches!(output, Payload::Inline(_))) {
            self.keep_answers(answers, due);
        }
        Ok(outputs)
    }

    /// Serves the answers that an earlier process gave in the open round.
    pub(super) async fn offer_kept_answers(self) {
        let Some(kept) = self.blobs.kept.clone() else { return };
        let (epoch, spool) = (self.epoch(), self.blobs.bundles.spool.clone());
        let loaded = spawn_blocking(move || kept.load(epoch, &spool)).await;
        for (due, answers) in loaded.unwrap_or_default() {
            if self.task().uses_bundles() {
                let (now, wall) = (Instant::now(), now_ms());
                let left =
                    Duration::from_millis(due.saturating_sub(wall).min(self.schedule().commit));
                let past = Duration::from_millis(wall.saturating_sub(due));
                self.offer(Arc::new(answers), (now + left).checked_sub(past).unwrap_or(now));
            } else if let Err(error) = self.as_blobs(&answers, 0).await {
                tracing::warn!(target: LOG, %error, "cannot read the answers from before the restart");
            }
        }
    }

    fn offer(&self, answers: Arc<Bundle>, due: Instant) -> Payload {
        let schedule = self.schedule();
        let from = due + Duration::from_millis(schedule.batches.saturating_sub(schedule.commit));
        let until = due + Duration::from_millis(schedule.score.saturating_sub(schedule.commit));
        let audience = Audience::Validators { from, until };
        self.blobs.bundles.offer(self.epoch(), answers, audience)
    }

    /// Copies answers to disk in the background, so that the commit does not wait.
    fn keep_answers(&self, answers: Arc<Bundle>, due: Instant) {
        let Some(kept) = self.blobs.kept.clone() else { return };
        let left = due.saturating_duration_since(Instant::now());
        let due = now_ms() + u64::try_from(left.as_millis()).unwrap_or(0);
        let (epoch, batches) = (self.epoch(), self.validators());
        spawn_blocking(move || {
            if let Err(error) = kept.save(epoch, due, &answers, batches) {
                tracing::debug!(target: LOG, %error, "cannot store answers: a restart would lose this round");
            }
        });
    }
}
