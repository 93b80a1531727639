//! Halving and restaking.

use ganglion_types::Rao;

use super::{Net, UNIT};

#[test]
fn the_emission_halves_after_each_period_and_a_revision_restarts_it_from_its_value() {
    let mut net = Net::new(&[10; 2], |manifest| {
        manifest.hyperparameters.emission = Rao::new(8);
        manifest.hyperparameters.extensions.rewards.halving_epochs = 3;
    });
    let emitted = [0; 5].map(|_| {
        net.run(3, &[]);
        net.state.chain().emitted.get()
    });
    assert_eq!(emitted, [24, 36, 42, 45, 45]);
    net.revise(&[0, 1], "emission", 100);
    net.run(4, &[]);
    assert_eq!(net.state.chain().emitted.get(), 45 + 350);
}

#[test]
fn a_restaking_owners_pay_becomes_stake_while_its_delegators_are_paid_as_before() {
    let mut net = Net::new(&[10; 2], |manifest| {
        manifest.hyperparameters.emission = Rao::new(UNIT);
        manifest.hyperparameters.extensions.rewards.restaking = true;
    });
    assert_eq!(net.refusal(&net.restake(2, true)), "not_validator");
    net.apply(&[net.restake(0, true), net.stake(2, 0, UNIT)]);
    let figures = |net: &Net| [net.balance(0), net.staked(0), net.balance(2), net.staked(1)];
    let grown = |net: &mut Net| {
        let before = figures(net);
        net.run(2, &[]);
        let after = figures(net);
        [0, 1, 2, 3].map(|at| after[at] > before[at])
    };
    assert_eq!(grown(&mut net), [false, true, true, false]);
    net.apply(&[net.restake(0, false)]);
    assert_eq!(grown(&mut net), [true, false, true, false]);
    let mut without = Net::new(&[10], |_| ());
    assert_eq!(without.refusal(&without.restake(0, true)), "no_restaking");
}
