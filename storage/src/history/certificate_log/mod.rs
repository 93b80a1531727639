//! The log of all certified epochs, from which everything else can be rebuilt.
//!
//! ```text
//!  certificates-00000000.log   certificates-00000001.log   …       one segment per 64 epochs; the last one grows
//!   ├ header 152 B │ record │ record …   link ──► the hash that the segment before ended with
//!
//!  record: magic 4 │ length u32 │ epoch u64 │ prev 32 │ digest 32 │ hash 32 │ payload
//!                                                │          │          └ of the 80 bytes before, this file's header
//!                                                │          │            and the record's offset
//!                                                │          └ blake3 of the payload
//!                                                └ hash of the record before; of the file's header for the first
//! ```
//!
//! Epochs are consecutive, except where the node used snapshot sync.
//!
//! Opening verifies the hash chain of the record headers (only in recent
//! segments when a node starts) and the payloads near the end. Every record is also verified when
//! it is read. The caller passes the last epoch known to be durable, so that a lost final record is
//! reported as damage instead of being treated as a torn tail.
//!
//! Old items are removed by the [`Compactor`]. A node may later delete whole segments.

pub(crate) mod check;
mod compact;
mod jump;
pub(crate) mod patch;
pub(crate) mod prune;
pub(crate) mod salvage;
mod scan;
mod segment;
mod survey;
#[cfg(test)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use ganglion_types::inject;

use self::prune::Start;
use self::scan::{ScanResult, check_tail, last_epoch, scan};
use self::segment::{
    HEADER_BYTES, RecordHeader, SegmentFile, SegmentHeader, encode_record, ordinals, path_of,
};
use super::bundle::Prefix;
use crate::error::{Damage, OpenError, Part, StoreError};
use crate::files::disk::Disk;
use crate::files::lock::DirectoryLock;

pub use compact::{Compacted, Compactor};
pub use patch::LogRepair;
pub use prune::inspect_pruned;
pub(crate) use salvage::{intact_suffix, latest_epoch, rewrite, salvage};
pub(crate) use scan::OpenOptions;

/// The format that this release writes, until the node first uses snapshot sync.
pub const FORMAT: u32 = 2;
/// The format of the segments from the first snapshot sync on.
pub(crate) const FORMAT_WITH_JUMPS: u32 = 3;
/// The format of the marker that replaces deleted segments, and the newest that this release reads.
pub(crate) const FORMAT_PRUNED: u32 = 4;
/// Maximum size of one record's payload.
pub const BUNDLE_BYTES_MAX: usize = 8 << 20;
/// Payloads within this many bytes of the end of the log are verified at open. Earlier ones are
/// verified only when they are read.
pub const VERIFIED_BYTES: u64 = 256 << 20;
/// Epochs per segment. A segment ends at a multiple of this number.
pub const SEGMENT_EPOCHS: u64 = 64;

/// The payload of an epoch's record in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Logged {
    /// An encoded `EpochBundle`, which has the items needed to execute the epoch.
    Whole(Vec<u8>),
    /// An encoded `CertifiedCut`, which has no items.
    Cut(Vec<u8>),
}

impl Logged {
    /// The encoded bytes.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        match self {
            Self::Whole(bytes) | Self::Cut(bytes) => bytes,
        }
    }
}

/// The write handle of an open certificate log.
#[derive(Debug)]
pub struct CertificateLog {
    shared: Arc<Shared>,
    active: SegmentFile,
    last_hash: [u8; 32],
    end: u64,
    pending: Vec<(u64, bool)>,
}

/// Reads certified epochs from any thread. It sees only durable records.
#[derive(Clone, Debug)]
pub struct CertificateReader(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
    subnet: [u8; 32],
    segment_epochs: u64,
    /// All segments, ascending by ordinal. Only the last may be empty.
    segments: RwLock<Vec<Segment>>,
    /// Locked for the duration of a compaction.
    compacting: Mutex<()>,
    /// Offset cache for the most recently read segment: its first epoch, and the record offsets
    /// found so far.
    offset_cache: Mutex<(u64, Vec<u64>)>,
}

