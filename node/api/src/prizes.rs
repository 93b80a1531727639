//! Response types of `GET /v1/prizes` and `GET /v1/payees`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The prizes that validators referee, and what a new one needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizesReport {
    /// The subnet id.
    pub subnet: String,
    /// The id of the subnet that this one continues after a relaunch.
    pub parent: Option<String>,
    /// At most 8 prizes that validators report, by descending stake, after this node's own.
    pub prizes: Vec<PrizeRow>,
    /// The committee members that offer to referee, by descending stake.
    pub referees: Vec<RefereeRow>,
    /// What the rules in force mean for a prize.
    pub fit: PrizeFit,
}

/// One prize. Times are Unix seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizeRow {
    /// The address of its contract.
    pub address: String,
    /// The id of its EVM chain.
    pub chain_id: u64,
    /// The address of its ERC-20 token.
    pub token: String,
    /// The amount for the whole period, in whole tokens, as a decimal.
    pub amount: String,
    /// The start of the period.
    pub start: u64,
    /// The end of the period, or of the notice if the sponsor has stopped it.
    pub ends_at: u64,
    /// Whether the whole deposit is in a final block, and a quorum has accepted.
    pub funded: bool,
    /// Whether this node read it from the chain. If not, it is only the validators' word.
    pub checked: bool,
    /// The share of the committee's stake that reports it, in millionths.
    pub reporting_stake_ppm: u32,
    /// What it pays, and for how long that is certain.
    pub offer: String,
    /// Who says so.
    pub source: String,
}

/// A validator's record `referee`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RefereeRow {
    /// The validator.
    pub uid: u16,
    /// Its share of the committee's stake, in millionths.
    pub stake_ppm: u32,
    /// The chain on which it referees.
    pub chain_id: u64,
    /// The account that it names as its own.
    pub account: String,
}

/// What the rules in force mean for a prize. Times are seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrizeFit {
    /// Whether this is a competition under rules 5 with `payout.shares = [1]`.
    pub from_submission: bool,
    /// Whether the leader rule is on.
    pub has_leader_rule: bool,
    /// Whether participants can publish records, as notes and referees need.
    pub has_records: bool,
    /// The length of an epoch, rounded up.
    pub epoch: u64,
    /// A week, and the wait in a full queue.
    pub least_grace: u64,
    /// The number of coldkeys that a slice is likely to pay.
    pub payees: u64,
    /// The part of the miners' pay that `payout.burn` burns, in millionths.
    #[serde(default)]
    pub burn_ppm: u32,
    /// Under the leader rule, the share of the tracks that have no leader, in millionths.
    #[serde(default)]
    pub leaderless_ppm: u32,
    /// The time from a win until a private entry is released; 0 if entries are public at once.
    #[serde(default)]
    pub release_after: u64,
}

/// A page of the newest payout notes that this node has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayeesReport {
    /// The notes, as their coldkeys signed them.
    pub notes: Vec<String>,
    /// The value of `after` for the next page; null on the last.
    pub next: Option<String>,
}
