//! Trials under rules 1 and 2, which last `hold` epochs and compare weights
//! (`docs/spec/competitions.md`, "Older rules").

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{PayoutRules, TrackId, Uid, inject};

use crate::ledger::contest::comparisons::has_quorum;
use crate::ledger::contest::stakes::Stakes as _;
use crate::ledger::contest::trials::{decide, mean_scores, median};
use crate::ledger::contest::{Evaluations, Submission, Tally, relative, round_scores};
use crate::ledger::state::State;

/// The minimum of the cap on one epoch's lead, in millionths.
const MIN_LEAD_CAP: u32 = 250_000;
/// A submission is clearly behind once it has lost as much as this many failed epochs.
const BEHIND_EPOCHS: i64 = 4;
/// The epochs that a validator needs to be sure. It is also the least ratio of the squared sum of
/// the deviations from the margin to the sum of their squares, which no fewer epochs can reach.
const CONFIDENT_EPOCHS: u16 = 12;
/// From this many epochs, half of the deficit and weaker evidence make a submission clearly behind.
const LONG_EPOCHS: u16 = 24;
/// Under `rules = 2`, a trial skips this many epochs in which the leader fails.
pub(in crate::ledger::contest) const EXCUSED_FAILURES: u8 = 3;

/// Adds the new evaluations to every trial, and decides those that are due.
pub(in crate::ledger::contest) fn advance(
    state: &mut State,
    rules: &PayoutRules,
    evaluations: &Evaluations,
) {
    let cap = rules.margin.saturating_mul(2).max(MIN_LEAD_CAP).cast_signed();
    let trials = state.track(TrackId::FIRST).on_trial();
    for uid in &trials {
        count(state, *uid, evaluations, cap);
    }
    update_leader_score(state, evaluations);

    let hold = rules.hold;
    inject!(Bug::TrialDecidedEarly, hold = hold.saturating_sub(1));
    let mut terms = Terms { is_first: true, hold, cap };
    for uid in trials {
        let Some(trial) = state.submissions.get(&uid).cloned() else { continue };
        let Some(has_won) = verdict(state, &trial, terms) else {
            terms.is_first = false;
            continue;
        };
        decide(state, uid, trial, has_won);
        if has_won {
            // The other trials have restarted against the new leader.
            return;
        }
    }
}

/// Adds one epoch to a trial, if enough stake has evaluated it.
fn count(state: &mut State, uid: Uid, evaluations: &Evaluations, cap: i32) {
    let Some(mut trial) = state.submissions.get(&uid).cloned() else { return };
    let starts = trial.starts;
    let leader = state.leader_uid();
    let evaluators = evaluations
        .iter()
        .filter(|(_, evaluation)| starts.is_some_and(|first| evaluation.epoch >= first));
    if !state.is_majority(evaluators.clone().map(|(validator, _)| *validator)) {
        return;
    }

    let has_scores = state.rules() >= Rules::V2;
    let working = evaluators.clone().filter(|(_, evaluation)| evaluation.score(leader) > 0);
    if has_scores && leader.is_some() && !state.is_majority(working.map(|(uid, _)| *uid)) {
        trial.leader_failures = trial.leader_failures.min(EXCUSED_FAILURES).saturating_add(1);
        let is_excused = trial.leader_failures <= EXCUSED_FAILURES;
        inject!(Bug::LeaderFailureCounted, is_excused = false);
        if is_excused {
            state.submissions.insert(uid, trial);
            return;
        }
    }

    for (validator, evaluation) in evaluators {
        let scores = (evaluation.score(Some(uid)), evaluation.score(leader));
        let lead = if has_scores {
            // Weights of the pair alone, so that a third entry cannot round them away.
            let pair = [(uid.get(), scores.0)].into_iter();
            let pair = pair.chain(leader.map(|leader| (leader.get(), scores.1)));
            compare(&round_scores::weights(pair, state.manifest().task.score_power), uid, leader)
        } else {
            compare(state.weights(*validator), uid, leader)
        };
        let lead = lead.min(cap).max(cap.saturating_neg());
        trial.tallies.entry(*validator).or_default().add(lead, scores);
    }

    trial.epochs = trial.epochs.saturating_add(1);
    let leads = trial.tallies.iter().map(|(uid, tally)| (*uid, tally.mean()));
    trial.lead = median(state, leads).unwrap_or(cap.saturating_neg());
    trial.scores = has_scores.then(|| mean_scores(state, &trial));
    state.submissions.insert(uid, trial);
}

impl Tally {
    fn add(&mut self, lead: i32, (own, leader): (u32, u32)) {
        self.epochs = self.epochs.saturating_add(1);
        self.sum = self.sum.saturating_add(lead.into());
        self.own = self.own.saturating_add(own.into());
        self.leader = self.leader.saturating_add(leader.into());
        let square = u64::from(own.abs_diff(leader)).saturating_pow(2);
        self.squares = self.squares.saturating_add(square);
    }
}

/// The lead of `challenger` in a weight vector, before the cap.
fn compare(row: &[(u16, u16)], challenger: Uid, leader: Option<Uid>) -> i32 {
    match (weight_of(row, challenger), leader.map_or(0, |leader| weight_of(row, leader))) {
        (0, _) => i32::MIN,
        (challenger, leader) => relative(challenger, leader, challenger.min(leader)),
    }
}

