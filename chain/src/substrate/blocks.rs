//! Reads the anchors in blocks.
//!
//! A remark leaves no state, so it can only be found by reading blocks.

use std::ops::RangeInclusive;

use subxt::config::substrate::{H256, SubstrateConfig};
use subxt::error::{DispatchError, EventsError};
use subxt::events::{Events, Phase};
use subxt::ext::scale_decode::DecodeAsType;
use subxt::metadata::ArcMetadata;

use ganglion_types::Hotkey;

use super::call;
use super::client::{BlockClient, Chain, Head};
use super::refusal::{self, unreachable};
use crate::search::{BlockRef, Blocks, Entry, Heads, Index, Source};
use crate::{AnchorError, AnchorPayload, ChainPoint, MAGIC, Publisher, Reason};

/// An anchor in an extrinsic of a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BlockAnchor {
    pub(super) payload: AnchorPayload,
    pub(super) publisher: Hotkey,
    pub(super) point: ChainPoint,
    pub(super) outcome: Outcome,
    /// The fee in the chain's smallest unit, or 0 if unknown.
    pub(super) fee: u128,
}

/// The execution result of an included extrinsic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The call succeeded.
    Succeeded,
    /// The call failed and was reverted.
    Failed(AnchorError),
    /// The block's events are pruned or do not report a result.
    Unknown,
}

impl BlockAnchor {
    pub(super) fn into_entry(self) -> Option<Entry> {
        let Self { payload, publisher, point, outcome, fee } = self;
        let publisher = Publisher::new(publisher.as_bytes())?;
        Some(Entry { payload, publisher, point, succeeded: outcome == Outcome::Succeeded, fee })
    }
}

/// Reads canonical blocks. In descending order each takes one request, because a block contains its
/// parent's hash.
pub(super) struct Reader<'a> {
    pub(super) chain: &'a Chain,
    pub(super) heads: Heads,
    /// The parent of the block that was read last.
    parent: Option<BlockRef>,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(chain: &'a Chain, heads: Heads) -> Self {
        Self { chain, heads, parent: None }
    }

    /// Returns the anchors at `height`, or `None` if the node lacks that block, as after a warp
    /// sync.
    async fn read(&mut self, height: u64) -> Result<Option<Vec<Entry>>, AnchorError> {
        let parent = self.parent.filter(|parent| parent.height == height).map(|parent| parent.hash);
        let hash = match self.heads.hash_at(height).or(parent) {
            None => self.hash_at(height).await?,
            known => known,
        };
        let body = match hash {
            Some(hash) => self.chain.body(H256(hash)).await?,
            None => None,
        };
        let (Some(hash), Some(body)) = (hash, body) else {
            if height < self.heads.finalized.height {
                return Ok(None);
            }
            let text = format!("the node does not have block {height} yet");
            return Err(AnchorError::Unreachable(Reason::new(text)));
        };
        self.parent = Some(BlockRef { height: height.saturating_sub(1), hash: body.parent.0 });
        let found =
            anchors_in(self.chain, Head { height, hash: H256(hash) }, body.extrinsics).await?;
        Ok(Some(found.into_iter().filter_map(BlockAnchor::into_entry).collect()))
    }

    /// Indexes the unread part of `blocks` until `done` returns true. Returns `false` if it reaches
    /// a block that the node lacks.
    pub(super) async fn read_until(
        &mut self,
        index: &mut Index,
        blocks: &RangeInclusive<u64>,
        ascending: bool,
        done: impl Fn(&Index) -> bool,
    ) -> Result<bool, AnchorError> {
        while !done(index) {
            let gaps = index.gaps(blocks);
            let height = if ascending {
                // Ascend in groups of four and read each group in descending order, which saves
                // hash lookups.
                gaps.first().map(|gap| (gap.start() | 3).min(*gap.end()))
            } else {
                gaps.last().map(|gap| *gap.end())
            };
            let Some(height) = height else { break };
            let Some(found) = self.read(height).await? else { return Ok(false) };
            index.insert(height..=height, found);
        }
        Ok(true)
    }
}

impl Source for Reader<'_> {
    async fn hash_at(&mut self, height: u64) -> Result<Option<[u8; 32]>, AnchorError> {
        Ok(self.chain.hash_at(height).await?.map(|hash| hash.0))
    }

    async fn read_newest(
        &mut self,
        gap: RangeInclusive<u64>,
    ) -> Result<Option<Blocks>, AnchorError> {
        let height = *gap.end();
        Ok(self.read(height).await?.map(|found| (height..=height, found)))
    }

    fn is_rate_limited(&self) -> bool {
        self.chain.is_rate_limited()
    }
}

