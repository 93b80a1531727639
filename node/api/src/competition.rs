//! Response types of `GET /v1/competition`, and what `[payout]` adds to epochs and the metagraph.
//!
//! Fields that end in `_ppm` are millionths.

use ganglion_types::{Competition, PayoutRules};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::estimate::{Estimate, WinTime};
use super::heat::{EntryVerdict, Heat};
use super::ranking::Ranking;
use super::scoreboard::{BestScore, CompetitionTask, EntryScores, ScoreToBeat};
use super::tracks::TrackRule;
use super::types::Amount;
use crate::states::{EntryStatus, Mode};

pub use super::payout_text::{show_lead, show_percent};

/// `GET /v1/competition`: the leader and the challengers after the last certified epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Leaderboard {
    /// The epoch.
    pub epoch: u64,
    /// The epoch's cut id.
    pub cut: String,
    /// `proportional` without the leader rule. With it, `live` if miners answer tasks, or `submissions`.
    #[schema(value_type = String)]
    pub mode: Mode,
    /// Plain-text description of the current payout rule. The wording may change.
    pub rule: Vec<String>,
    /// The table `[payout]` in force; null if the subnet has none.
    pub payout: Option<PayoutRule>,
    /// The table `[competition]` in force; null if the subnet has none.
    pub competition: Option<CompetitionRule>,
    /// The lead that a challenger must exceed in the next epoch; 0 without a leader.
    pub margin_ppm: u32,
    /// Whether the epoch counted towards challenges; null without the leader rule, and at genesis.
    pub counted: Option<bool>,
    /// Miners' pay that was burned in the epoch.
    pub burned_pay_rao: Amount,
    /// The leader, if there is one.
    pub leader: Option<LeaderRow>,
    /// Submissions on trial: those of a heat best first, and before `rules = 6` in the order in which
    /// they will be decided. In `live` mode: the miners
    /// that are ahead of the leader, longest streak first, or else the best other miner.
    pub challengers: Vec<ChallengerRow>,
    /// Submissions that wait for their trial, oldest first. Under `rules = 6`, all join the next heat.
    pub queue: Vec<QueueRow>,
    /// Each miner's latest submission if it has been decided, newest first.
    pub decided: Vec<VerdictRow>,
    /// The last 32 former leaders, newest first.
    pub former_leaders: Vec<LeaderRow>,
    /// The task; null outside a competition.
    pub task: Option<CompetitionTask>,
    /// The score that a submission needs to take the lead; null if the leader's score is unknown.
    pub score_to_beat: Option<ScoreToBeat>,
    /// Each known leader's winning score in order of epoch, followed by the current leader's recent
    /// score.
    #[serde(default)]
    pub best_scores: Vec<BestScore>,
    /// The version of the ledger's rules. From 3, a competition's leads and `margin_ppm` are in score,
    /// without a cap. Otherwise they are in weight.
    #[serde(default)]
    pub rules: u32,
    /// Whether this node answers tasks by running the leading submission.
    #[serde(default)]
    pub hosts_leader: bool,
    /// Every miner's score, metrics and pay, and the best score over time.
    #[serde(default)]
    pub ranking: Option<Ranking>,
    /// How long a win takes; omitted outside a competition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub win_time: Option<WinTime>,
    /// The running heat; omitted if none runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heat: Option<Heat>,
    /// The track that this leaderboard is for; omitted without tracks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track: Option<TrackRule>,
    /// The names of the tracks that are not retired.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tracks: Vec<String>,
}

/// The table `[payout]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayoutRule {
    /// The fraction of the miners' emission that is burned.
    pub burn_ppm: u32,
    /// The uid whose incentive is burned, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub burn_uid: Option<u16>,
    /// Whether the leader rule is on.
    pub leader: bool,
    /// The lead that a challenger must exceed to replace a new leader.
    pub margin_ppm: u32,
    /// Number of counted epochs for which a challenger must be ahead.
    pub hold: u16,
    /// The lowest margin, which applies once the leader has led for `margin_decay` epochs.
    pub margin_floor_ppm: u32,
    /// Epochs in the lead over which the margin falls to its floor; 0 disables the decay.
    pub margin_decay: u32,
    /// The shares of the leader and of the last former leaders. The rest is split by incentive.
    pub shares_ppm: Vec<u32>,
}

impl From<PayoutRules> for PayoutRule {
    fn from(rules: PayoutRules) -> Self {
        Self {
            burn_ppm: rules.burn,
            burn_uid: rules.burn_uid.map(|uid| uid.get()),
            leader: rules.leader,
            margin_ppm: rules.margin,
            hold: rules.hold,
            margin_floor_ppm: rules.margin_floor,
            margin_decay: rules.margin_decay,
            shares_ppm: rules.shares.into_iter().filter(|share| *share > 0).collect(),
        }
    }
}

