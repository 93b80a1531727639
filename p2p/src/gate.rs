//! Connection gating: requires an ed25519 key, rejects banned peers, limits connections per address
//! and relay, and limits how often a peer can make this node redial it.

use std::collections::{HashMap, HashSet};
use std::convert::Infallible;
use std::net::{IpAddr, Ipv6Addr};
use std::task::{Context, Poll};
use std::time::Instant;

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
    THandlerOutEvent, ToSwarm, dummy,
};
use libp2p::{Multiaddr, PeerId};

use crate::behaviour::SPARE_CONNECTIONS;
use crate::bucket::Bucket;
use crate::circuit::{is_circuit, relay_of};
use crate::config::{ip_of, is_loopback};
use crate::identity;
use crate::partners::{PARTNER_PEERS_MAX, Partners};

/// Connections of one peer: two that dialed each other at once, through relays if need be, and a direct one after
/// these or a dial back.
pub const CONNECTIONS_PER_PEER: usize = 3;
/// Connections from one address that is not loopback: a site behind one router, not a swarm of keys.
pub const PER_ADDRESS_MAX: usize = 32;
/// Handshakes under way from one address that is not loopback, or through one relay: whoever connects and says nothing
/// keeps these places for five seconds, and no others.
pub const PENDING_PER_SOURCE_MAX: usize = 8;
/// Connections through one relay. Nothing is known of where they come from, and with the relay's own they
/// stay below the ten of one address that gossip tolerates.
pub const PER_RELAY_MAX: usize = 8;
/// Dials to a peer that is connected already, at once: a hole punch takes three, `AutoNAT` one.
pub const REDIAL_BURST: f64 = 6.0;
/// The same in the long run, per second.
pub const REDIAL_PER_SECOND: f64 = 0.1;
/// Bans remembered; the one that ends first makes room.
pub const BANS_MAX: usize = 1024;

/// Why a connection is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("the peer's key is not ed25519")]
    Key,
    #[error("the peer is banned")]
    Banned,
    #[error("the peer is at its limit of {CONNECTIONS_PER_PEER} connections")]
    Peer,
    #[error("the address is at its limit of {PER_ADDRESS_MAX} connections")]
    Address,
    #[error("the relay is at its limit of {PER_RELAY_MAX} connections")]
    Relay,
    #[error("the source is at its limit of {PENDING_PER_SOURCE_MAX} pending handshakes")]
    Pending,
    #[error("redialed too often")]
    Redial,
    #[error("the address is local to this machine")]
    Loopback,
    #[error("too many transfer partners are connected")]
    Partners,
}

/// From where a connection comes, as far as that is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Origin {
    Ip(IpAddr),
    Relay(PeerId),
}

impl Origin {
    /// `local` is where a connection came in; of a relayed one only that tells the relay.
    fn of(local: Option<&Multiaddr>, remote: &Multiaddr) -> Option<Self> {
        match local.filter(|local| is_circuit(local)).unwrap_or(remote) {
            circuit if is_circuit(circuit) => relay_of(circuit).map(Self::Relay),
            direct => ip_of(direct).map(|ip| Self::Ip(site(ip))),
        }
    }

    const fn most(self) -> (usize, Refusal) {
        match self {
            Self::Ip(_) => (PER_ADDRESS_MAX, Refusal::Address),
            Self::Relay(_) => (PER_RELAY_MAX, Refusal::Relay),
        }
    }
}

/// What one host is given: an IPv4 address, or a /64 of IPv6 with as many addresses as it likes.
fn site(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V6(ip) if !ip.is_loopback() => {
            Ipv6Addr::from_bits(ip.to_bits() & !u128::from(u64::MAX)).into()
        }
        ip => ip,
    }
}

/// A peer that is connected.
#[derive(Debug)]
struct Known {
    connections: usize,
    redials: Bucket,
}

/// The gate. It sends nothing itself.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    /// Whether loopback addresses of others mean anything here.
    loopback: bool,
    banned: HashMap<PeerId, Instant>,
    /// Handshakes that others began. Bounded by the limit on these.
    pending: HashMap<ConnectionId, Origin>,
    /// Bounded by the limit on established connections.
    connections: HashMap<ConnectionId, (PeerId, Origin)>,
    /// Bounded by the same.
    known: HashMap<PeerId, Known>,
    partners: Partners,
    /// Admitted even if the budget of partners is used up.
    pub(crate) preferred: HashSet<PeerId>,
}

