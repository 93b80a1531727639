//! Validation of peer records received over the network.

use std::time::{SystemTime, UNIX_EPOCH};

use ganglion_p2p::Topic;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Body, Canonical as _, Item, PeerRecord, SubnetId, limits, proto};
use libp2p::gossipsub::IdentTopic;
use libp2p::swarm::SwarmEvent;

use crate::support::raw_client::{Client, ClientOptions, ProtocolsEvent};
use crate::support::{Node, SUBNET, config, hotkey, key};

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs()
}

fn record(seed: u8) -> PeerRecord {
    PeerRecord {
        signer: hotkey(seed),
        seq: 1,
        expires: now() + 600,
        // The discard port: nobody listens there.
        addresses: vec!["/ip4/127.0.0.1/tcp/9".into()],
        archive: false,
    }
}

fn sign(record: PeerRecord, subnet: SubnetId, seed: u8) -> Item {
    Item::sign(subnet, Body::PeerRecord(record), &key(seed))
}

/// Returns invalid records with distinct signers, whose seeds start at 100.
fn invalid_records() -> Vec<Item> {
    let far = now() + limits::PEER_TTL_SECONDS + 600;
    vec![
        sign(PeerRecord { expires: now() - 1, ..record(100) }, SUBNET, 100),
        sign(PeerRecord { expires: far, ..record(101) }, SUBNET, 101),
        sign(record(102), SUBNET, 103),
        sign(record(104), SubnetId::new([9; 32]), 104),
        sign(PeerRecord { addresses: vec!["nowhere".into()], ..record(105) }, SUBNET, 105),
    ]
}

fn peers(mine: Vec<Item>) -> proto::Request {
    let mine = mine.iter().map(Item::to_proto).collect();
    proto::Request { request: Some(Request::Peers(proto::PeersRequest { mine })) }
}

fn records_in(response: proto::Response) -> Vec<Item> {
    let Some(Response::Peers(peers)) = response.response else { panic!("{response:?}") };
    peers.records.into_iter().map(|item| Item::from_proto(item).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn stores_and_shares_only_valid_records() {
    let node = Node::start(config(1, &[])).await;
    for (seed, item) in (80u8..).zip(invalid_records()) {
        let mut client =
            Client::connect(&SUBNET, ClientOptions::good(seed, &SUBNET), &node.address()).await;
        client.ask(peers(vec![item])).await;
    }
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(79, &SUBNET), &node.address()).await;
    let good = sign(record(110), SUBNET, 110);
    let records = records_in(client.ask(peers(vec![good.clone()])).await);
    assert_eq!(records.len(), 2, "expected the node's record and the valid one: {records:?}");
    assert!(records.contains(&good));

    // Only a newer record replaces the stored one.
    let older = sign(PeerRecord { seq: 0, ..record(110) }, SUBNET, 110);
    assert!(!records_in(client.ask(peers(vec![older.clone()])).await).contains(&older));
    let newer = sign(PeerRecord { seq: 2, ..record(110) }, SUBNET, 110);
    let records = records_in(client.ask(peers(vec![newer.clone()])).await);
    assert!(records.contains(&newer) && !records.contains(&good));
}

/// Persisting every record would let an attacker fill the store with fabricated keys.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn persists_only_records_of_peers_that_have_connected() {
    let mut node = Node::start(config(1, &[])).await;
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(79, &SUBNET), &node.address()).await;
    let (own, later) = (sign(record(79), SUBNET, 79), sign(record(80), SUBNET, 80));
    let fabricated = (110..120).map(|seed| sign(record(seed), SUBNET, seed));
    for item in fabricated.chain([later.clone(), own.clone()]) {
        client.ask(peers(vec![item])).await;
    }
    let mut kept = node.records(1).await;
    // This peer's record arrived earlier, and is reported once the peer connects.
    let _client = Client::connect(&SUBNET, ClientOptions::good(80, &SUBNET), &node.address()).await;
    kept.extend(node.records(1).await);
    assert_eq!(kept, [own, later]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn validates_a_gossiped_record_before_forwarding() {
    let node = Node::start(config(1, &[])).await;
    let watcher = Node::start(config(2, &[node.address()])).await;
    watcher.wait_connected(1).await;
    let topic = IdentTopic::new(Topic::Peers.path(&SUBNET));
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(79, &SUBNET), &node.address()).await;
    client.swarm.behaviour_mut().gossip.subscribe(&topic).unwrap();
    let hash = topic.hash();
    client
        .until("the node's subscription", |event| match event {
            SwarmEvent::Behaviour(ProtocolsEvent::Gossip(
                libp2p::gossipsub::Event::Subscribed { topic, .. },
            )) if topic == hash => Some(()),
            _ => None,
        })
        .await;
    let good = sign(record(110), SUBNET, 110);
    let gossip = &mut client.swarm.behaviour_mut().gossip;
    // Send one expired and one forged record. More rejections would graylist the client.
    let invalid_records = invalid_records();
    for item in [&invalid_records[0], &invalid_records[2], &good] {
        gossip.publish(topic.clone(), item.to_bytes()).unwrap();
    }
    let arrived = watcher.wait_for_peers("the good record", |peers| {
        let knows = |seed| peers.iter().any(|peer| peer.hotkey == hotkey(seed));
        assert!(!knows(100) && !knows(102), "{peers:?}");
        knows(110)
    });
    let drive = async {
        use futures::StreamExt as _;
        loop {
            client.swarm.select_next_some().await;
        }
    };
    tokio::select! {
        () = arrived => {}
        () = drive => {}
    }
    node.wait_for_peers("a penalty", |peers| {
        peers.iter().any(|peer| peer.hotkey == hotkey(79) && peer.score < -5.0)
    })
    .await;
}
