//! Tests that the outbox anchors every epoch once on a real Substrate runtime, despite crashes.

use ganglion_chain::outbox::Notice;
use ganglion_chain::substrate::Substrate;
use ganglion_chain::{Anchor as _, AnchorError, Finality, Found};
use ganglion_types::Epoch;

use crate::anvil::node::{Kill, Node as AnchorNode, SUBNET};
use crate::chopsticks::{FUNDS, Node, hotkey};

struct Fixture {
    chain: Node,
    dir: tempfile::TempDir,
}

impl Fixture {
    async fn new(keys: &[u8]) -> Self {
        let fixture = Self { chain: Node::start().await, dir: tempfile::tempdir().unwrap() };
        for key in keys {
            fixture.chain.fund(&hotkey(*key), FUNDS).await;
        }
        // Storage changes take effect in the next block.
        fixture.chain.blocks(1).await;
        fixture
    }

    fn node(&self, key: u8, rank: u32) -> AnchorNode<Substrate> {
        let file = self.dir.path().join(key.to_string());
        AnchorNode::new(self.chain.chain(Some(key)), file, rank)
    }

    /// Returns all anchors of the subnet, oldest first, and asserts that they cover each epoch up
    /// to `last` once.
    async fn assert_anchored_once(&self, last: u64) -> Vec<Found> {
        let all = Epoch::new(1)..=Epoch::new(u64::MAX);
        let mut anchors = self.chain.chain(None).find(SUBNET, all).await.unwrap();
        anchors.reverse();
        let mut next = 1;
        for found in &anchors {
            assert_eq!(found.payload.first().get(), next, "{anchors:?}");
            assert_eq!(found.finality, Finality::Final);
            next = found.payload.last().get() + 1;
        }
        assert_eq!(next, last + 1);
        anchors
    }
}

#[tokio::test]
async fn anchors_exactly_once_after_a_crash_at_any_request() {
    let fixture = Fixture::new(&[21]).await;
    let (mut tip, mut kills) = (0, 0);
    // Each round reuses the chain and the file, and crashes one request later: at the search, the
    // signing, the submission or the status query. The last crashes may come too late to fire.
    for step in 1..=4 {
        for kill in [Kill::Before(step), Kill::After(step)] {
            let mut node = fixture.node(21, 0);
            node.kill = Some(kill);
            tip += 1;
            node.certify(tip).await;
            node.settle_while(async || fixture.chain.block_if_pending().await).await;
            kills += node.kills;
        }
    }
    assert!(kills >= 6, "{kills} of {tip} rounds");
    fixture.assert_anchored_once(tip).await;
}

#[tokio::test]
async fn anchors_the_backlog_as_one_range_after_a_stall() {
    let fixture = Fixture::new(&[22]).await;
    let mut node = fixture.node(22, 0);
    node.certify(1).await;
    node.advance(2_000).await;
    assert_eq!(node.done(), 0, "it is in the pool");
    for epoch in 2..=50 {
        node.certify(epoch).await;
    }
    fixture.chain.blocks(1).await;
    node.settle_while(async || fixture.chain.block_if_pending().await).await;
    let anchors = fixture.assert_anchored_once(50).await;
    let spans: Vec<u64> = anchors.iter().map(|found| found.payload.span()).collect();
    assert_eq!(spans, [1, 49]);
    let reader = fixture.chain.chain(None);
    let verified = reader.verify(&anchors[1].payload, &anchors[1].point).await.unwrap();
    assert_eq!(Some(&verified.publisher), node.evm.publisher());
}

#[tokio::test]
async fn reports_missing_funds_once_and_resumes_when_funded() {
    let fixture = Fixture::new(&[]).await;
    let mut node = fixture.node(23, 0);
    for epoch in 1..=4 {
        node.certify(epoch).await;
        node.advance(61_000).await;
    }
    let held =
        |notice: &Notice| matches!(notice, Notice::Held(AnchorError::Funds { have: 0, need: 1.. }));
    assert_eq!((node.count_notices(held), node.parked(), node.done()), (1, None, 0));
    fixture.chain.fund(&hotkey(23), FUNDS).await;
    fixture.chain.blocks(1).await;
    node.advance(61_000).await;
    node.settle_while(async || fixture.chain.block_if_pending().await).await;
    assert_eq!(fixture.assert_anchored_once(4).await.len(), 1, "one anchor covers the backlog");
    assert_eq!(node.count_notices(|notice| matches!(notice, Notice::Released)), 1);
}

/// The fork invalidates the pooled transaction. Once its era ends, the outbox prepares a new one.
#[tokio::test]
async fn restores_an_anchor_that_a_fork_dropped_from_the_pool() {
    let fixture = Fixture::new(&[24]).await;
    fixture.chain.blocks(3).await;
    let mut node = fixture.node(24, 0);
    node.certify(1).await;
    node.advance(2_000).await;
    let height = fixture.chain.height().await;
    fixture.chain.rewind(height - 2).await;
    node.settle_while(async || fixture.chain.blocks(1).await).await;
    fixture.assert_anchored_once(1).await;
    assert!(fixture.chain.height().await > height - 2);
}

#[tokio::test]
async fn second_rank_pays_only_when_the_first_is_offline() {
    let fixture = Fixture::new(&[25, 26]).await;
    let (mut first, mut second) = (fixture.node(25, 0), fixture.node(26, 1));
    for epoch in 1..=3 {
        first.certify(epoch).await;
        second.certify(epoch).await;
        first.settle_while(async || fixture.chain.block_if_pending().await).await;
    }
    second.settle_while(async || fixture.chain.block_if_pending().await).await;
    let anchors = fixture.assert_anchored_once(3).await;
    assert!(anchors.iter().all(|found| Some(&found.publisher) == first.evm.publisher()));
    // The first node is offline from here on.
    second.certify(5).await;
    second.advance(59_000).await;
    assert_eq!(second.done(), 3);
    second.advance(2_000).await;
    second.settle_while(async || fixture.chain.block_if_pending().await).await;
    let anchors = fixture.assert_anchored_once(5).await;
    assert_eq!(Some(&anchors.last().unwrap().publisher), second.evm.publisher());
}
