//! Divides the gateway's view of the subnet into tracks.

use std::sync::Arc;

use ganglion_api::params_json;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_gateway::{Subnet, Track};
use ganglion_packs::model_name;
use ganglion_types::{Hotkey, Uid};
use serde_json::Value;

/// Returns a participant's track, which may be retired, or the default one for any other hotkey.
pub(super) fn of<'a>(state: &'a State, hotkey: &Hotkey) -> TrackState<'a> {
    let own = state.uid_of(hotkey).map(|uid| TrackState::of_miner(state, uid));
    own.unwrap_or_else(|| TrackState::default_of(state))
}

pub(super) fn params(track: TrackState<'_>) -> Value {
    track.params().as_ref().map_or_default(params_json)
}

/// Returns [`Track::version`].
pub(super) fn version(track: TrackState<'_>) -> Option<String> {
    let text = format!("{} {}", track.name()?, params(track));
    Some(hex::encode(&blake3::hash(text.as_bytes()).as_bytes()[..8]))
}

/// Returns the active tracks. Each is listed under its model's name, or under its own if that could
/// also mean another track.
pub(super) fn divide(state: &State, whole: &Subnet) -> Vec<Arc<Track>> {
    let all: Vec<_> = TrackState::active(state).map(|track| (track, params(track))).collect();
    let tracks = all.iter().map(|(track, params)| {
        let model = model_name(&whole.task, params);
        let meanings = all.iter().filter(|(other, params)| {
            other.name() == Some(model) || model_name(&whole.task, params) == model
        });

        let mut subnet = whole.clone();
        let name = if meanings.count() > 1 { track.name().unwrap_or(model) } else { model };
        subnet.model = name.into();
        subnet.context_length = params["context_length"].as_u64();
        subnet.miners.retain(|miner| track.contains(Uid::new(miner.uid)));
        Arc::new(Track {
            id: track.id,
            name: track.name().map(Into::into),
            params: params.clone(),
            version: version(*track),
            subnet: Arc::new(subnet),
        })
    });
    tracks.collect()
}
