//! The programs of an installed package, and what each of them may use.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use ganglion_config::package::Project;
use ganglion_config::paths::absolute_text;
use ganglion_config::paths::command::make_absolute;
use ganglion_sandbox::{Sandbox, Settings};
use ganglion_types::Role;
use ganglion_worker::{Confinement, Enforcement, Program, TestData, search_path};
use tempfile::{Builder, TempDir};

use crate::allow_list::{AllowList, create_home, with_home};
use crate::host::Host;
use crate::install::{BUILD, FILES, STAND_IN, Site};
use crate::workspace::Lease;

/// Maximum length of `TMPDIR`. With a longer one, Python's `multiprocessing` exceeds the length
/// limit of Unix socket paths.
const TMPDIR_BYTES_MAX: usize = 70;
/// The directory with the home of a scorer that has private data, and may leave copies there.
const SCORER: &str = "scorer";

/// A package that is ready to run.
#[derive(Debug, Default)]
pub struct Installed {
    /// Its `ganglion.toml`.
    pub project: Project,
    /// The command of its validator, with absolute paths; empty if it has none.
    pub validator: Vec<String>,
    /// The same for its miner.
    pub miner: Vec<String>,
    /// The sandbox with its runner, if it has one.
    pub sandbox: Option<Sandbox>,
    /// The reason why the installation may fail on other machines.
    pub warning: Option<String>,
    /// The directory below which it is unpacked. Local runs keep their state there.
    pub dir: PathBuf,
    pub(crate) environment: Environment,
    pub(crate) allowed: AllowList,
    pub(crate) lease: Option<Lease>,
}

impl Installed {
    pub(crate) fn new(
        project: &Project,
        host: &Host,
        site: &Site,
        environment: Environment,
    ) -> Result<Self, String> {
        let files = site.dir.join(FILES);
        let validator = environment.resolve(&project.validator, &files)?;

        let mut sandbox: Settings = host.sandbox.clone();
        sandbox.runner = environment.resolve(&project.runner, &files)?;
        sandbox.scorer.clone_from(&validator);
        sandbox.confinement = environment.rules(&files, &environment.homes);
        if let Some(rules) = &mut sandbox.confinement {
            // A process left behind by an installer could swap a path inside a writable directory
            // for a symlink while it is being mounted. So the virtual environment is mounted as a
            // whole, and the build directory is never mounted.
            let build = site.environment.join(BUILD).canonicalize().ok();
            rules.read.retain(|path| {
                Some(path) != build.as_ref()
                    && !rules.write.iter().any(|above| path.starts_with(above) && path != above)
            });
            sandbox.runner_paths.extend(environment.venv.clone());
        }
        sandbox.runner_paths.extend(project.runner_paths.iter().map(|path| files.join(path)));

        Ok(Self {
            project: project.clone(),
            validator,
            miner: environment.resolve(&project.miner, &files)?,
            sandbox: (!sandbox.runner.is_empty()).then(|| Sandbox::new(sandbox)),
            dir: site.dir.clone(),
            environment,
            allowed: host.allowed.clone(),
            ..Self::default()
        })
    }

    /// Returns the level of confinement under which the package runs.
    #[must_use]
    pub fn enforcement(&self) -> Enforcement {
        self.allowed.enforcement(self.project.confined)
    }

    /// Returns whether the package's programs run confined.
    #[must_use]
    pub const fn is_confined(&self) -> bool {
        self.environment.confinement.is_some()
    }

    /// Names the variables with credentials that the package's programs do not get, if there are any.
    #[must_use]
    pub fn variables_advice(&self) -> Option<String> {
        if self.is_confined() { self.allowed.variables().advice() } else { None }
    }

    /// Returns the packed stand-in for a private test set, if the package has one.
    #[must_use]
    pub fn stand_in(&self) -> Option<TestData> {
        let part = if self.lease.is_some() { STAND_IN } else { FILES };
        let path = self.dir.join(part).join(self.project.public_data.as_ref()?);
        Some(TestData::without_key(path))
    }

    /// Returns the package's program for a role. It may write to `state`. A validator gets `data`.
    #[must_use]
    pub fn program(&self, role: Role, state: &Path, data: Option<&TestData>) -> Option<Program> {
        let (words, data) = match role {
            Role::Validator => (&self.validator, data),
            Role::Miner => (&self.miner, None),
        };
        let files = self.dir.join(FILES);
        (!words.is_empty())
            .then(|| self.start(words, &files, self.rules(&files, state, data), data))
    }

    /// Like [`Self::program`], for a command that starts in the user's directory `dir`, which it may
    /// read. It has the package's libraries.
    #[must_use]
    pub fn program_in(
        &self,
        dir: &Path,
        words: &[String],
        state: &Path,
        data: Option<&TestData>,
        is_confined: bool,
    ) -> Program {
        let mut allowed = self.allowed.clone();
        if self.project.public_data.is_some() {
            // A testnet's scorers may have left copies in their state.
            let entries = dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
            entries.filter(|it| it.join("testnet.json").exists()).for_each(|it| allowed.hide(&it));
        }

        let mut rules = if is_confined { self.rules(dir, state, data) } else { None };
        if let Some(rules) = &mut rules {
            rules.read.extend(allowed.without_secrets(vec![dir.into()]));
            // Python lists a directory to import from it, even if a part of it is hidden.
            rules.list.push(dir.into());
        }
        self.start(words, dir, rules, data)
    }

