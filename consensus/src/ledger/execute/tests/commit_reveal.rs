//! Tests of commit-reveal: weights that are committed in one epoch and revealed in a later one.

use ganglion_types::{Manifest, WeightReveal};

use super::super::super::admission::{Inadmissible, admissible};
use super::super::super::commits::CommitKey;
use super::super::super::fixture::{element, hot};
use super::super::super::former::Former;
use super::super::super::state::Newcomer;
use super::super::super::state::Participant;
use super::*;

fn commit_reveal_subnet_with(
    stakes: &[u64],
    miners: usize,
    change: impl FnOnce(&mut Manifest),
) -> Subnet {
    Subnet::with(stakes, miners, |manifest| {
        manifest.hyperparameters.commit_reveal_weights_enabled = true;
        change(manifest);
    })
}

fn commit_reveal_subnet(grace: u16) -> Subnet {
    commit_reveal_subnet_with(&[30, 20], 3, |m| m.hyperparameters.reveal_grace = grace)
}

fn refusal(state: &State, item: &Item) -> &'static str {
    admissible(state, item).map_or_else(|reason| reason.name(), |()| "admissible")
}

fn key(uid: u16, epoch: u64) -> CommitKey {
    CommitKey { uid: Uid::new(uid), mechid: 0, epoch: Epoch::new(epoch) }
}

fn updated(state: &State, uid: u16) -> u64 {
    state.participant(Uid::new(uid)).unwrap().last_update.get()
}

fn forfeits(executed: &Executed) -> Vec<u16> {
    let shares = executed.payout.shares.iter();
    shares.filter(|share| share.forfeited).map(|share| share.uid.get()).collect()
}

/// A copy of `state` in which the fixture's hotkey `from` has been rotated to hotkey `to`.
fn rotated(state: &State, from: u16, to: u16) -> State {
    let mut state = state.clone();
    let uid = state.uids.remove(&hotkey(from)).unwrap();
    state.uids.insert(hotkey(to), uid);
    state.slots[uid.index()].as_mut().unwrap().hotkey = hotkey(to);
    let former = Former { successor: Some(hotkey(to)), epoch: state.epoch() };
    state.former.insert(hotkey(from), former);
    state
}

/// The fixture's miner `number`, as if the last cut had registered it.
fn newcomer(state: &State, number: u16) -> Participant {
    let (hotkey, coldkey) = (hotkey(number), coldkey(number));
    let miner = Newcomer { hotkey, coldkey, role: Role::Miner, seed_tail: None };
    Participant::newcomer(&miner, state.epoch())
}

/// Vacates `uid`, as if the last cut had ended its membership.
fn vacate(state: &mut State, uid: u16) {
    let epoch = state.epoch();
    state.vacate(Uid::new(uid), epoch);
}

#[test]
fn weights_count_once_revealed_and_belong_to_the_epoch_of_their_commit() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX), (3, 9)];
    let state = genesis(&subnet);
    let commit = subnet.commit(0, 1, 7, &row);
    let executed = run(&state, std::slice::from_ref(&commit));
    assert_eq!(outcome(&executed, &commit), Outcome::Applied);
    assert!(executed.state().weights(Uid::new(0)).is_empty());
    assert_eq!(updated(executed.state(), 0), 0);
    let state = executed.into_state(CutId::new([1; 32]));
    assert_eq!(state.commit(&key(0, 1)).unwrap().seq, 7);
    let reveal = subnet.reveal(0, 1, 7, &row);
    let executed = run(&state, std::slice::from_ref(&reveal));
    assert_eq!(outcome(&executed, &reveal), Outcome::Applied);
    let after = executed.state();
    assert_eq!((after.weights(Uid::new(0)), updated(after, 0)), (&row[..], 1));
    let signer = after.participant(Uid::new(0)).unwrap();
    assert_eq!((signer.seed, signer.seed_epoch), (element(0, 1), Epoch::new(1)));
    assert_eq!(after.commits().count(), 0);
    assert!(paid(&executed, 2) > 0);
    assert!(forfeits(&executed).is_empty());
}

