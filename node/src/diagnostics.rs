//! Re-exports the error codes and hints of `ganglion-base`, and the mappings from ledger and storage errors to codes.

pub use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault, code, page};
pub use ganglion_services::codes::{failed, inadmissible, store};
