//! Defines the general settings and their flags, lists all settings, and renders `node.toml`.

use std::path::PathBuf;
use std::sync::LazyLock;

use ganglion_base::document::{Field, comment};

use super::{anchor, competition, explorer, history, metrics, package, serving};
use crate::home::Home;

/// The definition of one setting.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// Key, unit, bounds, default and meaning.
    pub field: Field,
    /// The environment variable.
    pub env: &'static str,
    /// Whether the setting is a list. In an environment variable, its values are separated by
    /// commas.
    pub many: bool,
}

macro_rules! setting {
    ($key:literal, $env:literal, $many:literal, $unit:expr, $bounds:literal, $default:literal, $about:literal) => {
        Setting {
            field: ganglion_base::document::Field {
                key: $key,
                unit: $unit,
                bounds: $bounds,
                default: $default,
                about: $about,
                origin: "",
            },
            env: $env,
            many: $many,
        }
    };
}
pub(super) use setting;

pub(super) const MANIFEST: Setting = setting!(
    "manifest",
    "GANGLION_MANIFEST",
    false,
    "path",
    "a readable file",
    "\"subnet.toml\"",
    "The subnet's manifest."
);
pub(super) const HOTKEY: Setting = setting!(
    "hotkey",
    "GANGLION_HOTKEY",
    false,
    "name or path",
    "a hotkey file",
    "\"default\"",
    "The key that signs this node's work: a name in HOME/keys/hotkeys, or the path of a file."
);
pub(super) const PASSWORD_FILE: Setting = setting!(
    "password_file",
    "GANGLION_PASSWORD_FILE",
    false,
    "path",
    "a file with mode 0600",
    "",
    "File whose first line is the hotkey's password. If unset and the key is encrypted, the \
     node prompts on the terminal, if there is one."
);
pub(super) const LISTEN: Setting = setting!(
    "listen",
    "GANGLION_LISTEN",
    true,
    "multiaddr",
    "1 to 8 TCP addresses",
    "[\"/ip4/127.0.0.1/tcp/7800\"]",
    "Addresses on which the node accepts peer connections. The default is reachable from this \
     machine only; use /ip4/0.0.0.0/tcp/7800 to accept remote peers. Port 0 picks a free port."
);
pub(super) const EXTERNAL: Setting = setting!(
    "external",
    "GANGLION_EXTERNAL",
    true,
    "multiaddr",
    "0 to 8 TCP addresses",
    "[]",
    "Addresses to advertise to peers if they differ from the listen addresses, for example \
     behind NAT or with a DNS name."
);
pub(super) const NAT: Setting = setting!(
    "nat",
    "GANGLION_NAT",
    false,
    "word",
    "auto, behind or none",
    "\"auto\"",
    "Whether peers can dial this node. auto asks peers to dial back (public internet only); \
     behind assumes that they cannot and uses relays immediately; none assumes that they can."
);
pub(super) const RELAY: Setting = setting!(
    "relay",
    "GANGLION_RELAY",
    false,
    "word",
    "auto, on or off",
    "\"auto\"",
    "Whether this node relays connections for the subnet's peers behind NAT. auto relays while \
     this node is directly reachable."
);
pub(super) const BOOTNODES: Setting = setting!(
    "bootnodes",
    "GANGLION_BOOTNODES",
    true,
    "multiaddr with /p2p/PEER",
    "0 to 32 addresses",
    "[]",
    "Nodes to contact for peer discovery on first start. Afterwards the node remembers its \
     peers."
);
pub(super) const API: Setting = setting!(
    "api",
    "GANGLION_API",
    false,
    "address:port",
    "an address of this machine",
    "\"127.0.0.1:7880\"",
    "Address of the HTTP API and /metrics. Routes that change node state require a bearer \
     token; anyone who can reach the address can read. Port 0 picks a free port."
);
pub(super) const LOG_LEVEL: Setting = setting!(
    "log_level",
    "GANGLION_LOG",
    false,
    "filter",
    "error, warn, info, debug, trace, or target=level pairs",
    "\"info\"",
    "Filter for the log on standard error."
);
pub(super) const LOG_FORMAT: Setting = setting!(
    "log_format",
    "GANGLION_LOG_FORMAT",
    false,
    "word",
    "pretty or json",
    "\"pretty\"",
    "Log output format."
);
pub(super) const WORKER: Setting = setting!(
    "worker",
    "GANGLION_WORKER",
    false,
    "name",
    "auto, or 1 to 64 characters from a-z, 0-9 and -",
    "\"auto\"",
    "Built-in worker: a miner's model or a validator's scorer. auto selects the scorer named in \
     the manifest."
);
pub(super) const WORKER_COMMAND: Setting = setting!(
    "worker_command",
    "GANGLION_WORKER_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "Program to run as the worker instead of a built-in one. It exchanges line-delimited \
     JSON-RPC on standard input and output (docs/spec/worker.md)."
);
pub(super) const WORKER_STARTUP_TIMEOUT: Setting = setting!(
    "worker_startup_timeout",
    "GANGLION_WORKER_STARTUP_TIMEOUT",
    false,
    "time",
    "1s to 24h",
    "\"15m\"",
    "How long the worker may take to download and load its model before it is restarted."
);
pub(super) const MAX_CONNECTIONS: Setting = setting!(
    "max_connections",
    "GANGLION_MAX_CONNECTIONS",
    false,
    "connections",
    "4 to 4096",
    "128",
    "Maximum number of peer connections. Connections between a committee member and another \
     participant do not count towards it."
);
pub(super) const METRICS_UIDS: Setting = setting!(
    "metrics_uids",
    "GANGLION_METRICS_UIDS",
    false,
    "uids",
    "0 to 4096",
    "256",
    "Maximum number of uids with per-uid metrics. The rest are omitted to limit the number of \
     time series."
);

