//! The interface for the rest of the node: a cheap handle and the events it receives.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use prost::Message as _;
use tokio::sync::{mpsc, oneshot, watch};

use ganglion_types::{Hotkey, Item, limits, proto};

use crate::bucket::Bucket;
use crate::calls::{Channels, StreamReply};
use crate::carriers::{Needs, Neighbours, Position};
use crate::dial_outcomes::{BootnodeFailure, Mismatch};
use crate::error::{PublishError, RequestError};
use crate::faults::NetworkFaults;
use crate::libp2p_metrics::{Libp2pMetric, MetricsReader};
use crate::nat::Reach;
use crate::request;
use crate::request_kind::RequestKind;
use crate::topics::Topic;

/// Capacity of the command queue. The service handles thousands per second, so this covers a stall
/// of about 100 ms.
pub const COMMANDS_MAX: usize = 512;
/// Maximum number of preferred peers: the size of the largest committee.
pub const PREFERRED_MAX: usize = limits::COMMITTEE;
/// Burst limit for messages published on one topic. A participant publishes a handful per epoch.
pub const PUBLISH_BURST: f64 = 256.0;
/// Sustained limit for messages published on one topic. Gossipsub becomes overloaded at about 200
/// messages per second across all nodes of a host.
pub const PUBLISH_PER_SECOND: f64 = 64.0;
/// Burst limit for bytes published on one topic: 64 items of maximum size.
pub const PUBLISH_BURST_BYTES: f64 = 8.0 * 1024.0 * 1024.0;
/// Sustained limit for bytes published on one topic. With 64 peers the node then sends 64 MiB/s,
/// which saturates a fast link.
pub const PUBLISH_BYTES_PER_SECOND: f64 = 1024.0 * 1024.0;

/// Identifies a gossiped message that awaits its verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct MessageToken(pub(crate) u64);

impl MessageToken {
    /// Creates a token whose lowest bit records whether the message is forwarded if it is accepted.
    pub(crate) fn new(number: u64, forward: bool) -> Self {
        Self(number << 1 | u64::from(forward))
    }

    /// Returns whether `verdict` forwards the message or penalizes its sender.
    pub(crate) const fn is_urgent(self, verdict: Verdict) -> bool {
        match verdict {
            Verdict::Accept => self.0 & 1 == 1,
            Verdict::Ignore => false,
            Verdict::Reject => true,
        }
    }
}

/// Identifies an inbound request that awaits its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ResponseToken(pub(crate) u64);

/// Identifies an outbound request in [`Event::Response`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub(crate) u64);

/// The result of validating a gossiped message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The message is valid and may be forwarded.
    Accept,
    /// Drop the message without a penalty, for example if it is late, early or a duplicate.
    Ignore,
    /// Drop the message and penalize the sender.
    Reject,
}

/// A kind of peer misbehaviour. Each fault adds points, which halve every five minutes. At 100
/// points the peer is banned for ten minutes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Data that cannot be decoded. 20 points.
    Malformed,
    /// A frame over the size limit. 20 points.
    Oversize,
    /// Well-formed but invalid data, such as a bad signature, another subnet's item or a mismatched
    /// response. 10 points.
    Invalid,
    /// An exceeded rate limit. 1 point, which this crate adds at most once per second.
    Flood,
    /// A useless request or response, such as one of an unknown kind. 0.2 points, up to a total of
    /// 50, so that a peer with a newer release is not banned. This crate adds none for a timeout.
    Unhelpful,
}

impl Fault {
    pub(crate) const ALL: [Self; 5] =
        [Self::Malformed, Self::Oversize, Self::Invalid, Self::Flood, Self::Unhelpful];

    pub(crate) const fn points(self) -> f64 {
        match self {
            Self::Malformed | Self::Oversize => 20.0,
            Self::Invalid => 10.0,
            Self::Flood => 1.0,
            Self::Unhelpful => 0.2,
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Malformed => "malformed",
            Self::Oversize => "oversize",
            Self::Invalid => "invalid",
            Self::Flood => "flood",
            Self::Unhelpful => "unhelpful",
        }
    }
}

