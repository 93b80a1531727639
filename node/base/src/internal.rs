//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

use std::sync::{Mutex, MutexGuard, PoisonError};

pub use crate::allocator::expect_payload;
pub use crate::document::named::named_tables;
pub use crate::exhaustion::hint_for_exhaustion;
pub use crate::json::is_json;
pub use crate::media::{Media, MediaFiles, attach, describe_media};
pub use crate::output_file::OutputFile;
pub use crate::publishing::{
    Listing, Patterns, Secret, SelectError, find_secret, is_declared_harmless, list_files,
    select_files, source_of,
};
pub use crate::settings_lock::lock_settings;
pub use crate::similar::most_similar;

/// The documented prefix of each warning that `ganglion subtensor` prints. The testnet uses it to
/// find warnings in an endpoint's log.
pub const SUBTENSOR_WARNING_PREFIX: &str = "subtensor: warning: ";

/// Blocks this thread between two checks of something that cannot wake it, such as another process.
/// Never call it from async code.
#[expect(clippy::disallowed_methods, reason = "callers poll a condition")]
pub fn pause(duration: std::time::Duration) {
    std::thread::sleep(duration);
}

/// Locks a mutex, even if a thread has panicked while holding it. Use it only where no update can
/// be left half done.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns `count` followed by `noun`, with an "s" appended unless the count is 1.
pub fn counted(count: impl std::fmt::Display, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}

/// Estimates the extra bytes of memory that a parser's error takes if it quotes all of `text`. It
/// may write each character beyond printable ASCII as an escape, and the message is then copied.
#[must_use]
pub fn quoting_bytes(text: &[u8]) -> u64 {
    32 * text.iter().filter(|byte| **byte > b'~').count() as u64
}

/// Returns the diagnostics of a failure, for a caller that reports it in another form.
#[must_use]
pub fn diagnostics_of(failure: &crate::exit::Failure) -> &[crate::diagnostics::Diagnostic] {
    &failure.problems
}
