//! A validator's job in a competition: runs each submission on the round's tasks and scores its
//! answers. The evaluation of one submission is called a *turn*.
//!
//! A submission that causes a failure scores 0. A failure of this machine voids the round, and no
//! submission may be able to keep voiding rounds (`docs/spec/competitions.md`, "A validator's
//! round").

mod episodes;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::{Submission, SubmissionStatus};
use ganglion_sandbox::{Answer, Batch, Evaluation, Limits, MachineFault, Sandbox, Subnet};
use ganglion_services::rounds::Cause;
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_subnet::{JobId, Response};
use ganglion_types::{Canonical as _, Competition};
use ganglion_worker::WorkerHandle;
use ganglion_worker::internal::{ERROR_CODES, Means};
use ganglion_worker::reasons::Reasons;
use tokio::time::{Instant, timeout_at};

use super::JobContext;
use super::scoring::Scores;
use super::turns::{Excuse, History, Problem, Slot};
use super::validating::RoundTasks;
use crate::bundles::{Bundle, BundleWriter, SpoolError};
use crate::submissions::{self, Submissions, Unavailable, Unpacked, blocking};
use crate::workers::conditions;

/// Maximum number of times that a submission's last result is reused because the scorer declared
/// its evaluation void.
const VOID_TURNS_MAX: u32 = 2;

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

impl From<MachineFault> for VoidRound {
    fn from(fault: MachineFault) -> Self {
        Self::new(Cause::WorkerDown, format!("{fault}. {}", fault.hint()))
    }
}

/// The reason why a submission's evaluation ended before its answers were scored.
enum Stop {
    /// The submission scores 0.
    Failed(Problem),
    /// The submission is not at fault, so its last result is reused.
    Missed,
    Void(VoidRound),
}

impl Stop {
    fn failed(code: &str, text: impl Into<String>) -> Self {
        Self::Failed(Problem::new(code, text))
    }
}

/// One submission's scores in the current round.
struct Entry<'a> {
    submission: &'a Submission,
    response: Response,
    scores: Vec<Option<i64>>,
    problem: Option<Problem>,
    reasons: Reasons,
    metrics: Means,
}

impl Entry<'_> {
    /// Returns the submission's key in the [`History`]. The commitment would not be unique, because
    /// another miner can copy it.
    fn key(&self) -> String {
        format!("{}/{}", self.response.uid, self.submission.submitted_at)
    }

    fn is_leader(&self) -> bool {
        self.submission.status == SubmissionStatus::Leading
    }

    fn mean(&self) -> i64 {
        let count = i64::try_from(self.scores.len()).unwrap_or(i64::MAX).max(1);
        self.scores.iter().flatten().sum::<i64>() / count
    }

    fn report(&self, epoch: u64) -> submissions::Round {
        let (problem, problem_code) =
            self.problem.clone().map(|problem| (problem.text, problem.code)).unzip();
        let (reasons, metrics) = (self.reasons.most_frequent(), self.metrics.get());
        submissions::Round { epoch, score: self.mean(), problem, problem_code, reasons, metrics }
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
        let Some(path) = self.workers.submissions().map(Submissions::turns_file) else {
            return Vec::new();
        };
        let mut stored = Arc::clone(&self.history).lock_owned().await;
        if stored.is_none() {
            let path = path.clone();
            *stored = Some(blocking(move || History::load(&path)).await);
        }
        let history = stored.get_or_insert_default();
        let entries = Box::pin(self.evaluate_all(&made, contestants, history, deadline)).await;
        tokio::task::spawn_blocking(move || stored.get_or_insert_default().save(&path));
        match entries {
            Ok(entries) => self.conclude(entries),
            Err(VoidRound(reason)) => {
                if let Some((cause, reason)) = reason {
                    self.problem(cause, format!("the round is void: {reason}"));
                }
                Vec::new()
            }
        }
    }

    async fn evaluate_all(
        &self,
        made: &RoundTasks,
        contestants: Vec<Response>,
        history: &mut History,
        deadline: Instant,
    ) -> Result<Vec<Entry<'_>>, VoidRound> {
        let entry = |response: Response| {
            let submission = self.state.submissions().get(&response.uid).ok_or(VoidRound(None))?;
            let scores = vec![None; made.inputs.index.count()];
            let (problem, reasons, metrics) = Default::default();
            Ok(Entry { submission, response, scores, problem, reasons, metrics })
        };
        let mut entries =
            contestants.into_iter().map(entry).collect::<Result<Vec<_>, VoidRound>>()?;
        if !entries.is_empty() {
            let runners = self.workers.runners().ok_or(VoidRound(None))?;
            let (sandbox, _) =
                runners.sandbox(&self.state).map_err(|why| VoidRound::new(Cause::NoWorker, why))?;
            let round = Round::new(self, made, sandbox, history, deadline);
            round.ok_or(VoidRound(None))?.play(&mut entries).await?;
        }
        Ok(entries)
    }

    /// Adds each submission's result to the report for its author, and returns all scores.
    fn conclude(&self, entries: Vec<Entry<'_>>) -> Scores {
        if let Some(submissions) = self.workers.submissions() {
            let only_codes =
                self.workers.running().is_none_or(|worker| worker.has_feature(ERROR_CODES));
            let rounds =
                entries.iter().map(|entry| (entry.submission, entry.report(self.epoch().get())));
            submissions.note_rounds(rounds.collect(), only_codes);
        }
        entries.into_iter().map(|entry| (entry.response.hotkey, entry.scores)).collect()
    }
}

