//! Signing and verification of domain-separated messages.
//!
//! ```text
//! hash      = blake3( "ganglion/item" ‖ version u32 BE ‖ subnet 32 ‖ kind u32 BE ‖ body )
//! signature = ed25519( "ganglion/1 " ‖ hash )
//! ```
//! The hash is the item's id. No key signs a bare digest, and the fixed-width header prevents a
//! body of one kind from being read as another kind. Verification is strict (RFC 8032 with the
//! cofactorless equation and no small-order points), so all nodes agree on whether a signature is
//! valid.

mod many;

use ed25519_dalek::{Signer as _, SigningKey, VerifyingKey};

pub use self::many::verify_all;
use crate::ids::{Hotkey, Signature, SubnetId};
use crate::item::Kind;
use crate::preimage::Preimage;
use crate::{Digest, PROTOCOL_VERSION};

const TAG: &[u8] = b"ganglion/item";
const SIGNED: &[u8] = b"ganglion/1 ";

/// Returns the domain-separated hash that is signed for a `body` of `kind` in `subnet`.
#[must_use]
pub fn preimage_hash(subnet: &SubnetId, kind: Kind, body: &[u8]) -> [u8; 32] {
    let mut preimage = Preimage::new();
    preimage.push(TAG);
    preimage.push(&PROTOCOL_VERSION.to_be_bytes());
    preimage.push(subnet.as_bytes());
    preimage.push(&kind.number().to_be_bytes());
    preimage.push(body);
    preimage.hash()
}

/// Signs a preimage hash.
#[must_use]
pub fn sign(key: &SigningKey, hash: &[u8; 32]) -> Signature {
    #[cfg(feature = "simulation")]
    return crate::memo::signature(hotkey_of(key).as_bytes(), hash, || sign_uncached(key, hash));
    #[cfg(not(feature = "simulation"))]
    sign_uncached(key, hash)
}

fn sign_uncached(key: &SigningKey, hash: &[u8; 32]) -> Signature {
    Signature::new(key.sign(&message(hash)).to_bytes())
}

/// Whether `signature` is a valid signature of a preimage hash by `signer`. Always `false` for a
/// small-order or malformed key.
#[must_use]
pub fn verify(signer: &[u8; 32], hash: &[u8; 32], signature: &Signature) -> bool {
    #[cfg(feature = "simulation")]
    return crate::memo::verdict(signer, hash, signature, || {
        verify_uncached(signer, hash, signature)
    });
    #[cfg(not(feature = "simulation"))]
    verify_uncached(signer, hash, signature)
}

fn verify_uncached(signer: &[u8; 32], hash: &[u8; 32], signature: &Signature) -> bool {
    let Ok(key) = VerifyingKey::from_bytes(signer) else { return false };
    let signature = ed25519_dalek::Signature::from_bytes(signature.as_bytes());
    key.verify_strict(&message(hash), &signature).is_ok()
}

/// Whether a key may be registered: it must encode a curve point that is not of small order.
#[must_use]
pub fn is_sound_key(key: &[u8; 32]) -> bool {
    let is_sound = || VerifyingKey::from_bytes(key).is_ok_and(|key| !key.is_weak());
    #[cfg(feature = "simulation")]
    let is_sound = || crate::memo::key_validity(key, is_sound);
    is_sound()
}

/// Returns the public key of `key` as a hotkey.
#[must_use]
pub fn hotkey_of(key: &SigningKey) -> Hotkey {
    Hotkey::new(key.verifying_key().to_bytes())
}

/// `blake3(tag ‖ 0x00 ‖ parts…)` with each part preceded by its length, u64 BE.
#[must_use]
pub fn tagged_hash(tag: &str, parts: &[&[u8]]) -> Digest {
    let mut preimage = Preimage::new();
    preimage.push(tag.as_bytes());
    preimage.push(&[0]);
    for part in parts {
        // A slice is never longer than u64::MAX bytes.
        preimage.push(&u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        preimage.push(part);
    }
    Digest::new(preimage.hash())
}

fn message(hash: &[u8; 32]) -> [u8; 43] {
    let mut message = [0; 43];
    let (head, tail) = message.split_at_mut(SIGNED.len());
    head.copy_from_slice(SIGNED);
    tail.copy_from_slice(hash);
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_binds_key_subnet_kind_and_body() {
        let key = SigningKey::from_bytes(&[7; 32]);
        let signer = hotkey_of(&key);
        let hash = preimage_hash(&SubnetId::new([1; 32]), Kind::Weights, b"body");
        let signature = sign(&key, &hash);
        assert!(verify(signer.as_bytes(), &hash, &signature));
        for other in [
            preimage_hash(&SubnetId::new([2; 32]), Kind::Weights, b"body"),
            preimage_hash(&SubnetId::new([1; 32]), Kind::TaskBatch, b"body"),
            preimage_hash(&SubnetId::new([1; 32]), Kind::Weights, b"bodY"),
        ] {
            assert!(!verify(signer.as_bytes(), &other, &signature));
        }
        assert!(!verify(&[9; 32], &hash, &signature));
    }

    #[test]
    fn weak_keys_are_unsound() {
        let mut identity = [0; 32];
        identity[0] = 1;
        assert!(!is_sound_key(&identity));
        assert!(is_sound_key(hotkey_of(&SigningKey::from_bytes(&[7; 32])).as_bytes()));
    }
}
