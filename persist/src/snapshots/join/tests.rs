//! Tests joining with scripted peers. The virtual clock advances only while all tasks wait, so
//! timeouts take no real time.

use std::assert_matches;
use std::path::Path;
use std::sync::{Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};

use ed25519_dalek::SigningKey;
use futures::channel::oneshot;
use ganglion_storage::Store;
use ganglion_storage::files::disk::Disk as _;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_subnet::Draft;
use ganglion_types::snapshot::{ChunkInfo, chunk_digest};
use ganglion_types::{
    Coldkey, Cut, Digest, EpochBundle, GenesisParticipant, Hyperparameters, Phases, Rao, Role,
    TaskSpec, sign,
};

use super::*;
use crate::snapshots::{keep, read_committee, serve};
use crate::{epoch_commit, restart, stored_answer};

/// The subnet's last epoch, and the epoch that has a snapshot.
const LAST_EPOCH: u64 = 40;
const SNAPSHOT_EPOCH: u64 = 32;
pub(crate) const FAST: Duration = Duration::from_millis(20);
/// A delay just below the request timeout.
const SLOW: Duration = Duration::from_secs(9);
/// The delay of a peer that never responds.
pub(crate) const NEVER: Duration = Duration::MAX;

/// A peer's behaviour: maps a request and the current time to a delay and a response.
type Script<'a> = Box<dyn Fn(Request, Duration) -> (Duration, Response) + Send + Sync + 'a>;

#[derive(Default)]
struct MockState {
    now: Duration,
    last: u64,
    waits: BTreeMap<(Duration, u64), oneshot::Sender<()>>,
    blamed: BTreeSet<Hotkey>,
}

#[derive(Default)]
pub(crate) struct MockNetwork<'a> {
    pub(crate) peers: BTreeMap<Hotkey, Script<'a>>,
    state: Mutex<MockState>,
}

impl<'a> MockNetwork<'a> {
    fn state(&self) -> MutexGuard<'_, MockState> {
        self.state.lock().unwrap()
    }

    pub(crate) fn with(
        mut self,
        peer: u8,
        script: impl Fn(Request, Duration) -> (Duration, Response) + Send + Sync + 'a,
    ) -> Self {
        self.peers.insert(Hotkey::new([peer; 32]), Box::new(script));
        self
    }

    fn join(&self, checkpoint: Checkpoint) -> Result<Fetched, JoinError> {
        let (manifest, (store, _)) = (manifest(), open(&FaultyDisk::new()));
        let files = store.reader().snapshots().clone();
        let joiner = Joiner { world: self, files, manifest: &manifest, checkpoint };
        self.run(joiner.join())
    }

    /// Runs a task, which must end within an hour of virtual time.
    pub(crate) fn run<T>(&self, task: impl Future<Output = T>) -> T {
        let mut joining = pin!(task);
        loop {
            let polled = joining.as_mut().poll(&mut Context::from_waker(Waker::noop()));
            if let Poll::Ready(joined) = polled {
                return joined;
            }
            let mut state = self.state();
            let ((due, _), wait) = state.waits.pop_first().expect("somebody waits");
            assert!(due < Duration::from_secs(3_600), "joining does not end");
            state.now = due;
            drop(state);
            let _ = wait.send(());
        }
    }
}

impl Surroundings for MockNetwork<'_> {
    fn connected(&self) -> BTreeSet<Hotkey> {
        self.peers.keys().copied().collect()
    }

    async fn ask(&self, peer: Hotkey, request: Request) -> Result<proto::Response, String> {
        let (after, response) = self.peers[&peer](request, self.elapsed());
        self.sleep(after.min(ANSWER)).await;
        let answer = proto::Response { response: Some(response) };
        if after < ANSWER { Ok(answer) } else { Err("silence".into()) }
    }

    fn penalize(&self, peer: Hotkey) {
        self.state().blamed.insert(peer);
    }

    fn elapsed(&self) -> Duration {
        self.state().now
    }

    async fn sleep(&self, time: Duration) {
        let (sender, moment) = oneshot::channel();
        {
            let mut state = self.state();
            state.last += 1;
            let key = (state.now + time, state.last);
            state.waits.insert(key, sender);
        }
        let _ = moment.await;
    }

    fn show(&self, _: Joining) {}
}

