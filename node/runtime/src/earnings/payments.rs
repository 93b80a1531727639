//! Divides the payments of a result between mining and validating.
//!
//! A result row has one payment, and Yuma's amounts before forfeits and cross-marking factors. The
//! parts are estimated from these, and are exact for a uid that earned in one role only.

use ganglion_consensus::ledger::{EpochResult, ResultRow};

use crate::proofs::explains_pay;

/// An epoch's validator reward totals, before and after the applied cross-marking factors.
#[derive(Clone, Copy, Debug)]
pub struct Payments {
    /// The sum of Yuma's amounts for validating, without those that were forfeited.
    pub earned: u64,
    /// The value of `earned` if each amount is multiplied by its factor.
    pub left: u64,
    /// If `[payout]` replaced the incentives, the ratio that converts Yuma's amounts to payments:
    /// the participants' emission over the sum of those amounts.
    scale: Option<(u64, u64)>,
}

/// Rounding tolerance in rao. Yuma's amounts are truncated, so an estimate up to this plus a
/// millionth of the emission is treated as 0.
const ROUNDING: u64 = 4;

impl Payments {
    /// Sums the rows of one epoch.
    pub fn of(rows: &[ResultRow]) -> Self {
        let sum = |part: fn(&ResultRow) -> u64| {
            rows.iter().filter(|row| !is_forfeited(row)).map(part).fold(0, u64::saturating_add)
        };
        Self { earned: sum(|row| row.validator_emission), left: sum(after_factor), scale: None }
    }

    /// Like [`Self::of`], but also correct if `[payout]` or tracks replaced the incentives.
    pub fn of_result(result: &EpochResult) -> Self {
        let header = &result.header;
        let payments = Self::of(&result.rows);
        let mining = result.rows.iter().map(|row| row.server_emission).fold(0, u64::saturating_add);
        let shared = header.emitted.get().saturating_sub(header.owner_part.get());
        let is_replaced = explains_pay(&header.extensions);
        let scale = is_replaced.then(|| (shared, mining.saturating_add(payments.earned)));
        Self { scale, ..payments }
    }

    /// Returns whether the factors changed any payment. The ledger ignores them if they would
    /// reduce all amounts to 0.
    pub const fn are_redistributed(self) -> bool {
        0 < self.left && self.left < self.earned
    }

    /// Returns the part of a payment that is for mining. A uid can earn in both roles in the epochs
    /// after it changes its role.
    pub fn for_mining(self, row: &ResultRow) -> u64 {
        let validating = if self.are_redistributed() {
            u128::from(after_factor(row)) * u128::from(self.earned) / u128::from(self.left)
        } else {
            row.validator_emission.into()
        };

        if validating > 0
            && row.incentive > 0
            && let Some((shared, claims)) = self.scale
        {
            // The mining amount is unknown under `[payout]`, so subtract the validating amount from
            // the payment.
            let validating = validating * u128::from(shared) / u128::from(claims.max(1));
            let rest = u128::from(row.paid.get()).saturating_sub(validating);
            let rest = u64::try_from(rest).unwrap_or(0);
            return if rest > ROUNDING + shared / 1_000_000 { rest } else { 0 };
        }

        let mining = u128::from(row.server_emission);
        let part = (u128::from(row.paid.get()) * mining).checked_div(mining + validating);
        // Truncation can make both amounts 0 for a tiny payment; then decide by stake.
        let part = part.unwrap_or(if row.stake_weight == 0 { u128::MAX } else { 0 });
        u64::try_from(part).unwrap_or(u64::MAX).min(row.paid.get())
    }

    /// Returns the part of a payment that is for validating, including the delegators' part.
    pub fn for_validating(self, row: &ResultRow) -> u64 {
        row.paid.get() - self.for_mining(row)
    }
}

/// Returns whether a uid was paid nothing, although its validator reward after the factor exceeds a
/// rounding error.
pub fn is_forfeited(row: &ResultRow) -> bool {
    row.paid.is_zero() && after_factor(row) > 1
}

fn after_factor(row: &ResultRow) -> u64 {
    let factor = row.marking.map_or(u16::MAX, |marking| marking.applied_factor());
    let amount = u128::from(row.validator_emission) * u128::from(factor) / u128::from(u16::MAX);
    u64::try_from(amount).unwrap_or(u64::MAX)
}

/// Returns the payment less the delegators' part.
pub const fn paid_to_owner(row: &ResultRow) -> u64 {
    row.paid.get().saturating_sub(row.delegated.get())
}

#[cfg(test)]
mod tests {
    use crate::fixture::{assessment, result_row};
    use ganglion_types::Rao;

    use super::*;

    fn row(paid: u64, (mining, validating): (u64, u64), agreement: u16) -> ResultRow {
        ResultRow {
            paid: Rao::new(paid),
            stake_weight: 1,
            server_emission: mining,
            validator_emission: validating,
            marking: Some(assessment(agreement)),
            ..result_row(0)
        }
    }

    #[test]
    fn a_payment_for_both_roles_is_divided_after_the_factors() {
        let rows = [row(100, (100, 300), 0), row(1_000, (400, 300), u16::MAX)];
        let payments = Payments::of(&rows);
        assert!(payments.are_redistributed());
        assert_eq!(rows.map(|row| payments.for_mining(&row)), [100, 400]);
        assert_eq!(rows.map(|row| payments.for_validating(&row)), [0, 600]);
    }

    #[test]
    fn a_forfeit_and_factors_that_leave_nothing_are_no_redistribution() {
        let rows = [row(0, (0, 300), u16::MAX), row(600, (0, 300), u16::MAX)];
        assert_eq!(rows.each_ref().map(is_forfeited), [true, false]);
        assert!(!Payments::of(&rows).are_redistributed());
        assert!(!Payments::of(&[row(300, (0, 300), 0)]).are_redistributed());
    }
}
