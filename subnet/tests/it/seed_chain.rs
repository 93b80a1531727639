//! A validator renews its task-seed chain by itself.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use ganglion_consensus::ledger::{Participant as Member, State, Table};
use ganglion_types::seed::{self, CHAIN_LENGTH, Chain, GAP_MAX, PERIOD};
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, Item, Manifest, Operation, RegistryOp, RegistrySource,
    Role, Uid, op, proto, sign,
};
use prost::Message as _;

use crate::cluster::{Cluster, EPOCH_MS, chain_start, coldkey, key, manifest, next_chain_start};

/// The validator under test. Node 0 can certify epochs without it.
const SMALL: usize = 1;
/// The first epoch in which a genesis chain is renewed.
const DUE: u64 = CHAIN_LENGTH - 8_192;

fn cluster(change: impl FnOnce(&mut Manifest)) -> Cluster {
    let mut manifest = manifest(&[90, 10], 1);
    change(&mut manifest);
    let mut cluster = Cluster::new(28, manifest, &[100], 0);
    run(&mut cluster, 2);
    cluster
}

fn run(cluster: &mut Cluster, epoch: u64) {
    assert!(cluster.run_to_epoch(&[0], epoch, 30 * EPOCH_MS), "epoch {epoch}");
}

fn member(cluster: &Cluster) -> Member {
    *cluster.state(0).participant(Uid::new(SMALL as u16)).unwrap()
}

fn period_chain(cluster: &Cluster, hotkey: u8, period: u64) -> Chain {
    Chain::new(&seed::period_start(&key(hotkey), cluster.state(0).subnet(), period))
}

/// Restarts the subnet after `epoch`, as if each validator had last revealed an element of its present
/// chain in `revealed`.
fn skip_to(cluster: &mut Cluster, epoch: u64, revealed: u64) {
    let state = cluster.state(0);
    let mut rows = state.rows();
    rows.retain(|(table, _), _| *table != Table::Commits.number());
    let row = rows.get_mut(&(Table::Chain.number(), Vec::new())).unwrap();
    *row = proto::ChainRow { epoch, ..proto::ChainRow::decode(&**row).unwrap() }.encode_to_vec();
    for uid in 0..2_u8 {
        let at = (Table::Participants.number(), vec![0, uid]);
        let mut row = proto::ParticipantRow::decode(&*rows[&at]).unwrap();
        let chain = match row.nonce {
            0 => Chain::new(&chain_start(uid.into())),
            _ => period_chain(cluster, uid + 1, row.seed_epoch / PERIOD),
        };
        let distance = chain.distance(&Digest::from_slice(&row.seed).unwrap()).unwrap();
        row.seed = chain.element(distance + revealed - row.seed_epoch).unwrap().as_bytes().to_vec();
        (row.seed_epoch, row.last_update) = (revealed, revealed);
        rows.insert(at, row.encode_to_vec());
    }
    let state = State::from_rows(state.manifest().clone(), state.head(), &rows).unwrap();
    cluster.restart_at(state);
}

/// The epochs and elements of the small validator's certified weights.
fn weights(cluster: &Cluster) -> Vec<(u64, Digest)> {
    let hotkey = member(cluster).hotkey;
    let items = cluster.host(0).bundles.values().flat_map(|bundle| &bundle.items);
    let own = items.filter(|item| item.body().signer() == hotkey.as_bytes());
    own.filter_map(|item| match item.body() {
        Body::Weights(body) => Some((body.epoch.get(), body.task_preimage)),
        Body::WeightReveal(body) => Some((body.epoch.get(), body.task_preimage)),
        _ => None,
    })
    .collect()
}

/// Runs past these epochs. Each must have weights, and no element may have served twice.
fn assert_weights(cluster: &mut Cluster, epochs: RangeInclusive<u64>) {
    run(cluster, epochs.end() + 1);
    let all = weights(cluster);
    let found: Vec<u64> = all.iter().map(|(epoch, _)| *epoch).collect();
    assert!(epochs.clone().all(|epoch| found.contains(&epoch)), "{epochs:?} in {found:?}");
    assert_eq!(all.iter().map(|(_, element)| element).collect::<BTreeSet<_>>().len(), all.len());
    cluster.assert_one_cut_per_epoch();
}

fn assert_on_period_chain(cluster: &Cluster, hotkey: u8) {
    let (member, epoch) = (member(cluster), member(cluster).seed_epoch.get());
    let element = period_chain(cluster, hotkey, epoch / PERIOD).element(epoch % PERIOD);
    assert_eq!(Some(member.seed), element);
}

/// Submits an operation of the small validator's hotkey, as its operator would.
fn command(cluster: &mut Cluster, operation: Operation) {
    let (member, state) = (member(cluster), cluster.state(0));
    let valid_until = Epoch::new(state.epoch().get() + 16);
    let op = RegistryOp {
        signer: *member.hotkey.as_bytes(),
        nonce: member.nonce,
        valid_until,
        operation,
    };
    let bytes = Item::sign(*state.subnet(), Body::RegistryOp(op), &key(2)).to_bytes();
    cluster.submit(SMALL, bytes);
}

#[test]
fn repeated_renewals_lose_no_weights_in_either_weights_mode() {
    for is_hidden in [false, true] {
        let mut cluster = cluster(|manifest| {
            manifest.hyperparameters.commit_reveal_weights_enabled = is_hidden;
        });
        let renewals = [DUE].into_iter().chain((2..=4).map(|period| period * PERIOD));
        for (count, due) in (1..).zip(renewals) {
            skip_to(&mut cluster, due - 4, due - 4);
            run(&mut cluster, due - 1);
            assert_eq!(member(&cluster).nonce, count - 1);
            assert_weights(&mut cluster, due - 1..=due + 2);
            assert_eq!(member(&cluster).nonce, count);
            assert_on_period_chain(&cluster, 2);
            assert_eq!(cluster.host(SMALL).odd, Vec::<String>::new());
        }
    }
}

