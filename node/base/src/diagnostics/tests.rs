//! Checks every error code: its name, the form of its meaning and hint, and that it is used.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::Code;

/// The verbs that a hint may begin with.
const VERBS: &str = "Activate Add Answer Ask Build Check Choose Commit Compare Copy Correct Create Delegate Derive \
    Discard Do Download Enable Export Find Fix Follow Forward Free Fund Get Give Import Inspect Install Keep \
    Leave List Listen Lower Make Mount Omit Pass Put Query Raise Read Register Remount Remove \
    Repeat Restart Restore Restrict Reveal Run Run: Scale Score Select Send Set Sign Sort Spread \
    Start Stop Submit Test Try Upgrade Use Wait Write";

/// Returns whether `hint` starts with an imperative verb, or with a condition (`If ...`).
fn is_imperative(hint: &str) -> bool {
    let first = hint.split([' ', ',']).next().unwrap_or_default();
    first == "If" || VERBS.split(' ').any(|verb| verb == first)
}

#[test]
fn names_are_unique_and_well_formed() {
    let mut seen = BTreeSet::new();
    for code in Code::all() {
        let name = code.name();
        assert!(seen.insert(name), "{name} is defined twice");
        let is_word =
            |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase());
        assert!(name.len() <= 40 && name.split('-').all(is_word), "{name}");
        assert_eq!(Code::named(&name.replace('-', "_")), Some(code));
    }
    assert!(seen.len() > 250, "{} codes: part of the table is missing", seen.len());
}

#[test]
fn every_code_has_a_meaning_and_an_imperative_hint() {
    for code in Code::all() {
        let (name, meaning, hint) = (code.name(), code.meaning(), code.hint());
        let is_capitalized = meaning.starts_with(|first: char| first.is_ascii_uppercase());
        assert!(
            is_capitalized && meaning.ends_with('.') && meaning.len() > 15,
            "{name}: {meaning}"
        );
        assert!(!meaning.contains(". "), "{name}: not one sentence: {meaning}");
        assert!(hint.ends_with('.') || hint.starts_with("Run: "), "{name}: {hint}");
        assert!(is_imperative(hint), "{name}: {hint}");
        for text in [meaning, hint] {
            assert!(!text.contains('|') && !text.contains("  "), "{name}: {text}");
        }
    }
}

/// An unused code would document an error that cannot occur.
#[test]
fn every_code_is_used() {
    let mut sources = String::new();
    let node = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    append_sources(&node.join("src"), &mut sources);
    for name in [
        "base", "config", "api", "gateway", "wallet", "admin", "http", "runtime", "testnet",
        "packs", "worker", "sandbox", "package", "play",
    ] {
        append_sources(&node.join(name).join("src"), &mut sources);
    }
    for code in Code::all() {
        let constant = format!("Code::{}", code.name().to_uppercase().replace('-', "_"));
        let used = sources.match_indices(&constant).any(|(at, _)| {
            let after = sources[at + constant.len()..].chars().next();
            after.is_some_and(|next| !next.is_ascii_uppercase() && next != '_')
        });
        assert!(used, "no error has {constant}");
    }
}

/// Appends the text of every source file under `dir`, except the code table and this file.
fn append_sources(dir: &Path, into: &mut String) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() && !path.ends_with("diagnostics/table") {
            append_sources(&path, into);
        } else if path.extension().is_some_and(|end| end == "rs")
            && !path.ends_with("diagnostics/tests.rs")
        {
            into.push_str(&fs::read_to_string(&path).unwrap());
        }
    }
}
