//! The engine's state for the epoch in progress.

use arc_malachitebft_core_consensus::{
    Error as CoreError, Input, LocallyProposedValue, MisbehaviorEvidence, Params, ProposedValue,
    RecordKind, State, process,
};
use arc_malachitebft_core_types as bft;
use ganglion_types::{
    AgreementMessage, Certificate, Cut, CutId, Epoch, Hotkey, Proposal, Round, inject,
};

use super::context::{Address, BftValidatorSet, Ctx, Height, SharedCut};
use super::convert::{self, SignedProposal};
use super::effects::{Handler, equivocations};
use super::engine::{EngineConfig, EpochStart};
use super::output::{
    Decision, EngineError, Ignored, Output, Received, Step, Timeouts, Timer, TimerKind, Watermark,
};
use super::wal;

/// Capacity of the core's queue for later epochs. The queue stays empty, because messages for later
/// epochs are never passed to the core.
const QUEUED_HEIGHTS: usize = 1;

/// The state of one epoch: the BFT core's state and the handler for its effects.
pub(super) struct RunningEpoch {
    pub(super) state: State<Ctx>,
    pub(super) validators: BftValidatorSet,
    pub(super) handler: Handler,
    pub(super) decided: bool,
    /// Whether the log may contain records that have not been synced yet.
    dirty: bool,
    synced: Option<Watermark>,
}

impl RunningEpoch {
    pub(super) fn new(config: &EngineConfig, hotkey: Option<Hotkey>, start: EpochStart) -> Self {
        let EpochStart { epoch, previous, committee, mute } = start;
        let validators = BftValidatorSet::new(&config.subnet, epoch, &previous, &committee);
        let is_member = hotkey.is_some_and(|hotkey| committee.stake_of(&hotkey).is_some());
        let key = if is_member && !mute { config.key.clone() } else { None };

        let params = Params {
            address: Address(hotkey.unwrap_or_default()),
            threshold_params: bft::ThresholdParams::default(),
            // The proposal contains the entire cut, but in proposal-only mode the core would treat
            // every signed proposal as valid without waiting for a verdict.
            value_payload: bft::ValuePayload::ProposalAndParts,
            enabled: key.is_some(),
        };
        let state = State::new(
            Ctx,
            Height(epoch),
            validators.clone(),
            params,
            QUEUED_HEIGHTS,
            QUEUED_HEIGHTS,
        );

        let timeouts = linear_timeouts(&config.timeouts);
        let handler = Handler::new(config.subnet, epoch, previous, committee, key, timeouts);
        Self { state, validators, handler, decided: false, dirty: false, synced: None }
    }

    pub(super) fn begin(&mut self, log: &[Vec<u8>]) -> Result<Vec<Output>, EngineError> {
        let height = Height(self.handler.epoch);
        let policy = bft::VoteExtensionPolicy::Disabled;
        let start = Input::StartHeight(height, self.validators.clone(), false, None, policy);
        inject!(Bug::LogNotReplayed, log = &[]);
        if log.is_empty() {
            self.step(start)?;
            return self.finish();
        }

        let mut inputs = self.read_log(log)?;
        inject!(Bug::LogEndNotReplayed, inputs.pop());
        inject!(Bug::LockNotRestored, {
            let me = self.state.address().0;
            inputs.retain(|input| match input {
                Input::Vote(vote) => vote.message.voter.0 == me,
                Input::PolkaCertificate(_) => false,
                _ => true,
            });
        });

        self.restore_own_signatures(&inputs);
        self.state.index_wal_entries(inputs.iter());
        self.handler.replaying = true;
        self.step(start)?;
        for (index, input) in inputs.into_iter().enumerate() {
            self.step(input)?;
            if let Some(reason) = self.handler.rejection.take() {
                let epoch = self.handler.epoch;
                return Err(EngineError::Unverified { epoch, index, reason });
            }
            if self.handler.decision.is_some() {
                break;
            }
        }

        self.state.reset_entries_index();
        self.handler.replaying = false;
        // The replayed records may not have been synced to disk before the restart.
        self.dirty = self.handler.key.is_some();
        self.finish_replay()?;
        self.finish()
    }

    /// Remembers this node's signatures in the log, so that they are not mistaken for another
    /// process using the key when peers send them back.
    fn restore_own_signatures(&mut self, inputs: &[Input<Ctx>]) {
        let me = self.state.address().0;
        let signatures = inputs.iter().filter_map(|input| match input {
            Input::Vote(vote) if vote.message.voter.0 == me => Some(vote.signature.0),
            Input::Proposal(proposal) if proposal.message.proposer.0 == me => {
                Some(proposal.signature.0)
            }
            _ => None,
        });
        self.handler.own_signatures.extend(signatures);
    }

