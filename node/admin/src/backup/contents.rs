//! Selects, lists and opens the files of a backup.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};

use ganglion_base::files::FileError;
use ganglion_config::settings::{FILE_NAME, MANIFEST_NAME};
use ganglion_storage::files::layout::{Backup, Part, is_parent_dir};
use rustix::fs::{Mode, OFlags, openat};

/// What a parent's directory needs besides its history, in order to be read but never run.
const OF_PARENT: [&str; 3] = [MANIFEST_NAME, FILE_NAME, "relaunched-as"];

/// The sets of files that are copied together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Group {
    History,
    Worker,
    /// Files that do not depend on each other.
    Others,
}

impl Group {
    pub(crate) fn of(name: &Path) -> Self {
        match column(name) {
            Backup::History => Self::History,
            Backup::Worker => Self::Worker,
            Backup::Alone | Backup::Never => Self::Others,
        }
    }
}

/// Tells the versions of a file apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    pub(crate) inode: u64,
    pub(crate) length: u64,
    /// Seconds and nanoseconds of the last change. Unlike the modification time, no program sets it.
    pub(crate) changed: (i64, i64),
    pub(crate) is_executable: bool,
}

impl Stamp {
    fn of(meta: &Metadata) -> Self {
        Self {
            inode: meta.ino(),
            length: meta.len(),
            changed: (meta.ctime(), meta.ctime_nsec()),
            is_executable: meta.mode() & 0o100 != 0,
        }
    }
}

/// Files by their paths in the data directory.
pub(crate) type Listing = BTreeMap<PathBuf, Stamp>;

/// An open file, with its path in the data directory.
pub(crate) struct Source {
    pub(crate) name: PathBuf,
    pub(crate) file: File,
    pub(crate) stamp: Stamp,
}

pub(crate) fn is_log(name: &Path) -> bool {
    name.to_str().is_some_and(|name| name.starts_with("certificates") && name.ends_with(".log"))
        && name.components().count() == 1
}

fn column(name: &Path) -> Backup {
    // A worker may have many thousands of files, and searching the table would outlast copying them.
    if name.starts_with("worker") {
        return Backup::Worker;
    }
    Part::of(name).map_or(Backup::Never, |part| part.backup)
}

/// Splits a path within a parent subnet's directory into that directory and the rest.
pub(crate) fn in_parent(name: &Path) -> Option<(&Path, &Path)> {
    let parent = name.iter().next()?.to_str().filter(|first| is_parent_dir(first))?;
    Some((parent.as_ref(), name.strip_prefix(parent).ok()?))
}

/// Whether a backup may contain this path of the data directory.
pub(crate) fn is_included(name: &Path) -> bool {
    let is_listed = match in_parent(name) {
        Some((_, rest)) => {
            column(rest) == Backup::History || OF_PARENT.iter().any(|it| rest == Path::new(it))
        }
        None => column(name) != Backup::Never,
    };
    is_listed && name.components().all(|part| matches!(part, Component::Normal(_)))
}

/// Visits a group's files, links and directories. Only links at the top are followed.
fn walk(
    dir: &Path,
    group: Group,
    mut visit: impl FnMut(&Path, &Metadata),
) -> Result<(), FileError> {
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let path = dir.join(&folder);
        let entries = fs::read_dir(&path).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        for entry in unless_gone(entries, || path.clone())?.unwrap_or_default() {
            let name = folder.join(entry.file_name());
            let has_parts = name.to_str().is_some_and(|it| it == "packages" || is_parent_dir(it));
            let is_wanted = is_included(&name) || has_parts;
            if !is_wanted || Group::of(&name) != group || is_unfinished(&name) {
                continue;
            }

            let kind = if folder.as_os_str().is_empty() {
                entry.path().metadata()
            } else {
                entry.metadata()
            };
            let Some(kind) = unless_gone(kind, || entry.path())? else { continue };
            if !has_parts {
                visit(&name, &kind);
            }
            if kind.is_dir() {
                folders.push(name);
            }
        }
    }
    Ok(())
}

/// Lists a group's regular files.
pub(crate) fn list(dir: &Path, group: Group) -> Result<Listing, FileError> {
    // Sorting them once costs less than inserting each.
    let mut files = Vec::new();
    walk(dir, group, |name, kind| {
        files.extend(kind.is_file().then(|| (name.into(), Stamp::of(kind))));
    })?;
    Ok(files.into_iter().collect())
}