/// Extracts the anchors from the `body` of a block.
pub(super) async fn anchors_in(
    chain: &Chain,
    head: Head,
    body: Vec<Vec<u8>>,
) -> Result<Vec<BlockAnchor>, AnchorError> {
    // Most blocks have no anchor, and this scan saves fetching their runtime and events.
    let marked: Vec<(u32, Vec<u8>)> = (0..)
        .zip(body)
        .filter(|(_, bytes)| bytes.windows(MAGIC.len()).any(|window| window == MAGIC))
        .collect();
    if marked.is_empty() {
        return Ok(Vec::new());
    }

    let (at, is_own_runtime) = chain.decoder_at(head).await?;
    let events = if is_own_runtime { events(&at).await? } else { None };
    let mut found = Vec::new();
    for (index, bytes) in marked {
        let Some(SignedExtrinsic { publisher, transaction, payloads, never_fails }) =
            decode_extrinsic(&at, bytes).await
        else {
            continue;
        };

        let point = ChainPoint { height: head.height, block: head.hash.0, index, transaction };
        let outcome = match &events {
            Some(events) => outcome(&at.metadata(), events, index),
            None if never_fails => Outcome::Succeeded,
            None => Outcome::Unknown,
        };
        let fee = events.as_ref().map_or(0, |events| fee(events, index));
        found.extend(payloads.into_iter().map(|payload| BlockAnchor {
            payload,
            publisher,
            point,
            outcome: outcome.clone(),
            fee,
        }));
    }
    Ok(found)
}

/// Fetches the events of a block, or returns `None` if the node has pruned its state.
///
/// # Errors
/// A transient error for any other failure.
pub(super) async fn events(
    at: &BlockClient,
) -> Result<Option<Events<SubstrateConfig>>, AnchorError> {
    match at.events().fetch().await {
        // Every block has at least one extrinsic and so an event. An empty list means pruned state.
        Ok(events) => Ok(Some(events).filter(|events| !events.is_empty())),
        Err(EventsError::CannotFetchEventBytes(error)) if refusal::is_pruned(&error) => Ok(None),
        Err(error) => Err(unreachable(&error)),
    }
}

/// The signer, hash and anchors of a signed extrinsic.
#[derive(Debug)]
pub(super) struct SignedExtrinsic {
    pub(super) publisher: Hotkey,
    pub(super) transaction: [u8; 32],
    pub(super) payloads: Vec<AnchorPayload>,
    /// Whether inclusion implies success. This is true for a remark, but not for a batch or a
    /// commitment.
    pub(super) never_fails: bool,
}

/// Decodes an extrinsic. Returns `None` if it is unsigned or invalid.
pub(super) async fn decode_extrinsic(at: &BlockClient, bytes: Vec<u8>) -> Option<SignedExtrinsic> {
    let body = at.extrinsics().from_bytes(vec![bytes]).await;
    let extrinsic = body.iter().next()?.ok()?;
    let publisher = account(extrinsic.address_bytes()?)?;
    let mut payloads = call::payloads(extrinsic.call_data_bytes(), at.metadata_ref());
    // `Place::Both` carries the same payload twice.
    payloads.dedup();
    let H256(transaction) = extrinsic.hash();
    let never_fails =
        (extrinsic.pallet_name(), extrinsic.call_name()) == ("System", "remark_with_event");
    Some(SignedExtrinsic { publisher, transaction, payloads, never_fails })
}

/// Extracts the account from a `MultiAddress::Id`, or from a bare id on chains without
/// `MultiAddress`.
fn account(address: &[u8]) -> Option<Hotkey> {
    match address {
        [0, id @ ..] if id.len() == 32 => Hotkey::from_slice(id),
        id => Hotkey::from_slice(id),
    }
}

/// Returns the result of the extrinsic at `index`, according to the block's events.
pub(super) fn outcome(
    metadata: &ArcMetadata,
    events: &Events<SubstrateConfig>,
    index: u32,
) -> Outcome {
    for event in events.iter() {
        // Later events cannot be decoded once one has failed.
        let Ok(event) = event else { return Outcome::Unknown };
        if event.phase() != Phase::ApplyExtrinsic(index) || event.pallet_name() != "System" {
            continue;
        }
        match event.event_name() {
            "ExtrinsicSuccess" => return Outcome::Succeeded,
            "ExtrinsicFailed" => {
                let error = DispatchError::decode_from(event.field_bytes(), metadata.clone());
                return Outcome::Failed(match error {
                    Ok(error) => refusal::dispatch(&error, 0),
                    Err(error) => unreachable(&error),
                });
            }
            _ => {}
        }
    }
    Outcome::Unknown
}

/// The `TransactionFeePaid` event.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
struct FeePaid {
    actual_fee: u128,
}

/// Returns the fee of the extrinsic at `index`, including the tip, or 0 if it has no fee event.
pub(super) fn fee(events: &Events<SubstrateConfig>, index: u32) -> u128 {
    let paid = events.iter().map_while(Result::ok).find(|event| {
        event.phase() == Phase::ApplyExtrinsic(index)
            && (event.pallet_name(), event.event_name())
                == ("TransactionPayment", "TransactionFeePaid")
    });
    let paid = paid.and_then(|event| event.decode_fields_unchecked_as::<FeePaid>().ok());
    paid.map_or(0, |paid| paid.actual_fee)
}
