//! Tells commands how much history a node keeps. It may get that setting from an environment that
//! they lack.

use ganglion_config::settings::{Config, History};
use ganglion_persist::history::HISTORY_EPOCHS;
use ganglion_storage::{Store, StoreError, read_local};

/// The local value with the number of epochs that the last process kept.
const LOCAL_KEPT: &str = "kept";

/// Stores the retention in force, where `None` keeps everything.
pub(super) fn record(store: &mut Store, epochs: Option<u64>) -> Result<(), StoreError> {
    let epochs = epochs.unwrap_or(u64::MAX);

    // A damaged value is replaced, and the default needs none.
    let recorded = store.reader().local(LOCAL_KEPT);
    if recorded.is_ok_and(|bytes| bytes.and_then(decode).unwrap_or(HISTORY_EPOCHS) == epochs) {
        return Ok(());
    }
    store.put_local(LOCAL_KEPT, &epochs.to_be_bytes())
}

fn decode(bytes: Vec<u8>) -> Option<u64> {
    bytes.try_into().ok().map(u64::from_be_bytes)
}

/// The number of recent epochs that retention cannot have removed from a data directory.
#[must_use]
pub fn least_history(config: &Config, subnet: [u8; 32]) -> u64 {
    let configured = match config.serving.history {
        _ if config.archive => u64::MAX,
        History::All => u64::MAX,
        History::Epochs(epochs) => epochs,
        History::Auto => HISTORY_EPOCHS,
    };

    let recorded = read_local(&config.data_dir, subnet, LOCAL_KEPT).ok().flatten();
    recorded.and_then(decode).unwrap_or(configured)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_follows_the_setting_back_to_the_default() {
        let dir = tempfile::tempdir().unwrap();
        Store::init(dir.path(), [1; 32]).unwrap();
        let (mut store, _) = Store::open(dir.path(), [1; 32]).unwrap();

        for epochs in [Some(256), Some(HISTORY_EPOCHS), None] {
            record(&mut store, epochs).unwrap();
            let stored = read_local(dir.path(), [1; 32], LOCAL_KEPT).unwrap();
            assert_eq!(stored.and_then(decode), epochs.or(Some(u64::MAX)));
        }
    }
}
