//! Checks the metrics table against the sources and the exporter's output.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use super::*;

/// Lists the Rust files under `dir`, recursively.
fn sources(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}

/// Returns the string literals in the sources that look like metric names, excluding the table and
/// tests.
fn named() -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut names = BTreeSet::new();
    for path in ["node", "p2p/src"].iter().flat_map(|dir| sources(&root.join(dir))) {
        let skipped = |part: &OsStr| part == "table" || part == "tests";
        if path.iter().any(skipped) || path.ends_with("tests.rs") {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        let text = text.split("#[cfg(test)]\nmod tests").next().unwrap_or_default();
        for part in text.split('"').filter(|part| part.starts_with("ganglion_")) {
            if part.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_') {
                names.insert(part.to_owned());
            }
        }
    }
    names
}

/// Returns whether `name` is a crate name used as a log target, rather than a metric.
fn is_crate(name: &str) -> bool {
    matches!(name, "ganglion_p2p" | "ganglion_chain")
}

#[test]
fn table_lists_exactly_the_recorded_metrics() {
    let libp2p_metrics: BTreeSet<&str> =
        table::libp2p_metrics().iter().map(|metric| metric.name).collect();
    let listed: BTreeSet<String> = table::all().map(|metric| metric.name.to_owned()).collect();
    let counted: BTreeSet<String> = named().into_iter().filter(|name| !is_crate(name)).collect();
    let unlisted: Vec<&String> = counted.difference(&listed).collect();
    assert!(unlisted.is_empty(), "not in node/runtime/src/metrics/table: {unlisted:?}");
    let uncounted: Vec<&String> = listed
        .difference(&counted)
        .filter(|name| !libp2p_metrics.contains(name.as_str()))
        .collect();
    assert!(uncounted.is_empty(), "in the table, but never recorded: {uncounted:?}");
}

#[test]
fn metrics_have_help_text_and_counters_start_at_zero() {
    let recorder = builder().unwrap().build_recorder();
    metrics::with_local_recorder(&recorder, || {
        describe();
        begin();
    });
    let text = recorder.handle().render();
    for line in [
        "# HELP ganglion_epochs_missed_total Epochs whose certificate",
        "ganglion_epochs_missed_total 0",
        "ganglion_p2p_bans_total 0",
        "ganglion_p2p_faults_total{fault=\"invalid\"} 0",
        "ganglion_p2p_gossip_published_total{topic=\"weights\",result=\"no_peers\"} 0",
        "ganglion_worker_restarts_total 0",
    ] {
        assert!(text.contains(line), "{line} in {text}");
    }
    for line in text.lines().filter_map(|line| line.strip_prefix("# TYPE ")) {
        let name = line.split(' ').next().unwrap();
        assert!(text.contains(&format!("# HELP {name} ")), "{name} has no help text");
    }
}
