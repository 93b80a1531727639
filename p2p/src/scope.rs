//! Where an IP address leads: to the internet, or to a private network that may be this host's own.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

use if_addrs::IfAddr;
use libp2p::Multiaddr;

use crate::config::ip_of;

/// Documentation addresses, for which a host has only its default route.
const ANYWHERE_V4: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 254);
const ANYWHERE_V6: Ipv6Addr = Ipv6Addr::new(0x3fff, 0, 0, 0, 0, 0, 0, 1);

/// Returns whether an address is in a range that the internet does not route, other than loopback.
pub(crate) fn is_private(ip: IpAddr) -> bool {
    match ip.to_canonical() {
        IpAddr::V4(ip) => {
            // Carrier-grade NAT, and the ranges for benchmarks and future use, which VPNs and
            // container platforms borrow.
            let is_reserved =
                matches!(ip.octets(), [100, 64..=127, ..] | [198, 18..=19, ..] | [240..=255, ..]);
            ip.is_private() || ip.is_link_local() || is_reserved
        }
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_unicast_link_local(),
    }
}

/// Returns whether the internet routes an address, judging by its range.
#[must_use]
pub fn is_public(ip: IpAddr) -> bool {
    let ip = ip.to_canonical();
    !(is_private(ip) || ip.is_loopback() || ip.is_unspecified())
}

/// Returns whether an address starts with a public IP address.
pub(crate) fn has_public_ip(address: &Multiaddr) -> bool {
    ip_of(address).is_some_and(is_public)
}

/// Returns whether an address starts with a public IP address or a host name.
pub(crate) fn may_be_public(address: &Multiaddr) -> bool {
    ip_of(address).is_none_or(is_public)
}

/// Returns whether an address is IPv6. A host name that may have both kinds counts as IPv4.
pub(crate) fn is_ipv6(address: &Multiaddr) -> bool {
    let is_name = matches!(address.iter().next(), Some(libp2p::multiaddr::Protocol::Dns6(_)));
    is_name || ip_of(address).is_some_and(|ip| ip.is_ipv6())
}

/// Returns the local address that routes to `remote`. Connecting a UDP socket sends no packets.
#[must_use]
pub fn local_address_for(remote: IpAddr) -> Option<IpAddr> {
    let any: IpAddr = if remote.is_ipv4() { [0; 4].into() } else { [0; 16].into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect((remote, 9)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// Returns the local address of the default route in the family of `ip`.
pub(crate) fn default_source(ip: IpAddr) -> Option<IpAddr> {
    local_address_for(if ip.is_ipv4() { ANYWHERE_V4.into() } else { ANYWHERE_V6.into() })
}

/// One address of a network interface.
#[derive(Clone, Debug)]
struct Interface {
    name: String,
    ip: IpAddr,
    prefix_bits: u8,
}

impl Interface {
    fn contains(&self, other: IpAddr) -> bool {
        let common_bits = match (self.ip, other) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            _ => return false,
        };
        common_bits >= u32::from(self.prefix_bits)
    }
}

/// Returns whether a packet for the private address `ip` stays off the default route.
pub(crate) fn is_own_network(ip: IpAddr) -> bool {
    let Some(source) = local_address_for(ip) else { return false };
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default().into_iter().map(|interface| {
        let prefix_bits = match &interface.addr {
            IfAddr::V4(address) => address.prefixlen,
            IfAddr::V6(address) => address.prefixlen,
        };
        Interface { ip: interface.ip(), name: interface.name, prefix_bits }
    });
    avoids_default_route(ip, source, default_source(ip), &interfaces.collect::<Vec<_>>())
}

/// `source` is the local address for `ip`, and `default` that of the default route.
fn avoids_default_route(
    ip: IpAddr,
    source: IpAddr,
    default: Option<IpAddr>,
    interfaces: &[Interface],
) -> bool {
    let Some(default) = default else { return true };
    let name_of = |local| {
        interfaces.iter().find(|interface| interface.ip == local).map(|interface| &interface.name)
    };
    let is_on_link =
        interfaces.iter().any(|interface| interface.ip == source && interface.contains(ip));
    is_on_link || name_of(source) != name_of(default)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn classifies_public_and_private_addresses() {
        for text in ["8.8.8.8", "100.128.0.1", "172.32.0.1", "2606:4700::1"] {
            assert!(is_public(ip(text)), "{text}");
        }
        let private = "10.1.2.3 192.168.0.1 172.16.0.1 100.64.0.1 169.254.1.1 198.18.0.1 fd00::1 ::ffff:10.0.0.1";
        for text in private.split(' ') {
            assert!(is_private(ip(text)) && !is_public(ip(text)), "{text}");
        }
        for text in ["127.0.0.1", "::1", "0.0.0.0"] {
            assert!(!is_private(ip(text)) && !is_public(ip(text)), "{text}");
        }
    }

    #[test]
    fn a_lan_and_a_vpn_are_own_networks_and_other_private_ranges_are_not() {
        let interfaces = [
            ("eth0", "192.168.1.5", 24),
            ("eth0", "2606:4700::5", 64),
            ("eth0", "fd00::5", 64),
            ("wg0", "10.8.0.2", 32),
        ]
        .map(|(name, text, prefix_bits)| Interface {
            name: name.into(),
            ip: ip(text),
            prefix_bits,
        });
        for (remote, source, default, expected) in [
            ("192.168.1.9", "192.168.1.5", Some("192.168.1.5"), true),
            ("192.168.2.9", "192.168.1.5", Some("192.168.1.5"), false),
            ("192.168.2.9", "192.168.1.5", None, true),
            ("10.8.7.7", "10.8.0.2", Some("192.168.1.5"), true),
            ("fd00::9", "fd00::5", Some("2606:4700::5"), true),
            ("fd77::9", "fd00::5", Some("2606:4700::5"), false),
        ] {
            let found = avoids_default_route(ip(remote), ip(source), default.map(ip), &interfaces);
            assert_eq!(found, expected, "{remote}");
        }
    }
}
