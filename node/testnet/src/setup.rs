//! Creates the keys, the manifest and the data directories.

use std::collections::BTreeMap;

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::document::{Problem, Problems};
use ganglion_base::files;
use ganglion_base::files::{Access, FileError};
use ganglion_config::home::Home;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind, KeyPair, Password, peer_id};
use ganglion_config::{manifest, settings};
use ganglion_runtime::node::NodeError;
use ganglion_storage::Store;
use ganglion_types::{
    Coldkey, GenesisParticipant, Hotkey, Hyperparameters, Manifest, Rao, Role as LedgerRole,
};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::behaviour::Behaviour;
use super::layout::Layout;
use super::ports::Ports;
use super::spec::{Model, NodeSpec, Role, Settings, Spec, competition, marking};

/// One node's entry in `testnet.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRecord {
    /// The node's name.
    pub name: String,
    /// The node's role.
    pub role: Role,
    /// A validator's stake at genesis.
    pub stake_rao: ganglion_api::types::Amount,
    /// The node's worker, as written in the testnet file.
    pub model: Option<Model>,
    /// The node's behaviour.
    #[serde(default)]
    pub behaviour: Behaviour,
    /// The hotkey's SS58 address.
    pub hotkey: String,
    /// The coldkey's SS58 address.
    pub coldkey: String,
    /// The loopback port for libp2p.
    pub p2p_port: u16,
    /// The loopback port of the HTTP API.
    pub api_port: u16,
    /// Whether the node was part of the initial setup, rather than added while the testnet ran.
    pub from_genesis: bool,
    /// The process id while the node runs.
    pub pid: Option<u32>,
}

impl NodeRecord {
    /// Creates a record whose ports are not assigned yet.
    pub(crate) fn new(spec: &NodeSpec, hotkey: Hotkey, coldkey: Coldkey) -> Self {
        Self {
            name: spec.name.clone(),
            role: spec.role,
            stake_rao: ganglion_api::types::Amount(spec.stake.get()),
            model: spec.model.clone(),
            behaviour: spec.behaviour,
            hotkey: hotkey.to_string(),
            coldkey: coldkey.to_string(),
            p2p_port: 0,
            api_port: 0,
            from_genesis: true,
            pid: None,
        }
    }

    /// Returns whether the node runs a worker, as validators and miners with a model do.
    #[must_use]
    pub const fn has_worker(&self) -> bool {
        match self.role {
            Role::Validator => true,
            Role::Miner => self.model.is_some(),
            Role::Bootnode | Role::Observer => false,
        }
    }

    /// Describes the node's model and any dishonest behaviour. Empty for most validators.
    #[must_use]
    pub fn does(&self) -> String {
        let model = self.model.as_ref().map(Model::to_string);
        let behaviour = Some(self.behaviour).filter(|behaviour| *behaviour != Behaviour::Honest);
        match (behaviour, model) {
            (None, model) => model.unwrap_or_default(),
            (Some(behaviour), None) => behaviour.name().into(),
            (Some(behaviour), Some(model)) => format!("{}, {model}", behaviour.name()),
        }
    }

    /// Returns the base URL of the node's HTTP API.
    #[must_use]
    pub fn api(&self) -> String {
        format!("http://127.0.0.1:{}", self.api_port)
    }
}

/// Returns an output line with the explorer URL of the first observer, or else of the first node.
pub(crate) fn explorer_url<'a>(nodes: impl Iterator<Item = &'a NodeRecord>) -> Option<String> {
    let node = nodes.min_by_key(|node| node.role != Role::Observer)?;
    Some(format!("Explorer: {}/", node.api()))
}

/// Marker file in a testnet node's directory. Dishonest behaviours are allowed only if it exists.
pub const MARKER: &str = ganglion_runtime::TESTNET_MARKER;

/// Schema identifier of the state file.
pub const STATE_SCHEMA: &str = "ganglion/testnet-state/1";

/// The contents of the state file, `testnet.json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// Always `ganglion/testnet-state/1`.
    pub schema: String,
    /// Subnet id.
    pub subnet: String,
    /// Process id of the `testnet up` command that owns the nodes.
    pub pid: u32,
    /// The testnet's start time, in Unix milliseconds.
    pub started_ms: u64,
    /// Start of the first epoch, in Unix milliseconds.
    pub genesis_ms: u64,
    /// Epoch length in milliseconds.
    pub epoch_ms: u64,
    /// The nodes.
    pub nodes: Vec<NodeRecord>,
}

