//! Checks sent messages and decisions for safety violations. It is independent of the engine and
//! counts stake itself.

use std::collections::BTreeMap;

use ganglion_consensus::agreement::Decision;
use ganglion_consensus::certificate::Committee;
use ganglion_types::{AgreementMessage, CutId, Hotkey, Vote, VoteType};

use super::chain::SUBNET;

/// A slot in which only one message may be signed: signer, type (0 proposal, 1 prevote, 2
/// precommit), epoch and round.
type Slot = (Hotkey, u8, u64, u32);

#[derive(Default)]
pub(super) struct Checker {
    first_signed: BTreeMap<Slot, Option<CutId>>,
    decided: BTreeMap<u64, CutId>,
    /// Conflicting messages that an honest key signed for one slot.
    pub(super) contradictions: Vec<String>,
    /// Epochs in which two different cuts were decided.
    pub(super) forks: Vec<String>,
    /// Certificates and messages that fail independent verification.
    pub(super) invalid: Vec<String>,
}

impl Checker {
    /// Checks a message that an honest node sent.
    pub(super) fn sent(&mut self, sender: &Hotkey, message: &AgreementMessage) {
        let (slot, cut) = match message {
            AgreementMessage::Vote(vote) => {
                if !vote.verify(&SUBNET) {
                    self.invalid.push(format!("{vote:?}"));
                }
                let kind = if vote.vote_type == VoteType::Prevote { 1 } else { 2 };
                ((vote.signer, kind, vote.epoch.get(), vote.round.get()), vote.cut)
            }
            AgreementMessage::Proposal(proposal) => {
                if !proposal.verify(&SUBNET) {
                    self.invalid.push(format!("{proposal:?}"));
                }
                let slot = (proposal.signer, 0, proposal.epoch.get(), proposal.round.get());
                (slot, Some(proposal.cut.id()))
            }
            _ => return,
        };
        // A forwarded proposal is not the sender's own, so it cannot be the sender's equivocation.
        if slot.0 != *sender {
            return;
        }
        let first = *self.first_signed.entry(slot).or_insert(cut);
        if first != cut {
            self.contradictions.push(format!("{slot:?}: {first:?} and {cut:?}"));
        }
    }

    /// Checks an honest node's decision and its certificate.
    pub(super) fn decided(&mut self, committee: &Committee, decision: &Decision) {
        let Decision { cut, certificate } = decision;
        let first = *self.decided.entry(cut.epoch.get()).or_insert(cut.id());
        if first != cut.id() {
            self.forks.push(format!("epoch {}: {first} and {}", cut.epoch, cut.id()));
        }
        let mut signed: u128 = 0;
        for (signer, signature) in &certificate.signatures {
            let vote = Vote {
                vote_type: VoteType::Precommit,
                epoch: cut.epoch,
                round: certificate.round,
                cut: Some(cut.id()),
                signer: *signer,
                signature: *signature,
            };
            let member = committee.members().iter().find(|member| member.hotkey == *signer);
            match member {
                Some(member) if vote.verify(&SUBNET) => signed += u128::from(member.stake),
                _ => self.invalid.push(format!("{signer} in the certificate of {}", cut.epoch)),
            }
        }
        let total: u128 =
            committee.members().iter().fold(0, |sum, member| sum + u128::from(member.stake));
        let rising = certificate.signatures.is_sorted_by(|a, b| a.0 < b.0);
        if signed * 3 <= total * 2 || !rising || certificate.epoch != cut.epoch {
            self.invalid.push(format!("certificate of epoch {}: {signed} of {total}", cut.epoch));
        }
    }
}
