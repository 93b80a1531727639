//! Gossip that some peers send cannot displace that of others. The clock stands still, so no budget
//! refills.

use ganglion_types::{Body, Canonical as _, Digest, Epoch, Item, OutputCommit, limits};

use super::*;

/// A service without connections, which receives messages directly.
struct Receiver {
    service: Service,
    events: mpsc::Receiver<Event>,
    now: Instant,
    keys: u8,
}

impl Receiver {
    fn new() -> Self {
        let now = Instant::now();
        let config = Config::new(SigningKey::from_bytes(&[0; 32]), SubnetId::new([1; 32]));
        let validated = ValidatedConfig::new(config).unwrap();
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let (snapshot, _) = watch::channel(Snapshot::default());
        let service = Service::new(&validated, sender, snapshot, now).unwrap();
        Self { service, events, now, keys: 0 }
    }

    /// Connects a new peer, and returns it with a commit that it has signed.
    fn connect(&mut self, class: Class) -> (PeerId, Vec<u8>) {
        self.keys += 1;
        let key = SigningKey::from_bytes(&[self.keys; 32]);
        let signer = sign::hotkey_of(&key);
        let peer = identity::peer_of(&signer).unwrap();
        self.service.peers.on_connected(peer, Direction::Inbound, self.now);
        if class.has_uid() {
            self.service.registered.insert(peer);
        }
        if class == Class::Member {
            self.service.preferred.insert(peer);
        }
        let epoch = Epoch::new(1);
        let commit =
            OutputCommit { signer, mechid: 0, epoch, seq: 1, round: 0, root: Digest::ZERO };
        (peer, Item::sign(self.service.subnet, Body::OutputCommit(commit), &key).to_bytes())
    }

    /// Returns the message's token if it reaches the node.
    fn deliver(&mut self, from: PeerId, topic: Topic, bytes: &[u8]) -> Option<crate::MessageToken> {
        let topic = self.service.topics.hash(topic);
        let message =
            gossipsub::Message { source: None, data: bytes.to_vec(), sequence_number: None, topic };
        let message_id = gossipsub::MessageId::new(&[1]);
        let event = gossipsub::Event::Message { propagation_source: from, message_id, message };
        self.service.on_gossip(event, self.now);
        match self.events.try_recv() {
            Ok(Event::Gossip { token, .. }) => Some(token),
            _ => None,
        }
    }

    /// Returns whether the message reaches the node, which gives its verdict at once.
    fn passes(&mut self, from: PeerId, topic: Topic, bytes: &[u8]) -> bool {
        let token = self.deliver(from, topic, bytes);
        token.is_some_and(|token| self.service.pending.take(token).is_some())
    }

    /// Lets new peers of `class` use up all the bytes that they may.
    fn flood(&mut self, class: Class, topic: Topic) {
        for size in [limits::ITEM_BYTES, limits::ITEM_BYTES, limits::ITEM_BYTES, 1] {
            let (peer, _) = self.connect(class);
            let bytes = vec![0; size];
            while self.passes(peer, topic, &bytes) {}
        }
    }
}

#[tokio::test]
async fn a_gossip_flood_leaves_the_budget_of_the_classes_above() {
    let mut node = Receiver::new();
    let (observer, commit) = node.connect(Class::Unregistered);
    let (miner, _) = node.connect(Class::Registered);
    let (member, _) = node.connect(Class::Member);
    node.flood(Class::Unregistered, Topic::Outputs);
    assert!(!node.passes(observer, Topic::Outputs, &commit));
    assert!(node.passes(miner, Topic::Outputs, &vec![0; limits::ITEM_BYTES]));
    node.flood(Class::Registered, Topic::Outputs);
    assert!(!node.passes(miner, Topic::Outputs, &commit));
    assert!(node.passes(member, Topic::Outputs, &commit));
}

#[tokio::test]
async fn own_messages_of_a_peer_with_a_uid_pass_any_flood_within_a_bound() {
    let mut node = Receiver::new();
    let (miner, commit) = node.connect(Class::Registered);
    let (_, foreign) = node.connect(Class::Registered);
    node.flood(Class::Member, Topic::Outputs);
    assert!(!node.passes(miner, Topic::Outputs, &foreign));
    let passed: u32 =
        (0..100).map(|_| u32::from(node.passes(miner, Topic::Outputs, &commit))).sum();
    assert_eq!(passed, 32);
}

#[tokio::test]
async fn own_messages_pass_when_forwarding_has_used_up_the_peers_rate() {
    let mut node = Receiver::new();
    let (miner, commit) = node.connect(Class::Registered);
    while node.passes(miner, Topic::Outputs, b"forwarded") {}
    assert!(node.passes(miner, Topic::Outputs, &commit));
}

#[tokio::test]
async fn messages_without_a_verdict_leave_capacity_for_the_classes_above() {
    let mut node = Receiver::new();
    let (miner, commit) = node.connect(Class::Registered);
    let mut fill = |class, topic| {
        let (peer, _) = node.connect(class);
        std::iter::from_fn(|| node.deliver(peer, topic, b"early")).count()
    };
    assert_eq!(fill(Class::Unregistered, Topic::Outputs), PENDING_MAX / 2);
    assert_eq!(fill(Class::Registered, Topic::Outputs), PENDING_MAX / 4);
    assert_eq!(fill(Class::Member, Topic::Ops), 0);
    assert!(node.passes(miner, Topic::Outputs, &commit));
}

#[tokio::test]
async fn without_a_list_of_participants_any_peer_may_fill_the_queue() {
    let mut node = Receiver::new();
    let (peer, _) = node.connect(Class::Unregistered);
    let waiting = std::iter::from_fn(|| node.deliver(peer, Topic::Outputs, b"early"));
    assert_eq!(waiting.count(), PENDING_MAX);
}

#[tokio::test]
async fn forwarded_operations_cost_a_peer_neither_votes_nor_points() {
    let mut node = Receiver::new();
    let (member, _) = node.connect(Class::Member);
    while node.passes(member, Topic::Ops, b"operation") {}
    node.flood(Class::Member, Topic::Ops);
    assert!(node.passes(member, Topic::Agreement, &vec![0; limits::AGREEMENT_BYTES]));
    assert!(node.service.peers.get_mut(&member).unwrap().points(Instant::now()) < 0.1);
}
