//! API type for the size of the ledger state and its supply totals.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::Amount;

/// `GET /v1/ledger`: the state after the last certified epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = LedgerReport)]
pub struct Ledger {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// Root of the state.
    pub state_root: String,
    /// Number of rows in each table.
    pub tables: BTreeMap<String, u64>,
    /// Total number of rows.
    pub rows: u64,
    /// Bytes of all rows, keys included.
    pub bytes: u64,
    /// Free balances.
    pub balances_rao: Amount,
    /// Stake, including delegations and stake queued to leave.
    pub stakes_rao: Amount,
    /// Funds queued to become stake.
    pub entering_rao: Amount,
    /// Unbonding: no longer stake, not yet balance.
    pub unbonding_rao: Amount,
    /// Sum of balances, stakes, entering and unbonding amounts.
    pub supply_rao: Amount,
    /// Supply at genesis.
    pub genesis_rao: Amount,
    /// Emitted since genesis, including pay that was burned.
    pub emitted_rao: Amount,
    /// Burned since genesis: for registrations, and of the miners' pay.
    pub burned_rao: Amount,
    /// Slashed for offences since genesis.
    pub slashed_rao: Amount,
    /// Number of accounts, and of stakes of one coldkey on one hotkey. Rules 3 allow 131,072.
    #[serde(default)]
    pub entries: u64,
    /// What an operation burns out of its amount if it opens another entry. Null if none can be opened.
    #[serde(default)]
    pub opening_fee_rao: Option<Amount>,
}

impl Ledger {
    /// Returns whether the totals add up: the supply equals the genesis supply plus emission, minus
    /// burned and slashed funds.
    #[must_use]
    pub fn is_conserved(&self) -> bool {
        let sum =
            |amounts: &[Amount]| amounts.iter().map(|amount| u128::from(amount.0)).sum::<u128>();
        let forms = [self.balances_rao, self.stakes_rao, self.entering_rao, self.unbonding_rao];
        sum(&forms) == sum(&[self.supply_rao])
            && sum(&[self.supply_rao, self.burned_rao, self.slashed_rao])
                == sum(&[self.genesis_rao, self.emitted_rao])
    }
}
