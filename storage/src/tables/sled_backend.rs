//! The sled backend, with workarounds for sled's measured behaviour.
//!
//! - Its `flush` does not flush the drive's cache, so the database file is synced afterwards.
//! - It never syncs its settings (`conf`) and does not open if they are torn, so they are synced at every open.
//! - It panics on a damaged file, mostly in `open`, so panics are caught on every call and opening runs on its own thread.
//! - Its seven IO threads wake every second for nothing, so their timers get slack.
//! - A stray `snap.*.generating` file prevents opening, so those are removed first.
//! - Pages over 128 KiB go to separate files that are never synced, so rows are kept small (see [`super::table`]).

use std::any::Any;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::{Once, mpsc};
use std::time::Duration;
use std::{fs, io, thread};

use super::backend::{Backend, BackendError, Operation, Row};
use crate::error::{Damage, OpenError, Part};
use crate::files::disk::{EIO, takes_no_writes};
use crate::maintenance::look::TempCopy;

const CACHE_BYTES: u64 = 64 << 20;
/// Timeout for opening. A 2 GB database opens in about a second, so one that takes this long is
/// stuck.
const OPEN_LIMIT: Duration = Duration::from_secs(300);
/// Timeout for closing. After the last handle is dropped, sled writes only a few 512 KiB segments.
const CLOSE_LIMIT: Duration = Duration::from_secs(10);

/// Opens a database, and lets the kernel delay the timeouts of this thread and of the IO threads that
/// sled starts from it. Work still wakes them at once.
fn open_relaxed(config: &sled::Config) -> sled::Result<sled::Db> {
    #[cfg(target_os = "linux")]
    {
        const SLACK_NANOS: u64 = 30_000_000_000;
        // A failure only leaves the wake-ups.
        let _ = rustix::thread::set_current_timer_slack(std::num::NonZeroU64::new(SLACK_NANOS));
    }
    let db = config.open()?;
    // Recovery starts those threads, and so does the first write.
    if !db.was_recovered() {
        db.flush()?;
    }
    Ok(db)
}

/// The state database of one node.
#[derive(Debug)]
pub struct SledBackend {
    /// `None` only while dropping.
    db: Option<sled::Db>,
    file: fs::File,
    blobs: PathBuf,
    /// The temporary directory, if this is a copy. It is removed after the database is closed.
    _copy: Option<TempCopy>,
}

impl SledBackend {
    /// Opens or creates the database in `dir`.
    ///
    /// # Errors
    /// [`OpenError::Damaged`] if sled rejects the data, panics or times out, or [`OpenError::Io`]
    /// for an operating system error.
    pub fn open(dir: &Path) -> Result<Self, OpenError> {
        remove_stray_snapshots(dir).map_err(OpenError::io(dir))?;
        probe_threads(3).map_err(OpenError::io(dir))?;
        let config = sled::Config::new()
            .path(dir)
            .cache_capacity(CACHE_BYTES)
            .flush_every_ms(None)
            .print_profile_on_drop(false);

        let (sender, receiver) = mpsc::sync_channel(1);
        // Open on a separate thread: a panic inside sled may leave its thread-locals in any state.
        thread::Builder::new()
            .name("sled-open".to_owned())
            .spawn(move || drop(sender.send(guarded(|| open_relaxed(&config)))))
            .map_err(OpenError::io(dir))?;

        let damaged = |damage| OpenError::damaged(dir, Part::State, damage);
        let db = match receiver.recv_timeout(OPEN_LIMIT) {
            Ok(Ok(db)) => db,
            Ok(Err(Failure::Sled(sled::Error::Io(source)))) if is_os_fault(&source) => {
                return Err(OpenError::Io { path: dir.to_owned(), source });
            }
            Ok(Err(failure)) => {
                return Err(match system_error(&failure.text()) {
                    Some(source) => OpenError::Io { path: dir.to_owned(), source },
                    None => damaged(Damage::Database(failure.text())),
                });
            }
            Err(_) => return Err(damaged(Damage::Stuck { seconds: OPEN_LIMIT.as_secs() })),
        };

        let path = dir.join("db");
        let file = fs::File::open(&path).map_err(OpenError::io(&path))?;
        let opened = Self { db: Some(db), file, blobs: dir.join("blobs"), _copy: None };
        sync_settings(dir).map_err(OpenError::io(dir))?;
        // Sync any rows that a killed process wrote but never flushed.
        opened.file.sync_data().map_err(OpenError::io(&path))?;
        // The directory entries of a new database must be durable too.
        fs::File::open(dir).and_then(|dir| dir.sync_all()).map_err(OpenError::io(dir))?;
        Ok(opened)
    }

    /// Opens a temporary copy of the database in `dir`, leaving the original unchanged.
    pub(crate) fn open_copy(dir: &Path) -> Result<Self, OpenError> {
        let copy = TempCopy::of(dir)?;
        let mut opened = Self::open(&copy.dir).map_err(|error| match error {
            OpenError::Damaged { part, damage, .. } => OpenError::damaged(dir, part, damage),
            other => other,
        })?;
        opened._copy = Some(copy);
        Ok(opened)
    }

