//! The database that backs the tables. It is replaced by a compact copy when it grows too large.
//!
//! ```text
//!  rows ─► state/next/ ─ sync ─ read back ─► state/next/db is renamed to state/db ─► state/next/ is removed
//! ```
//!
//! sled 0.34 cannot shrink its file, because a few long-lived rows pin each segment. The old
//! database stays authoritative until the rename. Everything happens inside `state/`, which may be
//! a link or a mount point.
//!
//! sled's cleaner stays off, because on a file that has already grown it writes without end.
//! Readers wait while the database is closed for the rename. sled's snapshots, `state/snap.*`, are
//! removed then, since they only shorten its opening. If the copy fails, it is removed and the node
//! goes on.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};
use std::{fs, io};

use super::backend::{Backend, BackendError, Operation, Row};
use super::memory::MemoryBackend;
use super::sled_backend::{SledBackend, remove_snapshots};
use crate::error::{OpenError, StoreError};
use crate::files::disk::{parent, remove_if_exists};
use crate::maintenance::look::TempCopy;
use crate::store::{Paths, Store};

/// Name of the sled directory within the data directory.
pub(crate) const STATE_DIR: &str = "state";
/// Name of the journal file that replaces sled when the store runs on a simulated disk.
pub(crate) const STATE_JOURNAL: &str = "state.journal";
/// A rewrite is due when the database is this many times as large as after the last one.
const GROWTH: u64 = 4;
/// Rows copied in one batch.
const PAGE: usize = 256;

/// The backend that implements the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Engine {
    Sled,
    /// A [`MemoryBackend`].
    Journal,
}

impl Engine {
    const fn name(self) -> &'static str {
        match self {
            Self::Sled => STATE_DIR,
            Self::Journal => STATE_JOURNAL,
        }
    }

    /// The name of the copy during a rewrite.
    const fn next(self) -> &'static str {
        match self {
            Self::Sled => "state/next",
            Self::Journal => "state.next",
        }
    }

    /// The file with the rows of the database `name`.
    fn file(self, paths: &Paths, name: &str) -> PathBuf {
        let path = paths.dir.join(name);
        if self == Self::Sled { path.join("db") } else { path }
    }

    /// The minimum size of a database that is rewritten. The journal's limit is low enough for
    /// simulated nodes to reach it.
    const fn min_rewrite_bytes(self) -> u64 {
        match self {
            Self::Sled => 32 << 20,
            Self::Journal => 128 << 10,
        }
    }

    fn open(self, paths: &Paths, name: &str) -> Result<Arc<dyn Backend>, OpenError> {
        let path = paths.dir.join(name);
        Ok(match self {
            Self::Sled => Arc::new(SledBackend::open(&path)?),
            Self::Journal => Arc::new(MemoryBackend::open(paths.disk.as_ref(), &path)?),
        })
    }

    /// Atomically replaces the file of the closed database with that of its copy.
    fn replace(self, paths: &Paths) -> io::Result<()> {
        let disk = paths.disk.as_ref();
        let file = self.file(paths, self.name());
        if self == Self::Sled {
            remove_snapshots(parent(&file))?;
        }
        disk.rename(&self.file(paths, self.next()), &file)?;
        disk.sync_dir(parent(&file))
    }

    /// Removes the leftover files of a rewrite.
    fn remove_next(self, paths: &Paths) -> io::Result<()> {
        let path = paths.dir.join(self.next());
        match self {
            Self::Sled if path.is_dir() => fs::remove_dir_all(&path),
            Self::Sled if !path.exists() => Ok(()),
            _ => remove_if_exists(paths.disk.as_ref(), &path),
        }
    }
}

/// A backend that can be replaced while readers use it.
#[derive(Debug)]
pub(crate) struct Database {
    /// `None` if a rewrite closed the backend and then failed.
    backend: RwLock<Option<Arc<dyn Backend>>>,
    paths: Paths,
    /// `None` for a temporary copy, which is never rewritten.
    engine: Option<Engine>,
    // Declared last, so that the database is closed before the copy's files are removed.
    _copy: Option<TempCopy>,
}

