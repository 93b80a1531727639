//! Extends a history by peers' milestones (`docs/spec/history.md`, section 3).

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, select};
use ganglion_consensus::certificate::Committee;
use ganglion_consensus::ledger::State;
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Certificate, CutId, Epoch, Hotkey, limits};
use ganglion_types::{inject, proto};

use super::super::JumpError;
use super::super::cross_check::PROOFS_MAX;
use super::{History, Received, fetch};
use crate::committee_of;
use crate::milestones::{MILESTONE_EPOCHS, Milestone, RESPONSE_MILESTONES, has_quorum_of};
use crate::snapshots::join::{NEARBY_EPOCHS, PEER_TIME_LIMIT, Progress, Surroundings, ask};

/// The time in which one peer must supply a whole chain.
const CHAIN_TIME: Duration = Duration::from_secs(120);

/// Asks a peer for milestones from its latest one at or before `from`. `None` if it does not respond.
async fn fetch_milestones(
    world: &impl Surroundings,
    peer: Hotkey,
    from: Epoch,
    count: usize,
) -> Option<Vec<Milestone>> {
    let mut request = proto::ExtensionRequest::default();
    let max = u32::try_from(count).ok()?;
    request.milestones = Some(Box::new(proto::CutsRequest { from: from.get(), max }));
    Some(match ask(world, peer, Request::Extension(request)).await.ok()? {
        Response::Cuts(response) => Milestone::decode_all(response).take(count).collect(),
        _ => Vec::new(),
    })
}

/// The milestones by which a peer's history is verified from `start`, or from genesis, up to `state`.
pub(crate) async fn milestones_since(
    world: &impl Surroundings,
    peer: Hotkey,
    state: &State,
    start: Option<Milestone>,
) -> Option<Vec<Arc<Milestone>>> {
    let genesis = State::genesis(Arc::clone(state.manifest())).ok()?;
    let mut history = History::from_state(&genesis, committee_of(&genesis)?);
    if let Some(start) = start {
        history.committees.clear();
        history.add(Arc::new(start));
    }

    let peers = [peer];
    let reach = Box::pin(history.reach(world, &peers, state.epoch(), None));
    select(reach, pin!(world.sleep(CHAIN_TIME))).await;
    Some(history.trail(state.epoch()))
}

impl History {
    /// Verifies towards epoch `to` by cuts and milestones, for as long as any peer helps.
    pub(in super::super) async fn reach(
        &mut self,
        world: &impl Surroundings,
        peers: &[Hotkey],
        to: Epoch,
        mut progress: Option<&mut Progress>,
    ) -> Result<(), JumpError> {
        let mut is_stuck = false;
        while self.epoch < to {
            let before = self.epoch;
            if is_stuck || to.get() - before.get() > NEARBY_EPOCHS {
                for peer in peers {
                    self.skip(world, *peer, to, progress.as_deref_mut()).await;
                }
                if self.epoch > before {
                    self.short_passes = 0;
                    is_stuck = false;
                    continue;
                }
                if is_stuck {
                    break;
                }
            }
            self.follow(world, peers, to, progress.as_deref_mut()).await?;
            is_stuck = true;
        }
        Ok(())
    }

    /// Verifies one peer's milestones before epoch `to`, and tries to skip from the last to `to`.
    async fn skip(
        &mut self,
        world: &impl Surroundings,
        peer: Hotkey,
        to: Epoch,
        mut progress: Option<&mut Progress>,
    ) {
        let start = self.epoch;
        let end = world.elapsed() + PEER_TIME_LIMIT;
        loop {
            let before = self.epoch;
            if before >= to || world.elapsed() >= end || self.without_milestones.contains(&peer) {
                return;
            }

            let page = fetch_milestones(world, peer, before, RESPONSE_MILESTONES).await;
            if !page.is_some_and(|page| self.link_all(page, to)) {
                self.without_milestones.insert(peer);
            }
            if self.epoch == before {
                break;
            }
            if let Some(progress) = &mut progress {
                progress.cuts(world, self.epoch, to);
            }
        }

        if self.epoch > start && to.get() - self.epoch.get() > limits::RESPONSE_CUTS as u64 {
            let pair = fetch(world, peer, to.previous(), 2).await;
            self.link_all(pair.and_then(milestone_of), to);
            self.bridge(world, &[peer], to).await;
        }
    }

