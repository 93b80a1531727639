//! Heats, in which all waiting entries play the same tasks and the best wins
//! (`docs/spec/competitions.md`, "Heats").
//!
//! ```text
//! queued ──► a heat forms ──► validators fetch it ──► rounds ──► one wins, or all lose
//! ```
//!
//! An entry that passes its trial proves that the leader is beaten, and the ranking says who beat it
//! best. If only an entry that passes could win, the leader could fail rounds until its own copy
//! passes, and so keep out a better entry.

use ganglion_types::{Epoch, TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::comparisons::compare;
use super::ranking::ranked;
use super::sequential::{Trial, TrialRule};
use super::trials::{TrialConditions, decide};
use super::{Evaluations, HeatTerms, Submission, SubmissionStatus, recent};

/// Why an entry left its heat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExitReason {
    /// It ranked first when an entry passed.
    Won,
    /// Another entry won.
    Outranked,
    /// It did not beat the leader by the margin or, without a leader, did not reach the least score.
    Behind,
    /// The heat reached its last round, and no entry had proven its gain.
    Unproven,
    /// It ranked too low for the heat's next rounds.
    Cut,
}

impl ExitReason {
    /// Every reason, in order of wire number, which starts at 1.
    pub const ALL: &[Self] = &[Self::Won, Self::Outranked, Self::Behind, Self::Unproven, Self::Cut];

    /// The name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Won => "won",
            Self::Outranked => "outranked",
            Self::Behind => "behind",
            Self::Unproven => "unproven",
            Self::Cut => "cut",
        }
    }
}

/// How an entry left its heat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeatExit {
    /// Why it left.
    pub reason: ExitReason,
    /// Its place at that time. The first is 1.
    pub place: u16,
    /// The entries that were in the heat at that time, including this one.
    pub entries: u16,
}

impl State {
    /// Whether entries play in heats, as in a competition under `rules = 6`.
    #[must_use]
    pub fn has_heats(&self) -> bool {
        self.hyperparameters().extensions.has_heats()
    }
}

impl TrackState<'_> {
    /// The entries of the running heat, best first.
    #[must_use]
    pub fn ranking(self) -> Vec<Uid> {
        let rows = &self.state.submissions;
        let sum = |member, entry| Some(rows.get(&entry)?.tallies.get(&member)?.own);
        inject!(Bug::HeatRankedByAge, return self.on_trial());
        ranked(self.state, &self.on_trial(), sum)
    }

    /// The first epoch whose rounds count for the running heat; `None` if none runs.
    #[must_use]
    pub fn heat_starts(self) -> Option<Epoch> {
        let mut rows = self.state.submissions.iter().filter(|(uid, _)| self.contains(**uid));
        let (_, row) = rows.find(|(_, row)| row.status == SubmissionStatus::OnTrial)?;
        if self.state.has_heats() { row.starts } else { None }
    }

    /// The number of distinct tasks in the track's fixed test set; 0 if its tasks are always fresh.
    #[must_use]
    pub fn test_size(self) -> u32 {
        TrialConditions::of(self).test_size()
    }
}

/// Runs at the end of an epoch. Unless a heat runs, all queued entries form one.
pub(super) fn open(state: &mut State, track: TrackId) {
    let Some(terms) = HeatTerms::of(&state.hyperparameters().extensions) else { return };
    let is_running = !state.track(track).on_trial().is_empty();
    inject!(Bug::HeatAdmitsLatecomer, is_running = false);
    if is_running {
        return;
    }

    let entries = state.track(track).queue();
    let sizes = entries.iter().filter_map(|uid| Some(state.submissions.get(uid)?.size));
    let starts = state.next_epoch().next().get().saturating_add(terms.fetch_epochs(sizes));
    for uid in entries {
        let Some(row) = state.submissions.get_mut(&uid) else { continue };
        if row.status == SubmissionStatus::Queued {
            row.status = SubmissionStatus::OnTrial;
            row.starts = Some(Epoch::new(starts));
        }
    }
}

/// Adds the new evaluations to a track's heat, and decides who leaves it.
pub(super) fn advance(state: &mut State, track: TrackId, evaluations: &Evaluations) {
    recent::update(state, track, evaluations);
    let Some(terms) = HeatTerms::of(&state.hyperparameters().extensions) else { return };
    count_rounds(state, track, terms.hold, evaluations);

    for (uid, exit) in exits(state.track(track), &terms) {
        let Some(row) = state.submissions.get(&uid) else { continue };
        // Without a leader, a loser's lead would be one over a score of 0.
        let lead = if state.track(track).leader().is_some() { row.lead } else { 0 };
        let row = Submission { exit: Some(exit), lead, ..row.clone() };
        if exit.reason == ExitReason::Won {
            let averages = recent::of_winner(&row);
            decide(state, uid, row, true);
            state.lead_mut(track).recent = averages;
        } else {
            decide(state, uid, row, false);
            state.pause(uid);
        }
    }
}

/// Tallies each evaluation that lists all entries, so that a member's sums cover the same tasks.
fn count_rounds(state: &mut State, track: TrackId, hold: u16, evaluations: &Evaluations) {
    let entries = state.track(track).on_trial();
    let whole = evaluations.iter().filter(|(_, evaluation)| {
        inject!(Bug::PartialRoundCounts, return true);
        entries.iter().all(|uid| evaluation.scores.contains_key(uid))
    });
    let whole: Vec<_> = whole.collect();

    for uid in &entries {
        let Some(mut row) = state.submissions.remove(uid) else { continue };
        let rule = TrialRule::of(state.track(track), &row, hold);
        compare(state, *uid, &mut row, whole.iter().copied(), |tally, own, leader| {
            rule.count(tally, own, leader);
        });
        state.submissions.insert(*uid, row);
    }
}

/// The entries that leave the heat now. A winner comes last, because its win clears the tallies of
/// all that are still undecided.
fn exits(track: TrackState<'_>, terms: &HeatTerms) -> Vec<(Uid, HeatExit)> {
    let trial = |uid: &Uid| {
        let row = track.state.submissions.get(uid)?;
        Some((*uid, Trial::new(track.state, row, TrialRule::of(track, row, terms.hold))))
    };
    let trials: Vec<_> = track.ranking().iter().filter_map(trial).collect();
    let verdicts: Vec<_> = trials.iter().map(|(_, trial)| trial.verdict()).collect();
    let rounds = trials.first().map_or(0, |(_, trial)| trial.row.epochs);

    let may_end = rounds >= terms.hold || trials.len() == 1;
    inject!(Bug::CrowdDecidedEarly, may_end = true);
    let winner = (may_end && verdicts.contains(&Some(true))).then_some(0);
    inject!(
        Bug::OnlyPasserWins,
        winner = winner.and(verdicts.iter().position(|verdict| *verdict == Some(true)))
    );

    let entries = u16::try_from(trials.len()).unwrap_or(u16::MAX);
    let mut exits = Vec::new();
    for (at, ((uid, trial), verdict)) in trials.iter().zip(verdicts).enumerate() {
        let reason = match verdict {
            _ if winner == Some(at) => ExitReason::Won,
            _ if winner.is_some() => ExitReason::Outranked,
            Some(false) if trial.is_out_of_time() => ExitReason::Unproven,
            Some(false) => ExitReason::Behind,
            _ if at >= terms.room(rounds) => ExitReason::Cut,
            _ => continue,
        };
        let place = u16::try_from(at.saturating_add(1)).unwrap_or(u16::MAX);
        exits.push((*uid, HeatExit { reason, place, entries }));
    }
    exits.sort_by_key(|(_, exit)| exit.reason == ExitReason::Won);
    exits
}
