//! Requests and responses: their limits, and tracking of those in flight.
//!
//! The limits on all requests together apply to each peer class separately.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::{self, InboundRequestId, OutboundRequestId, ResponseChannel};
use tokio::sync::oneshot;

use ganglion_types::proto::{self, response};
use ganglion_types::{SubnetId, limits};

use crate::class::Class;
use crate::error::RequestError;
use crate::frame::{BadFrame, Codec, Frame, Permits};
use crate::handle::{RequestId, ResponseToken};
use crate::request_kind::RequestKind;
use crate::response_budget::Source;
use crate::topics;

/// Maximum size of a request. The largest is a push of several proposals with full cuts.
pub const REQUEST_BYTES: usize = 2 * 1024 * 1024;
/// Maximum size of a response.
pub const RESPONSE_BYTES: usize = limits::RPC_BYTES;
/// Timeout for a request and its response together.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// Age at which an outbound request counts as lost. libp2p normally ends a request within the time
/// for a dial, a new stream and `TIMEOUT`, but not if the connection's task has died or the
/// connection cannot close.
pub(crate) const LOST_AFTER: Duration = Duration::from_secs(60);
/// Time for the node to respond. It is two seconds below [`TIMEOUT`], so that even a busy host's
/// refusal arrives in time.
pub const ANSWER_TIME: Duration = Duration::from_secs(8);
/// Maximum number of concurrent request streams per connection, in both directions together.
const STREAMS_MAX: usize = 64;
/// Maximum number of pending inbound requests from committee members, from other peers with a uid,
/// and from the rest. A peer with a uid may always have one. At the typical size of 1 KiB they take
/// 256 KiB. Larger requests are also bounded by the read budget in `frame`.
pub const INBOUND_MAX: usize = 256;
/// Maximum number of pending inbound requests from one peer.
pub const INBOUND_PEER_MAX: usize = 32;
/// Maximum number of pending inbound requests from one peer once half of [`INBOUND_MAX`] is in use.
/// Four peers can fill the first half, but the second takes 32 more.
pub const INBOUND_PEER_CROWDED: usize = 4;
/// Maximum number of pending inbound requests that need a store read, which is slow. The per-peer
/// limits apply to these per address.
pub const INBOUND_READS_MAX: usize = INBOUND_MAX / 2;
/// Maximum number of outbound requests in flight to committee members, to other peers with a uid,
/// and to the rest. A peer with a uid may always be sent one of each kind.
pub const OUTBOUND_MAX: usize = 256;
/// Maximum number of outbound requests in flight for tasks, blobs, bundles and samples. Miners may
/// take seconds to respond, and must not block the requests needed to close an epoch.
pub const OUTBOUND_WORK_MAX: usize = OUTBOUND_MAX / 2;
/// Maximum number of outbound requests in flight to one peer. This leaves half of the streams for
/// the peer's requests.
pub const OUTBOUND_PEER_MAX: usize = 32;

/// The `Refused` codes that this crate sends. Application codes start at 16.
pub mod refused {
    /// The request is not valid protobuf, or has too many elements.
    pub const MALFORMED: u32 = 1;
    /// The request exceeds the size limit.
    pub const OVERSIZE: u32 = 2;
    /// There are too many requests from this peer or from all peers.
    pub const BUSY: u32 = 3;
    /// The node did not answer in time.
    pub const UNANSWERED: u32 = 4;
    /// This version does not know the request's kind.
    pub const UNKNOWN: u32 = 5;
}

pub(crate) type Behaviour = request_response::Behaviour<Codec>;
pub(crate) type Channel = ResponseChannel<Frame<proto::Response>>;

pub(crate) fn behaviour(subnet: &SubnetId) -> Behaviour {
    let protocol = topics::stream_protocol(topics::rpc_protocol(subnet));
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(STREAMS_MAX);
    Behaviour::with_codec(
        Codec::new(),
        [(protocol, request_response::ProtocolSupport::Full)],
        config,
    )
}

