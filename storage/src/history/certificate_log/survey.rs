//! Finds the intact records of a damaged log, on both sides of the damage, and plans its repair.

use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::prune::Start;
use super::segment::{
    HEADER_BYTES, RECORD_HEADER_BYTES, SegmentFile, SegmentHeader, ordinals, path_of,
};
use super::{FORMAT_PRUNED, Logged};
use crate::error::{OpenError, StoreError};
use crate::files::disk::DiskFile;
use crate::history::bundle::Prefix;
use crate::history::epoch_set::EpochSet;
use crate::history::results::ResultFiles;
use crate::store::Paths;

/// The most consecutive segments that count as lost. A file with a higher number is a stray.
const MISSING_MAX: u64 = 1 << 20;

/// What is left of one segment.
#[derive(Clone, Debug, Default)]
pub(super) struct Remains {
    pub(super) ordinal: u64,
    /// `None` if it is damaged, or the file is missing.
    pub(super) header: Option<SegmentHeader>,
    /// The header's hash, which the records are bound to.
    header_hash: [u8; 32],
    /// The epochs of the valid records, including placeholders.
    pub(super) epochs: EpochSet,
    pub(super) placeholders: EpochSet,
    pub(super) has_items: bool,
    /// The offsets at which a record was expected, and none is valid.
    breaks: Vec<u64>,
    /// The link that the next segment must have, if this one has no break.
    pub(super) end: Option<[u8; 32]>,
}

impl Remains {
    fn first(&self) -> Option<u64> {
        self.epochs.ranges().first().map(|range| *range.start())
    }

    pub(super) fn last(&self) -> Option<u64> {
        self.epochs.ranges().last().map(|range| *range.end())
    }

    /// The segment's true first epoch, if that record has survived.
    fn exact_first(&self) -> Option<u64> {
        if self.breaks.contains(&(HEADER_BYTES as u64)) { None } else { self.first() }
    }

    fn open(&self, paths: &Paths) -> io::Result<Option<SegmentFile>> {
        let file = open_file(paths, self.ordinal)?;
        let header = self.header.unwrap_or_default();
        Ok(file.map(|file| SegmentFile { file, header, header_hash: self.header_hash }))
    }

    /// Reads the valid records, including placeholders.
    pub(super) fn records(&self, paths: &Paths) -> io::Result<Vec<(u64, Logged)>> {
        let mut records = Vec::new();
        if let Some(file) = self.open(paths)? {
            read_records(&file, |epoch, record| records.push((epoch, record)))?;
        }
        Ok(records)
    }

    /// Recovers the cuts and certificates of damaged records, by the checksums in the results. Most
    /// of a record is items, so they usually survive.
    fn cuts(&self, paths: &Paths, epochs: &EpochSet) -> io::Result<Vec<(u64, Logged)>> {
        let Some(file) = self.open(paths)? else { return Ok(Vec::new()) };
        let results = ResultFiles::open(paths).map_err(io_of)?;
        let mut cuts = Vec::new();
        for epoch in epochs.ranges().iter().cloned().flatten() {
            let record = results.record(epoch).map_err(io_of)?;
            let Some(prefix) = record.and_then(|record| record.prefix()) else { continue };
            for offset in &self.breaks {
                let bytes = file.unchecked_payload(*offset, prefix.length as usize)?;
                if Prefix::of(&bytes) == Some(prefix) {
                    cuts.push((epoch, Logged::Cut(bytes)));
                }
            }
        }
        Ok(cuts)
    }
}

pub(super) fn io_of(error: StoreError) -> io::Error {
    match error {
        StoreError::Io { source, .. } => source,
        other => io::Error::other(other),
    }
}

fn open_file(paths: &Paths, ordinal: u64) -> io::Result<Option<Arc<dyn DiskFile>>> {
    match paths.disk.open_to_read(&path_of(&paths.dir, ordinal)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        opened => opened.map(Some),
    }
}

/// Passes on every valid record of a file. Returns the breaks, and the hash of the last record.
fn read_records(
    file: &SegmentFile,
    mut each: impl FnMut(u64, Logged),
) -> io::Result<(Vec<u64>, [u8; 32])> {
    let size = file.file.size()?;
    let mut breaks = Vec::new();
    let mut last_hash = file.header_hash;
    let mut offset = HEADER_BYTES as u64;
    while offset < size {
        let Some(header) = file.record_at(offset)? else {
            breaks.push(offset);
            offset = file.next_record(offset + 1, 0)?.unwrap_or(size);
            continue;
        };
        match file.payload(offset, &header)? {
            Some(record) => each(header.epoch, record),
            None => breaks.push(offset),
        }
        last_hash = header.hash;
        offset = header.next_offset(offset);
    }
    Ok((breaks, last_hash))
}

