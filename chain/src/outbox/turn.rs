//! Decides when it is this node's turn to pay.

use ganglion_types::Epoch;

use super::{Flight, Outbox};
use crate::{Medium, limits};

/// Measures how long an anchor has been possible while the chain answered.
#[derive(Debug, Default)]
pub(super) struct TurnClock {
    /// The anchor's first epoch, and the start of the wait. Outages move the start forward.
    waiting: Option<(Epoch, u64)>,
    /// The time of the last successful search.
    answered_at: u64,
    /// Whether a search has failed since then.
    has_failed: bool,
}

impl TurnClock {
    /// Records a successful search. After a failure, the time since the previous one is not counted.
    pub(super) fn answered(&mut self, now: u64) {
        if std::mem::take(&mut self.has_failed)
            && let Some((_, since)) = &mut self.waiting
        {
            *since = now.saturating_sub(self.answered_at.saturating_sub(*since));
        }
        self.answered_at = now;
    }

    pub(super) const fn failed(&mut self) {
        self.has_failed = true;
    }

    pub(super) const fn restart(&mut self) {
        self.waiting = None;
    }
}

impl<M: Medium> Outbox<M> {
    /// Returns when this node may pay for the queued epochs, or `None` if no anchor is possible.
    pub(super) fn turn_at(&mut self, now: u64) -> Option<u64> {
        let waiting = self.turn.waiting.take();
        let (first, last) = self.queued()?;

        // A range that ends before another anchor cannot grow.
        let epochs = last.get().saturating_sub(first.get()).saturating_add(1);
        let is_due = epochs >= self.pace.every || last < self.tip;
        let has_room =
            self.flights.len() < limits::FLIGHTS && self.flights.iter().all(Flight::is_included);
        if self.read_only || self.parked.is_some() || !is_due || !has_room {
            return None;
        }

        let since = waiting.filter(|(epoch, _)| *epoch == first).map_or(now, |(_, since)| since);
        self.turn.waiting = Some((first, since));
        let wait = self.pace.takeover.saturating_mul(u64::from(self.rank));
        Some(since.saturating_add(wait).max(self.not_before))
    }
}
