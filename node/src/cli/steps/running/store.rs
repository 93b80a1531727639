//! Stores a node's settings in its data directory.

use ganglion_admin::portable::{WORKER_SETTINGS, portable};
use ganglion_base::exit::Failure;
use ganglion_config::settings::write_settings;

use crate::cli::Global;
use crate::config::{self, Config, ConfigArgs, FILE_NAME, MANIFEST_NAME, Shown, Source};

/// Merges these flags into `node.toml`, and keeps its comments. The caller must hold [`lock_settings`].
pub(crate) fn store_settings(global: &Global, args: &ConfigArgs) -> Result<(), Failure> {
    let dir = args.data_dir(&global.home())?;
    // Ignore the environment, which would override the file's values.
    let settings = |args: &ConfigArgs| {
        stored_settings(&config::resolve(args, &global.home(), &|_| None)?, true)
    };
    let node = args.node.clone();
    let data_dir = args.data_dir.clone();
    let no_flags = ConfigArgs { node, data_dir, ..ConfigArgs::default() };
    let file = dir.join(FILE_NAME);
    let given = settings(args)?;
    if file.exists() && settings(&no_flags).is_ok_and(|existing| existing == given) {
        return Ok(());
    }
    Ok(write_settings(&file, &given)?)
}

/// Collects the settings for `node.toml`: the flags, and with `keep_file` the existing file's
/// values. Defaults and environment variables are not stored.
pub(crate) fn stored_settings(
    config: &Config,
    keep_file: bool,
) -> Result<Vec<(&'static str, Vec<String>)>, Failure> {
    let mut stored = vec![("manifest", vec![MANIFEST_NAME.to_owned()])];
    let is_worker = |shown: &Shown| WORKER_SETTINGS.contains(&shown.key);
    let has_new_worker = config
        .shown()
        .iter()
        .any(|shown| is_worker(shown) && matches!(shown.source, Source::Flag(_)));
    for shown in config.shown().iter().filter(|shown| shown.key != "manifest") {
        let values = match &shown.source {
            Source::Flag(_) => portable(shown, config)?,
            _ if has_new_worker && is_worker(shown) => continue,
            // The file may have the command as a list, but it is passed on as one line.
            Source::File { .. } if keep_file && !shown.many && shown.values.len() > 1 => {
                vec![ganglion_base::words::join(&shown.values)]
            }
            Source::File { .. } if keep_file => shown.values.clone(),
            _ => continue,
        };
        stored.push((shown.key, values));
    }
    Ok(stored)
}
