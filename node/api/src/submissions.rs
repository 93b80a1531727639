//! Types of the routes for submissions, uploads and records.
//!
//! Fields that end in `_ppm` are millionths. Reports and record values are untrusted text.

#[cfg(feature = "consensus")]
use ganglion_consensus::ledger::{State, Submission, SubmissionStatus, TrackState};
#[cfg(feature = "consensus")]
use ganglion_types::Uid;

use ganglion_types::{Digest, Hotkey, Rao};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::estimate::Estimate;
use super::heat::{EntryVerdict, Heat};
use super::rounds::ScoreReason;
use super::scoreboard::{EntryScores, MetricValue};
use super::types::Amount;
use crate::states::EntryStatus;

#[cfg(feature = "consensus")]
use super::entry_scores::{Reported, entry_scores};
#[cfg(feature = "consensus")]
use super::estimate::entries::longest_wait;
#[cfg(feature = "consensus")]
use super::privacy::{Privacy, private_epochs, reigns};

/// `GET /v1/submissions`: the requirements for a new submission.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubmissionTerms {
    /// The last certified epoch.
    pub epoch: u64,
    /// Maximum size of a packed submission.
    pub max_bytes: u64,
    /// Expected hashes of the proof of work in the next cut.
    pub difficulty: u64,
    /// Submissions that are queued or on trial.
    pub queued: u64,
    /// Epochs that a submission must lead before it is public; with 0, all are public before
    /// `rules = 6`. From then on, only winners ever are.
    #[serde(default)]
    pub private_epochs: u32,
}

/// `GET /v1/submissions/{participant}`: a miner's latest submission, as the ledger has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubmissionDetail {
    /// The last certified epoch.
    pub epoch: u64,
    /// The miner's uid.
    pub uid: u16,
    /// The miner's hotkey.
    pub hotkey: String,
    /// The hotkey that the commitment is bound to. It differs from `hotkey` after a key rotation.
    pub author: String,
    /// Hash that identifies the submission's content, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// The epoch in which the submission was recorded.
    pub submitted_at: u64,
    /// `queued`, `on_trial`, `leading`, `replaced` or `lost`.
    #[schema(value_type = String)]
    pub status: EntryStatus,
    /// Position in the queue, from 1, counting submissions on trial; null once the submission is
    /// decided. Under `rules = 6` it is only the order of arrival, and `estimate.heat` has the rank.
    pub place: Option<u64>,
    /// The first epoch of the trial. For a queued submission, the earliest possible one, or null if
    /// not yet scheduled.
    pub starts: Option<u64>,
    /// For a queued submission, the maximum number of epochs until its trial, if every epoch counts
    /// and the leader does not change.
    pub longest_wait_epochs: Option<u64>,
    /// Number of counted epochs in the trial so far.
    pub epochs: u16,
    /// Number of counted epochs after which a trial is decided; under `rules = 4`, at the latest.
    pub hold: u16,
    /// Under `rules = 4`, a further score to beat by the margin: 0, or that of an earlier entry which
    /// lost only for lack of evidence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unproven_score_ppm: Option<u32>,
    /// Whether the figures are those of the second trial, which confirms a win under `rules = 3`.
    #[serde(default)]
    pub second_trial: bool,
    /// Whether `lead_ppm` is a lead in score, without a cap, as under `rules = 3`.
    #[serde(default)]
    pub lead_in_score: bool,
    /// The submission's lead over the leader so far, or at the verdict.
    pub lead_ppm: i32,
    /// The lead that a challenger must exceed now; 0 without a leader.
    pub margin_ppm: u32,
    /// The epoch in which the submission won or lost.
    pub decided_at: Option<u64>,
    /// Scores and metrics of the trial; null if none are known.
    pub scores: Option<EntryScores>,
    /// Whether only the author and the committee can download the submission now.
    #[serde(default)]
    pub private: bool,
    /// For the current leader of a private competition, the first epoch in which the submission is
    /// public.
    pub released_at: Option<u64>,
    /// The track to which the place and the margin refer; absent in a subnet without tracks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
    /// When the verdict is expected; omitted once there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub estimate: Option<Estimate>,
    /// Why it won or lost, and when its miner may submit again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verdict: Option<EntryVerdict>,
    /// Whether the submission waits for its heat, so that not even validators may fetch it yet.
    #[serde(default)]
    pub sealed: bool,
    /// The track's running heat; omitted if none runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heat: Option<Heat>,
}

