//! Stores bundle bodies in memory up to a budget, then in unnamed files that are removed when the
//! bundle is dropped or the process exits.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use ganglion_base::units::show_bytes;

/// Memory budget for all bundle bodies together.
const MEMORY_BYTES: u64 = 32 << 20;
/// Memory budget for one bundle body. A larger body moves to disk.
const BODY_MEMORY_BYTES: u64 = 2 << 20;
/// Disk budget for all bundle bodies together.
const DISK_BYTES: u64 = 64 << 30;
/// Free disk space that the spool leaves for the node's store.
pub(super) const RESERVE_BYTES: u64 = 1 << 30;

/// Why a payload could not be stored.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SpoolError {
    #[error("it needs more than its share of the free disk space, {}", show_bytes(*.0))]
    Quota(u64),
    #[error("the data directory's disk failed: {0}")]
    Io(#[from] io::Error),
}

/// Temporary storage for bundle bodies. Clones share the memory and disk budgets.
#[derive(Clone, Debug)]
pub(crate) struct Spool(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    dir: PathBuf,
    in_memory: AtomicU64,
    on_disk: AtomicU64,
}

impl Spool {
    pub(crate) fn new(dir: PathBuf) -> Self {
        Self(Arc::new(Shared { dir, in_memory: AtomicU64::new(0), on_disk: AtomicU64::new(0) }))
    }

    /// Returns the size allowance in bytes for each of `bodies` bodies: an equal share of the
    /// available space, so that no body crowds out another or the store.
    pub(crate) fn share(&self, bodies: usize) -> u64 {
        let free = ganglion_base::available_space(&self.0.dir).unwrap_or(0);
        let disk = (free + self.0.on_disk.load(Ordering::Relaxed)).saturating_sub(RESERVE_BYTES);
        disk.clamp(MEMORY_BYTES, DISK_BYTES) / bodies.max(1) as u64
    }

    pub(super) fn body(&self, allowance: u64) -> Body {
        Body { spool: self.clone(), allowance, len: 0, location: Location::Memory(Vec::new()) }
    }

    /// Returns the first `len` bytes of `file` as a complete body.
    pub(super) fn adopt(&self, file: File, len: u64) -> Body {
        self.0.on_disk.fetch_add(len, Ordering::Relaxed);
        Body { spool: self.clone(), allowance: len, len, location: Location::File(Arc::new(file)) }
    }

    fn take_memory(&self, bytes: u64) -> bool {
        let take = |used: u64| Some(used + bytes).filter(|used| *used <= MEMORY_BYTES);
        self.0.in_memory.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
    }
}

/// The concatenated payloads of a bundle: an append-only byte buffer in memory or in a temporary
/// file.
#[derive(Debug)]
pub(super) struct Body {
    spool: Spool,
    allowance: u64,
    len: u64,
    location: Location,
}

#[derive(Debug)]
enum Location {
    Memory(Vec<u8>),
    File(Arc<File>),
}

impl Body {
    /// Appends `bytes` and returns them to the caller. On error the body is unchanged.
    pub(super) async fn append(&mut self, bytes: Vec<u8>) -> Result<Vec<u8>, SpoolError> {
        let offset = self.len;
        let more = bytes.len() as u64;
        if offset + more > self.allowance {
            return Err(SpoolError::Quota(self.allowance));
        }
        if let Location::Memory(buffer) = &mut self.location
            && offset + more <= BODY_MEMORY_BYTES
            && self.spool.take_memory(more)
        {
            buffer.extend_from_slice(&bytes);
            self.len += more;
            return Ok(bytes);
        }
        let file = self.file().await?;
        let bytes = blocking(move || file.write_all_at(&bytes, offset).map(|()| bytes)).await?;
        self.len += more;
        self.spool.0.on_disk.fetch_add(more, Ordering::Relaxed);
        Ok(bytes)
    }

    /// Returns the body's backing file. If the body is still in memory, moves it to a new file
    /// first.
    async fn file(&mut self) -> io::Result<Arc<File>> {
        let buffer = match &self.location {
            Location::File(file) => return Ok(Arc::clone(file)),
            Location::Memory(buffer) => buffer.clone(),
        };
        let dir = self.spool.0.dir.clone();
        let file = blocking(move || {
            let file = tempfile::tempfile_in(dir)?;
            file.write_all_at(&buffer, 0).map(|()| Arc::new(file))
        });
        let file = file.await?;
        self.location = Location::File(Arc::clone(&file));
        self.spool.0.in_memory.fetch_sub(self.len, Ordering::Relaxed);
        self.spool.0.on_disk.fetch_add(self.len, Ordering::Relaxed);
        Ok(file)
    }

