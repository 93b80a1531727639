//! Which IP addresses this node dials, and from which port. The transport applies the policy,
//! because Kademlia, relays and hole punching dial by themselves.

use std::collections::HashSet;
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use libp2p::core::transport::{DialOpts, PortUse};
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};

use crate::config::{ValidatedConfig, ip_of, split_address};
use crate::faults::Reachable;
use crate::scope::{has_public_ip, is_own_network, is_private, is_public};

/// Why an address is not dialed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Skipped {
    #[error("not dialed: it is a private address of another network")]
    Private,
    #[error("not dialed: it is local to this machine")]
    Loopback,
    #[error("not dialed: the testnet has cut this node off from the peer")]
    Partition,
}

/// The policy, shared by the service and its transport.
#[derive(Clone, Debug, Default)]
pub(crate) struct DialPolicy(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    bootnodes: Vec<Multiaddr>,
    /// Whether a setting or a private bootnode allows every private address.
    allows_private: bool,
    /// Whether anything shows that the subnet is on the internet. Until then, it may
    /// be a private network whose bootnode is this node, or has a name that does not resolve now.
    has_seen_internet: bool,
    allows_loopback: bool,
    /// The peers that are connected through a relay. Dials to them are hole punches.
    relayed: HashSet<PeerId>,
    reachable: Reachable,
}

impl DialPolicy {
    pub(crate) fn new(validated: &ValidatedConfig) -> Self {
        let policy = Self(Arc::new(Mutex::new(State {
            bootnodes: validated.bootnodes.iter().map(|(_, address)| address.clone()).collect(),
            allows_private: validated.config.dials_private,
            has_seen_internet: false,
            allows_loopback: validated.loopback,
            relayed: HashSet::new(),
            reachable: Reachable::All,
        })));
        for (_, address) in &validated.bootnodes {
            policy.on_bootnode_address(address);
        }
        policy.on_addresses(&validated.external);
        policy
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_bootnode(&self, address: &Multiaddr) -> bool {
        split_address(address).is_some_and(|(base, _)| self.state().bootnodes.contains(&base))
    }

    /// Takes note of a bootnode's configured or resolved address.
    pub(crate) fn on_bootnode_address(&self, address: &Multiaddr) {
        self.on_addresses([address]);
        self.state().allows_private |= ip_of(address).is_some_and(|ip| !is_public(ip));
    }

    /// Takes note of addresses of this node or of a peer.
    pub(crate) fn on_addresses<'a>(&self, addresses: impl IntoIterator<Item = &'a Multiaddr>) {
        self.state().has_seen_internet |= addresses.into_iter().any(has_public_ip);
    }

    pub(crate) fn set_reachable(&self, reachable: Reachable) {
        self.state().reachable = reachable;
    }

    pub(crate) fn set_relayed(&self, peer: PeerId, is_relayed: bool) {
        if is_relayed {
            self.state().relayed.insert(peer);
        } else {
            self.state().relayed.remove(&peer);
        }
    }

    /// Returns the options with which to dial an IP address, or why it is not dialed.
    pub(crate) fn apply(&self, address: &Multiaddr, mut options: DialOpts) -> io::Result<DialOpts> {
        let Some(ip) = ip_of(address) else { return Ok(options) };
        let is_hole_punch = match address.iter().last() {
            Some(Protocol::P2p(peer)) if !self.state().reachable.contains(&peer) => {
                return Err(io::Error::new(io::ErrorKind::HostUnreachable, Skipped::Partition));
            }
            Some(Protocol::P2p(peer)) => self.state().relayed.contains(&peer),
            _ => false,
        };
        self.check(ip, is_hole_punch, is_own_network)
            .map_err(|skipped| io::Error::new(io::ErrorKind::PermissionDenied, skipped))?;
        // Two dials between listening ports merge into one connection on which both ends start the
        // handshake. Only a hole punch wants that, and it assigns the roles.
        let is_tcp = address.iter().any(|part| matches!(part, Protocol::Tcp(_)));
        if is_tcp && !is_hole_punch {
            options.port_use = PortUse::New;
        }
        Ok(options)
    }

