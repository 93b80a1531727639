//! NAT traversal: finds out whether peers can dial this node, and at which addresses.
//!
//! ```text
//! AutoNAT: a peer dials back ── it works ──► public: the address is advertised, and the node relays
//!                            └─ it fails ──► behind NAT
//! until two peers confirm an IPv4 address ──► slots at two relays, listed in the peer record
//! a peer dials a slot ──► circuit through the relay ──DCUtR: both dial at once──► direct, circuit closed
//! ```
//!
//! # Reachability
//!
//! Starting 5 s after start-up, a node asks a peer to dial it back. It does so every 20 s until
//! three answers agree, and then every 15 minutes. Unless the node uses loopback addresses, only
//! peers at public addresses count, because a neighbour behind the same router proves nothing; in a
//! private network the reachability stays unknown. The request names only the listening and
//! external ports, which the peer tries at the IP address that it observes. It closes the
//! connection immediately. A node performs at most 30 dial-backs per minute, and 2 for one peer.
//!
//! The public address of a successful dial-back is *confirmed* by that peer. A node keeps 3
//! addresses with 3 peers each, and a failed dial-back removes one peer from each address of its IP
//! family. If most of the peers that the node dialed see it at another IPv4 address, the address is
//! in doubt, and the node asks again at once.
//!
//! # Hole punching
//!
//! A node that is reached through a circuit offers the IP addresses at which peers observe it (the
//! latest 20), with its listening port, and both ends dial simultaneously, up to three times. If
//! that yields a direct connection, the circuits between the two are closed as soon as no request
//! is in flight, and after 10 s at the latest. Dials to a peer that is already connected are
//! limited to a burst of 6, then one every ten seconds. None goes to a loopback address unless the
//! node itself uses loopback. A node also dials a relayed peer's direct addresses from a new port,
//! when the circuit is 2, 4, 8 s old and so on, at most one peer per second and partners first.
//!
//! # Advertised addresses
//!
//! Among the listen addresses in a record, public ones and those of the default route go first,
//! IPv4 and IPv6 take turns, link-local ones are left out, and loopback is a last resort.

use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

use libp2p::multiaddr::Protocol;
use libp2p::swarm::behaviour::ExternalAddrExpired;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{FromSwarm, NetworkBehaviour as _, NewExternalAddrCandidate};
use libp2p::{Multiaddr, PeerId, autonat, dcutr, relay};

use ganglion_types::limits;

use crate::circuit::is_circuit;
use crate::config::{Nat, Relay, is_loopback, remote_addresses, split_supported};
use crate::confirmations::Confirmations;
use crate::metrics;
use crate::peers::TransportKind;
use crate::request::TIMEOUT;
use crate::scope::has_public_ip;
use crate::service::Service;

/// Maximum number of `AutoNAT` dial-backs per minute for all peers.
pub const PROBES_MAX: usize = 30;
/// Maximum number of `AutoNAT` dial-backs per minute for one peer.
pub const PROBES_PEER_MAX: usize = 2;
/// Delay before the first `AutoNAT` probe, so that peers can connect first.
const FIRST_PROBE_DELAY: Duration = Duration::from_secs(5);
/// Time after the start at which a node without a result takes relay slots. A dial-back that a
/// router drops takes ten seconds to fail.
const RESULT_WAIT: Duration = Duration::from_secs(7);
/// Interval between `AutoNAT` probes until three results agree.
const PROBE_INTERVAL: Duration = Duration::from_secs(20);
/// Interval between `AutoNAT` probes once three results agree.
const PROBE_REFRESH_INTERVAL: Duration = Duration::from_secs(15 * 60);
/// Time allowed for both ends to establish a direct connection before their circuits are closed.
const CIRCUIT_CLOSE_DELAY: Duration = Duration::from_secs(1);
/// Maximum rate of dials that try to replace a circuit. With ten seconds each, they leave most of
/// the pending dials to others.
const UPGRADES_PER_SECOND: usize = 1;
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

/// What this node knows about its reachability.
#[derive(Debug)]
pub(crate) struct State {
    reach: Reach,
    nat: Nat,
    relay: Relay,
    started: Instant,
    /// The peer that was last asked to dial back, and when.
    probed: Option<(PeerId, Instant)>,
    /// Whether a peer on the internet has dialed this node.
    was_dialed: bool,
    pub(crate) confirmations: Confirmations,
    /// The best listen addresses, at most as many as a record holds.
    listen: Vec<Multiaddr>,
}

