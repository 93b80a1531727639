//! The sweep: replays each answer in the shared process, until one takes the scorer down.
//!
//! That answer becomes a suspect. Those that pass supply the controls, and the times from which slow
//! answers are recognised.

use super::suspects::{Suspect, Symptom};
use super::{Answer, Context, Ending, Phase, Search, Trigger, total_ms};
use crate::round::triage::Outcome;
use crate::round::triage::fraction::Fraction;
use crate::round::triage::replies::EndedCall;

/// If nothing fails after a crash or a stall, the sweep is repeated up to this many times, because
/// an answer may be crafted to fail only sometimes.
const EXTRA_SWEEPS: usize = 3;
/// A sweep is repeated only if it took less than this share of the batch's time, so that the
/// repeats together cost less than one round.
const QUICK_SWEEP_SHARE: Fraction = Fraction::new(1, 4);

impl Search {
    /// Takes the outcome of replaying the first untried answer.
    pub(super) fn after_sweep_replay(
        &mut self,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        match self.untried.pop_front() {
            Some(answer) => self.sort_swept_answer(answer, reply, context),
            None => Phase::Sweep,
        }
    }

    /// Files an answer as passed, or makes it a suspect.
    pub(super) fn sort_swept_answer(
        &mut self,
        answer: Answer,
        reply: &EndedCall,
        context: &mut Context<'_>,
    ) -> Phase {
        // This outcome replaces that of an earlier sweep.
        self.passed.retain(|other| other.task != answer.task || other.miner.id != answer.miner.id);

        let Outcome::Down(fault) = reply.outcome else {
            if !answer.is_missing {
                self.passed.push(Answer {
                    result: reply.best_result,
                    took_ms: reply.took_ms,
                    ..answer
                });
            }
            return Phase::Sweep;
        };

        let clock = context.clock;
        context.records.update(answer.miner.id, |record| record.failed_at = clock.epoch);
        let mut suspect = Suspect::new(answer, Symptom::Down(fault), clock.scoring_ms);
        if !reply.had_own_process {
            return self.isolate(suspect);
        }

        // No rival can have caused this, so the next thing that is needed is a control.
        suspect.has_failed_alone = true;
        self.awaiting_control.push(suspect);
        Phase::Sweep
    }

    /// Returns the phase that follows when the search is in the sweep, or has come back to it.
    pub(super) fn continue_sweep(&mut self, context: &mut Context<'_>) -> Phase {
        if let Some(suspect) = self.take_suspect_to_isolate() {
            return self.isolate(suspect);
        }

        if !self.untried.is_empty() {
            // If the first answers all fail, the scorer is probably broken, and each further
            // attempt would cost another reload.
            let is_hopeless = self.awaiting_control.len() >= self.failure_budget(context.clock);
            return if is_hopeless { self.give_up(context) } else { Phase::Sweep };
        }

        if !self.awaiting_control.is_empty() {
            return self.give_up(context);
        }
        if self.has_culprit {
            return Phase::Ended(Ending::Handled);
        }

        if matches!(self.trigger, Trigger::Down(_)) {
            self.queue_another_sweep(context);
        }
        if self.untried.is_empty() { self.compare_times(context) } else { Phase::Sweep }
    }

    /// Takes a waiting suspect for which a control has turned up. At the end of the sweep, it also
    /// takes one that has failed only once, since a single failure is too little to demote it.
    fn take_suspect_to_isolate(&mut self) -> Option<Suspect> {
        let sweep_is_over = self.untried.is_empty();
        let position = self.awaiting_control.iter().position(|suspect| {
            self.control_for(suspect.answer).is_some()
                || (sweep_is_over && !suspect.has_failed_repeatedly())
        })?;
        Some(self.awaiting_control.remove(position))
    }

    /// Queues answers again after the scorer went down, and yet all of them have passed.
    fn queue_another_sweep(&mut self, context: &Context<'_>) {
        let is_quick = total_ms(&self.passed) < QUICK_SWEEP_SHARE.of(context.plan.budget_ms());
        // A scorer with `weigh` may count every repeat for the miner.
        let may_repeat_all = is_quick && !context.plan.batch.judges_later;

        if may_repeat_all && self.completed_sweeps < EXTRA_SWEEPS {
            self.untried.extend(&self.passed);
        } else if self.completed_sweeps == 0 {
            // One good answer is enough to show whether the later ones have damaged the process.
            self.untried.extend(self.passed.iter().find(|answer| answer.has_earned()));
        }
        self.completed_sweeps = self.completed_sweeps.saturating_add(1);
    }
}
