//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::exhaustion::hint_for_exhaustion;
pub use crate::publishing::{
    Listing, SelectError, is_secret, matches_pattern, select_files, source_of,
};
pub use crate::settings_lock::lock_settings;