pub(super) const CHECKPOINT: Setting = setting!(
    "checkpoint",
    "GANGLION_CHECKPOINT",
    false,
    "EPOCH:CUTID or genesis",
    "a cut that you trust",
    "",
    "Trusted cut (block) for joining from the peers' latest snapshot instead of syncing every epoch. \
     It also decides which history the node follows. A node that has another cut for that epoch \
     stops, and discards its history once a peer shows it this one. A mistyped checkpoint \
     therefore stops the node too. Get it from a trusted source; it should be younger than \
     half the unbonding period."
);
pub(super) const ARCHIVE: Setting = setting!(
    "archive",
    "GANGLION_ARCHIVE",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether this is an archive node, which keeps every epoch's weights and transactions, and \
     offers them to peers. An archive also fetches the cuts and results of epochs \
     that it skipped."
);
pub(super) const SNAPSHOT_EVERY: Setting = setting!(
    "snapshot_every",
    "GANGLION_SNAPSHOT_EVERY",
    false,
    "epochs",
    "0 to 1000000; 0 keeps none",
    "128",
    "Interval between state snapshots, which are served to joining peers."
);

pub(super) const REGISTRY_RPC: Setting = setting!(
    "registry_rpc",
    "GANGLION_REGISTRY_RPC",
    false,
    "URL",
    "wss://HOST or ws://HOST:PORT",
    "",
    "RPC endpoint of the chain that registers the subnet's participants, if the manifest names \
     one. A committee member reports the registry it reads there; if unset, the node relies on \
     other members' reports."
);

/// Every setting, in the order of `node.toml`.
#[must_use]
pub fn all_settings() -> &'static [Setting] {
    static ALL: LazyLock<Vec<Setting>> = LazyLock::new(|| {
        let mut all = Vec::from(SETTINGS);
        for (previous, setting) in LATER_SETTINGS {
            let at = all.iter().position(|other| other.field.key == previous.field.key);
            all.insert(at.map_or(all.len(), |at| at + 1), setting);
        }
        all
    });
    &ALL
}

/// The settings that [`SETTINGS`] lacks, each after the one that precedes it in `node.toml`.
const LATER_SETTINGS: [(Setting, Setting); 11] = [
    (WORKER, super::remote::WORKER_HOST),
    (serving::WORKER_URL, serving::WORKER_REFERENCES),
    (package::PACKAGE_PATHS, package::PACKAGE_ENV),
    (package::PACKAGE_ENV, package::TRIAL_ROUNDS),
    (package::TRIAL_ROUNDS, package::TEST_DATA),
    (competition::HOST_LEADER, competition::HOST_TRACK),
    (competition::HOST_TRACK, competition::OFFER_LEADER),
    (explorer::EXPLORER_PLAYGROUND, explorer::DOWNLOAD_RATE),
    (history::REQUIRE_CHECKPOINT, history::WAIT_IF_EMPTY),
    (history::WAIT_IF_EMPTY, history::TESTNET),
    (anchor::ANCHOR_DAILY_BUDGET, anchor::ANCHOR_PUBLISHERS),
];

