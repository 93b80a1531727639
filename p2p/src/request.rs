//! Requests and responses: their kinds and limits, and tracking of those in flight.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::{self, InboundRequestId, OutboundRequestId, ResponseChannel};
use tokio::sync::oneshot;

use ganglion_types::proto::{self, request, response};
use ganglion_types::{SubnetId, limits};

use crate::answers::Source;
use crate::frame::{BadFrame, Codec, Frame, Permits};
use crate::handle::{RequestError, RequestId, ResponseToken};
use crate::topics;

/// Bytes of one request. The largest is a push of several proposals with full cuts.
pub const REQUEST_BYTES: usize = 2 * 1024 * 1024;
/// Bytes of one response.
pub const RESPONSE_BYTES: usize = limits::RPC_BYTES;
/// Time for request and response together.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// Time after which a request has lost its connection unnoticed: libp2p ends each after a dial, the opening of a stream and
/// `TIMEOUT`, but not those of a connection whose task died, or that it cannot close.
pub(crate) const FORGOTTEN: Duration = Duration::from_secs(60);
/// Time for the node to answer: two seconds less, so that the refusal still arrives from a busy host.
pub const ANSWER_TIME: Duration = Duration::from_secs(8);
/// Streams of one connection at a time, both ways together.
const STREAMS: usize = 64;
/// Requests of others that wait for the node. At 1 KiB, the usual size, this is 256 KiB; the largest
/// are bounded by the room in `frame`.
pub const INBOUND_MAX: usize = 256;
/// The same of one peer, ...
pub const INBOUND_PEER_MAX: usize = 32;
/// ... and once half of all places are taken: four peers take that half, and the other is for 32 more.
pub const INBOUND_PEER_CROWDED: usize = 4;
/// Of all, those that the node answers from its store, which takes it longer than others. They are shared alike, by address.
pub const INBOUND_READS_MAX: usize = INBOUND_MAX / 2;
/// Own requests under way.
pub const OUTBOUND_MAX: usize = 256;
/// Own requests for tasks, blobs, bundles and samples under way: miners may take seconds over them, and an epoch is closed with the others.
pub const OUTBOUND_WORK_MAX: usize = OUTBOUND_MAX / 2;
/// The same to one peer: half the streams, the other half is for its requests.
pub const OUTBOUND_PEER_MAX: usize = 32;

/// The kind of request that fetches a part of a bundle or of a submission.
pub(crate) const BUNDLE: &str = "bundle";

/// Codes of `Refused` that this crate gives. The node's own begin at 16.
pub mod refused {
    /// The request is not protobuf, or holds too many elements.
    pub const MALFORMED: u32 = 1;
    /// The request is over the limit.
    pub const OVERSIZE: u32 = 2;
    /// Too many requests, of this peer or of all.
    pub const BUSY: u32 = 3;
    /// The node did not answer in time.
    pub const UNANSWERED: u32 = 4;
    /// The request is of no kind that this version knows.
    pub const UNKNOWN: u32 = 5;
}

pub(crate) type Behaviour = request_response::Behaviour<Codec>;
pub(crate) type Channel = ResponseChannel<Frame<proto::Response>>;

pub(crate) fn behaviour(subnet: &SubnetId) -> Behaviour {
    let protocol = topics::stream_protocol(topics::rpc_protocol(subnet));
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(STREAMS);
    Behaviour::with_codec(
        Codec::new(),
        [(protocol, request_response::ProtocolSupport::Full)],
        config,
    )
}

/// Kind of a request, for logs and metrics.
pub(crate) fn kind(request: &proto::Request) -> Option<&'static str> {
    Some(match request.request.as_ref()? {
        request::Request::Status(_) => "status",
        request::Request::Items(_) => "items",
        request::Request::ListBodies(_) => "list_bodies",
        request::Request::Epochs(_) => "epochs",
        request::Request::Blob(_) => "blob",
        request::Request::Peers(_) => "peers",
        request::Request::Push(_) => "push",
        request::Request::Task(_) => "task",
        request::Request::Stages(_) => "stages",
        request::Request::StageRows(_) => "stage_rows",
        request::Request::Forks(_) => "forks",
        request::Request::Witness(_) => "witness",
        request::Request::Differences(_) => "differences",
        request::Request::Trade(_) => "trade",
        request::Request::Snapshots(_) => "snapshots",
        request::Request::Chunk(_) => "chunk",
        request::Request::Cuts(_) => "cuts",
        request::Request::Bundle(_) | request::Request::Extension(_) => BUNDLE,
        request::Request::Sample(_) => "sample",
    })
}

