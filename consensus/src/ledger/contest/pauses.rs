//! The pause after a lost heat (`docs/spec/competitions.md`, "Heats").
//!
//! Entries that wait or play are never pruned, and submissions are executed before registrations.
//! Without a pause, a flood of entries could therefore hold every uid for ever.

use ganglion_types::{Epoch, Uid};

use super::super::state::State;

/// The shortest pause, which leaves a newcomer time for its proof of work if `hold` is short.
const PAUSE_EPOCHS_MIN: u16 = 8;

impl State {
    /// The first epoch in which `uid` may submit again, if that is not the next one.
    #[must_use]
    pub fn paused_until(&self, uid: Uid) -> Option<Epoch> {
        self.lead.pauses.get(&uid).copied()
    }

    pub(super) fn pause(&mut self, uid: Uid) {
        let hold = self.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold);
        let until = self.next_epoch().get().saturating_add(hold.max(PAUSE_EPOCHS_MIN).into());
        self.lead.pauses.insert(uid, Epoch::new(until));
    }

    /// Runs at the end of an epoch, and drops the pauses that end with it.
    pub(super) fn end_pauses(&mut self) {
        let next = self.next_epoch().next();
        self.lead.pauses.retain(|_, until| *until > next);
    }
}
