//! Executes registrations by burn (among the account operations) and by proof of work (after all
//! operations), and updates the burn price and the difficulty.

use std::collections::BTreeMap;

use ganglion_types::{Digest, ItemId, Rao, Uid, inject};

use super::super::admission::Registration;
use super::super::receipt::{Failure, Outcome};
use super::super::state::{Newcomer, Participant};
use super::Execution;

/// The factor on a price or difficulty per registration, in percent. Three about undo a halving.
const RAISE_PERCENT: u128 = 126;

/// The difficulty of the next epoch: the current one halved, then raised by 26 % (rounded up) for
/// each proof-of-work registration. It always stays between `min` and `max`.
#[must_use]
pub fn next_difficulty(difficulty: u64, registrations: u32, min: u64, max: u64) -> u64 {
    let rest = (difficulty >> 1).max(min);
    let raised = (0..registrations).fold(rest, |difficulty, _| raise(difficulty).min(max));
    raised.min(max)
}

/// The burn price after one more registration by burn: 26 % more, rounded up, at most `max`.
#[must_use]
pub fn raised_burn_price(price: Rao, max: Rao) -> Rao {
    Rao::new(raise(price.get())).min(max)
}

fn raise(price: u64) -> u64 {
    let raised = u128::from(price).saturating_mul(RAISE_PERCENT).div_ceil(100);
    u64::try_from(raised).unwrap_or(u64::MAX)
}

impl Execution {
    /// Registers a participant by burning the current price, then raises the price for the next
    /// one.
    pub(super) fn burn_register(
        &mut self,
        newcomer: &Newcomer,
        max_price: Rao,
    ) -> Result<(), Failure> {
        self.check_capacity(newcomer)?;
        let (_, price) = self.prices();
        if price > max_price {
            return Err(Failure::Price { price, max: max_price });
        }

        self.pay(&newcomer.coldkey, price)?;
        self.assign_uid(newcomer)?;

        let max = self.state.hyperparameters().max_burn;
        let chain = &mut self.state.chain;
        chain.burn_price = raised_burn_price(price, max);
        inject!(Bug::BurnUncounted, return Ok(()));
        chain.burned = Rao::new(chain.burned.get().saturating_add(price.get()));
        Ok(())
    }

    /// Executes the proof-of-work registrations, lowest digest first, then sets the difficulty and
    /// the burn price of the next epoch.
    pub(super) fn register(&mut self, registrations: &BTreeMap<(Digest, ItemId), Registration>) {
        for ((_, id), registration) in registrations {
            let newcomer = registration.newcomer();
            let checked =
                self.check_capacity(&newcomer).and_then(|()| self.check_work(registration));
            let outcome = match checked.and_then(|()| self.assign_uid(&newcomer)) {
                Ok(()) => {
                    self.pow_registrations = self.pow_registrations.saturating_add(1);
                    Outcome::Applied
                }
                Err(failure) => Outcome::Failed(failure),
            };
            self.receipts.insert(*id, outcome);
        }

        let rules = *self.state.hyperparameters();
        let chain = &mut self.state.chain;
        chain.registrations = u32::from(self.registered);
        let min = rules.min_difficulty;
        let max = rules.max_difficulty;
        chain.difficulty = next_difficulty(chain.difficulty, self.pow_registrations, min, max);
        let rest = Rao::new(chain.burn_price.get() >> 1);
        chain.burn_price = rest.max(rules.min_burn).min(rules.max_burn);
    }

    fn check_capacity(&self, newcomer: &Newcomer) -> Result<(), Failure> {
        self.check_new_hotkey(&newcomer.hotkey)?;
        let rules = self.state.hyperparameters();
        if self.registered >= rules.max_registrations_per_epoch {
            return Err(Failure::EpochLimit { max: rules.max_registrations_per_epoch });
        }
        if self.state.is_full() {
            return Err(Failure::Full { max: rules.max_allowed_uids });
        }
        Ok(())
    }

    /// The difficulty and the burn price. Earlier registrations of this epoch may have made uids
    /// scarcer.
    fn prices(&self) -> (u64, Rao) {
        if self.registered > 0 {
            self.state.scarce_prices()
        } else {
            (self.state.chain.difficulty, self.state.chain.burn_price)
        }
    }

    fn check_work(&self, registration: &Registration) -> Result<(), Failure> {
        let (difficulty, _) = self.prices();
        let challenge = registration.challenge(self.state.subnet());
        // Admission has checked the work against the difficulty at the start of the epoch.
        if difficulty > self.state.chain.difficulty
            && !challenge.is_solved_by(registration.pow_nonce, difficulty)
        {
            return Err(Failure::EpochLimit { max: self.registered });
        }
        Ok(())
    }

    fn assign_uid(&mut self, newcomer: &Newcomer) -> Result<(), Failure> {
        let opening = self.account_opening(&newcomer.coldkey)?;
        let uid = self.free_uid()?;
        // The price of the registration stands in for the account's fee.
        self.count_opening(opening);
        self.state.open_account(newcomer.coldkey);
        self.state.insert_participant(uid, Participant::newcomer(newcomer, self.epoch));
        self.registered = self.registered.saturating_add(1);
        Ok(())
    }

    /// A vacant uid, after pruning one if there is none.
    fn free_uid(&mut self) -> Result<Uid, Failure> {
        let full = Failure::Full { max: self.state.hyperparameters().max_allowed_uids };
        if let Some(uid) = self.state.vacancy() {
            return Ok(uid);
        }
        let pruned = self.state.prunable().ok_or(full)?;
        self.state.vacate(pruned, self.epoch);
        self.state.vacancy().ok_or(full)
    }
}
