//! A validator's job in a competition: runs each submission on the round's tasks and scores its
//! answers. The evaluation of one submission is called a *turn*.
//!
//! A submission that causes a failure scores 0. A failure of this machine voids the round for
//! the track that it hits, and no submission may be able to keep voiding rounds
//! (`docs/spec/competitions.md`, "A validator's round").

mod answers;
mod custom_sandbox;
mod episodes;
mod excuses;
mod gpu;
mod history;
mod open_round;
mod turns;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_api::worker_params;
use ganglion_base::diagnostics::Diagnose as _;
use ganglion_consensus::ledger::{HeatTerms, State, Submission, SubmissionStatus, TrackState};
use ganglion_sandbox::{Limits, MachineFault, Sandbox, Subnet};
use ganglion_subnet::scores::VOID_ROUNDS;
use ganglion_subnet::scoring::{ScoreRows, submission_mean};
use ganglion_subnet::{Excuse, JobId, Response, RoundEnd, Scheduler};
use ganglion_types::extensions::Rules;
use ganglion_types::{Canonical as _, Competition, TrackId, Uid};
use ganglion_worker::reasons::Reasons;
use ganglion_worker::{Means, WorkerHandle};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use self::open_round::OpenRound;
use super::JobContext;
use super::validating::RoundTasks;
use crate::competition::submissions::{self, Submissions};
use crate::rounds::report::Cause;

pub(super) use self::history::History;

/// Why a submission lost some or all of its score in a round.
#[derive(Clone, Debug, Serialize, Deserialize)]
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

/// What one submission achieved in a round.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct TurnResult {
    scores: Vec<Option<i64>>,
    problem: Option<Problem>,
    reasons: Reasons,
    metrics: Means,
    /// Whether the metrics leave out no task that the submission failed.
    is_measured: bool,
    /// Whether the submission answered, but got no score.
    is_unscored: bool,
}

/// One submission in the current round.
#[derive(Debug)]
struct Entry {
    submission: Submission,
    response: Response,
    result: TurnResult,
}

impl Entry {
    fn new(state: &State, uid: Uid, result: TurnResult) -> Option<Self> {
        let hotkey = state.participant(uid)?.hotkey;
        let response = Response { hotkey, uid, outputs: Vec::new(), latency_ms: 0 };
        Some(Self { submission: state.submissions().get(&uid)?.clone(), response, result })
    }

    const fn uid(&self) -> Uid {
        self.response.uid
    }

    fn is_leader(&self) -> bool {
        self.submission.status == SubmissionStatus::Leading
    }

    fn scored(&self) -> usize {
        self.result.scores.iter().flatten().count()
    }

    fn mean(&self) -> u32 {
        u32::try_from(submission_mean(self.result.scores.iter().copied())).unwrap_or(0)
    }

    fn report(&self, epoch: u64) -> submissions::Round {
        let (problem, problem_code) =
            self.result.problem.clone().map(|problem| (problem.text, problem.code)).unzip();
        submissions::Round {
            epoch,
            score: self.mean().into(),
            problem,
            problem_code,
            reasons: self.result.reasons.most_frequent(),
            metrics: self.result.metrics.get(),
            has_gaps: !self.result.is_measured,
        }
    }
}

