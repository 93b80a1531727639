//! The lock that restricts a data directory to one process.

use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::{MetadataExt as _, lchown};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, thread};

use crate::error::OpenError;
use crate::maintenance::inspect::is_store_file;

/// An exclusive lock on a data directory, released on drop or when the process dies for any reason.
///
/// Both the file `lock` and the directory are locked, because the file can be deleted while the
/// process runs.
#[derive(Debug)]
pub struct DirectoryLock {
    dir: PathBuf,
    _file: fs::File,
    _directory: Option<fs::File>,
}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        if let Err(error) = chown_to_owner(&self.dir)
            && error.kind() == io::ErrorKind::PermissionDenied
        {
            tracing::warn!(%error, dir = %self.dir.display(), "files in the data directory still belong to root");
        }
    }
}

/// Transfers root-owned files in a service's data directory to the directory's owner, who could not
/// open them otherwise. Only files that the store creates are changed, since settings may belong to
/// root on purpose.
fn chown_to_owner(dir: &Path) -> io::Result<()> {
    let owner = fs::metadata(dir)?;
    if owner.uid() == 0 {
        return Ok(());
    }
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().to_str().is_some_and(is_store_file) {
            chown_recursive(&entry.path(), &owner)?;
        }
    }
    Ok(())
}

fn chown_recursive(path: &Path, owner: &fs::Metadata) -> io::Result<()> {
    let meta = match fs::symlink_metadata(path) {
        // The database may still be deleting its files.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        meta => meta?,
    };
    if meta.is_dir() {
        for entry in fs::read_dir(path)? {
            chown_recursive(&entry?.path(), owner)?;
        }
    }
    // Skip hard-linked files: the link may refer to a file outside the data directory.
    if meta.uid() == 0 && (meta.is_dir() || (meta.is_file() && meta.nlink() == 1)) {
        lchown(path, Some(owner.uid()), Some(owner.gid()))?;
    }
    Ok(())
}

/// The holder of a data directory's lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holder {
    /// No running process.
    Nobody,
    /// A process, with its id if it could be read.
    Process(Option<u32>),
}

impl DirectoryLock {
    /// Reports which process holds the lock of `dir`, without keeping a lock or creating a file.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn holder(dir: &Path) -> io::Result<Holder> {
        // The shared lock is released at once, and a node that starts meanwhile retries its own
        // lock.
        match fs::File::open(dir.join("lock")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
            Ok(file) => match file.try_lock_shared() {
                Ok(()) => {}
                Err(fs::TryLockError::WouldBlock) => return Ok(Holder::Process(read_pid(&file))),
                Err(fs::TryLockError::Error(error)) => return Err(error),
            },
        }
        let directory = fs::File::open(dir).map(|dir| dir.try_lock_shared());
        let is_locked = matches!(directory, Ok(Err(fs::TryLockError::WouldBlock)));
        Ok(if is_locked { Holder::Process(None) } else { Holder::Nobody })
    }

    /// Locks `<dir>/lock` and writes this process's id into it. Also locks the directory itself, if
    /// the file system supports that.
    ///
    /// # Errors
    /// [`OpenError::Locked`], with the id from the file, if another process or another store in
    /// this process holds the lock.
    pub fn acquire(dir: &Path) -> Result<Self, OpenError> {
        let path = dir.join("lock");
        // The file is truncated only under the lock, because it may have the id of the holder.
        let mut file = fs::File::options()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(OpenError::io(&path))?;
        match try_lock(&file) {
            Ok(()) => {}
            Err(fs::TryLockError::WouldBlock) => {
                let pid = read_pid(&file);
                return Err(OpenError::Locked { dir: dir.to_owned(), pid });
            }
            Err(fs::TryLockError::Error(source)) => return Err(OpenError::Io { path, source }),
        }

        let directory = fs::File::open(dir).map_err(OpenError::io(dir))?;
        let directory = match try_lock(&directory) {
            Ok(()) => Some(directory),
            Err(fs::TryLockError::WouldBlock) => {
                return Err(OpenError::Locked { dir: dir.to_owned(), pid: None });
            }
            // Some file systems lock files only.
            Err(fs::TryLockError::Error(_)) => None,
        };

        file.set_len(0)
            .and_then(|()| file.rewind())
            .and_then(|()| writeln!(file, "{}", std::process::id()))
            .map_err(OpenError::io(&path))?;
        Ok(Self { dir: dir.to_owned(), _file: file, _directory: directory })
    }
}

