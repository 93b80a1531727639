//! Answers status, search and cost queries from the index, reading as few blocks as possible.
//!
//! The account's nonce shows whether a transaction may have been included. Only then are the blocks
//! of its era read.

use std::ops::RangeInclusive;
use std::sync::atomic::Ordering;
use std::time::Duration;

use ganglion_types::{Epoch, Hotkey, SubnetId};

use super::blocks::Reader;
use super::client::{BlockClient, Chain};
use super::{Substrate, era, is_alive, signature, state};
use crate::search::{self, Bounds, Entry, Heads, Index, SearchOutcome};
use crate::{
    AnchorError, AnchorPayload, ChainPoint, Effort, Prepared, Reason, Searched, Status, limits,
};

/// Up to this many unread blocks are read directly, without checking the account's nonce first.
const FEW_BLOCKS: u64 = 2;

/// With more unread blocks than this, the transaction was not polled recently, so its era is
/// scanned oldest first.
const RECENT_BLOCKS: u64 = 24;

/// The bounds of `find`, which reads the whole lookback window.
pub(super) const FULL_SEARCH: Bounds = Bounds {
    time: Duration::MAX,
    reads: limits::SEARCH_READS,
    limited_reads: limits::SEARCH_READS,
    exhaustive: true,
};

impl Substrate {
    /// Returns the range of blocks to search. It excludes genesis, which has no extrinsics and
    /// whose body some nodes lack.
    fn searched_blocks(&self, heads: &Heads) -> RangeInclusive<u64> {
        heads.finalized.height.saturating_sub(self.lookback).max(1)..=heads.best.height
    }

    pub(super) async fn search_blocks(
        &self,
        subnet: SubnetId,
        epochs: RangeInclusive<Epoch>,
        bounds: Bounds,
    ) -> Result<Searched, AnchorError> {
        let chain = self.link.chain().await?;
        let mut index = self.index.lock().await;
        let heads = chain.recent_heads().await?;
        let mut reader = Reader::new(&chain, heads);
        index.follow(&mut reader, &heads).await?;

        let blocks = self.searched_blocks(&heads);
        let wanted = (subnet, *epochs.start());
        let ended = search::extend(&mut index, &mut reader, blocks, wanted, bounds).await?;
        let mut found = index.found(subnet, &epochs, heads.heights());

        // Listing the commitments of a whole subnet takes many requests.
        let affordable = !chain.is_rate_limited() || (bounds.exhaustive && found.is_empty());
        if affordable && let Some(netuid) = self.place.netuid() {
            let indexed = |payload: &AnchorPayload, height| {
                found.iter().any(|known| known.payload == *payload && known.point.height == height)
            };
            let wanted = |payload: &AnchorPayload, height| {
                let overlaps =
                    payload.first() <= *epochs.end() && payload.last() >= *epochs.start();
                payload.subnet() == subnet && overlaps && !indexed(payload, height)
            };
            let committed = state::committed(&chain, heads.finalized.into(), netuid, None, wanted);
            let committed = committed.await?;
            found.extend(committed.iter().map(|entry| entry.to_found(heads.heights())));
            found.sort_by_key(|found| std::cmp::Reverse(found.point));
            found.dedup();
            found.truncate(limits::FOUND);
        }
        Ok(Searched { found, complete: ended == SearchOutcome::Complete })
    }

    pub(super) async fn read_status(
        &self,
        payload: &AnchorPayload,
        attempts: &[Prepared],
    ) -> Result<Status, AnchorError> {
        let chain = self.link.chain().await?;
        let Some(hotkey) = self.hotkey() else {
            return Err(AnchorError::Refused(Reason::new("no key is set")));
        };

        let mut index = self.index.lock().await;
        let heads = chain.heads().await?;
        let mut reader = Reader::new(&chain, heads);
        index.follow(&mut reader, &heads).await?;
        let status_from =
            |entries: &[Entry]| status_in(payload, hotkey, entries, heads.finalized.height);
        if let Some(status) = status_from(index.entries())? {
            return Ok(status);
        }

        let mut unused = None;
        if attempts.is_empty() {
            let blocks = self.searched_blocks(&heads);
            let wanted = (payload.subnet(), payload.first());
            search::extend(&mut index, &mut reader, blocks, wanted, Effort::Lookup.into()).await?;
        } else {
            let read = self.read_era(&mut index, &mut reader, hotkey, attempts).await;
            index.save();
            unused = read?;
        }
        if let Some(status) = status_from(index.entries())? {
            return Ok(status);
        }

        let finalized = heads.finalized.into();
        if let (Some(netuid), None) = (self.place.netuid(), unused) {
            let wanted = |other: &AnchorPayload, _| other == payload || other.contradicts(payload);
            let committed =
                state::committed(&chain, finalized, netuid, Some(hotkey), wanted).await?;
            if let Some(status) = status_from(&committed)? {
                return Ok(status);
            }
        }

        if attempts.is_empty() {
            return Ok(Status::Absent);
        }
        let settled = match unused {
            Some(nonce) => nonce,
            None => state::nonce(&chain.at(finalized).await?, hotkey).await?,
        };
        let alive = |attempt: &&Prepared| is_alive(attempt, finalized.height, settled);
        let alive: Vec<&Prepared> = attempts.iter().filter(alive).collect();
        Ok(if alive.is_empty() {
            Status::Dead
        } else if chain.pool_contains(&alive).await {
            Status::Pending
        } else {
            Status::Absent
        })
    }

