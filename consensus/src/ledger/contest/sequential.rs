//! Trials from `rules = 4` on (`docs/spec/competitions.md`, "Trials").
//!
//! A trial goes on until enough validators' tallies decide it. Rules 5 read them as [`Sums`].
//! `older::rules_4` has the earlier test.

use ganglion_types::extensions::Rules;
use ganglion_types::{TrackId, Uid, inject};

use super::super::state::State;
use super::super::tracks::TrackState;
use super::comparisons::{compare, has_quorum};
use super::monotone::{OF_HALF, OF_TWO_THIRDS, Sums};
use super::stakes::Stakes;
use super::terms::{self, EARLY_WIN, Terms};
use super::trials::decide;
use super::{Evaluations, Submission, Tally, recent};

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
            return terms::longest(hold);
        }
        hold
    }
}

/// Adds the new evaluations to a track's trials, and decides those that are due.
pub(super) fn advance(state: &mut State, track: TrackId, hold: u16, evaluations: &Evaluations) {
    recent::update(state, track, evaluations);

    let mut is_first = true;
    for uid in state.track(track).on_trial() {
        let Some(mut row) = state.submissions.get(&uid).cloned() else { continue };
        let rule = TrialRule::of(state.track(track), &row, hold);
        compare(state, uid, &mut row, evaluations, |tally, own, leader| {
            rule.count(tally, own, leader);
        });

        let trial = Trial::new(&*state, &row, rule);
        match trial.verdict() {
            Some(false) => {
                let score = trial.unproven_score();
                inject!(Bug::UnprovenLeadForgotten, score = 0);
                bind_later_entries(state, uid, score);
                decide(state, uid, row, false);
            }
            // A copy is later in the queue, and must not overtake its original.
            Some(true) if is_first => {
                let averages = recent::of_winner(&row);
                decide(state, uid, row, true);
                state.lead_mut(track).recent = averages;
                // The other trials have restarted against the new leader.
                return;
            }
            Some(true) | None => {
                state.submissions.insert(uid, row);
                inject!(Bug::CopyOvertakes, continue);
                is_first = false;
            }
        }
    }
}

/// Makes the entries behind `loser` beat its `score` as if it had won, because they may be its
/// luckier copies. A lead would not do: the leader could inflate one by scoring badly for a while.
fn bind_later_entries(state: &mut State, loser: Uid, score: u32) {
    let track = TrackState::of_miner(state, loser);
    let margin = u64::from(score).saturating_mul(track.full_margin().into()) / 1_000_000;
    for later in track.queue().into_iter().skip_while(|uid| *uid != loser).skip(1) {
        let Some(later) = state.submissions.get_mut(&later) else { continue };
        // A copy must not in turn block the next attempt of a miner that had its score first.
        if u64::from(score.saturating_sub(later.previous_score)) > margin {
            later.unproven_score = later.unproven_score.max(score);
        }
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
        let terms = Terms { hold, margin: track.full_margin(), unproven_score, least_score };
        let leader_score = track.leader().map(|reign| reign.scores.map_or(0, |scores| scores.own));
        Self { version: track.state.rules(), leader_score, terms }
    }

    fn is_monotone(self) -> bool {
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
        let is_old = self.row.epochs >= terms::longest(self.rule.terms.hold) / 4;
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

    /// The score of an entry that lost only for lack of evidence or to an earlier entry, or else 0.
    fn unproven_score(&self) -> u32 {
        let has_margin = if self.rule.is_monotone() {
            self.unbound().majority_finds(Sums::exceeds_margin)
        } else {
            self.unbound().has_margin_under_rules_4()
        };
        let is_unproven = has_margin || (self.is_out_of_time() && self.row.lead > 0);
        if is_unproven { self.score() } else { 0 }
    }

    /// This trial against the leader alone.
    pub(super) const fn unbound(&self) -> Self {
        let terms = Terms { unproven_score: 0, ..self.rule.terms };
        Self { rule: TrialRule { terms, ..self.rule }, ..*self }
    }

    pub(super) fn is_out_of_time(&self) -> bool {
        inject!(Bug::TrialNeverEnds, return false);
        self.row.epochs >= terms::longest(self.rule.terms.hold)
    }

    pub(super) fn score(&self) -> u32 {
        self.row.scores.map_or(0, |scores| scores.own)
    }

    fn quorum_finds(&self, holds: impl Fn(&Sums) -> bool) -> bool {
        has_quorum(self.stakes, self.row, |tally| holds(&Sums::new(tally, self.rule.terms)))
    }

    fn majority_finds(&self, holds: impl Fn(&Sums) -> bool) -> bool {
        self.is_majority(|tally| holds(&Sums::new(tally, self.rule.terms)))
    }

    pub(super) fn is_majority(&self, holds: impl Fn(&Tally) -> bool) -> bool {
        let members = self.row.tallies.iter().filter(|(_, tally)| holds(tally));
        self.stakes.is_majority(members.map(|(uid, _)| *uid))
    }
}
