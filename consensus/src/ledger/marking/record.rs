//! The rows of state table 15, and how a sheet updates a validator's averages.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::Rules;
use ganglion_types::marking::{TOP_SCORE, UNMEASURED};
use ganglion_types::{Epoch, Sheet, TaskSpec, TrackId, Uid, average};

use super::super::state::State;
use super::super::tracks::{TrackState, track_weights, weights_in_track};
use super::owed::{Owed, Prefix};
use super::{Distances, ONE, fraction};
use crate::yuma::SparseRow;

/// The number of millionths in one step of a sheet's score.
const SCORE_STEP: u64 = 4_000;
/// The number of completed marks that a new pair starts with, so that one lost seed does not decide
/// its coverage.
const PRIOR_MARKS: u64 = 8;

/// The cross-marking state of one validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MarkingRecord {
    /// The epoch of the first comparison in which the validator was active; genesis before that.
    pub since: Epoch,
    /// The moving average of the share of its own tasks that the validator scored, out of 65535.
    pub completion: u16,
    /// The validator's moving average of each miner's score, in billionths. Zeros are not stored.
    pub averages: BTreeMap<Uid, u32>,
    /// The sums of the comparisons in which the validator is the author, by marker.
    pub pairs: BTreeMap<Uid, PairSums>,
}

impl Default for MarkingRecord {
    fn default() -> Self {
        let (averages, pairs) = Default::default();
        Self { since: Epoch::GENESIS, completion: ONE, averages, pairs }
    }
}

/// The decaying sums of one author and one marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PairSums {
    /// Marks that should have been compared, in units of 1/65535.
    pub due: u64,
    /// Marks that were compared, in the same unit.
    pub done: u64,
    /// The distances for all miners.
    pub all: Distances,
    /// From `rules = 6`, those for the closest miners that have half of the pay.
    pub majority: Option<Distances>,
}

impl Default for PairSums {
    fn default() -> Self {
        let prior = PRIOR_MARKS.saturating_mul(ONE.into());
        Self { due: prior, done: prior, all: Distances::default(), majority: None }
    }
}

impl PairSums {
    /// The pair's agreement, out of 65535: the higher of those for all miners and for the majority. The
    /// first has more data, and the second leaves out a minority of hostile miners. `None` while one of them has
    /// not shown any difference.
    #[must_use]
    pub fn agreement(&self) -> Option<u16> {
        Some(self.all.agreement()?.max(self.majority.unwrap_or(self.all).agreement()?))
    }

    /// The pair's coverage, out of 65535: `done / due`. `None` if `due` is 0.
    #[must_use]
    pub fn coverage(&self) -> Option<u16> {
        fraction(self.done.into(), self.due.into())
    }
}

impl State {
    /// Folds a validator's sheet of `epoch` into its averages, and returns its weight vector. The
    /// averages on the `expired` tracks are dropped.
    pub(in crate::ledger) fn apply_sheet(
        &mut self,
        validator: Uid,
        epoch: Epoch,
        sheet: &Sheet,
        expired: &BTreeSet<TrackId>,
    ) -> SparseRow {
        if sheet.own.is_none() && !sheet.reset {
            let mut row = self.weights(validator).to_vec();
            row.retain(|(uid, _)| !expired.contains(&self.track_of(Uid::new(*uid))));
            return row;
        }

        let TaskSpec { batch_size, alpha, score_power, .. } = self.manifest.task;
        let has_service = self.hyperparameters().marking.is_some_and(|rules| rules.service_factors);
        let service = if has_service { sheet.service.as_slice() } else { &[] };
        // A miner that has switched or left since may have been scored on another track.
        let is_settled = |uid| self.participant(uid).is_some() && self.scored_since(uid) < epoch;
        let track = |uid: &Uid| is_settled(*uid).then(|| self.track_of(*uid));
        let tracks: Vec<_> = sheet.miners.iter().map(track).collect();
        let scores = mean_scores(sheet, &tracks, service, batch_size);
        let has_rules_4 = self.rules() >= Rules::V4;
        let owed = if has_rules_4 { Owed::to(self, validator) } else { None };

        let before = if sheet.reset { None } else { self.marking.get(&validator) };
        let old = |uid| before.and_then(|record| record.averages.get(&uid).copied()).unwrap_or(0);
        let miners: Vec<(Uid, u64)> = TrackState::active(self)
            .filter(|track| !expired.contains(&track.id))
            .flat_map(TrackState::miners)
            .filter(|uid| self.scored_since(*uid) < epoch)
            .map(|uid| (uid, old(uid).into()))
            .collect();

        let void = self.void_tracks(sheet, epoch);
        let mut averages = BTreeMap::new();
        for (uid, old) in miners {
            let on_owed_tasks = owed
                .as_ref()
                .and_then(|owed| Some(owed.score(uid, prefix(sheet, service, uid)?, old)));
            let mean = scores.get(&uid).copied().unwrap_or(Some(0));
            let score = mean.max(on_owed_tasks).unwrap_or(0);
            let new = if mean.is_none() || void.contains(&self.track_of(uid)) {
                old
            } else {
                self.fold_leader(uid, validator, sheet, old, score)
                    .unwrap_or_else(|| average::fold(old, score, alpha))
            };
            if let Ok(new @ 1..) = u32::try_from(new) {
                averages.insert(uid, new);
            }
        }

        let entries = averages.iter().map(|(uid, value)| (uid.get(), u64::from(*value)));
        let limit = self.hyperparameters().max_weights_limit;
        let weights = if self.has_tracks() {
            track_weights(self, entries)
        } else if has_rules_4 {
            weights_in_track(entries, self.track(TrackId::FIRST).least_score(), score_power, limit)
        } else {
            average::weights(entries, score_power, limit)
        };
        self.marking.entry(validator).or_default().averages = averages;
        weights
    }

