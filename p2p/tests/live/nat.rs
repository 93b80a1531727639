//! Nodes behind NAT, and access to relays. Tests with real routers are in `soak`.
#![expect(
    unreachable_code,
    reason = "`NetworkBehaviour` derives code for events that cannot exist"
)]

use std::assert_matches;

use futures::future::LocalBoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use ganglion_p2p::{Config, Event, Nat, PeerInfo, Reach, Relay, Topic, Verdict, limits, topics};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{SubnetId, proto};
use ganglion_watchdog::WATCHDOG;
use libp2p::gossipsub::IdentTopic;
use libp2p::identity::Keypair;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::{ConnectionId, NetworkBehaviour, SwarmEvent};
use libp2p::{
    Multiaddr, PeerId, Swarm, SwarmBuilder, identify, noise, ping, relay, request_response, tcp,
    yamux,
};
use tokio::time::{Instant, timeout_at};

use crate::support::raw_client::{self, ClientOptions};
use crate::support::{Node, SUBNET, config, hotkey};

async fn relay_node(seed: u8) -> Node {
    Node::start(Config { relay: Relay::On, ..config(seed, &[]) }).await
}

async fn node_behind_nat(seed: u8, relay: &Node) -> Node {
    let node = Node::start(Config { nat: Nat::Behind, ..config(seed, &[relay.address()]) }).await;
    let deadline = Instant::now() + WATCHDOG;
    while !node.handle.listen_addresses().iter().any(|address| is_circuit(address)) {
        let changed = timeout_at(deadline, node.handle.peers_changed()).await;
        assert!(changed.is_ok(), "no slot: {:?}", node.handle.listen_addresses());
    }
    node
}

fn is_circuit(address: &str) -> bool {
    address.ends_with("/p2p-circuit")
}

fn has_only_relay_addresses(peer: &PeerInfo) -> bool {
    !peer.addresses.is_empty() && peer.addresses.iter().all(|address| is_circuit(address))
}

