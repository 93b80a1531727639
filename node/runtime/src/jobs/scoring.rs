//! A validator's last job of a round: has the worker score every answer.
//!
//! Answers are read from their bundles one call at a time. If a call fails, each of its answers is
//! retried separately, so that one miner's answer cannot cost the others their scores.

mod stalls;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::{StreamExt as _, stream};
use ganglion_base::units::show_seconds;
use ganglion_services::rounds::{Cause, Round};
use ganglion_subnet::{JobId, Response};
use ganglion_types::{Hotkey, Payload};
use ganglion_worker::internal::{Assessed, Means};
use ganglion_worker::protocol::{PROBES, SAMPLING};
use ganglion_worker::reasons::Reasons;
use ganglion_worker::{Answer, MadeTask, Scored, WorkerError, WorkerHandle};
use tokio::time::{Instant, timeout_at};

pub(super) use self::stalls::Stalls;
use super::reasons::{NO_ANSWER, NO_SUBMITTED_ANSWER};
use super::validating::RoundTasks;
use super::{JobContext, call_concurrency};
use crate::bundles::Bundle;

/// Overhead in bytes that each answer adds to a `score` call.
const FRAME_BYTES: usize = 640;

/// Each miner's scores by task, in millionths.
pub(super) type Scores = Vec<(Hotkey, Vec<Option<i64>>)>;

/// The state of scoring one batch of tasks.
struct Scoring<'a> {
    context: &'a JobContext,
    worker: &'a WorkerHandle,
    made: &'a RoundTasks,
    responses: &'a [Response],
    bundles: BTreeMap<Hotkey, Bundle>,
    /// In round format 1, all answers, indexed by task and then by miner. Empty otherwise.
    fetched: Vec<Vec<Answer>>,
    deadline: Instant,
    tally: Mutex<Tally>,
}

/// The scoring results for one batch. Miners are identified by their index in `responses`.
#[derive(Default)]
pub(super) struct Tally {
    /// Scores in millionths, indexed by miner and then by task.
    pub(super) scores: Vec<Vec<Option<i64>>>,
    /// For each miner, the explanations of its scores that it can request.
    pub(super) reasons: Vec<Reasons>,
    /// For each miner, the means of the custom metrics that the scorer reports.
    pub(super) metrics: Vec<Means>,
    /// Number of answers that got a metric, or a score above 0.
    pub(super) measured: usize,
    /// Miners whose answer crashed or stalled the scorer. Their remaining answers are not scored.
    excluded: BTreeSet<usize>,
    /// Miners that are excluded because an answer stalled the scorer, now or in an earlier round.
    pub(super) stalling: BTreeSet<usize>,
    /// Miners whose answer made a call fail. Their remaining answers are scored in separate calls.
    pub(super) failing: BTreeSet<usize>,
    /// For each task, the number of scoring calls that have not finished.
    open: Vec<usize>,
    /// Miners that lose all their scores of this round.
    disqualified: BTreeSet<usize>,
    /// Why the scorer cannot judge this round.
    void: Option<String>,
    /// The time that was available for scoring.
    time: Duration,
    /// The time limit of one call; see [`Stalls`].
    limit: Option<Duration>,
    has_hit_limit: bool,
    has_found_stall: bool,
    /// When the scorer last returned scores.
    last_reply: Option<Instant>,
}

impl Tally {
    pub(super) fn unfinished(&self) -> impl Iterator<Item = usize> {
        (0..self.open.len()).filter(|task| self.open[*task] > 0)
    }

    pub(super) fn into_scores(mut self, responses: &[Response]) -> Scores {
        self.disqualified.iter().for_each(|miner| self.scores[*miner].fill(Some(0)));
        // An unfinished task counts for no miner, because it is arbitrary whose answers were scored
        // in time.
        let unfinished: Vec<usize> = self.unfinished().collect();
        for row in &mut self.scores {
            unfinished.iter().for_each(|task| row[*task] = None);
        }
        responses.iter().map(|response| response.hotkey).zip(self.scores).collect()
    }
}

