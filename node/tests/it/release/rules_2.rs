//! Tests that data introduced by release 244c934f is still read and used: `rules = 2`, private
//! submissions, and the files of nodes that returned from a long absence.

use std::fs;

use crate::support::release::{
    FOURTH, Files, Release, assert_recorded_answers, follower, has_notice, open, rules, start,
    test_since,
};

test_since!(FOURTH:
    a_private_submission_is_served_only_with_the_token,
    lost_tables_are_rebuilt_after_a_jump_and_a_withdrawn_revision,
    a_node_that_could_not_jump_still_asks_for_a_checkpoint,
);

#[test]
fn every_subnet_has_rules_2_and_the_successor_has_them_from_a_revision() {
    for subnet in ["files", "competition", "jump"] {
        let files = Files::of(&FOURTH.fixture(&format!("{subnet}.tar.gz")));
        assert_eq!(rules(&files, "subnet.toml"), 2, "{subnet}");
    }
    let files = Files::of(&FOURTH.fixture("successor.tar.gz"));
    assert_eq!([rules(&files, "subnet.toml"), rules(&files, "successor.toml")], [1, 2]);
}

fn a_private_submission_is_served_only_with_the_token(release: Release) {
    let files = Files::of(&release.fixture("competition.tar.gz"));
    let node = start(&files, &[]);
    let leader = node.get("/v1/competition").unwrap()["leader"].clone();
    assert_eq!(leader["private"], true, "{leader}");
    for route in ["index", "parts/0"] {
        let (status, body) =
            node.answer(&format!("/v1/submissions/{}/{route}", leader["uid"])).unwrap();
        assert_eq!(status, 403, "{route}: {body}");
    }
    let output = files.run("submission download leader --output got --node v");
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(fs::read(files.home.path("got/submission")).unwrap(), b"0.75");
}

fn lost_tables_are_rebuilt_after_a_jump_and_a_withdrawn_revision(release: Release) {
    let (files, facts) = open(release, "jump");
    fs::remove_dir_all(files.home.path("home/nodes/idle/state")).unwrap();
    let node = follower(&files, "idle", &[]);
    node.until_epoch(facts["epoch"].as_u64().unwrap());
    assert_recorded_answers(&node, &facts);
}

fn a_node_that_could_not_jump_still_asks_for_a_checkpoint(release: Release) {
    let files = Files::of(&release.fixture("jump.tar.gz"));
    let output = files.run("recover --node waiting --dry-run");
    assert!(output.code == 1 && output.err.contains("needs-checkpoint"), "{output:?}");
    // Without a peer, the node can know this only from `jump.json`.
    follower(&files, "waiting", &[]).until("the notice", |n| has_notice(n, "needs_checkpoint"));
}