/// The table `[competition]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CompetitionRule {
    /// Maximum size of a packed submission.
    pub max_bytes: u64,
    /// The submissions that run beside the leader in one epoch. Before `rules = 6`, the most on trial.
    pub trials: u16,
    /// Epochs in which validators fetch a submission of the largest size.
    pub fetch_epochs: u16,
    /// Proof-of-work difficulty of a submission when the queue is empty, in expected hashes.
    pub work: u64,
    /// Proof-of-work difficulty of a submission in the next epoch, in expected hashes.
    pub difficulty: u64,
    /// Time for one submission to answer all tasks of a round.
    pub time_limit_ms: u64,
    /// Time limit for loading a submission; with 0, loading counts towards `time_limit_ms`.
    #[serde(default)]
    pub load_time_ms: u64,
    /// Whether submissions may stay loaded between rounds.
    #[serde(default)]
    pub keep_loaded: bool,
    /// Maximum number of actions in an episode; with 0, a task has a single answer.
    #[serde(default)]
    pub max_steps: u32,
    /// Time limit for the environment over all of one submission's episodes in a round.
    #[serde(default)]
    pub environment_time_ms: u64,
    /// Memory limit of a running submission.
    pub memory_bytes: u64,
    /// Maximum number of processes and threads of a running submission.
    pub processes: u16,
    /// Maximum total size of a submission's temporary files.
    pub scratch_bytes: u64,
    /// Number of CPU cores available to a submission; 0 means no limit.
    #[serde(default)]
    pub cores: u16,
    /// Epochs that a submission must lead before it is public; with 0, all are public before
    /// `rules = 6`. From then on, only winners ever are.
    #[serde(default)]
    pub private_epochs: u32,
    /// The distinct tasks of a fixed test set, unless a track has its own figure; 0 for fresh tasks.
    #[serde(default)]
    pub test_size: u32,
    /// The free GPU memory that a submission gets; with 0, it gets no GPU.
    #[serde(default)]
    pub gpu_memory_bytes: u64,
}

impl CompetitionRule {
    /// Converts `table`, computing the difficulty for `pending` queued or on-trial submissions.
    #[must_use]
    pub fn new(table: &Competition, pending: usize) -> Self {
        Self {
            max_bytes: table.max_bytes,
            trials: table.trials,
            fetch_epochs: table.fetch_epochs,
            work: table.work,
            difficulty: table.difficulty(pending),
            time_limit_ms: table.time_limit_ms,
            load_time_ms: table.load_time_ms,
            keep_loaded: table.keep_loaded,
            max_steps: table.max_steps,
            environment_time_ms: table.environment_time_ms,
            memory_bytes: table.memory_bytes,
            processes: table.processes,
            scratch_bytes: table.scratch_bytes,
            cores: table.cores,
            private_epochs: table.private_epochs,
            test_size: table.test_size,
            gpu_memory_bytes: table.gpu_memory_bytes,
        }
    }
}

/// One period as leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaderRow {
    /// The miner's uid; null once it is no longer a miner of the subnet, or gave up this lead.
    pub uid: Option<u16>,
    /// The uid that the miner has now, also if it gave up this lead by submitting again.
    #[serde(default)]
    pub current_uid: Option<u16>,
    /// The miner's current hotkey, SS58; if it no longer has a uid, the hotkey with which it won.
    pub hotkey: String,
    /// The first 40 characters of the miner's `name` record, if that is text. Anyone can choose any
    /// name.
    pub name: Option<String>,
    /// The first epoch for which the miner was paid as leader.
    pub since: u64,
    /// The epoch in which the lead ended; null for the current leader.
    pub until: Option<u64>,
    /// Epochs in the lead.
    pub epochs: u64,
    /// The lead by which the miner won; 0 if there was no leader to beat.
    pub lead_ppm: i32,
    /// Share of the miners' pay after `burn`. The current leader also gets the shares that no
    /// former leader can receive.
    pub share_ppm: u32,
    /// Commitment of the winning submission, hex; null for a live miner.
    pub commitment: Option<String>,
    /// Size of the winning submission in bytes; null for a live miner, and once the ledger no
    /// longer has it.
    pub size: Option<u64>,
    /// Scores and metrics of the submission's trial; null if none are known.
    pub scores: Option<EntryScores>,
    /// Whether only the author and the committee can download the submission now.
    #[serde(default)]
    pub private: bool,
    /// For the current leader of a private competition, the first epoch in which its submission is
    /// public.
    pub released_at: Option<u64>,
}

