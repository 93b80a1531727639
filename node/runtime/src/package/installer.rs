//! Installs a package's requirements into a virtual environment of its own.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use std::{fs, io};

use ganglion_base::files::{self, Access};
use ganglion_base::text;
use ganglion_config::package::Project;
use ganglion_worker::internal::{Confinement, kernel_limit, sync_installation};
use ganglion_worker::{Group, child_command, printable};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;

use super::allow_list::AllowList;
use super::install::{BUILD, FILES, VENV, path_entries, remove_dir};
use super::interpreter::Interpreter;
use crate::submissions::blocking;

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
/// Python script that installs the requirements file in its first argument with pip, even if only
/// some requirements have hashes. Further arguments are options for pip.
pub const PIP_INSTALL: &str = include_str!("pip_install.py");

/// Creates one package's virtual environment.
pub(super) struct Installer<'a> {
    dir: &'a Path,
    base: &'a Interpreter,
    uv: Option<PathBuf>,
    confinement: Option<Confinement>,
}

impl<'a> Installer<'a> {
    pub(super) fn new(
        dir: &'a Path,
        base: &'a Interpreter,
        allowed: &AllowList,
        mut confinement: Option<Confinement>,
    ) -> Self {
        let uv = path_entries().into_iter().map(|dir| dir.join("uv")).find(|uv| uv.is_file());
        if let Some(rules) = &mut confinement {
            allowed.add_installer(rules, uv.as_deref());
            rules.write.extend([dir.join(VENV), dir.join(BUILD)]);
            rules.dir = dir.join(BUILD);
        }
        Self { dir, base, uv, confinement }
    }

    fn python(&self) -> PathBuf {
        self.dir.join(VENV).join("bin/python3")
    }

    /// Builds a command that runs under the package's confinement, if any. Even starting the
    /// virtual environment's Python can execute the package's code.
    fn command(&self, program: &Path) -> Command {
        let mut command = match self.confinement.as_ref().map(Confinement::launcher) {
            Some(launcher) => {
                let mut command = child_command(&launcher[0]);
                command.args(&launcher[1..]).arg(program);
                command
            }
            None => {
                let mut command = child_command(program);
                command.current_dir(self.dir.join(FILES));
                command
            }
        };

        // pip would skip a requirement that it finds on `PYTHONPATH`.
        command
            .env_remove("PYTHONPATH")
            .env("NO_COLOR", "1")
            .env("PIP_DISABLE_PIP_VERSION_CHECK", "1");
        command
    }

    /// Installs the project's requirements and links the SDK. Skips the installation if an earlier
    /// run completed it. Returns a warning if only one of uv and pip succeeded. With `tries_both`,
    /// pip is tried even if uv succeeds.
    pub(super) async fn install(
        &self,
        project: &Project,
        tries_both: bool,
    ) -> Result<Option<String>, String> {
        let venv = self.dir.join(VENV);
        // An update of the system's Python can break a virtual environment. Linking then fails, and
        // the environment is recreated.
        if venv.join(COMPLETE).exists() && self.link_sdk().await.is_ok() {
            return Ok(None);
        }

        let warning = self.create_with_either(project, tries_both).await?;
        self.link_sdk().await?;
        blocking(move || mark_complete(&venv)).await.map_err(|error| self.unwritable(&error))?;
        Ok(warning)
    }

    async fn link_sdk(&self) -> Result<(), String> {
        let mut link = self.command(&self.python());
        link.args(["-I", "-c", LINK_SDK]).args(&self.base.sdk);
        run("cannot add the SDK to its environment", link).await
    }

    /// Tries uv, and then pip. uv rejects some of pip's syntax, and cannot run confined through a
    /// version manager's shim or under Landlock ABI 1.
    async fn create_with_either(
        &self,
        project: &Project,
        tries_both: bool,
    ) -> Result<Option<String>, String> {
        let uv = if project.requirements.is_some() { self.uv.as_deref() } else { None };
        let Some(uv) = uv else {
            return self.create(project, None).await.map(|()| None);
        };

        // Each attempt replaces the environment. The test of pip comes first, so that uv's stays.
        let mut pip_error = if tries_both { self.create(project, None).await.err() } else { None };
        let Err(uv_error) = self.create(project, Some(uv)).await else {
            return Ok(pip_error.map(|why| format!("nodes that have only pip {why}")));
        };

        // pip would look for a private index's names in the public one.
        if self.confinement.is_none() && uv_may_have_own_index() {
            return Err(uv_error);
        }

        // Even if pip passed its test, it runs again, because uv has removed that environment.
        if pip_error.is_none() {
            pip_error = self.create(project, None).await.err();
        }
        match pip_error {
            Some(pip_error) => Err(format!("{uv_error}\nwithout uv, {pip_error}")),
            None => Ok(Some(format!("nodes need pip, because uv {uv_error}"))),
        }
    }

    fn unwritable(&self, error: &io::Error) -> String {
        format!("cannot write to {}: {error}", self.dir.display())
    }

