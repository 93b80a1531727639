//! Votes and proposals, in their wire and signing formats.

use ed25519_dalek::SigningKey;

use crate::codec::{self, Canonical, DecodeError};
use crate::cut::{Cut, signatures_from_proto, signatures_to_proto};
use crate::ids::{CutId, Epoch, Hotkey, Round, Signature, SubnetId};
use crate::inject;
use crate::item::{Item, Kind};
use crate::{limits, proto, sign};

/// The two voting steps of an agreement round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VoteType {
    /// The first step: the voter considers the cut valid and is allowed to vote for it.
    Prevote,
    /// The second step: the voter has seen prevotes for the cut from more than 2/3 of the stake.
    Precommit,
}

impl VoteType {
    const fn number(self) -> u32 {
        match self {
            Self::Prevote => 1,
            Self::Precommit => 2,
        }
    }

    fn from_number(number: u32) -> Result<Self, DecodeError> {
        match number {
            1 => Ok(Self::Prevote),
            2 => Ok(Self::Precommit),
            _ => Err(DecodeError::field("type", "must be 1 (prevote) or 2 (precommit)")),
        }
    }
}

/// A signed vote of one committee member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    /// Prevote or precommit.
    pub vote_type: VoteType,
    /// The epoch being closed.
    pub epoch: Epoch,
    /// The round.
    pub round: Round,
    /// The cut voted for, or `None` for a nil vote.
    pub cut: Option<CutId>,
    /// The voter. It is not part of the signed bytes, so all precommits in a certificate sign the
    /// same message.
    pub signer: Hotkey,
    /// The voter's signature of [`vote_hash`].
    pub signature: Signature,
}

/// Returns the hash that a voter signs.
#[must_use]
pub fn vote_hash(
    subnet: &SubnetId,
    vote_type: VoteType,
    epoch: Epoch,
    round: Round,
    cut: Option<&CutId>,
) -> [u8; 32] {
    let body = vote_body(vote_type, epoch, round, cut);
    inject!(Bug::SubnetUnsigned, subnet = const { &SubnetId::new([0; 32]) });
    sign::preimage_hash(subnet, Kind::Vote, &prost::Message::encode_to_vec(&body))
}

fn vote_body(
    vote_type: VoteType,
    epoch: Epoch,
    round: Round,
    cut: Option<&CutId>,
) -> proto::VoteBody {
    proto::VoteBody {
        r#type: vote_type.number(),
        epoch: epoch.get(),
        round: round.get(),
        cut: cut.map_or_default(|id| id.as_bytes().to_vec()),
    }
}

impl Vote {
    /// Signs a vote.
    #[must_use]
    pub fn sign(
        subnet: &SubnetId,
        vote_type: VoteType,
        epoch: Epoch,
        round: Round,
        cut: Option<CutId>,
        key: &SigningKey,
    ) -> Self {
        let hash = vote_hash(subnet, vote_type, epoch, round, cut.as_ref());
        let signature = sign::sign(key, &hash);
        Self { vote_type, epoch, round, cut, signer: sign::hotkey_of(key), signature }
    }

    /// Whether the signature is valid for `signer` in `subnet`.
    #[must_use]
    pub fn verify(&self, subnet: &SubnetId) -> bool {
        let hash = vote_hash(subnet, self.vote_type, self.epoch, self.round, self.cut.as_ref());
        sign::verify(self.signer.as_bytes(), &hash, &self.signature)
    }
}

impl Canonical for Vote {
    type Proto = proto::Vote;

    fn to_proto(&self) -> proto::Vote {
        proto::Vote {
            body: Some(self.to_body()),
            signer: self.signer.as_bytes().to_vec(),
            signature: self.signature.as_bytes().to_vec(),
        }
    }

    fn from_proto(proto: proto::Vote) -> Result<Self, DecodeError> {
        let body = proto.body.ok_or(DecodeError::field("body", "is missing"))?;
        let signer = codec::hash32("signer", &proto.signer, Hotkey::new)?;
        Self::from_parts(&body, signer, &proto.signature)
    }
}

