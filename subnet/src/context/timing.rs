//! When inputs arrived, and how much time this node has lost (`docs/spec/epoch.md`, "Lag").

use ganglion_types::inject;

use super::Context;
use crate::lag::{Stall, Stalls};

#[derive(Debug, Default)]
pub(super) struct Timing {
    /// When the input of the next step arrived, if the host knows.
    next_arrival: Option<u64>,
    arrived: u64,
    stalls: Stalls,
    /// The pauses by which the window's start was moved back.
    early_ms: u64,
}

impl Timing {
    pub(super) fn begin_step(&mut self, now: u64) {
        self.arrived = self.next_arrival.take().map_or(now, |arrived| arrived.min(now));
    }
}

impl Context {
    pub(crate) const fn set_next_arrival(&mut self, arrived: Option<u64>) {
        self.timing.next_arrival = arrived;
    }

    /// When the input of this step reached the node, on the monotonic clock.
    pub(crate) const fn arrived(&self) -> u64 {
        self.timing.arrived
    }

    pub(crate) fn add_stall(&mut self, stall: Stall) {
        self.timing.stalls.add(stall);
    }

    /// The duration of a sync if the disk is slow, and otherwise 0.
    pub(crate) fn slow_sync_ms(&self) -> u64 {
        self.timing.stalls.slow_sync_ms(self.schedule())
    }

    pub(crate) fn has_slow_disk(&self) -> bool {
        self.slow_sync_ms() > 0
    }

    /// Whether the weights are due, so that no miner's time depends on this node.
    pub(crate) const fn is_round_over(&self) -> bool {
        self.now().mono >= self.window_time(self.schedule().weights)
    }

    /// Whether this node has lost so much of the window that miners are not to blame for missing
    /// answers.
    pub(crate) fn has_lagged(&self) -> bool {
        inject!(Bug::LagCharged, return false);
        let Timing { stalls, early_ms, .. } = &self.timing;
        let mut lag = stalls.since(self.window_start());
        lag.disk_ms = stalls.disk_ms_since(self.window_start());
        lag.pause_ms = lag.pause_ms.max(*early_ms);
        lag.spoils(self.schedule())
    }

    /// By how much this node's lag can make a punctual miner's commit seem late.
    pub(crate) fn commit_delay_ms(&self) -> u64 {
        // Whatever arrives during a pause seems to arrive at its end.
        let commits_due = self.window_time(self.schedule().commit);
        let hidden_ms = self.timing.stalls.since(commits_due).pause_ms;

        // This node's window may have opened before the miners' windows. It was moved back by
        // pauses, and the miners may have waited for the two syncs of this node's last vote.
        let vote_ms = self.slow_sync_ms().saturating_mul(2);
        hidden_ms.saturating_add(self.timing.early_ms).saturating_add(vote_ms)
    }

    /// Returns when the subnet decided the epoch that this step ends, if that was no sooner than
    /// `earliest`. A validator assumes the worst of its own lag: if its window opened late, it would
    /// accept commits after honest miners have revealed their answers.
    pub(crate) fn decided_at(&mut self, earliest: u64) -> u64 {
        let arrived = self.arrived();
        self.timing.early_ms = 0;
        if !self.is_validator() {
            return arrived;
        }
        inject!(
            Bug::WindowOpensLate,
            return self.now().mono.saturating_add(self.slow_sync_ms().saturating_mul(2))
        );

        let stalls = &self.timing.stalls;
        let on_time = arrived.saturating_sub(stalls.disk_ms_since(earliest)).max(earliest);
        // Whatever arrives during a pause seems to arrive at its end.
        let closing_from = self.deadline().min(arrived.saturating_sub(self.schedule().margin()));
        self.timing.early_ms = stalls.since(closing_from).pause_ms;
        on_time.min(arrived).saturating_sub(self.timing.early_ms)
    }
}
