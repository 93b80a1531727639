//! The tallies of a trial, and the verdict that they give (`docs/spec/competitions.md`, "Older rules").

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::proto::{self, Tally};

use super::step::{Evaluation, MILLION, Step};
use crate::checkers::marking;

/// The minimum number of epochs before a tally can be statistically significant.
pub(super) const SURE_EPOCHS: u32 = 12;
/// The number of epochs that a trial skips because the leader scored 0.
pub(super) const EXCUSED: u32 = 3;

/// The running totals of one trial.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Count {
    pub(super) epochs: u32,
    pub(super) leader_failures: u32,
    pub(super) is_second: bool,
    pub(super) unproven_score: u32,
    pub(super) scores: Option<proto::TrialScores>,
    /// Tallies by validator uid.
    pub(super) tallies: BTreeMap<u32, Tally>,
}

impl Count {
    pub(super) fn of(row: &proto::SubmissionRow) -> Self {
        let tallies = row.tallies.iter().map(|tally| (tally.validator, *tally)).collect();
        Self {
            epochs: row.epochs,
            leader_failures: row.leader_failures,
            is_second: row.second_trial,
            unproven_score: row.unproven_score,
            scores: row.scores,
            tallies,
        }
    }

    /// Returns the totals of `uid`'s trial after adding this epoch's evaluations.
    pub(super) fn next(step: &Step, evaluations: &BTreeMap<u32, Evaluation>, uid: u32) -> Self {
        let row = &step.before.submissions[&uid];
        let has_scores = step.before.has_rules_2();
        let mut count = Self::of(row);
        let judges = evaluations.iter().filter(|(_, evaluation)| evaluation.made_in >= row.starts);
        if !step.before.is_majority(judges.clone().map(|(validator, _)| *validator)) {
            return count;
        }
        if has_scores && let Some(leader) = step.incumbent() {
            let leader_scored =
                judges.clone().filter(|(_, evaluation)| evaluation.score(leader) > 0);
            if !step.before.is_majority(leader_scored.map(|(validator, _)| *validator)) {
                count.leader_failures = (count.leader_failures + 1).min(EXCUSED + 1);
                if count.leader_failures <= EXCUSED {
                    return count;
                }
            }
        }
        count.epochs += 1;
        for (&validator, evaluation) in judges {
            let own = evaluation.score(uid);
            let leader = step.incumbent().map_or(0, |leader| evaluation.score(leader));
            let tally = count.tallies.entry(validator).or_default();
            tally.validator = validator;
            tally.epochs += 1;
            tally.sum += lead(step, evaluation, uid);
            tally.own += own;
            tally.leader += leader;
            tally.squares += own.abs_diff(leader).pow(2);
        }
        let scores = proto::TrialScores {
            own: count.mean(step, |tally| tally.own),
            leader: count.mean(step, |tally| tally.leader),
            ..proto::TrialScores::default()
        };
        count.scores = has_scores.then_some(scores);
        count
    }

    pub(super) fn mean(&self, step: &Step, sum: fn(&Tally) -> u64) -> u32 {
        let means =
            self.tallies.iter().map(|(uid, tally)| (*uid, sum(tally) / u64::from(tally.epochs)));
        median(step, means.collect()).unwrap_or(0)
    }

    pub(super) fn validators_where(
        &self,
        predicate: impl Fn(&Tally) -> bool,
    ) -> impl Iterator<Item = u32> {
        self.tallies.values().filter(move |tally| predicate(tally)).map(|tally| tally.validator)
    }

