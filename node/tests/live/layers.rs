//! Checks the crate layering in `docs/ARCHITECTURE.md` against `cargo metadata`, and a ban of
//! CONTRIBUTING.md against the sources.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Each crate, from the bottom up, with those of ours that it imports. Names omit `ganglion-`.
const LAYERS: &str = "
    watchdog:
    types:
    consensus: types
    subnet: consensus types
    storage: types
    persist: consensus storage subnet types
    p2p: types
    outbound:
    chain: outbound types
    base: types
    worker: base
    sandbox: base worker
    openai: base outbound
    packs: base openai types worker
    config: base openai p2p persist subnet types
    api: base chain consensus types
    gateway: base openai types
    explorer:
    package: api base config packs sandbox types worker
    play: api base config consensus package packs sandbox subnet types worker
    runtime: api base chain config consensus gateway openai p2p package packs persist play sandbox storage subnet types watchdog worker
    http: api base config consensus explorer gateway p2p persist runtime storage subnet types worker
    wallet: api base config consensus subnet types
    admin: api base config consensus p2p package persist runtime storage subnet types
    testnet: api base chain config openai package packs play runtime sandbox storage subnet types worker
    subtensor: api base types
    sim: consensus persist storage subnet types
    ganglion: admin api base chain config consensus gateway http openai outbound p2p package packs persist play runtime sandbox storage subnet subtensor testnet types wallet worker
    soak: ganglion base consensus p2p persist runtime storage subnet testnet types
    fuzz: ganglion chain config consensus gateway openai p2p persist runtime sandbox storage subnet subtensor testnet types worker
    dev: fuzz runtime sim";

/// All other libraries of the deterministic crates. The BFT core pulls in tokio and an older
/// libp2p-identity, which we do not use.
const DETERMINISTIC: &str = "
    types: blake2 blake3 bs58 curve25519-dalek ed25519-dalek hex prost schnorrkel sha2 thiserror prost-build protox
    consensus: arc-malachitebft-core-consensus arc-malachitebft-core-types ed25519-dalek fearless_simd prost thiserror
    subnet: ed25519-dalek serde thiserror";

/// Dependencies for IO, entropy and models, each with the only crates that may use it.
const RESTRICTED: &str = "
    tokio: ganglion admin chain dev fuzz gateway http openai p2p package packs play runtime sandbox soak subtensor testnet watchdog worker
    subxt: chain
    reqwest: ganglion chain openai outbound
    ureq: api
    libp2p: p2p
    sled: storage
    smartcore: packs
    serde_json: ganglion admin api base chain config fuzz gateway http openai package packs play runtime sandbox sim soak subtensor testnet wallet worker
    getrandom: ganglion api config gateway runtime testnet wallet";

fn rows(table: &str) -> impl Iterator<Item = (&str, BTreeSet<&str>)> {
    let rows = table.trim().lines().map(|line| line.trim().split_once(':').unwrap());
    rows.map(|(key, names)| (key, names.split_whitespace().collect()))
}

fn short(name: &str) -> &str {
    name.strip_prefix("ganglion-").unwrap_or(name)
}

fn ours(names: &BTreeSet<String>) -> BTreeSet<&str> {
    names.iter().filter(|name| is_ours(name)).map(|name| short(name)).collect()
}

/// The direct dependencies of one crate, by package name.
#[derive(Default)]
struct Dependencies {
    normal: BTreeSet<String>,
    build: BTreeSet<String>,
    dev: BTreeSet<String>,
}

fn cargo(line: &str) -> String {
    let mut cargo = Command::new(env!("CARGO"));
    let output = cargo
        .args(line.split_whitespace())
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy_owned(output.stdout)
}

/// Reads the direct dependencies of every workspace crate. `--no-deps` avoids network access.
fn workspace() -> BTreeMap<String, Dependencies> {
    let metadata = cargo("metadata --offline --no-deps --format-version 1");
    let metadata: serde_json::Value = metadata.parse().expect("JSON");
    let mut crates = BTreeMap::new();
    for package in metadata["packages"].as_array().expect("packages") {
        let mut found = Dependencies::default();
        for dependency in package["dependencies"].as_array().expect("dependencies") {
            let name = dependency["name"].as_str().expect("a name").to_owned();
            match dependency["kind"].as_str() {
                None => found.normal.insert(name),
                Some("build") => found.build.insert(name),
                Some("dev") => found.dev.insert(name),
                Some(kind) => panic!("{name} is a dependency of the unknown kind {kind}"),
            };
        }
        crates.insert(short(package["name"].as_str().expect("a name")).to_owned(), found);
    }
    crates
}

