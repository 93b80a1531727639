//! Trials under rules 1 and 2 (`docs/spec/competitions.md`, "Older rules"), and the steps that
//! `comparisons` shares with them.

use std::cmp::Reverse;

use ganglion_types::internal::{Rules, TrackId, inject};
use ganglion_types::{Hyperparameters, PayoutRules, TaskParams, Uid};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::stakes::Stakes;
use super::verdicts::{EXCUSED_FAILURES, Terms, verdict};
use super::{Contender, Evaluations, Submission, SubmissionStatus, Tally, relative, round_scores};

/// The minimum of the cap on one epoch's lead, in millionths.
const MIN_LEAD_CAP: u32 = 250_000;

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

/// Adds the new evaluations to every trial, and decides those that are due.
pub(super) fn advance(state: &mut State, rules: &PayoutRules, evaluations: &Evaluations) {
    let cap = rules.margin.saturating_mul(2).max(MIN_LEAD_CAP).cast_signed();
    let trials = state.track(TrackId::FIRST).on_trial();
    for uid in &trials {
        count(state, *uid, evaluations, cap);
    }
    update_leader_score(state, evaluations);

    let hold = rules.hold;
    inject!(Bug::TrialDecidedEarly, hold = hold.saturating_sub(1));
    let mut terms = Terms { is_first: true, hold, cap };
    for uid in trials {
        let Some(trial) = state.submissions.get(&uid).cloned() else { continue };
        let Some(has_won) = verdict(state, &trial, terms) else {
            terms.is_first = false;
            continue;
        };
        decide(state, uid, trial, has_won);
        if has_won {
            // The other trials have restarted against the new leader.
            return;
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

/// Adds one epoch to a trial, if enough stake has evaluated it.
fn count(state: &mut State, uid: Uid, evaluations: &Evaluations, cap: i32) {
    let Some(mut trial) = state.submissions.get(&uid).cloned() else { return };
    let starts = trial.starts;
    let leader = state.leader_uid();
    let evaluators = evaluations
        .iter()
        .filter(|(_, evaluation)| starts.is_some_and(|first| evaluation.epoch >= first));
    if !state.is_majority(evaluators.clone().map(|(validator, _)| *validator)) {
        return;
    }

    let has_scores = state.rules() >= Rules::V2;
    let working = evaluators.clone().filter(|(_, evaluation)| evaluation.score(leader) > 0);
    if has_scores && leader.is_some() && !state.is_majority(working.map(|(uid, _)| *uid)) {
        trial.leader_failures = trial.leader_failures.min(EXCUSED_FAILURES).saturating_add(1);
        let is_excused = trial.leader_failures <= EXCUSED_FAILURES;
        inject!(Bug::LeaderFailureCounted, is_excused = false);
        if is_excused {
            state.submissions.insert(uid, trial);
            return;
        }
    }

    for (validator, evaluation) in evaluators {
        let scores = (evaluation.score(Some(uid)), evaluation.score(leader));
        let lead = if has_scores {
            // Weights of the pair alone, so that a third entry cannot round them away.
            let pair = [(uid.get(), scores.0)].into_iter();
            let pair = pair.chain(leader.map(|leader| (leader.get(), scores.1)));
            compare(&round_scores::weights(pair, state.manifest().task.score_power), uid, leader)
        } else {
            compare(state.weights(*validator), uid, leader)
        };
        let lead = lead.min(cap).max(cap.saturating_neg());
        trial.tallies.entry(*validator).or_default().add(lead, scores);
    }

    trial.epochs = trial.epochs.saturating_add(1);
    let leads = trial.tallies.iter().map(|(uid, tally)| (*uid, tally.mean()));
    trial.lead = median(state, leads).unwrap_or(cap.saturating_neg());
    trial.scores = has_scores.then(|| mean_scores(state, &trial));
    state.submissions.insert(uid, trial);
}

impl Tally {
    fn add(&mut self, lead: i32, (own, leader): (u32, u32)) {
        self.epochs = self.epochs.saturating_add(1);
        self.sum = self.sum.saturating_add(lead.into());
        self.own = self.own.saturating_add(own.into());
        self.leader = self.leader.saturating_add(leader.into());
        let square = u64::from(own.abs_diff(leader)).saturating_pow(2);
        self.squares = self.squares.saturating_add(square);
    }
}

/// The lead of `challenger` in a weight vector, before the cap.
fn compare(row: &[(u16, u16)], challenger: Uid, leader: Option<Uid>) -> i32 {
    match (weight_of(row, challenger), leader.map_or(0, |leader| weight_of(row, leader))) {
        (0, _) => i32::MIN,
        (challenger, leader) => relative(challenger, leader, challenger.min(leader)),
    }
}

fn weight_of(row: &[(u16, u16)], uid: Uid) -> u16 {
    let at = row.binary_search_by_key(&uid.get(), |(target, _)| *target).ok();
    at.and_then(|at| row.get(at)).map_or(0, |(_, weight)| *weight)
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

/// Moves the leader's recent score an eighth of the way to this epoch's median.
fn update_leader_score(state: &mut State, evaluations: &Evaluations) {
    if state.rules() < Rules::V2 {
        return;
    }
    let Some(leader) = state.leader_uid() else { return };
    let scores = evaluations.iter().map(|(uid, evaluation)| (*uid, evaluation.score(Some(leader))));
    if let Some(new) = median(state, scores) {
        let old = state.lead.score.unwrap_or(new);
        state.lead.score = Some(old.saturating_mul(7).saturating_add(new) / 8);
    }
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

/// The trial that is decided next.
pub(super) fn top_challenger(track: TrackState<'_>) -> Option<Contender> {
    let uid = track.on_trial().into_iter().next()?;
    let trial = track.state.submissions.get(&uid)?;
    Some(Contender { uid, epochs: trial.epochs.into(), lead: trial.lead })
}

impl State {
    /// Under `rules = 2`, discards all comparisons if a revision since `before` has changed what is
    /// measured. Evaluations of this epoch, which are revealed in the next, do not count either.
    pub(in crate::ledger) fn restart_revised_trials(&mut self, track: TrackId, before: &Self) {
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
                trial.starts = starts;
            }
        }
    }
}

/// The conditions under which a track's submissions are measured.
pub(in crate::ledger) struct TrialConditions<'a> {
    pub(in crate::ledger) rules: &'a Hyperparameters,
    /// The subnet's task params with the track's own.
    pub(in crate::ledger) params: Option<TaskParams>,
}

impl<'a> TrialConditions<'a> {
    pub(in crate::ledger) fn of(track: TrackState<'a>) -> Self {
        Self { rules: track.state.hyperparameters(), params: track.params() }
    }

    /// Whether these conditions discard the comparisons that were made under `before`.
    pub(in crate::ledger) fn restart_trials_of(&self, before: &TrialConditions<'_>) -> bool {
        let version = self.rules.extensions.rules;
        let is_same = version == before.rules.extensions.rules
            && has_same_limits(self.rules, before.rules)
            && self.params == before.params;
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
}
