//! Notices that an external call blocks a round's tasks, and ends or tolerates the call.
//!
//! `crate::isolation` states the rules, and computes their times.

use tokio::time::Instant;

use super::streams::CANCEL_TIME;
use super::{InFlight, Session};
use crate::error::WorkerError;
use crate::queue::{Call, Class};

impl Session {
    /// Returns when the oldest external call will count as blocking a round, if it is still running
    /// then.
    pub(super) fn blocked_at(&self) -> Option<Instant> {
        let oldest = |class| self.in_flight.values().find(|flight| flight.call.class == class);
        let external = oldest(Class::External)?;
        let blocked = match external.tolerated_in {
            Some(_) if external.is_overtaken => return None,
            Some(epoch) => self.link.isolation().cutoff_after(epoch, Instant::now())?,
            None => external.cutoff.or_else(|| {
                let round = oldest(Class::Round).filter(|round| round.sent >= external.sent)?;
                let since = self.served_at.map_or(round.sent, |at| at.max(round.sent));
                Some(self.link.isolation().stalled_at(since, round.call.deadline))
            })?,
        };
        Some(external.cancelled.map_or(blocked, |at| blocked.max(at + CANCEL_TIME)))
    }

    /// Handles an external call that blocks a round: cancels it, or else restarts the worker if
    /// that can still save the round.
    pub(super) fn on_blocked(&mut self) -> Result<(), String> {
        if self.cancel_external() {
            return Ok(());
        }
        // One lock, so that the decision and the epoch are those of the same round.
        let epoch = {
            let mut isolation = self.link.isolation();
            if isolation.restart_helps(Instant::now()) {
                return Err("an external call blocked the round's tasks".into());
            }
            isolation.give_up_round()
        };
        tracing::warn!(
            target: "ganglion::worker::process", worker = self.link.spec.label(),
            "an external call blocks the worker, and a restart would take too long; its caller is throttled"
        );
        self.throttle_external();
        self.in_flight.values_mut().for_each(|flight| flight.tolerated_in = epoch);
        Ok(())
    }

    /// Records that the call `id` was answered in time. A round task marks the calls that did not keep
    /// it from that: those sent before it, and those sent after it that were suspected of blocking it.
    pub(super) fn note_answered(&mut self, id: u64, call: &Call) {
        let mut isolation = self.link.isolation();
        isolation.largest_input = isolation.largest_input.max(call.input().len());
        if call.class != Class::Round {
            return;
        }
        for (other, flight) in &mut self.in_flight {
            if *other < id || flight.tolerated_in.is_some() {
                flight.is_overtaken = true;
            }
        }
    }

    pub(super) fn throttle_external(&self) {
        let now = Instant::now();
        let mut isolation = self.link.isolation();
        for InFlight { call, sent, .. } in self.external() {
            isolation.throttle(call.caller(), Some(call.input()), *sent, now);
        }
        self.link.queue.reject_external(|call| {
            let wait = isolation.throttled(call.caller(), call.input(), now)?;
            Some(WorkerError::Throttled { wait })
        });
    }
}
