//! Evaluates a submission on tasks that have one answer each.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_sandbox::{Answer, Batch};
use ganglion_subnet::{Backoff, Incident, Slot};
use ganglion_types::Uid;
use ganglion_worker::protocol::SAMPLING;
use tokio::time::Instant;

use super::{Entry, Problem, Round, Stop, VoidRound};
use crate::competition::submissions::Unpacked;
use crate::rounds::bundles::{Bundle, BundleWriter, SpoolError};
use crate::rounds::jobs::scoring::ScoredBatch;
use crate::rounds::report::Cause;

/// Feeds the round's inputs to a runner and collects its answers.
struct Exchange<'a> {
    inputs: &'a Bundle,
    answers: BundleWriter,
    task: usize,
    has_started: bool,
    /// The reason why an answer was dropped, if one was.
    dropped: Option<String>,
}

impl Batch for Exchange<'_> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        if self.task == self.inputs.index.count() {
            return Ok(None);
        }
        self.has_started = true;
        self.inputs.read(self.task).await.map(Some)
    }

    async fn answered(&mut self, answer: Answer) -> io::Result<()> {
        let task = self.task;
        self.task += 1;
        let Ok(output) = answer.output else { return Ok(()) };
        match self.answers.put(task, output).await {
            Err(SpoolError::Io(error)) => return Err(error),
            // Drop only this answer: a submission must not be able to void the round with large
            // answers.
            Err(full) => self.dropped = Some(format!("an answer was dropped: {full}")),
            Ok(()) => {}
        }
        Ok(())
    }
}

impl Round<'_> {
    pub(super) async fn answer_and_score(
        &mut self,
        entry: &mut Entry,
        files: &Arc<Unpacked>,
        slot: Slot,
        scoring_limit: Duration,
    ) -> Result<(), Stop> {
        let answers = self.collect_answers(entry, files, slot).await?;
        if answers.index.size() == 0 {
            return Ok(());
        }
        self.score(entry, answers, slot, scoring_limit).await
    }

    async fn collect_answers(
        &mut self,
        entry: &mut Entry,
        files: &Arc<Unpacked>,
        slot: Slot,
    ) -> Result<Bundle, Stop> {
        let spool = &self.context.blobs.bundles.spool;
        let answers = BundleWriter::new(spool, entry.result.scores.len(), spool.share(2));
        let mut exchange = Exchange {
            inputs: &self.made.inputs,
            answers,
            task: 0,
            has_started: false,
            dropped: None,
        };

        let run =
            self.run(entry, files, slot, &mut exchange, |exchange| exchange.has_started).await?;
        if let Some(failure) = run.failure {
            return Err(Stop::failed(failure.reason.code(), failure.message));
        }

        let problem = match run.first_error {
            Some(why) => Some(format!("it left {} tasks unanswered: {why}", run.unanswered)),
            None => exchange.dropped,
        };
        entry.result.problem = problem.map(|text| Problem::new("unanswered", text));

        let answers = exchange.answers.finish();
        let outputs = self.context.digests(&answers).await;
        entry.response.outputs = outputs.map_err(|error| Stop::Void(VoidRound::storage(error)))?;
        entry.response.latency_ms = u64::try_from(run.time.as_millis()).unwrap_or(u64::MAX);
        Ok(answers)
    }

    async fn score_batch(&self, entry: &Entry, time: Duration) -> Option<ScoredBatch> {
        let tasks = (0..entry.result.scores.len()).collect();
        let response = std::slice::from_ref(&entry.response);
        self.context.score_batch(self.made, tasks, response, Instant::now() + time).await
    }

    fn backoffs(&self) -> MutexGuard<'_, BTreeMap<Uid, Backoff>> {
        lock(&self.context.restarts)
    }

    /// Returns whether the scorer raised on most of a submission's answers, or else ends its backoff.
    fn has_mostly_errors(&self, entry: &Entry, batch: Option<&ScoredBatch>) -> bool {
        let has_mostly_errors = batch.is_some_and(ScoredBatch::has_mostly_errors);
        if !has_mostly_errors {
            self.backoffs().remove(&entry.uid());
        }
        has_mostly_errors
    }

    /// Each submission has its own backoff, so that none can use up another's restart.
    fn should_restart(&self, entry: &Entry, batch: Option<&ScoredBatch>) -> bool {
        self.has_mostly_errors(entry, batch)
            && self.backoffs().entry(entry.uid()).or_default().allows(self.context.epoch().get())
    }

    /// Scores one submission's answers, then clears any abandoned calls from the scorer.
    async fn score(
        &mut self,
        entry: &mut Entry,
        answers: Bundle,
        slot: Slot,
        limit: Duration,
    ) -> Result<(), Stop> {
        self.wait_for_scorer().await?;
        let mut restarts = self.scorer.state();
        restarts.mark_unchanged();

        self.made.answers().insert(entry.response.hotkey, answers);
        let mut time = limit.min(self.left());
        let mut batch = self.score_batch(entry, time).await;
        let has_crashed = restarts.has_changed().unwrap_or(false);
        if !has_crashed && self.should_restart(entry, batch.as_ref()) {
            // An earlier submission's answer may have damaged the process.
            self.scorer.restart().await;
            let is_ready = self.is_scorer_ready().await;
            restarts.mark_unchanged();
            if is_ready {
                time = limit.min(self.left());
                batch = self.score_batch(entry, time).await;
                // Only a submission whose own answers raise waits longer for the next restart.
                self.has_mostly_errors(entry, batch.as_ref());
            } else {
                self.incident(entry, Incident::Void)?;
            }
        }
        self.made.answers().clear();

        let has_crashed = restarts.has_changed().unwrap_or(false);
        let is_slow = batch.as_ref().is_some_and(|batch| !batch.counted.unfinished.is_empty());
        if is_slow || has_crashed || batch.is_none() {
            self.unblock_scorer().await;
        }
        if !has_crashed && batch.is_none() {
            self.incident(entry, Incident::Void)?;
        } else if !has_crashed && is_slow && time < self.scoring_time {
            self.incident(entry, Incident::Interrupted { slot, saw_tasks: true })?;
        }
        if has_crashed || is_slow {
            self.incident(entry, Incident::ScorerStopped)?;
        }

        if let Some(mut batch) = batch {
            entry.result.reasons = batch.submission_reasons(&entry.response);
            // A sampling scorer leaves out tasks of its own choice.
            let is_clean = entry.result.problem.is_none()
                && !has_crashed
                && !is_slow
                && batch.tally.errors() == 0;
            let is_sampled = self.scorer.has_feature(SAMPLING) && is_clean;
            entry.result.is_measured = is_sampled || batch.measured >= entry.result.scores.len();
            entry.result.metrics = batch.metrics.pop().unwrap_or_default();
            entry.result.scores = batch.result().scores().pop().map_or_default(|(_, row)| row);
        }

        let scored = entry.scored();
        entry.result.is_unscored = scored == 0;
        if has_crashed && scored < entry.result.scores.len() {
            entry.result.problem =
                Some(Problem::new("scorer_failed", "the scorer crashed on its answers"));
        } else if is_slow {
            let text = "the scorer did not finish with its answers in time";
            self.context.problem(Cause::ScorerSlow, format!("uid {}: {text}", entry.response.uid));
            entry.result.problem = Some(Problem::new("scorer_slow", text));
        } else if scored == 0 && entry.result.problem.is_none() {
            entry.result.problem =
                Some(Problem::new("no_score", "the scorer gave its answers no score"));
        }
        Ok(())
    }
}
