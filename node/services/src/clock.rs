//! The monotonic and wall clocks that the driver passes to the participant.

use std::time::{Duration, Instant};

use ganglion_base::units::now_ms;
use ganglion_subnet::Now;

/// Both clocks.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    start: Instant,
}

impl Clock {
    /// A clock whose monotonic zero is now.
    #[must_use]
    pub fn start() -> Self {
        Self { start: Instant::now() }
    }

    /// The time.
    #[must_use]
    pub fn now(&self) -> Now {
        Now {
            mono: u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX),
            wall: now_ms(),
        }
    }

    /// The moment of a reading of the monotonic clock.
    #[must_use]
    pub fn instant(&self, mono: u64) -> Instant {
        self.start + Duration::from_millis(mono)
    }
}

/// Whether a cut's time was raised to follow that of the previous cut. It then says nothing about
/// the committee's clocks, which may have been ahead and are right again.
pub(crate) const fn is_clamped(previous: u64, time: u64) -> bool {
    time == previous.saturating_add(1)
}
