//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::extensions::rules::Rules;
pub use crate::parameters::catalogue::DECLARATIONS;
pub use crate::parameters::declaration::{Bounds, Declaration, Topic, default_parameters};
pub use crate::parameters::unit::Unit;
