//! Everything that a validator's scorer made of one round.

use std::collections::BTreeMap;

use ganglion_types::Hotkey;
use ganglion_types::extensions::MILLION;

use super::{AnswerOutcome, ScoringRules};
use crate::input::{Input, JobId};

/// Each miner's scores by task, in millionths; `None` where an answer has no score.
pub type ScoreRows = Vec<(Hotkey, Vec<Option<i64>>)>;

/// The result of a scorer's method `weigh`, with which it sets the weights itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Weighing {
    /// A new vector, which may be empty.
    New(Vec<(Hotkey, u64)>),
    /// The last vector stays, and its expiry is put off.
    Renewed,
    /// The last vector stays until it expires.
    Failed,
}

/// The outcome of every answer in one round. It has no entry for a miner that sent no answers, or
/// whose track is void.
#[derive(Clone, Debug, Default)]
pub struct RoundResult {
    /// Each miner with one outcome for each task, in the order in which they were added.
    rows: Vec<(Hotkey, Vec<AnswerOutcome>)>,
    /// Each miner's position in `rows`.
    positions: BTreeMap<Hotkey, usize>,
    /// The service factors that a sheet states beside the scores, in millionths.
    pub(crate) service_factors: Vec<(Hotkey, i64)>,
    /// `None` unless the scorer has the method `weigh`.
    pub weighing: Option<Weighing>,
}

impl RoundResult {
    /// Returns the input that gives this result of `job` to the participant.
    #[must_use]
    pub fn into_input(self, job: JobId) -> Input {
        Input::Scored { job, result: Box::new(self) }
    }

    /// Builds a result from bare scores, which do not say why an answer has none.
    #[must_use]
    pub fn from_scores(scores: &[(Hotkey, Vec<Option<i64>>)]) -> Self {
        let outcome =
            |score: &Option<i64>| score.map_or(AnswerOutcome::NoScore, AnswerOutcome::Scored);
        let mut result = Self::default();
        for (miner, row) in scores {
            result.insert(*miner, row.iter().map(outcome).collect());
        }
        result
    }

    /// The bare scores.
    #[must_use]
    pub fn scores(&self) -> ScoreRows {
        let scores = |outcomes: &[AnswerOutcome]| outcomes.iter().map(|it| it.score()).collect();
        self.miners().map(|(miner, outcomes)| (miner, scores(outcomes))).collect()
    }

    /// Sets the outcomes of a miner's answers.
    pub fn insert(&mut self, miner: Hotkey, outcomes: Vec<AnswerOutcome>) {
        if let Some(row) = self.outcomes_mut(&miner) {
            *row = outcomes;
        } else {
            self.positions.insert(miner, self.rows.len());
            self.rows.push((miner, outcomes));
        }
    }

    /// Adds the miners of another track.
    pub fn add_track(&mut self, track: Self) {
        for (miner, outcomes) in track.rows {
            self.insert(miner, outcomes);
        }
    }

    /// Each miner, with the outcomes of its answers by task.
    pub fn miners(&self) -> impl Iterator<Item = (Hotkey, &[AnswerOutcome])> {
        self.rows.iter().map(|(miner, outcomes)| (*miner, outcomes.as_slice()))
    }

    /// The outcomes of a miner's answers by task, or `None` if the result does not have the miner.
    #[must_use]
    pub fn outcomes(&self, miner: &Hotkey) -> Option<&[AnswerOutcome]> {
        let (_, outcomes) = self.rows.get(*self.positions.get(miner)?)?;
        Some(outcomes)
    }

    fn outcomes_mut(&mut self, miner: &Hotkey) -> Option<&mut Vec<AnswerOutcome>> {
        let (_, outcomes) = self.rows.get_mut(*self.positions.get(miner)?)?;
        Some(outcomes)
    }

    /// Whether any answer of this miner has a score, even if that is 0.
    #[must_use]
    pub fn has_score(&self, miner: &Hotkey) -> bool {
        self.outcomes(miner).unwrap_or_default().iter().any(|outcome| outcome.score().is_some())
    }

    /// Whether the round says nothing about this miner, which therefore keeps its average.
    pub(crate) fn is_unmeasured(&self, miner: &Hotkey) -> bool {
        let outcomes = self.outcomes(miner).unwrap_or_default();
        !outcomes.is_empty() && !outcomes.iter().any(|outcome| outcome.is_measured())
    }

    /// Leaves a miner's answer to one task out of its mean.
    pub fn leave_unmeasured(&mut self, miner: &Hotkey, task: usize) {
        if let Some(outcome) = self.outcomes_mut(miner).and_then(|row| row.get_mut(task)) {
            *outcome = AnswerOutcome::Unmeasured;
        }
    }

    /// Makes the unmeasured answers count as 0. A sheet's marks cannot say that an answer is
    /// unmeasured, and before rules 5 neither can its own lines.
    pub(crate) fn count_unmeasured_as_zero(&mut self) {
        for outcome in self.rows.iter_mut().flat_map(|(_, outcomes)| outcomes) {
            if !outcome.is_measured() {
                *outcome = AnswerOutcome::Skipped;
            }
        }
    }

    /// Applies the miners' service factors, which are in millionths.
    ///
    /// Each validator measures its own factors. With marking, they therefore stay beside the scores,
    /// which other validators must be able to reproduce. Otherwise they multiply the scores.
    pub fn apply_service_factors(&mut self, rules: ScoringRules, factors: &[(Hotkey, i64)]) {
        for &(miner, factor) in factors {
            let Some(outcomes) = self.outcomes_mut(&miner) else { continue };
            if rules.is_marking {
                self.service_factors.push((miner, factor));
                continue;
            }
            for outcome in outcomes {
                if let AnswerOutcome::Scored(score)
                | AnswerOutcome::Missing { score: Some(score) } = outcome
                {
                    *score = multiply_rounded(*score, factor);
                }
            }
        }
    }
}

/// Multiplies two numbers of millionths, and rounds to the nearest millionth.
fn multiply_rounded(score: i64, factor: i64) -> i64 {
    let million = i64::from(MILLION);
    let product = score.saturating_mul(factor).saturating_add(million / 2);
    product.checked_div(million).unwrap_or(0)
}
