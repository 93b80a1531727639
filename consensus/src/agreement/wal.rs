//! Record format of the agreement log (a write-ahead log).
//!
//! An epoch's log lists the BFT core's inputs in order; replaying it into a fresh core yields the
//! same votes. Only five kinds of input are logged. The others can be repeated, or arrive as single
//! votes.
//!
//! Records are protobuf and specific to this release, since they live for only one epoch. A verdict
//! on a proposal refers to a cut stored in an earlier record; a verdict on a cut that this node
//! built includes the cut.

use std::collections::BTreeMap;

use arc_malachitebft_core_consensus::{Input, ProposedValue};
use arc_malachitebft_core_types as bft;
use ganglion_types::codec::Canonical;
use ganglion_types::{Cut, CutId, DecodeError, Epoch, Hotkey, PolkaCertificate, Proposal, Vote};
use ganglion_types::{Signature, limits, proto};
use prost::Message;

use super::context::{Address, Ctx, Height, SharedCut};
use super::convert;

#[derive(Clone, PartialEq, Message)]
struct RecordProto {
    #[prost(oneof = "Record", tags = "1, 2, 3, 4, 5")]
    record: Option<Record>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Record {
    #[prost(message, tag = "1")]
    Vote(proto::Vote),
    #[prost(message, tag = "2")]
    Proposal(proto::Proposal),
    #[prost(message, tag = "3")]
    Polka(proto::PolkaCertificate),
    #[prost(message, tag = "4")]
    Timeout(TimeoutProto),
    #[prost(message, tag = "5")]
    Verdict(VerdictProto),
}

#[derive(Clone, PartialEq, Message)]
struct TimeoutProto {
    /// The expired timer: 1 for propose, 2 for prevote, 3 for precommit.
    #[prost(uint32, tag = "1")]
    kind: u32,
    #[prost(uint32, tag = "2")]
    round: u32,
}

#[derive(Clone, PartialEq, Message)]
struct VerdictProto {
    #[prost(uint32, tag = "1")]
    round: u32,
    /// The polka round plus 1, or 0 if there is none.
    #[prost(uint32, tag = "2")]
    pol_round: u32,
    #[prost(bytes = "vec", tag = "3")]
    proposer: Vec<u8>,
    /// Id of a cut in an earlier proposal record, or empty.
    #[prost(bytes = "vec", tag = "4")]
    cut: Vec<u8>,
    /// The cut itself, if no earlier proposal record contains it.
    #[prost(message, optional, tag = "5")]
    own_cut: Option<proto::Cut>,
    #[prost(bool, tag = "6")]
    valid: bool,
}

/// Encodes an input as a log record; `None` for inputs that are never logged. `has_proposal`
/// returns whether a proposal for the given cut has already been logged.
pub(super) fn encode(input: &Input<Ctx>, has_proposal: impl Fn(&CutId) -> bool) -> Option<Vec<u8>> {
    let record = match input {
        Input::Vote(vote) => Record::Vote(convert::vote_from_bft(vote).to_proto()),
        Input::Proposal(proposal) => {
            Record::Proposal(convert::proposal_from_bft(proposal).to_proto())
        }
        Input::PolkaCertificate(polka) => Record::Polka(convert::polka_from_bft(polka).to_proto()),
        Input::TimeoutElapsed(timeout) => Record::Timeout(TimeoutProto {
            kind: timeout_number(timeout.kind)?,
            round: timeout.round.as_u32()?,
        }),
        Input::ProposedValue(value, _) => {
            let id = value.value.cut_id();
            let known = has_proposal(&id);
            Record::Verdict(VerdictProto {
                round: value.round.as_u32()?,
                pol_round: value.valid_round.as_u32().map_or(0, |round| round.saturating_add(1)),
                proposer: value.proposer.0.as_bytes().to_vec(),
                cut: if known { id.as_bytes().to_vec() } else { Vec::new() },
                own_cut: (!known).then(|| value.value.cut().to_proto()),
                valid: value.validity.is_valid(),
            })
        }
        _ => return None,
    };
    Some(RecordProto { record: Some(record) }.encode_to_vec())
}

const fn timeout_number(kind: bft::TimeoutKind) -> Option<u32> {
    match kind {
        bft::TimeoutKind::Propose => Some(1),
        bft::TimeoutKind::Prevote => Some(2),
        bft::TimeoutKind::Precommit => Some(3),
        bft::TimeoutKind::Rebroadcast | bft::TimeoutKind::FinalizeHeight(_) => None,
    }
}

/// The signature of the vote or proposal in a log record, if `signer` made it.
#[must_use]
pub fn logged_signature(record: &[u8], signer: &Hotkey) -> Option<Signature> {
    let (found, signature) = match RecordProto::decode(record).ok()?.record? {
        Record::Vote(vote) => Vote::from_proto(vote).map(|vote| (vote.signer, vote.signature)),
        Record::Proposal(proposal) => {
            Proposal::from_proto(proposal).map(|proposal| (proposal.signer, proposal.signature))
        }
        _ => return None,
    }
    .ok()?;
    (found == *signer).then_some(signature)
}

/// Decodes one epoch's records in order, remembering the cuts that later records refer to.
#[derive(Debug)]
pub(super) struct Reader {
    epoch: Epoch,
    cuts: BTreeMap<CutId, SharedCut>,
}

impl Reader {
    pub(super) const fn new(epoch: Epoch) -> Self {
        Self { epoch, cuts: BTreeMap::new() }
    }

