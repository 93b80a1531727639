//! Response types for what an account earned and did.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/accounts/{coldkey}/earnings`. Rewards on delegated stake are left out, because results
/// record only their sum per validator.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Earnings {
    /// The last certified epoch, with which every measurement ends.
    pub epoch: u64,
    /// The coldkey's uids, then the owner's part. A source without a stored result is omitted.
    pub sources: Vec<EarningsSource>,
}

/// What one uid, or owning the subnet, paid to a coldkey in the latest epochs.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EarningsSource {
    /// The uid; null for the owner's part.
    pub uid: Option<u16>,
    /// The first epoch that was measured.
    pub from: u64,
    /// The time that the measured epochs took.
    pub span_ms: u64,
    /// Paid in them, without the delegators' part.
    pub paid_rao: Amount,
    /// The same, scaled to 24 hours.
    pub per_day_rao: Amount,
}

/// `GET /v1/accounts/{coldkey}/history`: one page.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AccountHistory {
    /// The first epoch that this page covers; above `to` if it covers none.
    pub from: u64,
    /// The last epoch that it covers.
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
#[non_exhaustive]
pub struct AccountPayment {
    /// The epoch.
    pub epoch: u64,
    /// Time of its cut.
    pub time: u64,
    /// The sum for all of the coldkey's uids, with the owner's part.
    pub amount_rao: Amount,
    /// The uids that earned.
    pub uids: Vec<u16>,
}

/// An operation in a cut.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AccountOperation {
    /// The epoch.
    pub epoch: u64,
    /// Time of its cut.
    pub time: u64,
    /// Item id.
    pub id: String,
    /// Its kind, such as `transfer`.
    pub operation: String,
    /// The key that signed it, SS58.
    pub signer: String,
    /// The coldkey or hotkey that it names, if any.
    pub target: Option<String>,
    /// The amount that it asks to move, if any.
    pub amount_rao: Option<Amount>,
    /// `done`, the reason for a failure, or `unknown`, which `/v1/ops/{id}` can resolve.
    pub outcome: String,
}
