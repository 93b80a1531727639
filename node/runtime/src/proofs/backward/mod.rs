//! Reads and verifies proofs that run backwards from a trusted cut (`docs/spec/proofs.md`,
//! "Backward proofs").

pub(crate) mod build;

use ganglion_consensus::proof::{Checkpoint, ProofError, row_owner};
use ganglion_types::history::{EpochRow, EraRow, PayRow, root_from_proto};
use ganglion_types::proof::ROW_BYTES_MAX;
use ganglion_types::{
    Canonical as _, Coldkey, Cut, CutId, DecodeError, Digest, Epoch, Hotkey, MerkleProof, SubnetId,
    Uid, hex, merkle, proto,
};
use prost::Message;
use serde::{Deserialize, Serialize};

use super::{FILE_BYTES_MAX, Refusal, Start, canonical, id, json_refusal, non_null, unhex};

const SCHEMA: &str = "ganglion/proof/2";

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    schema: String,
    subnet: String,
    checkpoint: Start,
    header: HexLeaf,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    era: Option<HexLeaf>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    epoch: Option<HexLeaf>,
    claim: HexLeaf,
    /// An untrusted hint at the checkpoint's anchor.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "non_null")]
    anchor: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct HexLeaf {
    row: String,
    merkle: String,
}

impl HexLeaf {
    fn bytes(&self, name: &str) -> Result<[Vec<u8>; 2], Refusal> {
        Ok([
            unhex(format!("{name}.row"), &self.row)?,
            unhex(format!("{name}.merkle"), &self.merkle)?,
        ])
    }
}

/// A row with its Merkle path.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Leaf {
    row: Vec<u8>,
    merkle: MerkleProof,
}

impl Leaf {
    fn decode(name: &str, [row, merkle]: [Vec<u8>; 2]) -> Result<Self, Refusal> {
        if row.len() > ROW_BYTES_MAX {
            let source = DecodeError::field("row", "is too long");
            return Err(Refusal::Encoding { field: format!("{name}.row"), source });
        }
        Ok(Self { row, merkle: canonical(format!("{name}.merkle"), &merkle)? })
    }

    fn to_hex(&self) -> HexLeaf {
        HexLeaf { row: hex(&self.row), merkle: hex(&self.merkle.to_bytes()) }
    }

    fn check(&self, root: &[u8], epoch: Epoch) -> Result<(), ProofError> {
        let root = Digest::from_slice(root).ok_or(ProofError::Row)?;
        if merkle::verify_proof(&root, &self.row, &self.merkle) {
            Ok(())
        } else {
            Err(ProofError::Merkle { epoch })
        }
    }

    /// Checks the path, and decodes the row.
    fn open<T: Message + Default>(&self, root: &[u8], epoch: Epoch) -> Result<T, ProofError> {
        self.check(root, epoch)?;
        T::decode(self.row.as_slice()).map_err(|_| ProofError::Row)
    }
}

/// A backward proof that has not been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackwardProof {
    /// The subnet that it names.
    pub subnet: SubnetId,
    /// The cut from which it claims to start.
    pub checkpoint: Checkpoint,
    cut: Cut,
    header: Leaf,
    era: Option<Leaf>,
    epoch: Option<Leaf>,
    claim: Leaf,
}

/// What a backward proof shows.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the fields are named as in the specification")]
pub enum Claim {
    /// A hotkey's encoded result row.
    Payout { epoch: Epoch, uid: Uid, hotkey: Hotkey, row: Vec<u8> },
    /// A coldkey's pay in an era.
    EraPay { era: Box<EraRow>, coldkey: Coldkey, pay: PayRow },
}

impl BackwardProof {
    /// Whether a file claims to be a backward proof.
    #[must_use]
    pub fn is_in(bytes: &[u8]) -> bool {
        #[derive(Deserialize)]
        struct Schema {
            schema: String,
        }
        bytes.len() <= FILE_BYTES_MAX
            && serde_json::from_slice::<Schema>(bytes).is_ok_and(|file| file.schema == SCHEMA)
    }