fn is_ours(name: &str) -> bool {
    name == "ganglion" || name.starts_with("ganglion-")
}

/// Returns the `cargo tree` output that shows a crate's enabled features and what enables them.
fn features(of: &str, arguments: &[&str]) -> String {
    // Not offline: optional features need crates that the default build has not downloaded.
    cargo(&format!("tree --locked --edges features --invert {of} {}", arguments.join(" ")))
}

/// Cargo unifies features across a build, so the whole workspace is checked.
#[test]
fn default_builds_exclude_planted_bugs() {
    let planted = "planted-bugs";
    let features = |arguments: &[&str]| features("ganglion-types", arguments);
    assert!(!features(&["--workspace"]).contains(planted));
    assert!(!features(&["--package", "ganglion", "--all-features"]).contains(planted));
    let on = features(&["--package", "ganglion-sim", "--features", planted]);
    assert!(on.contains(planted), "otherwise the checks above are vacuous");
}

/// Both chain stacks and QUIC take long to build, so only `.ci/run full` tests them.
#[test]
fn chains_and_quic_are_tested_only_on_request() {
    for (of, feature) in
        [("ganglion-p2p", "quic"), ("ganglion-chain", "evm"), ("ganglion-chain", "substrate")]
    {
        let feature = format!("feature \"{feature}\"");
        let full = features(of, &["--workspace", "--features", "ganglion-fuzz/full"]);
        assert!(full.contains(&feature), "{of} without {feature}");
        assert!(
            !features(of, &["--workspace"]).contains(&feature),
            "{of} has {feature} by default"
        );
    }
}

/// Some crates enable aws-lc, a second and much larger library, unless they are told not to.
#[test]
fn default_builds_have_only_one_library_for_tls() {
    let enabled = features("rustls", &["--workspace"]);
    assert!(enabled.contains("rustls feature \"ring\""), "{enabled}");
    assert!(!enabled.contains("aws"), "{enabled}");
}

/// Without `--package`, Cargo unifies the default members' features.
#[test]
fn default_builds_exclude_the_features_of_tests() {
    for (of, feature) in [("ganglion-p2p", "fuzzing"), ("tokio", "test-util")] {
        let feature = format!("feature \"{feature}\"");
        assert!(!features(of, &["--edges", "no-dev"]).contains(&feature));
        let on = features(of, &["--edges", "no-dev", "--features", "dev"]);
        assert!(on.contains(&feature), "otherwise the check above is vacuous");
    }
}

/// A package with other features is compiled again, and so is everything that depends on it.
#[test]
fn the_feature_dev_gives_every_package_the_features_of_the_tests() {
    let packages = |arguments: &str| -> BTreeSet<String> {
        let tree = cargo(&format!("tree --offline --prefix none --format {{p}}:{{f}} {arguments}"));
        tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    };
    let tests = packages("--workspace");
    for arguments in ["--features dev --edges no-dev", "--package ganglion-dev"] {
        let different = &packages(arguments) - &tests;
        assert!(different.is_empty(), "tests/dev/Cargo.toml lacks features of {different:#?}");
    }
}

#[test]
fn crates_import_only_earlier_layers_as_the_table_says() {
    let found = workspace();
    let mut earlier = BTreeSet::new();
    for (name, imports) in rows(LAYERS) {
        let crates = &found[name];
        assert_eq!(ours(&crates.normal), imports, "{name} imports other crates of ours");
        assert!(ours(&crates.build).is_empty(), "{name} builds with crates of ours");

        // Cargo allows a cycle through dev-dependencies; the table's order allows none.
        earlier.insert(name);
        let later = &(&imports | &ours(&crates.dev)) - &earlier;
        assert!(later.is_empty(), "{name} depends on the later crates {later:?}");
    }
    assert_eq!(earlier, found.keys().map(String::as_str).collect());
}

#[test]
fn restricted_dependencies_stay_in_their_crates() {
    let found = workspace();
    for (dependency, owners) in rows(RESTRICTED) {
        let users = found.iter().filter(|(_, crates)| {
            crates.normal.contains(dependency) || crates.build.contains(dependency)
        });
        assert_eq!(owners, users.map(|(name, _)| name.as_str()).collect(), "{dependency}");
    }
}

