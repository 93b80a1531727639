//! The schedule of the service's periodic work: frequent while peers come and go, otherwise every
//! second or two.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Time between ticks after a change.
const FAST_INTERVAL: Duration = Duration::from_millis(200);
/// How long ticks stay fast after a change. This covers all short dial backoffs.
const FAST_PERIOD: Duration = Duration::from_secs(5);
/// Time between maintenance ticks.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(1);
/// Time between passes over the peer table while nothing changes.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);
/// Time between rounds of pings.
pub(crate) const PING_INTERVAL: Duration = Duration::from_secs(10);
/// Time between sweeps of the peer table.
const SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// Seconds between the moments at which an idle process does all of its periodic work.
const WAKE_UP_SECONDS: u64 = 2;

/// Returns the next of the moments that idle tasks share. Waking a process costs more than their work.
pub(crate) fn next_wake_up(now: Instant) -> Instant {
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
    let passed = now.saturating_duration_since(*ORIGIN).as_secs() / WAKE_UP_SECONDS;
    *ORIGIN + Duration::from_secs((passed + 1) * WAKE_UP_SECONDS)
}

/// Sleeps for up to two seconds, and wakes together with the other idle tasks of this process.
pub async fn idle_pause() {
    tokio::time::sleep_until(next_wake_up(tokio::time::Instant::now().into_std()).into()).await;
}

/// The infrequent jobs that are due at a tick.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Due {
    pub(crate) maintenance: bool,
    /// Whether nothing has changed since a recent pass over the peer table.
    pub(crate) is_idle: bool,
    pub(crate) pings: bool,
    pub(crate) sweep: bool,
}

#[derive(Debug)]
pub(crate) struct Ticks {
    next: Instant,
    fast_until: Instant,
    maintenance: Instant,
    idle_until: Option<Instant>,
    pings: Instant,
    sweep: Instant,
}

impl Ticks {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            next: now,
            fast_until: now + FAST_PERIOD,
            maintenance: now + MAINTENANCE_INTERVAL,
            idle_until: None,
            pings: now + PING_INTERVAL,
            sweep: now + SWEEP_INTERVAL,
        }
    }

    /// Returns when the next tick is due.
    pub(crate) fn next(&self) -> Instant {
        self.next
    }

    /// Returns whether something changed within the last few seconds.
    pub(crate) fn is_fast(&self, now: Instant) -> bool {
        now < self.fast_until
    }

    /// Makes the next maintenance pass over the peer table.
    pub(crate) fn wake(&mut self) {
        self.idle_until = None;
        self.next = self.next.min(self.maintenance);
    }

    /// Moves the next maintenance to `until`, unless something has changed lately.
    pub(crate) fn rest(&mut self, now: Instant, until: Instant) {
        if !self.is_fast(now) && self.idle_until.is_some() {
            self.maintenance = self.maintenance.min(until);
            self.next = until;
            // A round of pings moves to the shared moment before it, never to the one after.
            if self.pings + FAST_INTERVAL < until + Duration::from_secs(WAKE_UP_SECONDS) {
                self.pings = self.pings.min(until);
            }
        }
    }

    /// Switches to fast ticks, after a change that needs follow-up work.
    pub(crate) fn speed_up(&mut self, now: Instant) {
        self.fast_until = now + FAST_PERIOD;
        self.next = self.next.min(now + FAST_INTERVAL);
    }

    /// Records a tick, and schedules the next.
    pub(crate) fn tick(&mut self, now: Instant) -> Due {
        let due = Due {
            is_idle: !self.is_fast(now) && self.idle_until.is_some_and(|until| now < until),
            maintenance: take_due(&mut self.maintenance, now, MAINTENANCE_INTERVAL),
            // A tick that was late must not make the next round miss its tick.
            pings: take_due(&mut self.pings, now, PING_INTERVAL - FAST_INTERVAL),
            sweep: take_due(&mut self.sweep, now, SWEEP_INTERVAL),
        };

        if due.maintenance && !due.is_idle {
            self.idle_until = Some(now + IDLE_INTERVAL);
        }
        self.next = if self.is_fast(now) {
            self.maintenance.min(now + FAST_INTERVAL)
        } else {
            self.maintenance
        };
        due
    }
}

/// Returns whether `at` has come, and if so moves it to `period` after `now`.
fn take_due(at: &mut Instant, now: Instant, period: Duration) -> bool {
    let is_due = now >= *at;
    if is_due {
        *at = now + period;
    }
    is_due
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
            counts[1] += u32::from(due.maintenance);
            counts[2] += u32::from(due.sweep);
        }
        counts
    }

    #[test]
    fn a_resting_node_ticks_every_two_seconds_and_still_pings_every_ten() {
        let start = next_wake_up(Instant::now());
        let mut ticks = Ticks::new(start);
        run(&mut ticks, start + PING_INTERVAL);
        let mut pings = Vec::new();
        for _ in 0..15 {
            let now = ticks.next();
            if ticks.tick(now).pings {
                pings.push((now - start).as_secs());
            }
            ticks.rest(now, next_wake_up(now));
        }
        assert_eq!(pings, [10, 20, 30]);
        ticks.wake();
        assert_eq!((ticks.next() - start).as_secs(), 39);
    }

    #[test]
    fn ticks_are_frequent_only_after_a_change() {
        let start = Instant::now();
        let second = Duration::from_secs(1);
        let mut ticks = Ticks::new(start);
        assert_eq!(run(&mut ticks, start + 5 * second), [25, 4, 0]);
        assert_eq!(run(&mut ticks, start + 65 * second), [60, 60, 1]);
        let change = start + 64 * second + FAST_INTERVAL;
        ticks.speed_up(change);
        ticks.speed_up(change + FAST_INTERVAL / 2);
        assert_eq!(ticks.next(), change + FAST_INTERVAL, "further changes postpone nothing");
        assert_eq!(run(&mut ticks, start + 69 * second), [23, 4, 0]);
        run(&mut ticks, start + 70 * second);
        assert_eq!(run(&mut ticks, start + 80 * second), [10, 10, 0]);
    }
}
