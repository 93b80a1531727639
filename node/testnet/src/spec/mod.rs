//! Parses the testnet file and applies the flags that override it.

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
mod uids;

use std::path::Path;

pub use competition::Entrants;
pub(crate) use competition::Entry;
pub use error::{SpecError, did_you_mean};
use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::{files, units};
use ganglion_config::manifest::{fields, params};
use ganglion_packs as models;
use ganglion_types::{Phases, TaskParams, TaskSpec};
pub use node::NodeSpec;
pub use service::ServiceSpec;
pub(crate) use timing::DEFAULT_TEMPO;
use toml_edit::{Table, Value};

use self::neuron::Weights;
use self::timing::Timing;
use super::assertions::{self, Assertion};
use super::behaviour::Behaviour;
use super::load::{Plan, SETTLE_EPOCHS};
use super::package::PackageSource;

/// The last epoch that a file can speak of.
const EPOCH_MAX: u64 = 1_000_000;
/// More than any file of this kind needs.
const BYTES_MAX: u64 = 1024 * 1024;
/// Validators of one machine: each is a process.
pub const VALIDATORS_MAX: u64 = 32;
/// Miners of one machine: each is two processes.
pub const MINERS_MAX: u64 = 192;
/// What the default miners of the default task run, and further ones in turn.
pub const MODELS: [&str; 5] = models::digits::DEFAULT_MINERS;
/// The miner that `--learner` adds to the default task.
pub const LEARNER: &str = models::digits::LEARNER;

/// What a node of a testnet is.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// An observer that the others know first.
    Bootnode,
    /// Sets tasks, scores, votes.
    Validator,
    /// Runs a model.
    Miner,
    /// Follows along.
    Observer,
}

impl Role {
    /// Every one, in the order in which they start.
    pub const ALL: [Self; 4] = [Self::Bootnode, Self::Validator, Self::Miner, Self::Observer];

    /// The word for people and files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Bootnode => "bootnode",
            Self::Validator => "validator",
            Self::Miner => "miner",
            Self::Observer => "observer",
        }
    }

    /// Reads the word for it.
    ///
    /// # Errors
    /// The rule.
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
    /// A worker that comes with the node.
    Builtin(String),
    /// A program and its arguments. With external weights, a neuron's script and its arguments.
    Command(Vec<String>),
    /// A server: a miner's model, or a validator's reference.
    Url {
        /// Its URL.
        url: String,
        /// The server that a two-faced miner gives to users.
        cheap_url: Option<String>,
    },
}

impl Model {
    /// What people call it.
    #[must_use]
    pub fn name(&self) -> String {
        match self {
            Self::Builtin(name) | Self::Url { url: name, .. } => name.clone(),
            Self::Command(words) => {
                words.iter().map(|word| files::shell_word(word)).collect::<Vec<_>>().join(" ")
            }
        }
    }

    /// Whether it is the learning miner of a pack.
    pub(super) fn learns(&self) -> bool {
        let mut learners = models::PACKS.iter().filter_map(|pack| pack.learner());
        matches!(self, Self::Builtin(name) if learners.any(|learner| learner.worker == name))
    }

    /// Whether it is the baseline miner of a pack.
    pub(super) fn is_baseline(&self) -> bool {
        let mut baselines = models::PACKS.iter().filter_map(|pack| pack.baseline());
        matches!(self, Self::Builtin(name) if baselines.any(|baseline| baseline == name))
    }
}

/// A value of the manifest that differs from the default, and where that is said.
#[derive(Clone, Debug)]
pub struct Override {
    /// `phases`, `task`, `hyperparameters`, or an optional table such as `marking`.
    pub table: &'static str,
    /// The field.
    pub key: &'static str,
    /// Its value.
    pub value: Value,
    /// Line of the testnet's file.
    pub line: usize,
}

/// What flags say; it goes before the file.
#[derive(Clone, Debug, Default)]
pub struct Flags {
    /// How many validators.
    pub validators: Option<u64>,
    /// How many miners.
    pub miners: Option<u64>,
    /// Epoch length in milliseconds.
    pub epoch_ms: Option<u64>,
    /// Whether to add a miner that learns.
    pub learner: bool,
}

