//! Tracks data that is referenced but missing, and chooses the peers to request it from.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::request::Request;
use ganglion_types::{Digest, Hotkey, ItemId, inject, limits, proto};

use crate::context::{Context, RequestKind};
use crate::effect::Timer;

/// The shortest wait before missing objects are requested again.
const RETRY_MS_MIN: u64 = 200;

/// The identifier of a missing object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Want {
    /// An item that a list or cut refers to.
    Item(ItemId),
    /// A list body that a list header refers to.
    Body(Digest),
}

/// The missing objects and the peers that referred to them. Each object is requested from those
/// peers in turn, one at a time.
#[derive(Clone, Debug, Default)]
pub struct Fetch {
    wanted: BTreeMap<Want, Source>,
    /// Whether the timer for retrying all missing objects is set.
    armed: bool,
}

#[derive(Clone, Debug, Default)]
struct Source {
    /// The peers that should have the object, in the order in which they were added.
    peers: Vec<Hotkey>,
    /// The number of times the object has been requested.
    asked: usize,
}

/// Number of unsuccessful requests after which an entry may be evicted from a full table.
const ATTEMPTS_BEFORE_EVICTION: usize = 3;
/// Maximum number of peers remembered per missing object.
const PEERS: usize = 8;
/// Maximum number of missing objects: more than the largest cut refers to.
const WANTED: usize = limits::CUT_ITEMS + limits::COMMITTEE;

impl Fetch {
    /// Records that `want` is missing and that `peer` should have it. Returns false if the table is
    /// full and no entry has been requested often enough to be evicted.
    pub fn want(&mut self, want: Want, peer: Hotkey) -> bool {
        inject!(Bug::BodiesNotFetched, {
            if matches!(want, Want::Body(_)) {
                return false;
            }
        });
        if !self.wanted.contains_key(&want) && self.wanted.len() >= WANTED && !self.free_capacity()
        {
            return false;
        }
        let source = self.wanted.entry(want).or_default();
        if source.peers.len() < PEERS && !source.peers.contains(&peer) {
            source.peers.push(peer);
        }
        true
    }

    /// Evicts the entries with the most unsuccessful requests, because a Byzantine member can refer
    /// to any number of objects that do not exist. Objects that are still needed are added again
    /// later. Returns whether there is capacity now.
    fn free_capacity(&mut self) -> bool {
        let most = self.wanted.values().map(|source| source.asked).max().unwrap_or(0);
        if most >= ATTEMPTS_BEFORE_EVICTION {
            self.wanted.retain(|_, source| source.asked < most);
        }
        self.wanted.len() < WANTED
    }

    /// Removes an object that has arrived.
    pub fn found(&mut self, want: &Want) {
        self.wanted.remove(want);
    }

    /// Returns whether the object is being fetched. Unrequested objects in a response are ignored.
    #[must_use]
    pub fn is_wanted(&self, want: &Want) -> bool {
        self.wanted.contains_key(want)
    }

    /// Whether nothing is missing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.wanted.is_empty()
    }

    /// Keeps only the entries for which `wanted` returns true.
    pub fn retain(&mut self, wanted: impl Fn(&Want) -> bool) {
        self.wanted.retain(|want, _| wanted(want));
    }

    /// Removes all entries and resets the timer flag.
    pub fn clear(&mut self) {
        *self = Self::default();
    }

    /// Returns true if objects are missing and no retry timer is set. The caller must then set it.
    pub fn arm(&mut self) -> bool {
        let needed = !self.armed && !self.wanted.is_empty();
        self.armed |= needed;
        needed
    }

    /// Records that the retry timer has fired.
    pub fn fired(&mut self) {
        self.armed = false;
    }

    /// Returns the next requests to send. Each object is requested from the next connected peer
    /// that referred to it and, once all of those have been tried, from all connected peers in
    /// turn.
    ///
    /// Unless `again` is set, only objects that were never requested are included. An attempt does
    /// not count if there is no peer to ask.
    pub fn requests(
        &mut self,
        connected: &BTreeSet<Hotkey>,
        again: bool,
    ) -> Vec<(Hotkey, proto::Request)> {
        let mut items: BTreeMap<Hotkey, Vec<Vec<u8>>> = BTreeMap::new();
        let mut bodies: BTreeMap<Hotkey, Vec<Vec<u8>>> = BTreeMap::new();
        for (want, source) in &mut self.wanted {
            if source.asked > 0 && !again {
                continue;
            }

            let named: Vec<&Hotkey> =
                source.peers.iter().filter(|peer| connected.contains(*peer)).collect();
            let peer = match source.asked.checked_sub(named.len()) {
                None => named.get(source.asked).copied(),
                Some(rest) => connected.iter().nth(rest.checked_rem(connected.len()).unwrap_or(0)),
            };
            let Some(peer) = peer else { continue };

            source.asked = source.asked.saturating_add(1);
            match want {
                Want::Item(id) => items.entry(*peer).or_default().push(id.as_bytes().to_vec()),
                Want::Body(id) => bodies.entry(*peer).or_default().push(id.as_bytes().to_vec()),
            }
        }

        let mut requests = Vec::new();
        for (peer, digests) in bodies {
            for digests in digests.chunks(limits::REQUEST_BODIES) {
                let request =
                    Request::ListBodies(proto::ListBodiesRequest { digests: digests.to_vec() });
                requests.push((peer, proto::Request { request: Some(request) }));
            }
        }
        for (peer, ids) in items {
            for ids in ids.chunks(limits::REQUEST_IDS) {
                let request = Request::Items(proto::ItemsRequest { ids: ids.to_vec() });
                requests.push((peer, proto::Request { request: Some(request) }));
            }
        }
        requests
    }
}