/// The state of one round of evaluations. Submissions run one at a time, so that none can take CPU
/// time or memory from another.
struct Round<'a> {
    context: &'a JobContext,
    made: &'a RoundTasks,
    history: &'a mut History,
    scorer: &'a WorkerHandle,
    submissions: &'a Submissions,
    sandbox: Sandbox,
    rules: Competition,
    limits: Limits,
    subnet: Subnet,
    /// Number of rounds for which the leader's failures are excused. Also the number of evaluations
    /// with a positive score after which a submission's incidents are reset.
    probation: u32,
    /// The deadline for all submissions' answers.
    answers_due: Instant,
    deadline: Instant,
    /// The scorer or environment time that is guaranteed to each submission.
    scoring_time: Duration,
    /// `true` until the round's first submission starts to run.
    is_unused: bool,
    /// Whether a scorer restart may have delayed the generation of this round's tasks.
    is_delayed: bool,
    /// Whether the runner was started in this round, either with a submission or in a self-test.
    is_runner_tested: bool,
    /// Whether the episode environment must pass a health check before the next submission runs.
    needs_check: bool,
    /// The highest number of scored answers of any submission in this round.
    scored: usize,
    /// Whether the leader answered, but got no score.
    is_leader_unscored: bool,
}

impl<'a> Round<'a> {
    fn new(
        context: &'a JobContext,
        made: &'a RoundTasks,
        sandbox: Sandbox,
        history: &'a mut History,
        deadline: Instant,
    ) -> Option<Self> {
        let (extensions, schedule) =
            (context.state.hyperparameters().extensions, context.schedule());
        let (rules, (limits, subnet)) = extensions.competition.zip(conditions(&context.state))?;
        let reserve = Duration::from_millis(schedule.weights - schedule.score);
        let share = Duration::from_millis(schedule.weights) / (u32::from(rules.trials) + 1);
        Some(Self {
            context,
            made,
            is_unused: true,
            is_delayed: history.suspect.is_some(),
            history,
            scorer: context.workers.running()?,
            submissions: context.workers.submissions()?,
            sandbox,
            rules,
            limits,
            subnet,
            probation: VOID_ROUNDS.max(extensions.payout?.hold.into()),
            answers_due: deadline - reserve,
            deadline,
            scoring_time: match rules.environment_time_ms {
                0 => share.max(reserve),
                ms => Duration::from_millis(ms) + reserve,
            },
            is_runner_tested: false,
            needs_check: rules.max_steps > 0,
            scored: 0,
            is_leader_unscored: false,
        })
    }

