//! Stake ownership, and amounts in transit between balance and stake.
//!
//! ```text
//! balance ──stake, delegate──► entering ──churn──► stake ──unstake──► leaving (still stake)
//!    ▲                            │ the uid falls vacant                │ churn
//!    ├────────────────────────────┘                                     ▼
//!    └──────────────────────── after unbonding_epochs ◄──────────── unbonding
//! ```

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use ganglion_types::extensions::Rules;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Coldkey, Digest, Epoch, Hotkey, Rao, Uid, inject};

use super::state::{Participant, State};

/// Under `rules = 2`, the number of unbonding amounts from which release epochs are rounded up.
/// Otherwise each staker could add one row in every epoch of a long unbonding period.
const EXACT_RELEASES: usize = 1_024;
/// The number of rounded release epochs in one unbonding period.
const RELEASE_STEPS: u64 = 100;

/// At most the committee's stake divided by this number may enter per epoch, and as much may leave.
const CHURN_DIVISOR: u64 = 10;
/// An amount below the committee's stake divided by this number counts as 0 in a hotkey's priority.
const DUST_DIVISOR: u64 = 1_024;

/// The rank of a hotkey's operations in an inclusion list, greatest first: its amount at stake,
/// then a tie-breaking hash that changes with every cut.
///
/// Negligible amounts count as 0. Otherwise an attacker could put dust on enough hotkeys to fill a
/// list, and permanently exclude hotkeys without stake.
pub type Priority = (Rao, Reverse<Digest>);

/// The total supply in rao, broken down into balances, stakes and amounts in transit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Supply {
    /// The balances of all accounts.
    pub balances: u128,
    /// The stakes of all uids, including delegations and amounts queued to leave. 0 with an
    /// external registry, whose stake is on the other chain.
    pub stakes: u128,
    /// The amounts queued to become stake.
    pub entering: u128,
    /// The amounts that have left stake and have not yet returned to a balance.
    pub unbonding: u128,
}

impl Supply {
    /// The sum of all parts.
    #[must_use]
    pub const fn total(&self) -> u128 {
        let sum = self.balances.saturating_add(self.stakes);
        sum.saturating_add(self.entering).saturating_add(self.unbonding)
    }
}

fn total<'a>(amounts: impl Iterator<Item = &'a Rao>) -> u128 {
    amounts.fold(0, |sum, amount| sum.saturating_add(u128::from(amount.get())))
}

/// Sums amounts that are part of the supply, whose total is therefore far below 2^64.
pub(super) fn sum(amounts: impl Iterator<Item = Rao>) -> Rao {
    Rao::new(amounts.fold(0, |sum, amount| sum.saturating_add(amount.get())))
}

/// The range of all `(uid, coldkey)` keys of one uid.
fn of_uid(uid: Uid) -> RangeInclusive<(Uid, Coldkey)> {
    (uid, Coldkey::new([0; 32]))..=(uid, Coldkey::new([0xff; 32]))
}

/// The range of all `(hotkey, coldkey)` keys of one hotkey.
pub(super) fn of_hotkey(hotkey: Hotkey) -> RangeInclusive<(Hotkey, Coldkey)> {
    (hotkey, Coldkey::new([0; 32]))..=(hotkey, Coldkey::new([0xff; 32]))
}

/// Adds `amount` to the entry for `key`. Never creates an entry with the value 0.
pub(super) fn add<K: Ord>(amounts: &mut BTreeMap<K, Rao>, key: K, amount: Rao) {
    if !amount.is_zero() {
        let entry = amounts.entry(key).or_default();
        *entry = Rao::new(entry.get().saturating_add(amount.get()));
    }
}

/// Subtracts `amount` from the entry for `key`, saturating, and removes the entry if it reaches 0.
pub(super) fn take<K: Ord>(amounts: &mut BTreeMap<K, Rao>, key: &K, amount: Rao) {
    let Some(entry) = amounts.get_mut(key) else { return };
    *entry = Rao::new(entry.get().saturating_sub(amount.get()));
    if entry.is_zero() {
        amounts.remove(key);
    }
}

impl State {
    /// The delegations to a uid, by coldkey. They are included in the uid's stake.
    pub fn delegations(&self, uid: Uid) -> impl Iterator<Item = (Coldkey, Rao)> {
        self.delegations.range(of_uid(uid)).map(|((_, coldkey), amount)| (*coldkey, *amount))
    }

    /// The total delegated to a uid.
    #[must_use]
    pub fn delegated(&self, uid: Uid) -> Rao {
        sum(self.delegations(uid).map(|(_, amount)| amount))
    }

    /// The part of a uid's stake that belongs to its owner.
    #[must_use]
    pub fn own_stake(&self, uid: Uid) -> Rao {
        let stake = self.participant(uid).map_or(0, |participant| participant.stake.get());
        Rao::new(stake.saturating_sub(self.delegated(uid).get()))
    }