impl State {
    /// Returns the state of a testnet that has no nodes yet.
    #[must_use]
    pub fn empty() -> Self {
        Self {
            schema: STATE_SCHEMA.into(),
            subnet: String::new(),
            pid: std::process::id(),
            started_ms: ganglion_base::units::now_ms(),
            genesis_ms: 0,
            epoch_ms: 0,
            nodes: Vec::new(),
        }
    }

    /// Reads the state file. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// If the file is unreadable or invalid.
    pub fn read(layout: &Layout) -> Result<Option<Self>, SetupError> {
        let path = layout.state();
        match files::read_json_text(&path, 16 * 1024 * 1024) {
            Err(FileError::Missing { .. }) => Ok(None),
            text => serde_json::from_str(&text?)
                .map(Some)
                .map_err(|source| SetupError::State { path: path.display().to_string(), source }),
        }
    }

    /// Writes the state file atomically.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, layout: &Layout) -> Result<(), SetupError> {
        let text = serde_json::to_string_pretty(self).expect("the type serialises to JSON") + "\n";
        Ok(files::write_atomic(&layout.state(), text.as_bytes(), Access::Shared, true)?)
    }
}

/// An error from setting up a testnet.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A file or directory could not be accessed.
    #[error(transparent)]
    File(#[from] FileError),
    /// A key could not be generated or stored.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The manifest derived from the testnet file is invalid.
    #[error(transparent)]
    Manifest(#[from] Problems),
    /// A node's store could not be initialised.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The user has something in the testnet's directory under a node's name.
    #[error("cannot create the node {name}: the testnet did not create {}", path.display())]
    NameTaken {
        /// The node's name.
        name: String,
        /// The file or directory.
        path: std::path::PathBuf,
    },
    /// No port is free.
    #[error("cannot find a free port: {0}")]
    Port(std::io::Error),
    /// The state file is invalid, for example after an edit or a version change.
    #[error("invalid testnet state file {path}: {source}")]
    State {
        /// The state file's path.
        path: String,
        /// The parse error.
        source: serde_json::Error,
    },
}

impl Diagnose for SetupError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::Key(error) => error.code(),
            Self::Manifest(error) => error.code(),
            Self::Node(error) => error.code(),
            Self::NameTaken { .. } => Code::TESTNET_FOREIGN,
            Self::Port(_) => Code::TESTNET_PORTS,
            Self::State { .. } => Code::TESTNET_STATE,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Key(error) => error.fault(),
            Self::Manifest(error) => error.fault(),
            Self::Node(error) => error.fault(),
            Self::Port(_) => Fault::Environment,
            Self::State { .. } | Self::NameTaken { .. } => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(error) => error.hint(),
            Self::Key(error) => error.hint(),
            Self::Manifest(error) => error.hint(),
            Self::Node(error) => error.hint(),
            Self::NameTaken { .. } => "Move it elsewhere, or give the node another name.".into(),
            Self::Port(_) | Self::State { .. } => self.code().hint().into(),
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::Manifest(error) => error.diagnostics(),
            _ => vec![self.diagnostic()],
        }
    }
}

/// Builds the manifest from the defaults and the testnet file's overrides, with placeholder
/// participants.
///
/// # Errors
/// All validation errors, with their lines in the testnet file.
pub fn base_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    Ok(noted_manifest(spec)?.0)
}

/// Like [`base_manifest`], with the note of [`Spec::fit_marking`].
///
/// # Errors
/// As [`base_manifest`].
pub fn noted_manifest(spec: &Spec) -> Result<(Manifest, Option<String>), SetupError> {
    let mut manifest = unfitted_manifest(spec)?;
    let note = spec.fit_marking(&mut manifest);
    Ok((manifest, note))
}

