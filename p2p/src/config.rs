//! Network configuration and its validation.

use std::fmt;
use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};

use ed25519_dalek::SigningKey;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};

use ganglion_types::{Item, SubnetId, limits, sign};

use crate::faults::NetworkFaults;
use crate::scope::{default_source, is_private};

/// Default for `max_peers`. A gossip mesh needs about 8 peers and the rest is redundancy. 64
/// connections use 6 MiB.
pub const MAX_PEERS: usize = 64;
/// Upper bound for `max_peers`, which this crate's total memory bounds assume.
pub const MAX_PEERS_MOST: usize = 512;
/// Maximum number of configured bootnodes.
pub const BOOTNODES_MAX: usize = 32;

/// The configured reachability of this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Nat {
    /// Detect reachability by asking connected peers to dial back (`AutoNAT`).
    #[default]
    Auto,
    /// The node is behind NAT. It skips detection and requests relay reservations at once.
    Behind,
    /// The node is publicly reachable. It skips detection.
    None,
}

/// When this node acts as a circuit relay for other nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Relay {
    /// Relay if the node is public, or has external addresses and was not found to be behind NAT.
    #[default]
    Auto,
    /// Always relay.
    On,
    /// Never relay.
    Off,
}

/// Settings for joining a subnet's network. Addresses are multiaddrs such as
/// `/ip4/192.0.2.1/tcp/4001`.
///
/// # Examples
/// ```no_run
/// use ganglion_p2p::{Config, StartError, start};
/// use ganglion_types::SubnetId;
///
/// # async fn join(key: ed25519_dalek::SigningKey, subnet: SubnetId, bootnode: String)
/// #     -> Result<(), StartError> {
/// let mut config = Config::new(key, subnet);
/// config.listen = vec!["/ip4/0.0.0.0/tcp/4001".into()];
/// config.bootnodes = vec![bootnode];
/// let (network, _events) = start(config).await?;
/// println!("peer id: {}", network.local_peer_id());
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Config {
    /// The hotkey's secret key, which authenticates every connection and signs this node's peer
    /// record.
    pub key: SigningKey,
    /// The subnet to join. Peers of other subnets are disconnected.
    pub subnet: SubnetId,
    /// Addresses to listen on. Port 0 picks a free port. Default: a free TCP port on 127.0.0.1.
    pub listen: Vec<String>,
    /// Addresses to advertise, at most 8. Default: empty, which advertises the listen addresses.
    /// Set them when the node is reached through NAT or a load balancer.
    pub external: Vec<String>,
    /// Peers to dial first: at most 32 addresses that end in `/p2p/<peer id>`. Default: none.
    pub bootnodes: Vec<String>,
    /// Peer records saved by an earlier run. Expired records are dialed too, but not shared.
    pub known: Vec<Item>,
    /// Maximum number of peers, 1 to 512. Default: 64. Up to 32 more may connect briefly to fetch
    /// peer records. Transfer partners ([`crate::Handle::set_partners`]) do not count.
    pub max_peers: usize,
    /// Whether this node advertises that it keeps every epoch. Default: false.
    pub archive: bool,
    /// Whether to look for peers beyond `bootnodes` and `known`. Default: true. If false, the only
    /// other peers dialed are transfer partners, and Kademlia's routing table stays empty.
    pub discover: bool,
    /// Whether peers can dial this node. Default: detected automatically.
    pub nat: Nat,
    /// Whether this node relays connections for other nodes. Default: while it is publicly
    /// reachable.
    pub relay: Relay,
    /// Whether this node also dials private addresses outside of its own networks. Default: false.
    pub dials_private: bool,
    /// Whether this node signs a peer record. Default: true. A short-lived client does not, so peers
    /// neither remember nor dial it.
    pub is_listed: bool,
}

impl Config {
    /// Creates a configuration with default settings.
    #[must_use]
    pub fn new(key: SigningKey, subnet: SubnetId) -> Self {
        Self {
            key,
            subnet,
            listen: vec!["/ip4/127.0.0.1/tcp/0".into()],
            external: Vec::new(),
            bootnodes: Vec::new(),
            known: Vec::new(),
            max_peers: MAX_PEERS,
            archive: false,
            discover: true,
            nat: Nat::Auto,
            relay: Relay::Auto,
            dials_private: false,
            is_listed: true,
        }
    }
}

