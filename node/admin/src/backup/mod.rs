//! Backs a node up to one file, and restores it (`docs/spec/storage.md`, "Backups").

mod contents;
mod copy;
mod create;
mod damage;
mod format;
mod links;
mod peers;
mod restore;
mod worker;

use std::io;
use std::path::Path;

use ganglion_base::files::FileError;

pub use self::create::{Created, create};
pub use self::damage::{LISTED_MAX, beside_store};
pub use self::format::SCHEMA;
pub use self::restore::{Restore, Unpacked};

fn io_error(verb: &'static str, path: &Path) -> impl Fn(io::Error) -> FileError {
    move |source| FileError::Io { verb, path: path.into(), source }
}
