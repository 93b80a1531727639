#![allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]

use ganglion_types::{
    CutId, Digest, Epoch, ExternalMember, ExternalRegistry, Item, Operation, Rao, RegistryOp,
    RegistrySource, Role, Uid,
};

use super::super::fixture::{Subnet, coldkey, element, hot, hotkey};
use super::super::receipt::Outcome;
use super::super::state::State;
use super::super::{HotkeyChanges, Member, admissible, select};
use super::tests::{MAX, close, genesis, outcome, run};
use super::*;

const GENESIS: Digest = Digest::new([7; 32]);
const UNIT: u64 = Rao::PER_UNIT;

fn external_subnet(stakes: &[u64], miners: usize) -> Subnet {
    Subnet::with(stakes, miners, |manifest| {
        manifest.hyperparameters.unbonding_epochs = 6;
        manifest.registry = Some(RegistrySource { genesis: GENESIS, netuid: 11, every: 100 });
    })
}

/// A snapshot member at `uid` with a permit, and with the fixture's hotkey and coldkey `number`.
fn member(uid: u16, number: u16, stake: u64) -> ExternalMember {
    ExternalMember {
        uid: Uid::new(uid),
        hotkey: hotkey(number),
        coldkey: coldkey(number),
        stake: Rao::new(stake),
        permit: true,
        registered_at: 4_000_000,
    }
}

fn snapshot(height: u64, members: &[ExternalMember]) -> ExternalRegistry {
    let block = Digest::new([height.to_be_bytes()[7]; 32]);
    ExternalRegistry::new(GENESIS, (height, block), 11, members.to_vec()).unwrap()
}

impl Subnet {
    fn registry_operation(&self, number: u16, epoch: u64, operation: Operation) -> Item {
        let signer = *hotkey(number).as_bytes();
        let valid_until = Epoch::new(epoch);
        let op = RegistryOp { signer, nonce: 0, valid_until, operation };
        self.item(Body::RegistryOp(op), &hot(number))
    }

    fn observe(&self, number: u16, epoch: u64, registry: &ExternalRegistry) -> Item {
        self.registry_operation(
            number,
            epoch,
            Operation::ObserveRegistry { point: registry.point() },
        )
    }

    fn provide(&self, number: u16, epoch: u64, registry: &ExternalRegistry) -> Item {
        self.registry_operation(
            number,
            epoch,
            Operation::ProvideRegistry { registry: registry.clone() },
        )
    }

    /// The items in which validator 0 provides the snapshot and the validators in `by` observe it.
    fn observations(&self, by: &[u16], epoch: u64, registry: &ExternalRegistry) -> Vec<Item> {
        let seen = by.iter().map(|number| self.observe(*number, epoch, registry));
        seen.chain([self.provide(0, epoch, registry)]).collect()
    }
}

fn refusal(state: &State, item: &Item) -> &'static str {
    admissible(state, item).map_or_else(|reason| reason.name(), |()| "admissible")
}

fn height(state: &State) -> Option<u64> {
    state.external().map(|external| external.point.height)
}

#[test]
fn adoption_needs_equal_observations_from_more_than_a_third() {
    let subnet = external_subnet(&[10, 10, 10], 1);
    let state = genesis(&subnet);
    let registry = snapshot(100, &[member(0, 0, 7), member(1, 1, 9)]);
    let other = snapshot(100, &[member(0, 0, 8), member(1, 1, 9)]);
    for (items, taken) in [
        (subnet.observations(&[0], 1, &registry), false),
        (subnet.observations(&[0, 1], 1, &registry), true),
        (vec![subnet.observe(0, 1, &registry), subnet.observe(1, 1, &registry)], false),
        // Two members that observe different snapshots each support theirs with only a third.
        (
            [subnet.observations(&[0], 1, &registry), subnet.observations(&[1], 1, &other)]
                .concat(),
            false,
        ),
        // A repeated observation does not count twice.
        (
            [subnet.observations(&[0], 1, &registry), vec![subnet.observe(0, 1, &registry)]]
                .concat(),
            false,
        ),
    ] {
        let executed = run(&state, &items);
        let after = executed.state();
        assert_eq!(height(after).is_some(), taken);
        let digest = if taken { registry.digest() } else { Digest::ZERO };
        assert_eq!(after.registry_digest(), digest);
        for item in &items {
            assert_eq!(outcome(&executed, item), Outcome::Applied);
        }
        let mut reversed = items.clone();
        reversed.reverse();
        assert_eq!(run(&state, &reversed).roots, executed.roots);
    }
}

