//! Checks one file of the certificate log, with all its payloads.

use std::io;
use std::ops::RangeInclusive;
use std::path::Path;

use super::prune::Start;
use super::segment::{RECORD_HEADER_BYTES, SegmentFile, WalkSummary};
use crate::error::OpenError;
use crate::files::disk::ReadOnlyDisk;
use crate::maintenance::check::{CheckedFile, Content, FileDamage, extend_runs};
use crate::store::Paths;

/// A segment's place in the log, as far as its records are valid.
#[derive(Clone, Debug)]
pub(crate) struct Outline {
    pub(crate) link: [u8; 32],
    /// The link that the next segment must have.
    last_hash: [u8; 32],
    /// The runs of epochs whose cuts it has, without placeholders.
    pub(crate) epochs: Vec<RangeInclusive<u64>>,
    /// The first and last epoch with a record.
    pub(crate) range: Option<(u64, u64)>,
    /// The last epoch without items.
    pub(crate) last_cut: Option<u64>,
    jumps: u32,
}

impl Outline {
    /// Whether `next` continues this segment.
    pub(crate) fn leads_to(&self, next: &Self) -> bool {
        // A compacted segment has its last hash in its header, so only the epochs show a lost end.
        let has_end = match (self.range, next.range) {
            (Some((_, last)), Some((first, _))) => {
                first == last.saturating_add(1) || next.jumps > self.jumps
            }
            (range, _) => range.is_some(),
        };
        has_end && self.last_hash == next.link
    }
}

/// Outlines a segment without reading its payloads; `None` if it cannot be opened.
pub(crate) fn outline(dir: &Path, subnet: &[u8; 32], ordinal: u64) -> Option<Outline> {
    let file = SegmentFile::open(&ReadOnlyDisk, dir, subnet, ordinal).ok()?;
    Some(walk(&file, 0).ok()?.0)
}

fn walk(file: &SegmentFile, verified: u64) -> io::Result<(Outline, WalkSummary)> {
    let mut epochs = Vec::new();
    let walked = file.walk(verified, |_, header| {
        if header.length > 0 {
            extend_runs(&mut epochs, header.epoch);
        }
        Ok(())
    })?;

    let outline = Outline {
        link: file.header.link,
        last_hash: file.original_last_hash(&walked),
        epochs,
        range: walked.range,
        last_cut: walked.last_cut,
        jumps: file.header.jumps,
    };
    Ok((outline, walked))
}

/// Checks a segment, or the pruning marker in the place of segment 0.
pub(crate) fn segment(paths: &Paths, ordinal: u64) -> io::Result<CheckedFile> {
    let Paths { disk, dir, subnet, .. } = paths;
    if ordinal == 0 {
        let start = Start::read(disk.as_ref(), dir, subnet)?;
        if start.ordinal > 0 {
            let content = Content::Marker(start.ordinal, start.link);
            return Ok(CheckedFile { content, ..CheckedFile::default() });
        }
    }

    let file = match SegmentFile::open(disk.as_ref(), dir, subnet, ordinal) {
        Ok(file) => file,
        Err(OpenError::Io { source, .. }) => return Err(source),
        Err(_) => return Ok(CheckedFile::damaged(FileDamage::Header)),
    };
    let (outline, WalkSummary { end, size, .. }) = walk(&file, u64::MAX)?;

    let is_torn = match file.record_at(end)? {
        Some(header) => header.next_offset(end) > size,
        None => end < size && size - end < RECORD_HEADER_BYTES as u64,
    };
    let damage = (end < size && !is_torn).then_some(FileDamage::Record(end));
    Ok(CheckedFile { damage, is_torn, content: Content::Segment(outline) })
}
