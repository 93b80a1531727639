//! Decides whether this miner must carry votes and answers for a neighbour, and tells the node what
//! its peers take.
//!
//! A lean miner forwards neither. A participant that lacks a member which this miner reaches may
//! need it as a bridge. Anyone can claim that need, so each participant has only a few carriers.
//!
//! Carriers are chosen by the distance between keys, and not on request, because one peer could
//! otherwise ask every miner.
//!
//! # The rule
//!
//! Suppose that a registered peer takes every topic, and is not connected to some member that the
//! miner reaches. The miner becomes that peer's carrier if
//!
//! * it is among the 8 miners with a peer record whose keys are nearest to a validator's by XOR, or
//!   the 3 nearest to a miner's; or
//! * the peer is a member in its mesh of `tasks`, and at least half of its neighbouring miners that
//!   announce `+lean`, and at least one, lack that member.
//!
//! If two members are not connected to each other, only the one with more missing connections to
//! members gets carriers, or both if they miss equally many. A member that is down gets none,
//! because no miner reaches it. No peer can make every miner a carrier: the more miners it connects
//! to, the fewer meet the second condition.

use std::collections::BTreeSet;

use libp2p::PeerId;

use ganglion_types::Hotkey;
use ganglion_types::ids::distance;

use crate::peers::{Connected, Peer};
use crate::service::Service;
use crate::subscriptions::Subscriptions;
use crate::topics::Topic;

/// The word in the agent string of nodes that publish lists to lean miners and answer their requests.
pub(crate) const SERVES_LEAN: &str = "+lean";
/// Number of miners, nearest by key, that carry for a validator.
const VALIDATOR_CARRIERS: usize = 8;
/// The same for a miner.
const MINER_CARRIERS: usize = 3;

/// What the network must know of the ledger and of this node's needs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) miners: BTreeSet<Hotkey>,
    pub(crate) needs: Needs,
}

/// How a node's needs differ from those of a validator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// Whether it takes lists in place of answers, weights and votes.
    pub is_lean: bool,
    /// Whether it is or was lean, and may still lack votes of the open epoch.
    pub lacks_votes: bool,
    /// Whether it needs more peers than a miner usually does, to find old epochs.
    pub is_searching: bool,
}

/// What the connected peers take and offer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// The peers that serve lean miners.
    pub serving: BTreeSet<Hotkey>,
    /// The peers that take every topic.
    pub full: BTreeSet<Hotkey>,
    /// Those among them that have skipped no votes of the open epoch.
    pub witnesses: BTreeSet<Hotkey>,
    /// Whether a peer needs this node to take and forward every topic.
    pub is_carrier: bool,
}

/// Returns the `count` miners whose keys are nearest to `key`.
fn nearest(miners: impl Iterator<Item = Hotkey>, key: &Hotkey, count: usize) -> Vec<Hotkey> {
    let mut miners: Vec<Hotkey> = miners.filter(|miner| miner != key).collect();
    miners.sort_by_cached_key(|miner| distance(miner, key));
    miners.truncate(count);
    miners
}

impl Service {
    pub(crate) fn is_miner(&self) -> bool {
        self.position.miners.contains(&self.hotkey)
    }

    pub(crate) fn neighbours(&self) -> Neighbours {
        let mut neighbours = Neighbours::default();
        for (id, peer, connected) in self.peers.connected() {
            if connected.announces(SERVES_LEAN) {
                neighbours.serving.insert(peer.hotkey);
            }
            if connected.subscriptions.is_full() {
                neighbours.full.insert(peer.hotkey);
                if !connected.subscriptions.lacks_votes() {
                    neighbours.witnesses.insert(peer.hotkey);
                }
                if self.is_miner() && !neighbours.is_carrier {
                    neighbours.is_carrier = self.carries_for(id, peer, connected);
                }
            }
        }
        neighbours
    }

    /// Returns the known members to which a peer announces no connection.
    fn lacked_by(&self, subscriptions: &Subscriptions) -> Vec<&PeerId> {
        let is_lacked = |member: &&PeerId| {
            self.peers.get(member).is_some_and(|member| !subscriptions.reaches(&member.hotkey))
        };
        self.preferred.iter().filter(is_lacked).collect()
    }

    fn carries_for(&self, id: &PeerId, peer: &Peer, connected: &Connected) -> bool {
        if connected.subscriptions.is_direct() {
            return false;
        }
        let lacked = self.lacked_by(&connected.subscriptions);
        // Two members need only the carriers of the one that lacks more. Otherwise one member that
        // is cut off would give carriers to all the others.
        let needs_bridge = |member: &&PeerId| {
            let other = self.subscriptions_of(member).filter(|other| other.is_complete());
            other.is_some_and(|other| {
                !self.preferred.contains(id) || self.lacked_by(other).len() <= lacked.len()
            })
        };
        let mut others = lacked.iter().filter(|member| **member != id);
        if !self.registered.contains(id) || !others.any(needs_bridge) {
            return false;
        }
        self.carriers_of(&peer.hotkey).contains(&self.hotkey) || self.is_rare_link(id, &peer.hotkey)
    }

    /// Returns the miners that carry for a participant which is connected to them and lacks a member.
    pub(crate) fn carriers_of(&self, hotkey: &Hotkey) -> Vec<Hotkey> {
        let miners = &self.position.miners;
        let count = if miners.contains(hotkey) { MINER_CARRIERS } else { VALIDATOR_CARRIERS };
        // A miner without a current record has stopped, and must not take a carrier's place.
        let running = self.peers.iter().filter(|(_, other)| other.record.is_some());
        let running = running.map(|(_, other)| other.hotkey).chain([self.hotkey]);
        nearest(running.filter(|key| miners.contains(key)), hotkey, count)
    }

    /// Returns whether `id` is a member in this node's mesh that at least half of the neighbouring
    /// miners do not reach. The nearest miners may then be among those.
    fn is_rare_link(&self, id: &PeerId, hotkey: &Hotkey) -> bool {
        let tasks = self.topics.hash(Topic::Tasks);
        let mut mesh = self.swarm.behaviour().gossip.mesh_peers(&tasks);
        if !self.preferred.contains(id) || !mesh.any(|peer| peer == id) {
            return false;
        }
        // Only peers that announce this word say which member they lack.
        let connected = self.peers.connected().filter(|(.., link)| link.announces(SERVES_LEAN));
        let miners = connected.filter(|(_, peer, _)| self.position.miners.contains(&peer.hotkey));
        let (reaching, lacking): (Vec<_>, Vec<_>) =
            miners.partition(|(_, _, connected)| connected.subscriptions.reaches(hotkey));
        !lacking.is_empty() && lacking.len() >= reaching.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_miner_is_not_among_its_own_nearest_miners() {
        let key = |byte| Hotkey::new([byte; 32]);
        assert_eq!(nearest((0..240).map(key), &key(7), MINER_CARRIERS), [6, 5, 4].map(key));
    }
}
