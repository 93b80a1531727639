//! Keeps text from files, nodes and workers from becoming markup.

/// Escapes text for an element or a double-quoted attribute of XML or HTML.
pub(super) fn escape(text: &str) -> String {
    // XML cannot represent control characters or the last two, even as references.
    ganglion_base::text::lines(text)
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
        .replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}
