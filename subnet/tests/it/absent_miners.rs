//! No miner decides whether a round counts, and a validator that is cut off penalises nobody.

use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::scores::Scores;
use ganglion_subnet::{Input, RoundEvent, VoidReason};
use ganglion_types::{TaskSpec, Uid};

use crate::cluster::{Cluster, EPOCH_MS, manifest};

const VOID: RoundEvent = RoundEvent::Void(VoidReason::FewAnswers);

fn run(cluster: &mut Cluster, epoch: u64) {
    assert!(cluster.run_to_epoch(&[0], epoch, 3 * epoch * EPOCH_MS));
}

/// The average that validator 0 has stored for a miner.
fn average(cluster: &Cluster, miner: usize) -> u64 {
    let scores = Scores::from_bytes(&cluster.host(0).local[LOCAL_SCORES]).unwrap();
    scores.get(&cluster.nodes[miner].hotkey)
}

#[test]
fn a_miner_that_answers_one_round_in_nine_gets_at_most_a_twentieth() {
    let mut manifest = manifest(&[100], 2);
    manifest.task.score_power = TaskSpec::default().score_power;
    // The rival fails the first round, so the part-timer starts with most of the averages.
    let mut cluster = Cluster::new(1, manifest, &[100, 0], 0);
    run(&mut cluster, 1);
    cluster.nodes[2].skill = 100;
    for epoch in 2..=36 {
        let too_late = (epoch % 9 != 0).then_some(((1, 0), EPOCH_MS / 5));
        cluster.workers.overruns = too_late.into_iter().collect();
        run(&mut cluster, epoch);
    }
    let [part_timer, rival] = [1, 2].map(|uid| {
        let results = cluster.host(0).results.range(19..);
        results.fold(0, |sum, (_, result)| sum + result.row(Uid::new(uid)).unwrap().paid.get())
    });
    assert!(part_timer > 0 && part_timer * 20 <= part_timer + rival);
    assert!(!cluster.host(0).round_events.contains(&VOID));
}

#[test]
fn the_largest_miner_loses_in_every_round_although_most_scorers_are_dead() {
    let mut cluster = Cluster::new(2, manifest(&[20, 40, 40], 2), &[100, 30], 0);
    run(&mut cluster, 3);
    cluster.workers.without_tasks = [1, 2].into();
    cluster.kill(3);
    for epoch in 4..8 {
        let before = average(&cluster, 3);
        run(&mut cluster, epoch);
        assert_eq!(average(&cluster, 3), before * 9 / 10, "epoch {epoch}");
    }
}

/// Validator 0 and the better miner lose validator 1 and miner 3 for some epochs.
fn split(stakes: [u64; 2], meanwhile: fn(&mut Cluster)) -> Cluster {
    let mut cluster = Cluster::new(3, manifest(&stakes, 2), &[100, 60], 0);
    run(&mut cluster, 3);
    let before = average(&cluster, 3);
    let links = [(0, 1), (0, 3), (2, 1), (2, 3)];
    cluster.run_until(EPOCH_MS / 100, |_| false);
    links.into_iter().for_each(|(a, b)| cluster.partition(a, b, true));
    meanwhile(&mut cluster);
    cluster.run_until(3 * EPOCH_MS, |_| false);
    links.into_iter().for_each(|(a, b)| cluster.partition(a, b, false));

    run(&mut cluster, 4);
    assert_eq!(average(&cluster, 3), before, "{stakes:?}");
    run(&mut cluster, 10);
    assert!(average(&cluster, 3) > before);
    cluster
}

#[test]
fn a_cut_off_validator_takes_its_round_back_whether_or_not_the_subnet_halts() {
    for stakes in [[20, 80], [60, 40]] {
        assert!(split(stakes, |_| ()).host(0).round_events.contains(&VOID), "{stakes:?}");
    }
}

#[test]
fn a_restart_while_cut_off_does_not_make_the_round_count() {
    split([60, 40], |cluster| {
        cluster.run_until(EPOCH_MS, |_| false);
        cluster.kill(0);
        cluster.start(0);
    });
}

#[test]
fn a_validator_that_lost_its_connections_signs_no_lower_weight() {
    let cluster = split([60, 40], |cluster| {
        let peer = cluster.nodes[1].hotkey;
        cluster.give(0, Input::Disconnected(peer));
        cluster.run_until(EPOCH_MS, |_| false);
        cluster.give(0, Input::Connected(peer));
    });
    let consensus = |epoch| cluster.host(0).results[&epoch].row(Uid::new(3)).unwrap().consensus;
    assert_eq!(consensus(4), consensus(3));
}
