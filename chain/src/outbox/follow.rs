//! Follows other publishers' anchors. Reading never depends on whether or when this node pays.
//!
//! While a certified epoch lacks a final anchor, the node searches for all such epochs every
//! `takeover` / 2, within 3 to 30 s. It does so at any rank, when held or parked, and without a
//! key. A node without a key never prepares and never parks. If another publisher's final anchor
//! overtakes transactions that are not included, the node stops tracking them, and `fees` misses
//! one that is included later. A failed search parks the outbox only if the node was about to pay.

use ganglion_types::Epoch;

use super::{Flight, Judged, Notice, Outbox, OutboxError, Record, Truth};
use crate::{Finality, Found, Medium, Publisher, limits};

/// The longest interval between searches, in milliseconds.
const READ_INTERVAL: u64 = 30_000;

impl<M: Medium> Outbox<M> {
    /// Makes the outbox of a node without a key only read. Clears what earlier attempts to pay left.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn set_read_only(&mut self) -> Result<(), OutboxError> {
        self.read_only = true;
        self.abandon(|flight| flight.by.is_none())?;
        self.retry(0)
    }
}

impl<M> Outbox<M> {
    /// Makes the outbox rely only on anchors of these accounts. An empty list accepts any account.
    pub fn set_publishers(&mut self, publishers: &[Publisher]) {
        self.publishers = publishers.to_vec();
    }
}

impl<M: Medium> Outbox<M> {
    /// Returns the interval between searches. Nodes learn of an anchor, or of the end of an outage,
    /// up to this far apart, so it must be shorter than the distance between their turns.
    pub(super) fn read_interval(&self) -> u64 {
        (self.pace.takeover / 2).max(self.pace.poll).min(READ_INTERVAL)
    }

    /// Applies the result of a search for all open epochs up to `last`.
    pub(super) fn on_found(
        &mut self,
        now: u64,
        last: Epoch,
        all: &[Judged],
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        self.reset_backoff();
        self.turn.answered(now);
        self.read_at = now.saturating_add(self.read_interval());
        self.report_conflicts(all, notices);

        let accepted = self.accepted(all, Truth::Same);
        self.refresh_adopted(now, last, &accepted, notices)?;

        // A full answer omits the oldest anchors, and a node that cannot pay cannot fill a gap.
        if self.read_only || self.parked.is_some() || self.needs_funds || all.len() >= limits::FOUND
        {
            self.skip_gap(&accepted)?;
        }
        self.adopt_final(&accepted, notices)?;
        self.adopt_queued(&accepted, notices)?;

        self.end_payment_at_next_anchor(&accepted);
        self.wait_for_missing_cuts(last, &self.accepted(all, Truth::Unknown));
        Ok(())
    }

