//! Parses the testnet file and applies the flags that override it.

pub(crate) mod chain;
pub(crate) mod competition;
mod error;
mod load;
pub(crate) mod marking;
mod neuron;
mod node;
pub(crate) mod placeholder;
pub(crate) mod processes;
pub(crate) mod service;
mod settings;
mod timing;
pub(crate) mod tracks;
mod uids;

use std::path::Path;

pub(crate) use competition::Entry;
pub use error::{SpecError, did_you_mean};
use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::{files, units};
use ganglion_config::manifest::{declared_in, field_of, fields, params};
use ganglion_packs as models;
use ganglion_types::{Phases, TaskParams, TaskSpec, Tracks};
pub use node::NodeSpec;
pub use service::{ServiceSpec, image_name};
pub(crate) use timing::DEFAULT_TEMPO;
use toml_edit::{Table, Value};

use self::neuron::Weights;
use self::timing::Timing;
use super::assertions::{self, Assertion};
use super::behaviour::Behaviour;
use super::events;
use super::load::{Plan, SETTLE_EPOCHS};
use super::package::PackageSource;

/// The highest epoch that a testnet file may refer to.
pub(crate) const EPOCH_MAX: u64 = 1_000_000;
/// Maximum size of a testnet file.
const BYTES_MAX: u64 = 1024 * 1024;
/// Maximum number of validators. Each is a process on the local machine.
pub const VALIDATORS_MAX: u64 = 64;
/// Maximum number of miners. Each needs two local processes: its node and its worker.
pub const MINERS_MAX: u64 = 255;
/// The miner that `--learner` adds to the default task.
pub const LEARNER: &str = models::digits::LEARNER;

/// The role of a testnet node.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// An observer that other nodes dial first to discover peers.
    Bootnode,
    /// Draws tasks, scores answers and votes on epochs.
    Validator,
    /// Answers tasks with a model.
    Miner,
    /// Verifies every epoch, and has no uid.
    Observer,
}

impl Role {
    /// All roles, in start order.
    pub const ALL: [Self; 4] = [Self::Bootnode, Self::Validator, Self::Miner, Self::Observer];

    /// Returns the name used in testnet files and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Bootnode => "bootnode",
            Self::Validator => "validator",
            Self::Miner => "miner",
            Self::Observer => "observer",
        }
    }

    /// Parses a role from a TOML value.
    ///
    /// # Errors
    /// A message that lists the valid roles.
    pub fn take(found: &Found<'_>) -> Result<Self, String> {
        let word = take::text(found)?;
        let role = Self::ALL.into_iter().find(|role| role.name() == word);
        role.ok_or_else(|| "must be bootnode, validator, miner or observer".to_owned())
    }
}

/// The worker of a miner or validator.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Model {
    /// The name of a built-in worker.
    Builtin(String),
    /// A program and its arguments. With external weights, a neuron's script and its arguments.
    Command(Vec<String>),
    /// A model server that hosts a miner's model or a validator's reference model.
    Url {
        /// The server's URL.
        url: String,
        /// The cheaper server to which a `two-faced` miner forwards users' calls.
        cheap_url: Option<String>,
    },
}

/// Shows the model without credentials, because a testnet's output lands in CI logs.
impl std::fmt::Display for Model {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&match self {
            Self::Builtin(name) => name.clone(),
            Self::Url { url, .. } => ganglion_base::text::redact_url(url),
            Self::Command(words) => {
                Self::Command(ganglion_base::text::redact_command(words)).verbatim()
            }
        })
    }
}

impl Model {
    /// Returns the built-in worker's name, the command line or the URL, with any credentials. This
    /// is for settings and comparisons, and never for output.
    #[must_use]
    pub fn verbatim(&self) -> String {
        match self {
            Self::Builtin(name) | Self::Url { url: name, .. } => name.clone(),
            Self::Command(words) => ganglion_base::words::join(words),
        }
    }

    /// Returns whether this is a pack's learning miner.
    pub(super) fn learns(&self) -> bool {
        let mut learners = models::PACKS.iter().filter_map(|pack| pack.learner());
        matches!(self, Self::Builtin(name) if learners.any(|learner| learner.worker == name))
    }

    /// Returns whether this is a pack's baseline miner.
    pub(super) fn is_baseline(&self) -> bool {
        let mut baselines = models::PACKS.iter().filter_map(|pack| pack.baseline());
        matches!(self, Self::Builtin(name) if baselines.any(|baseline| baseline == name))
    }
}

