//! Checks that the node's user can open the files in its data directory.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::files::shell_word;

use super::Report;

/// Directories whose contents belong to workers or to submissions.
const FOREIGN: [&str; 5] = ["home", "worker", "installed", "sdk", "unpacked"];
/// How the names of the files that a node writes begin.
const OWN: &str = "agreement- anchors certificates eras home local- lock milestones packages results \
    settings.lock signer snapshots state submissions watermark worker";
const DEPTH_MAX: usize = 3;

pub(super) fn check(dir: &Path, report: &mut Report) {
    let Ok(meta) = dir.metadata() else { return };
    // Root asks on behalf of the directory's owner, as whom a service runs.
    let own = rustix::process::geteuid();
    let user = if own.is_root() { meta.uid() } else { own.as_raw() };
    let mut closed = Vec::new();
    if user != 0 {
        collect(dir, (user, meta.gid()), DEPTH_MAX, &mut closed);
    }
    let Some((path, meta)) = closed.first() else { return };
    let others =
        if closed.len() > 1 { format!(", nor {} more", closed.len() - 1) } else { String::new() };
    let word = shell_word(&dir.to_string_lossy());
    report.error_with_hint(
        Code::NOT_WRITABLE,
        format!(
            "user {user} cannot open {} (owner {}, mode {:04o}){others}",
            path.display(),
            meta.uid(),
            meta.mode() & 0o7777
        ),
        format!("Run: sudo chown -R {user} {word} && sudo chmod -R u+rwX {word}"),
    );
}

fn collect(
    dir: &Path,
    (user, group): (u32, u32),
    depth: usize,
    closed: &mut Vec<(PathBuf, Metadata)>,
) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let Ok(meta) = entry.metadata() else { continue };
        let name = entry.file_name().to_string_lossy().into_owned();
        // Settings are only read, or replaced whole.
        let is_setting = [".toml", ".json", ".token"].iter().any(|suffix| name.ends_with(suffix));
        if depth == DEPTH_MAX && !is_setting && !OWN.split(' ').any(|start| name.starts_with(start))
        {
            continue;
        }
        let needed = if meta.is_dir() {
            0o7
        } else if is_setting {
            0o4
        } else {
            0o6
        };
        let shift = if meta.uid() == user {
            6
        } else if meta.gid() == group {
            3
        } else {
            0
        };
        if (meta.mode() >> shift) & needed != needed {
            closed.push((entry.path(), meta));
        } else if meta.is_dir() && depth > 0 && !FOREIGN.contains(&name.as_str()) {
            collect(&entry.path(), (user, group), depth - 1, closed);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_read_only_log_is_named_and_read_only_settings_are_not() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("results")).unwrap();
        for name in ["node.toml", "results/1.log"] {
            let file = fs::File::create(dir.path().join(name)).unwrap();
            file.set_permissions(fs::Permissions::from_mode(0o444)).unwrap();
        }
        let owner = dir.path().metadata().unwrap();
        let mut closed = Vec::new();
        collect(dir.path(), (owner.uid(), owner.gid()), DEPTH_MAX, &mut closed);
        assert_matches!(&closed[..], [(path, _)] if path.ends_with("results/1.log"));
    }
}
