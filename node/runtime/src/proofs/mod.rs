//! Proof files, which let anyone verify one row of one epoch without a node or keys
//! (`docs/spec/proofs.md`).
//!
//! Start with [`check`]: it takes bytes and a checkpoint, and returns the proven row or
//! a [`Refusal`].
//!
//! ```
//! use ganglion_consensus::proof::Checkpoint;
//! use ganglion_runtime::proofs::{Refusal, check};
//!
//! // The checkpoint must come from a source that you trust, not from the file.
//! fn print_claim(file: &[u8], trusted: Checkpoint) -> Result<(), Refusal> {
//!     let (proof, proven, _) = check(file, trusted)?;
//!     println!("{} had uid {} in epoch {}", proof.hotkey, proven.uid, proven.epoch);
//!     Ok(())
//! }
//! ```

pub mod audit;
pub(crate) mod backward;
pub mod build;
pub mod fork;
pub(crate) mod header;

use ganglion_consensus::ledger::ResultExtensions;
use ganglion_consensus::proof::{self, Checkpoint, ProofError, Proven};
use ganglion_types::proof::LINKS_MAX;
use ganglion_types::{
    Canonical, CutId, DecodeError, Epoch, EpochLink, EpochProof, Hotkey, SubnetId, hex, limits,
};
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer, Serialize};

pub use backward::build::{BackwardError, Payee};
pub use backward::{BackwardProof, Claim};
pub use build::{BuildError, build, forward_remedy};
pub use fork::{ForkError, fork};
pub use header::{HeaderProof, explains_pay};

/// Schema identifier of the proof format specified in `docs/spec/proofs.md`.
pub const SCHEMA: &str = "ganglion/proof/1";
/// Maximum size of a proof file.
pub const FILE_BYTES_MAX: usize = 64 << 20;

/// The reason why a proof file was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The file exceeds [`FILE_BYTES_MAX`].
    #[error("the file is larger than {FILE_BYTES_MAX} bytes")]
    Size,
    /// The file is not valid JSON, or has the wrong structure.
    #[error("malformed proof file: {0}")]
    Json(String),
    /// The file has an unsupported schema.
    #[error("unsupported proof schema {0:?}: expected {SCHEMA:?}")]
    Schema(String),
    /// The file has too many epochs.
    #[error("the file has {links} epochs; the limit is {LINKS_MAX}")]
    Bounds {
        /// The number of epochs in the file.
        links: usize,
    },
    /// A field is not lowercase hex of the expected length.
    #[error("invalid {field}: expected lowercase hex of the correct length")]
    Hex {
        /// The field's path.
        field: String,
    },
    /// A field's bytes are not a canonical encoding.
    #[error("{field} is not canonical: {source}")]
    Encoding {
        /// The field's path.
        field: String,
        /// The decoding error.
        source: DecodeError,
    },
    /// The checkpoint's cut does not match the id or epoch stated in the file.
    #[error("the checkpoint's cut does not match the id or epoch stated in the file")]
    CheckpointCut,
    /// The file is well-formed, but its proof is invalid.
    #[error("{0}")]
    Proof(#[from] ProofError),
}

impl Refusal {
    /// Returns the rejection code, which is the same in every verifier implementation.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Size => "size",
            Self::Json(_) => "json",
            Self::Schema(_) => "schema",
            Self::Bounds { .. } => "bounds",
            Self::Hex { .. } => "hex",
            Self::Encoding { .. } => "encoding",
            Self::CheckpointCut => "checkpoint_cut",
            Self::Proof(error) => error.code(),
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: String,
    subnet: String,
    checkpoint: Start,
    links: Vec<Link>,
    claim: ClaimJson,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    header: Option<Header>,
}

