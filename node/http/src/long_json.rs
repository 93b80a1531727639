//! Writes a response that quotes long JSON texts, such as the signed answers of miners.
//!
//! `serde_json` escapes a string one byte at a time, which costs more than decrypting and hashing
//! it. A formatter cannot change that for strings, but it can for bytes.

use std::io::{self, Write};

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::{Serialize, Serializer};
use serde_json::ser::Formatter;

/// Serializes a long string. Use it only in a type that is sent with [`response`], because any
/// other serializer would write an array of numbers.
pub(crate) fn text<S: Serializer>(text: &str, serializer: S) -> Result<S::Ok, S::Error> {
    // Only JSON that is laid out in lines has control characters. `fold` is vectorised, unlike `any`.
    if text.bytes().fold(false, |found, byte| found | (byte < b' ')) {
        return serializer.serialize_str(text);
    }
    serializer.serialize_bytes(text.as_bytes())
}

/// Returns `value` as a JSON response. `text_bytes` is the total length of its long strings.
pub(crate) fn response(value: &impl Serialize, text_bytes: usize) -> Response {
    // The margin is for escapes and the other fields. Without it, the buffer would be copied.
    let mut body = Vec::with_capacity(text_bytes + text_bytes / 8 + 2_048);
    match value.serialize(&mut serde_json::Serializer::with_formatter(&mut body, BytesAsText)) {
        Ok(()) => ([(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))], body)
            .into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

/// Writes compact JSON, and the bytes from [`text`] as a string.
struct BytesAsText;

impl Formatter for BytesAsText {
    fn write_byte_array<W: ?Sized + Write>(&mut self, out: &mut W, text: &[u8]) -> io::Result<()> {
        out.write_all(b"\"")?;
        let mut start = 0;
        for special in memchr::memchr2_iter(b'"', b'\\', text) {
            out.write_all(&text[start..special])?;
            out.write_all(b"\\")?;
            start = special;
        }
        out.write_all(&text[start..])?;
        out.write_all(b"\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Serialize)]
    struct Quoting<'a>(#[serde(serialize_with = "text")] &'a str, Vec<u8>);

    #[tokio::test]
    async fn a_text_is_written_exactly_as_serde_json_writes_it() {
        let characters = (0..=0x80).filter_map(char::from_u32).chain(['é', '\u{2028}', '🦀']);
        let texts = characters.flat_map(|it| [it.to_string(), format!("{it}\\\"a{it}{it}\"\\")]);
        for text in texts.chain([String::new(), r#"{"a":"b\n"}"#.repeat(1_000)]) {
            let sent = response(&Quoting(&text, vec![1, 2]), 0);
            assert_eq!(sent.headers()[header::CONTENT_TYPE], "application/json");
            let body = axum::body::to_bytes(sent.into_body(), usize::MAX).await.unwrap();
            assert_eq!(body, serde_json::to_vec(&(&text, [1, 2])).unwrap(), "{text:?}");
        }
    }
}
