//! Joins a subnet from a snapshot: verifies certified cuts from a trusted checkpoint to the peers'
//! newest snapshot.
//!
//! ```text
//! offers, alike ones together ─► newest first ─► cuts from the checkpoint on, each certified ─► chunks ─► state root
//!   from all peers                                 from any peer, one after the other            from several at a time
//! ```
//!
//! A peer that sends invalid data is blamed and dropped; data that was already verified is kept,
//! whichever peer sent it. Nothing is stored until everything is verified, except chunks, which go
//! to a separate file so that a restart can resume.
//!
//! Peers and time are accessed only through [`Surroundings`]: the real network and clock in a node,
//! simulated ones in the simulator.

mod chunks;
mod progress;
#[cfg(test)]
mod tests;
mod way;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{Either, Fuse, FusedFuture as _, FutureExt as _, select};
use futures::stream::{FuturesUnordered, StreamExt as _};
use ganglion_consensus::chain::ChainError;
use ganglion_consensus::ledger::State;
use ganglion_storage::{SnapshotFiles, StoreError};
use ganglion_types::injected::{self, Bug};
use ganglion_types::{
    Canonical as _, CutId, DecodeError, Epoch, Hotkey, Manifest, Snapshot, limits,
    proto::{self, request::Request, response::Response},
};

use self::chunks::{Held, name_of};
pub use self::progress::Joining;
use self::progress::Progress;
use self::way::Way;
use super::{BadSnapshot, Checkpoint, Loaded, make, state_of};

/// Wait between two rounds of questions.
const PAUSE: Duration = Duration::from_secs(1);
/// With peers that answer but offer nothing, how long until this is given up.
const PATIENCE: Duration = Duration::from_secs(60);
/// Time for one answer.
pub const ANSWER: Duration = Duration::from_secs(10);
/// How long a peer that led nowhere is left alone, in favour of others.
const REST: Duration = Duration::from_secs(30);
/// Once somebody has offered a snapshot, how much longer the others may take to do so.
const LATE: Duration = Duration::from_secs(1);
/// How long one peer may tell cuts before another goes on from there, and how long the chunks of one snapshot may take at
/// first before another offer is tried. Without it a peer could keep a newcomer for ever, by true but slow answers.
const TURN: Duration = Duration::from_secs(30);

/// Why a node could not join by a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// Peers answer, but none has a snapshot as new as the checkpoint.
    #[error("no peer offers a snapshot of epoch {epoch} or later")]
    Nobody {
        /// The checkpoint's epoch.
        epoch: Epoch,
    },
    /// The manifest has no genesis.
    #[error("the manifest is invalid")]
    Manifest,
    /// Chunks cannot be kept.
    #[error("{0}")]
    Store(#[from] StoreError),
}

