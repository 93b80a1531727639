//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::extensions::rules::Rules;
pub use crate::parameters::catalogue::DECLARATIONS;
pub use crate::parameters::declaration::{Bounds, Declaration, Topic, default_parameters};
pub use crate::parameters::unit::Unit;

/// Returns the XOR distance between two keys, which orders all keys differently for each of them.
#[must_use]
pub fn distance(one: &crate::Hotkey, other: &crate::Hotkey) -> [u8; 32] {
    let mut distance = *one.as_bytes();
    distance.iter_mut().zip(other.as_bytes()).for_each(|(byte, other)| *byte ^= other);
    distance
}
