//! Invariants that must be true after every epoch, under any mix of operations. They are read from
//! the rows wherever the ledger's own accounting could be wrong.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::{
    DELEGATORS_MAX, Outcome, Participant, Preflight, REVISIONS_MAX, State, admissible, execute,
    preflight,
};
use ganglion_types::{
    Body, Coldkey, Hotkey, Item, Manifest, Operation, Rao, RegistryOp, Role, Uid,
};
use proptest::prelude::*;

use crate::fixture::{Subnet, coldkey, hotkey, model};
use crate::ledger::{Random, check, decide};

/// Number of hotkeys, and of coldkeys, that a run uses.
const KEYS: u16 = 12;
const UNIT: u64 = Rao::PER_UNIT;

/// Configures a subnet of eight uids with short delays, for three validators and three miners.
fn short_delays(manifest: &mut Manifest) {
    manifest.owner = Some(coldkey(0));
    manifest.task.params = Some(model("first"));
    let rules = &mut manifest.hyperparameters;
    rules.max_allowed_uids = 8;
    rules.max_validators = 4;
    rules.max_registrations_per_epoch = 3;
    rules.immunity_period = 3;
    rules.min_non_immune_uids = 1;
    rules.unbonding_epochs = 4;
    rules.revision_delay = 2;
    rules.min_balance = Rao::new(1_000);
}

/// Generates operations as clients would send them: with consecutive nonces and mostly affordable
/// amounts.
struct Clients<'a> {
    subnet: &'a Subnet,
    state: &'a State,
    random: &'a mut Random,
    nonces: BTreeMap<u16, u64>,
    items: Vec<Item>,
}

impl Clients<'_> {
    fn nonce(&mut self, number: u16) -> u64 {
        let next = self.state.account(&coldkey(number)).nonce;
        let nonce = self.nonces.entry(number).or_insert(next);
        *nonce += 1;
        *nonce - 1
    }

    /// A hotkey that coldkey `number` delegates to, and the delegated amount.
    fn delegated_to(&self, number: u16) -> Option<(Hotkey, Rao)> {
        let coldkey = coldkey(number);
        let staying = |(uid, participant): (Uid, &Participant)| {
            let amount = self.state.staying(uid, &coldkey);
            (participant.coldkey != coldkey && !amount.is_zero())
                .then_some((participant.hotkey, amount))
        };
        self.state.participants().find_map(staying)
    }

    fn add_operation(&mut self) {
        let by = self.random.number(KEYS);
        let other = self.random.number(KEYS);
        let most = [100, 2 * UNIT, 40 * UNIT][self.random.below(3) as usize];
        let amount = 1 + self.random.below(most);
        match self.random.below(100) {
            0..20 => return self.add_hotkey_operation(by),
            20..22 => return self.add_evidence(by),
            _ => {}
        }
        let nonce = self.nonce(by);
        let (subnet, epoch) = (self.subnet, self.state.next_epoch().get());
        self.items.push(match self.random.below(12) {
            0 | 1 => subnet.stake(by, nonce, amount),
            2 | 3 => subnet.unstake(by, nonce, amount),
            4 => subnet.transfer(by, nonce, other, amount),
            5 | 6 => subnet.delegate(by, nonce, other, amount),
            7 => match self.delegated_to(by) {
                Some((hotkey, held)) => {
                    let operation =
                        Operation::Undelegate { hotkey, amount: held.min(Rao::new(amount)) };
                    subnet.operation(by, nonce, operation)
                }
                None => subnet.undelegate(by, nonce, other, amount),
            },
            8 => subnet.burn(by, nonce, other, amount * 4),
            9 => subnet.rotate(by, nonce, by, other),
            10 => subnet.set_take(by, nonce, (amount % 11_797) as u16),
            _ => match self.random.below(4) {
                3 => subnet.revise_model(by, nonce, epoch + amount % 7, &amount.to_string()),
                0 => {
                    let changes = [(2, amount % 65_536), (28, amount % 9)];
                    let many = 1 + self.random.below(2) as usize;
                    subnet.revise(by, nonce, epoch + amount % 7, &changes[..many])
                }
                _ => subnet.approve(by, nonce, 1 + self.random.below(4)),
            },
        });
    }

    /// Adds evidence that hotkey `by` voted twice in a recent epoch.
    fn add_evidence(&mut self, by: u16) {
        let epoch = self.state.next_epoch().get();
        let epoch = epoch.saturating_sub(self.random.below(6)).max(1);
        self.items.push(self.subnet.double_vote(by, epoch));
    }

    fn add_hotkey_operation(&mut self, by: u16) {
        let seat = self.state.uid_of(&hotkey(by)).and_then(|uid| self.state.participant(uid));
        let Some(nonce) = seat.map(|participant| participant.nonce) else {
            let difficulty = self.state.chain().difficulty;
            let role = [Role::Miner, Role::Validator][self.random.below(2) as usize];
            let register = self.subnet.register(by, role, self.state.head(), difficulty);
            return self.items.push(register);
        };
        self.items.push(match self.random.below(3) {
            0 => self.subnet.deregister(by, nonce),
            1 => self.subnet.serve(by, nonce, Role::Miner),
            _ => self.subnet.serve(by, nonce, Role::Validator),
        });
    }
}