#[test]
fn deterministic_crates_and_their_tests_need_no_io_or_entropy() {
    let found = workspace();
    for (name, allowed) in rows(DETERMINISTIC) {
        let crates = &found[name];
        let others = crates.normal.union(&crates.build).filter(|name| !is_ours(name));
        assert_eq!(allowed, others.map(String::as_str).collect(), "dependencies of {name}");
        for dependency in ["tokio", "libp2p", "sled", "getrandom", "rand"] {
            assert!(!crates.dev.contains(dependency), "tests of {name} use {dependency}");
        }
    }
}

/// A worker or an API client builds without the node.
#[test]
fn workers_packs_api_and_gateway_need_neither_network_nor_store_nor_bft_core() {
    let tree =
        |package| cargo(&format!("tree --offline --edges normal --prefix none -p {package}"));
    let node = tree("ganglion-runtime");
    let light = ["ganglion-worker", "ganglion-packs", "ganglion-api", "ganglion-gateway"]
        .map(tree)
        .concat();
    for heavy in ["libp2p ", "sled ", "arc-malachitebft-core-consensus "] {
        assert!(node.contains(heavy) && !light.contains(heavy), "{heavy}");
    }
}

/// Lists the Rust files under a directory.
fn sources(path: &Path) -> Vec<PathBuf> {
    let is_hidden = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'));
    if is_hidden || path.ends_with("target") || path.ends_with("node_modules") {
        Vec::new()
    } else if path.is_dir() {
        path.read_dir().unwrap().flat_map(|entry| sources(&entry.unwrap().path())).collect()
    } else {
        Vec::from_iter(path.extension().is_some_and(|it| it == "rs").then(|| path.to_owned()))
    }
}

/// A filter whose closure ignores its argument hides an `if`. Whitespace is removed before the
/// search, because rustfmt may put the closure on the next line.
#[test]
fn no_filter_ignores_its_argument() {
    let banned = ["filter", "take_if"].map(|method| format!(".{method}(|_|"));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let mut offenders = sources(root);
    offenders.retain(|path| {
        let code: String = std::fs::read_to_string(path).unwrap().split_whitespace().collect();
        banned.iter().any(|call| code.contains(call))
    });
    assert!(offenders.is_empty(), "write the condition with `if` in {offenders:#?}");
}

/// Returns the paths in a file's imports, and those that start with `crate` or `super` elsewhere.
fn paths_in(code: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for start in ["crate::", "super::"] {
        for (at, _) in code.match_indices(start).filter(|(at, _)| !code[..*at].ends_with("::")) {
            let rest = &code[at..];
            let end = rest.find(|c: char| !c.is_alphanumeric() && !"_:".contains(c)).unwrap();
            match rest[end..].strip_prefix('{') {
                Some(list) => {
                    let names = list[..list.find('}').unwrap()].split(',');
                    paths.extend(names.map(|name| format!("{}{}", &rest[..end], name.trim())));
                }
                None => paths.push(rest[..end].to_owned()),
            }
        }
    }
    paths
}

/// A command may import `steps`, which may import `common`. Nothing imports a command.
#[test]
fn no_command_imports_another() {
    let cli = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/cli");
    let layer = |module: &str| match module {
        "output" | "paths" | "signals" | "common" => 0,
        "steps" => 1,
        _ => 2,
    };
    let is_module = |name: &str| cli.join(name).is_dir() || cli.join(format!("{name}.rs")).exists();

    let mut offenders = Vec::new();
    for file in sources(&cli).into_iter().filter(|file| *file != cli.join("mod.rs")) {
        let name = file.strip_prefix(&cli).unwrap().with_extension("");
        let own: Vec<_> =
            name.iter().map(|it| it.to_str().unwrap()).filter(|it| *it != "mod").collect();
        let code = std::fs::read_to_string(&file).unwrap();
        for path in paths_in(code.split("mod tests {").next().unwrap()) {
            let from_cli = path
                .strip_prefix("crate::cli::")
                .or(path.strip_prefix(&"super::".repeat(own.len())));
            let Some(module) = from_cli.and_then(|rest| rest.split("::").next()) else { continue };
            let is_allowed =
                module == own[0] || layer(module) == 0 || layer(module) < layer(own[0]);
            if !module.is_empty() && is_module(module) && !is_allowed {
                offenders.push(format!("{} imports {path}", name.display()));
            }
        }
    }
    assert!(offenders.is_empty(), "move what they share to cli::steps: {offenders:#?}");
}
