//! Former hotkeys (state table 11): those that were rotated out or slashed.
//!
//! Each is remembered for as long as it can be slashed, and a uid changes its hotkey at most once
//! in that time. So there are never more entries than uids plus ended memberships, and an entry
//! leads to its successor in one step.

use ganglion_types::{Epoch, Hotkey, Uid};

use super::state::{State, repeatable_epochs};

/// What became of a hotkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Former {
    /// The hotkey that took its place; `None` if it was slashed.
    pub successor: Option<Hotkey>,
    /// When.
    pub epoch: Epoch,
}

impl State {
    /// A hotkey, and the one that took its place.
    pub(super) fn successors(&self, hotkey: &Hotkey) -> impl Iterator<Item = Hotkey> {
        let successor = self.former.get(hotkey).and_then(|one| one.successor);
        std::iter::once(*hotkey).chain(successor)
    }

    /// The uid that a hotkey holds, or that the one holds which took its place.
    #[must_use]
    pub fn uid_behind(&self, hotkey: &Hotkey) -> Option<Uid> {
        self.successors(hotkey).find_map(|name| self.uid_of(&name))
    }

    /// Former name of [`Self::uid_behind`].
    #[deprecated(note = "renamed to `uid_behind`")]
    #[must_use]
    pub fn seat_behind(&self, hotkey: &Hotkey) -> Option<Uid> {
        self.uid_behind(hotkey)
    }

    /// Whether a hotkey, or the one that took its place, was slashed.
    #[must_use]
    pub fn was_slashed(&self, hotkey: &Hotkey) -> bool {
        let slashed = |name| self.former.get(&name).is_some_and(|one| one.successor.is_none());
        self.successors(hotkey).any(slashed)
    }

    /// The epoch at whose end a former hotkey is forgotten: its last signatures are no evidence any more then, nor does its
    /// registration by work fit a further cut.
    pub(super) fn forgotten(&self, one: &Former) -> Epoch {
        let wait = self.hyperparameters().unbonding_epochs.max(repeatable_epochs());
        Epoch::new(one.epoch.get().saturating_add(wait))
    }

    /// The first epoch in whose cut a former hotkey may take a uid again, as things stand; `None` if
    /// it is none, or was slashed and had to keep its uid.
    #[must_use]
    pub fn former_until(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let former = self.former.get(hotkey).filter(|_| self.uid_of(hotkey).is_none())?;
        Some(self.forgotten(former).next())
    }

    /// The first epoch in whose cut a hotkey may pass on the uid that it took from another one; `None` if none is remembered
    /// that it took its place of.
    pub(super) fn rotates_from(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let before = self.former.values().filter(|one| one.successor == Some(*hotkey));
        before.map(|one| self.forgotten(one).next()).max()
    }
}
