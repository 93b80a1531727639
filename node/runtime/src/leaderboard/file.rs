//! Loads and saves the JSON files of reports. They are only informational, so no failure is fatal.

use std::path::Path;

use ganglion_base::files::{self, Access};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::LOG;

/// Size limit of a file: enough for 4,096 reports with every text at its maximum size.
const FILE_BYTES: u64 = 64 << 20;

/// Returns the default if the file is missing or damaged.
pub(super) fn load<T: DeserializeOwned + Default>(path: &Path) -> T {
    let bytes = files::read_bytes(path, FILE_BYTES).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

/// Blocks on disk I/O.
pub(super) fn save(path: &Path, content: &impl Serialize) {
    let bytes = serde_json::to_vec(content).unwrap_or_default();
    // A failure to create it is reported by the write.
    let _ = path.parent().map(std::fs::create_dir);
    if let Err(error) = files::write_atomic(path, &bytes, Access::Private, true) {
        tracing::warn!(target: LOG, %error, "cannot save reports for the leaderboard");
    }
}
