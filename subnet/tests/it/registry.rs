//! A subnet whose participants another chain registers.

use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_subnet::participant::LOCAL_SCORES;
use ganglion_subnet::scores::Scores;
use ganglion_subnet::{Behaviour, Config, Effect, Input, Now, Participant, Recovered};
use ganglion_types::proto::{request::Request, response::Response};
use ganglion_types::{
    Body, Canonical as _, Digest, Epoch, ExternalMember, ExternalRegistry, Hotkey, Item, Operation,
    Rao, RegistryOp, RegistrySource, Role, Uid, limits, proto, seed, sign,
};

use crate::cluster::{Cluster, EPOCH_MS, chain_start, coldkey, key, manifest};

const VALIDATORS: [usize; 4] = [0, 1, 2, 3];
const GENESIS: Digest = Digest::new([7; 32]);

fn cluster(seed: u64) -> Cluster {
    let mut manifest = manifest(&[28, 26, 24, 22], 2);
    manifest.registry = Some(RegistrySource { genesis: GENESIS, netuid: 11, every: 100 });
    Cluster::new(seed, manifest, &[50, 90], 1)
}

/// The hotkey and coldkey that belong together, at a uid.
fn member(uid: u16, byte: u8, stake: u64) -> ExternalMember {
    ExternalMember {
        uid: Uid::new(uid),
        hotkey: sign::hotkey_of(&key(byte)),
        coldkey: coldkey(byte + 100),
        stake: Rao::new(stake * Rao::PER_UNIT),
        permit: stake > 0,
        registered_at: 4_000_000,
    }
}

/// Returns a registry with validators 0 to 3, miners 4 and 5, and optionally a newcomer with this
/// key.
fn snapshot(height: u64, stakes: [u64; 4], newcomer: Option<u8>) -> ExternalRegistry {
    let validators = (0..4_u8).zip(stakes).map(|(at, stake)| member(u16::from(at), at + 1, stake));
    let miners = [4, 5].map(|at| member(at, at as u8 + 1, 0));
    let newcomer = newcomer.map(|byte| member(9, byte, 30));
    let members = validators.chain(miners).chain(newcomer).collect();
    let block = Digest::new([(height / 100) as u8; 32]);
    ExternalRegistry::new(GENESIS, (height, block), 11, members).unwrap()
}

fn submit_op(cluster: &mut Cluster, at: usize, operation: Operation) {
    let state = cluster.state(at);
    let op = RegistryOp {
        signer: *cluster.nodes[at].hotkey.as_bytes(),
        nonce: 0,
        valid_until: state.next_epoch(),
        operation,
    };
    let item = Item::sign(*state.subnet(), Body::RegistryOp(op), &key(at as u8 + 1));
    cluster.submit(at, item.to_bytes());
}

/// Makes member `at` report that it observed `registry` and, if `show` is set, provide its
/// contents.
fn observe(cluster: &mut Cluster, at: usize, registry: &ExternalRegistry, show: bool) {
    submit_op(cluster, at, Operation::ObserveRegistry { point: registry.point() });
    if show {
        submit_op(cluster, at, Operation::ProvideRegistry { registry: registry.clone() });
    }
}

#[test]
fn every_node_adopts_the_snapshot_observed_by_over_a_third_in_the_same_cut() {
    for seed in [81, 82] {
        let mut cluster = cluster(seed);
        assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
        // Node 3 is offline. Node 2 reports a false registry and provides its contents.
        cluster.kill(3);
        let (truth, stale_response) =
            (snapshot(300, [40, 30, 20, 10], None), snapshot(400, [1, 1, 500, 1], None));
        observe(&mut cluster, 0, &truth, true);
        observe(&mut cluster, 1, &truth, false);
        observe(&mut cluster, 2, &stale_response, true);
        assert!(cluster.run_to_epoch(&[0, 1, 2], 2, 2 * EPOCH_MS));
        let bundle = &cluster.host(0).bundles[&2];
        assert_eq!(bundle.cut.registry, truth.digest(), "{:?}", cluster.host(0).submitted);
        let stake = |cluster: &Cluster, at: usize| {
            let state = cluster.state(at);
            (0..4).map(|uid| state.participant(Uid::new(uid)).unwrap().stake.get()).collect()
        };
        let expected: Vec<u64> = [40, 30, 20, 10].map(|units| units * Rao::PER_UNIT).into();
        let found: Vec<u64> = stake(&cluster, 2);
        assert_eq!(found, expected, "the Byzantine node adopts the agreed snapshot");
        // The node that was offline and the observer reach the same state.
        cluster.start(3);
        let everybody: Vec<usize> = (0..7).collect();
        assert!(cluster.run_to_epoch(&everybody, 5, 6 * EPOCH_MS));
        for at in everybody {
            let found: Vec<u64> = stake(&cluster, at);
            assert_eq!(found, expected, "node {at}");
            assert_eq!(cluster.host(at).bundles[&5].cut.registry, truth.digest());
        }
        cluster.assert_one_cut_per_epoch();
    }
}

