//! Items that only Ganglion's own crates use. They are unsupported and may change in any release.

pub use crate::allocator::expect_payload;
pub use crate::document::named::named_tables;
pub use crate::exhaustion::hint_for_exhaustion;
pub use crate::json::is_json;
pub use crate::media::{Media, MediaFiles, attach, describe_media};
pub use crate::output_file::OutputFile;
pub use crate::publishing::{
    Listing, Patterns, Secret, SelectError, find_secret, is_declared_harmless, list_files,
    select_files, source_of,
};
pub use crate::settings_lock::lock_settings;
pub use crate::similar::most_similar;

pub use crate::blocking::{lock, pause};
pub use crate::diagnostics::SUBTENSOR_WARNING_PREFIX;
pub use crate::footprint::quoting_bytes;
pub use crate::text::counted;
