//! Maps ledger and storage errors to error codes.

mod rules;
pub mod store;

pub use rules::{FINAL_REFUSALS, failed, inadmissible};