/// Reads a segment under a header hash.
fn read(
    paths: &Paths,
    ordinal: u64,
    header: Option<SegmentHeader>,
    header_hash: [u8; 32],
) -> io::Result<Remains> {
    let mut remains = Remains { ordinal, header, header_hash, ..Remains::default() };
    let Some(file) = remains.open(paths)? else { return Ok(remains) };
    let (breaks, last_hash) = read_records(&file, |epoch, record| {
        remains.epochs.insert(epoch..=epoch);
        remains.has_items |= matches!(record, Logged::Whole(_));
        if record.bytes().is_empty() {
            remains.placeholders.insert(epoch..=epoch);
        }
    })?;

    if let Some(header) = header
        && breaks.is_empty()
    {
        remains.end = Some(if header.end == [0; 32] { last_hash } else { header.end });
    }
    remains.breaks = breaks;
    Ok(remains)
}

/// Reads a segment without a valid header. Its first record repeats the header's hash, and if that
/// is damaged too, the neighbours imply the header.
fn read_headless(
    paths: &Paths,
    ordinal: u64,
    link: Option<[u8; 32]>,
    jumps: u32,
) -> io::Result<Remains> {
    let nothing = Remains { ordinal, ..Remains::default() };
    let Some(file) = open_file(paths, ordinal)? else { return Ok(nothing) };
    let mut hashes = Vec::new();
    // A valid header is that of another file, whose records must not pass for these.
    let own = SegmentHeader::read(file.as_ref(), &paths.dir, &paths.subnet, ordinal);
    if matches!(own, Err(OpenError::Damaged { .. })) {
        let mut record = [0; RECORD_HEADER_BYTES];
        file.read_at(HEADER_BYTES as u64, &mut record)?;
        hashes.extend(record.get(16..).and_then(<[u8]>::first_chunk).copied());
    }

    let next = open_header(paths, ordinal + 1)?.map(|(next, _)| next);
    for end in [[0; 32]].into_iter().chain(next.map(|next| next.link)) {
        for jumps in [jumps, next.map_or(jumps.saturating_add(1), |next| next.jumps)] {
            let header = link.map(|link| SegmentHeader { ordinal, link, end, jumps });
            hashes.extend(header.map(|header| header.encode(&paths.subnet).1));
        }
    }

    for hash in hashes {
        let remains = read(paths, ordinal, None, hash)?;
        if remains.first().is_some() {
            return Ok(remains);
        }
    }
    Ok(nothing)
}

fn open_header(paths: &Paths, ordinal: u64) -> io::Result<Option<(SegmentHeader, [u8; 32])>> {
    let Some(file) = open_file(paths, ordinal)? else { return Ok(None) };
    match SegmentFile::of(file, &paths.dir, &paths.subnet, ordinal) {
        Ok(file) => Ok(Some((file.header, file.header_hash))),
        Err(OpenError::Io { source, .. }) => Err(source),
        Err(error @ OpenError::Newer { .. }) => Err(io::Error::other(error)),
        Err(_) => Ok(None),
    }
}

/// Reads every segment of a log, with all payloads.
pub(super) fn read_all(paths: &Paths) -> io::Result<Vec<Remains>> {
    let start = Start::read(paths.disk.as_ref(), &paths.dir, &paths.subnet)?;
    let mut last = start.ordinal;
    for ordinal in ordinals(paths.disk.as_ref(), &paths.dir)? {
        if ordinal.saturating_sub(last) <= MISSING_MAX {
            last = last.max(ordinal);
        }
    }

    let mut all = Vec::new();
    let mut link = Some(start.link);
    let mut jumps = 0;
    for ordinal in start.ordinal..=last {
        let remains = match open_header(paths, ordinal)? {
            Some((header, hash)) => read(paths, ordinal, Some(header), hash)?,
            None => read_headless(paths, ordinal, link, jumps)?,
        };
        link = remains.end;
        jumps = remains.header.map_or(jumps, |header| header.jumps);
        all.push(remains);
    }
    Ok(all)
}

/// A segment as the repaired log has it.
#[derive(Debug)]
pub(super) struct Planned {
    pub(super) remains: Remains,
    pub(super) is_intact: bool,
    pub(super) jumps: u32,
    /// The epochs that get a record or a placeholder.
    pub(super) epochs: RangeInclusive<u64>,
    /// Whether placeholders count as having items. They are like their neighbours, because a quick
    /// start infers most segments from a few.
    pub(super) has_items: bool,
    pub(super) is_jump: bool,
    /// The cuts that survive in damaged records.
    pub(super) cuts: Vec<(u64, Logged)>,
}

