//! Drives agreement on the open epoch: receives its messages and performs the engine's outputs.
//!
//! Any call that reaches `run_engine` can decide the epoch and replace `self.close`, so callers
//! that continue afterwards compare the epoch first.

use std::sync::Arc;

use ganglion_consensus::agreement::{Ignored, Output, Received, Timer as EngineTimer};
use ganglion_types::{AgreementMessage, Canonical as _, Digest, Hotkey, inject, limits, proto};

use super::Participant;
use crate::close::{
    EngineResult, encoded_digest, engine_record, expiry, kind_of, message_digest, rejection_of,
};
use crate::effect::{Effect, Halt, Phase, Report, Spoken, Timer, Verdict};
use crate::exchange::early::EarlyMessage;
use crate::exchange::intake::Rejection;
use crate::input::{Channel, GossipToken};

impl Participant {
    pub(super) fn on_agreement_gossip(&mut self, from: Hotkey, token: GossipToken, bytes: Vec<u8>) {
        let decoded = AgreementMessage::from_bytes(&bytes, limits::AGREEMENT_BYTES);
        let kind = decoded.as_ref().ok().map(kind_of);
        let result = match decoded {
            Ok(message) => self.on_agreement_message(from, message, |_| encoded_digest(&bytes)),
            Err(error) => Err(Rejection::from(&error)),
        };
        self.ctx.report(Report::Item { kind, rejected: result.err() });

        let verdict = match result {
            Ok(digest) => {
                self.reconciliation.record_gossip(*digest.as_bytes(), self.ctx.now().mono);
                Verdict::Accept
            }
            Err(Rejection::Early) => {
                let message = EarlyMessage { from, token, channel: Channel::Agreement, bytes };
                if self.early.keep(&self.ctx, message).is_some() {
                    // The verdict is deferred while the message waits for its epoch.
                    return;
                }
                Rejection::Early.verdict()
            }
            Err(rejection) => rejection.verdict(),
        };
        inject!(
            Bug::LateBlamed,
            verdict = if result == Err(Rejection::Stale) { Verdict::Reject } else { verdict }
        );
        self.ctx.send(Effect::Verdict(token, verdict));
    }

    pub(super) fn on_push(&mut self, from: Hotkey, pushed: proto::PushRequest) {
        for message in pushed.messages.into_iter().take(limits::PUSH_MESSAGES) {
            let Ok(message) = AgreementMessage::from_proto(message) else {
                self.ctx.send(Effect::Penalize(from, Rejection::Malformed));
                return;
            };
            if self.skips(&message) {
                continue;
            }

            let kind = Some(kind_of(&message));
            let result = self.on_agreement_message(from, message, message_digest);
            self.ctx.report(Report::Item { kind, rejected: result.err() });
            if let Err(rejection) = result
                && rejection.blames_sender()
            {
                self.ctx.send(Effect::Penalize(from, rejection));
                return;
            }
        }
    }

    /// Returns whether this node is lean, and so has no use for a message that a peer offers.
    pub(super) const fn skips(&self, message: &AgreementMessage) -> bool {
        self.ctx.is_lean() && !matches!(message, AgreementMessage::List(_))
    }

    /// Runs the arrival checks on an agreement message, processes it and returns its digest. `hash`
    /// is called only if the cheaper checks pass and no identical message is buffered.
    pub(super) fn on_agreement_message(
        &mut self,
        from: Hotkey,
        message: AgreementMessage,
        hash: impl FnOnce(&AgreementMessage) -> Digest,
    ) -> Result<Digest, Rejection> {
        let step = Spoken::of(&message);
        let result = self.take_agreement_message(from, message, hash);
        self.ctx.report(Report::Heard { step, rejected: result.err() });
        result
    }

    fn take_agreement_message(
        &mut self,
        from: Hotkey,
        message: AgreementMessage,
        hash: impl FnOnce(&AgreementMessage) -> Digest,
    ) -> Result<Digest, Rejection> {
        let digest = self.close.check_message(&self.ctx, &message, hash)?;
        // Duplicates were refused above, so they do not use up the peer's rate.
        if !self.inbox.peer_rate(&self.ctx, from) {
            return Err(Rejection::PeerRate);
        }

        let message = Arc::new(message);
        match message.as_ref() {
            AgreementMessage::List(item) => {
                if !self.ctx.verify(item) {
                    return Err(Rejection::BadSignature);
                }
                self.close.buffer(digest, &message);
                self.close.check_own_key(&mut self.ctx, &mut self.signing, &message, &digest);
                self.close.take_list(&mut self.ctx, item);
                self.advance_agreement();
            }
            _ => self.feed_engine(digest, &message)?,
        }
        self.close.watch_for_decision(&mut self.ctx, &message);
        Ok(digest)
    }

