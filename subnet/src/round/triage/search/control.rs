//! The control test: replays another miner's answer to the suspect's task, in the next process.
//!
//! A suspect that fails alone may just have met a scorer that fails on everything, on this task, or
//! at random. Its miner is suspended only if the control then passes many times in a row.

use super::suspects::{Suspect, Symptom};
use super::{Answer, Context, Ending, PERSISTENT_ERRORS, Phase, Replay, STALL_FACTOR, Search};
use crate::round::triage::process::Isolation;
use crate::round::triage::replies::EndedCall;
use crate::round::triage::{Action, Clock, Fault};

/// The passes of the control before a suspension. A scorer that fails at random is unlikely to fail
/// on the suspect repeatedly, and then to pass this often.
const CONTROL_PASSES: usize = 64;
/// The passes that suffice once they have taken one scoring time, because rounds wait meanwhile.
/// They also suffice for a scorer with `weigh`, which may count every repeat for the miner.
const COSTLY_CONTROL_PASSES: usize = 4;

#[derive(Debug)]
pub(super) struct ControlTest {
    pub(super) suspect: Suspect,
    control: Answer,
    /// The duration of each of the control's passes so far.
    pass_times_ms: Vec<u64>,
}

impl ControlTest {
    pub(super) fn next_replay(&self, clock: Clock) -> Replay {
        self.control.replay(clock.scoring_ms, Isolation::Shared)
    }

    pub(super) const fn has_not_passed_yet(&self) -> bool {
        self.pass_times_ms.is_empty()
    }

    fn has_passed_enough(&self, context: &Context<'_>) -> bool {
        let total_ms = self.pass_times_ms.iter().copied().fold(0, u64::saturating_add);
        let is_costly = total_ms >= context.clock.scoring_ms || context.plan.batch.judges_later;
        let per_series = if is_costly { COSTLY_CONTROL_PASSES } else { CONTROL_PASSES };

        // Each pass of the suspect makes chance more likely, and so adds another series.
        let series = self.suspect.passes.saturating_add(1);
        self.pass_times_ms.len() >= per_series.saturating_mul(series)
    }

    /// Returns whether the suspect stalled, but was never given [`STALL_FACTOR`] times the time that
    /// the control needed.
    fn is_stall_unproven(&self) -> bool {
        let fast_enough_ms = self.suspect.limit_ms / STALL_FACTOR;
        self.suspect.symptom == Symptom::Down(Fault::Stall)
            && self.pass_times_ms.iter().all(|took_ms| *took_ms > fast_enough_ms)
    }
}

impl Search {
    /// Returns the fastest control that passed in the sweep, or else one that earned in its batch.
    pub(super) fn control_for(&self, suspect: Answer) -> Option<Answer> {
        let is_control = |answer: &&Answer| {
            answer.batch == suspect.batch
                && answer.task == suspect.task
                && answer.miner.id != suspect.miner.id
                && answer.has_earned()
        };
        let fastest = self.passed.iter().filter(is_control).min_by_key(|answer| answer.took_ms);
        fastest.or_else(|| self.untried.iter().find(is_control)).copied()
    }

    /// Starts the phase.
    pub(super) const fn test_control(suspect: Suspect, control: Answer) -> Phase {
        Phase::Control(ControlTest { suspect, control, pass_times_ms: Vec::new() })
    }

    pub(super) fn after_control_replay(
        &mut self,
        mut test: ControlTest,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        if reply.is_down() && context.records.warm_up.is_measuring {
            // The scorer may only need time to load, so this does not count as a failure of its own.
            return Phase::Ended(Ending::Handled);
        }
        if reply.is_down() || self.errors_in_a_row >= PERSISTENT_ERRORS {
            return Phase::Ended(Ending::Unexplained);
        }

        if !reply.is_error() {
            test.pass_times_ms.push(reply.took_ms);
        }
        if !test.has_passed_enough(context) {
            return Phase::Control(test);
        }
        if test.is_stall_unproven() {
            self.awaiting_control.push(test.suspect);
            return self.give_up(context);
        }

        self.convict(test.suspect, context);
        // The failed calls may hold further culprits.
        Phase::Sweep
    }

    /// Acts on the proof that a suspect takes the scorer down.
    fn convict(&mut self, suspect: Suspect, context: &mut Context<'_>) {
        let clock = context.clock;
        let culprit = suspect.answer.miner;
        self.has_culprit = true;

        if suspect.answer.is_missing {
            // Honest miners leave tasks unanswered too, so nobody is suspended for that.
            context.records.omit_missing_answers(clock.epoch);
            self.untried.clear();
            self.awaiting_control.clear();
            return;
        }

        if let Symptom::Down(fault) = suspect.symptom {
            context.records.pause_if_untrusted(culprit, clock.epoch, self.epochs_taken(clock));
            let bar = context.records.bar(culprit, fault, clock.epoch);
            context.actions.push_back(Action::Barred(culprit.id.uid, bar));
        }

        // The suspension's alert puts untrusted miners behind the others, so no reload is spent on
        // them here.
        let is_worth_testing = |answer: &Answer| {
            answer.was_in_failed_call && answer.miner.is_trusted && answer.miner.id != culprit.id
        };
        self.untried.retain(is_worth_testing);
        self.awaiting_control.retain(|other| is_worth_testing(&other.answer));
    }
}
