//! What a validator does so that the ledger of rules 1 and 2 judges its rounds fairly.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{State, SubmissionStatus};
use ganglion_types::extensions::MILLION;
use ganglion_types::{Uid, average};

/// The longest interval at which rounds are published, in epochs.
const PERIOD_MAX: u64 = 16;
/// The highest score that may stand for 0, in millionths.
const TIE_SCORE_MAX: u32 = 10_000;

/// That ledger counts only evaluations that a majority reveals in one cut. Validators whose rounds
/// take several epochs could miss each other for ever, so they then publish in agreed epochs.
#[derive(Clone, Debug, Default)]
pub(super) struct Alignment {
    /// The counted and skipped epochs of each trial.
    progress: Vec<(Uid, u16, u8)>,
    /// Rounds published since the trials last advanced.
    uncounted: u32,
    /// The longest of those rounds, in epochs.
    longest: u64,
}

impl Alignment {
    /// Returns whether to publish now a round that took `length` epochs.
    pub(super) fn publishes(&mut self, state: &State, length: u64) -> bool {
        let rows = state.submissions().iter();
        let trials = rows.filter(|(_, row)| row.status == SubmissionStatus::OnTrial);
        let progress: Vec<_> =
            trials.map(|(uid, row)| (*uid, row.epochs, row.leader_failures)).collect();
        if progress.is_empty() || progress != self.progress {
            *self = Self { progress, ..Self::default() };
        }
        self.longest = self.longest.max(length);
        let period = self.longest.min(PERIOD_MAX).next_power_of_two();
        // The last round may not be revealed yet, so one that is uncounted proves nothing.
        if self.uncounted >= 2 && !state.next_epoch().get().is_multiple_of(period) {
            return false;
        }
        self.uncounted = self.uncounted.saturating_add(1);
        true
    }
}

/// That ledger counts a shared 0 as the challenger's defeat. Raises all scores to the lowest one that
/// has a weight, which makes it a tie.
pub(super) fn tie_at_zero(scores: &mut BTreeMap<Uid, u32>, score_power: u32) {
    let has_weight = |score: &u32| {
        let average = average::fold(0, (*score).into(), MILLION);
        !average::weights([(0, average)].into_iter(), score_power, u16::MAX).is_empty()
    };
    let least = (1..=TIE_SCORE_MAX).find(has_weight).unwrap_or(0);
    scores.values_mut().for_each(|score| *score = least.max(*score));
}
