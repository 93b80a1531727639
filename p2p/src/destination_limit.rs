//! Limits a relay's circuits to one peer. libp2p limits only the peer that asks for a circuit, so one
//! popular peer behind NAT could use all of them.
//!
//! It also makes the requests for one destination take turns. libp2p opens only a few circuits at
//! once on a connection. It drops further requests without a reply or a report, and counts them
//! against the relay's capacity until either end disconnects.

use std::collections::{HashMap, HashSet, VecDeque};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use either::Either;
use futures::ready;
use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, NotifyHandler, THandler,
    THandlerInEvent, THandlerOutEvent, ToSwarm,
};
use libp2p::{Multiaddr, PeerId, relay};

use crate::gate::CONNECTIONS_PER_PEER;
use crate::relaying::{CIRCUITS_MAX, CIRCUITS_PEER_MAX};

/// The most circuits from one peer to another: as many connections as a node admits from one peer.
const PAIR_MAX: usize = CONNECTIONS_PER_PEER + 1;
/// Participants may add circuits to a destination up to this number, so that strangers cannot cut
/// miners off from a validator. The rest stays free for other destinations.
const REGISTERED_MAX: usize = CIRCUITS_MAX - CIRCUITS_PEER_MAX;
/// The most circuits that libp2p can be opening on one destination's connection. It does not export
/// this number, which it calls `MAX_CONCURRENT_STREAMS_PER_CONNECTION`.
const OPENING_MAX: usize = 10;
/// How long a request waits for its turn. Its source gives up after ten seconds, and a silent
/// destination takes a minute for each turn.
const WAITING_TIME: Duration = Duration::from_secs(8);
/// `RESOURCE_LIMIT_EXCEEDED` in the relay protocol.
const LIMIT_EXCEEDED: i32 = 201;
/// `CONNECTION_FAILED` in the relay protocol.
const CONNECTION_FAILED: i32 = 203;

/// Names the messages between libp2p's relay and its connections, which it does not export. Its public
/// events come too late to refuse a circuit.
trait HasLeft {
    type Left;
}

impl<L, R> HasLeft for Either<L, R> {
    type Left = L;
}

type Order = <THandlerInEvent<relay::Behaviour> as HasLeft>::Left;
type Report = <THandlerOutEvent<relay::Behaviour> as HasLeft>::Left;
type Action = ToSwarm<relay::Event, THandlerInEvent<relay::Behaviour>>;

/// A circuit that is waiting for its turn, being opened, or open.
#[derive(Clone, Copy)]
struct Circuit {
    source: PeerId,
    source_connection: ConnectionId,
    destination: PeerId,
    destination_connection: ConnectionId,
}

/// A request for a circuit that libp2p has admitted, and that its destination has not been told of.
struct Request {
    circuit: Circuit,
    /// libp2p's order to open the circuit. It holds the stream on which the source awaits a reply.
    order: Order,
    deadline: Instant,
}

impl Request {
    fn open(self) -> Action {
        let handler = NotifyHandler::One(self.circuit.destination_connection);
        let event = Either::Left(self.order);
        ToSwarm::NotifyHandler { peer_id: self.circuit.destination, handler, event }
    }

    /// Sends the source a refusal. Its connection reports that, which frees libp2p's entry.
    fn refuse(self, code: i32) -> Action {
        let Order::NegotiateOutboundConnect { circuit_id, inbound_circuit_req, .. } = self.order
        else {
            unreachable!("a request holds no other order");
        };
        let refusal = Order::DenyCircuitReq {
            circuit_id: Some(circuit_id),
            inbound_circuit_req,
            status: status(code),
        };
        let handler = NotifyHandler::One(self.circuit.source_connection);
        ToSwarm::NotifyHandler {
            peer_id: self.circuit.source,
            handler,
            event: Either::Left(refusal),
        }
    }
}

/// libp2p's relay, with a limit for each destination.
pub(crate) struct DestinationLimit {
    pub(crate) inner: relay::Behaviour,
    /// Mirrors the relay's own table, which limits the requests that get here.
    circuits: HashMap<relay::CircuitId, Circuit>,
    /// The requests that wait for their turn, oldest first. libp2p counts them as circuits, so there
    /// are at most [`CIRCUITS_MAX`].
    waiting: VecDeque<Request>,
    /// For each open connection, the number of circuits that its peer has been asked to accept and
    /// has not answered. This includes those whose source has left, which `circuits` lacks.
    opening: HashMap<ConnectionId, usize>,
    /// Peers that only libp2p limits, so that a validator still reaches a miner that others fill.
    exempt: HashSet<PeerId>,
    pub(crate) registered: HashSet<PeerId>,
}

impl DestinationLimit {
    pub(crate) fn new(inner: relay::Behaviour) -> Self {
        Self {
            inner,
            circuits: HashMap::new(),
            waiting: VecDeque::new(),
            opening: HashMap::new(),
            exempt: HashSet::new(),
            registered: HashSet::new(),
        }
    }

