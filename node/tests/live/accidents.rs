//! Real nodes after an empty volume, a flipped bit, and an archive's outage.

use std::fs;

use ganglion_types::Manifest;

use crate::long_absence::notice;
use crate::support::epoch_generator::{HistoryOptions, generate_epochs};
use crate::support::idle_subnet::{data_dir, home, init_node, slow_subnet};
use crate::support::process::Node;

const LAST: u64 = 70;
const HISTORY: HistoryOptions = HistoryOptions { epochs: LAST, snapshot_every: 64, archive: true };

#[test]
fn a_late_empty_founder_waits_unless_it_is_told_not_to() {
    let home = home(&Manifest { epoch_ms: 2_000, ..slow_subnet(1, 2) });
    let own = init_node(&home, "h0", &[]);
    let node = Node::run(&home, "h0", &own.api, &[]);
    node.until("the notice", |node| {
        notice(node, "awaiting_history").is_some_and(|text| text.contains("keys history resume"))
    });
    home.ok(&["keys", "history", "resume", "--node", "h0", "--yes"]);
    node.until_epoch(1);
    assert_eq!(notice(&node, "awaiting_history"), None);
    drop(node);

    // `restore --yes` overrules the setting, but the node vouches for nothing.
    let epoch = home.json(&["backup", "--node", "h0", "--out", "backup"])["epoch"].as_u64();
    home.ok(&["restore", "backup", "--node", "copy", "--yes"]);
    assert!(data_dir(&home, "copy").join("local-restored").exists());
    Node::run(&home, "copy", &own.api, &[]).until_epoch(epoch.unwrap() + 1);

    // An export may be old, so importing it does not end the wait.
    home.ok(&["db", "export", "--node", "h0", "--out", "export"]);
    fs::remove_dir_all(data_dir(&home, "h0")).unwrap();
    let own = init_node(&home, "h0", &[]);
    home.ok(&["db", "import", "--node", "h0", "export"]);
    assert!(!data_dir(&home, "h0").join("local-retention").exists(), "the import is kept whole");
    Node::run(&home, "h0", &own.api, &[]).until_logged("started empty");

    fs::remove_dir_all(data_dir(&home, "h0")).unwrap();
    let own = init_node(&home, "h0", &[]);
    Node::run(&home, "h0", &own.api, &["--wait-if-empty", "false"]).until_epoch(1);
}

#[test]
fn damage_is_reported_and_costs_nothing_that_a_peer_has() {
    let manifest = slow_subnet(1, 2);
    let home = home(&manifest);
    let source = init_node(&home, "h3", &["--archive", "true"]);
    let own = init_node(&home, "h4", &["--archive", "true", "--bootnode", &source.bootnode]);
    for name in ["h3", "h4"] {
        generate_epochs(&data_dir(&home, name), &manifest, 1, HISTORY);
    }
    let node = Node::run(&home, "h4", &own.api, &[]);
    node.until_epoch(LAST);

    let dir = data_dir(&home, "h4");
    let intact = fs::read(dir.join("certificates-00000001.log")).unwrap();
    for name in ["certificates-00000000.log", "results/00000000000000000001.log"] {
        let mut bytes = fs::read(dir.join(name)).unwrap();
        bytes[8_000..12_000].fill(0);
        fs::write(dir.join(name), bytes).unwrap();
    }
    node.until("the notice", |node| notice(node, "damaged").is_some());
    drop(node);

    home.fails_with(&["backup", "--node", "h4", "--out", "damaged"], "damaged");
    assert_eq!(
        home.json(&["restore", "damaged", "--node", "copy", "--wait-for-peer"])["epoch"],
        LAST
    );
    home.ok(&["recover", "--node", "h4"]);
    assert_eq!(fs::read(dir.join("certificates-00000001.log")).unwrap(), intact);
    assert!(!home.ok(&["db", "info", "--node", "h4"]).contains("all with items"));
    assert!(home.run(&["db", "verify", "--node", "h4"]).err.contains("A repair removed"));
    let backup = home.json(&["backup", "--node", "h4", "--out", "repaired"]);
    assert_eq!(backup["damage"], serde_json::json!([]));

    let node = Node::run(&home, "h4", &own.api, &[]);
    node.until("the notice", |node| notice(node, "history_gaps").is_some());
    for from in 1..=64 {
        let page = node.get(&format!("/v1/epochs?from={from}&limit=1")).unwrap();
        assert!(page[0]["epoch"].as_u64() >= Some(from), "paging ends at lost epoch {from}");
    }

    let peer = Node::run(&home, "h3", &source.api, &[]);
    node.until("a whole history", |node| notice(node, "history_gaps").is_none());
    let statement = |api: &str| home.json(&["earnings", "--from", "genesis", "--api", api]);
    assert_eq!(statement(&own.api)["rows"], statement(&source.api)["rows"]);
    drop((node, peer));
    assert_eq!(home.json(&["db", "verify", "--node", "h4"])["epochs_with_items"], LAST);
}

#[test]
fn an_archive_that_joins_from_a_snapshot_proves_payouts_from_genesis() {
    let manifest = slow_subnet(1, 2);
    let home = home(&manifest);
    let source = init_node(&home, "h3", &[]);
    generate_epochs(&data_dir(&home, "h3"), &manifest, 1, HISTORY);
    let peer = Node::run(&home, "h3", &source.api, &[]);
    peer.until_epoch(LAST);

    let checkpoint = format!("64:{}", peer.cut(64).unwrap());
    let flags = ["--archive", "true", "--bootnode", &source.bootnode, "--checkpoint", &checkpoint];
    let own = init_node(&home, "h4", &flags);
    let node = Node::run(&home, "h4", &own.api, &[]);
    node.until("the first epoch", |node| node.cut(1).is_some());
    node.until("a whole history", |node| notice(node, "history_gaps").is_none());
    drop(peer);

    home.file("proof.json", &home.ok(&["epoch", "prove", "64", "h1", "--api", &own.api]), 0o644);
    home.ok(&["verify", "proof.json", "--genesis", "s.toml"]);
}