/// A [`File`] parsed without allocating its links, so that their number can be checked first.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[allow(dead_code, reason = "the unused fields are still required in the JSON")]
struct Outline {
    schema: String,
    subnet: IgnoredAny,
    checkpoint: IgnoredAny,
    links: Vec<IgnoredAny>,
    claim: IgnoredAny,
    #[serde(default)]
    header: IgnoredAny,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    row: String,
    merkle: String,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Start {
    epoch: u64,
    cut_id: String,
    cut: String,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Link {
    cut: String,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    certificate: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    committee: Option<String>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ClaimJson {
    epoch: u64,
    hotkey: String,
    row: String,
    merkle: String,
}

/// Deserialises an optional field that may be omitted, but must not be `null`.
fn non_null<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    from: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
}

/// A parsed proof file that has not been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProofFile {
    /// The checkpoint from which the file claims to start.
    pub checkpoint: Checkpoint,
    /// The decoded proof.
    pub proof: EpochProof,
    /// The proof of the result's header, if the file has one.
    pub header: Option<HeaderProof>,
}

impl ProofFile {
    /// Serialises a proof as JSON with a trailing newline.
    #[must_use]
    pub fn to_json(proof: &EpochProof) -> String {
        let mut text =
            serde_json::to_string_pretty(&Self::to_value(proof, None)).unwrap_or_default();
        text.push('\n');
        text
    }

    /// Converts a proof to a JSON value, with an optional proof of the result's header.
    #[must_use]
    pub fn to_value(proof: &EpochProof, header: Option<&HeaderProof>) -> serde_json::Value {
        let links = proof.links.iter().map(|link| Link {
            cut: hex(&link.cut.to_bytes()),
            certificate: link.certificate.as_ref().map(|certificate| hex(&certificate.to_bytes())),
            committee: link.committee.as_ref().map(|committee| hex(&committee.to_bytes())),
        });

        let file = File {
            schema: SCHEMA.into(),
            subnet: proof.subnet.to_hex(),
            checkpoint: Start {
                epoch: proof.checkpoint.epoch.get(),
                cut_id: proof.checkpoint.id().to_hex(),
                cut: hex(&proof.checkpoint.to_bytes()),
            },
            links: links.collect(),
            claim: ClaimJson {
                epoch: proof.epoch.get(),
                hotkey: proof.hotkey.to_hex(),
                row: hex(&proof.row),
                merkle: hex(&proof.merkle.to_bytes()),
            },
            header: header.map(|header| Header {
                row: hex(&header.row),
                merkle: hex(&header.merkle.to_bytes()),
            }),
        };
        serde_json::to_value(file).unwrap_or_default()
    }

    /// Parses a proof file without verifying it against a checkpoint.
    ///
    /// # Errors
    /// See [`Refusal`].
    pub fn parse(bytes: &[u8]) -> Result<Self, Refusal> {
        if bytes.len() > FILE_BYTES_MAX {
            return Err(Refusal::Size);
        }
        let Outline { schema, links, .. } = serde_json::from_slice(bytes).map_err(json_refusal)?;
        let read = || {
            let file: File = serde_json::from_slice(bytes).map_err(json_refusal)?;
            only_objects(&serde_json::from_slice(bytes).map_err(json_refusal)?).map(|()| file)
        };
        let file = (links.len() <= LINKS_MAX).then(read).transpose()?;
        if schema != SCHEMA {
            return Err(Refusal::Schema(schema.chars().take(256).collect()));
        }
        let file = file.ok_or(Refusal::Bounds { links: links.len() })?;
        Raw::of(file)?.decode()
    }
}

fn json_refusal(error: impl std::fmt::Display) -> Refusal {
    Refusal::Json(error.to_string().chars().take(1_024).collect())
}

/// Rejects structs that are encoded as JSON arrays, which serde would otherwise accept.
fn only_objects(file: &serde_json::Value) -> Result<(), Refusal> {
    let links = file["links"].as_array().into_iter().flatten();
    let mut parts = [file, &file["checkpoint"], &file["claim"]]
        .into_iter()
        .chain(links)
        .chain(file.get("header"));
    if !parts.all(serde_json::Value::is_object) {
        return Err(Refusal::Json("expected an object, found a list".into()));
    }
    Ok(())
}

/// A proof file with its hex fields decoded to bytes.
struct Raw {
    subnet: SubnetId,
    checkpoint: Checkpoint,
    cut: Vec<u8>,
    links: Vec<RawLink>,
    epoch: Epoch,
    hotkey: Hotkey,
    row: Vec<u8>,
    merkle: Vec<u8>,
    /// The header row and its Merkle proof.
    header: Option<(Vec<u8>, Vec<u8>)>,
}

struct RawLink {
    cut: Vec<u8>,
    certificate: Option<Vec<u8>>,
    committee: Option<Vec<u8>>,
}

fn unhex(field: impl Into<String>, text: &str) -> Result<Vec<u8>, Refusal> {
    let lower = text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    match hex::decode(text) {
        Ok(bytes) if lower => Ok(bytes),
        _ => Err(Refusal::Hex { field: field.into() }),
    }
}

fn id<T>(field: &str, text: &str, wrap: fn([u8; 32]) -> T) -> Result<T, Refusal> {
    let bytes = unhex(field, text)?;
    bytes.try_into().map(wrap).map_err(|_| Refusal::Hex { field: field.into() })
}

impl Raw {
    fn of(file: File) -> Result<Self, Refusal> {
        let links = file.links.into_iter().enumerate().map(|(at, link)| {
            let field = |name| format!("links[{at}].{name}");
            let part =
                |name, text: Option<String>| text.map(|text| unhex(field(name), &text)).transpose();
            Ok(RawLink {
                cut: unhex(field("cut"), &link.cut)?,
                certificate: part("certificate", link.certificate)?,
                committee: part("committee", link.committee)?,
            })
        });

        Ok(Self {
            subnet: id("subnet", &file.subnet, SubnetId::new)?,
            checkpoint: Checkpoint {
                epoch: Epoch::new(file.checkpoint.epoch),
                cut: id("checkpoint.cut_id", &file.checkpoint.cut_id, CutId::new)?,
            },
            cut: unhex("checkpoint.cut", &file.checkpoint.cut)?,
            links: links.collect::<Result<_, Refusal>>()?,
            epoch: Epoch::new(file.claim.epoch),
            hotkey: id("claim.hotkey", &file.claim.hotkey, Hotkey::new)?,
            row: unhex("claim.row", &file.claim.row)?,
            merkle: unhex("claim.merkle", &file.claim.merkle)?,
            header: match file.header {
                Some(header) => Some((
                    unhex("header.row", &header.row)?,
                    unhex("header.merkle", &header.merkle)?,
                )),
                None => None,
            },
        })
    }

