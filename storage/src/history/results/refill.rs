//! Drops damaged results from their file, and adds those that peers supply for past epochs.

use std::ops::RangeInclusive;
use std::path::Path;

use super::record::Head;
use super::{Index, Record, ResultFiles, ResultWriter, Stored};
use crate::error::StoreError;
use crate::files::disk::write_atomic;
use crate::history::epoch_set::EpochSet;
use crate::store::reader::{Reader, ResultRow};
use crate::tables::schema::{META, MetaKey};
use crate::tables::table::Step;

impl ResultFiles {
    /// Rewrites a file of a closed store with only its intact records.
    pub(crate) fn salvage(&self, path: &Path) -> Result<(), StoreError> {
        let disk = self.0.disk.as_ref();
        let subnet = &self.0.subnet;
        let file = disk.open_to_read(path).map_err(StoreError::io(path))?;
        let index = Index::read(file.as_ref(), subnet).map_err(StoreError::io(path))?;

        let mut bytes = Vec::new();
        for (epoch, offset) in index.offsets {
            let head = Head::read(file.as_ref(), subnet, offset).map_err(StoreError::io(path))?;
            let Some(head) = head else { continue };
            let stored = Stored { file: file.clone(), first: 0, path: path.into(), head };
            if stored.is_intact()? {
                let committee = stored.next_committee()?.unwrap_or_default();
                let record = Record::new(epoch, stored.prefix(), committee, stored.rows()?)?;
                bytes.extend(record.encode(subnet, bytes.len() as u64));
            }
        }

        let written = write_atomic(disk, path, &bytes, |_| Ok(()));
        written.and_then(|_| disk.sync_dir(&self.0.dir)).map_err(StoreError::io(path))
    }
}

impl Reader {
    /// Those of `epochs` for which the store serves no result rows. Only the records' heads are read.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn missing_results(&self, epochs: RangeInclusive<u64>) -> Result<EpochSet, StoreError> {
        let kept_from = self.results_from()?;
        let mut missing = EpochSet::default();
        let mut record = None;
        for epoch in epochs {
            record = self.results.next_record(record, epoch)?;
            if epoch < kept_from || record.as_ref().is_none_or(|record| record.row_count() == 0) {
                missing.insert(epoch..=epoch);
            }
        }
        Ok(missing)
    }

    /// Durably stores the verified results of applied epochs, from any thread. Only an archive takes
    /// back epochs that retention had removed.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn refill_results(
        &self,
        results: Vec<(u64, Vec<ResultRow>)>,
        is_archive: bool,
    ) -> Result<(), StoreError> {
        // Appends hold the lock of the file's index, so this writer can work beside the store's.
        let mut writer = ResultWriter::new(self.results.clone(), self.segment_epochs()).refilling();
        let kept_from = self.results_from()?;
        let mut first = kept_from;
        for (epoch, rows) in results {
            if is_archive || epoch >= kept_from {
                let prefix = self.results.record(epoch)?.and_then(|record| record.prefix());
                let committee = self.committee_of_epoch(epoch + 1)?.unwrap_or_default();
                writer.put(&Record::new(epoch, prefix, committee, rows)?)?;
                first = first.min(epoch);
            }
        }

        // From `first` on, an epoch of the log without a record would count as damage.
        for epoch in first.max(self.certified().map_or(0, |(first, _)| first))..kept_from {
            if self.results.record(epoch)?.is_none() {
                writer.put(&Record::new(epoch, None, Vec::new(), Vec::new())?)?;
            }
        }
        writer.sync()?;

        if first < kept_from {
            let mut step = Step::default();
            step.put(&META, &MetaKey::ResultsFrom, first.to_be_bytes().to_vec());
            self.tables.commit(step)?;
            self.tables.flush()?;
        }
        Ok(())
    }
}
