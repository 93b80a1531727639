//! Group commit: stores consecutive epochs with one sync each of the log, the results and the tables.

use crate::error::StoreError;
use crate::history::certificate_log::{BUNDLE_BYTES_MAX, Logged};
use crate::store::{EpochCommit, Store};
use crate::tables::schema::{META, MetaKey};
use crate::tables::table::Step;

/// Maximum number of epochs in one group, and hence the most that a crash leaves to be replayed.
pub const GROUP_EPOCHS_MAX: usize = 64;

impl Store {
    /// Durably writes consecutive epochs, with the same result as calling [`Store::commit_epoch`]
    /// for each. After a crash the log may contain any prefix of them. The tables apply all of them
    /// in one step, so a ledger row that changes in every epoch is written only once.
    ///
    /// # Errors
    /// [`StoreError::OutOfOrder`] unless the epochs follow the last one of both the tables and the
    /// log, [`StoreError::TooLarge`] if the group or a value exceeds its limit, or an I/O or
    /// database error.
    pub fn commit_epochs(&mut self, commits: Vec<EpochCommit>) -> Result<(), StoreError> {
        self.write(|store| {
            store.check_group(&commits)?;
            let Some(last) = commits.last().map(|commit| commit.epoch) else { return Ok(()) };

            let mut step = Step::default();
            let mut epochs = Vec::with_capacity(commits.len());
            for mut commit in commits {
                let epoch = commit.epoch;
                let logged = Logged::Whole(std::mem::take(&mut commit.bundle));
                epochs.push((epoch, store.add_to_step(&mut step, commit, &logged)?, logged));
            }

            if !store.grouping {
                // This flag makes recovery treat a gap among unapplied log records as a torn tail,
                // not damage.
                let mut step = Step::default();
                step.put(&META, &MetaKey::Grouping, Vec::new());
                store.reader.tables.commit(step)?;
                store.reader.tables.flush()?;
                store.grouping = true;
            }

            // Each part is durable before the next is written: recovery replays the log, and sled
            // may write the step out at any time.
            for (epoch, _, logged) in &epochs {
                store.log.append(*epoch, logged)?;
            }
            store.log.sync()?;
            for (_, record, _) in &epochs {
                store.results.put(record)?;
            }
            store.results.sync()?;

            store.reader.tables.commit(step)?;
            store.applied = Some(last);
            store.flush_tables()
        })
    }

    fn check_group(&self, commits: &[EpochCommit]) -> Result<(), StoreError> {
        if commits.len() > GROUP_EPOCHS_MAX {
            return Err(StoreError::TooLarge {
                what: "a group of epochs",
                bytes: commits.len(),
                max: GROUP_EPOCHS_MAX,
            });
        }

        let next = self.applied.map_or(0, |applied| applied + 1);
        for (expected, EpochCommit { epoch, bundle, .. }) in (next..).zip(commits) {
            if *epoch != expected || self.is_logged(*epoch) {
                return Err(StoreError::OutOfOrder { epoch: *epoch, expected });
            }
            if bundle.len() > BUNDLE_BYTES_MAX {
                return Err(StoreError::TooLarge {
                    what: "an epoch bundle",
                    bytes: bundle.len(),
                    max: BUNDLE_BYTES_MAX,
                });
            }
        }
        Ok(())
    }
}
