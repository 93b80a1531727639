//! Former hotkeys (state table 11): those that were rotated out or slashed.
//!
//! Each is remembered for as long as it can be slashed, and a uid changes its hotkey only a few times
//! in that period, which bounds the table. An entry leads to its current successor in one step.

use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Hotkey, Uid};

use super::stake::add;
use super::state::{State, replay_window_epochs};

/// Under `rules = 2`, the number of former hotkeys at which a uid must wait for another key.
const PREDECESSORS_MAX: usize = 4;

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
        let successor = self.former.get(hotkey).and_then(|former| former.successor);
        std::iter::once(*hotkey).chain(successor)
    }

    /// The uid of `hotkey` or, after a rotation, of its successor.
    #[must_use]
    pub fn uid_behind(&self, hotkey: &Hotkey) -> Option<Uid> {
        self.successors(hotkey).find_map(|name| self.uid_of(&name))
    }

    /// Whether `hotkey` or its successor was slashed.
    #[must_use]
    pub fn was_slashed(&self, hotkey: &Hotkey) -> bool {
        let mut records = self.successors(hotkey).filter_map(|name| self.former.get(&name));
        records.any(|former| former.successor.is_none())
    }

    /// The epoch at whose end a former hotkey's record is removed. By then its last signatures are
    /// too old to be evidence, and its proof-of-work registration can no longer be replayed.
    pub(super) fn retention_end(&self, former: &Former) -> Epoch {
        let wait = self.hyperparameters().unbonding_epochs.max(replay_window_epochs());
        Epoch::new(former.epoch.get().saturating_add(wait))
    }

    /// The first epoch in which a former hotkey may register again, under the current parameters.
    ///
    /// Returns `None` if the hotkey is not a former one, or if it was slashed but still has its
    /// uid.
    #[must_use]
    pub fn former_until(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let former = self.former.get(hotkey)?;
        if self.uid_of(hotkey).is_some() {
            return None;
        }
        Some(self.retention_end(former).next())
    }

    /// The first epoch in which a hotkey may be replaced; `None` if its predecessors do not delay that.
    pub(super) fn earliest_rotation(&self, hotkey: &Hotkey) -> Option<Epoch> {
        let before = self.former.values().filter(|former| former.successor == Some(*hotkey));
        let mut ends: Vec<Epoch> = before.map(|former| self.retention_end(former).next()).collect();
        ends.sort_unstable();
        let limit = if self.rules() >= Rules::V2 { PREDECESSORS_MAX } else { 1 };
        ends.get(ends.len().checked_sub(limit)?).copied()
    }

    /// Makes `to` the successor of the predecessors of `from`, which it replaces. Amounts that unbond
    /// under `from` move along, so that evidence against those predecessors still reaches them.
    pub(super) fn pass_on_liability(&mut self, from: &Hotkey, to: Hotkey) {
        let precedes = |former: &Former| former.successor == Some(*from);
        if self.rules() < Rules::V2 || !self.former.values().any(precedes) {
            return;
        }
        for former in self.former.values_mut().filter(|former| precedes(former)) {
            former.successor = Some(to);
        }
        let moved: Vec<_> = self.unbonding.extract_if(.., |key, _| key.1 == *from).collect();
        for ((release, _, coldkey), amount) in moved {
            add(&mut self.unbonding, (release, to, coldkey), amount);
        }
    }
}
