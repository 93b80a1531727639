//! The `score` call, with which a validator's worker scores the answers to a task.

use std::time::Duration;

use serde::Deserialize;
use tokio::time::Instant;

use crate::error::WorkerError;
use crate::handle::{MadeTask, WorkerHandle, time_left};
use crate::lines::printable;
use crate::measures::AnswerMetrics;
use crate::protocol::{Findings, PROBES, Request, SAMPLING, Score, ScoreReply};
use crate::queue::Class;
use crate::values::{ERROR_CHARS_MAX, line_bytes, millionths, payload, read, response};
use crate::{INPUT_LABEL, measures, reasons};

/// A score of 1 in fixed point; scores are integer millionths.
pub const SCORE_ONE: i64 = 1_000_000;

/// One miner's answer to a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The miner's uid.
    pub uid: u16,
    /// The unvalidated JSON output; `None` if none arrived.
    pub output: Option<Vec<u8>>,
    /// Time from request to answer.
    pub latency_ms: u64,
    /// Why no output arrived.
    pub error: Option<String>,
}

/// The outcome of scoring one task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scored {
    /// One score per answer, in millionths from 0 to [`SCORE_ONE`]; `None` if the scorer gave no
    /// valid score.
    pub scores: Vec<Option<i64>>,
    /// The scorer's findings, with control characters removed from their texts.
    pub findings: Findings,
    /// The scorer's time for each answer, or zero if it does not say.
    pub times: Vec<Duration>,
}

/// The optional field of a reply to `score` that `timed` asks for.
#[derive(Default, Deserialize)]
struct Timed {
    seconds: Vec<f64>,
}

impl WorkerHandle {
    /// Scores the answers to one task. Returns millionths from 0 to [`SCORE_ONE`]
    /// in the order of `answers`, with `None` where the scorer gives no valid score.
    ///
    /// An output that is not JSON or too long reaches the scorer as a missing output, so that no
    /// miner can make the call fail for the others. Answers that do not fit one line are split
    /// across calls.
    pub async fn score(
        &self,
        input: Vec<u8>,
        secret: Vec<u8>,
        answers: Vec<Answer>,
    ) -> Result<Vec<Option<i64>>, WorkerError> {
        let answers = answers.into_iter().map(|answer| (None, answer)).collect();
        Ok(self.score_as(None, MadeTask { input, secret }, answers).await?.0.scores)
    }

    /// Scores the answers to one task of a round by `deadline`; each answer comes with its miner's
    /// hotkey. Returns the scores, and each answer's reason and metrics.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`.
    pub async fn assess(
        &self,
        task: MadeTask,
        answers: Vec<(String, Answer)>,
        deadline: Instant,
    ) -> Result<Assessed, WorkerError> {
        let answers = answers.into_iter().map(|(hotkey, answer)| (Some(hotkey), answer)).collect();
        self.score_as(Some(deadline), task, answers).await
    }

    async fn score_as(
        &self,
        deadline: Option<Instant>,
        task: MadeTask,
        answers: Vec<(Option<String>, Answer)>,
    ) -> Result<Assessed, WorkerError> {
        let limits = self.payloads();
        let input = payload(INPUT_LABEL, task.input, limits.input)?;
        let secret = payload("the secret", task.secret, limits.secret())?;
        // Reserve 4 KiB for the JSON-RPC envelope; the remainder always fits at least one answer.
        let capacity = limits.line() - 4_096 - input.get().len() - secret.get().len();
        let (mut all, mut all_reasons, mut all_metrics) = Assessed::default();
        let answers = answers.into_iter();
        let mut answers =
            answers.map(|(key, answer)| response(key, answer, limits.output)).peekable();
        while answers.peek().is_some() {
            let mut responses = Vec::new();
            let mut used = 0;
            while let Some(next) = answers.next_if(|next| used + line_bytes(next) <= capacity) {
                used += line_bytes(&next);
                responses.push(next);
            }
            let input = input.clone();
            let secret = secret.clone();
            let errors: Vec<_> = responses.iter().map(|response| response.error.clone()).collect();
            let call = Score { task: String::new(), input, secret, responses };
            let (Scored { scores, findings, times }, reasons, metrics) =
                self.score_once(call, deadline).await?;
            all_metrics.extend(metrics);
            all_reasons.extend(errors.into_iter().zip(reasons).map(|(error, why)| error.or(why)));
            all.scores.extend(scores);
            all.times.extend(times);
            all.findings.rejected.extend(findings.rejected);
            all.findings.void = all.findings.void.or(findings.void);
        }
        Ok((all, all_reasons, all_metrics))
    }

    async fn score_once(
        &self,
        call: Score,
        deadline: Option<Instant>,
    ) -> Result<Assessed, WorkerError> {
        let expected = call.responses.len();
        let (limit, class) = deadline.map_or((self.limits().score, Class::Internal), |deadline| {
            (time_left(deadline), Class::Round)
        });
        let result = self.call(Request::Score(call), limit, class, None).await?;
        self.read_scores(&result, expected)
    }

    /// Reads the result of `score` for `expected` responses.
    pub(crate) fn read_scores(
        &self,
        result: &str,
        expected: usize,
    ) -> Result<Assessed, WorkerError> {
        let reply: ScoreReply = read("score", result)?;
        if reply.scores.len() != expected {
            let what = format!("{} scores for {expected} responses", reply.scores.len());
            return Err(WorkerError::Malformed { method: "score", what });
        }
        if let Some(notes) = reply.notes {
            let notes = printable(notes.as_bytes(), ERROR_CHARS_MAX);
            let worker = self.link().spec.label();
            tracing::debug!(target: "ganglion::worker::handle", worker, notes, "scored");
        }

        // Scorers without these features may use the same field names for something else.
        let has_findings = self.has_feature(SAMPLING) || self.has_feature(PROBES);
        let mut findings: Findings =
            if has_findings { read("score", result)? } else { Findings::default() };
        let reasons = findings.rejected.iter_mut().map(|rejection| &mut rejection.reason);
        for text in reasons.chain(&mut findings.void) {
            *text = printable(text.as_bytes(), ERROR_CHARS_MAX);
        }

        let scores: Vec<_> = reply.scores.iter().map(|score| millionths(score.get())).collect();
        let metrics = measures::of_reply(result, &scores, self.has_feature(SAMPLING));
        let mut reasons = reasons::of_reply(result, expected);
        self.withhold(reasons.iter_mut().flatten());
        self.withhold(findings.rejected.iter_mut().map(|rejection| &mut rejection.reason));

        let Timed { mut seconds } = read("score", result).unwrap_or_default();
        seconds.resize(expected, 0.0);
        // The cap keeps sums of times from overflowing.
        let time = |seconds: f64| Duration::from_secs_f64(seconds.clamp(0.0, 1e6));
        let times = seconds.into_iter().map(time).collect();
        Ok((Scored { scores, findings, times }, reasons, metrics))
    }
}

/// The scores of some answers, with each answer's reason and metrics.
pub type Assessed = (Scored, Vec<Option<String>>, Vec<AnswerMetrics>);
