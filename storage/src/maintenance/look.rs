//! Opens a data directory as node start-up would, but without modifying it.
//!
//! Files are read in place. The tables are opened from a copy in the system's temporary directory,
//! because sled writes when it opens.

use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use super::migrate;
use crate::error::OpenError;
use crate::files::disk::{ReadOnlyDisk, RealDisk, takes_no_writes};
use crate::store::open::open_and_recover;
use crate::store::reader::Reader;
use crate::store::{Paths, Recovered, Store};
use crate::tables::database::Database;

/// Name prefix of the temporary directories.
const COPY_PREFIX: &str = "ganglion-look-";

/// Like [`Store::open`](crate::Store::open), but read-only and without taking the lock. No process
/// may be using the directory.
///
/// # Errors
/// As `Store::open`, or `OpenError::NoCopy` if the tables cannot be copied, for example for lack of
/// temporary disk space.
pub fn look(dir: &Path, subnet: [u8; 32]) -> Result<(Reader, Recovered), OpenError> {
    if !dir.is_dir() {
        return Err(OpenError::NotInitialised { dir: dir.to_owned() });
    }
    let paths = Paths::new(Arc::new(ReadOnlyDisk), dir, subnet);
    let found = if migrate::is_due(&paths)? {
        open_migrated_copy(dir, subnet)
    } else {
        open_and_recover(paths, None, |paths| Database::open_copy(paths, None), &mut |_, _| ())
    };
    let (store, found) = found.map_err(|error| match error {
        // Only the temporary copy is written to, so it must be that disk which is full.
        OpenError::Io { source, .. } if takes_no_writes(&source) => {
            OpenError::no_copy(&std::env::temp_dir())(source)
        }
        other => other,
    })?;
    Ok((store.reader().clone(), found))
}

/// Copies a directory that has an older layout, then migrates and opens the copy.
fn open_migrated_copy(dir: &Path, subnet: [u8; 32]) -> Result<(Store, Recovered), OpenError> {
    let copy = TempCopy::of(dir)?;
    let paths = Paths::new(Arc::new(RealDisk), &copy.dir, subnet);
    migrate::run_pending(&paths)?;
    // The database owns the copy, so it is removed when the last reader is dropped.
    open_and_recover(paths, None, |paths| Database::open_copy(paths, Some(copy)), &mut |_, _| ())
}

/// A temporary copy of a directory, removed on drop.
#[derive(Debug)]
pub(crate) struct TempCopy {
    pub(crate) dir: PathBuf,
    /// Lock on the directory itself. An unlocked copy was left behind by a killed process.
    _lock: fs::File,
}

impl TempCopy {
    /// Creates an empty temporary directory.
    pub(crate) fn empty() -> Result<Self, OpenError> {
        let parent = std::env::temp_dir();
        remove_abandoned(&parent);
        Self::create_in(&parent).map_err(OpenError::no_copy(&parent))
    }

    /// Copies `dir`. If it does not exist, the copy is empty.
    pub(crate) fn of(dir: &Path) -> Result<Self, OpenError> {
        let copy = Self::empty()?;
        if dir.is_dir() {
            copy_into(dir, &copy.dir).map_err(OpenError::no_copy(&copy.dir))?;
        }
        Ok(copy)
    }

    fn create_in(parent: &Path) -> io::Result<Self> {
        let mut number = 0_u32;
        loop {
            let dir = parent.join(format!("{COPY_PREFIX}{}-{number}", std::process::id()));
            if let Some(lock) = create_locked(&dir)? {
                return Ok(Self { dir, _lock: lock });
            }
            number = number.saturating_add(1);
        }
    }
}

impl Drop for TempCopy {
    fn drop(&mut self) {
        remove(&self.dir);
    }
}

/// Creates and locks a directory; `None` if the name is taken. Only the owner may access it,
/// because the copy may contain a validator's unrevealed data.
fn create_locked(dir: &Path) -> io::Result<Option<fs::File>> {
    match fs::DirBuilder::new().mode(0o700).create(dir) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Ok(None),
        made => made?,
    }
    // Until the directory is locked, another process may take it for abandoned and remove it.
    let lock = match fs::File::open(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let is_taken = matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock));
    Ok((!is_taken && dir.try_exists()?).then_some(lock))
}

fn remove(copy: &Path) {
    if let Err(error) = fs::remove_dir_all(copy) {
        tracing::warn!(%error, dir = %copy.display(), "cannot remove a temporary copy");
    }
}

/// Removes the copies that killed processes left behind.
fn remove_abandoned(parent: &Path) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let is_copy = entry.file_name().to_string_lossy().starts_with(COPY_PREFIX)
            && entry.file_type().is_ok_and(|kind| kind.is_dir());
        if is_copy && fs::File::open(entry.path()).is_ok_and(|dir| dir.try_lock().is_ok()) {
            remove(&entry.path());
        }
    }
}

fn copy_into(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir(&target)?;
            copy_into(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
