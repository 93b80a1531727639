//! Step 1: applies the penalties for equivocation.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{Coldkey, Evidence, Hotkey, ItemId, Rao, Uid, inject};

use super::super::admission::{Forfeiture, forfeiture};
use super::super::epoch;
use super::super::former::Former;
use super::super::receipt::Outcome;
use super::super::stake::{sum, take};
use super::super::state::Participant;
use super::Execution;

impl Execution {
    /// Applies evidence about weights first, then agreement evidence, which may end memberships.
    pub(super) fn apply_evidence(&mut self, all: &BTreeMap<ItemId, &Evidence>) {
        let mut first_evidence: BTreeMap<(Uid, u64, u32), ItemId> = BTreeMap::new();
        for (id, evidence) in all.iter().filter(|(_, evidence)| !evidence.slashes()) {
            let outcome = match forfeiture(&self.state, evidence) {
                Some(forfeited) => {
                    let key = (forfeited.uid, evidence.epoch().get(), evidence.round());
                    let by = *first_evidence.entry(key).or_insert(*id);
                    self.apply_forfeiture(&forfeited);
                    if by == *id { Outcome::Applied } else { Outcome::Superseded { by } }
                }
                None => Outcome::Applied,
            };
            self.receipts.insert(*id, outcome);
        }

        self.slash(all);
    }

    fn apply_forfeiture(&mut self, forfeited: &Forfeiture) {
        if let Some(key) = forfeited.commit {
            self.state.commits.remove(&key);
        }
        if forfeited.row {
            self.clear_weights(forfeited.uid);
        }
        self.forfeits.insert(forfeited.uid);
    }

    /// Slashes each offender once, whichever of its hotkeys signed the conflicting messages.
    fn slash(&mut self, all: &BTreeMap<ItemId, &Evidence>) {
        let mut offenders: BTreeMap<Hotkey, Offender> = BTreeMap::new();
        for (id, evidence) in all.iter().filter(|(_, evidence)| evidence.slashes()) {
            let hotkeys: Vec<Hotkey> = self.state.successors(evidence.offender()).collect();
            let last = hotkeys.last().copied().unwrap_or(*evidence.offender());
            let first = Offender { by: *id, hotkeys: BTreeSet::new() };
            let offender = offenders.entry(last).or_insert(first);
            offender.hotkeys.extend(hotkeys);
            let by = offender.by;
            let outcome = if by == *id { Outcome::Applied } else { Outcome::Superseded { by } };
            self.receipts.insert(*id, outcome);
        }

        // Decide for all offenders at once, so that the order of their hotkeys does not matter.
        let offender_uids: BTreeSet<Uid> =
            offenders.keys().filter_map(|hotkey| self.state.uid_of(hotkey)).collect();
        let keep = !self.can_remove_members(&offender_uids);
        for (hotkey, offender) in &offenders {
            self.penalize_offender(*hotkey, &offender.hotkeys, keep);
        }
    }

    /// Whether the rest of the committee has stake, and at least as much as the members in
    /// `offender_uids`.
    ///
    /// If not, removing those members would hand the subnet to validators with negligible stake. In
    /// that case the evidence also cannot have been certified without the offenders' votes.
    fn can_remove_members(&self, offender_uids: &BTreeSet<Uid>) -> bool {
        let members = self.state.participants().filter(|(_, participant)| participant.is_member());
        let (offenders, others): (Vec<_>, Vec<_>) =
            members.partition(|(uid, _)| offender_uids.contains(uid));
        let rest = sum(others.iter().map(|(_, member)| member.stake));
        !rest.is_zero() && rest >= sum(offenders.iter().map(|(_, member)| member.stake))
    }

