//! Nodes that store a history and prune it, and a network in which they answer at once.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_persist::snapshots::join::{
    Joining, Jump, JumpError, Jumper, NoAnchors, OwnCuts as _, Surroundings, adopt,
};
use ganglion_persist::snapshots::{Checkpoint, keep};
use ganglion_persist::{Pruning, StoreWriter, committee_of, maintain_log, restart, stored_answer};
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_storage::{Reader, Store};
use ganglion_subnet::Commit;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Hotkey, Manifest, proto};

use super::{Failure, History, require};
use crate::host::home;
use crate::random::Random;

/// Epochs in a segment, and between snapshots.
const SEGMENT: u64 = 4;

pub(super) struct Peer {
    disk: FaultyDisk,
    writer: StoreWriter,
    state: State,
    pruning: Option<Pruning>,
}

impl Peer {
    pub(super) fn keeping_all(history: &History, random: &mut Random) -> Result<Self, Failure> {
        Self::create(history, None)?.follow(history, random)
    }

    pub(super) fn pruning(history: &History, random: &mut Random) -> Result<Self, Failure> {
        let history_epochs = random.between(6, 24);
        let anchored = random.between(60, 120);
        let pruning = Pruning { history_epochs, anchored: Some(anchored) };
        let peer = Self::create(history, Some(pruning))?.follow(history, random)?;
        maintain_log(peer.reader(), &peer.state, peer.pruning)?;
        let (first, last) = peer.reader().certified().ok_or("the log is empty")?;
        let needed = anchored.min(last - history_epochs);
        require(first <= needed, "recent or unanchored cuts were deleted")?;
        require(needed - first <= 16 + 2 * SEGMENT, "old cuts were not deleted")?;
        Ok(peer)
    }

    fn create(history: &History, pruning: Option<Pruning>) -> Result<Self, Failure> {
        let disk = FaultyDisk::new();
        Store::init_on(Arc::new(disk.clone()), &home(), *history.start.subnet().as_bytes())?;
        Self::open(disk, history.start.manifest(), pruning)
    }

    fn open(
        disk: FaultyDisk,
        manifest: &Arc<Manifest>,
        pruning: Option<Pruning>,
    ) -> Result<Self, Failure> {
        let subnet = *manifest.subnet_id().as_bytes();
        let (mut store, found) =
            Store::open_with_segments(Arc::new(disk.clone()), &home(), subnet, None, SEGMENT)?;
        let state = restart::recover(&mut store, &found, manifest)?;
        store.keep_history(pruning.map(|pruning| pruning.history_epochs));
        Ok(Self { disk, writer: StoreWriter::new(store, false).retaining(2), state, pruning })
    }

    fn restart(self, crash: Crash) -> Result<Self, Failure> {
        drop(self.writer);
        self.disk.crash(crash);
        Self::open(self.disk, self.state.manifest(), self.pruning)
    }

    pub(super) fn reader(&self) -> &Reader {
        self.writer.reader()
    }

    pub(super) fn has(&self, jump: &Jump) -> bool {
        let cut = &jump.fetched.0.cut;
        self.reader().id(cut.epoch) == Some(cut.id())
    }

    /// Stores the rest of a history, and sometimes loses power while it deletes.
    fn follow(mut self, history: &History, random: &mut Random) -> Result<Self, Failure> {
        for commit in history.commits.iter().skip(self.state.epoch().get() as usize) {
            self.store(commit.clone(), random)?;
            let loses_power = self.state.epoch().get().is_multiple_of(16) && random.permille(500);
            if loses_power {
                self.disk.cut_power_at(self.disk.operations() + random.below(16));
            }
            let maintained = maintain_log(self.reader(), &self.state, self.pruning);
            if loses_power {
                self = self.restart(Crash::Seeded(random.next()))?;
                // The removal of results is not durable at once either.
                self.writer.prune(&self.state)?;
            } else {
                maintained?;
            }
        }
        Ok(self)
    }

    /// Stores an epoch with a random quorum's signatures.
    fn store(&mut self, mut commit: Commit, random: &mut Random) -> Result<(), Failure> {
        let committee = committee_of(&self.state).ok_or("no committee")?;
        let signatures = &mut commit.bundle.certificate.signatures;
        for _ in 0..random.below(4) {
            let mut fewer = signatures.clone();
            fewer.remove(random.index(fewer.len()));
            if committee.is_quorum(committee.stake_of_all(fewer.iter().map(|(signer, _)| signer))) {
                *signatures = fewer;
            }
        }
        self.writer.commit(&commit)?;
        self.state = State::clone(&commit.state);
        self.writer.prune(&self.state)?;
        if self.state.epoch().get().is_multiple_of(SEGMENT) {
            keep(
                self.reader().snapshots(),
                &self.state,
                &commit.bundle.cut,
                &commit.bundle.certificate,
            );
        }
        self.writer.compaction(&self.state).map(|compaction| compaction.run()).transpose()?;
        Ok(())
    }

    /// Searches for a snapshot among peers of which none is a bootnode.
    pub(super) fn jump(
        &self,
        peers: &[&Self],
        checkpoint: Option<Checkpoint>,
    ) -> Result<Jump, JumpError> {
        let readers = peers.iter().map(|peer| peer.reader()).collect();
        let jumper = Jumper {
            world: &Network { readers, seconds: AtomicU64::new(0) },
            anchors: &NoAnchors,
            files: self.reader().snapshots().clone(),
            state: &self.state,
            own_cuts: self.reader(),
            sync_max: None,
            me: Hotkey::new([255; 32]),
            bootnodes: &BTreeSet::new(),
            checkpoint,
            requires_checkpoint: false,
            overrules_objections: false,
            overrules_claims: false,
            failures: 0,
        };
        let mut attempt = pin!(jumper.attempt());
        let poll = |_| match attempt.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(found) => Some(found),
            Poll::Pending => None,
        };
        (0..1_000).find_map(poll).expect("no step waits for long")
    }

    pub(super) fn adopt(
        mut self,
        jump: &Jump,
        history: &History,
        random: &mut Random,
    ) -> Result<Self, Failure> {
        adopt(&mut self.writer, jump)?;
        self.restart(Crash::LoseAll)?.follow(history, random)
    }
}

struct Network<'a> {
    readers: Vec<&'a Reader>,
    seconds: AtomicU64,
}

impl Surroundings for Network<'_> {
    fn connected(&self) -> BTreeSet<Hotkey> {
        (0..self.readers.len()).map(|at| Hotkey::new([at as u8; 32])).collect()
    }

    async fn ask(&self, peer: Hotkey, request: Request) -> Result<proto::Response, String> {
        let reader = self.readers[usize::from(peer.as_bytes()[0])];
        let epoch = reader.certified().map_or(0, |(_, last)| last);
        let response = match request {
            Request::Status(_) => {
                Response::Status(proto::Status { epoch, oldest: epoch, ..Default::default() })
            }
            request => stored_answer(reader, proto::Request { request: Some(request) }),
        };
        Ok(proto::Response { response: Some(response) })
    }

    fn penalize(&self, _: Hotkey) {}

    fn elapsed(&self) -> Duration {
        Duration::from_secs(self.seconds.load(Ordering::Relaxed))
    }

    /// Pauses pass at once, and time limits never.
    async fn sleep(&self, time: Duration) {
        if time > Duration::from_secs(1) {
            std::future::pending::<()>().await;
        }
        self.seconds.fetch_add(1, Ordering::Relaxed);
    }

    fn show(&self, _: Joining) {}
}
