//! Records connection failures for operators: peers of another subnet, bootnode addresses with a
//! wrong peer id, and unreachable bootnodes and preferred peers.

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::io;
use std::time::{Duration, Instant};

use ganglion_types::{Hotkey, PROTOCOL_VERSION, SubnetId};
use libp2p::swarm::DialError;
use libp2p::{Multiaddr, PeerId, TransportError, identify};

use crate::config::split_supported;
use crate::handle::Handle;
use crate::service::Service;
use crate::transport::{dial_cause, wrong_peer};
use crate::{identity, topics};

/// Maximum number of mismatches kept for peers that are not bootnodes.
const OTHERS_MAX: usize = 8;
/// How long outages and the mismatches of ordinary peers are kept. This exceeds `REDIAL_DELAY`, so
/// a peer that keeps dialing stays listed.
const RETENTION: Duration = Duration::from_secs(900);
/// Delay before a peer of another subnet is dialed again.
const REDIAL_DELAY: Duration = Duration::from_secs(600);
/// Delay before a bootnode of another subnet is dialed again. It is short because the operator may
/// correct the manifest.
const BOOTNODE_REDIAL_DELAY: Duration = Duration::from_secs(30);
/// How long a peer of another subnet stays connected, so that it receives this node's identity too.
const LINGER: Duration = Duration::from_millis(300);

/// A peer that answered, but is not the expected node of this subnet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// The peer id that was dialed, or that connected.
    pub peer_id: String,
    /// The peer's configured address, if it is a bootnode.
    pub bootnode: Option<String>,
    /// How the peer differs from the expected one.
    pub kind: MismatchKind,
}

/// How a peer differs. It contains parsed values only, never a peer's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MismatchKind {
    /// The peer belongs to this other subnet.
    Subnet(SubnetId),
    /// The peer uses this other version of the network protocol.
    Version(u32),
    /// The peer is a libp2p program other than Ganglion, and does not list this subnet's protocols.
    Program,
    /// The node at the dialed address has this other peer id.
    PeerId(String),
}

impl MismatchKind {
    /// Parses an `identify` protocol version that differs from this node's.
    fn of(protocol: &str) -> Self {
        match version_and_subnet(protocol) {
            Some((PROTOCOL_VERSION, subnet)) => Self::Subnet(subnet),
            Some((version, _)) => Self::Version(version),
            None => Self::Program,
        }
    }
}

/// Reads the name of Ganglion's identify protocol. Returns `None` for any other name.
fn version_and_subnet(protocol: &str) -> Option<(u32, SubnetId)> {
    let names = protocol.strip_circumfix("/ganglion/", "/id")?;
    let (version, subnet) = names.split_once('/')?;
    Some((version.parse().ok()?, SubnetId::from_hex(subnet)?))
}

/// Returns whether a peer's `identify` message shows that it belongs to `subnet`.
///
/// Some libp2p implementations, such as js-libp2p, cannot choose the protocol version that they
/// report. So if that version names no subnet, the protocols that the peer lists decide.
pub(crate) fn is_of_subnet(info: &identify::Info, subnet: &SubnetId) -> bool {
    if version_and_subnet(&info.protocol_version).is_some() {
        return info.protocol_version == topics::identity_protocol(subnet);
    }

    let is_listed = |name: String| info.protocols.iter().any(|listed| listed.as_ref() == name);
    is_listed(topics::rpc_protocol(subnet)) || is_listed(topics::kad_protocol(subnet))
}

/// A bootnode's address that could not be dialed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootnodeFailure {
    /// The bootnode's key.
    pub hotkey: Hotkey,
    /// The configured address, without the peer id.
    pub address: String,
    /// Why the last dial failed.
    pub cause: String,
    /// The time between the first and the last of the failed dials.
    pub duration: Duration,
}

/// The failed dials of a bootnode since it last answered.
#[derive(Debug)]
struct Outage {
    hotkey: Hotkey,
    first: Instant,
    last: Instant,
    /// The cause for each configured address.
    causes: BTreeMap<String, String>,
}

/// The service's record of failed connections.
#[derive(Debug, Default)]
pub(crate) struct DialOutcomes {
    /// At most one mismatch per bootnode, plus [`OTHERS_MAX`] for other peers. Oldest first.
    mismatches: VecDeque<(PeerId, Instant, Mismatch)>,
    /// Preferred peers whose last dial failed.
    unreachable: HashSet<PeerId>,
    outages: BTreeMap<PeerId, Outage>,
    /// Peers of other subnets that are about to be disconnected, with the time of detection.
    leaving: HashMap<PeerId, Instant>,
}

