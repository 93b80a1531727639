//! Applies a chain's responses to the pending anchors.

use ganglion_types::Epoch;

use super::{Flight, Notice, Outbox, OutboxError, Record, Reply, Request, TxStatus};
use crate::{AnchorError, AnchorPayload, Medium, Prepared, Reason, Status, limits};

/// Number of pending cost queries at which they get priority instead of waiting until the outbox is
/// idle.
const COST_BACKLOG: usize = 2;

/// The longest wait before a failed read is repeated, in milliseconds.
const READ_RETRY_MAX: u64 = 60_000;

impl<M: Medium> Outbox<M> {
    pub(super) fn on_reply(
        &mut self,
        now: u64,
        request: Request,
        reply: Reply,
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        match (request, reply) {
            (Request::Find { last, .. }, Reply::Found(result)) => match result {
                Ok(found) => self.on_found(now, last, &found, notices),
                Err(error) => {
                    // Parking stops payments, so only a search before a payment can cause it.
                    let error = if error.is_transient() || self.last_search.is_some() {
                        error
                    } else {
                        AnchorError::Unreachable(Reason::new(error.to_string()))
                    };

                    self.on_error(now, None, error, notices)?;
                    self.turn.failed();
                    self.read_at = self.not_before.min(now.saturating_add(READ_RETRY_MAX));
                    Ok(())
                }
            },
            (Request::Prepare { replaces, .. }, Reply::Prepared(result)) => match result {
                Ok((payload, prepared)) => {
                    self.on_prepared(now, &payload, prepared, !replaces.is_empty(), notices)
                }
                Err(error) => self.on_error(now, None, error, notices),
            },
            (Request::Submit(prepared), Reply::Submitted(result)) => {
                self.on_submitted(now, &prepared, result, notices)
            }
            (Request::Status { payload, .. }, Reply::Status(result)) => match result {
                Ok(status) => self.on_status(now, payload.last(), status, notices),
                Err(error) => self.on_error(now, Some(payload.last()), error, notices),
            },
            (Request::Cost { transactions }, Reply::Cost(result)) => {
                self.on_cost(now, &transactions, result)
            }
            // Ignore a reply that does not match the request.
            _ => Ok(()),
        }
    }

    fn on_prepared(
        &mut self,
        now: u64,
        payload: &AnchorPayload,
        prepared: Prepared,
        replaces: bool,
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        if prepared.bytes.len() > limits::TRANSACTION_BYTES {
            let error = AnchorError::Refused(Reason::new("the transaction is too large to store"));
            return self.on_error(now, None, error, notices);
        }

        self.reset_backoff();
        self.clear_needs_funds(notices);
        // Persist the transaction before it can be submitted or reported.
        self.write(&Record::Prepared { payload: *payload, prepared: prepared.clone() })?;
        notices.push(Notice::Prepared(*payload, prepared.clone()));

        match self.flight_mut(payload.last()) {
            Some(flight) if replaces => {
                flight.attempts.push(prepared);
                flight.standing = TxStatus::Absent;
                flight.replace = false;
                flight.pending_since = None;
                flight.refused_at = None;
            }
            _ => self.track(Flight::own(*payload, prepared)),
        }
        Ok(())
    }

    fn on_submitted(
        &mut self,
        now: u64,
        prepared: &Prepared,
        result: Result<(), AnchorError>,
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        let position = self.flights.iter().position(|flight| flight.attempts.contains(prepared));
        let Some(at) = position else { return Ok(()) };
        let last = self.flights.get(at).map(Flight::last);

        match result {
            Ok(()) => {
                self.reset_backoff();
                self.clear_needs_funds(notices);
                self.write(&Record::Submitted { transaction: prepared.id })?;
                self.costs_first = self.pending_costs.len() >= COST_BACKLOG;
                if let Some(flight) = self.flights.get_mut(at) {
                    flight.standing = TxStatus::Pending;
                    flight.pending_since.get_or_insert(now);
                    flight.check_at = now.saturating_add(self.pace.poll);
                }
                Ok(())
            }
            Err(error @ AnchorError::Underpriced(_)) => {
                if let Some(flight) = self.flights.get_mut(at) {
                    // An underpriced first transaction is replaced at once. If a replacement is
                    // refused, the earlier transaction is still in the pool, so give it time.
                    flight.replace = flight.attempts.len() == 1;
                    if !flight.replace {
                        flight.refused_at = Some(now);
                        flight.pending_since = Some(now);
                    }
                }
                self.on_error(now, last, error, notices)
            }
            Err(error) => self.on_error(now, last, error, notices),
        }
    }