/// Why what a peer gave leads nowhere.
#[derive(Debug, thiserror::Error)]
enum BadOffer {
    #[error("no answer: {0}")]
    Silent(String),
    #[error("the transfer is too slow; other peers are tried first")]
    Slow,
    #[error("the response is empty")]
    Empty,
    #[error(
        "the peer does not know the committee of epoch {0}: it started from a snapshot of that epoch"
    )]
    NoCommittee(Epoch),
    #[error("the peer's cut for the checkpoint epoch is {found}, not {expected}")]
    OtherCheckpoint { expected: CutId, found: CutId },
    #[error("{0}")]
    Chain(#[from] ChainError),
    #[error("{0}")]
    Decode(#[from] DecodeError),
    #[error("the snapshot header does not name the certified cut of that epoch")]
    OtherCut,
    #[error("chunk {0} does not match the snapshot header")]
    Chunk(usize),
    #[error("{0}")]
    Snapshot(#[from] BadSnapshot),
}

impl BadOffer {
    fn is_innocent(&self) -> bool {
        match self {
            Self::Silent(_) | Self::Slow | Self::NoCommittee(_) => true,
            Self::Empty => !injected::is(Bug::PrunedBlamed),
            _ => false,
        }
    }
}

/// What joining knows of the world.
pub trait Surroundings: Sync {
    /// Peers that are connected now.
    fn connected(&self) -> BTreeSet<Hotkey>;

    /// Puts one question to a peer. The error says why there was no answer within [`ANSWER`].
    fn ask(
        &self,
        peer: Hotkey,
        request: Request,
    ) -> impl Future<Output = Result<proto::Response, String>> + Send;

    /// This peer gave something that does not hold.
    fn penalize(&self, peer: Hotkey);

    /// Time since some moment before joining began.
    fn elapsed(&self) -> Duration;

    /// Waits.
    fn sleep(&self, time: Duration) -> impl Future<Output = ()> + Send;

    /// So far joining has come.
    fn show(&self, joining: Joining);
}

/// A snapshot, checked, and its file.
pub type Fetched = (Loaded, Vec<Vec<u8>>);

/// What joining works with.
#[derive(Debug)]
pub struct Joiner<'a, S> {
    /// The world.
    pub world: &'a S,
    /// Where chunks are kept meanwhile.
    pub files: SnapshotFiles,
    /// The subnet.
    pub manifest: &'a Arc<Manifest>,
    /// The cut that is trusted.
    pub checkpoint: Checkpoint,
}

impl<S: Surroundings> Joiner<'_, S> {
    /// Fetches and checks the newest snapshot that follows from the checkpoint.
    ///
    /// # Errors
    /// See [`JoinError`]. Waits without end for a first peer.
    pub async fn join(&self) -> Result<Fetched, JoinError> {
        tracing::info!(checkpoint = %self.checkpoint, "joining by a snapshot, trusting this cut");
        let fetched = self.fetch().await?;
        self.files.forget_partial()?;
        Ok(fetched)
    }

    async fn fetch(&self) -> Result<Fetched, JoinError> {
        let genesis = State::genesis(Arc::clone(self.manifest)).map_err(|_| JoinError::Manifest)?;
        let begin = |stops| Way::from(self.checkpoint, &genesis, stops).ok_or(JoinError::Manifest);
        let mut way = begin(BTreeSet::new())?;
        // To what was offered too late for that one: whoever thinks of such an offer must not undo it.
        let mut second = begin(BTreeSet::new())?;
        let mut resting = Resting::default();
        let mut progress = Progress::default();
        let mut first_answer = None;
        let mut chunks_time = TURN;
        loop {
            let asked = resting.awake(self.world.connected(), self.world.elapsed());
            let mut peers = self.offers(&asked, chunks_time).await;
            let stops = peers.epochs();
            let is_offered = !stops.is_empty();
            let (ahead, passed): (BTreeSet<_>, BTreeSet<_>) =
                stops.into_iter().partition(|stop| way.leads_to(*stop));
            way.aim(ahead);
            if !passed.iter().all(|stop| second.leads_to(*stop)) {
                second = begin(BTreeSet::new())?;
            }
            second.aim(passed);
            let begun = self.files.partial()?;
            for header in peers.headers(begun) {
                let way = if way.leads_to(header.epoch) { &mut way } else { &mut second };
                let taken = self.take(&header, way, &mut peers, &mut progress).await?;
                if let Some((loaded, parts)) = taken {
                    report(self.checkpoint, &loaded);
                    return Ok((loaded, parts));
                }
            }
            let now = self.world.elapsed();
            // From the end of the round, so that those who were not heard in this one are heard in the next.
            resting.add(&peers.lost, now);
            if peers.chunks_late {
                // Perhaps the line is slow. Another offer may have cost the chunks that were here, so this must grow.
                chunks_time *= 2;
            }
            if is_offered {
                first_answer = None;
            } else if peers.answered && now - *first_answer.get_or_insert(now) > PATIENCE {
                return Err(JoinError::Nobody { epoch: self.checkpoint.epoch() });
            }
            self.world.sleep(PAUSE).await;
        }
    }

    /// Snapshots that peers offer. All are asked at once, and nobody is waited for long once there is an offer.
    async fn offers(&self, asked: &BTreeSet<Hotkey>, chunks_time: Duration) -> Peers {
        let request = || Request::Snapshots(proto::SnapshotsRequest {});
        let answers = asked
            .iter()
            .map(|peer| async move { (*peer, ask(self.world, *peer, request()).await) });
        let mut answers: FuturesUnordered<_> = answers.collect();
        let mut peers = Peers { chunks_time, ..Peers::default() };
        let mut late = pin!(Fuse::terminated());
        loop {
            let next = select(answers.next(), late.as_mut()).await;
            let Either::Left((Some((peer, answer)), _)) = next else { return peers };
            self.hear(&mut peers, peer, answer);
            if late.is_terminated() && !peers.offers.is_empty() {
                late.set(self.world.sleep(LATE).fuse());
            }
        }
    }

    fn hear(&self, peers: &mut Peers, peer: Hotkey, answer: Result<Response, BadOffer>) {
        match answer {
            Ok(Response::Snapshots(told)) => {
                peers.answered = true;
                for header in told.snapshots.into_iter().take(limits::RESPONSE_SNAPSHOTS) {
                    match Snapshot::from_proto(header) {
                        Ok(header) => peers.offer(peer, header, self.checkpoint.epoch()),
                        Err(error) => {
                            return peers.lost(self.world, peer, &BadOffer::Decode(error));
                        }
                    }
                }
            }
            Ok(_) => {}
            Err(error) => peers.lost(self.world, peer, &error),
        }
    }

    /// Everything of one snapshot from the peers that offer it; `None` if it or they do not hold.
    async fn take(
        &self,
        header: &Snapshot,
        way: &mut Way,
        peers: &mut Peers,
        progress: &mut Progress,
    ) -> Result<Option<Fetched>, JoinError> {
        for peer in peers.of(header) {
            match self.follow(peer, way, header.epoch, progress).await {
                Ok(()) => break,
                Err(error) => peers.lost(self.world, peer, &error),
            }
        }
        let Some((cut, certificate, committee)) = way.at(header.epoch).cloned() else {
            return Ok(None);
        };
        if cut.id() != header.cut || header.subnet != cut.subnet {
            peers.all_lost(self.world, header, &BadOffer::OtherCut);
            return Ok(None);
        }
        if peers.of(header).is_empty() {
            // Chunks of another snapshot would go for nothing.
            return Ok(None);
        }
        let mut held = Held::resume(&self.files, header)?;
        progress.begin(self.world, header, held.have());
        chunks::fetch(self.world, peers, &mut held, progress).await;
        let Some(chunks) = held.whole() else { return Ok(None) };
        let made = state_of(header, &cut, &chunks, self.manifest)
            .and_then(|state| Ok((make(&state, &cut, &certificate)?, state)));
        match made {
            Ok((parts, state)) => {
                let header = header.clone();
                Ok(Some((Loaded { header, cut, certificate, committee, state }, parts)))
            }
            // Its chunks are as listed: the header itself is false, and whoever offered it knew no better than to lie.
            Err(error) => {
                peers.all_lost(self.world, header, &BadOffer::Snapshot(error));
                self.files.forget_partial()?;
                Ok(None)
            }
        }
    }

    /// Goes on from cut to cut up to `to`, by what one peer tells in its turn.
    async fn follow(
        &self,
        peer: Hotkey,
        way: &mut Way,
        to: Epoch,
        progress: &mut Progress,
    ) -> Result<(), BadOffer> {
        let began = self.world.elapsed();
        while way.next() <= to {
            if self.world.elapsed() - began >= TURN {
                return Err(BadOffer::Slow);
            }
            let from = way.next();
            let max = u32::try_from(limits::RESPONSE_CUTS).unwrap_or(u32::MAX);
            let asked = Request::Cuts(proto::CutsRequest { from: from.get(), max });
            let Response::Cuts(told) = ask(self.world, peer, asked).await? else {
                return Err(BadOffer::Empty);
            };
            for certified in told.cuts.into_iter().take(limits::RESPONSE_CUTS) {
                way.take(certified)?;
                if way.next() > to {
                    break;
                }
            }
            if way.next() == from {
                return Err(BadOffer::Empty);
            }
            progress.cuts(self.world, way.next().previous(), to);
        }
        Ok(())
    }
}

