//! A token bucket for rate limits, in integer arithmetic and without a clock of its own.

use std::time::Duration;

/// Admits a burst of tokens at once, and a fixed rate in the long run.
///
/// Each call takes the current time as a duration since any origin that the caller keeps fixed. A
/// time before that of an earlier call adds no tokens. Fractions of a token are never rounded away.
#[derive(Clone, Copy, Debug)]
pub struct TokenBucket {
    burst: u64,
    refill: u64,
    period: Duration,
    /// The available tokens times the period in nanoseconds, so each nanosecond adds `refill`.
    level: u128,
    /// The time at which `level` was computed.
    updated: Duration,
}

impl TokenBucket {
    /// Creates a full bucket of `burst` tokens that gains `refill` tokens evenly over each `period`.
    /// With a period of zero, it admits everything.
    #[must_use]
    pub fn new(burst: u64, refill: u64, period: Duration) -> Self {
        let empty = Self { burst, refill, period, level: 0, updated: Duration::ZERO };
        Self { level: empty.scaled(burst), ..empty }
    }

    /// Takes `amount` tokens and returns `true`, or takes none if fewer are available.
    pub fn take(&mut self, amount: u64, now: Duration) -> bool {
        self.take_leaving(amount, 0, now)
    }

    /// Like [`Self::take`], but fails unless at least `reserve` tokens would remain.
    pub fn take_leaving(&mut self, amount: u64, reserve: u64, now: Duration) -> bool {
        self.level = self.level_at(now);
        self.updated = self.updated.max(now);
        match self.level.checked_sub(self.scaled(amount)) {
            Some(rest) if rest >= self.scaled(reserve) => {
                self.level = rest;
                true
            }
            _ => false,
        }
    }

    /// Returns whether the bucket is full at `now`, and therefore equivalent to a new one.
    #[must_use]
    pub fn is_full(&self, now: Duration) -> bool {
        self.level_at(now) == self.scaled(self.burst)
    }

    fn level_at(&self, now: Duration) -> u128 {
        let gained = now.saturating_sub(self.updated).as_nanos().saturating_mul(self.refill.into());
        self.level.saturating_add(gained).min(self.scaled(self.burst))
    }

    /// Converts tokens to the unit of `level`.
    fn scaled(&self, tokens: u64) -> u128 {
        self.period.as_nanos().saturating_mul(tokens.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::ZERO;
    const SECOND: Duration = Duration::from_secs(1);

    /// Takes single tokens until one is refused, and returns their number.
    fn drain(bucket: &mut TokenBucket, now: Duration) -> usize {
        (0..1_000).take_while(|_| bucket.take(1, now)).count()
    }

    #[test]
    fn allows_a_burst_and_then_limits_to_the_rate() {
        let mut bucket = TokenBucket::new(3, 2, SECOND);
        assert_eq!(drain(&mut bucket, START), 3);
        assert_eq!(drain(&mut bucket, Duration::from_nanos(499_999_999)), 0);
        assert_eq!(drain(&mut bucket, Duration::from_millis(500)), 1);
        assert_eq!(drain(&mut bucket, Duration::from_millis(1_500)), 2);
    }

    #[test]
    fn an_idle_bucket_fills_only_to_the_burst() {
        let mut bucket = TokenBucket::new(3, 2, SECOND);
        assert!(bucket.is_full(START) && bucket.take(2, START));
        assert!(!bucket.is_full(Duration::from_millis(999)) && bucket.is_full(SECOND));
        assert_eq!(drain(&mut bucket, Duration::from_secs(3_600)), 3);
    }

    #[test]
    fn frequent_calls_lose_no_fraction_of_a_token() {
        let mut bucket = TokenBucket::new(2, 3, Duration::from_secs(10));
        assert!(bucket.take(2, START));
        let passed = (1..=100_000).filter(|ms| bucket.take(1, Duration::from_millis(*ms)));
        assert_eq!(passed.count(), 30);
    }

    #[test]
    fn a_refusal_takes_nothing_and_a_reserve_remains() {
        let mut bucket = TokenBucket::new(5, 1, SECOND);
        assert!(!bucket.take(6, START) && !bucket.take_leaving(4, 2, START));
        assert!(bucket.take_leaving(3, 2, START));
        assert_eq!(drain(&mut bucket, START), 2);
    }

    #[test]
    fn time_that_goes_back_is_not_counted_twice() {
        let mut bucket = TokenBucket::new(3, 2, SECOND);
        assert_eq!([SECOND, START, SECOND].map(|now| drain(&mut bucket, now)), [3, 0, 0]);
    }

    #[test]
    fn extreme_values_do_not_overflow() {
        let mut bucket = TokenBucket::new(u64::MAX, u64::MAX, SECOND);
        assert!(!bucket.take_leaving(u64::MAX, u64::MAX, START));
        assert!(bucket.take(u64::MAX, START) && bucket.is_full(Duration::MAX));
        assert!(TokenBucket::new(0, 0, Duration::ZERO).take(u64::MAX, START));
    }
}
