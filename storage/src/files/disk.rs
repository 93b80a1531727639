//! The file system abstraction of this crate.
//!
//! Every file except sled's own is accessed through [`Disk`]. Tests and the simulator can therefore
//! cut the power between any two operations ([`super::faulty::FaultyDisk`]) while running the
//! production code unchanged.

use std::os::unix::fs::{FileExt, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, fs, io};

use super::sync_time::measured;

/// An open file. It has no cursor: reads and writes take an offset, so all methods take `&self`.
pub trait DiskFile: fmt::Debug + Send + Sync {
    /// The size of the file in bytes, including unsynced writes.
    fn size(&self) -> io::Result<u64>;

    /// Reads at `offset` until `buffer` is full or the file ends. Returns the number of bytes read.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize>;

    /// Writes all of `bytes` at `offset`, extending the file. On an error any prefix may have been written.
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Truncates the file to `size` bytes.
    fn truncate(&self, size: u64) -> io::Result<()>;

    /// Blocks until all writes are durable. After an error, the contents on disk are unknown.
    fn sync_data(&self) -> io::Result<()>;
}

/// The file system operations that the store needs.
///
/// Creating, renaming or removing a file is durable only after [`Disk::sync_dir`] on its directory.
pub trait Disk: fmt::Debug + Send + Sync {
    /// Opens an existing file for reading and writing. Fails with `NotFound` if it does not exist.
    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>>;

    /// Opens an existing file for reading, which also works on a read-only disk. Fails with
    /// `NotFound` if it does not exist.
    fn open_to_read(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.open(path)
    }

    /// Creates an empty file. Fails with `AlreadyExists` if the name is taken.
    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>>;

    /// Renames a file, replacing any existing file at `to`.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    /// Removes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;

    /// The sorted paths of the entries in `dir`; empty if the directory does not exist.
    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>>;

    /// Creates a directory and its parents.
    fn create_dir(&self, dir: &Path) -> io::Result<()>;

    /// Makes the directory entries of `dir` durable.
    fn sync_dir(&self, dir: &Path) -> io::Result<()>;
}

/// The errno of a device I/O error.
pub(crate) const EIO: i32 = 5;

/// Whether an error means that the disk is full, over quota or read-only. Freeing space or
/// remounting resolves such an error.
#[must_use]
pub fn takes_no_writes(error: &io::Error) -> bool {
    use io::ErrorKind::{FileTooLarge, QuotaExceeded, ReadOnlyFilesystem, StorageFull};
    matches!(error.kind(), FileTooLarge | QuotaExceeded | ReadOnlyFilesystem | StorageFull)
}

/// Removes a file, ignoring `NotFound`.
pub(crate) fn remove_if_exists(disk: &dyn Disk, path: &Path) -> io::Result<()> {
    match disk.remove(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Writes a file atomically: writes and syncs a temporary file, calls `check` on it, and renames it
/// to `path`. The rename is durable after the next sync of the directory.
pub(crate) fn write_atomic(
    disk: &dyn Disk,
    path: &Path,
    bytes: &[u8],
    check: impl FnOnce(&Arc<dyn DiskFile>) -> io::Result<()>,
) -> io::Result<Arc<dyn DiskFile>> {
    let temporary = path.with_extension("new");
    remove_if_exists(disk, &temporary)?;
    let file = disk.create(&temporary)?;
    file.write_at(0, bytes)?;
    file.sync_data()?;
    check(&file)?;
    disk.rename(&temporary, path)?;
    Ok(file)
}

/// Copies and syncs a file in pieces, since a log may be 1 GiB. `io::copy` could share the old
/// file's blocks.
pub(crate) fn copy(from: &dyn DiskFile, to: &dyn DiskFile) -> io::Result<()> {
    let mut buffer = vec![0; 1 << 20];
    for offset in (0..from.size()?).step_by(buffer.len()) {
        let read = from.read_at(offset, &mut buffer)?;
        to.write_at(offset, buffer.get(..read).unwrap_or_default())?;
    }
    to.sync_data()
}

/// The parent directory of `path`, or `.` for a bare file name.
pub(crate) fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(dir) if !dir.as_os_str().is_empty() => dir,
        _ => Path::new("."),
    }
}

/// The operating system's file system.
#[derive(Clone, Copy, Debug, Default)]
pub struct RealDisk;

#[derive(Debug)]
pub(crate) struct RealFile(pub(crate) fs::File);

