//! Keeps the tables rebuildable after a repair has left epochs without their items.

use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_storage::{Logged, Reader, StoreError};
use ganglion_types::{Canonical as _, Certificate, Manifest, limits};

use crate::eras::stored_cut;
use crate::restart::logged_snapshot;
use crate::snapshots::{self, BadSnapshot};

/// Whether the log has all items since genesis, or since a valid snapshot.
///
/// # Errors
/// Returns any error from the store.
pub fn can_rebuild(reader: &Reader, manifest: &Arc<Manifest>) -> Result<bool, StoreError> {
    let from = reader.complete_from().unwrap_or(1);
    for epoch in reader.snapshots().epochs()?.into_iter().rev() {
        if epoch.saturating_add(1) >= from && logged_snapshot(reader, manifest, epoch)?.is_some() {
            return Ok(true);
        }
    }
    Ok(from <= 1)
}

/// Takes a snapshot of `state`, the store's last, unless the tables [`can_rebuild`] without it.
///
/// # Errors
/// Fails if the snapshot cannot be made or written.
pub fn ensure_rebuildable(reader: &Reader, state: &State) -> Result<(), BadSnapshot> {
    if can_rebuild(reader, state.manifest())? {
        return Ok(());
    }
    let epoch = state.epoch().get();
    let (cut, certificate) =
        stored_cut(reader, epoch)?.zip(reader.certificate(epoch)?).ok_or(BadSnapshot::OtherCut)?;
    let certificate = Certificate::from_bytes(&certificate, limits::AGREEMENT_BYTES)?;
    Ok(reader.snapshots().write(epoch, &snapshots::make(state, &cut, &certificate)?)?)
}

/// Takes the cuts that the log has lost from the snapshots of those epochs, so that a rebuild can
/// start there.
///
/// # Errors
/// Returns any error from the store.
pub fn restore_snapshot_cuts(reader: &Reader, manifest: &Arc<Manifest>) -> Result<(), StoreError> {
    for epoch in reader.snapshots().epochs()? {
        if reader.logged(epoch)?.is_none()
            && let Some(next) =
                reader.logged(epoch.saturating_add(1))?.as_ref().and_then(snapshots::cut_of)
            && let Some(parts) = reader.snapshots().parts(epoch)?
            && let Ok(loaded) = snapshots::load(&parts, manifest)
            && loaded.cut.id() == next.prev
        {
            reader.backfill().put(&[(epoch, Logged::Cut(snapshots::commit_of(&loaded).bundle))])?;
        }
    }
    Ok(())
}

/// The epoch of the last snapshot sync or loss of items, before which a rebuild may be possible; 0
/// if there is none.
#[must_use]
pub fn last_break(reader: &Reader) -> u64 {
    let loss = reader.backfill().lost();
    let loss = reader
        .backfill()
        .lost_items()
        .ranges()
        .last()
        .and_then(|lost| loss.range_of(*lost.start()));
    loss.into_iter().chain(reader.gaps().last()).map(|range| *range.start()).max().unwrap_or(0)
}