#[test]
fn commits_need_commit_reveal_and_plain_weights_need_it_off() {
    let plain = Subnet::new(&[30, 20], 3);
    let (shown, secret) = (genesis(&plain), genesis(&commit_reveal_subnet(1)));
    let row = [(2, MAX)];
    assert_eq!(refusal(&shown, &plain.commit(0, 1, 1, &row)), "weights_mode");
    assert_eq!(refusal(&secret, &commit_reveal_subnet(1).weights(0, 1, 1, &row)), "weights_mode");
    assert_eq!(refusal(&secret, &commit_reveal_subnet(1).commit(0, 1, 1, &row)), "admissible");
}

#[test]
fn a_commit_needs_a_permitted_validator_and_the_closing_epoch() {
    let subnet = commit_reveal_subnet_with(&[30, 20, 10], 1, |m| {
        m.hyperparameters.stake_threshold = Rao::new(20);
    });
    let mut state = genesis(&subnet);
    let row = [(3, MAX)];
    assert_eq!(refusal(&state, &subnet.commit(0, 2, 1, &row)), "epoch");
    assert_eq!(refusal(&state, &subnet.commit(2, 1, 1, &row)), "stake_threshold");
    assert_eq!(refusal(&state, &subnet.commit(3, 1, 1, &row)), "not_validator");
    assert_eq!(refusal(&state, &subnet.commit(9, 1, 1, &row)), "not_registered");
    state.slots[1].as_mut().unwrap().permit = false;
    assert_eq!(refusal(&state, &subnet.commit(1, 1, 1, &row)), "no_permit");
    let Body::WeightCommit(commit) = subnet.commit(0, 1, 1, &row).into_body() else { panic!() };
    let commit = ganglion_types::WeightCommit { mechid: 1, ..commit };
    let other = subnet.item(Body::WeightCommit(commit), &hot(0));
    assert_eq!(refusal(&state, &other), "mechanism");
}

#[test]
fn a_reveal_opens_one_open_commit_of_its_signer_and_nothing_else() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX), (3, 9)];
    let first = genesis(&subnet);
    assert_eq!(refusal(&first, &subnet.reveal(0, 1, 7, &row)), "no_commit");
    let state = close(&first, &[subnet.commit(0, 1, 7, &row)]);
    let shown = subnet.shown(0, 1, 7, &row);
    let refuse = |body: WeightReveal, number| {
        refusal(&state, &subnet.item(Body::WeightReveal(body), &hot(number)))
    };
    assert_eq!(refuse(shown.clone(), 0), "admissible");
    assert_eq!(refuse(WeightReveal { seq: 99, ..shown.clone() }, 0), "admissible");
    for (body, reason) in [
        (WeightReveal { epoch: Epoch::new(2), ..shown.clone() }, "no_commit"),
        (WeightReveal { mechid: 1, ..shown.clone() }, "no_commit"),
        (WeightReveal { committer: hotkey(1), ..shown.clone() }, "committer"),
        (WeightReveal { entries: vec![(2, MAX)], ..shown.clone() }, "commitment"),
        (WeightReveal { salt: ganglion_types::Digest::ZERO, ..shown.clone() }, "commitment"),
        (WeightReveal { score_root: ganglion_types::Digest::ZERO, ..shown.clone() }, "commitment"),
        (WeightReveal { task_preimage: element(0, 2), ..shown.clone() }, "preimage"),
        (WeightReveal { signer: hotkey(9), ..shown.clone() }, "not_registered"),
    ] {
        assert_eq!(refuse(body, 0), reason);
    }
    assert_eq!(refuse(WeightReveal { signer: hotkey(1), ..shown }, 1), "no_commit");
}

#[test]
fn invalid_weights_cannot_be_revealed() {
    let subnet =
        commit_reveal_subnet_with(&[30, 20], 3, |m| m.hyperparameters.min_allowed_weights = 2);
    for (row, reason) in [
        (&[(2, MAX)][..], "too_few_weights"),
        (&[(2, MAX - 1), (3, 1)], "not_upscaled"),
        (&[(0, 1), (2, MAX)], "self_weight"),
        (&[(2, MAX), (256, 1)], "uid_out_of_range"),
        (&[(2, MAX), (3, 1)], "admissible"),
    ] {
        let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, row)]);
        assert_eq!(refusal(&state, &subnet.reveal(0, 1, 1, row)), reason);
    }
}

