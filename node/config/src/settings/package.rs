//! The settings that run and confine the programs of the subnet's package.

use std::path::PathBuf;

use ganglion_types::Role;

use super::resolve::{CONFLICT_HINT, Resolver, Violation, precedence};
use super::serving::WORKER_URL;
use super::table::{Setting, ValueKind, WORKER, WORKER_COMMAND, setting};
use super::{Config, Worker};

pub(super) const PACKAGE_WORKER: Setting = setting!(
    "package_worker",
    "GANGLION_PACKAGE_WORKER",
    false,
    "word",
    "validator or miner",
    "",
    "Runs this program of the subnet's package as the worker, once `ganglion package allow` permits \
     it, and follows upgrades. A registered node runs the program of its role in the ledger."
);

pub(super) const CONFINE_PACKAGES: Setting = setting!(
    "confine_packages",
    "GANGLION_CONFINE_PACKAGES",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether every package is confined, and none runs where that is impossible. Otherwise only a \
     package that declares itself `confined` is. Confined code cannot open the node's key files."
);

pub(super) const PACKAGE_PATHS: Setting = setting!(
    "package_paths",
    "GANGLION_PACKAGE_PATHS",
    true,
    "paths",
    "at most 32",
    "[]",
    "Further files and directories that a confined package may read and change, such as a cache of \
     models. A path with this node's keys, data or programs is refused."
);

pub(super) const PACKAGE_ENV: Setting = setting!(
    "package_env",
    "GANGLION_PACKAGE_ENV",
    true,
    "names",
    "at most 256",
    "[]",
    "Variables of the node's environment that a confined package gets, such as HF_TOKEN. Otherwise it \
     gets only those that select languages, devices, threads, certificates and proxies."
);

pub(super) const TRIAL_ROUNDS: Setting = setting!(
    "trial_rounds",
    "GANGLION_TRIAL_ROUNDS",
    false,
    "word",
    "true or false",
    "\"true\"",
    "Whether a validator runs a test round of an approved upgrade before it takes effect, if the \
     node may run its code. The new validator and miner then run beside the worker, and need \
     memory of their own. With false, it does not compare its tasks with the author's either."
);

pub(super) const TEST_DATA: Setting = setting!(
    "test_data",
    "GANGLION_TEST_DATA",
    false,
    "path",
    "a directory or a file",
    "",
    "A validator's private test set, which only the scorer in force may read, as `ctx.data`. Every \
     package is then confined, where that is possible. Restart the node after changing the files."
)
.of_kind(ValueKind::Path);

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
