use ed25519_dalek::Signer as _;

use super::*;
use crate::records::{decode_commitment, encode_commitment};
use crate::subscriptions::Session;
use crate::wire::calls::{CommitmentInfo, CommitmentsCall, Data, UtilityCall};
use crate::wire::primitives::BoundedVec;

fn commitment(fields: &[Data]) -> RuntimeCall {
    let info = CommitmentInfo { fields: BoundedVec(fields.into()) };
    RuntimeCall::Commitments(CommitmentsCall::set_commitment { netuid: 1, info })
}

#[test]
fn forged_and_foreign_extrinsics_change_nothing() {
    let mut net = Fixture::new();
    net.script().aliases = [(key(0).0, hotkey(9).0)].into();
    net.restart(|_| ());
    let (good, foreign) =
        (net.sign(0, 0, weights(&[1], &[1])), net.sign(1, 0, weights(&[1], &[1])));
    for (extrinsic, reason) in [
        (Extrinsic { call: weights(&[3], &[1]), ..good.clone() }, "bad signature"),
        (Extrinsic { signer: hotkey(0), ..foreign.clone() }, "bad signature"),
        (foreign, "belongs to uid 1"),
        (net.sign(9, 0, weights(&[1], &[1])), "ganglion link"),
        (net.sign(0, 1, weights(&[1], &[1])), "in the future"),
    ] {
        assert!(net.send(&extrinsic).contains(reason), "{reason}");
    }
    assert!(net.script().weights.is_empty());
    assert_eq!(net.send(&good), "ok");
    let signature = MultiSignature::Ed25519(node_key(0).sign(&net.payload(&good)).to_bytes());
    assert_eq!(net.send(&Extrinsic { signer: key(0), signature, ..good }), "ok");
}

#[test]
fn changing_any_byte_invalidates_an_extrinsic() {
    let net = Fixture::new();
    let good = net.sign(0, 0, commitment(&[Data::BigRaw(vec![7; 200])])).encode();
    let [genesis, birth] = [0, 36_359].map(|block| net.endpoint.chain.hash(block).unwrap());
    let is_valid = |bytes: &[u8]| {
        Extrinsic::decode(bytes)
            .is_ok_and(|tx| tx.is_signed(net.endpoint.runtime.spec_version, genesis, birth))
    };
    assert!(is_valid(&good) && !is_valid(&[&good[..], &[0]].concat()));
    for at in 0..good.len() {
        let mut changed = good.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(!is_valid(&changed) && !is_valid(&good[..at]), "{at}");
    }
    let nest = |call, _| RuntimeCall::Utility(UtilityCall::batch { calls: vec![call] });
    assert!(net.call((0..50).fold(weights(&[], &[]), nest)).contains("invalid format"));
}

#[test]
fn a_replay_fails_after_a_restart_and_at_a_second_endpoint() {
    let mut net = Fixture::new();
    let (earlier, extrinsic) = (net.endpoint.clone(), net.sign(0, 0, weights(&[1], &[1])));
    net.restart(|_| {});
    assert_eq!(net.send(&extrinsic), "ok");
    assert!(earlier.submit(&extrinsic.encode(), false).is_err());
    net.restart(|_| {});
    assert!(net.send(&extrinsic).contains("outdated"));
    std::fs::write(net.endpoint.chain.options.dir.join(hotkey(0).to_string()), "").unwrap();
    assert!(net.send(&extrinsic).contains("damaged"));
    // A path below a regular file cannot be created, which forces in-memory nonces.
    net.restart(|options| options.dir.push("lock/below"));
    assert!(net.send(&extrinsic).contains("outdated"));
    assert_eq!(net.script().weights.len(), 1);
    assert_eq!(net.call(weights(&[1], &[1])), "ok");
}

#[test]
fn an_extrinsic_expires_as_if_blocks_took_twelve_seconds() {
    let net = Fixture::new();
    let [first, second] = [0, 1].map(|nonce| net.sign(0, nonce, weights(&[1], &[1])));
    net.advance(64 * 12_000 / EPOCH_MS - 1);
    assert_eq!(net.send(&first), "ok");
    net.advance(1);
    assert!(net.send(&second).contains("expired"));
}

#[test]
fn another_key_cannot_set_the_weights_of_the_node() {
    let mut net = Fixture::new();
    net.restart(|options| options.key = key(1).0);
    assert!(net.send(&net.sign(1, 0, weights(&[1], &[1]))).contains("only the node of uid 1"));
    assert!(net.script().weights.is_empty());
}

#[test]
fn failures_have_names_and_use_up_the_nonce() {
    let net = Fixture::new();
    let register = RuntimeCall::SubtensorModule(SubtensorCall::root_register { hotkey: hotkey(0) });
    assert!(
        net.send(&net.sign(9, 0, register.clone()))
            .starts_with("SubtensorModule.root_register is not")
    );
    let cases = [
        (weights(&[1, 3], &[1]), "WeightVecNotEqualSize"),
        (weights(&[1, 1], &[1, 1]), "DuplicateUids"),
        (weights(&[4], &[1]), "UidVecContainInvalidOne"),
        (weights(&[1], &[0]), "WeightVecLengthIsLow"),
        (commitment(&[Data::BigRaw(vec![0; 513])]), "SpaceLimitExceeded"),
        (commitment(&[Data::Timelock(vec![1], 1)]), "with TimelockEncrypted is not supported"),
        (register, "root_register is not supported"),
    ];
    for (nonce, (call, name)) in (0..).zip(cases) {
        assert!(net.send(&net.sign(0, nonce, call)).contains(name), "{name}");
    }
    let script = net.script();
    assert!(script.weights.is_empty() && script.records.is_empty());
    assert_eq!(script.warnings.len(), 7);
    for warning in &script.warnings {
        let names = ["root_register", "set_weights", "set_commitment"];
        assert_eq!(names.iter().flat_map(|name| warning.matches(*name)).count(), 1, "{warning}");
    }
}