/// Kind of a response by the request it answers; a refusal answers any.
fn answers(response: &response::Response) -> Option<&'static str> {
    Some(match response {
        response::Response::Status(_) => "status",
        response::Response::Items(_) => "items",
        response::Response::ListBodies(_) => "list_bodies",
        response::Response::Epochs(_) => "epochs",
        response::Response::Blob(_) => "blob",
        response::Response::Peers(_) => "peers",
        response::Response::Pushed(_) => "push",
        response::Response::Task(_) => "task",
        response::Response::Stages(_) => "stages",
        response::Response::StageRows(_) => "stage_rows",
        response::Response::Forks(_) => "forks",
        response::Response::Witness(_) => "witness",
        response::Response::Differences(_) => "differences",
        response::Response::Trade(_) => "trade",
        response::Response::Snapshots(_) => "snapshots",
        response::Response::Chunk(_) => "chunk",
        response::Response::Cuts(_) => "cuts",
        response::Response::Bundle(_) | response::Response::Extension(_) => BUNDLE,
        response::Response::Sample(_) => "sample",
        response::Response::Refused(_) => return None,
    })
}

/// What a frame means to whoever asked for `kind`.
pub(crate) fn outcome(
    frame: Frame<proto::Response>,
    kind: &'static str,
) -> Result<proto::Response, RequestError> {
    /// Characters of a refusal's reason that are kept for logs.
    const REASON: usize = 256;
    match frame {
        Frame::Bad(BadFrame::Oversize) => Err(RequestError::Oversize),
        Frame::Bad(BadFrame::Busy) => Err(RequestError::Busy),
        Frame::Bad(BadFrame::Slow) => Err(RequestError::TimedOut),
        Frame::Bad(BadFrame::Malformed) => Err(RequestError::Malformed),
        Frame::Whole(message, _) => match &message.response {
            Some(response::Response::Refused(refused)) => Err(RequestError::Refused {
                code: refused.code,
                reason: refused.reason.chars().take(REASON).collect(),
            }),
            Some(response) if answers(response) == Some(kind) => Ok(message),
            Some(_) => Err(RequestError::Malformed),
            // Every kind that this version does not know decodes to none: the peer may be newer.
            None => Err(RequestError::Unsupported),
        },
    }
}

/// A refusal.
pub(crate) fn refusal(code: u32, reason: &str) -> proto::Response {
    let refused = proto::Refused { code, reason: reason.to_owned() };
    proto::Response { response: Some(response::Response::Refused(refused)) }
}

/// Where the answer to an own request goes.
#[derive(Debug)]
pub(crate) enum Reply {
    /// To the node's event channel.
    Event(RequestId),
    /// To the task that waits in `Handle::ask`.
    Once(oneshot::Sender<Result<proto::Response, RequestError>>),
    /// To this crate: an exchange of peer records.
    Records,
}

/// An own request under way.
#[derive(Debug)]
pub(crate) struct Asked {
    pub(crate) peer: PeerId,
    pub(crate) kind: &'static str,
    pub(crate) reply: Reply,
    pub(crate) since: Instant,
}

/// Whether a request of `kind` is for the work of miners, and not for what the subnet agrees on.
fn is_work(kind: &str) -> bool {
    matches!(kind, "task" | "blob" | BUNDLE | "sample")
}

/// Own requests under way.
#[derive(Debug, Default)]
pub(crate) struct Outbound {
    asked: HashMap<OutboundRequestId, Asked>,
}

