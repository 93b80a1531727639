//! The values that move with a key, besides its watermark.

use std::collections::BTreeMap;

use ganglion_storage::internal::{LOCAL_LOG, export_log};
use ganglion_storage::{OpenError, SigningHistory};
use ganglion_subnet::commit_reveal::LOCAL_SEALED;
use ganglion_subnet::internal::LOCAL_MARKS;
use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::supplied::LOCAL_SUPPLIED;

/// The names of all values that move with a key.
pub const MOVED_VALUES: [&str; 6] =
    [LOCAL_SCORES, LOCAL_SEALED, LOCAL_SUPPLIED, LOCAL_MARKS[0], LOCAL_MARKS[1], LOCAL_LOG];

/// Reads those of [`MOVED_VALUES`] that a directory has, for [`SigningHistory::adopt`].
///
/// # Errors
/// Returns any I/O error.
pub fn moved_values(
    history: &SigningHistory,
) -> Result<BTreeMap<&'static str, Vec<u8>>, OpenError> {
    let mut values = BTreeMap::new();
    for name in MOVED_VALUES {
        let value = if name == LOCAL_LOG { export_log(history)? } else { history.local(name)? };
        values.extend(value.map(|value| (name, value)));
    }
    Ok(values)
}