    /// Returns the anchors of accepted publishers that were judged as `truth`.
    fn accepted<'a>(&self, all: &'a [Judged], truth: Truth) -> Vec<&'a Found> {
        all.iter()
            .filter(|judged| judged.truth == truth)
            .map(|judged| &judged.found)
            .filter(|found| {
                self.publishers.is_empty() || self.publishers.contains(&found.publisher)
            })
            .collect()
    }

    fn report_conflicts(&mut self, all: &[Judged], notices: &mut Vec<Notice>) {
        let conflicts = all.iter().filter(|judged| judged.truth == Truth::Other);
        // More than can be remembered would be reported again by every search.
        for judged in conflicts.take(limits::OTHER_CUTS) {
            let payload = judged.found.payload;
            if !self.reported_conflicts.contains(&payload) {
                self.reported_conflicts.push_back(payload);
                if self.reported_conflicts.len() > limits::OTHER_CUTS {
                    self.reported_conflicts.pop_front();
                }
                notices.push(Notice::Stranger(Box::new(judged.found.clone())));
            }
        }
    }

    /// Updates the adopted anchors, which may have become final, or been moved or removed by a
    /// reorganisation.
    fn refresh_adopted(
        &mut self,
        now: u64,
        last: Epoch,
        accepted: &[&Found],
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        let mut removed = Vec::new();
        for flight in self.flights.iter_mut().filter(|flight| flight.last() <= last) {
            let Some(by) = &flight.by else { continue };
            let on_chain = accepted
                .iter()
                .rfind(|found| found.payload == flight.payload && found.publisher == *by);
            match on_chain {
                Some(found) => *flight = Flight::foreign(found),
                None => removed.push(flight.payload),
            }
        }

        if !removed.is_empty() {
            self.abandon(|flight| removed.contains(&flight.payload))?;
            self.recheck_all(now);
            notices.extend(removed.into_iter().map(Notice::Undone));
        }
        self.settle(notices)
    }

    /// Skips to the earliest open anchor if it is final. Its cuts commit to all earlier ones.
    fn skip_gap(&mut self, accepted: &[&Found]) -> Result<(), OutboxError> {
        let open = accepted.iter().filter(|found| found.payload.last() > self.done);
        if let Some(earliest) = open.min_by_key(|found| found.payload.first())
            && earliest.finality == Finality::Final
        {
            self.leave_out(Epoch::new(earliest.payload.first().get().saturating_sub(1)))?;
        }
        Ok(())
    }

    /// Settles the final anchors that continue `done`, even if this node has its own in flight.
    fn adopt_final(
        &mut self,
        accepted: &[&Found],
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        loop {
            let next = self.done.next();
            let covering = accepted
                .iter()
                .filter(|found| found.finality == Finality::Final && found.payload.covers(next));

            // This node's own anchor is preferred, and its status query settles it.
            let best = covering.max_by_key(|found| self.has_sent(found));
            let Some(found) = best.filter(|found| !self.has_sent(found)) else { return Ok(()) };

            // Unincluded transactions are dropped together, since each waits for the nonce before.
            let last = found.payload.last();
            let is_overtaken = self
                .flights
                .iter()
                .any(|flight| !flight.is_included() && flight.payload.first() <= last);
            self.abandon(|flight| {
                flight.last() == last || (is_overtaken && !flight.is_included())
            })?;

            self.adopt(found, notices)?;
            self.settle(notices)?;
        }
    }

    /// Adopts the anchors of the queued epochs, in order, while there is room.
    fn adopt_queued(
        &mut self,
        accepted: &[&Found],
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        while self.flights.len() < limits::FLIGHTS
            && let Some((first, _)) = self.queued()
            && let Some(found) = accepted.iter().rfind(|found| found.payload.covers(first))
            && self.flight_mut(found.payload.last()).is_none()
        {
            self.adopt(found, notices)?;
        }
        Ok(())
    }

    fn adopt(&mut self, found: &Found, notices: &mut Vec<Notice>) -> Result<(), OutboxError> {
        let flight = Flight::foreign(found);
        if !flight.is_final() {
            let by = flight.by.clone();
            self.write(&Record::Included { payload: found.payload, point: found.point, by })?;
        }

        // A backup that is no longer needed would never learn that fees have fallen.
        self.needs_funds &= self.rank == 0;

        notices.push(Notice::Included(flight.clone()));
        self.track(flight);
        Ok(())
    }

    /// Returns whether `found` is one of this node's transactions in flight.
    fn has_sent(&self, found: &Found) -> bool {
        let mut attempts = self.flights.iter().flat_map(|flight| &flight.attempts);
        attempts.any(|attempt| attempt.id == found.point.transaction)
    }

    /// Stops tracking the anchors in flight that match `is_unwanted`.
    pub(super) fn abandon(
        &mut self,
        is_unwanted: impl Fn(&Flight) -> bool,
    ) -> Result<(), OutboxError> {
        while let Some(flight) = self.flights.iter().find(|flight| is_unwanted(flight)) {
            let last = flight.last();
            self.write(&Record::Undone { last, dropped: true })?;
            self.drop_flight(last);
        }
        Ok(())
    }
}
