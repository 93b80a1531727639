//! Decodes and encodes Bittensor key files.

use std::path::Path;

use ganglion_base::text;
use ganglion_types::Hotkey;
use schnorrkel::SecretKey;
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize as _, Zeroizing};

use super::{Sr25519Key, WalletError, nacl};
use crate::keys::{PasswordSource, Phrase};

const ED25519: u8 = 0;
const SR25519: u8 = 1;
/// Prefixes of the encryptions that Bittensor used before `$NACL`.
const UNSUPPORTED: [(&[u8], &str); 2] =
    [(b"$ANSIBLE_VAULT", "Ansible Vault"), (b"gAAAAA", "Fernet")];
/// Buffer capacity that exceeds any key's JSON, so that writing never reallocates and copies the
/// secret.
const JSON_CAPACITY: usize = 1024;

/// The JSON fields of a key file. All are optional, and older wallets write `null` for missing
/// ones.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fields {
    account_id: Option<String>,
    public_key: Option<String>,
    ss58_address: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    secret_phrase: Option<Secret>,
    #[serde(skip_serializing_if = "Option::is_none")]
    secret_seed: Option<Secret>,
    #[serde(skip_serializing_if = "Option::is_none")]
    private_key: Option<Secret>,
    /// The signature scheme; sr25519 if absent. Never written, because `bittensor-wallet` 3 accepts
    /// only strings as values.
    #[serde(skip_serializing)]
    crypto_type: Option<u8>,
}

#[derive(Serialize, Deserialize)]
#[serde(transparent)]
struct Secret(String);

impl Drop for Secret {
    fn drop(&mut self) {
        self.0.zeroize();
    }
}

/// Decodes a Bittensor key file; `path` is used only in messages. A password is requested only for
/// a `$NACL` file, whose decryption takes seconds and 512 MiB.
///
/// # Errors
/// If the file is damaged or unsupported, has no sr25519 secret, or the password is wrong.
pub fn decode(
    path: &Path,
    content: &[u8],
    passwords: &PasswordSource,
) -> Result<Sr25519Key, WalletError> {
    if let Some((_, method)) = UNSUPPORTED.iter().find(|(prefix, _)| content.starts_with(prefix)) {
        return Err(WalletError::Encryption { path: path.into(), method });
    }
    let fields = match content.strip_prefix(nacl::PREFIX) {
        Some(sealed) => parse(&nacl::decrypt(path, sealed, passwords)?),
        None => parse(content),
    };
    let damaged = |reason| WalletError::Damaged { path: path.into(), reason };
    let fields = fields.map_err(damaged)?;
    match fields.crypto_type {
        None | Some(SR25519) => {}
        Some(ED25519) => return Err(WalletError::Ed25519 { path: path.into() }),
        Some(number) => return Err(WalletError::Scheme { path: path.into(), number }),
    }
    let stated = fields.addresses().map_err(damaged)?;
    match fields.key().map_err(damaged)? {
        Some(key) if stated.iter().all(|address| *address == key.hotkey()) => Ok(key),
        Some(_) => Err(damaged("its secret key does not match its address".into())),
        None if stated.is_empty() => Err(damaged("it contains no key".into())),
        None => Err(WalletError::PublicOnly { path: path.into() }),
    }
}

fn parse(content: &[u8]) -> Result<Fields, String> {
    let json = Zeroizing::new(text::decode(content.to_vec()).ok_or("it is not text")?);
    let trimmed = text::trim(&json);
    if trimmed.is_empty() {
        return Err("it is empty".into());
    }
    if !trimmed.starts_with('{') {
        return Err("it is neither a JSON object nor encrypted".into());
    }
    // Replace the parser's message, which may quote a secret.
    serde_json::from_str(trimmed).map_err(|error| {
        let problem = match error.classify() {
            serde_json::error::Category::Eof => "its JSON ends early",
            serde_json::error::Category::Data => "a field is repeated or has the wrong type",
            _ => "its JSON is invalid",
        };
        format!("{problem} at line {}, column {}", error.line(), error.column())
    })
}

impl Fields {
    /// Returns the public key from each field that contains one.
    fn addresses(&self) -> Result<Vec<Hotkey>, String> {
        let read = |name: &str, field: &Option<String>| {
            let value = text::trim(field.as_deref()?);
            let key = Hotkey::from_hex(value).or_else(|| value.parse().ok());
            Some(key.ok_or_else(|| format!("its {name} is invalid")))
        };
        let stated = [
            read("ss58Address", &self.ss58_address),
            read("publicKey", &self.public_key),
            read("accountId", &self.account_id),
        ];
        stated.into_iter().flatten().collect()
    }

    /// Derives the key from the first secret field that is present. The order matches Bittensor's,
    /// so both use the same key.
    fn key(&self) -> Result<Option<Sr25519Key>, String> {
        if let Some(Secret(words)) = &self.secret_phrase {
            let phrase = Phrase::parse(words).map_err(|error| error.to_string())?;
            return Ok(Some(Sr25519Key::from_seed(&phrase.seed(""))));
        }
        if let Some(seed) = &self.secret_seed {
            let seed = seed.bytes::<32>().ok_or("its secretSeed is not 64 hexadecimal digits")?;
            return Ok(Some(Sr25519Key::from_seed(&seed)));
        }
        let Some(private) = &self.private_key else { return Ok(None) };
        let secret = private.bytes::<64>().and_then(|bytes| SecretKey::from_bytes(&*bytes).ok());
        let secret = secret.ok_or("its privateKey is not an sr25519 secret key")?;
        Ok(Some(Sr25519Key(secret.to_keypair())))
    }

    fn public(key: &Sr25519Key) -> Self {
        let public = Some(format!("0x{}", key.hotkey().to_hex()));
        Self {
            account_id: public.clone(),
            public_key: public,
            ss58_address: Some(key.hotkey().to_string()),
            ..Self::default()
        }
    }

    fn to_json(&self) -> Zeroizing<Vec<u8>> {
        let mut json = Zeroizing::new(Vec::with_capacity(JSON_CAPACITY));
        serde_json::to_writer(&mut *json, self).expect("strings are plain JSON");
        json
    }
}

impl Secret {
    fn hex(bytes: &[u8]) -> Self {
        let digits = Zeroizing::new(hex::encode(bytes));
        Self(["0x", digits.as_str()].concat())
    }

    fn bytes<const N: usize>(&self) -> Option<Zeroizing<[u8; N]>> {
        let digits = text::trim(&self.0);
        let digits = digits.strip_prefix("0x").unwrap_or(digits);
        let mut bytes = Zeroizing::new([0; N]);
        hex::decode_to_slice(digits, bytes.as_mut_slice()).ok().map(|()| bytes)
    }
}

/// Derives the key of `phrase`, and encodes it as an unencrypted key file.
pub(super) fn encode(phrase: &Phrase) -> (Sr25519Key, Zeroizing<Vec<u8>>) {
    let seed = phrase.seed("");
    let key = Sr25519Key::from_seed(&seed);
    let private = Zeroizing::new(key.0.secret.to_bytes());
    let fields = Fields {
        secret_phrase: Some(Secret(phrase.words().as_str().to_owned())),
        secret_seed: Some(Secret::hex(seed.as_slice())),
        private_key: Some(Secret::hex(private.as_slice())),
        ..Fields::public(&key)
    };
    (key, fields.to_json())
}

/// Returns the content of a key's `pub.txt` file.
pub(super) fn encode_public(key: &Sr25519Key) -> Vec<u8> {
    Fields::public(key).to_json().to_vec()
}
