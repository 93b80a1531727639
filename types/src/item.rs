//! Items: the signed envelope around a participant's messages.

use ed25519_dalek::SigningKey;
use prost::Message as _;

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::{Epoch, ItemId, Signature, SubnetId};
use crate::{
    Evidence, InclusionList, OutputBatch, OutputCommit, PROTOCOL_VERSION, PeerRecord, Receipt,
    RegistryOp, TaskBatch, TaskSeed, WeightCommit, WeightReveal, Weights, limits, proto, sign,
};

/// The type of a signed message. `Kind::number` gives its number on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// A weight vector, published without commit-reveal.
    Weights,
    /// A commitment to a weight vector.
    WeightCommit,
    /// The weight vector that opens an earlier commitment.
    WeightReveal,
    /// An operation on the registry or on stake.
    RegistryOp,
    /// Two conflicting statements by one signer. The evidence item itself is unsigned.
    Evidence,
    /// A validator's tasks of one round.
    TaskBatch,
    /// A miner's commitment to its answers.
    OutputCommit,
    /// A miner's answers.
    OutputBatch,
    /// A peer's network addresses.
    PeerRecord,
    /// The items that a committee member has received by its deadline.
    InclusionList,
    /// A prevote or precommit; never an [`Item`].
    Vote,
    /// A proposed cut; never an [`Item`].
    Proposal,
    /// A miner's signed answer to an external task.
    Receipt,
    /// The seed of a validator's tasks, for cross-marking.
    TaskSeed,
}

impl Kind {
    /// Every kind, in the order of their numbers.
    pub const ALL: [Self; 14] = [
        Self::Weights,
        Self::WeightCommit,
        Self::WeightReveal,
        Self::RegistryOp,
        Self::Evidence,
        Self::TaskBatch,
        Self::OutputCommit,
        Self::OutputBatch,
        Self::PeerRecord,
        Self::InclusionList,
        Self::Vote,
        Self::Proposal,
        Self::Receipt,
        Self::TaskSeed,
    ];

    /// The number on the wire.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::Weights => 1,
            Self::WeightCommit => 2,
            Self::WeightReveal => 3,
            Self::RegistryOp => 4,
            Self::Evidence => 5,
            Self::TaskBatch => 16,
            Self::OutputCommit => 17,
            Self::OutputBatch => 18,
            Self::PeerRecord => 19,
            Self::InclusionList => 20,
            Self::Vote => 21,
            Self::Proposal => 22,
            Self::Receipt => 23,
            Self::TaskSeed => 24,
        }
    }

    /// The kind with this wire number; `None` if the number is unknown.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.number() == number)
    }

    /// Name for logs and metric labels.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Weights => "weights",
            Self::WeightCommit => "weight_commit",
            Self::WeightReveal => "weight_reveal",
            Self::RegistryOp => "registry_op",
            Self::Evidence => "evidence",
            Self::TaskBatch => "task_batch",
            Self::OutputCommit => "output_commit",
            Self::OutputBatch => "output_batch",
            Self::PeerRecord => "peer_record",
            Self::InclusionList => "inclusion_list",
            Self::Vote => "vote",
            Self::Proposal => "proposal",
            Self::Receipt => "receipt",
            Self::TaskSeed => "task_seed",
        }
    }

    /// Whether inclusion lists and cuts may contain items of this kind.
    #[must_use]
    pub const fn is_cut_kind(self) -> bool {
        matches!(
            self,
            Self::Weights
                | Self::WeightCommit
                | Self::WeightReveal
                | Self::RegistryOp
                | Self::Evidence
        )
    }
}

/// The body of an item, by kind.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each variant is named like the type it holds")]
pub enum Body {
    Weights(Weights),
    WeightCommit(WeightCommit),
    WeightReveal(WeightReveal),
    RegistryOp(RegistryOp),
    Evidence(Box<Evidence>),
    TaskBatch(TaskBatch),
    OutputCommit(OutputCommit),
    OutputBatch(OutputBatch),
    PeerRecord(PeerRecord),
    InclusionList(InclusionList),
    Receipt(Receipt),
    TaskSeed(TaskSeed),
}