    /// Returns the command of a runner in the user's directory `dir`, with the package's libraries.
    #[must_use]
    pub fn runner_in(&self, dir: &Path, words: &[String]) -> Vec<String> {
        self.environment.resolve(words, dir).unwrap_or_else(|_| words.to_vec())
    }

    fn rules(&self, dir: &Path, state: &Path, data: Option<&TestData>) -> Option<Confinement> {
        let private = data.filter(|data| data.key.is_some());
        let homes = &self.environment.homes;
        let home = if private.is_some() { &homes.join(SCORER) } else { homes };

        let mut rules = self.environment.rules(dir, home)?;
        if let Some((_, short)) = private.zip(self.environment.scorer_tmp.as_ref()) {
            rules.env.insert("TMPDIR".into(), Some(short.path().to_string_lossy().into_owned()));
            rules.write.push(short.path().into());
        }
        rules.write.push(state.into());
        rules.read.extend(data.and_then(|data| self.allowed.readable_data(&data.path)));
        rules.read.extend(data.and_then(|data| data.links.clone()));
        Some(rules)
    }

    fn start(
        &self,
        words: &[String],
        dir: &Path,
        rules: Option<Confinement>,
        data: Option<&TestData>,
    ) -> Program {
        let mut program = Program::new(words.to_vec());
        program.data = data.cloned();
        match rules {
            // The rules already contain the variables and the directory.
            Some(rules) => program.command = [rules.launcher(), program.command].concat(),
            None => {
                program.env = self.environment.variables();
                program.dir = Some(dir.to_owned());
            }
        }
        program
    }
}

/// Returns one command that also sets a program's directory and variables, for `worker_command`.
#[must_use]
pub fn command_line(program: Program) -> Vec<String> {
    let Some(dir) = &program.dir else { return program.command };
    let shell = ["/bin/sh", "-c", r#"cd "$0" && exec env "$@""#, &dir.to_string_lossy()];
    let variables = program.env.iter().map(|(name, value)| format!("{name}={value}"));
    shell.map(String::from).into_iter().chain(variables).chain(program.command).collect()
}

pub(crate) fn path_entries() -> Vec<PathBuf> {
    let path = search_path().or_else(|| std::env::var_os("PATH")).unwrap_or_default();
    std::env::split_paths(&path).collect()
}

/// What all programs of a package have in common.
#[derive(Debug, Default)]
pub(crate) struct Environment {
    /// The directory that is prepended to `PATH`.
    pub(crate) bin: Option<PathBuf>,
    pub(crate) venv: Option<PathBuf>,
    /// Whether the node's `PYTHONPATH` is hidden.
    pub(crate) is_isolated: bool,
    pub(crate) confinement: Option<Confinement>,
    /// The directory with the private homes of confined programs.
    pub(crate) homes: PathBuf,
    /// Replaces a private scorer's long `TMPDIR`, because all confined programs share `/dev/shm`.
    pub(crate) scorer_tmp: Option<TempDir>,
}

impl Environment {
    pub(crate) fn create_scorer_home(&mut self) -> Result<(), String> {
        let home = create_home(&self.homes.join(SCORER))?;
        if home.join("tmp").to_string_lossy().len() > TMPDIR_BYTES_MAX {
            let short =
                Builder::new().permissions(Permissions::from_mode(0o700)).tempdir_in("/tmp");
            self.scorer_tmp = Some(short.map_err(|error| format!("cannot use /tmp: {error}"))?);
        }
        Ok(())
    }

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

    fn rules(&self, dir: &Path, home: &Path) -> Option<Confinement> {
        let mut rules = with_home(self.confinement.clone()?, home);
        rules.env.extend(self.variables().into_iter().map(|(name, value)| (name, Some(value))));
        let temporary = rules.env.get_mut("TMPDIR").and_then(Option::as_mut);
        if let Some(path) = temporary.filter(|path| path.len() > TMPDIR_BYTES_MAX) {
            *path = "/dev/shm".into();
        }
        Some(Confinement { dir: dir.into(), ..rules })
    }

    /// Makes the paths in `command` absolute, and prefers a program of the virtual environment.
    fn resolve(&self, command: &[String], files: &Path) -> Result<Vec<String>, String> {
        let mut words = make_absolute(command, files).map_err(|error| error.to_string())?;
        let own = self.bin.as_ref().zip(words.first()).map(|(bin, name)| bin.join(name));
        if let Some(own) = own.filter(|own| own.is_file()) {
            words[0] = absolute_text(&own).map_err(|error| error.to_string())?;
        }
        Ok(words)
    }
}