/// A testnet to be.
#[derive(Clone, Debug)]
pub struct Spec {
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// The phases before `overrides` are applied.
    pub phases: Phases,
    /// The task's defaults and the file's parameters, before `overrides` are applied.
    pub task: TaskSpec,
    /// `worker_startup_timeout` in milliseconds, if the file sets it.
    pub worker_startup_ms: Option<u64>,
    /// Bootnodes, validators, miners, observers, in the order in which they start.
    pub nodes: Vec<NodeSpec>,
    /// Servers that run beside them.
    pub services: Vec<ServiceSpec>,
    /// Differences from the default manifest.
    pub overrides: Vec<Override>,
    /// The line of `[marking]`, if the file has that table. Its values are among `overrides`.
    pub marking_line: Option<usize>,
    /// What the run has to show, if it is one of so many epochs.
    pub assertions: Vec<Assertion>,
    /// Random operations while it runs.
    pub load: Option<Plan>,
    /// Settings from the file. Those of anchors apply to validators only.
    pub settings: Settings,
    /// The file, as the user named it.
    pub file: Option<String>,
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
    "1 to 32",
    "4",
    "Number of validators, if no [[node]] is a validator."
);
const MINERS: Field =
    field!("miners", "nodes", "0 to 192", "5", "Number of miners, if no [[node]] is a miner.");

impl Spec {
    /// Puts flags, the file and defaults together.
    ///
    /// # Errors
    /// Every problem of the file, or a flag that contradicts it.
    pub fn load(path: Option<&Path>, flags: &Flags) -> Result<Self, SpecError> {
        Self::load_with_entrants(path, flags).map(|(spec, _)| spec)
    }