/// How much of a submission the queried node stores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Holding {
    /// Hash that identifies the submission's content, hex.
    pub commitment: String,
    /// Bytes of the packed submission.
    pub size: u64,
    /// Length of the prefix that is stored and verified, in bytes.
    pub held_bytes: u64,
    /// Why fetching or unpacking fails.
    pub problem: Option<String>,
}

impl Holding {
    /// Creates the storage status of the submission with `commitment`.
    #[must_use]
    pub fn new(commitment: &Digest, size: u64, held_bytes: u64, problem: Option<String>) -> Self {
        Self { commitment: commitment.to_hex(), size, held_bytes, problem }
    }
}

/// `GET /v1/submissions/{participant}/reports`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubmissionReports {
    /// The submission.
    pub submission: SubmissionDetail,
    /// How much of the submission the queried node stores.
    pub local: Holding,
    /// The stake of the committee.
    pub total_stake_rao: Amount,
    /// Stake of the committee members that report having the complete submission.
    pub holding_stake_rao: Amount,
    /// Each member of the committee, by uid.
    pub validators: Vec<ValidatorReport>,
}

impl SubmissionReports {
    /// Combines the validators' reports and computes the stake totals.
    #[must_use]
    pub fn new(submission: SubmissionDetail, local: Holding, all: Vec<ValidatorReport>) -> Self {
        let stake = |held: u64| {
            Amount(
                all.iter()
                    .filter(|report| report.held_bytes >= held)
                    .map(|report| report.stake_rao.0)
                    .sum(),
            )
        };
        let total_stake_rao = stake(0);
        let holding_stake_rao = stake(submission.size);
        Self { submission, local, total_stake_rao, holding_stake_rao, validators: all }
    }
}

/// One validator's report on a submission. It is not signed, and may be false.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ValidatorReport {
    /// The validator's uid.
    pub uid: u16,
    /// The validator's hotkey.
    pub hotkey: String,
    /// The validator's stake.
    pub stake_rao: Amount,
    /// Why the validator sent no report. The fields below are then empty.
    pub error: Option<String>,
    /// Verified bytes that the validator stores. It deletes a submission that has lost or was
    /// replaced.
    pub held_bytes: u64,
    /// Why fetching or unpacking fails.
    pub transfer_problem: Option<String>,
    /// Number of revealed rounds in which the validator evaluated the submission since the trial
    /// last started.
    pub rounds: u32,
    /// The epoch of the last evaluated round.
    pub last_epoch: Option<u64>,
    /// The submission's mean score in the evaluated rounds.
    pub score_ppm: Option<i64>,
    /// Mean score of the leader that the submission was compared with, in the same trial.
    pub leader_score_ppm: Option<i64>,
    /// The last problem in an evaluation.
    pub problem: Option<String>,
    /// The epoch in which `problem` occurred.
    pub problem_epoch: Option<u64>,
    /// Stable code of `problem`, such as `timeout`; null in a report that 0.2.0 stored.
    pub problem_code: Option<String>,
    /// The subnet's own metrics.
    #[serde(default)]
    pub metrics: Vec<MetricValue>,
    /// The scorer's reasons in the last round that had any. Only the author's node gets them.
    #[serde(default)]
    pub reasons: Vec<ScoreReason>,
    /// The epoch of the round that `reasons` are from.
    pub reasons_epoch: Option<u64>,
}

