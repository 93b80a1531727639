//! Tracks responses in flight, which the requesting peer may never read.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::{Duration, Instant};

use libp2p::PeerId;
use libp2p::request_response::InboundRequestId;

use crate::gate::Origin;
use crate::request::TIMEOUT;

/// Bytes of answers that others have yet to read, beside those that each peer has to itself.
pub const UNREAD_MAX: usize = 32 * 1024 * 1024;
/// The same of one source: the largest answer, or all parts of blobs that a peer may ask for at once.
pub const UNREAD_SOURCE_MAX: usize = 9 * 1024 * 1024;
/// Bytes that each peer has to itself, whatever others do: what an epoch is closed with. With 160 connections this is
/// 20 MiB.
pub const UNREAD_OWN: usize = 128 * 1024;
/// An answer that took longer was as good as unread. All that one source may hold is read by then over 15 Mbit/s, and
/// the 4 MiB of most large answers over 7.
const SLOW: Duration = Duration::from_secs(5);
/// How long a source that left an answer unread counts as lazy.
const LAZY: Duration = Duration::from_secs(300);
/// Lazy sources remembered; the first to be forgotten makes room.
const LAZY_MAX: usize = 1024;

/// Who shares a part of the room. Keys cost nothing, so it is an address or a relay; on this machine it is each peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Source {
    Origin(Origin),
    Peer(PeerId),
}

/// An answer on its way.
#[derive(Debug)]
struct Answer {
    peer: PeerId,
    source: Source,
    bytes: usize,
    /// Whether it takes of the room that all share.
    shared: bool,
    since: Instant,
}

/// Answers on their way, by the requests that they answer.
#[derive(Debug)]
pub(crate) struct Answers<Id = InboundRequestId> {
    under_way: HashMap<Id, Answer>,
    lazy: HashMap<Source, Instant>,
}

impl<Id: Copy + Eq + Hash> Answers<Id> {
    pub(crate) fn new() -> Self {
        Self { under_way: HashMap::new(), lazy: HashMap::new() }
    }

    fn bytes(&self, which: impl Fn(&Answer) -> bool) -> usize {
        self.under_way.values().filter(|answer| which(answer)).map(|answer| answer.bytes).sum()
    }

    /// Whether `bytes` more are within what `peer` has to itself.
    fn is_own(&self, peer: &PeerId, bytes: usize) -> bool {
        bytes + self.bytes(|answer| answer.peer == *peer && !answer.shared) <= UNREAD_OWN
    }

    /// Whether `bytes` more are within the share of `source`.
    pub(crate) fn has_share(&self, source: &Source, bytes: usize) -> bool {
        bytes + self.bytes(|answer| answer.source == *source && answer.shared) <= UNREAD_SOURCE_MAX
    }

    /// The same, and within what there is for all. Lazy sources have half of that between them, so that the same few do
    /// not keep it from others for longer than one answer takes to fail.
    pub(crate) fn has_shared_capacity(&self, source: &Source, bytes: usize, now: Instant) -> bool {
        let most = if self.is_lazy(source, now) { UNREAD_MAX / 2 } else { UNREAD_MAX };
        self.has_share(source, bytes) && bytes + self.bytes(|answer| answer.shared) <= most
    }

    /// Whether an answer of `bytes` may be sent.
    pub(crate) fn has_capacity(
        &self,
        peer: &PeerId,
        source: &Source,
        bytes: usize,
        now: Instant,
    ) -> bool {
        self.is_own(peer, bytes) || self.has_shared_capacity(source, bytes, now)
    }

    pub(crate) fn insert(
        &mut self,
        id: Id,
        peer: PeerId,
        source: Source,
        bytes: usize,
        now: Instant,
    ) {
        let shared = !self.is_own(&peer, bytes);
        self.under_way.insert(id, Answer { peer, source, bytes, shared, since: now });
    }

    /// Notes the end of an answer, and who kept room from others. A broken connection looks the same: it is no fault, but
    /// others come first. Gives whose share is larger now.
    pub(crate) fn end(&mut self, id: Id, read: bool, now: Instant) -> Option<Source> {
        let answer = self.under_way.remove(&id)?;
        let slow = now.saturating_duration_since(answer.since) >= SLOW;
        if answer.shared && (slow || !read) {
            self.note_lazy(answer.source, now);
        }
        Some(answer.source)
    }

    fn note_lazy(&mut self, source: Source, now: Instant) {
        if self.lazy.len() >= LAZY_MAX
            && let Some(first) = self.lazy.iter().min_by_key(|(_, at)| **at).map(|(s, _)| *s)
        {
            self.lazy.remove(&first);
        }
        self.lazy.insert(source, now);
    }

