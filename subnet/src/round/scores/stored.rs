//! The stored form of [`Scores`], and how its averages follow miners across hotkey changes.
//!
//! ```text
//! bytes   = (row ‖ outage?)* ‖ scored? ‖ track* ‖ trailer?  big-endian
//! row     = hotkey 32 ‖ average u64             the top bit of the average marks it as suspended
//! outage  = average u64 ‖ missed u32 ‖ owed u32 ‖ excused u32 ‖ 0x00 × 12 ‖ 0xff × 8
//! scored  = epoch u64 ‖ 0x00 × 24 ‖ 0xff × 7 ‖ 0xf0
//! track   = id u64 ‖ scored epoch u64 ‖ first and last silent epoch u64 × 2 ‖ 0xff × 7 ‖ 0xe0
//! trailer = epoch u64 ‖ first silent epoch u64 ‖ last silent epoch u64 ‖ void rounds u32
//! ```
//! A trailer of zeros is omitted. Earlier releases wrote none. An empty outage is omitted too.
//! To a reader that knows no outages, one is the suspended average of an unregistered hotkey.
//! So is `scored` to releases up to 0.4.0.

use ganglion_consensus::internal::Outage;
use ganglion_consensus::ledger::{HotkeyChanges, State};
use ganglion_types::average::ONE;
use ganglion_types::internal::TrackId;
use ganglion_types::{Epoch, Hotkey, Item};

use super::tracks::TrackRounds;
use super::{Average, Scores};

const ROW_BYTES: usize = 40;
const TRAILER_BYTES: usize = 28;
const SUSPENDED: u64 = 1 << 63;
/// Takes the place of the average in a row that holds an outage.
const OUTAGE: u64 = u64::MAX;
/// Takes the place of the average in the row that dates the averages.
const SCORED: u64 = u64::MAX << 4;
/// Takes the place of the average in a track's row.
const TRACK: u64 = u64::MAX << 5;

impl Scores {
    /// Applies the hotkey changes and deregistrations of the cut that leads from `before` to
    /// `after`. Returns whether any average moved to another hotkey or was deleted.
    pub(crate) fn follow(&mut self, before: &State, after: &State, items: &[Item]) -> bool {
        // Averages that were imported into a node that is still syncing are ahead of its state.
        if after.epoch() < self.epoch {
            return false;
        }
        let is_new = after.epoch() > self.epoch && !self.averages.is_empty();
        let moved =
            is_new && HotkeyChanges::between(before, after, items).apply(&mut self.averages);
        let count = self.averages.len();
        self.retain(|hotkey| after.uid_of(hotkey).is_some());
        self.forget_switched(after);
        self.epoch = after.epoch();
        moved || self.averages.len() != count
    }

    /// Brings stored averages up to the state that a node starts with, which is later if the node
    /// joined from a snapshot. The ledger remembers a rotation for `unbonding_epochs`.
    pub(crate) fn resume(&mut self, state: &State) {
        let stored_at = self.epoch;
        // Releases up to 0.4.0 did not date the averages, but stored them after each round.
        if !self.averages.is_empty() {
            self.scored.get_or_insert(stored_at.next());
        }
        if state.epoch() <= stored_at {
            return;
        }

        for (hotkey, average) in std::mem::take(&mut self.averages) {
            let Some(miner) = state.uid_behind(&hotkey).and_then(|uid| state.participant(uid))
            else {
                continue;
            };
            // An external registry also resets `registered_at` when a hotkey moves to another uid.
            let registered_again =
                stored_at != Epoch::GENESIS && miner.registered_at > stored_at && !state.follows();
            if !registered_again {
                self.averages.insert(miner.hotkey, average);
            }
        }
        self.forget_switched(state);
        self.epoch = state.epoch();
    }

    /// Encodes the scores for the store.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (hotkey, Average { value, suspended, outage }) in &self.averages {
            bytes.extend(hotkey.as_bytes());
            bytes.extend((if *suspended { value | SUSPENDED } else { *value }).to_be_bytes());
            if *outage != Outage::default() {
                bytes.extend(outage.average.to_be_bytes());
                let counts = [outage.missed, outage.owed, outage.excused, 0, 0, 0];
                bytes.extend(counts.into_iter().flat_map(u32::to_be_bytes));
                bytes.extend(OUTAGE.to_be_bytes());
            }
        }

        if let Some(scored) = self.scored {
            bytes.extend([scored.get(), 0, 0, 0, SCORED].into_iter().flat_map(u64::to_be_bytes));
        }
        for (track, TrackRounds { scored, silence }) in &self.tracks {
            let (first, last) = silence.unwrap_or_default();
            let words = [track.0.into(), scored.get(), first.get(), last.get(), TRACK];
            bytes.extend(words.into_iter().flat_map(u64::to_be_bytes));
        }

        let (first, last) = self.silence.unwrap_or((Epoch::GENESIS, Epoch::GENESIS));
        let mut trailer = [self.epoch, first, last].map(|epoch| epoch.get().to_be_bytes()).concat();
        trailer.extend(self.void.to_be_bytes());
        if trailer != [0; TRAILER_BYTES] {
            bytes.extend(trailer);
        }
        bytes
    }

    /// Decodes the output of [`Scores::to_bytes`]. Returns `None` if the bytes are malformed.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (rows, trailer) = bytes.as_chunks::<ROW_BYTES>();
        let mut averages: Vec<(Hotkey, Average)> = Vec::new();
        let mut scores = Self::default();
        for row in rows {
            let (head, word) = row.split_last_chunk()?;
            let word = u64::from_be_bytes(*word);
            if word == SCORED {
                scores.scored = Some(Epoch::new(u64::from_be_bytes(*head.first_chunk()?)));
                continue;
            }
            if word == TRACK {
                scores.tracks.extend([read_track(head)?]);
                continue;
            }
            if word == OUTAGE {
                averages.last_mut()?.1.outage = read_outage(head)?;
                continue;
            }
            let value = (word & !SUSPENDED).min(ONE);
            let suspended = word & SUSPENDED != 0;
            let average = Average { value, suspended, outage: Outage::default() };
            averages.push((Hotkey::from_slice(head)?, average));
        }
        scores.averages = averages.into_iter().collect();

        if trailer.is_empty() {
            return Some(scores);
        }
        let (epochs, void) = trailer.as_chunks::<8>();
        let epochs = <[[u8; 8]; 3]>::try_from(epochs).ok()?;
        let [epoch, first, last] = epochs.map(|bytes| Epoch::new(u64::from_be_bytes(bytes)));
        let void = u32::from_be_bytes(void.try_into().ok()?);
        let silence = (first != Epoch::GENESIS).then_some((first, last));
        Some(Self { epoch, silence, void, ..scores })
    }
}

fn read_track(bytes: &[u8]) -> Option<(TrackId, TrackRounds)> {
    let [id, epochs @ ..] = bytes.as_chunks::<8>().0.first_chunk::<4>()?.map(u64::from_be_bytes);
    let [scored, first, last] = epochs.map(Epoch::new);
    let silence = (first != Epoch::GENESIS).then_some((first, last));
    Some((TrackId(id.try_into().ok()?), TrackRounds { scored, silence }))
}

fn read_outage(bytes: &[u8]) -> Option<Outage> {
    let (average, counts) = bytes.split_first_chunk()?;
    let [missed, owed, excused] =
        counts.as_chunks::<4>().0.first_chunk::<3>()?.map(u32::from_be_bytes);
    Some(Outage { average: u64::from_be_bytes(*average).min(ONE), missed, owed, excused })
}
