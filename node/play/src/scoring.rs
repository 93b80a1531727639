//! Has the validator's worker score one batch of a local run, by the rules of a real round.

use std::ops::ControlFlow;
use std::time::Duration;

use futures::StreamExt as _;
use ganglion_subnet::Response;
use ganglion_subnet::queue::BatchResult;
use ganglion_subnet::scoring::{EqualAnswers, MeanScore, Reply, RoundResult, Tally};
use ganglion_types::{Digest, Hotkey, Payload, Uid};
use ganglion_worker::{Answer, Assessed, MadeTask, WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::answer_log::Line;
use super::plan::Plan;
use super::reasons::reason_of;
use super::report::{Outcome, ms};
use super::sample::Sample;
use super::starting::{explain, miner_hotkey};
use crate::replies::{disqualification_text, is_forking, record_call};

/// What a miner did with one task.
#[derive(Clone, Debug)]
pub(super) enum Attempt {
    Answered { output: Vec<u8>, latency: Duration },
    Failed,
    Late,
}

impl Attempt {
    pub(super) fn output(&self) -> Option<&[u8]> {
        match self {
            Self::Answered { output, .. } => Some(output),
            Self::Failed | Self::Late => None,
        }
    }

    /// The answer as the scorer gets it from the miner at `uid`.
    pub(super) fn answer(&self, uid: u16) -> Answer {
        let Self::Answered { output, latency } = self else {
            return Answer { uid, output: None, latency_ms: 0, error: Some("no answer".into()) };
        };
        let latency_ms = u64::try_from(latency.as_millis()).unwrap_or(u64::MAX);
        Answer { uid, output: Some(output.clone()), latency_ms, error: None }
    }
}

/// Describes the attempts of the miner at `uid` to a tally, which needs only their digests.
pub(super) fn response(uid: u16, attempts: &[Attempt]) -> Response {
    let payload = |output: &[u8]| Payload::Blob {
        digest: Digest::new(*blake3::hash(output).as_bytes()),
        size: output.len() as u64,
    };
    let outputs = attempts.iter().map(|attempt| attempt.output().map_or(Payload::EMPTY, payload));
    let hotkey = Hotkey::new(*blake3::hash(&uid.to_be_bytes()).as_bytes());
    Response { hotkey, uid: Uid::new(uid), outputs: outputs.collect(), latency_ms: 0 }
}

/// One validator's tasks, and what the miners did with them.
pub(super) struct Batch<'a> {
    pub(super) plan: &'a Plan,
    pub(super) validator: WorkerHandle,
    pub(super) tasks: &'a [MadeTask],
    /// Indexed by miner and then by task. A miner's position is its uid.
    pub(super) attempts: Vec<&'a [Attempt]>,
    pub(super) names: Vec<&'a str>,
}

/// One `score` call, or what a fork made of one answer.
pub(super) struct Call {
    pub(super) task: usize,
    pub(super) miners: Vec<usize>,
    pub(super) result: Result<Assessed, WorkerError>,
}

