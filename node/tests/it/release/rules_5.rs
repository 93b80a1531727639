//! Tests that data introduced by release ad3de44f is still read and used: `rules = 5`, the
//! leaderboard's files, payout notes, and a referee's settings and book.

use std::fs;

use ganglion_chain::prize::Book;
use ganglion_runtime::prizes::RefereeSettings;
use ganglion_subnet::queue::Accounts;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::support::release::{
    Files, Release, SEVENTH, assert_none, assert_recorded_answers, bootnode, differences,
    eventually, open_prize, rules, start, test_since,
};

test_since!(SEVENTH:
    the_leaderboard_keeps_its_history,
    a_miner_keeps_its_own_scores,
    the_scorer_records_of_each_track_keep_their_bars,
    a_prize_its_notes_and_its_trial_give_the_recorded_answers,
    a_referee_keeps_its_settings_sums_claims_and_transaction,
    a_backup_restores_a_referee_without_its_key,
);

#[test]
fn every_subnet_has_rules_5_and_the_successor_has_them_from_a_revision() {
    for subnet in ["files", "competition", "jump", "move", "tracks", "repair", "prize"] {
        assert_eq!(rules(&unpack(SEVENTH, subnet), "subnet.toml"), 5, "{subnet}");
    }
    assert_eq!(rules(&unpack(SEVENTH, "launch"), "number/subnet.toml"), 5);

    let files = unpack(SEVENTH, "successor");
    assert_eq!([rules(&files, "subnet.toml"), rules(&files, "successor.toml")], [1, 5]);
}

fn unpack(release: Release, subnet: &str) -> Files {
    Files::of(&release.fixture(&format!("{subnet}.tar.gz")))
}

/// Reads a file as today's type, and checks that writing it again would lose nothing. Returns the
/// file's content. Reading alone proves little, because a renamed field may have a default.
#[track_caller]
fn assert_round_trip<T: Serialize + DeserializeOwned>(files: &Files, path: &str) -> Value {
    let read: T = serde_json::from_slice(&fs::read(files.home.path(path)).unwrap()).unwrap();
    // `to_value` would refuse an amount above `u64::MAX`.
    let written: Value = serde_json::to_string(&read).unwrap().parse().unwrap();

    let stored = files.read(path);
    assert_none(&differences(path, &stored, &written));
    stored
}

/// A node replaces a file of reports that it cannot read with an empty one, without a warning. So
/// this compares its answers with what the release stored.
fn the_leaderboard_keeps_its_history(release: Release) {
    let files = Files::unpack(release);
    let history = files.read("home/nodes/v/reports/history.json");
    let point = |stored: &Value| -> Value {
        let names = ["epoch", "score_ppm", "hotkey", "task_version"];
        names.map(|name| (name, stored[name].clone())).into_iter().collect()
    };
    let mut points: Vec<Value> = history["0"].as_array().unwrap().iter().map(point).collect();
    // The last point's span is still open, so a new point may replace it.
    points.pop();
    assert!(points.len() > 16, "{history}");

    let node = start(&files, &[]);
    let expected = json!({"ranking": {"history": points}});
    eventually(|| differences("", &expected, &node.get("/v1/competition").unwrap_or_default()));
}

fn a_miner_keeps_its_own_scores(release: Release) {
    let files = unpack(release, "tracks");
    let stored = files.read("home/nodes/b/reports/own-scores.json");
    let row = |(epoch, score): (&String, &Value)| json!({"epoch": epoch.parse::<u64>().unwrap(), "score": score});
    let expected: Vec<Value> = stored.as_object().unwrap().iter().map(row).collect();
    assert!(expected.len() > 8, "{stored}");

    let (miner, _) = bootnode(&files, "b", "b");
    let expected = json!({"score_history": expected});
    eventually(|| differences("", &expected, &miner.get("/v1/rounds").unwrap_or_default()));
}

fn the_scorer_records_of_each_track_keep_their_bars(release: Release) {
    let files = unpack(release, "tracks");
    let last_epoch = release.recorded("tracks.json")["epoch"].as_u64();
    for name in ["scorer-records.json", "scorer-records/1.json"] {
        let bytes = fs::read(files.home.path(&format!("home/nodes/v/{name}"))).unwrap();
        let stored = json!(serde_json::from_slice::<Accounts>(&bytes).unwrap());
        let mut miners = stored["miners"].as_object().unwrap().values();
        assert!(miners.any(|miner| miner["bar"]["until"].as_u64() > last_epoch), "{stored}");
    }
}

/// The leader has deleted its record `payee`, so its note can come only from `prizes/notes.txt`.
fn a_prize_its_notes_and_its_trial_give_the_recorded_answers(release: Release) {
    let (files, facts, _chain) = open_prize(release);
    let (node, _) = bootnode(&files, "v", "v");
    assert_recorded_answers(&node, &facts);

    assert_eq!(facts["routes"]["/v1/payees"]["notes"].as_array().unwrap().len(), 2);
    assert_eq!(node.text("/v1/records").unwrap().matches("\"payee\"").count(), 1);
}

fn a_referee_keeps_its_settings_sums_claims_and_transaction(release: Release) {
    let files = unpack(release, "prize");
    let facts = release.recorded("prize.json");
    let prize = facts["routes"]["/v1/prizes"]["prizes"][0]["address"].as_str().unwrap();

    for name in ["v", "w"] {
        let dir = format!("home/nodes/{name}/prizes");
        let settings = assert_round_trip::<RefereeSettings>(&files, &format!("{dir}/referee.json"));
        assert!(settings["accepted"][prize]["budget"].is_number(), "{settings}");

        let book = assert_round_trip::<Book>(&files, &format!("{dir}/book.json"));
        let sums = &book["prizes"][prize];
        assert_eq!(sums["shares"].as_object().unwrap().len(), 1, "{book}");
        assert!(sums["claims"][0]["waits_for"].is_array(), "{book}");
    }

    let book = assert_round_trip::<Book>(&files, "book-in-flight.json");
    assert_eq!(book["flight"]["prize"], prize);
}

fn a_backup_restores_a_referee_without_its_key(release: Release) {
    let (files, _, _chain) = open_prize(release);
    // With a peer that answers, the command does not wait for the recorded ones.
    let (_peer, address) = bootnode(&files, "w", "w");
    let args = ["restore", "v.backup", "--node", "copy", "--yes"];
    let output = files.home.run_with(&args, &[("GANGLION_BOOTNODES", &address)], "");
    assert_eq!(output.code, 0, "{output:?}");

    let path = |node: &str, name: &str| files.home.path(&format!("home/nodes/{node}/{name}"));
    for name in ["prizes/book.json", "prizes/notes.txt", "reports/history.json"] {
        let [restored, original] = ["copy", "v"].map(|node| fs::read(path(node, name)).unwrap());
        assert_eq!(restored, original, "{name}");
    }
    assert!(RefereeSettings::read(&path("copy", "")).unwrap().is_some());
    assert!(!path("copy", "prizes/referee.key").exists());
}
