//! Checks that a message must pass before its signature is verified, cheapest first.

use arc_malachitebft_core_consensus::Input;
use arc_malachitebft_core_types as bft;
use ganglion_types::{
    AgreementMessage, CutId, Epoch, Hotkey, PolkaCertificate, Proposal, Round, RoundCertificate,
    Vote, inject,
};

use super::context::{Ctx, Height, SharedCut};
use super::convert;
use super::output::Ignored;
use super::running::RunningEpoch;
use crate::certificate::{CertificateError, tally};

/// Maximum number of rounds that a vote or proposal may be ahead of the engine's current round.
/// Later ones are ignored.
pub const ROUNDS_AHEAD: u32 = 10;
/// Maximum number of distinct proposals (polka round and cut) per round whose signatures are
/// verified. Two are enough to prove an equivocation.
const PROPOSALS_PER_ROUND: usize = 4;

impl RunningEpoch {
    /// Converts a message into an input for the BFT core, unless it is invalid, irrelevant or
    /// already known. `own` is this node's hotkey.
    pub(super) fn check(
        &mut self,
        message: AgreementMessage,
        own: Option<Hotkey>,
    ) -> Result<Input<Ctx>, Ignored> {
        self.check_epoch(&message)?;
        match message {
            AgreementMessage::Vote(vote) => self.check_vote(&vote, own),
            AgreementMessage::Proposal(proposal) => self.check_proposal(*proposal, own),
            AgreementMessage::Polka(polka) => self.check_polka(&polka),
            AgreementMessage::RoundCertificate(certificate) => {
                self.check_round_certificate(&certificate)
            }
            AgreementMessage::List(_) => Err(Ignored::List),
        }
    }

    fn check_epoch(&self, message: &AgreementMessage) -> Result<(), Ignored> {
        if matches!(message, AgreementMessage::List(_)) {
            return Err(Ignored::List);
        }
        self.check_open(message.epoch())
    }

    /// Succeeds only if `epoch` is the engine's current epoch and is still undecided.
    pub(super) fn check_open(&self, epoch: Epoch) -> Result<(), Ignored> {
        let current = self.handler.epoch;
        if epoch < current {
            Err(Ignored::PastEpoch(epoch))
        } else if epoch == current && self.decided {
            Err(Ignored::Decided)
        } else if epoch == current {
            Ok(())
        } else if epoch == current.next() {
            Err(Ignored::NextEpoch(epoch))
        } else {
            Err(Ignored::FarEpoch(epoch))
        }
    }

    fn check_signer(&self, signer: &Hotkey, round: Round) -> Result<(), Ignored> {
        if self.handler.committee.stake_of(signer).is_none() {
            return Err(Ignored::NotMember(*signer));
        }
        if round.get() > self.round().get().saturating_add(ROUNDS_AHEAD) {
            return Err(Ignored::FarRound(round));
        }
        Ok(())
    }

    fn check_vote(&mut self, vote: &Vote, own: Option<Hotkey>) -> Result<Input<Ctx>, Ignored> {
        self.check_signer(&vote.signer, vote.round)?;
        let signed = convert::vote_to_bft(vote);
        let votes = self.state.driver.votes();
        if votes.has_vote(&signed) {
            return Err(Ignored::Repeated);
        }
        if votes.is_saturated_conflict(&signed) {
            return Err(Ignored::Saturated);
        }

        // The core prunes the votes of past rounds, so it may no longer know this node's own.
        let is_echo = self.handler.own_signatures.contains(&vote.signature);
        inject!(Bug::OwnVotesForeign, is_echo = false);
        if is_echo {
            return Err(Ignored::Repeated);
        }
        if own == Some(vote.signer) {
            return Err(
                self.classify_own_key_message(vote.signer, vote.verify(&self.handler.subnet))
            );
        }
        Ok(Input::Vote(signed))
    }

