//! The subnet that `worker check --validator` imitates: from a manifest, a testnet file, or flags.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use ganglion_types::internal::Tracks;
use ganglion_types::{Competition, Hyperparameters, Manifest, Phases, Role, TaskSpec};

use crate::cli::exit::Failure;
use crate::cli::output;
use crate::cli::subnet::task::TaskFlags;
use crate::cli::subnet::tracks::require_active;
use crate::diagnostics::Code;
use crate::manifest::round::{DEFAULT_EPOCH_MS, RoundTimes};
use crate::testnet::{setup, spec};
use crate::{config, manifest};

/// Number of validators assumed without a manifest or testnet file. Matches the default testnet.
const DEFAULT_VALIDATORS: u32 = 4;
const DEFAULT_ROUNDS: u32 = 3;
/// Without `--rounds`, no further round begins after this long.
pub(super) const PLAY_TIME: Duration = Duration::from_secs(30);

/// Flags of a check that plays rounds.
#[derive(Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Rounds of any task")]
#[group(skip)]
pub(super) struct RoundArgs {
    /// Play rounds between this validator and the miner: a command quoted as for a shell, or a
    /// built-in scorer
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["draws", "scorer"])]
    pub(super) validator: Option<String>,
    /// Take task, limits, parameters, validators and schedule from a manifest
    #[arg(long, value_name = "FILE", conflicts_with_all = ["testnet", "task"])]
    manifest: Option<PathBuf>,
    /// Like --manifest, but for a testnet file
    #[arg(long, value_name = "FILE", conflicts_with = "task")]
    testnet: Option<PathBuf>,
    /// The task type [default: the one that the workers name]
    #[arg(long, value_name = "NAME")]
    task: Option<String>,
    /// The track to play, in a subnet with tracks [default: the first]
    #[arg(long, value_name = "NAME")]
    pub(super) track: Option<String>,
    /// Validators that each send a batch in every round [default: 4]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=256))]
    validators: Option<u32>,
    /// Rounds to play [default: 3, or fewer if they take more than 30 s]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000))]
    rounds: Option<u32>,
    #[command(flatten)]
    flags: TaskFlags,
}

impl RoundArgs {
    /// Returns whether a flag says which subnet to imitate.
    pub(super) const fn names_subnet(&self) -> bool {
        self.manifest.is_some() || self.testnet.is_some() || self.task.is_some()
    }

    /// Creates arguments that take the subnet from a manifest or a testnet file.
    pub(super) fn of_file(
        manifest: Option<PathBuf>,
        testnet: Option<PathBuf>,
        rounds: u32,
    ) -> Self {
        Self { manifest, testnet, rounds: Some(rounds), ..Self::default() }
    }
}

/// The workers, task and schedule of a check.
#[derive(Debug)]
pub(super) struct Plan {
    /// The validator's command; empty if neither a flag nor a testnet file names it.
    pub(super) validator: Vec<String>,
    /// The subnet id in hex.
    pub(super) subnet: String,
    /// The task. An empty `task_type` means that the workers' `hello` replies determine it.
    pub(super) task: TaskSpec,
    /// The track that is played. Its params are merged into those of `task`.
    pub(super) track: Option<String>,
    pub(super) tracks: Tracks,
    pub(super) validators: u32,
    /// Number of miners whose answers the scorer would have to score.
    pub(super) miners: u32,
    pub(super) rounds: Option<u32>,
    /// Without `rounds`, play ends after this many rounds, or this long.
    pub(super) enough: (u32, Duration),
    pub(super) times: RoundTimes,
    /// Whether exceeding `times` fails the check. False for the default schedule, which is only
    /// reported.
    pub(super) enforced: bool,
    pub(super) startup_ms: Option<u64>,
    pub(super) rules: Hyperparameters,
    /// Limits on a submission.
    pub(super) competition: Competition,
    /// The runner's command, if a testnet file names it.
    pub(super) runner: Vec<String>,
    /// The directory below which workers may keep state.
    pub(super) dir: Option<PathBuf>,
}

impl Plan {
    pub(super) fn new(args: &RoundArgs) -> Result<Self, Failure> {
        Self::with_default(args, None, None)
    }

