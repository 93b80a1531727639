//! Copies a worker's changing files at a moment when it writes none of them. The copy is what a
//! crash at that moment would leave, from which a database recovers.
//!
//! Changing files in `worker/` are copied aside, up to 16 MiB in memory and the rest in `TMPDIR`,
//! until none changes during a copy. The set is then what a crash would leave. After 20 s and three
//! attempts, a warning names the files that never settled; that does not count as damage. Writes
//! through a memory map may go unnoticed in files beyond the newest 16 MiB.

use std::io::{self, Read as _, Seek as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ganglion_base::files::FileError;
use ganglion_base::pause;
use tempfile::SpooledTempFile;

use super::contents::{self, Group, Listing, Opener};
use super::io_error;

/// A larger copy goes to an unnamed file in the temporary directory.
pub(crate) const MEMORY_BYTES: usize = 16 << 20;
/// How long to try for a copy during which nothing changes.
const SETTLE_TIME: Duration = Duration::from_secs(20);
/// Attempts that are made however long each takes.
const ATTEMPTS_MIN: usize = 3;
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// A copy of the files that the backup lacks.
pub(crate) struct Aside {
    /// All of the worker's files.
    pub(crate) listing: Listing,
    /// The files in `content`, in its order.
    pub(crate) files: Listing,
    pub(crate) content: SpooledTempFile,
    /// The files that changed during the copy.
    pub(crate) unsettled: Vec<PathBuf>,
}

/// Copies the files that differ from `copied`. If they never settle, this returns the attempt with
/// the fewest changes, so that a busy log file does not spoil a database beside it.
pub(crate) fn copy_aside(dir: &Path, copied: &Listing) -> Result<Aside, FileError> {
    let began = Instant::now();
    let mut best = attempt(dir, copied)?;
    let mut attempts = 1;

    while !best.unsettled.is_empty() && (attempts < ATTEMPTS_MIN || began.elapsed() < SETTLE_TIME) {
        pause(RETRY_PAUSE);
        let next = attempt(dir, copied)?;
        if next.unsettled.len() <= best.unsettled.len() {
            best = next;
        }
        attempts += 1;
    }
    Ok(best)
}

fn attempt(dir: &Path, copied: &Listing) -> Result<Aside, FileError> {
    let temporary = std::env::temp_dir();
    let failed =
        io_error("copy the worker's files to the temporary directory (TMPDIR)", &temporary);
    let listing = contents::list(dir, Group::Worker)?;

    let mut content = SpooledTempFile::new(MEMORY_BYTES);
    let mut files = Listing::new();
    let mut opener = Opener::new(dir);
    for (name, _) in listing.iter().filter(|(name, stamp)| copied.get(*name) != Some(stamp)) {
        let Some(source) = opener.open(name)? else { continue };
        let mut stamp = source.stamp;
        stamp.length =
            io::copy(&mut source.file.take(stamp.length), &mut content).map_err(&failed)?;
        files.insert(source.name, stamp);
    }

    // Times miss a write through a memory map, and a second write within one tick of the clock.
    content.rewind().map_err(&failed)?;
    let mut rewritten = Vec::new();
    for (name, stamp) in &files {
        let first = digest(&mut content, stamp.length).map_err(&failed)?;
        let second = opener.open(name)?.map(|source| digest(source.file, stamp.length));
        if second.transpose().map_err(&failed)? != Some(first) {
            rewritten.push(name.clone());
        }
    }
    content.rewind().map_err(&failed)?;

    let mut unsettled = contents::differences(&listing, &contents::list(dir, Group::Worker)?);
    unsettled.extend(rewritten);
    Ok(Aside { listing, files, content, unsettled: unsettled.into_iter().collect() })
}

fn digest(content: impl io::Read, length: u64) -> io::Result<blake3::Hash> {
    Ok(blake3::Hasher::new().update_reader(content.take(length))?.finalize())
}
