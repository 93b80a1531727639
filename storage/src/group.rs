//! Group commit: stores consecutive epochs with one sync of the log and one of the tables.

use crate::{
    backend::BATCH_OPERATIONS_MAX,
    certificate_log::{BUNDLE_BYTES_MAX, Logged},
    error::StoreError,
    schema::{META, MetaKey},
    store::{EpochCommit, Store},
    table::Step,
};

/// The most epochs in one group, and so the most that a crash leaves to be executed again.
pub const GROUP_EPOCHS_MAX: usize = 64;

impl Store {
    /// Writes consecutive epochs durably, as [`Store::commit_epoch`] would one by one. After a crash
    /// the store ends with any one of them, or before them.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] unless they follow the last epoch of both the tables and the log;
    /// [`StoreError::TooLarge`]; what disk and database say.
    pub fn commit_epochs(&mut self, mut commits: Vec<EpochCommit>) -> Result<(), StoreError> {
        self.write(|store| {
            store.check_group(&commits)?;
            if !store.grouping {
                // Tells the next start that a gap in the log's unapplied records is no damage.
                let mut step = Step::default();
                step.put(&META, &MetaKey::Grouping, Vec::new());
                store.reader.tables.commit(step)?;
                store.reader.tables.flush()?;
                store.grouping = true;
            }
            for commit in &mut commits {
                store
                    .log
                    .append(commit.epoch, &Logged::Whole(std::mem::take(&mut commit.bundle)))?;
            }
            store.log.sync()?;
            store.apply_group(commits)?;
            store.reader.tables.flush()
        })
    }

    fn check_group(&self, commits: &[EpochCommit]) -> Result<(), StoreError> {
        if commits.len() > GROUP_EPOCHS_MAX {
            let (what, bytes) = ("a group of epochs", commits.len());
            return Err(StoreError::TooLarge { what, bytes, max: GROUP_EPOCHS_MAX });
        }
        let next = self.applied.map_or(0, |applied| applied + 1);
        for (expected, EpochCommit { epoch, bundle, .. }) in (next..).zip(commits) {
            if *epoch != expected || self.is_logged(*epoch) {
                return Err(StoreError::OutOfOrder { epoch: *epoch, expected });
            }
            if bundle.len() > BUNDLE_BYTES_MAX {
                let (what, bytes) = ("an epoch bundle", bundle.len());
                return Err(StoreError::TooLarge { what, bytes, max: BUNDLE_BYTES_MAX });
            }
        }
        Ok(())
    }

    /// Several epochs share a step while it stays one batch, so a ledger row that changes in each of
    /// them is written once.
    fn apply_group(&mut self, commits: Vec<EpochCommit>) -> Result<(), StoreError> {
        let (mut step, mut commits) = (Step::default(), commits.into_iter().peekable());
        while let Some(commit) = commits.next() {
            let epoch = commit.epoch;
            self.add_to_step(&mut step, commit)?;
            if commits.peek().is_none_or(|next| step.len() + rows(next) > BATCH_OPERATIONS_MAX) {
                self.reader.tables.commit(std::mem::take(&mut step))?;
                self.applied = Some(epoch);
            }
        }
        Ok(())
    }
}

/// An estimate of the rows that an epoch changes.
const fn rows(commit: &EpochCommit) -> usize {
    commit.state.len() + commit.results.len() + 2 * commit.items.len() + 16
}
