//! One batch of answers while it is scored: reads them for each call, and records the replies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_play::{disqualification_text, is_forking, record_call};
use ganglion_subnet::Response;
use ganglion_subnet::queue::{Batch, BatchResult, Entrant, FRAME_BYTES, Isolation, Status};
use ganglion_subnet::scoring::{Reply, RoundResult, ScoringRules, Tally};
use ganglion_types::{Hotkey, Payload};
use ganglion_worker::protocol::SAMPLING;
use ganglion_worker::reasons::Reasons;
use ganglion_worker::{Answer, Assessed, MadeTask, Means, Scored, WorkerError, WorkerHandle};
use tokio::time::Instant;

use crate::rounds::bundles::Bundle;
use crate::rounds::jobs::JobContext;
use crate::rounds::jobs::reasons::NO_SUBMITTED_ANSWER;
use crate::rounds::jobs::validating::RoundTasks;
use crate::rounds::report::{Cause, Measured, Round};

/// The bytes of a call that are neither its task nor its answers.
const CALL_OVERHEAD_BYTES: usize = 4_096;

/// A batch whose answers can be sent to the scorer.
pub(super) struct OpenBatch {
    pub(super) context: JobContext,
    pub(super) worker: WorkerHandle,
    /// `false` for another validator's tasks, which are being marked.
    pub(super) is_own: bool,
    pub(super) inputs: Arc<Bundle>,
    pub(super) secrets: Arc<Bundle>,
    /// The tasks to score, in order.
    pub(super) tasks: Vec<usize>,
    pub(super) responses: Vec<Response>,
    pub(super) bundles: BTreeMap<Hotkey, Bundle>,
    /// In round format 1, all answers, indexed by task and then by miner. Empty otherwise.
    fetched: Vec<Vec<Answer>>,
    pub(super) deadline: Instant,
    scored: Mutex<ScoredBatch>,
}

/// What the scorer made of one batch. Miners are identified by their position in its responses.
#[derive(Default)]
pub(in crate::rounds::jobs) struct ScoredBatch {
    pub(in crate::rounds::jobs) tally: Tally,
    /// The tasks and miners whose scores count.
    pub(in crate::rounds::jobs) counted: BatchResult,
    /// For each miner, the explanations of its scores that it can request.
    pub(in crate::rounds::jobs) reasons: Vec<Reasons>,
    /// For each miner, the means of the custom metrics that the scorer reports.
    pub(in crate::rounds::jobs) metrics: Vec<Means>,
    /// Number of answers that got a metric, or a score above 0.
    pub(in crate::rounds::jobs) measured: usize,
    /// For each miner, the time that the scorer says it took.
    times: Vec<Duration>,
    /// Miners whose fork crashed.
    pub(in crate::rounds::jobs) crashed: BTreeSet<usize>,
    /// The first exception in a fork.
    pub(super) raised: Option<String>,
    /// Miners with a failed task that has no metrics.
    gaps: BTreeSet<usize>,
    /// Whether the round report already names a crash or damage as the reason for unfinished tasks.
    pub(super) is_failure_reported: bool,
    /// The time that was available for scoring.
    pub(super) time: Duration,
}

impl ScoredBatch {
    pub(in crate::rounds::jobs) fn result(&self) -> RoundResult {
        self.tally.result(&self.counted)
    }

    pub(super) fn has_scorer_failed(&self) -> bool {
        self.tally.has_scorer_failed(&self.counted)
    }

    /// Whether the scorer returned errors for most answers. Some may avoid a damaged part of it.
    pub(in crate::rounds::jobs) fn has_mostly_errors(&self) -> bool {
        self.tally.errors() > self.tally.handled()
    }

    /// Whether some miners answered, and all of them are suspended or waiting for their turn.
    pub(super) fn has_only_excluded(&self, responses: &[Response]) -> bool {
        let miners = responses.iter().zip(&self.counted.miners);
        let mut answered =
            miners.filter(|(miner, _)| !miner.outputs.iter().all(Payload::is_empty)).peekable();
        answered.peek().is_some()
            && answered.all(|(_, status)| matches!(status, Status::Barred(_) | Status::Waiting))
    }

    /// Returns the scorer's time for a miner, if it had a turn or the scorer reports times.
    pub(super) fn time_of(&self, miner: usize) -> Option<Duration> {
        let time = Duration::from_millis(self.counted.times_ms[miner]).max(self.times[miner]);
        (!time.is_zero()).then_some(time)
    }