/// Returns the manifest before the file's overrides.
fn default_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    let mut salt = [0; 16];
    getrandom::fill(&mut salt).map_err(|error| KeyError::Entropy { reason: error.to_string() })?;
    let placeholder = KeyPair::from_seed(&[1; 32]);
    let mut base = Manifest {
        name: "testnet".into(),
        salt,
        genesis_time: ganglion_base::units::now_ms(),
        epoch_ms: spec.epoch_ms,
        phases: spec.phases,
        task: spec.task.clone(),
        hyperparameters: Hyperparameters::default(),
        // A placeholder, so that the manifest can be validated before keys are generated.
        participants: vec![GenesisParticipant {
            hotkey: placeholder.hotkey(),
            coldkey: placeholder.coldkey(),
            role: LedgerRole::Validator,
            stake: Rao::new(Rao::PER_UNIT),
            seed_tail: Some(placeholder.seed_chain_start(0)),
        }],
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    };
    // A competition's stake threshold depends on the genesis stake.
    let stake = spec.participants().map(|node| node.stake.get()).fold(0, u64::saturating_add);
    if spec.overrides.iter().any(|entry| entry.table == "competition") && stake > 0 {
        base.participants[0].stake = Rao::new(stake);
    }
    // Add placeholder miners, because the burn uid must belong to a participant.
    if spec.overrides.iter().any(|entry| entry.key == "burn_uid") {
        let count =
            spec.participants().count().max(spec.external_burn_uid().map_or(0, |uid| uid + 1));
        base.participants.extend((1..count).map(placeholder_miner));
    }
    Ok(base)
}

fn unfitted_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    let base = default_manifest(spec)?;
    let mut document: toml_edit::DocumentMut =
        manifest::render(&base).parse().expect("a rendered manifest is TOML");
    // A stored manifest without this key has rules 1, but a new subnet gets the newest.
    document["rules"] =
        toml_edit::value(i64::from(ganglion_types::extensions::Rules::LATEST.number()));
    if spec.marking_line.is_some() {
        document[marking::TABLE] = toml_edit::table();
    }
    if spec.fits_marking() {
        document[marking::TABLE]["marks"] = toml_edit::value(0);
    }
    for entry in &spec.overrides {
        let table = match entry.table {
            "" => document.as_item_mut(),
            name => document.entry(name).or_insert_with(toml_edit::table),
        };
        table[entry.key] = toml_edit::Item::Value(entry.value.clone());
    }
    if document.contains_key("competition") {
        restrict_seats(&mut document, base.private_stake_threshold());
    }

    let file = spec.file.clone().unwrap_or_else(|| "testnet".into());
    manifest::parse(&file, &document.to_string()).map_err(|problems| {
        // The default scorer is named after the task, so a bad task name would be reported twice.
        let is_given = spec.overrides.iter().any(|entry| entry.key == "scorer");
        let list =
            problems.list.into_iter().filter(|problem| is_given || problem.field != "task.scorer");
        document.remove(marking::TABLE);
        let unmarked = manifest::parse(&file, &document.to_string()).err();
        let unmarked = unmarked.map_or_default(|problems| problems.list);
        let list = list.map(|problem| locate_in_file(spec, problem, &unmarked)).collect();
        SetupError::Manifest(Problems { file, list })
    })
}

/// Raises the stake threshold to `least` if the manifest has heats, and would let anybody read their
/// entries. Unlike approval, a threshold lets validators join a testnet without a further step.
fn restrict_seats(document: &mut toml_edit::DocumentMut, least: Rao) {
    let Err(problems) = manifest::parse("", &document.to_string()) else { return };
    if problems.list.iter().any(|problem| problem.field == "hyperparameters.stake_threshold") {
        document["hyperparameters"]["stake_threshold"] = toml_edit::value(least.to_string());
    }
}

fn placeholder_miner(uid: usize) -> GenesisParticipant {
    let seed = ganglion_types::sign::tagged_hash("stand-in", &[&uid.to_be_bytes()]);
    miner(&KeyPair::from_seed(seed.as_bytes()))
}

/// Creates a genesis miner whose private keys are discarded.
pub(crate) fn keyless_miner() -> Result<GenesisParticipant, KeyError> {
    let hotkey = new_pair()?.hotkey();
    let other = new_pair()?;
    Ok(GenesisParticipant { hotkey, ..miner(&other) })
}

/// Orders the genesis participants by uid, filling reserved uids and gaps with keyless miners.
pub(crate) fn arrange_by_uid(
    spec: &Spec,
    of_nodes: impl IntoIterator<Item = GenesisParticipant>,
) -> Result<Vec<GenesisParticipant>, SetupError> {
    let mut nodes: BTreeMap<_, _> = spec.uids.of_nodes(spec).into_iter().zip(of_nodes).collect();
    let reserved = spec.uids.reserved.iter().filter_map(|entry| entry.uid);
    let last = nodes.keys().copied().chain(reserved).chain(spec.external_burn_uid()).max();
    let all = (0..=last.unwrap_or(0)).map(|uid| nodes.remove(&uid).map_or_else(keyless_miner, Ok));
    Ok(all.collect::<Result<_, _>>()?)
}

