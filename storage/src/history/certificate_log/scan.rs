//! Checks the certificate log when it is opened, and truncates a torn tail.
//!
//! Opening walks the chain of headers and checks the payloads within 256 MiB of the end. A starting
//! node does so for the last 16 segments. Of the older ones it checks that all files exist, and
//! reads a few to find where the items begin. `ganglion recover` and `ganglion db verify` walk all
//! segments, and every record is checked again whenever it is read.

use std::ops::Range;
use std::path::Path;

use super::prune::Start;
use super::segment::{HEADER_BYTES, SegmentFile, WalkSummary, ordinals, path_of};
use super::{Segment, VERIFIED_BYTES};
use crate::error::{Damage, OpenError, Part};
use crate::files::disk::Disk;

/// Number of most recent segments that a quick open checks.
const RECENT_SEGMENTS: u64 = 16;

/// Options for opening a log.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OpenOptions {
    /// The last epoch that other data proves to have been in the log.
    pub(crate) durable: Option<u64>,
    /// Whether several records after `durable` may have been written without a sync between them.
    /// A power loss can then keep a later one and lose an earlier one.
    pub(crate) grouped: bool,
    /// Whether to check only the recent segments, so that opening time does not grow with the log.
    pub(crate) quick: bool,
}

/// The result of scanning a log, before its tail is classified as torn or damaged.
pub(super) struct ScanResult {
    pub(super) segments: Vec<Segment>,
    pub(super) last: SegmentFile,
    pub(super) walked: WalkSummary,
}

pub(super) fn last_epoch(segments: &[Segment]) -> Option<u64> {
    segments.iter().rev().find_map(|segment| segment.range).map(|(_, last)| last)
}

/// A segment that was walked, with the link that the next one must have.
#[derive(Clone, Copy)]
struct Sample {
    segment: Segment,
    link: [u8; 32],
}

impl Sample {
    /// The segments between this one and `later`, if they must all be alike. Items are pruned
    /// oldest first, and only a snapshot sync leaves a segment short.
    fn infer(&self, later: &Self, segment_epochs: u64) -> Option<Vec<Segment>> {
        let ((_, ends), (begins, later_ends)) = self.segment.range.zip(later.segment.range)?;
        let between = self.segment.ordinal + 1..later.segment.ordinal;
        let epochs = (between.end - between.start).checked_mul(segment_epochs)?;
        let is_pruned = later.segment.last_cut == Some(later_ends);
        let is_complete = self.segment.last_cut != Some(ends) && later.segment.last_cut.is_none();
        let is_uniform = self.segment.jumps == later.segment.jumps
            && begins.checked_sub(ends) == Some(epochs + 1)
            && (is_pruned || is_complete);
        let inferred = between.clone().zip(1..).map(|(ordinal, count)| {
            let last = ends + count * segment_epochs;
            let range = Some((last + 1 - segment_epochs, last));
            Segment { ordinal, range, last_cut: is_pruned.then_some(last), ..self.segment }
        });
        (is_uniform || between.is_empty()).then(|| inferred.collect())
    }
}

/// Finds the epoch ranges of the `old` segments by bisecting until the samples imply the
/// rest. Returns them with the last one's link. `None` if a sample is damaged;
/// the caller then walks all segments.
fn skim(
    open: impl Fn(u64) -> Option<SegmentFile>,
    old: Range<u64>,
    segment_epochs: u64,
) -> Option<(Vec<Segment>, [u8; 32])> {
    let sample = |ordinal| {
        let file = open(ordinal)?;
        let walked = file.walk(0, |_, _| Ok(())).ok().filter(|walked| walked.end == walked.size)?;
        let segment = Segment {
            ordinal,
            range: Some(walked.range?),
            last_cut: walked.last_cut,
            jumps: file.header.jumps,
        };
        Some(Sample { segment, link: file.original_last_hash(&walked) })
    };

    let mut known = sample(old.start)?;
    let mut segments = vec![known.segment];
    let mut pending = if old.end - old.start > 1 { vec![sample(old.end - 1)?] } else { Vec::new() };
    while let Some(next) = pending.pop() {
        match known.infer(&next, segment_epochs) {
            Some(between) => {
                segments.extend(between.into_iter().chain([next.segment]));
                known = next;
            }
            None => {
                let middle = known.segment.ordinal.midpoint(next.segment.ordinal);
                pending.extend([next, sample(middle)?]);
            }
        }
    }
    Some((segments, known.link))
}

/// Walks the segments' hash chain. If `skimmed` gives the epochs per segment, only the recent
/// segments are walked in full. Only the last segment may end with invalid data.
pub(super) fn scan(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    skimmed: Option<u64>,
) -> Result<ScanResult, OpenError> {
    let read_start = || Start::read(disk, dir, subnet).map_err(OpenError::io(dir));
    loop {
        let start = read_start()?;
        let scanned = scan_from(start, disk, dir, subnet, skimmed);
        // A running node may delete segments while another process inspects its log.
        if scanned.is_ok() || read_start()? == start {
            return scanned;
        }
    }
}

