//! Settings of a node in a competition subnet.

use std::path::PathBuf;

use super::resolve::Resolver;
use super::table::{Setting, setting};

pub(super) const RUNNER_COMMAND: Setting = setting!(
    "runner_command",
    "GANGLION_RUNNER_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "In a competition, the worker that loads a submission. Validators and nodes that host the leader \
     need it. It runs in a sandbox (docs/spec/sandbox.md)."
);
pub(super) const RUNNER_PATHS: Setting = setting!(
    "runner_paths",
    "GANGLION_RUNNER_PATHS",
    true,
    "paths",
    "0 to 32 files or directories",
    "[]",
    "What the runner may read besides its interpreter and the files named in its command. Every \
     submission can read these too."
);
pub(super) const SANDBOX_COMMAND: Setting = setting!(
    "sandbox_command",
    "GANGLION_SANDBOX_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "Your own sandbox, instead of bubblewrap. The runner's command is appended to it. It must isolate \
     the runner and limit its memory, processes and scratch space."
);
pub(super) const HOST_LEADER: Setting = setting!(
    "host_leader",
    "GANGLION_HOST_LEADER",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether this node runs the leading submission in the sandbox, to answer POST /v1/tasks and the \
     playground."
);
pub(super) const SUBMISSION_QUOTA: Setting = setting!(
    "submission_quota",
    "GANGLION_SUBMISSION_QUOTA",
    false,
    "size",
    "auto, or a size such as 200GiB",
    "\"auto\"",
    "Disk space for other miners' submissions. Each counts twice, packed and unpacked; the leader and \
     the trials come first. auto is 64GiB, or what the leader and the scheduled trials can need."
);

/// Flags of the settings for competitions and packages. `None` and empty lists were not given.
#[derive(Clone, Debug, Default, clap::Args)]
#[non_exhaustive]
pub struct CompetitionArgs {
    /// Run this program of the subnet's package as the worker: validator or miner
    #[arg(long, value_name = "ROLE", help_heading = "Settings")]
    pub package_worker: Option<String>,
    /// Whether to confine also packages that do not declare it [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    confine_packages: Option<String>,
    /// File or directory that a confined package may use; may be repeated
    #[arg(long = "package-path", value_name = "PATH", help_heading = "Settings")]
    package_paths: Vec<String>,
    /// Program that loads a submission in a competition, such as 'python3 runner.py'
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub runner_command: Option<String>,
    /// File or directory that the runner may read; may be repeated
    #[arg(long = "runner-path", value_name = "PATH", help_heading = "Settings")]
    pub runner_paths: Vec<String>,
    /// Your own sandbox, to which the runner's command is appended [default: bubblewrap]
    #[arg(long, value_name = "COMMAND", help_heading = "Settings")]
    pub sandbox_command: Option<String>,
    /// Whether to answer tasks with the leading submission: true or false [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    pub host_leader: Option<String>,
    /// Disk space for other miners' submissions, such as 200GiB [default: auto]
    #[arg(long, value_name = "SIZE", help_heading = "Settings")]
    pub submission_quota: Option<String>,
    /// Host name that opens only the gateway's routes; may be repeated
    #[arg(long = "gateway-host", value_name = "NAME", help_heading = "Settings")]
    pub gateway_hosts: Vec<String>,
    /// Whether users' calls are sampled to judge miners [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    pub audit_calls: Option<String>,
    /// Whether skipping epochs after a long absence needs a checkpoint [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    require_checkpoint: Option<String>,
    /// Whether old cuts and certificates are deleted: auto, true or false [default: auto]
    #[arg(long, value_name = "WHEN", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    prune_log: Option<String>,
    /// Whether to dial private addresses of other networks too [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    dial_private: Option<String>,
    /// Address of a listener for metrics and health alone, such as 0.0.0.0:9780
    #[arg(long, value_name = "ADDR:PORT", help_heading = "Settings")]
    metrics: Option<String>,
}

impl CompetitionArgs {
    /// Returns the values given on the command line for the setting `key`.
    pub(super) fn given(&self, key: &str) -> Vec<String> {
        let single = |value: &Option<String>| value.iter().cloned().collect();
        match key {
            "package_worker" => single(&self.package_worker),
            "confine_packages" => single(&self.confine_packages),
            "package_paths" => self.package_paths.clone(),
            "metrics" => single(&self.metrics),
            "audit_calls" => single(&self.audit_calls),
            "require_checkpoint" => single(&self.require_checkpoint),
            "prune_log" => single(&self.prune_log),
            "dial_private" => single(&self.dial_private),
            "gateway_hosts" => self.gateway_hosts.clone(),
            "runner_command" => single(&self.runner_command),
            "runner_paths" => self.runner_paths.clone(),
            "sandbox_command" => single(&self.sandbox_command),
            "host_leader" => single(&self.host_leader),
            "submission_quota" => single(&self.submission_quota),
            _ => Vec::new(),
        }
    }
}

/// The competition settings. Field names match the keys in `node.toml`. An unset command is empty.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the settings table describes them")]
pub struct CompetitionSettings {
    pub runner_command: Vec<String>,
    pub runner_paths: Vec<PathBuf>,
    pub sandbox_command: Vec<String>,
    pub host_leader: bool,
    /// Bytes; `None` is `auto`.
    pub submission_quota: Option<u64>,
}

impl Resolver<'_> {
    pub(super) fn competition(&mut self) -> CompetitionSettings {
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        CompetitionSettings {
            runner_command: self.command(&RUNNER_COMMAND),
            runner_paths: self.paths(&RUNNER_PATHS, 32),
            sandbox_command: self.command(&SANDBOX_COMMAND),
            host_leader: self.single(&HOST_LEADER, boolean).unwrap_or_default(),
            submission_quota: self.single(&SUBMISSION_QUOTA, quota).flatten(),
        }
    }
}

fn quota(text: &str) -> Result<Option<u64>, String> {
    match text {
        "auto" => Ok(None),
        size => ganglion_base::units::parse_size(size).map(Some).map_err(|error| error.to_string()),
    }
}
