//! Moving averages of miners' scores, and the weight vector derived from them
//! (`docs/spec/tasks.md`, sections 4 and 5). Used by validators and, with cross-marking, by the
//! ledger.

use crate::weights::max_upscale;

/// The value that represents an average of 1. Averages are in billionths.
pub const ONE: u64 = 1_000_000_000;
const MILLION: u64 = 1_000_000;

/// Returns the exponential moving average after one more round. `score` and `alpha` are in
/// millionths, and are clamped to 1.
#[must_use]
pub fn fold(average: u64, score: u64, alpha: u32) -> u64 {
    let alpha = u64::from(alpha).min(MILLION);
    let kept = average.saturating_mul(MILLION.saturating_sub(alpha)) / MILLION;
    // 10^6 * 10^6 / 10^3 = billionths.
    let added = alpha.saturating_mul(score.min(MILLION)) / 1_000;
    kept.saturating_add(added).min(ONE)
}

/// Converts `(uid, average)` pairs to a weight vector. Weights are proportional to the average
/// raised to `score_power`. Apart from rounding, none exceeds `limit` / 65535 of their sum. The
/// largest weight is 65535, and zero weights are omitted.
#[must_use]
pub fn weights(
    averages: impl Iterator<Item = (u16, u64)>,
    score_power: u32,
    limit: u16,
) -> Vec<(u16, u16)> {
    let mut row: Vec<(u16, u64)> = averages
        .map(|(uid, average)| (uid, power(average, score_power)))
        .filter(|entry| entry.1 > 0)
        .collect();
    row.sort_unstable();
    cap(&mut row, limit);
    let mut row = max_upscale(&row);
    row.retain(|entry| entry.1 > 0);
    row
}

/// `(average / 10^9) ^ power * 10^9`, rounded toward zero at each step.
fn power(average: u64, power: u32) -> u64 {
    (1..power).fold(average, |value, _| {
        let wide = u128::from(value).saturating_mul(average.into());
        let wide = wide.checked_div(ONE.into()).unwrap_or(0);
        u64::try_from(wide).unwrap_or(u64::MAX)
    })
}

const CAP_PASSES: usize = 64;

/// Clips the weights until none exceeds `limit` / 65535 of their sum. Clipping lowers the sum and
/// thus the cap, so it is repeated, at most [`CAP_PASSES`] times. If the limit is still not met,
/// for example because there are too few entries, all weights are made equal.
fn cap(row: &mut [(u16, u64)], limit: u16) {
    if limit == u16::MAX {
        return;
    }

    for _ in 0..CAP_PASSES {
        let sum = row.iter().fold(0u128, |sum, entry| sum.saturating_add(entry.1.into()));
        let maximum = sum.saturating_mul(limit.into()) / 65_535;
        let maximum = u64::try_from(maximum).unwrap_or(u64::MAX);
        if row.iter().all(|entry| entry.1 <= maximum) {
            return;
        }
        if maximum == 0 {
            break;
        }
        for entry in row.iter_mut() {
            entry.1 = entry.1.min(maximum);
        }
    }

    for entry in row {
        entry.1 = 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_weight_is_over_its_limit() {
        let mut row = vec![(0, 1_000_000), (1, 10), (2, 10)];
        cap(&mut row, 32_767);
        let sum = row.iter().fold(0u64, |sum, entry| sum + entry.1);
        assert!(row.iter().all(|entry| entry.1 * 65_535 <= 32_767 * sum + 65_535), "{row:?}");
    }
}
