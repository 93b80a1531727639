//! The pool's capacity is partitioned, so that items that anyone can sign do not crowd out those of
//! committee members.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_subnet::Channel;
use ganglion_subnet::pool::{Part, Pool};
use ganglion_types::link::LinkOp;
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Coldkey, CutId, Digest, Epoch, Evidence, Hotkey,
    InclusionList, Item, Manifest, Operation, Rao, RegistryOp, Role, Round, Signature, SubnetId,
    Vote, VoteType, Weights, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

fn number(number: u16) -> [u8; 32] {
    let mut bytes = [7; 32];
    bytes[..2].copy_from_slice(&number.to_be_bytes());
    bytes
}

fn account_key(account: u16) -> SigningKey {
    SigningKey::from_bytes(&number(account))
}

/// The address of an account, which must be a valid public key.
fn account(account: u16) -> [u8; 32] {
    *sign::hotkey_of(&account_key(account)).as_bytes()
}

/// Returns a manifest with these account balances, one validator with nearly all stake and one with
/// little.
fn manifest_with(accounts: impl Iterator<Item = (u16, u64)>) -> Manifest {
    let mut manifest = manifest(&[99, 1], 0);
    let accounts = accounts
        .map(|(number, units)| (Coldkey::new(account(number)), Rao::new(units * Rao::PER_UNIT)));
    manifest.accounts = accounts.collect();
    manifest.accounts.sort_unstable();
    manifest
}

fn transfer(account: [u8; 32], nonce: u64) -> Item {
    let operation = Operation::Transfer { to: Coldkey::new([1; 32]), amount: Rao::new(1) };
    let valid_until = Epoch::new(9);
    let body = RegistryOp { signer: account, nonce, valid_until, operation };
    Item::unsigned(SubnetId::new([1; 32]), Body::RegistryOp(body))
}

fn weights(signer: u16, seq: u64) -> Item {
    let body = Weights {
        signer: Hotkey::new(number(signer)),
        mechid: 0,
        epoch: Epoch::new(1),
        seq,
        entries: vec![(0, 65_535)],
        task_preimage: Digest::ZERO,
    };
    Item::unsigned(SubnetId::new([1; 32]), Body::Weights(body))
}

#[test]
fn a_flood_of_operations_leaves_capacity_for_every_validators_weights() {
    let mut pool = Pool::default();
    for account in 0..200 {
        (0..32).for_each(|nonce| pool.insert(transfer(number(account), nonce)));
    }
    assert_eq!(pool.ids().count(), Part::Operations.most());
    for signer in 0..256 {
        for seq in 0..4 {
            let row = weights(signer, seq);
            assert_eq!(pool.has_capacity(&row), Ok(()), "row {seq} of {signer}");
            pool.insert(row);
        }
    }
    assert_eq!(pool.ids().count(), Part::Operations.most() + 256 * 4);
}

#[test]
fn a_full_pool_evicts_the_end_of_a_long_queue_for_any_accounts_first_operation() {
    let (poor, rich) = (account(1_000), account(1_001));
    let equal: Vec<[u8; 32]> = (0..24).map(account).collect();
    let accounts = (0..24).map(|number| (number, 10)).chain([(1_000, 9), (1_001, 11)]);
    let state = State::genesis(Arc::new(manifest_with(accounts))).unwrap();

    let mut pool = Pool::default();
    for account in &equal {
        (0..32).for_each(|nonce| pool.insert(transfer(*account, nonce)));
    }
    assert_eq!(pool.ids().count(), Part::Operations.most());
    assert!(takes(&mut pool, &state, &transfer(poor, 0)));
    assert!(takes(&mut pool, &state, &transfer(rich, 0)));
    let is_gone =
        |nonce| equal.iter().filter(|by| pool.get(&transfer(**by, nonce).id()).is_none()).count();
    assert_eq!((is_gone(30), is_gone(31)), (0, 2));
    assert_eq!(pool.ids().count(), Part::Operations.most());
}

fn of_hotkey(hotkey: [u8; 32], nonce: u64, valid_until: u64, operation: Operation) -> Item {
    let valid_until = Epoch::new(valid_until);
    let body = RegistryOp { signer: hotkey, nonce, valid_until, operation };
    Item::unsigned(SubnetId::new([1; 32]), Body::RegistryOp(body))
}

/// Evicts if necessary and inserts an item, like the arrival path. Returns whether the pool
/// accepted it.
fn takes(pool: &mut Pool, state: &State, item: &Item) -> bool {
    pool.evict_for(item, state);
    pool.insert(item.clone());
    pool.get(&item.id()).is_some()
}

#[test]
fn unstaked_hotkeys_crowd_out_neither_accounts_nor_staked_hotkeys() {
    let state = State::genesis(Arc::new(manifest(&[100], 0))).unwrap();
    let mut pool = Pool::default();
    let leave = |hotkey, nonce| of_hotkey(hotkey, nonce, 9, Operation::Deregister);
    for hotkey in 0..100 {
        (0..16).for_each(|nonce| pool.insert(leave(number(hotkey), nonce)));
    }
    assert_eq!(pool.ids().count(), Part::Tenancies.most());
    for account in 0..24 {
        (0..32).for_each(|nonce| pool.insert(transfer(number(account), nonce)));
    }
    assert_eq!(pool.ids().count(), Part::Tenancies.most() + Part::Operations.most());
    assert!(!takes(&mut pool, &state, &leave([0xff; 32], 0)));
    assert!(takes(&mut pool, &state, &leave(*sign::hotkey_of(&key(1)).as_bytes(), 0)));
}

