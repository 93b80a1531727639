//! A validator's job in a competition: runs each submission on the round's tasks and scores its
//! answers. The evaluation of one submission is called a *turn*.
//!
//! A submission that causes a failure scores 0. A failure of this machine voids the round, and no
//! submission may be able to keep voiding rounds (`docs/spec/competitions.md`, "A validator's
//! round").

mod answers;
mod custom_sandbox;
mod episodes;
mod history;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::{Submission, SubmissionStatus};
use ganglion_sandbox::internal::is_custom;
use ganglion_sandbox::{Batch, Evaluation, Limits, MachineFault, Sandbox, Subnet};
use ganglion_services::rounds::Cause;
use ganglion_subnet::internal::{Excuse, Incident, RoundEnd, Scheduler, Slot};
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_subnet::{JobId, Response};
use ganglion_types::internal::Rules;
use ganglion_types::{Canonical as _, Competition, Uid};
use ganglion_worker::WorkerHandle;
use ganglion_worker::internal::{ERROR_CODES, Means};
use ganglion_worker::reasons::Reasons;
use tokio::time::{Instant, timeout_at};

pub(super) use self::history::History;
use self::history::OpenRound;
use super::JobContext;
use super::scoring::Scores;
use super::validating::RoundTasks;
use crate::submissions::{self, Submissions, Unavailable, Unpacked, blocking};
use crate::workers::conditions;

/// Why a submission lost some or all of its score in a round.
#[derive(Clone, Debug)]
struct Problem {
    /// A stable error code, listed in `docs/spec/sandbox.md`.
    code: String,
    /// The error message. It may quote the submission's output, and therefore a task's input.
    text: String,
}

impl Problem {
    fn new(code: &str, text: impl Into<String>) -> Self {
        Self { code: code.into(), text: text.into() }
    }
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

impl From<MachineFault> for VoidRound {
    fn from(fault: MachineFault) -> Self {
        Self::new(Cause::WorkerDown, format!("{fault}. {}", fault.hint()))
    }
}

/// The reason why a submission's evaluation ended before its answers were scored.
enum Stop {
    /// The submission scores 0.
    Failed(Problem),
    /// The submission is not at fault, so it gets its turn in the next epoch.
    Postponed,
    Void(VoidRound),
}

impl Stop {
    fn failed(code: &str, text: impl Into<String>) -> Self {
        Self::Failed(Problem::new(code, text))
    }
}

/// One submission's scores in the current round.
#[derive(Debug)]
struct Entry {
    submission: Submission,
    response: Response,
    scores: Vec<Option<i64>>,
    problem: Option<Problem>,
    reasons: Reasons,
    metrics: Means,
    /// Whether the metrics leave out no task that the submission failed.
    is_measured: bool,
    /// Whether the submission answered, but got no score.
    is_unscored: bool,
}

impl Entry {
    fn new(submission: Submission, response: Response, tasks: usize) -> Self {
        Self {
            submission,
            response,
            scores: vec![None; tasks],
            problem: None,
            reasons: Reasons::default(),
            metrics: Means::default(),
            is_measured: false,
            is_unscored: false,
        }
    }

    const fn uid(&self) -> Uid {
        self.response.uid
    }

    fn is_leader(&self) -> bool {
        self.submission.status == SubmissionStatus::Leading
    }

    fn scored(&self) -> usize {
        self.scores.iter().flatten().count()
    }

    fn mean(&self) -> u32 {
        let count = i64::try_from(self.scores.len()).unwrap_or(i64::MAX).max(1);
        u32::try_from(self.scores.iter().flatten().sum::<i64>() / count).unwrap_or(0)
    }

    fn report(&self, epoch: u64) -> submissions::Round {
        let (problem, problem_code) =
            self.problem.clone().map(|problem| (problem.text, problem.code)).unzip();
        submissions::Round {
            epoch,
            score: self.mean().into(),
            problem,
            problem_code,
            reasons: self.reasons.most_frequent(),
            metrics: self.metrics.get(),
            has_gaps: !self.is_measured,
        }
    }
}

impl JobContext {
    /// Runs and scores the contestants. Returns one row of scores for each, or no rows if the round
    /// is void or continues in the next epoch.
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
        let scores = Box::pin(self.play_round(made, &contestants, history, deadline)).await;
        if let Err(VoidRound(Some((cause, reason)))) = &scores {
            self.problem(*cause, format!("the round is void: {reason}"));
            if *cause == Cause::Storage {
                history.abandon();
            }
        }
        tokio::task::spawn_blocking(move || stored.get_or_insert_default().save(&path));
        scores.unwrap_or_default()
    }

