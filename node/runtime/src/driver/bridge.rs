//! Forwards network events to the driver and answers the requests that do not need it.

use std::collections::VecDeque;
use std::time::Duration;

use futures::future::BoxFuture;
use ganglion_chain::embedded::Entry;
use ganglion_chain::limits::ENTRIES;
use ganglion_p2p as p2p;
use ganglion_package::blocking;
use ganglion_subnet::{Channel, Input};
use ganglion_types::{Hotkey, Item, proto};
use tokio::sync::mpsc;
use tokio::time::MissedTickBehavior;

use super::signatures::epochs_of;
use crate::anchors::Anchors;
use crate::calls::task_client::refused;
use crate::driver::{Driver, DriverMessage};
use crate::network::manifests::{ManifestServer, requested_part};
use crate::network::task_server::{Permit, Permits};

pub use crate::network::task_server::Server;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::bridge";

/// Interval between attempts to deliver backlogged events to the driver.
const RETRY_EVERY: Duration = Duration::from_millis(100);

/// An event that must eventually reach the driver, which waits for each of its requests to complete
/// and tracks the connected peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PeerEvent {
    /// A request completed; `blamed` is set if it failed through the peer's fault. The response is
    /// not kept, because it can be megabytes in size and can be requested again.
    Ended {
        id: p2p::RequestId,
        from: Hotkey,
        blamed: bool,
    },
    Connected(Hotkey),
    Disconnected(Hotkey),
}

impl PeerEvent {
    fn to_message(self) -> DriverMessage {
        match self {
            Self::Ended { id, from, blamed } => {
                DriverMessage::Response { id, from, response: (!blamed).then(local_failure) }
            }
            Self::Connected(peer) => DriverMessage::Input(Input::Connected(peer)),
            Self::Disconnected(peer) => DriverMessage::Input(Input::Disconnected(peer)),
        }
    }
}

/// FIFO queue of the events that did not fit into the driver's mailbox. Its length is bounded by
/// the driver's outstanding requests plus the peers that were or are now connected.
#[derive(Debug, Default)]
struct Backlog(VecDeque<PeerEvent>);

impl Backlog {
    /// Sends `message` to the driver. If the mailbox is full or older events are still queued, queues
    /// `peer_event`, its summary, instead.
    fn forward(&mut self, driver: &Driver, peer_event: PeerEvent, message: DriverMessage) {
        self.offer(driver);
        if self.0.is_empty() && driver.offer(message) {
            return;
        }
        // A disconnect cancels the same peer's queued connect event.
        let queued_connect = match peer_event {
            PeerEvent::Disconnected(peer) => {
                self.0.iter().position(|n| *n == PeerEvent::Connected(peer))
            }
            PeerEvent::Ended { .. } | PeerEvent::Connected(_) => None,
        };
        if let Some(at) = queued_connect {
            self.0.remove(at);
        } else {
            self.0.push_back(peer_event);
        }
    }

    fn offer(&mut self, driver: &Driver) {
        while self.0.front().is_some_and(|peer_event| driver.offer(peer_event.to_message())) {
            self.0.pop_front();
        }
    }
}

/// Forwards network events until the network stops, and returns the reason why it stopped.
pub async fn run(
    mut events: mpsc::Receiver<p2p::Event>,
    network: p2p::Handle,
    driver: Driver,
    records: mpsc::Sender<Item>,
    server: Server,
) -> String {
    let permits = Permits::default();
    let manifest = ManifestServer::default();
    let mut backlog = Backlog::default();
    let mut offers = tokio::time::interval(RETRY_EVERY);
    offers.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        let event = tokio::select! {
            event = events.recv() => event,
            _ = offers.tick(), if !backlog.0.is_empty() => {
                backlog.offer(&driver);
                continue;
            }
        };
        let Some(event) = event else { return "the network's task ended".into() };

        match event {
            p2p::Event::Gossip { topic, from, token, bytes } => {
                let Some(channel) = channel_of(topic) else { continue };
                if !driver.send(DriverMessage::Gossip { from, token, channel, bytes }) {
                    network.verdict(token, p2p::Verdict::Ignore);
                }
            }
            p2p::Event::Request { request, token, .. }
                if let Some(part) = requested_part(&request) =>
            {
                manifest.serve(&network, &server.view, part, token);
            }
            p2p::Event::Request { from, request, token } => {
                answer(&network, &driver, &server, &permits, from, request, token);
            }
            p2p::Event::Response { id, peer, result: Ok(response) }
                if let Some(permit) =
                    epochs_of(&response).and_then(|_| driver.checked.permit()) =>
            {
                let driver = driver.clone();
                let state = server.view.state();
                tokio::task::spawn_blocking(move || {
                    driver.checked.check(epochs_of(&response).unwrap_or_default(), &state);
                    let response = Some(response);
                    driver.send_blocking(DriverMessage::Response { id, from: peer, response });
                    drop(permit);
                });
            }
            p2p::Event::Response { id, peer, result } => {
                let blamed = !matches!(result, Ok(_) | Err(p2p::RequestError::Busy));
                let peer_event = PeerEvent::Ended { id, from: peer, blamed };
                let message = match result {
                    Ok(response) => {
                        DriverMessage::Response { id, from: peer, response: Some(response) }
                    }
                    Err(_) => peer_event.to_message(),
                };
                backlog.forward(&driver, peer_event, message);
            }
            p2p::Event::Connected { peer } => {
                let peer_event = PeerEvent::Connected(peer);
                backlog.forward(&driver, peer_event, peer_event.to_message());
            }
            p2p::Event::Disconnected { peer } => {
                let peer_event = PeerEvent::Disconnected(peer);
                backlog.forward(&driver, peer_event, peer_event.to_message());
            }
            p2p::Event::Record { record } => {
                // The record is dropped if the store's queue is full. The peer sends a newer one
                // within an hour.
                let _ = records.try_send(record);
            }
            p2p::Event::Listening { address } => tracing::info!(target: LOG, %address, "listening"),
            p2p::Event::Stopped { reason } => return format!("{reason:?}"),
        }
    }
}

