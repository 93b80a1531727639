//! Hotkeys and coldkeys: ed25519 pairs from BIP-39 phrases, kept in encrypted files.
//!
//! Derivation follows Substrate, so a phrase yields the same account here and on a Substrate chain
//! (`docs/spec/keys.md`). A running node uses the hotkey. The coldkey signs infrequent operations,
//! and its file never has to be on the node's machine.
//!
//! ```text
//! phrase //path ──SecretUri──► KeyPair ──seal──► KeyFile (0600) ──open(password)──► KeyPair
//! ```

mod error;
mod file;
mod password;
mod phrase;
mod uri;

use std::fmt;

use ed25519_dalek::SigningKey;
use multiaddr::PeerId;
use zeroize::Zeroizing;

use ganglion_types::{Coldkey, Digest, Hotkey, seed};

pub use error::KeyError;
pub use file::KeyFile;
pub use password::{Password, PasswordSource, Prompt, read_secret};
pub use phrase::{Phrase, WordCount};
pub use uri::{DEVELOPMENT_PHRASE, SecretUri};

/// The purpose of a key.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum KeyKind {
    /// Signs a node's work, and determines its libp2p peer id.
    Hotkey,
    /// Owns stake and balance.
    Coldkey,
}

impl KeyKind {
    /// Returns `hotkey` or `coldkey`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Hotkey => "hotkey",
            Self::Coldkey => "coldkey",
        }
    }
}

impl fmt::Display for KeyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// An ed25519 key pair. Its secret is zeroized on drop.
///
/// # Examples
///
/// ```
/// use ganglion_config::keys::{KeyFile, KeyKind, KeyPair, Password};
///
/// let pair = KeyPair::from_seed(&[7; 32]);
/// let password = Password::new("correct horse")?;
/// let file = KeyFile::seal(KeyKind::Hotkey, &pair, &password)?;
/// assert_eq!(file.open("miner.json".as_ref(), &password)?.hotkey(), pair.hotkey());
/// # Ok::<(), ganglion_config::keys::KeyError>(())
/// ```
#[derive(Clone)]
pub struct KeyPair(SigningKey);

impl KeyPair {
    /// Creates a key pair from a 32-byte secret seed (RFC 8032's private key).
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(SigningKey::from_bytes(seed))
    }

    /// Returns the secret seed.
    #[must_use]
    pub fn seed(&self) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(self.0.to_bytes())
    }

    /// Returns the signing key. Use it with `ganglion_types::sign`, which defines what signatures
    /// cover.
    #[must_use]
    pub const fn signing_key(&self) -> &SigningKey {
        &self.0
    }

    /// Returns the 32-byte public key, which is also the account id on a Substrate chain.
    #[must_use]
    pub fn public(&self) -> [u8; 32] {
        self.0.verifying_key().to_bytes()
    }

    /// Returns the public key as a [`Hotkey`].
    #[must_use]
    pub fn hotkey(&self) -> Hotkey {
        Hotkey::new(self.public())
    }

    /// Returns the public key as a [`Coldkey`].
    #[must_use]
    pub fn coldkey(&self) -> Coldkey {
        Coldkey::new(self.public())
    }

    /// Returns the secret start of this hotkey's `index`-th task-seed chain. An operator registers
    /// one chain, and the node renews it with [`seed::period_start`].
    #[must_use]
    pub fn seed_chain_start(&self, index: u32) -> Digest {
        Digest::new(seed_chain_secret(&self.seed(), index))
    }

    /// Computes the public tail of the `index`-th task-seed chain, which a validator registers.
    /// Takes about 65,536 hashes.
    #[must_use]
    pub fn seed_chain_tail(&self, index: u32) -> Digest {
        let start = self.seed_chain_start(index);
        seed::element(&start, 0).unwrap_or(start)
    }
}

impl fmt::Debug for KeyPair {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeyPair({}, secret hidden)", self.hotkey())
    }
}

/// Derives the start of a hotkey's `index`-th task-seed chain. It depends only on the secret key,
/// so a node can recover it from the key file alone.
#[must_use]
pub fn seed_chain_secret(hotkey_secret: &[u8; 32], index: u32) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new_derive_key("ganglion/1 task-seed chain");
    hasher.update(hotkey_secret);
    hasher.update(&index.to_be_bytes());
    *hasher.finalize().as_bytes()
}

/// Returns the libp2p peer id of a hotkey, in its usual text form `12D3Koo…`.
#[must_use]
pub fn peer_id(hotkey: &Hotkey) -> PeerId {
    // Identity multihash (code 0, 36 bytes) of the protobuf {1: Ed25519 = 1, 2: 32 bytes}.
    let mut bytes = vec![0x00, 0x24, 0x08, 0x01, 0x12, 0x20];
    bytes.extend_from_slice(hotkey.as_bytes());
    PeerId::from_bytes(&bytes).expect("an identity multihash of 36 bytes is a peer id")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seed_chains_differ_by_key_and_index() {
        let secrets = [
            seed_chain_secret(&[1; 32], 0),
            seed_chain_secret(&[1; 32], 1),
            seed_chain_secret(&[2; 32], 0),
        ];
        assert_ne!(secrets[0], secrets[1]);
        assert_ne!(secrets[0], secrets[2]);
        assert_eq!(secrets[0], seed_chain_secret(&[1; 32], 0));
    }

    #[test]
    fn a_tail_is_the_end_of_the_chain_that_starts_at_the_secret() {
        let pair = KeyPair::from_seed(&[5; 32]);
        let tail = pair.seed_chain_tail(0);
        let first = seed::element(&pair.seed_chain_start(0), 1).unwrap();
        assert_eq!(seed::step(&first), tail);
    }

    #[test]
    fn debug_output_hides_the_secret() {
        let pair = KeyPair::from_seed(&[0xab; 32]);
        assert!(!format!("{pair:?}").contains("abab"), "{pair:?}");
    }
}
