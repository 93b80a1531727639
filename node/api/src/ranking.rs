//! The ranking of a track's miners by score, and its best score over time.
//!
//! Fields that end in `_ppm` are millionths. Scores and metrics are the validators' median by
//! stake. They are only *reported*, unless `certified` says that they are part of the ledger.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::scoreboard::MetricValue;
use crate::types::Amount;

/// How good a track's models are, and how good they were.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Ranking {
    /// False if the subnet's own programs set the weights. Only pay is known then.
    pub has_scores: bool,
    /// The share of the committee's stake that sent this node its figures. Reported figures need
    /// over a third.
    pub reporting_stake_ppm: u32,
    /// Every miner of the track: those with a rank, then the others by score, then by pay.
    pub miners: Vec<RankedMiner>,
    /// The score above which a new miner ranks first or, under the leader rule, can take the lead;
    /// null if it is unknown.
    pub score_to_beat_ppm: Option<u32>,
    /// The first-ranked miner over the subnet's life, oldest first. The last point is the present,
    /// if a miner has a rank.
    pub history: Vec<ProgressPoint>,
    /// The point of `history` with the highest score, among those that rest on at least 4 rounds;
    /// null until there is one.
    pub best: Option<ProgressPoint>,
    /// The validators that have private test data, with its id.
    pub test_data: Vec<ValidatorData>,
}

/// A miner's recent results. In a competition, they are those of its latest submission.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RankedMiner {
    /// The rank by score, from 1; null without a score, or while it rests on too few rounds. Miners
    /// with equal scores share a rank. In a competition the leader is first.
    pub rank: Option<u16>,
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey, SS58.
    pub hotkey: String,
    /// The miner's `name` record, if that is text. Anyone can choose any name.
    pub name: Option<String>,
    /// The scorer's mean score over about 16 rounds, or over a trial; null if it is unknown.
    pub score_ppm: Option<u32>,
    /// Whether the score is certified, rather than only reported by validators.
    pub certified: bool,
    /// The number of rounds in which the miner was scored on the present task.
    pub rounds: u32,
    /// The scorer's own metrics, which are never certified.
    pub metrics: Vec<MetricValue>,
    /// Whether metrics are left out, because they do not cover tasks that the miner failed.
    pub metrics_withheld: bool,
    /// The factor for serving apps, by which the score is multiplied for pay; null without probes.
    pub service_ppm: Option<u32>,
    /// The share of the committee's stake that reported on the miner; 0 unless it exceeds a third.
    pub reporting_stake_ppm: u32,
    /// The miner's certified pay in the last epoch.
    pub pay_rao: Amount,
    /// That pay as a share of what the track's miners got.
    pub pay_share_ppm: u32,
}

/// The first-ranked miner at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct ProgressPoint {
    /// The epoch.
    pub epoch: u64,
    /// The miner's score.
    pub score_ppm: u32,
    /// Whether the score is certified, rather than only reported by validators.
    pub certified: bool,
    /// The share of the committee's stake that reported it at the time.
    pub reporting_stake_ppm: u32,
    /// The miner's hotkey, SS58; null if the validators name different miners.
    pub hotkey: Option<String>,
    /// The miner's uid, while that hotkey is registered.
    pub uid: Option<u16>,
    /// The miner's `name` record, while that hotkey is registered.
    pub name: Option<String>,
    /// The scorer's own metrics.
    pub metrics: Vec<MetricValue>,
    /// Identifies the task's code, params and test data. Scores with different values are not
    /// comparable. Empty if it is unknown.
    pub task_version: String,
}

/// The private test data with which a validator scores.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorData {
    /// The validator's uid.
    pub uid: u16,
    /// The id of its data, as it reports it.
    pub data_id: String,
}
