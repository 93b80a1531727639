//! Retention: removes the results of old epochs, and rows that the certificate log has made redundant.

use crate::error::StoreError;
use crate::store::Store;
use crate::tables::schema::{CERTIFICATES, COMMITTEES, COMMITTEES_BY_EPOCH, CUTS, META, MetaKey};
use crate::tables::table::Step;

/// Maximum number of epochs or rows that one pruning step handles.
const PAGE: usize = 256;

impl crate::Reader {
    /// The first epoch whose results retention has not removed; 0 if it has removed none.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn pruned_before(&self) -> Result<u64, StoreError> {
        self.results_from()
    }
}

impl Store {
    /// Sets the number of epochs for which results and snapshots are kept; `None`, the default,
    /// keeps all. The store only records the setting, and its caller does the pruning.
    pub const fn keep_history(&mut self, epochs: Option<u64>) {
        self.history_epochs = epochs;
    }

    /// See [`Store::keep_history`].
    #[must_use]
    pub const fn history_epochs(&self) -> Option<u64> {
        self.history_epochs
    }

    /// Removes the results of a bounded batch of the oldest epochs before `before`, never part of
    /// an epoch. Returns the number of rows plus epochs removed, or 0 if none are left.
    ///
    /// Removed results are no longer served. A results file is deleted once all its epochs are
    /// removed and their committees are in the certificate log.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn prune_history(&mut self, before: u64) -> Result<usize, StoreError> {
        self.write(|store| store.remove_results(before))
    }

    fn remove_results(&mut self, before: u64) -> Result<usize, StoreError> {
        let Some(oldest) = self.reader.results.first_epoch() else { return Ok(0) };
        // Retention must advance through a gap too, because the log's pruning follows it.
        let from = Some(self.reader.results_from()?).filter(|from| *from > 0).unwrap_or(oldest);
        let end = before.min(self.applied.map_or(0, |applied| applied + 1));

        let mut epochs = 0;
        let mut rows = 0;
        let mut step = Step::default();
        for epoch in (from..end).take(PAGE) {
            let count = self.reader.results.record(epoch)?.map_or(0, |record| record.row_count());
            epochs += 1;
            rows += usize::try_from(count).unwrap_or(0);
            step.put(&META, &MetaKey::ResultsFrom, (epoch + 1).to_be_bytes().to_vec());
        }
        self.reader.tables.commit(step)?;

        let files = self.results.files_before(self.reader.needed_results_from()?);
        if !files.is_empty() {
            // Make the pruning durable first, or after a power loss the deletion would look like
            // damage.
            self.reader.tables.flush()?;
        }
        files.into_iter().try_for_each(|first| self.results.remove(first))?;
        Ok(epochs + rows)
    }

    /// Removes from the tables a bounded batch of the oldest cuts, certificates and committees that
    /// are duplicated in compacted log records. Returns the number of rows removed, or 0 if none
    /// are left.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn prune_copies(&mut self) -> Result<usize, StoreError> {
        self.write(|store| {
            let tables = &store.reader.tables;
            let mut step = Step::default();
            let Some((first, _)) = store.reader.certified() else { return Ok(0) };
            let end = store.reader.complete_from().unwrap_or(0);
            // Skip the log's first epoch: if it came from a snapshot, its record may lack the
            // committee.
            let cuts = tables.scan(&CUTS, &[], Some(&first), PAGE)?;
            for (epoch, _) in cuts.into_iter().take_while(|(epoch, _)| *epoch < end) {
                for table in [&CUTS, &CERTIFICATES, &COMMITTEES_BY_EPOCH] {
                    step.remove(table, &epoch);
                }
            }
            let removed = step.len();
            tables.commit(step).map(|()| removed)
        })
    }

    /// Removes a bounded batch of the committees stored with [`Store::put_committee`], except those
    /// in `roots`. [`Reader::committee_of_epoch`](crate::Reader::committee_of_epoch) still finds
    /// them.
    ///
    /// # Errors
    /// Returns any database error.
    pub fn prune_committees(&mut self, roots: &[[u8; 32]]) -> Result<(), StoreError> {
        self.write(|store| {
            let tables = &store.reader.tables;
            let mut step = Step::default();
            for (root, _) in tables.scan(&COMMITTEES, &[], None, PAGE)? {
                if !roots.contains(&root) {
                    step.remove(&COMMITTEES, &root);
                }
            }
            tables.commit(step)
        })
    }
}