pub(crate) fn key() -> SigningKey {
    SigningKey::from_bytes(&[1; 32])
}

pub(crate) fn manifest() -> Arc<Manifest> {
    let coldkey = Coldkey::new([9; 32]);
    let validator = GenesisParticipant {
        hotkey: sign::hotkey_of(&key()),
        coldkey,
        role: Role::Validator,
        stake: Rao::new(100 * Rao::PER_UNIT),
        seed_tail: Some(Digest::new([1; 32])),
    };
    Arc::new(Manifest {
        name: "joining".into(),
        salt: [3; 16],
        genesis_time: 1_790_000_000_000,
        epoch_ms: 10_000,
        phases: Phases::default(),
        task: TaskSpec::default(),
        hyperparameters: Hyperparameters::default(),
        participants: vec![validator],
        accounts: vec![(coldkey, Rao::new(Rao::PER_UNIT))],
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    })
}

pub(crate) fn open(disk: &FaultyDisk) -> (Store, ganglion_storage::Recovered) {
    let (home, subnet) = (Path::new("/node"), *manifest().subnet_id().as_bytes());
    if disk.list(home).unwrap_or_default().is_empty() {
        Store::init_on(Arc::new(disk.clone()), home, subnet).unwrap();
    }
    Store::open_on(Arc::new(disk.clone()), home, subnet).unwrap()
}

/// The store of a node that has every epoch since genesis.
fn populated_store() -> Store {
    let manifest = manifest();
    let (mut store, found) = open(&FaultyDisk::new());
    let state = restart::recover(&mut store, &found, &manifest).unwrap();
    extend(&mut store, state, LAST_EPOCH, &key(), 0);
    store
}

/// Stores the epochs through `last`, signed by `signer`. Another `offset_ms` gives another history.
pub(crate) fn extend(
    store: &mut Store,
    mut state: State,
    last: u64,
    signer: &SigningKey,
    offset_ms: u64,
) -> State {
    let manifest = Arc::clone(state.manifest());
    for epoch in (state.next_epoch().get()..=last).map(Epoch::new) {
        let time = manifest.genesis_time + epoch.get() * manifest.epoch_ms + offset_ms;
        let commit = Draft::new(time, Vec::new()).certify(&state, [signer]).unwrap();
        if epoch.get().is_multiple_of(SNAPSHOT_EPOCH) {
            let EpochBundle { cut, certificate, .. } = &commit.bundle;
            keep(store.reader().snapshots(), &commit.state, cut, certificate);
        }
        store.commit_epoch(epoch_commit(&commit)).unwrap();
        state = Arc::unwrap_or_clone(commit.state);
    }
    state
}

pub(crate) fn answer(store: &Store, request: Request) -> Response {
    stored_answer(store.reader(), proto::Request { request: Some(request) })
}

pub(crate) fn cut_at(store: &Store, epoch: u64) -> Cut {
    Cut::from_bytes(&store.reader().cut(epoch).unwrap().unwrap(), limits::AGREEMENT_BYTES).unwrap()
}

/// The store's genuine snapshot offers, modified by `change`.
fn offering(store: &Store, change: impl Fn(&mut proto::Snapshot)) -> Response {
    let mut response = serve::snapshots(store.reader());
    if let Response::Snapshots(response) = &mut response {
        response.snapshots.iter_mut().for_each(change);
    }
    response
}

