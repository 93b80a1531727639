//! A validator's job in a competition: runs each submission on the round's tasks and scores its
//! answers.
//!
//! A failure caused by a submission scores it 0. A failure of this machine voids the round, and no
//! submission may be able to keep voiding rounds (`docs/spec/competitions.md`, "A validator's
//! round").

use std::collections::BTreeSet;
use std::io;
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_consensus::ledger::{Submission, SubmissionStatus};
use ganglion_sandbox::{Answer, Batch};
use ganglion_services::rounds::Cause;
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_subnet::{JobId, Response};
use ganglion_types::Digest;
use tokio::time::{Instant, timeout_at};

use super::JobContext;
use super::scoring::Scores;
use super::validating::RoundTasks;
use crate::bundles::{Bundle, BundleWriter, SpoolError};
use crate::submissions::Unavailable;
use crate::workers::conditions;

/// State that a validator carries from one competition round to the next.
#[derive(Debug, Default)]
pub(super) struct History {
    /// Number of consecutive rounds in which the leader's archive was missing.
    without_leader: u32,
    /// Number of consecutive rounds that had answers but no scores.
    without_scores: u32,
    /// Commitments of the submissions whose answers the scorer did not finish in time. They are
    /// scored last, so that they delay no other submission.
    slow: BTreeSet<Digest>,
}

/// Why a round is void; `None` if the round report already contains the reason.
struct VoidRound(Option<(Cause, String)>);

impl VoidRound {
    const fn new(cause: Cause, reason: String) -> Self {
        Self(Some((cause, reason)))
    }

    fn storage(error: impl std::fmt::Display) -> Self {
        Self::new(Cause::Storage, format!("{error}. Free some disk space"))
    }
}

/// One submission's answers and scores in the current round.
struct Entry<'a> {
    submission: &'a Submission,
    response: Response,
    /// The submission's answers. `None` if its run failed, or after they have been passed to the
    /// scorer.
    answers: Option<Bundle>,
    scores: Vec<Option<i64>>,
    problem: Option<String>,
}

impl Entry<'_> {
    fn mean(&self) -> i64 {
        let count = i64::try_from(self.scores.len()).unwrap_or(i64::MAX).max(1);
        self.scores.iter().flatten().sum::<i64>() / count
    }
}

/// Feeds the round's inputs to a runner and collects its answers.
struct Exchange<'a> {
    inputs: &'a Bundle,
    answers: BundleWriter,
    task: usize,
    /// The reason why an answer was dropped, if one was.
    dropped: Option<String>,
}

impl Batch for Exchange<'_> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        if self.task == self.inputs.index.count() {
            return Ok(None);
        }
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

impl JobContext {
    /// Runs and scores the contestants. Returns one row of scores for each, or no rows if the round
    /// is void.
    pub(super) async fn evaluate(
        &self,
        made: JobId,
        contestants: Vec<Response>,
        deadline: Instant,
    ) -> Scores {
        let Some(made) = self.tasks_of(made) else { return Vec::new() };
        let entries = async {
            let mut entries = self.run_all(&made, contestants, deadline).await?;
            self.score_all(&made, &mut entries, deadline).await?;
            Ok(entries)
        };
        match entries.await {
            Ok(entries) => self.conclude(entries),
            Err(VoidRound(reason)) => {
                if let Some((cause, reason)) = reason {
                    self.problem(cause, format!("the round is void: {reason}"));
                }
                Vec::new()
            }
        }
    }

    fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the submissions one at a time, so that none can take CPU time or memory from another.
    async fn run_all(
        &self,
        made: &RoundTasks,
        contestants: Vec<Response>,
        deadline: Instant,
    ) -> Result<Vec<Entry<'_>>, VoidRound> {
        let schedule = self.schedule();
        let due = deadline - Duration::from_millis(schedule.weights - schedule.score);
        let mut entries = Vec::new();
        for response in contestants {
            let submission = self.state.submissions().get(&response.uid).ok_or(VoidRound(None))?;
            let scores = vec![None; made.inputs.index.count()];
            let mut entry = Entry { submission, response, answers: None, scores, problem: None };
            timeout_at(due, self.run_one(made, &mut entry)).await.map_err(|_| {
                let reason = "the time ended before all submissions had run. Check that this \
                              machine is not overloaded and that make_task is fast";
                VoidRound::new(Cause::Late, reason.into())
            })??;
            if let Some(problem) = entry.problem.clone() {
                self.report(|round| round.miner_problem(&entry.response.hotkey, problem));
            }
            entries.push(entry);
        }
        Ok(entries)
    }

    async fn run_one(&self, made: &RoundTasks, entry: &mut Entry<'_>) -> Result<(), VoidRound> {
        let parts = self.workers.submissions().zip(self.workers.runners());
        let ((submissions, runners), (limits, subnet)) =
            parts.zip(conditions(&self.state)).ok_or(VoidRound(None))?;
        let (sandbox, _) =
            runners.sandbox(&self.state).map_err(|why| VoidRound::new(Cause::NoWorker, why))?;
        let unpacked = submissions.unpacked(entry.submission).await;
        if entry.submission.status == SubmissionStatus::Leading {
            self.wait_for_leader(unpacked.as_ref().err())?;
        }
        let unpacked = match unpacked {
            Ok(unpacked) => unpacked,
            Err(Unavailable::Machine(why)) => return Err(VoidRound::new(Cause::Storage, why)),
            Err(Unavailable::Missing(why) | Unavailable::Invalid(why)) => {
                entry.problem = Some(why);
                return Ok(());
            }
        };
        let spool = &self.blobs.bundles.spool;
        let allowance = spool.share(2 * self.state.contestants().len());
        let answers = BundleWriter::new(spool, entry.scores.len(), allowance);
        let mut exchange = Exchange { inputs: &made.inputs, answers, task: 0, dropped: None };
        let run = Box::pin(sandbox.evaluate(unpacked.path(), &limits, &subnet, &mut exchange));
        let run = run.await.map_err(|fault| {
            VoidRound::new(Cause::WorkerDown, format!("{fault}. {}", fault.hint()))
        })?;
        if let Some(failure) = run.failure {
            entry.problem = Some(failure.message);
            return Ok(());
        }
        let unanswered = |why| format!("it left {} tasks unanswered: {why}", run.unanswered);
        entry.problem = run.first_error.map(unanswered).or(exchange.dropped);
        let answers = exchange.answers.finish();
        entry.response.outputs = self.digests(&answers).await.map_err(VoidRound::storage)?;
        entry.response.latency_ms = u64::try_from(run.time.as_millis()).unwrap_or(u64::MAX);
        entry.answers = (answers.index.size() > 0).then_some(answers);
        Ok(())
    }

    /// Voids the round if the leader's archive is missing. Other validators have it, so its absence
    /// is this node's fault. At most `hold` consecutive rounds are voided, or a leader whose
    /// archive was lost everywhere could never be replaced.
    fn wait_for_leader(&self, unavailable: Option<&Unavailable>) -> Result<(), VoidRound> {
        let mut history = self.history();
        let Some(Unavailable::Missing(why)) = unavailable else {
            history.without_leader = 0;
            return Ok(());
        };
        history.without_leader = history.without_leader.saturating_add(1);
        let hold = self.state.hyperparameters().extensions.payout.map_or(0, |rules| rules.hold);
        if history.without_leader > hold.into() {
            return Ok(());
        }
        let reason = format!("the leader's submission is not here yet: {why}");
        Err(VoidRound::new(Cause::InputUnavailable, reason))
    }

    /// Scores each submission in separate calls and with an equal share of the time, so that an
    /// answer that breaks the scorer does not affect other submissions' scores.
    async fn score_all(
        &self,
        made: &RoundTasks,
        entries: &mut [Entry<'_>],
        deadline: Instant,
    ) -> Result<(), VoidRound> {
        let slow = {
            let slow = &mut self.history().slow;
            slow.retain(|known| entries.iter().any(|one| one.submission.commitment == *known));
            slow.clone()
        };
        let mut waiting: Vec<_> = entries.iter_mut().filter(|one| one.answers.is_some()).collect();
        waiting.sort_by_key(|entry| slow.contains(&entry.submission.commitment));
        let (count, mut scored) = (waiting.len(), 0);
        for (done, entry) in waiting.into_iter().enumerate() {
            let left = deadline.saturating_duration_since(Instant::now());
            let share = left / u32::try_from(count - done).unwrap_or(u32::MAX);
            if !self.score_one(made, entry, Instant::now() + share).await? {
                entry.problem = Some("the scorer did not finish with its answers in time".into());
                if self.history().slow.insert(entry.submission.commitment) {
                    let reason = format!(
                        "the scorer did not finish with the answers of uid {} in time. If this \
                         happens with every submission, use a faster scorer",
                        entry.response.uid
                    );
                    return Err(VoidRound::new(Cause::ScorerSlow, reason));
                }
            }
            scored = scored.max(entry.scores.iter().flatten().count());
        }
        self.report(|round| round.scored(scored));
        let mut history = self.history();
        let is_broken = count > 0 && scored == 0 && history.without_scores < VOID_ROUNDS;
        history.without_scores = if is_broken { history.without_scores + 1 } else { 0 };
        if is_broken { Err(VoidRound(None)) } else { Ok(()) }
    }

    /// Scores one submission's answers, and returns whether the scorer finished by `deadline`.
    async fn score_one(
        &self,
        made: &RoundTasks,
        entry: &mut Entry<'_>,
        deadline: Instant,
    ) -> Result<bool, VoidRound> {
        let (tasks, response) = (entry.scores.len(), std::slice::from_ref(&entry.response));
        made.answers().extend(entry.answers.take().map(|bundle| (entry.response.hotkey, bundle)));
        let tally = self.tally(made, (0..tasks).collect(), response, deadline).await;
        let tally = tally.ok_or(VoidRound(None))?;
        let is_finished = tally.unfinished().next().is_none();
        entry.scores = tally.into_scores(response).pop().map(|(_, row)| row).unwrap_or_default();
        if entry.scores.iter().all(Option::is_none) {
            entry.problem.get_or_insert_with(|| "the scorer gave its answers no score".into());
        }
        Ok(is_finished)
    }

    /// Adds each submission's result to the report for its author, and returns all scores.
    fn conclude(&self, entries: Vec<Entry<'_>>) -> Scores {
        let leader = entries.iter().find(|one| one.submission.status == SubmissionStatus::Leading);
        let leader = leader.map(Entry::mean);
        let row = |entry: Entry<'_>| {
            if let Some(submissions) = self.workers.submissions() {
                let (commitment, mean) = (entry.submission.commitment, entry.mean());
                let rival = leader.filter(|_| entry.submission.status != SubmissionStatus::Leading);
                submissions.note_round(commitment, self.epoch(), mean, rival, entry.problem);
            }
            (entry.response.hotkey, entry.scores)
        };
        entries.into_iter().map(row).collect()
    }
}
