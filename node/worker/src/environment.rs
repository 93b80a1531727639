//! The calls to a validator's environment (`docs/spec/episodes.md`).

use serde::Deserialize;
use serde_json::value::RawValue;
use tokio::time::Instant;

use crate::INPUT_LABEL;
use crate::measures::{self, AnswerMetrics};
use crate::protocol::{Request, present};
use crate::queue::{CallResult, Class};
use crate::values::{bytes, millionths, payload, read, unknown_method};
use crate::{MadeTask, WorkerError, WorkerHandle, reasons};

/// The feature of a validator's worker that runs episodes.
pub const EPISODES: &str = "episodes";

/// The environment's reply to the start of an episode, or to an action.
#[derive(Debug, PartialEq)]
pub enum Transition {
    /// The next observation for the submission, as JSON.
    Observation(Vec<u8>),
    /// The episode has ended.
    Outcome {
        /// The episode's score, in millionths.
        score: i64,
        /// An explanation of the score for the submission's author.
        reason: Option<String>,
        /// Metrics for the leaderboard.
        metrics: AnswerMetrics,
    },
}

#[derive(Deserialize)]
struct TransitionReply {
    #[serde(default, deserialize_with = "present")]
    observation: Option<Box<RawValue>>,
    scores: Option<[Box<RawValue>; 1]>,
}

pub(crate) fn read_transition(
    method: &'static str,
    result: &str,
    bytes_max: usize,
) -> Result<Transition, WorkerError> {
    let malformed = |what: &str| WorkerError::Malformed { method, what: what.into() };
    let TransitionReply { observation, scores } = read(method, result)?;
    let Some([score]) = scores else {
        let observation = observation.ok_or_else(|| malformed("no observation and no scores"))?;
        return bytes("the observation", observation, bytes_max).map(Transition::Observation);
    };
    let score = millionths(score.get()).ok_or_else(|| malformed("the score is not from 0 to 1"))?;
    Ok(Transition::Outcome {
        score,
        reason: reasons::of_reply(result, 1).pop().flatten(),
        metrics: measures::of_reply(result, &[Some(score)], false).pop().unwrap_or_default(),
    })
}

/// A validator's worker that has the feature [`EPISODES`].
#[derive(Clone, Debug)]
pub struct Environment(pub WorkerHandle);

impl Environment {
    /// Starts an episode for `task`, discarding any open one.
    ///
    /// # Errors
    /// Any [`WorkerError`]. Its details may quote the task's secret.
    pub async fn start(&self, task: MadeTask, due: Instant) -> Result<Transition, WorkerError> {
        let limits = self.0.payloads();
        let input = payload(INPUT_LABEL, task.input, limits.input)?;
        let secret = payload("the secret", task.secret, limits.secret())?;
        let request = Request::StartEpisode { task: String::new(), input, secret };
        self.advance(request, due).await
    }

    /// Applies an action to the open episode.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn step(&self, action: Vec<u8>, due: Instant) -> Result<Transition, WorkerError> {
        let limits = self.0.payloads();
        let request = Request::Step { action: payload("the action", action, limits.output)? };
        self.advance(request, due).await
    }

    async fn advance(&self, request: Request, due: Instant) -> Result<Transition, WorkerError> {
        let method = request.method();
        let reply = self.call(request, due).await?;
        let mut transition = read_transition(method, &reply, self.0.payloads().input)?;
        if let Transition::Outcome { reason, .. } = &mut transition {
            self.0.withhold(reason.iter_mut());
        }
        Ok(transition)
    }

    /// Runs the environment's self-check, which needs no submission, and then starts `task` if one
    /// is given.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn check(&self, task: Option<MadeTask>, due: Instant) -> Result<(), WorkerError> {
        match (self.call(Request::CheckEnvironment {}, due).await, task) {
            (Err(error), _) if !unknown_method(&error) => Err(error),
            (_, Some(task)) => self.start(task, due).await.map(drop),
            (_, None) => Ok(()),
        }
    }

    /// Ends the worker's process, and returns when the next one is starting.
    pub async fn restart(&self) {
        self.0.restart().await;
    }

    async fn call(&self, request: Request, due: Instant) -> CallResult {
        let limit = due.saturating_duration_since(Instant::now());
        self.0.call(request, limit, Class::Round, None).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Option<Transition> {
        read_transition("step", text, 8).ok()
    }

    #[test]
    fn a_reply_is_a_bounded_observation_or_one_valid_score() {
        assert_eq!(parsed(r#"{"observation":null}"#), Some(Transition::Observation("null".into())));
        assert_eq!(
            parsed(r#"{"observation":null,"scores":[0.5],"reasons":["fell"]}"#),
            Some(Transition::Outcome {
                score: 500_000,
                reason: Some("fell".into()),
                metrics: AnswerMetrics {
                    coverage: measures::Coverage::Expected,
                    ..AnswerMetrics::default()
                }
            })
        );
        for bad in [
            "{}",
            "null",
            r#"{"observation":123456789}"#,
            r#"{"scores":[2]}"#,
            r#"{"scores":[1,1]}"#,
        ] {
            assert_eq!(parsed(bad), None, "{bad}");
        }
    }
}