impl Body {
    /// The kind.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Weights(_) => Kind::Weights,
            Self::WeightCommit(_) => Kind::WeightCommit,
            Self::WeightReveal(_) => Kind::WeightReveal,
            Self::RegistryOp(_) => Kind::RegistryOp,
            Self::Evidence(_) => Kind::Evidence,
            Self::TaskBatch(_) => Kind::TaskBatch,
            Self::OutputCommit(_) => Kind::OutputCommit,
            Self::OutputBatch(_) => Kind::OutputBatch,
            Self::PeerRecord(_) => Kind::PeerRecord,
            Self::InclusionList(_) => Kind::InclusionList,
            Self::Receipt(_) => Kind::Receipt,
            Self::TaskSeed(_) => Kind::TaskSeed,
        }
    }

    /// The key that must sign this body: a hotkey, or a coldkey for operations on an account. For
    /// evidence it is the offender, which signed the two enclosed statements.
    #[must_use]
    pub const fn signer(&self) -> &[u8; 32] {
        match self {
            Self::Weights(body) => body.signer.as_bytes(),
            Self::WeightCommit(body) => body.signer.as_bytes(),
            Self::WeightReveal(body) => body.signer.as_bytes(),
            Self::RegistryOp(body) => &body.signer,
            Self::Evidence(body) => body.offender().as_bytes(),
            Self::TaskBatch(body) => body.signer.as_bytes(),
            Self::OutputCommit(body) => body.signer.as_bytes(),
            Self::OutputBatch(body) => body.signer.as_bytes(),
            Self::PeerRecord(body) => body.signer.as_bytes(),
            Self::InclusionList(body) => body.signer.as_bytes(),
            Self::Receipt(body) => body.signer.as_bytes(),
            Self::TaskSeed(body) => body.signer.as_bytes(),
        }
    }

    /// The epoch during whose closing this body may be sent. `None` for operations, reveals,
    /// evidence, peer records and receipts, which are valid in several epochs or at any time.
    #[must_use]
    pub const fn epoch(&self) -> Option<Epoch> {
        match self {
            Self::Weights(body) => Some(body.epoch),
            Self::WeightCommit(body) => Some(body.epoch),
            Self::TaskBatch(body) => Some(body.epoch),
            Self::OutputCommit(body) => Some(body.epoch),
            Self::OutputBatch(body) => Some(body.epoch),
            Self::InclusionList(body) => Some(body.epoch),
            Self::TaskSeed(body) => Some(body.epoch),
            Self::WeightReveal(_)
            | Self::RegistryOp(_)
            | Self::Evidence(_)
            | Self::PeerRecord(_)
            | Self::Receipt(_) => None,
        }
    }

    fn encode(&self) -> Vec<u8> {
        match self {
            Self::Weights(body) => body.to_bytes(),
            Self::WeightCommit(body) => body.to_bytes(),
            Self::WeightReveal(body) => body.to_bytes(),
            Self::RegistryOp(body) => body.to_bytes(),
            Self::Evidence(body) => body.to_bytes(),
            Self::TaskBatch(body) => body.to_bytes(),
            Self::OutputCommit(body) => body.to_bytes(),
            Self::OutputBatch(body) => body.to_bytes(),
            Self::PeerRecord(body) => body.to_bytes(),
            Self::InclusionList(body) => body.to_bytes(),
            Self::Receipt(body) => body.to_bytes(),
            Self::TaskSeed(body) => body.to_bytes(),
        }
    }

    fn decode(kind: u32, bytes: &[u8]) -> Result<Self, DecodeError> {
        let limit = limits::ITEM_BYTES;
        let kind =
            Kind::from_number(kind).ok_or(DecodeError::field("kind", "is not a known kind"))?;
        Ok(match kind {
            Kind::Weights => Self::Weights(Canonical::from_bytes(bytes, limit)?),
            Kind::WeightCommit => Self::WeightCommit(Canonical::from_bytes(bytes, limit)?),
            Kind::WeightReveal => Self::WeightReveal(Canonical::from_bytes(bytes, limit)?),
            Kind::RegistryOp => {
                Self::RegistryOp(Canonical::from_bytes(bytes, limits::REGISTRY_ITEM_BYTES)?)
            }
            Kind::Evidence => Self::Evidence(Box::new(Canonical::from_bytes(bytes, limit)?)),
            Kind::TaskBatch => Self::TaskBatch(Canonical::from_bytes(bytes, limit)?),
            Kind::OutputCommit => Self::OutputCommit(Canonical::from_bytes(bytes, limit)?),
            Kind::OutputBatch => Self::OutputBatch(Canonical::from_bytes(bytes, limit)?),
            Kind::PeerRecord => Self::PeerRecord(Canonical::from_bytes(bytes, limit)?),
            Kind::InclusionList => Self::InclusionList(Canonical::from_bytes(bytes, limit)?),
            Kind::Receipt => Self::Receipt(Canonical::from_bytes(bytes, limit)?),
            Kind::TaskSeed => Self::TaskSeed(Canonical::from_bytes(bytes, limit)?),
            Kind::Vote | Kind::Proposal => {
                return Err(DecodeError::field("kind", "is never sent as an item"));
            }
        })
    }
}

