//! `worker check --submission`: evaluates a competition's submission as validators do.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::paths::command::expand_home;
use ganglion_package::scratch;
use ganglion_play::{Comparison, Contestant, Plan, compare, evaluate};
use ganglion_sandbox::{Sandbox, Settings};
use serde::Serialize;
use serde_json::Value;

use super::CheckArgs;
use super::project::TestedProject;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::steps::project::joined::Joined;
use crate::cli::steps::project::rival::{Leaders, RivalArgs};
use crate::cli::steps::project::rounds::command_words;
use crate::cli::{Global, output};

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
    /// The card that the submission gets, such as /dev/nvidia1 or its UUID [default: the only one]
    #[arg(long, value_name = "CARD", requires = "submission")]
    gpu: Option<String>,
    /// Your own check of the GPU, which runs in the sandbox
    #[arg(long, value_name = "COMMAND", requires = "submission")]
    gpu_check_command: Option<String>,
    #[command(flatten)]
    rival: RivalArgs,
    #[command(flatten)]
    pub(super) api: ApiArgs,
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    outcome: Value,
    leader: Option<Value>,
    other: Option<Value>,
    comparison: Option<Value>,
}

pub(super) async fn check(global: &Global, path: &Path, args: &CheckArgs) -> Result<(), Failure> {
    let SubmissionArgs { runner, rival: flags, api, .. } = &args.submission;
    let has_programs =
        args.rounds.validator.is_some() && (runner.is_some() || !args.command.is_empty());
    let uses_node = !args.rounds.names_subnet() && (!has_programs || flags.leader);
    let mut joined = if uses_node { Joined::competition(global, api) } else { None };
    let manifest = joined.as_ref().map(|node| node.manifest.clone());
    let own_track = joined.as_ref().and_then(Joined::track);
    let mut plan = args.rounds.plan(manifest, own_track)?;
    args.rounds.note_track(&plan);
    flags.require_files(path)?;
    let (mut settings, packaged) = settings(global, args, &mut plan, joined.as_mut()).await?;
    let in_use = [&plan.validator.command[..], &settings.runner];
    let project = TestedProject::of(global, args.rounds.testnet.as_deref(), in_use).await;

    let unequipped = plan.validator.clone();
    let mut equipped = settings.clone();
    if let Some(project) = &project {
        project.add_runner_paths(&mut settings);
        project.add_runner_paths(&mut equipped);
        project.equip_runner(&mut equipped);
        project.equip(&mut plan.validator);
    }
    let sandbox = packaged.unwrap_or_else(|| Sandbox::new(equipped));

    let entry = Entry { global, args, path, joined: joined.as_ref(), leaders: Leaders::default() };
    let mut played = Box::pin(entry.play(&mut plan, &sandbox)).await;
    if project.as_ref().is_some_and(|project| project.falls_back(&played)) {
        plan.validator = unequipped;
        played = Box::pin(entry.play(&mut plan, &Sandbox::new(settings))).await;
    }
    let (outcome, compared) = played?;

    if global.json {
        let other = compared.as_ref().map(|(other, _)| other.json(&plan));
        let (leader, other) = if flags.leader { (other, None) } else { (None, other) };
        let comparison = compared.map(|(_, comparison)| comparison.json());
        let outcome = plan.with_track(outcome.json(&plan));
        output::print_json(&Report { outcome, leader, other, comparison })?;
    } else {
        let ending = compared.as_ref().map(|(other, it)| it.text(&other.metric_lines()));
        output::print(&(outcome.text(&plan) + ending.as_deref().unwrap_or_default()))?;
        if compared.is_none() && outcome.problem().is_none() {
            output::note(flags.closing_text().trim_end());
        }
        for warning in outcome.warnings(&plan) {
            output::note(&format!("Warning: {warning}"));
        }
        if !outcome.log().is_empty() {
            output::note(&format!("The runner's last output:\n  {}", outcome.log().join("\n  ")));
        }
    }
    let Some(why) = outcome.error() else { return Ok(()) };
    let hint = outcome.hint(&plan).unwrap_or_else(|| Code::SUBMISSION_FAILED.hint().into());
    Err(Failure::check(Code::SUBMISSION_FAILED, why).with_hint(hint))
}

/// The entry that a check is about.
struct Entry<'a> {
    global: &'a Global,
    args: &'a CheckArgs,
    path: &'a Path,
    joined: Option<&'a Joined>,
    leaders: Leaders,
}

/// An entry's results, and those of the entry with which it was compared.
type Results = (Contestant, Option<(Contestant, Comparison)>);

impl Entry<'_> {
    async fn play(&self, plan: &mut Plan, sandbox: &Sandbox) -> Result<Results, Failure> {
        let SubmissionArgs { rival: flags, api, .. } = &self.args.submission;
        let mut progress = ProgressLine::new();
        let temporary = scratch()?;
        progress.show("packing the submission");
        let mut outcome = Contestant::packed(self.path, temporary.path().join("submission"), plan)?;
        progress.clear();
        if outcome.has_failed() {
            return Ok((outcome, None));
        }

        let named = flags.leader.then(|| api.client(self.global)).transpose()?;
        let client = named.as_ref().or(self.joined.and_then(Joined::client));
        let mut compared = None;
        if let Some(rival) = flags.find(client, plan.track.as_deref(), &self.leaders)? {
            let comparing = compare(plan, sandbox, &mut outcome, &rival, &mut progress);
            compared = Some(Box::pin(comparing).await?);
        } else {
            evaluate(plan, sandbox, std::slice::from_mut(&mut outcome), &mut progress).await?;
        }
        progress.clear();
        Ok((outcome, compared))
    }
}

fn missing(flag: &str) -> Failure {
    Failure::input(Code::USAGE, format!("--submission needs {flag}")).with_hint(
        "Give --validator 'python3 validator.py' --runner 'python3 runner.py', or a --testnet file \
         that names both. After `ganglion join`, a competition's package provides them.",
    )
}

/// Returns the sandbox's settings, and the package's sandbox if its runner is needed.
async fn settings(
    global: &Global,
    args: &CheckArgs,
    plan: &mut Plan,
    joined: Option<&mut Joined>,
) -> Result<(Settings, Option<Sandbox>), Failure> {
    let SubmissionArgs { runner, runner_paths, sandbox_command, gpu, gpu_check_command, .. } =
        &args.submission;
    let runner = runner.as_deref().map(|line| command_words("runner", line)).transpose()?;
    let mut settings = Settings::default();
    let otherwise = if args.command.is_empty() { &plan.runner } else { &args.command };
    settings.runner = expand_home(runner.as_ref().unwrap_or(otherwise))?;
    settings.runner_paths.clone_from(runner_paths);
    if let Some(line) = sandbox_command {
        settings.sandbox_command = expand_home(&command_words("sandbox-command", line)?)?;
    }
    if let Some(line) = gpu_check_command {
        settings.gpu_check = command_words("gpu-check-command", line)?;
    }
    settings.gpu.clone_from(gpu);
    settings.private = vec![global.home().path().to_owned()];
    let packaged = match joined {
        Some(joined) => joined.complete(global, plan, &mut settings).await?,
        None => None,
    };
    settings.scorer = expand_home(&plan.validator.command)?;
    match (settings.scorer.is_empty(), settings.runner.is_empty() && packaged.is_none()) {
        (true, _) => Err(missing("--validator")),
        (_, true) => Err(missing("--runner")),
        _ => Ok((settings, packaged)),
    }
}
