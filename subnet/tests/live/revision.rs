//! Parameters that change while a subnet runs.

use ganglion_subnet::{Channel, Rejection};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Canonical as _, Change, Digest, Epoch, Item, Manifest, Operation, ParamValue, RegistryOp,
    RegistrySource, Role, TaskParams, Uid, limits,
};

use crate::cluster::{Cluster, EPOCH_MS, coldkey, key, manifest};

const VALIDATORS: [usize; 4] = [0, 1, 2, 3];
/// Number of the parameter `epoch_length`.
const EPOCH_LENGTH: u32 = 100;
/// Number of the parameter `min_allowed_weights`.
const MIN_ALLOWED_WEIGHTS: u32 = 14;
/// The first epoch of the new length.
const CHANGE: u64 = 6;

/// Submits a revision operation signed by coldkey `101 + at`.
pub(crate) fn submit_op(cluster: &mut Cluster, at: u8, operation: Operation) {
    let item = signed(cluster, at, operation);
    cluster.submit(usize::from(at), item.to_bytes());
}

fn signed(cluster: &Cluster, at: u8, operation: Operation) -> Item {
    let state = cluster.state(0);
    let owner = 101 + at;
    let op = RegistryOp {
        signer: *coldkey(owner).as_bytes(),
        nonce: state.account(&coldkey(owner)).nonce,
        valid_until: Epoch::new(state.epoch().get() + 5),
        operation,
    };
    Item::sign(*state.subnet(), Body::RegistryOp(op), &key(owner))
}

/// Runs a cluster to the end of the last epoch of the old length, with another length agreed upon.
fn agreed(seed: u64, length: u64) -> Cluster {
    let cluster = Cluster::new(seed, revisable(2), &[50, 90], 1);
    let cluster = agree(cluster, Change { parameter: EPOCH_LENGTH, value: length });
    assert_eq!(cluster.state(0).timing().epoch_ms, EPOCH_MS);
    cluster
}

fn revisable(miners: usize) -> Manifest {
    let mut manifest = manifest(&[28, 26, 24, 22], miners);
    manifest.hyperparameters.revision_delay = 2;
    manifest
}

/// Runs a new cluster until shortly before a change that it has agreed upon.
fn agree(mut cluster: Cluster, change: Change) -> Cluster {
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    let changes = vec![change];
    submit_op(&mut cluster, 0, Operation::Revise { effective: Epoch::new(CHANGE), changes });
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 2 * EPOCH_MS));
    assert_eq!(cluster.state(0).revisions().len(), 1, "{:?}", cluster.host(0).submitted);
    for at in [0, 1, 2] {
        submit_op(&mut cluster, at, Operation::Approve { revision: 1 });
    }
    assert!(cluster.run_to_epoch(&VALIDATORS, CHANGE - 2, 3 * EPOCH_MS));
    cluster
}

/// Returns the time between a node's certificates for `epoch` and the previous epoch.
fn gap(cluster: &Cluster, at: usize, epoch: u64) -> u64 {
    let certified = &cluster.host(at).certified_at;
    certified[&epoch] - certified[&(epoch - 1)]
}

#[test]
fn every_node_follows_another_epoch_length_from_its_first_epoch_on() {
    for (seed, length) in [(71, EPOCH_MS / 2), (72, EPOCH_MS * 2)] {
        let mut cluster = agreed(seed, length);
        let last = CHANGE + 6;
        let everybody: Vec<usize> = (0..7).collect();
        let limit = 3 * EPOCH_MS + 8 * length;
        assert!(cluster.run_to_epoch(&everybody, last, limit), "{:?}", cluster.cuts(0));
        for at in everybody {
            for epoch in 3..=last {
                let expected = if epoch < CHANGE { EPOCH_MS } else { length };
                let late = gap(&cluster, at, epoch).abs_diff(expected);
                assert!(late < 750, "node {at}, epoch {epoch}: {late} ms away from {expected}");
            }
            assert_eq!(cluster.host(at).odd, Vec::<String>::new(), "node {at}");
            assert!(cluster.host(at).rounds.values().all(|round| *round == 0), "node {at}");
        }
        cluster.assert_one_cut_per_epoch();
    }
}

#[test]
fn weights_committed_before_a_rule_change_are_revealed_after_it() {
    let mut manifest = revisable(2);
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    let cluster = Cluster::new(74, manifest, &[50, 90], 0);
    let mut cluster = agree(cluster, Change { parameter: MIN_ALLOWED_WEIGHTS, value: 5 });
    assert!(cluster.run_to_epoch(&VALIDATORS, CHANGE + 4, 8 * EPOCH_MS));
    assert_eq!(cluster.state(0).hyperparameters().min_allowed_weights, 5);
    let host = cluster.host(0);
    for epoch in 3..=CHANGE + 4 {
        assert!(host.results[&epoch].rows.iter().all(|row| row.paid.get() > 0), "epoch {epoch}");
    }
}

