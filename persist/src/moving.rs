//! The values that move with a key, besides its watermark.

use std::collections::BTreeMap;

use ganglion_storage::{LOCAL_LOG, OpenError, SigningHistory, export_log};
use ganglion_subnet::commit_reveal::LOCAL_SEALED;
use ganglion_subnet::participant::{LOCAL_MARKS, LOCAL_SCORES};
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

#[cfg(test)]
mod tests {
    use ganglion_storage::files::layout::{Move, Part};

    use super::*;

    #[test]
    fn the_table_of_files_lists_exactly_these_values_as_moving_with_a_key() {
        let others = ["retention", "answers"];
        for name in MOVED_VALUES.into_iter().chain(LOCAL_MARKS).chain(others) {
            let file =
                if name == LOCAL_LOG { "agreement-1.log".into() } else { format!("local-{name}") };
            let moves = Part::of(file.as_ref()).unwrap().moves;
            assert_eq!(moves == Move::Signing, MOVED_VALUES.contains(&name), "{name}");
        }
    }
}
