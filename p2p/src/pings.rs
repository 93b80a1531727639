//! libp2p's ping protocol, with pings sent on request.
//!
//! libp2p's own behaviour has one interval for all peers, and a timer for each connection. Here the
//! service chooses the interval per peer, and sends the pings that are due together.

use std::collections::VecDeque;
use std::io;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use futures::{AsyncReadExt as _, AsyncWriteExt as _, FutureExt as _};
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::core::upgrade::ReadyUpgrade;
use libp2p::ping::{Event, Failure, PROTOCOL_NAME};
use libp2p::swarm::handler::ConnectionEvent;
use libp2p::swarm::{
    ConnectionDenied, ConnectionHandler, ConnectionHandlerEvent, ConnectionId, FromSwarm,
    NetworkBehaviour, NotifyHandler, StreamUpgradeError, SubstreamProtocol, ToSwarm,
};
use libp2p::{Multiaddr, PeerId, Stream, StreamProtocol};

const PAYLOAD_BYTES: usize = 32;

type Outcome = Result<Duration, Failure>;
type Upgrade = ReadyUpgrade<StreamProtocol>;

#[derive(Default)]
pub(crate) struct Behaviour {
    /// At most one ping and one outcome for each connection.
    actions: VecDeque<ToSwarm<Event, ()>>,
    waker: Option<Waker>,
}

impl Behaviour {
    /// Sends a ping. The caller waits for its outcome before it sends the next.
    pub(crate) fn ping(&mut self, peer_id: PeerId, connection: ConnectionId) {
        let handler = NotifyHandler::One(connection);
        self.actions.push_back(ToSwarm::NotifyHandler { peer_id, handler, event: () });
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = Event;

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(Handler::default())
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(Handler::default())
    }

    fn on_swarm_event(&mut self, _: FromSwarm<'_>) {}

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        result: Outcome,
    ) {
        self.actions.push_back(ToSwarm::GenerateEvent(Event { peer, connection, result }));
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Event, ()>> {
        self.waker = Some(context.waker().clone());
        self.actions.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}

#[derive(Default)]
enum Outbound {
    #[default]
    Closed,
    Wanted,
    Opening,
    Idle(Stream),
    Waiting(BoxFuture<'static, io::Result<(Stream, Duration)>>),
    Failed(Failure),
}

#[derive(Default)]
pub(crate) struct Handler {
    /// Answers the pings on the peer's newest stream.
    echo: Option<BoxFuture<'static, io::Result<()>>>,
    outbound: Outbound,
}

async fn echo(mut stream: Stream) -> io::Result<()> {
    let mut payload = [0; PAYLOAD_BYTES];
    loop {
        stream.read_exact(&mut payload).await?;
        stream.write_all(&payload).await?;
        stream.flush().await?;
    }
}

async fn round_trip(mut stream: Stream) -> io::Result<(Stream, Duration)> {
    let sent: [u8; PAYLOAD_BYTES] = std::array::from_fn(|_| fastrand::u8(..));
    let start = Instant::now();
    stream.write_all(&sent).await?;
    stream.flush().await?;
    let mut received = [0; PAYLOAD_BYTES];
    stream.read_exact(&mut received).await?;
    if received != sent {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "the peer changed the payload"));
    }
    Ok((stream, start.elapsed()))
}

impl ConnectionHandler for Handler {
    type FromBehaviour = ();
    type ToBehaviour = Outcome;
    type InboundProtocol = Upgrade;
    type OutboundProtocol = Upgrade;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Upgrade> {
        SubstreamProtocol::new(ReadyUpgrade::new(PROTOCOL_NAME), ())
    }

    fn poll(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Upgrade, (), Outcome>> {
        self.echo.take_if(|echo| echo.poll_unpin(context).is_ready());
        let outcome = match std::mem::take(&mut self.outbound) {
            Outbound::Wanted => {
                self.outbound = Outbound::Opening;
                let protocol = self.listen_protocol();
                return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
            }
            Outbound::Waiting(mut ping) => match ping.poll_unpin(context) {
                Poll::Ready(Ok((stream, time))) => {
                    self.outbound = Outbound::Idle(stream);
                    Ok(time)
                }
                Poll::Ready(Err(error)) => Err(Failure::Other { error: Box::new(error) }),
                Poll::Pending => {
                    self.outbound = Outbound::Waiting(ping);
                    return Poll::Pending;
                }
            },
            Outbound::Failed(failure) => Err(failure),
            unchanged => {
                self.outbound = unchanged;
                return Poll::Pending;
            }
        };
        Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(outcome))
    }

    fn on_behaviour_event(&mut self, (): ()) {
        self.outbound = match std::mem::take(&mut self.outbound) {
            Outbound::Closed => Outbound::Wanted,
            Outbound::Idle(stream) => Outbound::Waiting(round_trip(stream).boxed()),
            busy => busy,
        };
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Upgrade, Upgrade>) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(new) => {
                self.echo = Some(echo(new.protocol).boxed());
            }
            ConnectionEvent::FullyNegotiatedOutbound(new) => {
                self.outbound = Outbound::Waiting(round_trip(new.protocol).boxed());
            }
            ConnectionEvent::DialUpgradeError(failed) => {
                self.outbound = Outbound::Failed(match failed.error {
                    StreamUpgradeError::NegotiationFailed => Failure::Unsupported,
                    StreamUpgradeError::Timeout => Failure::Timeout,
                    error => Failure::Other { error: Box::new(error) },
                });
            }
            _ => {}
        }
    }
}
