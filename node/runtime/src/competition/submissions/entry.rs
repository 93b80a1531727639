//! One submission or package on disk: its index, and the prefix of its archive that has arrived.
//!
//! Every part is verified when it is written and whenever it is read. Methods that access the disk
//! block.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use ganglion_base::files::{self, Access};
use ganglion_base::units::now_ms;
use ganglion_consensus::ledger::Submission;
use ganglion_package::require_space;
use ganglion_sandbox::archive;
use ganglion_types::submission::{INDEX_BYTES_MAX, SubmissionIndex, commitment};
use ganglion_types::{Digest, Hotkey};

use super::{LOG, Unavailable, lock};

const INDEX: &str = "index";
const ARCHIVE: &str = "archive.tar";
/// Number of parts written between two `fsync` calls. Flushing an entire archive at once would
/// delay the flushes of the agreement log.
const SYNC_PARTS: u32 = 16;

/// Why a part was not stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AppendError {
    #[error("part {0} does not match the index")]
    Mismatch(u32),
    #[error("part {0} is not the next one")]
    OutOfOrder(u32),
    #[error("cannot store the archive: {0}")]
    Disk(#[from] io::Error),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// Found at startup and not verified yet.
    Unverified,
    Verified,
    Removed,
}

#[derive(Debug)]
pub(crate) struct Entry {
    dir: PathBuf,
    pub(crate) commitment: Digest,
    pub(crate) index: SubmissionIndex,
    content: Digest,
    /// Length of the archive's verified prefix, in bytes. Changed only while `stage` is locked.
    held: AtomicU64,
    /// The time when the index was last written, in Unix milliseconds.
    stored_at_ms: AtomicU64,
    stage: Mutex<Stage>,
    /// The cached result of unpacking: the files, or the reason why the archive is invalid.
    unpacked: Mutex<Option<Result<Arc<Unpacked>, String>>>,
}

/// The files of a submission. They are deleted when this is dropped.
#[derive(Debug)]
pub(crate) struct Unpacked(PathBuf);

impl Unpacked {
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for Unpacked {
    fn drop(&mut self) {
        let dir = std::mem::take(&mut self.0);
        // If the removal fails, the next startup deletes the leftovers.
        let remove = move || drop(fs::remove_dir_all(dir));
        match tokio::runtime::Handle::try_current() {
            Ok(runtime) => drop(runtime.spawn_blocking(remove)),
            Err(_) => remove(),
        }
    }
}

impl Entry {
    pub(crate) fn new(dir: PathBuf, commitment: Digest, index: SubmissionIndex) -> Self {
        Self {
            dir,
            commitment,
            content: index.digest(),
            index,
            held: AtomicU64::new(0),
            stored_at_ms: AtomicU64::new(0),
            stage: Mutex::new(Stage::Unverified),
            unpacked: Mutex::new(None),
        }
    }

    /// Loads the entry that an earlier run stored in `dir`, whose name is the commitment in hex.
    pub(crate) fn load(dir: &Path) -> Option<Self> {
        let commitment = Digest::from_hex(dir.file_name()?.to_str()?)?;
        let bytes = files::read_bytes(&dir.join(INDEX), INDEX_BYTES_MAX as u64).ok()?;
        let entry = Self::new(dir.into(), commitment, SubmissionIndex::from_bytes(&bytes).ok()?);
        let modified = fs::metadata(dir.join(INDEX)).and_then(|file| file.modified()).ok()?;
        let at = modified.duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        entry.stored_at_ms.store(at.as_millis() as u64, Ordering::Relaxed);
        Some(entry)
    }

    pub(crate) fn store_index(&self) -> io::Result<()> {
        fs::create_dir_all(&self.dir)?;
        files::write_atomic(&self.dir.join(INDEX), &self.index.to_bytes(), Access::Shared, true)
            .map_err(io::Error::other)?;
        self.stored_at_ms.store(now_ms(), Ordering::Relaxed);
        Ok(())
    }

    pub(crate) fn stored_at_ms(&self) -> u64 {
        self.stored_at_ms.load(Ordering::Relaxed)
    }

    pub(crate) fn is_by(&self, author: &Hotkey) -> bool {
        commitment(author, &self.content) == self.commitment
    }

    /// Returns whether this entry is the archive of `row`. A row whose author copied another
    /// miner's commitment never matches.
    pub(crate) fn matches(&self, row: &Submission) -> bool {
        self.commitment == row.commitment
            && self.index.size() == row.size
            && self.is_by(&row.author)
    }

    /// Returns the length of the archive's verified prefix in bytes, which is 0 until
    /// [`Self::verify`] has run.
    pub(crate) fn held(&self) -> u64 {
        self.held.load(Ordering::Acquire)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.held() == self.index.size()
    }

    pub(crate) fn bytes_on_disk(&self) -> u64 {
        fs::metadata(self.dir.join(ARCHIVE)).map_or(0, |file| file.len())
    }

    /// Determines the length of the stored archive's intact prefix. Only the first call reads the
    /// file.
    pub(crate) fn verify(&self) {
        let mut stage = lock(&self.stage);
        if *stage == Stage::Unverified {
            let intact =
                (0..self.index.parts()).map_while(|number| self.read_verified(number).ok());
            self.held.store(intact.map(|part| part.len() as u64).sum(), Ordering::Release);
            *stage = Stage::Verified;
        }
    }

