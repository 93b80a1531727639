//! Decides what a node should have of its history, and finds what it lacks of that.

use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_storage::{EpochSet, Reader, StoreError};
use ganglion_types::history::EraRow;

use super::StoreAccess;
use crate::eras::keep_epoch_rows;
use crate::history::HISTORY_EPOCHS;
use crate::milestones::{Milestone, last_linked};

/// The epochs whose results are looked for in one job.
const SCAN_EPOCHS: u64 = 4_096;
/// The open era's rows are stored again once it has this many more.
const OPEN_ERA_STEP: u64 = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Wanted {
    pub(super) is_archive: bool,
    pub(super) cuts: EpochSet,
    pub(super) results: EpochSet,
    pub(super) items: EpochSet,
    /// The eras whose rows are not stored, each with the epochs whose cuts are missing too.
    pub(super) eras: Vec<(EraRow, EpochSet)>,
    /// Whether the chain of milestones ends before the newest run of cuts.
    pub(super) lacks_milestones: bool,
    /// The end of that chain; `None` for genesis.
    pub(super) linked: Option<Milestone>,
    /// The first epoch after the last snapshot sync.
    pub(super) jumped_to: Option<u64>,
    /// The last epoch whose result has been looked for.
    scanned: u64,
}

impl Wanted {
    pub(super) fn new(is_archive: bool) -> Self {
        Self { is_archive, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        let sets = [&self.cuts, &self.results, &self.items];
        sets.iter().all(|set| set.ranges().is_empty())
            && self.eras.is_empty()
            && !self.lacks_milestones
    }

    pub(super) async fn update(
        &mut self,
        store: &impl StoreAccess,
        state: &Arc<State>,
    ) -> Option<()> {
        let last = state.epoch().get();
        if !self.is_archive {
            self.scanned = self.scanned.max(last.saturating_sub(HISTORY_EPOCHS));
        }

        while self.scanned < last {
            let epochs = self.scanned + 1..=last.min(self.scanned + SCAN_EPOCHS);
            let end = *epochs.end();
            let missing = store.with(|reader| reader.missing_results(epochs)).await?;
            missing.ranges().iter().for_each(|range| self.results.insert(range.clone()));
            self.scanned = end;
        }

        let mut next = self.clone();
        let state = Arc::clone(state);
        *self = store.with(move |reader| next.compare(reader, &state).map(|()| next)).await?;

        // A second copy of these rows keeps one damaged cut from spoiling a whole era's proofs.
        for (era, missing) in std::mem::take(&mut self.eras) {
            if missing.ranges().is_empty() {
                store.with(move |reader| keep_epoch_rows(reader, &era, Vec::new())).await;
            } else {
                self.eras.push((era, missing));
            }
        }
        Some(())
    }

    fn compare(&mut self, reader: &Reader, state: &State) -> Result<(), StoreError> {
        reader.prune_backfill()?;
        let last = state.epoch().get();
        let first = reader.certified().map_or(1, |(first, _)| first);
        let stored = reader.runs();
        let jumps = reader.gaps();
        self.jumped_to = jumps.last().map(|gap| gap.end() + 1);

        // The epochs whose results this node does not keep. A snapshot's epoch comes without one.
        let mut unkept = Vec::new();
        let mut cuts = EpochSet::from_iter([1..=last]);
        if !self.is_archive {
            unkept.extend(jumps.iter().map(|gap| *gap.start()..=gap.end() + 1));
            unkept.push(0..=reader.pruned_before()?.saturating_sub(1));
            unkept.extend((first > 1).then_some(1..=first));
            cuts = reader.backfill().lost().without(&[0..=first.saturating_sub(1)]);
        }
        self.cuts = cuts.without(&stored);
        self.results = std::mem::take(&mut self.results).without(&unkept);
        let compacted = 0..=reader.items_logged_from().unwrap_or(1).saturating_sub(1);
        self.items = reader.backfill().lost_items().without(&[compacted]);

        self.eras.clear();
        for era in state.all_eras() {
            let kept = reader.backfill().rows_around(era.first);
            let rest = kept.map_or(era.first, |kept| kept.end() + 1)..=era.last;
            let is_open = era.last == last;
            let is_due = rest.start() + if is_open { OPEN_ERA_STEP } else { 0 } <= era.last;
            let missing = EpochSet::from_iter([rest]).without(&stored);
            // The open era will have results, even if the node has only just joined.
            let has_results = is_open
                || !EpochSet::from_iter([era.first..=era.last])
                    .without(&unkept)
                    .ranges()
                    .is_empty();
            if has_results && (is_due || !missing.ranges().is_empty()) {
                self.eras.push((era, missing));
            }
        }

        let start = stored.last().map_or(1, |run| *run.start());
        let ends_early =
            |end: &Option<Milestone>| end.as_ref().map_or(0, Milestone::epoch) + 1 < start;
        if ends_early(&self.linked) {
            self.linked = last_linked(reader, state.manifest(), self.linked.take())?;
        }
        self.lacks_milestones = ends_early(&self.linked);
        Ok(())
    }
}
