//! `worker check --submission`: evaluates a competition's submission as validators do.

use std::fmt::Write as _;
use std::io::{self, Seek as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ganglion_api::competition::Leaderboard;
use ganglion_api::internal::show_metric;
use ganglion_config::paths::command::expand_home;
use ganglion_runtime::sandbox::limits_of;
use ganglion_sandbox::archive::{self, ArchiveError};
use ganglion_sandbox::internal::{Played, Resident};
use ganglion_sandbox::{Answer, Batch, Evaluation, Sandbox, Settings};
use ganglion_worker::internal::{Means, Measure};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::episodes::{self, RoundTasks};
use super::joined::Joined;
use super::plan::{Plan, command_words};
use super::reasons;
use super::report::Problem;
use super::sample::Sample;
use super::standings::Standing;
use super::{CheckArgs, failed, play, weighing};
use crate::api::Client;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::compete::download::download;
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::units::show_bytes;
use crate::worker::reasons::Reasons;
use crate::worker::{self, MadeTask, Role, SCORE_ONE, WorkerHandle};
use crate::workers::subnet_of;

/// How long the download of the leader may stall.
const DOWNLOAD_STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A busy validator can be this many times slower than an idle machine.
const TIME_HEADROOM: u64 = 10;

/// Flags of a check that evaluates a submission.
#[derive(Debug, Args)]
#[command(next_help_heading = "A submission to a competition")]
#[group(skip)]
pub(super) struct SubmissionArgs {
    /// Evaluate this file or directory in the sandbox, as validators will
    #[arg(long, value_name = "PATH")]
    #[arg(conflicts_with_all = ["draws", "scorer", "validators"])]
    pub(super) submission: Option<PathBuf>,
    /// The program that loads the submission, quoted as for a shell; or give it after --
    #[arg(long, value_name = "COMMAND", requires = "submission", conflicts_with = "command")]
    runner: Option<String>,
    /// File or directory that the runner may read; may be repeated
    #[arg(long = "runner-path", value_name = "PATH", requires = "submission")]
    runner_paths: Vec<PathBuf>,
    /// Your own sandbox, to which the runner's command is appended [default: bubblewrap]
    #[arg(long, value_name = "COMMAND", requires = "submission")]
    sandbox_command: Option<String>,
    /// Also evaluate the current leader on the same tasks; needs a running node
    #[arg(long, requires = "submission")]
    leader: bool,
    #[command(flatten)]
    pub(super) api: ApiArgs,
}

/// Results of evaluating one submission over all rounds.
#[derive(Debug, Default)]
struct Outcome {
    /// Size of the archive, if it could be made.
    bytes: Option<u64>,
    /// The stable code and the message, if the submission scores 0.
    failure: Option<(&'static str, String)>,
    rounds: Vec<Evaluation>,
    tasks: u32,
    /// Sum of all scores, in millionths.
    points: i64,
    reasons: Reasons,
    sample: Option<Sample>,
    metrics: Means,
    /// The episodes of each round, if the subnet has them.
    episodes: Vec<Played>,
    resident: Resident,
}

pub(super) async fn check(global: &Global, path: &Path, args: &CheckArgs) -> Result<(), Failure> {
    let SubmissionArgs { runner, leader, api, .. } = &args.submission;
    let has_programs =
        args.rounds.validator.is_some() && (runner.is_some() || !args.command.is_empty());
    let uses_node = !args.rounds.names_subnet() && (!has_programs || *leader);
    let mut joined = if uses_node { Joined::competition(global, api) } else { None };
    let manifest = joined.as_ref().map(|node| node.manifest.clone());
    let own_track = joined.as_ref().and_then(Joined::track);
    let mut plan = Plan::with_default(&args.rounds, manifest, own_track)?;
    plan.note_track(&args.rounds);
    let sandbox = sandbox(global, args, &mut plan, joined.as_mut()).await?;

    let mut progress = ProgressLine::new();
    let mut outcome = Outcome::default();
    let mut rival = None;
    let temporary = tempfile::tempdir().map_err(unusable_temporary)?;
    let [dir, leader_dir] = ["submission", "leader"].map(|name| temporary.path().join(name));
    progress.show("packing the submission");
    match repack(path, &dir, plan.competition.max_bytes)? {
        Err(refusal) => outcome.failure = Some((refusal.code(), refusal.to_string())),
        Ok(bytes) => {
            outcome.bytes = Some(bytes);
            let mut all = vec![(&mut outcome, dir.as_path())];
            if *leader && has_leader(&api.client(global)?, &plan)? {
                let name =
                    plan.track.as_ref().map_or("leader".into(), |name| format!("leader:{name}"));
                download(&api.client(global)?, &name, &leader_dir, DOWNLOAD_STALL_TIMEOUT)
                    .map_err(|failure| {
                        failure.with_hint("Omit --leader to check your submission alone.")
                    })?;
                all.push((rival.insert(Outcome::default()), &leader_dir));
            }
            let validator = play::spawn(&plan, Role::Validator, &plan.validator)?;
            let played =
                play_rounds(&mut all, &mut plan, &validator, &sandbox, &mut progress).await;
            validator.stop().await;
            played?;
        }
    }
    progress.clear();

    if global.json {
        let mut report = plan.with_track(outcome.json(&plan));
        report["leader"] = rival.map(|leader| leader.json(&plan)).into();
        output::print_json(&report)?;
    } else {
        let comparison = rival.map(|leader| outcome.comparison(&leader)).unwrap_or_default();
        output::print(&(outcome.text(&plan) + &comparison))?;
        for warning in outcome.warnings(&plan) {
            output::note(&format!("Warning: {warning}"));
        }
        if !outcome.log().is_empty() {
            output::note(&format!("The runner's last output:\n  {}", outcome.log().join("\n  ")));
        }
    }
    outcome.problem().map_or(Ok(()), |why| Err(Failure::check(Code::SUBMISSION_FAILED, why)))
}

/// Evaluates several submissions on the same tasks. They are unpacked below `scratch`.
pub(super) async fn compare(
    plan: &mut Plan,
    sandbox: &Sandbox,
    paths: &[&Path],
    scratch: &Path,
) -> Result<Vec<Standing>, Failure> {
    let mut entries = Vec::new();
    for (number, path) in paths.iter().enumerate() {
        let dir = scratch.join(number.to_string());
        let failure = repack(path, &dir, plan.competition.max_bytes)?.err();
        let failure = failure.map(|refusal| (refusal.code(), refusal.to_string()));
        entries.push((Outcome { failure, ..Outcome::default() }, dir));
    }

    let mut all: Vec<_> =
        entries.iter_mut().map(|(outcome, dir)| (outcome, dir.as_path())).collect();
    let validator = play::spawn(plan, Role::Validator, &plan.validator)?;
    let played = play_rounds(&mut all, plan, &validator, sandbox, &mut ProgressLine::new()).await;
    validator.stop().await;
    played?;
    Ok(entries.into_iter().map(|(outcome, _)| outcome.standing(plan)).collect())
}

fn has_leader(client: &Client, plan: &Plan) -> Result<bool, Failure> {
    let query = plan.track.as_ref().map_or_else(String::new, |name| format!("?track={name}"));
    let board: Leaderboard = client.get(&format!("/v1/competition{query}"))?;
    if board.leader.is_none() {
        output::note("There is no leader, so your submission is checked alone.");
    }
    Ok(board.leader.is_some())
}

fn missing(flag: &str) -> Failure {
    Failure::input(Code::USAGE, format!("--submission needs {flag}")).with_hint(
        "Give --validator 'python3 validator.py' --runner 'python3 runner.py', or a --testnet file \
         that names both. After `ganglion join`, a competition's package provides them.",
    )
}

async fn sandbox(
    global: &Global,
    args: &CheckArgs,
    plan: &mut Plan,
    joined: Option<&mut Joined>,
) -> Result<Sandbox, Failure> {
    let SubmissionArgs { runner, runner_paths, sandbox_command, .. } = &args.submission;
    let runner = runner.as_deref().map(|line| command_words("runner", line)).transpose()?;
    let mut settings = Settings::default();
    let otherwise = if args.command.is_empty() { &plan.runner } else { &args.command };
    settings.runner = expand_home(runner.as_ref().unwrap_or(otherwise))?;
    settings.runner_paths.clone_from(runner_paths);
    if let Some(line) = sandbox_command {
        settings.sandbox_command = expand_home(&command_words("sandbox-command", line)?)?;
    }
    settings.private = vec![global.home().path().to_owned()];
    let packaged = match joined {
        Some(joined) => joined.complete(global, plan, &mut settings).await?,
        None => None,
    };
    settings.scorer = expand_home(&plan.validator)?;
    match (settings.scorer.is_empty(), settings.runner.is_empty() && packaged.is_none()) {
        (true, _) => Err(missing("--validator")),
        (_, true) => Err(missing("--runner")),
        _ => Ok(packaged.unwrap_or_else(|| Sandbox::new(settings))),
    }
}

fn unusable_temporary(error: io::Error) -> Failure {
    let message = format!("cannot use the temporary directory: {error}");
    Failure::environment(Code::EVALUATION_FILES, message)
}

/// Packs the submission and unpacks it into `dir`. The inner error means that the submission is
/// invalid; the outer one is a local failure.
fn repack(path: &Path, dir: &Path, max_bytes: u64) -> Result<Result<u64, ArchiveError>, Failure> {
    if let Err(error) = path.metadata() {
        let message = format!("cannot read the submission {}: {error}", path.display());
        return Err(Failure::input(Code::EVALUATION_FILES, message));
    }
    let mut file = tempfile::tempfile().map_err(unusable_temporary)?;
    let packed = archive::pack(path, &file, max_bytes);
    file.rewind().map_err(unusable_temporary)?;
    match packed.and_then(|bytes| archive::unpack(&file, dir, max_bytes).map(|()| bytes)) {
        Err(error) if error.is_machine_fault() => {
            Err(Failure::environment(Code::EVALUATION_FILES, error.to_string()))
        }
        repacked => Ok(repacked),
    }
}

/// One round's tasks and the answers so far.
struct Round<'a> {
    number: u32,
    tasks: Vec<MadeTask>,
    answers: Vec<Answer>,
    progress: &'a mut ProgressLine,
}

impl Batch for Round<'_> {
    async fn next_input(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.tasks.get(self.answers.len()).map(|task| task.input.clone()))
    }

    async fn answered(&mut self, answer: Answer) -> io::Result<()> {
        self.answers.push(answer);
        let number = self.number;
        let done = self.answers.len();
        let all = self.tasks.len();
        self.progress.show(&format!("round {number}: {done} of {all} tasks"));
        Ok(())
    }
}

