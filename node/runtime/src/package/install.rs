//! Unpacks a package, and makes its programs ready to run.
//!
//! Unpacking runs no code. Everything else here does, and is called only with the operator's consent.

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use ganglion_api::internal::PackageReadme;
use ganglion_base::text;
use ganglion_config::package::{FILE_NAME, PackageError, Project};
use ganglion_config::paths::absolute_text;
use ganglion_config::paths::command::make_absolute;
use ganglion_sandbox::{Sandbox, Settings, archive};
use ganglion_types::Role;
use ganglion_worker::internal::Confinement;
use ganglion_worker::{Program, search_path};

use super::allow_list::AllowList;
use super::installer::Installer;
use super::interpreter::Interpreter;
use crate::submissions::require_space;

/// Maximum length of `TMPDIR`. With a longer one, Python's `multiprocessing` exceeds the length
/// limit of Unix socket paths.
const TMPDIR_BYTES_MAX: usize = 70;
pub(super) const FILES: &str = "files";
pub(super) const BUILD: &str = "build";
pub(super) const VENV: &str = "venv";

/// The programs of a package that is ready to run.
#[derive(Debug)]
pub(super) struct Installed {
    validator: Option<Arc<Program>>,
    miner: Option<Arc<Program>>,
    /// The sandbox configured with the package's runner, if the package has one.
    pub(super) sandbox: Option<Sandbox>,
    /// The reason why the installation may fail on other machines.
    pub(super) warning: Option<String>,
    /// The environment variables and the confinement of the programs.
    pub(super) variables: Vec<(String, String)>,
    pub(super) confinement: Option<Confinement>,
}

impl Installed {
    /// Resolves the project's commands. `dir` contains the unpacked files and the virtual
    /// environment, and `sandbox` comes from the node's settings.
    pub(super) fn new(
        project: &Project,
        dir: &Path,
        sandbox: &Settings,
        environment: &Environment,
    ) -> Result<Self, String> {
        let files = dir.join(FILES);
        let variables = environment.variables();

        let confinement = environment.confinement.clone().map(|mut rules| {
            rules.env.extend(variables.iter().cloned().map(|(name, value)| (name, Some(value))));
            let temporary = rules.env.get_mut("TMPDIR").and_then(Option::as_mut);
            if let Some(path) = temporary.filter(|path| path.len() > TMPDIR_BYTES_MAX) {
                *path = "/dev/shm".into();
            }
            Confinement { dir: files.clone(), ..rules }
        });

        let mut sandbox = sandbox.clone();
        sandbox.runner = resolve(&project.runner, &files, environment)?;
        sandbox.scorer = resolve(&project.validator, &files, environment)?;
        sandbox.confinement.clone_from(&confinement);
        if let Some(rules) = &mut sandbox.confinement {
            // A process left behind by an installer could swap a path inside a writable directory
            // for a symlink while it is being mounted. So the virtual environment is mounted as a
            // whole, and the build directory is never mounted.
            let build = dir.join(BUILD).canonicalize().ok();
            rules.read.retain(|path| {
                Some(path) != build.as_ref()
                    && !rules.write.iter().any(|above| path.starts_with(above) && path != above)
            });
            sandbox.runner_paths.extend(environment.venv.clone());
        }
        sandbox.runner_paths.extend(project.runner_paths.iter().map(|path| files.join(path)));

        let validator = resolve(project.worker(Role::Validator), &files, environment)?;
        let miner = resolve(project.worker(Role::Miner), &files, environment)?;
        Ok(Self {
            validator: program(validator, &files, &variables, confinement.as_ref()),
            miner: program(miner, &files, &variables, confinement.as_ref()),
            sandbox: (!sandbox.runner.is_empty()).then(|| Sandbox::new(sandbox)),
            warning: None,
            variables,
            confinement,
        })
    }

    pub(super) fn worker(&self, role: Role) -> Option<Arc<Program>> {
        match role {
            Role::Validator => self.validator.clone(),
            Role::Miner => self.miner.clone(),
        }
    }
}

/// Makes the paths in `command` absolute, and prefers a program of the virtual environment.
fn resolve(
    command: &[String],
    files: &Path,
    environment: &Environment,
) -> Result<Vec<String>, String> {
    let mut words = make_absolute(command, files).map_err(|error| error.to_string())?;
    let own = environment.bin.as_ref().zip(words.first()).map(|(bin, name)| bin.join(name));
    if let Some(own) = own.filter(|own| own.is_file()) {
        words[0] = absolute_text(&own).map_err(|error| error.to_string())?;
    }
    Ok(words)
}

/// Returns the program that runs `command`, or `None` if the command is empty.
fn program(
    command: Vec<String>,
    files: &Path,
    variables: &[(String, String)],
    confinement: Option<&Confinement>,
) -> Option<Arc<Program>> {
    if command.is_empty() {
        return None;
    }

    let mut program = Program::new(command);
    match confinement {
        // The rules already contain the variables and the directory.
        Some(rules) => program.command = [rules.launcher(), program.command].concat(),
        None => {
            program.env = variables.to_vec();
            program.dir = Some(files.to_owned());
        }
    }
    Some(Arc::new(program))
}