    /// As [`Self::load`], with the nodes' parts in a competition.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn load_with_entrants(
        path: Option<&Path>,
        flags: &Flags,
    ) -> Result<(Self, Entrants), SpecError> {
        match path {
            None => Self::parse_with_entrants("", "", flags),
            Some(path) => {
                let text = files::read_text(path, BYTES_MAX)?;
                Self::parse_with_entrants(&path.display().to_string(), &text, flags)
            }
        }
    }

    /// As [`Self::load`], from text; `file` is what the user calls it, empty for none.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn parse(file: &str, text: &str, flags: &Flags) -> Result<Self, SpecError> {
        Self::parse_with_entrants(file, text, flags).map(|(spec, _)| spec)
    }

    pub(crate) fn parse_with_entrants(
        file: &str,
        text: &str,
        flags: &Flags,
    ) -> Result<(Self, Entrants), SpecError> {
        let (document, mut notes) = Notes::parse(file, text)?;
        let mut root = Section::root(&document);
        let mut general = root.table(&mut notes, "testnet");
        let mut timing = Timing::read(&mut notes, &mut general);
        let validators =
            general.read(&mut notes, &VALIDATORS, take::number::<u64>("nodes", 1, VALIDATORS_MAX));
        let miners = general.read(&mut notes, &MINERS, take::number::<u64>("nodes", 0, MINERS_MAX));
        let netuid = neuron::read_netuid(&mut notes, &mut general);
        general.finish(&mut notes);
        let (services, images) = service::read_all(&mut notes, &mut root);
        let weights = Weights::of(&document);
        let (mut overrides, task) = read_manifest(&mut notes, &mut root, weights);
        let marking_line = marking::read(&mut notes, &mut root, &mut overrides);
        let contest = competition::read_tables(&mut notes, &mut root, &mut overrides);
        let tables = (marking_line.is_some(), contest.is_some(), weights);
        let (mut nodes, mut entrants) = node::read_all(&mut notes, &mut root, &services, tables);
        neuron::settle_tables(&mut notes, &document, &mut overrides);
        (entrants.package, entrants.images) = (PackageSource::read(&mut notes, &mut root), images);
        (entrants.neurons.netuid, entrants.neurons.tempo) = (netuid, timing.tempo);
        entrants.neurons.env = processes::read_env(&mut notes, &mut root);
        entrants.uids.read_reserved(&mut notes, &mut root);
        neuron::refuse_unused(&mut notes, &document);
        entrants.locate(Path::new(file));
        timing.fit(contest, &overrides);
        let schedule = timing.schedule(&mut notes, &with_limits(&task, &overrides), &overrides);
        let (epoch_ms, phases) = flags.epoch_ms.map_or(schedule, |ms| (ms, Phases::default()));
        let assertions = assertions::read_all(&mut notes, &mut root);
        let load = load::read(&mut notes, &mut root);
        let mut settings = settings::read(&mut notes, &mut root);
        settings.extend(startup_setting(timing.worker_startup));
        settings.extend(competition::read_runner(&mut notes, &mut root, contest.is_some()));
        root.finish(&mut notes);
        check_counts(&mut notes, (validators, miners), &nodes);
        if marking_line.is_none() {
            marking::refuse_assertions(&mut notes, &assertions);
        }
        if !notes.is_clean() {
            return Err(notes.into_problems(file).into());
        }
        check_flags(flags, &nodes, file)?;
        let validators = flags.validators.or(validators).unwrap_or(4);
        let miners = flags.miners.or(miners).unwrap_or(5);
        let has_models = contest.is_none() && !weights.is_external();
        let pack = models::pack(&task.task_type).filter(|_| has_models);
        node::fill(&mut nodes, validators, miners, flags.learner, pack);
        let mut spec = Self {
            epoch_ms,
            phases,
            task,
            worker_startup_ms: timing.worker_startup,
            nodes,
            services,
            overrides,
            marking_line,
            assertions,
            load,
            settings,
            file: (!file.is_empty()).then(|| file.into()),
        };
        spec.resolve_names(&mut notes, &document, &mut entrants);
        if notes.is_clean() { Ok((spec, entrants)) } else { Err(notes.into_problems(file).into()) }
    }

    /// Assigns the uids, and checks the names in placeholders and assertions.
    fn resolve_names(&mut self, notes: &mut Notes, file: &Table, parts: &mut Entrants) {
        parts.uids.assign(notes, self);
        if !parts.neurons.nodes.is_empty() && neuron::given(file, "payout", "burn_uid").is_none() {
            parts.uids.imply_burn(self);
        }
        placeholder::Scope { spec: self, parts }.check(notes);
        let reserved: Vec<_> = parts.uids.reserved.iter().map(uids::Reserved::as_node).collect();
        assertions::check_with(notes, &self.assertions, &self.nodes, &reserved);
    }

    pub(crate) fn is_competition(&self) -> bool {
        self.overrides.iter().any(|one| one.table == "competition")
    }

    /// Whether the task is the default one.
    #[must_use]
    pub fn is_digits(&self) -> bool {
        self.task.task_type == models::DEFAULT_PACK.task()
    }

    /// A worker with the URLs of the services that it names, and with the paths of its command that
    /// exist beside the file made absolute.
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

    /// The settings, with the paths of key files resolved like a command's.
    pub(crate) fn node_settings(&self) -> Settings {
        let dir =
            self.file.as_deref().and_then(|file| Path::new(file).parent()).unwrap_or(Path::new(""));
        let absolute = |text: &String| {
            let path =
                Some(dir.join(text)).filter(|path| path.exists()).unwrap_or_else(|| text.into());
            std::path::absolute(&path).unwrap_or(path).display().to_string()
        };
        // Each validator may have its own anchor key, so only the key's directory can be looked for.
        let is_beside = |text: &String| {
            let path = dir.join(text);
            path.exists() || (text.contains('/') && path.parent().is_some_and(Path::is_dir))
        };
        let resolve = |(key, text): &(&'static str, String)| match *key {
            "worker_api_key_file" => (*key, absolute(text)),
            competition::RUNNER_SETTING => {
                let words = ganglion_config::settings::split_words(text).unwrap_or_default();
                (*key, self.resolve(&Model::Command(words)).name())
            }
            "anchor_key_file" if is_beside(text) => {
                let path = dir.join(text);
                (*key, std::path::absolute(&path).unwrap_or(path).display().to_string())
            }
            _ => (*key, text.clone()),
        };
        self.settings.iter().map(resolve).collect()
    }

    /// The pack of the task and its scorer, if they are one.
    pub(crate) fn pack(&self) -> Option<&'static dyn models::Pack> {
        models::pack_of(&self.task.task_type, Some(&self.task.scorer))
    }

    /// Checks that every node that needs a worker has one for this task.
    ///
    /// # Errors
    /// The first node that does not.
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

