//! Write-ahead log of this node's votes, locks and inclusion list at one height.
//!
//! Each epoch has one file, `agreement-<epoch, 20 digits>.log`, of numbered opaque records. A
//! record is written and synced, then the [watermark](super::watermark) that refers to it, and only
//! then is the message sent. A file that contains the watermark's record is therefore *intact*; a
//! torn tail after it was never sent and is truncated. If that record is missing, the node signs
//! nothing at that height.

use std::io;
use std::path::{Path, PathBuf};

use ganglion_types::inject;

use crate::error::{OpenError, Part, StoreError};
use crate::files::disk::{Disk, parent, remove_if_exists};
use crate::files::frame::{Frame, FrameFile, Identity, Opened as OpenedFrames};

const MAGIC: &[u8; 8] = b"GNGLAGRE";
/// Maximum size of one record. The largest is this node's own inclusion list with its body.
pub const RECORD_BYTES_MAX: usize = 4 << 20;
/// Maximum size of one epoch's file, and hence of the data that [`AgreementLog::open`] loads into
/// memory. Later rounds last longer, so a committee of 256 needs more than three weeks to reach it.
/// It is smaller in tests, one of which fills the file.
pub const LOG_BYTES_MAX: u64 = if cfg!(test) { 64 << 20 } else { 1 << 30 };

/// A record read from the agreement log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Sequence number within the epoch, from 1.
    pub sequence: u64,
    /// Kind, numbered by the caller.
    pub kind: u8,
    /// The record's payload.
    pub bytes: Vec<u8>,
}

impl From<Frame> for Entry {
    fn from(frame: Frame) -> Self {
        Self { sequence: frame.sequence, kind: frame.kind, bytes: frame.payload }
    }
}

/// The outcome of [`AgreementLog::open`].
#[derive(Debug)]
pub enum Opened {
    /// The log contains at least all records that the watermark covers. Any torn tail was
    /// truncated.
    Whole(AgreementLog, Vec<Entry>),
    /// The log is missing, is damaged, or ends before the record that the watermark refers to.
    NotWhole,
}

/// The open log of one epoch.
#[derive(Debug)]
pub struct AgreementLog {
    frames: FrameFile,
    epoch: u64,
    path: PathBuf,
}

fn path_of(dir: &Path, epoch: u64) -> PathBuf {
    dir.join(format!("agreement-{epoch:020}.log"))
}

fn identity_of(subnet: &[u8; 32], epoch: u64) -> [u8; 40] {
    let mut of = [0; 40];
    for (target, byte) in of.iter_mut().zip(subnet.iter().copied().chain(epoch.to_be_bytes())) {
        *target = byte;
    }
    of
}

fn identity(of: &[u8; 40]) -> Identity<'_> {
    Identity { magic: MAGIC, of, frame_bytes_max: RECORD_BYTES_MAX }
}

/// The epoch of the agreement log at `path`; `None` for any other file.
pub(crate) fn epoch_of(path: &Path) -> Option<u64> {
    let name = path.file_name()?.to_str()?;
    name.strip_circumfix("agreement-", ".log")?.parse().ok()
}

/// The epochs that have a log in `dir`, in ascending order.
pub(crate) fn epochs(disk: &dyn Disk, dir: &Path) -> io::Result<Vec<u64>> {
    let mut found: Vec<u64> = disk.list(dir)?.iter().filter_map(|path| epoch_of(path)).collect();
    found.sort_unstable();
    Ok(found)
}

/// Whether an epoch's log has extra bytes after its last valid record.
pub(crate) fn has_tail(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    epoch: u64,
) -> Result<bool, OpenError> {
    let path = path_of(dir, epoch);
    let of = identity_of(subnet, epoch);
    let tail = match FrameFile::open(disk, &path, identity(&of)).map_err(OpenError::io(&path))? {
        OpenedFrames::Frames(frames, _) => frames.tail().map_err(OpenError::io(&path))?,
        _ => 0,
    };
    Ok(tail > 0)
}

