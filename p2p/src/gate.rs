//! Connection gating: requires an ed25519 key, rejects banned peers, limits connections per address
//! and relay, and limits how often a peer can make this node redial it.

use std::collections::{HashMap, HashSet};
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
use crate::config::ip_of;
use crate::connections::SETTLED_AFTER;
use crate::faults::Reachable;
use crate::identity;
use crate::partners::{PARTNER_PEERS_MAX, Partners};
use crate::scope::is_public;

/// Maximum number of connections to one peer: two from simultaneous dials, possibly relayed, plus a
/// direct connection or a dial-back. One more is admitted to replace old ones.
pub const CONNECTIONS_PER_PEER: usize = 3;
/// Maximum number of connections from one public address. It allows a site behind one router,
/// but limits an attacker with many keys.
pub const PER_ADDRESS_MAX: usize = 32;
/// Maximum number of pending handshakes from one public address or relay. A source that
/// connects and stays silent blocks only this many, for five seconds.
pub const PENDING_PER_SOURCE_MAX: usize = 8;
/// Maximum number of connections through one relay, which hides their real addresses. Transfer
/// partners and committee members do not count.
pub const PER_RELAY_MAX: usize = 8;
/// Burst limit for dials to an already connected peer. A hole punch needs three and `AutoNAT` one.
pub const REDIAL_BURST: f64 = 6.0;
/// Sustained rate limit for dials to an already connected peer.
pub const REDIAL_PER_SECOND: f64 = 0.1;
/// Maximum number of bans remembered. The ban that ends first is evicted.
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
    #[error("too many transfer partners are connected")]
    Partners,
    #[error("the testnet has cut this node off from the peer")]
    Partition,
}

/// The IP address or relay that a connection comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Origin {
    Ip(IpAddr),
    Relay(PeerId),
}

impl Origin {
    /// Returns the origin of a connection. `local` is given for inbound connections, where only the
    /// local address names the relay.
    fn of(local: Option<&Multiaddr>, remote: &Multiaddr) -> Option<Self> {
        match local.filter(|local| is_circuit(local)).unwrap_or(remote) {
            circuit if is_circuit(circuit) => relay_of(circuit).map(Self::Relay),
            direct => ip_of(direct).map(|ip| Self::Ip(host_prefix(ip))),
        }
    }

    const fn limit(self) -> (usize, Refusal) {
        match self {
            Self::Ip(_) => (PER_ADDRESS_MAX, Refusal::Address),
            Self::Relay(_) => (PER_RELAY_MAX, Refusal::Relay),
        }
    }
}

/// Truncates an IPv6 address to its /64, since one host can use all of that prefix. IPv4 and
/// loopback addresses are unchanged.
fn host_prefix(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V6(ip) if !ip.is_loopback() => {
            Ipv6Addr::from_bits(ip.to_bits() & !u128::from(u64::MAX)).into()
        }
        ip => ip,
    }
}

#[derive(Debug)]
struct ConnectedPeer {
    connections: usize,
    redials: Bucket,
    last_established: Instant,
}

impl ConnectedPeer {
    /// Returns whether the peer is at its limit. One that has changed its address must get past
    /// its dead connections.
    fn is_full(&self, now: Instant) -> bool {
        let is_settled = now.saturating_duration_since(self.last_established) >= SETTLED_AFTER;
        self.connections >= CONNECTIONS_PER_PEER + usize::from(is_settled)
    }
}

/// A behaviour that admits or denies connections and sends no messages.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    /// The IPv4 addresses on which this node listens.
    own_addresses: HashSet<IpAddr>,
    banned: HashMap<PeerId, Instant>,
    /// Inbound handshakes in progress, bounded by `PENDING_INCOMING_MAX`.
    pending: HashMap<ConnectionId, Origin>,
    /// The peer and origin of each established connection.
    connections: HashMap<ConnectionId, (PeerId, Origin)>,
    /// The connected peers, bounded by the connection limit.
    connected: HashMap<PeerId, ConnectedPeer>,
    partners: Partners,
    /// Peers that are admitted even if the partner budget is exhausted.
    pub(crate) preferred: HashSet<PeerId>,
    pub(crate) reachable: Reachable,
}

