//! Computes each participant's emission (`docs/spec/yuma.md`, "Emission").

use super::fixed::{Divisor, ONE, Q, div, total};

/// Each uid's emission in rao, and the share that determines its validator emission.
pub(super) struct Payment {
    pub(super) server: Vec<u64>,
    pub(super) validator: Vec<u64>,
    pub(super) combined: Vec<u64>,
    pub(super) validator_share: Vec<Q>,
}

/// Splits `rao` three ways: by incentive, by dividends, and by their sum. Each amount is truncated
/// separately, so the third is not always the sum of the other two.
///
/// If all incentives and dividends are zero, active stake replaces the dividends. If that is zero
/// too, all stake is used.
pub(super) fn pay(
    incentive: &[Q],
    dividends: &[Q],
    active_stake: &[Q],
    stake: &[Q],
    rao: u64,
) -> Payment {
    let earned = total(incentive).saturating_add(total(dividends));
    let (validator_share, sum) = if earned != 0 {
        (dividends, earned)
    } else {
        // Stake is already normalised and is not divided again.
        (if active_stake.iter().any(|stake| *stake != 0) { active_stake } else { stake }, ONE)
    };

    let divisor = Divisor::new(sum);
    let amount = |share: Q| {
        // Only the sum of a uid's incentive and validator share can exceed one.
        let share = u128::from(if share <= ONE { divisor.divide(share) } else { div(share, sum) });
        u64::try_from(share.saturating_mul(u128::from(rao)) >> 32).unwrap_or(u64::MAX)
    };

    let both = incentive.iter().zip(validator_share);
    Payment {
        server: incentive.iter().map(|share| amount(*share)).collect(),
        validator: validator_share.iter().map(|share| amount(*share)).collect(),
        combined: both
            .map(|(server, validator)| amount(server.saturating_add(*validator)))
            .collect(),
        validator_share: validator_share.to_vec(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const THIRD: Q = 1_431_655_765;

    #[test]
    fn a_single_earner_receives_all_of_the_largest_budget() {
        let paid = pay(&[0, ONE], &[0; 2], &[0; 2], &[ONE; 2], u64::MAX);
        assert_eq!(paid.server, [0, u64::MAX]);
        assert_eq!(paid.validator, [0, 0]);
        assert_eq!(paid.combined, [0, u64::MAX]);
    }

    #[test]
    fn each_emission_part_is_rounded_down_separately() {
        let paid = pay(&[THIRD], &[THIRD], &[0], &[0], 3);
        assert_eq!((paid.server, paid.validator, paid.combined), (vec![1], vec![1], vec![3]));
    }

    #[test]
    fn without_incentives_or_dividends_emission_follows_stake_without_renormalising() {
        let none = [0; 2];
        let paid = pay(&none, &none, &[THIRD, THIRD], &[ONE, 0], 9);
        assert_eq!((paid.validator, paid.validator_share), (vec![2, 2], vec![THIRD, THIRD]));
        let paid = pay(&none, &none, &none, &[ONE, 0], 9);
        assert_eq!((paid.server, paid.combined), (vec![0, 0], vec![9, 0]));
    }
}
