//! The free space of a disk.

use std::io;
use std::path::Path;

/// Returns the bytes that a user other than root may still write to the disk of `path`.
///
/// # Errors
/// If `path` does not exist.
pub fn available_space(path: impl AsRef<Path>) -> io::Result<u64> {
    let usage = rustix::fs::statvfs(path.as_ref())?;
    Ok(usage.f_bavail.saturating_mul(usage.f_frsize))
}