    /// The part of a uid's stake that belongs to a coldkey, as owner or as delegator.
    #[must_use]
    pub fn staked_by(&self, uid: Uid, coldkey: &Coldkey) -> Rao {
        match self.participant(uid) {
            Some(participant) if participant.coldkey == *coldkey => self.own_stake(uid),
            _ => self.delegations.get(&(uid, *coldkey)).copied().unwrap_or_default(),
        }
    }

    /// How much may become stake at the end of an epoch, and how much may leave: a tenth of the
    /// committee's stake, and at least one unit.
    #[must_use]
    pub fn churn_capacity(&self) -> Rao {
        let tenth = self.committee_stake().get().checked_div(CHURN_DIVISOR).unwrap_or(0);
        Rao::new(tenth.max(Rao::PER_UNIT))
    }

    /// The amounts queued to become stake, by hotkey and coldkey.
    #[must_use]
    pub const fn entering(&self) -> &BTreeMap<(Hotkey, Coldkey), Rao> {
        &self.entering
    }

    /// The amounts queued to leave stake, by uid and coldkey. They count as stake until they leave.
    #[must_use]
    pub const fn leaving(&self) -> &BTreeMap<(Uid, Coldkey), Rao> {
        &self.leaving
    }

    /// The unbonding amounts, by release epoch, the hotkey on which they were staked, and owner.
    /// Each returns to its owner's balance at the end of the release epoch.
    #[must_use]
    pub const fn unbonding(&self) -> &BTreeMap<(Epoch, Hotkey, Coldkey), Rao> {
        &self.unbonding
    }

    /// The part of a coldkey's stake on a uid that is not queued to leave.
    #[must_use]
    pub fn staying(&self, uid: Uid, coldkey: &Coldkey) -> Rao {
        let leaving = self.leaving.get(&(uid, *coldkey)).copied().unwrap_or_default();
        let staked = self.staked_by(uid, coldkey);
        Rao::new(staked.get().saturating_sub(leaving.get()))
    }

    /// The amount that agreement evidence against each hotkey could slash: its stake and unbonding
    /// amounts, and those of its successor.
    ///
    /// Inclusion lists rank hotkeys by this amount. The owner's other funds do not count, because a
    /// proof-of-work registration can name any owner.
    #[must_use]
    pub fn at_stake(&self) -> BTreeMap<Hotkey, Rao> {
        let mut staked = BTreeMap::new();
        for (_, participant) in self.participants() {
            add(&mut staked, participant.hotkey, participant.stake);
        }
        for ((_, hotkey, _), amount) in &self.unbonding {
            add(&mut staked, *hotkey, *amount);
        }

        for (name, amount) in self.of_successors(&staked) {
            add(&mut staked, name, amount);
        }
        staked
    }

    /// Pairs each former hotkey with its successor's entry in `values`, if there is one.
    fn of_successors<V: Copy>(&self, values: &BTreeMap<Hotkey, V>) -> Vec<(Hotkey, V)> {
        self.former
            .iter()
            .filter_map(|(name, former)| Some((*name, *values.get(&former.successor?)?)))
            .collect()
    }

    /// The priority of each participant's hotkey operations, given the amounts
    /// [at stake](Self::at_stake). Greater values are listed first.
    #[must_use]
    pub fn priorities(&self, at_stake: &BTreeMap<Hotkey, Rao>) -> BTreeMap<Hotkey, Priority> {
        let committee = self.committee_stake().get();
        let dust = Rao::new(committee.checked_div(DUST_DIVISOR).unwrap_or(0));
        let priorities = self.participants().map(|(_, participant)| {
            let staked =
                at_stake.get(&participant.hotkey).copied().filter(|staked| *staked >= dust);
            let parts: [&[u8]; 2] = [self.head.as_bytes(), participant.hotkey.as_bytes()];
            let tie_breaker = tagged_hash("ganglion/hotkey-turn", &parts);
            (participant.hotkey, (staked.unwrap_or_default(), Reverse(tie_breaker)))
        });
        priorities.collect()
    }

    /// Whether agreement evidence from `epoch` would slash anything of `hotkey` or its successor:
    /// stake, regardless of the current role, or unbonding amounts. A hotkey that never had stake
    /// was never on the committee.
    pub(super) fn has_at_stake(&self, hotkey: &Hotkey, epoch: Epoch) -> bool {
        let member = self.uid_behind(hotkey).and_then(|uid| self.participant(uid));
        let is_liable =
            member.and_then(|member| self.liable_from(member)).is_some_and(|from| from <= epoch);
        let unbonds =
            |name: Hotkey| self.unbonding.keys().any(|(_, staked_on, _)| *staked_on == name);
        is_liable || self.successors(hotkey).any(unbonds)
    }

