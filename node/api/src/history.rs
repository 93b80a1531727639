//! Response types for results over time, and for an epoch's payouts and signers.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::Amount;

/// `GET /v1/participants/{participant}/history`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParticipantHistory {
    /// Uid.
    pub uid: u16,
    /// Current hotkey, SS58.
    pub hotkey: String,
    /// First epoch of the range, after limiting it to stored epochs since the registration.
    pub from: u64,
    /// Last epoch of the range.
    pub to: u64,
    /// The points are the multiples of this number within the range, and `to`.
    pub step: u64,
    /// In ascending order; empty if the range is.
    pub points: Vec<HistoryPoint>,
}

/// A participant's result in one epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryPoint {
    /// The epoch.
    pub epoch: u64,
    /// Time of its cut.
    pub time: u64,
    /// Share of the miner rewards.
    pub incentive: u16,
    /// Share of the validator rewards.
    pub dividends: u16,
    /// Stake-weighted median weight.
    pub consensus: u16,
    /// Share of a validator's weights left after clipping to consensus.
    pub validator_trust: u16,
    /// Share of the validators' stake.
    pub stake_weight: u16,
    /// Paid in this epoch, delegators included.
    pub paid_rao: Amount,
    /// Rank by incentive among miners, from 1. Null for a validator; in a large subnet, only some
    /// points have a rank.
    pub rank: Option<u16>,
    /// Stake after the epoch; null if the participant was not on the committee.
    pub stake_rao: Option<Amount>,
    /// With cross-marking, a committee member's factor, whether applied or only published.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub factor: Option<u16>,
}

/// `GET /v1/history`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecentHistory {
    /// The latest epochs, in ascending order.
    pub epochs: Vec<u64>,
    /// One entry per requested uid.
    pub rows: Vec<RecentRow>,
}

/// One value per epoch; null before the uid's current holder registered.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RecentRow {
    /// Uid.
    pub uid: u16,
    /// Share of the miner rewards.
    pub incentive: Vec<Option<u16>>,
    /// Share of the validator rewards.
    pub dividends: Vec<Option<u16>>,
}

/// `GET /v1/epochs/{epoch}/payouts`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Payouts {
    /// The epoch.
    pub epoch: u64,
    /// Emission budget.
    pub budget_rao: Amount,
    /// The sum of the next four amounts and of any `burned_pay_rao`.
    pub emitted_rao: Amount,
    /// Paid to the subnet's owner.
    pub owner_rao: Amount,
    /// Paid for mining.
    pub miners_rao: Amount,
    /// Paid for validating, without the delegators' part.
    pub validators_rao: Amount,
    /// Paid to delegators.
    pub delegators_rao: Amount,
    /// Burned for registrations, and any `burned_pay_rao`.
    pub burned_rao: Amount,
    /// Slashed for offences.
    pub slashed_rao: Amount,
}

/// `GET /v1/epochs/{epoch}/cut`: what a node still has of an epoch whose result it lacks.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EpochCut {
    /// The epoch.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Id of the previous cut.
    pub prev: String,
    /// Merkle root of the result.
    pub result_root: String,
    /// Merkle root of the state after it.
    pub state_root: String,
    /// Median time of the cited lists.
    pub time: u64,
    /// Hotkeys that signed the certificate stored on this node.
    pub signed_by: Vec<String>,
}

/// What a node cannot tell about an epoch whose result it has. Both fields are usually omitted.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct EpochGaps {
    /// Validators whose weights counted but are missing from `weights`: they were set over 64 epochs
    /// earlier, or in an epoch whose items this node lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub weights_unknown: Vec<u16>,
    /// Whether this node lacks the epoch's committee, so that `signed_rao` is the signers' stake today.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub signed_stake_is_todays: bool,
}

/// `GET /v1/epochs/{epoch}/signers`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Signers {
    /// The epoch.
    pub epoch: u64,
    /// Stake of its committee.
    pub total_rao: Amount,
    /// Stake needed to certify it.
    pub quorum_rao: Amount,
    /// Stake that signed the certificate stored on this node.
    pub signed_rao: Amount,
    /// The committee, by hotkey; empty for genesis.
    pub members: Vec<Signer>,
}

/// A member of an epoch's committee.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Signer {
    /// Hotkey, SS58.
    pub hotkey: String,
    /// Its uid in that epoch, if the result is stored.
    pub uid: Option<u16>,
    /// Its stake in that epoch.
    pub stake_rao: Amount,
    /// Whether its signature is in this node's certificate.
    pub signed: bool,
}
