//! Handles a start without data long after genesis, which may follow the loss of a disk.

use ganglion_config::internal::waits_if_empty;
use ganglion_config::settings::{Config, Relaunched};
use ganglion_persist::internal::{is_late_and_empty, mark_empty};
use ganglion_storage::{Recovered, Store, StoreError};
use ganglion_types::{Hotkey, Manifest, Role};

use super::LOG;

/// Makes such a node wait for a peer if its settings say so, and otherwise warns a founder.
pub(super) fn guard(
    config: &Config,
    manifest: &Manifest,
    me: Hotkey,
    store: &mut Store,
    found: &Recovered,
) -> Result<(), StoreError> {
    // `subnet switch` leaves an empty store, and a successor's genesis may be long past.
    let has_switched = Relaunched::read(&config.data_dir).is_some();
    if has_switched
        || !is_late_and_empty(store.reader(), found, manifest, ganglion_base::units::now_ms())?
    {
        return Ok(());
    }

    let is_set = waits_if_empty(config);
    let waits = mark_empty(store, is_set)?;

    // A founder's first start has the setting and still does not wait, so it needs no advice.
    let mut founders = manifest.participants.iter().filter(|entry| entry.role == Role::Validator);
    if !waits && !is_set && founders.any(|founder| founder.hotkey == me) {
        tracing::warn!(
            target: LOG,
            "this validator starts with a new data directory, over ten minutes after genesis. If \
             the subnet has later epochs and no peer shows them in time, it signs them again, \
             which can fork the subnet. Set `wait_if_empty = true` to make it wait for a peer"
        );
    }
    Ok(())
}
