//! Decides what the driver does next, so that messages and timers keep their order when it is behind.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use ganglion_consensus::ledger::State;
use ganglion_subnet::Channel;

use super::fair_queue::{FairQueue, Lane};
use super::{Arrived, DriverMessage, MAILBOX};

/// Maximum time that the loop waits for a message before it runs its periodic checks.
const IDLE: Duration = Duration::from_secs(1);
/// The longest that a timer waits for earlier messages from outside the committee, which may be a flood.
const BACKLOG: Duration = Duration::from_millis(25);

#[derive(Debug)]
pub(super) enum Next {
    Message(Option<Lane>, Box<Arrived>),
    Timer,
    Idle,
    Closed,
}

/// Operations, and all gossip and requests from outside the committee, wait in `lanes` until the
/// mailbox has nothing else.
pub(super) struct Inbox<'a> {
    mailbox: &'a Receiver<Arrived>,
    lanes: FairQueue<Arrived>,
    /// The oldest message without a lane.
    urgent: Option<Arrived>,
    /// Since when the next timer has waited for the lanes.
    held_since: Option<Instant>,
}

impl<'a> Inbox<'a> {
    pub(super) const fn new(mailbox: &'a Receiver<Arrived>) -> Self {
        Self { mailbox, lanes: FairQueue::new(), urgent: None, held_since: None }
    }

    /// Waits for a message, or for the timer that is due at `timer`.
    pub(super) fn next(&mut self, timer: Option<Instant>, state: impl Fn() -> Arc<State>) -> Next {
        let wait =
            timer.map_or(IDLE, |due| due.saturating_duration_since(Instant::now()).min(IDLE));
        if self.receive(wait, state) == Err(RecvTimeoutError::Disconnected) {
            return Next::Closed;
        }

        let horizon = self.urgent.as_ref().map_or_else(Instant::now, |urgent| urgent.at);
        if let Some(due) = timer.filter(|due| *due <= horizon) {
            let may_wait = self.held_since.get_or_insert_with(Instant::now).elapsed() < BACKLOG;
            if may_wait && let Some((lane, earlier)) = self.lanes.pop_if(|next| next.at < due) {
                return Next::Message(Some(lane), Box::new(earlier));
            }
            self.held_since = None;
            return Next::Timer;
        }

        self.held_since = None;
        if let Some(urgent) = self.urgent.take() {
            return Next::Message(None, Box::new(urgent));
        }
        let next = self.lanes.pop_if(|_| true);
        next.map_or(Next::Idle, |(lane, arrived)| Next::Message(Some(lane), Box::new(arrived)))
    }

    /// Reads the mailbox up to its first message without a lane. It waits only if nothing is queued.
    fn receive(
        &mut self,
        wait: Duration,
        state: impl Fn() -> Arc<State>,
    ) -> Result<(), RecvTimeoutError> {
        for _ in 0..MAILBOX {
            let arrived = if self.urgent.is_some() {
                break;
            } else if self.lanes.is_empty() {
                self.mailbox.recv_timeout(wait)?
            } else {
                let Ok(arrived) = self.mailbox.try_recv() else { break };
                arrived
            };

            match lane_of(&arrived.message, &state) {
                // The network counts a dropped message as expired, and refuses it if it is a request.
                Some(lane) => drop(self.lanes.push(lane, arrived)),
                None => self.urgent = Some(arrived),
            }
        }
        Ok(())
    }

    pub(super) fn charge(&mut self, lane: Lane, time: Duration) {
        self.lanes.charge(lane, time);
    }
}

fn lane_of(message: &DriverMessage, state: impl Fn() -> Arc<State>) -> Option<Lane> {
    match message {
        // Anyone can make a member forward operations.
        DriverMessage::Gossip { from, channel: Channel::Ops, .. } => {
            Lane::of(from, &state()).or(Some(Lane::Uid(*from)))
        }
        DriverMessage::Gossip { from, .. } | DriverMessage::Request { from, .. } => {
            Lane::of(from, &state())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use ganglion_subnet::Input;

    use super::*;
    use crate::driver::Driver;

    #[test]
    fn an_overdue_timer_fires_between_the_messages_from_before_and_after_its_time() {
        let (driver, mailbox) = Driver::channel();
        driver.input(Input::Started);
        driver.input(Input::Started);
        let due = Instant::now() + Duration::from_nanos(1);
        while Instant::now() < due {}
        driver.stop();

        let mut inbox = Inbox::new(&mailbox);
        let mut next = |timer| inbox.next(timer, || unreachable!("these messages have no lane"));
        for _ in 0..2 {
            assert_matches!(next(Some(due)), Next::Message(_, arrived) if arrived.at < due);
        }
        assert_matches!(next(Some(due)), Next::Timer);
        assert_matches!(next(None), Next::Message(_, arrived) if arrived.at >= due);
    }
}