impl Fetch {
    /// Requests newly missing objects, and schedules retries with other peers until they arrive.
    pub(crate) fn start_fetching(&mut self, ctx: &mut Context) {
        self.request_missing(ctx, false);
    }

    pub(crate) fn on_fetch(&mut self, ctx: &mut Context) {
        inject!(Bug::FetchedOnce, return);
        self.fired();
        self.request_missing(ctx, true);
    }

    fn request_missing(&mut self, ctx: &mut Context, again: bool) {
        if self.is_empty() {
            return;
        }
        // Lean miners have neither list bodies nor weights.
        let requests = self.requests(&ctx.full_peers(), again);
        for (peer, request) in requests {
            let Some(request) = request.request else { continue };
            let asked = match request {
                Request::Items(_) => RequestKind::Items,
                _ => RequestKind::Bodies,
            };
            ctx.ask_for(peer, asked, request);
        }

        // Objects that are still missing then are requested from the next peer, or from the first
        // one to connect.
        if self.arm() {
            let next = ctx.now().mono.saturating_add(ctx.schedule().resend.max(RETRY_MS_MIN));
            ctx.set_timer(Timer::Fetch, next);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(byte: u8) -> Hotkey {
        Hotkey::new([byte; 32])
    }

    #[test]
    fn known_sources_are_asked_in_turn_before_other_peers() {
        let mut fetch = Fetch::default();
        let want = Want::Item(ItemId::new([9; 32]));
        fetch.want(want, peer(1));
        fetch.want(want, peer(2));
        let connected = BTreeSet::from([peer(1), peer(2), peer(3)]);
        let asked: Vec<Hotkey> = (0..5).map(|_| fetch.requests(&connected, true)[0].0).collect();
        assert_eq!(asked, [peer(1), peer(2), peer(1), peer(2), peer(3)]);
        fetch.found(&want);
        assert!(fetch.requests(&connected, true).is_empty());
    }

    #[test]
    fn a_fetch_without_peers_is_sent_once_a_peer_connects() {
        let mut fetch = Fetch::default();
        assert!(!fetch.arm(), "nothing is missing");
        fetch.want(Want::Body(Digest::new([9; 32])), peer(1));
        assert!(fetch.requests(&BTreeSet::new(), false).is_empty());
        assert!(fetch.arm(), "it is still missing");
        assert!(!fetch.arm(), "a timer is set");
        fetch.fired();
        assert_eq!(fetch.requests(&BTreeSet::from([peer(1)]), false).len(), 1);
        assert!(fetch.arm());
    }

    #[test]
    fn the_table_is_bounded_and_requests_are_chunked() {
        let mut fetch = Fetch::default();
        let id = |n: usize| {
            let mut bytes = [0; 32];
            bytes[..8].copy_from_slice(&n.to_be_bytes());
            Want::Item(ItemId::new(bytes))
        };
        let taken = (0..WANTED + 5).filter(|n| fetch.want(id(*n), peer(1))).count();
        assert_eq!(taken, WANTED);
        let requests = fetch.requests(&BTreeSet::from([peer(1)]), false);
        assert_eq!(requests.len(), WANTED.div_ceil(limits::REQUEST_IDS));
    }

    #[test]
    fn a_full_table_evicts_entries_after_repeated_failed_fetches() {
        let mut fetch = Fetch::default();
        let id = |n: usize| {
            let mut bytes = [0; 32];
            bytes[..8].copy_from_slice(&n.to_be_bytes());
            Want::Item(ItemId::new(bytes))
        };
        for n in 0..WANTED {
            fetch.want(id(n), peer(1));
        }
        let connected = BTreeSet::from([peer(1)]);
        for _ in 0..ATTEMPTS_BEFORE_EVICTION {
            assert!(!fetch.want(id(WANTED), peer(1)));
            fetch.requests(&connected, true);
        }
        assert!(fetch.want(id(WANTED), peer(1)));
        assert!(fetch.is_wanted(&id(WANTED)));
        assert!(!fetch.is_wanted(&id(0)));
    }
}
