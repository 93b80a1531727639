//! Decides whether a failure is worth a search, and which answers the search tries first.
//!
//! What happened | When a search starts | First phase
//! ---|---|---
//! The scorer went down | Always | Sweep, or Isolate if only one answer was in flight
//! A batch ran out of time | If it was lost, or one call took [`EXCESSIVE_CALL_SHARE`] of the scoring time | Sweep
//! A round ended in errors | If all reference miners got them; for only some, if a restart is cheap or they are several | Isolate

use std::collections::{BTreeMap, BTreeSet};

use super::suspects::{Suspect, Symptom};
use super::{Answer, Phase, Search, Trigger};
use crate::round::triage::fraction::Fraction;
use crate::round::triage::plan::{Member, Plan, PlannedCall, Trouble};
use crate::round::triage::records::Records;
use crate::round::triage::{Clock, Fault};

/// A call that takes this share of the scoring time is investigated even if its batch counted,
/// because it cost everybody the tasks that were left unfinished.
const EXCESSIVE_CALL_SHARE: Fraction = Fraction::new(1, 2);
/// A miner whose errors recurred in a new process is not checked again for this many epochs, so that
/// one which always raises cannot have the scorer restarted in every round.
const ERROR_RECHECK_EPOCHS: u64 = 32;
/// With at most this many reference miners, errors for one of them are worth a slow restart. A rival
/// that harms its only competitor would otherwise go unnoticed.
const FEW_MINERS: usize = 2;

impl Search {
    /// Starts with the calls that were in flight when the scorer went down.
    pub(crate) fn after_down(
        calls: Vec<PlannedCall>,
        fault: Fault,
        plans: &BTreeMap<u64, Plan>,
        records: &Records,
        clock: Clock,
    ) -> Self {
        let mut answers = Vec::new();
        for call in &calls {
            if let Some(plan) = plans.get(&call.batch) {
                answers.extend(answers_to_task(plan, call.task, &call.miners, records));
            }
        }

        // The answers that were not in flight go last. They are kept as possible controls.
        answers.sort_by_key(|answer| !answer.was_in_failed_call);
        let mut seen = BTreeSet::new();
        answers.retain(|answer| seen.insert((answer.batch, answer.task, answer.miner.id)));

        let was_single_answer = matches!(calls.as_slice(), [call] if call.miners.len() == 1);
        let mut search = Self::new(Trigger::Down(fault), calls, answers, clock);
        search.is_severe = true;
        if was_single_answer {
            search.suspect_first_answer(Symptom::Down(fault), clock);
        }
        search
    }

    /// Starts with the task of the longest call, if a batch ran out of time and that cost enough.
    pub(crate) fn after_overrun(plan: &Plan, records: &Records, clock: Clock) -> Option<Self> {
        if plan.trouble != Trouble::Overrun {
            return None;
        }

        let longest = plan.longest_call.as_ref()?;
        // A long call of a miner that is flagged as slow is no news.
        let is_excessive = longest.took_ms >= EXCESSIVE_CALL_SHARE.of(clock.scoring_ms)
            && !longest.call.first_miner().is_slow;
        if !plan.is_lost && !is_excessive {
            return None;
        }

        // A round that a quarantined miner led is expected to run out of time.
        let first_group = plan.members.first()?.group;
        if first_group.is_quarantined() {
            return None;
        }

        let mut answers = answers_to_task(plan, longest.call.task, &longest.call.miners, records);
        answers.retain(|answer| {
            answer.was_in_failed_call
                || (answer.miner.group == first_group && !answer.miner.is_slow)
        });
        // An answer is slow only in comparison with another.
        if answers.len() <= 1 {
            return None;
        }

        let mut search = Self::new(Trigger::Overrun, vec![longest.call.clone()], answers, clock);
        search.is_severe = plan.is_lost;
        Some(search)
    }