/// A signed message in one subnet. Decoding validates only its form; [`Item::verify`] checks the
/// signature.
///
/// # Examples
/// ```
/// use ed25519_dalek::SigningKey;
/// use ganglion_types::{
///     Body, Canonical, Epoch, Item, Operation, RegistryOp, SubnetId, limits, sign,
/// };
///
/// // A real key must come from a secure random source.
/// let key = SigningKey::from_bytes(&[7; 32]);
/// let body = Body::RegistryOp(RegistryOp {
///     signer: *sign::hotkey_of(&key).as_bytes(),
///     nonce: 0,
///     valid_until: Epoch::new(10),
///     operation: Operation::Deregister,
/// });
/// let item = Item::sign(SubnetId::new([1; 32]), body, &key);
///
/// let received = Item::from_bytes(&item.to_bytes(), limits::ITEM_BYTES)?;
/// assert!(received.verify());
/// assert_eq!(received.id(), item.id());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    subnet: SubnetId,
    body: Body,
    signature: Signature,
    id: ItemId,
    /// Length of the encoded body, which is costly to compute for a batch of answers.
    body_bytes: usize,
}

/// The placeholder signature of evidence and of unsigned items.
const UNSIGNED: Signature = Signature::new([0; 64]);

impl Item {
    /// Signs a body. The caller must ensure that `key` is the body's signer. Evidence is never
    /// signed, so `key` is ignored for it.
    #[must_use]
    pub fn sign(subnet: SubnetId, body: Body, key: &SigningKey) -> Self {
        if let Body::Evidence(evidence) = body {
            return Self::evidence(subnet, *evidence);
        }
        let unsigned = Self::unsigned(subnet, body);
        Self { signature: sign::sign(key, unsigned.id.as_bytes()), ..unsigned }
    }

    /// Wraps evidence in an item. Evidence is self-authenticating, so anyone can create the item,
    /// and it has no signature or reporter.
    #[must_use]
    pub fn evidence(subnet: SubnetId, evidence: Evidence) -> Self {
        let id = evidence.id(&subnet);
        let body_bytes = evidence.encoded_len();
        Self {
            subnet,
            signature: UNSIGNED,
            id,
            body: Body::Evidence(Box::new(evidence)),
            body_bytes,
        }
    }

    /// Creates an item without a signature, for a dry run of its execution. It never verifies,
    /// unless the body is valid evidence.
    #[must_use]
    pub fn unsigned(subnet: SubnetId, body: Body) -> Self {
        let bytes = body.encode();
        let id = ItemId::new(sign::preimage_hash(&subnet, body.kind(), &bytes));
        Self { subnet, signature: UNSIGNED, id, body, body_bytes: bytes.len() }
    }

