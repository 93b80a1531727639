//! Initialises a store from the state after a given epoch instead of genesis.

use crate::{
    certificate_log::Logged,
    error::StoreError,
    schema::{CERTIFICATES, COMMITTEES_BY_EPOCH, CUTS, EPOCHS, STATE, StateKey},
    store::{EpochCommit, StateChange, Store},
    table::Step,
};

impl Store {
    /// Writes the state after an epoch without those before it, durably: a node that joins by a snapshot, or rebuilds
    /// its tables from one. `commit.state` holds every ledger row, and replaces genesis. `commit.bundle` begins the certificate
    /// log as a record without items, unless the log has this epoch; then the caller has compared the two.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] if an epoch was certified here already; [`StoreError::TooLarge`]; what disk and database say.
    pub fn commit_snapshot(&mut self, mut commit: EpochCommit) -> Result<(), StoreError> {
        self.write(|store| {
            let epoch = commit.epoch;
            store.may_begin_with(epoch)?;
            let mut state = store.without_state()?;
            state.append(&mut commit.state);
            commit.state = state;
            let cut = Logged::Cut(std::mem::take(&mut commit.bundle));
            store.apply(commit, Some(cut).filter(|_| !store.is_logged(epoch)))
        })
    }

    /// Puts back what the log still says about an epoch before the first whose step will be in the tables: for a store
    /// whose tables are made again from a snapshot. Durable with [`Store::commit_snapshot`], which comes last.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] if an epoch was certified here already; [`StoreError::TooLarge`]; what the database says.
    pub fn restore_cut(
        &mut self,
        epoch: u64,
        cut: Vec<u8>,
        certificate: Vec<u8>,
        committee: Option<Vec<u8>>,
    ) -> Result<(), StoreError> {
        self.write(|store| {
            store.may_begin_with(epoch)?;
            let mut step = Step::default();
            step.put(&CUTS, &epoch, cut);
            if epoch > 0 {
                step.put(&CERTIFICATES, &epoch, certificate);
            }
            step.put(&EPOCHS, &epoch, 0_u32.to_be_bytes().to_vec());
            if let Some(committee) = committee {
                step.put(&COMMITTEES_BY_EPOCH, &epoch, committee);
            }
            store.reader.tables.commit(step)
        })
    }

    /// A node that was started and has certified nothing has genesis in its tables, and may still begin with a snapshot.
    fn may_begin_with(&self, epoch: u64) -> Result<(), StoreError> {
        match self.applied {
            None => Ok(()),
            Some(0) if self.log.last().is_none() => Ok(()),
            Some(applied) => {
                Err(StoreError::OutOfOrder { epoch, expected: applied.saturating_add(1) })
            }
        }
    }

    /// The changes that remove every ledger row.
    fn without_state(&self) -> Result<Vec<StateChange>, StoreError> {
        let mut changes = Vec::new();
        self.reader.tables.walk(&STATE, |StateKey { table, key }, _| {
            changes.push(StateChange { table: *table, key: key.clone(), value: None });
            Ok(())
        })?;
        Ok(changes)
    }
}