#[test]
fn participants_come_from_the_chain_and_permits_need_a_local_signature() {
    let subnet = external_subnet(&[10 * UNIT, 10 * UNIT], 2);
    let state = genesis(&subnet);
    // Validator 1 comes to uid 5, miner 2 stays, 3 is gone, 8 and 9 are new, 9 without a permit.
    let mut idle = member(6, 9, 50 * UNIT);
    idle.permit = false;
    let members =
        [member(0, 0, 20 * UNIT), member(2, 2, 0), member(4, 8, 90 * UNIT), member(5, 1, 30), idle];
    let registry = snapshot(300, &members);
    let row = subnet.weights(0, 1, 1, &[(2, MAX), (3, MAX)]);
    let items = [subnet.observations(&[0, 1], 1, &registry), vec![row]].concat();
    let state = close(&state, &items);
    let seats: Vec<(u16, Role, u64, bool)> = state
        .participants()
        .map(|(uid, participant)| {
            (uid.get(), participant.role, participant.stake.get(), participant.permit)
        })
        .collect();
    let expected = [
        (0, Role::Validator, 20 * UNIT, true),
        (2, Role::Miner, 0, false),
        (4, Role::Miner, 90 * UNIT, false),
        (5, Role::Validator, 30, true),
        (6, Role::Miner, 50 * UNIT, false),
    ];
    assert_eq!(seats, expected);
    assert_eq!((state.uid_of(&hotkey(3)), state.uid_of(&hotkey(1))), (None, Some(Uid::new(5))));
    // The weight for the vacated uid is removed, and the other entry remains.
    assert_eq!(state.weights(Uid::new(0)), [(2, MAX)]);
    let committee = [(0, 20 * UNIT), (1, 30)]
        .map(|(number, stake)| Member { hotkey: hotkey(number), stake: Rao::new(stake) });
    assert_eq!(state.committee().into_iter().collect::<BTreeSet<_>>(), committee.into());

    // The new hotkey takes the validator role, and its external stake puts it on the committee.
    let nonce = state.participant(Uid::new(4)).unwrap().nonce;
    let state = close(&state, &[subnet.serve(8, nonce, Role::Validator)]);
    assert!(!state.participant(Uid::new(4)).unwrap().permit);
    let state = close(&state, &[]);
    assert!(state.participant(Uid::new(4)).unwrap().is_member());
    assert_eq!(state.participant(Uid::new(4)).unwrap().seed, element(8, 0));
    assert_eq!(state.committee().len(), 3);
    // Taking the validator role gives no permit to a hotkey that has none on the external chain.
    let nonce = state.participant(Uid::new(6)).unwrap().nonce;
    let state = close(&close(&state, &[subnet.serve(9, nonce, Role::Validator)]), &[]);
    assert!(!state.participant(Uid::new(6)).unwrap().permit);

    let rows = state.rows();
    let read = State::from_rows(subnet.manifest.clone(), state.head(), &rows).unwrap();
    assert_eq!(read, state);
}

