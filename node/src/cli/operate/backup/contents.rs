//! Selects, lists and opens the files of a backup.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};

use rustix::fs::{Mode, OFlags, openat};

use crate::files::FileError;

/// The history, besides the certificate log and the proofs of forks.
const HISTORY: [&str; 5] = ["snapshots", "results", "eras", "milestones", "backfill"];
const OTHERS: &str = "node.toml last-run.json role track python working-directory coldkey \
    joined.json relaunched.json relaunched-as package-consent.json api-keys.json api-key-usage.json \
    service-factors.json local-retention local-scores local-weights submissions worker \
    packages/archives packages/memory.json audit.token scorer-records.json scorer-records";

/// The sets of files that are copied together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Group {
    History,
    Worker,
    /// Files that do not depend on each other.
    Others,
}

impl Group {
    pub(super) fn of(name: &Path) -> Self {
        if is_history(name) {
            Self::History
        } else if name.starts_with("worker") {
            Self::Worker
        } else {
            Self::Others
        }
    }
}

/// Tells the versions of a file apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Stamp {
    pub(super) inode: u64,
    pub(super) length: u64,
    /// Seconds and nanoseconds of the last change. Unlike the modification time, no program sets it.
    pub(super) changed: (i64, i64),
}

impl Stamp {
    fn of(meta: &Metadata) -> Self {
        Self { inode: meta.ino(), length: meta.len(), changed: (meta.ctime(), meta.ctime_nsec()) }
    }
}

/// Files by their paths in the data directory.
pub(super) type Listing = BTreeMap<PathBuf, Stamp>;

/// An open file, with its path in the data directory.
pub(super) struct Source {
    pub(super) name: PathBuf,
    pub(super) file: File,
    pub(super) stamp: Stamp,
}

pub(super) fn is_log(name: &Path) -> bool {
    name.to_str().is_some_and(|name| name.starts_with("certificates") && name.ends_with(".log"))
        && name.components().count() == 1
}

fn is_history(name: &Path) -> bool {
    is_log(name)
        || name.to_string_lossy().starts_with("fork-")
        || HISTORY.iter().any(|part| name.starts_with(part))
}

/// Whether a backup may contain this path of the data directory.
pub(super) fn is_included(name: &Path) -> bool {
    let is_listed = is_history(name) || OTHERS.split(' ').any(|part| name.starts_with(part));
    is_listed
        && !name.starts_with("submissions/unpacked")
        && name.components().all(|part| matches!(part, Component::Normal(_)))
}

/// Lists a group's regular files. Only links at the top are followed.
pub(super) fn list(dir: &Path, group: Group) -> Result<Listing, FileError> {
    let mut files = Listing::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let path = dir.join(&folder);
        let entries = fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        for entry in unless_gone(entries, &path)?.unwrap_or_default() {
            let name = folder.join(entry.file_name());
            let is_wanted = is_included(&name) || name == Path::new("packages");
            if !is_wanted || Group::of(&name) != group || is_unfinished(&name) {
                continue;
            }
            let kind = if path == dir { entry.path().metadata() } else { entry.metadata() };
            let Some(kind) = unless_gone(kind, &entry.path())? else { continue };
            if kind.is_dir() {
                folders.push(name);
            } else if kind.is_file() && is_included(&name) {
                files.insert(name, Stamp::of(&kind));
            }
        }
    }
    Ok(files)
}

fn is_unfinished(name: &Path) -> bool {
    is_history(name) && (name.ends_with("joining") || name.extension() == Some("new".as_ref()))
}

/// The files that were added, changed or deleted between two listings.
pub(super) fn differences(before: &Listing, after: &Listing) -> BTreeSet<PathBuf> {
    let names = before.keys().chain(after.keys());
    names.filter(|name| before.get(*name) != after.get(*name)).cloned().collect()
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
    Ok(Source { name: name.into(), stamp: Stamp::of(&file.metadata()?), file })
}

/// Opens a listed file; `None` if it has been deleted.
pub(super) fn open(dir: &Path, name: &Path) -> Result<Option<Source>, FileError> {
    unless_gone(open_one(dir, name), &dir.join(name))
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
        let names: Vec<_> = list(dir.path(), Group::History).unwrap().into_keys().collect();
        assert!(list(dir.path(), Group::Worker).unwrap().is_empty());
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
