//! The least score of a subnet without tracks, in validators' own weights and in marking's.

use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Canonical as _, Change, Epoch, Item, Marking, Operation, Parameter, RegistryOp,
};

use crate::cluster::{Cluster, EPOCH_MS, coldkey, key, manifest};

/// A validator that decides revisions alone, two small ones, and miners 3 and 4 with these skills.
fn subnet(is_marked: bool, least_score: u32, skills: [u64; 2]) -> Cluster {
    let mut manifest = manifest(&[70, 15, 15], 2);
    manifest.task.batch_size = 4;
    let rules = &mut manifest.hyperparameters;
    rules.extensions.rules = Rules::V6;
    rules.extensions.rewards.least_score = least_score;
    rules.revision_delay = 2;
    rules.commit_reveal_weights_enabled = true;
    rules.marking = is_marked.then(|| Marking::for_batch(4));
    Cluster::new(86, manifest, &skills, 0)
}

/// The percentages of the emission that the validators together, and each miner, get in `epoch`.
fn paid(cluster: &mut Cluster, epoch: u64) -> [u64; 3] {
    assert!(cluster.run_to_epoch(&[0, 1, 2], epoch, 3 * epoch * EPOCH_MS));
    let result = &cluster.host(0).results[&epoch];
    let whole = result.header.emitted.get();
    [0..3, 3..4, 4..5].map(|uids| {
        let paid = result.rows[uids].iter().fold(0, |sum, row| sum + row.paid.get());
        (paid * 100 + whole / 2) / whole
    })
}

#[test]
fn a_poor_miner_neither_earns_nor_keeps_a_good_newcomer_waiting() {
    for is_marked in [false, true] {
        let mut cluster = subnet(is_marked, 150_000, [100, 5]);
        assert_eq!(paid(&mut cluster, 2), [50, 0, 0], "one perfect round gives 0.1");
        assert_eq!(paid(&mut cluster, 3), [50, 50, 0]);
    }
}

#[test]
fn a_revision_above_all_averages_burns_the_miners_part_and_costs_validators_nothing() {
    for is_marked in [false, true] {
        let mut cluster = subnet(is_marked, 0, [100, 0]);
        let parameter = Parameter::named("rewards.least_score").unwrap().number;
        let changes = vec![Change { parameter, value: 600_000 }];
        let op = RegistryOp {
            signer: *coldkey(101).as_bytes(),
            nonce: 0,
            valid_until: Epoch::new(3),
            operation: Operation::Revise { effective: Epoch::new(5), changes },
        };
        let item = Item::sign(*cluster.state(0).subnet(), Body::RegistryOp(op), &key(101));
        cluster.submit(0, item.to_bytes());

        assert_eq!(paid(&mut cluster, 4), [50, 50, 0]);
        for epoch in 6..=9 {
            assert_eq!(paid(&mut cluster, epoch), [50, 0, 0], "epoch {epoch}");
        }
        assert_eq!(paid(&mut cluster, 10), [50, 50, 0], "nine perfect rounds give 0.61");
    }
}
