//! A confidence interval for the mean of paired differences in score.
//!
//! Student's interval trusts the variance that it has seen. It would therefore favour an entry that
//! is often slightly better and rarely much worse, until the first bad task appears. This interval
//! uses the empirical likelihood instead, and adds one imagined task that goes as badly as it can.
//!
//! The likelihood ratio against a mean `m` is also the most that a gambler could have won by betting
//! a fixed share of their money on each difference exceeding `m`. If the mean is `m`, the bets are
//! fair and large winnings are rare at any time, which gives the bound for repeated looks
//! (Orabona and Jun, "Tight concentrations and confidence sequences from the regret of universal
//! portfolio", 2024).
//!
//! If scores vary from load to load, a round's tasks are not independent. A mean is then ruled out
//! only if Student's test on the rounds' means rules it out too.
//!
//! The chance of an error in each direction is divided: 0.5 % for all looks during the comparison,
//! whose bound holds however often one looks, and 2 % for one last look if the comparison ends for
//! another reason.

use super::pairs::Side;

/// The chance that any of the early looks is wrong in one direction. The last look has 2 %, so the
/// whole comparison is wrong in each direction at most 2.5 % of the time.
const EARLY_ERROR: f64 = 0.005;
/// The standard normal quantile for the last look's 2 %.
const LAST_QUANTILE: f64 = 2.054;
/// Each bisection halves its range this often.
const HALVINGS: u32 = 24;

/// When the differences are examined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Look {
    /// After any round, in order to stop if the result is clear.
    Early,
    /// Once, at a time that did not depend on the scores.
    Last,
}

impl Look {
    /// Returns the log-likelihood ratio that rules a mean out, after `count` observations.
    fn threshold(self, count: usize) -> f64 {
        match self {
            Self::Early => (2.0 * (count as f64 + 1.0).sqrt() / EARLY_ERROR).ln(),
            Self::Last => LAST_QUANTILE.powi(2) / 2.0,
        }
    }

    /// Returns how many rounds Student's test needs. Fewer can agree closely by chance.
    const fn rounds_min(self) -> usize {
        match self {
            Self::Early => 8,
            Self::Last => 4,
        }
    }
}

/// Returns Student's interval for the mean of `rounds`, which is endless if they are too few.
fn interval_of_rounds(rounds: &[f64], look: Look) -> [f64; 2] {
    if rounds.len() < look.rounds_min() {
        return [f64::NEG_INFINITY, f64::INFINITY];
    }
    let count = rounds.len() as f64;
    let freedom = count - 1.0;
    let mean = rounds.iter().sum::<f64>() / count;
    let variance = rounds.iter().map(|round| (round - mean).powi(2)).sum::<f64>() / freedom;

    // Wallace's approximation (1959) turns a normal quantile into Student's. Both are squared here.
    let correction = (8.0 * freedom + 3.0) / (8.0 * freedom + 1.0);
    let normal = 2.0 * look.threshold(rounds.len()) * correction.powi(2);
    let student = freedom * (normal / freedom).exp_m1();
    let radius = (student * variance / count).sqrt();
    [mean - radius, mean + radius]
}

/// The differences between two entries' scores, one for each task.
#[derive(Clone, Debug)]
pub(crate) struct Differences {
    values: Vec<f64>,
    /// The largest difference that a task is assumed to be able to make.
    range: f64,
    /// The log-likelihood ratio that rules a mean out.
    threshold: f64,
    /// The means that the rounds do not rule out, if scores vary from load to load.
    by_rounds: Option<[f64; 2]>,
    unfinished: Option<(Side, usize)>,
}

impl Differences {
    /// Takes pairs of scores, of which there must be at least one. Only weighted ones lie outside 0
    /// to 1. `rounds` has each round's mean difference, if scores vary from load to load.
    /// `unfinished` names the entry that held up a dropped round, and that round's number of tasks.
    pub(crate) fn new(
        pairs: &[[f64; 2]],
        rounds: Option<&[f64]>,
        unfinished: Option<(Side, usize)>,
        look: Look,
    ) -> Self {
        // With a range of 1, no number of tasks could separate entries whose scores are all tiny.
        let reach = |[own, other]: &[f64; 2]| own.max(*other).max((own - other).abs());
        let highest = pairs.iter().map(reach).fold(0.0, f64::max);
        Self {
            values: pairs.iter().map(|[own, other]| own - other).collect(),
            range: if highest > 0.0 { highest } else { 1.0 },
            threshold: look.threshold(pairs.len()),
            by_rounds: rounds.map(|rounds| interval_of_rounds(rounds, look)),
            unfinished,
        }
    }

    /// Returns whether the whole interval lies above `mean`.
    pub(super) fn is_above(&self, mean: f64) -> bool {
        self.by_rounds.is_none_or(|[low, _]| low > mean) && self.rules_out(mean, Side::Own)
    }

    /// Returns whether the whole interval lies below `mean`.
    pub(super) fn is_below(&self, mean: f64) -> bool {
        self.by_rounds.is_none_or(|[_, high]| high < mean) && self.rules_out(mean, Side::Other)
    }

    /// Returns the lowest and the highest mean that are not ruled out.
    pub(crate) fn interval(&self) -> [f64; 2] {
        let low = bisect(-self.range, self.range, |mean| self.is_above(mean));
        let high = bisect(-self.range, self.range, |mean| !self.is_below(mean));
        [low.max(-1.0), high.min(1.0)]
    }

    /// Bets that the differences are more in favour of `side` than `mean` is.
    fn rules_out(&self, mean: f64, side: Side) -> bool {
        let sign = if side == Side::Own { 1.0 } else { -1.0 };
        let worst_loss = self.range + sign * mean;
        if worst_loss <= 0.0 {
            return true;
        }

        // An entry that hangs would score 0, so it must not gain from the round being dropped.
        let dropped = self.unfinished.filter(|(slow, _)| *slow == side);
        let imagined = 1 + dropped.map_or(0, |(_, tasks)| tasks);

        // Each return is relative to the stake, all of which an imagined task loses.
        let returns = self.values.iter().map(|value| sign * (value - mean) / worst_loss);
        let returns: Vec<f64> = returns.chain(std::iter::repeat_n(-1.0, imagined)).collect();
        let slope = |share: f64| returns.iter().map(|it| it / (1.0 + share * it)).sum::<f64>();
        if slope(0.0) <= 0.0 {
            return false;
        }
        let best_share = bisect(0.0, 1.0, |share| slope(share) > 0.0);
        returns.iter().map(|it| (best_share * it).ln_1p()).sum::<f64>() > self.threshold
    }
}

/// Finds the point between `low` and `high` at which `holds` stops being true.
fn bisect(mut low: f64, mut high: f64, holds: impl Fn(f64) -> bool) -> f64 {
    for _ in 0..HALVINGS {
        let middle = f64::midpoint(low, high);
        if holds(middle) {
            low = middle;
        } else {
            high = middle;
        }
    }
    f64::midpoint(low, high)
}
