//! The watermark: how far this node has signed, stored in a file with two slots.
//!
//! ```text
//!  byte 0                      4096
//!  ├─ slot 0 (154 bytes) ─ … ──├─ slot 1 (154 bytes) ─┤
//! ```
//!
//! The generation increases by one per write and its parity selects the slot, so a torn write
//! leaves the other slot intact. The valid slot with the higher generation is current. The byte
//! layout is in `docs/spec/storage.md`.
//!
//! Damage to the newer slot restores the older one. That is harmless for per-vote updates, because
//! the agreement log records them too. Updates without a log record (a new epoch, reserved item
//! numbers) are therefore written to both slots.

use std::io;
use std::path::Path;
use std::sync::Arc;

use ganglion_types::inject;

use crate::error::{OpenError, Part};
use crate::files::codec::{Context, Fields, hash};
use crate::files::disk::{Disk, DiskFile, parent, remove_if_exists};

const MAGIC: &[u8; 8] = b"GNGLWMRK";
static CONTEXT: Context = Context::new("ganglion storage watermark slot");
/// Newest slot format that this release reads.
///
/// It is written only if `ahead` or `retired` is set, so that an older release, which would ignore
/// those flags, rejects the file.
pub const FORMAT: u32 = 2;
/// The slot format used when neither `ahead` nor `retired` is set.
const FORMAT_UNMARKED: u32 = 1;
const SLOT_BYTES: usize = 154;
const SLOT_SPACING: u64 = 4096;

/// A round and the cut this node locked on, or found valid, in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoundCut {
    /// Round of the lock or the polka.
    pub round: u32,
    /// Cut id.
    pub cut: [u8; 32],
}

/// How far this node has signed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Watermark {
    /// The epoch (height) being decided.
    pub epoch: u64,
    /// Agreement round within the epoch.
    pub round: u32,
    /// Step within the round, numbered by the caller in ascending order.
    pub step: u8,
    /// The cut on which this node is locked, with the round of the lock.
    pub locked: Option<RoundCut>,
    /// The latest cut for which this node saw a polka, with its round.
    pub valid: Option<RoundCut>,
    /// Sequence number of the newest agreement-log record this covers; 0 for none.
    pub last_record: u64,
    /// Item sequence numbers below this may have been used.
    pub item_seq_reserved: u64,
    /// Set if the watermark was imported or outlived the certificate log. The certificate log may
    /// then end before it. If `last_record` is 0, no agreement log is read with it, and the node is
    /// mute through its epoch. Beginning a later epoch clears the flag.
    pub ahead: bool,
    /// Set if the slashing-protection data was exported. Only the importing machine may sign.
    pub retired: bool,
}

impl Watermark {
    /// The epoch, round and step by which watermarks are ordered. The node must not sign again at
    /// or before this position.
    #[must_use]
    pub const fn position(&self) -> (u64, u32, u8) {
        (self.epoch, self.round, self.step)
    }
}

/// An open watermark file.
#[derive(Debug)]
pub struct WatermarkFile {
    file: Arc<dyn DiskFile>,
    generation: u64,
    /// Whether one slot was invalid when the file was opened. It may have been the newer one.
    has_invalid_slot: bool,
}

impl WatermarkFile {
    /// Creates the file atomically, with `first` in both slots.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn create(disk: &dyn Disk, path: &Path, first: &Watermark) -> io::Result<Self> {
        let temporary = path.with_extension("new");
        remove_if_exists(disk, &temporary)?;
        let mut created =
            Self { file: disk.create(&temporary)?, generation: 0, has_invalid_slot: false };
        created.write_both(first)?;
        disk.rename(&temporary, path)?;
        disk.sync_dir(parent(path))?;
        Ok(created)
    }

    /// Opens the file and reads the newest valid slot; `None` if the file is missing or both slots
    /// are invalid. The file is synced, in case a killed process left it unsynced.
    ///
    /// # Errors
    /// [`OpenError::Newer`] if a newer release wrote a slot, or an I/O error.
    pub fn open(disk: &dyn Disk, path: &Path) -> Result<Option<(Self, Watermark)>, OpenError> {
        let file = match disk.open(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            other => other.map_err(OpenError::io(path))?,
        };

        let mut newest: Option<(u64, Watermark)> = None;
        let mut valid_slots = 0;
        for slot in 0..2 {
            let mut bytes = [0; SLOT_BYTES];
            let read =
                file.read_at(slot * SLOT_SPACING, &mut bytes).map_err(OpenError::io(path))?;
            if read < SLOT_BYTES {
                continue;
            }
            match decode(&bytes) {
                Slot::Bad => {}
                Slot::Newer(found) => {
                    return Err(OpenError::Newer { part: Part::Watermark, found, known: FORMAT });
                }
                Slot::Valid { generation, watermark } => {
                    valid_slots += 1;
                    // Ignore a slot whose generation has the wrong parity: this code never writes
                    // one.
                    let has_right_parity = generation % 2 == slot;
                    inject!(Bug::WatermarkOneSlot, has_right_parity = true);
                    if has_right_parity && newest.is_none_or(|(other, _)| generation > other) {
                        newest = Some((generation, watermark));
                    }
                }
            }
        }

        file.sync_data().map_err(OpenError::io(path))?;
        let has_invalid_slot = valid_slots < 2;
        Ok(newest.map(|(generation, watermark)| {
            (Self { file, generation, has_invalid_slot }, watermark)
        }))
    }

    /// Whether a slot was invalid at open and has not been rewritten. It may have referred to a
    /// later agreement record of the same epoch.
    pub(crate) fn has_invalid_slot(&self) -> bool {
        self.has_invalid_slot
    }

    /// Overwrites the older slot and syncs it.
    ///
    /// # Errors
    /// Returns any I/O error. The caller must then stop signing.
    pub fn write(&mut self, watermark: &Watermark) -> io::Result<()> {
        let generation = self.generation.saturating_add(1);
        // The slots alternate, so a torn write leaves the previous watermark intact.
        let slot = generation % 2;
        inject!(Bug::WatermarkOneSlot, slot = 0);
        let offset = slot * SLOT_SPACING;
        self.file.write_at(offset, &encode(generation, watermark))?;
        self.file.sync_data()?;
        self.generation = generation;
        self.has_invalid_slot = false;
        Ok(())
    }

    /// Writes both slots in turn, so that damage to either cannot restore an older value.
    ///
    /// # Errors
    /// As [`WatermarkFile::write`].
    pub fn write_both(&mut self, watermark: &Watermark) -> io::Result<()> {
        self.write(watermark)?;
        self.write(watermark)
    }
}