    /// Builds a plan from the flags. Uses the manifest `joined` unless they name a file, and
    /// `own_track` unless they name a track.
    pub(super) fn with_default(
        args: &RoundArgs,
        joined: Option<Manifest>,
        own_track: Option<String>,
    ) -> Result<Self, Failure> {
        let words = args.validator.as_deref().map(|line| command_words("validator", line));
        let task_type = args.task.as_deref().unwrap_or_default();
        let mut task = crate::models::default_task_with(task_type, None);
        let mut plan = Self {
            validator: words.transpose()?.unwrap_or_default(),
            subnet: "00".repeat(32),
            task: task.clone(),
            track: args.track.clone().or(own_track),
            tracks: Tracks::default(),
            validators: DEFAULT_VALIDATORS,
            miners: 1,
            rounds: args.rounds,
            enough: (DEFAULT_ROUNDS, PLAY_TIME),
            times: RoundTimes::of(DEFAULT_EPOCH_MS, &Phases::default(), &task),
            enforced: false,
            startup_ms: None,
            rules: Hyperparameters::default(),
            competition: Competition::DEFAULT,
            runner: Vec::new(),
            dir: None,
        };

        let mut schedule = (DEFAULT_EPOCH_MS, Phases::default());
        if let Some(manifest) = plan.read_file(args)?.or(joined) {
            plan.competition =
                manifest.hyperparameters.extensions.competition.unwrap_or(plan.competition);
            plan.rules = manifest.hyperparameters;
            task = manifest.task;
            plan.tracks = manifest.extensions.tracks.tracks;
            plan.enter_track(&mut task)?;
            schedule = (manifest.epoch_ms, manifest.phases);
            plan.enforced = true;
        }

        // Flags come last, so that they override the manifest.
        args.flags.apply(&mut task)?;
        let times = RoundTimes::of(schedule.0, &schedule.1, &task);
        let derived = args.flags.schedule(&task, Some(times))?;
        plan.enforced |= derived.is_some();
        plan.times = derived.map_or(times, |(ms, phases)| RoundTimes::of(ms, &phases, &task));
        plan.validators = args.validators.unwrap_or(plan.validators);
        plan.task = task;
        Ok(plan)
    }

    /// Settles on the named or the default track, and merges its params into `task`.
    fn enter_track(&mut self, task: &mut TaskSpec) -> Result<(), Failure> {
        let named = self.track.as_deref().map(|name| require_active(&self.tracks, name));
        if let Some(track) = self.tracks.get(named.transpose()?.unwrap_or(self.tracks.default_id()))
        {
            task.params = Some(track.merged_params(task.params.as_ref()));
            self.track = Some(track.name.clone());
        }
        Ok(())
    }

    /// Adds the track to a JSON report, if there is one.
    pub(super) fn with_track(&self, mut report: serde_json::Value) -> serde_json::Value {
        if let Some(name) = &self.track {
            report["track"] = name.as_str().into();
        }
        report
    }

    /// Says which track is checked, if no flag chose it.
    pub(super) fn note_track(&self, args: &RoundArgs) {
        if let (Some(name), None) = (&self.track, &args.track) {
            output::note(&format!("Checking track {name}; --track selects another."));
        }
    }

    /// Reads the manifest or testnet file, and takes the numbers of nodes from it.
    fn read_file(&mut self, args: &RoundArgs) -> Result<Option<Manifest>, Failure> {
        let at_least_one = |count: usize| u32::try_from(count).unwrap_or(u32::MAX).max(1);
        if let Some(path) = &args.manifest {
            let manifest = manifest::load(path)?;
            let count = |role| {
                manifest.participants.iter().filter(|participant| participant.role == role).count()
            };
            self.validators = at_least_one(count(Role::Validator));
            self.miners = at_least_one(count(Role::Miner));
            self.subnet = manifest.subnet_id().to_hex();
            if path.with_file_name(config::FILE_NAME).exists() {
                output::note(
                    "Note: this file has the params of genesis; --node uses those in force.",
                );
            }
            return Ok(Some(manifest));
        }

        let Some(path) = &args.testnet else { return Ok(None) };
        let (spec, _) = spec::Spec::load_with_entrants(Some(path), &spec::Flags::default())?;
        let count = |role| spec.nodes.iter().filter(|node| node.role == role).count();
        self.validators = at_least_one(count(spec::Role::Validator));
        self.miners = at_least_one(count(spec::Role::Miner));

        if self.validator.is_empty() {
            let mut validators =
                spec.nodes.iter().filter(|node| node.role == spec::Role::Validator);
            let model = validators.find_map(|node| node.model.as_ref());
            self.validator = match model.map(|model| spec.resolve(model)) {
                Some(spec::Model::Command(words)) => words,
                Some(spec::Model::Builtin(name)) => vec![name],
                Some(spec::Model::Url { .. }) | None => Vec::new(),
            };
        }

        let runner = spec.settings.iter().find(|(key, _)| *key == "runner_command");
        let runner = runner.and_then(|(_, line)| config::split_words(line)).unwrap_or_default();
        if let spec::Model::Command(words) = spec.resolve(&spec::Model::Command(runner)) {
            self.runner = words;
        }
        self.startup_ms = spec.worker_startup_ms;
        Ok(Some(setup::base_manifest(&spec)?))
    }
}

/// Splits the value of `--validator`, `--runner` or `--sandbox-command` into shell words.
pub(super) fn command_words(flag: &str, line: &str) -> Result<Vec<String>, Failure> {
    config::split_words(line).filter(|words| !words.is_empty()).ok_or_else(|| {
        let example = match flag {
            "sandbox-command" => "./sandbox.sh".to_owned(),
            _ => format!("python3 {flag}.py"),
        };
        let what = flag.trim_end_matches("-command");
        Failure::input(Code::COMMAND_FORM, format!("invalid {what} command {line:?}"))
            .with_hint(format!("Give it as --{flag} '{example}'."))
    })
}