    async fn play(mut self, entries: &mut [Entry<'_>]) -> Result<(), VoidRound> {
        let params = serde_json::to_vec(&self.subnet.params).unwrap_or_default();
        let conditions = blake3::hash(&[self.rules.to_bytes(), params].concat()).to_string();
        let keys: Vec<_> = entries.iter().map(Entry::key).collect();
        self.history.begin(self.context.epoch().get(), conditions, &keys);
        self.context.plan_loading(&self.sandbox, &self.rules).await;
        let loaded = self.context.loaded.lock().await.uids();
        entries.sort_by_key(|entry| {
            self.history.of(&entry.key()).rank(loaded.contains(&entry.response.uid))
        });
        let mut missed = Vec::new();
        // Every submission gets the same time limit for scoring. Otherwise a copy of the leader
        // that runs last could have more tasks scored than the leader.
        let scoring_limit =
            (self.left() / u32::try_from(keys.len()).unwrap_or(1)).max(self.scoring_time);
        for entry in entries.iter_mut() {
            match self.turn(entry, scoring_limit).await {
                Ok(()) => {}
                Err(Stop::Failed(problem)) => entry.problem = Some(problem),
                Err(Stop::Void(void)) => return Err(void),
                Err(Stop::Missed) => {
                    self.history.of(&entry.key()).miss();
                    missed.push(entry);
                    continue;
                }
            }
            self.history.of(&entry.key()).finish(
                entry.mean(),
                entry.problem.clone(),
                self.probation,
            );
            if let Some(Problem { text, .. }) = entry.problem.clone() {
                self.context.report(|round| round.miner_problem(&entry.response.hotkey, text));
            }
        }
        self.context.report(|round| round.scored(self.scored));
        missed.into_iter().try_for_each(|entry| self.reuse_last_result(entry))?;
        let is_broken = self.is_leader_unscored && self.scored == 0;
        let leader = entries.iter().find(|entry| is_broken && entry.is_leader());
        if leader.is_some_and(|leader| {
            self.history.of(&leader.key()).excuse(Excuse::Unscored, self.probation)
        }) {
            let reason = "the scorer gave no score to any answer. See the node's log";
            return Err(VoidRound::new(Cause::ScorerFailed, reason.into()));
        }
        self.history.count_round();
        Ok(())
    }

    /// Reuses the last result of a submission that was not evaluated in this round. Voids the round
    /// if the submission has no result yet.
    fn reuse_last_result(&mut self, entry: &mut Entry<'_>) -> Result<(), VoidRound> {
        let uid = entry.response.uid;
        let text = |effect| {
            format!(
                "uid {uid} missed its turn and {effect}. If this recurs, check this machine's load \
                 and the speed of make_task and score, or propose a longer epoch"
            )
        };
        let Some((mean, problem)) = self.history.of(&entry.key()).last.clone() else {
            return Err(VoidRound::new(Cause::Late, text("has no result yet")));
        };
        self.context.problem(Cause::Late, text("repeats its last result"));
        entry.scores.fill(Some(mean));
        entry.problem = problem;
        Ok(())
    }

    fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Waits for the scorer, and returns whether it became ready in this round.
    async fn is_scorer_ready(&self) -> bool {
        let unblocked = timeout_at(self.deadline, self.context.scorer_lock.read()).await.is_ok();
        unblocked && self.scorer.ready(self.left()).await.is_ok()
    }

    /// Clears abandoned calls from the scorer in the background. This may outlast the round, so the
    /// exclusive scorer lock is held meanwhile to protect other submissions' calls.
    async fn unblock_scorer(&self) {
        let exclusive = Arc::clone(&self.context.scorer_lock).write_owned().await;
        let unblocked = self.scorer.clone().unblock();
        tokio::spawn(async move {
            unblocked.await;
            drop(exclusive);
        });
    }

    async fn wait_for_scorer(&mut self) -> Result<(), Stop> {
        if !self.is_scorer_ready().await {
            return Err(Stop::Missed);
        }
        if self.needs_check {
            Box::pin(self.check_before_turn()).await?;
        }
        self.history.suspect = None;
        Ok(())
    }

    /// Runs and scores one submission.
    async fn turn(&mut self, entry: &mut Entry<'_>, scoring_limit: Duration) -> Result<(), Stop> {
        if entry.submission.size > self.rules.max_bytes {
            let (size, max_bytes) =
                (show_bytes(entry.submission.size), show_bytes(self.rules.max_bytes));
            let text = format!("it has {size}, and max_bytes was lowered to {max_bytes}");
            return Err(Stop::failed("too_large", text));
        }
        if self.history.of(&entry.key()).suspended > 0 {
            let text = "it is suspended, because its answers stopped the scorer for a whole round";
            return Err(Stop::failed("scorer_failed", text));
        }
        let files = self.files(entry).await?;
        // A scorer that is loading would take CPU time from the submission.
        self.wait_for_scorer().await?;
        if Instant::now() >= self.answers_due {
            return Err(Stop::Missed);
        }
        // The load time counts even for a loaded submission, because its process may have died. It
        // is then reloaded without penalty.
        let running = self.limits.time + self.subnet.load_time.unwrap_or_default();
        let entitlement = running * 11 / 10 + self.scoring_time;
        let slot = match (self.is_unused, self.is_delayed) {
            _ if self.left() >= entitlement => Slot::Full,
            (true, false) => Slot::Full,
            (true, true) => Slot::Delayed,
            (false, _) => Slot::Short,
        };
        if !self.history.of(&entry.key()).may_start(slot) {
            return Err(Stop::Missed);
        }
        self.is_unused = false;
        if self.rules.max_steps > 0 {
            return Box::pin(self.play_episodes(entry, &files, slot)).await;
        }
        let answers = self.collect_answers(entry, &files, slot).await?;
        if answers.index.size() == 0 {
            return Ok(());
        }
        self.score(entry, answers, slot, scoring_limit).await
    }

    /// Returns the submission's unpacked files. If the leader's files are missing, the round is
    /// void, because other validators have them. After `hold` such rounds the leader scores 0
    /// instead, so that it can be replaced if all nodes have lost its files.
    async fn files(&mut self, entry: &Entry<'_>) -> Result<Arc<Unpacked>, Stop> {
        let unpacked = timeout_at(self.answers_due, self.submissions.unpacked(entry.submission));
        let unpacked = unpacked.await.map_err(|_| Stop::Missed)?;
        if matches!(unpacked, Err(Unavailable::Missing(_)))
            && let Some(why) = self.submissions.excuse_for(&self.context.state, entry.submission)
        {
            return Err(Stop::Void(VoidRound::new(Cause::InputUnavailable, why.into())));
        }
        let record = self.history.of(&entry.key());
        let hold =
            self.context.state.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold);
        unpacked.map_err(|unavailable| match unavailable {
            Unavailable::Missing(why)
                if entry.is_leader() && record.excuse(Excuse::Files, hold.into()) =>
            {
                let reason = format!("the leader's submission is not here yet: {why}");
                Stop::Void(VoidRound::new(Cause::InputUnavailable, reason))
            }
            Unavailable::Machine(why)
                if entry.is_leader() || record.excuse(Excuse::Files, VOID_ROUNDS) =>
            {
                Stop::Void(VoidRound::new(Cause::Storage, why))
            }
            Unavailable::Machine(why) => {
                self.context.problem(Cause::Storage, why);
                Stop::failed("not_stored", "this validator cannot store it")
            }
            Unavailable::Missing(why) => Stop::failed("not_arrived", why),
            Unavailable::Invalid(why) => Stop::failed("bad_archive", why),
        })
    }

