//! Moving averages of miners' scores, and the weight vector that follows from them
//! (`docs/spec/tasks.md`, sections 4 and 5). Validators use this, and with cross-marking the ledger.

use crate::weights::max_upscale;

/// An average of 1; averages are in billionths.
pub const ONE: u64 = 1_000_000_000;
const MILLION: u64 = 1_000_000;

/// The average after one more round. `score` and `alpha` are in millionths, and count as at most 1.
#[must_use]
pub fn fold(average: u64, score: u64, alpha: u32) -> u64 {
    let alpha = u64::from(alpha).min(MILLION);
    let kept = average.saturating_mul(MILLION.saturating_sub(alpha)) / MILLION;
    // 10^6 * 10^6 / 10^3 = billionths.
    let added = alpha.saturating_mul(score.min(MILLION)) / 1_000;
    kept.saturating_add(added).min(ONE)
}

/// The weights for averages by uid: proportional to the average to the power `score_power`, and but
/// for rounding no larger than `limit` / 65535 of their sum. The largest is 65535; zeros are left out.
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

/// Cuts weights down until none is over its share. Each pass lowers the sum, so the share falls with
/// it; the number of passes is bounded, and a row that cannot be brought under the limit (too few
/// entries) becomes even.
fn cap(row: &mut [(u16, u64)], limit: u16) {
    if limit == u16::MAX {
        return;
    }
    for _ in 0..64 {
        let sum = row.iter().fold(0u128, |sum, entry| sum.saturating_add(entry.1.into()));
        let most = sum.saturating_mul(limit.into()) / 65_535;
        let most = u64::try_from(most).unwrap_or(u64::MAX);
        if row.iter().all(|entry| entry.1 <= most) {
            return;
        }
        if most == 0 {
            break;
        }
        for entry in row.iter_mut() {
            entry.1 = entry.1.min(most);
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
