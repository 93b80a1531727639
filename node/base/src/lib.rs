//! What every part of the node shares: error and exit codes, file helpers, units, the reader of TOML files
//! that users write, and a rate limiter for logs.

pub mod bucket;
pub mod diagnostics;
pub mod document;
pub mod exit;
pub mod files;
pub mod units;
