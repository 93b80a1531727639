//! Tests of delegated stake and of the delegators' share of payments.

use super::*;

#[test]
fn delegated_stake_counts_and_earns_for_its_owner_less_the_take() {
    let subnet = Subnet::new(&[30 * UNIT, 10 * UNIT], 1);
    let state = done(&genesis(&subnet), &[subnet.delegate(2, 0, 0, 3 * UNIT)]);
    let uid = Uid::new(0);
    assert_eq!((stake_of(&state, 0), state.own_stake(uid).get()), (33 * UNIT, 30 * UNIT));
    assert_eq!(state.delegated(uid), Rao::new(3 * UNIT));
    assert_eq!(state.holding(&coldkey(2)), Rao::new(balance(&state, 2) + 3 * UNIT));
    let before = [balance(&state, 0), balance(&state, 2)];
    let executed = run(&state, &[]);
    let row = executed.result.row(uid).unwrap();
    // Without weights the payment follows stake, so all of it counts as validating.
    let shared = row.paid.get() - row.paid.get() * 11_796 / 65_535;
    let expected = shared * 3 / 33;
    assert!(row.delegated.get().abs_diff(expected) <= 1);
    let got = |number, before| balance(executed.state(), number) - before;
    assert_eq!(got(2, before[1]), row.delegated.get());
    assert_eq!(got(0, before[0]), row.paid.get() - row.delegated.get());
    assert_eq!(executed.state().participant(uid).unwrap().emission, row.paid);
}

#[test]
fn a_zero_take_splits_the_dividend_exactly_by_stake() {
    let subnet = Subnet::new(&[30 * UNIT], 1);
    let items = [subnet.set_take(0, 0, 0), subnet.delegate(1, 0, 0, 2 * UNIT)];
    let state = done(&genesis(&subnet), &items);
    let executed = run(&state, &[]);
    let row = executed.result.row(Uid::new(0)).unwrap();
    assert_eq!(row.delegated.get(), super::super::super::split(row.paid.get(), &[30, 2])[1]);
}

#[test]
fn undelegated_stake_leaves_like_any_other_and_never_as_dust() {
    let subnet = Subnet::new(&[30 * UNIT, 10 * UNIT], 1);
    let state = done(&genesis(&subnet), &[subnet.delegate(2, 0, 0, 2 * UNIT)]);
    let least = subnet.manifest.hyperparameters.min_balance.get();
    let some = done(&state, &[subnet.undelegate(2, 1, 0, UNIT)]);
    assert_eq!(some.delegated(Uid::new(0)), Rao::new(UNIT));
    let all = done(&state, &[subnet.undelegate(2, 1, 0, 2 * UNIT - least + 1)]);
    assert_eq!(all.delegations(Uid::new(0)).count(), 0);
    let waiting = (Epoch::new(102), hotkey(0), coldkey(2));
    assert_eq!(all.unbonding().get(&waiting), Some(&Rao::new(2 * UNIT)));
}

#[test]
fn invalid_delegations_fail_with_specific_errors() {
    let subnet = Subnet::new(&[30, 10], 1);
    let state = genesis(&subnet);
    let least = Rao::new(1_000_000);
    let cases = [
        (subnet.delegate(0, 0, 0, UNIT), Failure::Own { hotkey: hotkey(0) }),
        (subnet.delegate(0, 0, 2, UNIT), Failure::NotValidator { hotkey: hotkey(2) }),
        (subnet.delegate(0, 0, 9, UNIT), Failure::NotRegistered { hotkey: hotkey(9) }),
        (subnet.delegate(2, 0, 0, 999_999), Failure::SmallDelegation { least }),
        (
            subnet.delegate(2, 0, 0, BALANCE + 1),
            Failure::Balance { needed: Rao::new(BALANCE + 1), held: Rao::new(BALANCE) },
        ),
        (subnet.undelegate(2, 0, 0, 1), Failure::Stake { needed: Rao::new(1), held: Rao::ZERO }),
        (subnet.undelegate(0, 0, 0, 1), Failure::Own { hotkey: hotkey(0) }),
        (subnet.undelegate(0, 0, 9, 1), Failure::NotRegistered { hotkey: hotkey(9) }),
    ];
    for (item, expected) in cases {
        assert_eq!(failure(&state, &item), expected);
    }
}

/// A made-up coldkey that has no signing key.
fn crowd(number: u16) -> Coldkey {
    Coldkey::new([number.to_be_bytes(); 16].concat().try_into().unwrap())
}

