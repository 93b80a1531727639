//! Each miner's mean score in one round.

use std::collections::BTreeMap;

use ganglion_types::extensions::MILLION;
use ganglion_types::{Digest, Hotkey, Payload};

use super::{AnswerOutcome, RoundResult, ScoringRules};
use crate::input::Response;

/// One miner's score in one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MeanScore {
    /// The miner.
    pub miner: Hotkey,
    /// The number of its measured tasks, which is 0 if it sent no answers.
    pub tasks: u32,
    /// The mean over those tasks, in millionths.
    pub score: i64,
}

/// Splits a score among the miners that gave the same answer, so that a copy earns nothing extra.
///
/// The default value splits nothing.
#[derive(Debug, Default)]
pub struct EqualAnswers(BTreeMap<(usize, Digest), i64>);

impl EqualAnswers {
    /// Finds the equal answers among the `responses` of one track, unless the subnet expects them.
    #[must_use]
    pub fn of(rules: ScoringRules, responses: &[Response]) -> Self {
        if rules.equal_answers_expected { Self::default() } else { Self::among(responses) }
    }

    pub(crate) fn among(responses: &[Response]) -> Self {
        let mut counts: BTreeMap<(usize, Digest), i64> = BTreeMap::new();
        for (task, output) in responses.iter().flat_map(|it| it.outputs.iter().enumerate()) {
            if !output.is_empty() {
                let count = counts.entry((task, output.digest())).or_insert(0);
                *count = count.saturating_add(1);
            }
        }
        Self(counts)
    }

    /// Each task and answer, with the number of miners that gave it.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (usize, Digest, i64)> {
        self.0.iter().map(|((task, answer), count)| (*task, *answer, *count))
    }

    /// The number of miners among which the score of this answer is split.
    #[must_use]
    pub fn sharers(&self, task: usize, output: &Payload) -> i64 {
        // Most subnets split nothing, and need not hash every answer.
        if self.0.is_empty() {
            return 1;
        }
        self.0.get(&(task, output.digest())).copied().unwrap_or(1)
    }

    /// One miner's part of the score of this answer, in millionths and rounded down.
    pub(crate) fn share(&self, task: usize, output: &Payload, score: i64) -> i64 {
        in_range(score).checked_div(self.sharers(task, output)).unwrap_or(0)
    }
}

impl RoundResult {
    /// Returns the mean score of each of the `asked` miners of one track, or `None` if none of them
    /// has a score. Such a round says more about the scorer than about the miners, and is void.
    ///
    /// A miner that sent no answers scores 0. One whose answers are all unmeasured is left out.
    #[must_use]
    pub fn means(
        &self,
        asked: &[Hotkey],
        responses: &[Response],
        equal: &EqualAnswers,
    ) -> Option<Vec<MeanScore>> {
        let has_scores = asked.iter().any(|miner| self.has_score(miner));
        has_scores.then(|| self.means_with_zeros(asked, responses, equal))
    }

    /// Returns the means that a scorer's `weigh` is told. Such a scorer may judge answers in a later
    /// round, so a miner without any score is left out instead of getting 0.
    #[must_use]
    pub fn means_for_weigh(&self, responses: &[Response], equal: &EqualAnswers) -> Vec<MeanScore> {
        let miners = responses.iter().map(|response| response.hotkey);
        let scored: Vec<Hotkey> = miners.filter(|miner| self.has_score(miner)).collect();
        self.means_with_zeros(&scored, responses, equal)
    }

    /// Like [`Self::means`], even if no miner has a score.
    pub(crate) fn means_with_zeros(
        &self,
        asked: &[Hotkey],
        responses: &[Response],
        equal: &EqualAnswers,
    ) -> Vec<MeanScore> {
        let responses: BTreeMap<_, _> = responses.iter().map(|it| (it.hotkey, it)).collect();
        let measured = asked.iter().filter(|miner| !self.is_unmeasured(miner));
        let mean = |&miner| match responses.get(&miner).zip(self.outcomes(&miner)) {
            Some((response, outcomes)) => mean_of(response, outcomes, equal),
            None => MeanScore { miner, tasks: 0, score: 0 },
        };
        measured.map(mean).collect()
    }
}

fn mean_of(response: &Response, outcomes: &[AnswerOutcome], equal: &EqualAnswers) -> MeanScore {
    let mut total = 0_i64;
    let mut tasks = 0_u32;
    for (task, output) in response.outputs.iter().enumerate() {
        let outcome = outcomes.get(task).copied().unwrap_or(AnswerOutcome::NoScore);
        if outcome.is_measured() {
            total = total.saturating_add(equal.share(task, output, outcome.score().unwrap_or(0)));
            tasks = tasks.saturating_add(1);
        }
    }
    let score = total.checked_div(tasks.into()).unwrap_or(0);
    MeanScore { miner: response.hotkey, tasks, score }
}

/// Returns the score of a competition's submission in millionths, from its score for each task.
///
/// It divides by the whole batch. A submission is scored alone, so it could otherwise choose its
/// tasks by making the scorer slow on those that it gets wrong.
pub fn submission_mean(scores: impl ExactSizeIterator<Item = Option<i64>>) -> i64 {
    let tasks = i64::try_from(scores.len()).unwrap_or(i64::MAX);
    let total = scores.flatten().map(in_range).fold(0, i64::saturating_add);
    total.checked_div(tasks).unwrap_or(0)
}

/// Limits a score to the range from 0 to 1. Only a result built from bare scores can exceed it.
fn in_range(score: i64) -> i64 {
    score.clamp(0, MILLION.into())
}
