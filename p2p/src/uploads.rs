//! Serves bundle parts to transfer partners. All partners ask at the same moment, so their requests
//! queue for one of a few slots. They use neither the queue nor the response memory that agreement
//! needs.
//!
//! # Limits
//!
//! * There are 32 slots, and one partner may use 2. Further requests wait, and peers take turns.
//!   For a peer that has no slot, only slots younger than 200 ms count.
//! * Unregistered peers may fetch the manifest, the package and submissions. They share 6 slots,
//!   and one address counts as one peer.
//! * A partner is slow if it used a slot for over 2 s in the last 30 s. Slow partners share 8
//!   slots, which limits the parts in flight on a slow uplink. For 30 s after any part of 384 KiB
//!   was sent within 200 ms, each partner gets one slot at once.
//! * Up to 1,024 requests wait, for 2 s each, and one partner has at most 4 waiting or being
//!   served. Others are refused as busy, but a peer with a uid may queue one even if the queue is
//!   full.
//!
//! Every peer with a uid is served like a partner when it fetches the manifest, the package or a
//! submission. While `n` other peers read slowly, a part waits for at most 200 ms · (1 + ⌈`n` /
//! 32⌉).

use std::collections::{HashMap, HashSet, VecDeque};
use std::hash::Hash;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::InboundRequestId;

use ganglion_types::proto;

use crate::frame::Permits;
use crate::request::{Requester, TIMEOUT};
use crate::response_budget::{Sender, Source};

/// Number of upload slots. Each is for one part that is being read or sent, 16 MiB in total.
/// While slow readers hold them, each other peer can get one more.
pub const UPLOADS_MAX: usize = 32;
/// Age at which a slot no longer delays the first slot of another peer. A gigabit link sends
/// all [`UPLOADS_MAX`] parts in less time.
const TURN_TIME: Duration = Duration::from_millis(200);
/// Maximum number of upload slots for one partner. The same number of its requests may be queued.
pub const UPLOADS_PEER_MAX: usize = 2;
/// Maximum number of upload slots for all slow partners together. A slow local uplink makes every
/// partner slow, and these 4 MiB still arrive within the request timeout at 4 Mbit/s.
pub const UPLOADS_SLOW_MAX: usize = 8;
/// Maximum number of upload slots for all peers without a uid, which may fetch submissions. It is
/// below `UPLOADS_SLOW_MAX`, so that they cannot starve slow partners.
const UPLOADS_PUBLIC_MAX: usize = 6;
/// Maximum number of requests that wait for an upload slot.
pub const UPLOAD_QUEUE_MAX: usize = 1024;
/// How long a request waits for a slot before it is refused as busy. The rest of the request
/// timeout is left for sending.
pub const UPLOAD_QUEUE_TIME: Duration = Duration::from_secs(2);
/// A partner counts as slow once it has used a slot for this long.
const SLOW_AFTER: Duration = Duration::from_secs(2);
/// Smallest part whose quick delivery shows a fast uplink. Smaller ones vanish into buffers.
const LARGE_PART_BYTES: usize = 384 * 1024;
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
    /// The peer if it has a uid, and otherwise its address.
    pub(crate) source: Source,
    pub(crate) since: Instant,
    pub(crate) upload: T,
}

/// The upload slots and the requests that wait for one.
#[derive(Debug)]
pub(crate) struct Uploads<Id = InboundRequestId, T = Upload> {
    queue: VecDeque<Queued<Id, T>>,
    slots: HashMap<Id, (Source, Instant)>,
    /// When each slow partner was last slow. Bounded by the slots: each adds one entry per
    /// `SLOW_AFTER` at most.
    slow: HashMap<Source, Instant>,
    /// The slots whose part is large.
    large: HashSet<Id>,
    /// When a large part was last sent within a turn. Slow peers are then slow by their own fault,
    /// and need not wait for each other.
    was_fast_at: Option<Instant>,
}

impl<Id: Copy + Eq + Hash, T> Uploads<Id, T> {
    pub(crate) fn new() -> Self {
        Self {
            queue: VecDeque::new(),
            slots: HashMap::new(),
            slow: HashMap::new(),
            large: HashSet::new(),
            was_fast_at: None,
        }
    }

    fn slots_of(&self, source: &Source) -> usize {
        self.slots.values().filter(|(other, _)| other == source).count()
    }

    /// Returns whether a part is being read for `peer` or sent to it.
    pub(crate) fn is_serving(&self, peer: &PeerId) -> bool {
        self.slots.values().any(|(source, _)| source.sender == Sender::Peer(*peer))
    }

