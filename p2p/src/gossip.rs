//! Gossipsub configuration, and the messages that wait for validation or for a peer.

use std::collections::{HashMap, VecDeque};
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::gossipsub::{
    self, ConfigBuilder, IdentityTransform, MaxCountSubscriptionFilter, Message,
    MessageAuthenticity, MessageId, PeerScoreParams, PeerScoreThresholds, TopicScoreParams,
    ValidationMode,
};

use ganglion_types::limits;

use crate::bucket::Bucket;
use crate::class::Class;
use crate::handle::MessageToken;
use crate::subscriptions::SUBSCRIPTIONS_MAX;
use crate::topics::{Topic, Topics};

/// Timeout for a verdict. Gossipsub keeps a message for at least `HISTORY - 1` heartbeats, or 5.6
/// s.
pub const VERDICT_TIME: Duration = Duration::from_secs(4);
/// Maximum number of messages awaiting a verdict: 4 s at 512 per second, which is more than two
/// cores can verify and forward.
pub const PENDING_MAX: usize = 2048;
/// Burst limit in bytes for new gossip from all peers with a uid, and again from all without.
const INFLOW_BURST: f64 = 32.0 * 1024.0 * 1024.0;
/// Sustained limit in bytes per second for the same two budgets.
///
/// Gossipsub drops refused messages at once and caches the others for `HISTORY` heartbeats (7 s),
/// which takes at most 32 + 7 * 4 = 60 MiB per budget. The copies awaiting a verdict take at most
/// 32 + 4 * 4 = 48 MiB.
const INFLOW_PER_SECOND: f64 = 4.0 * 1024.0 * 1024.0;
/// Size of the separate budget for operations from peers with a uid, relative to the other two.
const OPERATIONS_SHARE: f64 = 0.25;
/// Fraction of a burst that only committee members may use.
const MEMBERS_SHARE: f64 = 0.25;
/// Maximum number of published messages buffered while no peer is subscribed.
pub const UNSENT_MAX: usize = 64;
/// How long a published message is buffered while no peer is subscribed.
pub const UNSENT_TIME: Duration = Duration::from_secs(5);

/// Each heartbeat and each decay of the scores wakes the node and visits all of its peers.
const HEARTBEAT: Duration = Duration::from_millis(1_400);
const DECAY_INTERVAL: Duration = Duration::from_secs(7);
/// Time after leaving a mesh in which neither peer may rejoin it. A miner that stops being lean needs
/// its meshes back soon.
const BACKOFF_SECONDS: u64 = 10;
/// Number of heartbeats for which a message is cached.
const HISTORY: usize = 5;
/// Bytes allowed for framing and the 84-byte topic name, in addition to the payload.
const ENVELOPE_BYTES: usize = 1024;
/// Slack in the size limit: gossipsub reads 8 KiB ahead and compares its whole buffer with the
/// limit.
const READ_AHEAD_BYTES: usize = 16 * 1024;
/// Maximum number of message ids in one IHAVE or IWANT. 512 ids of 22 bytes take 11 KiB, below the
/// receiver's limit of 16 KiB of control data per frame.
const CONTROL_IDS_MAX: usize = 512;
/// Length of each peer's send queue. Queued messages are copies, so a full queue takes 32 MiB with
/// the largest items and under 1 MiB with typical ones. A peer that stays slow is disconnected.
const SEND_QUEUE_MAX: usize = 256;
/// Size from which a node tells its mesh that it has a message. For a smaller one, those packets
/// cost more than the few copies that they save.
const DECLINED_BYTES: usize = 32 * 1024;
/// Score below which messages are not advertised to a peer.
const GOSSIP_THRESHOLD: f64 = -20.0;
/// Score below which this node's own messages are not sent to a peer.
const PUBLISH_THRESHOLD: f64 = -50.0;
/// Score below which a peer's gossip is ignored.
const GRAYLIST_THRESHOLD: f64 = -80.0;

pub(crate) type Behaviour =
    gossipsub::Behaviour<IdentityTransform, MaxCountSubscriptionFilter<Topics>>;

