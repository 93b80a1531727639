//! Creates the keys, the data directories and the state file.

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::document::Problems;
use ganglion_base::files;
use ganglion_base::files::{Access, FileError};
use ganglion_config::home::Home;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind, KeyPair, Password, peer_id};
use ganglion_config::{manifest, settings};
use ganglion_runtime::node::NodeError;
use ganglion_storage::Store;
use ganglion_types::{Coldkey, GenesisParticipant, Hotkey, Role as LedgerRole};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::behaviour::Behaviour;
use super::layout::Layout;
use super::ports::Ports;
use super::spec::{Model, NodeSpec, Role, Settings};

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

pub(crate) fn new_pair() -> Result<KeyPair, KeyError> {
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
    use crate::genesis::base_manifest;
    use crate::spec::{Flags, Spec};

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
}
