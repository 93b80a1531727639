//! Handles the BFT core's effects during one step and collects the resulting outputs.
//!
//! The handler cannot return an error, because the core would treat it as success. A failure is
//! stored in `fault`, and the engine stops before any output of that step is released.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use arc_malachitebft_core_consensus::{
    ConsensusMsg, Effect, Input, LivenessMsg, MisbehaviorEvidence, ProposedValue, Resumable,
    Resume, SignedConsensusMsg, VoteExtensionError,
};
use arc_malachitebft_core_types as bft;
use ed25519_dalek::SigningKey;
use ganglion_types::{
    AgreementMessage, Cut, CutId, Epoch, Hotkey, Round, Signature, SubnetId, inject, sign,
};

use super::context::{Ctx, OrderedSignature, SharedCut, UnsignedProposal, UnsignedVote};
use super::convert::{self, SignedProposal, SignedVote};
use super::output::{Decision, EngineError, Equivocation, Ignored, Output, Timer, TimerKind};
use super::wal;
use crate::certificate::{CertificateError, Committee, SignatureCache};

/// The last round without a minimum duration. Later rounds are slowed down even if they can no
/// longer reach a decision.
const UNTHROTTLED_ROUNDS: u32 = 20;
/// Number of rounds after `UNTHROTTLED_ROUNDS` over which the minimum duration of a round grows by
/// one maximum timeout. The growth is linear and has no cap.
const ROUNDS_PER_MAX_TIMEOUT: u32 = 50;

/// A cut seen in this epoch.
#[derive(Debug)]
pub(super) struct KnownCut {
    pub(super) cut: SharedCut,
    /// The first proposal that contained the cut. `None` if this node built the cut and no proposal
    /// for it has been logged yet.
    pub(super) proposal: Option<SignedProposal>,
    /// The verdict on the cut; `None` until there is one.
    pub(super) valid: Option<bool>,
}

/// Handles the BFT core's effects and collects the outputs of one step.
#[derive(Debug)]
pub(super) struct Handler {
    pub(super) subnet: SubnetId,
    pub(super) epoch: Epoch,
    pub(super) previous: CutId,
    pub(super) committee: Committee,
    /// The signing key, present only if this node votes in this epoch.
    pub(super) key: Option<SigningKey>,
    pub(super) timeouts: bft::LinearTimeouts,
    /// Replaces the limit in `timeouts` for proposals and votes.
    pub(super) longest_wait: Duration,
    /// True while the agreement log is being replayed, so that its records are not written again.
    pub(super) replaying: bool,

    pub(super) records: Vec<Vec<u8>>,
    pub(super) outputs: Vec<Output>,
    pub(super) decision: Option<Decision>,
    pub(super) fault: Option<EngineError>,
    /// The reason why this step's message failed verification, if it did.
    pub(super) rejection: Option<Ignored>,
    /// Whether a vote or proposal passed signature verification in this step.
    pub(super) message_verified: bool,
    /// Whether a complete polka or round certificate passed verification in this step.
    pub(super) certificate_verified: bool,
    /// Proposed cuts with the wrong subnet, epoch or previous cut. They are marked invalid after
    /// the step, without asking the caller.
    pub(super) foreign_cuts: Vec<CutId>,
    /// The round for which the core requested a cut during replay. The request is deferred until
    /// replay ends.
    pub(super) deferred_build: Option<Round>,
    /// The latest round with a quorum of nil precommits whose exit timer has been scheduled, so
    /// that the timer is not restarted.
    exit_timer_round: bft::Round,

    /// Signatures made in this step, which need not be verified.
    step_signatures: Vec<Signature>,
    /// All of this node's signatures in this epoch, including those in the log. The core prunes the
    /// votes of past rounds, so this set is needed to recognise them when peers send them back.
    pub(super) own_signatures: BTreeSet<Signature>,
    pub(super) cuts: BTreeMap<CutId, KnownCut>,
    /// The newest authentic proposal, sent again on the rebroadcast timer.
    pub(super) proposal: Option<SignedProposal>,
    /// The polka round and cut id of each authentic proposal, by round.
    pub(super) proposals: BTreeMap<Round, BTreeSet<(Option<Round>, CutId)>>,
    /// Members whose votes were seen in this epoch.
    pub(super) voters_seen: BTreeSet<Hotkey>,
    pub(super) verified: SignatureCache,
}