    /// Starts with a round's answers that got errors, if those may come from a damaged process.
    pub(crate) fn after_errors(plan: &Plan, records: &Records, clock: Clock) -> Option<Self> {
        if !plan.batch.is_own || plan.trouble == Trouble::ScorerDown {
            return None;
        }

        let miners = miners_with_suspicious_errors(plan, records, clock);
        if !errors_are_worth_a_restart(plan, &miners, records, clock) {
            return None;
        }

        // The damage was done by the time when the last of them began to fail.
        let task = miners.iter().filter_map(|miner| plan.errors_began_at(*miner)).max()?;
        let mut answers = answers_to_task(plan, task, &miners, records);
        answers.retain(|answer| answer.was_in_failed_call && !answer.is_missing);
        if answers.is_empty() {
            return None;
        }

        let call = PlannedCall { batch: plan.id, task, miners };
        let mut search = Self::new(Trigger::Errors, vec![call], answers, clock);
        search.is_severe = plan.all_end_in_errors();
        search.suspect_first_answer(Symptom::Error, clock);
        Some(search)
    }

    fn new(trigger: Trigger, calls: Vec<PlannedCall>, answers: Vec<Answer>, clock: Clock) -> Self {
        Self {
            trigger,
            failed_calls: calls,
            is_severe: false,
            has_recurred: false,
            has_culprit: false,
            errors_in_a_row: 0,
            phase: Phase::Sweep,
            began_at: clock.now,
            untried: answers.into(),
            passed: Vec::new(),
            awaiting_control: Vec::new(),
            completed_sweeps: 0,
        }
    }

    /// Skips the sweep, because it is known which answer failed.
    fn suspect_first_answer(&mut self, symptom: Symptom, clock: Clock) {
        if let Some(answer) = self.untried.pop_front() {
            self.phase = Phase::Isolate(Suspect::new(answer, symptom, clock.scoring_ms));
        }
    }
}

/// Returns the reference miners whose last answers got errors that a new process might not give.
fn miners_with_suspicious_errors(plan: &Plan, records: &Records, clock: Clock) -> Vec<Member> {
    let has_errors = |miner: &Member| {
        if records.restarts_every_round(clock.epoch) {
            // The restart happens anyway, so an error on the last answer alone is worth a search.
            plan.errors_began_at(*miner).is_some()
        } else {
            plan.ends_in_errors(*miner)
        }
    };
    let was_checked_recently = |miner: &Member| {
        let failed_at = records.get(miner.id).failed_at;
        failed_at > 0 && clock.epoch < failed_at.saturating_add(ERROR_RECHECK_EPOCHS)
    };

    let mut miners: Vec<_> = plan.reference_miners().filter(has_errors).collect();
    if !plan.all_end_in_errors() {
        miners.retain(|miner| !was_checked_recently(miner));
    }
    miners
}

/// A slow restart costs everybody rounds, so one miner among many must not be able to cause it.
fn errors_are_worth_a_restart(
    plan: &Plan,
    miners: &[Member],
    records: &Records,
    clock: Clock,
) -> bool {
    if plan.all_end_in_errors() || records.reloads_quickly(clock) {
        return true;
    }

    let are_widespread = miners.len() > 1 || plan.reference_miners().count() <= FEW_MINERS;
    are_widespread && !records.is_in_search_cooldown(clock.epoch)
}

/// Returns the answers to a task that a search may replay: those of the `failed` miners, and all
/// others that are present and may share a process.
pub(super) fn answers_to_task(
    plan: &Plan,
    task: usize,
    failed: &[Member],
    records: &Records,
) -> Vec<Answer> {
    let mut answers = Vec::new();
    for &miner in &plan.members {
        let is_missing = plan.is_missing(task, miner);
        let was_in_failed_call = failed.iter().any(|other| other.id == miner.id);
        if was_in_failed_call || (!is_missing && !miner.group.is_quarantined()) {
            answers.push(Answer {
                batch: plan.id,
                task,
                miner,
                is_missing,
                was_in_failed_call,
                result: plan.result(task, miner),
                took_ms: 0,
            });
        }
    }

    // Answers that earned go first, as likely controls. After that, those of miners that failed most
    // recently go last, so that a search which gave up on them gets further the next time.
    answers.sort_by_key(|answer| records.get(answer.miner.id).failed_at);
    answers.sort_by_key(|answer| !answer.has_earned());
    answers
}
