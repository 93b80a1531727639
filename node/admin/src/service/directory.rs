//! The directory of the operator's own worker, which may open relative paths.

use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::settings::{Config, Source, Worker};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::cli::service::directory";
const FILE: &str = "working-directory";

fn source(config: &Config) -> Option<&Source> {
    config.shown().iter().find(|shown| shown.key == "worker_command").map(|shown| &shown.source)
}

/// Returns whether the worker is the operator's own program, on this machine.
pub(super) fn has_local_command(config: &Config) -> bool {
    matches!(config.worker, Worker::Command(_)) && config.remote_worker_files().is_none()
}

/// Records the current directory if `--worker-command` was given.
pub fn remember(config: &Config) -> Result<(), Failure> {
    if let (Some(Source::Flag(_)), Ok(dir)) = (source(config), std::env::current_dir()) {
        let line = format!("{}\n", dir.display());
        files::write_atomic(&config.data_dir.join(FILE), line.as_bytes(), Access::Shared, true)?;
    }
    Ok(())
}

/// Returns the recorded directory if it still exists, or else the current one. Returns `None`
/// unless the worker is a local command.
pub(super) fn of_worker(config: &Config) -> Option<PathBuf> {
    if !has_local_command(config) {
        return None;
    }
    recorded(config).or_else(|| std::env::current_dir().ok())
}

/// Returns the directory in which the stored worker command was given, if it still exists.
fn recorded(config: &Config) -> Option<PathBuf> {
    let text = files::read_text(&config.data_dir.join(FILE), 8 << 10).unwrap_or_default();
    let recorded = PathBuf::from(text.trim_end_matches('\n'));
    let applies = matches!(source(config), Some(Source::File { .. })) && recorded.is_dir();
    applies.then_some(recorded)
}

/// Warns if the worker will run in another directory than the one in which its command was given.
/// The node does not change to that one, because operators may rely on the current directory.
pub fn warn_if_elsewhere(config: &Config) {
    let Worker::Command(words) = &config.worker else { return };
    let Some(given) = recorded(config) else { return };
    let Ok(here) = std::env::current_dir() else { return };

    // Such a command was stored with a `cd`, or gets the directory as an argument.
    let names_it = words.iter().any(|word| given == Path::new(word));
    if !names_it && given.canonicalize().is_ok_and(|given| given != here) {
        tracing::warn!(
            target: LOG,
            "the worker runs in {}, but its command was given in {}. If it opens files by relative \
             paths, start the node there",
            here.display(),
            given.display()
        );
    }
}