/// A notification from the network.
///
/// The channel has a capacity of 1,024. If the receiver falls behind, gossip is ignored, requests
/// are refused as busy, and other events are queued.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "the large variant is the common one")]
pub enum Event {
    /// A gossiped message, which needs a [`Handle::verdict`] within 4 s. This node's own messages
    /// and those on [`Topic::Peers`] are not reported.
    Gossip {
        /// The message's topic.
        topic: Topic,
        /// The peer that forwarded the message, which need not be its author.
        from: Hotkey,
        /// The token to pass to [`Handle::verdict`].
        token: MessageToken,
        /// The payload as published.
        bytes: Vec<u8>,
    },
    /// An inbound request, which needs a [`Handle::respond`] within 8 s. A `PeersRequest` is
    /// handled internally and not reported.
    Request {
        /// The requesting peer.
        from: Hotkey,
        /// The request.
        request: proto::Request,
        /// The token to pass to [`Handle::respond`].
        token: ResponseToken,
    },
    /// The result of an outbound request, reported exactly once for each successful call of
    /// [`Handle::request`].
    Response {
        /// The id that [`Handle::request`] returned.
        id: RequestId,
        /// The peer that the request was sent to.
        peer: Hotkey,
        /// A response that matches the request's kind, or the error.
        result: Result<proto::Response, RequestError>,
    },
    /// The first connection to a peer has opened.
    Connected {
        /// The peer.
        peer: Hotkey,
    },
    /// The last connection to a peer has closed.
    Disconnected {
        /// The peer.
        peer: Hotkey,
    },
    /// A verified record of a peer that has connected at least once. Save it for
    /// [`crate::Config::known`].
    Record {
        /// An item of kind `PeerRecord`.
        record: Item,
    },
    /// The node listens on a new address. The initial addresses are also in
    /// [`Handle::listen_addresses`] as soon as it has started.
    Listening {
        /// Multiaddr without a peer id.
        address: String,
    },
    /// The service has stopped. This is the last event.
    Stopped {
        /// The reason for stopping.
        reason: StopReason,
    },
}

/// Why the service ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopReason {
    /// [`Handle::shutdown`] was called.
    Asked,
    /// The last handle was dropped.
    NoHandle,
    /// The last listener closed.
    NoListener,
}

/// The side that opened a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The peer dialed this node.
    Inbound,
    /// This node dialed the peer.
    Outbound,
}

/// A snapshot of a peer's state, at most a second old. While nothing else changes, the score and the
/// round-trip time may be five seconds old.
#[derive(Clone, Debug, PartialEq)]
pub struct PeerInfo {
    /// The peer's hotkey.
    pub hotkey: Hotkey,
    /// The hotkey as a libp2p peer id.
    pub peer_id: String,
    /// The peer's advertised and configured addresses.
    pub addresses: Vec<String>,
    /// Whether there is a connection.
    pub connected: bool,
    /// The direction of the first connection, if connected.
    pub direction: Option<Direction>,
    /// Whether all connections go through relays.
    pub relayed: bool,
    /// Whether the peer has subscribed to every topic that its role needs, and so receives gossip.
    pub subscribed: bool,
    /// The gossip score, including fault points. It is about 0 for a new peer. Below -80 the peer's
    /// gossip is ignored.
    pub score: f64,
    /// The last measured round-trip time.
    pub rtt: Option<Duration>,
    /// The agent string that the peer reports. It is untrusted.
    pub agent: Option<String>,
    /// Whether the peer advertises that it keeps the items of every epoch.
    pub archive: bool,
}

/// The state that the service publishes for its handles to read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Snapshot {
    pub(crate) peers: Arc<Vec<PeerInfo>>,
    pub(crate) listen: Arc<Vec<String>>,
    pub(crate) reach: Reach,
    pub(crate) confirmed: Vec<String>,
    pub(crate) unconnectable: Vec<Hotkey>,
    pub(crate) mismatches: Vec<Mismatch>,
    pub(crate) unreachable: Vec<Hotkey>,
    pub(crate) bootnode_failures: Vec<BootnodeFailure>,
    pub(crate) neighbours: Arc<Neighbours>,
}

#[derive(Debug)]
pub(crate) enum Command {
    Publish { topic: Topic, bytes: Vec<u8> },
    Request { peer: Hotkey, kind: RequestKind, request: proto::Request, reply: request::Reply },
    Penalize { peer: Hotkey, fault: Fault },
    OpenChannel { peer: Hotkey, reply: StreamReply },
    SetFaults { faults: NetworkFaults, applied: oneshot::Sender<()> },
}

/// A verdict or response from the node. These use a separate channel with capacity for every
/// outstanding token, so none is lost while the command queue is full.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "about 200 bytes, in a bounded channel")]
pub(crate) enum Completion {
    Verdict { token: MessageToken, verdict: Verdict },
    Response { token: ResponseToken, response: proto::Response },
}