pub(super) fn path_entries() -> Vec<PathBuf> {
    let path = search_path().or_else(|| std::env::var_os("PATH")).unwrap_or_default();
    std::env::split_paths(&path).collect()
}

/// The environment in which a package's programs start.
#[derive(Debug, Default)]
pub(super) struct Environment {
    /// The directory that is prepended to `PATH`.
    bin: Option<PathBuf>,
    venv: Option<PathBuf>,
    /// Whether the node's `PYTHONPATH` is hidden.
    is_isolated: bool,
    confinement: Option<Confinement>,
}

impl Environment {
    fn variables(&self) -> Vec<(String, String)> {
        let path = self
            .bin
            .clone()
            .and_then(|bin| std::env::join_paths([bin].into_iter().chain(path_entries())).ok());
        let all = [
            ("PYTHONPATH", self.is_isolated.then(Default::default)),
            ("PATH", path),
            ("VIRTUAL_ENV", self.venv.clone().map(Into::into)),
        ]
        .into_iter();
        all.filter_map(|(name, value)| Some((name.into(), value?.to_string_lossy().into_owned())))
            .collect()
    }
}

/// Extracts a complete archive below `dir`, replacing any files from an earlier run. Blocks on disk
/// I/O.
pub(super) fn unpack(archive: impl io::Read, size: u64, dir: &Path) -> Result<Project, String> {
    let files = dir.join(FILES);
    let prepared = remove_dir(&files)
        .and_then(|()| fs::create_dir_all(dir))
        .and_then(|()| require_space(dir, size));
    prepared.map_err(|error| format!("cannot unpack it into {}: {error}", dir.display()))?;
    archive::unpack(archive, &files, size).map_err(|error| error.about("its archive"))?;
    Project::read(&files).map_err(|error| match error {
        PackageError::NoProject(_) => format!("it has no {FILE_NAME}"),
        error => text::lines(&format!("its {FILE_NAME} is invalid:\n{error}")).into_owned(),
    })
}

/// Reads the README of the package that was just unpacked below `dir`. Later, the package's own code
/// could have replaced the file with a link.
pub(super) fn readme(dir: &Path) -> PackageReadme {
    const BYTES_MAX: u64 = 64 << 10;
    let names = ["README.md", "readme.md", "Readme.md", "README.rst", "README.txt", "README"];
    let found = names.into_iter().find_map(|name| {
        let file = fs::File::open(dir.join(FILES).join(name)).ok()?;
        let truncated = file.metadata().ok()?.len() > BYTES_MAX;
        let mut bytes = Vec::new();
        file.take(BYTES_MAX).read_to_end(&mut bytes).ok()?;
        let raw = String::from_utf8_lossy(&bytes).replace("\r\n", "\n").replace('\t', "    ");
        let text = text::lines(raw.trim_start_matches('\u{feff}')).into_owned();
        Some(PackageReadme { text: Some(text), truncated })
    });
    found.unwrap_or_default()
}

pub(super) fn remove_dir(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Installs and configures the package that was unpacked below `dir`. If `is_isolated` is set,
/// creates a virtual environment even if the package needs none, and tries both installers.
/// Dropping the future kills the installer.
pub(super) async fn prepare(
    project: &Project,
    dir: &Path,
    (allowed, sandbox): (&AllowList, &Settings),
    is_isolated: bool,
) -> Result<Installed, String> {
    allowed.check()?;
    let is_confined = allowed.confines(project.confined)?;
    let needs_venv = project.requirements.is_some() || project.python.is_some();
    let mut environment = Environment { is_isolated, ..Environment::default() };
    if !(needs_venv || is_confined || is_isolated) {
        return Installed::new(project, dir, sandbox, &environment);
    }

    let python = Interpreter::find(project.python).await;
    let python = if needs_venv { Some(python?) } else { python.ok() };
    environment.bin =
        python.as_ref().and_then(|python| Some(python.executable.parent()?.to_owned()));

    if is_confined {
        let mut rules = allowed
            .confinement(&[FILES, VENV, BUILD].map(|name| dir.join(name)), python.as_ref())?;
        let shown = sandbox.runner_paths.iter().filter_map(|path| path.canonicalize().ok());
        rules.read.extend(allowed.without_secrets(shown.collect()));
        environment.confinement = Some(rules);
    }

    let mut warning = None;
    if (needs_venv || is_isolated)
        && let Some(python) = python
    {
        warning = Installer::new(dir, &python, allowed, environment.confinement.clone())
            .install(project, is_isolated)
            .await?;
        environment.bin = Some(dir.join(VENV).join("bin"));
        environment.venv = Some(dir.join(VENV));
    }
    Ok(Installed { warning, ..Installed::new(project, dir, sandbox, &environment)? })
}