impl Gate {
    pub(crate) fn new(loopback: bool) -> Self {
        Self { loopback, ..Self::default() }
    }

    pub(crate) fn ban(&mut self, peer: PeerId, until: Instant) {
        if self.banned.len() >= BANS_MAX
            && let Some(first) =
                self.banned.iter().min_by_key(|(_, until)| **until).map(|(p, _)| *p)
        {
            self.banned.remove(&first);
        }
        self.banned.insert(peer, until);
    }

    pub(crate) fn is_banned(&self, peer: &PeerId, now: Instant) -> bool {
        self.banned.get(peer).is_some_and(|until| *until > now)
    }

    pub(crate) fn set_partners(&mut self, partners: Partners) {
        self.partners = partners;
    }

    fn connected_partners(&self) -> impl Iterator<Item = &Known> {
        self.known.iter().filter(|(id, _)| self.partners.contains(id)).map(|(_, known)| known)
    }

    pub(crate) fn partner_connections(&self) -> usize {
        self.connected_partners().map(|known| known.connections).sum()
    }

    /// Checks the budget of partners. Own dials have spare slots that incoming connections cannot take.
    fn check_budget(&self, peer: &PeerId, role: Endpoint) -> Result<(), Refusal> {
        let new = self.partners.contains(peer) && !self.known.contains_key(peer);
        let spare = if role.is_dialer() { 2 * SPARE_CONNECTIONS } else { SPARE_CONNECTIONS };
        let full = || self.connected_partners().count() >= PARTNER_PEERS_MAX + spare;
        if new && !self.preferred.contains(peer) && full() {
            Err(Refusal::Partners)
        } else {
            Ok(())
        }
    }

    pub(crate) fn forget_old(&mut self, now: Instant) {
        self.banned.retain(|_, until| *until > now);
    }

    /// From where a connection comes, if not from this machine.
    pub(crate) fn origin(&self, connection: ConnectionId) -> Option<Origin> {
        self.connections
            .get(&connection)
            .map(|(_, origin)| *origin)
            .filter(|origin| !is_local(*origin))
    }

    fn check(&self, peer: &PeerId, origin: Option<Origin>, now: Instant) -> Result<(), Refusal> {
        if identity::hotkey_of(peer).is_none() {
            return Err(Refusal::Key);
        }
        if self.is_banned(peer, now) {
            return Err(Refusal::Banned);
        }
        if self.known.get(peer).is_some_and(|known| known.connections >= CONNECTIONS_PER_PEER) {
            return Err(Refusal::Peer);
        }
        let Some(origin) = origin.filter(|origin| !is_local(*origin)) else { return Ok(()) };
        let (most, refusal) = origin.most();
        // The limit of an address is against free keys. A partner is registered, and a site may run many.
        let counts =
            |id: &PeerId| matches!(origin, Origin::Relay(_)) || !self.partners.contains(id);
        let others = self.connections.values().filter(|(id, other)| *other == origin && counts(id));
        if counts(peer) && others.count() >= most {
            return Err(refusal);
        }
        Ok(())
    }

    /// Takes a place for a handshake; it is free again when that ends, one way or the other.
    fn begin(&mut self, connection: ConnectionId, origin: Option<Origin>) -> Result<(), Refusal> {
        let Some(origin) = origin.filter(|origin| !is_local(*origin)) else { return Ok(()) };
        let begun = self.pending.values().filter(|other| **other == origin).count();
        if begun >= PENDING_PER_SOURCE_MAX {
            return Err(Refusal::Pending);
        }
        self.pending.insert(connection, origin);
        Ok(())
    }

    /// Whether a connected peer may be dialed once more: by a hole punch or `AutoNAT`, at addresses it chose.
    fn redial(
        &mut self,
        peer: &PeerId,
        addresses: &[Multiaddr],
        now: Instant,
    ) -> Result<(), Refusal> {
        let Some(known) = self.known.get_mut(peer) else { return Ok(()) };
        if !self.loopback && addresses.iter().any(is_loopback) {
            return Err(Refusal::Loopback);
        }
        if known.redials.take(1, now) { Ok(()) } else { Err(Refusal::Redial) }
    }

