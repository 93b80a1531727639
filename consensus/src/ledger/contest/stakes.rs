//! The stake by which validators' findings are weighed.

use ganglion_types::Uid;

use super::super::external::stake_of;
use super::super::state::State;

/// A committee: that of the ledger, or the copy with which a [`Judge`](super::Judge) looks ahead.
pub(super) trait Stakes {
    /// The stake of a member, and 0 for any other uid.
    fn voting_stake(&self, uid: Uid) -> u64;

    fn total_stake(&self) -> u128;

    /// Whether the members among `uids` have over half of the committee's stake.
    fn is_majority(&self, uids: impl Iterator<Item = Uid>) -> bool {
        let stake = stake_of(uids.map(|uid| self.voting_stake(uid)));
        stake.saturating_mul(2) > self.total_stake()
    }
}

impl Stakes for State {
    fn voting_stake(&self, uid: Uid) -> u64 {
        self.participant(uid)
            .filter(|participant| participant.is_member())
            .map_or(0, |member| member.stake.get())
    }

    fn total_stake(&self) -> u128 {
        self.committee_stake().get().into()
    }
}
