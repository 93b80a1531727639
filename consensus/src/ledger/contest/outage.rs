//! Excuses a live leader's outage (`docs/spec/competitions.md`, section 3).

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Sheet, Uid, average, inject};

use super::super::state::State;

/// One validator's record of the rounds in which the leader scored 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Outage {
    /// The leader's average before the current outage, in billionths; 0 without one.
    pub average: u64,
    /// The rounds of the current outage.
    pub missed: u32,
    /// The rounds that the leader must still answer before a similar outage is excused again.
    pub owed: u32,
    /// The rounds of the last excused outage; 0 once nothing is owed.
    pub excused: u32,
}

impl Outage {
    /// Returns the leader's average after one more round, like [`average::fold`]. A score above 0
    /// ends an outage. If that is excused, the average is recomputed without its zeros.
    pub fn fold(&mut self, average: u64, score: u64, alpha: u32, hold: u16) -> u64 {
        if score == 0 {
            if self.missed == 0 {
                self.average = average;
            }
            self.missed = self.missed.saturating_add(1);
            return average::fold(average, 0, alpha);
        }

        let (before, missed) = self.end();
        // A brief failure must not use up the excuse for a much longer one.
        let is_due = self.owed == 0 || missed > self.excused.saturating_mul(2);
        if !is_due || !(1..u32::from(hold)).contains(&missed) {
            self.owed = self.owed.saturating_sub(1);
            if self.owed == 0 {
                self.excused = 0;
            }
            return average::fold(average, score, alpha);
        }

        // Long enough for the averages to settle and for a better miner to complete a streak.
        let settling = MILLION.saturating_mul(8).checked_div(alpha).unwrap_or(0);
        self.owed = u32::from(hold).saturating_mul(4).saturating_add(settling);
        self.excused = missed;

        // The old average alone would leave the leader behind rivals whose averages were rising.
        let assumed = score.max(before / 1_000);
        let restored = (0..missed).fold(before, |value, _| average::fold(value, assumed, alpha));
        average::fold(restored, score, alpha)
    }

    /// Ends the current outage. Returns the average before it, and its length.
    fn end(&mut self) -> (u64, u32) {
        (std::mem::take(&mut self.average), std::mem::take(&mut self.missed))
    }
}

impl State {
    /// Notes the leader's score in a validator's sheet, and returns its new average. Returns `None`
    /// if `miner` does not lead, or the ledger excuses no outages.
    pub(in crate::ledger) fn fold_leader(
        &mut self,
        miner: Uid,
        validator: Uid,
        sheet: &Sheet,
        average: u64,
        score: u64,
    ) -> Option<u64> {
        if self.rules() < Rules::V2 || !self.is_leader(miner) {
            return None;
        }
        inject!(Bug::OutageNotExcused, return None);

        let hold = self.hyperparameters().extensions.leader_rule()?.hold;
        let track = self.track_of(miner);
        let mut outage = self.lead_mut(track).outages.remove(&validator).unwrap_or_default();
        if sheet.reset {
            outage.end();
        }
        let average = outage.fold(average, score, self.manifest.task.alpha, hold);
        if outage != Outage::default() {
            self.lead_mut(track).outages.insert(validator, outage);
        }
        Some(average)
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use super::*;

    const ALPHA: u32 = 100_000;
    const GOOD: u64 = 900_000;

    /// Whether the leader survives 400 rounds with a margin of 2 %. Both averages start at 0, and
    /// the leader scores like its rival except in the rounds that it misses.
    fn keeps_lead(hold: u16, score: impl Fn(u16) -> u64, misses: impl Fn(u16) -> bool) -> bool {
        let mut outage = Outage::default();
        let mut leader = 0;
        let mut rival = 0;
        let mut streak = 0;
        (0..400).all(|round| {
            leader = outage.fold(leader, if misses(round) { 0 } else { score(round) }, ALPHA, hold);
            rival = average::fold(rival, score(round), ALPHA);
            streak = if rival * 100 > leader * 102 { streak + 1 } else { 0 };
            streak < hold
        })
    }

    #[test]
    fn one_outage_costs_the_lead_only_if_it_lasts_for_hold_rounds() {
        for (hold, start) in [(2, 3), (5, 6), (5, 100), (48, 6), (48, 100)] {
            for length in 1..=hold {
                let misses = |round| (start..start + length).contains(&round);
                assert_eq!(keeps_lead(hold, |_| GOOD, misses), length < hold, "{hold} {length}");
            }
        }
    }

    #[test]
    fn another_outage_is_excused_if_it_is_much_longer_or_much_later() {
        for (second, keeps) in
            [(30..32, false), (30..33, true), (129..130, false), (132..133, true)]
        {
            let misses = |round| round == 10 || second.contains(&round);
            assert_eq!(keeps_lead(10, |_| GOOD, misses), keeps, "{second:?}");
        }
    }

    #[test]
    fn skipping_hard_rounds_or_answering_once_per_hold_loses_the_lead() {
        let is_hard = |round: u16| round.is_multiple_of(3);
        for hold in [5, 12, 48] {
            assert!(!keeps_lead(
                hold,
                |round| if is_hard(round) { 300_000 } else { GOOD },
                is_hard
            ));
            assert!(!keeps_lead(hold, |_| GOOD, |round| !round.is_multiple_of(hold)));
        }
    }

    #[test]
    fn the_record_is_empty_again_once_nothing_is_owed() {
        let mut outage = Outage::default();
        for score in [0].into_iter().chain([GOOD; 101]) {
            outage.fold(average::ONE, score, ALPHA, 5);
        }
        assert_eq!(outage, Outage::default());
    }
}
