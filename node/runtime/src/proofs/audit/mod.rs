//! Audits an epoch: recomputes it, exports the rows behind its roots, and compares them with another
//! node's.
//!
//! ```text
//! store ──bundles──► Replay ──state, result──► stages ──► Dump (file, API) ──compare──► first difference
//! ```

mod replay;
mod report;

pub use ganglion_api::dump::{Dump, DumpError, DumpStage};
pub use ganglion_api::dump::{first_difference, missed_root};
pub use replay::ASK_AN_ARCHIVE;
pub use replay::{AuditError, Replay, Replayed, Verdict, read_epoch, receipts, verdict};
