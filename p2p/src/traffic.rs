//! Routes gossip and requests between the swarm and the node.

use std::time::Instant;

use libp2p::PeerId;
use libp2p::core::upgrade::NegotiationError;
use libp2p::gossipsub::{self, MessageAcceptance, MessageId, TopicHash};
use libp2p::request_response::{self, InboundRequestId, OutboundFailure, OutboundRequestId};
use prost::Message as _;

use ganglion_types::Hotkey;
use ganglion_types::proto;
use ganglion_types::proto::request::Request;

use crate::circuit::is_circuit;
use crate::error::RequestError;
use crate::forwarding::is_list_of;
use crate::frame::{BadFrame, Frame, Permits};
use crate::gossip::{PendingMessage, UNSENT_TIME};
use crate::handle::{Command, Completion, Event, Fault, MessageToken, ResponseToken, Verdict};
use crate::request::{self, Channel, OutboundRequest, Reply, Requester, refused};
use crate::request_kind::RequestKind;
use crate::response_budget::{Sender, Source};
use crate::service::Service;
use crate::topics::{Subscription, Topic};
use crate::uploads::{Queued, Upload};
use crate::{identity, metrics};

/// Refusal reason when the budget for unread responses is exhausted.
const UNREAD_BUSY: &str = "too many answers are not read yet";
/// Refusal reason when no upload slot is available.
const UPLOADS_BUSY: &str = "too many bundle parts are being sent";
/// A peer is disconnected when its slowness count reaches this value. The count rises with
/// each heartbeat in which the peer is slow, and falls by one per second.
const SLOW_COUNT_MAX: u8 = 10;

/// Returns whether a stream failed because the peer lacks its protocol. With lazy negotiation that
/// shows only when the response is read.
fn is_refused_protocol(error: &std::io::Error) -> bool {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref());
    matches!(inner, Some(NegotiationError::Failed))
}

impl Service {
    pub(crate) fn on_command(&mut self, command: Command, now: Instant) {
        match command {
            Command::Publish { topic, bytes } => {
                let list = is_list_of(&self.hotkey, topic, &bytes).then(|| bytes.clone());
                self.publish(topic, bytes, now + UNSENT_TIME);
                if let Some(list) = list {
                    // Lean miners that miss it get it with the epoch.
                    let lists = self.topics.ident(&Subscription::Lists);
                    let _ = self.swarm.behaviour_mut().gossip.publish(lists, list);
                }
            }
            Command::Request { peer, kind, request, reply } => {
                self.send_request(peer, kind, request, reply, now);
            }
            Command::OpenChannel { peer, reply } => {
                if let Some(id) = identity::peer_of(&peer) {
                    let entry = self.peers.get(&id);
                    let addresses = entry.map_or_default(|entry| entry.addresses(self.loopback));
                    if addresses.is_empty() {
                        self.exchange_soon(now);
                    }
                    self.swarm.behaviour_mut().calls.open(id, addresses, reply);
                }
            }
            Command::SetFaults { faults, applied } => {
                self.set_faults(&faults, now);
                let _ = applied.send(());
            }
            Command::Penalize { peer, fault } => {
                if let Some(peer) = identity::peer_of(&peer) {
                    self.penalize(peer, fault);
                }
            }
        }
    }

    pub(crate) fn has_calls(&self, id: &PeerId) -> bool {
        let channels = &self.swarm.behaviour().calls.channels;
        identity::hotkey_of(id).is_some_and(|peer| channels.has_calls(&peer))
    }

    pub(crate) fn on_completion(&mut self, completion: Completion) {
        match completion {
            Completion::Verdict { token, verdict } => self.on_verdict(token, verdict),
            Completion::Response { token, response } => self.on_node_response(token, response),
        }
    }

    /// Applies the verdicts that did not wake the service.
    pub(crate) fn apply_deferred(&mut self) {
        while let Ok(completion) = self.deferred.try_recv() {
            self.on_completion(completion);
        }
    }