#[test]
fn a_subnet_with_an_external_registry_renews_too() {
    let registry = RegistrySource { genesis: Digest::new([7; 32]), netuid: 11, every: 100 };
    let mut cluster = cluster(|manifest| manifest.registry = Some(registry));
    skip_to(&mut cluster, DUE - 4, DUE - 4);
    assert_weights(&mut cluster, DUE - 1..=DUE + 2);
    assert_on_period_chain(&cluster, 2);
}

#[test]
fn an_exhausted_chain_and_a_long_absence_are_recovered_from() {
    let mut cluster = cluster(|_| {});
    let end = CHAIN_LENGTH;
    // The chain's end; an absence within one period; an absence of many periods.
    let cases = [(end + 5, end), (end + 3 * GAP_MAX, end + 20), (50 * PERIOD, end + 4 * GAP_MAX)];
    for (epoch, revealed) in cases {
        skip_to(&mut cluster, epoch, revealed);
        assert_weights(&mut cluster, epoch + 3..=epoch + 4);
        assert_on_period_chain(&cluster, 2);
    }
    assert_eq!(member(&cluster).nonce, 3);
}

#[test]
fn a_lost_renewal_is_signed_again_also_after_a_restart() {
    let mut cluster = cluster(|_| {});
    skip_to(&mut cluster, DUE - 4, DUE - 4);
    let cut_off = |cluster: &mut Cluster, on| [0, 2].map(|at| cluster.partition(SMALL, at, on));
    // The cut is in transit when the links fail, so the validator signs a renewal that reaches no
    // peer.
    run(&mut cluster, DUE - 1);
    cut_off(&mut cluster, true);
    assert!(cluster.run_to_epoch(&[SMALL], DUE - 1, EPOCH_MS));
    run(&mut cluster, DUE + 1);
    assert_eq!(member(&cluster).nonce, 0);
    cluster.kill(SMALL);
    cut_off(&mut cluster, false);
    cluster.start(SMALL);
    assert_weights(&mut cluster, DUE + 5..=DUE + 6);
    assert_eq!(member(&cluster).nonce, 1);
    assert_on_period_chain(&cluster, 2);
}

#[test]
fn a_chain_that_the_operator_registers_serves_for_one_epoch() {
    let mut cluster = cluster(|_| {});
    let serve =
        |start| Operation::Serve { role: Role::Validator, seed_tail: seed::element(&start, 0) };
    command(&mut cluster, serve(next_chain_start(SMALL)));
    assert_weights(&mut cluster, 1..=5);
    assert_eq!(member(&cluster).nonce, 2);
    // This chain's elements are already public, so the node returns to the period's chain, at a
    // later element.
    command(&mut cluster, serve(chain_start(SMALL)));
    run(&mut cluster, 10);
    let elements: Vec<Digest> = weights(&cluster).into_iter().map(|(_, element)| element).collect();
    assert_eq!((elements.len(), elements.iter().collect::<BTreeSet<_>>().len()), (10, 9));
    assert_eq!(member(&cluster).nonce, 4);
    assert_on_period_chain(&cluster, 2);
}

#[test]
fn a_pending_command_of_the_operator_keeps_its_nonce() {
    let mut cluster = cluster(|_| {});
    skip_to(&mut cluster, CHAIN_LENGTH, CHAIN_LENGTH);
    command(&mut cluster, Operation::Serve { role: Role::Miner, seed_tail: None });
    run(&mut cluster, CHAIN_LENGTH + 3);
    assert_eq!((member(&cluster).role, member(&cluster).nonce), (Role::Miner, 1));
    let items = cluster.host(0).bundles.values().flat_map(|bundle| &bundle.items);
    let hotkey = member(&cluster).hotkey;
    assert_eq!(items.filter(|item| item.body().signer() == hotkey.as_bytes()).count(), 1);
}

#[test]
fn a_rotated_hotkey_registers_its_own_chain() {
    let mut cluster = cluster(|_| {});
    let (subnet, to) = (*cluster.state(0).subnet(), sign::hotkey_of(&key(9)));
    let consent = sign::sign(&key(9), op::consent_hash(&subnet, &coldkey(102), &to).as_bytes());
    let operation = Operation::RotateHotkey { from: member(&cluster).hotkey, to, consent };
    let signer = *coldkey(102).as_bytes();
    let op = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
    cluster.submit(0, Item::sign(subnet, Body::RegistryOp(op), &key(102)).to_bytes());
    cluster.join(key(9), 0);
    assert_weights(&mut cluster, 5..=7);
    assert_on_period_chain(&cluster, 9);
    let results = &cluster.host(0).results;
    assert!((2..=8).all(|epoch| !results[&epoch].rows[SMALL].paid.is_zero()));
}

#[test]
fn a_validator_without_a_permit_keeps_its_chain_usable() {
    let mut cluster = cluster(|_| {});
    let state = cluster.state(0);
    let (mut rows, at) = (state.rows(), (Table::Participants.number(), vec![0, 1]));
    let row = proto::ParticipantRow::decode(&*rows[&at]).unwrap();
    rows.insert(at, proto::ParticipantRow { permit: false, stake: 0, ..row }.encode_to_vec());
    cluster.restart_at(State::from_rows(state.manifest().clone(), state.head(), &rows).unwrap());
    skip_to(&mut cluster, 600, 2);
    run(&mut cluster, 603);
    let member = member(&cluster);
    assert!(!member.permit && member.seed_epoch.get() > 600);
    assert_eq!(Some(member.seed), seed::element(&chain_start(SMALL), member.seed_epoch.get()));
}