impl DialOutcomes {
    fn add(&mut self, peer: PeerId, mismatch: Mismatch, now: Instant) {
        self.forget(&peer);
        self.outages.remove(&peer);
        self.mismatches.push_back((peer, now, mismatch));
        let is_other = |(.., mismatch): &(PeerId, Instant, Mismatch)| mismatch.bootnode.is_none();
        if self.mismatches.iter().filter(|mismatch| is_other(mismatch)).count() > OTHERS_MAX
            && let Some(oldest) = self.mismatches.iter().position(is_other)
        {
            self.mismatches.remove(oldest);
        }
    }

    fn forget(&mut self, peer: &PeerId) {
        self.mismatches.retain(|(id, ..)| id != peer);
    }

    /// Clears the failures of a peer that has identified itself as a node of this subnet.
    pub(crate) fn on_admitted(&mut self, peer: &PeerId) {
        self.forget(peer);
        self.unreachable.remove(peer);
        self.outages.remove(peer);
        self.leaving.remove(peer);
    }

    pub(crate) fn is_mismatched(&self, peer: &PeerId) -> bool {
        self.mismatches.iter().any(|(id, ..)| id == peer)
    }

    pub(crate) fn mismatches(&self) -> Vec<Mismatch> {
        self.mismatches.iter().map(|(.., mismatch)| mismatch.clone()).collect()
    }

    pub(crate) fn bootnode_failures(&self) -> Vec<BootnodeFailure> {
        let failures = self.outages.values().flat_map(|outage| {
            let duration = outage.last.saturating_duration_since(outage.first);
            let causes = outage.causes.clone().into_iter();
            causes.map(move |(address, cause)| BootnodeFailure {
                hotkey: outage.hotkey,
                address,
                cause,
                duration,
            })
        });
        failures.collect()
    }

    pub(crate) fn unreachable(&self) -> Vec<Hotkey> {
        self.unreachable.iter().filter_map(identity::hotkey_of).collect()
    }
}

impl Service {
    fn mismatch(&self, peer: &PeerId, kind: MismatchKind) -> Mismatch {
        let bootnode = self.peers.get(peer).filter(|entry| entry.bootnode);
        let bootnode = bootnode.and_then(|entry| entry.hints.first()).map(ToString::to_string);
        Mismatch { peer_id: peer.to_base58(), bootnode, kind }
    }

    /// Records a peer that does not belong to this subnet, and schedules its disconnection.
    pub(crate) fn on_other_subnet(&mut self, peer: PeerId, protocol: &str, now: Instant) {
        let mismatch = self.mismatch(&peer, MismatchKind::of(protocol));
        let wait = if mismatch.bootnode.is_some() { BOOTNODE_REDIAL_DELAY } else { REDIAL_DELAY };
        self.peers.wait_until(&peer, now + wait);
        self.outcomes.add(peer, mismatch, now);
        self.outcomes.leaving.entry(peer).or_insert(now);
        self.stale = true;
    }

    pub(crate) fn on_dial_error(&mut self, peer: PeerId, error: &DialError, now: Instant) {
        let DialError::Transport(errors) = error else { return };
        if let Some(entry) = self.peers.get_mut(&peer) {
            if entry.connected.is_some() {
                return;
            }
            entry.is_unconnectable = true;
        }

        // Report only bootnodes: addresses in old peer records are often reused by other nodes.
        let configured = errors.iter().filter(|(address, _)| self.dial_policy.is_bootnode(address));
        let obtained = configured.filter_map(|(_, error)| wrong_peer(error)).next();
        let mismatch =
            obtained.map(|other| self.mismatch(&peer, MismatchKind::PeerId(other.to_base58())));
        match mismatch.filter(|mismatch| mismatch.bootnode.is_some()) {
            Some(mismatch) => self.outcomes.add(peer, mismatch, now),
            None => {
                self.outcomes.forget(&peer);
                self.record_outage(peer, errors, now);
            }
        }

        if self.preferred.contains(&peer) {
            self.outcomes.unreachable.insert(peer);
        }
        self.stale |= !self.peers.is_down(&peer);
    }

