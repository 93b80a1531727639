//! One peer: its record and connection, its faults and bans.

use std::net::IpAddr;
use std::time::{Duration, Instant};

use ganglion_types::Hotkey;
use libp2p::Multiaddr;
use libp2p::core::ConnectedPoint;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::ConnectionId;

use super::rates::Rates;
use crate::circuit::{is_circuit, relay_of};
use crate::config::is_loopback;
use crate::handle::{Direction, Fault};
use crate::liveness::Pings;
use crate::record::VerifiedRecord;
use crate::subscriptions::Subscriptions;

/// Fault points at which a peer is banned.
pub const BAN_POINTS: f64 = 100.0;
/// Cap on the fault points from [`Fault::Unhelpful`], so that they alone never cause a ban.
const UNHELPFUL_POINTS_MAX: f64 = 50.0;
/// How long a ban lasts.
pub const BAN_TIME: Duration = Duration::from_secs(600);
/// Time in which fault points halve.
pub const POINTS_HALF_LIFE: Duration = Duration::from_secs(300);

/// Time allowed for hole punching before a relayed peer is dialed directly.
const HOLE_PUNCH_TIME: Duration = Duration::from_secs(2);

/// The transport of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TransportKind {
    Tcp,
    Quic,
    Relay,
}

impl TransportKind {
    pub(crate) const ALL: [Self; 3] = [Self::Tcp, Self::Quic, Self::Relay];

    pub(crate) fn of(endpoint: &ConnectedPoint) -> Self {
        if endpoint.is_relayed() {
            Self::Relay
        } else if endpoint.get_remote_address().iter().any(|part| part == Protocol::QuicV1) {
            Self::Quic
        } else {
            Self::Tcp
        }
    }

    /// Returns the metric label.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Tcp => "tcp",
            Self::Quic => "quic",
            Self::Relay => "relay",
        }
    }
}

/// One connection.
#[derive(Clone, Debug)]
pub(crate) struct Link {
    pub(crate) id: ConnectionId,
    pub(crate) transport: TransportKind,
    pub(crate) since: Instant,
    /// The dialed address, for an outbound connection.
    pub(crate) dialed: Option<Multiaddr>,
    /// The public address at which the peer sees this node on a direct connection.
    pub(crate) observed: Option<IpAddr>,
    /// Whether the peer opened it although an older connection should do.
    pub(crate) is_replacement: bool,
    pub(crate) pings: Pings,
}

impl Link {
    pub(crate) fn new(id: ConnectionId, transport: TransportKind, since: Instant) -> Self {
        let pings = Pings::default();
        Self { id, transport, since, dialed: None, observed: None, is_replacement: false, pings }
    }
}

/// A connected peer.
#[derive(Debug)]
pub(crate) struct Connected {
    /// The direction of the first connection.
    pub(crate) direction: Direction,
    /// The open connections, at most `CONNECTIONS_PER_PEER` and a replacement.
    links: Vec<Link>,
    /// Whether the peer acts as a circuit relay.
    pub(crate) relays: bool,
    pub(crate) since: Instant,
    pub(crate) rtt: Option<Duration>,
    pub(crate) agent: Option<String>,
    pub(crate) identified: bool,
    pub(crate) slow: u8,
    /// When a bundle was last requested by or received from the peer.
    pub(crate) last_transfer: Option<Instant>,
    pub(crate) subscriptions: Subscriptions,
    /// Since when the peer may have an outdated view of this node's subscriptions.
    pub(crate) outdated_since: Option<Instant>,
    /// The dials that tried to replace a circuit with a direct connection. Each doubles the wait
    /// for the next, which bounds their number.
    pub(crate) upgrades: Vec<ConnectionId>,
}

impl Connected {
    pub(super) const fn new(direction: Direction, now: Instant) -> Self {
        Self {
            direction,
            links: Vec::new(),
            relays: false,
            since: now,
            rtt: None,
            agent: None,
            identified: false,
            slow: 0,
            last_transfer: None,
            subscriptions: Subscriptions::none(),
            outdated_since: None,
            upgrades: Vec::new(),
        }
    }

    pub(crate) fn add(&mut self, link: Link) {
        self.links.push(link);
    }

    pub(crate) fn remove(&mut self, connection: ConnectionId) {
        self.links.retain(|link| link.id != connection);
    }

    pub(crate) fn links(&self) -> impl Iterator<Item = &Link> {
        self.links.iter()
    }

    pub(crate) fn link_mut(&mut self, connection: ConnectionId) -> Option<&mut Link> {
        self.links.iter_mut().find(|link| link.id == connection)
    }

    /// Returns the oldest direct connection.
    pub(crate) fn direct(&self) -> Option<&Link> {
        self.links.iter().find(|link| link.transport != TransportKind::Relay)
    }