/// Converts a received frame into the result of a request of `kind`.
pub(crate) fn outcome(
    frame: Frame<proto::Response>,
    kind: RequestKind,
) -> Result<proto::Response, RequestError> {
    /// Characters of a refusal's reason that are kept for logs.
    const REASON_CHARS_MAX: usize = 256;
    match frame {
        Frame::Bad(BadFrame::Oversize) => Err(RequestError::Oversize),
        Frame::Bad(BadFrame::Busy) => Err(RequestError::Busy),
        Frame::Bad(BadFrame::Slow) => Err(RequestError::TimedOut),
        Frame::Bad(BadFrame::Malformed) => Err(RequestError::Malformed),
        Frame::Complete(message, _) => match &message.response {
            Some(response::Response::Refused(refused)) => Err(RequestError::Refused {
                code: refused.code,
                reason: refused.reason.chars().take(REASON_CHARS_MAX).collect(),
            }),
            Some(response) if RequestKind::answered_by(response) == Some(kind) => Ok(message),
            Some(_) => Err(RequestError::Malformed),
            // Unknown kinds decode to `None`. The peer may run a newer version.
            None => Err(RequestError::Unsupported),
        },
    }
}

/// Builds a `Refused` response.
pub(crate) fn refusal(code: u32, reason: &str) -> proto::Response {
    let refused = proto::Refused { code, reason: reason.to_owned() };
    proto::Response { response: Some(response::Response::Refused(refused)) }
}

/// The recipient of an outbound request's result.
#[derive(Debug)]
pub(crate) enum Reply {
    /// The node's event channel.
    Event(RequestId),
    /// The task that waits in `Handle::ask`.
    Once(oneshot::Sender<Result<proto::Response, RequestError>>),
    /// Discovery, which requested peer records.
    Records,
}

/// An outbound request in flight.
#[derive(Debug)]
pub(crate) struct OutboundRequest {
    pub(crate) peer: PeerId,
    pub(crate) class: Class,
    pub(crate) kind: RequestKind,
    pub(crate) reply: Reply,
    pub(crate) since: Instant,
}

/// The outbound requests in flight.
#[derive(Debug, Default)]
pub(crate) struct Outbound {
    requests: HashMap<OutboundRequestId, OutboundRequest>,
}

impl Outbound {
    /// Returns whether another request of `kind` may be sent to `peer`.
    pub(crate) fn has_capacity(&self, peer: &PeerId, class: Class, kind: RequestKind) -> bool {
        // Stalling peers can hold every shared slot of their class until the timeout.
        let is_first = self.count(|request| request.peer == *peer && request.kind == kind) == 0;
        let work = self.count(|request| request.class == class && request.kind.is_work());
        let has_shared_slot = self.count(|request| request.class == class) < OUTBOUND_MAX
            && (!kind.is_work() || work < OUTBOUND_WORK_MAX);
        self.count(|request| request.peer == *peer) < OUTBOUND_PEER_MAX
            && (has_shared_slot || (is_first && class.has_uid()))
    }

    fn count(&self, filter: impl Fn(&OutboundRequest) -> bool) -> usize {
        self.requests.values().filter(|request| filter(request)).count()
    }

    /// Returns whether a request to `peer` is in flight.
    pub(crate) fn has_request_to(&self, peer: &PeerId) -> bool {
        self.requests.values().any(|request| request.peer == *peer)
    }

    pub(crate) fn insert(&mut self, id: OutboundRequestId, request: OutboundRequest) {
        self.requests.insert(id, request);
    }

    pub(crate) fn take(&mut self, id: OutboundRequestId) -> Option<OutboundRequest> {
        self.requests.remove(&id)
    }

    /// Removes and returns the requests that libp2p has neither completed nor failed in time.
    pub(crate) fn take_lost(&mut self, now: Instant) -> Vec<OutboundRequest> {
        self.requests
            .extract_if(|_, request| now.saturating_duration_since(request.since) >= LOST_AFTER)
            .map(|(_, request)| request)
            .collect()
    }
}

/// The sender of an inbound request, and the channel for the response.
#[derive(Debug)]
pub(crate) struct Requester {
    pub(crate) peer: PeerId,
    pub(crate) source: Source,
    pub(crate) id: InboundRequestId,
    pub(crate) channel: Channel,
}

/// An inbound request that awaits its response.
#[derive(Debug)]
pub(crate) struct InboundRequest {
    pub(crate) requester: Requester,
    pub(crate) kind: RequestKind,
    deadline: Instant,
    /// The request, while it is deferred and not yet passed to the node.
    deferred: Option<proto::Request>,
    _permits: Permits,
}

/// The pending inbound requests. Each gets the node's response, or a refusal after its deadline.
#[derive(Debug, Default)]
pub(crate) struct Inbound {
    next: u64,
    waiting: HashMap<u64, InboundRequest>,
}

impl Inbound {
    fn of_class(&self, class: Class) -> impl Iterator<Item = &InboundRequest> {
        self.waiting.values().filter(move |waiting| waiting.requester.source.class == class)
    }