/// Who offers what, in one round of questions.
#[derive(Default)]
struct Peers {
    offers: BTreeMap<Hotkey, Vec<Snapshot>>,
    /// Peers from which no more is taken.
    lost: BTreeSet<Hotkey>,
    answered: bool,
    /// How long the chunks of one offer may take.
    chunks_time: Duration,
    /// Whether those of one did take longer.
    chunks_late: bool,
}

impl Peers {
    fn offer(&mut self, peer: Hotkey, header: Snapshot, from: Epoch) {
        if header.epoch >= from {
            self.offers.entry(peer).or_default().push(header);
        }
    }

    fn epochs(&self) -> BTreeSet<Epoch> {
        self.offers.values().flatten().map(|header| header.epoch).collect()
    }

    /// Every header once: the one of which pieces are here, then by how many offer it, then by epoch. All who are
    /// honest offer the same, and each that is made up can cost the time of its chunks.
    fn headers(&self, begun: Option<[u8; 32]>) -> Vec<Snapshot> {
        let mut headers: Vec<Snapshot> = Vec::new();
        for header in self.offers.values().flatten() {
            if !headers.contains(header) {
                headers.push(header.clone());
            }
        }
        headers.sort_by_cached_key(|header| {
            let is_begun = begun == Some(name_of(header));
            std::cmp::Reverse((is_begun, self.of(header).len(), header.epoch))
        });
        headers
    }

