//! The key file format: one encrypted secret seed and its address.
//!
//! ```text
//! key        = Argon2id(password, salt, memory, passes, 1 lane), 32 bytes
//! associated = "ganglion/1 key file" ‖ kind ‖ 0x00 ‖ public key
//! ciphertext = XChaCha20-Poly1305(key, nonce, seed, associated)
//! ```
//! Because of the associated data, decryption fails if the address or kind was edited.

use std::path::Path;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use chacha20poly1305::aead::{Aead as _, Payload};
use chacha20poly1305::{KeyInit as _, XChaCha20Poly1305, XNonce};
use ganglion_base::files;
use ganglion_base::files::Access;
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize as _, Zeroizing};

use super::password::PasswordSource;
use super::{KeyError, KeyKind, KeyPair, Password};

/// The only supported format version.
const VERSION: u32 = 1;
/// Size limit for reading a key file. Real ones are below 1 KiB.
const BYTES_MAX: u64 = 16 * 1024;
/// Limits on the Argon2 cost that an untrusted key file can demand before its password is checked.
const MEMORY_KIB_MAX: u32 = 512 * 1024;
const PASSES_MAX: u32 = 16;

const ASSOCIATED: &[u8] = b"ganglion/1 key file";

const BITTENSOR: &str = "it is from a Bittensor wallet, whose keys are sr25519 by default; a node uses an \
                         ed25519 key, which `ganglion link` links to the wallet's hotkey";

/// The contents of a key file. Everything except the secret is readable without the password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyFile {
    version: u32,
    #[serde(rename = "type")]
    kind: KeyKind,
    address: String,
    public: String,
    crypto: Crypto,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kdf", rename_all = "lowercase", deny_unknown_fields)]
enum Crypto {
    Argon2id {
        memory_kib: u32,
        passes: u32,
        salt: String,
        aead: AeadName,
        nonce: String,
        ciphertext: String,
    },
    /// Written only on `--no-password`: the file's permissions are all that protects the seed.
    None { seed: Seed },
}

/// An unencrypted seed in hex. It is hidden from `Debug` output and zeroized on drop.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
struct Seed(String);

impl Drop for Seed {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

impl std::fmt::Debug for Seed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("hidden")
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum AeadName {
    #[serde(rename = "xchacha20poly1305")]
    XChaCha20Poly1305,
}

/// Returns the Argon2 memory in KiB and the number of passes for a new key file.
///
/// A coldkey is decrypted rarely and interactively. A hotkey is decrypted at every node start, and
/// many nodes may start on one machine at once, so it uses OWASP's recommended minimum.
const fn cost(kind: KeyKind) -> (u32, u32) {
    match kind {
        KeyKind::Coldkey => (64 * 1024, 3),
        KeyKind::Hotkey => (19 * 1024, 2),
    }
}

impl KeyFile {
    /// Encrypts a key pair; [`Password::none`] leaves it unencrypted.
    ///
    /// # Errors
    /// If the system's random number generator fails.
    pub fn seal(kind: KeyKind, pair: &KeyPair, password: &Password) -> Result<Self, KeyError> {
        let public = pair.public();
        let crypto = match password.bytes() {
            None => Crypto::None { seed: Seed(hex::encode(pair.seed().as_slice())) },
            Some(password) => {
                let (memory_kib, passes) = cost(kind);
                let mut salt = [0; 16];
                let mut nonce = [0; 24];
                for bytes in [&mut salt[..], &mut nonce[..]] {
                    getrandom::fill(bytes)
                        .map_err(|error| KeyError::Entropy { reason: error.to_string() })?;
                }

                let key = derive_key(password, &salt, memory_kib, passes)
                    .expect("our own costs and salt length are within Argon2's bounds");
                let ciphertext = XChaCha20Poly1305::new((&*key).into())
                    .encrypt(
                        &XNonce::from(nonce),
                        Payload { msg: pair.seed().as_slice(), aad: &associated(kind, &public) },
                    )
                    .expect("32 bytes are within the cipher's bounds");
                Crypto::Argon2id {
                    memory_kib,
                    passes,
                    salt: hex::encode(salt),
                    aead: AeadName::XChaCha20Poly1305,
                    nonce: hex::encode(nonce),
                    ciphertext: hex::encode(ciphertext),
                }
            }
        };

        let address = pair.hotkey().to_string();
        let public = pair.hotkey().to_hex();
        Ok(Self { version: VERSION, kind, address, public, crypto })
    }

