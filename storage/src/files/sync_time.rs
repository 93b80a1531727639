//! Measures how long each thread waits for syncs, so that a node can tell a slow disk from other delays.

use std::cell::Cell;
use std::time::{Duration, Instant};

thread_local! {
    static WAITED: Cell<(u64, Duration)> = const { Cell::new((0, Duration::ZERO)) };
}

pub(crate) fn measured<T>(sync: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let outcome = sync();
    let (syncs, time) = WAITED.get();
    WAITED.set((syncs + 1, time + began.elapsed()));
    outcome
}

/// Returns the number and the total duration of this thread's syncs since the last call.
#[must_use]
pub fn take_sync_time() -> (u64, Duration) {
    WAITED.take()
}
