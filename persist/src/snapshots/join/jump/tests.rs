//! Tests snapshot syncs with scripted peers. The node leaves after epoch 5, and every 32nd epoch
//! has a snapshot.

use std::assert_matches;
use std::path::Path;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{Position, Store};
use ganglion_types::sign::hotkey_of;

use super::super::tests::{FAST, MockNetwork, NEVER, answer, cut_at, extend, key, manifest, open};
use super::*;
use crate::restart::recover;
use crate::verify::{damaged_results, verify};

pub(crate) const LEFT: u64 = 5;
/// Peers from this number on are bootnodes.
pub(crate) const BOOTNODE: u8 = 100;

pub(crate) fn node(disk: &FaultyDisk, last: u64) -> (Store, State) {
    let (mut store, found) = open(disk);
    let state = recover(&mut store, &found, &manifest()).unwrap();
    let state = extend(&mut store, state, last, &key(), 0);
    (store, state)
}

pub(crate) fn honest(last: u64) -> Store {
    node(&FaultyDisk::new(), last).0
}

/// A history that differs from the true one after epoch `common`.
pub(crate) fn forged(common: u64, last: u64, signer: &SigningKey) -> Store {
    let (mut store, state) = node(&FaultyDisk::new(), common);
    extend(&mut store, state, last, signer, 1);
    store
}

pub(crate) fn outsider() -> SigningKey {
    SigningKey::from_bytes(&[7; 32])
}

/// A peer that has pruned its items, and has the cuts for which `has_cut` is true.
fn partial(
    store: &Store,
    has_cut: fn(u64) -> bool,
) -> impl Fn(Request, Duration) -> (Duration, Response) + Send + Sync {
    move |request, _| {
        let epoch = store.applied().unwrap();
        let mut response = match request {
            Request::Status(_) => {
                Response::Status(proto::Status { epoch, oldest: epoch, ..Default::default() })
            }
            request => answer(store, request),
        };
        if let Response::Cuts(proto::Cuts { cuts }) = &mut response {
            let kept = cuts.iter().take_while(|sent| has_cut(sent.cut.as_ref().unwrap().epoch));
            cuts.truncate(kept.count());
        }
        (FAST, response)
    }
}

pub(crate) fn peer(
    store: &Store,
) -> impl Fn(Request, Duration) -> (Duration, Response) + Send + Sync {
    partial(store, |_| true)
}

#[derive(Default)]
struct Settings {
    checkpoint: Option<Checkpoint>,
    requires_checkpoint: bool,
    /// The anchors of epoch 32.
    anchors: Vec<(Epoch, CutId)>,
    is_chain_down: bool,
}

impl AnchorSource for Settings {
    async fn covering(&self, epoch: Epoch) -> Result<Vec<(Epoch, CutId)>, String> {
        let found = if epoch.get() == 32 { self.anchors.clone() } else { Vec::new() };
        if self.is_chain_down { Err("down".into()) } else { Ok(found) }
    }
}

fn attempt_with(network: &MockNetwork<'_>, settings: &Settings) -> Result<Jump, JumpError> {
    let (store, state) = node(&FaultyDisk::new(), LEFT);
    let jumper = Jumper {
        world: network,
        anchors: settings,
        files: store.reader().snapshots().clone(),
        state: &state,
        own_cuts: store.reader(),
        sync_max: None,
        me: Hotkey::new([0; 32]),
        bootnodes: &(BOOTNODE..BOOTNODE + 3).map(|peer| Hotkey::new([peer; 32])).collect(),
        checkpoint: settings.checkpoint,
        requires_checkpoint: settings.requires_checkpoint,
        overrules_objections: false,
        overrules_claims: false,
        failures: 0,
    };
    network.run(jumper.attempt())
}

fn attempt(network: &MockNetwork<'_>) -> Result<Jump, JumpError> {
    attempt_with(network, &Settings::default())
}

fn trusting(store: &Store, epoch: u64) -> Settings {
    let checkpoint = Some(Checkpoint::Cut(Epoch::new(epoch), cut_at(store, epoch).id()));
    Settings { checkpoint, requires_checkpoint: true, ..Settings::default() }
}

#[test]
fn cuts_are_gathered_from_peers_that_each_have_gaps() {
    let store = honest(64);
    let network = MockNetwork::default()
        .with(BOOTNODE, partial(&store, |epoch| epoch / 10 % 2 == 0))
        .with(1, partial(&store, |epoch| epoch / 10 % 2 == 1))
        .with(2, |request, _| (NEVER, answer(&store, request)));
    let jump = attempt(&network).unwrap();
    assert_eq!((jump.fetched.0.cut, jump.confirmations), (cut_at(&store, 64), 1));
}

