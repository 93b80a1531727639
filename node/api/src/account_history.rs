//! Response types for an account's earnings and operations.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/accounts/{coldkey}/earnings`. Rewards on delegated stake are left out, because results
/// record only their sum per validator.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Earnings {
    /// The last certified epoch, which ends the measured period of every source.
    pub epoch: u64,
    /// One entry per uid of the coldkey, then the subnet owner's share. A source without a stored
    /// result is omitted.
    pub sources: Vec<EarningsSource>,
}

/// A coldkey's recent earnings from one uid, or from owning the subnet.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct EarningsSource {
    /// The uid; null for the subnet owner's share.
    pub uid: Option<u16>,
    /// The first epoch that was measured.
    pub from: u64,
    /// Duration of the measured epochs, in milliseconds.
    pub span_ms: u64,
    /// Amount paid in the measured epochs, excluding the delegators' share.
    pub paid_rao: Amount,
    /// `paid_rao`, scaled to 24 hours.
    pub per_day_rao: Amount,
}

/// `GET /v1/accounts/{coldkey}/history`: one page.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct AccountHistory {
    /// The first epoch that this page covers; above `to` if it covers none.
    pub from: u64,
    /// The last epoch that this page covers.
    pub to: u64,
    /// The `to` of the next older page; null if this node keeps nothing older.
    pub next: Option<u64>,
    /// The first epoch whose result this node keeps. Nothing is known of earlier ones.
    pub results_from: u64,
    /// The first epoch whose operations this node keeps. Earlier ones are missing from `operations`.
    pub operations_from: u64,
    /// Rewards, newest first, without those on delegated stake.
    pub payments: Vec<AccountPayment>,
    /// Operations that the coldkey signed, transfers to it and registrations for it, newest first.
    pub operations: Vec<AccountOperation>,
}

/// The rewards of one epoch.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct AccountPayment {
    /// The epoch.
    pub epoch: u64,
    /// Timestamp of the epoch's cut.
    pub time: u64,
    /// Total for all of the coldkey's uids, including any share as subnet owner.
    pub amount_rao: Amount,
    /// The coldkey's uids that were paid in the epoch.
    pub uids: Vec<u16>,
}

/// An operation in a cut.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct AccountOperation {
    /// The epoch.
    pub epoch: u64,
    /// Timestamp of the epoch's cut.
    pub time: u64,
    /// Item id.
    pub id: String,
    /// The operation's kind, such as `transfer`.
    pub operation: String,
    /// The key that signed the operation, SS58.
    pub signer: String,
    /// The coldkey or hotkey that the operation targets, if any.
    pub target: Option<String>,
    /// The amount in the operation, if any.
    pub amount_rao: Option<Amount>,
    /// `done`, the reason for a failure, or `unknown`, which `/v1/ops/{id}` can resolve.
    pub outcome: String,
}
