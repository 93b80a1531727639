//! Disk work that packages and submissions share.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use tempfile::TempDir;

/// Disk space that others' files leave free for the ledger.
pub const RESERVE_BYTES: u64 = 1 << 30;

/// Checks that `bytes` fit beside the reserve.
///
/// # Errors
/// If they do not.
pub fn require_space(dir: &Path, bytes: u64) -> io::Result<()> {
    if ganglion_base::available_space(dir)? >= bytes.saturating_add(RESERVE_BYTES) {
        return Ok(());
    }
    let reserve = show_bytes(RESERVE_BYTES);
    // Commands recognise a full disk by the system's error, also once it has become text.
    let full = io::Error::from(rustix::io::Errno::NOSPC);
    let message =
        format!("less than {reserve} of the data directory's disk would stay free: {full}");
    Err(io::Error::new(io::ErrorKind::StorageFull, message))
}

/// Runs disk work off the async threads.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down and will drop this task too.
        Err(_) => std::future::pending().await,
    }
}

/// Removes a directory, if it exists.
///
/// # Errors
/// If it cannot be removed.
pub fn remove_dir(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Creates a temporary directory.
///
/// # Errors
/// If the system has none.
pub fn scratch() -> Result<TempDir, Failure> {
    tempfile::tempdir().map_err(|error| {
        let message = format!("cannot use the temporary directory: {error}");
        Failure::environment(Code::FILE_UNUSABLE, message)
    })
}

pub(crate) fn hash_file(path: &Path) -> io::Result<blake3::Hash> {
    Ok(blake3::Hasher::new().update_reader(File::open(path)?)?.finalize())
}

/// Copies a directory tree. The archive's depth limit bounds the recursion.
pub(crate) fn copy_dir(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for found in fs::read_dir(from)? {
        let found = found?;
        let target = to.join(found.file_name());
        if found.file_type()?.is_dir() {
            copy_dir(&found.path(), &target)?;
        } else {
            fs::copy(found.path(), target)?;
        }
    }
    Ok(())
}
