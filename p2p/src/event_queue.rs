//! The bounded queue of events from the service to the node.

use std::collections::VecDeque;

use tokio::sync::mpsc;

use crate::handle::{Event, StopReason};
use crate::metrics;

/// Capacity of the event channel. The queued payloads are bounded by the rate limit in `gossip` and
/// the read budget in `frame` (32 MiB, plus 128 KiB per connection).
pub const EVENTS_MAX: usize = 1024;
/// Channel capacity reserved for events other than gossip and requests.
const EVENTS_RESERVED: usize = 256;
/// Maximum number of events buffered while the channel is full. These exclude gossip and requests.
pub const BACKLOG_MAX: usize = 1024;

/// The event channel to the node, with an overflow buffer.
#[derive(Debug)]
pub(crate) struct EventQueue {
    sender: mpsc::Sender<Event>,
    backlog: VecDeque<Event>,
}

impl EventQueue {
    pub(crate) fn new(sender: mpsc::Sender<Event>) -> Self {
        Self { sender, backlog: VecDeque::new() }
    }

    pub(crate) fn has_backlog(&self) -> bool {
        !self.backlog.is_empty()
    }

    /// Returns whether another gossip or request event may be delivered.
    pub(crate) fn has_capacity(&self) -> bool {
        self.backlog.is_empty() && self.sender.capacity() > EVENTS_RESERVED
    }

    /// Sends an event, or buffers it if the channel is full. If the buffer is full too, drops its
    /// oldest event.
    pub(crate) fn deliver(&mut self, event: Event) {
        if self.backlog.len() >= BACKLOG_MAX {
            self.backlog.pop_front();
            metrics::event_dropped();
        }
        self.backlog.push_back(event);
        self.flush();
    }

    /// Sends the buffered events and then [`Event::Stopped`], as far as they fit in the channel.
    pub(crate) fn finish(&mut self, reason: StopReason) {
        for event in self.backlog.drain(..).chain([Event::Stopped { reason }]) {
            // A node that no longer reads its events sees the channel close.
            if self.sender.try_send(event).is_err() {
                break;
            }
        }
    }

    /// Moves buffered events into the channel until it is full.
    pub(crate) fn flush(&mut self) {
        while let Some(event) = self.backlog.pop_front() {
            match self.sender.try_send(event) {
                Ok(()) => {}
                Err(mpsc::error::TrySendError::Full(event)) => {
                    self.backlog.push_front(event);
                    return;
                }
                Err(mpsc::error::TrySendError::Closed(_)) => return self.backlog.clear(),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::Hotkey;

    use super::*;

    fn event(number: u8) -> Event {
        Event::Connected { peer: Hotkey::new([number; 32]) }
    }

    #[test]
    fn events_stay_ordered_and_have_reserved_capacity() {
        let (sender, mut receiver) = mpsc::channel(EVENTS_MAX);
        let mut event_queue = EventQueue::new(sender);
        let mut passed = 0;
        while event_queue.has_capacity() {
            event_queue.deliver(event(1));
            passed += 1;
        }
        assert_eq!(passed, EVENTS_MAX - EVENTS_RESERVED);
        for _ in 0..EVENTS_RESERVED {
            event_queue.deliver(event(2));
        }
        for _ in 0..BACKLOG_MAX {
            event_queue.deliver(event(3));
        }
        assert_eq!(event_queue.backlog.len(), BACKLOG_MAX);
        event_queue.deliver(event(4));
        assert_eq!(event_queue.backlog.len(), BACKLOG_MAX);
        let mut seen = Vec::new();
        while let Ok(Event::Connected { peer }) = receiver.try_recv() {
            seen.push(peer.as_bytes()[0]);
            event_queue.flush();
        }
        assert_eq!(seen.len(), EVENTS_MAX + BACKLOG_MAX);
        assert!(seen.is_sorted());
        assert_eq!(seen.last(), Some(&4));
    }
}
