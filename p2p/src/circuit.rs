//! Parses peers' addresses, which are either direct or circuits through a relay.
//!
//! ```text
//! /ip4/192.0.2.1/tcp/4001[/p2p/PEER]                          direct
//! /ip4/192.0.2.1/tcp/4001/p2p/RELAY/p2p-circuit[/p2p/PEER]    circuit
//! ```

use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};

use crate::config::split_address;
use crate::identity;

/// A parsed peer address, with the trailing peer id split off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ParsedAddress {
    /// A host and port, and the trailing peer id if there is one.
    Direct(Multiaddr, Option<PeerId>),
    /// A relayed address up to `/p2p-circuit`, with its relay and its optional destination.
    Circuit { address: Multiaddr, relay: PeerId, peer: Option<PeerId> },
    /// An address whose transport no build supports.
    Unknown,
    /// An address that no honest node produces: a nested circuit, a circuit without a valid relay,
    /// or a circuit whose destination is not another peer.
    Bad,
}

/// Parses an address of at most 256 bytes, without checking whether this build can dial it.
pub(crate) fn parse(address: &Multiaddr) -> ParsedAddress {
    let mut protocols = address.iter();
    let head: Multiaddr =
        protocols.by_ref().take_while(|part| *part != Protocol::P2pCircuit).collect();
    if head.len() == address.len() {
        return split_address(address)
            .map_or(ParsedAddress::Unknown, |(base, peer)| ParsedAddress::Direct(base, peer));
    }

    let peer = match (protocols.next(), protocols.next()) {
        (None, _) => None,
        (Some(Protocol::P2p(peer)), None) => Some(peer),
        _ => return ParsedAddress::Bad,
    };
    let Some(Protocol::P2p(relay)) = head.iter().last() else { return ParsedAddress::Bad };
    if !identity::is_valid(&relay) || peer == Some(relay) {
        return ParsedAddress::Bad;
    }

    match split_address(&head) {
        Some((base, _)) => {
            ParsedAddress::Circuit { address: circuit_address(base, relay), relay, peer }
        }
        None => ParsedAddress::Unknown,
    }
}

/// Returns the circuit address through `relay`, which listens at `base`.
pub(crate) fn circuit_address(base: Multiaddr, relay: PeerId) -> Multiaddr {
    base.with(Protocol::P2p(relay)).with(Protocol::P2pCircuit)
}

/// Returns whether the address goes through a relay.
pub(crate) fn is_circuit(address: &Multiaddr) -> bool {
    address.iter().any(|part| part == Protocol::P2pCircuit)
}

/// Returns the relay of a circuit address.
pub(crate) fn relay_of(address: &Multiaddr) -> Option<PeerId> {
    let mut before = None;
    for part in address {
        match part {
            Protocol::P2pCircuit => return before,
            Protocol::P2p(peer) => before = Some(peer),
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::tests::record;

    fn peer(seed: u8) -> PeerId {
        identity::peer_of(&record(seed).signer).unwrap()
    }

    fn parse_text(text: &str) -> ParsedAddress {
        parse(&text.parse().unwrap())
    }

    #[test]
    fn parses_circuits_with_and_without_a_destination() {
        let relay = peer(1);
        for host in ["ip4/192.0.2.1", "ip6/2001:db8::1", "dns/relay.example", "dns4/a.example"] {
            let text = format!("/{host}/tcp/4001/p2p/{relay}/p2p-circuit");
            let address: Multiaddr = text.parse().unwrap();
            assert_eq!(
                parse_text(&text),
                ParsedAddress::Circuit { address: address.clone(), relay, peer: None }
            );
            assert_eq!(relay_of(&address), Some(relay));
            let named = format!("{text}/p2p/{}", peer(2));
            assert_eq!(
                parse_text(&named),
                ParsedAddress::Circuit { address, relay, peer: Some(peer(2)) }
            );
        }
        let direct = "/ip4/192.0.2.1/tcp/4001";
        assert_eq!(parse_text(direct), ParsedAddress::Direct(direct.parse().unwrap(), None));
        assert_eq!(relay_of(&format!("{direct}/p2p/{relay}").parse().unwrap()), None);
    }

    #[test]
    fn hostile_circuits_are_refused() {
        let relay = peer(1);
        let other = peer(2);
        let mut hashed = vec![0x12, 0x20];
        hashed.extend([5; 32]);
        let hashed = PeerId::from_bytes(&hashed).unwrap();
        let base = "/ip4/192.0.2.1/tcp/4001";
        for text in [
            format!("{base}/p2p/{relay}/p2p-circuit/p2p/{other}/p2p-circuit"),
            format!("{base}/p2p/{relay}/p2p-circuit/p2p-circuit"),
            format!("{base}/p2p/{relay}/p2p-circuit/p2p/{other}/p2p/{other}"),
            format!("{base}/p2p/{relay}/p2p-circuit/ip4/127.0.0.1/tcp/1"),
            format!("{base}/p2p/{relay}/p2p-circuit/p2p/{relay}"),
            format!("{base}/p2p/{hashed}/p2p-circuit"),
            format!("{base}/p2p-circuit"),
            "/p2p-circuit".to_owned(),
        ] {
            assert_eq!(parse_text(&text), ParsedAddress::Bad, "{text}");
        }
    }

    #[test]
    fn unknown_relay_transport_is_not_invalid() {
        let relay = peer(1);
        for text in [
            format!("/ip4/192.0.2.1/udp/1/webrtc-direct/p2p/{relay}/p2p-circuit"),
            format!("/p2p/{relay}/p2p-circuit"),
            "/unix/tmp".to_owned(),
        ] {
            assert_eq!(parse_text(&text), ParsedAddress::Unknown, "{text}");
        }
    }
}
