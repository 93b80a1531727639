//! Tracks responses in flight, which the requesting peer may never read.
//!
//! A response is buffered for at most 10 s while it is sent. Such responses use 128 KiB that is
//! reserved for each peer. Beyond that each class shares 32 MiB, of which one address or relay may
//! use 9 MiB (on loopback, one peer). The share is per address because keys cost nothing. A source
//! that, in the last five minutes, left a response beyond its 128 KiB unread or took more than 5 s
//! to read it gets another one only while at most half of the shared budget is in use. This stops
//! the same few peers from occupying the budget. A request whose response does not fit is refused
//! as busy.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::InboundRequestId;

use crate::class::Class;
use crate::gate::Origin;
use crate::request::TIMEOUT;

/// Shared budget in bytes for responses that peers have not read yet, in addition to each peer's
/// [`UNREAD_OWN`]. Committee members, other peers with a uid, and the rest each have one.
pub const UNREAD_MAX: usize = 32 * 1024 * 1024;
/// Most bytes of [`UNREAD_MAX`] that one address or relay may use. This fits the largest response,
/// or all the blob parts that a peer may request at once.
pub const UNREAD_SOURCE_MAX: usize = 9 * 1024 * 1024;
/// Bytes of unread responses reserved for each peer, so that other peers cannot block the small
/// responses needed to close an epoch. With 160 connections this totals 20 MiB.
pub const UNREAD_OWN: usize = 128 * 1024;
/// A source that takes this long to read a response counts as slow. Reading in time needs 15 Mbit/s
/// for a source's full quota, and 7 Mbit/s for a typical large response of 4 MiB.
const SLOW_READ_TIME: Duration = Duration::from_secs(5);
/// How long a source counts as slow after it read a response late or not at all.
const SLOW_MARK_TIME: Duration = Duration::from_secs(300);
/// Maximum number of slow sources remembered. The oldest entry is evicted first.
const SLOW_SOURCES_MAX: usize = 1024;

/// The key for response quotas, which apply to each class separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Source {
    pub(crate) class: Class,
    pub(crate) sender: Sender,
}

/// Peer keys are free to create, so a quota applies to an address or a relay. On loopback it
/// applies to each peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Sender {
    Origin(Origin),
    Peer(PeerId),
}

#[derive(Debug)]
struct InFlightResponse {
    peer: PeerId,
    source: Source,
    bytes: usize,
    /// Whether the response uses the shared budget instead of its peer's reserve.
    shared: bool,
    since: Instant,
}

/// The responses in flight, by request id.
#[derive(Debug)]
pub(crate) struct ResponseBudget<Id = InboundRequestId> {
    in_flight: HashMap<Id, InFlightResponse>,
    slow_sources: HashMap<Source, Instant>,
}

impl<Id: Copy + Eq + Hash> ResponseBudget<Id> {
    pub(crate) fn new() -> Self {
        Self { in_flight: HashMap::new(), slow_sources: HashMap::new() }
    }

    fn bytes(&self, filter: impl Fn(&InFlightResponse) -> bool) -> usize {
        self.in_flight
            .values()
            .filter(|response| filter(response))
            .map(|response| response.bytes)
            .sum()
    }

    pub(crate) fn is_sending_to(&self, peer: &PeerId) -> bool {
        self.in_flight.values().any(|response| response.peer == *peer)
    }

    /// Returns whether `bytes` more fit in the reserve of `peer`.
    fn fits_reserve(&self, peer: &PeerId, bytes: usize) -> bool {
        bytes + self.bytes(|response| response.peer == *peer && !response.shared) <= UNREAD_OWN
    }

    /// Returns whether `bytes` more fit in the quota of `source`.
    pub(crate) fn fits_quota(&self, source: &Source, bytes: usize) -> bool {
        bytes + self.bytes(|response| response.source == *source && response.shared)
            <= UNREAD_SOURCE_MAX
    }

    /// Returns whether `bytes` more fit in both the quota of `source` and the shared budget. Slow
    /// sources may fill only half of the budget, so the same few cannot block others for longer
    /// than one response timeout.
    pub(crate) fn has_shared_capacity(&self, source: &Source, bytes: usize, now: Instant) -> bool {
        let limit = if self.is_slow(source, now) { UNREAD_MAX / 2 } else { UNREAD_MAX };
        let used = self.bytes(|response| response.shared && response.source.class == source.class);
        self.fits_quota(source, bytes) && bytes + used <= limit
    }

    /// Returns whether a response of `bytes` may be sent.
    pub(crate) fn has_capacity(
        &self,
        peer: &PeerId,
        source: &Source,
        bytes: usize,
        now: Instant,
    ) -> bool {
        self.fits_reserve(peer, bytes) || self.has_shared_capacity(source, bytes, now)
    }

    pub(crate) fn insert(
        &mut self,
        id: Id,
        peer: PeerId,
        source: Source,
        bytes: usize,
        now: Instant,
    ) {
        let shared = !self.fits_reserve(&peer, bytes);
        self.in_flight.insert(id, InFlightResponse { peer, source, bytes, shared, since: now });
    }

    /// Releases the budget of a finished response and returns its source.
    ///
    /// The source is marked as slow if it used the shared budget and read late or not at all. A
    /// broken connection has the same symptoms, so this lowers its priority but costs no fault
    /// points.
    pub(crate) fn end(&mut self, id: Id, read: bool, now: Instant) -> Option<Source> {
        let response = self.in_flight.remove(&id)?;
        let slow = now.saturating_duration_since(response.since) >= SLOW_READ_TIME;
        if response.shared && (slow || !read) {
            self.mark_slow(response.source, now);
        }
        Some(response.source)
    }

