//! Converts between a [`RoundResult`] and the released inputs, which carry it in up to four parts.
//!
//! Only programs that embed a participant or the node's jobs use those inputs.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::Hotkey;

use super::{AnswerOutcome, RoundResult, Weighing};
use crate::input::{Input, InputExtension, JobId};

/// Each miner's scores by task, in millionths; `None` where an answer has no score.
pub type ScoreRows = Vec<(Hotkey, Vec<Option<i64>>)>;
/// The positions of each miner's [unmeasured](AnswerOutcome::Unmeasured) answers.
pub type Unmeasured = BTreeMap<Hotkey, BTreeSet<usize>>;

/// The parts of a result that have arrived ahead of their [`Input::Scored`].
#[derive(Debug, Default)]
pub(crate) struct PartialResult {
    pub(crate) unmeasured: Unmeasured,
    pub(crate) service_factors: Vec<(Hotkey, i64)>,
}

impl PartialResult {
    pub(crate) fn complete(self, scores: &[(Hotkey, Vec<Option<i64>>)]) -> RoundResult {
        let mut result = RoundResult::from_scores(scores);
        for (miner, tasks) in &self.unmeasured {
            tasks.iter().for_each(|task| result.leave_unmeasured(miner, *task));
        }
        result.service_factors = self.service_factors;
        result
    }
}

impl RoundResult {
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

    /// The unmeasured answers of each miner that has any.
    #[must_use]
    pub fn unmeasured(&self) -> Unmeasured {
        let mut all = Unmeasured::new();
        for (miner, outcomes) in self.miners() {
            for (task, _) in outcomes.iter().enumerate().filter(|(_, it)| !it.is_measured()) {
                all.entry(miner).or_default().insert(task);
            }
        }
        all
    }

    /// Returns the released inputs that carry the result of `job`, in the order that they need.
    #[must_use]
    pub fn into_released_inputs(self, job: JobId) -> Vec<Input> {
        let scores = self.scores();
        let unmeasured = self.unmeasured();

        let weighing = self.weighing.map(|weighing| match weighing {
            Weighing::New(values) => InputExtension::Weighed { job, values: Some(values) },
            Weighing::Renewed => InputExtension::Weighed { job, values: None },
            Weighing::Failed => InputExtension::WeighFailed { job },
        });
        let mut inputs = Vec::from_iter(weighing.map(Input::Extension));
        if !unmeasured.is_empty() {
            inputs.push(Input::Extension(InputExtension::Unmeasured { job, tasks: unmeasured }));
        }
        if !self.service_factors.is_empty() {
            inputs.push(Input::ServiceFactors { job, factors: self.service_factors });
        }
        inputs.push(Input::Scored { job, scores });
        inputs
    }
}
