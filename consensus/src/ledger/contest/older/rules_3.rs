//! Trials under `rules = 3`, which compare mean scores over `hold` epochs, and repeat a narrow win
//! (`docs/spec/competitions.md`, "Older rules").

use ganglion_types::TrackId;

use crate::ledger::contest::comparisons::{SURE, compare, excess, has_quorum};
use crate::ledger::contest::trials::decide;
use crate::ledger::contest::{Evaluations, Submission, Tally, recent};
use crate::ledger::state::State;

/// A win with at least this lead, in millionths, needs no second trial.
const WIDE_LEAD: i32 = 250_000;
/// The same ratio for a challenger that is far behind, which must exceed it.
const BEHIND: i128 = 3;

/// Adds the new evaluations to every trial, and decides those that are due.
pub(in crate::ledger::contest) fn advance(state: &mut State, hold: u16, evaluations: &Evaluations) {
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

impl Tally {
    /// Adds a round, and the square of its excess over `margin`.
    pub(in crate::ledger::contest) fn compare(&mut self, own: u32, leader: u32, margin: u32) {
        self.add_round(own, leader, excess(own.into(), leader.into(), margin));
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
