//! Builds a manifest from the flags of `subnet new`, which are also the keys of `launch.toml`.

use std::path::PathBuf;

use clap::Args;
use clap::builder::ArgPredicate;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::TrackChanges;
use ganglion_config::manifest::Genesis;
use ganglion_config::manifest::round::RoundTimes;
use ganglion_types::extensions::Rules;
use ganglion_types::{
    ConsensusMode, Extensions, GenesisTracks, Hyperparameters, Manifest, Phases, TaskSpec, Tracks,
};

use super::{lifecycle, marking, payout, periods, registry, serving, task};
use crate::cli::Global;
use crate::cli::common::address;
use crate::cli::steps::project::publishing;
use crate::cli::steps::project::tested::Tested;
use crate::models;

#[derive(Debug, Args)]
#[command(group(clap::ArgGroup::new("has_competition").args(["competition", "testnet"]).multiple(true)))]
#[command(group(clap::ArgGroup::new("has_episodes").args(["max_steps", "testnet"]).multiple(true)))]
pub(crate) struct NewArgs {
    /// Name of the subnet
    #[arg(long)]
    name: String,
    /// Output file; - for standard output [default: NAME.toml]
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Take the rules, task, tracks, timing, package, payout and competition from this testnet
    /// file; other flags override it
    #[arg(long, visible_alias = "from-testnet", value_name = "FILE", conflicts_with_all = ["task", "scorer"])]
    pub(crate) testnet: Option<PathBuf>,
    /// Replace an existing file
    #[arg(long)]
    pub(crate) force: bool,
    /// Time from now to the first epoch
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = units::parse_ms)]
    genesis_in: u64,
    /// When the first epoch begins, such as 2026-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = units::parse_time, conflicts_with = "genesis_in")]
    genesis_time: Option<u64>,
    /// Time from one epoch close to the next, 2s to 24h
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = units::parse_ms)]
    #[arg(conflicts_with_all = ["answer_time", "scoring_time"])]
    #[arg(default_value_ifs = [
        ("competition", ArgPredicate::from("true"), None),
        ("testnet", ArgPredicate::IsPresent, None),
    ])]
    epoch_length: Option<u64>,
    /// File with `[[validator]]`, `[[miner]]` and `[[account]]` tables, as `subnet entry` prints them;
    /// may be given more than once
    #[arg(long, value_name = "FILE")]
    pub(crate) participants: Vec<PathBuf>,
    /// Coldkey that receives the owner's share of the emission: an address, or the name of a local key
    #[arg(long, value_name = "ADDRESS")]
    owner: Option<String>,
    /// The task type: a built-in one, or any name of a-z, 0-9 and -
    #[arg(long, default_value = models::DEFAULT_PACK.task())]
    #[arg(default_value_if("external_weights", "true", "external"))]
    task: String,
    /// How answers are scored [default: TASK-scorer; TASK-fidelity for chat and embeddings]
    #[arg(long)]
    scorer: Option<String>,
    /// Power to which scores are raised for pay, 1 to 8; it can never change. A higher one favours
    /// the best model, and lowers the gain from registering a weak one several times [default: 2,
    /// or the pack's]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=8))]
    score_power: Option<u32>,
    /// Which epoch's consensus weights Yuma's liquid alpha uses: current, previous or auto. Without
    /// this flag it is current and cannot be revised
    #[arg(long, value_name = "MODE")]
    liquid_alpha_consensus_mode: Option<ConsensusMode>,
    /// Add cross-marking, in which validators check each other's scores. Failing that check costs
    /// dividends only once you set enforce = true
    #[arg(long)]
    marking: bool,
    /// Let miners serve only validators with this share of the stake, such as 0.02, and their
    /// gateways. With 0, a miner can pass its tasks to the others [default: 0.02]
    #[arg(long, value_name = "SHARE", value_parser = serving::parse_share)]
    least_stake: Option<u32>,
    /// Project with a ganglion.toml, whose code and description nodes fetch
    #[arg(long, value_name = "DIR")]
    pub(crate) package: Option<PathBuf>,
    #[command(flatten)]
    periods: periods::PeriodFlags,
    #[command(flatten)]
    flags: task::TaskFlags,
    #[command(flatten)]
    pub(crate) tracks: TrackChanges,
    #[command(flatten)]
    payout: payout::PayoutFlags,
    #[command(flatten)]
    lifecycle: lifecycle::LifecycleFlags,
    #[command(flatten)]
    registry: registry::RegistryFlags,
}

/// Returns `base` with the trials and the epoch that [`build`] would give it. It needs no
/// participants, and prints nothing.
pub(crate) fn with_trials(args: &NewArgs, base: &Manifest) -> Result<Manifest, Failure> {
    let tested = &base.hyperparameters.extensions;
    let extensions = args.payout.extensions(Some(tested))?;
    let tracks = &base.extensions.tracks.tracks;

    let mut manifest = base.clone();
    (manifest.epoch_ms, manifest.phases) =
        new_schedule(args, &base.task, tracks, &extensions, Some(base))?;
    manifest.hyperparameters.extensions.payout = extensions.payout;
    manifest.hyperparameters.extensions.competition = extensions.competition;
    Ok(manifest)
}

