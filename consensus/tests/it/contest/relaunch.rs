//! A competition across a relaunch.

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_consensus::ledger::SubmissionStatus::{Leading, OnTrial, Queued, Replaced};
use ganglion_types::{Operation, Uid};

use super::{A, B, C, Contest, D};
use crate::relaunch::renewal;

#[test]
fn a_successor_keeps_the_leader_the_records_and_the_order_of_the_queue() {
    let scores = [(A, 1_000), (B, 1_100), (C, 1_100), (D, 1_100)];
    let mut contest = Contest::of_submissions(4, |manifest| {
        manifest.hyperparameters.extensions.records_per_uid = 1
    });
    let record = Operation::SetRecord { name: "name".into(), value: b"Ada".to_vec() };
    let record = contest.of_hotkey(D, record);
    contest.run_with(&scores, &[contest.submit(A, 1), record]);
    contest.run(10, &scores);
    // The original has a higher uid than its copy.
    for miner in [D, C] {
        contest.run_with(&scores, &[contest.submit(miner, 2)]);
    }
    contest.run(2, &scores);
    assert_eq!([A, C, D].map(|uid| contest.status(uid)), [Leading, OnTrial, OnTrial]);

    let manifest = Arc::new(contest.state.successor(&BTreeSet::new(), 1).unwrap());
    contest.state = State::genesis(manifest.clone()).unwrap();
    contest.subnet.manifest = manifest;
    contest.reveals.clear();
    assert_eq!([A, C, D].map(|uid| contest.status(uid)), [Leading, Queued, Queued]);
    assert_eq!(contest.state.records(Uid::new(D)).next().unwrap().1.value, b"Ada");

    let mut items = [0, 1, 2, 3].map(|number| renewal(&contest.subnet, number)).to_vec();
    items.push(contest.submit(B, 3));
    contest.close(&items);
    assert_eq!(contest.state.queue(), [D, C, B].map(Uid::new));
    contest.run(2, &scores);
    assert_eq!(contest.paid(A), 50);
    contest.run(10, &scores);
    assert_eq!([A, D].map(|uid| contest.status(uid)), [Replaced, Leading]);
}
