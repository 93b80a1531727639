//! The scores and metrics on a competition's leaderboard.
//!
//! Fields that end in `_ppm` are millionths. A figure is either *certified*, that is, part of the
//! ledger's state, or only *reported* by validators, without a signature. Both kinds are the
//! validators' median by stake.

use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};
use utoipa::ToSchema;

/// The task on which submissions are scored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CompetitionTask {
    /// The task type.
    pub name: String,
    /// The task params in force; null if the subnet has none.
    pub params: Value,
    /// Tasks per validator and epoch.
    pub batch_size: u32,
    /// The margin applies to scores raised to this power.
    pub score_power: u32,
}

/// How a submission did in its trial, so far or at the verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EntryScores {
    /// The submission's mean score.
    pub score_ppm: u32,
    /// The leader's mean score in the same rounds; null if there was no leader or it scored 0.
    pub leader_score_ppm: Option<u32>,
    /// The relative lead of `score_ppm` over `leader_score_ppm`, without a cap. Under `rules = 3`
    /// it is the median of the validators' own leads, which decides the trial.
    pub lead_ppm: Option<i64>,
    /// Whether the scores and the lead are certified, rather than only reported by validators.
    pub certified: bool,
    /// The subnet's own metrics, which are never certified. For the leader they cover its recent
    /// rounds.
    pub metrics: Vec<MetricValue>,
    /// Whether metrics are left out, because they do not cover tasks that the submission failed.
    #[serde(default)]
    pub metrics_withheld: bool,
    /// The share of the committee's stake that reported on the submission; 0 unless it exceeds a
    /// third.
    pub reporting_stake_ppm: u32,
}

/// The mean of one of the subnet's own metrics, over the answers that have a finite value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MetricValue {
    /// The metric's name: untrusted text of at most 32 characters.
    pub name: String,
    /// The metric's unit: untrusted text of at most 32 characters, or empty.
    pub unit: String,
    /// Which values are better: `higher` or `lower`.
    pub better: String,
    /// The value.
    #[schema(value_type = f64)]
    pub value: Number,
}

impl MetricValue {
    /// Creates a metric; returns `None` unless `value` is finite.
    #[must_use]
    pub fn new(name: String, unit: String, better: String, value: f64) -> Option<Self> {
        Some(Self { name, unit, better, value: Number::from_f64(value)? })
    }
}

/// The score that a challenger needs if the leader keeps scoring as it recently did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScoreToBeat {
    /// The leader's score plus the margin. It exceeds 1 if the leader is within the margin of 1.
    pub score_ppm: u32,
    /// The leader's recent score.
    pub leader_score_ppm: u32,
    /// Whether the leader's score is certified, rather than only reported by validators.
    pub certified: bool,
}

/// The leader's score in one epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BestScore {
    /// The epoch.
    pub epoch: u64,
    /// The score.
    pub score_ppm: u32,
    /// Whether the score is certified, rather than only reported by validators.
    pub certified: bool,
}