    pub(crate) fn has_capacity(&self, peer: &PeerId, class: Class) -> bool {
        let from_sender =
            self.waiting.values().filter(|waiting| waiting.requester.peer == *peer).count();
        (class.has_uid() && from_sender == 0)
            || Self::fits(INBOUND_MAX, self.of_class(class).count(), from_sender)
    }

    /// Returns whether another request fits in `capacity` while `total` are pending, of which
    /// `from_sender` have the same sender.
    const fn fits(capacity: usize, total: usize, from_sender: usize) -> bool {
        let crowded = total >= capacity / 2;
        total < capacity
            && from_sender < if crowded { INBOUND_PEER_CROWDED } else { INBOUND_PEER_MAX }
    }

    /// Returns whether a request from `peer` is pending.
    pub(crate) fn has_request_from(&self, peer: &PeerId) -> bool {
        self.waiting.values().any(|waiting| waiting.requester.peer == *peer)
    }

    pub(crate) fn insert(
        &mut self,
        requester: Requester,
        kind: RequestKind,
        permits: Permits,
        now: Instant,
    ) -> ResponseToken {
        self.next += 1;
        let deadline = now + ANSWER_TIME;
        let waiting =
            InboundRequest { requester, kind, deadline, deferred: None, _permits: permits };
        self.waiting.insert(self.next, waiting);
        ResponseToken(self.next)
    }

    /// Returns whether `peer` may queue another request that needs a store read.
    pub(crate) fn has_capacity_to_read(&self, peer: &PeerId, source: &Source) -> bool {
        let reads =
            || self.of_class(source.class).filter(|waiting| waiting.kind.read_limit().is_some());
        let from_sender = reads().filter(|waiting| waiting.requester.source == *source).count();
        (source.class.has_uid() && reads().all(|waiting| waiting.requester.peer != *peer))
            || Self::fits(INBOUND_READS_MAX, reads().count(), from_sender)
    }

    /// Defers a request until [`Inbound::next_read`] releases it.
    pub(crate) fn defer(&mut self, token: ResponseToken, request: proto::Request) {
        if let Some(waiting) = self.waiting.get_mut(&token.0) {
            waiting.deferred = Some(request);
        }
    }

    /// Releases the oldest deferred request of `source`, provided that `fits` accepts the maximum
    /// total response size of that request and the source's reads in progress.
    pub(crate) fn next_read(
        &mut self,
        source: &Source,
        fits: impl Fn(usize) -> bool,
    ) -> Option<(ResponseToken, PeerId, proto::Request)> {
        // Drop deferred requests whose sender has given up.
        self.waiting
            .retain(|_, waiting| waiting.deferred.is_none() || waiting.requester.channel.is_open());
        let of_source =
            || self.waiting.iter().filter(|(_, waiting)| waiting.requester.source == *source);
        let (token, next) = of_source()
            .filter(|(_, waiting)| waiting.deferred.is_some())
            .min_by_key(|(token, _)| **token)?;
        let in_progress = of_source().filter(|(_, waiting)| waiting.deferred.is_none());
        let bytes = in_progress.filter_map(|(_, waiting)| waiting.kind.read_limit()).sum::<usize>();
        if !fits(bytes + next.kind.read_limit().unwrap_or(0)) {
            return None;
        }
        let token = *token;
        let peer = next.requester.peer;
        let request = self.waiting.get_mut(&token)?.deferred.take()?;
        Some((ResponseToken(token), peer, request))
    }

    pub(crate) fn take(&mut self, token: ResponseToken) -> Option<InboundRequest> {
        self.waiting.remove(&token.0)
    }

