//! Admissibility of weight vectors and weight commits.

use ganglion_types::{Epoch, Hotkey, Hyperparameters, Role, Uid, WeightCommit, Weights, seed};

use super::super::state::{Participant, State};
use super::super::support::is_withdrawal;
use super::Inadmissible;

pub(super) fn admit_weights(state: &State, weights: &Weights) -> Result<(), Inadmissible> {
    let signer =
        admit_weights_or_commit(state, false, weights.epoch, weights.mechid, &weights.signer)?;
    if !is_withdrawal(state, &weights.entries) {
        RowRules::for_plain_weights(state, signer.0).admit(&weights.entries)?;
    }
    let (_, signer) = signer;
    if !seed::leads_to(&weights.task_preimage, weights.epoch, &signer.seed, signer.seed_epoch) {
        return Err(wrong_preimage(signer.seed_epoch, weights.epoch));
    }
    Ok(())
}

pub(super) fn admit_commit(state: &State, commit: &WeightCommit) -> Result<(), Inadmissible> {
    admit_weights_or_commit(state, true, commit.epoch, commit.mechid, &commit.signer).map(|_| ())
}

pub(super) fn wrong_preimage(shown: Epoch, epoch: Epoch) -> Inadmissible {
    Inadmissible::Preimage { epoch, shown, steps: epoch.get().abs_diff(shown.get()) }
}

/// Checks the rules shared by weight vectors and commits: mode, epoch, mechanism, signer and rate
/// limit. `is_commit` is true for a commit.
fn admit_weights_or_commit<'a>(
    state: &'a State,
    is_commit: bool,
    epoch: Epoch,
    mechid: u16,
    hotkey: &Hotkey,
) -> Result<(Uid, &'a Participant), Inadmissible> {
    let rules = state.hyperparameters();
    let hidden = rules.commit_reveal_weights_enabled;
    let expected = state.next_epoch();
    if is_commit != hidden {
        return Err(Inadmissible::WeightsMode { hidden });
    }
    if epoch != expected {
        return Err(Inadmissible::Epoch { epoch, expected });
    }
    if mechid != 0 {
        return Err(Inadmissible::Mechanism { mechid });
    }

    let missing = Inadmissible::NotRegistered { hotkey: *hotkey };
    let uid = state.uid_of(hotkey).ok_or(missing.clone())?;
    let signer = state.participant(uid).ok_or(missing)?;
    admit_signer(state, uid, signer)?;

    let last = state.last_statement(uid);
    let wait = rules.weights_rate_limit;
    // The rate limit does not apply to a genesis validator that has never set weights.
    if last != Epoch::GENESIS && epoch.get().saturating_sub(last.get()) < wait {
        return Err(Inadmissible::RateLimit { uid, last, wait });
    }
    Ok((uid, signer))
}

fn admit_signer(state: &State, uid: Uid, signer: &Participant) -> Result<(), Inadmissible> {
    let rules = state.hyperparameters();
    if signer.role != Role::Validator {
        return Err(Inadmissible::NotValidator { uid });
    }
    if !signer.permit {
        return Err(Inadmissible::NoPermit { uid, seats: rules.max_validators });
    }
    let stake = signer.stake;
    let threshold = rules.stake_threshold;
    if stake < threshold {
        return Err(Inadmissible::StakeThreshold { uid, stake, threshold });
    }
    Ok(())
}

/// The rules for the entries of a weight vector.
///
/// These are Bittensor's acceptance rules, except that a self-weight is refused instead of being
/// dropped by Yuma. The signer therefore does not count among the uids available to meet
/// `min_allowed_weights`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowRules {
    /// The signer's uid, which must have no entry; 65535 if the signer is the burn uid, which may
    /// weigh itself.
    pub signer: Uid,
    /// The exclusive upper bound on the uids of the entries.
    pub count: u16,
    /// The minimum number of entries, including those with weight 0.
    pub least: u16,
    /// The maximum share of the vector's sum that one entry may have, out of 65535.
    pub limit: u16,
}