impl State {
    pub(crate) fn new(nat: Nat, relay: Relay, now: Instant) -> Self {
        let reach = match nat {
            Nat::Auto => Reach::Unknown,
            Nat::Behind => Reach::Behind,
            Nat::None => Reach::Public,
        };
        Self {
            reach,
            nat,
            relay,
            started: now,
            probed: None,
            was_dialed: false,
            confirmations: Confirmations::default(),
            listen: Vec::new(),
        }
    }

    pub(crate) const fn reach(&self) -> Reach {
        self.reach
    }

    /// Returns whether some peers may be unable to dial this node.
    pub(crate) fn needs_relay(&self, now: Instant) -> bool {
        match self.reach {
            Reach::Behind => true,
            Reach::Unknown => now.saturating_duration_since(self.started) >= RESULT_WAIT,
            Reach::Public => self.nat == Nat::Auto && !self.confirmations.is_settled(),
        }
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
            (Relay::Auto, Reach::Unknown) => external || self.was_dialed,
            (Relay::Off, _) | (Relay::Auto, Reach::Behind) => false,
        }
    }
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

/// Returns an address without its host. A peer dials back at the IP address that it sees, so a
/// request needs only each port, however many addresses the host has.
fn port_only(address: &Multiaddr) -> Multiaddr {
    std::iter::once(Protocol::Ip4(Ipv4Addr::UNSPECIFIED)).chain(address.iter().skip(1)).collect()
}

impl Service {
    /// Applies the configured external addresses and reachability at startup.
    pub(crate) fn init_nat(&mut self) {
        for address in self.external.clone() {
            self.swarm.behaviour_mut().autonat.inner_mut().probe_address(port_only(&address));
        }
        self.apply_reach();
    }

    pub(crate) fn add_listen_address(&mut self, address: Multiaddr) {
        let port = port_only(&address);
        if !self.listening.iter().any(|known| port_only(known) == port) {
            self.swarm.behaviour_mut().autonat.inner_mut().probe_address(port);
        }
        self.dial_policy.on_addresses([&address]);
        self.listening.push(address);
        self.on_listen_addresses_changed();
    }

    pub(crate) fn on_listen_addresses_changed(&mut self) {
        self.nat.listen = remote_addresses(&self.listening);
        self.nat.listen.truncate(limits::PEER_ADDRESSES);
        self.update_snapshot();
    }

    /// Takes note of a direct connection from `address`.
    pub(crate) fn on_dialed_from(&mut self, address: &Multiaddr) {
        self.dial_policy.on_addresses([address]);
        if !self.nat.was_dialed && has_public_ip(address) {
            self.nat.was_dialed = true;
            self.apply_reach();
        }
    }

    /// Maintains confirmed addresses, relay slots and circuits. Runs once per second.
    pub(crate) fn maintain_nat(&mut self, now: Instant) {
        self.check_confirmations();
        self.maintain_slots(now);
        self.refill_circuits(now);
        self.upgrade_circuits(now);
        self.close_redundant_circuits(now);
    }

    /// Dials the direct addresses of relayed peers. Unlike a hole punch, that also reaches an open
    /// port from behind a router that several nodes share.
    fn upgrade_circuits(&mut self, now: Instant) {
        let due = self.peers.connected().filter(|(_, _, connected)| connected.is_upgrade_due(now));
        let mut due: Vec<(usize, bool, PeerId)> = due
            .map(|(id, _, connected)| (connected.upgrades.len(), !self.peers.is_partner(id), *id))
            .collect();
        due.sort_unstable();
        for (_, _, id) in due.into_iter().take(UPGRADES_PER_SECOND) {
            let Some(peer) = self.peers.get_mut(&id) else { continue };
            let mut addresses = peer.addresses(self.loopback);
            addresses.retain(|address| !is_circuit(address));
            let Some(connected) = peer.connected.as_mut() else { continue };
            let options = DialOpts::peer_id(id).condition(PeerCondition::Always);
            let options = options.addresses(addresses).allocate_new_port().build();
            connected.upgrades.push(options.connection_id());
            if let Err(error) = self.swarm.dial(options) {
                tracing::debug!(peer = %id, %error, "not dialed directly");
            }
        }
    }

