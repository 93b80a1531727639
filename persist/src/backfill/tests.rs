//! Repairs and fills stores with short segments and eras, from scripted peers.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{Salvage, Store};
use ganglion_types::extensions::Rules;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Manifest, proto};

use super::*;
use crate::eras::Rows;
use crate::pruning::{Pruning, maintain_log};
use crate::rebuilding::{can_rebuild, last_break};
use crate::snapshots::join::tests::{FAST, MockNetwork, answer, extend, key, manifest};
use crate::{RestartError, StoreWriter, restart, snapshots};

const SEGMENT: u64 = 8;
const LAST: u64 = 80;

impl StoreAccess for Reader {
    async fn with<T: Send + 'static>(
        &self,
        job: impl FnOnce(&Self) -> Result<T, StoreError> + Send + 'static,
    ) -> Option<T> {
        job(self).ok()
    }
}

fn with_eras() -> Arc<Manifest> {
    let mut manifest = Manifest::clone(&manifest());
    manifest.hyperparameters.unbonding_epochs = 2;
    manifest.hyperparameters.extensions.rules = Rules::V3;
    manifest.hyperparameters.extensions.rewards.era_epochs = 30;
    Arc::new(manifest)
}

struct Node {
    disk: FaultyDisk,
    store: Store,
    state: Arc<State>,
}

fn open(disk: &FaultyDisk) -> (Store, ganglion_storage::Recovered) {
    let subnet = *with_eras().subnet_id().as_bytes();
    Store::open_with_segments(Arc::new(disk.clone()), Path::new("/n"), subnet, None, SEGMENT)
        .unwrap()
}

fn salvage(disk: &FaultyDisk) -> Salvage {
    Salvage::new(
        Arc::new(disk.clone()),
        Path::new("/n"),
        *with_eras().subnet_id().as_bytes(),
        SEGMENT,
    )
}

impl Node {
    fn start(disk: FaultyDisk) -> Self {
        let (mut store, found) = open(&disk);
        let state = Arc::new(restart::recover(&mut store, &found, &with_eras()).unwrap());
        Self { disk, store, state }
    }

    fn empty() -> Self {
        let disk = FaultyDisk::new();
        Store::init_on(
            Arc::new(disk.clone()),
            Path::new("/n"),
            *with_eras().subnet_id().as_bytes(),
        )
        .unwrap();
        Self::start(disk)
    }

    fn grown(mut self, offset_ms: u64) -> Self {
        self.state =
            Arc::new(extend(&mut self.store, State::clone(&self.state), LAST, &key(), offset_ms));
        self
    }

    /// A node that has joined at this one's snapshot of epoch 64.
    fn newcomer(&self) -> Self {
        let mut node = Self::empty();
        let parts = self.reader().snapshots().parts(64).unwrap().unwrap();
        let loaded = snapshots::load(&parts, &with_eras()).unwrap();
        restart::begin_with(&mut node.store, &loaded, &parts).unwrap();
        Self { state: Arc::new(loaded.state), ..node }.grown(0)
    }

    /// Keeps the cuts from epoch 49 on, and the results from 53 on.
    fn pruned(mut self) -> Self {
        self.store.keep_history(Some(28));
        let mut writer = StoreWriter::new(self.store, false).retaining(2);
        writer.compaction(&self.state).unwrap().run().unwrap();
        writer.prune(&self.state).unwrap();
        let pruning = Pruning { history_epochs: 28, anchored: None };
        maintain_log(writer.reader(), &self.state, Some(pruning)).unwrap();
        assert_eq!(writer.reader().certified(), Some((49, LAST)));
        Self { store: writer.store, ..self }
    }

    /// A copy of the disk, repaired after the cut of `epoch` was damaged.
    fn without(&self, epoch: u64) -> FaultyDisk {
        let disk = self.disk.copy();
        let path = PathBuf::from(format!("/n/certificates-{:08}.log", (epoch - 1) / SEGMENT));
        let cut = self.reader().cut(epoch).unwrap().unwrap();
        let at = disk.content(&path).unwrap().windows(cut.len()).position(|bytes| bytes == cut);
        assert!(disk.flip(&path, at.unwrap() + 40, 1));
        salvage(&disk).log().unwrap();
        disk
    }

    fn reader(&self) -> &Reader {
        self.store.reader()
    }

