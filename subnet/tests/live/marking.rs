//! Cross-marking, tested on complete subnets.

use ganglion_consensus::ledger::{Assessment, MarkingStatus};
use ganglion_subnet::{Behaviour, Channel, MarkOutcome, Rejection, RoundEvent, VoidReason};
use ganglion_types::{
    Body, Canonical as _, Change, Digest, Epoch, Item, Manifest, Marking, Operation, Payload,
    TaskBatch, TaskSeed, Uid,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};
use crate::revision::submit_op;

const STAKES: [u64; 5] = [22, 21, 20, 19, 18];
const SKILLS: [u64; 3] = [50, 70, 90];
const ONE: u16 = u16::MAX;
/// Number of the parameter `marking.marks`.
const MARKS: u32 = 110;

fn commit_reveal_manifest() -> Manifest {
    let mut manifest = manifest(&STAKES, SKILLS.len());
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    manifest
}

fn marking() -> Manifest {
    let mut manifest = commit_reveal_manifest();
    let defaults = Marking::for_batch(manifest.task.batch_size);
    manifest.hyperparameters.marking =
        Some(Marking { tolerance: 10_000, warm_up: 4, enforce: true, ..defaults });
    manifest
}

/// Runs to an epoch, and returns what it paid each uid.
fn paid(cluster: &mut Cluster, epoch: u64) -> Vec<u64> {
    assert!(cluster.run_to_epoch(&[0], epoch, 3 * epoch * EPOCH_MS));
    cluster.assert_one_cut_per_epoch();
    cluster.host(0).results[&epoch].rows.iter().map(|row| row.paid.get()).collect()
}

fn assessments(cluster: &mut Cluster, epoch: u64) -> Vec<Assessment> {
    paid(cluster, epoch);
    cluster.host(0).results[&epoch].rows.iter().filter_map(|row| row.marking).collect()
}

fn factors(cluster: &mut Cluster, epoch: u64) -> Vec<u16> {
    assessments(cluster, epoch).iter().map(|assessment| assessment.factor).collect()
}

#[test]
fn only_the_copier_is_unpaid_in_both_round_formats() {
    for bundles in [false, true] {
        let mut manifest = marking();
        manifest.task.max_output_bytes = bundles.then_some(99);
        let mut cluster =
            Cluster::with_behaviours(1, manifest, &SKILLS, 0, &[(4, Behaviour::Copier)]);
        assert_eq!(factors(&mut cluster, 10), [ONE, ONE, ONE, ONE, 0]);
        let honest = assessments(&mut cluster, 10)[0];
        assert_eq!(honest.status, MarkingStatus::Enforced);
        assert_eq!(
            (honest.agreement.standing(), honest.coverage.standing()),
            (Some(ONE), Some(ONE))
        );
        let paid = paid(&mut cluster, 10);
        assert!(paid[4] == 0 && paid[5] < paid[6] && paid[6] < paid[7], "{paid:?}");
        let (own, marked) = cluster.workers.scored;
        assert_eq!(own, 4 * marked, "marking is a quarter more work");
    }
}

#[test]
fn a_validator_whose_tasks_do_not_follow_from_its_seed_is_not_marked() {
    let mut cluster = Cluster::new(2, marking(), &SKILLS, 0);
    cluster.workers.forging = [4].into();
    assert_eq!(factors(&mut cluster, 20), [ONE, ONE, ONE, ONE, 0]);
    let mismatch = MarkOutcome::Mismatch { author: Uid::new(4) };
    let reports =
        |event: &RoundEvent| matches!(event, RoundEvent::Marked(all) if all.contains(&mismatch));
    assert!(cluster.host(0).round_events.iter().any(reports));
}

#[test]
fn an_outage_and_a_restart_between_commit_and_reveal_keep_the_factor() {
    let mut cluster = Cluster::new(3, marking(), &SKILLS, 0);
    paid(&mut cluster, 6);
    // Restart validator 4 when its commit is in a cut and its sheet exists only on its disk.
    let has_committed = |cluster: &Cluster| cluster.host(0).bundles.contains_key(&7);
    assert!(cluster.run_until(2 * EPOCH_MS, has_committed));
    cluster.kill(4);
    cluster.start(4);
    assert!((8..=11).all(|epoch| paid(&mut cluster, epoch)[4] > 0));
    cluster.kill(4);
    paid(&mut cluster, 14);
    cluster.start(4);
    assert!((8..=20).all(|epoch| factors(&mut cluster, epoch) == [ONE; 5]));
    assert!(paid(&mut cluster, 20)[4] > 0);
}

