//! Divides the driver's time among the peers outside the committee, so that a flood delays mostly
//! its sender.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_types::Hotkey;

/// Maximum number of waiting messages, which is more than the network passes on at a time.
const MESSAGES_MAX: usize = 4_096;

/// The peers that share a queue, and the time for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// One peer with a uid.
    Uid(Hotkey),
    /// All other peers, since keys are free.
    Unregistered,
}

impl Lane {
    /// Returns the lane of a peer, or `None` for a committee member.
    pub(crate) fn of(peer: &Hotkey, state: &State) -> Option<Self> {
        match state.uid_of(peer).and_then(|uid| state.participant(uid)) {
            Some(participant) if participant.is_member() => None,
            Some(_) => Some(Self::Uid(*peer)),
            None => Some(Self::Unregistered),
        }
    }
}

/// Waiting messages. The lane that has used the least time goes first.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    lanes: BTreeMap<Lane, (Duration, VecDeque<T>)>,
    /// The time that the lane served last had used. A lane cannot save up time while it is idle.
    floor: Duration,
    len: usize,
}

impl<T> FairQueue<T> {
    pub(crate) const fn new() -> Self {
        Self { lanes: BTreeMap::new(), floor: Duration::ZERO, len: 0 }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Adds a message. If the queue is full, returns the newest message of the longest lane.
    pub(crate) fn push(&mut self, lane: Lane, message: T) -> Option<T> {
        let (used, messages) = self.lanes.entry(lane).or_default();
        *used = self.floor.max(*used);
        messages.push_back(message);
        if self.len < MESSAGES_MAX {
            self.len += 1;
            return None;
        }
        let lanes = self.lanes.values_mut().map(|(_, messages)| messages);
        lanes.max_by_key(|messages| messages.len())?.pop_back()
    }

    /// Takes the next message of the lanes whose first one `is_due`. The caller then
    /// [charges](Self::charge) its lane.
    pub(crate) fn pop_if(&mut self, is_due: impl Fn(&T) -> bool) -> Option<(Lane, T)> {
        let lanes = self.lanes.iter_mut();
        let waiting = lanes.filter(|(_, (_, messages))| messages.front().is_some_and(&is_due));
        let (lane, (used, messages)) = waiting.min_by_key(|(_, (used, _))| *used)?;
        self.floor = *used;
        self.len -= 1;
        Some((*lane, messages.pop_front()?))
    }

    pub(crate) fn charge(&mut self, lane: Lane, time: Duration) {
        if self.is_empty() {
            *self = Self::new();
        } else if let Some((used, _)) = self.lanes.get_mut(&lane) {
            *used += time;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HONEST: Lane = Lane::Uid(Hotkey::new([9; 32]));
    const FLOODERS: [Lane; 2] = [Lane::Uid(Hotkey::new([1; 32])), Lane::Unregistered];

    /// Returns a full queue. A message is the milliseconds that it takes.
    fn flooded() -> FairQueue<u64> {
        let mut queue = FairQueue::new();
        for lane in FLOODERS.into_iter().cycle().take(MESSAGES_MAX) {
            assert_eq!(queue.push(lane, 50), None);
        }
        queue
    }

    fn serve(queue: &mut FairQueue<u64>) -> Lane {
        let (lane, millis) = queue.pop_if(|_| true).unwrap();
        queue.charge(lane, Duration::from_millis(millis));
        lane
    }

    #[test]
    fn cheap_messages_wait_for_one_message_of_each_flooder() {
        let mut queue = flooded();
        for _ in 0..101 {
            serve(&mut queue);
        }
        for _ in 0..20 {
            queue.push(HONEST, 1);
        }
        let served: Vec<Lane> = (0..20 + FLOODERS.len()).map(|_| serve(&mut queue)).collect();
        assert_eq!(served.iter().filter(|lane| **lane == HONEST).count(), 20);
    }

    #[test]
    fn a_full_queue_drops_from_the_longest_lane() {
        let mut queue = flooded();
        assert_eq!(queue.push(HONEST, 1), Some(50));
        let served: Vec<Lane> = (0..MESSAGES_MAX).map(|_| serve(&mut queue)).collect();
        assert!(served.contains(&HONEST));
        assert!(queue.is_empty() && queue.lanes.is_empty());
    }
}
