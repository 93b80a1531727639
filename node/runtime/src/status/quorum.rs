//! Stake thresholds for certifying an epoch and for halting a subnet.

/// Returns the minimum stake whose absence leaves two thirds of `total` or less.
#[must_use]
pub const fn stake_to_halt(total: u64) -> u64 {
    total.div_ceil(3)
}

/// Returns the minimum stake that exceeds two thirds of `total`.
#[must_use]
pub fn stake_to_certify(total: u64) -> u64 {
    let quorum = u128::from(total) * 2 / 3 + 1;
    u64::try_from(quorum).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn halting_and_certifying_stake_meet_the_quorum_rule() {
        let certifies = |held: u64, total: u64| 3 * held > 2 * total;
        for total in 1..200 {
            let halt = stake_to_halt(total);
            let certify = stake_to_certify(total);
            assert!(certifies(certify, total) && !certifies(certify - 1, total), "{total}");
            assert!(
                !certifies(total - halt, total) && certifies(total - halt + 1, total),
                "{total}"
            );
        }
        assert_eq!(stake_to_certify(u64::MAX), u64::MAX / 3 * 2 + 1);
    }
}
