//! Finds the cuts that a node may sync when a certificate alone is not enough: before its
//! checkpoint, and after an absence longer than unbonding (`docs/spec/snapshots.md`, section 6).

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use futures::future::join_all;
use ganglion_consensus::certificate::Committee;
use ganglion_storage::{Reader, StoreError};
use ganglion_subnet::Guidance;
use ganglion_types::{Canonical as _, Cut, CutId, Epoch, Hotkey, limits, proto};

use super::cross_check::{CrossCheck, PROOFS_MAX};
use super::history::{History, IDS_MAX, fetch};
use super::{Ahead, AnchorSource, Jump, JumpError, Jumper, all_offers};
use crate::committee_of;
use crate::snapshots::Checkpoint;
use crate::snapshots::join::{Joiner, PEER_TIME_LIMIT, Surroundings};

/// How a node that waits for guidance continues.
#[derive(Debug)]
pub(crate) enum Plan {
    /// It syncs as guided.
    Sync(Guidance),
    /// It continues from a snapshot.
    Jump(Box<Jump>),
    /// Its own history does not lead to its checkpoint, whose cut a peer has shown.
    DropHistory,
}

/// Whether a store has another cut than `checkpoint` for that epoch.
///
/// # Errors
/// Returns any error from the store.
pub(crate) fn contradicts_checkpoint(
    reader: &Reader,
    checkpoint: Checkpoint,
) -> Result<bool, StoreError> {
    let Checkpoint::Cut(epoch, id) = checkpoint else { return Ok(false) };
    let stored = reader.cut(epoch.get())?;
    let stored = stored.and_then(|bytes| Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok());
    Ok(stored.is_some_and(|cut| cut.id() != id))
}

/// The first cut that a store has after `checkpoint`, if it has joined or used snapshot sync past
/// that epoch.
///
/// # Errors
/// Returns any error from the store.
pub(crate) fn cut_past_checkpoint(
    reader: &Reader,
    checkpoint: Checkpoint,
) -> Result<Option<Cut>, StoreError> {
    let Checkpoint::Cut(epoch, _) = checkpoint else { return Ok(None) };
    let Some((first, _)) = reader.certified() else { return Ok(None) };
    let mut missing = reader.gaps().into_iter().chain([1..=first.saturating_sub(1)]);
    let Some(gap) = missing.find(|gap| gap.contains(&epoch.get())) else { return Ok(None) };
    let stored = reader.cut(gap.end() + 1)?;
    Ok(stored.and_then(|bytes| Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok()))
}

/// Whether a cut descends from the checkpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Descent {
    /// No peer that has the checkpoint has another cut for that epoch.
    Undisputed,
    /// The hashes lead back to the checkpoint.
    Proven,
    /// The hashes lead back to another cut.
    Disproven,
    /// A bootnode disputes it, and no peer has the cuts in between.
    Unknown,
}

/// The cuts between a node's last one and its checkpoint.
struct Lineage {
    /// The cut that the first of them builds on.
    base: CutId,
    /// The ids of the oldest of them, at most `IDS_MAX`.
    ids: VecDeque<CutId>,
}

