//! Checks a history that has joined or used snapshot sync past the checkpoint's epoch, and so lacks
//! its cut.
//!
//! That is the normal state of a node that joined by an invitation, so the node keeps running, and
//! fetches the cuts in between only if a peer disputes its history.

use super::host::{Action, CatchUpHost};
use super::{CatchUp, retry_delay};
use crate::snapshots::join::Surroundings;
use crate::snapshots::join::jump::AnchorSource;
use crate::snapshots::join::jump::guiding::{Descent, cut_past_checkpoint};

/// The checks after a start. They span about ten minutes, in which peers connect.
const CHECKS: u32 = 10;

impl<S: Surroundings, A: AnchorSource, H: CatchUpHost> CatchUp<'_, S, A, H> {
    /// Resolves only if the history turns out not to descend from the checkpoint.
    pub(super) async fn descent_disproven(&self) {
        let Some(checkpoint) = self.trust.checkpoint else { return std::future::pending().await };
        for done in 0..CHECKS {
            match self.check_descent().await {
                Some(Descent::Disproven) => return,
                Some(Descent::Proven) => {
                    self.host.act(Action::ReportDispute(None)).await;
                    break;
                }
                Some(Descent::Unknown) => {
                    self.host.act(Action::ReportDispute(Some(checkpoint))).await;
                }
                Some(Descent::Undisputed) | None => {}
            }
            self.world.sleep(retry_delay(done)).await;
        }
        std::future::pending().await
    }

    /// Returns `None` if there is nothing to check.
    async fn check_descent(&self) -> Option<Descent> {
        let own = cut_past_checkpoint(&self.host.reader()?, self.trust.checkpoint?).ok()??;
        self.wait_for(&self.trust.bootnodes).await;
        Some(self.jumper(&self.host.observe())?.descent(&own).await)
    }
}
