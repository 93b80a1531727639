//! Measures how far a marker's scores are from their author's.

use std::collections::BTreeMap;

use super::{fraction, total};

/// The units of a distance in one score step. The fine unit lets small sums decay evenly.
const UNIT: u64 = 256;
/// The largest common offset between two lines that is ignored, in score steps: a score of 0.1.
const OFFSET_MAX: i16 = 25;

/// One miner's answer to one task, which both validators have scored.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cell {
    /// The miner's column in the author's sheet.
    pub(super) miner: usize,
    pub(super) importance: u64,
    /// The author's score minus the mark.
    pub(super) miss: i16,
    /// The author's score of another task minus the mark.
    pub(super) chance: i16,
}

/// The distances of marks from their author's lines, in 1/256 of a score step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Distances {
    /// From the lines of the same tasks.
    pub miss: u64,
    /// From the lines of other tasks, which is what guessing would achieve.
    pub chance: u64,
}

impl Distances {
    /// Measures the cells of each marked task, and counts all miners alike.
    pub(super) fn of_all(tasks: &[Vec<Cell>]) -> Self {
        Self::measured(|difference| {
            let lines = tasks.iter().map(|cells| cells.iter().map(difference).collect());
            lines.map(line_distance).fold(0, u64::saturating_add).saturating_mul(UNIT)
        })
    }

    /// Measures them only for the closest miners that have half of the pay.
    ///
    /// A miner can send one validator answers that score differently each time, such as a program that
    /// fails at random. A minority of such miners is left out. Both distances choose their own miners, so a guess
    /// still gets a `miss` as large as its `chance`.
    pub(super) fn of_majority(tasks: &[Vec<Cell>]) -> Self {
        Self::measured(|difference| majority_distance(tasks, difference))
    }

    fn measured(distance: impl Fn(fn(&Cell) -> i16) -> u64) -> Self {
        Self { miss: distance(|cell| cell.miss), chance: distance(|cell| cell.chance) }
    }

    /// Returns `1 − miss / chance` out of 65535, at least 0; `None` while both are 0.
    pub(super) fn agreement(self) -> Option<u16> {
        fraction(self.chance.saturating_sub(self.miss).into(), self.chance.max(self.miss).into())
    }
}

/// The distance between two lines of scores, given their `differences`. It ignores a common offset
/// and the largest eighth of the differences.
///
/// Ignoring the offset tolerates a stricter judge. The offset is limited, because any two lines
/// with a single miner differ only by an offset. The trimming keeps a few miners, whose answers
/// judges score at random, from making honest validators disagree.
fn line_distance(mut differences: Vec<i16>) -> u64 {
    let count = differences.len();
    if count == 0 {
        return 0;
    }

    let median = *differences.select_nth_unstable(count / 2).1;
    let offset = median.clamp(-OFFSET_MAX, OFFSET_MAX);
    let mut terms: Vec<u16> =
        differences.iter().map(|difference| difference.abs_diff(offset)).collect();

    let kept = count.saturating_sub(count / 8);
    if kept < count {
        terms.select_nth_unstable(kept);
    }
    terms.iter().take(kept).fold(0, |sum, term| sum.saturating_add((*term).into()))
}

/// Adds up each miner's distances over the tasks, and returns their mean in the closer half of the pay.
///
/// No offset is ignored here. A miner with half of the pay would be its own offset, and any guess of
/// its scores within 0.1 would pass.
fn majority_distance(tasks: &[Vec<Cell>], difference: fn(&Cell) -> i16) -> u64 {
    let mut miners: BTreeMap<usize, (u64, u64)> = BTreeMap::new();
    for cell in tasks.iter().flatten() {
        let (distance, _) = miners.entry(cell.miner).or_insert((0, cell.importance));
        *distance = distance.saturating_add(difference(cell).unsigned_abs().into());
    }
    let mut closest = Vec::from_iter(miners.into_values());
    closest.sort_unstable();

    let half = total(closest.iter().map(|(_, importance)| *importance)).div_ceil(2);
    let mut needed = half;
    let mut sum = 0_u128;
    for (distance, importance) in closest {
        let weight = needed.min(importance.into());
        needed = needed.saturating_sub(weight);
        sum = sum.saturating_add(weight.saturating_mul(distance.into()));
    }
    let mean = sum.saturating_mul(UNIT.into()).checked_div(half).unwrap_or(0);
    u64::try_from(mean).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_ignores_a_small_common_offset_and_the_largest_eighth() {
        assert_eq!(line_distance(vec![]), 0);
        assert_eq!(line_distance(vec![-25; 5]), 0);
        assert_eq!(line_distance(vec![250]), 225);
        assert_eq!(line_distance(vec![0, 10, -250]), 260);
        assert_eq!(line_distance(vec![0, 0, 250, 0, 0, 0, 0]), 250);
        assert_eq!(line_distance(vec![0, 0, 250, 0, 0, 0, -3, 0]), 3);
    }

    /// The majority's miss in score steps, for miners with this pay and these misses in each task.
    fn miss(pay: &[u64], tasks: &[&[i16]]) -> u64 {
        let cell = |(miner, miss): (usize, &i16)| Cell {
            miner,
            importance: pay[miner],
            miss: *miss,
            chance: 0,
        };
        let cells = |misses: &&[i16]| misses.iter().enumerate().map(cell).collect();
        Distances::of_majority(&Vec::from_iter(tasks.iter().map(cells))).miss / UNIT
    }

    #[test]
    fn miners_with_under_half_of_the_pay_are_left_out() {
        assert_eq!(miss(&[51, 49, 0, 0], &[&[0, 250, 250, 250], &[0, -250, -20, -20]]), 0);
        assert_eq!(miss(&[0, 0], &[&[250, 0]]), 0);
        assert_eq!(miss(&[], &[&[]]), 0);
    }

    #[test]
    fn a_close_guess_of_a_steady_leaders_scores_is_a_miss() {
        assert_eq!(miss(&[55, 25, 20], &[&[10, 90, -120], &[-15, 60, 130]]), 25);
    }

    #[test]
    fn misses_of_different_miners_in_different_tasks_add_up() {
        // Two thirds of the pay miss by 240, so they make up a third of the closer half.
        assert_eq!(miss(&[2, 2, 2], &[&[240, 0, 0], &[0, 240, 0]]), 80);
    }
}
