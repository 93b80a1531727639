//! Lets a caller put off the writes of a decision that recovery can repeat.

use crate::{
    error::StoreError,
    store::{EpochCommit, Store},
};

/// Like [`Store::commit_epoch`], but the tables are durable only after [`flush_tables`]. Until then,
/// recovery replays the epoch from the certificate log.
///
/// # Errors
/// As [`Store::commit_epoch`].
pub fn commit_unflushed(store: &mut Store, commit: EpochCommit) -> Result<(), StoreError> {
    store.defers_flush = true;
    let outcome = store.commit_epoch(commit);
    store.defers_flush = false;
    outcome
}

/// Completes [`commit_unflushed`].
///
/// # Errors
/// Returns any I/O or database error.
pub fn flush_tables(store: &mut Store) -> Result<(), StoreError> {
    store.write(Store::flush_tables)
}

/// Whether the agreement log of the height before `epoch` is open. A restart then signs as soon as
/// it would with the log of `epoch`.
#[must_use]
pub fn has_log_before(store: &Store, epoch: u64) -> bool {
    store.mute_through.is_none()
        && store.watermark.is_some()
        && store.agreement.as_ref().is_some_and(|log| log.epoch() + 1 == epoch)
}