#[derive(Debug, thiserror::Error)]
enum ScoreError {
    #[error("{}", .0.detail())]
    Worker(#[from] WorkerError),
    #[error("the answers cannot be read back: {0}")]
    Io(#[from] std::io::Error),
    #[error("the call exceeded its time limit")]
    Stalled,
}

impl ScoreError {
    const fn is_crash(&self) -> bool {
        matches!(self, Self::Worker(WorkerError::WentDown { .. }))
    }

    const fn is_late(&self) -> bool {
        matches!(self, Self::Worker(WorkerError::Timeout { .. } | WorkerError::NotReady { .. }))
    }
}

impl JobContext {
    /// Scores the answers to the validator's own tasks until `deadline`. With cross-marking, the
    /// service factors are returned separately, in millionths. Otherwise the scores are multiplied
    /// by them.
    pub(super) async fn score(
        &self,
        made: JobId,
        responses: &[Response],
        deadline: Instant,
    ) -> (Scores, Vec<(Hotkey, i64)>) {
        let Some(made) = self.tasks_of(made) else { return Default::default() };
        let tasks = made.inputs.index.count();
        let Some(mut tally) = self.tally(&made, (0..tasks).collect(), responses, deadline).await
        else {
            return Default::default();
        };
        let finished = tasks - tally.unfinished().count();
        let time = tally.time;
        let factors = self.service_factors(responses);
        self.report_reasons(&mut tally, responses);
        let mut scores = tally.into_scores(responses);
        let scored =
            (0..tasks).filter(|task| scores.iter().any(|(_, row)| row[*task].is_some())).count();
        // A worker that sets its own weights may leave answers unscored until the ground truth is
        // known.
        let has_pending = self.weigher().is_some() && !responses.is_empty();
        self.report(|round| round.scored(if has_pending { finished } else { scored }));
        if finished < tasks {
            let time = show_seconds(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
            let message = format!(
                "the scorer was too slow: it finished {finished} of {tasks} tasks in {time}. Use a faster scorer, or let it handle more calls concurrently"
            );
            self.problem(Cause::ScorerSlow, message);
        }
        if self.is_marking() {
            let factors =
                factors.into_iter().map(|(miner, factor)| (miner, scaled(1_000_000, factor)));
            return (scores, factors.collect());
        }
        for ((_, factor), (_, row)) in factors.into_iter().zip(&mut scores) {
            row.iter_mut().flatten().for_each(|score| *score = scaled(*score, factor));
        }
        (scores, Vec::new())
    }

    /// Has the worker score the answers to `tasks`. Returns `None` if the worker is down or
    /// declares the round void.
    pub(super) async fn tally(
        &self,
        made: &RoundTasks,
        tasks: Vec<usize>,
        responses: &[Response],
        deadline: Instant,
    ) -> Option<Tally> {
        let worker = &self.workers.running()?.in_epoch(made.epoch.get());
        let count = made.inputs.index.count();
        let started = Instant::now();
        // Fetch the blobs of all tasks. Otherwise a miner could see which tasks are being marked.
        let fetched = match self.task().uses_bundles() || self.is_competition() {
            true => Vec::new(),
            false => self.answers(responses, count, started + (deadline - started) / 2).await,
        };
        let scores = vec![vec![None; count]; responses.len()];
        let time = deadline.saturating_duration_since(Instant::now());
        let bundles = std::mem::take(&mut *made.answers());
        let reasons = vec![Reasons::default(); responses.len()];
        let open = vec![0; count];
        let metrics = vec![Means::default(); responses.len()];
        // A competition limits each submission's time itself.
        let watches_stalls = made.is_own && !self.is_competition();
        let limit = if watches_stalls { self.stalls().limit(time) } else { None };
        let tally = Tally { scores, reasons, metrics, open, time, limit, ..Tally::default() };
        let tally = Mutex::new(tally);
        let scoring =
            Scoring { context: self, worker, made, responses, bundles, fetched, deadline, tally };
        scoring.report_answers();
        scoring.apply_bars();
        let Ok(concurrency) = call_concurrency(worker, deadline).await else {
            self.worker_problem();
            return None;
        };
        // A sampling scorer gets one call at a time. Otherwise a miner could choose the sample by
        // making its other answers slow to read.
        let concurrency = if worker.has_feature(SAMPLING) { 1 } else { concurrency };
        // A timeout needs no handling, because the tally records the unfinished tasks.
        let _ = timeout_at(deadline, scoring.run(tasks, concurrency)).await;
        let tally = scoring.tally.into_inner().unwrap_or_else(PoisonError::into_inner);
        if watches_stalls {
            self.stalls().end_round(&tally, |miner| self.state.uid_of(miner).is_some());
        }
        if let Some(reason) = &tally.void {
            let (cause, what) = match made.is_own {
                true if self.is_competition() => {
                    (Cause::ScorerFailed, "a submission was not scored")
                }
                true => (Cause::ScorerFailed, "the round is void"),
                false => (Cause::NotMarked, "another validator's tasks could not be scored"),
            };
            self.problem(cause, format!("{what}: {reason}"));
            return None;
        }
        Some(tally)
    }

    fn stalls(&self) -> MutexGuard<'_, Stalls> {
        self.stalls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Updates the service factors and returns one per response. The list is empty if the scorer
    /// has no probes and no users' calls are recorded.
    fn service_factors(&self, responses: &[Response]) -> Vec<(Hotkey, f64)> {
        let service = self.workers.service();
        let has_probes = self.workers.running().is_some_and(|worker| worker.has_feature(PROBES));
        if !has_probes && !service.has_calls() {
            return Vec::new();
        }
        let answered = responses
            .iter()
            .filter(|response| response.outputs.iter().any(|output| !output.is_empty()));
        let answered: BTreeSet<_> = answered.map(|response| response.hotkey).collect();
        service.round_scored(|miner| answered.contains(miner));
        let factor = |Response { hotkey, .. }: &Response| {
            let (factor, reason) = service.factor(hotkey);
            self.report(|round| {
                round.miner_service(hotkey, factor);
                if factor < 0.9 {
                    round.miner_problem(hotkey, reason);
                }
            });
            (*hotkey, factor)
        };
        responses.iter().map(factor).collect()
    }
}

#[allow(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    reason = "scores are 0 to 1,000,000"
)]
fn scaled(score: i64, factor: f64) -> i64 {
    (score as f64 * factor).round() as i64
}

impl Scoring<'_> {
    fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies `change` to the round report, unless these are another validator's tasks.
    fn report(&self, change: impl FnOnce(&mut Round)) {
        if self.made.is_own {
            self.context.report(change);
        }
    }