fn scan_from(
    start: Start,
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    skimmed: Option<u64>,
) -> Result<ScanResult, OpenError> {
    let damaged = |damage| OpenError::damaged(dir, Part::CertificateLog, damage);
    let mut numbers = ordinals(disk, dir).map_err(OpenError::io(dir))?;
    numbers.retain(|ordinal| *ordinal >= start.ordinal);
    let end = start.ordinal.saturating_add(numbers.len() as u64);
    if !numbers.into_iter().eq(start.ordinal..end) {
        return Err(damaged(Damage::Missing));
    }

    let old = start.ordinal..end.saturating_sub(RECENT_SEGMENTS);
    let skimmed = if old.is_empty() { None } else { skimmed };
    let skimmed = skimmed.and_then(|epochs| {
        skim(|ordinal| SegmentFile::open(disk, dir, subnet, ordinal).ok(), old, epochs)
    });
    let (mut segments, mut link) = skimmed.unwrap_or((Vec::new(), start.link));
    let rest = start.ordinal + segments.len() as u64..end;

    // Open one file at a time: there may be more segments than file descriptors.
    let mut sizes = Vec::new();
    for ordinal in rest.clone() {
        let segment = SegmentFile::open(disk, dir, subnet, ordinal)?;
        sizes.push(segment.file.size().map_err(OpenError::io(&path_of(dir, ordinal)))?);
    }
    let total = sizes.iter().sum::<u64>();

    let mut before = 0;
    let mut found = None;
    for (ordinal, size) in rest.zip(&sizes) {
        let file = SegmentFile::open(disk, dir, subnet, ordinal)?;
        if file.header.link != link {
            return Err(damaged(Damage::Header));
        }

        // The size of all later segments determines how much of this one is within
        // `VERIFIED_BYTES`.
        let later_bytes = total.saturating_sub(before).saturating_sub(*size);
        let walked = file
            .walk(VERIFIED_BYTES.saturating_sub(later_bytes), |_, _| Ok(()))
            .map_err(OpenError::io(&path_of(dir, ordinal)))?;

        let last = last_epoch(&segments);
        let jumps = segments.last().map_or(0, |previous| previous.jumps);
        let follows = match (walked.range, last) {
            (Some((first, _)), Some(last)) => file.header.may_follow(first, last, jumps),
            _ => true,
        };
        let is_last = ordinal.saturating_add(1) == end;
        if !follows || (!is_last && (walked.end != walked.size || walked.range.is_none())) {
            let lost = if follows { walked.range.map(|(_, last)| last).or(last) } else { last };
            let offset = if follows { walked.end } else { HEADER_BYTES as u64 };
            let epoch = lost.map_or(1, |last| last.saturating_add(1));
            return Err(damaged(Damage::Record { epoch, offset }));
        }

        segments.push(Segment {
            ordinal,
            range: walked.range,
            last_cut: walked.last_cut,
            jumps: file.header.jumps,
        });
        before += size;
        link = file.original_last_hash(&walked);
        found = Some((file, walked));
    }

    let (last, walked) = found.ok_or_else(|| damaged(Damage::Missing))?;
    Ok(ScanResult { segments, last, walked })
}

/// Classifies the bytes after the last valid record: truncates a torn tail, and reports damage as
/// an error.
pub(super) fn check_tail(
    dir: &Path,
    last: &SegmentFile,
    walked: &WalkSummary,
    end: Option<u64>,
    OpenOptions { durable, grouped, .. }: OpenOptions,
) -> Result<(), OpenError> {
    let path = path_of(dir, last.header.ordinal);
    let lost = end.map_or(1, |end| end + 1);
    let damage = Damage::Record { epoch: lost, offset: walked.end };
    let damaged = || OpenError::damaged(dir, Part::CertificateLog, damage);
    if durable.is_some_and(|durable| durable > 0 && end.is_none_or(|end| end < durable)) {
        return Err(damaged());
    }

    let tail = walked.size.saturating_sub(walked.end);
    if tail > 0 {
        // Outside a group, each record is synced before the next is written, so a valid later
        // record shows damage rather than a torn write.
        if !grouped
            && last.next_record(walked.end + 1, lost).map_err(OpenError::io(&path))?.is_some()
        {
            return Err(damaged());
        }
        last.file.truncate(walked.end).map_err(OpenError::io(&path))?;
        tracing::warn!(bytes = tail, "truncated a torn tail of the certificate log");
    }

    // Sync even without a tail: a killed process may have left a record that is readable but not
    // durable.
    last.file.sync_data().map_err(OpenError::io(&path))
}
