//! NAT traversal: detects that this node is unreachable, reserves slots at relays, and upgrades
//! relayed connections to direct ones.
//!
//! ```text
//! AutoNAT: a peer connects back ── it works ──► public: serves as a relay (`Relay::Auto`)
//!                               └─ it fails ──► behind: slots at two relays, listed in its peer record
//! a peer dials a slot ──► circuit through the relay ──DCUtR: both dial at once──► direct, circuit closed
//! ```

use std::collections::{HashMap, HashSet};
use std::num::NonZeroU32;
use std::time::{Duration, Instant};

use libp2p::core::transport::ListenerId;
use libp2p::swarm::{FromSwarm, NetworkBehaviour as _, NewExternalAddrCandidate};
use libp2p::{Multiaddr, PeerId, autonat, dcutr, relay};

use crate::circuit::circuit_address;
use crate::config::{Nat, Relay, remote_addresses};
use crate::metrics;
use crate::peers::{Link, TransportKind};
use crate::request::TIMEOUT;
use crate::service::Service;

/// Maximum number of relays at which a node behind NAT has a reservation.
pub const SLOTS_MAX: usize = 2;
/// Delay before retrying a relay that refused or ended a reservation.
pub const SLOT_WAIT: Duration = Duration::from_secs(30);
/// Maximum number of reservations that one relay grants.
pub const RESERVATIONS_MAX: usize = 64;
/// Burst limit for one peer's reservation requests. It refills by one per minute.
pub const RESERVATIONS_BURST: u32 = 4;
/// Maximum number of circuits through one relay. Each uses a stream on two connections.
pub const CIRCUITS_MAX: usize = 24;
/// Burst limit for one peer's circuit requests. It refills by one every two minutes.
pub const CIRCUITS_BURST: u32 = 8;
/// Maximum number of concurrent circuits with the same peer at either end.
pub const CIRCUITS_PEER_MAX: usize = 8;
/// Maximum lifetime of a circuit. Peers that still need it must dial again.
pub const CIRCUIT_TIME: Duration = Duration::from_secs(600);
/// Maximum bytes through one circuit in both directions together, enough for a few large responses.
/// At one new circuit every two minutes, a peer can sustain 140 KiB/s.
pub const CIRCUIT_BYTES: u64 = 16 * 1024 * 1024;
/// Maximum number of `AutoNAT` dial-backs per minute for all peers.
pub const PROBES_MAX: usize = 30;
/// Maximum number of `AutoNAT` dial-backs per minute for one peer.
pub const PROBES_PEER_MAX: usize = 2;
/// Lifetime of a reservation, long enough never to expire. It ends with its connection instead,
/// which pings monitor. libp2p's relay panics if a reservation expires while a renewal response is
/// being written, and a peer can cause that by not reading.
const RESERVATION_TIME: Duration = Duration::from_secs(365 * 24 * 60 * 60);
/// Delay before the first `AutoNAT` probe, so that peers can connect first.
const FIRST_PROBE_DELAY: Duration = Duration::from_secs(5);
/// Interval between `AutoNAT` probes until three results agree.
const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// Interval between `AutoNAT` probes once three results agree.
const PROBE_REFRESH_INTERVAL: Duration = Duration::from_secs(15 * 60);
/// Time allowed for both ends to establish a direct connection before their circuits are closed.
const CIRCUIT_CLOSE_DELAY: Duration = Duration::from_secs(1);
/// Timeout for a peer's dial-back.
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);

/// Whether peers can dial this node directly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reach {
    /// No probe has completed yet, or the subnet is on a private network, where it does not matter.
    #[default]
    Unknown,
    /// Peers can dial this node directly.
    Public,
    /// The node is behind NAT, so peers need a relay to reach it.
    Behind,
}

impl Reach {
    /// All reachability states.
    pub const ALL: [Self; 3] = [Self::Unknown, Self::Public, Self::Behind];

    /// Returns the name used in metric labels and status output.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Public => "public",
            Self::Behind => "behind_nat",
        }
    }
}

/// A requested or accepted reservation at a relay.
#[derive(Debug)]
struct Reservation {
    relay: PeerId,
    address: Multiaddr,
    accepted: bool,
}

/// This node's reachability, and its state as a relay client and server.
#[derive(Debug)]
pub(crate) struct State {
    reach: Reach,
    relay: Relay,
    /// This node's reservations, at most `SLOTS_MAX`.
    reservations: HashMap<ListenerId, Reservation>,
    /// The earliest retry time for each relay that refused or ended a reservation. Bounded by the
    /// number of connected peers.
    refused: HashMap<PeerId, Instant>,
    /// The peer that was last asked to dial back, and when.
    probed: Option<(PeerId, Instant)>,
    /// Peers with a reservation at this node, at most `RESERVATIONS_MAX`.
    served: HashSet<PeerId>,
    circuits: usize,
}

