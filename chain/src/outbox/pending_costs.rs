//! Accounts for the fees paid for anchors.
//!
//! Once an anchor is final, or none of its transactions can be included any more, its cost is
//! pending. The outbox then queries the fees of its transactions. One `Paid` record both stores the
//! new total and dequeues the pending cost, so a crash cannot count a fee twice.
//!
//! When one of the node's own anchors is final or dropped, the outbox requests its receipts, after
//! other work. The cost is the gas used times the price paid, or on a Substrate chain the fee that
//! the runtime reports. It is capped at the maximum that was signed, and the total is kept in the
//! file. Receipts of this form do not include what a rollup charges for its base chain. At most 128
//! anchors wait to be accounted.

use super::{Flight, Outbox, OutboxError, Record};
use crate::{AnchorError, Medium, limits};

/// The transactions of a final or dead anchor whose fee is not accounted yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct PendingCosts {
    /// The transaction hashes, at most [`limits::ATTEMPTS`].
    pub(super) transactions: Vec<[u8; 32]>,
    /// The highest maximum fee among the transactions, of which at most one is included.
    pub(super) most: u128,
}

impl PendingCosts {
    fn of(flight: &Flight) -> Option<Self> {
        // The maximum is 0 for another publisher's anchor and on backends without fees.
        let most = flight.attempts.iter().map(|attempt| attempt.fee_max).max().unwrap_or(0);
        (most > 0).then(|| Self {
            transactions: flight.attempts.iter().map(|attempt| attempt.id).collect(),
            most,
        })
    }
}

impl<M: Medium> Outbox<M> {
    pub(super) fn queue_cost(&mut self, flight: &Flight) {
        self.pending_costs.extend(PendingCosts::of(flight));
        while self.pending_costs.len() > limits::COSTS_PENDING {
            self.pending_costs.pop_front();
        }
    }

    /// Removes the oldest pending cost, and sets the total to `spent`.
    pub(super) fn record_cost(&mut self, spent: u128) {
        self.pending_costs.pop_front();
        self.spent = spent;
    }

    pub(super) fn on_cost(
        &mut self,
        now: u64,
        transactions: &[[u8; 32]],
        cost: Result<u128, AnchorError>,
    ) -> Result<(), OutboxError> {
        let most = self
            .pending_costs
            .front()
            .filter(|pending_costs| pending_costs.transactions == transactions);
        let Some(most) = most.map(|pending_costs| pending_costs.most) else { return Ok(()) };
        match cost {
            Ok(cost) => {
                // The endpoint is untrusted, so cap its figure at the signed maximum.
                let spent = self.spent.saturating_add(cost.min(most));
                self.write(&Record::Paid { spent })?;
                self.record_cost(spent);
            }
            // Retry later without a notice, since anchoring does not depend on costs.
            Err(_) => self.cost_at = now.saturating_add(self.pace.held),
        }
        Ok(())
    }
}