fn weight_of(row: &[(u16, u16)], uid: Uid) -> u16 {
    let at = row.binary_search_by_key(&uid.get(), |(target, _)| *target).ok();
    at.and_then(|at| row.get(at)).map_or(0, |(_, weight)| *weight)
}

/// Moves the leader's recent score an eighth of the way to this epoch's median.
fn update_leader_score(state: &mut State, evaluations: &Evaluations) {
    if state.rules() < Rules::V2 {
        return;
    }
    let Some(leader) = state.leader_uid() else { return };
    let scores = evaluations.iter().map(|(uid, evaluation)| (*uid, evaluation.score(Some(leader))));
    if let Some(new) = median(state, scores) {
        let old = state.lead.score.unwrap_or(new);
        state.lead.score = Some(old.saturating_mul(7).saturating_add(new) / 8);
    }
}

/// What a verdict depends on, besides the state.
#[derive(Clone, Copy)]
struct Terms {
    /// Only the first trial may win.
    is_first: bool,
    hold: u16,
    /// The bound on one epoch's lead.
    cap: i32,
}

/// Whether the submission has won; `None` while its trial goes on.
fn verdict(state: &State, trial: &Submission, terms: Terms) -> Option<bool> {
    let is_due = terms.is_first && trial.epochs >= terms.hold;
    let margin = state.margin();
    let bound = i64::from(terms.cap).saturating_mul(-BEHIND_EPOCHS);

    if state.rules() < Rules::V2 {
        let has_won = is_due && trial.lead > margin.cast_signed();
        let is_over = is_due || has_majority(state, trial, |tally| tally.sum <= bound);
        return is_over.then_some(has_won);
    }

    let power = state.manifest().task.score_power;
    if is_due {
        return Some(has_majority(state, trial, |tally| tally.approves(margin, power)));
    }

    let is_clear = |has_won: bool| {
        has_quorum(state, trial, |tally| tally.confident_verdict(margin, power) == Some(has_won))
    };
    // A leader that is impaired for a while must not lose early to an entry that is worse than it
    // was in its own trial.
    let proven = state.leader().and_then(|reign| reign.scores).map(|scores| scores.own);
    let may_win = terms.is_first
        && trial.leader_failures <= EXCUSED_FAILURES
        && trial.scores.map(|scores| scores.own) > proven;
    if may_win && is_clear(true) {
        return Some(true);
    }

    let is_lost = is_clear(false) || has_majority(state, trial, |tally| tally.is_behind(bound));
    is_lost.then_some(false)
}

/// Whether `holds` is true of the tallies of members with over half of the stake.
fn has_majority(state: &State, trial: &Submission, holds: impl Fn(&Tally) -> bool) -> bool {
    let members = trial.tallies.iter().filter(|(_, tally)| holds(tally));
    state.is_majority(members.map(|(uid, _)| *uid))
}

fn square(value: i128) -> i128 {
    value.saturating_mul(value)
}

impl Tally {
    /// The sum of the submission's scores less that of the leader's.
    fn difference(&self) -> i128 {
        i128::from(self.own).saturating_sub(self.leader.into())
    }

    /// The margin as a difference in one epoch's scores.
    fn needed(&self, margin: u32, power: u32) -> i128 {
        let unit = i128::from(power).saturating_mul(MILLION.into());
        let scaled = i128::from(self.leader).saturating_mul(margin.into());
        scaled.checked_div(unit.saturating_mul(self.epochs.into())).unwrap_or(0)
    }

    fn approves(&self, margin: u32, power: u32) -> bool {
        let needed = self.needed(margin, power).saturating_mul(self.epochs.into());
        let is_ahead = self.difference().saturating_mul(2) > needed;
        inject!(Bug::LowerMeanApproved, is_ahead = true);
        self.mean() > margin.cast_signed() && is_ahead
    }

    /// This validator's verdict, if its scores are too far from the margin for sampling error.
    fn confident_verdict(&self, margin: u32, power: u32) -> Option<bool> {
        let epochs = i128::from(self.epochs);
        let difference = self.difference();
        let needed = self.needed(margin, power);
        let excess = difference.saturating_sub(epochs.saturating_mul(needed));
        // The sum over epochs of (difference − needed)², expanded to use only the stored sums.
        let spread = i128::from(self.squares)
            .saturating_sub(needed.saturating_mul(difference).saturating_mul(2))
            .saturating_add(epochs.saturating_mul(square(needed)));
        let is_confident = square(excess) >= spread.saturating_mul(CONFIDENT_EPOCHS.into());
        inject!(Bug::SureDespiteNoise, is_confident = true);
        let approves = self.approves(margin, power);
        (self.epochs >= CONFIDENT_EPOCHS && is_confident && approves == (excess > 0))
            .then_some(approves)
    }

    /// Whether the submission is far behind, in its capped leads or in its scores.
    fn is_behind(&self, bound: i64) -> bool {
        let difference = self.difference();
        let deficit = i128::from(self.leader).saturating_mul((-BEHIND_EPOCHS).into());
        let weighted = difference.saturating_mul(if self.epochs >= LONG_EPOCHS { 2 } else { 1 });
        let in_scores = self.leader > 0
            && weighted.saturating_mul(self.epochs.into()) <= deficit
            && square(weighted) >= i128::from(self.squares).saturating_mul(2);
        in_scores || (self.sum <= bound && difference <= 0)
    }
}
