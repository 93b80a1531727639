//! The cards that a survey has collected for one track, and what follows from them.

use std::collections::BTreeMap;

use ganglion_api::ranking::{ProgressPoint, ValidatorData};
use ganglion_api::{EntryId, Medians, TrackReports};
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::Hotkey;

use super::card::Card;
use super::history::span_epochs;
use super::live::task_id;
use super::medians::{majority, medians, stake_ppm};

/// Validators with their stakes.
pub(super) type Validators = [(Hotkey, u64)];

#[derive(Debug, Default)]
pub(super) struct Cards {
    pub(super) by_validator: BTreeMap<Hotkey, Card>,
    /// The requests in a row that each validator has not answered.
    pub(super) unanswered: BTreeMap<Hotkey, u32>,
    /// The epoch in which the validators' curves were last merged.
    merged_at: u64,
    /// The largest share of the stake whose whole curves have been merged at once.
    merged_stake_ppm: u32,
}

impl Cards {
    /// Returns the validators without a card of the epoch `now`. Silent ones come last, or a few of
    /// them would use up every survey's time.
    pub(super) fn due(&mut self, validators: &Validators, now: u64) -> Vec<(Hotkey, u64)> {
        self.unanswered.retain(|key, _| validators.iter().any(|(validator, _)| validator == key));
        let mut due = validators.to_vec();
        due.retain(|(key, _)| self.by_validator.get(key).is_none_or(|card| card.epoch < now));
        due.sort_by_key(|(key, _)| self.unanswered.get(key));
        due
    }

    pub(super) fn note_request(&mut self, validator: Hotkey) {
        let count = self.unanswered.entry(validator).or_default();
        *count = count.saturating_add(1);
    }

    /// Returns the first epoch of the history that is needed at `now`. Points of the span before
    /// the last merge may have been added since.
    pub(super) const fn history_from(&self, now: u64) -> u64 {
        (self.merged_at / span_epochs(now)).saturating_sub(1) * span_epochs(now)
    }

    /// Notes that a share of the stake has sent its points from the epoch `from` on.
    pub(super) fn note_merge(&mut self, from: u64, stake_ppm: u32, now: u64) {
        if from == 0 {
            self.merged_stake_ppm = self.merged_stake_ppm.max(stake_ppm);
        }
        if stake_ppm > self.merged_stake_ppm {
            // The newcomers may have older points, too.
            self.merged_at = 0;
        } else if stake_ppm > 333_333 {
            self.merged_at = now;
        }
    }

    /// Removes the points from the cards, and returns them with each validator's stake.
    pub(super) fn take_curves(&mut self, of: &Validators) -> Vec<(Vec<ProgressPoint>, u64)> {
        let curves = of.iter().filter_map(|(validator, stake)| {
            Some((std::mem::take(&mut self.by_validator.get_mut(validator)?.history), *stake))
        });
        curves.collect()
    }

    /// Adds the medians of the track's live miners to `entries`, and returns the other figures.
    pub(super) fn summarise(
        &self,
        state: &State,
        track: TrackState<'_>,
        validators: &Validators,
        entries: &mut BTreeMap<EntryId, Medians>,
    ) -> TrackReports {
        let task = task_id(track);
        let total = state.committee_stake().get();
        let current =
            |validator: &Hotkey| self.by_validator.get(validator).filter(|card| card.task == task);
        let cards = validators.iter().filter_map(|(key, stake)| Some((current(key)?, *stake)));
        let mut cards: Vec<_> = cards.collect();

        for id in track.miners().map(|uid| EntryId::live(state, uid)) {
            let own =
                cards.iter().filter_map(|(card, stake)| Some((card.miners.get(&id)?, *stake)));
            entries.extend(medians(&own.collect::<Vec<_>>(), total).map(|found| (id, found)));
        }

        let test_data = validators.iter().filter_map(|(validator, _)| {
            Some(ValidatorData {
                uid: state.uid_of(validator)?.get(),
                data_id: current(validator)?.data.clone()?,
            })
        });
        let test_data = test_data.collect();

        // Validators may have different data, and no minority may break the curve.
        let data = majority(cards.iter().map(|(card, stake)| (&card.data, *stake)));
        let task_version = match data {
            Some(Some(data)) => format!("{task}-{}", &data[..data.len().min(16)]),
            _ => task.clone(),
        };

        cards.retain(|(card, _)| !card.miners.is_empty());
        let stake_ppm = stake_ppm(&cards, total);
        TrackReports { stake_ppm, task_version, history: Vec::new(), test_data }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn silent_validators_are_asked_last() {
        let by_stake = [1, 2, 3].map(|number| (Hotkey::new([number; 32]), 10 - u64::from(number)));
        let [first, second, third] = by_stake;
        let mut cards = Cards::default();
        assert_eq!(cards.due(&by_stake, 1), by_stake);

        cards.unanswered.extend([(first.0, 5), (second.0, 1), (Hotkey::new([9; 32]), 1)]);
        assert_eq!(cards.due(&by_stake, 1), [third, second, first]);
        assert_eq!(cards.unanswered.len(), 2);
    }
}
