//! What one validator's comparisons show from `rules = 5` on (`docs/spec/competitions.md`, "Trials").
//!
//! Every test here is monotone: a lower score of the leader, or a higher one of the challenger,
//! never keeps the challenger from passing, and never defeats it. So only rounds that the
//! challenger loses count as noise, and counted rounds guard against the leader's accidents.

#![allow(
    clippy::arithmetic_side_effects,
    reason = "`Sums::new` keeps sums below 2^36, so products fit; no divisor is 0"
)]

use ganglion_types::extensions::Rules;
use ganglion_types::{Extensions, PayoutRules, inject};

use super::Tally;
use super::leaders::margin_in_score;
use super::terms::{EARLY_WIN, ONE, Terms, UNSEEN_SUCCESSES};

/// How much evidence a verdict needs. Half of the stake may be a cartel and one honest validator,
/// so it needs more than two thirds do.
#[derive(Clone, Copy)]
pub(super) struct Standard {
    /// The least number of rounds in which the leader must be worse.
    win: u16,
    /// The rounds by which a challenger may trail at first.
    slack: i128,
}

pub(super) const OF_TWO_THIRDS: Standard = Standard { win: 16, slack: 8 };
pub(super) const OF_HALF: Standard = Standard { win: 22, slack: 16 };

/// A challenger without the margin stays while it wins one round in this many more than it loses.
const PACE: i128 = 16;
/// The squared excess over the margin, as a multiple of the squared shortfalls.
const OVER_SHORTFALLS: i128 = 8;

/// The least number of comparisons with which a challenger can win.
fn shortest_win(hold: u16) -> u16 {
    hold.max(OF_TWO_THIRDS.win)
}

impl Tally {
    /// Adds a round under `rules = 5`.
    pub(super) fn count_round(&mut self, own: u32, leader: u32, terms: Terms) {
        let shortfall = leader.saturating_sub(own);
        inject!(Bug::LeaderFailureIsNoise, shortfall = leader.abs_diff(own));
        if self.add_round(own, leader, shortfall.into()) {
            let is_won = i128::from(own) > to_exceed(leader.into(), 1, terms);
            self.rounds_won = self.rounds_won.saturating_add(is_won.into());
            self.rounds_lost = self.rounds_lost.saturating_add((own < leader).into());
        }
    }
}

/// The sum that a challenger must exceed against a sum of `rounds` scores.
fn to_exceed(sum: i128, rounds: i128, terms: Terms) -> i128 {
    let of_score = i128::from(terms.margin) * sum;
    let of_error = (10 * i128::from(terms.margin)).min(ONE / 2) * (rounds * ONE - sum);
    (sum + of_score.min(of_error) / ONE).max(rounds * i128::from(terms.least_score) - 1)
}

/// The mean score that a challenger must exceed against one of `score`, in millionths. The leader
/// has led for `age` epochs. Before `rules = 3` the margin is in weight, and this is close to it.
#[must_use]
pub fn score_to_exceed(extensions: &Extensions, score_power: u32, age: u64, score: u32) -> u32 {
    let rules = extensions.leader_rule().unwrap_or(PayoutRules::LEADER);
    let margin = margin_in_score(rules.margin_at(age), score_power);
    let score = i128::from(score);
    let needed = if extensions.rules >= Rules::V4 {
        to_exceed(score, 1, Terms { margin, ..Terms::default() })
    } else {
        score + score * i128::from(margin) / ONE
    };
    needed.try_into().unwrap_or(u32::MAX)
}

/// One validator's tally, in millionths.
pub(super) struct Sums {
    rounds: i128,
    own: i128,
    leader: i128,
    /// The challenger's sum less the one that it must exceed.
    excess: i128,
    shortfalls: i128,
    won: i128,
    lost: i128,
    hold: u16,
    test_size: i128,
}

impl Sums {
    pub(super) fn new(tally: &Tally, terms: Terms) -> Self {
        let rounds = i128::from(tally.epochs.max(1));
        let [own, leader] = [tally.own, tally.leader].map(|sum| i128::from(sum).min(rounds * ONE));
        let to_beat = (rounds * i128::from(terms.unproven_score)).clamp(leader, rounds * ONE);
        Self {
            rounds,
            own,
            leader,
            excess: own - to_exceed(to_beat, rounds, terms),
            shortfalls: tally.squares.into(),
            won: tally.rounds_won.into(),
            lost: tally.rounds_lost.into(),
            hold: terms.hold,
            test_size: terms.test_size.into(),
        }
    }

    pub(super) const fn exceeds_margin(&self) -> bool {
        self.excess > 0
    }

