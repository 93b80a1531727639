//! Selects the files of a backup, and opens them as they were at one moment.
//!
//! A node only appends to its history's files, or replaces them whole. An open file, read up to the
//! length that it had, therefore stays valid whatever the node does next.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirEntryExt as _;
use std::path::{Component, Path, PathBuf};

use rustix::fs::{Mode, OFlags, openat};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::cli::exit::Failure;
use crate::diagnostics::Code;
use crate::files::FileError;

/// The name of the empty file that ends a backup.
pub(super) const END: &str = "backup.end";
/// The history, besides the certificate log.
const HISTORY: [&str; 4] = ["snapshots", "results", "eras", "milestones"];
const OTHERS: &str = "node.toml last-run.json role python working-directory coldkey joined.json \
    relaunched.json relaunched-as package-consent.json api-keys.json api-key-usage.json \
    service-factors.json local-retention local-scores local-weights submissions worker \
    packages/archives packages/memory.json audit.token";
const ATTEMPTS: usize = 20;

/// An open file, with its path in the data directory.
pub(super) struct Source {
    pub(super) name: PathBuf,
    pub(super) file: File,
    pub(super) length: u64,
}

fn is_log(name: &Path) -> bool {
    name.to_str().is_some_and(|name| name.starts_with("certificates") && name.ends_with(".log"))
        && name.components().count() == 1
}

fn is_history(name: &Path) -> bool {
    is_log(name) || HISTORY.iter().any(|part| name.starts_with(part))
}

/// Whether a backup may contain this path of the data directory.
pub(super) fn is_included(name: &Path) -> bool {
    let is_listed = is_history(name)
        || name.to_string_lossy().starts_with("fork-")
        || OTHERS.split(' ').any(|part| name.starts_with(part));
    is_listed
        && !name.starts_with("submissions/unpacked")
        && name.components().all(|part| matches!(part, Component::Normal(_)))
}

/// Lists the included regular files, each with its inode. Only links at the top are followed.
fn list(dir: &Path) -> Result<BTreeSet<(PathBuf, u64)>, FileError> {
    let mut files = BTreeSet::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let path = dir.join(&folder);
        let entries = fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        for entry in unless_gone(entries, &path)?.unwrap_or_default() {
            let name = folder.join(entry.file_name());
            if !is_included(&name) && name != Path::new("packages") {
                continue;
            }
            let kind = if path == dir { entry.path().metadata() } else { entry.metadata() };
            let Some(kind) = unless_gone(kind, &entry.path())? else { continue };
            if kind.is_dir() {
                folders.push(name);
            } else if kind.is_file() && is_included(&name) {
                files.insert((name, entry.ino()));
            }
        }
    }
    Ok(files)
}

fn unless_gone<T>(result: io::Result<T>, path: &Path) -> Result<Option<T>, FileError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(FileError::Io { verb: "read", path: path.into(), source }),
    }
}

/// Opens a file without following a worker's links, which could lead to keys. The operator may link
/// a whole part of the data directory to another disk.
fn open_one(dir: &Path, name: &Path) -> io::Result<Source> {
    let mut flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    flags.set(OFlags::NOFOLLOW, crate::doctor::is_of_another_user(dir));
    let mut file = File::open(dir)?;
    for part in name {
        file = openat(&file, part, flags, Mode::empty())?.into();
        flags |= OFlags::NOFOLLOW;
    }
    Ok(Source { name: name.into(), length: file.metadata()?.len(), file })
}

/// Opens all files of a backup. Starts again if the node adds, replaces or deletes a file of its
/// history meanwhile.
pub(super) fn open(dir: &Path) -> Result<Vec<Source>, Failure> {
    let limit = getrlimit(Resource::Nofile);
    // If this fails, a long history reports too many open files.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
    for _ in 0..ATTEMPTS {
        let before = list(dir)?;
        if !before.iter().any(|(name, _)| is_log(name)) {
            let message = format!("{} contains no node's data", dir.display());
            return Err(Failure::input(Code::NOT_INITIALISED, message));
        }
        let mut names: Vec<&Path> = before.iter().map(|(name, _)| name.as_path()).collect();
        // The log comes last, so that it reaches at least as far as the results.
        names.sort_by_key(|name| is_log(name));
        let mut sources = Vec::new();
        for name in names {
            sources.extend(unless_gone(open_one(dir, name), &dir.join(name))?);
        }
        if !before.symmetric_difference(&list(dir)?).any(|(name, _)| is_history(name)) {
            return Ok(sources);
        }
    }
    Err(Failure::check(Code::ARCHIVE_FILE, "the node's history changes too fast for a backup")
        .with_hint("Repeat this command once the node has synced."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operators_link_is_followed_and_a_workers_is_not() {
        let [dir, disk] = [0; 2].map(|_| tempfile::tempdir().unwrap());
        fs::write(disk.path().join("file"), "x").unwrap();
        fs::create_dir(dir.path().join("worker")).unwrap();
        for link in ["snapshots", "worker/keys"] {
            std::os::unix::fs::symlink(disk.path(), dir.path().join(link)).unwrap();
        }
        let names: Vec<_> = list(dir.path()).unwrap().into_iter().map(|(name, _)| name).collect();
        assert_eq!(names, [Path::new("snapshots/file")]);
        assert!(open_one(dir.path(), &names[0]).is_ok());
        assert!(open_one(dir.path(), "worker/keys/file".as_ref()).is_err());
    }

    #[test]
    fn a_backup_never_has_signing_history_tokens_or_outside_paths() {
        let excluded = "watermark signer retired agreement-1.log local-sealed local-voted local-resumed \
            api.token anchors/witness.log state/db worker/../watermark /etc/passwd submissions/unpacked/a";
        assert_eq!(excluded.split(' ').find(|name| is_included(name.as_ref())), None);
        let included = "certificates-00000001.log eras packages/archives/a/index fork-7 node.toml";
        assert!(included.split(' ').all(|name| is_included(name.as_ref())));
    }
}