    /// Whether the item has a signature, valid or not.
    #[must_use]
    pub fn is_signed(&self) -> bool {
        self.signature != UNSIGNED
    }

    /// The subnet that the item was signed for.
    #[must_use]
    pub const fn subnet(&self) -> &SubnetId {
        &self.subnet
    }

    /// The item's content.
    #[must_use]
    pub const fn body(&self) -> &Body {
        &self.body
    }

    /// Returns the item's content, discarding the envelope.
    #[must_use]
    pub fn into_body(self) -> Body {
        self.body
    }

    /// The kind of its body.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        self.body.kind()
    }

    /// The signature, which may be unverified; all zeros for evidence and unsigned items.
    #[must_use]
    pub const fn signature(&self) -> &Signature {
        &self.signature
    }

    /// The item's id, which is the hash that the signature covers. For evidence it is the id of the
    /// offence, so two proofs of one offence are the same item.
    #[must_use]
    pub const fn id(&self) -> ItemId {
        self.id
    }

    /// Whether the signature of the body's signer is valid, as well as any consent or link
    /// signature in an operation. For evidence, whether the offender signed both statements. Takes
    /// about 45 us per signature.
    #[must_use]
    pub fn verify(&self) -> bool {
        match &self.body {
            Body::Evidence(evidence) => evidence.verify(&self.subnet),
            Body::RegistryOp(op) => self.has_valid_signature() && op.has_consent(&self.subnet),
            _ => self.has_valid_signature(),
        }
    }

    fn has_valid_signature(&self) -> bool {
        sign::verify(self.body.signer(), self.id.as_bytes(), &self.signature)
    }

    /// Returns the protobuf message without its body.
    fn envelope(&self) -> proto::Item {
        proto::Item {
            version: PROTOCOL_VERSION,
            subnet: self.subnet.as_bytes().to_vec(),
            kind: self.kind().number(),
            body: Vec::new(),
            signature: match self.body {
                Body::Evidence(_) => Vec::new(),
                _ => self.signature.as_bytes().to_vec(),
            },
        }
    }
}

impl Canonical for Item {
    type Proto = proto::Item;

    fn to_proto(&self) -> proto::Item {
        proto::Item { body: self.body.encode(), ..self.envelope() }
    }

    fn encoded_len(&self) -> usize {
        // A body is never empty, so it always has its key of one byte, and its length.
        let header = prost::length_delimiter_len(self.body_bytes).saturating_add(1);
        self.envelope().encoded_len().saturating_add(header).saturating_add(self.body_bytes)
    }

    fn from_bytes(bytes: &[u8], limit: usize) -> Result<Self, DecodeError> {
        if bytes.len() > limit {
            return Err(DecodeError::TooLarge { size: bytes.len(), limit });
        }
        let proto = proto::Item::decode(bytes).map_err(|_| DecodeError::Protobuf)?;

        // `from_proto` checks the form of the body, so only the envelope is encoded again.
        let is_canonical = proto.encode_to_vec() == bytes;
        let item = Self::from_proto(proto)?;
        is_canonical.then_some(item).ok_or(DecodeError::NonCanonical)
    }

