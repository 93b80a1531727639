//! Arrival checks, cheapest first (`docs/spec/items.md`).
//!
//! ```text
//! size ► canonical form ► subnet ► kind ► epoch ► signer ► duplicate ► capacity ► rate ► signature ► admissibility
//! ```
//!
//! Items that any key may sign (operations and evidence) are checked for admissibility before their
//! signature. Until the signature is verified, only the sending peer can be blamed. Admissibility
//! never depends on these checks: an item that this node refuses to forward may still be valid in a
//! cut.

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_types::bucket::TokenBucket;
use ganglion_types::{
    Body, Canonical as _, DecodeError, Hotkey, Item, Kind, Manifest, Operation, Payload,
    RegistryOp, SubnetId, TaskSpec, limits,
};

use crate::effect::Verdict;
use crate::input::Channel;

/// The reason why an arriving item or message was not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Rejection {
    /// The item exceeds its size limit.
    Oversize,
    /// The bytes do not decode to the expected message, or a field is out of range.
    Malformed,
    /// The encoding is not canonical.
    NonCanonical,
    /// The item belongs to another subnet.
    WrongSubnet,
    /// The item's kind does not belong on this topic.
    WrongKind,
    /// The item belongs to a closed epoch, or to a round that is too old.
    Stale,
    /// The item belongs to the next epoch, and is buffered until that epoch opens.
    Early,
    /// The item belongs to an epoch after the next, or to a round too far ahead.
    Future,
    /// The signer lacks the required role, permit or committee membership.
    NotPermitted,
    /// This node already has the item.
    Duplicate,
    /// The sending peer exceeded its rate limit.
    PeerRate,
    /// The signature is invalid.
    BadSignature,
    /// The signer exceeded its quota for this kind of item.
    SignerRate,
    /// The item breaks a rule of the subnet in the current state.
    Inadmissible,
    /// A queue or table is full.
    Full,
}

impl Rejection {
    /// All rejection reasons.
    pub const ALL: [Self; 15] = [
        Self::Oversize,
        Self::Malformed,
        Self::NonCanonical,
        Self::WrongSubnet,
        Self::WrongKind,
        Self::Stale,
        Self::Early,
        Self::Future,
        Self::NotPermitted,
        Self::Duplicate,
        Self::PeerRate,
        Self::BadSignature,
        Self::SignerRate,
        Self::Inadmissible,
        Self::Full,
    ];

    /// Name for logs and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Oversize => "oversize",
            Self::Malformed => "malformed",
            Self::NonCanonical => "non_canonical",
            Self::WrongSubnet => "wrong_subnet",
            Self::WrongKind => "wrong_kind",
            Self::Stale => "stale",
            Self::Early => "early",
            Self::Future => "future",
            Self::NotPermitted => "not_permitted",
            Self::Duplicate => "duplicate",
            Self::PeerRate => "peer_rate",
            Self::BadSignature => "bad_signature",
            Self::SignerRate => "signer_rate",
            Self::Inadmissible => "inadmissible",
            Self::Full => "full",
        }
    }

    /// Returns whether the sending peer is at fault. These errors can be detected without any
    /// state, so an honest peer would not have forwarded the message.
    #[must_use]
    pub const fn blames_sender(self) -> bool {
        matches!(
            self,
            Self::Oversize
                | Self::Malformed
                | Self::NonCanonical
                | Self::WrongSubnet
                | Self::WrongKind
                | Self::BadSignature
        )
    }

    /// Returns the gossip verdict for a message that was rejected for this reason.
    #[must_use]
    pub const fn verdict(self) -> Verdict {
        if self.blames_sender() { Verdict::Reject } else { Verdict::Ignore }
    }
}

impl From<&DecodeError> for Rejection {
    fn from(error: &DecodeError) -> Self {
        match error {
            DecodeError::TooLarge { .. } => Self::Oversize,
            DecodeError::NonCanonical => Self::NonCanonical,
            DecodeError::Protobuf | DecodeError::Field { .. } => Self::Malformed,
        }
    }
}

/// Returns the maximum encoded size of an item of this kind. For small kinds it is far below the
/// general limit.
#[must_use]
pub const fn size_max(kind: Kind) -> usize {
    match kind {
        // Two packed lists of at most 4096 three-byte varints, or a sheet, plus the header.
        Kind::Weights | Kind::WeightReveal => 26 * 1024,
        // Two weight vectors, plus the evidence that wraps them.
        Kind::Evidence => 53 * 1024,
        Kind::TaskBatch | Kind::OutputBatch => limits::ITEM_BYTES,
        Kind::PeerRecord => 4 * 1024,
        Kind::RegistryOp
        | Kind::WeightCommit
        | Kind::OutputCommit
        | Kind::InclusionList
        | Kind::Vote
        | Kind::Proposal
        | Kind::Receipt
        | Kind::TaskSeed => 1024,
    }
}

