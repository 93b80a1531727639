//! When a trial is won or lost under rules 1 and 2 (`docs/spec/competitions.md`, "Older rules").

use ganglion_types::extensions::MILLION;
use ganglion_types::internal::{Rules, inject};

use super::super::state::State;
use super::comparisons::has_quorum;
use super::stakes::Stakes as _;
use super::{Submission, Tally};

/// A submission is clearly behind once it has lost as much as this many failed epochs.
const BEHIND_EPOCHS: i64 = 4;
/// The epochs that a validator needs to be sure. It is also the least ratio of the squared sum of
/// the deviations from the margin to the sum of their squares, which no fewer epochs can reach.
const CONFIDENT_EPOCHS: u16 = 12;
/// From this many epochs, half of the deficit and weaker evidence make a submission clearly behind.
const LONG_EPOCHS: u16 = 24;
/// Under `rules = 2`, a trial skips this many epochs in which the leader fails.
pub(in crate::ledger) const EXCUSED_FAILURES: u8 = 3;

/// The most counted epochs that a trial can take once it is first in the queue.
#[must_use]
pub fn longest_trial(state: &State) -> u16 {
    let hold = state.hyperparameters().extensions.leader_rule().map_or(0, |rules| rules.hold);
    if state.rules() >= Rules::V4 {
        super::evidence::longest(hold)
    } else if state.rules() >= Rules::V3 {
        hold.saturating_mul(2)
    } else if state.rules() >= Rules::V2 {
        hold.saturating_add(EXCUSED_FAILURES.into())
    } else {
        hold
    }
}

/// What a verdict depends on, besides the state.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    /// Only the first trial may win.
    pub(super) is_first: bool,
    pub(super) hold: u16,
    /// The bound on one epoch's lead.
    pub(super) cap: i32,
}

/// Whether the submission has won; `None` while its trial goes on.
pub(super) fn verdict(state: &State, trial: &Submission, terms: Terms) -> Option<bool> {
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