/// Lists a group's links, and its directories that have nothing in them.
pub(crate) fn links_and_empty_dirs(
    dir: &Path,
    group: Group,
) -> Result<(Vec<PathBuf>, BTreeSet<PathBuf>), FileError> {
    let mut links = Vec::new();
    let mut empty = BTreeSet::new();
    walk(dir, group, |name, kind| {
        empty.remove(name.parent().unwrap_or(name));
        links.extend(kind.is_symlink().then(|| name.to_owned()));
        empty.extend(kind.is_dir().then(|| name.to_owned()));
    })?;
    Ok((links, empty))
}

fn is_unfinished(name: &Path) -> bool {
    let name = in_parent(name).map_or(name, |(_, rest)| rest);
    column(name) == Backup::History
        && (name.ends_with("joining") || name.extension() == Some("new".as_ref()))
}

/// The files that were added, changed or deleted between two listings.
pub(crate) fn differences(before: &Listing, after: &Listing) -> BTreeSet<PathBuf> {
    if before == after {
        return BTreeSet::new();
    }
    let names = before.keys().chain(after.keys());
    names.filter(|name| before.get(*name) != after.get(*name)).cloned().collect()
}

fn unless_gone<T>(
    result: io::Result<T>,
    path: impl FnOnce() -> PathBuf,
) -> Result<Option<T>, FileError> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(FileError::Io { verb: "read", path: path(), source }),
    }
}

/// Opens files without following a worker's links, which could lead to keys. The operator may link
/// a whole part of the data directory to another disk.
pub(crate) struct Opener<'a> {
    dir: &'a Path,
    follows_parts: bool,
    /// The folder of the last file, which is usually that of the next one too.
    folder: Option<(PathBuf, File)>,
}

impl<'a> Opener<'a> {
    pub(crate) fn new(dir: &'a Path) -> Self {
        Self { dir, follows_parts: !crate::owner::is_of_another_user(dir), folder: None }
    }

    /// Opens a listed file; `None` if it has been deleted.
    pub(crate) fn open(&mut self, name: &Path) -> Result<Option<Source>, FileError> {
        unless_gone(self.open_listed(name), || self.dir.join(name))
    }

    fn open_listed(&mut self, name: &Path) -> io::Result<Source> {
        let follows_parts = self.follows_parts;
        let open = |above: &File, part: &OsStr, is_top: bool| {
            let mut flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
            flags.set(OFlags::NOFOLLOW, !(is_top && follows_parts));
            openat(above, part, flags, Mode::empty()).map(File::from)
        };

        let parent = name.parent().unwrap_or(name);
        let folder = match self.folder.take() {
            Some((last, folder)) if last == parent => folder,
            _ => (0..)
                .zip(parent)
                .try_fold(File::open(self.dir)?, |above, (at, part)| open(&above, part, at == 0))?,
        };
        let (_, folder) = self.folder.insert((parent.into(), folder));
        let file = open(folder, name.file_name().unwrap_or_default(), parent == Path::new(""))?;
        Ok(Source { name: name.into(), stamp: Stamp::of(&file.metadata()?), file })
    }
}

/// Opens one listed file; `None` if it has been deleted.
pub(crate) fn open(dir: &Path, name: &Path) -> Result<Option<Source>, FileError> {
    Opener::new(dir).open(name)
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
        assert!(open(dir.path(), &names[0]).unwrap().is_some());
        assert!(open(dir.path(), "worker/keys/file".as_ref()).is_err());
    }

    #[test]
    fn a_backup_never_has_signing_history_tokens_or_outside_paths() {
        let excluded = "watermark signer retired agreement-1.log local-sealed local-voted local-resumed \
            api.token anchors/witness.log state/db worker/../watermark /etc/passwd submissions/unpacked/a \
            local-restored packages/home";
        assert_eq!(excluded.split(' ').find(|name| is_included(name.as_ref())), None);
        let included = "certificates-00000001.log eras packages/archives/a/index fork-7 node.toml";
        assert!(included.split(' ').all(|name| is_included(name.as_ref())));

        let of_parent = |name: &str| is_included(&Path::new("parent-0123456789ab").join(name));
        assert_eq!(excluded.split(' ').find(|name| of_parent(name)), None);
        assert!(
            ["certificates-00000001.log", "results/a", "subnet.toml"].into_iter().all(of_parent)
        );
    }
}
