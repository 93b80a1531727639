//! Waiting for a condition in a blocking test.

use std::time::{Duration, Instant};

use ganglion_base::internal::pause;

/// Polls the condition for up to two minutes.
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let end = Instant::now() + Duration::from_secs(120);
    while !holds() {
        assert!(Instant::now() < end, "timed out waiting for {what}");
        pause(Duration::from_millis(10));
    }
}
