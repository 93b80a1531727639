//! Serializes the commands that change a node's settings.

use std::fs::File;
use std::path::Path;

use crate::files::FileError;

/// Waits until no other command is changing the settings, consent or successor in this data
/// directory. The lock lasts until the file is dropped, and must not be taken twice.
///
/// # Errors
/// If the lock file cannot be opened or locked.
pub fn lock_settings(data_dir: &Path) -> Result<File, FileError> {
    let path = data_dir.join("settings.lock");
    let writable = File::options().append(true).create(true).open(&path);
    // Fall back to read-only, because root may have created the file.
    let file = writable.or_else(|error| File::open(&path).map_err(|_| error));
    let locked = file.and_then(|file| file.lock().map(|()| file));
    locked.map_err(|source| FileError::Io { verb: "lock", path, source })
}
