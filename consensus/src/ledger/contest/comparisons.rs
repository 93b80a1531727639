//! The tallies of a trial, from `rules = 3` on (`docs/spec/competitions.md`, "Trials").
//!
//! Each validator sums the scores that a challenger and the leader got on the same tasks. A verdict
//! depends on nothing else.

use ganglion_types::extensions::MILLION;
use ganglion_types::{Uid, inject};

use super::super::external::stake_of;
use super::super::state::State;
use super::stakes::Stakes;
use super::trials::{mean_scores, median};
use super::{Evaluation, Submission, Tally, TrialScores};

/// The squared sum of the excesses must be this many times the sum of their squares for a validator
/// to be sure. That takes at least as many comparisons.
pub(super) const SURE: u16 = 12;

/// Calls `add` for each evaluation that has scores for both the challenger and the leader.
pub(super) fn compare<'a>(
    state: &State,
    uid: Uid,
    trial: &mut Submission,
    evaluations: impl IntoIterator<Item = (&'a Uid, &'a Evaluation)>,
    add: impl Fn(&mut Tally, u32, u32),
) {
    for (validator, evaluation) in evaluations {
        let leader = match state.track(state.track_of(uid)).leader_uid() {
            Some(leader) => evaluation.scores.get(&leader).copied(),
            None => Some(0),
        };
        if trial.starts.is_some_and(|first| evaluation.epoch >= first)
            && let Some(own) = evaluation.scores.get(&uid)
            && let Some(leader) = leader
        {
            inject!(
                Bug::SharedZeroDefeats,
                leader = if *own == 0 && leader == 0 { MILLION } else { leader }
            );
            add(trial.tallies.entry(*validator).or_default(), *own, leader);
        }
    }
    summarise(state, trial);
}

/// Sets a trial's epochs, lead and scores from its tallies.
pub(super) fn summarise(state: &impl Stakes, trial: &mut Submission) {
    let epochs = median(state, trial.tallies.iter().map(|(uid, tally)| (*uid, tally.epochs)));
    let lead = median(state, trial.tallies.iter().map(|(uid, tally)| (*uid, tally.mean())));
    trial.epochs = epochs.unwrap_or(0);
    trial.lead = lead.unwrap_or(0);
    trial.scores = lead.is_some().then(|| TrialScores { lead, ..mean_scores(state, trial) });
}

/// Whether `holds` is true of the tallies of members with over two thirds of the stake.
pub(super) fn has_quorum(
    state: &impl Stakes,
    trial: &Submission,
    holds: impl Fn(&Tally) -> bool,
) -> bool {
    let members = trial.tallies.iter().filter(|(_, tally)| holds(tally));
    let stake = stake_of(members.map(|(uid, _)| state.voting_stake(*uid)));
    stake.saturating_mul(3) > state.total_stake().saturating_mul(2)
}

/// By how much `own` exceeds `leader` plus the margin.
pub(super) fn excess(own: u64, leader: u64, margin: u32) -> i128 {
    let needed = i128::from(leader).saturating_mul(MILLION.saturating_add(margin).into());
    i128::from(own).saturating_sub(needed / 1_000_000)
}

/// `own / leader − 1` in millionths, saturating. Equal scores give 0, also at zero.
pub(super) fn lead(own: u64, leader: u64) -> i32 {
    if own == leader {
        return 0;
    }
    let lead = excess(own, leader, 0).saturating_mul(MILLION.into()).checked_div(leader.into());
    lead.and_then(|lead| i32::try_from(lead).ok()).unwrap_or(i32::MAX)
}

impl Tally {
    /// Adds a round, and the square of `noise`. Returns whether there was room for it.
    pub(super) fn add_round(&mut self, own: u32, leader: u32, noise: i128) -> bool {
        // A validator can report alone for ever. Its sums must still match its count.
        let Some(epochs) = self.epochs.checked_add(1) else { return false };
        let square = noise.saturating_pow(2);
        self.epochs = epochs;
        self.own = self.own.saturating_add(own.into());
        self.leader = self.leader.saturating_add(leader.into());
        self.squares = self.squares.saturating_add(square.try_into().unwrap_or(u64::MAX));
        self.sum = i64::from(lead(self.own, self.leader)).saturating_mul(epochs.into());
        true
    }
}
