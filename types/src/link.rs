//! The statement that lets a node's ed25519 key act for a hotkey of another scheme (`docs/spec/links.md`).

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::{Digest, Epoch, Hotkey, Signature, SubnetId};
use crate::inject;
use crate::proto;
use crate::sign::tagged_hash;

/// Maximum number of epochs by which a link's `valid_until` may be ahead of the epoch being closed.
/// A statement expires before its link may change again, so it cannot be replayed.
pub const LINK_EPOCHS: u64 = 4;
/// The context of sr25519 signatures, as in Bittensor's wallets.
pub const SIGNING_CONTEXT: &[u8] = b"substrate";

/// The signature scheme of a linked hotkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scheme {
    /// Schnorr signatures on Ristretto25519.
    Sr25519,
}

impl Scheme {
    /// The number on the wire, which is the `cryptoType` of Bittensor's wallet files.
    #[must_use]
    pub const fn number(self) -> u32 {
        match self {
            Self::Sr25519 => 1,
        }
    }
}

/// Links `hotkey` to the operation's signer, or ends its link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkOp {
    /// The public key of the wallet.
    pub hotkey: Hotkey,
    /// The signature scheme of `hotkey`.
    pub scheme: Scheme,
    /// Whether the link is revoked. Any key may sign a revoking operation.
    pub revoke: bool,
    /// The wallet's signature of [`Self::statement`].
    pub signature: Signature,
}

impl LinkOp {
    /// An operation for an sr25519 hotkey.
    #[must_use]
    pub const fn new(hotkey: Hotkey, revoke: bool, signature: Signature) -> Self {
        Self { hotkey, scheme: Scheme::Sr25519, revoke, signature }
    }

    /// The 32 bytes that the wallet signs. `key` is the operation's signer.
    #[must_use]
    pub fn statement(
        subnet: &SubnetId,
        hotkey: &Hotkey,
        key: &Hotkey,
        revoke: bool,
        valid_until: Epoch,
    ) -> Digest {
        let action = [u8::from(revoke)];
        let until = valid_until.get().to_be_bytes();
        let parts = [subnet.as_bytes(), hotkey.as_bytes(), key.as_bytes(), &action[..], &until];
        tagged_hash("ganglion/link", &parts)
    }

    /// Whether `signature` is the wallet's valid signature of the statement. Always `false` if the
    /// hotkey is the identity point, for which anyone can sign.
    #[must_use]
    pub fn is_signed(&self, subnet: &SubnetId, key: &Hotkey, valid_until: Epoch) -> bool {
        if self.hotkey == Hotkey::new([0; 32]) {
            return false;
        }
        let statement = Self::statement(subnet, &self.hotkey, key, self.revoke, valid_until);
        inject!(Bug::LinkUnverified, return true);

        let public = schnorrkel::PublicKey::from_bytes(self.hotkey.as_bytes());
        let signature = schnorrkel::Signature::from_bytes(self.signature.as_bytes());
        let (Ok(public), Ok(signature)) = (public, signature) else { return false };
        public.verify_simple(SIGNING_CONTEXT, statement.as_bytes(), &signature).is_ok()
    }
}

impl Canonical for LinkOp {
    type Proto = proto::Link;

    fn to_proto(&self) -> proto::Link {
        proto::Link {
            hotkey: self.hotkey.as_bytes().to_vec(),
            scheme: self.scheme.number(),
            revoke: self.revoke,
            signature: self.signature.as_bytes().to_vec(),
        }
    }

    fn from_proto(proto: proto::Link) -> Result<Self, DecodeError> {
        if proto.scheme != Scheme::Sr25519.number() {
            return Err(DecodeError::field("scheme", "must be 1, for sr25519"));
        }
        let signature = Signature::from_slice(&proto.signature)
            .ok_or(DecodeError::field("signature", "must be 64 bytes"))?;
        Ok(Self::new(codec::hash32("hotkey", &proto.hotkey, Hotkey::new)?, proto.revoke, signature))
    }
}

#[cfg(test)]
mod tests {
    use schnorrkel::{ExpansionMode, MiniSecretKey};

    use super::*;

    /// A random number generator that returns zeros, because this crate has no source of entropy.
    struct Zeros;

    impl rand_core::CryptoRng for Zeros {}

    impl rand_core::RngCore for Zeros {
        fn next_u32(&mut self) -> u32 {
            0
        }

        fn next_u64(&mut self) -> u64 {
            0
        }

        fn fill_bytes(&mut self, bytes: &mut [u8]) {
            bytes.fill(0);
        }

        fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
            bytes.fill(0);
            Ok(())
        }
    }

    #[test]
    fn a_signature_binds_the_subnet_both_keys_the_action_and_the_epoch() {
        let pair =
            MiniSecretKey::from_bytes(&[7; 32]).unwrap().expand_to_keypair(ExpansionMode::Ed25519);
        let subnet = SubnetId::new([1; 32]);
        let key = Hotkey::new([2; 32]);
        let until = Epoch::new(9);
        let hotkey = Hotkey::new(pair.public.to_bytes());
        let statement = LinkOp::statement(&subnet, &hotkey, &key, false, until);
        let transcript = schnorrkel::signing_context(SIGNING_CONTEXT).bytes(statement.as_bytes());
        let signature = pair.sign(schnorrkel::context::attach_rng(transcript, Zeros));
        let link = LinkOp::new(hotkey, false, Signature::new(signature.to_bytes()));
        assert!(link.is_signed(&subnet, &key, until));
        assert!(!link.is_signed(&SubnetId::new([3; 32]), &key, until));
        assert!(!link.is_signed(&subnet, &Hotkey::new([3; 32]), until));
        assert!(!link.is_signed(&subnet, &key, until.next()));
        assert!(!LinkOp { revoke: true, ..link }.is_signed(&subnet, &key, until));
        assert!(!LinkOp { hotkey: key, ..link }.is_signed(&subnet, &key, until));
        assert_eq!(LinkOp::from_bytes(&link.to_bytes(), 128), Ok(link));
        assert!(LinkOp::from_proto(proto::Link { scheme: 0, ..link.to_proto() }).is_err());
    }

    #[test]
    fn rejects_signatures_for_the_identity_point() {
        // R is the neutral point and s is 0, which satisfies the equation for every message.
        let mut forged = [0; 64];
        forged[63] = 0x80;
        let link = LinkOp::new(Hotkey::new([0; 32]), false, Signature::new(forged));
        assert!(!link.is_signed(&SubnetId::new([1; 32]), &Hotkey::new([2; 32]), Epoch::new(9)));
    }
}
