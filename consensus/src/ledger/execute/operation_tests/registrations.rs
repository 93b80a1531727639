//! Tests of registration by burn and of pruning.

use super::*;

#[test]
fn a_registration_by_burn_costs_the_price_and_raises_it_at_once() {
    let subnet = Subnet::new(&[30], 2);
    let state = genesis(&subnet);
    assert_eq!(state.chain().burn_price, Rao::new(UNIT));
    let items = [subnet.burn(1, 0, 20, 2 * UNIT), subnet.burn(1, 1, 21, 2 * UNIT)];
    assert!(items.iter().all(Item::verify));
    let executed = run(&state, &items);
    let after = executed.state();
    assert!(items.iter().all(|item| outcome(&executed, item) == Outcome::Applied));
    let price = UNIT + UNIT * 126 / 100;
    assert_eq!((after.chain().burned.get(), executed.result.header.burned.get()), (price, price));
    assert_eq!(balance(after, 1), BALANCE - price + paid(&executed, 1));
    assert_eq!((after.uid_count(), after.chain().registrations), (5, 2));
    // The burn price was raised twice, then halved for the next epoch. The difficulty is unchanged.
    assert_eq!(after.chain().burn_price.get(), UNIT * 126 / 100 * 126 / 100 / 2);
    assert_eq!(after.chain().difficulty, 1);
    assert_eq!(participant_of(after, 20).coldkey, coldkey(1));
    assert_eq!(participant_of(after, 20).nonce, 1 << 20);
}

#[test]
fn the_burn_price_stays_within_its_bounds() {
    let subnet = Subnet::with(&[30], 2, |m| {
        m.hyperparameters.min_burn = Rao::new(3 * UNIT);
        m.hyperparameters.max_burn = Rao::new(3 * UNIT + 5);
    });
    let state = genesis(&subnet);
    assert_eq!(state.chain().burn_price, Rao::new(3 * UNIT));
    let items = [subnet.burn(1, 0, 20, 4 * UNIT), subnet.burn(1, 1, 21, 4 * UNIT)];
    let state = done(&state, &items);
    assert_eq!(state.chain().burned, Rao::new(6 * UNIT + 5));
    assert_eq!(state.chain().burn_price, Rao::new(3 * UNIT));
}

#[test]
fn invalid_burn_registrations_fail_with_specific_errors() {
    let subnet = Subnet::with(&[30], 2, |m| m.hyperparameters.max_registrations_per_epoch = 1);
    let state = genesis(&subnet);
    let max = Rao::new(UNIT - 1);
    let low = subnet.burn(1, 0, 20, UNIT - 1);
    assert_eq!(failure(&state, &low), Failure::Price { price: Rao::new(UNIT), max });
    // The price halves at the end of each epoch, so it is low enough in epoch 2.
    let from = Some(Epoch::new(2));
    let failure_of = Failure::Price { price: Rao::new(UNIT), max };
    assert_eq!(predict(&state, &low), Preflight::Fails { failure: failure_of, from });
    let taken = Failure::HotkeyTaken { hotkey: hotkey(2), uid: Uid::new(2) };
    assert_eq!(failure(&state, &subnet.burn(1, 0, 2, UNIT)), taken);
    let mut poor = state.clone();
    poor.accounts.get_mut(&coldkey(1)).unwrap().balance = Rao::new(2_000_000);
    let expected = Failure::Balance { needed: Rao::new(UNIT), held: Rao::new(2_000_000) };
    assert_eq!(failure(&poor, &subnet.burn(1, 0, 20, UNIT)), expected);
    let two = [subnet.burn(1, 0, 20, UNIT), subnet.burn(1, 1, 21, 2 * UNIT)];
    let executed = run(&state, &two);
    assert_eq!(outcome(&executed, &two[1]), Outcome::Failed(Failure::EpochLimit { max: 1 }));
    // The epoch's limit also applies to a proof-of-work registration.
    let work = subnet.register(22, Role::Miner, state.head(), 1);
    let executed = run(&state, &[two[0].clone(), work.clone()]);
    assert_eq!(outcome(&executed, &work), Outcome::Failed(Failure::EpochLimit { max: 1 }));
}

