//! Activity, stake and permits (`docs/spec/yuma.md`, "Activity" to "Active stake").

use super::fixed::{Q, normalise};
use super::input::{EpochInput, YumaError};

/// Whether each uid has set weights within the activity cutoff.
pub(super) fn activity(input: &EpochInput<'_>) -> Vec<bool> {
    let cutoff = input.parameters.activity_cutoff;
    input.last_update.iter().map(|at| at.saturating_add(cutoff) >= input.current_block).collect()
}

/// Each uid's share of the total stake weight. Stakes below the threshold count as zero, except the
/// owner's.
pub(super) fn normalised(input: &EpochInput<'_>) -> Result<Vec<Q>, YumaError> {
    let mut stake = Vec::with_capacity(input.stake.len());
    let mut fractions = input.stake_frac.unwrap_or_default().iter();
    let mut sum = 0_u128;
    for (uid, whole) in (0..input.n).zip(input.stake) {
        let wide = (u128::from(*whole) << 64) | u128::from(fractions.next().copied().unwrap_or(0));
        let wide = wide.min(STAKE_MAX);
        let counts =
            input.is_owner(uid) || wide >> 64 >= u128::from(input.parameters.stake_threshold);
        let counted = if counts { wide } else { 0 };
        stake.push(counted);

        // Each term is below 2^127, and the loop fails as soon as the sum reaches 2^127, so the sum
        // cannot overflow.
        sum = sum.saturating_add(counted);
        if sum > STAKE_MAX {
            return Err(YumaError::StakeOverflow);
        }
    }
    Ok(stake.into_iter().map(|part| share(part, sum)).collect())
}

/// Largest I64F64, 2^63 - 2^-64.
const STAKE_MAX: u128 = u128::MAX >> 1;

/// `part / whole` in units of 2^-32, rounded down; zero if both are zero.
///
/// The shifted dividend needs up to 159 bits, so this uses long division, unless the divisor can be
/// shifted exactly instead, as it can for integer stakes.
fn share(part: u128, whole: u128) -> Q {
    if part == 0 {
        return 0;
    }
    if whole.trailing_zeros() >= 32 {
        let quotient = part.checked_div(whole >> 32).unwrap_or(0);
        return u64::try_from(quotient).unwrap_or(0);
    }

    let (mut quotient, mut remainder) = if part < whole { (0, part) } else { (1, 0) };
    for _ in 0..32 {
        // The remainder is below the divisor and that below 2^127, so doubling fits.
        remainder <<= 1;
        quotient <<= 1;
        if remainder >= whole {
            remainder = remainder.wrapping_sub(whole);
            quotient |= 1;
        }
    }
    quotient
}

/// Assigns the next epoch's permits to the uids with the most stake, and to the owner. On a tie,
/// the higher uid wins.
pub(super) fn permits(input: &EpochInput<'_>, stake: &[Q]) -> Vec<bool> {
    let mut permits: Vec<bool> = stake.iter().map(|stake| *stake != 0).collect();

    // Uids without stake rank lowest and have no permit to lose.
    let mut ranked: Vec<(Q, usize)> =
        stake.iter().copied().zip(0..).filter(|(stake, _)| *stake > 0).collect();
    let surplus = ranked.len().saturating_sub(input.parameters.max_allowed_validators.into());
    if 0 < surplus && surplus < ranked.len() {
        ranked.select_nth_unstable(surplus);
    }
    for (_, uid) in ranked.iter().take(surplus) {
        if let Some(permit) = permits.get_mut(*uid) {
            *permit = false;
        }
    }

    if let Some(permit) = input.owner_uid.and_then(|uid| permits.get_mut(usize::from(uid))) {
        *permit = true;
    }
    permits
}

/// The normalised stake of the uids that are active and have a permit or are the owner. All others
/// get zero.
pub(super) fn active_stake(input: &EpochInput<'_>, stake: &[Q], active: &[bool]) -> Vec<Q> {
    let permits = (0..input.n).zip(input.validator_permit);
    let votes = permits.map(|(uid, permit)| *permit || input.is_owner(uid));
    let mut voting: Vec<Q> = stake
        .iter()
        .zip(active)
        .zip(votes)
        .map(|((stake, active), votes)| if *active && votes { *stake } else { 0 })
        .collect();
    normalise(&mut voting);
    voting
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yuma::fixed::ONE;

    #[test]
    fn shares_are_exact_where_the_dividend_needs_more_than_128_bits() {
        assert_eq!(share(0, 0), 0);
        assert_eq!(share(STAKE_MAX, STAKE_MAX), ONE);
        assert_eq!(share(STAKE_MAX >> 1, STAKE_MAX), (1 << 31) - 1);
        assert_eq!(share(1, 3), 1_431_655_765);
        assert_eq!(share(2 << 64, 3 << 64), 2_863_311_530);
    }
}
