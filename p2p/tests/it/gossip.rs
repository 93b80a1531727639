//! Gossip forwarding, verdicts and their effect on the sender's score.

use std::time::Duration;

use ganglion_p2p::{Config, Event, PeerInfo, PublishError, Topic, Verdict, limits};
use ganglion_types::{AgreementMessage, Canonical as _, Epoch, Round, Vote, VoteType};

use crate::support::{Node, SUBNET, config, hotkey, key};

/// Starts nodes A, B and C, where A and C are connected only to B.
async fn line() -> (Node, Node, Node) {
    let fixed = |seed, bootnodes: &[String]| Config { discover: false, ..config(seed, bootnodes) };
    let b = Node::start(fixed(2, &[])).await;
    let a = Node::start(fixed(1, &[b.address()])).await;
    let c = Node::start(fixed(3, &[b.address()])).await;
    for (node, count) in [(&a, 1), (&b, 2), (&c, 1)] {
        node.wait_subscribed(count).await;
    }
    (a, b, c)
}

fn score(peers: &[PeerInfo], seed: u8) -> f64 {
    peers.iter().find(|peer| peer.hotkey == hotkey(seed)).map_or(f64::NAN, |peer| peer.score)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn accepted_message_is_forwarded_and_names_its_forwarder() {
    let (a, mut b, mut c) = line().await;
    a.handle.publish(Topic::Tasks, b"task".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Accept).await, (Topic::Tasks, b"task".to_vec()));
    let from = c
        .event("the message", |event| match event {
            Event::Gossip { from, bytes, .. } if bytes == b"task" => Some(from),
            _ => None,
        })
        .await;
    assert_eq!(from, b.hotkey());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_message_is_dropped_and_penalized() {
    let (a, mut b, mut c) = line().await;
    a.handle.publish(Topic::Tasks, b"bad".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Reject).await.1, b"bad");
    a.handle.publish(Topic::Tasks, b"good".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Accept).await.1, b"good");
    // If the rejected message had been forwarded, it would have arrived first.
    assert_eq!(c.validate_next(Verdict::Accept).await.1, b"good");
    b.wait_for_peers("a lower score", |peers| score(peers, 1) < -5.0).await;
    assert!(score(&b.handle.peers(), 3) >= 0.0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ignored_message_is_dropped_without_a_penalty() {
    let (a, mut b, mut c) = line().await;
    a.handle.publish(Topic::Tasks, b"late".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Ignore).await.1, b"late");
    a.handle.publish(Topic::Tasks, b"good".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Accept).await.1, b"good");
    assert_eq!(c.validate_next(Verdict::Accept).await.1, b"good");
    assert!(b.handle.peers_changed().await);
    assert!(score(&b.handle.peers(), 1) >= 0.0, "{:?}", b.handle.peers());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_rejected_messages_graylist_the_sender() {
    let (a, mut b, c) = line().await;
    for number in 0..4u8 {
        a.handle.publish(Topic::Tasks, vec![number; 9]).unwrap();
        b.validate_next(Verdict::Reject).await;
    }
    b.wait_for_peers("the graylist", |peers| score(peers, 1) < -80.0).await;
    a.handle.publish(Topic::Tasks, b"unheard".to_vec()).unwrap();
    c.handle.publish(Topic::Tasks, b"heard".to_vec()).unwrap();
    assert_eq!(b.validate_next(Verdict::Accept).await.1, b"heard");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_of_the_largest_size_arrives_and_one_more_byte_is_refused() {
    let (a, mut b, mut c) = line().await;
    for topic in [Topic::Outputs, Topic::Ops, Topic::Agreement] {
        let largest = vec![7; topic.limit()];
        a.handle.publish(topic, largest.clone()).unwrap();
        assert!(b.validate_next(Verdict::Accept).await == (topic, largest.clone()));
        assert!(c.validate_next(Verdict::Accept).await == (topic, largest));
        let limit = topic.limit();
        let over = a.handle.publish(topic, vec![7; limit + 1]);
        assert_eq!(over, Err(PublishError::TooLarge { size: limit + 1, limit }));
    }
    assert_eq!(a.handle.publish(Topic::Tasks, Vec::new()), Err(PublishError::Empty));
    assert_eq!(a.handle.publish(Topic::Peers, vec![1]), Err(PublishError::Reserved));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn publish_rate_is_limited_per_topic() {
    let node = Node::start(config(1, &[])).await;
    let mut sent = 0u16;
    let refused = loop {
        match node.handle.publish(Topic::Tasks, sent.to_be_bytes().to_vec()) {
            Ok(()) => sent += 1,
            Err(error) => break error,
        }
    };
    assert_eq!(refused, PublishError::RateLimited);
    assert!(refused.is_transient());
    assert!(
        f64::from(sent) >= limits::PUBLISH_BURST && f64::from(sent) < 2.0 * limits::PUBLISH_BURST
    );
    assert_eq!(node.handle.publish(Topic::Agreement, b"vote".to_vec()), Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn message_published_before_the_first_peer_is_delivered() {
    let first = Node::start(config(1, &[])).await;
    first.handle.publish(Topic::Agreement, b"early".to_vec()).unwrap();
    let mut second = Node::start(config(2, &[first.address()])).await;
    assert_eq!(second.validate_next(Verdict::Accept).await.1, b"early");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_cannot_reach_the_committee_gets_every_message() {
    let fixed = |seed, bootnodes: &[String]| Config { discover: false, ..config(seed, bootnodes) };
    let mut hub = Node::start(fixed(1, &[])).await;
    let member = Node::start(fixed(2, &[hub.address()])).await;
    let mut leaves = Vec::new();
    for seed in 3..=5 {
        leaves.push(Node::start(fixed(seed, &[hub.address()])).await);
    }
    for node in leaves.iter().chain([&hub, &member]) {
        node.handle.prefer(vec![member.hotkey()]);
    }
    hub.wait_subscribed(4).await;
    member.wait_subscribed(1).await;
    for epoch in 1..=40 {
        let (epoch, round) = (Epoch::new(epoch), Round::new(0));
        let vote = Vote::sign(&SUBNET, VoteType::Prevote, epoch, round, None, &key(2));
        let bytes = AgreementMessage::Vote(vote).to_bytes();
        member.handle.publish(Topic::Agreement, bytes.clone()).unwrap();
        assert_eq!(hub.validate_next(Verdict::Accept).await.1, bytes);
        for leaf in &mut leaves {
            assert_eq!(leaf.validate_next(Verdict::Accept).await.1, bytes);
        }
        // Spreads the messages over the ticks at which nodes announce their connectivity.
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