    fn publish(&mut self, topic: Topic, bytes: Vec<u8>, until: Instant) {
        let hash = self.topics.hash(topic);
        let result = self.swarm.behaviour_mut().gossip.publish(hash, bytes.as_slice());
        let result = match result {
            Ok(_) => "sent",
            // This node or a peer has already published the message.
            Err(gossipsub::PublishError::Duplicate) => "duplicate",
            Err(gossipsub::PublishError::NoPeersSubscribedToTopic) => {
                let is_expired = until <= Instant::now();
                let dropped =
                    if is_expired { Some(topic) } else { self.unsent.push(topic, bytes, until) };
                if let Some(dropped) = dropped.filter(|topic| self.expects_subscriber(*topic)) {
                    metrics::published(dropped, "no_peers");
                }
                return;
            }
            // Some peers can still fetch the message after the next heartbeat advertises it.
            Err(gossipsub::PublishError::AllQueuesFull(_)) => "queues_full",
            Err(error) => {
                tracing::warn!(%error, topic = topic.name(), "not published");
                "failed"
            }
        };
        metrics::published(topic, result);
    }

    /// Returns whether anybody needs this node's messages on a topic. From the committee's only
    /// member, others need just the tasks.
    fn expects_subscriber(&self, topic: Topic) -> bool {
        let is_only_member = self.preferred.iter().eq([self.swarm.local_peer_id()]);
        !is_only_member || (topic == Topic::Tasks && self.registered.len() > 1)
    }

    /// Retries the messages that had no subscribed peer.
    pub(crate) fn publish_unsent(&mut self) {
        if self.unsent.is_empty() {
            return;
        }
        for (until, topic, bytes) in self.unsent.take() {
            self.publish(topic, bytes, until);
        }
    }

    pub(crate) fn on_gossip(&mut self, event: gossipsub::Event, now: Instant) {
        match event {
            gossipsub::Event::Message { propagation_source, message_id, message } => {
                self.on_message(propagation_source, message_id, message, now);
            }
            gossipsub::Event::Subscribed { peer_id, topic } => {
                self.on_subscription(peer_id, &topic, true);
                self.publish_unsent();
            }
            gossipsub::Event::Unsubscribed { peer_id, topic } => {
                self.on_subscription(peer_id, &topic, false);
            }
            gossipsub::Event::SlowPeer { peer_id, .. } => self.on_slow(peer_id),
            gossipsub::Event::GossipsubNotSupported { .. } => {}
        }
    }

    fn on_subscription(&mut self, peer: PeerId, topic: &TopicHash, subscribed: bool) {
        let Some(subscription) = self.topics.of(topic) else { return };
        let Some(connected) = self.connected_mut(&peer) else { return };
        let is_announcement = subscription.is_announcement();
        connected.subscriptions.set(subscription, subscribed);
        // Announcements change often, and the next maintenance is soon enough for them.
        self.stale |= !is_announcement;
        self.ticks.wake();
    }

    fn on_slow(&mut self, peer: PeerId) {
        metrics::slow_peer();
        // A participant on a slow link may lag through a whole burst of answers.
        let step = if self.class_of(&peer).has_uid() { 2 } else { 4 };
        let Some(entry) = self.peers.get_mut(&peer).and_then(|p| p.connected.as_mut()) else {
            return;
        };
        entry.slow = entry.slow.saturating_add(step);
        self.ticks.speed_up(Instant::now());
        if entry.slow >= SLOW_COUNT_MAX {
            metrics::connection("slow");
            let _ = self.swarm.disconnect_peer_id(peer);
        }
    }

