//! Serves bundle parts to transfer partners. All partners ask at the same moment, so their requests
//! queue for one of a few slots. They use neither the queue nor the response memory that agreement
//! needs.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::InboundRequestId;

use ganglion_types::proto;

use crate::frame::Permits;
use crate::request::{Requester, TIMEOUT};

/// Number of upload slots. Each is for one part that is being read or sent, 16 MiB in total.
pub const UPLOADS_MAX: usize = 32;
/// Maximum number of upload slots for one partner. The same number of its requests may be queued.
pub const UPLOADS_PEER_MAX: usize = 2;
/// Maximum number of upload slots for all slow partners together. A slow local uplink makes every
/// partner slow, and these 4 MiB still arrive within the request timeout at 4 Mbit/s.
pub const UPLOADS_SLOW_MAX: usize = 8;
/// Maximum number of upload slots for all non-partners, which may fetch submissions. It is below
/// `UPLOADS_SLOW_MAX`, so that they cannot starve slow partners.
const UPLOADS_PUBLIC_MAX: usize = 6;
/// Maximum number of requests that wait for an upload slot.
pub const UPLOAD_QUEUE_MAX: usize = 1024;
/// How long a request waits for a slot before it is refused as busy. The rest of the request
/// timeout is left for sending.
pub const UPLOAD_QUEUE_TIME: Duration = Duration::from_secs(2);
/// A partner counts as slow once it has used a slot for this long.
const SLOW_AFTER: Duration = Duration::from_secs(2);
/// How long a partner stays marked as slow.
const SLOW_FOR: Duration = Duration::from_secs(30);

/// A bundle request that the node has not seen yet.
#[derive(Debug)]
pub(crate) struct Upload {
    pub(crate) requester: Requester,
    pub(crate) request: proto::Request,
    pub(crate) permits: Permits,
}

/// A request in the upload queue.
#[derive(Debug)]
pub(crate) struct Queued<Id, T> {
    pub(crate) id: Id,
    pub(crate) peer: PeerId,
    pub(crate) since: Instant,
    pub(crate) upload: T,
}

/// The upload slots and the requests that wait for one.
#[derive(Debug)]
pub(crate) struct Uploads<Id = InboundRequestId, T = Upload> {
    queue: VecDeque<Queued<Id, T>>,
    slots: HashMap<Id, (PeerId, Instant)>,
    /// When each slow partner was last slow. Bounded by the slots: each adds one entry per
    /// `SLOW_AFTER` at most.
    slow: HashMap<PeerId, Instant>,
}

impl<Id: Copy + Eq + Hash, T> Uploads<Id, T> {
    pub(crate) fn new() -> Self {
        Self { queue: VecDeque::new(), slots: HashMap::new(), slow: HashMap::new() }
    }

    fn slots_of(&self, peer: &PeerId) -> usize {
        self.slots.values().filter(|(other, _)| other == peer).count()
    }

    /// Returns whether a part is being read for `peer` or sent to it.
    pub(crate) fn is_serving(&self, peer: &PeerId) -> bool {
        self.slots_of(peer) > 0
    }

    /// Returns whether a peer that is not a partner may have a slot.
    pub(crate) fn has_public_slot(&self, is_partner: impl Fn(&PeerId) -> bool) -> bool {
        self.slots.values().filter(|(peer, _)| !is_partner(peer)).count() < UPLOADS_PUBLIC_MAX
    }

    /// Returns whether a request waits for a slot.
    pub(crate) fn has_queued(&self) -> bool {
        !self.queue.is_empty()
    }

    pub(crate) fn has_slot(&self, id: Id) -> bool {
        self.slots.contains_key(&id)
    }

    /// Returns whether another request of `peer` may be queued.
    pub(crate) fn has_capacity(&self, peer: &PeerId) -> bool {
        let queued = self.queue.iter().filter(|queued| queued.peer == *peer).count();
        self.queue.len() < UPLOAD_QUEUE_MAX && queued + self.slots_of(peer) < 2 * UPLOADS_PEER_MAX
    }

    pub(crate) fn push(&mut self, queued: Queued<Id, T>) {
        self.queue.push_back(queued);
    }

    /// Assigns a slot to the oldest request whose peer is within its limits and `ready`.
    pub(crate) fn start_next(
        &mut self,
        ready: impl Fn(&PeerId) -> bool,
        now: Instant,
    ) -> Option<Queued<Id, T>> {
        if self.slots.len() >= UPLOADS_MAX {
            return None;
        }
        let slow = self.slots.values().filter(|(peer, _)| self.slow.contains_key(peer)).count();
        let at = self.queue.iter().position(|Queued { peer, .. }| {
            (slow < UPLOADS_SLOW_MAX || !self.slow.contains_key(peer))
                && self.slots_of(peer) < UPLOADS_PEER_MAX
                && ready(peer)
        })?;
        let queued = self.queue.remove(at)?;
        self.slots.insert(queued.id, (queued.peer, now));
        Some(queued)
    }

