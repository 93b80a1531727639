//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::exhaustion::hint_for_exhaustion;
pub use crate::settings_lock::lock_settings;
