//! Peer discovery: the Kademlia rendezvous, the exchange of signed peer records, and the choice of
//! peers to dial.
//!
//! ```text
//! bootnode ──Kademlia providers of the subnet id──► a few peers (a hint: anyone can register)
//! any peer ──PeersRequest{own record}──► Peers{records}       on connect, then periodically
//! any peer ──gossip on the topic `peers`──► every peer        when a record is new
//! records  ──► dials with backoff, while the node has too few peers
//! ```
//!
//! # Dialing
//!
//! After a failed dial the node waits 0.5 s, doubling up to 30 s, and 5 minutes after ten
//! consecutive failures. While the node has no connection at all, the wait is at most 4 s. At most
//! 8 dials run concurrently. Three of every four go to previously connected peers, as long as any
//! of those are due. A node with 16 peers uses circuits only to or as a committee member.
//!
//! For bootnodes and committee members the wait is at most 12 s, which keeps attempts within 30 s
//! of each other. A node redials those that were down even if it has enough peers, because one that
//! lost its disk learns of the history only from those that dial it.
//!
//! All addresses of a peer are dialed at once, and one at which another peer answers fails alone. A
//! TCP dial comes from a new port, unless it is a hole punch: two dials between listening ports
//! would merge into one connection, on which both ends start the handshake.

mod records;

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use libp2p::kad::{self, GetProvidersOk, QueryResult, RecordKey, store::RecordStore as _};
use libp2p::swarm::ConnectionId;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::{Multiaddr, PeerId, identify, relay};

use ganglion_types::{Hotkey, Item, limits};

use crate::bucket::Bucket;
use crate::circuit::is_circuit;
use crate::config::{is_loopback, split_supported};
use crate::dial_outcomes::is_of_subnet;
use crate::handle::Direction;
use crate::identity::peer_of;
use crate::peers::{Connected, Peer, TransportKind};
use crate::record::{self, RecordContext};
use crate::service::Service;
use crate::{metrics, participant_records, peers};

/// Longest interval at which this node signs a new peer record.
const RENEW_INTERVAL: Duration = Duration::from_secs(limits::PEER_TTL_SECONDS / 4);
/// Number of peers, besides its partners, at which a miner stops dialing.
const MINER_PEERS: usize = 4;
/// The same for a miner that lacks a third of the committee, and may depend on other peers.
const ISOLATED_MINER_PEERS: usize = 16;
/// A wall-clock jump larger than this makes the node sign a new peer record.
const CLOCK_STEP_SECONDS: u64 = 60;
/// Maximum number of concurrent discovery dials. Each costs about 5 ms of CPU time.
const DIALS_MAX: usize = 8;
/// Interval between record exchanges during startup, or while the node has few peers.
const FAST_EXCHANGE_INTERVAL: Duration = Duration::from_secs(2);
/// Length of the startup period, in which records are exchanged more often.
const STARTUP_PERIOD: Duration = Duration::from_secs(30);
/// Normal interval between record exchanges.
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(30);
/// Interval between Kademlia lookups while the node has few peers.
const FAST_LOOKUP_INTERVAL: Duration = Duration::from_secs(15);
/// Normal interval between Kademlia lookups.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(300);
/// Number of connected peers at which discovery slows to its normal intervals.
const ENOUGH_PEERS: usize = 4;
/// Number of connected peers from which discovery leaves the relays' circuits to committee members
/// and transfer partners.
const PEERS_WITHOUT_RELAYS: usize = 16;
/// Head start for the peer with the lower id, so that two peers do not dial each other at once.
const DIAL_HEAD_START: Duration = Duration::from_millis(400);
/// Number of addresses at which a rotated key inherits no more.
const HINTS_MAX: usize = 16;
/// Maximum number of characters kept of a peer's agent string.
const AGENT_CHARS_MAX: usize = 64;

/// This node's peer record and the discovery timers.
#[derive(Debug)]
pub(crate) struct Discovery {
    started: Instant,
    own_record: Option<Item>,
    own_addresses: Vec<String>,
    own_seq: u64,
    own_signed: Instant,
    /// The wall clock at `own_signed`, in seconds.
    own_signed_unix: u64,
    own_published: bool,
    /// Differs between nodes, so that those which started together do not renew together.
    renew_interval: Duration,
    next_exchange: Instant,
    next_lookup: Instant,
    providing: bool,
    pub(crate) first_records: Bucket,
    /// Whether the last choice of dials found no peer missing.
    has_enough_peers: bool,
    /// Whether the node signs a peer record.
    pub(crate) is_listed: bool,
}

