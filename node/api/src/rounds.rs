//! `GET /v1/rounds`: reports on this node's recent task rounds and problems that lowered its score.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Answer to `GET /v1/rounds`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Rounds {
    /// The problem that currently prevents this node from working, if any.
    pub problem: Option<RoundProblem>,
    /// Rounds since the node started, newest first. The first one may still be running.
    pub rounds: Vec<RoundReport>,
}

/// One round, as this node saw it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RoundReport {
    /// The epoch.
    pub epoch: u64,
    /// `miner`, `validator` or `unregistered`.
    pub role: String,
    /// Whether the epoch has ended.
    pub finished: bool,
    /// One-line summary.
    pub summary: String,
    /// What went wrong, at most one entry per cause.
    pub problems: Vec<RoundProblem>,
    /// Miner statistics.
    pub miner: Option<MinerRound>,
    /// Validator statistics.
    pub validator: Option<ValidatorRound>,
}

/// A problem that lowers the score, with a hint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoundProblem {
    /// `late`, `too_large`, `exception`, `loading`, `worker_down`, `wrong_task`, `no_worker`,
    /// `not_registered`, `unreachable`, `not_asked`, `input_unavailable`, `storage`, `no_incentive`,
    /// `no_tasks`, `no_answers`, `scorer_failed`, `scorer_slow` or `not_marked`. Later versions may add
    /// causes.
    pub cause: String,
    /// Human-readable cause and hint.
    pub message: String,
}

/// A miner's statistics for one round.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MinerRound {
    /// Validators whose tasks arrived in time.
    pub batches: u32,
    /// Tasks received.
    pub tasks: u32,
    /// Tasks answered in time.
    pub answered: u32,
    /// Tasks that the model did not answer in time.
    pub late: u32,
    /// Answers over the subnet's limit.
    pub too_large: u32,
    /// Tasks that failed for any other reason.
    pub failed: u32,
    /// Batches whose answers validators have to fetch from this node.
    pub bundles: u32,
    /// Hotkeys of the validators that fetched theirs in time.
    pub fetched_by: Vec<String>,
}

/// A validator's statistics for one round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorRound {
    /// Tasks generated.
    pub tasks: u32,
    /// Tasks that the scorer gave at least one score for.
    pub scored_tasks: u32,
    /// With cross-marking, other validators' tasks that it scored.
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
    /// Its uid.
    pub uid: u16,
    /// Its hotkey.
    pub hotkey: String,
    /// Tasks for which this validator received the miner's answer.
    pub answered: u32,
    /// Its mean score, 0 to 1; null until the round is scored, and in a void round.
    pub score: Option<f64>,
    /// The factor from probes by which its score was multiplied, 0 to 1; null if the scorer has none.
    #[serde(default)]
    pub service: Option<f64>,
    /// Why answers are missing, were rejected, or count less.
    pub problem: Option<String>,
}
