//! The response type of `GET /v1/package/{digest}/readme`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The README file at the top of a package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PackageReadme {
    /// Untrusted text with control characters escaped; null if the package has no README.
    pub text: Option<String>,
    /// Whether the file is longer than the 64 KiB that `text` covers.
    pub truncated: bool,
}
