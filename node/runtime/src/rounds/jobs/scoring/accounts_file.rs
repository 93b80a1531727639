//! The file in which the queue's accounts of the miners survive a restart of the node.

use std::path::{Path, PathBuf};

use ganglion_base::files::{self, Access};
use ganglion_subnet::queue::Accounts;
use tokio::sync::watch;
use tokio::task::spawn_blocking;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::jobs::scoring";
/// Size limit of the stored accounts: one takes under 512 bytes.
const FILE_BYTES: u64 = 512 * (ganglion_types::limits::UIDS as u64 + 1);

/// Reads the accounts, unless the file is missing or damaged. Blocks on disk I/O.
pub(super) fn load(path: &Path) -> Option<Accounts> {
    serde_json::from_slice(&files::read_bytes(path, FILE_BYTES).ok()?).ok()
}

pub(super) fn encode(accounts: &Accounts) -> Vec<u8> {
    serde_json::to_vec(accounts).unwrap_or_default()
}

/// Writes the accounts after each change, beside the calls so that a slow disk delays no score.
pub(super) async fn store(file: PathBuf, mut encoded: watch::Receiver<Vec<u8>>) {
    while encoded.changed().await.is_ok() {
        let bytes = encoded.borrow_and_update().clone();
        let file = file.clone();
        let written = spawn_blocking(move || {
            if let Some(dir) = file.parent()
                && !dir.exists()
            {
                files::create_private_dir(dir)?;
            }
            files::write_atomic(&file, &bytes, Access::Private, true)
        });
        if let Ok(Err(error)) = written.await {
            tracing::warn!(target: LOG, %error, "cannot store the records of scorer failures");
        }
    }
}
