//! Anchors every certified epoch once, despite crashes of either side (`docs/spec/anchors.md`,
//! section 4).
//!
//! The outbox is a state machine without a clock, a network or a thread: [`Outbox::step`] takes an
//! event and returns the next request for the chain. State that must survive a crash is written to
//! its [`Medium`] first.
//!
//! ```text
//! certified ──► queued ──find: not anchored yet──► prepared ══synced══► submitted ──► included ──► final
//!                 ▲ ▲                                 ▲ ▲                   │            │
//!                 │ └── dropped: all transactions dead┘ └─ replaced: stuck ─┘◄── undone ─┘
//!                 └──── undone: another publisher's anchor was reorganised away
//! ```
//! The queue is only the range between the epochs in flight and the newest certified one, and the
//! cuts are in the node's own log. It therefore needs no bound, and waiting epochs are combined
//! into one anchor.
//!
//! # Invariants
//! - While an epoch lacks a final anchor, the outbox searches for one at least once a minute,
//!   whatever its rank and whether or not it can pay (`follow`).
//! - It pays only after an anchor has been possible for `rank` takeover periods in which the chain
//!   answered, and a search begun after that has found none (`turn`).
//! - `done` moves back only if a block contradicts a final anchor (`reset`).
//!
//! # Crash recovery
//! | crash after | effect of a restart |
//! |---|---|
//! | signing | The transaction is lost but was never sent. Its epochs are still queued. |
//! | syncing | The chain reports the stored transaction as absent, so it is submitted. |
//! | submitting | The chain reports the stored transaction as pending or included. |
//! | any later record | The chain is queried again, whatever was recorded. |
//!
//! # Stuck transactions and failures
//!
//! * A transaction that is pending for longer than `replace` is replaced by one that bids at least
//!   an eighth more. One anchor gets at most 16 transactions. If a replacement is refused, nothing
//!   is sent for another `replace` interval. Transactions that expire are then not replaced again:
//!   subtensor gives them all the same priority, so the outbox waits for inclusion or expiry.
//! * After a transient error the outbox waits 1 s, doubling up to the interval between searches,
//!   with half of each wait randomised. It then queries the chain before it sends anything again. A
//!   pause that the chain requests delays transactions by at most 5 min, and reads by at most 1
//!   min.
//! * A held anchor is checked every `held` interval, is reported once, and continues automatically.
//! * A permanent error parks the outbox: it pays nothing until `retry`, also across restarts. Five
//!   consecutive dead transactions count as a refusal, which is permanent.
//!
//! # Order of transactions
//!
//! * A transaction is written to the file and synced before it is submitted. After a start, the
//!   outbox asks the chain about each transaction before it sends anything, whatever state the file
//!   records. A new transaction for the same payload reuses the nonce, so at most one takes effect.
//!   A transaction for other epochs takes a nonce above all those in flight, including those that a
//!   reorganisation has just removed from the chain.
//! * One anchor at a time waits for inclusion, and at most 64 wait for finality. Of the node's own,
//!   the oldest and the newest are checked every `poll` interval. If a block has disappeared, all
//!   of them are checked.
//! * An anchor covers everything that is queued: at least `every` epochs and at most 4,096. While
//!   the node is syncing, it pauses for a second between steps, so that its anchors are few and
//!   long.

use std::collections::VecDeque;

use ganglion_types::Epoch;

use crate::{AnchorError, AnchorPayload, ChainName, Found, Medium, Prepared, Status, limits};

mod apply;
mod execute;
mod flight;
pub(crate) mod follow;
mod open;
mod pending_costs;
pub(crate) mod record;
pub(crate) mod reset;
mod turn;

pub use execute::{Cuts, carry_out, judge, payload};
pub use flight::{Flight, TxStatus};
pub use open::OutboxError;
use pending_costs::PendingCosts;
pub use record::{Record, parked_reason};
pub use reset::{Block, Continuity, ResetWatch};
use turn::TurnClock;

/// The outbox's batching and timing settings. Times are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// Minimum number of epochs per anchor, at least 1.
    pub every: u64,
    /// Delay per rank before a node anchors epochs that lower-numbered ranks have not anchored.
    pub takeover: u64,
    /// Interval between status queries for an anchor in flight.
    pub poll: u64,
    /// How long a transaction may stay pending before it is replaced with a higher fee.
    pub replace: u64,
    /// Initial and maximum backoff after a transient error. The interval between searches also
    /// limits it.
    pub back_off: (u64, u64),
    /// Interval between retries while the fee cannot be paid.
    pub held: u64,
}

impl Default for Pace {
    fn default() -> Self {
        Self {
            every: 1,
            takeover: 60_000,
            poll: 3_000,
            replace: 90_000,
            back_off: (1_000, 300_000),
            held: 60_000,
        }
    }
}