impl State {
    pub(crate) fn new(nat: Nat, relay: Relay) -> Self {
        let reach = match nat {
            Nat::Auto => Reach::Unknown,
            Nat::Behind => Reach::Behind,
            Nat::None => Reach::Public,
        };
        Self {
            reach,
            relay,
            reservations: HashMap::new(),
            refused: HashMap::new(),
            probed: None,
            served: HashSet::new(),
            circuits: 0,
        }
    }

    pub(crate) const fn reach(&self) -> Reach {
        self.reach
    }

    /// Returns the circuit addresses of the accepted reservations.
    pub(crate) fn circuits(&self) -> impl Iterator<Item = &Multiaddr> {
        self.reservations
            .values()
            .filter(|reservation| reservation.accepted)
            .map(|reservation| &reservation.address)
    }

    /// Marks the reservation at `relay` as accepted. Returns false if none was requested.
    fn mark_accepted(&mut self, relay: PeerId) -> bool {
        let reservation =
            self.reservations.values_mut().find(|reservation| reservation.relay == relay);
        reservation.map(|reservation| reservation.accepted = true).is_some()
    }

    pub(crate) fn is_reservation(&self, listener: ListenerId) -> bool {
        self.reservations.contains_key(&listener)
    }

    /// Returns whether a new connection from `peer` may be a dial-back that this node requested.
    pub(crate) fn is_probed_by(&self, peer: &PeerId, now: Instant) -> bool {
        self.probed.is_some_and(|(probed_peer, at)| {
            probed_peer == *peer && now.saturating_duration_since(at) < PROBE_TIMEOUT
        })
    }

    const fn should_relay(&self, external: bool) -> bool {
        match (self.relay, self.reach) {
            (Relay::On, _) | (Relay::Auto, Reach::Public) => true,
            (Relay::Auto, Reach::Unknown) => external,
            (Relay::Off, _) | (Relay::Auto, Reach::Behind) => false,
        }
    }
}

/// Returns the relay's limits. libp2p allows one more than its per-peer limits, so those are set
/// one lower.
pub(crate) fn relay_config() -> relay::Config {
    relay::Config {
        max_reservations: RESERVATIONS_MAX,
        max_reservations_per_peer: 1,
        reservation_duration: RESERVATION_TIME,
        reservation_rate_limiters: Vec::new(),
        max_circuits: CIRCUITS_MAX,
        max_circuits_per_peer: CIRCUITS_PEER_MAX - 1,
        max_circuit_duration: CIRCUIT_TIME,
        max_circuit_bytes: CIRCUIT_BYTES,
        circuit_src_rate_limiters: Vec::new(),
    }
    .reservation_rate_per_peer(non_zero(RESERVATIONS_BURST), Duration::from_secs(60))
    .circuit_src_per_peer(non_zero(CIRCUITS_BURST), Duration::from_secs(120))
}

const fn non_zero(burst: u32) -> NonZeroU32 {
    NonZeroU32::MIN.saturating_add(burst.saturating_sub(1))
}

/// Returns the `AutoNAT` configuration. The node always serves dial-backs, and requests them if
/// `probes` is set. Without `loopback`, only public addresses count, because a dial from behind the
/// same router proves nothing.
pub(crate) fn probe_config(probes: bool, loopback: bool) -> autonat::Config {
    autonat::Config {
        timeout: PROBE_TIMEOUT,
        boot_delay: FIRST_PROBE_DELAY,
        retry_interval: PROBE_INTERVAL,
        refresh_interval: PROBE_REFRESH_INTERVAL,
        throttle_server_period: PROBE_INTERVAL,
        use_connected: probes,
        confidence_max: 2,
        max_peer_addresses: 2,
        throttle_clients_global_max: PROBES_MAX,
        throttle_clients_peer_max: PROBES_PEER_MAX,
        throttle_clients_period: Duration::from_secs(60),
        only_global_ips: !loopback,
    }
}

impl Service {
    /// Applies the configured external addresses and reachability at startup.
    pub(crate) fn init_nat(&mut self) {
        for address in self.external.clone() {
            self.swarm.behaviour_mut().autonat.inner_mut().probe_address(address);
        }
        self.apply_reach();
    }

    /// Requests missing reservations and closes redundant circuits. Runs once per second.
    pub(crate) fn maintain_circuits(&mut self, now: Instant) {
        self.nat.refused.retain(|_, until| *until > now);
        if self.nat.reach == Reach::Behind && self.nat.reservations.len() < SLOTS_MAX {
            self.request_reservation();
        }
        self.close_redundant_circuits(now);
    }

