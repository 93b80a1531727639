//! A node returns after its only peer has pruned the epochs that it missed.

use ganglion_types::Manifest;
use serde_json::{Value, json};

use crate::support::epoch_generator::{HistoryOptions, generate_epochs};
use crate::support::idle_subnet::{NodeAddresses, data_dir, home, init_node, slow_subnet};
use crate::support::process::Node;
use crate::support::run::Ganglion;

const LEFT: u64 = 5;
const SNAPSHOT: u64 = 64;
const LAST: u64 = 85;

/// Starts the peer `h0`, which has items only after the snapshot, and creates the stopped validator
/// `h1`.
fn subnet(flags: &[&str]) -> (Ganglion, Manifest, Node, NodeAddresses) {
    let mut manifest = slow_subnet(2, 2);
    manifest.hyperparameters.unbonding_epochs = 16;
    let home = home(&manifest);
    let history = HistoryOptions { epochs: LAST, snapshot_every: SNAPSHOT, archive: false };
    let peer = init_node(&home, "h0", &[]);
    generate_epochs(&data_dir(&home, "h0"), &manifest, 2, history);
    let absent = init_node(&home, "h1", &[&["--bootnode", &peer.bootnode], flags].concat());
    generate_epochs(
        &data_dir(&home, "h1"),
        &manifest,
        2,
        HistoryOptions { epochs: LEFT, ..history },
    );
    let peer = Node::run(&home, "h0", &peer.api, &[]);
    peer.until_epoch(LAST);
    (home, manifest, peer, absent)
}

pub(crate) fn notice(node: &Node, code: &str) -> Option<String> {
    let status = node.get("/v1/status")?;
    let found = status["notices"].as_array()?.iter().find(|notice| notice["code"] == code)?;
    found["text"].as_str().map(str::to_owned)
}

fn epochs(list: &Value) -> Vec<u64> {
    list.as_array().unwrap().iter().map(|entry| entry["epoch"].as_u64().unwrap()).collect()
}

/// Asserts that earnings statements on either side of the gap equal the peer's, and that those
/// overlapping the gap are rejected.
fn check_statements(node: &Node, peer: &Node) {
    let after = |epoch: u64| {
        peer.get(&format!("/v1/epochs/{epoch}/cut")).unwrap()["time"].as_u64().unwrap() + 1
    };
    let path = |(from, to)| format!("/v1/earnings?from_ms={}&to_ms={}", after(from), after(to));
    for path in [(1, LEFT), (SNAPSHOT, LAST)].map(path) {
        assert_eq!(node.page(&path).unwrap(), (200, peer.page(&path).unwrap().1));
    }
    for path in [(1, LAST), (1, LEFT + 1), (20, 30), (SNAPSHOT - 1, LAST)].map(path) {
        let (status, body) = node.page(&path).unwrap();
        let body = body.to_string();
        assert!(
            status == 410 && body.contains("6 to 64") && body.contains("snapshot sync"),
            "{body}"
        );
    }
}

