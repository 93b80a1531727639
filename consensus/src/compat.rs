//! Former names and wrappers that remain for programs written against earlier releases.

use std::collections::BTreeMap;

use ganglion_types::{Epoch, Hotkey, Item, Rao, Uid};

use crate::agreement::Engine;
use crate::agreement::inclusion::{List, stake_received};
use crate::certificate::Committee;
use crate::ledger::{KindCounts, Priority, REVISION_EPOCHS, Revision, State};

/// Former name of [`stake_received`].
#[deprecated(note = "renamed to `stake_received`")]
#[must_use]
pub fn stake_held<'a>(
    committee: &Committee,
    epoch: Epoch,
    lists: impl IntoIterator<Item = &'a List>,
) -> u64 {
    stake_received(committee, epoch, lists)
}

/// Former name of [`Priority`].
#[deprecated(note = "renamed to `Priority`")]
pub type Standing = Priority;

impl Engine {
    /// Former name of [`Self::stake_seen`].
    #[deprecated(note = "renamed to `stake_seen`")]
    #[must_use]
    pub fn stake_heard(&self) -> u64 {
        self.stake_seen()
    }
}

impl State {
    /// Former name of [`Self::uid_behind`].
    #[deprecated(note = "renamed to `uid_behind`")]
    #[must_use]
    pub fn seat_behind(&self, hotkey: &Hotkey) -> Option<Uid> {
        self.uid_behind(hotkey)
    }

    /// Former name of [`Self::priorities`].
    #[deprecated(note = "renamed to `priorities`")]
    #[must_use]
    pub fn standings(&self, at_stake: &BTreeMap<Hotkey, Rao>) -> BTreeMap<Hotkey, Priority> {
        self.priorities(at_stake)
    }
}

impl Revision {
    /// The first epoch in which the revision is no longer pending, assuming no further approvals and
    /// the default voting period.
    #[deprecated(note = "use `State::revision_gone_from`, which knows the subnet's voting period")]
    #[must_use]
    pub fn gone_from(&self) -> Epoch {
        match self.approved_at {
            Some(_) => self.effective,
            None => Epoch::new(self.proposed_at.get().saturating_add(REVISION_EPOCHS)).next(),
        }
    }
}

impl KindCounts {
    /// Former name of [`Self::has_capacity_for`].
    #[deprecated(note = "renamed to `has_capacity_for`")]
    #[must_use]
    pub fn has_room_for(&self, item: &Item) -> bool {
        self.has_capacity_for(item)
    }
}
