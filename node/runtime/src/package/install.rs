//! Unpacks a package, and installs its requirements into a virtual environment of its own.
//!
//! Unpacking runs no code. Everything else here does, and is called only with the operator's consent.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use ganglion_base::text;
use ganglion_config::package::{FILE_NAME, PackageError, Project};
use ganglion_config::paths::absolute_text;
use ganglion_config::paths::command::make_absolute;
use ganglion_sandbox::{Sandbox, Settings, archive};
use ganglion_types::Role;
use ganglion_worker::{Group, Program, child_command, printable, search_path};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;

use crate::submissions::{Entry, blocking, require_space};

const FILES: &str = "files";
const VENV: &str = "venv";
/// Marker file that is created in the virtual environment once the requirements are installed.
const COMPLETE: &str = "ganglion-complete";
/// Timeout for each installer command. Large frameworks take minutes to download.
const COMMAND_TIME: Duration = Duration::from_secs(60 * 60);
/// Bytes kept from the end of a command's output. An error quotes its last `QUOTED_LINES` lines,
/// each cut to `LINE_CHARS`.
const OUTPUT_BYTES: usize = 16 * 1024;
const QUOTED_LINES: usize = 8;
const LINE_CHARS: usize = 240;
/// Python script that makes the SDK installed with the node importable in a virtual environment,
/// unless the environment has its own copy.
const LINK_SDK: &str = include_str!("link_sdk.py");

/// The programs of a package that is ready to run.
#[derive(Debug)]
pub(super) struct Installed {
    validator: Option<Arc<Program>>,
    miner: Option<Arc<Program>>,
    /// The sandbox configured with the package's runner, if the package has one.
    pub(super) sandbox: Option<Sandbox>,
}

impl Installed {
    /// Resolves the project's commands. `dir` contains the unpacked files and the virtual
    /// environment, and `sandbox` comes from the node's settings.
    pub(super) fn new(project: &Project, dir: &Path, sandbox: &Settings) -> Result<Self, String> {
        let (files, venv) = (dir.join(FILES), dir.join(VENV));
        let venv = project.requirements.as_ref().map(|_| venv.as_path());
        let resolve = |command: &[String]| {
            let mut words = make_absolute(command, &files).map_err(|error| error.to_string())?;
            let own = venv.zip(words.first()).map(|(venv, name)| venv.join("bin").join(name));
            if let Some(own) = own.filter(|own| own.is_file()) {
                words[0] = absolute_text(&own).map_err(|error| error.to_string())?;
            }
            Ok::<_, String>(words)
        };
        let program = |role| {
            let mut program = Program::new(resolve(project.worker(role))?);
            program.env = venv.map(activation).unwrap_or_default();
            program.dir = Some(files.clone());
            Ok::<_, String>((!program.command.is_empty()).then(|| Arc::new(program)))
        };
        let mut sandbox = sandbox.clone();
        (sandbox.runner, sandbox.scorer) =
            (resolve(&project.runner)?, resolve(&project.validator)?);
        sandbox.runner_paths.extend(project.runner_paths.iter().map(|path| files.join(path)));
        Ok(Self {
            validator: program(Role::Validator)?,
            miner: program(Role::Miner)?,
            sandbox: (!sandbox.runner.is_empty()).then(|| Sandbox::new(sandbox)),
        })
    }

    pub(super) fn worker(&self, role: Role) -> Option<Arc<Program>> {
        match role {
            Role::Validator => self.validator.clone(),
            Role::Miner => self.miner.clone(),
        }
    }
}

fn path_entries() -> Vec<PathBuf> {
    let path = search_path().or_else(|| std::env::var_os("PATH")).unwrap_or_default();
    std::env::split_paths(&path).collect()
}

/// Returns the environment variables that activate the virtual environment `venv`.
fn activation(venv: &Path) -> Vec<(String, String)> {
    let path = std::env::join_paths([venv.join("bin")].into_iter().chain(path_entries()));
    let variables =
        path.map(|path| ("PATH", path)).into_iter().chain([("VIRTUAL_ENV", venv.into())]);
    variables.map(|(name, value)| (name.into(), value.to_string_lossy().into_owned())).collect()
}

