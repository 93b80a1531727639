mod carriers;
mod forwarding;
mod gossip_budgets;
mod liveness;

use super::*;
use crate::class::Class;
use crate::error::RequestError;
use crate::frame::Frame;
use crate::gossip::PendingMessage;
use crate::handle::{RequestId, Verdict};
use crate::request::{LOST_AFTER, OUTBOUND_PEER_MAX, OutboundRequest, Reply};
use crate::request_kind::RequestKind;
use ganglion_types::proto;
use libp2p::gossipsub;

use crate::handle::Direction;
use crate::topics::Topic;

#[tokio::test]
async fn subscription_changes_update_the_snapshot_once_per_tick() {
    let (now, key) = (Instant::now(), SigningKey::from_bytes(&[3; 32]));
    let validated = ValidatedConfig::new(Config::new(key, SubnetId::new([1; 32]))).unwrap();
    let (sender, _events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, mut snapshots) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
    let peer = identity::peer_of(&sign::hotkey_of(&SigningKey::from_bytes(&[4; 32]))).unwrap();
    service.peers.on_connected(peer, Direction::Inbound, now);
    for _ in 0..100 {
        for topic in Topic::ALL.map(|topic| service.topics.hash(topic)) {
            let event = gossipsub::Event::Subscribed { peer_id: peer, topic: topic.clone() };
            service.on_gossip(event, now);
            assert!(!snapshots.has_changed().unwrap());
        }
        let topic = service.topics.hash(Topic::Tasks);
        service.on_gossip(gossipsub::Event::Unsubscribed { peer_id: peer, topic }, now);
    }
    service.on_tick(Due::default());
    assert!(snapshots.has_changed().unwrap(), "the tick publishes the latest state");
    assert_eq!(snapshots.borrow_and_update().peers.len(), 1);
    service.on_tick(Due::default());
    assert!(!snapshots.has_changed().unwrap());
}

#[tokio::test]
async fn only_verdicts_that_forward_or_penalize_wake_the_service() {
    let (now, key) = (Instant::now(), SigningKey::from_bytes(&[3; 32]));
    let validated = ValidatedConfig::new(Config::new(key, SubnetId::new([1; 32]))).unwrap();
    let (sender, _events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, _snapshots) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
    for (forward, verdict, is_urgent) in [
        (true, Verdict::Accept, true),
        (false, Verdict::Reject, true),
        (false, Verdict::Accept, false),
        (true, Verdict::Ignore, false),
    ] {
        let (id, from) = (gossipsub::MessageId::new(&[1]), PeerId::random());
        let waiting =
            PendingMessage { id, from, topic: Topic::Tasks, forward, distant_member: None };
        let token = service.pending.insert(waiting, now).unwrap();
        assert_eq!(token.is_urgent(verdict), is_urgent, "{forward} {verdict:?}");
        service.defer.try_send(Completion::Verdict { token, verdict }).unwrap();
        service.on_tick(Due::default());
        assert!(service.pending.take(token).is_none(), "a tick applies a deferred verdict");
    }
}

/// Simulates a connection whose task has died, so its requests never complete.
#[tokio::test]
async fn lost_request_fails_and_disconnects_its_peer() {
    let (now, key) = (Instant::now(), SigningKey::from_bytes(&[3; 32]));
    let validated = ValidatedConfig::new(Config::new(key, SubnetId::new([1; 32]))).unwrap();
    let (sender, mut events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, _snapshots) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
    let hotkey = sign::hotkey_of(&SigningKey::from_bytes(&[4; 32]));
    let peer = identity::peer_of(&hotkey).unwrap();
    service.peers.on_connected(peer, Direction::Inbound, now);
    for _ in 0..OUTBOUND_PEER_MAX {
        let rpc = &mut service.swarm.behaviour_mut().rpc;
        let id = rpc.send_request(&peer, Frame::new(proto::Request::default()));
        let reply = Reply::Event(RequestId(1));
        service.outbound.insert(
            id,
            OutboundRequest {
                peer,
                class: Class::Unregistered,
                kind: RequestKind::Status,
                reply,
                since: now,
            },
        );
    }
    service.fail_lost_requests(now + LOST_AFTER / 2);
    assert!(
        !service.outbound.has_capacity(&peer, Class::Unregistered, RequestKind::Status)
            && events.try_recv().is_err()
    );
    service.fail_lost_requests(now + LOST_AFTER);
    assert!(service.outbound.has_capacity(&peer, Class::Unregistered, RequestKind::Status));
    assert_eq!(service.peers.connected_count(), 0);
    service.on_disconnected(peer, now + LOST_AFTER);
    let (mut failures, mut disconnects) = (0, 0);
    while let Ok(event) = events.try_recv() {
        match event {
            Event::Response { result: Err(RequestError::ConnectionLost), .. } => failures += 1,
            Event::Disconnected { peer } if peer == hotkey => disconnects += 1,
            other => panic!("{other:?}"),
        }
    }
    assert_eq!((failures, disconnects), (OUTBOUND_PEER_MAX, 1));
}

#[tokio::test]
async fn lost_request_does_not_disconnect_a_reconnected_peer() {
    let (now, key) = (Instant::now(), SigningKey::from_bytes(&[3; 32]));
    let validated = ValidatedConfig::new(Config::new(key, SubnetId::new([1; 32]))).unwrap();
    let (sender, _events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, _snapshots) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
    let peer = identity::peer_of(&sign::hotkey_of(&SigningKey::from_bytes(&[4; 32]))).unwrap();
    service.peers.on_connected(peer, Direction::Inbound, now);
    for after in [0, 1, 3] {
        let rpc = &mut service.swarm.behaviour_mut().rpc;
        let id = rpc.send_request(&peer, Frame::new(proto::Request::default()));
        let (reply, since) = (Reply::Records, now + Duration::from_secs(after));
        service.outbound.insert(
            id,
            OutboundRequest {
                peer,
                class: Class::Unregistered,
                kind: RequestKind::Status,
                reply,
                since,
            },
        );
    }
    let reconnected = now + Duration::from_secs(2);
    service.on_disconnected(peer, reconnected);
    service.peers.on_connected(peer, Direction::Inbound, reconnected);
    service.fail_lost_requests(reconnected + LOST_AFTER);
    assert_eq!(service.peers.connected_count(), 1);
    service.fail_lost_requests(reconnected + LOST_AFTER + Duration::from_secs(1));
    assert_eq!(service.peers.connected_count(), 0, "the last request used the new connection");
}
