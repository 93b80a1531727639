//! Bittensor wallets: reads their sr25519 hotkeys, signs links with them, and creates wallets for testnets.
//!
//! ```text
//! ~/.bittensor/wallets/NAME/coldkey
//!                           coldkeypub.txt
//!                           hotkeys/HOT           JSON, or `$NACL` and that JSON encrypted
//!                           hotkeys/HOTpub.txt
//! ```
//! Only a hotkey file is ever read. The formats are described in `docs/spec/keys.md`.

mod directory;
mod error;
mod file;
mod nacl;
#[cfg(test)]
mod tests;

use std::fmt;

use ganglion_types::link::{LinkOp, SIGNING_CONTEXT};
use ganglion_types::{Epoch, Hotkey, Signature, SubnetId};
use schnorrkel::{ExpansionMode, Keypair, MiniSecretKey};

pub use directory::{DEFAULT_DIRECTORY, DEFAULT_HOTKEY, create, open};
pub use error::WalletError;
pub use file::decode;

/// An sr25519 key pair. Its secret is zeroized on drop.
#[derive(Clone)]
pub struct Sr25519Key(Keypair);

impl Sr25519Key {
    /// Creates a key pair from a 32-byte secret seed, expanded as Substrate does.
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        let secret = MiniSecretKey::from_bytes(seed).expect("any 32 bytes are a mini secret key");
        Self(secret.expand_to_keypair(ExpansionMode::Ed25519))
    }

    /// Returns the public key: the address under which Bittensor knows the hotkey.
    #[must_use]
    pub fn hotkey(&self) -> Hotkey {
        Hotkey::new(self.0.public.to_bytes())
    }

    /// Signs a link that lets the ed25519 `key` act for this hotkey in `subnet`, or with `revoke`
    /// ends that link. `key` must sign the enclosing operation, with the same `valid_until`.
    #[must_use]
    pub fn sign_link(
        &self,
        subnet: &SubnetId,
        key: &Hotkey,
        revoke: bool,
        valid_until: Epoch,
    ) -> LinkOp {
        let hotkey = self.hotkey();
        let statement = LinkOp::statement(subnet, &hotkey, key, revoke, valid_until);
        let signature = self.0.sign_simple(SIGNING_CONTEXT, statement.as_bytes());
        LinkOp::new(hotkey, revoke, Signature::new(signature.to_bytes()))
    }
}

impl fmt::Debug for Sr25519Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Sr25519Key({}, secret hidden)", self.hotkey())
    }
}