    fn read_log(&self, log: &[Vec<u8>]) -> Result<Vec<Input<Ctx>>, EngineError> {
        let epoch = self.handler.epoch;
        let mut reader = wal::Reader::new(epoch);
        let records = log.iter().enumerate();
        records
            .map(|(index, bytes)| {
                let input = reader.next(bytes);
                input.map_err(|source| EngineError::Record { epoch, index, source })
            })
            .collect()
    }

    /// Finishes a replay: drops the outputs that are obsolete, and repeats the requests for
    /// verdicts and for a cut that are still unanswered.
    fn finish_replay(&mut self) -> Result<(), EngineError> {
        let round = self.round();
        let replayed = std::mem::take(&mut self.handler.outputs);
        let last =
            replayed.iter().rposition(|output| matches!(output, Output::RoundStarted { .. }));
        let (before, since) = replayed.split_at(last.unwrap_or(0));
        let outputs = &mut self.handler.outputs;
        outputs.push(Output::CancelAll);
        // Peers may still need this node's votes from the previous round, but not older ones.
        for output in before {
            if let Output::Send(message) = output
                && message.round().is_some_and(|at| at.next() >= round)
            {
                outputs.push(output.clone());
            }
        }
        outputs.extend(since.iter().cloned());
        if self.handler.decision.is_some() {
            return Ok(());
        }

        let open: Vec<SignedProposal> = self
            .handler
            .cuts
            .values()
            .filter(|known| known.valid.is_none())
            .filter_map(|known| known.proposal.clone())
            .collect();
        for proposal in open {
            if self.handler.extends(proposal.message.cut.cut()) {
                let proposal = Box::new(convert::proposal_from_bft(&proposal));
                self.handler.outputs.push(Output::Judge(proposal));
            } else {
                self.handler.foreign_cuts.push(proposal.message.cut.cut_id());
            }
        }

        if let Some(round) = self.handler.deferred_build.take()
            && round == self.round()
            && self.state.driver.step_is_propose()
        {
            self.handler.outputs.push(Output::Build { round });
        }

        // The core republishes recorded votes, but not a recorded proposal.
        if self.handler.key.is_some()
            && let Some(proposal) = self.proposal_of_round()
            && proposal.signer == self.state.address().0
        {
            let message = AgreementMessage::Proposal(Box::new(proposal));
            self.handler.outputs.push(Output::Send(message));
        }
        self.reject_foreign_cuts()
    }

    /// The newest proposal, if it is for the current round.
    fn proposal_of_round(&self) -> Option<Proposal> {
        let proposal = self.handler.proposal.as_ref()?;
        let current = convert::round_from_bft(proposal.message.round) == self.round();
        current.then(|| convert::proposal_from_bft(proposal))
    }

    pub(super) fn propose(&mut self, round: Round, cut: Cut) -> Result<Vec<Output>, EngineError> {
        if !self.is_own_turn(round) {
            return Ok(Vec::new());
        }

        // Another member may have proposed the same cut for a later round. The core does not check
        // for that when it proposes, but does when it replays the log. Passing the verdict first
        // makes both cases behave the same.
        if let Some(value) = self.verdict(cut.id(), true) {
            self.advance(value)?;
        }

        // The verdict may have advanced the core past this turn.
        if self.is_own_turn(round) {
            let height = Height(self.handler.epoch);
            let round = convert::round_to_bft(round);
            let value = LocallyProposedValue::new(height, round, SharedCut::new(cut));
            self.advance(Input::Propose(value))?;
        }
        self.finish()
    }

    /// Whether this node is the voting proposer of `round`, and that round is current and in its
    /// propose step.
    fn is_own_turn(&self, round: Round) -> bool {
        let mine = self.validators.proposer(round.get()) == self.state.address().0;
        let is_current = round == self.round() && self.state.driver.step_is_propose();
        is_current && mine && self.handler.key.is_some()
    }

    pub(super) fn judged(&mut self, cut: CutId, valid: bool) -> Result<Vec<Output>, EngineError> {
        if let Some(value) = self.verdict(cut, valid) {
            self.advance(value)?;
        }
        self.finish()
    }

    /// Builds the core's input for a verdict. Returns `None` if the cut has not been proposed, is
    /// already valid or already has this verdict.
    fn verdict(&self, cut: CutId, valid: bool) -> Option<Input<Ctx>> {
        let known = self.handler.cuts.get(&cut)?;
        if known.valid == Some(true) || known.valid == Some(valid) {
            return None;
        }
        let unsigned = &known.proposal.as_ref()?.message;
        let value = ProposedValue {
            height: unsigned.height,
            round: unsigned.round,
            valid_round: unsigned.pol_round,
            proposer: unsigned.proposer,
            value: known.cut.clone(),
            validity: bft::Validity::from_bool(valid),
        };
        Some(Input::ProposedValue(value, bft::ValueOrigin::Consensus))
    }

