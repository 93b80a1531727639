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
//!
//! # Choosing offers and peers
//!
//! The node asks all peers at once for their snapshots. After the first offer, the other peers have
//! one more second. Equal headers count as one offer made by several peers. Only offers for the
//! checkpoint's epoch or a later one are tried. The node first tries the offer for which it has
//! chunks from an earlier attempt, then the one that most peers make, and among those the newest.
//! Popularity comes before age because honest peers make the same offer, and an offer with
//! fabricated chunks can waste the time allowed for chunks.
//!
//! Peers serve cuts one after another, each for at most 30 s per round. Verified cuts are kept,
//! whichever peer served them. If an offer arrives for an epoch that the chain has already passed,
//! the node builds a second chain from the start.
//!
//! A peer that sends invalid data is penalized and is not used again in this round; the log names
//! the peer and the reason. If the rows of an offer are not a valid state, this applies to every
//! peer that made the offer. A peer that is silent for 10 s or has used up its time is not used
//! again in this round either, but is not penalized. After the round, all of these peers are
//! skipped for 30 s unless there are no others. If peers respond but offer nothing for 60 s, the
//! node gives up and reports it.

pub(crate) mod catch_up;
mod checkpoint_chain;
mod chunks;
pub(crate) mod jump;
mod progress;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{Either, Fuse, FusedFuture as _, FutureExt as _, select};
use futures::stream::{FuturesUnordered, StreamExt as _};
use ganglion_consensus::chain::ChainError;
use ganglion_consensus::ledger::State;
use ganglion_storage::{SnapshotFiles, StoreError};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{
    Canonical as _, CutId, DecodeError, Epoch, Hotkey, Manifest, Snapshot, inject, limits, proto,
    refused,
};

pub use self::catch_up::host::{
    Action, CatchUpHost, Observation, Setback, Trust, require_guidance,
};
pub use self::catch_up::{CatchUp, CatchUpState, OBJECTION_TIME};
use self::checkpoint_chain::{Certified, CheckpointChain};
use self::chunks::{Download, snapshot_id};
pub use self::jump::{AnchorSource, Conflict, Jump, JumpError, Jumper, NoAnchors, OwnCuts, adopt};
pub use self::progress::Joining;
use self::progress::Progress;
use super::{BadSnapshot, Checkpoint, Loaded, make, state_of};

/// Delay between two rounds of asking peers for their snapshots.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Time after which joining fails if peers respond but offer no usable snapshot.
const OFFER_DEADLINE: Duration = Duration::from_secs(60);
/// Time for which a node that could use snapshot sync asks again for cuts that its peers lack.
const GAP_GRACE: Duration = Duration::from_secs(5);
/// Timeout for one request.
pub const ANSWER: Duration = Duration::from_secs(10);
/// Back-off for a peer that failed, during which other peers are preferred.
const BACKOFF: Duration = Duration::from_secs(30);
/// Time for which other peers' offers are awaited after the first offer arrives.
const OFFER_GRACE: Duration = Duration::from_secs(1);
/// Time for which one peer may serve cuts before another takes over, and the initial time limit for
/// one snapshot's chunks before another offer is tried. Without it, a peer could stall a joining
/// node forever with valid but slow responses.
const PEER_TIME_LIMIT: Duration = Duration::from_secs(30);