impl Handler {
    pub(super) fn new(
        subnet: SubnetId,
        epoch: Epoch,
        previous: CutId,
        committee: Committee,
        key: Option<SigningKey>,
        timeouts: bft::LinearTimeouts,
    ) -> Self {
        Self {
            subnet,
            epoch,
            previous,
            committee,
            key,
            longest_wait: timeouts.max_timeout,
            timeouts,
            replaying: false,
            records: Vec::new(),
            outputs: Vec::new(),
            decision: None,
            fault: None,
            rejection: None,
            message_verified: false,
            certificate_verified: false,
            foreign_cuts: Vec::new(),
            deferred_build: None,
            exit_timer_round: bft::Round::Nil,
            step_signatures: Vec::new(),
            own_signatures: BTreeSet::new(),
            cuts: BTreeMap::new(),
            proposal: None,
            proposals: BTreeMap::new(),
            voters_seen: BTreeSet::new(),
            verified: SignatureCache::default(),
        }
    }

    pub(super) fn begin_step(&mut self) {
        self.step_signatures.clear();
        self.rejection = None;
        self.message_verified = false;
        self.certificate_verified = false;
    }

    pub(super) fn handle(&mut self, effect: Effect<Ctx>) -> Resume<Ctx> {
        match effect {
            Effect::SignVote(unsigned, r) => r.resume_with(self.sign_vote(unsigned)),
            Effect::SignProposal(unsigned, r) => r.resume_with(self.sign_proposal(unsigned)),
            Effect::VerifySignature(message, _, r) => r.resume_with(self.verify(&message)),
            Effect::VerifyPolkaCertificate(polka, _, _, r) => {
                r.resume_with(self.verify_polka(&polka).ok_or(INVALID_CERTIFICATE))
            }
            Effect::VerifyRoundCertificate(certificate, _, _, r) => {
                r.resume_with(self.verify_round(&certificate).ok_or(INVALID_CERTIFICATE))
            }
            // `decide` verifies the certificate instead, because the core would panic on an error
            // here.
            Effect::VerifyCommitCertificate(_, _, _, r) => r.resume_with(Ok(())),
            // Fetched certificates never go through the core, and vote extensions are off.
            Effect::VerifyExtendedCommitCertificate(.., r) => {
                self.fail_unexpected("extended certificate");
                r.resume_with(Err(INVALID_CERTIFICATE))
            }
            Effect::ExtendVote(.., r) => {
                self.fail_unexpected("vote extension");
                r.resume_with(None)
            }
            Effect::VerifyVoteExtension(.., r) => {
                self.fail_unexpected("vote extension");
                r.resume_with(Err(VoteExtensionError::InvalidVoteExtension))
            }
            other => {
                self.handle_notification(other);
                Resume::Continue
            }
        }
    }

    /// Handles the effects that return no value to the core.
    fn handle_notification(&mut self, effect: Effect<Ctx>) {
        match effect {
            Effect::CancelAllTimeouts(_) => self.push(Output::CancelAll),
            Effect::CancelTimeout(timeout, _) => self.cancel(timeout),
            Effect::ScheduleTimeout(timeout, _) => self.schedule(timeout),
            Effect::StartRound(_, round, proposer, _, _) => {
                self.round_started(convert::round_from_bft(round), proposer.0);
            }
            Effect::GetValue(_, round, _, _) => self.request_cut(round),
            // The proposal message contains the entire cut, so there is nothing to stream.
            Effect::RestreamProposal(..) => {}
            Effect::PublishConsensusMsg(message, _) => {
                self.push(Output::Send(consensus_message(&message)));
            }
            Effect::PublishLivenessMsg(message, _) => {
                self.push(Output::Send(liveness_message(&message)));
            }
            Effect::RepublishVote(vote, _) => {
                let vote = AgreementMessage::Vote(convert::vote_from_bft(&vote));
                self.push(Output::Resend(vote));
            }
            Effect::RepublishRoundCertificate(certificate, _) => {
                let certificate = convert::round_certificate_from_bft(&certificate);
                self.push(Output::Resend(AgreementMessage::RoundCertificate(certificate)));
            }
            Effect::WalAppend(_, input, _) => self.log(&input),
            Effect::Decide(certificate, _, _) => self.decide(&certificate),
            Effect::Finalize(_, _, evidence, _) => self.finalize(evidence),
            _ => self.fail_unexpected("sync"),
        }
    }