#[test]
fn hotkeys_with_dust_stake_do_not_crowd_out_an_unstaked_hotkey() {
    let mut manifest = manifest(&[1; 65], 1);
    manifest.hyperparameters.max_validators = 65;
    for cheap in manifest.participants.iter_mut().skip(1).take(64) {
        cheap.stake = Rao::new(1);
    }
    let state = State::genesis(Arc::new(manifest)).unwrap();
    let leave = |number, nonce| {
        let hotkey = *sign::hotkey_of(&key(number)).as_bytes();
        of_hotkey(hotkey, nonce, 9, Operation::Deregister)
    };
    let mut pool = Pool::default();
    for number in 2..=65 {
        (0..4).for_each(|nonce| pool.insert(leave(number, nonce)));
    }
    assert_eq!(pool.ids().count(), Part::Tenancies.most());
    assert!(takes(&mut pool, &state, &leave(66, 0)));
}

#[test]
fn a_hotkey_has_one_registration_however_long_it_is_valid() {
    let register = |valid_until| {
        let (coldkey, prev) = (Coldkey::new([1; 32]), CutId::default());
        let operation =
            Operation::Register { coldkey, role: Role::Miner, seed_tail: None, prev, pow_nonce: 7 };
        of_hotkey(number(1), 0, valid_until, operation)
    };
    let mut pool = Pool::default();
    (1..300).for_each(|until| pool.insert(register(until)));
    assert_eq!(pool.ids().count(), 1);
}

#[test]
fn evidence_against_a_staked_hotkey_evicts_evidence_against_unstaked_ones() {
    let state = State::genesis(Arc::new(manifest(&[100], 0))).unwrap();
    let subnet = *state.subnet();
    let against = |key: &SigningKey, round| {
        let vote = |cut| {
            let (epoch, round) = (Epoch::new(1), Round::new(round));
            Vote::sign(&subnet, VoteType::Precommit, epoch, round, cut, key)
        };
        let evidence = Evidence::of_votes(&vote(None), &vote(Some(CutId::new([5; 32]))));
        Item::evidence(subnet, evidence.unwrap())
    };
    let nobody = |n| SigningKey::from_bytes(&number(n));
    let mut pool = Pool::default();
    for n in 0..32 {
        (0..8).for_each(|round| pool.insert(against(&nobody(n), round)));
    }
    assert_eq!(pool.ids().count(), Part::Evidence.most());
    assert!(takes(&mut pool, &state, &against(&key(1), 0)));
    assert_eq!(pool.ids().count(), Part::Evidence.most());
}

/// Returns an inclusion list for epoch 1, to be sent before any other member's.
fn early_list(subnet: SubnetId, member: &SigningKey) -> AgreementMessage {
    let (signer, epoch) = (sign::hotkey_of(member), Epoch::new(1));
    let list = InclusionList { signer, epoch, time: 1, body: Digest::ZERO, count: 0 };
    AgreementMessage::List(Item::sign(subnet, Body::InclusionList(list), member))
}

#[test]
fn eviction_stops_at_the_nodes_own_inclusion_list_not_at_a_peers_early_one() {
    let accounts = (0..24).map(|number| (number, 10)).chain([(1_000, 11), (1_001, 12)]);
    let mut cluster = Cluster::new(7, manifest_with(accounts), &[], 0);
    cluster.without_gossip.insert(0);
    cluster.run_until(3_000, |_| false);
    let subnet = *cluster.state(0).subnet();
    let member = cluster.nodes[1].hotkey;
    cluster.inject(0, member, Channel::Agreement, early_list(subnet, &key(2)).to_bytes());
    cluster.run_until(10, |_| false);
    let submit = |cluster: &mut Cluster, number, nonce, valid_until| {
        let operation = Operation::Transfer { to: Coldkey::new([1; 32]), amount: Rao::new(1) };
        let (signer, valid_until) = (account(number), Epoch::new(valid_until));
        let body = RegistryOp { signer, nonce, valid_until, operation };
        let item = Item::sign(subnet, Body::RegistryOp(body), &account_key(number));
        let before = cluster.host(0).submitted.len();
        cluster.submit(0, item.to_bytes());
        assert!(cluster.run_until(10, |cluster| cluster.host(0).submitted.len() > before));
        cluster.host(0).submitted.last().unwrap().clone()
    };
    for number in 0..24 {
        for (nonce, until) in (0..16).flat_map(|nonce| [(nonce, 5), (nonce, 6)]) {
            submit(&mut cluster, number, nonce, until).unwrap();
        }
    }
    submit(&mut cluster, 1_000, 0, 5).unwrap();
    assert!(cluster.run_until(EPOCH_MS, |cluster| !cluster.host(0).sent_lists.is_empty()));
    let refused = submit(&mut cluster, 1_001, 0, 5).unwrap_err();
    assert_eq!(refused, "the operation is refused: full");
}

#[test]
fn links_are_bounded_by_each_of_their_two_keys() {
    let link = |signer: u16, wallet: u16| {
        let link = LinkOp::new(Hotkey::new(number(wallet)), false, Signature::new([1; 64]));
        let operation = Operation::Link(link);
        let op =
            RegistryOp { signer: number(signer), nonce: 0, valid_until: Epoch::new(4), operation };
        Item::unsigned(SubnetId::new([1; 32]), Body::RegistryOp(op))
    };
    let mut pool = Pool::default();
    for other in 100..200 {
        pool.insert(link(1, other));
        pool.insert(link(other + 100, 2));
    }
    assert_eq!(pool.iter().count(), 2 * Pool::MEMBERSHIP_OPS);
    assert!(pool.has_capacity(&link(3, 4)).is_ok());
}