    /// Returns whether, with cross-marking, the miner referenced an answer that could not be
    /// fetched. Such an answer gets no score, or a miner could make two validators disagree by
    /// serving only one of them.
    fn is_withheld(&self, task: usize, miner: usize) -> bool {
        let failed = self.fetched.get(task).is_some_and(|row| row[miner].error.is_some());
        let offered =
            self.responses[miner].outputs.get(task).is_some_and(|output| !output.is_empty());
        failed && offered && self.context.is_marking()
    }

    fn report_answers(&self) {
        for (miner, response) in self.responses.iter().enumerate() {
            let offered = response.outputs.iter().filter(|output| !output.is_empty()).count();
            let errors =
                self.fetched.iter().zip(&response.outputs).filter(|(_, output)| !output.is_empty());
            let errors: Vec<&String> =
                errors.filter_map(|(row, _)| row[miner].error.as_ref()).collect();
            self.report(|round| {
                round.miner_answered(&response.hotkey, offered - errors.len());
                if let Some(error) = errors.first() {
                    round.miner_problem(&response.hotkey, (*error).clone());
                } else if offered < response.outputs.len() {
                    let message =
                        "it left tasks unanswered; run `ganglion rounds` on that miner to see why";
                    round.miner_problem(&response.hotkey, message.into());
                }
            });
        }
    }

