//! Tells a chain that lost final anchors from an endpoint that lags.

use std::assert_matches;

use ganglion_chain::outbox::{Continuity, ResetWatch};
use ganglion_types::Epoch;
use serde_json::json;

use super::Fixture;
use super::chain::KEY;

#[tokio::test]
async fn a_shorter_chain_only_lags_until_it_has_a_later_block() {
    let fixture = Fixture::new().await;
    let mut node = fixture.node("outbox", KEY, 0);
    node.certify(1).await;
    node.settle(&fixture.chain).await;
    let snapshot = fixture.chain.rpc("evm_snapshot", json!([]));
    for epoch in 2..=4 {
        node.certify(epoch).await;
        node.settle(&fixture.chain).await;
    }
    node.certify(5).await;

    let settled = node.outbox().settled_blocks();
    let mut watch = ResetWatch::default();
    assert_eq!(watch.check(&node.evm, &settled).await, Ok(Continuity::Unbroken));

    fixture.chain.rpc("anvil_dropAllTransactions", json!([]));
    fixture.chain.rpc("evm_revert", json!([snapshot]));
    assert_matches!(watch.check(&node.evm, &settled).await, Ok(Continuity::Lagging(_)));

    fixture.chain.rpc("evm_increaseTime", json!([3_600]));
    fixture.chain.mine(1);
    assert_eq!(watch.check(&node.evm, &settled).await, Ok(Continuity::Reset(1)));

    // Without a time to compare, the chain has to reach the anchor's height.
    let mut restarted = ResetWatch::new(&settled, u64::MAX);
    assert_matches!(restarted.check(&node.evm, &settled).await, Ok(Continuity::Lagging(_)));
    fixture.chain.mine(40);
    assert_eq!(restarted.check(&node.evm, &settled).await, Ok(Continuity::Reset(1)));

    node.outbox().rewind(1, Epoch::GENESIS).unwrap();
    node.settle(&fixture.chain).await;
    fixture.assert_anchored_once(5).await;
}