fn miner(key: &KeyPair) -> GenesisParticipant {
    let hotkey = key.hotkey();
    let coldkey = key.coldkey();
    GenesisParticipant {
        hotkey,
        coldkey,
        role: LedgerRole::Miner,
        stake: Rao::ZERO,
        seed_tail: None,
    }
}

/// Maps a manifest validation error to the field and line of the testnet file that caused it.
/// `unmarked` lists the errors that remain without the `[marking]` table.
fn locate_in_file(spec: &Spec, problem: Problem, unmarked: &[Problem]) -> Problem {
    let field = problem.field.clone();
    if field == "rules" {
        let given = spec.overrides.iter().find(|entry| entry.key == field);
        let cure = format!("{} It belongs above the first table.", problem.cure);
        return Problem { line: given.map_or(1, |entry| entry.line), cure, ..problem };
    }

    let cause =
        spec.overrides.iter().find(|entry| field == format!("{}.{}", entry.table, entry.key));
    // If a default value conflicts with cross-marking, report the line of `[marking]`.
    let remains = unmarked.iter().any(|other| other.field == field && other.rule == problem.rule);
    let table = if remains { None } else { spec.marking_line };
    let line = cause.map(|entry| entry.line).or(table).unwrap_or(1);
    let is_top_level = field.contains(marking::TABLE) || competition::is_extension(&field);
    let is_nested = (cause.is_some() || table.is_some()) && !is_top_level;
    let field = if is_nested { format!("manifest.{field}") } else { field };
    Problem { line, field, ..problem }
}

/// A node whose keys and ports are assigned. [`write_node`] writes its directory.
#[derive(Debug)]
pub struct Made {
    /// The node's entry in the state file.
    pub record: NodeRecord,
    /// The node's entry in the manifest; `None` for nodes without a uid.
    pub participant: Option<GenesisParticipant>,
}

/// A node's public keys.
#[derive(Debug)]
pub struct NodeKeys {
    /// The key that signs the node's work.
    pub hotkey: Hotkey,
    /// The key that owns the node's stake.
    pub coldkey: Coldkey,
    /// The node's entry in the manifest; `None` for nodes without a uid.
    pub participant: Option<GenesisParticipant>,
}

/// Generates a node's keys and writes them under `home`. Bootnodes and observers are not
/// participants, but also get a coldkey so that they can be registered manually.
///
/// # Errors
/// If the keys cannot be generated or written.
pub fn make_keys(home: &Home, spec: &NodeSpec) -> Result<NodeKeys, SetupError> {
    let hotkey = new_pair()?;
    let coldkey = new_pair()?;
    for (kind, pair) in [(KeyKind::Hotkey, &hotkey), (KeyKind::Coldkey, &coldkey)] {
        files::create_private_dir(&home.keys_of(kind))?;
        KeyFile::seal(kind, pair, &Password::none())?
            .write(&home.key_file(kind, &spec.name)?, false)?;
    }
    let ledger_role = match spec.role {
        Role::Validator => Some(LedgerRole::Validator),
        Role::Miner => Some(LedgerRole::Miner),
        Role::Bootnode | Role::Observer => None,
    };
    let participant = ledger_role.map(|role| GenesisParticipant {
        hotkey: hotkey.hotkey(),
        coldkey: coldkey.coldkey(),
        role,
        stake: spec.stake,
        seed_tail: (role == LedgerRole::Validator).then(|| hotkey.seed_chain_tail(0)),
    });
    Ok(NodeKeys { hotkey: hotkey.hotkey(), coldkey: coldkey.coldkey(), participant })
}

/// Generates keys and allocates ports for one node.
///
/// # Errors
/// If the keys cannot be generated or written, or no port is free.
pub fn make_node(layout: &Layout, spec: &NodeSpec, ports: &mut Ports) -> Result<Made, SetupError> {
    layout.require_unused(&spec.name)?;
    let p2p_port = ports.take()?;
    let api_port = ports.take()?;
    let NodeKeys { hotkey, coldkey, participant } = make_keys(&layout.home(), spec)?;
    let record = NodeRecord { p2p_port, api_port, ..NodeRecord::new(spec, hotkey, coldkey) };
    layout.note_created(&record)?;
    Ok(Made { record, participant })
}

