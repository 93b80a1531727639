//! `ganglion worker self-test`: examines a miner's model server against a subnet's rules.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use ganglion_api::states::NodeRole;
use ganglion_base::diagnostics::Code;
use ganglion_base::text;
use ganglion_config::intended_track;
use ganglion_openai::SET_MODEL_ADVICE;
use ganglion_runtime::rounds::workers::server_options;
use ganglion_types::{Manifest, Role};
use serde_json::{Value, json};

use crate::api::types::Metagraph;
use crate::api::{Client, params_json};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::cli::model::{chosen_track, track_params};
use crate::cli::subnet::tracks;
use crate::cli::{Global, join, output};
use crate::config::Config;
use crate::manifest;
use crate::manifest::round::RoundTimes;
use crate::models::ServerOptions;
use crate::models::self_test::{self, Check, Outcome, PROMPTS, Plan};

/// Test a model server before it mines on a chat or embeddings subnet
#[derive(Debug, Args)]
#[command(after_help = "\
Checks the model, chat template, sampling defaults, context length and speed, and names the remedy
for each problem. With --reference it also verifies answers as a validator would. The exit code is
1 if a check fails. The speed check loads the server fully for up to one answer time.

The subnet's requirements come from a node, or from --invitation or --manifest. Only a running node
knows revised parameters and validators that joined after the launch.

Examples:
  ganglion worker self-test --url http://127.0.0.1:11434 --invitation LINE
  ganglion worker self-test --node miner --reference http://127.0.0.1:8080")]
pub(super) struct SelfTestArgs {
    /// The server to test [default: the node's setting `worker_url`]
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// File with its API key
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
    /// The model to request from it
    #[arg(long, value_name = "NAME")]
    model: Option<String>,
    /// Requests that it works on at once
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1_024))]
    concurrency: Option<u32>,
    /// Take the subnet's requirements from an invitation
    #[arg(long, value_name = "LINE", conflicts_with = "manifest")]
    invitation: Option<String>,
    /// Take the subnet's requirements from a manifest
    #[arg(long, value_name = "FILE")]
    manifest: Option<PathBuf>,
    /// The track whose model it must serve [default: the node's, or else the first]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    /// A server with the subnet's pinned model, as a validator runs it
    #[arg(long, value_name = "URL")]
    reference: Option<String>,
    /// The model to request from the reference
    #[arg(long, value_name = "NAME", requires = "reference")]
    reference_model: Option<String>,
    /// File with the reference's API key
    #[arg(long, value_name = "FILE", requires = "reference")]
    reference_api_key_file: Option<PathBuf>,
    /// Answers that the reference verifies
    #[arg(long, value_name = "N", default_value_t = PROMPTS)]
    #[arg(value_parser = clap::value_parser!(u32).range(2..=10_000))]
    prompts: u32,
    /// Send only a few short requests, as `ganglion join` does
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    api: ApiArgs,
}

/// A subnet's requirements for a miner's model server.
#[derive(Debug)]
struct Rules {
    task: String,
    scorer: String,
    params: Value,
    /// Number of tasks per round from all validators, and the time allowed to answer them.
    round: (u32, Duration),
}

fn round(batch_size: u32, validators: usize, answer_ms: u64) -> (u32, Duration) {
    let validators = u32::try_from(validators).unwrap_or(u32::MAX).max(1);
    (batch_size.saturating_mul(validators), Duration::from_millis(answer_ms))
}

impl Rules {
    fn of_manifest(manifest: Manifest, track: Option<&str>) -> Result<Self, Failure> {
        let Manifest { task, participants, epoch_ms, phases, extensions, .. } = manifest;
        let validators =
            participants.iter().filter(|participant| participant.role == Role::Validator).count();
        let answer_ms = RoundTimes::of(epoch_ms, &phases, &task).answer_ms;
        let shared = task.params.as_ref().map(params_json);
        Ok(Self {
            params: track_params(shared, &extensions.tracks.tracks, track)?,
            round: round(task.batch_size, validators, answer_ms),
            task: task.task_type,
            scorer: task.scorer,
        })
    }

    fn of_node(client: &Client, track: Option<&str>) -> Result<Self, Failure> {
        let info = client.subnet()?;
        let track = chosen_track(client, track)?;
        let Metagraph { rows, .. } = client.metagraph()?;
        let validators =
            rows.iter().filter(|row| row.role == NodeRole::Validator && row.permit).count();
        Ok(Self {
            round: round(info.batch_size, validators, info.commit_deadline_ms),
            params: track_params(info.task_params, &tracks::in_force(client)?, track.as_deref())?,
            task: info.task,
            scorer: info.scorer,
        })
    }

