//! The longer wait of a validator whose key may be in use elsewhere. The simulator has running twins.

use ganglion_subnet::Channel;
use ganglion_types::{AgreementMessage, Canonical as _, Epoch, Round, Vote, VoteType};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const VALIDATORS: [usize; 4] = [0, 1, 2, 3];
const OTHERS: [usize; 3] = [0, 1, 2];

/// Returns a running subnet in which validator 3 has just stopped, after epoch 3.
fn stopped_after_epoch_3(seed: u64) -> Cluster {
    let mut cluster = Cluster::new(seed, manifest(&[28, 26, 24, 22], 2), &[50, 90], 0);
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 6 * EPOCH_MS));
    cluster.kill(3);
    cluster
}

/// Returns the last certified epoch at the time when validator 3 begins to sign.
fn signs_after_epoch(cluster: &mut Cluster) -> u64 {
    assert!(cluster.run_until(14 * EPOCH_MS, |cluster| cluster.host(3).signing));
    cluster.state(3).epoch().get()
}

#[test]
fn a_key_without_a_record_waits_for_two_cuts_and_then_signs_only_a_list() {
    let mut cluster = stopped_after_epoch_3(1);
    cluster.lose_disk(3);
    cluster.start(3);

    assert_eq!(signs_after_epoch(&mut cluster), 6);
    let host = cluster.host(3);
    assert_eq!(host.sent_epochs.iter().collect::<Vec<_>>(), [&6]);
    assert_eq!(host.signed_steps.keys().collect::<Vec<_>>(), [&"list"]);
    assert!(host.bundles[&6].cut.lists.contains(&host.last_list_id.unwrap()));
}

#[test]
fn a_restart_with_a_record_does_not_wait_for_cuts() {
    let mut cluster = stopped_after_epoch_3(2);
    assert!(cluster.run_to_epoch(&OTHERS, 6, 5 * EPOCH_MS));
    cluster.start(3);

    assert!(signs_after_epoch(&mut cluster) <= 7);
    assert!(!cluster.host(3).local.contains_key("takeover"));
}

/// The claim starts an agreement log, which a later process must not take for a record of signing.
#[test]
fn a_restart_after_the_claim_does_not_skip_the_wait() {
    let mut cluster = stopped_after_epoch_3(3);
    cluster.lose_disk(3);
    cluster.start(3);
    assert!(cluster.run_until(4 * EPOCH_MS, |cluster| cluster.host(3).sent_epochs.contains(&6)));
    cluster.kill(3);
    cluster.start(3);

    assert_eq!(signs_after_epoch(&mut cluster), 8);
}

#[test]
fn a_validator_that_the_quorum_needs_signs_without_any_cut() {
    let mut cluster = stopped_after_epoch_3(6);
    cluster.kill(2);
    cluster.run_until(2 * EPOCH_MS, |_| false);
    cluster.lose_disk(3);
    cluster.start(3);

    assert!(cluster.run_to_epoch(&[0, 1, 3], 4, 5 * EPOCH_MS / 2));
    assert!(cluster.run_to_epoch(&[0, 1, 3], 7, 4 * EPOCH_MS));
}

#[test]
fn replayed_votes_do_not_keep_a_waiting_validator_silent() {
    let mut cluster = stopped_after_epoch_3(4);
    let subnet = *cluster.state(0).subnet();
    // The lost process may have voted in the epoch that was open, but in no later one.
    let vote = Vote::sign(&subnet, VoteType::Prevote, Epoch::new(4), Round::new(0), None, &key(4));
    let replay = AgreementMessage::Vote(vote).to_bytes();
    cluster.lose_disk(3);
    cluster.start(3);

    let peer = cluster.nodes[0].hotkey;
    for _ in 0..20 {
        cluster.inject(3, peer, Channel::Agreement, replay.clone());
        cluster.run_until(EPOCH_MS / 4, |_| false);
    }
    assert!(cluster.host(3).signing);
    assert_eq!(cluster.stopped, []);
}

#[test]
fn proposers_that_leave_out_its_claims_delay_a_validator_by_at_most_eight_cuts() {
    let mut cluster = stopped_after_epoch_3(5);
    cluster.lose_disk(3);
    cluster.drops_lists_of = Some(3);
    cluster.start(3);

    let epoch = signs_after_epoch(&mut cluster);
    assert!((11..=12).contains(&epoch), "after epoch {epoch}");
    assert_eq!(cluster.host(0).bundles[&epoch].cut.lists.len(), OTHERS.len());
}