enum Slot {
    Bad,
    Newer(u32),
    Valid { generation: u64, watermark: Watermark },
}

// The bits of a slot's flags.
const LOCKED: u8 = 1;
const VALID: u8 = 2;
const AHEAD: u8 = 4;
const RETIRED: u8 = 8;

fn encode(generation: u64, watermark: &Watermark) -> Vec<u8> {
    let unset = RoundCut { round: 0, cut: [0; 32] };
    let flags = (u8::from(watermark.locked.is_some()) * LOCKED)
        | (u8::from(watermark.valid.is_some()) * VALID)
        | (u8::from(watermark.ahead) * AHEAD)
        | (u8::from(watermark.retired) * RETIRED);
    let marked = watermark.ahead || watermark.retired;
    let format = if marked { FORMAT } else { FORMAT_UNMARKED };

    let mut out = Vec::with_capacity(SLOT_BYTES);
    out.extend_from_slice(MAGIC);
    out.extend_from_slice(&format.to_be_bytes());
    out.extend_from_slice(&generation.to_be_bytes());
    out.extend_from_slice(&watermark.epoch.to_be_bytes());
    out.extend_from_slice(&watermark.round.to_be_bytes());
    out.push(watermark.step);
    out.push(flags);
    for value in [watermark.locked, watermark.valid] {
        let value = value.unwrap_or(unset);
        out.extend_from_slice(&value.round.to_be_bytes());
        out.extend_from_slice(&value.cut);
    }
    out.extend_from_slice(&watermark.last_record.to_be_bytes());
    out.extend_from_slice(&watermark.item_seq_reserved.to_be_bytes());

    let digest = hash(&CONTEXT, &[&out]);
    out.extend_from_slice(&digest);
    out
}

fn decode(bytes: &[u8; SLOT_BYTES]) -> Slot {
    let Some((covered, digest)) = bytes.split_last_chunk::<32>() else { return Slot::Bad };
    let mut fields = Fields::new(covered);
    if fields.array::<8>().as_ref() != Some(MAGIC) || hash(&CONTEXT, &[covered]) != *digest {
        return Slot::Bad;
    }
    match fields.u32() {
        Some(FORMAT_UNMARKED | FORMAT) => {}
        Some(found) if found > FORMAT => return Slot::Newer(found),
        _ => return Slot::Bad,
    }
    decode_fields(fields).unwrap_or(Slot::Bad)
}

