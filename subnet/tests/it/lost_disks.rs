//! Validators that have lost epochs which they signed: who may vouch for them, and what proves that
//! an epoch is certified.

use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_subnet::close::voting::RESTART_WAIT_MS;
use ganglion_subnet::{Doubt, Input};
use ganglion_types::Epoch;

use crate::cluster::{Cluster, EPOCH_MS, manifest};

const LAST: u64 = 6;

/// A subnet with three miners and an observer, in which every node has stopped after `LAST`.
fn stopped(seed: u64, stakes: &[u64]) -> Cluster {
    let mut cluster = Cluster::new(seed, manifest(stakes, 3), &[50, 70, 90], 1);
    let all: Vec<usize> = (0..cluster.nodes.len()).collect();
    assert!(cluster.run_to_epoch(&all, LAST, 10 * EPOCH_MS));
    all.into_iter().for_each(|at| cluster.kill(at));
    // Their last requests must not reach the next processes.
    cluster.run_until(EPOCH_MS, |_| false);
    cluster
}

/// Starts a node with the epochs up to `last`, and without its slashing-protection data.
fn start_from(cluster: &mut Cluster, at: usize, last: u64, doubt: Option<Doubt>) {
    cluster.forget_signing(at);
    let disk = cluster.disk(at);
    disk.bundles.retain(|epoch, _| *epoch <= last);
    disk.local.extend(doubt.map(|doubt| (LOCAL_RESTORED, doubt.to_bytes().to_vec())));
    cluster.start(at);
}

fn signs(cluster: &mut Cluster, at: usize) -> bool {
    cluster.run_until(6 * EPOCH_MS, |cluster| !cluster.host(at).sent_epochs.is_empty())
}

fn resume(cluster: &mut Cluster, at: usize) {
    let epoch = cluster.state(at).next_epoch();
    cluster.give(at, Input::Resume(epoch));
}

fn restart(cluster: &mut Cluster, at: usize) {
    cluster.kill(at);
    cluster.start(at);
}

#[test]
fn only_a_registered_peer_that_kept_its_data_vouches() {
    // The miner is restored too, starts empty, or was stopped before the backup.
    for (last, doubt) in
        [(3, Some(Doubt::Restored)), (3, Some(Doubt::Accepted)), (0, None), (1, None)]
    {
        let mut cluster = stopped(1, &[100]);
        start_from(&mut cluster, 0, 3, Some(Doubt::Restored));
        start_from(&mut cluster, 1, last, doubt);
        start_from(&mut cluster, 4, 3, None);
        assert!(!signs(&mut cluster, 0), "{last} {doubt:?}");
        assert_eq!(cluster.state(1).epoch().get(), 3);

        restart(&mut cluster, 0);
        restart(&mut cluster, 1);
        assert!(!signs(&mut cluster, 0), "after a restart: {last} {doubt:?}");

        cluster.start(2);
        assert!(cluster.run_to_epoch(&[0, 1, 2], LAST + 2, 8 * EPOCH_MS));
        cluster.assert_one_cut_per_epoch();
    }
}

/// Returns how long a sole validator that has just started takes to sign.
fn time_to_sign(cluster: &mut Cluster) -> u64 {
    let started = cluster.now;
    assert!(signs(cluster, 0));
    cluster.now - started
}

#[test]
fn a_sole_validator_waits_for_a_peer_after_a_restart_but_not_for_ever() {
    let mut alone = stopped(1, &[100]);
    alone.start(0);
    let waited = time_to_sign(&mut alone);
    assert!((RESTART_WAIT_MS..RESTART_WAIT_MS + EPOCH_MS).contains(&waited), "{waited}");

    let mut with_miner = stopped(1, &[100]);
    [1, 0].into_iter().for_each(|at| with_miner.start(at));
    assert!(time_to_sign(&mut with_miner) < RESTART_WAIT_MS / 2);
}

#[test]
fn a_sole_validator_on_an_old_disk_learns_the_later_epochs_from_a_late_peer() {
    // A miner that is further behind connects at once, and must not echo the validator's word.
    for behind in [None, Some(0), Some(1)] {
        let mut cluster = stopped(1, &[100]);
        start_from(&mut cluster, 0, 3, None);
        behind.into_iter().for_each(|last| start_from(&mut cluster, 2, last, None));
        cluster.run_until(RESTART_WAIT_MS - 5_000, |_| false);
        assert!(cluster.host(0).sent_epochs.is_empty(), "{behind:?}");

        cluster.start(1);
        assert!(cluster.run_to_epoch(&[0, 1], LAST + 2, 20 * EPOCH_MS));
        cluster.assert_one_cut_per_epoch();
    }
}

#[test]
fn a_node_without_epochs_vouches_for_nobody() {
    let mut cluster = stopped(2, &[100]);
    start_from(&mut cluster, 0, 0, Some(Doubt::Empty));
    start_from(&mut cluster, 1, 0, None);
    assert!(!signs(&mut cluster, 0));
    resume(&mut cluster, 0);
    assert!(signs(&mut cluster, 0));
}

#[test]
fn resuming_one_node_ends_the_wait_after_every_node_was_restored() {
    for resumed in [0, 3] {
        let mut cluster = stopped(3, &[34, 33, 33]);
        for (at, last) in [2, 3, 1, 4, 2, 2, 1].into_iter().enumerate() {
            start_from(&mut cluster, at, last, Some(Doubt::Restored));
        }
        assert!((0..3).all(|at| !signs(&mut cluster, at)));
        resume(&mut cluster, resumed);
        assert!(cluster.run_to_epoch(&[0, 1, 2, 3], LAST, 10 * EPOCH_MS));
        cluster.assert_one_cut_per_epoch();
    }
}

