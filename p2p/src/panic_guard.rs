//! Isolates panics in libp2p protocols.
//!
//! A connection is one task. If a protocol handler panics, the task ends without notifying the
//! swarm: the peer counts as connected forever, and requests to it never complete. A panic in a
//! behaviour stops the node's entire network.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::task::{Context, Poll};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::handler::ConnectionEvent;
use libp2p::swarm::{
    ConnectionDenied, ConnectionHandler, ConnectionHandlerEvent, ConnectionId, FromSwarm,
    NetworkBehaviour, SubstreamProtocol, THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
};
use libp2p::{Multiaddr, PeerId};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion_p2p::caught";

/// Runs `work`, and returns `None` if it panics.
fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
    // Unwind safety: after a panic, the state is either discarded or still unmodified.
    catch_unwind(AssertUnwindSafe(work)).ok()
}

/// Wraps a behaviour so that a panic stops only the affected handler, not its connection.
pub(crate) struct PanicGuard<B>(pub(crate) B);

/// The connection handler of [`PanicGuard`].
pub(crate) struct Handler<H> {
    /// The wrapped handler, or `None` after it has panicked.
    running: Option<H>,
    /// A handler that is never polled. It supplies `listen_protocol` after a panic.
    spare: H,
}

impl<H: ConnectionHandler> Handler<H> {
    /// Calls `work` on the handler unless it has stopped. Stops the handler if `work` panics.
    fn run<T>(&mut self, work: impl FnOnce(&mut H) -> T) -> Option<T> {
        let running = self.running.as_mut()?;
        let done = catch(|| work(running));
        if done.is_none() {
            tracing::warn!(target: LOG, "a protocol handler panicked and was stopped on one connection");
            let failed = self.running.take();
            catch(|| drop(failed));
        }
        done
    }
}

impl<H: ConnectionHandler> ConnectionHandler for Handler<H> {
    type FromBehaviour = H::FromBehaviour;
    type ToBehaviour = H::ToBehaviour;
    type InboundProtocol = H::InboundProtocol;
    type OutboundProtocol = H::OutboundProtocol;
    type InboundOpenInfo = H::InboundOpenInfo;
    type OutboundOpenInfo = H::OutboundOpenInfo;

    fn listen_protocol(&self) -> SubstreamProtocol<H::InboundProtocol, H::InboundOpenInfo> {
        self.running.as_ref().unwrap_or(&self.spare).listen_protocol()
    }

    fn connection_keep_alive(&self) -> bool {
        self.running.as_ref().is_some_and(H::connection_keep_alive)
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<H::OutboundProtocol, H::OutboundOpenInfo, H::ToBehaviour>>
    {
        self.run(|running| running.poll(cx)).unwrap_or(Poll::Pending)
    }

    fn poll_close(&mut self, cx: &mut Context<'_>) -> Poll<Option<H::ToBehaviour>> {
        self.run(|running| running.poll_close(cx)).unwrap_or(Poll::Ready(None))
    }

    fn on_behaviour_event(&mut self, event: H::FromBehaviour) {
        self.run(|running| running.on_behaviour_event(event));
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<
            '_,
            H::InboundProtocol,
            H::OutboundProtocol,
            H::InboundOpenInfo,
            H::OutboundOpenInfo,
        >,
    ) {
        self.run(|running| running.on_connection_event(event));
    }
}

impl<B: NetworkBehaviour> NetworkBehaviour for PanicGuard<B> {
    type ConnectionHandler = Handler<B::ConnectionHandler>;
    type ToSwarm = B::ToSwarm;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        self.0.handle_pending_inbound_connection(connection, local, remote)
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        // The first handler created receives the commands queued for this connection.
        let mut handler =
            || self.0.handle_established_inbound_connection(connection, peer, local, remote);
        Ok(Handler { running: Some(handler()?), spare: handler()? })
    }

    fn handle_pending_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: Option<PeerId>,
        addresses: &[Multiaddr],
        role: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        self.0.handle_pending_outbound_connection(connection, peer, addresses, role)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let mut handler =
            || self.0.handle_established_outbound_connection(connection, peer, remote, role, port);
        Ok(Handler { running: Some(handler()?), spare: handler()? })
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.0.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        // The relay client panics on an event for a reservation that has just ended, before it
        // modifies any state.
        catch(|| self.0.on_connection_handler_event(peer, connection, event));
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<B::ToSwarm, THandlerInEvent<Self>>> {
        self.0.poll(cx)
    }
}
