//! Gives an operation a nonce of its own, however many commands sign with the key at once.
//!
//! A node refuses a nonce that a pending operation has, and the journal shows it the operations that
//! this home sent to other nodes. Commands on other machines that use other nodes can still pick the
//! same nonce. Then one operation wins, and the other commands sign again.

use std::ops::Range;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_consensus::ledger::NONCE_WINDOW;
use ganglion_subnet::pool::Pool;
use ganglion_types::{Epoch, Hotkey, Operation, RegistryOp};

use super::decision::{Fate, PAUSE, Stall, Tracker, window};
use super::journal::Journal;
use super::operation::{Sender, Signer, unless_busy};
use super::signed::Signed;
use crate::api::types::{Account, Status};
use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::diagnostics::Code;
use crate::keys::{KeyKind, KeyPair};

/// Epochs for which an operation is valid at least.
const VALID_EPOCHS: u64 = 16;
/// Nodes that give equal operations different ids.
const LANES: u64 = 256;
/// Epochs to wait for a free nonce.
const QUEUE_EPOCHS_MAX: u64 = 128;

/// The last epoch of an operation that is sent through the node of `status`.
///
/// Equal operations with one nonce would have one id, and all their senders would take its outcome
/// for their own. A node prevents this among its own senders. Between nodes, this epoch differs,
/// because each node has its own remainder modulo [`LANES`].
pub(crate) fn valid_until(status: &Status, own_nonce: bool) -> Epoch {
    let least = status.closing.saturating_add(VALID_EPOCHS);
    if own_nonce {
        return Epoch::new(least);
    }
    if !status.reserves_nonces {
        // Such a node does not keep its own senders apart, so each picks a lane by chance.
        return Epoch::new(next_in_lane(least, getrandom::u64().unwrap_or_default()));
    }
    let unregistered = || blake3::hash(status.hotkey.as_bytes()).as_bytes()[0].into();
    Epoch::new(next_in_lane(least, status.uid.map_or_else(unregistered, u64::from)))
}

const fn next_in_lane(least: u64, lane: u64) -> u64 {
    least.saturating_add(lane.wrapping_sub(least) % LANES)
}

/// The nonces of a signer.
pub(crate) struct Nonces {
    /// The one that the ledger executes next.
    pub(crate) due: u64,
    /// Those that may be free now.
    pub(crate) free: Range<u64>,
}

impl Nonces {
    pub(crate) fn of_account(account: &Account) -> Self {
        let end = account.nonce.saturating_add(NONCE_WINDOW);
        Self { due: account.nonce, free: account.next_nonce.unwrap_or(end)..end }
    }

    pub(crate) const fn of_hotkey(due: u64) -> Self {
        Self { due, free: due..due.saturating_add(Pool::MEMBERSHIP_OPS as u64) }
    }

    /// The nonce to check a draft with.
    pub(crate) fn likely(&self) -> u64 {
        self.free.clone().next().unwrap_or(self.due)
    }
}

/// An operation after its first submission, with its fate if the node refused it.
type Offered<'a> = (Tracker<'a>, Option<Fate>);

impl Sender<'_> {
    pub(crate) fn nonces(&self, signer: &Signer) -> Result<Nonces, Failure> {
        Ok(match signer.kind {
            KeyKind::Coldkey => Nonces::of_account(&self.account(&signer.coldkey)?),
            KeyKind::Hotkey => Nonces::of_hotkey(self.member(&Hotkey::new(signer.public))?.nonce),
        })
    }

    /// Signs and submits an operation. Waits for a free nonce unless the user does not want to wait.
    pub(crate) fn sign_and_offer<'a>(
        &'a self,
        journal: &'a Journal,
        (signer, pair): (&Signer, &KeyPair),
        operation: &Operation,
    ) -> Result<Offered<'a>, Failure> {
        let (mut line, mut stall) = (ProgressLine::new(), Stall::new());
        let mut waited = 0;
        loop {
            let lock = journal.lock()?;
            let nonces = match self.args.nonce {
                Some(nonce) => vec![nonce],
                None => self.nonces(signer)?.free.collect(),
            };
            // Read after the nonces, so that they are within the window in this epoch or used up.
            let status: Status = unless_busy(|| self.client.get("/v1/status"))?;
            let valid_until = valid_until(&status, self.args.nonce.is_some());
            for nonce in nonces {
                let operation = operation.clone();
                let op = RegistryOp { signer: signer.public, nonce, valid_until, operation };
                let signed = Signed::new(self.subnet, op, pair, status.closing)?;
                if let Some(offered) = self.offer(journal, signed)? {
                    return Ok(offered);
                }
            }
            drop(lock);
            waited += u64::from(stall.advanced(&status));
            let full = "the signer has reached its limit of pending operations";
            if let Some(stalled) = stall.problem(&status) {
                return Err(Failure::check(Code::NONCES_TAKEN, format!("{full}, and {stalled}")));
            }
            if self.args.no_wait || waited >= QUEUE_EPOCHS_MAX {
                return Err(Failure::check(Code::NONCES_TAKEN, full));
            }
            line.show(&format!("{}; waiting for a free nonce", window(&status)));
            std::thread::park_timeout(PAUSE);
        }
    }

    /// Returns nothing if the nonce is taken and another may be tried.
    fn offer<'a>(
        &'a self,
        journal: &'a Journal,
        signed: Signed,
    ) -> Result<Option<Offered<'a>>, Failure> {
        let automatic = self.args.nonce.is_none();
        if automatic {
            // Sent through another node, or lost by this one: either way the node should have it.
            let holds_nonce = |other: &Signed| {
                let status = other.post(&self.client, false).err().and_then(|error| error.status());
                !matches!(status, Some(400..=408 | 410..500))
            };
            if journal.in_flight(signed.op.nonce).iter().any(holds_nonce) {
                return Ok(None);
            }
        }
        if journal.contains(&signed) {
            let sentence = format!(
                "this command had no effect: nonce {} is in use by the equal operation {}",
                signed.op.nonce,
                signed.id()
            );
            return if automatic {
                Ok(None)
            } else {
                Err(Failure::check(Code::CONFLICT, sentence))
            };
        }
        let entry = journal.record(&signed);
        let mut tracker = self.tracker(journal, signed, entry);
        match tracker.offer(automatic) {
            Some(error)
                if automatic && [Code::CONFLICT, Code::RULE_NONCE].contains(&error.code()) =>
            {
                tracker.discard();
                Ok(None)
            }
            Some(error) => {
                // While the journal is locked, or another command would send it after all.
                tracker.entry.take().into_iter().for_each(super::journal::Entry::remove);
                Ok(Some((tracker, Some(Fate::Refused(error)))))
            }
            None => Ok(Some((tracker, None))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_in_different_lanes_never_share_a_last_epoch() {
        for least in [0, 17, 255, 256, 70_000] {
            for lane in [0, 1, 17, 255, 300] {
                let epoch = next_in_lane(least, lane);
                assert!((least..least + LANES).contains(&epoch));
                assert_eq!(epoch % LANES, lane % LANES);
            }
        }
    }
}
