//! The tallies, verdicts and recent scores of rules 3 (`docs/spec/competitions.md`, "Trials").

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::proto::{self, Tally};

use super::count::{Count, median};
use super::step::{Evaluation, MILLION, Step};

fn lead(tally: &Tally) -> i64 {
    match [tally.own, tally.leader].map(u64::cast_signed) {
        [0, 0] => 0,
        [_, 0] => i32::MAX.into(),
        [own, leader] => ((own - leader) * MILLION / leader).min(i32::MAX.into()),
    }
}

fn excess(step: &Step, own: u64, leader: u64) -> i128 {
    let margin = if step.before.has_rules_4() { 0 } else { step.margin() };
    (own.cast_signed() - leader.cast_signed() * (MILLION + margin) / MILLION).into()
}

/// Returns the totals of `uid`'s trial after this epoch, and its verdict.
pub(super) fn judge(
    step: &Step,
    evaluations: &BTreeMap<u32, Evaluation>,
    uid: u32,
    is_first: bool,
) -> (Count, Option<bool>) {
    let count = count(step, evaluations, uid);
    let quorum =
        |holds: &dyn Fn(&Tally) -> bool| step.before.is_quorum(count.validators_where(holds));
    let total = |tally: &Tally| excess(step, tally.own, tally.leader);
    let sure =
        |tally: &Tally| tally.epochs >= 12 && total(tally).pow(2) >= 12 * i128::from(tally.squares);
    let behind = |tally: &Tally| {
        let is_far = -total(tally) * i128::from(tally.epochs) >= tally.leader.into()
            && tally.epochs >= 4
            && total(tally).pow(2) > 3 * i128::from(tally.squares);
        match step.incumbent() {
            Some(_) => total(tally) < 0 && (is_far || sure(tally)),
            None => tally.epochs >= 12 && tally.own == 0,
        }
    };
    let approves = |tally: &Tally| lead(tally) > step.margin();
    let record = step.incumbent().and_then(|_| step.before.lead.leader.as_ref()?.scores);
    let is_record = count.scores.map(|scores| scores.own) > record.map(|scores| scores.own);
    let passed = if count.epochs >= step.before.payout().hold {
        Some(step.before.is_majority(count.validators_where(approves)))
    } else if is_record && quorum(&|tally| approves(tally) && sure(tally)) {
        Some(true)
    } else {
        quorum(&behind).then_some(false)
    };
    let is_final = count.is_second
        || step.incumbent().is_none()
        || quorum(&|tally| lead(tally) >= MILLION / 4);
    match passed {
        Some(true) if !is_final => (Count { is_second: true, ..Count::default() }, None),
        Some(true) if !is_first => (count, None),
        _ => (count, passed),
    }
}

pub(super) fn count(step: &Step, evaluations: &BTreeMap<u32, Evaluation>, uid: u32) -> Count {
    let row = &step.before.submissions[&uid];
    let mut count = Count::of(row);
    for (&validator, evaluation) in evaluations {
        let mut pair = step.incumbent().into_iter().chain([uid]);
        if evaluation.made_in < row.starts || !pair.all(|uid| evaluation.scores.contains_key(&uid))
        {
            continue;
        }
        let leader = step.incumbent().map_or(0, |leader| evaluation.score(leader));
        let tally = count.tallies.entry(validator).or_default();
        tally.validator = validator;
        tally.epochs += 1;
        tally.own += evaluation.score(uid);
        tally.leader += leader;
        if step.before.has_rules_5() {
            super::monotone::add_round(step, tally, evaluation.score(uid), leader);
        } else {
            tally.squares += excess(step, evaluation.score(uid), leader).pow(2) as u64;
        }
        tally.sum = lead(tally) * i64::from(tally.epochs);
    }
    let epochs = count.tallies.values().map(|tally| (tally.validator, tally.epochs.into()));
    count.epochs = median(step, epochs.collect()).unwrap_or(0);
    let mut leads: Vec<i64> = count.tallies.values().map(lead).collect();
    leads.sort_by_key(|lead| Reverse(*lead));
    let is_reached = |least: &i64| {
        step.before.is_majority(count.validators_where(|tally| lead(tally) >= *least))
    };
    count.scores = leads.into_iter().find(is_reached).map(|lead| proto::TrialScores {
        own: count.mean(step, |tally| tally.own),
        leader: count.mean(step, |tally| tally.leader),
        lead: Some(lead as i32),
    });
    count
}

/// Returns each validator's average and run of zeros for a leader that stays.
pub(super) fn recent(
    step: &Step,
    evaluations: &BTreeMap<u32, Evaluation>,
) -> BTreeMap<u32, (u64, u32)> {
    let stored = step.before.lead.recent.iter();
    let mut recent: BTreeMap<_, _> =
        stored.map(|row| (row.validator, (row.average.into(), row.zeros))).collect();
    for (validator, evaluation) in evaluations {
        if let Some(&score) = step.incumbent().and_then(|uid| evaluation.scores.get(&uid)) {
            let (average, zeros) = recent.get(validator).copied().unwrap_or((score, 0));
            recent.insert(
                *validator,
                ((7 * average + score) / 8, if score > 0 { 0 } else { zeros + 1 }),
            );
        }
    }
    recent
}

/// Returns whether the leader's share is paid.
pub(super) fn leader_works(step: &Step, leader: u32) -> bool {
    let Some(evaluations) = &step.evaluations else { return step.results[&leader].paid > 0 };
    let limit = step.before.payout().hold.max(12);
    let failed = recent(step, evaluations).into_iter().filter(|(_, (_, zeros))| *zeros >= limit);
    let averages = recent(step, evaluations).into_iter().map(|(uid, (average, _))| (uid, average));
    let score = median(step, averages.collect()).or(step.before.lead.score);
    let is_too_low = score.is_some_and(|score| score < step.least_score());
    step.winner().is_some() || !(is_too_low || step.before.is_majority(failed.map(|(uid, _)| uid)))
}
