//! Allows for the answers that the nodes' own lag cost, when pay is compared with accuracy.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_base::text::counted;
use ganglion_runtime::driver::lag::LAGGING;

use crate::behaviour::Behaviour;
use crate::observe::{NodeView, Observation};
use crate::spec::Role;

/// The rounds in which nodes reported lag.
#[derive(Clone, Debug, Default)]
pub(crate) struct Allowance {
    /// The rounds of the honest validators that were running.
    rounds: u64,
    /// For each miner, how many of those rounds it or the validator lagged in.
    lost: BTreeMap<String, u64>,
}

impl Allowance {
    pub(crate) fn of(seen: &Observation, wanted: u64) -> Self {
        let mut rounds = Vec::new();
        for node in &seen.nodes {
            if node.record.role == Role::Validator && node.record.behaviour == Behaviour::Honest {
                let lagged = lagged_epochs(node);
                let epochs = node.present.range(1..=wanted);
                rounds.extend(epochs.map(|epoch| (*epoch, lagged.contains(epoch))));
            }
        }

        let miners = seen.nodes.iter().filter(|node| node.record.role == Role::Miner);
        let lost = miners.map(|miner| {
            let own = lagged_epochs(miner);
            let lost = rounds.iter().filter(|(epoch, is_lost)| *is_lost || own.contains(epoch));
            (miner.record.name.clone(), lost.count() as u64)
        });
        Self { lost: lost.collect(), rounds: rounds.len() as u64 }
    }

    /// The share of the rounds in which no lag affected a miner.
    pub(super) fn usable(&self, miner: &str) -> f64 {
        let lost = self.lost.get(miner).copied().unwrap_or(0);
        1.0 - lost as f64 / self.rounds.max(1) as f64
    }

    /// Says what was allowed for, if anything.
    pub(crate) fn sentence(&self) -> Option<String> {
        let most = self.lost.values().copied().max().filter(|most| *most > 0)?;
        Some(format!(
            "Nodes lagged, which affected a miner in up to {most} of the validators' {}. The \
             comparison of pay with accuracy allows for that.",
            counted(self.rounds, "round")
        ))
    }
}

fn lagged_epochs(node: &NodeView) -> BTreeSet<u64> {
    let problem = node.problems.iter().find(|problem| problem.cause == LAGGING);
    problem.map_or_default(|problem| problem.epochs.clone())
}

#[cfg(test)]
impl Allowance {
    pub(super) fn of_one(miner: &str, lost: u64, rounds: u64) -> Self {
        Self { rounds, lost: [(miner.to_owned(), lost)].into() }
    }
}
