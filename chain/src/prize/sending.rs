//! Sends a referee's transactions one at a time, and charges their fees to the prizes' budgets.
//!
//! An account's transactions are numbered by their *nonce*, and the chain includes at most one
//! transaction for each nonce. An *attempt* is one signed transaction. If it is not included in
//! time, the referee signs a *replacement*: another attempt with the same nonce and a higher fee.
//! The chain may include any of the attempts, so the [`Book`] remembers them together, as its
//! [`PendingTransaction`].
//!
//! State | Meaning | What follows
//! ---|---|---
//! Idle | No transaction is pending | [`Book::send`] makes the first attempt
//! Waiting | The last attempt is recent ([`Book::is_waiting`]) | Nothing new is sent. If the endpoint failed to take it, [`Book::resubmit`] repeats it
//! Overdue | The last attempt was not included in time | [`Book::send`] makes a replacement
//!
//! Once the account's nonce has changed, [`Book::settle_pending`] charges the fee and returns to
//! the idle state.

use serde::{Deserialize, Serialize};

use super::outcome::Setback;
use super::{Account, Alert, Book, Call, Escrows, Head, Host};
use crate::{AnchorError, Prepared};

/// The most attempts of one nonce whose receipts are looked for.
const ATTEMPTS_MAX: usize = 64;
/// How many times the usual fee a replacement may bid.
const BID_FACTOR: u128 = 8;

/// The attempts to use one nonce. It is stored as JSON, so its keys must not change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PendingTransaction {
    /// The prize whose budget pays the fee, which is the prize of the last attempt.
    prize: Account,
    nonce: u64,
    /// The chain's time at the last attempt, in Unix seconds.
    sent_at: u64,
    /// The most that any attempt can cost, in wei.
    fee_max: u128,
    /// The transaction hashes of the attempts, newest first.
    #[serde(rename = "ids")]
    attempt_ids: Vec<[u8; 32]>,
    /// The signed transaction that a replacement must outbid, in hexadecimal. It is the last
    /// attempt that the endpoint did not refuse, and is empty if there is none.
    #[serde(rename = "signed")]
    last_attempt: String,
}

/// A contract call that a prize needs.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) prize: Account,
    pub(super) call: Call,
    /// The transaction's gas limit.
    pub(super) gas: u64,
    /// The most that this referee spends on all of the prize's fees together, in wei.
    pub(super) budget: u128,
}

impl Book {
    /// Charges the pending transaction's fee to its prize and forgets the transaction, once the
    /// account's next nonce is no longer the one that its attempts use.
    pub(super) fn settle_pending(
        &mut self,
        chain: &dyn Escrows,
        head: &Head,
    ) -> Result<(), AnchorError> {
        let Some(pending) = &self.pending else { return Ok(()) };
        if pending.nonce == head.nonce {
            return Ok(());
        }

        let fee = match chain.cost(&pending.attempt_ids)? {
            // No attempt has a receipt, as after a reorganisation. One may still be included later,
            // so the budget assumes the highest fee.
            0 => pending.fee_max,
            paid => paid,
        };
        self.prizes.entry(pending.prize).or_default().spent += fee;
        self.pending = None;
        Ok(())
    }

    /// Returns whether the pending transaction's last attempt is less than `timeout_seconds` old.
    pub(super) fn is_waiting(&self, head: &Head, timeout_seconds: u64) -> bool {
        self.pending.as_ref().is_some_and(|pending| head.time < pending.sent_at + timeout_seconds)
    }

