//! The monotonic and wall clocks that the driver passes to the participant.

use std::time::{Duration, Instant};

use ganglion_base::units::now_ms;
use ganglion_subnet::Now;

/// A source of monotonic and wall-clock time.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    start: Instant,
}

impl Clock {
    /// Creates a clock whose monotonic time starts at zero.
    #[must_use]
    pub fn start() -> Self {
        Self { start: Instant::now() }
    }

    /// Returns the monotonic and wall-clock time, in milliseconds.
    #[must_use]
    pub fn now(&self) -> Now {
        Now {
            mono: u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX),
            wall: now_ms(),
        }
    }

    /// Converts a monotonic reading in milliseconds to an instant.
    #[must_use]
    pub fn instant(&self, mono: u64) -> Instant {
        self.start + Duration::from_millis(mono)
    }
}

/// Returns whether a cut's time was clamped to just after the previous cut's. Such a time does not
/// reflect the committee's clocks, which may have run ahead and since been corrected.
pub(crate) const fn is_clamped(previous: u64, time: u64) -> bool {
    time == previous.saturating_add(1)
}
