//! Joining from a snapshot, with real processes.

use serde_json::Value;

use crate::support::process::{Node, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn new_node_joins_from_peer_and_file_snapshots() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    home.ok(&["keys", "new", "--role", "hotkey", "--name", "o", "--no-password"]);
    let (listen, api) = Node::init(&home, "v", "v", &["--snapshot-every", "3"]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "v"));
    let validator = Node::run(&home, "v", &api, &[]);
    validator.until_epoch(5);
    let checkpoint = format!("1:{}", validator.cut(1).unwrap());

    let (_, api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let joiner = Node::run(&home, "m", &api, &["--checkpoint", &checkpoint]);
    joiner.until_epoch(5);
    // A node that starts slowly joins from a later snapshot, and has no earlier certificates.
    let joined = joiner.epoch().unwrap() + 2;
    validator.until_epoch(joined);
    joiner.until_epoch(joined);
    assert_eq!(joiner.cut(joined), validator.cut(joined));
    assert_eq!(joiner.cut(2), None, "the node fetched epochs before the snapshot");
    let (status, body) = joiner.page("/v1/earnings").unwrap();
    let body = body.to_string();
    assert!(status == 410 && body.contains("joined from a snapshot"), "{body}");

    // The node resumes from the snapshot after a restart, even if its tables are deleted.
    drop(joiner);
    let state = home.path("home/nodes/m/state");
    std::fs::remove_dir_all(&state).unwrap();
    std::fs::create_dir(&state).unwrap();
    let joiner = Node::run(&home, "m", &api, &[]);
    validator.until_epoch(joined + 2);
    joiner.until_epoch(joined + 2);
    assert_eq!(joiner.cut(joined + 2), validator.cut(joined + 2));

    let out = home.path("state.snapshot");
    let out = out.to_str().unwrap();
    let exported = home.ok(&["snapshot", "export", "--node", "v", "--out", out, "--json"]);
    let exported: Value = serde_json::from_str(&exported).unwrap();
    let checkpoint = exported["checkpoint"].as_str().unwrap();
    let (_, api) = Node::init(&home, "o", "o", &["--bootnode", &bootnode]);
    let wrong = format!("{}:{}", exported["epoch"], "ab".repeat(32));
    let refused = home.run(&["snapshot", "import", "--node", "o", out, "--checkpoint", &wrong]);
    assert_eq!(refused.code, 1, "{refused:?}");
    home.ok(&["snapshot", "import", "--node", "o", out, "--checkpoint", checkpoint]);
    let observer = Node::run(&home, "o", &api, &[]);
    let last = validator.epoch().unwrap() + 2;
    observer.until_epoch(last);
    assert_eq!(observer.cut(last), validator.cut(last));
    let listed = home.ok(&["snapshot", "list", "--node", "o", "--json"]);
    assert!(listed.contains(checkpoint), "{listed}");
}
