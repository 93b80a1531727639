//! Disconnects the peers beyond `max_peers`.
//!
//! Up to 32 connections beyond `max_peers` are admitted briefly. A node that is over its limit
//! disconnects the peer with the lowest score, and among equal scores the newest, but never one
//! that connected less than 3 s ago. It disconnects one per second, or as many as stay beyond the
//! limit for those 3 s. A new peer of a full node thus receives peer records and then connects
//! elsewhere. That peer does not redial the node for 10 s, doubling up to 5 minutes.
//!
//! A peer with a call under way is disconnected only if all other peers have one or are committee
//! members.

use std::time::Instant;

use libp2p::PeerId;

use crate::metrics;
use crate::peers::Connected;
use crate::service::{GRACE_PERIOD, Service};

/// Why a peer should stay, from the weakest reason to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    None,
    /// It is among the few peers of a miner.
    Chosen,
    /// It has a call under way, or is this node's relay.
    InUse,
    Preferred,
}

#[derive(Debug)]
struct Candidate {
    id: PeerId,
    need: Need,
    score: f64,
    since: Instant,
}

impl Service {
    fn need_of(&self, id: &PeerId, connected: &Connected) -> Need {
        if self.preferred.contains(id) {
            Need::Preferred
        } else if self.has_calls(id) || self.slots.is_at(id) {
            Need::InUse
        } else if self.is_chosen(id, connected) {
            Need::Chosen
        } else {
            Need::None
        }
    }

    /// Disconnects the least needed peers: those with the lowest scores, and the newest among equals.
    pub(crate) fn evict_surplus(&mut self, now: Instant) {
        if self.peers.ordinary().count() <= self.max_peers {
            return;
        }

        let gossip = &self.swarm.behaviour().gossip;
        let mut settled = Vec::new();
        for (id, _, connected) in self.peers.ordinary() {
            if now.duration_since(connected.since) > GRACE_PERIOD {
                settled.push(Candidate {
                    id: *id,
                    need: self.need_of(id, connected),
                    score: gossip.peer_score(id).unwrap_or(0.0),
                    since: connected.since,
                });
            }
        }
        settled.sort_by(|a, b| {
            a.need.cmp(&b.need).then(a.score.total_cmp(&b.score)).then(b.since.cmp(&a.since))
        });

        // Newcomers that leave again must not take many long-standing peers with them.
        let count = settled.len().saturating_sub(self.max_peers).max(1);
        for candidate in settled.into_iter().take(count) {
            metrics::connection("trimmed");
            let _ = self.swarm.disconnect_peer_id(candidate.id);
        }
    }
}
