//! The peer table: records, connections, back-off, rates, faults and bans.
//!
//! The table holds 1024 peers. When it is full, a peer that is not connected is evicted: first
//! those that were never connected, and first those with the most failures. At most 32
//! never-connected peers may share one /24 (or /48). Participants are exempt from that, and are
//! evicted last.

mod peer;
mod rates;

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId};

use ganglion_types::Item;

pub use self::peer::{BAN_POINTS, BAN_TIME, POINTS_HALF_LIFE};
pub(crate) use self::peer::{Connected, Link, Peer, TransportKind};
use crate::config::ip_of;
use crate::handle::Direction;
use crate::identity;
use crate::partners::Partners;
use crate::record::{RecordError, VerifiedRecord};

/// Capacity of the peer table. A record takes at most 2.2 KiB and its entry about 1 KiB more, so
/// the table stays under 4 MiB.
pub const PEERS_MAX: usize = 1024;
/// Maximum number of never-connected peers per /24 (or /48), so that one host cannot fill the
/// table.
pub const UNPROVEN_PER_PREFIX: usize = 32;
/// Initial backoff after a failed dial. It doubles with each failure.
pub const DIAL_WAIT: Duration = Duration::from_millis(500);
/// Maximum dial backoff before the tenth consecutive failure.
pub const DIAL_WAIT_MOST: Duration = Duration::from_secs(30);
/// Maximum dial backoff from the tenth consecutive failure on.
pub const DIAL_WAIT_GONE: Duration = Duration::from_secs(300);
/// Maximum dial backoff for bootnodes and committee members. One that has lost its disk learns of
/// the subnet's history only from those that dial it. With a dial's timeout, the jitter and the
/// idle ticks, this keeps attempts within 30 s of each other.
const DIAL_WAIT_NEEDED: Duration = Duration::from_secs(12);
/// Maximum dial backoff while this node has no connections.
pub const DIAL_WAIT_ALONE: Duration = Duration::from_secs(4);
/// Age at which a connection counts as stable. A peer that closes it earlier is assumed to be full.
const STABLE_AFTER: Duration = Duration::from_secs(30);
/// Initial backoff after a short-lived connection. It doubles each time.
const EVICTED_WAIT: Duration = Duration::from_secs(10);
/// Maximum backoff after a short-lived connection.
const EVICTED_WAIT_MAX: Duration = Duration::from_secs(300);
/// Consecutive failures after which a peer counts as offline and is rarely dialed. It is then
/// removed if it has no valid record and has never connected.
const OFFLINE_FAILURES: u32 = 10;
/// Consecutive failures after which a peer's back-off is at least four seconds.
const DOWN_FAILURES: u32 = 4;

/// The effect of inserting a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Inserted {
    /// The peer had no record.
    New,
    /// The record replaced an older one.
    Renewed,
}

/// All known peers.
#[derive(Debug)]
pub(crate) struct PeerTable {
    peers: HashMap<PeerId, Peer>,
    partners: Partners,
    /// The peers with a uid. A miner connects to few of them, but may have to call any.
    pub(crate) registered: HashSet<PeerId>,
    /// The committee.
    pub(crate) members: HashSet<PeerId>,
    /// Longest back-off for partners, if it is shorter than for others.
    partner_wait: Option<Duration>,
    random: fastrand::Rng,
}

impl PeerTable {
    pub(crate) fn new() -> Self {
        // Not cryptographic: used only for dial jitter and for sampling peers.
        let random = fastrand::Rng::with_seed(RandomState::new().build_hasher().finish());
        Self {
            peers: HashMap::new(),
            registered: HashSet::new(),
            members: HashSet::new(),
            partners: Partners::default(),
            partner_wait: None,
            random,
        }
    }

    pub(crate) fn get(&self, peer: &PeerId) -> Option<&Peer> {
        self.peers.get(peer)
    }

    pub(crate) fn get_mut(&mut self, peer: &PeerId) -> Option<&mut Peer> {
        self.peers.get_mut(peer)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&PeerId, &Peer)> {
        self.peers.iter()
    }

