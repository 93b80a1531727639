//! Pings, duplicates and limits on real connections. No tick runs unless the test calls it.

use ganglion_watchdog::WATCHDOG;
use libp2p::request_response::{Event as Rpc, OutboundFailure};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};

use super::*;
use crate::connections::SETTLED_AFTER;
use crate::subscriptions::REPEAT_AFTER;
use crate::ticks::PING_INTERVAL;
use crate::topics::Subscription;

/// Two connected services. The first has the lower id, and so closes duplicates.
struct Pair {
    first: Service,
    second: Service,
    _events: [mpsc::Receiver<Event>; 2],
}

async fn listening(seed: u8) -> (Service, mpsc::Receiver<Event>) {
    let config = Config::new(SigningKey::from_bytes(&[seed; 32]), SubnetId::new([1; 32]));
    let validated = ValidatedConfig::new(config).unwrap();
    let (sender, events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, _) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, Instant::now()).unwrap();
    service.listen(vec!["/ip4/127.0.0.1/tcp/0".parse().unwrap()]).await.unwrap();
    (service, events)
}

impl Pair {
    async fn new(connections: usize) -> Self {
        let mut both = [listening(3).await, listening(4).await];
        both.sort_by_key(|(service, _)| service.peer_id);
        let [(first, first_events), (second, second_events)] = both;
        let mut pair = Self { first, second, _events: [first_events, second_events] };
        pair.connect(connections).await;
        pair
    }

    async fn connect(&mut self, connections: usize) {
        for _ in 0..connections {
            let options = DialOpts::peer_id(self.first.peer_id).condition(PeerCondition::Always);
            let options =
                options.addresses(self.first.listening.clone()).allocate_new_port().build();
            self.second.swarm.dial(options).unwrap();
        }
        let is_ready = |pair: &Self| pair.links().len() == connections && pair.is_answered();
        self.run_until(is_ready).await;
    }

    async fn reconnect(&mut self) {
        self.first.swarm.disconnect_peer_id(self.second.peer_id).unwrap();
        self.run_until(|pair| pair.links().is_empty()).await;
        self.connect(1).await;
    }

    /// Reports to the first service that many of its requests to the second have timed out.
    fn time_out_requests(&mut self) {
        let peer = self.second.peer_id;
        let now = Instant::now();
        for _ in 0..100 {
            let rpc = &mut self.first.swarm.behaviour_mut().rpc;
            let request_id = rpc.send_request(&peer, Frame::new(proto::Request::default()));
            let request = OutboundRequest {
                peer,
                class: Class::Member,
                kind: RequestKind::Status,
                reply: Reply::Records,
                since: now,
            };
            self.first.outbound.insert(request_id, request);

            let connection_id = self.links()[0].id;
            let error = OutboundFailure::Timeout;
            let event = Rpc::OutboundFailure { peer, connection_id, request_id, error };
            self.first.on_rpc(event, now);
        }
    }

    /// Returns the gossip score that the first service gives the second.
    fn score(&mut self) -> f64 {
        self.first.run_maintenance(Instant::now());
        self.first.swarm.behaviour().gossip.peer_score(&self.second.peer_id).unwrap()
    }

    fn links(&self) -> Vec<&crate::peers::Link> {
        let identified = self.first.peers.connected().filter(|(.., peer)| peer.identified);
        identified.flat_map(|(.., peer)| peer.links()).collect()
    }

    fn is_answered(&self) -> bool {
        self.links().iter().all(|link| link.pings.sent.is_none())
    }

    /// The second swarm only answers: its service does not see the events.
    async fn run_until(&mut self, is_done: impl Fn(&Self) -> bool) {
        let run = async {
            while !is_done(self) {
                tokio::select! {
                    event = self.first.swarm.select_next_some() => drop(self.first.on_swarm(event)),
                    _ = self.second.swarm.select_next_some() => {}
                }
            }
        };
        tokio::time::timeout(WATCHDOG, run).await.unwrap();
    }

    /// Runs until the second swarm receives the announcement that the first reaches every member.
    async fn run_until_announced(&mut self) {
        let direct = self.first.topics.ident(&Subscription::DIRECT).hash();
        let run = async {
            loop {
                tokio::select! {
                    event = self.first.swarm.select_next_some() => drop(self.first.on_swarm(event)),
                    event = self.second.swarm.select_next_some() => {
                        if let SwarmEvent::Behaviour(BehaviourEvent::Gossip(event)) = event
                            && matches!(event, gossipsub::Event::Subscribed { topic, .. } if topic == direct)
                        {
                            return;
                        }
                    }
                }
            }
        };
        tokio::time::timeout(WATCHDOG, run).await.expect("the announcement arrives");
    }

    fn owes_repeat(&self) -> bool {
        self.first.peers.connected().any(|(.., peer)| peer.outdated_since.is_some())
    }
}

