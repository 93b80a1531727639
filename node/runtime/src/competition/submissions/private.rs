//! Applies the rules for private submissions to hosting, downloads, evaluation and reports.

use ganglion_api::{Privacy, leading_submission, reigns};
use ganglion_consensus::ledger::{HeatTerms, State, Submission, TrackState};
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_types::{Uid, proto};

use super::Submissions;
use crate::leaderboard::details::Details;

/// Removes the texts that can quote a submission's output, source or file names.
pub(super) fn redact(report: &mut proto::SubmissionReport) {
    let mut details = Details::read(&report.details).unwrap_or_default();
    details.reasons = None;
    report.details = serde_json::to_vec(&details).unwrap_or_default();
    report.problem = details.problem_code.unwrap_or_default();
    report.transfer_problem.clear();
}

impl Submissions {
    /// Returns the track that `host_leader` serves, unless that is unknown or retired.
    pub(crate) fn track_to_host<'a>(&self, state: &'a State) -> Option<TrackState<'a>> {
        let name = self.0.host_track.as_deref();
        TrackState::active(state).find(|track| name.is_none() || track.name() == name)
    }

    /// Returns the submission that `host_leader` runs: the leader's or, while that is private, the
    /// most recent former leader's that is public. This applies even to nodes that have the private
    /// archive, since a model's answers can reveal it.
    pub(crate) fn hosted<'a>(&self, state: &'a State) -> Result<(Uid, &'a Submission), String> {
        let track = self.track_to_host(state).ok_or("host_track names no active track")?;
        let leader = track.leader_uid().and_then(|uid| state.submissions().get(&uid));
        let leader = leader.ok_or("no submission leads yet; see `ganglion leaderboard`")?;
        let released = reigns(track).find_map(|reign| {
            let (uid, row) = state.submissions().get_key_value(&reign.uid?)?;
            // A former leader may have won on another track since.
            let has_led = reign.submission == Some(row.commitment);
            (has_led && !Privacy::of(state, row).is_private).then_some((*uid, row))
        });
        released.ok_or_else(|| {
            format!("the leader's submission is {}", Privacy::of(state, leader).describe())
        })
    }

    /// Returns the leaders that `offer_leader` fetches for visitors: those that are public.
    pub(super) fn offered(&self, state: &State) -> Vec<Uid> {
        if !self.0.offer_leader {
            return Vec::new();
        }
        let leaders =
            TrackState::active(state).filter_map(|track| leading_submission(state, track));
        leaders.filter(|(_, row)| !Privacy::of(state, row).is_private).map(|(uid, _)| uid).collect()
    }

    /// Returns the reason why a missing archive is not its author's fault: this validator may not
    /// fetch private submissions, or gained that right only recently.
    pub(crate) fn excuse_for(&self, state: &State, row: &Submission) -> Option<&'static str> {
        if !Privacy::of(state, row).admits(&self.0.me) {
            return Some("submissions are private, and this validator lacks the seat or the stake");
        }
        let rules = state.hyperparameters().extensions.competition?;
        let waited = state.epoch().get().saturating_sub(self.0.reports.denied_at(row)?);
        let rows = state.submissions().values().filter(|row| row.status.is_evaluated());
        let heats = HeatTerms::of(&state.hyperparameters().extensions);
        let fetching = heats.map_or(0, |heats| heats.fetch_epochs(rows.map(|row| row.size)));
        (waited <= fetching.max(VOID_ROUNDS.max(rules.fetch_epochs.into()).into()))
            .then_some("this validator is newly seated, and still fetches a private submission")
    }
}
