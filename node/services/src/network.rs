//! The peers and addresses of the network service, as the API reports them.

use std::time::Duration;

use ganglion_p2p as p2p;
use ganglion_types::Hotkey;

/// A peer as the network knows it.
#[derive(Clone, Debug, PartialEq)]
pub struct PeerSeen {
    /// Its hotkey.
    pub hotkey: Hotkey,
    /// Its libp2p peer id.
    pub peer_id: String,
    /// Where it says it can be reached.
    pub addresses: Vec<String>,
    /// Whether there is a connection.
    pub connected: bool,
    /// Whether only through relays.
    pub relayed: bool,
    /// Gossip score, about 0 for a stranger.
    pub score: f64,
    /// Last measured round trip.
    pub rtt: Option<Duration>,
    /// What it says it runs.
    pub agent: Option<String>,
    /// Whether it says that it keeps the items of every epoch.
    pub archive: bool,
}

/// Knows the peers.
pub trait Network: Send + Sync {
    /// All known, connected ones first.
    fn peers(&self) -> Vec<PeerSeen>;
    /// Own libp2p peer id.
    fn peer_id(&self) -> String;
    /// Addresses listened on, and where relays take connections for it, without peer id.
    fn listen(&self) -> Vec<String>;
    /// The addresses that the operator gave to advertise, without peer id.
    fn external(&self) -> Vec<String> {
        Vec::new()
    }
    /// Whether others can connect to this node: `unknown`, `public` or `behind_nat`.
    fn reach(&self) -> &'static str {
        "unknown"
    }
    /// What the network's library counted by itself, in the text format of `OpenMetrics`; empty if it counts nothing.
    fn metrics(&self) -> String {
        String::new()
    }
}

impl Network for p2p::Handle {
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

    fn reach(&self) -> &'static str {
        Self::reach(self).name()
    }

    fn metrics(&self) -> String {
        self.libp2p_metrics()
    }
}