impl Vote {
    /// Decodes a vote from its protobuf body, signer and signature bytes.
    pub(crate) fn from_parts(
        body: &proto::VoteBody,
        signer: Hotkey,
        signature: &[u8],
    ) -> Result<Self, DecodeError> {
        let cut = if body.cut.is_empty() {
            None
        } else {
            Some(codec::hash32("cut", &body.cut, CutId::new)?)
        };
        Ok(Self {
            vote_type: VoteType::from_number(body.r#type)?,
            epoch: Epoch::new(body.epoch),
            round: Round::new(body.round),
            cut,
            signer,
            signature: codec::signature(signature)?,
        })
    }

    /// Returns the signed part of the vote.
    pub(crate) fn to_body(&self) -> proto::VoteBody {
        vote_body(self.vote_type, self.epoch, self.round, self.cut.as_ref())
    }
}

/// A signed proposal, including the full cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The epoch being closed.
    pub epoch: Epoch,
    /// The round.
    pub round: Round,
    /// The earlier round in which the cut had a polka (a quorum of prevotes), if any.
    pub pol_round: Option<Round>,
    /// The proposed cut.
    pub cut: Cut,
    /// The proposer.
    pub signer: Hotkey,
    /// The proposer's signature of [`proposal_hash`].
    pub signature: Signature,
}

/// Returns the hash that a proposer signs. It covers the cut through the cut's id.
#[must_use]
pub fn proposal_hash(
    subnet: &SubnetId,
    epoch: Epoch,
    round: Round,
    pol_round: Option<Round>,
    cut: &CutId,
) -> [u8; 32] {
    let body = proposal_body(epoch, round, pol_round, cut);
    sign::preimage_hash(subnet, Kind::Proposal, &prost::Message::encode_to_vec(&body))
}

pub(crate) fn proposal_body(
    epoch: Epoch,
    round: Round,
    pol_round: Option<Round>,
    cut: &CutId,
) -> proto::ProposalBody {
    proto::ProposalBody {
        epoch: epoch.get(),
        round: round.get(),
        pol_round: pol_round.map_or(0, |round| round.next().get()),
        cut: cut.as_bytes().to_vec(),
    }
}

impl Proposal {
    /// Whether the signature is valid for `signer` in `subnet`.
    #[must_use]
    pub fn verify(&self, subnet: &SubnetId) -> bool {
        let hash = proposal_hash(subnet, self.epoch, self.round, self.pol_round, &self.cut.id());
        sign::verify(self.signer.as_bytes(), &hash, &self.signature)
    }
}

impl Canonical for Proposal {
    type Proto = proto::Proposal;

    fn to_proto(&self) -> proto::Proposal {
        proto::Proposal {
            body: Some(proposal_body(self.epoch, self.round, self.pol_round, &self.cut.id())),
            cut: Some(self.cut.to_proto()),
            signer: self.signer.as_bytes().to_vec(),
            signature: self.signature.as_bytes().to_vec(),
        }
    }

    fn from_proto(proto: proto::Proposal) -> Result<Self, DecodeError> {
        let body = proto.body.ok_or(DecodeError::field("body", "is missing"))?;
        let cut = Cut::from_proto(proto.cut.ok_or(DecodeError::field("cut", "is missing"))?)?;
        if codec::hash32("cut", &body.cut, CutId::new)? != cut.id() {
            return Err(DecodeError::field("cut", "must be the id of the cut that follows"));
        }
        // Checked while decoding, so that the result does not depend on whether agreement has
        // started. On the wire, `pol_round` is the round plus 1, or 0 for none.
        if body.pol_round > body.round {
            return Err(DecodeError::field("pol_round", "must be of an earlier round"));
        }

        Ok(Self {
            epoch: Epoch::new(body.epoch),
            round: Round::new(body.round),
            pol_round: body.pol_round.checked_sub(1).map(Round::new),
            cut,
            signer: codec::hash32("signer", &proto.signer, Hotkey::new)?,
            signature: codec::signature(&proto.signature)?,
        })
    }
}

/// Proof that more than 2/3 of the stake prevoted for one cut in one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolkaCertificate {
    /// The epoch.
    pub epoch: Epoch,
    /// The round.
    pub round: Round,
    /// The cut.
    pub cut: CutId,
    /// The prevote signatures, strictly ascending by signer.
    pub signatures: Vec<(Hotkey, Signature)>,
}

impl Canonical for PolkaCertificate {
    type Proto = proto::PolkaCertificate;

    fn to_proto(&self) -> proto::PolkaCertificate {
        proto::PolkaCertificate {
            epoch: self.epoch.get(),
            round: self.round.get(),
            cut: self.cut.as_bytes().to_vec(),
            signatures: signatures_to_proto(&self.signatures),
        }
    }

