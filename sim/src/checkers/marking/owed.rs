//! Recomputes what miners owe a small validator under rules 4 (`docs/spec/tasks.md`, "Small
//! validators").

use super::Step;
use super::sheets::MILLION;

fn stakes(step: &Step<'_>) -> Vec<u128> {
    step.now.active(step.epoch).into_values().map(u128::from).collect()
}

fn median(stakes: &[u128]) -> Option<u128> {
    let reaching = |least: u128| stakes.iter().filter(|stake| **stake >= least).sum::<u128>();
    stakes.iter().copied().filter(|stake| 2 * reaching(*stake) > reaching(0)).max()
}

/// Multiplies a score by `c²`.
fn discounted(step: &Step<'_>, score: u64) -> u128 {
    let million = u128::from(MILLION);
    let stakes = stakes(step);
    let median = median(&stakes).unwrap_or(1);
    let parts = stakes.iter().map(|stake| stake * (million * stake / median).min(million));
    let part = parts.sum::<u128>() / stakes.iter().sum::<u128>();
    u128::from(score) * part * part / (million * million)
}

/// The tasks owed to a validator, in millionths; `None` if it is owed all.
pub(super) fn tasks(step: &Step<'_>, validator: u32) -> Option<u64> {
    let median = median(&stakes(step))?;
    let stake = u128::from(step.now.participants.get(&validator)?.stake);
    let batch = u128::from(MILLION * u64::from(step.task.batch_size));
    (step.now.extensions().rules >= 4 && stake < median).then(|| (batch * stake / median) as u64)
}

/// The whole tasks owed to a validator in comparisons.
pub(super) fn whole_tasks(step: &Step<'_>, validator: u32) -> u64 {
    match tasks(step, validator) {
        Some(owed) if step.now.active(step.epoch).contains_key(&validator) => owed / MILLION,
        _ => step.task.batch_size.into(),
    }
}

/// A miner's score on the owed tasks, given its scores before the first gap and its old average.
pub(super) fn score(step: &Step<'_>, validator: u32, miner: u32, first: &[u64], old: u64) -> u64 {
    let Some(owed) = tasks(step, validator) else { return 0 };
    let count = first.len() as u64;
    let fraction = if count == owed / MILLION { owed % MILLION } else { 0 };
    let sum = first.iter().sum::<u64>() * MILLION + fraction * (old / 1_000);
    let score = sum / owed.max(count * MILLION).max(1);

    let payments = step.now.payments();
    let weights = step.now.weights.get(&validator);
    let weight = |miner: &u32| u128::from(*weights.and_then(|row| row.get(miner)).unwrap_or(&0));
    let paid = u128::from(payments[&miner]) * payments.keys().map(weight).sum::<u128>();
    let rated = weight(&miner) * u128::from(payments.values().sum::<u64>());
    if rated == 0 {
        return score;
    }
    let times = 0..6_u32.div_ceil(step.task.score_power);
    times.fold(discounted(step, score), |value, _| (value * paid / rated).min(score.into())) as u64
}
