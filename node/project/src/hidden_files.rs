//! The files of a test set that its id leaves out (`docs/spec/packages.md`, "Private test data").
//!
//! The scorer can still read them. One that lists the set's directory then draws other tasks than
//! validators with the same id, which cross-marking punishes.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;

use ganglion_base::text;

/// What desktops add to a copy, besides hidden files. A change to this list would change ids.
const LITTER: [&str; 3] = ["Thumbs.db", "desktop.ini", "__MACOSX"];
/// Names that tools choose, and which therefore say nothing about the set.
const WELL_KNOWN: [&str; 6] =
    [".ipynb_checkpoints", ".DS_Store", ".git", ".gitattributes", ".gitignore", ".cache"];
/// macOS adds a file with this prefix for each file in an archive.
const APPLE_PREFIX: &str = "._";
const LISTED_MAX: usize = 10;

/// Returns whether the id leaves out a file or directory of this name.
pub(crate) fn is_hidden(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".") || LITTER.iter().any(|it| name == *it)
}

/// A test set's hidden files and directories, of which there is at least one.
#[derive(Debug)]
pub struct HiddenFiles {
    /// Paths within the set. That of a directory ends with `/`, and stands for all that is in it.
    paths: Vec<String>,
}

impl HiddenFiles {
    /// Finds them at any depth of the set at `root`. Blocks on disk I/O.
    #[must_use]
    pub fn of(root: &Path) -> Option<Self> {
        let mut paths = Vec::new();
        let mut open = vec![root.to_owned()];
        while let Some(dir) = open.pop() {
            // Hashing the set reports what cannot be read.
            for entry in dir.read_dir().into_iter().flatten().flatten() {
                let path = entry.path();
                let is_dir = entry.file_type().is_ok_and(|kind| kind.is_dir());
                if is_hidden(&entry.file_name()) {
                    let inner = path.strip_prefix(root).unwrap_or(&path).display();
                    paths.push(format!("{inner}{}", if is_dir { "/" } else { "" }));
                } else if is_dir {
                    open.push(path);
                }
            }
        }

        // There can be thousands from macOS, which must not push the others out of view.
        paths.sort_by_cached_key(|path| (name_in(path).starts_with(APPLE_PREFIX), path.clone()));
        (!paths.is_empty()).then_some(Self { paths })
    }

    /// Names them for the operator, and says what to do.
    #[must_use]
    pub fn warning(&self) -> String {
        let listed = self.paths.iter().take(LISTED_MAX);
        let mut names: Vec<_> = listed.map(|path| text::line(path).into_owned()).collect();
        if self.paths.len() > LISTED_MAX {
            names.push(format!("and {} more", self.paths.len() - LISTED_MAX));
        }
        warning_about(&names.join(", "))
    }

    /// Like [`Self::warning`], for anyone. It has no paths, which may give items or labels away.
    #[must_use]
    pub fn public_warning(&self) -> String {
        let kinds: BTreeSet<_> = self.paths.iter().map(|path| kind_of(name_in(path))).collect();
        warning_about(&Vec::from_iter(kinds).join(", "))
    }
}

fn name_in(path: &str) -> &str {
    path.trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

fn kind_of(name: &str) -> &str {
    if WELL_KNOWN.contains(&name) || LITTER.contains(&name) {
        name
    } else if name.starts_with(APPLE_PREFIX) {
        "._*"
    } else {
        "names that `ganglion doctor` lists"
    }
}

fn warning_about(names: &str) -> String {
    format!(
        "the test data has hidden files ({names}). Its id leaves them out, but the scorer can read \
         them, and may then draw other tasks than validators with the same id. Remove them"
    )
}
