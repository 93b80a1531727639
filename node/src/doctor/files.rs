//! Checks of the manifest, the hotkey and the data directory.

use std::path::Path;
use std::{fs, io};

use ganglion_base::diagnostics::Code;
use ganglion_base::files;
use ganglion_base::units::show_bytes;
use ganglion_config::keys::{KeyFile, KeyKind, PasswordSource};
use ganglion_config::manifest::{self, Committee};
use ganglion_config::settings::Config;
use ganglion_runtime::Obstacle;
use ganglion_storage::{Contents, DirectoryLock, Holder, OpenError, SigningStatus, inspect};
use ganglion_types::{Hotkey, Manifest};

use super::{LoadedKey, Report, Target};
use crate::node::NodeError;

/// Free bytes below which disk space is an error, because the next epochs may not fit.
const CRITICAL_SPACE: u64 = 64 << 20;
/// Free bytes below which disk space is a warning.
const LOW_SPACE: u64 = 1 << 30;
/// Network file systems, whose locks and fsync may lack the guarantees that a node needs.
const NETWORK_DISKS: [&str; 8] =
    ["nfs", "nfs4", "cifs", "smb3", "smbfs", "9p", "fuse.sshfs", "fuse.s3fs"];

pub(super) fn manifest(config: &Config, report: &mut Report) -> Option<Manifest> {
    match manifest::load(&config.manifest) {
        Ok(manifest) => {
            let id = manifest.subnet_id().to_hex();
            let count = manifest.participants.len();
            let name = &manifest.name;
            let short = id.get(..8).unwrap_or(&id);
            report.good(
                "manifest",
                format!(
                    "subnet {name} ({short}), {} at genesis",
                    ganglion_base::text::counted(count, "uid")
                ),
            );
            Some(manifest)
        }
        Err(error) => {
            report.failed(Code::MANIFEST, &error);
            None
        }
    }
}

/// Warns if one coldkey can halt the subnet at genesis. Skipped for a running node, which reports
/// on the current stake.
pub(super) fn stake(manifest: &Manifest, report: &mut Report) {
    let committee = Committee::at_genesis(manifest);
    if let [(coldkey, largest), ..] = committee.holders[..]
        && committee.members.len() > 1
        && largest >= committee.to_halt()
    {
        report.warning_with_hint(Code::STAKE_CONCENTRATED, format!(
                "the coldkey {} holds {} of the committee's stake at genesis: no epoch can be certified without it",
                crate::abbreviation::short(&coldkey.to_string()),
                committee.share(largest)
            ), "Spread the stake with `ganglion delegate`, or change the manifest before genesis.");
    }
}

pub(super) fn key(
    config: &Config,
    manifest: Option<&Manifest>,
    report: &mut Report,
) -> Option<LoadedKey> {
    let path = &config.hotkey;
    let file = match KeyFile::read(path) {
        Ok(file) => file,
        Err(error) => {
            report.failed(Code::KEY, &error);
            return None;
        }
    };

    let prompts = matches!(config.password, PasswordSource::Ask(_)) && file.is_encrypted();
    let service = ganglion_admin::service::of_node(&config.data_dir);
    if prompts && !service.is_some_and(|service| service.supplies_password()) {
        report.warning(
            Code::KEY_PASSWORD,
            "the hotkey is encrypted and no password_file is set: the password must be typed \
             at each start",
        );
    }
    let pair = if prompts {
        None
    } else {
        match KeyFile::load(path, KeyKind::Hotkey, &config.password) {
            Ok(pair) => Some(pair),
            Err(error) => {
                report.failed(Code::KEY, &error);
                return None;
            }
        }
    };

    let hotkey = Hotkey::new(file.public()?);
    let listed = manifest.and_then(|manifest| {
        manifest.participants.iter().position(|listed| listed.hotkey == hotkey)
    });
    let location = match listed {
        Some(uid) => format!("uid {uid} at genesis"),
        None => "no uid at genesis; `ganglion status` shows its role now".into(),
    };
    report.good("key", format!("hotkey {hotkey}, {location}"));
    Some(LoadedKey { hotkey, pair })
}

