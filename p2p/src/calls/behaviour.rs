//! Opens and accepts the libp2p streams that carry call channels.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use futures::future::{Ready, ready};
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::core::upgrade::{InboundUpgrade, OutboundUpgrade, UpgradeInfo};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::handler::ConnectionEvent;
use libp2p::swarm::{
    ConnectionDenied, ConnectionHandler, ConnectionHandlerEvent, ConnectionId, DialError,
    FromSwarm, NetworkBehaviour, NotifyHandler, StreamUpgradeError, SubstreamProtocol, ToSwarm,
};
use libp2p::{Multiaddr, PeerId, Stream, StreamProtocol};
use tokio::sync::oneshot;

use super::{CallError, Channels};
use crate::identity;

/// Reply channel for a newly opened stream and whether it is relayed. It is dropped if the peer is
/// unreachable.
pub(crate) type StreamReply = oneshot::Sender<Result<(Stream, bool), CallError>>;

pub(crate) struct Behaviour {
    protocol: StreamProtocol,
    pub(crate) channels: Arc<Channels>,
    /// Each connection, and whether it is relayed.
    connections: HashMap<PeerId, Vec<(ConnectionId, bool)>>,
    /// Requests that wait for a dial; one per peer.
    dialing: HashMap<PeerId, StreamReply>,
    actions: VecDeque<ToSwarm<!, (StreamReply, bool)>>,
    waker: Option<Waker>,
}

impl Behaviour {
    pub(crate) fn new(protocol: StreamProtocol) -> Self {
        Self {
            protocol,
            channels: Arc::default(),
            connections: HashMap::new(),
            dialing: HashMap::new(),
            actions: VecDeque::new(),
            waker: None,
        }
    }

    /// Opens a stream, on a direct connection if there is one. Dials `addresses` if there is none.
    pub(crate) fn open(&mut self, peer_id: PeerId, addresses: Vec<Multiaddr>, reply: StreamReply) {
        let connections = self.connections.get(&peer_id).into_iter().flatten();
        if let Some((connection, relayed)) = connections.min_by_key(|(_, relayed)| *relayed) {
            let handler = NotifyHandler::One(*connection);
            let event = (reply, *relayed);
            self.actions.push_back(ToSwarm::NotifyHandler { peer_id, handler, event });
        } else if !addresses.is_empty() {
            self.dialing.retain(|_, reply| !reply.is_closed());
            self.dialing.insert(peer_id, reply);
            let opts = DialOpts::peer_id(peer_id).addresses(addresses);
            let opts = opts.condition(PeerCondition::DisconnectedAndNotDialing).build();
            self.actions.push_back(ToSwarm::Dial { opts });
        }
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn handler(&self) -> Handler {
        let protocol = self.protocol.clone();
        let channels = Arc::clone(&self.channels);
        Handler { protocol, channels, events: VecDeque::new() }
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = !;

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(self.handler())
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(self.handler())
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(new) => {
                let connection = (new.connection_id, new.endpoint.is_relayed());
                self.connections.entry(new.peer_id).or_default().push(connection);
                if let Some(reply) = self.dialing.remove(&new.peer_id) {
                    self.open(new.peer_id, Vec::new(), reply);
                }
            }
            FromSwarm::ConnectionClosed(closed) if closed.remaining_established == 0 => {
                self.connections.remove(&closed.peer_id);
            }
            FromSwarm::ConnectionClosed(closed) => {
                let connections = self.connections.entry(closed.peer_id).or_default();
                connections.retain(|(id, _)| *id != closed.connection_id);
            }
            // `DialPeerConditionFalse` means that another dial is in progress, so keep waiting.
            FromSwarm::DialFailure(failed)
                if !matches!(failed.error, DialError::DialPeerConditionFalse(_)) =>
            {
                self.dialing.retain(|peer, _| Some(*peer) != failed.peer_id);
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(&mut self, peer: PeerId, _: ConnectionId, stream: Stream) {
        if let Some(from) = identity::hotkey_of(&peer) {
            self.channels.serve(from, stream);
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<!, (StreamReply, bool)>> {
        self.waker = Some(context.waker().clone());
        self.actions.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}

/// Advertises the protocol only while the node accepts calls, so that callers can fall back to
/// requests.
pub(crate) struct Offer(Option<StreamProtocol>);

impl UpgradeInfo for Offer {
    type Info = StreamProtocol;
    type InfoIter = Option<StreamProtocol>;

    fn protocol_info(&self) -> Self::InfoIter {
        self.0.clone()
    }
}

impl InboundUpgrade<Stream> for Offer {
    type Output = Stream;
    type Error = !;
    type Future = Ready<Result<Stream, !>>;

    fn upgrade_inbound(self, stream: Stream, _: StreamProtocol) -> Self::Future {
        ready(Ok(stream))
    }
}

/// Asks for the protocol and waits for the peer's answer, so that a caller learns of a refusal
/// before it sends a call. Lazy negotiation skips that wait for the last protocol in the list, so a
/// placeholder follows the real one.
pub(crate) struct Outbound(StreamProtocol);

impl UpgradeInfo for Outbound {
    type Info = StreamProtocol;
    type InfoIter = [StreamProtocol; 2];

    fn protocol_info(&self) -> Self::InfoIter {
        [self.0.clone(), StreamProtocol::new("/ganglion/none")]
    }
}

impl OutboundUpgrade<Stream> for Outbound {
    type Output = Stream;
    type Error = CallError;
    type Future = Ready<Result<Stream, CallError>>;

    fn upgrade_outbound(self, stream: Stream, chosen: StreamProtocol) -> Self::Future {
        ready(if chosen == self.0 { Ok(stream) } else { Err(CallError::Unsupported) })
    }
}

type HandlerEvent = ConnectionHandlerEvent<Outbound, (StreamReply, bool), Stream>;

pub(crate) struct Handler {
    protocol: StreamProtocol,
    channels: Arc<Channels>,
    /// Pending events, bounded by the connection's stream limit.
    events: VecDeque<HandlerEvent>,
}

impl ConnectionHandler for Handler {
    type FromBehaviour = (StreamReply, bool);
    type ToBehaviour = Stream;
    type InboundProtocol = Offer;
    type OutboundProtocol = Outbound;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = (StreamReply, bool);

    fn listen_protocol(&self) -> SubstreamProtocol<Offer> {
        SubstreamProtocol::new(Offer(self.channels.is_serving().then(|| self.protocol.clone())), ())
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<HandlerEvent> {
        self.events.pop_front().map_or(Poll::Pending, Poll::Ready)
    }

    fn on_behaviour_event(&mut self, request: (StreamReply, bool)) {
        let protocol = SubstreamProtocol::new(Outbound(self.protocol.clone()), request);
        self.events.push_back(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<'_, Offer, Outbound, (), (StreamReply, bool)>,
    ) {
        // A reply that cannot be sent means that the caller has given up.
        match event {
            ConnectionEvent::FullyNegotiatedInbound(new) => {
                self.events.push_back(ConnectionHandlerEvent::NotifyBehaviour(new.protocol));
            }
            ConnectionEvent::FullyNegotiatedOutbound(new) => {
                let (reply, relayed) = new.info;
                let _ = reply.send(Ok((new.protocol, relayed)));
            }
            ConnectionEvent::DialUpgradeError(failed)
                if matches!(
                    failed.error,
                    StreamUpgradeError::NegotiationFailed | StreamUpgradeError::Apply(_)
                ) =>
            {
                let _ = failed.info.0.send(Err(CallError::Unsupported));
            }
            _ => {}
        }
    }
}
