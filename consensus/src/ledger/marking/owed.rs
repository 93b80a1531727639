//! The tasks that miners owe a validator below the median stake (`docs/spec/tasks.md`, "Small
//! validators"). Used by validators and, with cross-marking under `rules = 4`, by the ledger.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::Uid;

use super::super::state::State;
use super::importance::Importance;
use super::total;

/// One task, in the unit in which tasks are owed.
const TASK: u128 = 1_000_000;
/// A miner whose average is 1 % too high loses about this many percent of its score on the owed
/// tasks. Less would reward picking, and more would punish the noise of few answers.
const CORRECTION: u32 = 6;

/// A miner's scored answers before its first gap.
#[derive(Clone, Copy, Debug, Default)]
pub struct Prefix {
    /// The number of answers.
    pub answers: u32,
    /// The sum of their scores, in millionths.
    pub sum: u64,
}

impl Prefix {
    /// Adds up scores in millionths, in the order of their tasks, until one is missing.
    #[must_use]
    pub fn of(scores: impl Iterator<Item = Option<u64>>) -> Self {
        scores.map_while(|score| score).fold(Self::default(), |prefix, score| Self {
            answers: prefix.answers.saturating_add(1),
            sum: prefix.sum.saturating_add(score),
        })
    }
}

/// Scores miners on the part of a batch that they owe one validator.
#[derive(Debug)]
pub struct Owed {
    /// In millionths of a task.
    tasks: u128,
    /// The miners whose share of the validator's weights exceeds their share of the pay, with the
    /// ratio of the second to the first as a numerator and a denominator.
    overrated: BTreeMap<Uid, (u128, u128)>,
    /// The power of that ratio by which such a miner's score is multiplied.
    exponent: u32,
}

impl Owed {
    /// Returns `None` if the validator is owed the whole batch.
    #[must_use]
    pub fn to(state: &State, validator: Uid) -> Option<Self> {
        let tasks = owed_tasks(state, validator, median_stake(state))?;
        let pay = Importance::of(state);
        let rated = state.weights(validator).iter().filter_map(|(miner, weight)| {
            let miner = Uid::new(*miner);
            Some((miner, u64::from(*weight), *pay.by_miner.get(&miner)?))
        });
        let all_weights = total(rated.clone().map(|(_, weight, _)| weight));
        let overrated = rated.filter_map(|(miner, weight, paid)| {
            let paid = all_weights.saturating_mul(paid.into());
            let weight = pay.total.saturating_mul(weight.into());
            (paid < weight).then_some((miner, (paid, weight)))
        });
        let exponent = CORRECTION.div_ceil(state.manifest.task.score_power.max(1));
        Some(Self { tasks, overrated: overrated.collect(), exponent })
    }

    /// Returns a miner's score on the owed tasks, in millionths. It counts if it is above the mean
    /// over the whole batch. `average` is the miner's average before this round, in billionths.
    #[must_use]
    pub fn score(&self, miner: Uid, prefix: Prefix, average: u64) -> u64 {
        let usual = u128::from(average / 1_000);
        let answered = TASK.saturating_mul(prefix.answers.into());
        // Nobody can answer a fraction of a task, so a missing fraction leaves the average as it is.
        let missing = self.tasks.saturating_sub(answered);
        let assumed = if missing < TASK { missing.saturating_mul(usual) } else { 0 };
        let sum = TASK.saturating_mul(prefix.sum.into()).saturating_add(assumed);
        let score = sum.checked_div(answered.max(self.tasks)).unwrap_or(0);

        // A miner that stops before its first wrong answer would otherwise look perfect.
        let (paid, weight) = self.overrated.get(&miner).copied().unwrap_or((1, 1));
        let lower = |score: u128, _| score.saturating_mul(paid).checked_div(weight).unwrap_or(0);
        u64::try_from((0..self.exponent).fold(score, lower)).unwrap_or(0)
    }
}

/// The number of whole tasks owed to each member that is below the median stake.
pub(super) fn whole_tasks(state: &State) -> BTreeMap<Uid, usize> {
    let median = median_stake(state);
    let whole = |uid| usize::try_from(owed_tasks(state, uid, median)? / TASK).ok();
    state.active_members().filter_map(|(uid, _)| Some((uid, whole(uid)?))).collect()
}

fn owed_tasks(state: &State, validator: Uid, median: u64) -> Option<u128> {
    let stake = Some(state.participant(validator)?.stake.get()).filter(|stake| *stake < median)?;
    let batch = TASK.saturating_mul(state.manifest.task.batch_size.into());
    batch.saturating_mul(stake.into()).checked_div(median.into())
}

/// The highest stake that members with over half of the active stake reach. Those below it are a
/// minority, so they cannot set Yuma's consensus.
fn median_stake(state: &State) -> u64 {
    let mut stakes: Vec<u64> = state.active_members().map(|(_, stake)| stake).collect();
    stakes.sort_unstable_by_key(|stake| Reverse(*stake));
    let half = total(stakes.iter().copied()) / 2;
    let mut reached = 0_u128;
    let median = stakes.into_iter().find(|stake| {
        reached = reached.saturating_add((*stake).into());
        reached > half
    });
    median.unwrap_or(0)
}
