//! `ganglion worker`: checks any worker, and lists and runs the built-in ones.

mod calibrate;
mod project;
pub(crate) mod self_test;
pub(crate) mod submission;

use std::time::Instant;

use clap::{Args, Subcommand};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_package::worker_spec;
use ganglion_play::{
    DECLARE_LIVE_DATA, Plan, Started, check_weigh, command_of, failed, first_start, play,
};
use ganglion_worker::protocol::{LIVE_DATA, WEIGH};
use ganglion_worker::{Answer, Program, Role, WorkerHandle, WorkerInfo};
use serde::Serialize;

use self::project::TestedProject;
use self::submission::SubmissionArgs;
use super::common::api::ApiArgs;
use super::steps::joining::self_test::SelfTestArgs;
use super::steps::project::joined::Joined;
use super::steps::project::rounds::RoundArgs;
use super::steps::project::stopping::until_stopped;
use crate::cli::common::progress::ProgressLine;
use crate::cli::{Global, output};
use crate::models::{self, DEFAULT_PACK};

/// A fixed seed, so that every check uses the same images and results are comparable.
const CHECK_SEED: [u8; 32] = *b"ganglion worker check, seed one.";
/// Check a model before it mines, or run a built-in worker.
#[derive(Debug, Args)]
// With `args_conflicts_with_subcommands`, `worker --json list` would take `list` for a worker's name.
#[command(subcommand_negates_reqs = true)]
#[command(override_usage = "ganglion worker [OPTIONS] <NAME>\n       ganglion worker <COMMAND>")]
#[command(after_help = "\
A worker is any program that answers JSON-RPC lines on standard input and output;
docs/spec/worker.md describes the methods, and examples/python has a minimal miner.

Examples:
  ganglion worker list                                       list the built-in workers
  ganglion worker check digits-knn                           measure a built-in worker
  ganglion worker check -- python3 examples/python/miner.py  measure your own
  ganglion worker check --validator 'python3 validator.py' -- python3 miner.py
  ganglion worker self-test --url http://127.0.0.1:8080      test a model server")]
pub(crate) struct WorkerArgs {
    #[command(subcommand)]
    command: Option<WorkerCommand>,
    /// Run this built-in worker until standard input closes, as the node does
    #[arg(value_name = "NAME", required = true)]
    name: Option<String>,
    /// The model server of a worker that uses one, as in the setting `worker_url`
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// File with that server's API key
    #[arg(long, value_name = "FILE", requires = "url")]
    api_key_file: Option<std::path::PathBuf>,
    /// The model to request from that server
    #[arg(long, value_name = "NAME", requires = "url")]
    model: Option<String>,
    /// Requests that this server works on at once
    #[arg(long, value_name = "COUNT", requires = "url")]
    concurrency: Option<u32>,
    /// The reference model of one track, as in the setting `worker_references`; may be repeated
    #[arg(long, value_name = "TRACK=URL", requires = "url")]
    reference: Vec<String>,
    /// The scorer that model-server runs if its node is a validator
    #[arg(long, hide = true)]
    scorer: Option<String>,
}

