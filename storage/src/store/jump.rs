//! Continues a store at the snapshot of a later epoch, keeping everything that it has.
//!
//! ```text
//!  snapshot file ► log record (the commit point) ► results record ► tables
//!                  begin_jump                      Store::commit_snapshot
//! ```
//!
//! The slashing-protection data is not touched. Skipped epochs read as `None`.

use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use super::open::from_store;
use super::reader::Reader;
use crate::error::{OpenError, StoreError};
use crate::files::disk::{Disk, ReadOnlyDisk};
use crate::history::backfill::Backfill;
use crate::history::certificate_log::{
    CertificateLog, FORMAT, FORMAT_PRUNED, FORMAT_WITH_JUMPS, Logged, OpenOptions, SEGMENT_EPOCHS,
};
use crate::store::{Paths, Store};

impl Store {
    /// Durably continues the certificate log with the encoded `CertifiedCut` of a later epoch, whose
    /// snapshot must be stored. [`Store::commit_snapshot`] then replaces the ledger, in this process or
    /// the next.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] unless `epoch` is after the log's last, or an I/O error.
    pub fn begin_jump(&mut self, epoch: u64, certified: Vec<u8>) -> Result<(), StoreError> {
        self.write(|store| store.log.jump(epoch, &Logged::Cut(certified)))
    }
}

impl Reader {
    /// The epoch of a snapshot that the log has reached and the tables have not.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn unfinished_jump(&self) -> Result<Option<u64>, StoreError> {
        let Some(((_, last), applied)) = self.certified().zip(self.applied()?) else {
            return Ok(None);
        };
        Ok((applied < last && self.complete_from() > Some(last)).then_some(last))
    }

    /// The runs of consecutive epochs whose cuts are stored, oldest first. A snapshot sync or damage
    /// starts one, until the gap is filled.
    #[must_use]
    pub fn runs(&self) -> Vec<RangeInclusive<u64>> {
        self.backfill.merge(self.certificates.runs())
    }

    /// The first epoch from which the log would have all items, had no record been damaged.
    #[must_use]
    pub fn items_logged_from(&self) -> Option<u64> {
        self.certificates.whole_from()
    }

    /// The epochs from the first that still has items to the last snapshot sync's, if that snapshot
    /// sync is later.
    #[must_use]
    pub fn items_before_jump(&self) -> Option<RangeInclusive<u64>> {
        let first = self.certificates.uncompacted_from()?;
        let jumped = self.certificates.whole_from()?.checked_sub(1)?;
        (first < jumped).then_some(first..=jumped)
    }
}

/// The log's format, and the gaps between the [runs](Reader::runs) of a data directory that a node may be using.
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

impl Reader {
    /// The epochs that snapshot syncs have skipped, oldest first. A snapshot sync to the very next
    /// epoch leaves an empty range.
    #[must_use]
    pub fn gaps(&self) -> Vec<RangeInclusive<u64>> {
        between(&self.certificates.runs())
    }
}

fn between(runs: &[RangeInclusive<u64>]) -> Vec<RangeInclusive<u64>> {
    let pairs = runs.iter().zip(runs.iter().skip(1));
    pairs.map(|(before, after)| before.end() + 1..=after.start() - 1).collect()
}

impl Reader {
    /// The first epoch from which the log has every cut through `epoch`; `None` if it lacks `epoch`.
    #[must_use]
    pub fn run_start(&self, epoch: u64) -> Option<u64> {
        self.runs().iter().find(|run| run.contains(&epoch)).map(|run| *run.start())
    }
}