    pub(super) fn on_deadline(&mut self) {
        if self.close.is_past_deadline() {
            return;
        }
        self.close.pass_deadline();
        self.ctx.send(Effect::CancelTimer(Timer::Deadline));
        self.ctx.report_phase(Phase::Lists);
        self.close.sign_list(
            &mut self.ctx,
            &self.pool,
            &mut self.signing,
            &mut self.reconciliation,
        );
        self.close.schedule_resend(&mut self.ctx);
        self.advance_agreement();
    }

    pub(super) fn on_grace(&mut self) {
        self.close.end_grace();
        self.advance_agreement();
    }

    /// Advances agreement as far as the available lists, bodies and items allow.
    pub(super) fn advance_agreement(&mut self) {
        if self.close.is_idle() {
            return;
        }

        self.validator.confirm_round(&mut self.ctx, |ctx| self.close.has_quorum_of_lists(ctx));
        if self.close.record_third_received(&self.ctx) && !self.close.is_past_deadline() {
            // More than 1/3 of stake has reached its deadline, so this node closes its window too.
            self.on_deadline();
            return;
        }

        if self.ctx.is_lean() || self.signing.is_proven(&self.ctx) {
            return;
        }
        self.close.fetch_listed(&mut self.ctx, &self.pool);
        if self.close.poll_start(&mut self.ctx) {
            self.start_engine(&[]);
        }
        self.try_build();
        self.try_judge();
    }

    fn start_engine(&mut self, log: &[Vec<u8>]) {
        let outputs = self.close.create_engine(&mut self.ctx, &self.signing, log);
        self.run_engine(outputs);
        let epoch = self.close.epoch();
        for (digest, message) in self.close.messages().by_round() {
            if self.close.epoch() != epoch {
                return;
            }
            if !self.close.prepare_replay(&digest, &message) {
                continue;
            }
            // The message was verified on arrival, so it does not matter if the engine ignores it.
            let _ = self.pass_to_engine(&digest, &message);
        }
    }

    /// Resumes agreement once this node may sign, possibly in the middle of a height. Replays the
    /// previous process's log, resends its messages and continues from there.
    pub(super) fn resume_agreement(&mut self) {
        if !self.signing.may_sign(&self.ctx) {
            return;
        }
        let Some(records) = self.close.replay_log(&mut self.ctx, &mut self.reconciliation) else {
            return self.unreadable_log();
        };

        let had_signed = self.close.has_own_list() || !records.is_empty();
        if !had_signed && self.close.is_past_deadline() {
            self.close.sign_list(
                &mut self.ctx,
                &self.pool,
                &mut self.signing,
                &mut self.reconciliation,
            );
        }

        // Restart a mute engine as a voting one. If there is a log, the engine must be started
        // here: started from the available lists alone, it would not know what it has already
        // signed.
        let was_running = self.close.stop_engine();
        let epoch = self.close.epoch();
        if was_running || !records.is_empty() {
            self.start_engine(&records);
        }
        // Replaying the log may have decided the epoch, and the next epoch has its own deadline.
        if self.close.epoch() != epoch {
            return;
        }

        if had_signed {
            // The previous process had already reached this epoch's deadline.
            self.on_deadline();
        }
        self.advance_agreement();
    }

    fn unreadable_log(&mut self) {
        let reason = "an entry of the agreement log cannot be read".into();
        self.ctx.halt(Halt::Agreement { epoch: self.close.epoch(), reason });
    }

    /// Passes a new message to the engine. If the engine has not started yet, verifies the message
    /// and buffers it for later.
    fn feed_engine(
        &mut self,
        digest: Digest,
        message: &Arc<AgreementMessage>,
    ) -> Result<(), Rejection> {
        if !self.close.has_engine() {
            if !self.close.verify_message(&mut self.ctx, message) {
                return Err(Rejection::BadSignature);
            }
            self.close.buffer(digest, message);
            self.close.check_own_key(&mut self.ctx, &mut self.signing, message, &digest);
            self.advance_agreement();
            return Ok(());
        }

        let epoch = self.close.epoch();
        self.pass_to_engine(&digest, message)?;
        // The message may have decided the epoch, and must not enter the next epoch's buffer.
        if self.close.epoch() == epoch {
            self.close.buffer(digest, message);
        }
        Ok(())
    }

