//! Finds the files that a runner's command needs: its own, and those of its interpreter.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::Read as _;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use ganglion_worker::{Confinement, bundled_sdk};

use crate::error::quote;

const PROBE: &str = include_str!("probe.py");
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);
const SYSTEM_PATH: [&str; 3] = ["/usr/local/bin", "/usr/bin", "/bin"];
/// The parts of a Python prefix that are mounted. The rest stays hidden, because a virtual
/// environment may also be a project's directory.
const PREFIX_PARTS: [&str; 4] = ["bin", "lib", "lib64", "pyvenv.cfg"];

/// A runner's command in a form that works in the sandbox.
#[derive(Debug, Default)]
pub(super) struct Runner {
    /// The command with absolute paths, and with the real interpreter in place of a shim such as
    /// pyenv's.
    pub(super) command: Vec<OsString>,
    pub(super) environment: BTreeMap<String, OsString>,
    pub(super) program: PathBuf,
    /// The files that appear in the command's arguments.
    pub(super) files: Vec<PathBuf>,
    /// The library paths that the interpreter needs.
    pub(super) libraries: Vec<PathBuf>,
}

impl Runner {
    pub(super) async fn find(
        words: &[String],
        confinement: Option<&Confinement>,
    ) -> Result<Self, String> {
        let mut runner = Self::default();
        let mut words = runner.without_env(words).to_vec();
        runner.program = runner.locate(words.first())?;
        if let Some(interpreter) = interpreter_of(&runner.program) {
            words[0] = runner.program.to_string_lossy().into_owned();
            words.splice(..0, runner.without_env(&interpreter).iter().cloned());
            runner.program = runner.locate(words.first())?;
        }
        let name = runner.program.file_name().unwrap_or_default().as_bytes();
        if name.starts_with(b"python") || name.starts_with(b"pypy") {
            runner.add_python(confinement).await?;
        }
        runner.command.push(runner.program.clone().into());
        for word in &words[1..] {
            let Some((before, file)) = named_file(word) else {
                runner.command.push(word.into());
                continue;
            };
            runner.command.push([before.as_ref(), file.as_os_str()].into_iter().collect());
            runner.files.push(file);
        }
        let dirs = runner.program.parent().into_iter().chain(SYSTEM_PATH.map(Path::new));
        let path = std::env::join_paths(dirs).unwrap_or_else(|_| SYSTEM_PATH.join(":").into());
        runner.environment.entry("PATH".into()).or_insert(path);
        Ok(runner)
    }

    /// Moves the variables of a leading `env NAME=VALUE` into the environment, and returns the
    /// remaining words.
    fn without_env<'a>(&mut self, words: &'a [String]) -> &'a [String] {
        let mut rest = match words {
            [env, split, rest @ ..] if env.ends_with("/env") && split == "-S" => rest,
            [env, rest @ ..] if env == "env" || env.ends_with("/env") => rest,
            _ => return words,
        };
        while let Some((name, value)) = rest.first().and_then(|word| word.split_once('=')) {
            let file = named_file(value).filter(|(before, _)| before.is_empty());
            let file = file.map(|(_, file)| file);
            let value = file.clone().map_or_else(|| value.into(), OsString::from);
            self.environment.insert(name.to_owned(), value);
            self.files.extend(file);
            rest = &rest[1..];
        }
        rest
    }

    fn locate(&self, program: Option<&String>) -> Result<PathBuf, String> {
        let program = program.ok_or("its command names no program")?;
        find_program(program, self.environment.get("PATH").cloned())
            .ok_or_else(|| format!("the program {program} is missing or not executable"))
    }

    /// Builds the command that runs the interpreter. With a package it runs confined, because the
    /// package chooses the interpreter and its libraries.
    fn interpreter(&self, confinement: Option<&Confinement>) -> tokio::process::Command {
        let Some(mut confinement) = confinement.cloned() else {
            let mut command = tokio::process::Command::new(&self.program);
            command.envs(&self.environment);
            return command;
        };
        // Restore the original `PYTHONPATH`, so that the probe script finds the real SDK instead of
        // its loader module.
        confinement.env.insert("PYTHONPATH".into(), std::env::var("PYTHONPATH").ok());
        for (name, value) in &self.environment {
            confinement.env.insert(name.clone(), Some(value.to_string_lossy().into_owned()));
        }
        let launcher = confinement.launcher();
        let mut command = ganglion_worker::child_command(&launcher[0]);
        command.args(&launcher[1..]).arg(&self.program);
        command
    }

    /// Queries the Python interpreter for its paths, outside the sandbox. No runner or submission
    /// code is run.
    async fn add_python(&mut self, confinement: Option<&Confinement>) -> Result<(), String> {
        let mut command = self.interpreter(confinement);
        command.args(["-c", PROBE]).stdin(Stdio::null()).kill_on_drop(true);
        let failed = |why: String| format!("{} does not start: {why}", self.program.display());
        let output = tokio::time::timeout(PROBE_TIMEOUT, command.output()).await;
        let output = output.map_err(|_| failed(format!("no answer within {PROBE_TIMEOUT:?}")))?;
        let output = output.map_err(|error| failed(error.to_string()))?;
        if !output.status.success() {
            return Err(failed(quote(output.stderr)));
        }
        let found = |kind: &'static str| {
            let values = output.stdout.split(|byte| *byte == 0);
            let values = values.filter_map(move |value| value.strip_prefix(kind.as_bytes()));
            values.map(|path| Path::new(OsStr::from_bytes(path)))
        };
        if let Some(executable) = found("executable=").next() {
            self.program = executable.to_owned();
        }
        let parts = found("prefix=").flat_map(|prefix| PREFIX_PARTS.map(|part| prefix.join(part)));
        self.libraries.extend(parts);
        // Mount only directories of installed packages. Other `sys.path` entries may be projects
        // that contain the scorer.
        let packages = found("path=").filter(|dir| holds_installed_packages(dir));
        let sdk = found("sdk=").next().map(Path::to_owned).or_else(bundled_sdk);
        self.libraries.extend(packages.map(Path::to_owned).chain(sdk.clone()));
        let search = found("path=").chain(sdk.as_deref().and_then(Path::parent));
        let search = std::env::join_paths(search).map_err(|error| error.to_string())?;
        self.environment.insert("PYTHONPATH".into(), search);
        Ok(())
    }
}

