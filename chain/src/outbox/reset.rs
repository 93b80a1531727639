//! Notices that a chain has lost final anchors, and queues their epochs again.
//!
//! A missing block proves nothing, since the endpoint may lag. Only a block that cannot be on the
//! known chain does: one with another hash at a known height, or a lower one with a later time.
//!
//! Before each search, or once a minute at a rate-limited endpoint, the node asks for the blocks of
//! its newest final anchor and of the one that it checked last. It concludes from what the endpoint
//! has:
//!
//! * The same block: The chain continues.
//! * Another block at that height: It was reset.
//! * Only lower blocks, but a later timestamp or a new genesis block (EVM): It was reset.
//! * Only lower and earlier blocks (EVM): The endpoint lags. The search counts as failed, so no new
//!   anchor is paid for.
//!
//! After a restart, the modification time of the outbox's file stands for the anchor's timestamp
//! until its block is seen. If the chain's clock is ahead of that time, a lag can then be taken for
//! a reset, which costs fees. On Substrate, a shorter chain allows no conclusion, and another
//! genesis block parks the outbox.

use ganglion_types::Epoch;

use super::{Flight, Outbox, OutboxError, TxStatus};
use crate::{Anchor, AnchorError, Medium, Reason};

/// A block of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Block {
    /// The block's number.
    pub height: u64,
    /// The block's hash.
    pub hash: [u8; 32],
    /// The block's timestamp in Unix seconds, or an upper bound if that is unknown.
    pub time: u64,
}

/// How an endpoint's chain relates to the final anchors that the outbox knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Continuity {
    /// Nothing contradicts them.
    Unbroken,
    /// The endpoint has not reached them.
    Lagging(Reason),
    /// The chain was reset, and has only this many of the oldest.
    Reset(usize),
}

/// The blocks by which the chain is recognised.
#[derive(Debug, Default)]
pub struct ResetWatch {
    genesis: Option<[u8; 32]>,
    /// The block of the newest final anchor at the last check. An anchor made after a reset must
    /// not vouch for the earlier ones.
    mark: Option<Block>,
}

impl ResetWatch {
    /// Starts with the `settled` blocks of an outbox that was last written at this Unix second.
    #[must_use]
    pub fn new(settled: &[Block], written: u64) -> Self {
        Self { genesis: None, mark: settled.last().map(|block| Block { time: written, ..*block }) }
    }

    /// Compares the chain with `settled`, the result of [`Outbox::settled_blocks`].
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    pub async fn check(
        &mut self,
        anchor: &dyn Anchor,
        settled: &[Block],
    ) -> Result<Continuity, AnchorError> {
        if (self.genesis.is_none() || settled.is_empty()) && self.has_new_genesis(anchor).await {
            return self.reset(anchor, &[]).await;
        }

        let marked = self.mark.map(|mark| mark.hash);
        let newest = settled.last().copied().filter(|block| Some(block.hash) != marked);
        for known in [self.mark, newest].into_iter().flatten() {
            let Some(seen) = anchor.block_up_to(known.height).await? else { break };
            if seen.hash == known.hash {
                self.mark = Some(seen);
                continue;
            }

            let may_precede = seen.height < known.height && seen.time <= known.time;
            if may_precede && !self.has_new_genesis(anchor).await {
                return Ok(Continuity::Lagging(Reason::new(format!(
                    "it lags at block {}, below the final anchor in block {}",
                    seen.height, known.height
                ))));
            }

            let older = settled.split(|block| block.hash == known.hash).next();
            return self.reset(anchor, older.unwrap_or_default()).await;
        }
        Ok(Continuity::Unbroken)
    }

    async fn has_new_genesis(&mut self, anchor: &dyn Anchor) -> bool {
        // Some endpoints have pruned it.
        let Ok(Some(seen)) = anchor.block_up_to(0).await else { return false };
        *self.genesis.get_or_insert(seen.hash) != seen.hash
    }

    /// Counts by bisection how many `older` blocks remain, and starts over.
    async fn reset(
        &mut self,
        anchor: &dyn Anchor,
        older: &[Block],
    ) -> Result<Continuity, AnchorError> {
        let (mut kept, mut lost) = (0, older.len());
        while kept < lost {
            let middle = kept.midpoint(lost);
            let Some(known) = older.get(middle) else { break };
            match anchor.block_up_to(known.height).await? {
                Some(seen) if seen.hash != known.hash => lost = middle,
                _ => kept = middle.saturating_add(1),
            }
        }

        *self = Self::default();
        Ok(Continuity::Reset(kept))
    }
}

impl<M: Medium> Outbox<M> {
    /// Returns the blocks of the outbox's final anchors, oldest first.
    pub fn settled_blocks(&self) -> Vec<Block> {
        let blocks = self.history().filter_map(|flight| {
            let TxStatus::Final(point) = flight.standing else { return None };
            Some(Block { height: point.height, hash: point.block, time: u64::MAX })
        });
        blocks.collect()
    }

    /// Forgets all anchors but the oldest `kept` final ones. The node has the cuts after `floor`. The
    /// reply to an outstanding request is ignored.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn rewind(&mut self, kept: usize, floor: Epoch) -> Result<(), OutboxError> {
        // The transactions in flight may wait for nonces that the chain has lost.
        self.abandon(|_| true)?;
        self.history.truncate(kept);
        self.done = self.history().map(Flight::last).fold(floor, Epoch::max);

        self.pending_request = None;
        self.last_search = None;
        self.turn.restart();

        self.compact_at = 0;
        self.compact_if_large()
    }
}