#[test]
fn adopts_the_newest_snapshot_and_then_rejects_older_ones() {
    let subnet = external_subnet(&[10, 10, 10, 10, 10], 0);
    let state = genesis(&subnet);
    let members: Vec<ExternalMember> = (0..5).map(|n| member(n, n, 10)).collect();
    let old = snapshot(100, &members);
    let new = snapshot(200, &members[..4]);
    let both =
        [subnet.observations(&[0, 1, 2], 1, &old), subnet.observations(&[3, 4], 1, &new)].concat();
    assert_eq!(height(run(&state, &both).state()), Some(200));
    // At equal heights, the snapshot that more stake observed wins.
    let other = snapshot(200, &members[..3]);
    let three = [subnet.observations(&[0, 1], 1, &other), subnet.observations(&[2, 3, 4], 1, &new)]
        .concat();
    let state = close(&state, &three);
    assert_eq!(state.registry_digest(), new.digest());
    assert_eq!(state.uid_count(), 4);

    assert_eq!(refusal(&state, &subnet.observe(0, 2, &old)), "old_registry");
    assert_eq!(refusal(&state, &subnet.observe(0, 2, &new)), "old_registry");
    let next = snapshot(300, &members);
    assert_eq!(refusal(&state, &subnet.observe(0, 2, &next)), "admissible");
    assert_eq!(refusal(&state, &subnet.observe(0, 1, &next)), "expired");
    assert_eq!(refusal(&state, &subnet.observe(0, 3, &next)), "too_far_ahead");
    // Hotkey 4 has left.
    assert_eq!(refusal(&state, &subnet.observe(4, 2, &next)), "no_seat");
    let stands = close(&state, &[]);
    assert_eq!(stands.registry_digest(), new.digest());
}

#[test]
fn operations_that_the_external_chain_controls_are_refused() {
    let subnet = external_subnet(&[10, 10], 1);
    let state = genesis(&subnet);
    let elsewhere = [
        subnet.stake(0, 0, 5),
        subnet.unstake(0, 0, 5),
        subnet.delegate(0, 0, 1, 5),
        subnet.undelegate(0, 0, 1, 5),
        subnet.set_take(0, 0, 5),
        subnet.burn(0, 0, 9, UNIT),
        subnet.rotate(0, 0, 0, 9),
        subnet.deregister(2, 0),
        subnet.register(9, Role::Miner, state.head(), 1),
    ];
    for item in &elsewhere {
        assert_eq!(refusal(&state, item), "registered_elsewhere");
    }
    assert_eq!(refusal(&state, &subnet.transfer(0, 0, 1, 5)), "admissible");
    let registry = snapshot(100, &[member(0, 0, 7)]);
    let genesis_hash = Digest::new([1; 32]);
    let block = (100, Digest::new([2; 32]));
    let members = registry.members().to_vec();
    for other in [
        ExternalRegistry::new(genesis_hash, block, 11, members.clone()).unwrap(),
        ExternalRegistry::new(GENESIS, block, 12, members.clone()).unwrap(),
        ExternalRegistry::new(GENESIS, (150, block.1), 11, members).unwrap(),
    ] {
        assert_eq!(refusal(&state, &subnet.provide(0, 1, &other)), "other_registry");
    }
    assert_eq!(refusal(&state, &subnet.provide(2, 1, &registry)), "no_seat");
    let own = Subnet::new(&[10, 10], 1);
    assert_eq!(refusal(&genesis(&own), &own.provide(0, 1, &registry)), "no_registry");
}

#[test]
fn a_snapshot_that_leaves_no_committee_is_not_adopted() {
    let subnet = external_subnet(&[10, 10], 1);
    let state = genesis(&subnet);
    let mut idle = member(0, 0, 10);
    idle.permit = false;
    for members in [
        vec![],
        vec![member(0, 8, 10)],
        vec![idle],
        vec![member(0, 0, 0)],
        // A hotkey that is a miner here.
        vec![member(0, 2, 10)],
    ] {
        let registry = snapshot(100, &members);
        let after = close(&state, &subnet.observations(&[0, 1], 1, &registry));
        assert_eq!((height(&after), after.committee().len()), (None, 2));
    }
}

#[test]
fn external_stake_is_not_part_of_the_supply() {
    let subnet = external_subnet(&[10 * UNIT, 10 * UNIT], 1);
    let state = genesis(&subnet);
    assert_eq!(state.supply_parts().stakes, 0);
    let largest = Rao::SUPPLY_MAX.get() - 20 * UNIT;
    let registry = snapshot(100, &[member(0, 0, largest), member(1, 1, UNIT)]);
    // The external stake adds nothing to the supply, and new coldkeys get empty accounts.
    let after = close(&state, &subnet.observations(&[0, 1], 1, &registry));
    assert_eq!(after.supply_parts().stakes, 0);
    let after = close(&after, &[]);
    assert_eq!(after.supply(), state.supply() + u128::from(after.chain().emitted.get()));
}