impl JobContext {
    /// Runs and scores the contestants. Returns one row of scores for each whose track counts, or
    /// no rows if the round is void or continues in the next epoch.
    pub(super) async fn evaluate(
        &self,
        made: JobId,
        contestants: Vec<Response>,
        deadline: Instant,
    ) -> ScoreRows {
        let made: BTreeMap<_, _> = TrackState::active(&self.state)
            .filter_map(|track| Some((track.id, self.tasks_of(made, track.id)?)))
            .collect();
        if made.is_empty() {
            return Vec::new();
        }
        let Some(dir) = self.workers.submissions().map(|it| it.dir().to_owned()) else {
            return Vec::new();
        };

        let began = Instant::now();
        let mut stored = Arc::clone(&self.history).lock_owned().await;
        let waited = began.elapsed();
        if stored.is_none() {
            *stored = Some(Box::pin(History::load(self, &dir)).await);
        }
        let history = stored.get_or_insert_default();

        let scores =
            Box::pin(self.play_round(made, &contestants, history, (waited, deadline))).await;
        if let Err(VoidRound(Some((cause, reason)))) = &scores {
            self.problem(*cause, format!("the round is void: {reason}"));
            if *cause == Cause::Storage {
                history.abandon();
            }
        }

        // The lock moves into the task, so the next round waits until the history is saved.
        let tracks: Vec<_> = TrackState::all(&self.state).map(|track| track.id).collect();
        tokio::spawn(async move { stored.get_or_insert_default().save(&dir, &tracks).await });
        scores.unwrap_or_default()
    }

    /// Starts each track's round on the tasks `made`, or continues its open one. It has `waited` for the
    /// last epoch's turns to end.
    async fn play_round(
        &self,
        made: BTreeMap<TrackId, Arc<RoundTasks>>,
        contestants: &[Response],
        history: &mut History,
        (waited, deadline): (Duration, Instant),
    ) -> Result<ScoreRows, VoidRound> {
        if contestants.is_empty() {
            made.values().take(1).for_each(|tasks| self.offer_samples(tasks));
            history.abandon();
            return Ok(Vec::new());
        }
        let runners = self.workers.runners().ok_or(VoidRound(None))?;
        let (sandbox, _) =
            runners.sandbox(&self.state).map_err(|why| VoidRound::new(Cause::NoWorker, why))?;

        history.scheduler.begin(&self.state, self.conditions_digest());
        // Only the check of a GPU outlasts its epoch, and a rival may have made it do so.
        let rules = self.state.hyperparameters().extensions.competition;
        if waited > turns::NOTICEABLE && rules.is_some_and(|rules| rules.gpu_memory_bytes > 0) {
            history.scheduler.delay();
        }
        self.note_scorers(&made, &mut history.scheduler);
        let turns = u32::try_from(contestants.len()).unwrap_or(1);
        self.open_rounds(history, made, deadline.saturating_duration_since(Instant::now()) / turns);
        let drawn = history.rounds.values().map(|round| round.tasks.epoch).min();
        let drawn = drawn.unwrap_or(self.epoch());
        self.play_tracks(history, &sandbox, deadline).await?;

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
            // A crowded heat needs several epochs for a round, which is nobody's fault.
            RoundEnd::Waiting(uids) if self.is_crowded() && history.scheduler.has_started() => {
                self.excuse_epoch();
                let waiting = uids.len();
                let text = format!("the heat's round continues: {waiting} of {turns} turns remain");
                self.problem(Cause::Continued, text);
                return Ok(Vec::new());
            }
            RoundEnd::Waiting(uids) => {
                let uids: Vec<_> = uids.iter().map(Uid::to_string).collect();
                format!("uid {} must still run on its tasks", uids.join(", "))
            }
        };

        self.excuse_epoch();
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

    /// Whether a track has more contestants than surely fit into an epoch.
    fn is_crowded(&self) -> bool {
        HeatTerms::of(&self.state.hyperparameters().extensions).is_some_and(|heats| {
            TrackState::active(&self.state)
                .any(|track| track.contestants().len() > heats.turns_per_epoch())
        })
    }

    /// Keeps the rounds that the scheduler continues, and gives each new one its tasks from `made`.
    fn open_rounds(
        &self,
        history: &mut History,
        made: BTreeMap<TrackId, Arc<RoundTasks>>,
        scoring_limit: Duration,
    ) {
        let History { scheduler, rounds } = history;
        let is_used = |tasks: &RoundTasks| scheduler.drawn(tasks.track) == Some(tasks.epoch);
        rounds.retain(|_, round| is_used(&round.tasks));
        for (track, tasks) in made.into_iter().filter(|(_, tasks)| is_used(tasks)) {
            rounds.entry(track).or_insert_with(|| OpenRound::new(tasks, scoring_limit));
        }
        // Unused tasks would take the space of the answers.
        self.made().retain(|tasks| tasks.epoch >= self.epoch().next() || is_used(tasks));
    }