impl fmt::Debug for Config {
    /// Formats the configuration without the secret key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("hotkey", &sign::hotkey_of(&self.key))
            .field("subnet", &self.subnet)
            .field("listen", &self.listen)
            .field("external", &self.external)
            .field("bootnodes", &self.bootnodes)
            .field("known", &self.known.len())
            .field("max_peers", &self.max_peers)
            .field("archive", &self.archive)
            .field("discover", &self.discover)
            .field("nat", &self.nat)
            .field("relay", &self.relay)
            .finish_non_exhaustive()
    }
}

/// Why the network did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An address that cannot be used.
    #[error("{role} address {address:?} {rule}; write it as {example}")]
    BadAddress {
        /// `listen`, `external` or `bootnode`.
        role: &'static str,
        /// The configured address.
        address: String,
        /// The rule that the address violates.
        rule: &'static str,
        /// An example of a valid address.
        example: &'static str,
    },
    /// A setting out of range.
    #[error("{field} must be {rule}, not {value}")]
    OutOfRange {
        /// Name of the setting.
        field: &'static str,
        /// The allowed range.
        rule: &'static str,
        /// The configured value.
        value: usize,
    },
    /// A listen address is already in use.
    #[error(
        "{address} is already in use: stop the process that listens there or choose another port"
    )]
    PortTaken {
        /// The address.
        address: String,
    },
    /// The operating system refused to bind a listen address.
    #[error("cannot listen at {address}: is it an address of this host, and is the port allowed?")]
    Listen {
        /// The address.
        address: String,
        /// The operating system's error.
        #[source]
        source: io::Error,
    },
    /// The transport could not be set up.
    #[error("the transport could not be set up")]
    Transport(#[source] io::Error),
}

/// A validated configuration with parsed addresses.
#[derive(Debug)]
pub(crate) struct ValidatedConfig {
    pub(crate) config: Config,
    pub(crate) listen: Vec<Multiaddr>,
    pub(crate) external: Vec<Multiaddr>,
    pub(crate) bootnodes: Vec<(PeerId, Multiaddr)>,
    /// Whether any configured address is on loopback. Only then are peers' loopback addresses
    /// dialed.
    pub(crate) loopback: bool,
    /// The first faults of a node whose network a testnet controls.
    pub(crate) faults: Option<NetworkFaults>,
}

impl ValidatedConfig {
    pub(crate) fn new(config: Config) -> Result<Self, StartError> {
        check_range("max_peers", "1 to 512", config.max_peers, 1, MAX_PEERS_MOST)?;
        let external_count = config.external.len();
        check_range("external addresses", "at most 8", external_count, 0, limits::PEER_ADDRESSES)?;
        check_range("bootnodes", "at most 32", config.bootnodes.len(), 0, BOOTNODES_MAX)?;
        check_range("listen addresses", "1 to 8", config.listen.len(), 1, limits::PEER_ADDRESSES)?;

        let listen = config.listen.iter().map(|text| parse_address("listen", text));
        let listen = listen.collect::<Result<Vec<_>, _>>()?;
        let external = config.external.iter().map(|text| parse_address("external", text));
        let external = external.collect::<Result<Vec<_>, _>>()?;
        let bootnodes = config.bootnodes.iter().map(|text| parse_bootnode(text));
        let bootnodes = bootnodes.collect::<Result<Vec<_>, _>>()?;

        let dialed = bootnodes.iter().map(|(_, address)| address);
        let loopback = listen.iter().chain(&external).chain(dialed).any(is_loopback);
        Ok(Self { config, listen, external, bootnodes, loopback, faults: None })
    }
}

fn check_range(
    field: &'static str,
    rule: &'static str,
    value: usize,
    min: usize,
    max: usize,
) -> Result<(), StartError> {
    if (min..=max).contains(&value) {
        Ok(())
    } else {
        Err(StartError::OutOfRange { field, rule, value })
    }
}

fn parse_address(role: &'static str, text: &str) -> Result<Multiaddr, StartError> {
    let example = "/ip4/192.0.2.1/tcp/4001";
    let bad = |rule| StartError::BadAddress { role, address: text.into(), rule, example };
    if text.len() > limits::ADDRESS_BYTES {
        return Err(bad("is longer than 256 bytes"));
    }
    let address: Multiaddr = text.parse().map_err(|_| bad("is not a multiaddr"))?;
    match split_supported(&address) {
        Some((_, None)) => Ok(address),
        Some((_, Some(_))) => Err(bad("must not end in a peer id")),
        None => Err(bad("is not a host and a TCP port")),
    }
}

