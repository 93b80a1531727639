//! The verdicts from rules 4 on (`docs/spec/competitions.md`, "Trials"), with the specification's symbols.

use std::collections::BTreeMap;

use ganglion_types::proto::Tally;

use super::count::Count;
use super::step::{Evaluation, Step};
use super::{comparisons, monotone};

const ONE: i128 = 1_000_000;

/// What one validator's tally shows.
struct Opinion {
    exceeds_margin: bool,
    /// The highest ratios at which the challenger is ahead and behind; 0 if it is not.
    ahead: i128,
    behind: i128,
}

fn opinion(step: &Step, tally: &Tally, unproven_score: u32) -> Opinion {
    let hold = i128::from(step.before.payout().hold);
    let [n, c, l, q] =
        [tally.epochs.into(), tally.own, tally.leader, tally.squares].map(i128::from);
    let d = c - l;
    let v = (n * q - d * d) / (n - 1).max(1);

    let b = l.max(n * i128::from(unproven_score));
    let mut m = i128::from(step.margin());
    if b >= n {
        m = m.min((10 * m).min(ONE / 2) * (ONE - b / n) / (b / n));
    }
    let g = (b * (ONE + m) / ONE).max(n * i128::from(step.least_score()) - 1) - l;

    let r = (5 * l / n).max((50 * c / n).min(3 * ONE));
    let has_reserve = step.incumbent().is_none() || 16 * hold * d >= r * (16 * hold - n);
    let is_ahead = d > g && (d - g).pow(2) >= 3 * v && has_reserve;

    let x = g.max((2 * (hold / 4).max(18) * q * n / (16 * hold.max(48))).isqrt()) - d;
    let is_behind = x >= 0 && ((n >= 4 && x * n * n > 8 * l) || n >= (4 * hold).max(12));
    Opinion {
        exceeds_margin: d > g,
        ahead: if is_ahead { d * d / q } else { 0 },
        behind: if is_behind { (x * x).checked_div(v).unwrap_or(i128::MAX) } else { 0 },
    }
}

/// Returns the totals of `uid`'s trial after this epoch, and its verdict. `unproven` is the highest
/// unproven score of the entries before it that lost in this epoch, and is updated.
pub(super) fn judge(
    step: &Step,
    evaluations: &BTreeMap<u32, Evaluation>,
    uid: u32,
    is_first: bool,
    unproven: &mut u32,
) -> (Count, Option<bool>) {
    let mut count = comparisons::count(step, evaluations, uid);
    let gap = i128::from(*unproven) - i128::from(step.before.submissions[&uid].previous_score);
    if gap * ONE > i128::from(*unproven) * i128::from(step.margin()) {
        count.unproven_score = count.unproven_score.max(*unproven);
    }
    let to_beat = step.incumbent().map_or(0, |_| count.unproven_score);
    let who = |holds: &dyn Fn(Opinion) -> bool| {
        let uids = count.validators_where(|tally| holds(opinion(step, tally, to_beat)));
        uids.collect::<Vec<_>>().into_iter()
    };

    let view = &step.before;
    let hold = view.payout().hold;
    let scores = count.scores.unwrap_or_default();
    let is_held = count.epochs >= hold;
    let is_over = count.epochs >= 16 * hold.max(48);
    let has_margin = |tally: &Tally| {
        if view.has_rules_5() {
            monotone::excess(step, tally, 0) > 0
        } else {
            opinion(step, tally, 0).exceeds_margin
        }
    };
    let is_clear = if view.has_rules_5() {
        view.is_quorum(count.validators_where(|tally| tally.rounds_won >= 12 && has_margin(tally)))
    } else {
        view.is_quorum(who(&|one| one.ahead >= 12))
    };
    let (passes, fails) = if step.incumbent().is_some() && view.has_rules_5() {
        let (passes, is_behind) = monotone::against_leader(step, &count);
        (passes, is_behind || is_over)
    } else if step.incumbent().is_some() {
        let record = view.lead.leader.as_ref().and_then(|reign| reign.scores).unwrap_or_default();
        let is_early = is_clear && scores.own > record.own && count.epochs <= hold.max(48);
        let is_ahead = view.is_majority(who(&|one| one.ahead >= (hold / 4).max(18).into()));
        let bar = if count.epochs < 4 * hold.max(48) { 0 } else { to_beat };
        let behind = |k| count.validators_where(move |tally| opinion(step, tally, bar).behind >= k);
        let is_behind = view.is_quorum(behind(7)) || (is_held && view.is_majority(behind(14)));
        (is_early || (is_held && is_ahead), is_behind || is_over)
    } else if is_held {
        (scores.own > 0 && scores.own >= step.least_score(), true)
    } else {
        let zeros = count.validators_where(|tally| tally.epochs >= 12 && tally.own == 0);
        (is_clear, view.is_quorum(zeros))
    };
    if passes {
        return (count, is_first.then_some(true));
    }

    let above_margin = count.validators_where(has_margin);
    let is_unproven = view.is_majority(above_margin) || (is_over && scores.lead > Some(0));
    if fails && is_unproven {
        *unproven = (*unproven).max(scores.own);
    }
    (count, fails.then_some(false))
}