/// A manifest value that the testnet file overrides.
#[derive(Clone, Debug)]
pub struct Override {
    /// `phases`, `task`, `hyperparameters`, or an optional table such as `marking`.
    pub table: &'static str,
    /// The field's key.
    pub key: &'static str,
    /// The field's value.
    pub value: Value,
    /// Line number in the testnet file.
    pub line: usize,
}

/// Command-line flags, which take precedence over the testnet file.
#[derive(Clone, Debug, Default)]
pub struct Flags {
    /// Number of validators.
    pub validators: Option<u64>,
    /// Number of miners.
    pub miners: Option<u64>,
    /// Epoch length in milliseconds.
    pub epoch_ms: Option<u64>,
    /// Whether to add a miner that learns.
    pub learner: bool,
}

/// The specification of a testnet, parsed from its file and flags.
#[derive(Clone, Debug, Default)]
pub struct Spec {
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// The epoch's phase timings, before `overrides` are applied.
    pub phases: Phases,
    /// The task's defaults and the file's parameters, before `overrides` are applied.
    pub task: TaskSpec,
    /// `worker_startup_timeout` in milliseconds, if the file sets it.
    pub worker_startup_ms: Option<u64>,
    /// All nodes, in start order: bootnodes, validators, miners, observers.
    pub nodes: Vec<NodeSpec>,
    /// Servers that run alongside the nodes.
    pub services: Vec<ServiceSpec>,
    /// Differences from the default manifest.
    pub overrides: Vec<Override>,
    /// The line of `[marking]`, if the file has that table. Its values are among `overrides`.
    pub marking_line: Option<usize>,
    /// The feature of the project's validator that rules out cross-marking, once that is known.
    pub unmarkable_feature: Option<&'static str>,
    /// Conditions that a run with a fixed number of epochs must meet.
    pub assertions: Vec<Assertion>,
    /// The plan for sending random operations during the run.
    pub load: Option<Plan>,
    /// Node settings from the file. Anchor settings apply only to validators.
    pub settings: Settings,
    /// The path of the testnet file, as the user gave it.
    pub file: Option<String>,
    /// The submissions, in the order in which they are sent.
    pub(crate) entries: Vec<competition::Entry>,
    /// The names of the nodes that serve the leading submission.
    pub(crate) hosts: Vec<String>,
    /// The names of the nodes that offer the public leader for download.
    pub(crate) offering: Vec<String>,
    pub(crate) package: Option<PackageSource>,
    /// The settings of this machine, which come from the command line.
    pub(crate) host: Option<ganglion_package::Host>,
    pub(crate) events: Vec<crate::events::Event>,
    pub(crate) chain: Option<chain::ChainSpec>,
    pub(crate) prize: Option<chain::PrizeSpec>,
    pub(crate) neurons: processes::NeuronPlan,
    pub(crate) uids: uids::Uids,
    pub(crate) tracks: tracks::TrackPlan,
}

