//! The stored form of [`Scores`], and how its averages follow miners across hotkey changes.
//!
//! ```text
//! bytes   = row* ‖ trailer?                     big-endian
//! row     = hotkey 32 ‖ average u64             the top bit of the average marks it as suspended
//! trailer = epoch u64 ‖ first silent epoch u64 ‖ last silent epoch u64 ‖ void rounds u32
//! ```
//! A trailer of zeros is omitted. Earlier releases wrote none.

use ganglion_consensus::ledger::{HotkeyChanges, State};
use ganglion_types::average::ONE;
use ganglion_types::{Epoch, Hotkey, Item};

use super::{Average, Scores};

const ROW_BYTES: usize = 40;
const TRAILER_BYTES: usize = 28;
const SUSPENDED: u64 = 1 << 63;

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
        self.epoch = after.epoch();
        moved || self.averages.len() != count
    }

    /// Brings stored averages up to the state that a node starts with, which is later if the node
    /// joined from a snapshot. The ledger remembers a rotation for `unbonding_epochs`.
    pub(crate) fn resume(&mut self, state: &State) {
        let stored_at = self.epoch;
        if state.epoch() <= stored_at {
            return;
        }
        let current = |(hotkey, average): (Hotkey, Average)| {
            let miner = state.participant(state.uid_behind(&hotkey)?)?;
            // An external registry also resets `registered_at` when a hotkey moves to another uid.
            let registered_again =
                stored_at != Epoch::GENESIS && miner.registered_at > stored_at && !state.follows();
            (!registered_again).then_some((miner.hotkey, average))
        };
        self.averages =
            std::mem::take(&mut self.averages).into_iter().filter_map(current).collect();
        self.epoch = state.epoch();
    }

    /// Encodes the scores for the store.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (hotkey, Average { value, suspended }) in &self.averages {
            bytes.extend(hotkey.as_bytes());
            bytes.extend((if *suspended { value | SUSPENDED } else { *value }).to_be_bytes());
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
        let averages = rows.iter().map(|row| {
            let (hotkey, word) = row.split_last_chunk()?;
            let word = u64::from_be_bytes(*word);
            let average =
                Average { value: (word & !SUSPENDED).min(ONE), suspended: word & SUSPENDED != 0 };
            Some((Hotkey::from_slice(hotkey)?, average))
        });
        let scores = Self { averages: averages.collect::<Option<_>>()?, ..Self::default() };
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
