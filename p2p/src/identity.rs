//! Converts between hotkeys and peer ids. A `PeerId` is the identity multihash of the ed25519
//! public key.

use libp2p::PeerId;
use libp2p::identity::{Keypair, ed25519};
use libp2p::multihash::Multihash;

use ed25519_dalek::SigningKey;
use ganglion_types::Hotkey;

/// The code of the multihash that contains its input.
const IDENTITY: u64 = 0;
/// What precedes the key in libp2p's protobuf encoding of an ed25519 public key.
const KEY_PREFIX: [u8; 4] = [0x08, 0x01, 0x12, 0x20];

/// Returns the peer id of a hotkey, as it appears after `/p2p/` in an address, or `None` if the
/// hotkey is not a valid ed25519 key.
#[must_use]
pub fn peer_id(hotkey: &Hotkey) -> Option<String> {
    ed25519::PublicKey::try_from_bytes(hotkey.as_bytes()).ok()?;
    peer_of(hotkey).map(|peer| peer.to_base58())
}

/// Like [`peer_id`], without checking that the key is a point on the curve. That would cost a tenth
/// of a signature check, and no peer can complete a handshake with any other key.
pub(crate) fn peer_of(hotkey: &Hotkey) -> Option<PeerId> {
    let encoded = [KEY_PREFIX.as_slice(), hotkey.as_bytes()].concat();
    PeerId::from_multihash(Multihash::wrap(IDENTITY, &encoded).ok()?).ok()
}

/// Returns the hotkey in a peer id, or `None` if the peer's key is not ed25519.
pub(crate) fn hotkey_of(peer: &PeerId) -> Option<Hotkey> {
    let hash = peer.as_ref();
    if hash.code() != IDENTITY {
        return None;
    }
    Hotkey::from_slice(hash.digest().strip_prefix(&KEY_PREFIX)?)
}

/// Returns whether a peer id in an address contains a valid ed25519 key.
pub(crate) fn is_valid(peer: &PeerId) -> bool {
    hotkey_of(peer).is_some_and(|key| ed25519::PublicKey::try_from_bytes(key.as_bytes()).is_ok())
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
