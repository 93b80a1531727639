//! `GET /v1/rounds`: reports on this node's recent task rounds and problems that lowered its score.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::NodeRole;

/// One round, as this node saw it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = RoundWithScores)]
pub struct RoundReport {
    /// The epoch.
    pub epoch: u64,
    /// `miner`, `validator` or `unregistered`.
    #[schema(value_type = String)]
    pub role: NodeRole,
    /// Whether the epoch has ended.
    pub finished: bool,
    /// One-line summary.
    pub summary: String,
    /// The round's problems, at most one entry per cause.
    pub problems: Vec<RoundProblem>,
    /// Miner statistics.
    pub miner: Option<MinerRound>,
    /// Validator statistics.
    pub validator: Option<ValidatorRound>,
    /// On a miner's node, each validator's report, largest stake first. Absent until the round's
    /// weights are revealed and a validator has responded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scores: Vec<ValidatorScore>,
    /// On a validator's node, the reasons for scores that it reports to miners. Kept for the newest
    /// 8 rounds only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miner_reasons: Vec<MinerReasons>,
}

/// A problem that lowers the score, with a hint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoundProblem {
    /// `late`, `too_large`, `exception`, `loading`, `worker_down`, `wrong_task`, `no_worker`,
    /// `not_registered`, `unreachable`, `not_asked`, `input_unavailable`, `storage`, `no_incentive`,
    /// `no_tasks`, `no_answers`, `scorer_failed`, `scorer_slow` or `not_marked`; also `scored_zero`,
    /// and `continued`, which is no fault. Later versions may add causes.
    pub cause: String,
    /// Human-readable cause and hint.
    pub message: String,
}

/// A miner's statistics for one round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MinerRound {
    /// Number of validators whose task batch arrived in time.
    pub batches: u32,
    /// Tasks received.
    pub tasks: u32,
    /// Tasks answered in time.
    pub answered: u32,
    /// Tasks that the model did not answer in time.
    pub late: u32,
    /// Answers that exceeded the subnet's size limit.
    pub too_large: u32,
    /// Tasks that failed for any other reason.
    pub failed: u32,
    /// Batches whose answers validators have to fetch from this node.
    pub bundles: u32,
    /// Hotkeys of the validators that fetched their answer bundle in time.
    pub fetched_by: Vec<String>,
}

/// A validator's statistics for one round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorRound {
    /// Tasks generated.
    pub tasks: u32,
    /// Tasks that the scorer gave at least one score for.
    pub scored_tasks: u32,
    /// With cross-marking, the number of other validators' tasks that this validator scored.
    #[serde(default)]
    pub marks: u32,
    /// Whether the round was void and left all averages unchanged.
    pub void: bool,
    /// Every miner, by uid.
    pub miners: Vec<MinerOutcome>,
}

/// One miner in a validator's round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MinerOutcome {
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey.
    pub hotkey: String,
    /// Tasks for which this validator received the miner's answer.
    pub answered: u32,
    /// The miner's mean score, 0 to 1; null until the round is scored, and in a void round.
    pub score: Option<f64>,
    /// The service factor from probes that multiplied the miner's score, 0 to 1; null if the scorer
    /// has no probes.
    #[serde(default)]
    pub service: Option<f64>,
    /// The scorer's time for the miner's answers, in milliseconds; null if it was not measured.
    #[serde(default)]
    pub scoring_ms: Option<f64>,
    /// Why answers are missing, were rejected, or count less.
    pub problem: Option<String>,
}

/// Response to `GET /v1/rounds`, with the scores and their reasons.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Rounds {
    /// The problem that currently prevents this node from working or earning, if any.
    pub problem: Option<RoundProblem>,
    /// Rounds since the node started, newest first. The first one may still be running.
    pub rounds: Vec<RoundReport>,
    /// On a miner's node, the newest round that validators have reported on, whatever `limit` is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latest_scores: Option<LatestScores>,
    /// On a miner's node, its scores in the last 512 reported rounds, oldest first. They survive
    /// restarts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub score_history: Vec<RoundScore>,
}

/// A miner's score in one round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RoundScore {
    /// The round's epoch.
    pub epoch: u64,
    /// The median of the validators' means, weighted by stake.
    pub score: f64,
}

/// A miner's scores in one round.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LatestScores {
    /// The round's epoch.
    pub epoch: u64,
    /// The median of the validators' means, weighted by stake; null if none gave a score.
    pub median: Option<f64>,
    /// Each validator's report, largest stake first.
    pub scores: Vec<ValidatorScore>,
}

impl LatestScores {
    /// Creates the scores of the round in `epoch`.
    #[must_use]
    pub const fn new(epoch: u64, median: Option<f64>, scores: Vec<ValidatorScore>) -> Self {
        Self { epoch, median, scores }
    }
}

/// The score that one validator reports for this miner in a round. It is neither signed nor
/// verified.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorScore {
    /// The validator's hotkey.
    pub validator: String,
    /// The validator's uid.
    pub uid: u16,
    /// The miner's mean score, 0 to 1.
    pub mean: f64,
    /// Number of scored tasks. If 0, the round gave no score and `mean` is meaningless.
    pub tasks: u32,
    /// Up to 5 reasons for the scores, the most frequent first.
    pub reasons: Vec<ScoreReason>,
}

impl ValidatorScore {
    /// Creates a report without a score.
    #[must_use]
    pub const fn new(validator: String, uid: u16) -> Self {
        Self { validator, uid, mean: 0.0, tasks: 0, reasons: Vec::new() }
    }
}

/// The reasons for one miner's scores in a validator's round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MinerReasons {
    /// The miner's uid.
    pub uid: u16,
    /// Up to 5 reasons, the most frequent first.
    pub reasons: Vec<ScoreReason>,
}

/// A scorer's explanation for one or more scores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ScoreReason {
    /// Untrusted text on one line, at most 256 bytes.
    pub text: String,
    /// Number of tasks that the reason applies to.
    pub count: u32,
}

impl ScoreReason {
    /// Creates a reason that applies to `count` tasks.
    #[must_use]
    pub const fn new(text: String, count: u32) -> Self {
        Self { text, count }
    }
}