async fn card_or_notes(
    server: Server,
    asked: proto::ExtensionRequest,
) -> proto::response::Response {
    blocking(move || {
        let response = proto::ExtensionResponse {
            card: server.workers.reports().zip(asked.card).map(|(own, it)| own.answer(&it)),
            notes: asked.notes.map(|it| crate::prizes::collecting::answer(&server.view, &it)),
            ..proto::ExtensionResponse::default()
        };
        proto::response::Response::Extension(response)
    })
    .await
}

fn channel_of(topic: p2p::Topic) -> Option<Channel> {
    match topic {
        p2p::Topic::Tasks => Some(Channel::Tasks),
        p2p::Topic::Outputs => Some(Channel::Outputs),
        p2p::Topic::Weights => Some(Channel::Weights),
        p2p::Topic::Ops => Some(Channel::Ops),
        p2p::Topic::Agreement => Some(Channel::Agreement),
        p2p::Topic::Peers => None,
    }
}

fn answer(
    network: &p2p::Handle,
    driver: &Driver,
    server: &Server,
    permits: &Permits,
    from: Hotkey,
    request: proto::Request,
    token: p2p::ResponseToken,
) {
    use proto::request::Request;
    use proto::response::Response;

    let reply = Reply { network, token };
    match request.request {
        Some(Request::Blob(request)) => reply.send(Response::Blob(server.blobs.part(&request))),
        Some(Request::Witness(asked)) => {
            let Some(permit) = admit(permits, server, from) else {
                return reply.send(refusal(refused::BUSY, "busy; try again"));
            };
            let anchors = server.anchors.clone();
            let network = network.clone();
            tokio::task::spawn_blocking(move || {
                let response = witness(anchors.as_ref(), asked.from);
                network.respond(token, proto::Response { response: Some(response) });
                drop(permit);
            });
        }
        Some(Request::Task(_)) => reply.send(refusal(refused::FAILED, "send tasks as calls")),
        Some(Request::Sample(asked)) => match admit(permits, server, from) {
            Some(permit) => reply.spawn(Box::pin(server.clone().sample(asked, permit))),
            None => reply.send(refusal(refused::BUSY, "busy; try again")),
        },
        Some(Request::Bundle(asked)) => {
            let bundles = server.blobs.bundles.clone();
            let view = server.view.clone();
            reply.spawn(Box::pin(async move {
                match bundles.part(from, &asked, &view).await {
                    Some(part) => Response::Bundle(part),
                    None => refusal(refused::NO_BUNDLE, "no such bundle for this peer"),
                }
            }));
        }
        Some(Request::Extension(proto::ExtensionRequest { scores: Some(asked), .. })) => {
            reply.send(crate::rounds::scores::answer(&server.view, &from, &asked));
        }
        Some(Request::Extension(asked)) if asked.card.is_some() || asked.notes.is_some() => {
            reply.spawn(Box::pin(card_or_notes(server.clone(), asked)));
        }
        Some(Request::Extension(proto::ExtensionRequest { package: Some(asked), .. })) => {
            match server.workers.packages().cloned() {
                Some(all) => {
                    reply.spawn(Box::pin(async move { Response::from(all.answer(asked).await) }))
                }
                None => reply.send(refusal(refused::UNKNOWN, "the subnet has no package")),
            }
        }
        Some(Request::Extension(proto::ExtensionRequest { submission: Some(asked), .. })) => {
            match server.workers.submissions().cloned() {
                Some(submissions) => {
                    reply.spawn(Box::pin(async move {
                        Response::from(submissions.answer(from, asked).await)
                    }));
                }
                None => reply.send(refusal(refused::UNKNOWN, "the subnet is not a competition")),
            }
        }
        _ => {
            if !driver.send(DriverMessage::Request { from, token, request }) {
                reply.send(refusal(refused::BUSY, "busy; try again"));
            }
        }
    }
}