fn parse_bootnode(text: &str) -> Result<(PeerId, Multiaddr), StartError> {
    let example = "/ip4/192.0.2.1/tcp/4001/p2p/12D3KooW...";
    let bad =
        |rule| StartError::BadAddress { role: "bootnode", address: text.into(), rule, example };
    let address: Multiaddr = text.parse().map_err(|_| bad("is not a multiaddr"))?;
    match split_supported(&address) {
        Some((address, Some(peer))) if crate::identity::is_valid(&peer) => Ok((peer, address)),
        Some((_, Some(_))) => Err(bad("names a peer whose key is not ed25519")),
        Some((_, None)) => Err(bad("must end in /p2p/ and the bootnode's peer id")),
        None => Err(bad("is not a host and a TCP port")),
    }
}

/// Splits an address into its host and port and its trailing peer id. Returns `None` if this build
/// does not support the transport.
pub(crate) fn split_supported(address: &Multiaddr) -> Option<(Multiaddr, Option<PeerId>)> {
    let parts = split_address(address)?;
    if is_supported(address) { Some(parts) } else { None }
}

/// Returns false for a QUIC address in a build without QUIC, and true otherwise.
pub(crate) fn is_supported(address: &Multiaddr) -> bool {
    cfg!(feature = "quic") || !address.iter().any(|part| part == Protocol::QuicV1)
}

/// Like [`split_supported`], but accepts QUIC in every build. All builds must agree on which
/// addresses are invalid, because their sender is penalized.
pub(crate) fn split_address(address: &Multiaddr) -> Option<(Multiaddr, Option<PeerId>)> {
    let mut base = Multiaddr::empty();
    let mut protocols = address.iter().peekable();
    match protocols.next()? {
        host @ (Protocol::Ip4(_)
        | Protocol::Ip6(_)
        | Protocol::Dns(_)
        | Protocol::Dns4(_)
        | Protocol::Dns6(_)) => base.push(host),
        _ => return None,
    }

    match protocols.next()? {
        port @ Protocol::Tcp(_) => base.push(port),
        port @ Protocol::Udp(_) => {
            base.push(port);
            let Protocol::QuicV1 = protocols.next()? else { return None };
            base.push(Protocol::QuicV1);
        }
        _ => return None,
    }

    let peer = match protocols.next() {
        None => None,
        Some(Protocol::P2p(peer)) => Some(peer),
        Some(_) => return None,
    };
    protocols.next().is_none().then_some((base, peer))
}

/// Returns the IP address of a multiaddr. An IPv4-mapped IPv6 address is converted to IPv4.
pub(crate) fn ip_of(address: &Multiaddr) -> Option<IpAddr> {
    match address.iter().next()? {
        Protocol::Ip4(ip) => Some(ip.into()),
        Protocol::Ip6(ip) => Some(IpAddr::from(ip).to_canonical()),
        _ => None,
    }
}

pub(crate) fn is_loopback(address: &Multiaddr) -> bool {
    ip_of(address).is_some_and(|ip| ip.is_loopback())
}

/// Returns whether this host can listen on IPv6.
#[must_use]
pub fn has_ipv6() -> bool {
    TcpListener::bind((std::net::Ipv6Addr::LOCALHOST, 0)).is_ok()
}

/// Drops the IPv6 wildcard on a host without IPv6, if another address remains.
pub(crate) fn skip_unavailable_ipv6(listen: &mut Vec<Multiaddr>) {
    let is_wildcard =
        |address: &Multiaddr| ip_of(address).is_some_and(|ip| ip.is_ipv6() && ip.is_unspecified());
    if listen.iter().any(is_wildcard) && !listen.iter().all(is_wildcard) && !has_ipv6() {
        tracing::warn!("this host has no IPv6, so the node does not listen on it");
        listen.retain(|address| !is_wildcard(address));
    }
}

/// Returns the addresses that other hosts can dial, best first: public ones, and those of the
/// default route. IPv4 and IPv6 alternate, so that truncation keeps both families. Link-local IPv6
/// addresses are omitted, as they need an interface name.
pub(crate) fn remote_addresses(all: &[Multiaddr]) -> Vec<Multiaddr> {
    let defaults = [IpAddr::from([0; 4]), IpAddr::from([0; 16])].map(default_source);
    let mut remote: Vec<&Multiaddr> = all.iter().filter(|address| !is_loopback(address)).collect();
    remote.sort_by_cached_key(|address| {
        let ip = ip_of(address);
        (ip.is_some_and(is_private), !defaults.contains(&ip))
    });
    let mut counts = [0; 2];
    let mut ranked = Vec::new();
    for address in remote {
        let family = match ip_of(address) {
            Some(IpAddr::V6(ip)) if ip.is_unicast_link_local() => continue,
            Some(IpAddr::V6(_)) => 1,
            _ => 0,
        };
        counts[family] += 1;
        ranked.push(((counts[family], family), address.clone()));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, address)| address).collect()
}

