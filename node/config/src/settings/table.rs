//! Defines the general settings, lists all settings, and renders `node.toml`.

use ganglion_base::document::{Field, comment};
use ganglion_base::words;

use super::{anchor, competition, explorer, history, metrics, package, serving};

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
    pub(super) kind: ValueKind,
}

/// What a setting's value is, which decides how it is parsed and redacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueKind {
    /// The path of a file or directory.
    Path,
    /// A command, given as one line or as a list of words. Its arguments may be secrets.
    Command,
    /// Each value is one URL, which may have credentials.
    Url,
    /// Anything else. It may contain URLs.
    Text,
}

impl Setting {
    pub(super) const fn of_kind(self, kind: ValueKind) -> Self {
        Self { kind, ..self }
    }

    /// Returns whether the setting's value is always a path.
    #[must_use]
    pub fn is_path(&self) -> bool {
        self.kind == ValueKind::Path
    }

    /// Returns whether the setting's value is a command, given as one line or as a list of words.
    pub(super) fn is_command(&self) -> bool {
        self.kind == ValueKind::Command
    }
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
            kind: $crate::settings::table::ValueKind::Text,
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
)
.of_kind(ValueKind::Path);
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
)
.of_kind(ValueKind::Path);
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
)
.of_kind(ValueKind::Command);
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
)
.of_kind(ValueKind::Url);

/// Every setting, in the order of `node.toml`.
pub const SETTINGS: &[Setting] = &[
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
    super::remote::WORKER_HOST,
    WORKER_COMMAND,
    WORKER_STARTUP_TIMEOUT,
    serving::WORKER_URL,
    serving::WORKER_REFERENCES,
    serving::WORKER_API_KEY_FILE,
    serving::WORKER_MODEL,
    serving::WORKER_CONCURRENCY,
    package::PACKAGE_WORKER,
    package::CONFINE_PACKAGES,
    package::PACKAGE_PATHS,
    package::PACKAGE_ENV,
    package::TRIAL_ROUNDS,
    package::TEST_DATA,
    competition::RUNNER_COMMAND,
    competition::RUNNER_PATHS,
    competition::SANDBOX_COMMAND,
    competition::GPU,
    competition::GPU_CHECK_COMMAND,
    competition::HOST_LEADER,
    competition::HOST_TRACK,
    competition::OFFER_LEADER,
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
    explorer::DOWNLOAD_RATE,
    MAX_CONNECTIONS,
    metrics::METRICS,
    METRICS_UIDS,
    CHECKPOINT,
    history::PRUNE_LOG,
    history::REQUIRE_CHECKPOINT,
    history::WAIT_IF_EMPTY,
    history::TESTNET,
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
    anchor::ANCHOR_PUBLISHERS,
];

/// Turns a command line into the list that is stored, unless it is empty or invalid.
fn as_list(command: &[String]) -> Option<Vec<String>> {
    let list = words::split_stored(command.first()?).ok()?;
    match list.len() {
        0 => None,
        // A list of one is read as a line, and so needs its quotes.
        1 => Some(vec![words::join(&list)]),
        _ => Some(list),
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
    for Setting { field, env, many, kind, .. } in SETTINGS {
        text.push('\n');
        let Field { about, unit, bounds, .. } = field;
        comment(&mut text, &format!("{about} {unit}: {bounds}. Environment: {env}."));
        let values = given.iter().find(|(key, _)| *key == field.key).map(|(_, values)| values);
        let command =
            if *kind == ValueKind::Command { values.and_then(|it| as_list(it)) } else { None };
        match command.as_ref().or(values) {
            Some(values) if *many || command.is_some() => {
                let list: toml_edit::Array = values.iter().collect();
                text.push_str(&format!("{} = {list}\n", field.key));
            }
            Some(values) => {
                let value = toml_edit::Value::from(values.first().map_or_default(String::as_str));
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