    async fn run(&self, mut tasks: Vec<usize>, concurrency: usize) {
        if self.worker.has_feature(SAMPLING) {
            // Shuffle with OS randomness: a miner that knew the order would know which answers are
            // verified.
            fastrand::Rng::with_seed(getrandom::u64().unwrap_or_else(|_| fastrand::u64(..)))
                .shuffle(&mut tasks);
        }
        let calls: Vec<_> = tasks.into_iter().flat_map(|task| self.calls(task)).collect();
        // Count all calls first, so that a task whose calls never start is unfinished too.
        for (task, _) in &calls {
            self.tally().open[*task] += 1;
        }
        let call = |(task, miners)| async move {
            if self.score_some(task, miners).await {
                self.tally().open[task] -= 1;
            }
        };
        stream::iter(calls).for_each_concurrent(concurrency, call).await;
    }

    fn answer_bytes(&self, task: usize, miner: usize) -> usize {
        FRAME_BYTES
            + match self.responses[miner].outputs.get(task) {
                Some(Payload::Inline(bytes)) => bytes.len(),
                Some(Payload::Blob { size, .. }) => usize::try_from(*size).unwrap_or(0),
                Some(Payload::Bundle { .. }) | None => 0,
            }
    }

    fn task_bytes(&self, task: usize) -> usize {
        self.made.inputs.len(task) + self.made.secrets.len(task)
    }

    /// Splits the answers to a task into calls that each fit the worker protocol's line limit.
    fn calls(&self, task: usize) -> Vec<(usize, Vec<usize>)> {
        let capacity = self.worker.payloads().line().saturating_sub(4_096 + self.task_bytes(task));
        let mut calls = Vec::<(usize, Vec<usize>)>::new();
        let mut used = 0;
        for miner in 0..self.responses.len() {
            let bytes = self.answer_bytes(task, miner);
            used += bytes;
            match calls.last_mut() {
                Some((_, miners)) if used <= capacity => miners.push(miner),
                _ => {
                    calls.push((task, vec![miner]));
                    used = bytes;
                }
            }
        }
        calls
    }

    /// Scores the answers of `miners` to a task, retrying each separately if the joint call fails.
    /// Returns `false` if time ran out.
    async fn score_some(&self, task: usize, miners: Vec<usize>) -> bool {
        let is_failing = |miner: &usize| self.tally().failing.contains(miner);
        let (mut singly, together): (Vec<_>, Vec<_>) = miners.into_iter().partition(is_failing);
        let result = self.shared_call(task, &together).await;
        let mut crash = None;
        match result {
            Ok(()) => {}
            Err(error) if error.is_late() => return false,
            Err(error) => {
                crash = Some(error).filter(ScoreError::is_crash);
                singly.extend(together);
            }
        }
        if let Some(error) = &crash {
            let message = format!("the scorer failed: {error}. See the node's log");
            self.context.problem(Cause::ScorerFailed, message);
        }
        for miner in singly {
            if !self.score_singly(task, miner, crash.is_some()).await {
                return false;
            }
        }
        true
    }

    /// Scores one answer in its own call, and returns `false` if time ran out. After a scorer
    /// crash, the call runs with no other call in flight.
    async fn score_singly(&self, task: usize, miner: usize, after_crash: bool) -> bool {
        let mut result = None;
        if !after_crash {
            let shared = self.shared_call(task, &[miner]).await;
            result =
                Some(shared).filter(|result| !result.as_ref().is_err_and(ScoreError::is_crash));
        }
        let result = match result {
            Some(result) => result,
            None => {
                // A crash fails every call in flight, so only a lone call identifies its cause.
                let result = self.exclusive_call(task, &[miner]).await;
                if result.as_ref().is_err_and(ScoreError::is_crash) {
                    self.tally().excluded.insert(miner);
                }
                result
            }
        };
        let Err(error) = result else { return true };
        if error.is_late() {
            return false;
        }
        self.tally().failing.insert(miner);
        let Response { hotkey, uid, .. } = &self.responses[miner];
        self.report(|round| {
            round.miner_problem(hotkey, format!("the scorer failed on its answer: {error}"));
            let message = format!(
                "the scorer failed on the answer of uid {uid}: {error}. See the node's log"
            );
            round.problem(Cause::ScorerFailed, message);
        });
        true
    }