    fn mark_slow(&mut self, source: Source, now: Instant) {
        if self.slow_sources.len() >= SLOW_SOURCES_MAX
            && let Some(first) =
                self.slow_sources.iter().min_by_key(|(_, at)| **at).map(|(source, _)| *source)
        {
            self.slow_sources.remove(&first);
        }
        self.slow_sources.insert(source, now);
    }

    /// Releases timed-out responses and returns their sources. libp2p has dropped them by then, but
    /// does not report that while their connection is stuck closing.
    pub(crate) fn expire(&mut self, now: Instant) -> Vec<Source> {
        let ids: Vec<Id> = self
            .in_flight
            .iter()
            .filter(|(_, response)| now.saturating_duration_since(response.since) >= TIMEOUT)
            .map(|(id, _)| *id)
            .collect();
        ids.into_iter().filter_map(|id| self.end(id, false, now)).collect()
    }

    pub(crate) fn is_slow(&self, source: &Source, now: Instant) -> bool {
        self.slow_sources
            .get(source)
            .is_some_and(|at| now.saturating_duration_since(*at) < SLOW_MARK_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE: usize = UNREAD_MAX / 4;

    /// Records a response if it fits, and returns whether it did.
    fn send(
        responses: &mut ResponseBudget<u32>,
        id: u32,
        from: (PeerId, Source),
        bytes: usize,
        now: Instant,
    ) -> bool {
        let (peer, source) = from;
        let sent = responses.has_capacity(&peer, &source, bytes, now);
        if sent {
            responses.insert(id, peer, source, bytes, now);
        }
        sent
    }

    /// Creates a new peer whose IP address ends in `host`.
    fn peer_at(host: u8) -> (PeerId, Source) {
        let sender = Sender::Origin(Origin::Ip([198, 51, 100, host].into()));
        (PeerId::random(), Source { class: Class::Unregistered, sender })
    }

    #[test]
    fn unread_responses_of_one_class_leave_the_budgets_of_the_others() {
        let now = Instant::now();
        let mut responses = ResponseBudget::new();
        let mut id = 0;
        for class in [Class::Unregistered, Class::Registered, Class::Member] {
            let sent = (0..5).filter(|host| {
                let (peer, source) = peer_at(*host);
                id += 1;
                send(&mut responses, id, (peer, Source { class, ..source }), LARGE, now)
            });
            assert_eq!(sent.count(), 4, "{class:?}");
        }
    }

    #[test]
    fn timeout_releases_the_budget_of_an_unreported_response() {
        let now = Instant::now();
        let mut responses = ResponseBudget::new();
        assert!((0..4).all(|id| send(&mut responses, id, peer_at(id as u8), LARGE, now)));
        responses.expire(now + TIMEOUT / 2);
        assert!(!send(&mut responses, 9, peer_at(9), LARGE, now + TIMEOUT / 2));
        responses.expire(now + TIMEOUT);
        assert!(send(&mut responses, 9, peer_at(9), LARGE, now + TIMEOUT));
        assert!((0..4).all(|host| responses.is_slow(&peer_at(host).1, now + TIMEOUT)));
    }

    #[test]
    fn small_responses_use_the_reserve_when_the_budget_is_full() {
        let now = Instant::now();
        let mut responses = ResponseBudget::new();
        assert!((0..4).all(|id| send(&mut responses, id, peer_at(id as u8), LARGE, now)));
        let honest = peer_at(9);
        assert!((10..14).all(|id| send(&mut responses, id, honest, UNREAD_OWN / 4, now)));
        assert!(!send(&mut responses, 14, honest, UNREAD_OWN / 4, now));
        responses.end(10, true, now + TIMEOUT / 2);
        assert!(send(&mut responses, 14, honest, UNREAD_OWN / 4, now));
        assert!(!responses.is_slow(&honest.1, now), "the reserve does not mark a source as slow");
    }

    #[test]
    fn peers_at_one_address_share_a_quota_and_slow_mark() {
        let now = Instant::now();
        let mut responses = ResponseBudget::new();
        assert!(send(&mut responses, 0, peer_at(1), LARGE, now));
        assert!(!send(&mut responses, 1, peer_at(1), LARGE, now));
        responses.end(0, false, now);
        assert!(
            responses.is_slow(&peer_at(1).1, now)
                && !responses.is_slow(&peer_at(1).1, now + SLOW_MARK_TIME)
        );
    }

    /// Peers that read just before the timeout can fill the budget once, and only half of it
    /// afterwards.
    #[test]
    fn slow_readers_get_at_most_half_of_the_budget() {
        let mut now = Instant::now();
        let mut responses = ResponseBudget::new();
        for round in 0..10 {
            let sent: Vec<u32> = (0..4)
                .filter(|id| send(&mut responses, *id, peer_at(*id as u8), LARGE, now))
                .collect();
            assert_eq!(sent.len(), if round == 0 { 4 } else { 2 });
            let fast = peer_at(9);
            assert_eq!(send(&mut responses, 9, fast, LARGE, now), round > 0);
            responses.end(9, true, now + SLOW_READ_TIME / 2);
            assert!(!responses.is_slow(&fast.1, now));
            now += TIMEOUT - Duration::from_millis(100);
            for id in sent {
                responses.end(id, true, now);
            }
        }
    }

    #[test]
    fn slow_source_table_is_bounded() {
        let now = Instant::now();
        let mut responses = ResponseBudget::new();
        for id in 0..SLOW_SOURCES_MAX as u32 + 10 {
            let peer = PeerId::random();
            let source = Source { class: Class::Unregistered, sender: Sender::Peer(peer) };
            assert!(send(&mut responses, id, (peer, source), LARGE, now));
            responses.end(id, false, now);
        }
        assert_eq!(responses.slow_sources.len(), SLOW_SOURCES_MAX);
    }
}
