//! This node's slots (reservations) at relays, through which peers reach it if they cannot dial it.
//!
//! A node holds up to 2 slots (reservations) while it is behind NAT. With `nat = "auto"`, it also
//! holds them at relays on the internet that announce `+slots`, from 7 s after its start, until two
//! peers confirm an IPv4 address that is not in doubt. A host with only IPv6 therefore keeps them.
//!
//! * A node prefers bootnodes and committee members, and then relays that it dialed. Among equals,
//!   it prefers those with addresses in both IP families, and then the nearest.
//! * A relay that refused a slot is asked again after 30 s, or when it has reconnected. A node
//!   behind NAT without a slot dials a bootnode or a former relay every 5 s, whatever its back-off.
//! * A slot ends with its connection and is otherwise granted for a year, because libp2p's relay
//!   can panic when a slot expires during a renewal.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use libp2p::core::transport::ListenerId;
use libp2p::swarm::dial_opts::PeerCondition;
use libp2p::{Multiaddr, PeerId, relay};

use crate::circuit::{circuit_address, is_circuit};
use crate::metrics;
use crate::nat::Reach;
use crate::peers::Peer;
use crate::scope::{is_ipv6, may_be_public};
use crate::service::Service;

/// Maximum number of relays at which a node behind NAT has a reservation.
pub const SLOTS_MAX: usize = 2;
/// Delay before retrying a relay that refused or ended a reservation and is still connected.
pub const SLOT_WAIT: Duration = Duration::from_secs(30);
/// Interval at which a node behind NAT that has no slot dials a bootnode or a former relay.
const SEARCH_INTERVAL: Duration = Duration::from_secs(5);

/// The word in the agent string of nodes whose relays have a slot for every peer. Other relays may
/// have few, which nodes behind NAT need, and a slot cannot be returned.
pub(crate) const MANY_SLOTS: &str = "+slots";

/// How far a relay can be relied on, best first. A stranger can grant slots and refuse circuits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Standing {
    /// A bootnode or a committee member.
    Trusted,
    /// This node has reached it at one of its addresses.
    Dialed,
    /// Its addresses are only its claim.
    Claimed,
}

/// A requested or accepted reservation at a relay.
#[derive(Debug)]
struct Slot {
    relay: PeerId,
    accepted: bool,
    /// The relay's addresses, one per IP family.
    bases: Vec<Multiaddr>,
}

/// This node's state as a relay client.
#[derive(Debug, Default)]
pub(crate) struct Slots {
    /// At most [`SLOTS_MAX`].
    held: HashMap<ListenerId, Slot>,
    /// The earliest retry time for each connected relay that refused or ended a reservation.
    refused: HashMap<PeerId, Instant>,
    next_search: Option<Instant>,
}

impl Slots {
    /// Returns the circuit addresses of the accepted reservations, in a stable order.
    pub(crate) fn circuits(&self) -> Vec<Multiaddr> {
        let mut accepted: Vec<&Slot> = self.accepted().collect();
        accepted.sort_by_key(|slot| slot.relay);
        let circuits = accepted.into_iter().flat_map(|slot| {
            slot.bases.iter().map(|base| circuit_address(base.clone(), slot.relay))
        });
        circuits.collect()
    }

    fn accepted(&self) -> impl Iterator<Item = &Slot> {
        self.held.values().filter(|slot| slot.accepted)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    pub(crate) fn is_slot(&self, listener: ListenerId) -> bool {
        self.held.contains_key(&listener)
    }

    pub(crate) fn is_at(&self, relay: &PeerId) -> bool {
        self.held.values().any(|slot| slot.relay == *relay)
    }
}

/// Returns the addresses of a connected relay that others should dial, IPv4 first. Public ones go
/// before private ones, and among those, the one that this node dialed. The list is empty if the
/// peer is no relay.
fn relay_bases(peer: &Peer) -> Vec<Multiaddr> {
    let connected = peer.connected.as_ref();
    let Some(connected) = connected.filter(|link| link.relays && link.direct().is_some()) else {
        return Vec::new();
    };
    let recorded = peer.record.iter().flat_map(|record| &record.addresses);
    let all = connected.dialed().into_iter().chain(recorded).chain(&peer.hints);
    let mut all: Vec<&Multiaddr> = all.filter(|address| !is_circuit(address)).collect();
    if all.iter().any(|address| may_be_public(address)) {
        all.retain(|address| may_be_public(address));
    }
    let first_of = |ipv6| all.iter().find(|address| is_ipv6(address) == ipv6);
    [false, true].into_iter().filter_map(first_of).map(|address| (*address).clone()).collect()
}

impl Service {
    /// Returns the addresses of a peer that can give this node a slot. A node that is not known to
    /// be behind NAT takes only relays on the internet, and none with few slots.
    fn usable_bases(&self, relay: &PeerId) -> Vec<Multiaddr> {
        let bases = self.peers.get(relay).map_or_default(relay_bases);
        let is_usable = self.nat.reach() == Reach::Behind || self.has_spare_slots(relay);
        if is_usable { bases } else { Vec::new() }
    }

