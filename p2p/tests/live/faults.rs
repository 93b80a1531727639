//! Network faults that a testnet injects.

use std::assert_matches;
use std::time::Duration;

use ganglion_p2p::{
    Config, Event, FaultControl, Nat, NetworkFaults, PeerInfo, Reachable, Relay, RequestError,
    Topic, Verdict, start_with_faults,
};
use ganglion_types::proto;
use ganglion_watchdog::WATCHDOG;

use crate::support::{Node, config, hotkey};

async fn faulty(config: Config, faults: NetworkFaults) -> (Node, FaultControl) {
    let (handle, events, control) = start_with_faults(config, faults).await.unwrap();
    (Node { handle, events }, control)
}

fn only(seeds: &[u8]) -> NetworkFaults {
    let reachable = Reachable::Only(seeds.iter().copied().map(hotkey).collect());
    NetworkFaults { reachable, ..NetworkFaults::default() }
}

/// Sends a request that the peer's network answers by itself, dialing if necessary.
async fn ask(from: &Node, to: u8) -> Result<(), RequestError> {
    let request = Some(proto::request::Request::Peers(proto::PeersRequest::default()));
    from.handle.ask(hotkey(to), proto::Request { request }, WATCHDOG).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_partition_closes_connections_refuses_new_ones_and_heals() {
    let mut other = Node::start(config(1, &[])).await;
    let (node, control) = faulty(config(2, &[other.address()]), NetworkFaults::default()).await;
    other.records(1).await;
    other.wait_subscribed(1).await;
    node.wait_subscribed(1).await;

    assert!(control.set(only(&[])).await);
    node.wait_connected(0).await;
    other.wait_connected(0).await;
    assert_matches!(ask(&node, 1).await, Err(RequestError::Unreachable));
    assert!(ask(&other, 2).await.is_err());

    assert!(control.set(NetworkFaults::default()).await);
    node.wait_subscribed(1).await;
    assert!(node.handle.peers()[0].score >= 0.0);
    node.handle.publish(Topic::Tasks, b"tasks".to_vec()).unwrap();
    assert_eq!(other.validate_next(Verdict::Accept).await.1, b"tasks");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_does_not_lead_around_a_partition() {
    let relay = Node::start(Config { relay: Relay::On, ..config(1, &[]) }).await;
    let behind = Config { nat: Nat::Behind, ..config(2, &[relay.address()]) };
    let (mut node, control) = faulty(behind, only(&[1])).await;
    let other = Node::start(config(3, &[relay.address()])).await;
    let has_circuit = |peer: &PeerInfo| peer.addresses.iter().any(|at| at.ends_with("circuit"));
    other.wait_for_peers("a circuit's address", |peers| peers.iter().any(has_circuit)).await;
    // Only a needed peer is dialed through a relay during its back-off.
    other.handle.prefer(vec![hotkey(2)]);

    assert!(ask(&other, 2).await.is_err());
    while let Ok(event) = node.events.try_recv() {
        assert!(!matches!(event, Event::Connected { peer } if peer == hotkey(3)));
    }

    assert!(control.set(NetworkFaults::default()).await);
    node.wait_subscribed(2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn round_trips_at_both_ends_follow_the_latency() {
    let none = NetworkFaults::default;
    let (other, other_control) = faulty(config(1, &[]), none()).await;
    let (node, control) = faulty(config(2, &[other.address()]), none()).await;
    other.wait_subscribed(1).await;
    node.wait_subscribed(1).await;

    let slow = Duration::from_millis(800);
    for latency in [slow, Duration::ZERO] {
        assert!(control.set(NetworkFaults { latency, ..none() }).await);
        assert!(other_control.set(none()).await);
        let shows = |rtt| (rtt >= slow) == (latency == slow);
        for end in [&node, &other] {
            end.wait_for_peers("the round trip", |peers| peers[0].rtt.is_some_and(shows)).await;
        }
    }
}
