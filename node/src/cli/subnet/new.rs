//! `ganglion subnet new`: writes a manifest.

use std::path::{Path, PathBuf};

use clap::Args;
use clap::builder::ArgPredicate;
use ganglion_base::diagnostics::Code;
use ganglion_base::files::Access;
use ganglion_config::TrackChanges;
use ganglion_config::manifest::parse_participants;
use ganglion_testnet::spec::{Flags, Spec};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    ConsensusMode, Extensions, GenesisTracks, Hyperparameters, Manifest, Phases, TaskSpec, Tracks,
};
use serde_json::json;

use super::tested::{self, Tested};
use super::{genesis_keys, lifecycle, marking, payout, periods, registry, safety, serving, task};
use crate::cli::common::address;
use crate::cli::exit::{Failure, no_randomness};
use crate::cli::{Global, output};
use crate::manifest::round::RoundTimes;
use crate::manifest::{self, Genesis, ManifestError};
use crate::{models, units};

#[derive(Debug, Args)]
#[command(group(clap::ArgGroup::new("has_competition").args(["competition", "testnet"]).multiple(true)))]
#[command(group(clap::ArgGroup::new("has_episodes").args(["max_steps", "testnet"]).multiple(true)))]
pub(crate) struct NewArgs {
    /// Name of the subnet
    #[arg(long)]
    name: String,
    /// Output file; - for standard output [default: NAME.toml]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Take the rules, task, tracks, timing, package, payout and competition from this testnet
    /// file; other flags override it
    #[arg(long, visible_alias = "from-testnet", value_name = "FILE", conflicts_with_all = ["task", "scorer"])]
    testnet: Option<PathBuf>,
    /// Replace an existing file
    #[arg(long)]
    force: bool,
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
    participants: Vec<PathBuf>,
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
    package: Option<PathBuf>,
    #[command(flatten)]
    periods: periods::PeriodFlags,
    #[command(flatten)]
    flags: task::TaskFlags,
    #[command(flatten)]
    tracks: TrackChanges,
    #[command(flatten)]
    payout: payout::PayoutFlags,
    #[command(flatten)]
    lifecycle: lifecycle::LifecycleFlags,
    #[command(flatten)]
    registry: registry::RegistryFlags,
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
        crate::cli::package::pack::into_task(global, dir, &mut task)?;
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

fn new_genesis(
    args: &NewArgs,
    base: Option<&Manifest>,
) -> Result<(Genesis, GenesisTracks), Failure> {
    let tested = base.map_or_default(|base| base.extensions.tracks.tracks.clone());
    let least_score = base.map_or(0, |base| base.hyperparameters.extensions.rewards.least_score);
    let tracks = super::tracks::changed(tested, &args.tracks, least_score)?;
    let mut tracks = GenesisTracks { tracks, ..GenesisTracks::default() };

    let mut genesis = Genesis::default();
    for path in &args.participants {
        let more = read_participants(path, &mut tracks)?;
        genesis.participants.extend(more.participants);
        genesis.accounts.extend(more.accounts);
    }
    genesis.accounts.sort_by_key(|account| account.0);
    Ok((genesis, tracks))
}

pub(super) fn run(global: &Global, mut args: NewArgs) -> Result<(), Failure> {
    let load = |file: &Path| -> Result<Tested, Failure> {
        let spec = Spec::load(Some(file), &Flags::default())?;
        crate::cli::operate::run::runtime()?.block_on(Tested::probed(
            global,
            &Default::default(),
            spec,
        ))
    };
    let tested = args.testnet.as_deref().map(load).transpose()?;
    let base = tested.as_ref().map(|tested| &tested.manifest);
    args.package = args.package.or_else(|| tested.as_ref()?.package());
    let genesis = new_genesis(&args, base)?;
    let mut manifest = build(global, &mut args, tested.as_ref(), genesis)?;

    if let Some(tested) = &tested {
        tested.fit_marking(&mut manifest);
        tested::report(&manifest);
    }
    genesis_keys::require_usable(global, &manifest)?;
    write(global, &manifest, args.out, args.force)?;

    if let Some((dir, params)) = args.package.zip(manifest.task.params.as_ref()) {
        let tracks = &manifest.extensions.tracks.tracks;
        super::task_params::warn_of_untested(&dir, params, tracks, "launch");
    }
    safety::note(&manifest, "");
    Ok(())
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
    getrandom::fill(&mut salt).map_err(no_randomness)?;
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

fn write(
    global: &Global,
    manifest: &Manifest,
    out: Option<PathBuf>,
    force: bool,
) -> Result<(), Failure> {
    let text = manifest::render(manifest);
    if out.as_ref().is_some_and(|out| out.as_os_str() == "-") {
        return print_manifest(global, &text);
    }
    let default = || PathBuf::from(format!("{}.toml", file_name(&manifest.name)));
    let path = out.unwrap_or_else(default);
    output::file(&path, Access::Shared, force)?.write(text.as_bytes())?;
    report_written(global, manifest, &path.display().to_string(), &text)
}

/// Parses the manifest that was just written, and reports the result. An invalid file is kept for
/// editing.
fn report_written(
    global: &Global,
    manifest: &Manifest,
    shown: &str,
    text: &str,
) -> Result<(), Failure> {
    match manifest::parse(shown, text) {
        Ok(manifest) if global.json => output::print_json(&json!({
            "schema": "ganglion/manifest-file/1",
            "path": shown,
            "subnet": manifest.subnet_id().to_hex(),
        })),
        Ok(manifest) => output::print(&format!("{shown}\n{}\n", manifest.subnet_id())),
        Err(_) if manifest.participants.is_empty() => {
            output::note(&format!("Wrote {shown}; it has no participants yet."));
            output::note(&format!(
                "  help: Add the tables that `ganglion subnet entry` prints, then check it with \
                 `ganglion subnet show {}`.",
                ganglion_base::files::shell_word(shown)
            ));
            // Without participants the manifest is invalid, so it has no id.
            let file = json!({"schema": "ganglion/manifest-file/1", "path": shown, "subnet": null});
            if global.json { output::print_json(&file) } else { Ok(()) }
        }
        Err(problems) => {
            output::note(&format!("Wrote {shown}; it needs editing:"));
            Err(problems.into())
        }
    }
}

/// Reads a participants file. An empty one is rejected, because it usually means that
/// `subnet entry > FILE` failed.
fn read_participants(path: &Path, tracks: &mut GenesisTracks) -> Result<Genesis, Failure> {
    let text =
        ganglion_base::files::read_text(path, manifest::BYTES_MAX).map_err(ManifestError::from)?;
    let genesis = parse_participants(&path.display().to_string(), &text, tracks)?;
    if genesis == Genesis::default() {
        let message = format!("{} contains no participants or accounts", path.display());
        return Err(Failure::input(Code::FILE_RULES, message)
            .with_hint("Write it with `ganglion subnet entry`."));
    }
    Ok(genesis)
}

fn print_manifest(global: &Global, text: &str) -> Result<(), Failure> {
    if global.json {
        return output::print_json(&json!({"schema": "ganglion/manifest-text/1", "text": text}));
    }
    output::print(text)
}

fn file_name(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || "._-".contains(c) { c } else { '-' };
    name.chars().map(plain).collect::<String>().trim_start_matches(['.', '-']).to_owned()
}
