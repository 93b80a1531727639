//! This node as a relay for others, and its limits.
//!
//! # Limits of libp2p
//!
//! * A node asks one relay for at most 10 circuits at a time, and accepts 8 handshakes at a time
//!   through one relay. Further dials fail at once, and are repeated after their back-off.
//! * libp2p's relay reads at most 10 requests at a time from one connection, and closes further
//!   streams without a reply. That costs the relay no capacity.
//! * libp2p never frees one small entry for each attempt at hole punching.

use std::collections::HashSet;
use std::num::NonZeroU32;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use libp2p::{Multiaddr, PeerId, relay};

use crate::lock::lock;
use crate::metrics;
use crate::service::Service;

/// Maximum number of reservations that one relay grants. One costs nothing but its connection, and
/// a client that no longer needs it cannot return it.
pub const RESERVATIONS_MAX: usize = 512;
/// Burst limit for one peer's reservation requests. It refills by one per minute.
pub const RESERVATIONS_BURST: u32 = 4;
/// Maximum number of circuits through one relay. Each uses a stream on two connections.
pub const CIRCUITS_MAX: usize = 128;
/// Burst limit for the circuits that one peer opens. It refills by one every two minutes.
pub const CIRCUITS_BURST: u32 = 32;
/// Sustained limit for the circuits that one peer opens.
pub(crate) const CIRCUITS_PER_SECOND: f64 = 1.0 / 120.0;
/// A peer at either end of this many circuits opens no more, and strangers open no more than this
/// to one destination.
pub const CIRCUITS_PEER_MAX: usize = 32;
/// Maximum lifetime of a circuit. Peers that still need it must dial again.
pub const CIRCUIT_TIME: Duration = Duration::from_secs(600);
/// Maximum bytes through one circuit in both directions together, enough for a few large responses.
/// At one new circuit every two minutes, a peer can sustain 140 KiB/s.
pub const CIRCUIT_BYTES: u64 = 16 * 1024 * 1024;
/// Lifetime of a reservation, long enough never to expire. It ends with its connection instead,
/// which pings monitor. libp2p's relay panics if a reservation expires while a renewal response is
/// being written, and a peer can cause that by not reading.
const RESERVATION_TIME: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// This node's state as a relay.
#[derive(Debug, Default)]
pub(crate) struct Relaying {
    /// Peers with a reservation at this node, at most [`RESERVATIONS_MAX`].
    served: HashSet<PeerId>,
    circuits: usize,
    /// Peers of the peer table that may open no circuit now. libp2p's own limit also counts refused
    /// requests, so a node that redials an absent peer would soon reach nobody.
    exhausted: Arc<Mutex<HashSet<PeerId>>>,
}

impl Relaying {
    /// Returns whether a peer has a reservation at this node.
    pub(crate) fn serves(&self, peer: &PeerId) -> bool {
        self.served.contains(peer)
    }

    pub(crate) const fn has_circuits(&self) -> bool {
        self.circuits > 0
    }

    /// Returns the relay's limits. libp2p allows one more than its per-peer limits, so those are
    /// set one lower.
    pub(crate) fn config(&self) -> relay::Config {
        let exhausted = Arc::clone(&self.exhausted);
        let may_open = move |peer: PeerId, _: &Multiaddr, _| !lock(&exhausted).contains(&peer);
        let burst = NonZeroU32::new(RESERVATIONS_BURST).unwrap_or(NonZeroU32::MIN);
        relay::Config {
            max_reservations: RESERVATIONS_MAX,
            max_reservations_per_peer: 1,
            reservation_duration: RESERVATION_TIME,
            reservation_rate_limiters: Vec::new(),
            max_circuits: CIRCUITS_MAX,
            max_circuits_per_peer: CIRCUITS_PEER_MAX - 1,
            max_circuit_duration: CIRCUIT_TIME,
            max_circuit_bytes: CIRCUIT_BYTES,
            circuit_src_rate_limiters: vec![Box::new(may_open)],
        }
        .reservation_rate_per_peer(burst, Duration::from_secs(60))
    }
}

impl Service {
    pub(crate) fn on_relay(&mut self, event: &relay::Event, now: Instant) {
        match event {
            relay::Event::ReservationReqAccepted { src_peer_id, .. } => {
                self.relaying.served.insert(*src_peer_id);
                metrics::relay_request("reservation", "accepted");
            }
            relay::Event::ReservationReqDenied { .. } => {
                metrics::relay_request("reservation", "denied");
            }
            relay::Event::CircuitReqAccepted { src_peer_id, .. } => {
                self.relaying.circuits += 1;
                let peer = self.peers.get_mut(src_peer_id);
                if peer.is_some_and(|peer| !peer.rates.charge_circuit(now)) {
                    lock(&self.relaying.exhausted).insert(*src_peer_id);
                }
                metrics::relay_request("circuit", "accepted");
            }
            relay::Event::CircuitReqDenied { .. } => metrics::relay_request("circuit", "denied"),
            relay::Event::CircuitClosed { .. } => {
                self.relaying.circuits = self.relaying.circuits.saturating_sub(1);
            }
            // libp2p also reports closed reservations for connections that never had one, so
            // `Self::remove_served_reservation` tracks that instead.
            _ => {}
        }
        metrics::relaying(self.relaying.served.len(), self.relaying.circuits);
    }

    /// Lets peers open circuits again once their allowance has refilled.
    pub(crate) fn refill_circuits(&mut self, now: Instant) {
        lock(&self.relaying.exhausted)
            .retain(|id| self.peers.get_mut(id).is_some_and(|peer| !peer.rates.has_circuit(now)));
    }

    /// Removes the reservation of a disconnected peer.
    pub(crate) fn remove_served_reservation(&mut self, peer: &PeerId) {
        if self.relaying.served.remove(peer) {
            metrics::relaying(self.relaying.served.len(), self.relaying.circuits);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_for_circuits_are_free_until_the_peer_has_opened_its_share() {
        let relaying = Relaying::default();
        let mut config = relaying.config();
        let peer = PeerId::random();
        let mut may_open = || {
            let limiters = &mut config.circuit_src_rate_limiters;
            limiters
                .iter_mut()
                .all(|limit| limit.try_next(peer, &Multiaddr::empty(), Instant::now()))
        };
        assert!((0..10 * CIRCUITS_BURST).all(|_| may_open()));
        lock(&relaying.exhausted).insert(peer);
        assert!(!may_open());
    }
}