fn new_pair() -> Result<KeyPair, KeyError> {
    let mut seed = Zeroizing::new([0; 32]);
    getrandom::fill(seed.as_mut_slice())
        .map_err(|error| KeyError::Entropy { reason: error.to_string() })?;
    Ok(KeyPair::from_seed(&seed))
}

/// Creates a node's data directory with its settings and a copy of the manifest.
///
/// # Errors
/// If the directory cannot be written.
pub fn write_node(
    layout: &Layout,
    node: &NodeRecord,
    bootnodes: &[&NodeRecord],
    manifest: &str,
    settings: &Settings,
) -> Result<(), SetupError> {
    let dir = layout.node(&node.name);
    files::create_private_dir(&dir)?;
    let bootnodes = bootnodes
        .iter()
        .filter(|bootnode| bootnode.name != node.name)
        .map(|bootnode| address(bootnode));
    let mut given = vec![
        ("manifest", vec![settings::MANIFEST_NAME.to_owned()]),
        ("hotkey", vec![format!("../../keys/hotkeys/{}.json", node.name)]),
        ("listen", vec![format!("/ip4/127.0.0.1/tcp/{}", node.p2p_port)]),
        ("bootnodes", bootnodes.collect()),
        ("api", vec![format!("127.0.0.1:{}", node.api_port)]),
    ];
    match &node.model {
        Some(Model::Builtin(name)) => given.push(("worker", vec![name.clone()])),
        // This setting takes a single value, so the command is written as one shell-quoted string.
        Some(command @ Model::Command(_)) => {
            given.push(("worker_command", vec![command.verbatim()]))
        }
        Some(Model::Url { url, .. }) => given.push(("worker_url", vec![url.clone()])),
        None => {}
    }
    // An observer serves the explorer, so it reads the testnet's own chain. Only such a chain
    // has keys in this directory.
    let reads_chain = node.role == Role::Observer && layout.anchor_keys().exists();
    let applies = |key: &str| {
        node.role == Role::Validator
            || !key.starts_with("anchor")
            || (reads_chain && key != "anchor_key_file")
    };
    let settings = settings.iter().filter(|(key, _)| applies(key));
    for (key, text) in settings {
        let text = text.replace("{name}", &node.name);
        let is_list =
            settings::SETTINGS.iter().any(|setting| setting.many && setting.field.key == *key);
        given.push((
            key,
            if is_list { text.split_terminator(',').map(Into::into).collect() } else { vec![text] },
        ));
    }
    super::serving::write_conduct(&dir, node)?;
    let files = [
        (settings::MANIFEST_NAME, manifest),
        (settings::FILE_NAME, &settings::render(&given)),
        (MARKER, "A testnet made this directory: its node may be told to misbehave.\n"),
    ];
    for (name, text) in files {
        files::write_atomic(&dir.join(name), text.as_bytes(), Access::Shared, true)?;
    }
    let subnet = manifest::parse("the testnet's manifest", manifest)?.subnet_id();
    Store::init(&dir, *subnet.as_bytes()).map_err(NodeError::from)?;
    Ok(())
}

