//! Error codes: those of `ganglion-base`, and the mapping from ledger and storage errors to them.

pub use ganglion_base::fault::{Code, Curable, Fault, Told, code, page};
pub use ganglion_services::codes::{failed, inadmissible, store};
