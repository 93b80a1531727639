//! End-of-epoch processing: applies bounded stake churn, releases unbonded amounts and removes
//! empty accounts.

use std::collections::BTreeSet;

use ganglion_types::injected::{self, Bug};
use ganglion_types::{Coldkey, Epoch, Hotkey, Rao, Uid};

use super::super::split::split;
use super::super::stake::{add, take};
use super::super::state::Participant;
use super::Execution;

impl Execution {
    /// Moves what waits, shared out if it is more than an epoch has room for, then releases what is
    /// due and forgets hotkeys that can no longer be called to account, and accounts without anything.
    pub(super) fn churn(&mut self) {
        self.state.refund_excess();
        let capacity = if injected::is(Bug::ChurnUnbounded) {
            u64::MAX
        } else {
            self.state.churn_capacity().get()
        };
        for ((hotkey, coldkey), amount) in share(&self.state.entering, capacity) {
            self.take_in(hotkey, coldkey, amount);
        }
        let capacity = capacity.saturating_sub(self.displaced.get());
        for ((uid, coldkey), amount) in share(&self.state.leaving, capacity) {
            self.let_go(uid, coldkey, amount);
        }
        self.release();
        self.forget_names();
        self.state.forget_links();
        self.close_accounts();
    }

    /// Who was slashed and had to keep its seat is remembered as long as it has it. A uid that another chain gave it says
    /// nothing.
    fn forget_names(&mut self) {
        let state = &self.state;
        let stays = |hotkey: &Hotkey| {
            let one = state.uid_of(hotkey).and_then(|uid| state.participant(uid));
            one.is_some_and(|one| !state.follows() || one.is_member())
        };
        let old = state
            .former
            .iter()
            .filter(|(hotkey, one)| state.forgotten(one) <= self.epoch && !stays(hotkey));
        let old: Vec<Hotkey> = old.map(|(hotkey, _)| *hotkey).collect();
        for hotkey in old {
            self.state.former.remove(&hotkey);
        }
    }

    /// Removes accounts that own nothing, wherever it might be, and no participant: else whoever passes
    /// one amount on and on would leave a row behind each time.
    fn close_accounts(&mut self) {
        let state = &mut self.state;
        let empty = state.accounts.iter().filter(|(_, one)| one.balance.is_zero());
        let mut empty: BTreeSet<Coldkey> = empty.map(|(coldkey, _)| *coldkey).collect();
        if empty.is_empty() {
            return;
        }
        for (_, one) in state.participants() {
            empty.remove(&one.coldkey);
        }
        let delegating = state.delegations.keys().map(|(_, coldkey)| coldkey);
        let entering = state.entering.keys().map(|(_, coldkey)| coldkey);
        let unbonding = state.unbonding.keys().map(|(_, _, coldkey)| coldkey);
        for coldkey in delegating.chain(entering).chain(unbonding) {
            empty.remove(coldkey);
        }
        for coldkey in empty {
            state.accounts.remove(&coldkey);
        }
    }

    fn take_in(&mut self, hotkey: Hotkey, coldkey: Coldkey, amount: Rao) {
        // Whatever ends a tenancy gives back what was entering.
        let Some(uid) = self.state.uid_of(&hotkey) else { return };
        let Some(one) = self.state.participant_mut(uid) else { return };
        one.stake = Rao::new(one.stake.get().saturating_add(amount.get()));
        if one.coldkey != coldkey {
            add(&mut self.state.delegations, (uid, coldkey), amount);
        }
        take(&mut self.state.entering, &(hotkey, coldkey), amount);
    }

    /// The last stake of the last member stays, and waits on.
    fn let_go(&mut self, uid: Uid, coldkey: Coldkey, amount: Rao) {
        let Some(one) = self.state.participant(uid).copied() else { return };
        let rest = Rao::new(one.stake.get().saturating_sub(amount.get()));
        let other = |(other, one): (Uid, &Participant)| other != uid && one.is_member();
        if one.is_member() && rest.is_zero() && !self.state.participants().any(other) {
            return;
        }
        if let Some(one) = self.state.participant_mut(uid) {
            one.stake = rest;
        }
        if one.coldkey != coldkey {
            take(&mut self.state.delegations, &(uid, coldkey), amount);
        }
        take(&mut self.state.leaving, &(uid, coldkey), amount);
        self.state.unbond(one.hotkey, coldkey, amount, self.epoch);
    }

    fn release(&mut self) {
        let later = (Epoch::new(self.epoch.get().saturating_add(1)), ZERO_HOTKEY, ZERO_COLDKEY);
        let waiting = self.state.unbonding.split_off(&later);
        let due = std::mem::replace(&mut self.state.unbonding, waiting);
        for ((_, hotkey, coldkey), amount) in due {
            if injected::is(Bug::UnbondedTwice) {
                add(&mut self.state.unbonding, (later.0, hotkey, coldkey), amount);
            }
            self.state.credit(coldkey, amount);
        }
    }
}

const ZERO_HOTKEY: Hotkey = Hotkey::new([0; 32]);
const ZERO_COLDKEY: Coldkey = Coldkey::new([0; 32]);

/// What of each waiting amount moves: all, or its part of the capacity.
fn share<K: Copy>(waiting: &std::collections::BTreeMap<K, Rao>, capacity: u64) -> Vec<(K, Rao)> {
    let amounts: Vec<u64> = waiting.values().map(|amount| amount.get()).collect();
    // Part of the supply, so far below 2^64.
    let all = amounts.iter().fold(0_u64, |sum, amount| sum.saturating_add(*amount));
    let parts = if all <= capacity { amounts } else { split(capacity, &amounts) };
    let parts = waiting.keys().zip(parts).filter(|(_, part)| *part > 0);
    parts.map(|(key, part)| (*key, Rao::new(part))).collect()
}
