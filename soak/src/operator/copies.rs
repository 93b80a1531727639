//! A model of the history that nodes must have, given what they had and what the trial destroyed.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::{ERA_EPOCHS, HISTORY_EPOCHS};

/// Epochs at the end of retention that are not required, because they may expire during a check.
const EXPIRING: u64 = 32;

/// The oldest epoch that a node which prunes must have when the subnet is at `epoch`.
pub(super) const fn retained_from(epoch: u64) -> u64 {
    epoch.saturating_sub(HISTORY_EPOCHS - EXPIRING)
}

/// The epochs of an epoch's era.
pub(super) const fn era_of(epoch: u64) -> RangeInclusive<u64> {
    let before = epoch.saturating_sub(1) / ERA_EPOCHS * ERA_EPOCHS;
    before + 1..=before + ERA_EPOCHS
}

/// The epochs of which a node, a backup or a group of nodes has intact copies.
#[derive(Clone, Debug, Default)]
pub(super) struct Copies {
    pub(super) results: BTreeSet<u64>,
    pub(super) cuts: BTreeSet<u64>,
}

impl Copies {
    pub(super) fn through(epoch: u64) -> Self {
        Self { results: (1..=epoch).collect(), cuts: (1..=epoch).collect() }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.results.extend(&other.results);
        self.cuts.extend(&other.cuts);
    }

    /// Removes what may be pruned at `epoch`. A payout's proof needs every cut of its era.
    pub(super) fn expire(&mut self, epoch: u64) {
        let first = retained_from(epoch);
        self.results = self.results.split_off(&first);
        self.cuts = self.cuts.split_off(era_of(first).start());
    }

    /// The epochs that these copies suffice to prove from the cut of `at`, by era.
    pub(super) fn provable(&self, at: u64) -> Vec<Vec<u64>> {
        let eras =
            (1..at).step_by(ERA_EPOCHS as usize).map(|first| first..at.min(first + ERA_EPOCHS));
        eras.filter(|era| era.clone().all(|epoch| self.cuts.contains(&epoch)))
            .map(|era| self.results.range(era).copied().collect::<Vec<_>>())
            .filter(|epochs| !epochs.is_empty())
            .collect()
    }
}

/// Fails if any epochs are `missing`, and lists them as ranges.
pub(super) fn require_none(missing: impl Iterator<Item = u64>, owner: &str) -> anyhow::Result<()> {
    let missing: Vec<u64> = missing.collect();
    let runs = missing.chunk_by(|one, next| one + 1 == *next);
    let runs: Vec<String> =
        runs.map(|run| format!("{} to {}", run[0], run[run.len() - 1])).collect();
    anyhow::ensure!(runs.is_empty(), "{owner} lacks epochs {}", runs.join(", "));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_copy_of_a_cut_costs_its_era() {
        let firsts = |copies: &Copies| -> Vec<u64> {
            copies.provable(450).iter().map(|era| era[0]).collect()
        };
        let mut copies = Copies::through(450);
        copies.expire(450);
        assert_eq!(firsts(&copies), [retained_from(450), 301, 401]);

        copies.cuts.remove(&400);
        assert_eq!(firsts(&copies), [retained_from(450), 401]);

        copies.add(&Copies::through(400));
        assert_eq!(firsts(&copies), [1, 101, 201, 301, 401]);
    }
}