/// Generates `many` random items for one epoch, and returns the admissible ones.
fn random_items(subnet: &Subnet, state: &State, random: &mut Random, many: u64) -> Vec<Item> {
    let mut clients = Clients { subnet, state, random, nonces: BTreeMap::new(), items: Vec::new() };
    for _ in 0..many {
        clients.add_operation();
    }
    let mut items = clients.items;
    items.retain(|item| admissible(state, item).is_ok());
    items
}

/// Asserts the size limit of every table, and that delegated and leaving amounts are covered by the
/// stake.
fn check_bounds(state: &State) {
    assert!(!state.committee().is_empty());
    assert!(state.uid_count() <= state.hyperparameters().max_allowed_uids);
    assert!(state.revisions().len() <= REVISIONS_MAX);
    let hotkeys: BTreeSet<Hotkey> =
        state.participants().map(|(_, participant)| participant.hotkey).collect();
    assert_eq!(hotkeys.len(), state.participants().count());
    for (uid, participant) in state.participants() {
        assert!(state.delegations(uid).count() <= DELEGATORS_MAX);
        assert!(state.delegated(uid) <= participant.stake);
        assert!(state.delegations(uid).all(|(coldkey, _)| coldkey != participant.coldkey));
        // A rotated-out hotkey is never registered. A slashed one, which has no successor, may
        // remain if the committee cannot spare it.
        let former = state.former().get(&participant.hotkey);
        assert!(former.is_none_or(|former| former.successor.is_none()));
    }
    for ((uid, coldkey), amount) in state.leaving() {
        assert!(*amount <= state.staked_by(*uid, coldkey) && !amount.is_zero());
    }
    for (hotkey, _) in state.entering().keys() {
        let uid = state.uid_of(hotkey).unwrap();
        assert_eq!(state.participant(uid).unwrap().role, Role::Validator);
    }
    let owners: BTreeSet<Coldkey> =
        state.participants().map(|(_, participant)| participant.coldkey).collect();
    assert!(owners.iter().all(|coldkey| state.accounts().contains_key(coldkey)));
    for coldkey in state.accounts().keys() {
        let unbonds = state.unbonding().keys().any(|key| key.2 == *coldkey);
        assert!(unbonds || owners.contains(coldkey) || !state.holding(coldkey).is_zero());
    }
    let last = state.epoch().get() + 100;
    assert!(state.unbonding().keys().all(|key| key.0 > state.epoch() && key.0.get() <= last));
}

/// Asserts that the stake that entered or left through operations is at most a tenth of the
/// committee's stake, or one unit if that is more. Stake released when a membership ends is exempt,
/// so only uids that stayed registered are checked.
fn check_churn(before: &State, after: &State) {
    let staying = |uid: &Uid| {
        let [old, new] = [before, after]
            .map(|state| state.participant(*uid).map(|participant| participant.coldkey));
        old.is_some() && old == new
    };
    let registered =
        |state: &State, uid| state.participant(uid).map(|participant| participant.registered_at);
    let (mut entered, mut left) = (0, 0);
    for (uid, participant) in before.participants().filter(|(uid, _)| staying(uid)) {
        if registered(before, uid) != registered(after, uid) {
            continue;
        }
        let coldkeys: BTreeSet<Coldkey> = std::iter::once(participant.coldkey)
            .chain([before, after].into_iter().flat_map(|state| {
                state.delegations(uid).map(|(coldkey, _)| coldkey).collect::<Vec<_>>()
            }))
            .collect();
        for coldkey in coldkeys {
            let [old, new] = [before, after].map(|state| state.staked_by(uid, &coldkey).get());
            entered += new.saturating_sub(old);
            left += old.saturating_sub(new);
        }
    }
    // The limit is based on the committee's stake just before the amounts moved.
    let committee = after.committee_stake().get() + left;
    let capacity = (committee / 10).max(UNIT);
    let slashed = after.chain().slashed.get() - before.chain().slashed.get();
    assert!(entered <= capacity, "{entered} of {capacity}");
    assert!(left <= capacity + slashed, "{left} of {capacity} and {slashed}");
}