#[test]
fn membership_changes_after_a_commit_do_not_invalidate_its_reveal() {
    let subnet =
        commit_reveal_subnet_with(&[30, 20], 3, |m| m.hyperparameters.min_allowed_weights = 16);
    let all = [(1, 5), (2, MAX), (3, 1), (4, 1)];
    let before = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &all)]);
    let reveal = subnet.reveal(0, 1, 1, &all);
    let mut more = before.clone();
    more.insert_participant(Uid::new(5), newcomer(&before, 10));
    assert_eq!(run(&more, std::slice::from_ref(&reveal)).state().weights(Uid::new(0)), all);
    let mut fewer = before.clone();
    vacate(&mut fewer, 4);
    assert_eq!(fewer.uid_count(), 4);
    assert_eq!(run(&fewer, &[reveal]).state().weights(Uid::new(0)), &all[..3]);
}

#[test]
fn a_task_preimage_may_be_older_or_newer_than_the_last_revealed_one() {
    let subnet = commit_reveal_subnet(2);
    let row = [(2, MAX)];
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    let state = close(&state, &[subnet.commit(0, 2, 2, &row)]);
    // The later commit is revealed first, which also publishes its seed element.
    let state = close(&state, &[subnet.reveal(0, 2, 2, &row)]);
    assert_eq!(state.participant(Uid::new(0)).unwrap().seed_epoch, Epoch::new(2));
    let late = subnet.reveal(0, 1, 1, &row);
    let executed = run(&state, std::slice::from_ref(&late));
    assert_eq!(outcome(&executed, &late), Outcome::Outdated { row: Epoch::new(2) });
    let after = executed.state();
    assert_eq!(after.participant(Uid::new(0)).unwrap().seed_epoch, Epoch::new(2));
    assert_eq!((updated(after, 0), after.commits().count()), (2, 0));
    let other = WeightReveal { task_preimage: element(0, 3), ..subnet.shown(0, 1, 1, &row) };
    let other = subnet.item(Body::WeightReveal(other), &hot(0));
    assert_eq!(refusal(&state, &other), "preimage");
}

#[test]
fn open_commits_keep_their_seed_chain_when_a_new_one_is_registered() {
    let subnet = commit_reveal_subnet(2);
    let row = [(2, MAX)];
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    // Start a new chain with the tail of hotkey 7. The commit in the same cut uses the old chain.
    let seed_tail = Some(element(7, 0));
    let serve = Operation::Serve { role: Role::Validator, seed_tail };
    let serve = subnet.of_hotkey(0, 0, serve);
    let state = close(&state, &[serve, subnet.commit(0, 2, 2, &row)]);
    let new_chain = |epoch: u64, distance: u64| {
        let shown = subnet.shown(0, epoch, epoch, &row);
        let shown = WeightReveal { task_preimage: element(7, distance), ..shown };
        subnet.item(Body::WeightReveal(shown), &hot(0))
    };
    let third = subnet.commit(0, 3, 3, &row);
    let state = close(&state, &[subnet.reveal(0, 1, 1, &row), third]);
    assert_eq!(refusal(&state, &new_chain(2, 2)), "preimage");
    assert_eq!(refusal(&state, &subnet.reveal(0, 3, 3, &row)), "preimage");
    let state = close(&state, &[subnet.reveal(0, 2, 2, &row), new_chain(3, 1)]);
    let signer = state.participant(Uid::new(0)).unwrap();
    assert_eq!((signer.seed, signer.seed_epoch), (element(7, 1), Epoch::new(3)));
    assert_eq!((updated(&state, 0), state.commits().count()), (3, 0));
}

#[test]
fn reveals_are_executed_by_the_epoch_of_their_commits() {
    let subnet = commit_reveal_subnet(2);
    let (one, two) = ([(2, MAX)], [(3, MAX)]);
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 9, &one)]);
    let state = close(&state, &[subnet.commit(0, 2, 2, &two)]);
    let reveals = [subnet.reveal(0, 2, 2, &two), subnet.reveal(0, 1, 9, &one)];
    let executed = run(&state, &reveals);
    assert!(reveals.iter().all(|item| outcome(&executed, item) == Outcome::Applied));
    assert_eq!(executed.state().weights(Uid::new(0)), two);
    assert_eq!(updated(executed.state(), 0), 2);
}

#[test]
fn only_one_reveal_per_commit_counts() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX)];
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    let again = WeightReveal { seq: 2, ..subnet.shown(0, 1, 1, &row) };
    let again = subnet.item(Body::WeightReveal(again), &hot(0));
    let first = subnet.reveal(0, 1, 1, &row);
    let executed = run(&state, &[first.clone(), again.clone()]);
    assert_eq!(outcome(&executed, &again), Outcome::Applied);
    assert_eq!(outcome(&executed, &first), Outcome::Superseded { by: again.id() });
}

