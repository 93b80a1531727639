//! Asks one peer for everything that a node lacks.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use ganglion_consensus::ledger::State;
use ganglion_storage::{EpochSet, Reader};
use ganglion_types::history::EraRow;
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{Hotkey, merkle};

use super::wanted::Wanted;
use super::{StoreAccess, accept};
use crate::eras::{Rows, keep_epoch_rows, stored_cut};
use crate::snapshots::join::Surroundings;
use crate::snapshots::join::jump::milestones_since;
use crate::{milestones, stored};

/// The most epochs that are fetched and stored at once.
const PAGE: u64 = 64;
/// The time for which a peer is asked for each part, so that a slow one cannot keep others waiting.
const PART_TIME: Duration = Duration::from_secs(20);
/// The pause before a request. It leaves a good part of the peer's rate limit to the open epoch.
const PACE: Duration = Duration::from_millis(25);

#[derive(Clone, Copy, Debug)]
enum Part {
    Cuts,
    Results,
    Items,
}

pub(super) struct Session<'a, W, S> {
    world: &'a W,
    store: &'a S,
    state: &'a Arc<State>,
    peer: Hotkey,
    /// Varies the first gap, so that those which no peer has do not use up the time.
    turn: usize,
    deadline: Duration,
    is_silent: bool,
    has_gained: bool,
}

/// The epochs of a gap from which a peer is asked. It may have gaps of its own, or have pruned.
fn probes(gap: &RangeInclusive<u64>) -> Vec<u64> {
    let (first, last) = gap.clone().into_inner();
    let steps: Vec<u64> = (0..u64::BITS)
        .map(|power| (1 << power) - 1)
        .take_while(|step| *step <= last - first)
        .collect();
    let mut near_end: Vec<u64> = steps.iter().copied().take_while(|step| *step < PAGE).collect();
    near_end.push((last - first).min(PAGE - 1));

    let from_end = near_end.iter().rev().chain(&steps).map(|step| last - step);
    let mut epochs = Vec::new();
    for epoch in from_end.chain(steps.iter().map(|step| first + step)) {
        if !epochs.contains(&epoch) {
            epochs.push(epoch);
        }
    }
    epochs
}

impl<'a, W: Surroundings, S: StoreAccess> Session<'a, W, S> {
    pub(super) const fn new(
        world: &'a W,
        store: &'a S,
        state: &'a Arc<State>,
        peer: Hotkey,
        turn: usize,
    ) -> Self {
        Self {
            world,
            store,
            state,
            peer,
            turn,
            deadline: Duration::ZERO,
            is_silent: false,
            has_gained: false,
        }
    }

    /// Returns whether anything was stored. Results and items come after the cuts and rows that
    /// they are checked against.
    pub(super) async fn run(mut self, wanted: &mut Wanted) -> bool {
        let is_archive = wanted.is_archive;
        self.deadline = self.world.elapsed() + PART_TIME;
        for (era, missing) in wanted.eras.iter().rev() {
            self.has_gained |= self.epoch_rows(era, missing).await == Some(true);
        }

        self.fill(Part::Cuts, &mut wanted.cuts, is_archive).await;
        self.fill(Part::Results, &mut wanted.results, is_archive).await;
        self.fill(Part::Items, &mut wanted.items, is_archive).await;

        if wanted.lacks_milestones && !self.is_silent {
            self.has_gained |= self.milestones(wanted).await.is_some();
        }
        self.has_gained
    }

    fn is_over(&self) -> bool {
        self.is_silent || self.world.elapsed() >= self.deadline
    }

    async fn ask(&mut self, request: Request) -> Option<proto::Response> {
        if self.is_over() {
            return None;
        }
        self.world.sleep(PACE).await;
        let response = self.world.ask(self.peer, request).await.ok();
        self.is_silent = response.is_none();
        response
    }

    async fn rows(&mut self, rows: Rows) -> Option<Vec<Vec<u8>>> {
        let mut leaves = Vec::new();
        for request in rows.requests() {
            leaves.extend(rows.in_response(self.ask(request).await?)?);
        }
        Some(leaves)
    }