    /// Runs the cheap checks on a gossiped message, and passes it to the node for full validation.
    fn on_message(
        &mut self,
        from: PeerId,
        id: MessageId,
        message: gossipsub::Message,
        now: Instant,
    ) {
        let subscription = self.topics.of(&message.topic);
        let topic = match subscription {
            Some(Subscription::Messages(topic)) => topic,
            Some(Subscription::Lists) => Topic::Agreement,
            // No message is valid on a topic that only announces connections.
            _ => {
                let gossip = &mut self.swarm.behaviour_mut().gossip;
                gossip.report_message_validation_result(&id, &from, MessageAcceptance::Reject);
                return self.penalize(from, Fault::Invalid);
            }
        };
        // A peer that got it by anti-entropy has published it, and gossipsub warns of a second time.
        if subscription != Some(Subscription::Lists) && self.unsent.remove(topic, &message.data) {
            metrics::published(topic, "duplicate");
        }

        let size = message.data.len();
        let mut waiting = PendingMessage { id, from, topic, forward: true, distant_member: None };
        let Some(peer) = self.peers.get_mut(&from) else {
            return self.apply_verdict(&waiting, Verdict::Ignore, "unknown_peer");
        };
        let hotkey = peer.hotkey;
        let within_rate = peer.rates.allow_gossip(topic, size, now);
        if !within_rate && !self.take_reserve(&from, topic, &message.data, now) {
            self.apply_verdict(&waiting, Verdict::Ignore, "flood");
            // Anyone can make an honest peer forward too many operations or records.
            if !matches!(topic, Topic::Ops | Topic::Peers)
                && self.peers.get_mut(&from).is_some_and(|peer| peer.rates.record_flood(now))
            {
                self.penalize(from, Fault::Flood);
            }
            return;
        }

        if size == 0 || size > topic.limit() {
            return self.apply_verdict(&waiting, Verdict::Reject, "reject");
        }
        if topic == Topic::Peers {
            let (verdict, signer) = self.validate_record(from, &message.data);
            waiting.forward = signer.is_some_and(|signer| self.should_forward_record(&signer, now));
            return self.apply_verdict(&waiting, verdict, metrics::verdict_label(verdict));
        }

        self.apply_deferred();
        waiting.distant_member = self.distant_member(topic, &message.data);
        waiting.forward = subscription != Some(Subscription::Lists)
            && self.should_forward(&from, topic, &message.data, now);

        // A message beyond the sender's rate was already charged to its reserve.
        let is_admitted = self.event_queue.has_capacity()
            && (!within_rate
                || self.take_shared(&from, topic, size, now)
                || self.take_reserve(&from, topic, &message.data, now));
        let token = if is_admitted { self.pending.insert(waiting.clone(), now) } else { None };
        let Some(token) = token else {
            return self.apply_verdict(&waiting, Verdict::Ignore, "overload");
        };
        self.event_queue.deliver(Event::Gossip { topic, from: hotkey, token, bytes: message.data });
    }

    fn on_verdict(&mut self, token: MessageToken, verdict: Verdict) {
        if let Some(waiting) = self.pending.take(token) {
            self.apply_verdict(&waiting, verdict, metrics::verdict_label(verdict));
        }
    }

    /// Ignores the messages whose verdict has timed out.
    pub(crate) fn expire_pending(&mut self, now: Instant) {
        for waiting in self.pending.expired(now) {
            self.apply_verdict(&waiting, Verdict::Ignore, "expired");
        }
    }

    fn apply_verdict(&mut self, message: &PendingMessage, verdict: Verdict, label: &'static str) {
        let acceptance = match verdict {
            Verdict::Accept if message.forward => MessageAcceptance::Accept,
            Verdict::Accept | Verdict::Ignore => MessageAcceptance::Ignore,
            Verdict::Reject => MessageAcceptance::Reject,
        };
        if verdict == Verdict::Accept
            && let Some(member) = message.distant_member
        {
            self.distant_members.insert(member, Instant::now());
        }
        metrics::gossip(message.topic, label);
        let gossip = &mut self.swarm.behaviour_mut().gossip;
        gossip.report_message_validation_result(&message.id, &message.from, acceptance);
        if verdict == Verdict::Reject {
            self.penalize(message.from, Fault::Invalid);
        }
    }

