//! The ledger's tracks, and the miners on them (`docs/spec/tracks.md`).
//!
//! A subnet without tracks has one unnamed track, so that most code need not tell the two apart.

mod changes;
mod pay;
mod result;

use std::collections::BTreeMap;

use ganglion_types::extensions::MILLION;
use ganglion_types::{Epoch, Manifest, TaskParams, Track, TrackFlags, TrackId, Tracks, Uid};

pub use changes::violations;
pub(super) use pay::divide;
pub(super) use pay::renewed_track_weights;
pub use pay::{track_weights, weights_in_track};
pub use result::TrackResult;
pub(super) use result::TrackResults;

use super::contest::Lead;
use super::state::State;

/// All state that exists only with tracks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TrackRows {
    pub(super) table: TrackTable,
    /// The tables of the pending revisions of tracks, by number.
    pub(super) proposed: BTreeMap<u64, Tracks>,
    /// A uid without an entry has been on the first track since it registered.
    pub(super) placements: BTreeMap<Uid, Placement>,
    /// One for each track after the first, whose lead is that of a subnet without tracks.
    pub(super) later_leads: Vec<Lead>,
}

/// The tracks in force.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TrackTable {
    pub(super) tracks: Tracks,
    /// The last epoch in which other tracks were active.
    pub(super) changed_at: Epoch,
}

/// The track of one uid.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Placement {
    pub(super) track: TrackId,
    /// The epoch of the cut that put it there.
    pub(super) since: Epoch,
}

impl TrackRows {
    pub(super) fn genesis(manifest: &Manifest) -> Self {
        let genesis = &manifest.extensions.tracks;
        let placements = manifest.participants_by_uid().filter_map(|(uid, participant)| {
            let track = *genesis.miners.get(&participant.hotkey)?;
            Some((uid, Placement { track, since: Epoch::GENESIS }))
        });
        let mut rows = Self { placements: placements.collect(), ..Self::default() };
        rows.set_table(TrackTable { tracks: genesis.tracks.clone(), changed_at: Epoch::GENESIS });
        rows
    }

    pub(super) fn set_table(&mut self, table: TrackTable) {
        self.later_leads.resize(table.tracks.0.len().saturating_sub(1), Lead::default());
        self.table = table;
    }
}

impl State {
    /// The tracks in force in the next epoch.
    #[must_use]
    pub const fn tracks(&self) -> &Tracks {
        &self.tracks.table.tracks
    }

    /// Whether a vector can be empty although miners have scores above 0, because of tracks or a
    /// least score.
    #[must_use]
    pub fn filters_scores(&self) -> bool {
        self.has_tracks() || self.track(TrackId::FIRST).least_score() > 0
    }

    /// The table of a pending revision, if it is one of tracks.
    #[must_use]
    pub fn proposed_tracks(&self, revision: u64) -> Option<&Tracks> {
        self.tracks.proposed.get(&revision)
    }

    /// The epoch in which a uid registered or last switched tracks. Only later rounds count for it.
    #[must_use]
    pub fn scored_since(&self, uid: Uid) -> Epoch {
        let placed = self.tracks.placements.get(&uid).map(|placement| placement.since);
        placed.max(self.participant(uid).map(|miner| miner.registered_at)).unwrap_or(Epoch::GENESIS)
    }

    /// The flags of weights that were signed in `epoch`. There are none if their bits stood for other
    /// tracks then.
    #[must_use]
    pub fn track_flags(&self, epoch: Epoch, seq: u64) -> TrackFlags {
        let is_current = epoch > self.tracks.table.changed_at;
        TrackFlags::of(if is_current { seq } else { 0 }, self.tracks())
    }
}

/// The subnet's task params, `shared`, with a track's own.
pub(super) fn params_of(track: Option<&Track>, shared: Option<&TaskParams>) -> Option<TaskParams> {
    let own = track.filter(|track| !track.params.0.is_empty());
    own.map(|track| track.merged_params(shared)).or_else(|| shared.cloned())
}

impl State {
    pub(super) const fn has_tracks(&self) -> bool {
        !self.tracks().is_empty()
    }

    pub(super) const fn track(&self, id: TrackId) -> TrackState<'_> {
        TrackState::of(self, id)
    }

    pub(super) fn track_of(&self, uid: Uid) -> TrackId {
        self.tracks.placements.get(&uid).map_or(TrackId::FIRST, |placement| placement.track)
    }

    pub(super) fn active_track_ids(&self) -> Vec<TrackId> {
        TrackState::active(self).map(|track| track.id).collect()
    }
}

/// One track's part of the state.
#[derive(Clone, Copy, Debug)]
pub struct TrackState<'a> {
    /// The ledger that the track belongs to.
    pub state: &'a State,
    /// The track.
    pub id: TrackId,
}

impl<'a> TrackState<'a> {
    /// The track with this id.
    #[must_use]
    pub const fn of(state: &'a State, id: TrackId) -> Self {
        Self { state, id }
    }

    /// The track that a uid is on.
    #[must_use]
    pub fn of_miner(state: &'a State, uid: Uid) -> Self {
        Self::of(state, state.track_of(uid))
    }

    /// The track with this name, retired or not.
    #[must_use]
    pub fn named(state: &'a State, name: &str) -> Option<Self> {
        Some(Self::of(state, state.tracks().id_of(name)?))
    }

    /// The first track that is not retired.
    #[must_use]
    pub fn default_of(state: &'a State) -> Self {
        Self::of(state, state.tracks().default_id())
    }

    /// All tracks, retired or not. There is at least one.
    pub fn all(state: &'a State) -> impl Iterator<Item = Self> + Clone {
        let ids = (0..=u8::MAX).take(state.tracks().0.len().max(1));
        ids.map(move |id| Self::of(state, TrackId(id)))
    }

    /// The tracks that are not retired. There is at least one.
    pub fn active(state: &'a State) -> impl Iterator<Item = Self> + Clone {
        Self::all(state).filter(|track| track.is_active())
    }

    /// The definition; `None` in a subnet without tracks.
    #[must_use]
    pub fn track(self) -> Option<&'a Track> {
        self.state.tracks().get(self.id)
    }

    /// The name; `None` in a subnet without tracks.
    #[must_use]
    pub fn name(self) -> Option<&'a str> {
        Some(&self.track()?.name)
    }

    /// Whether the track is not retired.
    #[must_use]
    pub fn is_active(self) -> bool {
        self.share() > 0
    }

    /// The share of the miners' pay, in millionths.
    #[must_use]
    pub fn share(self) -> u32 {
        self.track().map_or(MILLION, |track| track.share)
    }

    /// The score below which a miner earns nothing, in millionths.
    #[must_use]
    pub fn least_score(self) -> u32 {
        let of_subnet = self.state.hyperparameters().extensions.rewards.least_score;
        self.track().map_or(of_subnet, |track| track.least_score)
    }

    /// The subnet's task params with the track's own.
    #[must_use]
    pub fn params(self) -> Option<TaskParams> {
        params_of(self.track(), self.state.task_params())
    }

    /// Whether a uid is a miner on this track.
    #[must_use]
    pub fn contains(self, uid: Uid) -> bool {
        self.state.is_miner(uid) && self.state.track_of(uid) == self.id
    }

    /// The miners on this track, ascending.
    pub fn miners(self) -> impl Iterator<Item = Uid> {
        self.state.participants().map(|(uid, _)| uid).filter(move |uid| self.contains(*uid))
    }
}