/// The task params change only to those of the last approved revision that is due.
fn check_task_params(before: &State, after: &State) {
    let due = before.revisions().values().filter(|revision| {
        revision.approved_at.is_some() && revision.effective == after.next_epoch()
    });
    let expected =
        due.rev().find_map(|revision| revision.task_params.as_ref()).or(before.task_params());
    assert_eq!(after.task_params(), expected);
}

/// Asserts that executing an operation on its own has the outcome that `preflight` predicts.
fn check_preflight(state: &State, item: &Item) {
    let Body::RegistryOp(op) = item.body() else { return };
    let predicted = preflight(state, op);
    let executed = execute(state, state.chain().time, std::slice::from_ref(item)).unwrap();
    match (executed.receipts[0].outcome, predicted) {
        (Outcome::Applied, Preflight::Succeeds) => {}
        (Outcome::Failed(actual), Preflight::Fails { failure, .. }) => assert_eq!(actual, failure),
        (Outcome::Gap { next: actual }, Preflight::Waits { next }) => assert_eq!(actual, next),
        (outcome, predicted) => panic!("{outcome:?}, but predicted {predicted:?}"),
    }
}

fn count_applied(
    applied: &mut BTreeMap<&'static str, u32>,
    items: &[Item],
    done: impl Fn(&Item) -> bool,
) {
    for item in items.iter().filter(|item| done(item)) {
        let name = match item.body() {
            Body::RegistryOp(RegistryOp { operation, .. }) => operation.name(),
            _ => "slash",
        };
        *applied.entry(name).or_default() += 1;
    }
}

/// Runs a subnet and counts the applied operations by name. Evidence is counted as `slash`.
fn run(subnet: &Subnet, seed: u64, epochs: u64, many: u64) -> BTreeMap<&'static str, u32> {
    let mut random = Random(seed);
    let mut applied = BTreeMap::new();
    let mut state = State::genesis(subnet.manifest.clone()).unwrap();
    for _ in 0..epochs {
        let mut items = random_items(subnet, &state, &mut random, many);
        let time = state.chain().time + 1;
        let executed = execute(&state, time, &items).unwrap();
        check(&state, &executed, &items);
        if let Some(item) = items.first() {
            check_preflight(&state, item);
        }
        let outcomes: BTreeMap<_, _> =
            executed.receipts.iter().map(|receipt| (receipt.item, receipt.outcome)).collect();
        count_applied(&mut applied, &items, |item| outcomes[&item.id()] == Outcome::Applied);
        random.shuffle(&mut items);
        assert_eq!(execute(&state, time, &items).as_ref(), Ok(&executed));
        let next = decide(executed);
        check_bounds(&next);
        check_churn(&state, &next);
        check_task_params(&state, &next);
        let manifest = next.manifest().clone();
        assert_eq!(State::from_rows(manifest, next.head(), &next.rows()).as_ref(), Ok(&next));
        state = next;
    }
    applied
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn any_mix_of_operations_keeps_every_invariant_over_thirty_epochs(
        seed: u64,
        stakes in prop::collection::vec(prop_oneof![1..50_u64, UNIT..60 * UNIT], 3..=3),
        many in 1..24_u64,
    ) {
        let subnet = Subnet::with(&stakes, 3, short_delays);
        run(&subnet, seed, 30, many);
    }
}

/// Shows that the property test above is not vacuous: every operation takes effect in at least one
/// of a few runs.
#[test]
fn every_operation_takes_effect_in_some_run() {
    let subnet = Subnet::with(&[40 * UNIT, 30 * UNIT, 20 * UNIT], 3, short_delays);
    let mut applied: BTreeMap<&str, u32> = BTreeMap::new();
    for seed in 0..8 {
        for (name, count) in run(&subnet, seed, 30, 20) {
            *applied.entry(name).or_default() += count;
        }
    }
    // All fourteen operations took effect, as did slashing.
    assert_eq!(applied.len(), 15, "{applied:?}");
}
