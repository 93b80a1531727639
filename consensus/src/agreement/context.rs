//! Adapts this crate's types to the BFT core's traits. Private to the agreement module.

use std::fmt;
use std::sync::Arc;

use arc_malachitebft_core_types as bft;
use ganglion_types::{Cut, CutId, DecodeError, Epoch, Hotkey, Signature, SubnetId, inject};

use super::proposer::proposer_order;
use crate::certificate::Committee;

/// The core's validator address. It is the member's hotkey itself, so no separate hash is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Address(pub(super) Hotkey);

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl bft::Address for Address {}

/// The core's height, which is the epoch number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Height(pub(super) Epoch);

impl fmt::Display for Height {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl bft::Height for Height {
    const ZERO: Self = Self(Epoch::GENESIS);
    const INITIAL: Self = Self(Epoch::new(1));

    fn increment_by(&self, n: u64) -> Self {
        Self(Epoch::new(self.0.get().saturating_add(n)))
    }

    fn decrement_by(&self, n: u64) -> Option<Self> {
        self.0.get().checked_sub(n).map(|epoch| Self(Epoch::new(epoch)))
    }

    fn as_u64(&self) -> u64 {
        self.0.get()
    }
}

/// A reference-counted cut with its cached id, because the core frequently clones values and
/// requests their ids.
#[derive(Clone, Debug)]
pub(super) struct SharedCut {
    id: CutId,
    cut: Arc<Cut>,
}

impl SharedCut {
    pub(super) fn new(cut: Cut) -> Self {
        Self { id: cut.id(), cut: Arc::new(cut) }
    }

    pub(super) const fn cut_id(&self) -> CutId {
        self.id
    }

    pub(super) fn cut(&self) -> &Cut {
        &self.cut
    }
}

// The id is a hash of the entire cut, so comparing ids is equivalent to comparing cuts.
impl PartialEq for SharedCut {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl Eq for SharedCut {}

impl PartialOrd for SharedCut {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for SharedCut {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.id.cmp(&other.id)
    }
}

impl bft::Value for SharedCut {
    type Id = CutId;

    fn id(&self) -> CutId {
        self.id
    }
}

/// A signature wrapper that implements `Ord`, as the core requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OrderedSignature(pub(super) Signature);

impl PartialOrd for OrderedSignature {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for OrderedSignature {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.0.as_bytes().cmp(other.0.as_bytes())
    }
}

/// Declares the signature and key types for the core. The core never signs or verifies anything
/// itself; it requests both through effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scheme;

impl bft::SigningScheme for Scheme {
    type DecodingError = DecodeError;
    type Signature = OrderedSignature;
    type PublicKey = Hotkey;
    type PrivateKey = ();

    fn decode_signature(bytes: &[u8]) -> Result<OrderedSignature, DecodeError> {
        let wrong = DecodeError::field("signature", "must be 64 bytes");
        Signature::from_slice(bytes).map(OrderedSignature).ok_or(wrong)
    }

    fn encode_signature(signature: &OrderedSignature) -> Vec<u8> {
        signature.0.as_bytes().to_vec()
    }

    fn decode_public_key(bytes: &[u8]) -> Result<Hotkey, DecodeError> {
        Hotkey::from_slice(bytes).ok_or(DecodeError::field("hotkey", "must be 32 bytes"))
    }

    fn encode_public_key(key: &Hotkey) -> Vec<u8> {
        key.as_bytes().to_vec()
    }
}

/// A committee member, as the core's validator type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BftValidator {
    address: Address,
    stake: u64,
}

impl bft::Validator<Ctx> for BftValidator {
    fn address(&self) -> &Address {
        &self.address
    }

    fn public_key(&self) -> &Hotkey {
        &self.address.0
    }

    fn voting_power(&self) -> bft::VotingPower {
        self.stake
    }
}

/// The core's validator set: one epoch's committee and its proposer order. The order is stored here
/// because the core selects a proposer from only the set, the height and the round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BftValidatorSet(Arc<ValidatorSetInner>);

#[derive(Debug, PartialEq, Eq)]
struct ValidatorSetInner {
    sorted: Vec<BftValidator>,
    total: u64,
    first: BftValidator,
    order: Vec<BftValidator>,
}

impl BftValidatorSet {
    pub(super) fn new(
        subnet: &SubnetId,
        epoch: Epoch,
        previous: &CutId,
        committee: &Committee,
    ) -> Self {
        let validator = |hotkey: &Hotkey| BftValidator {
            address: Address(*hotkey),
            stake: committee.stake_of(hotkey).unwrap_or(0),
        };
        let order: Vec<BftValidator> =
            proposer_order(subnet, epoch, previous, committee).iter().map(validator).collect();
        let sorted = committee.members().iter().map(|member| validator(&member.hotkey)).collect();
        // A committee is never empty, so the fallback to the zero key is unreachable.
        let first = order.first().copied().unwrap_or_else(|| validator(&Hotkey::default()));
        Self(Arc::new(ValidatorSetInner { sorted, total: committee.total_stake(), first, order }))
    }

