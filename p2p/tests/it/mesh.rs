//! Peer discovery and connection limits.

use std::time::Instant;

use ganglion_p2p::{Config, Event, MismatchKind, PeerInfo, Topic, Verdict, topics};
use ganglion_types::{Item, SubnetId};
use ganglion_watchdog::WATCHDOG;
use libp2p::kad::{self, GetProvidersOk, QueryResult};
use libp2p::swarm::SwarmEvent;

use crate::support::raw_client::{Client, ClientOptions, ProtocolsEvent};
use crate::support::{Node, SUBNET, config, full_mesh};

const OTHER_SUBNET: SubnetId = SubnetId::new([9; 32]);
/// The protocol version that js-libp2p reports in `identify`.
const STOCK_VERSION: &str = "ipfs/0.1.0";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn twelve_nodes_connect_through_one_bootnode() {
    let mut nodes = full_mesh(12).await;

    // Every node has reported a signed record of every other node.
    for node in &mut nodes {
        assert!(node.records(11).await.iter().all(Item::verify));
    }

    let message = b"to everybody".to_vec();
    nodes[5].handle.publish(Topic::Weights, message.clone()).unwrap();
    for (at, node) in nodes.iter_mut().enumerate().filter(|(at, _)| *at != 5) {
        let got = node.validate_next(Verdict::Accept).await;
        assert_eq!(got, (Topic::Weights, message.clone()), "node {at}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn network_survives_its_bootnode_and_a_restarted_node_rejoins() {
    let mut nodes = full_mesh(6).await;
    let known = nodes[3].records(5).await;
    nodes.remove(0).stop().await;
    for node in &nodes {
        node.wait_connected(4).await;
    }
    nodes[0].handle.publish(Topic::Ops, b"still here".to_vec()).unwrap();
    for node in nodes.iter_mut().skip(1) {
        assert_eq!(node.validate_next(Verdict::Accept).await, (Topic::Ops, b"still here".to_vec()));
    }

    nodes.remove(2).stop().await;
    for node in &nodes {
        node.wait_connected(3).await;
    }
    let restarted = Node::start(Config { known, ..config(4, &[]) }).await;
    restarted.wait_connected(4).await;
    for node in &nodes {
        node.wait_connected(4).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disconnects_a_node_of_another_subnet() {
    let mut node = Node::start(config(1, &[])).await;
    let foreign = Config { subnet: OTHER_SUBNET, ..config(2, &[node.address()]) };
    let foreign = Node::start(foreign).await;
    node.event("its disconnect", |event| match event {
        Event::Disconnected { peer } if peer == foreign.hotkey() => Some(()),
        _ => None,
    })
    .await;
    foreign.wait_connected(0).await;
    let [mismatch] = &foreign.handle.mismatches()[..] else { panic!("one mismatch") };
    assert_eq!(mismatch.kind, MismatchKind::Subnet(SUBNET));
    assert!(node.address().starts_with(mismatch.bootnode.as_ref().unwrap()));
}

/// Connects a client that reports `version`, and lists the `rpc` and `kad` protocols of the given
/// subnets. Returns why the node disconnected it, or `None` if the node admitted it.
async fn mismatch_of(version: &str, rpc: &SubnetId, kad: &SubnetId) -> Option<MismatchKind> {
    let node = Node::start(config(1, &[])).await;
    let protocol_version = Some(version.to_owned());
    let options = ClientOptions { protocol_version, ..ClientOptions::good(77, rpc) };
    let _client = Box::pin(Client::connect(kad, options, &node.address())).await;

    // The node keeps the agent string only of a peer that it has admitted.
    let is_decided = |peers: &[PeerInfo]| {
        peers.iter().any(|peer| peer.agent.is_some()) || !node.handle.mismatches().is_empty()
    };
    node.wait_for_peers("the client's identity", is_decided).await;

    let mismatch = node.handle.mismatches().pop()?;
    node.wait_connected(0).await;
    Some(mismatch.kind)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn admits_another_libp2p_program_that_lists_a_protocol_of_the_subnet() {
    assert_eq!(mismatch_of(STOCK_VERSION, &SUBNET, &OTHER_SUBNET).await, None);
    assert_eq!(mismatch_of(STOCK_VERSION, &OTHER_SUBNET, &SUBNET).await, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disconnects_another_libp2p_program_that_belongs_to_another_subnet() {
    let lists_other = mismatch_of(STOCK_VERSION, &OTHER_SUBNET, &OTHER_SUBNET).await;
    assert_eq!(lists_other, Some(MismatchKind::Program));

    let other_version = topics::identity_protocol(&OTHER_SUBNET);
    let names_other = mismatch_of(&other_version, &SUBNET, &SUBNET).await;
    assert_eq!(names_other, Some(MismatchKind::Subnet(OTHER_SUBNET)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bootnode_address_with_a_wrong_peer_id_reports_the_right_one() {
    let boot = Node::start(config(1, &[])).await;
    let (right, expected) = (boot.handle.local_peer_id(), crate::support::hotkey(7));
    let address = boot.address().replace(&right, &ganglion_p2p::peer_id(&expected).unwrap());
    let node = Node::start(config(2, &[address])).await;
    node.handle.prefer(vec![expected]);
    node.wait_for_peers("a failed dial", |_| node.handle.unreachable() == [expected]).await;
    assert_eq!(node.handle.mismatches()[0].kind, MismatchKind::PeerId(right));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kademlia_returns_the_providers_of_the_subnet() {
    let nodes = full_mesh(3).await;
    let boot = nodes[0].address();
    let mut client = Client::connect(&SUBNET, ClientOptions::good(77, &SUBNET), &boot).await;
    let address = boot.parse().unwrap();
    let peer = client.node;
    client.swarm.behaviour_mut().kad.add_address(&peer, address);
    let expected: Vec<String> =
        nodes.iter().skip(1).map(|node| node.handle.local_peer_id()).collect();
    let deadline = Instant::now() + WATCHDOG;
    let mut found = Vec::new();
    while !expected.iter().all(|peer| found.contains(peer)) {
        assert!(Instant::now() < deadline, "{expected:?} in {found:?}");
        client.swarm.behaviour_mut().kad.get_providers(kad::RecordKey::new(SUBNET.as_bytes()));
        let providers = client
            .until("a look-up", |event| match event {
                SwarmEvent::Behaviour(ProtocolsEvent::Kad(
                    kad::Event::OutboundQueryProgressed {
                        result: QueryResult::GetProviders(result),
                        ..
                    },
                )) => Some(match result {
                    Ok(GetProvidersOk::FoundProviders { providers, .. }) => providers,
                    _ => Default::default(),
                }),
                _ => None,
            })
            .await;
        found.extend(providers.iter().map(ToString::to_string));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreachable_bootnode_is_reported_with_the_cause_until_it_answers() {
    let boot = Node::start(config(1, &[])).await;
    let (address, listen) = (boot.address(), boot.handle.listen_addresses());
    boot.handle.shutdown();
    boot.handle.stopped().await;
    let node =
        Node::start(config(2, &[address.replace("/ip4/127.0.0.1", "/dns4/localhost")])).await;
    let failures = || node.handle.bootnode_failures();
    node.wait_for_peers("a failed dial", |_| !failures().is_empty()).await;
    assert!(failures()[0].cause.starts_with("Connection refused"), "{:?}", failures());
    let _boot = Node::start(Config { listen, ..config(1, &[]) }).await;
    node.wait_for_peers("no failure", |_| failures().is_empty()).await;
}