    /// Requests a reservation from the relay with the lowest round-trip time. Only relays that this
    /// node dialed qualify, because their addresses are known to work.
    fn request_reservation(&mut self) {
        let is_reserved = |id: &PeerId| {
            self.nat.reservations.values().any(|reservation| reservation.relay == *id)
        };
        let nearest = self
            .peers
            .connected()
            .filter(|(id, _, connected)| {
                connected.relays && !is_reserved(id) && !self.nat.refused.contains_key(id)
            })
            .filter_map(|(id, _, connected)| {
                Some((connected.rtt.unwrap_or(Duration::MAX), *id, connected.dialed()?.clone()))
            })
            .min();
        let Some((_, relay, base)) = nearest else { return };
        let address = circuit_address(base, relay);
        match self.swarm.listen_on(address.clone()) {
            Ok(listener) => {
                tracing::debug!(%address, "requesting a relay reservation");
                self.nat
                    .reservations
                    .insert(listener, Reservation { relay, address, accepted: false });
            }
            Err(error) => {
                tracing::debug!(%address, %error, "cannot request a relay reservation");
                self.nat.refused.insert(relay, Instant::now() + SLOT_WAIT);
            }
        }
    }

    /// Closes the circuits to peers that have a direct connection, once their requests have
    /// finished or timed out.
    fn close_redundant_circuits(&mut self, now: Instant) {
        let mut redundant = Vec::new();
        for (id, _, connected) in self.peers.connected() {
            let Some(direct) = connected.direct() else { continue };
            let age = now.saturating_duration_since(direct.since);
            let busy = self.outbound.has_request_to(id) || self.inbound.has_request_from(id);
            if age < CIRCUIT_CLOSE_DELAY || (busy && age < TIMEOUT) {
                continue;
            }
            redundant.extend(
                connected
                    .links()
                    .filter(|link| link.transport == TransportKind::Relay)
                    .map(|link| link.id),
            );
        }
        for connection in redundant {
            self.swarm.close_connection(connection);
        }
    }

    /// Handles a reservation that was refused or lost its connection.
    pub(crate) fn on_reservation_closed(&mut self, listener: ListenerId) {
        let Some(reservation) = self.nat.reservations.remove(&listener) else { return };
        tracing::info!(address = %reservation.address, held = reservation.accepted, "relay reservation ended");
        self.nat.refused.insert(reservation.relay, Instant::now() + SLOT_WAIT);
        metrics::slots(self.nat.circuits().count());
        self.update_snapshot();
    }

    pub(crate) fn on_relay_client(&mut self, event: &relay::client::Event) {
        let relay::client::Event::ReservationReqAccepted { relay_peer_id, renewal, .. } = event
        else {
            return;
        };
        if !renewal && self.nat.mark_accepted(*relay_peer_id) {
            tracing::info!(relay = %relay_peer_id, "reachable through a relay");
            metrics::slots(self.nat.circuits().count());
            self.update_snapshot();
        }
    }

    pub(crate) fn on_autonat(&mut self, event: autonat::Event, now: Instant) {
        match event {
            autonat::Event::OutboundProbe(autonat::OutboundProbeEvent::Request {
                peer, ..
            }) => self.nat.probed = Some((peer, now)),
            autonat::Event::StatusChanged { new, .. } => {
                self.nat.reach = match new {
                    autonat::NatStatus::Public(_) => Reach::Public,
                    autonat::NatStatus::Private => Reach::Behind,
                    autonat::NatStatus::Unknown => Reach::Unknown,
                };
                tracing::info!(reach = self.nat.reach.name(), "reachability changed");
                self.apply_reach();
                self.update_snapshot();
            }
            autonat::Event::OutboundProbe(_) | autonat::Event::InboundProbe(_) => {}
        }
    }

    fn apply_reach(&mut self) {
        metrics::reach(self.nat.reach);
        let should_relay = self.nat.should_relay(!self.external.is_empty());
        let status = if should_relay { relay::Status::Enable } else { relay::Status::Disable };
        self.swarm.behaviour_mut().relay.inner_mut().set_status(Some(status));
    }

