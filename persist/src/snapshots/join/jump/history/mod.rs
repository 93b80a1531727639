//! Verifies the cuts that descend from a trusted one.
//!
//! A cut is verified by its own certificate, or by a descendant that a quorum of an already trusted
//! committee has signed: an honest member signs only on top of decided cuts. The second rule saves
//! nearly all signature checks, and bridges epochs that no peer has. It trusts nobody new, because
//! that quorum could certify any history.

pub(super) mod skipping;
mod trail;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::State;
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{
    Canonical as _, Certificate, Cut, CutId, Digest, Epoch, Hotkey, SubnetId, limits,
};

use self::trail::Trail;
use super::{Conflict, JumpError};
use crate::milestones::{COMMITTEES_MAX, Milestone};
use crate::snapshots::join::{Certified, PEER_TIME_LIMIT, Progress, Surroundings, ask};
use crate::snapshots::{Checkpoint, read_committee};

/// The newest verified cut ids that are kept for comparison: 40 MiB.
pub(super) const IDS_MAX: usize = 1 << 20;
/// Passes over all peers that may each bring less than one full response. Without a limit, a false
/// offer of a future epoch would make the node follow new cuts for ever.
const SHORT_PASSES_MAX: usize = 8;
/// Cuts after a snapshot that are searched for a quorum of the last trusted committee.
const BRIDGE_CUTS: u64 = 32;

/// A cut as a peer sent it.
pub(crate) struct Received {
    pub(crate) id: CutId,
    pub(crate) cut: Cut,
    pub(crate) certificate: Certificate,
    pub(crate) committee: Option<Committee>,
}

impl Received {
    /// Whether more than 2/3 of `committee` signed the cut. Other signers are ignored.
    fn is_signed_by(&self, committee: &Committee) -> bool {
        self.quorum_of(committee).is_some()
    }

    /// The signatures of `committee`, if they are valid and a quorum.
    fn quorum_of(&self, committee: &Committee) -> Option<Certificate> {
        let mut certificate = self.certificate.clone();
        certificate.signatures.retain(|(signer, _)| committee.stake_of(signer).is_some());
        verify_certificate(&certificate, &self.cut.subnet, self.cut.epoch, committee).ok()?;
        Some(certificate)
    }

    fn is_certified_by(&self, committee: &Committee) -> bool {
        verify_certificate(&self.certificate, &self.cut.subnet, self.cut.epoch, committee).is_ok()
    }
}

/// Asks a peer for up to `count` cuts, and returns those that form a hash chain from epoch `from`.
/// `None` if the peer does not respond.
pub(super) async fn fetch(
    world: &impl Surroundings,
    peer: Hotkey,
    from: Epoch,
    count: u64,
) -> Option<Vec<Received>> {
    let count = usize::try_from(count).unwrap_or(usize::MAX).min(limits::RESPONSE_CUTS);
    let request = proto::CutsRequest { from: from.get(), max: u32::try_from(count).ok()? };
    let Response::Cuts(response) = ask(world, peer, Request::Cuts(request)).await.ok()? else {
        return None;
    };
    Some(chain_of(response, from, count))
}

/// Those of a response's first `count` cuts that form a hash chain from epoch `from`.
pub(crate) fn chain_of(response: proto::Cuts, from: Epoch, count: usize) -> Vec<Received> {
    let decode = |sent: proto::CertifiedCut, previous: Option<&Received>| {
        let cut = Cut::from_proto(sent.cut?).ok()?;
        let certificate = Certificate::from_proto(sent.certificate?).ok()?;
        let committee = sent.committee.as_ref().and_then(read_committee);
        let committee = committee.or_else(|| previous?.committee.clone());
        let follows = previous.map_or(cut.epoch == from, |last| {
            (cut.subnet, cut.epoch, cut.prev) == (last.cut.subnet, last.cut.epoch.next(), last.id)
        });
        let id = cut.id();
        let is_valid = follows && (certificate.epoch, certificate.cut) == (cut.epoch, id);
        is_valid.then_some(Received { id, cut, certificate, committee })
    };

    let mut chain = Vec::new();
    for sent in response.cuts.into_iter().take(count) {
        let Some(received) = decode(sent, chain.last()) else { break };
        chain.push(received);
    }
    chain
}

/// The cuts verified so far.
#[derive(Clone)]
pub(super) struct History {
    subnet: SubnetId,
    epoch: Epoch,
    head: CutId,
    next_committee_root: Digest,
    /// The newest verified committees, by the epoch that they certify.
    committees: BTreeMap<Epoch, Committee>,
    /// The cut whose id is `head`, if it was fetched.
    last_cut: Option<Cut>,
    trail: Trail,
    /// The signatures by which it last bridged epochs.
    bridged_by: Option<Certificate>,
    /// The epoch of the checkpoint at which it starts.
    checkpoint: Option<Epoch>,
    ids: VecDeque<(Epoch, CutId)>,
    /// Epochs whose cuts are kept whole.
    targets: BTreeSet<Epoch>,
    kept: BTreeMap<Epoch, Certified>,
    /// Peers that did not respond or sent cuts that could not be verified.
    failed: BTreeSet<Hotkey>,
    /// Likewise for milestones, which a peer may lack.
    without_milestones: BTreeSet<Hotkey>,
    short_passes: usize,
}

