//! A node must survive a misbehaving client, penalize it and keep serving other peers.

use std::time::Duration;

use ganglion_p2p::{Event, Fault, Topic, Verdict, limits, refused, topics};
use ganglion_types::proto;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_watchdog::WATCHDOG;
use libp2p::gossipsub::IdentTopic;
use libp2p::swarm::SwarmEvent;
use prost::Message as _;

use crate::support::raw_client::{Client, ClientOptions, ProtocolsEvent, decode, frame};
use crate::support::{Node, SUBNET, config, hotkey};

const HOSTILE: u8 = 66;

fn code(response: &proto::Response) -> Option<u32> {
    match &response.response {
        Some(Response::Refused(refused)) => Some(refused.code),
        _ => None,
    }
}

/// Asserts that a new, well-behaved peer gets a response from `node`.
async fn assert_serves(node: &Node) {
    let honest = Node::start(config(50, &[node.address()])).await;
    honest.wait_connected(1).await;
    let request = Request::Peers(proto::PeersRequest { mine: Vec::new() });
    let request = proto::Request { request: Some(request) };
    assert!(honest.handle.ask(node.hotkey(), request, WATCHDOG).await.is_ok());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn broken_requests_are_refused_with_a_code_and_end_in_a_ban() {
    let node = Node::start(config(1, &[])).await;
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(HOSTILE, &SUBNET), &node.address()).await;

    let oversize = u32::try_from(limits::REQUEST_BYTES + 1).unwrap().to_be_bytes().to_vec();
    let response = decode(&client.exchange(oversize).await.unwrap());
    assert_eq!(code(&response), Some(refused::OVERSIZE));

    let response = decode(&client.exchange(frame(&[0xff; 40])).await.unwrap());
    assert_eq!(code(&response), Some(refused::MALFORMED));

    let many = Request::Items(proto::ItemsRequest { ids: vec![Vec::new(); 500_000] });
    let response = client.ask(proto::Request { request: Some(many) }).await;
    assert_eq!(code(&response), Some(refused::MALFORMED));

    // An unknown request kind may come from a newer version, so its penalty is tiny.
    let response = client.ask(proto::Request::default()).await;
    assert_eq!(code(&response), Some(refused::UNKNOWN));

    let is_below = |score: f64| {
        node.handle.peers().iter().any(|peer| peer.hotkey == hotkey(HOSTILE) && peer.score <= score)
    };
    node.wait_for_peers("a penalty", |_| is_below(-55.0)).await;
    assert!(!is_below(-65.0));

    // Three more faults exceed 100 points despite decay. The peer is banned and cannot reconnect.
    for _ in 0..3 {
        let _ = client.exchange(frame(&[0xff; 40])).await;
    }
    node.wait_connected(0).await;
    let address: libp2p::Multiaddr = node.address().parse().unwrap();
    client.swarm.dial(address).unwrap();
    client
        .until("a refused connection", |event| {
            let closed = matches!(
                event,
                SwarmEvent::ConnectionClosed { .. } | SwarmEvent::OutgoingConnectionError { .. }
            );
            closed.then_some(())
        })
        .await;
    assert_serves(&node).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn excess_pending_requests_are_refused_as_busy() {
    let mut node = Node::start(config(1, &[])).await;
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(HOSTILE, &SUBNET), &node.address()).await;
    let request = Request::Blob(proto::BlobRequest { digest: vec![1; 32], offset: 0 });
    let bytes = frame(&proto::Request { request: Some(request) }.encode_to_vec());
    let peer = client.node;
    for _ in 0..limits::INBOUND_PEER_MAX + 4 {
        client.swarm.behaviour_mut().rpc.send_request(&peer, bytes.clone());
    }
    for _ in 0..4 {
        let response = client.until("a response", response_bytes).await;
        assert_eq!(code(&decode(&response)), Some(refused::BUSY));
    }
    for _ in 0..limits::INBOUND_PEER_MAX {
        node.event("a request", |event| matches!(event, Event::Request { .. }).then_some(())).await;
    }
}