    /// Peers that offer exactly this.
    fn of(&self, header: &Snapshot) -> Vec<Hotkey> {
        let offering = self.offers.iter().filter(|(_, headers)| headers.contains(header));
        offering.map(|(peer, _)| *peer).collect()
    }

    /// Takes no more from this peer, and says why.
    fn lost(&mut self, world: &impl Surroundings, peer: Hotkey, error: &BadOffer) {
        tracing::warn!(%peer, %error, "not using this peer for the snapshot for now");
        self.offers.remove(&peer);
        self.lost.insert(peer);
        if !error.is_innocent() {
            world.penalize(peer);
        }
    }

    fn all_lost(&mut self, world: &impl Surroundings, header: &Snapshot, error: &BadOffer) {
        for peer in self.of(header) {
            self.lost(world, peer, error);
        }
    }
}

/// Peers that led nowhere, until when they are left alone. As many as were ever connected while joining.
#[derive(Default)]
struct Resting(BTreeMap<Hotkey, Duration>);

impl Resting {
    fn add(&mut self, lost: &BTreeSet<Hotkey>, now: Duration) {
        self.0.extend(lost.iter().map(|peer| (*peer, now + REST)));
    }

    /// Those to be asked: if all of them rest, all are.
    fn awake(&mut self, connected: BTreeSet<Hotkey>, now: Duration) -> BTreeSet<Hotkey> {
        self.0.retain(|peer, until| *until > now && connected.contains(peer));
        let awake: BTreeSet<Hotkey> =
            connected.iter().filter(|peer| !self.0.contains_key(peer)).copied().collect();
        if awake.is_empty() { connected } else { awake }
    }
}

/// What a node that is still joining answers.
#[must_use]
pub fn not_yet() -> proto::Refused {
    proto::Refused { code: 17, reason: "joining; try later".into() }
}

async fn ask(
    world: &impl Surroundings,
    peer: Hotkey,
    request: Request,
) -> Result<Response, BadOffer> {
    let answer = world.ask(peer, request).await.map_err(BadOffer::Silent)?;
    answer.response.ok_or(BadOffer::Empty)
}

fn report(checkpoint: Checkpoint, loaded: &Loaded) {
    let epoch = loaded.cut.epoch;
    tracing::info!(%checkpoint, %epoch, cut = %loaded.cut.id(), "joined by a snapshot");
    let age = epoch.get().saturating_sub(checkpoint.epoch().get());
    let half = loaded.state.hyperparameters().unbonding_epochs / 2;
    if age > half {
        tracing::warn!(
            %checkpoint,
            age,
            "the checkpoint is older than half the unbonding time ({half} epochs): validators that have left the committee since could have forged a second history. Compare the cut of a recent epoch with a source you trust"
        );
    }
}
/// The certified cuts of an answer that hold one after the other, from genesis on.
#[must_use]
pub fn follow_all(genesis: &State, told: proto::Cuts) -> Vec<CutId> {
    let every = (0..=limits::RESPONSE_CUTS as u64).map(Epoch::new).collect();
    let Some(mut way) = Way::from(Checkpoint::Genesis, genesis, every) else { return Vec::new() };
    let mut passed = Vec::new();
    for certified in told.cuts.into_iter().take(limits::RESPONSE_CUTS) {
        let epoch = way.next();
        if way.take(certified).is_err() {
            break;
        }
        passed.extend(way.at(epoch).map(|(cut, ..)| cut.id()));
    }
    passed
}