    pub(super) fn proposer(&self, round: u32) -> Hotkey {
        self.validator_for_round(round).address.0
    }

    fn validator_for_round(&self, round: u32) -> &BftValidator {
        let inner = &self.0;
        let members = u32::try_from(inner.order.len()).unwrap_or(u32::MAX);
        let index = round.checked_rem(members).unwrap_or(0);
        usize::try_from(index).ok().and_then(|index| inner.order.get(index)).unwrap_or(&inner.first)
    }
}

impl bft::ValidatorSet<Ctx> for BftValidatorSet {
    fn count(&self) -> usize {
        self.0.sorted.len()
    }

    fn total_voting_power(&self) -> bft::VotingPower {
        let total = self.0.total;
        inject!(Bug::SimpleMajority, total = (total / 4).saturating_mul(3));
        inject!(Bug::QuorumTwoThirds, total = total.saturating_sub(1));
        total
    }

    fn get_by_address(&self, address: &Address) -> Option<&BftValidator> {
        let at = self.0.sorted.binary_search_by(|validator| validator.address.cmp(address)).ok()?;
        self.0.sorted.get(at)
    }

    fn get_by_index(&self, index: usize) -> Option<&BftValidator> {
        self.0.sorted.get(index)
    }
}

/// A proposal without its signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UnsignedProposal {
    pub(super) height: Height,
    pub(super) round: bft::Round,
    pub(super) cut: SharedCut,
    pub(super) pol_round: bft::Round,
    pub(super) proposer: Address,
}

impl bft::Proposal<Ctx> for UnsignedProposal {
    fn height(&self) -> Height {
        self.height
    }

    fn round(&self) -> bft::Round {
        self.round
    }

    fn value(&self) -> &SharedCut {
        &self.cut
    }

    fn take_value(self) -> SharedCut {
        self.cut
    }

    fn pol_round(&self) -> bft::Round {
        self.pol_round
    }

    fn validator_address(&self) -> &Address {
        &self.proposer
    }
}

/// A vote without its signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UnsignedVote {
    pub(super) kind: bft::VoteType,
    pub(super) height: Height,
    pub(super) round: bft::Round,
    pub(super) cut: bft::NilOrVal<CutId>,
    pub(super) voter: Address,
}

impl bft::Vote<Ctx> for UnsignedVote {
    fn height(&self) -> Height {
        self.height
    }

    fn round(&self) -> bft::Round {
        self.round
    }

    fn value(&self) -> &bft::NilOrVal<CutId> {
        &self.cut
    }

    fn take_value(self) -> bft::NilOrVal<CutId> {
        self.cut
    }

    fn vote_type(&self) -> bft::VoteType {
        self.kind
    }

    fn validator_address(&self) -> &Address {
        &self.voter
    }

    // Vote extensions are not used.
    fn extension(&self) -> Option<&bft::SignedExtension<Ctx>> {
        None
    }

    fn take_extension(&mut self) -> Option<bft::SignedExtension<Ctx>> {
        None
    }

    fn extend(self, _: bft::SignedExtension<Ctx>) -> Self {
        self
    }
}

/// Placeholder for the core's proposal parts, which are unused because a proposal contains its
/// entire cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NoProposalPart;

impl bft::ProposalPart<Ctx> for NoProposalPart {
    fn is_first(&self) -> bool {
        true
    }

    fn is_last(&self) -> bool {
        true
    }
}

/// The core's context, which binds its associated types to those of this module.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ctx;

impl bft::Context for Ctx {
    type Address = Address;
    type Height = Height;
    type ProposalPart = NoProposalPart;
    type Proposal = UnsignedProposal;
    type Validator = BftValidator;
    type ValidatorSet = BftValidatorSet;
    type Timeouts = bft::LinearTimeouts;
    type Value = SharedCut;
    type Vote = UnsignedVote;
    type Extension = ();
    type SigningScheme = Scheme;

    fn select_proposer<'a>(
        &self,
        validators: &'a BftValidatorSet,
        _: Height,
        round: bft::Round,
    ) -> &'a BftValidator {
        validators.validator_for_round(round.as_u32().unwrap_or(0))
    }

    fn new_proposal(
        &self,
        height: Height,
        round: bft::Round,
        cut: SharedCut,
        pol_round: bft::Round,
        proposer: Address,
    ) -> UnsignedProposal {
        UnsignedProposal { height, round, cut, pol_round, proposer }
    }

    fn new_prevote(
        &self,
        height: Height,
        round: bft::Round,
        cut: bft::NilOrVal<CutId>,
        voter: Address,
    ) -> UnsignedVote {
        UnsignedVote { kind: bft::VoteType::Prevote, height, round, cut, voter }
    }

    fn new_precommit(
        &self,
        height: Height,
        round: bft::Round,
        cut: bft::NilOrVal<CutId>,
        voter: Address,
    ) -> UnsignedVote {
        UnsignedVote { kind: bft::VoteType::Precommit, height, round, cut, voter }
    }
}