#[test]
fn weights_are_for_the_holders_that_a_client_last_saw() {
    let net = Fixture::new();
    net.rpc("state_call", json!(["NeuronInfoRuntimeApi_get_neurons_lite", "0x0100"]));
    net.advance(100);
    assert_eq!(net.read::<AccountId32>("Keys", (1_u16, 1_u16), Value::Null), hotkey(1));
    assert_eq!(net.call(weights(&[3, 0, 1, 2], &[2, 8, 9, 1])), "ok");
    assert_eq!(
        net.script().weights,
        [json!({"uids": [0, 1, 2, 3], "values": [0, 9, 0, 0], "epoch": 200})]
    );
    for part in [
        "uid 0 (40.0 % of the vector): a validator cannot weigh itself. To burn through it",
        "uid 1 (45.0 % of the vector): it has just left",
        "uid 2 (5.0 % of the vector): the uid is vacant",
        "uid 3 (10.0 % of the vector): the uid changed hands in epoch 200",
        "no subnet owner",
    ] {
        assert!(net.script().warnings.concat().contains(part), "{part}");
    }

    assert_eq!(net.read::<AccountId32>("Keys", (1_u16, 3_u16), Value::Null), key(3));
    net.script().burn_uid = Some(0);
    net.advance(2);
    assert_eq!(net.call(weights(&[0, 3], &[2, 3])), "ok");
    assert_eq!(net.script().weights[1]["values"], json!([2, 0, 0, 3]));
    assert_eq!(net.read::<Vec<(u16, u16)>>("Weights", (1_u16, 0_u16), Value::Null), [(3, 3)]);
    net.advance(5);
    assert_eq!(
        net.read::<Vec<u64>>("LastUpdate", 1_u16, Value::Null)[..2],
        [203 * 360 - 1, 207 * 360]
    );
}

#[test]
fn weights_stay_valid_when_a_miner_leaves() {
    let net = Fixture::new();
    // The second read simulates another client, which sees the metagraph after uid 3 has left.
    for epochs in [0, 900] {
        net.advance(epochs);
        net.rpc("state_call", json!(["NeuronInfoRuntimeApi_get_neurons_lite", "0x0100"]));
    }
    assert_eq!(net.call(weights(&[1, 3], &[1, 1])), "ok");
    assert_eq!(net.script().weights[0]["values"], json!([0, 1]));
}

#[test]
fn a_commitment_is_included_once_it_is_certified() {
    let (net, session) = (Fixture::new(), Session::default());
    let text = |text: &str| commitment(&[Data::Raw(text.into())]);
    let watch = |bytes: &Value| {
        let message = request("author_submitAndWatchExtrinsic", json!([bytes]));
        let mut watch = net.endpoint.answer(message.as_bytes(), Some(&session)).1.remove(0);
        assert!(watch.poll(&net.endpoint)[0].contains("ready"));
        assert!(watch.poll(&net.endpoint).is_empty());
        watch
    };
    let bytes = hex(net.sign(0, 0, text("a")).encode());
    let mut first = watch(&bytes);
    assert_eq!(net.call(text("a")), "ok");
    assert!(net.call(text("b")).contains("once per epoch"));
    net.advance(1);
    assert!(
        first.poll(&net.endpoint)[1].contains(&json!({"finalized": net.hash(36_360)}).to_string())
    );
    assert_eq!(
        net.rpc("chain_getBlock", json!([net.hash(36_360)]))["result"]["block"]["extrinsics"][1],
        bytes
    );
    assert_eq!(net.call(text("a")), "ok");
    assert_eq!(net.script().records, [("commitment".into(), b"a".into(), 101)]);

    let mut lost = watch(&hex(net.sign(0, 4, text("b")).encode()));
    net.script().records.pop();
    net.advance(4);
    assert!(net.script().warnings.concat().contains("the commitment was sent, but not certified"));
    assert!(lost.poll(&net.endpoint)[0].contains("dropped"));
    assert_eq!(net.call(text("c")), "ok");
}

#[test]
fn commitments_keep_their_fields() {
    for fields in [
        vec![Data::Raw(vec![0xff; 128]), Data::Raw(vec![0; 128]), Data::Hash(131, [1; 32])],
        vec![Data::BigRaw(vec![1])],
        vec![Data::ResetBonds],
        vec![Data::Raw(encode_commitment(&[Data::None]))],
    ] {
        assert_eq!(decode_commitment(&encode_commitment(&fields)), fields);
    }
    assert_eq!(encode_commitment(&[Data::BigRaw(vec![b'a'; 512])]), [b'a'; 512]);
}