/// An event for [`Outbox::step`].
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "inputs are passed singly and never stored")]
pub enum Input {
    /// All epochs up to `epoch` are certified.
    Certified {
        /// The newest certified epoch.
        epoch: Epoch,
        /// This node's position in the order in which nodes anchor, starting at 0.
        rank: u32,
    },
    /// The reply to the last request.
    Answer(Reply),
    /// The time given in [`Next::Sleep`] has been reached.
    Wake,
    /// The operator has requested an immediate retry.
    Retry,
}

/// The result of a [`Request`].
#[derive(Clone, Debug)]
pub enum Reply {
    /// The result of [`Request::Find`].
    Found(Result<Vec<Judged>, AnchorError>),
    /// The result of [`Request::Prepare`].
    Prepared(Result<(AnchorPayload, Prepared), AnchorError>),
    /// The result of [`Request::Submit`].
    Submitted(Result<(), AnchorError>),
    /// The result of [`Request::Status`].
    Status(Result<Status, AnchorError>),
    /// The result of [`Request::Cost`].
    Cost(Result<u128, AnchorError>),
}

/// An anchor found on the chain, compared with this node's cuts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judged {
    /// The anchor.
    pub found: Found,
    /// The result of the comparison.
    pub truth: Truth,
}

/// How an anchor compares with this node's certified cuts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Truth {
    /// The anchor matches this node's cuts exactly.
    Same,
    /// The anchor has different cut ids.
    Other,
    /// The anchor neither matches nor conflicts, usually because this node lacks some of the cuts.
    Unknown,
}

/// A request for the chain. Only one is outstanding at a time, and its result returns as
/// [`Input::Answer`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Search for anchors of any of these epochs.
    Find {
        /// First epoch.
        first: Epoch,
        /// Last epoch.
        last: Epoch,
    },
    /// Build the payload for these epochs from this node's cuts, and sign a transaction for it.
    Prepare {
        /// First epoch.
        first: Epoch,
        /// Last epoch.
        last: Epoch,
        /// The earlier transactions for this payload.
        replaces: Vec<Prepared>,
        /// The highest nonce in flight for other epochs.
        used: Option<u64>,
    },
    /// Submit this transaction.
    Submit(Prepared),
    /// Query the status of an anchor.
    Status {
        /// The anchored data.
        payload: AnchorPayload,
        /// All transactions prepared for the payload.
        attempts: Vec<Prepared>,
    },
    /// Query the fees of transactions that are final or dead.
    Cost {
        /// The transaction hashes.
        transactions: Vec<[u8; 32]>,
    },
}

/// The action that the caller of [`Outbox::step`] must take next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// Perform this request.
    Ask(Request),
    /// Wait for the next input, or until this time in milliseconds.
    Sleep(Option<u64>),
}

/// An event for logs and metrics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A signed transaction was stored. It replaces any earlier one for the same payload.
    Prepared(AnchorPayload, Prepared),
    /// An anchor was included in a block.
    Included(Flight),
    /// A reorganisation removed an anchor's block.
    Undone(AnchorPayload),
    /// An anchor became final.
    Settled(Flight),
    /// A request failed with a transient error and will be retried.
    Failed(AnchorError),
    /// Anchoring is paused because the fee cannot be paid.
    Held(AnchorError),
    /// Anchoring has resumed after [`Notice::Held`].
    Released,
    /// Anchoring has stopped until the operator retries.
    Parked(AnchorError),
    /// An anchor conflicts with this node's cuts. Each is reported once.
    Stranger(Box<Found>),
}

/// The state machine that publishes certified epochs on one chain. One task owns it.
#[derive(Debug)]
pub struct Outbox<M> {
    medium: M,
    chain: ChainName,
    pace: Pace,
    /// Random source for backoff jitter.
    jitter: fastrand::Rng,
    /// The last epoch up to which all are anchored with finality or skipped.
    done: Epoch,
    /// The newest certified epoch.
    tip: Epoch,
    rank: u32,
    turn: TurnClock,
    /// Whether this node has no key.
    read_only: bool,
    /// The accounts whose anchors this node relies on. Empty means any.
    publishers: Vec<crate::Publisher>,
    /// The time of the next search, unless this node's turn comes first.
    read_at: u64,
    /// The anchors in flight, in epoch order. This node's own never overlap.
    flights: Vec<Flight>,
    /// The request that awaits its reply.
    pending_request: Option<Request>,
    /// The epochs to pay for if the outstanding search finds no anchor of them.
    last_search: Option<(Epoch, Epoch)>,
    /// Whether the last request polled an anchor in flight.
    polled_last: bool,
    parked: Option<(String, crate::Reason)>,
    needs_funds: bool,
    /// The earliest time at which a transaction may be prepared or submitted.
    not_before: u64,
    failures: u32,
    dead_in_a_row: u32,
    history: VecDeque<Flight>,
    /// Finished anchors whose fees are not accounted yet, oldest first.
    pending_costs: VecDeque<PendingCosts>,
    /// Total accounted fees, in the chain's smallest unit.
    spent: u128,
    /// The earliest time for the next cost query.
    cost_at: u64,
    /// Whether a cost query has priority for the next request. Set only while a cost is pending.
    costs_first: bool,
    reported_conflicts: VecDeque<AnchorPayload>,
    /// The file size that triggers the next compaction.
    compact_at: u64,
}

