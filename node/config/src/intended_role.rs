//! Stores the role in which a node's hotkey is going to register. The worker starts in that role,
//! so that a scorer is not first started as a miner. After registration, the role in the ledger
//! applies.

use std::path::Path;

use ganglion_base::files::{self, Access, FileError};
use ganglion_types::Role;

/// The file in the data directory.
const FILE_NAME: &str = "role";

/// Returns the role stored in `data_dir`, if there is one.
#[must_use]
pub fn read(data_dir: &Path) -> Option<Role> {
    let text = files::read_text(&data_dir.join(FILE_NAME), 64).ok()?;
    [Role::Miner, Role::Validator].into_iter().find(|role| role.name() == text.trim())
}

/// Stores the role.
///
/// # Errors
/// When the file cannot be written.
pub fn write(data_dir: &Path, role: Role) -> Result<(), FileError> {
    let line = format!("{}\n", role.name());
    files::write_atomic(&data_dir.join(FILE_NAME), line.as_bytes(), Access::Shared, true)
}
