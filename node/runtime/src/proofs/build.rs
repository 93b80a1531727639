//! Builds a proof from a node's stored data.

use std::sync::Arc;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_consensus::ledger::State;
use ganglion_consensus::proof::{members_of, row_owner};
use ganglion_persist::snapshots::read_committee;
use ganglion_persist::{StoredResult, committee_of};
use ganglion_storage::{Reader, StoreError};
use ganglion_types::proof::LINKS_MAX;
use ganglion_types::{
    Canonical, Certificate, CommitteeMembers, Cut, DecodeError, Digest, Epoch, EpochLink,
    EpochProof, Hotkey, Manifest, limits, merkle, proto,
};
use prost::Message as _;

use super::FILE_BYTES_MAX;
use super::audit::{ASK_AN_ARCHIVE, AuditError, Replay};
use crate::codes::store::of_the_store;

/// Links from which the size of a long proof is estimated.
const SAMPLES: u64 = 128;

/// An error from building a proof.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    /// The epoch is not certified on this node, or precedes the checkpoint.
    #[error("cannot prove epoch {epoch}: this node has epochs {first} to {last}")]
    NotHere {
        /// The epoch.
        epoch: Epoch,
        /// The checkpoint's epoch.
        first: Epoch,
        /// The node's last certified epoch.
        last: Epoch,
    },
    /// The checkpoint precedes the contiguous run of stored epochs.
    #[error(
        "the cuts from epoch {from} on are not all stored: this node started from a snapshot of epoch {first}, or has pruned its log up to there"
    )]
    TooEarly {
        /// The checkpoint's epoch.
        from: Epoch,
        /// The first epoch of the stored run.
        first: Epoch,
    },
    /// The epoch is too far after the checkpoint.
    #[error("a proof from the checkpoint to epoch {epoch} would have more than {LINKS_MAX} epochs or {} MiB", FILE_BYTES_MAX >> 20)]
    TooFar {
        /// The epoch.
        epoch: Epoch,
    },
    /// The epoch's result rows were pruned.
    #[error("the rows of epoch {epoch} are no longer stored on this node")]
    Pruned {
        /// The epoch.
        epoch: Epoch,
    },
    /// The hotkey had no uid in the epoch.
    #[error("{hotkey} has no row in epoch {epoch}")]
    NoRow {
        /// The epoch.
        epoch: Epoch,
        /// The hotkey.
        hotkey: Hotkey,
    },
    /// The store failed.
    #[error("{0}")]
    Store(#[from] StoreError),
    /// A stored epoch cannot be decoded.
    #[error("cannot read epoch {epoch} from the store: {source}")]
    Stored {
        /// The epoch.
        epoch: Epoch,
        /// The decoding error.
        source: DecodeError,
    },
    /// The replay needed to recompute a committee failed.
    #[error("{0}")]
    Replay(#[from] AuditError),
}

impl BuildError {
    /// Returns whether the data is missing only locally, so that another node may still have it.
    #[must_use]
    pub const fn is_gone(&self) -> bool {
        matches!(
            self,
            Self::TooEarly { .. } | Self::Pruned { .. } | Self::Replay(AuditError::Pruned { .. })
        )
    }
}

impl Diagnose for BuildError {
    fn code(&self) -> Code {
        match self {
            Self::NotHere { .. } => Code::EPOCH_NOT_HERE,
            Self::TooEarly { .. } | Self::Pruned { .. } => Code::EPOCH_PRUNED,
            Self::TooFar { .. } => Code::PROOF_TOO_FAR,
            Self::NoRow { .. } => Code::PROOF_NO_ROW,
            Self::Store(error) => of_the_store(error),
            Self::Stored { .. } => Code::EPOCH_UNREADABLE,
            Self::Replay(error) => error.code(),
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::NotHere { .. }
            | Self::TooEarly { .. }
            | Self::Pruned { .. }
            | Self::TooFar { .. }
            | Self::NoRow { .. } => Fault::Input,
            Self::Replay(error) => error.fault(),
            _ => Fault::Environment,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Pruned { .. } | Self::TooEarly { .. } => {
                format!("Start from a later epoch. Or: {ASK_AN_ARCHIVE}")
            }
            Self::Replay(error) => error.hint(),
            _ => self.code().hint().into(),
        }
    }
}

/// Proves the result row of `hotkey` in `epoch` to a verifier that trusts the cut of epoch `from`.
///
/// Committees that are not stored are recomputed from the nearest snapshot.
pub fn build(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    from: Epoch,
    epoch: Epoch,
    hotkey: Hotkey,
) -> Result<EpochProof, BuildError> {
    let last = Epoch::new(reader.applied()?.unwrap_or(0));
    if epoch > last || from > epoch || epoch == Epoch::GENESIS {
        return Err(BuildError::NotHere { epoch, first: from, last });
    }
    // A proof needs every cut from the checkpoint on, so it cannot span a gap.
    let run = reader.runs().into_iter().find(|run| epoch.get() <= *run.end());
    let first = run.map_or(1, |run| *run.start());
    if first > 1 && from.get() < first {
        return Err(BuildError::TooEarly { from, first: Epoch::new(first) });
    }
    let distance = usize::try_from(epoch.get().saturating_sub(from.get())).unwrap_or(usize::MAX);
    let (row, proof) = row(reader, epoch, hotkey)?;
    if distance > LINKS_MAX || is_too_large(reader, from, epoch)? {
        return Err(BuildError::TooFar { epoch });
    }
    // An archive that joined from a snapshot has fetched every cut but that of genesis.
    let genesis = || {
        let cut = State::genesis(Arc::clone(manifest)).ok()?.genesis_cut()?;
        (from == Epoch::GENESIS).then(|| cut.to_bytes())
    };
    let checkpoint: Cut = stored(from, reader.cut(from.get())?.or_else(genesis))?;
    let links = links(reader, manifest, &checkpoint, epoch)?;
    let subnet = checkpoint.subnet;
    Ok(EpochProof { subnet, checkpoint, links, epoch, hotkey, row, merkle: proof })
}

/// The code whose hint names a proof of `epoch` that avoids `error`, if there is one.
#[must_use]
pub fn forward_remedy(error: &BuildError, state: &State, epoch: Epoch) -> Option<&'static Code> {
    let is_too_far = matches!(error, BuildError::TooFar { .. });
    if !is_too_far && !error.is_gone() {
        None
    } else if state.first_era().is_some_and(|era| era.first <= epoch.get()) {
        Some(&Code::PROOF_BACKWARDS)
    } else if is_too_far || matches!(error, BuildError::TooEarly { first, .. } if *first < epoch) {
        Some(&Code::PROOF_TOO_FAR)
    } else {
        Some(&Code::EPOCH_PRUNED)
    }
}