    /// Makes one `score` call, and returns its results and its duration.
    async fn assess(
        &self,
        task: usize,
        miners: &[usize],
        limit: Option<Duration>,
    ) -> Result<(Assessed, Duration), ScoreError> {
        let bytes: usize = miners.iter().map(|miner| self.answer_bytes(task, *miner)).sum();
        let _reserved = self.context.reserve(bytes + self.task_bytes(task)).await;
        let mut answers = Vec::with_capacity(miners.len());
        for miner in miners {
            answers.push((
                self.responses[*miner].hotkey.to_string(),
                self.answer(task, *miner).await?,
            ));
        }
        let input = self.made.inputs.read(task).await?;
        let secret = self.made.secrets.read(task).await?;
        let deadline = self.call_deadline(limit).await?;
        let started = Instant::now();
        match self.worker.assess(MadeTask { input, secret }, answers, deadline).await {
            // The call's own limit expired before the round's deadline, which suggests a stall.
            Err(WorkerError::Timeout { .. }) if deadline < self.deadline => {
                self.tally().has_hit_limit = true;
                Err(ScoreError::Stalled)
            }
            result => Ok((result?, started.elapsed())),
        }
    }

    /// Makes one `score` call and records its results. Miners that have been excluded meanwhile are
    /// left out.
    async fn call(
        &self,
        task: usize,
        miners: &[usize],
        limit: Option<Duration>,
    ) -> Result<(), ScoreError> {
        let included = |miner: &usize| !self.tally().excluded.contains(miner);
        let miners: Vec<usize> = miners.iter().copied().filter(included).collect();
        if miners.is_empty() {
            return Ok(());
        }
        let (assessed, _) = self.assess(task, &miners, limit).await?;
        let (Scored { scores, findings }, reasons, metrics) = assessed;
        let tally = &mut *self.tally();
        tally.last_reply = Some(Instant::now());
        tally.void = tally.void.take().or(findings.void);
        for ((miner, sample), score) in miners.iter().zip(metrics).zip(&scores) {
            tally.metrics[*miner].add(&sample);
            tally.measured += usize::from(!sample.is_empty() || *score > Some(0));
        }
        for ((miner, score), mut reason) in miners.into_iter().zip(scores).zip(reasons) {
            tally.scores[miner][task] = if self.is_withheld(task, miner) { None } else { score };
            let Response { hotkey, uid, outputs, .. } = &self.responses[miner];
            for rejection in findings.rejected.iter().filter(|rejection| rejection.uid == uid.get())
            {
                let explanation = reason.take().unwrap_or_else(|| rejection.reason.clone());
                if rejection.disqualify && tally.disqualified.insert(miner) {
                    let explanation = format!("disqualified for the round: {explanation}");
                    tally.reasons[miner].add_important(&explanation, outputs.len());
                } else {
                    tally.reasons[miner].add(&explanation);
                }
                self.report(|round| round.miner_rejected(hotkey, rejection.reason.clone()));
            }
            if outputs.get(task).is_none_or(Payload::is_empty) {
                let text =
                    if self.context.is_competition() { NO_SUBMITTED_ANSWER } else { NO_ANSWER };
                tally.reasons[miner].add_important(text, 1);
            } else if let Some(reason) = reason {
                tally.reasons[miner].add(&reason);
            }
        }
        Ok(())
    }

    async fn answer(&self, task: usize, miner: usize) -> std::io::Result<Answer> {
        if let Some(answers) = self.fetched.get(task) {
            return Ok(answers[miner].clone());
        }
        let response = &self.responses[miner];
        let bytes = match (self.bundles.get(&response.hotkey), response.outputs.get(task)) {
            (Some(bundle), _) => bundle.read(task).await?,
            (None, Some(Payload::Inline(bytes))) => bytes.clone(),
            (None, _) => Vec::new(),
        };
        let error = bytes.is_empty().then(|| "no answer".into());
        let output = error.is_none().then_some(bytes);
        Ok(Answer { uid: response.uid.get(), output, latency_ms: response.latency_ms, error })
    }
}
