//! Whether enough stake has weights in force for miners to be paid (`docs/spec/ledger.md`,
//! "Emission").

use ganglion_types::extensions::Rules;
use ganglion_types::{Uid, inject};

use super::stake::sum;
use super::state::State;
use super::tracks::TrackState;

impl State {
    /// Whether a uid's weights are recent enough to count in the next epoch.
    #[must_use]
    pub fn is_active(&self, uid: Uid) -> bool {
        let oldest = self.next_epoch().get().saturating_sub(self.hyperparameters().activity_cutoff);
        self.participant(uid).is_some_and(|participant| participant.last_update.get() >= oldest)
    }

    /// Whether a uid's stored vector gives weight to anyone.
    #[must_use]
    pub fn has_weights(&self, uid: Uid) -> bool {
        self.weights(uid).iter().any(|(_, weight)| *weight > 0)
    }
}

/// Whether Yuma runs without weights, because at most half of the stake has any in force.
///
/// Competitions are exempt. Their rounds can outlast `activity_cutoff`, and their leader changes
/// only by a majority anyway.
pub(super) fn lacks_majority(state: &State) -> bool {
    is_minority(state, |uid| state.has_weights(uid))
}

fn is_minority(state: &State, weighs: impl Fn(Uid) -> bool) -> bool {
    if !needs_majority(state) {
        return false;
    }
    let weighing = state
        .participants()
        .filter(|(uid, member)| member.is_member() && state.is_active(*uid) && weighs(*uid));
    sum(weighing.map(|(_, member)| member.stake)).get() <= state.committee_stake().get() / 2
}

/// The members that Yuma takes for inactive, because they have withdrawn while a majority has
/// weights. Their zeros would let any member of a bare majority set the consensus.
pub(super) fn abstainers(state: &State) -> impl Iterator<Item = Uid> {
    let applies = needs_majority(state) && !lacks_majority(state);
    let members = state.participants().filter(move |(_, member)| {
        applies && member.is_member() && member.last_update > member.registered_at
    });
    members.map(|(uid, _)| uid).filter(|uid| !state.has_weights(*uid))
}

impl TrackState<'_> {
    /// Whether a validator's stored vector gives weight to a miner on this track.
    #[must_use]
    pub fn is_weighed_by(self, validator: Uid) -> bool {
        let mut weights = self.state.weights(validator).iter();
        weights.any(|(uid, weight)| *weight > 0 && self.contains(Uid::new(*uid)))
    }

    /// Whether the track's share is burned, because at most half of the stake weighs it.
    #[must_use]
    pub fn lacks_majority(self) -> bool {
        inject!(Bug::TrackMinorityPays, return false);
        is_minority(self.state, |uid| self.is_weighed_by(uid))
    }

    /// Whether a validator is left out of this track's median, like the [`abstainers`].
    pub(super) fn is_skipped_by(self, validator: Uid) -> bool {
        inject!(Bug::TrackMedianShared, return false);
        needs_majority(self.state) && !self.is_weighed_by(validator)
    }
}

fn needs_majority(state: &State) -> bool {
    state.rules() >= Rules::V4 && state.hyperparameters().extensions.competition.is_none()
}

/// Whether a vector withdraws its signer's weights. Older rules need a vacant uid for that.
pub(super) fn is_withdrawal(state: &State, entries: &[(u16, u16)]) -> bool {
    entries.is_empty() && state.rules() >= Rules::V4
}