    /// Tells the scheduler which scorers work. Only those have `made` tasks in this epoch.
    fn note_scorers(&self, made: &BTreeMap<TrackId, Arc<RoundTasks>>, scheduler: &mut Scheduler) {
        let waiting = scheduler.waiting(&[]);
        for track in TrackState::all(&self.state) {
            let has_turns = waiting.iter().any(|uid| track.contains(*uid));
            if !made.contains_key(&track.id) {
                scheduler.scorer_is_down(track.id);
                if has_turns {
                    scheduler.track_is_down(track.id);
                }
            } else if !has_turns {
                scheduler.scorer_is_ready(track.id);
            }
        }
    }

    /// Offers a turn to each contestant that has had none, one track after the other.
    async fn play_tracks(
        &self,
        History { scheduler, rounds }: &mut History,
        sandbox: &Sandbox,
        deadline: Instant,
    ) -> Result<(), VoidRound> {
        for entry in rounds.values().flat_map(|round| round.finished.values()) {
            self.report(|round| round.miner_answered(&entry.response.hotkey, entry.scored()));
            self.report_problem(entry);
        }

        let rules = self.state.hyperparameters().extensions.competition.ok_or(VoidRound(None))?;
        self.plan_loading(sandbox, &rules).await;
        let mut waiting = scheduler.waiting(&self.loaded.lock().await.uids());
        waiting.retain(|uid| !scheduler.is_down(TrackState::of_miner(&self.state, *uid).id));

        while let Some(first) = waiting.first() {
            let track = TrackState::of_miner(&self.state, *first);
            let uids: Vec<_> = waiting
                .extract_if(.., |uid| TrackState::of_miner(&self.state, *uid).id == track.id)
                .collect();
            let Some((mut round, scoring_limit, finished)) = rounds.get_mut(&track.id).and_then(
                |OpenRound { tasks, scoring_limit, finished, .. }| {
                    let round = Round::new(self, tasks, sandbox.clone(), scheduler, deadline)?;
                    Some((round, *scoring_limit, finished))
                },
            ) else {
                scheduler.track_is_down(track.id);
                continue;
            };

            let played = round.play(&uids, scoring_limit, finished).await;
            // A scorer that restarts would take CPU time from the next track's submissions.
            let is_out_of_time =
                round.has_run && !waiting.is_empty() && !round.is_scorer_ready().await;
            if let Err(void) = played {
                if matches!(void, VoidRound(Some((Cause::InputUnavailable, _)))) {
                    self.excuse_epoch();
                }
                self.void_track(track, void)?;
                scheduler.track_is_down(track.id);
            }
            if is_out_of_time {
                break;
            }
        }
        Ok(())
    }

    /// Reports why a track's round is void. Without tracks, that is the whole round's error.
    fn void_track(&self, track: TrackState<'_>, void: VoidRound) -> Result<(), VoidRound> {
        let Some(name) = track.name() else { return Err(void) };
        if let Some((cause, reason)) = void.0 {
            self.problem(cause, format!("the round of track {name} is void: {reason}"));
        }
        Ok(())
    }

    fn report_problem(&self, entry: &Entry) {
        if let Some(Problem { code, text }) = entry.result.problem.clone() {
            // A round's report also goes into logs and a testnet's report, which people pass on.
            let scorer = self.scorer_of(TrackState::of_miner(&self.state, entry.uid()).id);
            let text = if scorer.is_some_and(|it| it.withholds_texts()) { code } else { text };
            self.report(|round| round.miner_problem(&entry.response.hotkey, text));
        }
    }

