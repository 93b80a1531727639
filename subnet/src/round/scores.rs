//! A validator's moving average of each miner's score, and the weights derived from it.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::{Outage, RowRules, weights_in_track};
use ganglion_types::{Epoch, Hotkey, TaskSpec, TrackId, average};

mod rounds;
mod stored;
mod tracks;

pub(crate) use tracks::TrackOutcome;

/// Moving averages in billionths, by hotkey.
///
/// `ema' = ema * (1 - alpha) + alpha * score`, each factor in millionths, rounded toward zero. An
/// average follows its miner to a new hotkey, and is deleted when the registration ends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scores {
    averages: BTreeMap<Hotkey, Average>,
    /// The epoch of the last round that counted, plus the rounds since then that had no answers.
    scored: Option<Epoch>,
    /// Consecutive refusals by [`Scores::counts`].
    void: u32,
    /// The epochs of the first and the last silent round since a miner last scored above 0.
    silence: Option<(Epoch, Epoch)>,
    /// The epoch of the ledger state to which the hotkeys in `averages` refer; genesis if unknown.
    epoch: Epoch,
    /// Empty in a subnet without tracks.
    tracks: BTreeMap<TrackId, tracks::TrackRounds>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Average {
    value: u64,
    /// Set by a long silence. The average then counts as 0 until its miner scores again, so one
    /// miner's return does not restore the pay of the others.
    suspended: bool,
    /// Empty unless the miner leads.
    outage: Outage,
}

impl Average {
    const fn effective(&self) -> u64 {
        if self.suspended { 0 } else { self.value }
    }
}

/// A silent round at least this many epochs after the first one suspends all averages. Together
/// with the default `activity_cutoff` of 14, this ends the miners' pay within 25 epochs.
pub const SILENT_EPOCHS: u64 = 8;

/// Maximum number of consecutive rounds that `Scores::counts` refuses.
pub const VOID_ROUNDS: u32 = 8;

impl Scores {
    /// Folds one round's mean score, in millionths of `[0, 1]`, into a miner's average and returns
    /// the new average in billionths. Scores outside the range are clamped.
    pub fn fold(&mut self, hotkey: Hotkey, score: i64, alpha: u32) -> u64 {
        let score = u64::try_from(score).unwrap_or(0);
        let entry = self.averages.entry(hotkey).or_default();
        entry.suspended &= score == 0;
        entry.outage = Outage::default();
        entry.value = average::fold(entry.value, score, alpha);
        entry.value
    }

    /// Like [`Scores::fold`] for the leader, whose outage of under `hold` rounds may be excused.
    pub fn fold_leader(&mut self, hotkey: Hotkey, score: i64, alpha: u32, hold: u16) -> u64 {
        let score = u64::try_from(score).unwrap_or(0);
        let entry = self.averages.entry(hotkey).or_default();
        entry.suspended &= score == 0;
        entry.value = entry.outage.fold(entry.value, score, alpha, hold);
        entry.value
    }

    /// A miner's average in billionths.
    #[must_use]
    pub fn get(&self, hotkey: &Hotkey) -> u64 {
        self.averages.get(hotkey).map_or(0, |average| average.value)
    }

    fn effective(&self, hotkey: &Hotkey) -> u64 {
        self.averages.get(hotkey).map_or(0, Average::effective)
    }

    /// Forgets every hotkey that is not registered any more.
    pub fn retain(&mut self, registered: impl Fn(&Hotkey) -> bool) {
        self.averages.retain(|hotkey, _| registered(hotkey));
    }

    /// Returns the weight vector for these miners, proportional to each average raised to the
    /// task's `score_power`. Apart from rounding, no weight exceeds `limit` / 65535 of the sum. The
    /// largest weight is scaled to 65535, and zeros and averages below `least_score` are omitted.
    fn weights(
        &self,
        miners: &[(u16, Hotkey)],
        task: &TaskSpec,
        least_score: u32,
        limit: u16,
    ) -> Vec<(u16, u16)> {
        let averages = miners.iter().map(|(uid, hotkey)| (*uid, self.effective(hotkey)));
        weights_in_track(averages, least_score, task.score_power, limit)
    }
}

