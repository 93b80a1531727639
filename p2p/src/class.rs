//! Peer classes. Keys cost nothing and uids little, so each class has its own budgets, and a peer
//! with a uid also has a small reserve that no other peer can use.

use std::time::Instant;

use libp2p::PeerId;

use crate::forwarding::author;
use crate::service::Service;
use crate::topics::Topic;

/// The number of classes.
pub(crate) const CLASSES: usize = 3;

/// The group of peers that a peer shares its budgets with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Class {
    /// A peer without a uid.
    Unregistered,
    /// A peer with a uid that is not in the committee.
    Registered,
    /// A committee member.
    Member,
}

impl Class {
    pub(crate) fn has_uid(self) -> bool {
        self != Self::Unregistered
    }
}

impl Service {
    pub(crate) fn class_of(&self, peer: &PeerId) -> Class {
        if self.preferred.contains(peer) {
            Class::Member
        } else if self.registered.contains(peer) || self.peers.is_partner(peer) {
            Class::Registered
        } else {
            Class::Unregistered
        }
    }

    /// Charges a gossiped message to the budget of its sender's class, if it fits.
    pub(crate) fn take_shared(
        &mut self,
        from: &PeerId,
        topic: Topic,
        size: usize,
        now: Instant,
    ) -> bool {
        let class = self.class_of(from);
        // Without a list of participants, there is nobody to keep capacity for.
        (self.registered.is_empty() || self.pending.has_capacity(class, topic))
            && self.pending.take_inflow(class, topic, size, now)
    }

    /// Charges a gossiped message to its sender's reserve, if it fits and names the sender as its
    /// signer. Others could otherwise use up the reserve with messages that the sender forwards.
    pub(crate) fn take_reserve(
        &mut self,
        from: &PeerId,
        topic: Topic,
        bytes: &[u8],
        now: Instant,
    ) -> bool {
        self.class_of(from).has_uid()
            && self.peers.get_mut(from).is_some_and(|peer| {
                author(topic, bytes) == Some(peer.hotkey) && peer.rates.allow_own(bytes.len(), now)
            })
    }
}