    /// Whether the challenger is better by the margin, and neither luck nor a few failures of the
    /// leader explain it.
    pub(super) fn is_ahead(&self, standard: Standard) -> bool {
        let is_enough = self.exceeds_margin()
            && self.excess.pow(2) >= OVER_SHORTFALLS * self.shortfalls
            && self.has_reserve()
            && self.exceeds_luck_of_set();

        // A longer `hold` lets the leader fail for longer.
        let needed = i128::from(standard.win.max(self.hold / 4));
        let net = self.won - self.lost;
        let is_often = net > 0 && net.pow(2) >= needed * (self.won + self.lost);
        inject!(Bug::RoundsNotCounted, is_often = true);
        let is_far =
            self.excess >= needed * ONE && self.excess.pow(2) >= 4 * needed * self.shortfalls;
        inject!(Bug::LargeGainIgnored, is_far = false);

        self.rounds >= self.hold.into() && is_enough && (is_often || is_far)
    }

    /// Whether the gain is three standard errors of a fixed test set. More rounds only repeat its
    /// tasks, so they cannot show that a smaller one is more than luck.
    fn exceeds_luck_of_set(&self) -> bool {
        let both = self.own + self.leader;
        let spread = both * (2 * self.rounds * ONE - both);
        self.test_size == 0 || 2 * self.test_size * (self.own - self.leader).pow(2) >= 9 * spread
    }

    /// Whether the gain would outlast extreme rounds of a kind that the trial has not yet seen.
    fn has_reserve(&self) -> bool {
        inject!(Bug::ReserveDropped, return true);
        // A task whose scores are all tiny has no perfect rounds. The factor is the length of the
        // shortest win: a higher one would make the reserve fall faster than the gain does.
        let factor = i128::from(shortest_win(self.hold));
        let reserve = (UNSEEN_SUCCESSES * ONE * self.rounds).min(factor * self.own);
        let span = 16 * i128::from(self.hold);
        (self.own - self.leader) * span * self.rounds >= reserve * (span - self.rounds).max(0)
    }

    /// Whether the challenger lacks the margin, and wins too few rounds to reach it.
    pub(super) fn is_behind(&self, standard: Standard) -> bool {
        inject!(Bug::CopyOutlastsPace, return false);
        let is_slow = PACE * (self.won - self.lost + standard.slack) <= self.rounds;
        // With a short `hold`, this ends a copy's trial sooner.
        let never_wins =
            self.won == 0 && self.rounds >= self.hold.saturating_mul(4).max(EARLY_WIN).into();
        !self.exceeds_margin() && (is_slow || never_wins)
    }

    /// Whether an entry without a leader has shown that it works.
    pub(super) fn works(&self) -> bool {
        self.exceeds_margin() && self.won >= EARLY_WIN.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What the tally shows after each round, with `true` in the challenger's favour.
    fn findings(rounds: &[[u32; 2]], terms: Terms) -> Vec<[bool; 6]> {
        let mut tally = Tally::default();
        let each = rounds.iter().map(|[own, leader]| {
            tally.count_round(*own, *leader, terms);
            let sums = Sums::new(&tally, terms);
            let [wins, holds] = [OF_TWO_THIRDS, OF_HALF].map(|it| sums.is_ahead(it));
            let [stays, lasts] = [OF_TWO_THIRDS, OF_HALF].map(|it| !sums.is_behind(it));
            [wins, holds, stays, lasts, sums.works(), sums.exceeds_margin()]
        });
        each.collect()
    }

    #[test]
    fn lowering_a_score_never_helps_its_owner() {
        let mut seed = 1_u64;
        let mut below = |bound: u32| {
            seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            u32::try_from((seed >> 33) % u64::from(bound)).unwrap()
        };
        let mut changed = [0; 6];
        for _ in 0..600 {
            let mut pick = |all: [u32; 4]| all[usize::try_from(below(4)).unwrap()];
            let level = pick([2_000, 300_000, 950_000, 995_000]);
            let gain = pick([0, level / 200, level / 30, level / 2]);
            let noise = pick([1, level / 100, level / 5, level]);
            let terms = Terms {
                hold: pick([1, 4, 48, 100]).try_into().unwrap(),
                margin: pick([0, 5_000, 10_000, 250_000]),
                unproven_score: pick([0, 0, 0, level + level / 100]),
                least_score: pick([0, 0, 0, level]),
                test_size: pick([0, 0, 1_000, 100_000]),
                ..Terms::default()
            };
            let every = pick([2, 10, 50, 200]);
            let percent = pick([0, 50, 90, 99]);

            let mut draw = |mean: u32| (mean + below(noise) - noise / 2).min(1_000_000);
            let rounds: Vec<_> = (0..400).map(|_| [draw(level + gain), draw(level)]).collect();
            let [worse, better] = [0, 1].map(|side| {
                let mut rounds = rounds.clone();
                for round in &mut rounds {
                    if below(every) == 0 {
                        round[side] = round[side] * percent / 100;
                    }
                }
                findings(&rounds, terms)
            });

            for ((worse, plain), better) in worse.iter().zip(findings(&rounds, terms)).zip(better) {
                for (at, count) in changed.iter_mut().enumerate() {
                    assert!([worse[at], plain[at], better[at]].is_sorted(), "finding {at}");
                    *count += usize::from(worse[at] != better[at]);
                }
            }
        }
        assert!(changed.iter().all(|count| *count > 0), "{changed:?}");
    }
}
