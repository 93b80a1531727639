#![allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]

use ganglion_types::{ConsensusMode, Item, Uid};

use super::super::fixture::{Subnet, coldkey};
use super::super::state::State;
use super::super::{Table, admissible};
use super::tests::{MAX, close, genesis};

const MODE: u32 = 31;

/// One validator and two miners with liquid alpha. Coldkey 1 owns the subnet.
fn subnet(mode: Option<ConsensusMode>, bonds_penalty: u16) -> Subnet {
    Subnet::with(&[30], 2, |manifest| {
        manifest.owner = Some(coldkey(1));
        manifest.hyperparameters.liquid_alpha_enabled = true;
        manifest.hyperparameters.liquid_alpha_consensus_mode = mode;
        manifest.hyperparameters.bonds_penalty = bonds_penalty;
    })
}

/// Closes an epoch in which the validator moves all its weight to the other miner, and reloads the
/// state from its rows, as a restart or a snapshot does.
fn alternate(subnet: &Subnet, state: &State, more: &[Item]) -> State {
    let epoch = state.next_epoch().get();
    let miner = if epoch % 2 == 1 { 1 } else { 2 };
    let state = close(state, &[&[subnet.weights(0, epoch, epoch, &[(miner, MAX)])], more].concat());
    let reloaded = State::from_rows(state.manifest().clone(), state.head(), &state.rows()).unwrap();
    assert_eq!(reloaded, state);
    reloaded
}

fn after(subnet: &Subnet, epochs: u64) -> State {
    (0..epochs).fold(genesis(subnet), |state, _| alternate(subnet, &state, &[]))
}

fn bonds(state: &State) -> Vec<(u16, u16)> {
    state.bonds(Uid::new(0)).to_vec()
}

#[test]
fn the_mode_selects_the_consensus_that_bonds_follow() {
    let of = |mode, penalty, epochs| bonds(&after(&subnet(mode, penalty), epochs));
    let [current, previous, auto] = ConsensusMode::ALL.map(Some);
    assert_eq!(of(previous, MAX, 1), of(current, MAX, 1), "nothing is stored at first");
    // The bonds' rate is near `alpha_low` at distance 0 from the consensus, and near `alpha_high`
    // at distance 1.
    assert!(of(current, MAX, 2)[0].1 < 46_100 && of(previous, MAX, 2)[0].1 > 58_800);
    assert_eq!(of(None, MAX, 2), of(current, MAX, 2));
    assert_eq!(of(auto, MAX, 2), of(previous, MAX, 2));
    assert_eq!(of(auto, MAX - 1, 2), of(current, MAX - 1, 2));
}

#[test]
fn only_a_subnet_with_the_field_stores_consensus_and_can_revise_the_mode() {
    let without = subnet(None, MAX);
    let state = after(&without, 1);
    let key = (Table::Chain.number(), vec![2]);
    assert!(!state.rows().contains_key(&key));
    let refusal = admissible(&state, &without.revise(1, 0, 0, &[(MODE, 1)])).unwrap_err();
    assert_eq!(refusal.name(), "change");

    let with = subnet(Some(ConsensusMode::Current), MAX);
    let mut rows = state.rows();
    rows.insert(key.clone(), after(&with, 1).rows()[&key].clone());
    assert!(State::from_rows(state.manifest().clone(), state.head(), &rows).is_err());

    let state = alternate(&with, &genesis(&with), &[with.revise(1, 0, 0, &[(MODE, 1)])]);
    let state = alternate(&with, &state, &[]);
    assert_eq!(bonds(&state), bonds(&after(&with, 2)), "not yet in force");
    assert!(bonds(&alternate(&with, &state, &[]))[0].1 > bonds(&after(&with, 3))[0].1);
}

#[test]
fn a_uid_keeps_its_stored_consensus_through_rotation_and_loses_it_when_vacated() {
    let subnet = subnet(Some(ConsensusMode::Previous), MAX);
    let first = |item| alternate(&subnet, &genesis(&subnet), &[item]).consensus;
    assert_eq!(first(subnet.rotate(1, 0, 1, 9)), Some(vec![0, MAX, 0]));
    assert_eq!(first(subnet.deregister(1, 0)), Some(vec![0, 0, 0]));
}
