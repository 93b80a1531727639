//! What one validator's comparisons show under `rules = 4` (`docs/spec/competitions.md`, "Trials").
//!
//! The test is self-normalised: it divides the squared sum of the differences by the sum of their
//! squares. That needs no assumption on the scale of the scores, and one round adds at most 1 to the
//! ratio, however extreme it is.

#![allow(
    clippy::arithmetic_side_effects,
    reason = "`Evidence::new` keeps sums below 2^36, so products fit; no divisor is 0"
)]

use ganglion_types::internal::inject;

use super::Tally;

/// A perfect score, and a fraction of 1.
pub(super) const ONE: i128 = 1_000_000;
/// A shorter `hold` than this does not shorten the time that an entry has to prove itself.
pub(super) const USUAL_HOLD: u16 = 48;
/// The ratio for a win by over half of the stake. With a cartel that may be one honest validator, so
/// this alone must exclude luck, although it is tested in every epoch.
const WIN: u16 = 18;
/// The ratio for an early win by over two thirds, which is also its least number of comparisons.
pub(super) const EARLY_WIN: u16 = 12;
/// The squared standard errors for a defeat by over half of the stake, and by over two thirds.
pub(super) const DEFEAT: u16 = 14;
pub(super) const EARLY_DEFEAT: u16 = 7;
/// The squared standard errors by which a winner must clear the margin.
const OVER_MARGIN: i128 = 3;
/// A winner's lead must cover this many failed rounds. An entry that is equal only because it
/// sometimes fails gets that far without a failure once in e^5 trials.
const UNSEEN_FAILURES: i128 = 5;
/// Likewise for perfect rounds of a leader whose usual score is low.
pub(super) const UNSEEN_SUCCESSES: i128 = 3;

/// The comparisons after which a trial without a verdict is lost.
#[must_use]
pub fn longest(hold: u16) -> u16 {
    hold.max(USUAL_HOLD).saturating_mul(16)
}

/// The ratio for a win from `hold` on. A longer `hold` lets the leader fail for longer.
pub(super) fn win_ratio(hold: u16) -> u16 {
    WIN.max(hold / 4)
}

/// The margin against a leader with this score. Near a perfect score it is a share of the remaining
/// error, so that some score always suffices.
pub(super) fn margin_at(margin: u32, score: u32) -> u32 {
    inject!(Bug::MarginUnreachable, return margin);
    let share = (10 * i128::from(margin)).min(ONE / 2);
    let of_error = (share * (ONE - i128::from(score)).max(0)).checked_div(score.into());
    of_error.and_then(|lead| u32::try_from(lead).ok()).map_or(margin, |lead| lead.min(margin))
}

/// What a challenger must achieve. Fractions are in millionths.
#[derive(Clone, Copy, Debug)]
pub(super) struct Terms {
    pub(super) hold: u16,
    /// The margin in score, before [`margin_at`].
    pub(super) margin: u32,
    /// The score of an earlier entry, which replaces the leader's if it is higher.
    pub(super) unproven_score: u32,
    pub(super) least_score: u32,
}

/// One validator's sums, in millionths.
pub(super) struct Evidence {
    rounds: i128,
    leader: i128,
    /// The challenger's sum less the leader's.
    gain: i128,
    squares: i128,
    /// The gain that the challenger must exceed.
    needed: i128,
    hold: u16,
}

impl Evidence {
    pub(super) fn new(tally: &Tally, terms: Terms) -> Self {
        let rounds = i128::from(tally.epochs.max(1));
        let [own, leader] = [tally.own, tally.leader].map(|sum| i128::from(sum).min(rounds * ONE));

        let to_beat = (rounds * i128::from(terms.unproven_score)).clamp(leader, rounds * ONE);
        let margin = margin_at(terms.margin, (to_beat / rounds).try_into().unwrap_or(u32::MAX));
        let with_margin = to_beat + to_beat * i128::from(margin) / ONE;
        let below_least = rounds * i128::from(terms.least_score) - 1;
        Self {
            rounds,
            leader,
            gain: own - leader,
            squares: tally.squares.into(),
            needed: with_margin.max(below_least) - leader,
            hold: terms.hold,
        }
    }

    pub(super) const fn exceeds_margin(&self) -> bool {
        self.gain > self.needed
    }

    /// Whether the challenger is better by the margin, and luck does not explain it.
    pub(super) fn is_ahead(&self, ratio: u16) -> bool {
        let is_significant = self.gain.pow(2) >= i128::from(ratio) * self.squares;
        inject!(Bug::TrialIgnoresNoise, is_significant = true);
        let clears_margin = self.exceeds_margin()
            && (self.gain - self.needed).pow(2) >= OVER_MARGIN * self.variance();
        inject!(Bug::MarginClearedByLuck, clears_margin = self.exceeds_margin());
        is_significant && clears_margin
    }

    /// Whether the gain would outlast extreme rounds of a kind that the trial has not yet seen.
    pub(super) fn has_reserve(&self) -> bool {
        inject!(Bug::RareRoundsIgnored, return true);
        let failures = UNSEEN_FAILURES * self.leader / self.rounds;
        // A task whose scores are all tiny may have no perfect rounds.
        let successes = (UNSEEN_SUCCESSES * ONE).min(50 * (self.leader + self.gain) / self.rounds);

        // The reserve falls to 0, because what is too rare for a whole trial hardly moves a mean.
        let span = i128::from(self.hold.saturating_mul(16));
        self.gain * span >= failures.max(successes) * (span - self.rounds)
    }

    /// Whether the challenger is surely below the margin, or too close to be proven in time.
    pub(super) fn is_behind(&self, ratio: u16) -> bool {
        // The gain of an entry that would become significant in half of the longest trial.
        let noise = i128::from(win_ratio(self.hold)) * self.squares;
        let provable = (2 * noise * self.rounds / i128::from(longest(self.hold))).isqrt();
        let deficit = self.needed.max(provable) - self.gain;
        let is_significant = deficit >= 0 && deficit.pow(2) >= i128::from(ratio) * self.variance();

        // The first rounds may lack the rare tasks on which the challenger is better.
        let is_large = self.rounds >= 4 && deficit * self.rounds.pow(2) > 8 * self.leader;
        let is_long = self.rounds >= self.hold.saturating_mul(4).max(EARLY_WIN).into();
        is_significant && (is_large || is_long)
    }

    /// The estimated variance of `gain`.
    fn variance(&self) -> i128 {
        (self.squares * self.rounds - self.gain.pow(2)) / (self.rounds - 1).max(1)
    }
}
