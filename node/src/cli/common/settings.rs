//! Loads a node's settings and its manifest.

use ganglion_base::exit::Failure;
use ganglion_types::Manifest;

use crate::cli::Global;
use crate::config::{self, Config, ConfigArgs};

/// Resolves the node's settings from flags, the environment and `node.toml`.
pub(crate) fn resolve(global: &Global, args: &ConfigArgs) -> Result<Config, Failure> {
    let mut args = args.clone();
    // `-v` and `-q` are shorthands for `--log-level`, with a flag's precedence.
    let level = match (global.quiet, global.verbose) {
        (true, _) => Some("error"),
        (false, 0) => None,
        (false, 1) => Some("debug"),
        (false, _) => Some("trace"),
    };
    args.log_level = args.log_level.or(level.map(str::to_owned));
    let env = ganglion_admin::last_run::environment(&args, &global.home());
    let mut config = config::resolve(&args, &global.home(), &env)?;
    config.follow_relaunch();
    Ok(config)
}

/// Loads the node's manifest. If the whole node is missing, the hint says so.
pub(crate) fn load_manifest(config: &Config) -> Result<Manifest, Failure> {
    ganglion_config::manifest::load(&config.manifest).map_err(|error| {
        let failure = Failure::from(error);
        if config.data_dir.exists() || !config.manifest.starts_with(&config.data_dir) {
            return failure;
        }
        failure.with_hint(
            "Choose an existing node with --node, or create one with `ganglion join` or \
             `ganglion init`. If its data was lost, see docs/recovery/lost-disk.md.",
        )
    })
}
