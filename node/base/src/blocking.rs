//! Waiting and locking in code that may block.

use std::sync::{Mutex, MutexGuard, PoisonError};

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
