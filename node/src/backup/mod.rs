//! What a backup holds, and its file (`docs/spec/storage.md`, "Backups").

pub(crate) mod contents;
pub(crate) mod copy;
pub(crate) mod damage;
pub(crate) mod format;
pub(crate) mod links;
mod worker;

use std::io;
use std::path::Path;

use ganglion_base::files::FileError;

pub(crate) fn io_error(verb: &'static str, path: &Path) -> impl Fn(io::Error) -> FileError {
    move |source| FileError::Io { verb, path: path.into(), source }
}
