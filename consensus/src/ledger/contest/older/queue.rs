//! The queue of rules 1 to 5, in which only the first few entries are on trial
//! (`docs/spec/competitions.md`, "Older rules").

use ganglion_types::{Epoch, TrackId, inject};

use crate::ledger::contest::{SubmissionStatus, fetch_epochs};
use crate::ledger::state::State;

/// Runs at the end of an epoch: schedules the submissions near the head of the queue, and starts
/// the trials that are due.
pub(in crate::ledger::contest) fn advance(state: &mut State, track: TrackId) {
    let Some(rules) = state.hyperparameters().extensions.competition else { return };
    let next = state.next_epoch().next();
    let trials = usize::from(rules.trials);
    let version = state.rules();

    let mut may_run = true;
    for (position, uid) in state.track(track).queue().into_iter().enumerate() {
        let Some(submission) = state.submissions.get_mut(&uid) else { continue };
        // Schedule ahead, so that validators fetch the next submissions during these trials.
        if position < trials.saturating_mul(2) {
            let wait = fetch_epochs(version, &rules, submission.size);
            inject!(Bug::FetchTimeSkipped, wait = 0);
            submission.starts.get_or_insert(Epoch::new(next.get().saturating_add(wait)));
        }

        let is_due = submission.starts.is_some_and(|starts| starts <= next);
        // Trials start in queue order: a submission that is not due holds back all later ones.
        may_run &= position < trials && is_due;
        match (submission.status, may_run) {
            (SubmissionStatus::Queued, true) => {
                submission.status = SubmissionStatus::OnTrial;
                submission.starts = Some(next);
            }
            // A revision has lowered `trials`.
            (SubmissionStatus::OnTrial, false) => {
                submission.status = SubmissionStatus::Queued;
                submission.restart();
            }
            _ => {}
        }
    }
}

/// Returns the entries on trial to the queue, so that all who wait form the first heat together.
pub(in crate::ledger::contest) fn end_trials(state: &mut State, track: TrackId) {
    inject!(Bug::OldTrialsFormHeat, return);
    for uid in state.track(track).on_trial() {
        state.submissions.entry(uid).and_modify(|row| row.status = SubmissionStatus::Queued);
    }
}
