//! The subnet that a local run imitates.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_config::manifest::round::{DEFAULT_EPOCH_MS, RoundTimes};
use ganglion_package::Installed;
use ganglion_subnet::scoring::ScoringRules;
use ganglion_types::{
    Competition, Hyperparameters, Manifest, Phases, Role, TaskSpec, Track, Tracks,
};
use ganglion_worker::{Program, TestData};

use super::answer_log::AnswerLog;
use super::exposure::Exposure;
use super::headroom::Reader;
use super::repeating::RepeatCheck;

/// Number of validators assumed without a manifest or testnet file. Matches the default testnet.
const DEFAULT_VALIDATORS: u32 = 4;
const DEFAULT_ROUNDS: u32 = 3;
/// Without a number of rounds, no further one begins after this long.
pub const PLAY_TIME: Duration = Duration::from_secs(30);
/// It is long, so that slow workers are measured rather than cut off.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);

/// The validator, task and schedule of a local run.
#[derive(Debug)]
pub struct Plan {
    /// The validator, whose command is empty until one is named.
    pub validator: Program,
    /// The validator's hotkey, if it is a real one.
    pub hotkey: Option<String>,
    /// The subnet id in hex.
    pub subnet: String,
    /// The task. An empty `task_type` means that the workers' `hello` replies determine it.
    pub task: TaskSpec,
    /// The track that is run. Its params are merged into those of `task`.
    pub track: Option<String>,
    /// All tracks of the subnet.
    pub tracks: Tracks,
    /// Number of validators that each send a batch.
    pub validators: u32,
    /// Number of miners whose answers the scorer would have to score.
    pub miners: u32,
    /// The epoch that precedes the first round.
    pub epochs_before: u64,
    /// Number of rounds.
    pub rounds: Option<u32>,
    /// Without `rounds`, the run ends after this many rounds, or this long.
    pub enough: (u32, Duration),
    /// After `rounds`, a competition's further rounds begin until the run has taken this long.
    pub more_time: Duration,
    /// The schedule of a round.
    pub times: RoundTimes,
    /// Whether exceeding `times` fails the local run, or is only reported.
    pub enforced: bool,
    /// The least time for each step of the validator, and for the answers unless `enforced`.
    pub patience: Duration,
    /// The time for a worker to start, if it is not the default.
    pub startup_ms: Option<u64>,
    /// The rules of the subnet.
    pub rules: Hyperparameters,
    /// Limits on a submission.
    pub competition: Competition,
    /// Who reads the advice about limits.
    pub reader: Reader,
    /// Whether the validator's own mistakes fail the run. Only its author can correct them.
    pub is_strict: bool,
    /// The runner's command, if a testnet file names it.
    pub runner: Vec<String>,
    /// The directory with one directory of state for each role.
    pub dir: Option<PathBuf>,
    /// Records what miners could look up.
    pub exposure: Exposure,
    /// Finds out whether scores repeat.
    pub repeat_check: RepeatCheck,
    /// Where to keep each answer with its score.
    pub log: Option<AnswerLog>,
}

impl Plan {
    /// Imitates a subnet that has only the defaults of a task type.
    #[must_use]
    pub fn of_task(task_type: &str) -> Self {
        let task = ganglion_packs::default_task(task_type, None);
        Self {
            validator: Program::default(),
            hotkey: None,
            subnet: "00".repeat(32),
            times: RoundTimes::of(DEFAULT_EPOCH_MS, &Phases::default(), &task),
            task,
            track: None,
            tracks: Tracks::default(),
            validators: DEFAULT_VALIDATORS,
            miners: 1,
            epochs_before: 0,
            rounds: None,
            enough: (DEFAULT_ROUNDS, PLAY_TIME),
            more_time: Duration::ZERO,
            enforced: false,
            patience: PATIENCE,
            startup_ms: None,
            rules: Hyperparameters::default(),
            competition: Competition::DEFAULT,
            reader: Reader::Miner,
            is_strict: false,
            runner: Vec::new(),
            dir: None,
            exposure: Exposure::default(),
            repeat_check: RepeatCheck::default(),
            log: None,
        }
    }

    /// Imitates the named track of a subnet, or else its default one.
    #[must_use]
    pub fn of(manifest: &Manifest, track: Option<&str>) -> Self {
        let tracks = &manifest.extensions.tracks.tracks;
        let id = track.and_then(|name| tracks.id_of(name));
        let track = tracks.get(id.unwrap_or(tracks.default_id()));
        let mut task = manifest.task.clone();
        if let Some(track) = track {
            task.params = Some(track.merged_params(task.params.as_ref()));
        }

        let rules = manifest.hyperparameters;
        Self {
            times: RoundTimes::of(manifest.epoch_ms, &manifest.phases, &task),
            task,
            track: track.map(|track| track.name.clone()),
            tracks: tracks.clone(),
            enforced: true,
            competition: rules.extensions.competition.unwrap_or(Competition::DEFAULT),
            rules,
            ..Self::of_task("")
        }
    }

    /// Runs a package's validator on `data`, or else on its stand-in, with all state below `dir`.
    /// Returns the package's miner.
    pub fn use_package(
        &mut self,
        installed: &Installed,
        dir: &Path,
        data: Option<&TestData>,
    ) -> Option<Program> {
        let data = data.cloned().or_else(|| installed.stand_in());
        let program = |role: Role| installed.program(role, &dir.join(role.name()), data.as_ref());
        self.validator = program(Role::Validator).unwrap_or_default();
        self.dir = Some(dir.into());
        program(Role::Miner)
    }

    pub(super) fn epoch(&self, round: u32) -> u64 {
        self.epochs_before + u64::from(round)
    }

    pub(super) fn scoring_rules(&self) -> ScoringRules {
        ScoringRules::new(&self.task, &self.rules)
    }

    pub(super) fn track_rules(&self) -> Option<&Track> {
        self.tracks.get(self.tracks.id_of(self.track.as_ref()?)?)
    }

    /// Returns the score below which a miner earns nothing, in millionths.
    pub(super) fn least_score(&self) -> u32 {
        let of_subnet = self.rules.extensions.rewards.least_score;
        self.track_rules().map_or(of_subnet, |track| track.least_score)
    }

    /// Returns the number of tasks in the fixed test set; 0 if they are always fresh.
    pub(super) fn test_size(&self) -> u32 {
        let own = self.track_rules().map(|track| track.test_size);
        own.filter(|size| *size > 0).unwrap_or(self.competition.test_size)
    }

    /// Adds the track to a JSON report, if there is one.
    #[must_use]
    pub fn with_track(&self, mut report: serde_json::Value) -> serde_json::Value {
        if let Some(name) = &self.track {
            report["track"] = name.as_str().into();
        }
        report
    }
}
