//! What one validator's comparisons show under `rules = 4` (`docs/spec/competitions.md`, "Older rules").
//!
//! The test is self-normalised: it divides the squared sum of the differences by the sum of their
//! squares. That needs no assumption on the scale of the scores, and one round adds at most 1 to the
//! ratio, however extreme it is.

#![allow(
    clippy::arithmetic_side_effects,
    reason = "`Evidence::new` keeps sums below 2^36, so products fit; no divisor is 0"
)]

use ganglion_types::inject;

use crate::ledger::contest::Tally;
use crate::ledger::contest::comparisons::has_quorum;
use crate::ledger::contest::sequential::Trial;
use crate::ledger::contest::stakes::Stakes;
use crate::ledger::contest::terms::{
    EARLY_WIN, ONE, Terms, UNSEEN_SUCCESSES, USUAL_HOLD, longest, margin_at,
};

/// The ratio for a win by over half of the stake. With a cartel that may be one honest validator, so
/// this alone must exclude luck, although it is tested in every epoch.
const WIN: u16 = 18;
/// The squared standard errors for a defeat by over half of the stake, and by over two thirds.
const DEFEAT: u16 = 14;
const EARLY_DEFEAT: u16 = 7;
/// The squared standard errors by which a winner must clear the margin.
const OVER_MARGIN: i128 = 3;
/// A winner's lead must cover this many failed rounds. An entry that is equal only because it
/// sometimes fails gets that far without a failure once in e^5 trials.
const UNSEEN_FAILURES: i128 = 5;

impl<S: Stakes> Trial<'_, S> {
    /// Whether the challenger has passed against a leader that won with the score `proven`; `None`
    /// while the trial goes on.
    pub(in crate::ledger::contest) fn verdict_of_rules_4(&self, proven: u32) -> Option<bool> {
        let hold = self.rule.terms.hold;
        let is_held = self.row.epochs >= hold;
        inject!(Bug::ThirdVetoesTrial, is_held = false);

        // A leader that is impaired for a while must not lose early to an entry that is worse than it
        // was in its own trial.
        let is_record = self.score() > proven;
        let wins_early = is_record
            && self.row.epochs <= hold.max(USUAL_HOLD)
            && self.has_quorum(|sums| sums.is_ahead(EARLY_WIN) && sums.has_reserve());
        let ratio = win_ratio(hold);
        let wins = is_held && self.has_majority(|sums| sums.is_ahead(ratio) && sums.has_reserve());
        if wins_early || wins {
            return Some(true);
        }

        // An unproven score comes from other tasks, so a few hard rounds must not decide against it.
        let is_young = self.row.epochs < longest(hold) / 4;
        let judged = if is_young { &self.unbound() } else { self };
        let is_lost = self.is_out_of_time()
            || judged.has_quorum(|sums| sums.is_behind(EARLY_DEFEAT))
            || (is_held && judged.has_majority(|sums| sums.is_behind(DEFEAT)));
        is_lost.then_some(false)
    }

    /// Whether an entry without a leader has shown that it works.
    pub(in crate::ledger::contest) fn works_under_rules_4(&self) -> bool {
        self.has_quorum(|sums| sums.is_ahead(EARLY_WIN))
    }

    pub(in crate::ledger::contest) fn has_margin_under_rules_4(&self) -> bool {
        self.has_majority(Evidence::exceeds_margin)
    }

    fn has_quorum(&self, holds: impl Fn(&Evidence) -> bool) -> bool {
        has_quorum(self.stakes, self.row, |tally| holds(&Evidence::new(tally, self.rule.terms)))
    }

    fn has_majority(&self, holds: impl Fn(&Evidence) -> bool) -> bool {
        self.is_majority(|tally| holds(&Evidence::new(tally, self.rule.terms)))
    }
}

/// The ratio for a win from `hold` on. A longer `hold` lets the leader fail for longer.
fn win_ratio(hold: u16) -> u16 {
    WIN.max(hold / 4)
}

/// One validator's sums, in millionths.
struct Evidence {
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
    fn new(tally: &Tally, terms: Terms) -> Self {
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

    const fn exceeds_margin(&self) -> bool {
        self.gain > self.needed
    }

    /// Whether the challenger is better by the margin, and luck does not explain it.
    fn is_ahead(&self, ratio: u16) -> bool {
        let is_significant = self.gain.pow(2) >= i128::from(ratio) * self.squares;
        inject!(Bug::TrialIgnoresNoise, is_significant = true);
        let clears_margin = self.exceeds_margin()
            && (self.gain - self.needed).pow(2) >= OVER_MARGIN * self.variance();
        inject!(Bug::MarginClearedByLuck, clears_margin = self.exceeds_margin());
        is_significant && clears_margin
    }

    /// Whether the gain would outlast extreme rounds of a kind that the trial has not yet seen.
    fn has_reserve(&self) -> bool {
        inject!(Bug::RareRoundsIgnored, return true);
        let failures = UNSEEN_FAILURES * self.leader / self.rounds;
        // A task whose scores are all tiny may have no perfect rounds.
        let successes = (UNSEEN_SUCCESSES * ONE).min(50 * (self.leader + self.gain) / self.rounds);

        // The reserve falls to 0, because what is too rare for a whole trial hardly moves a mean.
        let span = i128::from(self.hold.saturating_mul(16));
        self.gain * span >= failures.max(successes) * (span - self.rounds)
    }

    /// Whether the challenger is surely below the margin, or too close to be proven in time.
    fn is_behind(&self, ratio: u16) -> bool {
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
