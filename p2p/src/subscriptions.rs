//! What a node subscribes to, and what its peers' subscriptions say about them.
//!
//! Besides choosing messages, subscriptions announce which committee members a node is connected
//! to. Gossipsub sends each change to every peer once, and nodes ignore those that they
//! do not know.
//!
//! All connections to a peer take their messages from one queue. With two of them, a change can
//! overtake an earlier one, or be lost when its connection closes. Such a peer gets all
//! subscriptions again.
//!
//! Only subscriptions are repeated, and not their ends. A peer with two connections can miss that a
//! node has left a topic or stopped announcing. It then keeps that subscription, which counts
//! toward its limit, until the node disconnects, or joins and leaves that topic again. After eight
//! such losses, it accepts no new announcement. Changes less than 2 s apart postpone the
//! repetition. Meanwhile a miner may carry needlessly or fail to carry, and a peer may not forward
//! a message, which then waits for anti-entropy.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use libp2p::core::ConnectedPoint;
use libp2p::swarm::behaviour::ConnectionEstablished;
use libp2p::swarm::{FromSwarm, NetworkBehaviour as _};
use libp2p::{Multiaddr, PeerId};

use ganglion_types::Hotkey;

use crate::carriers::Needs;
use crate::identity;
use crate::service::Service;
use crate::topics::{LACKS_MAX, Subscription, Topic};

/// Maximum number of subscriptions of a peer. A node has eight, and the rest is for announcements
/// whose end was lost with a duplicate connection.
pub(crate) const SUBSCRIPTIONS_MAX: usize = 16;
/// A node may name this many missing members, or a third of the committee. One that lacks more
/// announces nothing, and counts as connected to none.
const LACKS_FEW: usize = 8;
/// Wait before subscriptions are repeated, in which the messages under way can arrive.
pub(crate) const REPEAT_AFTER: Duration = Duration::from_secs(2);
/// The topics that a lean miner leaves.
const SKIPPED: [Topic; 3] = [Topic::Outputs, Topic::Weights, Topic::Agreement];

/// Returns the part of a key that names it in an announcement.
fn short_key(hotkey: &Hotkey) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|at| hotkey.as_bytes()[at]))
}

/// The subscriptions of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subscriptions(BTreeSet<Subscription>);

impl Subscriptions {
    pub(crate) const fn none() -> Self {
        Self(BTreeSet::new())
    }

    /// Returns those of a node that lacks connections to the members `lacked`, or announces none.
    pub(crate) fn of(needs: Needs, lacked: Option<&[Hotkey]>) -> Self {
        let Needs { is_lean, lacks_votes, .. } = needs;
        let topics = Topic::ALL.into_iter().filter(|topic| !is_lean || !SKIPPED.contains(topic));
        let mut all: BTreeSet<Subscription> = topics.map(Subscription::Messages).collect();
        if is_lean || lacks_votes {
            all.insert(Subscription::Lists);
        }
        all.extend(
            lacked.map(|lacked| Subscription::Lacks(lacked.iter().map(short_key).collect())),
        );
        Self(all)
    }

    pub(crate) fn set(&mut self, subscription: Subscription, is_subscribed: bool) {
        if is_subscribed {
            // The newest announcement replaces the last, whether or not its end arrives.
            self.0.retain(|old| !(old.is_announcement() && subscription.is_announcement()));
            self.0.insert(subscription);
        } else {
            self.0.remove(&subscription);
        }
    }

    fn has(&self, topic: Topic) -> bool {
        self.0.contains(&Subscription::Messages(topic))
    }

    /// Returns whether the node takes every topic, votes included.
    pub(crate) fn is_full(&self) -> bool {
        Topic::ALL.into_iter().all(|topic| self.has(topic))
    }

    /// Returns whether the node is lean, or was and has not recovered the votes that it skipped.
    pub(crate) fn lacks_votes(&self) -> bool {
        self.0.contains(&Subscription::Lists)
    }

    pub(crate) fn is_direct(&self) -> bool {
        self.0.last() == Some(&Subscription::DIRECT)
    }

    /// Returns whether the node takes all that a full node or a lean miner does.
    pub(crate) fn is_complete(&self) -> bool {
        let is_lean = self.lacks_votes();
        Topic::ALL.into_iter().all(|topic| self.has(topic) || (is_lean && SKIPPED.contains(&topic)))
    }