/// Returns the maximum encoded size of this item: the [`size_max`] of its kind, except for the
/// large operations: `ProvideRegistry`, and revisions of task params or tracks.
#[must_use]
pub const fn size_limit(item: &Item) -> usize {
    let usual = size_max(item.kind());
    let Body::RegistryOp(op) = item.body() else { return usual };
    match op.operation.inner() {
        Operation::ProvideRegistry { .. } => limits::REGISTRY_ITEM_BYTES,
        Operation::ReviseTaskParams { .. } | Operation::ReviseTracks { .. } => {
            usual.saturating_add(limits::TASK_PARAMS_BYTES)
        }
        Operation::ReviseTask { .. } => usual.saturating_add(2 * limits::TASK_PARAMS_BYTES),
        _ => usual,
    }
}

/// Returns whether the subnet's manifest allows this item. A bundle, a revision of task params or a
/// registry of more than 1,024 members is malformed unless the manifest enables it: all nodes must
/// treat it alike.
#[must_use]
pub fn is_defined(item: &Item, manifest: &Manifest) -> bool {
    let Body::RegistryOp(RegistryOp { operation, .. }) = item.body() else {
        return fits_round_format(item.body(), &manifest.task);
    };
    match operation.inner() {
        Operation::ReviseTaskParams { .. } => manifest.task.params.is_some(),
        Operation::ProvideRegistry { registry } => {
            registry.members().len() <= manifest.hyperparameters.registry_limit()
        }
        _ => true,
    }
}

/// Decodes an item and runs the stateless checks: size, canonical form, subnet and kind.
///
/// # Errors
/// The first check that fails.
pub fn decode(bytes: &[u8], subnet: &SubnetId, channel: Channel) -> Result<Item, Rejection> {
    let limit =
        if channel == Channel::Ops { limits::REGISTRY_ITEM_BYTES } else { limits::ITEM_BYTES };
    let item = Item::from_bytes(bytes, limit).map_err(|e| Rejection::from(&e))?;
    check_form(&item, bytes.len(), subnet, channel)?;
    Ok(item)
}

/// Checks the size, subnet and kind of an item whose encoding is `bytes` long.
///
/// # Errors
/// The first check that fails.
pub fn check_form(
    item: &Item,
    bytes: usize,
    subnet: &SubnetId,
    channel: Channel,
) -> Result<(), Rejection> {
    if bytes > size_limit(item) {
        return Err(Rejection::Oversize);
    }
    if item.subnet() != subnet {
        return Err(Rejection::WrongSubnet);
    }
    let fits = match channel {
        Channel::Agreement => item.kind() == Kind::InclusionList,
        channel => channel_of(item.kind()) == Some(channel),
    };
    if fits { Ok(()) } else { Err(Rejection::WrongKind) }
}

/// Returns whether the payloads of a task or output batch match the subnet's round format. Blobs
/// are allowed only in format 1. Bundles are allowed only in format 2, and a bundle must be the
/// only payload in its list. Inline payloads and bundles must be within the manifest's size limits.
#[must_use]
pub fn fits_round_format(body: &Body, task: &TaskSpec) -> bool {
    match body {
        Body::TaskBatch(batch) => payloads_fit(&batch.inputs, task, task.input_limit()),
        Body::OutputBatch(batch) => batch
            .batches
            .iter()
            .all(|answers| payloads_fit(&answers.outputs, task, task.output_limit())),
        _ => true,
    }
}

fn payloads_fit(list: &[Payload], task: &TaskSpec, limit: u32) -> bool {
    list.iter().all(|payload| match payload {
        Payload::Inline(bytes) => u32::try_from(bytes.len()).is_ok_and(|size| size <= limit),
        Payload::Blob { .. } => !task.uses_bundles(),
        Payload::Bundle { size, .. } => {
            task.uses_bundles() && list.len() == 1 && *size <= task.batch_bytes(limit)
        }
    })
}

/// Returns the gossip topic for items of this kind, or `None` if they are sent only inside other
/// messages.
#[must_use]
pub const fn channel_of(kind: Kind) -> Option<Channel> {
    match kind {
        Kind::TaskBatch | Kind::TaskSeed => Some(Channel::Tasks),
        Kind::OutputCommit | Kind::OutputBatch => Some(Channel::Outputs),
        Kind::Weights | Kind::WeightCommit | Kind::WeightReveal => Some(Channel::Weights),
        Kind::RegistryOp | Kind::Evidence => Some(Channel::Ops),
        Kind::PeerRecord | Kind::InclusionList | Kind::Vote | Kind::Proposal | Kind::Receipt => {
            None
        }
    }
}

/// Token buckets by peer, on the monotonic clock.
#[derive(Clone, Debug)]
pub struct PeerRates {
    buckets: BTreeMap<Hotkey, TokenBucket>,
}