    /// Returns whether a request waits for a slot.
    pub(crate) fn has_queued(&self) -> bool {
        !self.queue.is_empty()
    }

    pub(crate) fn has_slot(&self, id: Id) -> bool {
        self.slots.contains_key(&id)
    }

    /// Returns whether another request of `source` may be queued. A peer with a uid may always
    /// queue one.
    pub(crate) fn has_capacity(&self, source: &Source) -> bool {
        let queued = self.queue.iter().filter(|queued| queued.source == *source).count();
        (self.queue.len() < UPLOAD_QUEUE_MAX || (queued == 0 && source.class.has_uid()))
            && queued + self.slots_of(source) < 2 * UPLOADS_PEER_MAX
    }

    pub(crate) fn push(&mut self, queued: Queued<Id, T>) {
        self.queue.push_back(queued);
    }

    /// Assigns a slot to the first request that is within the limits and `ready`.
    pub(crate) fn start_next(
        &mut self,
        ready: impl Fn(&T) -> bool,
        now: Instant,
    ) -> Option<Queued<Id, T>> {
        let is_recent = |since: &Instant| now.saturating_duration_since(*since) < TURN_TIME;
        if self.slots.values().filter(|(_, since)| is_recent(since)).count() >= UPLOADS_MAX {
            return None;
        }

        let is_full = self.slots.len() >= UPLOADS_MAX;
        let public = self.slots.values().filter(|(source, _)| !source.class.has_uid()).count();
        let slow = self.slots.values().filter(|(peer, _)| self.slow.contains_key(peer)).count();
        let is_uplink_fast =
            self.was_fast_at.is_some_and(|at| now.saturating_duration_since(at) < SLOW_FOR);
        let at = self.queue.iter().position(|Queued { source, upload, .. }| {
            let is_held_back = slow >= UPLOADS_SLOW_MAX && self.slow.contains_key(source);
            let may_pass = is_uplink_fast && source.class.has_uid() && self.slots_of(source) == 0;
            (source.class.has_uid() || public < UPLOADS_PUBLIC_MAX)
                && (!is_held_back || may_pass)
                && self.slots_of(source) < if is_full { 1 } else { UPLOADS_PEER_MAX }
                && ready(upload)
        })?;

        let queued = self.queue.remove(at)?;
        self.slots.insert(queued.id, (queued.source, now));
        // Sources take turns, so a request waits for at most one request of each other source.
        self.queue.make_contiguous().sort_by_key(|other| other.source == queued.source);
        Some(queued)
    }

    /// Records the size of the part in a slot.
    pub(crate) fn on_sending(&mut self, id: Id, bytes: usize) {
        if bytes >= LARGE_PART_BYTES {
            self.large.insert(id);
        }
    }

    /// Records that a part was delivered.
    pub(crate) fn on_sent(&mut self, id: Id, now: Instant) {
        let age = self.slots.get(&id).map(|(_, since)| now.saturating_duration_since(*since));
        if self.large.contains(&id) && age.is_some_and(|age| age < TURN_TIME) {
            self.was_fast_at = Some(now);
        }
    }