    /// Forgets a request that was answered or failed.
    pub(crate) fn end(&mut self, id: Id) {
        if self.slots.remove(&id).is_none() {
            self.queue.retain(|queued| queued.id != id);
        }
    }

    /// Marks slow peers, frees slots whose completion libp2p never reported, and returns the
    /// requests that waited too long.
    pub(crate) fn expire(&mut self, now: Instant) -> Vec<T> {
        let age = |since: Instant| now.saturating_duration_since(since);
        self.slow.retain(|_, at| age(*at) < SLOW_FOR);
        let slow = self.slots.values().filter(|(_, since)| age(*since) >= SLOW_AFTER);
        self.slow.extend(slow.map(|(peer, _)| (*peer, now)));
        self.slots.retain(|_, (_, since)| age(*since) < TIMEOUT);
        let late = self.queue.partition_point(|queued| age(queued.since) >= UPLOAD_QUEUE_TIME);
        self.queue.drain(..late).map(|queued| queued.upload).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Numbered = Uploads<usize, usize>;

    fn push(uploads: &mut Numbered, id: usize, peer: PeerId, since: Instant) {
        assert!(uploads.has_capacity(&peer));
        uploads.push(Queued { id, peer, since, upload: id });
    }

    fn start_all(uploads: &mut Numbered, now: Instant) -> Vec<usize> {
        std::iter::from_fn(|| uploads.start_next(|_| true, now)).map(|queued| queued.id).collect()
    }

    #[test]
    fn slots_are_given_in_order_and_one_peer_gets_two() {
        let (now, mut uploads, greedy) = (Instant::now(), Numbered::new(), PeerId::random());
        (0..4).for_each(|id| push(&mut uploads, id, greedy, now));
        assert!(!uploads.has_capacity(&greedy));
        (4..40).for_each(|id| push(&mut uploads, id, PeerId::random(), now));
        assert_eq!(start_all(&mut uploads, now), (0..2).chain(4..34).collect::<Vec<_>>());
        uploads.end(0);
        uploads.end(4);
        // The sender of this queued request gives up.
        uploads.end(34);
        assert_eq!(start_all(&mut uploads, now), [2, 35]);
        assert!(uploads.expire(now + UPLOAD_QUEUE_TIME / 2).is_empty());
        assert_eq!(uploads.expire(now + UPLOAD_QUEUE_TIME), [3, 36, 37, 38, 39]);
    }

    #[test]
    fn peers_that_are_not_partners_share_a_few_slots() {
        let (now, mut uploads, partner) = (Instant::now(), Numbered::new(), PeerId::random());
        push(&mut uploads, 99, partner, now);
        for id in 0..UPLOADS_PUBLIC_MAX {
            start_all(&mut uploads, now);
            assert!(uploads.has_public_slot(|peer| *peer == partner));
            push(&mut uploads, id, PeerId::random(), now);
        }
        start_all(&mut uploads, now);
        assert!(!uploads.has_public_slot(|peer| *peer == partner));
    }

    #[test]
    fn slow_partners_share_a_quarter_of_the_slots_for_a_while() {
        let (now, mut uploads) = (Instant::now(), Numbered::new());
        let slow: Vec<PeerId> = (0..UPLOADS_MAX).map(|_| PeerId::random()).collect();
        let request_all = |uploads: &mut Numbered, now| {
            slow.iter().enumerate().for_each(|(id, peer)| push(uploads, id, *peer, now));
            start_all(uploads, now).len()
        };
        assert_eq!(request_all(&mut uploads, now), UPLOADS_MAX);
        let later = now + TIMEOUT;
        uploads.expire(later);
        assert_eq!(request_all(&mut uploads, later), UPLOADS_SLOW_MAX);
        push(&mut uploads, 99, PeerId::random(), later);
        assert_eq!(start_all(&mut uploads, later), [99]);
        (0..100).for_each(|id| uploads.end(id));
        uploads.expire(later + SLOW_FOR);
        assert_eq!(request_all(&mut uploads, later + SLOW_FOR), UPLOADS_MAX);
    }

    #[test]
    fn the_queue_is_bounded() {
        let (now, mut uploads) = (Instant::now(), Numbered::new());
        (0..UPLOAD_QUEUE_MAX).for_each(|id| push(&mut uploads, id, PeerId::random(), now));
        assert!(!uploads.has_capacity(&PeerId::random()));
    }
}