/// Applies the flags to the manifest of a testnet file, or else to the defaults. The caller fits
/// the file's cross-marking to the result.
pub(crate) fn build(
    global: &Global,
    args: &mut NewArgs,
    tested: Option<&Tested>,
    (genesis, tracks): (Genesis, GenesisTracks),
) -> Result<Manifest, Failure> {
    let base = tested.map(|tested| &tested.manifest);
    let mut salt = [0; 16];
    getrandom::fill(&mut salt).map_err(Failure::no_randomness)?;
    if let Some(base) = base {
        let needed = if tracks.tracks.is_empty() { Rules::V1 } else { Rules::V4 };
        args.periods.default_to(needed.max(base.hyperparameters.extensions.rules));
    }

    let extensions = args.payout.extensions(base.map(|base| &base.hyperparameters.extensions))?;
    let task = new_task(global, args, &extensions, base)?;
    let (epoch_ms, phases) = new_schedule(args, &task, &tracks.tracks, &extensions, base)?;
    let mut manifest = Manifest {
        name: args.name.clone(),
        salt,
        genesis_time: match args.genesis_time {
            Some(time) => time,
            None => units::now_ms().saturating_add(args.genesis_in),
        },
        epoch_ms,
        phases,
        task,
        hyperparameters: Hyperparameters {
            liquid_alpha_consensus_mode: args.liquid_alpha_consensus_mode,
            marking: base.and_then(|base| base.hyperparameters.marking),
            extensions,
            ..Hyperparameters::default()
        },
        participants: genesis.participants,
        accounts: genesis.accounts,
        owner: args.owner.as_ref().map(|owner| address::coldkey(global, owner)).transpose()?,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: args.registry.source(),
    };
    manifest.extensions.tracks = tracks;
    args.lifecycle.apply(&mut manifest, args.periods.is_guarded());
    manifest.hyperparameters.extensions.rewards.least_score =
        base.map_or(0, |base| base.hyperparameters.extensions.rewards.least_score);

    let least_stake = if args.periods.is_public() { serving::PUBLIC_LEAST_STAKE } else { 0 };
    manifest.hyperparameters.extensions.least_stake = args.least_stake.unwrap_or(least_stake);
    marking::apply(&mut manifest, args.marking, tested)?;
    args.periods.apply(&mut manifest, args.lifecycle.absence_epochs)?;
    if base.is_none() && args.periods.is_guarded() && !args.lifecycle.open {
        args.payout.default_to_private();
    }
    args.payout.complete(&mut manifest.hyperparameters, epoch_ms, base.is_some())?;
    args.lifecycle.restrict_seats(&mut manifest);
    if args.lifecycle.open && manifest.hyperparameters.extensions.committee.approval {
        return Err(Failure::input(
            Code::USAGE,
            "with --open, anybody could read private submissions",
        )
        .with_hint("Omit --open, or keep the public preset, which has a stake threshold."));
    }
    Ok(manifest)
}

/// Returns the task of `base`, or else the default, with the flags applied.
fn new_task(
    global: &Global,
    args: &NewArgs,
    extensions: &Extensions,
    base: Option<&Manifest>,
) -> Result<TaskSpec, Failure> {
    let mut task = models::default_task(&args.task, args.scorer.as_deref());
    task.scorer = args.scorer.clone().unwrap_or(task.scorer);
    if let Some(base) = base {
        task = base.task.clone();
    } else if extensions.external_weights {
        task = TaskSpec { max_input_bytes: None, max_output_bytes: None, params: None, ..task };
    }
    args.flags.apply(&mut task)?;
    task.score_power = args.score_power.unwrap_or(task.score_power);
    if let Some(dir) = &args.package {
        publishing::into_task(global, dir, &mut task)?;
    }
    task.equal_answers_expected |= extensions.leader_rule().is_some();
    Ok(task)
}

/// Returns the epoch length and phases. Those of `base` stay unless a flag needs others.
fn new_schedule(
    args: &NewArgs,
    task: &TaskSpec,
    tracks: &Tracks,
    extensions: &Extensions,
    base: Option<&Manifest>,
) -> Result<(u64, Phases), Failure> {
    let times = base.map(|base| RoundTimes::of(base.epoch_ms, &base.phases, task));
    let needed = payout::answer_time(extensions, tracks);
    let kept = match (args.epoch_length, base) {
        (Some(ms), _) => (ms, base.map_or_default(|base| base.phases)),
        (None, Some(base))
            if needed
                <= payout::answer_time(
                    &base.hyperparameters.extensions,
                    &base.extensions.tracks.tracks,
                ) =>
        {
            (base.epoch_ms, base.phases)
        }
        (None, _) => return args.flags.schedule_with(task, needed, times),
    };
    Ok(args.flags.schedule(task, times)?.unwrap_or(kept))
}
