//! Keeps text from files, nodes and workers from becoming markup.

use ganglion_base::text::{lines, redact_urls};

/// Escapes text for an element or a double-quoted attribute of XML or HTML. URLs lose their
/// credentials, because reports are passed on.
pub(super) fn escape(text: &str) -> String {
    // XML cannot represent control characters or the last two, even as references.
    lines(&redact_urls(text))
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}