#[test]
fn the_commit_with_the_highest_sequence_number_wins() {
    let subnet = commit_reveal_subnet(1);
    let commits = [(1, 10), (3, 30), (2, 20)]
        .map(|(seq, value)| subnet.commit(0, 1, seq, &[(2, MAX), (3, value)]));
    let executed = run(&genesis(&subnet), &commits);
    assert_eq!(outcome(&executed, &commits[1]), Outcome::Applied);
    for other in [&commits[0], &commits[2]] {
        assert_eq!(outcome(&executed, other), Outcome::Superseded { by: commits[1].id() });
    }
    let state = executed.into_state(CutId::new([1; 32]));
    assert_eq!(state.commits().count(), 1);
    let reveal = |seq, value| subnet.reveal(0, 1, seq, &[(2, MAX), (3, value)]);
    assert_eq!(refusal(&state, &reveal(1, 10)), "commitment");
    assert_eq!(refusal(&state, &reveal(3, 30)), "admissible");
}

#[test]
fn commit_equivocation_forfeits_the_epoch_but_keeps_stored_weights() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX)];
    let state = close(&genesis(&subnet), &[0, 1].map(|n| subnet.commit(n, 1, 1, &row)));
    let state = close(&state, &[0, 1].map(|n| subnet.reveal(n, 1, 1, &row)));
    let epoch = state.next_epoch().get();
    let twice = [
        subnet.commit(0, epoch, 7, &[(2, MAX)]),
        subnet.commit(0, epoch, 7, &[(3, MAX)]),
        subnet.commit(0, epoch, 8, &[(4, MAX)]),
    ];
    let executed = run(&state, &twice);
    assert!(twice.iter().all(|item| outcome(&executed, item) == Outcome::Equivocated));
    assert_eq!(executed.state().commits().count(), 0);
    assert_eq!(executed.state().weights(Uid::new(0)), row);
    assert_eq!((forfeits(&executed), paid(&executed, 0)), (vec![0], 0));
    assert_eq!(all_paid(&executed), subnet.manifest.hyperparameters.emission.get());
}

#[test]
fn a_commit_may_be_revealed_within_its_grace_and_then_expires() {
    for grace in 1..=3 {
        let subnet = commit_reveal_subnet(grace);
        let (row, other) = ([(2, MAX)], [(3, MAX)]);
        // The weights of epoch 1 are stored, and the commit of epoch 2 is never revealed.
        let mut state = close(&genesis(&subnet), &[0, 1].map(|n| subnet.commit(n, 1, 1, &row)));
        let items = [0, 1].map(|n| subnet.reveal(n, 1, 1, &row));
        state = close(&state, &[&items[..], &[subnet.commit(0, 2, 2, &other)]].concat());
        let reveal = subnet.reveal(0, 2, 2, &other);
        let last = 2 + 1 + u64::from(grace);
        while state.next_epoch().get() < last {
            assert_eq!(refusal(&state, &reveal), "admissible");
            let executed = run(&state, &[]);
            assert!(forfeits(&executed).is_empty() && paid(&executed, 0) > 0);
            state = close(&state, &[]);
        }
        // A reveal in the last allowed cut is executed before the commit would expire.
        let executed = run(&state, std::slice::from_ref(&reveal));
        assert_eq!(outcome(&executed, &reveal), Outcome::Applied);
        assert!(forfeits(&executed).is_empty());
        // Without the reveal, the weights are cleared before Yuma runs and the dividend is
        // forfeited.
        let executed = run(&state, &[]);
        assert_eq!((forfeits(&executed), paid(&executed, 0)), (vec![0], 0));
        assert!(executed.state().weights(Uid::new(0)).is_empty());
        assert_eq!(all_paid(&executed), subnet.manifest.hyperparameters.emission.get());
        let state = executed.into_state(CutId::new([9; 32]));
        assert_eq!((state.commits().count(), refusal(&state, &reveal)), (0, "no_commit"));
        assert!(forfeits(&run(&state, &[])).is_empty(), "in that cut only");
    }
}

