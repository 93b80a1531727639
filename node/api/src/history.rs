//! Response types for results over time, and for an epoch's payouts and signers.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::tracks::TrackOutcome;
use crate::competition::PayoutOutcome;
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
    /// Sampling interval: there is a point for each epoch in the range that is a multiple of it,
    /// and for `to`.
    pub step: u64,
    /// The points in ascending order of epoch; empty if the range is empty.
    pub points: Vec<HistoryPoint>,
}

/// A participant's result in one epoch.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryPoint {
    /// The epoch.
    pub epoch: u64,
    /// Timestamp of the epoch's cut.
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
    /// points have a rank. With tracks, it is among the miners that are still on the same track.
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
#[schema(as = PayoutsReport)]
pub struct Payouts {
    /// The epoch.
    pub epoch: u64,
    /// Emission budget.
    pub budget_rao: Amount,
    /// Total paid to the owner, miners, validators and delegators, plus any `burned_pay_rao`.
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
    /// The fields of `[payout]`.
    #[serde(flatten)]
    pub payout: PayoutOutcome,
    /// Each track's result; omitted without tracks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tracks: Vec<TrackOutcome>,
}

/// `GET /v1/epochs/{epoch}/cut`: an epoch's cut, which is available even if the node lacks the
/// result.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct EpochCut {
    /// The epoch.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Id of the previous cut.
    pub prev: String,
    /// Merkle root of the result.
    pub result_root: String,
    /// Merkle root of the state after the epoch.
    pub state_root: String,
    /// Median timestamp of the inclusion lists that the cut cites.
    pub time: u64,
    /// Hotkeys that signed the certificate stored on this node.
    pub signed_by: Vec<String>,
}

/// Data that a node lacks for an epoch whose result it stores. Both fields are usually omitted.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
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
    /// Total stake of the epoch's committee.
    pub total_rao: Amount,
    /// Stake needed to certify the epoch.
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
    /// The member's uid in the epoch, if the result is stored.
    pub uid: Option<u16>,
    /// The member's stake in the epoch.
    pub stake_rao: Amount,
    /// Whether the member's signature is in this node's certificate.
    pub signed: bool,
}