/// The settings of release 0.4.0. An array's length is part of its type, so later settings are only
/// in [`all_settings`].
pub const SETTINGS: [Setting; 65] = [
    MANIFEST,
    HOTKEY,
    PASSWORD_FILE,
    LISTEN,
    EXTERNAL,
    NAT,
    RELAY,
    super::reach::DIAL_PRIVATE,
    BOOTNODES,
    API,
    LOG_LEVEL,
    LOG_FORMAT,
    WORKER,
    WORKER_COMMAND,
    WORKER_STARTUP_TIMEOUT,
    serving::WORKER_URL,
    serving::WORKER_API_KEY_FILE,
    serving::WORKER_MODEL,
    serving::WORKER_CONCURRENCY,
    package::PACKAGE_WORKER,
    package::CONFINE_PACKAGES,
    package::PACKAGE_PATHS,
    competition::RUNNER_COMMAND,
    competition::RUNNER_PATHS,
    competition::SANDBOX_COMMAND,
    competition::HOST_LEADER,
    competition::SUBMISSION_QUOTA,
    serving::CALL_TIME_LIMIT,
    serving::GATEWAY,
    serving::GATEWAY_HOSTS,
    serving::GATEWAY_QUEUE_TIME,
    serving::GATEWAY_STALL_TIMEOUT,
    serving::API_HOSTS,
    serving::CORS_ORIGINS,
    serving::AUDIT_GATEWAYS,
    serving::AUDIT_TOKEN_FILE,
    serving::AUDIT_CALLS,
    explorer::EXPLORER,
    explorer::EXPLORER_HOSTS,
    explorer::EXPLORER_PLAYGROUND,
    MAX_CONNECTIONS,
    metrics::METRICS,
    METRICS_UIDS,
    CHECKPOINT,
    history::PRUNE_LOG,
    history::REQUIRE_CHECKPOINT,
    ARCHIVE,
    history::HISTORY_EPOCHS,
    SNAPSHOT_EVERY,
    REGISTRY_RPC,
    anchor::ANCHOR,
    anchor::ANCHOR_RPC,
    anchor::ANCHOR_GENESIS,
    anchor::ANCHOR_PLACE,
    anchor::ANCHOR_NETUID,
    anchor::ANCHOR_CHAIN_ID,
    anchor::ANCHOR_CONTRACT,
    anchor::ANCHOR_KEY_FILE,
    anchor::ANCHOR_FROM_BLOCK,
    anchor::ANCHOR_FEE_CAP,
    anchor::ANCHOR_FINALITY,
    anchor::ANCHOR_EVERY,
    anchor::ANCHOR_TAKEOVER,
    anchor::ANCHOR_TIP_FLOOR,
    anchor::ANCHOR_DAILY_BUDGET,
];

