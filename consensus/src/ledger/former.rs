//! Former hotkeys (state table 11): those that were rotated out or slashed.
//!
//! Each is remembered for as long as it can be slashed, and a uid changes its hotkey at most once
//! in that time. The number of entries is therefore at most the number of uids plus ended
//! memberships, and an entry leads to its current successor in one step.

use ganglion_types::{Epoch, Hotkey, Uid};

use super::state::{State, replay_window_epochs};

/// The record of a hotkey that was rotated out or slashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Former {
    /// The hotkey that replaced it; `None` if it was slashed.
    pub successor: Option<Hotkey>,
    /// The epoch of the rotation or slashing.
    pub epoch: Epoch,
}

impl State {
    /// Yields `hotkey`, then the hotkey that replaced it, if any.
    pub(super) fn successors(&self, hotkey: &Hotkey) -> impl Iterator<Item = Hotkey> {
        let successor = self.former.get(hotkey).and_then(|one| one.successor);
        std::iter::once(*hotkey).chain(successor)
    }

    /// The uid of `hotkey` or, after a rotation, of its successor.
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

    /// Whether `hotkey` or its successor was slashed.
    #[must_use]
    pub fn was_slashed(&self, hotkey: &Hotkey) -> bool {
        let slashed = |name| self.former.get(&name).is_some_and(|one| one.successor.is_none());
        self.successors(hotkey).any(slashed)
    }

    /// The epoch at whose end a former hotkey's record is removed. By then its last signatures are
    /// too old to be evidence, and its proof-of-work registration can no longer be replayed.
    pub(super) fn retention_end(&self, one: &Former) -> Epoch {
        let wait = self.hyperparameters().unbonding_epochs.max(replay_window_epochs());
        Epoch::new(one.epoch.get().saturating_add(wait))
    }

    /// The first epoch in which a former hotkey may register again, under the current parameters.
    ///
    /// Returns `None` if the hotkey is not a former one, or if it was slashed but still has its
    /// uid.
    #[must_use]
    pub fn former_until(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let former = self.former.get(hotkey).filter(|_| self.uid_of(hotkey).is_none())?;
        Some(self.retention_end(former).next())
    }

    /// The first epoch in which a hotkey that got its uid by rotation may be rotated itself; `None`
    /// if no predecessor of it is recorded.
    pub(super) fn earliest_rotation(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let before = self.former.values().filter(|one| one.successor == Some(*hotkey));
        before.map(|one| self.retention_end(one).next()).max()
    }
}
