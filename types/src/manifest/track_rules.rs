//! The rules that relate a subnet's tracks to the rest of its manifest.

use super::rules::reject;
use super::{Manifest, Violation};
use crate::TrackId;
use crate::extensions::Rules;

impl Manifest {
    pub(super) fn check_tracks(&self, found: &mut Vec<Violation>) {
        let tracks = &self.extensions.tracks.tracks;
        if tracks.is_empty() {
            return;
        }
        if let Some(rule) = tracks.violation() {
            reject(found, "tracks", rule, "write, for example, two tracks with shares 0.7 and 0.3");
        }

        let rules = &self.hyperparameters;
        for (field, is_met, value) in [
            ("rules", rules.extensions.rules >= Rules::V4, "4"),
            ("hyperparameters.max_weights_limit", rules.max_weights_limit == u16::MAX, "65535"),
            ("weights.external", !rules.extensions.external_weights, "false"),
        ] {
            if !is_met {
                let rule = format!("must be {value} with tracks");
                reject(found, field, &rule, &format!("set it to {value}"));
            }
        }
        if rules.extensions.burn_uid().is_some() {
            reject(found, "payout.burn_uid", "cannot be used with tracks", "use payout.burn");
        }
    }

    pub(super) fn check_track_miners(&self, found: &mut Vec<Violation>) {
        let genesis = &self.extensions.tracks;
        let placed = self.participants.iter().filter_map(|miner| genesis.miners.get(&miner.hotkey));
        let valid =
            placed.filter(|id| **id != TrackId::FIRST && genesis.tracks.get(**id).is_some());
        if valid.count() != genesis.miners.len() {
            reject(found, "participants", "must be on tracks that exist", "correct their track");
        }
    }
}