/// A live miner or a submission that is compared with the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ChallengerRow {
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey, SS58.
    pub hotkey: String,
    /// The miner's `name` record, if that is text.
    pub name: Option<String>,
    /// Lead over the leader; negative if the challenger is behind. If there is no leader, a
    /// submission wins with any value above 0, and the value is 0 for a live miner.
    pub lead_ppm: i32,
    /// Number of counted epochs in the challenger's streak or trial so far.
    pub epochs: u16,
    /// Number of counted epochs needed to take the lead; in a trial under `rules = 4`, at most.
    pub hold: u16,
    /// The first epoch of the trial; null for a live miner.
    pub starts: Option<u64>,
    /// Commitment of the submission, hex; null for a live miner.
    pub commitment: Option<String>,
    /// Size of the submission in bytes.
    pub size: Option<u64>,
    /// In a trial, each validator's own comparison, by uid.
    pub validators: Vec<ValidatorLead>,
    /// Whether the figures are those of the second trial, which confirms a win under `rules = 3`.
    #[serde(default)]
    pub second_trial: bool,
    /// Scores and metrics of the trial; null if none are known.
    pub scores: Option<EntryScores>,
    /// When the verdict is expected; omitted for a live miner without a streak.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub estimate: Option<Estimate>,
}

/// One validator's comparison of a submission with the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorLead {
    /// The validator's uid.
    pub uid: u16,
    /// Number of epochs in which the validator compared the submission with the leader.
    pub epochs: u16,
    /// The submission's mean lead according to this validator.
    pub lead_ppm: i32,
}

/// A submission that waits for its trial.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QueueRow {
    /// Position in the queue, from 1. Submissions on trial occupy the first positions. Under
    /// `rules = 6` it is only the order of arrival.
    pub place: usize,
    /// The author's uid.
    pub uid: u16,
    /// The author's hotkey, SS58.
    pub hotkey: String,
    /// The author's `name` record, if that is text.
    pub name: Option<String>,
    /// The commitment, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// The epoch in which the submission was recorded.
    pub submitted_at: u64,
    /// The earliest epoch in which the trial can start; null until the submission nears the head of
    /// the queue.
    pub starts: Option<u64>,
    /// Maximum number of epochs until the trial, if every epoch counts and the leader does not
    /// change.
    pub longest_wait: u64,
    /// When the verdict is expected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub estimate: Option<Estimate>,
}

/// A submission whose trial has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct VerdictRow {
    /// The author's uid.
    pub uid: u16,
    /// The author's hotkey, SS58.
    pub hotkey: String,
    /// The author's `name` record, if that is text.
    pub name: Option<String>,
    /// The commitment, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// The epoch in which the submission was recorded.
    pub submitted_at: u64,
    /// The epoch in which the submission won or lost.
    pub decided_at: u64,
    /// `leading`, `replaced` (it won, and was beaten later) or `lost`.
    #[schema(value_type = String)]
    pub status: EntryStatus,
    /// The submission's lead when the trial ended.
    pub lead_ppm: i32,
    /// Number of counted epochs in the trial. A submission that is clearly behind loses in fewer
    /// than `hold`.
    pub epochs: u16,
    /// Whether the figures are those of the second trial, which confirms a win under `rules = 3`.
    #[serde(default)]
    pub second_trial: bool,
    /// Scores and metrics of the trial; null if none are known.
    pub scores: Option<EntryScores>,
    /// Why it won or lost, and when its miner may submit again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verdict: Option<EntryVerdict>,
}

/// The fields that `[payout]` adds to an epoch's result. Subnets without that table omit both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PayoutOutcome {
    /// Miners' pay that was burned; omitted if there was none. It is part of the emission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub burned_pay_rao: Option<Amount>,
    /// The leader and the challenger, if the subnet has the leader rule; with tracks, the default's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standings: Option<Standings>,
}

/// The leader and the best challenger at the time of an epoch's payout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Standings {
    /// Whether validators with over half of the stake published a new evaluation.
    pub counted: bool,
    /// The lead that a challenger must exceed; 0 without a leader.
    pub margin_ppm: u32,
    /// Number of counted epochs that a challenger needs to take the lead; in a trial under
    /// `rules = 4`, at most.
    pub hold: u16,
    /// The leader.
    pub leader: Option<Contender>,
    /// The live miner with the longest streak, or the best entry of a heat, or else the first
    /// submission on trial.
    pub challenger: Option<Contender>,
}

/// A leader or a challenger. Its keys are in the result row with the same uid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Contender {
    /// The miner's uid.
    pub uid: u16,
    /// A leader's epochs in the lead, including this one; a challenger's counted epochs.
    pub epochs: u64,
    /// The lead by which a leader won, or a challenger's lead over the leader.
    pub lead_ppm: i32,
}

/// A name that a participant chose for itself. Anyone can choose any name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DisplayName {
    /// The participant's uid.
    pub uid: u16,
    /// The first 40 characters of the participant's `name` record, with control characters escaped,
    /// and `…` if it has more.
    pub name: String,
}