#[test]
fn silent_miners_lose_their_pay_and_no_validator_its_factor() {
    let mut cluster = Cluster::new(4, marking(), &SKILLS, 0);
    paid(&mut cluster, 6);
    (5..8).for_each(|at| cluster.kill(at));
    assert!(paid(&mut cluster, 12)[5..].iter().all(|paid| *paid > 0), "a short outage is free");
    assert_eq!(paid(&mut cluster, 31)[5..], [0, 0, 0]);
    cluster.start(6);
    let paid = paid(&mut cluster, 36);
    assert!(paid[5] == 0 && paid[6] > 0 && paid[7] == 0, "{paid:?}");
    assert!((6..=36).all(|epoch| factors(&mut cluster, epoch) == [ONE; 5]));
}

#[test]
fn a_revision_switches_marking_on_and_off_without_an_unpaid_epoch() {
    let mut manifest = commit_reveal_manifest();
    manifest.hyperparameters.revision_delay = 2;
    let mut cluster = Cluster::new(5, manifest, &SKILLS, 0);
    for (revision, proposed, marks) in [(1, 1, 5), (2, 8, 0)] {
        paid(&mut cluster, proposed);
        let changes = vec![Change { parameter: MARKS, value: marks }];
        submit_op(
            &mut cluster,
            0,
            Operation::Revise { effective: Epoch::new(proposed + 5), changes },
        );
        paid(&mut cluster, proposed + 1);
        (0..4).for_each(|at| submit_op(&mut cluster, at, Operation::Approve { revision }));
    }
    for epoch in 3..=17 {
        assert!(paid(&mut cluster, epoch).iter().all(|paid| *paid > 0), "epoch {epoch}");
        assert_eq!(
            assessments(&mut cluster, epoch).len(),
            if (6..13).contains(&epoch) { 5 } else { 0 }
        );
    }
    assert!(
        assessments(&mut cluster, 12)
            .iter()
            .all(|assessment| assessment.agreement.standing() == Some(ONE))
    );
    assert_eq!(cluster.state(0).marking_record(Uid::new(0)), None);
}

#[test]
fn a_subnet_without_marking_neither_sends_nor_forwards_seeds() {
    let mut cluster = Cluster::new(6, commit_reveal_manifest(), &SKILLS, 0);
    paid(&mut cluster, 2);
    assert_eq!(
        (cluster.workers.scored.1, cluster.host(0).rejected.get(&Rejection::Inadmissible)),
        (0, None)
    );
    let (signer, state) = (cluster.nodes[1].hotkey, cluster.state(0));
    let seed = TaskSeed { signer, epoch: state.next_epoch(), seed: Digest::ZERO };
    let item = Item::sign(*state.subnet(), Body::TaskSeed(seed), &key(2));
    cluster.inject(0, signer, Channel::Tasks, item.to_bytes());
    paid(&mut cluster, 3);
    assert_eq!(cluster.host(0).rejected.get(&Rejection::Inadmissible), Some(&1));
}

/// Four epochs of validators with these stakes, and two equal miners.
fn two_miners(stakes: &[u64]) -> Cluster {
    let mut manifest = manifest(stakes, 2);
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    manifest.hyperparameters.marking = Some(Marking::for_batch(manifest.task.batch_size));
    let mut cluster = Cluster::new(3, manifest, &[100, 100], 0);
    paid(&mut cluster, 4);
    cluster
}

/// Validator 0's weight for a miner.
fn weight(cluster: &Cluster, miner: u16) -> u16 {
    let weights = cluster.state(0).weights(Uid::new(0));
    weights.iter().find(|(uid, _)| *uid == miner).map_or(0, |(_, weight)| *weight)
}

/// The number of rounds that validator 0 has taken back.
fn void_rounds(cluster: &Cluster) -> usize {
    let void = RoundEvent::Void(VoidReason::FewAnswers);
    cluster.host(0).round_events.iter().filter(|event| **event == void).count()
}

#[test]
fn a_sheet_does_not_penalise_miners_that_an_unnoticed_partition_hides() {
    assert_partition_costs_nothing(&[]);
    assert_partition_costs_nothing(&[1, 2]);
}

