//! Reads text in the encodings that editors and shells write, and trims what web pages add to it.

use std::io::Read;

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;

const BYTE_ORDER_MARK: char = '\u{feff}';

/// Decodes UTF-8, or UTF-16 that begins with a byte-order mark, and removes the mark.
///
/// Returns `None` for malformed text. Line endings are unchanged.
#[must_use]
pub fn decode(mut bytes: Vec<u8>) -> Option<String> {
    let (text, _, is_malformed) = UTF_8.decode(&bytes);
    // A tool that converts a file may keep its old mark behind the new one.
    let text = text.trim_start_matches(BYTE_ORDER_MARK).to_owned();
    // The bytes may be a secret, of which the caller can erase only the text.
    bytes.fill(0);
    std::hint::black_box(bytes);
    (!is_malformed).then_some(text)
}

/// Like [`decode`], for a stream. It leaves the check for valid UTF-8 to the caller.
pub fn decoding(source: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source)
}

/// Returns whether `c` is white space, including no-break and zero-width spaces and byte-order
/// marks.
#[must_use]
pub const fn is_blank(c: char) -> bool {
    c.is_whitespace() || matches!(c, '\u{200b}' | '\u{2060}' | BYTE_ORDER_MARK)
}

/// Trims white space and zero-width spaces from both ends of `text`.
#[must_use]
pub fn trim(text: &str) -> &str {
    text.trim_matches(is_blank)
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
            assert_eq!(std::io::read_to_string(decoding(&bytes[..])).unwrap(), text);
            assert_eq!(decode(bytes).as_deref(), Some(text));
        }
        for bytes in [&b"caf\xe9"[..], b"\xff\xfea", b"\xff\xfe\0\xd8"] {
            assert_eq!(decode(bytes.to_vec()), None, "{bytes:?}");
        }
    }

    #[test]
    fn invisible_padding_is_trimmed() {
        assert_eq!(trim("\u{feff} \u{a0}a b\u{200b}\r\n"), "a b");
    }
}