    /// Returns whether a relay announces many slots, and sees this node at a public address.
    fn has_spare_slots(&self, id: &PeerId) -> bool {
        let connected = self.peers.get(id).and_then(|peer| peer.connected.as_ref());
        connected.is_some_and(|connected| {
            connected.announces(MANY_SLOTS) && connected.links().any(|link| link.observed.is_some())
        })
    }

    /// Requests missing reservations and gives up useless ones. Runs once per second.
    pub(crate) fn maintain_slots(&mut self, now: Instant) {
        self.slots.refused.retain(|id, until| {
            *until > now && self.peers.get(id).is_some_and(|peer| peer.connected.is_some())
        });
        let needs_relay = self.nat.needs_relay(now);
        let accepted = self.slots.held.iter().filter(|(_, slot)| slot.accepted);
        let accepted: Vec<_> = accepted.map(|(listener, slot)| (*listener, slot.relay)).collect();
        for (listener, relay) in accepted {
            let bases = if needs_relay { self.usable_bases(&relay) } else { Vec::new() };
            if bases.is_empty() {
                self.release_slot(listener);
            } else if let Some(slot) = self.slots.held.get_mut(&listener) {
                slot.bases = bases;
            }
        }
        if needs_relay {
            self.request_slot(now);
            self.search_relay(now);
        }
    }

    fn release_slot(&mut self, listener: ListenerId) {
        // The slot is removed when the listener reports that it has closed.
        if let Some(slot) = self.slots.held.get_mut(&listener) {
            slot.accepted = false;
        }
        self.swarm.remove_listener(listener);
    }

    /// Ranks a relay, lowest first.
    fn rank(&self, relay: &PeerId, bases: &[Multiaddr]) -> (Standing, bool) {
        let peer = self.peers.get(relay);
        let connected = peer.and_then(|peer| peer.connected.as_ref());
        let standing = if self.preferred.contains(relay) || peer.is_some_and(|peer| peer.bootnode) {
            Standing::Trusted
        } else if connected.is_some_and(|connected| connected.dialed().is_some()) {
            Standing::Dialed
        } else {
            Standing::Claimed
        };
        // Only a relay in both IP families connects a host without IPv4 to one without IPv6.
        (standing, bases.len() == 1)
    }

    /// Requests a reservation from the best relay, and the nearest among equals. One that is better
    /// than both present ones replaces one of them.
    fn request_slot(&mut self, now: Instant) {
        let candidates = self.peers.connected().filter(|(id, _, connected)| {
            connected.relays && !self.slots.is_at(id) && !self.slots.refused.contains_key(id)
        });
        let best = candidates
            .map(|(id, _, connected)| (*id, self.usable_bases(id), connected.rtt))
            .filter(|(_, bases, _)| !bases.is_empty())
            .min_by_key(|(id, bases, rtt)| (self.rank(id, bases), rtt.unwrap_or(Duration::MAX)));
        let Some((relay, bases, _)) = best else { return };

        if self.slots.held.len() >= SLOTS_MAX {
            let rank = self.rank(&relay, &bases);
            let is_worse =
                |slot: &Slot| slot.accepted && self.rank(&slot.relay, &slot.bases) > rank;
            if self.slots.held.values().all(is_worse)
                && let Some(listener) = self.slots.held.keys().next().copied()
            {
                self.release_slot(listener);
            }
            return;
        }

        let address = circuit_address(bases[0].clone(), relay);
        match self.swarm.listen_on(address.clone()) {
            Ok(listener) => {
                tracing::debug!(%address, "requesting a relay reservation");
                self.slots.held.insert(listener, Slot { relay, accepted: false, bases });
            }
            Err(error) => {
                tracing::debug!(%address, %error, "cannot request a relay reservation");
                self.slots.refused.insert(relay, now + SLOT_WAIT);
            }
        }
    }

