//! A peer's self-signed list of network addresses.

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::Hotkey;
use crate::{limits, proto};

/// A self-signed, expiring record of a peer's addresses. The record with the highest `seq` replaces
/// the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerRecord {
    /// The peer's hotkey; its libp2p `PeerId` derives from it.
    pub signer: Hotkey,
    /// The sequence number of this record.
    pub seq: u64,
    /// The expiry time in Unix seconds, at most [`limits::PEER_TTL_SECONDS`] in the future.
    pub expires: u64,
    /// The peer's 1 to 8 multiaddrs.
    pub addresses: Vec<String>,
    /// Whether the peer is an archive node, which never prunes epochs.
    pub archive: bool,
}

impl Canonical for PeerRecord {
    type Proto = proto::PeerRecord;

    fn to_proto(&self) -> proto::PeerRecord {
        proto::PeerRecord {
            signer: self.signer.as_bytes().to_vec(),
            seq: self.seq,
            expires: self.expires,
            addresses: self.addresses.clone(),
            archive: self.archive,
        }
    }

    fn from_proto(proto: proto::PeerRecord) -> Result<Self, DecodeError> {
        if !(1..=limits::PEER_ADDRESSES).contains(&proto.addresses.len()) {
            return Err(DecodeError::field("addresses", "must be 1 to 8"));
        }
        if proto.addresses.iter().any(|text| text.is_empty() || text.len() > limits::ADDRESS_BYTES)
        {
            return Err(DecodeError::field("addresses", "must be 1 to 256 bytes each"));
        }
        Ok(Self {
            signer: codec::hash32("signer", &proto.signer, Hotkey::new)?,
            seq: proto.seq,
            expires: proto.expires,
            addresses: proto.addresses,
            archive: proto.archive,
        })
    }
}