impl<M: Medium> Outbox<M> {
    /// Handles one input at `now`, in milliseconds. Returns the notices to report and the next
    /// action.
    ///
    /// # Errors
    /// An IO error from the medium. The outbox must then be reopened.
    pub fn step(&mut self, now: u64, input: Input) -> Result<(Vec<Notice>, Next), OutboxError> {
        let mut notices = Vec::new();
        match input {
            Input::Certified { epoch, rank } => {
                if epoch > self.tip {
                    self.tip = epoch;
                    self.rank = rank;
                }
            }
            Input::Wake => {}
            Input::Retry => self.retry(now)?,
            Input::Answer(reply) => {
                if let Some(request) = self.pending_request.take() {
                    self.on_reply(now, request, reply, &mut notices)?;
                }
            }
        }

        self.settle(&mut notices)?;
        self.compact_if_large()?;
        let next =
            if self.pending_request.is_some() { Next::Sleep(None) } else { self.decide(now) };
        if let Next::Ask(request) = &next {
            self.pending_request = Some(request.clone());
        }
        Ok((notices, next))
    }

    /// Chooses the next action. Anchors in flight and queued epochs take turns, so that a slow
    /// chain starves neither.
    fn decide(&mut self, now: u64) -> Next {
        let (for_flights, flights_due) = self.next_for_flights(now);
        let turn = self.turn_at(now);
        let (for_queue, queue_due) = self.next_for_queue(now, turn);

        // Prepare right after a search, while its result is fresh.
        let searched = matches!(for_queue, Some(Request::Prepare { .. }));
        let first = if self.costs_first && now >= self.cost_at {
            // With a slow endpoint the outbox is never idle, so a backlog of cost queries gets one
            // turn after each submission.
            None
        } else if self.polled_last || searched {
            for_queue.or(for_flights)
        } else {
            for_flights.or(for_queue)
        };
        self.costs_first = false;

        let Some(request) = first else {
            // Cost queries come last, because no other work depends on them.
            if now >= self.cost_at
                && let Some(PendingCosts { transactions, .. }) = self.pending_costs.front()
            {
                return Next::Ask(Request::Cost { transactions: transactions.clone() });
            }
            let cost_due = self.pending_costs.front().map(|_| self.cost_at);
            return Next::Sleep([flights_due, queue_due, cost_due].into_iter().flatten().min());
        };

        if matches!(request, Request::Find { .. }) && turn.is_some_and(|turn| turn <= now) {
            self.last_search = self.queued();
        }
        self.polled_last = matches!(request, Request::Status { .. });
        Next::Ask(request)
    }

    /// Returns the most overdue request for this node's anchors, or else the time when one is
    /// due.
    fn next_for_flights(&self, now: u64) -> (Option<Request>, Option<u64>) {
        let unsent = if self.parked.is_some() {
            None
        } else {
            self.flights.iter().find(|flight| needs_sending(flight))
        };
        if let Some(flight) = unsent
            && now >= self.not_before
        {
            return (Some(self.send_request(flight)), None);
        }

        let (oldest, newest) = self.polled_ends();
        let polled = self.own_flights().filter(|flight| {
            let end = [oldest, newest].contains(&Some(flight.last()));
            !flight.is_final() && (!flight.is_included() || flight.needs_recheck || end)
        });
        // After a restart all are due. Check the anchor that is not included first, because it
        // blocks the next one.
        let due = polled.min_by_key(|flight| (flight.check_at, flight.is_included()));
        match due {
            Some(flight) if flight.check_at <= now => {
                let attempts = flight.attempts.clone();
                (Some(Request::Status { payload: flight.payload, attempts }), None)
            }
            due => {
                let checks = due.map(|flight| flight.check_at);
                (None, checks.into_iter().chain(unsent.map(|_| self.not_before)).min())
            }
        }
    }

