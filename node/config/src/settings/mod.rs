//! Node settings. The order of precedence is flag, environment variable, `node.toml`, default.
//!
//! A [`Config`] is always valid: [`resolve()`] is its only constructor and checks every setting.
//! [`Config::shown`] records each value's source for `ganglion config show`.

mod anchor;
pub(crate) mod bootnodes;
mod competition;
mod explorer;
pub(crate) mod history;
pub(crate) mod metrics;
pub(crate) mod node_flag;
pub(crate) mod package;
mod reach;
mod redact;
mod relaunched;
mod resolve;
mod serving;
mod table;

use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

pub use anchor::{
    AnchorBackend, AnchorConfig, AnchorFees, EvmConfig, SubstrateConfig, SubstratePlace,
};
pub use anchor::{contract, genesis};
pub use competition::{CompetitionArgs, CompetitionSettings};
pub use explorer::Explorer;
use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::files::FileError;
pub use ganglion_p2p::{Nat, Relay};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_types::Role;
pub use history::History;
pub use relaunched::Relaunched;
pub use resolve::split_words;
pub use resolve::{resolve, resolve_with};
pub use serving::{Conduct, Serving};
pub use table::{ConfigArgs, SETTINGS, Setting, render};

use crate::keys::PasswordSource;

/// The file in the data directory.
pub const FILE_NAME: &str = "node.toml";
/// The node's copy of its manifest.
pub const MANIFEST_NAME: &str = "subnet.toml";

/// Where a value came from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A flag of this command.
    Flag(&'static str),
    /// An environment variable.
    Environment(&'static str),
    /// A line of the file.
    File {
        /// The file.
        path: PathBuf,
        /// Counted from 1.
        line: usize,
    },
    /// Nowhere.
    Default,
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(key) => write!(f, "flag --{}", flag_name(key)),
            Self::Environment(name) => write!(f, "environment {name}"),
            Self::File { path, line } => write!(f, "{}:{line}", path.display()),
            Self::Default => f.write_str("default"),
        }
    }
}

/// A value as it is shown, with its source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The setting's key.
    pub key: &'static str,
    /// Its values; one, unless the setting takes many.
    pub values: Vec<String>,
    /// Whether the setting takes many values.
    pub many: bool,
    /// The path that a name or relative path stands for.
    pub path: Option<PathBuf>,
    /// Where they came from.
    pub source: Source,
}

/// A multiaddr that was checked when it was read: TCP over IP or DNS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address(String);

impl Address {
    /// The address as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// How to log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    Pretty,
    /// One JSON object per line.
    Json,
}

/// Who does the work.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Worker {
    /// What the manifest names.
    Auto,
    /// A built-in one, by name.
    Builtin(String),
    /// A program and its arguments, at least one word.
    Command(Vec<String>),
}

/// A node's settings, all checked.
#[derive(Clone, Debug)]
pub struct Config {
    /// Directory of the node's data.
    pub data_dir: PathBuf,
    /// The manifest file.
    pub manifest: PathBuf,
    /// The hotkey's file.
    pub hotkey: PathBuf,
    /// Where its password comes from.
    pub password: PasswordSource,
    /// Addresses to listen on, 1 to 8.
    pub listen: Vec<Address>,
    /// Addresses to tell others, at most 8.
    pub external: Vec<Address>,
    /// Whether others can connect to this node.
    pub nat: Nat,
    /// Whether it carries connections of others.
    pub relay: Relay,
    /// Nodes to begin with, each with a peer id, at most 32.
    pub bootnodes: Vec<Address>,
    /// Where HTTP is served.
    pub api: SocketAddr,
    /// What is logged, a `tracing_subscriber::EnvFilter`.
    pub log_level: String,
    /// How it is logged.
    pub log_format: LogFormat,
    /// Who does the work.
    pub worker: Worker,
    /// How long the worker may take to answer `hello`.
    pub worker_startup_timeout: std::time::Duration,
    /// The model server, the gateway and probes. With a `worker_url`, `worker` is [`Worker::Auto`].
    pub serving: Serving,
    /// Connections to other nodes at most.
    pub max_connections: u32,
    /// How many uids have metrics of their own.
    pub metrics_uids: u32,
    /// Cut to trust when joining by a snapshot.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the items of every epoch are kept.
    pub archive: bool,
    /// Epochs between snapshots; 0 for none.
    pub snapshot_every: u64,
    /// A node of the chain that registers participants.
    pub registry_rpc: Option<String>,
    /// Where epochs are anchored.
    pub anchor: AnchorConfig,
    /// Limits on the fees of anchors.
    pub anchor_fees: AnchorFees,
    competition: CompetitionSettings,
    package_worker: Option<Role>,
    gateway_hosts: Vec<String>,
    audit_calls: bool,
    require_checkpoint: bool,
    packages: package::PackageSettings,
    metrics: Option<SocketAddr>,
    home: PathBuf,
    shown: Vec<Shown>,
}

impl Config {
    /// Every setting with its source, in the order of [`SETTINGS`].
    #[must_use]
    pub fn shown(&self) -> &[Shown] {
        &self.shown
    }

    /// The settings that matter in a competition subnet.
    #[must_use]
    pub fn competition(&self) -> &CompetitionSettings {
        &self.competition
    }

    /// The setting `package_worker`. With it, `worker` is [`Worker::Auto`].
    #[must_use]
    pub const fn package_worker(&self) -> Option<Role> {
        self.package_worker
    }

    /// The setting `audit_calls`.
    #[must_use]
    pub const fn audit_calls(&self) -> bool {
        self.audit_calls
    }

    /// The setting `gateway_hosts`.
    #[must_use]
    pub fn gateway_hosts(&self) -> &[String] {
        &self.gateway_hosts
    }

    /// The base directory of keys and nodes.
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// The files and directories that hold this machine's keys, passwords, tokens and node data.
    #[must_use]
    pub fn private_paths(&self) -> Vec<PathBuf> {
        let named = self.shown.iter().filter(|shown| shown.key != "manifest");
        let files = named.filter_map(|shown| shown.path.clone());
        files.chain([self.home.clone(), self.data_dir.clone()]).collect()
    }
}

/// Why settings are refused.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// A node name that is no directory name, or a key name that is no file name.
    #[error(transparent)]
    Key(#[from] crate::keys::KeyError),
    /// Settings that break rules; each sentence begins with the source.
    #[error("{}", .0.iter().map(|(sentence, _)| sentence.as_str()).collect::<Vec<_>>().join("\n"))]
    Problems(Vec<(String, Option<String>)>),
}

impl Diagnose for ConfigError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::Key(error) => error.code(),
            Self::Problems(_) => Code::SETTINGS,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Key(error) => error.fault(),
            Self::Problems(_) => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(error) => error.hint(),
            Self::Key(error) => error.hint(),
            Self::Problems(_) => self.code().hint().into(),
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        let told = |(sentence, hint): &(String, Option<String>)| {
            let told = Diagnostic::new(self.code(), sentence.as_str());
            hint.iter().fold(told, Diagnostic::with_hint)
        };
        match self {
            Self::Problems(list) => list.iter().map(told).collect(),
            _ => vec![self.diagnostic()],
        }
    }
}

fn flag_name(key: &str) -> String {
    let is_list = matches!(
        key,
        "bootnodes"
            | "api_hosts"
            | "gateway_hosts"
            | "explorer_hosts"
            | "cors_origins"
            | "audit_gateways"
            | "runner_paths"
    );
    key.strip_suffix('s').filter(|_| is_list).unwrap_or(key).replace('_', "-")
}
