//! Keeps the membership in the data directory, so that a restart hides no fault.

use std::path::Path;

use ganglion_base::files::{self, Access};
use ganglion_config::intended_role;
use ganglion_config::settings::Config;
use ganglion_storage::was_exported;
use ganglion_types::{Hotkey, Role};

use super::membership::Membership;
use super::{Setup, observe_outdated};
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::outcomes";

/// Like the other reports, the file is in backups, and stays with the parent after a relaunch.
const FILE: &str = "reports/membership.json";
const FILE_BYTES: u64 = 4 * 1_024;

/// Loads what the node remembers of its role. Call it before the driver starts.
pub fn load_outcomes(view: &View, config: &Config) {
    let configured_role = config.package_worker().or(intended_role::read(&config.data_dir));
    load_from(view, &config.data_dir, configured_role);
}

pub(super) fn load_from(view: &View, dir: &Path, configured_role: Option<Role>) {
    let file = dir.join(FILE);

    // A key whose slashing-protection data was exported works on another machine now.
    let is_here = |known: &Membership| {
        known.hotkey.parse::<Hotkey>().is_ok_and(|hotkey| !was_exported(dir, hotkey.as_bytes()))
    };
    view.outcomes.membership.send_replace(read(&file).filter(is_here));
    view.outcomes.setup.get_or_init(|| Setup { file, configured_role });
    observe_outdated(view);
}

/// A missing or damaged file counts as empty, since the ledger shows a working node's role again.
fn read(file: &Path) -> Option<Membership> {
    serde_json::from_slice(&files::read_bytes(file, FILE_BYTES).ok()?).ok()?
}

/// Stores each change of the membership, off the driver's thread. Runs until it is aborted.
pub async fn store_outcomes(view: View) {
    let Some(setup) = view.outcomes.setup.get() else { return };
    let mut changes = view.outcomes.membership.subscribe();
    loop {
        let known = changes.borrow_and_update().clone().filter(|known| !known.is_provisional);
        let file = setup.file.clone();
        // The write has no result, and is cancelled only when the runtime shuts down.
        let _ = tokio::task::spawn_blocking(move || write(&file, known.as_ref())).await;

        if changes.changed().await.is_err() {
            return;
        }
    }
}

pub(super) fn write(file: &Path, known: Option<&Membership>) {
    let Some(known) = known else {
        // An observer has nothing to remember, so usually there is no such file.
        let _ = std::fs::remove_file(file);
        return;
    };

    let bytes = serde_json::to_vec(known).unwrap_or_default();
    // A failure to create the directory is reported by the write.
    let _ = file.parent().map(std::fs::create_dir);
    if let Err(error) = files::write_atomic(file, &bytes, Access::Private, true) {
        tracing::warn!(target: LOG, %error, "cannot save this node's role, so a restart may forget it");
    }
}
