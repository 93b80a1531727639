//! Keeps a service's key in step with its node's settings.

use ganglion_admin::service::{Service, of_node, unit};
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyFile, Password};
use ganglion_config::settings::{Config, ConfigArgs};

use crate::cli::output;

/// Calls [`follow_key`] if `flags` name a key. A failure is only a warning.
pub(crate) fn offer_key(flags: &ConfigArgs, config: &Config) {
    if flags.hotkey.is_some() && follow_key(config).is_err() {
        output::note(
            "Warning: the node's service may lack this key's password. Run `ganglion keys use`.",
        );
    }
}

/// Gives the node's service, if it has one, the password of the hotkey in `config`.
pub(crate) fn follow_key(config: &Config) -> Result<Option<Service>, Failure> {
    let Some(service) = of_node(&config.data_dir) else { return Ok(None) };
    let key = KeyFile::read(&config.hotkey)?;
    let mut password = Password::none();
    if key.is_encrypted() {
        password = config.password.existing(&config.hotkey)?;
        key.open(&config.hotkey, &password)?;
    }
    let old = ganglion_base::files::read_system(service.unit_file()).unwrap_or_default();
    let new = unit::with_key(&old, &service, config, key.is_encrypted())?;
    if key.is_encrypted() || new != old {
        service.write(&new, None, password.bytes())?;
    }
    Ok(Some(service))
}
