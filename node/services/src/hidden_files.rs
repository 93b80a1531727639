//! Keeps the warning about hidden files in this validator's test set, which the warnings about
//! cross-marking name as a likely cause.

use crate::view::View;

/// The warning in its two forms, each without a final full stop.
#[derive(Debug)]
pub struct HiddenFilesWarning {
    /// With the files' paths, which are as private as the set.
    pub private: String,
    /// For callers without the API token.
    pub public: String,
}

/// Records the warning. A node reads its set only once, so a second call changes nothing.
pub fn warn_of_hidden_files(view: &View, warning: HiddenFilesWarning) {
    let _ = view.hidden_files.set(warning);
}

/// Adds the warning, if there is one, to a `message` about cross-marking.
#[must_use]
pub fn with_hidden_files(view: &View, message: String, is_public: bool) -> String {
    let Some(warning) = view.hidden_files.get() else { return message };
    let warning = if is_public { &warning.public } else { &warning.private };
    format!("{message}. On this node, {warning}, and restart the node")
}