impl<S: Surroundings, A: AnchorSource> Jumper<'_, S, A> {
    /// Determines how to continue. `is_contradicted` is the result of [`contradicts_checkpoint`].
    ///
    /// # Errors
    /// See [`JumpError`]. Except after a conflict, a later attempt may succeed.
    pub(crate) async fn plan(&self, is_contradicted: bool) -> Result<Plan, JumpError> {
        let former = committee_of(self.state).ok_or(JumpError::NotNeeded)?;
        let known = self.known(&former);
        match self.checkpoint {
            Some(Checkpoint::Cut(epoch, id)) if is_contradicted || epoch > self.state.epoch() => {
                let holders = self.holders(&known, epoch, id).await;
                if holders.is_empty() {
                    return Err(JumpError::NoCheckpoint(Checkpoint::Cut(epoch, id)));
                }
                if is_contradicted {
                    return Ok(Plan::DropHistory);
                }
                self.reach_checkpoint(&former, &holders, (epoch, id)).await
            }
            _ => self.compare(&former, &known).await,
        }
    }

    /// Checks the result of [`cut_past_checkpoint`].
    pub(crate) async fn descent(&self, own: &Cut) -> Descent {
        let Some(Checkpoint::Cut(epoch, id)) = self.checkpoint else { return Descent::Undisputed };
        let holders = self.holders(self.bootnodes, epoch, id).await;
        let mut disputing = self.cuts_of(&holders, own.epoch).await;
        disputing.retain(|_, theirs| *theirs != own.id());
        if disputing.is_empty() {
            return Descent::Undisputed;
        }
        let peers = self.by_trust(self.world.connected().into_iter(), self.bootnodes);
        let parent = (Epoch::new(own.epoch.get().saturating_sub(1)), own.prev);
        match self.lineage(peers, epoch, parent).await {
            Some(lineage) if lineage.base == id => Descent::Proven,
            Some(_) => Descent::Disproven,
            None if disputing.keys().any(|peer| self.bootnodes.contains(peer)) => Descent::Unknown,
            None => Descent::Undisputed,
        }
    }

    /// The peers that have the checkpoint's cut.
    async fn holders(&self, known: &BTreeSet<Hotkey>, epoch: Epoch, id: CutId) -> Vec<Hotkey> {
        let peers = self.by_trust(self.world.connected().into_iter(), known);
        let cuts = self.cuts_of(&peers, epoch).await;
        peers.into_iter().filter(|peer| cuts.get(peer) == Some(&id)).collect()
    }

    pub(super) async fn cuts_of(&self, peers: &[Hotkey], epoch: Epoch) -> BTreeMap<Hotkey, CutId> {
        let cuts = peers.iter().copied().map(|peer| async move {
            Some((peer, fetch(self.world, peer, epoch, 1).await?.pop()?.id))
        });
        join_all(cuts).await.into_iter().flatten().collect()
    }

    async fn reach_checkpoint(
        &self,
        former: &Committee,
        holders: &[Hotkey],
        checkpoint: (Epoch, CutId),
    ) -> Result<Plan, JumpError> {
        let statuses = self.statuses().await;
        let next = self.state.next_epoch();
        let at_head = self.cuts_of(holders, self.state.epoch()).await;
        let is_disputed = at_head.values().any(|id| *id != self.state.head());
        if !is_disputed && let Some(plan) = self.shortcut(former, &statuses).await? {
            return Ok(plan);
        }

        // A snapshot sync needs none of the cuts before the checkpoint, so they are not fetched in
        // vain.
        let needs_lineage = self.can_sync(&statuses) || is_disputed;
        let known = self.known(former);
        let ahead = self.ahead(&statuses);
        let others = ahead.keys().copied().filter(|peer| !holders.contains(peer));
        let sources = [holders.to_vec(), self.by_trust(others, &known)].concat();
        if needs_lineage
            && let Some(Lineage { base, ids }) =
                self.lineage(sources, self.state.epoch(), checkpoint).await
        {
            if base != self.state.head() {
                return Ok(Plan::DropHistory);
            }
            return Ok(Plan::Sync(Guidance::Follow { first: next, ids }));
        }

        self.find(former, &known, &ahead).await.map(|jump| Plan::Jump(Box::new(jump)))
    }

    /// Tries a snapshot sync if the node could sync, but would not keep that many epochs.
    async fn shortcut(
        &self,
        former: &Committee,
        statuses: &BTreeMap<Hotkey, proto::Status>,
    ) -> Result<Option<Plan>, JumpError> {
        let most = if self.is_joining() { 0 } else { self.sync_max.unwrap_or(u64::MAX) };
        let is_far = |epoch: &Epoch| epoch.get().saturating_sub(self.state.epoch().get()) > most;

        let ahead = self.ahead(statuses);
        if !self.can_sync(statuses) || !ahead.values().any(is_far) {
            return Ok(None);
        }
        match self.find(former, &self.known(former), &ahead).await {
            Ok(jump) if is_far(&jump.fetched.0.cut.epoch) => Ok(Some(Plan::Jump(Box::new(jump)))),
            Err(error @ JumpError::Conflict(_)) => Err(error),
            Ok(_) | Err(JumpError::NoCuts(_) | JumpError::CheckpointRequired) => Ok(None),
            Err(_) if self.overrules_claims => Ok(None),
            // One failed download must not commit the node to years of epochs.
            Err(error) if self.offered_by_bootnodes(&ahead).await.iter().any(is_far) => Err(error),
            Err(_) => Ok(None),
        }
    }

    /// The epochs of the bootnodes' snapshots from the checkpoint on.
    async fn offered_by_bootnodes(&self, ahead: &Ahead) -> BTreeSet<Epoch> {
        let joiner = Joiner {
            world: self.world,
            files: self.files.clone(),
            manifest: self.state.manifest(),
            checkpoint: self.checkpoint.unwrap_or(Checkpoint::Genesis),
        };
        let peers = ahead.keys().copied().filter(|peer| self.bootnodes.contains(peer));
        all_offers(&joiner, &peers.collect::<Vec<_>>(), PEER_TIME_LIMIT).await.epochs()
    }

    /// Whether a peer claims to have the items of the next epoch.
    fn can_sync(&self, statuses: &BTreeMap<Hotkey, proto::Status>) -> bool {
        let next = self.state.next_epoch().get();
        statuses.values().any(|status| (status.oldest..=status.epoch).contains(&next))
    }

    /// Follows the hashes from a cut back to the epoch `base`, so no signature counts.
    async fn lineage(
        &self,
        mut peers: Vec<Hotkey>,
        base: Epoch,
        (epoch, id): (Epoch, CutId),
    ) -> Option<Lineage> {
        let own = base.get();
        let mut lineage = Lineage { base: id, ids: VecDeque::new() };
        let mut last = epoch.get();
        let mut failures = 0;
        while last > own && failures < peers.len() {
            let first = last.saturating_sub(limits::RESPONSE_CUTS as u64).max(own) + 1;
            let segment = self.segment(*peers.first()?, first, last).await;
            let Some(segment) = segment.filter(|found| found.ids.back() == Some(&lineage.base))
            else {
                peers.rotate_left(1);
                failures += 1;
                continue;
            };
            segment.ids.into_iter().rev().for_each(|id| lineage.ids.push_front(id));
            lineage.ids.truncate(IDS_MAX);
            lineage.base = segment.base;
            last = first - 1;
            failures = 0;
        }
        (last == own).then_some(lineage)
    }

    /// A peer's cuts of the epochs `first..=last`, if they form a hash chain.
    async fn segment(&self, peer: Hotkey, first: u64, last: u64) -> Option<Lineage> {
        let end = self.world.elapsed() + PEER_TIME_LIMIT;
        let mut chain = Vec::new();
        let mut next = first;
        while next <= last && self.world.elapsed() < end {
            let part = fetch(self.world, peer, Epoch::new(next), last - next + 1).await?;
            next = part.last()?.cut.epoch.get() + 1;
            chain.extend(part.iter().map(|received| (received.cut.prev, received.id)));
        }
        let is_chain = next > last && chain.is_sorted_by(|(_, id), (prev, _)| id == prev);
        let base = chain.first()?.0;
        is_chain.then(|| Lineage { base, ids: chain.iter().map(|(_, id)| *id).collect() })
    }

    /// Verifies the cuts after this node's last one, and looks for a second history.
    async fn compare(
        &self,
        former: &Committee,
        known: &BTreeSet<Hotkey>,
    ) -> Result<Plan, JumpError> {
        let statuses = self.statuses().await;
        let ahead = self.ahead(&statuses);
        let first = self.state.next_epoch();
        let level = Plan::Sync(Guidance::Follow { first, ids: VecDeque::new() });
        let furthest =
            |peers: &BTreeSet<Hotkey>| peers.iter().filter_map(|peer| ahead.get(peer)).max();
        let Some(present) = furthest(known).or(ahead.values().max()).copied() else {
            return Ok(level);
        };

        if !self.can_sync(&statuses) {
            return self.jump_or(level, former, &ahead).await;
        }
        if let Some(plan) = self.shortcut(former, &statuses).await? {
            return Ok(plan);
        }

        // The comparison is made at a cut that a bootnode can confirm.
        let target = furthest(self.bootnodes).map_or(present, |epoch| *epoch);
        let target = target.min(Epoch::new(self.state.epoch().get() + IDS_MAX as u64 / 2));
        let peers = self.by_trust(ahead.keys().copied(), known);

        let start = History::from_state(self.state, former.clone());
        let mut history = start.clone();
        let began = self.world.elapsed();
        history.follow(self.world, peers.get(..PROOFS_MAX).unwrap_or(&peers), target, None).await?;
        let epoch = history.head().epoch();
        if epoch < first {
            return self.jump_or(level, former, &ahead).await;
        }

        let check = CrossCheck {
            world: self.world,
            start: &start,
            is_from_checkpoint: false,
            needs_proof: self.overrules_objections,
            former,
            bootnodes: self.bootnodes,
            peers: &peers,
            epoch,
            time_limit: PEER_TIME_LIMIT + (self.world.elapsed() - began) * 2,
        };
        check.with_peers(&history, &ahead).await?;

        let ids = (first.get()..=epoch.get()).map_while(|at| history.id(Epoch::new(at))).collect();
        if !self.overrules_objections {
            match check.with_anchors(&mut history, self.anchors).await {
                // A chain's outage must not keep a validator from its subnet.
                Ok(()) | Err(JumpError::AnchorsUnreadable(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Plan::Sync(Guidance::Follow { first, ids }))
    }

    /// Tries a snapshot sync, because no peer has proved a later cut. If that fails, only a
    /// bootnode's claim keeps the node from the plan `level`.
    async fn jump_or(
        &self,
        level: Plan,
        former: &Committee,
        ahead: &Ahead,
    ) -> Result<Plan, JumpError> {
        let is_claimed = self.bootnodes.iter().any(|peer| ahead.contains_key(peer));
        match self.find(former, &self.known(former), ahead).await {
            Ok(jump) => Ok(Plan::Jump(Box::new(jump))),
            Err(error @ JumpError::Conflict(_)) => Err(error),
            Err(error) if is_claimed && !self.overrules_claims => Err(error),
            Err(_) => Ok(level),
        }
    }
}