    /// Starts a round on the tasks `made`, or continues the open one.
    async fn play_round(
        &self,
        made: Arc<RoundTasks>,
        contestants: &[Response],
        history: &mut History,
        deadline: Instant,
    ) -> Result<Scores, VoidRound> {
        if contestants.is_empty() {
            self.blobs.bundles.set_samples(Arc::clone(&made.inputs));
            history.abandon();
            return Ok(Vec::new());
        }
        let runners = self.workers.runners().ok_or(VoidRound(None))?;
        let (sandbox, _) =
            runners.sandbox(&self.state).map_err(|why| VoidRound::new(Cause::NoWorker, why))?;
        let package = crate::package::of(&self.state);
        if history.round.as_ref().is_some_and(|round| round.package != package) {
            history.abandon();
        }
        let drawn = history.scheduler.begin(&self.state, self.conditions_digest());
        let new = OpenRound {
            tasks: made,
            package,
            scoring_limit: deadline.saturating_duration_since(Instant::now())
                / u32::try_from(contestants.len()).unwrap_or(1),
            finished: BTreeMap::new(),
        };
        let continued = history.round.take().filter(|round| round.tasks.epoch == drawn);
        let open = history.round.insert(continued.unwrap_or(new));
        // Unused tasks would take the space of the answers.
        self.made().retain(|made| made.epoch >= self.epoch().next() || made.epoch == drawn);
        let round = Round::new(self, &open.tasks, sandbox, &mut history.scheduler, deadline);
        let round = round.ok_or(VoidRound(None))?;
        round.play(contestants, open.scoring_limit, &mut open.finished).await?;
        // Late scores are dropped, and a submission could choose the rounds in which they are. So at
        // least half of the spare time must be left.
        let is_late = self.scoring_deadline(Instant::now() + deadline.elapsed()) > deadline;
        let end = if is_late { RoundEnd::Held } else { history.scheduler.close(&self.state) };
        let text = match end {
            RoundEnd::Scores(means) => return self.conclude(history, &means),
            RoundEnd::Void => {
                history.abandon();
                return Err(VoidRound(None));
            }
            RoundEnd::Held => "its scores cannot be published in this one".into(),
            RoundEnd::Waiting(uids) => {
                let uids: Vec<_> = uids.iter().map(Uid::to_string).collect();
                format!("uid {} must still run on its tasks", uids.join(", "))
            }
        };
        self.problem(
            Cause::Late,
            format!(
                "the round of epoch {drawn} continues in the next epoch: {text}. If this recurs, \
                 check this machine's load and the speed of make_task and score, or propose a \
                 longer epoch"
            ),
        );
        Ok(Vec::new())
    }

    /// Identifies the limits and the task params under which scores are comparable.
    fn conditions_digest(&self) -> String {
        let rules = self.state.hyperparameters().extensions.competition;
        let params = conditions(&self.state).map(|(_, subnet)| subnet.params);
        let mut bytes = rules.map(|rules| rules.to_bytes()).unwrap_or_default();
        bytes.extend(serde_json::to_vec(&params).unwrap_or_default());
        blake3::hash(&bytes).to_string()
    }

    fn hold(&self) -> u32 {
        self.state.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold.into())
    }

    /// Adds each submission's result to the report for its author, and returns all scores. `means`
    /// has the mean scores to publish.
    fn conclude(
        &self,
        history: &mut History,
        means: &BTreeMap<Uid, u32>,
    ) -> Result<Scores, VoidRound> {
        let round = history.round.take().ok_or(VoidRound(None))?;
        self.blobs.bundles.set_samples(Arc::clone(&round.tasks.inputs));
        let mut entries = round.finished;
        entries.retain(|uid, _| means.contains_key(uid));
        let scored = entries.values().map(Entry::scored).max().unwrap_or(0);
        self.report(|round| round.scored(scored));
        // Rules 3 pay through a few zeros, so there a leader alone cannot make them void.
        let witnesses =
            if self.state.hyperparameters().extensions.rules >= Rules::V3 { 2 } else { 1 };
        if scored == 0
            && entries.values().filter(|entry| entry.is_unscored).count() >= witnesses
            && let Some(leader) = entries.values().find(|entry| entry.is_leader())
            && leader.is_unscored
            && history.scheduler.excuse(
                leader.uid(),
                Excuse::Unscored,
                VOID_ROUNDS.max(self.hold()),
            )
        {
            let reason = "the scorer gave no score to any answer. See the node's log";
            return Err(VoidRound::new(Cause::ScorerFailed, reason.into()));
        }
        if let Some(submissions) = self.workers.submissions() {
            let only_codes =
                self.workers.running().is_none_or(|worker| worker.has_feature(ERROR_CODES));
            let rounds =
                entries.values().map(|entry| (&entry.submission, entry.report(self.epoch().get())));
            submissions.note_rounds(rounds.collect(), only_codes);
        }
        let row = |(uid, mut entry): (Uid, Entry)| {
            if means[&uid] != entry.mean() {
                entry.scores.fill(Some(means[&uid].into()));
            }
            // The miner may have rotated its hotkey since its turn.
            Some((self.state.participant(uid)?.hotkey, entry.scores))
        };
        Ok(entries.into_iter().filter_map(row).collect())
    }
}

