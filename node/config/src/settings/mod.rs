//! Node settings. The order of precedence is flag, environment variable, `node.toml`, default.
//!
//! A [`Config`] is always valid: [`resolve()`] is its only constructor and checks every setting.
//! [`Config::shown`] records each value's source for `ganglion config show`.

pub(crate) mod anchor;
pub(crate) mod bootnodes;
mod competition;
mod declarations;
pub(crate) mod edit;
mod explorer;
pub(crate) mod history;
pub(crate) mod host_args;
pub(crate) mod node_flag;
pub(crate) mod package;
pub(crate) mod reach;
mod redact;
mod relaunched;
pub(crate) mod remote;
mod resolve;
mod serving;
mod table;

use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::files::FileError;
use ganglion_persist::snapshots::Checkpoint;
use ganglion_types::Role;

use crate::home::Home;
use crate::keys::PasswordSource;

pub use anchor::{
    AnchorBackend, AnchorConfig, AnchorFees, EvmConfig, SubstrateConfig, SubstratePlace,
};
pub use anchor::{contract, genesis};
pub use competition::CompetitionSettings;
pub use competition::GpuSettings;
pub use declarations::{ConfigArgs, SETTINGS, Values};
pub use edit::write_settings;
pub use explorer::Explorer;
pub use ganglion_p2p::{Nat, Relay};
pub use history::History;
pub use host_args::HostArgs;
pub use package::{PackageSettings, is_variable_name};
pub use relaunched::Relaunched;
pub use resolve::resolve;
pub use serving::{Conduct, Serving};
pub use table::{Setting, render};

/// Name of the settings file in the data directory.
pub const FILE_NAME: &str = "node.toml";
/// Name of the node's copy of the manifest in the data directory.
pub const MANIFEST_NAME: &str = "subnet.toml";

/// The source of a setting's value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A command-line flag, identified by the setting's key.
    Flag(&'static str),
    /// An environment variable.
    Environment(&'static str),
    /// A line of `node.toml`.
    File {
        /// The file.
        path: PathBuf,
        /// Line number, from 1.
        line: usize,
    },
    /// The built-in default.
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

/// A setting's effective value and its source, for `ganglion config show`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The setting's key.
    pub key: &'static str,
    /// The setting's values; at most one unless it is a list or a command.
    pub values: Vec<String>,
    /// Whether the setting is a list.
    pub many: bool,
    /// The resolved path, if the value is a key name or a path.
    pub path: Option<PathBuf>,
    /// The source of the values.
    pub source: Source,
}

/// A validated multiaddr: TCP (or QUIC, if built in) over IP or DNS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address(String);

impl Address {
    /// Returns the address as text.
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

/// The format of log output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// Human-readable text.
    Pretty,
    /// One JSON object per line.
    Json,
}

/// The worker that a node runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Worker {
    /// The scorer named in the manifest.
    Auto,
    /// A built-in worker, by name.
    Builtin(String),
    /// A program and its arguments, at least one word.
    Command(Vec<String>),
}

/// A node's validated settings.
///
/// # Examples
///
/// ```no_run
/// use ganglion_config::home::Home;
/// use ganglion_config::settings::{ConfigArgs, resolve};
///
/// let args = ConfigArgs { node: "miner".into(), ..ConfigArgs::default() };
/// let config = resolve(&args, &Home::new(None), &|name| std::env::var(name).ok())?;
/// println!("the API listens on {}", config.api);
/// # Ok::<(), ganglion_config::settings::ConfigError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Config {
    /// Directory of the node's data.
    pub data_dir: PathBuf,
    /// The manifest file.
    pub manifest: PathBuf,
    /// The hotkey's file.
    pub hotkey: PathBuf,
    /// The source of the hotkey's password.
    pub password: PasswordSource,
    /// Addresses to listen on, 1 to 8.
    pub listen: Vec<Address>,
    /// Addresses to advertise to peers, at most 8.
    pub external: Vec<Address>,
    /// Whether others can connect to this node.
    pub nat: Nat,
    /// Whether this node relays connections for peers behind NAT.
    pub relay: Relay,
    /// Addresses of up to 32 bootnodes, each with a peer id.
    pub bootnodes: Vec<Address>,
    /// Listen address of the HTTP API.
    pub api: SocketAddr,
    /// The log filter, in the syntax of `tracing_subscriber::EnvFilter`.
    pub log_level: String,
    /// The format of log output.
    pub log_format: LogFormat,
    /// The worker to run.
    pub worker: Worker,
    /// How long the worker may take to answer `hello`.
    pub worker_startup_timeout: std::time::Duration,
    /// The model server, the gateway and probes. With a `worker_url`, `worker` is [`Worker::Auto`].
    pub serving: Serving,
    /// Cut to trust when joining by a snapshot.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the items of every epoch are kept.
    pub archive: bool,
    /// The settings that stand alone.
    pub values: Values,
    /// RPC endpoint of the chain that registers participants.
    pub registry_rpc: Option<String>,
    /// Where epochs are anchored.
    pub anchor: AnchorConfig,
    /// Limits on the fees of anchors.
    pub anchor_fees: AnchorFees,
    anchor_publishers: Vec<Vec<u8>>,
    competition: CompetitionSettings,
    package_worker: Option<Role>,
    gateway_hosts: Vec<String>,
    audit_calls: bool,
    worker_references: Vec<String>,
    gaps: history::Gaps,
    packages: package::PackageSettings,
    home: PathBuf,
    shown: Vec<Shown>,
}

