//! Flags of newer settings. The released `ConfigArgs` is exhaustive, so it cannot gain them.

use std::path::Path;

use super::competition::SANDBOX_COMMAND;
use super::package::PackageSettings;
use super::resolve::Resolver;
use super::{ConfigArgs, ConfigError};

/// Flags of the settings that `ConfigArgs` lacks. `None` and empty lists were not given.
#[derive(Clone, Debug, Default, clap::Args)]
#[non_exhaustive]
pub struct ExtraConfigArgs {
    /// Run this program of the subnet's package as the worker: validator or miner
    #[arg(long, value_name = "ROLE", help_heading = "Settings")]
    pub package_worker: Option<String>,
    /// Run --worker-command on another machine, over SSH
    #[arg(long, value_name = "[USER@]HOST[:PORT]", help_heading = "Settings")]
    worker_host: Option<String>,
    /// Whether to confine every package, even one that does not ask for it [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    confine_packages: Option<String>,
    /// File or directory that a confined package may use; may be repeated
    #[arg(long = "package-path", value_name = "PATH", help_heading = "Settings")]
    package_paths: Vec<String>,
    /// Variable of this environment that a confined package gets; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    package_env: Vec<String>,
    /// A validator's private test set, which only the scorer reads
    #[arg(long, value_name = "PATH", help_heading = "Settings")]
    test_data: Option<String>,
    /// Whether a validator runs a test round of each upgrade before it takes effect [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    trial_rounds: Option<String>,
    /// A validator's reference model for one track; may be repeated
    #[arg(long = "worker-reference", value_name = "TRACK=URL", help_heading = "Settings")]
    worker_references: Vec<String>,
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
    /// Track whose leader to host [default: the first]
    #[arg(long, value_name = "NAME", help_heading = "Settings")]
    pub host_track: Option<String>,
    /// Whether visitors may download the leading submission once it is public [default: false]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    offer_leader: Option<String>,
    /// Bytes per second for all of the explorer's downloads; 0 turns them off [default: 8MiB]
    #[arg(long, value_name = "SIZE", help_heading = "Settings")]
    download_rate: Option<String>,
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
    require_checkpoint: Option<String>,
    /// Whether a validator that starts late without data waits for a peer [default: true]
    #[arg(long, value_name = "BOOL", help_heading = "Settings")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    wait_if_empty: Option<String>,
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

/// The flags of the settings under which a command without a node of its own runs a project.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct HostArgs {
    /// Private test set for the scorer, in place of the package's `public_data`
    #[arg(long, value_name = "PATH", help_heading = "This machine")]
    pub test_data: Option<String>,
    /// File or directory that confined code may use, such as your models; may be repeated
    #[arg(long = "package-path", value_name = "PATH", help_heading = "This machine")]
    pub package_paths: Vec<String>,
    /// Variable of this environment that confined code gets, such as a key; may be repeated
    #[arg(long, value_name = "NAME", help_heading = "This machine")]
    pub package_env: Vec<String>,
    /// Your own sandbox, to which the runner's command is appended [default: bubblewrap]
    #[arg(long, value_name = "COMMAND", help_heading = "This machine")]
    pub sandbox_command: Option<String>,
}

impl HostArgs {
    /// Resolves these settings as a node would, from the flags, `env` and the file in `data_dir`.
    ///
    /// # Errors
    /// Every invalid setting, with its source.
    pub fn resolve(
        &self,
        data_dir: &Path,
        env: &dyn Fn(&str) -> Option<String>,
    ) -> Result<(PackageSettings, Vec<String>), ConfigError> {
        let Self { test_data, package_paths, package_env, sandbox_command } = self.clone();
        let extra = ExtraConfigArgs {
            test_data,
            package_paths,
            package_env,
            sandbox_command,
            ..Default::default()
        };
        let args = ConfigArgs::default();

        let mut resolver = Resolver::new(&args, &extra, env, data_dir)?;
        let settings = (resolver.packages(), resolver.command(&SANDBOX_COMMAND));
        resolver.finish().map(|_| settings)
    }
}

impl ExtraConfigArgs {
    /// Returns the values given on the command line for the setting `key`.
    pub(super) fn given(&self, key: &str) -> Vec<String> {
        let single = |value: &Option<String>| value.iter().cloned().collect();
        match key {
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
            "host_leader" => single(&self.host_leader),
            "host_track" => single(&self.host_track),
            "offer_leader" => single(&self.offer_leader),
            "download_rate" => single(&self.download_rate),
            "submission_quota" => single(&self.submission_quota),
            _ => Vec::new(),
        }
    }
}
