//! Limits the rate of log messages.

use std::time::{Duration, Instant};

use ganglion_types::bucket::TokenBucket;

/// A token bucket for log lines: admits `burst` lines at once and one more per `refill`, and counts
/// the suppressed ones.
#[derive(Debug)]
pub struct Bucket {
    tokens: TokenBucket,
    refill: Duration,
    /// The time passed to `tokens`. It advances by whole refill periods; the remainder is dropped.
    clock: Duration,
    /// When `clock` last advanced.
    filled_at: Instant,
    withheld: u64,
}

impl Bucket {
    /// Creates a full bucket.
    pub fn new(burst: u32, refill: Duration, now: Instant) -> Self {
        let tokens = TokenBucket::new(burst.into(), 1, refill);
        Self { tokens, refill, clock: Duration::ZERO, filled_at: now, withheld: 0 }
    }

    /// Takes a token, and returns whether the line may be logged.
    pub fn admit(&mut self, now: Instant) -> bool {
        let periods =
            now.saturating_duration_since(self.filled_at).as_millis() / self.refill.as_millis();
        if periods > 0 {
            self.clock += self.refill * u32::try_from(periods).unwrap_or(u32::MAX);
            self.filled_at = now;
        }
        let admitted = self.tokens.take(1, self.clock);
        self.withheld = self.withheld.saturating_add((!admitted).into());
        admitted
    }

    /// Returns the number of lines suppressed since the last call.
    pub fn take_withheld(&mut self) -> u64 {
        std::mem::take(&mut self.withheld)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_beyond_the_burst_are_suppressed_and_counted() {
        const REFILL: Duration = Duration::from_millis(100);
        let start = Instant::now();
        let mut bucket = Bucket::new(20, REFILL, start);
        let passed = (0..1_000).map(|_| u32::from(bucket.admit(start))).sum::<u32>();
        assert_eq!((passed, bucket.take_withheld()), (20, 980));
        assert!(bucket.admit(start + REFILL));
        assert!(!bucket.admit(start + REFILL));
        assert!(bucket.admit(start + REFILL * 2));
        assert_eq!(bucket.take_withheld(), 1);
    }
}
