//! Weights from the subnet's own code: posted vectors, and the worker method `weigh`.

use ganglion_subnet::scoring::Weighing;
use ganglion_subnet::supplied::{LOCAL_SUPPLIED, Supplied};
use ganglion_subnet::{Freshness, Input};
use ganglion_types::{
    Body, Canonical as _, Epoch, Hotkey, Item, Operation, PayoutRules, RegistryOp, Uid, op, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, coldkey, key, manifest};

const VALIDATORS: [usize; 3] = [0, 1, 2];

/// The hotkey of the miner at a uid.
fn miner(uid: u8) -> Hotkey {
    sign::hotkey_of(&key(uid + 1))
}

fn run(cluster: &mut Cluster, epoch: u64) {
    assert!(cluster.run_to_epoch(&VALIDATORS, epoch, 3 * epoch * EPOCH_MS));
}

/// Three validators, and the miners 3 and 4, which have no node.
fn external() -> Cluster {
    let mut manifest = manifest(&[30, 30, 30], 2);
    let rules = &mut manifest.hyperparameters;
    (rules.extensions.external_weights, rules.commit_reveal_weights_enabled) = (true, true);
    rules.extensions.payout = Some(PayoutRules::LEADER);
    let mut cluster = Cluster::new(5, manifest, &[0, 0], 0);
    [3, 4].into_iter().for_each(|at| cluster.kill(at));
    run(&mut cluster, 1);
    cluster
}

fn supply(cluster: &mut Cluster, valid_until: u64) {
    let vector = Supplied::new([(miner(3), 100), (miner(4), 400)], Epoch::new(valid_until));
    for at in VALIDATORS {
        cluster.give(at, Input::Supply(vector.clone()));
    }
}

/// Validator 0's weights in the ledger, and their epoch.
fn weights(cluster: &Cluster) -> (Vec<(u16, u16)>, u64) {
    let (state, uid) = (cluster.state(0), Uid::new(0));
    (state.weights(uid).to_vec(), state.participant(uid).unwrap().last_update.get())
}

#[test]
fn a_vector_is_published_across_restarts_until_it_expires_and_counts_once() {
    let mut cluster = external();
    supply(&mut cluster, 6);
    run(&mut cluster, 3);
    cluster.kill(0);
    cluster.start(0);
    run(&mut cluster, 10);
    assert_eq!(weights(&cluster), (vec![(3, 16_384), (4, u16::MAX)], 6));
    let results = cluster.host(1).results.iter();
    let counted = results.filter(|(_, result)| result.header.extensions.standings.unwrap().counted);
    assert_eq!(counted.map(|(epoch, _)| *epoch).collect::<Vec<_>>(), [3]);
    assert_eq!(cluster.host(1).odd.iter().filter(|note| note.contains("expired")).count(), 1);
    assert_eq!(cluster.workers.scored, (0, 0));
}

#[test]
fn a_late_vector_counts_once_although_a_restart_repeats_the_epochs_publication() {
    let mut cluster = external();
    // Epoch 2 is past its time for weights, but not yet certified.
    cluster.run_until(EPOCH_MS * 9 / 10, |_| false);
    assert_eq!(cluster.state(0).epoch().get(), 1);
    supply(&mut cluster, 6);
    for at in VALIDATORS {
        cluster.kill(at);
        cluster.start(at);
    }
    run(&mut cluster, 8);
    let results = cluster.host(1).results.iter();
    let counted = results.filter(|(_, result)| result.header.extensions.standings.unwrap().counted);
    assert_eq!(counted.map(|(epoch, _)| *epoch).collect::<Vec<_>>(), [4]);
}

