//! The rules that determine which callers miners serve.

use ganglion_consensus::ledger::{GATEWAYS_MAX, GATEWAYS_RECORD, State, execute, gateways_in};
use ganglion_types::{CutId, Item, Operation, Rao, Uid};

use crate::fixture::{Subnet, hotkey};

/// Validators with 70, 28, 1.9 and 0.1 % of the stake, and the miner 4.
fn subnet(least_stake: u32) -> (Subnet, State) {
    let stakes = [700, 280, 19, 1].map(|units| units * Rao::PER_UNIT);
    let subnet = Subnet::with(&stakes, 1, |manifest| {
        let extensions = &mut manifest.hyperparameters.extensions;
        (extensions.least_stake, extensions.records_per_uid) = (least_stake, 4);
    });
    let state = State::genesis(subnet.manifest.clone()).unwrap();
    (subnet, state)
}

fn list(gateways: &[u16]) -> Vec<u8> {
    let words: Vec<String> = gateways.iter().map(|number| hotkey(*number).to_string()).collect();
    words.join(" ").into_bytes()
}

fn authorise(subnet: &Subnet, state: &State, signer: u16, gateways: &[u16]) -> Item {
    let record = Operation::SetRecord { name: GATEWAYS_RECORD.into(), value: list(gateways) };
    let nonce = state.participant(Uid::new(signer)).unwrap().nonce;
    subnet.of_hotkey(signer, nonce, record)
}

fn close(state: &State, items: &[Item]) -> State {
    execute(state, state.chain().time + 1, items).unwrap().into_state(CutId::new([1; 32]))
}

/// Each caller's number with its validator's uid.
fn callers(state: &State) -> Vec<(u16, u16)> {
    let callers = state.callers().unwrap();
    (0..20).filter_map(|number| Some((number, callers.get(&hotkey(number))?.get()))).collect()
}

#[test]
fn validators_need_the_share_and_without_the_rule_everybody_calls() {
    assert_eq!(subnet(0).1.callers(), None);
    assert_eq!(callers(&subnet(20_000).1), [(0, 0), (1, 1)]);
    assert_eq!(callers(&subnet(19_000).1), [(0, 0), (1, 1), (2, 2)]);
}

#[test]
fn only_such_a_validator_authorises_gateways_and_it_can_revoke_them() {
    let (subnet, state) = subnet(20_000);
    let lists: [(u16, &[u16]); 4] = [(0, &[10]), (1, &[10, 11, 0, 3]), (2, &[12]), (4, &[13])];
    let state = close(&state, &lists.map(|(uid, list)| authorise(&subnet, &state, uid, list)));
    assert_eq!(callers(&state), [(0, 0), (1, 1), (3, 1), (10, 0), (11, 1)]);
    let state = close(&state, &[authorise(&subnet, &state, 1, &[])]);
    assert_eq!(callers(&state), [(0, 0), (1, 1), (10, 0)]);
}

#[test]
fn a_gateway_list_is_bounded_and_tolerates_arbitrary_content() {
    assert_eq!(gateways_in(&list(&[1; 10])).len(), GATEWAYS_MAX);
    assert_eq!(gateways_in(&[b"nobody\n", &list(&[7])[..]].concat()), [hotkey(7)]);
    assert_eq!(gateways_in(b"\xff"), []);
}