/// One epoch's part of a round. Submissions run one at a time, so that none can take CPU time or
/// memory from another.
struct Round<'a> {
    context: &'a JobContext,
    made: &'a RoundTasks,
    scheduler: &'a mut Scheduler,
    scorer: &'a WorkerHandle,
    submissions: &'a Submissions,
    sandbox: Sandbox,
    rules: Competition,
    limits: Limits,
    subnet: Subnet,
    /// The deadline for all submissions' answers.
    answers_due: Instant,
    deadline: Instant,
    /// The scorer or environment time that is guaranteed to each submission.
    scoring_time: Duration,
    /// Whether the runner was started in this epoch, either with a submission or in a self-test.
    is_runner_tested: bool,
    /// Whether the episode environment must pass a health check before the next submission runs.
    needs_check: bool,
}

impl<'a> Round<'a> {
    fn new(
        context: &'a JobContext,
        made: &'a RoundTasks,
        sandbox: Sandbox,
        scheduler: &'a mut Scheduler,
        deadline: Instant,
    ) -> Option<Self> {
        let schedule = context.schedule();
        let rules = context.state.hyperparameters().extensions.competition?;
        let (limits, subnet) = conditions(&context.state)?;
        let reserve = Duration::from_millis(schedule.weights - schedule.score);
        let share = Duration::from_millis(schedule.weights) / (u32::from(rules.trials) + 1);
        Some(Self {
            context,
            made,
            scheduler,
            scorer: context.workers.running()?,
            submissions: context.workers.submissions()?,
            sandbox,
            rules,
            limits,
            subnet,
            answers_due: deadline - reserve,
            deadline,
            scoring_time: match rules.environment_time_ms {
                0 => share.max(reserve),
                ms => Duration::from_millis(ms) + reserve,
            },
            is_runner_tested: false,
            needs_check: rules.max_steps > 0,
        })
    }

    /// Offers a turn to each contestant that has had none, and adds the results to `finished`.
    async fn play(
        mut self,
        contestants: &[Response],
        scoring_limit: Duration,
        finished: &mut BTreeMap<Uid, Entry>,
    ) -> Result<(), VoidRound> {
        for entry in finished.values() {
            self.context
                .report(|round| round.miner_answered(&entry.response.hotkey, entry.scored()));
            self.report_problem(entry);
        }
        self.context.plan_loading(&self.sandbox, &self.rules).await;
        let loaded = self.context.loaded.lock().await.uids();
        for uid in self.scheduler.waiting(&loaded) {
            let response = contestants.iter().find(|response| response.uid == uid).cloned();
            let submission = self.context.state.submissions().get(&uid).cloned();
            let (submission, response) = submission.zip(response).ok_or(VoidRound(None))?;
            let mut entry = Entry::new(submission, response, self.made.inputs.index.count());
            match self.turn(&mut entry, scoring_limit.max(self.scoring_time)).await {
                Ok(()) => {}
                Err(Stop::Failed(problem)) => entry.problem = Some(problem),
                Err(Stop::Void(void)) => return Err(void),
                Err(Stop::Postponed) => continue,
            }
            self.scheduler.finish(uid, entry.mean(), entry.problem.is_some());
            self.report_problem(&entry);
            finished.insert(uid, entry);
        }
        Ok(())
    }

    fn report_problem(&self, entry: &Entry) {
        if let Some(Problem { text, .. }) = entry.problem.clone() {
            self.context.report(|round| round.miner_problem(&entry.response.hotkey, text));
        }
    }

    /// Records an incident, and ends the turn if it is to be repeated.
    fn incident(&mut self, entry: &Entry, incident: Incident) -> Result<(), Stop> {
        if self.scheduler.repeats(entry.uid(), incident) { Err(Stop::Postponed) } else { Ok(()) }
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
        // Waiting for a restart that is under way would make the round's scores late.
        if self.context.scorer_lock.try_read().is_err() {
            return;
        }
        let exclusive = Arc::clone(&self.context.scorer_lock).write_owned().await;
        let unblocked = self.scorer.clone().unblock();
        tokio::spawn(async move {
            unblocked.await;
            drop(exclusive);
        });
    }

