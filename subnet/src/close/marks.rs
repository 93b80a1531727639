//! Node-local values that concern a key's lost record of one epoch.

use ganglion_types::{Epoch, Hotkey};

/// The key of the local value with the epoch in which the operator lets this key sign without its
/// record, encoded by `epoch_mark`.
pub const LOCAL_RESUMED: &str = "resumed";
/// The key of the local value with the epoch in which peers showed an unlogged vote of this key.
pub(crate) const LOCAL_VOTED: &str = "voted";

/// The key of the local value that is not empty while a node restored from a backup has not signed.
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
