//! The operations and the end-of-epoch step of `[committee]` and `[rewards]`.

use std::collections::BTreeMap;

use ganglion_types::{Coldkey, Hotkey, ItemId, Rao, inject};

use super::super::receipt::{Failure, Outcome};
use super::Execution;

impl Execution {
    pub(super) fn apply_heartbeats(&mut self, heartbeats: &BTreeMap<ItemId, Hotkey>) {
        for (id, hotkey) in heartbeats {
            let gone = Outcome::Failed(Failure::NotRegistered { hotkey: *hotkey });
            let outcome = if self.state.record_heartbeat(hotkey) { Outcome::Applied } else { gone };
            self.receipts.insert(*id, outcome);
        }
    }

    pub(super) fn admit(&mut self, by: &Coldkey, hotkey: &Hotkey) -> Result<(), Failure> {
        let uid = self.state.uid_of(hotkey).ok_or(Failure::NotRegistered { hotkey: *hotkey })?;
        self.check_validator(uid, hotkey)?;
        self.state.approve_admission(*by, uid).map_err(Failure::Extension)
    }

    pub(super) fn restake(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        on: bool,
    ) -> Result<(), Failure> {
        let uid = self.owned_uid(by, hotkey)?;
        if on {
            self.check_validator(uid, hotkey)?;
        }
        self.state.change_seat(uid, |seat| {
            inject!(Bug::RestakeSticks, on = on || seat.restakes);
            seat.restakes = on;
        });
        Ok(())
    }

    /// Halves the `emission` parameter if a halving is due. Changing the parameter itself means
    /// that every reader sees the emission in force.
    pub(super) fn halve_emission(&mut self) {
        let rules = &mut self.state.parameters.hyperparameters;
        let period = rules.extensions.rewards.halving_epochs.into();
        let age = self.state.manifest.age_at(self.epoch);
        inject!(Bug::HalvingLate, age = age.saturating_sub(1));
        // `checked_rem` returns `None` for a period of 0, which disables halving.
        let is_due = age.checked_rem(period) == Some(0);
        inject!(Bug::HalvingRepeated, is_due = is_due || (1..age).contains(&period));
        if is_due {
            rules.emission = Rao::new(rules.emission.get() / 2);
        }
    }
}
