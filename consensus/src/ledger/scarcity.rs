//! The price of the last uids under `rules = 3` (`docs/spec/operations.md`, "Scarcity").
//!
//! Immune uids are never pruned, so a flood of registrations could close the subnet. The price
//! therefore rises as the available uids run out. It depends on the state alone: a flooder cannot
//! reset it by leaving and returning, and must pay again in every immunity period.

use ganglion_types::extensions::Rules;
use ganglion_types::{Rao, Uid, inject};

use super::state::State;

/// The price rises once less than this part of all uids is vacant or idle.
const RESERVE_DIVISOR: u16 = 8;
/// The scarcity of a subnet in which no registration can succeed.
const FULL: u128 = 1 << 16;
/// The factor on `min_difficulty` at full scarcity.
const WORK_FACTOR: u128 = 1 << 14;
/// At full scarcity, a registration burns the supply divided by this number.
const BURN_DIVISOR: u128 = 256;

impl State {
    /// How few registrations can still succeed, from 0 to [`FULL`].
    fn scarcity(&self) -> u128 {
        if self.rules() < Rules::V3 || self.follows() {
            return 0;
        }
        inject!(Bug::ScarcityIgnored, return 0);

        let rules = self.hyperparameters();
        let uids = (0..rules.max_allowed_uids).map(Uid::new);
        let vacant = uids.filter(|uid| {
            self.participant(*uid).is_none() && Some(*uid) != rules.extensions.burn_uid()
        });
        let candidates = self.pruning_candidates();
        let free = vacant.count().saturating_add(candidates.idle());

        let reserve = usize::from((rules.max_allowed_uids / RESERVE_DIVISOR).max(1));
        let of_free = part(reserve.saturating_sub(free), reserve);
        match candidates.weakest() {
            Some(_) => of_free.min(part(candidates.newcomers, self.turnover())),
            None => of_free,
        }
    }

    /// Whether the next registration costs more than the minimum because few uids are left.
    pub(super) fn is_scarce(&self) -> bool {
        self.scarcity() > 0
    }

    /// Raises the difficulty and the burn price to the floors that the scarcity sets.
    pub(super) fn price_scarcity(&mut self) {
        (self.chain.difficulty, self.chain.burn_price) = self.scarce_prices();
    }

    /// The difficulty and the burn price, or the floors that the scarcity sets if those are higher.
    pub(super) fn scarce_prices(&self) -> (u64, Rao) {
        let scarcity = self.scarcity();
        if scarcity == 0 {
            return (self.chain.difficulty, self.chain.burn_price);
        }

        let rules = self.hyperparameters();
        let work = scale(u128::from(rules.min_difficulty).saturating_mul(WORK_FACTOR), scarcity);
        let burn = Rao::new(scale(self.supply() / BURN_DIVISOR, scarcity));
        (
            self.chain.difficulty.max(work).min(rules.max_difficulty),
            self.chain.burn_price.max(burn).min(rules.max_burn),
        )
    }
}

/// Scales the price `top`, which applies at full scarcity, by the square of `scarcity`.
fn scale(top: u128, scarcity: u128) -> u64 {
    let scaled = top.saturating_mul(scarcity.saturating_pow(2)) / (FULL * FULL);
    u64::try_from(scaled).unwrap_or(u64::MAX)
}

/// `count / whole` as a part of [`FULL`], at most all of it.
fn part(count: usize, whole: usize) -> u128 {
    let [count, whole] = [count.min(whole), whole].map(|n| u128::try_from(n).unwrap_or(0));
    count.saturating_mul(FULL).checked_div(whole).unwrap_or(FULL)
}