    fn send_request(
        &mut self,
        hotkey: Hotkey,
        kind: RequestKind,
        request: proto::Request,
        reply: Reply,
        now: Instant,
    ) {
        let Some(peer) = identity::peer_of(&hotkey).filter(|peer| *peer != self.peer_id) else {
            return self.finish(hotkey, kind, reply, Err(RequestError::Unreachable));
        };

        let entry = self.peers.get_mut(&peer);
        let within_rate = entry.is_none_or(|entry| entry.rates.allow_outbound(kind, now));
        let class = self.class_of(&peer);
        if !within_rate || !self.outbound.has_capacity(&peer, class, kind) {
            return self.finish(hotkey, kind, reply, Err(RequestError::Busy));
        }

        let entry = self.peers.get(&peer);
        let mut addresses = entry.map_or_default(|entry| entry.addresses(self.loopback));
        // Each circuit costs this node's allowance at the relay, even if the peer then refuses it.
        let is_needed = self.peers.is_partner(&peer)
            || self.preferred.contains(&peer)
            || self.preferred.contains(&self.peer_id);
        if !is_needed && entry.is_some_and(|entry| entry.is_backing_off(now)) {
            addresses.retain(|address| !is_circuit(address));
        }

        let rpc = &mut self.swarm.behaviour_mut().rpc;
        if !rpc.is_connected(&peer) && addresses.is_empty() {
            if self.peers.is_partner(&peer) {
                self.exchange_soon(now);
            }
            return self.finish(hotkey, kind, reply, Err(RequestError::Unreachable));
        }
        let id = rpc.send_request_with_addresses(&peer, Frame::new(request), addresses);
        self.outbound.insert(id, OutboundRequest { peer, class, kind, reply, since: now });
    }

    fn finish(
        &mut self,
        peer: Hotkey,
        kind: RequestKind,
        reply: Reply,
        result: Result<proto::Response, RequestError>,
    ) {
        metrics::request(kind.label(), metrics::result_label(&result));
        match reply {
            Reply::Event(id) => self.event_queue.deliver(Event::Response { id, peer, result }),
            // The caller may have dropped the receiver.
            Reply::Once(sender) => drop(sender.send(result)),
            Reply::Records => {
                if let (Ok(response), Some(from)) = (result, identity::peer_of(&peer)) {
                    self.on_records(from, response);
                }
            }
        }
    }

    pub(crate) fn on_rpc(
        &mut self,
        event: request_response::Event<Frame<proto::Request>, Frame<proto::Response>>,
        now: Instant,
    ) {
        use request_response::{Event as Rpc, Message};
        match event {
            Rpc::Message {
                peer,
                connection_id,
                message: Message::Request { request, channel, request_id },
            } => {
                let origin = self.swarm.behaviour().gate.origin(connection_id);
                let sender = origin.map_or(Sender::Peer(peer), Sender::Origin);
                let source = Source { class: self.class_of(&peer), sender };
                self.on_request(Requester { peer, source, id: request_id, channel }, request, now);
            }
            Rpc::Message { message: Message::Response { request_id, response }, .. } => {
                self.on_response(request_id, response, now);
            }
            Rpc::OutboundFailure { request_id, error, .. } => self.on_failed(request_id, &error),
            // The requester disconnected or gave up, which is not a fault.
            Rpc::InboundFailure { peer, request_id, error, .. } => {
                self.on_response_ended(request_id, false, now);
                tracing::debug!(%peer, %error, "a request was not answered");
            }
            Rpc::ResponseSent { request_id, .. } => {
                self.uploads.on_sent(request_id, now);
                self.on_response_ended(request_id, true, now);
            }
        }
    }