/// A cheaply cloneable handle to the network, which stops when the last handle is dropped.
///
/// # Examples
/// Every gossiped message needs a verdict before it is forwarded:
///
/// ```no_run
/// use ganglion_p2p::{Config, Event, StartError, Verdict, start};
///
/// # async fn run(config: Config, is_valid: fn(&[u8]) -> bool) -> Result<(), StartError> {
/// let (network, mut events) = start(config).await?;
/// while let Some(event) = events.recv().await {
///     if let Event::Gossip { token, bytes, .. } = event {
///         let verdict = if is_valid(&bytes) { Verdict::Accept } else { Verdict::Reject };
///         network.verdict(token, verdict);
///     }
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Handle {
    pub(crate) shared: Arc<Shared>,
}

pub(crate) struct Shared {
    pub(crate) hotkey: Hotkey,
    pub(crate) peer_id: String,
    pub(crate) external: Vec<String>,
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) completions: mpsc::Sender<Completion>,
    /// Queue for non-urgent verdicts, which does not wake the service.
    pub(crate) deferred: mpsc::Sender<Completion>,
    pub(crate) snapshot: watch::Receiver<Snapshot>,
    pub(crate) stop: watch::Sender<bool>,
    pub(crate) preferred: watch::Sender<Vec<Hotkey>>,
    pub(crate) partners: watch::Sender<Vec<Hotkey>>,
    pub(crate) registered: watch::Sender<Vec<Hotkey>>,
    /// Former hotkeys, each with the one that replaced it.
    pub(crate) rotations: watch::Sender<Vec<(Hotkey, Hotkey)>>,
    pub(crate) position: watch::Sender<Position>,
    pub(crate) next_request: AtomicU64,
    /// The message and byte rate limiters of each topic. The lock is never held across an await or
    /// together with another lock.
    pub(crate) rates: Mutex<Vec<(Bucket, Bucket)>>,
    pub(crate) metrics_reader: MetricsReader,
    pub(crate) channels: Arc<Channels>,
}

pub(crate) fn rates(now: Instant) -> Mutex<Vec<(Bucket, Bucket)>> {
    let limiters = (
        Bucket::new(PUBLISH_BURST, PUBLISH_PER_SECOND, now),
        Bucket::new(PUBLISH_BURST_BYTES, PUBLISH_BYTES_PER_SECOND, now),
    );
    Mutex::new(vec![limiters; Topic::ALL.len()])
}

/// Replaces a list of peers, and wakes the service only if it differs.
fn replace<T: PartialEq>(list: &watch::Sender<Vec<T>>, peers: Vec<T>) {
    list.send_if_modified(|current| {
        let changed = *current != peers;
        *current = peers;
        changed
    });
}

impl Handle {
    /// Replaces the hotkeys that have a uid, at most 4,096. Peers without one cannot use their budgets.
    pub fn set_registered(&self, mut peers: Vec<Hotkey>) {
        peers.truncate(limits::UIDS);
        replace(&self.shared.registered, peers);
    }

    /// Replaces the certified rotations, at most 4,096, each from a former hotkey to the current one.
    pub fn set_rotations(&self, rotations: impl IntoIterator<Item = (Hotkey, Hotkey)>) {
        replace(&self.shared.rotations, rotations.into_iter().take(limits::UIDS).collect());
    }

    /// Replaces the hotkeys of the registered miners. A node that is among them dials few peers besides
    /// its partners.
    pub fn set_miners(&self, miners: impl IntoIterator<Item = Hotkey>) {
        let miners = miners.into_iter().take(limits::UIDS).collect();
        self.shared.position.send_if_modified(|position| {
            std::mem::replace(&mut position.miners, miners) != position.miners
        });
    }

    /// Sets which topics and how many peers this node needs.
    pub fn set_needs(&self, needs: Needs) {
        let position = &self.shared.position;
        position
            .send_if_modified(|position| std::mem::replace(&mut position.needs, needs) != needs);
    }

    /// Returns what the connected peers take and offer. The pointer changes only with the value.
    #[must_use]
    pub fn neighbours(&self) -> Arc<Neighbours> {
        Arc::clone(&self.shared.snapshot.borrow().neighbours)
    }

    /// Like [`Handle::peers`], without copying the table.
    #[must_use]
    pub fn shared_peers(&self) -> Arc<Vec<PeerInfo>> {
        Arc::clone(&self.shared.snapshot.borrow().peers)
    }

