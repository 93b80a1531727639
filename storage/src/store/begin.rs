//! Initialises a store from the state after a given epoch instead of genesis.

use crate::error::StoreError;
use crate::history::bundle::Parts;
use crate::history::certificate_log::Logged;
use crate::history::results::Record;
use crate::store::{EpochCommit, StateChange, Store};
use crate::tables::schema::{
    CERTIFICATES, COMMITTEES_BY_EPOCH, CUTS, META, MetaKey, STATE, StateKey,
};
use crate::tables::table::Step;

impl Store {
    /// Durably writes the state after an epoch without the preceding epochs. A node calls this when
    /// it joins from a snapshot, skips ahead to one or rebuilds its tables from one.
    ///
    /// `commit.state` contains every ledger row and replaces the genesis state. `commit.bundle`
    /// becomes the first record of the certificate log, without items. If the log already has this
    /// epoch, `commit.bundle` is ignored and the caller must have compared the two.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] if the store has already applied a certified epoch,
    /// [`StoreError::TooLarge`] if a value exceeds its limit, or an I/O or database error.
    pub fn commit_snapshot(&mut self, mut commit: EpochCommit) -> Result<(), StoreError> {
        self.write(|store| {
            let epoch = commit.epoch;
            store.check_can_begin(epoch)?;
            let mut state = store.clear_state_changes()?;
            state.append(&mut commit.state);
            commit.state = state;

            let mut step = Step::default();
            // The results files outlive the tables, so the oldest one shows how far retention has
            // pruned.
            let kept_from =
                store.reader.results.first_epoch().map_or(epoch, |first| first.min(epoch));
            if store.applied.is_none() && store.log.first().is_some_and(|first| first < kept_from) {
                tracing::info!(epoch = kept_from, "the stored results begin with this epoch");
                step.put(&META, &MetaKey::ResultsFrom, kept_from.to_be_bytes().to_vec());
            }

            let logged = Logged::Cut(match store.reader.logged(epoch)? {
                Some(Logged::Whole(bytes) | Logged::Cut(bytes)) => bytes,
                None => std::mem::take(&mut commit.bundle),
            });
            store.apply(step, commit, &logged)
        })
    }

    /// Restores the cut, certificate and committee of an epoch up to the snapshot from which the
    /// tables are being built. Intact results of the epoch are kept. The changes become durable
    /// with the final call to [`Store::commit_snapshot`].
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] if the store has already applied a certified epoch,
    /// [`StoreError::TooLarge`] if a value exceeds its limit, or an I/O or database error.
    pub fn restore_cut(
        &mut self,
        epoch: u64,
        cut: Vec<u8>,
        certificate: Vec<u8>,
        committee: Option<Vec<u8>>,
    ) -> Result<(), StoreError> {
        self.write(|store| {
            store.check_can_begin(epoch)?;
            let logged = store.reader.logged(epoch)?;
            let parts = logged.as_ref().map(Logged::bytes);
            let parts = parts.and_then(|bytes| Parts::matching(bytes, &cut, &certificate));

            let is_pruned = logged.is_some() && epoch < store.results_kept_from();
            if epoch > 0 && !is_pruned && !store.reader.has_intact_results(epoch)? {
                if logged.is_some() {
                    tracing::warn!(epoch, "the results of an epoch without items are missing");
                }
                let prefix = parts.and_then(|parts| parts.prefix());
                store.results.put(&Record::new(epoch, prefix, Vec::new(), Vec::new())?)?;
            }

            let mut step = Step::default();
            if parts.is_none() {
                step.put(&CUTS, &epoch, cut);
                if epoch > 0 {
                    step.put(&CERTIFICATES, &epoch, certificate);
                }
            }

            let is_cut = matches!(logged, Some(Logged::Cut(_)));
            let in_log = if is_cut { parts.and_then(Parts::committee) } else { None };
            if let Some(committee) = committee.filter(|members| Some(&**members) != in_log) {
                step.put(&COMMITTEES_BY_EPOCH, &epoch, committee);
            }
            store.reader.tables.commit(step)
        })
    }

    /// The first epoch whose results file retention cannot have deleted.
    fn results_kept_from(&self) -> u64 {
        let needed = self.reader.complete_from().unwrap_or(0).saturating_sub(1);
        self.results.file_start(needed).min(self.reader.results.first_epoch().unwrap_or(u64::MAX))
    }

    /// Checks that the store can still start from a snapshot. That includes a store that has only
    /// genesis, which a node writes at its first start, and one that is syncing from the snapshot
    /// of `epoch`.
    fn check_can_begin(&self, epoch: u64) -> Result<(), StoreError> {
        match self.applied {
            None => Ok(()),
            Some(0) if self.log.last().is_none() => Ok(()),
            Some(_) if self.reader.unfinished_jump()? == Some(epoch) => Ok(()),
            Some(applied) => {
                Err(StoreError::OutOfOrder { epoch, expected: applied.saturating_add(1) })
            }
        }
    }

    /// The changes that remove every ledger row.
    fn clear_state_changes(&self) -> Result<Vec<StateChange>, StoreError> {
        let mut changes = Vec::new();
        self.reader.tables.walk(&STATE, |StateKey { table, key }, _| {
            changes.push(StateChange { table: *table, key: key.clone(), value: None });
            Ok(())
        })?;
        Ok(changes)
    }
}