    fn pass_to_engine(
        &mut self,
        digest: &Digest,
        message: &AgreementMessage,
    ) -> Result<(), Rejection> {
        let Some(received) = self.close.receive(message.clone()) else { return Ok(()) };
        match received {
            Ok(Received::Accepted(outputs)) => {
                if !self.signing.may_sign(&self.ctx) {
                    self.close.check_own_key(&mut self.ctx, &mut self.signing, message, digest);
                }
                self.run_engine(Ok(outputs));
                Ok(())
            }
            Ok(Received::Ignored(reason)) => {
                if reason == Ignored::OwnKey {
                    self.close.check_own_key(&mut self.ctx, &mut self.signing, message, digest);
                }
                Err(rejection_of(&reason))
            }
            Err(error) => {
                self.run_engine(Err(error));
                Ok(())
            }
        }
    }

    pub(super) fn on_engine_timer(&mut self, timer: EngineTimer) {
        if let Some(outputs) = self.close.timeout(&mut self.ctx, timer) {
            self.run_engine(outputs);
        }
    }

    /// Proposes a cut if it is this node's turn and the cut can be built.
    fn try_build(&mut self) {
        if let Some((round, cut)) = self.close.build_cut(&mut self.ctx, &self.pool)
            && let Some(outputs) =
                self.close.propose(&mut self.ctx, &self.pool, &self.signing, round, cut)
        {
            self.run_engine(outputs);
        }
    }

    /// Validates every pending proposal whose lists, bodies and items have all arrived.
    fn try_judge(&mut self) {
        let pending = self.close.take_pending();
        let epoch = self.close.epoch();
        for proposal in pending {
            // The verdict on an earlier proposal may have decided the epoch.
            if self.close.epoch() != epoch {
                return;
            }
            if let Some(outputs) =
                self.close.judge_pending(&mut self.ctx, &self.pool, &self.signing, proposal)
            {
                self.run_engine(outputs);
            }
        }
    }

    fn run_engine(&mut self, outputs: EngineResult) {
        let outputs = match outputs {
            Ok(outputs) => outputs,
            Err(error) => {
                let reason = error.to_string();
                return self.ctx.halt(Halt::Agreement { epoch: self.close.epoch(), reason });
            }
        };

        let epoch = self.close.epoch();
        for output in outputs {
            match output {
                Output::Log(record) => self.ctx.send(Effect::Log(engine_record(record))),
                Output::Sync(watermark) => self.ctx.send(Effect::Sync(watermark)),
                Output::Send(message) => {
                    self.close.note_signed(&message);
                    self.close.broadcast(&mut self.ctx, &mut self.reconciliation, message)
                }
                Output::Resend(message) => self.close.queue_resend(message),
                Output::Schedule(timer, after) => {
                    self.ctx.set_timer(Timer::Engine(timer), expiry(&self.ctx, timer, after));
                }
                Output::Cancel(timer) => self.ctx.send(Effect::CancelTimer(Timer::Engine(timer))),
                Output::CancelAll => self.ctx.send(Effect::CancelEngineTimers),
                Output::RoundStarted { round, proposer, .. } => {
                    self.close.begin_round(&self.ctx, &mut self.reconciliation, round);
                    self.ctx.report(Report::Round { epoch, round: round.get(), proposer });
                }
                Output::Build { round } => self.close.request_cut(round),
                Output::Judge(proposal) => self.close.queue_validation(*proposal),
                // The others decide only once they have the precommit, so the next window must not
                // open before it is sent.
                Output::Decided(decision)
                    if self.ctx.has_slow_disk() && self.ctx.is_syncing_a_signature() =>
                {
                    self.close.postponed = Some(*decision);
                    return;
                }
                Output::Decided(decision) => return self.decided(*decision),
                Output::Misbehaviour(pairs) => {
                    inject!(Bug::EquivocatorSpared, continue);
                    for pair in &pairs {
                        self.evidence.prove_equivocation(
                            &mut self.ctx,
                            &mut self.pool,
                            &self.close,
                            pair,
                        );
                    }
                }
            }
        }

        if self.signing.may_sign(&self.ctx)
            && let Some(timer) = self.close.take_repeating_timeout()
        {
            return self.on_engine_timer(timer);
        }
        self.try_build();
        self.try_judge();
    }
}