    /// Returns the public addresses at which peers have dialed this node back, most trusted first.
    #[must_use]
    pub fn confirmed_addresses(&self) -> Vec<String> {
        self.shared.snapshot.borrow().confirmed.clone()
    }

    /// Returns the peers with a uid that are not connected, and whose last dial failed. Transfer
    /// partners without a known address count too.
    #[must_use]
    pub fn unconnectable(&self) -> Vec<Hotkey> {
        self.shared.snapshot.borrow().unconnectable.clone()
    }

    /// Gossips a message that a peer sent in a request. Peers choose how many of these there are, so
    /// they leave half of the topic's burst to this node's own messages.
    ///
    /// # Errors
    /// See [`Handle::publish`].
    pub fn forward(&self, topic: Topic, bytes: Vec<u8>) -> Result<(), PublishError> {
        self.publish_leaving(topic, bytes, 0.5)
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle").field("peer_id", &self.shared.peer_id).finish_non_exhaustive()
    }
}

impl Handle {
    /// Gossips `bytes` without blocking. If no peer is subscribed yet, the message is buffered for
    /// 5 s. A duplicate within a minute is dropped. This node does not receive its own messages.
    ///
    /// # Errors
    /// Fails if the message is empty or too large, the topic is reserved, the publish rate is
    /// exceeded, or the service cannot take the command.
    pub fn publish(&self, topic: Topic, bytes: Vec<u8>) -> Result<(), PublishError> {
        self.publish_leaving(topic, bytes, 0.0)
    }

