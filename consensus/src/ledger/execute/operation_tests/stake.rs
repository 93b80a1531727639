//! Tests of entering, leaving and unbonding stake.

use super::*;

#[test]
fn unstaked_amounts_count_until_they_leave_and_come_back_after_unbonding() {
    let subnet = Subnet::with(&[30 * UNIT, 10 * UNIT], 1, short_unbonding(3));
    let state = done(&genesis(&subnet), &[subnet.unstake(0, 0, 5 * UNIT)]);
    // A tenth of the committee's 40 units leaves, the rest waits one more epoch.
    assert_eq!(stake_of(&state, 0), 26 * UNIT);
    assert_eq!(state.leaving().get(&(Uid::new(0), coldkey(0))), Some(&Rao::new(UNIT)));
    let state = done(&state, &[]);
    assert_eq!((stake_of(&state, 0), state.leaving().len()), (25 * UNIT, 0));
    let keys: Vec<u64> = state.unbonding().keys().map(|key| key.0.get()).collect();
    assert_eq!(keys, [4, 5]);
    let before = balance(&wait(state.clone(), 1), 0);
    let executed = run(&wait(state, 1), &[]);
    let after = executed.state();
    assert_eq!(balance(after, 0), before + paid(&executed, 0) + 4 * UNIT);
}

#[test]
fn without_unbonding_time_withdrawn_stake_is_credited_at_once() {
    let subnet = Subnet::with(&[30, 10], 1, short_unbonding(0));
    let executed = run(&genesis(&subnet), &[subnet.unstake(0, 0, 20)]);
    assert_eq!(balance(executed.state(), 0), BALANCE + 20 + paid(&executed, 0));
    assert!(executed.state().unbonding().is_empty());
}

#[test]
fn more_than_a_tenth_of_the_committee_enters_over_several_epochs_pro_rata() {
    let subnet = Subnet::new(&[30 * UNIT, 10 * UNIT], 1);
    let items = [subnet.stake(0, 0, 6 * UNIT), subnet.stake(1, 0, 2 * UNIT)];
    let state = done(&genesis(&subnet), &items);
    assert_eq!((stake_of(&state, 0), stake_of(&state, 1)), (33 * UNIT, 11 * UNIT));
    assert_eq!(state.supply_parts().entering, u128::from(4 * UNIT));
    let state = done(&state, &[]);
    assert_eq!((stake_of(&state, 0), stake_of(&state, 1)), (36 * UNIT, 12 * UNIT));
    assert!(state.entering().is_empty());
}

#[test]
fn an_amount_can_be_unstaked_once_only() {
    let subnet = Subnet::new(&[30 * UNIT, 10 * UNIT], 1);
    let items = [subnet.unstake(0, 0, 20 * UNIT), subnet.unstake(0, 1, 20 * UNIT)];
    let executed = run(&genesis(&subnet), &items);
    let needed = Rao::new(20 * UNIT);
    let expected = Failure::Stake { needed, held: Rao::new(10 * UNIT) };
    assert_eq!(outcome(&executed, &items[1]), Outcome::Failed(expected));
}

#[test]
fn the_last_stake_of_the_last_member_never_leaves_the_queue() {
    let subnet = Subnet::new(&[30, 10], 1);
    let state = genesis(&subnet);
    // Both members unstake everything. The second fails, because the first is already leaving.
    let items = [subnet.unstake(0, 0, 30), subnet.unstake(1, 0, 10)];
    let executed = run(&state, &items);
    let failed = items.iter().filter(|item| outcome(&executed, item) != Outcome::Applied);
    assert_eq!(failed.count(), 1);
    // A member that queued all its stake to leave keeps some once the only other member has left.
    let subnet = Subnet::new(&[30 * UNIT, 30 * UNIT], 1);
    let state = done(&genesis(&subnet), &[subnet.unstake(0, 0, 30 * UNIT)]);
    let state = done(&state, &[subnet.deregister(1, 0)]);
    let state = wait(state, 20);
    assert!(stake_of(&state, 0) > 0 && state.committee().len() == 1);
    assert!(!state.leaving().is_empty());
}