    /// Returns whether to try replacing a circuit with a direct connection. Attempts become rarer
    /// as the circuit ages.
    pub(crate) fn is_upgrade_due(&self, now: Instant) -> bool {
        let attempts = u32::try_from(self.upgrades.len()).unwrap_or(u32::MAX);
        let wait = HOLE_PUNCH_TIME.saturating_mul(2_u32.saturating_pow(attempts));
        self.transport() == TransportKind::Relay
            && now.saturating_duration_since(self.since) >= wait
    }

    /// Returns the address at which this node dialed the peer directly.
    pub(crate) fn dialed(&self) -> Option<&Multiaddr> {
        let direct = self.links.iter().filter(|link| link.transport != TransportKind::Relay);
        direct.filter_map(|link| link.dialed.as_ref()).next()
    }

    pub(crate) fn transport(&self) -> TransportKind {
        self.direct().or(self.links.first()).map_or(TransportKind::Tcp, |link| link.transport)
    }

    /// Returns whether the peer's agent string contains the word `feature`.
    pub(crate) fn announces(&self, feature: &str) -> bool {
        self.agent.iter().flat_map(|agent| agent.split(' ')).any(|word| word == feature)
    }
}

/// An entry of the peer table.
#[derive(Debug)]
pub(crate) struct Peer {
    pub(crate) hotkey: Hotkey,
    pub(crate) record: Option<VerifiedRecord>,
    /// Whether a record has replaced an earlier one.
    pub(crate) has_renewed: bool,
    /// Addresses from the configuration or an expired record.
    pub(crate) hints: Vec<Multiaddr>,
    pub(crate) bootnode: bool,
    /// Whether the peer acted as a relay when it was last connected.
    pub(crate) was_relay: bool,
    /// Whether no address of the peer worked in the last dial, and it has not connected since.
    pub(crate) is_unconnectable: bool,
    /// Whether it seems to be down, not full: its last dial failed, or a lasting connection ended.
    pub(super) is_missed: bool,
    /// When the entry was created, or the peer last disconnected.
    pub(crate) absent_since: Instant,
    /// Whether the peer has ever connected, or was saved or configured.
    pub(super) proven: bool,
    pub(crate) connected: Option<Connected>,
    pub(super) dialing: Option<ConnectionId>,
    pub(super) failures: u32,
    pub(super) next_dial: Instant,
    points: f64,
    points_at: Instant,
    pub(crate) rates: Rates,
}

impl Peer {
    pub(super) fn new(hotkey: Hotkey, now: Instant) -> Self {
        Self {
            hotkey,
            record: None,
            has_renewed: false,
            hints: Vec::new(),
            bootnode: false,
            was_relay: false,
            is_unconnectable: false,
            is_missed: false,
            absent_since: now,
            proven: false,
            connected: None,
            dialing: None,
            failures: 0,
            next_dial: now,
            points: 0.0,
            points_at: now,
            rates: Rates::new(now),
        }
    }

    /// Returns the addresses to dial. A relay can be dialed at only one address at a time, so its IP
    /// families take turns.
    pub(crate) fn addresses(&self, loopback: bool) -> Vec<Multiaddr> {
        let mut addresses = self.known_addresses(loopback);
        let is_second_turn = self.failures % 2 == 1;
        if is_second_turn {
            addresses.reverse();
        }
        let mut relays = Vec::new();
        addresses.retain(|address| {
            let Some(relay) = relay_of(address) else { return true };
            let is_first = !relays.contains(&relay);
            relays.push(relay);
            is_first
        });
        addresses
    }

    /// Returns the peer's addresses, starting with those in its record.
    pub(crate) fn known_addresses(&self, loopback: bool) -> Vec<Multiaddr> {
        let recorded = self.record.iter().flat_map(|record| &record.addresses);
        let mut addresses: Vec<Multiaddr> = Vec::new();
        for address in recorded.filter(|a| loopback || !is_loopback(a)).chain(&self.hints) {
            if !addresses.contains(address) {
                addresses.push(address.clone());
            }
        }
        addresses
    }

    /// Returns whether the peer's record names a relay, which means that it may be impossible to
    /// dial directly.
    pub(crate) fn is_behind_relay(&self) -> bool {
        self.record.iter().flat_map(|record| &record.addresses).any(is_circuit)
    }

    pub(crate) const fn is_dialing(&self) -> bool {
        self.dialing.is_some()
    }

    /// Returns whether the last dial failed or the last connection was short, and not long ago.
    pub(crate) fn is_backing_off(&self, now: Instant) -> bool {
        self.failures > 0 && now < self.next_dial
    }

    /// Returns whether the backoff has elapsed and no dial is in progress.
    pub(crate) fn is_due(&self, now: Instant) -> bool {
        !self.is_dialing() && self.next_dial <= now
    }

    /// Returns the number of consecutive failed dials and short-lived connections.
    pub(crate) const fn failures(&self) -> u32 {
        self.failures
    }