/// Up to this distance a node verifies every cut. Beyond it, milestones are cheaper.
const NEARBY_EPOCHS: u64 = 1_024;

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
    NoResponse(String),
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
            Self::NoResponse(_) | Self::Slow | Self::NoCommittee(_) => true,
            // The peer may have pruned the data since it offered it.
            Self::Empty => {
                inject!(Bug::PrunedBlamed, return false);
                true
            }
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
        self.fetch(false).await?.ok_or(JoinError::Nobody { epoch: self.checkpoint.epoch() })
    }

    /// Joins from a snapshot near the checkpoint. `None` if the peers' snapshots are far from it,
    /// or they lack the cuts in between. The node then starts at genesis, and uses snapshot sync.
    ///
    /// # Errors
    /// See [`JoinError`].
    pub async fn join_nearby(&self) -> Result<Option<Fetched>, JoinError> {
        self.fetch(true).await
    }

    /// With `can_jump`, returns `None` instead of verifying many cuts or waiting for missing ones.
    async fn fetch(&self, can_jump: bool) -> Result<Option<Fetched>, JoinError> {
        tracing::info!(checkpoint = %self.checkpoint, "joining by a snapshot, trusting this cut");
        let genesis = State::genesis(Arc::clone(self.manifest)).map_err(|_| JoinError::Manifest)?;
        let mut chain = self.new_chain(&genesis)?;
        // A second chain serves offers for epochs that `chain` has already passed, so that a peer
        // cannot reset the progress of `chain` by making such an offer.
        let mut second_chain = self.new_chain(&genesis)?;

        let mut backoff = Backoff::default();
        let mut progress = Progress::default();
        let mut first_answer = None;
        let mut first_gap = None;
        let mut chunks_time_limit = PEER_TIME_LIMIT;

        loop {
            let asked = backoff.available(self.world.connected(), self.world.elapsed());
            let mut peers = self.offers(&asked, chunks_time_limit).await;
            let targets = peers.epochs();
            let is_offered = !targets.is_empty();
            if can_jump
                && let Some(nearest) = targets.first()
                && nearest.get() - self.checkpoint.epoch().get() > NEARBY_EPOCHS
            {
                return Ok(None);
            }

            let (ahead, passed): (BTreeSet<_>, BTreeSet<_>) =
                targets.into_iter().partition(|target| chain.can_reach(*target));
            chain.set_targets(ahead);
            if !passed.iter().all(|target| second_chain.can_reach(*target)) {
                second_chain = self.new_chain(&genesis)?;
            }
            second_chain.set_targets(passed);

            let partial_id = self.files.partial()?;
            for header in peers.headers(partial_id) {
                let chain =
                    if chain.can_reach(header.epoch) { &mut chain } else { &mut second_chain };
                let taken = self.try_offer(&header, chain, &mut peers, &mut progress).await?;
                if let Some((loaded, parts)) = taken {
                    report(self.checkpoint, &loaded);
                    self.files.forget_partial()?;
                    return Ok(Some((loaded, parts)));
                }
            }

            let now = self.world.elapsed();
            // Peers that have the cuts may still connect.
            if can_jump && peers.lack_cuts && now - *first_gap.get_or_insert(now) >= GAP_GRACE {
                return Ok(None);
            }
            // Back-off starts at the end of the round, so peers that it missed get their turn in
            // the next.
            backoff.add(&peers.dropped, now);
            if peers.chunks_timed_out {
                // The connection may be slow. Trying another offer discards the stored chunks, so
                // the limit must grow for any download to finish.
                chunks_time_limit *= 2;
            }

            if is_offered {
                first_answer = None;
            } else if peers.answered && now - *first_answer.get_or_insert(now) > OFFER_DEADLINE {
                return Err(JoinError::Nobody { epoch: self.checkpoint.epoch() });
            }
            self.world.sleep(RETRY_DELAY).await;
        }
    }

    fn new_chain(&self, genesis: &State) -> Result<CheckpointChain, JoinError> {
        CheckpointChain::from(self.checkpoint, genesis, BTreeSet::new()).ok_or(JoinError::Manifest)
    }

    /// Asks all peers for their snapshots concurrently. After the first offer, it waits at most
    /// `OFFER_GRACE` for the others.
    async fn offers(&self, asked: &BTreeSet<Hotkey>, chunks_time_limit: Duration) -> Offers {
        let answers = asked.iter().map(|peer| async move {
            let request = Request::Snapshots(proto::SnapshotsRequest {});
            (*peer, ask(self.world, *peer, request).await)
        });
        let mut answers: FuturesUnordered<_> = answers.collect();
        let mut peers = Offers { chunks_time_limit, ..Offers::default() };
        let mut grace = pin!(Fuse::terminated());

        loop {
            let next = select(answers.next(), grace.as_mut()).await;
            let Either::Left((Some((peer, answer)), _)) = next else { return peers };
            self.record_offers(&mut peers, peer, answer);
            if grace.is_terminated() && !peers.offers.is_empty() {
                grace.set(self.world.sleep(OFFER_GRACE).fuse());
            }
        }
    }

    fn record_offers(&self, peers: &mut Offers, peer: Hotkey, answer: Result<Response, BadOffer>) {
        match answer {
            Ok(Response::Snapshots(response)) => {
                peers.answered = true;
                for header in response.snapshots.into_iter().take(limits::RESPONSE_SNAPSHOTS) {
                    match Snapshot::from_proto(header) {
                        Ok(header) => peers.offer(peer, header, self.checkpoint.epoch()),
                        Err(error) => {
                            return peers.drop_peer(self.world, peer, &BadOffer::Decode(error));
                        }
                    }
                }
            }
            Ok(_) => {}
            Err(error) => peers.drop_peer(self.world, peer, &error),
        }
    }

    /// Verifies the cuts up to one snapshot and downloads it from the peers that offer it. `None`
    /// if the snapshot is invalid or those peers fail.
    async fn try_offer(
        &self,
        header: &Snapshot,
        chain: &mut CheckpointChain,
        peers: &mut Offers,
        progress: &mut Progress,
    ) -> Result<Option<Fetched>, JoinError> {
        for peer in peers.of(header) {
            match self.sync_cuts(peer, chain, header.epoch, progress).await {
                Ok(()) => break,
                Err(error) => {
                    peers.lack_cuts |= matches!(
                        error,
                        BadOffer::Empty
                            | BadOffer::NoCommittee(_)
                            | BadOffer::OtherCheckpoint { .. }
                    );
                    peers.drop_peer(self.world, peer, &error);
                }
            }
        }

        let Some(certified) = chain.at(header.epoch).cloned() else { return Ok(None) };
        Ok(self.download(header, certified, peers, progress).await?)
    }

    /// Downloads the snapshot of a verified cut from the peers that offer it. `None` if the
    /// snapshot is invalid or those peers fail.
    async fn download(
        &self,
        header: &Snapshot,
        certified: Certified,
        peers: &mut Offers,
        progress: &mut Progress,
    ) -> Result<Option<Fetched>, StoreError> {
        let (cut, certificate, committee) = certified;
        if cut.id() != header.cut || header.subnet != cut.subnet {
            peers.drop_offering_peers(self.world, header, &BadOffer::OtherCut);
            return Ok(None);
        }
        if peers.of(header).is_empty() {
            // No peer is left, and starting this download would discard another snapshot's chunks.
            return Ok(None);
        }

        let mut download = Download::resume(&self.files, header)?;
        progress.begin(self.world, header, download.downloaded());
        chunks::fetch(self.world, peers, &mut download, progress).await;
        let Some(chunks) = download.into_complete() else { return Ok(None) };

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
                peers.drop_offering_peers(self.world, header, &BadOffer::Snapshot(error));
                self.files.forget_partial()?;
                Ok(None)
            }
        }
    }

    /// Requests and verifies consecutive cuts from one peer, up to epoch `to` and for at most
    /// `PEER_TIME_LIMIT`.
    async fn sync_cuts(
        &self,
        peer: Hotkey,
        chain: &mut CheckpointChain,
        to: Epoch,
        progress: &mut Progress,
    ) -> Result<(), BadOffer> {
        let began = self.world.elapsed();
        while chain.next() <= to {
            if self.world.elapsed() - began >= PEER_TIME_LIMIT {
                return Err(BadOffer::Slow);
            }

            let from = chain.next();
            let max = u32::try_from(limits::RESPONSE_CUTS).unwrap_or(u32::MAX);
            let asked = Request::Cuts(proto::CutsRequest { from: from.get(), max });
            let Response::Cuts(response) = ask(self.world, peer, asked).await? else {
                return Err(BadOffer::Empty);
            };

            for certified in response.cuts.into_iter().take(limits::RESPONSE_CUTS) {
                chain.extend(certified)?;
                if chain.next() > to {
                    break;
                }
            }
            // Without this check, a peer that sends no cuts would be asked until its time is up.
            if chain.next() == from {
                return Err(BadOffer::Empty);
            }
            progress.cuts(self.world, chain.next().previous(), to);
        }
        Ok(())
    }
}

