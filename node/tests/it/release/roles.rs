//! Tests that data introduced by release 0f056c8d is still read and used: the role that a node
//! remembers, and a validator's wait to take over its key.
//!
//! Each node runs without a quorum, so no new epoch changes what it has stored.

use std::fs;

use crate::support::release::{Files, Release, follower, test_since};

test_since!(EIGHTH:
    a_validator_remembers_when_its_work_last_counted,
    a_validator_continues_its_wait_for_a_takeover,
);

/// A node that could not read the file would count from its own start.
fn a_validator_remembers_when_its_work_last_counted(release: Release) {
    let files = Files::of(&release.fixture("move.tar.gz"));
    let stored = files.read("home/nodes/w/reports/membership.json");
    assert!(stored["list_ms"].is_u64(), "{stored}");

    follower(&files, "w", &[]).until("the stored time", |node| {
        let status = node.get("/v1/status").unwrap_or_default();
        status["outcomes"]["list_certified_ms"] == stored["list_ms"]
    });
}

/// The file names the epoch in which the wait began, before the node synced. A node that could not
/// read it would begin another wait, and store a later epoch.
fn a_validator_continues_its_wait_for_a_takeover(release: Release) {
    let files = Files::of(&release.fixture("move.tar.gz"));
    let read = || fs::read(files.home.path("home/nodes/takeover/local-takeover")).unwrap();
    let stored = read();

    follower(&files, "takeover", &[]).until("the reason for its wait", |node| {
        let status = node.get("/v1/status").unwrap_or_default();
        status["signing_reason"].to_string().contains("no other node uses it")
    });
    assert_eq!(read(), stored);
}
