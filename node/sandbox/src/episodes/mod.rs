//! Carries observations and actions between an environment and a submission
//! (`docs/spec/episodes.md`).
//!
//! Each step is a `forward` call. Over a direct socket, the node could neither bound the messages
//! nor tell whose time is running.

use std::io;
use std::time::Duration;

use ganglion_worker::reasons::Reasons;
use ganglion_worker::{Environment, MadeTask, Means, Transition, WorkerError};
use tokio::time::Instant;

use crate::{Answer, Batch, Evaluation, Reason};

/// The tasks of a round.
pub trait Tasks: Send {
    /// Returns the task with this index, or `None` after the last.
    fn task(&mut self, index: usize) -> impl Future<Output = io::Result<Option<MadeTask>>> + Send;
}

/// The results of one submission's episodes.
#[derive(Debug, Default)]
pub struct Played {
    /// The score of each started episode, in millionths, or `None` if it did not finish.
    pub scores: Vec<Option<i64>>,
    /// The reasons that the environment gave for its scores.
    pub reasons: Reasons,
    /// The means of the metrics that the environment reported.
    pub metrics: Means,
    /// Number of episodes that got a metric, or a score above 0.
    pub measured: usize,
    /// The code and message of the problem that ended the evaluation, or else of the first problem.
    pub problem: Option<(&'static str, String)>,
    /// The first task on which the environment failed. The error may quote secrets.
    pub environment_error: Option<(usize, WorkerError)>,
    /// Time spent waiting for the environment.
    pub environment_time: Duration,
}

/// One submission's episodes, as a batch whose inputs are the observations.
#[derive(Debug)]
pub struct Episodes<T> {
    environment: Environment,
    tasks: T,
    max_steps: u32,
    budget: Duration,
    /// Number of actions taken in the current episode.
    steps: u32,
    /// The pending action of the current episode. If there is none, the next episode starts.
    action: Option<Vec<u8>>,
    played: Played,
}

impl<T: Tasks> Episodes<T> {
    /// Creates the batch. `budget` is the environment's total time for all episodes.
    pub fn new(environment: Environment, tasks: T, max_steps: u32, budget: Duration) -> Self {
        let played = Played::default();
        Self { environment, tasks, max_steps, budget, steps: 0, action: None, played }
    }

    /// Returns the results. If an episode finished before a timeout, the timeout is removed from
    /// `evaluation`, because finished episodes keep their scores.
    pub fn finish(mut self, evaluation: &mut Evaluation) -> Played {
        let has_score = self.played.scores.iter().any(Option::is_some);
        let timeout =
            evaluation.failure.take_if(|failure| has_score && failure.reason == Reason::Timeout);
        if let Some(failure) = timeout {
            self.played.problem = Some((failure.reason.code(), failure.message));
        }
        self.played
    }

    /// Applies the pending action, or starts the next episode. Returns `None` after the last
    /// episode.
    async fn advance(&mut self) -> io::Result<Option<Result<Transition, WorkerError>>> {
        let left = self.budget.saturating_sub(self.played.environment_time);
        let (began, reply) = if let Some(action) = self.action.take() {
            let began = Instant::now();
            (began, self.environment.step(action, began + left).await)
        } else {
            let Some(task) = self.tasks.task(self.played.scores.len()).await? else {
                return Ok(None);
            };
            self.played.scores.push(None);
            self.steps = 0;
            let began = Instant::now();
            (began, self.environment.start(task, began + left).await)
        };
        self.played.environment_time += began.elapsed();
        // Check the budget explicitly, because a reply within the 1 ms timer resolution never times
        // out.
        let late = WorkerError::Timeout { method: "step", limit: self.budget };
        Ok(Some(if self.is_exhausted() { reply.and(Err(late)) } else { reply }))
    }

    /// Whether the first episode has started.
    pub const fn has_started(&self) -> bool {
        !self.played.scores.is_empty()
    }

    fn is_exhausted(&self) -> bool {
        self.played.environment_time >= self.budget
    }
}

impl<T: Tasks> Batch for Episodes<T> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        while let Some(reply) = self.advance().await? {
            let task = self.played.scores.len() - 1;
            let played = &mut self.played;
            match reply {
                Ok(Transition::Observation(json)) if self.steps < self.max_steps => {
                    return Ok(Some(json));
                }
                Ok(Transition::Observation(_)) => {
                    let text = format!("an episode did not end within {} steps", self.max_steps);
                    played.problem.get_or_insert(("too_many_steps", text));
                }
                Ok(Transition::Outcome { score, reason, metrics }) => {
                    played.scores[task] = Some(score);
                    played.metrics.add(&metrics);
                    played.measured += usize::from(!metrics.is_empty() || score > 0);
                    if let Some(reason) = reason {
                        played.reasons.add(&reason);
                    }
                }
                Err(error) => {
                    let text = "the environment failed during one of its episodes".into();
                    played.problem.get_or_insert(("environment_failed", text));
                    played.environment_error.get_or_insert((task, error));
                }
            }

            if self.is_exhausted() {
                let text = format!("it used up the environment's time of {:?}", self.budget);
                self.played.problem = Some(("environment_slow", text));
                break;
            }
        }
        Ok(None)
    }

    async fn answered(&mut self, answer: Answer) -> io::Result<()> {
        match answer.output {
            Ok(action) => (self.action, self.steps) = (Some(action), self.steps + 1),
            Err(why) => {
                let text = format!("it gave no action in an episode: {why}");
                self.played.problem.get_or_insert(("unanswered", text));
            }
        }
        Ok(())
    }

    fn episode_step(&self) -> Option<u32> {
        Some(self.steps)
    }
}

#[cfg(all(test, unix))]
mod tests;
