//! Drops a history that contradicts the node's checkpoint.
//!
//! A running node only records that a peer has shown the checkpoint's cut, and stops. The next start
//! quarantines the history, and then joins from the checkpoint like a new node. The record is
//! removed last, so an interrupted start repeats the step.

use std::path::Path;

use ganglion_base::files::{self, Access};
use ganglion_config::settings::Config;
use ganglion_persist::snapshots::Checkpoint;
use ganglion_storage::{OpenError, Repair, drop_history};
use ganglion_types::SubnetId;

use super::LOG;

const FILE_NAME: &str = "drop-history";

/// Records the request, and returns the reason why the node stops.
pub(super) fn request(dir: &Path, checkpoint: Checkpoint) -> String {
    let cause = "this node's history contradicts its checkpoint";
    let text = checkpoint.to_string();
    match files::write_atomic(&dir.join(FILE_NAME), text.as_bytes(), Access::Shared, true) {
        Ok(()) => format!(
            "{cause}. At its next start it quarantines that history and joins from the checkpoint"
        ),
        Err(error) => format!("{cause}, and that cannot be recorded: {error}"),
    }
}

/// Returns whether the node's next start drops its history.
#[must_use]
pub fn is_drop_requested(config: &Config) -> bool {
    let stored = files::read_bytes(&config.data_dir.join(FILE_NAME), 1 << 10).ok();
    stored.is_some() && stored == config.checkpoint.map(|checkpoint| checkpoint.to_string().into())
}

/// Quarantines the history if that was requested for the configured checkpoint.
pub(crate) fn complete(config: &Config, subnet: SubnetId) -> Result<(), OpenError> {
    if !is_drop_requested(config) {
        return Ok(());
    }
    drop_history(&config.data_dir, *subnet.as_bytes())?;
    quarantine_forks(&config.data_dir, subnet)?;
    tracing::warn!(target: LOG, "quarantined this node's history, which contradicts its checkpoint");
    let path = config.data_dir.join(FILE_NAME);
    std::fs::remove_file(&path).map_err(|source| OpenError::Io { path, source })
}

/// The checkpoint has decided the forks of the dropped history, whose proofs would freeze the node.
fn quarantine_forks(dir: &Path, subnet: SubnetId) -> Result<(), OpenError> {
    let repair = Repair::open(dir, *subnet.as_bytes())?;
    let io = |source| OpenError::Io { path: dir.into(), source };
    for entry in std::fs::read_dir(dir).map_err(io)? {
        let name = entry.map_err(io)?.file_name().to_string_lossy().into_owned();
        if name.strip_prefix("fork-").is_some_and(|epoch| epoch.parse::<u64>().is_ok()) {
            repair.quarantine(&name)?;
        }
    }
    Ok(())
}
