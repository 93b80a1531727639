//! Starts a program that can access only listed paths (`docs/spec/packages.md`, "Confinement").
//!
//! This executable acts as the launcher: it restricts itself, and then calls `exec`. The program's
//! environment and working directory are applied only after the restriction, since either could
//! make the launcher load the package's code.
//!
//! It uses Landlock, because bubblewrap needs user namespaces, which containers and hardened
//! services often forbid, and a second user needs root. What is blocked therefore depends on the
//! kernel, and a node that is embedded in another program cannot confine.

#[cfg_attr(not(target_os = "linux"), path = "unsupported.rs")]
mod kernel;

use std::collections::BTreeMap;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::{Deserialize, Serialize};

/// The launcher's command. `/proc/self/exe` still works after an upgrade replaces the executable.
const LAUNCHER: [&str; 2] = ["/proc/self/exe", "--confined"];

static HAS_LAUNCHER: AtomicBool = AtomicBool::new(false);

/// The environment of a confined program. It may also use `/proc`, `/sys` and harmless devices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confinement {
    /// Canonical paths that the program may read and execute.
    pub read: Vec<PathBuf>,
    /// Canonical paths that the program may also write.
    pub write: Vec<PathBuf>,
    /// Canonical paths below which the program may list names.
    #[serde(default)]
    pub list: Vec<PathBuf>,
    /// The variables that the program inherits, by name or by a prefix that ends in `*`. It gets no
    /// others. Values are not listed, because a command line is public.
    #[serde(default)]
    pub inherited: Vec<String>,
    /// Environment variables to set; `None` removes one.
    pub env: BTreeMap<String, Option<String>>,
    /// The program's working directory.
    pub dir: PathBuf,
}

impl Confinement {
    /// Returns the launcher's command line, to be placed before the program's.
    #[must_use]
    pub fn launcher(&self) -> Vec<String> {
        // Drop paths inside a writable directory: the program could replace them with symlinks
        // before its next start.
        let is_outer = |path: &PathBuf| {
            !self.write.iter().any(|above| path != above && path.starts_with(above))
        };
        let mut outermost = self.clone();
        outermost.read.retain(is_outer);
        outermost.write.retain(is_outer);
        // A path that is not UTF-8 gives empty rules, with which the launcher refuses to start the
        // program.
        let rules = serde_json::to_string(&outermost).unwrap_or_default();
        LAUNCHER.map(String::from).into_iter().chain([rules]).collect()
    }

    fn inherits(&self, name: &str) -> bool {
        self.inherited.iter().any(|listed| match listed.strip_suffix('*') {
            Some(prefix) => name.starts_with(prefix),
            None => name == listed,
        })
    }
}

/// How much of a [`Confinement`] this machine enforces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Enforcement {
    /// All restrictions are enforced.
    Full,
    /// Files are protected from direct access; the text describes the remaining gap.
    Partial(&'static str),
    /// Nothing is enforced; the text gives the reason.
    None(&'static str),
}

impl Enforcement {
    /// Returns `confined`, `partly` or `unconfined`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Full => "confined",
            Self::Partial(_) => "partly",
            Self::None(_) => "unconfined",
        }
    }
}

impl std::fmt::Display for Enforcement {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Full => {
                write!(f, "confined: it cannot open your key files, but can use the network")
            }
            Self::Partial(why) => {
                write!(f, "partly confined: it cannot open your key files, but {why}")?;
                kernel_limit().map_or(Ok(()), |limit| write!(f, "; {limit}"))
            }
            Self::None(why) => write!(f, "unconfined, so it could read your key files: {why}"),
        }
    }
}

/// Returns how much confinement this process can enforce.
#[must_use]
pub fn enforcement() -> Enforcement {
    if HAS_LAUNCHER.load(Ordering::Relaxed) {
        kernel::enforcement()
    } else {
        Enforcement::None("the node is embedded in another program")
    }
}

/// Describes the harmless operations that this kernel denies to confined programs, if any.
#[must_use]
pub fn kernel_limit() -> Option<&'static str> {
    kernel::forbids_moves().then_some(
        "this kernel's Landlock forbids moving files between directories, so requirements \
         without a wheel need Linux 5.19 or later",
    )
}

/// Acts as the launcher if this process was started as one. Call it first in `main`.
///
/// # Errors
/// If the program could not be confined or started.
pub fn launch_if_asked() -> Result<(), String> {
    let mut words = std::env::args_os().skip(1);
    if words.next().is_none_or(|word| word != LAUNCHER[1]) {
        HAS_LAUNCHER.store(true, Ordering::Relaxed);
        return Ok(());
    }
    let rules = words.next().unwrap_or_default();
    let program = words.next().unwrap_or_default();
    let rules: Confinement = serde_json::from_slice(rules.as_encoded_bytes())
        .map_err(|_| "cannot confine a program whose paths are not UTF-8")?;
    kernel::restrict(&rules).map_err(|error| format!("cannot confine the program: {error}"))?;
    let mut command = std::process::Command::new(&program);
    let inherited = std::env::vars_os().filter(|(name, _)| rules.inherits(&name.to_string_lossy()));
    command.env_clear().envs(inherited);
    for (name, value) in &rules.env {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    let error = command.args(words).current_dir(&rules.dir).exec();
    Err(format!("cannot start {} confined: {error}", program.display()))
}