    /// Decodes the next record into an input for the core.
    pub(super) fn next(&mut self, bytes: &[u8]) -> Result<Input<Ctx>, DecodeError> {
        if bytes.len() > limits::AGREEMENT_BYTES {
            return Err(DecodeError::TooLarge {
                size: bytes.len(),
                limit: limits::AGREEMENT_BYTES,
            });
        }

        let decoded = RecordProto::decode(bytes).map_err(|_| DecodeError::Protobuf)?;
        let record = decoded.record.ok_or(DecodeError::field("record", "is missing"))?;
        Ok(match record {
            Record::Vote(vote) => {
                let vote = Vote::from_proto(vote)?;
                self.check_epoch(vote.epoch)?;
                Input::Vote(convert::vote_to_bft(&vote))
            }
            Record::Proposal(proposal) => {
                let proposal = Proposal::from_proto(proposal)?;
                self.check_epoch(proposal.epoch)?;
                let cut = self.remember(proposal.cut.clone());
                Input::Proposal(convert::proposal_to_bft(&proposal, cut))
            }
            Record::Polka(polka) => {
                let polka = PolkaCertificate::from_proto(polka)?;
                self.check_epoch(polka.epoch)?;
                Input::PolkaCertificate(convert::polka_to_bft(&polka))
            }
            Record::Timeout(timeout) => {
                let kind = match timeout.kind {
                    1 => bft::TimeoutKind::Propose,
                    2 => bft::TimeoutKind::Prevote,
                    3 => bft::TimeoutKind::Precommit,
                    _ => return Err(DecodeError::field("kind", "must be 1, 2 or 3")),
                };
                Input::TimeoutElapsed(bft::Timeout::new(bft::Round::new(timeout.round), kind))
            }
            Record::Verdict(verdict) => self.verdict(verdict)?,
        })
    }

    fn verdict(&mut self, verdict: VerdictProto) -> Result<Input<Ctx>, DecodeError> {
        let value = match verdict.own_cut {
            Some(cut) => self.remember(Cut::from_proto(cut)?),
            None => CutId::from_slice(&verdict.cut)
                .and_then(|id| self.cuts.get(&id))
                .cloned()
                .ok_or(DecodeError::field("cut", "must be in an earlier record"))?,
        };
        let proposer = Hotkey::from_slice(&verdict.proposer)
            .ok_or(DecodeError::field("proposer", "must be 32 bytes"))?;
        let value = ProposedValue {
            height: Height(self.epoch),
            round: bft::Round::new(verdict.round),
            valid_round: verdict.pol_round.checked_sub(1).map_or(bft::Round::Nil, bft::Round::new),
            proposer: Address(proposer),
            value,
            validity: bft::Validity::from_bool(verdict.valid),
        };
        Ok(Input::ProposedValue(value, bft::ValueOrigin::Consensus))
    }

    fn remember(&mut self, cut: Cut) -> SharedCut {
        let cut = SharedCut::new(cut);
        self.cuts.insert(cut.cut_id(), cut.clone());
        cut
    }

    fn check_epoch(&self, epoch: Epoch) -> Result<(), DecodeError> {
        if epoch == self.epoch {
            Ok(())
        } else {
            Err(DecodeError::field("epoch", "must be the epoch of the log"))
        }
    }
}