#[test]
fn an_expired_commit_does_not_delete_newer_weights() {
    let subnet = commit_reveal_subnet(1);
    let (old, new) = ([(2, MAX)], [(3, MAX)]);
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &old)]);
    let state = close(&state, &[subnet.commit(0, 2, 2, &new)]);
    let executed = run(&state, &[subnet.reveal(0, 2, 2, &new)]);
    assert_eq!(executed.state().weights(Uid::new(0)), new);
    assert_eq!(forfeits(&executed), [0], "the dividend is lost all the same");
}

#[test]
fn at_most_four_commits_of_a_validator_are_open() {
    let subnet = commit_reveal_subnet(3);
    let mut state = genesis(&subnet);
    for epoch in 1..=8 {
        state = close(&state, &[subnet.commit(0, epoch, epoch, &[(2, MAX)])]);
        let open = state.commits_of(Uid::new(0)).count();
        assert_eq!(u64::try_from(open).unwrap(), epoch.min(4));
        let back = State::from_rows(state.manifest().clone(), state.head(), &state.rows());
        assert_eq!(back.as_ref(), Ok(&state));
    }
}

#[test]
fn weights_and_commits_are_rate_limited() {
    let rate = |commit_reveal: bool| {
        Subnet::with(&[30, 20], 3, |m| {
            m.hyperparameters.weights_rate_limit = 3;
            m.hyperparameters.commit_reveal_weights_enabled = commit_reveal;
        })
    };
    let row = [(2, MAX)];
    for commit_reveal in [false, true] {
        let subnet = rate(commit_reveal);
        let item_for = |epoch| {
            if commit_reveal {
                subnet.commit(0, epoch, epoch, &row)
            } else {
                subnet.weights(0, epoch, epoch, &row)
            }
        };
        let mut state = close(&genesis(&subnet), &[item_for(1)]);
        for epoch in 2..=3 {
            let wait = Inadmissible::RateLimit { uid: Uid::new(0), last: Epoch::new(1), wait: 3 };
            assert_eq!(admissible(&state, &item_for(epoch)), Err(wait));
            let shown: &[Item] =
                if commit_reveal && epoch == 2 { &[subnet.reveal(0, 1, 1, &row)] } else { &[] };
            state = close(&state, shown);
        }
        assert_eq!(refusal(&state, &item_for(4)), "admissible");
    }
}

#[test]
fn a_rotated_hotkey_reveals_its_earlier_commit() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX)];
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    let state = rotated(&state, 0, 40);
    let shown = subnet.shown(0, 1, 1, &row);
    assert_eq!(refusal(&state, &subnet.reveal(0, 1, 1, &row)), "not_registered");
    let reveal = WeightReveal { signer: hotkey(40), ..shown.clone() };
    let reveal = subnet.item(Body::WeightReveal(reveal), &hot(40));
    let executed = run(&state, std::slice::from_ref(&reveal));
    assert_eq!(outcome(&executed, &reveal), Outcome::Applied);
    assert_eq!(executed.state().weights(Uid::new(0)), row);
    let renamed = WeightReveal { signer: hotkey(40), committer: hotkey(40), ..shown };
    let renamed = subnet.item(Body::WeightReveal(renamed), &hot(40));
    assert_eq!(refusal(&state, &renamed), "committer");
}

/// How a uid changes hands at the end of an epoch.
#[derive(Clone, Copy, Debug)]
enum Change {
    /// The uid stays vacant for this many epochs.
    Vacant(u64),
    /// The uid gets a new participant immediately.
    Replaced,
}

/// The items of one epoch, in which validators 0 and 1 commit to `row` and reveal their commits of
/// `delay` epochs ago.
fn cycle(subnet: &Subnet, state: &State, delay: u64, row: &[(u16, u16)]) -> Vec<Item> {
    let epoch = state.next_epoch().get();
    let mut items = Vec::new();
    for validator in [0, 1] {
        items.push(subnet.commit(validator, epoch, epoch, row));
        if epoch > delay {
            items.push(subnet.reveal(validator, epoch - delay, epoch - delay, row));
        }
    }
    items
}

fn inherits_nothing(state: &State, uid: u16) {
    for validator in [0, 1].map(Uid::new) {
        assert!(state.weights(validator).iter().all(|(target, _)| *target != uid));
        assert!(state.bonds(validator).iter().all(|(target, _)| *target != uid));
    }
    assert!(state.bonds(Uid::new(uid)).is_empty());
}

