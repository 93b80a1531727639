//! Checks that a second validator process gives the same answers the same scores.
//!
//! Cross-marking compares the scores of different validators. If a scorer's scores do not repeat,
//! honest validators seem to disagree, and can lose pay.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ganglion_package::unmarkable_feature;
use ganglion_types::Marking;
use ganglion_types::marking::TOP_SCORE;
use ganglion_worker::{Answer, Assessed, MadeTask, SCORE_ONE, WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::plan::Plan;

/// Maximum number of tasks that are scored again.
const TASKS_MAX: usize = 16;
/// The largest difference that is ignored, in millionths. Validators round their scores to twice
/// this before they compare them, so the last digits of a float do not matter.
const ROUNDING: i64 = SCORE_ONE / TOP_SCORE as i64 / 2;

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

/// What keeps cross-marking from relying on a scorer.
#[derive(Clone, Copy, Debug)]
pub enum Obstacle {
    /// With this feature of the worker, validators cannot give marks.
    Feature(&'static str),
    /// A second process gives other scores.
    Noise {
        /// The two scores of the first answer that was scored differently.
        example: [Option<i64>; 2],
        /// About what the ledger would measure between two honest validators, from 0 to 1.
        agreement: f64,
    },
}

impl Obstacle {
    /// Changes `marking` so that honest validators lose no pay. Returns what it changed, and why.
    pub fn adjust(self, marking: &mut Marking) -> Option<String> {
        match self {
            Self::Feature(name) => {
                marking.marks = 0;
                Some(format!(
                    "cross-marking is off, because the validator has the feature `{name}`, so \
                     copying weights pays."
                ))
            }
            Self::Noise { agreement, .. } => {
                let is_tolerated = agreement >= 1.0 - f64::from(marking.tolerance) / 1e6;
                if is_tolerated || !marking.enforce {
                    return None;
                }
                marking.enforce = false;
                Some(format!(
                    "cross-marking is not enforced, because two runs' scores agree by only \
                     {agreement:.2}, so copying weights pays."
                ))
            }
        }
    }

    pub(super) fn warning(self) -> String {
        let example = match self {
            Self::Feature(name) => {
                return format!(
                    "the scorer has the feature `{name}`, so validators give no marks, and copying \
                     weights still pays. Remove [marking], or that feature."
                );
            }
            Self::Noise { example, .. } => example,
        };
        let [first, second] = example.map(|score| match score {
            Some(millionths) => format!("{:.3}", millionths as f64 / SCORE_ONE as f64),
            None => "no score".into(),
        });
        format!(
            "scores do not repeat: one answer got {first}, and {second} from a second validator \
             process. Cross-marking compares validators' scores, so honest ones can lose pay. Make \
             score() depend only on the task and the answers, or keep marking.enforce false until \
             `ganglion metagraph` shows that honest validators keep a factor of 1."
        )
    }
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
        let kept = self.has_room().then(|| answers.clone());
        let assessed = validator.assess(task.clone(), answers, deadline).await?;
        if let Some(answers) = kept {
            self.keep(task, answers, assessed.0.scores.clone());
        }
        Ok(assessed)
    }

    pub(super) fn has_room(&self) -> bool {
        self.record().is_some_and(|record| record.calls.len() < TASKS_MAX)
    }

    /// Keeps the first validator's `scores` for the `answers` to a task, if there is room.
    pub(super) fn keep(&self, task: &MadeTask, answers: Answers, scores: Vec<Option<i64>>) {
        if let Some(mut record) = self.record().filter(|record| record.calls.len() < TASKS_MAX) {
            record.calls.push(Call { task: task.clone(), answers, scores });
        }
    }

    /// Has `second` score the kept answers again. As in cross-marking, it scores only tasks that it
    /// has drawn itself, which are those in `drawn`.
    pub(super) async fn compare(&self, second: &WorkerHandle, plan: &Plan, drawn: &[MadeTask]) {
        if let Some(name) = unmarkable_feature(second)
            && let Some(mut record) = self.record()
        {
            record.obstacle = Some(Obstacle::Feature(name));
            return;
        }

        let calls = self.record().map(|mut record| std::mem::take(&mut record.calls));
        let second = second.in_epoch(plan.epoch(1));
        let deadline =
            Instant::now() + plan.patience.max(Duration::from_millis(plan.times.scoring_ms));

        // The order is reversed, so that a score which depends on earlier calls differs too. An
        // example is a random generator that the scorer seeds once, at its start.
        let mut example = None;
        let mut by_miner: BTreeMap<String, Vec<[i64; 2]>> = BTreeMap::new();
        for call in calls.into_iter().flatten().rev().filter(|call| drawn.contains(&call.task)) {
            let miners = Vec::from_iter(call.answers.iter().map(|(miner, _)| miner.clone()));
            let assessed = second.assess(call.task, call.answers, deadline).await;
            // A scorer that is only slow must not lose its enforced marking.
            if matches!(assessed, Err(WorkerError::Timeout { .. })) {
                break;
            }
            let again = assessed.map_or_default(|(scored, ..)| scored.scores);

            let again = again.into_iter().chain(std::iter::repeat(None));
            let pairs = call.scores.into_iter().zip(again).map(<[_; 2]>::from);
            for (miner, pair) in miners.into_iter().zip(pairs) {
                example = example.or(differs(pair).then_some(pair));
                by_miner.entry(miner).or_default().push(pair.map(|score| score.unwrap_or(0)));
            }
        }
        if let Some((example, mut record)) = example.zip(self.record()) {
            record.obstacle = Some(Obstacle::Noise { example, agreement: agreement(&by_miner) });
        }
    }

    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        self.record()?.obstacle
    }
}

/// Returns `1 − miss / chance` (`docs/spec/marking.md`, "The ledger") for each miner's pairs of
/// scores. It forgives no offset and no outliers, so it errs on the side of honest validators.
fn agreement(by_miner: &BTreeMap<String, Vec<[i64; 2]>>) -> f64 {
    let distance = |shift| -> i64 {
        let all = by_miner.values().flat_map(|it| it.iter().zip(it.iter().cycle().skip(shift)));
        all.map(|([_, second], [first, _])| (first - second).abs()).sum()
    };
    let miss = distance(0);
    1.0 - miss as f64 / distance(1).max(miss).max(1) as f64
}

fn differs(scores: [Option<i64>; 2]) -> bool {
    match scores {
        [Some(first), Some(second)] => (first - second).abs() > ROUNDING,
        [first, second] => first != second,
    }
}