#[test]
fn a_proven_epoch_is_not_signed_again() {
    for (last, cuts_from) in [(0, 1), (0, 5), (LAST - 1, 1)] {
        let mut cluster = stopped(4, &[100]);
        cluster.disk(4).items_from = LAST + 1;
        cluster.disk(4).cuts_from = cuts_from;
        cluster.start(4);
        start_from(&mut cluster, 0, last, None);
        assert!(!signs(&mut cluster, 0), "{last} {cuts_from}");
        resume(&mut cluster, 0);
        assert!(!signs(&mut cluster, 0), "resumed beside the peer");

        cluster.kill(4);
        restart(&mut cluster, 0);
        assert!(!signs(&mut cluster, 0), "the proof was forgotten");

        cluster.start(1);
        assert!(cluster.run_to_epoch(&[0, 1], LAST + 2, 8 * EPOCH_MS));
        cluster.assert_one_cut_per_epoch();
    }
}

#[test]
fn a_proof_stops_a_signing_validator_until_its_source_is_given_up() {
    let mut cluster = stopped(5, &[100]);
    start_from(&mut cluster, 0, 2, None);
    // It has no signing record, so it waits until its epoch is overdue, and for its peers.
    assert!(cluster.run_until(RESTART_WAIT_MS + EPOCH_MS, |cluster| cluster.host(0).signing));
    cluster.disk(1).items_from = LAST;
    cluster.start(1);
    assert!(!cluster.run_to_epoch(&[0], 4, 6 * EPOCH_MS));

    cluster.kill(1);
    restart(&mut cluster, 0);
    assert!(!signs(&mut cluster, 0));
    resume(&mut cluster, 0);
    assert!(cluster.run_to_epoch(&[0], LAST, 8 * EPOCH_MS));
}

#[test]
fn claims_and_false_certificates_delay_only_a_waiting_node() {
    for (doubt, is_delayed) in
        [(None, false), (Some(Doubt::Copied), false), (Some(Doubt::Restored), true)]
    {
        let mut cluster = stopped(6, &[100]);
        let disk = cluster.disk(1);
        disk.items_from = LAST;
        let forged = disk.bundles[&1].certificate.signatures.clone();
        for bundle in disk.bundles.values_mut() {
            bundle.certificate.signatures.clone_from(&forged);
        }
        cluster.start(1);
        start_from(&mut cluster, 2, 2, None);
        start_from(&mut cluster, 0, 2, doubt);
        assert_eq!(signs(&mut cluster, 0), !is_delayed, "{doubt:?}");
    }
}

#[test]
fn a_miners_false_claim_ends_once_all_other_members_vouch() {
    // With 50 %, either other member could have completed a quorum that the third knows nothing of.
    for (stakes, ends) in [([33, 33, 33], true), ([40, 35, 25], true), ([50, 25, 25], false)] {
        let mut cluster = stopped(9, &stakes);
        let disk = cluster.disk(3);
        disk.items_from = LAST;
        let forged = disk.bundles[&1].certificate.signatures.clone();
        for bundle in disk.bundles.values_mut() {
            bundle.certificate.signatures.clone_from(&forged);
        }
        cluster.start(3);
        start_from(&mut cluster, 0, 2, Some(Doubt::Restored));
        start_from(&mut cluster, 1, 2, None);
        assert!(!signs(&mut cluster, 0), "the third member may have the claimed epochs");

        start_from(&mut cluster, 2, 2, None);
        assert_eq!(signs(&mut cluster, 0), ends, "{stakes:?}");
    }
}

#[test]
fn the_side_of_a_fork_that_a_checkpoint_rejects_proves_nothing() {
    for cuts_from in [1, LAST] {
        let mut cluster = stopped(7, &[100]);
        start_from(&mut cluster, 0, 0, None);
        assert!(cluster.run_to_epoch(&[0], 1, 4 * EPOCH_MS));
        let checkpoint = (Epoch::new(1), cluster.state(0).head());
        cluster.kill(0);
        cluster.disk(0).checkpoint = Some(checkpoint);
        cluster.disk(1).items_from = LAST + 1;
        cluster.disk(1).cuts_from = cuts_from;
        cluster.start(1);
        cluster.start(0);
        assert!(cluster.run_to_epoch(&[0], LAST - 1, 8 * EPOCH_MS), "{cuts_from}");
    }
}

#[test]
fn a_certificate_without_its_items_does_not_stop_those_who_remember_their_votes() {
    let mut cluster = Cluster::new(8, manifest(&[100], 1), &[50], 0);
    cluster.kill(0);
    cluster.disk(0).fails_at = Some(3);
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[1], 3, 5 * EPOCH_MS));
    cluster.kill(0);
    cluster.kill(1);
    cluster.disk(0).fails_at = None;
    cluster.disk(0).failed = false;
    cluster.disk(1).items_from = 4;
    cluster.start(1);
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[0, 1], 5, 6 * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn a_minority_that_signs_without_a_peer_does_not_release_the_quorum() {
    let mut cluster = stopped(9, &[90, 10]);
    start_from(&mut cluster, 0, 3, Some(Doubt::Restored));
    start_from(&mut cluster, 1, 3, Some(Doubt::Accepted));
    assert!(signs(&mut cluster, 1));
    assert!(!signs(&mut cluster, 0));
}
