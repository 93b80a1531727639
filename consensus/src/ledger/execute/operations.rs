//! Step 6: operations of accounts, then those of hotkeys.

use ganglion_types::{Coldkey, Hotkey, ItemId, Operation, Rao, Uid, inject};

use super::super::receipt::{Failure, Outcome};
use super::super::revision::as_voter;
use super::super::state::Newcomer;
use super::opening::with_fee;
use super::{Execution, Queue, Signer};

impl Execution {
    /// Executes one signer's operations in nonce order, from its next nonce up to the first gap.
    pub(super) fn execute_queue(&mut self, signer: Signer, operations: &Queue<'_>) {
        let mut next = self.next_nonce(signer);
        let mut last: Option<(u64, ItemId)> = None;
        for ((nonce, id), operation) in operations {
            let outcome = match (last, next) {
                (Some((used, by)), _) if used == *nonce => Outcome::Superseded { by },
                (_, Some(next)) if *nonce != next => Outcome::Gap { next },
                _ => {
                    last = Some((*nonce, *id));
                    let outcome = self
                        .apply(signer, operation)
                        .map_or_else(Outcome::Failed, |()| Outcome::Applied);
                    // A failed operation uses its nonce too, so it cannot be replayed later.
                    next = self.use_nonce(signer);
                    outcome
                }
            };
            self.receipts.insert(*id, outcome);
        }
    }

    /// The signer's next nonce; `None` for a hotkey that lost its uid in this cut.
    fn next_nonce(&self, signer: Signer) -> Option<u64> {
        match signer {
            Signer::Coldkey(coldkey) => Some(self.state.account(&coldkey).nonce),
            Signer::Hotkey(hotkey) => {
                let uid = self.state.uid_of(&hotkey)?;
                self.state.participant(uid).map(|participant| participant.nonce)
            }
        }
    }

    fn use_nonce(&mut self, signer: Signer) -> Option<u64> {
        let nonce = match signer {
            Signer::Coldkey(coldkey) => &mut self.state.accounts.get_mut(&coldkey)?.nonce,
            Signer::Hotkey(hotkey) => {
                let uid = self.state.uid_of(&hotkey)?;
                &mut self.state.participant_mut(uid)?.nonce
            }
        };
        *nonce = nonce.saturating_add(1);
        Some(*nonce)
    }

    fn apply(&mut self, signer: Signer, operation: &Operation) -> Result<(), Failure> {
        match signer {
            Signer::Coldkey(coldkey) => self.apply_coldkey_operation(&coldkey, operation),
            Signer::Hotkey(hotkey) => self.apply_hotkey_operation(hotkey, operation),
        }
    }

    fn apply_coldkey_operation(
        &mut self,
        by: &Coldkey,
        operation: &Operation,
    ) -> Result<(), Failure> {
        match operation {
            Operation::Stake { hotkey, amount } => self.stake(by, hotkey, *amount),
            Operation::Unstake { hotkey, amount } => self.unstake(by, hotkey, *amount),
            Operation::Transfer { to, amount } => self.transfer(by, to, *amount),
            Operation::Delegate { hotkey, amount } => self.delegate(by, hotkey, *amount),
            Operation::Undelegate { hotkey, amount } => self.undelegate(by, hotkey, *amount),
            Operation::SetTake { hotkey, take } => self.set_take(by, hotkey, *take),
            Operation::RotateHotkey { from, to, .. } => self.rotate(by, from, to),
            Operation::BurnRegister { hotkey, role, seed_tail, max_price, .. } => {
                let newcomer =
                    Newcomer { hotkey: *hotkey, coldkey: *by, role: *role, seed_tail: *seed_tail };
                self.burn_register(&newcomer, *max_price)
            }
            Operation::Revise { effective, changes } => self.propose(by, *effective, changes, None),
            Operation::ReviseTaskParams { effective, params } => {
                self.propose(by, *effective, &[], Some(params))
            }
            Operation::ReviseTracks { effective, tracks } => {
                self.propose_tracks(by, *effective, tracks, None)
            }
            Operation::ReviseTask { effective, params, tracks } => {
                self.propose_tracks(by, *effective, tracks, Some(params))
            }
            Operation::Approve { revision } => self.approve(by, *revision),
            Operation::Admit { hotkey } => self.admit(by, hotkey),
            Operation::Restake { hotkey, on } => self.restake(by, hotkey, *on),
            Operation::Withdraw { revision } => self.withdraw(by, *revision),
            Operation::Revoke { revision } => {
                self.state.revoke(by, *revision).map_err(Failure::Extension)
            }
            // Hotkeys sign these operations, so they never reach an account's queue.
            Operation::Register { .. }
            | Operation::Deregister
            | Operation::Serve { .. }
            | Operation::SetRecord { .. }
            | Operation::Submit { .. }
            | Operation::Link(_)
            | Operation::Heartbeat
            | Operation::ByHotkey(_)
            | Operation::SetTrack { .. }
            | Operation::ObserveRegistry { .. }
            | Operation::ProvideRegistry { .. } => Ok(()),
        }
    }