/// Fails if another socket listens at `address`.
///
/// libp2p listens with `SO_REUSEPORT`, so a second node of the same user would silently share the
/// port and take half of the connections. Binding without that option detects the conflict.
pub(crate) fn probe_port(address: &Multiaddr) -> Result<(), StartError> {
    let mut protocols = address.iter();
    let (Some(ip), Some(Protocol::Tcp(port))) = (ip_of(address), protocols.nth(1)) else {
        return Ok(());
    };
    if port == 0 {
        return Ok(());
    }
    match TcpListener::bind(SocketAddr::new(ip, port)) {
        Ok(_) => Ok(()),
        Err(error) => Err(listen_error(address, error)),
    }
}

pub(crate) fn listen_error(address: &Multiaddr, source: io::Error) -> StartError {
    let address = address.to_string();
    if source.kind() == io::ErrorKind::AddrInUse {
        StartError::PortTaken { address }
    } else {
        StartError::Listen { address, source }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn config() -> Config {
        Config::new(SigningKey::from_bytes(&[3; 32]), SubnetId::new([1; 32]))
    }

    #[test]
    fn many_addresses_of_one_family_do_not_displace_the_other() {
        let all = ["ip6/::1", "ip6/fe80::1", "ip6/2001:db8::1", "ip6/2001:db8::2", "ip4/192.0.2.1"]
            .map(|host| format!("/{host}/tcp/1").parse::<Multiaddr>().unwrap());
        assert_eq!(remote_addresses(&all), [4, 2, 3].map(|at| all[at].clone()));
    }

    #[test]
    fn a_public_address_goes_before_many_private_ones() {
        let hosts = (1..200).map(|host| format!("10.213.{host}.1")).chain(["11.0.0.1".into()]);
        let all: Vec<Multiaddr> =
            hosts.map(|host| format!("/ip4/{host}/tcp/1").parse().unwrap()).collect();
        assert_eq!(remote_addresses(&all).first(), all.last());
    }

    #[test]
    fn defaults_are_valid_and_listen_on_loopback() {
        let validated = ValidatedConfig::new(config()).unwrap();
        assert!(validated.loopback);
        assert!(validated.bootnodes.is_empty());
    }

    #[test]
    fn address_error_states_the_rule_and_an_example() {
        type Change = dyn Fn(&mut Config);
        let cases: [(&str, &Change); 6] = [
            ("not a multiaddr", &|c| c.listen = vec!["127.0.0.1:4001".into()]),
            ("not a host and a TCP port", &|c| c.listen = vec!["/ip4/127.0.0.1/udp/4001".into()]),
            ("must end in /p2p/", &|c| c.bootnodes = vec!["/ip4/127.0.0.1/tcp/4001".into()]),
            ("not a multiaddr", &|c| c.bootnodes = vec!["/ip4/127.0.0.1/tcp/1/p2p/xyz".into()]),
            ("not a host", &|c| c.external = vec!["/unix/tmp".into()]),
            ("longer than 256", &|c| c.external = vec![format!("/dns/{}/tcp/1", "a".repeat(300))]),
        ];
        for (rule, change) in cases {
            let mut config = config();
            change(&mut config);
            let text = ValidatedConfig::new(config).unwrap_err().to_string();
            assert!(text.contains(rule) && text.contains("write it as"), "{text}");
        }
    }

    #[test]
    fn the_secret_is_not_shown() {
        let text = format!("{:?}", config());
        assert!(!text.contains("SigningKey") && !text.contains("[3, 3"), "{text}");
    }

    #[test]
    fn ranges_are_checked() {
        for max_peers in [0, 513] {
            let error = ValidatedConfig::new(Config { max_peers, ..config() }).unwrap_err();
            assert_matches!(error, StartError::OutOfRange { field: "max_peers", .. });
        }
        assert!(ValidatedConfig::new(Config { listen: Vec::new(), ..config() }).is_err());
    }
}
