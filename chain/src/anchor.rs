//! The interface that a chain backend implements, and the types it returns.
//!
//! A backend answers from the chain alone and does not remember what it sent, because such memory
//! would be wrong after a crash or a reorganisation, or beside a second process.

use std::fmt;
use std::future::Future;
use std::ops::RangeInclusive;
use std::pin::Pin;

use ganglion_types::{Epoch, SubnetId, hex};

use crate::outbox::Block;
use crate::{AnchorError, AnchorPayload, Reason, limits};

/// The boxed future that [`Anchor`] methods return. It is safe to cancel, but a request that was
/// already sent may still take effect.
pub type Answer<'a, T> = Pin<Box<dyn Future<Output = Result<T, AnchorError>> + Send + 'a>>;

/// A backend that publishes and reads anchors on one chain.
///
/// Backends keep no essential state. Every result reflects the chain's current state, so a
/// restarted process gets the same results. Each backend enforces its own request timeouts.
///
/// ```text
///   prepare ──bytes, synced by the caller──► submit ──► status: Pending ► Included ► Final
///      ▲                                                  │         ▲         │
///      └─ with the transactions it replaces ◄─ too slow ──┤         └─ reorg ─┤
///      └─ start over ◄────────────────────────── Dead ◄───┘                   ▼
/// ```
///
/// # Examples
/// List the anchors that cover an epoch, and verify that each is on the chain:
///
/// ```no_run
/// use ganglion_chain::{Anchor, AnchorError};
/// use ganglion_types::{Epoch, SubnetId};
///
/// async fn list(chain: &dyn Anchor, subnet: SubnetId, epoch: Epoch) -> Result<(), AnchorError> {
///     for found in chain.find(subnet, epoch..=epoch).await? {
///         let verified = chain.verify(&found.payload, &found.point).await?;
///         println!("block {}: anchored by {}", found.point.height, verified.publisher);
///     }
///     Ok(())
/// }
/// ```
pub trait Anchor: fmt::Debug + Send + Sync {
    /// Returns the chain's name.
    fn chain(&self) -> &ChainName;

    /// Returns the account that publishes anchors, or `None` for a read-only backend without a key.
    fn publisher(&self) -> Option<&Publisher>;