impl Database {
    /// Opens or creates the database of a data directory.
    pub(crate) fn open(paths: &Paths, engine: Engine) -> Result<Self, OpenError> {
        engine.remove_next(paths).map_err(OpenError::io(&paths.dir))?;
        let backend = RwLock::new(Some(engine.open(paths, engine.name())?));
        Ok(Self { backend, paths: paths.clone(), engine: Some(engine), _copy: None })
    }

    /// Opens a temporary copy of the sled database, because sled writes when it opens. `copy` is
    /// kept alive until the database is dropped.
    pub(crate) fn open_copy(paths: &Paths, copy: Option<TempCopy>) -> Result<Self, OpenError> {
        let backend: Arc<dyn Backend> =
            Arc::new(SledBackend::open_copy(&paths.dir.join(STATE_DIR))?);
        let backend = RwLock::new(Some(backend));
        Ok(Self { backend, paths: paths.clone(), engine: None, _copy: copy })
    }

    pub(crate) const fn engine(&self) -> Option<Engine> {
        self.engine
    }

    fn call<T>(
        &self,
        call: impl FnOnce(&dyn Backend) -> Result<T, BackendError>,
    ) -> Result<T, BackendError> {
        match self.backend.read().unwrap_or_else(PoisonError::into_inner).as_deref() {
            Some(backend) => call(backend),
            None => Err(BackendError { reason: "the database is closed".to_owned(), full: false }),
        }
    }

    fn bytes(&self, engine: Engine) -> Result<u64, StoreError> {
        let path = engine.file(&self.paths, engine.name());
        let size = self.paths.disk.open_to_read(&path).and_then(|file| file.size());
        size.map_err(StoreError::io(&path))
    }