/// How a log is repaired.
#[derive(Debug, Default)]
pub(super) struct Plan {
    /// Consecutive segments. There are none if no record is left.
    pub(super) segments: Vec<Planned>,
    /// The epochs that the repaired log has no record of.
    pub(super) lost: EpochSet,
    /// Whether the marker must be written, because it or the segments before these are lost.
    pub(super) needs_marker: bool,
}

impl Plan {
    pub(super) fn of(paths: &Paths) -> io::Result<Self> {
        // The log begins with the first segment that has a record, and only its last may be empty.
        let mut all = read_all(paths)?;
        let Some(last) = all.iter().rposition(|remains| remains.first().is_some()) else {
            return Ok(Self::default());
        };
        let has_tail = all.get(last + 1).is_some_and(|tail| tail.header.is_some());
        all.truncate(last + 1 + usize::from(has_tail));

        let mut plan = Self::default();
        let mut all = all.into_iter().skip_while(|remains| remains.first().is_none()).peekable();
        while let Some(remains) = all.next() {
            plan.add(paths, remains, all.peek())?;
        }

        let start = Start::read(paths.disk.as_ref(), &paths.dir, &paths.subnet)?;
        plan.needs_marker = plan.segments.first().is_some_and(|first| {
            let Remains { ordinal, header, .. } = first.remains;
            ordinal != start.ordinal || header.is_some_and(|header| header.link != start.link)
        });
        Ok(plan)
    }

    fn add(&mut self, paths: &Paths, remains: Remains, next: Option<&Remains>) -> io::Result<()> {
        let previous = self.segments.last();
        let next_header = next.and_then(|next| next.header);
        let block_start = |epoch: u64| epoch - epoch.saturating_sub(1) % paths.segment_epochs;

        // Epochs may be missing only before a segment that raises the number of snapshot syncs.
        let follows = previous.map_or(0, |previous| previous.epochs.end() + 1);
        let own_first = remains.exact_first().or(remains.first().map(block_start)).unwrap_or(0);
        let jumps = match (remains.header, previous) {
            (Some(header), _) => header.jumps,
            (None, Some(previous)) if own_first > follows => previous.jumps.saturating_add(1),
            (None, Some(previous)) => previous.jumps,
            (None, None) => next_header.map_or(0, |next| next.jumps),
        };
        let is_jump = previous.is_some_and(|previous| jumps > previous.jumps);
        let first = if is_jump || previous.is_none() { own_first.max(follows) } else { follows };

        let own_last = remains.last().unwrap_or(first);
        let block_end = own_last.next_multiple_of(paths.segment_epochs);
        let next_first = next.and_then(Remains::exact_first);
        let is_followed = next_header
            .map_or(remains.end.is_none() || next_first == Some(block_end + 1), |next| {
                next.jumps <= jumps
            });
        let mut last = match next {
            None => remains.last().unwrap_or(first - 1),
            Some(_) if next_header.is_some() && is_followed => {
                next_first.map_or(block_end, |next| next.saturating_sub(1))
            }
            Some(_) if is_followed => {
                block_end.min(next_first.map_or(u64::MAX, |next| next.saturating_sub(1)))
            }
            Some(_) => own_last,
        };

        // A damaged last record is no torn write if its results were stored.
        let mut cuts = Vec::new();
        if !remains.breaks.is_empty() {
            let damaged = EpochSet::from_iter([first..=last + 1]).without(remains.epochs.ranges());
            cuts = remains.cuts(paths, &damaged)?;
            last = last.max(cuts.last().map_or(0, |(epoch, _)| *epoch));
        }

        let missing = EpochSet::from_iter([first..=last]).without(remains.epochs.ranges());
        let is_linked = match (next, next_header) {
            (_, Some(next)) => remains.end == Some(next.link),
            (Some(_), None) => remains.end.is_some(),
            // The next segment will link to the last record as it is now.
            (None, None) => {
                remains.end.is_some() && remains.header.is_some_and(|own| own.end == [0; 32])
            }
        };
        let is_intact = is_linked && missing.ranges().is_empty();
        for range in missing.ranges().iter().chain(remains.placeholders.ranges()) {
            self.lost.insert(range.clone());
        }

        let mut has_items = remains.has_items;
        if remains.first().is_none() {
            has_items =
                previous.is_some_and(|previous| previous.has_items) && is_followed && !is_jump;
            // The snapshot sync that the next segment counts may have been in this one.
            self.lost.insert(first..=next_first.unwrap_or(0).saturating_sub(1));
        }
        self.segments.push(Planned {
            remains,
            is_intact,
            jumps,
            epochs: first..=last,
            has_items,
            is_jump,
            cuts,
        });
        Ok(())
    }
}

/// Encodes the marker of a log that starts with this segment.
pub(super) fn marker(header: SegmentHeader, paths: &Paths) -> Vec<u8> {
    header.encode_as(FORMAT_PRUNED, &paths.subnet).0
}