#[derive(Debug, Subcommand)]
enum WorkerCommand {
    /// List the built-in workers
    List,
    /// Measure a miner or a submission: against a validator of any task, or on the built-in task
    #[command(after_help = "\
With --validator it runs real scoring rounds without a network. The exit code is 1 if a worker fails
a call, make_task is not deterministic, every answer scores 0, or a worker is too slow for the
schedule that a file or flag gives. Without --validator it measures the miner on held-out tasks of
the built-in type. With --node, the task and its params are those in force on that node.

If the validator's worker declares the feature live_data, its tasks need not be deterministic. If it
declares weigh, it is asked for weights after each round, for up to 16 rounds until it gives some
(docs/spec/worker.md).

With --submission it evaluates a competition's submission as validators will: packed, unpacked,
and loaded by the runner in the sandbox, for one round unless --rounds is given. After `join`, the
limits come from your node, and the validator and the runner from the subnet's package, which runs
only with your consent. Otherwise give --testnet, or --validator and --runner with an optional
--manifest. The exit code is 1 if the evaluation fails, a task gets no answer, or all score 0.

With --leader or --against, it compares two entries as `ganglion dev` does: it runs new tasks until
the result is clear or the time is up, or else exactly --rounds rounds. With --testnet, the commands
that the project names run with its requirements. Without --rounds, only the first round of a
comparison decides the exit code. That round may take the subnet's whole time_limit for each entry.

Examples:
  ganglion worker check --validator 'python3 validator.py' -- python3 miner.py
  ganglion worker check --validator ./validator --testnet testnet.toml -- ./miner
  ganglion worker check --validator ./validator --answer-time 30s --param level=3 -- ./miner
  ganglion worker check --submission better.py --leader
  ganglion worker check --submission better.py --against baseline.py --compare-time 1m
  ganglion worker check --submission better.py --testnet testnet.toml
  ganglion worker check --submission model.onnx --validator ./validator --runner ./runner
  ganglion worker check digits-knn")]
    Check(Box<CheckArgs>),
    Calibrate(Box<calibrate::CalibrateArgs>),
    SelfTest(Box<SelfTestArgs>),
}

#[derive(Debug, Args)]
struct CheckArgs {
    /// Times each of the 297 images is shown, each time with a different shift and noise
    #[arg(long, value_name = "N", default_value_t = DEFAULT_PACK.probe_draws())]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=100))]
    draws: u32,
    /// Check a validator's worker: equal seeds give equal tasks, the right answer scores best
    #[arg(long, conflicts_with = "draws")]
    scorer: bool,
    /// Name of a built-in worker, or the program and its arguments after -- [default: the miners of
    /// the project here, as `ganglion dev --once`]
    #[arg(value_name = "WORKER")]
    command: Vec<String>,
    #[command(flatten)]
    rounds: RoundArgs,
    #[command(flatten)]
    submission: SubmissionArgs,
}

impl WorkerArgs {
    /// Returns the flags of a `worker check` that names nothing to check, which means the project.
    pub(crate) fn project_check(&self) -> Option<&ApiArgs> {
        let (Some(WorkerCommand::Check(args)), None) = (&self.command, &self.name) else {
            return None;
        };
        let names_nothing = args.command.is_empty()
            && args.submission.submission.is_none()
            && args.rounds == RoundArgs::default()
            && !args.scorer;
        names_nothing.then_some(&args.submission.api)
    }
}

pub(crate) fn run(global: &Global, args: WorkerArgs) -> Result<(), Failure> {
    match (args.command, args.name) {
        (Some(_), Some(name)) => {
            let message = format!("the worker name {name:?} cannot be combined with a command");
            Err(Failure::input(Code::USAGE, message))
        }
        (Some(WorkerCommand::List), _) => list(global),
        (Some(WorkerCommand::Check(args)), _) => until_stopped(Box::pin(check(global, &args))),
        (Some(WorkerCommand::Calibrate(args)), _) => calibrate::run(global, &args),
        (Some(WorkerCommand::SelfTest(args)), _) => self_test::run(global, &args),
        (None, Some(name)) => {
            let WorkerArgs { api_key_file: key_file, model, concurrency, .. } = args;
            let server =
                args.url.map(|url| models::ServerOptions { url, key_file, model, concurrency });
            Ok(models::run(&name, server, args.scorer.as_deref(), args.reference)?)
        }
        (None, None) => Err(Failure::input(Code::WORKER_UNNAMED, "no worker name was given")),
    }
}

#[derive(Serialize)]
struct Listing {
    workers: Vec<ListedWorker>,
}

#[derive(Serialize)]
struct ListedWorker {
    name: &'static str,
    role: Role,
    task: &'static str,
    about: &'static str,
}

