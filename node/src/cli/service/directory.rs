//! The directory in which a service runs the operator's own worker, which may open relative paths.

use std::path::PathBuf;

use crate::cli::exit::Failure;
use crate::config::{Config, Source, Worker};
use crate::files::{self, Access};

const FILE: &str = "working-directory";

fn source(config: &Config) -> Option<&Source> {
    config.shown().iter().find(|shown| shown.key == "worker_command").map(|shown| &shown.source)
}

/// Records the current directory if `--worker-command` was given.
pub(crate) fn remember(config: &Config) -> Result<(), Failure> {
    if let (Some(Source::Flag(_)), Ok(dir)) = (source(config), std::env::current_dir()) {
        let line = format!("{}\n", dir.display());
        files::write_atomic(&config.data_dir.join(FILE), line.as_bytes(), Access::Shared, true)?;
    }
    Ok(())
}

/// Returns the recorded directory if it still exists, or else the current one. Returns `None`
/// unless the worker is a custom command.
pub(super) fn of_worker(config: &Config) -> Option<PathBuf> {
    if !matches!(config.worker, Worker::Command(_)) {
        return None;
    }
    let text = files::read_text(&config.data_dir.join(FILE), 8 << 10).unwrap_or_default();
    let recorded = PathBuf::from(text.trim_end_matches('\n'));
    let applies = matches!(source(config), Some(Source::File { .. })) && recorded.is_dir();
    if applies { Some(recorded) } else { std::env::current_dir().ok() }
}
