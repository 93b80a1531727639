//! Tests that data introduced by release aa083e49 is still read and used, as that release and
//! later ones wrote it.

use std::fs;

use serde_json::Value;

use super::compare::differences;
use super::features::start;
use super::running::eventually;
use super::{FIFTH, FOURTH, Files, Release, THIRD, assert_none};
use crate::process::{Node, free_port, peer_of};

/// Makes a test for each release since aa083e49 out of functions that take a [`Release`].
macro_rules! test_since_third {
    ($($name:ident),+ $(,)?) => {$(
        mod $name {
            #[test]
            fn release_aa083e49() {
                super::$name(super::THIRD);
            }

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

test_since_third!(
    results_files_serve_the_epochs_whose_items_are_pruned,
    a_competition_keeps_its_packages_consent_submission_and_invitation,
    a_successor_keeps_its_ledger_and_publishes_its_supplied_weights,
);

/// Unpacks a small subnet, and replays the commands that were recorded for its stopped nodes.
pub(super) fn open(release: Release, subnet: &str) -> (Files, Value) {
    let files = Files::of(&release.fixture(&format!("{subnet}.tar.gz")));
    let facts = release.recorded(&format!("{subnet}.json"));
    for step in facts["stopped"].as_array().unwrap() {
        assert_none(&files.differences(step));
    }
    (files, facts)
}

pub(super) fn assert_recorded_answers(node: &Node, facts: &Value) {
    for (route, recorded) in facts["routes"].as_object().unwrap() {
        eventually(|| differences(route, recorded, &node.get(route).unwrap_or_default()));
    }
}

/// Waits for weights on `uid` that today's node has both committed to and revealed.
fn until_weighed(node: &Node, facts: &Value, uid: u64) {
    let first = facts["epoch"].as_u64().unwrap() + 3;
    node.until_epoch(first);
    node.until("new weights", |node| {
        let epoch = node.get(&format!("/v1/epochs/{}", node.epoch().unwrap_or(first)));
        let epoch = epoch.unwrap_or_default();
        let mut weights = epoch["weights"][0]["weights"].as_array().into_iter().flatten();
        epoch["item_kinds"]["weight_reveal"] == 1 && weights.any(|pair| pair[0] == uid)
    });
}

fn results_files_serve_the_epochs_whose_items_are_pruned(release: Release) {
    let files = Files::unpack(release);
    let node = start(&files, &[]);
    assert_eq!(node.get("/v1/node").unwrap()["items_from"], 321);
    assert_eq!(node.page("/v1/epochs/1").unwrap().0, 410);
    // Since db92085a, the first segment of the log is pruned too.
    let first_cut = if release.commit == FIFTH.commit { 65 } else { 1 };
    assert!(node.cut(first_cut).is_some());
    // The emission halved after epoch 200.
    for (epoch, units) in [(200, 100_u64), (201, 50)] {
        let payouts = node.get(&format!("/v1/epochs/{epoch}/payouts")).unwrap();
        assert_eq!(payouts["emitted_rao"], units * 1_000_000_000);
        assert!(payouts["burned_pay_rao"].as_u64() > Some(0), "{payouts}");
    }
    // Check that nothing was quarantined: an automatic rebuild would mask tables that no longer
    // open.
    for entry in fs::read_dir(files.home.path("home/nodes/v")).unwrap() {
        let name = entry.unwrap().file_name();
        assert!(!name.to_string_lossy().contains("corrupt"), "{name:?}");
    }
}

fn a_competition_keeps_its_packages_consent_submission_and_invitation(release: Release) {
    let (files, facts) = open(release, "competition");
    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    // The validator runs without peers, so it can score only from its own stored files.
    let validator = start(&files, &["--listen", &listen]);
    assert_recorded_answers(&validator, &facts);
    let leader = facts["routes"]["/v1/competition"]["leader"]["uid"].as_u64().unwrap();
    until_weighed(&validator, &facts, leader);
    let output = files.run(&format!("submission download {leader} --output got --node v"));
    assert_eq!(output.code, 0, "{output:?}");
    assert_eq!(fs::read(files.home.path("got/submission")).unwrap(), b"0.75");

    let line = facts["invitation"].as_str().unwrap();
    let address = line.split(',').nth(1).unwrap();
    let output = files.run(&format!("subnet invite --address {address} --node v"));
    assert!(output.out.contains(line), "{output:?}");
    files.home.ok(&["join", line, "--node", "m", "--no-run"]);

    let api = format!("127.0.0.1:{}", free_port());
    let bootnode = format!("{listen}/p2p/{}", peer_of(&files.home, "v"));
    let miner = Node::run(&files.home, "m", &api, &["--api", &api, "--bootnode", &bootnode]);
    let epoch = validator.epoch().unwrap();
    miner.until_epoch(epoch);
    assert_eq!(miner.cut(epoch).unwrap(), validator.cut(epoch).unwrap());
    assert_eq!(miner.get("/v1/status").unwrap()["uid"], leader);
}

fn a_successor_keeps_its_ledger_and_publishes_its_supplied_weights(release: Release) {
    let (files, facts) = open(release, "successor");
    // `relaunched.json` overrides `--manifest`, which names the parent's manifest here.
    let node = start(&files, &["--manifest", "subnet.toml"]);
    assert_recorded_answers(&node, &facts);
    until_weighed(&node, &facts, 1);
}
