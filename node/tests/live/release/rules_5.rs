//! The leaderboard's averages continue, and so does a competition with a prize.

use serde_json::Value;

use crate::support::process::{free_port, peer_of};
use crate::support::release::{Files, Release, bootnode, follower, open_prize, start, test_since};

test_since!(SEVENTH:
    a_validator_adds_new_rounds_to_its_stored_averages,
    the_winner_of_a_trial_under_way_gets_the_prize_from_its_submission,
);

fn a_validator_adds_new_rounds_to_its_stored_averages(release: Release) {
    let files = Files::unpack(release);
    let read_track = || files.read("home/nodes/v/reports/miners.json")["tracks"]["0"].take();
    let stored = read_track();

    let listen = format!("/ip4/127.0.0.1/tcp/{}", free_port());
    let address = format!("{listen}/p2p/{}", peer_of(&files.home, "v"));
    let validator = start(&files, &["--listen", &listen, "--worker", "digits-scorer"]);
    let _miner = follower(&files, "m", &["--bootnode", &address, "--worker", "digits-centroid"]);

    // The miner has uid 2.
    let number = |track: &Value, name: &str| track["miners"]["2"][name].as_u64();
    validator.until("a new round in the averages", |_| {
        number(&read_track(), "last_epoch") > number(&stored, "last_epoch")
    });

    // A node that could not read the file would have started again, from epoch 0 and one round.
    let today = read_track();
    assert!(stored["first_epoch"].as_u64() > Some(0), "{stored}");
    assert_eq!(today["first_epoch"], stored["first_epoch"]);
    assert!(number(&today, "rounds") > number(&stored, "rounds"), "{today}");
}

fn the_winner_of_a_trial_under_way_gets_the_prize_from_its_submission(release: Release) {
    let (files, facts, _chain) = open_prize(release);
    let challenger = &facts["routes"]["/v1/competition"]["challengers"][0]["uid"];
    let (first, address) = bootnode(&files, "v", "v");

    // This period ends with the recording, because `w` has not started yet.
    let earnings = "earnings --from genesis --pool 100 --from-submission --dir home/nodes/w";
    let before = files.json(earnings);
    let unsettled = before["unsettled"][0]["pool_rao"].as_u64().expect("unsettled epochs");

    let _second = follower(&files, "w", &["--bootnode", &address]);
    first.until("the new leader", |node| {
        node.get("/v1/competition").is_some_and(|all| all["leader"]["uid"] == *challenger)
    });

    let period =
        format!("from_ms={}&to_ms={}", before["period"]["from_ms"], before["period"]["to_ms"]);
    let route = format!("/v1/earnings?{period}&pool_rao=100000000000&from_submission=true");
    let after = first.get(&route).expect("a statement");
    assert!(after["unsettled"][0].is_null(), "{after}");

    let share = |statement: &Value, name: &str| {
        let owner = files.json(&format!("keys show {name}-owner"))["keys"][0]["address"].take();
        let row = statement["rows"].as_array().unwrap().iter().find(|row| row["coldkey"] == owner);
        row.map_or(0, |row| row["pool_rao"].as_u64().unwrap())
    };
    assert!(share(&before, "leader") > 0, "{before}");
    assert_eq!(share(&after, "leader"), share(&before, "leader"));
    assert_eq!([share(&before, "challenger"), share(&after, "challenger")], [0, unsettled]);
}