/// Store reads are expensive, so the node receives only as many as fit in the requester's quota.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_store_reads_are_served_one_at_a_time() {
    const REQUESTS: usize = 8;
    let mut node = Node::start(config(1, &[])).await;
    let mut client =
        Client::connect(&SUBNET, ClientOptions::good(HOSTILE, &SUBNET), &node.address()).await;
    let peer = client.node;
    let epochs = Request::Epochs(proto::EpochsRequest { from: 1, max: 64 });
    let epochs = proto::Request { request: Some(epochs) };
    for request in std::iter::repeat_n(epochs, REQUESTS).chain([blob()]) {
        client.swarm.behaviour_mut().rpc.send_request(&peer, frame(&request.encode_to_vec()));
    }
    let next_request = |event| match event {
        Event::Request { request, token, .. } => Some((request, token)),
        _ => None,
    };
    let (mut reads, mut others) = (Vec::new(), 0);
    for _ in 0..=REQUESTS {
        let (request, token) = tokio::select! {
            next_request = node.event("a request", next_request) => next_request,
            () = drive(&mut client) => unreachable!(),
        };
        if request == blob() {
            others += 1;
        } else {
            reads.push(token);
        }
        assert!(reads.len() <= 1, "{} at once", reads.len());
        if others == 1 {
            for token in reads.drain(..) {
                let epochs = Response::Epochs(proto::Epochs::default());
                node.handle.respond(token, proto::Response { response: Some(epochs) });
            }
        }
    }
    assert_eq!(others, 1);
}

/// The read budget for pending requests applies to a connection, across all of its streams.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn large_requests_from_one_peer_do_not_block_others() {
    let mut node = Node::start(config(1, &[])).await;
    let task = |size| {
        let task = proto::TaskRequest { input: vec![7; size], ..Default::default() };
        proto::Request { request: Some(Request::Task(task)) }
    };
    let large = frame(&task(limits::REQUEST_BYTES - 1024).encode_to_vec());
    for seed in [67, 68] {
        let options = ClientOptions::good(seed, &SUBNET);
        let mut client = Client::connect(&SUBNET, options, &node.address()).await;
        let peer = client.node;
        for _ in 0..2 {
            client.swarm.behaviour_mut().rpc.send_request(&peer, large.clone());
        }
        for _ in 0..2 {
            let next_request = |event| matches!(event, Event::Request { .. }).then_some(());
            tokio::select! {
                () = node.event("a request", next_request) => {}
                () = drive(&mut client) => {}
            }
        }
        assert_eq!(code(&client.ask(task(200 * 1024)).await), Some(refused::BUSY));
    }
}

/// Answers every request with a part of a blob, of `size` bytes.
async fn serve_blobs(node: &mut Node, size: usize) {
    loop {
        let token = node
            .event("a request", |event| match event {
                Event::Request { token, .. } => Some(token),
                _ => None,
            })
            .await;
        let part = proto::BlobPart { bytes: vec![7; size], size: 0 };
        node.handle.respond(token, proto::Response { response: Some(Response::Blob(part)) });
    }
}

/// Connects a peer that sends several requests and reads no large response. Waits until all but
/// `granted` are refused.
async fn connect_slow_reader(address: &str, seed: u8, granted: usize) -> Client {
    const REQUESTS: usize = 8;
    let options = ClientOptions { ignores_responses: true, ..ClientOptions::good(seed, &SUBNET) };
    let mut client = Client::connect(&SUBNET, options, address).await;
    let peer = client.node;
    for _ in 0..REQUESTS {
        let bytes = frame(&blob().encode_to_vec());
        client.swarm.behaviour_mut().rpc.send_request(&peer, bytes);
    }
    for _ in granted..REQUESTS {
        let refused = client.until("a refusal", response_bytes).await;
        assert_eq!(code(&decode(&refused)), Some(refused::BUSY));
    }
    client
}

