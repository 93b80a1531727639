//! The public addresses at which peers have dialed this node back.

use std::cmp::Reverse;
use std::net::IpAddr;

use libp2p::{Multiaddr, PeerId};

use crate::config::ip_of;
use crate::scope::is_ipv6;

/// Maximum number of addresses kept.
const ADDRESSES_MAX: usize = 3;
/// Maximum number of peers kept for an address. As many failed dial-backs remove it.
const PEERS_MAX: usize = 3;
/// Number of peers whose word makes a relay unnecessary.
const PEERS_TO_SETTLE: usize = 2;

#[derive(Debug)]
struct Confirmed {
    address: Multiaddr,
    /// The peers that reported it, oldest first.
    peers: Vec<PeerId>,
    /// Whether most peers now see this node at another IP address.
    is_doubted: bool,
}

/// The confirmed addresses, most trusted first.
#[derive(Debug, Default)]
pub(crate) struct Confirmations(Vec<Confirmed>);

impl Confirmations {
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &Multiaddr> {
        self.0.iter().map(|confirmed| &confirmed.address)
    }

    /// Returns whether the node needs no relay. An IPv6 address does not suffice, because many hosts
    /// cannot dial it.
    pub(crate) fn is_settled(&self) -> bool {
        self.0.iter().any(|confirmed| {
            confirmed.peers.len() >= PEERS_TO_SETTLE
                && !confirmed.is_doubted
                && !is_ipv6(&confirmed.address)
        })
    }

    /// Records a peer's successful dial-back, which replaces its earlier one.
    pub(crate) fn confirm(&mut self, peer: PeerId, address: Multiaddr) {
        self.0.iter_mut().for_each(|confirmed| confirmed.peers.retain(|other| *other != peer));
        let known = self.0.iter().position(|confirmed| confirmed.address == address);
        let mut confirmed = match known {
            Some(at) => self.0.remove(at),
            None => Confirmed { address, peers: Vec::new(), is_doubted: false },
        };
        if confirmed.peers.len() >= PEERS_MAX {
            confirmed.peers.remove(0);
        }
        confirmed.peers.push(peer);
        self.0.retain(|other| {
            !other.is_doubted || is_ipv6(&other.address) != is_ipv6(&confirmed.address)
        });
        self.0.insert(0, confirmed);
        self.rank();
    }

    /// Records a peer's failed dial-back, which costs each address of that family one confirmation.
    pub(crate) fn refute(&mut self, peer: &PeerId, was_ipv6: bool) {
        for confirmed in self.0.iter_mut().filter(|other| is_ipv6(&other.address) == was_ipv6) {
            let own = confirmed.peers.iter().position(|other| other == peer);
            confirmed.peers.remove(own.unwrap_or(0));
        }
        self.rank();
    }

    /// Compares the IPv4 addresses with those at which peers see this node. Returns whether one
    /// has become doubtful. A host may use several IPv6 addresses at once.
    pub(crate) fn compare(&mut self, observed: &[IpAddr]) -> bool {
        let observed: Vec<&IpAddr> = observed.iter().filter(|ip| ip.is_ipv4()).collect();
        let mut has_new_doubt = false;
        for confirmed in self.0.iter_mut().filter(|other| !is_ipv6(&other.address)) {
            let ip = ip_of(&confirmed.address);
            let agreeing = observed.iter().filter(|seen| Some(***seen) == ip).count();
            let is_doubted = 2 * agreeing < observed.len();
            has_new_doubt |= is_doubted && !confirmed.is_doubted;
            confirmed.is_doubted = is_doubted;
        }
        self.rank();
        has_new_doubt
    }

    fn rank(&mut self) {
        self.0.retain(|confirmed| !confirmed.peers.is_empty());
        self.0.sort_by_key(|confirmed| (confirmed.is_doubted, Reverse(confirmed.peers.len())));
        self.0.truncate(ADDRESSES_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(host: &str) -> Multiaddr {
        format!("/{host}/tcp/7800").parse().unwrap()
    }

    #[test]
    fn two_peers_settle_an_ipv4_address_and_liars_cannot_displace_it() {
        let mut all = Confirmations::default();
        let first = PeerId::random();
        for _ in 0..2 {
            all.confirm(first, at("ip4/11.0.0.1"));
            all.confirm(PeerId::random(), at("ip6/2606:4700::1"));
        }
        assert!(!all.is_settled());
        all.confirm(PeerId::random(), at("ip4/11.0.0.1"));
        for host in 2..20 {
            all.confirm(PeerId::random(), at(&format!("ip4/11.0.0.{host}")));
        }
        assert!(all.is_settled());
        assert_eq!(all.addresses().next(), Some(&at("ip4/11.0.0.1")));
        assert_eq!(all.addresses().count(), ADDRESSES_MAX);
    }

    #[test]
    fn failed_dial_backs_remove_only_their_family() {
        let mut all = Confirmations::default();
        all.confirm(PeerId::random(), at("ip6/2606:4700::1"));
        (0..9).for_each(|_| all.confirm(PeerId::random(), at("ip4/11.0.0.1")));
        (0..PEERS_MAX).for_each(|_| all.refute(&PeerId::random(), false));
        assert_eq!(all.addresses().collect::<Vec<_>>(), [&at("ip6/2606:4700::1")]);
    }

    #[test]
    fn a_changed_address_is_doubted_once_and_then_replaced() {
        let mut all = Confirmations::default();
        (0..2).for_each(|_| all.confirm(PeerId::random(), at("ip4/11.0.0.1")));
        let old = IpAddr::from([11, 0, 0, 1]);
        let new = IpAddr::from([11, 0, 0, 2]);
        assert!(!all.compare(&[old, new]) && all.is_settled());
        assert!(all.compare(&[old, new, new]) && !all.is_settled());
        assert!(!all.compare(&[new]));
        all.confirm(PeerId::random(), at("ip4/11.0.0.2"));
        assert_eq!(all.addresses().collect::<Vec<_>>(), [&at("ip4/11.0.0.2")]);
    }
}
