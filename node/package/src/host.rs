//! This machine's settings for running a project. They never come from the project's files.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use ganglion_config::settings::{Config, ConfigError, HostArgs, Worker};
use ganglion_sandbox::{MachineFault, Sandbox, Settings};
use ganglion_types::Manifest;
use ganglion_worker::TestData;

use crate::allow_list::AllowList;
use crate::data::DataError;
use crate::limits_of;
use crate::workspace::PROJECTS;

/// What a project may use on this machine, and where its submissions run.
#[derive(Clone, Debug, Default)]
pub struct Host {
    /// The paths of confined code.
    pub allowed: AllowList,
    /// The sandbox of submissions. A package replaces its runner.
    pub sandbox: Settings,
    /// Ganglion's base directory.
    pub home: PathBuf,
    /// The test set, which local runs hash only once.
    pub(crate) data: OnceLock<Result<Option<TestData>, DataError>>,
}

impl Host {
    /// Takes a node's settings.
    #[must_use]
    pub fn of(config: &Config) -> Self {
        let competition = config.competition();
        let mut sandbox = Settings::default();
        sandbox.runner.clone_from(&competition.runner_command);
        sandbox.runner_paths.clone_from(&competition.runner_paths);
        sandbox.sandbox_command.clone_from(&competition.sandbox_command);
        sandbox.gpu.clone_from(&competition.gpu.card);
        sandbox.gpu_check.clone_from(&competition.gpu.check_command);
        sandbox.private = config.private_paths();
        if let Worker::Command(scorer) = &config.worker {
            sandbox.scorer.clone_from(scorer);
        }
        Self {
            allowed: AllowList::of(config),
            sandbox,
            home: config.home().into(),
            data: OnceLock::new(),
        }
    }

    /// Takes each setting from `args`, or else from its variable, or else from `node`.
    ///
    /// # Errors
    /// Every invalid setting.
    pub fn resolve(
        args: &HostArgs,
        home: &Path,
        node: Option<&Config>,
    ) -> Result<Self, ConfigError> {
        let mut host = node.map_or_else(|| Self::without_node(home), Self::of);
        let (settings, sandbox_command, gpu) =
            args.resolve(&host.allowed.data_dir, &|name| std::env::var(name).ok())?;

        host.sandbox.sandbox_command = sandbox_command;
        host.sandbox.gpu = gpu.card;
        host.sandbox.gpu_check = gpu.check_command;
        host.sandbox.private.extend(settings.test_data.clone());
        host.allowed.set(settings);
        Ok(host)
    }

    /// Takes the default settings.
    #[must_use]
    pub fn without_node(home: &Path) -> Self {
        let sandbox = Settings { private: vec![home.into()], ..Settings::default() };
        // A directory without a `node.toml`, until a workspace takes its place.
        let allowed = AllowList::without_node(home, &home.join(PROJECTS).join(".none"));
        Self { allowed, sandbox, home: home.into(), data: OnceLock::new() }
    }

    /// Confines even a package that does not declare it. Where that is impossible, none is installed.
    #[must_use]
    pub const fn confining_all(mut self) -> Self {
        self.allowed.settings.confines_all = true;
        self
    }

    /// Tests the GPU, if `manifest` needs one. Call it before installing the package, whose libraries
    /// for a GPU take gigabytes.
    ///
    /// # Errors
    /// If this machine has no fitting card.
    pub async fn test_gpu(&self, manifest: &Manifest) -> Result<(), MachineFault> {
        let Some(rules) = &manifest.hyperparameters.extensions.competition else { return Ok(()) };
        Sandbox::new(self.sandbox.clone()).test_gpu(&limits_of(rules)).await
    }

    /// Hides a directory from confined programs.
    pub fn hide(&mut self, dir: &Path) {
        self.allowed.hide(dir);
    }

    /// Returns the setting `test_data`.
    #[must_use]
    pub fn test_data(&self) -> Option<&Path> {
        self.allowed.settings.test_data.as_deref()
    }

    /// Returns the setting `package_env`.
    #[must_use]
    pub fn package_env(&self) -> &[String] {
        &self.allowed.settings.variables
    }

    /// Returns the setting `package_paths`.
    #[must_use]
    pub fn package_paths(&self) -> &[PathBuf] {
        &self.allowed.settings.paths
    }
}