/// Returns a cluster node with an empty disk that has synced up to epoch `last` and knows of later
/// epochs.
fn synced_to(cluster: &Cluster, at: usize, last: u64) -> Participant {
    let config = Config {
        key: Some(key(at as u8 + 1)),
        manifest: Arc::clone(&cluster.manifest),
        seed_chains: Vec::new(),
        oldest: Epoch::new(1),
        behaviour: Behaviour::Honest,
        last: None,
        forks: Vec::new(),
        frozen: false,
    };
    let state = State::genesis(Arc::clone(&cluster.manifest)).unwrap();
    let new = Recovered { signed: Some(Epoch::GENESIS), log: Some(vec![]), ..Recovered::default() };
    let mut node = Participant::new(config, state, new).unwrap();
    let (now, from) = (Now { mono: 0, wall: cluster.now }, cluster.nodes[0].hotkey);
    let bundles = cluster.host(0).bundles.range(1..=last);
    let epochs = proto::Epochs { epochs: bundles.map(|(_, bundle)| bundle.to_proto()).collect() };
    let _ = node.step(now, Input::Started);
    let mut effects = node.step(now, Input::Connected(from));
    while let Some(Effect::Ask(id, _, asked)) = effects.pop() {
        let response = match asked.request {
            Some(Request::Epochs(asked)) if asked.from > 1 => break,
            Some(Request::Epochs(_)) => Response::Epochs(epochs.clone()),
            _ => Response::Status(proto::Status { epoch: 100, oldest: 1, ..Default::default() }),
        };
        let response = Some(proto::Response { response: Some(response) });
        effects = node.step(now, Input::Response { id, from, response });
        effects.retain(|effect| matches!(effect, Effect::Ask(..)));
    }
    node
}