impl Config {
    /// Returns every setting with its source, in the order of [`SETTINGS`].
    #[must_use]
    pub fn shown(&self) -> &[Shown] {
        &self.shown
    }

    /// Returns the settings that matter in a competition subnet.
    #[must_use]
    pub fn competition(&self) -> &CompetitionSettings {
        &self.competition
    }

    /// Returns the setting `package_worker`. With it, `worker` is [`Worker::Auto`].
    #[must_use]
    pub const fn package_worker(&self) -> Option<Role> {
        self.package_worker
    }

    /// Returns the setting `worker_references`.
    #[must_use]
    pub fn worker_references(&self) -> &[String] {
        &self.worker_references
    }

    /// Returns the setting `audit_calls`.
    #[must_use]
    pub const fn audit_calls(&self) -> bool {
        self.audit_calls
    }

    /// Returns the setting `gateway_hosts`.
    #[must_use]
    pub fn gateway_hosts(&self) -> &[String] {
        &self.gateway_hosts
    }

    /// Returns the base directory of keys and nodes.
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.home
    }

    /// Returns the files and directories that hold this machine's keys, passwords, tokens and node
    /// data.
    #[must_use]
    pub fn private_paths(&self) -> Vec<PathBuf> {
        let named = self.shown.iter().filter(|shown| shown.key != "manifest");
        let files = named.filter_map(|shown| shown.path.clone());
        files.chain([self.home.clone(), self.data_dir.clone()]).collect()
    }
}

/// A failure to load or validate the settings.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] FileError),
    /// A node name or key name is invalid.
    #[error(transparent)]
    Key(#[from] crate::keys::KeyError),
    /// Invalid settings, each as a message that begins with the value's source, and an optional
    /// hint.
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
        let diagnostic = |(sentence, hint): &(String, Option<String>)| {
            let diagnostic = Diagnostic::new(self.code(), sentence.as_str());
            hint.iter().fold(diagnostic, Diagnostic::with_hint)
        };
        match self {
            Self::Problems(list) => list.iter().map(diagnostic).collect(),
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
            | "package_paths"
            | "runner_paths"
            | "worker_references"
    );
    // A list's flag is repeated for each value, so its name is singular.
    let name = if is_list { key.strip_suffix('s').unwrap_or(key) } else { key };
    name.replace('_', "-")
}

impl ConfigArgs {
    /// Returns the node's data directory.
    ///
    /// # Errors
    /// If the node's name is invalid.
    pub fn data_dir(&self, home: &Home) -> Result<PathBuf, crate::keys::KeyError> {
        self.data_dir.clone().map_or_else(|| home.node(&self.node), Ok)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_setting_with_a_flag_is_shown_with_that_flag() {
        use clap::Args as _;
        let command = ConfigArgs::augment_args(clap::Command::new("test"));
        let flags: Vec<_> = command.get_arguments().filter_map(clap::Arg::get_long).collect();
        for key in SETTINGS.iter().map(|setting| setting.field.key) {
            let has_flag =
                !key.starts_with("anchor") && !["registry_rpc", "testnet"].contains(&key);
            assert_eq!(flags.contains(&flag_name(key).as_str()), has_flag, "{key}");
        }
    }
}