    /// Publishes a message if the fraction `reserve` of the topic's burst would remain.
    fn publish_leaving(
        &self,
        topic: Topic,
        bytes: Vec<u8>,
        reserve: f64,
    ) -> Result<(), PublishError> {
        if topic == Topic::Peers {
            return Err(PublishError::Reserved);
        }
        if bytes.is_empty() {
            return Err(PublishError::Empty);
        }
        if bytes.len() > topic.limit() {
            return Err(PublishError::TooLarge { size: bytes.len(), limit: topic.limit() });
        }
        if !self.within_rate(topic, bytes.len(), reserve) {
            return Err(PublishError::RateLimited);
        }

        let sent = self.shared.commands.try_send(Command::Publish { topic, bytes });
        sent.map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => PublishError::Full,
            mpsc::error::TrySendError::Closed(_) => PublishError::Stopped,
        })
    }

    fn within_rate(&self, topic: Topic, size: usize, reserve: f64) -> bool {
        let now = Instant::now();
        let mut rates = self.shared.rates.lock().unwrap_or_else(PoisonError::into_inner);
        let at = Topic::ALL.iter().position(|other| *other == topic);
        at.and_then(|at| rates.get_mut(at)).is_some_and(|(messages, bytes)| {
            messages.take_leaving(1, (PUBLISH_BURST * reserve) as u64, now)
                && bytes.take_leaving(size, (PUBLISH_BURST_BYTES * reserve) as u64, now)
        })
    }

    /// Reports the validation result of a gossiped message. A repeated verdict, or one after 4 s,
    /// has no effect.
    pub fn verdict(&self, token: MessageToken, verdict: Verdict) {
        let completion = || Completion::Verdict { token, verdict };
        if token.is_urgent(verdict) || self.shared.deferred.try_send(completion()).is_err() {
            self.complete(completion());
        }
    }

    /// Responds to a request. A repeated response, or one after 8 s, has no effect. A response over
    /// 8 MiB is replaced by a refusal.
    pub fn respond(&self, token: ResponseToken, response: proto::Response) {
        self.complete(Completion::Response { token, response });
    }

    fn complete(&self, completion: Completion) {
        // Sending fails only if a token is used many times or the service has stopped.
        if self.shared.completions.try_send(completion).is_err() {
            tracing::debug!("an answer came too late or twice");
        }
    }

    /// Sends a request without blocking. The result arrives as [`Event::Response`]. A disconnected
    /// peer is dialed if its addresses are known.
    ///
    /// # Errors
    /// Fails if the request is empty or too large, or the service cannot take the command. No event
    /// follows in that case.
    pub fn request(
        &self,
        peer: Hotkey,
        request: proto::Request,
    ) -> Result<RequestId, RequestError> {
        let id = RequestId(self.shared.next_request.fetch_add(1, Ordering::Relaxed));
        self.send(peer, request, request::Reply::Event(id))?;
        Ok(id)
    }

    /// Sends a request and waits for its response, at most `timeout` and never longer than 10 s.
    ///
    /// Cancel safe: dropping the future discards the response.
    ///
    /// # Errors
    /// Any [`RequestError`].
    pub async fn ask(
        &self,
        peer: Hotkey,
        request: proto::Request,
        timeout: Duration,
    ) -> Result<proto::Response, RequestError> {
        let (sender, receiver) = oneshot::channel();
        self.send(peer, request, request::Reply::Once(sender))?;
        match tokio::time::timeout(timeout, receiver).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(RequestError::Stopped),
            Err(_) => Err(RequestError::TimedOut),
        }
    }

    fn send(
        &self,
        peer: Hotkey,
        request: proto::Request,
        reply: request::Reply,
    ) -> Result<(), RequestError> {
        let kind = RequestKind::of(&request).ok_or(RequestError::Empty)?;
        let size = request.encoded_len();
        if size > request::REQUEST_BYTES {
            return Err(RequestError::TooLarge { size, limit: request::REQUEST_BYTES });
        }
        let command = Command::Request { peer, kind, request, reply };
        self.shared.commands.try_send(command).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => RequestError::Busy,
            mpsc::error::TrySendError::Closed(_) => RequestError::Stopped,
        })
    }

    /// Adds fault points to a peer that sent invalid data. The penalty is dropped if the command
    /// queue is full.
    pub fn penalize(&self, peer: Hotkey, fault: Fault) {
        let _ = self.shared.commands.try_send(Command::Penalize { peer, fault });
    }

    /// Replaces the preferred peers, at most [`PREFERRED_MAX`]. They are admitted even if the node
    /// is full, and are evicted last.
    pub fn prefer(&self, mut peers: Vec<Hotkey>) {
        peers.truncate(PREFERRED_MAX);
        replace(&self.shared.preferred, peers);
    }

    /// Replaces the transfer partners: the registered participants that this node exchanges bundles
    /// with, at most 4,096.
    ///
    /// The node keeps up to [`crate::limits::PARTNER_PEERS_MAX`] of them connected, in addition to
    /// `max_peers`. Their `bundle` requests are served from a separate queue. This node's own
    /// hotkey is ignored.
    pub fn set_partners(&self, mut peers: Vec<Hotkey>) {
        peers.truncate(limits::UIDS);
        replace(&self.shared.partners, peers);
    }

    /// Returns all known peers, connected ones first. The data is at most a second old.
    #[must_use]
    pub fn peers(&self) -> Vec<PeerInfo> {
        self.shared.snapshot.borrow().peers.as_ref().clone()
    }

    /// Waits for the next update of [`Handle::peers`]. Returns `false` if the service has stopped.
    pub async fn peers_changed(&self) -> bool {
        let mut snapshot = self.shared.snapshot.clone();
        snapshot.mark_unchanged();
        snapshot.changed().await.is_ok()
    }

    /// Returns libp2p's own metrics. The caller must bound their labels before exporting them.
    #[must_use]
    pub fn libp2p_metrics(&self) -> Vec<Libp2pMetric> {
        self.shared.metrics_reader.read()
    }

    /// Returns the listen addresses followed by the relay addresses, without this node's peer id.
    #[must_use]
    pub fn listen_addresses(&self) -> Vec<String> {
        self.shared.snapshot.borrow().listen.as_ref().clone()
    }

    /// Returns the addresses of [`crate::Config::external`].
    #[must_use]
    pub fn external_addresses(&self) -> Vec<String> {
        self.shared.external.clone()
    }

    /// Returns this node's configured or detected reachability.
    #[must_use]
    pub fn reach(&self) -> Reach {
        self.shared.snapshot.borrow().reach
    }

    /// Returns this node's peer id, as it appears after `/p2p/` in an address.
    #[must_use]
    pub fn local_peer_id(&self) -> String {
        self.shared.peer_id.clone()
    }

    /// Returns this node's hotkey.
    #[must_use]
    pub fn local_hotkey(&self) -> Hotkey {
        self.shared.hotkey
    }

    /// Asks the service to end. [`Event::Stopped`] follows.
    pub fn shutdown(&self) {
        self.shared.stop.send_replace(true);
    }

    /// Waits until the service has ended and its sockets are closed.
    pub async fn stopped(&self) {
        self.shared.commands.closed().await;
    }
}
