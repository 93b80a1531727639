//! File format of a hotkey's slashing-protection data. It records how far the key has
//! signed in one subnet, and the node's private state, so that another machine can continue safely.
//!
//! ```text
//! {"schema": "ganglion/signing-history/1", "subnet", "hotkey", "epoch", "round", "step", "locked", "valid",
//!  "item_numbers_reserved", "local", "checksum", "signature"}
//! ```
//! `checksum` is a tagged hash of the fields before it, and `signature` is the hotkey's signature of that
//! hash. See `docs/spec/storage.md`, section 7.

use std::collections::BTreeMap;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_config::keys::KeyPair;
use ganglion_persist::MOVED_VALUES;
use ganglion_storage::{RoundCut, Watermark};
use ganglion_types::sign::{self, tagged_hash};
use ganglion_types::{Digest, Hotkey, Signature, SubnetId};
use serde::{Deserialize, Serialize};

/// The value of the file's `schema` field.
pub(crate) const SCHEMA: &str = "ganglion/signing-history/1";
/// Size limit of a history file without an agreement log, enough for a node's unrevealed weights
/// (at most eight items) in hex.
pub const FILE_BYTES_MAX: u64 = 4 << 20;
/// Size limit of the agreement log in a history file, where it takes twice as much.
pub const LOG_BYTES_MAX: u64 = 62 << 20;
/// Size limit of each name and string besides the private values. Error messages quote them.
const TEXT_BYTES_MAX: usize = 1 << 10;
const TAG: &str = "ganglion signing history";

/// A hotkey's exported slashing-protection data, signed by that hotkey.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HistoryFile {
    schema: String,
    subnet: String,
    hotkey: String,
    epoch: u64,
    round: u32,
    step: u8,
    locked: Option<Value>,
    valid: Option<Value>,
    item_numbers_reserved: u64,
    local: BTreeMap<String, String>,
    checksum: String,
    signature: String,
}

/// A node's private values by name: those that no certificate has, such as score averages, and the open epoch's agreement log.
pub type Local = BTreeMap<&'static str, Vec<u8>>;

/// A cut, and the round in which it was locked or found valid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Value {
    round: u32,
    cut: String,
}

impl From<RoundCut> for Value {
    fn from(value: RoundCut) -> Self {
        Self { round: value.round, cut: hex::encode(value.cut) }
    }
}

impl Value {
    fn read(&self) -> Option<RoundCut> {
        let cut = Digest::from_hex(&self.cut)?;
        Some(RoundCut { round: self.round, cut: *cut.as_bytes() })
    }
}

/// An error in reading or validating a slashing-protection file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HistoryError {
    /// The file is malformed.
    #[error("invalid slashing-protection file: {0}")]
    Form(String),
    /// The file was written by a newer release.
    #[error("unsupported slashing-protection format {0:?}: this release cannot read it")]
    Newer(String),
    /// The checksum does not match the contents.
    #[error("the checksum of the slashing-protection file does not match its contents")]
    Checksum,
    /// The signature is not from the file's hotkey.
    #[error("the file is not signed by its hotkey")]
    Signature,
    /// The file belongs to another subnet.
    #[error("the history is for subnet {found}, but this node is in subnet {expected}")]
    Subnet {
        /// The subnet in the file.
        found: String,
        /// This node's subnet.
        expected: SubnetId,
    },
    /// The file belongs to another hotkey.
    #[error("the history is for hotkey {found}, but this node signs with {expected}")]
    Hotkey {
        /// The hotkey in the file.
        found: String,
        /// This node's hotkey.
        expected: Hotkey,
    },
}

impl Diagnose for HistoryError {
    fn code(&self) -> Code {
        match self {
            Self::Form(_) => Code::HISTORY_FORM,
            Self::Checksum | Self::Signature => Code::HISTORY_CHANGED,
            Self::Newer(_) => Code::HISTORY_NEWER,
            Self::Subnet { .. } => Code::HISTORY_SUBNET,
            Self::Hotkey { .. } => Code::HISTORY_KEY,
        }
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }
}