    fn call<T>(
        &self,
        call: impl FnOnce(&sled::Db) -> Result<T, sled::Error>,
    ) -> Result<T, BackendError> {
        let Some(db) = &self.db else {
            return Err(BackendError { reason: "the database is closed".to_owned(), full: false });
        };
        guarded(|| call(db)).map_err(BackendError::from)
    }

    /// Waits until sled has released its lock on the database file.
    ///
    /// sled's pool threads may still finish a write or truncation after its last handle is dropped.
    /// They hold the lock meanwhile, so reopening the directory immediately would fail.
    #[expect(
        clippy::disallowed_methods,
        reason = "the lock can only be polled; the wait is bounded"
    )]
    fn await_release(&self) {
        const PAUSE: Duration = Duration::from_millis(5);
        for _ in 0..CLOSE_LIMIT.as_millis() / PAUSE.as_millis() {
            match self.file.try_lock() {
                Err(fs::TryLockError::WouldBlock) => thread::sleep(PAUSE),
                // `file` is dropped next, which releases the lock just taken.
                Ok(()) | Err(fs::TryLockError::Error(_)) => return,
            }
        }
        tracing::warn!("the state database was closed but its threads are still running");
    }

    /// Syncs sled's blob files, which sled itself never does. The row size limit should prevent any
    /// from being created.
    fn sync_blobs(&self) -> io::Result<()> {
        let mut any = false;
        for entry in fs::read_dir(&self.blobs)? {
            fs::File::open(entry?.path())?.sync_data()?;
            any = true;
        }
        if any { fs::File::open(&self.blobs)?.sync_all() } else { Ok(()) }
    }
}

impl Drop for SledBackend {
    fn drop(&mut self) {
        // Closing flushes, which can panic like any other call.
        let db = self.db.take();
        if let Err(failure) = guarded(|| {
            drop(db);
            Ok(())
        }) {
            tracing::warn!(reason = failure.text(), "the state database did not close cleanly");
        }
        self.await_release();
    }
}

impl Backend for SledBackend {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError> {
        self.call(|db| Ok(db.get(key)?.map(|value| value.to_vec())))
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Result<Vec<Row>, BackendError> {
        if start >= end {
            return Ok(Vec::new());
        }
        self.call(|db| {
            db.range(start..end)
                .take(limit)
                .map(|row| row.map(|(key, value)| (key.to_vec(), value.to_vec())))
                .collect()
        })
    }

    fn apply(&self, batch: &[Operation]) -> Result<(), BackendError> {
        let mut writes = sled::Batch::default();
        for (key, value) in batch {
            match value {
                Some(value) => writes.insert(key.as_slice(), value.as_slice()),
                None => writes.remove(key.as_slice()),
            }
        }
        self.call(|db| db.apply_batch(writes))
    }