    pub(super) async fn read(&self, range: Range<usize>) -> io::Result<Vec<u8>> {
        let Location::File(file) = &self.location else { return self.read_blocking(range) };
        if let Some(bytes) = read_cached(file, range.clone()) {
            // A caller that reads a whole bundle must not keep other tasks from running.
            tokio::task::yield_now().await;
            return Ok(bytes);
        }
        let file = Arc::clone(file);
        blocking(move || read_range(&file, range)).await
    }

    pub(super) fn read_blocking(&self, range: Range<usize>) -> io::Result<Vec<u8>> {
        match &self.location {
            Location::File(file) => read_range(file, range),
            Location::Memory(all) => {
                Ok(all.get(range).ok_or(io::ErrorKind::UnexpectedEof)?.to_vec())
            }
        }
    }
}

fn read_range(file: &File, range: Range<usize>) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; range.len()];
    file.read_exact_at(&mut bytes, range.start as u64).map(|()| bytes)
}

/// Reads a range if that needs no wait for the disk, and is no longer than a body in memory.
///
/// A body that was just written is usually still in the page cache. Copying from there costs less
/// than handing the read to another thread.
#[cfg(target_os = "linux")]
fn read_cached(file: &File, range: Range<usize>) -> Option<Vec<u8>> {
    use rustix::io::{ReadWriteFlags, preadv2};

    if range.len() as u64 > BODY_MEMORY_BYTES {
        return None;
    }
    let mut bytes = vec![0; range.len()];
    let buffers = &mut [io::IoSliceMut::new(&mut bytes)];
    let read = preadv2(file, buffers, range.start as u64, ReadWriteFlags::NOWAIT).ok()?;
    (read == range.len()).then_some(bytes)
}

#[cfg(not(target_os = "linux"))]
const fn read_cached(_: &File, _: Range<usize>) -> Option<Vec<u8>> {
    None
}

impl Drop for Body {
    fn drop(&mut self) {
        let used = match self.location {
            Location::Memory(_) => &self.spool.0.in_memory,
            Location::File(_) => &self.spool.0.on_disk,
        };
        used.fetch_sub(self.len, Ordering::Relaxed);
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[tokio::test]
    async fn bodies_move_to_disk_beyond_the_memory_budget_and_leave_nothing_behind() {
        let dir = tempfile::tempdir().unwrap();
        let spool = Spool::new(dir.path().into());
        let used = || [&spool.0.in_memory, &spool.0.on_disk].map(|n| n.load(Ordering::Relaxed));
        let mut bodies = Vec::new();
        for byte in 0..40 {
            let mut body = spool.body(u64::MAX);
            body.append(vec![byte; 1 << 20]).await.unwrap();
            bodies.push(body);
        }
        assert_eq!(used(), [MEMORY_BYTES, 8 << 20]);
        bodies[1].append(vec![99; 2]).await.unwrap();
        assert_eq!(bodies[1].read((1 << 20) - 1..(1 << 20) + 1).await.unwrap(), [1, 99]);
        assert_eq!(bodies[39].read(0..1).await.unwrap(), [39]);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
        drop(bodies);
        assert_eq!(used(), [0, 0]);
    }

    #[tokio::test]
    async fn a_file_gives_any_range_that_it_has_and_no_part_of_another() {
        let all: Vec<u8> = (0..=250).cycle().take(3 << 20).collect();
        let mut body = Spool::new(std::env::temp_dir()).body(u64::MAX);
        body.append(all.clone()).await.unwrap();
        for range in [0..0, 7..9, 4_000..1 << 20, 1..all.len()] {
            assert!(body.read(range.clone()).await.unwrap() == all[range]);
        }
        let beyond = body.read(all.len() - 1..all.len() + 1).await;
        assert_eq!(beyond.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
    }

    #[tokio::test]
    async fn a_body_over_its_allowance_refuses_that_payload_only() {
        let mut body = Spool::new(std::env::temp_dir()).body(4);
        body.append(vec![1; 3]).await.unwrap();
        assert_matches!(body.append(vec![2; 2]).await, Err(SpoolError::Quota(4)));
        body.append(vec![3]).await.unwrap();
        assert_eq!(body.read(0..4).await.unwrap(), [1, 1, 1, 3]);
    }
}