/// The range of durable epochs in one segment file.
#[derive(Clone, Copy, Debug)]
struct Segment {
    ordinal: u64,
    range: Option<(u64, u64)>,
    /// The last epoch in this segment that is stored without items.
    last_cut: Option<u64>,
    /// Number of snapshot syncs up to this segment.
    jumps: u32,
}

impl Segment {
    fn push(&mut self, epoch: u64, has_items: bool) {
        let first = self.range.map_or(epoch, |(first, _)| first);
        self.range = Some((first, epoch));
        if !has_items {
            self.last_cut = Some(epoch);
        }
    }
}

impl Shared {
    fn segments(&self) -> Vec<Segment> {
        self.segments.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn change(&self, change: impl FnOnce(&mut Vec<Segment>)) {
        change(&mut self.segments.write().unwrap_or_else(PoisonError::into_inner));
    }

    fn range(&self) -> Option<(u64, u64)> {
        let segments = self.segments.read().unwrap_or_else(PoisonError::into_inner);
        let (first, _) = segments.first()?.range?;
        let (_, last) = segments.iter().rev().find_map(|segment| segment.range)?;
        Some((first, last))
    }

    /// The first epoch from which every record has its items.
    fn complete_from(&self) -> Option<u64> {
        let segments = self.segments.read().unwrap_or_else(PoisonError::into_inner);
        let first = segments.first()?.range?.0;
        let last_cut = segments.iter().rev().find_map(|segment| segment.last_cut);
        Some(last_cut.map_or(first, |cut| cut.saturating_add(1)))
    }

    /// The ordinal and first epoch of the segment that contains `epoch`.
    fn segment_of(&self, epoch: u64) -> Option<(u64, u64)> {
        let segments = self.segments.read().unwrap_or_else(PoisonError::into_inner);
        let after = segments
            .partition_point(|segment| segment.range.is_some_and(|(first, _)| first <= epoch));
        let segment = segments.get(after.checked_sub(1)?)?;
        let (first, last) = segment.range?;
        (epoch <= last).then_some((segment.ordinal, first))
    }

    fn open(&self, ordinal: u64) -> Result<SegmentFile, StoreError> {
        let part = Part::CertificateLog;
        let path = path_of(&self.dir, ordinal);
        let file = self.disk.open_to_read(&path).map_err(|source| match source.kind() {
            io::ErrorKind::NotFound => StoreError::Damaged { part, damage: Damage::Missing },
            _ => StoreError::Io { path, source },
        })?;
        SegmentFile::of(file, &self.dir, &self.subnet, ordinal).map_err(|error| match error {
            OpenError::Io { path, source } => StoreError::Io { path, source },
            OpenError::Damaged { damage, .. } => StoreError::Damaged { part, damage },
            _ => StoreError::Damaged { part, damage: Damage::Header },
        })
    }

    /// Finds an epoch's record and calls `read` with its file, offset and header. If `read` returns
    /// `None`, the record is reported as damaged.
    fn read<T>(
        &self,
        epoch: u64,
        read: impl FnOnce(&SegmentFile, u64, &RecordHeader) -> io::Result<Option<T>>,
    ) -> Result<Option<T>, StoreError> {
        let Some((ordinal, first)) = self.segment_of(epoch) else { return Ok(None) };
        // The file is opened for each read: compaction may have replaced it, and there may be more
        // segments than file descriptors.
        let file = match self.open(ordinal) {
            // The segment was deleted meanwhile.
            Err(_) if self.segment_of(epoch).is_none() => return Ok(None),
            opened => opened?,
        };
        let failed = |source| StoreError::Io { path: path_of(&self.dir, ordinal), source };

        let (cached_first, mut offsets) = std::mem::take(&mut *self.cached_offsets());
        let nearest = if cached_first == first {
            (first..=epoch).zip(offsets.iter().copied()).last()
        } else {
            None
        };
        // A record's hash covers its file header and offset, so a stale offset into a replaced file
        // fails verification.
        let found =
            nearest.and_then(|(at, offset)| Some((offset, header_at(&file, offset, at).ok()??)));
        let (mut offset, mut header) = match found {
            Some(found) => found,
            None => {
                let start = HEADER_BYTES as u64;
                offsets = vec![start];
                let header = header_at(&file, start, first).map_err(failed)?;
                (start, header.ok_or_else(|| damaged_record(first, start))?)
            }
        };

        while header.epoch < epoch {
            let at = header.epoch + 1;
            offset = header.next_offset(offset);
            let next = header_at(&file, offset, at).map_err(failed)?;
            header = next.ok_or_else(|| damaged_record(at, offset))?;
            offsets.push(offset);
        }
        *self.cached_offsets() = (first, offsets);

        read(&file, offset, &header)
            .map_err(failed)?
            .ok_or_else(|| damaged_record(epoch, offset))
            .map(Some)
    }

    fn cached_offsets(&self) -> MutexGuard<'_, (u64, Vec<u64>)> {
        self.offset_cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the header of the record at `offset`, if that is a valid record of `epoch`.
fn header_at(file: &SegmentFile, offset: u64, epoch: u64) -> io::Result<Option<RecordHeader>> {
    Ok(file.record_at(offset)?.filter(|header| header.epoch == epoch))
}

fn damaged_record(epoch: u64, offset: u64) -> StoreError {
    let damage = Damage::Record { epoch, offset };
    StoreError::Damaged { part: Part::CertificateLog, damage }
}

impl CertificateLog {
    /// Atomically creates an empty log. The directory must have no log, or one without records.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn create(disk: &Arc<dyn Disk>, dir: &Path, subnet: &[u8; 32]) -> io::Result<Self> {
        let header = SegmentHeader { ordinal: 0, link: [0; 32], end: [0; 32], jumps: 0 };
        let active = SegmentFile::create(disk.as_ref(), dir, subnet, header)?;
        let segments = vec![Segment { ordinal: 0, range: None, last_cut: None, jumps: 0 }];
        Ok(Self::with(disk, dir, subnet, SEGMENT_EPOCHS, segments, active))
    }

    fn with(
        disk: &Arc<dyn Disk>,
        dir: &Path,
        subnet: &[u8; 32],
        segment_epochs: u64,
        segments: Vec<Segment>,
        active: SegmentFile,
    ) -> Self {
        let shared = Shared {
            disk: Arc::clone(disk),
            dir: dir.to_owned(),
            subnet: *subnet,
            segment_epochs,
            segments: RwLock::new(segments),
            compacting: Mutex::new(()),
            offset_cache: Mutex::default(),
        };
        Self {
            shared: Arc::new(shared),
            last_hash: active.header_hash,
            end: HEADER_BYTES as u64,
            active,
            pending: Vec::new(),
        }
    }

    /// Opens and verifies the log, truncates a torn tail, and syncs the rest.
    ///
    /// `durable` is the last epoch that other data (the applied epoch or the watermark) proves to
    /// have been in the log. A log that ends earlier is damaged, even if its tail only looks torn.
    /// New segments end at multiples of `segment_epochs`; existing ones may have any length.
    ///
    /// # Errors
    /// [`OpenError::Damaged`] with the first lost epoch, in which case nothing is truncated. Also
    /// [`OpenError::OtherSubnet`] or [`OpenError::Newer`] for a log of another subnet or a newer
    /// release, or an I/O error.
    pub fn open(
        disk: &Arc<dyn Disk>,
        dir: &Path,
        subnet: &[u8; 32],
        segment_epochs: u64,
        durable: Option<u64>,
    ) -> Result<Self, OpenError> {
        Self::open_with(
            disk,
            dir,
            subnet,
            segment_epochs,
            OpenOptions { durable, ..OpenOptions::default() },
        )
    }

    pub(crate) fn open_with(
        disk: &Arc<dyn Disk>,
        dir: &Path,
        subnet: &[u8; 32],
        segment_epochs: u64,
        options: OpenOptions,
    ) -> Result<Self, OpenError> {
        let skimmed = options.quick.then_some(segment_epochs);
        let ScanResult { segments, last, walked } = scan(disk.as_ref(), dir, subnet, skimmed)?;
        check_tail(dir, &last, &walked, last_epoch(&segments), options)?;
        let mut log = Self::with(disk, dir, subnet, segment_epochs.max(1), segments, last);
        log.last_hash = walked.last_hash;
        log.end = walked.end;
        Ok(log)
    }

    /// Whether a directory contains any segment of a log.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn is_in(disk: &dyn Disk, dir: &Path) -> io::Result<bool> {
        Ok(!ordinals(disk, dir)?.is_empty())
    }

