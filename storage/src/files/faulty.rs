//! An in-memory disk with realistic fault injection.
//!
//! ```text
//!  write ──► content ──► (un-synced changes, in order) ──sync_data──► durable
//!                              │ crash: a prefix survives, its last write possibly torn
//!                              │ killed process: all stay as they are, readable and not durable
//!                              └ failed sync: lost for good, though still readable
//! ```
//! The last case models Linux: after a failed `fsync` the pages are marked clean, so a second one
//! "succeeds" although the bytes never reach the disk. Directory entries (create, rename, remove)
//! follow the same rules under `sync_dir`. Creating a directory is durable immediately.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::disk::{Disk, DiskFile};

/// Selects which unsynced changes survive a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crash {
    /// All unsynced changes are lost.
    LoseAll,
    /// All unsynced changes survive, as if the kernel had written them back.
    KeepAll,
    /// The process is killed but the power stays on: unsynced changes remain readable and unsynced.
    Killed,
    /// All changes survive, except that each file's last write is torn after this many bytes.
    TornAt(usize),
    /// Each file keeps a random prefix of its changes, chosen by this seed, with the last write
    /// torn.
    Seeded(u64),
}

#[derive(Clone, Debug)]
enum Change {
    Write { offset: usize, bytes: Vec<u8> },
    Truncate { size: usize },
}

#[derive(Clone, Debug)]
enum NameChange {
    Set { path: PathBuf, inode: usize },
    Rename { from: PathBuf, to: PathBuf },
    Remove { path: PathBuf },
}

#[derive(Debug, Default)]
struct Inode {
    content: Vec<u8>,
    durable: Vec<u8>,
    pending: Vec<Change>,
}

#[derive(Debug, Default)]
struct DiskState {
    inodes: Vec<Inode>,
    names: BTreeMap<PathBuf, usize>,
    names_durable: BTreeMap<PathBuf, usize>,
    names_pending: Vec<NameChange>,
    /// Number of crashes so far. Handles opened before the last crash are invalid.
    boot: u64,
    operations: u64,
    writes: u64,
    syncs: u64,
    power_cut_at: Option<u64>,
    fail_write_at: Option<u64>,
    fail_sync_at: Option<u64>,
    capacity: Option<usize>,
    power_is_off: bool,
    ignores_syncs: bool,
}

/// An in-memory disk with fault injection. Clones share the same contents.
#[derive(Clone, Debug, Default)]
pub struct FaultyDisk(Arc<Mutex<DiskState>>);

#[derive(Debug)]
struct FaultyFile {
    disk: FaultyDisk,
    inode: usize,
    boot: u64,
}

fn io_error(kind: io::ErrorKind, why: &str) -> io::Error {
    io::Error::new(kind, why.to_owned())
}

