//! Returns after an absence: finds a snapshot to continue from when peers have pruned the items that
//! this node lacks (`docs/spec/snapshots.md`, section 5).
//!
//! ```text
//! statuses ► offers ► cuts from the trusted one ► other peers and anchors agree ► chunks ► adopt
//! ```
//!
//! [`Jumper::attempt`] only reads and verifies, so it runs beside the participant. [`adopt`] writes.
//!
//! The node stores only the snapshot's cut, and leaves a gap in its log, because the skipped cuts
//! take gigabytes after a month. It accepts a cut on which a quorum of an already verified
//! committee has built, since that quorum could certify any history anyway. Verifying every
//! certificate would trust no less, and would fail if no peer has one of them. A join from a
//! distant checkpoint uses this module too, so that these checks exist only once.
//!
//! A checkpoint's own snapshot is tried first, then those that bootnodes or former members offer,
//! then the rest, each newest first. In each group, an offer goes last if former members with over
//! 1/3 of the stake are ahead of the node, but more than two epochs short of it.

mod cross_check;
pub(crate) mod guiding;
mod history;
#[cfg(test)]
pub(super) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use ganglion_consensus::certificate::Committee;
use ganglion_consensus::ledger::State;
use ganglion_storage::{Reader, SnapshotFiles, StoreError};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{CutId, Epoch, Hotkey};
use ganglion_types::{inject, proto};

use self::cross_check::CrossCheck;
use self::history::History;
pub(crate) use self::history::skipping::milestones_since;
pub(crate) use self::history::{Received, chain_of};
use super::{Fetched, Joiner, Offers, PEER_TIME_LIMIT, Progress, Surroundings, ask};
use crate::milestones::{self, Chooser, MILESTONE_EPOCHS, Milestone};
use crate::snapshots::{Checkpoint, commit_of};
use crate::{StoreWriter, committee_of, eras};

/// Two certified histories that both descend from the trusted cut's committee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// An epoch in which they differ.
    pub epoch: Epoch,
    /// Their cuts of that epoch.
    pub cuts: [CutId; 2],
}

/// Why an attempt found no snapshot to continue from.
#[derive(Debug, thiserror::Error)]
pub enum JumpError {
    /// No credible peer is ahead without the items of the next epoch.
    #[error("no snapshot sync is needed")]
    NotNeeded,
    /// The settings allow a snapshot sync only from a checkpoint.
    #[error("its settings require a checkpoint to skip epochs")]
    CheckpointRequired,
    /// No connected peer has the cut of the node's checkpoint.
    #[error("no peer has the cut of its checkpoint {0}")]
    NoCheckpoint(Checkpoint),
    /// No peer offers or delivers a valid snapshot of a later epoch.
    #[error("no peer has delivered a later snapshot")]
    NoSnapshot,
    /// The cuts that lead to a snapshot are not available.
    #[error("no peer has the certified cuts after {0}, or milestones that replace them")]
    NoCuts(Checkpoint),
    /// Bootnodes or former committee members disagree, but have not proved it.
    #[error("its bootnodes or former committee members do not confirm the cut of epoch {0}")]
    Unconfirmed(Epoch),
    /// An epoch has anchors, and none names a verified cut.
    #[error("the anchors of epoch {0} do not match the cuts that its peers offer")]
    AnchorsDiffer(Epoch),
    /// The anchors cannot be read.
    #[error("its anchors cannot be checked: {0}")]
    AnchorsUnreadable(String),
    /// Further attempts must wait for a new checkpoint.
    #[error("epoch {} has two certified cuts", .0.epoch)]
    Conflict(Conflict),
    /// The file for downloaded chunks cannot be accessed.
    #[error("{0}")]
    Store(#[from] StoreError),
}

/// The anchors that the operator has configured.
pub trait AnchorSource: Sync {
    /// The last epoch and cut of each anchor that covers `epoch`, or why they cannot be read.
    fn covering(
        &self,
        epoch: Epoch,
    ) -> impl Future<Output = Result<Vec<(Epoch, CutId)>, String>> + Send;
}

/// The anchors of a node that has none.
#[derive(Debug)]
pub struct NoAnchors;

impl AnchorSource for NoAnchors {
    async fn covering(&self, _: Epoch) -> Result<Vec<(Epoch, CutId)>, String> {
        Ok(Vec::new())
    }
}

/// The cuts that a node has stored.
pub trait OwnCuts: Sync + std::fmt::Debug {
    /// The id of the cut of `epoch`, if it can be read.
    fn id(&self, epoch: Epoch) -> Option<CutId>;
}

impl OwnCuts for Reader {
    fn id(&self, epoch: Epoch) -> Option<CutId> {
        Some(eras::stored_cut(self, epoch.get()).ok()??.id())
    }
}

/// A snapshot that the node may continue from.
#[derive(Debug)]
pub struct Jump {
    /// The verified snapshot.
    pub fetched: Fetched,
    /// The cut from which it was verified.
    pub trusted: Checkpoint,
    /// The number of bootnodes and former committee members that have its cut.
    pub confirmations: usize,
    /// The chain of trust from `trusted` to the snapshot.
    pub milestones: Vec<Arc<Milestone>>,
}

/// One attempt to find a snapshot, among the peers that are connected.
#[derive(Debug)]
pub struct Jumper<'a, S, A> {
    /// Access to peers and time.
    pub world: &'a S,
    /// The configured anchors.
    pub anchors: &'a A,
    /// The snapshot directory, in which downloaded chunks are stored.
    pub files: SnapshotFiles,
    /// The node's state.
    pub state: &'a State,
    /// The node's earlier cuts.
    pub own_cuts: &'a dyn OwnCuts,
    /// The most epochs that the node would rather sync than skip; `None` for any number.
    pub sync_max: Option<u64>,
    /// The node's hotkey.
    pub me: Hotkey,
    /// The hotkeys of the configured bootnodes.
    pub bootnodes: &'a BTreeSet<Hotkey>,
    /// The configured checkpoint. It applies if it is later than the node's last cut.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the node may use snapshot sync only from a checkpoint.
    pub requires_checkpoint: bool,
    /// Whether objections without proof have lasted for `OBJECTION_TIME`, and no longer count. This
    /// does not depend on `requires_checkpoint`, which restricts only snapshot syncs.
    pub overrules_objections: bool,
    /// Whether attempts have failed for `OBJECTION_TIME`, so that a bootnode's claim of later
    /// epochs no longer keeps the node from deciding the next one.
    pub overrules_claims: bool,
    /// The number of attempts that have just failed. Each doubles the time for a download.
    pub failures: u32,
}