#[test]
fn at_the_delegator_limit_a_larger_delegation_evicts_the_smallest() {
    let subnet = Subnet::new(&[30 * UNIT], 1);
    let mut state = genesis(&subnet);
    for number in 0..1_024 {
        if number % 2 == 0 {
            state.entering.insert((hotkey(0), crowd(number)), Rao::new(UNIT));
        } else {
            state.delegations.insert((Uid::new(0), crowd(number)), Rao::new(UNIT));
        }
    }
    state.slots[0].as_mut().unwrap().stake = Rao::new(542 * UNIT);
    state.leaving.insert((Uid::new(0), crowd(1)), Rao::new(5));
    let alike = subnet.delegate(1, 0, 0, UNIT);
    assert_eq!(failure(&state, &alike), Failure::Delegators { hotkey: hotkey(0) });
    let larger = [subnet.delegate(1, 0, 0, UNIT + 1)];
    // A tie evicts the lowest key. Its entering amount is refunded, and its stake unbonds.
    let after = done(&state, &larger);
    assert_eq!(after.account(&crowd(0)).balance, Rao::new(UNIT));
    assert_eq!(after.delegators(Uid::new(0)).len(), 1_024);
    state.entering.remove(&(hotkey(0), crowd(0)));
    state.delegations.insert((Uid::new(0), crowd(0)), Rao::new(UNIT - 1));
    state.leaving.insert((Uid::new(0), crowd(0)), Rao::new(5));
    let after = done(&state, &larger);
    let unbonds = after.unbonding()[&(Epoch::new(101), hotkey(0), crowd(0))];
    assert_eq!(unbonds, Rao::new(UNIT - 1));
    assert_eq!(after.delegators(Uid::new(0)).len(), 1_024);
    assert!(!after.leaving().contains_key(&(Uid::new(0), crowd(0))));
}

#[test]
fn delegator_evictions_are_limited_by_the_churn_capacity() {
    let subnet = Subnet::new(&[5 * UNIT], 2);
    let mut state = genesis(&subnet);
    for number in 0..1_024 {
        if number < 2 {
            state.delegations.insert((Uid::new(0), crowd(number)), Rao::new(UNIT * 6 / 10));
        } else {
            state.entering.insert((hotkey(0), crowd(number)), Rao::new(UNIT));
        }
    }
    state.slots[0].as_mut().unwrap().stake = Rao::new(UNIT * 62 / 10);
    let items = [1, 2].map(|by| subnet.delegate(by, 0, 0, UNIT));
    let leaving = subnet.unstake(0, 0, 3 * UNIT);
    let executed = run(&state, &[&items[..], &[leaving]].concat());
    let refused = Outcome::Failed(Failure::Delegators { hotkey: hotkey(0) });
    let mut outcomes = items.map(|item| outcome(&executed, &item));
    outcomes.sort_by_key(|outcome| *outcome == refused);
    assert_eq!(outcomes, [Outcome::Applied, refused]);
    // The unstaked amount gets only the remainder of the epoch's capacity of one unit.
    assert_eq!(executed.state().supply_parts().unbonding, u128::from(UNIT));
}

#[test]
fn a_take_falls_at_any_time_and_rises_once_in_six_hundred_epochs() {
    let subnet = Subnet::new(&[30, 10], 1);
    let state = genesis(&subnet);
    assert_eq!(refusal(&state, &subnet.set_take(0, 0, 11_797)), "take");
    let other = subnet.operation(0, 0, Operation::SetTake { hotkey: hotkey(1), take: 1 });
    assert_eq!(failure(&state, &other), Failure::NotOwned { hotkey: hotkey(1) });
    let missing = subnet.operation(0, 0, Operation::SetTake { hotkey: hotkey(9), take: 1 });
    assert_eq!(failure(&state, &missing), Failure::NotRegistered { hotkey: hotkey(9) });
    let items = [11_000, 5_000, 6_000].into_iter().zip(0..);
    let items: Vec<Item> = items.map(|(take, nonce)| subnet.set_take(0, nonce, take)).collect();
    let mut state = done(&state, &items);
    assert_eq!(
        (participant_of(&state, 0).take, participant_of(&state, 0).take_raised_at),
        (6_000, Epoch::new(1))
    );
    let again = Failure::TakeRaise { again: Epoch::new(601) };
    let rise = subnet.set_take(0, 3, 6_001);
    assert_eq!(failure(&state, &rise), again);
    let from = Some(Epoch::new(601));
    assert_eq!(predict(&state, &rise), Preflight::Fails { failure: again, from });
    state.chain.epoch = Epoch::new(599);
    assert_eq!(failure(&state, &subnet.operation_until(0, 3, 700, rise_to(6_001))), again);
    state.chain.epoch = Epoch::new(600);
    done(&state, &[subnet.operation_until(0, 3, 700, rise_to(6_001))]);
}

fn rise_to(take: u16) -> Operation {
    Operation::SetTake { hotkey: hotkey(0), take }
}
