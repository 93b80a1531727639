//! Node-local values that concern a key's lost record.

use ganglion_types::{CutId, Epoch, Hotkey};

/// The key of the local value with the epoch in which the operator lets this key sign without its
/// record, encoded by `epoch_mark`.
pub const LOCAL_RESUMED: &str = "resumed";
/// The key of the local value with the epoch in which peers showed an unlogged vote of this key.
pub(crate) const LOCAL_VOTED: &str = "voted";
/// The key of the local value that is set while this key waits for a
/// [takeover](super::takeover). Its `epoch_mark` has the epoch in which the wait began.
pub(crate) const LOCAL_TAKEOVER: &str = "takeover";

/// The key of the local value with the last epoch that a peer proved certified, encoded by
/// `proof_mark`.
pub(crate) const LOCAL_PROVEN: &str = "proven";
/// The key of the local value with the node's [`Doubt`](crate::Doubt).
pub const LOCAL_RESTORED: &str = "restored";

/// Encodes an epoch for one hotkey, so that the value does not apply after a change of key.
pub(crate) fn epoch_mark(hotkey: &Hotkey, epoch: Epoch) -> Vec<u8> {
    [hotkey.as_bytes().as_slice(), &epoch.get().to_be_bytes()].concat()
}

/// Decodes an [`epoch_mark`]; `None` if it is another key's.
pub(crate) fn marked_epoch(hotkey: &Hotkey, mark: &[u8]) -> Option<Epoch> {
    let epoch = mark.strip_prefix(hotkey.as_bytes())?.try_into().ok()?;
    Some(Epoch::new(u64::from_be_bytes(epoch)))
}

/// Encodes a proven epoch with the node's checkpoint, because another checkpoint may reject the
/// history that the proof was of.
pub(crate) fn proof_mark(epoch: Epoch, checkpoint: Option<(Epoch, CutId)>) -> Vec<u8> {
    let mut mark = epoch.get().to_be_bytes().to_vec();
    mark.extend(checkpoint.iter().flat_map(|(_, id)| id.as_bytes()));
    mark
}

/// Decodes a [`proof_mark`]; `None` if it was made under another checkpoint.
pub(crate) fn proven_epoch(mark: &[u8], checkpoint: Option<(Epoch, CutId)>) -> Option<Epoch> {
    let epoch = Epoch::new(u64::from_be_bytes(*mark.first_chunk()?));
    (proof_mark(epoch, checkpoint) == mark).then_some(epoch)
}
