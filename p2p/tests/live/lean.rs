//! Carriers, dials and evictions among dozens of miners.

use ganglion_p2p::{Config, Event, Fault, PeerInfo, Topic, Verdict};
use ganglion_types::Hotkey;

use crate::support::{Node, config, hotkey};

/// Tells a node the roles, as its host would.
fn assign(node: &Node, members: &[Hotkey], miners: &[Hotkey]) {
    let all = [members, miners].concat();
    node.handle.prefer(members.to_vec());
    node.handle.set_registered(all.clone());
    node.handle.set_miners(miners.iter().copied());
    let is_member = members.contains(&node.hotkey());
    node.handle.set_partners(if is_member { all } else { members.to_vec() });
}

fn is_connected(peers: &[PeerInfo], hotkey: &Hotkey) -> bool {
    peers.iter().any(|peer| peer.hotkey == *hotkey && peer.subscribed)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_lacks_the_others_gets_eight_carriers_and_a_stopped_one_none() {
    let fixed = |seed, bootnodes: &[String]| Config { discover: false, ..config(seed, bootnodes) };
    let first = Node::start(fixed(1, &[])).await;
    let second = Node::start(fixed(2, &[first.address()])).await;
    let third = Node::start(fixed(3, &[first.address(), second.address()])).await;
    let isolated = Node::start(fixed(4, &[])).await;
    let mut addresses = Vec::from([&first, &second, &third, &isolated].map(Node::address));
    let members = [1, 2, 3, 4].map(hotkey);
    let keys: Vec<Hotkey> = (10..34).map(hotkey).collect();
    let mut miners = Vec::new();
    for seed in 10..34 {
        // Each miner also has the first one as a neighbour.
        miners.push(Node::start(fixed(seed, &addresses)).await);
        addresses.extend((seed == 10).then(|| miners[0].address()));
    }
    for node in miners.iter().chain([&first, &second, &third, &isolated]) {
        assign(node, &members, &keys);
        // Without partners, the members dial nobody but their bootnodes.
        if members.contains(&node.hotkey()) {
            node.handle.set_partners(Vec::new());
        }
    }
    let carriers = || miners.iter().filter(|miner| miner.handle.neighbours().is_carrier).count();
    let is_settled = || miners.iter().all(|miner| miner.handle.neighbours().serving.len() >= 5);
    first.wait_for_peers("eight carriers", |_| is_settled() && carriers() == 8).await;
    isolated.stop().await;
    first.wait_for_peers("no carriers", |_| carriers() == 0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn miners_dial_few_peers_and_reach_a_member_that_strangers_have_filled() {
    let member = Node::start(Config { max_peers: 4, ..config(1, &[]) }).await;
    let keys: Vec<Hotkey> = (10..40).map(hotkey).collect();
    assign(&member, &[hotkey(1)], &keys);
    let mut strangers = Vec::new();
    for seed in 2..6 {
        let config = Config { discover: false, ..config(seed, &[member.address()]) };
        strangers.push(Node::start(config).await);
    }
    member.wait_subscribed(4).await;
    let mut miners = Vec::new();
    for seed in 10..40 {
        miners.push(Node::start(config(seed, &[member.address()])).await);
        assign(miners.last().unwrap(), &[hotkey(1)], &keys);
    }
    member.wait_subscribed(34).await;
    let count = |peers: &[PeerInfo]| peers.iter().filter(|peer| peer.connected).count();
    for miner in &miners {
        let knows_all = |peers: &[PeerInfo]| peers.len() >= 34 && count(peers) >= 5;
        miner.wait_for_peers("every record", knows_all).await;
        assert!(is_connected(&miner.handle.peers(), &hotkey(1)));
    }
    let total: usize = miners.iter().map(|miner| count(&miner.handle.peers())).sum();
    assert!(total <= 10 * miners.len(), "{total} connections");
    assert_eq!(count(&member.handle.peers()), 34, "nobody is evicted");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_third_of_a_large_committee_may_be_down_without_any_carrier() {
    let first = Node::start(config(1, &[])).await;
    let second = Node::start(config(2, &[first.address()])).await;
    let miner = Node::start(config(100, &[first.address(), second.address()])).await;
    let mut others = Vec::new();
    for seed in 3..=21 {
        others.push(Node::start(config(seed, &[first.address()])).await);
    }
    let members: Vec<Hotkey> = (1..=30).map(hotkey).collect();
    for node in others.iter().chain([&first, &second, &miner]) {
        assign(node, &members, &[hotkey(100)]);
    }

    // The miner rightly carries until the running members reach each other. Their 210 connections
    // cost far more processor time than the claim, so each member's are awaited separately.
    for node in others.iter().chain([&first, &second]) {
        let running = members[..21].iter().filter(|member| **member != node.hotkey());
        let reaches_all = |peers: &[PeerInfo]| running.clone().all(|key| is_connected(peers, key));
        node.wait_for_peers("the other running members", reaches_all).await;
    }

    let is_settled = |_: &[PeerInfo]| {
        let now = miner.handle.neighbours();
        now.full.len() == 21 && !now.is_carrier
    };
    miner.wait_for_peers("all running members, and no need to carry", is_settled).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_miner_evicts_an_idle_miner_and_not_the_one_that_it_calls() {
    let fixed = |seed, bootnodes: &[String]| Config { discover: false, ..config(seed, bootnodes) };
    let mut gateway = Node::start(Config { max_peers: 4, ..fixed(1, &[]) }).await;
    assign(&gateway, &[hotkey(99)], &(1..=9).map(hotkey).collect::<Vec<_>>());
    let mut miners = Vec::new();
    for seed in 2..=5 {
        miners.push(Node::start(fixed(seed, &[gateway.address()])).await);
    }
    gateway.wait_subscribed(4).await;
    let _incoming = miners[3].handle.accept_calls().unwrap();
    let _call = gateway.handle.call(hotkey(5), b"").await.unwrap();
    // It now has the lowest score.
    gateway.handle.penalize(hotkey(5), Fault::Invalid);
    let _newcomer = Node::start(fixed(6, &[gateway.address()])).await;
    let evicted = |event| match event {
        Event::Disconnected { peer } => Some(peer),
        _ => None,
    };
    assert_ne!(gateway.event("an eviction", evicted).await, hotkey(5));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_miner_reaches_a_member_while_more_strangers_dial_it_than_it_has_spare_slots() {
    let fixed = |seed, bootnodes: &[String]| Config { discover: false, ..config(seed, bootnodes) };
    let member = Node::start(Config { max_peers: 4, ..fixed(1, &[]) }).await;
    assign(&member, &[hotkey(1)], &[hotkey(2)]);
    let mut strangers = Vec::new();
    for seed in 10..54 {
        strangers.push(Node::start(fixed(seed, &[member.address()])).await);
    }
    let mut miner = Node::start(fixed(2, &[member.address()])).await;
    assign(&miner, &[hotkey(1)], &[hotkey(2)]);
    member.wait_for_peers("the miner", |peers| is_connected(peers, &hotkey(2))).await;
    member.handle.publish(Topic::Tasks, b"tasks".to_vec()).unwrap();
    assert_eq!(miner.validate_next(Verdict::Accept).await.1, b"tasks");
}