    fn on_status(
        &mut self,
        now: u64,
        last: Epoch,
        status: Status,
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        self.reset_backoff();
        let pace = self.pace;
        let Some(flight) = self.flight_mut(last) else { return Ok(()) };
        let before = flight.standing;
        let payload = flight.payload;
        flight.check_at = now.saturating_add(pace.poll);
        flight.needs_recheck = false;

        let mut records = Vec::new();
        let undone =
            flight.is_included() && !matches!(status, Status::Included(_) | Status::Final(_));
        if undone {
            flight.pending_since = None;
            records.push(Record::Undone { last, dropped: status == Status::Dead });
            notices.push(Notice::Undone(payload));
        }

        let waiting = flight.refused_at.is_some_and(|at| now.saturating_sub(at) < pace.replace);
        match status {
            // Some endpoints hide their pool, but the refused replacement proved that a transaction
            // with this nonce is in it.
            Status::Absent if waiting => flight.standing = TxStatus::Pending,
            Status::Absent => {
                flight.standing = TxStatus::Absent;
                // Raise the fee, because the endpoint would refuse the same transaction again.
                flight.replace |= flight.refused_at.is_some() && flight.may_replace();
            }
            Status::Pending => {
                flight.standing = TxStatus::Pending;
                let since = *flight.pending_since.get_or_insert(now);
                flight.replace |= flight.may_replace() && now.saturating_sub(since) >= pace.replace;
            }
            Status::Included(point) => {
                flight.standing = TxStatus::Included(point);
                flight.replace = false;
                flight.pending_since = None;
                if before != flight.standing {
                    notices.push(Notice::Included(flight.clone()));
                    records.push(Record::Included { payload, point, by: None });
                }
            }
            // `settle` writes the record once all earlier epochs are final.
            Status::Final(point) => {
                flight.standing = TxStatus::Final(point);
                flight.replace = false;
            }
            Status::Dead => {
                if records.is_empty() {
                    records.push(Record::Undone { last, dropped: true });
                }
                self.drop_flight(last);
                self.dead_in_a_row = self.dead_in_a_row.saturating_add(1);
            }
        }

        if undone {
            self.recheck_all(now);
        }
        for record in records {
            self.write(&record)?;
        }

        if self.dead_in_a_row >= limits::DEATHS {
            let reason =
                "transactions are included without effect, or dropped, one after the other";
            return self.on_error(now, None, AnchorError::Refused(Reason::new(reason)), notices);
        }
        Ok(())
    }

    /// Schedules a recheck of all included anchors, since a reorganisation may have removed more
    /// than one.
    pub(super) fn recheck_all(&mut self, now: u64) {
        for flight in self.flights.iter_mut().filter(|flight| flight.is_included()) {
            flight.needs_recheck = true;
            flight.check_at = now;
        }
    }

    /// Records and reports the anchors that have become final, in epoch order.
    pub(super) fn settle(&mut self, notices: &mut Vec<Notice>) -> Result<(), OutboxError> {
        let last_reported = self.history.back().map(Flight::last);
        self.advance_done();
        let fresh =
            self.history.iter().rev().take_while(|flight| Some(flight.last()) != last_reported);
        let mut fresh: Vec<Flight> = fresh.cloned().collect();
        fresh.reverse();
        for flight in fresh {
            let TxStatus::Final(point) = flight.standing else { continue };
            self.dead_in_a_row = 0;
            self.write(&Record::Settled { payload: flight.payload, point, by: flight.by.clone() })?;
            notices.push(Notice::Settled(flight));
        }
        Ok(())
    }

    /// Handles an error by its class: backs off, waits for funds, or parks. `last` is the last
    /// epoch of the affected anchor, if any.
    fn on_error(
        &mut self,
        now: u64,
        last: Option<Epoch>,
        error: AnchorError,
        notices: &mut Vec<Notice>,
    ) -> Result<(), OutboxError> {
        let transient = error.is_transient();
        self.last_search = None;
        let wait = if transient {
            self.failures = self.failures.saturating_add(1);
            notices.push(Notice::Failed(error.clone()));
            match error {
                AnchorError::RateLimited { wait: Some(wait), .. } => {
                    u64::try_from(wait.as_millis()).unwrap_or(u64::MAX).min(self.pace.back_off.1)
                }
                _ => self.back_off(),
            }
        } else if error.is_permanent() {
            let parked = (error.kind().to_owned(), Reason::new(error.to_string()));
            if self.parked.is_none() {
                let (kind, reason) = parked.clone();
                self.write(&Record::Parked { kind, reason })?;
                self.parked = Some(parked);
                notices.push(Notice::Parked(error));
            }
            self.pace.held
        } else {
            // High fees hold every rank, and their end must not release all at once.
            self.turn.restart();
            if !self.needs_funds {
                self.needs_funds = true;
                notices.push(Notice::Held(error));
            }
            self.pace.held
        };
        self.not_before = self.not_before.max(now.saturating_add(wait));

        let until = now.saturating_add(wait.min(READ_RETRY_MAX));
        // Query the status before resubmitting, since the transaction may have arrived despite the
        // error.
        if let Some(flight) = last.and_then(|last| self.flight_mut(last)) {
            flight.check_at = until;
            if flight.standing == TxStatus::Absent {
                flight.standing = TxStatus::Unknown;
            }
        } else if transient {
            for flight in &mut self.flights {
                flight.check_at = flight.check_at.max(until);
            }
        }
        Ok(())
    }

    pub(super) fn reset_backoff(&mut self) {
        self.failures = 0;
    }

    /// Ends the wait for funds after a transaction was prepared or submitted.
    fn clear_needs_funds(&mut self, notices: &mut Vec<Notice>) {
        if std::mem::take(&mut self.needs_funds) {
            notices.push(Notice::Released);
        }
    }

    pub(super) fn retry(&mut self, now: u64) -> Result<(), OutboxError> {
        if self.parked.take().is_some() {
            self.write(&Record::Resumed)?;
        }
        self.failures = 0;
        self.dead_in_a_row = 0;
        self.not_before = now;
        self.read_at = now;
        for flight in &mut self.flights {
            flight.check_at = now;
        }
        Ok(())
    }

    /// Returns the exponential backoff in milliseconds. Half of it is random, so that nodes do not
    /// retry in step.
    fn back_off(&mut self) -> u64 {
        let (first, max_wait) = self.pace.back_off;
        let doubled = first.saturating_mul(1_u64 << self.failures.saturating_sub(1).min(30));
        let wait = doubled.min(max_wait).min(self.read_interval()).max(1);
        let random = self.jitter.u64(..);
        let half = wait / 2;
        half.saturating_add(random.checked_rem(wait.saturating_sub(half).max(1)).unwrap_or(0))
    }
}
