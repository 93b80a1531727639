//! Keeps a copy of a referee's key beside the operator's other keys.
//!
//! A prize's referees cannot be replaced, and backups of the data directory contain no keys.

use std::path::{Path, PathBuf};

use ganglion_base::files::{self, Access, FileError};
use ganglion_config::home::Home;
use ganglion_config::keys::{KeyError, read_secret};

use super::setup::{RefereeSettings, prize_file, write_prize_file};

/// The file that names the copy. Backups include it, so a restored node finds its key.
const NAME_FILE: &str = "referee.name";
const NAME_CHARS: usize = 16;

fn copy_named(home: &Home, name: &str) -> PathBuf {
    home.keys().join("referees").join(format!("{name}.key"))
}

/// Returns the path of the copy of a node's key, if the node has made one.
#[must_use]
pub fn referee_key_copy(data_dir: &Path, home: &Home) -> Option<PathBuf> {
    let name = files::read_text(&prize_file(data_dir, NAME_FILE), NAME_CHARS as u64).ok()?;
    name.bytes().all(|byte| byte.is_ascii_hexdigit()).then(|| copy_named(home, &name))
}

/// Copies the key to the home's keys, or from there if the data directory lacks it. Does nothing
/// for a node that is no referee.
///
/// # Errors
/// If a file cannot be read or written.
pub fn keep_referee_key(data_dir: &Path, home: &Home) -> Result<(), KeyError> {
    let path = prize_file(data_dir, RefereeSettings::KEY);
    let known = referee_key_copy(data_dir, home);
    if !path.exists() {
        let Some(copy) = known.filter(|copy| copy.exists()) else { return Ok(()) };
        return Ok(write_prize_file(data_dir, RefereeSettings::KEY, &read_secret(&copy)?)?);
    }

    // The name follows from the key, so that one copy never replaces another.
    let secret = read_secret(&path)?;
    let hash = blake3::derive_key("ganglion/referee-name", secret.trim().as_bytes());
    let name = &blake3::Hash::from(hash).to_hex()[..NAME_CHARS];
    let copy = copy_named(home, name);
    files::create_private_dir(&copy.with_file_name(""))?;
    match files::write_atomic(&copy, secret.as_bytes(), Access::Private, false) {
        Ok(()) | Err(FileError::Exists { .. }) => {}
        Err(error) => return Err(error.into()),
    }
    if known != Some(copy) {
        write_prize_file(data_dir, NAME_FILE, name)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn each_nodes_key_is_copied_and_returns_after_a_restore() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::new(Some(dir.path().into()));
        let nodes = ["a", "b"].map(|name| (home.node(name).unwrap(), name.repeat(64)));
        keep_referee_key(&nodes[0].0, &home).unwrap();
        assert!(!home.keys().exists());

        for (node, key) in &nodes {
            write_prize_file(node, RefereeSettings::KEY, key).unwrap();
            keep_referee_key(node, &home).unwrap();
            fs::remove_file(prize_file(node, RefereeSettings::KEY)).unwrap();
        }
        for (node, key) in &nodes {
            keep_referee_key(node, &home).unwrap();
            assert_eq!(*read_secret(&prize_file(node, RefereeSettings::KEY)).unwrap(), *key);
        }
    }
}
