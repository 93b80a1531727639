//! Stores the results of past epochs in append-only files. Retention deletes entire files.
//!
//! ```text
//!  results/00000000000000000001.log   results/00000000000000000065.log   …   named by their first epoch
//! ```
//!
//! A record is durable before the tables apply its epoch, and is served only from then on. A later
//! record for an epoch replaces an earlier one. The files do not depend on the tables, so they
//! survive a rebuild of the tables.

pub(crate) mod check;
mod index;
mod record;
pub(crate) mod refill;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use self::index::Index;
use self::record::{Block, Head, decode_rows};
use super::bundle::Prefix;
use crate::error::{Damage, Part, StoreError};
use crate::files::disk::{Disk, DiskFile};
use crate::store::Paths;
use crate::store::reader::ResultRow;

pub(crate) use self::{record::Record, writer::ResultWriter};

/// Name of the results directory within the data directory.
pub(crate) const RESULTS_DIR: &str = "results";
/// Number of file indexes, about 2 KiB each, that are loaded before the cache is cleared.
const INDEXES_MAX: usize = 1_024;

/// A file's lazily loaded index. The writer holds the lock while it appends, so readers never see a
/// partial record.
type Slot = Arc<Mutex<Option<Index>>>;

/// Reads the results files from any thread.
#[derive(Clone, Debug)]
pub(crate) struct ResultFiles(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
    subnet: [u8; 32],
    /// The index of each file, keyed by the file's first epoch.
    files: Mutex<BTreeMap<u64, Slot>>,
    indexes_read: AtomicUsize,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The first epoch of the results file at `path`; `None` for any other file.
pub(crate) fn first_epoch_of(path: &Path) -> Option<u64> {
    let digits = path.file_name()?.to_str()?.strip_suffix(".log")?;
    (digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit())).then_some(())?;
    digits.parse().ok()
}

impl ResultFiles {
    /// Lists the results files without reading them.
    pub(crate) fn open(paths: &Paths) -> Result<Self, StoreError> {
        let dir = paths.dir.join(RESULTS_DIR);
        let names = paths.disk.list(&dir).map_err(StoreError::io(&dir))?;
        let files = names.iter().filter_map(|path| Some((first_epoch_of(path)?, Slot::default())));
        Ok(Self(Arc::new(Shared {
            disk: Arc::clone(&paths.disk),
            files: Mutex::new(files.collect()),
            dir,
            subnet: paths.subnet,
            indexes_read: AtomicUsize::new(0),
        })))
    }

    /// The first epoch that the oldest file may contain.
    pub(crate) fn first_epoch(&self) -> Option<u64> {
        lock(&self.0.files).keys().next().copied()
    }

    fn path(&self, first: u64) -> PathBuf {
        self.0.dir.join(format!("{first:020}.log"))
    }

    /// The first epoch and index slot of the last file that starts at or before `epoch`.
    fn file_of(&self, epoch: u64) -> Option<(u64, Slot)> {
        let files = lock(&self.0.files);
        files.range(..=epoch).next_back().map(|(first, slot)| (*first, Arc::clone(slot)))
    }

    /// Calls `use_index` with a file's index while holding its lock, loading the index if
    /// necessary.
    fn with_index<T>(
        &self,
        slot: &Slot,
        file: &dyn DiskFile,
        use_index: impl FnOnce(&mut Index) -> io::Result<T>,
    ) -> io::Result<T> {
        let mut index = lock(slot);
        let index = match &mut *index {
            Some(index) => index,
            none => {
                self.count_index();
                none.insert(Index::read(file, &self.0.subnet)?)
            }
        };
        use_index(index)
    }

    /// Counts an index load. After `INDEXES_MAX` loads, evicts every index that is not in use.
    fn count_index(&self) {
        if self.0.indexes_read.fetch_add(1, Ordering::Relaxed) >= INDEXES_MAX {
            self.0.indexes_read.store(0, Ordering::Relaxed);
            let files = lock(&self.0.files);
            for mut index in files.values().filter_map(|slot| slot.try_lock().ok()) {
                *index = None;
            }
        }
    }

