//! Continues a store at the snapshot of a later epoch, keeping everything that it has.
//!
//! ```text
//!  snapshot file ► log record (the commit point) ► results record ► tables
//!                  begin_jump                      Store::commit_snapshot
//! ```
//!
//! The slashing-protection data is not touched. Skipped epochs read as `None`.

use std::{ops::RangeInclusive, path::Path, sync::Arc};

use crate::{
    backfill::Backfill,
    certificate_log::{
        CertificateLog, FORMAT, FORMAT_PRUNED, FORMAT_WITH_JUMPS, Logged, OpenOptions,
        SEGMENT_EPOCHS,
    },
    disk::{Disk, ReadOnlyDisk},
    error::{OpenError, StoreError},
    open::from_store,
    reader::Reader,
    store::{Paths, Store},
};

/// Durably continues the certificate log with the encoded `CertifiedCut` of a later epoch, whose
/// snapshot must be stored. [`Store::commit_snapshot`] then replaces the ledger, in this process or
/// the next.
///
/// # Errors
/// [`StoreError::OutOfOrder`] unless `epoch` is after the log's last, or an I/O error.
pub fn begin_jump(store: &mut Store, epoch: u64, certified: Vec<u8>) -> Result<(), StoreError> {
    store.write(|store| store.log.jump(epoch, &Logged::Cut(certified)))
}

/// The epoch of a snapshot that the log has reached and the tables have not.
///
/// # Errors
/// Returns any database error.
pub fn unfinished_jump(reader: &Reader) -> Result<Option<u64>, StoreError> {
    let Some(((_, last), applied)) = reader.certified().zip(reader.applied()?) else {
        return Ok(None);
    };
    Ok((applied < last && reader.complete_from() > Some(last)).then_some(last))
}

/// The runs of consecutive epochs whose cuts are stored, oldest first. A snapshot sync or damage
/// starts one, until the gap is filled.
#[must_use]
pub fn runs(reader: &Reader) -> Vec<RangeInclusive<u64>> {
    reader.backfill.merge(reader.certificates.runs())
}

/// The first epoch from which the log would have all items, had no record been damaged.
#[must_use]
pub fn items_logged_from(reader: &Reader) -> Option<u64> {
    reader.certificates.whole_from()
}

/// The epochs from the first that still has items to the last snapshot sync's, if that snapshot
/// sync is later.
#[must_use]
pub fn items_before_jump(reader: &Reader) -> Option<RangeInclusive<u64>> {
    let first = reader.certificates.uncompacted_from()?;
    let jumped = reader.certificates.whole_from()?.checked_sub(1)?;
    (first < jumped).then_some(first..=jumped)
}

/// The log's format, and the gaps between the [`runs`] of a data directory that a node may be using.
///
/// # Errors
/// Fails if the certificate log cannot be opened.
pub fn inspect_gaps(
    dir: &Path,
    subnet: &[u8; 32],
) -> Result<(u32, Vec<RangeInclusive<u64>>), OpenError> {
    let disk: Arc<dyn Disk> = Arc::new(ReadOnlyDisk);
    let options = OpenOptions { quick: true, ..OpenOptions::default() };
    let log = CertificateLog::open_with(&disk, dir, subnet, SEGMENT_EPOCHS, options)?;
    let logged = log.reader().runs();
    let has_jumped = logged.len() > 1;
    let backfill = Backfill::open(&Paths::new(disk, dir, *subnet));
    let gaps = between(&backfill.map_err(|error| from_store(dir, error))?.merge(logged));
    if log.reader().is_pruned() {
        return Ok((FORMAT_PRUNED, gaps));
    }
    Ok((if has_jumped { FORMAT_WITH_JUMPS } else { FORMAT }, gaps))
}

/// The epochs that snapshot syncs have skipped, oldest first. A snapshot sync to the very next
/// epoch leaves an empty range.
#[must_use]
pub fn gaps(reader: &Reader) -> Vec<RangeInclusive<u64>> {
    between(&reader.certificates.runs())
}

fn between(runs: &[RangeInclusive<u64>]) -> Vec<RangeInclusive<u64>> {
    let pairs = runs.iter().zip(runs.iter().skip(1));
    pairs.map(|(before, after)| before.end() + 1..=after.start() - 1).collect()
}

/// The first epoch from which the log has every cut through `epoch`; `None` if it lacks `epoch`.
#[must_use]
pub fn run_start(reader: &Reader, epoch: u64) -> Option<u64> {
    runs(reader).iter().find(|run| run.contains(&epoch)).map(|run| *run.start())
}
