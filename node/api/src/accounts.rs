//! API types for a coldkey's balance, stake and pending amounts.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::{Amount, MetagraphRow};

/// `GET /v1/accounts/COLDKEY?from=&limit=`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Account {
    /// Coldkey, SS58.
    pub coldkey: String,
    /// Last certified epoch, to which all values refer.
    pub epoch: u64,
    /// Free balance.
    pub balance_rao: Amount,
    /// Nonce of the account's next operation.
    pub nonce: u64,
    /// The first nonce not used by a pending operation submitted to this node; null if the nonce
    /// window is full.
    pub next_nonce: Option<u64>,
    /// Sum of balance, own stake, delegations, and entering and unbonding amounts.
    pub total_rao: Amount,
    /// The participants that the coldkey owns.
    pub participants: Vec<MetagraphRow>,
    /// Delegations to other owners' validators, by uid.
    pub delegations: Vec<Delegation>,
    /// Amounts queued to become stake, by uid.
    pub entering: Vec<Waiting>,
    /// Amounts queued for unstaking, by uid; they still count as stake.
    pub leaving: Vec<Waiting>,
    /// One page of unbonding amounts, by release epoch. A page never splits an epoch.
    pub unbonding: Vec<Unbonding>,
    /// Total unbonding amount, across all pages.
    pub unbonding_rao: Amount,
    /// `from` of the next page, if there is one.
    pub unbonding_next: Option<u64>,
}

/// Stake that a coldkey delegated to another owner's validator.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Delegation {
    /// Uid of the validator.
    pub uid: u16,
    /// The validator's hotkey, SS58.
    pub hotkey: String,
    /// The amount.
    pub amount_rao: Amount,
    /// The validator owner's share of the dividends, out of 65535.
    pub take: u16,
}

/// An amount in a queue between balance and stake.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Waiting {
    /// The uid that the amount is being staked on or unstaked from.
    pub uid: u16,
    /// The participant's hotkey, SS58.
    pub hotkey: String,
    /// Amount still queued.
    pub amount_rao: Amount,
    /// The epoch by whose end the full amount will have moved, if the queue does not grow.
    pub moved_by: u64,
}

/// An unbonding amount.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Unbonding {
    /// The hotkey that the amount was staked on, SS58. Evidence against that hotkey can still slash
    /// it.
    pub hotkey: String,
    /// The amount.
    pub amount_rao: Amount,
    /// The epoch at whose end the amount returns to the free balance.
    pub release_epoch: u64,
}

impl Account {
    /// Returns this account's participant with the given hotkey.
    #[must_use]
    pub fn participant(&self, hotkey: &str) -> Option<&MetagraphRow> {
        self.participants.iter().find(|row| row.hotkey == hotkey)
    }

    /// Returns this account's stake on `hotkey`, whether own stake or a delegation.
    #[must_use]
    pub fn staked(&self, hotkey: &str) -> Amount {
        let delegated = || self.delegations.iter().find(|delegation| delegation.hotkey == hotkey);
        let own = self.participant(hotkey).map(MetagraphRow::own_stake);
        own.or_else(|| delegated().map(|delegation| delegation.amount_rao)).unwrap_or_default()
    }
}