#[test]
fn node_jumps_to_snapshot_and_serves_both_sides_of_gap() {
    let (home, manifest, peer, absent) = subnet(&[]);
    let node = Node::run(&home, "h1", &absent.api, &[]);
    node.until_epoch(LAST);
    assert_eq!([node.cut(LEFT), node.cut(LAST)], [peer.cut(LEFT), peer.cut(LAST)]);
    let adopted = format!("{SNAPSHOT}:{}", peer.cut(SNAPSHOT).unwrap());
    let names_cut =
        |node: &Node| notice(node, "jumped").is_some_and(|text| text.contains(&adopted));
    node.until("the notice", names_cut);
    node.until("anchors after the gap", |node| node.anchored() == LAST);

    assert_eq!(node.page("/v1/epochs/30").unwrap().0, 410);
    assert_eq!(epochs(&node.get("/v1/epochs?from=4&limit=4").unwrap()), [4, 5, 65, 66]);
    let list = |from| home.ok(&["epoch", "list", "--from", from, "--api", &absent.api]);
    assert!(list("4").contains("left out") && !list("65").contains("left out"));
    let points = node.get("/v1/participants/2/history?from=4&to=66").unwrap();
    assert_eq!(epochs(&points["points"]), [4, 5, 65, 66]);
    assert_eq!(node.get("/v1/history?uids=2").unwrap()["rows"][0]["incentive"][0], Value::Null);
    let account = format!("/v1/accounts/{}", manifest.participants[2].coldkey);
    assert_eq!(node.get(&format!("{account}/earnings")).unwrap()["sources"][0]["from"], 65);
    let page = node.get(&format!("{account}/history")).unwrap();
    assert_eq!([&page["from"], &page["next"]], [65, LEFT]);
    assert_eq!(node.get(&format!("{account}/history?to={LEFT}")).unwrap()["from"], 1);
    assert_eq!(node.page(&format!("{account}/history?to=30")).unwrap().0, 410);
    check_statements(&node, &peer);
    home.ok(&["epoch", "prove", "4", "h2", "--api", &absent.api]);
    let across = home.run(&["epoch", "prove", "70", "h2", "--api", &absent.api]);
    assert!(across.err.contains("snapshot of epoch 64"), "{across:?}");

    drop(node);
    home.ok(&["db", "verify", "--node", "h1"]);
    let info = home.json(&["db", "info", "--node", "h1"]);
    assert_eq!(info["epochs"]["skipped"], json!([{"first": 6, "last": 63}]));
    assert!(home.ok(&["recover", "--node", "h1"]).contains("Nothing is wrong"));
    Node::run(&home, "h1", &absent.api, &[]).until("the notice after a restart", names_cut);
}

#[test]
fn a_node_that_keeps_all_history_waits_for_an_invitation() {
    let (home, _, peer, absent) = subnet(&["--history-epochs", "all"]);
    let node = Node::run(&home, "h1", &absent.api, &[]);
    node.until("the notice", |node| notice(node, "needs_checkpoint").is_some());
    assert_eq!(node.epoch(), Some(LEFT));
    drop(node);
    let recover = home.run(&["recover", "--node", "h1"]);
    assert!(recover.code == 1 && recover.err.contains("fresh invitation"), "{recover:?}");
    let doctor = home.run(&["doctor", "--node", "h1", "--json"]);
    assert!(doctor.code == 1 && doctor.out.contains("needs-checkpoint"), "{doctor:?}");

    let invitation = peer.get("/v1/invitation").unwrap();
    home.ok(&["join", invitation["line"].as_str().unwrap(), "--node", "h1", "--no-run"]);
    let node = Node::run(&home, "h1", &absent.api, &[]);
    node.until_epoch(LAST);
    assert_eq!((node.cut(LEFT), notice(&node, "needs_checkpoint")), (peer.cut(LEFT), None));
}

/// The command restarts only because `node::run` returns, as it does to a program that embeds it.
#[test]
fn a_node_whose_history_contradicts_its_checkpoint_stops_and_joins_the_other() {
    let manifest = slow_subnet(4, 2);
    let home = home(&manifest);
    let history = HistoryOptions { epochs: 8, snapshot_every: 8, archive: false };
    let source = init_node(&home, "h6", &[]);
    let real = generate_epochs(&data_dir(&home, "h6"), &manifest, 4, history).head();
    let checkpoint = format!("8:{}", real.to_hex());
    let own = init_node(&home, "h7", &["--bootnode", &source.bootnode]);
    assert_ne!(generate_epochs(&data_dir(&home, "h7"), &manifest, 3, history).head(), real);

    // Without the checkpoint, the peer would freeze on seeing the second cut.
    let _peer = Node::run(&home, "h6", &source.api, &["--checkpoint", &checkpoint]);
    let node = Node::run(&home, "h7", &own.api, &["--checkpoint", &checkpoint]);
    node.until("the checkpoint's cut", |node| node.cut(8) == Some(real.to_hex()));
}
