//! Adapts [`TokenBucket`] to the monotonic clock and to this crate's limits.

use std::time::{Duration, Instant};

use ganglion_types::bucket::TokenBucket;

/// A rate limiter that allows a burst of `burst` tokens and refills at `per_second`.
#[derive(Clone, Debug)]
pub(crate) struct Bucket {
    tokens: TokenBucket,
    created: Instant,
}

impl Bucket {
    /// Creates a full bucket. The arguments are floats because the constants in `limits` are.
    /// `burst` counts whole tokens, and `per_second` is rounded to thousandths.
    pub(crate) fn new(burst: f64, per_second: f64, now: Instant) -> Self {
        let refill = (per_second * 1_000.0).round() as u64;
        let tokens = TokenBucket::new(burst as u64, refill, Duration::from_secs(1_000));
        Self { tokens, created: now }
    }

    /// Takes `amount` tokens if they are available.
    pub(crate) fn take(&mut self, amount: usize, now: Instant) -> bool {
        self.take_leaving(amount, 0, now)
    }

    /// Takes `amount` tokens if at least `reserve` would remain.
    pub(crate) fn take_leaving(&mut self, amount: usize, reserve: u64, now: Instant) -> bool {
        let elapsed = now.saturating_duration_since(self.created);
        self.tokens.take_leaving(amount as u64, reserve, elapsed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fractional_rate_is_exact() {
        let start = Instant::now();
        let mut bucket = Bucket::new(3.0, 0.1, start);
        assert!(!bucket.take(4, start) && bucket.take(3, start));
        assert!(!bucket.take(1, start + Duration::from_millis(9_999)));
        assert!(bucket.take(1, start + Duration::from_secs(10)));
    }
}
