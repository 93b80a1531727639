//! Selects the committee that certifies an epoch.

use ganglion_types::{Digest, Hotkey, Rao, Uid};

use super::state::State;
use crate::certificate::{self, Committee};

/// A committee member and its voting power.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Member {
    /// The key that signs the member's inclusion lists, proposals and votes.
    pub hotkey: Hotkey,
    /// The member's stake, which is its voting power. It is above zero and is never capped.
    pub stake: Rao,
}

/// Computes the `next_committee_root` of a cut: [`Committee::digest`], regardless of the order of
/// `members`.
///
/// Returns zero if they do not form a valid committee, which never happens after an epoch.
#[must_use]
pub fn committee_root(members: &[Member]) -> Digest {
    let members = members
        .iter()
        .map(|member| certificate::Member { hotkey: member.hotkey, stake: member.stake.get() });
    Committee::new(members).map_or(Digest::ZERO, |committee| committee.digest())
}

impl State {
    /// Whether the committee has a member besides `uid`.
    pub(super) fn has_other_member(&self, uid: Uid) -> bool {
        self.participants().any(|(other, participant)| other != uid && participant.is_member())
    }

    /// The permits by uid; false for a vacant one.
    pub(super) fn permits(&self) -> Vec<bool> {
        self.slots.iter().map(|slot| slot.as_ref().is_some_and(|holder| holder.permit)).collect()
    }

    pub(super) fn set_permits(&mut self, permits: impl IntoIterator<Item = bool>) {
        for (slot, permit) in self.slots.iter_mut().zip(permits) {
            if let Some(participant) = slot {
                participant.permit = permit;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_root_binds_members_and_stakes_but_not_their_order() {
        let member = |key, stake| Member { hotkey: Hotkey::new([key; 32]), stake: Rao::new(stake) };
        let root = committee_root(&[member(1, 5), member(2, 6)]);
        assert_eq!(root, committee_root(&[member(2, 6), member(1, 5)]));
        assert_eq!(committee_root(&[]), Digest::ZERO);
        for other in
            [vec![member(1, 5)], vec![member(1, 6), member(2, 5)], vec![member(1, 5), member(3, 6)]]
        {
            assert_ne!(root, committee_root(&other));
        }
    }
}
