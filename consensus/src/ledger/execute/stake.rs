//! Staking and delegation operations. The amounts move at the end of an epoch.

use ganglion_types::{Coldkey, Epoch, Hotkey, Rao, Role, Uid, inject};

use super::super::receipt::{Failure, Refusal};
use super::super::stake::{add, sum};
use super::super::state::Participant;
use super::Execution;
use super::opening::{Opening, after_fee, with_fee};

/// The maximum number of delegators per uid, including those whose stake is still entering.
pub const DELEGATORS_MAX: usize = 1_024;
/// The minimum number of epochs between two raises of a take: Bittensor's 216,000 blocks, at 360
/// blocks per epoch.
pub const TAKE_RAISE_EPOCHS: u64 = 600;

impl Execution {
    pub(super) fn stake(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let uid = self.owned_uid(by, hotkey)?;
        self.check_admitted(uid, hotkey)?;
        let opening = self.position_opening(*hotkey, *by)?;
        let least = with_fee(Rao::new(1), opening);
        if opening.is_some() && amount < least {
            return Err(Failure::SmallDelegation { least });
        }
        self.queue_entering(by, hotkey, amount, opening)
    }

    pub(super) fn unstake(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let uid = self.owned_uid(by, hotkey)?;
        self.queue_leaving(uid, by, hotkey, amount)
    }

    pub(super) fn delegate(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let uid = self.delegation_target(by, hotkey)?;
        let admission = self.check_admitted(uid, hotkey);
        inject!(Bug::DelegationUnadmitted, admission = self.check_validator(uid, hotkey));
        admission?;

        // Check the balance now, so that a delegation that cannot be paid evicts nobody.
        self.balance_after_paying(by, amount)?;

        let waiting = self.state.entering().get(&(*hotkey, *by)).copied().unwrap_or_default();
        let held = self.state.staked_by(uid, by).get().saturating_add(waiting.get());
        let opening = self.position_opening(*hotkey, *by)?;
        let least = with_fee(self.state.hyperparameters().min_balance, opening);
        if held.saturating_add(amount.get()) < least.get() {
            return Err(Failure::SmallDelegation { least });
        }

        if held == 0 {
            self.evict_smallest_delegator(uid, hotkey, after_fee(amount, opening))?;
        }
        self.queue_entering(by, hotkey, amount, opening)
    }

    /// If a uid has the maximum number of delegators, evicts the smallest in favour of a larger
    /// one.
    ///
    /// Without eviction, an attacker could block the uid with many minimal delegations. Evicted
    /// stake leaves immediately, so it is limited to the epoch's churn capacity. Otherwise an
    /// attacker that outbids all delegators could drain a member's stake at once.
    fn evict_smallest_delegator(
        &mut self,
        uid: Uid,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let delegators = self.state.delegators(uid);
        if delegators.len() < DELEGATORS_MAX {
            return Ok(());
        }

        let least = delegators.into_iter().map(|(coldkey, held)| (held, coldkey)).min();
        let least = least.filter(|(held, _)| *held < amount && !self.is_last_stake(uid, *held));
        let full = Failure::Delegators { hotkey: *hotkey };
        let (_, coldkey) = least.ok_or(full)?;

        let displaced = sum([self.displaced, self.state.staked_by(uid, &coldkey)].into_iter());
        if displaced > self.state.churn_capacity() {
            return Err(full);
        }

        self.displaced = displaced;
        self.state.evict_delegator(uid, coldkey, self.epoch);
        Ok(())
    }

    /// Queues part of a delegation to leave, or all of it if less than `min_balance` would remain.
    pub(super) fn undelegate(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let uid = self.delegation_target(by, hotkey)?;
        let held = self.state.staying(uid, by);
        let rest = held.checked_sub(amount);
        let rest = rest.ok_or(Failure::Stake { needed: amount, held })?;
        let small = rest < self.state.hyperparameters().min_balance;
        self.queue_leaving(uid, by, hotkey, if small { held } else { amount })
    }

    pub(super) fn set_take(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        take: u16,
    ) -> Result<(), Failure> {
        let uid = self.owned_uid(by, hotkey)?;
        let epoch = self.epoch;
        let missing = Failure::NotRegistered { hotkey: *hotkey };
        let participant = self.state.participant_mut(uid).ok_or(missing)?;

        if take > participant.take {
            let again = participant.take_raised_at.get().saturating_add(TAKE_RAISE_EPOCHS);
            if participant.take_raised_at != Epoch::GENESIS && epoch.get() < again {
                return Err(Failure::TakeRaise { again: Epoch::new(again) });
            }
            participant.take_raised_at = epoch;
        }
        participant.take = take;
        Ok(())
    }

    /// Moves `amount` from the balance of `by` to the queue of entering stake.
    fn queue_entering(
        &mut self,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
        opening: Option<Opening>,
    ) -> Result<(), Failure> {
        self.pay(by, amount)?;
        let amount = self.charge_opening(amount, opening);
        add(&mut self.state.entering, (*hotkey, *by), amount);
        Ok(())
    }

    /// Queues `amount` to leave stake. It starts to unbond when the churn limit allows.
    fn queue_leaving(
        &mut self,
        uid: Uid,
        by: &Coldkey,
        hotkey: &Hotkey,
        amount: Rao,
    ) -> Result<(), Failure> {
        let held = self.state.staying(uid, by);
        if held < amount {
            return Err(Failure::Stake { needed: amount, held });
        }
        if self.is_last_stake(uid, amount) {
            return Err(Failure::LastMember { hotkey: *hotkey });
        }
        add(&mut self.state.leaving, (uid, *by), amount);
        Ok(())
    }

    /// Whether `uid` is a committee member, and no member would have stake once `amount` of its
    /// stake and all queued amounts have left.
    fn is_last_stake(&self, uid: Uid, amount: Rao) -> bool {
        if !self.state.participant(uid).is_some_and(Participant::is_member) {
            return false;
        }
        let mut members =
            self.state.participants().filter(|(_, participant)| participant.is_member());
        members.all(|(other, member)| {
            let leaves = self.state.leaving_of(other).get();
            let leaves = if other == uid { leaves.saturating_add(amount.get()) } else { leaves };
            member.stake.get() <= leaves
        })
    }

    fn check_admitted(&self, uid: Uid, hotkey: &Hotkey) -> Result<(), Failure> {
        self.check_validator(uid, hotkey)?;
        let refused = Failure::Extension(Refusal::NotAdmitted);
        if self.state.is_admitted(uid) { Ok(()) } else { Err(refused) }
    }

    pub(super) fn check_validator(&self, uid: Uid, hotkey: &Hotkey) -> Result<(), Failure> {
        match self.state.participant(uid) {
            Some(participant) if participant.role == Role::Validator => Ok(()),
            _ => Err(Failure::NotValidator { hotkey: *hotkey }),
        }
    }

    /// Returns the uid of `hotkey`, or fails unless it is registered and owned by a coldkey other
    /// than `by`.
    fn delegation_target(&self, by: &Coldkey, hotkey: &Hotkey) -> Result<Uid, Failure> {
        match self.owned_uid(by, hotkey) {
            Ok(_) => Err(Failure::Own { hotkey: *hotkey }),
            Err(Failure::NotOwned { .. }) => {
                self.state.uid_of(hotkey).ok_or(Failure::NotRegistered { hotkey: *hotkey })
            }
            Err(failure) => Err(failure),
        }
    }
}
