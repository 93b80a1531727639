//! Transfer partners: the participants that this node exchanges tasks, answers or votes with. Their connections
//! have a separate budget, in addition to `max_peers`, and are opened before a round needs them.
//!
//! # Connections
//!
//! * Up to 384 partners stay connected. 32 more may connect, and the node may dial 32 beyond those.
//!   Committee members are always admitted.
//! * While the budget is exceeded, idle partners are disconnected once per second: first those that
//!   never transferred anything, then the least recently used, and last those that cannot be dialed
//!   back and committee members. A connection is not idle while a request or call is in flight, or
//!   for 5 s after a `bundle` request.
//! * A node dials its partners ahead of the round, 8 at a time, as far as the budget allows. A
//!   member that is not behind NAT leaves another participant that it has never met 8 s to dial
//!   first. A request to a partner that is not connected dials immediately, regardless of back-off.
//!   If no address is known, the node asks a peer for records within 2 s.
//!
//! A node that is behind NAT, or does not know its reachability, redials a partner after at most 5
//! s. A public node leaves a partner whose record names a relay 8 s to dial first, unless it has a
//! request for that partner. A miner behind NAT therefore keeps a direct connection to every public
//! validator.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use libp2p::swarm::dial_opts::PeerCondition;
use libp2p::{Multiaddr, PeerId};

use ganglion_types::Hotkey;

use crate::nat::Reach;
use crate::peers::Peer;
use crate::service::{GRACE_PERIOD, Service};
use crate::{identity, metrics};

/// Maximum number of partners that stay connected: the largest committee, plus one peer for each
/// outbound work request in flight.
pub const PARTNER_PEERS_MAX: usize = 384;
/// Maximum dial backoff for partners while this node is not known to be public. It is short because
/// the partner may be unable to dial this node.
pub const PARTNER_DIAL_WAIT: Duration = Duration::from_secs(5);
/// Maximum number of concurrent dials to partners, in addition to discovery dials.
const DIALS_MAX: usize = 8;
/// A connection counts as in use for this long after a bundle request, which covers the pause
/// before a retry.
const IN_USE_TIME: Duration = Duration::from_secs(5);
/// Time for which a public node lets a partner with a relay dial first, which spares the relays.
/// The partner may lack this node's IP family.
const RELAYED_HEAD_START: Duration = Duration::from_secs(8);

/// Time for which a member lets another participant that it has just learned of dial first, which
/// that one does at once. Both dials would leave a duplicate connection.
const NEWCOMER_HEAD_START: Duration = Duration::from_secs(8);

/// The current partners, shared by the gate and the peer table.
pub(crate) type Partners = Arc<HashSet<PeerId>>;

/// A connected partner. The fields are in eviction order: the smallest value goes first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    in_use: bool,
    preferred: bool,
    /// Whether the partner has no known direct address to reconnect to.
    undialable: bool,
    last_transfer: Option<Instant>,
    since: Reverse<Instant>,
    id: PeerId,
}

/// Returns the partners to disconnect so that `budget` remain. Partners in use are never chosen.
fn surplus(mut candidates: Vec<Candidate>, budget: usize) -> Vec<PeerId> {
    let excess = candidates.len().saturating_sub(budget);
    candidates.sort_unstable();
    let idle = candidates.into_iter().filter(|candidate| !candidate.in_use);
    idle.take(excess).map(|candidate| candidate.id).collect()
}

/// Returns whether a partner has no connection, and has had its chance to dial first.
fn needs_dial(peer: &Peer, reach: Reach, now: Instant) -> bool {
    let has_head_start = peer.is_behind_relay() && reach == Reach::Public && !peer.bootnode;
    peer.connected.is_none() && (!has_head_start || now >= peer.absent_since + RELAYED_HEAD_START)
}

impl Service {
    pub(crate) fn set_partners(&mut self, hotkeys: &[Hotkey], now: Instant) {
        let ids = hotkeys.iter().filter_map(identity::peer_of).filter(|id| *id != self.peer_id);
        let partners: Partners = Arc::new(ids.collect());
        let before = self.peers.set_partners(Arc::clone(&partners));
        self.swarm.behaviour_mut().gate.set_partners(Arc::clone(&partners));
        for id in partners.symmetric_difference(&before) {
            self.update_exemption(id);
        }
        for id in partners.difference(&before) {
            // Both ends learn of each other at the same moment; the lower id dials first.
            let wait = if self.peer_id > *id { self.dial_delay() } else { Duration::ZERO };
            self.peers.dial_at(id, now + wait);
        }
        self.swarm.behaviour_mut().update_connection_limit(self.max_peers);
    }

    /// Exempts a peer from the total connection limit if and only if it is preferred or a partner.
    pub(crate) fn update_exemption(&mut self, id: &PeerId) {
        let exempt = self.preferred.contains(id) || self.peers.is_partner(id);
        self.swarm.behaviour_mut().exempt(id, exempt);
    }

    /// Notes that a bundle is being exchanged with `id`.
    pub(crate) fn on_transfer(&mut self, id: &PeerId, now: Instant) {
        if let Some(connected) = self.peers.get_mut(id).and_then(|peer| peer.connected.as_mut()) {
            connected.last_transfer = Some(now);
        }
    }