    /// Builds and signs a transaction without submitting it.
    ///
    /// `replaces` lists the earlier transactions for this payload, oldest first. The new
    /// transaction must conflict with them, so that at most one is ever included.
    ///
    /// If `replaces` is empty, the transaction takes the account's next nonce above `used`, the
    /// highest nonce in flight for other payloads. The chain may show that nonce as free after a
    /// reorganisation, but its transaction will be resubmitted.
    ///
    /// # Errors
    /// [`AnchorError::Funds`] or [`AnchorError::FeeCap`] if the fee cannot be paid, and
    /// [`AnchorError::Refused`] if there is no key.
    fn prepare<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        replaces: &'a [Prepared],
        used: Option<u64>,
    ) -> Answer<'a, Prepared>;

    /// Sends a transaction to the chain's node. Resubmitting the same bytes has no further effect
    /// and is not an error.
    ///
    /// # Errors
    /// [`AnchorError::Stale`] if the transaction can no longer be included; [`Anchor::status`]
    /// gives the reason. After a connection error, the transaction may still have arrived.
    fn submit<'a>(&'a self, prepared: &'a Prepared) -> Answer<'a, ()>;

    /// Returns the status of this publisher's anchor of `payload`. `attempts` lists all
    /// transactions prepared for it.
    ///
    /// # Errors
    /// [`AnchorError::Conflict`] if this publisher anchored other cut ids for the payload's last
    /// epoch.
    fn status<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        attempts: &'a [Prepared],
    ) -> Answer<'a, Status>;

    /// Returns up to [`limits::FOUND`] anchors of any publisher that cover one of `epochs`, newest
    /// first.
    ///
    /// Anyone can write to a public chain, so compare the cut ids with certified ones before
    /// trusting an anchor. Only [`Self::verify`] shows that its publisher sent it.
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    fn find(&self, subnet: SubnetId, epochs: RangeInclusive<Epoch>) -> Answer<'_, Vec<Found>>;

    /// Like [`Anchor::find`], but reads only as much of the chain as `effort` allows, newest blocks
    /// first. The next search continues where this one ended.
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    fn search(
        &self,
        subnet: SubnetId,
        epochs: RangeInclusive<Epoch>,
        effort: Effort,
    ) -> Answer<'_, Searched> {
        // The default suits backends that can always read their whole chain.
        let _ = effort;
        let found = self.find(subnet, epochs);
        Box::pin(async { Ok(Searched { found: found.await?, complete: true }) })
    }

    /// Returns the canonical block at `height`, or the newest if the chain is shorter, or `None` if
    /// the backend cannot tell. Only Ganglion's own crates use this.
    fn block_up_to(&self, _height: u64) -> Answer<'_, Option<Block>> {
        Box::pin(async { Ok(None) })
    }

    /// Returns whether requests are being throttled because the endpoint has reported a rate limit.
    fn is_rate_limited(&self) -> bool {
        false
    }

    /// Verifies that `payload` is at `point` in the canonical chain. This needs no key and does not
    /// rely on [`Anchor::find`].
    ///
    /// # Errors
    /// [`AnchorError::Mismatch`] names the check that failed.
    fn verify<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        point: &'a ChainPoint,
    ) -> Answer<'a, Verified>;

    /// Returns the total fees of this publisher's `transactions`, in the chain's smallest unit.
    /// Transactions that were not included count as 0. Call this once their outcome is final.
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    fn cost<'a>(&'a self, transactions: &'a [[u8; 32]]) -> Answer<'a, u128> {
        // The default suits backends without fees.
        let _ = transactions;
        Box::pin(async { Ok(0) })
    }

    /// Returns the block heights, the publisher's balance and the current price of an anchor.
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    fn survey(&self) -> Answer<'_, Survey>;
}

/// Identifies a chain and the location of anchors on it, such as `evm:31337:0x5fbd…`.
///
/// The name must be stable, because it is stored with signed transactions to keep them from being
/// sent to another chain.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChainName(String);

impl ChainName {
    /// Validates a name: 1 to [`limits::REASON_BYTES`] bytes of printable ASCII without spaces.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        let is_valid = !name.is_empty()
            && name.len() <= limits::REASON_BYTES
            && name.bytes().all(|byte| byte.is_ascii_graphic());
        is_valid.then(|| Self(name.to_owned()))
    }

    /// Returns the name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ChainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The on-chain address of the account that published an anchor.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Publisher(Vec<u8>);

impl Publisher {
    /// Wraps an address. Returns `None` unless it has 1 to [`limits::PUBLISHER_BYTES`] bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Option<Self> {
        let fits = (1..=limits::PUBLISHER_BYTES).contains(&bytes.len());
        fits.then(|| Self(bytes.to_vec()))
    }

    /// Returns the address bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Display for Publisher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", hex(&self.0))
    }
}

impl fmt::Debug for Publisher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Publisher({self})")
    }
}

/// A signed transaction, which must be synced to disk before it is submitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prepared {
    /// The transaction hash.
    pub id: [u8; 32],
    /// The account nonce. At most one transaction per nonce is included.
    pub nonce: u64,
    /// The last height at which the transaction can be included, or `None` if it never expires.
    pub expires: Option<u64>,
    /// The maximum fee, in the chain's smallest unit.
    pub fee_max: u128,
    /// The encoded transaction, at most [`limits::TRANSACTION_BYTES`].
    pub bytes: Vec<u8>,
}

/// The location of a transaction in a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChainPoint {
    /// Number of the block.
    pub height: u64,
    /// Hash of the block.
    pub block: [u8; 32],
    /// Index of the transaction in the block.
    pub index: u32,
    /// Hash of the transaction.
    pub transaction: [u8; 32],
}