    fn from_proto(proto: proto::PolkaCertificate) -> Result<Self, DecodeError> {
        Ok(Self {
            epoch: Epoch::new(proto.epoch),
            round: Round::new(proto.round),
            cut: codec::hash32("cut", &proto.cut, CutId::new)?,
            signatures: signatures_from_proto(&proto.signatures)?,
        })
    }
}

/// A set of votes that allows a node to move to a later round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundCertificate {
    /// The epoch.
    pub epoch: Epoch,
    /// The round.
    pub round: Round,
    /// If `true`, the votes are of any type and have more than 1/3 of the stake, so a node in an
    /// earlier round may skip to this one. If `false`, they are precommits with more than 2/3.
    pub skip: bool,
    /// The votes, strictly ascending by signer.
    pub votes: Vec<Vote>,
}

impl RoundCertificate {
    /// Whether all votes have the certificate's epoch and round and, unless `skip` is set, are
    /// precommits.
    #[must_use]
    pub fn is_of_one_round(&self) -> bool {
        self.votes.iter().all(|vote| {
            let kind = self.skip || vote.vote_type == VoteType::Precommit;
            kind && vote.epoch == self.epoch && vote.round == self.round
        })
    }
}

impl Canonical for RoundCertificate {
    type Proto = proto::RoundCertificate;

    fn to_proto(&self) -> proto::RoundCertificate {
        proto::RoundCertificate {
            epoch: self.epoch.get(),
            round: self.round.get(),
            skip: self.skip,
            votes: self.votes.iter().map(Canonical::to_proto).collect(),
        }
    }

    fn from_proto(proto: proto::RoundCertificate) -> Result<Self, DecodeError> {
        if proto.votes.len() > limits::COMMITTEE {
            return Err(DecodeError::field("votes", "has too many entries"));
        }
        let votes: Vec<Vote> =
            proto.votes.into_iter().map(Vote::from_proto).collect::<Result<_, _>>()?;
        if !votes.is_sorted_by(|a, b| a.signer < b.signer) {
            return Err(DecodeError::field("votes", "must be strictly ascending by signer"));
        }
        Ok(Self {
            epoch: Epoch::new(proto.epoch),
            round: Round::new(proto.round),
            skip: proto.skip,
            votes,
        })
    }
}

/// A message that is gossiped on the agreement topic or pushed directly to a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each variant is named like the type it holds")]
#[allow(clippy::large_enum_variant, reason = "the large variant is the common one")]
pub enum AgreementMessage {
    Vote(Vote),
    Proposal(Box<Proposal>),
    Polka(PolkaCertificate),
    RoundCertificate(RoundCertificate),
    /// An item of kind [`Kind::InclusionList`].
    List(Item),
}

impl AgreementMessage {
    /// The epoch that this message belongs to.
    #[must_use]
    pub fn epoch(&self) -> Epoch {
        match self {
            Self::Vote(vote) => vote.epoch,
            Self::Proposal(proposal) => proposal.epoch,
            Self::Polka(certificate) => certificate.epoch,
            Self::RoundCertificate(certificate) => certificate.epoch,
            Self::List(item) => item.body().epoch().unwrap_or_default(),
        }
    }

    /// The round that this message belongs to; `None` for an inclusion list.
    #[must_use]
    pub const fn round(&self) -> Option<Round> {
        match self {
            Self::Vote(vote) => Some(vote.round),
            Self::Proposal(proposal) => Some(proposal.round),
            Self::Polka(certificate) => Some(certificate.round),
            Self::RoundCertificate(certificate) => Some(certificate.round),
            Self::List(_) => None,
        }
    }
}

impl Canonical for AgreementMessage {
    type Proto = proto::AgreementMessage;

    fn to_proto(&self) -> proto::AgreementMessage {
        use proto::agreement_message::Message;
        let message = match self {
            Self::Vote(vote) => Message::Vote(vote.to_proto()),
            Self::Proposal(proposal) => Message::Proposal(proposal.to_proto()),
            Self::Polka(certificate) => Message::Polka(certificate.to_proto()),
            Self::RoundCertificate(certificate) => {
                Message::RoundCertificate(certificate.to_proto())
            }
            Self::List(item) => Message::List(item.to_proto()),
        };
        proto::AgreementMessage { message: Some(message) }
    }