impl ValidatorReport {
    /// Creates an empty report of this validator.
    #[must_use]
    pub fn new(uid: u16, hotkey: &Hotkey, stake: Rao) -> Self {
        Self {
            uid,
            hotkey: hotkey.to_string(),
            stake_rao: Amount(stake.get()),
            error: None,
            held_bytes: 0,
            transfer_problem: None,
            rounds: 0,
            last_epoch: None,
            score_ppm: None,
            leader_score_ppm: None,
            problem: None,
            problem_epoch: None,
            problem_code: None,
            metrics: Vec::new(),
            reasons: Vec::new(),
            reasons_epoch: None,
        }
    }
}

/// `GET /v1/records`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Records {
    /// The last certified epoch.
    pub epoch: u64,
    /// Maximum number of records per participant; 0 if records are disabled.
    pub per_uid: u16,
    /// The records, ordered by uid and then by name.
    pub records: Vec<RecordRow>,
    /// The value of `from` for the next page; null on the last.
    pub next: Option<u16>,
}

/// A value that a participant has published.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordRow {
    /// The participant's uid.
    pub uid: u16,
    /// The participant's hotkey.
    pub hotkey: String,
    /// The name of the record.
    pub name: String,
    /// The value; null if it is not UTF-8.
    pub value: Option<String>,
    /// The value in hexadecimal.
    pub value_hex: String,
    /// The epoch in which the record was set.
    pub epoch: u64,
}

#[cfg(feature = "consensus")]
impl SubmissionTerms {
    /// Returns the current terms, or `None` if the subnet is not a competition.
    #[must_use]
    pub fn of(state: &State) -> Option<Self> {
        Some(Self {
            epoch: state.epoch().get(),
            max_bytes: state.hyperparameters().extensions.competition?.max_bytes,
            difficulty: state.submission_difficulty()?,
            queued: state.queue().len() as u64,
            private_epochs: private_epochs(state),
        })
    }
}

#[cfg(feature = "consensus")]
impl SubmissionDetail {
    /// Describes `row`, the submission of `uid`, without the costly `estimate`.
    #[must_use]
    pub fn of(state: &State, uid: Uid, row: &Submission) -> Self {
        let rules = state.hyperparameters().extensions;
        // A former winner's uid may have another submission by now, or another miner.
        let holder = (state.submissions().get(&uid) == Some(row)).then_some(uid);
        let won_on = TrackState::all(state).find(|track| {
            reigns(*track).any(|reign| {
                reign.submission == Some(row.commitment) && Some(reign.since) == row.decided_at
            })
        });
        let track = won_on.unwrap_or(TrackState::of_miner(state, uid));
        let ahead =
            track.queue().iter().position(|other| Some(*other) == holder).map(|at| at as u64);
        let miner = holder.and_then(|uid| state.participant(uid));
        let wait = if row.status == SubmissionStatus::Queued { ahead } else { None };
        let wait = wait.map(|ahead| longest_wait(track)(ahead as usize));
        let privacy = Privacy::of(state, row);
        Self {
            epoch: state.epoch().get(),
            uid: uid.get(),
            hotkey: miner.map_or(row.author, |miner| miner.hotkey).to_string(),
            author: row.author.to_string(),
            commitment: row.commitment.to_hex(),
            size: row.size,
            submitted_at: row.submitted_at.get(),
            status: EntryStatus::named(row.status.name()),
            place: ahead.map(|ahead| ahead + 1),
            starts: row.starts.map(|epoch| epoch.get()),
            longest_wait_epochs: wait,
            epochs: row.epochs,
            hold: track.deciding_epochs(),
            unproven_score_ppm: (rules.rules.number() >= 4).then_some(row.unproven_score),
            second_trial: row.is_second_trial,
            lead_in_score: row.scores.is_some_and(|scores| scores.lead.is_some()),
            lead_ppm: row.lead,
            margin_ppm: track.margin(),
            decided_at: row.decided_at.map(|epoch| epoch.get()),
            scores: entry_scores(uid, row, &Reported::default()),
            private: privacy.is_private,
            released_at: privacy.released_at,
            track: track.name().map(String::from),
            estimate: None,
            verdict: EntryVerdict::of(track, holder, row),
            sealed: privacy.is_sealed,
            heat: Heat::of(track),
        }
    }
}
