//! Finds dead connections with pings, and closes duplicates of live ones.
//!
//! # Several connections to one peer
//!
//! A peer may have 3 connections. A peer that opens another although it has had one for 12 s has
//! restarted or changed its address, unless it replaces a circuit or was asked to dial back. That
//! connection may be its fourth. Once the peer has identified itself on it, all are closed and it
//! connects afresh.
//!
//! Of several direct connections, the oldest is kept that answers a ping sent 12 s after the newest
//! opened. Only one end closes the others: the one with the lower peer id, or the newer release. It
//! waits while a request, a call channel, a relay slot or a circuit may use them.
//!
//! # Intervals and timeouts
//!
//! A node pings every 10 s the committee members, its relays, the peers with a slot at its own
//! relay or with a call under way, and every peer if it is behind NAT. It pings the others every 60
//! s. It closes a connection whose ping is unanswered for 30 s, or fails twice in a row. On Linux,
//! a TCP connection also ends once sent data has gone unacknowledged for 10 s. A request that has
//! neither completed nor failed after 60 s has silently lost its connection. The request then
//! fails, and its peer is treated as disconnected unless it has reconnected since.

use std::time::{Duration, Instant};

use libp2p::swarm::ConnectionId;
use libp2p::{PeerId, ping};

use crate::carriers::SERVES_LEAN;
use crate::connections::SETTLED_AFTER;
use crate::metrics;
use crate::nat::Reach;
use crate::peers::{Connected, Link, TransportKind};
use crate::service::Service;
use crate::ticks::PING_INTERVAL;

/// Interval between pings to a peer on which nothing urgent depends.
const SLOW_INTERVAL: Duration = Duration::from_secs(60);
/// A connection whose ping has been unanswered for this long is closed.
const ANSWER_TIME: Duration = Duration::from_secs(30);

/// The pings on one connection.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pings {
    /// When the ping in flight was sent.
    pub(crate) sent: Option<Instant>,
    /// When the last answered ping was sent.
    answered: Option<Instant>,
    has_failed: bool,
    /// Whether the connection is being closed as a duplicate.
    pub(crate) is_closing: bool,
}

impl Pings {
    /// Returns whether to send a ping in this round of pings.
    fn is_due(&self, is_watched: bool, now: Instant) -> bool {
        let is_old = |at| now.saturating_duration_since(at) + PING_INTERVAL / 2 >= SLOW_INTERVAL;
        self.sent.is_none() && (is_watched || self.has_failed || self.answered.is_none_or(is_old))
    }
}

fn direct_links(connected: &Connected) -> impl Iterator<Item = &Link> {
    connected
        .links()
        .filter(|link| link.transport != TransportKind::Relay && !link.pings.is_closing)
}

/// Marks the duplicates as closing and returns them. One that still answers a ping must not then
/// replace the connection that was kept.
fn take_duplicates(connected: &mut Connected) -> Vec<ConnectionId> {
    let duplicates = duplicates(connected);
    for id in &duplicates {
        if let Some(link) = connected.link_mut(*id) {
            link.pings.is_closing = true;
        }
    }
    duplicates
}

/// Returns the direct connections to close: all but the oldest one that has answered a ping since
/// the newest had settled.
fn duplicates(connected: &Connected) -> Vec<ConnectionId> {
    let Some(newest) = direct_links(connected).nth(1).and(direct_links(connected).last()) else {
        return Vec::new();
    };
    let live = direct_links(connected)
        .find(|link| link.pings.answered >= Some(newest.since + SETTLED_AFTER));
    let Some(kept) = live else { return Vec::new() };
    let others = direct_links(connected).filter(|link| link.id != kept.id && !link.is_replacement);
    others.map(|link| link.id).collect()
}

impl Service {
    pub(crate) fn ping(&mut self, peer: PeerId, id: ConnectionId, now: Instant) {
        if let Some(link) = self.connected_mut(&peer).and_then(|all| all.link_mut(id)) {
            link.pings.sent = Some(now);
            self.swarm.behaviour_mut().ping.ping(peer, id);
        }
    }

    /// Returns whether a dead connection to a peer must be noticed quickly. A node behind NAT loses
    /// all of its connections when its address changes.
    fn is_watched(&self, id: &PeerId, connected: &Connected) -> bool {
        self.preferred.contains(id)
            || self.slots.is_at(id)
            || self.relaying.serves(id)
            || self.nat.reach() == Reach::Behind
            || connected.links().nth(1).is_some()
            || self.has_calls(id)
    }

    /// Closes the connections whose ping is overdue, and sends the pings that are due.
    pub(crate) fn check_liveness(&mut self, now: Instant) {
        let mut dead = Vec::new();
        let mut due = Vec::new();
        // The rounds are `PING_INTERVAL` apart, so half of it absorbs their jitter.
        let is_overdue = |at| now.saturating_duration_since(at) + PING_INTERVAL / 2 >= ANSWER_TIME;
        for (id, _, connected) in self.peers.connected() {
            let is_watched = self.is_watched(id, connected);
            for link in connected.links() {
                if link.pings.sent.is_some_and(is_overdue) {
                    dead.push((*id, link.id));
                } else if link.pings.is_due(is_watched, now) {
                    due.push((*id, link.id));
                }
            }
        }

        for (peer, connection) in dead {
            let event = ping::Event { peer, connection, result: Err(ping::Failure::Timeout) };
            self.recorder.record_ping(&event);
            self.close_dead(connection);
        }
        for (peer, connection) in due {
            self.ping(peer, connection, now);
        }
    }