    fn push(&mut self, output: Output) {
        self.outputs.push(output);
    }

    fn fail_unexpected(&mut self, what: &str) {
        let detail = format!("unexpected {what} effect");
        self.fault.get_or_insert(EngineError::Broken { detail });
    }

    fn timer(&self, timeout: bft::Timeout) -> Option<Timer> {
        let kind = match timeout.kind {
            bft::TimeoutKind::Propose => TimerKind::Propose,
            bft::TimeoutKind::Prevote => TimerKind::Prevote,
            bft::TimeoutKind::Precommit => TimerKind::Precommit,
            bft::TimeoutKind::Rebroadcast => TimerKind::Rebroadcast,
            bft::TimeoutKind::FinalizeHeight(_) => return None,
        };
        Some(Timer { epoch: self.epoch, round: convert::round_from_bft(timeout.round), kind })
    }

    fn cancel(&mut self, timeout: bft::Timeout) {
        if let Some(timer) = self.timer(timeout) {
            self.push(Output::Cancel(timer));
        }
    }

    fn schedule(&mut self, timeout: bft::Timeout) {
        inject!(Bug::RoundTimerLost, {
            if timeout.round.as_u32() > Some(0) {
                return;
            }
        });
        if let Some(timer) = self.timer(timeout) {
            self.push(Output::Schedule(timer, self.timeout_duration(timeout)));
        }
    }

    fn timeout_duration(&self, timeout: bft::Timeout) -> Duration {
        let patient = bft::LinearTimeouts { max_timeout: self.longest_wait, ..self.timeouts };
        let wait = patient.duration_for(timeout);
        match timeout.kind {
            bft::TimeoutKind::Rebroadcast => self.timeouts.duration_for(timeout),
            bft::TimeoutKind::Precommit => wait.max(self.min_round_duration(timeout.round)),
            _ => wait,
        }
    }

    /// The minimum precommit timeout of a round. Every round adds records to the log, so the
    /// minimum grows with the round number to limit the log's growth.
    fn min_round_duration(&self, round: bft::Round) -> Duration {
        let throttled_rounds = round.as_u32().unwrap_or(0).saturating_sub(UNTHROTTLED_ROUNDS);
        let minimum = self
            .timeouts
            .max_timeout
            .saturating_mul(throttled_rounds)
            .checked_div(ROUNDS_PER_MAX_TIMEOUT);
        minimum.unwrap_or_default()
    }

    /// Returns true if `round`, which can no longer reach a decision, may be left immediately.
    /// After `UNTHROTTLED_ROUNDS`, returns false and schedules the precommit timer, once, for the
    /// round's minimum duration.
    pub(super) fn may_leave_failed_round(&mut self, round: bft::Round) -> bool {
        let wait = self.min_round_duration(round);
        if !wait.is_zero() && self.exit_timer_round != round {
            self.exit_timer_round = round;
            if let Some(timer) = self.timer(bft::Timeout::precommit(round)) {
                self.push(Output::Schedule(timer, wait));
            }
        }
        wait.is_zero()
    }

    fn round_started(&mut self, round: Round, proposer: Hotkey) {
        let mine = self.key.as_ref().is_some_and(|key| sign::hotkey_of(key) == proposer);
        self.push(Output::RoundStarted { round, proposer, mine });
    }

    fn request_cut(&mut self, round: bft::Round) {
        let round = convert::round_from_bft(round);
        if self.replaying {
            // Defer the request, because a later record of the log may contain the cut.
            self.deferred_build = Some(round);
        } else {
            self.push(Output::Build { round });
        }
    }

    fn sign(&mut self, hash: &[u8; 32]) -> OrderedSignature {
        let Some(key) = &self.key else {
            // Unreachable: the core requests signatures only if this node votes.
            self.fail_unexpected("signing");
            return OrderedSignature(Signature::new([0; 64]));
        };
        let signature = sign::sign(key, hash);
        self.step_signatures.push(signature);
        self.own_signatures.insert(signature);
        OrderedSignature(signature)
    }

    fn sign_vote(&mut self, unsigned: UnsignedVote) -> SignedVote {
        inject!(
            Bug::LockIgnored,
            unsigned = {
                let mut vote = unsigned;
                if vote.kind == bft::VoteType::Prevote
                    && let Some(newest) = &self.proposal
                    && newest.message.round == vote.round
                {
                    let id = newest.message.cut.cut_id();
                    if self.cuts.get(&id).is_some_and(|known| known.valid == Some(true)) {
                        vote.cut = bft::NilOrVal::Val(id);
                    }
                }
                vote
            }
        );
        let signature = self.sign(&convert::unsigned_vote_hash(&self.subnet, &unsigned));
        SignedVote::new(unsigned, signature)
    }