    /// Checks only the header of the first segment: its subnet and its format.
    ///
    /// # Errors
    /// As [`CertificateLog::open`].
    pub fn check_header(disk: &dyn Disk, dir: &Path, subnet: &[u8; 32]) -> Result<(), OpenError> {
        let start = Start::read(disk, dir, subnet).map_err(OpenError::io(dir))?;
        SegmentFile::open(disk, dir, subnet, start.ordinal).map(drop)
    }

    /// Appends the record of the next epoch. An empty log accepts any epoch. The record is neither
    /// durable nor readable until [`CertificateLog::sync`].
    ///
    /// # Errors
    /// [`StoreError::TooLarge`] if the payload exceeds its limit, [`StoreError::OutOfOrder`] if the
    /// epoch does not follow the last one, or an I/O error.
    pub fn append(&mut self, epoch: u64, record: &Logged) -> Result<(), StoreError> {
        let bytes = record.bytes().len();
        let max = BUNDLE_BYTES_MAX;
        if bytes > max {
            return Err(StoreError::TooLarge { what: "an epoch bundle", bytes, max });
        }
        let last = self.pending.last().map(|(epoch, _)| *epoch).or(self.last());
        if let Some(last) = last.filter(|last| epoch != last + 1) {
            return Err(StoreError::OutOfOrder { epoch, expected: last + 1 });
        }

        let full = last.is_some_and(|last| last.is_multiple_of(self.shared.segment_epochs));
        if full && self.end > HEADER_BYTES as u64 {
            self.begin_segment()?;
        }

        let (bytes, hash) =
            encode_record(&self.active.header_hash, self.end, &self.last_hash, epoch, record);
        let path = path_of(&self.shared.dir, self.active.header.ordinal);
        self.active.file.write_at(self.end, &bytes).map_err(StoreError::io(&path))?;
        self.pending.push((epoch, matches!(record, Logged::Whole(_))));
        self.last_hash = hash;
        self.end += bytes.len() as u64;
        Ok(())
    }