/// The size in a file of a link whose cut, certificate and committee have these sizes.
fn link_bytes(parts: [Option<usize>; 3]) -> usize {
    let keys = [r#"{"cut":""},"#, r#","certificate":"""#, r#","committee":"""#];
    parts.into_iter().zip(keys).filter_map(|(bytes, key)| Some(2 * bytes? + key.len())).sum()
}

/// Whether a sample of a proof's links shows that its file would be too large. The largest ones
/// are left out, so that a rare large cut does not refuse a proof that fits.
fn is_too_large(reader: &Reader, from: Epoch, last: Epoch) -> Result<bool, BuildError> {
    let distance = last.get() - from.get();
    if distance <= 2 * SAMPLES {
        return Ok(false);
    }
    let cut = |epoch| stored::<Cut>(Epoch::new(epoch), reader.cut(epoch)?);
    let mut sizes = Vec::new();
    for sample in 0..SAMPLES {
        let epoch = from.get() + 1 + sample * distance / SAMPLES;
        let own = cut(epoch)?;
        let mut parts = [Some(own.to_bytes()), None, None];
        if own.next_committee_root != cut(epoch - 1)?.next_committee_root {
            parts[1] = reader.certificate(epoch)?;
            parts[2] = reader.committee_of_epoch(epoch)?;
        }
        sizes.push(link_bytes(parts.map(|part| part.as_ref().map(Vec::len))) as u64);
    }
    sizes.sort_unstable();
    let sum: u64 = sizes.iter().rev().skip(4).sum();
    Ok(sum * distance / SAMPLES > FILE_BYTES_MAX as u64)
}

pub(super) fn stored<T: Canonical>(epoch: Epoch, bytes: Option<Vec<u8>>) -> Result<T, BuildError> {
    T::from_bytes(&bytes.unwrap_or_default(), limits::AGREEMENT_BYTES)
        .map_err(|source| BuildError::Stored { epoch, source })
}

/// Builds a link for each epoch after the checkpoint. A certificate is included only before a
/// committee change and for the last epoch, and a committee only when it changes.
fn links(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    checkpoint: &Cut,
    last: Epoch,
) -> Result<Vec<EpochLink>, BuildError> {
    let mut links: Vec<EpochLink> = Vec::new();
    let mut root = checkpoint.next_committee_root;
    let mut included_root = None;
    let mut committees = Committees { reader, manifest, replay: None };
    let mut epoch = checkpoint.epoch;
    let mut bytes = 0;
    while epoch < last {
        epoch = epoch.next();
        let cut: Cut = stored(epoch, reader.cut(epoch.get())?)?;

        let is_new = included_root != Some(root);
        let committee = if is_new { Some(committees.before(epoch, root)?) } else { None };
        included_root = Some(root);
        let needed = epoch == last || cut.next_committee_root != root;
        let certificate: Option<Certificate> =
            if needed { Some(stored(epoch, reader.certificate(epoch.get())?)?) } else { None };
        root = cut.next_committee_root;

        bytes += link_bytes([
            Some(cut.to_bytes().len()),
            certificate.as_ref().map(|certificate| certificate.to_bytes().len()),
            committee.as_ref().map(|committee| committee.to_bytes().len()),
        ]);
        if bytes > FILE_BYTES_MAX {
            return Err(BuildError::TooFar { epoch: last });
        }
        links.push(EpochLink { cut, certificate, committee });
    }
    Ok(links)
}

/// Looks up past committees in the store, or recomputes them by replay.
pub(super) struct Committees<'a> {
    pub(super) reader: &'a Reader,
    pub(super) manifest: &'a Arc<Manifest>,
    pub(super) replay: Option<Replay<'a>>,
}

