//! A competition's submission, and the report of its results.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, BufReader, BufWriter, Seek as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_api::show_metric;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_sandbox::archive::{self, ArchiveError};
use ganglion_sandbox::{Evaluation, Played, Resident};
use ganglion_subnet::scoring::submission_mean;
use ganglion_worker::reasons::Reasons;
use ganglion_worker::{Means, Measure, SCORE_ONE};
use serde_json::{Value, json};

use super::headroom::{SpaceUse, TimeUse};
use super::limits::Exceeded;
use super::plan::Plan;
use super::reasons;
use super::report::Problem;
use super::sample::Sample;
use super::standings::Standing;

/// A submission, with its results over all rounds.
#[derive(Debug, Default)]
pub struct Contestant {
    /// Where it is unpacked.
    pub(super) dir: PathBuf,
    /// Size of the archive, unless the submission breaks a rule of the format.
    bytes: Option<u64>,
    /// The stable code and the message, if the submission scores 0.
    failure: Option<(&'static str, String)>,
    rounds: Vec<Evaluation>,
    tasks: u32,
    /// Sum of what the scorer gave its answers, in millionths, before any rule of pay applies.
    pub(super) points: i64,
    /// Its score in each round that counted, in millionths.
    pub(super) means: Vec<i64>,
    /// Its score for each task of each round, as the ledger counts them. A void round has none.
    pub(super) scores: Vec<Vec<i64>>,
    pub(super) reasons: Reasons,
    /// The first reason why a whole round did not count for it.
    pub(super) lost_round: Option<String>,
    pub(super) sample: Option<Sample>,
    pub(super) metrics: Means,
    /// The episodes of each round, if the subnet has them.
    episodes: Vec<Played>,
    pub(super) resident: Resident,
    /// Whether it had passed when its [error](Self::error) was settled, if that has happened.
    settled: Option<Result<(), String>>,
}

fn unusable_temporary(error: io::Error) -> Failure {
    let message = format!("cannot use the temporary directory: {error}");
    Failure::environment(Code::EVALUATION_FILES, message)
}

/// Checks that the file or directory of an entry exists.
///
/// # Errors
/// If it does not.
pub fn require_entry(path: &Path) -> Result<(), Failure> {
    path.metadata().map(drop).map_err(|error| {
        let message = format!("cannot read the submission {}: {error}", path.display());
        Failure::input(Code::EVALUATION_FILES, message)
    })
}

fn seconds(ms: u64) -> String {
    format!("{:.2} s", ms as f64 / 1e3)
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

impl Contestant {
    /// Takes a submission that is unpacked in `dir`.
    #[must_use]
    pub fn unpacked(dir: PathBuf) -> Self {
        Self { dir, resident: Resident::staying(), ..Self::default() }
    }

    /// Packs the submission at `path`, and unpacks it into `dir`.
    ///
    /// # Errors
    /// If its files cannot be read or written.
    pub fn packed(path: &Path, dir: PathBuf, plan: &Plan) -> Result<Self, Failure> {
        require_entry(path)?;
        let file = tempfile::tempfile().map_err(unusable_temporary)?;
        match archive::pack(path, BufWriter::new(&file), plan.competition.max_bytes) {
            Ok(_) => Self::of_archive(&file, dir, plan),
            failed => Self::new(failed, dir),
        }
    }

    /// Unpacks a submission's archive into `dir`.
    ///
    /// # Errors
    /// If its files cannot be read or written.
    pub fn of_archive(mut file: &File, dir: PathBuf, plan: &Plan) -> Result<Self, Failure> {
        let bytes = file.metadata().map_err(unusable_temporary)?.len();
        file.rewind().map_err(unusable_temporary)?;
        let unpacked = archive::unpack(BufReader::new(file), &dir, plan.competition.max_bytes);
        Self::new(unpacked.map(|()| bytes), dir)
    }

    /// An invalid submission scores 0, whereas a fault of this machine is an error.
    fn new(repacked: Result<u64, ArchiveError>, dir: PathBuf) -> Result<Self, Failure> {
        if let Err(error @ ArchiveError::Io { .. }) = &repacked {
            return Err(Failure::environment(Code::EVALUATION_FILES, error.to_string()));
        }
        let failure = repacked.as_ref().err().map(|why| (why.code(), why.to_string()));
        let bytes = match repacked {
            Ok(bytes) | Err(ArchiveError::TooLarge { bytes, .. }) => Some(bytes),
            Err(_) => None,
        };
        Ok(Self { bytes, failure, ..Self::unpacked(dir) })
    }

    /// Returns whether it scores 0, whatever it answers.
    #[must_use]
    pub const fn has_failed(&self) -> bool {
        self.failure.is_some()
    }

    /// Returns why no round gave it a score, if it answered every task and so is not to blame.
    #[must_use]
    pub fn void_reason(&self) -> Option<&str> {
        let is_void = !self.has_failed() && self.first_error().is_none() && self.means.is_empty();
        if is_void { self.lost_round.as_deref() } else { None }
    }

    /// Records the scores of a round's tasks, or `None` if the round is void.
    pub(super) fn add_scores(&mut self, scores: Option<Vec<Option<i64>>>) {
        self.means.extend(scores.iter().map(|all| submission_mean(all.iter().copied())));
        let counted = |score| submission_mean(std::iter::once(score));
        self.scores.push(scores.into_iter().flatten().map(counted).collect());
    }

    /// Forgets the scores of its last round, if that has the number `round`.
    pub(super) fn drop_scores_of(&mut self, round: u32) {
        let dropped = if self.scores.len() == round as usize { self.scores.pop() } else { None };
        if dropped.is_some_and(|scores| !scores.is_empty()) {
            self.means.pop();
        }
    }

    /// Lets the rounds so far decide whether it passes. A comparison runs as many more as fit into
    /// its time, and an exit code must not depend on the machine's speed.
    pub(super) fn settle(&mut self) {
        self.settled = Some(self.problem().map_or(Ok(()), Err));
    }

    /// Returns the [problem](Self::problem) that fails a check.
    pub fn error(&self) -> Option<String> {
        self.settled.clone().map_or_else(|| self.problem(), Result::err)
    }

    /// Records why the scores of a round of `tasks` tasks do not count.
    pub(super) fn lose_round(&mut self, reason: String, tasks: usize) {
        self.reasons.add_important(&reason, tasks);
        self.lost_round.get_or_insert(reason);
    }

    pub(super) fn add_round(&mut self, evaluation: Evaluation, tasks: usize) {
        self.tasks += u32::try_from(tasks).unwrap_or(0);
        if let Some(failure) = evaluation.failure.clone() {
            self.failure = Some((failure.reason.code(), failure.message));
            if self.settled.is_none() {
                self.points = 0;
                self.means.clear();
                self.scores.clear();
            }
        }
        self.rounds.push(evaluation);
    }

    pub(super) fn standing(self, plan: &Plan) -> Standing {
        let has_answered = self.failure.is_none() && self.answered() == self.tasks;
        let code = if has_answered { Code::WORKER_ZERO } else { Code::SUBMISSION_FAILED };
        Standing {
            score: self.score(),
            is_unscored: self.void_reason().is_some(),
            time: self.peak(|round| Some(ms(round.time))).map(Duration::from_millis),
            times: self.times(plan),
            spaces: self.spaces(plan),
            hint: self.hint(plan),
            problems: Vec::from_iter(self.error().map(|message| Problem { code, message })),
            reason: self.reasons.most_frequent().into_iter().next().map(|(text, _)| text),
            bytes: self.bytes.unwrap_or(0),
            task_scores: self.scores,
            metrics: self.metrics,
            lost_round: self.lost_round,
            sample: self.sample,
            ..Standing::default()
        }
    }

    /// Adds a round of episodes, of which there were `tasks`.
    pub(super) fn add_episodes(&mut self, played: Played, tasks: usize) {
        let scores = (0..tasks).map(|task| played.scores.get(task).copied().flatten());
        self.add_scores(Some(scores.collect()));
        self.points += played.scores.iter().flatten().sum::<i64>();
        self.metrics.merge(&played.metrics);
        for (text, count) in played.reasons.most_frequent() {
            self.reasons.add_important(&text, count as usize);
        }
        self.episodes.push(played);
    }

    /// Returns the runner's output before its most recent problem, such as a traceback.
    pub fn log(&self) -> &[String] {
        self.rounds
            .iter()
            .map(|round| &round.log[..])
            .rfind(|log| !log.is_empty())
            .unwrap_or_default()
    }

    /// Formats its metrics, one on each line.
    pub fn metric_lines(&self) -> String {
        let line = |metric: &Measure| {
            format!(
                "metric     {} {}, {} is better\n",
                metric.name,
                show_metric(metric.value, &metric.unit),
                metric.better.name()
            )
        };
        self.metrics.get().iter().map(line).collect()
    }

    fn score(&self) -> f64 {
        // The last round of a comparison can have fewer tasks than the others.
        let sizes = self.scores.iter().map(|round| round.len() as i64).filter(|size| *size > 0);
        let total: i64 = self.means.iter().zip(sizes.clone()).map(|(mean, size)| mean * size).sum();
        total as f64 / (sizes.sum::<i64>().max(1) * SCORE_ONE) as f64
    }

    /// Counts the runner's outputs. In episodes, each action is one output.
    fn outputs(&self) -> u32 {
        self.rounds.iter().map(|round| round.answered).sum()
    }

    /// Counts the answered tasks, or the finished episodes.
    fn answered(&self) -> u32 {
        if self.episodes.is_empty() {
            return self.outputs();
        }
        self.episodes
            .iter()
            .flat_map(|round| &round.scores)
            .map(|score| u32::from(score.is_some()))
            .sum()
    }

    fn first_error(&self) -> Option<&str> {
        self.rounds.iter().find_map(|round| round.first_error.as_deref())
    }

    /// Returns the maximum of `figure` over all rounds.
    fn peak(&self, figure: impl Fn(&Evaluation) -> Option<u64>) -> Option<u64> {
        self.rounds.iter().filter_map(figure).max()
    }

    /// Returns why it lost some or all of its score.
    pub fn problem(&self) -> Option<String> {
        if let Some((code, message)) = &self.failure {
            return Some(format!("the evaluation failed ({code}): {message}"));
        }
        let missing = self.tasks - self.answered();
        let tasks = self.tasks;
        if let Some(round) = self.episodes.iter().find(|round| round.problem.is_some()) {
            let (code, text) = round.problem.as_ref()?;
            let detail = match &round.environment_error {
                Some((_, error)) if *code == "environment_failed" => {
                    format!(": {}", error.detail())
                }
                _ => String::new(),
            };
            return Some(format!(
                "{missing} of {tasks} episodes were lost ({code}): {text}{detail}"
            ));
        }
        match self.first_error() {
            Some(error) => Some(format!("{missing} of {tasks} tasks got no answer: {error}")),
            None => (self.points == 0)
                .then(|| format!("every answer scored 0{}", reasons::reason_suffix(&self.reasons))),
        }
    }

    /// Returns each resource's JSON key, label, peak usage, limit and formatter.
    fn resources(&self, plan: &Plan) -> Vec<Resource> {
        let limits = &plan.competition;
        let time = self.peak(|round| Some(ms(round.time)));
        let memory = self.peak(|round| Some(round.usage?.memory_bytes));
        let processes = self.peak(|round| Some(round.usage?.processes.into()));
        let scratch = self.peak(|round| Some(round.usage?.scratch_bytes));
        let mut all: Vec<Resource> = vec![
            ("bytes", "size", self.bytes, limits.max_bytes, show_bytes),
            ("time_ms", "time", time, limits.time_limit_ms, seconds),
            ("memory_bytes", "memory", memory, limits.memory_bytes, show_bytes),
            ("processes", "processes", processes, limits.processes.into(), |n| n.to_string()),
            ("scratch_bytes", "scratch", scratch, limits.scratch_bytes, show_bytes),
        ];
        if limits.max_steps > 0 {
            let used = self.episodes.iter().map(|round| ms(round.environment_time)).max();
            all.insert(
                2,
                ("environment_ms", "env. time", used, limits.environment_time_ms, seconds),
            );
        }
        if limits.load_time_ms > 0 {
            let used = self.peak(|round| Some(ms(round.load_time)));
            all.insert(1, ("load_ms", "loading", used, limits.load_time_ms, seconds));
        }
        all
    }

    /// Returns what it used of each time limit.
    fn times(&self, plan: &Plan) -> Vec<TimeUse> {
        let loading = self.rounds.iter().map(|round| round.load_time).max().unwrap_or_default();
        let time_use = |(key, _, used, limit, _): Resource| {
            let (setting, loading) = match key {
                "time_ms" if plan.competition.load_time_ms == 0 => ("time_limit", loading),
                "time_ms" => ("time_limit", Duration::ZERO),
                "load_ms" => ("load_time", Duration::ZERO),
                "environment_ms" => ("environment_time", Duration::ZERO),
                _ => return None,
            };
            let [used, limit] = [used?, limit].map(Duration::from_millis);
            Some(TimeUse { setting, used, limit, loading })
        };
        self.resources(plan).into_iter().filter_map(time_use).collect()
    }

    /// Returns what it used of its memory and scratch space.
    fn spaces(&self, plan: &Plan) -> Vec<SpaceUse> {
        let space_use = |(key, setting, used, limit, _): Resource| {
            let used = used?;
            matches!(key, "memory_bytes" | "scratch_bytes").then_some(SpaceUse {
                setting,
                used,
                limit,
            })
        };
        self.resources(plan).into_iter().filter_map(space_use).collect()
    }

    /// Names the limits that the submission could exceed on a validator, and any problem that does
    /// not fail the check.
    pub fn warnings(&self, plan: &Plan) -> Vec<String> {
        let later = if self.error().is_none() { self.problem() } else { None };
        let later = later.map(|why| format!("the entry passed the first round, but later {why}"));
        if self.failure.is_some() {
            return Vec::from_iter(later);
        }
        let times = self.times(plan).into_iter().map(|it| it.warning("the entry", &plan.reader));
        let spaces = self.spaces(plan).into_iter().map(|it| it.warning("the entry", &plan.reader));
        times.chain(spaces).flatten().chain(later).collect()
    }

    /// Says what to change, if its [problem](Self::problem) is that it exceeded a limit.
    pub fn hint(&self, plan: &Plan) -> Option<String> {
        let limits = &plan.competition;
        let in_episodes = || self.episodes.iter().find_map(|round| round.problem.as_ref());
        let (code, _) = self.failure.as_ref().or_else(in_episodes)?;
        // Answering adds to a round's time, so a round without that time ended while loading.
        let is_loading = self.rounds.last().is_some_and(|round| {
            round.time == if limits.load_time_ms > 0 { Duration::ZERO } else { round.load_time }
        });
        let exceeded = match *code {
            "too_large" => Exceeded::Size(self.bytes?),
            "timeout" if is_loading && limits.load_time_ms > 0 => Exceeded::LoadTime,
            "timeout" if is_loading => Exceeded::TimeWhileLoading,
            "timeout" => Exceeded::Time,
            "environment_slow" => Exceeded::EnvironmentTime,
            "too_many_steps" => Exceeded::Steps,
            "memory" => Exceeded::Memory,
            "processes" => Exceeded::Processes,
            "scratch" => Exceeded::Scratch,
            _ => return None,
        };
        Some(exceeded.hint(limits, &plan.reader))
    }

    fn loads(&self) -> usize {
        self.rounds.iter().filter(|round| !round.load_time.is_zero()).count()
    }

    /// Returns the report as JSON.
    pub fn json(&self, plan: &Plan) -> Value {
        let resources = self.resources(plan);
        let used: Value = resources.iter().map(|(key, _, used, ..)| (*key, *used)).collect();
        let limits: Value = resources.iter().map(|(key, _, _, limit, _)| (*key, *limit)).collect();
        let failure = self.failure.as_ref();
        json!({
            "schema": "ganglion/submission-check/1",
            "ok": self.error().is_none(),
            "score": self.score(),
            "metrics": self.metrics.get(),
            "reasons": reasons::json(&self.reasons),
            "failure": failure.map(|(code, message)| json!({"code": code, "message": message})),
            "rounds": self.rounds.len(),
            "tasks": self.tasks,
            "answered": self.answered(),
            "steps": (!self.episodes.is_empty()).then(|| self.outputs()),
            "first_error": self.first_error(),
            "log": self.log(),
            "load_ms": self.peak(|round| Some(ms(round.load_time))),
            "loads": self.loads(),
            "unloaded": if plan.competition.keep_loaded { self.resident.unloaded } else { None },
            "used": used,
            "limits": limits,
            "warnings": self.warnings(plan),
        })
    }

    /// Formats the report.
    pub fn text(&self, plan: &Plan) -> String {
        let mut text = format!("score      {:.4}\n", self.score()) + &self.metric_lines();
        for (name, reason) in reasons::lines(&self.reasons) {
            let _ = writeln!(text, "{name:<10} {reason}");
        }
        if let Some(load) = self.peak(|round| Some(ms(round.load_time))) {
            let done = self.answered();
            let all = self.tasks;
            let steps = self.outputs();
            let _ = if self.episodes.is_empty() {
                writeln!(text, "answered   {done} of {all} tasks")
            } else {
                writeln!(text, "finished   {done} of {all} episodes in {steps} steps")
            };
            if plan.competition.load_time_ms == 0 {
                let _ = writeln!(text, "loading    {}", seconds(load));
            } else if plan.competition.keep_loaded {
                let why =
                    self.resident.unloaded.map(|why| format!("; it cannot stay loaded: {why}"));
                let _ = writeln!(text, "loads      {}{}", self.loads(), why.unwrap_or_default());
            }
        }
        for (_, name, used, limit, show) in self.resources(plan) {
            if let Some(used) = used {
                let _ = writeln!(text, "{name:<10} {} of {}", show(used), show(limit));
            }
        }
        text
    }
}

type Resource = (&'static str, &'static str, Option<u64>, u64, fn(u64) -> String);
