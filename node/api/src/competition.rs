//! Response types of `GET /v1/competition`, and what `[payout]` adds to epochs and the metagraph.
//!
//! Fields that end in `_ppm` are millionths.

use ganglion_types::{Competition, PayoutRules};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::history::{EpochGaps, Payouts};
use super::links::LinkedUid;
pub use super::payout_text::{describe_payout, show_lead, show_percent};
use super::scoreboard::{BestScore, CompetitionTask, EntryScores, ScoreToBeat};
use super::types::{Amount, EpochDetail, EpochSummary, Metagraph};

/// `GET /v1/competition`: who leads and who challenges, after the last certified epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Leaderboard {
    /// The epoch.
    pub epoch: u64,
    /// Its cut id.
    pub cut: String,
    /// `proportional` without the leader rule. With it, `live` if miners answer tasks, or `submissions`.
    pub mode: String,
    /// The rule in force, in sentences. The wording may change.
    pub rule: Vec<String>,
    /// The table `[payout]` in force; null if the subnet has none.
    pub payout: Option<PayoutRule>,
    /// The table `[competition]` in force; null if the subnet has none.
    pub competition: Option<CompetitionRule>,
    /// The lead that a challenger must exceed in the next epoch; 0 without a leader.
    pub margin_ppm: u32,
    /// Whether the epoch counted; null without the leader rule, and at genesis.
    pub counted: Option<bool>,
    /// Miners' pay that was burned in the epoch.
    pub burned_pay_rao: Amount,
    /// The leader, if there is one.
    pub leader: Option<LeaderRow>,
    /// Submissions on trial, in the order of their decision. With live miners: those with a streak,
    /// longest first, or else the best rival.
    pub challengers: Vec<ChallengerRow>,
    /// Submissions that wait for their trial, in order.
    pub queue: Vec<QueueRow>,
    /// Each miner's latest submission if it has been decided, newest first.
    pub decided: Vec<VerdictRow>,
    /// The last 32 former leaders, newest first.
    pub former_leaders: Vec<LeaderRow>,
    /// The task; null outside a competition.
    pub task: Option<CompetitionTask>,
    /// The score that a submission needs; null unless the leader's score is known.
    pub score_to_beat: Option<ScoreToBeat>,
    /// The score with which each known leader won, and then the leader's recent one, by epoch.
    #[serde(default)]
    pub best_scores: Vec<BestScore>,
}

/// The table `[payout]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PayoutRule {
    /// The share of the miners' part that is destroyed.
    pub burn_ppm: u32,
    /// The uid whose incentive is burned, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub burn_uid: Option<u16>,
    /// Whether the leader rule is on.
    pub leader: bool,
    /// The margin against a new leader.
    pub margin_ppm: u32,
    /// Counted epochs that a challenger needs.
    pub hold: u16,
    /// The margin against an old leader.
    pub margin_floor_ppm: u32,
    /// Epochs of a lead over which the margin falls to its floor; 0 is never.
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
#[non_exhaustive]
pub struct CompetitionRule {
    /// The largest packed submission.
    pub max_bytes: u64,
    /// Submissions on trial at once.
    pub trials: u16,
    /// Epochs in which validators fetch a submission that nears the head of the queue.
    pub fetch_epochs: u16,
    /// Expected hashes for a submission to an empty queue.
    pub work: u64,
    /// Expected hashes for a submission in the next epoch.
    pub difficulty: u64,
    /// Time for one submission to answer all tasks of a round.
    pub time_limit_ms: u64,
    /// Time for it to load; with 0, loading counts towards `time_limit_ms`.
    #[serde(default)]
    pub load_time_ms: u64,
    /// Whether submissions may stay loaded between rounds.
    #[serde(default)]
    pub keep_loaded: bool,
    /// Most actions in an episode; with 0, a task has one answer.
    #[serde(default)]
    pub max_steps: u32,
    /// The environment's time for one submission's episodes in a round.
    #[serde(default)]
    pub environment_time_ms: u64,
    /// Memory of a running submission.
    pub memory_bytes: u64,
    /// Its processes and threads.
    pub processes: u16,
    /// Its temporary files.
    pub scratch_bytes: u64,
    /// The cores that it sees and can use; 0 is no limit.
    #[serde(default)]
    pub cores: u16,
    /// Epochs that a submission must lead before it is public; with 0, all are public.
    #[serde(default)]
    pub private_epochs: u32,
}