impl Round<'_> {
    /// Scores the answers and returns their sum, in millionths.
    async fn score(
        self,
        plan: &Plan,
        validator: &WorkerHandle,
        outcome: &mut Outcome,
    ) -> Result<i64, Failure> {
        self.progress.show(&format!("round {}: scoring", self.number));
        let time = play::MIN_TIMEOUT.max(Duration::from_millis(plan.times.scoring_ms));
        let deadline = Instant::now() + time;
        let hotkey = play::hotkey(Role::Miner);
        let validator = validator.in_epoch(self.number.into());
        let mut points = 0;
        for (task, answer) in self.tasks.into_iter().zip(self.answers) {
            let Ok(output) = answer.output else { continue };
            let latency_ms = ms(answer.latency);
            let answer =
                worker::Answer { uid: 0, output: Some(output.clone()), latency_ms, error: None };
            let scored = validator.assess(task.clone(), vec![(hotkey.clone(), answer)], deadline);
            let (scored, given, metrics) =
                scored.await.map_err(|error| failed("the validator's score failed", &error))?;

            let reason = reasons::reason_of(&scored, &given, 0);
            if let Some(reason) = &reason {
                outcome.reasons.add(reason);
            }
            let score = scored.scores.first().copied().flatten();
            Sample::keep_worst(&mut outcome.sample, &task, Some(&output), score, reason);
            metrics.iter().for_each(|sample| outcome.metrics.add(sample));
            points += scored.scores.into_iter().flatten().sum::<i64>();
        }
        Ok(points)
    }
}

