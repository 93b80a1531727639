//! Tests that data introduced by release 244c934f is still read and used: `rules = 2`, private
//! submissions, and the files of nodes that returned from a long absence.

use std::fs;

use serde_json::{Value, json};

use super::extensions::{assert_recorded_answers, open};
use super::features::start;
use super::{FIFTH, FOURTH, Files, Release};
use crate::process::{Node, free_port, peer_of};

/// Makes a test for each release since 244c934f out of functions that take a [`Release`].
macro_rules! test_since_fourth {
    ($($name:ident),+ $(,)?) => {$(
        mod $name {
            #[test]
            fn release_244c934f() {
                super::$name(super::FOURTH);
            }

            #[test]
            fn release_db92085a() {
                super::$name(super::FIFTH);
            }
        }
    )+};
}

test_since_fourth!(
    a_private_submission_is_served_only_with_the_token,
    a_log_of_format_3_serves_both_sides_of_its_gap_and_continues,
    lost_tables_are_rebuilt_after_a_jump_and_a_withdrawn_revision,
    a_node_that_could_not_jump_still_asks_for_a_checkpoint,
);

/// Starts a node other than the validator.
pub(super) fn follower(files: &Files, name: &str, more: &[&str]) -> Node {
    let api = format!("127.0.0.1:{}", free_port());
    let node = Node::run(&files.home, name, &api, &[&["--api", &api], more].concat());
    node.until("the API", |node| node.epoch().is_some());
    node
}

fn has_notice(node: &Node, code: &str) -> bool {
    let status = node.get("/v1/status").unwrap_or_default();
    status["notices"].as_array().into_iter().flatten().any(|notice| notice["code"] == code)
}

pub(super) fn rules(files: &Files, manifest: &str) -> Value {
    files.home.json(&["subnet", "show", manifest])["rules"].clone()
}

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

fn a_log_of_format_3_serves_both_sides_of_its_gap_and_continues(release: Release) {
    let (files, facts) = open(release, "jump");
    // Bytes 8 to 16 of a segment are its format and the number of jumps.
    let segment = fs::read(files.home.path("home/nodes/idle/certificates-00000001.log")).unwrap();
    assert_eq!(segment[8..16], [0, 0, 0, 3, 0, 0, 0, 1]);
    let info = files.home.json(&["db", "info", "--node", "idle"]);
    assert_eq!(info["epochs"]["skipped"], json!([facts["skipped"]]));
    assert!(files.home.ok(&["recover", "--node", "idle"]).contains("Nothing is wrong"));

    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let bootnode = format!("{listen}/p2p/{}", peer_of(&files.home, "v"));
    let node = follower(&files, "idle", &["--bootnode", &bootnode]);
    // The notice expires as soon as the validator certifies an epoch with today's time.
    node.until("the notice", |node| has_notice(node, "jumped"));
    assert_recorded_answers(&node, &facts);
    let [first, last] = ["first", "last"].map(|end| facts["skipped"][end].as_u64().unwrap());
    assert_eq!(node.page(&format!("/v1/epochs/{first}")).unwrap().0, 410);

    let validator = start(&files, &["--listen", &listen]);
    let next = facts["epoch"].as_u64().unwrap() + 3;
    node.until_epoch(next);
    validator.until_epoch(next);
    for epoch in [first - 1, last + 1, next] {
        assert_eq!(node.cut(epoch).expect("a cut"), validator.cut(epoch).expect("a cut"));
    }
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
