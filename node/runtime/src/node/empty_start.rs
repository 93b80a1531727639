//! Decides at each start whether a node may have lost data, and so must wait for a peer.

use std::path::PathBuf;

use ganglion_base::units::now_ms;
use ganglion_config::settings::{Config, Relaunched};
use ganglion_package::blocking;
use ganglion_persist::{is_late_and_empty, is_unproven, mark_empty, set_unproven};
use ganglion_storage::{Recovered, Store, StoreError};
use ganglion_types::Manifest;

use super::LOG;
use crate::status::view::View;

/// Records what the node cannot know, before it may sign.
pub(super) fn guard(
    config: &Config,
    manifest: &Manifest,
    store: &mut Store,
    found: &Recovered,
) -> Result<(), StoreError> {
    // `subnet switch` leaves an empty store, and a successor's genesis may be long past.
    let has_switched = Relaunched::read(&config.data_dir).is_some();
    if !has_switched && is_late_and_empty(store.reader(), found, manifest, now_ms())? {
        mark_empty(store, config.waits_if_empty())?;
    }

    // A peer may soon end the doubt, which a relaunch must still know of.
    let subnet = *manifest.subnet_id().as_bytes();
    if is_unproven(&config.data_dir, subnet)? {
        set_unproven(&config.data_dir, subnet, true)?;
    }
    Ok(())
}

/// Ends the mark that [`guard`] sets, once the node has seen an epoch close.
pub(super) async fn await_proof(dir: PathBuf, view: View) {
    let mut certified = view.certified();
    while view.read(|now| now.latencies.is_empty()) {
        if certified.changed().await.is_err() {
            return;
        }
    }

    let subnet = *view.state().subnet().as_bytes();
    let end =
        move || is_unproven(&dir, subnet)?.then(|| set_unproven(&dir, subnet, false)).transpose();
    if let Err(error) = blocking(end).await {
        tracing::warn!(target: LOG, %error, "after a relaunch, this node may needlessly wait for a peer");
    }
}
