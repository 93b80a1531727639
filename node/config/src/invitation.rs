//! The one-line invitation that lets a new node find a subnet (`docs/spec/joining.md`).
//!
//! ```text
//! ganglion:SUBNET,ADDRESS[,ADDRESS...][,EPOCH:CUTID],CHECKSUM
//! ```

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use ganglion_persist::snapshots::Checkpoint;
use ganglion_types::{SubnetId, limits};
use multiaddr::{Multiaddr, Protocol};

use crate::pasted::LineForm;

const PREFIX: &str = "ganglion:";
const FORM: LineForm = LineForm { prefix: PREFIX, tag: "ganglion/invitation" };
/// Maximum number of addresses in an invitation.
pub const ADDRESSES_MAX: usize = 8;
/// Maximum input size, which exceeds the longest valid invitation.
const LINE_BYTES_MAX: usize = 4 * 1024;

/// Why a line is not an invitation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvitationError {
    /// The text lacks the invitation prefix.
    #[error("invalid invitation: it must begin with `{PREFIX}`")]
    Prefix,
    /// The invitation was altered or truncated.
    #[error("invalid invitation: its checksum does not match, so a character is wrong or missing")]
    Checksum,
    /// The invitation is malformed for the given reason.
    #[error("invalid invitation: {0}")]
    Form(&'static str),
    /// An address that cannot be dialed.
    #[error(
        "invalid address {0:?}: expected HOST:PORT, or /ip4/203.0.113.7/tcp/7800/p2p/12D3Koo..."
    )]
    Address(String),
}

/// The network from which an address can be dialed, ordered narrowest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// The same machine only.
    Loopback,
    /// The same private network only.
    Private,
    /// The internet, as far as the address shows.
    Public,
}

impl Scope {
    /// Returns the scope's name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Loopback => "loopback",
            Self::Private => "private",
            Self::Public => "public",
        }
    }

    fn of_ip(ip: IpAddr) -> Self {
        match ip.to_canonical() {
            ip if ip.is_loopback() => Self::Loopback,
            IpAddr::V4(ip) => {
                let is_carrier_nat = matches!(ip.octets(), [100, 64..=127, ..]);
                let is_private = ip.is_private() || ip.is_link_local() || is_carrier_nat;
                if is_private { Self::Private } else { Self::Public }
            }
            IpAddr::V6(ip) if ip.is_unique_local() || ip.is_unicast_link_local() => Self::Private,
            IpAddr::V6(_) => Self::Public,
        }
    }
}

/// A host, a TCP port and a peer id, written in characters that no shell interprets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerAddress {
    text: String,
    scope: Scope,
}

impl PeerAddress {
    /// Creates the address of `peer_id` at `endpoint`, which is `HOST:PORT` or a multiaddr. A peer
    /// id in the multiaddr takes precedence.
    ///
    /// # Errors
    /// If other nodes could not dial the address.
    pub fn at(endpoint: &str, peer_id: &str) -> Result<Self, InvitationError> {
        let base = match (endpoint.parse::<SocketAddr>(), endpoint.split_once(':')) {
            (Ok(SocketAddr::V4(at)), _) => format!("/ip4/{}/tcp/{}", at.ip(), at.port()),
            (Ok(SocketAddr::V6(at)), _) => format!("/ip6/{}/tcp/{}", at.ip(), at.port()),
            (Err(_), Some((host, port))) if !endpoint.contains('/') => {
                format!("/dns/{host}/tcp/{port}")
            }
            _ => endpoint.to_owned(),
        };
        let text = if base.contains("/p2p/") { base } else { format!("{base}/p2p/{peer_id}") };
        Self::checked(&text).ok_or_else(|| InvitationError::Address(endpoint.into()))
    }

