//! Miners that switch tracks, and revisions of the tracks (`docs/spec/tracks.md`, "Changes").

use ganglion_types::manifest::Violation;
use ganglion_types::{Manifest, Parameters, TrackId, Tracks, Uid, inject};

use super::super::contest::SubmissionStatus;
use super::super::receipt::Refusal;
use super::super::state::State;
use super::{Placement, TrackState, TrackTable};

/// The manifest's rules that `parameters` and `tracks` would break together.
#[must_use]
pub fn violations(state: &State, parameters: &Parameters, tracks: &Tracks) -> Vec<Violation> {
    if *tracks == state.manifest.extensions.tracks.tracks {
        return parameters.violations(&state.manifest);
    }
    let mut manifest = Manifest::clone(&state.manifest);
    manifest.extensions.tracks.tracks = tracks.clone();
    parameters.violations(&manifest)
}

impl State {
    /// Executes `set_track`.
    pub(in crate::ledger) fn set_track(&mut self, uid: Uid, name: &str) -> Result<(), Refusal> {
        let track = TrackState::named(self, name).filter(|track| track.is_active());
        let track = track.ok_or(Refusal::NoTrack)?.id;
        if !self.is_miner(uid) {
            return Err(Refusal::NotMiner);
        }
        if self.track_of(uid) == track {
            return Ok(());
        }
        inject!(Bug::TrackTrialAbandoned, self.withdraw_miner(uid));
        // As with `submit`, a miner cannot abandon a trial that goes badly.
        if self.submission_status(uid) == Some(SubmissionStatus::OnTrial) {
            return Err(Refusal::Frozen { is_leading: false });
        }

        self.withdraw_miner(uid);
        self.tracks.placements.insert(uid, Placement { track, since: self.next_epoch() });
        inject!(Bug::TrackSwitchKeepsWeights, return Ok(()));
        self.clear_marking(uid);
        self.clear_column(uid);
        Ok(())
    }

    /// Puts a uid that has just been registered on `track`, or else on the default one.
    pub(in crate::ledger) fn place_newcomer(&mut self, uid: Uid, track: Option<TrackId>) {
        let track = track.unwrap_or_else(|| self.tracks().default_id());
        if track != TrackId::FIRST {
            self.tracks.placements.insert(uid, Placement { track, since: self.next_epoch() });
        }
    }

    /// Whether `table` may replace the tracks in force.
    pub(in crate::ledger) fn allows_tracks(&self, table: &Tracks) -> bool {
        inject!(Bug::TrackRevived, return violations(self, &self.parameters, table).is_empty());
        !table.is_empty()
            && table.follows(self.tracks())
            && violations(self, &self.parameters, table).is_empty()
    }

    /// Puts a revision of the tracks in force, unless an earlier revision has made it invalid.
    pub(in crate::ledger) fn adopt_tracks(&mut self, table: Tracks) {
        if !self.allows_tracks(&table) {
            return;
        }

        let before = self.active_track_ids();
        let is_same_set = table.active().map(|(id, _)| id).eq(before.iter().copied());
        let changed_at = if is_same_set { self.tracks.table.changed_at } else { self.next_epoch() };
        self.tracks.set_table(TrackTable { tracks: table, changed_at });

        for track in before {
            if !self.track(track).is_active() {
                inject!(Bug::TrackRetiredLeads, continue);
                self.end_contest(track);
            }
        }
    }
}
