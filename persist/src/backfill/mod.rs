//! Fills the gaps in a node's history from its peers (`docs/spec/history.md`, "Filling gaps").
//!
//! ```text
//! own later cut ─hashes─► cuts ─► committees ─signatures─► certificates
//!                          └────► results, items           era's root ─► epoch rows ─► cuts, results
//! ```
//!
//! No peer is trusted: everything is bound by hash to what the node already has.
//!
//! Only damaged records get their items back, because items are most of the data, and proofs need
//! only cuts and results. Archives serve old rows from their existing files, since files per era
//! would store the results twice.
//!
//! One pass asks up to four peers, archives and others in turn, for 64 epochs at a time. A peer may
//! have only a part of a gap, so the node tries epochs at doubling distances from both ends. A peer
//! that had nothing is asked again after 4 s, doubling up to an hour.

mod accept;
mod session;
#[cfg(test)]
mod tests;
mod wanted;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_storage::{EpochSet, Reader, StoreError};
use ganglion_types::Hotkey;

use self::session::Session;
use self::wanted::Wanted;
use crate::snapshots::join::Surroundings;

/// The pause before a peer that had nothing is asked again. It doubles up to `RETRY_MAX`.
const RETRY: Duration = Duration::from_secs(4);
const RETRY_MAX: Duration = Duration::from_secs(3_600);
/// The most peers that one pass asks, and the most whose pauses are remembered.
const PASS_PEERS: usize = 4;
const PEERS_MAX: usize = 1_024;

/// Lends out the store for one job at a time, so that it can be reopened while peers are asked.
pub trait StoreAccess: Sync {
    /// Runs a job that may block. `None` if the store is closed, or the job has failed.
    fn with<T: Send + 'static>(
        &self,
        job: impl FnOnce(&Reader) -> Result<T, StoreError> + Send + 'static,
    ) -> impl Future<Output = Option<T>> + Send;
}

#[derive(Clone, Copy, Debug)]
struct Backoff {
    pause: Duration,
    until: Duration,
}

/// Finds and fetches what a store lacks.
#[derive(Debug)]
pub struct Backfiller {
    wanted: Wanted,
    backoffs: BTreeMap<Hotkey, Backoff>,
    /// The number of times that a peer was asked.
    turn: usize,
}

impl Backfiller {
    /// An archive wants every epoch. Any other node wants what it has lost to damage, its chain of
    /// milestones, and the rows that prove its payouts.
    #[must_use]
    pub fn new(is_archive: bool) -> Self {
        Self { wanted: Wanted::new(is_archive), backoffs: BTreeMap::new(), turn: 0 }
    }

    /// Whether the last survey found nothing to fetch.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.wanted.is_empty()
    }

    /// The wanted epochs whose cut or result the store lacks.
    #[must_use]
    pub fn missing(&self) -> EpochSet {
        self.wanted.cuts.ranges().iter().chain(self.wanted.results.ranges()).cloned().collect()
    }

    /// Finds what the store lacks up to `state`, and keeps the eras' rows that need no peer.
    pub async fn survey(&mut self, store: &impl StoreAccess, state: &Arc<State>) {
        let jumped_to = self.wanted.jumped_to;
        self.wanted.update(store, state).await;
        // Peers that lacked the earlier gaps may well have a new one.
        if self.wanted.jumped_to != jumped_to {
            self.backoffs.clear();
        }
    }

    /// Asks the first few of `peers` whose pauses are over. Returns whether any had something.
    pub async fn fetch(
        &mut self,
        world: &impl Surroundings,
        store: &impl StoreAccess,
        state: &Arc<State>,
        mut peers: Vec<Hotkey>,
    ) -> bool {
        peers.retain(|peer| {
            self.backoffs.get(peer).is_none_or(|backoff| backoff.until <= world.elapsed())
        });

        let mut has_gained = false;
        for peer in peers.into_iter().take(PASS_PEERS) {
            if self.is_complete() {
                break;
            }
            self.turn = self.turn.wrapping_add(1);
            if Session::new(world, store, state, peer, self.turn).run(&mut self.wanted).await {
                has_gained = true;
                // What is new may let other peers' data be verified.
                self.backoffs.values_mut().for_each(|backoff| backoff.pause = Duration::ZERO);
                self.survey(store, state).await;
            } else {
                self.back_off(peer, world.elapsed());
            }
        }
        has_gained
    }

    fn back_off(&mut self, peer: Hotkey, now: Duration) {
        let previous = self.backoffs.remove(&peer).map_or(Duration::ZERO, |backoff| backoff.pause);
        if self.backoffs.len() >= PEERS_MAX {
            self.backoffs.pop_first();
        }
        let pause = (previous * 2).clamp(RETRY, RETRY_MAX);
        self.backoffs.insert(peer, Backoff { pause, until: now + pause });
    }
}