fn list(global: &Global) -> Result<(), Failure> {
    if global.json {
        let workers =
            models::builtins().map(|&models::Builtin { name, role, task, about, .. }| {
                ListedWorker { name, role, task, about }
            });
        let report = Listing { workers: workers.collect() };
        return output::print_json(&output::tagged("ganglion/workers/1", report));
    }
    let line = |b: &models::Builtin| {
        let role = match b.role {
            Role::Miner => "miner",
            Role::Validator => "validator",
        };
        format!("{:<19} {role:<10} {:<10} {}\n", b.name, b.task, b.about)
    };
    output::print(&models::builtins().map(line).collect::<String>())
}

async fn check(global: &Global, args: &CheckArgs) -> Result<(), Failure> {
    if let Some(path) = &args.submission.submission {
        return Box::pin(submission::check(global, path, args)).await;
    }
    let api = &args.submission.api;
    if args.command.is_empty() {
        return Err(Failure::input(Code::USAGE, "no worker was named")
            .with_hint("Add its command after --, or run `ganglion dev` in a project."));
    }

    let uses_node =
        api.is_typed() && args.rounds.validator.is_some() && !args.rounds.names_subnet();
    let node = if uses_node { Joined::find(global, api) } else { None };
    if (api.is_typed() || (api.is_given() && !global.json)) && node.is_none() {
        output::note("Note: this check ignores the node. `ganglion dev -- COMMAND` uses it.");
    }
    // The built-in task needs no node.
    let node = node.filter(|node| node.manifest.task.task_type != DEFAULT_PACK.task());

    if args.rounds.validator.is_some() {
        let track = node.as_ref().and_then(Joined::track);
        let is_joined = node.is_some();
        let mut plan = args.rounds.plan(node.map(|node| node.manifest), track)?;
        // Only a file or a flag makes the check fail on time.
        plan.enforced = plan.enforced && (!is_joined || args.rounds.plan(None, None)?.enforced);
        args.rounds.note_track(&plan);
        return Box::pin(check_rounds(global, args, plan)).await;
    }
    if args.rounds != RoundArgs::default() {
        return Err(Failure::input(Code::USAGE, "the flags about rounds need --validator")
            .with_hint("Add --validator 'COMMAND', the worker that makes and scores the tasks."));
    }
    let role = if args.scorer { Role::Validator } else { Role::Miner };
    let command = command_of(&args.command)?;
    let spec = worker_spec(command, role, &"00".repeat(32), &DEFAULT_PACK.defaults());
    let handle = WorkerHandle::spawn(spec);
    let result = if args.scorer {
        check_scorer(global, &handle).await
    } else {
        check_miner(global, &handle, args.draws).await
    };
    handle.stop().await;
    result
}

async fn check_rounds(global: &Global, args: &CheckArgs, mut plan: Plan) -> Result<(), Failure> {
    let in_use = [&plan.validator.command[..], &args.command];
    let project = TestedProject::of(global, args.rounds.testnet.as_deref(), in_use).await;
    let mut miner = Program::new(args.command.clone());
    let unequipped = (plan.validator.clone(), miner.clone());
    if let Some(project) = &project {
        project.equip(&mut plan.validator);
        project.equip(&mut miner);
    }

    let mut played = play(&plan, &miner, &mut ProgressLine::new()).await;
    if project.as_ref().is_some_and(|project| project.falls_back(&played)) {
        (plan.validator, miner) = unequipped;
        played = play(&plan, &miner, &mut ProgressLine::new()).await;
    }
    let outcome = played?;
    if global.json {
        output::print_json(&outcome.json(&plan))?;
    } else {
        output::print(&outcome.text(&plan))?;
    }
    outcome.check(&plan)
}

async fn wait_for_hello(handle: &WorkerHandle) -> Result<Started, Failure> {
    let started = first_start(&[("worker", handle)], &mut ProgressLine::new()).await;
    let mut started = started.map_err(|(_, reason)| {
        Failure::check(Code::WORKER_SILENT, format!("the worker failed to start: {reason}"))
    })?;
    Ok(started.swap_remove(0))
}