    /// Identifies the limits and the shared task params under which scores are comparable.
    fn conditions_digest(&self) -> String {
        let rules = self.state.hyperparameters().extensions.competition;
        let params = self.state.task_params().map(worker_params);
        let mut bytes = rules.map_or_default(|rules| rules.to_bytes());
        bytes.extend(serde_json::to_vec(&params).unwrap_or_default());
        blake3::hash(&bytes).to_string()
    }

    fn hold(&self) -> u32 {
        self.state.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold.into())
    }

    /// Whether the scorer is blamed for scoring none of one track's `entries`. This uses an excuse.
    fn is_unscored(&self, entries: &[&Entry], scheduler: &mut Scheduler) -> bool {
        // Rules 3 pay through a few zeros, so there a leader alone cannot make them void.
        let witnesses =
            if self.state.hyperparameters().extensions.rules >= Rules::V3 { 2 } else { 1 };
        let Some(leader) = entries.iter().find(|entry| entry.is_leader()) else { return false };
        leader.result.is_unscored
            && entries.iter().all(|entry| entry.scored() == 0)
            && entries.iter().filter(|entry| entry.result.is_unscored).count() >= witnesses
            && scheduler.excuse(leader.uid(), Excuse::Unscored, VOID_ROUNDS.max(self.hold()))
    }

    /// Adds each submission's result to the report for its author, and returns all scores. `means`
    /// has the mean scores to publish.
    fn conclude(
        &self,
        history: &mut History,
        means: &BTreeMap<Uid, u32>,
    ) -> Result<ScoreRows, VoidRound> {
        let History { scheduler, rounds } = history;
        let closed = rounds.extract_if(.., |track, _| scheduler.drawn(*track).is_none());
        let (tasks, turns): (Vec<_>, Vec<_>) =
            closed.map(|(_, round)| (round.tasks, round.finished)).unzip();
        tasks.iter().take(1).for_each(|tasks| self.offer_samples(tasks));
        let mut entries: BTreeMap<Uid, Entry> = turns.into_iter().flatten().collect();
        entries.retain(|uid, _| means.contains_key(uid));
        let scored = entries.values().map(Entry::scored).max().unwrap_or(0);
        self.report(|round| round.scored(scored));
        for track in TrackState::active(&self.state) {
            let own: Vec<_> =
                entries.values().filter(|entry| track.contains(entry.uid())).collect();
            if self.is_unscored(&own, scheduler) {
                self.excuse_epoch();
                let reason = "the scorer gave no score to any answer. See the node's log";
                self.void_track(track, VoidRound::new(Cause::ScorerFailed, reason.into()))?;
                entries.retain(|uid, _| !track.contains(*uid));
            }
        }

        if let Some(submissions) = self.workers.submissions() {
            let only_codes = tasks.iter().any(|tasks| tasks.is_private);
            let rounds =
                entries.values().map(|entry| (&entry.submission, entry.report(self.epoch().get())));
            submissions.note_rounds(rounds.collect(), only_codes);
        }

        let mut scores = ScoreRows::new();
        for (uid, mut entry) in entries {
            if means[&uid] != entry.mean() {
                entry.result.scores.fill(Some(means[&uid].into()));
            }
            // The miner may have rotated its hotkey since its turn.
            if let Some(miner) = self.state.participant(uid) {
                scores.push((miner.hotkey, entry.result.scores));
            }
        }
        Ok(scores)
    }
}

/// One track's turns in one epoch. Submissions run one at a time, so that none can take CPU time
/// or memory from another.
struct Round<'a> {
    context: &'a JobContext,
    made: &'a RoundTasks,
    scheduler: &'a mut Scheduler,
    scorer: WorkerHandle,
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
    /// Whether one of these turns has started.
    has_run: bool,
    /// The time that they have waited for their files.
    unpacking: Duration,
    /// The time that the GPU's check took before the latest turn.
    gpu_check_time: Duration,
}
