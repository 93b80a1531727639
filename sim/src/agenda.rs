//! The event queue, ordered by time and then by insertion.

use std::cmp::{Ordering, Reverse};
use std::collections::{BinaryHeap, VecDeque};

#[derive(Debug)]
struct Entry<T> {
    /// The due time, then the insertion number, which breaks ties.
    place: (u64, u64),
    event: T,
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.place == other.place
    }
}

impl<T> Eq for Entry<T> {}

impl<T> PartialOrd for Entry<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Entry<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.place.cmp(&other.place)
    }
}

/// The queue of scheduled events. Times are milliseconds.
#[derive(Debug)]
pub(crate) struct Agenda<T> {
    heap: BinaryHeap<Reverse<Entry<T>>>,
    /// Events with the usual delay. They are inserted in order, so they need no heap.
    line: VecDeque<Entry<T>>,
    usual: u64,
    planned: u64,
}

impl<T> Agenda<T> {
    /// Creates an empty queue that is fastest for events whose delay is `usual`.
    pub(crate) const fn new(usual: u64) -> Self {
        Self { heap: BinaryHeap::new(), line: VecDeque::new(), usual, planned: 0 }
    }

    /// Schedules an event at `now + after`. `now` must never decrease between calls.
    pub(crate) fn push(&mut self, now: u64, after: u64, event: T) {
        let entry = Entry { place: (now + after, self.planned), event };
        self.planned += 1;
        if after == self.usual {
            self.line.push_back(entry);
        } else {
            self.heap.push(Reverse(entry));
        }
    }

    fn first(&self) -> Option<&Entry<T>> {
        self.heap.peek().map(|Reverse(entry)| entry).into_iter().chain(self.line.front()).min()
    }

    /// Returns the due time of the next event.
    pub(crate) fn due(&self) -> Option<u64> {
        self.first().map(|entry| entry.place.0)
    }

    pub(crate) fn pop(&mut self) -> Option<T> {
        let entry = if self.first() == self.line.front() {
            self.line.pop_front()?
        } else {
            self.heap.pop()?.0
        };
        Some(entry.event)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_come_by_time_and_then_as_they_were_planned() {
        let mut agenda = Agenda::new(10);
        for (now, after, event) in
            [(0, 11, 'c'), (0, 10, 'b'), (1, 10, 'd'), (2, 9, 'e'), (2, 0, 'a')]
        {
            agenda.push(now, after, event);
        }
        let came: Vec<_> = std::iter::from_fn(|| agenda.due().zip(agenda.pop())).collect();
        assert_eq!(came, [(2, 'a'), (10, 'b'), (11, 'c'), (11, 'd'), (11, 'e')]);
    }
}