    /// For each hotkey with anything at stake, the first epoch whose offences can be slashed.
    ///
    /// This computes in one pass the condition that [admission](super::admissible) checks for each
    /// piece of evidence.
    #[must_use]
    pub fn answering(&self) -> BTreeMap<Hotkey, Epoch> {
        let liable = self.participants();
        let liable = liable.filter_map(|(_, participant)| {
            Some((participant.hotkey, self.liable_from(participant)?))
        });
        let mut from: BTreeMap<Hotkey, Epoch> = liable.collect();
        from.extend(self.unbonding.keys().map(|(_, hotkey, _)| (*hotkey, Epoch::GENESIS)));

        for (name, epoch) in self.of_successors(&from) {
            let first = from.entry(name).or_insert(epoch);
            *first = epoch.min(*first);
        }
        from
    }

    /// The first epoch whose offences can cost a participant its current stake; `None` if it has
    /// none.
    ///
    /// Offences from an earlier membership cost only the amounts still unbonding from it.
    /// Otherwise, raising `unbonding_epochs` would revive offences that were already settled. With
    /// an external registry nothing unbonds, so the stake is liable for every epoch.
    fn liable_from(&self, participant: &Participant) -> Option<Epoch> {
        let from = if self.follows() { Epoch::GENESIS } else { participant.registered_at.next() };
        (!participant.stake.is_zero()).then_some(from)
    }

    /// The total stake queued to leave a uid.
    pub(super) fn leaving_of(&self, uid: Uid) -> Rao {
        sum(self.leaving.range(of_uid(uid)).map(|(_, amount)| *amount))
    }

    /// Each delegator's amount on a uid, including amounts that are still entering.
    pub(super) fn delegators(&self, uid: Uid) -> BTreeMap<Coldkey, Rao> {
        let mut staked: BTreeMap<Coldkey, Rao> = self.delegations(uid).collect();
        let Some(participant) = self.participant(uid) else { return staked };
        for ((_, coldkey), amount) in self.entering.range(of_hotkey(participant.hotkey)) {
            if *coldkey != participant.coldkey {
                add(&mut staked, *coldkey, *amount);
            }
        }
        staked
    }

    /// Ends a coldkey's delegation to a uid. Its entering amount is refunded, and its stake starts
    /// to unbond immediately.
    pub(super) fn evict_delegator(&mut self, uid: Uid, coldkey: Coldkey, epoch: Epoch) {
        let Some(hotkey) = self.participant(uid).map(|participant| participant.hotkey) else {
            return;
        };
        if let Some(amount) = self.entering.remove(&(hotkey, coldkey)) {
            self.credit(coldkey, amount);
        }
        let staked = self.staked_by(uid, &coldkey);
        if let Some(participant) = self.participant_mut(uid) {
            participant.stake = Rao::new(participant.stake.get().saturating_sub(staked.get()));
        }
        self.end_delegation(uid, hotkey, coldkey, epoch);
    }

    fn end_delegation(&mut self, uid: Uid, hotkey: Hotkey, coldkey: Coldkey, epoch: Epoch) {
        self.leaving.remove(&(uid, coldkey));
        if let Some(amount) = self.delegations.remove(&(uid, coldkey)) {
            self.unbond(hotkey, coldkey, amount, epoch);
        }
    }

    /// A coldkey's balance, own stake, delegations and entering amounts. Unbonding amounts are
    /// excluded.
    #[must_use]
    pub fn holding(&self, coldkey: &Coldkey) -> Rao {
        let staked = self.participants().map(|(uid, participant)| {
            let entering =
                self.entering.get(&(participant.hotkey, *coldkey)).copied().unwrap_or_default();
            sum([self.staked_by(uid, coldkey), entering].into_iter())
        });
        sum(std::iter::once(self.account(coldkey).balance).chain(staked))
    }

    /// The [`holding`](Self::holding) of every coldkey for which it is above 0, computed in one
    /// pass.
    #[must_use]
    pub fn holdings(&self) -> BTreeMap<Coldkey, Rao> {
        let mut holdings = BTreeMap::new();
        for (coldkey, account) in &self.accounts {
            add(&mut holdings, *coldkey, account.balance);
        }
        for (uid, participant) in self.participants() {
            add(&mut holdings, participant.coldkey, self.own_stake(uid));
        }
        let delegated = self.delegations.iter().map(|((_, coldkey), amount)| (coldkey, amount));
        let entering = self.entering.iter().map(|((_, coldkey), amount)| (coldkey, amount));
        for (coldkey, amount) in delegated.chain(entering) {
            add(&mut holdings, *coldkey, *amount);
        }
        holdings
    }

