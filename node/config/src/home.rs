//! Default locations of keys and node data.
//!
//! ```text
//! ~/.ganglion                 or --home, or GANGLION_HOME
//! ├── keys/hotkeys/NAME.json
//! ├── keys/coldkeys/NAME.json
//! └── nodes/NAME/             one node's data: node.toml, subnet.toml, its store
//! ```

use std::path::{Path, PathBuf};

use ganglion_base::files;

use crate::keys::{KeyError, KeyFile, KeyKind};
use crate::paths;

/// Maximum length of a key or node name.
const NAME_MAX: usize = 64;

/// The base directory for keys and node data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home(PathBuf);

impl Home {
    /// Uses `given`, or else `.ganglion` in the user's home directory, or else in the current
    /// directory.
    #[must_use]
    pub fn new(given: Option<PathBuf>) -> Self {
        // Ignore a `HOME` with an unexpanded `~`, which would create a directory of that name.
        let home = || std::env::home_dir().filter(|home| !home.starts_with("~"));
        let user = || home().unwrap_or_default().join(".ganglion");
        Self(given.unwrap_or_else(user))
    }

    /// Returns the base directory's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Returns the directory of all keys.
    #[must_use]
    pub fn keys(&self) -> PathBuf {
        self.0.join("keys")
    }

    /// Returns the directory for keys of one kind.
    #[must_use]
    pub fn keys_of(&self, kind: KeyKind) -> PathBuf {
        self.keys().join(match kind {
            KeyKind::Hotkey => "hotkeys",
            KeyKind::Coldkey => "coldkeys",
        })
    }

    /// Returns the path of a named key's file.
    ///
    /// # Errors
    /// If the name is invalid.
    pub fn key_file(&self, kind: KeyKind, name: &str) -> Result<PathBuf, KeyError> {
        check_name(name)?;
        Ok(self.keys_of(kind).join(format!("{name}.json")))
    }

    /// Returns the parent of the nodes' data directories.
    #[must_use]
    pub fn nodes(&self) -> PathBuf {
        self.0.join("nodes")
    }

    /// Returns the data directory of a named node.
    ///
    /// # Errors
    /// If the name is invalid.
    pub fn node(&self, name: &str) -> Result<PathBuf, KeyError> {
        check_name(name)?;
        Ok(self.nodes().join(name))
    }

    /// Resolves `text` to a key file: as a path if it looks like one, otherwise as a key name.
    ///
    /// # Errors
    /// If the name is invalid, or a `~` cannot be expanded.
    pub fn find_key(&self, kind: KeyKind, text: &str) -> Result<PathBuf, KeyError> {
        if text.contains(std::path::MAIN_SEPARATOR) || text.ends_with(".json") {
            let failed = |error| files::FileError::Io {
                verb: "read",
                path: text.into(),
                source: std::io::Error::other(error),
            };
            return Ok(paths::expand_home(Path::new(text)).map_err(failed)?);
        }
        self.key_file(kind, text)
    }

    /// Returns the sorted names of all keys of a kind.
    ///
    /// # Errors
    /// If the directory exists but cannot be read.
    pub fn key_names(&self, kind: KeyKind) -> Result<Vec<String>, KeyError> {
        let dir = self.keys_of(kind);
        let io = |source| files::FileError::Io { verb: "read", path: dir.clone(), source };
        let entries = match std::fs::read_dir(&dir) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(io)?,
        };
        let mut names = Vec::new();
        for entry in entries {
            let name = entry.map_err(io)?.file_name();
            let name = name.to_str().and_then(|name| name.strip_suffix(".json"));
            names.extend(name.filter(|name| check_name(name).is_ok()).map(str::to_owned));
        }
        names.sort();
        Ok(names)
    }

    /// Reads the key file with the name or path `text`.
    ///
    /// # Errors
    /// [`KeyError::NoSuchKey`] for an unknown name; otherwise as [`KeyFile::read`].
    pub fn read_key(&self, kind: KeyKind, text: &str) -> Result<(PathBuf, KeyFile), KeyError> {
        let path = self.find_key(kind, text)?;
        match KeyFile::read(&path) {
            Err(KeyError::File(files::FileError::Missing { .. })) if !text.contains('/') => {
                Err(KeyError::NoSuchKey { name: text.into(), keys: self.keys_of(kind) })
            }
            read => Ok((path, read?)),
        }
    }
}

fn check_name(name: &str) -> Result<(), KeyError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let has_valid_start = name.starts_with(|c: char| c.is_ascii_alphanumeric());
    if has_valid_start && name.len() <= NAME_MAX && name.chars().all(is_allowed) {
        return Ok(());
    }
    Err(KeyError::Name { name: name.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_inside_their_directory() {
        let home = Home::new(Some("/h".into()));
        let file = home.key_file(KeyKind::Hotkey, "v1").unwrap();
        assert_eq!(file, Path::new("/h/keys/hotkeys/v1.json"));
        assert_eq!(home.node("v1").unwrap(), Path::new("/h/nodes/v1"));
        for bad in ["", ".", "..", "../x", "a/b", "-x", ".x", "a b", "ä", &"x".repeat(65)] {
            assert!(home.key_file(KeyKind::Coldkey, bad).is_err(), "{bad:?}");
            assert!(home.node(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_key_path_is_used_unchanged() {
        let home = Home::new(Some("/h".into()));
        for path in ["/k/x.json", "./x", "x.json"] {
            assert_eq!(home.find_key(KeyKind::Hotkey, path).unwrap(), Path::new(path));
        }
    }
}
