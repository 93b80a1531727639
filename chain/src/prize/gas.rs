//! The gas that a prize's reports may use and usually do, and the cap on its price.

use super::{Terms, show_tokens};

const GWEI_DECIMALS: u8 = 9;
/// What a report uses besides its rows.
const REPORT_GAS: u128 = 30_000;
/// What a row uses to replace a vote.
const VOTE_GAS: u128 = 40_000;
/// What the row that completes a quorum uses in addition, to transfer the tokens.
const PAYMENT_GAS: u128 = 37_000;

/// The cap of EIP-7825 on a transaction's gas limit.
const LIMIT_MAX: u64 = 1 << 24;
/// What a report's limit allows besides its rows.
const BASE_LIMIT: u64 = 120_000;
/// The least that it allows for a row.
const ROW_LIMIT: u64 = 220_000;
/// The storage slots that a row can create: two for the vote, two for the contract's record of the
/// payment, and the recipient's balance.
const ROW_SLOTS: u64 = 5;

/// The gas that reports may use on one chain, with one token.
///
/// A report's own estimate would be too low whenever another referee's report comes first, and turns
/// a vote into a payment. Most of a payment's gas is for new storage, whose price differs between
/// chains and forks. A transfer to a new account creates one slot, so it bounds the price of each.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReportGas {
    /// The chain's estimate for that transfer; 0 if it has given none.
    pub transfer: u64,
}

impl ReportGas {
    fn row(self) -> u64 {
        self.transfer.saturating_mul(ROW_SLOTS).max(ROW_LIMIT)
    }

    /// Returns the least gas limit of a report.
    #[must_use]
    pub fn limit(self, rows: u64) -> u64 {
        self.row().saturating_mul(rows).saturating_add(BASE_LIMIT).min(LIMIT_MAX)
    }

    /// Returns how many rows can all become payments in one transaction, and at least 1.
    pub(super) fn rows_max(self) -> usize {
        usize::try_from((LIMIT_MAX - BASE_LIMIT) / self.row()).unwrap_or(0).max(1)
    }
}

/// Returns about how much gas all referees use together, if each slice pays `payees` coldkeys.
#[must_use]
pub fn expected_gas(terms: &Terms, payees: u64) -> u128 {
    let payees = u128::from(payees);
    let reports = terms.referees.len() as u128 * (REPORT_GAS + VOTE_GAS * payees);
    u128::from(terms.slices()).saturating_mul(reports + PAYMENT_GAS * payees)
}

/// Explains that a transaction must bid `need` wei for gas, which is above a referee's `cap`, and
/// how to raise the cap.
#[must_use]
pub fn fee_cap_text(need: u128, cap: u128) -> String {
    let gwei = 10_u128.pow(GWEI_DECIMALS.into());
    let need = need.div_ceil(gwei);
    format!(
        "a transaction must bid {need} gwei for gas, which is above this referee's cap of {} gwei. \
         Wait for lower fees, or raise the cap with `ganglion prize referee --fee-cap {}`",
        show_tokens(cap, GWEI_DECIMALS),
        need.saturating_mul(2)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_has_room_for_all_its_payments_whatever_the_chain_estimates() {
        for transfer in [0, 51_000, 140_000, 3_000_000] {
            let gas = ReportGas { transfer };
            let rows = gas.rows_max() as u64;
            assert!((rows * ROW_SLOTS * transfer..LIMIT_MAX).contains(&gas.limit(rows)));
        }

        let absurd = ReportGas { transfer: u64::MAX };
        assert_eq!((absurd.rows_max(), absurd.limit(1)), (1, LIMIT_MAX));
    }
}
