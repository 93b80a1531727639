//! Installs a package outside a node, for the commands that try its programs.

use std::path::{Path, PathBuf};

use ganglion_config::package::Project;
use ganglion_config::settings::Config;
use ganglion_sandbox::{Sandbox, Settings};
use ganglion_types::{Digest, Role};
use ganglion_worker::internal::{Confinement, Enforcement};

use super::allow_list::AllowList;
use super::{ARCHIVES, Packed, install};
use crate::submissions::Entry;

/// The programs of a package in a clean installation. A command is empty if the package lacks that
/// program.
#[derive(Debug)]
pub struct Rehearsal {
    /// The command that starts the package's validator.
    pub validator: Vec<String>,
    /// The command that starts the package's miner.
    pub miner: Vec<String>,
    /// The sandbox configured with the package's runner, if the package has one.
    pub sandbox: Option<Sandbox>,
    /// The level of confinement under which the programs run.
    pub enforcement: Enforcement,
    /// The reason why the installation may fail on other machines.
    pub warning: Option<String>,
    variables: Vec<(String, String)>,
    confinement: Option<Confinement>,
    allowed: AllowList,
}

impl Rehearsal {
    /// Returns a command that runs `words` in `dir`, with the package's libraries.
    #[must_use]
    pub fn command_in(&self, dir: &Path, words: &[String]) -> Vec<String> {
        enter(dir, &self.variables, words)
    }

    /// Like [`Self::command_in`], but confined as the package is. It may also read `dir`.
    #[must_use]
    pub fn confined_command_in(&self, dir: &Path, words: &[String]) -> Vec<String> {
        let Some(mut rules) = self.confinement.clone() else { return self.command_in(dir, words) };
        rules.read.extend(self.allowed.without_secrets(vec![dir.into()]));
        [rules.launcher(), self.command_in(dir, words)].concat()
    }
}

/// Installs `packed` in `scratch`, and keeps a complete environment that it finds there. `home` is
/// the Ganglion home directory, whose keys are hidden from a confined package.
///
/// # Errors
/// Returns the reason why a node could not use the package.
pub async fn rehearse(packed: &Packed, home: &Path, scratch: &Path) -> Result<Rehearsal, String> {
    let dir = scratch.join("package");
    let allowed = AllowList::without_node(home, scratch);
    let project = install::unpack(&packed.bytes[..], packed.index.size(), &dir)?;
    let mut settings = Settings::default();
    settings.private = vec![home.into()];
    let installed = install::prepare(&project, &dir, (&allowed, &settings), true).await?;
    Ok(programs(installed, allowed.enforcement(project.confined), allowed))
}

/// A copy of a package that a node of this machine has fetched.
#[derive(Debug)]
pub struct StoredPackage {
    /// The package's parsed `ganglion.toml`.
    pub project: Project,
    /// The level of confinement under which the package would run.
    pub enforcement: Enforcement,
    allowed: AllowList,
    dir: PathBuf,
}

impl StoredPackage {
    /// Verifies the node's archive and unpacks it below `scratch`, without running any of its code.
    ///
    /// # Errors
    /// Fails if the node lacks the package or could not use it.
    pub fn unpack(config: &Config, digest: &Digest, scratch: &Path) -> Result<Self, String> {
        let entry = Entry::load(&config.data_dir.join(ARCHIVES).join(digest.to_hex()));
        let entry = entry.filter(|entry| entry.index.digest() == *digest).inspect(Entry::verify);
        let entry = entry.filter(Entry::is_complete).ok_or("the node does not have it")?;
        let dir = scratch.join("package");
        let allowed = AllowList::of(config);
        let project = install::unpack(entry.reader(), entry.index.size(), &dir)?;
        allowed.confines(project.confined)?;
        let enforcement = allowed.enforcement(project.confined);
        Ok(Self { project, enforcement, allowed: allowed.moved_to(scratch), dir })
    }

    /// Confines the package even if it does not declare that. Installing it then fails on a machine
    /// that cannot confine.
    #[must_use]
    pub fn confined(self) -> Self {
        let allowed = self.allowed.confining_all();
        Self { enforcement: allowed.enforcement(true), allowed, ..self }
    }

    /// Installs the package under the node's confinement rules. The caller must have the user's
    /// consent.
    ///
    /// # Errors
    /// Returns the reason why the installation failed.
    pub async fn install(self, sandbox: &Settings) -> Result<Rehearsal, String> {
        let installed = install::prepare(&self.project, &self.dir, (&self.allowed, sandbox), false);
        Ok(programs(installed.await?, self.enforcement, self.allowed))
    }
}

/// Wraps a command so that it starts in `dir`, with these environment variables.
fn enter(dir: &Path, variables: &[(String, String)], command: &[String]) -> Vec<String> {
    let shell = ["/bin/sh", "-c", r#"cd "$0" && exec env "$@""#, &dir.to_string_lossy()];
    let variables = variables.iter().map(|(name, value)| format!("{name}={value}"));
    shell.map(String::from).into_iter().chain(variables).chain(command.to_vec()).collect()
}

fn programs(
    installed: install::Installed,
    enforcement: Enforcement,
    allowed: AllowList,
) -> Rehearsal {
    Rehearsal {
        validator: command(&installed, Role::Validator),
        miner: command(&installed, Role::Miner),
        enforcement,
        sandbox: installed.sandbox,
        warning: installed.warning,
        variables: installed.variables,
        confinement: installed.confinement,
        allowed,
    }
}

fn command(installed: &install::Installed, role: Role) -> Vec<String> {
    let Some(program) = installed.worker(role) else { return Vec::new() };
    let Some(dir) = &program.dir else { return program.command.clone() };
    enter(dir, &program.env, &program.command)
}
