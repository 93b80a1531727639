//! The transfer format of submissions and packages: one uncompressed tar archive.
//!
//! Archives are reproducible: entries are sorted, and carry no time, owner or permission except the
//! executable bit. Contents are streamed, so only the names are held in memory. All functions
//! block.

pub(crate) mod pack;
#[cfg(all(test, unix))]
mod tests;
mod unpack;

use std::io;
use std::path::{Path, PathBuf};

use ganglion_base::units::show_bytes;
use ganglion_worker::printable;

pub use ganglion_base::ENTRIES_MAX;
pub use pack::{Contents, list_submission, pack, pack_files};
pub use unpack::unpack;

/// Maximum number of components in a path.
pub const DEPTH_MAX: usize = 32;
/// Maximum length of a path within a submission.
pub const PATH_BYTES_MAX: usize = 1_024;
/// The longest path component that common file systems accept.
const NAME_BYTES_MAX: usize = 255;
const BLOCK_BYTES: u64 = 512;
const COPY_BYTES: usize = 64 * 1024;

/// An error in packing or unpacking a submission.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The archive is larger than allowed.
    #[error("{}", self.about("the submission"))]
    TooLarge {
        /// The archive's size, or a lower bound if reading stopped early.
        bytes: u64,
        /// The size limit.
        max_bytes: u64,
    },
    /// The submission breaks a rule of the format. The text is printable and meant for the author.
    #[error("{}", self.about("the submission"))]
    Invalid(String),
    /// This machine could not read or write, for example because its disk is full.
    #[error("cannot {action} {}: {error}", path.display())]
    Io {
        /// The operation that failed, such as `read`.
        action: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
}

impl ArchiveError {
    /// Formats the error with `subject`, such as "the package", as the name of the archive's
    /// contents.
    pub fn about(&self, subject: &str) -> String {
        match self {
            Self::TooLarge { bytes, max_bytes } => {
                let mut sizes = [*bytes, *max_bytes].map(show_bytes);
                // Rounding must not hide the excess.
                if sizes[0] == sizes[1] {
                    sizes = [bytes, max_bytes].map(|size| format!("{size} bytes"));
                }
                let [size, limit] = sizes;
                format!("{subject} takes at least {size} as an archive; the limit is {limit}")
            }
            Self::Invalid(why) => format!("{subject} {why}"),
            Self::Io { .. } => self.to_string(),
        }
    }

    /// Returns whether this machine is at fault. Otherwise the submission is invalid on every
    /// machine.
    pub fn is_machine_fault(&self) -> bool {
        matches!(self, Self::Io { .. })
    }

    /// Returns a stable error code: `too_large`, `bad_archive` or `io`.
    pub fn code(&self) -> &'static str {
        match self {
            Self::TooLarge { .. } => "too_large",
            Self::Invalid(_) => "bad_archive",
            Self::Io { .. } => "io",
        }
    }
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> ArchiveError {
    move |error| ArchiveError::Io { action, path: path.to_owned(), error }
}

/// Builds the error "the submission contains `what`: `name`".
fn refuse(what: &str, name: &[u8]) -> ArchiveError {
    ArchiveError::Invalid(format!("contains {what}: {}", printable(name, 80)))
}

fn too_many() -> ArchiveError {
    ArchiveError::Invalid(format!("has more than {ENTRIES_MAX} files and directories"))
}

fn no_file() -> ArchiveError {
    ArchiveError::Invalid("contains no file".to_owned())
}

/// Checks that a path stays inside the submission and can be created on any machine.
fn checked_name(name: &[u8]) -> Result<&str, ArchiveError> {
    let text = str::from_utf8(name).map_err(|_| refuse("a name that is not UTF-8", name))?;
    let parts = || text.split('/');
    let what = if text.starts_with('/') {
        "an absolute path".to_owned()
    } else if parts().any(|part| part == "..") {
        "a path with `..`".to_owned()
    } else if parts().any(|part| matches!(part, "" | ".")) {
        "a path with an empty or `.` component".to_owned()
    } else if text.contains(|c: char| c.is_control() || c == '\\') {
        "a name with a control character or backslash".to_owned()
    } else if text.len() > PATH_BYTES_MAX {
        format!("a path of more than {PATH_BYTES_MAX} bytes")
    } else if parts().any(|part| part.len() > NAME_BYTES_MAX) {
        format!("a name of more than {NAME_BYTES_MAX} bytes")
    } else if parts().count() > DEPTH_MAX {
        format!("a path more than {DEPTH_MAX} levels deep")
    } else {
        return Ok(text);
    };
    Err(refuse(&what, name))
}

fn mode(executable: bool) -> u32 {
    if executable { 0o755 } else { 0o644 }
}