    fn sign_proposal(&mut self, unsigned: UnsignedProposal) -> SignedProposal {
        let signature = self.sign(&convert::unsigned_proposal_hash(&self.subnet, &unsigned));
        SignedProposal::new(unsigned, signature)
    }

    fn verify(&mut self, message: &bft::SignedMessage<Ctx, ConsensusMsg<Ctx>>) -> bool {
        if self.step_signatures.contains(&message.signature.0) {
            return true;
        }

        let (signer, hash) = match &message.message {
            ConsensusMsg::Vote(unsigned) => {
                inject!(Bug::VoteUnverified, {
                    self.message_verified = true;
                    return true;
                });
                (unsigned.voter.0, convert::unsigned_vote_hash(&self.subnet, unsigned))
            }
            ConsensusMsg::Proposal(unsigned) => {
                (unsigned.proposer.0, convert::unsigned_proposal_hash(&self.subnet, unsigned))
            }
        };

        let is_valid = self.verified.verify(signer.as_bytes(), &hash, &message.signature.0);
        if !is_valid {
            self.rejection = Some(Ignored::BadSignature(signer));
        }
        self.message_verified |= is_valid;
        is_valid
    }

    fn verify_polka(&mut self, polka: &bft::PolkaCertificate<Ctx>) -> Option<()> {
        let converted = convert::polka_from_bft(polka);
        let checked = self.verified.polka(&converted, &self.subnet, &self.committee);
        self.record_certificate_check(checked)
    }

    fn verify_round(&mut self, certificate: &bft::RoundCertificate<Ctx>) -> Option<()> {
        let converted = convert::round_certificate_from_bft(certificate);
        let checked = self.verified.round_certificate(&converted, &self.subnet, &self.committee);
        self.record_certificate_check(checked)
    }

    fn record_certificate_check(&mut self, checked: Result<(), CertificateError>) -> Option<()> {
        self.certificate_verified |= checked.is_ok();
        let Err(reason) = checked else { return Some(()) };
        self.rejection = Some(Ignored::BadCertificate(reason));
        None
    }

    /// Writes an input to the agreement log and tracks its voter, proposal or verdict. The core
    /// logs only inputs that are authentic, new and about to change its state.
    fn log(&mut self, input: &Input<Ctx>) {
        let own = match input {
            Input::Vote(vote) => {
                self.voters_seen.insert(vote.message.voter.0);
                self.step_signatures.contains(&vote.signature.0)
            }
            Input::Proposal(proposal) => self.step_signatures.contains(&proposal.signature.0),
            _ => false,
        };

        // Only a voting node needs a log. If the core requests a new signature during replay, the
        // crash happened before that message was recorded, so it was never sent and is recorded
        // now.
        let must_log = self.key.is_some() && (own || !self.replaying);
        inject!(Bug::OwnVoteNotLogged, must_log = must_log && !own);
        if must_log {
            let has_proposal =
                |id: &CutId| self.cuts.get(id).is_some_and(|known| known.proposal.is_some());
            match wal::encode(input, has_proposal) {
                Some(record) => self.records.push(record),
                None => self.fail_unexpected("log"),
            }
        }

        match input {
            Input::Proposal(proposal) => self.track_proposal(proposal),
            Input::ProposedValue(value, _) => self.track_verdict(value),
            _ => {}
        }
    }

    fn track_proposal(&mut self, proposal: &SignedProposal) {
        let unsigned = &proposal.message;
        self.register_proposal(unsigned);
        // A late proposal from an earlier round does not replace the one to rebroadcast.
        if self.proposal.as_ref().is_none_or(|newest| newest.message.round <= unsigned.round) {
            self.proposal = Some(proposal.clone());
        }

        let id = unsigned.cut.cut_id();
        let known = self.cuts.entry(id).or_insert_with(|| KnownCut {
            cut: unsigned.cut.clone(),
            proposal: None,
            valid: None,
        });
        known.proposal.get_or_insert_with(|| proposal.clone());

        // During replay the verdict may follow in the log. `finish_replay` requests missing ones.
        if known.valid == Some(true) || self.replaying {
            return;
        }
        if self.extends(unsigned.cut.cut()) {
            self.push(Output::Judge(Box::new(convert::proposal_from_bft(proposal))));
        } else {
            self.foreign_cuts.push(id);
        }
    }

