//! Checks the keys that a manifest names. A manifest that fails these checks still loads.

use std::collections::BTreeSet;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::address::problems_in;
use ganglion_types::{Coldkey, Manifest};

use crate::cli::common::address::is_local_hotkey;
use crate::cli::{Global, output};

/// Rejects a new manifest with keys that cannot sign, and warns about hotkeys used as coldkeys.
pub(crate) fn require_usable(global: &Global, manifest: &Manifest) -> Result<(), Failure> {
    let problems = problems_in(manifest);
    if !problems.is_empty() {
        return Err(Failure::input(Code::ADDRESS_CANNOT_SIGN, problems.join("; ")));
    }
    let local = manifest.owner.filter(|owner| is_local_hotkey(global, owner.as_bytes()));
    for coldkey in &hotkeys_as_coldkeys(manifest) | &local.into_iter().collect() {
        output::note(&format!("Warning: {}", role_warning(&coldkey)));
    }
    Ok(())
}

/// Returns warnings about keys that cannot sign and hotkeys used as coldkeys in an existing
/// manifest.
pub(super) fn warnings(manifest: &Manifest) -> Vec<String> {
    let unusable = problems_in(manifest).into_iter().map(|problem| format!("{problem}."));
    unusable.chain(hotkeys_as_coldkeys(manifest).iter().map(role_warning)).collect()
}

fn hotkeys_as_coldkeys(manifest: &Manifest) -> BTreeSet<Coldkey> {
    let hotkeys: BTreeSet<_> =
        manifest.participants.iter().map(|participant| participant.hotkey.as_bytes()).collect();
    let owners = manifest.participants.iter().map(|participant| participant.coldkey);
    let accounts = manifest.accounts.iter().map(|(coldkey, _)| *coldkey);
    let coldkeys = manifest.owner.into_iter().chain(owners).chain(accounts);
    coldkeys.filter(|coldkey| hotkeys.contains(coldkey.as_bytes())).collect()
}

fn role_warning(coldkey: &Coldkey) -> String {
    format!(
        "{coldkey} is a hotkey but holds funds as a coldkey, so its node's machine can spend them."
    )
}