/// Keys of `node.toml` and their values.
pub type Settings = Vec<(&'static str, String)>;

macro_rules! field {
    ($key:literal, $unit:literal, $bounds:literal, $default:literal, $about:literal) => {
        Field {
            key: $key,
            unit: $unit,
            bounds: $bounds,
            default: $default,
            about: $about,
            origin: "",
        }
    };
}

pub(super) use field;

const VALIDATORS: Field = field!(
    "validators",
    "nodes",
    "1 to 64",
    "4",
    "Number of validators, if no [[node]] is a validator."
);
const MINERS: Field =
    field!("miners", "nodes", "0 to 255", "5", "Number of miners, if no [[node]] is a miner.");

impl Spec {
    /// Reads the testnet file at `path`, if given, and applies the flags and defaults.
    ///
    /// # Errors
    /// All validation errors in the file, or a flag that contradicts it.
    pub fn load(path: Option<&Path>, flags: &Flags) -> Result<Self, SpecError> {
        match path {
            None => Self::parse("", "", flags),
            Some(path) => {
                let text = files::read_text(path, BYTES_MAX)?;
                Self::parse(&path.display().to_string(), &text, flags)
            }
        }
    }

    /// Parses the text of a testnet file. `file` is its path, or empty if it has none.
    pub fn parse(file: &str, text: &str, flags: &Flags) -> Result<Self, SpecError> {
        let (document, mut notes) = Notes::parse(file, text)?;
        let mut root = Section::root(&document);

        let mut general = root.table(&mut notes, "testnet");
        let mut timing = Timing::read(&mut notes, &mut general);
        let validators =
            general.read(&mut notes, &VALIDATORS, take::number::<u64>("nodes", 1, VALIDATORS_MAX));
        let miners = general.read(&mut notes, &MINERS, take::number::<u64>("nodes", 0, MINERS_MAX));
        let netuid = neuron::read_netuid(&mut notes, &mut general);
        let is_strict = neuron::read_strict(&mut notes, &mut general);
        general.finish(&mut notes);

        let mut spec = Self { file: (!file.is_empty()).then(|| file.into()), ..Self::default() };
        spec.services = service::read_all(&mut notes, &mut root);
        let weights = Weights::of(&document);
        let (mut overrides, task, tracks) = read_manifest(&mut notes, &mut root, weights);
        let marking_line = marking::read(&mut notes, &mut root, &mut overrides);
        let contest = competition::read_tables(&mut notes, &mut root, &mut overrides);
        let tables = (marking_line.is_some(), contest.is_some(), weights);
        let mut nodes = node::read_all(&mut notes, &mut root, &mut spec, tables);
        neuron::apply_implied_tables(&mut notes, &document, &mut overrides);

        spec.package = PackageSource::read(&mut notes, &mut root);
        spec.events = events::read_all(&mut notes, &mut root, Path::new(file));
        chain::read(&mut notes, &mut root, &mut spec);
        spec.neurons.netuid = netuid;
        spec.neurons.tempo = timing.tempo;
        spec.neurons.is_strict = is_strict;
        overrides.extend(neuron::implied_emission(&spec.neurons, &overrides));
        spec.neurons.env = processes::read_env(&mut notes, &mut root);
        spec.uids.read_reserved(&mut notes, &mut root);
        neuron::reject_unused(&mut notes, &document);
        spec.locate(Path::new(file));
        spec.tracks.list(tracks, &spec.events);

        // The schedule depends on the number of tracks and on the overrides, so it follows them.
        let turns = spec.tracks.all.0.len().max(1) as u64;
        timing.fit(contest.map(|rules| rules.round_ms().saturating_mul(turns)), &overrides);
        let schedule = timing.schedule(&mut notes, &with_limits(&task, &overrides), &overrides);
        let (epoch_ms, phases) = flags.epoch_ms.map_or(schedule, |ms| (ms, Phases::default()));

        let assertions = assertions::read(&mut notes, &mut root);
        let load = load::read(&mut notes, &mut root);
        let mut settings = settings::read(&mut notes, &mut root);
        settings.extend(startup_setting(timing.worker_startup));
        settings.extend(competition::read_runner(&mut notes, &mut root, contest.is_some()));
        root.finish(&mut notes);

        check_counts(&mut notes, (validators, miners), &nodes);
        if marking_line.is_none() {
            marking::reject_assertions(&mut notes, &assertions);
        }
        if !notes.is_clean() {
            return Err(notes.into_problems(file).into());
        }
        check_flags(flags, &nodes, file)?;

        let validators = flags.validators.or(validators).unwrap_or(4);
        let miners = flags.miners.or(miners).unwrap_or(5);
        let has_models = contest.is_none() && !weights.is_external();
        let pack = if has_models { models::pack(&task.task_type) } else { None };
        node::fill(&mut nodes, validators, miners, flags.learner, pack);

        spec = Self {
            epoch_ms,
            phases,
            task,
            worker_startup_ms: timing.worker_startup,
            nodes,
            overrides,
            marking_line,
            unmarkable_feature: None,
            assertions,
            load,
            settings,
            ..spec
        };
        spec.resolve_names(&mut notes, &document);
        if notes.is_clean() { Ok(spec) } else { Err(notes.into_problems(file).into()) }
    }

    /// Assigns the uids, and checks the names in events, placeholders and assertions.
    fn resolve_names(&mut self, notes: &mut Notes, file: &Table) {
        events::check_nodes(notes, &self.events, self, self.chain.is_some());
        chain::check(notes, self);
        tracks::check(notes, self);

        let mut uids = std::mem::take(&mut self.uids);
        uids.assign(notes, self);
        if !self.neurons.nodes.is_empty() && neuron::given(file, "payout", "burn_uid").is_none() {
            uids.imply_burn(self);
        }
        self.uids = uids;

        self.check_placeholders(notes);
        let reserved: Vec<_> = self.uids.reserved.iter().map(uids::Reserved::as_node).collect();
        assertions::check_selections(notes, &self.assertions, &self.nodes, &reserved);
    }

    pub(crate) fn is_competition(&self) -> bool {
        self.overrides.iter().any(|entry| entry.table == "competition")
    }

    /// Returns `model` with service placeholders replaced by URLs, and with paths relative to the
    /// testnet file made absolute.
    #[must_use]
    pub fn resolve(&self, model: &Model) -> Model {
        let expand = |text: &String| service::expand(text, &self.services);
        match model {
            Model::Builtin(_) => model.clone(),
            Model::Command(words) => Model::Command(self.resolve_command(words)),
            Model::Url { url, cheap_url } => {
                Model::Url { url: expand(url), cheap_url: cheap_url.as_ref().map(expand) }
            }
        }
    }

    pub(crate) fn resolve_command(&self, words: &[String]) -> Vec<String> {
        let words: Vec<_> =
            words.iter().map(|word| service::expand(word, &self.services)).collect();
        let dir = self.file.as_deref().and_then(|file| Path::new(file).parent());
        dir.map_or_else(|| words.clone(), |dir| super::paths::resolve(&words, dir))
    }

    /// Returns the node settings, with relative paths resolved against the testnet file's
    /// directory.
    pub(crate) fn node_settings(&self) -> Settings {
        let dir =
            self.file.as_deref().and_then(|file| Path::new(file).parent()).unwrap_or(Path::new(""));
        let absolute = |text: &String| {
            let path =
                Some(dir.join(text)).filter(|path| path.exists()).unwrap_or_else(|| text.into());
            std::path::absolute(&path).unwrap_or(path).display().to_string()
        };
        // An anchor key's file name may contain `{name}`, so it is enough that its directory
        // exists.
        let is_beside = |text: &String| {
            let path = dir.join(text);
            path.exists() || (text.contains('/') && path.parent().is_some_and(Path::is_dir))
        };
        let resolve = |(key, text): &(&'static str, String)| match *key {
            "worker_api_key_file" => (*key, absolute(text)),
            "worker_references" => (*key, service::expand(text, &self.services)),
            competition::RUNNER_SETTING => {
                let words = ganglion_base::words::split_stored(text).unwrap_or_default();
                (*key, self.resolve(&Model::Command(words)).verbatim())
            }
            "anchor_key_file" if is_beside(text) => {
                let path = dir.join(text);
                (*key, std::path::absolute(&path).unwrap_or(path).display().to_string())
            }
            _ => (*key, text.clone()),
        };
        self.settings.iter().map(resolve).collect()
    }

    /// Returns the built-in pack that matches the task type and scorer, if any.
    pub(crate) fn pack(&self) -> Option<&'static dyn models::Pack> {
        models::pack_of(&self.task.task_type, Some(&self.task.scorer))
    }

    /// Checks that every node that needs a worker has one for this task.
    ///
    /// # Errors
    /// Names the first node without a suitable worker.
    pub fn check_workers(&self) -> Result<(), SpecError> {
        if self.has_external_weights() {
            return Ok(());
        }
        let task = &self.task.task_type;
        let has_scorer = self.pack().is_some_and(|pack| !pack.needs_reference());
        let lacks_worker = |node: &&NodeSpec| match (&node.model, node.role) {
            (Some(Model::Builtin(name)), _) => {
                models::builtin(name).is_ok_and(|builtin| builtin.task != task.as_str())
            }
            (None, Role::Validator) => !has_scorer,
            (None, Role::Miner) => node.behaviour != Behaviour::Lazy && !self.is_competition(),
            (Some(Model::Command(_) | Model::Url { .. }), _)
            | (None, Role::Bootnode | Role::Observer) => false,
        };
        let mut started = self.nodes.iter().filter(|node| !node.behaviour.never_starts());
        started.find(lacks_worker).map_or(Ok(()), |node| {
            Err(SpecError::NoWorker {
                node: node.name.clone(),
                role: node.role,
                task: task.clone(),
            })
        })
    }
}