/// The most failed attempts that double the time for a download.
const DOUBLINGS_MAX: u32 = 6;

/// The last epoch of each peer that is ahead of this node.
type Ahead = BTreeMap<Hotkey, Epoch>;

impl<S: Surroundings, A: AnchorSource> Jumper<'_, S, A> {
    /// Downloads a later snapshot whose cut is verified and not contradicted.
    ///
    /// # Errors
    /// See [`JumpError`]. Except after a conflict, a later attempt may succeed.
    pub async fn attempt(&self) -> Result<Jump, JumpError> {
        let former = committee_of(self.state).ok_or(JumpError::NotNeeded)?;
        let known = self.known(&former);
        let statuses = self.statuses().await;
        let own = self.state.epoch().get();
        let has_pruned = |status: &proto::Status| status.epoch > own && status.oldest > own + 1;
        if !statuses.values().any(has_pruned) {
            return Err(JumpError::NotNeeded);
        }

        let ahead = self.ahead(&statuses);
        // In a halted subnet, a stranger's unproven claim must not alarm every operator.
        let level = statuses.iter().filter(|(_, status)| status.epoch == own).map(|(peer, _)| peer);
        let is_credible = !former.exceeds_third(former.stake_of_all(level))
            || known.iter().any(|peer| ahead.contains_key(peer));
        match self.find(&former, &known, &ahead).await {
            Err(JumpError::CheckpointRequired | JumpError::NoSnapshot | JumpError::NoCuts(_))
                if !is_credible =>
            {
                Err(JumpError::NotNeeded)
            }
            found => found,
        }
    }

    /// The bootnodes and the members of the node's last committee.
    fn known(&self, former: &Committee) -> BTreeSet<Hotkey> {
        let members = former.members().iter().map(|member| member.hotkey);
        members.chain(self.bootnodes.iter().copied()).filter(|peer| *peer != self.me).collect()
    }

    fn ahead(&self, statuses: &BTreeMap<Hotkey, proto::Status>) -> Ahead {
        let claims = statuses.iter().map(|(peer, status)| (*peer, Epoch::new(status.epoch)));
        claims.filter(|(_, epoch)| *epoch > self.state.epoch()).collect()
    }

    /// Orders peers: bootnodes first, then the other known ones.
    fn by_trust(
        &self,
        peers: impl Iterator<Item = Hotkey>,
        known: &BTreeSet<Hotkey>,
    ) -> Vec<Hotkey> {
        let mut peers: Vec<Hotkey> = peers.collect();
        peers.sort_by_key(|peer| (!self.bootnodes.contains(peer), !known.contains(peer)));
        peers
    }

    /// The statuses of the connected peers, except those whose history contradicts the checkpoint.
    async fn statuses(&self) -> BTreeMap<Hotkey, proto::Status> {
        let requests = self.world.connected().into_iter().map(|peer| async move {
            match ask(self.world, peer, Request::Status(proto::StatusRequest::default())).await {
                Ok(Response::Status(status)) => Some((peer, status)),
                _ => None,
            }
        });
        let answers = join_all(requests).await;
        let mut statuses: BTreeMap<Hotkey, proto::Status> = answers.into_iter().flatten().collect();

        inject!(Bug::JumpIgnoresCheckpoint, return statuses);
        if let Some(Checkpoint::Cut(epoch, id)) = self.checkpoint {
            let peers: Vec<Hotkey> = statuses.keys().copied().collect();
            let cuts = self.cuts_of(&peers, epoch).await;
            statuses.retain(|peer, _| cuts.get(peer).is_none_or(|theirs| *theirs == id));
        }
        statuses
    }

    /// Whether the node has no epoch yet, and was told to join from a snapshot.
    fn is_joining(&self) -> bool {
        self.checkpoint.is_some() && self.state.epoch() == Epoch::GENESIS
    }

    /// The history that consists of the trusted cut.
    async fn trusted(&self, former: &Committee, peers: &[Hotkey]) -> Result<History, JumpError> {
        inject!(
            Bug::JumpIgnoresCheckpoint,
            return Ok(History::from_state(self.state, former.clone()))
        );
        match self.checkpoint {
            Some(checkpoint @ Checkpoint::Cut(epoch, id)) if epoch > self.state.epoch() => {
                let subnet = *self.state.subnet();
                let found = History::from_checkpoint(self.world, peers, subnet, epoch, id).await;
                found.ok_or(JumpError::NoCuts(checkpoint))
            }
            _ if self.requires_checkpoint && !self.is_joining() => {
                Err(JumpError::CheckpointRequired)
            }
            _ => Ok(History::from_state(self.state, former.clone())),
        }
    }

    async fn find(
        &self,
        former: &Committee,
        known: &BTreeSet<Hotkey>,
        ahead: &Ahead,
    ) -> Result<Jump, JumpError> {
        let peers = self.by_trust(ahead.keys().copied(), known);
        let mut start = self.trusted(former, &peers).await?;
        let found = self.search(&start, former, known, ahead).await;

        // Older committees may have left since, so they are trusted only as a last resort, and
        // never those before a checkpoint.
        let earliest = self.checkpoint.as_ref().map_or(Epoch::GENESIS, Checkpoint::epoch);
        let own_cut = |epoch| if epoch < earliest { None } else { self.own_cuts.id(epoch) };
        if matches!(found, Err(JumpError::NoCuts(_)))
            && start.look_back(self.world, &peers, own_cut).await
        {
            return self.search(&start, former, known, ahead).await;
        }
        found
    }

    async fn search(
        &self,
        start: &History,
        former: &Committee,
        known: &BTreeSet<Hotkey>,
        ahead: &Ahead,
    ) -> Result<Jump, JumpError> {
        let world = self.world;
        let peers = self.by_trust(ahead.keys().copied(), known);
        let files = self.files.clone();
        let manifest = self.state.manifest();
        let trusted = start.head();
        let joiner = Joiner { world, files, manifest, checkpoint: trusted };
        let time_limit = PEER_TIME_LIMIT * (1 << self.failures.min(DOUBLINGS_MAX));
        let mut offers = all_offers(&joiner, &peers, time_limit).await;

        let mut headers = offers.headers(self.files.partial()?);
        headers.retain(|header| header.epoch > self.state.epoch());
        // A checkpoint's own snapshot goes first, because nobody can dispute it. The number of
        // peers only breaks ties, or a crowd of strangers could keep the node at old snapshots.
        headers.sort_by_cached_key(|header| {
            let is_trusted = Checkpoint::Cut(header.epoch, header.cut) == trusted;
            let is_known = offers.of(header).iter().any(|peer| known.contains(peer));
            let is_plausible = is_plausible(header.epoch, former, ahead);
            std::cmp::Reverse((is_trusted, is_known, is_plausible, header.epoch))
        });

        let mut history = start.clone().keeping(offers.epochs());
        let mut progress = Progress::default();
        let mut verifying = Duration::ZERO;
        let mut failure = JumpError::NoSnapshot;
        for header in headers {
            let offering = offers.of(&header);
            if offering.is_empty() {
                continue;
            }

            let began = world.elapsed();
            history.rewind(start, header.epoch);
            history.reach(world, &peers, header.epoch, Some(&mut progress)).await?;
            verifying += world.elapsed() - began;
            history.bridge(world, &offering, header.epoch).await;
            let Some(certified) = history.certified(header.epoch).cloned() else {
                if matches!(failure, JumpError::NoSnapshot) {
                    failure = JumpError::NoCuts(history.head());
                }
                continue;
            };

            let check = CrossCheck {
                world,
                start,
                is_from_checkpoint: trusted.epoch() > self.state.epoch(),
                needs_proof: self.overrules_objections,
                former,
                bootnodes: self.bootnodes,
                peers: &peers,
                epoch: header.epoch,
                time_limit: PEER_TIME_LIMIT + verifying * 2,
            };
            let confirmations = match check.with_peers(&history, ahead).await {
                // They may have only the cut of another offer.
                Err(error @ JumpError::Unconfirmed(_)) => {
                    failure = error;
                    continue;
                }
                checked => checked?,
            };

            let milestones = history.trail(header.epoch);
            check.with_anchors(&mut history, self.anchors).await?;
            let fetched = joiner.download(&header, certified, &mut offers, &mut progress).await?;
            if let Some(fetched) = fetched {
                self.files.forget_partial()?;
                return Ok(Jump { fetched, trusted, confirmations, milestones });
            }
        }
        Err(failure)
    }
}

