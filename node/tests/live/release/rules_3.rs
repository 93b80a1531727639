//! A pruned log, a backup and slashing-protection data with its agreement log all continue.

use serde_json::Value;

use crate::support::process::{free_port, peer_of};
use crate::support::release::pruned::{assert_milestones_and_eras, restored, serving};
use crate::support::release::{
    FIFTH, Files, Release, assert_recorded_answers, follower, open, test_since,
};

test_since!(FIFTH:
    a_log_of_format_4_continues,
    a_signing_history_continues_its_open_epoch_in_an_empty_directory,
    a_signing_history_continues_its_open_epoch_in_a_restored_directory,
);

fn assert_continues(release: Release, files: &Files, name: &str) {
    let node = serving(files, name);
    node.until_epoch(release.last_epoch + 1);
    let next = node.get(&format!("/v1/epochs/{}/cut", release.last_epoch + 1)).unwrap();
    assert_eq!(next["prev"], node.cut(release.last_epoch).unwrap());

    drop(node);
    assert_milestones_and_eras(release, files, name);
}

fn a_log_of_format_4_continues(release: Release) {
    assert_continues(release, &Files::unpack(release), "v");
}

#[test]
fn a_restored_backup_continues() {
    assert_continues(FIFTH, &restored(FIFTH), "restored");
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

fn a_signing_history_continues_its_open_epoch_in_an_empty_directory(release: Release) {
    let (files, facts) = open(release, "move");
    files.home.ok(&["init", "--node", "empty", "--hotkey", "v", "--manifest", "subnet.toml"]);
    assert_move_closes_the_epoch(&files, &facts, "empty");
}

fn a_signing_history_continues_its_open_epoch_in_a_restored_directory(release: Release) {
    let (files, facts) = open(release, "move");
    assert_move_closes_the_epoch(&files, &facts, "restored");
}