    fn apply_hotkey_operation(&mut self, by: Hotkey, operation: &Operation) -> Result<(), Failure> {
        let uid = self.state.uid_of(&by).ok_or(Failure::NotRegistered { hotkey: by })?;
        match operation {
            Operation::Deregister => self.deregister(uid, by),
            Operation::Serve { role, seed_tail } => self.serve(uid, by, *role, *seed_tail),
            Operation::SetRecord { name, value } => {
                self.state.set_record(uid, name, value).map_err(Failure::Extension)
            }
            Operation::Submit { commitment, size, .. } => {
                self.state.submit(uid, by, *commitment, *size).map_err(Failure::Extension)
            }
            Operation::SetTrack { track } => {
                self.state.set_track(uid, track).map_err(Failure::Extension)
            }
            // Only operations on revisions are admissible here, and those use no account.
            Operation::ByHotkey(inner) => self.apply_coldkey_operation(&as_voter(&by), inner),
            _ => Ok(()),
        }
    }

    fn transfer(&mut self, from: &Coldkey, to: &Coldkey, amount: Rao) -> Result<(), Failure> {
        let least = self.state.hyperparameters().min_balance;
        let rest = self.balance_after_paying(from, amount)?;

        // An account is stored as long as it owns anything, so opening one requires `min_balance`.
        let opening = self.account_opening(to)?;
        if !self.state.accounts().contains_key(to) && amount < with_fee(least, opening) {
            return Err(Failure::Receiver { least: with_fee(least, opening) });
        }

        // For the same reason, the sender must not be left with dust. Computing the holding scans
        // all uids, so it is skipped if the remaining balance alone is enough.
        if from != to && !rest.is_zero() && rest < least {
            let holding = self.state.holding(from).get().saturating_sub(amount.get());
            if holding < least.get() {
                return Err(Failure::Rest { least });
            }
        }

        inject!(Bug::SelfTransfer, {
            let before = self.state.account(to).balance.get();
            self.pay(from, amount)?;
            let amount = self.charge_opening(amount, opening);
            self.state.open_account(*to).balance = Rao::new(before.saturating_add(amount.get()));
            return Ok(());
        });
        self.pay(from, amount)?;
        let amount = self.charge_opening(amount, opening);
        // The credit cannot overflow: the amount and the balance are part of the supply, below
        // 2^62.
        self.state.credit(*to, amount);
        Ok(())
    }

    /// Returns the balance that would remain after paying `amount`, or fails if the balance is too
    /// low.
    pub(super) fn balance_after_paying(
        &self,
        coldkey: &Coldkey,
        amount: Rao,
    ) -> Result<Rao, Failure> {
        let held = self.state.account(coldkey).balance;
        held.checked_sub(amount).ok_or(Failure::Balance { needed: amount, held })
    }

    pub(super) fn pay(&mut self, coldkey: &Coldkey, amount: Rao) -> Result<(), Failure> {
        let rest = self.balance_after_paying(coldkey, amount)?;
        self.state.open_account(*coldkey).balance = rest;
        Ok(())
    }

    /// Returns the uid of `hotkey`, or fails unless it is registered and owned by `coldkey`.
    pub(super) fn owned_uid(&self, coldkey: &Coldkey, hotkey: &Hotkey) -> Result<Uid, Failure> {
        let missing = Failure::NotRegistered { hotkey: *hotkey };
        let uid = self.state.uid_of(hotkey).ok_or(missing)?;
        let participant = self.state.participant(uid).ok_or(missing)?;
        if participant.coldkey != *coldkey {
            return Err(Failure::NotOwned { hotkey: *hotkey });
        }
        Ok(uid)
    }
}
