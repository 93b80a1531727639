//! Replaces damaged files of the history by their intact records, and keeps a copy of each.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::StoreError;
use crate::files::disk::{Disk, parent};
use crate::files::record_file::RecordFile;
use crate::history::backfill::{BACKFILL_DIR, Backfill};
use crate::history::certificate_log::patch::{self, LogRepair};
use crate::history::results::{RESULTS_DIR, ResultFiles};
use crate::store::Paths;

/// Repairs the files of a data directory whose store is closed. The caller must hold its lock.
#[derive(Debug)]
pub struct Salvage(Paths);

#[allow(clippy::missing_errors_doc, reason = "all are I/O errors")]
impl Salvage {
    /// `segment_epochs` is that of the store.
    #[must_use]
    pub fn new(disk: Arc<dyn Disk>, dir: &Path, subnet: [u8; 32], segment_epochs: u64) -> Self {
        Self(Paths { segment_epochs, ..Paths::new(disk, dir, subnet) })
    }

    /// Reads the whole certificate log, and says what [`Self::log`] would keep.
    pub fn preview_log(&self) -> Result<LogRepair, StoreError> {
        patch::preview(&self.0).map_err(StoreError::io(&self.0.dir))
    }

    /// Repairs the certificate log, and returns the copies of the damaged files.
    pub fn log(&self) -> Result<Vec<PathBuf>, StoreError> {
        patch::patch(&self.0).map_err(StoreError::io(&self.0.dir))
    }

    /// Moves the epochs from `from` on out of the log, so that the tables can be built up to there.
    pub fn cut_back(&self, from: u64) -> Result<(), StoreError> {
        patch::cut_back(&self.0, from).map_err(StoreError::io(&self.0.dir))
    }

    /// Repairs `milestones`, `eras`, or a file in `results/` or `backfill/`. Returns its copy.
    pub fn file(&self, name: &Path) -> Result<Option<PathBuf>, StoreError> {
        let paths = &self.0;
        let path = paths.dir.join(name);
        let copy = keep_copy(paths, &path).map_err(StoreError::io(&path))?;
        if name.starts_with(RESULTS_DIR) {
            ResultFiles::open(paths)?.salvage(&path)?;
        } else if name.starts_with(BACKFILL_DIR) {
            Backfill::open(paths)?.salvage(&path)?;
        } else {
            let file = RecordFile::new(paths, &name.to_string_lossy());
            let mut records = Vec::new();
            for key in file.keys()? {
                records.extend(file.get(key)?.map(|payload| (key, payload)));
            }
            file.replace(records)?;
        }
        Ok(copy)
    }
}

/// Durably copies a file to `<name>.corrupt-<n>`; `None` if it does not exist. The original stays
/// until its replacement is renamed over it, so that an interruption loses nothing.
pub(crate) fn keep_copy(paths: &Paths, path: &Path) -> io::Result<Option<PathBuf>> {
    let taken = paths.disk.list(parent(path))?;
    if !taken.iter().any(|other| other == path) {
        return Ok(None);
    }
    let mut names =
        (1..=u32::MAX).map(|number| path.with_added_extension(format!("corrupt-{number}")));
    let name = names.find(|name| !taken.contains(name)).ok_or(io::ErrorKind::AlreadyExists)?;

    crate::files::disk::copy(
        paths.disk.open_to_read(path)?.as_ref(),
        paths.disk.create(&name)?.as_ref(),
    )?;
    paths.disk.sync_dir(parent(path))?;
    Ok(Some(name))
}
