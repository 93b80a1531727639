//! Publishes the service's state for its handles, and the gauges that go with it.

use std::collections::HashMap;
use std::sync::Arc;

use libp2p::PeerId;

use ganglion_types::Hotkey;

use crate::handle::{Direction, PeerInfo};
use crate::metrics;
use crate::peers::{Peer, TransportKind};
use crate::service::Service;
use crate::topics::Topic;

impl Service {
    /// Publishes everything, which copies the whole peer table.
    pub(crate) fn update_snapshot(&mut self) {
        self.stale = false;
        metrics::records(self.peers.records_count());
        let renewed = std::mem::take(&mut self.new_records);
        let last = Arc::clone(&self.snapshot.borrow().peers);
        let unchanged = last.iter().filter(|peer| !renewed.contains(&peer.hotkey));
        let unchanged: HashMap<Hotkey, &PeerInfo> =
            unchanged.map(|peer| (peer.hotkey, peer)).collect();

        let mut peers = Vec::new();
        for (id, peer) in self.peers.iter() {
            // The addresses change when a record arrives or expires.
            let last = peer.record.as_ref().and(unchanged.get(&peer.hotkey).copied());
            peers.push(self.peer_info(id, peer, last));
        }
        peers.sort_unstable_by_key(|peer| (!peer.connected, peer.hotkey));
        self.publish_snapshot(Some(peers));
    }

    /// Publishes the values that change without an event, such as scores, and `peers` if the table
    /// has changed.
    pub(crate) fn publish_snapshot(&self, peers: Option<Vec<PeerInfo>>) {
        let gossip = &self.swarm.behaviour().gossip;
        let mut measured = Vec::new();
        for (id, peer, connected) in self.peers.connected() {
            measured.push((peer.hotkey, gossip.peer_score(id).unwrap_or(0.0), connected.rtt));
        }
        let scores: Vec<f64> = measured.iter().map(|(_, score, _)| *score).collect();
        metrics::scores(&scores);
        self.update_gauges();

        let circuits = self.slots.circuits();
        let listen = self.listening.iter().chain(&circuits);
        let listen = Arc::new(listen.map(ToString::to_string).collect());
        let neighbours = self.neighbours();
        let unconnectable = self.unconnectable();

        self.snapshot.send_modify(|snapshot| {
            if let Some(peers) = peers {
                snapshot.peers = Arc::new(peers);
            }
            let peers = Arc::make_mut(&mut snapshot.peers);
            for (hotkey, score, rtt) in measured {
                let found = peers
                    .binary_search_by_key(&(false, hotkey), |peer| (!peer.connected, peer.hotkey));
                if let Ok(at) = found {
                    peers[at].score = score;
                    peers[at].rtt = rtt;
                }
            }

            if *snapshot.neighbours != neighbours {
                snapshot.neighbours = Arc::new(neighbours);
            }
            snapshot.listen = listen;
            snapshot.reach = self.nat.reach();
            snapshot.confirmed =
                self.nat.confirmations.addresses().map(ToString::to_string).collect();
            snapshot.unconnectable = unconnectable;
            snapshot.mismatches = self.outcomes.mismatches();
            snapshot.unreachable = self.outcomes.unreachable();
            snapshot.bootnode_failures = self.outcomes.bootnode_failures();
        });
    }

    /// Updates the gauges for connected peers and mesh sizes.
    fn update_gauges(&self) {
        let gossip = &self.swarm.behaviour().gossip;
        let mut by_transport = [[0; TransportKind::ALL.len()]; 2];
        for (_, _, connected) in self.peers.connected() {
            let inbound = connected.direction == Direction::Inbound;
            let transport = connected.transport();
            if let Some(at) = TransportKind::ALL.iter().position(|other| *other == transport) {
                by_transport[usize::from(inbound)][at] += 1;
            }
        }
        metrics::peers_by_transport(by_transport);
        for topic in Topic::ALL {
            metrics::mesh(topic, gossip.mesh_peers(&self.topics.hash(topic)).count());
        }
    }

    /// Returns a peer's entry, with the texts of `last`, which are slow to format. The score of a
    /// disconnected peer is the one that gossipsub retains, and the others' are filled in later.
    fn peer_info(&self, id: &PeerId, peer: &Peer, last: Option<&PeerInfo>) -> PeerInfo {
        let connected = peer.connected.as_ref();
        let has_left = connected.is_none() && peer.is_proven();
        let score = if has_left { self.swarm.behaviour().gossip.peer_score(id) } else { None };
        PeerInfo {
            hotkey: peer.hotkey,
            peer_id: last.map_or_else(|| id.to_base58(), |last| last.peer_id.clone()),
            addresses: match last {
                Some(last) => last.addresses.clone(),
                None => peer.known_addresses(true).iter().map(ToString::to_string).collect(),
            },
            connected: connected.is_some(),
            direction: connected.map(|connected| connected.direction),
            relayed: connected
                .is_some_and(|connected| connected.transport() == TransportKind::Relay),
            subscribed: connected.is_some_and(|connected| connected.subscriptions.is_complete()),
            score: score.unwrap_or(0.0),
            rtt: connected.and_then(|connected| connected.rtt),
            agent: connected.and_then(|connected| connected.agent.clone()),
            archive: peer.record.as_ref().is_some_and(|known| known.record.archive),
        }
    }
}
