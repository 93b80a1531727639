//! `backup` and `restore`, with a sole validator and a miner as real processes.

use crate::support::process::{Node, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn a_restored_sole_validator_waits_for_a_peer_and_signs_no_epoch_again() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (listen, api) = Node::init(&home, "v", "v", &[]);
    let validator = Node::run(&home, "v", &api, &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "v"));
    let (_, miner_api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let miner = Node::run(&home, "m", &miner_api, &[]);
    home.ok(&["keys", "new", "--name", "stranger", "--no-password"]);
    let (_, stranger_api) = Node::init(&home, "stranger", "stranger", &["--bootnode", &bootnode]);
    let stranger = Node::run(&home, "stranger", &stranger_api, &[]);
    miner.until_epoch(2);
    home.ok(&["backup", "--node", "v", "--out", "v.backup"]);
    // An unregistered observer gets only some of the later epochs.
    let backed_up = validator.epoch().unwrap();
    stranger.until_epoch(backed_up + 1);
    drop(stranger);
    let last = validator.epoch().unwrap() + 2;
    miner.until_epoch(last);
    let cut = miner.cut(last).unwrap();
    drop(validator);

    let found = home.json(&["restore", "v.backup", "--data-dir", "probe"]);
    assert!(found["waits_for_peer"] == true && found["peers"][0].is_string(), "{found}");
    drop(miner);
    let unasked = home.run(&["restore", "v.backup", "--node", "new"]);
    assert!(unasked.code == 2 && unasked.err.contains("forks the subnet"), "{unasked:?}");

    let restored = Node::run(&home, "v", &api, &["--data-dir", "probe"]);
    restored.until_logged("restored from a backup");
    let _stranger = Node::run(&home, "stranger", &stranger_api, &[]);
    restored.until_epoch(backed_up + 1);
    // Without its mark, the node would have signed after two epoch lengths.
    let began = std::time::Instant::now();
    restored.until("four epoch lengths", |_| began.elapsed().as_secs() >= 8);
    assert!(restored.epoch().unwrap() < last);
    // A slow node would not have signed either, so it must also say that it waits.
    let status = restored.get("/v1/status").unwrap();
    assert!(
        status["signing"] == false && status["signing_reason"].to_string().contains("restored"),
        "{status}"
    );
    let miner = Node::run(&home, "m", &miner_api, &[]);
    miner.until_epoch(last + 2);
    assert_eq!(restored.cut(last), Some(cut));
}

#[test]
fn a_moved_node_dials_its_stored_peers() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (listen, api) = Node::init(&home, "v", "v", &[]);
    let validator = Node::run(&home, "v", &api, &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "v"));
    let (_, miner_api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let miner = Node::run(&home, "m", &miner_api, &[]);
    miner.until_epoch(1);
    validator.until("a stored peer record", |_| {
        home.json(&["backup", "--node", "v", "--out", "live", "--force"])["peers"] == 1
    });
    drop(validator);

    home.ok(&["backup", "--node", "v", "--out", "v.backup"]);
    home.ok(&["restore", "v.backup", "--node", "new", "--wait-for-peer"]);
    // Without the bootnodes that `restore` adds, only the stored records lead to the miner.
    std::fs::copy(home.path("home/nodes/v/node.toml"), home.path("home/nodes/new/node.toml"))
        .unwrap();
    let listen = format!("/ip4/127.0.0.1/tcp/{}", crate::support::process::free_port());
    let last = miner.epoch().unwrap();
    let _moved = Node::run(&home, "new", &api, &["--listen", &listen]);
    miner.until_epoch(last + 2);
}
