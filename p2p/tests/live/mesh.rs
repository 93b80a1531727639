//! Discovery and evictions that follow the timers of real nodes.

use std::time::Duration;

use ganglion_p2p::{Config, Event, limits};

use crate::support::raw_client::{Client, ClientOptions};
use crate::support::{Node, SUBNET, config, full_mesh, hotkey};

/// Kademlia looks for neighbours by itself half a second after a peer enters its routing table.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dials_only_bootnodes_without_discovery() {
    let boot = Node::start(config(1, &[])).await;
    let without_discovery = |seed| Config { discover: false, ..config(seed, &[boot.address()]) };
    let nodes = [Node::start(without_discovery(2)).await, Node::start(without_discovery(3)).await];
    boot.wait_connected(2).await;
    // Nodes that start later and do discover each other show that there was time for it.
    full_mesh(3).await;
    let meet = tokio::time::timeout(Duration::from_secs(3), nodes[0].wait_connected(2)).await;
    assert!(meet.is_err(), "{:?}", nodes[0].handle.peers());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_node_shares_records_before_evicting_new_peers() {
    let hub = Node::start(Config { max_peers: 2, ..config(1, &[]) }).await;
    let mut nodes = Vec::new();
    for seed in 2..=6 {
        nodes.push(Node::start(config(seed, &[hub.address()])).await);
    }
    for node in &nodes {
        let others = |peers: &[ganglion_p2p::PeerInfo]| {
            peers.iter().filter(|peer| peer.connected && peer.hotkey != hotkey(1)).count() == 4
        };
        node.wait_for_peers("the four others", others).await;
    }
    let within =
        |peers: &[ganglion_p2p::PeerInfo]| peers.iter().filter(|p| p.connected).count() <= 2;
    hub.wait_for_peers("two peers at most", within).await;
}

/// Idle connections are cheap for an attacker, and can fill every slot including the spare ones.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_node_admits_a_preferred_peer_and_evicts_others() {
    let mut hub = Node::start(Config { max_peers: 1, ..config(1, &[]) }).await;
    hub.handle.prefer(vec![hotkey(2)]);
    let mut idle = Vec::new();
    for seed in (100..).take(1 + limits::SPARE_CONNECTIONS) {
        idle.push(
            Client::connect(&SUBNET, ClientOptions::good(seed, &SUBNET), &hub.address()).await,
        );
    }
    let _returned = Node::start(config(2, &[hub.address()])).await;
    let is_admitted = |event| matches!(event, Event::Connected { peer } if peer == hotkey(2));
    hub.event("the preferred peer", |event| is_admitted(event).then_some(())).await;

    let is_alone = |peers: &[ganglion_p2p::PeerInfo]| {
        peers.iter().filter(|peer| peer.connected).map(|peer| peer.hotkey).eq([hotkey(2)])
    };
    hub.wait_for_peers("the eviction of all others", is_alone).await;
    while let Ok(event) = hub.events.try_recv() {
        assert!(!matches!(event, Event::Disconnected { peer } if peer == hotkey(2)));
    }
}
