//! Tests a miner's model server before it registers.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use ganglion_api::states::NodeRole;
use ganglion_api::types::Metagraph;
use ganglion_api::{Client, params_json};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_config::manifest::round::RoundTimes;
use ganglion_config::settings::Config;
use ganglion_config::{intended_track, manifest};
use ganglion_openai::SET_MODEL_ADVICE;
use ganglion_runtime::rounds::workers::server_options;
use ganglion_types::{Manifest, Role};
use serde_json::Value;

use super::setup;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::steps::subnet::model::{chosen_track, track_params};
use crate::cli::steps::subnet::tracks;
use crate::cli::{Global, output};
use crate::models::ServerOptions;
use crate::models::self_test::{self, Check, Outcome, PROMPTS, Plan};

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

/// A subnet's requirements for a miner's model server.
#[derive(Debug)]
pub(crate) struct Rules {
    task: String,
    scorer: String,
    params: Value,
    /// Number of tasks per round from all validators, and the time allowed to answer them.
    round: (u32, Duration),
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

    pub(crate) fn find(
        global: &Global,
        args: &SelfTestArgs,
        local: Option<&Config>,
    ) -> Result<Self, Failure> {
        let track = args.track.as_deref();
        if let Some(line) = &args.invitation {
            return Self::of_manifest(setup::manifest_of(line)?, track);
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

    pub(crate) fn plan(self, server: ServerOptions) -> Option<Plan> {
        let mut plan = Plan::new(server, &self.task, &self.scorer, self.params)?;
        plan.round = Some(self.round);
        Some(plan)
    }
}

pub(crate) fn examine(plan: &Plan) -> Result<Vec<Check>, Failure> {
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

pub(crate) fn first_failure(checks: &[Check]) -> Option<&Check> {
    checks.iter().find(|check| check.outcome == Outcome::Failed)
}

pub(crate) fn render(checks: &[Check]) -> String {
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
pub(crate) struct SelfTestArgs {
    /// The server to test [default: the node's setting `worker_url`]
    #[arg(long, value_name = "URL")]
    pub(crate) url: Option<String>,
    /// File with its API key
    #[arg(long, value_name = "FILE")]
    pub(crate) api_key_file: Option<PathBuf>,
    /// The model to request from it
    #[arg(long, value_name = "NAME")]
    pub(crate) model: Option<String>,
    /// Requests that it works on at once
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1_024))]
    pub(crate) concurrency: Option<u32>,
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
    pub(crate) reference: Option<String>,
    /// The model to request from the reference
    #[arg(long, value_name = "NAME", requires = "reference")]
    pub(crate) reference_model: Option<String>,
    /// File with the reference's API key
    #[arg(long, value_name = "FILE", requires = "reference")]
    pub(crate) reference_api_key_file: Option<PathBuf>,
    /// Answers that the reference verifies
    #[arg(long, value_name = "N", default_value_t = PROMPTS)]
    #[arg(value_parser = clap::value_parser!(u32).range(2..=10_000))]
    pub(crate) prompts: u32,
    /// Send only a few short requests, as `ganglion join` does
    #[arg(long)]
    pub(crate) quick: bool,
    #[command(flatten)]
    pub(crate) api: ApiArgs,
}

pub(crate) fn round(batch_size: u32, validators: usize, answer_ms: u64) -> (u32, Duration) {
    let validators = u32::try_from(validators).unwrap_or(u32::MAX).max(1);
    (batch_size.saturating_mul(validators), Duration::from_millis(answer_ms))
}