    fn admit(
        &mut self,
        connection: ConnectionId,
        peer: &PeerId,
        origin: Option<Origin>,
    ) -> Result<dummy::ConnectionHandler, ConnectionDenied> {
        self.check(peer, origin, Instant::now()).map_err(ConnectionDenied::new)?;
        if let Some(origin) = origin {
            self.connections.insert(connection, (*peer, origin));
        }
        Ok(dummy::ConnectionHandler)
    }

    fn on_established(&mut self, peer: PeerId, now: Instant) {
        let redials = || Bucket::new(REDIAL_BURST, REDIAL_PER_SECOND, now);
        let fresh = || Known { connections: 0, redials: redials() };
        self.known.entry(peer).or_insert_with(fresh).connections += 1;
    }

    fn on_closed(&mut self, peer: &PeerId) {
        let Some(known) = self.known.get_mut(peer) else { return };
        known.connections = known.connections.saturating_sub(1);
        if known.connections == 0 {
            self.known.remove(peer);
        }
    }
}

fn is_local(origin: Origin) -> bool {
    matches!(origin, Origin::Ip(ip) if ip.is_loopback())
}

impl NetworkBehaviour for Gate {
    type ConnectionHandler = dummy::ConnectionHandler;
    type ToSwarm = Infallible;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        // What is refused here fails as a listener's connection, and so frees its place in the limit on all.
        self.begin(connection, Origin::of(Some(local), remote)).map_err(ConnectionDenied::new)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.pending.remove(&connection);
        self.check_budget(&peer, Endpoint::Listener).map_err(ConnectionDenied::new)?;
        self.admit(connection, &peer, Origin::of(Some(local), remote))
    }

    fn handle_pending_outbound_connection(
        &mut self,
        _: ConnectionId,
        peer: Option<PeerId>,
        addresses: &[Multiaddr],
        _: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        if let Some(peer) = peer {
            self.redial(&peer, addresses, Instant::now()).map_err(ConnectionDenied::new)?;
        }
        Ok(Vec::new())
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.check_budget(&peer, Endpoint::Dialer).map_err(ConnectionDenied::new)?;
        self.admit(connection, &peer, Origin::of(None, remote))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(established) => {
                self.on_established(established.peer_id, Instant::now());
            }
            FromSwarm::ConnectionClosed(closed) => {
                self.connections.remove(&closed.connection_id);
                self.on_closed(&closed.peer_id);
            }
            // Another behaviour may refuse what this one let in.
            FromSwarm::ListenFailure(failed) => {
                self.pending.remove(&failed.connection_id);
                self.connections.remove(&failed.connection_id);
            }
            FromSwarm::DialFailure(failed) => {
                self.connections.remove(&failed.connection_id);
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(
        &mut self,
        _: PeerId,
        _: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Infallible, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::record;
    use libp2p::swarm::{ListenError, behaviour::ListenFailure};
    use std::time::Duration;

    fn peer(seed: u8) -> PeerId {
        identity::peer_of(&record(seed).signer).unwrap()
    }

    #[test]
    fn a_ban_ends_and_the_table_of_bans_is_bounded() {
        let now = Instant::now();
        let mut gate = Gate::default();
        gate.ban(peer(1), now + Duration::from_secs(5));
        assert_eq!(gate.check(&peer(1), None, now), Err(Refusal::Banned));
        assert_eq!(gate.check(&peer(1), None, now + Duration::from_secs(5)), Ok(()));
        for _ in 0..BANS_MAX + 10 {
            gate.ban(PeerId::random(), now + Duration::from_secs(9));
        }
        assert_eq!(gate.banned.len(), BANS_MAX);
        assert_eq!(gate.check(&peer(1), None, now), Ok(()));
        gate.forget_old(now + Duration::from_secs(9));
        assert!(gate.banned.is_empty());
    }

    #[test]
    fn one_address_gets_so_many_connections_and_loopback_any() {
        let now = Instant::now();
        let mut gate = Gate::default();
        let origin = |text: &str| Origin::of(None, &text.parse().unwrap());
        let public = origin("/ip4/198.51.100.1/tcp/1");
        let local = origin("/ip4/127.0.0.1/tcp/1");
        for number in 0..PER_ADDRESS_MAX {
            gate.admit(ConnectionId::new_unchecked(number), &peer(1), public).unwrap();
            gate.admit(ConnectionId::new_unchecked(1000 + number), &peer(1), local).unwrap();
        }
        assert_eq!(gate.check(&peer(2), public, now), Err(Refusal::Address));
        assert_eq!(gate.check(&peer(2), local, now), Ok(()));
    }

    #[test]
    fn partners_neither_use_nor_need_the_connections_of_their_address() {
        let mut gate = Gate::default();
        gate.set_partners(Partners::new([peer(1)].into()));
        let site = Origin::of(None, &"/ip4/198.51.100.1/tcp/1".parse().unwrap());
        for number in 0..PER_ADDRESS_MAX {
            gate.admit(ConnectionId::new_unchecked(number), &peer(1), site).unwrap();
            gate.admit(ConnectionId::new_unchecked(1000 + number), &peer(2), site).unwrap();
        }
        assert_eq!(gate.check(&peer(1), site, Instant::now()), Ok(()));
        assert_eq!(gate.check(&peer(3), site, Instant::now()), Err(Refusal::Address));
    }

    #[test]
    fn the_budget_of_partners_is_bounded_and_keeps_room_for_own_dials_and_the_committee() {
        let mut gate = Gate::default();
        let ids: Vec<PeerId> = (0..2 * PARTNER_PEERS_MAX).map(|_| PeerId::random()).collect();
        gate.set_partners(Partners::new(ids.iter().copied().collect()));
        for (role, spare) in [(Endpoint::Listener, 1), (Endpoint::Dialer, 2)] {
            for id in &ids {
                if gate.check_budget(id, role).is_ok() {
                    gate.on_established(*id, Instant::now());
                }
            }
            assert_eq!(gate.known.len(), PARTNER_PEERS_MAX + spare * SPARE_CONNECTIONS);
        }
        let last = ids[ids.len() - 1];
        gate.preferred.insert(last);
        assert_eq!(gate.check_budget(&last, Endpoint::Listener), Ok(()));
        assert_eq!(gate.check_budget(&peer(1), Endpoint::Listener), Ok(()), "not a partner");
    }

    #[test]
    fn silent_connections_of_one_source_take_only_so_many_places_until_they_end() {
        let mut gate = Gate::default();
        let mut next = 0;
        let mut begin = |gate: &mut Gate, remote: &str| {
            next += 1;
            let (id, local) = (ConnectionId::new_unchecked(next), "/ip4/192.0.2.1/tcp/1");
            let (local, remote) = (local.parse().unwrap(), remote.parse().unwrap());
            let begun = gate.handle_pending_inbound_connection(id, &local, &remote);
            begun.map(|()| (id, local, remote))
        };
        let mut held = Vec::new();
        for port in 0..PENDING_PER_SOURCE_MAX {
            held.push(begin(&mut gate, &format!("/ip4/198.51.100.1/tcp/{port}")).unwrap());
            begin(&mut gate, &format!("/ip6/2001:db8::{port}/tcp/1")).unwrap();
        }
        assert!(begin(&mut gate, "/ip4/198.51.100.1/tcp/99").is_err());
        assert!(begin(&mut gate, "/ip6/::ffff:198.51.100.1/tcp/99").is_err());
        assert!(begin(&mut gate, "/ip6/2001:db8::ffff:1/tcp/1").is_err(), "the same /64");
        assert!(begin(&mut gate, "/ip6/2001:db8:0:1::1/tcp/1").is_ok());
        assert!(begin(&mut gate, "/ip4/198.51.100.2/tcp/1").is_ok());
        for local in ["/ip4/127.0.0.1/tcp/1", "/ip6/::1/tcp/1", "/ip6/::ffff:127.0.0.1/tcp/1"] {
            assert!((0..99).all(|_| begin(&mut gate, local).is_ok()), "{local}");
        }
        // One becomes a connection, one gives up: two may come.
        let (id, local, remote) = held.pop().unwrap();
        gate.handle_established_inbound_connection(id, peer(1), &local, &remote).unwrap();
        let (id, local, remote) = held.pop().unwrap();
        gate.on_swarm_event(FromSwarm::ListenFailure(ListenFailure {
            local_addr: &local,
            send_back_addr: &remote,
            error: &ListenError::Aborted,
            connection_id: id,
            peer_id: None,
        }));
        assert!(begin(&mut gate, "/ip4/198.51.100.1/tcp/1").is_ok());
        assert!(begin(&mut gate, "/ip4/198.51.100.1/tcp/1").is_ok());
        assert!(begin(&mut gate, "/ip4/198.51.100.1/tcp/1").is_err());
    }

    #[test]
    fn all_addresses_of_a_host_with_ipv6_count_as_one() {
        let mut gate = Gate::default();
        let origin = |host: usize| {
            Origin::of(None, &format!("/ip6/2001:db8::{host:x}/tcp/1").parse().unwrap())
        };
        for number in 0..PER_ADDRESS_MAX {
            gate.admit(ConnectionId::new_unchecked(number), &peer(1), origin(number)).unwrap();
        }
        let one_more = gate.check(&peer(2), origin(PER_ADDRESS_MAX), Instant::now());
        assert_eq!(one_more, Err(Refusal::Address));
    }

    #[test]
    fn a_circuit_counts_to_its_relay_and_to_no_address() {
        let now = Instant::now();
        let mut gate = Gate::default();
        let slot: Multiaddr =
            format!("/ip4/198.51.100.1/tcp/1/p2p/{}/p2p-circuit", peer(1)).parse().unwrap();
        let source: Multiaddr = format!("/p2p/{}", peer(3)).parse().unwrap();
        let (inbound, outbound) = (Origin::of(Some(&slot), &source), Origin::of(None, &slot));
        assert_eq!(inbound, Some(Origin::Relay(peer(1))));
        assert_eq!(inbound, outbound);
        for number in 0..PER_RELAY_MAX {
            gate.admit(ConnectionId::new_unchecked(number), &peer(3), inbound).unwrap();
        }
        assert_eq!(gate.check(&peer(2), outbound, now), Err(Refusal::Relay));
        let relay_itself = Origin::of(None, &"/ip4/198.51.100.1/tcp/1".parse().unwrap());
        assert_eq!(gate.check(&peer(1), relay_itself, now), Ok(()));
    }

    #[test]
    fn a_connected_peer_has_itself_dialed_again_only_so_often_and_never_here() {
        let now = Instant::now();
        let mut gate = Gate::new(false);
        let public: Vec<Multiaddr> = vec!["/ip4/198.51.100.1/tcp/1".parse().unwrap()];
        let local = [public[0].clone(), "/ip4/127.0.0.1/tcp/1".parse().unwrap()];
        assert_eq!(gate.redial(&peer(1), &local, now), Ok(()), "discovery filters its own dials");
        gate.on_established(peer(1), now);
        gate.on_established(peer(1), now);
        assert_eq!(gate.redial(&peer(1), &local, now), Err(Refusal::Loopback));
        let granted = (0..100).filter(|_| gate.redial(&peer(1), &public, now).is_ok()).count();
        assert_eq!(granted, 6);
        assert_eq!(gate.redial(&peer(1), &public, now), Err(Refusal::Redial));
        let later = now + Duration::from_secs_f64(1.0 / REDIAL_PER_SECOND);
        assert_eq!(gate.redial(&peer(1), &public, later), Ok(()));
        assert_eq!(gate.check(&peer(1), None, now), Ok(()));
        gate.on_established(peer(1), now);
        assert_eq!(gate.check(&peer(1), None, now), Err(Refusal::Peer));
        gate.on_closed(&peer(1));
        gate.on_closed(&peer(1));
        assert_eq!(gate.known.len(), 1);
        gate.on_closed(&peer(1));
        assert!(gate.known.is_empty());
    }

    #[test]
    fn other_keys_are_refused() {
        let mut bytes = vec![0x12, 0x20];
        bytes.extend([5; 32]);
        let hashed = PeerId::from_bytes(&bytes).unwrap();
        assert_eq!(Gate::default().check(&hashed, None, Instant::now()), Err(Refusal::Key));
    }
}