/// Builds a gossipsub behaviour that has no subscriptions yet.
///
/// # Errors
/// Returns gossipsub's error message if it rejects the configuration, which it does not with these
/// constants.
pub(crate) fn behaviour(topics: &Topics) -> Result<Behaviour, String> {
    let filter = MaxCountSubscriptionFilter {
        max_subscribed_topics: SUBSCRIPTIONS_MAX,
        // Twice the number needed to subscribe to and unsubscribe from every topic.
        max_subscriptions_per_request: SUBSCRIPTIONS_MAX * 4,
        filter: topics.clone(),
    };

    let mut config = ConfigBuilder::default();
    config
        .validation_mode(ValidationMode::Anonymous)
        .validate_messages()
        .message_id_fn(message_id)
        .heartbeat_interval(HEARTBEAT)
        // The default would leave a new node without a mesh for 5 s.
        .heartbeat_initial_delay(Duration::from_millis(100))
        .history_length(HISTORY)
        // Few advertisements are needed: authors reach most peers directly, and anti-entropy
        // recovers the rest.
        .history_gossip(2)
        .gossip_lazy(2)
        .gossip_factor(0.0)
        // These must be equal, or a peer penalizes a node that subscribes again.
        .prune_backoff(Duration::from_secs(BACKOFF_SECONDS))
        .unsubscribe_backoff(Duration::from_secs(BACKOFF_SECONDS))
        // A restarted peer has forgotten its back-offs, and must not be penalized twice for each.
        .graft_flood_threshold(Duration::ZERO)
        .idontwant_message_size_threshold(DECLINED_BYTES)
        // Nothing is forwarded on topics other than those configured below.
        .mesh_n(0)
        .mesh_n_low(0)
        .mesh_n_high(0)
        .mesh_outbound_min(0)
        // Publish to every peer, so that mesh peers cannot censor this node and votes save a hop.
        .flood_publish(true)
        // The service checks each topic's limit: gossipsub copies its table whenever a connection wakes.
        .max_transmit_size(limits::AGREEMENT_BYTES + ENVELOPE_BYTES + READ_AHEAD_BYTES)
        .max_control_messages_sent(CONTROL_IDS_MAX)
        // Ganglion nodes send only one message per frame.
        .max_publish_messages(16)
        .connection_handler_queue_len(SEND_QUEUE_MAX)
        // A healthy but busy two-core host can take a second to forward a message.
        .forward_queue_duration(Duration::from_secs(3));

    for topic in Topic::ALL {
        // A mesh of 6 reaches 64 peers in two or three hops; subnets of up to 6 form a full one.
        config
            .mesh_n_for_topic(6, topics.hash(topic))
            .mesh_n_low_for_topic(4, topics.hash(topic))
            .mesh_n_high_for_topic(12, topics.hash(topic))
            .mesh_outbound_min_for_topic(2, topics.hash(topic));
    }

    let config = config.build().map_err(|error| error.to_string())?;
    let mut behaviour =
        Behaviour::new_with_subscription_filter(MessageAuthenticity::Anonymous, config, filter)?;
    behaviour.with_peer_score(score_params(topics), thresholds())?;
    Ok(behaviour)
}

/// Returns the first 20 bytes of `blake3(topic name ‖ 0x00 ‖ payload)`. A message has no other
/// variable fields, so it has exactly one id.
fn message_id(message: &Message) -> MessageId {
    let mut hasher = blake3::Hasher::new();
    hasher.update(message.topic.as_str().as_bytes());
    hasher.update(&[0]);
    hasher.update(&message.data);
    MessageId::from(hasher.finalize().as_bytes().iter().take(20).copied().collect::<Vec<u8>>())
}

/// Returns the peer scoring parameters, which the crate documentation summarizes.
fn score_params(topics: &Topics) -> PeerScoreParams {
    let topic_params = TopicScoreParams {
        topic_weight: 1.0,
        // P1: up to 1 point for five minutes in the mesh.
        time_in_mesh_weight: 1.0 / 300.0,
        time_in_mesh_quantum: Duration::from_secs(1),
        time_in_mesh_cap: 300.0,
        // P2: up to half a point for first deliveries.
        first_message_deliveries_weight: 0.05,
        first_message_deliveries_decay: decay(0.97),
        first_message_deliveries_cap: 10.0,
        // P3 is off, because topics are silent for most of an epoch.
        mesh_message_deliveries_weight: 0.0,
        mesh_failure_penalty_weight: 0.0,
        // P4: the squared count of rejected messages. The count halves in about a minute.
        invalid_message_deliveries_weight: -5.0,
        invalid_message_deliveries_decay: decay(0.99),
        ..TopicScoreParams::default()
    };

    PeerScoreParams {
        topics: Topic::ALL.into_iter().map(|t| (topics.hash(t), topic_params.clone())).collect(),
        // The positive score over six topics is at most 9, less than two rejected messages cost.
        topic_score_cap: 9.0,
        // P5: the peer's fault points and `colocation_points`, negated.
        app_specific_weight: 1.0,
        // P6 is off, because it can exempt only addresses that are known at the start.
        ip_colocation_factor_weight: 0.0,
        // P7: broken IHAVE promises and invalid grafts, beyond the first six.
        behaviour_penalty_weight: -2.0,
        behaviour_penalty_threshold: 6.0,
        behaviour_penalty_decay: decay(0.9),
        // Slowness suggests load, not an attack. A peer that stays slow is disconnected instead.
        slow_peer_weight: 0.0,
        decay_interval: DECAY_INTERVAL,
        retain_score: Duration::from_secs(600),
        ..PeerScoreParams::default()
    }
}

