//! Trials under `rules = 3` (`docs/spec/competitions.md`, "Trials").
//!
//! Each validator sums the scores that a challenger and the leader got on the same tasks. A verdict
//! depends on nothing else.

use ganglion_types::Uid;
use ganglion_types::extensions::MILLION;
use ganglion_types::internal::{TrackId, inject};

use super::super::external::stake_of;
use super::super::state::State;
use super::stakes::Stakes;
use super::trials::{decide, mean_scores, median};
use super::{Evaluations, Submission, Tally, TrialScores, recent};

/// A win with at least this lead, in millionths, needs no second trial.
const WIDE_LEAD: i32 = 250_000;
/// The squared sum of the excesses must be this many times the sum of their squares for a validator
/// to be sure. That takes at least as many comparisons.
pub(super) const SURE: u16 = 12;
/// The same ratio for a challenger that is far behind, which must exceed it.
const BEHIND: i128 = 3;

/// Adds the new evaluations to every trial, and decides those that are due.
pub(super) fn advance(state: &mut State, hold: u16, evaluations: &Evaluations) {
    recent::update(state, TrackId::FIRST, evaluations);
    let mut is_first = true;
    for uid in state.track(TrackId::FIRST).on_trial() {
        let Some(mut trial) = state.submissions.get(&uid).cloned() else { continue };
        compare(state, uid, &mut trial, evaluations, |tally, own, leader| {
            tally.compare(own, leader, state.margin());
        });

        match verdict(state, &trial, hold) {
            Some(false) => {
                decide(state, uid, trial, false);
                continue;
            }
            // A narrow win may be luck, so a second trial must confirm it.
            Some(true) if needs_second_trial(state, &trial) => {
                trial.restart();
                trial.is_second_trial = true;
            }
            // A copy is later in the queue, and must not overtake its original.
            Some(true) if is_first => {
                let averages = recent::of_winner(&trial);
                decide(state, uid, trial, true);
                state.lead.recent = averages;
                // The other trials have restarted against the new leader.
                return;
            }
            Some(true) | None => {}
        }
        is_first = false;
        state.submissions.insert(uid, trial);
    }
}

/// Calls `add` for each evaluation that has scores for both the challenger and the leader.
pub(super) fn compare(
    state: &State,
    uid: Uid,
    trial: &mut Submission,
    evaluations: &Evaluations,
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

/// Whether the challenger has passed its trial; `None` while that goes on.
fn verdict(state: &State, trial: &Submission, hold: u16) -> Option<bool> {
    let margin = state.margin();
    if trial.epochs >= hold {
        return Some(trial.lead > margin.cast_signed());
    }

    // A leader that is impaired for a while must not lose early to an entry that is worse than it
    // was in its own trial.
    let proven = state.leader().and_then(|reign| reign.scores).map(|scores| scores.own);
    let is_best = trial.scores.map(|scores| scores.own) > proven;
    if is_best && has_quorum(state, trial, |tally| tally.is_clearly_ahead(margin)) {
        return Some(true);
    }

    let is_lost = match state.leader() {
        Some(_) => has_quorum(state, trial, |tally| tally.is_clearly_behind(margin)),
        None => has_quorum(state, trial, |tally| tally.epochs >= SURE && tally.own == 0),
    };
    is_lost.then_some(false)
}

fn needs_second_trial(state: &State, trial: &Submission) -> bool {
    let is_wide = has_quorum(state, trial, |tally| tally.mean() >= WIDE_LEAD);
    state.leader().is_some() && !trial.is_second_trial && !is_wide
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
fn excess(own: u64, leader: u64, margin: u32) -> i128 {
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
    /// Adds a round, and the square of its excess over `margin`.
    pub(super) fn compare(&mut self, own: u32, leader: u32, margin: u32) {
        self.add_round(own, leader, excess(own.into(), leader.into(), margin));
    }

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

    /// Whether the total `excess` is too large for sampling error.
    fn is_sure(&self, excess: i128) -> bool {
        let noise = i128::from(self.squares).saturating_mul(SURE.into());
        self.epochs >= SURE && excess.saturating_pow(2) >= noise
    }

    fn is_clearly_ahead(&self, margin: u32) -> bool {
        self.mean() > margin.cast_signed() && self.is_sure(excess(self.own, self.leader, margin))
    }

    fn is_clearly_behind(&self, margin: u32) -> bool {
        let deficit = excess(self.own, self.leader, margin).saturating_neg();
        // Less evidence suffices once the deficit is as large as a whole round of the leader.
        let is_far = deficit.saturating_mul(self.epochs.into()) >= self.leader.into()
            && i128::from(self.epochs) > BEHIND
            && deficit.saturating_pow(2) > i128::from(self.squares).saturating_mul(BEHIND);
        deficit > 0 && (is_far || self.is_sure(deficit))
    }
}
