//! The tracks of a state, decoded from stored bytes (`docs/spec/tracks.md`). The checkers of
//! `contest` and `marking` use them, and [`scores`] checks the validators' rounds.

mod scores;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_types::proto;
use prost::Message;

pub(crate) use self::scores::{RoundStep, Scores};
use super::ledger::{Rows, table};
use super::marking;

/// Ledger table numbers.
const CHAIN: u8 = 1;
const PARAMETERS: u8 = 12;
const REVISIONS: u8 = 13;
/// The first bit of each set of flags in the sequence number of weights.
const UNSCORED: usize = 46;
const EXPIRED: usize = 54;

fn decode<T: Message + Default>(bytes: &[u8]) -> T {
    T::decode(bytes).unwrap_or_default()
}

/// A pending revision of the tracks.
#[derive(Clone, Debug)]
pub(super) struct Proposal {
    pub(super) table: Vec<proto::Track>,
    pub(super) revision: proto::RevisionRow,
}

/// The tracks, and who is on them. A subnet without tracks has only track 0.
#[derive(Clone, Debug, Default)]
pub(super) struct Layout {
    pub(super) table: Vec<proto::Track>,
    pub(super) changed_at: u64,
    /// In order of number.
    pub(super) proposals: Vec<Proposal>,
    pub(super) leads: BTreeMap<u32, proto::LeadRow>,
    placements: BTreeMap<u32, proto::PlacementRow>,
    /// The value of `rewards.least_score`, which applies without tracks.
    least_score: u32,
}

impl Layout {
    pub(super) fn of(rows: &Rows) -> Self {
        let row =
            rows.get(&(PARAMETERS, Vec::new())).map(|row| decode::<proto::ParametersRow>(row));
        let rewards = row.and_then(|row| row.hyperparameters?.extensions?.rewards);
        let least_score = rewards.map_or(0, |rewards| rewards.least_score);
        let mut layout = Self { least_score, ..Self::default() };
        for (key, row) in table(rows, CHAIN) {
            match *key.as_slice() {
                [3] => drop(layout.leads.insert(0, decode(row))),
                [10] => {
                    let row: proto::TracksRow = decode(row);
                    layout.table = row.tracks.unwrap_or_default().tracks;
                    layout.changed_at = row.changed_at;
                }
                [11, ref number @ ..] => layout.proposals.push(Proposal {
                    table: decode::<proto::Tracks>(row).tracks,
                    revision: decode(&rows[&(REVISIONS, number.to_vec())]),
                }),
                [12, high, low] => {
                    layout.placements.insert(u16::from_be_bytes([high, low]).into(), decode(row));
                }
                [13, track] => drop(layout.leads.insert(track.into(), decode(row))),
                _ => {}
            }
        }
        layout
    }

    pub(super) const fn has_tracks(&self) -> bool {
        !self.table.is_empty()
    }

    pub(super) fn get(&self, track: u32) -> Option<&proto::Track> {
        self.table.get(track as usize)
    }

    /// Returns a track's share in millionths, which is 0 once it is retired.
    pub(super) fn share(&self, track: u32) -> u32 {
        self.get(track).map_or(1_000_000, |track| track.share)
    }

    pub(super) fn least_score(&self, track: u32) -> u32 {
        self.get(track).map_or(self.least_score, |track| track.least_score)
    }

    pub(super) fn active(&self) -> Vec<u32> {
        (0..self.table.len().max(1) as u32).filter(|track| self.share(*track) > 0).collect()
    }

    pub(super) fn track_of(&self, uid: u32) -> u32 {
        self.placements.get(&uid).map_or(0, |placement| placement.track)
    }

    /// Returns the epoch in which a uid was put on its track, or 0 if it never left the first.
    pub(super) fn placed_at(&self, uid: u32) -> u64 {
        self.placements.get(&uid).map_or(0, |placement| placement.since)
    }

    pub(super) fn leader(&self, track: u32) -> Option<u32> {
        self.leads.get(&track)?.leader.as_ref()?.uid
    }

    /// Returns the tracks for which weights of `epoch` with this number have no new scores.
    pub(super) fn unscored(&self, epoch: u64, seq: u64) -> Vec<u32> {
        self.flagged(epoch, seq >> UNSCORED)
    }

    /// Returns the tracks for which they have no valid scores.
    pub(super) fn expired(&self, epoch: u64, seq: u64) -> Vec<u32> {
        self.flagged(epoch, seq >> EXPIRED)
    }

    fn flagged(&self, epoch: u64, bits: u64) -> Vec<u32> {
        if !self.has_tracks() || epoch <= self.changed_at {
            return Vec::new();
        }
        let flagged = self.active().into_iter().enumerate().filter(|(bit, _)| bits >> bit & 1 == 1);
        flagged.map(|(_, track)| track).collect()
    }

    /// Derives a weight vector from miners' averages, in billionths.
    pub(super) fn weights(&self, averages: &BTreeMap<u32, u64>, power: u32) -> BTreeMap<u32, u64> {
        self.renewed_weights(averages, power, &BTreeMap::new())
    }

    /// Likewise, but a track without averages keeps its `stored` weights.
    pub(super) fn renewed_weights(
        &self,
        averages: &BTreeMap<u32, u64>,
        power: u32,
        stored: &BTreeMap<u32, u64>,
    ) -> BTreeMap<u32, u64> {
        let mut parts = BTreeMap::new();
        for track in self.active() {
            let least = (1_000 * u64::from(self.least_score(track))).max(1);
            let mut own = averages.clone();
            own.retain(|uid, average| self.track_of(*uid) == track && *average >= least);

            let best = own.values().copied().max().unwrap_or(1);
            own.values_mut().for_each(|average| *average = *average * 1_000_000_000 / best);
            let mut weights = marking::weights(&own, power, 65_535);
            if averages.keys().all(|uid| self.track_of(*uid) != track) {
                weights.extend(stored.iter().filter(|(uid, _)| self.track_of(**uid) == track));
            }
            parts.extend(apportion(u64::from(self.share(track)) << 20, &weights));
        }

        let most = parts.values().copied().max().unwrap_or(1);
        parts.values_mut().for_each(|part| *part = ((*part * 65_535 + most / 2) / most).max(1));
        parts
    }
}

/// Splits an amount by the largest remainder method.
fn apportion(amount: u64, weights: &BTreeMap<u32, u64>) -> Vec<(u32, u64)> {
    let total: u64 = weights.values().sum();
    let mut parts: Vec<_> = weights.iter().map(|(uid, of)| (*uid, amount * of / total)).collect();
    parts.sort_by_key(|(uid, _)| Reverse(amount * weights[uid] % total));

    let left = amount - parts.iter().map(|(_, part)| part).sum::<u64>();
    parts.iter_mut().take(left as usize).for_each(|(_, part)| *part += 1);
    parts
}