#[test]
fn a_peer_that_sends_valid_cuts_slowly_does_not_stall_joining() {
    let store = populated_store();
    let network = MockNetwork::default()
        .with(1, |request, _| match request {
            Request::Snapshots(_) => {
                (FAST, offering(&store, |header| header.epoch = 1_000_000_000))
            }
            Request::Cuts(asked) => {
                let asked = proto::CutsRequest { max: 1, ..asked };
                (SLOW, answer(&store, Request::Cuts(asked)))
            }
            request => (FAST, answer(&store, request)),
        })
        .with(2, |request, _| (FAST, answer(&store, request)));
    let (loaded, _) = network.join(Checkpoint::Genesis).unwrap();
    assert_eq!(loaded.cut.epoch.get(), SNAPSHOT_EPOCH);
    assert!(network.elapsed() < Duration::from_secs(60), "{:?}", network.elapsed());
    assert!(network.state().blamed.is_empty(), "a slow peer is not dishonest");
}

/// A peer that offers a forged snapshot of the last epoch and serves its chunks slowly.
fn forging_peer(
    store: &Store,
    by: u8,
) -> impl Fn(Request, Duration) -> (Duration, Response) + Send + Sync {
    let chunk = move |index: u32| [[by; 4], index.to_be_bytes()].concat();
    let chunks: Vec<ChunkInfo> =
        (0..256).map(|at| ChunkInfo { bytes: 8, digest: chunk_digest(&chunk(at)) }).collect();
    let newest = cut_at(store, LAST_EPOCH);
    let (subnet, epoch, cut) = (newest.subnet, newest.epoch, newest.id());
    let header = Snapshot { subnet, epoch, cut, tables: Vec::new(), chunks };
    move |request, _| match request {
        Request::Snapshots(_) => {
            let snapshots = vec![header.to_proto()];
            (FAST, Response::Snapshots(proto::Snapshots { snapshots }))
        }
        Request::Chunk(asked) => {
            (SLOW, Response::Chunk(proto::Chunk { bytes: chunk(asked.index) }))
        }
        request => (FAST, answer(store, request)),
    }
}

#[test]
fn slow_forged_chunks_do_not_stall_joining() {
    let store = populated_store();
    let honest = |request, _| (FAST, answer(&store, request));
    let network = MockNetwork::default().with(1, forging_peer(&store, 1)).with(2, honest);
    let (loaded, _) = network.join(Checkpoint::Genesis).unwrap();
    assert_eq!(loaded.cut.epoch.get(), SNAPSHOT_EPOCH);
    assert!(network.elapsed() < Duration::from_secs(60), "{:?}", network.elapsed());

    // A header that several peers offer is tried before each Byzantine peer's own forgery.
    let byzantine = (1..=5)
        .fold(MockNetwork::default(), |network, by| network.with(by, forging_peer(&store, by)));
    let network = byzantine.with(6, honest).with(7, honest);
    network.join(Checkpoint::Genesis).unwrap();
    assert!(network.elapsed() < Duration::from_secs(5), "{:?}", network.elapsed());
}

/// The honest peer is slow and needs many turns to send all cuts. Meanwhile a Byzantine peer offers
/// epochs that were already verified.
#[test]
fn offers_of_verified_epochs_do_not_reset_progress() {
    let store = populated_store();
    let network = MockNetwork::default()
        .with(1, |request, now| match request {
            Request::Snapshots(_) => {
                let epoch = 1 + now.as_secs() % 7;
                (FAST, offering(&store, |header| header.epoch = epoch))
            }
            request => (NEVER, answer(&store, request)),
        })
        .with(2, |request, _| match request {
            Request::Cuts(asked) => {
                let asked = proto::CutsRequest { max: 1, ..asked };
                (SLOW, answer(&store, Request::Cuts(asked)))
            }
            request => (FAST, answer(&store, request)),
        });
    let (loaded, _) = network.join(Checkpoint::Genesis).unwrap();
    assert_eq!(loaded.cut.epoch.get(), SNAPSHOT_EPOCH);
}

