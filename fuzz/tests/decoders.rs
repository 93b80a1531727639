//! Checks that every decoder has a fuzz target. `decoders.txt` lists each decoding site in the
//! sources with its targets; an unlisted site fails the test.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use ganglion_fuzz::{LEFT_OUT, TARGETS, target};

const CRATES: &[&str] = &[
    "types",
    "consensus",
    "subnet",
    "storage",
    "persist",
    "p2p",
    "chain",
    "node",
    "node/base",
    "node/openai",
    "node/gateway",
    "node/packs",
    "node/worker",
    "node/package",
    "node/play",
    "node/sandbox",
    "node/testnet",
    "node/subtensor",
    "node/runtime",
    "node/http",
    "node/wallet",
    "node/admin",
    "node/api",
    "node/config",
];
/// A function counts as a decoder if it has one of these names, optionally followed by `_` and a
/// suffix.
const NAMES: [&str; 6] = ["decode", "parse", "from_bytes", "from_hex", "from_rows", "from_text"];
/// A function also counts as a decoder if it contains one of these calls.
const CALLS: [&str; 13] = [
    "Multiaddr = text.parse",
    "::from_proto(",
    "serde_json::from_",
    "toml::from_",
    "::decode(",
    "from_be_bytes(",
    "from_le_bytes(",
    "Fields::new(",
    "read_text(",
    "read_json_text(",
    "read_stdin(",
    "read_bytes(",
    "read_to_end(",
];
/// Targets that test computations on generated values, and so cover no decoder.
const NO_DECODER: [&str; 3] = ["yuma", "execute", "inclusion"];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn sources(folder: &Path, out: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, out);
        } else if path.extension().is_some_and(|kind| kind == "rs") {
            out.push(path);
        }
    }
}

/// Returns the identifier at the start of `text`.
fn word(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len());
    &text[..end]
}

fn after<'a>(line: &'a str, mark: &str) -> Option<&'a str> {
    let at = line.find(mark)?;
    let before = line[..at].chars().next_back();
    before.is_none_or(|c| !c.is_alphanumeric() && c != '_').then(|| word(&line[at + mark.len()..]))
}

/// Returns the type that an `impl` line names, without its generic parameters.
fn type_of(line: &str) -> Option<&str> {
    let rest = line.strip_prefix("impl")?;
    let rest = match rest.strip_prefix('<') {
        Some(rest) => rest.split_once('>')?.1,
        None => rest,
    };
    let rest = rest.split_once(" for ").map_or(rest, |(_, rest)| rest).trim_start();
    Some(word(rest))
}

/// Finds the decoders in a source file, as `Type`, `function` or `Type::function`.
fn decoders(text: &str) -> BTreeSet<String> {
    let (mut kind, mut function, mut derives, mut test) = ("", "", false, false);
    let mut found = BTreeSet::new();
    let full = |kind: &str, name: &str| match kind {
        "" => name.to_owned(),
        kind => format!("{kind}::{name}"),
    };
    for line in text.lines().filter(|line| !line.trim_start().starts_with("//")) {
        if let Some(found) = type_of(line) {
            kind = found;
        } else if line.starts_with('}') {
            (kind, test) = ("", false);
        }
        // Skip test modules, which decode only their own data.
        test |= line.starts_with("mod tests {");
        if test {
            continue;
        }
        let reads = ["Canonical for ", "FromStr for ", "Deserialize<'de> for "];
        let implements = line.starts_with("impl");
        if implements && reads.iter().any(|what| line.contains(what)) {
            found.insert(kind.to_owned());
        }
        let listed = line.contains("Deserialize,") || line.contains("Deserialize)");
        derives |= listed && !line.contains("use ");
        if derives && let Some(name) = after(line, "struct ").or_else(|| after(line, "enum ")) {
            found.insert(name.to_owned());
            derives = false;
        }
        if let Some(name) = after(line, "fn ") {
            function = name;
            let named = |prefix: &&str| {
                name.strip_prefix(*prefix)
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with('_'))
            };
            if NAMES.iter().any(named) {
                found.insert(full(kind, name));
            }
        }
        if CALLS.iter().any(|call| line.contains(call)) {
            found.insert(full(kind, function));
        }
    }
    // Types defined by a macro have no name in the source.
    found.into_iter().map(|name| if name.is_empty() { "macro".into() } else { name }).collect()
}

