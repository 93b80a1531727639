//! Miners that take only tasks, operations and lists, and are pushed each epoch.

use std::ops::Range;

use ganglion_subnet::{Input, Phase, RoundEvent};
use ganglion_types::{Canonical as _, Operation, Rao, proto};

use crate::cluster::{Cluster, EPOCH_MS, manifest};
use crate::revision::submit_op;

const MINERS: Range<usize> = 4..8;
const ALL: [usize; 8] = [0, 1, 2, 3, 4, 5, 6, 7];
const HALF_MARGIN: u64 = EPOCH_MS / 40;

/// Four validators and four miners, of which the nodes `older` do not know lean miners.
fn cluster(older: &[usize]) -> Cluster {
    let mut cluster = Cluster::new(68, manifest(&[25; 4], 4), &[10, 50, 85, 97], 0);
    cluster.serving = Some(ALL.into_iter().filter(|at| !older.contains(at)).collect());
    cluster
}

/// Asserts that the miners were lean throughout, on time, and scored by validator 0 in every round.
fn assert_lean_and_paid(cluster: &Cluster, epochs: u64, delay: u64) {
    cluster.assert_one_cut_per_epoch();
    for at in MINERS {
        let host = cluster.host(at);
        assert_eq!(host.received_steps.keys().collect::<Vec<_>>(), [&"list"], "miner {at}");
        for epoch in 1..=epochs {
            let late = host.certified_at[&epoch].abs_diff(cluster.host(0).certified_at[&epoch]);
            assert!(late <= delay, "miner {at} was {late} ms late in epoch {epoch}");
            assert!(host.latencies[&epoch].is_some(), "miner {at} in epoch {epoch}");
        }
    }
    let rounds = &cluster.host(0).scored;
    assert!(rounds.len() as u64 >= epochs);
    for round in rounds {
        // The weakest miner sometimes gets nothing right.
        assert!((5..8).all(|at| round[&cluster.nodes[at].hotkey] > 0), "{round:?}");
    }
}

#[test]
fn lean_miners_verify_every_epoch_within_half_a_margin_and_hear_no_votes() {
    let mut cluster = cluster(&[]);
    assert!(cluster.run_to_epoch(&ALL, 12, 14 * EPOCH_MS));
    assert_lean_and_paid(&cluster, 12, HALF_MARGIN);
    assert!(MINERS.into_iter().all(|at| cluster.host(at).behind == 0));
}

#[test]
fn a_stopped_member_makes_no_miner_take_votes() {
    let mut cluster = cluster(&[]);
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0, 4, 5, 6, 7], 12, 20 * EPOCH_MS));
    assert!(cluster.host(0).rounds.values().any(|round| *round > 0), "it had a turn to propose");
    assert_lean_and_paid(&cluster, 12, HALF_MARGIN);
}

#[test]
fn the_lists_of_an_older_member_come_with_the_epoch() {
    let mut cluster = cluster(&[1, 2]);
    assert!(cluster.run_to_epoch(&ALL, 6, 8 * EPOCH_MS));
    assert_lean_and_paid(&cluster, 6, HALF_MARGIN);
    assert!(MINERS.into_iter().all(|at| cluster.host(at).received_steps["list"] == 4 * 6));
}

#[test]
fn a_miner_takes_everything_if_at_most_a_third_of_the_stake_serves_it() {
    let mut cluster = cluster(&[1, 2, 3]);
    assert!(cluster.run_to_epoch(&ALL, 2, 4 * EPOCH_MS));
    assert!(MINERS.into_iter().all(|at| cluster.host(at).received_steps["prevote"] > 0));
}

#[test]
fn a_source_that_pushes_nothing_costs_a_miner_no_round() {
    let mut cluster = cluster(&[]);
    cluster.drops_decisions = true;
    assert!(cluster.run_to_epoch(&ALL, 12, 14 * EPOCH_MS));
    // The window counts from the members' tasks, which arrive a quarter of the margin before the fetch.
    assert_lean_and_paid(&cluster, 12, 2 * HALF_MARGIN);
}

