//! `POST /v1/weights`, `ganglion set-weights` and `GET /v1/shares`.

use std::assert_matches;

use ganglion::api::Explanation;
use ganglion::api::own_weights::OwnWeights;
use ganglion::api::shares::Shares;
use ganglion_types::{Body, Epoch, Item, Operation, PayoutRules, RegistryOp, Uid};
use serde_json::{Value, json};

use crate::support::world::{World, hot, hotkey};

/// Returns the status and message with which validator 0 refuses a request.
fn refusal(world: &World, request: &Value) -> (Option<u16>, String) {
    let error = world.client().post::<OwnWeights>("/v1/weights", request).unwrap_err();
    (error.status(), error.to_string())
}

#[test]
fn a_bad_vector_is_refused_with_its_cause() {
    let world = World::changed(&[50, 50], 3, |manifest| {
        manifest.hyperparameters.extensions.external_weights = true;
        manifest.hyperparameters.min_allowed_weights = 2;
    });
    let by_uid = |uids: Value, values: Value| json!({"uids": uids, "values": values, "epoch": 0});
    let [known, unknown] = [2, 77].map(|number| hotkey(number).to_string());
    for (request, cause) in [
        (json!({"weights": {&known: 1, &unknown: 1}}), "unknown hotkey"),
        (json!({"weights": {"\u{1b}[2J": 1}}), "\"\\u{1b}[2J\" is not the address"),
        (json!({"weights": {&known: 1}}), "too few entries: 1, but min_allowed_weights asks for 2"),
        (by_uid(json!([2, 3]), json!([1, null])), "uid 3 is NaN"),
        (by_uid(json!([2, 3]), json!([1, -1])), "negative"),
        (by_uid(json!([2, 2]), json!([1, 1])), "given twice"),
        (by_uid(json!([2, 5]), json!([1, 1])), "unknown uid 5"),
        (by_uid(json!([2, 3]), json!([1])), "2 uids but 1 values"),
        (by_uid(json!([0, 3]), json!([1, 0])), "no other participant"),
        (json!({"uids": [2, 3], "values": [1, 1]}), "`epoch` is missing"),
        (json!({"uids": [2, 3], "values": [1, 1], "epoch": 9}), "not certified"),
        (json!({"uids": [2, 3], "values": [1, 1], "epoch": 0, "valid_for": 0}), "`valid_for`"),
    ] {
        let (status, message) = refusal(&world, &request);
        assert!(status == Some(400) && message.contains(cause), "{request}: {message}");
    }
    let (status, message) = refusal(&World::new(&[50], 1), &json!({"weights": {}}));
    assert!(status == Some(409) && message.contains("rounds"), "{message}");
}

#[test]
fn vector_stays_valid_after_a_miner_leaves() {
    let world = World::changed(&[50, 50], 3, |manifest| {
        manifest.hyperparameters.extensions.external_weights = true;
        manifest.hyperparameters.min_allowed_weights = 2;
    });
    let (signer, valid_until) = (*hotkey(4).as_bytes(), Epoch::new(9));
    let op = RegistryOp { signer, nonce: 0, valid_until, operation: Operation::Deregister };
    world.submit(Item::sign(*world.view.state().subnet(), Body::RegistryOp(op), &hot(4)));
    world.close();
    // The vector passes validation, and fails only because this test server has no driver to store
    // it.
    let (status, message) = refusal(&world, &json!({"uids": [2, 4], "values": [1, 1], "epoch": 0}));
    assert!(status == Some(503) && message.contains("did not store"), "{message}");
}

#[test]
fn the_shares_are_those_after_the_leader_rule_and_the_burn_uid() {
    let world = World::changed(&[50, 50], 2, |manifest| {
        let mut rules = PayoutRules::LEADER;
        (rules.hold, rules.burn_uid, rules.shares) = (1, Some(Uid::new(0)), [500_000, 0, 0, 0]);
        manifest.hyperparameters.extensions.payout = Some(rules);
    });
    assert_eq!(world.client().get::<Shares>("/v1/shares").unwrap().shares, []);
    (0..2).for_each(|of| world.weigh(of, &[(0, 65_535), (2, 49_151), (3, 16_384)]));
    world.close();
    let shares: Shares = world.client().get("/v1/shares").unwrap();
    let permille = |ppb: u64| (ppb + 500_000) / 1_000_000;
    let each: Vec<_> =
        shares.shares.iter().map(|share| (share.uid, permille(share.share_ppb))).collect();
    assert_matches!(each[..], [(2, 437 | 438), (3, 62 | 63)], "{each:?}");
    assert_eq!(permille(shares.burned_ppb), 500);
    let explained: Explanation = world.client().get("/v1/epochs/1/explain").unwrap();
    assert!(json!(explained).to_string().contains("It is payout.burn_uid"), "{explained:?}");
}

#[test]
fn incentives_apply_only_configured_burn_without_leader() {
    let world = World::changed(&[50, 50], 2, |manifest| {
        let mut rules = PayoutRules::LEADER;
        (rules.burn, rules.burn_uid) = (200_000, Some(Uid::new(0)));
        manifest.hyperparameters.extensions.payout = Some(rules);
    });
    let percent = |ppb: u64| (ppb + 5_000_000) / 10_000_000;
    let close = || {
        world.close();
        let all: Shares = world.client().get("/v1/shares").unwrap();
        assert_eq!((all.shares.len(), percent(all.burned_ppb)), (0, 100));
        let each = all.incentives.iter().map(|share| (share.uid, percent(share.share_ppb)));
        (each.collect::<Vec<_>>(), percent(all.incentives_burned_ppb))
    };
    assert_eq!(close(), (vec![], 0));
    (0..2).for_each(|of| world.weigh(of, &[(0, 65_535), (2, 49_151), (3, 16_384)]));
    assert_eq!(close(), (vec![(2, 30), (3, 10)], 60));
    (0..2).for_each(|of| world.weigh(of, &[(0, 65_535)]));
    assert_eq!(close(), (vec![], 100));
}
