//! The leading submission's recent scores under `rules = 3`, on which its pay depends
//! (`docs/spec/competitions.md`, section 2).

use std::collections::BTreeMap;

use ganglion_types::{TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::comparisons::SURE;
use super::stakes::Stakes as _;
use super::trials::median;
use super::{Evaluations, Submission};

/// One validator's recent scores for the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ledger) struct RecentScore {
    /// A moving average, in millionths.
    pub(in crate::ledger) average: u32,
    /// The number of consecutive rounds with a score of 0.
    pub(in crate::ledger) zeros: u16,
}

/// Starts each validator's average at its mean in the winner's trial.
pub(super) fn of_winner(trial: &Submission) -> BTreeMap<Uid, RecentScore> {
    let means = trial.tallies.iter().filter_map(|(validator, tally)| {
        let average = tally.own.checked_div(tally.epochs.into())?.try_into().ok()?;
        Some((*validator, RecentScore { average, zeros: 0 }))
    });
    means.collect()
}

/// Moves each validator's average an eighth of the way to its new score.
pub(super) fn update(state: &mut State, track: TrackId, evaluations: &Evaluations) {
    let Some(leader) = state.track(track).leader_uid() else { return };
    for (validator, evaluation) in evaluations {
        let Some(&score) = evaluation.scores.get(&leader) else { continue };
        let first = RecentScore { average: score, zeros: 0 };
        let recent = state.lead_mut(track).recent.entry(*validator).or_insert(first);
        recent.average = recent.average.saturating_mul(7).saturating_add(score) / 8;
        recent.zeros = if score == 0 { recent.zeros.saturating_add(1) } else { 0 };
    }
    let averages = state.lead(track).recent.iter().map(|(uid, recent)| (*uid, recent.average));
    state.lead_mut(track).score = median(state, averages).or(state.lead(track).score);
}

/// Whether the leader is below its track's `least_score`, or has scored 0 for so long that hard
/// tasks no longer explain it.
pub(super) fn has_failed(track: TrackState<'_>, hold: u16) -> bool {
    let lead = track.state.lead(track.id);
    let failed = lead.recent.iter().filter(|(_, recent)| recent.zeros >= hold.max(SURE));
    let is_too_low = lead.score.is_some_and(|score| score < track.least_score());
    inject!(Bug::TrackLowLeaderPaid, is_too_low = false);
    is_too_low || track.state.is_majority(failed.map(|(uid, _)| *uid))
}
