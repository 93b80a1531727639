//! Handles connections that open and close, and ping results.

use std::time::Instant;

use libp2p::core::ConnectedPoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{ConnectionId, DialError};
use libp2p::{PeerId, ping};

use crate::config::split_supported;
use crate::handle::{Direction, Event};
use crate::metrics;
use crate::peers::{Link, Peer, STABLE_AFTER, TransportKind};
use crate::service::Service;

impl Service {
    pub(crate) fn on_established(
        &mut self,
        peer: PeerId,
        id: ConnectionId,
        endpoint: &ConnectedPoint,
        now: Instant,
    ) {
        metrics::connection("established");
        let dialer = endpoint.is_dialer();
        let direction = if dialer { Direction::Outbound } else { Direction::Inbound };
        let dialed = dialer.then(|| split_supported(endpoint.get_remote_address())).flatten();
        let dialed = dialed.map(|(base, _)| base);
        let link = Link { id, transport: TransportKind::of(endpoint), since: now, dialed };
        let was_proven = self.peers.get(&peer).is_none_or(Peer::is_proven);
        if self.peers.on_connected(peer, direction, now) {
            self.on_link(peer, link);
            self.on_connected(peer, direction);
            let record = self.peers.get(&peer).and_then(|peer| peer.record.as_ref());
            if let Some(record) = record.filter(|_| !was_proven) {
                self.event_queue.deliver(Event::Record { record: record.item.clone() });
            }
        } else if matches!(endpoint, ConnectedPoint::Dialer { port_use: PortUse::New, .. }) {
            // Only `AutoNAT` dial-backs use a new port. This one has succeeded, so close it.
            self.swarm.close_connection(id);
        } else {
            self.on_second_connection(peer, direction, link, now);
        }
    }

    fn on_connected(&mut self, peer: PeerId, direction: Direction) {
        metrics::peers_connected(self.peers.connected_count());
        if let Some(entry) = self.peers.get(&peer) {
            let hotkey = entry.hotkey;
            self.event_queue.deliver(Event::Connected { peer: hotkey });
        }
        // The request carries this node's record, so only the dialer needs to send one.
        if direction == Direction::Outbound {
            self.request_records(peer);
        }
        self.stale = true;
    }

    /// Handles a further connection of a connected peer.
    ///
    /// Simultaneous dials, dial-backs and upgrades from a relay keep both connections. Any other
    /// inbound connection long after the first means that the peer has restarted. Gossipsub sends
    /// its subscriptions only on a peer's first connection, so both are then closed to force a
    /// reconnect.
    fn on_second_connection(
        &mut self,
        peer: PeerId,
        direction: Direction,
        link: Link,
        now: Instant,
    ) {
        let first = self.peers.get(&peer).and_then(|peer| peer.connected.as_ref());
        let stable =
            first.is_some_and(|first| now.saturating_duration_since(first.since) >= STABLE_AFTER);
        let relayed = link.transport == TransportKind::Relay
            || first.is_some_and(|first| first.direct().is_none());
        let expected = direction == Direction::Outbound || self.nat.is_probed_by(&peer, now);
        self.on_link(peer, link);
        if stable && !relayed && !expected {
            metrics::connection("restarted");
            let _ = self.swarm.disconnect_peer_id(peer);
        }
    }

    pub(crate) fn on_disconnected(&mut self, peer: PeerId, now: Instant) {
        self.remove_served_reservation(&peer);
        // The disconnect may have been reported already, when a request was lost.
        if self.peers.get(&peer).is_none_or(|entry| entry.connected.is_none()) {
            return;
        }
        self.peers.on_disconnected(&peer, now);
        metrics::peers_connected(self.peers.connected_count());
        if let Some(entry) = self.peers.get(&peer) {
            let hotkey = entry.hotkey;
            self.event_queue.deliver(Event::Disconnected { peer: hotkey });
        }
        self.stale = true;
    }

    /// Records the round-trip time, or closes the connection if the ping failed.
    ///
    /// libp2p reports a failure only if it is the second in a row or the peer does not support
    /// ping. The connection is then either dead or impossible to monitor.
    pub(crate) fn on_ping(&mut self, event: &ping::Event) {
        let Ok(rtt) = &event.result else {
            metrics::connection("ping_lost");
            self.swarm.close_connection(event.connection);
            return;
        };
        let entry = self.peers.get_mut(&event.peer).and_then(|peer| peer.connected.as_mut());
        if let Some(connected) = entry {
            connected.rtt = Some(*rtt);
        }
    }
}

pub(crate) fn dial_label(error: &DialError) -> &'static str {
    match error {
        DialError::Denied { .. } => "denied",
        DialError::WrongPeerId { .. } => "wrong_peer",
        DialError::DialPeerConditionFalse(_) => "already_connected",
        _ => "dial_failed",
    }
}
