//! The weight of each miner in coverage.

use std::collections::BTreeMap;

use ganglion_types::{Role, Uid, inject};

use super::super::state::State;
use super::total;

/// Each miner's weight in coverage: its last payment (its incentive with `[payout]`), or 1 if no
/// miner was paid.
pub(super) struct Importance {
    pub(super) by_miner: BTreeMap<Uid, u64>,
    pub(super) total: u128,
}

impl Importance {
    pub(super) fn of(state: &State) -> Self {
        let miners =
            state.participants().filter(|(_, participant)| participant.role == Role::Miner);
        let mut by_miner: BTreeMap<Uid, u64> =
            miners.map(|(uid, _)| (uid, state.merit(uid))).collect();
        if by_miner.values().all(|merit| *merit == 0) {
            for importance in by_miner.values_mut() {
                *importance = 1;
            }
        }
        Self { total: total(by_miner.values().copied()), by_miner }
    }

    /// Removes `miners`. If none of the others was paid, they all count the same.
    pub(super) fn leave_out(&mut self, miners: impl Iterator<Item = Uid>) {
        for miner in miners {
            self.by_miner.remove(&miner);
        }
        if self.by_miner.values().all(|importance| *importance == 0) {
            for importance in self.by_miner.values_mut() {
                *importance = 1;
            }
        }
        self.total = total(self.by_miner.values().copied());
    }

    /// For each miner in order of uid, the part of its importance that a validator's `weights` do
    /// not claim. Yuma pays the validator nothing for that part, so the validator need not cover
    /// it.
    pub(super) fn unclaimed(&self, weights: &[(u16, u16)]) -> Vec<u64> {
        inject!(Bug::ClaimedMinerExcused, weights = &[]);
        let all = total(weights.iter().map(|(_, weight)| (*weight).into()));
        let unclaimed = self.by_miner.iter().map(|(miner, importance)| {
            let at = weights.binary_search_by_key(&miner.get(), |(uid, _)| *uid).ok();
            let weight = at.and_then(|at| weights.get(at)).map_or(0, |(_, weight)| *weight);
            let claimed = self.total.saturating_mul(weight.into()).checked_div(all).unwrap_or(0);
            importance.saturating_sub(claimed.try_into().unwrap_or(u64::MAX))
        });
        unclaimed.collect()
    }
}
