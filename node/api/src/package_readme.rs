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
    /// The same text, parsed as Markdown with the HTML that is usual on GitHub.
    #[serde(default)]
    pub document: Vec<ReadmeElement>,
}

/// An element of a README, at most 16 levels deep.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReadmeElement {
    /// `text`, or the name of the HTML element: `p`, `h1` to `h6`, `blockquote`, `pre`, `code`,
    /// `ul`, `ol`, `li`, `table`, `thead`, `tr`, `td`, `em`, `strong`, `del`, `br`, `hr`, `a`, `img`.
    /// The cells of `thead` are its direct children.
    pub tag: String,
    /// Untrusted text: the content of `text`, the description of `img`, or the first number of `ol`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// An `https:` address for an `a` that leads to another site. For `img`, a `data:` address with
    /// a picture from the package.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// A more exact HTML element, for which `tag` can stand in: `details` for `blockquote`,
    /// `summary` for `p`, `kbd` for `code`, `sub` or `sup` for `em`, and `th` for `td`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
    /// Untrusted text: the name by which links within the README reach this heading or empty `a`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// For an `a` that leads to a place in the README, the `id` of that place. `top` is its start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// `left`, `center` or `right`, for a paragraph, heading or cell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub align: Option<String>,
    /// The width of `img`: pixels such as `400`, or a part of the page such as `37.5%`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub width: Option<String>,
    /// The height of `img` in pixels, only if it has no `width`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub height: Option<String>,
    /// The number of columns that a cell spans, if that is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub columns: Option<u32>,
    /// The number of rows that a cell spans, if that is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<u32>,
    /// True if `details` starts unfolded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub open: Option<bool>,
    /// The elements within this one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(no_recursion)]
    pub children: Vec<Self>,
}
