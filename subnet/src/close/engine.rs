//! Starts the agreement engine of a height and passes inputs to it.

use std::collections::BTreeSet;
use std::time::Duration;

use ganglion_consensus::agreement::{
    Decision, Engine, EngineConfig, EngineError, EpochStart, Output, Received, Timeouts,
    Timer as EngineTimer, TimerKind,
};
use ganglion_types::{AgreementMessage, Digest, Hotkey, inject};

use super::voting::SlashingProtection;
use super::{Close, Grace};
use crate::context::Context;
use crate::effect::{Phase, Report, Timer};

/// The timeouts of proposals and votes grow up to this many epoch lengths, and at least to this time.
const LONGEST_WAIT_EPOCHS: u64 = 4;
const LONGEST_WAIT_MS: u64 = 60_000;
/// The syncs that a wait may include: two each for this node's last vote, the proposal and a prevote.
const SYNCS_PER_WAIT: u64 = 6;

/// Returns when an engine's timer expires. A node with a slow disk assumes that others have one too,
/// because it would otherwise need many rounds in every epoch to find that out.
pub(crate) fn expiry(ctx: &Context, timer: EngineTimer, after: Duration) -> u64 {
    let syncs = match timer.kind {
        TimerKind::Propose | TimerKind::Prevote => SYNCS_PER_WAIT,
        TimerKind::Precommit | TimerKind::Rebroadcast => 0,
    };
    inject!(Bug::TimeoutsIgnoreDisk, syncs = 0);
    let extra = ctx.slow_sync_ms().saturating_mul(syncs).min(LONGEST_WAIT_MS);
    let after = u64::try_from(after.as_millis()).unwrap_or(u64::MAX);
    ctx.now().mono.saturating_add(after).saturating_add(extra)
}

/// The outputs of one call to the engine, which the participant must perform in order.
pub(crate) type EngineResult = Result<Vec<Output>, EngineError>;

impl Close {
    pub(crate) const fn has_engine(&self) -> bool {
        self.engine.is_some()
    }

    /// Drops the engine, and returns whether there was one.
    pub(crate) fn stop_engine(&mut self) -> bool {
        self.engine.take().is_some()
    }

    /// Keeps a decision that may not be stored before the host has compared its sources.
    pub(crate) fn hold_decision(&mut self, decision: Decision) {
        self.held_decision = Some(decision);
    }

    pub(crate) const fn take_held_decision(&mut self) -> Option<Decision> {
        self.held_decision.take()
    }

    pub(crate) const fn end_grace(&mut self) {
        self.grace = Grace::Over;
    }

    /// Tells a newly started engine that a buffered message is already verified. Returns false for
    /// this node's own messages, which must not be replayed.
    pub(crate) fn prepare_replay(&mut self, digest: &Digest, message: &AgreementMessage) -> bool {
        if self.gossiped.contains(digest) {
            return false;
        }
        if let Some(engine) = &mut self.engine {
            engine.trust_signature(message);
        }
        true
    }

    /// Passes a message to the engine. Returns `None` if it has not started.
    pub(crate) fn receive(
        &mut self,
        message: AgreementMessage,
    ) -> Option<Result<Received, EngineError>> {
        Some(self.engine.as_mut()?.receive(message))
    }

    /// Passes an expired timer to the engine. Returns `None` if it has not started.
    pub(crate) fn timeout(
        &mut self,
        ctx: &mut Context,
        timer: EngineTimer,
    ) -> Option<EngineResult> {
        let engine = self.engine.as_mut()?;
        let current = timer.epoch == engine.epoch() && timer.round == engine.round();
        let outputs = engine.timeout(timer);
        if current {
            ctx.report(Report::TimedOut(timer.kind));
        }
        Some(outputs)
    }

    /// Returns whether the engine should start now. Starts the grace period once a quorum of lists
    /// is complete but others are still missing.
    pub(crate) fn poll_start(&mut self, ctx: &mut Context) -> bool {
        if self.engine.is_some() {
            return false;
        }
        let members: Vec<Hotkey> =
            self.complete().iter().map(|list| list.header().signer).collect();
        if !ctx.committee().is_quorum(ctx.committee().stake_of_all(&members)) {
            return false;
        }

        let has_all_lists = members.len() == ctx.committee().members().len();
        let is_grace_over = self.grace == Grace::Over || self.has_third_voted(ctx);
        inject!(Bug::WaitsForAll, is_grace_over = false);
        if has_all_lists || is_grace_over {
            return true;
        }

        if self.grace == Grace::Unset {
            self.grace = Grace::Running;
            let until = ctx.now().mono.saturating_add(ctx.schedule().grace);
            ctx.set_timer(Timer::Grace, until);
        }
        false
    }

    /// Returns whether more than 1/3 of stake has voted, which means that other members have
    /// stopped waiting for lists.
    fn has_third_voted(&self, ctx: &Context) -> bool {
        let voters: BTreeSet<Hotkey> = self
            .messages_seen
            .messages()
            .filter_map(|message| match message {
                AgreementMessage::Vote(vote) => Some(vote.signer),
                _ => None,
            })
            .collect();
        ctx.committee().exceeds_third(ctx.committee().stake_of_all(&voters))
    }

    /// Starts an engine for this height, replaying the engine records in `log`.
    pub(crate) fn create_engine(
        &mut self,
        ctx: &mut Context,
        signing: &SlashingProtection,
        log: &[Vec<u8>],
    ) -> EngineResult {
        ctx.report_phase(Phase::Agreement);

        let schedule = ctx.schedule();
        let config = EngineConfig {
            subnet: ctx.subnet(),
            key: ctx.key().cloned(),
            timeouts: Timeouts {
                propose: Duration::from_millis(schedule.propose),
                vote: Duration::from_millis(schedule.vote),
                delta: Duration::from_millis(schedule.delta),
                rebroadcast: Duration::from_millis(schedule.resend),
                max: Duration::from_millis(schedule.epoch),
            },
        };
        let mut engine = Engine::new(config);
        let longest = schedule.epoch.saturating_mul(LONGEST_WAIT_EPOCHS).max(LONGEST_WAIT_MS);
        engine.set_longest_wait(Duration::from_millis(longest));

        let start = EpochStart {
            epoch: self.epoch,
            previous: ctx.state().head(),
            committee: ctx.committee().clone(),
            mute: !signing.may_sign(ctx),
        };
        let outputs = engine.start(start, log);
        self.engine = Some(engine);
        outputs
    }
}
