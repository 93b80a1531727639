//! The parts of `POST /v1/ops/check` and `GET /v1/revisions` that say which leads are at risk.

use ganglion_api::internal::{LeadAtRisk, TrialRestart};
use ganglion_consensus::internal::{TrackState, last_upgrade, restarted_trials};
use ganglion_consensus::ledger::State;
use ganglion_services::internal::prizes::fit;
use ganglion_types::internal::TrackId;
use ganglion_types::{ExtensionOp, Operation, Uid};

/// Describes the leader and the queue of each of these tracks.
pub(super) fn describe(state: &State, tracks: Vec<TrackId>) -> Vec<LeadAtRisk> {
    let describe_track = |id| {
        let track = TrackState::of(state, id);
        let queue = track.queue();
        let first = queue.first().and_then(|uid| state.submissions().get(uid));
        LeadAtRisk {
            track: track.name().map(String::from),
            leader_uid: track.leader_uid().map(Uid::get),
            unsettled_since: first.map(|entry| entry.submitted_at.get()),
            waiting_uids: queue.into_iter().map(Uid::get).collect(),
            from_submission: fit(state).from_submission,
        }
    };
    tracks.into_iter().map(describe_track).collect()
}

/// Lists the last upgrade if a return from it would restart trials, and the pending revisions that
/// would.
pub(super) fn restarts(state: &State) -> Vec<TrialRestart> {
    let upgrade = last_upgrade(state).map(|upgrade| {
        let revision = upgrade.revision;
        (revision, Operation::Extension(ExtensionOp::Revoke { revision }))
    });
    let pending = state.revisions().keys().map(|id| (*id, Operation::Approve { revision: *id }));

    let all = upgrade.into_iter().chain(pending).map(|(id, vote)| TrialRestart {
        id,
        tracks: describe(state, restarted_trials(state, &vote)),
    });
    all.filter(|restart| !restart.tracks.is_empty()).collect()
}
