//! Waits whose outcome does not depend on the machine's speed, for tests.

use std::process::Command;
use std::time::{Duration, Instant};

/// How long a test waits for something that must happen.
///
/// It only ends a test that hangs. A limit near the expected time would fail on a busy machine.
pub const WATCHDOG: Duration = Duration::from_secs(600);

/// [`WATCHDOG`] in milliseconds.
pub const WATCHDOG_MS: u64 = WATCHDOG.as_secs() * 1_000;

/// Polls a condition until it is true.
///
/// # Panics
/// After [`WATCHDOG`] of real time.
pub async fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < WATCHDOG, "timed out waiting for {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

/// Moves the clock of a single-threaded runtime forward, to make a long limit expire.
///
/// The clock then runs on. One that stayed paused would jump whenever the test waits for a process.
pub async fn skip(time: Duration) {
    tokio::time::pause();
    tokio::time::advance(time).await;
    tokio::time::resume();
}

/// Ties the clock of a single-threaded runtime to the machine's speed: from now on, 10 ms pass
/// whenever a shell has started and ended.
///
/// This is for tests in which one shell worker must answer while another's time runs out. A limit
/// then allows the same work on every machine, and an idle one reaches it sooner than in real time.
///
/// # Panics
/// If the clock is already paused.
pub fn pace_clock() {
    tokio::time::pause();
    tokio::spawn(async {
        // A paused clock does not jump while a blocking task runs.
        let shell = || Command::new("/bin/sh").args(["-c", ":"]).status().expect("a shell");
        while tokio::task::spawn_blocking(shell).await.is_ok() {
            tokio::time::advance(Duration::from_millis(10)).await;
        }
    });
}