    /// The tracks for which a sheet of `epoch` has no score. Their averages stay as they are.
    pub(super) fn void_tracks(&self, sheet: &Sheet, epoch: Epoch) -> Vec<TrackId> {
        let Some(own) = &sheet.own else { return Vec::new() };
        if !self.has_tracks() {
            return Vec::new();
        }

        let mut void = self.active_track_ids();
        for (column, uid) in sheet.miners.iter().enumerate() {
            let is_scored = own.iter().any(|line| line.get(column) <= Some(&TOP_SCORE));
            // A miner that has switched since was scored on another track.
            if is_scored && self.scored_since(*uid) < epoch {
                void.retain(|track| !self.track(*track).contains(*uid));
            }
        }
        void
    }
}

/// The mean score of each column in millionths, multiplied by its service factor. It is `None` if no
/// answer was measured. A task leaves the divisor only if it has no score on the miner's track, or a
/// validator could hide a friend's wrong answers from its markers.
fn mean_scores(
    sheet: &Sheet,
    tracks: &[Option<TrackId>],
    service: &[u8],
    batch_size: u32,
) -> BTreeMap<Uid, Option<u64>> {
    let mut totals = vec![(0_u64, u64::from(batch_size), false); sheet.miners.len()];
    for line in sheet.own.iter().flat_map(|own| own.iter()) {
        let scored = tracks.iter().zip(line).filter(|(_, score)| **score <= TOP_SCORE);
        let scored: BTreeSet<_> = scored.map(|(track, _)| track).collect();
        for (((sum, tasks, is_measured), score), track) in totals.iter_mut().zip(line).zip(tracks) {
            *is_measured |= *score != UNMEASURED;
            match *score {
                ..=TOP_SCORE => *sum = sum.saturating_add((*score).into()),
                UNMEASURED if !scored.contains(track) => *tasks = tasks.saturating_sub(1),
                _ => {}
            }
        }
    }

    let services = service.iter().copied().chain(std::iter::repeat(TOP_SCORE));
    let means = totals.into_iter().zip(services).map(|((sum, tasks, is_measured), service)| {
        if !is_measured {
            return None;
        }
        let mean = sum.saturating_mul(SCORE_STEP).checked_div(tasks)?;
        mean.saturating_mul(service.into()).checked_div(TOP_SCORE.into())
    });
    sheet.miners.iter().copied().zip(means).collect()
}

/// A miner's scores before its first gap, multiplied by its service factor.
fn prefix(sheet: &Sheet, service: &[u8], miner: Uid) -> Option<Prefix> {
    let column = sheet.miners.binary_search(&miner).ok()?;
    let service = service.get(column).copied().unwrap_or(TOP_SCORE);
    let step = SCORE_STEP.saturating_mul(service.into()).checked_div(TOP_SCORE.into())?;
    Some(Prefix::of(sheet.own.as_ref()?.iter().map(|line| {
        let score = line.get(column).filter(|score| **score <= TOP_SCORE)?;
        Some(step.saturating_mul((*score).into()))
    })))
}
