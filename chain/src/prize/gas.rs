//! The gas that a prize's reports may use and usually do, and the cap on its price.

use super::{Terms, show_tokens};

const GWEI_DECIMALS: u8 = 9;
/// What a report uses besides its rows.
const REPORT_GAS: u128 = 30_000;
/// What a row uses to replace a vote.
const VOTE_GAS: u128 = 40_000;
/// What the row that completes a quorum uses in addition, to transfer the tokens.
const PAYMENT_GAS: u128 = 37_000;

/// Returns the gas limit of a report. An estimate would be too low whenever another referee's
/// report comes first, and turns a vote into a payment.
#[must_use]
pub const fn report_gas(rows: u64) -> u64 {
    120_000 + 220_000 * rows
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