    fn checked(text: &str) -> Option<Self> {
        if text.len() > limits::ADDRESS_BYTES || !text.chars().all(is_plain) {
            return None;
        }
        let address: Multiaddr = text.parse().ok()?;
        let parts: Vec<Protocol<'_>> = address.iter().collect();
        let [host, Protocol::Tcp(1..), Protocol::P2p(_)] = &parts[..] else { return None };
        let scope = match host {
            Protocol::Ip4(ip) if !ip.is_unspecified() => Scope::of_ip((*ip).into()),
            Protocol::Ip6(ip) if !ip.is_unspecified() => Scope::of_ip((*ip).into()),
            Protocol::Dns(name) | Protocol::Dns4(name) | Protocol::Dns6(name) => match &**name {
                "" => return None,
                "localhost" => Scope::Loopback,
                name if !name.contains('.') || name.ends_with(".local") => Scope::Private,
                _ => Scope::Public,
            },
            _ => return None,
        };
        Some(Self { text: address.to_string(), scope })
    }

    /// Returns the multiaddr, which ends in the peer id.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the network from which the address can be dialed.
    #[must_use]
    pub const fn scope(&self) -> Scope {
        self.scope
    }
}

/// A subnet's id and the addresses of some of its peers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invitation {
    /// The hash of the manifest.
    pub subnet: SubnetId,
    /// The peers to contact first, 1 to [`ADDRESSES_MAX`].
    pub addresses: Vec<PeerAddress>,
    /// A checkpoint from which the new node can sync, if it trusts the inviter.
    pub checkpoint: Option<Checkpoint>,
}

impl Invitation {
    /// Creates an invitation.
    ///
    /// # Errors
    /// If there are no addresses, or too many.
    pub fn new(
        subnet: SubnetId,
        addresses: Vec<PeerAddress>,
        checkpoint: Option<Checkpoint>,
    ) -> Result<Self, InvitationError> {
        if !(1..=ADDRESSES_MAX).contains(&addresses.len()) {
            return Err(InvitationError::Form("it must have 1 to 8 addresses"));
        }
        Ok(Self { subnet, addresses, checkpoint })
    }

    /// Returns the widest scope among the addresses.
    #[must_use]
    pub fn scope(&self) -> Scope {
        self.addresses.iter().map(PeerAddress::scope).max().unwrap_or(Scope::Loopback)
    }

    /// Returns the addresses as multiaddrs.
    #[must_use]
    pub fn bootnodes(&self) -> Vec<String> {
        self.addresses.iter().map(|address| address.text.clone()).collect()
    }
}

/// Returns whether a field may contain `c`.
fn is_plain(c: char) -> bool {
    c.is_ascii_alphanumeric() || "/.:-_".contains(c)
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = vec![self.subnet.to_hex()];
        fields.extend(self.bootnodes());
        fields.extend(self.checkpoint.iter().map(Checkpoint::to_string));
        f.write_str(&FORM.write(&fields.join(",")))
    }
}

impl FromStr for Invitation {
    type Err = InvitationError;

