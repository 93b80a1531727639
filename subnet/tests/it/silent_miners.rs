//! The pay of miners ends when they all go silent, and only then.

use ganglion_consensus::ledger::{State, Table};
use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::scores::Scores;
use ganglion_types::{Manifest, Role, Uid, seed};
use prost::Message as _;

use crate::cluster::{Cluster, EPOCH_MS, manifest};

/// The last epoch in which the miners work.
const LAST_WORK: u64 = 3;
/// The first epoch in which silent miners must be unpaid.
const UNPAID: u64 = LAST_WORK + 25;

/// Validators with these stakes, followed by two miners that have been paid.
fn paid_miners(stakes: &[u64], change: impl FnOnce(&mut Manifest)) -> Cluster {
    let mut manifest = manifest(stakes, 2);
    change(&mut manifest);
    let mut cluster = Cluster::new(92, manifest, &[100, 100], 0);
    assert_eq!(paid(&mut cluster, LAST_WORK), [true, true]);
    cluster
}

fn commit_reveal(manifest: &mut Manifest) {
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
}

/// Runs to an epoch, and returns whether it paid each miner.
fn paid(cluster: &mut Cluster, epoch: u64) -> Vec<bool> {
    assert!(cluster.run_to_epoch(&[0], epoch, 3 * epoch * EPOCH_MS));
    let result = &cluster.host(0).results[&epoch];
    let miners =
        cluster.state(0).participants().filter(|(_, participant)| participant.role == Role::Miner);
    miners.map(|(uid, _)| !result.row(uid).unwrap().paid.is_zero()).collect()
}

#[test]
fn dead_miners_lose_their_pay_and_only_the_one_that_returns_earns_again() {
    for is_hidden in [false, true] {
        let mut cluster = paid_miners(&[100], |manifest| {
            manifest.hyperparameters.commit_reveal_weights_enabled = is_hidden;
        });
        cluster.kill(1);
        cluster.kill(2);
        assert_eq!(paid(&mut cluster, LAST_WORK + 8), [true, true], "a short outage is free");
        assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
        cluster.start(2);
        assert_eq!(paid(&mut cluster, UNPAID + 4), [false, true]);
        assert_eq!(cluster.host(0).odd.len(), 1, "{:?}", cluster.host(0).odd);
    }
}

#[test]
fn wrong_empty_and_withheld_answers_end_the_pay_too() {
    type Fault = fn(&mut Cluster);
    let faults: [(bool, Fault); 3] = [
        (false, |cluster| cluster.nodes.iter_mut().for_each(|node| node.skill = 0)),
        (false, |cluster| {
            cluster.workers.empty = [1, 2].into();
            cluster.workers.without_scores = [0].into();
        }),
        (true, |cluster| cluster.workers.withholding = [1, 2].into()),
    ];
    for (bundles, fault) in faults {
        let mut cluster =
            paid_miners(&[100], |manifest| manifest.task.max_output_bytes = bundles.then_some(99));
        fault(&mut cluster);
        assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
    }
}

#[test]
fn restarts_of_the_validator_do_not_prolong_the_pay() {
    let mut cluster = paid_miners(&[100], |_| ());
    cluster.kill(1);
    cluster.kill(2);
    for epoch in (LAST_WORK + 3..UNPAID).step_by(3) {
        paid(&mut cluster, epoch);
        cluster.kill(0);
        cluster.start(0);
    }
    assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
}

#[test]
fn a_validator_without_tasks_does_not_keep_dead_miners_paid() {
    let mut cluster = paid_miners(&[60, 40], |_| ());
    cluster.workers.without_tasks = [0].into();
    cluster.kill(2);
    cluster.kill(3);
    assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
}

#[test]
fn a_minority_that_repeats_its_weights_is_outvoted_whatever_the_weight_rules() {
    let mut cluster = paid_miners(&[40, 35, 25], |manifest| {
        commit_reveal(manifest);
        manifest.hyperparameters.min_allowed_weights = 4;
        manifest.hyperparameters.max_weights_limit = 40_000;
    });
    cluster.workers.without_scores = [2].into();
    cluster.nodes.iter_mut().for_each(|node| node.skill = 0);
    assert_eq!(paid(&mut cluster, LAST_WORK + 14), [false, false]);
    assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
    assert!(!cluster.state(0).weights(Uid::new(2)).is_empty());
    assert!(cluster.host(0).results[&UNPAID].row(Uid::new(0)).unwrap().active);
}

#[test]
fn a_simple_majority_ends_the_pay_in_time_and_stays_active() {
    let mut cluster = paid_miners(&[60, 40], commit_reveal);
    cluster.workers.without_scores = [1].into();
    cluster.nodes.iter_mut().for_each(|node| node.skill = 0);
    assert_eq!(paid(&mut cluster, LAST_WORK + 16), [true, true]);
    assert_eq!(paid(&mut cluster, UNPAID), [false, false]);
    assert!(cluster.host(0).results[&UNPAID].row(Uid::new(0)).unwrap().active);
}

#[test]
fn a_validator_whose_scorer_is_down_keeps_paying_the_miners_until_its_weights_would_lapse() {
    let mut cluster = paid_miners(&[100], commit_reveal);
    cluster.workers.without_scores = [0].into();
    assert_eq!(paid(&mut cluster, LAST_WORK + 12), [true, true]);
    cluster.workers.without_tasks = [0].into();
    assert_eq!(paid(&mut cluster, UNPAID), [true, true]);
    assert_eq!(paid(&mut cluster, LAST_WORK + 28), [false, false]);
}

#[test]
fn a_cut_off_validator_only_abstains_and_keeps_its_averages() {
    let mut cluster = paid_miners(&[45, 55], |manifest| {
        commit_reveal(manifest);
        manifest.task.max_output_bytes = Some(99);
    });
    let average = |cluster: &Cluster| {
        let scores = Scores::from_bytes(&cluster.host(0).local[LOCAL_SCORES]).unwrap();
        scores.get(&cluster.nodes[2].hotkey)
    };
    let before = average(&cluster);
    cluster.workers.unable_to_fetch = [0].into();
    for epoch in LAST_WORK..=UNPAID {
        assert_eq!(paid(&mut cluster, epoch), [true, true], "epoch {epoch}");
    }
    assert_eq!(average(&cluster), before);
    cluster.workers.unable_to_fetch.clear();
    paid(&mut cluster, UNPAID + 2);
    assert!(average(&cluster) > before);
    assert!(cluster.host(0).results[&(UNPAID + 2)].row(Uid::new(0)).unwrap().active);
}

#[test]
fn a_validator_that_sets_no_weights_renews_its_seed_chain_in_time() {
    const QUIET: u64 = seed::GAP_MAX - 2;
    let mut cluster = Cluster::new(93, manifest(&[100], 0), &[], 0);
    cluster.kill(0);
    cluster.corrupt = Some(|state| {
        let (mut rows, key) = (state.rows(), (Table::Chain.number(), Vec::new()));
        let chain = ganglion_types::proto::ChainRow::decode(&*rows[&key]).unwrap();
        rows.insert(key, ganglion_types::proto::ChainRow { epoch: QUIET, ..chain }.encode_to_vec());
        State::from_rows(state.manifest().clone(), state.head(), &rows).unwrap()
    });
    cluster.start(0);
    assert!(cluster.run_to_epoch(&[0], QUIET + 5, 9 * EPOCH_MS));
    assert!(cluster.state(0).participant(Uid::new(0)).unwrap().seed_epoch.get() > QUIET);
    assert_eq!(cluster.host(0).odd, Vec::<String>::new());
}