impl RowRules {
    /// The rules for a weight vector that `signer` creates for the epoch being closed.
    ///
    /// With commit-reveal, the vector is revealed one epoch later, so that epoch's parameters
    /// apply. They are already final.
    #[must_use]
    pub fn to_write(state: &State, signer: Uid) -> Self {
        if !state.hyperparameters().commit_reveal_weights_enabled {
            return Self::for_plain_weights(state, signer);
        }
        let rules = state.parameters_to_come().hyperparameters;
        let others = count_other_participants(state, &rules, state.next_epoch());
        Self::new(&rules, signer, state.uid_count(), others)
    }

    /// The rules for plain weights in the epoch being closed.
    fn for_plain_weights(state: &State, signer: Uid) -> Self {
        let count = state.uid_count();
        Self::new(state.hyperparameters(), signer, count, count.saturating_sub(1))
    }

    /// The rules for revealing a vector committed in `epoch`. It may name uids that have been
    /// vacated since, and participants that registered since do not raise the minimum number of
    /// entries.
    pub(super) fn for_reveal(state: &State, signer: Uid, epoch: Epoch) -> Self {
        let rules = state.hyperparameters();
        let count = state.uid_count().max(rules.max_allowed_uids);
        Self::new(rules, signer, count, count_other_participants(state, rules, epoch))
    }

    fn new(rules: &Hyperparameters, signer: Uid, count: u16, others: u16) -> Self {
        let least = rules.min_allowed_weights.min(others).max(1);
        let is_burn_uid = rules.extensions.burn_uid() == Some(signer);
        let signer = if is_burn_uid { Uid::new(u16::MAX) } else { signer };
        Self { signer, count, least, limit: rules.max_weights_limit }
    }

    /// The minimum sum of a vector whose largest weight is 65535. With a lower sum, that weight
    /// would exceed `limit`.
    #[must_use]
    pub fn least_sum(&self) -> u64 {
        let largest = u64::from(u16::MAX);
        // The manifest's rules keep the limit above 0.
        largest.saturating_mul(largest).div_ceil(u64::from(self.limit).max(1))
    }

    /// Checks the entries of a weight vector against these rules.
    ///
    /// # Errors
    /// The first rule that the vector breaks.
    pub fn admit(&self, row: &[(u16, u16)]) -> Result<(), Inadmissible> {
        // This comes first, because the checks of the uids below rely on the order.
        if !row.is_sorted_by(|a, b| a.0 < b.0) {
            return Err(Inadmissible::NotRising);
        }

        let Self { signer, count, least, limit } = *self;
        if let Some((uid, _)) = row.last().filter(|(uid, _)| *uid >= count) {
            return Err(Inadmissible::UidOutOfRange { uid: Uid::new(*uid), count });
        }
        if row.binary_search_by_key(&signer.get(), |(uid, _)| *uid).is_ok() {
            return Err(Inadmissible::SelfWeight { uid: signer });
        }
        if row.len() < usize::from(least) {
            return Err(Inadmissible::TooFewWeights { entries: row.len(), least });
        }

        let largest = row.iter().map(|(_, value)| *value).max().unwrap_or(0);
        if largest != u16::MAX {
            return Err(Inadmissible::NotUpscaled { largest });
        }
        // The sum cannot wrap: there are at most 2^16 values, each below 2^16.
        let sum = row.iter().fold(0_u64, |sum, (_, value)| sum.wrapping_add(u64::from(*value)));
        if sum < self.least_sum() {
            return Err(Inadmissible::MaxWeight { sum, limit });
        }
        Ok(())
    }
}

/// The number of participants registered before `epoch`, minus one for the signer. Counting stops
/// at `min_allowed_weights`, because no vector needs more entries.
fn count_other_participants(state: &State, rules: &Hyperparameters, epoch: Epoch) -> u16 {
    let registered =
        state.participants().filter(|(_, participant)| participant.registered_at < epoch);
    let registered =
        registered.take(usize::from(rules.min_allowed_weights).saturating_add(1)).count();
    u16::try_from(registered).unwrap_or(u16::MAX).saturating_sub(1)
}
