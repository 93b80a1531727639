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
    /// For each miner with a weight, its share of the pay divided by its share of the validator's
    /// weights, as a numerator and a denominator.
    ratios: BTreeMap<Uid, (u128, u128)>,
    /// The power of that ratio by which the miner's score is multiplied.
    exponent: u32,
    /// The part of their batches that the active members are owed, averaged by stake, in millionths.
    owed_part: u128,
}

impl Owed {
    /// Returns `None` if the validator is owed the whole batch.
    #[must_use]
    pub fn to(state: &State, validator: Uid) -> Option<Self> {
        let median = median_stake(state);
        let tasks = owed_tasks(state, validator, median)?;

        let pay = Importance::of(state);
        let rated = state.weights(validator).iter().filter_map(|(miner, weight)| {
            let miner = Uid::new(*miner);
            Some((miner, u64::from(*weight), *pay.by_miner.get(&miner)?))
        });
        let all_weights = total(rated.clone().map(|(_, weight, _)| weight));
        let ratios = rated.filter_map(|(miner, weight, paid)| {
            let paid = all_weights.saturating_mul(paid.into());
            let weight = pay.total.saturating_mul(weight.into());
            (weight > 0).then_some((miner, (paid, weight)))
        });
        let exponent = CORRECTION.div_ceil(state.manifest.task.score_power.max(1));
        Some(Self {
            tasks,
            ratios: ratios.collect(),
            exponent,
            owed_part: owed_part(state, median),
        })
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
        u64::try_from(self.corrected(miner, score)).unwrap_or(0)
    }

    /// Lowers a score as the validator's weight for the miner nears or exceeds the miner's pay. A
    /// miner that stops before its first wrong answer would otherwise look perfect.
    fn corrected(&self, miner: Uid, score: u128) -> u128 {
        let Some(&(paid, weight)) = self.ratios.get(&miner) else { return score };

        // Many small validators together raise the pay that they compare with, so they aim lower.
        let mut corrected = score.saturating_mul(self.owed_part.saturating_pow(2)) / TASK / TASK;
        for _ in 0..self.exponent {
            corrected = corrected.saturating_mul(paid).checked_div(weight).unwrap_or(0).min(score);
        }
        corrected
    }
}

fn owed_part(state: &State, median: u64) -> u128 {
    let mut sum = 0_u128;
    for (_, stake) in state.active_members() {
        let part = TASK.saturating_mul(stake.min(median).into()).checked_div(median.into());
        sum = sum.saturating_add(part.unwrap_or(0).saturating_mul(stake.into()));
    }
    sum.checked_div(total(state.active_members().map(|(_, stake)| stake))).unwrap_or(0)
}

/// The number of whole tasks owed to each member that is below the median stake.
pub(super) fn whole_tasks(state: &State) -> BTreeMap<Uid, usize> {
    let median = median_stake(state);
    let whole = state.active_members().filter_map(|(uid, _)| {
        let tasks = owed_tasks(state, uid, median)? / TASK;
        Some((uid, usize::try_from(tasks).ok()?))
    });
    whole.collect()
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