    fn serving(&self) -> MockNetwork<'_> {
        MockNetwork::default().with(1, |request, _| (FAST, answer(&self.store, request)))
    }

    fn fill(&self, is_archive: bool, network: &MockNetwork<'_>) -> Backfiller {
        let mut filler = Backfiller::new(is_archive);
        let peers = || network.peers.keys().copied().collect();
        network.run(async {
            filler.survey(self.reader(), &self.state).await;
            while filler.fetch(network, self.reader(), &self.state, peers()).await {}
        });
        filler
    }

    fn rows(&self, rows: Rows) -> Option<Vec<Vec<u8>>> {
        rows.read(self.reader()).unwrap()
    }

    fn assert_valid(&self) {
        let verified = crate::verify::verify(self.reader(), &with_eras(), &mut |_, _, _| ());
        assert_eq!(verified.unwrap().wrong, []);
    }

    fn assert_serves_as(&self, other: &Self) {
        let cuts = || Request::Cuts(proto::CutsRequest { from: 2, max: 256 });
        assert_eq!(self.reader().runs(), [1..=LAST]);
        assert!(answer(&self.store, cuts()) == answer(&other.store, cuts()));
        for epoch in 1..=LAST {
            assert_eq!(self.rows(Rows::Result(epoch)), other.rows(Rows::Result(epoch)), "{epoch}");
        }
        self.assert_valid();
    }
}

#[test]
fn an_archive_fills_what_it_skipped_or_pruned_without_touching_its_log() {
    let full = Node::empty().grown(0);
    for node in [full.newcomer(), Node::start(full.disk.copy()).pruned()] {
        let first = Path::new("/n/certificates-00000000.log");
        let before = node.disk.content(first);
        assert!(node.fill(true, &full.serving()).is_complete());
        assert_eq!(node.disk.content(first), before);

        node.disk.crash(Crash::LoseAll);
        Node::start(node.disk.copy()).assert_serves_as(&full);
    }
}

#[test]
fn power_loss_during_a_fill_loses_nothing_and_the_fill_continues() {
    let full = Node::empty().grown(0);
    let joined = full.newcomer();
    for step in (0..260).step_by(29) {
        let node = Node::start(joined.disk.copy());
        node.disk.cut_power_at(node.disk.operations() + step);
        node.fill(true, &full.serving());
        node.disk.crash(Crash::Seeded(step));

        // A torn result counts as missing.
        let node = Node::start(node.disk.copy());
        node.assert_valid();
        assert!(node.fill(true, &full.serving()).is_complete(), "{step}");
        node.assert_serves_as(&full);
    }
}

#[test]
fn another_node_fetches_only_milestones_and_the_rows_of_its_eras() {
    let peer = Node::empty().grown(0).pruned();
    // The pruned peer can still prove epoch 53, whose era began before its first cut.
    assert!(peer.rows(Rows::Epochs { first: 31, end: 61 }).is_some());
    assert!(peer.rows(Rows::Epochs { first: 1, end: 31 }).is_none());

    let node = peer.newcomer();
    assert!(node.fill(false, &peer.serving()).is_complete());
    assert_eq!(node.reader().runs(), [64..=LAST]);
    assert!(node.rows(Rows::Epochs { first: 61, end: LAST }).is_some());
    assert!(
        node.rows(Rows::Epochs { first: 31, end: 61 }).is_none()
            && node.rows(Rows::Result(64)).is_none()
    );
    assert_eq!(node.reader().milestone_file().keys().unwrap().first(), Some(&0));
}

#[test]
fn a_peers_own_gaps_cost_only_those_epochs() {
    let full = Node::empty().grown(0);
    full.fill(true, &MockNetwork::default());
    let damaged = Node::start(full.without(20));
    assert_eq!(damaged.rows(Rows::Epochs { first: 1, end: 31 }).map(|rows| rows.len()), Some(30));
    let pruned = Node::start(full.disk.copy()).pruned();

    for (peer, missing) in [(damaged, 20..=20), (pruned, 1..=52)] {
        let node = full.newcomer();
        assert_eq!(node.fill(true, &peer.serving()).missing().ranges(), [missing]);
        node.assert_valid();
        assert!(node.fill(true, &full.serving()).is_complete());
        node.assert_serves_as(&full);
    }
}

#[test]
fn a_damaged_record_is_fetched_again_with_its_items() {
    let full = Node::empty().grown(0);
    for is_archive in [true, false] {
        let node = Node::start(full.without(70));
        assert_eq!(node.reader().runs(), [1..=69, 71..=LAST]);
        let earlier = || Request::Epochs(proto::EpochsRequest { from: 60, max: 10 });
        assert!(answer(&node.store, earlier()) == answer(&full.store, earlier()));
        assert!(!can_rebuild(node.reader(), &with_eras()).unwrap());

        assert!(node.fill(is_archive, &full.serving()).is_complete());
        assert_eq!(node.reader().complete_from(), Some(1));
        let disk = node.disk.copy();
        ganglion_storage::files::disk::Disk::remove(&disk, Path::new("/n/state.journal")).unwrap();
        Node::start(disk).assert_serves_as(&full);
    }
}