#[test]
fn an_externally_registered_hotkey_joins_the_committee_after_its_serve_operation() {
    let mut cluster = cluster(83);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    let newcomer = cluster.join(key(8), 95);
    assert_eq!(newcomer, 7);
    let registry = snapshot(300, [28, 26, 24, 22], Some(8));
    for at in VALIDATORS {
        observe(&mut cluster, at, &registry, at == 1);
    }
    let all = [0, 1, 2, 3, newcomer];
    assert!(cluster.run_to_epoch(&all, 2, 4 * EPOCH_MS));
    let entry = |cluster: &Cluster| *cluster.state(0).participant(Uid::new(9)).unwrap();
    assert_eq!((entry(&cluster).role, entry(&cluster).permit), (Role::Miner, false));
    assert_eq!(cluster.state(0).committee().len(), 4);

    let seed_tail = seed::element(&chain_start(newcomer), 0);
    let op = RegistryOp {
        signer: *cluster.nodes[newcomer].hotkey.as_bytes(),
        nonce: entry(&cluster).nonce,
        valid_until: Epoch::new(9),
        operation: Operation::Serve { role: Role::Validator, seed_tail },
    };
    let item = Item::sign(*cluster.state(0).subnet(), Body::RegistryOp(op), &key(8));
    cluster.submit(newcomer, item.to_bytes());
    assert!(cluster.run_to_epoch(&all, 8, 8 * EPOCH_MS));
    assert!(entry(&cluster).is_member());
    assert_eq!(cluster.state(0).committee().len(), 5);
    assert!(cluster.host(newcomer).signing);
    let lists = &cluster.host(newcomer).sent_lists;
    assert!(!lists.is_empty(), "it takes part in agreement");
    assert!(!cluster.host(0).results[&8].row(Uid::new(9)).unwrap().paid.is_zero());
    let hotkey = cluster.nodes[newcomer].hotkey;
    // With an empty disk, the node starts at an epoch in which it was not yet a validator. It must
    // still not sign as a validator, at whichever epoch a response ends.
    for last in 1..=8 {
        let resynced = synced_to(&cluster, newcomer, last);
        assert_eq!(resynced.state().epoch().get(), last);
        let entry = resynced.state().participants().find(|(_, entry)| entry.hotkey == hotkey);
        let validator = entry.is_some_and(|(_, entry)| entry.role == Role::Validator);
        assert_eq!((last > 2, resynced.may_sign()), (validator, !validator), "after epoch {last}");
    }
    cluster.restart_empty(newcomer);
    assert!(cluster.run_to_epoch(&[newcomer], 8, EPOCH_MS));
    let caught_up = cluster.now;
    assert!(!cluster.host(newcomer).signing);
    assert!(cluster.run_until(3 * EPOCH_MS, |cluster| cluster.host(newcomer).signing));
    assert!(cluster.now - caught_up >= EPOCH_MS);
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn an_unreadable_chain_leaves_the_last_snapshot_in_force() {
    let mut cluster = cluster(84);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    let registry = snapshot(300, [10, 10, 10, 10], None);
    for at in VALIDATORS {
        observe(&mut cluster, at, &registry, at == 0);
    }
    assert!(cluster.run_to_epoch(&VALIDATORS, 6, 7 * EPOCH_MS));
    for epoch in 2..=6 {
        assert_eq!(cluster.host(1).bundles[&epoch].cut.registry, registry.digest());
    }
    // A single member with a quarter of the stake cannot change the registry.
    let next = snapshot(400, [9, 9, 9, 9], None);
    observe(&mut cluster, 2, &next, true);
    assert!(cluster.run_to_epoch(&VALIDATORS, 7, 2 * EPOCH_MS));
    assert_eq!(cluster.state(0).registry_digest(), registry.digest());
    assert!(cluster.host(0).rounds.values().all(|round| *round == 0));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn a_snapshot_of_2500_uids_reaches_every_node_by_gossip_or_by_syncing() {
    let mut manifest = Arc::unwrap_or_clone(cluster(85).manifest);
    manifest.hyperparameters.registry_max_uids = Some(2_500);
    let mut cluster = Cluster::new(85, manifest, &[50, 90], 1);
    assert!(cluster.run_to_epoch(&VALIDATORS, 1, 3 * EPOCH_MS));
    let idle = member(6, 7, 0);
    let miners = (6..2_500_u16).map(|uid| {
        let hotkey = Hotkey::new(*sign::tagged_hash("miner", &[&uid.to_be_bytes()]).as_bytes());
        ExternalMember { uid: Uid::new(uid), hotkey, ..idle }
    });
    let members =
        snapshot(300, [28, 26, 24, 22], None).members().iter().copied().chain(miners).collect();
    let registry = ExternalRegistry::new(GENESIS, (300, Digest::ZERO), 11, members).unwrap();
    assert!(registry.to_bytes().len() > limits::ITEM_BYTES);
    cluster.kill(6);
    cluster.without_gossip.insert(3);
    for at in [0, 1] {
        observe(&mut cluster, at, &registry, at == 0);
    }
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 4 * EPOCH_MS));
    cluster.start(6);
    assert!(cluster.run_to_epoch(&[6], 3, 2 * EPOCH_MS));
    assert!((0..7).all(|at| cluster.state(at).uid_count() == 2_500));
    cluster.assert_one_cut_per_epoch();
}

#[test]
fn an_average_follows_a_hotkey_swap_on_the_chain_but_not_a_new_registration() {
    let mut cluster = cluster(86);
    let first = snapshot(300, [28, 26, 24, 22], None);
    let mut members = first.members().to_vec();
    let [swapped, registered] = [20, 21].map(|byte| sign::hotkey_of(&key(byte)));
    members[4].hotkey = swapped;
    (members[5].hotkey, members[5].registered_at) = (registered, 350);
    let second = ExternalRegistry::new(GENESIS, (400, Digest::ZERO), 11, members).unwrap();
    for (epoch, registry) in [(1, first), (2, second)] {
        assert!(cluster.run_to_epoch(&VALIDATORS, epoch, 3 * EPOCH_MS));
        for at in VALIDATORS {
            observe(&mut cluster, at, &registry, at == 0);
        }
    }
    assert!(cluster.run_to_epoch(&VALIDATORS, 3, 2 * EPOCH_MS));
    let scores = Scores::from_bytes(&cluster.host(0).local[LOCAL_SCORES]).unwrap();
    assert!(scores.get(&swapped) > 0);
    assert_eq!([registered, cluster.nodes[4].hotkey].map(|hotkey| scores.get(&hotkey)), [0, 0]);
}
