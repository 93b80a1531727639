//! Decides which tracks a node's worker serves, and with which params.

use ganglion_api::worker_params;
use ganglion_config::intended_track;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::{TaskParams, TrackId, Tracks, Uid};
use ganglion_worker::{Role, TrackSetup, WorkerHandle};

/// Epochs after its registration in which a newcomer's choice of track may still be under way.
const JOINING_EPOCHS: u64 = 2;

/// Returns a worker's tracks: all active ones for a validator, and for a miner `own` or the default.
#[must_use]
pub fn track_setups(
    tracks: &Tracks,
    shared: Option<&TaskParams>,
    role: Role,
    own: Option<TrackId>,
) -> Vec<TrackSetup> {
    if tracks.is_empty() {
        return vec![TrackSetup {
            name: None,
            params: shared.map(worker_params),
            has_own_dir: false,
        }];
    }

    let served = tracks.iter().filter(|(id, track)| match role {
        Role::Validator => track.share > 0,
        Role::Miner => *id == own.unwrap_or(tracks.default_id()),
    });
    let setups = served.map(|(id, track)| TrackSetup {
        name: Some(track.name.clone()),
        params: Some(worker_params(&track.merged_params(shared))),
        has_own_dir: role == Role::Validator && id != TrackId::FIRST,
    });
    setups.collect()
}

/// Gives the worker of the node at `uid` the tracks and task params of the next epoch.
pub fn assign_worker(worker: &WorkerHandle, state: &State, uid: Option<Uid>) {
    let mut own = uid.map(|uid| TrackState::of_miner(state, uid).id);

    // A newcomer passes through the default track, and must not load that track's model meanwhile.
    let is_joining = uid.and_then(|uid| state.participant(uid)).is_none_or(|member| {
        own == Some(state.tracks().default_id())
            && state.epoch().get() < member.registered_at.get() + JOINING_EPOCHS
    });
    if is_joining && !state.tracks().is_empty() {
        // A revision may have added the track, so it can be unknown when the node starts.
        let chosen = worker.dir().and_then(|dir| intended_track(dir.parent()?));
        let chosen = chosen.and_then(|name| TrackState::named(state, &name));
        own = chosen.filter(|track| track.is_active()).map(|track| track.id);
    }

    worker.set_tracks(&track_setups(state.tracks(), state.task_params(), worker.role(), own));
}