    pub(crate) fn connected(&self) -> impl Iterator<Item = (&PeerId, &Peer, &Connected)> {
        self.peers.iter().filter_map(|(id, peer)| Some((id, peer, peer.connected.as_ref()?)))
    }

    pub(crate) fn connected_mut(&mut self) -> impl Iterator<Item = (&PeerId, &mut Connected)> {
        self.peers.iter_mut().filter_map(|(id, peer)| Some((id, peer.connected.as_mut()?)))
    }

    pub(crate) fn connected_count(&self) -> usize {
        self.connected().count()
    }

    /// Returns the connected peers that count toward `max_peers`: all but the transfer partners.
    pub(crate) fn ordinary(&self) -> impl Iterator<Item = (&PeerId, &Peer, &Connected)> {
        self.connected().filter(|(id, _, _)| !self.is_partner(id))
    }

    /// Returns the transfer partners that are in the table.
    pub(crate) fn partners(&self) -> impl Iterator<Item = (&PeerId, &Peer)> {
        self.partners.iter().filter_map(|id| self.peers.get_key_value(id))
    }

    pub(crate) fn is_partner(&self, id: &PeerId) -> bool {
        self.partners.contains(id)
    }

    /// Replaces the transfer partners and returns the previous ones.
    pub(crate) fn set_partners(&mut self, partners: Partners) -> Partners {
        std::mem::replace(&mut self.partners, partners)
    }

    pub(crate) const fn set_partner_wait(&mut self, wait: Option<Duration>) {
        self.partner_wait = wait;
    }

    fn longest_wait(&self, id: &PeerId) -> Duration {
        match self.partner_wait {
            Some(wait) if self.is_partner(id) => wait,
            _ if self.is_needed(id) => DIAL_WAIT_NEEDED,
            _ => Duration::MAX,
        }
    }

    fn is_needed(&self, id: &PeerId) -> bool {
        self.members.contains(id) || self.get(id).is_some_and(|peer| peer.bootnode)
    }

    /// Returns the bootnodes and members that were down and are due for a dial, except partners.
    pub(crate) fn missed(&self, now: Instant) -> impl Iterator<Item = (&PeerId, &Peer)> {
        self.peers.iter().filter(move |(id, peer)| {
            let is_due = peer.is_missed && peer.connected.is_none() && peer.is_due(now);
            is_due && self.is_needed(id) && !self.is_partner(id)
        })
    }

    /// Returns whether a partner has failed so often that its back-off lasts seconds.
    pub(crate) fn is_down(&self, id: &PeerId) -> bool {
        let has_failed = |peer: &Peer| peer.is_unconnectable && peer.failures >= DOWN_FAILURES;
        self.is_partner(id) && self.get(id).is_some_and(has_failed)
    }

    /// Returns whether the back-off of an unconnected partner has ended.
    pub(crate) fn has_due_partner(&self, now: Instant) -> bool {
        self.partners().any(|(_, peer)| peer.connected.is_none() && peer.is_due(now))
    }

    pub(crate) fn count(&self) -> usize {
        self.peers.len()
    }

    pub(crate) fn records_count(&self) -> usize {
        self.peers.values().filter(|peer| peer.record.is_some()).count()
    }

    /// Returns a peer's entry, creating it if needed. Returns `None` if the key is not ed25519, or
    /// if the table is full of connected peers, which the connection limits prevent.
    pub(crate) fn entry(&mut self, id: PeerId, now: Instant) -> Option<&mut Peer> {
        if !self.peers.contains_key(&id) {
            let hotkey = identity::hotkey_of(&id)?;
            if !self.evict_if_full() {
                return None;
            }
            self.peers.insert(id, Peer::new(hotkey, now));
        }
        self.peers.get_mut(&id)
    }

    /// Sets configured addresses for a peer, which are dialed in addition to those in its record.
    pub(crate) fn hint(
        &mut self,
        id: PeerId,
        addresses: Vec<Multiaddr>,
        bootnode: bool,
        now: Instant,
    ) {
        if let Some(peer) = self.entry(id, now) {
            peer.hints = addresses;
            peer.bootnode |= bootnode;
            peer.proven = true;
        }
    }