impl Gate {
    /// Returns whether connections from an origin may have passed this host's own proxy, which
    /// shows many peers at one address. Limits then apply to each peer.
    fn is_local(&self, origin: Origin) -> bool {
        matches!(origin, Origin::Ip(ip) if !is_public(ip) || self.own_addresses.contains(&ip))
    }

    /// Returns, for each peer but the partners, how many such peers share its public address.
    pub(crate) fn colocation(&self) -> HashMap<PeerId, usize> {
        let mut sites: HashMap<Origin, HashSet<PeerId>> = HashMap::new();
        for (peer, origin) in self.connections.values() {
            let is_site = matches!(origin, Origin::Ip(_)) && !self.is_local(*origin);
            if is_site && !self.partners.contains(peer) {
                sites.entry(*origin).or_default().insert(*peer);
            }
        }
        let mut counts = HashMap::new();
        for peers in sites.values() {
            for peer in peers {
                let count = counts.entry(*peer).or_default();
                *count = peers.len().max(*count);
            }
        }
        counts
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

    fn connected_partners(&self) -> impl Iterator<Item = &ConnectedPeer> {
        self.connected
            .iter()
            .filter(|(id, _)| self.partners.contains(id))
            .map(|(_, connected)| connected)
    }

    pub(crate) fn partner_connections(&self) -> usize {
        self.connected_partners().map(|connected| connected.connections).sum()
    }

    /// Checks the connection budget for partners. Outbound dials have spare slots that inbound
    /// connections cannot take.
    fn check_budget(&self, peer: &PeerId, role: Endpoint) -> Result<(), Refusal> {
        let new = self.partners.contains(peer) && !self.connected.contains_key(peer);
        let spare = if role.is_dialer() { 2 * SPARE_CONNECTIONS } else { SPARE_CONNECTIONS };
        if new
            && !self.preferred.contains(peer)
            && self.connected_partners().count() >= PARTNER_PEERS_MAX + spare
        {
            return Err(Refusal::Partners);
        }
        Ok(())
    }

    pub(crate) fn expire_bans(&mut self, now: Instant) {
        self.banned.retain(|_, until| *until > now);
    }

    /// Returns the origin of a connection, or `None` if it is local.
    pub(crate) fn origin(&self, connection: ConnectionId) -> Option<Origin> {
        self.connections
            .get(&connection)
            .map(|(_, origin)| *origin)
            .filter(|origin| !self.is_local(*origin))
    }

    fn check(&self, peer: &PeerId, origin: Option<Origin>, now: Instant) -> Result<(), Refusal> {
        if identity::hotkey_of(peer).is_none() {
            return Err(Refusal::Key);
        }
        if !self.reachable.contains(peer) {
            return Err(Refusal::Partition);
        }
        if self.is_banned(peer, now) {
            return Err(Refusal::Banned);
        }
        if self.connected.get(peer).is_some_and(|connected| connected.is_full(now)) {
            return Err(Refusal::Peer);
        }

        let Some(origin) = origin.filter(|origin| !self.is_local(*origin)) else { return Ok(()) };
        let (limit, refusal) = origin.limit();
        // The per-address limit defends against fabricated keys. Partners are exempt, because they
        // are registered and one site may run many.
        let counts = |id: &PeerId| !self.partners.contains(id) && !self.preferred.contains(id);
        let others = self.connections.values().filter(|(id, other)| *other == origin && counts(id));
        if counts(peer) && others.count() >= limit {
            return Err(refusal);
        }
        Ok(())
    }

    /// Counts a handshake against the limit of its origin until it succeeds or fails.
    fn begin_handshake(
        &mut self,
        connection: ConnectionId,
        origin: Option<Origin>,
    ) -> Result<(), Refusal> {
        let Some(origin) = origin.filter(|origin| !self.is_local(*origin)) else { return Ok(()) };
        let begun = self.pending.values().filter(|other| **other == origin).count();
        if begun >= PENDING_PER_SOURCE_MAX {
            return Err(Refusal::Pending);
        }
        self.pending.insert(connection, origin);
        Ok(())
    }

    /// Limits dials to an already connected peer. Hole punching and `AutoNAT` make such dials, to
    /// addresses that the peer chooses.
    fn check_redial(&mut self, peer: &PeerId, now: Instant) -> Result<(), Refusal> {
        let Some(connected) = self.connected.get_mut(peer) else { return Ok(()) };
        if connected.redials.take(1, now) { Ok(()) } else { Err(Refusal::Redial) }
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
        let connected = self.connected.entry(peer).or_insert_with(|| ConnectedPeer {
            connections: 0,
            redials: Bucket::new(REDIAL_BURST, REDIAL_PER_SECOND, now),
            last_established: now,
        });
        connected.connections += 1;
        connected.last_established = now;
    }

    fn on_closed(&mut self, peer: &PeerId) {
        let Some(connected) = self.connected.get_mut(peer) else { return };
        connected.connections = connected.connections.saturating_sub(1);
        if connected.connections == 0 {
            self.connected.remove(peer);
        }
    }
}

impl NetworkBehaviour for Gate {
    type ConnectionHandler = dummy::ConnectionHandler;
    type ToSwarm = !;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        // A denial causes a `ListenFailure`, which also frees the slot in the global handshake
        // limit.
        self.begin_handshake(connection, Origin::of(Some(local), remote))
            .map_err(ConnectionDenied::new)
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
        _: &[Multiaddr],
        _: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        if let Some(peer) = peer {
            self.check_redial(&peer, Instant::now()).map_err(ConnectionDenied::new)?;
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
            FromSwarm::NewListenAddr(new) if !is_circuit(new.addr) => {
                self.own_addresses.extend(ip_of(new.addr).filter(IpAddr::is_ipv4));
            }
            FromSwarm::ExpiredListenAddr(expired) if !is_circuit(expired.addr) => {
                self.own_addresses.retain(|ip| Some(*ip) != ip_of(expired.addr));
            }
            // Another behaviour may deny a connection that the gate has admitted.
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

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<!, THandlerInEvent<Self>>> {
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
    fn a_peer_at_its_limit_may_open_one_replacement() {
        let now = Instant::now();
        let later = now + SETTLED_AFTER;
        let mut gate = Gate::default();
        for _ in 0..CONNECTIONS_PER_PEER {
            gate.on_established(peer(1), now);
        }
        assert_eq!(gate.check(&peer(1), None, now), Err(Refusal::Peer));
        assert_eq!(gate.check(&peer(1), None, later), Ok(()));
        gate.on_established(peer(1), later);
        assert_eq!(gate.check(&peer(1), None, later + SETTLED_AFTER), Err(Refusal::Peer));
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
        gate.expire_bans(now + Duration::from_secs(9));
        assert!(gate.banned.is_empty());
    }

    #[test]
    fn limits_connections_per_address_except_on_loopback() {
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
    fn peers_behind_the_hosts_own_proxy_are_neither_limited_nor_penalized() {
        for (host, expected) in [("172.17.0.1", 0), ("11.0.0.1", 0), ("11.0.0.2", PER_ADDRESS_MAX)]
        {
            let mut gate = Gate::default();
            gate.own_addresses.insert([11, 0, 0, 1].into());
            let origin = Origin::of(None, &format!("/ip4/{host}/tcp/1").parse().unwrap());
            let admit = |seed: &u8| {
                gate.admit(ConnectionId::new_unchecked(usize::from(*seed)), &peer(*seed), origin)
                    .is_ok()
            };
            assert_eq!((1..=40).filter(admit).count() == 40, expected == 0, "{host}");
            assert_eq!(gate.colocation().get(&peer(1)).copied().unwrap_or(0), expected, "{host}");
        }
    }

    #[test]
    fn partners_are_exempt_from_the_address_limit() {
        let mut gate = Gate::default();
        gate.set_partners(Partners::new([peer(1)].into()));
        let host_prefix = Origin::of(None, &"/ip4/198.51.100.1/tcp/1".parse().unwrap());
        for number in 0..PER_ADDRESS_MAX {
            gate.admit(ConnectionId::new_unchecked(number), &peer(1), host_prefix).unwrap();
            gate.admit(ConnectionId::new_unchecked(1000 + number), &peer(2), host_prefix).unwrap();
        }
        assert_eq!(gate.check(&peer(1), host_prefix, Instant::now()), Ok(()));
        assert_eq!(gate.check(&peer(3), host_prefix, Instant::now()), Err(Refusal::Address));
    }

    #[test]
    fn partner_budget_reserves_slots_for_dials_and_the_committee() {
        let mut gate = Gate::default();
        let ids: Vec<PeerId> = (0..2 * PARTNER_PEERS_MAX).map(|_| PeerId::random()).collect();
        gate.set_partners(Partners::new(ids.iter().copied().collect()));
        for (role, spare) in [(Endpoint::Listener, 1), (Endpoint::Dialer, 2)] {
            for id in &ids {
                if gate.check_budget(id, role).is_ok() {
                    gate.on_established(*id, Instant::now());
                }
            }
            assert_eq!(gate.connected.len(), PARTNER_PEERS_MAX + spare * SPARE_CONNECTIONS);
        }
        let last = ids[ids.len() - 1];
        gate.preferred.insert(last);
        assert_eq!(gate.check_budget(&last, Endpoint::Listener), Ok(()));
        assert_eq!(gate.check_budget(&peer(1), Endpoint::Listener), Ok(()), "not a partner");
    }

    #[test]
    fn limits_pending_handshakes_per_source() {
        let mut gate = Gate::default();
        let mut next = 0;
        let mut begin = |gate: &mut Gate, remote: &str| {
            next += 1;
            let id = ConnectionId::new_unchecked(next);
            let local = "/ip4/192.0.2.1/tcp/1".parse().unwrap();
            let remote = remote.parse().unwrap();
            let begun = gate.handle_pending_inbound_connection(id, &local, &remote);
            begun.map(|()| (id, local, remote))
        };
        let mut handshakes = Vec::new();
        for port in 0..PENDING_PER_SOURCE_MAX {
            handshakes.push(begin(&mut gate, &format!("/ip4/198.51.100.1/tcp/{port}")).unwrap());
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
        // One handshake succeeds and one fails, which frees two slots.
        let (id, local, remote) = handshakes.pop().unwrap();
        gate.handle_established_inbound_connection(id, peer(1), &local, &remote).unwrap();
        let (id, local, remote) = handshakes.pop().unwrap();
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
    fn an_ipv6_prefix_counts_as_one_address() {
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
    fn circuit_counts_against_its_relay_only() {
        let now = Instant::now();
        let mut gate = Gate::default();
        let slot: Multiaddr =
            format!("/ip4/198.51.100.1/tcp/1/p2p/{}/p2p-circuit", peer(1)).parse().unwrap();
        let source: Multiaddr = format!("/p2p/{}", peer(3)).parse().unwrap();
        let inbound = Origin::of(Some(&slot), &source);
        let outbound = Origin::of(None, &slot);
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
    fn redials_are_rate_limited() {
        let now = Instant::now();
        let mut gate = Gate::default();
        assert!((0..100).all(|_| gate.check_redial(&peer(1), now).is_ok()));
        gate.on_established(peer(1), now);
        gate.on_established(peer(1), now);
        let granted =
            (0..100).map(|_| u32::from(gate.check_redial(&peer(1), now).is_ok())).sum::<u32>();
        assert_eq!(granted, 6);
        assert_eq!(gate.check_redial(&peer(1), now), Err(Refusal::Redial));
        let later = now + Duration::from_secs_f64(1.0 / REDIAL_PER_SECOND);
        assert_eq!(gate.check_redial(&peer(1), later), Ok(()));
        assert_eq!(gate.check(&peer(1), None, now), Ok(()));
        gate.on_established(peer(1), now);
        assert_eq!(gate.check(&peer(1), None, now), Err(Refusal::Peer));
        gate.on_closed(&peer(1));
        gate.on_closed(&peer(1));
        assert_eq!(gate.connected.len(), 1);
        gate.on_closed(&peer(1));
        assert!(gate.connected.is_empty());
    }

    #[test]
    fn rejects_keys_other_than_ed25519() {
        let mut bytes = vec![0x12, 0x20];
        bytes.extend([5; 32]);
        let hashed = PeerId::from_bytes(&bytes).unwrap();
        assert_eq!(Gate::default().check(&hashed, None, Instant::now()), Err(Refusal::Key));
    }
}