#[test]
fn epochs_after_an_unbridged_loss_wait_in_the_backfill() {
    let full = Node::empty().grown(0);
    let disk = full.without(70);
    ganglion_storage::files::disk::Disk::remove(&disk, Path::new("/n/state.journal")).unwrap();
    let (mut store, found) = open(&disk);
    assert!(matches!(
        restart::recover(&mut store, &found, &with_eras()),
        Err(RestartError::NoSnapshot)
    ));
    salvage(&disk).cut_back(last_break(store.reader())).unwrap();

    let mut node = Node::start(disk);
    assert_eq!(node.reader().runs(), [1..=69]);
    assert_eq!(node.reader().backfill().lost(), EpochSet::default());
    let last = full.reader().logged(LAST).unwrap().unwrap();
    node.store.begin_jump(LAST, last.bytes().to_vec()).unwrap();
    assert_eq!(node.reader().runs(), [1..=69, 71..=LAST]);
}

#[test]
fn another_history_and_false_signatures_are_not_stored() {
    let full = Node::empty().grown(0);
    let other = Node::empty().grown(1);
    let node = full.newcomer();
    assert_eq!(node.fill(true, &other.serving()).missing().ranges(), [1..=64]);
    assert!(node.rows(Rows::Epochs { first: 61, end: 62 }).is_none());

    // The rows are true, so each result is compared with its root.
    let forging = MockNetwork::default().with(1, |request, _| {
        let asks_result = matches!(&request, Request::Extension(asked) if asked.result_rows > 0);
        let mut response = answer(&full.store, request);
        match &mut response {
            Response::Cuts(sent) => {
                sent.cuts
                    .iter_mut()
                    .flat_map(|cut| &mut cut.certificate)
                    .for_each(|signed| signed.round += 1);
            }
            Response::Chunk(chunk) if asks_result => *chunk.bytes.last_mut().unwrap() ^= 2,
            _ => {}
        }
        (FAST, response)
    });
    node.fill(true, &forging);
    assert_eq!(node.reader().runs(), [64..=LAST]);
    assert!((1..=64).all(|epoch| node.rows(Rows::Result(epoch)).is_none()));
    assert_eq!(node.reader().milestone_file().keys().unwrap(), []);
}

#[test]
fn a_peer_cannot_leave_cuts_without_their_committees() {
    let full = Node::empty().grown(0);
    let node = full.newcomer();
    // It withholds the cuts before and after each page.
    let stingy = MockNetwork::default().with(1, |mut request, _| {
        if let Request::Cuts(asked) = &mut request {
            asked.max = if asked.max > 9 { 0 } else { asked.max - 1 };
        }
        (FAST, answer(&full.store, request))
    });
    node.fill(true, &stingy);
    assert!(node.fill(true, &full.serving()).is_complete());
    node.assert_serves_as(&full);
}

#[test]
fn a_peer_without_the_data_is_asked_less_and_less() {
    let node = Node::empty().grown(0).newcomer();
    let empty = Node::empty();
    let requests = AtomicUsize::new(0);
    let network = MockNetwork::default().with(1, |request, _| {
        requests.fetch_add(1, Ordering::Relaxed);
        (FAST, answer(&empty.store, request))
    });
    let mut filler = node.fill(true, &network);
    let per_pass = requests.swap(0, Ordering::Relaxed);
    network.run(async {
        for _ in 0..1_000 {
            network.sleep(Duration::from_secs(2)).await;
            filler.fetch(&network, node.reader(), &node.state, vec![Hotkey::new([1; 32])]).await;
        }
    });
    assert!((per_pass..10 * per_pass).contains(&requests.load(Ordering::Relaxed)));
}

#[test]
fn expired_items_from_before_a_jump_are_pruned_at_once() {
    let full = Node::empty().grown(0);
    let parts = full.reader().snapshots().parts(64).unwrap().unwrap();
    let certified = full.newcomer().reader().logged(64).unwrap().unwrap();

    for (retained, pruned) in [(2, 20), (50, 8)] {
        let Node { disk, mut store, state } = Node::empty();
        extend(&mut store, State::clone(&state), 20, &key(), 0);
        store.reader().snapshots().write(64, &parts).unwrap();
        store.begin_jump(64, certified.bytes().to_vec()).unwrap();
        drop(store);

        let Node { store, state, .. } = Node::start(disk);
        let writer = StoreWriter::new(store, false).retaining(retained);
        assert_eq!(writer.compaction(&state).unwrap().run().unwrap().epochs, pruned);
        assert!(writer.compaction(&state).is_none());
        assert_eq!(writer.reader().runs(), [1..=20, 64..=64]);
    }
}
