//! Commit-reveal and evidence, tested on complete subnets.

use std::collections::BTreeSet;

use ganglion_subnet::Channel;
use ganglion_subnet::commit_reveal::LOCAL_SEALED;
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, CutId, Digest, Epoch, Item, Kind, Manifest, Operation,
    RegistryOp, Role, Round, Uid, Vote, VoteType, WeightCommit, seed,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest, next_chain_start};

const STAKES: [u64; 4] = [28, 26, 24, 22];
const VALIDATORS: [usize; 4] = [0, 1, 2, 3];

fn commit_reveal_manifest() -> Manifest {
    let mut manifest = manifest(&STAKES, 2);
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    manifest
}

fn cluster(seed: u64) -> Cluster {
    Cluster::new(seed, commit_reveal_manifest(), &[50, 90], 0)
}

fn kinds(cluster: &Cluster, epoch: u64, kind: Kind) -> usize {
    cluster.host(0).bundles[&epoch].items.iter().filter(|item| item.kind() == kind).count()
}

#[test]
fn weights_are_committed_in_one_epoch_and_revealed_in_the_next() {
    let mut cluster = cluster(41);
    assert!(cluster.run_to_epoch(&VALIDATORS, 6, 8 * EPOCH_MS));
    assert_eq!(
        (kinds(&cluster, 1, Kind::WeightCommit), kinds(&cluster, 1, Kind::WeightReveal)),
        (4, 0)
    );
    for epoch in 2..=6 {
        assert_eq!(kinds(&cluster, epoch, Kind::WeightCommit), 4, "epoch {epoch}");
        assert_eq!(kinds(&cluster, epoch, Kind::WeightReveal), 4, "epoch {epoch}");
    }
    // The weights in force are those of the previous epoch, and the better miner earns more.
    let state = cluster.state(0);
    for uid in (0..4).map(Uid::new) {
        assert_eq!(state.participant(uid).unwrap().last_update, Epoch::new(5));
        let row = state.weights(uid);
        assert!(row.iter().any(|(target, weight)| (*target, *weight) == (5, 65_535)), "{row:?}");
    }
    let last = &cluster.host(0).results[&6];
    assert!(last.rows[5].paid > last.rows[4].paid);
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn weights_meet_min_allowed_weights_even_with_fewer_miners() {
    let mut manifest = manifest(&STAKES, 6);
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    manifest.hyperparameters.min_allowed_weights = 8;
    let mut cluster = Cluster::new(46, manifest, &[50, 60, 70, 80, 90, 95], 0);
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 7 * EPOCH_MS));
    for epoch in 2..=4 {
        assert_eq!(kinds(&cluster, epoch, Kind::WeightReveal), 4, "epoch {epoch}");
    }
    let last = &cluster.host(0).results[&4];
    assert!(last.rows.iter().all(|row| row.paid.get() > 0), "{:?}", last.rows);
}

#[test]
fn validators_do_not_commit_to_inadmissible_weights() {
    let mut manifest = commit_reveal_manifest();
    // With only two miners, no weight vector can limit each of them to a third.
    manifest.hyperparameters.max_weights_limit = 21_845;
    let mut cluster = Cluster::new(47, manifest, &[50, 90], 0);
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 7 * EPOCH_MS));
    for at in VALIDATORS {
        let host = cluster.host(at);
        assert!(host.sent_weights.is_empty(), "{:?}", host.sent_weights);
        assert_eq!(host.odd.len(), 1, "{:?}", host.odd);
        assert!(host.odd[0].contains("2 miners have a score"), "{:?}", host.odd);
    }
}

#[test]
fn a_restarted_validator_reveals_its_committed_weights() {
    let mut cluster = cluster(42);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    // Validator 3 publishes its commit for epoch 4, stops before the cut is decided, and restarts
    // in epoch 5.
    assert!(cluster.run_until(EPOCH_MS, |cluster| {
        cluster.host(3).sent_weights.contains(&(Kind::WeightCommit, 4))
    }));
    cluster.run_until(1_500, |_| false);
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2], 4, 3 * EPOCH_MS));
    cluster.start(3);
    assert!(cluster.run_to_epoch(&VALIDATORS, 6, 4 * EPOCH_MS));
    let reveal =
        [5, 6].into_iter().flat_map(|epoch| &cluster.host(0).bundles[&epoch].items).any(|item| {
            matches!(item.body(), Body::WeightReveal(reveal) if reveal.epoch == Epoch::new(4)
            && reveal.signer == cluster.nodes[3].hotkey)
        });
    assert!(reveal, "the commit of epoch 4 was never revealed");
    cluster.assert_one_cut_per_epoch();
}

