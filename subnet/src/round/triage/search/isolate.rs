//! Isolation: replays a suspect in a process that has handled no rival's answer.
//!
//! A rival's answer may have damaged the shared process, so a failure there proves nothing against
//! the suspect.
//!
//! The suspect | Next phase
//! ---|---
//! Keeps taking the scorer down | Control, or the sweep goes on until it finds a control
//! Gets its error again | None: the error is its own. Another miner's error may be checked next
//! Keeps passing | Pair

use ganglion_types::inject;

use super::suspects::{Suspect, Symptom};
use super::{Context, Ending, Phase, STALL_FACTOR, Search, Trigger};
use crate::round::triage::fraction::Fraction;
use crate::round::triage::plan::Group;
use crate::round::triage::replies::EndedCall;

/// The fewest failures before a suspension, including the one that made the answer a suspect.
const MIN_FAILURES: usize = 2;
/// A suspect that took the scorer down is cleared after this many passes. One is not enough, because
/// an answer may be crafted to fail only sometimes.
const PASSES_TO_CLEAR: usize = 3;
/// The passes that clear it if its replays are cheap, which catches rarer failures.
const CHEAP_PASSES_TO_CLEAR: usize = 9;
/// A replay is cheap if it takes less than this share of the scoring time.
const CHEAP_REPLAY_SHARE: Fraction = Fraction::new(1, 8);
/// Another miner's error is checked only if the reload for it ends within this share of an epoch
/// after the weights are due. A later one would cost the next round.
const ERROR_CHECK_SHARE: Fraction = Fraction::new(1, 8);
/// For this many epochs after damage to a scorer that reloads quickly, each round gets a new process.
const RESTART_EVERY_ROUND_EPOCHS: u64 = 64;

impl Search {
    /// Starts the phase. If the control is slow itself, the suspect gets more time before it stalls.
    pub(super) fn isolate(&self, mut suspect: Suspect) -> Phase {
        if let Some(control) = self.control_for(suspect.answer) {
            suspect.limit_ms = suspect.limit_ms.max(control.took_ms.saturating_mul(STALL_FACTOR));
        }
        Phase::Isolate(suspect)
    }

    pub(super) fn after_isolated_replay(
        &mut self,
        suspect: Suspect,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        let has_failed = reply.is_down() || (reply.is_error() && suspect.symptom == Symptom::Error);
        inject!(Bug::BlamedAfterRival, has_failed = true);
        if !has_failed {
            return self.after_pass(suspect, reply.took_ms, context);
        }

        let epoch = context.clock.epoch;
        context.records.update(suspect.answer.miner.id, |record| record.failed_at = epoch);
        match suspect.symptom {
            Symptom::Down(_) => self.after_down_alone(suspect, context),
            Symptom::Error => self.check_next_error(suspect, context),
        }
    }

    /// The suspect has taken the scorer down without any rival's help.
    fn after_down_alone(&mut self, mut suspect: Suspect, context: &Context<'_>) -> Phase {
        suspect.failures = suspect.failures.saturating_add(1);
        suspect.has_failed_alone = true;

        let Some(control) = self.control_for(suspect.answer) else {
            self.awaiting_control.push(suspect);
            return Phase::Sweep;
        };
        if suspect.failures < self.failures_needed(&suspect, context) {
            return Phase::Isolate(suspect);
        }
        Self::test_control(suspect, control)
    }

    /// Returns how often a suspect must fail before chance is ruled out.
    fn failures_needed(&self, suspect: &Suspect, context: &Context<'_>) -> usize {
        // A miner of the main group has most to lose, and until there is a culprit, nothing shows
        // that the scorer is under attack at all.
        let deserves_extra_care = suspect.answer.miner.group == Group::Main && !self.has_culprit;
        let mut needed =
            if deserves_extra_care { self.failure_budget(context.clock) } else { MIN_FAILURES };

        // A pass is evidence for the suspect. With `weigh`, few controls are run, and so prove less.
        if suspect.passes > 0 || context.plan.batch.judges_later {
            needed = needed.saturating_add(1);
        }
        needed.saturating_add(context.records.unexplained.count)
    }

    /// The suspect's error is its own. The next miner's error may still come from damage, but
    /// checking it costs another restart.
    fn check_next_error(&mut self, checked: Suspect, context: &Context<'_>) -> Phase {
        let clock = context.clock;
        let reloaded_at = clock.now.saturating_add(context.records.reload_ms(clock));
        let delay_ms = reloaded_at.saturating_sub(context.plan.weights_due_at());
        let has_time = delay_ms <= ERROR_CHECK_SHARE.of(clock.epoch_ms);

        match self.untried.pop_front() {
            Some(answer) if has_time => Phase::Isolate(Suspect { answer, ..checked }),
            _ => Phase::Ended(Ending::Unexplained),
        }
    }

    /// The suspect has passed without a rival's answer before it.
    fn after_pass(&self, mut suspect: Suspect, took_ms: u64, context: &mut Context<'_>) -> Phase {
        suspect.passes = suspect.passes.saturating_add(1);
        if suspect.passes < passes_to_clear(&suspect, took_ms, context) {
            return Phase::Isolate(suspect);
        }

        // The process was damaged, perhaps at the end of the round before, whose answers are gone.
        // With a new process for each round, the next damage and its source fall into one round.
        let clock = context.clock;
        let some_got_errors = self.trigger == Trigger::Errors && !self.is_severe;
        if some_got_errors && context.records.reloads_quickly(clock) {
            context.records.restarts_every_round_until =
                clock.epoch.saturating_add(RESTART_EVERY_ROUND_EPOCHS);
        }

        // No rival explains a failure that happened in the suspect's own process.
        if suspect.has_failed_alone || suspect.answer.miner.group.is_quarantined() {
            return Phase::Ended(Ending::Unexplained);
        }
        self.test_pairs(suspect, context)
    }
}

fn passes_to_clear(suspect: &Suspect, took_ms: u64, context: &Context<'_>) -> usize {
    // A scorer with `weigh` may count every repeat for the miner.
    let is_cheap = took_ms < CHEAP_REPLAY_SHARE.of(context.clock.scoring_ms)
        && !context.plan.batch.judges_later;
    match suspect.symptom {
        // An error leads to no suspension, so there is nothing to gain from seeing it again.
        Symptom::Error => 1,
        Symptom::Down(_) if is_cheap => CHEAP_PASSES_TO_CLEAR,
        Symptom::Down(_) => PASSES_TO_CLEAR,
    }
}