#[test]
fn many_offers_of_an_old_snapshot_do_not_keep_the_node_behind() {
    let (old, current) = (honest(33), honest(65));
    for number in [BOOTNODE, 50] {
        let start = MockNetwork::default().with(number, peer(&current));
        let network = (1..9).fold(start, |all, at| all.with(at, peer(&old)));
        assert_eq!(attempt(&network).unwrap().fetched.0.cut, cut_at(&current, 64));
    }
}

#[test]
fn missing_cuts_are_bridged_only_by_a_quorum_of_the_last_verified_committee() {
    let stores = [honest(33), honest(32), forged(LEFT, 40, &outsider())];
    let [built_on, newest, replaced] = stores
        .each_ref()
        .map(|store| MockNetwork::default().with(1, partial(store, |at| at >= 32)));
    assert_eq!(attempt(&built_on).unwrap().fetched.0.cut, cut_at(&stores[0], 32));
    assert_matches!(attempt(&newest), Err(JumpError::NoCuts(_)));
    assert_matches!(attempt(&replaced), Err(JumpError::NoCuts(_)));
    let jump = attempt_with(&replaced, &trusting(&stores[2], 32)).unwrap();
    assert_eq!(jump.fetched.0.cut, cut_at(&stores[2], 32));
}

#[test]
fn a_second_certified_history_stops_the_jump_until_a_checkpoint_decides() {
    let real = honest(40);
    // As long as the true one, far ahead of it, without a snapshot, and branching before `LEFT`.
    for (common, last) in [(LEFT, 40), (20, 70), (10, 15), (2, 40)] {
        let second = forged(common, last, &key());
        for (first, other) in [(&real, &second), (&second, &real)] {
            let network = MockNetwork::default().with(BOOTNODE, peer(first)).with(1, peer(other));
            let Err(JumpError::Conflict(Conflict { epoch, cuts })) = attempt(&network) else {
                panic!("no conflict after epoch {common}");
            };
            let ids = [&real, &second].map(|store| cut_at(store, epoch.get()).id());
            assert_eq!(BTreeSet::from(cuts), BTreeSet::from(ids));
            let jump = attempt_with(&network, &trusting(&real, 32)).unwrap();
            assert_eq!(jump.fetched.0.cut, cut_at(&real, 32));
        }
    }
}

#[test]
fn an_unproven_objection_counts_only_from_bootnodes_or_a_third_of_the_former_committee() {
    let (real, invented) = (honest(40), forged(LEFT, 70, &outsider()));
    let outcome = |confirming: &[u8], objecting: &[Hotkey]| {
        let start = MockNetwork::default();
        let mut network = confirming.iter().fold(start, |all, at| all.with(*at, peer(&real)));
        for hotkey in objecting {
            network.peers.insert(*hotkey, Box::new(peer(&invented)));
        }
        attempt(&network).map(|jump| assert_eq!(jump.fetched.0.cut, cut_at(&real, 32)))
    };
    let unregistered: Vec<_> = (1..30).map(|peer| Hotkey::new([peer; 32])).collect();
    let bootnode = Hotkey::new([BOOTNODE + 2; 32]);
    outcome(&[BOOTNODE], &unregistered).unwrap();
    outcome(&[BOOTNODE, BOOTNODE + 1], &[bootnode]).unwrap();
    assert_matches!(outcome(&[1, 2, 3], &[bootnode]), Err(JumpError::Unconfirmed(_)));
    assert_matches!(outcome(&[BOOTNODE], &[hotkey_of(&key())]), Err(JumpError::Unconfirmed(_)));
}

#[test]
fn former_members_object_to_a_bridge_that_passes_their_last_cut() {
    let (real, second) = (honest(20), forged(LEFT, 40, &key()));
    let mut network = MockNetwork::default().with(1, partial(&second, |at| at >= 32));
    network.peers.insert(hotkey_of(&key()), Box::new(partial(&real, |at| at >= 15)));
    assert_matches!(attempt(&network), Err(JumpError::Unconfirmed(_)));
}

#[test]
fn anchors_stop_the_jump_unless_one_matches() {
    let store = honest(40);
    let network = MockNetwork::default().with(1, peer(&store));
    let (same, other) = (cut_at(&store, 35).id(), CutId::new([1; 32]));
    let anchored = |cuts: &[CutId]| {
        let anchors = cuts.iter().map(|cut| (Epoch::new(35), *cut)).collect();
        attempt_with(&network, &Settings { anchors, ..Settings::default() })
    };
    assert_matches!(anchored(&[other]), Err(JumpError::AnchorsDiffer(_)));
    anchored(&[other, same]).unwrap();
    let later = Settings { anchors: vec![(Epoch::new(50), other)], ..Settings::default() };
    assert_matches!(attempt_with(&network, &later), Err(JumpError::AnchorsDiffer(_)));
    let down = Settings { is_chain_down: true, ..Settings::default() };
    assert_matches!(attempt_with(&network, &down), Err(JumpError::AnchorsUnreadable(_)));
}