    /// Pings every connection on which no ping is in flight.
    pub(crate) fn measure_round_trips(&mut self, now: Instant) {
        let mut due = Vec::new();
        for (id, _, connected) in self.peers.connected() {
            let idle = connected.links().filter(|link| link.pings.sent.is_none());
            due.extend(idle.map(|link| (*id, link.id)));
        }
        for (peer, connection) in due {
            self.ping(peer, connection, now);
        }
    }

    fn close_dead(&mut self, connection: ConnectionId) {
        metrics::connection("ping_lost");
        self.swarm.close_connection(connection);
    }

    /// Records the round-trip time. After two failures in a row, the connection is either dead or
    /// impossible to monitor, and is closed.
    pub(crate) fn on_ping(&mut self, event: &ping::Event) {
        let Some(connected) = self.connected_mut(&event.peer) else { return };
        if let Ok(rtt) = event.result {
            connected.rtt = Some(rtt);
        }
        let Some(link) = connected.link_mut(event.connection) else { return };
        let sent = link.pings.sent.take();
        let had_failed = std::mem::replace(&mut link.pings.has_failed, event.result.is_err());
        if event.result.is_ok() {
            link.pings.answered = sent;
            self.close_duplicates(&event.peer);
        } else if had_failed {
            self.close_dead(event.connection);
        } else {
            self.ping(event.peer, event.connection, Instant::now());
        }
    }

    /// Closes the duplicates of a live connection, unless something may depend on them. Only one end
    /// does, since the two could choose differently: the lower id, if it announces `+lean`.
    fn close_duplicates(&mut self, id: &PeerId) {
        let Some(peer) = self.peers.get(id) else { return };
        let Some(connected) = &peer.connected else { return };
        let is_peers_turn = *id < self.peer_id && connected.announces(SERVES_LEAN);
        if duplicates(connected).is_empty() || is_peers_turn || !connected.identified {
            return;
        }

        let may_carry_circuit =
            connected.relays && self.peers.connected().any(|(_, _, other)| is_relayed(other));
        let is_in_use = may_carry_circuit
            || self.slots.is_at(id)
            || self.relaying.serves(id)
            || self.relaying.has_circuits()
            || self.swarm.behaviour().calls.channels.has_channel(&peer.hotkey)
            || self.outbound.has_request_to(id)
            || self.inbound.has_request_from(id)
            || self.responses.is_sending_to(id)
            || self.uploads.is_serving(id);
        if !is_in_use {
            for connection in self.connected_mut(id).map_or_default(take_duplicates) {
                self.swarm.close_connection(connection);
            }
        }
    }
}

fn is_relayed(connected: &Connected) -> bool {
    connected.links().any(|link| link.transport == TransportKind::Relay)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handle::Direction;
    use crate::peers::PeerTable;

    #[test]
    fn other_peers_are_pinged_in_every_sixth_round() {
        let start = Instant::now();
        let rounds = |is_watched| {
            let mut pings = Pings { answered: Some(start), ..Pings::default() };
            let times = (1..=12).map(|round| start + PING_INTERVAL * round);
            let due = times.filter(|now| {
                let is_due = pings.is_due(is_watched, *now);
                pings.answered = if is_due { Some(*now) } else { pings.answered };
                is_due
            });
            due.count()
        };
        assert_eq!([rounds(true), rounds(false)], [12, 2]);
    }

    #[test]
    fn the_oldest_live_direct_connection_is_kept() {
        let now = Instant::now();
        let id = crate::identity::peer_of(&crate::record::tests::record(1).signer).unwrap();
        let mut table = PeerTable::new();
        table.on_connected(id, Direction::Inbound, now);
        let connected = table.get_mut(&id).unwrap().connected.as_mut().unwrap();
        let [circuit, first, second] = [1, 2, 3].map(ConnectionId::new_unchecked);
        connected.add(Link::new(circuit, TransportKind::Relay, now));
        connected.add(Link::new(first, TransportKind::Tcp, now));
        connected.add(Link::new(second, TransportKind::Tcp, now));
        let mut answer = |link, after| {
            connected.link_mut(link).unwrap().pings.answered = Some(now + after);
            take_duplicates(connected)
        };
        assert_eq!(answer(first, Duration::ZERO), [], "that ping may precede a change of address");
        assert_eq!(answer(circuit, SETTLED_AFTER), []);
        assert_eq!(answer(second, SETTLED_AFTER), [first]);
        assert_eq!(answer(first, SETTLED_AFTER), [], "the other one must stay");
    }
}
