//! The submissions in a node's data directory. A second store holds the archives of packages.
//!
//! ```text
//! submissions/
//! ├── COMMITMENT/{index,archive.tar}
//! ├── unpacked/NAME/                   emptied at startup
//! ├── reports.json
//! ├── round-TRACK.{json,tasks}         while a round continues
//! └── turns.json
//! ```

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::{fs, io};

use ganglion_base::files;
use ganglion_consensus::ledger::Submission;
use ganglion_sandbox::DIGEST_MARK;
use ganglion_types::Digest;
use ganglion_types::submission::SubmissionIndex;

use super::entry::{Entry, Unpacked};
use super::{LOG, Unavailable, lock};

const UNPACKED: &str = "unpacked";

/// A directory of archives, keyed by commitment. The getters do not block; all other methods block
/// on disk I/O.
#[derive(Debug)]
pub(crate) struct Store {
    dir: PathBuf,
    entries: Mutex<BTreeMap<Digest, Arc<Entry>>>,
    /// Held while directories are created or removed.
    changing: Mutex<()>,
    unpackings: AtomicU64,
}

impl Store {
    /// Loads the entries that earlier runs stored. A disk failure does not stop the node; it is
    /// reported with each submission that it affects.
    pub(crate) fn open(dir: PathBuf) -> Self {
        if let Err(error) = files::create_private_dir(&dir) {
            tracing::warn!(target: LOG, %error, "cannot store archives");
        }
        let mut entries = BTreeMap::new();
        let found = fs::read_dir(&dir).into_iter().flatten().flatten().map(|found| found.path());
        for path in found.filter(|path| path.is_dir()) {
            match Entry::load(&path) {
                Some(entry) => drop(entries.insert(entry.commitment, Arc::new(entry))),
                None => warn_unless_removed(&path, fs::remove_dir_all(&path)),
            }
        }
        Self {
            dir,
            entries: Mutex::new(entries),
            changing: Mutex::new(()),
            unpackings: AtomicU64::new(0),
        }
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn get(&self, commitment: &Digest) -> Option<Arc<Entry>> {
        lock(&self.entries).get(commitment).cloned()
    }

    /// Returns the entry that contains the archive of `row`.
    pub(crate) fn of(&self, row: &Submission) -> Option<Arc<Entry>> {
        self.get(&row.commitment).filter(|entry| entry.matches(row))
    }

    pub(crate) fn held(&self, row: &Submission) -> u64 {
        self.of(row).map_or(0, |entry| entry.held())
    }

    pub(crate) fn all(&self) -> Vec<Arc<Entry>> {
        lock(&self.entries).values().cloned().collect()
    }

    /// Creates or reuses the entry for `index`, and verifies its stored parts. The caller must have
    /// checked that `index` matches `commitment`.
    pub(crate) fn insert(
        &self,
        commitment: Digest,
        index: SubmissionIndex,
    ) -> io::Result<Arc<Entry>> {
        let changing = lock(&self.changing);
        let dir = self.dir.join(commitment.to_hex());
        // An index that was damaged on disk is replaced.
        let known = self.get(&commitment).filter(|entry| entry.index == index);
        let entry = known.unwrap_or_else(|| Arc::new(Entry::new(dir, commitment, index)));
        entry.store_index()?;
        lock(&self.entries).insert(commitment, Arc::clone(&entry));
        drop(changing);
        entry.verify();
        Ok(entry)
    }

    /// Deletes the entries for which `keep` returns `false`.
    pub(crate) fn retain(&self, keep: impl Fn(&Entry) -> bool) {
        let _changing = lock(&self.changing);
        for entry in self.all().into_iter().filter(|entry| !keep(entry)) {
            lock(&self.entries).remove(&entry.commitment);
            warn_unless_removed(&self.dir.join(entry.commitment.to_hex()), entry.remove());
        }
    }

    pub(crate) fn unpack(&self, entry: &Entry) -> Result<Arc<Unpacked>, Unavailable> {
        let number = self.unpackings.fetch_add(1, Ordering::Relaxed);
        // The timestamp prevents a collision with a directory that startup failed to delete.
        let name = format!("{}-{number}", ganglion_base::units::now_ms());
        let name = name + DIGEST_MARK + &entry.index.digest().to_hex();
        entry.unpack(self.dir.join(UNPACKED).join(name))
    }
}

fn warn_unless_removed(path: &Path, result: io::Result<()>) {
    if let Some(error) = result.err().filter(|error| error.kind() != io::ErrorKind::NotFound) {
        tracing::warn!(target: LOG, path = %path.display(), %error, "cannot delete an archive");
    }
}