impl CompetitionRule {
    /// The table while `pending` submissions are queued or on trial.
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
        }
    }
}

/// One period as leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LeaderRow {
    /// Its uid; null once it is no longer a miner of the subnet.
    pub uid: Option<u16>,
    /// Its hotkey, SS58: the current one, or without a uid the one with which it won.
    pub hotkey: String,
    /// The first 40 characters of its record `name`, if that is text. Anyone can choose any name.
    pub name: Option<String>,
    /// The first epoch for which it was paid.
    pub since: u64,
    /// The epoch in which the lead ended; null for the leader.
    pub until: Option<u64>,
    /// Epochs in the lead.
    pub epochs: u64,
    /// The lead by which it won; 0 if there was no leader to beat.
    pub lead_ppm: i32,
    /// Its share of the miners' pay that is left after `burn`. The leader's includes the shares of
    /// former leaders that are missing.
    pub share_ppm: u32,
    /// The commitment of its submission, hex; null for a live miner.
    pub commitment: Option<String>,
    /// Bytes of that submission; null for a live miner, and once its author has submitted again.
    pub size: Option<u64>,
    /// The scores and metrics of its trial; null if none are known.
    pub scores: Option<EntryScores>,
    /// Whether only its author and the committee can download it now.
    #[serde(default)]
    pub private: bool,
    /// For the current leader of a private competition, the first epoch in which it is public.
    pub released_at: Option<u64>,
}

/// A live miner or a submission that is compared with the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ChallengerRow {
    /// Its uid.
    pub uid: u16,
    /// Its hotkey, SS58.
    pub hotkey: String,
    /// Its record `name`, if that is text.
    pub name: Option<String>,
    /// Its lead over the leader, negative if it is behind. Without a leader, a trial needs any lead
    /// above 0, and a live miner's is 0.
    pub lead_ppm: i32,
    /// Counted epochs of its streak or trial.
    pub epochs: u16,
    /// The counted epochs that it needs.
    pub hold: u16,
    /// The first epoch of its trial; null for a live miner.
    pub starts: Option<u64>,
    /// The commitment of its submission, hex; null for a live miner.
    pub commitment: Option<String>,
    /// Bytes of that submission.
    pub size: Option<u64>,
    /// In a trial, each validator's own comparison, by uid.
    pub validators: Vec<ValidatorLead>,
    /// The scores and metrics of its trial; null if none are known.
    pub scores: Option<EntryScores>,
}

/// One validator's comparison of a submission with the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ValidatorLead {
    /// The validator's uid.
    pub uid: u16,
    /// Epochs in which it compared them.
    pub epochs: u16,
    /// The mean of the leads that it found.
    pub lead_ppm: i32,
}

/// A submission that waits for its trial.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct QueueRow {
    /// Its place from 1. The submissions on trial have the first places.
    pub place: usize,
    /// Its author's uid.
    pub uid: u16,
    /// Its hotkey, SS58.
    pub hotkey: String,
    /// Its record `name`, if that is text.
    pub name: Option<String>,
    /// The commitment, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// The epoch of its record.
    pub submitted_at: u64,
    /// The earliest epoch of its trial; null until it is near the head of the queue.
    pub starts: Option<u64>,
    /// The most epochs from now to its trial, if every epoch counts and the leader does not change.
    pub longest_wait: u64,
}

