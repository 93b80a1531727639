//! Validation of received peer records, cheapest check first.

use libp2p::{Multiaddr, PeerId};

use ganglion_types::{Body, Canonical as _, Hotkey, Item, PeerRecord, SubnetId, limits, proto};

use crate::circuit::{self, ParsedAddress};
use crate::config::is_supported;
use crate::identity;
use crate::scope::is_ipv6;
use crate::topics::RECORD_BYTES;

/// Why a peer record was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RecordError {
    #[error("the record is not a canonical item of at most {RECORD_BYTES} bytes")]
    Malformed,
    #[error("the item is not a peer record")]
    Kind,
    #[error("the record belongs to another subnet")]
    Subnet,
    #[error("the record is this node's own")]
    Own,
    #[error("expired")]
    Expired,
    #[error("the record expires too far ahead")]
    TooFarAhead,
    #[error("the record is older than the stored one")]
    Stale,
    #[error("an address in the record is invalid or names another peer")]
    Address,
    #[error("the record is not signed by its peer")]
    Signature,
    #[error("the peer record store is full")]
    Full,
}

impl RecordError {
    /// Returns whether an honest peer may have sent the record, for example because of clock skew
    /// or reordering.
    pub(crate) const fn is_benign(&self) -> bool {
        match self {
            Self::Own | Self::Expired | Self::TooFarAhead | Self::Stale | Self::Full => true,
            Self::Malformed | Self::Kind | Self::Subnet | Self::Address | Self::Signature => false,
        }
    }

    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::Kind => "kind",
            Self::Subnet => "subnet",
            Self::Own => "own",
            Self::Expired => "expired",
            Self::TooFarAhead => "too_far_ahead",
            Self::Stale => "stale",
            Self::Address => "address",
            Self::Signature => "signature",
            Self::Full => "full",
        }
    }
}

/// A record that passed all checks.
#[derive(Clone, Debug)]
pub(crate) struct VerifiedRecord {
    pub(crate) item: Item,
    pub(crate) record: PeerRecord,
    pub(crate) peer: PeerId,
    /// The record's addresses that this build can dial.
    pub(crate) addresses: Vec<Multiaddr>,
}

/// Decodes a gossiped record.
pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Item, RecordError> {
    Item::from_bytes(bytes, RECORD_BYTES).map_err(|_| RecordError::Malformed)
}

/// Decodes a record from a request or response.
pub(crate) fn from_proto(item: proto::Item) -> Result<Item, RecordError> {
    if item.body.len() > RECORD_BYTES {
        return Err(RecordError::Malformed);
    }
    Item::from_proto(item).map_err(|_| RecordError::Malformed)
}

/// The context in which a record is validated.
#[derive(Debug)]
pub(crate) struct RecordContext<'a> {
    pub(crate) subnet: &'a SubnetId,
    /// The current time in Unix seconds.
    pub(crate) now: u64,
    /// The sequence number of the signer's stored record.
    pub(crate) stored_seq: Option<u64>,
    /// Whether to accept an expired record. Saved records are dialed after expiry, but not shared.
    pub(crate) allow_expired: bool,
}

/// Returns the record's signer without verifying the signature.
pub(crate) fn claimed_signer(item: &Item) -> Result<Hotkey, RecordError> {
    match item.body() {
        Body::PeerRecord(record) => Ok(record.signer),
        _ => Err(RecordError::Kind),
    }
}

/// Checks subnet, expiry, sequence and addresses: all but the signature.
pub(crate) fn check_form(
    item: &Item,
    context: &RecordContext<'_>,
) -> Result<(PeerId, Vec<Multiaddr>), RecordError> {
    let Body::PeerRecord(record) = item.body() else { return Err(RecordError::Kind) };
    if item.subnet() != context.subnet {
        return Err(RecordError::Subnet);
    }
    if record.expires <= context.now && !context.allow_expired {
        return Err(RecordError::Expired);
    }
    if record.expires > context.now.saturating_add(limits::PEER_TTL_SECONDS) {
        return Err(RecordError::TooFarAhead);
    }
    if context.stored_seq.is_some_and(|stored| record.seq <= stored) {
        return Err(RecordError::Stale);
    }
    let peer = identity::peer_of(&record.signer).ok_or(RecordError::Signature)?;
    let addresses = addresses_of(record, &peer)?;
    Ok((peer, addresses))
}