    fn check(
        &self,
        ip: IpAddr,
        is_hole_punch: bool,
        is_own_network: impl FnOnce(IpAddr) -> bool,
    ) -> Result<(), Skipped> {
        let state = self.state();
        if ip.is_loopback() && is_hole_punch && !state.allows_loopback {
            return Err(Skipped::Loopback);
        }
        let is_restricted = state.has_seen_internet && !state.allows_private;
        if is_restricted && is_private(ip) && !is_own_network(ip) {
            return Err(Skipped::Private);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use ganglion_types::SubnetId;
    use libp2p::core::Endpoint;

    use super::*;
    use crate::config::Config;
    use crate::identity;
    use crate::record::tests::record;

    fn peer() -> PeerId {
        identity::peer_of(&record(1).signer).unwrap()
    }

    fn policy(bootnode: Option<&str>, dials_private: bool) -> DialPolicy {
        let config = Config {
            listen: vec!["/ip4/0.0.0.0/tcp/0".into()],
            bootnodes: bootnode
                .iter()
                .map(|host| format!("/{host}/tcp/1/p2p/{}", peer()))
                .collect(),
            ..Config::new(SigningKey::from_bytes(&[3; 32]), SubnetId::new([1; 32]))
        };
        DialPolicy::new(&ValidatedConfig::new(Config { dials_private, ..config }).unwrap())
    }

    fn dials_foreign(policy: &DialPolicy) -> bool {
        policy.check([10, 1, 1, 1].into(), false, |_| false).is_ok()
    }

    #[test]
    fn foreign_private_addresses_need_a_private_bootnode_or_the_setting() {
        let public = policy(Some("ip4/11.0.0.1"), false);
        assert!(!dials_foreign(&public));
        assert_eq!(public.check([10, 1, 1, 1].into(), false, |_| true), Ok(()));
        assert_eq!(public.check([11, 1, 1, 1].into(), false, |_| false), Ok(()));
        assert!(dials_foreign(&policy(Some("ip4/11.0.0.1"), true)));
        assert!(dials_foreign(&policy(Some("ip4/10.9.9.9"), false)));
        assert!(dials_foreign(&policy(Some("ip4/127.0.0.1"), false)));

        let named = policy(Some("dns/bootnode"), false);
        assert!(dials_foreign(&named));
        named.on_bootnode_address(&"/ip4/11.0.0.1/tcp/1".parse().unwrap());
        assert!(!dials_foreign(&named));
        named.on_bootnode_address(&"/ip4/10.96.0.7/tcp/1".parse().unwrap());
        assert!(dials_foreign(&named));
    }

    #[test]
    fn a_node_without_bootnodes_dials_them_until_it_learns_a_public_address() {
        let founder = policy(None, false);
        founder.on_addresses([&"/ip4/10.2.2.2/tcp/1".parse().unwrap()]);
        assert!(dials_foreign(&founder));
        founder.on_addresses([&"/ip4/11.2.2.2/tcp/1".parse().unwrap()]);
        assert!(!dials_foreign(&founder));
    }

    #[test]
    fn only_a_hole_punch_uses_the_listening_port_and_it_never_goes_to_loopback() {
        let policy = policy(None, false);
        let port_use = |host: &str| {
            let address = format!("/ip4/{host}/tcp/1/p2p/{}", peer()).parse().unwrap();
            let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::Reuse };
            policy.apply(&address, options).ok().map(|options| options.port_use)
        };
        assert_eq!(["11.0.0.1", "127.0.0.1"].map(port_use), [Some(PortUse::New); 2]);
        policy.set_relayed(peer(), true);
        assert_eq!(["11.0.0.1", "127.0.0.1"].map(port_use), [Some(PortUse::Reuse), None]);
    }
}
