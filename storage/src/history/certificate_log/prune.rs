//! Deletes the oldest segments of the certificate log.
//!
//! ```text
//!  certificates-0.log := a marker that names the first kept segment ─ sync ─ remove the segments before it
//! ```
//!
//! The marker is the commit point: opening ignores the segments before it. It takes the place of
//! segment 0, whose format every release checks first.

use std::io;
use std::path::Path;

use ganglion_types::inject;

use super::segment::{SegmentHeader, ordinals, path_of};
use super::{FORMAT_PRUNED, Segment, Shared};
use crate::error::{OpenError, StoreError};
use crate::files::disk::{Disk, remove_if_exists, write_atomic};
use crate::store::reader::Reader;

/// The first segment of a log, and the link that it must have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Start {
    pub(super) ordinal: u64,
    pub(super) link: [u8; 32],
}

impl Start {
    /// Reads the marker. Without a valid one the log starts at segment 0, and opening that reports
    /// any damage.
    pub(super) fn read(disk: &dyn Disk, dir: &Path, subnet: &[u8; 32]) -> io::Result<Self> {
        let file = match disk.open_to_read(&path_of(dir, 0)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Self::default()),
            opened => opened?,
        };
        match SegmentHeader::read(file.as_ref(), dir, subnet, 0) {
            Ok((FORMAT_PRUNED, SegmentHeader { ordinal, link, .. }, _)) => {
                Ok(Self { ordinal, link })
            }
            Err(OpenError::Io { source, .. }) => Err(source),
            _ => Ok(Self::default()),
        }
    }
}

impl Reader {
    /// Whether the log's oldest segments were deleted.
    #[must_use]
    pub fn is_log_pruned(&self) -> bool {
        self.certificates.is_pruned()
    }
}

/// Like [`Reader::is_log_pruned`], without opening the store.
#[must_use]
pub fn inspect_pruned(dir: &Path, subnet: &[u8; 32]) -> bool {
    Start::read(&crate::files::disk::ReadOnlyDisk, dir, subnet).is_ok_and(|start| start.ordinal > 0)
}

impl Reader {
    /// Deletes the segments that end before epoch `before` and have no items. The last epoch without
    /// items stays, because a rebuild may start there. Returns the number of segments.
    ///
    /// # Errors
    /// Returns any I/O error, which does not harm the log.
    pub fn prune_log(&self, before: u64) -> Result<usize, StoreError> {
        let shared = self.certificates.0.as_ref();
        let Shared { disk, dir, subnet, .. } = shared;
        let Ok(_guard) = shared.compacting.try_lock() else { return Ok(0) };
        let before = before.min(shared.complete_from().unwrap_or(0).saturating_sub(1));
        let is_due = |segment: &&Segment| {
            segment.range.is_some_and(|(_, last)| last < before && segment.last_cut == Some(last))
        };
        let segments = shared.segments();
        let count = segments.iter().take_while(is_due).count();
        let Some(kept) = segments.get(count) else { return Ok(0) };
        if count == 0 {
            return Ok(0);
        }

        let (marker, _) = shared.open(kept.ordinal)?.header.encode_as(FORMAT_PRUNED, subnet);
        let path = path_of(dir, 0);
        // Readers must stop using segment 0 before it is replaced.
        shared.change(|segments| drop(segments.drain(..count)));

        // The marker must be durable first, or the missing segments would look like damage.
        write_marker(disk.as_ref(), &path, &marker).map_err(StoreError::io(&path))?;
        disk.sync_dir(dir).map_err(StoreError::io(&path))?;
        delete_segments(disk.as_ref(), dir, kept.ordinal).map_err(StoreError::io(&path))?;

        self.backfill.remove_before(kept.range.map_or(0, |(first, _)| first))?;
        Ok(count)
    }
}

fn write_marker(disk: &dyn Disk, path: &Path, marker: &[u8]) -> io::Result<()> {
    inject!(Bug::PrunedWithoutMarker, return Ok(()));
    write_atomic(disk, path, marker, |_| Ok(())).map(drop)
}

/// Deletes the segments between the marker and `kept`, including those that an interrupted run
/// left behind.
fn delete_segments(disk: &dyn Disk, dir: &Path, kept: u64) -> io::Result<()> {
    for ordinal in ordinals(disk, dir)? {
        if (1..kept).contains(&ordinal) {
            remove_if_exists(disk, &path_of(dir, ordinal))?;
        }
    }
    disk.sync_dir(dir)
}

impl Reader {
    /// Deletes the files in `backfill/` whose epochs the log has gained since a repair moved them there.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn prune_backfill(&self) -> Result<(), StoreError> {
        self.backfill.remove_logged(self.certificates.runs())
    }
}