/// The cut may include only the first commit, so a second commit to different weights could never
/// be revealed.
#[test]
fn a_validator_that_restarts_before_the_cut_commits_to_the_same_row_again() {
    let mut cluster = cluster(45);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    let committed =
        |cluster: &Cluster| cluster.host(3).sent_weights.contains(&(Kind::WeightCommit, 4));
    assert!(cluster.run_until(EPOCH_MS, committed));
    let sealed = cluster.host(3).local[LOCAL_SEALED].clone();
    VALIDATORS.into_iter().for_each(|at| cluster.kill(at));
    VALIDATORS.into_iter().for_each(|at| cluster.start(at));
    assert!(cluster.run_until(2 * EPOCH_MS, committed));
    assert!(cluster.host(3).local[LOCAL_SEALED] == sealed, "another row");
}

#[test]
fn an_unrevealed_commit_costs_the_weights_and_one_dividend() {
    let mut cluster = cluster(43);
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 7 * EPOCH_MS));
    assert!(cluster.run_until(EPOCH_MS, |cluster| {
        cluster.host(3).sent_weights.contains(&(Kind::WeightCommit, 5))
    }));
    cluster.run_until(1_500, |_| false);
    cluster.kill(3);
    // Cut 5 includes its commit. Cuts 6 and 7 could include the reveal, and cut 7 expires the
    // commit.
    assert!(cluster.run_to_epoch(&[0, 1, 2], 8, 5 * EPOCH_MS));
    let dividend = |epoch: u64| cluster.host(0).results[&epoch].rows[3].paid.get();
    assert!(dividend(6) > 0, "it was paid while its row was in force");
    assert_eq!(dividend(7), 0, "the expiry costs the dividend of its epoch");
    assert!(cluster.state(0).weights(Uid::new(3)).is_empty());
    cluster.assert_one_cut_per_epoch();
}

/// Delivers a message signed by validator 3 to the other validators.
fn gossip_as_3(cluster: &mut Cluster, channel: Channel, bytes: &[u8]) {
    let from = cluster.nodes[1].hotkey;
    for to in [0, 1, 2] {
        cluster.inject(to, from, channel, bytes.to_vec());
    }
}

#[test]
fn two_votes_for_one_slot_are_proven_and_punished_in_the_next_cut() {
    let mut cluster = cluster(44);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    let subnet = *cluster.state(0).subnet();
    let stake = cluster.state(0).participant(Uid::new(3)).unwrap().stake.get();
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| {
        VALIDATORS.iter().all(|at| cluster.host(*at).sent_epochs.contains(&4))
    }));
    for byte in [7, 8] {
        let cut = Some(CutId::new([byte; 32]));
        let vote =
            Vote::sign(&subnet, VoteType::Prevote, Epoch::new(4), Round::new(0), cut, &key(4));
        gossip_as_3(&mut cluster, Channel::Agreement, &AgreementMessage::Vote(vote).to_bytes());
    }
    // The others continue. The offender is out of the committee and has lost a twentieth of its
    // stake.
    assert!(cluster.run_to_epoch(&[0, 1, 2], 7, 6 * EPOCH_MS));
    let evidence = (4..=6).fold(0, |sum, epoch| sum + kinds(&cluster, epoch, Kind::Evidence));
    assert_eq!(evidence, 1, "the offence counts once");
    let state = cluster.state(0);
    assert_eq!(state.uid_of(&cluster.nodes[3].hotkey), None, "its hotkey is retired");
    assert_eq!(state.committee().len(), 3);
    assert_eq!(state.chain().slashed.get(), stake * 3_277 / 65_535);
    for at in [0, 1, 2] {
        assert_eq!(cluster.state(at).root(), state.root());
    }
}