    /// Creates a fresh virtual environment and installs the requirements, using `uv` if given and
    /// pip otherwise.
    async fn create(&self, project: &Project, uv: Option<&Path>) -> Result<(), String> {
        let dir = self.dir.to_owned();
        let is_confined = self.confinement.is_some();
        blocking(move || reset(&dir, is_confined))
            .await
            .map_err(|error| self.unwritable(&error))?;

        let mut create = child_command(&self.base.executable);
        create.args(["-I", "-m", "venv"]).arg(self.dir.join(VENV));
        if uv.is_some() || project.requirements.is_none() {
            create.arg("--without-pip");
        }
        run("cannot create a virtual environment; Debian needs python3-venv for that", create)
            .await?;

        let Some(requirements) = &project.requirements else { return Ok(()) };
        let limit = if is_confined { kernel_limit() } else { None };
        let note = limit.map(|limit| format!(" ({limit})")).unwrap_or_default();
        let install = self.install_command(requirements, uv);
        run(&format!("cannot install {requirements}{note}"), install).await
    }

    fn install_command(&self, requirements: &str, uv: Option<&Path>) -> Command {
        let python = self.python();
        let mut install = self.command(uv.unwrap_or(&python));
        if uv.is_some() {
            install.args(["pip", "install", "--compile-bytecode", "--python"]);
            install.arg(&python).arg("--requirement");
        } else {
            install.args(["-I", "-c", PIP_INSTALL]);
        }
        install.arg(Path::new(".").join(requirements));

        // Disable the installer's cache. It would be in the private home directory, where a worker
        // could tamper with it and so affect later packages.
        if self.confinement.is_some() {
            install.arg(if uv.is_some() { "--no-cache" } else { "--no-cache-dir" });
        }
        install
    }
}

/// Removes an unfinished installation. A confined installer gets a copy of the files to build in.
fn reset(dir: &Path, is_confined: bool) -> io::Result<()> {
    remove_dir(&dir.join(VENV))?;
    remove_dir(&dir.join(BUILD))?;
    if is_confined { copy_dir(&dir.join(FILES), &dir.join(BUILD)) } else { Ok(()) }
}

/// Copies a directory tree. The archive's depth limit bounds the recursion.
fn copy_dir(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for found in fs::read_dir(from)? {
        let found = found?;
        let target = to.join(found.file_name());
        if found.file_type()?.is_dir() {
            copy_dir(&found.path(), &target)?;
        } else {
            fs::copy(found.path(), target)?;
        }
    }
    Ok(())
}

/// Writes the `COMPLETE` marker after syncing the installed libraries. The write is an atomic
/// rename, so it does not follow a symlink that the package may have created.
fn mark_complete(venv: &Path) -> io::Result<()> {
    sync_installation(venv)?;
    files::write_atomic(&venv.join(COMPLETE), b"", Access::Shared, true).map_err(io::Error::other)
}

/// Runs a command to completion. The error text is `what`, followed by the last lines of the
/// command's output.
pub(super) async fn run(what: &str, mut command: Command) -> Result<(), String> {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let name = command.as_std().get_program().to_string_lossy().into_owned();
    let (_group, mut child) = Group::spawn(&mut command)
        .map_err(|error| format!("{what}: {name} does not start: {error}"))?;

    // Read both pipes while waiting: a command blocks once a pipe is full.
    let stdout = tail(child.stdout.take());
    let stderr = tail(child.stderr.take());
    let ended = async { tokio::join!(child.wait(), stdout, stderr) };
    let (status, stdout, stderr) = tokio::time::timeout(COMMAND_TIME, ended)
        .await
        .map_err(|_| format!("{what}: it took more than an hour"))?;
    if status.map_err(|error| format!("{what}: {error}"))?.success() {
        return Ok(());
    }

    let output = [stdout, b"\n".to_vec(), stderr].concat();
    let lines = output.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty());
    let last: Vec<&[u8]> = lines.rev().take(QUOTED_LINES).collect();
    let mut quoted = String::new();
    for line in last.into_iter().rev() {
        let line = text::redact_urls(&String::from_utf8_lossy(line)).into_owned();
        quoted += &format!("\n  {}", printable(line.as_bytes(), LINE_CHARS));
    }
    Err(format!("{what}:{quoted}"))
}

/// Reads a pipe to its end, and returns the last `OUTPUT_BYTES` of it.
async fn tail(pipe: Option<impl AsyncRead + Unpin>) -> Vec<u8> {
    let mut kept = Vec::new();
    let mut buffer = vec![0; 4_096];
    let Some(mut pipe) = pipe else { return kept };
    while let Ok(read @ 1..) = pipe.read(&mut buffer).await {
        kept.extend_from_slice(&buffer[..read]);
        kept.drain(..kept.len().saturating_sub(OUTPUT_BYTES));
    }
    kept
}

/// Returns whether uv may be configured with a package index that pip does not know.
fn uv_may_have_own_index() -> bool {
    let variables =
        ["UV_INDEX", "UV_INDEX_URL", "UV_DEFAULT_INDEX", "UV_EXTRA_INDEX_URL", "UV_CONFIG_FILE"];
    let user_file = std::env::home_dir().map(|home| home.join(".config/uv/uv.toml"));
    variables.iter().any(|name| std::env::var_os(name).is_some())
        || user_file.is_some_and(|file| file.exists())
        || Path::new("/etc/uv/uv.toml").exists()
}