impl DiskFile for RealFile {
    fn size(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut done = 0;
        while let Some(rest) = buffer.get_mut(done..).filter(|rest| !rest.is_empty()) {
            match self.0.read_at(rest, offset.saturating_add(done as u64)) {
                Ok(0) => break,
                Ok(read) => done += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(done)
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, offset)
    }

    fn truncate(&self, size: u64) -> io::Result<()> {
        self.0.set_len(size)
    }

    fn sync_data(&self) -> io::Result<()> {
        measured(|| self.0.sync_data())
    }
}

impl Disk for RealDisk {
    fn open_to_read(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(ReadOnlyFile(RealFile(fs::File::open(path)?))))
    }

    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let file = fs::File::options().read(true).write(true).open(path)?;
        Ok(Arc::new(RealFile(file)))
    }

    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let mut options = fs::File::options();
        // Owner-only access regardless of the umask: some files contain a validator's unrevealed
        // data.
        let file = options.read(true).write(true).create_new(true).mode(0o600).open(path)?;
        Ok(Arc::new(RealFile(file)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        fs::remove_file(path)
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        let entries = match fs::read_dir(dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            other => other?,
        };
        let mut paths =
            entries.map(|entry| entry.map(|entry| entry.path())).collect::<io::Result<Vec<_>>>()?;
        paths.sort();
        Ok(paths)
    }

    fn create_dir(&self, dir: &Path) -> io::Result<()> {
        fs::create_dir_all(dir)
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        measured(|| fs::File::open(dir)?.sync_all())
    }
}

/// A read-only view of the operating system's file system, for inspection.
///
/// Truncating and syncing are no-ops, so recovery code that truncates a torn tail can run
/// unchanged. Every other modification fails.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReadOnlyDisk;

#[derive(Debug)]
struct ReadOnlyFile(RealFile);

pub(crate) fn read_only() -> io::Error {
    io::ErrorKind::ReadOnlyFilesystem.into()
}

impl DiskFile for ReadOnlyFile {
    fn size(&self) -> io::Result<u64> {
        self.0.size()
    }

    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read_at(offset, buffer)
    }

    fn write_at(&self, _offset: u64, _bytes: &[u8]) -> io::Result<()> {
        Err(read_only())
    }

    fn truncate(&self, _size: u64) -> io::Result<()> {
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }
}

impl Disk for ReadOnlyDisk {
    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(ReadOnlyFile(RealFile(fs::File::open(path)?))))
    }

    fn create(&self, _path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        Err(read_only())
    }

    fn rename(&self, _from: &Path, _to: &Path) -> io::Result<()> {
        Err(read_only())
    }

    fn remove(&self, _path: &Path) -> io::Result<()> {
        Err(read_only())
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        RealDisk.list(dir)
    }

    fn create_dir(&self, _dir: &Path) -> io::Result<()> {
        Err(read_only())
    }

    fn sync_dir(&self, _dir: &Path) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_real_file_reads_back_what_was_written_and_stops_at_its_end() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        let disk = RealDisk;
        assert_eq!(disk.open(&path).unwrap_err().kind(), io::ErrorKind::NotFound);
        let file = disk.create(&path).unwrap();
        assert_eq!(disk.create(&path).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        file.write_at(4, b"abcd").unwrap();
        file.sync_data().unwrap();
        disk.sync_dir(dir.path()).unwrap();
        let mut buffer = [9; 16];
        assert_eq!(file.read_at(2, &mut buffer).unwrap(), 6);
        assert_eq!(&buffer[..6], b"\0\0abcd");
        file.truncate(6).unwrap();
        assert_eq!(file.size().unwrap(), 6);
        assert_eq!(file.read_at(100, &mut buffer).unwrap(), 0);
    }

    #[test]
    fn a_read_only_disk_modifies_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        fs::write(&path, b"abcdef").unwrap();
        let file = ReadOnlyDisk.open(&path).unwrap();
        file.truncate(2).unwrap();
        assert!(file.write_at(0, b"x").is_err() && ReadOnlyDisk.create(&path).is_err());
        assert!(ReadOnlyDisk.rename(&path, &path).is_err() && ReadOnlyDisk.remove(&path).is_err());
        assert_eq!(fs::read(&path).unwrap(), b"abcdef");
    }

    #[test]
    fn names_are_listed_renamed_and_removed() {
        let dir = tempfile::tempdir().unwrap();
        let one = dir.path().join("one");
        let two = dir.path().join("two");
        RealDisk.create(&one).unwrap();
        RealDisk.rename(&one, &two).unwrap();
        assert_eq!(RealDisk.list(dir.path()).unwrap(), std::slice::from_ref(&two));
        RealDisk.remove(&two).unwrap();
        remove_if_exists(&RealDisk, &two).unwrap();
        assert!(RealDisk.list(&dir.path().join("none")).unwrap().is_empty());
    }
}
