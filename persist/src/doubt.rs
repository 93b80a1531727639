//! Records that a data directory may lack the subnet's last epochs (`docs/spec/epoch.md`,
//! "Vouching").

use std::path::Path;

use ganglion_storage::{Reader, Recovered, Store, StoreError, read_local, write_local};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_subnet::close::voting::LAUNCH_MS;
use ganglion_types::Manifest;

use crate::restart::is_fresh;

/// Set from a start after a loss of data until the node sees an epoch close. A peer can end the wait
/// sooner, but only for this subnet: the lost data may have gone on to a successor.
const LOCAL_UNPROVEN: &str = "unproven";

fn stored(reader: &Reader) -> Result<Option<Doubt>, StoreError> {
    Ok(reader.local(LOCAL_RESTORED)?.and_then(|value| Doubt::from_bytes(&value)))
}

/// Whether a validator with this data directory waits for a peer before it signs.
///
/// # Errors
/// Fails if the doubt cannot be read.
pub fn waits_for_peer(dir: &Path, subnet: [u8; 32]) -> Result<bool, StoreError> {
    let stored = read_local(dir, subnet, LOCAL_RESTORED)?;
    Ok(stored.as_deref().and_then(Doubt::from_bytes).is_some_and(Doubt::waits))
}

/// Whether this directory began after a loss of data, and has not seen an epoch close since.
///
/// # Errors
/// Fails if a mark cannot be read.
pub fn is_unproven(dir: &Path, subnet: [u8; 32]) -> Result<bool, StoreError> {
    let doubt = read_local(dir, subnet, LOCAL_RESTORED)?.as_deref().and_then(Doubt::from_bytes);
    let mark = read_local(dir, subnet, LOCAL_UNPROVEN)?;
    Ok(doubt.is_some_and(|doubt| doubt != Doubt::Copied) || mark.is_some_and(|it| !it.is_empty()))
}

/// Sets or ends the mark of [`is_unproven`], also while the node runs.
///
/// # Errors
/// Fails if it cannot be written.
pub fn set_unproven(dir: &Path, subnet: [u8; 32], is_set: bool) -> Result<(), StoreError> {
    write_local(dir, subnet, LOCAL_UNPROVEN, if is_set { &[1] } else { &[] })
}

/// Keeps a node from vouching for epochs that it is about to take from a snapshot or a file, or
/// that a repair has left as its last.
///
/// # Errors
/// Returns any error from the store.
pub fn mark_copied(store: &mut Store) -> Result<(), StoreError> {
    if stored(store.reader())?.is_some() {
        return Ok(());
    }
    store.put_local(LOCAL_RESTORED, &Doubt::Copied.to_bytes())
}

/// Whether a node has no slashing-protection data and no epochs of its own, although the launch is
/// over. Imported epochs do not count, since they may be old. `now` is in Unix milliseconds.
///
/// # Errors
/// Returns any error from the store.
pub fn is_late_and_empty(
    reader: &Reader,
    found: &Recovered,
    manifest: &Manifest,
    now: u64,
) -> Result<bool, StoreError> {
    Ok((is_fresh(found) || stored(reader)?.is_some_and(|doubt| doubt != Doubt::Accepted))
        && found.watermark.is_none_or(|watermark| watermark.epoch == 0)
        && now.saturating_sub(manifest.genesis_time) > LAUNCH_MS)
}

/// Applies the setting `wait_if_empty` to a node that [`is_late_and_empty`].
///
/// # Errors
/// Returns any error from the store.
pub fn mark_empty(store: &mut Store, wait_if_empty: bool) -> Result<(), StoreError> {
    let doubt = match stored(store.reader())? {
        Some(Doubt::Restored | Doubt::Accepted) => return Ok(()),
        _ if wait_if_empty => Doubt::Empty,
        Some(Doubt::Empty) => Doubt::Copied,
        Some(Doubt::Copied) | None => return Ok(()),
    };
    store.put_local(LOCAL_RESTORED, &doubt.to_bytes())
}