    /// Records an authentic proposal, for duplicate detection and the per-round limit.
    pub(super) fn register_proposal(&mut self, unsigned: &UnsignedProposal) {
        let slot = (convert::pol_round_from_bft(unsigned.pol_round), unsigned.cut.cut_id());
        self.proposals.entry(convert::round_from_bft(unsigned.round)).or_default().insert(slot);
    }

    /// Whether a cut belongs to this subnet and epoch and links to the previous cut.
    pub(super) fn extends(&self, cut: &Cut) -> bool {
        cut.subnet == self.subnet && cut.epoch == self.epoch && cut.prev == self.previous
    }

    fn track_verdict(&mut self, value: &ProposedValue<Ctx>) {
        let known = self.cuts.entry(value.value.cut_id()).or_insert_with(|| KnownCut {
            cut: value.value.clone(),
            proposal: None,
            valid: None,
        });
        // A verdict may change from invalid to valid, but never from valid to invalid.
        if known.valid != Some(true) {
            known.valid = Some(value.validity.is_valid());
        }
    }

    fn decide(&mut self, certificate: &bft::CommitCertificate<Ctx>) {
        let certificate = convert::certificate_from_bft(self.epoch, certificate);
        // Every vote was verified on arrival, so this check should pass. It is repeated because the
        // node forwards this certificate to others.
        let checked = self.verified.certificate(&certificate, &self.subnet, &self.committee);
        if let Err(error) = checked {
            let detail = format!("the locally built certificate is invalid: {error}");
            self.fault.get_or_insert(EngineError::Broken { detail });
            return;
        }

        let Some(known) = self.cuts.get(&certificate.cut) else {
            let detail = format!("decided cut {} was never seen", certificate.cut);
            self.fault.get_or_insert(EngineError::Broken { detail });
            return;
        };
        self.decision = Some(Decision { cut: known.cut.cut().clone(), certificate });
    }

    fn finalize(&mut self, evidence: MisbehaviorEvidence<Ctx>) {
        let pairs = equivocations(evidence);
        if !pairs.is_empty() {
            self.push(Output::Misbehaviour(pairs));
        }
    }
}

/// The error returned to the core for any invalid certificate. The actual reason is stored in
/// `Handler::rejection`.
const INVALID_CERTIFICATE: bft::CertificateError<Ctx> =
    bft::CertificateError::VerificationError(None);

/// Converts the core's evidence into equivocations: first votes, then proposals, each grouped by
/// offender.
pub(super) fn equivocations(evidence: MisbehaviorEvidence<Ctx>) -> Vec<Equivocation> {
    let votes = evidence.votes.iter().flat_map(|(_, pairs)| pairs).map(|(first, second)| {
        Equivocation::Votes {
            first: Box::new(convert::vote_from_bft(first)),
            second: Box::new(convert::vote_from_bft(second)),
        }
    });
    let proposals = evidence.proposals.iter().flat_map(|(_, pairs)| pairs);
    let proposals = proposals.map(|(first, second)| Equivocation::Proposals {
        first: Box::new(convert::proposal_from_bft(first)),
        second: Box::new(convert::proposal_from_bft(second)),
    });
    votes.chain(proposals).collect()
}

fn consensus_message(message: &SignedConsensusMsg<Ctx>) -> AgreementMessage {
    match message {
        SignedConsensusMsg::Vote(vote) => AgreementMessage::Vote(convert::vote_from_bft(vote)),
        SignedConsensusMsg::Proposal(proposal) => {
            AgreementMessage::Proposal(Box::new(convert::proposal_from_bft(proposal)))
        }
    }
}

fn liveness_message(message: &LivenessMsg<Ctx>) -> AgreementMessage {
    match message {
        LivenessMsg::Vote(vote) => AgreementMessage::Vote(convert::vote_from_bft(vote)),
        LivenessMsg::PolkaCertificate(polka) => {
            AgreementMessage::Polka(convert::polka_from_bft(polka))
        }
        LivenessMsg::SkipRoundCertificate(certificate) => {
            AgreementMessage::RoundCertificate(convert::round_certificate_from_bft(certificate))
        }
    }
}
