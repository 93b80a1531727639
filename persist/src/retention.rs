//! Decides when items are pruned from the certificate log.
//!
//! ```text
//!  epochs   1 ……………… segment ends ……… snapshot S ……… last − retained ……………… last
//!           ├─ cuts and certificates ─┤├──────────── with items ───────────────┤
//! ```
//!
//! Items are pruned once they are older than the slashing period and are covered by a local
//! snapshot that was read back and verified against the certified state. The tables can be rebuilt
//! from that snapshot and the remaining items.

use std::sync::Arc;

use ganglion_storage::{Compactor, Logged, Reader, StoreError};
use ganglion_types::{Cut, CutId, Manifest, proto};
use prost::Message as _;

use crate::snapshots::{self, cut_of};

/// A job that removes old items from the certificate log. It can run on any thread.
#[derive(Debug)]
pub struct Compaction {
    pub(crate) compactor: Compactor,
    pub(crate) reader: Reader,
    pub(crate) manifest: Arc<Manifest>,
    /// Items of this epoch and later ones are kept.
    pub(crate) before: u64,
}

/// The outcome of a compaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Removed {
    /// Number of epochs whose items were removed.
    pub epochs: u64,
    /// Total size in bytes of the affected files before compaction.
    pub before: u64,
    /// Total size in bytes of the affected files after compaction.
    pub after: u64,
}

/// Whether the oldest segment with items may be old enough to compact. This reads no file.
pub(crate) fn is_due(reader: &Reader, before: u64) -> bool {
    let earlier = reader.items_before_jump().map(|epochs| *epochs.start());
    let Some(from) = earlier.or_else(|| reader.complete_from()) else { return false };
    from.max(1).next_multiple_of(reader.segment_epochs()) < before
}

impl Compaction {
    /// Removes the items of every segment that is due.
    ///
    /// # Errors
    /// Returns any error from the store. A failure does not harm the log.
    pub fn run(&self) -> Result<Removed, StoreError> {
        let mut removed = Removed::default();
        let Some(through) = self.covered()? else { return Ok(removed) };
        let cut = |epoch: u64, bundle: &[u8]| self.without_items(epoch, bundle);
        while let Some(compacted) = self.compactor.compact(through, cut)? {
            let (first, last) = compacted.epochs;
            removed.epochs = removed.epochs.saturating_add(last.saturating_sub(first) + 1);
            removed.before = removed.before.saturating_add(compacted.before);
            removed.after = removed.after.saturating_add(compacted.after);
        }
        Ok(removed)
    }

    /// The newest epoch before the retained ones that a valid local snapshot covers.
    fn covered(&self) -> Result<Option<u64>, StoreError> {
        let Some(from) = self.reader.complete_from() else { return Ok(None) };
        for epoch in self.reader.snapshots().epochs()?.into_iter().rev() {
            if epoch >= self.before {
                continue;
            }
            if epoch < from {
                break;
            }
            if self.has_valid_snapshot(epoch)? {
                return Ok(Some(epoch));
            }
        }

        // Otherwise a node that runs only briefly between snapshot syncs would never prune.
        match self.reader.items_before_jump().map(|epochs| *epochs.end()) {
            Some(jumped) if self.has_valid_snapshot(jumped)? => {
                Ok(Some(jumped.min(self.before.saturating_sub(1))))
            }
            _ => Ok(None),
        }
    }

    fn has_valid_snapshot(&self, epoch: u64) -> Result<bool, StoreError> {
        let certified = self.reader.logged(epoch)?.as_ref().and_then(id_of);
        let Some(parts) = self.reader.snapshots().parts(epoch)? else { return Ok(false) };

        let is_valid = snapshots::load(&parts, &self.manifest)
            .is_ok_and(|loaded| Some(loaded.cut.id()) == certified);
        if !is_valid {
            tracing::warn!(epoch, "a local snapshot is invalid; no items are pruned for it");
        }
        Ok(is_valid)
    }

    /// Encodes an epoch's compacted record: its cut, its certificate and the committee that
    /// certified it.
    fn without_items(&self, epoch: u64, bundle: &[u8]) -> Option<Vec<u8>> {
        let bundle = proto::EpochBundle::decode(bundle).ok()?;
        let committee = self.reader.committee_of_epoch(epoch).inspect_err(|error| {
            tracing::warn!(epoch, %error, "items are not pruned until `ganglion recover` has run");
        });
        let committee = committee.ok()?;
        let committee = committee.map(|bytes| proto::CommitteeMembers::decode(bytes.as_slice()));
        let certified = proto::CertifiedCut {
            cut: Some(bundle.cut?),
            certificate: Some(bundle.certificate?),
            committee: committee.transpose().ok()?,
        };
        Some(certified.encode_to_vec())
    }
}

fn id_of(logged: &Logged) -> Option<CutId> {
    cut_of(logged).as_ref().map(Cut::id)
}