impl Discovery {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            started: now,
            own_record: None,
            own_addresses: Vec::new(),
            own_seq: 0,
            own_signed: now,
            own_signed_unix: 0,
            own_published: false,
            renew_interval: RENEW_INTERVAL.mul_f64(1.0 - fastrand::f64() / 3.0),
            next_exchange: now + FAST_EXCHANGE_INTERVAL,
            next_lookup: now,
            providing: false,
            first_records: participant_records::forwarding_limit(now),
            has_enough_peers: false,
            is_listed: true,
        }
    }

    pub(crate) fn is_exchange_due(&self, now: Instant) -> bool {
        now >= self.next_exchange
    }

    /// Returns whether this node's record is old, or the wall clock has jumped since it was signed.
    fn is_renewal_due(&self, now: Instant, unix: u64) -> bool {
        let age = now.saturating_duration_since(self.own_signed);
        age >= self.renew_interval
            || unix.abs_diff(self.own_signed_unix + age.as_secs()) > CLOCK_STEP_SECONDS
    }
}

pub(crate) fn unix_seconds() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

impl Service {
    /// Returns whether this node needs only its partners and a few other peers.
    fn dials_few(&self) -> bool {
        self.is_miner() && !self.position.needs.is_searching
    }

    /// Returns whether this node is a miner, and counts a peer among the few that it needs.
    /// Strangers that connect must not keep it from choosing peers of its own.
    pub(crate) fn is_chosen(&self, id: &PeerId, connected: &Connected) -> bool {
        self.dials_few()
            && (connected.direction == Direction::Outbound || self.registered.contains(id))
    }

    /// Returns whether this node has had time to connect, and still lacks a third of the members.
    fn is_isolated(&self, now: Instant) -> bool {
        let reached = self.preferred.iter().filter(|member| self.is_reached(member)).count();
        reached * 3 <= self.preferred.len() * 2
            && now.saturating_duration_since(self.discovery.started) >= STARTUP_PERIOD
    }

    /// Returns how many more peers to dial. A quarter of `max_peers` is left for inbound connections.
    fn missing_peers(&self, now: Instant) -> usize {
        let dialing = self.peers.dialing_count();
        let target = (self.max_peers * 3).div_ceil(4);
        if !self.dials_few() {
            return target.saturating_sub(self.peers.ordinary().count() + dialing);
        }
        let target =
            target.min(if self.is_isolated(now) { ISOLATED_MINER_PEERS } else { MINER_PEERS });
        let chosen =
            self.peers.ordinary().filter(|(id, _, connected)| self.is_chosen(id, connected));
        target.saturating_sub(chosen.count() + dialing)
    }

    /// Empties a miner's routing table, because Kademlia dials the peers that its lookups find.
    pub(crate) fn limit_lookups(&mut self) {
        if !self.dials_few() {
            return;
        }
        let kad = &mut self.swarm.behaviour_mut().kad;
        kad.iter_queries_mut().for_each(|mut query| query.finish());
        let mut routes = Vec::new();
        for bucket in kad.kbuckets() {
            routes.extend(bucket.iter().map(|entry| *entry.node.key.preimage()));
        }
        for peer in routes {
            kad.remove_peer(&peer);
        }
    }

    /// Adds the configured bootnodes and saved records to the peer table.
    pub(crate) fn seed(
        &mut self,
        bootnodes: &[(PeerId, Multiaddr)],
        known: Vec<Item>,
        now: Instant,
    ) {
        let unix = unix_seconds();
        for item in known.into_iter().take(peers::PEERS_MAX / 2) {
            let context = RecordContext {
                subnet: &self.subnet,
                now: unix,
                stored_seq: None,
                allow_expired: true,
            };
            match record::verify(item, &context) {
                Ok(verified) if verified.record.signer == self.hotkey => {
                    self.discovery.own_seq = self.discovery.own_seq.max(verified.record.seq);
                }
                Ok(verified) => {
                    self.dial_policy.on_addresses(&verified.addresses);
                    self.peers.hint(verified.peer, verified.addresses.clone(), false, now);
                    if verified.record.expires > unix {
                        let _ = self.peers.insert(verified, now);
                    }
                }
                Err(fault) => tracing::debug!(%fault, "ignoring an unusable stored peer record"),
            }
        }

        for (peer, address) in bootnodes {
            let entry = self.peers.get(peer).filter(|entry| entry.bootnode);
            let mut addresses = entry.map_or_default(|entry| entry.hints.clone());
            addresses.push(address.clone());
            self.peers.hint(*peer, addresses, true, now);
            self.add_route(peer, address.clone());
        }
    }

    /// Looks for each new key at the addresses of its former one. It may be the only reachable peer,
    /// so that no other could pass on its record.
    pub(crate) fn follow_rotations(&mut self, rotations: &[(Hotkey, Hotkey)], now: Instant) {
        for (former, current) in rotations.iter().filter(|(_, it)| *it != self.hotkey) {
            let Some((former, current)) = peer_of(former).zip(peer_of(current)) else { continue };
            let Some(former) = self.peers.get(&former) else { continue };

            let mut addresses = self.peers.get(&current).map_or_default(|it| it.hints.clone());
            for address in former.known_addresses(self.loopback) {
                if !addresses.contains(&address) && addresses.len() < HINTS_MAX {
                    addresses.push(address);
                }
            }
            self.peers.hint(current, addresses, false, now);
        }
    }

