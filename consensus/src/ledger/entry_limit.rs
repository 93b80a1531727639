//! Keeps a new validator below a third of the committee's stake (`docs/spec/seats.md`).

use std::collections::BTreeSet;

use ganglion_types::{Coldkey, Hotkey, Rao, Uid, inject};

use super::split::split;
use super::stake::{of_hotkey, sum, take};
use super::state::State;

impl State {
    /// The maximum stake that may still enter a uid; `None` if the entry limit does not apply to
    /// it.
    ///
    /// A validator is below a third of the committee's stake while it has less than half of the
    /// other members' stake.
    #[must_use]
    pub fn entry_room(&self, uid: Uid) -> Option<Rao> {
        let is_on = self.hyperparameters().extensions.committee.entry_limit && !self.follows();
        let participant = self.participant(uid)?;
        if !is_on || self.is_founder(uid) {
            return None;
        }

        let members =
            self.committee().into_iter().filter(|other| other.hotkey != participant.hotkey);
        let mut stakes: Vec<Rao> = members.map(|other| other.stake).collect();
        if !participant.is_member() {
            // In a full committee, this validator would replace the smallest member.
            stakes.sort_unstable_by(|a, b| b.cmp(a));
            stakes.truncate(self.hyperparameters().max_validators.saturating_sub(1).into());
        }

        let others = sum(stakes.into_iter()).get();
        inject!(Bug::EntryRoomDoubled, others = others.saturating_mul(2));
        Some(Rao::new((others.saturating_sub(1) / 2).saturating_sub(participant.stake.get())))
    }

    /// The uid's [entry room](Self::entry_room) minus the amounts already queued to enter it.
    #[must_use]
    pub fn unclaimed_entry_room(&self, uid: Uid) -> Option<Rao> {
        let queued = self.entering.range(of_hotkey(self.participant(uid)?.hotkey));
        let queued = sum(queued.map(|(_, amount)| *amount));
        Some(Rao::new(self.entry_room(uid)?.get().saturating_sub(queued.get())))
    }

    /// Refunds the entering amounts that exceed the limit. The owner's amount has precedence, so that
    /// a delegator cannot displace it, and the delegators share the rest.
    pub(super) fn refund_excess(&mut self) {
        let hotkeys: BTreeSet<Hotkey> = self.entering.keys().map(|(hotkey, _)| *hotkey).collect();
        for hotkey in hotkeys {
            let Some(uid) = self.uid_of(&hotkey) else { continue };
            let Some((capacity, participant)) = self.entry_room(uid).zip(self.participant(uid))
            else {
                continue;
            };

            let queued = self.entering.range(of_hotkey(hotkey));
            let (own, delegated): (Vec<_>, Vec<_>) = queued
                .map(|((_, coldkey), amount)| (*coldkey, amount.get()))
                .partition(|(coldkey, _)| *coldkey == participant.coldkey);
            let capacity = self.refund_above(hotkey, &own, capacity.get());
            self.refund_above(hotkey, &delegated, capacity);
        }
    }

    /// Reduces the queued amounts in proportion until they total at most `capacity`, refunds the
    /// excess, and returns the unused part of `capacity`.
    fn refund_above(&mut self, hotkey: Hotkey, queued: &[(Coldkey, u64)], capacity: u64) -> u64 {
        let amounts: Vec<u64> = queued.iter().map(|(_, amount)| *amount).collect();
        let total = amounts.iter().copied().fold(0, u64::saturating_add);
        if total > capacity {
            inject!(Bug::EntryUnlimited, return 0);
            for ((coldkey, amount), kept) in queued.iter().zip(split(capacity, &amounts)) {
                let excess = Rao::new(amount.saturating_sub(kept));
                take(&mut self.entering, &(hotkey, *coldkey), excess);
                self.credit(*coldkey, excess);
            }
        }
        capacity.saturating_sub(total)
    }
}