/// The snapshots that each peer offers in one round of requests.
#[derive(Default)]
struct Offers {
    offers: BTreeMap<Hotkey, Vec<Snapshot>>,
    /// Peers that failed and are not used again in this round.
    dropped: BTreeSet<Hotkey>,
    answered: bool,
    /// Whether a peer lacked a cut between the checkpoint and its snapshot.
    lack_cuts: bool,
    /// Time limit for downloading the chunks of one offer.
    chunks_time_limit: Duration,
    /// Whether a download exceeded `chunks_time_limit`.
    chunks_timed_out: bool,
}

impl Offers {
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
    /// while each forged one can waste a full `chunks_time_limit`.
    fn headers(&self, partial_id: Option<[u8; 32]>) -> Vec<Snapshot> {
        let mut headers: Vec<Snapshot> = Vec::new();
        for header in self.offers.values().flatten() {
            if !headers.contains(header) {
                headers.push(header.clone());
            }
        }
        headers.sort_by_cached_key(|header| {
            let is_partial = partial_id == Some(snapshot_id(header));
            std::cmp::Reverse((is_partial, self.of(header).len(), header.epoch))
        });
        headers
    }

    /// The peers that offer exactly this header.
    fn of(&self, header: &Snapshot) -> Vec<Hotkey> {
        let offering = self.offers.iter().filter(|(_, headers)| headers.contains(header));
        offering.map(|(peer, _)| *peer).collect()
    }

