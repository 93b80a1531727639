//! Converts between hotkeys and peer ids. A `PeerId` is the identity multihash of the ed25519
//! public key.

use libp2p::PeerId;
use libp2p::identity::{Keypair, PublicKey, ed25519};

use ed25519_dalek::SigningKey;
use ganglion_types::Hotkey;

/// Returns the peer id of a hotkey, as it appears after `/p2p/` in an address, or `None` if the
/// hotkey is not a valid ed25519 key.
#[must_use]
pub fn peer_id(hotkey: &Hotkey) -> Option<String> {
    peer_of(hotkey).map(|peer| peer.to_base58())
}

pub(crate) fn peer_of(hotkey: &Hotkey) -> Option<PeerId> {
    let key = ed25519::PublicKey::try_from_bytes(hotkey.as_bytes()).ok()?;
    Some(PublicKey::from(key).to_peer_id())
}

/// Returns the hotkey in a peer id, or `None` if the peer's key is not ed25519.
pub(crate) fn hotkey_of(peer: &PeerId) -> Option<Hotkey> {
    const IDENTITY: u64 = 0;
    let hash = peer.as_ref();
    if hash.code() != IDENTITY {
        return None;
    }
    let key = PublicKey::try_decode_protobuf(hash.digest()).ok()?.try_into_ed25519().ok()?;
    Some(Hotkey::new(key.to_bytes()))
}

pub(crate) fn keypair(key: &SigningKey) -> Keypair {
    Keypair::ed25519_from_bytes(key.to_bytes()).expect("32 bytes are an ed25519 secret")
}

#[cfg(test)]
mod tests {
    use super::*;
    use ganglion_types::sign;

    #[test]
    fn hotkey_and_peer_id_round_trip() {
        let key = SigningKey::from_bytes(&[7; 32]);
        let hotkey = sign::hotkey_of(&key);
        let peer = keypair(&key).public().to_peer_id();
        assert_eq!(peer_of(&hotkey), Some(peer));
        assert_eq!(hotkey_of(&peer), Some(hotkey));
    }

    #[test]
    fn a_hashed_peer_id_has_no_hotkey() {
        // A SHA-256 multihash, as used for long keys such as RSA.
        let mut bytes = vec![0x12, 0x20];
        bytes.extend([5; 32]);
        let peer = PeerId::from_bytes(&bytes).unwrap();
        assert_eq!(hotkey_of(&peer), None);
    }
}