#[test]
fn a_slashed_hotkey_keeps_its_uid_without_a_permit_until_its_record_expires() {
    let subnet = external_subnet(&[10 * UNIT, 10 * UNIT, 10 * UNIT], 1);
    let state = close(&genesis(&subnet), &[]);
    let executed = run(&state, &[subnet.double_vote(1, 1)]);
    // Slashing takes nothing from stake on the external chain.
    assert_eq!(executed.result.header.slashed, Rao::ZERO);
    let state = executed.into_state(CutId::new([9; 32]));
    assert_eq!((state.uid_of(&hotkey(1)), state.unbonding().len()), (None, 0));
    let members: Vec<ExternalMember> = (0..3).map(|n| member(n, n, 10 * UNIT)).collect();
    let registry = snapshot(100, &members);
    let state = close(&state, &subnet.observations(&[0, 2], 3, &registry));
    let registered = |state: &State| *state.participant(Uid::new(1)).unwrap();
    assert!(!registered(&state).is_member());
    let state = close(&state, &[subnet.serve(1, registered(&state).nonce, Role::Validator)]);
    let state = (5..=8).fold(state, |state, _| {
        let state = close(&state, &[]);
        assert!(!registered(&state).is_member() && state.committee().len() == 2);
        state
    });
    // The slashing in epoch 2 is forgotten at the end of epoch 8, although the chain lists the
    // hotkey.
    assert!(state.former().is_empty());
    assert!(registered(&close(&state, &[])).is_member());
}

#[test]
fn a_list_ranks_observations_by_stake_and_names_only_snapshots_observed_by_a_third() {
    let subnet = external_subnet(&[10, 20, 30], 1);
    let state = genesis(&subnet);
    let registry = snapshot(100, &[member(0, 0, 7)]);
    let lie = snapshot(100, &[member(0, 0, 8)]);
    let words = [
        subnet.observe(0, 1, &lie),
        subnet.observe(1, 1, &registry),
        subnet.observe(2, 1, &registry),
    ];
    let shown = [
        subnet.provide(0, 1, &lie),
        subnet.provide(1, 1, &registry),
        subnet.provide(2, 1, &registry),
    ];
    let all: Vec<Item> = words.iter().chain(&shown).cloned().collect();
    let chosen: BTreeSet<ItemId> = select(&state, &all).into_iter().collect();
    let mut expected: BTreeSet<ItemId> = words.iter().map(Item::id).collect();
    // Two items provide the same snapshot, and only the lower id is listed.
    expected.insert(shown[1].id().min(shown[2].id()));
    assert_eq!(chosen, expected);
}

/// A `SplitMix64` generator of bounded random numbers.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: u64) -> u64 {
        ganglion_types::splitmix::next(&mut self.0) % bound
    }

    fn number(&mut self, bound: u16) -> u16 {
        u16::try_from(self.below(bound.into())).unwrap()
    }

    /// A snapshot of some of ten hotkeys at any of twelve uids.
    fn snapshot(&mut self) -> ExternalRegistry {
        let mut members: BTreeMap<u16, ExternalMember> = BTreeMap::new();
        for number in 0..10 {
            let stake = [0, 1, 5 * UNIT, 70 * UNIT][usize::from(self.number(4))];
            let mut entry = member(self.number(12), number, stake);
            entry.permit = self.below(4) > 0;
            if self.below(5) > 0 {
                members.insert(entry.uid.get(), entry);
            }
        }
        let members: Vec<ExternalMember> = members.into_values().collect();
        snapshot(100 * (1 + self.below(40)), &members)
    }

    fn items(&mut self, subnet: &Subnet, state: &State) -> Vec<Item> {
        let epoch = state.next_epoch().get();
        let seen = [self.snapshot(), self.snapshot()];
        let mut items = Vec::new();
        for number in 0..10 {
            let registry = &seen[usize::from(self.number(2))];
            let nonce = state.uid_of(&hotkey(number)).and_then(|uid| state.participant(uid));
            let nonce = nonce.map_or(0, |participant| participant.nonce);
            items.push(match self.below(7) {
                0..3 => subnet.observe(number, epoch, registry),
                3 => subnet.provide(number, epoch, registry),
                4 => subnet.serve(number, nonce, Role::Validator),
                5 => subnet.serve(number, nonce, Role::Miner),
                _ => subnet.weights(number, epoch, epoch, &[(self.number(12), MAX)]),
            });
        }
        items.extend(seen.iter().map(|registry| subnet.provide(0, epoch, registry)));
        if self.below(12) == 0 {
            items.push(subnet.double_vote(self.number(10), epoch.saturating_sub(1)));
        }
        items.retain(|item| admissible(state, item).is_ok());
        items
    }
}