    fn begin_segment(&mut self) -> Result<(), StoreError> {
        // A segment must be complete and durable before the next one exists.
        if !self.pending.is_empty() {
            self.sync()?;
        }

        let ordinal = self.active.header.ordinal + 1;
        let Shared { disk, dir, subnet, .. } = self.shared.as_ref();
        let header =
            SegmentHeader { ordinal, link: self.last_hash, end: [0; 32], ..self.active.header };
        let active = SegmentFile::create(disk.as_ref(), dir, subnet, header)
            .map_err(StoreError::io(&path_of(dir, ordinal)))?;

        self.shared.change(|segments| {
            segments.push(Segment { ordinal, range: None, last_cut: None, jumps: header.jumps });
        });
        self.last_hash = active.header_hash;
        self.end = HEADER_BYTES as u64;
        self.active = active;
        Ok(())
    }

    fn sync_active_file(&self) -> Result<(), StoreError> {
        let path = path_of(&self.shared.dir, self.active.header.ordinal);
        inject!(Bug::CertificateNotSynced, return Ok(()));
        inject!(Bug::GroupNotSynced, {
            if self.pending.len() > 1 {
                return Ok(());
            }
        });
        self.active.file.sync_data().map_err(StoreError::io(&path))
    }

    /// Makes all appended records durable and readable.
    ///
    /// # Errors
    /// Returns any I/O error. The node must then stop signing.
    pub fn sync(&mut self) -> Result<(), StoreError> {
        self.sync_active_file()?;
        // Readers see the new records only once they are durable.
        let pending = std::mem::take(&mut self.pending);
        self.shared.change(|segments| {
            if let Some(segment) = segments.last_mut() {
                pending.iter().for_each(|(epoch, has_items)| segment.push(*epoch, *has_items));
            }
        });
        Ok(())
    }