    /// Writes the file atomically, with mode 0600.
    ///
    /// # Errors
    /// If the file exists and `replace` is false, or writing fails.
    pub fn write(&self, path: &Path, replace: bool) -> Result<(), KeyError> {
        let mut text =
            Zeroizing::new(serde_json::to_string_pretty(self).expect("a key file is plain JSON"));
        text.push('\n');
        Ok(files::write_atomic(path, text.as_bytes(), Access::Private, replace)?)
    }

    /// Reads a key file. Its contents are not authenticated until [`Self::open`].
    ///
    /// # Errors
    /// If the file is missing, accessible to other users, malformed or of another version.
    pub fn read(path: &Path) -> Result<Self, KeyError> {
        files::require_private(path)?;
        let text = Zeroizing::new(files::read_text(path, BYTES_MAX)?);
        Self::parse(path, &text)
    }

    /// Parses the text of a key file. `path` is used only in errors.
    pub fn parse(path: &Path, text: &str) -> Result<Self, KeyError> {
        let format = |reason: String| KeyError::Format { path: path.into(), reason };
        if text.contains("\"ss58Address\"") {
            return Err(format(BITTENSOR.into()));
        }
        // A key that was pasted from a web page may have no-break spaces. No field has a space.
        let text = &*Zeroizing::new(text.replace(ganglion_base::text::is_blank, " "));

        #[derive(Deserialize)]
        struct Versioned {
            version: u32,
        }
        let Versioned { version } =
            serde_json::from_str(text).map_err(|error| format(error.to_string()))?;
        if version != VERSION {
            return Err(KeyError::Version { path: path.into(), version });
        }
        let file: Self = serde_json::from_str(text).map_err(|error| format(error.to_string()))?;
        if file.address.parse() != Ok(file.hotkey_of(path)?) {
            return Err(format("its address and its public key differ".into()));
        }
        Ok(file)
    }

    /// Returns whether this is a hotkey or a coldkey.
    #[must_use]
    pub const fn kind(&self) -> KeyKind {
        self.kind
    }

    /// Returns the SS58 address.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Returns the public key in hexadecimal.
    #[must_use]
    pub fn public_hex(&self) -> &str {
        &self.public
    }

    /// Returns the public key.
    #[must_use]
    pub fn public(&self) -> Option<[u8; 32]> {
        ganglion_types::Hotkey::from_hex(&self.public).map(|key| *key.as_bytes())
    }

    /// Returns whether a password protects the secret.
    #[must_use]
    pub const fn is_encrypted(&self) -> bool {
        matches!(self.crypto, Crypto::Argon2id { .. })
    }

    /// Decrypts the key pair and checks that it matches the file's address.
    ///
    /// # Errors
    /// If the password is wrong or the file was modified.
    pub fn open(&self, path: &Path, password: &Password) -> Result<KeyPair, KeyError> {
        let format = |reason: &str| KeyError::Format { path: path.into(), reason: reason.into() };
        let public = *self.hotkey_of(path)?.as_bytes();
        let mut seed = Zeroizing::new([0; 32]);
        match &self.crypto {
            Crypto::None { seed: secret } => {
                hex::decode_to_slice(&secret.0, seed.as_mut_slice())
                    .map_err(|_| format("its seed is not 64 hexadecimal digits"))?;
            }
            Crypto::Argon2id { memory_kib, passes, salt, aead: _, nonce, ciphertext } => {
                if *memory_kib > MEMORY_KIB_MAX || *passes > PASSES_MAX {
                    return Err(format("its key derivation costs more than 512 MiB or 16 passes"));
                }

                let mut salt_bytes = [0; 16];
                let mut nonce_bytes = [0; 24];
                hex::decode_to_slice(salt, &mut salt_bytes)
                    .map_err(|_| format("its salt is not 32 hexadecimal digits"))?;
                hex::decode_to_slice(nonce, &mut nonce_bytes)
                    .map_err(|_| format("its nonce is not 48 hexadecimal digits"))?;
                let ciphertext = hex::decode(ciphertext)
                    .map_err(|_| format("its ciphertext is not hexadecimal"))?;

                let wrong = || KeyError::WrongPassword { path: path.into() };
                let nonce = XNonce::from(nonce_bytes);
                let aad = associated(self.kind, &public);
                let mut opened = None;
                for form in password.forms() {
                    let key = derive_key(form, &salt_bytes, *memory_kib, *passes)
                        .ok_or_else(|| format("its key derivation parameters are invalid"))?;
                    let cipher = XChaCha20Poly1305::new((&*key).into());
                    opened = cipher.decrypt(&nonce, Payload { msg: &ciphertext, aad: &aad }).ok();
                    if opened.is_some() {
                        break;
                    }
                }

                let opened = Zeroizing::new(opened.ok_or_else(wrong)?);
                if opened.len() != seed.len() {
                    return Err(wrong());
                }
                seed.copy_from_slice(&opened);
            }
        }

        let pair = KeyPair::from_seed(&seed);
        if pair.public() != public {
            return Err(KeyError::Mismatch { path: path.into() });
        }
        Ok(pair)
    }