#[test]
fn offline_and_new_nodes_adopt_the_revised_epoch_length() {
    let length = EPOCH_MS / 2;
    let mut cluster = agreed(73, length);
    // Node 3 is offline while the change takes effect.
    cluster.kill(3);
    assert!(cluster.run_to_epoch(&[0, 1, 2], CHANGE + 1, 4 * EPOCH_MS));
    cluster.start(3);
    let newcomer = cluster.join(key(40), 95);
    let bytes = crate::joining::registration(&cluster, 40);
    cluster.submit(1, bytes);
    let last = CHANGE + 12;
    let all = [0, 1, 2, 3, 4, 5, 6, newcomer];
    assert!(cluster.run_to_epoch(&all, last, 20 * length), "{:?}", cluster.cuts(3));
    assert!(cluster.host(3).signing);
    let state = cluster.state(newcomer);
    assert_eq!(state.timing().epoch_ms, length);
    let entry = state.participant(Uid::new(6)).unwrap();
    assert_eq!((entry.role, entry.hotkey), (Role::Miner, cluster.nodes[newcomer].hotkey));
    for at in all {
        for epoch in last - 3..=last {
            let late = gap(&cluster, at, epoch).abs_diff(length);
            assert!(late < 750, "node {at}, epoch {epoch}: {late} ms away from {length}");
        }
    }
    let paid = cluster.host(0).results[&last].row(Uid::new(6)).unwrap().paid;
    assert!(!paid.is_zero(), "a miner that joined after the change earns");
    cluster.assert_one_cut_per_epoch();
}

/// Task params of the largest size.
fn largest_params() -> TaskParams {
    let text = ParamValue::Text("x".repeat(limits::TASK_PARAMS_BYTES - 12));
    let params = TaskParams([("k".into(), text)].into());
    assert_eq!(params.encoded_len(), limits::TASK_PARAMS_BYTES);
    params
}

fn revise_params() -> Operation {
    Operation::ReviseTaskParams { effective: Epoch::new(CHANGE), params: largest_params() }
}

#[test]
fn the_largest_task_params_reach_every_node_in_their_epoch() {
    let mut manifest = revisable(1);
    (manifest.owner, manifest.task.params) = (Some(coldkey(101)), Some(TaskParams::default()));
    let mut cluster = Cluster::new(75, manifest, &[90], 0);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    // Node 3 is away meanwhile, and node 4 gets the operation by request instead of by gossip.
    cluster.kill(3);
    cluster.without_gossip.insert(4);
    submit_op(&mut cluster, 0, revise_params());
    assert!(cluster.run_to_epoch(&[0], CHANGE - 2, 8 * EPOCH_MS));
    assert_eq!(cluster.state(0).task_params(), Some(&TaskParams::default()));
    assert!(cluster.run_to_epoch(&[0], CHANGE - 1, 3 * EPOCH_MS));
    assert_eq!(cluster.state(0).task_params(), Some(&largest_params()));
    cluster.start(3);
    let everybody = [0, 1, 2, 3, 4];
    assert!(cluster.run_to_epoch(&everybody, CHANGE, 4 * EPOCH_MS));
    assert!(everybody.iter().all(|at| cluster.state(*at).task_params() == Some(&largest_params())));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn with_an_external_registry_hotkeys_approve_the_largest_task_params_across_a_restart() {
    let mut manifest = revisable(1);
    manifest.registry = Some(RegistrySource { genesis: Digest::new([7; 32]), netuid: 2, every: 1 });
    manifest.hyperparameters.extensions.rules = Rules::V2;
    manifest.task.params = Some(TaskParams::default());
    let mut cluster = Cluster::new(77, manifest, &[90], 0);
    let vote = |cluster: &mut Cluster, at: u8, operation| {
        let op = RegistryOp {
            signer: *cluster.nodes[usize::from(at)].hotkey.as_bytes(),
            nonce: 0,
            valid_until: Epoch::new(CHANGE),
            operation: Operation::ByHotkey(Box::new(operation)),
        };
        let subnet = *cluster.state(0).subnet();
        let item = Item::sign(subnet, Body::RegistryOp(op), &key(at + 1));
        cluster.submit(0, item.to_bytes());
    };
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    vote(&mut cluster, 0, revise_params());
    assert!(cluster.run_to_epoch(&VALIDATORS, 2, 3 * EPOCH_MS));
    cluster.kill(3);
    cluster.start(3);
    (1..3).for_each(|at| vote(&mut cluster, at, Operation::Approve { revision: 1 }));
    assert!(cluster.run_to_epoch(&VALIDATORS, CHANGE, 16 * EPOCH_MS));
    assert_eq!(cluster.state(3).task_params(), Some(&largest_params()));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn without_task_params_their_revision_is_malformed_as_it_is_for_older_nodes() {
    let mut cluster = Cluster::new(76, revisable(1), &[90], 0);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    let item = signed(&cluster, 0, revise_params());
    cluster.submit(0, item.to_bytes());
    cluster.inject(1, cluster.nodes[4].hotkey, Channel::Ops, item.to_bytes());
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 4 * EPOCH_MS));
    let refusal = cluster.host(0).submitted[0].as_ref().unwrap_err();
    assert!(refusal.contains("has no [task.params]"), "{refusal}");
    // No other node saw the operation, so it was not forwarded.
    let malformed = VALIDATORS.map(|at| cluster.host(at).rejected.get(&Rejection::Malformed));
    assert_eq!(malformed, [None, Some(&1), None, None]);
    assert!(cluster.host(0).bundles.values().all(|epoch| !epoch.cut.items.contains(&item.id())));
}