/// The status of an anchor, as the chain reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The anchor is neither in a block nor in the transaction pool. Resubmit its transaction, or
    /// prepare one if there is none.
    Absent,
    /// A transaction for the anchor is in the pool.
    Pending,
    /// The anchor is not on the chain and none of its transactions can ever be included. Prepare a
    /// new one.
    Dead,
    /// The anchor is in a block that is not final yet.
    Included(ChainPoint),
    /// The anchor is in a final block.
    Final(ChainPoint),
}

/// How safe a block is from reorganisation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Finality {
    /// The block is not final and has this many confirmations, counting itself.
    Confirmations(u64),
    /// The block is final under the chain's finality rule.
    Final,
}

/// An anchor found on a chain, from any publisher.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The anchored data.
    pub payload: AnchorPayload,
    /// The account that published the anchor.
    pub publisher: Publisher,
    /// The location of the anchor's transaction.
    pub point: ChainPoint,
    /// The finality of the anchor's block.
    pub finality: Finality,
}

/// How much of a chain [`Anchor::search`] may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// A few requests, for when this node is about to publish an anchor.
    Quick,
    /// Up to 40 s, for when another publisher has probably anchored the epochs.
    Thorough,
    /// A few seconds, for a user who wants the anchors of all publishers.
    Lookup,
}

/// The anchors that a search keeps, so that others cannot displace them or end it early.
#[derive(Clone, Debug)]
pub struct Wanted {
    /// The accounts whose anchors are kept.
    pub publishers: Vec<Publisher>,
    /// Anchors that begin after this epoch are dropped.
    pub until: Epoch,
}

/// The result of [`Anchor::search`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Searched {
    /// The anchors found, newest first.
    pub found: Vec<Found>,
    /// Whether the search has read all blocks back to the newest anchor that starts at or before
    /// the first wanted epoch. Older blocks may contain further anchors.
    pub complete: bool,
}

/// The report of a successful [`Anchor::verify`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified {
    /// The account that published the anchor.
    pub publisher: Publisher,
    /// The finality of the anchor's block.
    pub finality: Finality,
    /// The block's timestamp in Unix seconds, if it has one.
    pub time: Option<u64>,
    /// The checks that passed, one sentence each.
    pub checked: Vec<&'static str>,
    /// The facts taken on trust from the chain's node, one sentence each.
    pub not_checked: Vec<&'static str>,
}

/// The current state of a chain and of the publisher's account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// Height of the newest block.
    pub height: u64,
    /// Height of the newest final block.
    pub finalized: u64,
    /// The publisher's balance in the chain's smallest unit, or `None` if there are no fees or no
    /// key.
    pub balance: Option<u128>,
    /// The current maximum fee for one anchor in the chain's smallest unit, or 0 if there are no
    /// fees.
    pub price: u128,
    /// The currency's symbol and decimals, such as `("TAO", 9)`. An unknown symbol is given as
    /// `units`.
    pub unit: (&'static str, u8),
    /// A problem to report to the operator.
    pub warning: Option<Reason>,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The backend is chosen at run time, so the node uses it as a trait object.
    #[test]
    fn anchor_trait_is_dyn_compatible() {
        fn accepts(_: Option<Box<dyn Anchor>>) {}
        accepts(None);
    }

    #[test]
    fn publishers_and_names_have_bounds() {
        assert!(Publisher::new(&[]).is_none());
        assert!(Publisher::new(&[0; limits::PUBLISHER_BYTES]).is_some());
        assert!(Publisher::new(&[0; limits::PUBLISHER_BYTES + 1]).is_none());
        assert!(ChainName::new("evm:31337:0x00").is_some());
        for bad in ["", "two words", "line\n", "ümlaut"] {
            assert!(ChainName::new(bad).is_none(), "{bad:?}");
        }
        assert!(ChainName::new(&"x".repeat(limits::REASON_BYTES + 1)).is_none());
    }
}
