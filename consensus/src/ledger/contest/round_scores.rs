//! The scores that a competition's reveal carries under `rules = 2` (`docs/spec/competitions.md`,
//! "Trials").
//!
//! ```text
//! bytes = leaves 32 ‖ (uid u16 ‖ score u32)*        big-endian, strictly ascending by uid
//! ```

use std::collections::BTreeMap;

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Competition, DecodeError, Digest, TRACKS_MAX, Uid, average, limits};

use super::super::commits::CommitKey;
use super::super::marking::relative::relative_weights;
use super::super::state::State;
use super::super::tracks::{renewed_track_weights, track_weights};

const ROW_BYTES: usize = 6;

/// One validator's scores of one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundScores {
    /// The Merkle root of the scores of the single tasks.
    pub leaves: Digest,
    /// Each contestant's mean score, in millionths.
    pub means: BTreeMap<Uid, u32>,
}

impl RoundScores {
    /// The most contestants that a sheet may list under the rules of `state`.
    pub(in crate::ledger) fn rows_max(state: &State) -> usize {
        if state.has_heats() {
            return limits::UIDS;
        }
        let tracks = if state.has_tracks() { TRACKS_MAX } else { 1 };
        usize::from(Competition::TRIALS_MAX).saturating_add(1).saturating_mul(tracks)
    }

    /// Whether the subnet's reveals carry scores.
    #[must_use]
    pub fn are_revealed(state: &State) -> bool {
        state.rules() >= Rules::V2 && state.hyperparameters().extensions.competition.is_some()
    }

    /// The bytes for a reveal's `sheet`.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.leaves.as_bytes().to_vec();
        for (uid, score) in &self.means {
            bytes.extend(uid.get().to_be_bytes());
            bytes.extend(score.to_be_bytes());
        }
        bytes
    }

    /// Decodes a reveal's `sheet`.
    ///
    /// # Errors
    /// If the bytes are not canonical, name more uids than a subnet can have, or have a score
    /// above 1.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let invalid = || DecodeError::field("sheet", "must list the contestants' scores by uid");
        let (leaves, rows) = bytes.split_first_chunk().ok_or_else(invalid)?;
        let rows = rows.as_chunks::<ROW_BYTES>().0.iter();
        let rows = rows.take(limits::UIDS);
        let means = rows.map(|&[high, low, ref score @ ..]| {
            (Uid::new(u16::from_be_bytes([high, low])), u32::from_be_bytes(*score).min(MILLION))
        });
        let scores = Self { leaves: Digest::new(*leaves), means: means.collect() };
        if scores.to_bytes() == bytes { Ok(scores) } else { Err(invalid()) }
    }

    /// The weights above 0 that these scores give before `rules = 4`.
    #[must_use]
    pub fn weights(&self, score_power: u32) -> Vec<(u16, u16)> {
        weights(self.means.iter().map(|(uid, score)| (uid.get(), *score)), score_power)
    }

    /// Whether a reveal may carry these scores beside `entries`. Scores that give no weight fit any
    /// vector, because a vector cannot be empty.
    #[must_use]
    pub fn fits(&self, entries: &[(u16, u16)], score_power: u32) -> bool {
        let weights = self.weights(score_power);
        weights.is_empty() || entries.iter().filter(|entry| entry.1 > 0).eq(&weights)
    }

    /// The weights above 0 that these scores give under the rules of `state`.
    #[must_use]
    pub fn weights_in(&self, state: &State) -> Vec<(u16, u16)> {
        let power = state.manifest().task.score_power;
        if state.rules() < Rules::V4 {
            return self.weights(power);
        }
        let means = self.means.iter().map(|(uid, score)| (uid.get(), u64::from(*score)));
        relative_weights(means, power, u16::MAX)
    }

    /// The vector that the ledger stores in place of the entries of the reveal of `key`, if any.
    ///
    /// Validators cannot scale the tracks themselves: a contestant could then invalidate their
    /// reveals by switching after the commit. A revision of the least score could do the same.
    pub(in crate::ledger) fn derived_weights(
        &self,
        state: &State,
        key: CommitKey,
    ) -> Option<Vec<(u16, u16)>> {
        let means = self.means.iter().filter(|(uid, _)| state.scored_since(**uid) < key.epoch);
        let means = means.map(|(uid, score)| (uid.get(), u64::from(*score).saturating_mul(1_000)));
        if state.has_heats() {
            return Some(renewed_track_weights(state, key.uid, means));
        }
        if state.filters_scores() {
            return Some(track_weights(state, means));
        }
        // Any entries fit scores that the older rules round to 0.
        let is_unchecked = self.weights(state.manifest().task.score_power).is_empty();
        is_unchecked.then(|| self.weights_in(state)).filter(|weights| !weights.is_empty())
    }

    /// Like [`Self::fits`], under the rules of `state`. The weights of older rules still fit,
    /// because a commit can precede the revision. With heats, a reveal needs no entries.
    #[must_use]
    pub fn fits_in(&self, entries: &[(u16, u16)], state: &State) -> bool {
        (entries.is_empty() && state.has_heats())
            || self.fits(entries, state.manifest().task.score_power)
            || entries.iter().filter(|entry| entry.1 > 0).eq(&self.weights_in(state))
    }
}

pub(super) fn weights(scores: impl Iterator<Item = (u16, u32)>, power: u32) -> Vec<(u16, u16)> {
    let averages = scores.map(|(uid, score)| (uid, average::fold(0, score.into(), MILLION)));
    average::weights(averages, power, u16::MAX)
}
