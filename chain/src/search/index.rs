//! The blocks that have been searched, and the anchors found in them.
//!
//! The index is a cache. Its newest block is compared with the chain before each use, and losing it
//! costs only requests.
//!
//! Before each use, the newest block of the last use is compared with the chain. If it has been
//! replaced, the blocks that were not final are forgotten; if the final one has been replaced too,
//! all are. A damaged file is ignored. A lagging EVM endpoint reports no logs for blocks that it
//! lacks. So when finality advances, final blocks count as unread again if, at the last use, they
//! were not final or among the newest 32. Their anchors are kept.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use ganglion_types::{Epoch, SubnetId};

use super::{BlockRef, Heads, Source, file};
use crate::{
    AnchorError, AnchorPayload, ChainPoint, Found, Medium, Publisher, Reason, Wanted, limits,
};

/// Minimum interval between saves, multiplied by the number of stored anchors. A small index is
/// saved after every search, and a full one once a minute.
const SAVE_PAUSE: Duration = Duration::from_millis(15);

/// The number of blocks by which an endpoint's logs may trail its newest block.
#[cfg(feature = "evm")]
const LOG_LAG: u64 = 32;

/// An anchor in a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) payload: AnchorPayload,
    pub(crate) publisher: Publisher,
    pub(crate) point: ChainPoint,
    /// Whether its transaction is known to have succeeded.
    pub(crate) succeeded: bool,
    /// The transaction's fee in the chain's smallest unit, or 0 if unknown.
    pub(crate) fee: u128,
}

/// The part of the index that is saved.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Contents {
    /// The subnet that was searched for, on chains that filter by it.
    pub(super) subnet: SubnetId,
    /// The final and the newest block at the last use.
    pub(super) heads_seen: Option<(BlockRef, BlockRef)>,
    /// The number of blocks per log request that the endpoint accepts, or 0 if unknown.
    pub(super) log_blocks: u64,
    /// First and last heights of the searched ranges: ascending, and not adjacent.
    pub(super) searched: Vec<(u64, u64)>,
    /// The anchors found, in chain order.
    pub(super) entries: Vec<Entry>,
}

/// Searched block ranges with their anchors, optionally kept in a file.
#[derive(Debug, Default)]
pub(crate) struct Index {
    contents: Contents,
    medium: Option<Box<dyn Medium>>,
    saved: Option<(Instant, Contents)>,
    failure: Option<Reason>,
    wanted: Option<Wanted>,
}

impl Index {
    /// Loads the index from `medium`, or starts empty if it is unreadable or damaged.
    pub(crate) fn open(medium: Box<dyn Medium>) -> Self {
        let bytes = medium.read(0, limits::INDEX_BYTES).unwrap_or_default();
        let contents = file::from_bytes(&bytes).unwrap_or_default();
        Self { contents, medium: Some(medium), ..Self::default() }
    }

    /// Creates an index in memory that keeps only the `wanted` anchors.
    pub(crate) fn only(wanted: Wanted) -> Self {
        Self { wanted: Some(wanted), ..Self::default() }
    }

    /// Writes the index if it has changed and the save interval has passed.
    pub(crate) fn save(&mut self) {
        let Some(medium) = &mut self.medium else { return };
        let entries = u32::try_from(self.contents.entries.len()).unwrap_or(u32::MAX);
        let pause = SAVE_PAUSE.saturating_mul(entries);
        if let Some((at, saved)) = &self.saved
            && (at.elapsed() < pause || *saved == self.contents)
        {
            return;
        }
        let written = medium.replace(&file::to_bytes(&self.contents));
        self.saved = written.is_ok().then(|| (Instant::now(), self.contents.clone()));
        self.failure = written
            .err()
            .map(|error| Reason::new(format!("cannot save the anchor index: {error}")));
    }

    /// Returns the error of the last save, if it failed.
    pub(crate) fn failure(&self) -> Option<Reason> {
        self.failure.clone()
    }

    /// Starts over if the index was made for another subnet.
    #[cfg(feature = "evm")]
    pub(crate) fn select(&mut self, subnet: SubnetId) {
        if self.contents.subnet != subnet {
            self.contents = Contents { subnet, ..Contents::default() };
        }
    }

    /// Returns the learned number of blocks per log request, which is 0 if unknown.
    #[cfg(feature = "evm")]
    pub(crate) const fn log_blocks(&mut self) -> &mut u64 {
        &mut self.contents.log_blocks
    }

    #[cfg(feature = "substrate")]
    pub(crate) fn entries(&self) -> &[Entry] {
        &self.contents.entries
    }

    /// Forgets the blocks that a reorganisation has replaced, and continues at `heads`.
    pub(crate) async fn follow(
        &mut self,
        source: &mut impl Source,
        heads: &Heads,
    ) -> Result<(), AnchorError> {
        if let Some((finalized, best)) = self.contents.heads_seen
            && !is_canonical(source, heads, best).await?
        {
            // Even final blocks can be replaced on a development chain, or if finality is a
            // configured depth.
            let kept = is_canonical(source, heads, finalized).await?;
            self.forget_from(if kept { finalized.height.saturating_add(1) } else { 0 });
        }
        self.contents.heads_seen = Some((heads.finalized, heads.best));
        Ok(())
    }