    /// Stores a verified record, and resets the peer's backoff if its addresses changed.
    pub(crate) fn insert(
        &mut self,
        record: VerifiedRecord,
        now: Instant,
    ) -> Result<Inserted, RecordError> {
        let id = record.peer;
        let is_new = !self.peers.contains_key(&id) && !self.is_partner(&id);
        if is_new && !self.registered.contains(&id) && self.prefix_full(&record.addresses) {
            return Err(RecordError::Full);
        }
        let peer = self.entry(id, now).ok_or(RecordError::Full)?;
        let moved = peer.record.as_ref().is_some_and(|old| old.addresses != record.addresses);
        let inserted = if peer.record.is_some() { Inserted::Renewed } else { Inserted::New };
        if moved {
            peer.failures = 0;
            peer.next_dial = now;
        }
        peer.has_renewed = inserted == Inserted::Renewed;
        peer.record = Some(record);
        Ok(inserted)
    }

    /// Keeps a peer from being dialed before `at`.
    pub(crate) fn wait_until(&mut self, id: &PeerId, at: Instant) {
        if let Some(peer) = self.peers.get_mut(id) {
            peer.next_dial = peer.next_dial.max(at);
        }
    }

    /// Replaces a peer's back-off: it may be dialed from `at` on.
    pub(crate) fn dial_at(&mut self, id: &PeerId, at: Instant) {
        if let Some(peer) = self.peers.get_mut(id) {
            peer.next_dial = at;
        }
    }

    pub(crate) fn forget_failures(&mut self, id: &PeerId) {
        if let Some(peer) = self.peers.get_mut(id) {
            peer.failures = 0;
        }
    }

    fn prefix_full(&self, addresses: &[Multiaddr]) -> bool {
        let Some(prefix) = addresses.iter().find_map(prefix) else { return false };
        let shares = |peer: &Peer| {
            let record = peer.record.as_ref();
            record.is_some_and(|r| r.addresses.iter().find_map(self::prefix) == Some(prefix))
        };
        self.peers.values().filter(|p| !p.proven && shares(p)).count() >= UNPROVEN_PER_PREFIX
    }

    /// Evicts an idle peer if the table is full, and returns whether an entry is now free. Eviction
    /// prefers non-partners, then peers without a uid, then those that never connected or failed most.
    fn evict_if_full(&mut self) -> bool {
        if self.peers.len() < PEERS_MAX {
            return true;
        }
        let idle = self.peers.iter().filter(|(_, peer)| peer.is_idle());
        let victim = idle
            .max_by_key(|(id, peer)| {
                (!self.is_partner(id), !self.registered.contains(id), !peer.proven, peer.failures)
            })
            .map(|(id, _)| *id);
        victim.is_some_and(|id| self.peers.remove(&id).is_some())
    }

    /// Drops expired records, and idle peers without an address worth dialing.
    pub(crate) fn sweep(&mut self, now: Instant, unix: u64) {
        self.peers.retain(|_, peer| {
            if let Some(old) = peer.record.take_if(|stored| stored.record.expires <= unix) {
                // Keep the addresses: the record may have expired through clock skew or a late
                // renewal.
                if peer.hints.is_empty() {
                    peer.hints = old.addresses;
                }
            }
            let offline = peer.failures >= OFFLINE_FAILURES && !peer.proven;
            let undialable = offline || peer.hints.is_empty();
            // Keep the entry until its fault points have decayed.
            let no_penalty = peer.points(now) < 1.0;
            !(peer.is_idle() && peer.record.is_none() && undialable && no_penalty)
        });
    }

    /// Records a connection, and returns whether it is the peer's first.
    pub(crate) fn on_connected(&mut self, id: PeerId, direction: Direction, now: Instant) -> bool {
        let Some(peer) = self.entry(id, now) else { return false };
        peer.dialing = None;
        peer.proven = true;
        peer.is_unconnectable = false;
        if peer.connected.is_some() {
            return false;
        }
        peer.connected = Some(Connected::new(direction, now));
        true
    }

