//! Peers of one class cannot use up what another class, or the node itself, needs.

use ganglion_p2p::{Config, Event, Nat, PublishError, Relay, RequestError, Topic, limits, refused};
use ganglion_types::proto;
use ganglion_types::proto::request::Request;
use ganglion_watchdog::WATCHDOG;

use crate::support::{Node, config, hotkey};

const HUB: u8 = 1;

/// Starts a node that connects only to its bootnodes.
async fn start(seed: u8, bootnodes: &[String]) -> Node {
    let config = config(seed, bootnodes);
    Node::start(Config { discover: false, nat: Nat::None, relay: Relay::Off, ..config }).await
}

async fn connect(hub: &Node, seeds: std::ops::Range<u8>) -> Vec<Node> {
    let mut nodes = Vec::new();
    for seed in seeds {
        let node = start(seed, &[hub.address()]).await;
        node.wait_connected(1).await;
        nodes.push(node);
    }
    nodes
}

fn store_read() -> proto::Request {
    proto::Request { request: Some(Request::Chunk(proto::ChunkRequest::default())) }
}

/// Sends `count` requests from `peer`, and waits until the hub has received them. It answers none.
async fn occupy(hub: &mut Node, peer: &Node, request: &proto::Request, count: usize) {
    for _ in 0..count {
        peer.handle.request(hotkey(HUB), request.clone()).unwrap();
    }
    for _ in 0..count {
        let is_request = |event| matches!(event, Event::Request { .. }).then_some(());
        hub.event("a request", is_request).await;
    }
}

async fn assert_busy(peer: &Node, request: proto::Request) {
    let response = peer.handle.ask(hotkey(HUB), request, WATCHDOG).await;
    let is_busy = matches!(response, Err(RequestError::Refused { code: refused::BUSY, .. }));
    assert!(is_busy, "{response:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn miners_that_hold_all_store_reads_leave_one_to_each_miner_and_all_to_members() {
    let mut hub = start(HUB, &[]).await;
    hub.handle.prefer(vec![hotkey(2)]);
    hub.handle.set_registered((2..34).map(hotkey).collect());
    let honest = connect(&hub, 2..4).await;
    let readers = connect(&hub, 10..34).await;
    // Each peer gets fewer slots once half are in use.
    for (at, reader) in readers.iter().enumerate() {
        let count = if at < 8 { 8 } else { limits::INBOUND_PEER_CROWDED };
        occupy(&mut hub, reader, &store_read(), count).await;
    }
    occupy(&mut hub, &honest[0], &store_read(), 8).await;
    occupy(&mut hub, &honest[1], &store_read(), 1).await;
    assert_busy(&honest[1], store_read()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn free_keys_that_hold_the_public_slots_leave_the_package_to_participants() {
    let mut hub = start(HUB, &[]).await;
    hub.handle.set_registered(vec![hotkey(2)]);
    let peers = connect(&hub, 2..6).await;
    let body = proto::ExtensionRequest {
        package: Some(proto::PackageRequest::default()),
        ..Default::default()
    };
    let package = proto::Request { request: Some(Request::Extension(body)) };
    for peer in peers.iter().rev() {
        occupy(&mut hub, peer, &package, limits::UPLOADS_PEER_MAX).await;
    }
}

#[tokio::test]
async fn forwarding_leaves_half_of_the_publish_budget_to_own_messages() {
    let node = start(HUB, &[]).await;
    let refusal =
        (0..u16::MAX).find_map(|n| node.handle.forward(Topic::Ops, n.to_be_bytes().to_vec()).err());
    assert_eq!(refusal, Some(PublishError::RateLimited));
    for number in 0..(limits::PUBLISH_BURST / 2.0) as u8 {
        assert_eq!(node.handle.publish(Topic::Ops, vec![number]), Ok(()));
    }
}