/// Validates a record, checking the signature last.
pub(crate) fn verify(
    item: Item,
    context: &RecordContext<'_>,
) -> Result<VerifiedRecord, RecordError> {
    let (peer, addresses) = check_form(&item, context)?;
    if !item.verify() {
        return Err(RecordError::Signature);
    }
    let Body::PeerRecord(record) = item.body().clone() else { return Err(RecordError::Kind) };
    Ok(VerifiedRecord { item, record, peer, addresses })
}

/// Returns the addresses that this build can dial, at most one per relay and IP family. An invalid address is an
/// error, while an unsupported transport is skipped.
fn addresses_of(record: &PeerRecord, peer: &PeerId) -> Result<Vec<Multiaddr>, RecordError> {
    let mut dialable = Vec::new();
    let mut relays = Vec::new();
    for text in &record.addresses {
        let address: Multiaddr = text.parse().map_err(|_| RecordError::Address)?;
        match circuit::parse(&address) {
            ParsedAddress::Direct(_, Some(named))
            | ParsedAddress::Circuit { peer: Some(named), .. }
                if named != *peer =>
            {
                return Err(RecordError::Address);
            }
            ParsedAddress::Circuit { relay, .. } if relay == *peer => {
                return Err(RecordError::Address);
            }
            ParsedAddress::Bad => return Err(RecordError::Address),
            _ if !is_supported(&address) => {}
            ParsedAddress::Direct(base, _) => dialable.push(base),
            ParsedAddress::Circuit { address, relay, .. }
                if !relays.contains(&(relay, is_ipv6(&address))) =>
            {
                relays.push((relay, is_ipv6(&address)));
                dialable.push(address);
            }
            ParsedAddress::Circuit { .. } | ParsedAddress::Unknown => {}
        }
    }
    Ok(dialable)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use ed25519_dalek::SigningKey;
    use ganglion_types::sign;

    pub(crate) const NOW: u64 = 1_700_000_000;
    pub(crate) const SUBNET: SubnetId = SubnetId::new([1; 32]);

    pub(crate) fn key(seed: u8) -> SigningKey {
        SigningKey::from_bytes(&[seed; 32])
    }

    pub(crate) fn record(seed: u8) -> PeerRecord {
        PeerRecord {
            signer: sign::hotkey_of(&key(seed)),
            seq: 5,
            expires: NOW + 100,
            addresses: vec!["/ip4/127.0.0.1/tcp/4001".into()],
            archive: false,
        }
    }

    pub(crate) fn signed(record: PeerRecord, seed: u8) -> Item {
        Item::sign(SUBNET, Body::PeerRecord(record), &key(seed))
    }

    pub(crate) fn context() -> RecordContext<'static> {
        RecordContext { subnet: &SUBNET, now: NOW, stored_seq: None, allow_expired: false }
    }

    #[test]
    fn accepts_a_valid_record_from_gossip_and_from_requests() {
        let item = signed(record(7), 7);
        let read = from_bytes(&item.to_bytes()).unwrap();
        assert_eq!(from_proto(item.to_proto()).unwrap(), read);
        let verified = verify(read, &context()).unwrap();
        assert_eq!(verified.addresses.len(), 1);
        assert_eq!(identity::hotkey_of(&verified.peer), Some(record(7).signer));
    }

    #[test]
    fn reports_the_specific_validation_error() {
        let named = |peer: &str| vec![format!("/ip4/127.0.0.1/tcp/1/p2p/{peer}")];
        let other = identity::peer_id(&record(8).signer).unwrap();
        let good = record(7);
        let far = NOW + limits::PEER_TTL_SECONDS;
        let cases = [
            (signed(PeerRecord { expires: NOW, ..good.clone() }, 7), RecordError::Expired),
            (signed(PeerRecord { expires: far + 1, ..good.clone() }, 7), RecordError::TooFarAhead),
            (
                signed(PeerRecord { addresses: named(&other), ..good.clone() }, 7),
                RecordError::Address,
            ),
            (
                signed(PeerRecord { addresses: vec!["x".into()], ..good.clone() }, 7),
                RecordError::Address,
            ),
            (signed(good.clone(), 8), RecordError::Signature),
            (
                Item::sign(SubnetId::new([2; 32]), Body::PeerRecord(good.clone()), &key(7)),
                RecordError::Subnet,
            ),
        ];
        for (item, fault) in cases {
            assert_eq!(verify(item, &context()).unwrap_err(), fault);
        }
        let stored = RecordContext { stored_seq: Some(5), ..context() };
        assert_eq!(verify(signed(good.clone(), 7), &stored).unwrap_err(), RecordError::Stale);
        assert!(verify(signed(PeerRecord { expires: far, ..good.clone() }, 7), &context()).is_ok());
        let newer = RecordContext { stored_seq: Some(4), ..context() };
        assert!(verify(signed(good, 7), &newer).is_ok());
        assert!(RecordError::Stale.is_benign() && !RecordError::Signature.is_benign());
    }

    /// A record that fails a cheap check must not cost a signature verification.
    #[test]
    fn the_signature_is_checked_last() {
        let stale = RecordContext { stored_seq: Some(9), ..context() };
        assert_eq!(verify(signed(record(7), 8), &stale).unwrap_err(), RecordError::Stale);
        let late = RecordContext { now: NOW + 200, ..context() };
        assert_eq!(verify(signed(record(7), 8), &late).unwrap_err(), RecordError::Expired);
    }

    #[test]
    fn skips_an_unknown_transport_without_an_error() {
        let addresses =
            vec!["/ip4/127.0.0.1/udp/1/webrtc-direct".into(), "/ip4/127.0.0.1/tcp/1".into()];
        let item = signed(PeerRecord { addresses, ..record(7) }, 7);
        assert_eq!(verify(item, &context()).unwrap().addresses.len(), 1);
    }

    /// If builds disagreed, a node could be penalized for forwarding a record that it found valid.
    #[test]
    fn rejects_an_invalid_quic_address_in_every_build() {
        let id = |seed| identity::peer_of(&record(seed).signer).unwrap();
        let base = "/ip4/192.0.2.1/udp/1/quic-v1";
        let dialable_count = |address: String| {
            let addresses = vec![address, "/ip4/192.0.2.1/tcp/1".into()];
            let verified = verify(signed(PeerRecord { addresses, ..record(7) }, 7), &context());
            verified.map(|verified| verified.addresses.len())
        };
        let dialed = if cfg!(feature = "quic") { 2 } else { 1 };
        let circuit = format!("{base}/p2p/{}/p2p-circuit", id(1));
        for good in [base.to_owned(), format!("{base}/p2p/{}", id(7)), circuit.clone()] {
            assert_eq!(dialable_count(good.clone()), Ok(dialed), "{good}");
        }
        let own = format!("{base}/p2p/{}/p2p-circuit", id(7));
        for bad in [format!("{base}/p2p/{}", id(8)), format!("{circuit}/p2p/{}", id(8)), own] {
            assert_eq!(dialable_count(bad.clone()), Err(RecordError::Address), "{bad}");
        }
    }

    #[test]
    fn keeps_one_circuit_per_relay_and_rejects_invalid_circuits() {
        let id = |seed| identity::peer_of(&record(seed).signer).unwrap();
        let circuit =
            |port, relay: PeerId| format!("/ip4/192.0.2.1/tcp/{port}/p2p/{relay}/p2p-circuit");
        let dialable_count = |addresses: &[String]| {
            let record = PeerRecord { addresses: addresses.to_vec(), ..record(7) };
            verify(signed(record, 7), &context()).map(|verified| verified.addresses.len())
        };
        let first = circuit(1, id(1));
        assert_eq!(dialable_count(&[first.clone(), circuit(2, id(1)), circuit(2, id(2))]), Ok(2));
        assert_eq!(dialable_count(&[format!("{first}/p2p/{}", id(7))]), Ok(1));
        for hostile in [
            format!("{first}/p2p/{}", id(8)),
            circuit(1, id(7)),
            format!("{first}/p2p/{}/p2p-circuit", id(7)),
            circuit(1, PeerId::from_bytes(&[&[0x12, 0x20][..], &[5; 32]].concat()).unwrap()),
        ] {
            assert_eq!(
                dialable_count(std::slice::from_ref(&hostile)),
                Err(RecordError::Address),
                "{hostile}"
            );
        }
    }

    #[test]
    fn accepts_an_expired_record_from_the_local_store() {
        let own = RecordContext { now: NOW + 9_999, allow_expired: true, ..context() };
        assert!(verify(signed(record(7), 7), &own).is_ok());
        assert_eq!(verify(signed(record(7), 8), &own).unwrap_err(), RecordError::Signature);
    }

    #[test]
    fn oversized_or_undecodable_records_are_malformed() {
        assert_eq!(from_bytes(&[0; RECORD_BYTES + 1]), Err(RecordError::Malformed));
        assert_eq!(from_bytes(b"nothing"), Err(RecordError::Malformed));
        let mut item = signed(record(7), 7).to_proto();
        item.body = vec![0; RECORD_BYTES + 1];
        assert_eq!(from_proto(item), Err(RecordError::Malformed));
    }
}