    fn read_verified(&self, number: u32) -> io::Result<Vec<u8>> {
        let part = self.index.part(number).ok_or(io::ErrorKind::InvalidInput)?;
        let mut bytes = vec![0; (part.end - part.start) as usize];
        File::open(self.dir.join(ARCHIVE))?.read_exact_at(&mut bytes, part.start)?;
        if !self.index.verifies(number, &bytes) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "a stored part is damaged"));
        }
        Ok(bytes)
    }

    /// Reads and verifies a part, or returns `None` if it is not stored. If the part is damaged, it
    /// and all later parts are marked as missing.
    pub(crate) fn read(&self, number: u32) -> io::Result<Option<Vec<u8>>> {
        use io::ErrorKind::{InvalidData, NotFound, UnexpectedEof};
        let Some(part) = self.index.part(number).filter(|part| part.end <= self.held()) else {
            return Ok(None);
        };
        self.read_verified(number).map(Some).inspect_err(|error| {
            let stage = lock(&self.stage);
            if *stage != Stage::Removed
                && matches!(error.kind(), InvalidData | NotFound | UnexpectedEof)
            {
                tracing::warn!(target: LOG, commitment = %self.commitment, %error, "a stored archive is damaged");
                let intact = if error.kind() == NotFound { 0 } else { part.start };
                self.held.fetch_min(intact, Ordering::Release);
            }
        })
    }

    /// Verifies and stores the next part. Appending a part that is already stored has no effect.
    pub(crate) fn append(&self, number: u32, bytes: &[u8]) -> Result<(), AppendError> {
        let part = self.index.part(number).ok_or(AppendError::Mismatch(number))?;
        if !self.index.verifies(number, bytes) {
            return Err(AppendError::Mismatch(number));
        }

        let stage = lock(&self.stage);
        if *stage != Stage::Verified || part.start > self.held() {
            return Err(AppendError::OutOfOrder(number));
        }
        if part.start < self.held() {
            return Ok(());
        }

        if !self.dir.join(INDEX).exists() {
            self.store_index()?;
        }
        require_space(&self.dir, bytes.len() as u64)?;
        let path = self.dir.join(ARCHIVE);
        let file = File::options().write(true).create(true).truncate(false).open(path)?;
        file.write_all_at(bytes, part.start)?;

        // The last part must be durable, because the author may go offline once this node reports
        // the archive as complete.
        let is_last = part.end == self.index.size();
        if is_last || (number + 1).is_multiple_of(SYNC_PARTS) {
            file.sync_data()?;
        }
        if is_last {
            File::open(&self.dir)?.sync_all()?;
        }
        self.held.store(part.end, Ordering::Release);
        Ok(())
    }

    /// Returns the unpacked files of a complete archive, unpacking it into `dir` unless that has
    /// been done already.
    pub(crate) fn unpack(&self, dir: PathBuf) -> Result<Arc<Unpacked>, Unavailable> {
        let mut known = lock(&self.unpacked);
        known.take_if(|known| known.as_ref().is_ok_and(|files| !files.path().is_dir()));
        if let Some(known) = &*known {
            return known.clone().map_err(Unavailable::Invalid);
        }
        let size = self.index.size();
        require_space(&self.dir, size).map_err(|error| {
            Unavailable::Machine(format!("cannot unpack the submission: {error}"))
        })?;
        let unpacked = match archive::unpack(self.reader(), &dir, size) {
            Ok(()) => Ok(Arc::new(Unpacked(dir))),
            Err(error) if error.is_machine_fault() => {
                return Err(Unavailable::Machine(error.to_string()));
            }
            Err(error) => Err(error.to_string()),
        };
        known.insert(unpacked).clone().map_err(Unavailable::Invalid)
    }

    /// Returns a reader over the archive that verifies each part.
    pub(crate) fn reader(&self) -> impl Read {
        Parts { entry: self, next: 0, current: io::Cursor::default() }
    }

    /// Returns whether a result of unpacking, successful or not, is cached. Does not block.
    pub(crate) fn is_unpacked(&self) -> bool {
        self.unpacked.try_lock().is_ok_and(|known| known.is_some())
    }

    /// Drops the cached result of unpacking, so that the files are deleted once no longer in use.
    /// Does not block.
    pub(crate) fn release_unpacked(&self) {
        if let Ok(mut known) = self.unpacked.try_lock() {
            *known = None;
        }
    }

    pub(crate) fn remove(&self) -> io::Result<()> {
        let mut stage = lock(&self.stage);
        *stage = Stage::Removed;
        self.held.store(0, Ordering::Release);
        fs::remove_dir_all(&self.dir)
    }
}

/// Reads the archive through [`Entry::read`], so that a damaged disk is never blamed on the author.
struct Parts<'a> {
    entry: &'a Entry,
    next: u32,
    current: io::Cursor<Vec<u8>>,
}

impl Read for Parts<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_drained = self.current.position() == self.current.get_ref().len() as u64;
        if is_drained && self.next < self.entry.index.parts() {
            let part = self.entry.read(self.next)?.ok_or(io::ErrorKind::NotFound)?;
            self.current = io::Cursor::new(part);
            self.next += 1;
        }
        self.current.read(buffer)
    }
}