impl HistoryFile {
    /// Creates a history up to `watermark`, and signs it with `key`.
    #[must_use]
    pub fn new(subnet: SubnetId, key: &KeyPair, watermark: &Watermark, local: &Local) -> Self {
        let mut file = Self {
            schema: SCHEMA.into(),
            subnet: subnet.to_hex(),
            hotkey: key.hotkey().to_string(),
            epoch: watermark.epoch,
            round: watermark.round,
            step: watermark.step,
            locked: watermark.locked.map(Value::from),
            valid: watermark.valid.map(Value::from),
            item_numbers_reserved: watermark.item_seq_reserved,
            local: local.iter().map(|(name, value)| ((*name).into(), hex::encode(value))).collect(),
            checksum: String::new(),
            signature: String::new(),
        };
        let digest = file.digest();
        file.checksum = digest.to_hex();
        let signature = sign::sign(key.signing_key(), digest.as_bytes());
        file.signature = hex::encode(signature.as_bytes());
        file
    }

    /// Hashes every field except the checksum and the signature, each with a length prefix.
    fn digest(&self) -> Digest {
        let value = |value: &Option<Value>| {
            value.as_ref().map_or_default(|value| format!("{} {}", value.round, value.cut))
        };
        let local = self.local.iter().map(|(name, value)| format!("{name} {value}"));
        let fields = [
            self.schema.clone(),
            self.subnet.clone(),
            self.hotkey.clone(),
            self.epoch.to_string(),
            self.round.to_string(),
            self.step.to_string(),
            value(&self.locked),
            value(&self.valid),
            self.item_numbers_reserved.to_string(),
            local.collect::<Vec<_>>().join("\n"),
        ];
        let parts: Vec<&[u8]> = fields.iter().map(String::as_bytes).collect();
        tagged_hash(TAG, &parts)
    }

    /// Parses a file, and verifies its schema, checksum and signature.
    pub fn parse(text: &str) -> Result<Self, HistoryError> {
        let form = |error: serde_json::Error| HistoryError::Form(error.to_string());
        let value: serde_json::Value = serde_json::from_str(text).map_err(form)?;
        if has_long_text(&value, false) {
            return Err(HistoryError::Form("a field is too long".into()));
        }
        let schema = value.get("schema").and_then(serde_json::Value::as_str).unwrap_or_default();
        if schema != SCHEMA && schema.starts_with("ganglion/signing-history/") {
            return Err(HistoryError::Newer(schema.into()));
        }
        let file: Self = serde_json::from_value(value).map_err(form)?;
        if file.schema != SCHEMA {
            return Err(HistoryError::Form(format!("its schema is {:?}", file.schema)));
        }
        let digest = file.digest();
        if digest.to_hex() != file.checksum {
            return Err(HistoryError::Checksum);
        }
        let signer: Hotkey = file.hotkey.parse().map_err(|_| HistoryError::Signature)?;
        let mut signature = [0; 64];
        hex::decode_to_slice(&file.signature, &mut signature)
            .map_err(|_| HistoryError::Signature)?;
        let signature = Signature::new(signature);
        if !sign::verify(signer.as_bytes(), digest.as_bytes(), &signature) {
            return Err(HistoryError::Signature);
        }
        Ok(file)
    }

    /// Returns the watermark, after checking that the file is for this subnet and hotkey.
    ///
    /// # Errors
    /// [`HistoryError::Subnet`] or [`HistoryError::Hotkey`] on a mismatch, and
    /// [`HistoryError::Form`] for a malformed cut id.
    pub fn watermark(&self, subnet: SubnetId, hotkey: Hotkey) -> Result<Watermark, HistoryError> {
        if self.subnet != subnet.to_hex() {
            return Err(HistoryError::Subnet { found: self.subnet.clone(), expected: subnet });
        }
        if self.hotkey != hotkey.to_string() {
            return Err(HistoryError::Hotkey { found: self.hotkey.clone(), expected: hotkey });
        }
        let read = |value: &Option<Value>| {
            let read = value.as_ref().map(|value| {
                value.read().ok_or_else(|| HistoryError::Form("malformed cut id".into()))
            });
            read.transpose()
        };
        Ok(Watermark {
            epoch: self.epoch,
            round: self.round,
            step: self.step,
            locked: read(&self.locked)?,
            valid: read(&self.valid)?,
            item_seq_reserved: self.item_numbers_reserved,
            ..Watermark::default()
        })
    }