    pub(super) fn timeout(&mut self, timer: Timer) -> Result<Vec<Output>, EngineError> {
        if timer.epoch != self.handler.epoch || timer.round != self.round() {
            return Ok(Vec::new());
        }

        let round = convert::round_to_bft(timer.round);
        let timeout = match timer.kind {
            TimerKind::Propose => bft::Timeout::propose(round),
            TimerKind::Prevote => bft::Timeout::prevote(round),
            TimerKind::Precommit => bft::Timeout::precommit(round),
            TimerKind::Rebroadcast => bft::Timeout::rebroadcast(round),
        };
        self.advance(Input::TimeoutElapsed(timeout))?;

        // The core rebroadcasts its votes, but never the proposal.
        if timer.kind == TimerKind::Rebroadcast
            && self.handler.key.is_some()
            && let Some(proposal) = self.proposal_of_round()
        {
            let message = AgreementMessage::Proposal(Box::new(proposal));
            self.handler.outputs.push(Output::Resend(message));
        }
        self.finish()
    }

    pub(super) fn receive(
        &mut self,
        message: AgreementMessage,
        own: Option<Hotkey>,
    ) -> Result<Received, EngineError> {
        let input = match self.check(message, own) {
            Ok(input) => input,
            Err(reason) => return Ok(Received::Ignored(reason)),
        };
        let unsigned = match &input {
            Input::Proposal(proposal) => Some(proposal.message.clone()),
            _ => None,
        };
        let is_certificate =
            matches!(input, Input::PolkaCertificate(_) | Input::RoundCertificate(_));

        self.step(input)?;
        if let Some(reason) = self.handler.rejection.take() {
            return Ok(Received::Ignored(reason));
        }

        // The core skips a message that adds nothing new, after verifying none or only some of its
        // signatures. Such a message may be forged, so it must be neither stored nor forwarded.
        let is_verified = if is_certificate {
            self.handler.certificate_verified
        } else {
            self.handler.message_verified
        };
        if !is_verified {
            return Ok(Received::Ignored(Ignored::Repeated));
        }

        if let Some(unsigned) = unsigned {
            self.handler.register_proposal(&unsigned);
        }
        self.reject_foreign_cuts()?;
        self.finish().map(Received::Accepted)
    }

    /// Decides the epoch from a fetched cut and certificate. The certificate alone proves the
    /// decision, so the core is bypassed.
    pub(super) fn certified(&mut self, cut: Cut, certificate: Certificate) -> Received {
        if let Err(reason) = self.check_open(certificate.epoch) {
            return Received::Ignored(reason);
        }
        if !self.handler.extends(&cut) || certificate.cut != cut.id() {
            return Received::Ignored(Ignored::OtherCut);
        }
        let Handler { verified, subnet, committee, .. } = &mut self.handler;
        if let Err(error) = verified.certificate(&certificate, subnet, committee) {
            return Received::Ignored(Ignored::BadCertificate(error));
        }

        // The core reports equivocations only when it finalizes an epoch itself.
        let evidence = MisbehaviorEvidence {
            proposals: self.state.driver.take_proposal_evidence(),
            votes: self.state.driver.take_vote_evidence(),
        };
        let pairs = equivocations(evidence);
        if !pairs.is_empty() {
            self.handler.outputs.push(Output::Misbehaviour(pairs));
        }

        self.handler.decision = Some(Decision { cut, certificate });
        Received::Accepted(self.take_outputs())
    }

    /// Passes one input to the core, and then marks as invalid any proposed cut that has the wrong
    /// subnet, epoch or previous cut.
    fn advance(&mut self, input: Input<Ctx>) -> Result<(), EngineError> {
        self.step(input)?;
        self.reject_foreign_cuts()
    }

    fn reject_foreign_cuts(&mut self) -> Result<(), EngineError> {
        while let Some(cut) = self.handler.foreign_cuts.pop() {
            if let Some(input) = self.verdict(cut, false) {
                self.step(input)?;
            }
        }
        Ok(())
    }

    fn step(&mut self, input: Input<Ctx>) -> Result<(), EngineError> {
        let Self { state, handler, .. } = self;
        handler.begin_step();
        let result: Result<(), CoreError<Ctx>> = process!(
            input: input,
            state: state,
            metrics: &(),
            with: effect => Ok::<_, !>(handler.handle(effect))
        );
        result.map_err(|error| engine_error(self.handler.epoch, &error))?;
        self.handler.fault.take().map_or(Ok(()), Err)
    }

