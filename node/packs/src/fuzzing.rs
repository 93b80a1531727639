//! Exposes the decoders of the packs' files to the targets in `fuzz/`.

use crate::digits;

/// Decodes a gzipped digits data set, and returns its number of examples.
#[must_use]
pub fn digits(packed: &[u8]) -> Option<usize> {
    digits::data::decode(packed).map(|examples| examples.len())
}

/// Returns whether `text` is a valid state file of the digits learner.
#[must_use]
pub fn learner(text: &str) -> bool {
    digits::learner::parse(text).is_some()
}
