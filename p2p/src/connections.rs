//! Handles connections that open and close.

use std::time::{Duration, Instant};

use libp2p::core::ConnectedPoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{ConnectionId, DialError};
use libp2p::{Multiaddr, PeerId};

use crate::config::{ip_of, split_supported};
use crate::handle::{Direction, Event};
use crate::metrics;
use crate::peers::{Connected, Link, Peer, TransportKind};
use crate::scope::is_public;
use crate::service::Service;
use crate::transport::wrong_peer;

/// Age at which no dial from before a connection can still succeed.
pub(crate) const SETTLED_AFTER: Duration = Duration::from_secs(12);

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
        let dialed = if dialer { split_supported(endpoint.get_remote_address()) } else { None };
        let dialed = dialed.map(|(base, _)| base);
        let link = Link { dialed, ..Link::new(id, TransportKind::of(endpoint), now) };
        if !dialer && !endpoint.is_relayed() {
            self.on_dialed_from(endpoint.get_remote_address());
        }

        let is_dial_back =
            matches!(endpoint, ConnectedPoint::Dialer { port_use: PortUse::New, .. })
                && self.connected_mut(&peer).is_some_and(|all| !all.upgrades.contains(&id));
        let was_proven = self.peers.get(&peer).is_none_or(Peer::is_proven);

        if self.peers.on_connected(peer, direction, now) {
            self.on_link(peer, link);
            self.on_connected(peer, direction);
            let record = self.peers.get(&peer).and_then(|peer| peer.record.as_ref());
            if !was_proven && let Some(record) = record {
                self.event_queue.deliver(Event::Record { record: record.item.clone() });
            }
        } else if is_dial_back {
            // This `AutoNAT` dial-back has succeeded, so close it.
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
    /// inbound connection long after the first means that the peer has restarted or has a new
    /// address; see [`Self::on_link_identified`].
    fn on_second_connection(
        &mut self,
        peer: PeerId,
        direction: Direction,
        mut link: Link,
        now: Instant,
    ) {
        let is_sufficient = |old: &Link| {
            let is_upgrade =
                old.transport == TransportKind::Relay && link.transport != TransportKind::Relay;
            !is_upgrade && now.saturating_duration_since(old.since) >= SETTLED_AFTER
        };
        let is_needless =
            self.connected_mut(&peer).is_some_and(|old| old.links().any(is_sufficient));
        let expected = direction == Direction::Outbound || self.nat.is_probed_by(&peer, now);
        link.is_replacement = is_needless && !expected;
        self.on_link(peer, link);
    }

    pub(crate) fn connected_mut(&mut self, peer: &PeerId) -> Option<&mut Connected> {
        self.peers.get_mut(peer)?.connected.as_mut()
    }

    fn on_link(&mut self, peer: PeerId, link: Link) {
        if link.transport == TransportKind::Relay {
            self.dial_policy.set_relayed(peer, true);
        }
        let Link { id, since, .. } = link;
        if let Some(connected) = self.connected_mut(&peer) {
            if connected.links().next().is_some() {
                connected.outdated_since = Some(since);
            }
            connected.add(link);
        }
        self.ping(peer, id, since);
        self.stale = true;
    }

    /// Removes a connection of a peer that has others.
    pub(crate) fn on_link_closed(&mut self, peer: PeerId, id: ConnectionId, now: Instant) {
        let Some(connected) = self.connected_mut(&peer) else { return };
        connected.remove(id);
        connected.outdated_since = Some(now);
        let is_relayed = connected.links().any(|link| link.transport == TransportKind::Relay);
        self.dial_policy.set_relayed(peer, is_relayed);
        self.stale = true;
    }

    /// Records at which address a peer sees this node.
    ///
    /// Gossipsub sends its subscriptions only on a peer's first connection, so a replacement closes
    /// all of them to force a reconnect. This waits for `identify`, because a peer that meant to
    /// dial another node hangs up before that.
    pub(crate) fn on_link_identified(&mut self, peer: PeerId, id: ConnectionId, seen: &Multiaddr) {
        let Some(link) = self.connected_mut(&peer).and_then(|all| all.link_mut(id)) else { return };
        if link.transport != TransportKind::Relay {
            link.observed = ip_of(seen).filter(|ip| is_public(*ip));
        }
        if link.is_replacement {
            metrics::connection("restarted");
            let _ = self.swarm.disconnect_peer_id(peer);
        }
    }

    pub(crate) fn on_disconnected(&mut self, peer: PeerId, now: Instant) {
        self.dial_policy.set_relayed(peer, false);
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
}

pub(crate) fn dial_label(error: &DialError) -> &'static str {
    match error {
        DialError::Denied { .. } => "denied",
        DialError::Transport(all) if all.iter().any(|(_, error)| wrong_peer(error).is_some()) => {
            "wrong_peer"
        }
        DialError::DialPeerConditionFalse(_) => "already_connected",
        _ => "dial_failed",
    }
}