    /// Returns the next search or payment, or else the time when a search is due.
    fn next_for_queue(&mut self, now: u64, turn: Option<u64>) -> (Option<Request>, Option<u64>) {
        // Leave epochs certified since the search for the next anchor. Otherwise a slow chain would
        // be searched forever.
        if let Some((first, last)) = self.last_search.take()
            && turn.is_some_and(|turn| turn <= now)
            && self.queued().is_some_and(|queued| queued.0 == first && last <= queued.1)
        {
            let used = self.highest_nonce(None);
            return (Some(Request::Prepare { first, last, replaces: Vec::new(), used }), None);
        }

        if self.done >= self.tip {
            return (None, None);
        }

        let search_at = turn.map_or(self.read_at, |turn| turn.min(self.read_at));
        if now < search_at {
            return (None, Some(search_at));
        }
        (Some(Request::Find { first: self.done.next(), last: self.tip }), None)
    }

    fn own_flights(&self) -> impl DoubleEndedIterator<Item = &Flight> {
        self.flights.iter().filter(|flight| flight.by.is_none())
    }

    /// Returns the oldest and the newest anchor awaiting finality. Polling these suffices: the
    /// oldest becomes final first, and a reorganisation removes the newest first.
    fn polled_ends(&self) -> (Option<Epoch>, Option<Epoch>) {
        let mut open =
            self.own_flights().filter(|flight| !flight.is_final() && flight.is_included());
        let oldest = open.next().map(Flight::last);
        (oldest, open.next_back().map(Flight::last).or(oldest))
    }

    fn send_request(&self, flight: &Flight) -> Request {
        let full = flight.attempts.len() >= limits::ATTEMPTS;
        match flight.attempts.last() {
            Some(newest) if !flight.replace || full => Request::Submit(newest.clone()),
            _ => Request::Prepare {
                first: flight.payload.first(),
                last: flight.payload.last(),
                replaces: flight.attempts.clone(),
                used: self.highest_nonce(Some(flight.last())),
            },
        }
    }

    /// Returns the highest nonce in flight, excluding the anchor whose last epoch is `except`.
    fn highest_nonce(&self, except: Option<Epoch>) -> Option<u64> {
        let others = self.flights.iter().filter(|flight| Some(flight.last()) != except);
        others.flat_map(|flight| &flight.attempts).map(|attempt| attempt.nonce).max()
    }

    /// Returns the first range of certified epochs without an anchor, limited to the size of one
    /// anchor.
    #[must_use]
    pub fn queued(&self) -> Option<(Epoch, Epoch)> {
        let mut first = self.done.next();
        for flight in &self.flights {
            if flight.payload.covers(first) {
                first = flight.last().next();
            }
        }
        let starts = self.flights.iter().map(|flight| flight.payload.first());
        let next = starts.filter(|next| *next > first).min();
        let limit = first.get().saturating_add(limits::RANGE_EPOCHS.saturating_sub(1));
        let end = next.map_or(self.tip.get(), |next| next.get().saturating_sub(1));
        let last = Epoch::new(end.min(limit).min(self.tip.get()));
        (first <= last).then_some((first, last))
    }

    /// Returns the total fees of this node's finished anchors since the file was created, in the
    /// chain's smallest unit.
    #[must_use]
    pub const fn spent(&self) -> u128 {
        self.spent
    }

    /// Returns the name of the outbox's chain.
    #[must_use]
    pub const fn chain(&self) -> &ChainName {
        &self.chain
    }

    /// Returns the last epoch up to which all are anchored with finality or skipped.
    #[must_use]
    pub const fn done(&self) -> Epoch {
        self.done
    }

    /// Returns the newest epoch that was reported as certified.
    #[must_use]
    pub const fn tip(&self) -> Epoch {
        self.tip
    }

    /// Returns the anchors in flight.
    #[must_use]
    pub fn flights(&self) -> &[Flight] {
        &self.flights
    }

    /// Returns the last [`limits::HISTORY`] final anchors, oldest first.
    pub fn history(&self) -> impl Iterator<Item = &Flight> {
        self.history.iter()
    }

    /// Returns the kind and message of the permanent error that parked the outbox, if any.
    #[must_use]
    pub const fn parked(&self) -> Option<&(String, crate::Reason)> {
        self.parked.as_ref()
    }

    /// Returns whether anchoring is paused because the fee cannot be paid.
    #[must_use]
    pub const fn needs_funds(&self) -> bool {
        self.needs_funds
    }
}

fn needs_sending(flight: &Flight) -> bool {
    flight.by.is_none() && (flight.replace || flight.standing == TxStatus::Absent)
}

#[cfg(test)]
pub(crate) use record::tests::payload as test_payload;
#[cfg(test)]
pub(crate) use tests::simulation as test_support;
#[cfg(test)]
mod tests;