    /// Returns whether the node says which members it is connected to.
    pub(crate) fn has_announcement(&self) -> bool {
        self.0.last().is_some_and(Subscription::is_announcement)
    }

    /// Returns whether the node announces a connection to a committee member.
    pub(crate) fn reaches(&self, member: &Hotkey) -> bool {
        match self.0.last() {
            Some(Subscription::Lacks(members)) => !members.contains(&short_key(member)),
            _ => false,
        }
    }
}

impl Service {
    pub(crate) fn subscriptions_of(&self, peer: &PeerId) -> Option<&Subscriptions> {
        Some(&self.peers.get(peer)?.connected.as_ref()?.subscriptions)
    }

    /// Returns whether this node is `member`, or exchanges gossip with it.
    pub(crate) fn is_reached(&self, member: &PeerId) -> bool {
        *member == self.peer_id
            || self.subscriptions_of(member).is_some_and(Subscriptions::is_complete)
    }

    /// Brings this node's subscriptions in line with its role and its connections.
    pub(crate) fn update_subscriptions(&mut self) {
        self.expire_distant_members();
        let lacked = self.preferred.iter().filter(|member| !self.is_reached(member));
        let lacked: Vec<Hotkey> = lacked.filter_map(identity::hotkey_of).collect();
        let most = (self.preferred.len() / 3).clamp(LACKS_FEW, LACKS_MAX);
        let lacked =
            (!self.preferred.is_empty() && lacked.len() <= most).then_some(lacked.as_slice());
        let wanted = Subscriptions::of(self.position.needs, lacked);
        if wanted == self.subscriptions {
            return;
        }

        let gossip = &mut self.swarm.behaviour_mut().gossip;
        for new in wanted.0.difference(&self.subscriptions.0) {
            // This cannot fail, because the filter allows every `Subscription`.
            let _ = gossip.subscribe(&self.topics.ident(new));
        }
        for old in self.subscriptions.0.difference(&wanted.0) {
            gossip.unsubscribe(&self.topics.ident(old));
        }
        self.subscriptions = wanted;

        for (_, connected) in self.peers.connected_mut() {
            if connected.links().count() > 1 {
                connected.outdated_since = Some(Instant::now());
            }
        }
    }

    /// Sends all subscriptions again to the peers that may have missed a change.
    pub(crate) fn repeat_subscriptions(&mut self, now: Instant) {
        for (id, connected) in self.peers.connected_mut() {
            if connected.outdated_since.take_if(|since| *since + REPEAT_AFTER <= now).is_none() {
                continue;
            }
            let Some(link) = connected.links().next() else { continue };

            // Gossipsub has no call for this, but does it for a first connection. Leaving and joining
            // a topic would take two messages to every peer, which could be reordered too. The
            // addresses are empty, so that the peer's score gains none.
            let endpoint = ConnectedPoint::Listener {
                local_addr: Multiaddr::empty(),
                send_back_addr: Multiaddr::empty(),
            };
            let first = FromSwarm::ConnectionEstablished(ConnectionEstablished {
                peer_id: *id,
                connection_id: link.id,
                endpoint: &endpoint,
                failed_addresses: &[],
                other_established: 0,
            });
            self.swarm.behaviour_mut().gossip.on_swarm_event(first);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_announces_which_members_it_reaches() {
        let members: Vec<Hotkey> = (0..12).map(|byte| Hotkey::new([byte; 32])).collect();
        for lacked in 0..=members.len() {
            for is_lean in [false, true] {
                let own = Subscriptions::of(
                    Needs { is_lean, ..Needs::default() },
                    Some(&members[..lacked]),
                );
                let reached = members.iter().filter(|member| own.reaches(member)).count();
                assert_eq!(reached, members.len() - lacked);
                assert!(own.is_complete() && own.0.len() <= SUBSCRIPTIONS_MAX);
                assert_eq!(own.is_full(), !is_lean);
            }
        }
        assert!(!Subscriptions::of(Needs::default(), None).reaches(&members[0]));
        assert!(!Subscriptions::none().is_complete());
    }

    #[test]
    fn the_newest_announcement_counts() {
        let member = Hotkey::new([1; 32]);
        let mut peer = Subscriptions::of(Needs::default(), Some(&[member]));
        peer.set(Subscription::DIRECT, true);
        assert!(peer.is_direct() && peer.is_full() && peer.reaches(&member));
        peer.set(Subscription::Lacks([short_key(&member)].into()), false);
        assert!(peer.is_direct());
    }
}
