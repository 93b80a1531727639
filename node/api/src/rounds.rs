//! `GET /v1/rounds`: what happened in this node's recent rounds of tasks, and what cost it score.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Answer to `GET /v1/rounds`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Rounds {
    /// What keeps this node from doing its work right now.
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
    /// The figures in one line.
    pub summary: String,
    /// What went wrong, at most one entry per cause.
    pub problems: Vec<RoundProblem>,
    /// A miner's figures.
    pub miner: Option<MinerRound>,
    /// A validator's figures.
    pub validator: Option<ValidatorRound>,
}

/// Something that costs score, with what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RoundProblem {
    /// `late`, `too_large`, `exception`, `loading`, `worker_down`, `wrong_task`, `no_worker`,
    /// `not_registered`, `unreachable`, `not_asked`, `input_unavailable`, `storage`, `no_incentive`,
    /// `no_tasks`, `no_answers`, `scorer_failed` or `scorer_slow`. Later versions may add causes.
    pub cause: String,
    /// The cause and the remedy, for people.
    pub message: String,
}

/// What a miner did in a round.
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

/// What a validator did in a round.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorRound {
    /// Tasks made.
    pub tasks: u32,
    /// Tasks that the scorer gave at least one score for.
    pub scored_tasks: u32,
    /// Whether the round moved no average.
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
    /// Tasks that this validator has its answer to.
    pub answered: u32,
    /// Its mean score, 0 to 1; null until the round is scored, and in a void round.
    pub score: Option<f64>,
    /// Why answers are missing.
    pub problem: Option<String>,
}
