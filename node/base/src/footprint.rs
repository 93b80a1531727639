//! Estimates the memory needed to parse a file, so that a command can reject it instead of running
//! out of memory.
//!
//! A size limit is not enough: a parse tree takes up to 500 times the size of its text, depending
//! on the text's shape. The estimates are upper bounds, and include the unused capacity of growing
//! lists.

use std::path::{Path, PathBuf};

use toml_parser::Source;
use toml_parser::lexer::TokenKind;

use crate::diagnostics::{Code, Diagnose, Fault};

/// Memory limit for parsing a file. It leaves a third of 1 GB to the rest of the process.
pub const BYTES_MAX: u64 = 640 << 20;

/// A file within its size limit that has too many values to be parsed.
#[derive(Debug, thiserror::Error)]
#[error(
    "{} has too many values: reading it could take {} MiB of memory, and the limit is {} MiB",
    path.display(), bytes >> 20, BYTES_MAX >> 20
)]
pub struct TooManyValues {
    path: PathBuf,
    bytes: u64,
}

impl Diagnose for TooManyValues {
    fn code(&self) -> Code {
        Code::FILE_TOO_LARGE
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }
}

/// Checks the memory estimate `bytes` for the file at `path`.
///
/// # Errors
/// If it exceeds [`BYTES_MAX`].
pub fn require(path: &Path, bytes: u64) -> Result<(), TooManyValues> {
    if bytes <= BYTES_MAX { Ok(()) } else { Err(TooManyValues { path: path.into(), bytes }) }
}

/// Bytes that each part of a JSON text takes once it is parsed.
#[derive(Clone, Copy, Debug)]
pub struct JsonCosts {
    byte: u64,
    object: u64,
    list: u64,
    /// Cost of each entry of a list or object after the first.
    entry: u64,
    string: u64,
}

impl JsonCosts {
    /// Costs of parsing into `serde_json::Value`, with up to four copies of the text.
    pub const TREE: Self = Self { byte: 4, object: 672, list: 144, entry: 64, string: 32 };
    /// Costs of parsing into structs of at most 512 bytes and lists of integers.
    pub const NUMBERS: Self = Self { byte: 2, object: 1_024, list: 64, entry: 16, string: 32 };

    /// Estimates the bytes needed to parse `text`: one JSON value, or lines that contain JSON
    /// values.
    #[must_use]
    pub fn of(self, text: &[u8]) -> u64 {
        let mut total = self.byte * text.len() as u64;
        let mut in_string = false;
        let mut escaped = false;
        for byte in text {
            match (byte, in_string) {
                // JSON strings cannot span lines. Reset here, so that a stray quote cannot hide
                // later lines from the count.
                (b'\n' | b'\r', _) => (in_string, escaped) = (false, false),
                (_, true) if escaped => escaped = false,
                (b'\\', true) => escaped = true,
                (b'"', true) => in_string = false,
                (b'"', false) => (total, in_string) = (total + self.string, true),
                (b'{', false) => total += self.object,
                (b'[', false) => total += self.list,
                (b',', false) => total += self.entry,
                _ => {}
            }
        }
        total
    }
}

/// Estimates the bytes needed to parse a TOML document and record its fields' positions.
pub(crate) fn toml(text: &str) -> u64 {
    const BYTE: u64 = 16;
    const TOKEN: u64 = 96;
    const TABLE: u64 = 1_536;
    const VALUE: u64 = 768;
    let mut total = BYTE * text.len() as u64;
    let mut before = [TokenKind::Newline; 2];
    for kind in Source::new(text).lex().map(|token| token.kind()) {
        total += TOKEN;
        total += match kind {
            TokenKind::Whitespace => continue,
            // A decimal point. Any other dot is part of a key, and makes a table.
            TokenKind::Dot if before == [TokenKind::Equals, TokenKind::Atom] => 0,
            TokenKind::Dot | TokenKind::LeftSquareBracket | TokenKind::LeftCurlyBracket => TABLE,
            TokenKind::Equals | TokenKind::Comma => VALUE,
            _ => 0,
        };
        before = [before[1], kind];
    }
    total
}

/// Estimates the extra bytes of memory that a parser's error takes if it quotes all of `text`. It
/// may write each character beyond printable ASCII as an escape, and the message is then copied.
#[must_use]
pub fn quoting_bytes(text: &[u8]) -> u64 {
    32 * text.iter().filter(|byte| **byte > b'~').count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_structure_outside_strings_counts() {
        let cost = |text: &str| JsonCosts::TREE.of(text.as_bytes());
        assert_eq!(cost(r#"["{[,\"{"]"#), cost(r#"["abcdef"]"#));
        assert!(cost(": \"\ndata: {{{{") > 4 * JsonCosts::TREE.object, "a comment with a quote");
        assert_eq!(toml("a = '{[.,' # {["), toml("a = 'bcde' # fg"));
        assert!(toml("a.b = 11") > toml("ab = 1.1") + 1_000);
    }

    #[test]
    fn rejects_many_small_objects_but_accepts_a_long_string() {
        let path = Path::new("f");
        let objects = r#"{"":0},"#.repeat(1 << 20);
        let error = require(path, JsonCosts::TREE.of(objects.as_bytes())).unwrap_err();
        assert!(error.to_string().starts_with("f has too many values"), "{error}");
        require(path, JsonCosts::TREE.of(format!("\"{}\"", "x".repeat(8 << 20)).as_bytes()))
            .unwrap();
    }
}
