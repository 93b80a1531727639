//! Targets for the subtensor endpoint: client requests and participants' records.

use std::sync::{Arc, LazyLock};

use ganglion::api::ApiError;
use ganglion::api::own_weights::OwnWeights;
use ganglion_subtensor::{Endpoint, Node, Options, record_round_trips, reencode_extrinsic};
use serde_json::{Value, json};

/// Checks that an extrinsic re-encodes to the input, since its signature is verified on the
/// re-encoding.
pub(super) fn extrinsic(bytes: &[u8]) {
    // Also try it with a correct length prefix, which mutations rarely preserve.
    let length = ((bytes.len() as u16) << 2 | 1).to_le_bytes();
    for input in [bytes, &[&length, bytes].concat()] {
        assert!(reencode_extrinsic(input).is_none_or(|again| again == input));
    }
}

pub(super) fn record(bytes: &[u8]) {
    assert!(record_round_trips(bytes));
}

/// A stub node without participants. The fuzzer cannot sign for its key, so any write is a bug.
#[derive(Debug)]
struct EmptyNode;

impl Node for EmptyNode {
    /// Returns one object that has the fields of every route.
    fn get(&self, _: &str) -> Result<Value, ApiError> {
        Ok(json!({
            "subnet": "", "name": "", "hotkey": "", "epoch": 9, "epoch_ms": 1, "deadline_in_ms": 0,
            "cut": "", "time": 0, "rows": [], "per_uid": 0, "records": [], "parameters": [],
            "difficulty": 0, "burn_price_rao": 0, "balance_rao": 0, "delegations": [], "weights": [],
        }))
    }

    fn set_weights(&self, _: &Value) -> Result<OwnWeights, ApiError> {
        panic!("unsigned weights")
    }

    fn set_record(&self, _: &str, _: &[u8]) -> Result<(), String> {
        panic!("an unsigned record")
    }

    fn warn(&self, text: &str) {
        assert!(!text.contains(char::is_control));
    }
}

pub(super) fn request(bytes: &[u8]) {
    static ENDPOINT: LazyLock<Endpoint> = LazyLock::new(|| {
        let options = Options {
            key: [7; 32],
            netuid: Some(1),
            tempo: 9,
            loopback: false,
            strict: false,
            aliases: Arc::default(),
            dir: "/dev/null/nonces".into(),
        };
        Endpoint::new(Arc::new(EmptyNode), options).expect("the node answers")
    });
    serde_json::from_str::<Value>(&ENDPOINT.answer_once(bytes)).expect("every answer is JSON");
}

/// Returns seed extrinsics for weights, a commitment and a batch, without their length prefixes.
pub(crate) fn extrinsics() -> [Vec<u8>; 3] {
    let signed = [&[0x84, 0][..], &[7; 32], &[1; 65], &[0x15, 0, 4, 0, 0]].concat();
    let weights = [&[7, 0, 1, 0, 4, 2, 0, 4, 9, 9][..], &[0; 8]].concat();
    let commitment = b"\x12\0\x01\0\x08\x03ab\x88\x04c".to_vec();
    let batch = [&[11, 0, 8][..], &weights, &commitment].concat();
    [weights, commitment, batch].map(|call| [signed.clone(), call].concat())
}