    /// Parses an invitation, ignoring what mail and chat programs add: surrounding text, and
    /// characters that no invitation contains, such as white space and quotes. The checksum detects
    /// any other change.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.len() > LINE_BYTES_MAX {
            return Err(InvitationError::Form("it is longer than 4 KiB"));
        }
        let line: String = text.chars().filter(|c| *c == ',' || is_plain(*c)).collect();
        let mut fields = FORM.find_body(&line)?.split(',').peekable();
        let subnet = fields.next().and_then(SubnetId::from_hex);
        let subnet = subnet.ok_or(InvitationError::Form("its subnet id is malformed"))?;
        let mut addresses = Vec::new();
        while let Some(text) = fields.next_if(|field| field.starts_with('/')) {
            let invalid = || InvitationError::Address(text.into());
            addresses.push(PeerAddress::checked(text).ok_or_else(invalid)?);
        }
        let checkpoint = fields.next().map(str::parse).transpose();
        match (checkpoint, fields.next()) {
            (Ok(checkpoint), None) => Self::new(subnet, addresses, checkpoint),
            _ => Err(InvitationError::Form("it has a field that this version does not know")),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ganglion_types::{CutId, Epoch};

    use super::*;
    use crate::keys::{KeyPair, peer_id};

    fn at(endpoint: &str) -> Result<PeerAddress, InvitationError> {
        PeerAddress::at(endpoint, &peer_id(&KeyPair::from_seed(&[1; 32]).hotkey()).to_string())
    }

    fn invitation() -> Invitation {
        let endpoints = ["203.0.113.7:7800", "[2001:db8::1]:7800", "node.example.org:7800"];
        let checkpoint = Checkpoint::Cut(Epoch::new(128), CutId::new([9; 32]));
        let addresses = endpoints.map(|endpoint| at(endpoint).unwrap()).to_vec();
        Invitation::new(SubnetId::new([7; 32]), addresses, Some(checkpoint)).unwrap()
    }

    #[test]
    fn a_line_needs_no_quotes_and_survives_wrapping() {
        let line = invitation().to_string();
        assert!(line.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/.:,".contains(&byte)));
        assert_eq!(line.parse(), Ok(invitation()));
        assert_eq!(format!(" {}\n  {}\r\n", &line[..72], &line[72..]).parse(), Ok(invitation()));
    }

    #[test]
    fn parses_an_invitation_mangled_by_mail_or_chat() {
        let line = invitation().to_string();
        let (head, tail) = line.split_at(72);
        for pasted in [
            format!("> {head}\n>> {tail}"),
            format!("{head}\u{200b}\u{ad}{tail}."),
            format!("{head}=\r\n{tail}"),
            format!("Our Ganglion: run `ganglion join {line}`, and tell me."),
            format!("“G{}”", &line[1..]),
            format!("<{line}|{line}>"),
        ] {
            assert_eq!(pasted.parse(), Ok(invitation()), "{pasted}");
        }
        let two = format!("{line} or {}", Invitation { checkpoint: None, ..invitation() });
        assert!(two.parse::<Invitation>().unwrap_err().to_string().contains("two different"));
    }

    #[test]
    fn any_wrong_or_missing_character_fails_the_checksum() {
        let line = invitation().to_string();
        for at in PREFIX.len()..line.len() {
            let head = &line[..at];
            let tail = &line[at + 1..];
            for typed in [format!("{head}+{tail}"), format!("{head}{tail}"), head.to_owned()] {
                assert_eq!(typed.parse::<Invitation>(), Err(InvitationError::Checksum), "{typed}");
            }
        }
        assert_eq!(line[1..].parse::<Invitation>(), Err(InvitationError::Prefix));
    }

    #[test]
    fn rejects_malformed_fields_despite_a_valid_checksum() {
        let id = SubnetId::new([7; 32]).to_hex();
        let address = at("10.0.0.1:1").unwrap().text;
        for body in [
            id.clone(),
            format!("{id},{}", [address.as_str(); ADDRESSES_MAX + 1].join(",")),
            format!("{id},/ip4/10.0.0.1/tcp/1"),
            format!("{id},{address},genesis,more"),
            format!("00,{address}"),
        ] {
            let error = FORM.write(&body).parse::<Invitation>();
            assert_matches!(error, Err(InvitationError::Form(_) | InvitationError::Address(_)));
        }
    }

    #[test]
    fn addresses_have_a_scope_or_are_refused() {
        for (endpoint, scope) in [
            ("127.0.0.1:1", Some(Scope::Loopback)),
            ("localhost:1", Some(Scope::Loopback)),
            ("/ip4/192.168.1.2/tcp/1", Some(Scope::Private)),
            ("100.64.0.1:1", Some(Scope::Private)),
            ("[fd00::1]:1", Some(Scope::Private)),
            ("node.example.org:1", Some(Scope::Public)),
            ("0.0.0.0:1", None),
            ("10.0.0.1:0", None),
            ("10.0.0.1", None),
            ("/dns/$(id).example.org/tcp/1", None),
        ] {
            assert_eq!(at(endpoint).ok().map(|address| address.scope()), scope, "{endpoint}");
        }
    }
}
