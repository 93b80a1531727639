//! Tests of the checkers for round format 2 and task params.

use std::collections::BTreeMap;

use ganglion_types::proto::{self, payload::Source, registry_op::Op};
use prost::Message as _;

use super::key;
use crate::checkers::params::Params;
use crate::checkers::rounds::{Process, Rounds, Step};
use crate::checkers::wire;
use crate::host::Committed;

const VALIDATOR: u8 = 1;
const HONEST: u8 = 2;
const WITHHOLDER: u8 = 3;

fn item(kind: u32, body: &impl prost::Message) -> proto::Item {
    proto::Item { kind, body: body.encode_to_vec(), ..Default::default() }
}

/// Returns a valid round as (node, time, step), in which one bundle arrives and one is withheld.
fn round() -> Vec<(u8, u64, Step)> {
    let tasks =
        item(16, &proto::TaskBatch { signer: key(VALIDATOR).to_vec(), ..Default::default() });
    let announce = |miner| {
        let bundle = Source::Bundle(proto::Blob { digest: key(9).to_vec(), size: 2 });
        let outputs = vec![proto::Payload { source: Some(bundle) }];
        let batches = vec![proto::BatchOutputs { batch: wire::item_id(&tasks).to_vec(), outputs }];
        let batch =
            proto::OutputBatch { signer: key(miner).to_vec(), batches, ..Default::default() };
        (miner, 4_000, Step::Sent(item(18, &batch).encode_to_vec()))
    };
    let fetch =
        |miner: u8| Step::Fetch { job: miner.into(), bundle: (key(miner), key(9)), honest: true };
    vec![
        (VALIDATOR, 0, Step::Closed { is_decided: true }),
        (VALIDATOR, 30, Step::Sent(tasks.encode_to_vec())),
        announce(HONEST),
        announce(WITHHOLDER),
        (VALIDATOR, 4_050, fetch(HONEST)),
        (VALIDATOR, 4_050, fetch(WITHHOLDER)),
        (VALIDATOR, 4_100, Step::Fetched { job: HONEST.into(), intact: true }),
        (VALIDATOR, 5_000, Step::Scoring([(key(HONEST), vec![10, 20])].into())),
        (VALIDATOR, 5_050, Step::Scored([(key(HONEST), 15), (key(WITHHOLDER), 0)].into())),
        (VALIDATOR, 10_000, Step::Opened { at: 10_000 }),
    ]
}

/// Applies `change` to the valid round and returns the checker's error, or an empty string.
fn violation(change: impl FnOnce(&mut Vec<(u8, u64, Step)>)) -> String {
    let mut steps = round();
    let mut rounds = Rounds::default();
    change(&mut steps);
    let result = steps.into_iter().try_for_each(|(node, now, step)| {
        rounds.step(
            &Process {
                id: (node.into(), 1),
                key: key(node),
                now,
                may_pause: false,
                is_paced: false,
            },
            step,
        )
    });
    result.err().unwrap_or_default()
}

#[test]
fn detects_each_broken_round_rule() {
    assert_eq!(violation(|_| {}), "");
    assert!(violation(|steps| steps[2].1 = 3_500).contains("after only 3500 ms"));
    assert!(violation(|steps| steps.swap(2, 4)).contains("not announced"));
    assert!(violation(|steps| steps[5] = steps[4].clone()).contains("twice"));
    assert!(violation(|steps| steps[7].1 = 5_100).contains("not begun scoring after 5100"));
    assert!(violation(|steps| drop(steps.drain(7..9))).contains("not begun scoring after 10000"));
    assert!(violation(|steps| drop(steps.remove(6))).contains("false; scores it: true"));
    let no_scores = Step::Scoring(BTreeMap::new());
    assert!(violation(|steps| steps[7].2 = no_scores).contains("true; scores it: false"));
    let paid = Step::Scored([(key(HONEST), 15), (key(WITHHOLDER), 1)].into());
    assert!(violation(|steps| steps[8].2 = paid).contains("Some(1), not 0"));
    assert!(violation(|steps| steps[8].2 = Step::Void).contains("is connected, but voids"));
}

#[test]
fn detects_early_or_unproposed_task_params() {
    let table = |key: &str| proto::TaskParams {
        entries: vec![proto::TaskParam { key: key.into(), value: None }],
    };
    let committed = |epoch, items, rows| Committed { epoch, items, rows, ..Committed::default() };
    // Epoch 1 proposes params "a" for epoch `effective`, with a revision delay of 3. The ledger
    // then applies the params `stored` from epoch `first`.
    let violation = |effective, stored: &str, first: u64| {
        let rules = proto::Hyperparameters { revision_delay: 3, ..Default::default() };
        let row = proto::ParametersRow { hyperparameters: Some(rules), ..Default::default() };
        let mut params = Params::new(&[((12, Vec::new()), row.encode_to_vec())].into());
        let revise = proto::ReviseTaskParams { effective, params: Some(table("a")) };
        let op = proto::RegistryOp { op: Some(Op::ReviseTaskParams(revise)), ..Default::default() };
        assert_eq!(
            params.committed(&committed(1, vec![item(4, &op).encode_to_vec()], vec![])),
            None
        );
        let rows = vec![(12, vec![1], Some(table(stored).encode_to_vec()))];
        params.committed(&committed(first - 1, vec![], rows)).unwrap_or_default()
    };
    assert_eq!(violation(0, "a", 4), "");
    assert!(violation(0, "a", 3).ends_with("before epoch 4"));
    assert!(violation(9, "a", 8).ends_with("before epoch 9"));
    assert!(violation(0, "b", 4).starts_with("nobody proposed"));
}
