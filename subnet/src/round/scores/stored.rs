//! The stored form of [`Scores`], and how its averages follow miners across hotkey changes.
//!
//! The bytes are a list of [`Record`]s of 40 bytes each, and then a shorter trailer. All numbers are
//! big-endian.
//!
//! ```text
//! bytes   = (average ‖ outage?)* ‖ scored? ‖ track* ‖ trailer?
//! average = hotkey 32 ‖ average u64             the top bit of the average marks it as suspended
//! outage  = average u64 ‖ missed u32 ‖ owed u32 ‖ excused u32 ‖ 0x00 × 12 ‖ 0xff × 8
//! scored  = epoch u64 ‖ 0x00 × 24 ‖ 0xff × 7 ‖ 0xf0
//! track   = id u64 ‖ scored epoch u64 ‖ first and last silent epoch u64 × 2 ‖ 0xff × 7 ‖ 0xe0
//! trailer = epoch u64 ‖ first silent epoch u64 ‖ last silent epoch u64 ‖ void rounds u32
//! ```
//!
//! The first release stored only averages, so the format has no field for the kind of a record.
//! The later kinds put a tag in the last eight bytes, with a value that no average can have. A
//! release that does not know a tag reads the record as the suspended average of an unregistered
//! hotkey. Releases up to 0.4.0 read `scored` in that way, for example.
//!
//! An empty outage is omitted. So is a trailer of zeros, and earlier releases wrote no trailer.

use ganglion_consensus::ledger::{HotkeyChanges, Outage, State};
use ganglion_types::average::ONE;
use ganglion_types::{Epoch, Hotkey, Item, TrackId};

use super::tracks::TrackRounds;
use super::{Average, Scores};

const RECORD_BYTES: usize = 40;
const TRAILER_BYTES: usize = 28;
/// The bit of a stored average that marks it as suspended.
const SUSPENDED_BIT: u64 = 1 << 63;
const OUTAGE_TAG: u64 = 0xffff_ffff_ffff_ffff;
const SCORED_TAG: u64 = 0xffff_ffff_ffff_fff0;
const TRACK_TAG: u64 = 0xffff_ffff_ffff_ffe0;

/// One record of the stored scores.
enum Record {
    /// A miner's moving average.
    Average { hotkey: Hotkey, value: u64, suspended: bool },
    /// The outage of the miner whose average comes before this record.
    Outage(Outage),
    /// The epoch in which the averages were last scored.
    Scored(Epoch),
    /// When a track was last scored, and when its miners were silent.
    Track(TrackId, TrackRounds),
}

impl Record {
    /// Appends the record's [`RECORD_BYTES`] bytes.
    fn encode(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Average { hotkey, value, suspended } => {
                let word = if *suspended { value | SUSPENDED_BIT } else { *value };
                bytes.extend(hotkey.as_bytes());
                bytes.extend(word.to_be_bytes());
            }
            Self::Outage(outage) => {
                let counts = [outage.missed, outage.owed, outage.excused, 0, 0, 0];
                bytes.extend(outage.average.to_be_bytes());
                bytes.extend(counts.into_iter().flat_map(u32::to_be_bytes));
                bytes.extend(OUTAGE_TAG.to_be_bytes());
            }
            Self::Scored(epoch) => {
                let words = [epoch.get(), 0, 0, 0, SCORED_TAG];
                bytes.extend(words.into_iter().flat_map(u64::to_be_bytes));
            }
            Self::Track(track, TrackRounds { scored, silence }) => {
                let (first, last) = silence.unwrap_or_default();
                let words = [track.0.into(), scored.get(), first.get(), last.get(), TRACK_TAG];
                bytes.extend(words.into_iter().flat_map(u64::to_be_bytes));
            }
        }
    }

    /// Returns `None` if the record is malformed.
    fn decode(bytes: &[u8; RECORD_BYTES]) -> Option<Self> {
        let (body, last_word) = bytes.split_last_chunk()?;
        match u64::from_be_bytes(*last_word) {
            OUTAGE_TAG => read_outage(body).map(Self::Outage),
            SCORED_TAG => Some(Self::Scored(Epoch::new(u64::from_be_bytes(*body.first_chunk()?)))),
            TRACK_TAG => read_track(body).map(|(track, rounds)| Self::Track(track, rounds)),
            average => Some(Self::Average {
                hotkey: Hotkey::from_slice(body)?,
                value: (average & !SUSPENDED_BIT).min(ONE),
                suspended: average & SUSPENDED_BIT != 0,
            }),
        }
    }
}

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
        for (&hotkey, &Average { value, suspended, outage }) in &self.averages {
            Record::Average { hotkey, value, suspended }.encode(&mut bytes);
            if outage != Outage::default() {
                Record::Outage(outage).encode(&mut bytes);
            }
        }
        if let Some(epoch) = self.scored {
            Record::Scored(epoch).encode(&mut bytes);
        }
        for (&track, &rounds) in &self.tracks {
            Record::Track(track, rounds).encode(&mut bytes);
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
        let (records, trailer) = bytes.as_chunks::<RECORD_BYTES>();
        let mut averages: Vec<(Hotkey, Average)> = Vec::new();
        let mut scores = Self::default();
        for record in records {
            match Record::decode(record)? {
                Record::Average { hotkey, value, suspended } => {
                    averages
                        .push((hotkey, Average { value, suspended, outage: Outage::default() }));
                }
                Record::Outage(outage) => {
                    let (_, average) = averages.last_mut()?;
                    average.outage = outage;
                }
                Record::Scored(epoch) => scores.scored = Some(epoch),
                Record::Track(track, rounds) => {
                    scores.tracks.insert(track, rounds);
                }
            }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_record_keeps_its_stored_bytes() {
        let records: [[u64; 5]; 4] = [
            [0, 0, 0, 1, 0x8000_0000_0000_0005],
            [9, 0x0000_0001_0000_0002, 0x0000_0003_0000_0000, 0, 0xffff_ffff_ffff_ffff],
            [7, 0, 0, 0, 0xffff_ffff_ffff_fff0],
            [2, 6, 4, 5, 0xffff_ffff_ffff_ffe0],
        ];
        let bytes: Vec<u8> = records.into_iter().flatten().flat_map(u64::to_be_bytes).collect();

        let scores = Scores::from_bytes(&bytes).unwrap();
        let outage = Outage { average: 9, missed: 1, owed: 2, excused: 3 };
        let average = Average { value: 5, suspended: true, outage };
        assert_eq!(Vec::from_iter(scores.averages.values()), [&average]);
        assert_eq!(scores.scored, Some(Epoch::new(7)));
        let silence = Some((Epoch::new(4), Epoch::new(5)));
        assert_eq!(scores.tracks[&TrackId(2)], TrackRounds { scored: Epoch::new(6), silence });
        assert_eq!(scores.to_bytes(), bytes);
    }
}