/// Neither node advertises a direct address, so they must first connect through the relay.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_behind_nat_connect_through_a_relay_and_then_directly() {
    let relay = relay_node(1).await;
    let mut miner = node_behind_nat(2, &relay).await;
    let requester = node_behind_nat(3, &relay).await;
    assert_eq!(miner.handle.reach(), Reach::Behind);
    let is_connected = |peers: &[PeerInfo]| {
        peers.iter().any(|peer| {
            peer.hotkey == hotkey(2) && peer.connected && has_only_relay_addresses(peer)
        })
    };
    requester.wait_for_peers("the miner", is_connected).await;

    let answering = tokio::spawn(async move {
        let token = miner
            .event("a request", |event| match event {
                Event::Request { token, .. } => Some(token),
                _ => None,
            })
            .await;
        let blob = proto::BlobPart { bytes: vec![1, 2, 3], size: 3 };
        miner.handle.respond(token, proto::Response { response: Some(Response::Blob(blob)) });
        miner
    });
    let blob = Request::Blob(proto::BlobRequest { digest: vec![1; 32], offset: 0 });
    let request = proto::Request { request: Some(blob) };
    let answer =
        requester.handle.ask(hotkey(2), request, WATCHDOG).await.expect("the miner answers");
    assert_matches!(answer.response, Some(Response::Blob(blob)) if blob.bytes == [1, 2, 3]);
    let miner = answering.await.expect("the responder task finishes");

    for (node, other) in [(&requester, 2), (&miner, 3)] {
        let direct = |peers: &[PeerInfo]| {
            peers.iter().any(|p| p.hotkey == hotkey(other) && p.connected && !p.relayed)
        };
        node.wait_for_peers("a direct connection", direct).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn public_node_detects_its_reachability_and_relays() {
    let requester = Node::start(config(1, &[])).await;
    let node = Node::start(config(2, &[requester.address()])).await;
    let deadline = Instant::now() + WATCHDOG;
    while node.handle.reach() != Reach::Public {
        let changed = timeout_at(deadline, node.handle.peers_changed()).await;
        assert!(changed.is_ok(), "{:?}", node.handle.reach());
    }
    // The dial-back was not mistaken for a restart, so the first connection is still open.
    node.wait_connected(1).await;
    let mut client = RelayClient::connect(7, &SUBNET, &node).await;
    assert!(client.request_reservation().await);
}

/// A reservation whose expiry overflows the clock makes libp2p panic.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connection_survives_an_overflowing_reservation_expiry() {
    let protocol = relay::HOP_PROTOCOL_NAME.to_string();
    let mut relay =
        raw_client::swarm(&SUBNET, &ClientOptions { protocol, ..ClientOptions::good(9, &SUBNET) });
    relay.listen_on("/ip4/127.0.0.1/tcp/0".parse().unwrap()).unwrap();
    let address = loop {
        if let SwarmEvent::NewListenAddr { address, .. } = relay.select_next_some().await {
            break address.with_p2p(*relay.local_peer_id()).unwrap();
        }
    };
    let topic = IdentTopic::new(Topic::Tasks.path(&SUBNET));
    relay.behaviour_mut().gossip.subscribe(&topic).unwrap();
    let config = Config { nat: Nat::Behind, ..config(1, &[address.to_string()]) };
    let mut node = Node::start(config).await;

    // Encode a STATUS message with OK and a reservation that has expiry 2^64 - 1 and one address.
    let address_bytes = address.to_vec();
    let length = |bytes: &[u8]| u8::try_from(bytes.len()).unwrap();
    let expire = [&[0x08][..], &[0xff; 9], &[0x01]].concat();
    let reservation = [&expire, &[0x12, length(&address_bytes)][..], &address_bytes].concat();
    let answer =
        [&[0x08, 2][..], &[0x1a, length(&reservation)], &reservation, &[0x28, 100]].concat();
    let answer = [&[length(&answer)], &answer[..]].concat();
    let mut answered = false;
    let mut received = 0u8;
    while received < 10 {
        tokio::select! {
            event = relay.select_next_some() => match event {
                SwarmEvent::Behaviour(raw_client::ProtocolsEvent::Rpc(request_response::Event::Message {
                    message: request_response::Message::Request { channel, .. }, ..
                })) => {
                    relay.behaviour_mut().rpc.send_response(channel, answer.clone()).unwrap();
                }
                SwarmEvent::Behaviour(raw_client::ProtocolsEvent::Rpc(
                    request_response::Event::ResponseSent { .. },
                )) => {
                    answered = true;
                    relay.behaviour_mut().gossip.publish(topic.clone(), vec![received]).unwrap();
                }
                SwarmEvent::ConnectionClosed { cause, .. } => panic!("{cause:?}"),
                _ => {}
            },
            (_, bytes) = node.validate_next(Verdict::Accept) => {
                assert!(answered && bytes == [received]);
                received += 1;
                relay.behaviour_mut().gossip.publish(topic.clone(), vec![received]).unwrap();
            }
        }
    }
}

#[derive(NetworkBehaviour)]
struct Protocols {
    identify: identify::Behaviour,
    ping: ping::Behaviour,
    relay: relay::client::Behaviour,
}

/// A plain libp2p relay client with an unregistered key.
struct RelayClient {
    swarm: Swarm<Protocols>,
    relay: Multiaddr,
}