    async fn fill(&mut self, part: Part, missing: &mut EpochSet, is_archive: bool) {
        self.deadline = self.world.elapsed() + PART_TIME;
        let mut gaps = missing.ranges().to_vec();
        let turn = self.turn.checked_rem(gaps.len()).unwrap_or(0);
        gaps.rotate_left(turn);

        while let Some(gap) = gaps.pop()
            && !self.is_over()
        {
            for from in probes(&gap) {
                let page = from..=(from + PAGE - 1).min(*gap.end());
                let last = match part {
                    Part::Cuts => self.cuts(page, &gap).await,
                    Part::Results => self.results(page, is_archive).await,
                    Part::Items => self.items(page).await,
                };
                let Some(last) = last else { continue };

                self.has_gained = true;
                missing.remove(&(from..=last));
                gaps.extend_from_slice(EpochSet::from_iter([gap]).without(&[from..=last]).ranges());
                break;
            }
        }
    }

    /// Like the next two, stores the first epochs of a page, and returns the last of them.
    async fn cuts(&mut self, page: RangeInclusive<u64>, gap: &RangeInclusive<u64>) -> Option<u64> {
        let (from, last) = page.into_inner();
        let has_rows = move |reader: &Reader| Ok(reader.backfill().rows_around(from).is_some());
        if last < *gap.end() && !self.store.with(has_rows).await? {
            return None;
        }

        // The cut after the page comes too, because the node may lack its committee.
        let request = proto::CutsRequest { from, max: u32::try_from(last - from + 2).ok()? };
        let Response::Cuts(response) = self.ask(Request::Cuts(request)).await?.response? else {
            return None;
        };
        if response.cuts.is_empty() {
            return None;
        }

        // The cut before the page names the first committee.
        let request = proto::CutsRequest { from: from - 1, max: 1 };
        let previous = match self.ask(Request::Cuts(request)).await?.response? {
            Response::Cuts(response) => response.cuts.into_iter().next().and_then(|sent| sent.cut),
            _ => None,
        };
        let manifest = Arc::clone(self.state.manifest());
        self.store
            .with(move |reader| {
                accept::cuts(reader, &manifest, from..=last + 1, previous, response)
            })
            .await?
    }

    async fn results(&mut self, page: RangeInclusive<u64>, is_archive: bool) -> Option<u64> {
        let epochs = page.clone();
        let roots = self.store.with(|reader| accept::result_roots(reader, epochs)).await?;
        let mut results = Vec::new();
        for (epoch, root) in page.zip(roots) {
            let leaves = self.rows(Rows::Result(epoch)).await;
            let leaves = leaves.filter(|leaves| merkle::root(leaves).as_bytes()[..] == root);
            let Some(rows) = leaves.and_then(stored::rows_of_leaves) else { break };
            results.push((epoch, rows));
        }

        let last = results.last()?.0;
        self.store.with(move |reader| reader.refill_results(results, is_archive)).await?;
        Some(last)
    }

    async fn items(&mut self, page: RangeInclusive<u64>) -> Option<u64> {
        let max = u32::try_from(page.clone().count()).ok()?;
        let request = Request::Epochs(proto::EpochsRequest { from: *page.start(), max });
        let Response::Epochs(response) = self.ask(request).await?.response? else { return None };
        self.store.with(|reader| accept::items(reader, page, response)).await?
    }

    async fn epoch_rows(&mut self, era: &EraRow, missing: &EpochSet) -> Option<bool> {
        let mut fetched = Vec::new();
        for range in missing.ranges() {
            let rows = self.rows(Rows::Epochs { first: *range.start(), end: range.end() + 1 });
            fetched.extend(range.clone().zip(rows.await?));
        }
        let era = era.clone();
        self.store.with(move |reader| keep_epoch_rows(reader, &era, fetched)).await
    }

    /// Verifies the peer's history from the end of this node's chain, as a returning node would.
    async fn milestones(&mut self, wanted: &mut Wanted) -> Option<()> {
        let from = wanted.linked.clone();
        let chain = Box::pin(milestones_since(self.world, self.peer, self.state, from)).await?;
        let end = Arc::clone(chain.last()?);
        if wanted.linked.as_ref().is_some_and(|linked| linked.epoch() >= end.epoch()) {
            return None;
        }

        // Former validators can sign any chain, so it must end in this node's own history.
        let store = move |reader: &_| {
            if stored_cut(reader, end.epoch() + 1)?.as_ref() != Some(&end.next) {
                return Ok(None);
            }
            milestones::store(reader, milestones::leading_to_last(&chain))?;
            Ok(Some(Arc::unwrap_or_clone(end)))
        };
        wanted.linked = Some(self.store.with(store).await??);
        Some(())
    }
}
