//! Starts a program that can use only a list of paths (`docs/spec/packages.md`, "Confinement").
//!
//! The launcher is this executable: it restricts itself, and then becomes the program. The
//! program's variables and working directory apply only after that, since either could make the
//! launcher load the package's code.

#[cfg_attr(not(target_os = "linux"), path = "unsupported.rs")]
mod kernel;

use std::collections::BTreeMap;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::{Deserialize, Serialize};

/// This path still works after the file was replaced by an upgrade.
const LAUNCHER: [&str; 2] = ["/proc/self/exe", "--confined"];

static HAS_LAUNCHER: AtomicBool = AtomicBool::new(false);

/// What a confined program may use, besides `/proc`, `/sys` and harmless devices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confinement {
    /// Real paths that it may read and execute.
    pub read: Vec<PathBuf>,
    /// Real paths that it may also change.
    pub write: Vec<PathBuf>,
    /// Its variables that are set, or with `None` removed.
    pub env: BTreeMap<String, Option<String>>,
    /// Its working directory.
    pub dir: PathBuf,
}

impl Confinement {
    /// The words to put before the program's command.
    #[must_use]
    pub fn launcher(&self) -> Vec<String> {
        // The program could replace a path below a writable one with a link, before its next start.
        let is_outer = |path: &PathBuf| {
            !self.write.iter().any(|above| path != above && path.starts_with(above))
        };
        let mut outermost = self.clone();
        outermost.read.retain(is_outer);
        outermost.write.retain(is_outer);
        // With a path that is not UTF-8, the launcher refuses to start the program.
        let rules = serde_json::to_string(&outermost).unwrap_or_default();
        LAUNCHER.map(String::from).into_iter().chain([rules]).collect()
    }
}

/// How much of a [`Confinement`] this machine enforces, and why not more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Enforcement {
    /// All of it.
    Full,
    /// Files cannot be opened, but there are ways around that.
    Partial(&'static str),
    /// Nothing.
    None(&'static str),
}

impl Enforcement {
    /// `confined`, `partly` or `unconfined`.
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
                write!(f, "partly confined: it cannot open your key files, but {why}")
            }
            Self::None(why) => write!(f, "unconfined, so it could read your key files: {why}"),
        }
    }
}

/// What this process can enforce.
#[must_use]
pub fn enforcement() -> Enforcement {
    match HAS_LAUNCHER.load(Ordering::Relaxed) {
        true => kernel::enforcement(),
        false => Enforcement::None("the node is embedded in another program"),
    }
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
    let (rules, program) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let rules: Confinement = serde_json::from_slice(rules.as_encoded_bytes())
        .map_err(|_| "cannot confine a program whose paths are not UTF-8")?;
    kernel::restrict(&rules).map_err(|error| format!("cannot confine the program: {error}"))?;
    let mut command = std::process::Command::new(&program);
    for (name, value) in &rules.env {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    let error = command.args(words).current_dir(&rules.dir).exec();
    Err(format!("cannot start {} confined: {error}", program.display()))
}