    /// Forgets a request that was answered or failed.
    pub(crate) fn end(&mut self, id: Id) {
        self.large.remove(&id);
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
        self.large.retain(|id| self.slots.contains_key(id));
        let (late, waiting): (VecDeque<_>, _) =
            self.queue.drain(..).partition(|queued| age(queued.since) >= UPLOAD_QUEUE_TIME);
        self.queue = waiting;
        late.into_iter().map(|queued| queued.upload).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::class::Class;

    type Numbered = Uploads<usize, usize>;

    fn miner() -> Source {
        Source { class: Class::Registered, sender: Sender::Peer(PeerId::random()) }
    }

    fn unregistered() -> Source {
        Source { class: Class::Unregistered, ..miner() }
    }

    fn push(uploads: &mut Numbered, id: usize, source: Source, since: Instant) {
        assert!(uploads.has_capacity(&source));
        uploads.push(Queued { id, source, since, upload: id });
    }

    fn start_all(uploads: &mut Numbered, now: Instant) -> Vec<usize> {
        std::iter::from_fn(|| uploads.start_next(|_| true, now)).map(|queued| queued.id).collect()
    }

    #[test]
    fn peers_take_turns_and_one_peer_gets_two_slots() {
        let now = Instant::now();
        let mut uploads = Numbered::new();
        let greedy = miner();
        (0..4).for_each(|id| push(&mut uploads, id, greedy, now));
        assert!(!uploads.has_capacity(&greedy));
        (4..6).for_each(|id| push(&mut uploads, id, miner(), now));
        assert_eq!(start_all(&mut uploads, now), [0, 4, 5, 1]);
        (6..40).for_each(|id| push(&mut uploads, id, miner(), now));
        assert_eq!(start_all(&mut uploads, now), (6..34).collect::<Vec<_>>());
        uploads.end(0);
        uploads.end(4);
        // The sender of this queued request gives up.
        uploads.end(34);
        assert_eq!(start_all(&mut uploads, now), [2, 35]);
        assert!(uploads.expire(now + UPLOAD_QUEUE_TIME / 2).is_empty());
        assert_eq!(uploads.expire(now + UPLOAD_QUEUE_TIME), [36, 37, 38, 39, 3]);
    }

    #[test]
    fn every_32_slow_readers_delay_a_miner_by_one_turn() {
        for turns in 1..=4 {
            let now = Instant::now();
            let mut uploads = Numbered::new();
            for reader in 0..UPLOADS_MAX * turns as usize {
                let source = miner();
                (0..4).for_each(|part| push(&mut uploads, 4 * reader + part, source, now));
            }
            push(&mut uploads, 9_999, miner(), now);
            let served = (0..10)
                .find(|turn| start_all(&mut uploads, now + TURN_TIME * *turn).contains(&9_999));
            assert_eq!(served, Some(turns));
            assert_eq!(uploads.slots.len(), UPLOADS_MAX * turns as usize + 1);
        }
    }

    #[test]
    fn peers_without_a_uid_share_a_few_slots() {
        let now = Instant::now();
        let mut uploads = Numbered::new();
        (0..40).for_each(|id| push(&mut uploads, id, unregistered(), now));
        assert_eq!(start_all(&mut uploads, now).len(), UPLOADS_PUBLIC_MAX);
        push(&mut uploads, 99, miner(), now);
        assert_eq!(start_all(&mut uploads, now + TURN_TIME), [99]);
    }

    #[test]
    fn slow_partners_share_a_quarter_of_the_slots_for_a_while() {
        let now = Instant::now();
        let mut uploads = Numbered::new();
        let slow: Vec<Source> = (0..UPLOADS_MAX).map(|_| miner()).collect();
        let request_all = |uploads: &mut Numbered, now| {
            slow.iter().enumerate().for_each(|(id, peer)| push(uploads, id, *peer, now));
            start_all(uploads, now).len()
        };
        assert_eq!(request_all(&mut uploads, now), UPLOADS_MAX);
        let later = now + TIMEOUT;
        uploads.expire(later);
        assert_eq!(request_all(&mut uploads, later), UPLOADS_SLOW_MAX);
        push(&mut uploads, 99, miner(), later);
        assert_eq!(start_all(&mut uploads, later), [99]);
        (0..100).for_each(|id| uploads.end(id));
        uploads.expire(later + SLOW_FOR);
        assert_eq!(request_all(&mut uploads, later + SLOW_FOR), UPLOADS_MAX);
    }

    #[test]
    fn slow_partners_do_not_wait_for_each_other_on_a_fast_uplink() {
        let now = Instant::now();
        let mut uploads = Numbered::new();
        let slow: Vec<Source> = (0..=UPLOADS_SLOW_MAX).map(|_| miner()).collect();
        uploads.slow.extend(slow.iter().map(|peer| (*peer, now)));
        slow.iter().enumerate().for_each(|(id, peer)| push(&mut uploads, id, *peer, now));
        for (id, bytes, passed) in [(98, 1_024, vec![]), (99, LARGE_PART_BYTES, vec![8])] {
            push(&mut uploads, id, miner(), now);
            assert!(start_all(&mut uploads, now).contains(&id));
            uploads.on_sending(id, bytes);
            uploads.on_sent(id, now);
            uploads.end(id);
            assert_eq!(start_all(&mut uploads, now), passed);
        }
    }

    #[test]
    fn the_queue_is_bounded() {
        let now = Instant::now();
        let mut uploads = Numbered::new();
        (0..UPLOAD_QUEUE_MAX).for_each(|id| push(&mut uploads, id, miner(), now));
        assert!(!uploads.has_capacity(&unregistered()));
        let late = miner();
        push(&mut uploads, UPLOAD_QUEUE_MAX, late, now);
        assert!(!uploads.has_capacity(&late));
    }
}