    fn finish(&mut self) -> Result<Vec<Output>, EngineError> {
        self.leave_failed_rounds()?;
        self.handler.fault.take().map_or_else(|| Ok(self.take_outputs()), Err)
    }

    /// Stops waiting for precommits in each round that can no longer reach a decision, unless the
    /// round has a minimum duration.
    fn leave_failed_rounds(&mut self) -> Result<(), EngineError> {
        while self.handler.decision.is_none() && !self.decided && self.has_round_failed() {
            let round = self.state.round();
            if !self.handler.may_leave_failed_round(round) {
                break;
            }
            self.advance(Input::TimeoutElapsed(bft::Timeout::precommit(round)))?;
            if self.state.round() == round {
                break;
            }
        }
        Ok(())
    }

    /// Whether more than 2/3 of stake has precommitted nil in the current round. The round then
    /// cannot decide, because a quorum for a cut would have to share honest members with them.
    fn has_round_failed(&self) -> bool {
        let votes = self.state.driver.votes();
        let nil = bft::Threshold::Nil;
        votes.is_threshold_met(&self.state.round(), bft::VoteType::Precommit, nil)
    }

    /// Returns the outputs of one call in order: log records, sync, all other outputs, decision.
    ///
    /// All records go first. Writing a record earlier than necessary is always safe, and a single
    /// sync then covers the entire call.
    fn take_outputs(&mut self) -> Vec<Output> {
        let records = std::mem::take(&mut self.handler.records);
        let mut rest = std::mem::take(&mut self.handler.outputs);
        if let Some(decision) = self.handler.decision.take() {
            self.decided = true;
            rest.push(Output::CancelAll);
            rest.push(Output::Decided(Box::new(decision)));
        }
        self.dirty = self.dirty || !records.is_empty();
        let mut outputs: Vec<Output> = records.into_iter().map(Output::Log).collect();

        // Starting round 0 needs no sync, because a restart begins there anyway. Neither does a
        // decision, which becomes durable with its certificate.
        let needs_durability = rest.iter().any(|output| match output {
            Output::Send(_) | Output::Resend(_) => true,
            Output::RoundStarted { round, .. } => round.get() > 0,
            _ => false,
        });
        let watermark = self.watermark();
        let has_changes = self.dirty || self.synced != Some(watermark);
        if self.handler.key.is_some() && needs_durability && has_changes {
            // Sync before sending, or a restart could forget a vote and sign a conflicting one.
            outputs.push(Output::Sync(watermark));
            inject!(Bug::SentBeforeSync, rest.extend(outputs.pop()));
            self.dirty = false;
            self.synced = Some(watermark);
        }

        outputs.append(&mut rest);
        outputs
    }

    pub(super) fn round(&self) -> Round {
        convert::round_from_bft(self.state.round())
    }

    pub(super) fn step_name(&self) -> Step {
        let driver = &self.state.driver;
        if self.decided || driver.step_is_commit() {
            Step::Decided
        } else if driver.step_is_precommit() {
            Step::Precommit
        } else if driver.step_is_prevote() {
            Step::Prevote
        } else {
            Step::Propose
        }
    }

    pub(super) fn watermark(&self) -> Watermark {
        let state = self.state.driver.round_state();

        let locked = state.locked.as_ref();
        let valid = state.valid.as_ref();
        Watermark {
            epoch: self.handler.epoch,
            round: self.round(),
            step: self.step_name(),
            locked: locked.map(|lock| (convert::round_from_bft(lock.round), lock.value.cut_id())),
            valid: valid.map(|polka| (convert::round_from_bft(polka.round), polka.value.cut_id())),
        }
    }
}

fn engine_error(epoch: Epoch, error: &CoreError<Ctx>) -> EngineError {
    match error {
        CoreError::ReplayDivergence(kind, _, round) => EngineError::ReplayDivergence {
            epoch,
            round: convert::round_from_bft(*round),
            what: match kind {
                RecordKind::Prevote => "prevote",
                RecordKind::Precommit => "precommit",
                RecordKind::Proposal => "proposal",
            },
        },
        other => EngineError::Broken { detail: other.to_string() },
    }
}

const fn linear_timeouts(timeouts: &Timeouts) -> bft::LinearTimeouts {
    bft::LinearTimeouts {
        propose: timeouts.propose,
        propose_delta: timeouts.delta,
        prevote: timeouts.vote,
        prevote_delta: timeouts.delta,
        precommit: timeouts.vote,
        precommit_delta: timeouts.delta,
        rebroadcast: timeouts.rebroadcast,
        max_timeout: timeouts.max,
    }
}
