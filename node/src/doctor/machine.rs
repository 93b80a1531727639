//! Checks of the host: free memory, the open-file limit and the clock.

use std::process::{Command, Stdio};
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::units::{show_bytes, show_ms};
use ganglion_p2p::limits::{PARTNER_PEERS_MAX, SPARE_CONNECTIONS};
use ganglion_runtime::status::memory::Memory;
use ganglion_types::Manifest;

use super::{Report, Target};

/// Free bytes below which a node with a built-in worker is likely to be OOM-killed.
const CRITICAL_MEMORY: u64 = 128 << 20;
/// Free bytes below which memory is a warning.
const LOW_MEMORY: u64 = 512 << 20;
/// File descriptors needed besides peer connections: tables, logs, API sockets and the worker.
const OWN_FILES: u64 = 256;
/// How far the clock may lag behind the certified epochs, to allow for skew between validators.
const CLOCK_SLACK_MS: u64 = 5_000;
/// The shortest epoch that a revision can set.
const SHORTEST_EPOCH_MS: u64 = 2_000;

/// Checks available memory, taking container limits into account.
pub(super) fn memory(report: &mut Report) {
    let Some(Memory { available: free, .. }) = Memory::read() else { return };
    let message = format!("{} of memory free", show_bytes(free));
    if free < CRITICAL_MEMORY {
        report.error(Code::MEMORY, message);
    } else if free < LOW_MEMORY {
        report.warning(Code::MEMORY, message);
    } else {
        report.good("memory", message);
    }
}

pub(super) fn open_files(connections: u32, manifest: Option<&Manifest>, report: &mut Report) {
    let Some(limits) = ganglion_base::files::read_system("/proc/self/limits") else { return };
    let Some(limit) = open_files_limit(&limits) else { return };
    let uids = manifest.map_or(0, |manifest| manifest.hyperparameters.max_allowed_uids);
    let uses_bundles = manifest.is_some_and(|manifest| manifest.task.uses_bundles());
    compare_open_files(limit, connections, uids, uses_bundles, report);
}

/// Counts the partners, whose connections come on top of `max_connections`. With bundles, each also
/// has a spooled file. Without, only a committee member of a full subnet needs them all.
fn compare_open_files(
    limit: u64,
    connections: u32,
    uids: u16,
    uses_bundles: bool,
    report: &mut Report,
) {
    let basic = u64::from(connections) + OWN_FILES;
    let budget = (PARTNER_PEERS_MAX + 2 * SPARE_CONNECTIONS) as u64;
    let partners = if uses_bundles { 2 * u64::from(uids) } else { budget.min(uids.into()) };
    let needed = basic + partners;
    let message = format!("the open-file limit is {limit}; up to {needed} may be needed");
    let hint = format!(
        "Raise the limit: `ulimit -n {0}`, LimitNOFILE={0} in a systemd unit, or lower \
         max_connections.",
        needed.next_power_of_two()
    );
    if limit >= needed {
        report.good("open-files", message);
    } else if uses_bundles || limit < basic {
        report.error_with_hint(Code::OPEN_FILES, message, hint);
    } else {
        report.warning_with_hint(Code::OPEN_FILES, message + " by a committee member", hint);
    }
}

fn open_files_limit(limits: &str) -> Option<u64> {
    let line = limits.lines().find_map(|line| line.strip_prefix("Max open files"))?;
    match line.split_whitespace().next()? {
        "unlimited" => Some(u64::MAX),
        number => number.parse().ok(),
    }
}

/// Detects a slow clock, using the fact that no epoch is certified before its window ends.
pub(super) fn clock(target: &Target, report: &mut Report) {
    let manifest = &target.manifest;
    let now = ganglion_base::units::now_ms();
    let epochs = target.certified.unwrap_or_default();
    if synchronised() == Some(false) {
        report.warning(Code::CLOCK_FREE, "the system does not synchronise its clock");
    }
    compare_clock(now, manifest.genesis_time, (epochs, manifest.epoch_ms), report);
}

fn compare_clock(now: u64, genesis: u64, (epochs, epoch_ms): (u64, u64), report: &mut Report) {
    let behind = |length: u64| {
        let earliest = genesis.saturating_add(epochs.saturating_mul(length));
        Some(earliest.saturating_sub(now)).filter(|behind| epochs > 0 && *behind > CLOCK_SLACK_MS)
    };
    let early = format!("epoch {epochs} is certified but has not ended by the system clock");
    if let Some(behind) = behind(SHORTEST_EPOCH_MS) {
        report.error(
            Code::CLOCK,
            format!("{early}: the clock is at least {} behind", show_ms(behind)),
        );
    } else if let Some(behind) = behind(epoch_ms).map(show_ms) {
        let cause =
            format!("either a revision has shortened the epochs, or the clock is {behind} behind");
        report.note("clock", format!("{early}: {cause}"));
    } else if now < genesis {
        let left = show_ms(genesis - now);
        report.note("clock", format!("genesis is {left} from now, if this clock is right"));
    } else {
        report.good("clock", "consistent with the certified epochs");
    }
}

/// Asks systemd whether NTP has synchronised the clock. Returns `None` without systemd.
fn synchronised() -> Option<bool> {
    let output = Command::new("timedatectl")
        .args(["show", "--property=NTPSynchronized", "--value"])
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()
        .ok()?;
    match String::from_utf8_lossy(&output.stdout).trim() {
        "yes" => Some(true),
        "no" => Some(false),
        _ => None,
    }
}

/// Timeout for one response from another machine.
pub(super) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doctor::Level;

    #[test]
    fn clock_check_allows_for_shortened_epochs() {
        let level = |now| {
            let mut report = Report::default();
            compare_clock(now, 0, (100, 12_000), &mut report);
            report.findings[0].level
        };
        assert_eq!(
            [100_000, 600_000, 1_200_000].map(level),
            [Level::Error, Level::Note, Level::Good]
        );
    }

    #[test]
    fn partners_count_toward_open_files_in_every_round_format() {
        let level = |(spare, uses_bundles): (u64, bool)| {
            let mut report = Report::default();
            compare_open_files(128 + OWN_FILES + spare, 128, 256, uses_bundles, &mut report);
            report.findings[0].level
        };
        assert_eq!(
            [(255, false), (256, false), (511, true), (512, true)].map(level),
            [Level::Warning, Level::Good, Level::Error, Level::Good]
        );
    }

    #[test]
    fn reads_soft_open_file_limit() {
        let limits = "Limit  Soft  Hard\nMax open files            1024    524288   files\n";
        assert_eq!(open_files_limit(limits), Some(1_024));
        assert_eq!(open_files_limit("Max open files   unlimited unlimited files"), Some(u64::MAX));
        assert_eq!(open_files_limit("Max cpu time 1 2"), None);
    }
}