type Table = BTreeMap<(String, String), Vec<String>>;

fn in_the_sources() -> BTreeSet<(String, String)> {
    let mut files = Vec::new();
    for name in CRATES {
        sources(&root().join(name).join("src"), &mut files);
    }
    let mut found = BTreeSet::new();
    for path in files {
        let name = path.strip_prefix(root()).unwrap().to_string_lossy().replace('\\', "/");
        // Skip tests and the code that exists only for fuzzing.
        if ["tests.rs", "/fuzzing.rs"].iter().any(|end| name.ends_with(end))
            || name.contains("/tests/")
        {
            continue;
        }
        let text = std::fs::read_to_string(&path).unwrap();
        found.extend(decoders(&text).into_iter().map(|decoder| (name.clone(), decoder)));
    }
    found
}

/// Parses `decoders.txt`. Lines are `TARGET… < FILE PLACE…`, or `- REASON < FILE PLACE…` for
/// decoders that get no untrusted input.
fn in_the_table() -> Table {
    let text = std::fs::read_to_string(root().join("fuzz/decoders.txt")).unwrap();
    let mut table = Table::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (fed, decoders) =
            line.split_once(" < ").unwrap_or_else(|| panic!("invalid line: {line}"));
        let fed: Vec<String> = if fed.starts_with("- ") {
            Vec::new()
        } else {
            fed.split(' ').map(str::to_owned).collect()
        };
        let mut words = decoders.split(' ').map(str::to_owned);
        let file = words.next().unwrap();
        for decoder in words {
            let key = (file.clone(), decoder);
            assert!(table.insert(key.clone(), fed.clone()).is_none(), "{key:?} is listed twice");
        }
    }
    table
}

#[test]
fn every_decoder_is_listed() {
    let (found, table) = (in_the_sources(), in_the_table());
    let listed: BTreeSet<_> = table.keys().cloned().collect();
    let show = |decoders: Vec<&(String, String)>| {
        decoders.iter().map(|(file, decoder)| format!("  {file} {decoder}\n")).collect::<String>()
    };
    let unfed = show(found.difference(&listed).collect());
    assert!(unfed.is_empty(), "decoders missing from fuzz/decoders.txt:\n{unfed}");
    let gone = show(listed.difference(&found).collect());
    assert!(gone.is_empty(), "stale entries in fuzz/decoders.txt:\n{gone}");
}

#[test]
fn listed_targets_exist_and_every_target_is_listed() {
    let fed: BTreeSet<String> = in_the_table().into_values().flatten().collect();
    for name in &fed {
        let known = target(name).is_some() || LEFT_OUT.contains(&name.as_str());
        assert!(known, "decoders.txt names the unknown target {name}");
    }
    for target in TARGETS.iter().filter(|target| !NO_DECODER.contains(&target.name)) {
        assert!(fed.contains(target.name), "decoders.txt does not list the target {}", target.name);
    }
}

#[test]
fn finds_decoders_by_name_and_by_call() {
    let text = "
impl Canonical for Cut {
}
#[derive(Debug, Deserialize)]
pub struct Page {
    fn odd(bytes: &[u8]) -> u64 {
impl<T: Key> Table<T> {
    fn next(&self) {
        u64::from_be_bytes(bytes)
    }
    pub(crate) fn parse_row(text: &str) {}
    fn parser(text: &str) {}
}
#[cfg(test)]
mod tests {
    fn decode() {}
}
#[derive(
    Deserialize,
)]
enum Behind {
";
    let found: Vec<String> = decoders(text).into_iter().collect();
    assert_eq!(found, ["Behind", "Cut", "Page", "Table::next", "Table::parse_row"]);
}