impl History {
    fn new(subnet: SubnetId, epoch: Epoch, head: CutId, next_committee_root: Digest) -> Self {
        Self {
            subnet,
            epoch,
            head,
            next_committee_root,
            committees: BTreeMap::new(),
            last_cut: None,
            trail: Trail::default(),
            bridged_by: None,
            checkpoint: None,
            ids: VecDeque::from([(epoch, head)]),
            targets: BTreeSet::new(),
            kept: BTreeMap::new(),
            failed: BTreeSet::new(),
            without_milestones: BTreeSet::new(),
            short_passes: 0,
        }
    }

    /// Starts at a node's last cut, whose successor `committee` certifies.
    pub(super) fn from_state(state: &State, committee: Committee) -> Self {
        let start = Self::new(*state.subnet(), state.epoch(), state.head(), committee.digest());
        let last_cut = if state.epoch() == Epoch::GENESIS { state.genesis_cut() } else { None };
        Self { committees: BTreeMap::from([(state.next_epoch(), committee)]), last_cut, ..start }
    }

    /// Starts at a checkpoint; `None` if no peer has its cut.
    pub(super) async fn from_checkpoint(
        world: &impl Surroundings,
        peers: &[Hotkey],
        subnet: SubnetId,
        epoch: Epoch,
        id: CutId,
    ) -> Option<Self> {
        for peer in peers {
            let mut chain = fetch(world, *peer, epoch, 2).await.unwrap_or_default().into_iter();
            let found = chain.next().filter(|found| (found.id, found.cut.subnet) == (id, subnet));
            if let Some(Received { cut, certificate, .. }) = found {
                let mut start = Self::new(subnet, epoch, id, cut.next_committee_root);
                if let Some(committee) = chain.next().and_then(|next| start.next_committee(&next)) {
                    start.trust(epoch.next(), committee);
                }
                start.last_cut = Some(cut.clone());
                start.kept.insert(epoch, (cut, certificate, None));
                return Some(Self { checkpoint: Some(epoch), ..start });
            }
        }
        None
    }

    /// Keeps the cuts of these epochs for [`Self::certified`].
    pub(super) fn keeping(self, targets: BTreeSet<Epoch>) -> Self {
        Self { targets, ..self }
    }

    /// The newest verified cut.
    pub(super) fn head(&self) -> Checkpoint {
        if self.epoch == Epoch::GENESIS {
            Checkpoint::Genesis
        } else {
            Checkpoint::Cut(self.epoch, self.head)
        }
    }

    pub(super) fn id(&self, epoch: Epoch) -> Option<CutId> {
        let at = self.ids.binary_search_by_key(&epoch, |(epoch, _)| *epoch).ok()?;
        self.ids.get(at).map(|(_, id)| *id)
    }

    pub(super) fn certified(&self, epoch: Epoch) -> Option<&Certified> {
        self.kept.get(&epoch)
    }

    /// The first epoch for which the two histories have different cuts.
    pub(super) fn conflict(&self, other: &Self) -> Option<Conflict> {
        self.ids.iter().find_map(|&(epoch, id)| {
            let theirs = other.id(epoch).filter(|theirs| *theirs != id)?;
            Some(Conflict { epoch, cuts: [id, theirs] })
        })
    }