fn holds_installed_packages(dir: &Path) -> bool {
    let mut entries = dir.read_dir().into_iter().flatten().flatten();
    entries.any(|entry| entry.file_name().as_bytes().ends_with(b".dist-info"))
}

/// Finds an existing file in an argument of the form `PATH` or `PREFIX=PATH`. Returns the prefix
/// and the absolute path.
pub(super) fn named_file(word: &str) -> Option<(&str, PathBuf)> {
    let starts = [Some(0), word.find('=').map(|at| at + 1)].into_iter().flatten();
    let (before, path) =
        starts.map(|at| word.split_at(at)).find(|(_, path)| Path::new(path).is_file())?;
    Some((before, absolute(Path::new(path))?))
}

/// Makes a path absolute and resolves `..`, because the directory before it may not exist in the
/// sandbox. Later symlinks are kept, because a virtual environment's interpreter is a symlink.
fn absolute(path: &Path) -> Option<PathBuf> {
    let path = std::path::absolute(path).ok()?;
    let Some(above) = path.ancestors().find(|above| above.ends_with("..")) else {
        return Some(path);
    };
    Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?))
}

/// Reads up to 256 bytes from the start of a file.
pub(super) fn head(path: &Path) -> Vec<u8> {
    let mut head = vec![0; 256];
    let read = File::open(path).and_then(|mut file| file.read(&mut head));
    head.truncate(read.unwrap_or(0));
    head
}

/// Returns the words of a script's `#!` line. A script with a name like `python3` is a shim, and is
/// treated as the interpreter itself.
fn interpreter_of(program: &Path) -> Option<Vec<String>> {
    let name = program.file_name()?.to_string_lossy();
    let version = name.strip_prefix("python");
    if version.is_some_and(|version| version.chars().all(|c| c.is_ascii_digit() || c == '.')) {
        return None;
    }
    let head = head(program);
    let line = String::from_utf8_lossy(head.strip_prefix(b"#!")?);
    Some(line.lines().next()?.split_whitespace().map(str::to_owned).collect())
}

/// Finds an executable in `path`, or by default in the search path that workers use.
pub(super) fn find_program(name: &str, path: Option<OsString>) -> Option<PathBuf> {
    let is_executable = |path: &PathBuf| {
        path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    let found = if name.contains('/') {
        Some(PathBuf::from(name)).filter(is_executable)
    } else {
        let path =
            path.or_else(ganglion_worker::search_path).or_else(|| std::env::var_os("PATH"))?;
        std::env::split_paths(&path).map(|dir| dir.join(name)).find(is_executable)
    };
    absolute(&found?)
}
