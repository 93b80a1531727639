//! A live leader keeps its lead through one short outage, but not through repeated ones.

use ganglion_types::extensions::Rules;
use ganglion_types::{Marking, PayoutRules, Uid};

use crate::cluster::{Cluster, EPOCH_MS, manifest};

const HOLD: u16 = 6;
const LEADER: usize = 1;

/// One validator and two flawless miners. The leader has over half of the averages, because its
/// rival failed the first round.
fn led(is_marking: bool) -> Cluster {
    let (mut manifest, mut payout) = (manifest(&[100], 2), PayoutRules::LEADER);
    payout.hold = HOLD;
    let rules = &mut manifest.hyperparameters;
    rules.extensions.payout = Some(payout);
    if is_marking {
        (rules.commit_reveal_weights_enabled, rules.extensions.rules) = (true, Rules::V2);
        rules.marking = Some(Marking::for_batch(manifest.task.batch_size));
    }
    let mut cluster = Cluster::new(94, manifest, &[100, 0], 0);
    run(&mut cluster, 1);
    cluster.nodes[2].skill = 100;
    assert_eq!(run(&mut cluster, 12), Some(LEADER));
    cluster
}

/// Runs some more epochs, and returns the leader.
fn run(cluster: &mut Cluster, epochs: u16) -> Option<usize> {
    let epoch = cluster.state(0).epoch().get() + u64::from(epochs);
    assert!(cluster.run_to_epoch(&[0], epoch, 3 * epoch * EPOCH_MS));
    cluster.state(0).leader_uid().map(Uid::index)
}

#[test]
fn an_outage_is_excused_also_if_the_validator_restarts_during_it() {
    for is_marking in [false, true] {
        let mut cluster = led(is_marking);
        cluster.nodes[LEADER].skill = 0;
        run(&mut cluster, HOLD / 2);
        assert!(!cluster.state(0).streaks().is_empty());
        cluster.kill(0);
        cluster.start(0);
        cluster.nodes[LEADER].skill = 100;
        assert_eq!(run(&mut cluster, 2 * HOLD), Some(LEADER), "marking: {is_marking}");
    }
}

#[test]
fn a_leader_that_is_mostly_away_cannot_keep_its_lead_by_voiding_rounds() {
    for is_marking in [false, true] {
        let mut cluster = led(is_marking);
        for expected in [LEADER, 2] {
            cluster.kill(LEADER);
            run(&mut cluster, HOLD - 2);
            cluster.start(LEADER);
            assert_eq!(run(&mut cluster, 4), Some(expected), "marking: {is_marking}");
        }
    }
}