    async fn run(
        &mut self,
        entry: &Entry<'_>,
        files: &Arc<Unpacked>,
        slot: Slot,
        batch: &mut impl Batch,
    ) -> Result<Evaluation, Stop> {
        let Self { sandbox, limits, subnet, .. } = &*self;
        let (uid, setup) = (entry.response.uid, (sandbox, limits, subnet));
        let run = Box::pin(self.context.run_submission(uid, files, setup, batch));
        let Ok(run) = timeout_at(self.answers_due, run).await else {
            return Err(match self.history.of(&entry.key()).interrupt(slot) {
                true => Stop::failed("timeout", "it did not finish in the time that a round has"),
                false => Stop::Missed,
            });
        };
        let (run, is_loaded) = run.map_err(|fault| Stop::Void(fault.into()))?;
        if !is_loaded && !self.is_runner_tested {
            let test = timeout_at(self.answers_due, Box::pin(sandbox.check(limits, subnet)));
            test.await.unwrap_or(Ok(())).map_err(|fault| Stop::Void(fault.into()))?;
        }
        // Resuming an already loaded submission does not prove that the runner can start.
        self.is_runner_tested |= !run.load_time.is_zero();
        Ok(run)
    }

    async fn collect_answers(
        &mut self,
        entry: &mut Entry<'_>,
        files: &Arc<Unpacked>,
        slot: Slot,
    ) -> Result<Bundle, Stop> {
        let spool = &self.context.blobs.bundles.spool;
        let answers = BundleWriter::new(spool, entry.scores.len(), spool.share(2));
        let mut exchange = Exchange { inputs: &self.made.inputs, answers, task: 0, dropped: None };
        let run = self.run(entry, files, slot, &mut exchange).await?;
        if let Some(failure) = run.failure {
            return Err(Stop::failed(failure.reason.code(), failure.message));
        }
        let unanswered = |why| format!("it left {} tasks unanswered: {why}", run.unanswered);
        let problem = run.first_error.map(unanswered).or(exchange.dropped);
        entry.problem = problem.map(|text| Problem::new("unanswered", text));
        let answers = exchange.answers.finish();
        let outputs = self.context.digests(&answers).await;
        entry.response.outputs = outputs.map_err(|error| Stop::Void(VoidRound::storage(error)))?;
        entry.response.latency_ms = u64::try_from(run.time.as_millis()).unwrap_or(u64::MAX);
        Ok(answers)
    }

