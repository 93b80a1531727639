//! Tells from the ledger's weights whether Yuma would clip one validator's weight for a miner.
//!
//! Yuma cuts each weight down to the *consensus*: the highest share that `kappa` of the stake gives
//! that miner. A validator whose weight is above it can lower that weight without affecting any pay.

use ganglion_consensus::ledger::State;

/// Scores are noisy, so a share counts as far below another only if it is this many times smaller.
const FAR_BELOW_FACTOR: u64 = 2;

/// A weight vector, in ascending order of uids, from which each miner's share can be read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shares<'a> {
    weights: &'a [(u16, u16)],
    total: u64,
}

impl<'a> Shares<'a> {
    pub(super) fn of(weights: &'a [(u16, u16)]) -> Self {
        let values = weights.iter().map(|(_, weight)| u64::from(*weight));
        Self { weights, total: values.fold(0, u64::saturating_add) }
    }

    /// A miner's share in units of 2^-32. It is above 0 for every weight that is.
    pub(super) fn get(self, miner: u16) -> u64 {
        let position = self.weights.binary_search_by_key(&miner, |(uid, _)| *uid).ok();
        let weight = position.and_then(|at| self.weights.get(at)).map_or(0, |(_, weight)| *weight);
        (u64::from(weight) << 32).checked_div(self.total).unwrap_or(0)
    }
}

/// The weights that are in force.
#[derive(Debug)]
pub(super) struct Consensus<'a> {
    /// The stake and the weights of each member that has any.
    members: Vec<(u64, Shares<'a>)>,
    /// The stake of the whole committee. A member without weights could set any tomorrow, so it is
    /// assumed to support every miner.
    total_stake: u64,
    /// In units of 1/65535.
    kappa: u16,
}

impl<'a> Consensus<'a> {
    pub(super) fn of(state: &'a State) -> Self {
        let members = state.participants().filter(|(uid, member)| {
            member.is_member() && state.is_active(*uid) && state.has_weights(*uid)
        });
        let members = members.map(|(uid, it)| (it.stake.get(), Shares::of(state.weights(uid))));
        Self {
            members: members.collect(),
            total_stake: state.committee_stake().get(),
            kappa: state.hyperparameters().kappa,
        }
    }

    /// Whether the consensus on `miner` is far below `share`.
    pub(super) fn is_far_below(&self, miner: u16, share: u64) -> bool {
        self.lacks_support(miner, |given| given.saturating_mul(FAR_BELOW_FACTOR) < share)
    }

    /// Whether the consensus on `miner` is 0, so that it is not paid.
    pub(super) fn is_zero(&self, miner: u16) -> bool {
        self.lacks_support(miner, |given| given == 0)
    }

    /// Whether less than `kappa` of the stake is left without the members whose share `is_low`.
    fn lacks_support(&self, miner: u16, is_low: impl Fn(u64) -> bool) -> bool {
        let low = self.members.iter().filter(|(_, shares)| is_low(shares.get(miner)));
        let supporting = low.fold(self.total_stake, |rest, (stake, _)| rest.saturating_sub(*stake));
        let needed = u128::from(self.total_stake).saturating_mul(self.kappa.into());
        u128::from(supporting).saturating_mul(u16::MAX.into()) < needed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_over_half_of_the_whole_stake_can_clip_a_weight() {
        let high = Shares::of(&[(4, 100), (5, 100)]);
        let low = Shares::of(&[(4, 100), (5, 30)]);
        let none = Shares::of(&[(4, 100)]);
        let consensus = |vectors: &[Shares<'static>]| Consensus {
            members: vectors.iter().map(|shares| (10, *shares)).collect(),
            total_stake: 40,
            kappa: 32_767,
        };

        assert!(consensus(&[high, low, low, none]).is_far_below(5, high.get(5)));
        assert!(!consensus(&[high, high, none, none]).is_far_below(5, high.get(5)));
        assert!(!consensus(&[high, low, low, low]).is_far_below(5, 2 * low.get(5)));
        assert!(consensus(&[high, none, none, none]).is_zero(5));
        assert!(!consensus(&[none, none]).is_zero(5), "two members have no weights");
    }
}