    /// Parses a file for which [`Self::is_in`] holds.
    ///
    /// # Errors
    /// The first failed check, in the order of the specification.
    pub fn parse(bytes: &[u8]) -> Result<Self, Refusal> {
        let file: File = serde_json::from_slice(bytes).map_err(json_refusal)?;
        // serde also accepts a struct as a list.
        let values: serde_json::Map<_, _> = serde_json::from_slice(bytes).map_err(json_refusal)?;
        if values.values().any(serde_json::Value::is_array) {
            return Err(Refusal::Json("expected an object, found a list".into()));
        }
        let subnet = id("subnet", &file.subnet, SubnetId::new)?;
        let cut_id = id("checkpoint.cut_id", &file.checkpoint.cut_id, CutId::new)?;
        let cut = unhex("checkpoint.cut", &file.checkpoint.cut)?;
        let header = file.header.bytes("header")?;
        let era = file.era.map(|leaf| leaf.bytes("era")).transpose()?;
        let epoch = file.epoch.map(|leaf| leaf.bytes("epoch")).transpose()?;
        let claim = file.claim.bytes("claim")?;
        Ok(Self {
            subnet,
            checkpoint: Checkpoint { epoch: Epoch::new(file.checkpoint.epoch), cut: cut_id },
            cut: canonical("checkpoint.cut".into(), &cut)?,
            header: Leaf::decode("header", header)?,
            era: era.map(|bytes| Leaf::decode("era", bytes)).transpose()?,
            epoch: epoch.map(|bytes| Leaf::decode("epoch", bytes)).transpose()?,
            claim: Leaf::decode("claim", claim)?,
        })
    }

    /// The content of its file.
    #[must_use]
    pub fn to_value(&self) -> serde_json::Value {
        let file = File {
            schema: SCHEMA.into(),
            subnet: self.subnet.to_hex(),
            checkpoint: Start {
                epoch: self.checkpoint.epoch.get(),
                cut_id: self.checkpoint.cut.to_hex(),
                cut: hex(&self.cut.to_bytes()),
            },
            header: self.header.to_hex(),
            era: self.era.as_ref().map(Leaf::to_hex),
            epoch: self.epoch.as_ref().map(Leaf::to_hex),
            claim: self.claim.to_hex(),
            anchor: None,
        };
        serde_json::to_value(file).unwrap_or_default()
    }

    /// Verifies the proof against a trusted cut.
    ///
    /// # Errors
    /// The first failed check, in the order of the specification.
    pub fn verify(&self, trusted: Checkpoint) -> Result<Claim, Refusal> {
        let Checkpoint { epoch, cut } = self.checkpoint;
        if self.checkpoint != trusted {
            return Err(ProofError::Checkpoint { epoch, cut }.into());
        }
        if self.cut.epoch != epoch || self.cut.id() != cut {
            return Err(Refusal::CheckpointCut);
        }
        if self.cut.subnet != self.subnet {
            return Err(ProofError::Subnet { epoch }.into());
        }
        Ok(self.follow_paths()?)
    }

    fn follow_paths(&self) -> Result<Claim, ProofError> {
        let start = self.cut.epoch;
        let result_root = self.cut.result_root.as_bytes();
        if self.header.merkle.index != 0 {
            return Err(ProofError::Merkle { epoch: start });
        }
        let header: proto::ResultHeader = self.header.open(result_root, start)?;
        let roots = header.extensions.unwrap_or_default();
        let bytes = |root| root_from_proto(root).map_or_default(|root| root.as_bytes().to_vec());
        let era = self.era.as_ref().map(|leaf| leaf.open::<EraRow>(&bytes(roots.eras_root), start));
        match (era.transpose()?, &self.epoch) {
            (era, Some(leaf)) => {
                let root = era.map_or(bytes(roots.epochs_root), |era| era.epochs_root);
                let row: EpochRow = leaf.open(&root, start)?;
                self.payout(Epoch::new(row.epoch), &row.result_root)
            }
            (Some(era), None) => {
                let pay: PayRow = self.claim.open(&era.pay_root, start)?;
                let coldkey = Coldkey::from_slice(&pay.coldkey).ok_or(ProofError::Row)?;
                Ok(Claim::EraPay { era: Box::new(era), coldkey, pay })
            }
            (None, None) => self.payout(start, result_root),
        }
    }

    fn payout(&self, epoch: Epoch, result_root: &[u8]) -> Result<Claim, ProofError> {
        self.claim.check(result_root, epoch)?;
        if self.claim.merkle.index == 0 {
            return Err(ProofError::Merkle { epoch });
        }
        let (uid, hotkey) = row_owner(&self.claim.row).ok_or(ProofError::Row)?;
        Ok(Claim::Payout { epoch, uid, hotkey, row: self.claim.row.clone() })
    }
}
