//! Salvages the intact epochs of a damaged log.

use std::path::Path;
use std::sync::Arc;

use super::prune::Start;
use super::segment::{SegmentFile, ordinals, path_of};
use super::{CertificateLog, Logged};
use crate::error::{Damage, OpenError, StoreError};
use crate::files::disk::Disk;

/// Calls `each` for every record before the first invalid or missing one. Returns the damage that
/// ended the walk, or `None` if the log is intact.
///
/// # Errors
/// Returns any I/O error, or the first error from `each`.
pub(crate) fn salvage(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    each: impl FnMut(u64, Logged) -> Result<(), StoreError>,
) -> Result<Option<Damage>, StoreError> {
    Ok(salvage_from(disk, dir, subnet, 0, each)?.map(|(damage, _)| damage))
}

/// Like `salvage`, but starts at segment `from`. The damage is returned with the ordinal of the
/// next segment that may be intact.
fn salvage_from(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
    from: u64,
    mut each: impl FnMut(u64, Logged) -> Result<(), StoreError>,
) -> Result<Option<(Damage, u64)>, StoreError> {
    let mut numbers = ordinals(disk, dir).map_err(StoreError::io(dir))?;
    let start = Start::read(disk, dir, subnet).map_err(StoreError::io(dir))?;
    let from = from.max(start.ordinal);
    numbers.retain(|ordinal| *ordinal >= from);

    // When starting after damage, the expected link to the previous segment is unknown.
    let mut link = (from == start.ordinal).then_some(start.link);
    let mut last = None::<u64>;
    let mut jumps = 0;
    if numbers.is_empty() {
        return Ok(Some((Damage::Missing, u64::MAX)));
    }

    for (expected, ordinal) in (from..).zip(&numbers) {
        if *ordinal != expected {
            return Ok(Some((Damage::Missing, *ordinal)));
        }
        let next = expected.saturating_add(1);
        let path = path_of(dir, expected);
        let file = match SegmentFile::open(disk, dir, subnet, expected) {
            Ok(file) if link.is_none_or(|link| file.header.link == link) => file,
            Err(OpenError::Io { path, source }) => return Err(StoreError::Io { path, source }),
            Ok(_) | Err(_) => return Ok(Some((Damage::Header, next))),
        };

        let mut headers = Vec::new();
        let walked = file
            .walk(u64::MAX, |offset, header| {
                headers.push((offset, *header));
                Ok(())
            })
            .map_err(StoreError::io(&path))?;
        for (offset, header) in headers {
            let follows = last.is_none_or(|last| file.header.may_follow(header.epoch, last, jumps));
            let record = file.payload(offset, &header).map_err(StoreError::io(&path))?;
            match record {
                Some(record) if follows => each(header.epoch, record)?,
                _ => {
                    let damage = Damage::Record { epoch: header.epoch, offset };
                    return Ok(Some((damage, next)));
                }
            }
            last = Some(header.epoch);
            jumps = file.header.jumps;
        }

        if walked.end != walked.size {
            let epoch = last.map_or(1, |last| last.saturating_add(1));
            return Ok(Some((Damage::Record { epoch, offset: walked.end }, next)));
        }
        link = Some(file.original_last_hash(&walked));
    }
    Ok(None)
}

/// The intact part of a log after its last damaged segment.
pub(crate) struct IntactSuffix {
    /// Ordinal of the first segment of this part.
    pub(crate) segment: u64,
    /// First and last epoch of this part.
    pub(crate) epochs: (u64, u64),
}

/// Finds the intact part after a log's last damaged segment. `None` if there is no damage or no
/// valid record follows it.
///
/// # Errors
/// Returns any I/O error.
pub(crate) fn intact_suffix(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
) -> Result<Option<IntactSuffix>, StoreError> {
    let end = ordinals(disk, dir).map_err(StoreError::io(dir))?.pop().unwrap_or(0);
    let mut from = 0;
    loop {
        let mut range: Option<(u64, u64)> = None;
        let damage = salvage_from(disk, dir, subnet, from, |epoch, _| {
            range = Some((range.map_or(epoch, |(first, _)| first), epoch));
            Ok(())
        })?;
        match damage {
            Some((_, next)) if next <= end => from = next,
            _ if from == 0 => return Ok(None),
            _ => return Ok(range.map(|epochs| IntactSuffix { segment: from, epochs })),
        }
    }
}

/// The latest epoch with a valid record header in any segment, ignoring damage in other segments.
///
/// # Errors
/// Returns any I/O error.
pub(crate) fn latest_epoch(
    disk: &dyn Disk,
    dir: &Path,
    subnet: &[u8; 32],
) -> Result<Option<u64>, OpenError> {
    let mut latest = None;
    for ordinal in ordinals(disk, dir).map_err(OpenError::io(dir))? {
        match SegmentFile::open(disk, dir, subnet, ordinal) {
            Ok(file) => {
                let walked = file.walk(0, |_, _| Ok(()));
                let walked = walked.map_err(OpenError::io(&path_of(dir, ordinal)))?;
                latest = latest.max(walked.range.map(|(_, last)| last));
            }
            Err(error @ OpenError::Io { .. }) => return Err(error),
            Err(_) => {}
        }
    }
    Ok(latest)
}

/// Durably copies the log in `from` to a new log in `to`, starting at segment `first` and stopping
/// at the first damage. Returns the first and last epoch copied.
///
/// # Errors
/// Returns any I/O error.
pub(crate) fn rewrite(
    disk: &Arc<dyn Disk>,
    from: &Path,
    first: u64,
    to: &Path,
    subnet: &[u8; 32],
) -> Result<Option<(u64, u64)>, StoreError> {
    let mut log = CertificateLog::create(disk, to, subnet).map_err(StoreError::io(to))?;
    let mut previous = None;
    salvage_from(disk.as_ref(), from, subnet, first, |epoch, record| {
        let has_items = matches!(record, Logged::Whole(_));
        // A snapshot sync to the very next epoch leaves no gap, but its record lacks items.
        let is_jump = |(last, had_items)| epoch != last + 1 || (had_items && !has_items);
        if previous.replace((epoch, has_items)).is_some_and(is_jump) {
            log.jump(epoch, &record)
        } else {
            log.append(epoch, &record)
        }
    })?;
    log.sync()?;
    disk.sync_dir(to).map_err(StoreError::io(to))?;
    Ok(log.reader().range())
}