    pub(crate) fn on_relay(&mut self, event: &relay::Event) {
        match event {
            relay::Event::ReservationReqAccepted { src_peer_id, .. } => {
                self.nat.served.insert(*src_peer_id);
                metrics::relay_request("reservation", "accepted");
            }
            relay::Event::ReservationReqDenied { .. } => {
                metrics::relay_request("reservation", "denied");
            }
            relay::Event::CircuitReqAccepted { .. } => {
                self.nat.circuits += 1;
                metrics::relay_request("circuit", "accepted");
            }
            relay::Event::CircuitReqDenied { .. } => metrics::relay_request("circuit", "denied"),
            relay::Event::CircuitClosed { .. } => {
                self.nat.circuits = self.nat.circuits.saturating_sub(1);
            }
            // libp2p also reports closed reservations for connections that never had one, so
            // `Self::remove_served_reservation` tracks that instead.
            _ => {}
        }
        metrics::relaying(self.nat.served.len(), self.nat.circuits);
    }

    /// Removes the reservation of a disconnected peer.
    pub(crate) fn remove_served_reservation(&mut self, peer: &PeerId) {
        if self.nat.served.remove(peer) {
            metrics::relaying(self.nat.served.len(), self.nat.circuits);
        }
    }

    pub(crate) fn on_hole_punch(&mut self, event: &dcutr::Event) {
        let dcutr::Event { remote_peer_id, result } = event;
        tracing::debug!(peer = %remote_peer_id, ?result, "hole punch");
        metrics::hole_punch(if result.is_ok() { "direct" } else { "failed" });
    }

    /// Adds a connection to the entry of a connected peer.
    pub(crate) fn on_link(&mut self, peer: PeerId, link: Link) {
        if let Some(connected) =
            self.peers.get_mut(&peer).and_then(|entry| entry.connected.as_mut())
        {
            connected.add(link);
        }
    }

    /// Returns the addresses to advertise from behind NAT: relay addresses first, then direct ones
    /// for peers on the same network.
    pub(crate) fn addresses_behind_nat(&self) -> Vec<Multiaddr> {
        let direct = if self.external.is_empty() { &self.listening } else { &self.external };
        self.nat.circuits().cloned().chain(remote_addresses(direct)).collect()
    }

    /// Gives `DCUtR` an address for hole punching. It uses only candidate addresses, and libp2p no
    /// longer reports an address as a candidate once it is confirmed.
    pub(crate) fn add_hole_punch_candidate(&mut self, address: &Multiaddr) {
        let candidate = NewExternalAddrCandidate { addr: address };
        let dcutr = self.swarm.behaviour_mut().dcutr.inner_mut();
        dcutr.on_swarm_event(FromSwarm::NewExternalAddrCandidate(candidate));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relays_when_reachable_unless_configured_otherwise() {
        let should_relay = |nat, relay, external| State::new(nat, relay).should_relay(external);
        assert!(!should_relay(Nat::Auto, Relay::Auto, false));
        assert!(should_relay(Nat::Auto, Relay::Auto, true));
        assert!(should_relay(Nat::None, Relay::Auto, false));
        assert!(!should_relay(Nat::Behind, Relay::Auto, true));
        assert!(should_relay(Nat::Behind, Relay::On, false));
        assert!(!should_relay(Nat::None, Relay::Off, true));
    }

    #[test]
    fn expects_a_dial_back_from_the_probed_peer_until_the_timeout() {
        let now = Instant::now();
        let (probed_peer, other) = (PeerId::random(), PeerId::random());
        let mut state = State::new(Nat::Auto, Relay::Auto);
        state.probed = Some((probed_peer, now));
        assert!(state.is_probed_by(&probed_peer, now));
        assert!(!state.is_probed_by(&other, now));
        assert!(!state.is_probed_by(&probed_peer, now + PROBE_TIMEOUT));
    }

    #[test]
    fn advertises_only_accepted_reservations() {
        let mut state = State::new(Nat::Behind, Relay::Auto);
        let relay = PeerId::random();
        let address = circuit_address("/ip4/192.0.2.1/tcp/1".parse().unwrap(), relay);
        let reservation = Reservation { relay, address: address.clone(), accepted: false };
        state.reservations.insert(ListenerId::next(), reservation);
        assert_eq!(state.circuits().count(), 0);
        assert!(!state.mark_accepted(PeerId::random()));
        assert!(state.mark_accepted(relay));
        assert_eq!(state.circuits().collect::<Vec<_>>(), [&address]);
    }

    #[test]
    fn relay_config_matches_the_documented_limits() {
        let config = relay_config();
        assert_eq!(config.max_reservations, RESERVATIONS_MAX);
        assert_eq!(config.max_circuits_per_peer + 1, CIRCUITS_PEER_MAX);
        assert_eq!(config.reservation_rate_limiters.len(), 1);
        assert_eq!(config.circuit_src_rate_limiters.len(), 1);
        assert_eq!(non_zero(CIRCUITS_BURST).get(), CIRCUITS_BURST);
    }
}
