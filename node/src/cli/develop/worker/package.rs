//! `ganglion package check`: installs a packed project as a node would, and tries its programs.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_runtime::internal::{Rehearsal, rehearse};
use ganglion_runtime::package::Packed;
use ganglion_runtime::sandbox::limits_of;
use ganglion_sandbox::Sandbox;
use ganglion_worker::internal::{kernel_limit, provide_sdk};
use serde_json::json;
use tempfile::TempDir;

use super::plan::{Plan, RoundArgs};
use super::report::Outcome;
use super::{play, until_stopped, weighing};
use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::cli::package::pack;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::worker::Role;
use crate::workers::subnet_of;

const HINT: &str = "Check `requirements` and `include` in ganglion.toml: nodes have only what those name. A \
                    confined package can write only to its worker's `dir`, HOME and TMPDIR.";

/// Install a project's package as a new node would, and try its programs.
#[derive(Debug, Args)]
#[command(after_help = "\
Packs DIR, unpacks the archive elsewhere, and installs its requirements into an empty environment.
The validator then plays rounds against the miner, and a competition's runner starts in the sandbox.
This runs the project's code, confined if it declares that. The exit code is 1 if a step fails.

Examples:
  ganglion package check demo
  ganglion package check demo --manifest subnet.toml")]
pub(crate) struct CheckArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Take the task, its parameters and its schedule from a manifest
    #[arg(long, value_name = "FILE", conflicts_with = "testnet")]
    manifest: Option<PathBuf>,
    /// Like --manifest, but for a testnet file [default: DIR/testnet.toml, if it exists]
    #[arg(long, value_name = "FILE")]
    testnet: Option<PathBuf>,
    /// The track to play, in a subnet with tracks [default: each in turn]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    /// Rounds to play
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rounds: u32,
}

pub(crate) fn run(global: &Global, args: &CheckArgs) -> Result<(), Failure> {
    let packed = pack::shown(&args.dir)?;
    let usual = Some(args.dir.join("testnet.toml")).filter(|file| file.exists());
    let mut rounds =
        RoundArgs::of_file(args.manifest.clone(), args.testnet.clone().or(usual), args.rounds);
    rounds.track.clone_from(&args.track);

    let mut plans = vec![Plan::new(&rounds)?];
    if args.track.is_none() {
        for (_, track) in plans[0].tracks.clone().active().skip(1) {
            rounds.track = Some(track.name.clone());
            plans.push(Plan::new(&rounds)?);
        }
    }

    let checked = until_stopped(Box::pin(check(global, &packed, plans)));
    checked.map_err(|failure| {
        let may_lack_files = [Code::WORKER_SILENT, Code::WORKER_FAILED]
            .into_iter()
            .any(|code| failure.has_code(code));
        if may_lack_files { failure.with_hint(HINT) } else { failure }
    })
}

pub(super) fn scratch() -> Result<TempDir, Failure> {
    tempfile::tempdir().map_err(|error| {
        let message = format!("cannot use the temporary directory: {error}");
        Failure::environment(Code::FILE_UNUSABLE, message)
    })
}

/// Installs a package below `scratch` as a new node would.
pub(super) async fn install(
    global: &Global,
    packed: &Packed,
    scratch: &Path,
) -> Result<Rehearsal, Failure> {
    provide_sdk(scratch);
    let installed = rehearse(packed, global.home().path(), scratch).await.map_err(|why| {
        let (first, quoted) = why.split_once(":\n").unwrap_or((&why, ""));
        quoted.lines().for_each(output::note);
        let hint = if kernel_limit().is_some_and(|limit| first.contains(limit)) {
            "Upgrade the kernel, or check that `requirements` names only packages with wheels."
        } else {
            "Correct `requirements` or `python` in ganglion.toml."
        };
        Failure::check(Code::PACKAGE_CONTENT, format!("nodes cannot use the package: {first}"))
            .with_hint(hint)
    })?;
    if let Some(warning) = &installed.warning {
        output::note(&format!("Warning: {warning}"));
    }
    Ok(installed)
}

async fn check(global: &Global, packed: &Packed, plans: Vec<Plan>) -> Result<(), Failure> {
    let scratch = scratch()?;
    output::note("Installing it into an empty environment.");
    let Rehearsal { validator, miner, sandbox, enforcement, warning, .. } =
        install(global, packed, scratch.path()).await?;
    output::note(&format!("It runs {enforcement}."));

    let mut text = String::new();
    let mut reports = Vec::new();
    let mut problem = None;
    for (number, mut plan) in plans.into_iter().enumerate() {
        plan.validator.clone_from(&validator);
        plan.dir = Some(scratch.path().join(format!("worker/{number}")));
        let Some(outcome) = check_track(&plan, &miner, sandbox.as_ref()).await? else { continue };
        text += &outcome.text(&plan);
        reports.push(outcome.json(&plan));
        problem = outcome.problems(&plan).into_iter().next();
        if problem.is_some() {
            break;
        }
    }

    if global.json {
        let mut report = json!({
            "schema": "ganglion/package-check/1",
            "digest": packed.id().digest.to_hex(),
            "confinement": enforcement.name(),
            "warnings": warning.as_slice(),
            "rounds": reports.last(),
        });
        if report["rounds"].get("track").is_some() {
            report["tracks"] = reports.into();
        }
        output::print_json(&report)?;
    } else {
        let verdict =
            if problem.is_none() { "The package works in a clean installation.\n" } else { "" };
        output::print(&(text + verdict))?;
    }
    problem.map_or(Ok(()), |problem| Err(Failure::check(problem.code, problem.message)))
}

/// Tries the package's programs on one track. Rounds need both a validator and a miner.
pub(super) async fn check_track(
    plan: &Plan,
    miner: &[String],
    sandbox: Option<&Sandbox>,
) -> Result<Option<Outcome>, Failure> {
    if let Some(name) = &plan.track {
        output::note(&format!("Checking track {name}."));
    }
    if let Some(sandbox) = sandbox {
        let mut subnet = subnet_of(&plan.subnet, &plan.task, &plan.competition);
        subnet.track.clone_from(&plan.track);
        sandbox.check(&limits_of(&plan.competition), &subnet).await?;
        output::note("The runner starts in the sandbox.");
    }

    match (plan.validator.is_empty(), miner.is_empty()) {
        (false, false) => return play::play(plan, miner).await.map(Some),
        (false, true) => check_single_worker(plan, Role::Validator, &plan.validator).await?,
        (true, false) => check_single_worker(plan, Role::Miner, miner).await?,
        (true, true) => {}
    }
    Ok(None)
}

/// Starts the only worker of a package that has just a miner or just a validator. A validator must
/// also generate one batch.
async fn check_single_worker(plan: &Plan, role: Role, command: &[String]) -> Result<(), Failure> {
    let worker = play::spawn(plan, role, command)?;
    let is_validator = role == Role::Validator;
    let name = if is_validator { "validator" } else { "miner" };
    let mut tried = play::start(&[(name, &worker)], &mut ProgressLine::new()).await.map(drop);
    if is_validator {
        tried = tried.and_then(|()| weighing::check_features(&worker, &plan.rules));
    }
    if is_validator && tried.is_ok() {
        tried = match play::make_batch(&worker, plan, 1, 0).await {
            Ok(mut tasks) => super::episodes::check(&worker, tasks.pop()).await,
            Err(failure) => Err(failure),
        };
    }
    worker.stop().await;
    tried.inspect(|()| output::note(&format!("The {name} starts.")))
}