    pub(crate) fn exempt(&mut self, peer: &PeerId, exempt: bool) {
        if exempt {
            self.exempt.insert(*peer);
        } else {
            self.exempt.remove(peer);
        }
    }

    fn has_room(&self, source: &PeerId, destination: &PeerId) -> bool {
        let theirs = || self.circuits.values().filter(|it| it.destination == *destination);
        let of_pair = theirs().filter(|it| it.source == *source).count();
        let most =
            if self.registered.contains(source) { REGISTERED_MAX } else { CIRCUITS_PEER_MAX };
        self.exempt.contains(source) || (theirs().count() < most && of_pair < PAIR_MAX)
    }

    /// Queues a request, or returns its refusal.
    fn enqueue(&mut self, id: relay::CircuitId, request: Request) -> Option<Action> {
        let circuit = request.circuit;
        // Either connection may have closed since libp2p gave its order, and then nothing would
        // remove the circuit again.
        let connections = [circuit.source_connection, circuit.destination_connection];
        if !connections.iter().all(|connection| self.opening.contains_key(connection)) {
            return Some(request.refuse(CONNECTION_FAILED));
        }
        if !self.has_room(&circuit.source, &circuit.destination) {
            return Some(request.refuse(LIMIT_EXCEEDED));
        }

        self.circuits.insert(id, circuit);
        self.waiting.push_back(request);
        None
    }

    /// Opens or refuses the oldest request that need not wait any longer. No timer watches the
    /// deadlines, because the service polls the swarm after each of its ticks.
    fn dequeue(&mut self) -> Option<Action> {
        let is_ready = |request: &Request| {
            let opening = self.opening.get(&request.circuit.destination_connection);
            opening.is_none_or(|count| *count < OPENING_MAX) || request.deadline <= Instant::now()
        };
        let position = self.waiting.iter().position(is_ready)?;
        let request = self.waiting.remove(position)?;

        match self.opening.get_mut(&request.circuit.destination_connection) {
            Some(count) if *count < OPENING_MAX => {
                *count += 1;
                Some(request.open())
            }
            Some(_) => Some(request.refuse(LIMIT_EXCEEDED)),
            None => Some(request.refuse(CONNECTION_FAILED)),
        }
    }

    fn on_closed(&mut self, closed: ConnectionId) {
        self.opening.remove(&closed);
        self.circuits
            .retain(|_, it| it.source_connection != closed && it.destination_connection != closed);
        // Requests whose destination has left stay, so that `dequeue` refuses them.
        self.waiting.retain(|request| request.circuit.source_connection != closed);
    }
}

impl NetworkBehaviour for DestinationLimit {
    type ConnectionHandler = THandler<relay::Behaviour>;
    type ToSwarm = relay::Event;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_inbound_connection(connection, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        remote: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.handle_established_outbound_connection(connection, peer, remote, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match &event {
            FromSwarm::ConnectionEstablished(established) => {
                self.opening.insert(established.connection_id, 0);
            }
            FromSwarm::ConnectionClosed(closed) => self.on_closed(closed.connection_id),
            _ => {}
        }
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match &event {
            Either::Left(
                Report::OutboundConnectNegotiated { .. }
                | Report::OutboundConnectNegotiationFailed { .. },
            ) => {
                self.opening.entry(connection).and_modify(|count| *count = count.saturating_sub(1));
            }
            Either::Left(
                Report::CircuitReqDenied { circuit_id: Some(circuit_id), .. }
                | Report::CircuitReqDenyFailed { circuit_id: Some(circuit_id), .. }
                | Report::CircuitReqAcceptFailed { circuit_id, .. }
                | Report::CircuitClosed { circuit_id, .. },
            ) => {
                self.circuits.remove(circuit_id);
            }
            _ => {}
        }
        self.inner.on_connection_handler_event(peer, connection, event);
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Action> {
        loop {
            if let Some(action) = self.dequeue() {
                return Poll::Ready(action);
            }

            let action = ready!(self.inner.poll(cx));
            let ToSwarm::NotifyHandler {
                peer_id: _,
                handler: NotifyHandler::One(destination_connection),
                event:
                    Either::Left(Order::NegotiateOutboundConnect {
                        circuit_id,
                        inbound_circuit_req,
                        src_peer_id,
                        src_connection_id,
                    }),
            } = action
            else {
                return Poll::Ready(action);
            };

            // libp2p's order names the source as its peer, although it goes to the destination.
            let circuit = Circuit {
                source: src_peer_id,
                source_connection: src_connection_id,
                destination: inbound_circuit_req.dst(),
                destination_connection,
            };
            let order = Order::NegotiateOutboundConnect {
                circuit_id,
                inbound_circuit_req,
                src_peer_id,
                src_connection_id,
            };
            let request = Request { circuit, order, deadline: Instant::now() + WAITING_TIME };
            if let Some(refusal) = self.enqueue(circuit_id, request) {
                return Poll::Ready(refusal);
            }
        }
    }
}

/// Converts a number to the protocol's status, whose type libp2p does not export either.
fn status<S: TryFrom<i32> + Default>(number: i32) -> S {
    S::try_from(number).unwrap_or_default()
}
