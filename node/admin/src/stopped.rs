//! Opens the files of a node that does not run.

use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind};
use ganglion_config::settings::Config;
use ganglion_storage::{OpenError, Recovered, Store};
use ganglion_types::Hotkey;

use crate::progress::Progress;

/// Opens the store, which may take a migration.
pub fn open_store(
    dir: &Path,
    subnet: [u8; 32],
    progress: &mut dyn Progress,
) -> Result<(Store, Recovered), OpenError> {
    let mut count = |done, all| progress.count("epochs migrated", done, all);
    let opened = Store::open_with_progress(dir, subnet, &mut count);
    progress.finish();
    opened
}

/// Reads the node's public key, which needs no password.
pub fn hotkey(config: &Config) -> Result<Hotkey, Failure> {
    let file = KeyFile::read(&config.hotkey)?;
    let path = config.hotkey.clone();
    if file.kind() != KeyKind::Hotkey {
        let found = file.kind();
        let expected = KeyKind::Hotkey;
        return Err(KeyError::WrongKind { path, found, expected }.into());
    }
    file.public().map(Hotkey::new).ok_or_else(|| {
        Failure::input(Code::KEY_WITHOUT_ADDRESS, format!("{} has no public key", path.display()))
    })
}