/// Converts a decay factor per second to one per `DECAY_INTERVAL`.
fn decay(per_second: f64) -> f64 {
    per_second.powf(DECAY_INTERVAL.as_secs_f64())
}

/// Returns the points that each of `peers` loses for sharing one address.
pub(crate) fn colocation_points(peers: usize) -> f64 {
    let surplus = peers.saturating_sub(10) as f64;
    5.0 * surplus * surplus
}

pub(crate) fn thresholds() -> PeerScoreThresholds {
    PeerScoreThresholds {
        gossip_threshold: GOSSIP_THRESHOLD,
        publish_threshold: PUBLISH_THRESHOLD,
        graylist_threshold: GRAYLIST_THRESHOLD,
        accept_px_threshold: 1000.0,
        opportunistic_graft_threshold: 1.0,
    }
}

/// A message that waits for its verdict.
#[derive(Clone, Debug)]
pub(crate) struct PendingMessage {
    pub(crate) id: MessageId,
    pub(crate) from: PeerId,
    pub(crate) topic: Topic,
    /// Whether to forward it if it is accepted.
    pub(crate) forward: bool,
    /// The unconnected member whose tasks it claims to be.
    pub(crate) distant_member: Option<PeerId>,
}

/// Messages that wait for their verdicts.
#[derive(Debug)]
pub(crate) struct Pending {
    next: u64,
    waiting: HashMap<u64, PendingMessage>,
    /// Deadlines and tokens, oldest first. Entries are removed lazily after their verdict, so there
    /// are at most twice `PENDING_MAX`.
    order: VecDeque<(Instant, u64)>,
    inflow: Bucket,
    operations_inflow: Bucket,
    unregistered_inflow: Bucket,
}

impl Pending {
    pub(crate) fn new(now: Instant) -> Self {
        let bucket = |share: f64| Bucket::new(INFLOW_BURST * share, INFLOW_PER_SECOND * share, now);
        Self {
            next: 0,
            waiting: HashMap::new(),
            order: VecDeque::new(),
            inflow: bucket(1.0),
            operations_inflow: bucket(OPERATIONS_SHARE),
            unregistered_inflow: bucket(1.0),
        }
    }

    /// Returns whether another message may wait. The last quarter of the queue is for peers' own
    /// messages and for members, but not for the operations that they forward.
    pub(crate) fn has_capacity(&self, class: Class, topic: Topic) -> bool {
        let limit = match class {
            Class::Unregistered => PENDING_MAX / 2,
            Class::Member if topic != Topic::Ops => PENDING_MAX,
            Class::Member | Class::Registered => PENDING_MAX / 4 * 3,
        };
        self.waiting.len() < limit
    }

    /// Takes `size` bytes from the shared rate limit for `class` and `topic`, if they are available.
    pub(crate) fn take_inflow(
        &mut self,
        class: Class,
        topic: Topic,
        size: usize,
        now: Instant,
    ) -> bool {
        let (bucket, burst) = match (class, topic) {
            (Class::Unregistered, _) => return self.unregistered_inflow.take(size, now),
            (_, Topic::Ops) => (&mut self.operations_inflow, INFLOW_BURST * OPERATIONS_SHARE),
            _ => (&mut self.inflow, INFLOW_BURST),
        };
        let reserve = if class == Class::Member { 0.0 } else { burst * MEMBERS_SHARE };
        bucket.take_leaving(size, reserve as u64, now)
    }

    /// Adds a message and returns its token, or `None` if the queue is full.
    pub(crate) fn insert(&mut self, message: PendingMessage, now: Instant) -> Option<MessageToken> {
        if self.waiting.len() >= PENDING_MAX {
            return None;
        }
        if self.order.len() >= 2 * PENDING_MAX {
            self.order.retain(|(_, token)| self.waiting.contains_key(token));
        }
        self.next += 1;
        let token = MessageToken::new(self.next, message.forward);
        self.waiting.insert(token.0, message);
        self.order.push_back((now + VERDICT_TIME, token.0));
        Some(token)
    }

    pub(crate) fn take(&mut self, token: MessageToken) -> Option<PendingMessage> {
        self.waiting.remove(&token.0)
    }