    /// Adds the linked milestones before epoch `to`. Returns `false` at an invalid one.
    fn link_all(&mut self, milestones: impl IntoIterator<Item = Milestone>, to: Epoch) -> bool {
        for milestone in milestones {
            let is_new = !self.committees.contains_key(&milestone.next.epoch)
                || milestone.next.epoch > self.epoch;
            if milestone.next.epoch > to || !is_new || !self.is_linked(&milestone) {
                continue;
            }
            if milestone.cut.subnet != self.subnet || !milestone.is_certified() {
                return false;
            }
            self.add(Arc::new(milestone));
        }
        true
    }

    fn is_linked(&self, milestone: &Milestone) -> bool {
        if let Some(id) = self.id(milestone.cut.epoch) {
            return id == milestone.next.prev;
        }
        let mut earlier = self.committees.range(..=milestone.cut.epoch).map(|(_, known)| known);
        // Keys that are known to have left cannot link a milestone by themselves.
        let newest = earlier.clone().next_back();
        let is_linked = newest.is_some_and(|newest| has_third_of(&milestone.certificate, newest))
            && earlier.any(|committee| has_quorum_of(&milestone.certificate, committee));
        inject!(Bug::MilestoneUnlinked, return true);
        is_linked
    }

    /// Adds a verified milestone. One behind the newest cut only lends its committee.
    fn add(&mut self, milestone: Arc<Milestone>) {
        let Milestone { cut, committee, next, certificate } = Milestone::clone(&milestone);
        if next.epoch <= self.epoch {
            self.trust(next.epoch, committee);
            return self.trail.push(milestone);
        }
        if cut.epoch > self.epoch {
            self.push_id(cut.epoch, next.prev);
        }
        self.last_cut = Some(cut);
        let id = certificate.cut;
        self.push(Received { id, cut: next, certificate, committee: None }, Some(committee));
    }

    /// Also trusts the peers' last milestones before this history, if `own_cut` has their cuts.
    /// Returns whether there is any.
    pub(in super::super) async fn look_back(
        &mut self,
        world: &impl Surroundings,
        peers: &[Hotkey],
        own_cut: impl Fn(Epoch) -> Option<CutId>,
    ) -> bool {
        let asked = peers.iter().take(PROOFS_MAX - 1);
        let pages = join_all(asked.map(|peer| fetch_milestones(world, *peer, self.epoch, 1))).await;

        let known = self.committees.len();
        for Milestone { cut, committee, next, .. } in pages.into_iter().flatten().flatten() {
            let age = self.epoch.get().checked_sub(cut.epoch.get());
            if age.is_some_and(|age| age <= MILESTONE_EPOCHS)
                && own_cut(cut.epoch) == Some(next.prev)
            {
                self.trust(next.epoch, committee);
            }
        }
        self.committees.len() > known
    }

    /// Goes back to its last milestone before `epoch`, if it has skipped that epoch's cut.
    pub(in super::super) fn rewind(&mut self, start: &Self, epoch: Epoch) {
        if self.epoch < epoch || self.kept.contains_key(&epoch) {
            return;
        }
        let skipped = std::mem::replace(self, start.clone().keeping(self.targets.clone()));
        for milestone in skipped.trail(epoch) {
            self.add(milestone);
        }
        self.without_milestones = skipped.without_milestones;
    }

    /// Whether this history skips the end of `other` by the signatures of keys that `other` shows
    /// to have left.
    pub(in super::super) fn bypasses(&self, other: &Self) -> bool {
        if other.epoch >= self.epoch || self.id(other.epoch).is_some() {
            return false;
        }
        let milestone = self.trail.after(other.epoch.get()).map(|next| &next.certificate);
        let bridge = self.bridged_by.iter().filter(|bridge| bridge.epoch > other.epoch);
        let link = bridge.chain(milestone).min_by_key(|link| link.epoch);
        link.zip(other.committee()).is_some_and(|(link, newest)| !has_third_of(link, newest))
    }

    /// The verified milestones before `epoch`.
    pub(in super::super) fn trail(&self, epoch: Epoch) -> Vec<Arc<Milestone>> {
        self.trail.before(epoch.get())
    }
}

fn has_third_of(certificate: &Certificate, committee: &Committee) -> bool {
    let signers = certificate.signatures.iter().map(|(signer, _)| signer);
    committee.exceeds_third(committee.stake_of_all(signers))
}

fn milestone_of(pair: Vec<Received>) -> Option<Milestone> {
    let [first, second] = pair.try_into().ok()?;
    Milestone::new(first.cut, second.committee?, second.cut, second.certificate)
}
