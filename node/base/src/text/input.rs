//! Normalises the encodings and unusual spaces that editors, shells and web pages introduce into
//! text.

use std::borrow::Cow;

const BYTE_ORDER_MARK: char = '\u{feff}';

/// Decodes UTF-8, or UTF-16 that begins with a byte-order mark, and removes the mark.
///
/// Returns `None` for any other encoding. Line endings are unchanged.
#[must_use]
pub fn decode(bytes: Vec<u8>) -> Option<String> {
    let mut text = match bytes[..] {
        // UTF-32 is not supported.
        [0xff, 0xfe, 0, 0, ..] => return None,
        [0xff, 0xfe, ..] => String::from_utf16le(&bytes).ok()?,
        [0xfe, 0xff, ..] => String::from_utf16be(&bytes).ok()?,
        _ => String::from_utf8(bytes).ok()?,
    };
    // Remove the mark in place, so that no copy of a secret is left in memory.
    text.drain(..text.len() - text.trim_start_matches(BYTE_ORDER_MARK).len());
    Some(text)
}

/// Returns whether `c` is white space, including no-break and zero-width spaces and byte-order
/// marks.
const fn is_blank(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\u{200b}' | '\u{2060}' | BYTE_ORDER_MARK)
}

/// Trims white space and zero-width spaces from both ends of `text`.
#[must_use]
pub fn trim(text: &str) -> &str {
    text.trim_matches(is_blank)
}

/// Replaces no-break and other non-ASCII spaces between JSON or TOML tokens with ordinary spaces.
///
/// Strings and comments are unchanged.
#[must_use]
pub fn plain_spaces(source: &str) -> Cow<'_, str> {
    let is_unusual = |c: char| !c.is_ascii() && is_blank(c);
    if source.is_ascii() || !source.contains(is_unusual) {
        return Cow::Borrowed(source);
    }
    let mut plain = String::with_capacity(source.len());
    let mut rest = source;
    while let Some(c) = rest.chars().next() {
        let length = match c {
            '"' | '\'' => string_length(rest),
            '#' => rest.find('\n').unwrap_or(rest.len()),
            _ => c.len_utf8(),
        };
        plain.push_str(if is_unusual(c) { " " } else { &rest[..length] });
        rest = &rest[length..];
    }
    Cow::Owned(plain)
}

/// Returns the length of the quoted string that `text` begins with, or of all `text` if the string
/// does not end.
fn string_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let quote = bytes[0];
    let delimiter = if bytes.starts_with(&[quote; 3]) { &bytes[..3] } else { &bytes[..1] };
    let mut at = delimiter.len();
    while at < bytes.len() {
        if bytes[at..].starts_with(delimiter) {
            return at + delimiter.len();
        }
        at += if bytes[at] == b'\\' && quote == b'"' { 2 } else { 1 };
    }
    bytes.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn byte_order_marks_select_the_encoding() {
        let text = "é 👩\r\n";
        let marked = "\u{feff}é 👩\r\n";
        for bytes in [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ] {
            assert_eq!(decode(bytes).as_deref(), Some(text));
        }
        for bytes in [&b"caf\xe9"[..], b"\xff\xfea", b"\xff\xfe\0\0a\0\0\0", b"\xff\xfe\0\xd8"] {
            assert_eq!(decode(bytes.to_vec()), None, "{bytes:?}");
        }
    }

    #[test]
    fn invisible_padding_is_trimmed() {
        assert_eq!(trim("\u{feff} \u{a0}a b\u{200b}\r\n"), "a b");
    }

    #[test]
    fn only_spaces_between_tokens_are_replaced() {
        for (source, plain) in [
            (r#"{~"a~\"~":~["",~1]}"#, r#"{ "a~\"~": ["", 1]}"#),
            (
                "a~=~'~\\'~# it's~\nb~= \"\"\"~\"~\"\"\"~",
                "a = '~\\' # it's~\nb = \"\"\"~\"~\"\"\" ",
            ),
            ("~\"~\\", " \"~\\"),
        ] {
            let [source, plain] = [source, plain].map(|text| text.replace('~', "\u{a0}"));
            assert_eq!(plain_spaces(&source), plain);
        }
    }
}