fn blob() -> proto::Request {
    let blob = Request::Blob(proto::BlobRequest { digest: vec![1; 32], offset: 0 });
    proto::Request { request: Some(blob) }
}

/// An unread response stays in memory until it times out.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peers_that_read_no_responses_cannot_keep_the_budget_full() {
    const SIZE: usize = limits::RESPONSE_BYTES - 1024;
    let mut node = Node::start(config(1, &[])).await;
    let address = node.address();
    let honest = Node::start(config(50, std::slice::from_ref(&address))).await;
    honest.wait_connected(1).await;
    let hotkey = node.hotkey();
    let ask = || honest.handle.ask(hotkey, blob(), WATCHDOG);
    // At first, each peer gets one large response until the budget is full. Once marked as slow,
    // they get half of the budget together.
    for all in [[1, 1, 1, 1], [1, 1, 0, 0]] {
        let attack = async {
            let mut clients = Vec::new();
            for (seed, granted) in (66..).zip(all) {
                clients.push(Box::pin(connect_slow_reader(&address, seed, granted)).await);
            }
            clients
        };
        let clients = tokio::select! {
            clients = attack => clients,
            () = serve_blobs(&mut node, SIZE) => unreachable!(),
        };
        let response = tokio::select! {
            response = ask() => response,
            () = serve_blobs(&mut node, SIZE) => unreachable!(),
        };
        assert_eq!(response.is_ok(), all.contains(&0), "{response:?}");
        // Disconnecting the peers releases their responses.
        drop(clients);
        node.wait_connected(1).await;
    }
}

/// Unread responses fill the socket buffers, so the connection cannot close gracefully.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_banned_peer_that_reads_nothing_more_loses_its_connection() {
    const SIZE: usize = 270 * 1024;
    let mut node = Node::start(config(1, &[])).await;
    let options = ClientOptions { manual_io: true, ..ClientOptions::good(HOSTILE, &SUBNET) };
    let mut client = Client::connect(&SUBNET, options, &node.address()).await;
    let peer = client.node;
    for _ in 0..limits::INBOUND_PEER_MAX {
        let bytes = frame(&blob().encode_to_vec());
        client.swarm.behaviour_mut().rpc.send_request(&peer, bytes);
    }
    let mut tokens = Vec::new();
    while tokens.len() < limits::INBOUND_PEER_MAX {
        let next_request = |event| match event {
            Event::Request { token, .. } => Some(token),
            _ => None,
        };
        tokio::select! {
            token = node.event("a request", next_request) => tokens.push(token),
            () = drive(&mut client) => {}
        }
    }
    // The client is no longer polled. Its streams have 8 MiB of credit, more than a socket buffers.
    for token in tokens {
        let part = proto::BlobPart { bytes: vec![7; SIZE], size: 0 };
        node.handle.respond(token, proto::Response { response: Some(Response::Blob(part)) });
    }
    let mut interval = tokio::time::interval(Duration::from_millis(20));
    while sent(&node) < 1 << 20 {
        interval.tick().await;
    }
    // Points decay, so five faults fall just short of a ban.
    for _ in 0..6 {
        node.handle.penalize(hotkey(HOSTILE), Fault::Malformed);
    }
    let disconnected = |event| matches!(event, Event::Disconnected { .. }).then_some(());
    node.event("the end of the connection", disconnected).await;
    drop(client);
}

/// Without pings, a dead connection would never be detected.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disconnects_a_peer_without_ping() {
    let mut node = Node::start(config(1, &[])).await;
    let options = ClientOptions { pings: false, ..ClientOptions::good(HOSTILE, &SUBNET) };
    let client = Client::connect(&SUBNET, options, &node.address()).await;
    let disconnected = |event| matches!(event, Event::Disconnected { .. }).then_some(());
    node.event("the end of the connection", disconnected).await;
    drop(client);
}