#[test]
fn a_weight_follows_a_rotation_and_a_reused_uid_inherits_nothing() {
    let mut cluster = external();
    supply(&mut cluster, 100);
    let (subnet, valid_until) = (*cluster.state(0).subnet(), Epoch::new(9));
    let submit = |cluster: &mut Cluster, signer: u8, operation| {
        let op =
            RegistryOp { signer: *miner(signer - 1).as_bytes(), nonce: 0, valid_until, operation };
        cluster.submit(0, Item::sign(subnet, Body::RegistryOp(op), &key(signer)).to_bytes());
    };
    let consent = |owner: u8, of: u8| {
        sign::sign(&key(of + 1), op::consent_hash(&subnet, &coldkey(owner), &miner(of)).as_bytes())
    };
    submit(&mut cluster, 4, Operation::Deregister);
    run(&mut cluster, 3);
    let (role, max_price) = (ganglion_types::Role::Miner, ganglion_types::Rao::SUPPLY_MAX);
    let (hotkey, consent_20) = (miner(20), consent(101, 20));
    let register =
        Operation::BurnRegister { hotkey, role, seed_tail: None, max_price, consent: consent_20 };
    submit(&mut cluster, 101, register);
    run(&mut cluster, 7);
    assert_eq!(cluster.state(0).uid_of(&miner(20)), Some(Uid::new(3)));
    assert_eq!(weights(&cluster), (vec![(4, u16::MAX)], 6));

    let vector = Supplied::new([(miner(20), 1)], Epoch::new(100));
    cluster.give(0, Input::Supply(vector));
    let stored = cluster.host(0).local.get(LOCAL_SUPPLIED).unwrap().clone();
    let operation =
        Operation::RotateHotkey { from: miner(20), to: miner(21), consent: consent(101, 21) };
    let op = RegistryOp { signer: *coldkey(101).as_bytes(), nonce: 1, valid_until, operation };
    cluster.submit(0, Item::sign(subnet, Body::RegistryOp(op), &key(101)).to_bytes());
    run(&mut cluster, 12);
    assert_eq!(cluster.state(0).uid_of(&miner(21)), Some(Uid::new(3)));
    assert_eq!(weights(&cluster), (vec![(3, u16::MAX)], 11));

    // A node that skipped the rotation's epoch still has the old hotkey on its disk.
    cluster.kill(0);
    *cluster.disk(0).local.get_mut(LOCAL_SUPPLIED).unwrap() = stored;
    cluster.start(0);
    run(&mut cluster, 17);
    assert_eq!(weights(&cluster), (vec![(3, u16::MAX)], 16));
}

#[test]
fn weigh_replaces_the_average_and_a_failure_does_not_bring_it_back() {
    let mut manifest = manifest(&[30, 30, 30], 2);
    manifest.hyperparameters.activity_cutoff = 3;
    // By its answers, miner 3 would get all the weight.
    let mut cluster = Cluster::new(6, manifest, &[100, 0], 0);
    cluster.workers.weigh = Some(Weighing::Failed);
    run(&mut cluster, 2);
    assert_eq!(weights(&cluster), (vec![], 0));
    cluster.workers.weigh = Some(Weighing::New(vec![(miner(4), 7)]));
    run(&mut cluster, 3);
    cluster.workers.weigh = Some(Weighing::Renewed);
    run(&mut cluster, 8);
    assert_eq!(weights(&cluster), (vec![(4, u16::MAX)], 8));
    cluster.workers.weigh = Some(Weighing::Failed);
    run(&mut cluster, 13);
    // The vector expired after epoch 11, but nobody scores and no uid is vacant, so it is kept.
    assert_eq!(weights(&cluster), (vec![(4, u16::MAX)], 13));
    let first = |epoch| Freshness::of(&cluster.host(0).bundles[&epoch].items[0], cluster.state(0));
    let kinds = [8, 11, 13].map(|epoch| first(epoch).unwrap().2);
    assert_eq!(kinds, [Freshness::Scored, Freshness::Repeated, Freshness::Expired]);
    cluster.workers.weigh = None;
    run(&mut cluster, 14);
    assert_eq!(weights(&cluster), (vec![(3, u16::MAX)], 14));
}

#[test]
fn a_subnet_with_rounds_ignores_a_posted_vector() {
    let mut cluster = Cluster::new(7, manifest(&[30, 30, 30], 2), &[100, 0], 0);
    run(&mut cluster, 1);
    supply(&mut cluster, 100);
    run(&mut cluster, 2);
    assert_eq!(weights(&cluster), (vec![(3, u16::MAX)], 2));
}

#[test]
fn a_validator_whose_worker_may_not_run_does_not_repeat_its_old_weights() {
    let mut manifest = manifest(&[30, 30, 30], 2);
    manifest.hyperparameters.commit_reveal_weights_enabled = false;
    let mut cluster = Cluster::new(5, manifest, &[90, 60], 0);
    run(&mut cluster, 3);
    cluster.give(0, Input::Abstain);
    run(&mut cluster, 4);
    assert_eq!(weights(&cluster).1, 3);
    run(&mut cluster, 5);
    assert_eq!(weights(&cluster).1, 5);
}