    fn on_request(&mut self, requester: Requester, frame: Frame<proto::Request>, now: Instant) {
        let from = requester.peer;
        tracing::trace!(%from, id = %requester.id, "request");
        let (request, permits) = match frame {
            Frame::Complete(request, permits) => (request, permits),
            Frame::Bad(bad) => return self.on_bad_request(from, bad, requester.channel),
        };

        let Some(kind) = RequestKind::of(&request) else {
            // A newer peer may send a request kind that this version does not know.
            let reason = "no request that this version knows";
            self.refuse(requester.channel, "unknown", refused::UNKNOWN, reason);
            return self.penalize(from, Fault::Unhelpful);
        };

        let rates = self.peers.get_mut(&from).map(|peer| &mut peer.rates);
        if !rates.is_some_and(|rates| rates.requests.take(1, now)) {
            let reason = "more requests than one peer may send";
            self.refuse(requester.channel, kind.label(), refused::BUSY, reason);
            if self.peers.get_mut(&from).is_some_and(|peer| peer.rates.record_flood(now)) {
                self.penalize(from, Fault::Flood);
            }
            return;
        }

        match request.request {
            Some(Request::Peers(body)) => {
                let response = self.serve_records(from, body);
                self.send_within_budget(requester, kind, response);
            }
            Some(Request::Extension(proto::ExtensionRequest { records: Some(wanted), .. })) => {
                let response = self.serve_named_records(&wanted.ids);
                self.send_within_budget(requester, kind, response);
            }
            inner @ Some(Request::Bundle(_)) if self.peers.is_partner(&from) => {
                let request = proto::Request { request: inner };
                self.queue_upload(Upload { requester, request, permits }, now);
            }
            // Anyone may fetch the manifest and the package.
            Some(Request::Extension(body)) if body.manifest.is_some() || body.package.is_some() => {
                let request = proto::Request { request: Some(Request::Extension(body)) };
                self.queue_upload(Upload { requester, request, permits }, now);
            }
            // Anyone may fetch a submission. Reports are small, so they bypass the upload queue.
            Some(Request::Extension(proto::ExtensionRequest {
                submission: Some(body), ..
            })) if !matches!(body.wanted, Some(proto::submission_request::Wanted::Report(_))) => {
                let request = proto::Request { request: Some(body.into()) };
                self.queue_upload(Upload { requester, request, permits }, now);
            }
            inner => {
                let request = proto::Request { request: inner };
                self.enqueue_request(requester, kind, request, permits, now);
            }
        }
    }

    fn queue_upload(&mut self, upload: Upload, now: Instant) {
        let Requester { peer, id, mut source, .. } = upload.requester;
        self.on_transfer(&peer, now);
        // Many miners may share an address, and each needs its tasks.
        if source.class.has_uid() {
            source.sender = Sender::Peer(peer);
        }
        if !self.uploads.has_capacity(&source) {
            return self.refuse(
                upload.requester.channel,
                RequestKind::Bundle.label(),
                refused::BUSY,
                UPLOADS_BUSY,
            );
        }
        self.uploads.push(Queued { id, source, since: now, upload });
        self.start_uploads(now);
    }

    /// Passes queued bundle requests to the node while there are free slots.
    fn start_uploads(&mut self, now: Instant) {
        while self.event_queue.has_capacity() {
            let ready = |Upload { requester, .. }: &Upload| {
                self.inbound.has_capacity(&requester.peer, requester.source.class)
            };
            let next = self.uploads.start_next(ready, now);
            let Some(Queued { since, upload, .. }) = next else { return };
            let peer = upload.requester.peer;
            let token =
                self.inbound.insert(upload.requester, RequestKind::Bundle, upload.permits, since);
            self.deliver_request(token, &peer, upload.request);
        }
    }

    /// Refuses the bundle requests that got no slot in time.
    pub(crate) fn expire_uploads(&mut self, now: Instant) {
        for upload in self.uploads.expire(now) {
            self.refuse(
                upload.requester.channel,
                RequestKind::Bundle.label(),
                refused::BUSY,
                UPLOADS_BUSY,
            );
        }
        self.start_uploads(now);
    }

