//! Tests that data introduced by release db92085a is still read and used: `rules = 3`, a pruned
//! certificate log, eras, milestones, backups, and slashing-protection data with its agreement log.
//!
//! The recorded commands of the module `stored` write and verify its backward proofs.

use std::fs;

use crate::support::release::pruned::{assert_milestones_and_eras, restored, serving};
use crate::support::release::{FIFTH, Files, Release, follower, open, rules, test_since};

test_since!(FIFTH:
    a_log_of_format_4_keeps_its_milestones_and_eras,
    a_restored_validator_still_waits_for_a_peer,
);

#[test]
fn every_subnet_has_rules_3_and_the_successor_has_them_from_a_revision() {
    for subnet in ["files", "competition", "jump", "move"] {
        let files = Files::of(&FIFTH.fixture(&format!("{subnet}.tar.gz")));
        assert_eq!(rules(&files, "subnet.toml"), 3, "{subnet}");
    }

    let files = Files::of(&FIFTH.fixture("successor.tar.gz"));
    assert_eq!([rules(&files, "subnet.toml"), rules(&files, "successor.toml")], [1, 3]);
}

fn a_log_of_format_4_keeps_its_milestones_and_eras(release: Release) {
    let files = Files::unpack(release);
    // Bytes 8 to 12 of a segment are its format.
    let marker = fs::read(files.home.path("home/nodes/v/certificates-00000000.log")).unwrap();
    assert_eq!(marker[8..12], [0, 0, 0, 4]);
    assert!(files.home.ok(&["recover", "--node", "v"]).contains("Nothing is wrong"));

    serving(&files, "v");
    assert_milestones_and_eras(release, &files, "v");
}

#[test]
fn the_backup_restores_the_whole_history() {
    let files = restored(FIFTH);
    serving(&files, "restored");
    assert_milestones_and_eras(FIFTH, &files, "restored");
}

fn a_restored_validator_still_waits_for_a_peer(release: Release) {
    let (files, _) = open(release, "move");
    follower(&files, "restored", &[]).until("the reason for its wait", |node| {
        let status = node.get("/v1/status").unwrap_or_default();
        status["signing"] == false && status["signing_reason"].to_string().contains("restored")
    });
}
