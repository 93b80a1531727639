//! Response types of `GET /v1/earnings`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// The pay of some consecutive epochs of a period. The pages of a period add up to its statement.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementPage {
    /// The whole period.
    pub period: StatementPeriod,
    /// This page's figures that belong to no participant.
    pub totals: StatementTotals,
    /// The coldkeys that this page's epochs paid.
    pub rows: Vec<StatementRow>,
    /// The value of `page` for the next page; null on the last.
    pub next: Option<u64>,
}

/// The epochs whose cuts have a time from `from_ms` up to, but not including, `to_ms`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementPeriod {
    /// The subnet id.
    pub subnet: String,
    /// The start.
    pub from_ms: u64,
    /// The end, which is the start of the next period.
    pub to_ms: u64,
    /// The first epoch at or after the start.
    pub first_epoch: u64,
    /// The number of epochs.
    pub epochs: u64,
    /// The id of the last epoch's cut, which commits to all of their results; null without epochs.
    pub last_cut: Option<String>,
}

/// The figures of a statement that belong to no participant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementTotals {
    /// The emission: the rows' pay, the owner's part and the burned pay.
    pub emitted_rao: Amount,
    /// The part of the subnet's owner.
    pub owner_rao: Amount,
    /// Miners' pay that was burned.
    pub burned_pay_rao: Amount,
    /// The part of the pool that corresponds to burned pay.
    pub pool_burned_rao: Amount,
    /// The part of the pool for epochs that neither paid a miner nor burned its pay.
    pub pool_unearned_rao: Amount,
    /// Epochs in which the leader rule was off.
    pub epochs_without_leader_rule: u64,
    /// Payments to a uid that earned in both roles. Their division between the roles is an estimate.
    pub estimated_payments: u64,
}

/// The pay of all uids of one coldkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementRow {
    /// The coldkey that owned the uids when they were paid.
    pub coldkey: String,
    /// The current display name of its oldest participant. It is untrusted text.
    pub name: Option<String>,
    /// Pay for mining.
    pub mining_rao: Amount,
    /// Pay for validating, without the delegators' part.
    pub validating_rao: Amount,
    /// Pay that went to the delegators of its validators.
    pub delegators_rao: Amount,
    /// Its part of the pool, in billionths of the pool's currency.
    pub pool_rao: Amount,
}
