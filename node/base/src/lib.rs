//! Shared foundations of the node: error and exit codes, file helpers, units, a reader for user-written
//! TOML files, handling of untrusted text, and a rate limiter for logs.

#[cfg(not(unix))]
compile_error!("Ganglion needs Linux or macOS. On Windows, use WSL2: see docs/INSTALL.md.");

mod allocator;
mod blocking;
pub mod bucket;
pub mod credentials;
pub mod diagnostics;
pub mod document;
mod exhaustion;
pub mod exit;
pub mod files;
pub mod footprint;
mod free_space;
pub mod json;
mod media;
mod output_file;
mod publishing;
mod settings_lock;
mod similar;
pub mod text;
pub mod units;
pub mod words;

pub use allocator::expect_payload;
pub use blocking::{lock, pause};
pub use exhaustion::hint_for_exhaustion;
pub use free_space::available_space;
pub use media::{Media, MediaFiles, attach, describe_media};
pub use output_file::OutputFile;
pub use publishing::{
    ENTRIES_MAX, Listing, Patterns, Secret, SelectError, find_secret, inspect,
    is_declared_harmless, list_files, select_files, source_of,
};
pub use settings_lock::lock_settings;
pub use similar::most_similar;
