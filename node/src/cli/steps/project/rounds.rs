//! The flags of a local round.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::manifest::round::{DEFAULT_EPOCH_MS, RoundTimes};
use ganglion_play::{Plan, Reader};
use ganglion_testnet::{runner_of, spec, stand_in_of};
use ganglion_types::{Manifest, Phases, Role};

use super::tested::Tested;
use crate::cli::output;
use crate::cli::steps::subnet::task::TaskFlags;
use crate::cli::steps::subnet::tracks::require_active;
use crate::{config, manifest};

/// Flags of a check that runs rounds.
#[derive(Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Rounds of any task")]
#[group(skip)]
pub(crate) struct RoundArgs {
    /// Run scoring rounds between this validator and the miner: a command quoted as for a shell, or
    /// a built-in scorer
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["draws", "scorer"])]
    pub(crate) validator: Option<String>,
    /// Take task, limits, parameters, validators and schedule from a manifest
    #[arg(long, value_name = "FILE", conflicts_with_all = ["testnet", "task"])]
    manifest: Option<PathBuf>,
    /// Like --manifest, but for a testnet file
    #[arg(long, value_name = "FILE", conflicts_with = "task")]
    pub(crate) testnet: Option<PathBuf>,
    /// The task type [default: the one that the workers name]
    #[arg(long, value_name = "NAME")]
    task: Option<String>,
    /// The track to run, in a subnet with tracks [default: the first]
    #[arg(long, value_name = "NAME")]
    pub(crate) track: Option<String>,
    /// Validators that each send a batch in every round [default: 4]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=256))]
    validators: Option<u32>,
    /// Rounds to run [default: 3, or fewer if they take more than 30 s]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1_000))]
    #[arg(conflicts_with = "compare_time")]
    rounds: Option<u32>,
    #[command(flatten)]
    flags: TaskFlags,
}

impl RoundArgs {
    /// Returns whether a flag says which subnet to imitate.
    pub(crate) const fn names_subnet(&self) -> bool {
        self.manifest.is_some() || self.testnet.is_some() || self.task.is_some()
    }

    /// Creates arguments that take the subnet from a manifest or a testnet file.
    pub(crate) fn of_file(
        manifest: Option<PathBuf>,
        testnet: Option<PathBuf>,
        rounds: u32,
    ) -> Self {
        Self { manifest, testnet, rounds: Some(rounds), ..Self::default() }
    }

    /// Builds a plan from the flags. Uses the manifest `joined` unless they name a file, and
    /// `own_track` unless they name a track.
    pub(crate) fn plan(
        &self,
        joined: Option<Manifest>,
        own_track: Option<String>,
    ) -> Result<Plan, Failure> {
        let words = self.validator.as_deref().map(|line| command_words("validator", line));
        let words = words.transpose()?;
        let track = self.track.clone().or(own_track);
        let given = self.manifest.as_deref().map(manifest::load).transpose()?;
        let testnet = if given.is_none() { self.testnet.as_deref() } else { None };
        let tested = testnet.map(Tested::load).transpose()?;
        let manifest =
            given.as_ref().or(tested.as_ref().map(|it| &it.manifest)).or(joined.as_ref());

        let mut plan = match manifest {
            Some(manifest) => {
                let tracks = &manifest.extensions.tracks.tracks;
                track.as_deref().map(|name| require_active(tracks, name)).transpose()?;
                Plan::of(manifest, track.as_deref())
            }
            None => Plan { track, ..Plan::of_task(self.task.as_deref().unwrap_or_default()) },
        };
        if let Some((manifest, path)) = given.as_ref().zip(self.manifest.as_ref()) {
            take_participants(&mut plan, manifest, path);
        }
        if let Some(tested) = &tested {
            take_nodes(&mut plan, &tested.spec);
            if tested.spec.fits_marking() {
                // It would be switched off for a validator that conflicts with it.
                plan.rules.marking = None;
            }
            plan.reader = Reader::Author(testnet.unwrap_or(Path::new("")).display().to_string());
            plan.validator.data = stand_in_of(&tested.spec);
        }

        // Flags come last, so that they override the manifest.
        self.flags.apply(&mut plan.task)?;
        let (ms, phases) =
            manifest.map_or((DEFAULT_EPOCH_MS, Phases::default()), |it| (it.epoch_ms, it.phases));
        let times = RoundTimes::of(ms, &phases, &plan.task);
        let derived = self.flags.schedule(&plan.task, Some(times))?;
        plan.enforced |= derived.is_some();
        plan.times = derived.map_or(times, |(ms, phases)| RoundTimes::of(ms, &phases, &plan.task));
        plan.validators = self.validators.unwrap_or(plan.validators);
        plan.validator.command = words.unwrap_or(plan.validator.command);
        plan.rounds = self.rounds;
        Ok(plan)
    }

    /// Says which track is checked, if no flag chose it.
    pub(crate) fn note_track(&self, plan: &Plan) {
        if let (Some(name), None) = (&plan.track, &self.track) {
            output::note(&format!("Checking track {name}; --track selects another."));
        }
    }
}

fn take_participants(plan: &mut Plan, manifest: &Manifest, path: &Path) {
    let count = |role| manifest.participants.iter().filter(|it| it.role == role).count();
    plan.validators = at_least_one(count(Role::Validator));
    plan.miners = at_least_one(count(Role::Miner));
    plan.subnet = manifest.subnet_id().to_hex();
    if path.with_file_name(config::FILE_NAME).exists() {
        output::note("Note: this file has the params of genesis; --node uses those in force.");
    }
}

fn take_nodes(plan: &mut Plan, spec: &spec::Spec) {
    let nodes = |role| spec.nodes.iter().filter(move |node| node.role == role);
    plan.validators = at_least_one(nodes(spec::Role::Validator).count());
    plan.miners = at_least_one(nodes(spec::Role::Miner).count());
    plan.startup_ms = spec.worker_startup_ms;

    let model = nodes(spec::Role::Validator).find_map(|node| node.model.as_ref());
    plan.validator.command = match model.map(|model| spec.resolve(model)) {
        Some(spec::Model::Command(words)) => words,
        Some(spec::Model::Builtin(name)) => vec![name],
        Some(spec::Model::Url { .. }) | None => Vec::new(),
    };
    plan.runner = runner_of(spec);
}

/// Splits the value of `--validator`, `--runner` or `--sandbox-command` into shell words.
pub(crate) fn command_words(flag: &str, line: &str) -> Result<Vec<String>, Failure> {
    let invalid = |why: &str| {
        let example = match flag {
            "sandbox-command" => "./sandbox.sh".to_owned(),
            "gpu-check-command" => "/opt/check-gpu".to_owned(),
            _ => format!("python3 {flag}.py"),
        };
        let what = flag.trim_end_matches("-command");
        Failure::input(Code::COMMAND_FORM, format!("invalid {what} command {line:?}: it {why}"))
            .with_hint(format!("Give it as --{flag} '{example}'."))
    };
    let words = ganglion_base::words::split(line).map_err(|error| invalid(&error.to_string()))?;
    if words.is_empty() { Err(invalid("is empty")) } else { Ok(words) }
}

fn at_least_one(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX).max(1)
}
