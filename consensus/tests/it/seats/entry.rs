//! The limit on entering stake, and admission by approval.

use ganglion_types::{Role, Uid};

use super::{Net, UNIT};

/// Four founders with 10 units each, and the former miner 4 as a new validator.
fn limited(max_validators: u16) -> Net {
    let mut net = Net::new(&[10; 4], |manifest| {
        manifest.hyperparameters.extensions.committee.entry_limit = true;
        manifest.hyperparameters.max_validators = max_validators;
    });
    net.apply(&[net.serve(4, Role::Validator)]);
    net
}

#[test]
fn stake_that_would_make_a_third_is_refunded_at_once_and_takes_no_capacity() {
    let mut net = limited(64);
    net.apply(&[net.stake(4, 4, 100 * UNIT)]);
    assert_eq!(net.balance(4), 80 * UNIT + 1);
    net.run(10, &[]);
    assert_eq!((net.staked(4), net.members().len()), (20 * UNIT - 1, 5));
    assert_eq!(net.state.entry_room(Uid::new(4)), Some(ganglion_types::Rao::ZERO));
    net.apply(&[net.stake(5, 4, 100 * UNIT), net.stake(0, 0, 5 * UNIT)]);
    assert_eq!((net.balance(5), net.staked(0)), (100 * UNIT, 15 * UNIT));
}

#[test]
fn the_limit_counts_the_member_that_a_newcomer_displaces() {
    let mut net = limited(4);
    net.apply(&[net.stake(4, 4, 100 * UNIT)]);
    net.run(10, &[]);
    assert!(net.members().contains(&4));
    assert!(net.staked(4) * 3 < net.state.committee_stake().get(), "{}", net.staked(4));
}

#[test]
fn a_delegator_cannot_displace_the_owners_stake() {
    let mut net = limited(64);
    net.apply(&[net.stake(4, 4, 15 * UNIT), net.stake(5, 4, 100 * UNIT)]);
    net.run(10, &[]);
    assert_eq!((net.balance(4), net.balance(5)), (85 * UNIT, 95 * UNIT + 1));
}

#[test]
fn founders_are_exempt() {
    let mut net = limited(64);
    net.apply(&[net.stake(0, 0, 30 * UNIT)]);
    net.run(10, &[]);
    assert_eq!(net.staked(0), 40 * UNIT);
}

#[test]
fn with_approval_stake_needs_over_two_thirds_of_the_committee() {
    let mut net = Net::new(&[10; 3], |manifest| {
        manifest.hyperparameters.extensions.committee.approval = true;
    });
    assert_eq!(net.refusal(&net.admit(0, 3)), "not_validator");
    net.apply(&[net.serve(3, Role::Validator)]);
    assert_eq!(net.refusal(&net.admit(3, 3)), "no_voice");
    net.apply(&[net.admit(0, 3), net.admit(1, 3)]);
    net.apply(&[net.admit(1, 3)]);
    for signer in [3, 4] {
        assert_eq!(net.refusal(&net.stake(signer, 3, UNIT)), "not_admitted");
    }
    net.apply(&[net.admit(2, 3), net.stake(0, 0, UNIT)]);
    assert_eq!(net.refusal(&net.admit(2, 3)), "already_admitted");
    net.apply(&[net.stake(3, 3, UNIT)]);
    net.run(1, &[]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
    assert_eq!(limited(64).refusal(&limited(64).admit(0, 4)), "no_approval");
}
