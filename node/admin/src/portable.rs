//! Prepares settings from flags and the environment for being stored.

use std::path::Path;

use ganglion_base::exit::Failure;
use ganglion_base::words;
use ganglion_config::paths;
use ganglion_config::settings::{Config, Shown, Worker};

/// Settings that exclude each other.
pub const WORKER_SETTINGS: [&str; 4] = ["worker", "worker_command", "worker_url", "package_worker"];

/// Makes a setting's value independent of the working directory.
pub fn portable(shown: &Shown, config: &Config) -> Result<Vec<String>, Failure> {
    let is_key_name = |value: &String| !value.contains('/') && !value.ends_with(".json");
    let competition = config.competition();
    let absolute =
        |words| Ok(vec![words::join(&paths::command::make_absolute(words, Path::new("."))?)]);
    match (shown.key, &shown.path, &config.worker) {
        ("hotkey", ..) if shown.values.iter().all(is_key_name) => Ok(shown.values.clone()),
        (_, Some(path), _) => Ok(vec![paths::absolute_text(path)?]),
        // Its paths are on the other machine.
        ("worker_command", ..) if config.remote_worker_files().is_some() => {
            Ok(shown.values.clone())
        }
        ("worker_command", _, Worker::Command(words)) => {
            let words = paths::command::portable(words, Path::new("."))?;
            Ok(vec![words::join(&words)])
        }
        ("runner_command", ..) => absolute(&competition.runner_command),
        ("sandbox_command", ..) => absolute(&competition.sandbox_command),
        ("package_paths", ..) => {
            let paths = &config.package_settings().paths;
            paths.iter().map(|path| Ok(paths::absolute_text(path)?)).collect()
        }
        ("runner_paths", ..) => {
            competition.runner_paths.iter().map(|path| Ok(paths::absolute_text(path)?)).collect()
        }
        _ => Ok(shown.values.clone()),
    }
}
