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
use ganglion_types::injected::{self, Bug};
use ganglion_types::{
    AgreementMessage, Cut, CutId, Epoch, Hotkey, Round, Signature, SubnetId, sign,
};

use super::context::{Ballot, Ctx, Mark, Motion, SharedCut};
use super::convert::{self, SignedProposal, SignedVote};
use super::output::{Decision, EngineError, Equivocation, Ignored, Output, Timer, TimerKind};
use super::wal;
use crate::certificate::{CertificateError, Committee, Verified};

/// The last round without a minimum duration. Later rounds are slowed down even if they can no
/// longer reach a decision.
const QUICK_ROUNDS: u32 = 20;
/// Number of rounds after `QUICK_ROUNDS` over which the minimum duration of a round grows by one
/// maximum timeout. The growth is linear and has no cap.
const SLOWER_BY_MAX: u32 = 50;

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
    /// True while the agreement log is being replayed, so that its records are not written again.
    pub(super) replaying: bool,

    pub(super) records: Vec<Vec<u8>>,
    pub(super) outputs: Vec<Output>,
    pub(super) decision: Option<Decision>,
    pub(super) fault: Option<EngineError>,
    /// The reason why this step's message failed verification, if it did.
    pub(super) refused: Option<Ignored>,
    /// Whether a vote or proposal passed signature verification in this step.
    pub(super) vouched: bool,
    /// Whether a complete polka or round certificate passed verification in this step.
    pub(super) vouched_whole: bool,
    /// Proposed cuts with the wrong subnet, epoch or previous cut. They are marked invalid after
    /// the step, without asking the caller.
    pub(super) hopeless: Vec<CutId>,
    /// The round for which the core requested a cut during replay. The request is deferred until
    /// replay ends.
    pub(super) build: Option<Round>,
    /// The latest round with a quorum of nil precommits whose exit timer has been scheduled, so
    /// that the timer is not restarted.
    leaving: bft::Round,

    /// Signatures made in this step, which need not be verified.
    signed: Vec<Signature>,
    /// All of this node's signatures in this epoch, including those in the log. The core prunes the
    /// votes of past rounds, so this set is needed to recognise them when peers send them back.
    pub(super) own: BTreeSet<Signature>,
    pub(super) cuts: BTreeMap<CutId, KnownCut>,
    /// The newest authentic proposal, sent again on the rebroadcast timer.
    pub(super) proposal: Option<SignedProposal>,
    /// The polka round and cut id of each authentic proposal, by round.
    pub(super) proposals: BTreeMap<Round, BTreeSet<(Option<Round>, CutId)>>,
    /// Members whose votes were seen in this epoch.
    pub(super) heard: BTreeSet<Hotkey>,
    pub(super) verified: Verified,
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
            timeouts,
            replaying: false,
            records: Vec::new(),
            outputs: Vec::new(),
            decision: None,
            fault: None,
            refused: None,
            vouched: false,
            vouched_whole: false,
            hopeless: Vec::new(),
            build: None,
            leaving: bft::Round::Nil,
            signed: Vec::new(),
            own: BTreeSet::new(),
            cuts: BTreeMap::new(),
            proposal: None,
            proposals: BTreeMap::new(),
            heard: BTreeSet::new(),
            verified: Verified::default(),
        }
    }

    pub(super) fn begin_step(&mut self) {
        self.signed.clear();
        self.refused = None;
        self.vouched = false;
        self.vouched_whole = false;
    }

    pub(super) fn on(&mut self, effect: Effect<Ctx>) -> Resume<Ctx> {
        match effect {
            Effect::SignVote(ballot, r) => r.resume_with(self.sign_vote(ballot)),
            Effect::SignProposal(motion, r) => r.resume_with(self.sign_proposal(motion)),
            Effect::VerifySignature(message, _, r) => r.resume_with(self.verify(&message)),
            Effect::VerifyPolkaCertificate(polka, _, _, r) => {
                r.resume_with(self.verify_polka(&polka).ok_or(REFUSED))
            }
            Effect::VerifyRoundCertificate(certificate, _, _, r) => {
                r.resume_with(self.verify_round(&certificate).ok_or(REFUSED))
            }
            // `decide` verifies the certificate instead, because the core would panic on an error
            // here.
            Effect::VerifyCommitCertificate(_, _, _, r) => r.resume_with(Ok(())),
            // Fetched certificates never go through the core, and vote extensions are off.
            Effect::VerifyExtendedCommitCertificate(.., r) => {
                self.broken("extended certificate");
                r.resume_with(Err(REFUSED))
            }
            Effect::ExtendVote(.., r) => {
                self.broken("vote extension");
                r.resume_with(None)
            }
            Effect::VerifyVoteExtension(.., r) => {
                self.broken("vote extension");
                r.resume_with(Err(VoteExtensionError::InvalidVoteExtension))
            }
            told => {
                self.told(told);
                Resume::Continue
            }
        }
    }

    /// Handles the effects that return no value to the core.
    fn told(&mut self, effect: Effect<Ctx>) {
        match effect {
            Effect::CancelAllTimeouts(_) => self.push(Output::CancelAll),
            Effect::CancelTimeout(timeout, _) => self.cancel(timeout),
            Effect::ScheduleTimeout(timeout, _) => self.schedule(timeout),
            Effect::StartRound(_, round, proposer, _, _) => {
                self.round_started(convert::round_out(round), proposer.0);
            }
            Effect::GetValue(_, round, _, _) => self.wants_cut(round),
            // The proposal message contains the entire cut, so there is nothing to stream.
            Effect::RestreamProposal(..) => {}
            Effect::PublishConsensusMsg(message, _) => {
                self.push(Output::Send(consensus_message(&message)));
            }
            Effect::PublishLivenessMsg(message, _) => {
                self.push(Output::Send(liveness_message(&message)));
            }
            Effect::RepublishVote(vote, _) => {
                let vote = AgreementMessage::Vote(convert::vote_out(&vote));
                self.push(Output::Resend(vote));
            }
            Effect::RepublishRoundCertificate(certificate, _) => {
                let certificate = convert::round_certificate_out(&certificate);
                self.push(Output::Resend(AgreementMessage::RoundCertificate(certificate)));
            }
            Effect::WalAppend(_, input, _) => self.log(&input),
            Effect::Decide(certificate, _, _) => self.decide(&certificate),
            Effect::Finalize(_, _, evidence, _) => self.finalize(evidence),
            _ => self.broken("sync"),
        }
    }

    fn push(&mut self, output: Output) {
        self.outputs.push(output);
    }

    fn broken(&mut self, what: &str) {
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
        Some(Timer { epoch: self.epoch, round: convert::round_out(timeout.round), kind })
    }

    fn cancel(&mut self, timeout: bft::Timeout) {
        if let Some(timer) = self.timer(timeout) {
            self.push(Output::Cancel(timer));
        }
    }

    fn schedule(&mut self, timeout: bft::Timeout) {
        if injected::is(Bug::RoundTimerLost) && timeout.round.as_u32() > Some(0) {
            return;
        }
        if let Some(timer) = self.timer(timeout) {
            self.push(Output::Schedule(timer, self.wait(timeout)));
        }
    }

    fn wait(&self, timeout: bft::Timeout) -> Duration {
        let wait = self.timeouts.duration_for(timeout);
        match timeout.kind {
            bft::TimeoutKind::Precommit => wait.max(self.least_round(timeout.round)),
            _ => wait,
        }
    }

    /// The minimum precommit timeout of a round. Every round adds records to the log, so the
    /// minimum grows with the round number to limit the log's growth.
    fn least_round(&self, round: bft::Round) -> Duration {
        let late = round.as_u32().unwrap_or(0).saturating_sub(QUICK_ROUNDS);
        let least = self.timeouts.max_timeout.saturating_mul(late).checked_div(SLOWER_BY_MAX);
        least.unwrap_or_default()
    }

    /// Returns true if `round`, which can no longer reach a decision, may be left immediately.
    /// After `QUICK_ROUNDS`, returns false and schedules the precommit timer, once, for the round's
    /// minimum duration.
    pub(super) fn leave_lost(&mut self, round: bft::Round) -> bool {
        let wait = self.least_round(round);
        if !wait.is_zero() && self.leaving != round {
            self.leaving = round;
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

    fn wants_cut(&mut self, round: bft::Round) {
        let round = convert::round_out(round);
        if self.replaying {
            // Defer the request, because a later record of the log may contain the cut.
            self.build = Some(round);
        } else {
            self.push(Output::Build { round });
        }
    }

    fn sign(&mut self, hash: &[u8; 32]) -> Mark {
        let Some(key) = &self.key else {
            // Unreachable: the core requests signatures only if this node votes.
            self.broken("signing");
            return Mark(Signature::new([0; 64]));
        };
        let signature = sign::sign(key, hash);
        self.signed.push(signature);
        self.own.insert(signature);
        Mark(signature)
    }

    fn sign_vote(&mut self, mut ballot: Ballot) -> SignedVote {
        if injected::is(Bug::LockIgnored)
            && ballot.kind == bft::VoteType::Prevote
            && let Some(newest) = &self.proposal
            && newest.message.round == ballot.round
        {
            let id = newest.message.cut.cut_id();
            if self.cuts.get(&id).is_some_and(|known| known.valid == Some(true)) {
                ballot.cut = bft::NilOrVal::Val(id);
            }
        }
        let mark = self.sign(&convert::ballot_hash(&self.subnet, &ballot));
        SignedVote::new(ballot, mark)
    }

    fn sign_proposal(&mut self, motion: Motion) -> SignedProposal {
        let mark = self.sign(&convert::motion_hash(&self.subnet, &motion));
        SignedProposal::new(motion, mark)
    }

    fn verify(&mut self, message: &bft::SignedMessage<Ctx, ConsensusMsg<Ctx>>) -> bool {
        if self.signed.contains(&message.signature.0) {
            return true;
        }
        let (signer, hash) = match &message.message {
            ConsensusMsg::Vote(ballot) => {
                (ballot.voter.0, convert::ballot_hash(&self.subnet, ballot))
            }
            ConsensusMsg::Proposal(motion) => {
                (motion.proposer.0, convert::motion_hash(&self.subnet, motion))
            }
        };
        let is_vote = matches!(message.message, ConsensusMsg::Vote(_));
        let holds = (is_vote && injected::is(Bug::VoteUnverified))
            || self.verified.verify(signer.as_bytes(), &hash, &message.signature.0);
        if !holds {
            self.refused = Some(Ignored::BadSignature(signer));
        }
        self.vouched |= holds;
        holds
    }

    fn verify_polka(&mut self, polka: &bft::PolkaCertificate<Ctx>) -> Option<()> {
        let ours = convert::polka_out(polka);
        let checked = self.verified.polka(&ours, &self.subnet, &self.committee);
        self.keep_reason(checked)
    }

    fn verify_round(&mut self, certificate: &bft::RoundCertificate<Ctx>) -> Option<()> {
        let ours = convert::round_certificate_out(certificate);
        let checked = self.verified.round_certificate(&ours, &self.subnet, &self.committee);
        self.keep_reason(checked)
    }

    fn keep_reason(&mut self, checked: Result<(), CertificateError>) -> Option<()> {
        self.vouched_whole |= checked.is_ok();
        checked.map_err(|reason| self.refused = Some(Ignored::BadCertificate(reason))).ok()
    }

    /// Writes an input to the agreement log and tracks its voter, proposal or verdict. The core
    /// logs only inputs that are authentic, new and about to change its state.
    fn log(&mut self, input: &Input<Ctx>) {
        let own = match input {
            Input::Vote(vote) => {
                self.heard.insert(vote.message.voter.0);
                self.signed.contains(&vote.signature.0)
            }
            Input::Proposal(proposal) => self.signed.contains(&proposal.signature.0),
            _ => false,
        };
        // Only a voting node needs a log. If the core requests a new signature during replay, the
        // crash happened before that message was recorded, so it was never sent and is recorded
        // now.
        let forgets = own && injected::is(Bug::OwnVoteNotLogged);
        if self.key.is_some() && (own || !self.replaying) && !forgets {
            let has_proposal =
                |id: &CutId| self.cuts.get(id).is_some_and(|known| known.proposal.is_some());
            match wal::encode(input, has_proposal) {
                Some(record) => self.records.push(record),
                None => self.broken("log"),
            }
        }
        match input {
            Input::Proposal(proposal) => self.note_proposal(proposal),
            Input::ProposedValue(value, _) => self.note_verdict(value),
            _ => {}
        }
    }

    fn note_proposal(&mut self, proposal: &SignedProposal) {
        let motion = &proposal.message;
        self.let_in(motion);
        // A late proposal from an earlier round does not replace the one to rebroadcast.
        if self.proposal.as_ref().is_none_or(|newest| newest.message.round <= motion.round) {
            self.proposal = Some(proposal.clone());
        }
        let id = motion.cut.cut_id();
        let known = self.cuts.entry(id).or_insert_with(|| KnownCut {
            cut: motion.cut.clone(),
            proposal: None,
            valid: None,
        });
        known.proposal.get_or_insert_with(|| proposal.clone());
        if known.valid == Some(true) || self.replaying {
            return;
        }
        if self.extends(motion.cut.cut()) {
            self.push(Output::Judge(Box::new(convert::proposal_out(proposal))));
        } else {
            self.hopeless.push(id);
        }
    }

    /// Records an authentic proposal, for duplicate detection and the per-round limit.
    pub(super) fn let_in(&mut self, motion: &Motion) {
        let slot = (convert::pol_round_out(motion.pol_round), motion.cut.cut_id());
        self.proposals.entry(convert::round_out(motion.round)).or_default().insert(slot);
    }

    /// Whether a cut belongs to this subnet and epoch and links to the previous cut.
    pub(super) fn extends(&self, cut: &Cut) -> bool {
        cut.subnet == self.subnet && cut.epoch == self.epoch && cut.prev == self.previous
    }

    fn note_verdict(&mut self, value: &ProposedValue<Ctx>) {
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
        let certificate = convert::certificate_out(self.epoch, certificate);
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
/// `Handler::refused`.
const REFUSED: bft::CertificateError<Ctx> = bft::CertificateError::VerificationError(None);

/// Converts the core's evidence into equivocations: first votes, then proposals, each grouped by
/// offender.
pub(super) fn equivocations(evidence: MisbehaviorEvidence<Ctx>) -> Vec<Equivocation> {
    let votes = evidence.votes.iter().flat_map(|(_, pairs)| pairs).map(|(first, second)| {
        Equivocation::Votes {
            first: Box::new(convert::vote_out(first)),
            second: Box::new(convert::vote_out(second)),
        }
    });
    let proposals = evidence.proposals.iter().flat_map(|(_, pairs)| pairs);
    let proposals = proposals.map(|(first, second)| Equivocation::Proposals {
        first: Box::new(convert::proposal_out(first)),
        second: Box::new(convert::proposal_out(second)),
    });
    votes.chain(proposals).collect()
}

fn consensus_message(message: &SignedConsensusMsg<Ctx>) -> AgreementMessage {
    match message {
        SignedConsensusMsg::Vote(vote) => AgreementMessage::Vote(convert::vote_out(vote)),
        SignedConsensusMsg::Proposal(proposal) => {
            AgreementMessage::Proposal(Box::new(convert::proposal_out(proposal)))
        }
    }
}

fn liveness_message(message: &LivenessMsg<Ctx>) -> AgreementMessage {
    match message {
        LivenessMsg::Vote(vote) => AgreementMessage::Vote(convert::vote_out(vote)),
        LivenessMsg::PolkaCertificate(polka) => AgreementMessage::Polka(convert::polka_out(polka)),
        LivenessMsg::SkipRoundCertificate(certificate) => {
            AgreementMessage::RoundCertificate(convert::round_certificate_out(certificate))
        }
    }
}
