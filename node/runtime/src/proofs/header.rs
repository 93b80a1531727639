//! The optional part of a proof file that proves the result's header.

use ganglion_consensus::ledger::{ResultExtensions, ResultHeader};
use ganglion_consensus::proof::ProofError;
use ganglion_persist::StoredResult;
use ganglion_storage::Reader;
use ganglion_types::{Epoch, EpochProof, MerkleProof, merkle};

use super::BuildError;

/// A result's header and its Merkle proof against the result root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeaderProof {
    pub(super) row: Vec<u8>,
    pub(super) merkle: MerkleProof,
}

impl HeaderProof {
    /// Proves an epoch's result header if it has burned pay, standings or tracks. Otherwise returns
    /// `None`, because the header then explains nothing about the pay.
    ///
    /// # Errors
    /// If the store fails.
    pub fn build(reader: &Reader, epoch: Epoch) -> Result<Option<Self>, BuildError> {
        let header = StoredResult::read_header(reader, epoch)?;
        let Some(row) = header.filter(|row| explains_pay(&extensions(row))) else {
            return Ok(None);
        };
        let rows = StoredResult::read(reader, epoch)?.rows;
        let leaves = std::iter::once(&row).chain(rows.iter().map(|(_, row)| row));
        Ok(merkle::prove(leaves, 0).map(|merkle| Self { row, merkle }))
    }

    /// Verifies the header against the last cut of an already verified proof.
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

/// Returns whether an epoch's pay depended on more than the figures in its rows.
#[must_use]
pub fn explains_pay(header: &ResultExtensions) -> bool {
    header.has_payout() || header.track_results().next().is_some()
}

/// Decodes a header's extensions. A header from a later release that cannot be decoded yields none.
fn extensions(row: &[u8]) -> ResultExtensions {
    ResultHeader::from_bytes(row).map_or_default(|header| header.extensions)
}
