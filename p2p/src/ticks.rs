//! The schedule of the service's periodic work: frequent while peers come and go, otherwise once a
//! second.

use std::time::{Duration, Instant};

/// Time between ticks after a change.
const FAST: Duration = Duration::from_millis(200);
/// How long ticks stay fast after a change. This covers all short dial backoffs.
const FAST_FOR: Duration = Duration::from_secs(5);
/// Time between maintenance ticks, which are the only ticks of an idle node.
const TIDY: Duration = Duration::from_secs(1);
/// Time between sweeps of the peer table.
const SWEEP: Duration = Duration::from_secs(60);

/// The infrequent jobs that are due at a tick.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Due {
    pub(crate) tidy: bool,
    pub(crate) sweep: bool,
}

#[derive(Debug)]
pub(crate) struct Ticks {
    next: Instant,
    fast_until: Instant,
    tidy: Instant,
    sweep: Instant,
}

impl Ticks {
    pub(crate) fn new(now: Instant) -> Self {
        Self { next: now, fast_until: now + FAST_FOR, tidy: now + TIDY, sweep: now + SWEEP }
    }

    /// Returns when the next tick is due.
    pub(crate) fn next(&self) -> Instant {
        self.next
    }

    /// Switches to fast ticks, after a change that needs follow-up work.
    pub(crate) fn hurry(&mut self, now: Instant) {
        self.fast_until = now + FAST_FOR;
        self.next = self.next.min(now + FAST);
    }

    /// Records a tick, and schedules the next.
    pub(crate) fn tick(&mut self, now: Instant) -> Due {
        let is_due = |at: &mut Instant, period| {
            let is_due = now >= *at;
            if is_due {
                *at = now + period;
            }
            is_due
        };
        let due = Due { tidy: is_due(&mut self.tidy, TIDY), sweep: is_due(&mut self.sweep, SWEEP) };
        self.next = if now < self.fast_until { self.tidy.min(now + FAST) } else { self.tidy };
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs until `end`, and returns the counts of all ticks, maintenance ticks and sweeps.
    fn run(ticks: &mut Ticks, end: Instant) -> [u32; 3] {
        let mut counts = [0; 3];
        while ticks.next() < end {
            let due = ticks.tick(ticks.next());
            counts[0] += 1;
            counts[1] += u32::from(due.tidy);
            counts[2] += u32::from(due.sweep);
        }
        counts
    }

    #[test]
    fn ticks_are_frequent_only_after_a_change() {
        let (start, second) = (Instant::now(), Duration::from_secs(1));
        let mut ticks = Ticks::new(start);
        assert_eq!(run(&mut ticks, start + 5 * second), [25, 4, 0]);
        assert_eq!(run(&mut ticks, start + 65 * second), [60, 60, 1]);
        let change = start + 64 * second + FAST;
        ticks.hurry(change);
        ticks.hurry(change + FAST / 2);
        assert_eq!(ticks.next(), change + FAST, "further changes postpone nothing");
        assert_eq!(run(&mut ticks, start + 69 * second), [23, 4, 0]);
        run(&mut ticks, start + 70 * second);
        assert_eq!(run(&mut ticks, start + 80 * second), [10, 10, 0]);
    }
}
