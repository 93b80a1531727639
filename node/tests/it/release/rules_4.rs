//! Tests that data introduced by release df9ba83b is still read and used: `rules = 4`, tracks,
//! scorer records, backfill, checked backups, and the files of a launch.

use std::fs;

use ganglion_subnet::queue::Accounts;
use serde_json::{Value, json};

use crate::support::release::{
    Files, Release, SIXTH, assert_none, assert_recorded_answers, bootnode, differences, follower,
    open, rules, test_since,
};

test_since!(SIXTH:
    a_backup_restores_tracks_and_scorer_records,
    filled_gaps_are_served_without_a_peer,
    a_backup_of_an_archive_or_of_damaged_data_restores_all_that_it_has,
    a_launch_resumes_with_the_same_lines,
);

#[test]
fn every_subnet_has_rules_4_and_the_successor_has_them_from_a_revision() {
    let files = |subnet| Files::of(&SIXTH.fixture(&format!("{subnet}.tar.gz")));
    for subnet in ["files", "competition", "jump", "move", "tracks", "repair"] {
        assert_eq!(rules(&files(subnet), "subnet.toml"), 4, "{subnet}");
    }
    assert_eq!(rules(&files("launch"), "number/subnet.toml"), 4);

    let files = files("successor");
    assert_eq!([rules(&files, "subnet.toml"), rules(&files, "successor.toml")], [1, 4]);
}

/// Restores a backup as the node `copy-NAME`, and returns its epoch and the warnings. With a peer
/// that answers, the command does not wait for the recorded ones.
fn restore(files: &Files, name: &str, peer: &str) -> (Value, String) {
    let line = format!("restore {name}.backup --node copy-{name} --yes --json");
    let args: Vec<&str> = line.split(' ').collect();
    let output = files.home.run_with(&args, &[("GANGLION_BOOTNODES", peer)], "");
    assert_eq!(output.code, 0, "{output:?}");
    (output.out.parse::<Value>().unwrap()["epoch"].take(), output.err)
}

fn a_backup_restores_tracks_and_scorer_records(release: Release) {
    let (files, facts) = open(release, "tracks");
    let (miner, peer) = bootnode(&files, "b", "b");
    assert_eq!(restore(&files, "v", &peer).0, facts["epoch"]);
    drop(miner);

    let stored = fs::read(files.home.path("home/nodes/copy-v/scorer-records/1.json")).unwrap();
    let accounts = json!(serde_json::from_slice::<Accounts>(&stored).unwrap());
    for (uid, record) in facts["records"]["miners"].as_object().unwrap() {
        assert_none(&differences("bar", &record["bar"], &accounts["miners"][uid]["bar"]));
    }
    assert_recorded_answers(&bootnode(&files, "copy-v", "v").0, &facts);
}

fn filled_gaps_are_served_without_a_peer(release: Release) {
    let (files, facts) = open(release, "repair");
    for name in ["archive", "idle"] {
        assert!(files.home.ok(&["recover", "--node", name]).contains("Nothing is wrong"));
        assert_recorded_answers(&follower(&files, name, &[]), &facts);
    }
}

fn a_backup_of_an_archive_or_of_damaged_data_restores_all_that_it_has(release: Release) {
    let files = Files::of(&release.fixture("repair.tar.gz"));
    let (_validator, peer) = bootnode(&files, "v", "v");
    for (name, last, kept) in [("archive", 12, 12), ("damaged", 11, 10)] {
        let (epoch, warnings) = restore(&files, name, &peer);
        assert_eq!(epoch, last);
        assert_eq!(warnings.contains("made of damaged data"), name == "damaged", "{warnings}");
        assert_eq!(files.json(&format!("db verify --node copy-{name}"))["epochs"], kept);
    }
}

fn a_launch_resumes_with_the_same_lines(release: Release) {
    let (files, facts) = open(release, "launch");
    // These copies have the founders' keys too.
    for name in ["v", "w"] {
        fs::remove_dir_all(files.home.path(&format!("home/nodes/unstarted-{name}"))).unwrap();
    }
    let [founder, invitation] = ["founder", "invitation"].map(|line| facts[line].as_str().unwrap());

    let launched = files.json(&format!("launch {founder} --project number --node v --no-run"));
    assert_eq!(launched["invitation"], invitation);
    files.json(&format!("founder {invitation} --node w --no-run"));
    assert_eq!(files.json("founder --hotkey w --coldkey d")["line"], founder);

    // The template of each release names the newest rules that it had.
    let version = rules(&files, "number/subnet.toml");
    let new = "subnet new --name x --public --testnet created/testnet.toml --out -";
    let manifest = files.home.ok(&new.split(' ').collect::<Vec<_>>());
    assert!(manifest.contains(&format!("\nrules = {version}")), "{manifest}");
}