/// The process id in a lock file.
fn read_pid(file: &fs::File) -> Option<u32> {
    let mut text = String::new();
    file.take(16).read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}

/// Tries to lock a file, retrying for about 200 ms. A newly forked child process shares this
/// process's open files, and so their locks, until it calls `exec`.
#[expect(clippy::disallowed_methods, reason = "the lock can only be polled; the wait is bounded")]
fn try_lock(file: &fs::File) -> Result<(), fs::TryLockError> {
    for _ in 0..20 {
        match file.try_lock() {
            Err(fs::TryLockError::WouldBlock) => thread::sleep(Duration::from_millis(10)),
            other => return other,
        }
    }
    file.try_lock()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_second_lock_reports_the_holder_and_succeeds_after_release() {
        let dir = tempfile::tempdir().unwrap();
        let lock = DirectoryLock::acquire(dir.path()).unwrap();
        let refused = DirectoryLock::acquire(dir.path()).unwrap_err();
        assert!(matches!(
            &refused,
            OpenError::Locked { pid: Some(pid), .. } if *pid == std::process::id()
        ));
        assert!(refused.to_string().contains(&format!("process {}", std::process::id())));
        drop(lock);
        DirectoryLock::acquire(dir.path()).unwrap();
    }

    #[test]
    fn removing_the_lock_file_does_not_release_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let lock = DirectoryLock::acquire(dir.path()).unwrap();
        for _ in 0..2 {
            fs::remove_file(dir.path().join("lock")).unwrap();
            assert_eq!(DirectoryLock::holder(dir.path()).unwrap(), Holder::Process(None));
            let refused = DirectoryLock::acquire(dir.path()).unwrap_err();
            assert_matches!(refused, OpenError::Locked { .. }, "{refused}");
        }
        drop(lock);
        assert_eq!(DirectoryLock::holder(dir.path()).unwrap(), Holder::Nobody);
        DirectoryLock::acquire(dir.path()).unwrap();
    }

    #[test]
    fn files_that_root_creates_pass_to_the_directorys_owner() {
        const SERVICE: u32 = 61_234;
        let dir = tempfile::tempdir().unwrap();
        if fs::metadata(dir.path()).unwrap().uid() != 0 {
            // Only root can change a file's owner.
            return;
        }
        let settings = dir.path().join("node.toml");
        fs::write(&settings, "").unwrap();
        lchown(dir.path(), Some(SERVICE), Some(SERVICE)).unwrap();
        crate::Store::init(dir.path(), [7; 32]).unwrap();
        let (mut store, _) = crate::Store::open(dir.path(), [7; 32]).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        drop(store);
        for name in ["lock", "watermark", "certificates-00000000.log", "state", "state/db"] {
            let meta = fs::metadata(dir.path().join(name)).unwrap();
            assert_eq!((meta.uid(), meta.gid()), (SERVICE, SERVICE), "{name}");
        }
        assert_eq!(
            fs::metadata(settings).unwrap().uid(),
            0,
            "files written by the operator keep their owner"
        );
    }

    #[test]
    fn a_lock_file_left_by_a_dead_process_does_not_block() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("lock"), "999999999 and more text than a pid has").unwrap();
        let _held = DirectoryLock::acquire(dir.path()).unwrap();
        let text = fs::read_to_string(dir.path().join("lock")).unwrap();
        assert_eq!(text, format!("{}\n", std::process::id()));
    }
}