impl PeerRates {
    /// Messages per second that one peer may send us, on average. In a subnet of 256 uids a peer
    /// forwards about 1,000 messages an epoch; at the shortest epoch that is 500 a second.
    pub const PER_SECOND: u64 = 500;
    /// The number of messages that one peer may send in a burst.
    pub const BURST: u64 = 2_000;
    /// Maximum number of peers tracked. The network layer connects to fewer than this.
    pub const PEERS: usize = 1_024;

    /// Creates an empty table.
    #[must_use]
    pub const fn new() -> Self {
        Self { buckets: BTreeMap::new() }
    }

    /// Takes one token from the peer's bucket. Returns false if the peer is over its rate limit, or
    /// if it is new and the table is full.
    pub fn take(&mut self, peer: Hotkey, mono: u64) -> bool {
        let now = Duration::from_millis(mono);
        if !self.buckets.contains_key(&peer) && self.buckets.len() >= Self::PEERS {
            // A full bucket is equivalent to no entry, so it can be dropped. Stale entries exist
            // because a peer's messages may be processed after it has disconnected.
            self.buckets.retain(|_, bucket| !bucket.is_full(now));
            if self.buckets.len() >= Self::PEERS {
                return false;
            }
        }
        let bucket = self.buckets.entry(peer).or_insert_with(|| {
            TokenBucket::new(Self::BURST, Self::PER_SECOND, Duration::from_secs(1))
        });
        bucket.take(1, now)
    }

    /// Forgets a peer that left.
    pub fn forget(&mut self, peer: &Hotkey) {
        self.buckets.remove(peer);
    }
}

impl Default for PeerRates {
    fn default() -> Self {
        Self::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_round_format_takes_its_own_payloads_only() {
        let digest = ganglion_types::Digest::new([1; 32]);
        let blob = Payload::Blob { digest, size: 9 };
        let bundle = |size| Payload::Bundle { digest, size };
        let one = TaskSpec { batch_size: 2, ..TaskSpec::default() };
        let two = TaskSpec { max_input_bytes: Some(10), ..one.clone() };
        let fits = |inputs: &[Payload]| {
            let body = Body::TaskBatch(ganglion_types::TaskBatch {
                signer: Hotkey::new([1; 32]),
                mechid: 0,
                epoch: ganglion_types::Epoch::new(1),
                seq: 0,
                round: 0,
                task: one.task_type.clone(),
                inputs: inputs.to_vec(),
            });
            [&one, &two].map(|task| fits_round_format(&body, task))
        };
        assert_eq!(fits(&[Payload::EMPTY]), [true, true]);
        assert_eq!(fits(&[Payload::Inline(vec![1; 10])]), [true, true]);
        assert_eq!(fits(&[Payload::Inline(vec![1; 11])]), [true, false]);
        assert_eq!(fits(&[blob]), [true, false]);
        assert_eq!(fits(&[bundle(20)]), [false, true]);
        assert_eq!(fits(&[bundle(21)]), [false, false]);
        assert_eq!(fits(&[bundle(20), Payload::EMPTY]), [false, false]);
    }

    #[test]
    fn a_peer_is_rate_limited() {
        let mut rates = PeerRates::new();
        let peer = Hotkey::new([1; 32]);
        let burst = (0..10_000).take_while(|_| rates.take(peer, 0)).count();
        assert_eq!(burst, 2_000);
        let later = (0..10_000).take_while(|_| rates.take(peer, 1_000)).count();
        assert_eq!(later, 500);
    }

    #[test]
    fn the_table_of_peers_is_bounded() {
        let mut rates = PeerRates::new();
        let peer = |n: usize| {
            let mut bytes = [0; 32];
            bytes[..8].copy_from_slice(&n.to_be_bytes());
            Hotkey::new(bytes)
        };
        assert!((0..PeerRates::PEERS).all(|n| rates.take(peer(n), 0)));
        assert!(!rates.take(peer(PeerRates::PEERS), 0));
        rates.forget(&peer(0));
        assert!(rates.take(peer(PeerRates::PEERS), 0));
    }

    #[test]
    fn stale_peer_entries_are_evicted_for_new_peers() {
        let mut rates = PeerRates::new();
        let peer = |n: u16| {
            let mut bytes = [0; 32];
            bytes[..2].copy_from_slice(&n.to_be_bytes());
            Hotkey::new(bytes)
        };
        let busy = peer(0);
        assert_eq!((0..10_000).take_while(|_| rates.take(busy, 0)).count(), 2_000);
        assert!((1..1_024).all(|n| rates.take(peer(n), 0)));
        assert!(!rates.take(peer(1_024), 1), "none has refilled");
        assert!(rates.take(peer(1_024), 2));
        // A peer that has used up its tokens keeps its entry.
        assert_eq!((0..10_000).take_while(|_| rates.take(busy, 2)).count(), 1);
    }
}
