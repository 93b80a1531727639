//! Installs, inspects and removes a service. Only these steps run as root.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fmt, fs};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;

use super::{account, unit};

const UNITS: &str = "/etc/systemd/system";
const SECRETS: &str = "/etc/credstore";
const PREFIX: &str = "ganglion-";

/// Returns whether systemd manages this machine.
pub fn has_systemd() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Returns the service that was installed for this data directory, if any.
pub fn of_node(data_dir: &Path) -> Option<Service> {
    let marker = unit::marker(data_dir);
    fs::read_dir(UNITS).ok()?.flatten().find_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        let service = Service::named(name.strip_circumfix(PREFIX, ".service")?);
        files::read_system(entry.path())?.lines().any(|line| line == marker).then_some(service)
    })
}

/// Fails, before anything is changed, if there is no systemd or the user cannot become root.
pub fn require_access() -> Result<(), Failure> {
    if !has_systemd() {
        return Err(Failure::environment(Code::SERVICE_MANAGER, "this machine does not run systemd")
            .with_hint("Start `ganglion run` from its own service manager, or use a container; see docs/DEPLOYING.md."));
    }
    as_root(&["systemctl", "--version"], &[]).map(drop)
}

/// Runs a command as root with `input` on standard input, and returns its output. `sudo` prompts on
/// the terminal directly.
fn as_root(words: &[&str], input: &[u8]) -> Result<String, Failure> {
    let words = [if account::is_root() { &[][..] } else { &["sudo"] }, words].concat();
    let run = || {
        let mut command = Command::new(words[0]);
        command
            .args(&words[1..])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn()?;
        // Ignore a write error: if the command exited early, its standard error has the reason.
        let _ = child.stdin.take().map(|mut stdin| stdin.write_all(input));
        child.wait_with_output()
    };
    let why = match run() {
        Ok(output) if output.status.success() => {
            return Ok(String::from_utf8_lossy(&output.stdout).into());
        }
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; "),
        Err(error) => error.to_string(),
    };
    Err(Failure::environment(Code::SERVICE_MANAGER, format!("`{}` failed: {why}", words.join(" "))))
}

/// The name of a unit, without its suffix.
#[derive(Debug)]
pub struct Service(String);

impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Service {
    /// The service `ganglion-NAME`, which need not exist.
    pub fn named(name: &str) -> Self {
        Self(format!("{PREFIX}{name}"))
    }

    fn unit(&self) -> String {
        format!("{self}.service")
    }

    /// The path at which its unit is installed.
    pub fn unit_file(&self) -> String {
        format!("{UNITS}/{}", self.unit())
    }

    pub(super) fn password_file(&self) -> String {
        format!("{SECRETS}/{self}.password")
    }

    pub(super) fn environment_file(&self) -> String {
        format!("{SECRETS}/{self}.env")
    }

    /// Whether its unit passes the hotkey's password as a credential.
    pub fn supplies_password(&self) -> bool {
        files::read_system(self.unit_file())
            .is_some_and(|unit| unit.contains("\nLoadCredential=password:"))
    }

    /// The executable that the unit starts.
    pub fn program(&self) -> Option<PathBuf> {
        unit::program(&files::read_system(self.unit_file())?)
    }

    /// Describes why systemd could not run the service, if it tells this user.
    pub fn failure(&self) -> Option<String> {
        let words = ["show", "--property=Result,ExecMainStatus", &self.unit()];
        let shown =
            String::from_utf8(Command::new("systemctl").args(words).output().ok()?.stdout).ok()?;
        let value = |key| shown.lines().find_map(|line| line.strip_prefix(key));
        Some(match (value("Result=")?, value("ExecMainStatus=")?) {
            ("success", _) => return None,
            ("resources", _) => format!("systemd cannot read {}", self.environment_file()),
            (_, "126" | "127" | "203") => "its executable cannot be run".into(),
            (_, "217") => "its user is missing, or user namespaces are off".into(),
            (_, "226") => "a path in its unit cannot be mounted".into(),
            (_, "243") => format!("systemd cannot read {}", self.password_file()),
            (result, status) => format!("{result}, with status {status}"),
        })
    }

    /// Whether systemd has a unit of this name, whoever installed it.
    pub fn exists(&self) -> bool {
        let dirs =
            [UNITS, "/run/systemd/system", "/usr/local/lib/systemd/system", "/lib/systemd/system"];
        dirs.iter().any(|dir| Path::new(dir).join(self.unit()).symlink_metadata().is_ok())
    }

    /// Whether it runs now.
    pub fn is_active(&self) -> bool {
        let words = ["systemctl", "is-active", &self.unit()];
        let queried = Command::new(words[0]).args(&words[1..]).output();
        // Without D-Bus, only root can query systemd.
        queried.is_ok_and(|output| output.status.success()) || as_root(&words, &[]).is_ok()
    }

    /// The end of what it logged in the last minute; empty if the journal cannot be read.
    pub fn last_lines(&self) -> String {
        let words =
            ["journalctl", "--lines=12", "--output=cat", "--since=-1min", "--unit", &self.unit()];
        as_root(&words, &[]).unwrap_or_default()
    }

    /// Writes the unit's files, then enables and starts it.
    pub fn install(
        &self,
        unit: &str,
        environment: Option<&str>,
        password: Option<&[u8]>,
    ) -> Result<(), Failure> {
        self.write(unit, environment, password)?;
        as_root(&["systemctl", "enable", &self.unit()], &[])?;
        as_root(&["systemctl", "start", &self.unit()], &[]).map(drop)
    }

    /// Writes the given files. The password is copied, because systemd would follow a symlink in
    /// the user's directory as root.
    pub fn write(
        &self,
        unit: &str,
        environment: Option<&str>,
        password: Option<&[u8]>,
    ) -> Result<(), Failure> {
        for (file, mode, content) in [
            (self.unit_file(), "0644", Some(unit.as_bytes())),
            (self.environment_file(), "0600", environment.map(str::as_bytes)),
            (self.password_file(), "0600", password),
        ] {
            if let Some(content) = content {
                as_root(&["install", "-D", "-m", mode, "/dev/null", &file], &[])?;
                as_root(&["dd", "status=none", "conv=fsync", &format!("of={file}")], content)?;
            }
        }
        as_root(&["systemctl", "daemon-reload"], &[]).map(drop)
    }

    /// Stops and disables it, and deletes its files.
    pub fn remove(&self) -> Result<(), Failure> {
        // These commands fail for a partly installed unit, which is harmless unless it still runs.
        let stopped = as_root(&["systemctl", "stop", &self.unit()], &[]);
        if self.is_active() {
            stopped?;
        }
        let _ = as_root(&["systemctl", "reset-failed", &self.unit()], &[]);
        let _ = as_root(&["systemctl", "disable", &self.unit()], &[]);
        as_root(
            &["rm", "-f", &self.password_file(), &self.environment_file(), &self.unit_file()],
            &[],
        )?;
        as_root(&["systemctl", "daemon-reload"], &[]).map(drop)
    }
}