    /// Ends answers past their time. libp2p dropped them by then, but tells the end of none while a connection does not
    /// close.
    pub(crate) fn expire(&mut self, now: Instant) -> Vec<Source> {
        let expired = |answer: &Answer| now.saturating_duration_since(answer.since) >= TIMEOUT;
        let ids: Vec<Id> =
            self.under_way.iter().filter(|(_, a)| expired(a)).map(|(id, _)| *id).collect();
        ids.into_iter().filter_map(|id| self.end(id, false, now)).collect()
    }

    pub(crate) fn is_lazy(&self, source: &Source, now: Instant) -> bool {
        self.lazy.get(source).is_some_and(|at| now.saturating_duration_since(*at) < LAZY)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE: usize = UNREAD_MAX / 4;

    /// Sends an answer if there is room.
    fn send(
        answers: &mut Answers<u32>,
        id: u32,
        from: (PeerId, Source),
        bytes: usize,
        now: Instant,
    ) -> bool {
        let (peer, source) = from;
        let sent = answers.has_capacity(&peer, &source, bytes, now);
        if sent {
            answers.insert(id, peer, source, bytes, now);
        }
        sent
    }

    /// Another peer at the `host`th address.
    fn at(host: u8) -> (PeerId, Source) {
        (PeerId::random(), Source::Origin(Origin::Ip([198, 51, 100, host].into())))
    }

    #[test]
    fn an_answer_whose_end_is_never_told_gives_its_room_back_when_its_time_is_over() {
        let (now, mut answers) = (Instant::now(), Answers::new());
        assert!((0..4).all(|id| send(&mut answers, id, at(id as u8), LARGE, now)));
        answers.expire(now + TIMEOUT / 2);
        assert!(!send(&mut answers, 9, at(9), LARGE, now + TIMEOUT / 2));
        answers.expire(now + TIMEOUT);
        assert!(send(&mut answers, 9, at(9), LARGE, now + TIMEOUT));
        assert!((0..4).all(|host| answers.is_lazy(&at(host).1, now + TIMEOUT)));
    }

    #[test]
    fn small_answers_go_out_whatever_others_hold() {
        let (now, mut answers) = (Instant::now(), Answers::new());
        assert!((0..4).all(|id| send(&mut answers, id, at(id as u8), LARGE, now)));
        let honest = at(9);
        assert!((10..14).all(|id| send(&mut answers, id, honest, UNREAD_OWN / 4, now)));
        assert!(!send(&mut answers, 14, honest, UNREAD_OWN / 4, now));
        answers.end(10, true, now + TIMEOUT / 2);
        assert!(send(&mut answers, 14, honest, UNREAD_OWN / 4, now));
        assert!(!answers.is_lazy(&honest.1, now), "it kept nothing from others");
    }

    #[test]
    fn keys_of_one_address_share_its_part_and_what_is_known_of_it() {
        let (now, mut answers) = (Instant::now(), Answers::new());
        assert!(send(&mut answers, 0, at(1), LARGE, now));
        assert!(!send(&mut answers, 1, at(1), LARGE, now));
        answers.end(0, false, now);
        assert!(answers.is_lazy(&at(1).1, now) && !answers.is_lazy(&at(1).1, now + LAZY));
    }

    /// A few that read at the last moment keep the room from others once, and then never more than half.
    #[test]
    fn whoever_reads_slowly_leaves_half_to_others() {
        let (mut now, mut answers) = (Instant::now(), Answers::new());
        for round in 0..10 {
            let sent: Vec<u32> =
                (0..4).filter(|id| send(&mut answers, *id, at(*id as u8), LARGE, now)).collect();
            assert_eq!(sent.len(), if round == 0 { 4 } else { 2 });
            let quick = at(9);
            assert_eq!(send(&mut answers, 9, quick, LARGE, now), round > 0);
            answers.end(9, true, now + SLOW / 2);
            assert!(!answers.is_lazy(&quick.1, now));
            now += TIMEOUT - Duration::from_millis(100);
            for id in sent {
                answers.end(id, true, now);
            }
        }
    }

    #[test]
    fn the_lazy_that_are_remembered_are_bounded() {
        let (now, mut answers) = (Instant::now(), Answers::new());
        for id in 0..LAZY_MAX as u32 + 10 {
            let peer = PeerId::random();
            assert!(send(&mut answers, id, (peer, Source::Peer(peer)), LARGE, now));
            answers.end(id, false, now);
        }
        assert_eq!(answers.lazy.len(), LAZY_MAX);
    }
}
