//! Moves one subnet's files out of a data directory, so that the directory can serve its successor.

use std::fs;
use std::path::Path;

use super::inspect::{SET_ASIDE, UNFINISHED, kind_of};
use crate::error::OpenError;
use crate::files::layout::{Part, Relaunch};
use crate::files::lock::DirectoryLock;
use crate::signing::signer;

fn belongs_to_subnet(name: &str) -> bool {
    let part = Part::of(signer::base_name(name).as_ref());
    matches!(kind_of(name), Some(SET_ASIDE | UNFINISHED))
        || part.is_some_and(|part| part.relaunch == Relaunch::Parent)
}

/// Moves the store and the anchors from `dir` into the directory `into`, durably. After an interruption, a
/// second call moves the rest.
///
/// # Errors
/// [`OpenError::Locked`] if a node is using `dir`, or an I/O error.
pub fn relocate_store(dir: &Path, into: &Path) -> Result<(), OpenError> {
    let _lock = DirectoryLock::acquire(dir)?;
    let entries = fs::read_dir(dir).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    for entry in entries.map_err(OpenError::io(dir))? {
        let name = entry.file_name();
        let path = entry.path();
        if name.to_str().is_some_and(belongs_to_subnet) {
            fs::rename(&path, into.join(name)).map_err(OpenError::io(&path))?;
        }
    }
    for synced in [into, dir] {
        fs::File::open(synced).and_then(|file| file.sync_all()).map_err(OpenError::io(synced))?;
    }
    Ok(())
}