/// Runs the data directory checks that need no manifest. Returns whether the directory exists.
pub(super) fn directory(config: &Config, report: &mut Report) -> bool {
    let dir = &config.data_dir;
    if !dir.is_dir() {
        report.error_with_hint(
            Code::NOT_INITIALISED,
            format!("data directory not found: {}", dir.display()),
            "Create it with `ganglion init --manifest FILE --hotkey NAME`, or name another node with --node.",
        );
        return false;
    }
    file_system(dir, report);
    space(dir, report);
    true
}

pub(super) fn data(target: &mut Target, report: &mut Report) {
    if !directory(&target.config, report) {
        return;
    }
    // Later checks must know that the node runs, even if its files cannot be read.
    if let Ok(Holder::Process(pid)) = DirectoryLock::holder(&target.config.data_dir) {
        target.lock_holder = Some(pid);
    }
    let subnet = *target.manifest.subnet_id().as_bytes();
    let hotkey = target.key.as_ref().map(|key| key.hotkey.as_bytes());
    let contents = match inspect(&target.config.data_dir, subnet, hotkey) {
        Ok(contents) => contents,
        Err(error @ OpenError::OtherSubnet { .. }) => {
            return report.error(Code::OTHER_SUBNET, error.to_string());
        }
        Err(error @ OpenError::Damaged { .. }) => {
            return report.failed(Code::DAMAGED, &NodeError::from(error));
        }
        Err(error) => return report.failed(Code::DATA, &NodeError::from(error)),
    };
    if target.lock_holder.is_none() {
        writable(&target.config.data_dir, report);
    }
    target.certified = contents.certificates.as_ref().ok().and_then(|range| range.map(|all| all.1));
    check_contents(target, &contents, report);
}

fn check_contents(target: &Target, contents: &Contents, report: &mut Report) {
    let flag = target.flag();
    let recover = format!(
        "`ganglion recover --dry-run {flag}` shows the damage and the planned repairs; run it without \
         --dry-run to apply them."
    );
    let before = report.findings.len();

    if let Err(error) = &contents.certificates {
        let message = format!("the certificate log: {error}");
        report.error_with_hint(Code::DAMAGED, message, recover.as_str());
    }
    match &contents.watermark {
        Err(error) => report.error_with_hint(Code::DAMAGED, format!("the watermark: {error}"), recover.as_str()),
        Ok(_) if contents.standing.as_ref().is_some_and(SigningStatus::is_retired) => report.error_with_hint(
            Code::RETIRED,
            "this node does not sign because its slashing-protection data was exported: its key may be signing elsewhere",
            format!(
                "Use the key on the node that imported the data. If it was never imported, run `ganglion keys history \
                 reinstate --yes {flag}`."
            ),
        ),
        _ => signing_suspension(contents, report),
    }
    for (epoch, _) in &contents.forks {
        let message = format!("epoch {epoch} has two certified cuts: the node is frozen");
        report.error(Code::FORKED, message);
    }

    let config = &target.config;
    let epoch = target.certified.unwrap_or_default();
    // A running node reports this as a notice.
    if target.lock_holder.is_none()
        && let Some(obstacle) = Obstacle::read(&config.data_dir, epoch, config.checkpoint)
    {
        let cause = ganglion_base::text::line(&obstacle.cause).to_string();
        report.error_with_hint(Code::NEEDS_CHECKPOINT, cause, Obstacle::REMEDY);
    }
    for path in &contents.set_aside {
        let path = path.display();
        let note =
            format!("{path} was damaged and quarantined; remove it when you no longer need it");
        report.note("set-aside", note);
    }
    for path in &contents.strays {
        report.note("stray", format!("{} was not created by ganglion", path.display()));
    }

    if report.findings.len() == before {
        let last = match target.certified {
            Some(epoch) => format!("certified up to epoch {epoch}"),
            None => "no epoch yet".into(),
        };
        report.good("data", last);
    }
}

fn signing_suspension(contents: &Contents, report: &mut Report) {
    let until = match &contents.standing {
        Some(SigningStatus::MuteThrough { epoch }) => format!("through epoch {epoch}"),
        Some(SigningStatus::MuteUnknown) => {
            "until it has listened for its key for a few epochs".into()
        }
        _ => return,
    };
    report.warning_with_hint(
        Code::MUTE,
        format!("the node does not sign {until}: its record of earlier signatures is incomplete"),
        "Signing resumes automatically once the other nodes have certified those epochs. If they cannot \
         without this node, run `ganglion keys history resume`. Never restore an older data directory.",
    );
}

