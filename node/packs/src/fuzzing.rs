//! Exposes the decoders of the packs' files to the targets in `fuzz/`.

use crate::digits;

/// The gzipped rows of the digits task; how many examples there are.
#[must_use]
pub fn digits(packed: &[u8]) -> Option<usize> {
    digits::data::decode(packed).map(|examples| examples.len())
}

/// What a learner of the digits task saved.
#[must_use]
pub fn learner(text: &str) -> bool {
    digits::learner::parse(text).is_some()
}