#[test]
fn a_miner_without_a_push_does_not_wait_to_the_last_moment_for_a_stalled_member() {
    let mut cluster = cluster(&[]);
    cluster.drops_decisions = true;
    assert!(cluster.run_to_epoch(&ALL, 1, 3 * EPOCH_MS));

    // Member 3 stalls after its list, so it cannot tell the miner that it has the decision.
    let lists = |cluster: &Cluster| cluster.host(4).received_steps["list"];
    let all_lists = lists(&cluster) + 4;
    assert!(cluster.run_until(2 * EPOCH_MS, |cluster| lists(cluster) == all_lists));
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0], 2, EPOCH_MS));

    let commits = |cluster: &Cluster| {
        let events = cluster.host(4).round_events.iter();
        events.filter(|event| matches!(event, RoundEvent::Committed { .. })).count()
    };
    let before = commits(&cluster);
    // Its window opened late, so a commit at 30 % of the epoch could miss the deadline.
    assert!(cluster.run_until(EPOCH_MS / 4, |cluster| commits(cluster) > before));
}

#[test]
fn a_lean_miner_without_gossip_gets_its_tasks_and_delivers_its_answers() {
    let mut cluster = cluster(&[]);
    cluster.without_gossip.insert(7);
    assert!(cluster.run_to_epoch(&ALL, 12, 16 * EPOCH_MS));
    let miner = cluster.nodes[7].hotkey;
    for validator in 0..4 {
        let rounds = cluster.host(validator).scored.iter();
        let rounds = rounds.filter(|round| round.get(&miner) > Some(&0)).count();
        assert!(rounds >= 10, "validator {validator} scored it in {rounds} rounds");
    }
}

#[test]
fn miners_take_votes_only_while_the_epoch_is_overdue() {
    let mut cluster = cluster(&[]);
    cluster.drops_proposals = true;
    cluster.run_until(2 * EPOCH_MS, |_| false);
    for at in MINERS {
        assert!(!cluster.is_lean(at) && cluster.host(at).received_steps["prevote"] > 0);
    }
    cluster.drops_proposals = false;
    assert!(cluster.run_to_epoch(&ALL, 2, 6 * EPOCH_MS));
    assert!(MINERS.into_iter().all(|at| cluster.is_lean(at)));
}

#[test]
fn a_validator_that_hears_only_lean_miners_keeps_listening_for_its_key() {
    let mut cluster = cluster(&[]);
    assert!(cluster.run_to_epoch(&ALL, 2, 4 * EPOCH_MS));
    cluster.restart_empty(3);
    cluster.run_until(100, |_| false);
    for other in 0..3 {
        cluster.partition(3, other, true);
        cluster.give(3, Input::Disconnected(cluster.nodes[other].hotkey));
    }
    assert!(cluster.run_to_epoch(&ALL, 6, 8 * EPOCH_MS), "it follows through the miners");
    assert!(!cluster.participant(3).may_sign());
    for other in 0..3 {
        cluster.partition(3, other, false);
        cluster.give(3, Input::Connected(cluster.nodes[other].hotkey));
    }
    assert!(cluster.run_until(4 * EPOCH_MS, |cluster| cluster.participant(3).may_sign()));
}

#[test]
fn a_pushed_epoch_is_verified_like_a_fetched_one() {
    let mut honest = cluster(&[]);
    assert!(honest.run_to_epoch(&ALL, 1, 3 * EPOCH_MS));
    let mut forged = honest.host(0).bundles[&1].clone();
    forged.certificate.signatures.truncate(2);
    let mut cluster = cluster(&[]);
    cluster.run_until(EPOCH_MS / 2, |_| false);
    let mut extension = proto::ExtensionRequest::default();
    extension.decided.get_or_insert_default().epoch = forged.to_bytes();
    let request = proto::Request { request: Some(proto::request::Request::Extension(extension)) };
    (0..4).for_each(|from| cluster.inject_request(4, from, request.clone()));
    cluster.run_until(100, |_| false);
    assert!(cluster.host(4).bundles.is_empty());
    assert_eq!(cluster.host(4).odd.len(), 1, "only its source is heard");
    assert!(cluster.run_to_epoch(&ALL, 2, 4 * EPOCH_MS));
}

#[test]
fn miners_that_skipped_the_votes_and_reach_no_other_member_are_no_witnesses() {
    let mut cluster = cluster(&[]);
    cluster.drops_proposals = true;
    let has_voted = |cluster: &Cluster| cluster.host(3).signed_steps.contains_key("prevote");
    assert!(cluster.run_until(2 * EPOCH_MS, has_voted));
    (0..3).for_each(|at| cluster.kill(at));
    cluster.restart_empty(3);
    cluster.run_until(4 * EPOCH_MS, |_| false);
    assert!(MINERS.into_iter().all(|at| !cluster.is_lean(at)));
    assert!(!cluster.participant(3).may_sign());
}

