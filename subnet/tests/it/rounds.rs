//! Rounds of tasks in both formats, with miners that are late or withhold their answers.

use std::assert_matches;
use std::collections::BTreeMap;

use ganglion_subnet::{Absence, RoundEvent, VoidReason};
use ganglion_types::Uid;

use crate::cluster::{Cluster, EPOCH_MS, manifest};

const VALIDATORS: [usize; 4] = [0, 1, 2, 3];
const FULL: i64 = 1_000_000;

/// Four validators, and miners with these skills from node 4 on.
fn cluster(bundles: bool, skills: &[u64]) -> Cluster {
    let mut manifest = manifest(&[28, 26, 24, 22], skills.len());
    manifest.task.max_output_bytes = bundles.then_some(1_000);
    Cluster::new(81, manifest, skills, 0)
}

fn run(cluster: &mut Cluster, epoch: u64) {
    assert!(cluster.run_to_epoch(&VALIDATORS, epoch, (epoch + 2) * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
}

/// The score that a validator gave a miner in its last round.
fn score(cluster: &Cluster, validator: usize, miner: usize) -> i64 {
    cluster.host(validator).scored.last().unwrap()[&cluster.nodes[miner].hotkey]
}

#[test]
fn bundled_answers_are_fetched_scored_and_paid_by_quality() {
    let mut cluster = cluster(true, &[100, 50, 0]);
    run(&mut cluster, 4);
    for validator in VALIDATORS {
        let [best, middle, worst] = [4, 5, 6].map(|miner| score(&cluster, validator, miner));
        assert!(best == FULL && (1..FULL).contains(&middle) && worst == 0, "{middle}");
        assert_eq!(cluster.host(validator).odd, Vec::<String>::new());
    }
    let result = &cluster.host(0).results[&4];
    let [best, middle, worst] = [4, 5, 6].map(|uid| result.row(Uid::new(uid)).unwrap().paid);
    assert!(best > middle && middle > worst && worst.is_zero());
}

/// The two withholders hold most of the averages.
#[test]
fn a_withheld_bundle_scores_zero_is_reported_and_costs_the_others_nothing() {
    let mut cluster = cluster(true, &[100, 100, 100]);
    run(&mut cluster, 2);
    assert_eq!(score(&cluster, 0, 5), FULL);
    cluster.workers.withholding = [5, 6].into();
    run(&mut cluster, 3);
    let absent = [5, 6].map(|miner| (cluster.nodes[miner].hotkey, Absence::NotFetched));
    let absent = RoundEvent::Absent(absent.to_vec());
    for validator in VALIDATORS {
        assert_eq!([4, 5, 6].map(|miner| score(&cluster, validator, miner)), [FULL, 0, 0]);
        assert!(cluster.host(validator).round_events.contains(&absent));
    }
}

#[test]
fn a_validator_that_can_fetch_no_bundle_at_all_punishes_nobody() {
    let mut cluster = cluster(true, &[100, 100]);
    cluster.workers.withholding = [4, 5].into();
    run(&mut cluster, 2);
    let host = cluster.host(0);
    assert!(host.round_events.contains(&RoundEvent::Void(VoidReason::NoAnswers)));
    assert!(host.scored.iter().all(BTreeMap::is_empty));
}

/// Only one job of each miner is late: with no other answers there would be no commit to miss.
#[test]
fn a_job_that_returns_just_after_the_commit_timer_is_still_committed() {
    for bundles in [false, true] {
        let mut cluster = cluster(bundles, &[100, 100]);
        cluster.workers.overruns = [((4, 0), 5), ((5, 0), EPOCH_MS / 5)].into();
        run(&mut cluster, 3);
        let scores = |miner| VALIDATORS.map(|validator| score(&cluster, validator, miner));
        assert_eq!(scores(4), [FULL; 4], "5 ms late");
        assert_eq!(scores(5), [0, FULL, FULL, FULL], "far too late: only that batch is lost");
        let dropped = RoundEvent::Committed { dropped: 1 };
        let reported = [4, 5].map(|miner| cluster.host(miner).round_events.contains(&dropped));
        assert_eq!(reported, [false, true]);
    }
}

#[test]
fn a_miner_is_idle_before_its_commit_only_while_a_validator_stays_away() {
    let mut cluster = cluster(false, &[100]);
    let mut idle_rounds = Vec::new();
    for epoch in 1..=7 {
        // A validator makes its tasks as the window opens, so this applies to the next round.
        cluster.run_until(EPOCH_MS / 2, |_| false);
        cluster.workers.without_tasks = if matches!(epoch, 2 | 3) { [3].into() } else { [].into() };
        run(&mut cluster, epoch);
        let events = cluster.host(4).round_events.iter();
        idle_rounds.push(events.filter(|event| **event == RoundEvent::Idle).count());
    }
    // The tasks of rounds 3 and 4 are missing. Those of round 5 arrive while the miner still works.
    assert_eq!(idle_rounds, [0, 0, 0, 1, 1, 1, 1]);
}

#[test]
fn a_miner_that_restarts_after_its_commit_reveals_on_time_and_keeps_the_round() {
    // Answers are revealed 4 s into the window, and count until 5 s.
    for outages in [&[100][..], &[1_000, 1_000], &[3_900]] {
        let mut cluster = cluster(false, &[100, 100]);
        run(&mut cluster, 2);
        let opened = cluster.now;
        cluster.run_until(500, |_| false);
        // Answers that it gave again would not match its commit.
        cluster.nodes[4].skill = 0;
        for outage in outages {
            cluster.kill(4);
            cluster.disk(4).round_events.clear();
            cluster.run_until(*outage, |_| false);
            cluster.start(4);
            cluster.run_until(10, |_| false);
        }
        let has_sent = |all: &Cluster| all.host(4).round_events.contains(&RoundEvent::AnswersSent);
        assert!(cluster.run_until(EPOCH_MS, has_sent));
        assert!(cluster.now - opened > 3_800, "answers that come early can be copied");

        cluster.nodes[4].skill = 100;
        for epoch in [3, 4] {
            run(&mut cluster, epoch);
            assert_eq!(VALIDATORS.map(|at| score(&cluster, at, 4)), [FULL; 4], "{outages:?}");
        }
    }
}

#[test]
fn answers_that_do_not_fit_into_the_item_are_reported() {
    let mut cluster = cluster(false, &[100]);
    cluster.workers.answer_bytes = 2_000;
    run(&mut cluster, 1);
    assert_eq!(cluster.host(4).odd[0], "AnswersDropped(20)");
}

#[test]
fn a_small_validator_weighs_miners_that_lack_time_as_the_others_do() {
    let mut cluster = Cluster::new(81, manifest(&[30, 30, 30, 3], 2), &[100, 100], 0);
    cluster.workers.time_for = [((5, 0), 10), ((5, 1), 10), ((5, 2), 10), ((5, 3), 1)].into();
    run(&mut cluster, 12);
    for validator in [0, 3] {
        let weights = cluster.state(0).weights(Uid::new(validator));
        assert_matches!(weights, [(4, 65_535), (5, 29_000..=32_768)]);
    }
}
