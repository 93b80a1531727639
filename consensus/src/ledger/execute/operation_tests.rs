#![allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]

use ganglion_types::{
    Coldkey, CutId, Digest, Epoch, Hotkey, Item, Manifest, Operation, Rao, Role, Uid,
};

use super::super::fixture::{Subnet, coldkey, element, hotkey};
use super::super::former::Former;
use super::super::receipt::{Failure, Outcome};
use super::super::state::State;
use super::super::{Preflight, admissible, preflight};
use super::tests::stake_of;
use super::tests::{BALANCE, MAX, all_paid, balance, close, failure, genesis, outcome, paid, run};
use super::*;

mod delegation;
mod membership;
mod predictions;
mod registrations;
mod stake;

const UNIT: u64 = Rao::PER_UNIT;

fn refusal(state: &State, item: &Item) -> &'static str {
    admissible(state, item).map_or_else(|reason| reason.name(), |()| "admissible")
}

fn done(state: &State, items: &[Item]) -> State {
    let executed = run(state, items);
    for item in items {
        assert_eq!(outcome(&executed, item), Outcome::Applied, "{item:?}");
    }
    let cut = [u8::try_from(state.next_epoch().get() % 251).unwrap(); 32];
    executed.into_state(CutId::new(cut))
}

fn wait(state: State, epochs: u64) -> State {
    (0..epochs).fold(state, |state, _| done(&state, &[]))
}

fn short_unbonding(epochs: u64) -> impl FnOnce(&mut Manifest) {
    move |manifest| manifest.hyperparameters.unbonding_epochs = epochs
}

fn participant_of(state: &State, number: u16) -> super::super::Participant {
    *state.participant(state.uid_of(&hotkey(number)).unwrap()).unwrap()
}

fn predict(state: &State, item: &Item) -> Preflight {
    let Body::RegistryOp(op) = item.body() else { panic!() };
    preflight(state, op)
}
