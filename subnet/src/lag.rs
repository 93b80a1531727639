//! The time that a node loses to its own machine (`docs/spec/epoch.md`, "Lag").
//!
//! The host measures it. Work on messages is no lag, because peers choose how much there is.

use std::collections::VecDeque;

use crate::schedule::Schedule;

/// The stalls that are kept. An epoch has under 100.
const STALLS_MAX: usize = 512;
/// A disk is slow from this many milliseconds per sync on, unless epochs are long.
const SLOW_SYNC_MS: u64 = 15;

/// What held a node up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// It waited for the disk.
    Disk {
        /// The number of syncs, one after the other.
        syncs: u64,
    },
    /// The process did not run.
    Pause,
}

/// A period in which a node was held up, in milliseconds on the monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stall {
    /// What held it up.
    pub cause: Cause,
    /// The start.
    pub from: u64,
    /// The end.
    pub to: u64,
}

/// The sum of some stalls.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lag {
    /// The time spent in disk syncs.
    pub disk_ms: u64,
    /// The number of those syncs.
    pub syncs: u64,
    /// The time in which the process did not run.
    pub pause_ms: u64,
}

impl Lag {
    /// Whether answers may be missing for this reason alone. The disk only delays the tasks, but a
    /// pause also hides when a commit arrived, and a miner may use half of the margin.
    #[must_use]
    pub const fn spoils(&self, schedule: &Schedule) -> bool {
        self.disk_ms > schedule.margin() || self.pause_ms > schedule.margin() / 2
    }

    /// The mean duration of a sync.
    #[must_use]
    pub fn sync_ms(&self) -> u64 {
        self.disk_ms.checked_div(self.syncs).unwrap_or(0)
    }

    fn with(mut self, stall: &Stall) -> Self {
        let ms = stall.to.saturating_sub(stall.from);
        match stall.cause {
            Cause::Disk { syncs } => {
                self.disk_ms = self.disk_ms.saturating_add(ms);
                self.syncs = self.syncs.saturating_add(syncs);
            }
            Cause::Pause => self.pause_ms = self.pause_ms.saturating_add(ms),
        }
        self
    }
}

/// A node's recent stalls, in the order in which they ended.
#[derive(Clone, Debug, Default)]
pub struct Stalls {
    recent: VecDeque<Stall>,
    sync_ms: u64,
}

impl Stalls {
    /// Adds a stall that has just ended.
    pub fn add(&mut self, stall: Stall) {
        if stall.cause != Cause::Pause {
            self.sync_ms = Lag::default().with(&stall).sync_ms();
        }
        if self.recent.len() == STALLS_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(stall);
    }

    /// Sums the stalls that ended after `time`, each in full.
    #[must_use]
    pub fn since(&self, time: u64) -> Lag {
        self.recent.iter().filter(|stall| stall.to > time).fold(Lag::default(), Lag::with)
    }

    /// The time since `time` that was spent in syncs.
    pub(crate) fn disk_ms_since(&self, time: u64) -> u64 {
        let syncs = self.recent.iter().filter(|stall| stall.cause != Cause::Pause);
        syncs
            .map(|stall| stall.to.saturating_sub(stall.from.max(time)))
            .fold(0, u64::saturating_add)
    }

    /// The duration of the latest syncs if the disk is slow, and otherwise 0.
    #[must_use]
    pub fn slow_sync_ms(&self, schedule: &Schedule) -> u64 {
        let least = SLOW_SYNC_MS.max(schedule.margin() / 20);
        if self.sync_ms >= least { self.sync_ms } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::Phases;

    use super::*;

    #[test]
    fn two_syncs_of_200_ms_spoil_no_round_but_a_shorter_pause_does() {
        let schedule = Schedule::new(10_000, &Phases::default());
        let mut stalls = Stalls::default();
        stalls.add(Stall { cause: Cause::Disk { syncs: 6 }, from: 0, to: 1_200 });
        stalls.add(Stall { cause: Cause::Disk { syncs: 2 }, from: 1_200, to: 1_600 });
        assert!(stalls.since(1_199).spoils(&schedule) && !stalls.since(1_200).spoils(&schedule));
        assert_eq!((stalls.disk_ms_since(1_190), stalls.slow_sync_ms(&schedule)), (410, 200));

        stalls.add(Stall { cause: Cause::Pause, from: 2_000, to: 2_300 });
        stalls.add(Stall { cause: Cause::Disk { syncs: 2 }, from: 3_000, to: 3_006 });
        assert!(stalls.since(2_299).spoils(&schedule));
        assert_eq!(stalls.slow_sync_ms(&schedule), 0);
    }
}
