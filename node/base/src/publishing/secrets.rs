//! Recognises files that hold keys, passwords or tokens.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use super::pattern::matches_name;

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
/// Signatures of key files. A file matches if its beginning, without white space, contains all
/// strings of one entry.
const KEY_SIGNATURES: [&[&str]; 5] = [
    &["-----BEGIN", "PRIVATEKEY-----"],
    &[r#""secretPhrase":""#],
    &[r#""secretSeed":"0x"#],
    &[r#""type":"hotkey""#, r#""kdf""#],
    &[r#""type":"coldkey""#, r#""kdf""#],
];
/// The prefixes of Hugging Face's and GitHub's tokens, and the number of characters that follow.
const TOKENS: [(&str, usize); 2] = [("hf_", 34), ("ghp_", 36)];
const SNIFFED_BYTES: u64 = 64 * 1024;
/// The variable that lists, with commas, the published paths that the user declares harmless.
const NOT_SECRET: &str = "GANGLION_NOT_SECRET";

/// Returns whether the user has listed exactly this published `path` as harmless.
#[must_use]
pub fn is_declared_harmless(path: &str) -> bool {
    let harmless = std::env::var(NOT_SECRET).unwrap_or_default();
    harmless.split(',').any(|listed| listed.trim().trim_start_matches("./") == path)
}

/// Returns whether the file at `source`, to be published as `path`, looks like a secret.
///
/// # Errors
/// If it cannot be read.
pub fn is_secret(path: &str, source: &Path) -> io::Result<bool> {
    if is_declared_harmless(path) {
        return Ok(false);
    }
    let name = path.rsplit('/').next().unwrap_or_default().to_lowercase();
    if NAMES.iter().any(|pattern| matches_name(pattern, &name)) && !HARMLESS_NAMES.contains(&&*name)
    {
        return Ok(true);
    }
    // Symlinks and pipes need no check, because packing rejects them.
    if !source.symlink_metadata()?.is_file() {
        return Ok(false);
    }
    let mut head = Vec::new();
    File::open(source)?.take(SNIFFED_BYTES).read_to_end(&mut head)?;
    // Dropping NUL bytes lets the patterns match UTF-16 files too.
    head.retain(|byte| *byte != 0);
    let head = String::from_utf8_lossy(&head);
    let compact: String = head.split_whitespace().collect();
    let mut words = head.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    Ok(KEY_SIGNATURES.iter().any(|all| all.iter().all(|text| compact.contains(text)))
        || words.any(is_token))
}

/// Returns whether `word` looks like an access token. Requiring mixed case and no underscore
/// excludes identifiers and placeholders.
fn is_token(word: &str) -> bool {
    let is_random = |rest: &str| {
        rest.contains(char::is_uppercase)
            && rest.contains(char::is_lowercase)
            && !rest.contains('_')
    };
    TOKENS.iter().any(|(prefix, length)| {
        word.strip_prefix(prefix).is_some_and(|rest| rest.len() == *length && is_random(rest))
    })
}