#[test]
fn a_peer_that_claims_epochs_and_sends_none_does_not_delay_a_miner_without_a_push() {
    for (peer, delay) in [(8, 2 * HALF_MARGIN), (3, 6 * HALF_MARGIN)] {
        let mut cluster = Cluster::new(68, manifest(&[25; 4], 4), &[10, 50, 85, 97], 1);
        cluster.serving = Some(ALL.into());
        cluster.drops_decisions = true;
        cluster.byzantine = Some(peer);
        assert!(cluster.run_to_epoch(&ALL, 12, 14 * EPOCH_MS));
        assert_lean_and_paid(&cluster, 12, delay);
    }
}

#[test]
fn a_miner_that_reaches_one_member_is_a_witness_from_the_next_epoch() {
    let mut cluster = cluster(&[]);
    assert!(cluster.run_to_epoch(&ALL, 1, 3 * EPOCH_MS));
    for member in 1..4 {
        cluster.partition(4, member, true);
        cluster.give(4, Input::Disconnected(cluster.nodes[member].hotkey));
    }
    assert!(cluster.participant(4).lacks_votes());
    assert!(cluster.run_to_epoch(&ALL, 2, 3 * EPOCH_MS));
    assert!(!cluster.participant(4).lacks_votes());
}

#[test]
fn a_lean_miner_shows_the_phase_of_agreement() {
    let mut cluster = cluster(&[]);
    let agrees = |cluster: &Cluster| cluster.host(4).phase == Some(Phase::Agreement);
    assert!(cluster.run_until(2 * EPOCH_MS, agrees));
    assert!(cluster.is_lean(4));
}

#[test]
fn a_validator_without_a_seat_takes_everything() {
    let mut cluster = cluster(&[]);
    assert!(cluster.run_to_epoch(&ALL, 1, 3 * EPOCH_MS));
    let hotkey = cluster.nodes[3].hotkey;
    submit_op(&mut cluster, 3, Operation::Unstake { hotkey, amount: Rao::new(25 * Rao::PER_UNIT) });
    assert!(cluster.run_to_epoch(&ALL, 4, 5 * EPOCH_MS));
    assert_eq!(cluster.state(3).committee().len(), 3);
    let before = cluster.host(3).received_steps["precommit"];
    assert!(cluster.run_to_epoch(&ALL, 6, 4 * EPOCH_MS));
    assert!(cluster.is_lean(4) && !cluster.is_lean(3));
    assert_eq!(cluster.host(3).received_steps["precommit"], before + 2 * 3);
}

#[test]
fn a_miner_waits_less_for_a_stopped_member_and_for_one_that_sent_no_tasks() {
    for is_stopped in [true, false] {
        let mut cluster = cluster(&[]);
        cluster.workers.without_tasks.insert(3);
        if is_stopped {
            cluster.kill(3);
        }
        assert!(cluster.run_to_epoch(&[4], 1, 3 * EPOCH_MS));
        let opened = cluster.now;
        let before = cluster.host(4).round_events.len();
        let has_committed = |cluster: &Cluster| {
            let mut events = cluster.host(4).round_events.iter().skip(before);
            events.any(|event| matches!(event, RoundEvent::Committed { .. }))
        };
        assert!(cluster.run_until(EPOCH_MS, has_committed));
        assert!((cluster.now - opened).abs_diff(EPOCH_MS / 5) < HALF_MARGIN);
    }
}

#[test]
fn a_miner_that_becomes_a_carrier_after_scoring_fetches_weights_but_no_answers() {
    let mut cluster = cluster(&[]);
    assert!(cluster.run_to_epoch(&ALL, 1, 3 * EPOCH_MS));
    cluster.run_until(EPOCH_MS * 65 / 100, |_| false);
    let count = |cluster: &Cluster| cluster.host(4).items_seen;
    let before = count(&cluster);
    cluster.make_carrier(4);
    cluster.run_until(EPOCH_MS / 4, |_| false);
    assert!(!cluster.is_lean(4) && count(&cluster) > before);
    assert_eq!(cluster.host(4).answers_seen, 0);
}
