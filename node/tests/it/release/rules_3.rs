//! Tests that data introduced by release db92085a is still read and used: `rules = 3`, a pruned
//! certificate log, eras, milestones, backups, and a signing history with its agreement log.
//!
//! The recorded commands of the module `stored` write and verify its backward proofs.

use std::fs;

use ganglion_persist::internal::Milestone;
use ganglion_storage::Store;
use ganglion_storage::internal::{era_file, milestone_file};
use ganglion_types::proto;
use prost::Message as _;
use serde_json::Value;

use super::extensions::{assert_recorded_answers, open};
use super::rules_2::{follower, rules};
use super::{FIFTH, Files, assert_none};
use crate::process::{free_port, peer_of};

const ERA_EPOCHS: u64 = 32;
/// The first epoch that the validator's log still has.
const FIRST_CUT: u64 = 65;

#[test]
fn every_subnet_has_rules_3_and_the_successor_has_them_from_a_revision() {
    for subnet in ["files", "competition", "jump", "move"] {
        let files = Files::of(&FIFTH.fixture(&format!("{subnet}.tar.gz")));
        assert_eq!(rules(&files, "subnet.toml"), 3, "{subnet}");
    }

    let files = Files::of(&FIFTH.fixture("successor.tar.gz"));
    assert_eq!([rules(&files, "subnet.toml"), rules(&files, "successor.toml")], [1, 3]);
}

/// Checks that a stopped node has all that remains of the pruned epochs.
fn assert_milestones_and_eras(files: &Files, name: &str) {
    let manifest = ganglion::manifest::load(&files.home.path("subnet.toml")).unwrap();
    let dir = files.home.path(&format!("home/nodes/{name}"));
    let (store, _) = Store::open(&dir, *manifest.subnet_id().as_bytes()).unwrap();

    for epoch in [0, 256] {
        let record = milestone_file(store.reader()).get(epoch).unwrap().expect("a milestone");
        let cuts = proto::Cuts::decode(record.as_slice()).unwrap();
        let milestone = Milestone::decode_all(cuts).next().expect("matching cuts");
        assert!(milestone.epoch() == epoch && milestone.is_certified(), "{milestone:?}");
    }

    for era in 0..FIFTH.last_epoch / ERA_EPOCHS {
        assert!(era_file(store.reader()).get(era * ERA_EPOCHS + 1).unwrap().is_some(), "era {era}");
    }
}

/// Checks that a copy of the validator serves its history without a peer, and continues it.
fn assert_serves_and_continues(files: &Files, name: &str) {
    let node = follower(files, name, &[]);
    assert_eq!(node.page(&format!("/v1/epochs/{}/cut", FIRST_CUT - 1)).unwrap().0, 410);
    assert!(node.cut(FIRST_CUT).is_some());

    node.until_epoch(FIFTH.last_epoch + 1);
    let next = node.get(&format!("/v1/epochs/{}/cut", FIFTH.last_epoch + 1)).unwrap();
    assert_eq!(next["prev"], node.cut(FIFTH.last_epoch).unwrap());
}

#[test]
fn a_log_of_format_4_keeps_its_milestones_and_eras_and_continues() {
    let files = Files::unpack(FIFTH);
    // Bytes 8 to 12 of a segment are its format.
    let marker = fs::read(files.home.path("home/nodes/v/certificates-00000000.log")).unwrap();
    assert_eq!(marker[8..12], [0, 0, 0, 4]);
    assert!(files.home.ok(&["recover", "--node", "v"]).contains("Nothing is wrong"));

    assert_serves_and_continues(&files, "v");
    assert_milestones_and_eras(&files, "v");
}

#[test]
fn the_backup_restores_the_whole_history_and_continues() {
    let files = Files::unpack(FIFTH);
    fs::remove_dir_all(files.home.path("home/nodes")).unwrap();
    for step in FIFTH.steps("backup") {
        assert_none(&files.differences(&step));
    }

    assert_serves_and_continues(&files, "restored");
    assert_milestones_and_eras(&files, "restored");
}

#[test]
fn a_restored_validator_still_waits_for_a_peer() {
    let files = Files::of(&FIFTH.fixture("move.tar.gz"));
    follower(&files, "restored", &[]).until("the reason for its wait", |node| {
        let status = node.get("/v1/status").unwrap_or_default();
        status["signing"] == false && status["signing_reason"].to_string().contains("restored")
    });
}

/// Imports the history of `v` into the node `name`. The open epoch needs every validator, so it
/// closes only if that node reads its votes from the imported agreement log.
fn assert_move_closes_the_epoch(files: &Files, facts: &Value, name: &str) {
    let open_epoch = facts["epoch"].as_u64().unwrap() + 1;
    let imported = files.home.json(&["keys", "history", "import", "--node", name, "v.history"]);
    assert_eq!(imported["epoch"], open_epoch);

    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let bootnode = format!("{listen}/p2p/{}", peer_of(&files.home, "v"));
    let moved = follower(files, name, &["--listen", &listen]);
    let peers = ["w", "x"].map(|peer| follower(files, peer, &["--bootnode", &bootnode]));

    moved.until_epoch(open_epoch);
    assert_recorded_answers(&moved, facts);
    for peer in &peers {
        peer.until_epoch(open_epoch);
        assert_eq!(peer.cut(open_epoch).expect("a cut"), moved.cut(open_epoch).expect("a cut"));
    }
}

#[test]
fn a_signing_history_continues_its_open_epoch_in_an_empty_directory() {
    let (files, facts) = open(FIFTH, "move");
    files.home.ok(&["init", "--node", "empty", "--hotkey", "v", "--manifest", "subnet.toml"]);
    assert_move_closes_the_epoch(&files, &facts, "empty");
}

#[test]
fn a_signing_history_continues_its_open_epoch_in_a_restored_directory() {
    let (files, facts) = open(FIFTH, "move");
    assert_move_closes_the_epoch(&files, &facts, "restored");
}