#[test]
fn burn_registrations_get_the_same_admission_checks_as_proof_of_work() {
    let closed = Subnet::with(&[30], 1, |m| m.hyperparameters.registration_allowed = false);
    let state = genesis(&closed);
    assert_eq!(refusal(&state, &closed.burn(1, 0, 20, UNIT)), "registration_closed");
    let subnet = Subnet::new(&[30], 1);
    let state = genesis(&subnet);
    let (hotkey, consent) = subnet.consent(1, 20);
    let max_price = Rao::new(UNIT);
    let burn = |role, seed_tail, hotkey| {
        let operation = Operation::BurnRegister { hotkey, role, seed_tail, max_price, consent };
        refusal(&state, &subnet.operation(1, 0, operation))
    };
    assert_eq!(burn(Role::Validator, None, hotkey), "seed_tail");
    assert_eq!(burn(Role::Miner, Some(Digest::ZERO), hotkey), "seed_tail");
    assert_eq!(burn(Role::Validator, Some(Digest::ZERO), hotkey), "admissible");
    let mut weak = [0; 32];
    weak[0] = 1;
    assert_eq!(burn(Role::Miner, None, Hotkey::new(weak)), "weak_key");
    let other = subnet.consent(2, 20).1;
    let stolen = Operation::BurnRegister {
        hotkey,
        role: Role::Miner,
        seed_tail: None,
        max_price,
        consent: other,
    };
    assert!(!subnet.operation(1, 0, stolen).verify());
}

#[test]
fn a_full_subnet_prunes_the_oldest_of_the_lowest_paid() {
    let subnet = Subnet::with(&[30, 20], 4, |m| {
        m.hyperparameters.max_allowed_uids = 6;
        m.hyperparameters.max_validators = 6;
        m.hyperparameters.immunity_period = 0;
        m.hyperparameters.min_non_immune_uids = 0;
    });
    let row = [(2, MAX), (3, 30_000), (4, 5), (5, 40_000)];
    let rows = [0, 1].map(|n| subnet.weights(n, 1, 1, &row));
    let state = close(&genesis(&subnet), &rows);
    assert_eq!(state.prunable(), Some(Uid::new(4)));
    let newcomer = subnet.register(20, Role::Miner, state.head(), 1);
    let after = done(&state, &[newcomer]);
    assert_eq!(after.uid_of(&hotkey(20)), Some(Uid::new(4)));
    assert_eq!(after.uid_of(&hotkey(4)), None);
    for uid in [0, 1].map(Uid::new) {
        assert!(after.weights(uid).iter().all(|(target, _)| *target != 4));
        assert!(after.bonds(uid).iter().all(|(target, _)| *target != 4));
    }
    assert!(after.participant(Uid::new(4)).unwrap().emission.is_zero());
}

#[test]
fn immune_uids_are_pruned_only_if_too_few_others_remain() {
    let with = |immunity, others| {
        let subnet = Subnet::with(&[30], 3, |m| {
            m.hyperparameters.max_allowed_uids = 4;
            m.hyperparameters.max_validators = 4;
            m.hyperparameters.immunity_period = immunity;
            m.hyperparameters.min_non_immune_uids = others;
        });
        let mut state = genesis(&subnet);
        state.chain.epoch = Epoch::new(9);
        for (uid, registered) in [(1, 0), (2, 2), (3, 6)] {
            state.participant_mut(Uid::new(uid)).unwrap().registered_at = Epoch::new(registered);
        }
        state.prunable().map(|uid| uid.get())
    };
    // Closing epoch 10: ages 10, 8 and 4.
    assert_eq!(with(5, 1), Some(1));
    // Only `min_non_immune_uids` candidates are not immune, so the immune uid is pruned.
    assert_eq!(with(5, 2), Some(3));
    assert_eq!(with(8, 0), Some(1));
    // No uid is immune, so a non-immune one is pruned despite the minimum.
    assert_eq!(with(0, 10), Some(1));
    // All are immune.
    assert_eq!((with(11, 0), with(11, 10)), (Some(1), Some(1)));
}

#[test]
fn members_and_the_owner_are_never_replaced() {
    let subnet = Subnet::with(&[30, 20], 0, |m| {
        m.owner = Some(coldkey(1));
        m.hyperparameters.max_allowed_uids = 2;
        m.hyperparameters.max_validators = 1;
    });
    let mut state = genesis_of(&subnet);
    assert_eq!(state.owner_uid(), Some(Uid::new(1)));
    state.participant_mut(Uid::new(1)).unwrap().permit = false;
    assert_eq!(state.prunable(), None);
    state.participant_mut(Uid::new(1)).unwrap().coldkey = coldkey(5);
    assert_eq!(state.prunable(), Some(Uid::new(1)));
}

/// The genesis state with `max_validators` raised to 2, because a manifest may not list more
/// validators than that.
fn genesis_of(subnet: &Subnet) -> State {
    let mut manifest = (*subnet.manifest).clone();
    manifest.hyperparameters.max_validators = 2;
    State::genesis(std::sync::Arc::new(manifest)).unwrap()
}