/// Takes a permit for one request of `from`, or returns `None` if the node is busy.
fn admit(permits: &Permits, server: &Server, from: Hotkey) -> Option<Permit> {
    permits.take(from, server.view.state().uid_of(&from).is_some())
}

/// Destination of the response to one request.
struct Reply<'a> {
    network: &'a p2p::Handle,
    token: p2p::ResponseToken,
}

impl Reply<'_> {
    fn send(self, response: proto::response::Response) {
        self.network.respond(self.token, proto::Response { response: Some(response) });
    }

    /// Sends `response` once it is ready. The number of spawned tasks is bounded, because the
    /// network limits unanswered requests.
    fn spawn(self, response: BoxFuture<'static, proto::response::Response>) {
        let network = self.network.clone();
        let token = self.token;
        tokio::spawn(async move {
            network.respond(token, proto::Response { response: Some(response.await) });
        });
    }
}

/// Returns the placeholder response that the participant gets when this node could not send a
/// request or had to drop the response. It does not count against the peer.
pub(crate) fn local_failure() -> proto::Response {
    proto::Response { response: Some(refusal(refused::OWN, "no room at this node")) }
}

pub(crate) fn refusal(code: u32, reason: &str) -> proto::response::Response {
    proto::response::Response::Refused(proto::Refused { code, reason: reason.into() })
}

/// Answers a witness request with a page of this node's anchor log, starting at entry `from`.
fn witness(anchors: Option<&Anchors>, from: u64) -> proto::response::Response {
    let result =
        anchors.map_or_else(|| Ok((0, Vec::new())), |anchors| anchors.entries(from, ENTRIES));
    match result {
        Ok((count, entries)) => proto::response::Response::Witness(proto::Witness {
            count,
            entries: entries.iter().map(Entry::to_bytes).collect(),
        }),
        Err(error) => {
            tracing::warn!(target: LOG, %error, "the log of anchors cannot be read");
            refusal(refused::FAILED, "the log cannot be read")
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ed25519_dalek::SigningKey;
    use ganglion_types::SubnetId;

    use super::*;

    #[tokio::test]
    async fn a_full_mailbox_delays_peer_events_and_loses_none() {
        let config = p2p::Config::new(SigningKey::from_bytes(&[1; 32]), SubnetId::new([1; 32]));
        let (network, _events) = p2p::start(config).await.unwrap();
        let asked = proto::request::Request::Status(proto::StatusRequest::default());
        let asked = proto::Request { request: Some(asked) };
        let peer = |number| Hotkey::new([number; 32]);
        let id = network.request(peer(1), asked).unwrap();
        let (driver, mailbox) = Driver::channel();
        while driver.send(DriverMessage::Input(Input::Started)) {}
        let mut backlog = Backlog::default();
        let peer_event = [
            PeerEvent::Connected(peer(1)),
            PeerEvent::Ended { id, from: peer(1), blamed: false },
            PeerEvent::Connected(peer(2)),
            PeerEvent::Disconnected(peer(2)),
            PeerEvent::Disconnected(peer(1)),
            PeerEvent::Disconnected(peer(3)),
        ];
        for peer_event in peer_event {
            backlog.forward(&driver, peer_event, peer_event.to_message());
        }
        while let Ok(message) = mailbox.try_recv().map(|arrived| arrived.message) {
            assert_matches!(message, DriverMessage::Input(Input::Started));
        }
        backlog.offer(&driver);
        assert!(matches!(
            mailbox.try_recv().map(|arrived| arrived.message),
            Ok(DriverMessage::Response { id: ended, response, .. })
                if ended == id && response == Some(local_failure())
        ));
        let gone = mailbox.try_recv().map(|arrived| arrived.message);
        assert!(
            matches!(gone, Ok(DriverMessage::Input(Input::Disconnected(gone))) if gone == peer(3))
        );
        assert!(mailbox.try_recv().is_err());
    }
}