/// Settings from flags. `None` and empty lists were not given.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct ConfigArgs {
    /// Name of the node; its data is stored in HOME/nodes/NAME
    #[arg(long = "node", value_name = "NAME", default_value = "default", env = "GANGLION_NODE")]
    pub node: String,
    /// Data directory of the node, instead of HOME/nodes/NAME
    #[arg(long, value_name = "DIR", env = "GANGLION_DATA_DIR")]
    pub data_dir: Option<PathBuf>,
    /// The subnet's manifest [default: subnet.toml in the data directory]
    #[arg(long, value_name = "FILE", help_heading = "Settings")]
    pub manifest: Option<String>,
    /// Name of the hotkey, or path of its file [default: default]
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    pub hotkey: Option<String>,
    /// File with the hotkey's password in its first line
    #[arg(long, value_name = "FILE", help_heading = "Settings")]
    pub password_file: Option<String>,
    /// Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]
    #[arg(long, value_name = "ADDR", help_heading = "Settings")]
    pub listen: Vec<String>,
    /// Multiaddr to advertise to peers; may be repeated
    #[arg(long, value_name = "ADDR", help_heading = "Settings")]
    pub external: Vec<String>,
    /// Whether peers can dial this node: auto, behind or none [default: auto]
    #[arg(long, value_name = "WORD", help_heading = "Settings")]
    pub nat: Option<String>,
    /// Whether to relay connections for peers behind NAT: auto, on or off [default: auto]
    #[arg(long, value_name = "WORD", help_heading = "Settings")]
    pub relay: Option<String>,
    /// Multiaddr with /p2p/PEER of a bootstrap node; may be repeated
    #[arg(long = "bootnode", value_name = "ADDR", help_heading = "Settings")]
    pub bootnodes: Vec<String>,
    /// Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]
    #[arg(long, value_name = "ADDR:PORT", help_heading = "Settings")]
    pub api: Option<String>,
    /// Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]
    #[arg(long, value_name = "FILTER", help_heading = "Settings")]
    pub log_level: Option<String>,
    /// Log format: pretty or json [default: pretty]
    #[arg(long, value_name = "FORMAT", help_heading = "Settings")]
    pub log_format: Option<String>,
    /// Built-in worker [default: auto]
    #[arg(long, value_name = "NAME", help_heading = "Settings", conflicts_with = "worker_command")]
    pub worker: Option<String>,
    /// Program to run as the worker, such as 'python3 miner.py'
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub worker_command: Option<String>,
    /// How long the worker may take to load its model [default: 15m]
    #[arg(long, value_name = "TIME", help_heading = "Settings")]
    pub worker_startup_timeout: Option<String>,
    /// A running model server to use as the worker, such as `http://127.0.0.1:8080`
    #[arg(long, value_name = "URL", help_heading = "Settings")]
    pub worker_url: Option<String>,
    /// File with that server's API key
    #[arg(long, value_name = "FILE", help_heading = "Settings")]
    pub worker_api_key_file: Option<String>,
    /// The model to request from that server [default: the subnet's, or its only one]
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    pub worker_model: Option<String>,
    /// Requests that this server works on at once [default: auto]
    #[arg(long, value_name = "COUNT", help_heading = "Settings")]
    pub worker_concurrency: Option<String>,
    /// Longest time for a user's call [default: 10m]
    #[arg(long, value_name = "TIME", help_heading = "Settings")]
    pub call_time_limit: Option<String>,
    /// Where to serve only the OpenAI routes, for exposure to others
    #[arg(long, value_name = "ADDR:PORT", help_heading = "Settings")]
    pub gateway: Option<String>,
    /// How long a call waits for a miner that is not busy [default: 10s]
    #[arg(long, value_name = "TIME", help_heading = "Settings")]
    pub gateway_queue_time: Option<String>,
    /// How long a miner may take for each token [default: 1m]
    #[arg(long, value_name = "TIME", help_heading = "Settings")]
    pub gateway_stall_timeout: Option<String>,
    /// Host name under which the whole API may be called; may be repeated
    #[arg(long = "api-host", value_name = "NAME", help_heading = "Settings")]
    pub api_hosts: Vec<String>,
    /// Origin of a web page that may call the OpenAI routes; may be repeated
    #[arg(long = "cors-origin", value_name = "ORIGIN", help_heading = "Settings")]
    pub cors_origins: Vec<String>,
    /// Gateway through which a validator also sends probes; may be repeated
    #[arg(long = "audit-gateway", value_name = "URL", help_heading = "Settings")]
    pub audit_gateways: Vec<String>,
    /// File with the secret that a validator shares with its audit gateways
    #[arg(long, value_name = "FILE", help_heading = "Settings")]
    pub audit_token_file: Option<String>,
    /// Where to serve only the explorer, for a reverse proxy
    #[arg(long, value_name = "ADDR:PORT", help_heading = "Settings")]
    pub explorer: Option<String>,
    /// Host name under which the explorer is published; may be repeated
    #[arg(long = "explorer-host", value_name = "NAME", help_heading = "Settings")]
    pub explorer_hosts: Vec<String>,
    /// Whether the published explorer has a playground: true or false [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    pub explorer_playground: Option<String>,
    /// Maximum number of peer connections [default: 128]
    #[arg(long, value_name = "COUNT", help_heading = "Settings")]
    pub max_connections: Option<String>,
    /// Maximum number of uids with per-uid metrics [default: 256]
    #[arg(long, value_name = "COUNT", help_heading = "Settings")]
    pub metrics_uids: Option<String>,
    /// Trusted cut (block) for joining from a peer's snapshot
    #[arg(long, value_name = "EPOCH:CUTID", help_heading = "Settings")]
    pub checkpoint: Option<String>,
    /// Whether to keep every epoch in full, as an archive node: true or false [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    pub archive: Option<String>,
    /// Epochs whose results are kept: auto, all or a number [default: auto]
    #[arg(long, value_name = "EPOCHS", help_heading = "Settings")]
    pub history_epochs: Option<String>,
    /// Epochs between state snapshots; 0 disables them [default: 128]
    #[arg(long, value_name = "EPOCHS", help_heading = "Settings")]
    pub snapshot_every: Option<String>,
}

