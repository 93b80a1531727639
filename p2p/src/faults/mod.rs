//! Network faults that a testnet injects: partitions, latency and limited bandwidth.
//!
//! Only a node that was started with faults can have any. A partition is enforced by authenticated
//! key, so no address or relay leads around it.
//!
//! The node reads `network-faults.json` every 100 ms, confirms each change in
//! `network-faults.applied`, and then pings all peers every second for 5 s. It uses no QUIC.
//!
//! * Partition: Connections are closed and refused by the peer's authenticated key, relayed ones
//!   included, and dials fail at once. An isolated node admits only the keys of its side. Healing
//!   clears the dial back-offs.
//! * Latency: The bytes of each TCP connection wait for half of it in each direction, in a queue of
//!   at most 8 MiB.
//! * Bandwidth: All connections share one rate per direction, in turns of at most 10 ms.

mod shaper;

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use tokio::sync::{mpsc, oneshot};

use ganglion_types::Hotkey;

pub(crate) use self::shaper::Shaper;
use crate::handle::Command;
use crate::identity;
use crate::service::Service;

/// Time after a change in which round trips are measured every second. Peers apply the same change
/// a little earlier or later.
const MEASURING_TIME: Duration = Duration::from_secs(5);
/// Time that a peer gets to end a partition too, before it is dialed.
const HEALING_TIME: Duration = Duration::from_millis(300);

/// The peers that a node can reach.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Reachable {
    /// Every peer.
    #[default]
    All,
    /// Every peer but these.
    Except(BTreeSet<Hotkey>),
    /// Only these peers.
    Only(BTreeSet<Hotkey>),
}

impl Reachable {
    pub(crate) fn contains(&self, peer: &PeerId) -> bool {
        match self {
            Self::All => true,
            Self::Except(keys) => !is_among(peer, keys),
            Self::Only(keys) => is_among(peer, keys),
        }
    }
}

fn is_among(peer: &PeerId, keys: &BTreeSet<Hotkey>) -> bool {
    identity::hotkey_of(peer).is_some_and(|key| keys.contains(&key))
}

/// The faults of one node's network. The default has none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkFaults {
    /// The peers on this node's side of a partition.
    pub reachable: Reachable,
    /// Time added to every round trip, half in each direction.
    pub latency: Duration,
    /// Bytes per second in each direction, for all connections together.
    pub bandwidth: Option<NonZeroU64>,
}

/// Changes the faults of a running network. Unlike a handle, it does not keep the network running.
#[derive(Debug)]
pub struct FaultControl(pub(crate) mpsc::Sender<Command>);

impl FaultControl {
    /// Replaces the faults. Returns true once they apply, or false if the network has stopped.
    pub async fn set(&self, faults: NetworkFaults) -> bool {
        let (applied, confirmation) = oneshot::channel();
        self.0.send(Command::SetFaults { faults, applied }).await.is_ok()
            && confirmation.await.is_ok()
    }

    /// Returns whether the network has stopped.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.0.is_closed()
    }
}

/// The state of a service that was started with faults.
pub(crate) struct Injected {
    pub(crate) shaper: Shaper,
    changed: Instant,
}

impl Injected {
    pub(crate) fn new(now: Instant) -> Self {
        Self { shaper: Shaper::default(), changed: now }
    }

    pub(crate) fn is_measuring(&self, now: Instant) -> bool {
        now < self.changed + MEASURING_TIME
    }
}

impl Service {
    pub(crate) fn set_faults(&mut self, faults: &NetworkFaults, now: Instant) {
        let Some(injected) = &mut self.injected else { return };
        injected.shaper.set(faults.latency, faults.bandwidth);
        injected.changed = now;
        self.ticks.speed_up(now);

        // The gate enforces the partition. The policy makes dials fail as those to a dead host do.
        let reachable = &faults.reachable;
        let gate = &mut self.swarm.behaviour_mut().gate;
        let before = std::mem::replace(&mut gate.reachable, reachable.clone());
        self.dial_policy.set_reachable(reachable.clone());

        let cut_off = self.swarm.connected_peers().filter(|id| !reachable.contains(id));
        for id in cut_off.copied().collect::<Vec<_>>() {
            let _ = self.swarm.disconnect_peer_id(id);
        }

        let known = self.peers.iter().map(|(id, _)| *id);
        let healed = known.filter(|id| reachable.contains(id) && !before.contains(id));
        for id in healed.collect::<Vec<_>>() {
            let turn = if self.peer_id > id { self.dial_delay() } else { Duration::ZERO };
            self.peers.forget_failures(&id);
            self.peers.dial_at(&id, now + HEALING_TIME + turn);
        }
    }
}
