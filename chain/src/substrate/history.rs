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
use super::link::{At, Chain, Head};
use super::refusal::{self, unreachable};
use crate::search::{Blocks, Entry, Heads, Index, Mark, Source};
use crate::{AnchorError, AnchorPayload, ChainPoint, MAGIC, Publisher, Reason};

/// An anchor in an extrinsic of a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sighting {
    pub(super) payload: AnchorPayload,
    pub(super) publisher: Hotkey,
    pub(super) point: ChainPoint,
    pub(super) outcome: Outcome,
    /// What it cost, in the chain's smallest unit; 0 where the node does not say.
    pub(super) fee: u128,
}

/// What became of the extrinsic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It did all that it says.
    Done,
    /// It was included and undone.
    Failed(AnchorError),
    /// The node does not keep the events of that block any more.
    Unknown,
}

impl Sighting {
    pub(super) fn into_entry(self) -> Option<Entry> {
        let Self { payload, publisher, point, outcome, fee } = self;
        let publisher = Publisher::new(publisher.as_bytes())?;
        Some(Entry { payload, publisher, point, succeeded: outcome == Outcome::Done, fee })
    }
}

/// Reads canonical blocks. Going down, each takes one request, because it names its parent.
pub(super) struct Reader<'a> {
    pub(super) chain: &'a Chain,
    pub(super) heads: Heads,
    /// The parent of the block that was read last.
    parent: Option<Mark>,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(chain: &'a Chain, heads: Heads) -> Self {
        Self { chain, heads, parent: None }
    }

    /// The anchors at `height`; `None` if the node does not keep that block, as after a warp sync.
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
        self.parent = Some(Mark { height: height.saturating_sub(1), hash: body.parent.0 });
        let found = block(self.chain, Head { height, hash: H256(hash) }, body.extrinsics).await?;
        Ok(Some(found.into_iter().filter_map(Sighting::into_entry).collect()))
    }

    /// Adds the unread ones of `blocks` to `index` until `done`. Returns `false` if it stopped at a
    /// block that the node does not keep.
    pub(super) async fn read_until(
        &mut self,
        index: &mut Index,
        blocks: &RangeInclusive<u64>,
        ascending: bool,
        done: impl Fn(&Index) -> bool,
    ) -> Result<bool, AnchorError> {
        while !done(index) {
            let gaps = index.gaps(blocks);
            let height = match ascending {
                // In groups of four, each read downwards, which saves requests for hashes.
                true => gaps.first().map(|gap| (gap.start() | 3).min(*gap.end())),
                false => gaps.last().map(|gap| *gap.end()),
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

/// The anchors in the `body` of a block.
pub(super) async fn block(
    chain: &Chain,
    head: Head,
    body: Vec<Vec<u8>>,
) -> Result<Vec<Sighting>, AnchorError> {
    let marked: Vec<(u32, Vec<u8>)> = (0..)
        .zip(body)
        .filter(|(_, bytes)| bytes.windows(MAGIC.len()).any(|window| window == MAGIC))
        .collect();
    if marked.is_empty() {
        return Ok(Vec::new());
    }
    let (at, is_its_own) = chain.reading(head).await?;
    let events = if is_its_own { events(&at).await? } else { None };
    let mut found = Vec::new();
    for (index, bytes) in marked {
        let Some(Carried { publisher, transaction, payloads, never_fails }) =
            extrinsic(&at, bytes).await
        else {
            continue;
        };
        let point = ChainPoint { height: head.height, block: head.hash.0, index, transaction };
        let outcome = match &events {
            Some(events) => outcome(&at.metadata(), events, index),
            None if never_fails => Outcome::Done,
            None => Outcome::Unknown,
        };
        let fee = events.as_ref().map_or(0, |events| fee(events, index));
        found.extend(payloads.into_iter().map(|payload| Sighting {
            payload,
            publisher,
            point,
            outcome: outcome.clone(),
            fee,
        }));
    }
    Ok(found)
}

/// The events of a block; `None` if the node answers that it has that block's state no more.
///
/// # Errors
/// [`AnchorError::Unreachable`] for any other failure.
pub(super) async fn events(at: &At) -> Result<Option<Events<SubstrateConfig>>, AnchorError> {
    match at.events().fetch().await {
        // Every block has an event for each of its extrinsics, and no block is without one.
        Ok(events) => Ok(Some(events).filter(|events| !events.is_empty())),
        Err(EventsError::CannotFetchEventBytes(error)) if refusal::is_pruned(&error) => Ok(None),
        Err(error) => Err(unreachable(&error)),
    }
}

/// What a signed extrinsic carries.
#[derive(Debug)]
pub(super) struct Carried {
    pub(super) publisher: Hotkey,
    pub(super) transaction: [u8; 32],
    pub(super) payloads: Vec<AnchorPayload>,
    /// Whether it did what it says wherever it is included: a remark does, and a batch or a commitment may not.
    pub(super) never_fails: bool,
}

/// What an extrinsic carries; `None` if it is not signed or its bytes are none.
pub(super) async fn extrinsic(at: &At, bytes: Vec<u8>) -> Option<Carried> {
    let body = at.extrinsics().from_bytes(vec![bytes]).await;
    let extrinsic = body.iter().next()?.ok()?;
    let publisher = account(extrinsic.address_bytes()?)?;
    let mut payloads = call::payloads(extrinsic.call_data_bytes(), at.metadata_ref());
    // `both` says the same twice.
    payloads.dedup();
    let H256(transaction) = extrinsic.hash();
    let never_fails =
        (extrinsic.pallet_name(), extrinsic.call_name()) == ("System", "remark_with_event");
    Some(Carried { publisher, transaction, payloads, never_fails })
}

/// The account of an address: `MultiAddress::Id`, or the bare id of chains without address forms.
fn account(address: &[u8]) -> Option<Hotkey> {
    match address {
        [0, id @ ..] if id.len() == 32 => Hotkey::from_slice(id),
        id => Hotkey::from_slice(id),
    }
}

/// What the events of a block say about its extrinsic at `index`.
pub(super) fn outcome(
    metadata: &ArcMetadata,
    events: &Events<SubstrateConfig>,
    index: u32,
) -> Outcome {
    for event in events.iter() {
        // After one that does not decode there are no more.
        let Ok(event) = event else { return Outcome::Unknown };
        if event.phase() != Phase::ApplyExtrinsic(index) || event.pallet_name() != "System" {
            continue;
        }
        match event.event_name() {
            "ExtrinsicSuccess" => return Outcome::Done,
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

/// What an extrinsic cost whoever signed it.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
struct FeePaid {
    actual_fee: u128,
}

/// What the events of a block say that its extrinsic at `index` cost, tip included. One that nobody pays has no such event.
pub(super) fn fee(events: &Events<SubstrateConfig>, index: u32) -> u128 {
    let paid = events.iter().map_while(Result::ok).find(|event| {
        event.phase() == Phase::ApplyExtrinsic(index)
            && (event.pallet_name(), event.event_name())
                == ("TransactionPayment", "TransactionFeePaid")
    });
    let paid = paid.and_then(|event| event.decode_fields_unchecked_as::<FeePaid>().ok());
    paid.map_or(0, |paid| paid.actual_fee)
}