    /// First durable epoch.
    #[must_use]
    pub fn first(&self) -> Option<u64> {
        self.shared.range().map(|(first, _)| first)
    }

    /// Last durable epoch.
    #[must_use]
    pub fn last(&self) -> Option<u64> {
        self.shared.range().map(|(_, last)| last)
    }

    /// Creates a compactor for this log, which keeps `lock` held while it exists.
    pub(crate) fn compactor(&self, lock: Option<Arc<DirectoryLock>>) -> Compactor {
        Compactor { shared: Arc::clone(&self.shared), _lock: lock }
    }

    /// A read handle for other threads.
    #[must_use]
    pub fn reader(&self) -> CertificateReader {
        CertificateReader(Arc::clone(&self.shared))
    }
}

impl CertificateReader {
    /// Reads the record of `epoch`; `None` if the log does not contain that epoch.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] with the epoch and offset of an invalid record, or an I/O error.
    pub fn read(&self, epoch: u64) -> Result<Option<Logged>, StoreError> {
        self.0.read(epoch, SegmentFile::payload)
    }

    /// Reads the start of an epoch's payload; `None` unless it matches the length and checksum in
    /// `prefix`.
    pub(crate) fn read_prefix(
        &self,
        epoch: u64,
        prefix: Prefix,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let length = usize::try_from(prefix.length).unwrap_or(usize::MAX);
        let bytes = self.0.read(epoch, |file, offset, header| {
            file.unchecked_payload(offset, length.min(header.length)).map(Some)
        })?;
        Ok(bytes.filter(|bytes| Prefix::of(bytes) == Some(prefix)))
    }

    /// First and last durable epoch.
    #[must_use]
    pub fn range(&self) -> Option<(u64, u64)> {
        self.0.range()
    }

    pub(crate) fn is_pruned(&self) -> bool {
        let segments = self.0.segments.read().unwrap_or_else(PoisonError::into_inner);
        segments.first().is_some_and(|first| first.ordinal > 0)
    }

    /// The first epoch that compaction has not reached. It precedes [`Self::whole_from`] while the
    /// epochs before a snapshot sync still have their items.
    pub(crate) fn uncompacted_from(&self) -> Option<u64> {
        let segments = self.0.segments.read().unwrap_or_else(PoisonError::into_inner);
        let first = segments.iter().find_map(|segment| {
            let (first, last) = segment.range?;
            Some(segment.last_cut.map_or(first, |cut| cut + 1)).filter(|from| *from <= last)
        });
        drop(segments);
        first.or_else(|| self.whole_from())
    }

    /// Epochs per new segment, never 0. A segment ends at a multiple of this number.
    #[must_use]
    pub fn segment_epochs(&self) -> u64 {
        self.0.segment_epochs
    }

    /// The first epoch from which every record has its items, or the last epoch plus one if none
    /// has. `None` for an empty log.
    #[must_use]
    pub fn whole_from(&self) -> Option<u64> {
        self.0.complete_from()
    }
}