    /// Records that a peer's last connection has closed, and schedules the next dial.
    pub(crate) fn on_disconnected(&mut self, id: &PeerId, now: Instant) {
        // Jitter keeps the two ends from redialing at the same instant.
        let jitter = self.jitter(DIAL_WAIT);
        let Some(peer) = self.peers.get_mut(id) else { return };
        let Some(connected) = peer.connected.take() else { return };
        peer.absent_since = now;
        let stable = now.saturating_duration_since(connected.since) >= STABLE_AFTER;
        peer.failures = if stable { 0 } else { peer.failures.saturating_add(1) };
        peer.is_missed = stable;
        let wait =
            backoff(EVICTED_WAIT, peer.failures).min(EVICTED_WAIT_MAX).min(self.longest_wait(id));
        let isolated = self.connected().next().is_none();
        if let Some(peer) = self.peers.get_mut(id) {
            let wait = match (stable, isolated) {
                (true, _) => Duration::ZERO,
                (false, true) => wait.min(DIAL_WAIT_ALONE),
                (false, false) => wait,
            };
            peer.next_dial = peer.next_dial.max(now + wait + jitter);
        }
    }

    pub(crate) fn on_dialing(&mut self, id: &PeerId, connection: ConnectionId) {
        if let Some(peer) = self.peers.get_mut(id) {
            peer.dialing = Some(connection);
        }
    }

    /// Records a failed dial, and schedules the next.
    pub(crate) fn on_dial_failed(&mut self, id: &PeerId, connection: ConnectionId, now: Instant) {
        let isolated = self.connected().next().is_none();
        let jitter = self.jitter(DIAL_WAIT);
        let longest = self.longest_wait(id);
        let Some(peer) = self.peers.get_mut(id) else { return };
        if peer.dialing != Some(connection) {
            return;
        }
        peer.dialing = None;
        peer.is_missed = true;
        peer.failures = peer.failures.saturating_add(1);
        let offline = peer.failures >= OFFLINE_FAILURES;
        let limit = match (isolated, offline) {
            (true, _) => DIAL_WAIT_ALONE,
            (false, false) => DIAL_WAIT_MOST,
            (false, true) => DIAL_WAIT_GONE,
        };
        let wait = backoff(DIAL_WAIT, peer.failures).min(limit).min(longest);
        peer.next_dial = peer.next_dial.max(now + wait + jitter);
    }

    /// Returns the number of discovery dials in progress. Dials to partners are counted separately.
    pub(crate) fn dialing_count(&self) -> usize {
        self.peers.iter().filter(|(id, peer)| peer.is_dialing() && !self.is_partner(id)).count()
    }

    /// Picks up to `limit` wanted peers to dial, fewest failures first, with ties broken at random.
    ///
    /// Three of four picks go to previously connected peers while there are any, because fabricated
    /// records could otherwise occupy all dials for an hour.
    pub(crate) fn pick_dials(
        &mut self,
        limit: usize,
        loopback: bool,
        is_wanted: impl Fn(&PeerId, &Peer) -> bool,
        now: Instant,
    ) -> Vec<PeerId> {
        let mut random = self.random.fork();
        let mut candidates: Vec<(u32, u64, PeerId, bool)> = self
            .peers
            .iter()
            .filter(|(_, peer)| peer.connected.is_none() && peer.dialing.is_none())
            .filter(|(id, _)| !self.is_partner(id))
            .filter(|(_, peer)| peer.next_dial <= now && !peer.known_addresses(loopback).is_empty())
            .filter(|(id, peer)| is_wanted(id, peer))
            .map(|(id, peer)| (peer.failures, random.u64(..), *id, peer.proven))
            .collect();
        candidates.sort_unstable_by_key(|(failures, order, ..)| (*failures, *order));

        let (proven, others): (Vec<_>, Vec<_>) =
            candidates.into_iter().partition(|(.., proven)| *proven);
        let mut proven = proven.into_iter();
        let mut others = others.into_iter();
        let picked = std::iter::from_fn(|| {
            if random.u64(..).is_multiple_of(4) {
                others.next().or_else(|| proven.next())
            } else {
                proven.next().or_else(|| others.next())
            }
        });
        picked.take(limit).map(|(_, _, id, _)| id).collect()
    }