    /// Removes and returns the messages that are past their deadline.
    pub(crate) fn expired(&mut self, now: Instant) -> Vec<PendingMessage> {
        let mut expired = Vec::new();
        while let Some((_, token)) = self.order.pop_front_if(|(deadline, _)| *deadline <= now) {
            expired.extend(self.waiting.remove(&token));
        }
        expired
    }
}

/// Published messages that wait for a subscribed peer.
#[derive(Debug, Default)]
pub(crate) struct Unsent {
    messages: VecDeque<(Instant, Topic, Vec<u8>)>,
}

impl Unsent {
    /// Buffers a message. If the buffer is full, drops the oldest message and returns its topic.
    pub(crate) fn push(&mut self, topic: Topic, bytes: Vec<u8>, until: Instant) -> Option<Topic> {
        let dropped =
            if self.messages.len() >= UNSENT_MAX { self.messages.pop_front() } else { None };
        self.messages.push_back((until, topic, bytes));
        dropped.map(|(_, topic, _)| topic)
    }

    /// Removes a message, and returns whether it was buffered.
    pub(crate) fn remove(&mut self, topic: Topic, bytes: &[u8]) -> bool {
        let at = self.messages.iter().position(|(_, of, kept)| *of == topic && kept == bytes);
        at.and_then(|at| self.messages.remove(at)).is_some()
    }

    /// Removes and returns all buffered messages.
    pub(crate) fn take(&mut self) -> VecDeque<(Instant, Topic, Vec<u8>)> {
        std::mem::take(&mut self.messages)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ganglion_types::SubnetId;

    fn waiting() -> PendingMessage {
        PendingMessage {
            id: MessageId::from(vec![1]),
            from: PeerId::random(),
            topic: Topic::Tasks,
            forward: true,
            distant_member: None,
        }
    }

    #[test]
    fn the_settings_are_accepted_by_gossipsub() {
        assert!(behaviour(&Topics::new(SubnetId::new([1; 32]))).is_ok());
    }

    #[test]
    fn pending_messages_are_bounded_in_number_and_time() {
        let now = Instant::now();
        let mut pending = Pending::new(now);
        let tokens: Vec<_> =
            (0..PENDING_MAX).map(|_| pending.insert(waiting(), now).unwrap()).collect();
        assert_eq!(pending.insert(waiting(), now), None);
        assert!(pending.take(tokens[0]).is_some());
        assert!(pending.take(tokens[0]).is_none());
        assert!(pending.insert(waiting(), now).is_some());
        assert!(pending.expired(now + VERDICT_TIME / 2).is_empty());
        assert_eq!(pending.expired(now + VERDICT_TIME).len(), PENDING_MAX);
        assert!(pending.waiting.is_empty() && pending.order.is_empty());
    }

    #[test]
    fn pending_messages_are_bounded_in_bytes() {
        let now = Instant::now();
        let mut pending = Pending::new(now);
        let size = limits::ITEM_BYTES;
        let passed = (0..PENDING_MAX)
            .take_while(|_| pending.take_inflow(Class::Unregistered, Topic::Tasks, size, now));
        assert_eq!(passed.count(), 32 * 8);
        assert!(pending.take_inflow(
            Class::Unregistered,
            Topic::Tasks,
            size,
            now + Duration::from_secs(1)
        ));
    }

    #[test]
    fn full_unsent_buffer_drops_the_oldest_message() {
        let now = Instant::now();
        let mut unsent = Unsent::default();
        for number in 0..UNSENT_MAX {
            assert_eq!(unsent.push(Topic::Ops, vec![u8::try_from(number).unwrap()], now), None);
        }
        assert_eq!(unsent.push(Topic::Tasks, vec![255], now), Some(Topic::Ops));
        let messages = unsent.take();
        assert_eq!(messages.len(), UNSENT_MAX);
        assert_eq!(messages.front().map(|(_, _, bytes)| bytes.as_slice()), Some(&[1][..]));
        assert!(unsent.is_empty());
    }

    #[test]
    fn the_message_id_covers_topic_and_payload() {
        let topics = Topics::new(SubnetId::new([1; 32]));
        let message = |topic, data: &[u8]| Message {
            source: None,
            data: data.to_vec(),
            sequence_number: None,
            topic: topics.hash(topic),
        };
        let id = message_id(&message(Topic::Tasks, b"a"));
        assert_eq!(id.0.len(), 20);
        assert_eq!(id, message_id(&message(Topic::Tasks, b"a")));
        assert_ne!(id, message_id(&message(Topic::Ops, b"a")));
        assert_ne!(id, message_id(&message(Topic::Tasks, b"b")));
    }
}