/// Whether the former committee's statuses allow for a snapshot of `epoch`. Disproving an offer of a
/// future epoch can take so long that the true ones are stale by then.
fn is_plausible(epoch: Epoch, former: &Committee, ahead: &Ahead) -> bool {
    // The statuses were fetched before the offers.
    let earlier = ahead.iter().filter(|(_, last)| last.get().saturating_add(2) < epoch.get());
    !former.exceeds_third(former.stake_of_all(earlier.map(|(peer, _)| peer)))
}

/// Waits for every peer's offers, so that a fast peer cannot keep out the others'.
async fn all_offers(
    joiner: &Joiner<'_, impl Surroundings>,
    peers: &[Hotkey],
    chunks_time_limit: Duration,
) -> Offers {
    let requests = peers
        .iter()
        .map(|peer| ask(joiner.world, *peer, Request::Snapshots(proto::SnapshotsRequest {})));
    let answers = join_all(requests).await;
    let mut offers = Offers { chunks_time_limit, ..Offers::default() };
    for (peer, answer) in peers.iter().zip(answers) {
        joiner.record_offers(&mut offers, *peer, answer);
    }
    offers
}

/// Durably commits a store to a snapshot. The participant must have stopped, and
/// [`recover`](crate::restart::recover) completes the snapshot sync. Returns `false` and changes
/// nothing if the store has reached that epoch, is frozen by a fork or is retired.
///
/// # Errors
/// Returns any error from the store.
pub fn adopt(writer: &mut StoreWriter, jump: &Jump) -> Result<bool, StoreError> {
    let (loaded, parts) = &jump.fetched;
    let store = &mut writer.store;
    let epoch = loaded.cut.epoch.get();
    let is_reached = store.reader().certified().is_some_and(|(_, last)| last >= epoch);
    let is_retired = store.mute_through() == Some(u64::MAX);
    if is_reached || is_retired || !store.forks()?.is_empty() {
        return Ok(false);
    }

    let reader = store.reader();
    let chooser = Chooser { reader, manifest: loaded.state.manifest(), spacing: MILESTONE_EPOCHS };
    chooser.extend(true)?;
    milestones::store(reader, jump.milestones.iter().map(Arc::as_ref))?;
    eras::keep_complete(reader, &loaded.state)?;
    reader.snapshots().write(epoch, parts)?;
    crate::doubt::mark_copied(store)?;

    // The snapshot sync is completed from the snapshot's file, so that must be stored first.
    store.begin_jump(epoch, commit_of(loaded).bundle)?;
    Ok(true)
}