/// Extracts a complete archive below `dir`, replacing any files from an earlier run. Blocks on disk
/// I/O.
pub(super) fn unpack(entry: &Entry, dir: &Path) -> Result<Project, String> {
    let (files, size) = (dir.join(FILES), entry.index.size());
    let prepared = remove_dir(&files)
        .and_then(|()| fs::create_dir_all(dir))
        .and_then(|()| require_space(dir, size));
    prepared.map_err(|error| format!("cannot unpack it into {}: {error}", dir.display()))?;
    archive::unpack(entry.reader(), &files, size).map_err(|error| error.about("its archive"))?;
    Project::read(&files).map_err(|error| match error {
        PackageError::NoProject(_) => format!("it has no {FILE_NAME}"),
        error => text::lines(&format!("its {FILE_NAME} is invalid:\n{error}")).into_owned(),
    })
}

pub(super) fn remove_dir(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Installs the requirements of the package that was unpacked below `dir`, unless an earlier run did.
/// Dropping the future kills the installer.
pub(super) async fn install_requirements(project: &Project, dir: &Path) -> Result<(), String> {
    let Some(requirements) = &project.requirements else { return Ok(()) };
    let (files, venv) = (dir.join(FILES), dir.join(VENV));
    let python = venv.join("bin/python3");
    let command = |program: &OsStr, arguments: &[&OsStr]| {
        let mut command = child_command(program);
        command.args(arguments).env("NO_COLOR", "1").env("PIP_DISABLE_PIP_VERSION_CHECK", "1");
        command
    };
    let base = |arguments: &[&OsStr]| command(word("python3"), arguments);
    let link_sdk = || {
        let link = base(&[word("-c"), word(LINK_SDK), python.as_ref()]);
        run("cannot add the SDK to its environment", link)
    };
    // An update of the machine's Python can break an environment, which is then made again.
    if venv.join(COMPLETE).exists() && link_sdk().await.is_ok() {
        return Ok(());
    }
    let old = venv.clone();
    let unwritable = |error| format!("cannot write to {}: {error}", venv.display());
    blocking(move || remove_dir(&old)).await.map_err(unwritable)?;
    let uv = path_entries().into_iter().map(|dir| dir.join("uv")).find(|uv| uv.is_file());
    let listed = files.join(requirements);
    let mut create = base(&[word("-I"), word("-m"), word("venv"), venv.as_ref()]);
    let mut install = match &uv {
        Some(uv) => {
            create.arg("--without-pip");
            command(uv.as_ref(), &[word("pip"), word("install"), word("--python"), python.as_ref()])
        }
        None => command(python.as_ref(), &["-m", "pip", "install", "--no-input"].map(word)),
    };
    install.arg("--requirement").arg(listed).current_dir(&files);
    run("cannot create a virtual environment with `python3 -m venv`", create).await?;
    run(&format!("cannot install {requirements}"), install).await?;
    link_sdk().await?;
    fs::write(venv.join(COMPLETE), "").map_err(unwritable)
}

fn word(text: &str) -> &OsStr {
    OsStr::new(text)
}

/// Runs a command to completion. The error text is `what`, followed by the last lines of the
/// command's output.
pub(super) async fn run(what: &str, mut command: Command) -> Result<(), String> {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let name = command.as_std().get_program().to_string_lossy().into_owned();
    let (_group, mut child) = Group::spawn(&mut command)
        .map_err(|error| format!("{what}: {name} does not start: {error}"))?;
    let (stdout, stderr) = (tail(child.stdout.take()), tail(child.stderr.take()));
    let ended = async { tokio::join!(child.wait(), stdout, stderr) };
    let (status, stdout, stderr) = tokio::time::timeout(COMMAND_TIME, ended)
        .await
        .map_err(|_| format!("{what}: it took more than an hour"))?;
    if status.map_err(|error| format!("{what}: {error}"))?.success() {
        return Ok(());
    }
    let output = [stdout, b"\n".to_vec(), stderr].concat();
    let lines = output.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty());
    let quote = |line: &[u8]| {
        let line = text::redact_urls(&String::from_utf8_lossy(line)).into_owned();
        format!("\n  {}", printable(line.as_bytes(), LINE_CHARS))
    };
    let last: Vec<String> = lines.rev().take(QUOTED_LINES).map(quote).collect();
    Err(format!("{what}:{}", last.into_iter().rev().collect::<String>()))
}

/// Reads a pipe to its end, and returns the last `OUTPUT_BYTES` of it.
async fn tail(pipe: Option<impl AsyncRead + Unpin>) -> Vec<u8> {
    let (mut kept, mut buffer) = (Vec::new(), vec![0; 4_096]);
    let Some(mut pipe) = pipe else { return kept };
    while let Ok(read @ 1..) = pipe.read(&mut buffer).await {
        kept.extend_from_slice(&buffer[..read]);
        kept.drain(..kept.len().saturating_sub(OUTPUT_BYTES));
    }
    kept
}