/// Returns the `worker_startup_timeout` entry for `node.toml`, if `ms` is set.
pub(super) fn startup_setting(ms: Option<u64>) -> Option<(&'static str, String)> {
    ms.map(|ms| (timing::WORKER_STARTUP_TIMEOUT.key, units::show_ms(ms)))
}

/// Parses `[manifest]`. Returns its overrides, the task's defaults merged with the given task
/// parameters, and the tracks.
fn read_manifest(
    notes: &mut Notes,
    root: &mut Section<'_>,
    weights: Weights,
) -> (Vec<Override>, TaskSpec, Tracks) {
    let mut overrides = Vec::new();
    let mut given: Option<TaskParams> = None;

    let mut parent = root.table(notes, "manifest");
    for table in ["phases", "task", "hyperparameters"] {
        let known: Vec<Field> = match table {
            "task" => [fields::TASK, &fields::TASK_LIMITS].concat(),
            _ => declared_in(table).map(field_of).collect(),
        };
        let mut section = parent.table(notes, table);
        overrides.extend(read_overrides(notes, &mut section, ("manifest.", table), &known));
        if table == "task" {
            given = params::read(notes, &mut section, "manifest.task", &fields::TASK_PARAMS);
        }
        section.finish(notes);
    }
    let tracks = tracks::read(notes, &mut parent, &mut overrides);
    parent.finish(notes);

    let named = |key| {
        overrides.iter().find(|entry| (entry.table, entry.key) == ("task", key))?.value.as_str()
    };
    let default = if weights.is_external() { neuron::TASK } else { models::DEFAULT_PACK.task() };
    let mut task = models::default_task(named("type").unwrap_or(default), named("scorer"));
    if let Some(given) = given {
        if let Some(rule) = given.violation() {
            let hint = "Keep large data in the workers, and name it here.".into();
            notes.broken("manifest.task.params", rule.into(), hint);
        }
        task.params.get_or_insert_default().0.extend(given.0);
    }
    (overrides, task, tracks)
}

