//! Waiting for a condition in a blocking test.

use std::time::{Duration, Instant};

use ganglion_base::pause;
use ganglion_watchdog::WATCHDOG;

/// Polls the condition until it is true.
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < WATCHDOG, "timed out waiting for {what}");
        // Some conditions run a command, so a long wait polls less often.
        pause((began.elapsed() / 10).clamp(Duration::from_millis(10), Duration::from_millis(250)));
    }
}