    /// Scores one submission's answers, then clears any abandoned calls from the scorer.
    async fn score(
        &mut self,
        entry: &mut Entry<'_>,
        answers: Bundle,
        slot: Slot,
        limit: Duration,
    ) -> Result<(), Stop> {
        self.wait_for_scorer().await?;
        let (mut restarts, left, key) = (self.scorer.state(), self.left(), entry.key());
        restarts.mark_unchanged();
        let time = limit.min(left);
        let (tasks, response) = (0..entry.scores.len(), std::slice::from_ref(&entry.response));
        self.made.answers().insert(entry.response.hotkey, answers);
        let tally = self.context.tally(self.made, tasks.collect(), response, Instant::now() + time);
        let tally = tally.await;
        let has_crashed = restarts.has_changed().unwrap_or(false);
        let is_slow = tally.as_ref().is_some_and(|tally| tally.unfinished().next().is_some());
        if is_slow || has_crashed || tally.is_none() {
            self.unblock_scorer().await;
        }
        let record = self.history.of(&key);
        let is_excused = match tally {
            _ if has_crashed => false,
            Some(_) => is_slow && time < self.scoring_time && !record.interrupt(slot),
            None => record.last.is_some() && record.excuse(Excuse::Void, VOID_TURNS_MAX),
        };
        if is_excused {
            return Err(Stop::Missed);
        }
        if let Some(mut tally) = tally {
            entry.reasons = tally.submission_reasons(&entry.response);
            entry.metrics = tally.metrics.pop().unwrap_or_default();
            entry.scores =
                tally.into_scores(response).pop().map(|(_, row)| row).unwrap_or_default();
        }
        let scored = entry.scores.iter().flatten().count();
        self.scored = self.scored.max(scored);
        self.is_leader_unscored |= entry.is_leader() && scored == 0;
        self.history.suspect = (has_crashed || is_slow).then_some(key);
        if has_crashed && scored < entry.scores.len() {
            entry.problem =
                Some(Problem::new("scorer_failed", "the scorer crashed on its answers"));
        } else if is_slow {
            let text = "the scorer did not finish with its answers in time";
            self.context.problem(Cause::ScorerSlow, format!("uid {}: {text}", entry.response.uid));
            entry.problem = Some(Problem::new("scorer_slow", text));
        } else if scored == 0 && entry.problem.is_none() {
            entry.problem = Some(Problem::new("no_score", "the scorer gave its answers no score"));
        }
        Ok(())
    }
}