    async fn wait_for_scorer(&mut self) -> Result<(), Stop> {
        if !self.is_scorer_ready().await {
            return Err(Stop::Postponed);
        }
        if self.needs_check {
            Box::pin(self.check_before_turn()).await?;
        }
        self.scheduler.scorer_is_ready();
        Ok(())
    }

    /// Runs and scores one submission.
    async fn turn(&mut self, entry: &mut Entry, scoring_limit: Duration) -> Result<(), Stop> {
        if entry.submission.size > self.rules.max_bytes {
            let size = show_bytes(entry.submission.size);
            let max_bytes = show_bytes(self.rules.max_bytes);
            let text = format!("it has {size}, and max_bytes was lowered to {max_bytes}");
            return Err(Stop::failed("too_large", text));
        }
        if self.scheduler.is_suspended(entry.uid()) {
            let text = "it is suspended, because its answers stopped the scorer for a whole round";
            return Err(Stop::failed("scorer_failed", text));
        }
        let files = self.files(entry).await?;
        // A scorer that is loading would take CPU time from the submission.
        self.wait_for_scorer().await?;
        if is_custom(&self.sandbox) {
            self.test_before_turn(entry).await?;
        }
        if Instant::now() >= self.answers_due {
            return Err(Stop::Postponed);
        }
        // The load time counts even for a loaded submission, because its process may have died. It
        // is then reloaded without penalty.
        let running = self.limits.time + self.subnet.load_time.unwrap_or_default();
        let entitlement = running * 11 / 10 + self.scoring_time;
        let slot = self.scheduler.start(entry.uid(), self.left(), entitlement);
        let slot = slot.ok_or(Stop::Postponed)?;
        let played = if self.rules.max_steps > 0 {
            Box::pin(self.play_episodes(entry, &files, slot)).await
        } else {
            self.answer_and_score(entry, &files, slot, scoring_limit).await
        };
        if matches!(played, Err(Stop::Postponed | Stop::Void(_))) {
            self.context.loaded.lock().await.unload(entry.uid()).await;
        }
        played
    }

    /// Returns the submission's unpacked files. If the leader's files are missing, the round is
    /// void, because other validators have them. After `hold` such rounds the leader scores 0
    /// instead, so that it can be replaced if all nodes have lost its files.
    async fn files(&mut self, entry: &Entry) -> Result<Arc<Unpacked>, Stop> {
        let unpacked = timeout_at(self.answers_due, self.submissions.unpacked(&entry.submission));
        let unpacked = unpacked.await.map_err(|_| Stop::Postponed)?;
        if matches!(unpacked, Err(Unavailable::Missing(_)))
            && let Some(why) = self.submissions.excuse_for(&self.context.state, &entry.submission)
        {
            return Err(Stop::Void(VoidRound::new(Cause::InputUnavailable, why.into())));
        }
        let mut is_excused = |limit| self.scheduler.excuse(entry.uid(), Excuse::Files, limit);
        unpacked.map_err(|unavailable| match unavailable {
            Unavailable::Missing(why) if entry.is_leader() && is_excused(self.context.hold()) => {
                let reason = format!("the leader's submission is not here yet: {why}");
                Stop::Void(VoidRound::new(Cause::InputUnavailable, reason))
            }
            Unavailable::Machine(why) if entry.is_leader() || is_excused(VOID_ROUNDS) => {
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

    async fn run<B: Batch>(
        &mut self,
        entry: &Entry,
        files: &Arc<Unpacked>,
        slot: Slot,
        batch: &mut B,
        has_started: fn(&B) -> bool,
    ) -> Result<Evaluation, Stop> {
        let Self { sandbox, limits, subnet, .. } = &*self;
        let uid = entry.response.uid;
        let setup = (sandbox, limits, subnet);
        let run = Box::pin(self.context.run_submission(uid, files, setup, batch));
        let Ok(run) = timeout_at(self.answers_due, run).await else {
            self.incident(entry, Incident::Interrupted { slot, saw_tasks: has_started(batch) })?;
            return Err(Stop::failed("timeout", "it did not finish in the time that a round has"));
        };
        let (mut run, is_loaded) = run.map_err(|fault| Stop::Void(fault.into()))?;
        if let Some(failure) = &mut run.failure
            && is_custom(&self.sandbox)
        {
            self.test_after_failure(entry, failure).await?;
        } else if !is_loaded && !self.is_runner_tested {
            self.test_runner().await.unwrap_or(Ok(())).map_err(|fault| Stop::Void(fault.into()))?;
        }
        // Resuming an already loaded submission does not prove that the runner can start.
        self.is_runner_tested |= !run.load_time.is_zero();
        Ok(run)
    }
}
