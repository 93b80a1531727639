//! Step 11: applies bounded stake churn, releases unbonded amounts and removes empty accounts.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{Coldkey, Epoch, Hotkey, Rao, Uid, inject};

use super::super::split::split;
use super::super::stake::{add, take};
use super::Execution;

impl Execution {
    /// Moves queued amounts into and out of stake, pro rata if they exceed the epoch's capacity.
    /// Then releases unbonded amounts, and removes expired former hotkeys, ended links and empty
    /// accounts.
    pub(super) fn churn(&mut self) {
        self.state.refund_excess();

        // Each direction may move this much. It is computed once, so that entering stake does not
        // let more leave.
        let capacity = self.state.churn_capacity().get();
        inject!(Bug::ChurnUnbounded, capacity = u64::MAX);
        for ((hotkey, coldkey), amount) in pro_rata(&self.state.entering, capacity) {
            self.activate_stake(hotkey, coldkey, amount);
        }

        // The stake of evicted delegators has already left in this epoch, bypassing the queue.
        let capacity = capacity.saturating_sub(self.displaced.get());
        for ((uid, coldkey), amount) in pro_rata(&self.state.leaving, capacity) {
            self.withdraw_stake(uid, coldkey, amount);
        }

        self.release();

        self.remove_expired_hotkeys();
        self.state.remove_ended_links();
        self.close_accounts();
    }

    /// Removes the former hotkeys whose retention period has ended. A slashed hotkey is kept while
    /// it still has a uid or, with an external registry (which assigns uids regardless of
    /// slashing), while it is on the committee.
    fn remove_expired_hotkeys(&mut self) {
        let state = &self.state;
        let stays = |hotkey: &Hotkey| {
            let participant = state.uid_of(hotkey).and_then(|uid| state.participant(uid));
            participant.is_some_and(|participant| !state.follows() || participant.is_member())
        };
        let old = state
            .former
            .iter()
            .filter(|(hotkey, former)| state.retention_end(former) <= self.epoch && !stays(hotkey));
        let old: Vec<Hotkey> = old.map(|(hotkey, _)| *hotkey).collect();
        for hotkey in old {
            self.state.former.remove(&hotkey);
        }
    }

    /// Removes the accounts whose coldkeys own no funds in any form and no participant. Otherwise,
    /// passing one amount from key to key would leave a row behind at each step.
    fn close_accounts(&mut self) {
        let state = &mut self.state;
        let empty = state.accounts.iter().filter(|(_, account)| account.balance.is_zero());
        let mut empty: BTreeSet<Coldkey> = empty.map(|(coldkey, _)| *coldkey).collect();
        if empty.is_empty() {
            return;
        }

        for (_, participant) in state.participants() {
            empty.remove(&participant.coldkey);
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

    fn activate_stake(&mut self, hotkey: Hotkey, coldkey: Coldkey, amount: Rao) {
        // The uid exists, because ending a membership refunds its entering amounts.
        let Some(uid) = self.state.uid_of(&hotkey) else { return };
        let Some(participant) = self.state.participant_mut(uid) else { return };
        participant.stake = Rao::new(participant.stake.get().saturating_add(amount.get()));
        if participant.coldkey != coldkey {
            add(&mut self.state.delegations, (uid, coldkey), amount);
        }
        take(&mut self.state.entering, &(hotkey, coldkey), amount);
    }

    /// Moves a leaving amount from stake to unbonding. An amount whose removal would empty the
    /// committee stays queued.
    fn withdraw_stake(&mut self, uid: Uid, coldkey: Coldkey, amount: Rao) {
        let Some(participant) = self.state.participant(uid).copied() else { return };
        let rest = Rao::new(participant.stake.get().saturating_sub(amount.get()));
        if participant.is_member() && rest.is_zero() && !self.state.has_other_member(uid) {
            return;
        }

        if let Some(participant) = self.state.participant_mut(uid) {
            participant.stake = rest;
        }
        if participant.coldkey != coldkey {
            take(&mut self.state.delegations, &(uid, coldkey), amount);
        }
        take(&mut self.state.leaving, &(uid, coldkey), amount);
        self.state.unbond(participant.hotkey, coldkey, amount, self.epoch);
    }

    fn release(&mut self) {
        let later = (Epoch::new(self.epoch.get().saturating_add(1)), ZERO_HOTKEY, ZERO_COLDKEY);
        let waiting = self.state.unbonding.split_off(&later);
        let due = std::mem::replace(&mut self.state.unbonding, waiting);
        for ((_, hotkey, coldkey), amount) in due {
            self.state.credit(coldkey, amount);
            inject!(Bug::UnbondedTwice, {
                add(&mut self.state.unbonding, (later.0, hotkey, coldkey), amount);
            });
        }
    }
}

const ZERO_HOTKEY: Hotkey = Hotkey::new([0; 32]);
const ZERO_COLDKEY: Coldkey = Coldkey::new([0; 32]);

/// The part of each queued amount that moves in this epoch: all of it, or its proportional share of
/// `capacity` if the total exceeds that.
fn pro_rata<K: Copy>(waiting: &BTreeMap<K, Rao>, capacity: u64) -> Vec<(K, Rao)> {
    let amounts: Vec<u64> = waiting.values().map(|amount| amount.get()).collect();
    // The amounts are part of the supply, so their sum is far below 2^64.
    let all = amounts.iter().fold(0_u64, |sum, amount| sum.saturating_add(*amount));
    let parts = if all <= capacity { amounts } else { split(capacity, &amounts) };
    let parts = waiting.keys().zip(parts).filter(|(_, part)| *part > 0);
    parts.map(|(key, part)| (*key, Rao::new(part))).collect()
}