    /// Probes again if the peers that this node dialed see it at a new address. Anyone can add
    /// inbound connections, so those do not count.
    fn check_confirmations(&mut self) {
        let links = self.peers.connected().flat_map(|(_, _, connected)| connected.links());
        let dialed = links.filter(|link| link.dialed.is_some());
        let observed: Vec<IpAddr> = dialed.filter_map(|link| link.observed).collect();
        let autonat = self.swarm.behaviour_mut().autonat.inner_mut();
        if self.nat.confirmations.compare(&observed)
            && let Some(address) = autonat.public_address().cloned()
        {
            autonat.on_swarm_event(FromSwarm::ExternalAddrExpired(ExternalAddrExpired {
                addr: &address,
            }));
        }
        metrics::confirmed_addresses(self.nat.confirmations.addresses().count());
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
            let circuits = connected.links().filter(|link| link.transport == TransportKind::Relay);
            redundant.extend(circuits.filter(|link| !link.is_replacement).map(|link| link.id));
        }
        for connection in redundant {
            self.swarm.close_connection(connection);
        }
    }

    pub(crate) fn on_autonat(&mut self, event: autonat::Event, now: Instant) {
        match event {
            autonat::Event::OutboundProbe(event) => self.on_probe(event, now),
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
            autonat::Event::InboundProbe(_) => {}
        }
    }

    fn on_probe(&mut self, event: autonat::OutboundProbeEvent, now: Instant) {
        use autonat::{OutboundProbeError, OutboundProbeEvent, ResponseError};
        match event {
            OutboundProbeEvent::Request { peer, .. } => self.nat.probed = Some((peer, now)),
            OutboundProbeEvent::Response { peer, address, .. } => {
                // The address is the peer's claim. It may name any host, but only one of our ports.
                let Some((address, _)) = split_supported(&address) else { return };
                let mut own = self.listening.iter().chain(&self.external);
                if has_public_ip(&address) && own.any(|own| port_only(own) == port_only(&address)) {
                    self.nat.confirmations.confirm(peer, address);
                    self.stale = true;
                }
            }
            OutboundProbeEvent::Error {
                peer: Some(peer),
                error: OutboundProbeError::Response(ResponseError::DialError),
                ..
            } => {
                let connected = self.peers.get(&peer).and_then(|peer| peer.connected.as_ref());
                let observed = connected.and_then(|all| all.links().find_map(|link| link.observed));
                self.nat.confirmations.refute(&peer, observed.is_some_and(|ip| ip.is_ipv6()));
            }
            OutboundProbeEvent::Error { .. } => {}
        }
    }

    fn apply_reach(&mut self) {
        metrics::reach(self.nat.reach);
        let should_relay = self.nat.should_relay(!self.external.is_empty());
        let status = if should_relay { relay::Status::Enable } else { relay::Status::Disable };
        self.swarm.behaviour_mut().relay.inner_mut().inner.set_status(Some(status));
    }

    pub(crate) fn on_hole_punch(&mut self, event: &dcutr::Event) {
        let dcutr::Event { remote_peer_id, result } = event;
        tracing::debug!(peer = %remote_peer_id, ?result, "hole punch");
        metrics::hole_punch(if result.is_ok() { "direct" } else { "failed" });
    }

    /// Returns the addresses for this node's record: relays, configured and confirmed addresses,
    /// and without configured ones, the listen addresses. Loopback is only a last resort.
    pub(crate) fn advertised_addresses(&self) -> Vec<Multiaddr> {
        let has_external = !self.external.is_empty();
        let listen = if has_external { &[][..] } else { &self.nat.listen };
        let external = self.external.iter().filter(|address| !is_loopback(address));
        let direct = external.chain(self.nat.confirmations.addresses()).chain(listen);
        let mut advertised = self.slots.circuits();
        for address in direct {
            if !advertised.contains(address) {
                advertised.push(address.clone());
            }
        }
        if advertised.is_empty() && self.nat.reach != Reach::Behind {
            advertised.clone_from(if has_external { &self.external } else { &self.listening });
        }
        advertised.truncate(limits::PEER_ADDRESSES);
        advertised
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
        let should_relay =
            |nat, relay, external| State::new(nat, relay, Instant::now()).should_relay(external);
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
        let probed_peer = PeerId::random();
        let other = PeerId::random();
        let mut state = State::new(Nat::Auto, Relay::Auto, now);
        state.probed = Some((probed_peer, now));
        assert!(state.is_probed_by(&probed_peer, now));
        assert!(!state.is_probed_by(&other, now));
        assert!(!state.is_probed_by(&probed_peer, now + PROBE_TIMEOUT));
    }

    #[test]
    fn a_relay_is_needed_until_two_peers_confirm_an_address() {
        let now = Instant::now();
        let mut state = State::new(Nat::Auto, Relay::Auto, now);
        assert!(!state.needs_relay(now) && state.needs_relay(now + RESULT_WAIT));
        state.reach = Reach::Public;
        for needs_relay in [true, false] {
            state.confirmations.confirm(PeerId::random(), "/ip4/11.0.0.1/tcp/1".parse().unwrap());
            assert_eq!(state.needs_relay(now), needs_relay);
        }
        assert!(!State::new(Nat::None, Relay::Auto, now).needs_relay(now + RESULT_WAIT));
    }
}