    /// Returns up to `limit` unexpired records to share: those of `members`, of connected peers, of
    /// previously connected peers, and then the rest. Each group is in random order.
    pub(crate) fn sample(
        &mut self,
        limit: usize,
        members: &HashSet<PeerId>,
        unix: u64,
    ) -> Vec<Item> {
        let mut random = self.random.fork();
        let mut records: Vec<(u8, u64, &Item)> = self
            .peers
            .iter()
            .filter_map(|(id, peer)| {
                let record = peer.record.as_ref().filter(|r| r.record.expires > unix)?;
                let class = if peer.connected.is_some() { 1 } else { 3 - u8::from(peer.proven) };
                let class = if members.contains(id) { 0 } else { class };
                Some((class, random.u64(..), &record.item))
            })
            .collect();
        records.sort_unstable_by_key(|(class, order, _)| (*class, *order));
        records.into_iter().take(limit).map(|(_, _, item)| item.clone()).collect()
    }

    /// Returns a random connected peer.
    pub(crate) fn random_connected(&mut self) -> Option<PeerId> {
        let count = u64::try_from(self.connected_count()).ok().filter(|count| *count > 0)?;
        let at = usize::try_from(self.random.u64(..) % count).ok()?;
        self.connected().nth(at).map(|(id, _, _)| *id)
    }

    /// Returns a random duration below `limit`.
    pub(crate) fn jitter(&mut self, limit: Duration) -> Duration {
        let share = u32::try_from(self.random.u64(..) >> 40).unwrap_or(0);
        limit.mul_f64(f64::from(share) / f64::from(1u32 << 24))
    }
}

/// Returns the exponential backoff: `first`, doubled for each failure after the first.
fn backoff(first: Duration, failures: u32) -> Duration {
    first.saturating_mul(1 << failures.saturating_sub(1).min(10))
}