    fn check_proposal(
        &mut self,
        proposal: Proposal,
        own: Option<Hotkey>,
    ) -> Result<Input<Ctx>, Ignored> {
        let signer = proposal.signer;
        let round = proposal.round;
        self.check_signer(&signer, round)?;
        if self.validators.proposer(round.get()) != signer {
            return Err(Ignored::NotProposer(signer));
        }
        if proposal.pol_round.is_some_and(|polka| polka >= round) {
            return Err(Ignored::PolRound);
        }

        // A Byzantine proposer can sign any number of cuts, so those of one round are limited.
        let cut = SharedCut::new(proposal.cut.clone());
        let id = cut.cut_id();
        let known = self.handler.proposals.get(&round);
        if known.is_some_and(|known| known.contains(&(proposal.pol_round, id))) {
            return Err(Ignored::Repeated);
        }
        let height = Height(self.handler.epoch);
        if known.is_some_and(|known| known.len() >= PROPOSALS_PER_ROUND)
            || self.state.exceeds_per_round_cap(height, convert::round_to_bft(round), &id)
        {
            return Err(Ignored::Saturated);
        }

        // Rule out an echo before the next check, or it would look like a second user of this key.
        if self.handler.own_signatures.contains(&proposal.signature) {
            return Err(Ignored::Repeated);
        }
        if own == Some(signer) {
            return Err(
                self.classify_own_key_message(signer, proposal.verify(&self.handler.subnet))
            );
        }
        Ok(Input::Proposal(convert::proposal_to_bft(&proposal, cut)))
    }

    /// Classifies a message that names this node as its signer but that this engine did not create,
    /// depending on whether its signature is valid.
    fn classify_own_key_message(&mut self, signer: Hotkey, is_valid: bool) -> Ignored {
        self.handler.verified.count = self.handler.verified.count.saturating_add(1);
        if is_valid { Ignored::OwnKey } else { Ignored::BadSignature(signer) }
    }

    fn check_polka(&self, polka: &PolkaCertificate) -> Result<Input<Ctx>, Ignored> {
        let round = convert::round_to_bft(polka.round);
        let known = self.state.polka_certificate(round, &polka.cut).is_some();
        if known || self.is_below_lock(round, &polka.cut) {
            return Err(Ignored::Repeated);
        }
        let signed_stake =
            tally(&self.handler.committee, polka.signatures.iter().map(|(signer, _)| signer))
                .map_err(Ignored::BadCertificate)?;
        self.check_stake(signed_stake, self.handler.committee.is_quorum(signed_stake))?;
        Ok(Input::PolkaCertificate(convert::polka_to_bft(polka)))
    }

    /// Whether a polka is for a different cut than this node's lock and from an earlier round. Such
    /// a polka cannot release the lock, and the core has already pruned those it had stored, so it
    /// would not recognise a duplicate.
    fn is_below_lock(&self, round: bft::Round, cut: &CutId) -> bool {
        let lock = self.state.driver.round_state().locked.as_ref();
        lock.is_some_and(|lock| round < lock.round && lock.value.cut_id() != *cut)
    }

    fn check_round_certificate(
        &self,
        certificate: &RoundCertificate,
    ) -> Result<Input<Ctx>, Ignored> {
        let RoundCertificate { round, skip, votes, .. } = certificate;
        // A skip certificate moves a node into its round, and a precommit certificate out of it.
        let passed = if *skip { *round <= self.round() } else { *round < self.round() };
        if passed {
            return Err(Ignored::Repeated);
        }
        if !certificate.is_of_one_round() {
            return Err(Ignored::MixedVotes);
        }

        let committee = &self.handler.committee;
        let signed_stake = tally(committee, votes.iter().map(|vote| &vote.signer))
            .map_err(Ignored::BadCertificate)?;
        // Over a third includes an honest member, which proves that the round has begun.
        let enough = if *skip {
            committee.exceeds_third(signed_stake)
        } else {
            committee.is_quorum(signed_stake)
        };
        self.check_stake(signed_stake, enough)?;
        Ok(Input::RoundCertificate(convert::round_certificate_to_bft(certificate)))
    }

    fn check_stake(&self, signed_stake: u64, enough: bool) -> Result<(), Ignored> {
        let total = self.handler.committee.total_stake();
        let error = CertificateError::TooLittleStake { held: signed_stake, total };
        if enough { Ok(()) } else { Err(Ignored::BadCertificate(error)) }
    }
}
