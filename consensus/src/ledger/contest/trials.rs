//! What trials have in common under all rules: their scores, their end, and their restart after a
//! revision (`docs/spec/competitions.md`, "Trials").

use std::cmp::Reverse;

use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, TaskParams, TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::older::rules_1_and_2::EXCUSED_FAILURES;
use super::stakes::Stakes;
use super::{Contender, Submission, SubmissionStatus, Tally, terms};

/// The mean scores in a trial, in millionths. Each is the highest mean that validators with over
/// half of the stake reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrialScores {
    /// The submission's score.
    pub own: u32,
    /// The leader's score on the same tasks; 0 without a leader.
    pub leader: u32,
    /// Under `rules = 3`, the highest lead in mean score that over half of the stake reaches.
    pub lead: Option<i32>,
}

impl State {
    /// The most counted epochs that a heat can take or, before `rules = 6`, a trial once it is first
    /// in the queue.
    #[must_use]
    pub fn longest_trial(&self) -> u16 {
        let hold = self.hyperparameters().extensions.leader_rule().map_or(0, |rules| rules.hold);
        if self.rules() >= Rules::V4 {
            terms::longest_in(&self.hyperparameters().extensions)
        } else if self.rules() >= Rules::V3 {
            hold.saturating_mul(2)
        } else if self.rules() >= Rules::V2 {
            hold.saturating_add(EXCUSED_FAILURES.into())
        } else {
            hold
        }
    }
}

/// Ends a trial. A winner takes the lead.
pub(super) fn decide(state: &mut State, uid: Uid, mut trial: Submission, has_won: bool) {
    if has_won && TrackState::of_miner(state, uid).leader().is_none() {
        trial.lead = 0;
    }
    let lead = trial.lead;
    trial.status = if has_won { SubmissionStatus::Leading } else { SubmissionStatus::Lost };
    trial.decided_at = Some(state.next_epoch());
    trial.tallies.clear();
    state.submissions.insert(uid, trial);
    if has_won {
        state.take_lead(uid, lead);
    }
}

pub(super) fn mean_scores(state: &impl Stakes, trial: &Submission) -> TrialScores {
    TrialScores {
        own: median_of_means(state, trial, |tally| tally.own),
        leader: median_of_means(state, trial, |tally| tally.leader),
        lead: None,
    }
}

fn median_of_means(state: &impl Stakes, trial: &Submission, sum: fn(&Tally) -> u64) -> u32 {
    let means = trial.tallies.iter().filter_map(|(uid, tally)| {
        Some((*uid, u32::try_from(sum(tally).checked_div(tally.epochs.into())?).ok()?))
    });
    median(state, means).unwrap_or(0)
}

/// The highest value that members with over half of the committee's stake reach.
pub(super) fn median<T: Ord>(
    state: &impl Stakes,
    values: impl Iterator<Item = (Uid, T)>,
) -> Option<T> {
    let mut values: Vec<_> = values.map(|(uid, value)| (Reverse(value), uid)).collect();
    values.sort_unstable();
    let total = state.total_stake();
    let mut stake = 0u128;
    values.into_iter().find_map(|(Reverse(value), uid)| {
        stake = stake.saturating_add(state.voting_stake(uid).into());
        (stake.saturating_mul(2) > total).then_some(value)
    })
}

/// The best entry of a heat or, under older rules, the trial that is decided next.
pub(super) fn top_challenger(track: TrackState<'_>) -> Option<Contender> {
    let trials = if track.state.has_heats() { track.ranking() } else { track.on_trial() };
    let uid = trials.into_iter().next()?;
    let trial = track.state.submissions.get(&uid)?;
    Some(Contender { uid, epochs: trial.epochs.into(), lead: trial.lead })
}

impl State {
    /// Under `rules = 2`, discards all comparisons if a revision since `before` has changed what is
    /// measured. Evaluations of this epoch, which are revealed in the next, do not count either.
    pub(super) fn restart_revised_trials(&mut self, track: TrackId, before: &Self) {
        let restarts = TrialConditions::of(self.track(track))
            .restart_trials_of(&TrialConditions::of(before.track(track)));
        inject!(
            Bug::TrackRevisionRestartsAll,
            restarts =
                restarts || (self.rules() >= Rules::V2 && self.tracks.table != before.tracks.table)
        );
        if !restarts {
            return;
        }

        inject!(Bug::RevisionKeepsTallies, return);
        let lead = self.lead_mut(track);
        lead.streaks.clear();
        lead.score = None;
        lead.recent.clear();

        let starts = Some(self.next_epoch().next());
        for uid in self.track(track).queue() {
            let Some(trial) = self.submissions.get_mut(&uid) else { continue };
            trial.restart();
            if trial.status == SubmissionStatus::OnTrial {
                // A heat that is still being fetched keeps the rest of that time.
                trial.starts = trial.starts.max(starts);
            }
        }
    }
}

/// The conditions under which a track's submissions are measured.
pub(in crate::ledger) struct TrialConditions<'a> {
    pub(in crate::ledger) rules: &'a Hyperparameters,
    /// The subnet's task params with the track's own.
    pub(in crate::ledger) params: Option<TaskParams>,
    /// The track's own `test_size`, or 0.
    pub(in crate::ledger) own_test_size: u32,
}

impl<'a> TrialConditions<'a> {
    pub(in crate::ledger) fn of(track: TrackState<'a>) -> Self {
        let own_test_size = track.track().map_or(0, |track| track.test_size);
        Self { rules: track.state.hyperparameters(), params: track.params(), own_test_size }
    }

    pub(super) fn test_size(&self) -> u32 {
        let of_subnet = self.rules.extensions.competition.map_or(0, |table| table.test_size);
        if self.own_test_size > 0 { self.own_test_size } else { of_subnet }
    }

    /// Whether these conditions discard the comparisons that were made under `before`.
    pub(in crate::ledger) fn restart_trials_of(&self, before: &TrialConditions<'_>) -> bool {
        let version = self.rules.extensions.rules;
        let is_same_set = self.test_size() == before.test_size();
        inject!(Bug::TestSizeKeepsTallies, is_same_set = true);
        let is_same = version == before.rules.extensions.rules
            && has_same_limits(self.rules, before.rules)
            && self.params == before.params
            && is_same_set;
        !is_same && version >= Rules::V2
    }
}

/// Whether submissions run under the same limits with both sets of rules.
fn has_same_limits(one: &Hyperparameters, other: &Hyperparameters) -> bool {
    let one = one.extensions.competition;
    let other = other.extensions.competition;
    let (Some(one), Some(other)) = (one, other) else { return one.is_none() && other.is_none() };
    one.max_bytes == other.max_bytes
        && one.memory_bytes == other.memory_bytes
        && one.scratch_bytes == other.scratch_bytes
        && one.time_limit_ms == other.time_limit_ms
        && one.load_time_ms == other.load_time_ms
        && one.environment_time_ms == other.environment_time_ms
        && one.processes == other.processes
        && one.cores == other.cores
        && one.max_steps == other.max_steps
        && one.keep_loaded == other.keep_loaded
        && one.gpu_memory_bytes == other.gpu_memory_bytes
}