#[test]
fn joining_continues_while_peers_offer_a_snapshot() {
    let store = populated_store();
    // For minutes, the peer does not serve the cuts for the snapshot that it offers.
    let network = MockNetwork::default().with(1, |request, now| match request {
        Request::Cuts(_) if now < Duration::from_secs(200) => {
            (NEVER, Response::Cuts(proto::Cuts::default()))
        }
        request => (FAST, answer(&store, request)),
    });
    network.join(Checkpoint::Genesis).unwrap();
    // Joining fails if no snapshot is as new as the checkpoint.
    let network = MockNetwork::default().with(1, |request, _| (FAST, answer(&store, request)));
    let late = Checkpoint::Cut(Epoch::new(LAST_EPOCH), cut_at(&store, LAST_EPOCH).id());
    assert_matches!(network.join(late), Err(JoinError::Nobody { .. }));
}

#[test]
fn a_silent_peer_costs_a_second_and_a_fast_byzantine_peer_excludes_no_other() {
    let store = populated_store();
    let honest = |request, _| (FAST, answer(&store, request));
    let silent = |request, _| (NEVER, answer(&store, request));
    let network = MockNetwork::default().with(1, silent).with(2, honest);
    network.join(Checkpoint::Genesis).unwrap();
    assert!(network.elapsed() < Duration::from_secs(2), "{:?}", network.elapsed());

    // The honest peer's offer arrives after the grace period that follows the first offer.
    let network = MockNetwork::default()
        .with(1, |request, _| match request {
            Request::Snapshots(_) => (FAST, offering(&store, |header| header.cut = vec![5; 32])),
            request => (FAST, answer(&store, request)),
        })
        .with(2, |request, _| (OFFER_GRACE * 3, answer(&store, request)));
    network.join(Checkpoint::Genesis).unwrap();
    assert!(network.elapsed() < Duration::from_secs(20), "{:?}", network.elapsed());
    assert_eq!(network.state().blamed, BTreeSet::from([Hotkey::new([1; 32])]));
}

/// The committee that a node serves with the cut of the snapshot's epoch.
fn served_committee(store: &Store) -> Option<proto::CommitteeMembers> {
    let asked = proto::CutsRequest { from: SNAPSHOT_EPOCH, max: 1 };
    let Response::Cuts(mut response) = serve::cuts(store.reader(), &asked) else { return None };
    response.cuts.pop().unwrap().committee
}

#[test]
fn a_joined_node_serves_its_first_committee_only_if_it_was_verified() {
    let (store, manifest) = (populated_store(), manifest());
    let join = |checkpoint| {
        let network = MockNetwork::default().with(1, |request, _| (FAST, answer(&store, request)));
        let (loaded, parts) = network.join(checkpoint).unwrap();
        let disk = FaultyDisk::new();
        let (mut joined, _) = open(&disk);
        restart::begin_with(&mut joined, &loaded, &parts).unwrap();
        (disk, joined)
    };
    let before = cut_at(&store, SNAPSHOT_EPOCH - 1);
    let (disk, joined) = join(Checkpoint::Cut(before.epoch, before.id()));
    let committee =
        served_committee(&joined).and_then(|committee| read_committee(&committee)).unwrap();
    assert_eq!(committee.digest(), before.next_committee_root);
    drop(joined);
    // The committee is still known after the tables are lost and rebuilt.
    disk.remove(Path::new("/node/state.journal")).unwrap();
    let (mut joined, found) = open(&disk);
    assert_eq!(found.applied, None);
    restart::recover(&mut joined, &found, &manifest).unwrap();
    assert_eq!(
        served_committee(&joined).and_then(|committee| read_committee(&committee)),
        Some(committee)
    );

    // The checkpoint's own certificate is never verified, so its committee is not stored.
    let (_, joined) =
        join(Checkpoint::Cut(Epoch::new(SNAPSHOT_EPOCH), cut_at(&store, SNAPSHOT_EPOCH).id()));
    assert_eq!(served_committee(&joined), None);
}