#[test]
fn a_uid_that_changes_hands_anywhere_in_the_cycle_inherits_nothing() {
    let row = [(2, 7), (3, MAX), (4, 9)];
    let mut cases = 0;
    for (grace, delay) in [(1, 1), (1, 2), (2, 3), (3, 1), (3, 4)] {
        for change in [Change::Replaced, Change::Vacant(1), Change::Vacant(2), Change::Vacant(5)] {
            for at in 1..=delay + 4 {
                cases += 1;
                let subnet = commit_reveal_subnet(grace);
                let mut state = genesis(&subnet);
                let vacant = match change {
                    Change::Replaced => 0,
                    Change::Vacant(epochs) => epochs,
                };
                // The first weights that can refer to the new miner are committed one epoch after
                // it registers.
                let (came, first) = (at + vacant, at + vacant + 1 + delay);
                while state.epoch().get() < first + 2 {
                    let items = cycle(&subnet, &state, delay, &row);
                    let executed = run(&state, &items);
                    let epoch = state.next_epoch().get();
                    assert!(items.iter().all(|item| outcome(&executed, item) == Outcome::Applied));
                    assert!(forfeits(&executed).is_empty());
                    let earned = executed.result.row(Uid::new(3)).map(|row| row.paid.get());
                    state = executed.into_state(CutId::new([1; 32]));
                    let case = (grace, delay, change, at, epoch);
                    match epoch {
                        _ if epoch > at && epoch < first => {
                            assert_eq!(earned.unwrap_or(0), 0, "{case:?}");
                            inherits_nothing(&state, 3);
                        }
                        _ if epoch >= first => assert!(earned.unwrap() > 0, "{case:?}"),
                        _ => {}
                    }
                    if epoch == at {
                        vacate(&mut state, 3);
                        inherits_nothing(&state, 3);
                    }
                    if epoch == came {
                        let entrant = newcomer(&state, 50);
                        state.insert_participant(Uid::new(3), entrant);
                        inherits_nothing(&state, 3);
                    }
                }
            }
        }
    }
    assert_eq!(cases, 4 * (5 + 6 + 7 + 5 + 8));
}

#[test]
fn removing_a_validator_deletes_its_weights_and_commits() {
    let row = [(2, 7), (3, MAX), (4, 9)];
    for at in 1..=6 {
        for replaced in [false, true] {
            let subnet = commit_reveal_subnet(2);
            let mut state = genesis(&subnet);
            for _ in 0..at {
                state = close(&state, &cycle(&subnet, &state, 2, &row));
            }
            assert!(state.commits_of(Uid::new(1)).count() > 0);
            vacate(&mut state, 1);
            if replaced {
                let entrant = newcomer(&state, 50);
                state.insert_participant(
                    Uid::new(1),
                    Participant { role: Role::Validator, ..entrant },
                );
            }
            assert_eq!(state.commits_of(Uid::new(1)).count(), 0);
            assert!(state.weights(Uid::new(1)).is_empty() && state.bonds(Uid::new(1)).is_empty());
            assert!(state.participant(Uid::new(1)).is_none_or(|participant| !participant.permit));
            let open = subnet.reveal(1, at, at, &row);
            assert_eq!(refusal(&state, &open), "not_registered");
            // The old commits are gone, so none expires and the uid's new participant forfeits
            // nothing.
            for _ in 0..4 {
                let executed = run(&state, &[]);
                let forfeited = forfeits(&executed);
                assert!(!forfeited.contains(&1), "{at} {replaced}: {forfeited:?}");
                state = close(&state, &[]);
            }
        }
    }
}

#[test]
fn yuma_sees_the_oldest_open_commit() {
    // Miner 4 registers in epoch 2. The weights for it are from epoch 3, but the commit of epoch 1
    // is still open.
    let subnet = commit_reveal_subnet(3);
    let row = [(2, MAX), (4, MAX)];
    let state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    let mut state = close(&state, &[]);
    vacate(&mut state, 4);
    let entrant = newcomer(&state, 50);
    state.insert_participant(Uid::new(4), entrant);
    let state = close(&state, &[subnet.commit(0, 3, 3, &row)]);
    let (first, third) = (subnet.reveal(0, 1, 1, &row), subnet.reveal(0, 3, 3, &row));
    // A newer open commit does not hide the older one.
    let masked = run(&state, &[third.clone(), subnet.commit(0, 4, 4, &row)]);
    assert_eq!(masked.state().weights(Uid::new(0)), row);
    assert_eq!(paid(&masked, 4), 0);
    assert!(paid(&run(&state, &[first, third]), 4) > 0);
}

