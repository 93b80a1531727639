//! A node that used snapshot sync continues with its validator.

use std::fs;

use serde_json::json;

use crate::support::process::{free_port, peer_of};
use crate::support::release::{
    Release, assert_recorded_answers, follower, has_notice, open, start, test_since,
};

test_since!(FOURTH:
    a_log_of_format_3_serves_both_sides_of_its_gap_and_continues,
);

fn a_log_of_format_3_serves_both_sides_of_its_gap_and_continues(release: Release) {
    let (files, facts) = open(release, "jump");
    // Bytes 8 to 16 of a segment are its format and the number of snapshot syncs.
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