    /// Dials the partners that need a connection, fewest failures first, within the partner budget.
    /// Preferred peers are exempt from the budget.
    pub(crate) fn dial_partners(&mut self, now: Instant) {
        let reach = self.nat.reach();
        self.peers.set_partner_wait((reach != Reach::Public).then_some(PARTNER_DIAL_WAIT));
        let dialing = self.peers.partners().filter(|(_, peer)| peer.is_dialing()).count();
        let connected = self.peers.partners().filter(|(_, peer)| peer.connected.is_some()).count();
        let has_capacity = connected + dialing < PARTNER_PEERS_MAX;

        let gate = &self.swarm.behaviour().gate;
        let can_wait = self.preferred.contains(&self.peer_id) && reach != Reach::Behind;
        let has_head_start = |id: &PeerId, peer: &Peer| {
            let is_new = !peer.is_proven() && now < peer.absent_since + NEWCOMER_HEAD_START;
            can_wait && is_new && !self.preferred.contains(id)
        };
        let mut due: Vec<(u32, PeerId, Vec<Multiaddr>)> = self
            .peers
            .partners()
            .filter(|(_, peer)| peer.is_due(now) && needs_dial(peer, reach, now))
            .filter(|(id, peer)| !has_head_start(id, peer))
            .filter(|(id, _)| has_capacity || self.preferred.contains(id))
            .filter(|(id, _)| !gate.is_banned(id, now))
            .filter_map(|(id, peer)| {
                let addresses = peer.addresses(self.loopback);
                (!addresses.is_empty()).then_some((peer.failures(), *id, addresses))
            })
            .collect();

        due.sort_by_key(|(failures, ..)| *failures);
        for (_, id, addresses) in due.into_iter().take(DIALS_MAX.saturating_sub(dialing)) {
            // Kademlia may be dialing dead addresses of the peer, which must not delay this dial.
            self.dial_peer(id, addresses, PeerCondition::Disconnected, now);
        }
    }

    /// Disconnects idle partners over the budget. A new connection is not counted until its first
    /// transfer or the end of its grace period.
    pub(crate) fn trim_partners(&mut self, now: Instant) {
        let candidates = self.peers.partners().filter_map(|(id, peer)| {
            let connected = peer.connected.as_ref()?;
            if connected.last_transfer.is_none()
                && now.saturating_duration_since(connected.since) <= GRACE_PERIOD
            {
                return None;
            }

            let has_recent_transfer = connected
                .last_transfer
                .is_some_and(|at| now.saturating_duration_since(at) < IN_USE_TIME);
            Some(Candidate {
                in_use: has_recent_transfer
                    || self.outbound.has_request_to(id)
                    || self.inbound.has_request_from(id)
                    || self.uploads.is_serving(id)
                    || self.has_calls(id),
                preferred: self.preferred.contains(id),
                undialable: peer.record.is_none() || peer.is_behind_relay(),
                last_transfer: connected.last_transfer,
                since: Reverse(connected.since),
                id: *id,
            })
        });

        for id in surplus(candidates.collect(), PARTNER_PEERS_MAX) {
            metrics::connection("trimmed");
            let _ = self.swarm.disconnect_peer_id(id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handle::Direction;
    use crate::peers::PeerTable;
    use crate::record::tests::{NOW, SUBNET, record, signed};
    use crate::record::{RecordContext, verify};
    use ganglion_types::PeerRecord;

    #[test]
    fn unused_partners_are_evicted_first_and_those_in_use_never() {
        let now = Instant::now();
        let later = now + Duration::from_secs(1);
        let ids: Vec<PeerId> = (0..7).map(|_| PeerId::random()).collect();
        let idle = |at: usize| Candidate {
            in_use: false,
            preferred: false,
            undialable: false,
            last_transfer: None,
            since: Reverse(now),
            id: ids[at],
        };
        let all = || {
            vec![
                Candidate { in_use: true, ..idle(6) },
                Candidate { preferred: true, ..idle(5) },
                Candidate { undialable: true, ..idle(4) },
                Candidate { last_transfer: Some(later), ..idle(3) },
                Candidate { last_transfer: Some(now), ..idle(2) },
                idle(1),
                Candidate { since: Reverse(later), ..idle(0) },
            ]
        };
        assert!(surplus(all(), 7).is_empty());
        assert_eq!(surplus(all(), 5), ids[..2]);
        assert_eq!(surplus(all(), 0), ids[..6]);
    }

    #[test]
    fn a_partner_behind_nat_may_dial_a_public_node_first() {
        let now = Instant::now();
        let relay = identity::peer_of(&record(9).signer).unwrap();
        let direct = "/ip4/127.0.0.1/tcp/1".to_owned();
        let circuit = format!("{direct}/p2p/{relay}/p2p-circuit");
        for (address, reachable) in [(direct, true), (circuit, false)] {
            let item = signed(PeerRecord { addresses: vec![address], ..record(3) }, 3);
            let context =
                RecordContext { subnet: &SUBNET, now: NOW, stored_seq: None, allow_expired: false };
            let verified = verify(item, &context).unwrap();
            let id = verified.peer;
            let mut table = PeerTable::new();
            table.insert(verified, now).unwrap();
            assert_eq!(needs_dial(table.get(&id).unwrap(), Reach::Public, now), reachable);
            assert!(needs_dial(table.get(&id).unwrap(), Reach::Public, now + RELAYED_HEAD_START));
            assert!(needs_dial(table.get(&id).unwrap(), Reach::Behind, now));
            table.on_connected(id, Direction::Inbound, now);
            assert!(!needs_dial(table.get(&id).unwrap(), Reach::Behind, now));
        }
    }
}
