//! Checks, splits and edits JSON as text, so that numbers keep their digits and keys their order.
//!
//! A `serde_json::Value` keeps neither, and takes up to 16 times the text's size. `serde_json` still
//! judges all syntax and decodes all strings. The rest only finds where values begin and end.

use std::ops::Range;

use memchr::{memchr, memchr_iter, memmem};
use serde::de::IgnoredAny;
use serde_json::Value;

/// The deepest nesting that `serde_json` reads.
pub const DEPTH_MAX: usize = 127;
/// Python refuses to read an integer that is a little longer.
const DIGITS_MAX: usize = 4_000;
/// `serde_json` refuses or misreads an object that begins with this key.
const RESERVED: &str = "$serde_json::private::RawValue";

/// Why a text is refused. Each message continues a subject such as "the task".
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages document the variants")]
pub enum JsonError {
    #[error("is not JSON: {0}")]
    Syntax(serde_json::Error),
    #[error("has an object that begins with the reserved key {RESERVED}")]
    Reserved,
    #[error("is nested more than {DEPTH_MAX} levels deep")]
    Deep,
    #[error("has a float above 1e308, or an integer with more than {DIGITS_MAX} digits")]
    Number,
    #[error("has text that is not valid Unicode")]
    Unicode,
}

/// Checks that `text` is exactly one value that a node can pass on.
///
/// # Errors
/// [`JsonError::Syntax`] or [`JsonError::Reserved`].
pub fn check(text: &str) -> Result<(), JsonError> {
    serde_json::from_str::<IgnoredAny>(text).map_err(JsonError::Syntax)?;
    let is_reserved = |(plain, quoted): (&str, &str)| {
        quoted.len() > RESERVED.len()
            && plain.trim_ascii_end().ends_with('{')
            && decoded(quoted).is_some_and(|key| key == RESERVED)
    };
    if pieces(text).any(is_reserved) { Err(JsonError::Reserved) } else { Ok(()) }
}

/// Like [`check`], and also requires that a client can read the value.
pub fn check_for_clients(text: &str) -> Result<(), JsonError> {
    check(text)?;
    let escape = memmem::Finder::new(br"\u");
    let mut depth = 0;
    for (plain, quoted) in pieces(text) {
        for byte in plain.bytes() {
            match byte {
                b'[' | b'{' if depth == DEPTH_MAX => return Err(JsonError::Deep),
                b'[' | b'{' => depth += 1,
                b']' | b'}' => depth -= 1,
                _ => {}
            }
        }
        if !plain.split([',', ':', '[', ']', '}']).all(is_in_range) {
            return Err(JsonError::Number);
        }
        if escape.find(quoted.as_bytes()).is_some() && decoded(quoted).is_none() {
            return Err(JsonError::Unicode);
        }
    }
    Ok(())
}

/// Returns false only for a number that is too large.
fn is_in_range(token: &str) -> bool {
    let token = token.trim_ascii();
    let has_exponent = token.contains(['e', 'E']);
    if !has_exponent && token.len() <= f64::MAX_10_EXP as usize {
        return true;
    }
    if !has_exponent && !token.contains('.') {
        return token.trim_start_matches('-').len() <= DIGITS_MAX;
    }
    !token.parse().is_ok_and(f64::is_infinite)
}

fn decoded(quoted: &str) -> Option<String> {
    serde_json::from_str(quoted).ok()
}

/// Returns the length of the string with which `text` begins, with its quotes.
fn string_len(text: &[u8]) -> usize {
    let backslashes = |at: usize| text[..at].iter().rev().take_while(|it| **it == b'\\').count();
    let closing = memchr_iter(b'"', text).skip(1).find(|at| backslashes(*at).is_multiple_of(2));
    closing.map_or(text.len(), |at| at + 1)
}

/// Yields each run of text outside strings, with the string after it. The last string may be empty.
fn pieces(mut rest: &str) -> impl Iterator<Item = (&str, &str)> {
    std::iter::from_fn(move || {
        let (plain, tail) = rest.split_at(memchr(b'"', rest.as_bytes()).unwrap_or(rest.len()));
        let quoted;
        (quoted, rest) = tail.split_at(string_len(tail.as_bytes()));
        (!plain.is_empty() || !quoted.is_empty()).then_some((plain, quoted))
    })
}

/// Yields the places of an array's items, or of an object's keys and values in turn.
fn children(container: &[u8]) -> impl Iterator<Item = Range<usize>> {
    let end = container.trim_ascii_end().len().saturating_sub(1);
    let mut start = container.len() - container.trim_ascii_start().len() + 1;
    std::iter::from_fn(move || {
        let mut at = start;
        let mut depth = 0_usize;
        while at < end {
            match container[at] {
                b'"' => at += string_len(&container[at..end]) - 1,
                b'[' | b'{' => depth += 1,
                b']' | b'}' => depth = depth.saturating_sub(1),
                b',' | b':' if depth == 0 => break,
                _ => {}
            }
            at += 1;
        }

        let child = container.get(start..at)?.trim_ascii_start();
        start = at + 1;
        let first = at - child.len();
        (!child.is_empty()).then(|| first..first + child.trim_ascii_end().len())
    })
}

