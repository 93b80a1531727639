//! `ganglion package check`: installs a packed project as a node would, and tries its programs.

use std::path::PathBuf;

use clap::Args;
use ganglion_base::exit::Failure;
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Packed, Workspace, check_marking, scratch};
use ganglion_play::{Plan, check_track, with_package_hint};
use serde::Serialize;
use serde_json::Value;

use crate::cli::common::progress::ProgressLine;
use crate::cli::steps::project::publishing;
use crate::cli::steps::project::rounds::RoundArgs;
use crate::cli::steps::project::stopping::until_stopped;
use crate::cli::{Global, output};

/// Install a project's package as a new node would, and try its programs.
#[derive(Debug, Args)]
#[command(after_help = "\
Packs DIR, unpacks the archive elsewhere, and installs its requirements into an empty environment.
It then runs scoring rounds between the validator and the miner, and a competition's runner starts
in the sandbox. This runs the project's code, confined if it declares that. The exit code is 1 if a
step fails.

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
    /// The track to run, in a subnet with tracks [default: each in turn]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    /// Scoring rounds to run
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rounds: u32,
    #[command(flatten)]
    host: HostArgs,
}

pub(crate) fn run(global: &Global, args: &CheckArgs) -> Result<(), Failure> {
    let packed = publishing::shown(global, &args.dir)?;
    let usual = Some(args.dir.join("testnet.toml")).filter(|file| file.exists());
    let mut rounds =
        RoundArgs::of_file(args.manifest.clone(), args.testnet.clone().or(usual), args.rounds);
    rounds.track.clone_from(&args.track);

    let mut plans = vec![rounds.plan(None, None)?];
    if args.track.is_none() {
        for (_, track) in plans[0].tracks.clone().active().skip(1) {
            rounds.track = Some(track.name.clone());
            plans.push(rounds.plan(None, None)?);
        }
    }

    check_marking(&packed.project, &plans[0].rules)?;
    until_stopped(Box::pin(check(global, args, &packed, plans))).map_err(with_package_hint)
}

#[derive(Serialize)]
struct Report<'a> {
    digest: String,
    confinement: &'a str,
    warnings: &'a [String],
    rounds: Option<&'a Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tracks: Option<&'a [Value]>,
}

async fn check(
    global: &Global,
    args: &CheckArgs,
    packed: &Packed,
    plans: Vec<Plan>,
) -> Result<(), Failure> {
    let mut progress = ProgressLine::new();
    let host = Host::resolve(&args.host, global.home().path(), None)?;
    let data = host.data_for_play(&packed.project, &mut progress)?;

    let scratch = scratch()?;
    output::note("Installing it into an empty environment.");
    let workspace = Workspace::for_check(scratch.path());
    let installed = workspace.install_own(&args.dir, packed, &host, &mut progress).await?;
    let enforcement = installed.enforcement();
    progress.clear();
    output::note(&format!("It runs {enforcement}."));

    let mut text = String::new();
    let mut reports = Vec::new();
    let mut problem = None;
    for (number, mut plan) in plans.into_iter().enumerate() {
        let state = installed.dir.join(format!("state/{number}"));
        let miner = plan.use_package(&installed, &state, data.as_ref());
        let played = check_track(&plan, miner.as_ref(), installed.sandbox.as_ref(), &mut progress);
        let Some(outcome) = played.await? else { continue };
        progress.clear();
        text += &outcome.text(&plan);
        reports.push(outcome.json(&plan));
        problem = outcome.check(&plan).err();
        if problem.is_some() {
            break;
        }
    }

    if global.json {
        let rounds = reports.last();
        let has_tracks = rounds.is_some_and(|rounds| rounds.get("track").is_some());
        let report = Report {
            digest: packed.id().digest.to_hex(),
            confinement: enforcement.name(),
            warnings: installed.warning.as_slice(),
            rounds,
            tracks: has_tracks.then_some(&reports),
        };
        output::print_json(&output::tagged("ganglion/package-check/1", report))?;
    } else {
        let verdict =
            if problem.is_none() { "The package works in a clean installation.\n" } else { "" };
        output::print(&(text + verdict))?;
    }
    problem.map_or(Ok(()), Err)
}
