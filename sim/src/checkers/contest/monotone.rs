//! The tallies and verdicts of rules 5 (`docs/spec/competitions.md`, "Trials"), with the
//! specification's symbols.

use ganglion_types::proto::Tally;

use super::count::Count;
use super::step::Step;

const ONE: i128 = 1_000_000;

/// `T(x, n)`.
fn bar(step: &Step, x: i128, n: i128) -> i128 {
    let m = i128::from(step.margin());
    let with_margin = x + (m * x / ONE).min((10 * m).min(ONE / 2) * (n * ONE - x) / ONE);
    with_margin.max(n * i128::from(step.least_score()) - 1)
}

pub(super) fn add_round(step: &Step, tally: &mut Tally, own: u64, leader: u64) {
    tally.squares += leader.saturating_sub(own).pow(2);
    tally.rounds_won += u32::from(i128::from(own) > bar(step, leader.into(), 1));
    tally.rounds_lost += u32::from(own < leader);
}

/// `E`.
pub(super) fn excess(step: &Step, tally: &Tally, unproven_score: u32) -> i128 {
    let n = i128::from(tally.epochs);
    let to_beat = i128::from(tally.leader).max(n * i128::from(unproven_score));
    i128::from(tally.own) - bar(step, to_beat, n)
}

/// Returns whether a challenger passes, and whether it otherwise loses before the deadline.
pub(super) fn against_leader(step: &Step, count: &Count) -> (bool, bool) {
    let view = &step.before;
    let hold = i128::from(view.payout().hold);
    let ahead = |k: i128| {
        count.validators_where(move |tally| {
            let [n, u, b] = [tally.epochs, tally.rounds_won, tally.rounds_lost].map(i128::from);
            let [c, l, f] = [tally.own, tally.leader, tally.squares].map(i128::from);
            let e = excess(step, tally, count.unproven_score);
            let w = k.max(hold / 4);
            let reserve = (3 * ONE * n).min(hold.max(16) * c) * (16 * hold - n).max(0);
            let is_enough = e > 0 && e * e >= 8 * f && (c - l) * 16 * hold * n >= reserve;
            let is_often = u > b && (u - b).pow(2) >= w * (u + b);
            n >= hold && is_enough && (is_often || (e >= w * ONE && e * e >= 4 * w * f))
        })
    };
    let behind = |k: i128, is_old: bool| {
        count.validators_where(move |tally| {
            let [n, u, b] = [tally.epochs, tally.rounds_won, tally.rounds_lost].map(i128::from);
            let never_wins = u == 0 && n >= (4 * hold).max(12);
            excess(step, tally, 0) <= 0 && (16 * (u - b + k) <= n || never_wins || is_old)
        })
    };

    let is_old = i128::from(count.epochs) >= 4 * hold.max(48);
    let passes = view.is_quorum(ahead(16)) || view.is_majority(ahead(22));
    (passes, view.is_quorum(behind(8, is_old)) || view.is_majority(behind(16, false)))
}
