//! The optional part of a proof file that proves the result's header.

use ganglion_consensus::ledger::{ResultExtensions, ResultHeader};
use ganglion_consensus::proof::ProofError;
use ganglion_persist::StoredResult;
use ganglion_storage::Reader;
use ganglion_types::{Epoch, EpochProof, MerkleProof, merkle};

use super::BuildError;

/// A result's header and its path to the result root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeaderProof {
    pub(super) row: Vec<u8>,
    pub(super) merkle: MerkleProof,
}

impl HeaderProof {
    /// Proves the header of an epoch if it has burned pay or standings. Other proofs keep the form that
    /// earlier verifiers accept.
    ///
    /// # Errors
    /// If the store fails.
    pub fn build(reader: &Reader, epoch: Epoch) -> Result<Option<Self>, BuildError> {
        let header = StoredResult::read_header(reader, epoch)?;
        let Some(row) = header.filter(|row| extensions(row) != ResultExtensions::default()) else {
            return Ok(None);
        };
        let rows = StoredResult::read(reader, epoch)?.rows;
        let leaves = std::iter::once(&row).chain(rows.iter().map(|(_, row)| row));
        Ok(merkle::prove(leaves, 0).map(|merkle| Self { row, merkle }))
    }

    /// Checks it against the last cut of a verified proof.
    pub(super) fn verify(&self, proof: &EpochProof) -> Result<ResultExtensions, ProofError> {
        let cut = proof.links.last().map_or(&proof.checkpoint, |link| &link.cut);
        if self.merkle.index != 0
            || !merkle::verify_proof(&cut.result_root, &self.row, &self.merkle)
        {
            return Err(ProofError::Merkle { epoch: proof.epoch });
        }
        Ok(extensions(&self.row))
    }
}

/// A header of a later release reads as one without extensions.
fn extensions(row: &[u8]) -> ResultExtensions {
    ResultHeader::from_bytes(row).map(|header| header.extensions).unwrap_or_default()
}