/// Returns the multiaddress for dialling a node as a bootnode.
fn address(node: &NodeRecord) -> String {
    let hotkey = node.hotkey.parse().expect("a generated hotkey is valid");
    format!("/ip4/127.0.0.1/tcp/{}/p2p/{}", node.p2p_port, peer_id(&hotkey))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::Flags;

    #[test]
    fn the_burn_uid_may_be_any_participant() {
        let is_valid = |uid: u16| {
            let text =
                format!("[testnet]\nvalidators = 2\nminers = 3\n[payout]\nburn_uid = {uid}\n");
            base_manifest(&Spec::parse("t.toml", &text, &Flags::default()).unwrap()).is_ok()
        };
        assert_eq!([0, 4, 5].map(is_valid), [true, true, false]);
    }

    #[test]
    fn node_can_load_its_generated_settings() {
        let dir = tempfile::tempdir().unwrap();
        let layout = Layout::new(dir.path()).unwrap();
        let text =
            "[[node]]\nname = \"m\"\nrole = \"miner\"\ncommand = [\"python3\", \"my miner.py\"]\n";
        let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
        let mut manifest = base_manifest(&spec).unwrap();
        let mut ports = Ports::default();
        let made: Vec<Made> =
            spec.nodes.iter().map(|node| make_node(&layout, node, &mut ports).unwrap()).collect();
        manifest.participants = made.iter().filter_map(|node| node.participant.clone()).collect();
        assert_eq!(manifest.violations(), []);
        let boot = &made[0].record;
        let miner = &made.iter().find(|node| node.record.name == "m").unwrap().record;
        let rendered = manifest::render(&manifest);
        for node in [boot, miner] {
            write_node(&layout, node, &[boot], &rendered, &Vec::new()).unwrap();
        }
        let read = |name: &str| {
            let args = settings::ConfigArgs {
                data_dir: Some(layout.node(name)),
                ..settings::ConfigArgs::default()
            };
            settings::resolve(&args, &Home::new(None), &|_| None).unwrap()
        };
        let config = read("m");
        assert_eq!(
            config.worker,
            settings::Worker::Command(vec!["python3".into(), "my miner.py".into()])
        );
        assert_eq!(config.bootnodes.len(), 1);
        assert_eq!(config.api.port(), miner.api_port);
        assert!(KeyFile::read(&config.hotkey).unwrap().address() == miner.hotkey);
        assert_eq!(manifest::load(&config.manifest).unwrap(), manifest);
        assert!(read("bootnode").bootnodes.is_empty());
    }

    #[test]
    fn marking_is_fitted_to_the_file_and_says_what_it_changed() {
        for (tables, marks, uids, said) in [
            ("[manifest.task]\nbatch_size = 16", 4, 256, ""),
            ("[manifest.task]\nbatch_size = 128", 16, 165, "max_allowed_uids is 165"),
            ("[manifest.task]\nbatch_size = 200", 0, 256, "room for only 112 uids"),
            ("[manifest.task]\nbatch_size = 3", 0, 256, "fewer than 4 tasks"),
            ("[manifest.hyperparameters]\nweights_rate_limit = 2", 0, 256, "must be 1"),
        ] {
            let spec = Spec::parse("t.toml", &format!("{tables}\n[marking]"), &Flags::default());
            let (manifest, note) = noted_manifest(&spec.unwrap()).unwrap();
            let rules = manifest.hyperparameters;
            assert_eq!((rules.marking.unwrap().marks, rules.max_allowed_uids), (marks, uids));
            assert_eq!(note.is_none(), said.is_empty(), "{note:?}");
            assert!(note.unwrap_or_default().contains(said), "{tables}");
        }
    }

    #[test]
    fn the_marking_table_reaches_the_manifest() {
        let manifest = |text: &str| {
            let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
            let manifest = base_manifest(&spec).map_err(|error| error.to_string());
            manifest.map(|manifest| manifest.hyperparameters.marking)
        };
        let marking = ganglion_types::Marking::for_batch;
        assert_eq!(manifest(""), Ok(None));
        assert_eq!(manifest("[manifest.task]\nbatch_size = 24\n[marking]"), Ok(Some(marking(24))));
        assert_eq!(
            manifest("[marking]\ntolerance = 0.29 # noisy\nleast_agreement = 0.000001"),
            Ok(Some(ganglion_types::Marking {
                tolerance: 290_000,
                least_agreement: 1,
                ..marking(64)
            }))
        );
        for (text, start) in [
            ("\n[marking]\nslack = 0.6", "t.toml:3: marking.slack = 0.6: must be 0.001 to 0.5"),
            (
                "rules = 5\n[manifest.task]\nbatch_size = 3\n[marking]",
                "t.toml:4: marking: needs a task.batch_size",
            ),
            (
                "[manifest.task]\nbatch_size = 128\n[marking]\nmarks = 16",
                "t.toml:3: manifest.hyperparameters.max_allowed_uids = 256: must be at most 165",
            ),
        ] {
            let error = manifest(text).unwrap_err();
            assert!(error.starts_with(start), "{error}");
        }
    }

    #[test]
    fn reports_invalid_override_at_its_line() {
        let text = "[manifest.hyperparameters]\nkappa = 32767\nbonds_moving_avg = 980000\n";
        let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
        let error = base_manifest(&spec).unwrap_err();
        let sentence = error.diagnostics().remove(0).sentence;
        assert!(
            sentence.starts_with("t.toml:3: manifest.hyperparameters.bonds_moving_avg = 980000"),
            "{sentence}"
        );
        let good = Spec::parse("t.toml", "[manifest.task]\nbatch_size = 32\n", &Flags::default());
        assert_eq!(base_manifest(&good.unwrap()).unwrap().task.batch_size, 32);
    }
}