    /// Reads the blocks that can contain one of `attempts` until one is found. Returns the
    /// account's nonce instead if it shows that none has been included.
    async fn read_era(
        &self,
        index: &mut Index,
        reader: &mut Reader<'_>,
        hotkey: Hotkey,
        attempts: &[Prepared],
    ) -> Result<Option<u64>, AnchorError> {
        let chain: &Chain = reader.chain;
        let best = reader.heads.best;
        let at = chain.at(best.into()).await?;

        let mut first = u64::MAX;
        let mut last = 0;
        for attempt in attempts {
            let expires = attempt.expires.unwrap_or(best.height);
            first = first.min(self.birth(&at, attempt, expires).await.saturating_add(1));
            last = last.max(expires.min(best.height));
        }
        let blocks = first..=last;

        let seen = |index: &Index| {
            let mut ids = index.entries().iter().map(|entry| entry.point.transaction);
            ids.any(|id| attempts.iter().any(|attempt| attempt.id == id))
        };
        let unread = index.gaps(&blocks).into_iter().map(|gap| gap.end() - gap.start() + 1);
        let unread: u64 = unread.sum();
        if unread <= FEW_BLOCKS {
            reader.read_until(index, &blocks, false, seen).await?;
        }
        if seen(index) {
            return Ok(None);
        }

        let nonce = state::nonce(&at, hotkey).await?;
        if attempts.iter().all(|attempt| attempt.nonce >= nonce) {
            return Ok(Some(nonce));
        }

        // A recently polled transaction is in one of the newest blocks. Any other was probably
        // included soon after the search that preceded it, so scan forward.
        if unread > RECENT_BLOCKS || !self.has_submitted.load(Ordering::Relaxed) {
            for gap in index.gaps(&blocks).iter().rev() {
                if !reader.read_until(index, gap, true, seen).await? {
                    break;
                }
            }
        }
        // Scanning backward also covers the blocks above any pruned body.
        reader.read_until(index, &blocks, false, seen).await?;
        Ok(None)
    }

    /// Returns the height at which a transaction's era begins.
    async fn birth(&self, at: &BlockClient, attempt: &Prepared, expires: u64) -> u64 {
        let body = at.extrinsics().from_bytes(vec![attempt.bytes.clone()]).await;
        let extrinsic = body.iter().next().and_then(Result::ok);
        let birth = extrinsic.and_then(|extrinsic| signature::birth(&extrinsic, expires));
        birth.unwrap_or_else(|| expires.saturating_sub(era(self.era, 0)))
    }

    /// Returns the total fees of this account's `transactions`. A fee counts as 0 if its block's
    /// state was pruned before the block was indexed.
    pub(super) async fn total_fees(&self, transactions: &[[u8; 32]]) -> Result<u128, AnchorError> {
        let paid = |index: &Index| {
            let own = index.entries().iter().filter(|entry| {
                Some(&entry.publisher) == self.publisher.as_ref()
                    && transactions.contains(&entry.point.transaction)
            });
            let mut paid: Vec<_> = own.map(|entry| (entry.point, entry.fee)).collect();
            // An extrinsic with several payloads was paid for once.
            paid.dedup();
            paid.into_iter().map(|(_, fee)| fee).reduce(u128::saturating_add)
        };
        if let Some(paid) = paid(&*self.index.lock().await) {
            return Ok(paid);
        }
        let none = Epoch::GENESIS..=Epoch::GENESIS;
        self.search_blocks(SubnetId::default(), none, Effort::Quick.into()).await?;
        Ok(paid(&*self.index.lock().await).unwrap_or(0))
    }
}

/// Returns the status of `payload` if it is among the anchors of `publisher` in `entries`.
///
/// # Errors
/// [`AnchorError::Conflict`] if one of those anchors contradicts it.
fn status_in(
    payload: &AnchorPayload,
    publisher: Hotkey,
    entries: &[Entry],
    finalized: u64,
) -> Result<Option<Status>, AnchorError> {
    let mut earliest: Option<ChainPoint> = None;
    let own =
        |entry: &&Entry| entry.succeeded && entry.publisher.as_bytes() == publisher.as_bytes();
    for entry in entries.iter().filter(own) {
        if entry.payload.contradicts(payload) {
            return Err(AnchorError::Conflict(Box::new(entry.payload)));
        }
        // Among duplicates, use the earliest, which is the oldest proof.
        if entry.payload == *payload && earliest.is_none_or(|earliest| entry.point < earliest) {
            earliest = Some(entry.point);
        }
    }
    Ok(earliest.map(|point| {
        if point.height <= finalized { Status::Final(point) } else { Status::Included(point) }
    }))
}
