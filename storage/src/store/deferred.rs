//! Lets a caller put off the writes of a decision that recovery can repeat.

use crate::{
    error::StoreError,
    store::{EpochCommit, Store},
};

impl Store {
    /// Like [`Store::commit_epoch`], but the tables are durable only after [`Store::flush`]. Until then,
    /// recovery replays the epoch from the certificate log.
    ///
    /// # Errors
    /// As [`Store::commit_epoch`].
    pub fn commit_unflushed(&mut self, commit: EpochCommit) -> Result<(), StoreError> {
        self.defers_flush = true;
        let outcome = self.commit_epoch(commit);
        self.defers_flush = false;
        outcome
    }

    /// Whether the agreement log of the height before `epoch` is open. A restart then signs as soon as
    /// it would with the log of `epoch`.
    #[must_use]
    pub fn has_log_before(&self, epoch: u64) -> bool {
        self.mute_through.is_none()
            && self.watermark.is_some()
            && self.agreement.as_ref().is_some_and(|log| log.epoch() + 1 == epoch)
    }
}
