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

/// Delay between two rounds of asking peers for their snapshots.
const PAUSE: Duration = Duration::from_secs(1);
/// Time after which joining fails if peers respond but offer no usable snapshot.
const PATIENCE: Duration = Duration::from_secs(60);
/// Timeout for one request.
pub const ANSWER: Duration = Duration::from_secs(10);
/// Back-off for a peer that failed, during which other peers are preferred.
const REST: Duration = Duration::from_secs(30);
/// Time for which other peers' offers are awaited after the first offer arrives.
const LATE: Duration = Duration::from_secs(1);
/// Time for which one peer may serve cuts before another takes over, and the initial time limit for
/// one snapshot's chunks before another offer is tried. Without it, a peer could stall a joining
/// node forever with valid but slow responses.
const TURN: Duration = Duration::from_secs(30);

/// Why a node could not join from a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// Peers answer, but none has a snapshot as new as the checkpoint.
    #[error("no peer offers a snapshot of epoch {epoch} or later")]
    Nobody {
        /// The checkpoint's epoch.
        epoch: Epoch,
    },
    /// The manifest is invalid, so no genesis state can be derived from it.
    #[error("the manifest is invalid")]
    Manifest,
    /// The file for downloaded chunks cannot be accessed.
    #[error("{0}")]
    Store(#[from] StoreError),
}

/// Why a peer's offer or response is unusable.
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

/// The network, clock and status output that joining uses.
pub trait Surroundings: Sync {
    /// Peers that are connected now.
    fn connected(&self) -> BTreeSet<Hotkey>;

    /// Sends one request to a peer. The error describes why no response arrived within [`ANSWER`].
    fn ask(
        &self,
        peer: Hotkey,
        request: Request,
    ) -> impl Future<Output = Result<proto::Response, String>> + Send;

    /// Penalizes a peer that sent invalid data.
    fn penalize(&self, peer: Hotkey);

    /// Monotonic time, measured from any fixed moment before joining began.
    fn elapsed(&self) -> Duration;

    /// Waits for the given duration.
    fn sleep(&self, time: Duration) -> impl Future<Output = ()> + Send;

    /// Publishes the current progress of joining.
    fn show(&self, joining: Joining);
}

/// A verified snapshot and the parts of its file.
pub type Fetched = (Loaded, Vec<Vec<u8>>);

/// Joins a subnet by downloading and verifying a snapshot from peers.
#[derive(Debug)]
pub struct Joiner<'a, S> {
    /// Access to peers and time.
    pub world: &'a S,
    /// The snapshot directory, in which downloaded chunks are stored.
    pub files: SnapshotFiles,
    /// The subnet's manifest.
    pub manifest: &'a Arc<Manifest>,
    /// The cut that is trusted.
    pub checkpoint: Checkpoint,
}

impl<S: Surroundings> Joiner<'_, S> {
    /// Downloads and verifies a snapshot whose cut descends from the checkpoint. It waits
    /// indefinitely for the first peer.
    ///
    /// # Errors
    /// See [`JoinError`].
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
        // A second chain serves offers for epochs that `way` has already passed, so that a peer
        // cannot reset the progress of `way` by making such an offer.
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
            // Back-off starts at the end of the round, so peers that it missed get their turn in
            // the next.
            resting.add(&peers.lost, now);
            if peers.chunks_late {
                // The connection may be slow. Trying another offer discards the stored chunks, so
                // the limit must grow for any download to finish.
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

    /// Asks all peers for their snapshots concurrently. After the first offer, it waits at most
    /// `LATE` for the others.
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

    /// Verifies the cuts up to one snapshot and downloads it from the peers that offer it. `None`
    /// if the snapshot is invalid or those peers fail.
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
            // No peer is left, and starting this download would discard another snapshot's chunks.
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
            // The chunks match the header, so the header itself is false. Penalize all peers that
            // offered it.
            Err(error) => {
                peers.all_lost(self.world, header, &BadOffer::Snapshot(error));
                self.files.forget_partial()?;
                Ok(None)
            }
        }
    }

    /// Requests and verifies consecutive cuts from one peer, up to epoch `to` and for at most
    /// `TURN`.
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

/// The snapshots that each peer offers in one round of requests.
#[derive(Default)]
struct Peers {
    offers: BTreeMap<Hotkey, Vec<Snapshot>>,
    /// Peers that failed and are not used again in this round.
    lost: BTreeSet<Hotkey>,
    answered: bool,
    /// Time limit for downloading the chunks of one offer.
    chunks_time: Duration,
    /// Whether a download exceeded `chunks_time`.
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

    /// The distinct offered headers, in the order to try them: the partially downloaded one first,
    /// then those with the most peers, then the newest. Honest peers all offer the same headers,
    /// while each forged one can waste a full `chunks_time`.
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

    /// The peers that offer exactly this header.
    fn of(&self, header: &Snapshot) -> Vec<Hotkey> {
        let offering = self.offers.iter().filter(|(_, headers)| headers.contains(header));
        offering.map(|(peer, _)| *peer).collect()
    }

    /// Drops a peer for this round and logs the reason. The peer is penalized if it is at fault.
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

/// The time at which each failed peer's back-off ends. Disconnected peers are removed in every
/// round.
#[derive(Default)]
struct Resting(BTreeMap<Hotkey, Duration>);

impl Resting {
    fn add(&mut self, lost: &BTreeSet<Hotkey>, now: Duration) {
        self.0.extend(lost.iter().map(|peer| (*peer, now + REST)));
    }

    /// The connected peers that are not in back-off, or all connected peers if every one of them
    /// is.
    fn awake(&mut self, connected: BTreeSet<Hotkey>, now: Duration) -> BTreeSet<Hotkey> {
        self.0.retain(|peer, until| *until > now && connected.contains(peer));
        let awake: BTreeSet<Hotkey> =
            connected.iter().filter(|peer| !self.0.contains_key(peer)).copied().collect();
        if awake.is_empty() { connected } else { awake }
    }
}

/// The refusal with which a node answers requests while it is still joining.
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
/// Verifies a response's cuts in order from genesis, and returns the ids of those before the first
/// invalid one.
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
