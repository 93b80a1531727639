//! Checks that a competition's validator has the disk for a full heat. Without it, the validator
//! publishes no scores, and a flood of entries could stop the competition.

use std::path::Path;

use ganglion_api::room::least_room;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_config::settings::Config;
use ganglion_package::RESERVE_BYTES;
use ganglion_runtime::TESTNET_MARKER;
use ganglion_types::Manifest;

use super::Report;
use crate::cli::output;

const HINT: &str = "Free disk space, or raise submission_quota if it is set. The committee can \
    lower competition.max_bytes instead, or max_allowed_uids and max_validators.";

/// Returns the bytes that a full heat takes; 0 without heats.
pub(crate) fn needed(manifest: &Manifest) -> u64 {
    let rules = &manifest.hyperparameters;
    let tracks = manifest.extensions.tracks.tracks.active().count().max(1);
    if rules.extensions.has_heats() { least_room(rules, tracks) } else { 0 }
}

/// Describes the lack of room for a full heat, if there is one.
pub(crate) fn shortage(config: &Config, manifest: &Manifest) -> Option<String> {
    let needed = Some(needed(manifest)).filter(|bytes| *bytes > 0)?;
    // A founder is asked before its data directory exists.
    let free =
        config.data_dir.ancestors().find_map(|dir| ganglion_base::available_space(dir).ok())?;
    let stored = bytes_below(&config.data_dir.join("submissions"));
    let on_disk = free.saturating_add(stored).saturating_sub(RESERVE_BYTES);
    let room = on_disk.min(config.values.submission_quota.unwrap_or(u64::MAX));
    (room < needed).then(|| {
        let [needed, room] = [needed, room].map(show_bytes);
        format!("a full heat needs {needed} of disk, and this node has room for {room}")
    })
}

/// Fails without room for a full heat. A subnet that only this machine can reach gets a warning
/// instead, because no stranger can fill its heats.
pub(crate) fn require(config: &Config, manifest: &Manifest) -> Result<(), Failure> {
    let Some(message) = shortage(config, manifest) else { return Ok(()) };
    if !is_local(config) {
        return Err(Failure::check(Code::DISK_LOW, message).with_hint(HINT));
    }
    output::note(&format!("Warning: {message}."));
    Ok(())
}

pub(super) fn check(config: &Config, manifest: &Manifest, report: &mut Report) {
    match shortage(config, manifest) {
        Some(message) if is_local(config) => report.note("room", message),
        Some(message) => report.error_with_hint(Code::DISK_LOW, message, HINT),
        None if needed(manifest) == 0 => {}
        None => {
            report.good("room", format!("a full heat fits, with {}", show_bytes(needed(manifest))));
        }
    }
}

fn is_local(config: &Config) -> bool {
    let mut addresses = config.listen.iter().chain(&config.bootnodes).map(ToString::to_string);
    config.data_dir.join(TESTNET_MARKER).exists()
        || addresses
            .all(|address| address.starts_with("/ip4/127.") || address.starts_with("/ip6/::1/"))
}

/// Returns the size of a directory's files. It follows no links, and skips what it cannot read.
fn bytes_below(dir: &Path) -> u64 {
    let entries = dir.read_dir().into_iter().flatten().flatten();
    let sizes = entries.filter_map(|entry| {
        let metadata = entry.metadata().ok()?;
        Some(if metadata.is_dir() { bytes_below(&entry.path()) } else { metadata.len() })
    });
    sizes.sum()
}

#[cfg(test)]
mod tests {
    use ganglion_config::home::Home;
    use ganglion_config::settings::{ConfigArgs, resolve};
    use ganglion_testnet::spec::{Flags, Spec};

    use super::*;

    #[test]
    fn only_a_reachable_validator_of_heats_is_refused_for_its_quota() {
        let dir = tempfile::tempdir().unwrap();
        for (rules, host, quota, is_allowed) in [
            (6, "0.0.0.0", "1MiB", false),
            (6, "0.0.0.0", "auto", true),
            (6, "127.0.0.1", "1MiB", true),
            (5, "0.0.0.0", "1MiB", true),
        ] {
            let text = format!("rules = {rules}\nrunner = 'r'\n[competition]\nmax_bytes = '64KiB'");
            let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
            let manifest = ganglion_testnet::genesis::base_manifest(&spec).unwrap();
            let args = ConfigArgs {
                data_dir: Some(dir.path().join("node")),
                listen: vec![format!("/ip4/{host}/tcp/7800")],
                ..ConfigArgs::default()
            };
            let variable = |name: &str| (name == "GANGLION_SUBMISSION_QUOTA").then(|| quota.into());
            let config = resolve(&args, &Home::new(Some(dir.path().into())), &variable).unwrap();
            assert_eq!(require(&config, &manifest).is_ok(), is_allowed, "{rules} {host} {quota}");
        }
    }
}