    /// Removes and returns the requests that are past their deadline.
    pub(crate) fn expired(&mut self, now: Instant) -> Vec<InboundRequest> {
        self.waiting
            .extract_if(|_, waiting| waiting.deadline <= now)
            .map(|(_, waiting)| waiting)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::proto::request;

    use super::*;

    fn task(input: usize) -> proto::Request {
        let task = proto::TaskRequest { input: vec![7; input], ..Default::default() };
        proto::Request { request: Some(request::Request::Task(task)) }
    }

    #[test]
    fn work_requests_leave_half_of_the_slots_for_consensus() {
        let mut rpc = behaviour(&SubnetId::new([1; 32]));
        let mut outbound = Outbound::default();
        let mut peers = Vec::new();
        let class = Class::Unregistered;
        for kind in
            [RequestKind::Task, RequestKind::Blob].into_iter().cycle().take(OUTBOUND_WORK_MAX)
        {
            let peer = PeerId::random();
            assert!(outbound.has_capacity(&peer, class, kind));
            let id = rpc.send_request(&peer, Frame::new(task(0)));
            outbound.insert(
                id,
                OutboundRequest { peer, class, kind, reply: Reply::Records, since: Instant::now() },
            );
            peers.push(id);
        }
        let peer = PeerId::random();
        assert!(
            !outbound.has_capacity(&peer, class, RequestKind::Task)
                && !outbound.has_capacity(&peer, class, RequestKind::Blob)
        );
        assert!(
            outbound.has_capacity(&peer, class, RequestKind::ListBodies)
                && outbound.has_capacity(&peer, class, RequestKind::Epochs)
        );
        outbound.take(peers[0]).unwrap();
        assert!(outbound.has_capacity(&peer, class, RequestKind::Task));
    }

    /// Sends requests of `kind` to `peer` until one is refused, and returns their number.
    fn fill(
        outbound: &mut Outbound,
        rpc: &mut Behaviour,
        peer: PeerId,
        class: Class,
        kind: RequestKind,
    ) -> usize {
        let mut sent = 0;
        while outbound.has_capacity(&peer, class, kind) {
            let id = rpc.send_request(&peer, Frame::new(task(0)));
            let since = Instant::now();
            outbound
                .insert(id, OutboundRequest { peer, class, kind, reply: Reply::Records, since });
            sent += 1;
        }
        sent
    }

    #[test]
    fn silent_peers_leave_the_outbound_slots_of_other_classes() {
        let mut rpc = behaviour(&SubnetId::new([1; 32]));
        let mut outbound = Outbound::default();
        for class in [Class::Unregistered, Class::Registered, Class::Member] {
            let mut send =
                || fill(&mut outbound, &mut rpc, PeerId::random(), class, RequestKind::Items);
            let sent: usize = (0..OUTBOUND_MAX / OUTBOUND_PEER_MAX).map(|_| send()).sum();
            assert_eq!(sent, OUTBOUND_MAX, "{class:?}");
            assert_eq!(send(), usize::from(class.has_uid()), "{class:?}");
        }
    }

    #[test]
    fn stalling_miners_do_not_block_the_first_request_to_another() {
        let mut rpc = behaviour(&SubnetId::new([1; 32]));
        let mut outbound = Outbound::default();
        let mut send = |peer, kind| fill(&mut outbound, &mut rpc, peer, Class::Registered, kind);
        for _ in 0..OUTBOUND_MAX {
            send(PeerId::random(), RequestKind::Bundle);
        }
        let honest = PeerId::random();
        assert_eq!(
            [
                send(honest, RequestKind::Task),
                send(honest, RequestKind::Bundle),
                send(honest, RequestKind::Push)
            ],
            [1; 3]
        );
    }

    #[test]
    fn a_few_peers_cannot_fill_all_inbound_slots() {
        let mut taken = Vec::new();
        while taken.iter().sum::<usize>() < INBOUND_MAX {
            let total: usize = taken.iter().sum();
            taken.push(
                (0..)
                    .take_while(|from_sender| {
                        Inbound::fits(INBOUND_MAX, total + from_sender, *from_sender)
                    })
                    .count(),
            );
        }
        assert_eq!(taken.len(), 4 + 32);
        assert_eq!((taken[0], taken[4]), (INBOUND_PEER_MAX, INBOUND_PEER_CROWDED));
        assert!(!Inbound::fits(INBOUND_MAX, INBOUND_MAX, 0));
    }

    #[test]
    fn a_response_of_another_kind_is_malformed_and_a_refusal_is_an_error() {
        let status = || proto::Response {
            response: Some(response::Response::Status(proto::Status::default())),
        };
        assert!(outcome(Frame::Complete(status(), Permits::new()), RequestKind::Status).is_ok());
        let other = Frame::Complete(status(), Permits::new());
        assert_eq!(outcome(other, RequestKind::Items), Err(RequestError::Malformed));
        let newer = Frame::Complete(proto::Response::default(), Permits::new());
        assert_eq!(outcome(newer, RequestKind::Items), Err(RequestError::Unsupported));
        let refused =
            outcome(Frame::Complete(refusal(16, "no"), Permits::new()), RequestKind::Items);
        assert_eq!(refused, Err(RequestError::Refused { code: 16, reason: "no".into() }));
    }
}
