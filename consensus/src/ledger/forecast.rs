//! Predicts what an operation would do to leaders and trials, so that its signer can be warned.
//! Nothing here changes the ledger.

use ganglion_types::internal::{TrackId, Tracks};
use ganglion_types::{Change, ExtensionOp, Hotkey, Operation, RegistryOp, TaskParams};

use super::admission::admit_operation;
use super::contest::TrialConditions;
use super::execute::states_around;
use super::revocation::last_upgrade;
use super::state::State;
use super::tracks::{TrackState, params_of, proposed_tracks, tracks};

/// Returns the tracks whose lead `op` would end, as the only item of the next cut.
///
/// It executes the operation, so no list of such operations can fall behind the rules. A hotkey's
/// nonce and a submission's proof of work are ignored, because a draft need not have them yet.
#[must_use]
pub fn ended_leads(state: &State, op: &RegistryOp) -> Vec<TrackId> {
    if TrackState::all(state).all(|track| track.leader().is_none()) {
        return Vec::new();
    }

    let mut op = op.clone();
    let signer = state.uid_of(&Hotkey::new(op.signer)).and_then(|uid| state.participant(uid));
    if let Some(signer) = signer
        && op.operation.is_of_hotkey()
    {
        op.nonce = signer.nonce;
    }
    let is_submission = matches!(op.operation, Operation::Extension(ExtensionOp::Submit { .. }));
    if !is_submission && admit_operation(state, &op).is_err() {
        return Vec::new();
    }

    let Ok((before, after)) = states_around(state, &op) else { return Vec::new() };
    let led = TrackState::all(&before).filter(|track| track.leader().is_some());
    led.map(|track| track.id).filter(|id| after.track(*id).leader().is_none()).collect()
}

/// Returns the tracks whose trials would restart if the revision took effect that `operation`
/// proposes or approves, or the return that it votes for. It compares with what is in force now.
#[must_use]
pub fn restarted_trials(state: &State, operation: &Operation) -> Vec<TrackId> {
    match operation.inner() {
        Operation::Revise { changes, .. } => restarted_by(state, changes, None, None),
        Operation::ReviseTaskParams { params, .. } => restarted_by(state, &[], Some(params), None),
        Operation::Extension(ExtensionOp::ReviseTracks { tracks, .. }) => {
            restarted_by(state, &[], None, Some(tracks))
        }
        Operation::Extension(ExtensionOp::ReviseTask { params, tracks, .. }) => {
            restarted_by(state, &[], Some(params), Some(tracks))
        }
        Operation::Approve { revision: number } => {
            let Some(revision) = state.revisions().get(number) else { return Vec::new() };
            let table = proposed_tracks(state, *number);
            restarted_by(state, &revision.changes, revision.task_params.as_ref(), table)
        }
        Operation::Extension(ExtensionOp::Revoke { revision }) => {
            // Cancelling a revision that is not in force yet changes nothing.
            let upgrade = last_upgrade(state).filter(|upgrade| upgrade.revision == *revision);
            let Some(upgrade) = upgrade else { return Vec::new() };
            let table = tracks(state).with_params_of(&upgrade.former_tracks);
            let params = state.task_params().map(|_| &upgrade.former);
            restarted_by(state, &[], params, Some(&table))
        }
        _ => Vec::new(),
    }
}

fn restarted_by(
    state: &State,
    changes: &[Change],
    task_params: Option<&TaskParams>,
    table: Option<&Tracks>,
) -> Vec<TrackId> {
    let table = table.unwrap_or(tracks(state));
    let has_trials = state.hyperparameters().extensions.competition.is_some();
    let Some(revised) = state.revised(changes) else { return Vec::new() };
    if !has_trials || !table.follows(tracks(state)) {
        return Vec::new();
    }

    let restarts = |track: &TrackState<'_>| {
        let own = table.get(track.id);
        let after = TrialConditions {
            rules: &revised.hyperparameters,
            params: params_of(own, task_params.or(state.task_params())),
        };
        // A track that is retired loses its queue instead.
        let stays = own.is_none_or(|own| own.share > 0);
        stays && after.restart_trials_of(&TrialConditions::of(*track))
    };
    TrackState::active(state).filter(restarts).map(|track| track.id).collect()
}