impl Batch<'_> {
    /// Scores the batch, and adds each miner's figures to its outcome. Returns each miner's mean,
    /// if the batch counts for it. Breaks if the scorer crashed.
    pub(super) async fn score(
        &self,
        outcomes: &mut [Outcome],
    ) -> ControlFlow<(), Vec<Option<MeanScore>>> {
        let responses: Vec<_> =
            (0..).zip(&self.attempts).map(|(uid, it)| response(uid, it)).collect();
        let mut tally = Tally::new(self.plan.scoring_rules(), &responses, self.tasks.len());
        let mut counted = BatchResult::for_all(responses.len());

        self.log_gaps(outcomes[0].rounds);

        let began = Instant::now();
        let time = self.plan.patience.max(Duration::from_millis(self.plan.times.scoring_ms));
        let concurrency = usize::try_from(outcomes[0].validator.info.max_concurrency).unwrap_or(1);
        let mut times = vec![Duration::ZERO; responses.len()];
        let mut lanes = 1;
        let is_forking = is_forking(&self.validator, &self.plan.rules);
        let mut calls = if is_forking {
            lanes = u32::try_from(concurrency / self.tasks.len().max(1)).unwrap_or(1).max(1);
            let calls = self.score_in_forks(concurrency, time, &mut times, outcomes).await?;
            futures::stream::iter(calls).left_stream()
        } else {
            let tasks = (0..self.tasks.len()).map(|task| self.score_task(task, began + time));
            let tasks = futures::stream::iter(Vec::from_iter(tasks));
            tasks
                .buffer_unordered(concurrency.max(1))
                .flat_map(futures::stream::iter)
                .right_stream()
        };

        while let Some(call) = calls.next().await {
            let Call { task, miners, result } = &call;
            self.show_call(&call, outcomes);
            match result {
                Ok(assessed) => {
                    for miner in record_call(&mut tally, *task, miners, &responses, assessed) {
                        self.show_disqualification(miner, &call, &mut outcomes[miner]);
                    }
                    // A turn is timed as a whole, with its fork.
                    if !is_forking {
                        let took = miners.iter().zip(&assessed.0.times);
                        took.for_each(|(miner, time)| times[*miner] += *time);
                    }
                }
                Err(WorkerError::WentDown { .. }) => return ControlFlow::Break(()),
                Err(WorkerError::Timeout { .. }) => drop(counted.unfinished.insert(*task)),
                Err(_) => miners.iter().for_each(|it| tally.record(*it, *task, Reply::Failed)),
            }
        }

        note_times(outcomes, &times, began.elapsed(), lanes);
        for outcome in &mut *outcomes {
            if let Some(reason) = tally.void_reason() {
                outcome.lose_round(format!("the round is void: {reason}"), self.tasks.len());
            }
        }
        let has_weigh = outcomes[0].weighing.is_some();
        ControlFlow::Continue(self.means(tally.result(&counted), &responses, has_weigh))
    }

    /// As in a real round, one call has all answers to a task. If the scorer returns an error, each
    /// answer is repeated alone, so that one bad answer does not cost the others their scores.
    async fn score_task(&self, task: usize, deadline: Instant) -> Vec<Call> {
        let miners = 0..self.attempts.len();
        let together = self.call(task, miners.clone().collect(), deadline).await;
        let is_refused = matches!(
            together.result,
            Err(WorkerError::Refused { .. } | WorkerError::Malformed { .. })
        );
        if !is_refused || miners.len() == 1 {
            return vec![together];
        }

        let mut alone = Vec::new();
        for miner in miners {
            alone.push(self.call(task, vec![miner], deadline).await);
        }
        // The author must also hear of an error that no single answer explains.
        let is_explained = alone.iter().any(|call| {
            call.result.is_err() && self.attempts[call.miners[0]][task].output().is_some()
        });
        if is_explained { alone } else { vec![together] }
    }

    pub(super) async fn call(&self, task: usize, miners: Vec<usize>, deadline: Instant) -> Call {
        let answer = |miner: usize, attempt: &Attempt| {
            let uid = u16::try_from(miner).unwrap_or(u16::MAX);
            (miner_hotkey(uid), attempt.answer(uid))
        };
        let mut answers: Vec<_> =
            miners.iter().map(|miner| answer(*miner, &self.attempts[*miner][task])).collect();
        // Real rounds have miners without an answer, and a scorer must survive them.
        answers.push(answer(self.attempts.len(), &Attempt::Failed));

        let made = &self.tasks[task];
        let result = self.plan.repeat_check.assess(&self.validator, made, answers, deadline).await;
        Call { task, miners, result }
    }

    /// Adds what a call shows of each answer to its miner's outcome: errors, reasons and metrics.
    fn show_call(&self, call: &Call, outcomes: &mut [Outcome]) {
        let task = call.task;
        for (position, &miner) in call.miners.iter().enumerate() {
            let Attempt::Answered { output, .. } = &self.attempts[miner][task] else { continue };
            let outcome = &mut outcomes[miner];
            let (score, reason) = match &call.result {
                Ok((scored, reasons, metrics)) => {
                    metrics.get(position).inspect(|sample| outcome.metrics.add(sample));
                    let score = scored.scores.get(position).copied().flatten();
                    (score, reason_of(scored, reasons, position, miner))
                }
                Err(error) => (None, Some(explain(error))),
            };

            let took =
                call.result.as_ref().ok().and_then(|(it, ..)| it.times.get(position).copied());
            self.log((outcome.rounds, miner, task), score, reason.as_deref(), took);
            outcome.add_score(score, reason.as_deref(), call.result.is_ok());
            if outcome.weighing.is_none() || score.is_some() || call.result.is_err() {
                let task = &self.tasks[task];
                Sample::keep_worst(&mut outcome.sample, task, Some(output), score, reason);
            }
        }
    }

    fn log(
        &self,
        (round, miner, task): (u32, usize, usize),
        score: Option<i64>,
        reason: Option<&str>,
        took: Option<Duration>,
    ) {
        let Some(log) = &self.plan.log else { return };
        let attempt = &self.attempts[miner][task];
        let latency =
            if let Attempt::Answered { latency, .. } = attempt { Some(*latency) } else { None };
        let json = |bytes| serde_json::from_slice(bytes).ok();
        log.add(&Line {
            track: self.plan.track.as_deref(),
            round,
            miner: self.names[miner],
            input: json(&self.tasks[task].input),
            secret: json(&self.tasks[task].secret),
            answer: attempt.output().and_then(json),
            score: score.map(|score| score as f64 / 1e6),
            reason,
            answer_ms: latency.map(ms),
            scoring_ms: took.filter(|took| !took.is_zero()).map(ms),
        });
    }

    fn log_gaps(&self, round: u32) {
        for (miner, attempts) in self.attempts.iter().enumerate() {
            for (task, _) in attempts.iter().enumerate().filter(|(_, it)| it.output().is_none()) {
                self.log((round, miner, task), None, Some("no answer"), None);
            }
        }
    }

    fn show_disqualification(&self, miner: usize, call: &Call, outcome: &mut Outcome) {
        let Ok((scored, reasons, _)) = &call.result else { return };
        let position = call.miners.iter().position(|other| *other == miner).unwrap_or(0);
        let reason = reason_of(scored, reasons, position, miner).unwrap_or_default();
        outcome.lose_round(disqualification_text(&reason), self.tasks.len());
    }

    fn means(
        &self,
        mut result: RoundResult,
        responses: &[Response],
        has_weigh: bool,
    ) -> Vec<Option<MeanScore>> {
        // Without the subnet's own schedule, lateness says nothing about a miner.
        if !self.plan.enforced {
            for (response, attempts) in responses.iter().zip(&self.attempts) {
                let late =
                    attempts.iter().enumerate().filter(|(_, it)| matches!(it, Attempt::Late));
                late.for_each(|(task, _)| result.leave_unmeasured(&response.hotkey, task));
            }
        }

        let miners: Vec<Hotkey> = responses.iter().map(|response| response.hotkey).collect();
        let equal = EqualAnswers::of(self.plan.scoring_rules(), responses);
        let means = if has_weigh {
            result.means_for_weigh(responses, &equal)
        } else {
            result.means(&miners, responses, &equal).unwrap_or_default()
        };
        let mean_of = |miner: &Hotkey| means.iter().find(|mean| mean.miner == *miner).copied();
        miners.iter().map(mean_of).collect()
    }
}