    fn decode(self) -> Result<ProofFile, Refusal> {
        let links = self.links.iter().enumerate().map(|(at, link)| {
            let field = |name| format!("links[{at}].{name}");
            Ok(EpochLink {
                cut: canonical(field("cut"), &link.cut)?,
                certificate: optional_canonical(field("certificate"), link.certificate.as_deref())?,
                committee: optional_canonical(field("committee"), link.committee.as_deref())?,
            })
        });
        let proof = EpochProof {
            subnet: self.subnet,
            checkpoint: canonical("checkpoint.cut".into(), &self.cut)?,
            links: links.collect::<Result<_, Refusal>>()?,
            epoch: self.epoch,
            hotkey: self.hotkey,
            row: self.row,
            merkle: canonical("claim.merkle".into(), &self.merkle)?,
        };
        let header = self.header.map(|(row, merkle)| {
            canonical("header.merkle".into(), &merkle).map(|merkle| HeaderProof { row, merkle })
        });
        Ok(ProofFile { checkpoint: self.checkpoint, proof, header: header.transpose()? })
    }
}

fn optional_canonical<T: Canonical>(
    field: String,
    bytes: Option<&[u8]>,
) -> Result<Option<T>, Refusal> {
    bytes.map(|bytes| canonical(field, bytes)).transpose()
}

fn canonical<T: Canonical>(field: String, bytes: &[u8]) -> Result<T, Refusal> {
    T::from_bytes(bytes, limits::AGREEMENT_BYTES)
        .map_err(|source| Refusal::Encoding { field, source })
}

/// Verifies a proof file against a trusted checkpoint. Also returns the burned pay and the leader
/// standings if the file proves them.
///
/// # Errors
/// The first failed check, in the order of `docs/spec/proofs.md`.
pub fn check(
    bytes: &[u8],
    checkpoint: Checkpoint,
) -> Result<(EpochProof, Proven, Option<ResultExtensions>), Refusal> {
    let ProofFile { checkpoint: claimed, proof, header } = ProofFile::parse(bytes)?;
    if claimed != checkpoint {
        let Checkpoint { epoch, cut } = claimed;
        return Err(ProofError::Checkpoint { epoch, cut }.into());
    }
    if proof.checkpoint.epoch != claimed.epoch || proof.checkpoint.id() != claimed.cut {
        return Err(Refusal::CheckpointCut);
    }
    let proven = proof::verify(&proof, checkpoint)?;
    let extensions = header.map(|header| header.verify(&proof)).transpose()?;
    Ok((proof, proven, extensions))
}