    /// The record of an epoch; `None` if there is none with an intact head.
    pub(crate) fn record(&self, epoch: u64) -> Result<Option<Stored>, StoreError> {
        self.next_record(None, epoch)
    }

    /// Like [`Self::record`], but reuses the open file of `previous` if the epoch is in that file.
    pub(crate) fn next_record(
        &self,
        previous: Option<Stored>,
        epoch: u64,
    ) -> Result<Option<Stored>, StoreError> {
        let Some((first, slot)) = self.file_of(epoch) else { return Ok(None) };
        let (path, open) = match previous {
            Some(previous) if previous.first == first => (previous.path, Some(previous.file)),
            _ => (self.path(first), None),
        };

        let found = self.find_head(&slot, &path, open, epoch).map_err(StoreError::io(&path))?;
        Ok(found.map(|(file, head)| Stored { file, first, path, head }))
    }

    /// Reads the head of the record of `epoch` from the file at `path`, which may be `open`.
    fn find_head(
        &self,
        slot: &Slot,
        path: &Path,
        open: Option<Arc<dyn DiskFile>>,
        epoch: u64,
    ) -> io::Result<Option<(Arc<dyn DiskFile>, Head)>> {
        // Files are not kept open between calls: there may be more files than descriptors.
        let file = match open.map_or_else(|| self.0.disk.open_to_read(path), Ok) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened?,
        };
        let offset =
            self.with_index(slot, file.as_ref(), |index| Ok(index.offsets.get(&epoch).copied()))?;
        let Some(offset) = offset else { return Ok(None) };
        let head = Head::read(file.as_ref(), &self.0.subnet, offset)?;
        Ok(head.filter(|head| head.epoch == epoch).map(|head| (file, head)))
    }
}

/// A handle to a stored record. Its body is read and verified on demand.
#[derive(Debug)]
pub(crate) struct Stored {
    file: Arc<dyn DiskFile>,
    /// The first epoch of the file.
    first: u64,
    path: PathBuf,
    head: Head,
}

impl Stored {
    /// The number of result rows.
    pub(crate) const fn row_count(&self) -> u32 {
        self.head.rows
    }

    /// Length and checksum of the cut and certificate in the epoch's certificate log record; `None`
    /// if the tables store them instead.
    pub(crate) const fn prefix(&self) -> Option<Prefix> {
        self.head.prefix
    }

    /// The encoded committee that certifies the next epoch, if the record contains one.
    pub(crate) fn next_committee(&self) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(Some(self.block(&self.head.committee)?).filter(|members| !members.is_empty()))
    }

    /// The rows of the given uids, ordered by uid. Reads only the blocks that can contain one.
    pub(crate) fn rows_of(&self, uids: &BTreeSet<u16>) -> Result<Vec<ResultRow>, StoreError> {
        let mut blocks: Vec<_> = uids.iter().filter_map(|uid| self.head.block_of(*uid)).collect();
        blocks.dedup();
        let mut rows = Vec::with_capacity(uids.len());
        for block in blocks {
            let bytes = self.block(block)?;
            let wanted = decode_rows(&bytes).filter(|(uid, _)| uids.contains(uid));
            rows.extend(wanted.map(|(uid, row)| (uid, row.to_vec())));
        }
        Ok(rows)
    }

    pub(crate) fn rows(&self) -> Result<Vec<ResultRow>, StoreError> {
        let mut rows = Vec::new();
        for block in &self.head.blocks {
            rows.extend(decode_rows(&self.block(block)?).map(|(uid, row)| (uid, row.to_vec())));
        }
        Ok(rows)
    }

    /// Reads the entire body and verifies the checksum of every block.
    pub(crate) fn is_intact(&self) -> Result<bool, StoreError> {
        for block in self.head.blocks.iter().chain([&self.head.committee]) {
            if block.read(self.file.as_ref()).map_err(StoreError::io(&self.path))?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn block(&self, block: &Block) -> Result<Vec<u8>, StoreError> {
        let bytes = block.read(self.file.as_ref()).map_err(StoreError::io(&self.path))?;
        let damage = Damage::Row { table: RESULTS_DIR };
        bytes.ok_or(StoreError::Damaged { part: Part::State, damage })
    }
}
