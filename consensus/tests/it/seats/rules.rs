//! The parameter `rules`, and the differences of version 2.

use std::collections::BTreeSet;

use ganglion_consensus::ledger::admissible;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::{Change, Epoch, Hyperparameters, Item, Operation, Rao, Role, Uid};

use super::{Net, UNIT};
use crate::fixture::{coldkey, hotkey};

/// The subnet's owner, which has no validator.
const OWNER: u16 = 4;

/// Validator 0 decides alone; 1 and 2 do not.
fn net(version: Rules, change: impl FnOnce(&mut Hyperparameters)) -> Net {
    Net::new(&[80, 10, 10], |manifest| {
        manifest.owner = Some(coldkey(OWNER));
        manifest.hyperparameters.extensions.rules = version;
        manifest.hyperparameters.revision_delay = 5;
        change(&mut manifest.hyperparameters);
    })
}

impl Net {
    fn propose(&self, signer: u16, changes: &[(&str, u64)]) -> Item {
        let change = |&(name, value): &(&str, u64)| Change {
            parameter: Declaration::known(name).number,
            value,
        };
        let changes = changes.iter().map(change).collect();
        self.by(signer, Operation::Revise { effective: Epoch::GENESIS, changes })
    }

    fn withdraw(&mut self, signer: u16, revision: u64) -> &'static str {
        self.refusal(&self.by(signer, Operation::Withdraw { revision }))
    }

    fn rotate(&mut self, from: u16, to: u16) -> &'static str {
        self.refusal(&self.subnet.rotate(1, self.state.account(&coldkey(1)).nonce, from, to))
    }
}

#[test]
fn only_the_committee_raises_the_rules_and_nothing_lowers_them() {
    let mut net = net(Rules::V1, |_| ());
    for unknown in [0, 7] {
        assert_eq!(net.refusal(&net.propose(0, &[("rules", unknown)])), "change");
    }
    net.apply(&[net.propose(OWNER, &[("rules", 2)])]);
    net.apply(&[net.propose(1, &[("kappa", 1), ("rules", 1)])]);
    net.run(6, &[]);
    assert_eq!(net.state.hyperparameters().extensions.rules, Rules::V1);
    net.apply(&[net.subnet.approve(0, 0, 1), net.subnet.approve(0, 1, 2)]);
    net.run(3, &[]);
    let announced = net.state.parameters_to_come();
    net.run(1, &[]);
    assert_eq!(net.state.parameters(), &announced);
    let successor = net.state.successor(&BTreeSet::new(), 1).unwrap();
    for rules in [announced.hyperparameters, successor.hyperparameters] {
        assert_eq!((rules.extensions.rules, rules.kappa), (Rules::V2, 32_767));
    }
    assert_eq!(net.refusal(&net.propose(0, &[("rules", 1)])), "rules");
}

#[test]
fn a_parameter_of_rules_6_is_unknown_until_they_are_proposed_with_it_or_decided() {
    let least = ("rewards.least_score", 100_000);
    let mut net = net(Rules::V5, |_| ());
    for changes in [&[least][..], &[("rewards.least_score", 0)], &[least, ("rules", 5)]] {
        assert_eq!(net.refusal(&net.propose(1, changes)), "old_rules", "{changes:?}");
    }
    assert!(admissible(&net.state, &net.propose(1, &[least, ("rules", 6)])).is_ok());
    net.apply(&[net.propose(0, &[("rules", 6)])]);
    assert!(admissible(&net.state, &net.propose(1, &[least])).is_ok());
}

#[test]
fn the_notice_binds_the_owner_unless_it_only_closes_registration() {
    let close = ("registration_allowed", 0);
    for (version, changes, delay) in [
        (Rules::V1, &[("kappa", 1)][..], 2),
        (Rules::V2, &[("kappa", 1)], 5),
        (Rules::V2, &[close], 2),
        (Rules::V2, &[("kappa", 0), close], 5),
        (Rules::V2, &[("registration_allowed", 1)], 5),
    ] {
        let mut net = net(version, |_| ());
        net.apply(&[net.propose(OWNER, changes)]);
        assert_eq!(net.state.revisions()[&1].effective.get(), 1 + delay, "{changes:?}");
    }
}