fn seconds(ms: u64) -> String {
    format!("{:.2} s", ms as f64 / 1e3)
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Evaluates the submission in each directory on the same tasks.
async fn play_rounds(
    all: &mut [(&mut Outcome, &Path)],
    plan: &mut Plan,
    validator: &WorkerHandle,
    sandbox: &Sandbox,
    progress: &mut ProgressLine,
) -> Result<(), Failure> {
    let started = play::start(&[("validator", validator)], progress).await?;
    episodes::default_limits(plan, validator);
    let mut rules = plan.rules;
    rules.extensions.competition = Some(plan.competition);
    weighing::check_features(validator, &rules)?;

    let mut subnet = subnet_of(&plan.subnet, &plan.task, &plan.competition);
    subnet.track.clone_from(&plan.track);
    if subnet.task.is_empty() {
        let mut named = started.iter().flat_map(|validator| &validator.info.tasks);
        let named = named.find(|task| *task != worker::protocol::ANY_TASK);
        subnet.task = named.cloned().unwrap_or_default();
    }
    let limits = limits_of(&plan.competition);
    for (outcome, _) in all.iter_mut() {
        outcome.resident = Resident::staying();
    }

    for number in 1..=plan.rounds.unwrap_or(1) {
        let tasks = play::make_batch(validator, plan, number, 0).await?;
        episodes::check(validator, None).await?;
        for (outcome, dir) in all.iter_mut().filter(|(outcome, _)| outcome.failure.is_none()) {
            outcome.tasks += plan.task.batch_size;
            progress.show(&format!("round {number}: loading the submission"));
            if plan.competition.max_steps > 0 {
                let mut round =
                    RoundTasks { number, tasks: &tasks, progress }.episodes(plan, validator);
                let run = outcome.resident.evaluate(sandbox, dir, &limits, &subnet, &mut round);
                let mut evaluation = Box::pin(run).await?;
                let played = round.finish(&mut evaluation);
                if let Some((task, _)) = played.environment_error {
                    validator.clone().unblock().await;
                    episodes::check(validator, tasks.get(task).cloned()).await?;
                }
                outcome.add_episodes(played);
                outcome.add_round(evaluation);
                continue;
            }
            let mut round = Round { number, tasks: tasks.clone(), answers: Vec::new(), progress };
            let run = outcome.resident.evaluate(sandbox, dir, &limits, &subnet, &mut round).await?;
            outcome.add_round(run);
            if outcome.failure.is_none() {
                outcome.points += round.score(plan, validator, outcome).await?;
            }
        }
        if all[0].0.failure.is_some() {
            break;
        }
    }
    Ok(())
}

impl Outcome {
    fn add_round(&mut self, evaluation: Evaluation) {
        if let Some(failure) = evaluation.failure.clone() {
            self.failure = Some((failure.reason.code(), failure.message));
            self.points = 0;
        }
        self.rounds.push(evaluation);
    }

    fn standing(self, plan: &Plan) -> Standing {
        let has_answered = self.failure.is_none() && self.answered() == self.tasks;
        let code = if has_answered { Code::WORKER_ZERO } else { Code::SUBMISSION_FAILED };
        let timed = self.resources(plan).into_iter().filter(|(key, ..)| key.ends_with("_ms"));
        let times = timed.filter_map(|(key, _, used, limit, _)| {
            let setting = match key {
                "time_ms" => "time_limit",
                "load_ms" => "load_time",
                _ => "environment_time",
            };
            Some((setting, Duration::from_millis(used?), Duration::from_millis(limit)))
        });
        Standing {
            score: self.score(),
            time: self.peak(|round| Some(ms(round.time))).map(Duration::from_millis),
            times: times.collect(),
            problems: Vec::from_iter(self.problem().map(|message| Problem { code, message })),
            reason: self.reasons.most_frequent().into_iter().next().map(|(text, _)| text),
            sample: self.sample,
            ..Standing::default()
        }
    }

    fn add_episodes(&mut self, played: Played) {
        self.points += played.scores.iter().flatten().sum::<i64>();
        self.metrics.add(&played.metrics.get());
        for (text, count) in played.reasons.most_frequent() {
            self.reasons.add_important(&text, count as usize);
        }
        self.episodes.push(played);
    }

    /// Returns the runner's output before its most recent problem, such as a traceback.
    fn log(&self) -> &[String] {
        self.rounds
            .iter()
            .map(|round| &round.log[..])
            .rfind(|log| !log.is_empty())
            .unwrap_or_default()
    }

    fn comparison(&self, leader: &Self) -> String {
        let own = self.score();
        let other = leader.score();
        let detail = match leader.problem() {
            Some(problem) if leader.points == 0 => problem,
            _ => format!("yours differs by {:+.2} %", (own / other - 1.0) * 100.0),
        };
        format!("leader     {other:.4} on the same tasks; {detail}\n") + &leader.metric_lines()
    }

    fn metric_lines(&self) -> String {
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
        self.points as f64 / SCORE_ONE as f64 / f64::from(self.tasks.max(1))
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

    fn problem(&self) -> Option<String> {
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

    /// Names the limits that the submission could exceed on a validator.
    fn warnings(&self, plan: &Plan) -> Vec<String> {
        let warning = |(key, name, used, limit, show): Resource| {
            let used = used?;
            let (advised, reason) = match key {
                "time_ms" | "load_ms" | "environment_ms" => {
                    (limit / TIME_HEADROOM, "a busy validator can be ten times slower")
                }
                "memory_bytes" | "scratch_bytes" => (limit / 5 * 4, "other tasks may need more"),
                _ => return None,
            };
            let [amount, most, aim] = [used, limit, advised].map(show);
            (used > advised && self.failure.is_none()).then(|| {
                format!(
                    "little headroom: {name} is {amount} of {most}, and {reason}. Aim for {aim}."
                )
            })
        };
        self.resources(plan).into_iter().filter_map(warning).collect()
    }

    fn loads(&self) -> usize {
        self.rounds.iter().filter(|round| !round.load_time.is_zero()).count()
    }

    fn json(&self, plan: &Plan) -> Value {
        let resources = self.resources(plan);
        let used: Value = resources.iter().map(|(key, _, used, ..)| (*key, *used)).collect();
        let limits: Value = resources.iter().map(|(key, _, _, limit, _)| (*key, *limit)).collect();
        let failure = self.failure.as_ref();
        json!({
            "schema": "ganglion/submission-check/1",
            "ok": self.problem().is_none(),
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
            "unloaded": self.resident.unloaded,
            "used": used,
            "limits": limits,
            "warnings": self.warnings(plan),
        })
    }

    fn text(&self, plan: &Plan) -> String {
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