    /// Decodes the node's private values.
    ///
    /// # Errors
    /// [`HistoryError::Form`] if a value is not valid hex.
    pub fn local(&self) -> Result<Local, HistoryError> {
        let known = MOVED_VALUES.into_iter().filter_map(|name| Some((name, self.local.get(name)?)));
        known
            .map(|(name, value)| match hex::decode(value) {
                Ok(value) => Ok((name, value)),
                Err(error) => Err(HistoryError::Form(format!("{name}: {error}"))),
            })
            .collect()
    }
}

/// Whether a name or string exceeds its limit. `is_local` marks the object of private values.
fn has_long_text(value: &serde_json::Value, is_local: bool) -> bool {
    match value {
        serde_json::Value::String(text) => text.len() > TEXT_BYTES_MAX,
        serde_json::Value::Array(values) => values.iter().any(|value| has_long_text(value, false)),
        serde_json::Value::Object(fields) => fields.iter().any(|(name, value)| {
            let is_exempt = is_local && value.is_string();
            name.len() > TEXT_BYTES_MAX || (!is_exempt && has_long_text(value, name == "local"))
        }),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn watermark() -> Watermark {
        Watermark {
            epoch: 7,
            round: 2,
            step: 3,
            locked: Some(RoundCut { round: 1, cut: [9; 32] }),
            item_seq_reserved: 64,
            ..Watermark::default()
        }
    }

    fn subnet() -> SubnetId {
        SubnetId::new([5; 32])
    }

    fn local() -> Local {
        [(ganglion_subnet::commit_reveal::LOCAL_SEALED, b"a row".to_vec())].into()
    }

    fn text() -> (String, Hotkey) {
        let key = KeyPair::from_seed(&[3; 32]);
        let file = HistoryFile::new(subnet(), &key, &watermark(), &local());
        (serde_json::to_string_pretty(&file).unwrap(), key.hotkey())
    }

    #[test]
    fn round_trips_and_rejects_other_subnet_or_hotkey() {
        let (text, hotkey) = text();
        let file = HistoryFile::parse(&text).unwrap();
        assert_eq!(file.watermark(subnet(), hotkey), Ok(watermark()));
        assert_eq!(file.local(), Ok(local()));
        let other = file.watermark(SubnetId::new([6; 32]), hotkey);
        assert_matches!(other, Err(HistoryError::Subnet { .. }));
        let other = file.watermark(subnet(), KeyPair::from_seed(&[4; 32]).hotkey());
        assert_matches!(other, Err(HistoryError::Hotkey { .. }));
    }

    #[test]
    fn a_changed_digit_anywhere_is_refused() {
        let (text, _) = text();
        let mut changed = 0;
        for (at, byte) in text.bytes().enumerate().filter(|(_, byte)| byte.is_ascii_digit()) {
            let mut bytes = text.clone().into_bytes();
            bytes[at] = if byte == b'7' { b'8' } else { b'7' };
            HistoryFile::parse(&String::from_utf8(bytes).unwrap()).unwrap_err();
            changed += 1;
        }
        assert!(changed > 100, "{changed}");
        let newer = text.replace("signing-history/1", "signing-history/2");
        assert_matches!(HistoryFile::parse(&newer), Err(HistoryError::Newer(_)));
    }

    #[test]
    fn a_file_signed_by_another_key_is_refused() {
        let (text, _) = text();
        let mut file: HistoryFile = serde_json::from_str(&text).unwrap();
        file.epoch = 1;
        let digest = file.digest();
        file.checksum = digest.to_hex();
        let other = KeyPair::from_seed(&[4; 32]);
        file.signature = hex::encode(sign::sign(other.signing_key(), digest.as_bytes()).as_bytes());
        let forged = serde_json::to_string(&file).unwrap();
        assert_eq!(HistoryFile::parse(&forged), Err(HistoryError::Signature));
    }
}