impl RelayClient {
    /// Dials `node` and waits for the connection.
    async fn connect(seed: u8, subnet: &SubnetId, node: &Node) -> Self {
        let keypair = Keypair::ed25519_from_bytes([seed; 32]).unwrap();
        let protocol = topics::identity_protocol(subnet);
        let mut swarm = SwarmBuilder::with_existing_identity(keypair)
            .with_tokio()
            .with_tcp(tcp::Config::default(), noise::Config::new, yamux::Config::default)
            .unwrap()
            .with_relay_client(noise::Config::new, yamux::Config::default)
            .unwrap()
            .with_behaviour(|keypair, relay| Protocols {
                ping: ping::Behaviour::default(),
                identify: identify::Behaviour::new(identify::Config::new(
                    protocol,
                    keypair.public(),
                )),
                relay,
            })
            .unwrap()
            .with_swarm_config(|config| config.with_idle_connection_timeout(WATCHDOG))
            .with_connection_timeout(WATCHDOG)
            .build();
        let relay: Multiaddr = node.address().parse().unwrap();
        swarm.dial(relay.clone()).unwrap();
        let mut client = Self { swarm, relay };
        while !matches!(client.next().await, SwarmEvent::ConnectionEstablished { .. }) {}
        client
    }

    async fn next(&mut self) -> SwarmEvent<ProtocolsEvent> {
        timeout_at(Instant::now() + WATCHDOG, self.swarm.select_next_some())
            .await
            .expect("an event")
    }

    /// Requests a reservation, and returns whether it was accepted.
    async fn request_reservation(&mut self) -> bool {
        let slot = self.relay.clone().with(Protocol::P2pCircuit);
        let listener = self.swarm.listen_on(slot).unwrap();
        loop {
            match self.next().await {
                SwarmEvent::Behaviour(ProtocolsEvent::Relay(
                    relay::client::Event::ReservationReqAccepted { .. },
                )) => return true,
                SwarmEvent::ListenerClosed { listener_id, .. } if listener_id == listener => {
                    return false;
                }
                SwarmEvent::ConnectionClosed { .. } => return false,
                _ => {}
            }
        }
    }

    /// Dials a peer through the relay, and returns the connection unless the relay refused.
    async fn open_circuit(&mut self, to: PeerId) -> Option<ConnectionId> {
        let address = self.relay.clone().with(Protocol::P2pCircuit).with(Protocol::P2p(to));
        self.swarm.dial(address).unwrap();
        loop {
            match self.next().await {
                SwarmEvent::ConnectionEstablished { peer_id, connection_id, .. }
                    if peer_id == to =>
                {
                    return Some(connection_id);
                }
                SwarmEvent::OutgoingConnectionError { error, .. } => {
                    assert!(format!("{error:?}").contains("ResourceLimitExceeded"), "{error:?}");
                    return None;
                }
                _ => {}
            }
        }
    }

