//! Unsupported: these items serve Ganglion's own crates and may change in any release.

pub use crate::export::{Export, Exported, Target};
pub use crate::spec::service::image_name;

/// Whether the testnet has parts that a deployment bundle leaves out, but an export includes.
#[must_use]
pub fn needs_export(spec: &crate::spec::Spec, parts: &crate::spec::Entrants) -> bool {
    parts.package.is_some() || !parts.entries.is_empty() || !spec.services.is_empty()
}
