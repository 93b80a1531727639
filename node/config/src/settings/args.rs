//! The flags of a node's settings.

use std::path::PathBuf;

use crate::home::Home;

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
    /// Run this program of the subnet's package as the worker: validator or miner
    #[arg(long, value_name = "ROLE", help_heading = "Settings")]
    pub package_worker: Option<String>,
    /// Run --worker-command on another machine, over SSH
    #[arg(long, value_name = "[USER@]HOST[:PORT]", help_heading = "Settings")]
    pub worker_host: Option<String>,
    /// Whether to confine every package, even one that does not ask for it [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub confine_packages: Option<String>,
    /// File or directory that a confined package may use; may be repeated
    #[arg(long = "package-path", value_name = "PATH", help_heading = "Settings")]
    pub package_paths: Vec<String>,
    /// Variable of this environment that a confined package gets; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    pub package_env: Vec<String>,
    /// A validator's private test set, which only the scorer reads
    #[arg(long, value_name = "PATH", help_heading = "Settings")]
    pub test_data: Option<String>,
    /// Whether a validator runs a test round of each upgrade before it takes effect [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub trial_rounds: Option<String>,
    /// A validator's reference model for one track; may be repeated
    #[arg(long = "worker-reference", value_name = "TRACK=URL", help_heading = "Settings")]
    pub worker_references: Vec<String>,
    /// Program that loads a submission in a competition, such as 'python3 runner.py'
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub runner_command: Option<String>,
    /// File or directory that the runner may read; may be repeated
    #[arg(long = "runner-path", value_name = "PATH", help_heading = "Settings")]
    pub runner_paths: Vec<String>,
    /// Your own sandbox, to which the runner's command is appended [default: bubblewrap]
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub sandbox_command: Option<String>,
    /// The card that submissions get, such as /dev/nvidia1 or its UUID [default: the only one]
    #[arg(long, value_name = "CARD", help_heading = "Settings")]
    pub gpu: Option<String>,
    /// Your own check of the GPU, which runs in the sandbox
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub gpu_check_command: Option<String>,
    /// Whether to answer tasks with the leading submission: true or false [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub host_leader: Option<String>,
    /// Track whose leader to host [default: the first]
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    pub host_track: Option<String>,
    /// Whether visitors may download the leading submission once it is public [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub offer_leader: Option<String>,
    /// Bytes per second for all of the explorer's downloads; 0 turns them off [default: 8MiB]
    #[arg(long, value_name = "SIZE", help_heading = "Settings")]
    pub download_rate: Option<String>,
    /// Disk space for other miners' submissions, such as 200GiB [default: auto]
    #[arg(long, value_name = "SIZE", help_heading = "Settings")]
    pub submission_quota: Option<String>,
    /// Host name that opens only the gateway's routes; may be repeated
    #[arg(long = "gateway-host", value_name = "NAME", help_heading = "Settings")]
    pub gateway_hosts: Vec<String>,
    /// Whether users' calls are sampled to judge miners [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    pub audit_calls: Option<String>,
    /// Whether snapshot sync after a long absence needs a checkpoint [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub require_checkpoint: Option<String>,
    /// Whether a validator that starts late without data waits for a peer [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub wait_if_empty: Option<String>,
    /// Whether old cuts and certificates are deleted: auto, true or false [default: auto]
    #[arg(long, value_name = "WHEN", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub prune_log: Option<String>,
    /// Whether to dial private addresses of other networks too [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub dial_private: Option<String>,
    /// Address of a listener for metrics and health alone, such as 0.0.0.0:9780
    #[arg(long, value_name = "ADDR:PORT", help_heading = "Settings")]
    pub metrics: Option<String>,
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
            "package_worker" => single(&self.package_worker),
            "worker_host" => single(&self.worker_host),
            "confine_packages" => single(&self.confine_packages),
            "package_paths" => self.package_paths.clone(),
            "package_env" => self.package_env.clone(),
            "test_data" => single(&self.test_data),
            "trial_rounds" => single(&self.trial_rounds),
            "worker_references" => self.worker_references.clone(),
            "metrics" => single(&self.metrics),
            "audit_calls" => single(&self.audit_calls),
            "require_checkpoint" => single(&self.require_checkpoint),
            "wait_if_empty" => single(&self.wait_if_empty),
            "prune_log" => single(&self.prune_log),
            "dial_private" => single(&self.dial_private),
            "gateway_hosts" => self.gateway_hosts.clone(),
            "runner_command" => single(&self.runner_command),
            "runner_paths" => self.runner_paths.clone(),
            "sandbox_command" => single(&self.sandbox_command),
            "gpu" => single(&self.gpu),
            "gpu_check_command" => single(&self.gpu_check_command),
            "host_leader" => single(&self.host_leader),
            "host_track" => single(&self.host_track),
            "offer_leader" => single(&self.offer_leader),
            "download_rate" => single(&self.download_rate),
            "submission_quota" => single(&self.submission_quota),
            _ => Vec::new(),
        }
    }
}