fn decode_fields(mut fields: Fields<'_>) -> Option<Slot> {
    let generation = fields.u64()?;
    let epoch = fields.u64()?;
    let round = fields.u32()?;
    let step = fields.u8()?;
    let flags = fields.u8()?;
    let locked = RoundCut { round: fields.u32()?, cut: fields.array()? };
    let valid = RoundCut { round: fields.u32()?, cut: fields.array()? };

    let watermark = Watermark {
        epoch,
        round,
        step,
        locked: (flags & LOCKED != 0).then_some(locked),
        valid: (flags & VALID != 0).then_some(valid),
        last_record: fields.u64()?,
        item_seq_reserved: fields.u64()?,
        ahead: flags & AHEAD != 0,
        retired: flags & RETIRED != 0,
    };
    fields.end(Slot::Valid { generation, watermark })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::path::PathBuf;

    use proptest::prelude::*;

    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    fn path() -> PathBuf {
        PathBuf::from("/d/watermark")
    }

    fn at(last_record: u64) -> Watermark {
        Watermark {
            epoch: 7,
            round: 2,
            step: 3,
            locked: Some(RoundCut { round: 1, cut: [9; 32] }),
            last_record,
            item_seq_reserved: 128,
            ..Watermark::default()
        }
    }

    fn read(disk: &FaultyDisk) -> Option<Watermark> {
        WatermarkFile::open(disk, &path()).unwrap().map(|(_, watermark)| watermark)
    }

    fn round_cut() -> impl Strategy<Value = Option<RoundCut>> {
        proptest::option::of(
            (any::<u32>(), any::<[u8; 32]>()).prop_map(|(round, cut)| RoundCut { round, cut }),
        )
    }

    proptest! {
        #[test]
        fn every_watermark_reads_back(
            epoch: u64, round: u32, step: u8, locked in round_cut(), valid in round_cut(),
            last_record: u64, item_seq_reserved: u64, ahead: bool, retired: bool,
        ) {
            let watermark = Watermark {
                epoch, round, step, locked, valid, last_record, item_seq_reserved, ahead, retired,
            };
            let disk = FaultyDisk::new();
            WatermarkFile::create(&disk, &path(), &watermark).unwrap();
            prop_assert_eq!(read(&disk), Some(watermark));
        }
    }

    #[test]
    fn a_write_torn_at_any_byte_leaves_the_old_or_the_new_watermark() {
        let mut old = 0;
        let mut new = 0;
        for torn in 0..=SLOT_BYTES {
            let disk = FaultyDisk::new();
            let mut file = WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
            file.write(&at(2)).unwrap();
            // Write without syncing, as if the power failed between the two.
            let bytes = encode(4, &at(3));
            file.file.write_at(0, &bytes).unwrap();
            disk.crash(Crash::TornAt(torn));
            match read(&disk) {
                Some(found) if found == at(2) => old += 1,
                Some(found) if found == at(3) => new += 1,
                other => panic!("torn at {torn}: {other:?}"),
            }
        }
        // The new slot's last bytes may happen to equal the old ones, but never its entire
        // checksum.
        assert!(old >= SLOT_BYTES - 2 && new >= 1, "{old} old, {new} new");
    }

    #[test]
    fn a_flip_at_any_byte_of_either_slot_never_gives_a_value_that_was_not_written() {
        let disk = FaultyDisk::new();
        let mut file = WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
        file.write(&at(2)).unwrap();
        for slot in [0, SLOT_SPACING as usize] {
            for byte in 0..SLOT_BYTES {
                let copy = disk.copy();
                assert!(copy.flip(&path(), slot + byte, 0x10));
                let expected = if slot == 0 { at(2) } else { at(1) };
                assert_eq!(read(&copy), Some(expected), "slot at {slot}, byte {byte}");
            }
        }
    }

    #[test]
    fn damage_to_one_slot_cannot_roll_back_a_double_write() {
        for slot in [0, SLOT_SPACING as usize] {
            let disk = FaultyDisk::new();
            let mut file = WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
            file.write_both(&at(2)).unwrap();
            assert!(disk.flip(&path(), slot + 20, 1));
            assert_eq!(read(&disk), Some(at(2)));
        }
    }

    #[test]
    fn a_missing_file_or_two_invalid_slots_read_as_a_missing_watermark() {
        let disk = FaultyDisk::new();
        assert!(read(&disk).is_none());
        WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
        assert!(disk.flip(&path(), 30, 1) && disk.flip(&path(), 4096 + 30, 1));
        assert!(read(&disk).is_none());
    }

    #[test]
    fn a_reopened_file_keeps_alternating_slots() {
        let disk = FaultyDisk::new();
        WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
        for record in 2..9 {
            let (mut file, found) = WatermarkFile::open(&disk, &path()).unwrap().unwrap();
            assert_eq!(found, at(record - 1));
            file.write(&at(record)).unwrap();
        }
    }

    #[test]
    fn rejects_a_slot_with_a_newer_format() {
        let disk = FaultyDisk::new();
        WatermarkFile::create(&disk, &path(), &at(1)).unwrap();
        let mut slot = encode(3, &at(2));
        slot.truncate(SLOT_BYTES - 32);
        slot[8..12].copy_from_slice(&3u32.to_be_bytes());
        let digest = hash(&CONTEXT, &[&slot]);
        slot.extend_from_slice(&digest);
        disk.open(&path()).unwrap().write_at(SLOT_SPACING, &slot).unwrap();
        let refused = WatermarkFile::open(&disk, &path()).unwrap_err();
        assert_matches!(refused, OpenError::Newer { found: 3, known: 2, .. }, "{refused}");
    }

    /// A release that knows only format 1 would ignore the flags and sign.
    #[test]
    fn only_a_marked_slot_has_the_format_that_older_releases_refuse() {
        let format = |watermark: &Watermark| encode(1, watermark)[8..12].to_vec();
        assert_eq!(format(&at(1)), FORMAT_UNMARKED.to_be_bytes());
        for marked in [Watermark { ahead: true, ..at(1) }, Watermark { retired: true, ..at(1) }] {
            assert_eq!(format(&marked), FORMAT.to_be_bytes());
        }
    }
}
