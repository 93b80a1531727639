//! Response types of `GET /v1/earnings`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// One page of an earnings statement, covering consecutive epochs of the period. The statement is
/// the sum of its pages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementPage {
    /// The period of the entire statement.
    pub period: StatementPeriod,
    /// This page's subnet-wide totals.
    pub totals: StatementTotals,
    /// The coldkeys that this page's epochs paid.
    pub rows: Vec<StatementRow>,
    /// With `from_submission`, this page's epochs whose prize is in no row yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unsettled: Vec<UnsettledEpochs>,
    /// The value of `page` for the next page; null on the last.
    pub next: Option<u64>,
}

/// The epochs whose cuts have a time from `from_ms` up to, but not including, `to_ms`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementPeriod {
    /// The subnet id.
    pub subnet: String,
    /// Start of the period, inclusive.
    pub from_ms: u64,
    /// End of the period, exclusive.
    pub to_ms: u64,
    /// The first epoch at or after the start.
    pub first_epoch: u64,
    /// The number of epochs.
    pub epochs: u64,
    /// Id of the last epoch's cut, which commits to every result in the period; null if the period
    /// has no epochs.
    pub last_cut: Option<String>,
}

/// The subnet-wide totals of a statement.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementTotals {
    /// The emission: the rows' pay, the owner's part and the burned pay.
    pub emitted_rao: Amount,
    /// The subnet owner's share of the emission.
    pub owner_rao: Amount,
    /// Miners' pay that was burned.
    pub burned_pay_rao: Amount,
    /// The part of the sponsor's pool that corresponds to burned pay.
    pub pool_burned_rao: Amount,
    /// The part of the sponsor's pool for epochs in which miners' pay was neither paid nor burned.
    pub pool_unearned_rao: Amount,
    /// Epochs in which the leader rule was off.
    pub epochs_without_leader_rule: u64,
    /// Number of payments to a uid that earned as both miner and validator. Their division between
    /// the roles is an estimate.
    pub estimated_payments: u64,
    /// With `from_submission`, the epochs that follow the ledger's pay instead, as under rules 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub epochs_without_back_pay: u64,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The pay of all uids of one coldkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StatementRow {
    /// The coldkey that owned the uids when they were paid.
    pub coldkey: String,
    /// The current display name of the coldkey's oldest participant; untrusted text.
    pub name: Option<String>,
    /// Pay for mining.
    pub mining_rao: Amount,
    /// Pay for validating, without the delegators' part.
    pub validating_rao: Amount,
    /// Pay that went to the delegators of the coldkey's validators.
    pub delegators_rao: Amount,
    /// The coldkey's part of the sponsor's pool, in billionths of the pool's currency.
    pub pool_rao: Amount,
}

/// Consecutive epochs of one track in which an entry that still waits had been submitted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnsettledEpochs {
    /// The track; null without tracks.
    pub track: Option<String>,
    /// The first of the epochs.
    pub first_epoch: u64,
    /// The last of the epochs.
    pub last_epoch: u64,
    /// Their part of the sponsor's pool, without what is burned.
    pub pool_rao: Amount,
}

impl UnsettledEpochs {
    /// Adds these epochs to `all`, as part of a range that they continue, if there is one.
    pub fn add_to(self, all: &mut Vec<Self>) {
        let before = self.first_epoch.checked_sub(1);
        match all.iter_mut().rfind(|it| it.track == self.track && Some(it.last_epoch) == before) {
            Some(range) => {
                range.last_epoch = self.last_epoch;
                range.pool_rao.0 = range.pool_rao.0.saturating_add(self.pool_rao.0);
            }
            None => all.push(self),
        }
    }
}

/// Selects a page of a statement.
#[derive(Clone, Copy, Debug, Default, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct StatementQuery {
    /// The start of the period; by default just after genesis.
    pub from_ms: Option<u64>,
    /// The end of the period, exclusive; by default just after the last cut.
    pub to_ms: Option<u64>,
    /// A prize for the whole period, in billionths.
    pub pool_rao: Option<u64>,
    /// The previous page's `next`. It requires `to_ms`.
    pub page: Option<u64>,
    /// Counts the whole eras that end in the period, which works at any age. Needs rules 3 or
    /// later.
    pub eras: Option<bool>,
    /// Gives each epoch's prize to the last winner that had been submitted by then. Needs a
    /// competition under rules 5 with `payout.shares = [1]`, and all results since the period.
    /// Once the subnet has rules 6, other epochs follow the ledger's pay.
    pub from_submission: Option<bool>,
}