#[tokio::test]
async fn a_member_is_pinged_in_each_round_and_closed_after_three_without_an_answer() {
    let mut pair = Box::pin(Pair::new(1)).await;
    let now = Instant::now();
    pair.first.check_liveness(now + PING_INTERVAL);
    assert!(pair.is_answered(), "another peer is not pinged yet");
    pair.first.prefer(&[pair.second.hotkey]);
    // The swarm does not run between these rounds, so the ping has no answer.
    for round in 1..=4 {
        pair.first.check_liveness(now + PING_INTERVAL * round);
        assert!(!pair.is_answered());
    }
    pair.run_until(|pair| pair.links().is_empty()).await;
}

#[tokio::test]
async fn a_duplicate_stays_while_its_peer_has_a_relay_slot() {
    let mut pair = Box::pin(Pair::new(2)).await;
    let peer = pair.second.peer_id;
    let later = Instant::now() + SETTLED_AFTER;
    let reserved = relay::Event::ReservationReqAccepted { src_peer_id: peer, renewed: false };
    pair.first.on_relay(&reserved, later);
    pair.first.check_liveness(later);
    pair.run_until(Pair::is_answered).await;
    assert_eq!(pair.links().iter().filter(|link| !link.pings.is_closing).count(), 2);
    pair.first.remove_served_reservation(&peer);
    pair.first.check_liveness(later + PING_INTERVAL);
    pair.run_until(|pair| pair.links().len() == 1).await;
    assert!(!pair.links()[0].pings.is_closing);
}

#[tokio::test]
async fn an_announcement_is_repeated_once_beside_a_duplicate_and_once_after_it_closes() {
    let mut pair = Box::pin(Pair::new(2)).await;
    assert!(pair.owes_repeat(), "the duplicate may have taken the first subscriptions");
    pair.first.run_maintenance(Instant::now() + REPEAT_AFTER);

    let changed = Instant::now();
    pair.first.prefer(&[pair.first.hotkey]);
    pair.run_until_announced().await;
    pair.first.run_maintenance(changed);
    assert!(pair.owes_repeat(), "earlier messages may still be under way");
    pair.first.run_maintenance(Instant::now() + REPEAT_AFTER);
    pair.run_until_announced().await;
    assert!(!pair.owes_repeat());

    pair.first.swarm.close_connection(pair.links()[1].id);
    pair.run_until(|pair| pair.links().len() == 1).await;
    pair.first.run_maintenance(Instant::now() + REPEAT_AFTER);
    pair.run_until_announced().await;

    pair.first.prefer(&[]);
    assert!(!pair.owes_repeat(), "one connection keeps the order");
}

#[tokio::test]
async fn a_ban_closes_the_connection() {
    let mut pair = Box::pin(Pair::new(1)).await;
    for _ in 0..6 {
        pair.first.penalize(pair.second.peer_id, Fault::Malformed);
    }
    pair.run_until(|pair| pair.links().is_empty()).await;
}

#[tokio::test]
async fn round_trips_are_measured_after_a_change_of_faults() {
    let mut pair = Box::pin(Pair::new(1)).await;
    let due = Due { maintenance: true, ..Due::default() };
    pair.first.on_tick(due);
    assert!(pair.is_answered());

    pair.first.injected = Some(Injected::new(Instant::now()));
    pair.first.set_faults(&NetworkFaults::default(), Instant::now() + WATCHDOG);
    pair.first.on_tick(due);
    assert!(!pair.is_answered());
}

#[tokio::test]
async fn a_preferred_peer_needs_no_eviction_when_every_slot_is_taken() {
    let mut pair = Box::pin(Pair::new(1)).await;
    pair.first.max_peers = 1;
    pair.first.prefer(&[sign::hotkey_of(&SigningKey::from_bytes(&[9; 32]))]);

    for seed in (100..).take(behaviour::SPARE_CONNECTIONS).chain([9]) {
        let (mut peer, _) = listening(seed).await;
        peer.swarm.dial(pair.first.listening[0].clone()).unwrap();
        tokio::spawn(peer.swarm.count());
        pair.run_until(|pair| pair.first.swarm.is_connected(&peer.peer_id)).await;
    }
    assert_eq!(pair.first.peers.connected_count(), behaviour::SPARE_CONNECTIONS + 2);
}

/// Gossipsub keeps a peer with any negative score out of its meshes.
#[tokio::test]
async fn timeouts_leave_the_score_alone_whether_or_not_the_connection_survives() {
    let mut pair = Box::pin(Pair::new(1)).await;
    pair.time_out_requests();
    assert_eq!(pair.score(), 0.0);

    pair.reconnect().await;
    assert_eq!(pair.score(), 0.0);
}

#[tokio::test]
async fn the_penalty_for_invalid_data_outlasts_an_outage_and_a_reconnect() {
    let mut pair = Box::pin(Pair::new(1)).await;
    let before = Instant::now();
    pair.first.penalize(pair.second.peer_id, Fault::Invalid);
    pair.time_out_requests();
    pair.reconnect().await;

    let score = pair.score();
    let halvings = before.elapsed().div_duration_f64(crate::peers::POINTS_HALF_LIFE);
    let remaining = Fault::Invalid.points() * (-halvings).exp2();
    assert!(score <= -remaining, "{score}");
}
