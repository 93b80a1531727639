//! Small checksummed files that are written atomically.
//!
//! ```text
//!  0       n          n + 32
//!  ├ head ─┼ hash 32 ─┼ payload … ┤
//! ```
//!
//! The head identifies the file's type and owner; `hash` covers head and payload.

use std::io;
use std::path::Path;

use super::codec::{Context, Fields, hash};
use super::disk::{Disk, parent, write_atomic};

const HASH_BYTES: usize = 32;

/// Writes the file atomically and durably, replacing any existing one.
pub(crate) fn write(
    disk: &dyn Disk,
    path: &Path,
    context: &Context,
    head: &[u8],
    payload: &[u8],
) -> io::Result<()> {
    let digest = hash(context, &[head, payload]);
    write_atomic(disk, path, &[head, &digest, payload].concat(), |_| Ok(()))?;
    disk.sync_dir(parent(path))
}

/// Reads the payload; `None` if the file is damaged or has a different head.
///
/// # Errors
/// [`io::ErrorKind::NotFound`] if the file does not exist, or any other I/O error.
pub(crate) fn read(
    disk: &dyn Disk,
    path: &Path,
    context: &Context,
    head: &[u8],
    payload_max: usize,
) -> io::Result<Option<Vec<u8>>> {
    let file = disk.open_to_read(path)?;
    let size = usize::try_from(file.size()?).unwrap_or(usize::MAX);
    if size > head.len().saturating_add(HASH_BYTES).saturating_add(payload_max) {
        return Ok(None);
    }

    let mut bytes = vec![0; size];
    let read = file.read_at(0, &mut bytes)?;
    let mut fields = Fields::new(bytes.get(..read).unwrap_or_default());
    let (Some(found), Some(digest)) = (fields.take(head.len()), fields.array::<HASH_BYTES>())
    else {
        return Ok(None);
    };
    let payload = fields.rest();
    let is_intact = found == head && digest == hash(context, &[head, payload]);
    Ok(is_intact.then(|| payload.to_vec()))
}