#[derive(Serialize)]
struct MinerReport<'a> {
    name: &'a str,
    version: &'a str,
    start_seconds: f64,
    accuracy: f64,
    correct: u32,
    total: u32,
    unanswered: u32,
    answers_per_second: f64,
    latency_ms: Latency,
}

#[derive(Serialize)]
struct Latency {
    p50: f64,
    p95: f64,
}

async fn check_miner(global: &Global, handle: &WorkerHandle, draws: u32) -> Result<(), Failure> {
    let Started { info, after: start } = wait_for_hello(handle).await?;
    let started = Instant::now();
    let accuracy = DEFAULT_PACK.probe(handle, draws, CHECK_SEED).await;
    let accuracy = accuracy.map_err(|error| failed("the probe", &error))?;
    let rate = f64::from(accuracy.total) / started.elapsed().as_secs_f64().max(1e-9);
    let [median, p95] =
        [50, 95].map(|percent| accuracy.latency(percent).unwrap_or_default().as_secs_f64() * 1e3);

    if global.json {
        let report = MinerReport {
            name: &info.name,
            version: &info.version,
            start_seconds: start.as_secs_f64(),
            accuracy: accuracy.ratio(),
            correct: accuracy.correct,
            total: accuracy.total,
            unanswered: accuracy.unanswered,
            answers_per_second: rate,
            latency_ms: Latency { p50: median, p95 },
        };
        output::print_json(&output::tagged("ganglion/worker-check/1", report))?;
    } else {
        output::print(&format!(
            "{}start     {:.1} s\naccuracy  {accuracy}\nspeed     {rate:.0} answers per second\n\
             latency   {median:.1} ms median, {p95:.1} ms p95, {} at a time\n",
            heading(&info),
            start.as_secs_f64(),
            info.max_concurrency.min(8),
        ))?;
    }

    let Some(error) = accuracy.first_error else { return Ok(()) };
    Err(failed(&format!("{} {} got no answer", accuracy.unanswered, DEFAULT_PACK.inputs()), &error))
}

fn heading(info: &WorkerInfo) -> String {
    format!("name      {} {}\ntasks     {}\n", info.name, info.version, info.tasks.join(", "))
}

#[derive(Serialize)]
struct ScorerReport<'a> {
    name: &'a str,
    ok: bool,
}

async fn check_scorer(global: &Global, handle: &WorkerHandle) -> Result<(), Failure> {
    let Started { info, .. } = wait_for_hello(handle).await?;
    let weighs = handle.has_feature(WEIGH);
    let handle = &handle.in_epoch(1);
    let is_live = handle.has_feature(LIVE_DATA);

    let draw = || handle.make_tasks([7; 32], 1, 10);
    let tasks = draw().await.map_err(|error| failed("make_task", &error))?;
    if !is_live && tasks != draw().await.map_err(|error| failed("make_task", &error))? {
        let message =
            format!("make_task returned different tasks for the same seed. {DECLARE_LIVE_DATA}");
        return Err(Failure::check(Code::WORKER_SEED, message));
    }

    for task in &tasks {
        let answer = |uid, output| Answer { uid, output, latency_ms: 1, error: None };
        let answers = vec![answer(0, Some(task.secret.clone())), answer(1, None)];
        let scores = handle.score(task.input.clone(), task.secret.clone(), answers).await;
        let scores = scores.map_err(|error| failed("score", &error))?;
        let is_pending = scores[0].is_none() && weighs;
        if scores[0] <= scores[1].or(Some(0)) && !is_pending {
            return Err(Failure::check(
                Code::WORKER_SCORE,
                format!(
                    "score must rank the correct answer above a missing one, but returned {scores:?} millionths"
                ),
            ));
        }
    }

    check_weigh(handle).await?;

    if global.json {
        let report = ScorerReport { name: &info.name, ok: true };
        return output::print_json(&output::tagged("ganglion/scorer-check/1", report));
    }
    let seeds = if is_live { "" } else { "equal seeds, " };
    let weigh = if weighs { ", weigh" } else { "" };
    output::print(&format!("{}checked   {seeds}scores{weigh}\n", heading(&info)))
}