    /// Reads and decrypts a key of the expected kind, asking for a password if one is needed.
    ///
    /// # Errors
    /// If the key is of the other kind, or [`Self::read`], the password source or [`Self::open`]
    /// fails.
    pub fn load(
        path: &Path,
        expected: KeyKind,
        passwords: &PasswordSource,
    ) -> Result<KeyPair, KeyError> {
        let file = Self::read(path)?;
        if file.kind != expected {
            return Err(KeyError::WrongKind { path: path.into(), found: file.kind, expected });
        }
        let password =
            if file.is_encrypted() { passwords.existing(path)? } else { Password::none() };
        file.open(path, &password)
    }

    fn hotkey_of(&self, path: &Path) -> Result<ganglion_types::Hotkey, KeyError> {
        ganglion_types::Hotkey::from_hex(&self.public).ok_or_else(|| KeyError::Format {
            path: path.into(),
            reason: "its public key is not 64 hexadecimal digits".into(),
        })
    }
}

/// Derives the encryption key from a password. Returns `None` if the Argon2 parameters are invalid.
fn derive_key(
    password: &[u8],
    salt: &[u8; 16],
    memory_kib: u32,
    passes: u32,
) -> Option<Zeroizing<[u8; 32]>> {
    let params = Params::new(memory_kib, passes, 1, Some(32)).ok()?;
    // The key can be computed from the last block, so the blocks are wiped too.
    let mut blocks = Zeroizing::new(vec![Block::default(); params.block_count()]);
    let mut key = Zeroizing::new([0; 32]);
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
        .hash_password_into_with_memory(password, salt, key.as_mut_slice(), blocks.as_mut_slice())
        .ok()?;
    Some(key)
}

fn associated(kind: KeyKind, public: &[u8; 32]) -> Vec<u8> {
    [ASSOCIATED, kind.name().as_bytes(), &[0], public].concat()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn pair() -> KeyPair {
        KeyPair::from_seed(&[7; 32])
    }

    fn sealed() -> KeyFile {
        KeyFile::seal(KeyKind::Hotkey, &pair(), &Password::new("correct horse").unwrap()).unwrap()
    }

    fn open(file: &KeyFile, password: &str) -> Result<KeyPair, KeyError> {
        file.open(Path::new("k.json"), &Password::new(password).unwrap())
    }

    #[test]
    fn only_the_right_password_opens() {
        let file = sealed();
        assert_eq!(open(&file, "correct horse").unwrap().public(), pair().public());
        assert_matches!(open(&file, "correct horsE"), Err(KeyError::WrongPassword { .. }));
        let without_password = file.open(Path::new("k.json"), &Password::none());
        assert_matches!(without_password, Err(KeyError::WrongPassword { .. }));
    }

    #[test]
    fn a_key_that_was_pasted_with_no_break_spaces_opens() {
        let text = serde_json::to_string_pretty(&sealed()).unwrap().replace(' ', "\u{a0}");
        let file = KeyFile::parse(Path::new("k.json"), &text).unwrap();
        assert_eq!(open(&file, "correct horse").unwrap().public(), pair().public());
    }

    /// Encrypts a key as release 0.1.0 did, without normalising the password.
    fn sealed_verbatim(password: &str) -> KeyFile {
        let salt = [1; 16];
        let nonce = [2; 24];
        let memory_kib = 8;
        let passes = 1;
        let key = derive_key(password.as_bytes(), &salt, memory_kib, passes).unwrap();
        let aad = associated(KeyKind::Hotkey, &pair().public());
        let ciphertext = XChaCha20Poly1305::new((&*key).into())
            .encrypt(&XNonce::from(nonce), Payload { msg: pair().seed().as_slice(), aad: &aad });
        let crypto = Crypto::Argon2id {
            memory_kib,
            passes,
            salt: hex::encode(salt),
            aead: AeadName::XChaCha20Poly1305,
            nonce: hex::encode(nonce),
            ciphertext: hex::encode(ciphertext.unwrap()),
        };
        KeyFile { crypto, ..KeyFile::seal(KeyKind::Hotkey, &pair(), &Password::none()).unwrap() }
    }

    #[test]
    fn a_key_encrypted_with_any_form_of_a_password_opens_with_every_form() {
        let forms = ["caf\u{e9}", "cafe\u{301}", "\u{feff}caf\u{e9}", "\u{feff}cafe\u{301}"];
        for file in forms.map(sealed_verbatim) {
            for form in forms {
                assert_eq!(open(&file, form).unwrap().public(), pair().public());
            }
            assert_matches!(open(&file, "cafe"), Err(KeyError::WrongPassword { .. }));
        }
    }

    #[test]
    fn the_secret_is_nowhere_in_an_encrypted_file_and_never_in_debug_output() {
        let secret = "07".repeat(32);
        assert!(!serde_json::to_string(&sealed()).unwrap().contains(&secret));
        let plain = KeyFile::seal(KeyKind::Hotkey, &pair(), &Password::none()).unwrap();
        assert!(serde_json::to_string(&plain).unwrap().contains(&secret));
        assert!(!format!("{plain:?}").contains(&secret));
    }

    #[test]
    fn a_file_with_another_address_or_kind_does_not_open() {
        let other = KeyPair::from_seed(&[8; 32]);
        let mut readdressed = sealed();
        readdressed.public = other.hotkey().to_hex();
        readdressed.address = other.hotkey().to_string();
        assert_matches!(open(&readdressed, "correct horse"), Err(KeyError::WrongPassword { .. }));

        let mut other_kind = sealed();
        other_kind.kind = KeyKind::Coldkey;
        assert_matches!(open(&other_kind, "correct horse"), Err(KeyError::WrongPassword { .. }));

        let mut plain = KeyFile::seal(KeyKind::Hotkey, &pair(), &Password::none()).unwrap();
        plain.public = other.hotkey().to_hex();
        assert_matches!(open(&plain, "x"), Err(KeyError::Mismatch { .. }));
    }

    #[test]
    fn two_files_of_one_key_share_neither_salt_nor_nonce() {
        let parts = |file: KeyFile| match file.crypto {
            Crypto::Argon2id { salt, nonce, .. } => (salt, nonce),
            Crypto::None { .. } => unreachable!("sealed with a password"),
        };
        let one = parts(sealed());
        let two = parts(sealed());
        assert_ne!(one.0, two.0);
        assert_ne!(one.1, two.1);
    }

    #[test]
    fn a_coldkey_costs_more_to_guess() {
        let cold = cost(KeyKind::Coldkey);
        let hot = cost(KeyKind::Hotkey);
        assert_eq!((cold, hot), ((65_536, 3), (19_456, 2)));
    }

    #[test]
    fn malformed_key_files_are_rejected_with_the_reason() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("k.json");
        let good = serde_json::to_value(sealed()).unwrap();
        let edit = |at: &str, value: serde_json::Value| {
            let mut file = good.clone();
            *file.pointer_mut(at).unwrap() = value;
            file.to_string()
        };
        let mut extra = good.clone();
        extra["note"] = "x".into();
        for (text, part) in [
            ("not json".to_owned(), "is not a key file"),
            ("{}".to_owned(), "missing field `version`"),
            (edit("/version", 2.into()), "has version 2"),
            (edit("/type", "warmkey".into()), "unknown variant `warmkey`"),
            (edit("/address", "5F".into()), "its address and its public key differ"),
            (edit("/public", "12".into()), "its public key is not 64 hexadecimal digits"),
            (edit("/crypto/kdf", "md5".into()), "unknown variant `md5`"),
            (extra.to_string(), "unknown field `note`"),
        ] {
            files::write_atomic(&path, text.as_bytes(), Access::Private, true).unwrap();
            let error = KeyFile::read(&path).unwrap_err();
            assert!(error.to_string().contains(part), "{error} lacks {part:?}");
        }
        for (text, part) in [
            (edit("/crypto/memory_kib", u32::MAX.into()), "costs more than 512 MiB"),
            (edit("/crypto/memory_kib", 0.into()), "derivation parameters are invalid"),
            (edit("/crypto/salt", "00".into()), "its salt"),
            (edit("/crypto/nonce", "zz".into()), "its nonce"),
            (edit("/crypto/ciphertext", "z".into()), "its ciphertext"),
            (edit("/crypto/ciphertext", "".into()), "wrong password for"),
        ] {
            files::write_atomic(&path, text.as_bytes(), Access::Private, true).unwrap();
            let error = open(&KeyFile::read(&path).unwrap(), "correct horse").unwrap_err();
            assert!(error.to_string().contains(part), "{error} lacks {part:?}");
        }
    }
}
