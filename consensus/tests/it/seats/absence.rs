//! Heartbeats, and the seats that depend on them.

use ganglion_consensus::ledger::{HEARTBEAT_EPOCHS, select};
use ganglion_types::extensions::Rules;
use ganglion_types::{Item, Role, Uid, limits};

use super::{ABSENCE, Net, UNIT};

#[test]
fn an_absent_validator_loses_only_its_seat_and_one_heartbeat_returns_it() {
    let mut net = Net::with_absence(&[10; 4]);
    net.run(ABSENCE - 1, &[0, 1, 2]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
    net.run(1, &[0, 1, 2]);
    assert_eq!(net.members(), [0, 1, 2]);
    net.run(50, &[0, 1, 2]);
    assert_eq!((net.members().len(), net.staked(3)), (3, 10 * UNIT));
    net.run(1, &[0, 1, 2, 3]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
}

fn under_rules_5(stakes: &[u64]) -> Net {
    Net::new(stakes, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V5;
        manifest.hyperparameters.extensions.committee.absence_epochs = ABSENCE as u32;
    })
}

#[test]
fn under_rules_5_a_member_is_unseated_only_if_the_others_could_then_lose_one() {
    let mut net = under_rules_5(&[10; 5]);
    net.run(ABSENCE, &[0, 1, 2, 3]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
    net.run(3 * ABSENCE, &[0, 1, 2]);
    assert_eq!(net.members(), [0, 1, 2, 3], "three could lose nobody");

    // With the fifth back, four are present again.
    net.run(2, &[0, 1, 2, 4]);
    assert_eq!(net.members(), [0, 1, 2, 4]);

    // Beside a member that is indispensable anyway, the other two can then be lost in turn.
    for (stakes, members) in [([11, 10, 10, 10], 4), ([11, 11, 8, 10], 4), ([20, 10, 10, 10], 3)] {
        let mut net = under_rules_5(&stakes);
        net.run(2 * ABSENCE, &[0, 1, 2]);
        assert_eq!(net.members().len(), members, "{stakes:?}");
    }
}

#[test]
fn under_rules_5_a_small_member_that_is_absent_too_buys_no_tolerance() {
    let mut net = under_rules_5(&[10, 10, 10, 10, 1]);
    net.run(3 * ABSENCE, &[0, 1, 2]);
    assert_eq!(net.members(), [0, 1, 2, 3, 4]);
}

#[test]
fn without_the_rule_nobody_is_unseated_and_no_heartbeat_is_admissible() {
    let mut net = Net::new(&[10; 4], |_| ());
    net.run(3 * ABSENCE, &[]);
    assert_eq!(net.members().len(), 4);
    assert_eq!(net.refusal(&net.heartbeat_until(0, 0)), "no_heartbeat");
}

#[test]
fn a_heartbeat_is_rate_limited_short_lived_and_only_for_validators_with_stake() {
    let mut net = Net::with_absence(&[10; 4]);
    assert_eq!(net.refusal(&net.heartbeat_until(0, 0)), "no_heartbeat");
    net.apply(&[net.serve(4, Role::Validator)]);
    assert_eq!(net.refusal(&net.heartbeat_until(0, HEARTBEAT_EPOCHS + 1)), "too_far_ahead");
    for key in [4, 5, 99] {
        assert_eq!(net.refusal(&net.heartbeat_until(key, 0)), "no_heartbeat");
    }
    let heartbeat = net.heartbeat_until(0, 1);
    assert_eq!(net.refusal(&heartbeat), "none");
    assert_eq!(net.refusal(&heartbeat), "no_heartbeat");
}

#[test]
fn less_than_a_third_is_unseated_at_once_and_the_committee_never_empties() {
    let mut net = Net::with_absence(&[10; 7]);
    net.run(ABSENCE, &[]);
    assert_eq!(net.members().len(), 5);
    net.run(10, &[]);
    assert_eq!(net.members().len(), 3);
}

#[test]
fn a_new_validator_gets_a_seat_only_after_a_heartbeat() {
    let mut net = Net::with_absence(&[10; 4]);
    net.apply(&[net.serve(4, Role::Validator), net.stake(0, 1, UNIT)]);
    net.apply(&[net.stake(4, 4, UNIT)]);
    net.run(3, &[0, 1, 2, 3]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
    net.run(1, &[0, 1, 2, 3, 4]);
    assert_eq!(net.members(), [0, 1, 2, 3, 4]);
}

#[test]
fn an_absent_owner_gets_no_permit_and_another_validator_takes_the_seat() {
    let mut net = Net::new(&[12, 10, 10, 10, 9], |manifest| {
        manifest.owner = Some(crate::fixture::coldkey(0));
        manifest.hyperparameters.extensions.committee.absence_epochs = 8;
    });
    net.revise(&[0, 1, 2, 3], "max_validators", 4);
    net.run(1, &[1, 2, 3, 4]);
    assert_eq!(net.members(), [0, 1, 2, 3]);
    net.run(ABSENCE, &[1, 2, 3, 4]);
    assert_eq!(net.members(), [1, 2, 3, 4]);
}

#[test]
fn switching_the_rule_on_or_shortening_it_gives_every_member_a_whole_period() {
    let (mut net, all) = (Net::new(&[10; 4], |_| ()), [0, 1, 2, 3]);
    for period in [1_000, ABSENCE] {
        net.run(3 * ABSENCE, &[]);
        net.revise(&all, "committee.absence_epochs", period);
    }
    net.run(ABSENCE - 1, &[0, 1, 2]);
    assert_eq!(net.members(), all);
    net.run(1, &[0, 1, 2]);
    assert_eq!(net.members(), [0, 1, 2]);
}

#[test]
fn registrations_cannot_take_the_uid_of_an_unseated_validator() {
    let mut net = Net::with_absence(&[10; 4]);
    net.run(3 * ABSENCE, &[1, 2, 3]);
    assert_eq!((net.members(), net.state.prunable()), (vec![1, 2, 3], Some(Uid::new(4))));
}

#[test]
fn a_full_committee_keeps_its_seats_although_lists_are_full_of_other_operations() {
    let keys: Vec<u16> = (0..256).collect();
    let mut net = Net::new(&[1; 256], |manifest| {
        let rules = &mut manifest.hyperparameters;
        (rules.max_validators, rules.max_allowed_uids) = (256, 300);
        rules.extensions.committee.absence_epochs = 8;
    });
    for _ in 0..ABSENCE + 2 {
        let mut pool = net.heartbeats(&keys);
        let nonce = |key| net.state.account(&crate::fixture::coldkey(key)).nonce;
        pool.extend((0..257).map(|key| net.subnet.transfer(key, nonce(key), 257, 1)));
        let listed = select(&net.state, &pool);
        assert_eq!(listed.len(), limits::LIST_OPERATIONS);
        let items: Vec<Item> =
            pool.into_iter().filter(|item| listed.contains(&item.id())).collect();
        net.apply(&items);
        assert_eq!(net.members().len(), 256);
    }
}
