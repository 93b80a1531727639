//! Runs the [`Backfiller`] on the node's network, and shows an archive's gaps.

use ganglion_p2p::idle_pause;
use ganglion_persist::Backfiller;

use super::{PASS_EPOCHS, Upkeep};
use crate::history::returning::sources::Peers;
use crate::history::sources::history_peers;
use crate::status::notices::Level;

impl Upkeep {
    /// Runs until it is aborted.
    pub(super) async fn fill_gaps(&self) {
        let world = Peers::new(self.network.clone(), self.view.clone());
        let mut filler = Backfiller::new(self.is_archive);
        let mut survey_at = 0;
        let mut previous = 0;
        loop {
            idle_pause().await;
            // Catching up comes first, and needs the same peers.
            if !self.may_write() || self.view.read(|now| now.joining.is_some()) {
                continue;
            }

            let state = self.view.state();
            let epoch = state.epoch().get();
            let may_have_jumped = epoch > std::mem::replace(&mut previous, epoch) + 1;
            if epoch >= survey_at || may_have_jumped {
                filler.survey(self, &state).await;
                survey_at = epoch + PASS_EPOCHS;
                self.show_gaps(&filler);
            }

            if !filler.is_complete() {
                let peers = history_peers(&self.network, &state);
                if Box::pin(filler.fetch(&world, self, &state, peers)).await {
                    self.show_gaps(&filler);
                }
            }
        }
    }

    fn show_gaps(&self, filler: &Backfiller) {
        let missing = filler.missing();
        let notice = (self.is_archive && !missing.ranges().is_empty()).then(|| {
            let text = format!(
                "This archive lacks the cut or result of {missing}, and asks its peers for them. If \
                 that lasts, no peer has them: connect another archive, or a node restored from a \
                 backup that has them."
            );
            (Level::Warning, text)
        });
        self.view.notices().update("history_gaps", notice);
    }
}
