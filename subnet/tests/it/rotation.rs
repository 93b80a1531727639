//! A miner's moving average, and its wait for a validator, follow the registration, not the hotkey.

use ganglion_subnet::RoundEvent;
use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::scores::Scores;
use ganglion_types::{
    Body, Canonical as _, Epoch, Hotkey, Item, Operation, Rao, RegistryOp, Role, Uid, op, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, coldkey, key, manifest};

const MINER: usize = 4;
/// The key numbers of the miner's coldkey, and of the hotkey that it rotates to.
const OWNER: u8 = 105;
const NEXT: u8 = 6;

/// Four validators and a miner that has answered four rounds, so that its average is above 0.3.
fn scored() -> Cluster {
    let mut manifest = manifest(&[28, 26, 24, 22], 1);
    manifest.hyperparameters.max_allowed_uids = 5;
    manifest.hyperparameters.max_validators = 4;
    manifest.hyperparameters.unbonding_epochs = 0;
    let mut cluster = Cluster::new(91, manifest, &[100], 0);
    run(&mut cluster, &[0, 1, 2, 3], 4);
    cluster
}

fn run(cluster: &mut Cluster, nodes: &[usize], epoch: u64) {
    assert!(cluster.run_to_epoch(nodes, epoch, 3 * epoch * EPOCH_MS));
}

fn next_hotkey() -> Hotkey {
    sign::hotkey_of(&key(NEXT))
}

fn submit(cluster: &mut Cluster, operation: impl FnOnce(ganglion_types::Signature) -> Operation) {
    let subnet = *cluster.state(0).subnet();
    let consent = op::consent_hash(&subnet, &coldkey(OWNER), &next_hotkey());
    let operation = operation(sign::sign(&key(NEXT), consent.as_bytes()));
    let signer = *coldkey(OWNER).as_bytes();
    let op = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
    cluster.submit(0, Item::sign(subnet, Body::RegistryOp(op), &key(OWNER)).to_bytes());
}

fn rotate(cluster: &mut Cluster) {
    let (from, to) = (cluster.nodes[MINER].hotkey, next_hotkey());
    submit(cluster, |consent| Operation::RotateHotkey { from, to, consent });
}

/// The stored average of the new hotkey, in hundredths.
fn average(cluster: &Cluster, validator: usize) -> u64 {
    let scores = Scores::from_bytes(&cluster.host(validator).local[LOCAL_SCORES]).unwrap();
    scores.get(&next_hotkey()) / 10_000_000
}

#[test]
fn an_average_follows_a_rotation_also_across_a_restart() {
    let mut cluster = scored();
    let before = cluster.host(2).local[LOCAL_SCORES].clone();
    rotate(&mut cluster);
    cluster.join(key(NEXT), 100);
    run(&mut cluster, &[0, 1, 2, 3], 5);
    assert_eq!([0, 1, 2, 3].map(|validator| average(&cluster, validator)), [40; 4]);
    // Validator 2 restarts with averages from before the rotation, as after joining by a snapshot.
    for validator in [1, 2] {
        cluster.kill(validator);
    }
    cluster.disk(2).local.insert(LOCAL_SCORES, before);
    for validator in [1, 2] {
        cluster.start(validator);
    }
    run(&mut cluster, &[0, 1, 2, 3], 8);
    assert!((0..4).all(|validator| average(&cluster, validator) >= 40));
}

#[test]
fn an_average_follows_a_rotation_that_a_validator_syncs_over() {
    let mut cluster = scored();
    cluster.kill(3);
    rotate(&mut cluster);
    run(&mut cluster, &[0, 1, 2], 11);
    assert!(cluster.state(0).former().is_empty(), "the ledger has forgotten the old hotkey");
    cluster.start(3);
    run(&mut cluster, &[3], 11);
    assert_eq!(average(&cluster, 3), 34);
}

#[test]
fn imported_averages_survive_syncing_from_genesis() {
    let mut cluster = scored();
    rotate(&mut cluster);
    run(&mut cluster, &[0, 1, 2, 3], 6);
    cluster.kill(3);
    let exported = cluster.disk(3).local[LOCAL_SCORES].clone();
    cluster.lose_disk(3);
    cluster.disk(3).local.insert(LOCAL_SCORES, exported);
    cluster.start(3);
    run(&mut cluster, &[3], 6);
    assert_eq!(average(&cluster, 3), 40);
}

#[test]
fn a_new_registration_at_the_same_uid_inherits_nothing() {
    let mut cluster = scored();
    submit(&mut cluster, |consent| Operation::BurnRegister {
        hotkey: next_hotkey(),
        role: Role::Miner,
        seed_tail: None,
        max_price: Rao::new(10 * Rao::PER_UNIT),
        consent,
    });
    run(&mut cluster, &[0], 5);
    assert_eq!(cluster.state(0).uid_of(&next_hotkey()), Some(Uid::new(4)));
    assert_eq!(average(&cluster, 0), 0);
}

#[test]
fn an_idle_validator_does_not_regain_the_full_wait_with_a_new_hotkey() {
    const IDLE: usize = 3;
    /// The key number of that validator's coldkey.
    const ITS_OWNER: u8 = 104;
    let mut cluster = scored();
    cluster.workers.without_tasks.insert(IDLE);
    run(&mut cluster, &[MINER], 6);

    let subnet = *cluster.state(0).subnet();
    let consent = op::consent_hash(&subnet, &coldkey(ITS_OWNER), &next_hotkey());
    let operation = Operation::RotateHotkey {
        from: cluster.nodes[IDLE].hotkey,
        to: next_hotkey(),
        consent: sign::sign(&key(NEXT), consent.as_bytes()),
    };
    let signer = *coldkey(ITS_OWNER).as_bytes();
    let op = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(9), operation };
    cluster.submit(0, Item::sign(subnet, Body::RegistryOp(op), &key(ITS_OWNER)).to_bytes());
    run(&mut cluster, &[MINER], 7);
    assert_eq!(cluster.state(MINER).uid_of(&next_hotkey()), Some(Uid::new(3)));

    // The short wait ends after 20 % of the epoch, and the full one after 30 %.
    cluster.run_until(EPOCH_MS / 4, |_| false);
    let last_event = cluster.host(MINER).round_events.last();
    assert_eq!(last_event, Some(&RoundEvent::Committed { dropped: 0 }));
}