    /// Returns whether the challenger wins, or `None` while the trial is undecided.
    pub(super) fn verdict(&self, step: &Step, is_first: bool) -> Option<bool> {
        let view = &step.before;
        if is_first && self.epochs >= view.payout().hold {
            return Some(view.is_majority(self.validators_where(|tally| approves(step, tally))));
        }
        let is_clear = |wins| {
            view.has_rules_2()
                && view.is_quorum(self.validators_where(|tally| is_sure(step, tally, wins)))
        };
        let reign = if step.incumbent().is_some() { view.lead.leader.as_ref() } else { None };
        let own = self.scores.unwrap_or_default().own;
        let is_record = reign.and_then(|reign| reign.scores).is_none_or(|best| own > best.own);
        if is_first && is_record && self.leader_failures <= EXCUSED && is_clear(true) {
            return Some(true);
        }
        (is_clear(false) || view.is_majority(self.validators_where(|tally| is_behind(step, tally))))
            .then_some(false)
    }
}

/// Returns the highest score that validators with a majority of the stake reach.
pub(super) fn median(step: &Step, mut scores: Vec<(u32, u64)>) -> Option<u32> {
    scores.sort_by_key(|(_, score)| Reverse(*score));
    let is_reached =
        |at: &usize| step.before.is_majority(scores[..=*at].iter().map(|entry| entry.0));
    (0..scores.len()).find(is_reached).map(|at| scores[at].1 as u32)
}

fn cap(step: &Step) -> i64 {
    (2 * i64::from(step.before.payout().margin)).max(MILLION / 4)
}

/// Returns a submission's capped advantage over the leader in one evaluation, in millionths.
fn lead(step: &Step, evaluation: &Evaluation, uid: u32) -> i64 {
    let pair = step.incumbent().into_iter().chain([uid]);
    let pair = pair.map(|uid| (uid, 1_000 * evaluation.score(uid))).collect();
    let pair = marking::weights(&pair, step.score_power, u16::MAX.into());
    let weights = if step.before.has_rules_2() { &pair } else { &evaluation.weights };
    let weight = |uid| weights.get(&uid).map_or(0, |weight| weight.cast_signed());
    let cap = cap(step);
    match (weight(uid), step.incumbent().map_or(0, weight)) {
        (0, _) => -cap,
        (_, 0) => cap,
        (own, leader) => ((own - leader) * MILLION / own.min(leader)).clamp(-cap, cap),
    }
}

fn approves(step: &Step, tally: &Tally) -> bool {
    let [epochs, _, difference, _] = sums(tally);
    tally.sum / i64::from(tally.epochs) > step.margin()
        && (2 * difference > epochs * score_margin(step, tally) || !step.before.has_rules_2())
}

fn score_margin(step: &Step, tally: &Tally) -> i128 {
    let [epochs, leader, ..] = sums(tally);
    let unit = i128::from(step.score_power) * i128::from(MILLION);
    leader * i128::from(step.margin()) / (unit * epochs)
}

/// Returns a tally's epoch count, the sum of the leader's scores, the sum of the score differences
/// and the sum of their squares.
fn sums(tally: &Tally) -> [i128; 4] {
    let leader = i128::from(tally.leader);
    [tally.epochs.into(), leader, i128::from(tally.own) - leader, tally.squares.into()]
}

fn is_sure(step: &Step, tally: &Tally, wins: bool) -> bool {
    let [epochs, _, difference, squares] = sums(tally);
    let margin = score_margin(step, tally);
    let excess = difference - epochs * margin;
    let spread = squares - 2 * margin * difference + epochs * margin.pow(2);
    tally.epochs >= SURE_EPOCHS
        && excess.pow(2) >= i128::from(SURE_EPOCHS) * spread
        && (approves(step, tally), excess > 0) == (wins, wins)
}

/// Returns whether the challenger is far enough behind to lose early. Under rules 1 the score sums
/// are 0, so only the capped advantages count.
fn is_behind(step: &Step, tally: &Tally) -> bool {
    let [epochs, leader, difference, squares] = sums(tally);
    let difference = if epochs >= 24 { 2 * difference } else { difference };
    (tally.sum <= -4 * cap(step) && difference <= 0)
        || (leader > 0 && difference * epochs <= -4 * leader && difference.pow(2) >= 2 * squares)
}