    /// Adds a peer to Kademlia's routing table, unless discovery is off.
    fn add_route(&mut self, peer: &PeerId, address: Multiaddr) {
        if self.discovery_enabled && !self.dials_few() {
            self.swarm.behaviour_mut().kad.add_address(peer, address);
        }
    }

    /// Runs the periodic discovery work: record renewal, dials, record exchange and lookups.
    pub(crate) fn discover(&mut self, now: Instant) {
        self.renew_own_record(now);
        self.publish_own_record();
        self.dial(now);
        self.redial_missed(now);
        if self.discovery.is_exchange_due(now) {
            let is_settled = self.dials_few() && self.subscriptions.is_direct();
            let starting = !is_settled
                && now.saturating_duration_since(self.discovery.started) < STARTUP_PERIOD;
            let few_peers = self.peers.connected_count() < ENOUGH_PEERS;
            self.discovery.next_exchange = now
                + if starting || few_peers { FAST_EXCHANGE_INTERVAL } else { EXCHANGE_INTERVAL };
            if let Some(peer) = self.peers.random_connected() {
                self.request_records(peer);
            }
            self.request_missing_records();
        }
        if self.discovery_enabled && !self.dials_few() && now >= self.discovery.next_lookup {
            self.look_up(now);
        }
    }

    fn dial(&mut self, now: Instant) {
        let capacity = DIALS_MAX.saturating_sub(self.peers.dialing_count());
        let missing = self.missing_peers(now);
        self.discovery.has_enough_peers = missing == 0;
        let limit = missing.min(capacity);
        if limit == 0 {
            return;
        }

        let uses_relays = self.peers.connected_count() < PEERS_WITHOUT_RELAYS
            || self.preferred.contains(&self.peer_id);
        let may_use = |id: &PeerId, address: &Multiaddr| {
            uses_relays || self.preferred.contains(id) || !is_circuit(address)
        };
        let is_wanted = |id: &PeerId, peer: &Peer| {
            (self.discovery_enabled || !peer.hints.is_empty())
                && peer.known_addresses(self.loopback).iter().any(|address| may_use(id, address))
        };

        // Members go first, because neighbours need not forward what comes straight from them.
        // A node that lacks them needs its carriers.
        let carriers =
            if self.is_isolated(now) { self.carriers_of(&self.hotkey) } else { Vec::new() };
        let is_needed = |id: &PeerId, peer: &Peer| {
            (self.preferred.contains(id) || carriers.contains(&peer.hotkey)) && is_wanted(id, peer)
        };
        let mut picked = self.peers.pick_dials(limit.div_ceil(2), self.loopback, is_needed, now);
        let is_other = |id: &PeerId, peer: &Peer| !picked.contains(id) && is_wanted(id, peer);
        picked.extend(self.peers.pick_dials(limit - picked.len(), self.loopback, is_other, now));

        let mut dials = Vec::new();
        for id in picked {
            let entry = self.peers.get(&id);
            let mut addresses = entry.map_or_default(|peer| peer.addresses(self.loopback));
            addresses.retain(|address| may_use(&id, address));
            dials.push((id, addresses));
        }
        for (peer, addresses) in dials {
            self.dial_peer(peer, addresses, PeerCondition::DisconnectedAndNotDialing, now);
        }
    }

    /// Dials the bootnodes and members that were down, even if this node has enough peers.
    fn redial_missed(&mut self, now: Instant) {
        let mut dials = Vec::new();
        for (id, peer) in self.peers.missed(now) {
            let addresses = peer.addresses(self.loopback);
            if !addresses.is_empty() && (self.discovery_enabled || !peer.hints.is_empty()) {
                dials.push((*id, addresses));
            }
        }
        for (peer, addresses) in dials.into_iter().take(DIALS_MAX) {
            self.dial_peer(peer, addresses, PeerCondition::DisconnectedAndNotDialing, now);
        }
    }

    /// Starts a dial whose failure lengthens the peer's back-off.
    pub(crate) fn dial_peer(
        &mut self,
        peer: PeerId,
        addresses: Vec<Multiaddr>,
        condition: PeerCondition,
        now: Instant,
    ) {
        let options = DialOpts::peer_id(peer).condition(condition).addresses(addresses).build();
        let connection = options.connection_id();
        self.peers.on_dialing(&peer, connection);
        if let Err(error) = self.swarm.dial(options) {
            tracing::debug!(%peer, %error, "not dialed");
            self.peers.on_dial_failed(&peer, connection, now);
        }
    }