    /// Dials a possible relay, whatever its back-off and however many peers this node has.
    fn search_relay(&mut self, now: Instant) {
        let is_due = self.slots.next_search.is_none_or(|at| now >= at);
        if !is_due || !self.slots.held.is_empty() || self.nat.reach() != Reach::Behind {
            return;
        }
        self.slots.next_search = Some(now + SEARCH_INTERVAL);
        let gate = &self.swarm.behaviour().gate;
        let candidates: Vec<(&PeerId, &Peer)> = self
            .peers
            .iter()
            .filter(|(_, peer)| peer.bootnode || peer.was_relay)
            .filter(|(_, peer)| peer.connected.is_none() && !peer.is_dialing())
            .filter(|(id, _)| !gate.is_banned(id, now) && !self.outcomes.is_mismatched(id))
            .collect();
        let Some((id, peer)) = fastrand::choice(candidates) else { return };
        let addresses = peer.addresses(self.loopback);
        self.dial_peer(*id, addresses, PeerCondition::DisconnectedAndNotDialing, now);
    }

    /// Handles a reservation that was refused, was released or lost its connection.
    pub(crate) fn on_slot_closed(&mut self, listener: ListenerId) {
        let Some(slot) = self.slots.held.remove(&listener) else { return };
        tracing::info!(relay = %slot.relay, held = slot.accepted, "relay reservation ended");
        // An accepted reservation ends with its connection, and the next may already be open.
        let wait = if slot.accepted { Duration::ZERO } else { SLOT_WAIT };
        self.slots.refused.insert(slot.relay, Instant::now() + wait);
        metrics::slots(self.slots.accepted().count());
        self.update_snapshot();
    }

    pub(crate) fn on_relay_client(&mut self, event: &relay::client::Event) {
        let relay::client::Event::ReservationReqAccepted { relay_peer_id, renewal: false, .. } =
            event
        else {
            return;
        };
        let slot = self.slots.held.values_mut().find(|slot| slot.relay == *relay_peer_id);
        let Some(slot) = slot else { return };
        slot.accepted = true;
        tracing::info!(relay = %relay_peer_id, "reachable through a relay");
        metrics::slots(self.slots.accepted().count());
        self.update_snapshot();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::handle::Direction;
    use crate::identity;
    use crate::peers::{Link, PeerTable, TransportKind};
    use crate::record::tests::record;
    use libp2p::swarm::ConnectionId;

    fn at(host: &str) -> Multiaddr {
        format!("/{host}/tcp/1").parse().unwrap()
    }

    #[test]
    fn advertises_only_accepted_reservations_in_both_families() {
        let mut slots = Slots::default();
        let relay = PeerId::random();
        let bases = vec![at("ip4/11.0.0.1"), at("ip6/2606:4700::1")];
        slots
            .held
            .insert(ListenerId::next(), Slot { relay, accepted: false, bases: bases.clone() });
        assert_eq!(slots.circuits(), []);
        slots.held.values_mut().for_each(|slot| slot.accepted = true);
        let expected: Vec<_> = bases.into_iter().map(|base| circuit_address(base, relay)).collect();
        assert_eq!(slots.circuits(), expected);
    }

    #[test]
    fn a_relay_that_dialed_this_node_is_named_by_its_public_addresses() {
        let now = Instant::now();
        let id = identity::peer_of(&record(1).signer).unwrap();
        let mut table = PeerTable::new();
        let hints = ["ip4/10.0.0.1", "ip6/2606:4700::1", "ip4/11.0.0.1", "ip4/11.0.0.2"].map(at);
        table.hint(id, hints.to_vec(), true, now);
        table.on_connected(id, Direction::Inbound, now);
        let connected = table.get_mut(&id).unwrap().connected.as_mut().unwrap();
        connected.add(Link::new(ConnectionId::new_unchecked(1), TransportKind::Tcp, now));
        connected.relays = true;
        assert_eq!(relay_bases(table.get(&id).unwrap()), [hints[2].clone(), hints[1].clone()]);
    }
}