fn assert_partition_costs_nothing(without_tasks: &[usize]) {
    // The others have no quorum, so the cut waits for validator 0 and contains its commit.
    let mut cluster = two_miners(&[34, 33, 33]);
    cluster.workers.without_tasks.extend(without_tasks);
    paid(&mut cluster, 5);
    let before = weight(&cluster, 4);

    // The partition begins when the tasks are out, before the last miner's answers are.
    let links = [(0, 1), (0, 2), (0, 4), (3, 1), (3, 2), (3, 4)];
    cluster.run_until(EPOCH_MS / 4, |_| false);
    links.into_iter().for_each(|(a, b)| cluster.partition(a, b, true));
    cluster.run_until(3 * EPOCH_MS, |_| false);
    links.into_iter().for_each(|(a, b)| cluster.partition(a, b, false));

    paid(&mut cluster, 7);
    assert_eq!((void_rounds(&cluster), weight(&cluster, 4)), (1, before));
}

#[test]
fn withheld_seeds_void_no_round_below_a_third_of_the_stake_and_few_above() {
    for (stakes, most) in [([67, 33], 0), ([60, 40], 2)] {
        let mut cluster = two_miners(&stakes);
        cluster.workers.without_tasks = [1].into();
        cluster.kill(3);
        for epoch in 6..26 {
            paid(&mut cluster, epoch - 1);
            let signer = cluster.nodes[1].hotkey;
            let tasks = Body::TaskBatch(TaskBatch {
                signer,
                mechid: 0,
                epoch: Epoch::new(epoch),
                seq: 0,
                round: 0,
                task: "numbers".into(),
                inputs: vec![Payload::Inline(vec![1])],
            });
            let item = Item::sign(cluster.manifest.subnet_id(), tasks, &key(2));
            cluster.inject(0, signer, Channel::Tasks, item.to_bytes());

            // Validator 1's seed arrives only after the weights are due.
            cluster.run_until(EPOCH_MS / 4, |_| false);
            [0, 2].into_iter().for_each(|other| cluster.partition(1, other, true));
            cluster.run_until(EPOCH_MS * 6 / 10, |_| false);
            [0, 2].into_iter().for_each(|other| cluster.partition(1, other, false));
        }
        assert_eq!(void_rounds(&cluster), most, "{stakes:?}");
        assert!(weight(&cluster, 3) < weight(&cluster, 2) / 8, "{stakes:?}");
        assert_eq!(cluster.host(0).odd.iter().filter(|note| note.contains("seed")).count(), most);
    }
}

#[test]
fn a_miner_that_left_stays_unpaid_if_the_round_that_ends_a_silence_misses_its_sheet() {
    let mut cluster = with_late_scores_after_a_silence();
    paid(&mut cluster, 17);
    let renewed = cluster.state(0).participant(Uid::new(0)).unwrap().last_update;
    assert!(renewed.get() < 14, "the weights from before the silence are not renewed");
    cluster.workers.scores_late = false;
    paid(&mut cluster, 20);
    assert_eq!([2, 3].map(|miner| weight(&cluster, miner)), [0, ONE]);
}

#[test]
fn validators_that_owe_a_reset_still_end_their_stale_weights() {
    let mut cluster = with_late_scores_after_a_silence();
    assert!(paid(&mut cluster, 17)[2] > 0, "the old weights are in force");
    let stale = 16 + cluster.manifest.hyperparameters.activity_cutoff;
    for epoch in stale..stale + 4 {
        assert_eq!(paid(&mut cluster, epoch)[2..], [0, 0], "epoch {epoch}");
    }

    cluster.workers.scores_late = false;
    let paid = paid(&mut cluster, stale + 8);
    assert_eq!(paid.iter().map(|paid| *paid > 0).collect::<Vec<_>>(), [true, true, false, true]);
}

/// Both miners fall silent. Miner 3 returns after the averages are suspended, before the validators
/// have withdrawn, and every round from then on misses its sheet.
fn with_late_scores_after_a_silence() -> Cluster {
    let mut cluster = two_miners(&[60, 40]);
    cluster.kill(2);
    cluster.kill(3);
    paid(&mut cluster, 13);
    cluster.start(3);
    cluster.workers.scores_late = true;
    cluster
}
