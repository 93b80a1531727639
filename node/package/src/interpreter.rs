//! Finds a Python interpreter for a package, without running any of the package's code.

use std::path::PathBuf;
use std::process::{Output, Stdio};
use std::time::Duration;

use ganglion_config::package::PythonVersion;
use ganglion_worker::child_command;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::process::Command;

const DESCRIBE: &str = include_str!("describe_python.py");
const ANSWER_TIME: Duration = Duration::from_secs(60);
/// Number of minor versions after the required one that are searched for as `python3.N`.
const LATER_VERSIONS: u8 = 12;

/// An installed Python 3.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Interpreter {
    pub(crate) minor: u8,
    /// The interpreter's actual executable, with shims such as pyenv's resolved.
    pub(crate) executable: PathBuf,
    /// The interpreter's installation directories and module search path.
    pub(crate) paths: Vec<PathBuf>,
    /// The location from which the interpreter imports `ganglion_sdk`, if that is installed.
    pub(crate) sdk: Option<PathBuf>,
    pub(crate) user_base: PathBuf,
}

impl Interpreter {
    /// Returns the `python3` on the workers' `PATH` if it has the required version, and otherwise
    /// the first suitable `python3.N`.
    pub(crate) async fn find(required: Option<PythonVersion>) -> Result<Self, String> {
        let default = ask::<Self>("python3", DESCRIBE, &[]).await;
        let Some(required) = required else { return default };
        let has = match default {
            Ok(found) if required.accepts(found.minor) => return Ok(found),
            Ok(found) => format!("python3 is 3.{}", found.minor),
            Err(why) => why,
        };
        let minors = required.minor..=required.minor.saturating_add(LATER_VERSIONS);
        for minor in minors.filter(|minor| required.accepts(*minor)) {
            if let Ok(found) = ask(&format!("python3.{minor}"), DESCRIBE, &[]).await {
                return Ok(found);
            }
        }
        Err(format!(
            "it needs Python {required}, but {has}. Put python3.{} on the node's PATH",
            required.minor
        ))
    }
}

/// Runs one of the node's own scripts with the Python `name`, and returns the JSON in its last line.
pub(crate) async fn ask<T: DeserializeOwned>(
    name: &str,
    script: &str,
    arguments: &[&str],
) -> Result<T, String> {
    let mut command = child_command(name);
    command.args(["-c", script]).args(arguments).current_dir("/");
    let output = output_of(name, command).await?;
    let text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(text.lines().last().unwrap_or_default())
        .map_err(|_| format!("{name} does not work ({})", output.status))
}

/// Runs a command that only answers a question.
pub(crate) async fn output_of(name: &str, mut command: Command) -> Result<Output, String> {
    command.stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(ANSWER_TIME, command.output()).await;
    let output = output.map_err(|_| format!("{name} does not answer"))?;
    output.map_err(|error| format!("{name} does not start: {error}"))
}
