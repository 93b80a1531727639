//! An in-memory backend that is persisted on any [`Disk`].
//!
//! Rows live in a map, and every batch is one frame of a journal that is replayed at open. On a
//! [`FaultyDisk`](crate::files::faulty::FaultyDisk) it is subject to that disk's injected faults, which
//! tests and the simulator rely on. It keeps every row in memory, so real nodes use sled.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::backend::{Backend, BackendError, Operation, Row, decode_operations, encode_operations};
use crate::error::{Damage, OpenError, Part};
use crate::files::disk::Disk;
use crate::files::frame::{FRAME_HEADER_BYTES, FrameFile, Identity, Opened};

const MAGIC: &[u8; 8] = b"GNGLJRNL";
const FRAME_BYTES_MAX: usize = 64 << 20;

/// An ordered map in memory, persisted as a journal of batches.
#[derive(Debug)]
pub struct MemoryBackend(Mutex<Inner>);

#[derive(Debug)]
struct Inner {
    rows: BTreeMap<Vec<u8>, Vec<u8>>,
    journal: FrameFile,
}

fn identity() -> Identity<'static> {
    Identity { magic: MAGIC, of: &[], frame_bytes_max: FRAME_BYTES_MAX }
}

impl MemoryBackend {
    /// Opens or creates the journal at `path`, truncating any torn tail.
    ///
    /// # Errors
    /// [`OpenError::Damaged`] if the header or a batch is invalid, or an I/O error.
    pub fn open(disk: &dyn Disk, path: &Path) -> Result<Self, OpenError> {
        let damaged =
            |damage| OpenError::damaged(crate::files::disk::parent(path), Part::State, damage);
        let opened = FrameFile::open(disk, path, identity()).map_err(OpenError::io(path))?;
        let (mut journal, frames) = match opened {
            Opened::Frames(journal, frames) => (journal, frames),
            Opened::Missing => {
                let created = FrameFile::create(disk, path, identity());
                (created.map_err(OpenError::io(path))?, Vec::new())
            }
            Opened::BadHeader => return Err(damaged(Damage::Header)),
            Opened::Newer(found) => {
                let known = crate::files::frame::FORMAT;
                return Err(OpenError::Newer { part: Part::State, found, known });
            }
        };
        journal.truncate_tail().map_err(OpenError::io(path))?;

        let mut rows = BTreeMap::new();
        for frame in frames {
            let batch = decode_operations(&frame.payload).ok_or_else(|| damaged(Damage::Header))?;
            apply(&mut rows, batch);
        }
        Ok(Self(Mutex::new(Inner { rows, journal })))
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn apply(rows: &mut BTreeMap<Vec<u8>, Vec<u8>>, batch: impl IntoIterator<Item = Operation>) {
    for (key, value) in batch {
        match value {
            Some(value) => drop(rows.insert(key, value)),
            None => drop(rows.remove(&key)),
        }
    }
}

impl From<io::Error> for BackendError {
    fn from(error: io::Error) -> Self {
        Self { full: crate::files::disk::takes_no_writes(&error), reason: error.to_string() }
    }
}

impl Backend for MemoryBackend {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError> {
        Ok(self.inner().rows.get(key).cloned())
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Result<Vec<Row>, BackendError> {
        if start >= end {
            return Ok(Vec::new());
        }
        let inner = self.inner();
        let rows = inner.rows.range(start.to_vec()..end.to_vec()).take(limit);
        Ok(rows.map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    fn apply(&self, batch: &[Operation]) -> Result<(), BackendError> {
        let mut inner = self.inner();
        let bytes = encode_operations(batch);
        debug_assert!(bytes.len() + FRAME_HEADER_BYTES <= FRAME_BYTES_MAX);
        inner.journal.append(0, &bytes)?;
        apply(&mut inner.rows, batch.iter().cloned());
        Ok(())
    }

    fn flush(&self) -> Result<(), BackendError> {
        Ok(self.inner().journal.sync()?)
    }
}