    fn enqueue_request(
        &mut self,
        requester: Requester,
        kind: RequestKind,
        request: proto::Request,
        permits: Permits,
        now: Instant,
    ) {
        let read_limit = kind.read_limit();
        let Requester { peer, source, .. } = requester;
        let has_capacity =
            self.event_queue.has_capacity() && self.inbound.has_capacity(&peer, source.class);
        if !has_capacity
            || (read_limit.is_some() && !self.inbound.has_capacity_to_read(&peer, &source))
        {
            return self.refuse(
                requester.channel,
                kind.label(),
                refused::BUSY,
                "too many requests wait",
            );
        }
        if let Some(max_bytes) = read_limit
            && self.responses.is_slow(&source, now)
            && !self.responses.has_shared_capacity(&source, max_bytes, now)
        {
            return self.refuse(requester.channel, kind.label(), refused::BUSY, UNREAD_BUSY);
        }

        let token = self.inbound.insert(requester, kind, permits, now);
        if read_limit.is_some() {
            self.inbound.defer(token, request);
            self.start_reads(&source);
        } else {
            self.deliver_request(token, &peer, request);
        }
    }

    fn deliver_request(&mut self, token: ResponseToken, peer: &PeerId, request: proto::Request) {
        // The gate admits only peers whose id is a hotkey.
        if let Some(from) = identity::hotkey_of(peer) {
            self.event_queue.deliver(Event::Request { from, request, token });
        }
    }

    /// Passes the deferred store reads of `source` to the node while their responses would fit in
    /// its quota. Otherwise cheap requests could make the node build large responses only to
    /// discard them.
    fn start_reads(&mut self, source: &Source) {
        while self.event_queue.has_capacity() {
            let fits = |bytes| self.responses.fits_quota(source, bytes);
            let Some((token, peer, request)) = self.inbound.next_read(source, fits) else { return };
            self.deliver_request(token, &peer, request);
        }
    }

    fn on_bad_request(&mut self, from: PeerId, bad: BadFrame, channel: Channel) {
        let (fault, code, reason) = match bad {
            BadFrame::Busy | BadFrame::Slow => {
                return self.refuse(channel, "unread", refused::BUSY, "too many bytes under way");
            }
            BadFrame::Oversize => (Fault::Oversize, refused::OVERSIZE, "over the limit of 2 MiB"),
            BadFrame::Malformed => (Fault::Malformed, refused::MALFORMED, "not a request"),
        };
        self.refuse(channel, "unread", code, reason);
        self.penalize(from, fault);
    }

    /// Sends a refusal. `label` names the request's kind in metrics, or says why that is not known.
    fn refuse(&mut self, channel: Channel, label: &'static str, code: u32, reason: &str) {
        self.send_response(channel, label, "refused", request::refusal(code, reason));
    }

    /// Sends a response. Returns false if the connection has closed.
    fn send_response(
        &mut self,
        channel: Channel,
        label: &'static str,
        result: &'static str,
        response: proto::Response,
    ) -> bool {
        metrics::served(label, result);
        let frame = Frame::new(response);
        self.swarm.behaviour_mut().rpc.send_response(channel, frame).is_ok()
    }

    fn on_node_response(&mut self, token: ResponseToken, response: proto::Response) {
        if let Some(waiting) = self.inbound.take(token) {
            let source = waiting.requester.source;
            self.send_within_budget(waiting.requester, waiting.kind, response);
            self.start_reads(&source);
        }
    }

    fn on_response_ended(&mut self, id: InboundRequestId, read: bool, now: Instant) {
        self.uploads.end(id);
        self.start_uploads(now);
        if let Some(source) = self.responses.end(id, read, now) {
            self.start_reads(&source);
        }
    }

    /// Releases the budget of responses whose completion libp2p never reported.
    pub(crate) fn expire_responses(&mut self, now: Instant) {
        for source in self.responses.expire(now) {
            self.start_reads(&source);
        }
    }

