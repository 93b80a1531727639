//! The settings that run and confine the programs of the subnet's package.

use std::path::PathBuf;

use ganglion_types::Role;

use super::declarations::{
    CONFINE_PACKAGES, PACKAGE_ENV, PACKAGE_PATHS, PACKAGE_WORKER, TEST_DATA, TRIAL_ROUNDS, WORKER,
    WORKER_COMMAND, WORKER_URL,
};
use super::resolve::{CONFLICT_HINT, Resolver, Violation, precedence};
use super::{Config, Worker};

/// How the operator wants packages run.
#[derive(Clone, Debug, Default)]
pub struct PackageSettings {
    /// The setting `confine_packages`.
    pub confines_all: bool,
    /// The setting `package_paths`.
    pub paths: Vec<PathBuf>,
    /// The setting `package_env`.
    pub variables: Vec<String>,
    /// Whether the setting `trial_rounds` is off.
    pub skips_trials: bool,
    /// The setting `test_data`.
    pub test_data: Option<PathBuf>,
}

impl Config {
    /// Returns the settings for confining packages.
    #[must_use]
    pub const fn package_settings(&self) -> &PackageSettings {
        &self.packages
    }
}

/// Returns whether `text` can name an environment variable in a shell and in a unit file.
#[must_use]
pub fn is_variable_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

fn variable_name(text: &str) -> Result<String, String> {
    if is_variable_name(text) {
        return Ok(text.to_owned());
    }
    Err("must be the name of a variable, without its value".into())
}

impl Resolver<'_> {
    pub(super) fn packages(&mut self) -> PackageSettings {
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        PackageSettings {
            confines_all: self.single(&CONFINE_PACKAGES, boolean).unwrap_or_default(),
            paths: self.paths(&PACKAGE_PATHS, 32),
            variables: self.list(&PACKAGE_ENV, 0, 256, variable_name),
            skips_trials: self.single(&TRIAL_ROUNDS, boolean) == Some(false),
            test_data: self.file(&TEST_DATA),
        }
    }

    /// Resolves `package_worker`. If another worker is also set, the source with higher precedence
    /// wins; a tie is an error.
    pub(super) fn package_worker(
        &mut self,
        worker: &mut Option<Worker>,
        url: &mut Option<String>,
    ) -> Option<Role> {
        let role = self.single(&PACKAGE_WORKER, |text| match text {
            "validator" => Ok(Role::Validator),
            "miner" => Ok(Role::Miner),
            _ => Err("must be validator or miner".into()),
        })?;
        let other = match (&worker, &url) {
            (Some(Worker::Builtin(_)), _) => self.source(&WORKER),
            (Some(Worker::Command(_)), _) => self.source(&WORKER_COMMAND),
            (_, Some(_)) => self.source(&WORKER_URL),
            _ => return Some(role),
        };
        let source = self.source(&PACKAGE_WORKER);
        if precedence(&source) < precedence(&other) {
            *worker = Some(Worker::Auto);
            *url = None;
            return Some(role);
        }
        if precedence(&source) == precedence(&other) {
            let rule = "cannot be combined with worker, worker_command or worker_url";
            let conflict = Violation::with_hint(rule, CONFLICT_HINT);
            self.problem(&PACKAGE_WORKER, &source, role.name(), conflict);
        }
        None
    }
}
