//! The order of verdicts under rules 4 and 5 (`docs/spec/competitions.md`, "Older rules").
//!
//! Only the first entry in the queue may win, because order is the only defence against copies.

use ganglion_types::{TrackId, Uid, inject};

use crate::ledger::contest::comparisons::compare;
use crate::ledger::contest::monotone::Sums;
use crate::ledger::contest::sequential::{Trial, TrialRule};
use crate::ledger::contest::stakes::Stakes;
use crate::ledger::contest::trials::decide;
use crate::ledger::contest::{Evaluations, recent};
use crate::ledger::state::State;
use crate::ledger::tracks::TrackState;

/// Adds the new evaluations to a track's trials, and decides those that are due.
pub(in crate::ledger::contest) fn advance(
    state: &mut State,
    track: TrackId,
    hold: u16,
    evaluations: &Evaluations,
) {
    recent::update(state, track, evaluations);

    let mut is_first = true;
    for uid in state.track(track).on_trial() {
        let Some(mut row) = state.submissions.get(&uid).cloned() else { continue };
        let rule = TrialRule::of(state.track(track), &row, hold);
        compare(state, uid, &mut row, evaluations, |tally, own, leader| {
            rule.count(tally, own, leader);
        });

        let trial = Trial::new(&*state, &row, rule);
        match trial.verdict() {
            Some(false) => {
                let score = trial.unproven_score();
                inject!(Bug::UnprovenLeadForgotten, score = 0);
                bind_later_entries(state, uid, score);
                decide(state, uid, row, false);
            }
            // A copy is later in the queue, and must not overtake its original.
            Some(true) if is_first => {
                let averages = recent::of_winner(&row);
                decide(state, uid, row, true);
                state.lead_mut(track).recent = averages;
                // The other trials have restarted against the new leader.
                return;
            }
            Some(true) | None => {
                state.submissions.insert(uid, row);
                inject!(Bug::CopyOvertakes, continue);
                is_first = false;
            }
        }
    }
}

/// Makes the entries behind `loser` beat its `score` as if it had won, because they may be its
/// luckier copies. A lead would not do: the leader could inflate one by scoring badly for a while.
fn bind_later_entries(state: &mut State, loser: Uid, score: u32) {
    let track = TrackState::of_miner(state, loser);
    let margin = u64::from(score).saturating_mul(track.full_margin().into()) / 1_000_000;
    for later in track.queue().into_iter().skip_while(|uid| *uid != loser).skip(1) {
        let Some(later) = state.submissions.get_mut(&later) else { continue };
        // A copy must not in turn block the next attempt of a miner that had its score first.
        if u64::from(score.saturating_sub(later.previous_score)) > margin {
            later.unproven_score = later.unproven_score.max(score);
        }
    }
}

impl<S: Stakes> Trial<'_, S> {
    /// The score of an entry that lost only for lack of evidence or to an earlier entry, or else 0.
    fn unproven_score(&self) -> u32 {
        let has_margin = if self.rule.is_monotone() {
            self.unbound().majority_finds(Sums::exceeds_margin)
        } else {
            self.unbound().has_margin_under_rules_4()
        };
        let is_unproven = has_margin || (self.is_out_of_time() && self.row.lead > 0);
        if is_unproven { self.score() } else { 0 }
    }
}
