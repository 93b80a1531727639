//! The nodes of the endurance trial, and the schedule of absences, joins and the upgrade.

use std::ops::RangeInclusive;

use ganglion_testnet::spec::Role;

/// The name, role and stake in units of each genesis node. The first two are the bootnodes.
pub(super) const FOUNDERS: [(&str, Role, u64); 6] = [
    ("validator-1", Role::Validator, 1_000),
    ("validator-2", Role::Validator, 1_000),
    ("validator-3", Role::Validator, 400),
    ("validator-4", Role::Validator, 400),
    ("miner-1", Role::Miner, 0),
    ("miner-2", Role::Miner, 0),
];
pub(super) const BOOTNODES: usize = 2;
/// The node with which the others are compared. It never stops, and its coldkey owns the subnet.
pub(super) const REFERENCE: usize = 0;
const VALIDATOR_3: usize = 2;
const VALIDATOR_4: usize = 3;
const MINER_1: usize = 4;
const MINER_2: usize = 5;

/// A node stops after the epoch `from`, and starts again `epochs` later.
#[derive(Clone, Copy, Debug)]
pub(super) struct Absence {
    pub(super) node: usize,
    pub(super) from: u64,
    pub(super) epochs: u64,
}

const fn absent(node: usize, from: u64, epochs: u64) -> Absence {
    Absence { node, from, epochs }
}

#[derive(Debug)]
pub(super) struct Plan {
    pub(super) epochs: u64,
    /// The manifest's `committee.absence_epochs`.
    pub(super) absence_epochs: u64,
    pub(super) absences: &'static [Absence],
    /// The epochs in which newcomers join.
    pub(super) joins: [u64; 2],
    /// The epoch in which the upgrade is proposed.
    pub(super) upgrade: u64,
    /// The periods whose use of resources is compared. All nodes run in both, since each peer
    /// takes a socket.
    pub(super) measured: [RangeInclusive<u64>; 2],
    /// Whether the run is long enough for pruning and for resource use to level off. Only then are
    /// snapshot syncs and bounded growth required.
    pub(super) is_full: bool,
}

/// The full schedule. By default, items up to the snapshot of epoch 128 are pruned from epoch 228
/// on. The longest absences span that point and the upgrade, and the second newcomer also needs a
/// snapshot.
pub(super) const FULL: Plan = Plan {
    epochs: 600,
    absence_epochs: 100,
    absences: &[
        absent(VALIDATOR_3, 15, 300),
        absent(MINER_1, 20, 300),
        absent(MINER_2, 30, 1),
        absent(VALIDATOR_4, 40, 1),
        absent(MINER_2, 70, 10),
        absent(VALIDATOR_4, 90, 10),
        absent(MINER_2, 140, 100),
        absent(VALIDATOR_4, 200, 50),
        absent(MINER_1, 400, 150),
        absent(VALIDATOR_3, 410, 3),
        absent(VALIDATOR_4, 450, 30),
        absent(MINER_2, 500, 30),
    ],
    joins: [10, 345],
    upgrade: 150,
    measured: [365..=395, 570..=600],
    is_full: true,
};

pub(super) const SHORT: Plan = Plan {
    epochs: 80,
    absence_epochs: 20,
    absences: &[
        absent(VALIDATOR_3, 6, 35),
        absent(MINER_1, 8, 35),
        absent(MINER_2, 10, 1),
        absent(VALIDATOR_4, 12, 1),
        absent(MINER_2, 36, 10),
    ],
    joins: [4, 48],
    upgrade: 16,
    measured: [58..=66, 72..=80],
    is_full: false,
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quorum_never_stops_and_all_nodes_run_while_resources_are_measured() {
        for plan in [FULL, SHORT] {
            let stops = |node: &usize| plan.absences.iter().any(|absence| absence.node == *node);
            let stake = |node: usize| FOUNDERS[node].2;
            let stopping: u64 = (0..FOUNDERS.len()).filter(stops).map(stake).sum();
            assert!(3 * stopping < (0..FOUNDERS.len()).map(stake).sum());
            assert!(!stops(&REFERENCE) && FOUNDERS.len() + plan.joins.len() <= 10);
            for period in &plan.measured {
                assert!(plan.joins.iter().all(|join| join < period.start()));
                for absence in plan.absences {
                    assert!(
                        absence.from > *period.end()
                            || absence.from + absence.epochs < *period.start()
                    );
                }
            }
        }
    }
}
