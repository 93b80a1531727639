//! Error codes: those of `ganglion-base`, and the mapping from ledger and storage errors to them.

mod rules;
pub mod store;

pub use ganglion_base::fault::{Code, Curable, Fault, Told, code, page};
pub use rules::{failed, inadmissible};
