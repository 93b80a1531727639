//! Writes the systemd unit of a node.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::is_unsafe;
use ganglion_config::keys::PasswordSource;
use ganglion_config::paths::absolute_text;
use ganglion_config::settings::Config;
use ganglion_types::Manifest;

use super::account::{self, Account};
use super::directory::has_local_command;
use super::environment::Environment;
use super::systemd::Service;

const LIFE_CYCLE: &str = "\
SyslogIdentifier=ganglion
Restart=on-failure
RestartSec=5s
# A restart cannot fix invalid input (2) or a result that the node cannot reproduce (4).
RestartPreventExitStatus=2 4
TimeoutStopSec=10s
KillMode=mixed
# A worker or submission that the kernel kills must not stop the node.
OOMPolicy=continue
LimitNOFILE=16384
LimitCORE=0
NoNewPrivileges=yes
ProtectControlGroups=yes
RestrictRealtime=yes";
/// The program that creates CUDA's device nodes. The worker cannot do so under `NoNewPrivileges`.
const NVIDIA_SETUP: &str = "/usr/bin/nvidia-modprobe";
/// Creates the cards' own devices, which a server without a display may lack after a boot. It asks
/// the driver only then, because a hung card must not keep the node from starting.
const NVIDIA_CARDS: &str = "/bin/sh -c '[ -e /dev/nvidiactl ] || nvidia-smi -L'";
/// Container engine sockets, hidden because access to them is equivalent to root.
const ENGINES: [&str; 4] = ["/run/docker.sock", "/run/containerd", "/run/podman", "/var/snap/lxd"];
const TEMPORARY: [&str; 2] = ["/tmp", "/var/tmp"];
const CACHE_VARIABLES: [&str; 6] =
    ["XDG_CACHE_HOME", "HF_HOME", "HF_HUB_CACHE", "TORCH_HOME", "PIP_CACHE_DIR", "UV_CACHE_DIR"];

/// The inputs for rendering a node's unit file.
#[derive(Debug)]
pub struct Unit<'a> {
    service: &'a Service,
    config: &'a Config,
    account: Account,
    program: PathBuf,
    /// The working directory, if the worker needs a certain one.
    pub directory: Option<PathBuf>,
    /// What the service keeps of the user's environment.
    pub variables: Environment,
    has_password: bool,
    is_competition: bool,
}

/// Returns the line of a unit file that identifies its data directory.
pub(super) fn marker(data_dir: &Path) -> String {
    assignment("GANGLION_DATA_DIR", &canonical(data_dir).to_string_lossy())
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().or_else(|_| std::path::absolute(path)).unwrap_or_else(|_| path.into())
}

/// Quotes one word for a unit file, escaping systemd's `%` specifiers.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace('%', "%%"))
}

fn assignment(name: &str, value: &str) -> String {
    format!("Environment={}", quoted(&format!("{name}={value}")))
}

/// Starts the node through `sh`, because systemd allows quotes and backslashes only in arguments, and
/// `SELinux` forbids it to execute a file in a home directory.
const SHELL: &str = "/bin/sh -c 'exec \"$$0\" run' ";

fn command(program: &str) -> String {
    format!("{SHELL}{}", quoted(program).replace('$', "$$"))
}

/// Reads the executable's path from a unit that this or an earlier release wrote.
pub(super) fn program(unit: &str) -> Option<PathBuf> {
    let line = unit.lines().find_map(|line| line.strip_prefix("ExecStart="))?;
    let Some(word) = line.strip_prefix(SHELL) else {
        return line.strip_suffix(" run").map(Into::into);
    };
    let word = word.replace("$$", "$").replace("%%", "%");
    serde_json::from_str(&word).ok()
}

/// The path by which this program was called. Links are kept, so that changing one upgrades the
/// service.
fn own_program() -> std::io::Result<PathBuf> {
    let real = std::env::current_exe()?;
    let called = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    let mut candidates = vec![called.clone()];
    if called.components().count() == 1 {
        let path = std::env::var_os("PATH").unwrap_or_default();
        candidates = std::env::split_paths(&path).map(|dir| dir.join(&called)).collect();
    }
    candidates
        .into_iter()
        .find(|path| canonical(path) == real)
        .map_or(Ok(real), std::path::absolute)
}

fn password_lines(service: &Service) -> [String; 2] {
    [
        format!("LoadCredential=password:{}", service.password_file()),
        // Ubuntu 22.04 lacks the specifier %d for this directory.
        "Environment=GANGLION_PASSWORD_FILE=/run/credentials/%n/password".into(),
    ]
}

fn path_line(key: &str, path: &Path) -> Result<String, Failure> {
    Ok(format!("{key}={}", quoted(&format!("-{}", absolute_text(&canonical(path))?))))
}