    /// Sends a response if it fits in the budget for unread responses. Otherwise sends a refusal,
    /// which needs no budget.
    fn send_within_budget(
        &mut self,
        requester: Requester,
        kind: RequestKind,
        response: proto::Response,
    ) {
        let Requester { peer, source, id, channel } = requester;
        let now = Instant::now();
        let size = response.encoded_len();
        if size > request::RESPONSE_BYTES {
            tracing::error!(size, kind = kind.label(), "the node's response is over the limit");
            let refusal = request::refusal(refused::BUSY, "the response is over the limit");
            self.send_response(channel, kind.label(), "oversize", refusal);
        } else if self.uploads.has_slot(id) {
            self.uploads.on_sending(id, size);
            self.send_response(channel, kind.label(), "answered", response);
        } else if !self.responses.has_capacity(&peer, &source, size, now) {
            self.refuse(channel, kind.label(), refused::BUSY, UNREAD_BUSY);
        } else if self.send_response(channel, kind.label(), "answered", response) {
            self.responses.insert(id, peer, source, size, now);
        }
    }

    /// Refuses the requests that the node has not answered in time.
    pub(crate) fn expire_inbound(&mut self, now: Instant) {
        for waiting in self.inbound.expired(now) {
            let refusal = request::refusal(refused::UNANSWERED, "not answered in time");
            self.send_response(waiting.requester.channel, waiting.kind.label(), "expired", refusal);
            self.start_reads(&waiting.requester.source);
        }
    }

    fn on_response(&mut self, id: OutboundRequestId, frame: Frame<proto::Response>, now: Instant) {
        let Some(outbound) = self.outbound.take(id) else { return };
        if outbound.kind == RequestKind::Bundle {
            self.on_transfer(&outbound.peer, now);
        }
        let result = request::outcome(frame, outbound.kind);
        match &result {
            Err(RequestError::Malformed) => self.penalize(outbound.peer, Fault::Invalid),
            Err(RequestError::Unsupported) => self.penalize(outbound.peer, Fault::Unhelpful),
            Err(RequestError::Oversize) => self.penalize(outbound.peer, Fault::Oversize),
            _ => {}
        }
        self.finish_outbound(outbound, result);
    }

    fn on_failed(&mut self, id: OutboundRequestId, error: &OutboundFailure) {
        let Some(outbound) = self.outbound.take(id) else { return };
        let error = match error {
            OutboundFailure::DialFailure => RequestError::Unreachable,
            // A timeout is not a fault. An outage or this node's own load causes it just as well, and
            // any fault points would keep an honest peer out of the gossip meshes for minutes.
            OutboundFailure::Timeout => RequestError::TimedOut,
            OutboundFailure::Io(error) if is_refused_protocol(error) => RequestError::Unsupported,
            OutboundFailure::ConnectionClosed | OutboundFailure::Io(_) => {
                RequestError::ConnectionLost
            }
            OutboundFailure::UnsupportedProtocols => RequestError::Unsupported,
        };
        self.finish_outbound(outbound, Err(error));
    }

    /// Fails the requests that libp2p has lost. The swarm never reports their dead connection as
    /// closed, so the peer is marked as disconnected here, unless it has reconnected since.
    pub(crate) fn fail_lost_requests(&mut self, now: Instant) {
        for outbound in self.outbound.take_lost(now) {
            let peer = outbound.peer;
            let since = outbound.since;
            self.finish_outbound(outbound, Err(RequestError::ConnectionLost));
            let connected = self.peers.get(&peer).and_then(|entry| entry.connected.as_ref());
            if connected.is_some_and(|connected| connected.since <= since) {
                metrics::connection("request_lost");
                let _ = self.swarm.disconnect_peer_id(peer);
                self.on_disconnected(peer, now);
            }
        }
    }

    fn finish_outbound(
        &mut self,
        outbound: OutboundRequest,
        result: Result<proto::Response, RequestError>,
    ) {
        // Requests are addressed by hotkey, so the conversion always succeeds.
        if let Some(hotkey) = identity::hotkey_of(&outbound.peer) {
            self.finish(hotkey, outbound.kind, outbound.reply, result);
        }
    }
}