impl FaultyDisk {
    /// An empty disk without faults.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The number of mutating operations so far: creates, writes, truncates, syncs, renames and
    /// removes.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.state().operations
    }

    /// The number of syncs so far.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.state().syncs
    }

    /// Schedules an interruption in the middle of the mutating operation with this zero-based
    /// number, counted from the disk's creation. All later operations fail until
    /// [`FaultyDisk::crash`], whose argument decides whether it was a power loss or a killed
    /// process.
    pub fn cut_power_at(&self, operation: u64) {
        self.state().power_cut_at = Some(operation);
    }

    /// Whether the scheduled interruption has occurred and `crash` has not been called since.
    #[must_use]
    pub fn is_cut_off(&self) -> bool {
        self.state().power_is_off
    }

    /// Fails the `nth` write from now (0 = the next one) after writing half of its bytes.
    pub fn fail_write(&self, nth: u64) {
        let mut state = self.state();
        state.fail_write_at = Some(state.writes + nth);
    }

    /// Fails the `nth` sync from now (0 = the next one). The changes that it covers never become
    /// durable.
    pub fn fail_sync(&self, nth: u64) {
        let mut state = self.state();
        state.fail_sync_at = Some(state.syncs + nth);
    }

    /// Makes syncs succeed without doing anything, like a drive that does not flush its cache.
    pub fn lie_about_syncs(&self) {
        self.state().ignores_syncs = true;
    }

    /// Limits the total size of all files; `None` removes the limit.
    pub fn set_capacity(&self, bytes: Option<usize>) {
        self.state().capacity = bytes;
    }

    /// The total size of all files in bytes.
    #[must_use]
    pub fn used(&self) -> usize {
        self.state().used()
    }

    /// Simulates a restart of the machine or the process. `crash` selects which unsynced changes
    /// survive. Open handles become invalid, and scheduled faults are cancelled.
    pub fn crash(&self, crash: Crash) {
        let mut state = self.state();
        if crash != Crash::Killed {
            state.apply_crash(crash);
        }
        state.boot += 1;
        state.power_cut_at = None;
        state.fail_write_at = None;
        state.fail_sync_at = None;
        state.power_is_off = false;
    }

    /// Simulates corruption by durably XOR-ing the byte at `offset` of a file with `mask`. Returns
    /// `false` if there is no such durable byte.
    #[must_use]
    pub fn flip(&self, path: &Path, offset: usize, mask: u8) -> bool {
        let mut state = self.state();
        let Some(&inode) = state.names.get(path) else { return false };
        let Some(inode) = state.inodes.get_mut(inode) else { return false };
        match (inode.content.get_mut(offset), inode.durable.get_mut(offset)) {
            (Some(seen), Some(durable)) => {
                *seen ^= mask;
                *durable ^= mask;
                true
            }
            _ => false,
        }
    }

    /// The bytes of a file as a reader sees them.
    #[must_use]
    pub fn content(&self, path: &Path) -> Option<Vec<u8>> {
        let state = self.state();
        let inode = *state.names.get(path)?;
        state.inodes.get(inode).map(|inode| inode.content.clone())
    }

    /// The bytes of a file after losing all unsynced changes; `None` if the file would not exist.
    #[must_use]
    pub fn durable(&self, path: &Path) -> Option<Vec<u8>> {
        self.look_at_durable(path, <[u8]>::to_vec)
    }

    /// Calls `look` with a file's durable bytes, without copying them. `look` must not use the
    /// disk, which is locked meanwhile.
    pub fn look_at_durable<T>(&self, path: &Path, look: impl FnOnce(&[u8]) -> T) -> Option<T> {
        let state = self.state();
        let inode = *state.names_durable.get(path)?;
        state.inodes.get(inode).map(|inode| look(&inode.durable))
    }

    /// Creates or replaces a file with durable contents, bypassing fault injection.
    pub fn plant(&self, path: &Path, content: &[u8]) {
        let mut state = self.state();
        let inode = state.inodes.len();
        state.inodes.push(Inode {
            content: content.to_vec(),
            durable: content.to_vec(),
            pending: Vec::new(),
        });
        state.names.insert(path.to_owned(), inode);
        state.names_durable.insert(path.to_owned(), inode);
    }

    /// A second disk with the same files, all durable, and no faults.
    #[must_use]
    pub fn copy(&self) -> Self {
        let copy = Self::new();
        let paths: Vec<PathBuf> = self.state().names.keys().cloned().collect();
        for path in paths {
            if let Some(content) = self.content(&path) {
                copy.plant(&path, &content);
            }
        }
        copy
    }

    fn handle(&self, state: &DiskState, inode: usize) -> Arc<dyn DiskFile> {
        Arc::new(FaultyFile { disk: self.clone(), inode, boot: state.boot })
    }
}

/// Seeded random generator that decides how many unsynced changes survive.
struct Rng(u64);

impl Rng {
    fn new(crash: Crash) -> Self {
        Self(if let Crash::Seeded(seed) = crash { seed } else { 0 })
    }

    /// A pseudo-random number below `below`, from `SplitMix64`.
    fn next(&mut self, below: usize) -> usize {
        let word = ganglion_types::splitmix::next(&mut self.0);
        usize::try_from(word % (below.max(1) as u64)).unwrap_or(0)
    }

    fn surviving_count(&mut self, crash: Crash, pending: usize) -> usize {
        match crash {
            Crash::LoseAll => 0,
            Crash::KeepAll | Crash::Killed | Crash::TornAt(_) => pending,
            Crash::Seeded(_) => self.next(pending + 1),
        }
    }
}