fn join_lines(lines: &[String]) -> Result<String, Failure> {
    if let Some(line) = lines.iter().find(|line| line.contains(is_unsafe)) {
        let message = format!("cannot write a control character into the unit: {line}");
        return Err(Failure::input(Code::SERVICE_CONFLICT, message)
            .with_hint("Rename the path, or change the variable."));
    }
    Ok(lines.join("\n"))
}

/// Changes an installed unit so that it can open the hotkey that `node.toml` names.
pub fn with_key(
    unit: &str,
    service: &Service,
    config: &Config,
    has_password: bool,
) -> Result<String, Failure> {
    let mut added = Vec::new();
    if has_password {
        added.extend(password_lines(service));
        if let PasswordSource::File(path) = &config.password
            && path.is_file()
        {
            added.push(path_line("InaccessiblePaths", path)?);
        }
    }
    let mut lines: Vec<String> = unit.split('\n').map(String::from).collect();
    lines.retain(|line| !line.starts_with("Environment=\"GANGLION_HOTKEY="));
    added.retain(|line| !lines.contains(line));
    let start = lines.iter().position(|line| line == "[Service]").map_or(0, |line| line + 1);
    lines.splice(start..start, added);
    join_lines(&lines)
}

impl<'a> Unit<'a> {
    /// Gathers the inputs from the settings and this process. `variables` names further ones to keep.
    pub fn new(
        service: &'a Service,
        (config, manifest): (&'a Config, &Manifest),
        variables: &[String],
        has_password: bool,
    ) -> Result<Self, Failure> {
        Ok(Self {
            service,
            config,
            account: Account::owner_of(&config.data_dir)?,
            program: own_program().map_err(anyhow::Error::new)?,
            directory: super::directory::of_worker(config),
            variables: Environment::of(config, variables)?,
            has_password,
            is_competition: manifest.hyperparameters.extensions.competition.is_some(),
        })
    }

    /// Returns the text of the unit file.
    pub fn render(&self) -> Result<String, Failure> {
        let service = self.service;
        let dir = canonical(&self.config.data_dir);
        let directory = match &self.directory {
            // This setting takes no quotes. The slash protects a final space or backslash.
            Some(path) => format!("{}/", absolute_text(path)?.replace('%', "%%")),
            None => "~".into(),
        };

        let mut lines = vec![
            format!(
                "# Written by `ganglion service install`. Change it with `systemctl edit {service}`."
            ),
            "[Unit]".into(),
            format!("Description=Ganglion node ({service})"),
            "Wants=network-online.target".into(),
            "After=network-online.target nss-user-lookup.target docker.socket".into(),
            format!("RequiresMountsFor={}", quoted(&absolute_text(&dir)?)),
            String::new(),
            "[Service]".into(),
            "Type=exec".into(),
            format!("User={}", self.account.name),
            format!("WorkingDirectory=-{directory}"),
        ];

        if Path::new(NVIDIA_SETUP).exists() {
            lines.push(format!("ExecStartPre=-+{NVIDIA_CARDS}"));
            lines.push(format!("ExecStartPre=-+{NVIDIA_SETUP} -u -c=0"));
        }
        lines.push(format!("ExecStart={}", command(&absolute_text(&self.program)?)));
        lines.push(assignment("GANGLION_HOME", &absolute_text(&canonical(self.config.home()))?));
        lines.push(marker(&dir));
        lines.extend(self.variables.public.iter().map(|(name, value)| assignment(name, value)));
        if !self.variables.private.is_empty() {
            lines.push(format!("EnvironmentFile={}", service.environment_file()));
        }
        if self.has_password {
            lines.extend(password_lines(service));
        }
        lines.extend(LIFE_CYCLE.lines().map(String::from));
        lines.extend(self.isolation()?);
        lines.extend(["", "[Install]", "WantedBy=multi-user.target", ""].map(String::from));
        join_lines(&lines)
    }

    fn isolation(&self) -> Result<Vec<String>, Failure> {
        let mut fixed = Vec::new();
        if self.account.uid != 0 {
            // A separate user namespace stops the service from reaching hidden files through the
            // user's other processes.
            fixed.extend(["PrivateUsers=yes", "CapabilityBoundingSet="]);
        }
        if !self.is_competition {
            // Competitions omit these options, because they mask parts of /proc and bubblewrap then
            // cannot mount a new one.
            fixed.extend(["ProtectKernelTunables=yes", "ProtectKernelLogs=yes"]);
        }
        fixed.push(if self.needs_temporary_files() {
            "ReadWritePaths=/tmp -/var/tmp"
        } else {
            "PrivateTmp=yes"
        });
        // At each logout, logind empties the host's shared memory of this user's files.
        if !self.uses_path_in(&["/dev/shm"]) {
            fixed.extend(["TemporaryFileSystem=/dev/shm:mode=1777", "PrivateIPC=yes"]);
        }
        // A custom worker keeps the write access that it had when run from a terminal.
        if has_local_command(self.config) {
            fixed.push("ProtectSystem=full");
        } else {
            fixed.extend(["ProtectSystem=strict", "ProtectHome=read-only"]);
        }

        let mut lines: Vec<String> = fixed.into_iter().map(String::from).collect();
        for (key, paths) in
            [("ReadWritePaths", self.writable()), ("InaccessiblePaths", self.hidden())]
        {
            for path in paths {
                lines.push(path_line(key, &path)?);
            }
        }
        lines.dedup();
        Ok(lines)
    }

    /// Returns the cache directories that an unconfined package needs to write to.
    fn caches(&self) -> Vec<PathBuf> {
        let named = CACHE_VARIABLES.iter().filter_map(|name| self.variables.public.get(*name));
        let all = named
            .map(PathBuf::from)
            .chain([".cache", ".triton"].map(|name| self.account.home.join(name)));
        let runs_package = self.config.package_worker().is_some() || self.config.values.host_leader;
        let is_needed = runs_package && !self.config.package_settings().confines_all;
        all.filter(|path| is_needed && path.is_absolute()).collect()
    }

    fn writable(&self) -> Vec<PathBuf> {
        let named = self.config.package_settings().paths.clone();
        [vec![self.config.data_dir.clone()], named, self.caches()].concat()
    }

    /// Returns the paths to hide: coldkeys, and credentials or sockets that would allow escaping
    /// the service.
    fn hidden(&self) -> Vec<PathBuf> {
        let in_home = [".ganglion/keys/coldkeys", ".bittensor", ".ssh", ".gnupg"];
        let mut all = vec![self.coldkeys()];
        all.extend(in_home.map(|name| self.account.home.join(name)));
        all.push("/run/user".into());
        let runs_own_command =
            has_local_command(self.config) || !self.config.competition().sandbox_command.is_empty();
        if !runs_own_command {
            all.extend(ENGINES.map(PathBuf::from));
        }
        if let PasswordSource::File(path) = &self.config.password
            && path.is_file()
        {
            all.push(path.clone());
        }
        all
    }

    fn coldkeys(&self) -> PathBuf {
        self.config.home().join("keys/coldkeys")
    }

    fn needs_temporary_files(&self) -> bool {
        self.uses_path_in(&TEMPORARY)
    }

    fn uses_path_in(&self, dirs: &[&str]) -> bool {
        let settings = self.config.shown().iter().flat_map(|shown| &shown.values);
        let words = settings
            .chain(self.variables.public.values())
            .flat_map(|text| text.split([' ', ':', '=', '\'']));
        let paths = self
            .config
            .private_paths()
            .into_iter()
            .chain([self.program.clone()])
            .chain(self.directory.clone())
            .map(|path| canonical(&path));
        paths
            .chain(words.map(PathBuf::from))
            .any(|path| dirs.iter().any(|dir| path.starts_with(dir)))
    }

    /// Creates the coldkey and cache directories as the service's user, because systemd ignores
    /// path rules for directories that are missing at startup.
    pub fn create_directories(&self) {
        let mut command = Command::new("mkdir");
        command.args(["-p", "-m", "0700", "--"]).arg(self.coldkeys()).args(self.caches());
        if account::is_root() {
            command.uid(self.account.uid).gid(self.account.gid);
        }
        // Ignore errors: a directory that the user cannot create will contain no keys or downloads.
        let _ = command.output();
    }

    /// The risks of running this node as a service.
    pub fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let as_root = "the node belongs to root, from whom no file can be hidden; better join as an ordinary user";
        let temporary =
            "the node uses a path in /tmp or /var/tmp, which may be gone after a reboot";
        let all = [(self.account.uid == 0, as_root), (self.needs_temporary_files(), temporary)];
        all.into_iter().filter_map(|(applies, text)| applies.then_some(text))
    }

    /// Describes the secret files that an administrator must create for a unit from `--print`.
    pub fn private_files(&self) -> impl Iterator<Item = String> {
        let names: Vec<&str> = self.variables.private.keys().map(String::as_str).collect();
        let variables =
            (!names.is_empty()).then(|| (names.join(", "), self.service.environment_file()));
        let password = self
            .has_password
            .then(|| ("the hotkey's password".into(), self.service.password_file()));
        variables
            .into_iter()
            .chain(password)
            .map(|(what, file)| format!("{what} in {file}, with mode 0600"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_executable_is_read_back_from_old_and_new_units() {
        let odd = "/opt/a b/100%/$x/\"q\"/\\/ganglion";
        assert_eq!(program(&format!("[Service]\nExecStart={}", command(odd))), Some(odd.into()));
        assert_eq!(program("ExecStart=/bin/ganglion run"), Some("/bin/ganglion".into()));
    }
}