#[test]
fn commit_equivocation_forfeits_only_that_epoch() {
    let mut cluster = cluster(45);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    let subnet = *cluster.state(0).subnet();
    let stake = cluster.state(0).participant(Uid::new(3)).unwrap().stake;
    for byte in [7, 8] {
        let commit = Body::WeightCommit(WeightCommit {
            signer: cluster.nodes[3].hotkey,
            mechid: 0,
            epoch: Epoch::new(4),
            seq: 1_000_000,
            commitment: Digest::new([byte; 32]),
        });
        let item = Item::sign(subnet, commit, &key(4));
        gossip_as_3(&mut cluster, Channel::Weights, &item.to_bytes());
    }
    assert!(cluster.run_to_epoch(&VALIDATORS, 7, 6 * EPOCH_MS));
    let paid = |epoch: u64| cluster.host(0).results[&epoch].rows[3].paid.get();
    assert!([4, 5].into_iter().any(|epoch| paid(epoch) == 0), "it cost no dividend");
    assert!(paid(7) > 0, "it keeps validating");
    let entry = *cluster.state(0).participant(Uid::new(3)).unwrap();
    assert_eq!(entry.stake, stake, "it is not slashed");
    assert_eq!(cluster.state(0).committee().len(), 4);
    cluster.assert_one_cut_per_epoch();
}

/// Returns the operation with which validator `at` registers its next task-seed chain.
fn serve(cluster: &Cluster, at: usize) -> Vec<u8> {
    let (state, hotkey) = (cluster.state(at), cluster.nodes[at].hotkey);
    let entry = state.participant(state.uid_of(&hotkey).unwrap()).unwrap();
    let seed_tail = seed::element(&next_chain_start(at), 0);
    let op = RegistryOp {
        signer: *hotkey.as_bytes(),
        nonce: entry.nonce,
        valid_until: Epoch::new(state.epoch().get() + 5),
        operation: Operation::Serve { role: Role::Validator, seed_tail },
    };
    Item::sign(*state.subnet(), Body::RegistryOp(op), &key(at as u8 + 1)).to_bytes()
}

#[test]
fn a_validator_that_begins_another_seed_chain_while_it_runs_loses_no_dividend() {
    let mut cluster = cluster(45);
    assert!(cluster.run_to_epoch(&VALIDATORS, 4, 7 * EPOCH_MS));
    let bytes = serve(&cluster, 3);
    cluster.submit(3, bytes);
    assert!(cluster.run_to_epoch(&VALIDATORS, 5, 2 * EPOCH_MS));
    let entry = |cluster: &Cluster| *cluster.state(0).participant(Uid::new(3)).unwrap();
    let tail = seed::element(&next_chain_start(3), 0).unwrap();
    assert_eq!((entry(&cluster).seed, entry(&cluster).seed_epoch), (tail, Epoch::new(5)));
    // The validator keeps committing, and reveals its commits of epochs 4 and 5 with the old chain.
    // It also finds its position in the new chain after a restart.
    assert!(cluster.run_to_epoch(&VALIDATORS, 7, 3 * EPOCH_MS));
    cluster.kill(3);
    cluster.start(3);
    assert!(cluster.run_to_epoch(&VALIDATORS, 12, 7 * EPOCH_MS));
    let host = cluster.host(0);
    for epoch in 3..=12 {
        assert!(host.results[&epoch].rows[3].paid.get() > 0, "epoch {epoch}");
    }
    let own = |item: &Item| match item.body() {
        Body::WeightReveal(reveal) if reveal.signer == cluster.nodes[3].hotkey => {
            Some(reveal.epoch.get())
        }
        _ => None,
    };
    let opened: BTreeSet<u64> =
        host.bundles.values().flat_map(|bundle| bundle.items.iter().filter_map(own)).collect();
    assert!((1..=10).all(|epoch| opened.contains(&epoch)), "{opened:?}");
    assert!(entry(&cluster).seed_epoch >= Epoch::new(10), "the new chain is revealed");
    cluster.assert_one_cut_per_epoch();
}