#[test]
fn open_commits_can_be_revealed_after_commit_reveal_is_disabled() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX)];
    let mut state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    state.parameters.hyperparameters.commit_reveal_weights_enabled = false;
    let items = [subnet.reveal(0, 1, 1, &row), subnet.weights(0, 2, 2, &[(3, MAX)])];
    let executed = run(&state, &items);
    assert!(items.iter().all(|item| outcome(&executed, item) == Outcome::Applied));
    assert_eq!(executed.state().weights(Uid::new(0)), [(3, MAX)]);
    assert_eq!(updated(executed.state(), 0), 2);
}

#[test]
fn the_owners_uid_is_that_of_its_oldest_validator() {
    let subnet = commit_reveal_subnet_with(&[30, 20, 10], 1, |m| m.owner = Some(coldkey(3)));
    let mut state = genesis(&subnet);
    assert_eq!(state.owner_uid(), None, "a miner is never the owner's uid");
    for uid in [0, 1, 2] {
        state.slots[uid].as_mut().unwrap().coldkey = coldkey(3);
    }
    assert_eq!(state.owner_uid(), Some(Uid::new(0)));
    state.slots[0].as_mut().unwrap().registered_at = Epoch::new(1);
    assert_eq!(state.owner_uid(), Some(Uid::new(1)));
    // Anyone may register a validator in the owner's name, but only the owner can add its own
    // stake.
    state.slots[1].as_mut().unwrap().stake = Rao::ZERO;
    assert_eq!(state.owner_uid(), Some(Uid::new(2)));
}

#[test]
fn the_owners_validator_has_a_permit_beyond_max_validators() {
    let subnet = Subnet::with(&[30, 20, 10], 1, |m| m.hyperparameters.max_validators = 3);
    let permits = |owner: bool| {
        let mut state = genesis(&subnet);
        let mut manifest = (**state.manifest()).clone();
        state.parameters.hyperparameters.max_validators = 2;
        manifest.owner = owner.then(|| coldkey(2));
        state.manifest = std::sync::Arc::new(manifest);
        let after = close(&state, &[]);
        after.participants().filter(|(_, participant)| participant.permit).count()
    };
    assert_eq!((permits(false), permits(true)), (2, 3));
}

#[test]
fn the_owners_permit_never_grows_the_committee_beyond_256() {
    let subnet = Subnet::with(&[1_000; 256], 1, |m| {
        m.hyperparameters.max_validators = 256;
        m.hyperparameters.max_allowed_uids = 257;
        m.owner = Some(coldkey(256));
    });
    let mut state = genesis(&subnet);
    let owner = state.slots[256].as_mut().unwrap();
    (owner.role, owner.stake) = (Role::Validator, Rao::new(1));
    assert_eq!(state.owner_uid(), Some(Uid::new(256)));
    let after = close(&state, &[]);
    assert_eq!(after.committee().len(), 256);
    assert!(!after.participant(Uid::new(256)).unwrap().permit);
}

#[test]
fn a_reveal_never_rewinds_the_stored_seed() {
    let subnet = commit_reveal_subnet(1);
    let row = [(2, MAX)];
    let mut state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &row)]);
    let signer = state.slots[0].as_mut().unwrap();
    (signer.seed, signer.seed_epoch) = (element(0, 2), Epoch::new(2));
    let executed = run(&state, &[subnet.reveal(0, 1, 1, &row)]);
    let signer = executed.state().participant(Uid::new(0)).unwrap();
    assert_eq!((signer.seed, signer.seed_epoch), (element(0, 2), Epoch::new(2)));
    assert_eq!(executed.state().weights(Uid::new(0)), row);
}

#[test]
fn an_expired_commit_deletes_weights_of_the_same_epoch() {
    let subnet = commit_reveal_subnet(1);
    let mut state = close(&genesis(&subnet), &[subnet.commit(0, 1, 1, &[(2, MAX)])]);
    state = close(&state, &[]);
    for (updated, rest) in [(1, 0), (2, 1)] {
        let mut state = state.clone();
        state.slots[0].as_mut().unwrap().last_update = Epoch::new(updated);
        state.weights[0] = vec![(3, MAX)];
        let executed = run(&state, &[]);
        assert_eq!(executed.state().weights(Uid::new(0)).len(), rest, "{updated}");
    }
}
