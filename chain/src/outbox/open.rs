//! Opens and recovers the outbox's file, and compacts it.

use std::collections::VecDeque;
use std::io;

use ganglion_types::Epoch;

use super::record::read_all;
use super::{Flight, Outbox, Pace, PendingCosts, Record, TurnClock, TxStatus};
use crate::{ChainName, Medium, limits};

/// An error from the outbox's file.
#[derive(Debug, thiserror::Error)]
pub enum OutboxError {
    /// Reading or writing the file failed.
    #[error("the file of pending anchors cannot be read or written")]
    Medium(#[from] io::Error),
    /// The file belongs to another chain.
    #[error("the file of pending anchors belongs to chain {found}, not {expected}")]
    Chain {
        /// The configured chain.
        expected: ChainName,
        /// The chain recorded in the file.
        found: ChainName,
    },
    /// The file is larger than anything this code writes.
    #[error("the file of pending anchors is too large: {0} bytes")]
    TooLarge(u64),
}

impl<M: Medium> Outbox<M> {
    /// Opens the outbox's file or creates it. A new outbox starts anchoring after the epoch `done`.
    /// `entropy` seeds the retry jitter and may be any number.
    ///
    /// The file is truncated after its last intact record. This is safe because an action is taken
    /// only after its record is synced.
    ///
    /// # Errors
    /// Any [`OutboxError`].
    pub fn open(
        medium: M,
        chain: ChainName,
        done: Epoch,
        pace: Pace,
        entropy: u64,
    ) -> Result<Self, OutboxError> {
        let mut outbox = Self {
            medium,
            chain,
            pace,
            jitter: fastrand::Rng::with_seed(entropy),
            done,
            tip: Epoch::GENESIS,
            rank: 0,
            turn: TurnClock::default(),
            read_only: false,
            publishers: Vec::new(),
            read_at: 0,
            flights: Vec::new(),
            pending_request: None,
            last_search: None,
            polled_last: false,
            parked: None,
            needs_funds: false,
            not_before: 0,
            failures: 0,
            dead_in_a_row: 0,
            history: VecDeque::new(),
            pending_costs: VecDeque::new(),
            spent: 0,
            cost_at: 0,
            costs_first: false,
            reported_conflicts: VecDeque::new(),
            compact_at: limits::OUTBOX_BYTES,
        };

        let size = outbox.medium.size()?;
        if size > limits::OUTBOX_BYTES_MAX {
            return Err(OutboxError::TooLarge(size));
        }
        let length = usize::try_from(size).unwrap_or(usize::MAX);
        let (records, intact) = read_all(&outbox.medium.read(0, length)?);
        let intact = u64::try_from(intact).unwrap_or(u64::MAX);

        if records.is_empty() {
            // A torn first record, or no file yet.
            let opened = Record::Opened { chain: outbox.chain.clone(), done };
            outbox.medium.replace(&opened.to_frame())?;
            return Ok(outbox);
        }

        if intact < size {
            outbox.medium.truncate(intact)?;
        }
        for record in records {
            outbox.replay(record)?;
        }
        Ok(outbox)
    }

    /// Skips the epochs up to `done`, for a node that rejoined from a snapshot and lacks their
    /// cuts. Returns the first and last skipped epoch, if any.
    ///
    /// # Errors
    /// An IO error from the medium.
    pub fn leave_out(&mut self, done: Epoch) -> Result<Option<(Epoch, Epoch)>, OutboxError> {
        if done <= self.done {
            return Ok(None);
        }
        self.write(&Record::Opened { chain: self.chain.clone(), done })?;
        let first = self.done.next();
        self.done = done;
        Ok(Some((first, done)))
    }

    fn replay(&mut self, record: Record) -> Result<(), OutboxError> {
        match record {
            Record::Opened { chain, done } => {
                if chain != self.chain {
                    return Err(OutboxError::Chain { expected: self.chain.clone(), found: chain });
                }
                self.done = done;
                // Final anchors that follow skipped epochs can now move to the history.
                self.advance_done();
            }
            Record::Prepared { payload, prepared } => match self.flight_mut(payload.last()) {
                Some(flight) => flight.attempts.push(prepared),
                None => {
                    let flight = Flight::own(payload, prepared);
                    self.track(Flight { standing: TxStatus::Unknown, ..flight });
                }
            },
            // The chain is queried for the current status, so there is nothing to restore.
            Record::Submitted { .. } => {}
            Record::Included { payload, point, by } => {
                self.restore_status(payload, by, TxStatus::Included(point));
            }
            Record::Undone { last, dropped } => match self.flight_mut(last) {
                Some(flight) if !dropped && flight.by.is_none() => {
                    flight.standing = TxStatus::Unknown;
                }
                _ => self.drop_flight(last),
            },
            Record::Settled { payload, point, by } => {
                self.restore_status(payload, by, TxStatus::Final(point));
                self.advance_done();
            }
            Record::Parked { kind, reason } => self.parked = Some((kind, reason)),
            Record::Resumed => self.parked = None,
            Record::Paid { spent } => self.record_cost(spent),
            Record::Owed { transactions, most } => {
                self.pending_costs.push_back(PendingCosts { transactions, most })
            }
        }
        Ok(())
    }