impl AgreementLog {
    /// Durably creates an empty log for `epoch`, replacing any existing one.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn reset(
        disk: &dyn Disk,
        dir: &Path,
        subnet: &[u8; 32],
        epoch: u64,
    ) -> Result<Self, StoreError> {
        let path = path_of(dir, epoch);
        let of = identity_of(subnet, epoch);
        let frames =
            FrameFile::create(disk, &path, identity(&of)).map_err(StoreError::io(&path))?;
        Ok(Self { frames, epoch, path })
    }

    /// Opens the log of `epoch` and checks that it reaches `last_record`, the sequence number in
    /// the watermark.
    ///
    /// # Errors
    /// [`OpenError::Newer`] if a newer release wrote the log, or an I/O error. Damage is reported
    /// as [`Opened::NotWhole`] instead.
    pub fn open(
        disk: &dyn Disk,
        dir: &Path,
        subnet: &[u8; 32],
        epoch: u64,
        last_record: u64,
    ) -> Result<Opened, OpenError> {
        let path = path_of(dir, epoch);
        let of = identity_of(subnet, epoch);
        let opened = FrameFile::open(disk, &path, identity(&of)).map_err(OpenError::io(&path))?;
        let (mut frames, entries) = match opened {
            OpenedFrames::Frames(frames, entries) if frames.sequence() >= last_record => {
                (frames, entries)
            }
            OpenedFrames::Newer(found) => {
                let known = crate::files::frame::FORMAT;
                return Err(OpenError::Newer { part: Part::AgreementLog, found, known });
            }
            OpenedFrames::Frames(..) | OpenedFrames::Missing | OpenedFrames::BadHeader => {
                return Ok(Opened::NotWhole);
            }
        };

        // The tail is truncated only once the log is known to reach the watermark, so that a
        // damaged log stays as it was found.
        let cut = frames.truncate_tail().map_err(OpenError::io(&path))?;
        if cut > 0 {
            tracing::warn!(
                epoch,
                bytes = cut,
                "truncated a torn tail of the agreement log; it was never sent"
            );
        }

        let entries = entries.into_iter().map(Entry::from).collect();
        Ok(Opened::Whole(Self { frames, epoch, path }, entries))
    }

    /// The epoch (height) to which this log belongs.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Sequence number of the last record; 0 if there is none.
    #[must_use]
    pub fn last_record(&self) -> u64 {
        self.frames.sequence()
    }

    /// Appends a record and returns its sequence number. No message that depends on the record may
    /// be sent before [`AgreementLog::sync`] and the watermark update.
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the record exceeds [`RECORD_BYTES_MAX`] or the file would exceed
    /// [`LOG_BYTES_MAX`], or an I/O error.
    pub fn append(&mut self, kind: u8, bytes: &[u8]) -> Result<u64, StoreError> {
        let what = "an agreement record";
        if bytes.len() > RECORD_BYTES_MAX {
            return Err(StoreError::TooLarge { what, bytes: bytes.len(), max: RECORD_BYTES_MAX });
        }
        let end = self.frames.end() + bytes.len() as u64;
        if end > LOG_BYTES_MAX {
            let max = usize::try_from(LOG_BYTES_MAX).unwrap_or(usize::MAX);
            let bytes = usize::try_from(end).unwrap_or(usize::MAX);
            return Err(StoreError::TooLarge { what: "the agreement log", bytes, max });
        }
        self.frames.append(kind, bytes).map_err(StoreError::io(&self.path))
    }

    /// Makes all records durable.
    ///
    /// # Errors
    /// Returns any I/O error. The node must then stop signing.
    pub fn sync(&self) -> Result<(), StoreError> {
        inject!(Bug::RecordNotSynced, return Ok(()));
        inject!(Bug::SyncTriedAgain, {
            let _ = self.frames.sync();
        });
        // Never retry: after a failure, a second sync can succeed although the data is lost.
        self.frames.sync().map_err(StoreError::io(&self.path))
    }

    pub(crate) fn remove(self, disk: &dyn Disk) -> Result<(), StoreError> {
        remove_if_exists(disk, &self.path).map_err(StoreError::io(&self.path))
    }

    /// Removes the logs of earlier epochs, which are already decided.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn remove_earlier(&self, disk: &dyn Disk) -> Result<(), StoreError> {
        let dir = parent(&self.path);
        for epoch in epochs(disk, dir).map_err(StoreError::io(dir))? {
            if epoch < self.epoch {
                let path = path_of(dir, epoch);
                remove_if_exists(disk, &path).map_err(StoreError::io(&path))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::files::faulty::{Crash, FaultyDisk};

    const SUBNET: [u8; 32] = [5; 32];

    fn dir() -> PathBuf {
        PathBuf::from("/d")
    }

    fn open(disk: &FaultyDisk, last_record: u64) -> Option<Vec<Entry>> {
        match AgreementLog::open(disk, &dir(), &SUBNET, 3, last_record).unwrap() {
            Opened::Whole(_, entries) => Some(entries),
            Opened::NotWhole => None,
        }
    }

    fn log_of(records: u64) -> FaultyDisk {
        let disk = FaultyDisk::new();
        let mut log = AgreementLog::reset(&disk, &dir(), &SUBNET, 3).unwrap();
        for record in 1..=records {
            let bytes = vec![record as u8; 10 * record as usize];
            assert_eq!(log.append(record as u8, &bytes).unwrap(), record);
        }
        log.sync().unwrap();
        disk
    }

    #[test]
    fn records_come_back_in_order_with_kind_and_number() {
        let entries = open(&log_of(3), 3).unwrap();
        let seen: Vec<_> = entries.iter().map(|e| (e.sequence, e.kind, e.bytes.len())).collect();
        assert_eq!(seen, [(1, 1, 10), (2, 2, 20), (3, 3, 30)]);
    }

    #[test]
    fn a_flipped_byte_makes_the_log_incomplete_or_loses_only_records_after_the_watermark() {
        let disk = log_of(3);
        let path = path_of(&dir(), 3);
        let size = disk.content(&path).unwrap().len();
        for byte in 0..size {
            let copy = disk.copy();
            assert!(copy.flip(&path, byte, 1));
            assert!(open(&copy, 3).is_none(), "byte {byte} went unseen");
            if let Some(entries) = open(&copy, 1) {
                assert!(entries.iter().all(|e| e.bytes == vec![e.kind; 10 * e.sequence as usize]));
            }
        }
    }

    #[test]
    fn a_tail_torn_at_any_byte_is_truncated_and_appending_continues() {
        let disk = log_of(2);
        let path = path_of(&dir(), 3);
        let intact = disk.content(&path).unwrap();
        let longer = log_of(3).content(&path).unwrap();
        for kept in intact.len()..longer.len() {
            let torn = FaultyDisk::new();
            torn.plant(&path, &longer[..kept]);
            let Opened::Whole(mut log, entries) =
                AgreementLog::open(&torn, &dir(), &SUBNET, 3, 2).unwrap()
            else {
                panic!("incomplete with {kept} bytes");
            };
            assert_eq!(entries.len(), 2);
            assert_eq!(torn.content(&path).unwrap(), intact);
            assert_eq!(log.append(9, b"new").unwrap(), 3);
            log.sync().unwrap();
            drop(log);
            torn.crash(Crash::LoseAll);
            assert_eq!(open(&torn, 3).unwrap().last().unwrap().bytes, b"new");
        }
    }

    #[test]
    fn a_log_that_is_too_short_or_of_another_epoch_or_subnet_is_incomplete() {
        let disk = log_of(2);
        assert!(open(&disk, 3).is_none());
        let other = AgreementLog::open(&disk, &dir(), &[6; 32], 3, 0).unwrap();
        assert_matches!(other, Opened::NotWhole);
        let moved = FaultyDisk::new();
        moved.plant(&path_of(&dir(), 4), &disk.content(&path_of(&dir(), 3)).unwrap());
        let other = AgreementLog::open(&moved, &dir(), &SUBNET, 4, 0).unwrap();
        assert_matches!(other, Opened::NotWhole);
        assert!(open(&FaultyDisk::new(), 0).is_none(), "a missing file is incomplete");
    }

    #[test]
    fn a_record_over_the_bound_is_refused_and_nothing_is_written() {
        let disk = log_of(0);
        let Opened::Whole(mut log, _) = AgreementLog::open(&disk, &dir(), &SUBNET, 3, 0).unwrap()
        else {
            panic!("incomplete log")
        };
        let refused = log.append(1, &vec![0; RECORD_BYTES_MAX + 1]).unwrap_err();
        assert_matches!(refused, StoreError::TooLarge { .. });
        assert_eq!(log.append(1, b"x").unwrap(), 1);
        let chunk = vec![0; RECORD_BYTES_MAX];
        let mut refused = None;
        for _ in 0..20 {
            if let Err(error) = log.append(1, &chunk) {
                refused = Some(error);
                break;
            }
        }
        assert_matches!(refused, Some(StoreError::TooLarge { .. }));
    }

    #[test]
    fn removing_earlier_logs_keeps_the_current_one() {
        let disk = FaultyDisk::new();
        for epoch in 1..4 {
            AgreementLog::reset(&disk, &dir(), &SUBNET, epoch).unwrap();
        }
        let log = AgreementLog::reset(&disk, &dir(), &SUBNET, 3).unwrap();
        log.remove_earlier(&disk).unwrap();
        assert_eq!(epochs(&disk, &dir()).unwrap(), [3]);
    }
}
