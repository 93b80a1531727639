//! Checks a history that has joined or jumped past the checkpoint's epoch, and so lacks its cut.
//!
//! That is the normal state of a node that joined by an invitation, so the node keeps running, and
//! fetches the cuts in between only if a peer disputes its history.

use std::collections::BTreeSet;
use std::path::PathBuf;

use ganglion_persist::internal::{Descent, Jumper, NoAnchors, cut_past_checkpoint};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_services::notices::Level;
use ganglion_services::shared_reader::SharedReader;
use ganglion_services::view::View;
use ganglion_types::Hotkey;

use super::sources::{Peers, StoredCuts};
use super::{RETRY, RETRY_MAX, dropping};

/// The checks after a start. They span about ten minutes, in which peers connect.
const CHECKS: u32 = 10;

pub(super) struct DescentCheck {
    pub(super) dir: PathBuf,
    pub(super) bootnodes: BTreeSet<Hotkey>,
    pub(super) checkpoint: Option<Checkpoint>,
    pub(super) peers: Peers,
    pub(super) view: View,
    pub(super) reader: SharedReader,
}

impl DescentCheck {
    pub(super) async fn run(self) {
        let Some(checkpoint) = self.checkpoint else { return };
        for done in 0..CHECKS {
            match self.check(checkpoint).await {
                Some(Descent::Proven) => {
                    return self.view.notices().update("conflicting_history", None);
                }
                Some(Descent::Disproven) => {
                    return dropping::request(&self.dir, checkpoint, &self.view);
                }
                Some(Descent::Unknown) => {
                    let text = format!(
                        "A bootnode that has the checkpoint {checkpoint} follows another history, \
                         and no peer shows whether this node's leads back to it. Set a checkpoint \
                         of a recent epoch."
                    );
                    self.view.notices().update("conflicting_history", Some((Level::Problem, text)));
                }
                Some(Descent::Undisputed) | None => {}
            }
            tokio::time::sleep(RETRY_MAX.min(RETRY * (1 << done))).await;
        }
    }

    /// Returns `None` if there is nothing to check.
    async fn check(&self, checkpoint: Checkpoint) -> Option<Descent> {
        let reader = self.reader.reader()?;
        let own = cut_past_checkpoint(&reader, checkpoint).ok()??;
        let files = reader.snapshots().clone();
        drop(reader);
        let jumper = Jumper {
            world: &self.peers,
            anchors: &NoAnchors,
            files,
            state: &self.view.state(),
            own_cuts: &StoredCuts(&self.reader),
            sync_max: None,
            me: self.view.read(|now| now.hotkey),
            bootnodes: &self.bootnodes,
            checkpoint: Some(checkpoint),
            requires_checkpoint: true,
            overrules_objections: false,
            overrules_claims: false,
            failures: 0,
        };
        Some(jumper.descent(&own).await)
    }
}