    fn find(global: &Global, args: &SelfTestArgs, local: Option<&Config>) -> Result<Self, Failure> {
        let track = args.track.as_deref();
        if let Some(line) = &args.invitation {
            return Self::of_manifest(join::manifest_of(line)?, track);
        }
        if let Some(path) = &args.manifest {
            return Self::of_manifest(manifest::load(path)?, track);
        }

        let node = args.api.client(global).and_then(|client| Self::of_node(&client, track));
        let failure = match node {
            Err(failure) if !failure.has_code(Code::RULE_NO_TRACK) => failure,
            answered => return answered,
        };

        let Some(stored) = local.and_then(|config| manifest::load(&config.manifest).ok()) else {
            return Err(failure.with_hint("Give --invitation or --manifest, or start the node."));
        };
        output::note("The node does not answer, so the rules are those of its manifest.");
        let joined = local.and_then(|config| intended_track(&config.data_dir));
        Self::of_manifest(stored, track.or(joined.as_deref()))
    }

    fn plan(self, server: ServerOptions) -> Option<Plan> {
        let mut plan = Plan::new(server, &self.task, &self.scorer, self.params)?;
        plan.round = Some(self.round);
        Some(plan)
    }
}

/// Builds the server options from the flags. Without `--url`, the node's settings supply the
/// defaults.
fn server(args: &SelfTestArgs, local: Option<&Config>) -> Result<ServerOptions, Failure> {
    let given = args.url.clone().map(|url| ServerOptions { url, ..ServerOptions::default() });
    let base = given.or_else(|| server_options(&local?.serving)).ok_or_else(|| {
        Failure::input(Code::USAGE, "no model server was named")
            .with_hint("Give --url, or the --node whose setting worker_url names it.")
    })?;
    Ok(ServerOptions {
        key_file: args.api_key_file.clone().or(base.key_file),
        model: args.model.clone().or(base.model),
        concurrency: args.concurrency.or(base.concurrency),
        url: base.url,
    })
}

pub(super) fn run(global: &Global, args: &SelfTestArgs) -> Result<(), Failure> {
    let local = args.api.local_config(global);
    let server = server(args, local.as_ref())?;
    let mut plan = Rules::find(global, args, local.as_ref())?.plan(server).ok_or_else(|| {
        Failure::input(Code::USAGE, "the subnet's task type is neither chat nor embeddings")
            .with_hint("Test its miners with `ganglion worker check`.")
    })?;
    plan.prompts = args.prompts;
    plan.is_quick = args.quick;
    plan.reference = args.reference.clone().map(|url| ServerOptions {
        url,
        key_file: args.reference_api_key_file.clone(),
        model: args.reference_model.clone(),
        concurrency: None,
    });
    let checks = examine(&plan)?;
    let failure = first_failure(&checks);
    if global.json {
        let passed = failure.is_none();
        output::print_json(
            &json!({"schema": "ganglion/self-test/1", "passed": passed, "checks": checks}),
        )?;
    } else {
        output::print(&render(&checks))?;
    }
    let Some(check) = failure else { return Ok(()) };
    let message = format!("the server failed the check `{}`: {}", check.name, check.message);
    Err(Failure::check(Code::SELF_TEST, message))
}

/// Runs the quick checks for a miner that is about to register, if its subnet has any.
pub(crate) fn before_registration(
    client: &Client,
    config: &Config,
    track: Option<&str>,
) -> Result<(), Failure> {
    let Some(server) = server_options(&config.serving) else { return Ok(()) };
    let rules = Rules::of_node(client, track)?;
    let Some(mut plan) = rules.plan(server) else { return Ok(()) };
    plan.is_quick = true;
    let checks = examine(&plan)?;
    output::note(render(&checks).trim_end());
    let Some(check) = first_failure(&checks) else {
        output::note("`ganglion worker self-test` also checks the server's speed and its answers.");
        return Ok(());
    };
    let message = format!("the hotkey was not registered: {}", check.message);
    let remedy = check.remedy.as_deref().unwrap_or_default();
    Err(Failure::check(Code::SELF_TEST, message)
        .with_hint(format!("{remedy} Then repeat the command; --skip-self-test registers anyway.")))
}

fn examine(plan: &Plan) -> Result<Vec<Check>, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(anyhow::Error::new)?;
    let mut line = ProgressLine::new();
    runtime.block_on(self_test::run(plan, |doing| line.show(doing))).map_err(|reason| {
        let reason = reason.replace(SET_MODEL_ADVICE, "set --reference-model");
        Failure::environment(Code::MODEL_SERVER, reason)
            .with_hint("Check that both servers run, and that the reference has the pinned model.")
    })
}

fn first_failure(checks: &[Check]) -> Option<&Check> {
    checks.iter().find(|check| check.outcome == Outcome::Failed)
}

fn render(checks: &[Check]) -> String {
    let mut lines = String::new();
    for check in checks {
        let outcome = match check.outcome {
            Outcome::Passed => "ok",
            Outcome::Warning => "warning",
            Outcome::Failed => "FAILED",
            _ => "skipped",
        };
        let _ = writeln!(lines, "{outcome:<8} {:<9} {}", check.name, text::line(&check.message));
        if let Some(remedy) = &check.remedy {
            let _ = writeln!(lines, "{:<18} {}", "", text::line(remedy));
        }
    }
    lines
}