    /// Signs and submits the call of `job`. If a transaction is pending, this one replaces it.
    pub(super) fn send(
        &mut self,
        chain: &dyn Escrows,
        host: &mut dyn Host,
        head: &Head,
        job: &Job,
    ) -> Result<(), Setback> {
        let replaced = self.pending.as_ref().map_or_default(PendingTransaction::last_attempt_bytes);
        let bid_max = chain.fee()?.saturating_mul(BID_FACTOR);
        let spent = self.prizes.get(&job.prize).map_or(0, |sums| sums.spent);

        let attempt = match chain.prepare(&job.call, job.gas, head.nonce, &replaced) {
            // An endpoint that drops transactions must not drive the bid up.
            Ok(attempt) if attempt.fee_max / u128::from(job.gas) > bid_max => {
                Err(Setback::stalled("its transactions are not included, although they bid enough"))
            }
            Ok(attempt) if spent.saturating_add(attempt.fee_max) <= job.budget => Ok(attempt),
            Ok(_) => Err(Setback::Alert(Alert::BudgetLow)),
            Err(AnchorError::Funds { .. }) => Err(Setback::Alert(Alert::GasLow)),
            Err(error) => Err(error.into()),
        };
        let attempt = attempt.inspect_err(|_| {
            // The endpoint may have lost the last attempt. A failure to submit it again is ignored,
            // because the caller already reports why there is no replacement.
            if let Some(pending) = &self.pending {
                let _ = chain.submit(&pending.to_prepared());
            }
        })?;

        // The attempt is stored before it is submitted, so that the budget accounts for every
        // transaction that has left this node, even after a crash.
        self.record_attempt(job.prize, head, &attempt);
        host.save(self).map_err(Setback::stalled)?;

        match chain.submit(&attempt) {
            // After an underpriced attempt, the next one bids more or has the next nonce.
            Ok(()) | Err(AnchorError::Underpriced(_)) => Ok(()),
            Err(error @ (AnchorError::Refused(_) | AnchorError::Stale(_))) => {
                // An invalid transaction is in no pool, so the next attempt need not outbid it.
                if let Some(pending) = &mut self.pending {
                    pending.last_attempt = hex::encode(replaced);
                }
                Err(error.into())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Adds an attempt to the pending transaction, or starts one with it.
    fn record_attempt(&mut self, prize: Account, head: &Head, attempt: &Prepared) {
        let mut attempt_ids = vec![attempt.id];
        let mut fee_max = attempt.fee_max;
        if let Some(earlier) = self.pending.take() {
            attempt_ids.extend(earlier.attempt_ids);
            fee_max = fee_max.max(earlier.fee_max);
        }
        attempt_ids.truncate(ATTEMPTS_MAX);

        self.pending = Some(PendingTransaction {
            prize,
            nonce: head.nonce,
            sent_at: head.time,
            fee_max,
            attempt_ids,
            last_attempt: hex::encode(&attempt.bytes),
        });
    }

    /// Submits the pending transaction again, after the endpoint failed to take it with `earlier`.
    /// It succeeds if the endpoint now has the transaction, or if none is pending any more.
    pub(super) fn resubmit(&self, chain: &dyn Escrows, earlier: Setback) -> Result<(), Setback> {
        let Some(pending) = &self.pending else { return Ok(()) };
        if pending.last_attempt.is_empty() {
            // The endpoint refused every attempt as invalid, so only a new one can succeed.
            return Err(earlier);
        }
        match chain.submit(&pending.to_prepared()) {
            Ok(()) | Err(AnchorError::Underpriced(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

impl PendingTransaction {
    /// Returns the last attempt, as far as it is needed to submit it again.
    fn to_prepared(&self) -> Prepared {
        Prepared {
            id: [0; 32],
            nonce: self.nonce,
            expires: None,
            fee_max: self.fee_max,
            bytes: self.last_attempt_bytes(),
        }
    }

    fn last_attempt_bytes(&self) -> Vec<u8> {
        hex::decode(&self.last_attempt).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pending_transaction_keeps_its_stored_keys() {
        let id = [7_u8; 32];
        let pending = json!({
            "prize": Account([1; 20]),
            "nonce": 3,
            "sent_at": 50,
            "fee_max": 900,
            "ids": [id],
            "signed": "02ff",
        });
        let stored = json!({"prizes": {}, "flight": pending});

        let book: Book = serde_json::from_str(&stored.to_string()).unwrap();
        assert_eq!(book.pending.as_ref().unwrap().last_attempt_bytes(), [0x02, 0xff]);
        assert_eq!(serde_json::to_value(&book).unwrap(), stored);
    }
}