    fn from_proto(proto: proto::AgreementMessage) -> Result<Self, DecodeError> {
        use proto::agreement_message::Message;
        Ok(match proto.message.ok_or(DecodeError::field("message", "is missing"))? {
            Message::Vote(vote) => Self::Vote(Vote::from_proto(vote)?),
            Message::Proposal(proposal) => {
                Self::Proposal(Box::new(Proposal::from_proto(proposal)?))
            }
            Message::Polka(certificate) => Self::Polka(PolkaCertificate::from_proto(certificate)?),
            Message::RoundCertificate(certificate) => {
                Self::RoundCertificate(RoundCertificate::from_proto(certificate)?)
            }
            Message::List(item) => {
                let item = Item::from_proto(item)?;
                if item.kind() != Kind::InclusionList {
                    return Err(DecodeError::field("list", "must be an inclusion list"));
                }
                Self::List(item)
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Digest, ItemId};

    /// Returns `count` ids in ascending order.
    fn ids(count: usize) -> Vec<ItemId> {
        let id = |number: u32| {
            let mut bytes = [0xff; 32];
            bytes[..4].copy_from_slice(&number.to_be_bytes());
            ItemId::new(bytes)
        };
        (0..u32::try_from(count).unwrap()).map(id).collect()
    }

    fn cut(lists: Vec<ItemId>, items: Vec<ItemId>) -> Cut {
        Cut {
            subnet: SubnetId::new([1; 32]),
            epoch: Epoch::new(u64::MAX),
            prev: CutId::new([2; 32]),
            lists,
            items,
            time: u64::MAX,
            registry: Digest::new([9; 32]),
            result_root: Digest::new([9; 32]),
            state_root: Digest::new([9; 32]),
            next_committee_root: Digest::new([9; 32]),
        }
    }

    #[test]
    fn a_proposal_with_the_largest_cut_fits_its_limit() {
        let key = SigningKey::from_bytes(&[4; 32]);
        let proposal = Proposal {
            epoch: Epoch::new(u64::MAX),
            round: Round::new(u32::MAX),
            pol_round: Some(Round::new(7)),
            cut: cut(ids(limits::COMMITTEE), ids(limits::CUT_ITEMS)),
            signer: sign::hotkey_of(&key),
            signature: Signature::new([9; 64]),
        };
        let message = AgreementMessage::Proposal(Box::new(proposal));
        let bytes = message.to_bytes();
        assert!(bytes.len() > limits::AGREEMENT_BYTES / 2, "{}", bytes.len());
        assert_eq!(AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES), Ok(message));
    }

    #[test]
    fn a_polka_of_the_same_round_or_a_later_one_cannot_be_proposed() {
        let proposal = |round, pol_round: Option<u32>| {
            let proposal = Proposal {
                epoch: Epoch::new(1),
                round: Round::new(round),
                pol_round: pol_round.map(Round::new),
                cut: cut(Vec::new(), Vec::new()),
                signer: Hotkey::new([2; 32]),
                signature: Signature::new([9; 64]),
            };
            Proposal::from_proto(proposal.to_proto()).map(|decoded| decoded == proposal)
        };
        for (round, pol_round) in [(0, None), (1, Some(0)), (5, Some(4)), (5, Some(0))] {
            assert_eq!(proposal(round, pol_round), Ok(true), "{round} {pol_round:?}");
        }
        for (round, pol_round) in [(0, Some(0)), (5, Some(5)), (5, Some(6))] {
            assert!(proposal(round, pol_round).is_err(), "{round} {pol_round:?}");
        }
    }

    #[test]
    fn votes_bind_type_epoch_round_and_cut() {
        let key = SigningKey::from_bytes(&[4; 32]);
        let subnet = SubnetId::new([1; 32]);
        let cut = Some(CutId::new([2; 32]));
        let vote =
            Vote::sign(&subnet, VoteType::Precommit, Epoch::new(3), Round::new(0), cut, &key);
        assert!(vote.verify(&subnet));
        for forged in [
            Vote { vote_type: VoteType::Prevote, ..vote.clone() },
            Vote { epoch: Epoch::new(4), ..vote.clone() },
            Vote { round: Round::new(1), ..vote.clone() },
            Vote { cut: None, ..vote.clone() },
        ] {
            assert!(!forged.verify(&subnet));
        }
        assert!(!vote.verify(&SubnetId::new([9; 32])));
        let message = AgreementMessage::Vote(vote);
        let bytes = message.to_bytes();
        assert_eq!(AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES), Ok(message));
    }
}
