//! Combines the ledger's certified scores with those that validators report.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{
    Reign, State, Submission, SubmissionStatus, TrackState, TrialScores,
};
use ganglion_types::extensions::Rules;
use ganglion_types::{Digest, Epoch, TrackId, Uid};

use crate::ranking::{ProgressPoint, ValidatorData};
use crate::scoreboard::{BestScore, CompetitionTask, EntryScores, MetricValue, ScoreToBeat};
use crate::worker_params;

/// Identifies a submission or a live miner, even after its uid has been reassigned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntryId {
    /// A submission that has not won, by its uid and the epoch in which it was recorded.
    Submitted(Uid, Epoch),
    /// A winner, by the epoch in which it took the lead and its commitment. The epoch alone is not
    /// unique, because a relaunch gives all winners the same one.
    Won(Epoch, Digest),
    /// A live miner, by its uid and the epoch in which it registered or last switched tracks.
    Live(Uid, Epoch),
}

impl EntryId {
    /// Returns the id of `row`, the submission of `uid`.
    #[must_use]
    pub fn of(uid: Uid, row: &Submission) -> Self {
        match row.decided_at {
            Some(at) if row.status != SubmissionStatus::Lost => Self::Won(at, row.commitment),
            _ => Self::Submitted(uid, row.submitted_at),
        }
    }

    /// Returns the id of the live miner `uid`.
    #[must_use]
    pub fn live(state: &State, uid: Uid) -> Self {
        Self::Live(uid, state.scored_since(uid))
    }
}

/// The medians of the validators' reports on one entry. Scores are millionths.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Medians {
    /// The mean scores of the submission and of the leader in the trial. The latter is 0 without a
    /// leader.
    pub trial: (u32, u32),
    /// The recent score of a live miner, or of a submission as leader.
    pub recent: u32,
    /// The number of rounds in which it was scored.
    pub rounds: u32,
    /// A live miner's service factor.
    pub service: Option<u32>,
    /// The subnet's own metrics.
    pub metrics: Vec<MetricValue>,
    /// Whether metrics are left out, because they do not cover tasks that the submission failed.
    pub metrics_withheld: bool,
    /// The share of the committee's stake that reported.
    pub stake_ppm: u32,
}

/// What this node has learned from the validators' reports.
#[derive(Clone, Debug, Default)]
pub struct Reported {
    /// The medians for each entry on which enough stake has reported.
    pub entries: BTreeMap<EntryId, Medians>,
    /// What concerns whole tracks.
    pub tracks: BTreeMap<TrackId, TrackReports>,
}

/// What validators report about a track as a whole.
#[derive(Clone, Debug, Default)]
pub struct TrackReports {
    /// The share of the committee's stake that reported on live miners.
    pub stake_ppm: u32,
    /// Identifies the present task.
    pub task_version: String,
    /// The stored points, oldest first.
    pub history: Vec<ProgressPoint>,
    /// The validators' private test data.
    pub test_data: Vec<ValidatorData>,
}

fn combine(certified: Option<TrialScores>, reported: Option<&Medians>) -> Option<EntryScores> {
    let (own, leader) = certified
        .map(|scores| (scores.own, scores.leader))
        .or(reported.map(|scores| scores.trial))?;
    let reported = reported.cloned().unwrap_or_default();
    let ratio = ((i64::from(own) - i64::from(leader)) * 1_000_000).checked_div(leader.into());
    let deciding = certified.and_then(|scores| scores.lead).filter(|lead| *lead < i32::MAX);
    Some(EntryScores {
        score_ppm: own,
        leader_score_ppm: (leader > 0).then_some(leader),
        lead_ppm: ratio.map(|ratio| deciding.map_or(ratio, i64::from)),
        certified: certified.is_some(),
        metrics: reported.metrics,
        metrics_withheld: reported.metrics_withheld,
        reporting_stake_ppm: reported.stake_ppm,
    })
}

/// Returns the scores of `row`, the submission of `uid`, once an epoch of its trial has counted.
#[must_use]
pub fn entry_scores(uid: Uid, row: &Submission, reported: &Reported) -> Option<EntryScores> {
    if row.epochs == 0 {
        return None;
    }
    combine(row.scores, reported.entries.get(&EntryId::of(uid, row)))
}

pub(crate) fn reign_scores(reign: &Reign, reported: &Reported) -> Option<EntryScores> {
    combine(reign.scores, reported.entries.get(&EntryId::Won(reign.since, reign.submission?)))
}

pub(crate) fn task(state: &State, track: TrackState<'_>) -> CompetitionTask {
    let task = &state.manifest().task;
    CompetitionTask {
        name: task.task_type.clone(),
        params: track.params().as_ref().map_or_default(worker_params),
        batch_size: task.batch_size,
        score_power: task.score_power,
    }
}

pub(crate) fn score_to_beat(
    state: &State,
    track: TrackState<'_>,
    reported: &Reported,
) -> Option<ScoreToBeat> {
    let leader = track.leader()?;
    let medians = reported.entries.get(&EntryId::Won(leader.since, leader.submission?));
    let leader_score_ppm = track.leader_score().or(medians.map(|medians| medians.recent))?;
    let gain = crate::fixed_set::least_gain(track.test_size(), f64::from(leader_score_ppm) / 1e6);
    let provable = leader_score_ppm + (gain * 1e6).round() as u32;
    let score_ppm =
        track.least_score().max(with_margin(state, track, leader_score_ppm)).max(provable);
    Some(ScoreToBeat { score_ppm, leader_score_ppm, certified: track.leader_score().is_some() })
}

/// Adds the margin to a leader's score.
pub(crate) fn with_margin(state: &State, track: TrackState<'_>, score_ppm: u32) -> u32 {
    let extensions = state.hyperparameters().extensions;
    let is_in_score = extensions.rules >= Rules::V3 && extensions.competition.is_some();
    let root = if is_in_score { 1.0 } else { 1.0 / f64::from(state.manifest().task.score_power) };
    let factor = (1.0 + f64::from(track.margin()) / 1e6).powf(root);
    (f64::from(score_ppm) * factor).round() as u32
}

pub(crate) fn best_scores(
    state: &State,
    track: TrackState<'_>,
    reported: &Reported,
) -> Vec<BestScore> {
    let won = track.former_leaders().iter().rev().filter(|reign| reign.until > Some(reign.since));
    let won = won.chain(track.leader()).filter_map(|reign| {
        let EntryScores { score_ppm, certified, .. } = reign_scores(reign, reported)?;
        Some(BestScore { epoch: reign.since.get(), score_ppm, certified })
    });
    let now = score_to_beat(state, track, reported).map(|target| BestScore {
        epoch: state.epoch().get(),
        score_ppm: target.leader_score_ppm,
        certified: target.certified,
    });
    let mut points: Vec<_> = won.chain(now).collect();
    points.dedup_by_key(|point| point.epoch);
    points
}
