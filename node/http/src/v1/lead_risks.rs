//! The parts of `POST /v1/ops/check` and `GET /v1/revisions` that say which leads are at risk.

use ganglion_api::{LeadAtRisk, RevisionRisks, RiskyRevision};
use ganglion_consensus::ledger::{RevisionEffects, State, TrackState, revision_effects, waiting};
use ganglion_runtime::prizes::has_back_pay;
use ganglion_types::{Operation, TrackId, Uid};

/// Describes the leader and the queue of each of these tracks.
pub(super) fn describe(state: &State, tracks: Vec<TrackId>) -> Vec<LeadAtRisk> {
    let describe_track = |id| {
        let track = TrackState::of(state, id);
        let claimants = waiting(state).filter(|entry| entry.track == id);
        LeadAtRisk {
            track: track.name().map(String::from),
            leader_uid: track.leader_uid().map(Uid::get),
            unsettled_since: claimants.map(|entry| entry.submitted_at.get()).min(),
            waiting_uids: track.queue().into_iter().map(Uid::get).collect(),
            from_submission: has_back_pay(state),
        }
    };
    tracks.into_iter().map(describe_track).collect()
}

/// Describes what the revision or rollback that `operation` supports would do to the contests.
pub(super) fn revision_risks(state: &State, operation: &Operation) -> Option<RevisionRisks> {
    let effects = revision_effects(state, operation);
    (effects != RevisionEffects::default()).then(|| RevisionRisks {
        restarts_trials: describe(state, effects.restarts_trials),
        ends_leads: describe(state, effects.ends_leads),
    })
}

/// Lists the last upgrade if its rollback would affect a contest, and the pending revisions that
/// would.
pub(super) fn risky_revisions(state: &State) -> Vec<RiskyRevision> {
    let upgrade = state.last_upgrade().map(|upgrade| {
        let revision = upgrade.revision;
        (revision, Operation::Revoke { revision })
    });
    let pending = state.revisions().keys().map(|id| (*id, Operation::Approve { revision: *id }));

    let risky = |(id, vote)| Some(RiskyRevision { id, risks: revision_risks(state, &vote)? });
    upgrade.into_iter().chain(pending).filter_map(risky).collect()
}