    /// Removes each miner's metrics, and returns them with whether they cover all its tasks.
    pub(super) fn take_metrics(&mut self) -> Vec<Measured> {
        let all = std::mem::take(&mut self.metrics).into_iter().enumerate();
        let measured = all.map(|(miner, means)| {
            let has_failed = self.gaps.contains(&miner)
                || self.tally.has_error(miner)
                || self.tally.has_unseen_gap(miner);
            let is_complete = !has_failed && self.counted.miners[miner] == Status::Scored;
            Measured { metrics: means.get(), is_complete, ..Measured::default() }
        });
        measured.collect()
    }
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ScoreError {
    #[error("{}", .0.detail())]
    Worker(#[from] WorkerError),
    #[error("the answers cannot be read back: {0}")]
    Io(#[from] std::io::Error),
    /// A fork ended early, for this reason.
    #[error("{0}")]
    Fork(String),
}

impl ScoreError {
    pub(super) const fn is_crash(&self) -> bool {
        matches!(self, Self::Worker(WorkerError::WentDown { .. }))
    }

    pub(super) const fn is_late(&self) -> bool {
        matches!(self, Self::Worker(WorkerError::Timeout { .. } | WorkerError::NotReady { .. }))
    }
}

impl OpenBatch {
    /// Collects the `responses` to the tasks `made`, of which `tasks` are to be scored by
    /// `deadline`. Returns `None` if their track has no scorer.
    pub(super) async fn new(
        context: &JobContext,
        made: &RoundTasks,
        mut tasks: Vec<usize>,
        responses: &[Response],
        deadline: Instant,
    ) -> Option<Self> {
        let worker = context.scorer_of(made.track)?.in_epoch(made.epoch.get());
        let count = made.inputs.index.count();
        let started = Instant::now();

        // Fetch the blobs of all tasks. Otherwise a miner could see which tasks are being marked.
        let fetched = if context.task().uses_bundles() || context.is_competition() {
            Vec::new()
        } else {
            context.answers(responses, count, started + (deadline - started) / 2).await
        };
        let mut tally = Tally::new(ScoringRules::of(&context.state), responses, count);
        for (task, answers) in fetched.iter().enumerate() {
            for (miner, _) in answers.iter().enumerate().filter(|(_, it)| it.error.is_some()) {
                tally.note_not_fetched(miner, task);
            }
        }

        if worker.has_feature(SAMPLING) {
            // Shuffle with OS randomness: a miner that knew the order would know which answers are
            // verified.
            fastrand::Rng::with_seed(getrandom::u64().unwrap_or_else(|_| fastrand::u64(..)))
                .shuffle(&mut tasks);
        }

        let scored = ScoredBatch {
            tally,
            reasons: vec![Reasons::default(); responses.len()],
            metrics: vec![Means::default(); responses.len()],
            times: vec![Duration::ZERO; responses.len()],
            time: deadline.saturating_duration_since(Instant::now()),
            ..ScoredBatch::default()
        };
        let batch = Self {
            context: context.clone(),
            worker,
            is_own: made.is_own,
            inputs: Arc::clone(&made.inputs),
            secrets: Arc::clone(&made.secrets),
            tasks,
            responses: responses.to_vec(),
            bundles: std::mem::take(&mut *made.answers()),
            fetched,
            deadline,
            scored: Mutex::new(scored),
        };
        batch.report_answers();
        Some(batch)
    }

    /// Describes the batch to the queue, by whose clock it is due at `deadline`.
    pub(super) fn described(&self, deadline: u64) -> Batch {
        let state = &self.context.state;
        let miners = self.responses.iter().enumerate().map(|(miner, response)| {
            let member = state.participant(response.uid);
            let tasks = 0..self.inputs.index.count();
            Entrant {
                uid: response.uid.get(),
                registered_at: member.map_or(0, |member| member.registered_at.get()),
                pay: member.map_or(0, |member| member.emission.get()),
                sizes: tasks.map(|task| self.answer_bytes(task, miner)).collect(),
            }
        });

        let isolation = if self.context.weigher().is_some() {
            Isolation::Weighing
        } else if is_forking(&self.worker, state.hyperparameters()) {
            Isolation::Forking
        } else {
            Isolation::Shared
        };
        let call_bytes = if isolation == Isolation::Forking {
            ganglion_worker::FORK_BYTES
        } else {
            let task_bytes =
                self.tasks.iter().map(|task| self.task_bytes(*task)).max().unwrap_or(0);
            self.worker.payloads().line().saturating_sub(CALL_OVERHEAD_BYTES + task_bytes)
        };
        // A validator that is alone has nobody's tasks to mark.
        let is_alone = state.committee().len() < 2;
        let marking = if is_alone { None } else { state.hyperparameters().active_marking() };
        Batch {
            is_own: self.is_own,
            isolation,
            deadline,
            tasks: self.tasks.clone(),
            marks: marking.map_or(0, |it| it.marks as usize),
            call_bytes,
            miners: miners.collect(),
        }
    }

    pub(super) fn scored(&self) -> MutexGuard<'_, ScoredBatch> {
        lock(&self.scored)
    }

    /// Applies `change` to the round report, unless these are another validator's tasks.
    fn report(&self, change: impl FnOnce(&mut Round)) {
        if self.is_own {
            self.context.report(change);
        }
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

    /// Returns the size of an answer, which is 0 if it is missing or could not be fetched.
    fn answer_bytes(&self, task: usize, miner: usize) -> usize {
        if let Some(answers) = self.fetched.get(task) {
            return answers[miner].output.as_ref().map_or(0, Vec::len);
        }
        match self.responses[miner].outputs.get(task) {
            Some(Payload::Inline(bytes)) => bytes.len(),
            Some(Payload::Blob { size, .. }) => usize::try_from(*size).unwrap_or(0),
            Some(Payload::Bundle { .. }) | None => 0,
        }
    }

    fn task_bytes(&self, task: usize) -> usize {
        self.inputs.len(task) + self.secrets.len(task)
    }

    /// Records that the scorer failed on a call with only this miner's answer.
    pub(super) fn record_error(&self, task: usize, miner: usize, error: &ScoreError) {
        self.scored().tally.record(miner, task, Reply::Failed);
        self.report_error(miner, error);
    }

    /// Records that the scorer raised an exception in a fork. That concerns only the miner, unless it
    /// happens to all.
    pub(super) fn record_raised(&self, task: usize, miner: usize, error: &str) {
        let mut scored = self.scored();
        scored.tally.record(miner, task, Reply::Failed);
        scored.raised.get_or_insert_with(|| error.into());
        drop(scored);
        let problem = format!("the scorer failed on its answer: {error}");
        self.report(|round| round.miner_problem(&self.responses[miner].hotkey, problem));
    }

    pub(super) fn record_crash(&self, miner: usize, error: &ScoreError) {
        self.scored().crashed.insert(miner);
        self.report_error(miner, error);
    }

    fn report_error(&self, miner: usize, error: &ScoreError) {
        let Response { hotkey, uid, .. } = &self.responses[miner];
        self.report(|round| {
            round.miner_problem(hotkey, format!("the scorer failed on its answer: {error}"));
            let message = format!(
                "the scorer failed on the answer of uid {uid}: {error}. See the node's log"
            );
            round.problem(Cause::ScorerFailed, message);
        });
    }

    /// Makes one `score` call. `deadline` is evaluated once the answers have been read.
    pub(super) async fn assess(
        &self,
        task: usize,
        miners: &[usize],
        deadline: impl FnOnce() -> Instant,
    ) -> Result<Assessed, ScoreError> {
        let bytes: usize =
            miners.iter().map(|miner| FRAME_BYTES + self.answer_bytes(task, *miner)).sum();
        let _reserved = self.context.reserve(bytes + self.task_bytes(task)).await;
        let mut answers = Vec::with_capacity(miners.len());
        for miner in miners {
            answers.push((
                self.responses[*miner].hotkey.to_string(),
                self.answer(task, *miner).await?,
            ));
        }
        Ok(self.worker.assess(self.task(task).await?, answers, deadline()).await?)
    }

    pub(super) async fn task(&self, task: usize) -> std::io::Result<MadeTask> {
        Ok(MadeTask {
            input: self.inputs.read(task).await?,
            secret: self.secrets.read(task).await?,
        })
    }

    /// Records the result of a call that had the answers of `miners` to `task`.
    pub(super) fn record(&self, task: usize, miners: &[usize], assessed: Assessed) {
        let batch = &mut *self.scored();
        let disqualified = record_call(&mut batch.tally, task, miners, &self.responses, &assessed);

        let (Scored { scores, findings, times }, reasons, metrics) = assessed;
        miners.iter().zip(times).for_each(|(miner, time)| batch.times[*miner] += time);
        for ((miner, sample), score) in miners.iter().zip(metrics).zip(&scores) {
            batch.metrics[*miner].add(&sample);
            batch.measured += usize::from(!sample.is_empty() || *score > Some(0));
            if sample.is_empty() && (*score == Some(0) || self.answer_bytes(task, *miner) == 0) {
                batch.gaps.insert(*miner);
            }
        }

        for (&miner, mut reason) in miners.iter().zip(reasons) {
            let Response { hotkey, uid, outputs, .. } = &self.responses[miner];
            let reasons = &mut batch.reasons[miner];
            let mut is_newly_disqualified = disqualified.contains(&miner);
            for rejection in findings.rejected.iter().filter(|it| it.uid == uid.get()) {
                let explanation = reason.take().unwrap_or_else(|| rejection.reason.clone());
                if rejection.disqualify && is_newly_disqualified {
                    reasons.add_important(&disqualification_text(&explanation), outputs.len());
                    is_newly_disqualified = false;
                } else {
                    reasons.add(&explanation);
                }
                self.report(|round| round.miner_rejected(hotkey, rejection.reason.clone()));
            }

            if outputs.get(task).is_none_or(Payload::is_empty) {
                // A live miner's gaps are counted at the end, because its turn leaves them out.
                if self.context.is_competition() {
                    reasons.add_important(NO_SUBMITTED_ANSWER, 1);
                }
            } else if let Some(reason) = reason {
                reasons.add(&reason);
            }
        }
    }

    pub(super) async fn answer(&self, task: usize, miner: usize) -> std::io::Result<Answer> {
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
