//! Tells commands how much history a node keeps. It may get that setting from an environment that
//! they lack.

use ganglion_config::settings::{Config, History};
use ganglion_persist::history::HISTORY_EPOCHS;
use ganglion_storage::internal::read_local;
use ganglion_storage::{Store, StoreError};

/// The local value with the last number that the node got as `history_epochs`.
const LOCAL_KEPT: &str = "kept";

pub(super) fn record(store: &mut Store, epochs: u64) -> Result<(), StoreError> {
    store.put_local(LOCAL_KEPT, &epochs.to_be_bytes())
}

/// The number of recent epochs that retention cannot have removed from a data directory.
#[must_use]
pub fn least_history(config: &Config, subnet: [u8; 32]) -> u64 {
    let configured = match config.serving.history {
        _ if config.archive => return u64::MAX,
        History::All => return u64::MAX,
        History::Epochs(epochs) => epochs,
        History::Auto => HISTORY_EPOCHS,
    };

    let recorded = read_local(&config.data_dir, subnet, LOCAL_KEPT).ok().flatten();
    let recorded = recorded.and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes);
    recorded.map_or(configured, |epochs| epochs.min(configured))
}