impl Inode {
    fn apply_crash(&mut self, crash: Crash, rng: &mut Rng) {
        let pending = std::mem::take(&mut self.pending);
        let kept = rng.surviving_count(crash, pending.len());
        for (position, change) in pending.iter().take(kept).enumerate() {
            let last = position + 1 == kept;
            let torn = match (crash, change) {
                (Crash::TornAt(bytes), _) if last => Some(bytes),
                (Crash::Seeded(_), Change::Write { bytes, .. }) if last => {
                    Some(rng.next(bytes.len() + 1))
                }
                _ => None,
            };
            change.apply(&mut self.durable, torn);
        }
        self.content.clone_from(&self.durable);
    }
}

/// Copies as many bytes as fit in both slices, and returns their number.
fn copy(from: &[u8], to: &mut [u8]) -> usize {
    let length = from.len().min(to.len());
    to.split_at_mut(length).0.copy_from_slice(from.split_at(length).0);
    length
}

impl Change {
    /// Applies the change. With `torn`, only that many leading bytes of a write are applied.
    fn apply(&self, content: &mut Vec<u8>, torn: Option<usize>) {
        match self {
            Self::Truncate { size } => content.truncate(*size),
            Self::Write { offset, bytes } => {
                let kept = torn.and_then(|torn| bytes.get(..torn)).unwrap_or(bytes);
                if !kept.is_empty() && content.len() < *offset {
                    content.resize(*offset, 0);
                }
                let over = copy(kept, content.get_mut(*offset..).unwrap_or_default());
                content.extend_from_slice(kept.split_at(over).1);
            }
        }
    }
}

impl NameChange {
    fn apply(&self, names: &mut BTreeMap<PathBuf, usize>) {
        match self {
            Self::Set { path, inode } => {
                names.insert(path.clone(), *inode);
            }
            Self::Rename { from, to } => {
                if let Some(inode) = names.remove(from) {
                    names.insert(to.clone(), inode);
                }
            }
            Self::Remove { path } => {
                names.remove(path);
            }
        }
    }
}

impl DiskState {
    /// Makes each unsynced change durable or discards it, as `crash` specifies.
    fn apply_crash(&mut self, crash: Crash) {
        let mut rng = Rng::new(crash);
        for inode in &mut self.inodes {
            inode.apply_crash(crash, &mut rng);
        }
        let pending = std::mem::take(&mut self.names_pending);
        let kept = rng.surviving_count(crash, pending.len());
        for change in pending.iter().take(kept) {
            change.apply(&mut self.names_durable);
        }
        self.names = self.names_durable.clone();
    }

    fn used(&self) -> usize {
        self.names
            .values()
            .filter_map(|inode| self.inodes.get(*inode))
            .map(|inode| inode.content.len())
            .sum()
    }

    fn check_power(&self) -> io::Result<()> {
        if self.power_is_off {
            return Err(io_error(io::ErrorKind::Other, "the power is off"));
        }
        Ok(())
    }

    /// Counts a mutating operation. Returns `true` if the power fails during it.
    fn count(&mut self) -> io::Result<bool> {
        self.check_power()?;
        let cut = self.power_cut_at == Some(self.operations);
        self.operations += 1;
        self.power_is_off = cut;
        Ok(cut)
    }

    fn change_name(&mut self, change: NameChange) -> io::Result<()> {
        if self.count()? {
            return Err(io_error(io::ErrorKind::Other, "the power went off"));
        }
        change.apply(&mut self.names);
        self.names_pending.push(change);
        Ok(())
    }

    fn inode(&mut self, inode: usize) -> io::Result<&mut Inode> {
        self.inodes.get_mut(inode).ok_or_else(|| io_error(io::ErrorKind::NotFound, "no such inode"))
    }

    fn write(&mut self, inode: usize, offset: usize, bytes: &[u8]) -> io::Result<()> {
        let cut = self.count()?;
        let failing = self.fail_write_at == Some(self.writes);
        self.writes += 1;

        let available = self.capacity.map(|capacity| capacity.saturating_sub(self.used()));
        let file = self.inode(inode)?;
        let growth = (offset + bytes.len()).saturating_sub(file.content.len());
        let full = available.is_some_and(|available| growth > available);
        let done = if cut || failing || full { bytes.len() / 2 } else { bytes.len() };
        let done = if full { done.min(bytes.len() - growth.min(bytes.len())) } else { done };

        let change = Change::Write { offset, bytes: bytes.split_at(done).0.to_vec() };
        change.apply(&mut file.content, None);
        file.pending.push(change);

        match (cut, full, failing) {
            (true, _, _) => Err(io_error(io::ErrorKind::Other, "the power went off")),
            (_, true, _) => Err(io_error(io::ErrorKind::StorageFull, "no space left")),
            (_, _, true) => Err(io_error(io::ErrorKind::Other, "the write failed")),
            _ => Ok(()),
        }
    }