#[test]
fn a_required_checkpoint_must_be_later_than_the_last_cut() {
    let store = honest(40);
    let network = MockNetwork::default().with(1, peer(&store));
    let old = attempt_with(&network, &trusting(&store, LEFT));
    assert_matches!(old, Err(JumpError::CheckpointRequired));
    attempt_with(&network, &trusting(&store, LEFT + 1)).unwrap();
}

#[test]
fn an_unregistered_peers_claim_is_ignored_while_the_committee_is_not_ahead() {
    let (level, invented) = (honest(LEFT), forged(LEFT, 40, &outsider()));
    let mut network = MockNetwork::default().with(1, peer(&invented));
    network.peers.insert(hotkey_of(&key()), Box::new(peer(&level)));
    assert_matches!(attempt(&network), Err(JumpError::NotNeeded));
}

fn snapshot() -> Jump {
    let store = honest(40);
    attempt(&MockNetwork::default().with(1, peer(&store))).unwrap()
}

#[test]
fn a_store_never_jumps_backwards_or_while_frozen_or_retired() {
    let mut frozen = honest(LEFT);
    frozen.put_fork(3, b"proof").unwrap();
    let disk = FaultyDisk::new();
    node(&disk, LEFT);
    disk.plant(Path::new("/node/retired"), b"");
    for store in [honest(32), honest(33), frozen, open(&disk).0] {
        let before = store.reader().certified();
        let mut writer = StoreWriter::new(store, false);
        assert!(!adopt(&mut writer, &snapshot()).unwrap());
        assert_eq!(writer.reader().certified(), before);
    }
}

/// Uses snapshot sync as a node does; `None` if the disk fails.
fn jump(disk: &FaultyDisk, store: Store, found: &Jump) -> Option<State> {
    adopt(&mut StoreWriter::new(store, false), found).ok()?;
    let subnet = *manifest().subnet_id().as_bytes();
    let (mut store, found) =
        Store::open_on(Arc::new(disk.clone()), Path::new("/node"), subnet).ok()?;
    recover(&mut store, &found, &manifest()).ok()
}

fn assert_intact(store: &Store, left: u64) {
    let reader = store.reader();
    assert_eq!(verify(reader, &manifest(), &mut |_, _, _| ()).unwrap().wrong, []);
    assert_eq!(damaged_results(reader).unwrap(), None);
    assert!((1..=left).chain(33..=34).all(|at| !reader.results(at).unwrap().unwrap().is_empty()));
    for epoch in left + 1..32 {
        assert_eq!((reader.cut(epoch).unwrap(), reader.results(epoch).unwrap()), (None, None));
    }
    assert_eq!(reader.gaps(), Vec::from_iter((left > 0).then_some(left + 1..=31)));
}

#[test]
fn a_crash_at_any_point_of_a_jump_keeps_the_history_and_the_watermark() {
    let found = snapshot();
    let crashes = [Crash::Killed, Crash::LoseAll, Crash::Seeded(1), Crash::TornAt(9)];
    let cases = crashes.map(|crash| (LEFT, crash));
    for (left, crash) in cases.into_iter().chain([(0, Crash::LoseAll), (31, Crash::Seeded(2))]) {
        for point in 0.. {
            let disk = FaultyDisk::new();
            let (mut store, _) = node(&disk, left);
            store.begin_epoch(left + 1).unwrap();
            store.persist(Position { round: 3, ..Position::default() }).unwrap();
            let signed = store.watermark().copied();
            disk.cut_power_at(disk.operations() + point);
            let is_complete = jump(&disk, store, &found).is_some();
            disk.crash(crash);
            let (store, state) = node(&disk, 0);
            let epoch = state.epoch().get();
            assert!(epoch == 32 || (epoch == left && !is_complete), "{point}, {crash:?}: {epoch}");
            assert_eq!(jump(&disk, store, &found).unwrap().root(), found.fetched.0.cut.state_root);
            let (store, _) = node(&disk, 34);
            assert_eq!(store.watermark().copied(), signed);
            assert_intact(&store, left);
            if is_complete {
                disk.remove(Path::new("/node/state.journal")).unwrap();
                assert_intact(&node(&disk, 0).0, left);
                break;
            }
        }
    }
}
