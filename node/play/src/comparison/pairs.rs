//! The scores that a comparison has collected, and what they show.

use std::collections::BTreeMap;

use ganglion_worker::{MadeTask, SCORE_ONE};
use serde::Serialize;

use super::interval::{Differences, Look};
use super::stopping::Stop;
use crate::distinct::{DistinctTasks, ItemId, TaskId, task_id};

/// How the user's entry compares with the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    BetterByMargin,
    /// It is better, and the interval contains the margin.
    Better,
    BetterBelowMargin,
    /// The interval contains 0.
    Chance,
    Same,
    Worse,
}

/// One of the two entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Side {
    Own,
    Other,
}

/// The two entries' scores on each distinct task, and in each round.
#[derive(Debug, Default)]
pub(super) struct Pairs {
    drawn: DistinctTasks,
    /// The sums of each task's scores in millionths, and how often it was run.
    tasks: BTreeMap<TaskId, ([i64; 2], u32)>,
    /// The mean difference in each round that counted.
    rounds: Vec<f64>,
    /// The number of tasks run, with their repeats.
    played: usize,
    /// Whether an entry's scores may depend on its load, so that a round's tasks share their luck.
    pub(super) varies_by_load: bool,
    /// The entry that was running when a round was dropped, and that round's number of tasks.
    pub(super) unfinished: Option<(Side, usize)>,
}

impl Pairs {
    pub(super) fn add(&mut self, tasks: &[MadeTask], scores: &[[i64; 2]]) {
        self.drawn.add(tasks);
        for (task, [own, other]) in tasks.iter().zip(scores) {
            let (sums, count) = self.tasks.entry(task_id(task)).or_default();
            *sums = [sums[0] + own, sums[1] + other];
            *count += 1;
        }
        if !scores.is_empty() {
            let lead: i64 = scores.iter().map(|[own, other]| own - other).sum();
            self.rounds.push(lead as f64 / SCORE_ONE as f64 / scores.len() as f64);
        }
        self.played += scores.len();
    }

    pub(super) fn has(&self, id: &TaskId) -> bool {
        self.tasks.contains_key(id)
    }

    /// Returns the number of tasks on which the interval rests. Variants of an item count once.
    pub(super) fn count(&self) -> usize {
        self.items().len()
    }

    /// Returns whether tasks with different inputs have been counted as one.
    pub(super) fn has_variants(&self) -> bool {
        self.count() < self.tasks.len()
    }

    pub(super) const fn played(&self) -> usize {
        self.played
    }

    /// Returns the number of rounds, if the interval depends on it.
    pub(super) fn loads(&self) -> Option<usize> {
        self.varies_by_load.then_some(self.rounds.len())
    }

    fn scores(&self) -> impl Iterator<Item = [f64; 2]> {
        let mean = |sum: i64, count: u32| sum as f64 / f64::from(count) / SCORE_ONE as f64;
        self.tasks.values().map(move |(sums, count)| sums.map(|sum| mean(sum, *count)))
    }

    /// Returns the mean score of the user's entry, and that of the other.
    pub(super) fn means(&self) -> [f64; 2] {
        let sum = |side: usize| self.scores().map(|pair| pair[side]).sum::<f64>();
        [0, 1].map(|side| sum(side) / self.tasks.len().max(1) as f64)
    }

    /// Returns the sums of the scores on each item's distinct tasks, and their number.
    fn items(&self) -> BTreeMap<ItemId, ([f64; 2], u32)> {
        let mut items = BTreeMap::<_, ([f64; 2], u32)>::new();
        for (task, [own, other]) in self.tasks.keys().zip(self.scores()) {
            let (sums, count) = items.entry(self.drawn.item(task)).or_default();
            *sums = [sums[0] + own, sums[1] + other];
            *count += 1;
        }
        items
    }

    /// Returns one pair of scores for each item, with the same means as the tasks have.
    ///
    /// A long secret may be a label that most tasks have, which must not count like a rare one. So
    /// an item's distance from the mean grows with its number of tasks, as in a cluster sample.
    fn item_scores(&self) -> Vec<[f64; 2]> {
        let items = self.items();
        let means = self.means();
        let usual_count = self.tasks.len() as f64 / items.len() as f64;
        let weighted = |(sums, count): ([f64; 2], u32)| {
            let distance =
                |side: usize| (sums[side] - means[side] * f64::from(count)) / usual_count;
            [0, 1].map(|side| means[side] + distance(side))
        };
        items.into_values().map(weighted).collect()
    }

    /// Returns the differences for an interval that is valid although the local run ended with
    /// `stop`.
    pub(super) fn differences(&self, stop: Stop) -> Differences {
        let look = if stop == Stop::Decided { Look::Early } else { Look::Last };
        let rounds = self.varies_by_load.then_some(&self.rounds[..]);
        Differences::new(&self.item_scores(), rounds, self.unfinished, look)
    }

    /// Compares the interval with 0 and with `margin`.
    pub(super) fn verdict(&self, stop: Stop, margin: f64) -> Verdict {
        let differences = self.differences(stop);
        if stop == Stop::SameFiles || self.tasks.values().all(|([own, other], _)| own == other) {
            Verdict::Same
        } else if differences.is_below(0.0) {
            Verdict::Worse
        } else if !differences.is_above(0.0) {
            Verdict::Chance
        } else if differences.is_above(margin) {
            Verdict::BetterByMargin
        } else if differences.is_below(margin) {
            Verdict::BetterBelowMargin
        } else {
            Verdict::Better
        }
    }
}
