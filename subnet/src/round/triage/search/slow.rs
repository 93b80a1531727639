//! Looks for the answers that use up a batch's time, once each has passed alone in the sweep.
//!
//! Running out of time usually suspends nobody, because other miners choose how much time is left.
//! The miners whose answers stand out are flagged as slow instead. That moves their calls back,
//! where an answer that is not reached may count as 0, and it can start an alert or a pause. The
//! exception is a miner that is flagged already, and whose answer still costs a round. It becomes a
//! suspect for a stall, with a shorter time limit.

use super::suspects::{Suspect, Symptom};
use super::{Answer, Context, Ending, Phase, STALL_FACTOR, Search, Trigger, total_ms};
use crate::round::triage::Fault;
use crate::round::triage::fraction::Fraction;
use crate::round::triage::plan::AnswerResult;

/// Nobody is flagged unless the answers to one task together take this share of the batch's time.
/// Below that, they are not why the time ran out.
const COSTLY_TASK_SHARE: Fraction = Fraction::new(1, 4);
/// An answer is slow only if it takes this many times the baseline, so that a scorer which is slow
/// on all answers gets nobody flagged.
const SLOW_FACTOR: u64 = 2;
/// It must also take this share of the slowest answer's time. Faster ones are left to a later
/// search, in case flagging the slowest is not enough.
const SHARE_OF_SLOWEST: Fraction = Fraction::new(1, 2);
/// A scorer handles a call's answers in parallel if the call took less than this share of their
/// separate times. Calls of their own would then only make it slower.
const PARALLEL_SHARE: Fraction = Fraction::new(3, 4);
/// A miner that is flagged already becomes a suspect if one answer takes this share of the scoring time.
const EXCESSIVE_ANSWER_SHARE: Fraction = Fraction::new(1, 2);
/// The time limit of that suspect's replays, as a share of the scoring time. It is lower than the
/// share above, so that a little variation does not let the answer pass.
const EXCESSIVE_ANSWER_LIMIT_SHARE: Fraction = Fraction::new(1, 3);

impl Search {
    /// Ends the sweep by flagging slow miners, by suspecting one that is flagged, or with no explanation.
    pub(super) fn compare_times(&mut self, context: &mut Context<'_>) -> Phase {
        // Slow answers do not explain a crash.
        if self.trigger == Trigger::Down(Fault::Crash) {
            return Phase::Ended(Ending::Unexplained);
        }

        let mut answers = self.timed_answers();
        let Some(baseline_ms) = self.baseline_ms(&answers) else {
            return Phase::Ended(Ending::Unexplained);
        };
        // The stronger measures need both a lost round and a control that shows the scorer working.
        let is_proven_costly = self.is_severe && answers.iter().any(Answer::has_earned);
        if is_proven_costly && let Some(suspect) = repeat_offender(&answers, baseline_ms, context) {
            return self.isolate(suspect);
        }

        answers.retain(|answer| !answer.miner.is_slow);
        let threshold_ms = slow_threshold_ms(&answers, baseline_ms, context);
        let is_slow = |answer: &Answer| threshold_ms.is_some_and(|ms| answer.took_ms >= ms);
        let (slow, mut others): (Vec<_>, Vec<_>) = answers.into_iter().partition(is_slow);
        if !slow.is_empty() && !self.were_scored_in_parallel(&slow, context) {
            return self.flag_slow(&slow, context);
        }
        if !is_proven_costly {
            return Phase::Ended(Ending::Unexplained);
        }

        // An error uses up the time too, because every answer in its call is then repeated alone.
        others.retain(|answer| answer.result == Some(AnswerResult::Error));
        self.flag_slow(&others, context)
    }

    /// Returns the swept answers to the task of the call that failed, fastest first.
    fn timed_answers(&self) -> Vec<Answer> {
        let Some(call) = self.failed_calls.first() else { return Vec::new() };
        let mut answers = self.passed.clone();
        answers.retain(|answer| answer.batch == call.batch && answer.task == call.task);
        answers.sort_by_key(|answer| answer.took_ms);
        answers
    }

    /// Returns the time that real work on the task takes: that of the fastest answer that earned.
    fn baseline_ms(&self, fastest_first: &[Answer]) -> Option<u64> {
        let baseline = match fastest_first.iter().find(|answer| answer.has_earned()) {
            Some(control) => control,
            // Miners could otherwise void rounds by padding only the tasks on which nobody earns.
            None if self.is_severe => fastest_first.first()?,
            None => return None,
        };
        Some(baseline.took_ms.max(1))
    }

    /// Returns whether the longest call of an overrun was clearly faster than its slow answers are
    /// one after the other. A call that stalled, or took the batch's whole time, shows no such thing.
    fn were_scored_in_parallel(&self, slow: &[Answer], context: &Context<'_>) -> bool {
        if matches!(self.trigger, Trigger::Down(_)) {
            return false;
        }
        let Some(longest) = &context.plan.longest_call else { return false };

        let separate_ms = total_ms(slow.iter().filter(|answer| answer.was_in_failed_call));
        longest.took_ms < PARALLEL_SHARE.of(separate_ms).min(context.plan.budget_ms())
    }

    /// Flags the miners of `answers` as slow, and ends the search.
    fn flag_slow(&mut self, answers: &[Answer], context: &mut Context<'_>) -> Phase {
        let epoch = context.clock.epoch;
        for answer in answers {
            let has_earned = answer.has_earned() || context.plan.has_earned(answer.miner);
            context.records.update(answer.miner.id, |record| record.flag_slow(epoch, has_earned));
        }

        // If any of them is untrusted, that one is named, so that a pause follows.
        let untrusted = answers.iter().find(|answer| !answer.miner.is_trusted);
        match untrusted.or(answers.first()) {
            Some(answer) => self.end_with_culprit(answer.miner, context),
            None => Phase::Ended(Ending::Unexplained),
        }
    }
}

/// Returns a suspect if a miner that is flagged as slow took far too long.
fn repeat_offender(answers: &[Answer], baseline_ms: u64, context: &Context<'_>) -> Option<Suspect> {
    let scoring_ms = context.clock.scoring_ms;
    let excessive_ms =
        EXCESSIVE_ANSWER_SHARE.of(scoring_ms).max(baseline_ms.saturating_mul(STALL_FACTOR));
    let answer = answers.iter().find(|it| it.miner.is_slow && it.took_ms >= excessive_ms)?;

    let limit_ms = EXCESSIVE_ANSWER_LIMIT_SHARE.of(scoring_ms);
    Some(Suspect::new(*answer, Symptom::Down(Fault::Stall), limit_ms))
}

/// Returns the time from which an answer is slow, or `None` if the task costs too little to matter.
fn slow_threshold_ms(
    fastest_first: &[Answer],
    baseline_ms: u64,
    context: &Context<'_>,
) -> Option<u64> {
    if total_ms(fastest_first) < COSTLY_TASK_SHARE.of(context.plan.budget_ms()) {
        return None;
    }

    let slowest_ms = fastest_first.last()?.took_ms;
    Some(SHARE_OF_SLOWEST.of(slowest_ms).max(baseline_ms.saturating_mul(SLOW_FACTOR)))
}