impl Committees<'_> {
    /// Returns the committee that certifies `epoch`, whose digest is `root`.
    pub(super) fn before(
        &mut self,
        epoch: Epoch,
        root: Digest,
    ) -> Result<CommitteeMembers, BuildError> {
        if let Some(bytes) = self.reader.committee_of_epoch(epoch.get())?
            && let Ok(committee) = proto::CommitteeMembers::decode(bytes.as_slice())
            && let Some(committee) = read_committee(&committee)
            && committee.digest() == root
        {
            return Ok(members_of(&committee));
        }
        let mut replay = match self.replay.take() {
            // The first committee comes from the genesis state, which is available even if items
            // were pruned.
            _ if epoch == Epoch::GENESIS.next() => {
                Replay::new(self.reader, Arc::clone(self.manifest))?
            }
            Some(replay) => replay,
            None => Replay::towards(self.reader, Arc::clone(self.manifest), epoch)?,
        };
        while replay.state().next_epoch() < epoch {
            replay.advance()?;
        }
        let committee = committee_of(replay.state()).map(|committee| members_of(&committee));
        self.replay = Some(replay);
        committee.ok_or(BuildError::Replay(AuditError::Manifest))
    }
}

/// Returns a hotkey's result row and its Merkle proof against the result root.
fn row(
    reader: &Reader,
    epoch: Epoch,
    hotkey: Hotkey,
) -> Result<(Vec<u8>, merkle::MerkleProof), BuildError> {
    let StoredResult { header, rows, .. } = StoredResult::read(reader, epoch)?;
    let header = header.ok_or(BuildError::Pruned { epoch })?;
    let leaves: Vec<Vec<u8>> =
        std::iter::once(header).chain(rows.into_iter().map(|(_, row)| row)).collect();
    let owner = |row: &Vec<u8>| row_owner(row).is_some_and(|(_, owner)| owner == hotkey);
    let at = leaves.iter().position(owner).ok_or(BuildError::NoRow { epoch, hotkey })?;
    let proof = merkle::prove(&leaves, at).ok_or(BuildError::NoRow { epoch, hotkey })?;
    Ok((leaves.into_iter().nth(at).unwrap_or_default(), proof))
}