    /// Counts a sync. Returns `true` if it is scheduled to fail, and an error if the power is off.
    fn sync(&mut self) -> io::Result<bool> {
        if self.count()? {
            return Err(io_error(io::ErrorKind::Other, "the power went off"));
        }
        let failing = self.fail_sync_at == Some(self.syncs);
        self.syncs += 1;
        Ok(failing)
    }
}

impl FaultyFile {
    fn state(&self) -> io::Result<MutexGuard<'_, DiskState>> {
        let state = self.disk.state();
        state.check_power()?;
        if state.boot != self.boot {
            return Err(io_error(io::ErrorKind::Other, "this handle is from before the crash"));
        }
        Ok(state)
    }
}

fn position(offset: u64) -> io::Result<usize> {
    usize::try_from(offset).map_err(|_| io_error(io::ErrorKind::InvalidInput, "offset too large"))
}

impl DiskFile for FaultyFile {
    fn size(&self) -> io::Result<u64> {
        Ok(self.state()?.inode(self.inode)?.content.len() as u64)
    }

    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut state = self.state()?;
        let content = &state.inode(self.inode)?.content;
        let remaining = content.get(position(offset)?..).unwrap_or_default();
        Ok(copy(remaining, buffer))
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.state()?.write(self.inode, position(offset)?, bytes)
    }

    fn truncate(&self, size: u64) -> io::Result<()> {
        let mut state = self.state()?;
        if state.count()? {
            return Err(io_error(io::ErrorKind::Other, "the power went off"));
        }
        let change = Change::Truncate { size: position(size)? };
        let file = state.inode(self.inode)?;
        change.apply(&mut file.content, None);
        file.pending.push(change);
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        let mut state = self.state()?;
        let failed = state.sync()?;
        if state.ignores_syncs {
            return Ok(());
        }
        let file = state.inode(self.inode)?;
        let pending = std::mem::take(&mut file.pending);
        if failed {
            return Err(io_error(io::ErrorKind::Other, "the sync failed"));
        }
        for change in &pending {
            change.apply(&mut file.durable, None);
        }
        Ok(())
    }
}

impl Disk for FaultyDisk {
    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let state = self.state();
        state.check_power()?;
        match state.names.get(path) {
            Some(&inode) => Ok(self.handle(&state, inode)),
            None => Err(io_error(io::ErrorKind::NotFound, "no such file")),
        }
    }

    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let mut state = self.state();
        state.check_power()?;
        if state.names.contains_key(path) {
            return Err(io_error(io::ErrorKind::AlreadyExists, "the file exists"));
        }
        let inode = state.inodes.len();
        state.change_name(NameChange::Set { path: path.to_owned(), inode })?;
        state.inodes.push(Inode::default());
        Ok(self.handle(&state, inode))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.state();
        state.check_power()?;
        if !state.names.contains_key(from) {
            return Err(io_error(io::ErrorKind::NotFound, "no such file"));
        }
        state.change_name(NameChange::Rename { from: from.to_owned(), to: to.to_owned() })
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state();
        state.check_power()?;
        if !state.names.contains_key(path) {
            return Err(io_error(io::ErrorKind::NotFound, "no such file"));
        }
        state.change_name(NameChange::Remove { path: path.to_owned() })
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        let state = self.state();
        state.check_power()?;
        Ok(state.names.keys().filter(|path| path.parent() == Some(dir)).cloned().collect())
    }

    fn create_dir(&self, _dir: &Path) -> io::Result<()> {
        self.state().check_power()
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        let mut state = self.state();
        let failed = state.sync()?;
        if state.ignores_syncs {
            return Ok(());
        }
        // Entries of other directories stay pending. Order is preserved within a directory.
        let (here, elsewhere) = std::mem::take(&mut state.names_pending)
            .into_iter()
            .partition::<Vec<_>, _>(|change| change.dir() == Some(dir));
        state.names_pending = elsewhere;
        if failed {
            return Err(io_error(io::ErrorKind::Other, "the sync failed"));
        }
        for change in &here {
            change.apply(&mut state.names_durable);
        }
        Ok(())
    }
}

