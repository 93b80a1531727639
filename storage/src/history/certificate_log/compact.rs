//! Prunes items from the certificate log while it is in use.
//!
//! ```text
//!  certificates-7.log ── records without items ──► certificates-7.new ─ sync ─ read back ─ rename ─ sync of the directory
//! ```
//!
//! Segments are compacted one at a time, and never the last. A power loss leaves either the
//! complete old file or the complete new one, so nothing else has to be durable, and a failure here
//! does not affect other writes.
//!
//! A reader opens the file for each read, and so sees one version or the other.

use std::io;
use std::path::Path;
use std::sync::Arc;

use super::segment::{SegmentFile, SegmentHeader, WalkSummary, encode_record, path_of};
use super::{BUNDLE_BYTES_MAX, Logged, Segment, Shared, damaged_record};
use crate::error::StoreError;
use crate::files::disk::write_atomic;
use crate::files::lock::DirectoryLock;

/// Removes the items of old epochs from the log. It can be used from any thread, and only one
/// compaction runs at a time.
#[derive(Clone, Debug)]
pub struct Compactor {
    pub(super) shared: Arc<Shared>,
    pub(super) _lock: Option<Arc<DirectoryLock>>,
}

/// The outcome of compacting one segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Compacted {
    /// First and last epoch of the segment.
    pub epochs: (u64, u64),
    /// File size in bytes before compaction.
    pub before: u64,
    /// File size in bytes after compaction.
    pub after: u64,
}

impl Compactor {
    /// Compacts the first segment that still has items and ends at or before epoch `through`.
    /// Returns `None` if there is no such segment or another compaction is running.
    ///
    /// `cut_of` converts an epoch's bundle into its record without items. If it returns `None`, the
    /// segment is left unchanged.
    ///
    /// The caller must have a durable snapshot of epoch `through` or later. Without one, the tables
    /// could never be rebuilt.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the segment is invalid, in which case it is left unchanged, or an
    /// I/O error. Neither harms the log or closes the store for writing.
    pub fn compact(
        &self,
        through: u64,
        cut_of: impl FnMut(u64, &[u8]) -> Option<Vec<u8>>,
    ) -> Result<Option<Compacted>, StoreError> {
        let Ok(_guard) = self.shared.compacting.try_lock() else { return Ok(None) };

        let segments = self.shared.segments();
        // The last segment is being written to.
        let closed = segments.split_last().map_or(&[][..], |(_, closed)| closed);
        let due = closed.iter().find_map(|segment| {
            let (first, last) = segment.range?;
            (last <= through && segment.last_cut != Some(last)).then_some((*segment, first, last))
        });
        let Some((segment, first, last)) = due else { return Ok(None) };

        let Some((before, after)) = self.rewrite(segment, cut_of)? else { return Ok(None) };
        // Sync before marking the segment as compacted, because retention then deletes the other
        // copy of its committees.
        let Shared { disk, dir, .. } = self.shared.as_ref();
        disk.sync_dir(dir).map_err(StoreError::io(dir))?;

        self.shared.change(|segments| {
            if let Some(found) =
                segments.iter_mut().find(|listed| listed.ordinal == segment.ordinal)
            {
                found.last_cut = Some(last);
            }
        });
        Ok(Some(Compacted { epochs: (first, last), before, after }))
    }

    fn rewrite(
        &self,
        segment: Segment,
        mut cut_of: impl FnMut(u64, &[u8]) -> Option<Vec<u8>>,
    ) -> Result<Option<(u64, u64)>, StoreError> {
        let Shared { disk, dir, subnet, .. } = self.shared.as_ref();
        let ordinal = segment.ordinal;
        let path = path_of(dir, ordinal);
        let file = self.shared.open(ordinal)?;
        let (records, walked) = records(&file, &path)?;
        if walked.range != segment.range || walked.end != walked.size {
            let epoch = walked.range.map_or(0, |(_, last)| last.saturating_add(1));
            return Err(damaged_record(epoch, walked.end));
        }

        // The next segment links to this one's original last hash, which the new records change.
        let header = SegmentHeader { end: file.original_last_hash(&walked), ..file.header };
        let (mut bytes, header_hash) = header.encode(subnet);
        let mut prev = header_hash;
        // A record's hash covers the file header and its offset, so every record is encoded again.
        for (epoch, record) in records {
            let cut = match record {
                Logged::Cut(cut) => cut,
                Logged::Whole(placeholder) if placeholder.is_empty() => placeholder,
                Logged::Whole(bundle) => match cut_of(epoch, &bundle) {
                    Some(cut) if cut.len() <= BUNDLE_BYTES_MAX => cut,
                    _ => return Ok(None),
                },
            };
            let offset = bytes.len() as u64;
            let (record, hash) =
                encode_record(&header_hash, offset, &prev, epoch, &Logged::Cut(cut));
            bytes.extend_from_slice(&record);
            prev = hash;
        }

        let after = bytes.len() as u64;
        let last = walked.range.map(|(_, last)| last);
        write_atomic(disk.as_ref(), &path, &bytes, |file| {
            let written = SegmentFile::of(Arc::clone(file), dir, subnet, ordinal);
            let written = written.map_err(io::Error::other)?.walk(u64::MAX, |_, _| Ok(()))?;
            if written.range != walked.range || written.last_cut != last || written.end != after {
                return Err(io::Error::other("the data read back differs from the data written"));
            }
            Ok(())
        })
        .map_err(StoreError::io(&path))?;
        Ok(Some((walked.size, after)))
    }
}

/// Reads all records of a segment, and returns them with the summary of the walk.
fn records(
    file: &SegmentFile,
    path: &Path,
) -> Result<(Vec<(u64, Logged)>, WalkSummary), StoreError> {
    let mut headers = Vec::new();
    let walked = file
        .walk(0, |offset, header| {
            headers.push((offset, *header));
            Ok(())
        })
        .map_err(StoreError::io(path))?;

    let mut records = Vec::with_capacity(headers.len());
    for (offset, header) in headers {
        let record = file.payload(offset, &header).map_err(StoreError::io(path))?;
        records.push((header.epoch, record.ok_or_else(|| damaged_record(header.epoch, offset))?));
    }
    Ok((records, walked))
}
