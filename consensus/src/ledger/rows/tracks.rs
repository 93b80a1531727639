//! The rows of the chain table that exist only with tracks.

use ganglion_types::{Epoch, TrackId, Tracks, proto};

use super::super::contest::Lead;
use super::super::state::State;
use super::super::tracks::{Placement, TrackTable};
use super::extensions::ExtensionKey;
use super::values::Value;
use super::{Cell, StateError};

impl State {
    /// The rows in ascending order of key.
    pub(super) fn track_rows(&self) -> impl Iterator<Item = (ExtensionKey, Cell<'_>)> {
        let rows = &self.tracks;
        let table = self.has_tracks().then_some((ExtensionKey::Tracks, Cell::Tracks(&rows.table)));
        let proposed = rows.proposed.iter().map(|(number, tracks)| {
            (ExtensionKey::ProposedTracks(*number), Cell::ProposedTracks(tracks))
        });
        let placements = rows.placements.iter();
        let placements =
            placements.map(|(uid, row)| (ExtensionKey::Placement(*uid), Cell::Placement(row)));
        let leads = (1..=u8::MAX).zip(&rows.later_leads);
        let leads = leads.filter(|(_, lead)| **lead != Lead::default());
        let leads = leads.map(|(track, lead)| (ExtensionKey::LaterLead(track), Cell::Lead(lead)));

        table.into_iter().chain(proposed).chain(placements).chain(leads)
    }

    pub(super) fn check_tracks(&self) -> Result<(), StateError> {
        if !self.tracks().follows(&self.manifest.extensions.tracks.tracks) {
            return Err(ExtensionKey::Tracks.error("does not continue the manifest's tracks"));
        }
        if let Some(number) =
            self.tracks.proposed.keys().find(|id| !self.revisions.contains_key(id))
        {
            return Err(ExtensionKey::ProposedTracks(*number).error("belongs to no revision"));
        }
        for (uid, placement) in &self.tracks.placements {
            if self.participant(*uid).is_none() || self.tracks().get(placement.track).is_none() {
                return Err(ExtensionKey::Placement(*uid).error("names a vacant uid or no track"));
            }
        }
        Ok(())
    }
}

impl Value for Tracks {
    type Proto = proto::Tracks;

    fn to_proto(&self) -> proto::Tracks {
        ganglion_types::Canonical::to_proto(self)
    }

    fn from_proto(proto: proto::Tracks) -> Option<Self> {
        ganglion_types::Canonical::from_proto(proto).ok()
    }
}

impl Value for TrackTable {
    type Proto = proto::TracksRow;

    fn to_proto(&self) -> proto::TracksRow {
        proto::TracksRow { tracks: Some(self.tracks.to_proto()), changed_at: self.changed_at.get() }
    }

    fn from_proto(proto: proto::TracksRow) -> Option<Self> {
        let tracks = Tracks::from_proto(proto.tracks?)?;
        Some(Self { tracks, changed_at: Epoch::new(proto.changed_at) })
    }
}

impl Value for Placement {
    type Proto = proto::PlacementRow;

    fn to_proto(&self) -> proto::PlacementRow {
        proto::PlacementRow { track: self.track.0.into(), since: self.since.get() }
    }

    fn from_proto(proto: proto::PlacementRow) -> Option<Self> {
        Some(Self { track: TrackId(proto.track.try_into().ok()?), since: Epoch::new(proto.since) })
    }
}
