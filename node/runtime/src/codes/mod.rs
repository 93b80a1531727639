//! Maps ledger and storage errors to error codes.

mod rules;
pub mod store;

pub use rules::{failed, inadmissible};