    /// Verifies cuts towards epoch `to` for as long as any of the peers has the next one. Each peer
    /// may have gaps of its own.
    pub(super) async fn follow(
        &mut self,
        world: &impl Surroundings,
        peers: &[Hotkey],
        to: Epoch,
        mut progress: Option<&mut Progress>,
    ) -> Result<(), JumpError> {
        while self.epoch < to && self.short_passes < SHORT_PASSES_MAX {
            let before = self.epoch.get();
            for peer in peers {
                let end = world.elapsed() + PEER_TIME_LIMIT;
                while world.elapsed() < end && self.advance(world, *peer, to).await? {
                    if let Some(progress) = &mut progress {
                        progress.cuts(world, self.epoch, to);
                    }
                }
            }

            match self.epoch.get() - before {
                0 => self.short_passes = SHORT_PASSES_MAX,
                few if few < limits::RESPONSE_CUTS as u64 && self.epoch < to => {
                    self.short_passes += 1
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Verifies one response, and returns whether to ask the peer for more.
    async fn advance(
        &mut self,
        world: &impl Surroundings,
        peer: Hotkey,
        to: Epoch,
    ) -> Result<bool, JumpError> {
        if self.epoch >= to || self.failed.contains(&peer) {
            return Ok(false);
        }
        let count = to.get() - self.epoch.get();
        let is_valid = match fetch(world, peer, self.epoch.next(), count).await {
            Some(chain) if chain.is_empty() => return Ok(false),
            Some(chain) => self.extend(chain).map_err(JumpError::Conflict)?,
            None => false,
        };
        if !is_valid {
            self.failed.insert(peer);
        }
        Ok(is_valid)
    }

    /// The committee that certifies the next cut, if it is known or came with that cut.
    fn next_committee(&self, next: &Received) -> Option<Committee> {
        let mut candidates = next.committee.iter().chain(self.committee());
        candidates.find(|committee| committee.digest() == self.next_committee_root).cloned()
    }

    /// Appends the verified prefix of a hash chain that starts at the next epoch. Returns whether
    /// that was all of it.
    fn extend(&mut self, chain: Vec<Received>) -> Result<bool, Conflict> {
        let Some((first, last)) = chain.first().zip(chain.last()) else { return Ok(true) };
        if first.cut.subnet != self.subnet {
            return Ok(false);
        }
        let trusted = self.next_committee(first).or_else(|| self.committee().cloned());
        let Some(trusted) = trusted else { return Ok(false) };

        if first.cut.prev != self.head {
            let conflict = Conflict { epoch: self.epoch, cuts: [self.head, first.cut.prev] };
            // The operator has chosen between the cuts of a checkpoint's epoch.
            let is_settled = self.checkpoint == Some(self.epoch);
            return if !is_settled && first.is_signed_by(&trusted) {
                Err(conflict)
            } else {
                Ok(false)
            };
        }

        // The cuts are linked by hash, so trusted signatures on the last vouch for all before it.
        let ancestors = if last.is_signed_by(&trusted) { chain.len() - 1 } else { 0 };
        for (at, received) in chain.into_iter().enumerate() {
            // The certificate of a kept cut may be stored and served, so it must be valid too.
            if at < ancestors && !self.targets.contains(&received.cut.epoch) {
                // The first cut's committee vouches for the rest, so the trail needs its milestone.
                let first = if at == 0 { self.next_committee(&received) } else { None };
                let first = first.filter(|committee| received.is_certified_by(committee));
                self.push(received, first);
                continue;
            }

            let committee = self.next_committee(&received);
            if !committee.as_ref().is_some_and(|committee| received.is_certified_by(committee)) {
                return Ok(false);
            }
            self.push(received, committee);
        }
        Ok(true)
    }

    /// Skips to the cut of epoch `to`, if a quorum of the newest verified committee has built on it.
    pub(super) async fn bridge(&mut self, world: &impl Surroundings, peers: &[Hotkey], to: Epoch) {
        if self.epoch >= to {
            return;
        }
        let Some(trusted) = self.committee().cloned() else { return };
        for peer in peers {
            let chain = fetch(world, *peer, to, BRIDGE_CUTS + 1).await;
            let mut chain = chain.unwrap_or_default().into_iter();
            if let Some(target) = chain.next()
                && target.cut.subnet == self.subnet
                && (target.cut.prev == self.head || to != self.epoch.next())
                && let Some(quorum) = chain.find_map(|descendant| descendant.quorum_of(&trusted))
            {
                self.bridged_by = Some(quorum);
                self.failed.remove(peer);
                self.short_passes = 0;
                return self.push(target, None);
            }
        }
    }

    /// Appends a verified cut, with the committee against which its certificate was checked.
    fn push(&mut self, received: Received, committee: Option<Committee>) {
        let Received { id, cut, certificate, .. } = received;
        self.epoch = cut.epoch;
        self.head = id;
        self.next_committee_root = cut.next_committee_root;
        self.push_id(cut.epoch, id);
        if self.targets.contains(&cut.epoch) {
            self.kept.insert(cut.epoch, (cut.clone(), certificate.clone(), committee.clone()));
        }

        let previous = self.last_cut.replace(cut.clone());
        let Some(committee) = committee else { return };
        self.trust(cut.epoch, committee.clone());
        if let Some(milestone) =
            previous.and_then(|previous| Milestone::new(previous, committee, cut, certificate))
        {
            self.trail.push(Arc::new(milestone));
        }
    }

    fn push_id(&mut self, epoch: Epoch, id: CutId) {
        if self.ids.len() == IDS_MAX {
            self.ids.pop_front();
        }
        self.ids.push_back((epoch, id));
    }

    /// The newest committee whose members are known and verified.
    fn committee(&self) -> Option<&Committee> {
        self.committees.values().next_back()
    }

    fn trust(&mut self, epoch: Epoch, committee: Committee) {
        self.committees.insert(epoch, committee);
        if self.committees.len() > COMMITTEES_MAX {
            self.committees.pop_first();
        }
    }
}
