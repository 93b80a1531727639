//! Decides how much history a node keeps, and removes the rest. See `docs/spec/storage.md`.

use std::ops::Range;

use ganglion_storage::{Recovered as Found, Store, StoreError};

use crate::restart::is_fresh;

/// Epochs of history that a new node keeps.
pub const HISTORY_EPOCHS: u64 = 10_000;
/// Name of the node-local value that marks a data directory as created with retention enabled.
pub(crate) const LOCAL_MARK: &str = "retention";
/// Epochs between pruning runs. Each run lists the snapshots, however little it removes.
const PRUNE_EVERY: u64 = 16;
/// Pruning budget in rows per elapsed epoch: twice the growth of the largest subnet, so that a
/// backlog shrinks.
const ROWS_PER_EPOCH: usize = 8_192;

/// The number of epochs of history to keep if the operator has not configured one. It is limited
/// for a new data directory, and unlimited (`None`) for one that predates retention.
///
/// # Errors
/// Returns any error from the store.
pub fn default_history(store: &mut Store, found: &Found) -> Result<Option<u64>, StoreError> {
    let is_marked = store.reader().local(LOCAL_MARK)?.is_some();
    let is_new = is_new(found);
    if is_new && !is_marked {
        store.put_local(LOCAL_MARK, &[])?;
    }
    Ok((is_new || is_marked).then_some(HISTORY_EPOCHS))
}

pub(crate) fn is_new(found: &Found) -> bool {
    // A directory whose log was quarantined also looks fresh, but its watermark has advanced.
    is_fresh(found) && found.watermark.is_some_and(|watermark| watermark.epoch == 0)
}

/// Applies the store's history setting after the epochs in `stored` were committed. Epochs from
/// `items_from` on keep their items, and therefore also their results.
pub(crate) fn prune(
    store: &mut Store,
    stored: Range<u64>,
    items_from: u64,
) -> Result<(), StoreError> {
    let is_due = stored.start.next_multiple_of(PRUNE_EVERY) < stored.end;
    if !is_due {
        return Ok(());
    }
    let Some(kept) = store.history_epochs() else { return Ok(()) };

    let before = stored.end.saturating_sub(kept).min(items_from);
    let mut budget = ROWS_PER_EPOCH.saturating_mul(stored.clone().count().max(16));
    while budget > 0 {
        match store.prune_history(before)? + store.prune_copies()? {
            0 => break,
            rows => budget = budget.saturating_sub(rows),
        }
    }

    let mut roots = Vec::new();
    for epoch in stored.end.saturating_sub(2)..stored.end {
        if let Ok(Some(cut)) = crate::eras::stored_cut(store.reader(), epoch) {
            roots.push(*cut.next_committee_root.as_bytes());
        }
    }
    store.prune_committees(&roots)?;

    // Keep the snapshots that a rebuild can start from: those after which the log has all items.
    let needed = store.reader().complete_from().unwrap_or(0).saturating_sub(1);
    store.reader().snapshots().remove_before(before.min(needed))
}
