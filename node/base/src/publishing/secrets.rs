//! Recognises files that hold keys, passwords or tokens.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::LazyLock;

use super::Patterns;
use crate::credentials::{self, Content, Kind};

const NAMES: [&str; 18] = [
    "*.env",
    ".env.*",
    ".envrc",
    "*.key",
    "*.token",
    "*.p12",
    "id_rsa*",
    "id_ecdsa*",
    "id_ed25519*",
    "*password*.txt",
    "mnemonic.txt",
    "credentials.json",
    "kaggle.json",
    "secrets.*",
    ".netrc",
    ".pgpass",
    ".pypirc",
    ".git-credentials",
];
const HARMLESS_NAMES: [&str; 2] = [".env.example", ".env.sample"];
static IS_SECRET_NAME: LazyLock<Patterns> =
    LazyLock::new(|| Patterns::new(NAMES).expect("the list is short"));

/// Endings of files that are data at any size.
const DATA: [&str; 6] = [".arff", ".csv", ".jsonl", ".ndjson", ".tiktoken", ".tsv"];
/// Endings of files that are settings or notes while they are small, and data otherwise.
const DATA_IF_LARGE: [&str; 3] = [".json", ".txt", ".xml"];
const SMALL_BYTES: u64 = 64 << 10;

/// A file is read in pieces, of which a binary file has only its first checked.
const PIECE_BYTES: u64 = 1 << 20;
/// Pieces overlap by this much, so that none cuts a credential in two.
const OVERLAP_BYTES: usize = 8 << 10;

/// The variable that lists, with commas, the published paths that the user declares harmless.
const NOT_SECRET: &str = "GANGLION_NOT_SECRET";

/// Returns whether the user has listed exactly this published `path` as harmless.
#[must_use]
pub fn is_declared_harmless(path: &str) -> bool {
    let harmless = std::env::var(NOT_SECRET).unwrap_or_default();
    harmless.split(',').any(|listed| listed.trim().trim_start_matches("./") == path)
}

/// Why a file counts as a secret. It never quotes the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum Secret {
    #[error("its name is that of a file of secrets")]
    Name,
    #[error("line {line} has what looks like {kind}")]
    Credential { line: usize, kind: Kind },
}

/// Looks for a secret in the file at `source`, which is to be published as `path`.
///
/// # Errors
/// If it cannot be read.
pub fn find_secret(path: &str, source: &Path) -> io::Result<Option<Secret>> {
    if is_declared_harmless(path) {
        return Ok(None);
    }
    let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
    if IS_SECRET_NAME.matches(&name) && !HARMLESS_NAMES.contains(&&*name) {
        return Ok(Some(Secret::Name));
    }

    // Symlinks and pipes need no check, because packing rejects them.
    let (source, metadata) = super::inspect(source)?;
    if !metadata.is_file() {
        return Ok(None);
    }
    scan(File::open(source)?, metadata.len(), content_of(&name, metadata.len()))
}

fn content_of(name: &str, bytes: u64) -> Content {
    let ends_in = |endings: &[&str]| endings.iter().any(|ending| name.ends_with(ending));
    // Hashes make a list of requirements large.
    let is_large = bytes > SMALL_BYTES && !name.contains("requirements");
    let is_data = ends_in(&DATA) || (is_large && ends_in(&DATA_IF_LARGE));
    if is_data { Content::Data } else { Content::Source }
}

fn scan(mut file: File, length: u64, content: Content) -> io::Result<Option<Secret>> {
    let lines_in = |bytes: &[u8]| bytes.iter().filter(|byte| **byte == b'\n').count();
    let mut piece = Vec::with_capacity(length.min(PIECE_BYTES) as usize + 1);
    let mut read = file.by_ref().take(PIECE_BYTES).read_to_end(&mut piece)?;
    let is_utf16 = piece.starts_with(&[0xff, 0xfe]) || piece.starts_with(&[0xfe, 0xff]);
    let is_binary = piece.contains(&0) && !is_utf16;

    let mut lines_before = 0;
    while read > 0 {
        // Credentials are ASCII, so UTF-16 without its zero bytes reads the same, and other bytes can
        // all become DEL. Decoding a binary file as text would take longer than searching it.
        if piece.contains(&0) {
            piece.retain(|byte| *byte != 0);
        }
        if !piece.is_ascii() {
            piece.iter_mut().for_each(|byte| *byte = (*byte).min(0x7f));
        }
        let text = str::from_utf8(&piece).expect("it is ASCII");
        if let Some((at, kind)) =
            credentials::find(text, if is_binary { Content::Data } else { content })
        {
            let line = lines_before + lines_in(&piece[..at]) + 1;
            return Ok(Some(Secret::Credential { line, kind }));
        }
        if is_binary || (read as u64) < PIECE_BYTES {
            break;
        }

        let done = piece.len().saturating_sub(OVERLAP_BYTES);
        lines_before += lines_in(&piece[..done]);
        piece.drain(..done);
        read = file.by_ref().take(PIECE_BYTES).read_to_end(&mut piece)?;
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALUE: &str = "q7Rk2VbN9xT4mZc8Lw3HsJ6dPy5GfA1e";

    fn found(name: &str, bytes: impl AsRef<[u8]>) -> Option<Secret> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        find_secret(name, file.path()).unwrap()
    }

    #[test]
    fn a_token_is_found_anywhere_in_a_text_even_across_two_pieces() {
        for lines in [0, (PIECE_BYTES as usize - 8) / 2, PIECE_BYTES as usize] {
            let text = format!("{}sk-{VALUE}\n", "a\n".repeat(lines));
            let expected = Secret::Credential { line: lines + 1, kind: Kind::Token };
            assert_eq!(found("rows.csv", text), Some(expected));
        }

        let text = format!("\u{feff}sk-{VALUE}");
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert!(found("notes.txt", utf16).is_some());
        let binary = [&b"\0\xff\xc3"[..], format!("sk-{VALUE}é").as_bytes()].concat();
        assert!(found("model.bin", binary).is_some());
    }

    #[test]
    fn a_named_value_counts_in_settings_but_not_in_a_data_set() {
        let row = format!("{{\"api_key\": \"{VALUE}\"}}\n");
        assert!(found("config.json", &row).is_some());
        assert_eq!(found("calls.jsonl", &row), None);
        assert_eq!(found("calls.json", row.repeat(2_000)), None);
    }
}