/// Reads a section's overrides for one manifest table. `prefix` precedes the table's name in the
/// testnet file.
fn read_overrides(
    notes: &mut Notes,
    section: &mut Section<'_>,
    (prefix, table): (&str, &'static str),
    known: &[Field],
) -> Vec<Override> {
    let read = |field: &Field| {
        let value = section.read(notes, field, |found| {
            found.as_value().cloned().ok_or_else(|| "must be one value".to_owned())
        })?;
        let line = notes.line_of(&format!("{prefix}{table}.{}", field.key));
        Some(Override { table, key: field.key, value, line })
    };
    known.iter().filter_map(read).collect()
}

fn check_flags(flags: &Flags, nodes: &[NodeSpec], file: &str) -> Result<(), SpecError> {
    let listed = |role| nodes.iter().any(|node: &NodeSpec| node.role == role);
    for (count, flag, role) in [
        (flags.validators, "--validators", Role::Validator),
        (flags.miners, "--miners", Role::Miner),
    ] {
        if count.is_some() && listed(role) {
            return Err(SpecError::Listed { flag, role, file: file.into() });
        }
    }
    Ok(())
}

/// Rejects a role that has both a count and `[[node]]` tables.
fn check_counts(notes: &mut Notes, counts: (Option<u64>, Option<u64>), nodes: &[NodeSpec]) {
    for (count, key, role) in
        [(counts.0, "validators", Role::Validator), (counts.1, "miners", Role::Miner)]
    {
        if count.is_some() && nodes.iter().any(|node| node.role == role) {
            let rule = format!("cannot be combined with a [[node]] that is a {}", role.name());
            notes.broken(&format!("testnet.{key}"), rule, "Remove one of the two.".into());
        }
    }
}

/// Returns `task` with an input limit if any size limit is overridden. Size limits change the round
/// format, which affects the schedule.
fn with_limits(task: &TaskSpec, overrides: &[Override]) -> TaskSpec {
    let is_limit =
        |entry: &Override| fields::TASK_LIMITS.iter().any(|field| field.key == entry.key);
    let limit = overrides.iter().any(is_limit).then(|| task.input_limit());
    TaskSpec { max_input_bytes: task.max_input_bytes.or(limit), ..task.clone() }
}

impl Spec {
    /// Returns the run's length in epochs: `asked` if given, otherwise the length that `[load]`
    /// needs. `None` means that it runs until stopped.
    #[must_use]
    pub fn length(&self, asked: Option<u64>) -> Option<u64> {
        asked.or_else(|| self.load.map(|plan| plan.epochs.saturating_add(SETTLE_EPOCHS)))
    }

    /// Returns the load plan for a run of `length` epochs, shortened to leave time for pending
    /// operations to be decided.
    #[must_use]
    pub fn load_of(&self, length: Option<u64>) -> Option<Plan> {
        let most = length.map_or(u64::MAX, |length| length.saturating_sub(SETTLE_EPOCHS).max(1));
        self.load.map(|plan| Plan { epochs: plan.epochs.min(most), ..plan })
    }

    /// Checks that a run of `epochs` epochs is long enough for every assertion.
    ///
    /// # Errors
    /// Names the first assertion that needs more epochs.
    pub fn fits(&self, epochs: u64) -> Result<(), SpecError> {
        let short = self.assertions.iter().find(|assertion| assertion.epochs.needs() > epochs);
        short.map_or(Ok(()), |assertion| {
            Err(SpecError::Short {
                file: self.file.clone().unwrap_or_default(),
                line: assertion.line,
                name: assertion.name.clone(),
                needs: assertion.epochs.needs(),
                epochs,
            })
        })
    }
}

#[cfg(test)]
mod tests;