/// `worker_startup_timeout` as a setting of `node.toml`.
pub(super) fn startup_setting(ms: Option<u64>) -> Option<(&'static str, String)> {
    ms.map(|ms| (timing::WORKER_STARTUP_TIMEOUT.key, units::show_ms(ms)))
}

/// Reads `[manifest]`: its single values, and the defaults of its task with its parameters.
fn read_manifest(
    notes: &mut Notes,
    root: &mut Section<'_>,
    weights: Weights,
) -> (Vec<Override>, TaskSpec) {
    let mut overrides = Vec::new();
    let mut given: Option<TaskParams> = None;
    let mut parent = root.table(notes, "manifest");
    let task_fields = [&fields::TASK[..], &fields::TASK_LIMITS].concat();
    let rules = [&fields::HYPERPARAMETERS[..], &[fields::LIQUID_ALPHA_CONSENSUS_MODE]].concat();
    let tables: [(&'static str, &[Field]); 3] =
        [("phases", &fields::PHASES), ("task", &task_fields), ("hyperparameters", &rules)];
    for (table, known) in tables {
        let mut section = parent.table(notes, table);
        overrides.extend(read_overrides(notes, &mut section, ("manifest.", table), known));
        if table == "task" {
            given = params::read(notes, &mut section, "manifest.task", &fields::TASK_PARAMS);
        }
        section.finish(notes);
    }
    parent.finish(notes);
    let named =
        |key| overrides.iter().find(|one| (one.table, one.key) == ("task", key))?.value.as_str();
    let default = if weights.is_external() { neuron::TASK } else { models::DEFAULT_PACK.task() };
    let mut task = models::default_task_with(named("type").unwrap_or(default), named("scorer"));
    if let Some(given) = given {
        if let Some(rule) = given.violation() {
            let hint = "Keep large data in the workers, and name it here.".into();
            notes.broken("manifest.task.params", rule.into(), hint);
        }
        task.params.get_or_insert_default().0.extend(given.0);
    }
    (overrides, task)
}

/// The values that a section gives for a table of the manifest. `prefix` completes its path in the file.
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

/// A role has either a count or `[[node]]` tables.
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

/// The task in the round format that it will have once the overrides are applied.
fn with_limits(task: &TaskSpec, overrides: &[Override]) -> TaskSpec {
    let is_limit = |one: &Override| fields::TASK_LIMITS.iter().any(|field| field.key == one.key);
    let limit = overrides.iter().any(is_limit).then(|| task.input_limit());
    TaskSpec { max_input_bytes: task.max_input_bytes.or(limit), ..task.clone() }
}

impl Spec {
    /// How many epochs the run has: as many as asked for, else as its load needs. `None` for one that
    /// runs until it is stopped.
    #[must_use]
    pub fn length(&self, asked: Option<u64>) -> Option<u64> {
        asked.or_else(|| self.load.map(|plan| plan.epochs.saturating_add(SETTLE_EPOCHS)))
    }

    /// The load of a run of this length: its last epochs only decide what was sent before.
    #[must_use]
    pub fn load_of(&self, length: Option<u64>) -> Option<Plan> {
        let most = length.map_or(u64::MAX, |length| length.saturating_sub(SETTLE_EPOCHS).max(1));
        self.load.map(|plan| Plan { epochs: plan.epochs.min(most), ..plan })
    }

    /// Whether a run of so many epochs is long enough for every assertion.
    ///
    /// # Errors
    /// The first that it is too short for.
    pub fn fits(&self, epochs: u64) -> Result<(), SpecError> {
        let short = self.assertions.iter().find(|one| one.epochs.needs() > epochs);
        short.map_or(Ok(()), |one| {
            Err(SpecError::Short {
                file: self.file.clone().unwrap_or_default(),
                line: one.line,
                name: one.name.clone(),
                needs: one.epochs.needs(),
                epochs,
            })
        })
    }
}

#[cfg(test)]
mod tests;
