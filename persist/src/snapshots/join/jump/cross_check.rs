//! Looks for a second history before a snapshot sync, or before syncing after a long absence.
//!
//! Keys whose stake has unbonded can certify one at no cost. A proof of that stops the snapshot
//! sync, whoever brings it. An unproven objection counts only from the bootnodes or from more than
//! a third of the former committee, and only for a time, so that a lie cannot keep a node from
//! returning.
//!
//! If the node never waited, honest peers would have no time to prove their history. The cost of
//! the limit is that it follows a false history if nobody proves the true one in time.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use futures::future::{Either, join_all, select};
use ganglion_consensus::certificate::Committee;
use ganglion_types::{Epoch, Hotkey, inject};

use super::history::{History, fetch};
use super::{Ahead, AnchorSource, JumpError};
use crate::snapshots::join::Surroundings;

/// Peers that are asked to prove another history, and how many of them at once.
pub(super) const PROOFS_MAX: usize = 16;
const PROOFS_AT_ONCE: usize = 4;

/// The comparison of one verified cut with other sources.
pub(super) struct CrossCheck<'a, S> {
    pub(super) world: &'a S,
    /// The history that consists of the trusted cut.
    pub(super) start: &'a History,
    /// A checkpoint is the operator's answer to a dispute, so only a proof overrules it.
    pub(super) is_from_checkpoint: bool,
    /// Whether objections without proof have been heeded for long enough.
    pub(super) needs_proof: bool,
    /// The committee when the node left.
    pub(super) former: &'a Committee,
    pub(super) bootnodes: &'a BTreeSet<Hotkey>,
    /// The peers that are ahead: bootnodes first, then former members.
    pub(super) peers: &'a [Hotkey],
    /// The epoch of the snapshot.
    pub(super) epoch: Epoch,
    /// Time for one peer to prove another history.
    pub(super) time_limit: Duration,
}

impl<S: Surroundings> CrossCheck<'_, S> {
    /// Compares each peer's cut of the snapshot's epoch, or its last cut if it has not got there.
    /// Returns the number of bootnodes and former members that have the snapshot's cut.
    pub(super) async fn with_peers(
        &self,
        history: &History,
        ahead: &Ahead,
    ) -> Result<usize, JumpError> {
        inject!(Bug::JumpUncompared, return Ok(0));
        let comparisons = self.peers.iter().copied().map(|peer| async move {
            let epoch = self.epoch.min(*ahead.get(&peer)?);
            let theirs = fetch(self.world, peer, epoch, 1).await?.pop()?.id;
            // A last cut among bridged epochs objects too: the snapshot may be ahead of the truth.
            Some((peer, epoch, history.id(epoch) == Some(theirs)))
        });
        let answers = join_all(comparisons).await;

        let mut confirming = Vec::new();
        let mut objecting = Vec::new();
        for (peer, epoch, is_same) in answers.into_iter().flatten() {
            if is_same && epoch == self.epoch {
                confirming.push(peer);
            } else if !is_same && epoch > self.start.head().epoch() {
                objecting.push(peer);
            }
        }

        // Any number of peers can object, so only the first are asked for proof.
        let mut is_bypassed = false;
        for group in objecting.chunks(PROOFS_AT_ONCE).take(PROOFS_MAX / PROOFS_AT_ONCE) {
            let proofs = join_all(group.iter().map(|peer| self.ask_for_proof(*peer, history)));
            for theirs in proofs.await {
                is_bypassed |= history.bypasses(&theirs?);
            }
        }

        if (is_bypassed && !self.needs_proof) || self.is_disputed(&confirming, &objecting) {
            return Err(JumpError::Unconfirmed(self.epoch));
        }

        let is_known =
            |peer: &&Hotkey| self.bootnodes.contains(peer) || self.former.stake_of(peer).is_some();
        Ok(confirming.iter().filter(is_known).count())
    }

    fn is_disputed(&self, confirming: &[Hotkey], objecting: &[Hotkey]) -> bool {
        if self.is_from_checkpoint || self.needs_proof {
            return false;
        }
        let bootnodes =
            |peers: &[Hotkey]| peers.iter().filter(|peer| self.bootnodes.contains(peer)).count();
        (bootnodes(self.peers) > 0 && bootnodes(confirming) <= bootnodes(objecting))
            || self.former.exceeds_third(self.former.stake_of_all(objecting))
    }

    /// Returns a peer's verified history, and fails if that conflicts with `history`.
    async fn ask_for_proof(&self, peer: Hotkey, history: &History) -> Result<History, JumpError> {
        let mut theirs = self.start.clone();
        {
            let verify = pin!(async {
                theirs.reach(self.world, &[peer], self.epoch, None).await?;
                theirs.bridge(self.world, &[peer], self.epoch).await;
                Ok(())
            });
            let timeout = pin!(self.world.sleep(self.time_limit));
            if let Either::Left((Err(error), _)) = select(verify, timeout).await {
                return Err(error);
            }
        }
        history.conflict(&theirs).map_or(Ok(theirs), |conflict| Err(JumpError::Conflict(conflict)))
    }

    /// Compares the anchors of the first missed epoch and of the snapshot's. Anyone can publish an
    /// anchor, so a different one counts only if none matches.
    pub(super) async fn with_anchors(
        &self,
        history: &mut History,
        anchors: &impl AnchorSource,
    ) -> Result<(), JumpError> {
        let first = self.start.head().epoch().next();
        if self.is_from_checkpoint {
            return Ok(());
        }
        for epoch in BTreeSet::from([first, self.epoch]) {
            let named = match anchors.covering(epoch).await {
                Ok(named) => named,
                // The chain's endpoint may no longer have old blocks.
                Err(_) if epoch < self.epoch => continue,
                Err(reason) => return Err(JumpError::AnchorsUnreadable(reason)),
            };

            let Some(last) = named.iter().map(|(last, _)| *last).max() else { continue };
            history.follow(self.world, self.peers, last, None).await?;
            let matches = named.iter().filter_map(|(last, cut)| Some(history.id(*last)? == *cut));
            // The first epoch may have been bridged, but withheld later cuts excuse nothing.
            if !matches.max().unwrap_or(epoch < self.epoch) {
                return Err(JumpError::AnchorsDiffer(epoch));
            }
        }
        Ok(())
    }
}
