//! Decides which segments of the certificate log are deleted (`docs/spec/history.md`, section 4).

use std::path::Path;

use ganglion_consensus::ledger::State;
use ganglion_storage::history::certificate_log::inspect_pruned;
use ganglion_storage::{Reader, Recovered, Store, StoreError, write_local};
use ganglion_types::Manifest;
use ganglion_types::extensions::Rules;

use crate::eras::keep_epoch_rows;
use crate::history::{LOCAL_MARK, is_new};
use crate::milestones::{Chooser, MILESTONE_EPOCHS};

/// What a node that prunes its log must keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pruning {
    /// The setting `history_epochs`.
    pub history_epochs: u64,
    /// The last anchored epoch, if the node anchors.
    pub anchored: Option<u64>,
}

/// Stores the milestones that are due, and then deletes the log that `pruning` does not keep.
/// Returns the number of deleted segments. It can run on any thread.
///
/// # Errors
/// Returns any error from the store. A failure does not harm the log.
pub fn maintain_log(
    reader: &Reader,
    state: &State,
    pruning: Option<Pruning>,
) -> Result<usize, StoreError> {
    let kept = pruning.map_or(u64::MAX, |pruning| pruning.history_epochs);
    let kept = kept.max(state.hyperparameters().unbonding_epochs);
    // A young subnet needs close milestones to prune at all, but they are kept for ever.
    let spacing = kept.max(state.epoch().get() / 16).min(MILESTONE_EPOCHS);
    let chooser = Chooser { reader, manifest: state.manifest(), spacing };
    let newest = chooser.extend(false)?;

    let results_from = reader.pruned_before()?;
    let oldest_era = state.all_eras().find(|era| era.last >= results_from);
    reader.backfill().remove_rows_before(oldest_era.as_ref().map_or(0, |era| era.first))?;

    let Some((newest, pruning)) = newest.zip(pruning) else { return Ok(0) };
    let expired = state.epoch().get().saturating_sub(kept).min(results_from);
    // The last anchored cut stays too, so that proofs can start from it.
    let before = expired.min(newest).min(pruning.anchored.unwrap_or(u64::MAX));

    // The proof of a kept payout needs the rows of its whole era.
    if let Some(era) = oldest_era
        && era.first < before
        && reader.backfill().rows_around(before - 1).is_none()
    {
        keep_epoch_rows(reader, &era, Vec::new())?;
    }
    reader.prune_log(before)
}

/// Replaces a damaged retention mark, without making a directory prune that did not before.
///
/// # Errors
/// Returns any I/O error.
pub fn renew_mark(dir: &Path, manifest: &Manifest, now: u64) -> Result<(), StoreError> {
    let subnet = *manifest.subnet_id().as_bytes();
    let prunes =
        manifest.hyperparameters.extensions.rules >= Rules::V3 || inspect_pruned(dir, &subnet);
    // An empty mark limits only the results.
    let mark = if prunes { &now.to_be_bytes()[..] } else { &[] };
    write_local(dir, subnet, LOCAL_MARK, mark)
}

/// The time of a directory's first start in Unix milliseconds, which is `now` for a new one. `None`
/// if release 0.3.0 or an earlier one created it.
///
/// # Errors
/// Returns any error from the store.
pub fn creation_time(
    store: &mut Store,
    found: &Recovered,
    now: u64,
) -> Result<Option<u64>, StoreError> {
    match store.reader().local(LOCAL_MARK)? {
        Some(mark) => Ok(mark.try_into().ok().map(u64::from_be_bytes)),
        None if is_new(found) => {
            store.put_local(LOCAL_MARK, &now.to_be_bytes()).map(|()| Some(now))
        }
        None => Ok(None),
    }
}

/// Whether the subnet had `rules = 3` at a directory's [`creation_time`].
#[must_use]
pub fn is_created_under_rules_3(state: &State, created: u64) -> bool {
    state.manifest().hyperparameters.extensions.rules >= Rules::V3
        || state.first_era().is_some_and(|era| era.time_before <= created)
}
