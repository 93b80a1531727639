//! The event queue, ordered by time and then by insertion.

use std::cmp::{Ordering, Reverse};
use std::collections::{BinaryHeap, VecDeque};

#[derive(Debug)]
struct Entry<T> {
    /// The due time, then the insertion number, which breaks ties.
    order: (u64, u64),
    event: T,
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.order == other.order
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
        self.order.cmp(&other.order)
    }
}

/// The queue of scheduled events. Times are milliseconds.
#[derive(Debug)]
pub(crate) struct EventQueue<T> {
    heap: BinaryHeap<Reverse<Entry<T>>>,
    /// Events with the usual delay. They are inserted in order, so they need no heap.
    fifo: VecDeque<Entry<T>>,
    usual_delay: u64,
    inserted: u64,
}

impl<T> EventQueue<T> {
    /// Creates an empty queue that is fastest for events whose delay is `usual_delay`.
    pub(crate) const fn new(usual_delay: u64) -> Self {
        Self { heap: BinaryHeap::new(), fifo: VecDeque::new(), usual_delay, inserted: 0 }
    }

    /// Schedules an event at `now + after`. `now` must never decrease between calls.
    pub(crate) fn push(&mut self, now: u64, after: u64, event: T) {
        let entry = Entry { order: (now + after, self.inserted), event };
        self.inserted += 1;
        if after == self.usual_delay {
            self.fifo.push_back(entry);
        } else {
            self.heap.push(Reverse(entry));
        }
    }

    fn first(&self) -> Option<&Entry<T>> {
        self.heap.peek().map(|Reverse(entry)| entry).into_iter().chain(self.fifo.front()).min()
    }

    /// Returns the due time of the next event.
    pub(crate) fn due(&self) -> Option<u64> {
        self.first().map(|entry| entry.order.0)
    }

    pub(crate) fn pop(&mut self) -> Option<T> {
        let entry = if self.first() == self.fifo.front() {
            self.fifo.pop_front()?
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
    fn orders_events_by_time_then_insertion() {
        let mut queue = EventQueue::new(10);
        for (now, after, event) in
            [(0, 11, 'c'), (0, 10, 'b'), (1, 10, 'd'), (2, 9, 'e'), (2, 0, 'a')]
        {
            queue.push(now, after, event);
        }
        let popped: Vec<_> = std::iter::from_fn(|| queue.due().zip(queue.pop())).collect();
        assert_eq!(popped, [(2, 'a'), (10, 'b'), (11, 'c'), (11, 'd'), (11, 'e')]);
    }
}