    fn from_proto(proto: proto::Item) -> Result<Self, DecodeError> {
        if proto.version != PROTOCOL_VERSION {
            return Err(DecodeError::field("version", "must be 1"));
        }
        let subnet = codec::hash32("subnet", &proto.subnet, SubnetId::new)?;
        let body = Body::decode(proto.kind, &proto.body)?;

        if let Body::Evidence(evidence) = body {
            if !proto.signature.is_empty() {
                return Err(DecodeError::field(
                    "signature",
                    "must be empty: nobody signs evidence",
                ));
            }
            return Ok(Self::evidence(subnet, *evidence));
        }

        let signature = codec::signature(&proto.signature)?;
        let id = ItemId::new(sign::preimage_hash(&subnet, body.kind(), &proto.body));
        Ok(Self { subnet, body, signature, id, body_bytes: proto.body.len() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{Digest, Hotkey};

    fn item() -> Item {
        let key = SigningKey::from_bytes(&[5; 32]);
        let body = Body::Weights(Weights {
            signer: sign::hotkey_of(&key),
            mechid: 0,
            epoch: Epoch::new(3),
            seq: 1,
            entries: vec![(1, 65_535), (4, 9)],
            task_preimage: Digest::new([8; 32]),
        });
        Item::sign(SubnetId::new([1; 32]), body, &key)
    }

    #[test]
    fn an_item_round_trips_and_verifies() {
        let item = item();
        let decoded = Item::from_bytes(&item.to_bytes(), limits::ITEM_BYTES).unwrap();
        assert_eq!(decoded, item);
        assert!(decoded.verify());
    }

    #[test]
    fn an_unsigned_item_has_the_id_of_the_signed_one_and_never_verifies() {
        let signed = item();
        let draft = Item::unsigned(*signed.subnet(), signed.body().clone());
        assert_eq!((draft.id(), draft.is_signed(), draft.verify()), (signed.id(), false, false));
        assert!(signed.is_signed());
        assert_eq!(Item::from_bytes(&draft.to_bytes(), limits::ITEM_BYTES), Ok(draft));
    }

    #[test]
    fn the_stored_length_is_that_of_the_encoding() {
        let Body::Weights(weights) = item().into_body() else { unreachable!() };
        for count in (0..40).chain([4_000]) {
            let entries = (0..count).map(|uid| (uid, u16::MAX)).collect();
            let body = Body::Weights(Weights { entries, ..weights.clone() });
            let item = Item::unsigned(SubnetId::new([1; 32]), body);
            assert_eq!(item.encoded_len(), item.to_bytes().len(), "{count}");
        }
    }

    #[test]
    fn decoding_gives_the_same_result_as_encoding_the_whole_item_again() {
        let proto = item().to_proto();
        let padded = proto::Item { body: [&proto.body[..], &[0x78, 1]].concat(), ..proto.clone() };
        for original in [proto.encode_to_vec(), padded.encode_to_vec()] {
            for (at, bit) in (0..original.len()).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
                let mut bytes = original.clone();
                bytes[at] ^= 1 << bit;
                let expected = codec::from_bytes(&bytes, limits::ITEM_BYTES);
                assert_eq!(Item::from_bytes(&bytes, limits::ITEM_BYTES), expected, "{at} {bit}");
            }
        }
    }

    #[test]
    fn any_flipped_bit_is_refused() {
        let bytes = item().to_bytes();
        for at in 0..bytes.len() {
            for bit in 0..8 {
                let mut bytes = bytes.clone();
                bytes[at] ^= 1 << bit;
                let held = Item::from_bytes(&bytes, limits::ITEM_BYTES).is_ok_and(|i| i.verify());
                assert!(!held, "byte {at} bit {bit}");
            }
        }
    }

    #[test]
    fn unknown_and_repeated_fields_are_not_canonical() {
        let bytes = item().to_bytes();
        let unknown = [bytes.clone(), vec![0x78, 1]].concat();
        assert_eq!(Item::from_bytes(&unknown, limits::ITEM_BYTES), Err(DecodeError::NonCanonical));
        let repeated = [bytes.clone(), bytes[..2].to_vec()].concat();
        assert_eq!(Item::from_bytes(&repeated, limits::ITEM_BYTES), Err(DecodeError::NonCanonical));
        let large = proto::Item { body: vec![0; limits::ITEM_BYTES], ..item().to_proto() };
        assert!(matches!(
            Item::from_bytes(&large.encode_to_vec(), limits::ITEM_BYTES),
            Err(DecodeError::TooLarge { .. })
        ));
    }

    #[test]
    fn a_body_signed_by_another_key_does_not_verify() {
        let Body::Weights(body) = item().into_body() else { unreachable!() };
        let body = Body::Weights(Weights { signer: Hotkey::new([9; 32]), ..body });
        let forged = Item::sign(SubnetId::new([1; 32]), body, &SigningKey::from_bytes(&[5; 32]));
        assert!(!forged.verify());
    }
}
