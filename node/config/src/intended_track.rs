//! The track that a miner is about to join, so that its worker loads the right model at once.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};

const FILE: &str = "track";

/// Returns the track that was chosen for a node.
#[must_use]
pub fn intended_track(data_dir: &Path) -> Option<String> {
    files::read_text(&data_dir.join(FILE), 64).ok().filter(|name| !name.is_empty())
}

/// Records the track that a node will join; `None` is the default one.
///
/// # Errors
/// If the file cannot be written.
pub fn intend_track(data_dir: &Path, name: Option<&str>) -> Result<(), FileError> {
    if intended_track(data_dir).as_deref() == name {
        return Ok(());
    }
    let name = name.unwrap_or_default();
    files::write_atomic(&data_dir.join(FILE), name.as_bytes(), Access::Shared, true)
}
