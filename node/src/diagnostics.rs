//! Error codes and hints: those of `ganglion-base`, and the codes of ledger and storage errors.

pub use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault, code, page};
pub use ganglion_services::codes::{failed, inadmissible, store};