#[test]
fn any_observations_conserve_the_supply_and_follow_the_chain() {
    let mut taken = 0;
    let mut members = 0;
    for seed in 0..60 {
        let mut random = Random(seed);
        let subnet = external_subnet(&[50 * UNIT, 40 * UNIT, 10 * UNIT], 2);
        let mut state = genesis(&subnet);
        for _ in 0..12 {
            let mut items = random.items(&subnet, &state);
            let executed = run(&state, &items);
            items.reverse();
            items.extend(items.first().cloned());
            assert_eq!(run(&state, &items).roots, executed.roots, "seed {seed}: order matters");
            let next = executed.into_state(CutId::new([9; 32]));
            let read = State::from_rows(subnet.manifest.clone(), next.head(), &next.rows());
            assert_eq!(read.as_ref(), Ok(&next), "seed {seed}");
            assert!(!next.committee().is_empty(), "seed {seed}: the committee is empty");
            if height(&next) != height(&state) {
                assert!(
                    height(&next) > height(&state),
                    "seed {seed}: an older snapshot was adopted"
                );
                taken += 1;
                // The participants match one of the provided snapshots exactly.
                let shown = items.iter().find_map(|item| match item.body() {
                    Body::RegistryOp(op) => match &op.operation {
                        Operation::ProvideRegistry { registry }
                            if registry.digest() == next.registry_digest() =>
                        {
                            Some(registry)
                        }
                        _ => None,
                    },
                    _ => None,
                });
                for (uid, participant) in next.participants() {
                    let listed = shown.unwrap().members().iter().find(|member| member.uid == uid);
                    let listed = listed.map(|listed| (listed.hotkey, listed.coldkey, listed.stake));
                    assert_eq!(
                        listed,
                        Some((participant.hotkey, participant.coldkey, participant.stake)),
                        "seed {seed}"
                    );
                }
            }
            for (uid, participant) in
                next.participants().filter(|(_, participant)| participant.permit)
            {
                let allowed = next.external().is_none_or(|chain| chain.permits.contains(&uid));
                assert!(
                    allowed && participant.role == Role::Validator,
                    "seed {seed}: {participant:?}"
                );
                members += 1;
            }
            state = next;
        }
    }
    assert!(taken > 60 && members > 1_000, "{taken} snapshots taken, {members} permits");
}

/// The validator, followed by miners with made-up keys.
fn crowd(uids: u16) -> ExternalRegistry {
    let first = member(0, 0, 50);
    let miner = |uid: u16| {
        let key = *ganglion_types::sign::tagged_hash("miner", &[&uid.to_be_bytes()]).as_bytes();
        let hotkey = Hotkey::new(key);
        let coldkey = Coldkey::new(key);
        ExternalMember { uid: Uid::new(uid), hotkey, coldkey, permit: false, ..first }
    };
    snapshot(100, &[first].into_iter().chain((1..uids).map(miner)).collect::<Vec<_>>())
}

#[test]
fn more_than_1024_members_are_refused_with_the_name_of_the_field() {
    let subnet = external_subnet(&[10], 0);
    let state = genesis(&subnet);
    assert_eq!(refusal(&state, &subnet.provide(0, 1, &crowd(1_024))), "admissible");
    let reason = admissible(&state, &subnet.provide(0, 1, &crowd(1_025))).unwrap_err();
    assert_eq!(reason.name(), "registry_size");
    assert!(reason.to_string().contains("registry.max_uids"), "{reason}");
}

