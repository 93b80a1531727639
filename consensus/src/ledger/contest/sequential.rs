//! One entry's trial against the leader, from `rules = 4` on (`docs/spec/competitions.md`, "Trials").
//!
//! A trial goes on until enough validators' tallies decide it. They are read as [`Sums`], and
//! `older::rules_4` has the earlier test.

use ganglion_types::extensions::Rules;
use ganglion_types::inject;

use super::super::state::State;
use super::super::tracks::TrackState;
use super::comparisons::has_quorum;
use super::monotone::{OF_HALF, OF_TWO_THIRDS, Sums};
use super::stakes::Stakes;
use super::terms::{EARLY_WIN, Terms};
use super::{Submission, Tally};

impl State {
    pub(super) fn has_sequential_trials(&self) -> bool {
        self.rules() >= Rules::V4 && self.compares_mean_scores()
    }
}

impl TrackState<'_> {
    /// The counted epochs after which a streak or a trial is decided at the latest.
    #[must_use]
    pub fn deciding_epochs(self) -> u16 {
        let hold = self.state.hyperparameters().extensions.payout.map_or(0, |rules| rules.hold);
        if self.state.has_sequential_trials() && self.leader().is_some() {
            return self.state.longest_trial();
        }
        hold
    }
}

/// What a verdict depends on, besides the tallies and the committee.
#[derive(Clone, Copy, Debug)]
pub(super) struct TrialRule {
    pub(super) version: Rules,
    /// The score with which the leader won; `None` without a leader.
    pub(super) leader_score: Option<u32>,
    pub(super) terms: Terms,
}

impl TrialRule {
    pub(super) fn of(track: TrackState<'_>, row: &Submission, hold: u16) -> Self {
        let least_score = track.least_score();
        inject!(Bug::LowScoreWins, least_score = 0);
        let unproven_score = if track.leader().is_some() { row.unproven_score } else { 0 };
        let test_size = track.test_size();
        inject!(Bug::TestSizeIgnored, test_size = 0);
        let longest = track.state.longest_trial();
        let margin = track.full_margin();
        let terms = Terms { hold, longest, margin, unproven_score, least_score, test_size };
        let leader_score = track.leader().map(|reign| reign.scores.map_or(0, |scores| scores.own));
        Self { version: track.state.rules(), leader_score, terms }
    }

    pub(super) fn is_monotone(self) -> bool {
        self.version >= Rules::V5
    }

    /// Adds a round to a validator's tally.
    pub(super) fn count(self, tally: &mut Tally, own: u32, leader: u32) {
        if self.is_monotone() {
            tally.count_round(own, leader, self.terms);
        } else {
            tally.compare(own, leader, 0);
        }
    }
}

/// A submission on trial, after this epoch's comparisons.
pub(super) struct Trial<'a, S> {
    pub(super) stakes: &'a S,
    pub(super) row: &'a Submission,
    pub(super) rule: TrialRule,
}

impl<'a, S: Stakes> Trial<'a, S> {
    pub(super) const fn new(stakes: &'a S, row: &'a Submission, rule: TrialRule) -> Self {
        Self { stakes, row, rule }
    }

    /// Whether the challenger has passed; `None` while the trial goes on.
    pub(super) fn verdict(&self) -> Option<bool> {
        let Some(proven) = self.rule.leader_score else { return self.verdict_without_leader() };
        if self.rule.is_monotone() {
            self.monotone_verdict()
        } else {
            self.verdict_of_rules_4(proven)
        }
    }

    fn monotone_verdict(&self) -> Option<bool> {
        if self.quorum_finds(|sums| sums.is_ahead(OF_TWO_THIRDS))
            || self.majority_finds(|sums| sums.is_ahead(OF_HALF))
        {
            return Some(true);
        }

        // An unproven score comes from other tasks, and the leader can cause one by failing. So it
        // can delay a win, but only the deadline makes it a defeat.
        let judged = self.unbound();
        let is_old = self.row.epochs >= (self.rule.terms.longest / 4).max(self.rule.terms.hold);
        let is_behind =
            |sums: &Sums| sums.is_behind(OF_TWO_THIRDS) || (is_old && !sums.exceeds_margin());
        let is_lost = self.is_out_of_time()
            || judged.quorum_finds(is_behind)
            || judged.majority_finds(|sums| sums.is_behind(OF_HALF));
        is_lost.then_some(false)
    }

    /// Pay is burned meanwhile and nobody is displaced, so any working entry passes.
    fn verdict_without_leader(&self) -> Option<bool> {
        if self.row.epochs >= self.rule.terms.hold {
            return Some(self.score() >= self.rule.terms.least_score.max(1));
        }
        let works = if self.rule.is_monotone() {
            self.quorum_finds(Sums::works)
        } else {
            self.works_under_rules_4()
        };
        if works {
            return Some(true);
        }
        let is_broken = |tally: &Tally| tally.epochs >= EARLY_WIN && tally.own == 0;
        has_quorum(self.stakes, self.row, is_broken).then_some(false)
    }

    /// This trial against the leader alone.
    pub(super) const fn unbound(&self) -> Self {
        let terms = Terms { unproven_score: 0, ..self.rule.terms };
        Self { rule: TrialRule { terms, ..self.rule }, ..*self }
    }

    pub(super) fn is_out_of_time(&self) -> bool {
        inject!(Bug::TrialNeverEnds, return false);
        self.row.epochs >= self.rule.terms.longest
    }

    pub(super) fn score(&self) -> u32 {
        self.row.scores.map_or(0, |scores| scores.own)
    }

    fn quorum_finds(&self, holds: impl Fn(&Sums) -> bool) -> bool {
        has_quorum(self.stakes, self.row, |tally| holds(&Sums::new(tally, self.rule.terms)))
    }

    pub(super) fn majority_finds(&self, holds: impl Fn(&Sums) -> bool) -> bool {
        self.is_majority(|tally| holds(&Sums::new(tally, self.rule.terms)))
    }

    pub(super) fn is_majority(&self, holds: impl Fn(&Tally) -> bool) -> bool {
        let members = self.row.tallies.iter().filter(|(_, tally)| holds(tally));
        self.stakes.is_majority(members.map(|(uid, _)| *uid))
    }
}
