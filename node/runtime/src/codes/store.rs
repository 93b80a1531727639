//! Error codes for storage errors.

use std::io;

use ganglion_base::diagnostics::Code;
use ganglion_storage::files::disk::takes_no_writes;
use ganglion_storage::{OpenError, StoreError, system_error};

/// The `errno` value for a low-level I/O error.
const EIO: i32 = 5;

/// Returns the error code for a data directory that cannot be opened.
#[must_use]
pub fn of_opening(error: &OpenError) -> Code {
    match error {
        OpenError::NotInitialised { .. } => Code::NOT_INITIALISED,
        OpenError::AlreadyInitialised { .. } => Code::ALREADY_INITIALISED,
        OpenError::Locked { .. } => Code::DATA_LOCKED,
        OpenError::OtherSubnet { .. } => Code::OTHER_SUBNET,
        OpenError::Newer { .. } => Code::NEWER_FORMAT,
        OpenError::Damaged { .. } => Code::DAMAGED,
        OpenError::Io { source, .. } | OpenError::NoCopy { source, .. } => io_error_code(source),
    }
}

/// Returns the error code for a failed store operation.
#[must_use]
pub fn of_the_store(error: &StoreError) -> Code {
    match error {
        StoreError::Damaged { .. } => Code::DAMAGED,
        _ if error.is_full() => Code::NO_ROOM,
        StoreError::Io { source, .. } => io_error_code(source),
        StoreError::Database { .. } | StoreError::Poisoned { .. } => {
            system_error(&error.to_string())
                .map_or(Code::DISK_FAILING, |source| io_error_code(&source))
        }
        _ => Code::STORE_FAILED,
    }
}

fn io_error_code(source: &io::Error) -> Code {
    if takes_no_writes(source) {
        Code::NO_ROOM
    } else if source.raw_os_error() == Some(EIO) {
        Code::DISK_FAILING
    } else {
        Code::SYSTEM_REFUSED
    }
}