    /// Returns the fault points, decayed to `now`.
    pub(crate) fn points(&self, now: Instant) -> f64 {
        let halvings = now.saturating_duration_since(self.points_at).as_secs_f64()
            / POINTS_HALF_LIFE.as_secs_f64();
        self.points * (-halvings).exp2()
    }

    /// Adds the points for `fault`, and returns whether the peer must be banned.
    pub(crate) fn penalize(&mut self, fault: Fault, now: Instant) -> bool {
        let points = self.points(now);
        self.points = match fault {
            // Capped, because an honest peer with a newer release may send many unknown kinds.
            Fault::Unhelpful => points.max((points + fault.points()).min(UNHELPFUL_POINTS_MAX)),
            _ => points + fault.points(),
        };
        self.points_at = now;
        let banned = self.points >= BAN_POINTS;
        if banned {
            self.points = 0.0;
            self.next_dial = now + BAN_TIME;
        }
        banned
    }

    /// Returns whether the peer has ever connected, or was saved or configured.
    pub(crate) const fn is_proven(&self) -> bool {
        self.proven
    }

    /// Returns whether the entry may be evicted from the table.
    pub(super) const fn is_idle(&self) -> bool {
        self.connected.is_none() && self.dialing.is_none() && !self.bootnode
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::record;

    #[test]
    fn points_add_up_to_a_ban_and_halve_with_time() {
        let now = Instant::now();
        let mut peer = Peer::new(record(7).signer, now);
        for _ in 0..4 {
            assert!(!peer.penalize(Fault::Malformed, now));
        }
        let later = now + POINTS_HALF_LIFE;
        assert!((peer.points(later) - 40.0).abs() < 0.01);
        assert!(peer.penalize(Fault::Malformed, now));
        assert!(peer.next_dial >= now + BAN_TIME);
    }

    #[test]
    fn prefers_a_direct_connection_to_a_relayed_one() {
        let now = Instant::now();
        let link = |number, transport, dialed| Link {
            dialed,
            ..Link::new(ConnectionId::new_unchecked(number), transport, now)
        };
        let address: Multiaddr = "/ip4/192.0.2.1/tcp/1".parse().unwrap();
        let mut connected = Connected::new(Direction::Outbound, now);
        connected.add(link(1, TransportKind::Relay, Some(address.clone())));
        assert_eq!((connected.transport(), connected.dialed()), (TransportKind::Relay, None));
        connected.add(link(2, TransportKind::Tcp, Some(address.clone())));
        assert_eq!(
            (connected.transport(), connected.dialed()),
            (TransportKind::Tcp, Some(&address))
        );
        connected.remove(ConnectionId::new_unchecked(2));
        assert_eq!(connected.transport(), TransportKind::Relay);
        assert!(connected.direct().is_none());
    }

    #[test]
    fn attempts_to_replace_a_circuit_become_rarer_and_end_with_a_direct_connection() {
        let now = Instant::now();
        let link = |transport| Link::new(ConnectionId::new_unchecked(1), transport, now);
        let mut connected = Connected::new(Direction::Inbound, now);
        connected.add(link(TransportKind::Relay));
        assert!(!connected.is_upgrade_due(now) && connected.is_upgrade_due(now + HOLE_PUNCH_TIME));
        connected.upgrades = vec![ConnectionId::new_unchecked(2); 2];
        assert!(!connected.is_upgrade_due(now + 3 * HOLE_PUNCH_TIME));
        assert!(connected.is_upgrade_due(now + 4 * HOLE_PUNCH_TIME));
        connected.add(link(TransportKind::Tcp));
        assert!(!connected.is_upgrade_due(now + 4 * HOLE_PUNCH_TIME));
    }

    #[test]
    fn the_ip_families_of_a_relay_take_turns() {
        let mut peer = Peer::new(record(7).signer, Instant::now());
        let relay = crate::identity::peer_of(&record(8).signer).unwrap();
        peer.hints = ["ip4/11.0.0.1", "ip6/2606:4700::1"]
            .map(|host| format!("/{host}/tcp/1/p2p/{relay}/p2p-circuit").parse().unwrap())
            .into();
        for failures in 0..4 {
            peer.failures = failures;
            assert_eq!(peer.addresses(false), [peer.hints[failures as usize % 2].clone()]);
        }
    }

    #[test]
    fn unknown_kinds_alone_never_cause_a_ban() {
        let now = Instant::now();
        let mut peer = Peer::new(record(7).signer, now);
        assert!((0..10_000).all(|_| !peer.penalize(Fault::Unhelpful, now)));
        assert!((peer.points(now) - UNHELPFUL_POINTS_MAX).abs() < 0.01);
        assert!(!peer.penalize(Fault::Malformed, now));
        assert!(!peer.penalize(Fault::Malformed, now));
        assert!(!peer.penalize(Fault::Unhelpful, now));
        assert!((peer.points(now) - 90.0).abs() < 0.01, "points from other faults remain");
        assert!(peer.penalize(Fault::Invalid, now));
    }
}
