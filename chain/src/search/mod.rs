//! Searches a chain for anchors, newest blocks first and with bounded effort.
//!
//! A hosted endpoint may serve ten blocks a second of a chain that has millions, so a search cannot
//! read them all. It reads the blocks that are new since the last search, and goes further back
//! only until it meets an anchor that begins no later than the wanted epochs: epochs are anchored
//! in order, so older blocks hold only older epochs.
//!
//! A search may end before it is complete:
//!
//! * The outbox at rank 0 spends 8 s, and 64 log requests or blocks, or 2 at a rate-limited
//!   endpoint.
//! * The outbox at a later rank spends 40 s.
//! * `anchor find` spends 4 s, which also go to older blocks unless the rate is limited, or 45 s if
//!   nothing was found.

mod file;
mod index;
#[cfg(test)]
mod tests;

use std::future::Future;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use ganglion_types::{Epoch, SubnetId};

pub(crate) use index::{Entry, Index};

use crate::{AnchorError, Effort, Finality};

/// A block's height and hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BlockRef {
    pub(crate) height: u64,
    pub(crate) hash: [u8; 32],
}

/// A snapshot of the chain's finalized and best blocks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Heads {
    pub(crate) finalized: BlockRef,
    pub(crate) best: BlockRef,
    /// Hash of the block before `best`.
    pub(crate) parent: [u8; 32],
}

impl Heads {
    /// Returns the block hash at `height`, if it is known without a request.
    pub(crate) fn hash_at(&self, height: u64) -> Option<[u8; 32]> {
        let known =
            [self.best, self.finalized].into_iter().find(|block_ref| block_ref.height == height);
        let is_parent = height.checked_add(1) == Some(self.best.height);
        known.map(|block_ref| block_ref.hash).or(is_parent.then_some(self.parent))
    }

    /// Returns the finalized and the best height.
    pub(crate) const fn heights(&self) -> (u64, u64) {
        (self.finalized.height, self.best.height)
    }
}

/// Consecutive blocks and all anchors in them.
pub(crate) type Blocks = (RangeInclusive<u64>, Vec<Entry>);

/// Reads blocks from a chain's endpoint.
pub(crate) trait Source: Send {
    /// Returns the hash of the canonical block at `height`.
    fn hash_at(
        &mut self,
        height: u64,
    ) -> impl Future<Output = Result<Option<[u8; 32]>, AnchorError>> + Send;

    /// Reads at least the newest block of `gap`; `None` if the endpoint no longer has it.
    fn read_newest(
        &mut self,
        gap: RangeInclusive<u64>,
    ) -> impl Future<Output = Result<Option<Blocks>, AnchorError>> + Send;

    fn is_rate_limited(&self) -> bool;
}

/// The bounds of one search.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bounds {
    pub(crate) time: Duration,
    pub(crate) reads: u32,
    /// Replaces `reads` while the endpoint limits the rate.
    pub(crate) limited_reads: u32,
    /// Whether to continue past the anchors of earlier epochs and read all blocks. Ignored while
    /// the endpoint is rate-limited.
    pub(crate) exhaustive: bool,
}

impl From<Effort> for Bounds {
    fn from(effort: Effort) -> Self {
        let reads = crate::limits::SEARCH_READS;
        let (seconds, reads, limited_reads, exhaustive) = match effort {
            Effort::Quick => (8, 64, 2, false),
            Effort::Thorough => (40, reads, reads, false),
            Effort::Lookup => (4, reads, reads, true),
        };
        Self { time: Duration::from_secs(seconds), reads, limited_reads, exhaustive }
    }
}

/// How a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SearchOutcome {
    /// All blocks were read back to the newest anchor that starts at or before the first epoch.
    Complete,
    /// The time or read limit was reached. The next search continues from there.
    Bounded,
    /// The endpoint does not have the remaining blocks.
    Unavailable,
}

/// Extends `index` within `blocks`, looking for anchors of `subnet` from `epoch` on. Saves the
/// index even after an error.
pub(crate) async fn extend(
    index: &mut Index,
    source: &mut impl Source,
    blocks: RangeInclusive<u64>,
    (subnet, epoch): (SubnetId, Epoch),
    bounds: Bounds,
) -> Result<SearchOutcome, AnchorError> {
    let began = Instant::now();
    let mut reads = 0_u32;
    // Always read all blocks since the last search, so that a bogus anchor cannot end the search
    // early and hide real ones.
    let cursor = index.cursor().unwrap_or(u64::MAX);
    let needed = |index: &Index| {
        let earlier = index.anchors(subnet).find(|entry| entry.payload.first() <= epoch);
        let from = earlier.map_or(0, |entry| entry.point.height.min(cursor));
        from.max(*blocks.start())..=*blocks.end()
    };

    let outcome = loop {
        let limited = source.is_rate_limited();
        let wanted = if bounds.exhaustive && !limited { blocks.clone() } else { needed(index) };
        let Some(gap) = index.gaps(&wanted).pop() else { break Ok(SearchOutcome::Complete) };
        let max_reads = if limited { bounds.limited_reads } else { bounds.reads };
        if reads >= max_reads || began.elapsed() >= bounds.time {
            break Ok(SearchOutcome::Bounded);
        }
        reads = reads.saturating_add(1);
        match source.read_newest(gap).await {
            Ok(Some((blocks, found))) => index.insert(blocks, found),
            Ok(None) => break Ok(SearchOutcome::Unavailable),
            Err(error) => break Err(error),
        }
    };

    index.save();
    let complete = index.gaps(&needed(index)).is_empty();
    outcome.map(|outcome| if complete { SearchOutcome::Complete } else { outcome })
}

/// Returns the finality of the block at `height`, given the finalized and the best height.
pub(crate) const fn finality(height: u64, (finalized, best): (u64, u64)) -> Finality {
    if height <= finalized {
        return Finality::Final;
    }
    Finality::Confirmations(best.saturating_sub(height).saturating_add(1))
}