/// Returns the number of bytes that a node has sent.
fn sent(node: &Node) -> u64 {
    let metrics = node.handle.libp2p_metrics().into_iter();
    let bandwidth = metrics.filter(|metric| metric.name.ends_with("bandwidth_bytes_total"));
    bandwidth
        .flat_map(|metric| metric.samples)
        .filter(|sample| sample.labels.iter().any(|(_, value)| value == "Outbound"))
        .map(|sample| sample.value as u64)
        .sum()
}

fn response_bytes(event: SwarmEvent<ProtocolsEvent>) -> Option<Vec<u8>> {
    use libp2p::request_response::{Event, Message};
    match event {
        SwarmEvent::Behaviour(ProtocolsEvent::Rpc(Event::Message {
            message: Message::Response { response, .. },
            ..
        })) => Some(response),
        _ => None,
    }
}

/// Sends invalid bytes on a stream of each supported protocol.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn garbage_on_any_protocol_leaves_the_node_up() {
    let node = Node::start(config(1, &[])).await;
    let protocols = [
        topics::kad_protocol(&SUBNET),
        topics::rpc_protocol(&SUBNET),
        "/meshsub/1.2.0".into(),
        "/meshsub/1.1.0".into(),
        "/ipfs/id/push/1.0.0".into(),
        "/ipfs/ping/1.0.0".into(),
    ];
    for (at, protocol) in (100u8..).zip(protocols) {
        let options =
            ClientOptions { protocol: protocol.clone(), ..ClientOptions::good(at, &SUBNET) };
        let mut client = Client::connect(&SUBNET, options, &node.address()).await;
        // A huge length, a length without data, invalid protobuf and an unterminated varint.
        let frames: [&[u8]; 4] =
            [&[0xff, 0xff, 0xff, 0xff, 0x0f, 1, 2, 3], &[40], &[3, 0xff, 0xff, 0xff], &[0xff; 64]];
        for frame in frames {
            // Any outcome is fine, as long as the stream ends.
            let _ = client.exchange(frame.to_vec()).await;
        }
    }
    assert_serves(&node).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn malformed_gossip_is_dropped_and_penalized() {
    let mut node = Node::start(config(1, &[])).await;
    let topic = IdentTopic::new(Topic::Tasks.path(&SUBNET));
    for (seed, signed, size) in [(70, false, oversize_length()), (71, true, 10)] {
        let options = ClientOptions { signed_gossip: signed, ..ClientOptions::good(seed, &SUBNET) };
        let mut client = Client::connect(&SUBNET, options, &node.address()).await;
        subscribed(&mut client, &topic).await;
        for number in 0..2u8 {
            let gossip = &mut client.swarm.behaviour_mut().gossip;
            gossip.publish(topic.clone(), vec![number; size]).unwrap();
        }
        let penalized = async {
            node.wait_for_peers("a penalty", |peers| {
                peers.iter().any(|peer| peer.hotkey == hotkey(seed) && peer.score < -5.0)
            })
            .await;
        };
        tokio::select! {
            () = penalized => {}
            () = drive(&mut client) => {}
        }
    }
    // The invalid messages were not delivered, so the valid one arrives first.
    let honest = Node::start(config(50, &[node.address()])).await;
    honest.handle.publish(Topic::Tasks, b"good".to_vec()).unwrap();
    assert_eq!(node.validate_next(Verdict::Accept).await.1, b"good");
}

fn oversize_length() -> usize {
    Topic::Tasks.limit() + 2048
}

async fn subscribed(client: &mut Client, topic: &IdentTopic) {
    client.swarm.behaviour_mut().gossip.subscribe(topic).unwrap();
    let hash = topic.hash();
    client
        .until("the node's subscription", |event| match event {
            SwarmEvent::Behaviour(ProtocolsEvent::Gossip(
                libp2p::gossipsub::Event::Subscribed { topic, .. },
            )) if topic == hash => Some(()),
            _ => None,
        })
        .await;
}

/// Polls the client forever.
async fn drive(client: &mut Client) {
    use futures::StreamExt as _;
    loop {
        client.swarm.select_next_some().await;
    }
}
