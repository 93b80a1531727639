//! A node's local clock.

use ganglion_subnet::Now;

/// The clocks of one machine, in milliseconds. The monotonic clock drifts; the wall clock has an
/// offset and may jump.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    /// The simulation time at which the process started.
    began: u64,
    /// The arbitrary reading of the monotonic clock at that start.
    origin: u64,
    /// Monotonic milliseconds per second of simulation time.
    rate: u64,
    /// The wall clock's offset from simulation time.
    ahead: i64,
}

impl Clock {
    pub(crate) const fn new(began: u64, origin: u64, rate: u64, ahead: i64) -> Self {
        Self { began, origin, rate, ahead }
    }

    /// Returns this machine's clock for a process that starts at `began`.
    pub(crate) const fn restarted(self, began: u64, origin: u64) -> Self {
        Self { began, origin, ..self }
    }

    pub(crate) const fn now(&self, time: u64) -> Now {
        let passed = time.saturating_sub(self.began) * self.rate / 1_000;
        Now { mono: self.origin + passed, wall: time.saturating_add_signed(self.ahead) }
    }

    /// Returns the simulation time at which the monotonic clock reaches `mono`, but no earlier than
    /// `now`.
    pub(crate) const fn simulation_time(&self, mono: u64, now: u64) -> u64 {
        let passed = (mono.saturating_sub(self.origin) * 1_000).div_ceil(self.rate);
        let at = self.began + passed;
        if at < now { now } else { at }
    }

    /// Moves the wall clock.
    pub(crate) const fn jump(&mut self, by: i64) {
        self.ahead = self.ahead.saturating_add(by);
    }

    /// Resets the wall clock's offset. The drift remains.
    pub(crate) const fn heal(&mut self) {
        self.ahead = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_never_fire_early() {
        for rate in [900, 950, 1_000, 1_049, 1_100] {
            let clock = Clock::new(5_000, 77, rate, -3);
            for mono in 77..1_000 {
                let at = clock.simulation_time(mono, 5_000);
                assert!(clock.now(at).mono >= mono, "{rate} {mono}");
                assert!(at == 5_000 || clock.now(at - 1).mono < mono, "{rate} {mono}");
            }
        }
    }
}
