//! Predicts what an operation would do to leaders and trials, so that its signer can be warned.
//! Nothing here changes the ledger.

use ganglion_types::{Change, Hotkey, Operation, RegistryOp, TaskParams, TrackId, Tracks};

use super::admission::admit_operation;
use super::contest::TrialConditions;
use super::execute::states_around;
use super::state::State;
use super::tracks::{TrackState, params_of};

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
    let is_submission = matches!(op.operation, Operation::Submit { .. });
    if !is_submission && admit_operation(state, &op).is_err() {
        return Vec::new();
    }

    let Ok((before, after)) = states_around(state, &op) else { return Vec::new() };
    let led = TrackState::all(&before).filter(|track| track.leader().is_some());
    led.map(|track| track.id).filter(|id| after.track(*id).leader().is_none()).collect()
}

/// What a revision would do to the contests, once it takes effect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RevisionEffects {
    /// The tracks whose trials would restart.
    pub restarts_trials: Vec<TrackId>,
    /// The tracks whose lead would end.
    pub ends_leads: Vec<TrackId>,
}

/// Returns the effects of the revision that `operation` proposes or approves, or of the rollback that
/// it votes for. It compares with what is in force now.
#[must_use]
pub fn revision_effects(state: &State, operation: &Operation) -> RevisionEffects {
    match operation.inner() {
        Operation::Revise { changes, .. } => effects_of(state, changes, None, None),
        Operation::ReviseTaskParams { params, .. } => effects_of(state, &[], Some(params), None),
        Operation::ReviseTracks { tracks, .. } => effects_of(state, &[], None, Some(tracks)),
        Operation::ReviseTask { params, tracks, .. } => {
            effects_of(state, &[], Some(params), Some(tracks))
        }
        Operation::Approve { revision: number } => {
            let Some(revision) = state.revisions().get(number) else {
                return RevisionEffects::default();
            };
            let table = state.proposed_tracks(*number);
            effects_of(state, &revision.changes, revision.task_params.as_ref(), table)
        }
        Operation::Revoke { revision } => {
            // Cancelling a revision that is not in force yet changes nothing.
            let upgrade = state.last_upgrade().filter(|upgrade| upgrade.revision == *revision);
            let Some(upgrade) = upgrade else { return RevisionEffects::default() };
            let table = state.tracks().with_params_of(&upgrade.former_tracks);
            let params = state.task_params().map(|_| &upgrade.former);
            effects_of(state, &[], params, Some(&table))
        }
        _ => RevisionEffects::default(),
    }
}

fn effects_of(
    state: &State,
    changes: &[Change],
    task_params: Option<&TaskParams>,
    table: Option<&Tracks>,
) -> RevisionEffects {
    let table = table.unwrap_or(state.tracks());
    if !table.follows(state.tracks()) {
        return RevisionEffects::default();
    }
    let Some(revised) = state.revised(changes) else {
        return RevisionEffects::default();
    };
    let rules = &revised.hyperparameters;
    let is_retired = |track: &TrackState<'_>| table.get(track.id).is_some_and(|it| it.share == 0);

    let has_trials = state.hyperparameters().extensions.competition.is_some();
    let restarts = |track: &TrackState<'_>| {
        let params = params_of(table.get(track.id), task_params.or(state.task_params()));
        let own_test_size = table.get(track.id).map_or(0, |track| track.test_size);
        let revised = TrialConditions { rules, params, own_test_size };
        // A track that is retired loses its queue instead.
        has_trials && !is_retired(track) && revised.restart_trials_of(&TrialConditions::of(*track))
    };
    let ends = |track: &TrackState<'_>| {
        track.leader_uid().is_some_and(|leader| {
            is_retired(track)
                || rules.extensions.leader_rule().is_none()
                || rules.extensions.burn_uid() == Some(leader)
        })
    };

    RevisionEffects {
        restarts_trials: TrackState::active(state).filter(restarts).map(|it| it.id).collect(),
        ends_leads: TrackState::active(state).filter(ends).map(|it| it.id).collect(),
    }
}