    /// The total supply, broken down into balances, stakes and amounts in transit.
    #[must_use]
    pub fn supply_parts(&self) -> Supply {
        Supply {
            balances: total(self.accounts.values().map(|account| &account.balance)),
            stakes: if self.follows() { 0 } else { self.stakes() },
            entering: total(self.entering.values()),
            unbonding: total(self.unbonding.values()),
        }
    }

    fn stakes(&self) -> u128 {
        total(self.participants().map(|(_, participant)| &participant.stake))
    }

    /// The total supply in rao: balances, stakes, and entering and unbonding amounts.
    #[must_use]
    pub fn supply(&self) -> u128 {
        self.supply_parts().total()
    }

    /// Starts unbonding an amount that left stake in `epoch`. If `unbonding_epochs` is 0, the
    /// amount is credited immediately.
    pub(super) fn unbond(&mut self, hotkey: Hotkey, coldkey: Coldkey, amount: Rao, epoch: Epoch) {
        let wait = self.hyperparameters().unbonding_epochs;
        if wait == 0 {
            self.credit(coldkey, amount);
        } else {
            let is_crowded = self.rules() == Rules::V2 && self.unbonding.len() >= EXACT_RELEASES;
            let step = if is_crowded { wait.div_ceil(RELEASE_STEPS) } else { 1 };
            let release = epoch.get().saturating_add(wait).checked_next_multiple_of(step);
            let release = Epoch::new(release.unwrap_or(u64::MAX));
            add(&mut self.unbonding, (release, hotkey, coldkey), amount);
        }
    }

    /// Refunds all amounts queued to become stake of `hotkey`.
    pub(super) fn refund_entering(&mut self, hotkey: Hotkey) {
        let waiting: Vec<((Hotkey, Coldkey), Rao)> =
            self.entering.range(of_hotkey(hotkey)).map(|(key, amount)| (*key, *amount)).collect();
        for (key, amount) in waiting {
            self.entering.remove(&key);
            self.credit(key.1, amount);
        }
    }

    /// Ends a uid's membership in `epoch`, whatever the reason.
    ///
    /// Its weights, bonds and other data are cleared, along with all entries that refer to it. All
    /// its stake starts to unbond, unless it is on an external chain, and entering amounts are
    /// refunded.
    pub(super) fn vacate(&mut self, uid: Uid, epoch: Epoch) {
        let Some(participant) = self.participant(uid).copied() else { return };
        let own = self.own_stake(uid);
        let delegating: Vec<Coldkey> = self.delegations(uid).map(|(coldkey, _)| coldkey).collect();

        self.refund_entering(participant.hotkey);
        for coldkey in delegating {
            self.end_delegation(uid, participant.hotkey, coldkey, epoch);
        }
        self.leaving.remove(&(uid, participant.coldkey));
        // Stake on an external chain stays there, so nothing unbonds.
        if !self.follows() {
            self.unbond(participant.hotkey, participant.coldkey, own, epoch);
        }

        // With an external registry the link is kept. Otherwise a slashed key could be replaced at
        // once.
        let ends_link = self.external.is_none();
        inject!(Bug::LinkInherited, ends_link = false);
        if ends_link {
            self.move_link(&participant.hotkey, None);
        }

        self.clear_uid_data(uid);
        self.uids.remove(&participant.hotkey);
        if let Some(slot) = self.slots.get_mut(uid.index()) {
            *slot = None;
        }
        self.trim();
    }

    /// Removes trailing vacant slots, restoring the invariant that the last slot is occupied.
    pub(super) fn trim(&mut self) {
        let last_occupied = self.slots.iter().rposition(Option::is_some);
        let slots = last_occupied.map_or(0, |last| last.saturating_add(1));
        self.slots.truncate(slots);
        self.weights.truncate(slots);
        self.bonds.truncate(slots);
    }
}

#[cfg(test)]
mod tests {
    use super::super::fixture::{Subnet, coldkey, hotkey};
    use super::*;

    #[test]
    fn unstaking_in_every_epoch_of_a_long_period_adds_few_rows_and_little_delay() {
        for (version, rows) in [(Rules::V1, 5_000), (Rules::V2, EXACT_RELEASES + 80)] {
            let subnet = Subnet::with(&[1], 0, |manifest| {
                manifest.hyperparameters.unbonding_epochs = 5_000;
                manifest.hyperparameters.extensions.rules = version;
            });
            let mut state = State::genesis(subnet.manifest).unwrap();
            for epoch in 1..=5_000 {
                state.unbond(hotkey(0), coldkey(0), Rao::new(1), Epoch::new(epoch));
                let (release, ..) = state.unbonding.keys().next_back().unwrap();
                assert!((5_000..5_050).contains(&(release.get() - epoch)));
            }
            assert_eq!((state.unbonding.len(), state.supply_parts().unbonding), (rows, 5_000));
        }
    }
}