impl Outbound {
    /// Whether one more of `kind` to `peer` may be sent.
    pub(crate) fn has_capacity(&self, peer: &PeerId, kind: &str) -> bool {
        let count = |which: &dyn Fn(&Asked) -> bool| {
            self.asked.values().filter(|asked| which(asked)).count()
        };
        self.asked.len() < OUTBOUND_MAX
            && count(&|asked| asked.peer == *peer) < OUTBOUND_PEER_MAX
            && (!is_work(kind) || count(&|asked| is_work(asked.kind)) < OUTBOUND_WORK_MAX)
    }

    /// Whether an answer of `peer` is awaited.
    pub(crate) fn is_asked(&self, peer: &PeerId) -> bool {
        self.asked.values().any(|asked| asked.peer == *peer)
    }

    pub(crate) fn insert(&mut self, id: OutboundRequestId, asked: Asked) {
        self.asked.insert(id, asked);
    }

    pub(crate) fn take(&mut self, id: OutboundRequestId) -> Option<Asked> {
        self.asked.remove(&id)
    }

    /// Takes those that libp2p has forgotten.
    pub(crate) fn forgotten(&mut self, now: Instant) -> Vec<Asked> {
        let forgotten = |asked: &Asked| now.saturating_duration_since(asked.since) >= FORGOTTEN;
        self.asked.extract_if(|_, asked| forgotten(asked)).map(|(_, asked)| asked).collect()
    }
}

/// The largest answer that the node reads from its store for a request of `kind`, which takes it more than all others.
pub(crate) fn largest_read(kind: &str) -> usize {
    match kind {
        // One epoch may be larger than what several may add up to.
        "epochs" => limits::RPC_BYTES,
        "items" | "cuts" => limits::RESPONSE_ITEMS_BYTES,
        "chunk" => limits::SNAPSHOT_CHUNK_BYTES,
        _ => 0,
    }
}

/// Who waits for an answer, and where it goes.
#[derive(Debug)]
pub(crate) struct Asker {
    pub(crate) peer: PeerId,
    pub(crate) source: Source,
    pub(crate) id: InboundRequestId,
    pub(crate) channel: Channel,
}

/// A request of another that waits for the node.
#[derive(Debug)]
pub(crate) struct Waiting {
    pub(crate) asker: Asker,
    pub(crate) kind: &'static str,
    deadline: Instant,
    /// What the node is not asked yet.
    held: Option<proto::Request>,
    _permits: Permits,
}

/// Requests of others that wait for the node. Each is answered: by the node or, late, by a refusal.
#[derive(Debug, Default)]
pub(crate) struct Inbound {
    next: u64,
    waiting: HashMap<u64, Waiting>,
}

impl Inbound {
    pub(crate) fn has_capacity(&self, peer: &PeerId) -> bool {
        let its = self.waiting.values().filter(|waiting| waiting.asker.peer == *peer).count();
        Self::fits(INBOUND_MAX, self.waiting.len(), its)
    }

    /// Whether there is one of `most` places beside `all`, for whoever has `its`.
    const fn fits(most: usize, all: usize, its: usize) -> bool {
        let crowded = all >= most / 2;
        all < most && its < if crowded { INBOUND_PEER_CROWDED } else { INBOUND_PEER_MAX }
    }

    /// Whether `peer` awaits an answer.
    pub(crate) fn is_asking(&self, peer: &PeerId) -> bool {
        self.waiting.values().any(|waiting| waiting.asker.peer == *peer)
    }

    pub(crate) fn insert(
        &mut self,
        asker: Asker,
        kind: &'static str,
        permits: Permits,
        now: Instant,
    ) -> ResponseToken {
        self.next += 1;
        let deadline = now + ANSWER_TIME;
        let waiting = Waiting { asker, kind, deadline, held: None, _permits: permits };
        self.waiting.insert(self.next, waiting);
        ResponseToken(self.next)
    }

    /// Whether one more of `source` may wait that the node answers from its store.
    pub(crate) fn has_capacity_to_read(&self, source: &Source) -> bool {
        let reads = || self.waiting.values().filter(|waiting| largest_read(waiting.kind) > 0);
        let its = reads().filter(|waiting| waiting.asker.source == *source).count();
        Self::fits(INBOUND_READS_MAX, reads().count(), its)
    }