fn space(dir: &Path, report: &mut Report) {
    let Ok(free) = ganglion_base::available_space(dir) else { return };
    let message = format!("{} of disk space free for {}", show_bytes(free), dir.display());
    if free < CRITICAL_SPACE {
        report.error(Code::DISK_FULL, message);
    } else if free < LOW_SPACE {
        report.warning(Code::DISK_LOW, message);
    } else {
        report.good("disk", message);
    }
}

/// Reports a read-only, network, in-memory or container file system under `dir`.
fn file_system(dir: &Path, report: &mut Report) {
    let Ok(dir) = dir.canonicalize() else { return };
    let Some(mounts) = ganglion_base::files::read_system("/proc/self/mounts") else { return };
    let Some((kind, options)) = mount_of(&dir, &mounts) else { return };

    let options: Vec<&str> = options.split(',').collect();
    if options.contains(&"ro") {
        report.error(
            Code::READ_ONLY,
            format!("{} is on a file system that is mounted read-only", dir.display()),
        );
    }
    if NETWORK_DISKS.contains(&kind) {
        report.warning(
            Code::DISK_NETWORK,
            format!("{} is on a network file system ({kind})", dir.display()),
        );
    } else if ["tmpfs", "ramfs"].contains(&kind) {
        report.warning(
            Code::DISK_MEMORY,
            format!(
                "{} is in memory ({kind}): it is lost when the machine restarts",
                dir.display()
            ),
        );
    } else if kind == "overlay" {
        report.warning(
            Code::DISK_CONTAINER,
            format!(
                "{} is in the writable layer of a container and is lost when the container is removed",
                dir.display()
            ),
        );
    }
}

/// Finds the type and options of the mount containing `dir` in the text of `/proc/self/mounts`. The
/// longest mount point wins, and the later entry breaks ties.
fn mount_of<'a>(dir: &Path, mounts: &'a str) -> Option<(&'a str, &'a str)> {
    let lines = mounts.lines().filter_map(|line| {
        let mut words = line.split(' ');
        let _device = words.next()?;
        let location = words.next()?;
        let kind = words.next()?;
        let options = words.next()?;
        let location = location.replace("\\040", " ");
        dir.starts_with(&location).then_some((location.len(), kind, options))
    });
    lines.max_by_key(|(length, ..)| *length).map(|(_, kind, options)| (kind, options))
}

/// Checks write access by creating a file, the only test that covers every access control. Also
/// warns if other users can write.
fn writable(dir: &Path, report: &mut Report) {
    let probe = dir.join(format!(".doctor-{}.tmp", std::process::id()));
    let tried = fs::write(&probe, b"written and removed by ganglion doctor\n");
    // Remove the file even after a failed write, because a full disk leaves an empty one.
    let removed = fs::remove_file(&probe);
    if let Err(error) = tried.and(removed)
        && error.kind() != io::ErrorKind::ReadOnlyFilesystem
    {
        report.error(Code::NOT_WRITABLE, format!("cannot write to {}: {error}", dir.display()));
    }
    if let Ok(meta) = fs::metadata(dir) {
        use std::os::unix::fs::PermissionsExt as _;
        let mode = meta.permissions().mode() & 0o7777;
        if mode & 0o022 != 0 {
            let word = files::shell_word(&dir.display().to_string());
            report.warning_with_hint(
                Code::DIRECTORY_OPEN,
                format!("other users can modify files in {} (mode {mode:04o})", dir.display()),
                format!("Run: chmod go-w {word}"),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn picks_longest_then_latest_mount() {
        let mounts = "/dev/a / ext4 rw 0 0\ntmpfs /d tmpfs rw,size=1k 0 0\nx /data\\040x nfs4 ro 0 0\n\
                      /dev/b /d xfs rw 0 0\nbroken\n";
        assert_eq!(mount_of(Path::new("/d/node"), mounts), Some(("xfs", "rw")));
        assert_eq!(mount_of(Path::new("/data"), mounts), Some(("ext4", "rw")));
        assert_eq!(mount_of(Path::new("/data x/n"), mounts), Some(("nfs4", "ro")));
    }
}
