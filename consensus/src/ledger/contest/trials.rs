//! Trials of submissions against the leader (`docs/spec/competitions.md`, "Trials").

use std::cmp::Reverse;

use ganglion_types::injected::{self, RuleBug};
use ganglion_types::{PayoutRules, Uid};

use super::super::state::State;
use super::{Contender, Evaluations, Submission, SubmissionStatus, relative};

/// The minimum of the cap on one epoch's lead, in millionths.
const MIN_LEAD_CAP: u32 = 250_000;
/// A validator considers a submission clearly behind once its leads sum to this many times the
/// negative cap.
const BEHIND_EPOCHS: i64 = 4;

/// Adds the new evaluations to every trial, and decides those that are due.
pub(super) fn advance(state: &mut State, rules: &PayoutRules, evaluations: &Evaluations) {
    let cap = rules.margin.saturating_mul(2).max(MIN_LEAD_CAP).cast_signed();
    let trials = state.on_trial();
    for uid in &trials {
        count(state, *uid, evaluations, cap);
    }
    let (epoch, margin) = (state.next_epoch(), state.margin().cast_signed());
    let mut is_first = true;
    for uid in trials {
        let Some(trial) = state.submissions.get(&uid) else { continue };
        let epochs = trial.epochs;
        let hold = rules.hold.saturating_sub(injected::has(RuleBug::TrialDecidedEarly).into());
        let is_due = is_first && epochs >= hold;
        if !is_due && !is_behind(state, trial, cap) {
            is_first = false;
            continue;
        }
        let has_won = is_due && trial.lead > margin;
        // Without a previous leader, the winning lead is recorded as 0.
        let lead = if has_won && state.leader().is_none() { 0 } else { trial.lead };
        if has_won {
            state.take_lead(uid, lead);
        }
        if let Some(trial) = state.submissions.get_mut(&uid) {
            trial.status = if has_won { SubmissionStatus::Leading } else { SubmissionStatus::Lost };
            (trial.epochs, trial.lead, trial.decided_at) = (epochs, lead, Some(epoch));
            trial.tallies.clear();
        }
        if has_won {
            return;
        }
    }
}

/// Adds one epoch to a trial, if enough stake has evaluated it.
fn count(state: &mut State, uid: Uid, evaluations: &Evaluations, cap: i32) {
    let Some(mut trial) = state.submissions.get(&uid).cloned() else { return };
    let starts = trial.starts;
    let evaluators = evaluations
        .iter()
        .filter(|(_, evaluated_at)| starts.is_some_and(|first| **evaluated_at >= first));
    let evaluators = evaluators.map(|(validator, _)| *validator);
    if !state.is_majority(evaluators.clone()) {
        return;
    }
    for validator in evaluators {
        let tally = trial.tallies.entry(validator).or_default();
        tally.epochs = tally.epochs.saturating_add(1);
        tally.sum = tally.sum.saturating_add(compare(state, validator, uid, cap).into());
    }
    trial.epochs = trial.epochs.saturating_add(1);
    trial.lead = majority_lead(state, &trial).unwrap_or(cap.saturating_neg());
    state.submissions.insert(uid, trial);
}

/// The lead of `challenger` in the weights that `validator` has just revealed.
fn compare(state: &State, validator: Uid, challenger: Uid, cap: i32) -> i32 {
    let weight = |uid: Uid| {
        let row = state.weights(validator);
        let at = row.binary_search_by_key(&uid.get(), |(target, _)| *target).ok();
        at.and_then(|at| row.get(at)).map_or(0, |(_, weight)| *weight)
    };
    let (challenger, leader) = (weight(challenger), state.leader_uid().map_or(0, weight));
    if challenger == 0 {
        return cap.saturating_neg();
    }
    relative(challenger, leader, challenger.min(leader)).min(cap).max(cap.saturating_neg())
}

/// The highest mean lead that members with over half of the committee's stake reach.
fn majority_lead(state: &State, trial: &Submission) -> Option<i32> {
    let mut means: Vec<(Reverse<i32>, Uid)> =
        trial.tallies.iter().map(|(uid, tally)| (Reverse(tally.mean()), *uid)).collect();
    means.sort_unstable();
    let total = u128::from(state.committee_stake().get());
    let mut stake = 0u128;
    means.into_iter().find_map(|(Reverse(mean), uid)| {
        stake = stake.saturating_add(state.voting_stake(uid).into());
        (stake.saturating_mul(2) > total).then_some(mean)
    })
}

fn is_behind(state: &State, trial: &Submission, cap: i32) -> bool {
    let bound = i64::from(cap).saturating_mul(-BEHIND_EPOCHS);
    let behind = trial.tallies.iter().filter(|(_, tally)| tally.sum <= bound);
    state.is_majority(behind.map(|(uid, _)| *uid))
}

/// The trial that is decided next.
pub(super) fn top_challenger(state: &State) -> Option<Contender> {
    let uid = state.on_trial().into_iter().next()?;
    let trial = state.submissions.get(&uid)?;
    Some(Contender { uid, epochs: trial.epochs.into(), lead: trial.lead })
}