impl ConfigArgs {
    /// Returns the node's data directory.
    ///
    /// # Errors
    /// If the node's name is invalid.
    pub fn data_dir(&self, home: &Home) -> Result<PathBuf, crate::keys::KeyError> {
        self.data_dir.clone().map_or_else(|| home.node(&self.node), Ok)
    }

    /// Returns the values given on the command line for the setting `key`.
    pub(super) fn given(&self, key: &str) -> Vec<String> {
        let single = |value: &Option<String>| value.iter().cloned().collect();
        match key {
            "manifest" => single(&self.manifest),
            "hotkey" => single(&self.hotkey),
            "password_file" => single(&self.password_file),
            "listen" => self.listen.clone(),
            "external" => self.external.clone(),
            "nat" => single(&self.nat),
            "relay" => single(&self.relay),
            "bootnodes" => self.bootnodes.clone(),
            "api" => single(&self.api),
            "log_level" => single(&self.log_level),
            "log_format" => single(&self.log_format),
            "worker" => single(&self.worker),
            "worker_command" => single(&self.worker_command),
            "worker_startup_timeout" => single(&self.worker_startup_timeout),
            "worker_url" => single(&self.worker_url),
            "worker_api_key_file" => single(&self.worker_api_key_file),
            "worker_model" => single(&self.worker_model),
            "worker_concurrency" => single(&self.worker_concurrency),
            "call_time_limit" => single(&self.call_time_limit),
            "gateway" => single(&self.gateway),
            "gateway_queue_time" => single(&self.gateway_queue_time),
            "gateway_stall_timeout" => single(&self.gateway_stall_timeout),
            "api_hosts" => self.api_hosts.clone(),
            "cors_origins" => self.cors_origins.clone(),
            "audit_gateways" => self.audit_gateways.clone(),
            "audit_token_file" => single(&self.audit_token_file),
            "explorer" => single(&self.explorer),
            "explorer_hosts" => self.explorer_hosts.clone(),
            "explorer_playground" => single(&self.explorer_playground),
            "max_connections" => single(&self.max_connections),
            "metrics_uids" => single(&self.metrics_uids),
            "checkpoint" => single(&self.checkpoint),
            "archive" => single(&self.archive),
            "history_epochs" => single(&self.history_epochs),
            "snapshot_every" => single(&self.snapshot_every),
            _ => Vec::new(),
        }
    }
}

/// Renders a commented `node.toml` with the given values. Every other setting appears commented
/// out, with its default.
#[must_use]
pub fn render(given: &[(&str, Vec<String>)]) -> String {
    let mut text = String::new();
    comment(
        &mut text,
        "Settings of this node. Flags and environment variables override this file; `ganglion \
         config show` prints the effective values and their sources. Paths are relative to this \
         directory.",
    );
    for Setting { field, env, many } in all_settings() {
        text.push('\n');
        let Field { about, unit, bounds, .. } = field;
        comment(&mut text, &format!("{about} {unit}: {bounds}. Environment: {env}."));
        let values = given.iter().find(|(key, _)| *key == field.key).map(|(_, values)| values);
        match values {
            Some(values) if *many => {
                let list: toml_edit::Array = values.iter().collect();
                text.push_str(&format!("{} = {list}\n", field.key));
            }
            Some(values) => {
                let value = toml_edit::Value::from(values.first().map_or("", String::as_str));
                text.push_str(&format!("{} = {value}\n", field.key));
            }
            None if field.default.is_empty() => {
                text.push_str(&format!("# {} = \"...\"\n", field.key));
            }
            None => text.push_str(&format!("# {} = {}\n", field.key, field.default)),
        }
    }
    text
}