    /// Slashes an offender and ends its membership. With `keep`, the committee cannot spare the
    /// offenders, so an offender that is a member stays, with its remaining stake.
    fn penalize_offender(&mut self, hotkey: Hotkey, hotkeys: &BTreeSet<Hotkey>, keep: bool) {
        let fraction = self.state.hyperparameters().slash_fraction;
        let registered = self.state.uid_of(&hotkey);
        let participant = registered.and_then(|uid| self.state.participant(uid));
        let stays = keep && participant.is_some_and(Participant::is_member);

        let staked = registered.map_or(0, |uid| self.slash_stake(uid, fraction, stays));
        // External stake only counts for less until the next snapshot. Nothing leaves the supply.
        let staked = if self.state.follows() { 0 } else { staked };
        let waiting = self.slash_in_transit(hotkeys, fraction);
        let slashed = self.state.chain.slashed.get().saturating_add(staked);
        self.state.chain.slashed = Rao::new(slashed.saturating_add(waiting));

        if !stays && let Some(uid) = registered {
            self.state.vacate(uid, self.epoch);
        }
        self.state.former.insert(hotkey, Former { successor: None, epoch: self.epoch });
    }

    /// Ends the memberships of slashed members that were kept on the committee, once the other
    /// members have at least as much stake.
    pub(super) fn remove_slashed_members(&mut self) {
        let former = self.state.former.iter();
        let slashed = former.filter(|(_, former)| former.successor.is_none());
        let mut kept: BTreeSet<Uid> =
            slashed.filter_map(|(hotkey, _)| self.state.uid_of(hotkey)).collect();
        if self.state.follows() {
            // A slashed hotkey that the external chain lists keeps its uid, but not its committee
            // seat.
            kept.retain(|uid| self.state.participant(*uid).is_some_and(Participant::is_member));
        }

        if self.can_remove_members(&kept) {
            for uid in kept {
                self.state.vacate(uid, self.epoch);
            }
        }
    }

    /// Slashes `fraction / 65535`, rounded down, of the owner's stake and of each delegation on a
    /// uid. Returns the total in rao. With `stays`, the uid keeps at least 1 rao.
    fn slash_stake(&mut self, uid: Uid, fraction: u16, stays: bool) -> u64 {
        let state = &mut self.state;
        let delegated: Vec<(Coldkey, Rao)> = state.delegations(uid).collect();
        let mut total = slashed_part(state.own_stake(uid), fraction);
        for (coldkey, amount) in delegated {
            let part = slashed_part(amount, fraction);
            take(&mut state.delegations, &(uid, coldkey), Rao::new(part));
            total = total.saturating_add(part);
        }

        // Leaving amounts are part of this stake, so they shrink by the same fraction.
        for (_, amount) in state.leaving.iter_mut().filter(|(key, _)| key.0 == uid) {
            *amount = after_slash(*amount, fraction);
        }
        state.leaving.retain(|_, amount| !amount.is_zero());

        let Some(participant) = state.participant_mut(uid) else { return 0 };
        let stake = participant.stake.get();
        let maximum = if stays { stake.saturating_sub(1) } else { stake };
        let total = total.min(maximum);
        inject!(Bug::SlashKept, return total);
        participant.stake = Rao::new(stake.saturating_sub(total));
        total
    }

    /// Slashes `fraction / 65535`, rounded down, of each amount that is entering or unbonding under
    /// one of `hotkeys`. Returns the total in rao.
    fn slash_in_transit(&mut self, hotkeys: &BTreeSet<Hotkey>, fraction: u16) -> u64 {
        let mut total = 0_u64;
        let mut slash = |hotkey: &Hotkey, amount: &mut Rao| {
            if hotkeys.contains(hotkey) {
                let rest = after_slash(*amount, fraction);
                total = total.saturating_add(amount.get().saturating_sub(rest.get()));
                *amount = rest;
            }
            !amount.is_zero()
        };
        self.state.entering.retain(|(hotkey, _), amount| slash(hotkey, amount));
        self.state.unbonding.retain(|(_, hotkey, _), amount| slash(hotkey, amount));
        total
    }
}

/// An offender in this cut. It is keyed by its latest hotkey.
struct Offender {
    /// The piece of evidence that counts.
    by: ItemId,
    /// The offender's known hotkeys: those named in the evidence, and their successors.
    hotkeys: BTreeSet<Hotkey>,
}

/// `amount * fraction / 65535` rao, rounded down.
fn slashed_part(amount: Rao, fraction: u16) -> u64 {
    epoch::fraction(amount.get(), fraction.into())
}

/// Returns `amount` minus `fraction / 65535` of it. The subtracted part is rounded down.
fn after_slash(amount: Rao, fraction: u16) -> Rao {
    Rao::new(amount.get().saturating_sub(slashed_part(amount, fraction)))
}