#[test]
fn a_proposer_withdraws_its_revision_until_the_committee_approves_it() {
    assert_eq!(net(Rules::V1, |_| ()).withdraw(1, 1), "old_rules");
    let mut net = net(Rules::V2, |_| ());
    let propose = |net: &mut Net| net.refusal(&net.propose(1, &[("kappa", 1)]));
    assert_eq!([propose(&mut net), propose(&mut net)], ["none", "own_revisions"]);
    let outcomes = [0, OWNER, 1, 1].map(|signer| net.withdraw(signer, 1));
    assert_eq!(outcomes, ["not_proposer", "not_proposer", "none", "no_revision"]);
    assert_eq!(propose(&mut net), "none");
    net.apply(&[net.by(0, Operation::Approve { revision: 2 })]);
    assert_eq!([net.withdraw(1, 2), propose(&mut net)], ["revision_final", "none"]);
}

#[test]
fn the_owner_withdraws_its_decision_until_nodes_rely_on_it() {
    for (wait, outcome, kappa) in [(2, "none", 32_767), (3, "revision_final", 1)] {
        let mut net = net(Rules::V2, |_| ());
        net.apply(&[net.propose(OWNER, &[("kappa", 1)])]);
        net.run(wait, &[]);
        assert_eq!(net.state.parameters_to_come().hyperparameters.kappa, kappa);
        assert_eq!(net.withdraw(OWNER, 1), outcome);
        net.run(2, &[]);
        assert_eq!(net.state.hyperparameters().kappa, kappa);
    }
}

#[test]
fn a_proposal_lapses_when_announced_also_after_the_period_changes() {
    for (period, end) in [(2, 7), (20, 23)] {
        let mut net = net(Rules::V2, |_| ());
        net.apply(&[net.propose(0, &[("committee.voting_epochs", period)])]);
        net.apply(&[net.propose(1, &[("kappa", 1)])]);
        net.run(3, &[]);
        while let Some(pending) = net.state.revisions().get(&2) {
            assert_eq!(net.state.revision_gone_from(pending).get(), end);
            net.run(1, &[]);
        }
        assert_eq!(net.state.next_epoch().get(), end);
    }
}

#[test]
fn longer_periods_need_version_two() {
    for name in ["committee.voting_epochs", "unbonding_epochs", "revision_delay", "immunity_period"]
    {
        let mut net = net(Rules::V1, |_| ());
        assert_eq!(net.refusal(&net.propose(0, &[(name, 100_001)])), "rules");
        assert_eq!(net.refusal(&net.propose(0, &[(name, 1_000_001), ("rules", 2)])), "rules");
        net.apply(&[net.propose(0, &[(name, 1_000_000), ("rules", 2)])]);
    }
}

#[test]
fn repeated_rotations_are_bounded_and_save_no_stake_from_slashing() {
    let mut net = net(Rules::V2, |rules| rules.slash_fraction = u16::MAX);
    assert_eq!(net.rotate(1, 30), "none");
    net.apply(&[net.by(1, Operation::Unstake { hotkey: hotkey(30), amount: Rao::new(4 * UNIT) })]);
    let outcomes = [30, 31, 32, 33].map(|from| net.rotate(from, from + 1));
    assert_eq!(outcomes, ["none", "none", "none", "too_soon"]);
    net.apply(&[net.subnet.double_vote(1, 1)]);
    assert_eq!((net.members(), net.state.chain().slashed.get()), (vec![0, 2], 10 * UNIT));
}

#[test]
fn an_idle_uid_is_pruned_before_an_immune_one_and_an_earning_one_is_not() {
    for (version, earns, pruned) in
        [(Rules::V1, false, 5), (Rules::V2, false, 4), (Rules::V2, true, 5)]
    {
        let mut net = net(version, |rules| {
            (rules.immunity_period, rules.emission) = (8, Rao::new(UNIT));
            (rules.min_difficulty, rules.commit_reveal_weights_enabled) = (1, false);
        });
        let row = [(3, u16::MAX), (4, if earns { 100 } else { 0 })];
        net.apply(&[net.subnet.weights(0, 1, 1, &row)]);
        net.run(3, &[]);
        net.apply(&[net.subnet.register(20, Role::Miner, net.state.head(), 1)]);
        net.run(4, &[]);
        assert_eq!(net.state.prunable(), Some(Uid::new(pruned)));
    }
}
