//! Shows a scorer exactly the files of a test set that its id covers (`docs/spec/packages.md`,
//! "Private test data").
//!
//! A scorer that lists a directory would otherwise find hidden files too, and draw other tasks than
//! validators with the same id, which cross-marking punishes.

use std::ffi::OsStr;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

use ganglion_worker::TestData;

use crate::data::{DataError, files_of, unreadable};

/// The directory of a node's links, relative to its data directory.
pub const NODE_LINKS: &str = "packages/test-data";
/// Where local runs keep the links, in the home directory.
pub const LOCAL_LINKS: &str = "projects/.test-data";
/// What desktops add to a copy, besides hidden files. A change to this list would change ids.
const LITTER: [&str; 3] = ["Thumbs.db", "desktop.ini", "__MACOSX"];

/// Returns whether the id leaves out a file or directory of this name.
pub(crate) fn is_hidden(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(b".") || LITTER.iter().any(|it| name == *it)
}

/// Returns whether a directory has hidden entries or empty directories, at any depth.
fn has_uncovered(dir: &Path) -> io::Result<bool> {
    let mut is_empty = true;
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        is_empty = false;
        if is_hidden(&entry.file_name())
            || (entry.file_type()?.is_dir() && has_uncovered(&entry.path())?)
        {
            return Ok(true);
        }
    }
    Ok(is_empty)
}

/// Gives a set that has more than its id covers a directory of links below `base`. Any other set is
/// used where it is. Blocks on disk I/O.
///
/// # Errors
/// If the set cannot be read, or the links cannot be written.
pub fn with_links(data: TestData, base: &Path) -> Result<TestData, DataError> {
    if !data.path.is_dir() || !has_uncovered(&data.path).map_err(unreadable(&data.path))? {
        return Ok(data);
    }

    // Runs on the same files share their links, so that none removes those that another uses.
    let files: Vec<PathBuf> = files_of(&data.path)?.into_keys().collect();
    let mut name = blake3::Hasher::new();
    files.iter().for_each(|file| _ = name.update(file.as_os_str().as_encoded_bytes()).update(&[0]));
    let links = base.join(&name.finalize().to_hex()[..16]);
    if !links.exists() {
        link_all(&data.path, &files, base, &links).map_err(unreadable(&links))?;
    }
    Ok(TestData { links: Some(links.canonicalize().map_err(unreadable(&links))?), ..data })
}

/// Makes `links` appear complete, or not at all.
fn link_all(root: &Path, files: &[PathBuf], base: &Path, links: &Path) -> io::Result<()> {
    ganglion_base::files::create_private_dir(base).map_err(io::Error::other)?;
    let partial = tempfile::tempdir_in(base)?;
    for file in files {
        let link = partial.path().join(file.strip_prefix(root).unwrap_or(file));
        link.parent().map(fs::create_dir_all).transpose()?;
        symlink(file, link)?;
    }
    match fs::rename(partial.path(), links) {
        // Another run was faster.
        Err(_) if links.exists() => Ok(()),
        result => result,
    }
}
