//! The operations and the end-of-epoch step of `[committee]` and `[rewards]`.

use std::collections::BTreeMap;

use ganglion_types::injected::{self, RuleBug};
use ganglion_types::{Coldkey, Hotkey, ItemId, Rao};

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
            seat.restakes = on || (seat.restakes && injected::has(RuleBug::RestakeSticks))
        });
        Ok(())
    }

    /// Halves the `emission` parameter if a halving is due. Changing the parameter itself means
    /// that every reader sees the emission in force.
    pub(super) fn halve_emission(&mut self) {
        let rules = &mut self.state.parameters.hyperparameters;
        let period = rules.extensions.rewards.halving_epochs.into();
        let age = self.state.manifest.age_at(self.epoch);
        let age = age.saturating_sub(injected::has(RuleBug::HalvingLate).into());
        let repeats = injected::has(RuleBug::HalvingRepeated) && (1..age).contains(&period);
        if age.checked_rem(period) == Some(0) || repeats {
            rules.emission = Rao::new(rules.emission.get() / 2);
        }
    }
}
