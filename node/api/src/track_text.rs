//! Describes tracks in plain text, for the API and the command line.

use ganglion_base::units::show_millionths;
use ganglion_types::{Rao, Tracks};

use crate::competition::show_percent;
use crate::tracks::TrackOutcome;

impl TrackOutcome {
    /// Describes the pay, such as `small: share 30 %, 2 miners, paid 0.15 units`.
    #[must_use]
    pub fn text(&self) -> String {
        let Self { name, miners, .. } = self;
        let share = show_percent(self.share_ppm);
        let plural = if *miners == 1 { "" } else { "s" };
        let paid = Rao::new(self.paid_rao.0);
        format!("{name}: share {share}, {miners} miner{plural}, paid {paid} units")
    }
}

/// Lists the differences between two tables of tracks.
#[must_use]
pub fn track_changes(old: &Tracks, new: &Tracks) -> Vec<String> {
    let mut changes = Vec::new();
    for (id, track) in new.iter() {
        let name = &track.name;
        let before = old.get(id).filter(|old| old.name == *name).cloned().unwrap_or_default();

        let [from, to] = [before.share, track.share].map(show_percent);
        match (before.share, track.share) {
            _ if from == to => {}
            (0, _) => changes.push(format!("track {name} added with a share of {to}")),
            (_, 0) => changes.push(format!("track {name} retired")),
            _ => changes.push(format!("share of track {name} from {from} to {to}")),
        }

        let [from, to] =
            [before.least_score, track.least_score].map(u64::from).map(show_millionths);
        if from != to {
            changes.push(format!("least_score of track {name} from {from} to {to}"));
        }
        if before.test_size != track.test_size {
            let [from, to] = [before.test_size, track.test_size];
            changes.push(format!("test_size of track {name} from {from} to {to}"));
        }
        if before.params != track.params {
            changes.push(format!("new params for track {name}"));
        }
    }
    changes
}
