//! Shortens JSON text without rewriting its values.

use serde_json::Value;

/// Removes white space and optional escapes from valid JSON. Keys keep their order, and numbers
/// their digits. Returns `None` if a string is not valid Unicode.
#[must_use]
pub fn compact_json(json: &str) -> Option<String> {
    let mut out = String::with_capacity(json.len());
    let mut rest = json;
    loop {
        let (plain, quoted) = rest.split_at(rest.find('"').unwrap_or(rest.len()));
        out.extend(plain.split_ascii_whitespace());
        let mut strings = serde_json::Deserializer::from_str(quoted).into_iter::<String>();
        let Some(text) = strings.next() else { return Some(out) };
        out.push_str(&Value::from(text.ok()?).to_string());
        rest = &quoted[strings.byte_offset()..];
    }
}