#[test]
fn a_registry_of_2500_uids_is_adopted_paid_stored_and_leaves_revisions_possible() {
    let subnet = Subnet::with(&[10], 0, |manifest| {
        manifest.registry = Some(RegistrySource { genesis: GENESIS, netuid: 11, every: 100 });
        manifest.hyperparameters.registry_max_uids = Some(2_500);
    });
    let items = subnet.observations(&[0], 1, &crowd(2_500));
    assert_eq!(select(&genesis(&subnet), &items).len(), 2);
    let state = close(&genesis(&subnet), &items);
    assert_eq!(state.uid_count(), 2_500);
    let back = State::from_rows(state.manifest().clone(), state.head(), &state.rows());
    assert_eq!(back.as_ref(), Ok(&state));
    let row: Vec<(u16, u16)> = (1..2_500).map(|uid| (uid, MAX)).collect();
    let revision = subnet.revise(0, 0, 0, &[(2, 40_000)]);
    let executed = run(&state, &[subnet.weights(0, 2, 1, &row), revision.clone()]);
    assert!(!executed.result.row(Uid::new(2_499)).unwrap().paid.is_zero());
    assert_eq!(outcome(&executed, &revision), Outcome::Applied);
}

#[test]
fn local_data_follows_a_hotkey_swap_or_a_move_but_not_a_new_registration() {
    let subnet = external_subnet(&[10], 0);
    let old = |uid, number| ExternalMember { registered_at: 50, ..member(uid, number, 5) };
    let members: Vec<ExternalMember> = (0..6).map(|uid| old(uid, uid)).collect();
    let before = close(&genesis(&subnet), &subnet.observations(&[0], 1, &snapshot(100, &members)));
    let swapped = ExternalMember { hotkey: hotkey(11), ..old(1, 1) };
    let registered_again = ExternalMember { hotkey: hotkey(12), registered_at: 101, ..old(2, 2) };
    let other_owner = old(3, 13);
    let moved = old(4, 5);
    let members = [old(0, 0), swapped, registered_again, other_owner, moved];
    let items = subnet.observations(&[0], 2, &snapshot(200, &members));
    let mut data: BTreeMap<Hotkey, u16> = (0..6).map(|number| (hotkey(number), number)).collect();
    assert!(HotkeyChanges::between(&before, &close(&before, &items), &items).apply(&mut data));
    assert_eq!(data, [(hotkey(0), 0), (hotkey(11), 1), (hotkey(5), 5)].into());
}

#[test]
fn under_rules_2_a_lead_follows_a_hotkey_swap_but_not_a_new_registration() {
    use ganglion_types::extensions::Rules::{V1, V2};
    for (rules, registered_at, leads) in [(V2, 50, true), (V2, 101, false), (V1, 50, false)] {
        let subnet = Subnet::with(&[10], 1, |manifest| {
            manifest.registry = Some(RegistrySource { genesis: GENESIS, netuid: 11, every: 100 });
            let extensions = &mut manifest.hyperparameters.extensions;
            extensions.rules = rules;
            extensions.payout.insert(ganglion_types::PayoutRules::LEADER).hold = 1;
        });
        let mut members = [member(0, 0, 5), member(1, 1, 0)];
        let mut items = subnet.observations(&[0], 1, &snapshot(100, &members));
        items.push(subnet.weights(0, 1, 1, &[(1, MAX)]));
        let before = close(&genesis(&subnet), &items);
        assert_eq!(before.leader_uid(), Some(Uid::new(1)));
        members[1].hotkey = hotkey(11);
        members[1].registered_at = registered_at;
        let after = close(&before, &subnet.observations(&[0], 2, &snapshot(200, &members)));
        assert_eq!(after.uid_of(&hotkey(11)), Some(Uid::new(1)));
        assert_eq!(after.leader() == before.leader(), leads);
    }
}
