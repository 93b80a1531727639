//! Checks that a second validator process gives the same answers the same scores.
//!
//! Cross-marking compares the scores of different validators. If a scorer's scores do not repeat,
//! honest validators seem to disagree, and can lose pay.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ganglion_types::marking::TOP_SCORE;
use ganglion_worker::protocol::SAMPLING;
use ganglion_worker::{Answer, Assessed, MadeTask, SCORE_ONE, WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::plan::Plan;

/// Maximum number of tasks that are scored again.
const TASKS_MAX: usize = 16;
/// The largest difference that is ignored, in millionths. Validators round their scores to twice
/// this before they compare them, so the last digits of a float do not matter.
const ROUNDING: i64 = SCORE_ONE / TOP_SCORE as i64 / 2;

const SAMPLING_WARNING: &str = "the scorer has the feature `sampling`, so validators give no marks, \
    and copying weights still pays. Remove [marking], or score every answer.";

/// The answers to one task, each with its miner's hotkey.
type Answers = Vec<(String, Answer)>;

/// One call of the first validator's scorer.
#[derive(Debug)]
struct Call {
    task: MadeTask,
    answers: Answers,
    scores: Vec<Option<i64>>,
}

#[derive(Debug, Default)]
struct Record {
    calls: Vec<Call>,
    obstacle: Option<Obstacle>,
}

/// Why validators' scores cannot be compared.
#[derive(Clone, Copy, Debug)]
enum Obstacle {
    /// The scorer verifies only a random sample, so a node gives no marks with it.
    Sampling,
    /// The two scores of the first answer that was scored differently.
    Difference([Option<i64>; 2]),
}

/// The check of one local run. By default it is off, and keeps nothing.
#[derive(Debug, Default)]
pub struct RepeatCheck(Option<Mutex<Record>>);

impl RepeatCheck {
    pub(super) fn new(is_on: bool) -> Self {
        Self(is_on.then(Mutex::default))
    }

    fn record(&self) -> Option<MutexGuard<'_, Record>> {
        Some(self.0.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Has the first validator score the answers to a task, and keeps the first such calls.
    pub(super) async fn assess(
        &self,
        validator: &WorkerHandle,
        task: &MadeTask,
        answers: Answers,
        deadline: Instant,
    ) -> Result<Assessed, WorkerError> {
        let has_room = || self.record().is_some_and(|record| record.calls.len() < TASKS_MAX);
        let kept = has_room().then(|| answers.clone());
        let assessed = validator.assess(task.clone(), answers, deadline).await?;

        // Calls run side by side, so others may have taken the room meanwhile.
        if let Some(answers) = kept
            && has_room()
            && let Some(mut record) = self.record()
        {
            let (scored, ..) = &assessed;
            record.calls.push(Call { task: task.clone(), answers, scores: scored.scores.clone() });
        }
        Ok(assessed)
    }

    /// Has `second` score the kept answers again. As in cross-marking, it scores only tasks that it
    /// has drawn itself, which are those in `drawn`.
    pub(super) async fn compare(&self, second: &WorkerHandle, plan: &Plan, drawn: &[MadeTask]) {
        if second.has_feature(SAMPLING)
            && let Some(mut record) = self.record()
        {
            record.obstacle = Some(Obstacle::Sampling);
            return;
        }

        let calls = self.record().map(|mut record| std::mem::take(&mut record.calls));
        let second = second.in_epoch(plan.epoch(1));
        let deadline =
            Instant::now() + plan.patience.max(Duration::from_millis(plan.times.scoring_ms));

        // The order is reversed, so that a score which depends on earlier calls differs too. An
        // example is a random generator that the scorer seeds once, at its start.
        for call in calls.into_iter().flatten().rev().filter(|call| drawn.contains(&call.task)) {
            let assessed = second.assess(call.task, call.answers, deadline).await;
            let again = assessed.map_or_default(|(scored, ..)| scored.scores);

            let again = again.into_iter().chain(std::iter::repeat(None));
            let mut pairs = call.scores.into_iter().zip(again).map(<[_; 2]>::from);
            if let Some(pair) = pairs.find(|pair| differs(*pair))
                && let Some(mut record) = self.record()
            {
                record.obstacle = Some(Obstacle::Difference(pair));
                return;
            }
        }
    }

    /// Returns the warning, if cross-marking cannot rely on this scorer.
    pub(super) fn warning(&self) -> Option<String> {
        let scores = match self.record()?.obstacle? {
            Obstacle::Sampling => return Some(SAMPLING_WARNING.into()),
            Obstacle::Difference(scores) => scores,
        };
        let [first, second] = scores.map(|score| match score {
            Some(millionths) => format!("{:.3}", millionths as f64 / SCORE_ONE as f64),
            None => "no score".into(),
        });
        Some(format!(
            "scores do not repeat: one answer got {first}, and {second} from a second validator \
             process. Cross-marking compares validators' scores, so honest ones can lose pay. Make \
             score() depend only on the task and the answers, or keep marking.enforce false until \
             `ganglion metagraph` shows that honest validators keep a factor of 1."
        ))
    }
}

fn differs(scores: [Option<i64>; 2]) -> bool {
    match scores {
        [Some(first), Some(second)] => (first - second).abs() > ROUNDING,
        [first, second] => first != second,
    }
}
