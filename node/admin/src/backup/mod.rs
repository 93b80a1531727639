//! What a backup holds, and its file (`docs/spec/storage.md`, "Backups").

pub mod contents;
pub mod copy;
pub mod damage;
pub mod format;
pub mod links;
mod worker;

use std::io;
use std::path::Path;

use ganglion_base::files::FileError;

pub fn io_error(verb: &'static str, path: &Path) -> impl Fn(io::Error) -> FileError {
    move |source| FileError::Io { verb, path: path.into(), source }
}
