//! Checks `/metrics` of running nodes against the table that generates `docs/METRICS.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::process::{Command, Stdio};

use ganglion_runtime::metrics::table::{self, Kind, Metric, Since, Values};

use crate::support::process::{Node, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

/// Runs `promtool check metrics` (Debian package `prometheus`).
fn promtool(scrape: &str) {
    let mut child = Command::new("promtool")
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("promtool is installed");
    child.stdin.take().unwrap().write_all(scrape.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let output_text =
        String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && output_text.trim().is_empty(), "promtool: {output_text}");
}

/// Parses a sample's name and labels. Assumes that no label value contains a comma or a quote.
fn sample(line: &str) -> (&str, BTreeMap<&str, &str>) {
    let (series, value) = line.rsplit_once(' ').unwrap();
    assert!(value.parse::<f64>().is_ok(), "{line}");
    let Some((name, labels)) = series.split_once('{') else { return (series, BTreeMap::new()) };
    let labels = labels.strip_suffix('}').expect(line).split(',');
    (name, labels.map(|label| label.split_once('=').expect(line)).collect())
}

/// Returns the metric of the table that a sample belongs to.
fn metric_of(name: &str) -> Option<&'static Metric> {
    table::all().find(|metric| match metric.kind {
        Kind::Histogram => name
            .strip_prefix(metric.name)
            .is_some_and(|end| ["_bucket", "_sum", "_count"].contains(&end)),
        _ => name == metric.name,
    })
}

/// Asserts that every sample is in the table, has only allowed labels, and has `HELP` and `TYPE`
/// lines. Returns the metric names.
fn assert_matches_table(scrape: &str) -> BTreeSet<&'static str> {
    let mut values: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    let mut names = BTreeSet::new();
    for line in scrape.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (name, mut labels) = sample(line);
        let metric = metric_of(name).unwrap_or_else(|| panic!("not in the table: {line}"));
        names.insert(metric.name);
        labels.remove("le");
        let known: BTreeSet<&str> = metric.labels.iter().map(|label| label.name).collect();
        assert_eq!(labels.keys().copied().collect::<BTreeSet<_>>(), known, "{line}");
        for (label, value) in labels {
            values.entry((metric.name, label)).or_default().insert(value.trim_matches('"'));
        }
    }
    for name in &names {
        let metric = table::all().find(|metric| metric.name == *name).unwrap();
        let help = format!("# HELP {name} {}", metric.meaning);
        assert_eq!(scrape.lines().filter(|line| *line == help).count(), 1, "{help}");
        let kind = format!("# TYPE {name} {}", metric.kind.name());
        assert_eq!(scrape.lines().filter(|line| *line == kind).count(), 1, "{kind}");
        for label in metric.labels {
            let found = &values[&(*name, label.name)];
            let fits = match label.values {
                Values::Of(words) => found.iter().all(|word| words.contains(word)),
                Values::AtMost(limit, _) => found.len() <= limit,
            };
            assert!(fits, "{name}: {} is {found:?}", label.name);
        }
    }
    names
}

#[test]
fn scraped_metrics_match_the_table() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (listen, api) = Node::init(&home, "v", "v", &[]);
    let validator = Node::run(&home, "v", &api, &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "v"));
    let (_, api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let miner = Node::run(&home, "m", &api, &[]);
    validator.until_epoch(2);
    miner.until_epoch(2);
    for node in [&validator, &miner] {
        let scrape = node.text("/metrics").unwrap();
        let shown = assert_matches_table(&scrape);
        for metric in table::all() {
            let expected = match metric.since {
                Since::Start | Since::Epoch => true,
                Since::Where("Linux") => cfg!(target_os = "linux"),
                // Anchoring to the node's witness log is on by default.
                Since::Where(what) => what == "with anchors",
                Since::Event => false,
            };
            assert!(!expected || shown.contains(metric.name), "{} is missing", metric.name);
        }
        // One of each kind, from each part of libp2p that two connected nodes always use.
        for series in [
            "swarm_connections_established_total{role=",
            "bandwidth_bytes_total{protocols=",
            "identify_received_total ",
            "ping_rtt_seconds_bucket{le=\"+Inf\"}",
            "gossipsub_topic_peers_counts{topic=\"agreement\"}",
        ] {
            assert!(scrape.contains(&format!("\nganglion_libp2p_{series}")), "{series}");
        }
        promtool(&scrape);
    }
}

#[test]
fn a_validator_reports_its_work_and_keeps_its_role_with_the_wrong_hotkey() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let outcomes = |node: &Node| node.get("/v1/status").unwrap()["outcomes"].take();

    let validator = Node::run(&home, "v", &api, &[]);
    validator.until_epoch(2);
    let first_list = outcomes(&validator)["list_certified_ms"].as_u64().unwrap();
    validator.until("a later cut cites its list", |node| {
        outcomes(node)["list_certified_ms"].as_u64().unwrap() > first_list
    });
    let file = home.path("home/nodes/v/reports/membership.json");
    validator.until("its role is stored", |_| file.exists());
    let hotkey = validator.get("/v1/status").unwrap()["hotkey"].take();
    drop(validator);

    home.ok(&["keys", "new", "--name", "other", "--no-password"]);
    home.ok(&["keys", "use", "other", "--node", "v"]);
    let mistaken = Node::run(&home, "v", &api, &[]);
    mistaken.until_epoch(2);

    let scrape = mistaken.text("/metrics").unwrap();
    for line in [
        "ganglion_role_intended{role=\"validator\"} 1",
        "ganglion_own_registered 0",
        "ganglion_notice_level{code=\"wrong_hotkey\",level=\"warning\"} 1",
    ] {
        assert!(scrape.lines().any(|found| found == line), "{line} in {scrape}");
    }
    let status = home.ok(&["status", "--api", &api]);
    let former_key = format!("used to sign with {}", hotkey.as_str().unwrap());
    assert!(status.contains("meant to   validate") && status.contains(&former_key), "{status}");
}
