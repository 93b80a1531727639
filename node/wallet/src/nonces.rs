//! Allocates nonces safely when several commands sign with one key concurrently.
//!
//! A node rejects a nonce that a pending operation uses, and journaled operations sent to other
//! nodes are replayed to it first. Commands on other machines that use other nodes can still pick
//! the same nonce. One operation then wins, and the other commands sign again.

use std::ops::Range;

use ganglion_api::types::{Account, Status};
use ganglion_base::diagnostics::{Code, Diagnose as _};
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_config::keys::{KeyKind, KeyPair};
use ganglion_consensus::ledger::NONCE_WINDOW;
use ganglion_subnet::pool::Pool;
use ganglion_types::{Epoch, Hotkey, Operation, RegistryOp};

use super::journal::Journal;
use super::signed::Signed;
use super::tracker::{PAUSE, Resolution, Stall, Tracker, window};
use crate::{Signer, Wallet};

/// Minimum validity of an operation, in epochs.
const VALID_EPOCHS: u64 = 16;
/// Number of distinct expiry offsets ("lanes"); see [`valid_until`].
const LANES: u64 = 256;
/// Epochs to wait for a free nonce.
const QUEUE_EPOCHS_MAX: u64 = 128;

/// Returns the expiry epoch of an operation sent through the node of `status`.
///
/// Identical operations with the same nonce would share an id, and each sender would mistake the
/// outcome for its own. A node prevents this among its own clients. Across nodes, the ids differ
/// because each node's expiry has its own remainder modulo [`LANES`].
pub fn valid_until(status: &Status, own_nonce: bool) -> Epoch {
    let earliest = status.closing.saturating_add(VALID_EPOCHS);
    if own_nonce {
        return Epoch::new(earliest);
    }
    let unregistered = || blake3::hash(status.hotkey.as_bytes()).as_bytes()[0].into();
    Epoch::new(next_in_lane(earliest, status.uid.map_or_else(unregistered, u64::from)))
}

const fn next_in_lane(earliest: u64, lane: u64) -> u64 {
    earliest.saturating_add(lane.wrapping_sub(earliest) % LANES)
}

/// The nonces of a signer.
#[derive(Debug)]
pub struct Nonces {
    /// The nonce that the ledger executes next.
    pub due: u64,
    /// Nonces that may currently be unused.
    pub free: Range<u64>,
}

impl Nonces {
    /// Returns a coldkey's nonces, without those that pending operations use.
    pub fn of_account(account: &Account) -> Self {
        let end = account.nonce.saturating_add(NONCE_WINDOW);
        Self { due: account.nonce, free: account.next_nonce.unwrap_or(end)..end }
    }

    /// Returns a hotkey's nonces: as many from `due` on as a node's pool keeps.
    pub const fn of_hotkey(due: u64) -> Self {
        Self { due, free: due..due.saturating_add(Pool::MEMBERSHIP_OPS as u64) }
    }

    /// Returns the nonce to check a draft with.
    pub fn likely(&self) -> u64 {
        self.free.clone().next().unwrap_or(self.due)
    }
}

/// A submitted operation's tracker, and its outcome if the node rejected it.
type Submitted<'a> = (Tracker<'a>, Option<Resolution>);

impl<'a> Wallet<'a> {
    /// Fetches the signer's current nonces from the node.
    pub fn nonces(&self, signer: &Signer) -> Result<Nonces, Failure> {
        Ok(match signer.kind {
            KeyKind::Coldkey => Nonces::of_account(&self.account(&signer.coldkey)?),
            KeyKind::Hotkey => Nonces::of_hotkey(self.member(&Hotkey::new(signer.public))?.nonce),
        })
    }

    /// Signs and submits an operation. Waits for a free nonce unless the user does not want to wait.
    pub fn sign_and_submit(
        &self,
        journal: &'a Journal,
        (signer, pair): (&Signer, &KeyPair),
        operation: &Operation,
    ) -> Result<Submitted<'a>, Failure> {
        let mut line = self.console.progress_line();
        let mut stall = Stall::default();
        let mut waited = 0;
        loop {
            let lock = journal.lock()?;
            let nonces = match self.nonce {
                Some(nonce) => vec![nonce],
                None => self.nonces(signer)?.free.collect(),
            };
            // Read the status after the nonces, so that each nonce is either within this epoch's
            // window or already used.
            let status = self.client.status()?;
            let valid_until = valid_until(&status, self.nonce.is_some());
            for nonce in nonces {
                let operation = operation.clone();
                let op = RegistryOp { signer: signer.public, nonce, valid_until, operation };
                let signed = Signed::new(self.subnet, op, pair, status.closing)?;
                if let Some(submitted) = self.submit(journal, signed)? {
                    return Ok(submitted);
                }
            }
            drop(lock);

            waited += u64::from(stall.advanced(&status));
            let full = "the signer has reached its limit of pending operations";
            if let Some(stalled) = stall.problem(&status) {
                return Err(Failure::check(Code::NONCES_TAKEN, format!("{full}, and {stalled}")));
            }
            if !self.waits || waited >= QUEUE_EPOCHS_MAX {
                return Err(Failure::check(Code::NONCES_TAKEN, full));
            }
            line(&format!("{}; waiting for a free nonce", window(&status)));
            pause(PAUSE);
        }
    }

    /// Journals and submits the operation. Returns `None` if its nonce is taken and the caller
    /// should try the next.
    fn submit(
        &self,
        journal: &'a Journal,
        signed: Signed,
    ) -> Result<Option<Submitted<'a>>, Failure> {
        let automatic = self.nonce.is_none();
        if automatic {
            // Resubmit journaled operations with this nonce, which this node may have lost or never
            // received.
            let holds_nonce = |other: &Signed| {
                let status = other.post(self.client, false).err().and_then(|error| error.status());
                !matches!(status, Some(400..=408 | 410..500))
            };
            if journal.in_flight(signed.op.nonce).iter().any(holds_nonce) {
                return Ok(None);
            }
        }
        if journal.contains(&signed) {
            let message = format!(
                "this command had no effect: nonce {} is in use by the equal operation {}",
                signed.op.nonce,
                signed.id()
            );
            return if automatic { Ok(None) } else { Err(Failure::check(Code::CONFLICT, message)) };
        }

        let entry = journal.record(&signed);
        let mut tracker = self.tracker(journal, signed, entry);
        match tracker.submit(automatic) {
            Some(error)
                if automatic && [Code::CONFLICT, Code::RULE_NONCE].contains(&error.code()) =>
            {
                tracker.discard();
                Ok(None)
            }
            Some(error) => {
                // Remove the entry while the journal is still locked, or another command could
                // resubmit it.
                if let Some(entry) = tracker.entry.take() {
                    entry.remove();
                }
                Ok(Some((tracker, Some(Resolution::Refused(error)))))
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
        for earliest in [0, 17, 255, 256, 70_000] {
            for lane in [0, 1, 17, 255, 300] {
                let epoch = next_in_lane(earliest, lane);
                assert!((earliest..earliest + LANES).contains(&epoch));
                assert_eq!(epoch % LANES, lane % LANES);
            }
        }
    }
}