    /// Creates the replacement database, fills it with `fill`, syncs it and verifies it by reading
    /// it back. On failure the replacement is removed.
    pub(crate) fn prepare(
        &self,
        engine: Engine,
        fill: impl FnOnce(Arc<dyn Backend>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        // If the removal fails too, the next opening repeats it.
        self.write_next(engine, fill).inspect_err(|_| drop(engine.remove_next(&self.paths)))
    }

    fn write_next(
        &self,
        engine: Engine,
        fill: impl FnOnce(Arc<dyn Backend>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let paths = &self.paths;
        let dir = &paths.dir;
        engine.remove_next(paths).map_err(StoreError::io(dir))?;
        let next = engine.open(paths, engine.next()).map_err(|error| reopen_error(dir, error))?;
        fill(Arc::clone(&next))?;
        next.flush()?;

        let written = digest(next.as_ref())?;
        drop(next);
        let next = engine.open(paths, engine.next()).map_err(|error| reopen_error(dir, error))?;
        if digest(next.as_ref())? == written {
            return Ok(());
        }
        let source = io::Error::other("the data read back differs from the data written");
        Err(StoreError::Io { path: dir.join(engine.next()), source })
    }

    /// Replaces this database with the one written by `prepare`. Readers block until it is open.
    pub(crate) fn swap(&self, engine: Engine) -> Result<(), StoreError> {
        let paths = &self.paths;
        let dir = &self.paths.dir;
        let mut backend = self.backend.write().unwrap_or_else(PoisonError::into_inner);
        *backend = None;
        let replaced = engine.replace(paths);
        // Reopen even if the replacement failed, so that reads keep working.
        *backend =
            Some(engine.open(paths, engine.name()).map_err(|error| reopen_error(dir, error))?);
        drop(backend);
        replaced.and_then(|()| engine.remove_next(paths)).map_err(StoreError::io(dir))
    }
}

fn reopen_error(dir: &Path, error: OpenError) -> StoreError {
    match error {
        OpenError::Io { path, source } => StoreError::Io { path, source },
        other => StoreError::Io { path: dir.to_owned(), source: io::Error::other(other) },
    }
}

/// Calls `each` with successive pages of the rows in `start..end`.
fn pages(
    from: &dyn Backend,
    Range { start, end }: Range<&[u8]>,
    mut each: impl FnMut(Vec<Row>) -> Result<(), BackendError>,
) -> Result<(), BackendError> {
    let mut start = start.to_vec();
    loop {
        let page = from.scan(&start, end, PAGE)?;
        let Some((last, _)) = page.last() else { return Ok(()) };
        start = [last.as_slice(), &[0]].concat();
        each(page)?;
    }
}

/// A key range that covers every row, since all table prefixes are below 0xff.
const ALL_ROWS: Range<&[u8]> = &[]..&[u8::MAX];

/// Copies a range of raw rows unchanged, including their checksums.
pub(crate) fn copy_rows(
    from: &dyn Backend,
    to: &dyn Backend,
    range: Range<&[u8]>,
) -> Result<(), BackendError> {
    pages(from, range, |page| {
        to.apply(&page.into_iter().map(|(key, value)| (key, Some(value))).collect::<Vec<_>>())
    })
}

fn digest(backend: &dyn Backend) -> Result<blake3::Hash, BackendError> {
    let mut hasher = blake3::Hasher::new();
    pages(backend, ALL_ROWS, |page| {
        for part in page.iter().flat_map(|(key, value)| [key, value]) {
            hasher.update(&(part.len() as u64).to_be_bytes()).update(part);
        }
        Ok(())
    })?;
    Ok(hasher.finalize())
}

impl Backend for Database {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError> {
        self.call(|backend| backend.get(key))
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Result<Vec<Row>, BackendError> {
        self.call(|backend| backend.scan(start, end, limit))
    }

    fn apply(&self, batch: &[Operation]) -> Result<(), BackendError> {
        self.call(|backend| backend.apply(batch))
    }

    fn flush(&self) -> Result<(), BackendError> {
        self.call(|backend| backend.flush())
    }
}

impl Store {
    /// Replaces the state database with a compact copy. Commits do this automatically when the
    /// database has grown too large.
    ///
    /// # Errors
    /// Returns any I/O or database error. If only creating the copy fails, the store stays open for
    /// writing.
    pub fn rewrite_database(&mut self) -> Result<(), StoreError> {
        self.write(Self::rewrite)?
    }

    /// Rewrites the database. The inner error means that creating the copy failed and the store is
    /// unchanged; the outer error closes the store for writing.
    fn rewrite(&mut self) -> Result<Result<(), StoreError>, StoreError> {
        let database = self.database.as_ref();
        let Some(engine) = database.engine else { return Ok(Ok(())) };
        let before = database.bytes(engine)?;
        let copied =
            database.prepare(engine, |next| Ok(copy_rows(database, next.as_ref(), ALL_ROWS)?));
        if let Err(error) = copied {
            self.rewrite_at = before.saturating_add(engine.min_rewrite_bytes());
            return Ok(Err(error));
        }
        database.swap(engine)?;
        let after = database.bytes(engine)?;
        self.rewrite_at = after.saturating_mul(GROWTH);
        tracing::info!(before, after, "rewrote the state database");
        Ok(Ok(()))
    }

    /// Makes the tables durable, and rewrites the database if it exceeds its size threshold.
    pub(crate) fn flush_tables(&mut self) -> Result<(), StoreError> {
        self.reader.tables.flush()?;
        let Some(engine) = self.database.engine else { return Ok(()) };
        if self.database.bytes(engine)? > self.rewrite_at.max(engine.min_rewrite_bytes())
            && let Err(error) = self.rewrite()?
        {
            tracing::warn!(%error, "cannot rewrite the state database; it is tried again later");
        }
        Ok(())
    }
}