    fn restore_status(
        &mut self,
        payload: crate::AnchorPayload,
        by: Option<crate::Publisher>,
        standing: TxStatus,
    ) {
        if let Some(flight) = self.flight_mut(payload.last()) {
            flight.standing = standing;
            return;
        }
        self.track(Flight {
            payload,
            attempts: Vec::new(),
            by,
            standing,
            check_at: 0,
            pending_since: None,
            replace: false,
            refused_at: None,
            needs_recheck: false,
        });
    }

    /// Adds an anchor in flight, keeping them in epoch order.
    pub(super) fn track(&mut self, flight: Flight) {
        let at =
            self.flights.partition_point(|other| other.payload.first() <= flight.payload.first());
        self.flights.insert(at, flight);
    }

    pub(super) fn flight_mut(&mut self, last: Epoch) -> Option<&mut Flight> {
        self.flights.iter_mut().find(|flight| flight.last() == last)
    }

    /// Abandons the anchor that ends at epoch `last`, and queues its cost query.
    pub(super) fn drop_flight(&mut self, last: Epoch) {
        while let Some(at) = self.flights.iter().position(|flight| flight.last() == last) {
            let flight = self.flights.remove(at);
            self.queue_cost(&flight);
        }
    }

    /// Moves final anchors to the history and advances `done`, up to the first gap in the epochs.
    pub(super) fn advance_done(&mut self) {
        while let Some(at) = self.flights.iter().position(|flight| {
            flight.is_final()
                && (flight.payload.covers(self.done.next()) || flight.last() <= self.done)
        }) {
            let mut flight = self.flights.remove(at);
            self.queue_cost(&flight);
            flight.attempts.clear();
            self.done = self.done.max(flight.last());
            self.history.push_back(flight);
            if self.history.len() > limits::HISTORY {
                self.history.pop_front();
            }
        }
        // Stop tracking other publishers' anchors of epochs that are already done.
        let done = self.done;
        self.flights.retain(|flight| flight.by.is_none() || flight.last() > done);
    }

    /// Appends a record and syncs it.
    pub(super) fn write(&mut self, record: &Record) -> Result<(), OutboxError> {
        Ok(self.medium.append(&record.to_frame())?)
    }

    pub(super) fn compact_if_large(&mut self) -> Result<(), OutboxError> {
        let size = self.medium.size()?;
        if size < self.compact_at {
            return Ok(());
        }
        // Replaying `Settled` records advances `done`, so start at the epoch before the history.
        let before = self.history.front().map_or(self.done, |flight| {
            Epoch::new(flight.payload.first().get().saturating_sub(1)).min(self.done)
        });

        // The history's records are encoded one by one. Together they take over 512 KiB, and once
        // glibc has freed so large a block, it puts sled's buffers on a heap, which they fragment.
        let mut frames =
            vec![Record::Opened { chain: self.chain.clone(), done: before }.to_frame()];
        frames
            .extend(self.history.iter().flat_map(Flight::records).map(|record| record.to_frame()));

        let mut records = vec![Record::Opened { chain: self.chain.clone(), done: self.done }];
        records.push(Record::Paid { spent: self.spent });
        records.extend(self.pending_costs.iter().map(|pending_costs| Record::Owed {
            transactions: pending_costs.transactions.clone(),
            most: pending_costs.most,
        }));
        records.extend(self.flights.iter().flat_map(Flight::records));
        if let Some((kind, reason)) = &self.parked {
            records.push(Record::Parked { kind: kind.clone(), reason: reason.clone() });
        }
        frames.extend(records.iter().map(Record::to_frame));

        let content = frames.concat();
        self.medium.replace(&content)?;
        let size = u64::try_from(content.len()).unwrap_or(u64::MAX);
        self.compact_at = size.saturating_mul(2).max(limits::OUTBOX_BYTES);
        Ok(())
    }
}
