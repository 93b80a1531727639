//! Decides when it is this node's turn to pay.
//!
//! A node of rank *k* pays once an anchor has been possible for *k* takeover periods.
//!
//! * An anchor is possible when `every` epochs are queued and the limits on anchors in flight leave
//!   room. Fewer epochs suffice to fill a gap before an anchor in flight.
//! * The wait starts again when the first queued epoch changes, and when the node cannot pay the
//!   fee.
//! * If a search fails, the time between the successful ones before and after it does not count.
//! * An anchor that ends after the node's newest cut adds one `takeover`, once for its range, so
//!   that a syncing node can judge it.
//! * A payment ends before a later matching anchor, if that leaves `every` epochs. Until the gap is
//!   filled, `done` stays before it.

use ganglion_types::Epoch;

use super::{Flight, Outbox};
use crate::{Found, Medium, limits};

/// Measures how long an anchor has been possible while the chain answered.
#[derive(Debug, Default)]
pub(super) struct TurnClock {
    /// The anchor's first epoch, and the start of the wait. Outages move the start forward.
    waiting: Option<(Epoch, u64)>,
    /// The time of the last successful search.
    answered_at: u64,
    /// Whether a search has failed since then.
    has_failed: bool,
    /// The first queued epoch and the last epoch of an anchor that was ahead of this node's cuts.
    ahead: Option<(Epoch, Epoch)>,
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

        let is_behind = self.turn.ahead.is_some_and(|(epoch, _)| epoch == first);
        let periods = u64::from(self.rank).saturating_add(is_behind.into());
        let wait = self.pace.takeover.saturating_mul(periods);
        Some(since.saturating_add(wait).max(self.not_before))
    }

    /// Gives a syncing node one more takeover period to judge an anchor that ends after `tip`.
    /// Anyone can invent such an anchor, so its range earns that delay only once.
    pub(super) fn wait_for_missing_cuts(&mut self, tip: Epoch, unknown: &[&Found]) {
        if let Some((first, _)) = self.queued()
            && self.turn.ahead.is_none_or(|(_, last)| last < first)
            && let Some(found) = unknown
                .iter()
                .find(|found| found.payload.covers(first) && found.payload.last() > tip)
        {
            self.turn.ahead = Some((first, found.payload.last()));
        }
    }

    /// Limits the next payment to the gap before a later anchor. It keeps at least `every` epochs,
    /// so that a stranger cannot make this node pay more often.
    pub(super) fn end_payment_at_next_anchor(&mut self, accepted: &[&Found]) {
        let Some((first, last)) = &mut self.last_search else { return };
        let starts = accepted.iter().map(|found| found.payload.first().get());
        let earliest = first.get().saturating_add(self.pace.every.max(1));
        if let Some(next) = starts.filter(|start| *start >= earliest).min() {
            *last = Epoch::new(next.saturating_sub(1)).min(*last);
        }
    }
}