impl NameChange {
    fn dir(&self) -> Option<&Path> {
        match self {
            Self::Set { path, .. } | Self::Remove { path } | Self::Rename { to: path, .. } => {
                path.parent()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk_with(bytes: &[u8]) -> (FaultyDisk, Arc<dyn DiskFile>, PathBuf) {
        let disk = FaultyDisk::new();
        let path = PathBuf::from("/d/file");
        let file = disk.create(&path).unwrap();
        disk.sync_dir(Path::new("/d")).unwrap();
        file.write_at(0, bytes).unwrap();
        file.sync_data().unwrap();
        (disk, file, path)
    }

    #[test]
    fn only_synced_bytes_survive_the_worst_crash() {
        let (disk, file, path) = disk_with(b"kept");
        file.write_at(4, b" lost").unwrap();
        assert_eq!(disk.content(&path).unwrap(), b"kept lost");
        assert_eq!(disk.durable(&path).unwrap(), b"kept");
        disk.crash(Crash::LoseAll);
        assert_eq!(disk.content(&path).unwrap(), b"kept");
        assert!(file.size().is_err(), "a handle from before the crash is dead");
    }

    #[test]
    fn unsynced_writes_survive_a_kill_but_not_a_power_loss() {
        let (disk, file, path) = disk_with(b"kept");
        file.write_at(4, b" read").unwrap();
        disk.create(Path::new("/d/new")).unwrap();
        disk.crash(Crash::Killed);
        assert!(file.size().is_err(), "a handle of the killed process is dead");
        assert_eq!(disk.content(&path).unwrap(), b"kept read");
        assert!(disk.content(Path::new("/d/new")).is_some());
        disk.crash(Crash::LoseAll);
        assert_eq!(disk.content(&path).unwrap(), b"kept");
        assert!(disk.content(Path::new("/d/new")).is_none());
    }

    #[test]
    fn a_torn_crash_keeps_the_given_prefix_of_the_last_write() {
        let (disk, file, path) = disk_with(b"");
        file.write_at(0, b"ab").unwrap();
        file.write_at(2, b"cdef").unwrap();
        disk.crash(Crash::TornAt(1));
        assert_eq!(disk.content(&path).unwrap(), b"abc");
    }

    #[test]
    fn an_unsynced_name_does_not_survive() {
        let disk = FaultyDisk::new();
        let path = Path::new("/d/new");
        disk.create(path).unwrap().sync_data().unwrap();
        disk.crash(Crash::LoseAll);
        assert_eq!(disk.open(path).unwrap_err().kind(), io::ErrorKind::NotFound);
    }

    #[test]
    fn a_second_sync_does_not_save_what_a_failed_one_lost() {
        let (disk, file, path) = disk_with(b"kept");
        file.write_at(4, b" gone").unwrap();
        disk.fail_sync(0);
        assert!(file.sync_data().is_err());
        file.sync_data().unwrap();
        disk.crash(Crash::KeepAll);
        assert_eq!(disk.content(&path).unwrap(), b"kept");
    }

    #[test]
    fn a_full_disk_is_reported_and_accepts_writes_once_space_is_free() {
        let (disk, file, path) = disk_with(b"1234");
        disk.set_capacity(Some(6));
        assert_eq!(file.write_at(4, b"5678").unwrap_err().kind(), io::ErrorKind::StorageFull);
        assert!(disk.used() <= 6);
        disk.set_capacity(None);
        file.write_at(4, b"5678").unwrap();
        assert_eq!(disk.content(&path).unwrap(), b"12345678");
    }

    #[test]
    fn after_a_power_cut_nothing_works_until_the_restart() {
        let (disk, file, path) = disk_with(b"");
        disk.cut_power_at(disk.operations());
        assert!(file.write_at(0, b"abcd").is_err());
        assert!(file.size().is_err());
        assert!(disk.open(&path).is_err());
        disk.crash(Crash::KeepAll);
        assert_eq!(disk.open(&path).unwrap().size().unwrap(), 2, "half of the write got through");
    }
}