    /// Keeps a request from the node until [`Inbound::next_read`] gives it.
    pub(crate) fn hold(&mut self, token: ResponseToken, request: proto::Request) {
        if let Some(waiting) = self.waiting.get_mut(&token.0) {
            waiting.held = Some(request);
        }
    }

    /// The first request of `source` that was kept from the node, if `fits` says so of the bytes that it and those being
    /// read for the same source may take to answer.
    pub(crate) fn next_read(
        &mut self,
        source: &Source,
        fits: impl Fn(usize) -> bool,
    ) -> Option<(ResponseToken, PeerId, proto::Request)> {
        // Nobody waits for the others any more.
        self.waiting.retain(|_, waiting| waiting.held.is_none() || waiting.asker.channel.is_open());
        let its = || self.waiting.iter().filter(|(_, waiting)| waiting.asker.source == *source);
        let (token, next) =
            its().filter(|(_, w)| w.held.is_some()).min_by_key(|(token, _)| **token)?;
        let being_read = its().filter(|(_, waiting)| waiting.held.is_none());
        let bytes = being_read.map(|(_, waiting)| largest_read(waiting.kind)).sum::<usize>();
        if !fits(bytes + largest_read(next.kind)) {
            return None;
        }
        let (token, peer) = (*token, next.asker.peer);
        let request = self.waiting.get_mut(&token)?.held.take()?;
        Some((ResponseToken(token), peer, request))
    }

    pub(crate) fn take(&mut self, token: ResponseToken) -> Option<Waiting> {
        self.waiting.remove(&token.0)
    }

    /// Takes those past their deadline.
    pub(crate) fn expired(&mut self, now: Instant) -> Vec<Waiting> {
        self.waiting.extract_if(|_, waiting| waiting.deadline <= now).map(|(_, w)| w).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(input: usize) -> proto::Request {
        let task = proto::TaskRequest { input: vec![7; input], ..Default::default() };
        proto::Request { request: Some(request::Request::Task(task)) }
    }

    #[test]
    fn tasks_and_blobs_leave_half_of_the_places_to_what_closes_an_epoch() {
        let mut rpc = behaviour(&SubnetId::new([1; 32]));
        let mut outbound = Outbound::default();
        let mut peers = Vec::new();
        for kind in ["task", "blob"].into_iter().cycle().take(OUTBOUND_WORK_MAX) {
            let peer = PeerId::random();
            assert!(outbound.has_capacity(&peer, kind));
            let id = rpc.send_request(&peer, Frame::new(task(0)));
            outbound.insert(id, Asked { peer, kind, reply: Reply::Records, since: Instant::now() });
            peers.push(id);
        }
        let peer = PeerId::random();
        assert!(!outbound.has_capacity(&peer, "task") && !outbound.has_capacity(&peer, "blob"));
        assert!(
            outbound.has_capacity(&peer, "list_bodies") && outbound.has_capacity(&peer, "epochs")
        );
        outbound.take(peers[0]).unwrap();
        assert!(outbound.has_capacity(&peer, "task"));
    }

    #[test]
    fn few_peers_do_not_take_all_places_for_requests() {
        let mut taken = Vec::new();
        while taken.iter().sum::<usize>() < INBOUND_MAX {
            let all: usize = taken.iter().sum();
            taken.push((0..).take_while(|its| Inbound::fits(INBOUND_MAX, all + its, *its)).count());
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
        assert!(outcome(Frame::Whole(status(), Permits::new()), "status").is_ok());
        let other = Frame::Whole(status(), Permits::new());
        assert_eq!(outcome(other, "items"), Err(RequestError::Malformed));
        let newer = Frame::Whole(proto::Response::default(), Permits::new());
        assert_eq!(outcome(newer, "items"), Err(RequestError::Unsupported));
        let refused = outcome(Frame::Whole(refusal(16, "no"), Permits::new()), "items");
        assert_eq!(refused, Err(RequestError::Refused { code: 16, reason: "no".into() }));
    }
}
