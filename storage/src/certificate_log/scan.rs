//! Checks the certificate log when it is opened, and truncates a torn tail.

use std::path::Path;

use super::{
    Segment, VERIFIED_BYTES,
    segment::{HEADER_BYTES, SegmentFile, WalkSummary, ordinals, path_of},
};
use crate::{
    disk::Disk,
    error::{Damage, OpenError, Part},
};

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

/// Infers the epoch ranges of the first `count` segments by sampling a few, and returns them with
/// the link that the next segment must have. `None` if the samples are damaged or the segments are
/// of uneven length; the caller then walks all of them.
///
/// Items are pruned oldest first, so a binary search finds the first segment that has them.
fn skim(
    open: impl Fn(u64) -> Option<SegmentFile>,
    count: u64,
    segment_epochs: u64,
) -> Option<(Vec<Segment>, [u8; 32])> {
    let walk = |ordinal| {
        let file = open(ordinal)?;
        let walked = file.walk(0, |_, _| Ok(())).ok().filter(|walked| walked.end == walked.size)?;
        let segment = Segment { ordinal, range: Some(walked.range?), last_cut: walked.last_cut };
        Some((segment, file.original_last_hash(&walked)))
    };
    let (first, _) = walk(0)?;
    let (_, first_ends) = first.range?;
    let (mut pruned, mut complete) = (0, count);
    while complete - pruned > 1 {
        let middle = pruned.midpoint(complete);
        match open(middle)?.record_at(HEADER_BYTES as u64).ok()??.has_items {
            true => complete = middle,
            false => pruned = middle,
        }
    }
    let expected = |ordinal: u64| {
        let last = first_ends.saturating_add(ordinal.saturating_mul(segment_epochs));
        let range = Some((last.saturating_sub(segment_epochs).saturating_add(1), last));
        Segment { ordinal, range, last_cut: (ordinal < pruned).then_some(last) }
    };
    let mut segments: Vec<Segment> = [first].into_iter().chain((1..count).map(expected)).collect();
    let mut link = [0; 32];
    for ordinal in [pruned, count - 1] {
        let (found, end) = walk(ordinal)?;
        let assumed = segments.get_mut(usize::try_from(ordinal).ok()?)?;
        if assumed.range != found.range {
            return None;
        }
        (*assumed, link) = (found, end);
    }
    Some((segments, link))
}

/// Walks the segments' hash chain. If `skimmed` gives the epochs per segment, only the recent
/// segments are walked in full. Only the last segment may end with invalid data.
pub(super) fn scan(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    skimmed: Option<u64>,
) -> Result<ScanResult, OpenError> {
    let damaged = |damage| OpenError::damaged(dir, Part::CertificateLog, damage);
    let numbers = ordinals(disk, dir).map_err(OpenError::io(dir))?;
    let count = numbers.len() as u64;
    if !numbers.into_iter().eq(0..count) {
        return Err(damaged(Damage::Missing));
    }
    let open = |ordinal| SegmentFile::open(disk, dir, subnet, ordinal);
    let old = count.saturating_sub(RECENT_SEGMENTS);
    let skimmed = skimmed.filter(|_| old > 0);
    let skimmed = skimmed.and_then(|epochs| skim(|ordinal| open(ordinal).ok(), old, epochs));
    let (mut segments, mut link) = skimmed.unwrap_or_default();
    let rest = segments.len() as u64..count;
    // Open one file at a time: there may be more segments than file descriptors.
    let size = |ordinal| open(ordinal)?.file.size().map_err(OpenError::io(&path_of(dir, ordinal)));
    let sizes: Vec<u64> = rest.clone().map(size).collect::<Result<_, _>>()?;
    let (total, mut before, mut found) = (sizes.iter().sum::<u64>(), 0, None);
    for (ordinal, size) in rest.zip(&sizes) {
        let file = open(ordinal)?;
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
        let follows = match (walked.range, last) {
            (Some((first, _)), Some(last)) => first == last.saturating_add(1),
            _ => true,
        };
        let is_last = ordinal.saturating_add(1) == count;
        if !follows || (!is_last && (walked.end != walked.size || walked.range.is_none())) {
            let lost = if follows { walked.range.map(|(_, last)| last).or(last) } else { last };
            let offset = if follows { walked.end } else { HEADER_BYTES as u64 };
            let epoch = lost.map_or(1, |last| last.saturating_add(1));
            return Err(damaged(Damage::Record { epoch, offset }));
        }
        segments.push(Segment { ordinal, range: walked.range, last_cut: walked.last_cut });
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
        if !grouped && last.record_follows(walked.end + 1, lost).map_err(OpenError::io(&path))? {
            return Err(damaged());
        }
        last.file.truncate(walked.end).map_err(OpenError::io(&path))?;
        tracing::warn!(bytes = tail, "truncated a torn tail of the certificate log");
    }
    // Sync even without a tail: a killed process may have left a record that is readable but not
    // durable.
    last.file.sync_data().map_err(OpenError::io(&path))
}
