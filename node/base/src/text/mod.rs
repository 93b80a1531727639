//! Text that comes from outside the program.
//!
//! * Showing it: [`line()`], [`lines`] and [`json`] escape the characters that would control a terminal, add a
//!   line to a log or reorder what is displayed. [`is_unsafe`] defines them.
//! * Hiding credentials: [`redact_url`], [`redact_urls`] and [`redact_command`].
//! * Reading it as editors save it: [`decode`], [`decoding`] and [`trim`].

mod input;

use std::borrow::Cow;

pub use input::is_blank;
pub use input::{decode, decoding, trim};

pub use crate::credentials::redact::{redact_command, redact_url, redact_urls};

/// Returns whether `c` must not reach a terminal or a log as it is: the C0 and C1 controls, DEL,
/// the line and paragraph separators, and Unicode's bidirectional controls. Joiners, which emoji
/// and several scripts need, are safe.
#[must_use]
pub const fn is_unsafe(c: char) -> bool {
    matches!(
        c,
        '\0'..='\u{1f}'
            | '\u{7f}'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}'
    )
}

/// Escapes `text` for display within one line: unsafe characters become escapes such as `\n` and
/// `\u{1b}`.
#[must_use]
pub fn line(text: &str) -> Cow<'_, str> {
    replace(text, is_unsafe, |out, c| out.extend(c.escape_default()))
}

/// Like [`line()`], but keeps tabs and line breaks. CRLF becomes LF.
#[must_use]
pub fn lines(text: &str) -> Cow<'_, str> {
    if text.contains("\r\n") {
        return Cow::Owned(escape_within_lines(&text.replace("\r\n", "\n")).into_owned());
    }
    escape_within_lines(text)
}

fn escape_within_lines(text: &str) -> Cow<'_, str> {
    replace(text, is_unsafe_within_lines, |out, c| out.extend(c.escape_default()))
}

const fn is_unsafe_within_lines(c: char) -> bool {
    is_unsafe(c) && !matches!(c, '\n' | '\t')
}

/// Replaces unsafe characters in serialized JSON with `\u` escapes. The result parses to the same
/// value.
#[must_use]
pub fn json(serialized: &str) -> Cow<'_, str> {
    replace(serialized, is_unsafe_within_lines, |out, c| match c {
        // Valid JSON has a raw carriage return only between tokens.
        '\r' => out.push(' '),
        _ => out.push_str(&format!("\\u{:04x}", u32::from(c))),
    })
}

fn replace(
    text: &str,
    is_replaced: impl Fn(char) -> bool,
    write: impl Fn(&mut String, char),
) -> Cow<'_, str> {
    if !text.contains(&is_replaced) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_replaced(c) { write(&mut out, c) } else { out.push(c) }
    }
    Cow::Owned(out)
}

/// Returns `count` followed by `noun`, with an "s" appended unless the count is 1.
pub fn counted(count: impl std::fmt::Display, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn controls_are_shown_as_escapes() {
        let text = "a\u{1b}[2J\r\n\tb\r\u{7f}\u{9b}\u{202e}\u{2028}";
        assert_eq!(line(text), r"a\u{1b}[2J\r\n\tb\r\u{7f}\u{9b}\u{202e}\u{2028}");
        assert_eq!(lines(text), "a\\u{1b}[2J\n\tb\\r\\u{7f}\\u{9b}\\u{202e}\\u{2028}");
    }

    #[test]
    fn ordinary_text_is_unchanged() {
        let text = "Zoë 日本語 שלום می\u{200c}خواهم 👩\u{200d}💻 ❤\u{fe0f} C:\\dir \"a\"";
        assert_eq!([line(text), lines(text), json(text)], [text; 3]);
    }

    #[test]
    fn escaped_json_has_the_same_value() {
        let every: String = ('\0'..='\u{2100}').collect();
        let value = serde_json::json!({ every.clone(): [every] });
        let serialized = format!("{value:#}\r\n");
        let escaped = json(&serialized);
        assert!(!escaped.contains(is_unsafe_within_lines));
        assert_eq!(serde_json::from_str::<serde_json::Value>(&escaped).unwrap(), value);
    }
}
