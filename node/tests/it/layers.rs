//! Checks the crate layering in `docs/ARCHITECTURE.md` against `cargo metadata`.
//!
//! Every new dependency must be listed here, so that reviewers notice it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

/// Each workspace crate with its direct internal, external and build dependencies.
const LAYERS: &[Layer] = &[
    Layer {
        name: "ganglion-types",
        ours: &[],
        others: &[
            "blake2",
            "blake3",
            "bs58",
            "curve25519-dalek",
            "ed25519-dalek",
            "hex",
            "prost",
            "schnorrkel",
            "sha2",
            "thiserror",
        ],
        build: &["prost-build", "protox"],
    },
    Layer {
        name: "ganglion-consensus",
        ours: &["ganglion-types"],
        // The BFT core pulls in tokio and an older libp2p-identity, which we do not use. This is
        // the only exception to the rule that crates below `p2p` depend on neither.
        others: &[
            "arc-malachitebft-core-consensus",
            "arc-malachitebft-core-types",
            "ed25519-dalek",
            "fearless_simd",
            "prost",
            "thiserror",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-subnet",
        ours: &["ganglion-consensus", "ganglion-types"],
        others: &["ed25519-dalek", "serde", "thiserror"],
        build: &[],
    },
    Layer {
        name: "ganglion-storage",
        // Storage treats data as opaque bytes. It needs `types` only to locate the cut, certificate
        // and items in log records.
        ours: &["ganglion-types"],
        others: &["blake3", "prost", "rustix", "sled", "thiserror", "tracing"],
        build: &[],
    },
    Layer {
        name: "ganglion-persist",
        ours: &["ganglion-consensus", "ganglion-storage", "ganglion-subnet", "ganglion-types"],
        // ed25519-dalek is needed only for the type of a participant's signing key.
        others: &["blake3", "ed25519-dalek", "futures", "prost", "thiserror", "tracing"],
        build: &[],
    },
    Layer {
        name: "ganglion-p2p",
        ours: &["ganglion-types"],
        others: &[
            "blake3",
            "bytes",
            "ed25519-dalek",
            "fastrand",
            "futures",
            "if-addrs",
            "libp2p",
            "metrics",
            "prometheus-client",
            "prost",
            "socket2",
            "thiserror",
            "tokio",
            "tracing",
            "yamux",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-chain",
        // No dependency on the network or the store: it persists data through its own trait.
        ours: &["ganglion-types"],
        // All except ed25519-dalek and thiserror are behind features. `evm` uses alloy, with ureq
        // as a tower service on tokio's blocking threads (docs/DECISIONS.md). `substrate` uses
        // subxt.
        others: &[
            "alloy",
            "ed25519-dalek",
            "fastrand",
            "serde_json",
            "subxt",
            "thiserror",
            "tokio",
            "tower-service",
            "ureq",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-base",
        ours: &["ganglion-types"],
        others: &[
            "anyhow",
            "hex",
            "serde_json",
            "strsim",
            "thiserror",
            "time",
            "toml_edit",
            "toml_parser",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-worker",
        ours: &["ganglion-base"],
        others: &[
            "hex",
            "landlock",
            "metrics",
            "rustix",
            "serde",
            "serde_json",
            "thiserror",
            "tokio",
            "tracing",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-sandbox",
        ours: &["ganglion-base", "ganglion-worker"],
        others: &["libc", "rustix", "serde", "serde_json", "tar", "thiserror", "tokio"],
        build: &[],
    },
    Layer {
        name: "ganglion-openai",
        ours: &[],
        others: &[
            "base64",
            "bytes",
            "http-body-util",
            "hyper",
            "hyper-rustls",
            "hyper-util",
            "memchr",
            "rustls",
            "serde",
            "serde_json",
            "serde_path_to_error",
            "thiserror",
            "tokio",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-packs",
        ours: &["ganglion-base", "ganglion-openai", "ganglion-types", "ganglion-worker"],
        others: &[
            "blake3",
            "flate2",
            "futures",
            "hex",
            "serde",
            "serde_json",
            "serde_path_to_error",
            "sha2",
            "smartcore",
            "thiserror",
            "time",
            "tokio",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-config",
        ours: &[
            "ganglion-base",
            "ganglion-openai",
            "ganglion-p2p",
            "ganglion-persist",
            "ganglion-subnet",
            "ganglion-types",
        ],
        others: &[
            "argon2",
            "bip39",
            "blake2",
            "blake3",
            "chacha20poly1305",
            "clap",
            "crypto_secretbox",
            "ed25519-dalek",
            "getrandom",
            "hex",
            "hmac",
            "multiaddr",
            "pbkdf2",
            "rpassword",
            "schnorrkel",
            "serde",
            "serde_json",
            "sha2",
            "thiserror",
            "toml_edit",
            "tracing-subscriber",
            "unicode-normalization",
            "zeroize",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-api",
        ours: &["ganglion-base", "ganglion-chain", "ganglion-consensus", "ganglion-types"],
        others: &[
            "blake3",
            "futures",
            "getrandom",
            "hex",
            "serde",
            "serde_json",
            "thiserror",
            "ureq",
            "utoipa",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-gateway",
        ours: &["ganglion-base", "ganglion-openai", "ganglion-types"],
        others: &[
            "axum",
            "blake3",
            "bytes",
            "fastrand",
            "futures",
            "getrandom",
            "hex",
            "metrics",
            "percent-encoding",
            "serde",
            "serde_json",
            "thiserror",
            "tokio",
            "tracing",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-services",
        ours: &[
            "ganglion-api",
            "ganglion-base",
            "ganglion-chain",
            "ganglion-config",
            "ganglion-consensus",
            "ganglion-gateway",
            "ganglion-p2p",
            "ganglion-persist",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
            "ganglion-worker",
        ],
        others: &[
            "blake3",
            "ed25519-dalek",
            "fs4",
            "futures",
            "getrandom",
            "hex",
            "metrics",
            "metrics-exporter-prometheus",
            "prost",
            "serde",
            "serde_json",
            "thiserror",
            "tokio",
            "tracing",
            "tracing-appender",
            "tracing-subscriber",
            "utoipa",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-explorer",
        ours: &[],
        others: &["axum", "blake3", "flate2"],
        build: &[],
    },
    Layer {
        name: "ganglion-http",
        ours: &[
            "ganglion-api",
            "ganglion-base",
            "ganglion-config",
            "ganglion-consensus",
            "ganglion-explorer",
            "ganglion-gateway",
            "ganglion-persist",
            "ganglion-services",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
            "ganglion-worker",
        ],
        others: &[
            "axum",
            "futures",
            "hex",
            "memchr",
            "metrics-exporter-prometheus",
            "prost",
            "rustix",
            "serde",
            "serde_json",
            "tokio",
            "tracing",
            "utoipa",
            "utoipa-axum",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-runtime",
        ours: &[
            "ganglion-api",
            "ganglion-base",
            "ganglion-chain",
            "ganglion-config",
            "ganglion-consensus",
            "ganglion-gateway",
            "ganglion-http",
            "ganglion-openai",
            "ganglion-p2p",
            "ganglion-packs",
            "ganglion-persist",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
            "ganglion-worker",
        ],
        others: &[
            "blake3",
            "bytes",
            "ed25519-dalek",
            "fastrand",
            "fs4",
            "futures",
            "getrandom",
            "hex",
            "metrics",
            "metrics-exporter-prometheus",
            "serde",
            "serde_json",
            "tempfile",
            "thiserror",
            "tokio",
            "tracing",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-testnet",
        ours: &[
            "ganglion-api",
            "ganglion-base",
            "ganglion-chain",
            "ganglion-config",
            "ganglion-openai",
            "ganglion-packs",
            "ganglion-runtime",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
            "ganglion-worker",
        ],
        others: &[
            "blake3",
            "comfy-table",
            "futures",
            "getrandom",
            "rustix",
            "serde",
            "serde_json",
            "tempfile",
            "terminal_size",
            "thiserror",
            "tokio",
            "toml_edit",
            "tracing",
            "zeroize",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-subtensor",
        ours: &["ganglion-api", "ganglion-base", "ganglion-types"],
        others: &[
            "axum",
            "blake2",
            "blake3",
            "ed25519-dalek",
            "frame-metadata",
            "futures",
            "hex",
            "parity-scale-codec",
            "scale-info",
            "schnorrkel",
            "serde",
            "serde_json",
            "thiserror",
            "tokio",
            "twox-hash",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion",
        ours: &[
            "ganglion-api",
            "ganglion-base",
            "ganglion-chain",
            "ganglion-config",
            "ganglion-consensus",
            "ganglion-gateway",
            "ganglion-http",
            "ganglion-openai",
            "ganglion-p2p",
            "ganglion-packs",
            "ganglion-persist",
            "ganglion-runtime",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-subtensor",
            "ganglion-testnet",
            "ganglion-types",
            "ganglion-worker",
        ],
        others: &[
            "anyhow",
            "axum",
            "blake3",
            "clap",
            "clap_complete",
            "clap_mangen",
            "comfy-table",
            "ed25519-dalek",
            "flate2",
            "fs4",
            "futures",
            "getrandom",
            "hex",
            "metrics-exporter-prometheus",
            "multiaddr",
            "rustix",
            "serde",
            "serde_json",
            "serde_path_to_error",
            "sha2",
            "signal-hook",
            "similar",
            "tar",
            "tempfile",
            "terminal_size",
            "thiserror",
            "tokio",
            "tracing",
            "ureq",
            "zeroize",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-sim",
        // The simulator runs the production code, except for the network, anchors and the binary.
        ours: &[
            "ganglion-consensus",
            "ganglion-persist",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
        ],
        // Hashes and keys are for the independent checkers and for Byzantine nodes, mimalloc and
        // foldhash for speed, and the rest for the command line.
        others: &[
            "blake3",
            "clap",
            "ed25519-dalek",
            "foldhash",
            "futures",
            "mimalloc",
            "prost",
            "rand_core",
            "schnorrkel",
            "serde",
            "serde_json",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-soak",
        // The trials use the protocol crates to inspect and generate data directories.
        ours: &[
            "ganglion",
            "ganglion-consensus",
            "ganglion-p2p",
            "ganglion-persist",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-types",
        ],
        // `floods` has its own keys and runtime. The migration trials unpack the releases' fixtures.
        others: &[
            "anyhow",
            "clap",
            "ed25519-dalek",
            "flate2",
            "serde",
            "serde_json",
            "tar",
            "tempfile",
            "tokio",
        ],
        build: &[],
    },
    Layer {
        name: "ganglion-fuzz",
        // Every crate with a decoder.
        ours: &[
            "ganglion",
            "ganglion-chain",
            "ganglion-consensus",
            "ganglion-gateway",
            "ganglion-openai",
            "ganglion-p2p",
            "ganglion-persist",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-storage",
            "ganglion-subnet",
            "ganglion-subtensor",
            "ganglion-types",
        ],
        others: &[
            "arbitrary",
            "axum",
            "ed25519-dalek",
            "flate2",
            "hex",
            "libfuzzer-sys",
            "prost",
            "serde_json",
            "tempfile",
            "tokio",
            "tower",
        ],
        build: &[],
    },
];

/// Dependencies for IO, entropy and models, each with the only crates that may use it.
const RESTRICTED: [(&str, &[&str]); 7] = [
    (
        "tokio",
        &[
            "ganglion",
            "ganglion-chain",
            "ganglion-fuzz",
            "ganglion-gateway",
            "ganglion-http",
            "ganglion-openai",
            "ganglion-p2p",
            "ganglion-packs",
            "ganglion-runtime",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-soak",
            "ganglion-subtensor",
            "ganglion-testnet",
            "ganglion-worker",
        ],
    ),
    ("subxt", &["ganglion-chain"]),
    ("libp2p", &["ganglion-p2p"]),
    ("sled", &["ganglion-storage"]),
    ("smartcore", &["ganglion-packs"]),
    (
        "serde_json",
        &[
            "ganglion",
            "ganglion-api",
            "ganglion-base",
            "ganglion-chain",
            "ganglion-config",
            "ganglion-fuzz",
            "ganglion-gateway",
            "ganglion-http",
            "ganglion-openai",
            "ganglion-packs",
            "ganglion-runtime",
            "ganglion-sandbox",
            "ganglion-services",
            "ganglion-sim",
            "ganglion-soak",
            "ganglion-subtensor",
            "ganglion-testnet",
            "ganglion-worker",
        ],
    ),
    (
        "getrandom",
        &[
            "ganglion",
            "ganglion-api",
            "ganglion-config",
            "ganglion-gateway",
            "ganglion-runtime",
            "ganglion-services",
            "ganglion-testnet",
        ],
    ),
];

struct Layer {
    name: &'static str,
    ours: &'static [&'static str],
    others: &'static [&'static str],
    build: &'static [&'static str],
}

/// The direct dependencies of one crate, by package name.
#[derive(Default)]
struct Dependencies {
    normal: BTreeSet<String>,
    build: BTreeSet<String>,
    dev: BTreeSet<String>,
}

/// Reads the direct dependencies of every workspace crate. `--no-deps` avoids network access.
fn workspace() -> BTreeMap<String, Dependencies> {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join("../Cargo.toml");
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--offline", "--no-deps", "--format-version", "1", "--manifest-path"])
        .arg(manifest)
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).expect("JSON");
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
        crates.insert(package["name"].as_str().expect("a name").to_owned(), found);
    }
    crates
}

fn is_ours(name: &str) -> bool {
    name == "ganglion" || name.starts_with("ganglion-")
}

/// Returns the `cargo tree` output that shows a crate's enabled features and what enables them.
fn features(of: &str, arguments: &[&str]) -> String {
    let manifest = Path::new(env!("CARGO_MANIFEST_DIR")).join("../Cargo.toml");
    let output = Command::new(env!("CARGO"))
        // Not offline: optional features need crates that the default build has not downloaded.
        .args(["tree", "--locked", "--edges", "features,normal,build,dev"])
        .args(["--invert", of, "--manifest-path"])
        .arg(manifest)
        .args(arguments)
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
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

/// Without `--package`, as in the README's first command, Cargo unifies the default members'
/// features.
#[test]
fn default_builds_exclude_fuzzing_feature() {
    let opened = "feature \"fuzzing\"";
    assert!(!features("ganglion-p2p", &[]).contains(opened));
    let on = features("ganglion-p2p", &["--package", "ganglion-fuzz"]);
    assert!(on.contains(opened), "otherwise the check above is vacuous");
}

#[test]
fn the_workspace_has_exactly_the_crates_of_the_table() {
    let found: Vec<String> = workspace().into_keys().collect();
    let mut listed: Vec<&str> = LAYERS.iter().map(|layer| layer.name).collect();
    listed.sort_unstable();
    assert_eq!(found, listed);
}

#[test]
fn crates_import_each_other_as_the_table_says() {
    let found = workspace();
    for layer in LAYERS {
        let ours: Vec<&String> =
            found[layer.name].normal.iter().filter(|name| is_ours(name)).collect();
        assert_eq!(ours, layer.ours, "{} imports other crates of ours", layer.name);
        let built: Vec<&String> =
            found[layer.name].build.iter().filter(|name| is_ours(name)).collect();
        assert!(built.is_empty(), "{} builds with {built:?}", layer.name);
    }
}

#[test]
fn direct_dependencies_are_those_listed() {
    let found = workspace();
    for layer in LAYERS {
        let others: Vec<&String> =
            found[layer.name].normal.iter().filter(|name| !is_ours(name)).collect();
        assert_eq!(others, layer.others, "dependencies of {}", layer.name);
        let build: Vec<&String> = found[layer.name].build.iter().collect();
        assert_eq!(build, layer.build, "build dependencies of {}", layer.name);
    }
}

#[test]
fn restricted_dependencies_stay_in_their_crates() {
    let found = workspace();
    for (dependency, owners) in RESTRICTED {
        for (name, crates) in &found {
            let named = crates.normal.contains(dependency) || crates.build.contains(dependency);
            let may = owners.contains(&name.as_str());
            assert!(may || !named, "{name} must not depend on {dependency}: {owners:?} may");
        }
        for owner in owners {
            assert!(found[*owner].normal.contains(dependency), "{owner} lost {dependency}");
        }
    }
}

/// Tests of the deterministic crates must not need IO or entropy either.
#[test]
fn deterministic_crates_have_no_io_dev_dependencies() {
    let found = workspace();
    for name in ["ganglion-types", "ganglion-consensus", "ganglion-subnet"] {
        for dependency in ["tokio", "libp2p", "sled", "getrandom", "rand"] {
            assert!(!found[name].dev.contains(dependency), "tests of {name} use {dependency}");
        }
    }
}

/// Cargo allows a cycle through dev-dependencies; the table's order allows none.
#[test]
fn crates_depend_only_on_earlier_layers() {
    let found = workspace();
    for (index, layer) in LAYERS.iter().enumerate() {
        let crates = &found[layer.name];
        for name in crates.normal.iter().chain(&crates.dev).filter(|name| is_ours(name)) {
            let earlier = LAYERS[..=index].iter().any(|earlier| earlier.name == name);
            assert!(earlier, "{} depends on the later crate {name}", layer.name);
        }
    }
}

/// A worker or an API client builds without the node.
#[test]
fn workers_packs_api_and_gateway_need_neither_network_nor_store_nor_bft_core() {
    let tree = |package: &str| {
        let output = Command::new(env!("CARGO"))
            .args(["tree", "--offline", "--edges", "normal", "--prefix", "none", "-p", package])
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()
            .expect("cargo runs");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    let node = tree("ganglion-runtime");
    let light = ["ganglion-worker", "ganglion-packs", "ganglion-api", "ganglion-gateway"]
        .map(tree)
        .concat();
    for heavy in ["libp2p ", "sled ", "arc-malachitebft-core-consensus "] {
        assert!(node.contains(heavy) && !light.contains(heavy), "{heavy}");
    }
}