/// Adjusts a weight vector to the ledger's rules, if possible. Raises the smaller weights if
/// rounding left the largest a few units above its allowed share, and pads a vector that is too
/// short with zero weights for other uids.
pub(crate) fn fitted(mut row: Vec<(u16, u16)>, rules: &RowRules) -> Vec<(u16, u16)> {
    if row.is_empty() {
        return row;
    }
    let sum = row.iter().fold(0u64, |sum, entry| sum.saturating_add(entry.1.into()));
    raise(&mut row, rules.least_sum().saturating_sub(sum));
    let missing = usize::from(rules.least).saturating_sub(row.len());
    let named: BTreeSet<u16> = row.iter().map(|entry| entry.0).collect();
    let others = (0..rules.count).filter(|uid| *uid != rules.signer.get() && !named.contains(uid));
    row.extend(others.take(missing).map(|uid| (uid, 0)));
    row.sort_unstable();
    row
}

/// Distributes `lack` evenly over the weights below 65535, as far as they can grow. The loop
/// terminates because each pass reduces `lack`.
fn raise(row: &mut [(u16, u16)], mut lack: u64) {
    while lack > 0 {
        let below = row.iter().filter(|entry| entry.1 < u16::MAX).count();
        let below = u64::try_from(below).unwrap_or(u64::MAX);
        let Some(part) = lack.checked_div(below) else { return };
        for (_, value) in row.iter_mut() {
            let headroom = u64::from(u16::MAX.saturating_sub(*value));
            let more = part.max(1).min(headroom).min(lack);
            *value = value.saturating_add(u16::try_from(more).unwrap_or(u16::MAX));
            lack = lack.saturating_sub(more);
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::Uid;
    use ganglion_types::average::ONE;

    use super::*;

    fn hotkey(byte: u8) -> Hotkey {
        Hotkey::new([byte; 32])
    }

    fn task(score_power: u32) -> TaskSpec {
        TaskSpec {
            task_type: "t".into(),
            scorer: "s".into(),
            batch_size: 1,
            alpha: 100_000,
            score_power,
            equal_answers_expected: true,
            ..TaskSpec::default()
        }
    }

    #[test]
    fn the_average_moves_a_tenth_of_the_way() {
        let mut scores = Scores::default();
        assert_eq!(scores.fold(hotkey(1), 1_000_000, 100_000), 100_000_000);
        assert_eq!(scores.fold(hotkey(1), 1_000_000, 100_000), 190_000_000);
        assert_eq!(scores.fold(hotkey(1), 0, 100_000), 171_000_000);
        assert_eq!(scores.fold(hotkey(1), -5, 1_000_000), 0);
        assert_eq!(scores.fold(hotkey(1), i64::MAX, 1_000_000), ONE);
    }

    #[test]
    fn weights_follow_the_power_and_leave_zeros_out() {
        let mut scores = Scores::default();
        scores.fold(hotkey(1), 1_000_000, 1_000_000);
        scores.fold(hotkey(2), 500_000, 1_000_000);
        let miners = [(4, hotkey(2)), (2, hotkey(1)), (3, hotkey(3))];
        assert_eq!(scores.weights(&miners, &task(1), 0, u16::MAX), [(2, 65_535), (4, 32_768)]);
        assert_eq!(scores.weights(&miners, &task(2), 0, u16::MAX), [(2, 65_535), (4, 16_384)]);
    }

    #[test]
    fn small_scores_keep_their_proportions_at_any_power() {
        let rules = rules(4, 1, u16::MAX);
        for power in 1..=8 {
            let row = |unit: u64| published(&[10 * unit, 7 * unit, 5 * unit], power, &rules);
            for digits in 0..8 {
                assert_eq!(row(10u64.pow(digits)), row(ONE / 10), "power {power}");
            }
        }
    }

    /// Returns the rules for a weight vector that uid 0 signs in a subnet of `count` uids.
    fn rules(count: u16, least: u16, limit: u16) -> RowRules {
        RowRules { signer: Uid::new(0), count, least, limit }
    }

    /// Returns the published weight vector for miners with these averages, numbered from uid 1.
    fn published(averages: &[u64], power: u32, rules: &RowRules) -> Vec<(u16, u16)> {
        let miners: Vec<(u16, Hotkey)> =
            (1..).zip(averages).map(|(uid, _)| (uid.into(), hotkey(uid))).collect();
        let averages = averages.iter().map(|value| Average { value: *value, ..Average::default() });
        let averages = miners.iter().map(|(_, key)| *key).zip(averages).collect();
        let scores = Scores { averages, ..Scores::default() };
        fitted(scores.weights(&miners, &task(power), 0, rules.limit), rules)
    }

    #[test]
    fn rounding_does_not_push_a_weight_over_the_limit() {
        // Scaled, the sum is 131072, and 65535^2 is one more than 32767 * 131072.
        let rules = rules(4, 1, 32_767);
        let row = published(&[ONE, ONE / 100 * 12, ONE / 100 * 8], 1, &rules);
        assert_eq!(row, [(1, 65_535), (2, 39_323), (3, 26_215)]);
        assert_eq!(rules.admit(&row), Ok(()));
    }

    #[test]
    fn a_short_weight_vector_is_padded_with_zeros_unless_it_is_empty() {
        let rules = rules(9, 5, u16::MAX);
        let row = published(&[0, ONE, 0, ONE], 1, &rules);
        assert_eq!(row, [(1, 0), (2, 65_535), (3, 0), (4, 65_535), (5, 0)]);
        assert_eq!(rules.admit(&row), Ok(()));
        assert_eq!(published(&[0, 0], 1, &rules), []);
    }

    #[test]
    fn published_weights_are_admissible_given_enough_miners_for_the_weight_limit() {
        let mut state = 1u64;
        let mut random = |below: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040);
            (state >> 33) % below
        };
        let short = |number: u64| u16::try_from(number).unwrap();
        let mut admitted = 0;
        let mut refused = 0;
        for _ in 0..10_000 {
            let miners = 1 + short(random(24));
            let averages: Vec<u64> =
                (0..miners).map(|_| random(ONE) / 10u64.pow(short(random(10)).into())).collect();
            let limit = 1 + short(random(65_535)) / (1 + short(random(miners.into())));
            let count = miners + 1 + short(random(4));
            let rules = rules(count, 1 + short(random(u64::from(count) - 1)), limit);
            let row = published(&averages, 1 + u32::from(short(random(3))), &rules);
            let scored = row.iter().filter(|entry| entry.1 > 0).count();
            let shares = u64::try_from(scored).unwrap() * u64::from(limit);
            if shares >= 65_535 {
                assert_eq!(rules.admit(&row), Ok(()), "{averages:?} {rules:?}");
                admitted += 1;
            } else if shares > 0 {
                assert_eq!(rules.admit(&row).unwrap_err().name(), "max_weight", "{rules:?}");
                refused += 1;
            }
        }
        assert!(admitted > 1_000 && refused > 1_000, "{admitted} {refused}");
    }

    #[test]
    fn an_outage_is_stored_with_its_average_until_the_lead_ends() {
        let mut scores = Scores::default();
        scores.fold(hotkey(3), 500_000, 1_000_000);
        scores.fold_leader(hotkey(1), 800_000, 1_000_000, 5);
        assert_eq!(scores.to_bytes().len(), 80);
        for (score, average) in [(0, 720), (800_000, 800), (0, 720), (800_000, 728)] {
            assert_eq!(scores.fold_leader(hotkey(1), score, 100_000, 5), average * 1_000_000);
            assert_eq!(Scores::from_bytes(&scores.to_bytes()), Some(scores.clone()));
        }
        assert_eq!(Scores::from_bytes(&scores.to_bytes()[40..]), None, "an outage of nobody");
        scores.fold(hotkey(1), 800_000, 100_000);
        assert_eq!(scores.to_bytes().len(), 80);
    }

    #[test]
    fn averages_survive_a_restart_and_damage_is_noticed() {
        let mut scores = Scores::default();
        scores.fold(hotkey(1), 700_000, 100_000);
        scores.fold(hotkey(2), 300_000, 100_000);
        assert_eq!(Scores::from_bytes(&scores.to_bytes()), Some(scores.clone()));
        assert_eq!(Scores::from_bytes(&scores.to_bytes()[1..]), None);
        let released = [&[1; 32][..], &70_000_000_u64.to_be_bytes()].concat();
        assert_eq!(Scores::from_bytes(&released).unwrap().get(&hotkey(1)), 70_000_000);
        assert!(!scores.counts(std::iter::empty()));
        assert_eq!([3, 11].map(|epoch| scores.note_silence(Epoch::new(epoch))), [false, true]);
        assert_eq!(Scores::from_bytes(&scores.to_bytes()), Some(scores.clone()));
        scores.retain(|key| *key == hotkey(2));
        assert_eq!(scores.get(&hotkey(1)), 0);
    }
}
