//! Detects a fork, meaning two certified cuts of one epoch, by comparing a third party's proof with the
//! store.

use std::sync::Arc;

use ganglion_consensus::certificate::verify_certificate;
use ganglion_consensus::proof::committee_of;
use ganglion_storage::Reader;
use ganglion_types::{Cut, Epoch, EpochProof, Fork, Manifest};

use super::BuildError;
use super::build::{Committees, stored};

/// The reason why a proof does not show a fork.
#[derive(Debug, thiserror::Error)]
pub enum ForkError {
    /// The proof is for another subnet.
    #[error("the proof is for a different subnet")]
    Subnet,
    /// None of the proof's epochs is stored on this node.
    #[error(
        "none of the proof's epochs is stored on this node, which has epochs {first} to {last}"
    )]
    NotHere {
        /// The node's first stored epoch.
        first: Epoch,
        /// The node's last stored epoch.
        last: Epoch,
    },
    /// The proof's cuts match this node's.
    #[error("every cut in the proof matches this node's: there is no fork")]
    Same,
    /// The proof has a different cut, but no valid certificate for it.
    #[error(
        "the proof has a different cut for epoch {epoch}, but no certificate from the committee that closed it on this node"
    )]
    Unproven {
        /// The first epoch whose cut differs.
        epoch: Epoch,
    },
    /// The required data could not be read from the store.
    #[error("{0}")]
    Store(#[from] BuildError),
}

/// Finds the first epoch for which the proof certifies a different cut than this node's, and
/// returns both certificates. More than a third of the committee's stake then signed both, or had
/// its keys used by others.
///
/// Only the proof's certificates are used, and each is verified against this node's committee for
/// that epoch. The proof therefore needs no trusted checkpoint, and a fork is found in the first
/// differing epoch whose committee both histories share.
pub fn fork(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    proof: &EpochProof,
) -> Result<Fork, ForkError> {
    let subnet = manifest.subnet_id();
    if proof.subnet != subnet {
        return Err(ForkError::Subnet);
    }

    let last = Epoch::new(reader.applied().map_err(BuildError::from)?.unwrap_or(0));
    let first = Epoch::new(reader.certified().map_or(1, |(first, _)| first));
    let mut committees = Committees { reader, manifest, replay: None };
    let runs = reader.runs();
    let mut compared = false;
    let mut other = None;
    for link in &proof.links {
        let epoch = link.cut.epoch;
        let is_stored = runs.iter().any(|run| run.contains(&epoch.get()));
        if !is_stored || epoch > last || link.cut.subnet != subnet {
            continue;
        }
        compared = true;

        let own: Cut = stored(epoch, reader.cut(epoch.get()).map_err(BuildError::from)?)?;
        let id = link.cut.id();
        if own.id() == id {
            continue;
        }
        other.get_or_insert(epoch);

        // A different cut proves nothing unless this node's committee for the epoch certified it.
        let Some(certificate) =
            link.certificate.as_ref().filter(|certificate| certificate.cut == id)
        else {
            continue;
        };
        let before = epoch.get().saturating_sub(1);
        let Some(bytes) = reader.cut(before).map_err(BuildError::from)? else { continue };
        let before: Cut = stored(Epoch::new(before), Some(bytes))?;
        let members = committees.before(epoch, before.next_committee_root)?;
        let Ok(committee) = committee_of(&members) else { continue };
        if verify_certificate(certificate, &subnet, epoch, &committee).is_ok() {
            let ours = reader.certificate(epoch.get()).map_err(BuildError::from)?;
            let ours = (own, stored(epoch, ours)?);
            return Ok(Fork::new(ours, (link.cut.clone(), certificate.clone())));
        }
    }

    Err(match (compared, other) {
        (false, _) => ForkError::NotHere { first, last },
        (true, None) => ForkError::Same,
        (true, Some(epoch)) => ForkError::Unproven { epoch },
    })
}