/// A submission whose trial has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct VerdictRow {
    /// Its author's uid.
    pub uid: u16,
    /// Its hotkey, SS58.
    pub hotkey: String,
    /// Its record `name`, if that is text.
    pub name: Option<String>,
    /// The commitment, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// The epoch of its record.
    pub submitted_at: u64,
    /// The epoch in which it won or lost.
    pub decided_at: u64,
    /// `leading`, `replaced` (it won, and was beaten later) or `lost`.
    pub status: String,
    /// Its lead at the verdict.
    pub lead_ppm: i32,
    /// Counted epochs of its trial. A submission that is clearly behind loses before `hold`.
    pub epochs: u16,
    /// The scores and metrics of its trial; null if none are known.
    pub scores: Option<EntryScores>,
}

/// What `[payout]` adds to the header of an epoch's result. Other subnets omit both fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PayoutOutcome {
    /// Miners' pay that was burned; omitted if there was none. It is part of the emission.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub burned_pay_rao: Option<Amount>,
    /// Under the leader rule, who led and who challenged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standings: Option<Standings>,
}

/// The state of the contest when an epoch was paid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Standings {
    /// Whether over half of the stake brought a new evaluation.
    pub counted: bool,
    /// The lead that a challenger must exceed; 0 without a leader.
    pub margin_ppm: u32,
    /// The counted epochs that a challenger needs.
    pub hold: u16,
    /// The leader.
    pub leader: Option<Contender>,
    /// The live miner with the longest streak, or the first submission on trial.
    pub challenger: Option<Contender>,
}

/// A leader or a challenger. The row of its uid has its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Contender {
    /// Its uid.
    pub uid: u16,
    /// A leader's epochs in the lead, including this one; a challenger's counted epochs.
    pub epochs: u64,
    /// The lead by which a leader won, or a challenger's lead over the leader.
    pub lead_ppm: i32,
}

/// Defines a released response together with its [`PayoutOutcome`].
macro_rules! with_payout {
    ($(#[$doc:meta])* $name:ident { $field:ident: $inner:ident $(, $gaps:ident: $kind:ident)? }) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
        #[non_exhaustive]
        pub struct $name {
            /// The fields that every subnet has.
            #[serde(flatten)]
            pub $field: $inner,
            /// The fields of `[payout]`.
            #[serde(flatten)]
            pub payout: PayoutOutcome,
            $(
                /// What this node cannot tell.
                #[serde(flatten)]
                pub $gaps: $kind,
            )?
        }

        impl $name {
            /// Joins the two parts.
            #[must_use]
            pub fn new($field: $inner, payout: PayoutOutcome) -> Self {
                Self { $field, payout $(, $gaps: $kind::default())? }
            }
        }
    };
}

/// `GET /v1/metagraph`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MetagraphReport {
    /// The fields that every subnet has.
    #[serde(flatten)]
    pub metagraph: Metagraph,
    /// The fields of `[payout]`.
    #[serde(flatten)]
    pub payout: PayoutOutcome,
    /// The uids that have a linked hotkey; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<LinkedUid>,
    /// The uids that have a record `name`; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<DisplayName>,
}

/// A name that a participant chose for itself. Anyone can choose any name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct DisplayName {
    /// Its uid.
    pub uid: u16,
    /// The first 40 characters of its record `name`, with control characters escaped.
    pub name: String,
}

impl MetagraphReport {
    /// A metagraph without links and names.
    #[must_use]
    pub const fn new(metagraph: Metagraph, payout: PayoutOutcome) -> Self {
        Self { metagraph, payout, links: Vec::new(), names: Vec::new() }
    }
}

with_payout! {
    /// `GET /v1/epochs/N`.
    EpochReport { detail: EpochDetail, gaps: EpochGaps }
}
with_payout! {
    /// One of `GET /v1/epochs`.
    EpochListEntry { summary: EpochSummary, gaps: EpochGaps }
}
with_payout! {
    /// `GET /v1/epochs/N/payouts`.
    PayoutsReport { payouts: Payouts }
}
