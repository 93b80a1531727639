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
#[doc(hidden)]
pub mod internal;
mod json;
mod media;
mod output_file;
mod publishing;
mod settings_lock;
mod similar;
pub mod text;
pub mod units;