    /// Keeps the client's connections alive in the background.
    fn spawn(mut self) -> tokio::task::JoinHandle<()> {
        tokio::spawn(async move {
            loop {
                self.swarm.select_next_some().await;
            }
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_destination_cannot_use_all_circuits() {
    let node = relay_node(1).await;
    let mut destinations = Vec::new();
    for seed in [7, 8] {
        let mut client = RelayClient::connect(seed, &SUBNET, &node).await;
        assert!(client.request_reservation().await);
        destinations.push(*client.swarm.local_peer_id());
        client.spawn();
    }
    let [popular, other] = destinations[..] else { unreachable!() };

    let mut sources = Vec::new();
    for seed in (20..).take(limits::CIRCUITS_PEER_MAX / 4) {
        let mut source = RelayClient::connect(seed, &SUBNET, &node).await;
        for number in 0..5 {
            assert_eq!(source.open_circuit(popular).await.is_some(), number < 4, "{seed} {number}");
        }
        sources.push(source.spawn());
    }
    let mut late = RelayClient::connect(11, &SUBNET, &node).await;
    assert!(late.open_circuit(popular).await.is_none());
    assert!(late.open_circuit(other).await.is_some());

    node.handle.set_registered(vec![hotkey(13)]);
    let mut miner = RelayClient::connect(13, &SUBNET, &node).await;
    assert!(miner.open_circuit(popular).await.is_some());

    node.handle.prefer(vec![hotkey(12)]);
    let mut validator = RelayClient::connect(12, &SUBNET, &node).await;
    assert!(validator.open_circuit(popular).await.is_some());

    sources[0].abort();
    let deadline = Instant::now() + WATCHDOG;
    while late.open_circuit(popular).await.is_none() {
        assert!(Instant::now() < deadline, "closed circuits still count");
    }
}

/// The number of circuits that libp2p's relay can be opening on one connection.
const OPENING_MAX: usize = 10;

/// Returns a client with a reservation. It accepts no circuit until it is spawned.
async fn silent_destination(relay: &Node) -> (RelayClient, PeerId) {
    let mut client = RelayClient::connect(7, &SUBNET, relay).await;
    assert!(client.request_reservation().await);
    let id = *client.swarm.local_peer_id();
    (client, id)
}

/// Circuit requests, each of which yields whether its circuit opened.
type Requests = FuturesUnordered<LocalBoxFuture<'static, bool>>;

/// Requests as many circuits as one destination may have, each from a client of its own. Returns
/// once the relay has all of them, which it shows by refusing one more.
async fn burst(relay: &Node, destination: PeerId, first_seed: u8) -> Requests {
    let mut requests = Requests::new();
    for seed in (first_seed..).take(limits::CIRCUITS_PEER_MAX + 1) {
        let mut source = RelayClient::connect(seed, &SUBNET, relay).await;
        requests
            .push(async move { source.open_circuit(destination).await.is_some() }.boxed_local());
    }
    assert_eq!(requests.next().await, Some(false));
    requests
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_circuit_of_a_burst_opens() {
    let node = relay_node(1).await;
    let (destination, id) = silent_destination(&node).await;
    let requests = burst(&node, id, 20).await;

    destination.spawn();
    assert_eq!(requests.collect::<Vec<_>>().await, [true; limits::CIRCUITS_PEER_MAX]);
}

/// libp2p keeps opening a circuit whose source has left, so that circuit still takes a turn.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_whose_sources_left_costs_the_next_one_no_circuit() {
    let node = relay_node(1).await;
    let (destination, id) = silent_destination(&node).await;
    let abandoned = burst(&node, id, 20).await;
    node.wait_for_peers("the sources", |peers| peers.len() > limits::CIRCUITS_PEER_MAX).await;
    drop(abandoned);
    node.wait_connected(1).await;

    let requests = burst(&node, id, 100).await;
    destination.spawn();
    assert_eq!(requests.collect::<Vec<_>>().await, [true; limits::CIRCUITS_PEER_MAX]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_that_wait_for_a_silent_destination_are_refused_and_free_their_capacity() {
    let node = relay_node(1).await;
    let (destination, id) = silent_destination(&node).await;
    let mut requests = burst(&node, id, 20).await;
    while requests.len() > OPENING_MAX {
        assert_eq!(requests.next().await, Some(false));
    }

    destination.spawn();
    let mut late = RelayClient::connect(11, &SUBNET, &node).await;
    assert!(late.open_circuit(id).await.is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reservations_per_peer_are_rate_limited() {
    let node = relay_node(1).await;
    let mut client = RelayClient::connect(7, &SUBNET, &node).await;
    for number in 0..limits::RESERVATIONS_BURST {
        assert!(client.request_reservation().await, "slot {number}");
    }
    assert!(!client.request_reservation().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refuses_reservations_from_another_subnet() {
    let node = relay_node(1).await;
    let mut outsider = RelayClient::connect(7, &SubnetId::new([9; 32]), &node).await;
    assert!(!outsider.request_reservation().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refuses_reservations_when_relaying_is_off() {
    let node = Node::start(Config { relay: Relay::Off, ..config(1, &[]) }).await;
    let mut client = RelayClient::connect(7, &SUBNET, &node).await;
    assert!(!client.request_reservation().await);
}