/// Returns the /24 or /48 prefix of an address, or `None` for loopback and host names.
fn prefix(address: &Multiaddr) -> Option<[u8; 6]> {
    let ip = ip_of(address).filter(|ip| !ip.is_loopback())?;
    let mut prefix = [0; 6];
    match ip {
        IpAddr::V4(ip) => prefix[..3].copy_from_slice(&ip.octets()[..3]),
        IpAddr::V6(ip) => prefix.copy_from_slice(&ip.octets()[..6]),
    }
    Some(prefix)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::{NOW, SUBNET, key, record, signed};
    use crate::record::{RecordContext, verify};
    use ed25519_dalek::SigningKey;
    use ganglion_types::{Body, PeerRecord, sign};

    fn verified(record: PeerRecord, key: &SigningKey) -> VerifiedRecord {
        let item = Item::sign(SUBNET, Body::PeerRecord(record), key);
        verify(
            item,
            &RecordContext { subnet: &SUBNET, now: NOW, stored_seq: None, allow_expired: false },
        )
        .unwrap()
    }

    fn numbered(number: u32, address: &str) -> VerifiedRecord {
        let mut seed = [9; 32];
        seed[..4].copy_from_slice(&number.to_be_bytes());
        let key = SigningKey::from_bytes(&seed);
        let signer = sign::hotkey_of(&key);
        verified(PeerRecord { signer, addresses: vec![address.into()], ..record(7) }, &key)
    }

    #[test]
    fn table_is_bounded_and_keeps_connected_peers() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        let first = numbered(0, "/ip4/127.0.0.1/tcp/1");
        let kept = first.peer;
        table.insert(first, now).unwrap();
        assert!(table.on_connected(kept, Direction::Inbound, now));
        for number in 1..u32::try_from(PEERS_MAX).unwrap() + 50 {
            table.insert(numbered(number, "/ip4/127.0.0.1/tcp/1"), now).unwrap();
        }
        assert_eq!(table.iter().count(), PEERS_MAX);
        assert!(table.get(&kept).is_some());
    }

    #[test]
    fn one_prefix_cannot_fill_the_table() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        let address = |host: u32| format!("/ip4/198.51.100.{}/tcp/1", host % 250);
        let limit = u32::try_from(UNPROVEN_PER_PREFIX).unwrap();
        for number in 0..limit {
            table.insert(numbered(number, &address(number)), now).unwrap();
        }
        let one_more = table.insert(numbered(limit, &address(limit)), now);
        assert_eq!(one_more, Err(RecordError::Full));
        assert!(table.insert(numbered(limit, "/ip4/203.0.113.1/tcp/1"), now).is_ok());
        // A known peer can still renew its record.
        assert_eq!(table.insert(numbered(0, &address(0)), now), Ok(Inserted::Renewed));
    }

    #[test]
    fn dial_backoff_grows_and_resets_on_a_new_address() {
        let start = Instant::now();
        let mut table = PeerTable::new();
        let peer = numbered(0, "/ip4/127.0.0.1/tcp/1");
        let id = peer.peer;
        table.insert(peer, start).unwrap();
        let mut now = start;
        let mut waits = Vec::new();
        for _ in 0..12 {
            assert_eq!(table.pick_dials(8, true, |_, _| true, now), [id]);
            let connection = ConnectionId::new_unchecked(1);
            table.on_dialing(&id, connection);
            assert!(table.pick_dials(8, true, |_, _| true, now).is_empty());
            table.on_dial_failed(&id, connection, now);
            let next = table.get(&id).unwrap().next_dial;
            waits.push(next - now);
            now = next;
        }
        assert!(waits[0] <= DIAL_WAIT * 2);
        assert!(waits[1] > waits[0] / 2 && waits.iter().all(|w| *w <= DIAL_WAIT_ALONE + DIAL_WAIT));
        table.on_dial_failed(&id, ConnectionId::new_unchecked(9), now);
        let mut seed = [9; 32];
        seed[..4].copy_from_slice(&0u32.to_be_bytes());
        let key = SigningKey::from_bytes(&seed);
        let moved = PeerRecord {
            signer: sign::hotkey_of(&key),
            addresses: vec!["/ip4/127.0.0.1/tcp/2".into()],
            seq: 6,
            ..record(7)
        };
        table.insert(verified(moved, &key), start).unwrap();
        assert_eq!(table.pick_dials(8, true, |_, _| true, start), [id]);
    }

    #[test]
    fn fabricated_peers_do_not_starve_dials_to_proven_peers() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        for number in 0..1_000 {
            table.insert(numbered(number, "/ip4/127.0.0.1/tcp/1"), now).unwrap();
        }
        let proven = numbered(1_000, "/ip4/127.0.0.1/tcp/2");
        let id = proven.peer;
        table.insert(proven, now).unwrap();
        table.on_connected(id, Direction::Inbound, now);
        table.on_disconnected(&id, now);
        assert!(table.get(&id).unwrap().failures > 0, "the proven peer has the most failures");
        let later = now + EVICTED_WAIT_MAX;
        let picks = (0..100)
            .map(|_| u32::from(table.pick_dials(1, true, |_, _| true, later) == [id]))
            .sum::<u32>();
        assert!((50..100).contains(&picks), "{picks}: unproven peers must be dialed too");
    }

    #[test]
    fn backs_off_after_a_short_lived_connection() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        let evicted = numbered(0, "/ip4/127.0.0.1/tcp/1");
        let other = numbered(1, "/ip4/127.0.0.1/tcp/2");
        let id = evicted.peer;
        let other_id = other.peer;
        table.insert(evicted, now).unwrap();
        table.insert(other, now).unwrap();
        table.on_connected(other_id, Direction::Inbound, now);
        table.on_connected(id, Direction::Outbound, now);
        table.on_disconnected(&id, now + Duration::from_secs(3));
        assert!(table.pick_dials(8, true, |_, _| true, now + Duration::from_secs(12)).is_empty());
        let retry_at = now + Duration::from_secs(14);
        assert_eq!(table.pick_dials(8, true, |_, _| true, retry_at), [id]);
        // A peer is redialed at once after a long-lived connection.
        table.on_connected(id, Direction::Outbound, retry_at);
        let offline = retry_at + STABLE_AFTER;
        table.on_disconnected(&id, offline);
        assert_eq!(table.pick_dials(8, true, |_, _| true, offline + DIAL_WAIT), [id]);
    }

    #[test]
    fn partner_bypasses_the_prefix_limit_and_has_a_short_backoff() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        let limit = u32::try_from(UNPROVEN_PER_PREFIX).unwrap();
        for number in 0..limit {
            table.insert(numbered(number, "/ip4/198.51.100.1/tcp/1"), now).unwrap();
        }
        let partner = numbered(limit, "/ip4/198.51.100.1/tcp/1");
        let id = partner.peer;
        let wait = Duration::from_secs(5);
        table.set_partners(Partners::new([id].into()));
        table.set_partner_wait(Some(wait));
        table.insert(partner, now).unwrap();
        table.on_connected(numbered(0, "/ip4/127.0.0.1/tcp/1").peer, Direction::Inbound, now);
        for _ in 0..OFFLINE_FAILURES {
            table.on_dialing(&id, ConnectionId::new_unchecked(1));
            table.on_dial_failed(&id, ConnectionId::new_unchecked(1), now);
            table.on_connected(id, Direction::Outbound, now);
            table.on_disconnected(&id, now);
        }
        assert!(table.get(&id).unwrap().is_due(now + wait + DIAL_WAIT));
    }

    #[test]
    fn bootnodes_and_members_keep_a_short_backoff() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        let ids = [0, 1, 2, 3].map(|number| numbered(number, "/ip4/127.0.0.1/tcp/1").peer);
        table.on_connected(ids[3], Direction::Inbound, now);
        table.members.insert(ids[1]);
        for id in &ids[..3] {
            table.hint(*id, Vec::new(), *id == ids[0], now);
            for _ in 0..2 * OFFLINE_FAILURES {
                table.on_dialing(id, ConnectionId::new_unchecked(1));
                table.on_dial_failed(id, ConnectionId::new_unchecked(1), now);
            }
        }
        let is_due = |at: usize| table.get(&ids[at]).unwrap().is_due(now + Duration::from_secs(13));
        assert_eq!([0, 1, 2].map(is_due), [true, true, false]);
        assert_eq!(table.missed(now + 2 * DIAL_WAIT_GONE).count(), 2);
    }

    #[test]
    fn participants_bypass_the_prefix_limit() {
        let mut table = PeerTable::new();
        for number in 0..2 * u32::try_from(UNPROVEN_PER_PREFIX).unwrap() {
            let miner = numbered(number, "/ip4/198.51.100.1/tcp/1");
            table.registered.insert(miner.peer);
            assert_eq!(table.insert(miner, Instant::now()).ok(), Some(Inserted::New));
        }
    }

    #[test]
    fn dials_loopback_only_when_enabled() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        table.insert(numbered(0, "/ip4/127.0.0.1/tcp/1"), now).unwrap();
        assert!(table.pick_dials(8, false, |_, _| true, now).is_empty());
        assert_eq!(table.pick_dials(8, true, |_, _| true, now).len(), 1);
    }

    #[test]
    fn expired_record_is_not_shared_but_its_address_is_kept() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        table.insert(numbered(0, "/ip4/127.0.0.1/tcp/1"), now).unwrap();
        assert_eq!(table.sample(64, &HashSet::new(), NOW).len(), 1);
        assert!(table.sample(64, &HashSet::new(), NOW + 100).is_empty());
        table.sweep(now, NOW + 100);
        assert_eq!(table.records_count(), 0);
        assert_eq!(table.pick_dials(8, true, |_, _| true, now).len(), 1);
    }

    #[test]
    fn a_sample_prefers_connected_peers() {
        let now = Instant::now();
        let mut table = PeerTable::new();
        for number in 0..100 {
            table.insert(numbered(number, "/ip4/127.0.0.1/tcp/1"), now).unwrap();
        }
        let own = signed(record(3), 3);
        let verified = verified(record(3), &key(3));
        table.on_connected(verified.peer, Direction::Outbound, now);
        table.insert(verified, now).unwrap();
        let sample = table.sample(10, &HashSet::new(), NOW);
        assert_eq!(sample.len(), 10);
        assert_eq!(sample[0], own);
    }

    #[test]
    fn jitter_stays_below_its_bound() {
        let mut table = PeerTable::new();
        let limit = Duration::from_millis(100);
        assert!((0..1000).all(|_| table.jitter(limit) < limit));
    }
}