    fn flush(&self) -> Result<(), BackendError> {
        self.call(|db| db.flush().map(drop))?;
        crate::files::sync_time::measured(|| self.file.sync_data())
            .and_then(|()| self.sync_blobs())
            .map_err(|error| BackendError {
                full: takes_no_writes(&error),
                reason: error.to_string(),
            })
    }
}

/// An error returned by sled, or the message of a panic inside it.
enum Failure {
    Sled(sled::Error),
    Panic(String),
}

impl Failure {
    fn text(&self) -> String {
        match self {
            Self::Sled(error) => error.to_string(),
            Self::Panic(message) => format!("panic: {message}"),
        }
    }
}

impl From<Failure> for BackendError {
    fn from(failure: Failure) -> Self {
        let full = match &failure {
            Failure::Sled(sled::Error::Io(error)) => {
                takes_no_writes(error) || mentions_disk_full(failure.text())
            }
            // sled reports some I/O errors only in the text of a panic.
            Failure::Panic(text) => mentions_disk_full(text.clone()),
            Failure::Sled(_) => false,
        };
        Self { reason: failure.text(), full }
    }
}

/// Whether an error message contains the errno of a full or read-only disk: ENOSPC, EROFS or
/// EDQUOT.
fn mentions_disk_full(text: impl AsRef<str>) -> bool {
    system_error(text.as_ref()).is_some_and(|error| takes_no_writes(&error))
}

/// The failing device or exhausted resource that a message of sled names. The data may then be
/// intact, so this is no reason to quarantine the tables.
#[must_use]
pub fn system_error(text: &str) -> Option<io::Error> {
    const EAGAIN: i32 = 11;
    const ENOMEM: i32 = 12;
    const ENFILE: i32 = 23;
    const EMFILE: i32 = 24;
    const EFBIG: i32 = 27;
    const ENOSPC: i32 = 28;
    const EROFS: i32 = 30;
    const EDQUOT: i32 = 122;
    let is_named = |number: &i32| {
        text.contains(&format!("(os error {number})")) || text.contains(&format!("code: {number},"))
    };
    let numbers = [EIO, EAGAIN, ENOMEM, ENFILE, EMFILE, EFBIG, ENOSPC, EROFS, EDQUOT];
    numbers.into_iter().find(is_named).map(io::Error::from_raw_os_error)
}

/// Fails unless `count` more threads can run at once. sled waits forever for a thread that it could
/// not start, which would look like damage.
fn probe_threads(count: usize) -> io::Result<()> {
    let Some(rest) = count.checked_sub(1) else { return Ok(()) };
    thread::Builder::new().spawn(move || probe_threads(rest))?.join().unwrap_or(Ok(()))
}

/// Whether an error comes from the operating system or its configuration, rather than corrupt data.
fn is_os_fault(error: &io::Error) -> bool {
    use io::ErrorKind::{
        PermissionDenied, QuotaExceeded, ReadOnlyFilesystem, StorageFull, WouldBlock,
    };
    // sled reports a failure to take its lock as `ErrorKind::Other`, with this message.
    matches!(
        error.kind(),
        PermissionDenied | QuotaExceeded | ReadOnlyFilesystem | StorageFull | WouldBlock
    ) || error.to_string().contains("could not acquire lock")
}

thread_local! {
    static GUARDED: Cell<bool> = const { Cell::new(false) };
}

/// Runs a call into sled, converting a panic into an error and logging its message only at debug
/// level.
fn guarded<T>(call: impl FnOnce() -> Result<T, sled::Error>) -> Result<T, Failure> {
    static QUIET: Once = Once::new();
    QUIET.call_once(|| {
        let others = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            let of_sled = GUARDED.get()
                || thread::current().name().is_some_and(|name| name.starts_with("sled-io"));
            if of_sled {
                tracing::debug!(%panic, "the state database panicked");
            } else {
                others(panic);
            }
        }));
    });

    let before = GUARDED.replace(true);
    let outcome = panic::catch_unwind(AssertUnwindSafe(call));
    GUARDED.set(before);
    match outcome {
        Ok(result) => result.map_err(Failure::Sled),
        Err(payload) => Err(Failure::Panic(message(payload.as_ref()))),
    }
}

fn message(payload: &(dyn Any + Send)) -> String {
    let text = payload
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned())
        .or_else(|| payload.downcast_ref::<String>().cloned());
    text.unwrap_or_else(|| "no message".to_owned())
}

/// Syncs sled's `conf` file. If a power loss tore it, an intact database could never be opened
/// again.
fn sync_settings(dir: &Path) -> io::Result<()> {
    match fs::File::open(dir.join("conf")) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        opened => opened?.sync_all(),
    }
}

/// Durably removes sled's snapshots from a closed database whose file is about to be replaced. They describe that file, and
/// only shorten the scan at opening.
pub(crate) fn remove_snapshots(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with("snap.") {
            fs::remove_file(entry.path())?;
        }
    }
    fs::File::open(dir)?.sync_all()
}

/// A process killed while sled writes its snapshot leaves one of these, and sled then refuses to open.
fn remove_stray_snapshots(dir: &Path) -> io::Result<()> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        other => other?,
    };
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            tracing::warn!(file = %path.display(), "removed a half-written snapshot");
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_inside_a_call_becomes_an_error_with_its_text() {
        let words = String::from("page is gone");
        let failure = guarded::<()>(|| panic!("{words}")).err().map(|failure| failure.text());
        assert_eq!(failure.as_deref(), Some("panic: page is gone"));
        let failure = guarded::<()>(|| panic!("fixed")).err().map(|failure| failure.text());
        assert_eq!(failure.as_deref(), Some("panic: fixed"));
        assert_eq!(guarded(|| Ok(7)).ok(), Some(7));
    }

    #[test]
    fn a_device_error_is_recognised_in_each_form() {
        let error = io::Error::from_raw_os_error(EIO);
        for failure in [
            Failure::Sled(sled::Error::Io(io::Error::from_raw_os_error(EIO))),
            Failure::Panic(format!("called `Result::unwrap()` on an `Err` value: {error:?}")),
        ] {
            assert_eq!(system_error(&failure.text()).unwrap().raw_os_error(), Some(EIO));
            assert!(!BackendError::from(failure).full);
        }
        assert!(system_error(&io::Error::from_raw_os_error(22).to_string()).is_none());
    }

    #[test]
    fn a_half_written_snapshot_is_removed_and_nothing_else() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["snap.00.generating", "snap.00", "db", "other.generating"] {
            fs::write(dir.path().join(name), name).unwrap();
        }
        remove_stray_snapshots(dir.path()).unwrap();
        let mut left: Vec<_> =
            fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        left.sort();
        assert_eq!(left, ["db", "other.generating", "snap.00"]);
        remove_stray_snapshots(&dir.path().join("none")).unwrap();
    }
}