    /// Like [`Self::follow`], but blocks that have become final are searched again. A lagging or
    /// load-balanced endpoint reports no logs, and no error, for blocks that it does not have yet.
    #[cfg(feature = "evm")]
    pub(crate) async fn follow_logs(
        &mut self,
        source: &mut impl Source,
        heads: &Heads,
    ) -> Result<(), AnchorError> {
        let seen = self.contents.heads_seen;
        self.follow(source, heads).await?;
        if let Some((finalized, best)) = seen
            && finalized.height < heads.finalized.height
        {
            self.reopen((finalized.height, best.height), heads.finalized.height);
        }
        Ok(())
    }

    /// Marks the blocks up to `until` as not searched, except those that were final and old at the
    /// given heights. Their anchors are kept.
    #[cfg(feature = "evm")]
    pub(crate) fn reopen(&mut self, (finalized, best): (u64, u64), until: u64) {
        let settled = finalized.min(best.saturating_sub(LOG_LAG));
        if settled >= until {
            return;
        }
        let searched = &mut self.contents.searched;
        let parts = searched.iter().flat_map(|&(first, last)| {
            [(first, last.min(settled)), (first.max(until.saturating_add(1)), last)]
        });
        *searched = parts.filter(|(first, last)| first <= last).collect();
        searched.drain(..searched.len().saturating_sub(limits::INDEX_RANGES));
    }

    fn forget_from(&mut self, height: u64) {
        self.contents.entries.retain(|entry| entry.point.height < height);
        self.contents.searched.retain_mut(|(first, last)| {
            *last = height.saturating_sub(1).min(*last);
            *first < height
        });
    }

    /// Records that `blocks` contain `found`. A block without any keeps its known anchors, since
    /// a lagging endpoint may have omitted them.
    pub(crate) fn insert(&mut self, blocks: RangeInclusive<u64>, mut found: Vec<Entry>) {
        if let Some(Wanted { publishers, until }) = &self.wanted {
            found.retain(|entry| {
                publishers.contains(&entry.publisher) && entry.payload.first() <= *until
            });
        }

        let Contents { searched, entries, .. } = &mut self.contents;
        let heights: BTreeSet<u64> = found.iter().map(|entry| entry.point.height).collect();
        entries.retain(|entry| !heights.contains(&entry.point.height));
        entries.extend(found);
        entries.sort_by_key(|entry| entry.point);
        entries.drain(..entries.len().saturating_sub(limits::INDEX_ENTRIES));
        searched.push(blocks.into_inner());
        searched.sort_unstable();
        searched.dedup_by(|next, before| {
            let joins = next.0 <= before.1.saturating_add(1);
            if joins {
                before.1 = before.1.max(next.1);
            }
            joins
        });
        searched.drain(..searched.len().saturating_sub(limits::INDEX_RANGES));
    }

    /// Returns the ranges within `blocks` that have not been searched, in ascending order.
    pub(crate) fn gaps(&self, blocks: &RangeInclusive<u64>) -> Vec<RangeInclusive<u64>> {
        let mut gaps = Vec::new();
        let mut next = Some(*blocks.start());
        for (first, last) in &self.contents.searched {
            let Some(from) = next else { break };
            if *first > from {
                gaps.push(from..=first.saturating_sub(1).min(*blocks.end()));
            }
            next = last.checked_add(1).map(|after| after.max(from));
        }
        gaps.extend(next.map(|from| from..=*blocks.end()));
        gaps.retain(|gap| !gap.is_empty());
        gaps
    }

    /// Returns the height after the newest searched block.
    pub(crate) fn cursor(&self) -> Option<u64> {
        self.contents.searched.last().map(|(_, last)| last.saturating_add(1))
    }

    /// Returns the anchors of `subnet` whose transactions succeeded, newest first.
    pub(crate) fn anchors(&self, subnet: SubnetId) -> impl Iterator<Item = &Entry> {
        let entries = self.contents.entries.iter().rev();
        entries.filter(move |entry| entry.succeeded && entry.payload.subnet() == subnet)
    }

    /// Returns the anchors that cover one of `epochs`, newest first. `heights` are those of the
    /// final and the newest block.
    pub(crate) fn found(
        &self,
        subnet: SubnetId,
        epochs: &RangeInclusive<Epoch>,
        heights: (u64, u64),
    ) -> Vec<Found> {
        let overlapping = self.anchors(subnet).filter(|entry| entry.overlaps(epochs));
        overlapping.take(limits::FOUND).map(|entry| entry.to_found(heights)).collect()
    }
}

impl Entry {
    fn overlaps(&self, epochs: &RangeInclusive<Epoch>) -> bool {
        self.payload.first() <= *epochs.end() && self.payload.last() >= *epochs.start()
    }

    pub(crate) fn to_found(&self, heights: (u64, u64)) -> Found {
        Found {
            payload: self.payload,
            publisher: self.publisher.clone(),
            point: self.point,
            finality: super::finality(self.point.height, heights),
        }
    }
}

async fn is_canonical(
    source: &mut impl Source,
    heads: &Heads,
    block_ref: BlockRef,
) -> Result<bool, AnchorError> {
    let hash = match heads.hash_at(block_ref.height) {
        None if block_ref.height < heads.best.height => source.hash_at(block_ref.height).await?,
        known => known,
    };
    Ok(hash == Some(block_ref.hash))
}