    /// Drops a peer for this round and logs the reason. The peer is penalized if it is at fault.
    fn drop_peer(&mut self, env: &impl Surroundings, peer: Hotkey, error: &BadOffer) {
        tracing::warn!(%peer, %error, "not using this peer for the snapshot for now");
        self.offers.remove(&peer);
        self.dropped.insert(peer);
        if !error.is_innocent() {
            env.penalize(peer);
        }
    }

    fn drop_offering_peers(
        &mut self,
        env: &impl Surroundings,
        header: &Snapshot,
        error: &BadOffer,
    ) {
        for peer in self.of(header) {
            self.drop_peer(env, peer, error);
        }
    }
}

/// The time at which each failed peer's back-off ends. Disconnected peers are removed in every
/// round.
#[derive(Default)]
struct Backoff(BTreeMap<Hotkey, Duration>);

impl Backoff {
    fn add(&mut self, dropped: &BTreeSet<Hotkey>, now: Duration) {
        self.0.extend(dropped.iter().map(|peer| (*peer, now + BACKOFF)));
    }

    /// The connected peers that are not in back-off, or all connected peers if every one of them
    /// is.
    fn available(&mut self, connected: BTreeSet<Hotkey>, now: Duration) -> BTreeSet<Hotkey> {
        self.0.retain(|peer, until| *until > now && connected.contains(peer));
        let available: BTreeSet<Hotkey> =
            connected.iter().filter(|peer| !self.0.contains_key(peer)).copied().collect();
        if available.is_empty() { connected } else { available }
    }
}

/// The refusal with which a node answers requests while it is still joining.
#[must_use]
pub fn not_yet() -> proto::Refused {
    proto::Refused { code: refused::BUSY, reason: "joining; try later".into() }
}

async fn ask(
    env: &impl Surroundings,
    peer: Hotkey,
    request: Request,
) -> Result<Response, BadOffer> {
    let answer = env.ask(peer, request).await.map_err(BadOffer::NoResponse)?;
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
pub fn follow_all(genesis: &State, response: proto::Cuts) -> Vec<CutId> {
    let every = (0..=limits::RESPONSE_CUTS as u64).map(Epoch::new).collect();
    let Some(mut chain) = CheckpointChain::from(Checkpoint::Genesis, genesis, every) else {
        return Vec::new();
    };
    let mut passed = Vec::new();
    for certified in response.cuts.into_iter().take(limits::RESPONSE_CUTS) {
        let epoch = chain.next();
        if chain.extend(certified).is_err() {
            break;
        }
        passed.extend(chain.at(epoch).map(|(cut, ..)| cut.id()));
    }
    passed
}
