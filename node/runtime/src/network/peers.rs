//! The peers and addresses of the network service, as the API reports them.

use std::time::Duration;

use ganglion_api::states::Reach;
use ganglion_p2p as p2p;
use ganglion_types::Hotkey;

/// The network layer's information about a peer.
#[derive(Clone, Debug, PartialEq)]
pub struct PeerSeen {
    /// The peer's hotkey.
    pub hotkey: Hotkey,
    /// The peer's libp2p id.
    pub peer_id: String,
    /// The addresses that the peer advertises.
    pub addresses: Vec<String>,
    /// Whether the peer is connected.
    pub connected: bool,
    /// Whether the peer is connected only through circuit relays.
    pub relayed: bool,
    /// The peer's gossip score, about 0 for an unregistered peer.
    pub score: f64,
    /// The last measured round-trip time.
    pub rtt: Option<Duration>,
    /// The agent version that the peer reports.
    pub agent: Option<String>,
    /// Whether the peer claims to be an archive node, which keeps every epoch's items.
    pub archive: bool,
}

/// Read access to the network layer's peers and addresses.
pub trait Network: Send + Sync {
    /// Returns all known peers, connected ones first.
    fn peers(&self) -> Vec<PeerSeen>;
    /// Returns this node's libp2p peer id.
    fn peer_id(&self) -> String;
    /// Returns this node's listen and relay addresses, without the peer id.
    fn listen(&self) -> Vec<String>;
    /// Returns the configured external addresses, without the peer id.
    fn external(&self) -> Vec<String> {
        Vec::new()
    }
    /// Returns the public addresses at which peers have dialed this node back, most trusted first.
    fn confirmed(&self) -> Vec<String> {
        Vec::new()
    }
    /// Returns the participants that are not connected, and cannot be dialed.
    fn unconnectable(&self) -> Vec<Hotkey> {
        Vec::new()
    }
    /// Returns this node's reachability.
    fn reach(&self) -> Reach {
        Reach::Unknown
    }
    /// Returns libp2p's own metrics.
    fn metrics(&self) -> Vec<p2p::Libp2pMetric> {
        Vec::new()
    }
    /// Returns the handle through which old history is fetched. Unsupported.
    fn handle(&self) -> Option<&p2p::Handle> {
        None
    }
}

impl Network for p2p::Handle {
    fn handle(&self) -> Option<&p2p::Handle> {
        Some(self)
    }

    fn peers(&self) -> Vec<PeerSeen> {
        let mut peers: Vec<PeerSeen> = Self::peers(self)
            .into_iter()
            .map(|peer| PeerSeen {
                hotkey: peer.hotkey,
                peer_id: peer.peer_id,
                addresses: peer.addresses,
                connected: peer.connected,
                relayed: peer.relayed,
                score: peer.score,
                rtt: peer.rtt,
                agent: peer.agent,
                archive: peer.archive,
            })
            .collect();
        peers.sort_by_key(|peer| (!peer.connected, peer.hotkey));
        peers
    }

    fn peer_id(&self) -> String {
        self.local_peer_id()
    }

    fn listen(&self) -> Vec<String> {
        self.listen_addresses()
    }

    fn external(&self) -> Vec<String> {
        self.external_addresses()
    }

    fn confirmed(&self) -> Vec<String> {
        self.confirmed_addresses()
    }

    fn unconnectable(&self) -> Vec<Hotkey> {
        self.unconnectable()
    }

    fn reach(&self) -> Reach {
        Reach::named(Self::reach(self).name())
    }

    fn metrics(&self) -> Vec<p2p::Libp2pMetric> {
        self.libp2p_metrics()
    }
}
