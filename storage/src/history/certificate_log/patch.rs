//! Repairs a log in place. Only damaged segments are rewritten, with a placeholder for each record
//! that is lost: a record with an empty payload.
//!
//! ```text
//!  backfill/*.lost and surviving cuts ► copy of the damaged file ► new file, renamed over it
//! ```
//!
//! A new file keeps the links of the old one, as after compaction. Each step is atomic, and a second
//! run completes an interrupted one.
//!
//! # Steps
//!
//! 1. The repair names the damaged epochs in `backfill/*.lost`.
//! 2. It saves in `backfill/` each damaged record's cut and certificate, if they still match the
//!    prefix check in the results. Most of a record is items, so they usually do.
//! 3. It copies the damaged segment to its quarantine name.
//! 4. It renames a new segment over it, with the intact records and a placeholder for each lost
//!    one. The segment keeps its links, as after compaction.
//!
//! A damaged file header or marker is derived from the records and the neighbouring segments.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use super::prune::Start;
use super::segment::{SegmentHeader, encode_record, ordinals, path_of};
use super::survey::{Plan, Planned, io_of, marker, read_all};
use super::{CertificateLog, Logged};
use crate::files::disk::{remove_if_exists, write_atomic};
use crate::history::backfill::Backfill;
use crate::history::epoch_set::EpochSet;
use crate::maintenance::salvage::keep_copy;
use crate::store::Paths;

/// What repairing a log costs and keeps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogRepair {
    /// The epochs whose records are intact.
    pub kept: EpochSet,
    /// The epochs whose records are damaged, unless an earlier repair has dealt with them.
    pub lost: EpochSet,
}

pub(crate) fn preview(paths: &Paths) -> io::Result<LogRepair> {
    let Plan { segments, lost, .. } = Plan::of(paths)?;
    let all: EpochSet = segments.into_iter().map(|segment| segment.epochs).collect();
    let known = Backfill::open(paths).map_err(io_of)?.lost();
    Ok(LogRepair { kept: all.without(lost.ranges()), lost: lost.without(known.ranges()) })
}

/// Repairs the log, and returns the copies of the files that it replaced.
pub(crate) fn patch(paths: &Paths) -> io::Result<Vec<PathBuf>> {
    let plan = Plan::of(paths)?;
    let backfill = Backfill::open(paths).map_err(io_of)?;
    backfill.mark_lost(&plan.lost.without(backfill.lost().ranges())).map_err(io_of)?;

    // Files without a record go first, because the last segment is rewritten without a link.
    let mut copies = Vec::new();
    let end = plan.segments.last().map_or(0, |last| last.remains.ordinal + 1);
    for ordinal in ordinals(paths.disk.as_ref(), &paths.dir)?.into_iter().rev() {
        if ordinal >= end {
            copies.extend(keep_copy(paths, &path_of(&paths.dir, ordinal))?);
            remove(paths, ordinal)?;
        }
    }
    if plan.segments.is_empty() {
        CertificateLog::create(&paths.disk, &paths.dir, &paths.subnet)?;
    }

    let mut link = Start::read(paths.disk.as_ref(), &paths.dir, &paths.subnet)?.link;
    for (at, segment) in plan.segments.iter().enumerate() {
        let ordinal = segment.remains.ordinal;
        let next = plan.segments.get(at + 1).and_then(|next| next.remains.header);
        let header = SegmentHeader {
            ordinal,
            link: segment.remains.header.map_or(link, |own| own.link),
            end: next.map_or([0; 32], |next| next.link),
            jumps: segment.jumps,
        };
        link = match segment.remains.end {
            Some(end) if segment.is_intact => end,
            _ => {
                backfill.put(&segment.cuts).map_err(io_of)?;
                copies.extend(keep_copy(paths, &path_of(&paths.dir, ordinal))?);
                write_segment(paths, header, with_placeholders(paths, segment)?)?
            }
        };
        if at == 0 && ordinal > 0 && plan.needs_marker {
            copies.extend(keep_copy(paths, &path_of(&paths.dir, 0))?);
            replace(paths, 0, &marker(header, paths))?;
        }
    }
    Ok(copies)
}

fn with_placeholders(paths: &Paths, segment: &Planned) -> io::Result<Vec<(u64, Logged)>> {
    let mut intact = BTreeMap::from_iter(segment.remains.records(paths)?);
    let mut records = Vec::new();
    for epoch in segment.epochs.clone() {
        // No rebuild may start before a snapshot sync, whatever is fetched for its first epoch.
        let has_items = segment.has_items && !(segment.is_jump && records.is_empty());
        let placeholder = if has_items { Logged::Whole } else { Logged::Cut };
        records.push((epoch, intact.remove(&epoch).unwrap_or(placeholder(Vec::new()))));
    }
    Ok(records)
}

/// Ends a valid log before epoch `from`. The later records move to `backfill/`, where they count
/// again once the node has passed them.
pub(crate) fn cut_back(paths: &Paths, from: u64) -> io::Result<()> {
    let backfill = Backfill::open(paths).map_err(io_of)?;
    let mut all = read_all(paths)?;
    while let Some(remains) = all.pop() {
        let mut records = remains.records(paths)?;
        let mut later = records.split_off(records.partition_point(|(epoch, _)| *epoch < from));
        later.retain(|(_, record)| !record.bytes().is_empty());
        backfill.put(&later).map_err(io_of)?;

        let is_reached =
            all.last().map_or(!records.is_empty(), |previous| previous.last() < Some(from));
        if is_reached && let Some(header) = remains.header {
            write_segment(paths, SegmentHeader { end: [0; 32], ..header }, records)?;
            return Ok(());
        }
        remove(paths, remains.ordinal)?;
    }

    // An interrupted pruning may have left segments before the marker's.
    for ordinal in ordinals(paths.disk.as_ref(), &paths.dir)?.into_iter().rev() {
        remove(paths, ordinal)?;
    }
    CertificateLog::create(&paths.disk, &paths.dir, &paths.subnet).map(drop)
}

/// Writes a segment, and returns the hash of its last record.
fn write_segment(
    paths: &Paths,
    header: SegmentHeader,
    records: Vec<(u64, Logged)>,
) -> io::Result<[u8; 32]> {
    let (mut bytes, header_hash) = header.encode(&paths.subnet);
    let mut prev = header_hash;
    for (epoch, record) in records {
        let (encoded, hash) =
            encode_record(&header_hash, bytes.len() as u64, &prev, epoch, &record);
        bytes.extend(encoded);
        prev = hash;
    }
    replace(paths, header.ordinal, &bytes)?;
    Ok(prev)
}

fn replace(paths: &Paths, ordinal: u64, bytes: &[u8]) -> io::Result<()> {
    write_atomic(paths.disk.as_ref(), &path_of(&paths.dir, ordinal), bytes, |_| Ok(()))?;
    paths.disk.sync_dir(&paths.dir)
}

fn remove(paths: &Paths, ordinal: u64) -> io::Result<()> {
    remove_if_exists(paths.disk.as_ref(), &path_of(&paths.dir, ordinal))?;
    paths.disk.sync_dir(&paths.dir)
}

#[cfg(test)]
mod tests;