    /// Returns how long to wait for a peer with a lower id to dial first.
    pub(crate) fn dial_delay(&mut self) -> Duration {
        DIAL_HEAD_START + self.peers.jitter(DIAL_HEAD_START)
    }

    /// Schedules the next record exchange early, because a needed record is missing.
    pub(crate) fn exchange_soon(&mut self, now: Instant) {
        self.discovery.next_exchange =
            self.discovery.next_exchange.min(now + FAST_EXCHANGE_INTERVAL);
    }

    fn look_up(&mut self, now: Instant) {
        let connected = self.peers.connected_count();
        if connected == 0 {
            return;
        }
        let wait = if connected < ENOUGH_PEERS { FAST_LOOKUP_INTERVAL } else { LOOKUP_INTERVAL };
        self.discovery.next_lookup = now + wait;
        let key = RecordKey::new(self.subnet.as_bytes());
        let kad = &mut self.swarm.behaviour_mut().kad;
        if !self.discovery.providing {
            // These calls should succeed once there is a peer. Otherwise the next lookup retries.
            let bootstrap = kad.bootstrap().is_ok();
            self.discovery.providing = bootstrap && kad.start_providing(key.clone()).is_ok();
        }
        kad.get_providers(key);
    }

    pub(crate) fn on_kad(&mut self, event: kad::Event) {
        match event {
            kad::Event::InboundRequest {
                request: kad::InboundRequest::AddProvider { record: Some(record) },
            } => self.store_provider(record),
            kad::Event::RoutingUpdated { .. } => self.limit_lookups(),
            kad::Event::OutboundQueryProgressed {
                result:
                    QueryResult::GetProviders(Ok(GetProvidersOk::FoundProviders { providers, .. })),
                ..
            } => {
                for peer in providers {
                    self.dial_provider(peer);
                }
            }
            _ => {}
        }
    }

    /// Stores a provider record if it is for this subnet's key. Kademlia has already checked that
    /// the sender is the provider.
    fn store_provider(&mut self, record: kad::ProviderRecord) {
        let is_subnet_key = record.key.as_ref() == self.subnet.as_bytes();
        if is_subnet_key && self.swarm.behaviour_mut().kad.store_mut().add_provider(record).is_err()
        {
            tracing::debug!("cannot store a provider record");
        }
    }

    /// Dials an unknown provider if more peers are needed. Kademlia supplies its addresses to the
    /// swarm.
    fn dial_provider(&mut self, peer: PeerId) {
        let wanted = self.missing_peers(Instant::now()) > 0;
        if peer == self.peer_id || !wanted || self.peers.get(&peer).is_some() {
            return;
        }
        let options =
            DialOpts::peer_id(peer).condition(PeerCondition::DisconnectedAndNotDialing).build();
        if let Err(error) = self.swarm.dial(options) {
            tracing::debug!(%peer, %error, "provider not dialed");
        }
    }

    pub(crate) fn on_identified(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        info: identify::Info,
        now: Instant,
    ) {
        if !is_of_subnet(&info, &self.subnet) {
            metrics::connection("foreign_subnet");
            return self.on_other_subnet(peer, &info.protocol_version, now);
        }

        self.outcomes.on_admitted(&peer);
        self.on_link_identified(peer, connection, &info.observed_addr);
        self.swarm.behaviour_mut().admit(peer);

        let Some(entry) = self.peers.get_mut(&peer) else { return };
        let Some(connected) = entry.connected.as_mut() else { return };
        // A circuit never offers the relay protocol, whatever the peer does on direct connections.
        if connected.link_mut(connection).is_some_and(|link| link.transport != TransportKind::Relay)
        {
            connected.relays = info.protocols.contains(&relay::HOP_PROTOCOL_NAME);
            entry.was_relay = connected.relays;
        }

        // Handle only the first message, or Kademlia would accumulate the addresses of every push.
        if connected.identified {
            return;
        }
        let agent = info.agent_version.chars().filter(|c| !c.is_control()).take(AGENT_CHARS_MAX);
        connected.agent = Some(agent.collect());
        connected.identified = true;
        self.stale = true;

        for address in info.listen_addrs.iter().take(limits::PEER_ADDRESSES) {
            if let Some((base, _)) = split_supported(address)
                && (self.loopback || !is_loopback(address))
            {
                self.add_route(&peer, base);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_jump_renews_the_local_record() {
        let signed = Instant::now();
        let unix = 1_000_000;
        let discovery = Discovery { own_signed_unix: unix, ..Discovery::new(signed) };
        let is_due = |unix| discovery.is_renewal_due(signed + Duration::from_secs(100), unix);
        assert_eq!([unix - 28_800, unix + 100, unix + 28_800].map(is_due), [true, false, true]);
    }
}
