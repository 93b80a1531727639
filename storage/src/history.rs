//! Retention: removes old epochs from the tables, so that the database stops growing.
//!
//! Results are lost. Cuts, certificates and committees are removed only where the certificate log
//! has all three, and the [`Reader`](crate::Reader) then finds them there.

use crate::{
    backend::BATCH_OPERATIONS_MAX,
    error::StoreError,
    schema::{CERTIFICATES, COMMITTEES, COMMITTEES_BY_EPOCH, CUTS, EPOCHS, META, MetaKey, RESULTS},
    store::Store,
    table::Step,
};

/// Epochs that one step handles at most.
const PAGE: usize = 256;

impl Store {
    /// Sets for how many epochs results and snapshots are kept; `None`, the default, keeps all. The
    /// writer of the store acts on it.
    pub const fn keep_history(&mut self, epochs: Option<u64>) {
        self.history_epochs = epochs;
    }

    /// See [`Store::keep_history`].
    #[must_use]
    pub const fn history_epochs(&self) -> Option<u64> {
        self.history_epochs
    }

    /// Removes the results of some of the oldest epochs before `before`, each as a whole. Returns the
    /// number of rows removed; 0 if none is left.
    ///
    /// # Errors
    /// What the database says.
    pub fn prune_history(&mut self, before: u64) -> Result<usize, StoreError> {
        self.write(|store| {
            let (tables, mut step) = (&store.reader.tables, Step::default());
            // Genesis stays.
            let after = store.reader.results_from()?.saturating_sub(1);
            let epochs = tables.scan(&EPOCHS, &[], Some(&after), PAGE)?;
            for (epoch, _) in epochs.into_iter().take_while(|(epoch, _)| *epoch < before) {
                let rows = tables.scan(&RESULTS, &epoch.to_be_bytes(), None, usize::MAX)?;
                if step.len() > 0 && step.len() + rows.len() + 1 > BATCH_OPERATIONS_MAX {
                    break;
                }
                rows.iter().for_each(|(key, _)| step.remove(&RESULTS, key));
                step.remove(&EPOCHS, &epoch);
                step.put(&META, &MetaKey::ResultsFrom, (epoch + 1).to_be_bytes().to_vec());
            }
            let removed = step.len().saturating_sub(1);
            tables.commit(step).map(|()| removed)
        })
    }

    /// Removes some of the oldest cuts, certificates and committees that the log has without items.
    /// Returns the number of rows removed; 0 if none is left.
    ///
    /// # Errors
    /// What the database says.
    pub fn prune_copies(&mut self) -> Result<usize, StoreError> {
        self.write(|store| {
            let (tables, mut step) = (&store.reader.tables, Step::default());
            let Some((first, _)) = store.reader.certified() else { return Ok(0) };
            let end = store.reader.complete_from().unwrap_or(0);
            // The first record may have come with a snapshot, and lack its committee.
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

    /// Removes some of the committees kept by [`Store::put_committee`], except those of `roots`.
    /// [`Reader::committee_of_epoch`](crate::Reader::committee_of_epoch) still finds them.
    ///
    /// # Errors
    /// What the database says.
    pub fn prune_committees(&mut self, roots: &[[u8; 32]]) -> Result<(), StoreError> {
        self.write(|store| {
            let (tables, mut step) = (&store.reader.tables, Step::default());
            let kept = tables.scan(&COMMITTEES, &[], None, PAGE)?.into_iter().map(|(root, _)| root);
            kept.filter(|root| !roots.contains(root))
                .for_each(|root| step.remove(&COMMITTEES, &root));
            tables.commit(step)
        })
    }
}