/// Yields an object's keys, with the places of their values, and nothing for any other text. The
/// values are not checked, so a bad one does not hide the others.
pub fn members(text: &[u8]) -> impl Iterator<Item = (String, Range<usize>)> {
    let is_object = matches!(text.trim_ascii(), [b'{', .., b'}']);
    let mut children = children(if is_object { text } else { &[] });
    std::iter::from_fn(move || {
        Some((serde_json::from_slice(&text[children.next()?]).ok()?, children.next()?))
    })
}

/// Returns the place of the value of `key`. If it is repeated, the last counts, as in most parsers.
#[must_use]
pub fn member(text: &[u8], key: &str) -> Option<Range<usize>> {
    members(text).filter(|(name, _)| name == key).last().map(|(_, place)| place)
}

/// Removes white space and optional escapes from valid JSON.
#[must_use]
pub fn compact(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for (plain, quoted) in pieces(text) {
        out.extend(plain.split_ascii_whitespace());
        match quoted.contains('\\').then(|| decoded(quoted)).flatten() {
            Some(string) => out.push_str(&Value::from(string).to_string()),
            None => out.push_str(quoted),
        }
    }
    out
}

/// Replaces each string of valid JSON for which `replace` returns another. Keys stay.
pub(crate) fn replace_strings(
    text: &str,
    mut replace: impl FnMut(&str) -> Option<String>,
) -> String {
    let mut out = String::with_capacity(text.len());
    let mut pieces = pieces(text).peekable();
    while let Some((plain, quoted)) = pieces.next() {
        let is_key = pieces.peek().is_some_and(|(next, _)| next.trim_ascii().starts_with(':'));
        let new = if is_key { None } else { decoded(quoted).and_then(|old| replace(&old)) };
        let new = new.map(|new| Value::from(new).to_string());
        out.extend([plain, new.as_deref().unwrap_or(quoted)]);
    }
    out
}

/// Replaces the value at `path` in compact JSON with what `make` makes of it. The path leads into
/// arrays, and into objects, which are created if needed. Returns `None` if something else is in the
/// way. The caller bounds the path's length.
pub(crate) fn set(text: &str, path: &[&str], make: impl FnOnce(&str) -> String) -> Option<String> {
    let Some((name, below)) = path.split_first() else { return Some(make(text)) };
    let text = if text == "null" { "{}" } else { text };
    let place = match text.as_bytes() {
        array @ [b'[', ..] => Some(children(array).nth(name.parse().ok()?)?),
        object @ [b'{', ..] => member(object, name),
        _ => return None,
    };

    let value = set(place.clone().map_or("null", |place| &text[place]), below, make)?;
    Some(match place {
        Some(place) => [&text[..place.start], &value, &text[place.end..]].concat(),
        None => {
            let comma = if text == "{}" { "" } else { "," };
            format!("{}{comma}{}:{value}}}", text.strip_suffix('}')?, Value::from(*name))
        }
    })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_client_gets_exactly_one_value_that_it_can_read() {
        let nested = |depth| "[".repeat(depth) + &"]".repeat(depth);
        let mixed = r#" {"a":[1,-2,0.5e308,null,true,"\ud83e\udd80","\\u [1e999"],"a":{}} "#;
        let later_key = format!(r#"{{"a":"{RESERVED}","{RESERVED}":1}}"#);
        for text in ["{}", mixed, &nested(127), &"9".repeat(4_000), &later_key] {
            assert_matches!(check_for_clients(text), Ok(()), "{text}");
        }
        for text in ["", "1 2", r#"1,"uid":7"#, "[1", "NaN"] {
            assert_matches!(check(text), Err(JsonError::Syntax(_)), "{text}");
        }
        for text in ["[0, -1E999 ]", &"9".repeat(4_001), &format!("{}.0", "9".repeat(309))] {
            assert_matches!(check_for_clients(text), Err(JsonError::Number), "{text}");
        }
        assert_matches!(check_for_clients(r#""\ud800""#), Err(JsonError::Unicode));
        assert_matches!(check_for_clients(&nested(128)), Err(JsonError::Deep));
        for key in [RESERVED, &RESERVED.replace('$', r"\u0024")] {
            assert_matches!(check(&format!(r#"[{{ "{key}":1}}]"#)), Err(JsonError::Reserved));
        }
    }

    #[test]
    fn members_are_found_beside_a_bad_one_and_only_in_an_object() {
        let found = |text: &'static str| {
            Vec::from_iter(members(text.as_bytes()).map(|(key, at)| format!("{key}={}", &text[at])))
        };
        let text = r#" { "a\\" : [1, {"b":"]\",\\"}] , "c":NaN,"\u0064":"}" } "#;
        assert_eq!(found(text), [r#"a\=[1, {"b":"]\",\\"}]"#, "c=NaN", r#"d="}""#]);
        for other in ["", " ", "{", "{ }", r#"["a",1]"#, r#"{"a":1"#, r#"{"a}"#, "{'a': 1}"] {
            assert!(found(other).is_empty(), "{other}");
        }
    }

    #[test]
    fn compact_text_keeps_numbers_keys_and_strings() {
        let text = "{ \"z\" : [1e9, 0.10],\n \"a b\": \"\\u00e9 \\\" \\/\", \"z\": \"\\ud800\" }";
        assert_eq!(compact(text), r#"{"z":[1e9,0.10],"a b":"é \" /","z":"\ud800"}"#);
    }
}