/// Records the scorer's `times` for each miner, in a batch that took `all`. A miner that takes most of
/// that is the only one to answer for it. A node would run `lanes` times as many turns at once.
fn note_times(outcomes: &mut [Outcome], times: &[Duration], all: Duration, lanes: u32) {
    let total: Duration = times.iter().sum();
    let dearest = times.iter().position(|time| *time > total * 2 / 3);
    let at_once = u32::try_from(times.len()).map_or(lanes, |miners| lanes.min(miners.max(1)));
    for (miner, (outcome, time)) in outcomes.iter_mut().zip(times).enumerate() {
        let rival = dearest.filter(|dearest| *dearest != miner).map(|dearest| times[dearest]);
        let own_part = rival.map_or(1.0, |rival| 1.0 - rival.div_duration_f64(total));
        outcome.scoring = outcome.scoring.max(all.mul_f64(own_part) / at_once);
        outcome.scorer_time = outcome.scorer_time.max(*time);
        let turn = (!time.is_zero()).then(|| all.mul_f64(time.div_duration_f64(total)) / lanes);
        outcome.turn = outcome.turn.into_iter().chain(turn).min();
    }
}

/// Returns the mean of several batches' means, from 0 to 1, or `None` if there are none. A
/// validator's moving average settles there.
pub(super) fn overall_mean(means: &[MeanScore]) -> Option<f64> {
    let tasks: u32 = means.iter().map(|mean| mean.tasks).sum();
    let points: i64 = means.iter().map(|mean| mean.score * i64::from(mean.tasks)).sum();
    (tasks > 0).then(|| points as f64 / 1e6 / f64::from(tasks))
}
