//! Selects the files of a package or a submission.
//!
//! Publishing cannot be undone, so some files are always skipped, and a file that looks like a
//! secret is an error.

mod pattern;
mod secrets;

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{fs, io};

pub use self::pattern::Patterns;
pub use self::secrets::{Secret, find_secret, is_declared_harmless};

/// Maximum number of files and directories in a package or a submission.
pub const ENTRIES_MAX: usize = 10_000;

/// Names that are never published: artifacts of tools, editors and operating systems, and key
/// directories.
const SKIPPED: [&str; 29] = [
    "__pycache__",
    ".git",
    ".hg",
    ".svn",
    ".mypy_cache",
    ".pytest_cache",
    ".ruff_cache",
    ".ipynb_checkpoints",
    ".idea",
    ".vscode",
    ".*.swp",
    ".*.swo",
    "*~",
    "#*#",
    ".#*",
    ".DS_Store",
    "._*",
    "__MACOSX",
    "Icon\r",
    "Thumbs.db",
    "desktop.ini",
    "*:Zone.Identifier",
    ".nfs*",
    ".ssh",
    ".gnupg",
    ".aws",
    ".bittensor",
    "hotkeys",
    "coldkeys",
];
static IS_SKIPPED: LazyLock<Patterns> =
    LazyLock::new(|| Patterns::new(SKIPPED).expect("the list is short"));
/// Metadata that Hugging Face's client stores beside a downloaded model.
const DOWNLOAD_METADATA: [&str; 2] =
    [".cache/huggingface/download", ".cache/huggingface/.gitignore"];
/// A directory that contains one of these paths is skipped: it is a Python environment, a node's
/// data or a key store.
const MARKERS: [&str; 6] =
    ["pyvenv.cfg", "conda-meta", "node.toml", "keys/hotkeys", "keys/coldkeys", "coldkeypub.txt"];

/// The contents of a directory, as sorted paths relative to it.
#[derive(Clone, Debug, Default)]
pub struct Listing {
    /// The files that are published.
    pub files: Vec<String>,
    /// The directories that were traversed.
    pub directories: Vec<String>,
    /// The skipped files, and (with a trailing `/`) the directories from which no file is
    /// published.
    pub left_out: Vec<String>,
}

impl Listing {
    /// Reads each of the files in `dir`.
    ///
    /// # Errors
    /// If one looks like a secret, or cannot be read.
    pub fn require_no_secret(&self, dir: &Path) -> Result<(), SelectError> {
        for name in &self.files {
            let source = dir.join(name);
            let found =
                find_secret(name, &source).map_err(|error| SelectError::Io(source, error))?;
            if let Some(secret) = found {
                return Err(SelectError::Secret(name.clone(), secret));
            }
        }
        Ok(())
    }
}

/// Why a directory cannot be published.
#[derive(Debug)]
pub enum SelectError {
    /// This file looks like a secret.
    Secret(String, Secret),
    /// This name is not UTF-8.
    Name(String),
    /// The number of files and directories exceeds the limit.
    TooMany,
    /// This path cannot be read.
    Io(PathBuf, io::Error),
}

/// Lists the files of `dir` to publish. `is_wanted` filters the candidates, given each one's path
/// and whether it is a directory.
pub fn select_files(
    dir: &Path,
    entries_max: usize,
    is_wanted: &dyn Fn(&str, bool) -> bool,
) -> Result<Listing, SelectError> {
    let listing = list_files(dir, entries_max, is_wanted)?;
    listing.require_no_secret(dir)?;
    Ok(listing)
}

/// Like [`select_files`], but opens no file, and so finds no secret.
pub fn list_files(
    dir: &Path,
    entries_max: usize,
    is_wanted: &dyn Fn(&str, bool) -> bool,
) -> Result<Listing, SelectError> {
    let mut walk = Walk { entries_max, is_wanted, listing: Listing::default() };
    walk.enter(dir, "")?;
    let mut listing = walk.listing;
    for paths in [&mut listing.files, &mut listing.directories, &mut listing.left_out] {
        paths.sort();
    }
    Ok(listing)
}

struct Walk<'a> {
    entries_max: usize,
    is_wanted: &'a dyn Fn(&str, bool) -> bool,
    listing: Listing,
}

impl Walk<'_> {
    /// Visits `dir` recursively. Symlinks are not followed, so the system's maximum path length
    /// bounds the depth.
    fn enter(&mut self, dir: &Path, prefix: &str) -> Result<(), SelectError> {
        let io_error = |error| SelectError::Io(dir.into(), error);
        for found in fs::read_dir(dir).map_err(io_error)? {
            let found = found.map_err(io_error)?;
            let name = found.file_name();
            let is_dir = found.file_type().map_err(io_error)?.is_dir();
            let path = format!("{prefix}{}", name.display());
            let is_skipped = !(self.is_wanted)(&path, is_dir)
                || IS_SKIPPED.matches(&name.to_string_lossy())
                || DOWNLOAD_METADATA.iter().any(|record| path.ends_with(record))
                || (is_dir && MARKERS.iter().any(|marker| found.path().join(marker).exists()));

            let Listing { files, directories, left_out } = &mut self.listing;
            if is_skipped {
                left_out.push(if is_dir { path + "/" } else { path });
            } else if files.len() + directories.len() == self.entries_max {
                return Err(SelectError::TooMany);
            } else if is_dir {
                let before = files.len();
                let others = left_out.len();
                let prefix = format!("{path}/");
                directories.push(path);
                self.enter(&found.path(), &prefix)?;

                // A directory with no selected file is reported once, in place of its entries.
                if self.listing.files.len() == before {
                    self.listing.left_out.truncate(others);
                    self.listing.left_out.push(prefix);
                }
            } else if found.path().ends_with(&path) {
                files.push(path);
            } else {
                // `path` is a lossy conversion, so it differs if the name is not UTF-8.
                return Err(SelectError::Name(path));
            }
        }
        Ok(())
    }
}

/// Returns [`source_of`] the path, with its metadata. Other symlinks are not followed.
///
/// # Errors
/// If it does not exist.
pub fn inspect(path: &Path) -> io::Result<(PathBuf, fs::Metadata)> {
    let metadata = path.symlink_metadata()?;
    if !metadata.is_symlink() {
        return Ok((path.into(), metadata));
    }
    let source = source_of(path.into());
    source.symlink_metadata().map(|metadata| (source, metadata))
}

/// Resolves a symlink in a Hugging Face cache snapshot to the blob of the same model. Returns any
/// other path unchanged.
#[must_use]
pub fn source_of(path: PathBuf) -> PathBuf {
    let blob = || {
        let dir = path.parent()?.canonicalize().ok()?;
        let target = path.canonicalize().ok()?;
        let model = target.parent().filter(|blobs| blobs.ends_with("blobs"))?.parent()?;
        (dir.starts_with(model.join("snapshots")) && target.is_file()).then_some(target)
    };
    path.is_symlink().then(blob).flatten().unwrap_or(path)
}
