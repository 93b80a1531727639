//! Confinement by Landlock, which needs no privileges.

use std::error::Error;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, Access as _, AccessFs, CompatLevel, Compatible as _, Ruleset, RulesetAttr as _,
    RulesetCreatedAttr as _, RulesetStatus, Scope, path_beneath_rules,
};
use rustix::process::geteuid;
use rustix::thread::{CapabilitySet, CapabilitySets, capabilities, set_capabilities};

use super::{Confinement, Enforcement};

/// The first Landlock ABI that also restricts pathname Unix sockets.
const COMPLETE: ABI = ABI::V9;
/// Name prefixes of the allowed entries of `/dev`: harmless devices and accelerators.
const DEVICES: [&str; 10] =
    ["null", "zero", "full", "random", "urandom", "nvidia", "dri", "kfd", "dxg", "accel"];

/// What a program keeps of root's capabilities: using the allowed files whoever owns them, pinning
/// memory for a GPU, and low ports. With others, it could read any process's environment in `/proc`.
const CAPABILITIES: CapabilitySet = CapabilitySet::CHOWN
    .union(CapabilitySet::DAC_OVERRIDE)
    .union(CapabilitySet::FOWNER)
    .union(CapabilitySet::IPC_LOCK)
    .union(CapabilitySet::NET_BIND_SERVICE);

fn supports(abi: ABI) -> bool {
    let strict = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    strict.handle_access(AccessFs::from_all(abi)).is_ok()
}

pub(super) fn forbids_moves() -> bool {
    supports(ABI::V1) && !supports(ABI::V2)
}

pub(super) fn enforcement() -> Enforcement {
    if !supports(ABI::V1) {
        Enforcement::None("Landlock is missing from this kernel, or blocked for this process")
    } else if geteuid().is_root() && Path::new("/dev/nvidiactl").exists() {
        Enforcement::Partial(
            "it runs as root, which has other ways to them. CUDA then fails in its child processes \
             (error 304), so use another user",
        )
    } else if geteuid().is_root() {
        Enforcement::Partial("it runs as root, which has other ways to them")
    } else if !supports(ABI::V3) {
        Enforcement::Partial("this kernel lets it empty them, send signals and use Unix sockets")
    } else if !supports(COMPLETE) {
        Enforcement::Partial("this kernel lets it use Unix sockets, such as systemd's or Docker's")
    } else {
        Enforcement::Full
    }
}

/// Restricts the calling thread, as far as the kernel can.
pub(super) fn restrict(rules: &Confinement) -> Result<(), Box<dyn Error>> {
    crate::create_gpu_devices();

    let all = AccessFs::from_all(COMPLETE);
    let read = AccessFs::from_read(COMPLETE);
    let write = all & !(AccessFs::MakeChar | AccessFs::MakeBlock);
    let device = read | AccessFs::WriteFile | AccessFs::Truncate | AccessFs::IoctlDev;
    // CUDA writes to `/proc` to name its threads. Root gets only its own tasks, because it could
    // change kernel settings elsewhere in `/proc`.
    let threads = if geteuid().is_root() { "/proc/self/task" } else { "/proc" };
    let status = Ruleset::default()
        .handle_access(all)?
        .scope(Scope::from_all(COMPLETE))?
        .create()?
        .add_rules(path_beneath_rules(["/proc", "/sys"], read))?
        .add_rules(path_beneath_rules(["/dev"], AccessFs::ReadDir))?
        .add_rules(path_beneath_rules(devices().chain([threads.into()]), device))?
        .add_rules(path_beneath_rules(&rules.list, AccessFs::ReadDir))?
        .add_rules(path_beneath_rules(&rules.read, read))?
        .add_rules(path_beneath_rules(&rules.write, write))?
        .restrict_self()?;
    match status.ruleset {
        RulesetStatus::NotEnforced => Err("Landlock is not available".into()),
        _ => Ok(drop_capabilities()?),
    }
}

/// Landlock has set `no_new_privs`, so `exec` does not give them back to root.
fn drop_capabilities() -> rustix::io::Result<()> {
    let held = capabilities(None)?;
    if CAPABILITIES.contains(held.permitted) {
        // A service's filter of system calls may forbid the call below.
        return Ok(());
    }
    let kept = held.permitted & CAPABILITIES;
    let inheritable = held.inheritable & kept;
    set_capabilities(None, CapabilitySets { effective: kept, permitted: kept, inheritable })
}

fn devices() -> impl Iterator<Item = PathBuf> {
    let is_usable = |name: &str| DEVICES.iter().any(|start| name.starts_with(start));
    let all = std::fs::read_dir("/dev").into_iter().flatten().flatten();
    all.filter(move |entry| is_usable(&entry.file_name().to_string_lossy()))
        .map(|entry| entry.path())
}
