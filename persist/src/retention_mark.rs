//! Marks a new data directory for retention before its first start.

use std::path::Path;

use ganglion_storage::{StoreError, inspect, read_local, write_local};
use ganglion_types::SubnetId;

use crate::history::LOCAL_MARK;

/// Gives a directory that has neither stored nor signed an epoch the mark that its first start at
/// `now` would write. Call it under the lock, before imported slashing-protection data hides that.
///
/// # Errors
/// Returns any I/O error.
pub fn mark_if_new(dir: &Path, subnet: SubnetId, now: u64) -> Result<(), StoreError> {
    let subnet = *subnet.as_bytes();
    if read_local(dir, subnet, LOCAL_MARK)?.is_some() {
        return Ok(());
    }

    let is_new = inspect(dir, subnet, None).is_ok_and(|found| {
        matches!(found.certificates, Ok(None))
            && matches!(found.watermark, Ok(Some(watermark)) if watermark.epoch == 0)
            && found.set_aside.is_empty()
    });
    if is_new { write_local(dir, subnet, LOCAL_MARK, &now.to_be_bytes()) } else { Ok(()) }
}