    fn record_outage(
        &mut self,
        peer: PeerId,
        errors: &[(Multiaddr, TransportError<io::Error>)],
        now: Instant,
    ) {
        // Founders share one bootnode list, so the list may contain this node.
        let bootnode = self.peers.get(&peer).filter(|entry| entry.bootnode && peer != self.peer_id);
        let Some(bootnode) = bootnode else { return };
        let causes = errors.iter().filter_map(|(address, error)| {
            let (address, _) =
                split_supported(address).filter(|(base, _)| bootnode.hints.contains(base))?;
            Some((address.to_string(), dial_cause(&address, error)))
        });
        let new =
            Outage { hotkey: bootnode.hotkey, first: now, last: now, causes: BTreeMap::new() };
        let outage = self.outcomes.outages.entry(peer).or_insert(new);
        outage.last = now;
        outage.causes.extend(causes);
    }

    /// See [`crate::Handle::unconnectable`].
    pub(crate) fn unconnectable(&self) -> Vec<Hotkey> {
        let ids = self.registered.iter().filter(|id| match self.peers.get(id) {
            Some(peer) if peer.connected.is_some() => false,
            Some(peer) if peer.record.is_some() || !peer.hints.is_empty() => peer.is_unconnectable,
            _ => self.peers.is_partner(id),
        });
        ids.filter_map(identity::hotkey_of).collect()
    }

    /// Disconnects peers of other subnets, and drops outcomes that no longer matter.
    pub(crate) fn expire_outcomes(&mut self, now: Instant) {
        let age = |since: &Instant| now.saturating_duration_since(*since);
        let DialOutcomes { mismatches, unreachable, outages, leaving } = &mut self.outcomes;
        // A node with enough peers stops dialing, so an old outage may have ended unnoticed.
        outages.retain(|_, outage| age(&outage.last) < RETENTION);
        mismatches
            .retain(|(_, since, mismatch)| mismatch.bootnode.is_some() || age(since) < RETENTION);
        unreachable.retain(|peer| self.preferred.contains(peer));
        for (peer, _) in leaving.extract_if(|_, since| age(since) >= LINGER) {
            let _ = self.swarm.disconnect_peer_id(peer);
        }
    }
}

impl Handle {
    /// Returns the bootnode addresses whose last dial failed.
    #[must_use]
    pub fn bootnode_failures(&self) -> Vec<BootnodeFailure> {
        self.shared.snapshot.borrow().bootnode_failures.clone()
    }

    /// Returns the bootnodes, and a few other recent peers, that responded but are not the expected
    /// nodes of this subnet.
    #[must_use]
    pub fn mismatches(&self) -> Vec<Mismatch> {
        self.shared.snapshot.borrow().mismatches.clone()
    }

    /// Returns the preferred peers whose last dial failed and that have not connected since.
    #[must_use]
    pub fn unreachable(&self) -> Vec<Hotkey> {
        self.shared.snapshot.borrow().unreachable.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topics::identity_protocol;

    #[test]
    fn mismatch_contains_no_raw_peer_text() {
        let subnet = SubnetId::new([9; 32]);
        let protocol = identity_protocol(&subnet);
        assert_eq!(MismatchKind::of(&protocol), MismatchKind::Subnet(subnet));
        assert_eq!(MismatchKind::of(&protocol.replace("/1/", "/7/")), MismatchKind::Version(7));
        for text in ["", "ipfs/0.1.0", "/ganglion/1/\u{1b}[2J/id", "/ganglion/1/09/id"] {
            assert_eq!(MismatchKind::of(text), MismatchKind::Program, "{text:?}");
        }
    }

    #[test]
    fn other_peers_never_displace_the_mismatch_of_a_bootnode() {
        let mut outcomes = DialOutcomes::default();
        for number in 0..3 * OTHERS_MAX {
            let bootnode = (number == 0).then(|| "/ip4/127.0.0.1/tcp/1".to_owned());
            let mismatch =
                Mismatch { peer_id: number.to_string(), bootnode, kind: MismatchKind::Program };
            outcomes.add(PeerId::random(), mismatch, Instant::now());
        }
        let kept = outcomes.mismatches();
        assert_eq!((kept.len(), kept[0].bootnode.is_some()), (OTHERS_MAX + 1, true));
    }
}
